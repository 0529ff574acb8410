// SPDX-License-Identifier: GPL-2.0
/* State transfer: who gives the state of a group, and at which view. */
#include "lib/cluster.h"

/* The last thing that @s was told about the state; NULL: nothing. */
static const struct gpe_xfer_rec *told(const struct u_sock *s)
{
	u32 i;

	for (i = s->n_recs; i; i--)
		if (s->rec[i - 1].type == GPE_REC_XFER &&
		    s->rec[i - 1].xfer.recipient.port == s->port &&
		    s->rec[i - 1].xfer.recipient.node == s->node->cfg.id)
			return &s->rec[i - 1].xfer;
	return NULL;
}

static bool is_told(const struct u_sock *s, enum gpe_xfer_kind how)
{
	return told(s) && told(s)->kind == how;
}

/* The copy of @s has ended. */
static void copied(struct u_net *net, struct u_sock *s, u8 result)
{
	struct gpe_event ev = { .type = GPE_EV_XFER };

	ev.xfer.handle = &s->local;
	ev.xfer.vid = told(s)->vid;
	ev.xfer.result = result;
	u_event(net, s->node->index, &ev);
}

static struct u_sock *sharer(struct u_net *net, u32 i, u8 share)
{
	net->xfer_flags = share;
	return u_member(net, i, "g");
}

static bool stands(const struct u_net *net, u32 i, const struct u_sock *s)
{
	return gpe_xfer_is_current(net->node[i].engine, "g",
				   &told(s)->recipient, told(s)->token);
}

static void gpe_xfer_req__the_first_begins_and_others_take(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a = sharer(net, 1, GPE_XFER_DONATE), *b, *c;
	struct gpe_group_info info;

	(void)state;
	u_wait(net, is_told(a, GPE_XFER_INITIAL), 1000);
	b = sharer(net, 2, GPE_XFER_DONATE);
	u_wait(net, is_told(b, GPE_XFER_FROM_DONOR), 1000);
	assert_int_equal(told(b)->donor.port, a->port);
	assert_true(stands(net, 1, b));
	/* Another copy comes at once, but with the same donor: there is none
	 * else.
	 */
	copied(net, b, GPE_XFER_RETRY);
	u_wait(net, u_recs(b, GPE_REC_XFER) == 2, 1000);
	assert_int_equal(told(b)->donor.port, a->port);
	/* All nodes know who lacks the state. */
	assert_int_equal(gpe_group_find(net->node[0].engine, "g", &info), 0);
	assert_int_equal(info.xfer_tries, 2);
	assert_int_equal(info.xfer_recipient, b->node->cfg.id);
	assert_int_equal(info.xfer_donor, a->node->cfg.id);
	copied(net, b, GPE_XFER_COMPLETE);
	u_wait(net, !stands(net, 1, b), 1000);
	assert_int_equal(gpe_group_find(net->node[0].engine, "g", &info), 0);
	assert_int_equal(info.xfer_tries + info.xfer_recipient, 0);
	/* A donor that has failed is not taken again if there is another. */
	c = sharer(net, 0, GPE_XFER_RECEIVE);
	u_wait(net, is_told(c, GPE_XFER_FROM_DONOR), 1000);
	a = told(c)->donor.node == a->node->cfg.id ? b : a;
	copied(net, c, GPE_XFER_RETRY);
	u_wait(net, told(c)->donor.node == a->node->cfg.id, 1000);
	assert_false(gpe_xfer_is_current(net->node[0].engine, "other",
					 &told(c)->recipient, told(c)->token));
	u_check(net);
	u_free(net);
}

/* A change is applied again if any of its allocations fails. It is one copy still. */
static void gpe_xfer_apply_entry__applied_again(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = sharer(net, 0, GPE_XFER_DONATE), *b;
	struct gpe_group_info info;
	u32 i;

	(void)state;
	u_wait(net, is_told(a, GPE_XFER_INITIAL), 1000);
	b = sharer(net, 1, GPE_XFER_DONATE);
	for (i = 1; i < 10; i++) {
		u_wait(net, u_recs(b, GPE_REC_XFER) == i, 5000);
		gpe_group_find(net->node[0].engine, "g", &info);
		assert_int_equal(info.xfer_tries, i);
		net->node[0].fail_in = i;
		copied(net, b, GPE_XFER_RETRY);
	}
	u_free(net);
}

