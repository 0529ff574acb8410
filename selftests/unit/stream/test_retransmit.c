// SPDX-License-Identifier: GPL-2.0
/* Loss recovery: NACK timing and retransmission backoff. */
#include "lib/packets.h"

static struct u_sock *s[3];

static struct u_net *cluster(u32 n)
{
	struct u_net *net = u_cluster(n);
	u32 i;

	for (i = 0; i < n; i++)
		u_try_join(net, i, "g", NULL, 1 << 24, &s[i]);
	for (i = 0; i < n; i++)
		u_wait(net, u_members(s[i]) == n, 2000);
	u_run(net, 100 * U_MS);
	u_open_windows(net);
	return net;
}

/* Delay the next DATA packet of node 0 by @filter_arg ns. */
static void delay_next(struct u_net *net, u32 from, u32 to,
		       const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)to;
	if (from || host_packet_type(buf) != GPE_PK_DATA)
		return;
	fate->delay_ns = net->filter_arg;
	net->filter_arg = 0;
}

/* Drop the first DATA packet to node 1, and count the ACKs of node 1. */
static void count_acks(struct u_net *net, u32 from, u32 to,
		       const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	if (!from && to == 1 && host_packet_type(buf) == GPE_PK_DATA &&
	    !net->filter_arg) {
		net->filter_arg = 1;
		fate->copies = 0;
	}
	if (from == 1 && !to && host_packet_type(buf) == GPE_PK_ACK)
		net->filter_arg++;
}

/* Drop all DATA from node 0 to node 1. */
static void black_hole(struct u_net *net, u32 from, u32 to,
		       const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)net;
	if (!from && to == 1 && host_packet_type(buf) == GPE_PK_DATA)
		fate->copies = 0;
}

/* Delay the first of two messages by @ns, and return the retransmission count. */
static u64 retransmits_after(u64 ns)
{
	struct u_net *net = cluster(3);
	u64 was = u_count(net, 0, GPE_CNT_TX_RETRANSMITS);

	net->filter = delay_next;
	net->filter_arg = ns;
	u_push(net, s[0], GPE_FIFO, 100, 1);
	u_push(net, s[0], GPE_FIFO, 100, 2);
	u_wait(net, u_got(s[1], 2) && u_got(s[2], 2), 1000);
	u_run(net, 100 * U_MS);
	was = u_count(net, 0, GPE_CNT_TX_RETRANSMITS) - was;
	u_check(net);
	u_free(net);
	return was;
}

static void gpe_nack_due__reordering_is_not_loss(void **state)
{
	(void)state;
	assert_int_equal(retransmits_after(GPE_REORDER_MIN_NS / 2), 0);
	assert_int_equal(retransmits_after(10 * U_MS), 1);
}

static void gpe_nack_list__one_nack_per_gap(void **state)
{
	struct u_net *net = cluster(3);

	(void)state;
	net->filter = count_acks;
	u_push(net, s[0], GPE_FIFO, 100, 1);
	u_push(net, s[0], GPE_FIFO, 100, 2);
	u_run(net, GPE_REORDER_MIN_NS + 350000);

	/* One NACK, and the ACK for the retransmission. */
	assert_int_equal(net->filter_arg - 1, 2);
	u_free(net);
}

/* Send a message whose datagram to node 1 is lost, and one that shows the gap. */
static void open_gap(struct u_net *net, u64 tag)
{
	net->filter = count_acks;
	net->filter_arg = 0;
	u_send_slept(net, s[0], GPE_FIFO, 100, tag);
	u_send_slept(net, s[0], GPE_FIFO, 100, tag + 1);
}

/* The second gap is too young for the first NACK. */
static void gpe_nack_due__next_gap_follows_the_repair(void **state)
{
	struct u_net *net = cluster(2);
	u64 repaired;

	(void)state;
	open_gap(net, 1);
	u_run(net, GPE_REORDER_MIN_NS / 2);
	open_gap(net, 3);

	u_wait(net, u_got(s[1], 2), 100);
	assert_false(u_got(s[1], 4));
	repaired = net->now;
	u_wait(net, u_got(s[1], 4), 100);
	assert_in_range(net->now - repaired, GPE_REORDER_MIN_NS,
			2 * GPE_REORDER_MIN_NS);
	u_free(net);
}

/* Send a message that takes @ns longer, and one that overtakes it. */
static void overtake(struct u_net *net, u64 tag, u64 ns)
{
	net->filter = delay_next;
	net->filter_arg = ns;
	u_send_slept(net, s[0], GPE_FIFO, 100, tag);
	u_send_slept(net, s[0], GPE_FIFO, 100, tag + 1);
	u_run(net, 100 * U_MS);
}

/* Lose message @tag, which is the next one, and return how long its repair takes. */
static u64 repair_time(struct u_net *net, u64 tag)
{
	u64 began;

	u_run(net, 30 * U_MS);
	open_gap(net, tag);
	began = net->now;
	u_wait(net, u_got(s[1], tag + 1), 100);
	return net->now - began;
}

static void gpe_reorder_sample__window_is_bounded(void **state)
{
	struct u_net *net = cluster(2);

	(void)state;
	overtake(net, 1, 2 * GPE_REORDER_MAX_NS);
	assert_in_range(repair_time(net, 3), GPE_REORDER_MIN_NS, U_MS);

	overtake(net, 5, GPE_REORDER_MAX_NS - U_MS / 2);
	assert_in_range(repair_time(net, 7), GPE_REORDER_MAX_NS,
			GPE_REORDER_MAX_NS + U_MS);
	u_free(net);
}

