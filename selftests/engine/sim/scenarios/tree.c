// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of regions and their trees. The fan-out is 2, so from four nodes on, each
 * stream has a parent.
 */
#include "base/node.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/table.h"
#include "stream/region.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum { GAP_MS = 5 };

static void form_tree(void)
{
	gpe_shim_sets_max = GPE_SETS_DEFAULT;
	gpe_shim_fanout = 2;
	form_quiet_cluster();
	join_group(all(), 0, false);
	/* Streams that have fallen back during the formation may return. */
	run_ms(2 * GPE_DETECT_NS / SIM_MS);
}

/* Return the parent of node @i in the tree of @sender, in the region of all nodes. */
static u32 parent_of(u32 i, u32 sender)
{
	struct gpe_ctx *ctx = &S.node[i].host.engine->ctx;
	struct gpe_region *rgn = gpe_region_dir(ctx);

	return at_rank(gpe_stream_get(rgn, rank_of(sender))->parent, i);
}

/* Return the node of the highest rank that gets neither stream nor order from @sender. */
static u32 forwarded_to(u32 sender)
{
	u32 sequencer = at_rank(0, 0), rank;

	for (rank = S.n_nodes - 1; rank; rank--) {
		u32 i = at_rank(rank, 0);

		if (parent_of(i, sender) != sender &&
		    parent_of(i, sequencer) != sender)
			return i;
	}
	fail("tree", "the sender should not reach all nodes by itself");
	return sequencer;
}

/* Send safe messages for @ms. All members must have them @late_ms afterwards. */
static void expect_delivery(u32 sender, u32 ms, u32 late_ms)
{
	u32 read[SIM_NODES], n = 0, i;

	if (S.failed)
		return;
	for (i = 0; i < S.n_nodes; i++)
		read[i] = sock_of(i, 0)->n_read;
	for (i = 0; i < ms / GAP_MS; i++) {
		if (!sock_of(sender, 0)->pending) {
			sim_multicast(sock_of(sender, 0), GPE_SAFE, 64);
			n++;
		}
		run_ms(GAP_MS);
	}
	run_ms(late_ms);
	for (i = 0; i < S.n_nodes; i++) {
		sim_read(&S.node[i], true);
		if (sock_of(i, 0)->n_read - read[i] < n)
			sim_violation("tree", "node %u has %u of %u messages",
				      i, (u32)(sock_of(i, 0)->n_read - read[i]),
				      n);
	}
}

/* @sender must not send DATA to @leaf, which has another parent. */
static void expect_forwarding(u32 sender, u32 leaf)
{
	tap_end();
	tap(sender, leaf, GPE_PK_DATA, SIM_PASS);
	expect_delivery(sender, 200, 100);
	if (n_sent(sender, leaf, GPE_PK_DATA))
		sim_violation("tree", "the sender bypasses the tree");
}

/* One link in the tree of rank @rank drops DATA, but no heartbeat, and is then repaired. */
static void link_drops(u32 rank)
{
	u32 sender, parent, leaf;
	struct baseline base;

	form_tree();
	if (S.failed)
		return;
	sender = at_rank(rank, 0);
	leaf = forwarded_to(sender);
	parent = parent_of(leaf, sender);
	base = take_baseline(all());
	expect_delivery(sender, 100, 100);
	expect_forwarding(sender, leaf);
	tap(parent, leaf, GPE_PK_DATA, SIM_DROP);
	expect_delivery(sender, 4000, 600);
	tap_end();
	expect_delivery(sender, 3000, 100);
	expect_forwarding(sender, leaf);
	expect_at_most(&base, 0, 0, "a link of the tree has dropped data");
}

static void tree_link_drops(void)
{
	link_drops(0);
}

static void rotated_link_drops(void)
{
	link_drops(between(1, S.n_nodes - 1));
}

/* Let each node in @senders send @rounds messages, each in a datagram of its own. */
static void send_rounds(u32 senders, u8 level, u32 rounds)
{
	u32 i;

	while (rounds-- && !S.failed) {
		for (i = 0; i < S.n_nodes; i++)
			if (senders & bit(i) && !sock_of(i, 0)->pending)
				sim_multicast(sock_of(i, 0), level, 64);
		run_ms(GAP_MS);
	}
}

