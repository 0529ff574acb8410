// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of congestion control. Senders offer more than the switch port
 * towards one node forwards, or the network loses packets at random.
 */
#include "base/msg.h"
#include "base/node.h"
#include "detect/path.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/table.h"
#include "stream/region.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum { BULK, OTHER }; /* the groups */
enum { MSG_LEN = 1000, KBIT = 1000 / 8, MBIT = 1000 * KBIT };
enum { MIN_LINK_RATE = 512 * KBIT }; /* what networks.rst requires */

/**
 * struct load - what the applications offer, and what the slow node has received
 * @senders: nodes that multicast in the group BULK
 * @level: order of their messages
 * @gap_us: each sender offers a message at this interval, unless it is blocked
 * @ms: duration
 * @with_other: the first node also sends safe messages in the group OTHER, each
 *	as soon as the previous one is delivered
 * @may_suspend: members may be suspended for lack of a lease
 * @bytes_per_s: result: payload of BULK delivered at the last node
 * @other_per_s: result: messages delivered in OTHER
 * @items: result: items sent for the first time
 * @retransmits: result: items sent again
 * @busy: result: percentage of the slow port's rate that was used
 */
struct load {
	u32 senders;
	u8 level;
	u32 gap_us;
	u32 ms;
	bool with_other;
	bool may_suspend;
	u64 bytes_per_s;
	u64 other_per_s;
	u64 items;
	u64 retransmits;
	u32 busy;
};

static u32 slow_node(void)
{
	return S.n_nodes - 1;
}

static struct sim_port *slow_port(void)
{
	return &S.node[slow_node()].port;
}

/* Return a random set of nodes that excludes the slow node, and is not empty. */
static u32 draw_senders(void)
{
	return between(1, bit(slow_node()) - 1);
}

static void form_groups(void)
{
	form_quiet_cluster();
	join_group(all(), BULK, false);
	join_group(all(), OTHER, false);
}

static void offer_once(const struct load *load, u32 *n_other)
{
	struct sim_sock *other = sock_of(0, OTHER);
	u32 i;

	for (i = 0; i < S.n_nodes; i++) {
		sim_read(&S.node[i], true);
		if ((load->senders & bit(i)) && !sock_of(i, BULK)->pending)
			sim_multicast(sock_of(i, BULK), load->level, MSG_LEN);
	}
	if (load->with_other && other->n_read == *n_other) {
		sim_multicast(other, GPE_SAFE, 64);
		++*n_other;
	}
}

/* Run @load and fill in its results. No node may be suspected or suspended. */
static void offer(struct load *load)
{
	u64 end = S.now + load->ms * SIM_MS, epoch = info_of(0).epoch;
	u64 items = counter_sum(all(), GPE_CNT_TX_ITEMS);
	u64 retransmits = counter_sum(all(), GPE_CNT_TX_RETRANSMITS);
	u64 suspicions = counter_sum(all(), GPE_CNT_SUSPICIONS);
	u64 bytes = slow_port()->bytes, n_read = sock_of(slow_node(), BULK)->n_read;
	u32 n_other = 0, i;

	while (!S.failed && S.now < end) {
		offer_once(load, &n_other);
		sim_run(S.now + load->gap_us * 1000ULL);
		for (i = 0; i < S.n_nodes && !load->may_suspend; i++)
			if (sock_of(i, BULK)->base.bound &&
			    check_is_suspended(sock_of(i, BULK)->member))
				sim_violation("congestion",
					      "node %u is suspended", i);
	}
	if (info_of(0).epoch != epoch ||
	    counter_sum(all(), GPE_CNT_SUSPICIONS) != suspicions)
		sim_violation("congestion", "a live node was suspected");
	n_read = sock_of(slow_node(), BULK)->n_read - n_read;
	load->bytes_per_s = n_read * 1000 * MSG_LEN / load->ms;
	bytes = (slow_port()->bytes - bytes) * 1000 / load->ms;
	load->busy = slow_port()->rate ? 100 * bytes / slow_port()->rate : 0;
	load->other_per_s = n_other * 1000ULL / load->ms;
	load->items = counter_sum(all(), GPE_CNT_TX_ITEMS) - items;
	load->retransmits =
		counter_sum(all(), GPE_CNT_TX_RETRANSMITS) - retransmits;
	sim_trace("-- senders %x: %llu bytes/s of %u, %llu items, %llu again, "
		  "%u of %u packets dropped, port %u %% busy, "
		  "delay up to %llu ms, other %llu/s",
		  load->senders, load->bytes_per_s, slow_port()->rate,
		  load->items, load->retransmits, slow_port()->dropped,
		  slow_port()->dropped + slow_port()->passed, load->busy,
		  slow_port()->max_wait / SIM_MS, load->other_per_s);
}

