// SPDX-License-Identifier: GPL-2.0
/* The bootstrap of a group's state: when it waits, whom it chooses, and conflicts. */
#include "lib/replica.h"
#include "directory/overflow.h"

static struct gpe_group_info group_at(const struct u_net *net, u32 i)
{
	struct gpe_group_info info;

	assert_int_equal(gpe_group_find(net->node[i].host.engine, "g", &info),
			 0);
	return info;
}

static void await(struct u_net *net, const struct u_sock *s, u8 kind)
{
	u_wait(net, last_xfer_is(s, kind), 20000);
}

static struct u_sock *founder(struct u_net *net, u32 i)
{
	struct u_sock *s = join_replica(net, i, GPE_XFER_DONATE);

	await(net, s, GPE_XFER_INITIAL);
	return s;
}

static void sync_up(struct u_net *net, struct u_sock *s)
{
	await(net, s, GPE_XFER_FROM_DONOR);
	assert_int_equal(xfer_result(net, s, GPE_XFER_COMPLETE), 0);
	u_wait(net, s->base.local->xfer_state == GPE_LX_SYNCED, 1000);
}

/* Send a safe message, and wait until its sender has read it. */
static void update(struct u_net *net, struct u_sock *s)
{
	u32 n = u_msgs(s);

	u_push(net, s, GPE_SAFE, 8, n);
	u_wait(net, u_msgs(s) > n, 1000);
}

static void cut_off(struct u_net *net, u32 i, u32 rest)
{
	u_isolate(net, i, true);
	u_wait(net, u_one_view(net, rest), 5000);
}

static int set_options(struct u_net *net, struct u_sock *s, u8 flags)
{
	struct gpe_event ev = { .type = GPE_EV_XFER };

	ev.xfer.handle = &s->base.local;
	ev.xfer.result = GPE_XFER_OPTIONS;
	ev.xfer.flags = flags;
	u_event(net, s->node->index, &ev);
	return ev.xfer.ret;
}

static int forget(struct u_net *net, u32 i)
{
	struct gpe_event ev = { .type = GPE_EV_FORGET };

	u_event(net, i, &ev);
	return ev.forget_ret;
}

/* Cut off node 2 with the only state, and return a new donor that waits for it. */
static struct u_sock *orphaned(struct u_net *net, struct u_sock **away)
{
	struct u_sock *s;

	*away = founder(net, 2);
	update(net, *away);
	cut_off(net, 2, 3);
	s = join_replica(net, 1, GPE_XFER_DONATE);
	await(net, s, GPE_XFER_WAIT);
	return s;
}

static void gpe_bootstrap_choose__new_group_needs_no_absent_node(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a;

	(void)state;
	u_run(net, 20 * U_MS);
	cut_off(net, 2, 3);
	a = join_replica(net, 1, GPE_XFER_DONATE);
	u_wait(net, last_xfer_is(a, GPE_XFER_INITIAL), 20);
	assert_int_equal(set_options(net, a, GPE_XFER_RESET), -EBUSY);
	u_free(net);
}

static void gpe_absent_add__group_waits_for_the_node(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a, *b = orphaned(net, &a);

	(void)state;
	assert_int_equal(group_at(net, 0).awaited, a->node->cfg.id);
	assert_int_equal(u_send(net, b, GPE_SAFE, 8, 1), -EAGAIN);
	u_isolate(net, 2, false);
	await(net, a, GPE_XFER_KEEP);
	assert_false(last_xfer(a)->forced);
	sync_up(net, b);
	update(net, b);
	u_free(net);
}

/* The simulator must hash as the kernel does. This is the example of the paper. */
static void siphash__known_value(void **state)
{
	const siphash_key_t key = { { 0x0706050403020100,
				      0x0f0e0d0c0b0a0908 } };
	const u8 data[] = { 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14 };

	(void)state;
	assert_int_equal(siphash(data, sizeof(data), &key), 0xa129ca6149be45e5);
}

/* Add a donor of @name on node @i, and return the kind of its first state event. */
static u8 first_event(struct u_net *net, u32 i, const char *name)
{
	struct u_sock *s;

	net->xfer_flags = GPE_XFER_DONATE;
	s = u_join(net, i, name);
	u_wait(net, last_xfer(s), 20000);
	return last_xfer(s)->kind;
}

