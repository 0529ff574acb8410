// SPDX-License-Identifier: GPL-2.0
/*
 * Node state machine: singleton, joining, normal, wedged, suspended, stopped.
 */
#include "lib/cluster.h"

static struct u_sock *s[U_NODES];

static void bearers(struct u_net *net, u32 i, u32 count)
{
	struct gpe_event ev = { .type = GPE_EV_BEARERS };

	ev.bearers.count = count;
	ev.bearers.wall_ns = 1700000000ULL * 1000 * U_MS + net->now;
	u_event(net, i, &ev);
}

static void gpe_cluster_init__cluster_of_one_at_once(void **state)
{
	struct u_net *net = u_new(1);
	struct u_sock *a, *b;

	(void)state;
	u_start_alone(net, 0);
	a = u_join(net, 0, "g");
	b = u_join(net, 0, "g");
	assert_true(a->base.attached && b->base.attached);
	assert_int_equal(u_send(net, a, GPE_TOTAL, GPE_MSG_MAX, 1), 0);
	assert_int_equal(u_send(net, b, GPE_FIFO, 0, 2), 0);
	assert_int_equal(u_msgs(a), 2);
	assert_int_equal(u_msgs(b), 2);
	assert_int_equal(net->sent, 0);
	u_check(net);
	u_free(net);
}

static void gpe_cluster_bearers__first_and_last_one(void **state)
{
	struct u_net *net = u_new(1);
	struct u_sock *a;
	u64 inc;

	(void)state;
	u_start_alone(net, 0);
	a = u_member(net, 0, "g");
	inc = net->node[0].host.engine->ctx.inc;
	bearers(net, 0, 1);
	assert_true(u_state_is(net, 0, GPE_ST_JOINING));
	assert_int_equal(u_reason(net, 0), GPE_NODE_REASON_SEARCHING);
	assert_int_equal(u_recs(a, GPE_REC_SUSPENDED), 1);
	assert_true(net->node[0].host.engine->ctx.inc != inc);
	bearers(net, 0, 2);
	u_run(net, 3000 * U_MS);
	assert_true(u_state_is(net, 0, GPE_ST_JOINING));
	bearers(net, 0, 0);
	u_run(net, 3000 * U_MS);
	assert_int_equal(u_reason(net, 0), GPE_NODE_REASON_NO_BEARER);
	assert_int_equal(u_send(net, a, GPE_SAFE, 10, 1), -EAGAIN);
	u_standalone(net, 0);
	assert_true(u_state_is(net, 0, GPE_ST_NORMAL));
	u_wait(net, u_recs(a, GPE_REC_VIEW) == 2, 1000);
	assert_int_equal(u_send(net, a, GPE_TOTAL, 10, 1), 0);
	assert_true(u_got(a, 1));
	u_check(net);
	u_free(net);
}

static void gpe_cluster_peers_changed__first_peer_ends_standalone(void **state)
{
	struct gpe_event ev = { .type = GPE_EV_PEER_ADD, .peer = { 1, 1472 } };
	struct u_net *net = u_new(1);
	struct u_sock *a;

	(void)state;
	u_start_alone(net, 0);
	a = u_member(net, 0, "g");
	u_event(net, 0, &ev);
	assert_int_equal(u_recs(a, GPE_REC_SUSPENDED), 1);
	assert_int_equal(gpe_settings_check(net->node[0].host.engine,
					    &net->node[0].cfg),
			 -EBUSY);
	ev.type = GPE_EV_PEER_DEL;
	u_event(net, 0, &ev);
	u_run(net, 3000 * U_MS);
	assert_int_equal(u_reason(net, 0), GPE_NODE_REASON_NO_BEARER);
	u_free(net);
}

/* A cluster of one has a record, which new peers do not change. */
static void
gpe_cluster_peers_changed__peers_do_not_end_the_cluster_of_one(void **state)
{
	struct u_net *net = u_new(3);
	struct gpe_event ev = { .type = GPE_EV_PEER_ADD };

	(void)state;
	net->node[0].cfg.bootstrap_expect = 1;
	u_start_alone(net, 0);
	bearers(net, 0, 1);
	u_wait(net, u_state_is(net, 0, GPE_ST_NORMAL), 3000);
	ev.peer.path = 1;
	ev.peer.mtu = 1472;
	u_event(net, 0, &ev);
	assert_true(u_state_is(net, 0, GPE_ST_NORMAL));
	ev.peer.path = 2;
	u_event(net, 0, &ev);
	u_start(net, 1);
	u_start(net, 2);
	assert_false(u_until(net, !u_one_view(net, 1), 10000));
	assert_true(u_state_is(net, 1, GPE_ST_JOINING));
	u_free(net);
}

