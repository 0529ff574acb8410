// SPDX-License-Identifier: GPL-2.0
/* Scenarios with multicast discovery instead of configured peers. */
#include "sim.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* The expected votes are configured, so a minority is suspended. */
void find_told(void)
{
	u32 side = 0, rest, i;
	struct budget b;

	S.find = true;
	cluster();
	b = spend(all());
	calm(all(), 2000, "all should stay one view");
	at_most(&b, 0, 0, "all have found each other");
	while (hweight64(side) < (S.n_nodes - 1) / 2)
		side |= bit(sim_rand(S.n_nodes));
	rest = all() & ~side;
	split(side, true);
	settle(rest, BOUND, "the majority should go on");
	for (i = 0; i < S.n_nodes; i++)
		if (side & bit(i))
			becomes(i, GPE_ST_SUSPENDED, BOUND,
				"the minority should be suspended");
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * Discovery finds one node more than expected. The cluster splits in half, and
 * one half restarts. That half has a majority of the configured votes and forms
 * a cluster, so the other half must not continue, although it has the senior.
 */
void find_surplus(void)
{
	u32 half, rest, i;

	S.find = true;
	S.n_votes = S.n_nodes - 1;
	cluster();
	half = bit(at_rank(0, 0)) | bit(at_rank(between(1, 3), 0));
	rest = all() & ~half;
	split(half, true);
	pass(sim_rand(2000));
	crash(rest);
	start(rest);
	settle(rest, FORM + BOUND,
	       "the half that restarts should form a cluster");
	calm(rest, 2000, "that half should stay one view");
	for (i = 0; i < S.n_nodes && !S.bad; i++)
		if ((half & bit(i)) && state_is(i, GPE_ST_NORMAL))
			failed("V10", "both halves of a cluster go on");
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/* Without expected votes, each node runs alone until it discovers the others. */
void find_meet(void)
{
	S.find = true;
	none_meet();
}

static bool known(u32 i, u32 to)
{
	struct gpe_peer_info info;
	u32 way;

	for (way = 0; way < S.n_ways; way++)
		if (!gpe_peer_info(S.node[i].engine, sim_path(to, way), &info))
			return true;
	return false;
}

/* The path of a crashed node expires. The node is discovered again after a restart. */
void find_gone(void)
{
	u32 gone = sim_rand(S.n_nodes), i;

	S.find = true;
	S.none = true;
	S.mix.send = 5;
	cluster();
	crash(bit(gone));
	settle(all() & ~bit(gone), FORM + BOUND, "the others should go on");
	pass((GPE_DISCOVERED_KEEP_NS + 2 * GPE_HELLO_NS) / SIM_MS);
	for (i = 0; i < S.n_nodes && !S.bad; i++)
		if (i != gone && known(i, gone))
			failed("table", "a node that is gone keeps its place");
	start(bit(gone));
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}
