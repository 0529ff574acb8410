// SPDX-License-Identifier: GPL-2.0
/* State transfer: donor selection, and recovery from failures. */
#include "lib/replica.h"

/* Return true if node @i lists the member @s as receiving the state. */
static bool is_receiving(const struct u_net *net, u32 i, const struct u_sock *s)
{
	const struct gpe_node *node = net->node[i].host.engine;
	struct gpe_addr addr = u_addr(s);
	struct gpe_group_info info;
	bool donor;

	return !gpe_group_find(node, "g", &info) &&
	       gpe_replica_state(node, info.grp_id, &addr, &donor) ==
		       GPE_REPLICA_RECEIVING;
}

static void gpe_donor_assign__initial_state_then_transfers(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a = join_replica(net, 1, GPE_XFER_DONATE), *b, *c;
	struct gpe_group_info info;

	(void)state;
	u_wait(net, last_xfer_is(a, GPE_XFER_INITIAL), 1000);
	b = join_replica(net, 2, GPE_XFER_DONATE);
	u_wait(net, last_xfer_is(b, GPE_XFER_FROM_DONOR), 1000);
	assert_int_equal(last_xfer(b)->donor.port, a->base.port);
	assert_true(is_receiving(net, 1, b));
	/* The first retry is immediate, and reuses the only donor. */
	xfer_result(net, b, GPE_XFER_RETRY);
	u_wait(net, u_recs(b, GPE_REC_XFER) == 2, 1000);
	assert_int_equal(last_xfer(b)->donor.port, a->base.port);
	/* Every node reports the unsynced recipient. */
	assert_int_equal(gpe_group_find(net->node[0].host.engine, "g", &info),
			 0);
	assert_int_equal(info.xfer_tries, 2);
	assert_int_equal(info.xfer_recipient, b->node->cfg.id);
	assert_int_equal(info.xfer_donor, a->node->cfg.id);
	xfer_result(net, b, GPE_XFER_COMPLETE);
	u_wait(net, !is_receiving(net, 1, b), 1000);
	assert_int_equal(gpe_group_find(net->node[0].host.engine, "g", &info),
			 0);
	assert_int_equal(info.xfer_tries + info.xfer_recipient, 0);
	/* After a failure, another donor is preferred. */
	c = join_replica(net, 0, GPE_XFER_RECEIVE);
	u_wait(net, last_xfer_is(c, GPE_XFER_FROM_DONOR), 1000);
	a = last_xfer(c)->donor.node == a->node->cfg.id ? b : a;
	xfer_result(net, c, GPE_XFER_RETRY);
	u_wait(net, last_xfer(c)->donor.node == a->node->cfg.id, 1000);
	u_check(net);
	u_free(net);
}

/* A log entry that is reapplied after an allocation failure counts as one attempt. */
static void gpe_xfer_apply_entry__idempotent(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = join_replica(net, 0, GPE_XFER_DONATE), *b;
	struct gpe_group_info info;
	u32 i;

	(void)state;
	u_wait(net, last_xfer_is(a, GPE_XFER_INITIAL), 1000);
	b = join_replica(net, 1, GPE_XFER_DONATE);
	for (i = 1; i < 10; i++) {
		u_wait(net, u_recs(b, GPE_REC_XFER) == i, 5000);
		gpe_group_find(net->node[0].host.engine, "g", &info);
		assert_int_equal(info.xfer_tries, i);
		net->node[0].fail_in = i;
		xfer_result(net, b, GPE_XFER_RETRY);
	}
	u_free(net);
}

/* A joining node learns the replicas from the snapshot. */
static void gpe_snapshot_load__replicas(void **state)
{
	struct u_net *net = u_new(3);
	struct u_sock *a, *b;

	(void)state;
	u_supply(net, NULL);
	u_start(net, 0);
	u_start(net, 1);
	u_wait(net, u_one_view(net, 3), 5000);
	a = join_replica(net, 1, GPE_XFER_DONATE | GPE_XFER_FORCE);
	u_wait(net, last_xfer_is(a, GPE_XFER_INITIAL), 1000);
	u_start(net, 2);
	u_wait(net, u_one_view(net, 7), 5000);
	/* The coordinator crashes, so the directory of the survivors decides. */
	u_kill(net, 0);
	u_wait(net, u_one_view(net, 6), 5000);
	b = join_replica(net, 2, GPE_XFER_DONATE);
	u_wait(net, last_xfer_is(b, GPE_XFER_FROM_DONOR), 1000);
	assert_int_equal(last_xfer(b)->donor.port, a->base.port);
	/* The recipient's node knows the timeline from the snapshot only. */
	xfer_result(net, b, GPE_XFER_COMPLETE);
	assert_true(b->base.local->version->history[0].id ==
		    a->base.local->version->history[0].id);
	u_free(net);
}

