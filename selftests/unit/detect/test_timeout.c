// SPDX-License-Identifier: GPL-2.0
/* RTT estimation, the suspicion timeout, and behavior on slow networks. */
#include "lib/cluster.h"

static void gpe_rtt_update__as_rfc_6298(void **state)
{
	struct gpe_path p = { 0 };
	u32 i;

	(void)state;
	assert_int_equal(gpe_rtt_rto(&p), 0);
	gpe_rtt_update(&p, 80 * U_MS);
	assert_int_equal(gpe_rtt_rto(&p), (80 + 4 * 40) * U_MS);
	gpe_rtt_update(&p, 160 * U_MS);
	/* 7/8 of 80 and 1/8 of 160; 3/4 of 40 and 1/4 of 80. */
	assert_int_equal(p.rtt.smoothed_ns, 90 * U_MS);
	assert_int_equal(p.rtt.var_ns, 50 * U_MS);
	/* One long sample is enough to raise the RTO above it. */
	gpe_rtt_update(&p, 2000 * U_MS);
	assert_true(gpe_rtt_rto(&p) > 2000 * U_MS);
	for (i = 0; i < 60; i++)
		gpe_rtt_update(&p, 10 * U_MS);
	assert_in_range(gpe_rtt_rto(&p), 10 * U_MS, 15 * U_MS);
	/* The RTO is capped. */
	for (i = 0; i < 60; i++)
		gpe_rtt_update(&p, 60000 * U_MS);
	assert_int_equal(gpe_rtt_rto(&p), GPE_RTT_MAX_NS);
}

static void gpe_rtt_skewed_by_pause__pause_of_either_node(void **state)
{
	struct gpe_path p = { .rtt.smoothed_ns = U_MS, .rtt.var_ns = U_MS / 4 };
	struct gpe_node node = { .ctx.now = 1000000 * U_MS };

	(void)state;
	node.ctx.cfg.detect_ns = 1000 * U_MS;
	node.ctx.cfg.heartbeat_ns = 50 * U_MS;
	assert_false(gpe_rtt_skewed_by_pause(&node, &p, 7000 * U_MS));
	/*
	 * A local pause explains the sample, give or take a few milliseconds.
	 */
	gpe_lag_record(&node, 6980 * U_MS);
	assert_true(gpe_rtt_skewed_by_pause(&node, &p, 7000 * U_MS));
	assert_false(gpe_rtt_skewed_by_pause(&node, &p, 8000 * U_MS));
	/* A normal sample still counts. */
	assert_false(gpe_rtt_skewed_by_pause(&node, &p, U_MS));
	/* The first sample of a path is treated alike. */
	p = (struct gpe_path){ 0 };
	assert_true(gpe_rtt_skewed_by_pause(&node, &p, 7000 * U_MS));
	assert_false(gpe_rtt_skewed_by_pause(&node, &p, 400 * U_MS));
	p.rtt.smoothed_ns = U_MS;
	node.ctx.now += 30000 * U_MS;
	assert_false(gpe_rtt_skewed_by_pause(&node, &p, 7000 * U_MS));
	/* The peer advertises a pause. */
	p.hb.lag_ns = 3000 * U_MS;
	assert_true(gpe_rtt_skewed_by_pause(&node, &p, 3000 * U_MS));
	/* The small lag of a busy node is part of the RTT. */
	p.hb.lag_ns = 400 * U_MS;
	assert_false(gpe_rtt_skewed_by_pause(&node, &p, 300 * U_MS));
}

/* Samples that remain long after a pause indicate a slow path. */
static void gpe_rtt_skewed_by_pause__series_of_long_samples(void **state)
{
	struct gpe_node node = { .ctx.now = 1000000 * U_MS };
	struct gpe_path p = { 0 };
	u32 i;

	(void)state;
	node.ctx.cfg.detect_ns = 200 * U_MS;
	node.ctx.cfg.heartbeat_ns = 50 * U_MS;
	gpe_lag_record(&node, 900 * U_MS);
	/* Many probes can be in flight when a node pauses. */
	for (i = 0; i < 20; i++) {
		assert_true(gpe_rtt_skewed_by_pause(&node, &p, 300 * U_MS));
		node.ctx.now += 10 * U_MS;
	}
	node.ctx.now += 300 * U_MS;
	assert_true(gpe_rtt_skewed_by_pause(&node, &p, 300 * U_MS));
	node.ctx.now += 300 * U_MS;
	assert_false(gpe_rtt_skewed_by_pause(&node, &p, 300 * U_MS));
	/* After a short sample, the next long one counts as a new pause. */
	assert_false(gpe_rtt_skewed_by_pause(&node, &p, U_MS));
	node.ctx.now += 300 * U_MS;
	assert_true(gpe_rtt_skewed_by_pause(&node, &p, 300 * U_MS));
}