/* These names have the same FNV-1a hash of 32 bits. */
static void gpe_name_hash__no_easy_collision(void **state)
{
	struct u_net *net = u_cluster(3);

	(void)state;
	first_event(net, 2, "costarring");
	cut_off(net, 2, 3);
	assert_int_equal(first_event(net, 1, "liquid"), GPE_XFER_INITIAL);
	u_free(net);
}

/* Found more groups on node @i than there are records, as under an access rule. */
static void found_many(struct u_net *net, u32 i)
{
	char name[16];
	u32 k;

	net->cred = (struct gpe_cred){ .grant = GPE_ROLE_OWNER, .reserved = true };
	for (k = 0; k <= GPE_ABSENT_MAX; k++) {
		snprintf(name, sizeof(name), "other%u", k);
		first_event(net, i, name);
	}
}

/* The user of node i has the number i. */
static void gpe_absent_add__overflow_spares_other_groups(void **state)
{
	struct u_net *net = u_cluster(5);
	struct u_sock *root = founder(net, 0);

	(void)state;
	found_many(net, 4);
	cut_off(net, 4, 15);
	assert_int_equal(first_event(net, 0, "other0"), GPE_XFER_WAIT);
	assert_int_equal(first_event(net, 0, "other512"), GPE_XFER_WAIT);
	assert_int_equal(first_event(net, 0, "new"), GPE_XFER_INITIAL);
	assert_int_equal(first_event(net, 1, "newer"), GPE_XFER_INITIAL);

	/* Root's donor still gets a record, so its group waits only for that node. */
	cut_off(net, 0, 14);
	await(net, join_replica(net, 1, GPE_XFER_DONATE), GPE_XFER_WAIT);
	assert_int_equal(group_at(net, 1).awaited, root->node->cfg.id);
	u_free(net);
}

static void gpe_snapshot_load__overflow_of_donors(void **state)
{
	struct u_net *net = u_cluster(5);
	struct u_sock *last;

	(void)state;
	found_many(net, 4);
	last = founder(net, 4);
	update(net, last);
	cut_off(net, 4, 15);
	u_kill(net, 3);
	u_wait(net, u_one_view(net, 7), 5000);
	u_start(net, 3);
	u_wait(net, u_one_view(net, 15), 10000);

	await(net, join_replica(net, 3, GPE_XFER_DONATE), GPE_XFER_WAIT);
	assert_int_equal(group_at(net, 3).awaited, GPE_ANY_NODE);
	assert_int_equal(first_event(net, 3, "new"), GPE_XFER_INITIAL);

	u_isolate(net, 4, false);
	await(net, last, GPE_XFER_KEEP);
	u_wait(net, !gpe_absent_any(&net->node[3].host.engine->dir.absent), 1000);
	u_free(net);
}

/* Return 0 if the user of node @i can create the group @name, or else the error. */
static int create(struct u_net *net, u32 i, const char *name)
{
	struct u_sock *s = u_join(net, i, name);

	u_wait(net, s->base.attached || !s->base.bound, 2000);
	return s->base.bound ? 0 : s->error;
}

static void gpe_overflow_allows__users_cannot_fill_the_set(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_node *coordinator = net->node[u_at_rank(net, 0)].host.engine;
	struct gpe_overflow *set = &coordinator->dir.absent.overflow;
	u64 hash = 1;

	(void)state;
	u_run(net, 20 * U_MS);
	while (set->n < GPE_CLUSTER_GROUPS_MAX / 8 * 6)
		assert_true(gpe_overflow_add(set, hash++, GPE_FOREVER));
	assert_int_equal(create(net, 1, "a"), -ENOSPC);

	net->cred = (struct gpe_cred){ .grant = GPE_ROLE_OWNER, .reserved = true };
	assert_int_equal(create(net, 1, "b"), 0);
	while (set->n < GPE_CLUSTER_GROUPS_MAX / 8 * 7)
		assert_true(gpe_overflow_add(set, hash++, GPE_FOREVER));
	assert_int_equal(create(net, 1, "c"), -ENOSPC);

	while (set->n < GPE_OVERFLOW_MAX)
		assert_true(gpe_overflow_add(set, hash++, GPE_FOREVER));
	assert_int_equal(first_event(net, 0, "d"), GPE_XFER_INITIAL);
	assert_false(gpe_overflow_add(set, hash, GPE_FOREVER));
	assert_int_equal(first_event(net, 0, "e"), GPE_XFER_WAIT);
	u_free(net);
}