/* When all nodes send, none sends many more datagrams than it would without a tree. */
static void tree_shares_load(void)
{
	enum { ROUNDS = 20 };
	u32 limit, from, to;

	form_tree();
	send_rounds(all(), GPE_FIFO, ROUNDS);
	tap(0, 1, GPE_PK_DATA, SIM_PASS);
	send_rounds(all(), GPE_FIFO, ROUNDS);

	/* The parents in the sequencer's tree have up to two further children. */
	limit = ROUNDS * (S.n_nodes - 1 + GPE_FANOUT);
	for (from = 0; from < S.n_nodes; from++) {
		u32 sent = 0;

		for (to = 0; to < S.n_nodes; to++)
			sent += n_sent(from, to, GPE_PK_DATA);
		if (sent > limit + ROUNDS / 2)
			sim_violation("tree", "node %u sends %u datagrams, not %u",
				      from, sent, limit);
	}

	/* Without a tree, the load would be even too. */
	for (from = 0; from < S.n_nodes && !S.failed; from++)
		expect_forwarding(from, forwarded_to(from));
	tap_end();
}

/* All nodes send while one crashes, which is a parent for some and a leaf for others. */
static void tree_parent_crashes(void)
{
	u32 victim = between(0, S.n_nodes - 1), rest = all() & ~bit(victim);
	struct baseline base;

	form_tree();
	base = take_baseline(rest);
	send_rounds(all(), GPE_TOTAL, 10);

	/* Only some nodes have the victim's last messages, and those that it forwards. */
	tap(victim, (victim + 1) % S.n_nodes, GPE_PK_DATA, SIM_DROP);
	send_rounds(all(), GPE_TOTAL, 3);
	crash(bit(victim));
	send_rounds(rest, GPE_SAFE, 10);
	expect_view(rest, BOUND_MS, "the rest should continue");
	tap_end();
	expect_at_most(&base, 1, 3, "a parent has crashed");
}

/* Drop the datagram with which a message to the sequencer ends, once. */
static enum sim_tap drop_tail(u32 from, u32 to, const struct gpe_shim_buf *buf)
{
	(void)from;
	if (rank_of(to) || host_packet_type(buf) != GPE_PK_DATA || buf->len > 1000)
		return SIM_PASS;
	S.tap = NULL;
	return SIM_DROP;
}

/* The sequencer loses the end of a burst. That must not take a retransmission timeout. */
static void tree_tail_loss(void)
{
	u32 sender, sequencer, read;
	u64 repairs;

	sim_delays(SIM_MS / 50);
	sim_default_classes();
	S.multicast = false;
	S.mix.more = 0;
	form_tree();
	if (S.failed)
		return;
	sequencer = at_rank(0, 0);
	sender = at_rank(between(1, S.n_nodes - 1), 0);
	expect_delivery(sender, 100, 300);

	read = sock_of(sequencer, 0)->n_read;
	repairs = counter_sum(all(), GPE_CNT_TX_RETRANSMITS);
	S.tap = drop_tail;
	sim_multicast(sock_of(sender, 0), GPE_FIFO, 3000);
	sim_run(S.now + GPE_RTO_MIN_NS - SIM_MS / 10);
	sim_read(&S.node[sequencer], true);
	if (sock_of(sequencer, 0)->n_read == read)
		fail("tree", "a tail loss at the sequencer waits for a timeout");
	if (counter_sum(all(), GPE_CNT_TX_RETRANSMITS) != repairs + 1)
		fail("tree", "one item should be retransmitted");
}

/* Return the log index of the view of @group that node @i has installed. */
static u64 installed_index(u32 i, u32 group)
{
	struct gpe_ctx *ctx = &S.node[i].host.engine->ctx;
	const struct gpe_local *loc = sock_of(i, group)->base.local;
	const struct gpe_stage *st =
		loc && loc->grp ? gpe_stage_current(ctx, loc->grp) : NULL;

	return st ? st->index : 0;
}

