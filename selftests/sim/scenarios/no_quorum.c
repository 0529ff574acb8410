// SPDX-License-Identifier: GPL-2.0
/* Scenarios with the partition policy none: every partition continues. */
#include "sim.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* Return the mask of partition @i out of @parts. */
static u32 part_of(u32 parts, u32 i)
{
	u32 k, mask = 0;

	for (k = 0; k < S.n_nodes; k++)
		if (k % parts == i)
			mask |= bit(k);
	return mask;
}

void none_split(void)
{
	u32 parts = between(2, min(3, S.n_nodes)), i;
	struct baseline b;

	S.policy_none = true;
	form_cluster();
	for (i = 0; i < parts; i++)
		split(part_of(parts, i), true);
	for (i = 0; i < parts; i++)
		expect_view(part_of(parts, i), BOUND_MS,
			    "each partition should continue alone");
	run_ms(1000);
	for (i = 0; i < parts; i++)
		expect_same_view(part_of(parts, i), 2000,
				 "each partition should keep the view");
	b = take_baseline(all());
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
	expect_at_most(&b, 2 + parts, 4 * parts, "partitions merge");
}

/*
 * Each partition numbers its own epochs. The numbers must be distinct even if
 * the wall clocks are behind.
 */
void none_clocks(void)
{
	u32 i, round;

	S.policy_none = true;
	form_cluster();
	for (i = 0; i < S.n_nodes; i++)
		wall_set(i, -365LL * 86400 * 1000);
	for (round = 0; round < 3 && !S.failed; round++) {
		cut(all(), all(), true);
		for (i = 0; i < S.n_nodes; i++)
			expect_view(bit(i), BOUND_MS,
				    "each node should continue alone");
		run_ms(sim_rand(2000));
		heal(FORM_MS + (GPE_FLAP_MIN_NS / SIM_MS << round));
	}
}

/*
 * One link connects two partitions. The node at its end reaches only one node
 * of the other partition, which therefore cannot admit it. The node must not
 * yield, or it would leave its own partition repeatedly.
 */
void none_bridge(void)
{
	u32 small = part_of(2, 1), large = part_of(2, 0);
	u32 a = bit(1), b = bit(0);
	struct baseline base;

	S.policy_none = true;
	form_cluster();
	split(small, true);
	expect_view(small, BOUND_MS, "each partition should continue alone");
	expect_view(large, BOUND_MS, "each partition should continue alone");
	run_ms(sim_rand(1000));
	base = take_baseline(all());
	cut(a, b, false);
	cut(b, a, false);
	expect_same_view(small, 6000, "one partition should keep the view");
	expect_same_view(large, 3000,
			 "the other partition should keep the view");
	expect_at_most(&base, 0, 0,
		       "two partitions with one link between them");
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/* Each node starts as a singleton cluster. Then all links come up. */
void none_merge(void)
{
	u32 i;

	S.policy_none = true;
	cut(all(), all(), true);
	start(all());
	for (i = 0; i < S.n_nodes; i++)
		expect_view(bit(i), FORM_MS + BOUND_MS,
			    "each node should be a cluster of its own");
	run_ms(sim_rand(3000));
	heal(FORM_MS + (GPE_FLAP_MIN_NS + GPE_HELLO_NS) / SIM_MS);
}

/*
 * Two nodes meet on a slow network, and their first probes are lost. So heartbeats
 * arrive long before either knows the round trip.
 */
void none_slow_pair(void)
{
	u32 i, rtt_ms;

	S.policy_none = true;
	S.working = false;
	sim_delays(between(1500, 2000) * SIM_MS);
	rtt_ms = S.rtt_ns / SIM_MS;
	cut(all(), all(), true);
	start(all());
	for (i = 0; i < S.n_nodes; i++)
		expect_view(bit(i), FORM_MS + BOUND_MS,
			    "each node should be a cluster of its own");

	tap(0, 1, GPE_PK_PROBE, SIM_DROP);
	tap(1, 0, GPE_PK_PROBE, SIM_DROP);
	cut(all(), all(), false);
	run_ms(3 * rtt_ms);
	tap_end();
	expect_view(all(), BOUND_MS + 12 * rtt_ms, "the two should merge");
}

/*
 * A single node meets a component that is stuck in the admission of a newcomer. It
 * must yield, and not take the newcomer for itself.
 */
void none_rival_admits(void)
{
	const u32 single = 3, newcomer = 4, large = bit(0) | bit(1) | bit(2);
	struct baseline b;
	u32 i;

	S.policy_none = true;
	split(bit(single), true);
	start(large | bit(single));
	expect_view(large, FORM_MS + 2 * BOUND_MS, "three nodes should merge");
	expect_view(bit(single), BOUND_MS, "one node should be alone");
	run_ms(1000);

	for (i = 0; i < single; i++)
		tap(newcomer, i, GPE_PK_READY, SIM_DROP);
	start(bit(newcomer));
	expect_state(0, GPE_ST_WEDGED, BOUND_MS, "a view change should begin");

	/* The single node hears the others first, and then the newcomer. */
	b = take_baseline(bit(single));
	cut(large, bit(single), false);
	cut(bit(single), large, false);
	run_ms(300);
	split(bit(single), false);
	run_ms(400);
	expect_at_most(&b, 0, 0, "a component that must yield");
	heal(FORM_MS + 4 * GPE_FLAP_MIN_NS / SIM_MS);
}

/* Return true if all nodes of the view of node @i are in that view themselves. */
static bool view_consistent(u32 i)
{
	struct gpe_node_info info = info_of(i), other;
	u32 k;

	for (k = 0; k < info.n_nodes; k++) {
		other = info_of(info.nodes[k].id - 1);
		if (other.epoch != info.epoch)
			return false;
	}
	return true;
}

/*
 * Some links are down while clusters form, so two formations may include the
 * same node. It enters one of them, and the other must not wait for it.
 */
void none_formation(void)
{
	u32 i, k;

	S.policy_none = true;
	for (i = 0; i < S.n_nodes; i++)
		for (k = 0; k < S.n_nodes; k++)
			S.link[i][k].delay = between(1, 60) * SIM_MS;
	for (i = 0; i < S.n_nodes; i++)
		for (k = 0; k < i; k++)
			if (sim_chance(300)) {
				cut(bit(i), bit(k), true);
				cut(bit(k), bit(i), true);
			}
	start(all());
	run_ms(FORM_MS + 3 * BOUND_MS);
	for (i = 0; i < S.n_nodes && !S.failed; i++)
		if (state_is(i, GPE_ST_NORMAL) && !view_consistent(i))
			fail("V11",
			     "a view has a node that is in another view");
	heal(FORM_MS + GPE_FLAP_MAX_NS / SIM_MS);
}
