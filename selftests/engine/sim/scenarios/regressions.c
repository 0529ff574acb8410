// SPDX-License-Identifier: GPL-2.0
/*
 * Regression scenarios for bugs that random runs hit in at most one of 10,000
 * seeds. Each is the shrunk form of such a run.
 */
#include "base/node.h"
#include "wire/format.h"
#include "scenarios/hosts.h"
#include "scenarios/scenario.h"

/*
 * A node that the quorum needs accepts a view, and pauses. The others install
 * that view and then exclude the node. It resumes, and finds the decision in
 * its queue.
 */
static void pause_after_vote(void)
{
	const u32 proposer = 0, votes = 1, joins = 2;

	start(bit(proposer) | bit(votes));
	expect_view(bit(proposer) | bit(votes), FORM_MS + BOUND_MS,
		    "two of three should form a cluster");
	run_ms(500);
	tap(votes, proposer, GPE_PK_ACCEPTED, SIM_PASS);
	tap(proposer, votes, GPE_PK_INSTALL, SIM_DROP);
	start(bit(joins));
	await_sent(votes, proposer, GPE_PK_ACCEPTED, FORM_MS + BOUND_MS);
	pause_nodes(bit(votes), between(2000, 5000));
	tap_end();
	expect_view(bit(proposer) | bit(joins), BOUND_MS,
		    "the others should continue");
	run_ms(5000);
	heal(GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * All nodes are cut off, and node 0 restarts. It starts a formation with node 1. By the
 * time of its ACCEPT, the other two have regained a quorum. Node 1 still accepts the
 * formation, and then the others crash.
 */
static void formation_crash(void)
{
	const u32 rest = bit(0) | bit(1);

	use_disks();
	form_cluster();
	cut(all(), all(), true);
	reboot(bit(0));
	run_ms(FORGOTTEN_GRANT_MS);

	tap(1, 0, GPE_PK_PREPARE, SIM_DROP);
	tap(1, 2, GPE_PK_PREPARE, SIM_DROP);
	tap(2, 1, GPE_PK_PREPARE, SIM_DROP);
	tap(0, 1, GPE_PK_ACCEPT, SIM_DROP);
	tap(1, 0, GPE_PK_ACCEPTED, SIM_DROP);
	cut(rest, rest, false);
	await_sent(0, 1, GPE_PK_ACCEPT, BOUND_MS);

	cut(bit(1) | bit(2), bit(1) | bit(2), false);
	run_ms(S.detect_ns / SIM_MS);
	tap(0, 1, GPE_PK_ACCEPT, SIM_PASS);
	await_sent(1, 0, GPE_PK_ACCEPTED, BOUND_MS);
	crash(bit(0) | bit(2));
	tap_end();

	/* Node 1 must be free to propose a formation itself. */
	tap(0, 1, GPE_PK_PREPARE, SIM_DROP);
	start(bit(0));
	expect_view(rest, BOUND_MS + 2 * GPE_BACKOFF_MAX_NS / SIM_MS,
		    "two of three should form a cluster");
	start(bit(2));
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * A first formation is accepted but not decided, and then one node restarts. That value
 * needs the vote of an incarnation that has ended, so it must not bind later ballots.
 */
static void formation_undecidable(void)
{
	u32 i;

	use_volatile_hosts();
	for (i = 1; i < S.n_nodes; i++)
		tap(i, 0, GPE_PK_ACCEPTED, SIM_DROP);
	start(all());
	for (i = 1; i < S.n_nodes; i++)
		await_sent(i, 0, GPE_PK_ACCEPTED, FORM_MS + BOUND_MS);

	crash(bit(S.n_nodes - 1));
	tap_end();
	start(all());
	heal(FORM_MS + 2 * GPE_BACKOFF_MAX_NS / SIM_MS);
}

/*
 * Node 2 is included in a formation, and misses its decision. It accepts a
 * later formation, whose other nodes crash. It must not enter the first one,
 * which has no quorum without it. Nodes 0 and 1 pause meanwhile, because node 2
 * accepts no formation while it hears a quorate view. A partition would suspend
 * them, and they would then help to decide the later formation.
 */
static void two_formations(void)
{
	const u32 first = bit(0) | bit(1), second = bit(3) | bit(4);
	u32 i;

	tap(0, 2, GPE_PK_ACCEPT, SIM_DROP);
	for (i = 0; i < 4; i++)
		tap(i, 2, GPE_PK_INSTALL, SIM_DROP);
	start(first | bit(2) | bit(3));
	await_epoch(1, 0, FORM_MS + BOUND_MS);
	crash(bit(3));
	pause_nodes(first, FORM_MS + BOUND_MS);
	cut(first, second, true);
	cut(second, first, true);
	tap(3, 2, GPE_PK_ACCEPTED, SIM_DROP);
	tap(4, 2, GPE_PK_ACCEPTED, SIM_DROP);
	start(second);
	await_sent(3, 2, GPE_PK_ACCEPTED, FORM_MS + BOUND_MS);
	if (!S.failed && !n_sent(3, 2, GPE_PK_ACCEPTED))
		fail("V11", "node 2 should propose a second formation");
	crash(second);
	tap_end();
	run_ms(FORM_MS + BOUND_MS);
	expect_view(first | bit(2),
		    2 * BOUND_MS + 2 * GPE_BACKOFF_MAX_NS / SIM_MS,
		    "the three that are left should form a cluster");
	start(second);
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

static u32 lagging_node, lagging_packets;

/* Drop every other DATA packet to @lagging_node, and all its ACKs. */
static enum sim_tap every_other(u32 from, u32 to,
				const struct gpe_shim_buf *buf)
{
	u8 type = host_packet_type(buf);

	if (from == lagging_node && type == GPE_PK_ACK)
		return SIM_DROP;
	if (to == lagging_node && type == GPE_PK_DATA)
		return lagging_packets++ & 1 ? SIM_DROP : SIM_PASS;
	return SIM_PASS;
}

/* When a node crashes, a survivor lacks more items than it can request in one step. */
static void large_repair(void)
{
	u32 dies;

	S.n_groups = 1;
	S.n_socks = 2;
	S.mix.send = 300;
	S.mix.leave = 0;
	S.mix.mass_change = 0;
	S.mix.unicast = 0;
	S.mix.defer = 0;
	form_cluster();
	/* Open the congestion windows, and fill them before they time out. */
	S.mix.big = 300;
	run_ms(200);
	S.mix.big = 0;
	S.mix.send = 1000;
	lagging_node = sim_rand(S.n_nodes);
	dies = (lagging_node + 1 + sim_rand(S.n_nodes - 1)) % S.n_nodes;
	sim_trace("-- node %u gets every other packet", lagging_node);
	S.tap = every_other;
	run_ms(between(300, 600));
	crash(bit(dies));
	expect_state(lagging_node, GPE_ST_WEDGED, BOUND_MS,
		     "the node should promise");
	S.tap = NULL;
	S.working = false;
	expect_view(all() & ~bit(dies), BOUND_MS, "the others should continue");
}

/*
 * A node runs standalone with its wall clock decades ahead. When it is
 * configured, the view ids that its members read must still increase.
 */
static void clock_ahead(void)
{
	u32 a = sim_rand(S.n_nodes);

	form_cluster();
	crash(bit(a));
	expect_view(all() & ~bit(a), BOUND_MS, "the others should continue");

	wall_set(a, 30 * 365 * 86400000LL);
	S.mix.late_config = 1000;
	S.faults = true;
	sim_node_start(&S.node[a]);
	S.faults = false;
	heal(2 * FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/* The last ACK from node 1 to node 0, and the number of DATA packets lost to node 2. */
static struct gpe_shim_buf *old_ack;
static u32 tail_lost;

static enum sim_tap lose_tail(u32 from, u32 to, const struct gpe_shim_buf *buf)
{
	u8 type = host_packet_type(buf);

	if (from == 1 && to == 0 && type == GPE_PK_ACK) {
		if (old_ack)
			gpe_buf_put(old_ack);
		old_ack = (struct gpe_shim_buf *)buf;
		gpe_buf_get(old_ack);
	}
	if (from != 0 || to != 2 || (type != GPE_PK_DATA && type != GPE_PK_STATUS))
		return SIM_PASS;
	tail_lost += type == GPE_PK_DATA;
	return SIM_DROP;
}

/* Send the old ACK again, with a new packet number that passes the replay window. */
static void repeat_ack(void)
{
	struct gpe_shim_buf *buf = gpe_shim_buf_new(old_ack->len);
	struct gpe_w_clear *clear = (void *)buf->data;

	memcpy(buf->data, old_ack->data, old_ack->len);
	clear->number = cpu_to_be64(++S.node[1].host.engine->ctx.tx_number);
	buf->sent_ns = S.now;
	sim_schedule(S.now, SIM_EV_PACKET, 0, sim_path(1, 0), buf);
}

/*
 * One receiver loses the tail of a stream, which it cannot NACK. Meanwhile
 * another receiver repeats an ACK at intervals shorter than the retransmission
 * timeout.
 */
static void duplicate_acks(void)
{
	u64 items;
	u32 i;

	S.n_groups = 1;
	S.group_nodes[0] = all();
	S.mix = (struct sim_mix){ .send = 200,
				  .defer_ms = 1,
				  .level[GPE_FIFO] = 1 };
	form_cluster();
	old_ack = NULL;
	tail_lost = 0;
	S.tap = lose_tail;
	run_ms(100);
	S.working = false;
	run_ms(50);
	S.tap = NULL;
	if (!old_ack) {
		fail("V11", "there should be an ACK to repeat");
		return;
	}
	items = counter_sum(bit(2), GPE_CNT_RX_ITEMS);
	for (i = 0; i < BOUND_MS; i++) {
		repeat_ack();
		run_ms(1);
	}
	gpe_buf_put(old_ack);
	if (tail_lost && counter_sum(bit(2), GPE_CNT_RX_ITEMS) == items)
		fail("V11", "the last items should be retransmitted");
}

/* In its stream, the cause of a message is followed by a message of another group. */
static void causal_two_groups(void)
{
	form_quiet_cluster();
	join_group(all(), 0, false);
	join_group(all(), 1, false);
	if (S.failed)
		return;

	sim_multicast(sock_of(0, 0), GPE_CAUSAL, 64);
	sim_multicast(sock_of(0, 1), GPE_TOTAL, 64);
	run_ms(100);
	sim_multicast(sock_of(1, 0), GPE_CAUSAL, 64);
	run_ms(100);
}

const struct sim_scenario sim_scenarios_regressions[] = {
	{ "pause-after-vote", "a node pauses after accepting a view", 3, 3,
	  pause_after_vote },
	{ "formation-crash", "the proposer of a formation crashes", 3, 3,
	  formation_crash },
	{ "formation-undecidable", "a founder restarts after its vote", 3, 7,
	  formation_undecidable },
	{ "two-formations", "a node is in one formation, and accepts another",
	  5, 5, two_formations },
	{ "large-repair", "a survivor lacks many items of the cut", 10, 10,
	  large_repair },
	{ "clock-ahead", "a newcomer's wall clock is decades ahead", 3, 5,
	  clock_ahead },
	{ "duplicate-acks", "duplicate ACKs arrive during tail loss", 3, 3,
	  duplicate_acks },
	{ "causal-two-groups", "two groups share the stream of a cause", 3, 4,
	  causal_two_groups },
	{ 0 }
};
