// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios in which groups lose all their synced donors, while a better state
 * is out of reach. They assert little themselves: check/state.c checks V14.
 */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* Allows for one hold-off of flap damping. */
enum { RETURN_MS = FORM_MS + BOUND_MS + 2 * GPE_FLAP_MIN_NS / SIM_MS };

/* Form a cluster whose groups on @nodes have state, safe messages and lasting members. */
static void form_with_state(u32 nodes)
{
	u32 group;

	S.xfers = true;
	S.xfers_everywhere = true;
	S.n_groups = min(S.n_groups, 2U);
	S.n_socks = min(S.n_socks, 2U);
	S.mix.leave = 0;
	S.mix.mass_change = 0;
	S.mix.send = 200;
	set_levels(0, 0, 1, 3);
	for (group = 0; group < S.n_groups; group++)
		S.group_nodes[group] = nodes;
	form_cluster();
	run_ms(1000);
}

static void isolate(u32 i)
{
	split(bit(i), true);
	expect_view(all() & ~bit(i), BOUND_MS, "the others should continue");
	run_ms(500);
}

/* End the members on the nodes in @mask. New members take their place. */
static void restart_programs(u32 mask)
{
	u32 i;

	sim_trace("-- applications of %x restart", mask);
	for (i = 0; i < S.n_nodes; i++)
		if (mask & bit(i))
			sim_close(&S.node[i], SIM_GROUPS);
	run_ms(1000);
}

static void reunite(void)
{
	memset(S.cut, 0, sizeof(S.cut));
	expect_view(all(), 2 * RETURN_MS, "all should share a view again");
	run_ms(1000);
}

/* A node leaves, by a partition or with GOODBYE. The other programs restart. */
static void donor_absent(void)
{
	u32 away = sim_rand(S.n_nodes);

	form_with_state(all());
	if (sim_chance(500))
		sim_node_bearer(&S.node[away], false);
	isolate(away);
	restart_programs(all() & ~bit(away));
	if (!S.node[away].bearer)
		sim_node_bearer(&S.node[away], true);
	reunite();
}

/*
 * The other programs restart while a returning node receives the state. That node
 * may have left a second time.
 */
static void recipient_absent(void)
{
	u32 away = sim_rand(S.n_nodes);

	form_with_state(all());
	isolate(away);
	stop_programs(bit(away));
	reunite();
	if (sim_chance(500))
		isolate(away);
	restart_programs(all() & ~bit(away));
	stop_programs(0);
	reunite();
}

/*
 * The first donors of a group join just after their nodes, among them the
 * coordinator, were cut off. The majority then starts the same group.
 */
static void donor_unknown(void)
{
	u32 minority, group;

	form_with_state(0);
	minority = bit(at_rank(0, 0)) | bit(at_rank(sim_rand(S.n_nodes), 0));
	split(minority, true);
	for (group = 0; group < S.n_groups; group++)
		S.group_nodes[group] = all();
	expect_view(all() & ~minority, BOUND_MS, "the others should continue");
	run_ms(1000);
	reunite();
}

/*
 * The only old state is that of a stopped recipient. A node without members
 * crashes, and the recipient's request in the next epoch is delayed.
 */
static void version_delayed(void)
{
	const u32 slow = 2, spare = 3;

	form_with_state(all() & ~bit(spare));
	isolate(slow);
	stop_programs(bit(slow));
	reunite();
	xfer_lose(&S.node[slow]);
	run_ms(100);
	crash(bit(spare));
	/* The node has rejoined, so it has the last of the three ranks. */
	tap_region(slow, 0, bit(0) | bit(2), SIM_DROP);
	tap_region(slow, 1, bit(0) | bit(2), SIM_DROP);
	expect_view(all() & ~bit(spare), BOUND_MS, "three should continue");
	sim_close(&S.node[0], SIM_GROUPS);
	sim_close(&S.node[1], SIM_GROUPS);
	run_ms(600);
	tap_end();
	stop_programs(0);
	start(bit(spare));
	reunite();
}

/* Four of five nodes form a cluster. One of them, under two ids, is not the fifth. */
static void id_changes(void)
{
	const u32 away = 0, renamed = 1 + sim_rand(4);

	form_with_state(all());
	split(bit(away), true);
	crash(all() & ~bit(away));
	start(all());
	expect_view(all() & ~bit(away), RETURN_MS,
		    "four should form a cluster");
	run_ms(500);
	crash(bit(renamed));
	S.node[renamed].id = renamed + 1 + SIM_NODES;
	start(bit(renamed));
	run_ms(RETURN_MS);
	reunite();
}

/*
 * Of three nodes, the first misses updates, the second is partitioned with them,
 * and the third reboots. Its programs may start before it is configured. It then
 * forms a cluster with the first.
 */
static void form_stale_majority(u32 stale, u32 latest, u32 reboots)
{
	form_with_state(all());
	isolate(stale);
	split(bit(latest), true);
	crash(bit(reboots));
	S.mix.late_config = 500;
	S.faults = true;
	sim_node_start(&S.node[reboots]);
	S.faults = false;
	cut(bit(stale), bit(reboots), false);
	cut(bit(reboots), bit(stale), false);
	expect_view(bit(stale) | bit(reboots), 1000 + RETURN_MS,
		    "two should form a cluster");
	run_ms(500);
}

static void stale_majority(void)
{
	u32 first = sim_rand(3);

	form_stale_majority(first, (first + 1) % 3, (first + 2) % 3);
	reunite();
}

/* The administrator gives up the node with the latest state, which then returns. */
static void forgotten_returns(void)
{
	u32 first = sim_rand(3);

	form_stale_majority(first, (first + 1) % 3, (first + 2) % 3);
	state_forget(&S.node[first]);
	run_ms(1000);
	reunite();
}

/*
 * A majority reboots under load, so the others stop at different messages. The
 * senior, who would win a tie, stops first. It is behind unless it is the sequencer.
 */
static void majority_reboots(void)
{
	u32 rank = sim_rand(S.n_nodes - 1), senior, junior;

	form_with_state(all());
	senior = at_rank(rank, 0);
	junior = at_rank(between(rank + 1, S.n_nodes - 1), 0);
	sim_delays(5 * SIM_MS);
	run_ms(between(300, 400));
	cut(all(), bit(senior), true);
	run_ms(between(20, 40));
	crash(all() & ~bit(senior) & ~bit(junior));
	expect_state(senior, GPE_ST_SUSPENDED, 2 * BOUND_MS,
		     "one of five should not be a quorum");
	memset(S.cut, 0, sizeof(S.cut));
	start(all());
	reunite();
}

const struct sim_scenario sim_scenarios_bootstrap[] = {
	{ "donor-absent", "the only donors left are on an absent node", 3, 4,
	  donor_absent },
	{ "donor-unknown", "a donor joins beside a partitioned coordinator", 5,
	  5, donor_unknown },
	{ "recipient-absent", "the only state left is that of a recipient", 3,
	  4, recipient_absent },
	{ "version-delayed", "the request with the only state is delayed", 4, 4,
	  version_delayed },
	{ "id-changes", "a node of a new cluster changes its id", 5, 5,
	  id_changes },
	{ "stale-majority", "a stale and a rebooted node form a cluster", 3, 3,
	  stale_majority },
	{ "forgotten-returns", "a forgotten node returns with more updates", 3,
	  3, forgotten_returns },
	{ "majority-reboots", "the survivors have different safe messages", 5,
	  5, majority_reboots },
	{ 0 }
};