/* All nodes must have installed the view of the last log entry. */
static void expect_last_view(u32 group)
{
	u64 last = S.node[at_rank(0, 0)].host.engine->ctx.last_index;
	u32 i;

	for (i = 0; i < S.n_nodes; i++)
		if (installed_index(i, group) != last)
			sim_violation("V11", "node %u lacks the last view", i);
}

/* A link of the tree drops FLUSHED. That delays a join, but excludes no node. */
static void tree_flush_lost(void)
{
	u32 root, parent, leaf, last;
	struct baseline base;

	gpe_shim_floor_regions = GPE_FLOOR_REGIONS_DEFAULT;
	form_tree();
	root = at_rank(0, 0);
	parent = at_rank(1, 0);
	leaf = at_rank(3, 0);
	last = at_rank(S.n_nodes - 1, 0);
	join_group(all() & ~bit(last), 1, false);
	base = take_baseline(all());
	tap(leaf, parent, GPE_PK_FLUSHED, SIM_DROP);
	join_group(bit(last), 1, false);
	run_ms(500);
	expect_last_view(1);
	if (!n_sent(leaf, parent, GPE_PK_FLUSHED) ||
	    n_sent(leaf, root, GPE_PK_FLUSHED))
		sim_violation("tree", "FLUSHED bypasses the tree");
	expect_at_most(&base, 0, 0, "a link of the tree has dropped FLUSHED");
}

/* Nodes join a group on four nodes within one round trip. They share views. */
static void tree_joins(void)
{
	const struct gpe_ctx *ctx;
	u32 rank, i;
	u64 before;

	gpe_shim_floor_regions = GPE_FLOOR_REGIONS_DEFAULT;
	form_tree();
	ctx = &S.node[at_rank(0, 0)].host.engine->ctx;
	for (rank = 0; rank < 4; rank++)
		join_group(bit(at_rank(rank, 0)), 1, false);
	before = ctx->last_index;
	/* The first entry cannot become stable before all requests are there. */
	tap(at_rank(1, 0), at_rank(0, 0), GPE_PK_ACK, SIM_DROP);
	for (; rank < S.n_nodes; rank++) {
		i = at_rank(rank, 0);
		sim_join(&S.node[i], sock_of(i, 1), 1, false);
	}
	/* The wait must end although the log is not stable. */
	run_ms(GPE_DETECT_NS / SIM_MS / 2);
	if (sock_of(at_rank(0, 0), 1)->base.local->grp->latest->n != S.n_nodes)
		sim_violation("V11", "joins wait for an ACK of the log");
	tap_end();
	run_ms(GPE_DETECT_NS / SIM_MS);
	expect_last_view(1);
	if (ctx->last_index > before + 2)
		sim_violation("disruption", "concurrent joins make %llu views",
			      ctx->last_index - before);
}

/* Form a group on the first three ranks. Each view change will raise the floor. */
static void form_subgroup(void)
{
	u32 rank;

	gpe_shim_floor_regions = 1;
	form_tree();
	for (rank = 0; rank < 3; rank++)
		join_group(bit(at_rank(rank, 0)), 1, false);
	run_ms(100);
}

static void send_in_subgroup(u32 i, u32 n)
{
	while (n--) {
		sim_multicast(sock_of(i, 1), GPE_FIFO, 64);
		run_ms(GAP_MS);
	}
}

/* A datagram of a freed region arrives when its nodes have a region again. */
static void region_late_data(void)
{
	u32 a, b, d, read;

	form_subgroup();
	a = at_rank(1, 0);
	b = at_rank(2, 0);
	d = at_rank(3, 0);
	send_in_subgroup(a, 2);
	run_ms(100);
	tap(a, b, GPE_PK_DATA, SIM_HOLD);
	send_in_subgroup(a, 4);
	run_ms(20);
	tap_end();
	run_ms(200);
	join_group(bit(d), 1, false);
	run_ms(200);
	sim_leave(sock_of(d, 1));
	run_ms(200);
	sim_release();
	sim_read(&S.node[b], true);
	read = sock_of(b, 1)->n_read;
	send_in_subgroup(a, 8);
	run_ms(200);
	sim_read(&S.node[b], true);
	if (sock_of(b, 1)->n_read < read + 8)
		sim_violation("V13", "a late datagram has displaced a message");
}