/*
 * Three replies take 1 ms; the reply to an earlier probe arrives after them. That
 * sample must not count, or a ballot would wait for seconds for a dead node.
 */
static void gpe_rtt_probe_acked__reordered(void **state)
{
	static struct gpe_detect detect = { .tolerance_ns = GPE_TOLERANCE_NONE };
	struct gpe_node node = { .ctx.now = 1000000 * U_MS, .detect = &detect };
	struct gpe_path p = { .view_rank = GPE_NO_PATH };
	u64 delayed = node.ctx.now;
	u32 i;

	(void)state;
	node.ctx.cfg.detect_ns = 200 * U_MS;
	node.ctx.cfg.heartbeat_ns = 50 * U_MS;
	for (i = 0; i < 3; i++) {
		node.ctx.now += 800 * U_MS;
		gpe_rtt_probe_acked(&node, &p, node.ctx.now - U_MS);
	}
	gpe_rtt_probe_acked(&node, &p, delayed);
	assert_int_equal(p.rtt.smoothed_ns, U_MS);
	/* A long sample that is not reordered counts. */
	node.ctx.now += 2400 * U_MS;
	gpe_rtt_probe_acked(&node, &p, node.ctx.now - 2400 * U_MS + 1);
	assert_true(gpe_rtt_rto(&p) > 2000 * U_MS);
}

/*
 * A node dies after an RTT sample of 10 s. If that sample still counted, no
 * node could join while the dead node is in the view.
 */
static void gpe_rtt_update_response_max__dead_nodes_do_not_count(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_node *node = net->node[0].host.engine;

	(void)state;
	node->detect->tolerance_ns = GPE_TOLERANCE_NONE;
	node->path[2].rtt.smoothed_ns = 10000 * U_MS;
	gpe_rtt_update_response_max(node);
	assert_int_equal(gpe_response_time_max(node), 10000 * U_MS);
	node->path[2].up = false;
	gpe_rtt_update_response_max(node);
	assert_true(gpe_response_time_max(node) < 10 * U_MS);
	u_free(net);
}

static void gpe_lag_record__maximum_over_two_periods(void **state)
{
	struct gpe_node node = { .ctx.now = 1000000 * U_MS };

	(void)state;
	assert_int_equal(gpe_lag_max(&node), 0);
	gpe_lag_record(&node, 200 * U_MS);
	node.ctx.now += 9000 * U_MS;
	gpe_lag_record(&node, 50 * U_MS);
	assert_int_equal(gpe_lag_max(&node), 200 * U_MS);
	node.ctx.now += 2000 * U_MS;
	assert_int_equal(gpe_lag_max(&node), 200 * U_MS);
	gpe_lag_record(&node, 10 * U_MS);
	assert_int_equal(gpe_lag_max(&node), 200 * U_MS);
	node.ctx.now += 10000 * U_MS;
	assert_int_equal(gpe_lag_max(&node), 10 * U_MS);
	gpe_lag_record(&node, 20 * U_MS);
	assert_int_equal(gpe_lag_max(&node), 20 * U_MS);
	node.ctx.now += 20000 * U_MS;
	assert_int_equal(gpe_lag_max(&node), 0);
	gpe_lag_record(&node, 5 * U_MS);
	assert_int_equal(gpe_lag_max(&node), 5 * U_MS);
}

static void gpe_suspect_timeout__is_bounded(void **state)
{
	struct gpe_node node = { .ctx.now = 1000000 * U_MS };
	struct gpe_path p = { .rtt.smoothed_ns = 2000 * U_MS,
			      .rtt.var_ns = U_MS / 2 };

	(void)state;
	node.ctx.cfg.detect_ns = 300 * U_MS;
	assert_int_equal(gpe_suspect_timeout(&node, &p), 302 * U_MS);
	gpe_lag_record(&node, 100 * U_MS);
	p.hb.lag_ns = 50 * U_MS;
	assert_int_equal(gpe_suspect_timeout(&node, &p), 452 * U_MS);
	p.hb.lag_ns = 65000 * U_MS;
	assert_int_equal(gpe_suspect_timeout(&node, &p), 900 * U_MS);
}

static u64 suspicions(const struct u_net *net)
{
	u64 n = 0;
	u32 i;

	for (i = 0; i < net->n; i++)
		n += u_count(net, i, GPE_CNT_SUSPICIONS);
	return n;
}

