// SPDX-License-Identifier: GPL-2.0
/* Scenarios of a datagram group, which must lose nothing that the network carries. */
#include "group/local.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum {
	GAP_MS = 10,
	/* Longer than it takes a node without a quorum to become SUSPENDED. */
	LONG_MS = 4500,
	/* Long enough to fill the best-effort window three times. */
	WINDOWS_MS = 3000,
	REJOIN_MS = 4 * BOUND_MS,
};

/* Put a member on each node. Links differ in delay, so that views arrive in turn. */
static void form_dgram_group(void)
{
	u32 a, b;

	S.dgrams = true;
	form_quiet_cluster();
	join_group(all(), 0, false);
	for (a = 0; a < S.n_nodes; a++)
		for (b = 0; b < S.n_nodes; b++)
			S.link[a][b].delay = between(100, 4000) * 1000;
	run_ms(100);
}

static struct gpe_addr addr_of(const struct sim_sock *s)
{
	struct gpe_addr addr;

	gpe_self(s->node->host.engine, &addr);
	addr.port = s->base.port;
	return addr;
}

/* Let each member on @side send a multicast, and a unicast to the next member. */
static void send_round(u32 side)
{
	u32 i, next;

	for (i = 0; i < S.n_nodes; i++) {
		struct sim_sock *s = sock_of(i, 0);

		if (!(side & bit(i)) || s->pending)
			continue;
		sim_multicast(s, GPE_LOSSY, 64);
		for (next = i + 1; !(side & bit(next % S.n_nodes)); next++)
			;
		s->peer = addr_of(sock_of(next % S.n_nodes, 0));
		sim_unicast(s, 64);
	}
}

/* Send for @ms on two sides. Each message of a side must arrive within GAP_MS. */
static void expect_exchange(u32 side, u32 other, u32 ms)
{
	u32 read[SIM_NODES], i;

	for (; ms >= GAP_MS && !S.failed; ms -= GAP_MS) {
		for (i = 0; i < S.n_nodes; i++)
			read[i] = sock_of(i, 0)->n_read;
		send_round(side);
		send_round(other);
		run_ms(GAP_MS);
		for (i = 0; i < S.n_nodes; i++) {
			u32 own = side & bit(i) ? side : other;

			if ((own & bit(i)) && sock_of(i, 0)->n_read - read[i] !=
						      hweight64(own) + 1)
				dgram_violation(sock_of(i, 0),
						"misses a message of its side");
		}
	}
}

static void expect_reunion(void)
{
	expect_view(all(), REJOIN_MS, "all should share a view again");
	run_ms(500);
	expect_exchange(all(), 0, 200);
}

/* Each anycast of a member must reach another member of its @side. */
static void expect_anycasts(u32 side)
{
	u64 before = counter_sum(side, GPE_CNT_MSG_DELIVERED);
	struct sim_sock *s = sock_of(__ffs64(side), 0);
	u32 i;

	if (hweight64(side) < 2)
		return;
	for (i = 0; i < S.n_nodes && !s->pending; i++) {
		sim_anycast(s, 64);
		run_ms(GAP_MS);
	}
	if (counter_sum(side, GPE_CNT_MSG_DELIVERED) - before != S.n_nodes)
		dgram_violation(s, "has lost an anycast");
}

/* With an even split, neither side has a quorum. */
static void dgram_split(void)
{
	u32 side = between(1, all() - 1);

	form_dgram_group();
	split(side, true);
	expect_exchange(side, all() & ~side, LONG_MS);
	expect_anycasts(side);
	split(side, false);
	expect_reunion();
}

/* Two suspended nodes exchange more than their best-effort windows hold. */
static void dgram_suspended(void)
{
	u32 i = sim_rand(S.n_nodes - 1), side = bit(i) | bit(i + 1);

	form_dgram_group();
	split(side, true);
	expect_state(i, GPE_ST_SUSPENDED, 2 * LONG_MS,
		     "two nodes should not be a quorum");
	expect_exchange(side, 0, WINDOWS_MS);
	split(side, false);
	expect_reunion();
}

/* Any node crashes, and one survivor learns the next node view late. */
static void dgram_crash(void)
{
	u32 dead = sim_rand(S.n_nodes), rest = all() & ~bit(dead);
	u32 late, first, i;
	u64 epoch;

	form_dgram_group();
	epoch = info_of(0).epoch;
	first = at_rank(!rank_of(dead), 0);
	late = at_rank(S.n_nodes - 1 - (rank_of(dead) == S.n_nodes - 1), 0);
	for (i = 0; i < S.n_nodes; i++)
		tap(i, late, GPE_PK_INSTALL, SIM_DROP);
	crash(bit(dead));
	for (i = 0; i < LONG_MS / GAP_MS && info_of(first).epoch == epoch; i++)
		expect_exchange(rest, 0, GAP_MS);
	expect_exchange(rest, 0, 100);
	tap_end();
	expect_exchange(rest, 0, 500);
}