/* A node crashes when only some of the others have the floor that frees a region. */
static void region_freed_in_cut(void)
{
	u32 root, b, d, victim, rest;
	struct baseline base;

	form_subgroup();
	root = at_rank(0, 0);
	b = at_rank(2, 0);
	d = at_rank(3, 0);
	victim = at_rank(S.n_nodes - 1, 0);
	rest = all() & ~bit(victim);
	/* The report of the victim delays the floor until the tap is set. */
	tap(victim, root, GPE_PK_DATA, SIM_DROP);
	join_group(bit(d), 1, false);
	run_ms(100);
	tap_end();
	tap_log(root, b, SIM_DROP);
	run_ms(300);
	base = take_baseline(rest);
	crash(bit(victim));
	await_proposer();
	tap_end();
	expect_view(rest, BOUND_MS, "the rest should continue");
	expect_at_most(&base, 1, 3, "the cut names a freed region");
}

/*
 * A sender crashes when all markers of its group are below the floor, and one
 * survivor lacks its last messages. The other has delivered them, so they are not void.
 */
static void marker_below_floor(void)
{
	u32 a, b;

	form_subgroup();
	a = at_rank(1, 0);
	b = at_rank(2, 0);
	run_ms(200);
	tap(a, b, GPE_PK_DATA, SIM_DROP);
	tap(at_rank(0, 0), b, GPE_PK_DATA, SIM_DROP);
	send_in_subgroup(a, 4);
	crash(bit(a));
	await_proposer();
	tap_end();
	expect_view(all() & ~bit(a), BOUND_MS, "the rest should continue");
}

/* ---- IP multicast ---- */

static u64 multicasts(u32 node)
{
	return counter_sum(bit(node), GPE_CNT_RX_IP_MULTICAST);
}

/* The nodes in @listeners must get each message by IP multicast, and only so. */
static void expect_listeners(u32 sender, u32 listeners)
{
	u64 before[SIM_NODES], repairs, twice;
	u32 i;

	repairs = counter_sum(all(), GPE_CNT_TX_RETRANSMITS);
	twice = counter_sum(all(), GPE_CNT_RX_DUPLICATES);
	for (i = 0; i < S.n_nodes; i++)
		before[i] = multicasts(i);
	expect_delivery(sender, 20 * GAP_MS, 50);
	for (i = 0; i < S.n_nodes; i++)
		if (i != sender &&
		    (multicasts(i) >= before[i] + 20) != (listeners >> i & 1))
			sim_violation("multicast", "node %u has %llu of 20", i,
				      multicasts(i) - before[i]);
	if (counter_sum(all(), GPE_CNT_TX_RETRANSMITS) != repairs)
		fail("multicast", "messages need repairs");
	if (counter_sum(all(), GPE_CNT_RX_DUPLICATES) != twice)
		fail("multicast", "messages arrive twice");
}

/* Form a tree whose sequencer uses IP multicast, and return that node. */
static u32 form_listeners(void)
{
	u32 sender;

	S.multicast = true;
	form_tree();
	sender = at_rank(0, 0);
	expect_delivery(sender, 100, 100);
	expect_listeners(sender, all());
	return sender;
}

/* IP multicast stops reaching one node, then all, and then works again. */
static void multicast_cut(void)
{
	u32 sender = form_listeners();
	struct baseline base = take_baseline(all());

	S.mcast_cut = bit(at_rank(between(1, S.n_nodes - 1), 0));
	expect_delivery(sender, 700, 100);
	expect_listeners(sender, all() & ~S.mcast_cut);
	S.mcast_cut = all();
	expect_delivery(sender, 700, 100);
	expect_listeners(sender, 0);
	S.mcast_cut = 0;
	expect_delivery(sender, 4000, 100);
	expect_listeners(sender, all());
	expect_at_most(&base, 0, 0, "IP multicast has failed");
}

