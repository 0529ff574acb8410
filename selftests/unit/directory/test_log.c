// SPDX-License-Identifier: GPL-2.0
/* The directory log: applying entries, and batching requests into entries. */
#include "lib/packets.h"

/* ---- applying entries ---- */

/* Set up a joining node that replays the log of a two-node epoch. */
static void two_nodes(void)
{
	w_setup(NULL);
	w_node->ctx.ep.epoch = 5;
	w_node->ctx.ep.n = 2;
	w_node->ctx.ep.nodes[0] =
		(struct gpe_epoch_node){ .id = 10, .inc = 100 };
	w_node->ctx.ep.nodes[1] =
		(struct gpe_epoch_node){ .id = 11, .inc = 101 };
}

static void done(void)
{
	gpe_node_free(w_node);
}

struct range {
	u32 port;
	u8 rank;
	u8 extra;
};

/*
 * Apply entry @k to group 7, which is created if @name is not empty. Return the
 * resulting number of members.
 */
static u32 apply_entry(u64 k, u8 op, const char *name,
		       const struct range *ranges, u32 n)
{
	u8 p[GPE_INLINE_MAX] = { op, strlen(name), n };
	struct gpe_group *grp;
	u8 *at = p + GPE_LEN(log);
	u64 was = k - 1;

	put_unaligned_be64(k, p + 4);
	put_unaligned_be64(7, p + 12);
	if (*name) {
		memcpy(at + GPE_LEN(props), name, strlen(name));
		at += GPE_LEN(props) + strlen(name);
	}
	for (; n; n--, ranges++, at += GPE_LEN(port_range)) {
		put_unaligned_be32(ranges->port, at);
		put_unaligned_be16(ranges->rank, at + 4);
		at[6] = ranges->extra;
		at[8] = op == GPE_OP_LEAVE ? GPE_REASON_LEAVE :
			op == GPE_OP_PERM  ? GPE_PERM_UID :
					     0;
	}
	assert_int_equal(gpe_log_replay(w_node, p, at - p, &was), 0);
	assert_true(was == k);
	grp = gpe_group_by_id(&w_node->ctx, 7);
	return grp ? grp->latest->n : 0;
}

static const struct gpe_view *latest(void)
{
	return gpe_group_by_id(&w_node->ctx, 7)->latest;
}

/* A joining node replays an owner change that follows its snapshot. */
static void gpe_log_replay__owner(void **state)
{
	static const struct range ranges = { 5, 0, 0 };

	(void)state;
	two_nodes();
	assert_int_equal(apply_entry(1, GPE_OP_PERM, "g", &ranges, 1), 0);
	assert_int_equal(apply_entry(2, GPE_OP_JOIN, "g", &ranges, 1), 1);
	gpe_group_by_id(&w_node->ctx, 7)->props.perm.uid = 4;
	assert_int_equal(apply_entry(3, GPE_OP_PERM, "g", &ranges, 1), 1);
	assert_int_equal(gpe_group_by_id(&w_node->ctx, 7)->props.perm.uid, 0);
	assert_int_equal(latest()->id.seq, 2);
	done();
}

static void gpe_view_with__several_at_once(void **state)
{
	static const struct range ranges[] = { { 5, 0, 2 }, { 5, 1, 0 } };
	static const struct range gone[] = { { 6, 0, 0 }, { 4, 1, 9 } };
	const struct gpe_view *v;

	(void)state;
	two_nodes();
	assert_int_equal(apply_entry(1, GPE_OP_JOIN, "g", ranges, 2), 4);
	v = latest();
	assert_int_equal(v->n_joined, 4);
	assert_int_equal(v->m[2].addr.port, 7);
	assert_int_equal(v->m[2].addr.node, 10);
	assert_true(v->m[3].addr.inc == 101);
	assert_true(v->id.epoch == 5 && v->id.seq == 1);
	/* Remaining members keep their order, and a leave of a non-member is ignored. */
	assert_int_equal(apply_entry(2, GPE_OP_LEAVE, "", gone, 2), 2);
	v = latest();
	assert_int_equal(v->n_left, 2);
	assert_int_equal(v->m[0].addr.port, 5);
	assert_int_equal(v->m[1].addr.port, 7);
	assert_int_equal(v->m[2].addr.port, 6);
	assert_int_equal(v->m[3].addr.node, 11);
	assert_int_equal(v->m[3].change, 2);
	assert_int_equal(v->m[3].reason, GPE_REASON_LEAVE);
	done();
}

