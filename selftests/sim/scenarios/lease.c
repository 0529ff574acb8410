// SPDX-License-Identifier: GPL-2.0
/* Scenarios of the sequencer's lease. */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

static void total_talk(void)
{
	S.n_groups = 1;
	S.n_socks = 2;
	S.mix.send = 300;
	S.mix.leave = 0;
	S.mix.crowd = 0;
	S.mix.one = 0;
	S.mix.lazy = 0;
	levels(0, 0, 0, 100, 0);
	cluster();
}

/* The sequencer is partitioned. It stops ordering when its lease expires. */
static void orderer_cut(void)
{
	u64 began, last, end, got;
	u32 orders, rest;

	total_talk();
	orders = at_rank(0, 0);
	rest = all() & ~bit(orders);
	got = counted(bit(orders), GPE_CNT_MSG_DELIVERED);
	split(bit(orders), true);
	began = S.now;
	last = S.now;
	for (end = S.now + SIM_S; !S.bad && S.now < end; pass(1)) {
		u64 now = counted(bit(orders), GPE_CNT_MSG_DELIVERED);

		if (now != got)
			last = S.now;
		got = now;
	}
	sim_trace("-- it went on for %llu ms", (last - began) / SIM_MS);
	if (!S.bad && last - began > S.detect_ns / 2 + 5 * SIM_MS)
		failed("lease",
		       "a sequencer that is cut off goes on for too long");
	settle(rest, 1, "the others should have gone on");
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * The links between the sequencer and two nodes fail, so it is excluded
 * although the other nodes have granted it the lease. When the ballot starts,
 * its remaining links fail too.
 */
static void orderer_dropped(void)
{
	u32 orders, others = 0, i;

	total_talk();
	orders = at_rank(0, 0);
	for (i = 0; hweight64(others) < 2; i++)
		if (i != orders)
			others |= bit(i);
	cut(bit(orders), others, true);
	cut(others, bit(orders), true);
	for (i = 0; i < S.n_nodes; i++)
		if (i != orders)
			tap(i, orders, GPE_PK_PREPARE, SIM_DROP);
	who_leads();
	S.mix.send = 1000;
	split(bit(orders), true);
	settle(all() & ~bit(orders), BOUND, "the sequencer should be left out");
	pass(100);
	S.mix.send = 50;
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

/* A node that is a quorum by itself removes the sequencer from its peers. */
static void orderer_removed(void)
{
	S.node[1].votes = 2;
	S.n_votes = 3;
	total_talk();
	S.mix.send = 1000;
	sim_node_peer(&S.node[1], 0, false);
	settle(bit(1), BOUND, "the node should go on alone");
	pass(200);
	S.mix.send = 50;
	sim_node_peer(&S.node[1], 0, true);
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

/* Packet loss alone must not let the lease expire. */
static void orderer_lossy(void)
{
	u64 end, quiet = S.now, most = 0, got = 0;
	u32 orders;

	total_talk();
	orders = at_rank(0, 0);
	S.faults = true;
	S.mix.loss = 100;
	quiet = S.now;
	for (end = S.now + 3 * SIM_S; !S.bad && S.now < end; pass(1)) {
		u64 now = counted(bit(orders), GPE_CNT_MSG_DELIVERED);

		if (now != got)
			quiet = S.now;
		got = now;
		most = max(most, S.now - quiet);
	}
	sim_trace("-- nothing came for %llu ms", most / SIM_MS);
	if (!S.bad && most > S.detect_ns / 2)
		failed("lease", "lost packets hold up the total order");
	S.faults = false;
	healed(0);
}

const struct sim_scenario sim_scenarios_lease[] = {
	{ "orderer-cut", "the node that writes the total order is cut off", 3,
	  7, orderer_cut },
	{ "orderer-dropped", "the node that writes the total order is left out",
	  5, 7, orderer_dropped },
	{ "orderer-removed", "a node removes the address of the sequencer", 2,
	  2, orderer_removed },
	{ "orderer-lossy", "total order on a network with losses", 3, 5,
	  orderer_lossy },
	{ 0 }
};
