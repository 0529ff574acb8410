// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of multihomed nodes, with one address in each of several networks.
 * The expected votes are not configured, so nodes derive them from their peers'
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
 * Restart the nodes in @mask, which recount their peers as they hear from them.
 * If a node is admitted before its final count is known, one more view corrects
 * the expected votes.
 */
static void comes_back(u32 mask)
{
	start(mask);
	settle(all(), FORM + BOUND + GPE_FLAP_MIN_NS / SIM_MS,
	       "all should be one view again");
	pass(1000);
	healed(0);
}

/* All nodes have been seen at all their addresses. One crashes, and the rest continue. */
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
 * One network and one node have never been up. Aliases are configured, so the
 * other nodes still expect the right number of votes.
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
 * A node restarts quickly. Its new incarnation appears at one address just
 * after the old one was seen at another. That must not count as a duplicate
 * node id.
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