/* Invalid port ranges are ignored, and the rest of the entry is applied. */
static void gpe_log_validate_joins__invalid_ranges(void **state)
{
	static const struct range first[] = { { 5, 0, 2 } };
	static const struct range bad[] = {
		{ 7, 0, 3 }, /* its first port is a member already */
		{ 20, 1, 1 }, { 21, 1, 1 }, /* overlaps the previous range */
		{ 30, 2, 0 }, /* rank outside the epoch */
		{ 40, 0, 0 },
	};
	struct range many = { 1000, 0, 255 };
	u32 i, n;

	(void)state;
	two_nodes();
	/* Only an entry with a name creates a group. */
	assert_int_equal(apply_entry(1, GPE_OP_JOIN, "", first, 1), 0);
	assert_int_equal(apply_entry(2, GPE_OP_JOIN, "g", first, 1), 3);
	n = apply_entry(3, GPE_OP_JOIN, "", bad, 5);
	assert_int_equal(n, 6);
	assert_int_equal(latest()->m[3].addr.port, 20);
	assert_int_equal(latest()->m[5].addr.port, 40);
	assert_int_equal(apply_entry(4, GPE_OP_JOIN, "", bad + 3, 1), n);
	assert_true(latest()->id.seq == 3);
	/* The member limit is enforced. */
	for (i = 0; i < 20; i++, many.port += 256)
		n = apply_entry(5 + i, GPE_OP_JOIN, "", &many, 1);
	assert_int_equal(n, 6 + 15 * 256);
	done();
}

static void gpe_view_without__last_members_leave_together(void **state)
{
	static const struct range ranges[] = { { 5, 0, 2 }, { 5, 1, 0 } };

	(void)state;
	two_nodes();
	assert_int_equal(apply_entry(1, GPE_OP_JOIN, "g", ranges, 2), 4);
	assert_int_equal(apply_entry(2, GPE_OP_LEAVE, "", ranges, 2), 0);
	assert_int_equal(w_node->ctx.groups.n, 0);
	done();
}

/* ---- batching in large groups ---- */

enum { N_SOCKS = 1000, EACH_NS = 5000 };

static struct u_sock *socks[GPE_MEMBERS_MAX];

/* Join @n sockets on node @i at the pace of a real application. */
static void join_all(struct u_net *net, u32 i, u32 n)
{
	u32 k;

	for (k = 0; k < n; k++) {
		socks[k] = u_join(net, i, "g");
		u_run(net, EACH_NS);
	}
	u_wait(net, socks[n - 1]->base.attached, 1000);
	u_run(net, 100 * U_MS);
}

static void leave_all(struct u_net *net, u32 n, u32 step)
{
	u32 i, k;

	for (i = 0; i < step; i++)
		for (k = i; k < n; k += step) {
			u_leave(net, socks[k]);
			u_run(net, EACH_NS);
		}
	for (k = 0; k < n; k++)
		u_wait(net, !socks[k]->base.bound, 1000);
}

/* Return the number of log entries, which equals the number of views. */
static u64 views(const struct u_net *net)
{
	return net->node[0].host.engine->ctx.last_index;
}