static void gpe_barrier_forget__returning_state_conflicts(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a, *b = orphaned(net, &a);

	(void)state;
	u_wait(net, u_state_is(net, 2, GPE_ST_SUSPENDED), 5000);
	assert_int_equal(forget(net, 2), -ENOLINK);
	assert_int_equal(forget(net, 1), 0);
	await(net, b, GPE_XFER_INITIAL);
	assert_int_equal(net->node[1].n_faults[GPE_FAULT_FORGOTTEN], 1);
	u_isolate(net, 2, false);
	await(net, a, GPE_XFER_CONFLICT);
	assert_int_equal(group_at(net, 2).conflict, a->node->cfg.id);
	update(net, b);
	assert_int_equal(set_options(net, a, GPE_XFER_RESET), 0);
	sync_up(net, a);
	assert_int_equal(group_at(net, 2).conflict, 0);
	u_free(net);
}

static void gpe_bootstrap_choose__force_and_existing(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a, *b = orphaned(net, &a);

	(void)state;
	set_options(net, b, GPE_XFER_FORCE | GPE_XFER_EXISTING);
	u_run(net, 100 * U_MS);
	assert_true(last_xfer_is(b, GPE_XFER_WAIT));
	set_options(net, b, GPE_XFER_FORCE);
	await(net, b, GPE_XFER_INITIAL);
	assert_true(last_xfer(b)->forced);
	u_free(net);
}

/* Drop DATA packets from node @filter_arg to node 0; heartbeats and ballots pass. */
static void drop_data(struct u_net *net, u32 from, u32 to,
		      const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	const struct gpe_w_head *head = (const void *)buf->data;

	if (from == net->filter_arg && !to && head->type == GPE_PK_DATA)
		fate->copies = 0;
}

/* Even a forced bootstrap waits for the members of the nodes that are present. */
static void gpe_barrier_request__waits_for_a_join_in_flight(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a, *b = orphaned(net, &a);

	(void)state;
	net->filter = drop_data;
	net->filter_arg = 2;
	u_isolate(net, 2, false);
	u_wait(net, u_one_view(net, 7), 10000);
	set_options(net, b, GPE_XFER_FORCE);
	assert_int_equal(forget(net, 1), 0);
	u_run(net, 300 * U_MS);
	assert_true(last_xfer_is(b, GPE_XFER_WAIT));
	net->filter = NULL;
	await(net, a, GPE_XFER_KEEP);
	u_free(net);
}

/* After a formation, a node that changes its id does not replace the absent one. */
static void gpe_barrier_result__votes_of_one_view(void **state)
{
	struct gpe_event ev = { .type = GPE_EV_CONFIG };
	struct u_net *net = u_new(3);
	struct gpe_node_info info;
	struct u_sock *a;

	(void)state;
	net->node[1].disk = 100;
	u_supply(net, NULL);
	u_start(net, 0);
	u_start(net, 1);
	u_wait(net, u_one_view(net, 3), 5000);
	a = join_replica(net, 0, GPE_XFER_DONATE);
	await(net, a, GPE_XFER_WAIT);
	net->node[1].cfg.id = 77;
	ev.config.cfg = *gpe_settings(net->node[1].host.engine);
	ev.config.cfg.id = 77;
	u_event(net, 1, &ev);
	u_run(net, 5000 * U_MS);
	gpe_node_info(net->node[0].host.engine, &info);
	assert_true(info.quorate && info.nodes[0].id + info.nodes[1].id == 78);
	assert_true(last_xfer_is(a, GPE_XFER_WAIT));
	u_start(net, 2);
	await(net, a, GPE_XFER_INITIAL);
	u_free(net);
}