/* A standalone node keeps its view as a cluster of one, but not with the file of a pair. */
static void gpe_cluster_config__standalone_becomes_cluster_of_one(void **state)
{
	struct gpe_event peer = { .type = GPE_EV_PEER_ADD, .peer.mtu = 1472 };
	struct gpe_event ev = { .type = GPE_EV_CONFIG };
	struct u_net *net = u_new(2);
	u32 i;

	(void)state;
	for (i = 0; i < 2; i++) {
		u_start_alone(net, i);
		ev.config.cfg = net->node[i].cfg;
		ev.config.cfg.bootstrap_expect = 1;
		u_event(net, i, &ev);
	}

	bearers(net, 0, 1);
	assert_true(u_state_is(net, 0, GPE_ST_NORMAL));
	u_event(net, 1, &peer);
	assert_true(u_state_is(net, 1, GPE_ST_JOINING));
	u_free(net);
}

static void gpe_cluster_config__another_id_is_another_node(void **state)
{
	struct u_net *net = u_group(3, s);
	struct gpe_event ev = { .type = GPE_EV_CONFIG };

	(void)state;
	ev.config.cfg = net->node[2].cfg;
	ev.config.cfg.id = 77;
	ev.config.wall_ns = 1700000000ULL * 1000 * U_MS + net->now;
	u_event(net, 2, &ev);
	assert_int_equal(ev.config.ret, 0);
	assert_int_equal(u_recs(s[2], GPE_REC_SUSPENDED), 1);
	u_wait(net, u_members(s[0]) == 2, 2000);
	u_wait(net, u_members(s[0]) == 3 && u_members(s[2]) == 3, 5000);
	assert_int_equal(u_last_view(s[0])->view->m[2].addr.node, 77);
	u_free(net);
}

static void gpe_cluster_goodbye__stop_is_final(void **state)
{
	struct u_net *net = u_group(3, s);
	struct u_sock *late;
	u64 sent;

	(void)state;
	u_goodbye(net, 1);
	u_wait(net, u_one_view(net, 5), 500);
	assert_int_equal(u_try_join(net, 1, "g", NULL, 0, &late), -ENOSPC);
	bearers(net, 1, 2);
	sent = u_count(net, 1, GPE_CNT_TX_PACKETS);
	u_run(net, 2000 * U_MS);
	assert_true(u_state_is(net, 1, GPE_ST_STOPPED));
	assert_int_equal(u_count(net, 1, GPE_CNT_TX_PACKETS), sent);
	assert_true(u_one_view(net, 5));
	u_free(net);
}

static void no_install(struct u_net *net, u32 from, u32 to,
		       const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)from;
	if (to == net->filter_arg && (host_packet_type(buf) == GPE_PK_INSTALL ||
				      host_packet_type(buf) == GPE_PK_PART))
		fate->copies = 0;
}

/* A node that misses INSTALL requests the decision, and remains a survivor. */
static void gpe_cluster_catch_up__requests_the_decision(void **state)
{
	struct u_net *net = u_group(4, s);
	u64 inc = net->node[2].host.engine->ctx.inc;
	u32 i;

	(void)state;
	net->filter = no_install;
	net->filter_arg = 2;
	u_kill(net, 3);
	u_wait(net, u_members(s[0]) == 3, 2000);
	assert_true(u_state_is(net, 2, GPE_ST_WEDGED));
	u_run(net, 100 * U_MS);
	net->filter = NULL;
	u_wait(net, u_one_view(net, 7), 1000);
	assert_true(net->node[2].host.engine->ctx.inc == inc);
	assert_int_equal(u_recs(s[2], GPE_REC_SUSPENDED), 0);
	for (i = 0; i < 3; i++)
		u_wait(net, u_members(s[i]) == 3, 1000);
	u_check(net);
	u_free(net);
}

/* A node is partitioned while its view is decided, and installs it later. */
static void gpe_survivor_close__after_suspension(void **state)
{
	struct u_net *net = u_group(4, s);

	(void)state;
	net->filter = no_install;
	net->filter_arg = 2;
	u_kill(net, 3);
	u_wait(net, u_state_is(net, 2, GPE_ST_WEDGED) &&
	       u_members(s[0]) == 3, 2000);
	u_isolate(net, 2, true);
	u_wait(net, u_recs(s[2], GPE_REC_SUSPENDED) == 1, 3000);
	net->filter = NULL;
	u_isolate(net, 2, false);
	u_wait(net, u_members(s[2]) == 3 && u_members(s[0]) == 3 &&
	       u_one_view(net, 7), 5000);
	u_push(net, s[2], GPE_TOTAL, 10, 1);
	u_wait(net, u_got(s[0], 1), 1000);
	u_check(net);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_cluster_init__cluster_of_one_at_once),
		cmocka_unit_test(gpe_cluster_bearers__first_and_last_one),
		cmocka_unit_test(
			gpe_cluster_peers_changed__peers_do_not_end_the_cluster_of_one),
		cmocka_unit_test(
			gpe_cluster_config__standalone_becomes_cluster_of_one),
		cmocka_unit_test(
			gpe_cluster_config__another_id_is_another_node),
		cmocka_unit_test(
			gpe_cluster_peers_changed__first_peer_ends_standalone),
		cmocka_unit_test(gpe_cluster_goodbye__stop_is_final),
		cmocka_unit_test(gpe_cluster_catch_up__requests_the_decision),
		cmocka_unit_test(gpe_survivor_close__after_suspension),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
