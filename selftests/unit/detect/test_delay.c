// SPDX-License-Identifier: GPL-2.0
/*
 * Tests of detect/delay.c and detect/loss.c. The simulator's scenarios/slow.c tests
 * what follows from them.
 */
#include "lib/cluster.h"
#include "detect/path.h"

#define TOLERANCE_NS (2 * U_DETECT_NS / 3)

struct fixture {
	struct u_net *net;
	struct gpe_node *node;
	struct gpe_path *p; /* from @node to the last of three nodes */
	u64 now; /* the time of @node before the test has advanced it */
};

static struct fixture setup(void)
{
	struct fixture f = { .net = u_cluster(3) };

	u_run(f.net, U_DETECT_NS);
	f.node = f.net->node[0].host.engine;
	f.p = &f.node->path[2];
	f.now = f.node->ctx.now;
	assert_int_equal(f.node->detect->tolerance_ns, TOLERANCE_NS);
	return f;
}

static void teardown(struct fixture *f)
{
	f->node->ctx.now = f->now;
	u_free(f->net);
}

/* Let replies arrive for @ns, ten in a detection time, each after @rtt. */
static void replies(struct fixture *f, u64 rtt, u64 ns)
{
	u64 end = f->node->ctx.now + ns;

	while (f->node->ctx.now < end) {
		f->node->ctx.now += U_DETECT_NS / 10;
		gpe_delay_sample(f->node, f->p, rtt, false);
	}
	/* The other node keeps replying. */
	f->node->path[1].delay.pending_ns = 0;
	gpe_delay_check(f->node);
}

static void gpe_delay_sample__standing_delay(void **state)
{
	struct fixture f = setup();

	(void)state;
	replies(&f, TOLERANCE_NS, 5 * U_DETECT_NS);
	assert_false(f.p->delay.delayed);

	replies(&f, TOLERANCE_NS + 1, U_DETECT_NS);
	assert_true(gpe_set_has(f.node->detect->delayed, f.p->view_rank));
	assert_false(f.p->delay.slow);
	replies(&f, TOLERANCE_NS + 1, 3 * U_DETECT_NS / 2);
	assert_true(f.p->delay.slow);

	/* Just below the tolerance is not good enough any more. */
	replies(&f, TOLERANCE_NS - 1, 10 * U_DETECT_NS);
	assert_true(f.p->delay.delayed);
	replies(&f, U_MS, 3 * U_DETECT_NS);
	assert_true(f.p->delay.delayed);
	replies(&f, U_MS, 2 * U_DETECT_NS);
	assert_false(f.p->delay.delayed);
	teardown(&f);
}

static void gpe_delay_sample__draining_queue(void **state)
{
	struct fixture f = setup();
	u64 rtt;

	(void)state;
	for (rtt = 6 * U_DETECT_NS; rtt > U_DETECT_NS; rtt -= U_DETECT_NS / 10)
		replies(&f, rtt, 1);
	assert_true(f.p->delay.delayed);
	assert_false(f.p->delay.slow);

	replies(&f, U_MS, 1);
	assert_false(f.p->delay.delayed);
	teardown(&f);
}

/* A throttled processor replies to all probes at once, the last one in time. */
static void gpe_delay_sample__repeated_pauses(void **state)
{
	struct fixture f = setup();
	u32 i;

	(void)state;
	for (i = 0; i < 2; i++) {
		assert_false(f.p->delay.slow);
		f.node->ctx.now += 3 * U_DETECT_NS;
		gpe_delay_sample(f.node, f.p, 3 * U_DETECT_NS, true);
		gpe_delay_sample(f.node, f.p, U_MS, false);
	}
	assert_true(f.p->delay.slow);
	teardown(&f);
}

static void gpe_delay_check__quorum_needs_the_node(void **state)
{
	struct fixture f = setup();

	(void)state;
	replies(&f, 2 * U_DETECT_NS, 5 * U_DETECT_NS);
	assert_true(f.p->delay.delayed);

	f.node->path[1].two_way = false;
	gpe_delay_check(f.node);
	assert_false(f.p->delay.delayed);
	assert_true(gpe_set_empty(f.node->detect->delayed));
	teardown(&f);
}

