// SPDX-License-Identifier: GPL-2.0
/* Scenarios of channels: large state transfers between the nodes 0 and 1. */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum { STATE_LEN = 12 << 20, STATE_MS = 20000 };

/* Start a transfer from node 0 to node 1, and wait for its first bytes. */
static void begin_transfer(u64 len)
{
	u64 end;

	S.xfers = true;
	S.xfers_everywhere = true;
	S.state_len = len;
	S.n_groups = 1;
	S.n_socks = 1;
	S.group_nodes[0] = bit(0);
	S.mix.leave = 0;
	S.mix.mass_change = 0;
	S.mix.defer = 0;
	form_cluster();
	S.group_nodes[0] |= bit(1);
	for (end = S.now + 5 * SIM_S; !S.failed && !chan_progress(&S.node[1]);
	     run_ms(1))
		if (S.now > end)
			fail("V11", "a state transfer should begin");
}

static void expect_complete(const char *what)
{
	u64 end = S.now + STATE_MS * SIM_MS;

	while (!S.failed && !S.chans_completed && !S.chans_aborted &&
	       S.now < end)
		run_ms(10);
	if (!S.failed && (S.chans_aborted || !S.chans_completed))
		fail("V12", what);
}

/* Another node crashes, and the two fail over to a new epoch in mid-transfer. */
static void xfer_view_change(void)
{
	begin_transfer(STATE_LEN);
	S.faults = false;
	crash(bit(2));
	expect_view(all() & ~bit(2), BOUND_MS, "the others should continue");
	if (!S.failed && S.chans_completed)
		fail("V12", "the transfer should outlast the view change");
	start(bit(2));
	expect_complete("a view change aborts a transfer between survivors");
	heal(GPE_FLAP_MIN_NS / SIM_MS);
}

/* Of two nodes, the survivor may have no quorum, and so gets no new view. */
static void xfer_node_dies(void)
{
	u32 victim = S.seed % 2;

	begin_transfer(STATE_LEN);
	crash(bit(victim));
	run_ms(S.detect_ns / SIM_MS + 200);
	if (!S.failed && !S.chans_aborted)
		fail("V11", "a transfer with a dead node should fail in time");
	S.state_len = 1000;
	start(bit(victim));
	heal(GPE_FLAP_MIN_NS / SIM_MS);
}

/* The only donor leaves while its program, like a child, goes on writing. */
static void xfer_donor_leaves(void)
{
	begin_transfer(STATE_LEN / 4);
	S.group_nodes[0] = bit(1);
	sim_leave(&S.node[0].sock[0]);
	expect_complete("the leave of a donor aborts an accepted transfer");
	heal(0);
}

/* Messages fill the send window of the same stream, on a link of 4 MB/s. */
static void xfer_under_load(void)
{
	S.rate = 4000000;
	S.queue = 4 << 20;
	S.mix.send = 1000;
	S.mix.big = 1000;
	begin_transfer(STATE_LEN / 6);
	expect_complete("messages starve a transfer");
	S.mix.send = 50;
	S.mix.big = 0;
	heal(0);
}

const struct sim_scenario sim_scenarios_channel[] = {
	{ "xfer-view-change", "the node view changes during a state transfer",
	  3, 5, xfer_view_change },
	{ "xfer-node-dies", "the node of a donor or recipient crashes", 2, 3,
	  xfer_node_dies },
	{ "xfer-donor-leaves", "a donor leaves during a state transfer", 2, 3,
	  xfer_donor_leaves },
	{ "xfer-under-load", "a state transfer competes with messages", 2, 3,
	  xfer_under_load },
	{ 0 }
};
