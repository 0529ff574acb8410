// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios in which a node crashes while some survivors lack its messages, and
 * scenarios with delayed packets or slow consumers. Each is a near-minimal run
 * that needs one rule of streams, order, the directory or the flush.
 */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* Select a workload of one busy group, with @socks sockets per node. */
static void talk(u32 socks)
{
	S.n_groups = 1;
	S.n_socks = socks;
	S.mix.send = 300;
	S.mix.big = 0;
	S.mix.leave = 0;
	S.mix.one = 0;
}

/* Form a cluster without members. */
static void silent_cluster(void)
{
	S.spans[0] = 0;
	start(all());
	settle(all(), FORM + BOUND, "a cluster should form");
}

static void members(u32 mask)
{
	sim_trace("-- programs of %x join", mask);
	S.spans[0] = mask;
	pass(between(600, 900));
}

/* Return true if each node in @mask has a member. */
static bool has_members(u32 mask)
{
	u32 i, k;

	for (i = 0; i < S.n_nodes; i++) {
		for (k = 0; (mask & bit(i)) && k < S.n_socks; k++)
			if (S.node[i].sock[k].attached)
				mask &= ~bit(i);
	}
	return !mask;
}

/* Apply @what to the DATA packets from @from to each node in the mask @to. */
static void unheard(u32 from, u32 to, enum sim_tap what)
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
static void die(u32 dead, const char *what)
{
	crash(dead);
	settle(all() & ~dead, BOUND, what);
	pass(500);
	start(dead);
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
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

	talk(2);
	S.spans[0] = rest;
	start(rest);
	settle(rest, FORM + BOUND, "a cluster should form");
	pass(between(300, 600));
	a = (d + 1) % S.n_nodes;
	b = (d + 2) % S.n_nodes;
	epoch = info_of(b).epoch;
	tap(a, b, GPE_PK_DATA, SIM_COPY);
	start(bit(d));
	await_epoch(b, epoch, BOUND);
	tap_end();
	pass(sim_rand(5));
	sim_release();
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

/* ACKs that B sent in the previous epoch arrive while B lacks A's new items. */
static void late_acks(void)
{
	u32 d = sim_rand(S.n_nodes), rest = all() & ~bit(d), a, b;
	u64 epoch;

	talk(2);
	S.spans[0] = rest;
	start(rest);
	settle(rest, FORM + BOUND, "a cluster should form");
	a = (d + 1) % S.n_nodes;
	b = (d + 2) % S.n_nodes;
	epoch = info_of(b).epoch;
	tap(b, a, GPE_PK_ACK, SIM_COPY);
	pass(between(300, 500));
	tap(b, a, GPE_PK_ACK, SIM_PASS);
	start(bit(d));
	await_epoch(b, epoch, BOUND);
	unheard(a, bit(b), SIM_DROP);
	pass(1000);
	sim_release();
	pass(20);
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

/* DATA arrives at a node that has already reported its position in a promise. */
static void late_wedged(void)
{
	u32 a, c;

	talk(2);
	cluster();
	draw_two(false, &a, &c);
	unheard(a, all() & ~bit(c), SIM_DROP);
	unheard(a, bit(c), SIM_KEEP);
	pass(between(20, 60));
	crash(bit(a));
	becomes(c, GPE_ST_WEDGED, BOUND, "the receiver should promise");
	sim_release();
	die(bit(a), "the others should go on without the dead node");
}

/* ---- the flush ---- */

/* One survivor lacks messages of a crashed node that the others have. */
static void uneven(void)
{
	u32 a, c, i;

	talk(2);
	cluster();
	draw_two(false, &a, &c);
	unheard(a, bit(c), SIM_DROP);
	pass(between(20, 60));
	crash(bit(a));
	/* For a while it cannot fetch them from the others either. */
	for (i = 0; i < S.n_nodes; i++)
		unheard(i, bit(c), SIM_DROP);
	becomes(c, GPE_ST_WEDGED, BOUND, "the node should promise");
	pass(between(50, 300));
	for (i = 0; i < S.n_nodes; i++)
		unheard(i, bit(c), SIM_PASS);
	die(bit(a), "the others should go on, and all have the same");
}

/* As uneven_prefixes(), but the node never gets them. The others exclude it. */
static void never_ready(void)
{
	u32 a, c, i, rest;
	u64 epoch;

	talk(2);
	cluster();
	draw_two(false, &a, &c);
	rest = all() & ~bit(a) & ~bit(c);
	epoch = info_of(a).epoch;
	for (i = 0; i < S.n_nodes; i++)
		unheard(i, bit(c), SIM_DROP);
	pass(between(20, 60));
	crash(bit(a));
	await_epoch(__ffs64(rest), epoch, BOUND);
	if (!S.bad && info_of(__ffs64(rest)).epoch == epoch)
		failed("V11", "one does not get ready, and all wait");
	start(bit(a));
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * A node crashes after one survivor has delivered its last message, of order
 * none, ahead of earlier items that are lost.
 */
static void early_read(void)
{
	u32 a, b;

	talk(2);
	levels(1, 0, 0, 0, 0);
	cluster();
	draw_two(false, &a, &b);
	unheard(a, all(), SIM_DROP);
	await_said(a, b, GPE_PK_DATA, 500);
	unheard(a, bit(b), SIM_PASS);
	await_said(a, b, GPE_PK_DATA, 500);
	die(bit(a), "the others should go on, and read what one has read");
}

/*
 * A node receives messages before the log entries of their views. The
 * coordinator crashes, and the node fetches the entries from another survivor.
 */
static void log_behind(void)
{
	u32 a, c, d, i;

	talk(2);
	silent_cluster();
	a = at_rank(0, 0);
	c = at_rank(1 + sim_rand(2), a);
	d = at_rank(3, a);
	members(all() & ~bit(a) & ~bit(d));
	tap_log(a, c, SIM_DROP);
	members(all() & ~bit(a));
	for (i = 0; i < S.n_nodes; i++)
		unheard(a, bit(i), SIM_DROP);
	die(bit(a), "the others should go on with another's log");
}

/* ---- order ---- */

/* A node crashes together with the only node that has its last messages. */
static void lost_with_reader(bool senior, const char *what)
{
	u32 a, b;

	cluster();
	draw_two(senior, &a, &b);
	unheard(a, all() & ~bit(b), SIM_DROP);
	pass(between(20, 60));
	die(bit(a) | bit(b), what);
}

/* A message is lost with its sender and its only reader. A reply to it survives. */
static void cause_lost(void)
{
	talk(2);
	levels(0, 0, 1, 0, 0);
	lost_with_reader(false, "the rest should go on without the message");
}

/* An order record is lost in the same way, but the messages that it orders survive. */
static void record_lost(void)
{
	talk(2);
	levels(0, 0, 0, 1, 2);
	lost_with_reader(true, "the rest should order what is left");
}

/*
 * Safe messages are sparse. Only one node gets the last of them, and crashes
 * together with the sender.
 */
static void safe_lost(void)
{
	u32 a, b, c;

	talk(1);
	S.mix.send = 40;
	levels(0, 0, 0, 0, 1);
	silent_cluster();
	a = at_rank(0, 0);
	b = at_rank(1, 0);
	c = at_rank(2, 0);
	members(bit(a) | bit(b) | bit(c));
	unheard(a, all() & ~bit(b), SIM_DROP);
	pass(between(60, 150));
	die(bit(a) | bit(b),
	    "the rest should go on, and read what one has read");
}

/*
 * A node crashes. Its last messages of a view are lost, with its marker. Its
 * messages in later views, which span one more node, survive. No member may
 * deliver them.
 */
static void mark_lost(void)
{
	u32 a, d, i;

	talk(sim_chance(500) ? 2 : 12);
	levels(0, 3, 2, 1, 0);
	silent_cluster();
	d = at_rank(3, 0);
	a = at_rank(sim_rand(3), 0);
	members(all() & ~bit(d));
	if (!has_members(all() & ~bit(d)))
		return;
	for (i = 0; i < S.n_nodes; i++)
		tap_region(a, i, BIT_ULL(3) - 1, SIM_DROP);
	pass(between(20, 60));
	S.spans[0] = all();
	pass(between(200, 600));
	die(bit(a), "the rest should go on without the marker");
}

/*
 * As marker_lost(), but while the marker is missing the group goes through more
 * node sets than a stage can record.
 */
static void mark_far(void)
{
	u32 a, i, there = 0;

	talk(2);
	levels(0, 1, 0, 0, 0);
	gpe_shim_hist = between(1, 3);
	silent_cluster();
	for (i = 0; i < 3; i++)
		there |= bit(at_rank(i, 0));
	a = at_rank(sim_rand(3), 0);
	members(there);
	if (!has_members(there))
		return;
	for (i = 0; i < S.n_nodes; i++)
		tap_region(a, i, BIT_ULL(3) - 1, SIM_DROP);
	pass(between(20, 60));
	S.spans[0] = all();
	pass(between(300, 600));
	die(bit(a), "the rest should go on without the marker");
}

/*
 * Only one node has all messages of a view, and crashes when it could already
 * have installed the next view.
 */
static void mark_alone(void)
{
	u32 a, b, d, i;

	talk(2);
	levels(1, 2, 2, 0, 0);
	silent_cluster();
	d = at_rank(4, 0);
	a = at_rank(sim_rand(4), 0);
	b = at_rank((rank_of(a) + 1 + sim_rand(3)) % 4, 0);
	members(all() & ~bit(d));
	for (i = 0; i < S.n_nodes; i++)
		if (i != a)
			tap_region(b, i, BIT_ULL(4) - 1, SIM_DROP);
	pass(between(20, 60));
	S.spans[0] = all();
	pass(between(200, 600));
	die(bit(a) | bit(b), "the rest should go on without these messages");
}

/*
 * The group uses the region of all nodes, whose sequencer has no member. Its
 * last order records reach only one node, which crashes together with it. That
 * node has sent messages in two views that depend on these records.
 */
static void record_alone(void)
{
	u32 a, b, d, i;

	talk(2);
	levels(0, 2, 2, 3, 0);
	gpe_shim_sets = 0;
	silent_cluster();
	a = at_rank(0, 0);
	d = at_rank(6, 0);
	b = at_rank(1 + sim_rand(5), 0);
	members(all() & ~bit(a) & ~bit(d));
	for (i = 0; i < S.n_nodes; i++)
		if (i != b)
			tap_region(a, i, BIT_ULL(7) - 1, SIM_DROP);
	pass(between(20, 60));
	S.spans[0] = all() & ~bit(a);
	pass(between(50, 300));
	die(bit(a) | bit(b), "the rest should go on without these records");
}

/* ---- flow control ---- */

/* No application reads for a while. */
static void slow_readers(void)
{
	talk(4);
	cluster();
	S.mix.slow = 1000;
	S.mix.big = 1000;
	S.mix.flip = 0;
	S.faults = true;
	pass(2000);
	S.faults = false;
	healed(0);
}

/*
 * The applications of one node are stopped, which blocks senders. View changes
 * must not block, so others can still join.
 */
static void stopped_reader(void)
{
	u32 a, d;
	u64 end;

	talk(2);
	silent_cluster();
	draw_two(false, &a, &d);
	members(all() & ~bit(d));
	stop(bit(a));
	S.mix.big = 800;
	pass(between(500, 1500));
	S.mix.big = 0;
	S.spans[0] = all();
	end = S.now + BOUND * SIM_MS;
	while (!S.bad && !has_members(bit(d)) && S.now < end)
		pass(5);
	if (!S.bad && !has_members(bit(d)))
		failed("V11", "no member can join while one does not read");
	stop(0);
	healed(0);
}

/*
 * Large messages, which need grants, arrive slowly. Their senders leave, and no
 * application reads.
 */
static void large_left(void)
{
	talk(2);
	S.mix.leave = 100;
	cluster();
	S.mix.slow = 1000;
	S.mix.big = 500;
	S.mix.huge = 200;
	S.link[0][1].hole = GPE_PMTU_BASE;
	pass(3000);
	S.mix.slow = 0;
	healed(0);
}

/*
 * No application reads, and one node rejoins whenever it loses or gains its
 * bearer. The queues of its members stay full across the rejoins.
 */
static void afresh(void)
{
	u32 i = sim_rand(S.n_nodes), round;

	S.none = true;
	talk(2);
	cluster();
	S.mix.slow = 1000;
	S.mix.big = 1000;
	S.faults = true;
	for (round = 0; round < 8 && !S.bad; round++) {
		sim_node_bearer(&S.node[i], round & 1);
		pass(between(300, 700));
	}
	S.faults = false;
	healed(FORM + (GPE_FLAP_MIN_NS / SIM_MS << 4));
}

const struct sim_scenario sim_scenarios_crash[] = {
	{ "late-data", "packets of an epoch arrive in the next one", 3, 5,
	  late_data },
	{ "late-acks", "confirmations of an epoch arrive in the next one", 3, 5,
	  late_acks },
	{ "late-wedged", "a dead node's packets arrive after a promise", 3, 5,
	  late_wedged },
	{ "uneven", "one node lacks what a dead node has sent", 3, 5, uneven },
	{ "never-ready", "one node never gets what a dead node has sent", 5, 7,
	  never_ready },
	{ "early-read", "one node has read a dead node's message early", 3, 5,
	  early_read },
	{ "log-behind", "messages arrive before the changes of their view", 4,
	  5, log_behind },
	{ "cause-lost", "a message is lost, and the answer to it is not", 5, 7,
	  cause_lost },
	{ "record-lost", "an order record is lost, and not what it orders", 5,
	  7, record_lost },
	{ "safe-lost", "only a dead node has got a safe message", 5, 7,
	  safe_lost },
	{ "mark-lost", "the end of a view is lost, and not what follows", 4, 4,
	  mark_lost },
	{ "mark-far", "many nodes join while the end of a view is lost", 7, 7,
	  mark_far },
	{ "mark-alone", "only a dead node had all messages of a view", 5, 5,
	  mark_alone },
	{ "record-alone", "only dead nodes had an order record", 7, 7,
	  record_alone },
	{ "slow-readers", "no program reads", 2, 5, slow_readers },
	{ "stopped-reader", "one node does not read, others join", 3, 5,
	  stopped_reader },
	{ "large-left", "unread large messages, whose senders leave", 3, 5,
	  large_left },
	{ "afresh", "a node starts afresh again and again, none reads", 3, 4,
	  afresh },
	{ 0 }
};