static void at_most(u64 value, u64 limit, const char *what)
{
	if (value > limit)
		sim_violation("congestion", "%s: %llu, the maximum is %llu",
			      what, value, limit);
}

static void at_least(u64 value, u64 limit, const char *what)
{
	if (value < limit)
		sim_violation("congestion", "%s: %llu, the minimum is %llu",
			      what, value, limit);
}

/* Check that the payload has used at least @percent of the slow port's rate. */
static void expect_utilisation(const struct load *load, u32 percent)
{
	at_least(load->bytes_per_s, (u64)slow_port()->rate * percent / 100,
		 "bytes delivered per second");
}

/* Return the payload of BULK that has arrived at the slow node, but is held back. */
static u64 bytes_held_back(void)
{
	const struct gpe_group *grp = sock_of(slow_node(), BULK)->base.local->grp;
	const struct gpe_msg *msg;
	struct gpe_stage *st;
	u64 bytes = 0;
	u32 rank;

	list_for_each_entry(st, &grp->stages, list)
		gpe_set_for_each(rank, st->mask)
			list_for_each_entry(msg, &gpe_sender_of(st, rank)->q, q)
				bytes += msg->len;
	return bytes;
}

/* Return true if the slow node is a parent in a stream that has carried bulk data. */
static bool slow_node_forwards(void)
{
	const struct gpe_ctx *ctx = &S.node[slow_node()].host.engine->ctx;
	const struct gpe_region *rgn;
	u32 i;

	list_for_each_entry(rgn, &ctx->regions.list, all)
		for (i = 0; i < rgn->n; i++)
			if (rgn->bulk && rgn->stream[i]->forward && rgn->stream[i]->cum)
				return true;
	return false;
}

/* A queue of seconds drops nothing, but would delay the heartbeats. */
static void deep_queue(void)
{
	struct load load = { .senders = draw_senders(),
			     .level = GPE_TOTAL,
			     .gap_us = 500,
			     .ms = 10000 };

	form_groups();
	*slow_port() = (struct sim_port){ .rate = 2 * MBIT, .queue = 1500000 };
	offer(&load);
	at_most(slow_port()->max_wait / SIM_MS, 400, "queueing delay in ms");
	at_most(load.retransmits, load.items / 100, "retransmissions");

	/* Order records can wait for seconds behind the sequencer's own messages. */
	if (!S.failed)
		load.bytes_per_s += bytes_held_back() * 1000 / load.ms;
	at_least(load.busy, 95, "percent of the link in use");

	/* The port of a parent also carries its child's ACK for each message. */
	expect_utilisation(&load, slow_node_forwards() ? 60 : 70);
}

/* The senders must not come to take their own queue for the length of the path. */
static void standing_queue(void)
{
	struct load load = { .senders = all() & ~bit(slow_node()),
			     .level = GPE_TOTAL,
			     .gap_us = 5000,
			     .ms = 150000 };

	form_groups();
	*slow_port() = (struct sim_port){ .rate = 2 * MBIT, .queue = 1500000 };
	offer(&load);
	at_least(load.busy, 80, "percent of the link in use");
}

/* The same over three hops. The slow node is a parent in the trees of these senders. */
static void tree_standing_queue(void)
{
	struct load load = { .senders = bit(2) | bit(5) | bit(7),
			     .level = GPE_FIFO,
			     .gap_us = 5000,
			     .ms = 100000 };

	gpe_shim_fanout = 2;
	S.multicast = false;
	form_groups();
	*slow_port() = (struct sim_port){ .rate = 2 * MBIT, .queue = 1500000 };
	offer(&load);
	at_least(load.busy, 80, "percent of the link in use");
	at_most(slow_port()->max_wait / SIM_MS, 320, "queueing delay in ms");
}

