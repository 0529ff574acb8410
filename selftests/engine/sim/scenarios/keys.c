// SPDX-License-Identifier: GPL-2.0
/* Scenarios of key changes and secure groups. */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum { NONE, OLD, NEW };
enum { RETRY_MS = 20, STEP_MS = 5000 };

static int key(u32 i, enum gpe_key_op op, u32 id, bool force)
{
	struct gpe_event ev = { .type = GPE_EV_KEY, .key = { op, id, force } };

	if (S.failed || !S.node[i].host.engine)
		return -ESHUTDOWN;
	sim_node_step(&S.node[i], &ev);
	sim_trace("-- node %u: key op %u, id %u%s: %d", i, op, id,
		  force ? ", forced" : "", ev.key.ret);
	return ev.key.ret;
}

/* Restart the bearers of node @i with the key @id, if the node permits that key. */
static void restart_with(u32 i, u32 id)
{
	if (S.failed)
		return;
	sim_node_bearer(&S.node[i], false);
	key(i, GPE_KEY_ADD, OLD, false);
	key(i, GPE_KEY_USE, id, false);
	sim_node_bearer(&S.node[i], true);
}

/* Restart all nodes with the key @id, and wait for their view. */
static void restart_all_with(u32 id)
{
	u32 i;

	for (i = 0; i < S.n_nodes; i++)
		restart_with(i, id);
	expect_view(all(), FORM_MS + BOUND_MS + GPE_FLAP_MAX_NS / SIM_MS,
		    "all should share a view");
	run_ms(1200);
}

static u64 key_drops(void)
{
	return counter_sum(all(), GPE_CNT_DROP_KEY) +
	       counter_sum(all(), GPE_CNT_DROP_UNVERIFIED) +
	       counter_sum(all(), GPE_CNT_DROP_PLAIN);
}

static void expect_undisturbed(const struct baseline *b, u64 drops)
{
	if (!S.failed && key_drops() != drops)
		fail("keys", "a change of keys has cost a datagram");
	expect_at_most(b, 0, 0, "a change of keys");
}

/* Each node adds @to, uses it and deletes @from, at a pace of its own. */
static void rotate(u32 from, u32 to)
{
	static const u32 ops[] = { GPE_KEY_ADD, GPE_KEY_USE, GPE_KEY_DEL };
	u64 end = S.now + 4 * STEP_MS * SIM_MS, next[SIM_NODES] = { 0 };
	u32 done[SIM_NODES] = { 0 }, left = 3 * S.n_nodes, i;

	next[sim_rand(S.n_nodes)] = S.now + sim_rand(500) * SIM_MS;
	for (; left && !S.failed; run_ms(RETRY_MS)) {
		if (S.now > end)
			fail("V11", "a rotation should complete");
		for (i = 0; i < S.n_nodes; i++) {
			if (done[i] == 3 || S.now < next[i] ||
			    key(i, ops[done[i]], done[i] < 2 ? to : from,
				false))
				continue;
			done[i]++;
			left--;
			next[i] =
				S.now +
				sim_rand(sim_chance(200) ? 1500 : 50) * SIM_MS;
		}
	}
}

static void rotate_all(bool bad_cable)
{
	struct baseline b;
	u64 drops;

	S.detect_ns = GPE_DETECT_NS;
	S.n_groups = 1;
	S.n_socks = 2;
	S.mix.corrupt = 0;
	form_cluster();
	restart_all_with(OLD);
	b = take_baseline(all());
	drops = key_drops();
	S.cut[0][1] = S.cut[1][0] = bad_cable;
	S.mix.loss = bad_cable ? 0 : 50;
	S.mix.reorder = 50;
	rotate(OLD, NEW);
	rotate(NEW, OLD);
	expect_undisturbed(&b, drops);
	S.mix.loss = 0;
	heal(0);
}

static void key_rotation(void)
{
	rotate_all(false);
}

static void key_rotation_relayed(void)
{
	rotate_all(true);
}

/* Form an idle cluster that refuses plain packets, and whose groups are secure. */
static void form_sealed_cluster(void)
{
	form_quiet_cluster();
	restart_all_with(OLD);
	S.secure = true;
}

/* Wait for no time, for part of a round trip, or for part of a retry. */
static void jitter(void)
{
	u64 limits[] = { 1, S.rtt_ns + 1, 2 * RETRY_MS * SIM_MS };

	sim_run(S.now + sim_rand(limits[sim_rand(3)]));
}

/* One node begins to use a key that another one deletes. */
static void key_race(void)
{
	static const u32 ops[] = { GPE_KEY_USE, GPE_KEY_DEL };
	u32 round, i, tries;
	struct baseline b;
	u64 drops;

	form_sealed_cluster();
	b = take_baseline(all());
	drops = key_drops();
	for (round = 0; round < 6 && !S.failed; round++) {
		int ret[2] = { -EAGAIN, -EAGAIN };

		for (i = 0; i < S.n_nodes; i++)
			key(i, GPE_KEY_ADD, NEW, false);
		run_ms(1200);
		for (tries = 0; tries < 20; tries++) {
			i = (tries + round) % 2;
			if (ret[i] == -EAGAIN)
				ret[i] = key(i, ops[i], NEW, false);
			jitter();
		}
		if (!S.failed && !ret[0] && !ret[1])
			fail("keys", "a key is used and deleted");
		key(0, GPE_KEY_USE, OLD, true);
	}
	expect_undisturbed(&b, drops);
}