/* A forged transfer whose donor is not a member is ignored. */
static void gpe_view_for_xfer__non_members_are_ignored(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = join_replica(net, 0, GPE_XFER_DONATE);
	struct gpe_node *node = net->node[0].host.engine;
	struct gpe_log_entry entry = { .op = GPE_OP_XFER,
				       .n = 2,
				       .ident_len = GPE_HINT_LEN };
	struct gpe_group *grp;

	(void)state;
	u_wait(net, last_xfer_is(a, GPE_XFER_INITIAL), 1000);
	grp = gpe_group_by_name(&node->ctx, "g");
	entry.grp_id = grp->grp_id;
	entry.range[0].port = a->base.port;
	entry.range[0].reason = GPE_XFER_FROM_DONOR;
	entry.range[1].port = 77;
	node->ctx.out = net->node[0].host.out;
	assert_true(gpe_log_write(node, &entry));
	node->ctx.out = NULL;
	u_run(net, 100 * U_MS);
	assert_int_equal(u_recs(a, GPE_REC_XFER), 1);
	u_free(net);
}

static void gpe_host_of__each_node(void **state)
{
	struct u_net *net = u_new(2);
	struct gpe_node *node;
	struct gpe_addr addr;
	u32 i;

	(void)state;
	/* Only a host with a disk can be renamed while it has a record. */
	for (i = 0; i < 2; i++) {
		net->node[i].disk = 100 + i;
		net->node[i].cfg.clustered = true;
		u_start(net, i);
	}
	u_wait(net, u_one_view(net, 3), 5000);
	node = net->node[0].host.engine;

	for (i = 0; i < 2; i++) {
		struct gpe_event ev = { .type = GPE_EV_CONFIG };

		ev.config.cfg = *gpe_settings(net->node[i].host.engine);
		strcpy(ev.config.cfg.host, i ? "bob" : "ann");
		ev.config.wall_ns = 1700000000ULL * 1000 * U_MS + net->now;
		u_event(net, i, &ev);
		assert_int_equal(ev.config.ret, 0);
	}
	u_run(net, 1000 * U_MS);
	assert_string_equal(gpe_settings(node)->host, "ann");
	gpe_self(node, &addr);
	assert_string_equal(gpe_host_of(node, addr.node, addr.inc), "ann");
	gpe_self(net->node[1].host.engine, &addr);
	assert_string_equal(gpe_host_of(node, addr.node, addr.inc), "bob");
	assert_string_equal(gpe_host_of(node, addr.node, 7), "");
	u_free(net);
}

static bool has_status(const struct u_sock *s, u32 which)
{
	return gpe_xfer_status(s->node->host.engine, s->base.local, which);
}

static void gpe_donor_available__recipient_limit(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a, *b, *last;
	u32 i;

	(void)state;
	a = join_replica(net, 1, GPE_XFER_DONATE);
	u_wait(net, last_xfer_is(a, GPE_XFER_INITIAL), 1000);
	for (i = 0; i < GPE_RECIPIENTS_DEFAULT; i++) {
		b = join_replica(net, 2, GPE_XFER_RECEIVE);
		u_wait(net, last_xfer_is(b, GPE_XFER_FROM_DONOR), 1000);
	}
	last = join_replica(net, 0, GPE_XFER_RECEIVE);
	u_wait(net,
	       gpe_counters(net->node[0].host.engine)[GPE_CNT_STATE_QUEUED],
	       1000);
	assert_null(last_xfer(last));
	assert_true(has_status(a, GPE_XFER_NODE_ACTIVE));
	assert_false(has_status(last, GPE_XFER_NODE_ACTIVE));
	xfer_result(net, b, GPE_XFER_LOST);
	u_wait(net, last_xfer_is(last, GPE_XFER_FROM_DONOR), 1000);
	u_free(net);
}

static void gpe_local_xfer_failed__ignored_once_synced(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = join_replica(net, 0, GPE_XFER_DONATE), *b;

	(void)state;
	u_wait(net, last_xfer_is(a, GPE_XFER_INITIAL), 1000);
	b = join_replica(net, 1, GPE_XFER_DONATE);
	u_wait(net, last_xfer_is(b, GPE_XFER_FROM_DONOR), 1000);
	assert_true(has_status(a, GPE_XFER_IS_DONATING));
	assert_false(has_status(a, GPE_XFER_HAS_OTHER_DONOR));
	xfer_result(net, b, GPE_XFER_COMPLETE);
	u_wait(net, b->base.local->xfer_state == GPE_LX_SYNCED, 1000);

	xfer_result(net, b, GPE_XFER_LOST);
	xfer_result(net, b, GPE_XFER_RETRY);
	u_run(net, 100 * U_MS);
	assert_int_equal(b->base.local->xfer_state, GPE_LX_SYNCED);
	assert_true(has_status(a, GPE_XFER_HAS_OTHER_DONOR));
	u_free(net);
}