/* All nodes send, and one loses a twentieth of its packets. It forwards for some senders. */
static void tree_lossy_parent(void)
{
	struct load load = {
		.senders = all(), .level = GPE_TOTAL, .gap_us = 5000, .ms = 2000
	};
	u64 offered = S.n_nodes * MSG_LEN * (1000000ULL / load.gap_us);
	u32 i;

	gpe_shim_fanout = 2;
	S.multicast = false;
	sim_delays(SIM_MS / 10);
	form_groups();
	for (i = 0; i < slow_node(); i++) {
		struct sim_link *in = &S.link[i][slow_node()];
		struct sim_link *out = &S.link[slow_node()][i];

		in->drop_types = out->drop_types = U32_MAX;
		in->drop_rate = out->drop_rate = 50;
	}
	offer(&load);
	at_least(load.retransmits, 1, "retransmissions");
	at_most(load.retransmits, load.items / 10, "retransmissions");
	at_least(load.bytes_per_s, offered * 9 / 10, "bytes delivered per second");
}

/* The senders' own paths are fast, so only the streams' round trips show the queue. */
static void tree_deep_queue(void)
{
	struct load load = { .senders = bit(0) | bit(2),
			     .level = GPE_FIFO,
			     .gap_us = 500,
			     .ms = 3000 };

	gpe_shim_fanout = 2;
	form_groups();
	*slow_port() = (struct sim_port){ .rate = 2 * MBIT, .queue = 1500000 };
	offer(&load);
	slow_port()->passed = 0;
	load.ms = 5000;
	offer(&load);
	/* Polls must not take the place of data. */
	at_most(slow_port()->passed * 1000 / load.ms,
		load.bytes_per_s / MSG_LEN * 7 / 4, "packets per second");
}

/* A stream that has been sending slowly for long must not have a large window. */
static void idle_then_burst(void)
{
	struct load trickle = { .senders = bit(0),
				.level = GPE_FIFO,
				.gap_us = 10000,
				.ms = 5000 };
	struct load burst = {
		.senders = bit(0), .level = GPE_FIFO, .gap_us = 20, .ms = 100
	};

	form_groups();
	*slow_port() = (struct sim_port){ .rate = 2 * MBIT, .queue = 1500000 };
	offer(&trickle);
	offer(&burst);
	at_most(slow_port()->max_wait / SIM_MS, 400, "queueing delay in ms");
}

/*
 * A link becomes slow while the window is open, and the whole window queues up
 * in front of the heartbeats: at the port towards one node, or at the sender.
 */
static void link_slows(bool at_sender)
{
	struct load load = {
		.senders = bit(0), .level = GPE_FIFO, .gap_us = 4, .ms = 20
	};
	u32 queue = S.seed % 3 ? 3000000 : between(50, 400) * 1500;

	sim_delays(SIM_MS);
	form_quiet_cluster();
	join_group(bit(0) | bit(slow_node()), BULK, false);
	offer(&load);
	if (at_sender) {
		S.rate = MBIT;
		S.queue = queue;
	} else {
		*slow_port() =
			(struct sim_port){ .rate = MBIT, .queue = queue };
	}
	load.may_suspend = true;
	offer(&load);
	load.gap_us = 500;
	load.ms = 8000;
	offer(&load);
	load.may_suspend = false;
	load.ms = 1000;
	offer(&load);
}

static void downlink_slows(void)
{
	link_slows(false);
}

static void uplink_slows(void)
{
	link_slows(true);
}

/* Run until the next heartbeat of node 0 is due in @lead_us microseconds. */
static void run_until_heartbeat(u64 lead_us)
{
	const struct sim_node *n = &S.node[0];
	const struct gpe_node *engine = n->host.engine;
	u64 due = engine->detect->hb_timer.at + engine->ctx.cfg.heartbeat_ns;

	sim_run(sim_clock_when(n, due) - lead_us * 1000);
}

/*
 * Like downlink_slows(), but one heartbeat of the sender falls into the window.
 * It arrives long before those of the other nodes, which are behind all the data.
 */
