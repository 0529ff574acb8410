// SPDX-License-Identifier: GPL-2.0
/* Reports about the paths to other nodes. */
#include "lib/cluster.h"

/* An excluded node may still send reports, but has no entry in the table of ranks. */
static void gpe_pace_rx_report__sender_outside_the_view(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_ctx *ctx = &net->node[0].host.engine->ctx;
	struct gpe_pkt pkt = { .type = GPE_PK_REPORT, .rank = GPE_NO_RANK };
	u64 dropped = u_count(net, 0, GPE_CNT_DROP_EPOCH);

	(void)state;
	/* First a request, and then a reply. */
	gpe_pace_rx_report(ctx, &pkt);
	pkt.report.rx_bytes = 1;
	gpe_pace_rx_report(ctx, &pkt);
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_EPOCH) - dropped, 2);
	u_free(net);
}

/* Send @bytes to rank 1, and get a reply to which @early further bytes have arrived. */
static void report_after(struct gpe_ctx *ctx, u32 bytes, u32 early)
{
	struct gpe_pkt pkt = { .type = GPE_PK_REPORT, .rank = 1 };

	gpe_pace_sent(ctx, gpe_set_of(1), bytes);
	ctx->now += 1000 * U_MS;
	pkt.report.sent_ns = ctx->now;
	pkt.report.tx_bytes = ctx->pace[1].tx_bytes;
	pkt.report.rx_bytes = pkt.report.tx_bytes + early;
	gpe_pace_rx_report(ctx, &pkt);
}

/* After the path MTU has fallen, the queued fragments still have their old size. */
static void
gpe_pace_rx_report__reordered_large_datagram_is_no_loss(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_ctx *ctx = &net->node[0].host.engine->ctx;
	u32 large = 9 * ctx->frag_len, i;

	(void)state;
	gpe_set_add(&ctx->paced, 1);
	ctx->pace[1].rate = large;
	ctx->pace[1].sample_ns = ctx->now;

	for (i = 0; i < 3; i++) {
		report_after(ctx, large, large);
		report_after(ctx, large, 0);
	}
	assert_int_equal(u_count(net, 0, GPE_CNT_RATE_CUTS), 0);
	assert_true(ctx->pace[1].rate > large);
	u_free(net);
}

/* After 50 ms in which @sent bytes went to rank 1, a reply shows that @arrived have arrived. */
static void report_loss(struct gpe_ctx *ctx, u32 sent, u32 arrived)
{
	struct gpe_pkt pkt = { .type = GPE_PK_REPORT, .rank = 1 };

	gpe_pace_sent(ctx, gpe_set_of(1), sent);
	ctx->now += 50 * U_MS;
	pkt.report.sent_ns = ctx->now;
	pkt.report.tx_bytes = ctx->pace[1].tx_bytes;
	pkt.report.rx_bytes = ctx->pace[1].sample.rx_bytes + arrived;
	gpe_pace_rx_report(ctx, &pkt);
}

/* Under incast, one sender can lose nearly all of two bursts to the others. */
static void gpe_pace_rx_report__first_limit_halves_at_most(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_ctx *ctx = &net->node[0].host.engine->ctx;
	const u32 burst = 100000, sent_per_s = 20 * burst;

	(void)state;
	report_after(ctx, burst, 0);
	report_loss(ctx, burst, burst / 20);
	report_loss(ctx, burst, burst / 20);
	assert_int_equal(u_count(net, 0, GPE_CNT_RATE_CUTS), 1);
	assert_int_equal(ctx->pace[1].rate, sent_per_s / 2);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_pace_rx_report__sender_outside_the_view),
		cmocka_unit_test(
			gpe_pace_rx_report__first_limit_halves_at_most),
		cmocka_unit_test(
			gpe_pace_rx_report__reordered_large_datagram_is_no_loss),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
