// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of autotuning. Node 0 sends over a long path, whose bottleneck is the switch
 * port towards node 1. The path holds several times the default windows.
 */
#include "group/local.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum {
	SENDER = 0,
	RECEIVER = 1,
	MSG_LEN = 8000,
	RTT_MS = 80,
	RATE = 40000000, /* of the bottleneck, bytes/s */
	PATH_BYTES = RATE / 1000 * RTT_MS,
	/* Time in which slow start and the buffers must have reached that rate. */
	RAMP_MS = 22 * RTT_MS,
	STATE_LEN = 26 * PATH_BYTES,
	/* A rate at which small messages still fill the largest window. */
	SLOW_RATE = RATE / 8,
	SMALL_LEN = 16,
	/* The default share of a sender holds two such messages, but not three. */
	LARGE_LEN = 96000,
};

static struct sim_port *bottleneck(void)
{
	return &S.node[RECEIVER].port;
}

/* Lay out the path, with a queue that never overflows, and form the cluster. */
static void form_long_path(void)
{
	u32 a, b;

	for (a = 0; a < S.n_nodes; a++)
		for (b = 0; b < S.n_nodes; b++)
			S.link[a][b].delay = RTT_MS / 2 * SIM_MS;
	S.rtt_ns = RTT_MS * SIM_MS;
	S.autotune = true;

	form_quiet_cluster();
	*bottleneck() =
		(struct sim_port){ .rate = RATE, .queue = 10 * PATH_BYTES };
}

/* Let the member on node @i read, and raise its limit as the module would. */
static void read_messages(u32 i)
{
	struct sim_sock *s = sock_of(i, 0);
	struct gpe_event ev = { .type = GPE_EV_LIMIT };

	sim_read(&S.node[i], true);
	if (!s->base.local ||
	    gpe_limit_wanted(s->base.local) <= s->base.local->limit)
		return;

	ev.limit.handle = &s->base.local;
	ev.limit.limit = gpe_limit_wanted(s->base.local);
	S.grown_bytes = max(S.grown_bytes, ev.limit.limit);
	sim_node_step(&S.node[i], &ev);
}

/* Send messages of @len bytes as fast as possible for 1 ms, and read what arrives. */
static void send_for_1ms(u32 order, u32 len)
{
	struct sim_sock *sender = sock_of(SENDER, 0);
	u32 i;

	while (!sender->pending && !S.failed && S.n_msgs < SIM_MSGS * 3 / 4)
		sim_multicast(sender, order, len);
	run_ms(1);
	for (i = 0; i < S.n_nodes; i++)
		read_messages(i);
}

/* Send as many messages of @len as possible for @ms. Return the percentage of RATE that is read. */
static u32 saturate_with(u32 order, u32 len, u32 ms)
{
	struct sim_sock *sender = sock_of(SENDER, 0);
	u64 n_read = sock_of(RECEIVER, 0)->n_read;
	u32 elapsed, percent;

	for (elapsed = 0; elapsed < ms && !S.failed; elapsed++)
		send_for_1ms(order, len);

	n_read = sock_of(RECEIVER, 0)->n_read - n_read;
	percent = n_read * len * 1000 / ms * 100 / RATE;
	sim_trace("-- %u %% of the rate, capacity %u, queue up to %llu ms",
		  percent, sender->capacity, bottleneck()->max_wait / SIM_MS);
	return percent;
}

static u32 saturate(u32 ms)
{
	return saturate_with(GPE_TOTAL, MSG_LEN, ms);
}

static void fill_path(void)
{
	form_long_path();
	join_group(all(), 0, false);
	saturate(RAMP_MS);
	if (saturate(4 * RTT_MS) < 80)
		fail("congestion", "messages should fill a long path");
}

/* The queue drops nothing, so only the round trip can show that the path is full. */
static void long_path(void)
{
	fill_path();
	saturate(6 * RTT_MS);
	if (sock_of(SENDER, 0)->capacity > PATH_BYTES * 5 / 4)
		fail("congestion", "the capacity should not include the queue");
}

/*
 * The credit of a safe message returns after two round trips. With a window of two
 * messages it returns all at once, and the sender seems idle in between.
 */
static void long_path_safe(void)
{
	form_long_path();
	join_group(all(), 0, false);
	saturate_with(GPE_SAFE, LARGE_LEN, 3 * RAMP_MS);
	if (saturate_with(GPE_SAFE, LARGE_LEN, 12 * RTT_MS) < 50)
		fail("congestion", "safe messages should use a long path");
}