static void heartbeat_amid_queue(void)
{
	struct load load = {
		.senders = bit(0), .level = GPE_FIFO, .gap_us = 4, .ms = 20
	};

	sim_delays(SIM_MS);
	form_quiet_cluster();
	join_group(bit(0) | bit(slow_node()), BULK, false);
	run_until_heartbeat(load.ms * 1000 + sim_rand(1000));
	offer(&load);

	*slow_port() = (struct sim_port){ .rate = 2 * MBIT, .queue = 3000000 };
	load.may_suspend = true;
	offer(&load);

	load.senders = 0;
	load.gap_us = 500;
	load.ms = 8000;
	offer(&load);
}

/* The port queues a few datagrams only, so congestion shows as loss. */
static void short_queue(void)
{
	struct load load = { .senders = draw_senders(),
			     .level = GPE_TOTAL,
			     .gap_us = 500,
			     .ms = 1000 };

	form_groups();
	*slow_port() = (struct sim_port){ .rate = 2 * MBIT,
					  .queue = between(4, 10) * 1500 };
	offer(&load);
	at_most(load.retransmits, 700 * hweight64(load.senders),
		"retransmissions until pacing begins");
	load.ms = 10000;
	offer(&load);
	at_most(load.retransmits, load.items / 4, "retransmissions");
	expect_utilisation(&load, 35);
}

/* The port forwards less than one datagram per round trip. */
static void slow_policer(void)
{
	struct load load = { .senders = bit(0),
			     .level = GPE_TOTAL,
			     .gap_us = 5000,
			     .ms = 1000 };

	form_groups();
	*slow_port() = (struct sim_port){ .rate = MIN_LINK_RATE,
					  .burst = between(2, 10) * 1500 };
	offer(&load);
	at_most(load.retransmits, 700, "retransmissions until pacing begins");
	load.ms = 30000;
	offer(&load);
	at_most(load.retransmits, load.items / 3, "retransmissions");
	expect_utilisation(&load, 35);

	/* Requests for credit have to slow down with the data. */
	at_most(slow_port()->passed, 4 * load.items, "packets forwarded");
}

/* While a datagram waits in the queue of the port, the probes find no room there. */
static void one_datagram_queue(void)
{
	struct load load = { .senders = bit(0),
			     .level = GPE_TOTAL,
			     .gap_us = 5000,
			     .ms = 180000 };

	sim_delays(SIM_MS / 10);
	form_groups();
	*slow_port() = (struct sim_port){ .rate = MIN_LINK_RATE,
					  .burst = 4096,
					  .queue = 1500,
					  .stores_whole = true };
	offer(&load);
	expect_utilisation(&load, 25);

	/* From the minimum rate, the backlog takes longer than the end of a run allows. */
	load.senders = 0;
	load.ms = 10000;
	offer(&load);
}

/* Retransmissions can take each token of a policer just before a request arrives. */
static void policer_no_reports(void)
{
	struct load load = {
		.senders = bit(0), .level = GPE_TOTAL, .gap_us = 5000, .ms = 1000
	};

	sim_delays(SIM_MS / 10);
	form_groups();
	*slow_port() = (struct sim_port){ .rate = MIN_LINK_RATE, .burst = 4500 };
	tap(0, slow_node(), GPE_PK_REPORT, SIM_DROP);
	offer(&load);
	load.ms = 3000;
	offer(&load);
	at_most(load.retransmits, 60, "retransmissions");
	tap_end();

	/* The limit first has to grow from its minimum, an eighth of the port's rate. */
	load.ms = 10000;
	offer(&load);
	offer(&load);
	expect_utilisation(&load, 35);
}

/* A policer whose bucket holds some milliseconds of its rate. */
static void fast_policer(void)
{
	struct load load = {
		.senders = bit(0), .level = GPE_TOTAL, .gap_us = 100, .ms = 500
	};

	form_groups();
	*slow_port() = (struct sim_port){ .rate = between(2, 20) * MBIT,
					  .burst = between(4, 40) * 1500 };
	offer(&load);
	load.ms = 3000;
	offer(&load);
	at_most(load.retransmits, load.items / 5, "retransmissions");
	at_least(load.busy, 85, "percent of the rate used");
}