/* If the host of all nodes stalls, a late reply is no fault of its sender. */
static void gpe_delay_check__quorum_pauses_too(void **state)
{
	struct fixture f = setup();

	(void)state;
	f.node->path[1].hb.lag_ns = 2 * U_DETECT_NS;
	f.p->hb.lag_ns = 2 * U_DETECT_NS;
	gpe_delay_check(f.node);
	replies(&f, 2 * U_DETECT_NS, 5 * U_DETECT_NS);
	assert_false(f.p->delay.delayed);
	teardown(&f);
}

/* Probe the path @n times, and lose all but every @nth probe. */
static void probes(struct fixture *f, u32 n, u32 nth)
{
	struct gpe_ctx *ctx = &f->node->ctx;
	u32 i;

	for (i = 1; i <= n; i++) {
		u64 sent;

		ctx->now += ctx->cfg.heartbeat_ns / 2;
		sent = gpe_probe_time(ctx->now);
		gpe_loss_probed(f->node, f->p);
		if (i % nth)
			continue;

		ctx->now += U_MS;
		gpe_loss_acked(f->p, sent);
		gpe_delay_sample(f->node, f->p, ctx->now - sent, false);
	}
	replies(f, 0, 0);
}

static void gpe_delay_sample__standing_loss(void **state)
{
	struct fixture f = setup();

	(void)state;
	probes(&f, 32, 2);
	assert_int_equal(gpe_loss_rate(f.p), 16);
	assert_false(f.p->delay.episode_ns);

	probes(&f, 2, 2);
	assert_false(f.p->delay.delayed);
	assert_true(gpe_rtt_unstable(f.node, &f.node->path[1]));

	probes(&f, 64, 2);
	assert_true(f.p->delay.delayed);
	assert_false(gpe_rtt_unstable(f.node, &f.node->path[1]));

	/* The node is to blame only if it confirms the loss. */
	assert_true(gpe_set_empty(f.node->detect->delayed));
	f.p->hb.quorum_loss = 32;
	gpe_delay_check(f.node);
	assert_true(gpe_set_has(gpe_delay_slow_nodes(f.node), f.p->view_rank));

	/* Old losses do not prolong the hold-down. */
	replies(&f, U_MS, 5 * U_DETECT_NS);
	assert_false(f.p->delay.delayed);
	teardown(&f);
}

static void gpe_delay_check__quorum_loses_too(void **state)
{
	struct fixture f = setup();

	(void)state;
	probes(&f, 128, 2);
	assert_true(f.p->delay.delayed);

	f.node->path[1].loss = f.p->loss;
	gpe_delay_check(f.node);
	assert_int_equal(gpe_loss_advertised(f.node), 32);
	assert_false(f.p->delay.delayed);
	teardown(&f);
}

static void gpe_loss_detect__outage(void **state)
{
	struct fixture f = setup();

	(void)state;
	probes(&f, 40, 40);
	assert_int_equal(gpe_loss_rate(f.p), GPE_LOSS_PENDING);
	teardown(&f);
}

static void gpe_loss_detect__reordering(void **state)
{
	struct fixture f = setup();
	u64 sent;

	(void)state;
	probes(&f, 1, 2);
	sent = gpe_probe_time(f.node->ctx.now);
	f.p->rtt.var_ns = 50 * U_MS;
	assert_false(gpe_loss_detect(f.p, sent + 200 * U_MS));
	assert_true(gpe_loss_detect(f.p, sent + 201 * U_MS));
	teardown(&f);
}

static void gpe_failover_prefer__timely_path(void **state)
{
	struct fixture f = setup();
	struct gpe_path second = *f.p;

	(void)state;
	assert_false(gpe_failover_prefer(f.node, &second, f.p));
	replies(&f, U_DETECT_NS, 1);
	assert_true(gpe_failover_prefer(f.node, &second, f.p));
	teardown(&f);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_delay_sample__standing_delay),
		cmocka_unit_test(gpe_delay_sample__draining_queue),
		cmocka_unit_test(gpe_delay_sample__repeated_pauses),
		cmocka_unit_test(gpe_delay_check__quorum_needs_the_node),
		cmocka_unit_test(gpe_delay_check__quorum_pauses_too),
		cmocka_unit_test(gpe_delay_sample__standing_loss),
		cmocka_unit_test(gpe_delay_check__quorum_loses_too),
		cmocka_unit_test(gpe_loss_detect__outage),
		cmocka_unit_test(gpe_loss_detect__reordering),
		cmocka_unit_test(gpe_failover_prefer__timely_path),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
