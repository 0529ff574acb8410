// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of Paxos ballots and of node identity. Two proposers compete, and
 * the packets of one are dropped until the other has reached a certain phase.
 * Each scenario is a near-minimal run that needs one rule: without it, one view
 * would have two successors.
 *
 * Most have three nodes, A, B and C. PREPARE and ACCEPT are dropped between A
 * and B, and both reach C. So each of them tries to decide a view with C alone.
 */
#include "scenarios/hosts.h"
#include "scenarios/scenario.h"

struct trio {
	u32 a;
	u32 b;
	u32 c;
	u64 epoch;
};

/* Form a cluster of three nodes; A, B and C are in order of rank. */
static struct trio form_trio(void)
{
	struct trio t;

	S.n_groups = 1 + sim_rand(2);
	S.n_socks = 2;
	form_cluster();
	t.a = at_rank(0, 0);
	t.b = at_rank(1, 0);
	t.c = at_rank(2, 0);
	t.epoch = info_of(t.a).epoch;
	tap(t.a, t.b, GPE_PK_PREPARE, SIM_DROP);
	tap(t.b, t.a, GPE_PK_PREPARE, SIM_DROP);
	tap(t.a, t.b, GPE_PK_ACCEPT, SIM_DROP);
	tap(t.b, t.a, GPE_PK_ACCEPT, SIM_DROP);
	return t;
}

/* Make node @i start a ballot, by a change of the record that has no effect on quorums. */
static void provoke_ballot(u32 i)
{
	request_detection(i, S.detect_ns / SIM_MS + 1);
}

/* Cut the link from A to B. Before that is noticed, make A start a ballot. */
static struct trio senior_proposes(void)
{
	struct trio t = form_trio();

	cut(bit(t.a), bit(t.b), true);
	run_ms(150);
	provoke_ballot(t.a);
	await_sent(t.a, t.c, GPE_PK_PREPARE, 100);
	return t;
}

/*
 * Cut the link from A to B. C is the preferred proposer, but its PREPAREs are
 * dropped. So B proposes first, and then A.
 */
static struct trio junior_proposes(void)
{
	struct trio t = form_trio();

	tap(t.c, t.a, GPE_PK_PREPARE, SIM_DROP);
	tap(t.c, t.b, GPE_PK_PREPARE, SIM_DROP);
	cut(bit(t.a), bit(t.b), true);
	return t;
}