/* Best-effort messages at 16 Mbit/s must leave room for another group. */
static void lossy_flood(void)
{
	struct load load = { .senders = bit(0),
			     .level = GPE_LOSSY,
			     .gap_us = 500,
			     .ms = 10000,
			     .with_other = true };

	form_groups();
	*slow_port() = (struct sim_port){ .rate = 2 * MBIT,
					  .queue = between(50, 1000) * 1100 };
	offer(&load);
	at_most(slow_port()->max_wait / SIM_MS, 400, "queueing delay in ms");
	at_least(load.other_per_s, 30, "safe round trips per second");
	expect_utilisation(&load, 60);
}

/* The same flood meets a policer, which adds no delay. */
static void lossy_policer(void)
{
	struct load load = { .senders = bit(0),
			     .level = GPE_LOSSY,
			     .gap_us = 500,
			     .ms = 20000 };
	struct sim_port *port = slow_port();

	form_groups();
	*port = (struct sim_port){ .rate = between(MIN_LINK_RATE, 2 * MBIT),
				   .burst = between(2, 10) * 1500 };
	offer(&load);
	at_most(port->dropped, 1000 + port->passed / 4,
		"packets dropped by the port");
	expect_utilisation(&load, 35);
}

/*
 * Random loss is no congestion, and must not slow a stream down to a trickle. The
 * run is long enough that one backoff after a few losses in a row does not decide.
 */
static void random_loss(void)
{
	struct load load = {
		.senders = bit(0), .level = GPE_TOTAL, .gap_us = 20, .ms = 4000
	};

	sim_delays(SIM_MS / 10);
	form_groups();
	S.faults = true;
	S.mix.loss = 100;
	offer(&load);
	at_least(load.bytes_per_s, 11500000, "bytes delivered per second");
}

/* The path loses nothing, so each retransmission is needless. */
static void reordering_path(void)
{
	struct load load = {
		.senders = bit(0), .level = GPE_TOTAL, .gap_us = 100, .ms = 1000
	};

	sim_delays(SIM_MS / 10);
	form_groups();
	S.link[0][slow_node()].jitter = between(1, 5) * SIM_MS;
	offer(&load);
	at_most(load.retransmits, load.items / 50, "retransmissions");
	at_least(load.bytes_per_s, 8000000, "bytes delivered per second");
}

/* A low limit must end although the network now loses packets at random. */
static void policer_then_loss(void)
{
	struct load load = {
		.senders = bit(0), .level = GPE_TOTAL, .gap_us = 500, .ms = 5000
	};

	sim_delays(SIM_MS / 10);
	form_groups();
	*slow_port() = (struct sim_port){ .rate = MBIT, .burst = 15000 };
	offer(&load);
	slow_port()->rate = 0;
	S.faults = true;
	S.mix.loss = 100;
	load.ms = 7000;
	offer(&load);
	load.ms = 3000;
	offer(&load);
	at_least(load.bytes_per_s, 1000000, "bytes delivered per second");
}

/* Let node 0 send in a group on @members, with a tree and IP multicast. */
static void form_multicast(u32 members, u32 fanout)
{
	struct load load = {
		.senders = bit(0), .level = GPE_FIFO, .gap_us = 500, .ms = 100
	};

	S.multicast = true;
	gpe_shim_sets_max = GPE_SETS_DEFAULT;
	gpe_shim_fanout = fanout;
	form_quiet_cluster();
	join_group(members, BULK, false);
	run_ms(2 * GPE_DETECT_NS / SIM_MS);
	offer(&load);
}

/* A listener's port overflows, while the others get all multicasts. */
static void multicast_short_queue(void)
{
	struct load load = {
		.senders = bit(0), .level = GPE_FIFO, .gap_us = 500, .ms = 2000
	};

	form_multicast(all(), 2);
	at_least(counter_sum(bit(slow_node()), GPE_CNT_RX_IP_MULTICAST), 100,
		 "multicasts received");
	*slow_port() = (struct sim_port){ .rate = 2 * MBIT,
					  .queue = between(4, 10) * 1500 };
	load.may_suspend = true;
	offer(&load);
	load.ms = 6000;
	load.may_suspend = false;
	offer(&load);
	at_most(load.retransmits, load.items / 2, "retransmissions");
	expect_utilisation(&load, 15);
}

