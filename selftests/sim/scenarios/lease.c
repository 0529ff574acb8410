// SPDX-License-Identifier: GPL-2.0
/* Scenarios of the sequencer's lease. */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

static void total_order_cluster(void)
{
	S.n_groups = 1;
	S.n_socks = 2;
	S.mix.send = 300;
	S.mix.leave = 0;
	S.mix.mass_change = 0;
	S.mix.unicast = 0;
	S.mix.defer = 0;
	set_levels(0, 0, 0, 100, 0);
	form_cluster();
}

/* The sequencer is partitioned. It stops ordering when its lease expires. */
static void sequencer_isolated(void)
{
	u64 began, last, end, got;
	u32 sequencer, rest;

	total_order_cluster();
	sequencer = at_rank(0, 0);
	rest = all() & ~bit(sequencer);
	got = counter_sum(bit(sequencer), GPE_CNT_MSG_DELIVERED);
	split(bit(sequencer), true);
	began = S.now;
	last = S.now;
	for (end = S.now + SIM_S; !S.failed && S.now < end; run_ms(1)) {
		u64 now = counter_sum(bit(sequencer), GPE_CNT_MSG_DELIVERED);

		if (now != got)
			last = S.now;
		got = now;
	}
	sim_trace("-- the sequencer continued for %llu ms",
		  (last - began) / SIM_MS);
	if (!S.failed && last - began > S.detect_ns / 2 + 5 * SIM_MS)
		fail("lease", "a partitioned sequencer outlasts its lease");
	expect_view(rest, 1, "the others should have continued");
	heal(GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * The links between the sequencer and two nodes fail, so it is excluded
 * although the other nodes have granted it the lease. When the ballot starts,
 * its remaining links fail too.
 */
static void sequencer_excluded(void)
{
	u32 sequencer, others = 0, i;

	total_order_cluster();
	sequencer = at_rank(0, 0);
	for (i = 0; hweight64(others) < 2; i++)
		if (i != sequencer)
			others |= bit(i);
	cut(bit(sequencer), others, true);
	cut(others, bit(sequencer), true);
	for (i = 0; i < S.n_nodes; i++)
		if (i != sequencer)
			tap(i, sequencer, GPE_PK_PREPARE, SIM_DROP);
	await_proposer();
	S.mix.send = 1000;
	split(bit(sequencer), true);
	expect_view(all() & ~bit(sequencer), BOUND_MS,
		    "the sequencer should be excluded");
	run_ms(100);
	S.mix.send = 50;
	heal(GPE_FLAP_MIN_NS / SIM_MS);
}

/* A node that is a quorum by itself removes the sequencer from its peers. */
static void sequencer_removed(void)
{
	S.node[1].votes = 2;
	S.n_votes = 3;
	total_order_cluster();
	S.mix.send = 1000;
	sim_node_peer(&S.node[1], 0, false);
	expect_view(bit(1), BOUND_MS, "the node should continue alone");
	run_ms(200);
	S.mix.send = 50;
	sim_node_peer(&S.node[1], 0, true);
	heal(GPE_FLAP_MIN_NS / SIM_MS);
}

/* Packet loss alone must not let the lease expire. */
static void sequencer_lossy(void)
{
	u64 end, quiet = S.now, longest = 0, got = 0;
	u32 sequencer;

	total_order_cluster();
	sequencer = at_rank(0, 0);
	S.faults = true;
	S.mix.loss = 100;
	quiet = S.now;
	for (end = S.now + 3 * SIM_S; !S.failed && S.now < end; run_ms(1)) {
		u64 now = counter_sum(bit(sequencer), GPE_CNT_MSG_DELIVERED);

		if (now != got)
			quiet = S.now;
		got = now;
		longest = max(longest, S.now - quiet);
	}
	sim_trace("-- longest delivery gap: %llu ms", longest / SIM_MS);
	if (!S.failed && longest > S.detect_ns / 2)
		fail("lease", "packet loss stalls the total order");
	S.faults = false;
	heal(0);
}

const struct sim_scenario sim_scenarios_lease[] = {
	{ "sequencer-isolated", "the sequencer is partitioned", 3, 7,
	  sequencer_isolated },
	{ "sequencer-excluded",
	  "the sequencer is excluded while it has a lease", 5, 7,
	  sequencer_excluded },
	{ "sequencer-removed", "a node removes the sequencer from its peers", 2,
	  2, sequencer_removed },
	{ "sequencer-lossy", "total order on a lossy network", 3, 5,
	  sequencer_lossy },
	{ 0 }
};
