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
	struct budget b;

	S.none = true;
	cluster();
	for (i = 0; i < parts; i++)
		split(part_of(parts, i), true);
	for (i = 0; i < parts; i++)
		settle(part_of(parts, i), BOUND,
		       "each part should go on by itself");
	pass(1000);
	for (i = 0; i < parts; i++)
		stays(part_of(parts, i), 2000,
		      "each part should stay one view");
	b = spend(all());
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
	at_most(&b, 2 + parts, 4 * parts, "parts merge");
}

/*
 * Each partition numbers its own epochs. The numbers must be distinct even if
 * the wall clocks are behind.
 */
void none_clocks(void)
{
	u32 i, round;

	S.none = true;
	cluster();
	for (i = 0; i < S.n_nodes; i++)
		wall_set(i, -365LL * 86400 * 1000);
	for (round = 0; round < 3 && !S.bad; round++) {
		cut(all(), all(), true);
		for (i = 0; i < S.n_nodes; i++)
			settle(bit(i), BOUND,
			       "each node should go on by itself");
		pass(sim_rand(2000));
		healed(FORM + (GPE_FLAP_MIN_NS / SIM_MS << round));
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
	struct budget bud;

	S.none = true;
	cluster();
	split(small, true);
	settle(small, BOUND, "each part should go on by itself");
	settle(large, BOUND, "each part should go on by itself");
	pass(sim_rand(1000));
	bud = spend(all());
	cut(a, b, false);
	cut(b, a, false);
	stays(small, 6000, "one part should stay one view");
	stays(large, 3000, "the other part should stay one view");
	at_most(&bud, 0, 0, "two parts with one link between them");
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/* Each node starts as a singleton cluster. Then all links come up. */
void none_meet(void)
{
	u32 i;

	S.none = true;
	cut(all(), all(), true);
	start(all());
	for (i = 0; i < S.n_nodes; i++)
		settle(bit(i), FORM + BOUND,
		       "each node should be a cluster of its own");
	pass(sim_rand(3000));
	healed(FORM + (GPE_FLAP_MIN_NS + GPE_HELLO_NS) / SIM_MS);
}

/* Return true if all nodes of the view of node @i are in that view themselves. */
static bool all_with(u32 i)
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
void none_form(void)
{
	u32 i, k;

	S.none = true;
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
	pass(FORM + 3 * BOUND);
	for (i = 0; i < S.n_nodes && !S.bad; i++)
		if (state_is(i, GPE_ST_NORMAL) && !all_with(i))
			failed("V11",
			       "a view has a node that is in another view");
	healed(FORM + GPE_FLAP_MAX_NS / SIM_MS);
}