/* One node has a gap in each stream. The NACKs of one must not add ACKs to the others. */
static void gaps_in_all_streams(void)
{
	u32 acks, i;

	sim_delays(SIM_MS / 10);
	gpe_shim_fanout = GPE_FANOUT_DEFAULT;
	form_groups();
	for (i = 0; i < slow_node() && !S.failed; i++) {
		tap(i, slow_node(), GPE_PK_DATA, SIM_DROP);
		sim_multicast(sock_of(i, BULK), GPE_FIFO, 64);
		run_ms(7);
	}
	run_ms(60);
	acks = n_sent(slow_node(), 0, GPE_PK_ACK);
	tap_end();

	sim_trace("-- %u ACKs", acks);
	at_most(acks, 35, "ACKs of one stream");
}

/* Make all nodes listeners of all streams, with a load that loses nothing. */
static void form_incast(void)
{
	struct load load = {
		.senders = all(), .level = GPE_FIFO, .gap_us = 2000, .ms = 200
	};

	sim_delays(SIM_MS / 10);
	form_multicast(all(), GPE_FANOUT_DEFAULT);
	offer(&load);
}

/* All nodes send by IP multicast, and together overflow every port. */
static void multicast_incast(void)
{
	struct load load = {
		.senders = all(), .level = GPE_FIFO, .gap_us = 100, .ms = 300
	};
	u32 i;

	form_incast();
	for (i = 0; i < S.n_nodes; i++)
		S.node[i].port = (struct sim_port){ .rate = 200 * MBIT,
						    .queue = 96000 };
	offer(&load);
	at_most(load.retransmits, 3 * load.items / 2, "retransmissions");
	at_most(counter_sum(all(), GPE_CNT_IP_MULTICAST_LOST), 30,
		"listeners that have given up");
	expect_utilisation(&load, 40);
}

/* Many senders whose windows are at their minimum must not get a listener excluded. */
static void multicast_incast_policer(void)
{
	struct load load = { .senders = all() & ~bit(slow_node()),
			     .level = GPE_FIFO,
			     .gap_us = 10000,
			     .ms = 2000,
			     .may_suspend = true };

	form_incast();
	*slow_port() = (struct sim_port){ .rate = 4 * MBIT, .burst = 15000 };
	offer(&load);
	load.ms = 4000;
	load.may_suspend = false;
	offer(&load);
	expect_utilisation(&load, 25);
}

/* Each listener loses a few multicasts of its own, which is no congestion. */
static void multicast_random_loss(void)
{
	struct load load = {
		.senders = bit(0), .level = GPE_FIFO, .gap_us = 2, .ms = 60
	};

	sim_delays(SIM_MS / 10);
	form_multicast(all(), GPE_FANOUT_DEFAULT);
	S.mcast_loss = 3;
	offer(&load);
	at_most(gpe_set_count(S.node[0].host.engine->ctx.measured), 0,
		"listeners that are measured for a rate limit");
	at_least(load.bytes_per_s, 80000000, "bytes delivered per second");
}

/* No ACK of a node outside the region could slow the stream down. */
static void multicast_bystander(void)
{
	struct load load = {
		.senders = bit(0), .level = GPE_FIFO, .gap_us = 200, .ms = 1000
	};

	/* Without one more node, the group is not widespread. */
	form_multicast(all() & ~bit(slow_node()) & ~bit(slow_node() - 1), 2);
	*slow_port() = (struct sim_port){ .rate = 2 * MBIT, .queue = 15000 };
	offer(&load);
	at_most(slow_port()->dropped, 0, "packets dropped at the slow port");
}

/* Send on @s, or try its refused message again. Return true if it is sent. */
static bool try_send(struct sim_sock *s)
{
	if (s->pending)
		sim_retry(s);
	else
		sim_multicast(s, GPE_FIFO, 64);
	return !s->pending && !S.failed && S.n_msgs < SIM_MSGS;
}

