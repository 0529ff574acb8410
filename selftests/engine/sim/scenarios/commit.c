// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of the commit point: what a safe message waits for, and how many packets it
 * takes. All nodes have a member of group 0, and are named by rank. The sequencer has rank 0.
 */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum {
	SEQUENCER = 0,
	/* Longer than all delayed ACKs, and shorter than a heartbeat interval. */
	SETTLE_MS = 10,
	ROUNDS = 20,
};

/* With its jitter, a hop takes at most 230 us. So seven hops are shorter than any timer. */
#define HOP_NS 20000
#define NO_TIMER_NS (GPE_ACK_DELAY_NS - 300000)

static u32 node_at(u32 rank)
{
	return at_rank(rank, 0);
}

static void send_from(u32 rank, u8 level, u32 len)
{
	if (!S.failed)
		sim_multicast(sock_of(node_at(rank), 0), level, len);
}

/* Return the number of messages that all members have read together. */
static u32 deliveries(void)
{
	u32 i, n = 0;

	for (i = 0; i < S.n_nodes; i++) {
		sim_read(&S.node[i], true);
		n += sock_of(i, 0)->n_read;
	}
	return n;
}

/* Return the packets of @type from rank @from to rank @to since count_packets(). */
static u32 packets(u32 from, u32 to, enum gpe_pkt_type type)
{
	return n_sent(node_at(from), node_at(to), type);
}

static void count_packets(void)
{
	tap_end();
	tap(0, 1, GPE_PK_DATA, SIM_PASS);
}

static void form(u32 fanout)
{
	gpe_shim_sets_max = GPE_SETS_DEFAULT;
	gpe_shim_fanout = fanout;
	quiet_setup();
	sim_default_classes();
	sim_delays(HOP_NS);
	S.multicast = false;
	S.mix.more = 0;
	form_cluster();
	join_group(all(), 0, false);
	run_ms(2 * GPE_DETECT_NS / SIM_MS);
}

/* Drop the stream of rank 1 on its way to the last node, whoever sends it. */
static enum sim_tap drop_at_last(u32 from, u32 to, const struct gpe_shim_buf *buf)
{
	const struct gpe_w_head *head = (const void *)buf->data;
	const struct gpe_w_stream *body = (const void *)(head + 1);

	(void)from;
	if (head->type == GPE_PK_DATA && body->nr == 1 && rank_of(to) == S.n_nodes - 1)
		return SIM_DROP;
	return SIM_PASS;
}

/* One node has the order record of a safe message, but lacks the message. */
static void message_missing(u32 fanout)
{
	form(fanout);
	S.tap = drop_at_last;
	send_from(1, GPE_SAFE, 64);
	run_ms(SETTLE_MS);
	if (deliveries())
		fail("V8", "a safe message should wait until all nodes have it");

	tap_end();
	run_ms(BOUND_MS);
	if (deliveries() != S.n_nodes)
		fail("V11", "the safe message should follow its retransmission");
}

static void commit_missing(void)
{
	message_missing(GPE_FANOUT_DEFAULT);
}

static void commit_missing_tree(void)
{
	message_missing(2);
}

/* One node lacks a fifo message, which the others have delivered before a safe one. */
static void commit_fifo_missing(void)
{
	form(GPE_FANOUT_DEFAULT);
	S.tap = drop_at_last;
	send_from(1, GPE_FIFO, 64);
	run_ms(1);
	send_from(2, GPE_SAFE, 64);
	run_ms(SETTLE_MS);

	/* The last node delivers only the safe message, and the others only the first. */
	if (deliveries() > S.n_nodes)
		fail("V7", "a safe message should wait for the deliveries before it");
	tap_end();
}

/*
 * A safe message waits for the commit point of rank 1, whose announcement is lost. The
 * next safe message of rank 1 must not end the attempts to announce it.
 */
static void commit_status_lost(void)
{
	form(GPE_FANOUT_DEFAULT);
	tap(node_at(1), node_at(2), GPE_PK_STATUS, SIM_DROP);
	tap(node_at(2), node_at(1), GPE_PK_ACK, SIM_HOLD);
	send_from(1, GPE_FIFO, 64);
	run_ms(1);
	send_from(SEQUENCER, GPE_SAFE, 64);
	send_from(1, GPE_SAFE, 64);
	run_ms(1);
	sim_release();
	run_ms(SETTLE_MS);

	tap_end();
	run_ms(BOUND_MS);
	if (deliveries() != 3 * S.n_nodes)
		fail("V11", "a lost commit point should be announced again");
}

