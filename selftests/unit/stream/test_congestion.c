// SPDX-License-Identifier: GPL-2.0
/* The congestion window and the retransmission timeout of a stream. */
#include "lib/cluster.h"

static struct u_sock *s[2];
static struct gpe_region *rgn; /* of the group, at node 0 */

static struct u_net *pair(void)
{
	struct u_net *net = u_cluster(2);

	s[0] = u_member(net, 0, "g");
	s[1] = u_member(net, 1, "g");
	u_run(net, 100 * U_MS);
	rgn = gpe_region_get(&net->node[0].host.engine->ctx, U_SET(3), false);
	return net;
}

static void burst(struct u_net *net, u32 n)
{
	u32 i, was = u_msgs(s[1]);

	for (i = 0; i < n; i++)
		u_push(net, s[0], GPE_FIFO, 1000, was + i);
	u_wait(net, u_msgs(s[1]) == was + n, 20000);
	u_wait(net, rgn->own->stable == rgn->own->top, 1000);
}

/* Delay the DATA of node 0 by @filter_arg ns. */
static void impair(struct u_net *net, u32 from, u32 to,
		   const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)to;
	if (!from && host_packet_type(buf) == GPE_PK_DATA)
		fate->delay_ns = net->filter_arg;
}

static void gpe_cc_acked__only_a_used_window_grows(void **state)
{
	struct u_net *net = pair();
	u32 i;

	(void)state;
	for (i = 0; i < 100; i++)
		burst(net, 1);
	assert_int_equal(rgn->cc.cwnd, GPE_CWND_INIT);
	burst(net, 200);
	assert_true(rgn->cc.cwnd > 64);
	u_free(net);
}

static void gpe_cc_restart__only_after_a_long_pause(void **state)
{
	struct u_net *net = pair();

	(void)state;
	burst(net, 200);
	u_run(net, 1500 * U_MS);
	burst(net, 1);
	assert_true(rgn->cc.cwnd > 64);

	u_run(net, 2500 * U_MS);
	burst(net, 1);
	assert_int_equal(rgn->cc.cwnd, GPE_CWND_INIT);
	u_free(net);
}

/* With delayed ACKs, each doubling of a small window would take 2 ms. */
static void gpe_tx_datagram__small_window_requests_an_ack(void **state)
{
	struct u_net *net = pair();
	u32 i;

	(void)state;
	for (i = 0; i < 100; i++)
		u_push(net, s[0], GPE_FIFO, 1000, i);
	u_run(net, GPE_ACK_DELAY_NS);
	assert_int_equal(u_msgs(s[1]), 100);
	u_free(net);
}

static void gpe_cc_timeout__persistent_congestion(void **state)
{
	struct u_net *net = pair();
	u32 cwnd;

	(void)state;
	burst(net, 200);
	cwnd = rgn->cc.cwnd;
	u_link(net, 0, 1, false);
	u_push(net, s[0], GPE_FIFO, 1000, 200);
	u_run(net, 3 * GPE_RTO_MIN_NS);
	assert_int_equal(rgn->cc.cwnd, cwnd);
	u_wait(net, rgn->cc.cwnd == GPE_CWND_MIN, 150);
	u_free(net);
}

static void gpe_rto_base__follows_the_variation(void **state)
{
	struct u_net *net = pair();
	u64 steady;
	u32 i;

	(void)state;
	net->filter = impair;
	net->filter_arg = 2 * U_MS;
	for (i = 0; i < 50; i++)
		burst(net, 1);
	steady = gpe_rto_base(rgn);
	for (i = 0; i < 50; i++) {
		net->filter_arg = i % 2 ? U_MS : 3 * U_MS;
		burst(net, 1);
	}
	assert_in_range(gpe_rto_base(rgn), steady + 2 * U_MS,
			steady + 5 * U_MS);
	u_free(net);
}

#define FAR_RTT (20 * U_MS)

/* Node 2 is far from node 0. Node 1 is near, and loses the next @filter_arg DATA. */
static void near_and_far(struct u_net *net, u32 from, u32 to,
			 const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	if (to == 2)
		fate->delay_ns = FAR_RTT;

	if (!from && to == 1 && host_packet_type(buf) == GPE_PK_DATA &&
	    net->filter_arg) {
		net->filter_arg--;
		fate->copies = 0;
	}
}