/* A member that has the state, and cannot give it, is asked for nothing. */
static void gpe_xfer_req__nobody_can_give(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = sharer(net, 0, GPE_XFER_RECEIVE), *b;

	(void)state;
	u_wait(net, is_told(a, GPE_XFER_INITIAL), 1000);
	b = sharer(net, 1, GPE_XFER_DONATE);
	u_wait(net, is_told(b, GPE_XFER_WAIT), 1000);
	/* When that one leaves nobody has it, so the other one begins. */
	u_leave(net, a);
	u_wait(net, is_told(b, GPE_XFER_INITIAL), 2000);
	u_free(net);
}

/* After a failure of all, the one that has kept most begins. */
static void gpe_xfer_most_recent__has_kept_most(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *s[3];
	u32 i;

	(void)state;
	for (i = 0; i < 3; i++) {
		net->saved_pos =
			(struct gpe_position){ { 5, 6 }, i == 1 ? 9 : i };
		s[i] = sharer(net, i, GPE_XFER_DONATE);
	}
	for (i = 0; i < 3; i++)
		u_wait(net,
		       is_told(s[i],
			       i == 1 ? GPE_XFER_INITIAL : GPE_XFER_FROM_DONOR),
		       1000);
	u_free(net);
}

/* No stream of node @filter_arg reaches node 0. Its heartbeats and votes do. */
static void held_up(struct u_net *net, u32 from, u32 to,
		    const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	const struct gpe_w_head *head = (const void *)buf->data;

	if (from == net->filter_arg && !to && head->type == GPE_PK_DATA)
		fate->copies = 0;
}

/* The member that has kept the state is waited for, however long it takes. */
static void gpe_rollcall__a_new_cluster_waits_for_the_holder(void **state)
{
	struct u_net *net = u_cluster(4);
	struct u_sock *a = sharer(net, 2, GPE_XFER_DONATE), *empty;

	(void)state;
	u_wait(net, is_told(a, GPE_XFER_INITIAL), 1000);
	u_kill(net, 1);
	u_kill(net, 3);
	u_wait(net, u_state_is(net, 0, GPE_ST_SUSPENDED), 5000);
	net->filter = held_up;
	net->filter_arg = 2;
	u_start(net, 1);
	empty = u_join(net, 1, "g");
	u_wait(net, u_one_view(net, 7), 5000);
	assert_int_equal(net->node[0].engine->ctx.ep.self, 0);
	u_run(net, 2 * GPE_XFER_GATHER_NS);
	net->filter = NULL;
	u_wait(net, told(empty), 5000);
	assert_true(is_told(empty, GPE_XFER_FROM_DONOR));
	u_free(net);
}

/* The same for a state from a disk, and each time that one has to begin. */
static void gpe_rollcall__a_join_is_under_way(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *empty, *a;
	u32 i;

	(void)state;
	for (i = 1; i < 3; i++) {
		net->saved_pos = (struct gpe_position){ 0 };
		empty = sharer(net, 0, GPE_XFER_DONATE);
		net->filter = held_up;
		net->filter_arg = i;
		net->saved_pos.position = 1;
		a = u_join(net, i, "g");
		u_run(net, 2 * GPE_XFER_GATHER_NS);
		net->filter = NULL;
		u_wait(net, told(empty), 5000);
		assert_true(is_told(empty, GPE_XFER_FROM_DONOR));
		u_leave(net, empty);
		u_leave(net, a);
		u_run(net, 1000 * U_MS);
	}
	u_free(net);
}

/* So many joins are under way that the answer has to wait for room behind them. */
static void gpe_rollcall__no_room_for_the_answer(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a = sharer(net, 1, GPE_XFER_DONATE);
	u32 i;

	(void)state;
	net->filter = held_up;
	net->filter_arg = 2;
	net->xfer_flags = 0;
	for (i = 0; i < GPE_WINDOW_CTL; i++)
		u_join(net, 2, "h");
	u_run(net, 2 * GPE_XFER_GATHER_NS);
	assert_true(net->node[2].engine->dir.rollcall.due);
	assert_null(told(a));
	net->filter = NULL;
	u_wait(net, is_told(a, GPE_XFER_INITIAL), 5000);
	u_free(net);
}

/* A node that dies before it has answered is waited for no longer. */
static void gpe_rollcall__a_node_dies(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a = sharer(net, 1, GPE_XFER_DONATE);

	(void)state;
	net->filter = held_up;
	net->filter_arg = 2;
	u_run(net, 2 * GPE_XFER_GATHER_NS);
	assert_null(told(a));
	u_kill(net, 2);
	u_wait(net, is_told(a, GPE_XFER_INITIAL), 5000);
	u_free(net);
}

