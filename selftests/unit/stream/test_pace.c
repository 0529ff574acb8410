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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_pace_rx_report__sender_outside_the_view),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
