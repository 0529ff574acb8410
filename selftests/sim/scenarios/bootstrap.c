// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios in which groups lose all their synced donors, while a better state
 * is out of reach. They assert little themselves: check/state.c checks V14.
 */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* Allows for one hold-off of flap damping. */
enum { RETURN_MS = FORM_MS + BOUND_MS + 2 * GPE_FLAP_MIN_NS / SIM_MS };

/* Form a cluster whose groups have state, safe messages and lasting members. */
static void form_with_state(void)
{
	u32 group;

	S.xfers = true;
	S.xfers_everywhere = true;
	S.n_groups = min(S.n_groups, 2U);
	S.n_socks = min(S.n_socks, 2U);
	S.mix.leave = 0;
	S.mix.mass_change = 0;
	S.mix.send = 200;
	set_levels(0, 0, 0, 1, 3);
	for (group = 0; group < S.n_groups; group++)
		S.group_nodes[group] = all();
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

	form_with_state();
	if (sim_chance(500))
		sim_node_bearer(&S.node[away], false);
	isolate(away);
	restart_programs(all() & ~bit(away));
	if (!S.node[away].bearer)
		sim_node_bearer(&S.node[away], true);
	reunite();
}

/* The same, but the node leaves a second time, while it receives the state. */
static void recipient_absent(void)
{
	u32 away = sim_rand(S.n_nodes);

	form_with_state();
	isolate(away);
	stop_programs(bit(away));
	reunite();
	isolate(away);
	restart_programs(all() & ~bit(away));
	stop_programs(0);
	reunite();
}

/*
 * Of three nodes, the first misses updates, the second is partitioned with them,
 * and the third reboots. Its programs may start before it is configured. It then
 * forms a cluster with the first.
 */
static void form_stale_majority(u32 stale, u32 latest, u32 reboots)
{
	form_with_state();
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
	u32 first = sim_rand(3), reboots = (first + 2) % 3;

	form_stale_majority(first, (first + 1) % 3, reboots);
	/* Under another id, the rebooted node must not count twice. */
	if (sim_chance(500)) {
		crash(bit(reboots));
		S.node[reboots].id = reboots + 1 + SIM_NODES;
		start(bit(reboots));
		run_ms(RETURN_MS);
	}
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

/* A majority reboots under load, so the others stop at different messages. */
static void majority_reboots(void)
{
	form_with_state();
	sim_delays(5 * SIM_MS);
	run_ms(between(300, 400));
	cut(all(), bit(sim_rand(2)), true);
	run_ms(sim_rand(20));
	crash(all() & ~3);
	memset(S.cut, 0, sizeof(S.cut));
	start(all());
	reunite();
}

const struct sim_scenario sim_scenarios_bootstrap[] = {
	{ "donor-absent", "the only donors left are on an absent node", 3, 4,
	  donor_absent },
	{ "recipient-absent", "the only state left is that of a recipient", 3,
	  4, recipient_absent },
	{ "stale-majority", "a stale and a rebooted node form a cluster", 3, 3,
	  stale_majority },
	{ "forgotten-returns", "a forgotten node returns with more updates", 3,
	  3, forgotten_returns },
	{ "majority-reboots", "the survivors have different safe messages", 5,
	  5, majority_reboots },
	{ 0 }
};