static void gpe_batches_output__mass_changes_share_views(void **state)
{
	struct u_net *net = u_new(1);
	u64 was;

	(void)state;
	net->quiet = true;
	u_start_alone(net, 0);
	join_all(net, 0, N_SOCKS);
	assert_in_range(views(net), 64, 64 + 40);
	was = views(net);
	leave_all(net, N_SOCKS, 1);
	assert_in_range(views(net) - was, 1, 64 + 40);
	assert_int_equal(net->node[0].host.engine->ctx.groups.n, 0);
	/* Non-adjacent ports need more ranges, but leaves are still batched. */
	join_all(net, 0, N_SOCKS);
	was = views(net);
	leave_all(net, N_SOCKS, 7);
	assert_in_range(views(net) - was, 1, N_SOCKS / 4);
	u_free(net);
}

/* An isolated join or leave is not delayed, however large the group is. */
static void gpe_batches_output__single_change_is_not_delayed(void **state)
{
	struct u_net *net = u_new(1);
	struct u_sock *s;
	u64 was;

	(void)state;
	net->quiet = true;
	u_start_alone(net, 0);
	join_all(net, 0, N_SOCKS);
	was = net->now;
	s = u_join(net, 0, "g");
	assert_true(s->base.attached);
	u_run(net, 10 * U_MS);
	u_leave(net, s);
	assert_false(s->base.bound);
	assert_true(net->now == was + 10 * U_MS);
	/* Small groups are not subject to the rate limit. */
	s = u_join(net, 0, "other");
	assert_true(s->base.attached);
	u_free(net);
}

/* A member that leaves while its join is batched appears in one view, then leaves. */
static void gpe_batch_write__joins_go_first(void **state)
{
	struct u_net *net = u_new(1);
	struct u_sock *s;
	u32 i;

	(void)state;
	net->quiet = true;
	u_start_alone(net, 0);
	join_all(net, 0, N_SOCKS);
	for (i = 0; i < 100; i++) {
		s = u_join(net, 0, "g");
		u_leave(net, s);
	}
	u_wait(net, !s->base.bound, 100);
	assert_int_equal(s->error, 0);
	s = u_join(net, 0, "g");
	u_wait(net, s->base.attached, 100);
	u_free(net);
}

/* A group name is reused before all members of the dead group are gone. */
static void gpe_gone_output__name_is_used_again(void **state)
{
	struct u_net *net = u_new(1);
	struct u_sock *s;
	u32 i;

	(void)state;
	net->quiet = true;
	u_start_alone(net, 0);
	join_all(net, 0, 200);
	net->node[0].defer_steps = true;
	for (i = 0; i < 200; i++)
		u_leave(net, socks[i]);
	u_wait(net,
	       !net->node[0].host.engine->ctx.groups.n ||
		       RB_EMPTY_ROOT(
			       &net->node[0].host.engine->ctx.groups.by_name),
	       100);
	assert_true(socks[199]->base.bound);
	s = u_join(net, 0, "g");
	assert_false(s->base.attached);
	u_wait(net, s->base.attached, 100);
	u_free(net);
}

/* Members bound before the first epoch all send requests at once, over several steps. */
static void gpe_dir_output__mass_join_at_epoch_start(void **state)
{
	struct u_net *net = u_new(2);
	u32 i;

	(void)state;
	net->quiet = true;
	u_start(net, 0);
	u_run(net, 500 * U_MS);
	for (i = 0; i < N_SOCKS; i++)
		socks[i] = u_join(net, 0, "g");
	u_start(net, 1);
	for (i = 0; i < N_SOCKS; i++)
		u_wait(net, socks[i]->base.attached, 5000);
	assert_in_range(views(net), 2, 20);
	u_free(net);
}