/* Send one message, which @leaf must read within the detection time. */
static void expect_prompt(u32 sender, u32 leaf)
{
	u32 read = sock_of(leaf, 0)->n_read, ms = 0;

	if (S.failed)
		return;
	sim_multicast(sock_of(sender, 0), GPE_FIFO, 64);
	while (!S.failed && sock_of(leaf, 0)->n_read == read) {
		run_ms(GAP_MS);
		sim_read(&S.node[leaf], true);
		ms += GAP_MS;
		if (ms > GPE_DETECT_NS / SIM_MS)
			fail("multicast", "the timeout of the stream has run away");
	}
	sim_trace("-- delivered after %u ms", ms);
	run_ms(20);
}

/*
 * Pauses lengthen the timeout of a stream, and then a leaf loses its multicasts. Each
 * single message needs a poll, but only the parent sees the NACK.
 */
static void multicast_cut_sparse(void)
{
	u32 sender = form_listeners(), leaf = at_rank(S.n_nodes - 1, 0), i;

	expect_delivery(sender, 500, 100);
	for (i = 0; i < 8; i++) {
		pause_nodes(bit(leaf), 100);
		expect_prompt(sender, leaf);
	}
	S.mcast_cut = bit(leaf);
	for (i = 0; i < 20; i++)
		expect_prompt(sender, leaf);
	S.mcast_cut = 0;
}

/*
 * The link between the sender and a parent fails. The parent gets the stream through
 * a relay, unless only its ACKs need one. Its children remain listeners.
 */
static void multicast_detour(void)
{
	u32 sender = form_listeners(), parent = at_rank(1, 0);
	struct baseline base = take_baseline(all());

	S.cut[sender][parent] = S.seed % 3 != 0;
	S.cut[parent][sender] = S.seed % 3 != 1;
	expect_delivery(sender, 8000, 100);
	if (detour_relay(sender, parent) == SIM_NODES)
		fail("detour", "the sender should use a relay");
	expect_listeners(sender, all() & ~(S.cut[sender][parent] << parent));
	expect_at_most(&base, 0, 0, "a link that has a detour");
}

/*
 * Let a multicast be late by @ms, and be overtaken by a heartbeat with a much higher
 * number. Return true if @leaf accepts it.
 */
static bool accepts_late(u32 sender, u32 leaf, u32 ms)
{
	struct gpe_event ping = { .type = GPE_EV_PING };
	u64 before = multicasts(leaf);

	if (S.failed)
		return false;
	tap(sender, leaf, GPE_PK_DATA, SIM_HOLD);
	sim_multicast(sock_of(sender, 0), GPE_FIFO, 64);
	run_ms(1);
	S.node[sender].host.engine->ctx.tx_number += 4096;
	ping.peer.path = sim_path(leaf, 0);
	sim_node_step(&S.node[sender], &ping);
	run_ms(ms);
	tap_end();
	sim_release();
	run_ms(100);
	return multicasts(leaf) > before;
}

/* The multicasts of a large message wait in a queue, and repairs overtake them. */
static void multicast_late(void)
{
	u32 sender = form_listeners(), leaf = at_rank(S.n_nodes - 1, 0), i;
	u64 lost = counter_sum(all(), GPE_CNT_IP_MULTICAST_LOST);

	/* Open the congestion window. */
	for (i = 0; i < 8 && !S.failed; i++) {
		if (!sock_of(sender, 0)->pending)
			sim_multicast(sock_of(sender, 0), GPE_FIFO, 40000);
		expect_delivery(sender, 100, 100);
	}
	if (S.failed)
		return;
	tap(sender, leaf, GPE_PK_DATA, SIM_HOLD);
	sim_multicast(sock_of(sender, 0), GPE_FIFO, 40000);
	run_ms(60);
	tap_end();
	sim_release();
	run_ms(100);
	if (counter_sum(all(), GPE_CNT_IP_MULTICAST_LOST) == lost)
		fail("multicast", "the repairs should have used up the score");
	expect_listeners(sender, all());
}