/* A new node must not take a replica that is still receiving for a synced one. */
static void gpe_snap_put_replicas__each_keeps_its_state(void **state)
{
	struct u_net *net = u_new(3);
	struct u_sock *a, *b;

	(void)state;
	u_supply(net, NULL);
	u_start(net, 0);
	u_start(net, 1);
	u_wait(net, u_one_view(net, 3), 5000);
	a = join_replica(net, 0, GPE_XFER_DONATE | GPE_XFER_FORCE);
	u_wait(net, last_xfer_is(a, GPE_XFER_INITIAL), 1000);
	b = join_replica(net, 1, GPE_XFER_DONATE);
	u_wait(net, last_xfer_is(b, GPE_XFER_FROM_DONOR), 1000);

	u_start(net, 2);
	u_wait(net, u_one_view(net, 7), 5000);
	assert_false(is_receiving(net, 2, a));
	assert_true(is_receiving(net, 2, b));
	u_free(net);
}

/*
 * A bootstrap counts the requests to tell whether it knows the version of each
 * donor, so the request of a member that has left must not remain.
 */
static void gpe_log_cancel_xfer_reqs__requester_leaves(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_ctx *ctx = &net->node[u_at_rank(net, 0)].host.engine->ctx;
	struct u_sock *stays = u_member(net, 0, "g"), *waits;
	const struct list_head *requests;

	(void)state;
	waits = join_replica(net, 1, GPE_XFER_RECEIVE);
	u_wait(net, last_xfer_is(waits, GPE_XFER_WAIT), 1000);
	requests = &gpe_group_by_name(ctx, "g")->xfer->reqs;
	assert_false(list_empty(requests));

	u_leave(net, waits);
	u_run(net, 100 * U_MS);
	assert_int_equal(u_members(stays), 1);
	assert_true(list_empty(requests));
	u_free(net);
}

/*
 * A state request must outlast a log entry that cannot be written. The recipient
 * does not repeat it, and would wait forever.
 */
static void gpe_xfer_reqs_write__log_window_is_full(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_ctx *ctx = &net->node[u_at_rank(net, 0)].host.engine->ctx;
	struct u_sock *donor = join_replica(net, 0, GPE_XFER_DONATE), *recipient;
	const struct list_head *requests;

	(void)state;
	u_wait(net, last_xfer_is(donor, GPE_XFER_INITIAL), 1000);
	requests = &gpe_group_by_name(ctx, "g")->xfer->reqs;

	/* After two failed transfers, the coordinator delays the next request. */
	recipient = join_replica(net, 1, GPE_XFER_RECEIVE);
	u_wait(net, u_recs(recipient, GPE_REC_XFER) == 1, 1000);
	xfer_result(net, recipient, GPE_XFER_RETRY);
	u_wait(net, u_recs(recipient, GPE_REC_XFER) == 2, 1000);
	xfer_result(net, recipient, GPE_XFER_RETRY);
	u_wait(net, !list_empty(requests), 1000);

	/* The backoff ends while the log's window has no room for the entry. */
	gpe_region_dir(ctx)->inflight_ctl += GPE_WINDOW_CTL;
	u_run(net, 2 * GPE_XFER_BACKOFF_NS);
	assert_int_equal(u_recs(recipient, GPE_REC_XFER), 2);

	gpe_region_dir(ctx)->inflight_ctl -= GPE_WINDOW_CTL;
	u_wait(net, u_recs(recipient, GPE_REC_XFER) == 3, 1000);
	assert_true(last_xfer_is(recipient, GPE_XFER_FROM_DONOR));
	u_check(net);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			gpe_donor_assign__initial_state_then_transfers),
		cmocka_unit_test(gpe_donor_available__recipient_limit),
		cmocka_unit_test(gpe_local_xfer_failed__ignored_once_synced),
		cmocka_unit_test(gpe_xfer_apply_entry__idempotent),
		cmocka_unit_test(gpe_snapshot_load__replicas),
		cmocka_unit_test(gpe_view_for_xfer__non_members_are_ignored),
		cmocka_unit_test(gpe_host_of__each_node),
		cmocka_unit_test(gpe_snap_put_replicas__each_keeps_its_state),
		cmocka_unit_test(gpe_log_cancel_xfer_reqs__requester_leaves),
		cmocka_unit_test(gpe_xfer_reqs_write__log_window_is_full),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
