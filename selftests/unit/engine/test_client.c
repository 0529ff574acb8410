// SPDX-License-Identifier: GPL-2.0
/* Clients: sockets that use a group without appearing in its views. */
#include "lib/cluster.h"

static void gpe_submit_dst__unicast_to_client(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a = u_member(net, 0, "g"), *c;
	struct gpe_addr addr;

	(void)state;
	c = u_connect(net, 1, "g");
	u_wait(net, c->base.attached, 1000);
	u_push(net, c, GPE_SAFE, 100, 1);
	u_wait(net, u_got(a, 1), 1000);
	addr = u_addr(c);
	assert_int_equal(u_send_to(net, a, &addr, 100, 2), 0);
	u_push(net, a, GPE_TOTAL, 100, 3);
	u_wait(net, u_got(c, 2) && u_got(a, 3), 1000);
	u_run(net, 100 * U_MS);
	/* The client gets only the unicast. The member's view and positions continue. */
	assert_int_equal(u_msgs(c), 1);
	assert_int_equal(u_recs(a, GPE_REC_VIEW), 1);
	assert_int_equal(u_msg(a, 1)->position, 2);
	u_leave(net, c);
	u_wait(net, !c->base.bound, 1000);
	assert_int_equal(c->error, 0);
	u_wait(net, u_send_to(net, a, &addr, 8, 4) == -EHOSTUNREACH, 1000);
	assert_int_equal(u_recs(a, GPE_REC_VIEW), 1);
	u_check(net);
	u_free(net);
}

/* A multicast needs no credit at a node that has only clients. */
static void gpe_credit_check__clients_exert_no_backpressure(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g"), *c = u_connect(net, 1, "g");
	struct gpe_addr addr;
	u32 i;

	(void)state;
	u_wait(net, c->base.attached, 1000);
	net->node[1].hold = true;
	addr = u_addr(c);
	for (i = 1; i <= 10; i++) {
		u_push(net, a, GPE_TOTAL, GPE_MSG_MAX / 2, i);
		while (u_send_to(net, a, &addr, GPE_MSG_MAX / 2, i))
			assert_true(u_turn(net, U64_MAX));
	}
	u_wait(net, u_msgs(c) == 10 && u_msgs(a) == 10, 1000);
	/* The client's node has delivered only the unicasts. */
	assert_int_equal(u_count(net, 1, GPE_CNT_MSG_DELIVERED), 10);
	net->node[1].hold = false;
	u_free(net);
}

static void gpe_join_check__group_has_no_members(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *c = u_connect(net, 1, "g");

	(void)state;
	u_wait(net, !c->base.bound, 1000);
	assert_int_equal(c->error, -ECONNREFUSED);
	u_free(net);
}

static void gpe_join_check__clients_limit(void **state)
{
	struct u_net *net = u_new(1);

	(void)state;
	u_start_alone(net, 0);
	u_member(net, 0, "g");
	u_fill(net, u_connect, GPE_CLIENTS_MAX, -EUSERS);
	u_free(net);
}

static void gpe_local_reset_clients__last_member_leaves_or_dies(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a = u_member(net, 0, "g"), *b = u_member(net, 1, "h");
	struct u_sock *c = u_connect(net, 2, "g"), *d = u_connect(net, 2, "h");

	(void)state;
	u_wait(net, c->base.attached && d->base.attached, 1000);
	u_leave(net, a);
	u_wait(net, !c->base.bound, 1000);
	assert_int_equal(c->error, -ECONNRESET);
	assert_true(b->base.bound && d->base.bound);
	u_kill(net, 1);
	u_wait(net, !d->base.bound, 3000);
	assert_int_equal(d->error, -ECONNRESET);
	/* The names are free again. */
	u_member(net, 2, "h");
	u_member(net, 2, "g");
	u_free(net);
}

/* A newcomer learns of the clients from the directory snapshot. */
static void gpe_snap_get_group__has_clients(void **state)
{
	struct u_net *net = u_new(3);
	struct u_sock *a, *b, *c;
	struct gpe_addr addr;

	(void)state;
	u_supply(net, NULL);
	u_start(net, 0);
	u_start(net, 1);
	u_wait(net, u_one_view(net, 3), 5000);
	a = u_member(net, 0, "g");
	c = u_connect(net, 1, "g");
	u_wait(net, c->base.attached, 1000);
	u_start(net, 2);
	u_wait(net, u_one_view(net, 7), 5000);
	b = u_member(net, 2, "g");
	addr = u_addr(c);
	assert_int_equal(u_send_to(net, b, &addr, 10, 1), 0);
	u_push(net, c, GPE_TOTAL, 10, 2);
	u_wait(net, u_got(c, 1) && u_got(a, 2) && u_got(b, 2), 1000);
	u_check(net);
	u_free(net);
}