/* The ACK of a retransmission shows only the distance to the node that had the loss. */
static void gpe_cc_acked__retransmission_keeps_the_base_rtt(void **state)
{
	struct u_sock *members[3];
	struct u_net *net = u_group(3, members);
	u32 i;

	(void)state;
	net->filter = near_and_far;
	u_run(net, 10000 * U_MS);
	rgn = gpe_region_get(&net->node[0].host.engine->ctx, U_SET(7), false);

	/* The near node gets nothing of a window, but the far one all. */
	u_open_windows(net);
	net->filter_arg = U64_MAX;
	for (i = 0; i < 40; i++)
		u_push(net, members[0], GPE_FIFO, 1000, i);
	u_run(net, 2 * FAR_RTT);

	/* A queue has reset the window, so that retransmissions are timed. */
	rgn->cc.cwnd = GPE_CWND_MIN;
	net->filter_arg = 0;
	u_wait(net, rgn->own->stable == rgn->own->top, 5000);
	assert_in_range(rgn->capacity.base_rtt_ns, FAR_RTT, 2 * FAR_RTT);
	u_free(net);
}

static void gpe_window_pace_limit__normal_class_is_not_delayed(void **state)
{
	struct u_sock *members[3];
	struct u_net *net = u_group(3, members);
	u64 sent;

	(void)state;
	net->filter = near_and_far;
	u_run(net, 10000 * U_MS);
	rgn = gpe_region_get(&net->node[0].host.engine->ctx, U_SET(7), false);

	/* Let the stream measure the path. */
	u_push(net, members[0], GPE_FIFO, 16, 1);
	u_run(net, 3 * FAR_RTT);
	assert_in_range(rgn->capacity.base_rtt_ns, FAR_RTT, 2 * FAR_RTT);
	rgn->cc.cwnd = GPE_WINDOW_DATA;

	sent = net->now;
	u_push(net, members[0], GPE_FIFO, 120000, 2);
	u_push(net, members[0], GPE_FIFO, 16, 3);
	u_wait(net, u_got(members[2], 3), 1000);
	assert_in_range(net->now - sent, FAR_RTT, FAR_RTT + U_MS);
	u_free(net);
}

/* Report a loss at @rank in a new window of data. Return true if the window shrinks. */
static bool loss_counts(const struct gpe_ctx *ctx, u32 rank)
{
	rgn->cc.cwnd = GPE_WINDOW_DATA;
	rgn->tx_next += GPE_WINDOW_DATA;
	gpe_cc_lost(ctx, rgn, rank, rgn->tx_next - 1);
	return rgn->cc.cwnd < GPE_WINDOW_DATA;
}

static void gpe_cc_lost__follows_the_worst_listener(void **state)
{
	struct u_sock *members[3];
	struct u_net *net = u_group(3, members);
	struct gpe_ctx *ctx = &net->node[u_at_rank(net, 0)].host.engine->ctx;
	u64 tx_next;
	u32 i;

	(void)state;
	rgn = gpe_region_get(ctx, U_SET(7), false);
	tx_next = rgn->tx_next;
	assert_true(loss_counts(ctx, 1));
	assert_true(loss_counts(ctx, 2));

	/* Two listeners that lose equally count as one. */
	rgn->tree.listeners.nodes = U_SET(6);
	assert_true(loss_counts(ctx, 1));
	assert_false(loss_counts(ctx, 2));

	/* A listener counts from its third loss on, however good it has been. */
	for (i = 0; i < 100; i++)
		assert_true(loss_counts(ctx, 1));
	assert_false(loss_counts(ctx, 2));
	assert_false(loss_counts(ctx, 2));
	assert_true(loss_counts(ctx, 2));

	rgn->tx_next = tx_next;
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_cc_acked__only_a_used_window_grows),
		cmocka_unit_test(gpe_cc_restart__only_after_a_long_pause),
		cmocka_unit_test(gpe_tx_datagram__small_window_requests_an_ack),
		cmocka_unit_test(gpe_cc_timeout__persistent_congestion),
		cmocka_unit_test(gpe_rto_base__follows_the_variation),
		cmocka_unit_test(
			gpe_cc_acked__retransmission_keeps_the_base_rtt),
		cmocka_unit_test(
			gpe_window_pace_limit__normal_class_is_not_delayed),
		cmocka_unit_test(gpe_cc_lost__follows_the_worst_listener),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
