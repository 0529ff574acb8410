// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios in which a lineage begins while no running node has been in the last
 * epoch of the previous one. check/primary.c checks that view ids do not fall, and
 * check/state.c that no state is replaced silently.
 */
#include "scenarios/hosts.h"
#include "scenarios/scenario.h"

#define DAY_MS 86400000LL

/* Return the nodes with the lowest indices that are a majority. */
static u32 majority(void)
{
	return bit(S.n_nodes / 2 + 1) - 1;
}

static void set_all_clocks(s64 ms)
{
	u32 i;

	for (i = 0; i < S.n_nodes; i++)
		wall_set(i, ms);
}

/* Pause node @i like a virtual machine: its clock stops, and its packets are lost. */
static void freeze(u32 i, u32 ms)
{
	struct sim_node *n = &S.node[i];

	pause_nodes(bit(i), ms);
	n->drop_paused = true;
	sim_clock_stop(n, n->paused_until);
	sim_node_rearm(n);
}

/*
 * While one node of three is frozen, the others restart, form a cluster, and crash.
 * The frozen node then leads a formation, with a clock that is still in the past.
 * In even seeds the nodes store their epochs, and all clocks are set back.
 */
static void frozen_proposer(void)
{
	enum { FROZEN = 2, FROZEN_MS = 8000 };
	u32 others = all() & ~bit(FROZEN);

	if (S.seed % 2 == 0)
		use_disks();
	/* A standalone epoch would carry the clock of a restarted node. */
	S.never_standalone = true;
	S.xfers = true;
	S.xfers_everywhere = true;
	form_cluster();
	freeze(FROZEN, FROZEN_MS);
	run_ms(3000);

	crash(others);
	start(others);
	expect_view(others, FORM_MS + BOUND_MS,
		    "the others should form a cluster");
	run_ms(500);
	crash(others);
	if (S.disks) {
		wall_set(0, -DAY_MS);
		wall_set(1, -DAY_MS);
	}
	sim_run(max(S.now, S.node[FROZEN].paused_until));

	start(bit(0));
	expect_view(bit(0) | bit(FROZEN), REUNION_MS,
		    "the frozen node should form a cluster");
	start(all());
	expect_view(all(), REUNION_MS, "all should share a view again");
}

/*
 * A view change skips to a number that only its proposer knew. The other survivor
 * never learns the decision, and then takes part in a formation.
 */
static void decision_missed(void)
{
	struct gpe_cfg cfg;
	u32 proposer, voter, third;
	u64 closing;

	form_cluster();
	proposer = at_rank(0, 0);
	voter = at_rank(1, 0);
	third = at_rank(2, 0);
	closing = info_of(proposer).epoch;

	/* The other nodes ignore so high a number in heartbeats. */
	cfg = info_of(proposer).cfg;
	cfg.epoch_floor = closing + 2 * GPE_EPOCH_AHEAD;
	cfg_set(proposer, &cfg);
	tap(proposer, voter, GPE_PK_INSTALL, SIM_DROP);
	tap(voter, proposer, GPE_PK_PREPARE, SIM_DROP);
	crash(bit(third));
	await_epoch(proposer, closing, BOUND_MS);
	crash(bit(proposer));
	tap_end();

	start(bit(third));
	expect_view(bit(voter) | bit(third), REUNION_MS,
		    "the other two should form a cluster");
	start(all());
	expect_view(all(), REUNION_MS, "all should share a view again");
}

/*
 * The nodes restart a day later, and lose power again before a majority has stored
 * anything. They return with their clocks set back, and with one stalled disk.
 */
static void formation_unstored(void)
{
	use_disks();
	form_cluster();

	crash(all());
	set_all_clocks(DAY_MS);
	stall_disks(majority());
	start(all());
	run_ms(FORM_MS + BOUND_MS);

	crash(all());
	set_all_clocks(0);
	stall_disks(0);
	start(majority());
	expect_view(majority(), REUNION_MS, "a majority should form a cluster");

	crash(all());
	stall_disks(bit(sim_rand(S.n_nodes)));
	start(all());
	expect_view(all(), REUNION_MS, "one stalled disk should stop no node");
}

/*
 * Each restart of a node raises its floor, while the disks of a majority are
 * stalled. That majority keeps running, and then restarts without the node. All
 * clocks are correct.
 */
static void admission_unstored(void)
{
	u32 restarting = bit(S.n_nodes - 1), round;

	use_disks();
	form_cluster();

	stall_disks(majority());
	for (round = 0; round < 2; round++) {
		crash(restarting);
		start(restarting);
		expect_quorum(all() & ~restarting, BOUND_MS,
			      "stalled disks should not stop a running cluster");
	}

	crash(all());
	stall_disks(0);
	start(majority());
	expect_view(majority(), REUNION_MS, "a majority should form a cluster");
	start(all());
	expect_view(all(), REUNION_MS, "all should share a view again");
}

/* A node restarts while the disk of the coordinator is stalled. */
static void coordinator_disk(void)
{
	u32 restarting;

	use_disks();
	form_cluster();
	restarting = bit(at_rank(S.n_nodes - 1, 0));

	stall_disks(bit(at_rank(0, 0)));
	crash(restarting);
	start(restarting);
	expect_view(all(), REUNION_MS,
		    "one stalled disk should not keep a node out");
}

/*
 * A member and a client that must not rejoin outlast a suspension. They end when a new
 * lineage begins or, in odd seeds, when their node is excluded.
 */
static void no_rejoin(void)
{
	u32 others = all() & ~bit(0);
	struct sim_sock *member, *client;

	form_quiet_cluster();
	join_group(all(), 0, false);
	join_group(others, 1, false);
	join_group(bit(0), 1, true);
	run_ms(FORM_MS);
	member = sock_of(0, 0);
	client = sock_of(0, 1);
	forbid_rejoin(member);
	forbid_rejoin(client);

	split(bit(0), true);
	expect_view(others, REUNION_MS, "the others should go on");
	if (!member->base.bound || !client->base.bound)
		fail("gap", "a suspension should end no socket");

	if (S.seed % 2 == 0) {
		crash(others);
		start(others);
	}
	split(bit(0), false);
	expect_view(all(), REUNION_MS, "all should share a view again");
	run_ms(FORM_MS);
	if (member->base.bound || client->base.bound)
		fail("gap", "the sockets should have ended");
}

const struct sim_scenario sim_scenarios_lineage[] = {
	{ "no-rejoin", "sockets end instead of missing messages", 3, 5, no_rejoin },
	{ "frozen-proposer", "a frozen node misses a whole lineage", 3, 3,
	  frozen_proposer },
	{ "decision-missed", "a voter misses an epoch with a high number", 3, 3,
	  decision_missed },
	{ "formation-unstored", "the power fails before a formation is stored",
	  3, 5, formation_unstored },
	{ "admission-unstored", "the power fails before an admission is stored",
	  3, 5, admission_unstored },
	{ "coordinator-disk", "the disk of the coordinator is stalled", 4, 5,
	  coordinator_disk },
	{ 0 }
};