/* A transfer that is not confirmed leaves the recipient's old version in force. */
static void gpe_version_freeze__recipient_keeps_its_version(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a = founder(net, 1), *b, *empty;

	(void)state;
	b = join_replica(net, 2, GPE_XFER_DONATE);
	sync_up(net, b);
	update(net, a);
	cut_off(net, 2, 3);
	u_isolate(net, 2, false);
	u_wait(net, u_recs(b, GPE_REC_XFER) == 2, 10000);
	u_kill(net, 1);
	u_crash(net, 0);
	u_start(net, 0);
	empty = u_join(net, 0, "g");
	await(net, empty, GPE_XFER_WAIT);
	u_start(net, 1);
	await(net, b, GPE_XFER_KEEP);
	sync_up(net, empty);
	u_free(net);
}

/* The node has formed another cluster, so it would not count the later messages. */
static void gpe_dir_xfer_result__late_confirmation_fails(void **state)
{
	struct gpe_event ev = { .type = GPE_EV_XFER };
	struct u_net *net = u_cluster(3);
	struct u_sock *b;

	(void)state;
	founder(net, 1);
	b = join_replica(net, 2, GPE_XFER_DONATE);
	await(net, b, GPE_XFER_FROM_DONOR);
	ev.xfer = (struct gpe_ev_xfer){ &b->base.local, last_xfer(b)->vid,
					.result = GPE_XFER_COMPLETE };
	u_kill(net, 1);
	u_crash(net, 0);
	u_start(net, 0);
	await(net, b, GPE_XFER_WAIT);
	u_event(net, 2, &ev);
	assert_int_equal(ev.xfer.ret, -ECONNRESET);
	u_free(net);
}

/* The coordinator chooses a version that its member has just given up. */
static void gpe_bootstrap_delivered__reset_crosses_the_choice(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a, *b = orphaned(net, &a);
	const struct gpe_node *coordinator = net->node[0].host.engine;
	u32 i;

	(void)state;
	u_isolate(net, 2, false);
	u_wait(net, group_at(net, 0).synced, 10000);
	assert_int_equal(coordinator->ctx.ep.self, 0);
	assert_int_equal(set_options(net, a, GPE_XFER_RESET), 0);
	u_wait(net, u_recs(a, GPE_REC_XFER) > 1 && last_xfer(b), 1000);
	u_run(net, 100 * U_MS);
	for (i = 0; i < a->n_recs; i++)
		assert_false(a->rec[i].type == GPE_REC_XFER &&
			     a->rec[i].xfer.kind == GPE_XFER_KEEP &&
			     a->rec[i].xfer.recipient.port);
	xfer_result(net, b, GPE_XFER_RETRY);
	await(net, b, GPE_XFER_INITIAL);
	u_free(net);
}

/* A node that joins later learns the absent donors from its snapshot. */
static void gpe_snapshot_load__absent_donors(void **state)
{
	struct u_net *net = u_cluster(5);
	struct u_sock *a = founder(net, 4);

	(void)state;
	cut_off(net, 4, 15);
	u_kill(net, 3);
	u_wait(net, u_one_view(net, 7), 5000);
	u_start(net, 3);
	u_wait(net, u_one_view(net, 15), 10000);
	await(net, join_replica(net, 3, GPE_XFER_DONATE), GPE_XFER_WAIT);
	assert_int_equal(group_at(net, 3).awaited, a->node->cfg.id);
	u_free(net);
}

/* Change the hint and the options of @s many times. Return the views that caused. */
static u32 views_by_updates(struct u_net *net, struct u_sock *s)
{
	struct gpe_event ev = { .type = GPE_EV_XFER };
	u32 before, i;

	u_run(net, 50 * U_MS);
	before = u_recs(s, GPE_REC_VIEW);
	for (i = 1; i <= 10; i++) {
		ev.xfer = (struct gpe_ev_xfer){ .handle = &s->base.local,
						.result = GPE_XFER_OPTIONS,
						.flags = i % 2 *
							 GPE_XFER_EXISTING,
						.hint = { i } };
		u_event(net, s->node->index, &ev);
		u_run(net, 10 * U_MS);
	}
	return u_recs(s, GPE_REC_VIEW) - before;
}