/* A message arrives after the delayed ACK of its order record. */
static void commit_late_message(void)
{
	form(GPE_FANOUT_DEFAULT);
	tap(node_at(1), node_at(2), GPE_PK_DATA, SIM_HOLD);
	send_from(1, GPE_TOTAL, 64);
	sim_run(S.now + GPE_ACK_DELAY_NS + SIM_MS);

	count_packets();
	sim_release();
	run_ms(1);
	if (!packets(2, SEQUENCER, GPE_PK_ACK))
		fail("packets", "a node should report the record once it is applied");
	tap_end();
}

/* The sequencer sends on while a node cannot apply one of its order records. */
static void commit_bounds_memory(void)
{
	u32 i;

	form(GPE_FANOUT_DEFAULT);
	S.tap = drop_at_last;
	send_from(1, GPE_TOTAL, 64);
	run_ms(1);
	for (i = 0; i < 2 * GPE_WINDOW_DATA && !sock_of(node_at(SEQUENCER), 0)->pending; i++) {
		send_from(SEQUENCER, GPE_FIFO, 64);
		sim_run(S.now + HOP_NS);
		deliveries();
	}
	if (i > GPE_WINDOW_DATA + 1)
		fail("memory", "the send window should end at the commit point");
	tap_end();
}

/* A safe message follows one of another sender, in each order and at each distance. */
static void commit_no_timer(void)
{
	u32 round;

	form(GPE_FANOUT_DEFAULT);
	for (round = 1; round <= 10 * ROUNDS && !S.failed; round++) {
		send_from(sim_rand(S.n_nodes), between(GPE_FIFO, GPE_SAFE), 64);
		sim_run(S.now + sim_rand(2 * GPE_ACK_DELAY_NS));
		send_from(sim_rand(S.n_nodes), GPE_SAFE, 64);
		sim_run(S.now + NO_TIMER_NS);
		if (deliveries() != 2 * round * S.n_nodes)
			fail("packets", "a safe message should wait for no timer");
		run_ms(SETTLE_MS);
	}
}

/* In each round, the ranks 1 to @senders send one message at the same time. */
static void send_rounds(u32 senders, u8 level)
{
	u32 round, rank;

	count_packets();
	for (round = 0; round < ROUNDS; round++) {
		for (rank = 1; rank <= senders; rank++)
			send_from(rank, level, 64);
		run_ms(SETTLE_MS);
	}
}

static void commit_packets(void)
{
	form(GPE_FANOUT_DEFAULT);

	send_rounds(1, GPE_SAFE);
	if (packets(2, 1, GPE_PK_ACK) || packets(1, 2, GPE_PK_STATUS))
		fail("packets", "the commit point should acknowledge a safe message");
	if (packets(SEQUENCER, 2, GPE_PK_STATUS) != ROUNDS)
		fail("packets", "each commit point should be announced once");

	send_rounds(S.n_nodes - 1, GPE_SAFE);
	if (packets(SEQUENCER, 1, GPE_PK_DATA) > 3 * ROUNDS)
		fail("packets", "concurrent safe messages should share order records");

	send_rounds(1, GPE_TOTAL);
	if (packets(SEQUENCER, 2, GPE_PK_STATUS) || packets(1, 2, GPE_PK_STATUS))
		fail("packets", "DATA should carry a commit point that nobody waits for");
	tap_end();
}

/* With half the fan-out, the tree is flat up to 8 nodes. Rank 1 would be a parent. */
static void direct_sending(void)
{
	form(GPE_FANOUT_DEFAULT / 2);
	count_packets();
	send_from(2, GPE_TOTAL, 64);
	run_ms(SETTLE_MS);
	if (deliveries() != S.n_nodes || packets(1, S.n_nodes - 1, GPE_PK_DATA))
		fail("packets", "the sender should reach all nodes by itself");
	tap_end();
}

const struct sim_scenario sim_scenarios_commit[] = {
	{ "commit-missing", "a node has an order record without its message", 3, 7,
	  commit_missing },
	{ "commit-missing-tree", "the same, and that node has a parent", 4, 9,
	  commit_missing_tree },
	{ "commit-fifo-missing", "a node lacks a fifo message before a safe one", 4, 7,
	  commit_fifo_missing },
	{ "commit-status-lost", "the commit point of a fifo message is lost", 3, 7,
	  commit_status_lost },
	{ "commit-bounds-memory", "the sequencer sends behind a blocked record", 3, 3,
	  commit_bounds_memory },
	{ "commit-late-message", "an order record overtakes its message", 3, 7,
	  commit_late_message },
	{ "commit-no-timer", "safe messages follow those of other orders", 3, 7,
	  commit_no_timer },
	{ "commit-packets", "lone and concurrent messages take few packets", 7, 9,
	  commit_packets },
	{ "direct-sending", "no node forwards in a flat tree", 6, 8,
	  direct_sending },
	{ 0 }
};