static void gpe_nack_list__loss_narrows_the_window(void **state)
{
	struct u_net *net = cluster(2);
	u64 tag;

	(void)state;
	overtake(net, 1, 2 * U_MS);
	assert_in_range(repair_time(net, 3), 2 * U_MS, 4 * U_MS);

	for (tag = 5; tag < 85; tag += 2)
		repair_time(net, tag);
	assert_in_range(repair_time(net, tag), GPE_REORDER_MIN_NS, U_MS);
	u_free(net);
}

/* Node 1 has an estimate from a time when some node was slow, and sends nothing. */
static void gpe_nack_list__obsolete_estimate_is_ignored(void **state)
{
	struct u_net *net = cluster(3);
	struct gpe_region *rgn =
		gpe_region_get(&net->node[1].host.engine->ctx, U_SET(7), false);

	(void)state;
	rgn->rtx.srtt_ns = 500 * U_MS;

	/* The first retransmission is lost too. */
	open_gap(net, 1);
	net->filter = black_hole;
	u_run(net, 2 * U_MS);
	net->filter = NULL;

	assert_false(u_got(s[1], 1));
	u_wait(net, u_got(s[1], 2), 20);
	u_free(net);
}

static void gpe_rx_items__closed_gap_is_acked_at_once(void **state)
{
	struct u_net *net = cluster(2);
	const struct gpe_region *rgn =
		gpe_region_get(&net->node[0].host.engine->ctx, U_SET(3), false);

	(void)state;
	open_gap(net, 1);
	u_wait(net, u_got(s[1], 2), 100);
	u_run(net, GPE_REORDER_MIN_NS);
	assert_int_equal(rgn->own->stable, rgn->own->top);
	u_free(net);
}

static void gpe_rx_nacks__backoff_on_black_hole(void **state)
{
	struct u_net *net = cluster(3);
	u64 was = u_count(net, 0, GPE_CNT_TX_RETRANSMITS), sent;
	u32 i;

	(void)state;
	net->filter = black_hole;
	for (i = 1; i <= 60; i++)
		u_push(net, s[0], GPE_FIFO, 1000, i);
	u_run(net, 2000 * U_MS);
	sent = u_count(net, 0, GPE_CNT_TX_RETRANSMITS) - was;
	assert_true(u_got(s[2], 60) && !u_got(s[1], 1));
	assert_in_range(sent, 32, 60 + 25);
	net->filter = NULL;
	/* After the next retransmission, the rest follows without backoff. */
	u_wait(net, u_got(s[1], 60), 700);
	sent = u_count(net, 0, GPE_CNT_TX_RETRANSMITS) - was - sent;
	assert_in_range(sent, 60, 2 * 60);
	u_check(net);
	u_free(net);
}

/* Of the DATA that node 0 sends to node 1 at one time, pass the first datagram only. */
static void pass_first(struct u_net *net, u32 from, u32 to,
		       const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	if (from || to != 1 || host_packet_type(buf) != GPE_PK_DATA)
		return;
	if (net->filter_arg == net->now)
		fate->copies = 0;
	net->filter_arg = net->now;
}

static void gpe_rtx_quota__follows_the_items_recovered(void **state)
{
	struct u_net *net = cluster(3);
	u64 was = u_count(net, 0, GPE_CNT_TX_RETRANSMITS);
	u32 i;

	(void)state;
	net->filter = pass_first;
	for (i = 1; i <= 30; i++)
		u_push(net, s[0], GPE_FIFO, 1000, i);
	u_wait(net, u_got(s[1], 30), 2000);
	assert_in_range(u_count(net, 0, GPE_CNT_TX_RETRANSMITS) - was, 29, 4 * 30);
	u_free(net);
}

static void gpe_tx_datagram__single_receiver_is_no_retransmit(void **state)
{
	struct u_net *net = cluster(2);
	u64 was = u_count(net, 0, GPE_CNT_TX_RETRANSMITS);
	u64 items = u_count(net, 0, GPE_CNT_TX_ITEMS);

	(void)state;
	u_push(net, s[0], GPE_FIFO, 100, 1);
	u_wait(net, u_got(s[1], 1), 1000);
	assert_int_equal(u_count(net, 0, GPE_CNT_TX_RETRANSMITS), was);
	assert_int_equal(u_count(net, 0, GPE_CNT_TX_ITEMS), items + 1);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_nack_due__reordering_is_not_loss),
		cmocka_unit_test(gpe_reorder_sample__window_is_bounded),
		cmocka_unit_test(gpe_nack_list__loss_narrows_the_window),
		cmocka_unit_test(gpe_nack_list__one_nack_per_gap),
		cmocka_unit_test(gpe_nack_due__next_gap_follows_the_repair),
		cmocka_unit_test(gpe_nack_list__obsolete_estimate_is_ignored),
		cmocka_unit_test(gpe_rx_items__closed_gap_is_acked_at_once),
		cmocka_unit_test(gpe_rx_nacks__backoff_on_black_hole),
		cmocka_unit_test(gpe_rtx_quota__follows_the_items_recovered),
		cmocka_unit_test(
			gpe_tx_datagram__single_receiver_is_no_retransmit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