static void recover(void)
{
	run_ms(1000);
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/* A's PREPARE arrives after C has promised B's higher ballot. */
static void stale_prepare(void)
{
	struct trio t = junior_proposes();

	tap(t.a, t.c, GPE_PK_PREPARE, SIM_DROP);
	tap(t.b, t.c, GPE_PK_PROPOSE, SIM_DROP);
	await_sent(t.c, t.b, GPE_PK_PROMISE, 3000);
	tap(t.a, t.c, GPE_PK_INSTALL, SIM_DROP);
	tap(t.a, t.c, GPE_PK_PREPARE, SIM_PASS);
	await_epoch(t.a, t.epoch, 900);
	cut(bit(t.a), bit(t.c), true);
	tap(t.b, t.c, GPE_PK_PROPOSE, SIM_PASS);
	await_epoch(t.b, t.epoch, 1000);
	recover();
}

/* A's ACCEPT arrives after C has promised B's higher ballot. */
static void stale_accept(void)
{
	struct trio t = senior_proposes();

	tap(t.a, t.c, GPE_PK_ACCEPT, SIM_DROP);
	tap(t.b, t.c, GPE_PK_PROPOSE, SIM_DROP);
	await_sent(t.a, t.c, GPE_PK_ACCEPT, 3000);
	await_sent(t.c, t.b, GPE_PK_PROMISE, 3000);
	tap(t.a, t.c, GPE_PK_INSTALL, SIM_DROP);
	tap(t.a, t.c, GPE_PK_ACCEPT, SIM_PASS);
	await_epoch(t.a, t.epoch, 100);
	cut(bit(t.a), bit(t.c), true);
	tap(t.b, t.c, GPE_PK_PROPOSE, SIM_PASS);
	await_epoch(t.b, t.epoch, 1000);
	recover();
}

/* Let A decide a value that C has accepted, without C learning the decision. */
static struct trio decide_unannounced(void)
{
	struct trio t = senior_proposes();

	tap(t.a, t.c, GPE_PK_INSTALL, SIM_DROP);
	await_epoch(t.a, t.epoch, BOUND_MS);
	split(bit(t.a), true);
	return t;
}

static void adopt_value(void)
{
	struct trio t = decide_unannounced();

	await_epoch(t.b, t.epoch, BOUND_MS);
	recover();
}

/* A newcomer misses the decision that admits it, and the proposer crashes. */
static void missed_admission(void)
{
	u32 d = sim_rand(S.n_nodes), rest = all() & ~bit(d), a, i;
	u64 epoch;

	start(rest);
	expect_view(rest, FORM_MS + BOUND_MS, "a cluster should form");
	a = at_rank(0, __ffs64(rest));
	epoch = info_of(a).epoch;
	tap(a, d, GPE_PK_INSTALL, SIM_DROP);
	start(bit(d));
	for (i = 0; i < S.n_nodes; i++)
		if (rest & bit(i))
			await_epoch(i, epoch, BOUND_MS);
	crash(bit(a));
	expect_view(all() & ~bit(a), BOUND_MS,
		    "another node should send the decision");
	start(bit(a));
	heal(GPE_FLAP_MIN_NS / SIM_MS);
}

/* As adopt_value(), but C is suspended before B's PREPARE arrives. */
static void suspended_acceptor(void)
{
	struct trio t = decide_unannounced();

	split(bit(t.b), true);
	expect_state(t.c, GPE_ST_SUSPENDED, BOUND_MS, "C should be suspended");
	cut(bit(t.b), bit(t.c), false);
	cut(bit(t.c), bit(t.b), false);
	await_epoch(t.b, t.epoch, BOUND_MS);
	recover();
}

/* Only A has accepted its own value. Later C accepts B's value, which is decided. */
static void two_values(void)
{
	struct trio t = senior_proposes();

	tap(t.a, t.c, GPE_PK_ACCEPT, SIM_DROP);
	tap(t.b, t.c, GPE_PK_INSTALL, SIM_DROP);
	await_sent(t.a, t.c, GPE_PK_ACCEPT, 3000);
	await_epoch(t.b, t.epoch, 3000);
	split(bit(t.b), true);
	tap(t.a, t.c, GPE_PK_ACCEPT, SIM_PASS);
	await_epoch(t.a, t.epoch, BOUND_MS);
	recover();
}

/*
 * One of five nodes votes twice, because its first vote is delayed until ACCEPT is
 * retransmitted. With the proposer's, that is still two votes and no quorum.
 */
static void duplicate_vote(void)
{
	u32 a, c, rest, i;
	u64 epoch;

	S.n_groups = 1;
	S.n_socks = 2;
	form_cluster();
	a = at_rank(0, 0);
	c = at_rank(1 + sim_rand(4), 0);
	rest = all() & ~bit(a) & ~bit(c);
	epoch = info_of(a).epoch;
	for (i = 0; i < S.n_nodes; i++)
		if (rest & bit(i))
			tap(a, i, GPE_PK_ACCEPT, SIM_DROP);
	tap(c, a, GPE_PK_ACCEPTED, SIM_HOLD);
	provoke_ballot(a);
	await_sent(a, c, GPE_PK_PREPARE, 100);
	await_sent(c, a, GPE_PK_ACCEPTED, BOUND_MS);
	await_sent(c, a, GPE_PK_ACCEPTED, BOUND_MS);
	/* Split first, or the rest would learn a wrong decision and follow it. */
	split(bit(a) | bit(c), true);
	sim_release();
	await_epoch(a, epoch, 200);
	expect_view(rest, 2 * BOUND_MS, "three of five should continue");
	recover();
}

/* A node loses its bearer, sends GOODBYE, and later gets the bearer back. */
static void bearer_removed(void)
{
	u32 i = sim_rand(S.n_nodes);

	form_cluster();
	sim_node_bearer(&S.node[i], false);
	expect_view(all() & ~bit(i), BOUND_MS, "the others should continue");
	run_ms(sim_rand(2000));
	sim_node_bearer(&S.node[i], true);
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * All nodes but one restart with their wall clocks set back. Epoch numbers must
 * still increase.
 */
static void clocks_back(void)
{
	u32 a = sim_rand(S.n_nodes), i;

	form_cluster();
	crash(all() & ~bit(a));
	expect_state(a, GPE_ST_SUSPENDED, BOUND_MS,
		     "the only node left should be suspended");
	for (i = 0; i < S.n_nodes; i++)
		wall_set(i, -10 * 365 * 86400000LL - sim_rand(86400000));
	start(all());
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/* A node restarts with a new incarnation before it is suspected. */
static void quick_restart(void)
{
	u32 i = sim_rand(S.n_nodes), round;

	S.n_groups = 1 + sim_rand(2);
	form_cluster();
	for (round = 0; round < 3 && !S.failed; round++) {
		crash(bit(i));
		run_ms(sim_rand(100));
		start(bit(i));
		expect_view(all(),
			    BOUND_MS + (GPE_FLAP_MIN_NS << round) / SIM_MS,
			    "all should share a view again");
		run_ms(between(200, 1000));
	}
	heal(GPE_FLAP_MAX_NS / SIM_MS);
}

/* A node restarts, and then heartbeats of its old incarnation arrive. */
static void stale_heartbeats(void)
{
	u32 i = sim_rand(S.n_nodes), k;

	S.n_groups = 1;
	form_cluster();
	for (k = 0; k < S.n_nodes; k++)
		if (k != i)
			tap(i, k, GPE_PK_HB, SIM_HOLD_COPY);
	run_ms(between(200, 600));
	crash(bit(i));
	tap_end();
	expect_view(all() & ~bit(i), BOUND_MS, "the others should continue");
	start(bit(i));
	expect_view(all(), BOUND_MS + GPE_FLAP_MIN_NS / SIM_MS,
		    "all should share a view again");
	sim_release();
	expect_progress(all(), 2000, "old heartbeats should change nothing");
	heal(GPE_FLAP_MIN_NS / SIM_MS);
}

/* The heartbeats that a node sent during an outage arrive long after it. */
static void late_heartbeats(void)
{
	u32 i = sim_rand(S.n_nodes), k;

	S.n_groups = 1;
	form_cluster();
	cut(all() & ~bit(i), all(), true);
	for (k = 0; k < S.n_nodes; k++)
		if (k != i)
			tap(i, k, GPE_PK_HB, SIM_HOLD);
	run_ms(between(500, 700));
	tap_end();
	cut(all(), all(), false);
	run_ms(BOUND_MS);
	heal(FORM_MS);
	sim_release();
	expect_progress(all(), 2000, "late heartbeats should change nothing");
}

/* A switch restarts, and its ports come up one by one. One may stay down. */
static void outage_ends(void)
{
	u32 up = 0, rest = all(), detect_ms = GPE_DETECT_NS / SIM_MS, i;
	u64 inc[SIM_NODES];
	struct baseline b;

	form_quiet_cluster();
	join_group(all(), 0, false);
	run_ms(between(detect_ms, 4 * detect_ms));
	if (S.n_nodes > 3 && sim_chance(300))
		rest &= ~bit(sim_rand(S.n_nodes));
	for (i = 0; i < S.n_nodes; i++)
		inc[i] = S.node[i].host.engine->ctx.inc;
	b = take_baseline(rest);
	cut(all(), all(), true);
	run_ms(between(3 * detect_ms / 2, 5 * detect_ms));
	/* Outlast the proofs of the paths. */
	if (sim_chance(200))
		run_ms(12 * detect_ms);
	while (up != rest) {
		i = sim_rand(S.n_nodes);
		if (!(rest & ~up & bit(i)))
			continue;
		up |= bit(i);
		cut(up, up, false);
		run_ms(sim_rand(100 / S.n_nodes));
	}
	run_ms(detect_ms);
	expect_view(rest, BOUND_MS, "the connected nodes should share a view");
	for (i = 0; i < S.n_nodes && !S.failed; i++)
		if ((rest & bit(i)) && S.node[i].host.engine->ctx.inc != inc[i])
			fail("disruption", "a node that returns should stay");
	expect_at_most(&b, 1, U32_MAX, "an outage ends");
	cut(all(), all(), false);
	expect_view(all(), BOUND_MS + 5 * detect_ms, "all should share a view");
}

/*
 * One node restarts during an outage. When that ends, the senior first has a majority for a
 * formation with that node, and a quorum of its view that is no clique yet.
 */
static void outage_with_restart(void)
{
	const u32 founders = bit(0) | bit(1) | bit(4);
	const u32 link = bit(0) | bit(2);
	u64 renewed;

	form_cluster();
	renewed = record_of(&S.node[0])->id.epoch;
	cut(all(), all(), true);
	reboot(bit(4));
	run_ms(FORGOTTEN_GRANT_MS);

	cut(link, link, false);
	run_ms(BOUND_MS);
	cut(founders, founders, false);
	run_ms(3 * S.detect_ns / 2 / SIM_MS);
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
	if (!S.failed && record_of(&S.node[0])->id.epoch != renewed)
		fail("disruption", "the lineage should outlast the outage");
}

const struct sim_scenario sim_scenarios_paxos[] = {
	{ "stale-prepare", "PREPARE arrives after a higher promise", 3, 3,
	  stale_prepare },
	{ "stale-accept", "ACCEPT arrives after a higher promise", 3, 3,
	  stale_accept },
	{ "adopt-value", "an acceptor misses the decision", 3, 3, adopt_value },
	{ "missed-admission", "a newcomer misses the decision", 4, 4,
	  missed_admission },
	{ "suspended-acceptor", "as adopt-value, and the acceptor is suspended",
	  3, 3, suspended_acceptor },
	{ "two-values", "two values are accepted, one is decided", 3, 3,
	  two_values },
	{ "duplicate-vote", "an ACCEPTED packet is duplicated", 5, 5,
	  duplicate_vote },
	{ "quick-restart", "a node restarts before it is suspected", 3, 5,
	  quick_restart },
	{ "stale-heartbeats", "old heartbeats arrive after a restart", 3, 5,
	  stale_heartbeats },
	{ "late-heartbeats", "heartbeats of an outage arrive after it", 3, 5,
	  late_heartbeats },
	{ "outage-ends", "all links fail, and return one by one", 3, 14,
	  outage_ends },
	{ "outage-with-restart", "likewise, and a node has restarted", 5, 5,
	  outage_with_restart },
	{ "bearer-removed", "a node has no bearer for a while", 3, 7,
	  bearer_removed },
	{ "clocks-back", "wall clocks go back before a formation", 3, 5,
	  clocks_back },
	{ 0 }
};