/* A copy that has not ended leaves a member the state that it had before. */
static void gpe_locals_place__a_taker_keeps_its_state(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a = sharer(net, 1, GPE_XFER_DONATE), *b, *old;

	(void)state;
	u_wait(net, is_told(a, GPE_XFER_INITIAL), 1000);
	b = sharer(net, 2, GPE_XFER_DONATE);
	u_wait(net, is_told(b, GPE_XFER_FROM_DONOR), 1000);
	copied(net, b, GPE_XFER_COMPLETE);
	u_wait(net, b->local->xfer_state == GPE_LX_SYNCED, 1000);
	u_isolate(net, 2, true);
	u_wait(net, u_one_view(net, 3), 5000);
	u_isolate(net, 2, false);
	u_wait(net, u_recs(b, GPE_REC_XFER) == 2, 10000);
	assert_true(is_told(b, GPE_XFER_FROM_DONOR));
	u_kill(net, 1);
	u_kill(net, 0);
	u_start(net, 0);
	net->saved_pos.position = 1;
	old = u_join(net, 0, "g");
	u_wait(net, told(old), 10000);
	assert_true(is_told(old, GPE_XFER_FROM_DONOR));
	u_free(net);
}

/* A member is chosen to begin, and its node is cut off before it is told. */
static void gpe_locals_place__not_told_is_no_state(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a;

	(void)state;
	u_join(net, 1, "g");
	a = sharer(net, 0, GPE_XFER_DONATE);
	u_wait(net, a->local->xfer_state == GPE_LX_SYNCED, 1000);
	assert_null(told(a));
	u_isolate(net, 0, true);
	u_wait(net, u_one_view(net, 6), 5000);
	u_isolate(net, 0, false);
	u_wait(net, u_one_view(net, 7), 10000);
	assert_int_equal(a->local->saved_pos.vid.epoch, 0);
	u_free(net);
}

/* A node that comes later learns who has the state. */
static void gpe_snapshot_load__holders(void **state)
{
	struct u_net *net = u_new(3);
	struct u_sock *a, *b;

	(void)state;
	u_start(net, 0);
	u_start(net, 1);
	u_wait(net, u_one_view(net, 3), 5000);
	a = sharer(net, 1, GPE_XFER_DONATE);
	u_wait(net, is_told(a, GPE_XFER_INITIAL), 1000);
	u_start(net, 2);
	u_wait(net, u_one_view(net, 7), 5000);
	/* The newcomer chooses when the node that wrote the log is gone. */
	u_kill(net, 0);
	u_wait(net, u_one_view(net, 6), 5000);
	b = sharer(net, 2, GPE_XFER_DONATE);
	u_wait(net, is_told(b, GPE_XFER_FROM_DONOR), 1000);
	assert_int_equal(told(b)->donor.port, a->port);
	u_free(net);
}

/* Changes from the network that name members which are not there. */
static void gpe_view_again__others_are_void(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = sharer(net, 0, GPE_XFER_DONATE);
	struct gpe_node *node = net->node[0].engine;
	struct gpe_log_entry log = { .op = GPE_OP_XFER,
				     .n = 2,
				     .ident_len = GPE_TOKEN_LEN };
	struct gpe_group *grp;

	(void)state;
	u_wait(net, is_told(a, GPE_XFER_INITIAL), 1000);
	grp = gpe_group_by_name(&node->ctx, "g");
	log.gid = grp->gid;
	log.range[0].port = a->port;
	log.range[0].reason = GPE_XFER_REASON(GPE_XFER_FROM_DONOR, 1);
	log.range[1].port = 77;
	node->ctx.out = net->node[0].out;
	assert_true(gpe_log_write(node, &log));
	node->ctx.out = NULL;
	u_run(net, 100 * U_MS);
	assert_int_equal(u_recs(a, GPE_REC_XFER), 1);
	u_free(net);
}

static void gpe_host_of__each_node(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_node *node = net->node[0].engine;
	struct gpe_addr addr;
	u32 i;

	(void)state;
	for (i = 0; i < 2; i++) {
		struct gpe_event ev = { .type = GPE_EV_CONFIG };

		ev.config.cfg = *gpe_settings(net->node[i].engine);
		strcpy(ev.config.cfg.host, i ? "bob" : "ann");
		ev.config.wall_ns = 1700000000ULL * 1000 * U_MS + net->now;
		u_event(net, i, &ev);
		assert_int_equal(ev.config.ret, 0);
	}
	u_run(net, 1000 * U_MS);
	assert_string_equal(gpe_settings(node)->host, "ann");
	gpe_self(node, &addr);
	assert_string_equal(gpe_host_of(node, addr.node, addr.inc), "ann");
	gpe_self(net->node[1].engine, &addr);
	assert_string_equal(gpe_host_of(node, addr.node, addr.inc), "bob");
	assert_string_equal(gpe_host_of(node, addr.node, 7), "");
	u_free(net);
}

