// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios in which a node crashes while some survivors lack its messages, and
 * scenarios with delayed packets or slow consumers. Each is a near-minimal run
 * that needs one rule of streams, order, the directory or the flush.
 */
#include "scenarios/hosts.h"
#include "scenarios/scenario.h"

/* Select a workload of one busy group, with @socks sockets per node. */
static void busy_group(u32 socks)
{
	S.n_groups = 1;
	S.n_socks = socks;
	S.mix.send = 300;
	S.mix.big = 0;
	S.mix.leave = 0;
	S.mix.unicast = 0;
}

/* Form a cluster without members. */
static void empty_cluster(void)
{
	S.group_nodes[0] = 0;
	start(all());
	expect_view(all(), FORM_MS + BOUND_MS, "a cluster should form");
}

static void join_on(u32 mask)
{
	sim_trace("-- applications of %x join", mask);
	S.group_nodes[0] = mask;
	run_ms(between(600, 900));
}

/* Return true if each node in @mask has a member. */
static bool has_members(u32 mask)
{
	u32 i, k;

	for (i = 0; i < S.n_nodes; i++) {
		for (k = 0; (mask & bit(i)) && k < S.n_socks; k++)
			if (S.node[i].sock[k].base.attached)
				mask &= ~bit(i);
	}
	return !mask;
}

static void await_members(u32 mask)
{
	u64 end = S.now + BOUND_MS * SIM_MS;

	while (!S.failed && !has_members(mask) && S.now < end)
		run_ms(10);
	if (!S.failed && !has_members(mask))
		fail("V11", "each of the nodes should get a member");
}

/* Apply @what to the DATA packets from @from to each node in the mask @to. */
static void tap_data(u32 from, u32 to, enum sim_tap what)
{
	u32 i;

	for (i = 0; i < S.n_nodes; i++)
		if ((to & bit(i)) && i != from)
			tap(from, i, GPE_PK_DATA, what);
}

/* Draw two nodes. With @senior, *@a is the coordinator. */
static void draw_two(bool senior, u32 *a, u32 *b)
{
	*a = senior ? at_rank(0, 0) : sim_rand(S.n_nodes);
	*b = (*a + 1 + sim_rand(S.n_nodes - 1)) % S.n_nodes;
}

/*
 * Crash the nodes in @dead, and expect the rest to form a view. Then restart
 * them, and restore all links.
 */