/* An attacker copies, reflects and delays multicasts. */
static void multicast_replay(void)
{
	u32 sender = form_listeners(), leaf = at_rank(S.n_nodes - 1, 0);
	struct sim_route copy = attack_route(sender);
	struct baseline base = take_baseline(all());

	copy.types = BIT(GPE_PK_DATA);
	copy.delay_ns = SIM_MS;
	attack_forward(&copy, 200);
	attack_reflect(sender, sim_path(leaf, 0), false, 200);
	expect_listeners(sender, all());
	run_ms(200);
	if (!accepts_late(sender, leaf, 2))
		fail("multicast", "a unicast makes a multicast look replayed");
	if (accepts_late(sender, leaf, 3 * GPE_HEARTBEAT_NS / SIM_MS))
		fail("replay", "an old multicast is accepted");
	expect_at_most(&base, 0, 0, "multicasts were replayed");
}

static struct {
	struct gpe_shim_buf *challenge;
	u32 from;
	u32 responses;
} copied;

static enum sim_tap copy_challenge(u32 from, u32 to,
				   const struct gpe_shim_buf *buf)
{
	(void)to;
	if (!copied.challenge && host_packet_type(buf) == GPE_PK_CHALLENGE) {
		copied.challenge = gpe_shim_buf_new(buf->len);
		memcpy(copied.challenge->data, buf->data, buf->len);
		copied.from = from;
	}
	copied.responses += host_packet_type(buf) == GPE_PK_RESPONSE;
	return SIM_PASS;
}

/* Give all other nodes the copied challenge. Return the number of responses. */
static u32 responses(bool by_mcast)
{
	u32 i;

	copied.responses = 0;
	for (i = 0; i < S.n_nodes; i++) {
		struct gpe_event ev = host_packet_event(
			sim_path(copied.from, 0), copied.challenge);

		ev.packet.by_mcast = by_mcast;
		if (i != copied.from)
			sim_node_step(&S.node[i], &ev);
	}
	return copied.responses;
}

/* An attacker sends the copy of a challenge to the multicast address. */
static void multicast_challenge(void)
{
	form_listeners();
	copied.challenge = NULL;
	S.tap = copy_challenge;
	run_ms(3 * GPE_DETECT_NS / SIM_MS);
	if (!copied.challenge) {
		fail("multicast", "no node renews a proof");
		return;
	}
	if (responses(true))
		fail("multicast", "nodes reply to a multicast");
	if (!responses(false))
		fail("multicast", "no node replies to a unicast");
	tap_end();
	gpe_buf_put(copied.challenge);
}

const struct sim_scenario sim_scenarios_tree[] = {
	{ "tree-link-drops", "a parent's data does not reach its child", 4, 9,
	  tree_link_drops },
	{ "rotated-link-drops", "the same, and the sender is not the sequencer",
	  4, 9, rotated_link_drops },
	{ "tree-shares-load", "all nodes send, and share the forwarding", 7, 9,
	  tree_shares_load },
	{ "tree-parent-crashes", "all nodes send, and one of them crashes", 5,
	  9, tree_parent_crashes },
	{ "tree-tail-loss", "the sequencer loses the end of a burst", 4, 9,
	  tree_tail_loss },
	{ "tree-flush-lost", "a child's FLUSHED does not reach its parent", 5,
	  7, tree_flush_lost },
	{ "tree-joins", "several nodes join a group at once", 7, 7,
	  tree_joins },
	{ "region-late-data", "a datagram of a freed region arrives", 4, 7,
	  region_late_data },
	{ "region-freed-in-cut", "a promise names a region that others freed",
	  5, 7, region_freed_in_cut },
	{ "marker-below-floor", "a sender crashes after the floor has risen", 4,
	  7, marker_below_floor },
	{ "multicast-cut", "IP multicast fails for one node, then for all", 4,
	  9, multicast_cut },
	{ "multicast-cut-sparse", "IP multicast fails under a light load", 4, 9,
	  multicast_cut_sparse },
	{ "multicast-detour", "a listener's link to the sender fails", 4, 9,
	  multicast_detour },
	{ "multicast-replay", "IP multicasts are copied, reflected and delayed",
	  4, 9, multicast_replay },
	{ "multicast-late", "unicasts overtake the multicasts of a message", 4,
	  9, multicast_late },
	{ "multicast-challenge", "a challenge is copied to all nodes at once",
	  4, 9, multicast_challenge },
	{ 0 }
};