static bool fact(const struct u_sock *s, u32 which)
{
	return gpe_xfer_status(s->node->engine, s->local, which);
}

static void gpe_donor_free__takers_wait_their_turn(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a = sharer(net, 1, GPE_XFER_DONATE), *b, *last;
	u32 i;

	(void)state;
	u_wait(net, is_told(a, GPE_XFER_INITIAL), 1000);
	for (i = 0; i < GPE_RECIPIENTS_DEFAULT; i++) {
		b = sharer(net, 1 + i % 2, GPE_XFER_RECEIVE);
		u_wait(net, is_told(b, GPE_XFER_FROM_DONOR), 1000);
	}
	last = sharer(net, 0, GPE_XFER_RECEIVE);
	u_wait(net, gpe_counters(net->node[0].engine)[GPE_CNT_STATE_QUEUED],
	       1000);
	assert_null(told(last));
	assert_true(fact(a, GPE_XFER_NODE_ACTIVE));
	assert_false(fact(last, GPE_XFER_NODE_ACTIVE));
	copied(net, b, GPE_XFER_LOST);
	u_wait(net, is_told(last, GPE_XFER_FROM_DONOR), 1000);
	u_free(net);
}

static void gpe_may_discard__one_of_two_keeps_the_state(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = sharer(net, 0, GPE_XFER_DONATE), *b;
	struct gpe_group_info info;

	(void)state;
	u_wait(net, is_told(a, GPE_XFER_INITIAL), 1000);
	b = sharer(net, 1, GPE_XFER_DONATE);
	u_wait(net, is_told(b, GPE_XFER_FROM_DONOR), 1000);
	assert_true(fact(a, GPE_XFER_IS_DONATING));
	assert_false(fact(a, GPE_XFER_HAS_OTHER_DONOR));
	copied(net, b, GPE_XFER_COMPLETE);
	u_wait(net, b->local->xfer_state == GPE_LX_SYNCED, 1000);
	copied(net, b, GPE_XFER_DISCARD);
	copied(net, a, GPE_XFER_DISCARD);
	u_run(net, 100 * U_MS);
	assert_int_equal(fact(a, GPE_XFER_IS_DISCARDED) +
				 fact(b, GPE_XFER_IS_DISCARDED),
			 1);
	if (fact(b, GPE_XFER_IS_DISCARDED))
		swap(a, b);
	assert_int_equal(gpe_group_find(b->node->engine, "g", &info), 0);
	assert_int_equal(info.state_lost, a->node->cfg.id);
	/* The state that it has given up cannot come back. */
	copied(net, a, GPE_XFER_COMPLETE);
	assert_false(fact(a, GPE_XFER_HAS_STATE));
	copied(net, a, GPE_XFER_RETRY);
	u_wait(net, stands(net, 0, a), 1000);
	assert_int_equal(told(a)->donor.node, b->node->cfg.id);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			gpe_xfer_req__the_first_begins_and_others_take),
		cmocka_unit_test(gpe_donor_free__takers_wait_their_turn),
		cmocka_unit_test(gpe_may_discard__one_of_two_keeps_the_state),
		cmocka_unit_test(gpe_xfer_apply_entry__applied_again),
		cmocka_unit_test(gpe_xfer_req__nobody_can_give),
		cmocka_unit_test(gpe_xfer_most_recent__has_kept_most),
		cmocka_unit_test(
			gpe_rollcall__a_new_cluster_waits_for_the_holder),
		cmocka_unit_test(gpe_rollcall__a_join_is_under_way),
		cmocka_unit_test(gpe_rollcall__no_room_for_the_answer),
		cmocka_unit_test(gpe_rollcall__a_node_dies),
		cmocka_unit_test(gpe_locals_place__a_taker_keeps_its_state),
		cmocka_unit_test(gpe_locals_place__not_told_is_no_state),
		cmocka_unit_test(gpe_snapshot_load__holders),
		cmocka_unit_test(gpe_view_again__others_are_void),
		cmocka_unit_test(gpe_host_of__each_node),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
