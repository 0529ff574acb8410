// SPDX-License-Identifier: GPL-2.0
/* Scenarios with multicast discovery instead of configured peers. */
#include "sim.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* The expected votes are configured, so a minority is suspended. */
void discovery_quorum(void)
{
	u32 side = 0, rest, i;
	struct baseline b;

	S.discovery = true;
	form_cluster();
	b = take_baseline(all());
	expect_progress(all(), 2000, "all should keep the view");
	expect_at_most(&b, 0, 0, "discovery is complete");
	while (hweight64(side) < (S.n_nodes - 1) / 2)
		side |= bit(sim_rand(S.n_nodes));
	rest = all() & ~side;
	split(side, true);
	expect_view(rest, BOUND_MS, "the majority should continue");
	for (i = 0; i < S.n_nodes; i++)
		if (side & bit(i))
			expect_state(i, GPE_ST_SUSPENDED, BOUND_MS,
				     "the minority should be suspended");
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * Discovery finds one node more than expected. The cluster splits in half, and
 * one half restarts. That half has a majority of the configured votes and forms
 * a cluster, so the other half must not continue, although it has the senior.
 */
void discovery_surplus(void)
{
	u32 half, rest, i;

	S.discovery = true;
	S.n_votes = S.n_nodes - 1;
	form_cluster();
	half = bit(at_rank(0, 0)) | bit(at_rank(between(1, 3), 0));
	rest = all() & ~half;
	split(half, true);
	run_ms(sim_rand(2000));
	crash(rest);
	start(rest);
	expect_view(rest, FORM_MS + BOUND_MS,
		    "the half that restarts should form a cluster");
	expect_progress(rest, 2000, "that half should keep the view");
	for (i = 0; i < S.n_nodes && !S.failed; i++)
		if ((half & bit(i)) && state_is(i, GPE_ST_NORMAL))
			fail("V10", "both halves of a cluster continue");
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * Only the first node has expected votes. The others must not form a cluster without it,
 * and must keep its number when it is gone.
 */
void discovery_unsized(void)
{
	const u32 others = all() & ~bit(0);
	u32 i;

	S.discovery = true;
	for (i = 0; i < S.n_nodes; i++) {
		S.node[i].votes = 1;
		S.node[i].unsized = i > 0;
	}
	S.n_votes = S.n_nodes;
	start(others);
	run_ms(FORM_MS + BOUND_MS);
	if (state_is(1, GPE_ST_NORMAL) || state_is(2, GPE_ST_NORMAL))
		fail("V10", "a cluster of unknown size has formed");

	start(bit(0));
	expect_view(all(), FORM_MS + 2 * BOUND_MS, "the cluster should form");
	run_ms(500);
	split(bit(0), true);
	expect_view(others, BOUND_MS, "the majority should continue");
	run_ms(BOUND_MS);
	if (info_of(1).expected_votes != S.n_votes)
		fail("V10", "the expected votes have fallen");
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/* With too few expected votes, each node runs alone until it discovers the others. */
void discovery_merge(void)
{
	S.discovery = true;
	split_brain();
}

static bool known(u32 i, u32 to)
{
	struct gpe_peer_info info;
	u32 network;

	for (network = 0; network < S.n_networks; network++)
		if (!gpe_peer_info(S.node[i].host.engine, sim_path(to, network),
				   &info))
			return true;
	return false;
}

/* The path of a crashed node expires. The node is discovered again after a restart. */
void discovery_expiry(void)
{
	u32 gone = sim_rand(S.n_nodes), i;

	S.discovery = true;
	S.mix.send = 5;
	form_cluster();
	crash(bit(gone));
	expect_view(all() & ~bit(gone), FORM_MS + BOUND_MS,
		    "the others should continue");
	run_ms((GPE_DISCOVERED_KEEP_NS + 2 * GPE_HELLO_NS) / SIM_MS);
	for (i = 0; i < S.n_nodes && !S.failed; i++)
		if (i != gone && known(i, gone))
			fail("limits",
			     "the path of a dead node does not expire");
	start(bit(gone));
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}
