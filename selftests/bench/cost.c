// SPDX-License-Identifier: GPL-2.0
/*
 * The workload of `make check-all T=^cost`: four nodes (unit/lib/cluster.h) and one group
 * with a member on each. The member on the first node sends, as in `make
 * bench`. That node is also the sequencer, so no order records are sent.
 *
 * A message is sent every 10 us on average, and the network delay is 100 us.
 * Members read after every 64 messages. When flow control blocks the sender,
 * the others read until it is woken.
 *
 * Each combination of order and size has its own cluster and callgrind dump.
 * The warm-up messages, during which windows and reserves settle, are not
 * counted.
 */
#include <valgrind/callgrind.h>
#include "lib/cluster.h"

#define NODES 4
/*
 * Maximum gap between messages. Gaps are random, since a fixed period would
 * synchronize sends with packet arrivals.
 */
#define GAP_NS 20000
/* Messages whose credit the module returns at once; see GSK_BATCH. */
#define BATCH 64
#define BULK_LEN 1000
#define WARM_UP 8
#define BATCHES 16

/* ---- one function per node and event class, as labels for callgrind ---- */

typedef void step_fn(struct gpe_node *node, u64 now, struct gpe_event *ev,
		     struct gpe_out *out);

/* With --wrap=gpe_step the linker redirects gpe_step() to the wrapper. */
step_fn __real_gpe_step, __wrap_gpe_step;

/* The empty asm keeps the compiler from replacing the call by a jump. */
#define STEP(name)                                                             \
	static __attribute__((noipa)) void name(struct gpe_node *node,         \
						u64 now, struct gpe_event *ev, \
						struct gpe_out *out)           \
	{                                                                      \
		__real_gpe_step(node, now, ev, out);                           \
		__asm__ volatile("");                                          \
	}
#define STEPS(i) STEP(submit_##i) STEP(receive_##i) STEP(read_##i)

STEPS(0)
STEPS(1)
STEPS(2)
STEPS(3)

enum part { SUBMIT, RECEIVE, READ, PARTS };

static step_fn *const step[NODES][PARTS] = {
	{ submit_0, receive_0, read_0 },
	{ submit_1, receive_1, read_1 },
	{ submit_2, receive_2, read_2 },
	{ submit_3, receive_3, read_3 },
};

static struct u_net *net;

/* Timers count as receiving: they send acknowledgements and heartbeats. */
static enum part part_of(enum gpe_ev_type type)
{
	if (type == GPE_EV_SUBMIT)
		return SUBMIT;
	return type == GPE_EV_CONSUMED ? READ : RECEIVE;
}

void __wrap_gpe_step(struct gpe_node *node, u64 now, struct gpe_event *ev,
		     struct gpe_out *out)
{
	static enum part part[NODES];
	u32 i = 0;

	while (i < NODES - 1 && net && net->node[i].host.engine != node)
		i++;
	/* Attribute a continuation step to the event that started it. */
	if (!out->more)
		part[i] = part_of(ev->type);
	step[i][part[i]](node, now, ev, out);
}

/* ---- load ---- */

static void read_all(void)
{
	u32 i;

	for (i = 0; i < NODES; i++)
		while (u_read(net, i, BATCH))
			;
}

/* Submit @buf to the engine, as gsk_sendmsg() does. */
static int try_send(struct u_sock *s, u8 level, struct gpe_shim_buf *buf)
{
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };

	ev.submit.handle = &s->base.local;
	ev.submit.buf = buf;
	ev.submit.len = buf->len;
	ev.submit.level = level;
	ev.submit.own_copy = true;
	u_event(net, 0, &ev);
	return ev.submit.ret;
}

static void send_one(struct u_sock *s, u8 level, u32 len)
{
	struct gpe_shim_buf *buf = gpe_shim_buf_new(len);
	u32 wakes = s->base.group->wakes;
	int ret;

	memset(buf->data, 0, len);
	while ((ret = try_send(s, level, buf)) == -EAGAIN) {
		for (; s->base.group->wakes == wakes; read_all())
			u_run(net, GAP_NS);
		wakes = s->base.group->wakes;
	}
	assert_int_equal(ret, 0);
	gpe_buf_put(buf);
}

static void send_batches(struct u_sock *s, u8 level, u32 len, u32 n)
{
	u32 i;

	for (i = 1; i <= n * BATCH; i++) {
		send_one(s, level, len);
		u_run(net, u_random(net, GAP_NS));
		if (i % BATCH == 0)
			read_all();
	}
}

static void measure(const char *order, u8 level, u32 len)
{
	struct u_sock *s[NODES];
	char title[64];
	u32 i;

	net = u_cluster(NODES);
	net->quiet = true;
	for (i = 0; i < NODES; i++)
		s[i] = u_member(net, i, "g");
	for (i = 0; i < NODES; i++)
		net->node[i].hold = true;
	/* At this rate, larger messages belong to the bulk class. Begin there. */
	if (len >= BULK_LEN) {
		send_one(s[0], level, GPE_BULK_BURST);
		u_run(net, 20 * GPE_MS);
		read_all();
	}
	/* Slow start would decide how the messages fall into batches later. */
	u_open_windows(net);
	send_batches(s[0], level, len, WARM_UP);
	CALLGRIND_ZERO_STATS;
	send_batches(s[0], level, len, BATCHES);
	snprintf(title, sizeof(title), "%s %u %u", order, len, BATCHES * BATCH);
	CALLGRIND_DUMP_STATS_AT(title);
	u_free(net);
	net = NULL;
}

static void cost(void **state)
{
	static const u32 sizes[] = { 64, 1000, 8000 };
	u32 i;

	(void)state;
	for (i = 0; i < ARRAY_SIZE(sizes); i++)
		measure("total", GPE_TOTAL, sizes[i]);
	for (i = 0; i < ARRAY_SIZE(sizes); i++)
		measure("safe", GPE_SAFE, sizes[i]);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(cost) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