/* In a full group, each leave frees a slot for a join at once. */
static void gpe_dir_handle_request__full_group(void **state)
{
	struct u_net *net = u_new(1);
	struct u_sock *s;
	u32 i;

	(void)state;
	net->quiet = true;
	u_start_alone(net, 0);
	join_all(net, 0, GPE_MEMBERS_MAX);
	for (i = 0; i < 20; i++) {
		u_leave(net, socks[i]);
		s = u_join(net, 0, "g");
		u_wait(net, s->base.attached, 100);
	}
	s = u_join(net, 0, "g");
	u_wait(net, !s->base.bound, 100);
	assert_int_equal(s->error, -ENOSPC);
	u_free(net);
}

/* Mass joins and leaves on three nodes; u_check() verifies the deliveries. */
static void gpe_batches_output__mass_changes_on_all_nodes(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *s[3][60], *stays = u_member(net, 1, "g");
	u64 was = views(net);
	u32 i, k;

	(void)state;
	for (k = 0; k < 60; k++)
		for (i = 0; i < 3; i++)
			s[i][k] = u_join(net, i, "g");
	u_wait(net, u_members(stays) == 181, 1000);
	assert_in_range(views(net) - was, 1, 90);
	was = views(net);
	for (k = 0; k < 60; k++)
		for (i = 0; i < 3; i++) {
			if (k % 10 == 0)
				u_push(net, s[i][k], GPE_TOTAL, 50,
				       k * 3 + i + 1);
			u_leave(net, s[i][k]);
		}
	u_wait(net, u_members(stays) == 1, 1000);
	assert_in_range(views(net) - was, 1, 90);
	for (k = 0; k < 60; k += 10)
		for (i = 0; i < 3; i++)
			assert_true(u_got(stays, k * 3 + i + 1));
	u_check(net);
	u_free(net);
}

/*
 * With one process per socket, identities fill the entries sooner. Each member
 * must keep its own identity, also at a node that joins later.
 */
static void gpe_view_add_range__identities(void **state)
{
	struct u_net *net = u_new(3);
	const struct gpe_view *v;
	struct u_sock *s;
	u64 was;
	u32 i, k;

	(void)state;
	net->own_process = true;
	u_supply(net, NULL);
	u_start(net, 0);
	u_start(net, 1);
	u_wait(net, u_one_view(net, 3), 5000);
	s = u_member(net, 0, "g");
	was = views(net);
	for (k = 0; k < 50; k++)
		for (i = 0; i < 2; i++)
			u_join(net, i, "g");
	u_wait(net, u_members(s) == 101, 1000);
	assert_in_range(views(net) - was, 12, 90);
	u_start(net, 2);
	u_wait(net, u_one_view(net, 7), 5000);
	s = u_member(net, 2, "g");
	u_wait(net, u_members(s) == 102, 1000);
	for (i = 0; i < 3; i++) {
		v = gpe_group_by_name(&net->node[i].host.engine->ctx, "g")
			    ->latest;
		for (k = 0; k < v->n; k++) {
			assert_int_equal(v->m[k].ident->pid, v->m[k].addr.port);
			assert_int_equal(v->m[k].ident->uid + 1,
					 v->m[k].addr.node);
			assert_int_equal(strlen(v->m[k].ident->label),
					 v->m[k].addr.port % 5);
		}
	}
	u_check(net);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_log_replay__owner),
		cmocka_unit_test(gpe_view_with__several_at_once),
		cmocka_unit_test(gpe_log_validate_joins__invalid_ranges),
		cmocka_unit_test(gpe_view_without__last_members_leave_together),
		cmocka_unit_test(gpe_view_add_range__identities),
		cmocka_unit_test(gpe_batches_output__mass_changes_share_views),
		cmocka_unit_test(
			gpe_batches_output__single_change_is_not_delayed),
		cmocka_unit_test(gpe_batch_write__joins_go_first),
		cmocka_unit_test(gpe_gone_output__name_is_used_again),
		cmocka_unit_test(gpe_dir_output__mass_join_at_epoch_start),
		cmocka_unit_test(gpe_dir_handle_request__full_group),
		cmocka_unit_test(gpe_batches_output__mass_changes_on_all_nodes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
