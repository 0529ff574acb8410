// SPDX-License-Identifier: GPL-2.0
/*
 * Scenes of nodes with several addresses, each in another network. The number
 * of votes is not configured, so each node counts the others by their
 * addresses.
 */
#include "sim.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

static void network(u32 way, u32 mask)
{
	sim_trace("-- network %u: cards of %x are off", way, mask);
	S.off[way] = mask;
}

/*
 * Nodes that were away come back. They count the others anew as they hear them.
 * If one is let in before the others know its last count, one more view
 * follows, with the right number.
 */
static void comes_back(u32 mask)
{
	start(mask);
	settle(all(), FORM + BOUND + GPE_FLAP_MIN_NS / SIM_MS,
	       "all should be one view again");
	pass(1000);
	healed(0);
}

/*
 * All nodes were heard at all their addresses. One dies, and the others go on.
 */
void kin_votes(void)
{
	u32 dead = sim_rand(S.n_nodes), rest = all() & ~bit(dead);

	S.n_ways = between(2, SIM_NETWORKS);
	S.own = sim_chance(500);
	cluster();
	crash(bit(dead));
	settle(rest, BOUND, "one dies: the others should go on");
	calm(rest, 2000, "the others should stay one view");
	comes_back(bit(dead));
}

/*
 * One network and one node were never there. But the others were told which
 * addresses belong to one node, so they expect the right number of votes.
 */
void kin_dark(void)
{
	u32 dead = sim_rand(S.n_nodes), rest = all() & ~bit(dead);

	S.n_ways = between(2, SIM_NETWORKS);
	S.own = sim_chance(500);
	S.together = true;
	network(sim_rand(S.n_ways), all());
	start(rest);
	settle(rest, FORM + BOUND, "the others should form a cluster");
	calm(rest, 2000, "the others should stay one view");
	memset(S.off, 0, sizeof(S.off));
	comes_back(bit(dead));
}

/*
 * A node restarts at once. Its new incarnation is heard at one address, while
 * the old one was heard at another a moment ago. That must not be taken for two
 * nodes with the same id.
 */
void kin_anew(void)
{
	u32 i = sim_rand(S.n_nodes), k;

	S.n_ways = between(2, SIM_NETWORKS);
	S.together = sim_chance(500);
	cluster();
	crash(bit(i));
	pass(sim_rand(20));
	start(bit(i));
	settle(all(), BOUND + GPE_FLAP_MIN_NS / SIM_MS,
	       "all should be one view again");
	for (k = 0; k < S.n_nodes && !S.bad; k++)
		if (counted(bit(k), GPE_CNT_DROP_DUP_ID))
			failed("duel", "a node is taken for two");
	comes_back(0);
}