/* A node sends with the new key, but has proved its liveness only with the old one. */
static void key_revoked(void)
{
	u64 drops;

	form_sealed_cluster();
	key(0, GPE_KEY_ADD, NEW, false);
	key(1, GPE_KEY_ADD, NEW, false);
	tap(1, 0, GPE_PK_RESPONSE, SIM_DROP);
	key(0, GPE_KEY_USE, NEW, true);
	key(1, GPE_KEY_USE, NEW, true);
	run_ms(200);
	drops = counter_sum(bit(0), GPE_CNT_DROP_UNVERIFIED);
	key(0, GPE_KEY_DEL, OLD, true);
	run_ms(200);
	if (!S.failed && counter_sum(bit(0), GPE_CNT_DROP_UNVERIFIED) == drops)
		fail("keys", "a proof has outlasted its key");
	tap_end();
	expect_same_view(all(), 2000, "a new proof should keep the view");
}

/* Try to make node @i plain while it runs. */
static void expose(u32 i)
{
	key(i, GPE_KEY_USE, NONE, true);
}

static void close_all(void)
{
	u32 i;

	for (i = 0; i < S.n_nodes; i++)
		if (S.node[i].host.engine)
			sim_close(&S.node[i], SIM_GROUPS);
}

/* The administrator turns encryption off, in the wrong ways and in the right one. */
static void secure_restart(void)
{
	u32 i;

	form_sealed_cluster();
	join_group(bit(0), 0, false);
	expose(1);

	restart_with(0, NONE);
	run_ms(BOUND_MS);
	if (!S.failed && !S.node[0].host.engine->ctx.key_id)
		fail("secure", "a node with a secure socket should keep its key");
	close_all();
	run_ms(BOUND_MS);

	/* These sockets cannot know yet that their nodes will be plain. */
	for (i = 0; i < S.n_nodes && !S.failed; i++) {
		sim_node_bearer(&S.node[i], false);
		sim_join(&S.node[i], sock_of(i, 0), 0, false);
	}
	restart_all_with(NONE);
	if (!S.failed && sock_of(0, 0)->base.bound)
		fail("secure", "a plain node should refuse the socket");
}

/* A unicast is still being retransmitted when its group has ended. */
static void secure_unstable(void)
{
	u32 from, to;

	form_sealed_cluster();
	from = at_rank(1, 0);
	to = at_rank(2, 0);
	join_group(bit(from) | bit(to), 0, false);
	join_group(bit(at_rank(0, 0)), 0, false);
	tap_region(from, to, bit(1) | bit(2), SIM_DROP);
	sock_of(from, 0)->peer = (struct gpe_addr){ info_of(to).inc,
						    info_of(to).cfg.id,
						    sock_of(to, 0)->base.port };
	sim_unicast(sock_of(from, 0), 100);
	/* No view has just these two nodes, or its markers would flush the unicast. */
	sim_close(&S.node[to], 0);
	run_ms(20);
	close_all();
	run_ms(100);
	restart_all_with(NONE);
	tap_end();
	run_ms(2000);
}

/* Administrators and faults try all that could expose the groups. */
static void secure_chaos(void)
{
	u32 round;

	S.secure = true;
	S.xfers = true;
	S.n_groups = 2;
	S.n_socks = 2;
	S.mix.corrupt = 0;
	S.mix.loss = sim_rand(100);
	start(all());
	restart_all_with(OLD);
	for (round = 0; round < 150 && !S.failed; round++) {
		u32 i = sim_rand(S.n_nodes), dice = sim_rand(20);

		if (dice < 1)
			restart_with(i, NONE);
		else if (dice < 3)
			restart_with(i, OLD);
		else if (dice < 12)
			expose(i);
		else if (dice < 15)
			S.working = sim_chance(400);
		else if (dice < 16)
			split(sim_rand(all()), true);
		else
			memset(S.cut, 0, sizeof(S.cut));
		if (!S.working)
			close_all();
		run_ms(sim_rand(sim_chance(300) ? 500 : 10));
	}
	S.mix.loss = 0;
	memset(S.cut, 0, sizeof(S.cut));
	restart_all_with(OLD);
}

const struct sim_scenario sim_scenarios_keys[] = {
	{ "key-rotation-relayed", "keys are replaced while a link has a detour",
	  3, 5, key_rotation_relayed },
	{ "key-rotation", "the key is replaced twice", 2,
	  5, key_rotation },
	{ "key-race", "a key is used on one node and deleted on another", 2, 3,
	  key_race },
	{ "key-revoked", "the key of a proof of liveness is deleted", 2, 2,
	  key_revoked },
	{ "secure-restart", "encryption is turned off beside a secure group", 3,
	  3, secure_restart },
	{ "secure-unstable", "a message outlives its secure group", 3, 3,
	  secure_unstable },
	{ "secure-chaos", "random key changes and faults beside secure groups",
	  2, 5, secure_chaos },
	{ 0 }
};