/*
 * A client reconnects after its node has rejoined the cluster. If its group no
 * longer exists, it retries for a while and then fails.
 */
static void gpe_client_reconnect__group_is_gone(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a = u_member(net, 0, "g"), *c = u_connect(net, 2, "g");
	struct u_sock *d;

	(void)state;
	u_wait(net, c->base.attached, 1000);
	u_isolate(net, 2, true);
	u_wait(net, u_one_view(net, 3), 5000);
	u_wait(net, u_recs(c, GPE_REC_SUSPENDED) == 1, 5000);
	u_isolate(net, 2, false);
	u_wait(net, u_one_view(net, 7), 5000);
	u_push(net, c, GPE_TOTAL, 10, 1);
	u_wait(net, u_got(a, 1), 1000);
	/* Now the group is destroyed while the node is partitioned. */
	u_isolate(net, 2, true);
	u_wait(net, u_one_view(net, 3), 5000);
	u_leave(net, a);
	d = u_member(net, 0, "other");
	u_isolate(net, 2, false);
	u_wait(net, u_one_view(net, 7), 5000);
	u_run(net, GPE_RECONNECT_MAX_NS / 2);
	assert_true(c->base.bound && d->base.bound);
	u_wait(net, !c->base.bound, 2 * GPE_RECONNECT_MAX_NS / GPE_MS);
	assert_int_equal(c->error, -ECONNRESET);
	u_free(net);
}

/* The leave reaches the coordinator, but the unicast is delayed. */
static void gpe_local_flushed__departure_follows_unicasts(void **state)
{
	struct u_net *net = u_cluster(3);
	u32 from = u_at_rank(net, 1), to = u_at_rank(net, 2);
	struct u_sock *a = u_member(net, to, "g");
	struct u_sock *c = u_connect(net, from, "g");
	struct gpe_addr addr = u_addr(a);

	(void)state;
	u_wait(net, c->base.attached, 1000);
	u_run(net, 100 * U_MS);
	net->cut[from][to] = true;
	assert_int_equal(u_send_to(net, c, &addr, 100, 1), 0);
	addr = u_addr(c);
	u_leave(net, c);
	u_run(net, 5 * U_MS);
	net->cut[from][to] = false;
	u_wait(net, net->node[to].n_departures, 1000);
	assert_true(u_got(a, 1));
	assert_true(
		gpe_addr_equal(&net->node[to].departure.client.addr, &addr));
	assert_int_equal(net->node[from].n_departures, 0);
	u_free(net);
}

/* The clients of a failed node exceed the output of one step. */
static void gpe_stage_report_clients__node_failure(void **state)
{
	struct u_net *net = u_cluster(4);
	struct u_sock *a = u_member(net, 0, "g"), *c = NULL;
	u32 i;

	(void)state;
	for (i = 0; i < 3 * GPE_ACTS_MAX; i++)
		c = u_connect(net, 2, "g");
	u_wait(net, c->base.attached, 1000);
	u_kill(net, 2);
	u_wait(net, net->node[0].n_departures == i, 5000);
	assert_int_equal(net->node[0].departure.client.reason,
			 GPE_REASON_NODE_DOWN);
	/* A further epoch does not report them again. */
	u_start(net, 2);
	u_wait(net, u_one_view(net, 15), 5000);
	u_run(net, 100 * U_MS);
	assert_int_equal(net->node[0].n_departures, i);
	assert_int_equal(u_recs(a, GPE_REC_VIEW), 1);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_submit_dst__unicast_to_client),
		cmocka_unit_test(
			gpe_credit_check__clients_exert_no_backpressure),
		cmocka_unit_test(gpe_join_check__group_has_no_members),
		cmocka_unit_test(gpe_join_check__clients_limit),
		cmocka_unit_test(
			gpe_local_reset_clients__last_member_leaves_or_dies),
		cmocka_unit_test(gpe_snap_get_group__has_clients),
		cmocka_unit_test(gpe_client_reconnect__group_is_gone),
		cmocka_unit_test(gpe_local_flushed__departure_follows_unicasts),
		cmocka_unit_test(gpe_stage_report_clients__node_failure),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