/* One user keeps the send window full, and always gets to an opening first. */
static void window_hog(void)
{
	u32 ms, sent = 0;

	/* Both users must stay in one traffic class, and so in one stream. */
	gpe_shim_bulk_burst = U32_MAX / 2;
	form_groups();
	if (S.failed)
		return;
	*slow_port() = (struct sim_port){ .rate = 10 * MBIT, .queue = 200000 };
	/* The simulator has one user on each node. Views have a copy of this. */
	sock_of(0, OTHER)->base.local->ident->uid++;
	/* No wake-up retries a message. */
	stop_programs(bit(0));
	for (ms = 0; ms < 1000 && !S.failed; ms++) {
		while (try_send(sock_of(0, BULK)))
			;
		sent += try_send(sock_of(0, OTHER)) &&
			sock_of(0, BULK)->submit.block == GPE_BLOCK_WINDOW;
		run_ms(1);
		sim_read(&S.node[0], true);
		sim_read(&S.node[slow_node()], true);
	}
	sim_trace("-- %u messages of the other user, of %u", sent,
		  (u32)S.n_msgs);
	stop_programs(0);
	sock_of(0, OTHER)->base.local->ident->uid--;
	at_least(sent, 20, "messages of another user while the first waits");
}

const struct sim_scenario sim_scenarios_congestion[] = {
	{ "standing-queue", "several senders fill a deep queue for minutes", 4, 5,
	  standing_queue },
	{ "deep-queue", "senders saturate 2 Mbit/s with a queue of seconds", 2,
	  4, deep_queue },
	{ "tree-deep-queue", "the same queue lies below a parent in the tree",
	  4, 4, tree_deep_queue },
	{ "tree-standing-queue", "a deep queue lies before a parent for minutes",
	  9, 9, tree_standing_queue },
	{ "tree-lossy-parent", "all nodes send, and one loses packets", 5, 9,
	  tree_lossy_parent },
	{ "idle-then-burst", "a slow sender suddenly saturates 2 Mbit/s", 2, 3,
	  idle_then_burst },
	{ "downlink-slows", "a receiver's link drops to 1 Mbit/s under load", 2,
	  4, downlink_slows },
	{ "uplink-slows", "a sender's link drops to 1 Mbit/s under load", 2, 4,
	  uplink_slows },
	{ "heartbeat-amid-queue",
	  "one heartbeat is in the middle of a long queue", 3, 4,
	  heartbeat_amid_queue },
	{ "short-queue", "senders saturate 2 Mbit/s with a short queue", 2, 4,
	  short_queue },
	{ "slow-policer", "a sender saturates a policer of 512 kbit/s", 2, 3,
	  slow_policer },
	{ "one-datagram-queue", "a thin, busy port queues one datagram", 3, 3,
	  one_datagram_queue },
	{ "policer-no-reports", "a policer drops every request for a report", 2,
	  3, policer_no_reports },
	{ "fast-policer", "a sender saturates a policer of up to 20 Mbit/s", 2,
	  3, fast_policer },
	{ "lossy-flood", "best-effort messages flood 2 Mbit/s", 2, 4,
	  lossy_flood },
	{ "lossy-policer", "best-effort messages flood a policer", 2, 3,
	  lossy_policer },
	{ "random-loss", "a fast network loses a tenth of all packets", 3, 3,
	  random_loss },
	{ "reordering-path", "a path reorders packets by up to 5 ms", 2, 3,
	  reordering_path },
	{ "policer-then-loss", "random loss follows a policer", 2, 3,
	  policer_then_loss },
	{ "window-hog", "one user keeps the send window full", 2, 2,
	  window_hog },
	{ "multicast-short-queue", "IP multicast overflows a listener's port",
	  4, 6, multicast_short_queue },
	{ "gaps-in-all-streams", "one node gets no DATA from any sender", 9, 9,
	  gaps_in_all_streams },
	{ "multicast-incast", "all nodes multicast, and overflow all ports", 12,
	  12, multicast_incast },
	{ "multicast-incast-policer", "many multicast senders meet a policer",
	  12, 12, multicast_incast_policer },
	{ "multicast-random-loss", "each listener loses 0.3 % of IP multicasts",
	  12, 12, multicast_random_loss },
	{ "multicast-bystander", "a node with a slow port is outside the region",
	  6, 7, multicast_bystander },
	{ 0 }
};