/* Advertised lag extends the suspicion timeout for a later, longer pause. */
static void gpe_lag_record__advertised_to_peers(void **state)
{
	struct u_net *net = u_cluster(3);
	const struct gpe_path *p = &net->node[0].host.engine->path[1];
	u64 was;

	(void)state;
	u_run(net, 1000 * U_MS);
	assert_int_equal(p->hb.lag_ns, 0);
	was = suspicions(net);
	net->node[1].paused_until = net->now + 180 * U_MS;
	u_run(net, 400 * U_MS);
	assert_in_range(p->hb.lag_ns, 100 * U_MS, 180 * U_MS);
	net->node[1].paused_until = net->now + 320 * U_MS;
	u_run(net, 1000 * U_MS);
	assert_int_equal(suspicions(net), was);
	assert_true(u_one_view(net, 7));
	/*
	 * The lag ages out after 20 s, and the same pause causes a suspicion.
	 */
	u_run(net, 21000 * U_MS);
	assert_int_equal(p->hb.lag_ns, 0);
	net->node[1].paused_until = net->now + 420 * U_MS;
	u_run(net, 410 * U_MS);
	assert_true(suspicions(net) > was);
	u_free(net);
}

/* With timers for dedicated CPUs, a crash is handled within 80 ms. */
static void gpe_update_suspects__fifty_ms(void **state)
{
	struct u_net *net = u_new(3);
	u64 at;
	u32 i;

	(void)state;
	for (i = 0; i < 3; i++) {
		net->node[i].cfg.heartbeat_ns = 15 * U_MS;
		net->node[i].cfg.detect_ns = 50 * U_MS;
		u_start(net, i);
	}
	u_wait(net, u_one_view(net, 7), 5000);
	u_run(net, 60000 * U_MS);
	assert_int_equal(suspicions(net), 0);
	u_kill(net, 2);
	at = net->now;
	u_wait(net, u_one_view(net, 3), 1000);
	assert_in_range(net->now - at, 30 * U_MS, 80 * U_MS);
	u_free(net);
}

/* ---- high latency ---- */

static u32 n_sent[GPE_PK_N]; /* packets of each type */
static u32 lossy_node; /* node that loses the DATA of node 2 */

/* Delay every packet by filter_arg ns, and count it. */
static void add_latency(struct u_net *net, u32 from, u32 to,
			const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	u8 type = host_packet_type(buf);

	n_sent[type]++;
	fate->delay_ns = net->filter_arg;
	if (type == GPE_PK_DATA && to == lossy_node && from == 2)
		fate->copies = 0;
}

/* Create a cluster of three nodes that have measured an RTT of @ms. */
static struct u_net *slow_cluster(u32 ms)
{
	struct u_net *net = u_new(4);
	u32 i;

	lossy_node = U32_MAX;
	net->filter = add_latency;
	net->filter_arg = ms * U_MS / 2;
	u_supply(net, (u8[]){ 1, 1, 1, 0 });
	for (i = 0; i < 3; i++)
		u_start(net, i);
	u_wait(net, u_one_view(net, 7), 5000 + 20 * ms);
	u_run(net, 30000 * U_MS);
	memset(n_sent, 0, sizeof(n_sent));
	return net;
}

static void change_detect_time(struct u_net *net, u32 ms)
{
	const struct gpe_node *node = net->node[0].host.engine;
	struct gpe_record *rec = u_record_new(net, (u8[]){ 1, 1, 1, 0 });

	rec->params[GPE_NEW].detect_ms = ms;
	assert_int_equal(u_record(net, 0, GPE_RECORD_CHANGE, rec), 0);
	free(rec);
	u_wait(net, node->ctx.cfg.detect_ns == ms * U_MS && u_one_view(net, 7),
	       30000);
}

static void gpe_path_high_rtt__detection_below_the_round_trip(void **state)
{
	struct u_net *net = slow_cluster(700);
	struct gpe_node_info info;

	(void)state;
	gpe_node_info(net->node[0].host.engine, &info);
	assert_int_equal(info.reason, GPE_NODE_REASON_HIGH_RTT);
	assert_true(info.max_rtt_node && info.max_rtt_node != info.cfg.id);
	assert_int_equal(info.max_rtt_ns / U_MS, 700);
	assert_in_range(gpe_response_time_max(net->node[0].host.engine),
			700 * U_MS, 710 * U_MS);
	change_detect_time(net, 4100);
	assert_int_equal(u_reason(net, 0), GPE_NODE_REASON_HIGH_RTT);
	change_detect_time(net, 4300);
	assert_int_equal(u_reason(net, 0), GPE_NODE_REASON_NONE);
	u_free(net);
}

/* A newcomer requests and receives each snapshot part only once. */
static void gpe_paxos_msg_tick__no_part_twice(void **state)
{
	struct u_net *net = slow_cluster(200);
	char name[16];
	u32 i, parts;

	(void)state;
	for (i = 0; i < 300; i++) {
		snprintf(name, sizeof(name), "group%u", i);
		u_join(net, 0, name);
	}
	u_run(net, 3000 * U_MS);
	memset(n_sent, 0, sizeof(n_sent));
	u_start(net, 3);
	u_wait(net, u_one_view(net, 15), 30000);
	/* A group takes 40 bytes, besides its name and members. */
	parts = 300 * 40 / GPE_BLOB_PART;
	assert_in_range(n_sent[GPE_PK_PART], parts, 4 * parts);
	assert_true(n_sent[GPE_PK_GET] < 6 * parts);
	u_free(net);
}