/* Other members come and go, at last while the view waits for a crashed node. */
static void dgram_churn(void)
{
	u32 alive = all(), round;

	form_dgram_group();
	for (round = 0; round < 40 && !S.failed; round++) {
		u32 i = between(1, S.n_nodes - 1);
		struct sim_sock *s = sock_of(i, 1);

		if (round == 30) {
			crash(bit(0));
			alive &= ~bit(0);
		}
		if (!s->base.bound)
			sim_join(&S.node[i], s, 0, sim_chance(300));
		else if (!s->closing)
			sim_leave(s);
		run_ms(sim_rand(GAP_MS));
		expect_exchange(alive, 0, 3 * GAP_MS);
	}
	expect_exchange(alive, 0, 2000);
}

/* One link fails. Its junior node learns of its exclusion, and drops its groups. */
static void dgram_excluded(void)
{
	u32 out, senior, read;
	struct sim_sock *s, *second;

	form_dgram_group();
	senior = at_rank(0, 0);
	out = at_rank(between(1, S.n_nodes - 1), 0);
	s = sock_of(out, 0);
	second = sock_of(out, 1);
	sim_join(&S.node[out], second, 0, false);
	run_ms(200);
	s->peer = addr_of(second);
	cut(bit(out), bit(senior), true);
	cut(bit(senior), bit(out), true);
	expect_state(out, GPE_ST_JOINING, REJOIN_MS,
		     "the node should learn that it is excluded");
	read = second->n_read;
	sim_unicast(s, 64);
	if (!s->pending)
		sim_multicast(s, GPE_LOSSY, 64);
	if (second->n_read != read + 2)
		dgram_violation(second, "misses a message of its own node");
	cut(all(), all(), false);
	expect_reunion();
}

static bool has_rejoined_before(const struct sim_sock *a, const struct sim_sock *b)
{
	return a->base.local && !a->base.local->awaits_view &&
	       b->base.local && b->base.local->awaits_view;
}

/* A member rejoins one view before a client of its node, which must not reach it. */
static void dgram_rejoin(void)
{
	u32 out = sim_rand(S.n_nodes), read, i;
	struct sim_sock *member, *client;
	u64 end;

	form_dgram_group();
	member = sock_of(out, 0);
	client = sock_of(out, 1);
	sim_join(&S.node[out], client, 0, true);
	run_ms(200);

	/*
	 * Make the member younger than the client, and the only one. The client's
	 * first attempt to reconnect then finds no group.
	 */
	sim_leave(member);
	run_ms(200);
	join_group(bit(out), 0, false);
	for (i = 0; i < S.n_nodes; i++)
		if (i != out)
			sim_leave(sock_of(i, 0));
	run_ms(200);

	split(bit(out), true);
	expect_view(all() & ~bit(out), REJOIN_MS, "the others should continue");
	split(bit(out), false);
	end = S.now + REJOIN_MS * SIM_MS;
	while (!S.failed && !has_rejoined_before(member, client)) {
		sim_run(S.now + SIM_MS / 20);
		if (S.now > end)
			fail("V11", "the member should rejoin before the client");
	}
	if (S.failed)
		return;

	read = member->n_read;
	sim_multicast(client, GPE_LOSSY, 64);
	if (member->n_read != read)
		dgram_violation(member,
				"reads from a client that has not rejoined");

	join_group(all() & ~bit(out), 0, false);
	expect_reunion();
}

/* Send a multicast from @s that node @to gets only at sim_release(). */
static void send_held(struct sim_sock *s, u32 to)
{
	tap(s->node->index, to, GPE_PK_LOSSY, SIM_HOLD);
	sim_multicast(s, GPE_LOSSY, 64);
	tap_end();
	run_ms(GAP_MS);
}

/* One datagram is overtaken before the next epoch, and one outlives its sender. */
static void dgram_late(void)
{
	form_dgram_group();
	send_held(sock_of(0, 0), 1);
	expect_exchange(all(), 0, GAP_MS);
	crash(bit(2));
	expect_view(all() & ~bit(2), REJOIN_MS, "the others should continue");
	sim_release();
	run_ms(100);
	send_held(sock_of(0, 0), 1);
	sim_leave(sock_of(0, 0));
	run_ms(200);
	sim_release();
	run_ms(100);
}

const struct sim_scenario sim_scenarios_dgram[] = {
	{ "dgram-split", "a datagram group goes on in both partitions", 2, 5,
	  dgram_split },
	{ "dgram-suspended", "suspended nodes keep their windows open", 4, 5,
	  dgram_suspended },
	{ "dgram-crash", "a datagram group does not pause at a crash", 2, 5,
	  dgram_crash },
	{ "dgram-churn", "a datagram group does not pause at joins and leaves",
	  3, 5, dgram_churn },
	{ "dgram-excluded", "a datagram group goes on within an excluded node",
	  3, 5, dgram_excluded },
	{ "dgram-rejoin", "the sockets of a datagram group rejoin one by one",
	  3, 5, dgram_rejoin },
	{ "dgram-late", "datagrams arrive in a later view", 3, 5, dgram_late },
	{ 0 }
};