static void crash_and_recover(u32 dead, const char *what)
{
	crash(dead);
	expect_view(all() & ~dead, BOUND_MS, what);
	run_ms(500);
	start(dead);
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/* ---- delayed packets ---- */

/*
 * DATA of one epoch arrives in the next, where the same streams use the same
 * sequence numbers.
 */
static void late_data(void)
{
	u32 d = sim_rand(S.n_nodes), rest = all() & ~bit(d), a, b;
	u64 epoch;

	busy_group(2);
	S.group_nodes[0] = rest;
	start(rest);
	expect_view(rest, FORM_MS + BOUND_MS, "a cluster should form");
	run_ms(between(300, 600));
	a = (d + 1) % S.n_nodes;
	b = (d + 2) % S.n_nodes;
	epoch = info_of(b).epoch;
	start(bit(d));
	/* The replay window would drop a copy, so hold the originals. */
	tap(a, b, GPE_PK_DATA, SIM_HOLD);
	await_proposer();
	tap_end();
	await_epoch(b, epoch, BOUND_MS);
	run_ms(sim_rand(5));
	sim_release();
	heal(GPE_FLAP_MIN_NS / SIM_MS);
}

/* ACKs that B sent in the previous epoch arrive while B lacks A's new items. */
static void late_acks(void)
{
	u32 d = sim_rand(S.n_nodes), rest = all() & ~bit(d), a, b;
	u64 epoch;

	busy_group(2);
	S.group_nodes[0] = rest;
	start(rest);
	expect_view(rest, FORM_MS + BOUND_MS, "a cluster should form");
	a = (d + 1) % S.n_nodes;
	b = (d + 2) % S.n_nodes;
	epoch = info_of(b).epoch;
	tap(b, a, GPE_PK_ACK, SIM_HOLD);
	run_ms(between(300, 500));
	tap(b, a, GPE_PK_ACK, SIM_PASS);
	start(bit(d));
	await_epoch(b, epoch, BOUND_MS);
	tap_data(a, bit(b), SIM_DROP);
	run_ms(1000);
	sim_release();
	run_ms(20);
	heal(GPE_FLAP_MIN_NS / SIM_MS);
}

/* DATA arrives at a node that has already reported its position in a promise. */
static void data_after_promise(void)
{
	u32 a, c;

	busy_group(2);
	form_cluster();
	draw_two(false, &a, &c);
	tap_data(a, all() & ~bit(c), SIM_DROP);
	tap_data(a, bit(c), SIM_HOLD);
	run_ms(between(20, 60));
	crash(bit(a));
	expect_state(c, GPE_ST_WEDGED, BOUND_MS, "the receiver should promise");
	sim_release();
	crash_and_recover(
		bit(a), "the others should continue without the crashed node");
}

/* ---- the flush ---- */

/* One survivor lacks messages of a crashed node that the others have. */
static void uneven_prefixes(void)
{
	u32 a, c, i;

	busy_group(2);
	form_cluster();
	draw_two(false, &a, &c);
	tap_data(a, bit(c), SIM_DROP);
	run_ms(between(20, 60));
	crash(bit(a));
	/* For a while it cannot fetch them from the others either. */
	for (i = 0; i < S.n_nodes; i++)
		tap_data(i, bit(c), SIM_DROP);
	expect_state(c, GPE_ST_WEDGED, BOUND_MS, "the node should promise");
	run_ms(between(50, 300));
	for (i = 0; i < S.n_nodes; i++)
		tap_data(i, bit(c), SIM_PASS);
	crash_and_recover(bit(a),
			  "the others should continue with the same messages");
}

/* As uneven_prefixes(), but the node never gets them. The others exclude it. */
static void never_ready(void)
{
	u32 a, c, i, rest;
	u64 epoch;

	busy_group(2);
	form_cluster();
	draw_two(false, &a, &c);
	rest = all() & ~bit(a) & ~bit(c);
	epoch = info_of(a).epoch;
	for (i = 0; i < S.n_nodes; i++)
		tap_data(i, bit(c), SIM_DROP);
	run_ms(between(20, 60));
	crash(bit(a));
	await_epoch(__ffs64(rest), epoch, BOUND_MS);
	if (!S.failed && info_of(__ffs64(rest)).epoch == epoch)
		fail("V11",
		     "one node that is not READY blocks the view change");
	start(bit(a));
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * A node receives messages before the log entries of their views. The
 * coordinator crashes, and the node fetches the entries from another survivor.
 */
static void log_behind(void)
{
	u32 a, c, d, i;

	busy_group(2);
	empty_cluster();
	a = at_rank(0, 0);
	c = at_rank(1 + sim_rand(2), a);
	d = at_rank(3, a);
	join_on(all() & ~bit(a) & ~bit(d));
	tap_log(a, c, SIM_DROP);
	join_on(all() & ~bit(a));
	for (i = 0; i < S.n_nodes; i++)
		tap_data(a, bit(i), SIM_DROP);
	crash_and_recover(
		bit(a),
		"the others should continue with the fetched log entries");
}

/* ---- order ---- */

/* A node crashes together with the only node that has its last messages. */
static void lost_with_reader(bool senior, const char *what)
{
	u32 a, b;

	form_cluster();
	draw_two(senior, &a, &b);
	tap_data(a, all() & ~bit(b), SIM_DROP);
	run_ms(between(20, 60));
	crash_and_recover(bit(a) | bit(b), what);
}

/* A message is lost with its sender and its only reader. A reply to it survives. */
static void cause_lost(void)
{
	busy_group(2);
	set_levels(0, 1, 0, 0);
	lost_with_reader(false, "the rest should continue without the message");
}

/* An order record is lost in the same way, but the messages that it orders survive. */
static void record_lost(void)
{
	busy_group(2);
	set_levels(0, 0, 1, 2);
	lost_with_reader(true, "the rest should order the remaining messages");
}

/*
 * Safe messages are sparse. Only one node gets the last of them, and crashes
 * together with the sender.
 */
static void safe_lost(void)
{
	u32 a, b, c;

	busy_group(1);
	S.mix.send = 40;
	set_levels(0, 0, 0, 1);
	empty_cluster();
	a = at_rank(0, 0);
	b = at_rank(1, 0);
	c = at_rank(2, 0);
	join_on(bit(a) | bit(b) | bit(c));
	tap_data(a, all() & ~bit(b), SIM_DROP);
	run_ms(between(60, 150));
	crash_and_recover(
		bit(a) | bit(b),
		"the rest should continue, and deliver what any has delivered");
}

/*
 * A node crashes. Its last messages of a view are lost, so no survivor has the
 * marker. Its messages in later views, which span one more node, survive. No member
 * may deliver them.
 */
static void marker_lost(void)
{
	u32 a, d, i;

	busy_group(sim_chance(500) ? 2 : 12);
	set_levels(3, 2, 1, 0);
	empty_cluster();
	d = at_rank(3, 0);
	a = at_rank(sim_rand(3), 0);
	join_on(all() & ~bit(d));
	await_members(all() & ~bit(d));
	for (i = 0; i < S.n_nodes; i++)
		tap_region(a, i, BIT_ULL(3) - 1, SIM_DROP);
	run_ms(between(20, 60));
	S.group_nodes[0] = all();
	run_ms(between(200, 600));
	crash_and_recover(bit(a),
			  "the rest should continue without the marker");
}

/*
 * As marker_lost(), but while the marker is missing the group goes through more
 * node sets than a stage can record.
 */
static void marker_evicted(void)
{
	u32 a, i, nodes = 0;

	busy_group(2);
	set_levels(1, 0, 0, 0);
	gpe_shim_marker_deps = between(1, 3);
	empty_cluster();
	for (i = 0; i < 3; i++)
		nodes |= bit(at_rank(i, 0));
	a = at_rank(sim_rand(3), 0);
	join_on(nodes);
	await_members(nodes);
	for (i = 0; i < S.n_nodes; i++)
		tap_region(a, i, BIT_ULL(3) - 1, SIM_DROP);
	run_ms(between(20, 60));
	S.group_nodes[0] = all();
	run_ms(between(300, 600));
	crash_and_recover(bit(a),
			  "the rest should continue without the marker");
}

/*
 * Only one node has all messages of a view, and crashes when it could already
 * have installed the next view.
 */
static void marker_unstable(void)
{
	u32 a, b, d, i;

	busy_group(2);
	set_levels(3, 2, 0, 0);
	empty_cluster();
	d = at_rank(4, 0);
	a = at_rank(sim_rand(4), 0);
	b = at_rank((rank_of(a) + 1 + sim_rand(3)) % 4, 0);
	join_on(all() & ~bit(d));
	for (i = 0; i < S.n_nodes; i++)
		if (i != a)
			tap_region(b, i, BIT_ULL(4) - 1, SIM_DROP);
	run_ms(between(20, 60));
	S.group_nodes[0] = all();
	run_ms(between(200, 600));
	crash_and_recover(bit(a) | bit(b),
			  "the rest should continue without these messages");
}

/*
 * The group uses the region of all nodes, whose sequencer has no member. Its
 * last order records reach only one node, which crashes together with it. That
 * node has sent messages in two views that depend on these records.
 */
static void record_unstable(void)
{
	u32 a, b, d, i;

	busy_group(2);
	set_levels(2, 2, 3, 0);
	gpe_shim_sets_max = 0;
	empty_cluster();
	a = at_rank(0, 0);
	d = at_rank(6, 0);
	b = at_rank(1 + sim_rand(5), 0);
	join_on(all() & ~bit(a) & ~bit(d));
	for (i = 0; i < S.n_nodes; i++)
		if (i != b)
			tap_region(a, i, BIT_ULL(7) - 1, SIM_DROP);
	run_ms(between(20, 60));
	S.group_nodes[0] = all() & ~bit(a);
	run_ms(between(50, 300));
	crash_and_recover(bit(a) | bit(b),
			  "the rest should continue without these records");
}

/*
 * Only the sequencer has the last total messages of a node, and crashes together with
 * it. Its order records survive, and so do its messages that depend on the lost ones.
 */
static void total_unstable(void)
{
	u32 a, b, i;

	busy_group(2);
	set_levels(0, 0, 1, 0);
	empty_cluster();
	a = at_rank(0, 0);
	b = at_rank(1 + sim_rand(4), 0);
	join_on(all());
	for (i = 0; i < S.n_nodes; i++)
		if (i != a)
			tap_region(b, i, BIT_ULL(5) - 1, SIM_DROP);
	run_ms(between(50, 100));
	crash_and_recover(bit(a) | bit(b),
			  "the rest should continue without these messages");
}

/* ---- flow control ---- */

/* No application reads for a while. */
static void slow_consumers(void)
{
	busy_group(4);
	form_cluster();
	S.mix.slow_consumer = 1000;
	S.mix.big = 1000;
	S.mix.corrupt = 0;
	S.faults = true;
	run_ms(2000);
	S.faults = false;
	heal(0);
}

/*
 * The applications of one node are stopped, which blocks senders. View changes
 * must not block, so others can still join.
 */
static void stopped_consumer(void)
{
	u32 a, d;
	u64 end;

	busy_group(2);
	empty_cluster();
	draw_two(false, &a, &d);
	join_on(all() & ~bit(d));
	stop_programs(bit(a));
	S.mix.big = 800;
	run_ms(between(500, 1500));
	S.mix.big = 0;
	S.group_nodes[0] = all();
	end = S.now + BOUND_MS * SIM_MS;
	while (!S.failed && !has_members(bit(d)) && S.now < end)
		run_ms(5);
	if (!S.failed && !has_members(bit(d)))
		fail("V11", "a stopped consumer blocks joins");
	stop_programs(0);
	heal(0);
}

/*
 * Large messages, which need overdrafts, arrive slowly. Their senders leave, and no
 * application reads.
 */
static void large_sender_leaves(void)
{
	busy_group(2);
	S.mix.leave = 100;
	form_cluster();
	S.mix.slow_consumer = 1000;
	S.mix.big = 500;
	S.mix.huge = 200;
	S.link[0][1].pmtu = GPE_PMTU_BASE;
	run_ms(3000);
	S.mix.slow_consumer = 0;
	/* The black hole remains, and may only just have stalled a stream. */
	run_ms(GPE_PMTU_HOLE_NS / SIM_MS);
	heal(0);
}

/*
 * No application reads. One node is cut off and forced, so it forms a cluster whenever
 * it regains its bearer. The queues of its members stay full across the rejoins.
 */
static void unread_rejoin(void)
{
	u32 i = sim_rand(S.n_nodes), round;

	S.two_quorums = true;
	busy_group(2);
	form_cluster();
	S.mix.slow_consumer = 1000;
	S.mix.big = 1000;
	S.faults = true;
	split(bit(i), true);
	expect_state(i, GPE_ST_SUSPENDED, BOUND_MS,
		     "the node should be suspended");
	force_alone(i);
	for (round = 0; round < 8 && !S.failed; round++) {
		sim_node_bearer(&S.node[i], false);
		run_ms(20);
		sim_node_bearer(&S.node[i], true);
		run_ms(FORM_MS + between(300, 700));
	}
	S.faults = false;
	heal(FORM_MS + (GPE_FLAP_MIN_NS / SIM_MS << 4));
}

const struct sim_scenario sim_scenarios_crash[] = {
	{ "late-data", "DATA of one epoch arrives in the next", 3, 5,
	  late_data },
	{ "late-acks", "ACKs of one epoch arrive in the next", 3, 5,
	  late_acks },
	{ "data-after-promise", "a crashed node's DATA arrives after a promise",
	  3, 5, data_after_promise },
	{ "uneven-prefixes", "a survivor lacks messages of a crashed node", 3,
	  5, uneven_prefixes },
	{ "never-ready", "a survivor cannot fetch the cut", 5, 7, never_ready },
	{ "log-behind", "messages arrive before their log entry", 4, 5,
	  log_behind },
	{ "cause-lost", "a message is lost, but its effect survives", 5, 7,
	  cause_lost },
	{ "record-lost", "an order record is lost, but not its messages", 5, 7,
	  record_lost },
	{ "safe-lost", "only crashed nodes had a safe message", 5, 7,
	  safe_lost },
	{ "marker-lost", "a marker is lost, but later messages survive", 4, 4,
	  marker_lost },
	{ "marker-evicted", "many nodes join while a marker is missing", 7, 7,
	  marker_evicted },
	{ "marker-unstable", "only crashed nodes had the end of a view", 5, 5,
	  marker_unstable },
	{ "record-unstable", "only crashed nodes had an order record", 7, 7,
	  record_unstable },
	{ "total-unstable", "only crashed nodes had an ordered message", 5, 5,
	  total_unstable },
	{ "slow-consumers", "no application reads", 2, 5, slow_consumers },
	{ "stopped-consumer", "members join while one node does not read", 3, 5,
	  stopped_consumer },
	{ "large-sender-leaves", "senders of unread large messages leave", 3, 5,
	  large_sender_leaves },
	{ "unread-rejoin", "a node with full queues rejoins repeatedly", 3, 4,
	  unread_rejoin },
	{ 0 }
};
