// SPDX-License-Identifier: GPL-2.0
/* Scenarios of configuration: stopped services, restarts, typos and growth. */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum { HOLD_OFF_MS = GPE_FLAP_MIN_NS / SIM_MS, TYPO = 33 };

/* Keep the run cheap, and let no GOODBYE be lost. */
static void quiet(void)
{
	S.n_groups = 1;
	S.n_socks = 2;
	S.mix.corrupt = 0;
}

static void set_expected(u32 i, u32 votes, bool forced)
{
	struct gpe_cfg cfg = info_of(i).cfg;

	sim_trace("-- node %u expects %u votes", i, votes);
	cfg.expected_votes = votes;
	cfg.forced = forced;
	cfg_set(i, &cfg);
}

static void boot_expecting(u32 i, u32 votes, bool forced)
{
	sim_node_start(&S.node[i]);
	set_expected(i, votes, forced);
}

/* Check for @ms that node @i, which cannot reach a quorum, is in no view. */
static void expect_no_view(u32 i, u32 ms, const char *what)
{
	u64 end = S.now + ms * SIM_MS;

	for (; !S.failed && S.now < end; run_ms(20))
		if (info_of(i).epoch)
			fail("V10", what);
}

static void service_stopped(void)
{
	u32 i = sim_rand(S.n_nodes), k;

	quiet();
	form_cluster();
	sim_node_bearer(&S.node[i], false);
	expect_no_view(i, 2000, "a node without a bearer is in a view");
	for (k = 0; k < S.n_nodes; k++)
		sim_node_peer(&S.node[i], k, false);
	sim_node_bearer(&S.node[i], true);
	expect_no_view(i, 2000, "a node without peers is in a view");
	for (k = 0; k < S.n_nodes; k++)
		sim_node_peer(&S.node[i], k, true);
	heal(FORM_MS);
}

static void votes_too_low(void)
{
	u32 i = sim_rand(S.n_nodes);

	quiet();
	form_cluster();
	crash(bit(i));
	split(bit(i), true);
	boot_expecting(i, 1, false);
	expect_no_view(i, 3000, "one node of several is a cluster");
	heal(FORM_MS + HOLD_OFF_MS);
}

/* A node expects too many votes: first in a formation, then as a newcomer. */
static void typo_at_boot(void)
{
	u32 i = sim_rand(S.n_nodes), rest = all() & ~bit(i);

	quiet();
	boot_expecting(i, TYPO, false);
	start(rest);
	expect_view(rest, FORM_MS + BOUND_MS,
		    "the others should form a cluster");
	expect_same_view(rest, 3000, "the others should not be disturbed");
	set_expected(i, 0, false);
	heal(0);
}

/* A node of the view expects too many votes, or gives up a vote that is needed. */
static void typo_in_view(void)
{
	u32 i = sim_rand(3), dead = bit((i + 1) % 3);
	struct gpe_cfg cfg;

	quiet();
	form_cluster();
	cfg = info_of(i).cfg;
	set_expected(i, TYPO, true);
	expect_progress(all(), 2000, "all should keep the view");
	crash(dead);
	expect_view(all() & ~dead, BOUND_MS, "two of three should continue");
	expect_same_view(all() & ~dead, 2000,
			 "two of three should keep the view");
	cfg.votes = 0;
	cfg_set(i, &cfg);
	expect_same_view(all() & ~dead, 2000, "the view should keep its votes");
	cfg.votes = 1;
	cfg_set(i, &cfg);
	start(dead);
	heal(HOLD_OFF_MS);
}

/* Three nodes grow to nine. No single newcomer makes a majority of nine. */
static void growth(void)
{
	u32 i, old = bit(0) | bit(1) | bit(2);

	quiet();
	for (i = 0; i < 3; i++)
		boot_expecting(i, 3, true);
	expect_view(old, FORM_MS + BOUND_MS,
		    "three nodes should form a cluster");
	for (i = 0; i < 3; i++)
		set_expected(i, 9, false);
	start(bit(3));
	expect_same_view(old, 1500, "four of nine should not be a view");
	start(all());
	heal(0);
}

static void orderly_restarts(void)
{
	u32 stays = sim_rand(3), a = (stays + 1) % 3, b = (stays + 2) % 3,
	    round;

	quiet();
	form_cluster();
	for (round = 0; round < 3 && !S.failed; round++) {
		sim_node_bearer(&S.node[a], false);
		expect_view(all() & ~bit(a), BOUND_MS,
			    "the others should continue");
		sim_node_bearer(&S.node[a], true);
		expect_view(all(), 1500,
			    "an orderly restart should not be delayed");
	}
	sim_node_bearer(&S.node[a], false);
	run_ms(sim_rand(300));
	sim_node_bearer(&S.node[b], false);
	expect_state(stays, GPE_ST_SUSPENDED, 200,
		     "the last node should be suspended at once");
	sim_node_bearer(&S.node[a], true);
	sim_node_bearer(&S.node[b], true);
	heal(FORM_MS);
}