static void gpe_donor_request__updates_cause_no_view(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a, *b = orphaned(net, &a);
	u32 events = u_recs(b, GPE_REC_XFER);

	(void)state;
	assert_int_equal(views_by_updates(net, b), 0);
	/* A program that requests the state anew is notified again. */
	xfer_result(net, b, GPE_XFER_RETRY);
	u_wait(net, u_recs(b, GPE_REC_XFER) > events, 1000);
	assert_int_equal(forget(net, 1), 0);
	await(net, b, GPE_XFER_INITIAL);
	u_isolate(net, 2, false);
	await(net, a, GPE_XFER_CONFLICT);
	assert_int_equal(views_by_updates(net, a), 0);
	assert_int_equal(set_options(net, a, GPE_XFER_RESET), 0);
	sync_up(net, a);
	u_free(net);
}

/* Return two stopped nodes. The record of node 0 lists only itself, and admits others. */
static struct u_net *one_host_and_a_guest(void)
{
	struct u_net *net = u_new(2);

	net->node[0].stored = u_record_new(net, (u8[]){ 1, U_UNLISTED });
	net->node[0].stored->params[GPE_OLD].open = true;
	net->node[0].stored->params[GPE_NEW].open = true;
	return net;
}

/* The only host founds a state while a node without a vote is away with an older one. */
static void gpe_bootstrap_choose__one_host_is_a_cluster(void **state)
{
	struct u_net *net = one_host_and_a_guest();
	struct u_sock *newer, *older;

	(void)state;
	u_start(net, 0);
	u_start(net, 1);
	u_wait(net, u_one_view(net, 3), 10000);
	older = founder(net, 1);
	cut_off(net, 1, 1);
	newer = founder(net, 0);
	update(net, newer);

	/* Both nodes rejoin, so the group has to choose between the two states. */
	u_bearers(net, 0, 0);
	u_isolate(net, 1, false);
	u_bearers(net, 0, 1);
	await(net, newer, GPE_XFER_KEEP);
	sync_up(net, older);
	u_free(net);
}

/* A standalone node grows. The new node has not seen the update, but its state has. */
static void gpe_version_follow__state_of_a_former_singleton(void **state)
{
	struct u_net *net = one_host_and_a_guest();
	struct u_sock *a, *b;

	(void)state;
	u_start_alone(net, 0);
	u_standalone(net, 0);
	u_wait(net, u_one_view(net, 1), 60000);
	a = founder(net, 0);
	update(net, a);
	assert_true(a->base.local->version->standalone);
	u_configure(net, 0);
	u_start(net, 1);
	u_wait(net, u_one_view(net, 3), 10000);
	b = join_replica(net, 1, GPE_XFER_RECEIVE);
	sync_up(net, b);

	/* Both versions must now outrank any that a standalone node founds. */
	assert_false(a->base.local->version->standalone);
	assert_false(b->base.local->version->standalone);

	u_leave(net, a);
	founder(net, 0);
	await(net, b, GPE_XFER_CONFLICT);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			gpe_bootstrap_choose__new_group_needs_no_absent_node),
		cmocka_unit_test(gpe_absent_add__group_waits_for_the_node),
		cmocka_unit_test(siphash__known_value),
		cmocka_unit_test(gpe_name_hash__no_easy_collision),
		cmocka_unit_test(gpe_absent_add__overflow_spares_other_groups),
		cmocka_unit_test(gpe_snapshot_load__overflow_of_donors),
		cmocka_unit_test(gpe_overflow_allows__users_cannot_fill_the_set),
		cmocka_unit_test(gpe_barrier_forget__returning_state_conflicts),
		cmocka_unit_test(gpe_bootstrap_choose__force_and_existing),
		cmocka_unit_test(
			gpe_barrier_request__waits_for_a_join_in_flight),
		cmocka_unit_test(gpe_barrier_result__votes_of_one_view),
		cmocka_unit_test(
			gpe_version_freeze__recipient_keeps_its_version),
		cmocka_unit_test(gpe_dir_xfer_result__late_confirmation_fails),
		cmocka_unit_test(
			gpe_bootstrap_delivered__reset_crosses_the_choice),
		cmocka_unit_test(gpe_snapshot_load__absent_donors),
		cmocka_unit_test(gpe_donor_request__updates_cause_no_view),
		cmocka_unit_test(gpe_bootstrap_choose__one_host_is_a_cluster),
		cmocka_unit_test(
			gpe_version_follow__state_of_a_former_singleton),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
