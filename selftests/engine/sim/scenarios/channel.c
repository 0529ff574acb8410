// SPDX-License-Identifier: GPL-2.0
/* Scenarios of channels: large state transfers between the nodes 0 and 1. */
#include "base/node.h"
#include "group/local.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum { STATE_LEN = 12 << 20, STATE_MS = 20000 };

/* Form a cluster in which the nodes @donors join a group with a state of @len. */
static void form_with_state(u64 len, u32 donors)
{
	S.xfers = true;
	S.xfers_everywhere = true;
	S.state_len = len;
	S.n_groups = 1;
	S.n_socks = 1;
	S.group_nodes[0] = donors;
	S.mix.leave = 0;
	S.mix.mass_change = 0;
	S.mix.defer = 0;
	form_cluster();
}

/* Start a transfer from node 0 to node 1, and wait for its first bytes. */
static void begin_transfer(u64 len)
{
	u64 end;

	form_with_state(len, bit(0));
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

/* On a slow link, a message must not wait for all the credit of a transfer. */
static void expect_overtaking(u32 len)
{
	u32 n_read;

	S.detect_ns = GPE_DETECT_NS;
	S.mix.send = 0;
	S.link[0][1].mtu = 1472;
	S.link[1][0].mtu = 1472;
	S.node[1].port = (struct sim_port){ .rate = 250000, .queue = 1500000 };
	begin_transfer(STATE_LEN / 8);
	S.faults = false;
	run_ms(1000);
	n_read = sock_of(1, 0)->n_read;
	sim_multicast(sock_of(0, 0), GPE_FIFO, len);
	run_ms(1000);
	if (!S.failed && sock_of(1, 0)->n_read == n_read)
		fail("congestion", "a message should overtake a transfer");
	expect_complete("a transfer should complete on a slow link");
	S.node[1].port.rate = 0;
}

static void xfer_delays_messages(void)
{
	expect_overtaking(64);
}

/* The message counts as bulk data, so it shares the stream of the chunks. */
static void xfer_delays_bulk(void)
{
	gpe_shim_bulk_burst = 200;
	expect_overtaking(4000);
}

/* Run until @cond holds, for up to @ms. */
#define RUN_UNTIL(cond, ms)                 \
	for (u64 end = S.now + (ms)*SIM_MS; \
	     !S.failed && !(cond) && S.now < end; run_steps(1))

/*
 * The donor's node suspects the recipient's for a moment, and aborts a transfer
 * whose log entry has not arrived there. No other item can overtake the entry,
 * because programs learn of a transfer only after the markers of its view.
 */
static void xfer_abort_before_entry(void)
{
	u32 coordinator, other, recipient, donor;
	const struct gpe_ctx *ctx;
	struct sim_sock *s;

	/* With members on three nodes, the markers use another stream. */
	form_with_state(1000, 0);
	S.faults = false;
	coordinator = at_rank(0, 0);
	other = at_rank(1, 0);
	recipient = at_rank(2, 0);
	S.group_nodes[0] = bit(coordinator) | bit(other);
	run_ms(2000);
	S.group_nodes[0] |= bit(recipient);
	s = sock_of(recipient, 0);
	RUN_UNTIL(s->base.local && s->base.local->grp, 5000);
	tap_log(coordinator, recipient, SIM_DROP);
	run_ms(20);
	donor = S.node[other].host.engine->ctx.chans.tree.rb_node ? other : coordinator;
	ctx = &S.node[donor].host.engine->ctx;
	cut(bit(recipient), bit(donor), true);
	RUN_UNTIL(ctx->counters[GPE_CNT_SUSPICIONS], 1000);
	cut(bit(recipient), bit(donor), false);
	run_ms(20);
	tap_end();
	RUN_UNTIL(s->xfer.synced, 2 * BOUND_MS);
	if (!S.failed && !s->xfer.synced)
		fail("V11", "an aborted transfer should be repeated");
	heal(GPE_FLAP_MIN_NS / SIM_MS);
}

/* The recipient reads the whole state, but its program fails to install it. */
static void xfer_not_confirmed(void)
{
	begin_transfer(STATE_LEN / 8);
	S.faults = false;
	S.failed_installs = 1;
	RUN_UNTIL(sock_of(1, 0)->xfer.synced, BOUND_MS);
	if (!S.failed && (S.failed_installs || !sock_of(1, 0)->xfer.synced))
		fail("V12", "an unconfirmed transfer should be repeated");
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
	{ "xfer-delays-messages", "a message follows a transfer at 2 Mbit/s", 2,
	  2, xfer_delays_messages },
	{ "xfer-delays-bulk", "that message is in the bulk class", 2, 2,
	  xfer_delays_bulk },
	{ "xfer-abort-before-entry", "an abort overtakes the log entry", 3, 3,
	  xfer_abort_before_entry },
	{ "xfer-not-confirmed", "a recipient fails to install the state", 2, 3,
	  xfer_not_confirmed },
	{ 0 }
};