/*
 * Two nodes of three restart. The third does not hear one of them for a while, so
 * it is in its view until it has given up waiting for a quorum.
 */
static void formation_waits(void)
{
	u32 stays = sim_rand(3), a = (stays + 1) % 3,
	    rest = all() & ~bit(stays);
	u64 inc;

	quiet();
	S.detect_ns = GPE_DETECT_NS;
	form_cluster();
	inc = info_of(stays).inc;
	crash(rest);
	cut(bit(a), bit(stays), true);
	start(rest);
	run_ms(FORGOTTEN_GRANT_MS + 200);
	cut(bit(a), bit(stays), false);
	heal(BOUND_MS);
	if (!S.failed && info_of(stays).inc != inc)
		fail("disruption",
		     "a formation passes over the node that kept running");
}

/*
 * Node 3 has replaced node 2, but nodes 1 and 2 start with the old list of peers.
 * They are a majority of three, and only node 1 hears the running cluster.
 */
static void outdated_peers(void)
{
	u32 i, running = bit(0) | bit(3);

	quiet();
	split(bit(2), true);
	cut(bit(1), bit(3), true);
	cut(bit(3), bit(1), true);
	boot_expecting(0, 3, true);
	boot_expecting(3, 3, true);
	expect_view(running, FORM_MS + BOUND_MS,
		    "two of three should form a cluster");
	boot_expecting(2, 3, true);
	run_ms(FORM_MS);
	cut(bit(1), bit(2), false);
	cut(bit(2), bit(1), false);
	boot_expecting(1, 3, true);
	expect_no_view(1, 3000, "a second cluster forms beside the first");
	expect_same_view(running, 500, "the cluster should not be disturbed");
	for (i = 0; i < S.n_nodes; i++)
		set_expected(i, S.n_nodes, false);
	heal(FORM_MS);
}

/* All nodes restart with their clocks set back, and with the last epoch as floor. */
static void epoch_floor(void)
{
	struct gpe_cfg cfg;
	u64 last;
	u32 i;

	quiet();
	form_cluster();
	last = info_of(0).epoch;
	crash(all());
	for (i = 0; i < S.n_nodes; i++) {
		wall_set(i, -86400000LL * between(1, 7000));
		sim_node_start(&S.node[i]);
		cfg = info_of(i).cfg;
		cfg.epoch_floor = last;
		cfg_set(i, &cfg);
	}
	await_epoch(0, 0, FORM_MS + BOUND_MS);
	if (!S.failed && info_of(0).epoch <= last)
		fail("V1", "view ids decrease");
	heal(FORM_MS);
}

/* Two nodes form a cluster each at the same instant, and meet later. */
static void equal_clocks(void)
{
	u32 i;

	quiet();
	split(bit(0), true);
	for (i = 0; i < S.n_nodes; i++) {
		wall_set(i, 0);
		boot_expecting(i, 1, true);
	}
	for (i = 0; i < S.n_nodes; i++)
		expect_view(bit(i), FORM_MS + BOUND_MS,
			    "each node should form a cluster");
	heal(BOUND_MS);
}

const struct sim_scenario sim_scenarios_config[] = {
	{ "service-stopped", "a node loses its bearer and its peers", 3, 5,
	  service_stopped },
	{ "votes-too-low", "a partitioned node expects one vote", 3, 5,
	  votes_too_low },
	{ "typo-at-boot", "a node starts with too many expected votes", 3, 5,
	  typo_at_boot },
	{ "typo-in-view", "votes are mistyped on a running node", 3, 3,
	  typo_in_view },
	{ "growth", "three nodes grow to nine", 9, 9, growth },
	{ "orderly-restarts", "nodes restart after a GOODBYE", 3, 3,
	  orderly_restarts },
	{ "formation-waits", "a majority restarts, and one link is down", 3, 3,
	  formation_waits },
	{ "outdated-peers", "a replaced node and a rebooted one are a majority",
	  4, 4, outdated_peers },
	{ "epoch-floor", "all nodes restart with their clocks set back", 2, 5,
	  epoch_floor },
	{ "equal-clocks", "two clusters start at equal clock readings", 2, 2,
	  equal_clocks },
	{ 0 }
};