/* A loss may mean that a TCP flow needs the path. */
static void long_path_loss(void)
{
	fill_path();
	tap(SENDER, RECEIVER, GPE_PK_DATA, SIM_DROP);
	saturate(2);
	tap_end();

	saturate(RTT_MS / 2);
	bottleneck()->max_wait = 0;
	saturate(10 * RTT_MS);
	if (sock_of(SENDER, 0)->capacity > PATH_BYTES * 3 / 4)
		fail("congestion", "a loss should halve the capacity for long");
	if (bottleneck()->max_wait > RTT_MS / 4 * SIM_MS)
		fail("congestion", "the repair should not release a burst");
}

/* Another flow takes all room that is left in a queue of a third of the round trip. */
static void long_path_shared(void)
{
	u32 ms;

	fill_path();
	for (ms = 0; ms < 10 * RTT_MS && !S.failed; ms++) {
		bottleneck()->full_at =
			max(bottleneck()->full_at, S.now + RTT_MS / 3 * SIM_MS);
		send_for_1ms(GPE_TOTAL, MSG_LEN);
	}
	if (sock_of(SENDER, 0)->capacity > PATH_BYTES / 2)
		fail("congestion", "the capacity should yield to another flow");
}

/* Thousands of small messages in flight show nothing about as many large ones. */
static void long_path_sizes(void)
{
	form_long_path();
	bottleneck()->rate = SLOW_RATE;
	join_group(all(), 0, false);
	while (S.n_msgs < SIM_MSGS / 2 && !S.failed)
		send_for_1ms(GPE_TOTAL, SMALL_LEN);

	/* The default window alone takes 300 ms on this link. */
	saturate(RAMP_MS);
	if (bottleneck()->max_wait > 500 * SIM_MS)
		fail("congestion", "small messages should not admit a burst");
}

/* The link becomes slow, and drops most of a large window. */
static void long_path_slowdown(void)
{
	fill_path();
	bottleneck()->rate = SLOW_RATE / 4;
	bottleneck()->queue = SLOW_RATE / 4;
	saturate(100 * RTT_MS);

	/* The link now has 3 % of RATE. With its queue, a round trip takes over a second. */
	if (saturate(100 * RTT_MS) < 2)
		fail("congestion", "retransmissions should fill the slow link");
}

/* A node crashes, while the receivers are most of a large window apart. */
static void long_path_crash(void)
{
	u32 victim = S.seed % S.n_nodes;

	fill_path();
	tap(SENDER, RECEIVER, GPE_PK_DATA, SIM_DROP);
	saturate(RTT_MS);
	crash(bit(victim));
	tap_end();

	expect_view(all() & ~bit(victim), 3 * BOUND_MS,
		    "the others should flush a large window");
	start(bit(victim));
	expect_view(all(), BOUND_MS + GPE_FLAP_MIN_NS / SIM_MS,
		    "the node should return");
}

/* Run the programs of the transfer for @ms. Return the percentage of RATE that is read. */
static u32 transfer(u32 ms)
{
	u64 bytes = chan_progress(&S.node[RECEIVER]);
	u32 elapsed, i, percent;

	for (elapsed = 0; elapsed < ms && !S.failed; elapsed++) {
		for (i = 0; i < S.n_nodes; i++)
			chan_work(&S.node[i]);
		run_ms(1);
	}

	bytes = chan_progress(&S.node[RECEIVER]) - bytes;
	percent = bytes * 1000 / ms * 100 / RATE;
	sim_trace("-- %u %% of the rate, window %u", percent, S.grown_bytes);
	return percent;
}

static void long_path_transfer(void)
{
	S.xfers = true;
	S.xfers_everywhere = true;
	S.state_len = STATE_LEN;
	form_long_path();
	S.faults = false;
	join_group(all(), 0, false);

	transfer(RAMP_MS);
	if (transfer(4 * RTT_MS) < 80)
		fail("congestion", "a transfer should fill a long path");
}

const struct sim_scenario sim_scenarios_autotune[] = {
	{ "long-path", "messages fill 320 Mbit/s at a round trip of 80 ms", 2,
	  2, long_path },
	{ "long-path-safe", "large safe messages use that path", 2, 2,
	  long_path_safe },
	{ "long-path-loss", "that path loses a few datagrams", 2, 2,
	  long_path_loss },
	{ "long-path-shared", "another flow keeps a queue on that path", 2, 2,
	  long_path_shared },
	{ "long-path-sizes", "large messages follow small ones on a slower link",
	  2, 2, long_path_sizes },
	{ "long-path-slowdown", "that path slows down with a large window in flight",
	  2, 2, long_path_slowdown },
	{ "long-path-crash", "a node crashes with a large window in flight", 3,
	  3, long_path_crash },
	{ "long-path-transfer", "a state transfer fills that path", 2, 2,
	  long_path_transfer },
	{ 0 }
};
