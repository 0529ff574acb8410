// SPDX-License-Identifier: GPL-2.0
/* Path MTU probing and black hole detection. */
#include "lib/cluster.h"

/* Drop datagrams to node 1 that are larger than filter_arg bytes. */
static void drop_large(struct u_net *net, u32 from, u32 to,
		       const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)from;
	if (to == 1 && buf->len > net->filter_arg)
		fate->copies = 0;
}

/* Return the clamp that node 0 sets for node 1 within @ms, or 0. */
static u32 wait_for_clamp(struct u_net *net, u32 ms)
{
	u64 end = net->now + ms * U_MS;
	u32 i;

	while (net->now < end) {
		const struct gpe_out *out = net->node[0].host.out;

		u_turn(net, end);
		for (i = 0; i < out->n; i++)
			if (out->act[i].type == GPE_ACT_PMTU_CLAMP &&
			    out->act[i].clamp.path == 1)
				return out->act[i].clamp.mtu;
	}
	return 0;
}

static void gpe_pmtu_tick__black_hole_is_detected(void **state)
{
	struct u_net *net = u_cluster(2);

	(void)state;
	assert_int_equal(wait_for_clamp(net, 10000), 0);
	net->filter = drop_large;
	net->filter_arg = 1300;
	assert_int_equal(wait_for_clamp(net, 5000), GPE_PMTU_BASE);
	assert_int_equal(u_count(net, 0, GPE_CNT_PMTU_CLAMPED), 1);
	assert_true(u_one_view(net, 3));
	u_check(net);
	u_free(net);
}

/* Total loss is not loss by size. */
static void gpe_pmtu_probe_acked__not_when_all_is_lost(void **state)
{
	struct u_net *net = u_cluster(2);

	(void)state;
	net->filter = drop_large;
	net->filter_arg = 0;
	assert_int_equal(wait_for_clamp(net, 10000), 0);
	u_free(net);
}

/* Size of the largest datagram. */
static u32 largest;

static void measure(struct u_net *net, u32 from, u32 to,
		    const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)net;
	(void)from;
	(void)to;
	(void)fate;
	largest = max(largest, buf->len);
}

static void gpe_pmtu_probe_send__full_size(void **state)
{
	struct u_net *net = u_cluster(2);

	(void)state;
	largest = 0;
	net->filter = measure;
	u_run(net, 3000 * U_MS);
	assert_int_equal(largest, net->node[0].host.engine->path[1].pmtu.route);
	u_free(net);
}

/* Neither a path at the base MTU nor a silent path is probed. */
static void gpe_pmtu_tick__only_if_needed(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_path *p = &net->node[0].host.engine->path[1];
	u64 last = p->pmtu.probe_ns;

	(void)state;
	p->pmtu.route = GPE_PMTU_BASE;
	u_run(net, 5000 * U_MS);
	assert_int_equal(p->pmtu.probe_ns, last);
	p->pmtu.route = 1472;
	u_kill(net, 1);
	assert_int_equal(wait_for_clamp(net, 10000), 0);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_pmtu_tick__black_hole_is_detected),
		cmocka_unit_test(gpe_pmtu_probe_acked__not_when_all_is_lost),
		cmocka_unit_test(gpe_pmtu_probe_send__full_size),
		cmocka_unit_test(gpe_pmtu_tick__only_if_needed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