/* Credit arrives from one node after another, each after a second. */
static void gpe_credit_rx_update__credit_arrives_late(void **state)
{
	struct u_net *net = slow_cluster(1200);
	struct u_sock *s[3];
	u32 i;

	(void)state;
	for (i = 0; i < 3; i++)
		s[i] = u_join(net, i, "g");
	for (i = 0; i < 3; i++)
		u_wait(net, u_members(s[i]) == 3, 20000);
	u_push(net, s[0], GPE_FIFO, GPE_MSG_MAX, 1);
	u_wait(net, u_got(s[2], 1) && u_got(s[1], 1), 60000);
	u_free(net);
}

/* A lost item is NACKed and retransmitted at most once per round trip. */
static void gpe_nack_list__once_a_round_trip(void **state)
{
	struct u_net *net = slow_cluster(700);
	struct u_sock *s[3];
	u32 i;

	(void)state;
	for (i = 0; i < 3; i++)
		s[i] = u_join(net, i, "g");
	for (i = 0; i < 3; i++)
		u_wait(net, u_members(s[i]) == 3, 20000);
	u_run(net, 5000 * U_MS);
	lossy_node = 1;
	u_push(net, s[2], GPE_FIFO, 100, 1);
	u_run(net, 5 * U_MS);
	lossy_node = U32_MAX;
	memset(n_sent, 0, sizeof(n_sent));
	u_push(net, s[2], GPE_FIFO, 100, 2);
	u_wait(net, u_got(s[1], 2), 3000);
	assert_in_range(u_count(net, 2, GPE_CNT_TX_RETRANSMITS), 1, 2);
	assert_true(n_sent[GPE_PK_ACK] < 20);
	u_free(net);
}

/* The same holds in a flush, when the sender has crashed. */
static void gpe_cut_fetch__once_a_round_trip(void **state)
{
	struct u_net *net = slow_cluster(700);
	struct u_sock *s[3];
	u32 i;

	(void)state;
	for (i = 0; i < 3; i++)
		s[i] = u_join(net, i, "g");
	for (i = 0; i < 3; i++)
		u_wait(net, u_members(s[i]) == 3, 20000);
	u_run(net, 5000 * U_MS);
	lossy_node = 1;
	u_push(net, s[2], GPE_FIFO, 100, 1);
	u_run(net, U_MS);
	u_kill(net, 2);
	memset(n_sent, 0, sizeof(n_sent));
	u_wait(net, u_one_view(net, 3), 10000);
	u_wait(net, u_got(s[0], 1) && u_got(s[1], 1), 1000);
	assert_in_range(n_sent[GPE_PK_REPAIR], 1, 3);
	assert_true(n_sent[GPE_PK_PREPARE] < 5 && n_sent[GPE_PK_PROPOSE] < 5);
	u_free(net);
}

/* A node restarts before its peers suspect it. */
static void gpe_path_challenge__rtt_exceeds_detection_time(void **state)
{
	struct u_net *net = slow_cluster(1400);

	(void)state;
	u_kill(net, 2);
	u_start(net, 2);
	u_run(net, 3000 * U_MS);
	assert_int_equal(net->node[0].host.engine->path[2].inc,
			 net->node[2].host.engine->ctx.inc);
	u_wait(net, u_one_view(net, 7), 60000);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_rtt_update__as_rfc_6298),
		cmocka_unit_test(gpe_rtt_skewed_by_pause__pause_of_either_node),
		cmocka_unit_test(
			gpe_rtt_skewed_by_pause__series_of_long_samples),
		cmocka_unit_test(gpe_rtt_probe_acked__reordered),
		cmocka_unit_test(
			gpe_rtt_update_response_max__dead_nodes_do_not_count),
		cmocka_unit_test(gpe_lag_record__maximum_over_two_periods),
		cmocka_unit_test(gpe_suspect_timeout__is_bounded),
		cmocka_unit_test(gpe_lag_record__advertised_to_peers),
		cmocka_unit_test(gpe_update_suspects__fifty_ms),
		cmocka_unit_test(
			gpe_path_high_rtt__detection_below_the_round_trip),
		cmocka_unit_test(gpe_paxos_msg_tick__no_part_twice),
		cmocka_unit_test(gpe_credit_rx_update__credit_arrives_late),
		cmocka_unit_test(gpe_nack_list__once_a_round_trip),
		cmocka_unit_test(gpe_cut_fetch__once_a_round_trip),
		cmocka_unit_test(
			gpe_path_challenge__rtt_exceeds_detection_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
