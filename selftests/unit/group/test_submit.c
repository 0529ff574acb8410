// SPDX-License-Identifier: GPL-2.0
/* The send path: unicast, destination lists, anycast, and every error that it returns. */
#include "lib/cluster.h"
#include "group/xfer.h"

static struct u_sock *a, *b;

static struct u_net *pair(const struct gpe_props *props)
{
	struct u_net *net = u_cluster(2);

	u_try_join(net, 0, "g", props, 0, &a);
	u_wait(net, a->base.attached, 1000);
	b = u_member(net, 1, "g");
	u_wait(net, u_members(a) == 2, 1000);
	u_run(net, 100 * U_MS);
	return net;
}

static void gpe_submit_check__sizes(void **state)
{
	struct gpe_props props = { .msg_max = 5000 };
	struct u_net *net = pair(&props);

	(void)state;
	assert_int_equal(u_send(net, a, GPE_FIFO, 5001, 1), -EMSGSIZE);
	assert_int_equal(u_send(net, a, GPE_FIFO, 5000, 1), 0);
	assert_int_equal(u_send(net, a, GPE_FIFO, 0, 2), 0);
	u_wait(net, u_msgs(b) == 2, 1000);
	u_free(net);
	net = pair(NULL);
	assert_int_equal(u_send(net, a, GPE_FIFO, GPE_MSG_MAX + 1, 1),
			 -EMSGSIZE);
	u_push(net, a, GPE_FIFO, GPE_MSG_MAX, 1);
	u_free(net);
}

static void gpe_submit_check__levels(void **state)
{
	struct gpe_props props = { .orders = 1 << GPE_TOTAL };
	struct u_net *net = pair(&props);
	u32 level;

	(void)state;
	for (level = GPE_FIFO; level <= GPE_SAFE; level++)
		assert_int_equal(u_send(net, a, level, 1, 1),
				 level == GPE_TOTAL ? 0 : -EINVAL);
	u_free(net);
	net = pair(NULL);
	for (level = GPE_FIFO; level <= GPE_SAFE; level++)
		assert_int_equal(u_send(net, a, level, 1, level), 0);
	assert_int_equal(u_send(net, a, GPE_LEVEL_DEFAULT + 1, 1, 1), -EINVAL);
	assert_int_equal(u_send(net, a, 255, 1, 1), -EINVAL);
	assert_int_equal(u_send(net, a, 0, 1, 1), -EINVAL);
	u_wait(net, u_msgs(b) == 4, 1000);
	u_free(net);
}

static void gpe_submit_check__check_view(void **state)
{
	struct u_net *net = pair(NULL);
	struct gpe_vid now = u_last_view(a)->vid, old = now;
	struct u_sock *c;

	(void)state;
	old.seq--;
	assert_int_equal(u_send_in(net, a, &old), -ESTALE);
	assert_int_equal(u_send_in(net, a, &now), 0);
	assert_int_equal(gpe_vid_cmp(&a->vid, &now), 0);
	c = u_member(net, 1, "g");
	u_wait(net, u_members(a) == 3, 1000);
	assert_int_equal(u_send_in(net, a, &now), -ESTALE);
	now = u_last_view(c)->vid;
	assert_int_equal(u_send_in(net, a, &now), 0);
	u_free(net);
}

static void gpe_submit_dst__unicast(void **state)
{
	struct u_net *net = pair(NULL);
	struct gpe_addr to = u_addr(b);
	u32 i;

	(void)state;
	assert_int_equal(u_send_to(net, a, &to, 3000, 1), 0);
	u_wait(net, u_got(b, 1), 1000);
	assert_int_equal(u_msg(b, 0)->position, 0);
	assert_false(u_got(a, 1));
	/* A unicast to the sender itself. */
	assert_int_equal(u_send_to(net, b, &to, 10, 2), 0);
	u_wait(net, u_got(b, 2), 1000);
	to.port += 100;
	assert_int_equal(u_send_to(net, a, &to, 10, 3), -EHOSTUNREACH);
	to = u_addr(b);
	to.inc++;
	assert_int_equal(u_send_to(net, a, &to, 10, 3), -EHOSTUNREACH);
	to = u_addr(b);
	to.node = 77;
	assert_int_equal(u_send_to(net, a, &to, 10, 3), -EHOSTUNREACH);
	/* A stalled consumer applies backpressure to unicast senders. */
	to = u_addr(b);
	net->node[1].hold = true;
	for (i = 0; i < 10000; i++) {
		if (u_send_to(net, a, &to, 1000, 100 + i))
			break;
		u_run(net, U_MS);
	}
	assert_int_equal(a->block, GPE_BLOCK_CREDIT);
	u_read(net, 1, U32_MAX);
	u_wait(net, !u_send_to(net, a, &to, 1000, 100 + i), 1000);
	u_check(net);
	u_free(net);
}

/* Three member destinations, two of them on the same node, and a client. */
static struct u_sock *c, *d, *client;

static struct u_net *dsts_setup(struct gpe_addr *to)
{
	struct u_net *net = u_cluster(3);

	a = u_member(net, 0, "g");
	b = u_member(net, 1, "g");
	c = u_member(net, 1, "g");
	d = u_member(net, 0, "g");
	client = u_connect(net, 2, "g");
	u_wait(net, u_members(a) == 4 && client->base.attached, 2000);
	u_run(net, 100 * U_MS);
	to[0] = u_addr(b);
	to[1] = u_addr(c);
	to[2] = u_addr(d);
	to[3] = u_addr(client);
	return net;
}

/* Send to @n destinations, retrying after each wake-up. */
static void push_some(struct u_net *net, const struct gpe_addr *to, u32 n,
		      u32 len, u64 tag)
{
	u32 wakes = a->base.group->wakes;
	int ret;

	while ((ret = u_send_some(net, a, to, n, GPE_FIFO, len, tag))) {
		assert_int_equal(ret, -EAGAIN);
		u_wait(net, a->base.group->wakes != wakes, 2000);
		wakes = a->base.group->wakes;
	}
}

static void gpe_submit_dsts__reaches_only_destinations(void **state)
{
	struct gpe_addr to[4], more[4];
	struct u_net *net = dsts_setup(to);
	u32 level, i;

	(void)state;
	for (level = GPE_FIFO; level <= GPE_SAFE; level++)
		assert_int_equal(u_send_some(net, a, to, 4, level, 900,
					     level + 1), 0);
	/* A best-effort message may be reordered, so give it no tag. */
	assert_int_equal(u_send_some(net, a, to, 4, GPE_LOSSY, 900, U64_MAX), 0);
	/* These are in FIFO order with plain unicasts. */
	assert_int_equal(u_send_to(net, a, &to[1], 10, 7), 0);
	assert_int_equal(u_send_some(net, a, &to[1], 2, GPE_FIFO, 0, 8), 0);
	assert_int_equal(u_send_some(net, a, to, 1, GPE_TOTAL, 5000, 9), 0);
	u_run(net, 100 * U_MS);
	assert_int_equal(u_msgs(a), 0);
	assert_int_equal(u_msgs(b), 6);
	assert_int_equal(u_msgs(c), 7);
	assert_int_equal(u_msgs(d), 6);
	assert_int_equal(u_msgs(client), 5);
	assert_true(u_got(c, 7) && !u_got(b, 7) && u_got(b, 9) && !u_got(c, 9));
	assert_int_equal(u_msg(c, 6)->len, 0);
	assert_int_equal(u_msg(c, 6)->position, 0);
	/* If one destination is not a member, no copy is sent. */
	for (i = 0; i < 4; i++) {
		memcpy(more, to, sizeof(to));
		more[i].port += 100;
		assert_int_equal(u_send_some(net, a, more, 4, GPE_FIFO, 8, 10),
				 -EHOSTUNREACH);
		assert_int_equal(u_send_some(net, a, more, 4, GPE_LOSSY, 8, 10),
				 -EHOSTUNREACH);
	}
	assert_int_equal(u_send_some(net, a, to, 4, GPE_LOSSY,
				     GPE_LOSSY_MAX + 1, 10), -EMSGSIZE);
	/* The size limit applies to the sum of the copies for one node. */
	assert_int_equal(u_send_some(net, a, to, 2, GPE_FIFO,
				     GPE_MSG_MAX / 2 + 1, 10), -EMSGSIZE);
	u_run(net, 100 * U_MS);
	assert_int_equal(u_msgs(b) + u_msgs(c) + u_msgs(d) + u_msgs(client), 24);
	push_some(net, to + 1, 2, GPE_MSG_MAX, 11);
	u_wait(net, u_got(c, 11) && u_got(d, 11), 2000);
	push_some(net, to, 2, GPE_MSG_MAX / 2, 12);
	u_wait(net, u_got(b, 12) && u_got(c, 12), 2000);
	u_check(net);
	u_free(net);
}

/* While one destination has no credit, no copy is sent. */
static void gpe_submit_dsts__all_or_none(void **state)
{
	struct gpe_addr to[4];
	struct u_net *net = dsts_setup(to);
	int ret = 0;
	u32 i;

	(void)state;
	net->node[1].hold = true;
	for (i = 0; i < 10000 && !ret; i++) {
		ret = u_send_some(net, a, to, 4, GPE_FIFO, 1000, 1 + i);
		u_run(net, U_MS);
	}
	assert_int_equal(ret, -EAGAIN);
	assert_int_equal(a->block, GPE_BLOCK_CREDIT);
	assert_true(i > 10);
	assert_int_equal(u_msgs(d), i - 1);
	assert_int_equal(u_msgs(client), i - 1);
	u_read(net, 1, U32_MAX);
	net->node[1].hold = false;
	push_some(net, to, 4, 1000, 1 + i);
	u_run(net, 100 * U_MS);
	assert_int_equal(u_msgs(b), i);
	assert_int_equal(u_msgs(c), i);
	assert_int_equal(u_msgs(d), i);
	/* A client needs no credit, but the send window to its node fills up. */
	u_link(net, 0, 2, false);
	for (ret = 0; !ret; i++) {
		ret = u_send_some(net, a, to + 2, 2, GPE_FIFO, 10000, 2 + i);
		u_run(net, U_MS / 10);
	}
	assert_int_equal(ret, -EAGAIN);
	assert_int_equal(a->block, GPE_BLOCK_WINDOW);
	assert_int_equal(u_msgs(d), i - 1);
	u_link(net, 0, 2, true);
	u_wait(net, u_msgs(client) == i - 1, 2000);
	u_check(net);
	u_free(net);
}

/* The cell pool runs out before the last copy. */
static void gpe_submit_dsts__no_cell(void **state)
{
	struct gpe_addr to[4];
	struct u_net *net = dsts_setup(to);
	struct u_node *n = &net->node[0];
	u32 taken = 0, i;
	int ret = 0;

	(void)state;
	u_link(net, 0, 1, false);
	n->nomem_to = U64_MAX;
	n->nomem_cells = true;
	for (i = 0; i < 1000 && !ret; i++) {
		ret = u_send_some(net, a, to, 3, GPE_FIFO, 100, i + 1);
		taken += !ret;
	}
	assert_int_equal(ret, -ENOMEM);
	assert_true(taken > 5);
	n->nomem_to = 0;
	u_link(net, 0, 1, true);
	u_wait(net, u_msgs(b) == taken && u_msgs(c) == taken, 2000);
	assert_int_equal(u_msgs(d), taken);
	u_check(net);
	u_free(net);
}

static u32 queries(const struct u_sock *s)
{
	u32 i, n = 0;

	for (i = 0; i < u_msgs(s); i++)
		n += u_msg(s, i)->rpc == GPE_RPC_QUERY &&
		     u_msg(s, i)->query_id == 7;
	return n;
}

/* Anycast avoids a member that does not read, because other members have more credit. */
static void gpe_submit_anycast__most_credit(void **state)
{
	struct u_net *net = pair(NULL);
	struct u_sock *c;
	u64 tag;
	u32 i;

	(void)state;
	c = u_member(net, 0, "g");
	u_wait(net, u_members(a) == 3, 1000);
	assert_int_equal(u_query(net, a, false, 7, 10, 1000), 0);
	assert_int_equal(a->n_queried, 3);
	u_wait(net, queries(a) && queries(b) && queries(c), 1000);
	for (i = 0; i < 10; i++)
		assert_int_equal(u_query(net, a, true, 7, 20000, 2000 + i), 0);
	assert_int_equal(a->n_queried, 0);
	u_run(net, 100 * U_MS);
	assert_int_equal(queries(b) + queries(c), 12);
	net->node[1].hold = true;
	for (i = 0; i < 40; i++) {
		assert_int_equal(u_query(net, a, true, 7, 20000, i + 1), 0);
		u_run(net, 20 * U_MS);
	}
	assert_int_equal(queries(a), 1);
	assert_true(queries(c) > 30);
	/* Swap the roles of the two nodes. */
	u_read(net, 1, U32_MAX);
	net->node[1].hold = false;
	net->node[0].hold = true;
	i = queries(b);
	for (tag = 100; tag < 120; tag++) {
		assert_int_equal(u_query(net, a, true, 7, 20000, tag), 0);
		u_run(net, 20 * U_MS);
	}
	assert_true(queries(b) > i + 10);
	u_read(net, 0, U32_MAX);
	net->node[0].hold = false;
	u_leave(net, c);
	u_wait(net, u_members(a) == 2, 1000);
	/* A query that needs several fragments. */
	assert_int_equal(u_query(net, a, true, 7, 50000, 200), 0);
	u_wait(net, u_got(b, 200), 1000);
	u_leave(net, b);
	u_wait(net, u_members(a) == 1, 1000);
	assert_int_equal(u_query(net, a, true, 7, 1, 201), -EHOSTUNREACH);
	u_free(net);
}

/* Nodes that joined earlier have given more credit, but must not get more messages. */
static void gpe_submit_anycast__round_robin(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *s[3], *client;
	u32 i;

	(void)state;
	for (i = 0; i < 3; i++)
		s[i] = u_member(net, i, "g");
	client = u_connect(net, 0, "g");
	u_run(net, 100 * U_MS);
	for (i = 0; i < 3000; i++) {
		assert_int_equal(u_query(net, client, true, 7, 8, i + 1), 0);
		u_run(net, U_MS);
	}
	for (i = 0; i < 3; i++)
		assert_int_equal(queries(s[i]), 1000);
	u_free(net);
}

static void gpe_submit_anycast__fewest_outstanding(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_addr owed[3];
	struct u_sock *s[3];
	u32 i;

	(void)state;
	for (i = 0; i < 3; i++)
		s[i] = u_member(net, i, "g");
	u_run(net, 100 * U_MS);
	owed[0] = u_addr(s[1]);
	owed[1] = u_addr(s[2]);
	owed[2] = u_addr(s[1]);
	for (i = 1; i <= 4; i++) {
		assert_int_equal(u_anycast(net, s[0], owed, 3, 8, i), 0);
		u_wait(net, u_got(s[2], i), 1000);
	}

	/* Once that member's node lacks credit, the busier member is chosen. */
	net->node[2].hold = true;
	for (i = 100; i <= 200; i++) {
		assert_int_equal(u_anycast(net, s[0], owed, 3, 20000, i), 0);
		u_run(net, 20 * U_MS);
	}
	assert_true(u_got(s[1], 200));
	u_free(net);
}

/* If no member has ample credit, the member with the most credit is chosen. */
static void gpe_submit_anycast__credit_is_scarce(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *s[3];
	struct gpe_addr slow;
	u32 i;

	(void)state;
	for (i = 0; i < 3; i++)
		s[i] = u_member(net, i, "g");
	u_run(net, 100 * U_MS);
	net->node[2].hold = true;
	slow = u_addr(s[2]);
	assert_int_equal(u_send_to(net, s[0], &slow, 150000, 100), 0);
	for (i = 0; i < 6; i++) {
		u_run(net, 100 * U_MS);
		assert_int_equal(u_query(net, s[0], true, 7, 100000, i + 1), 0);
	}
	u_wait(net, queries(s[1]) == 6, 1000);
	u_free(net);
}

static void gpe_submit_anycast__unsynced_member_is_last_resort(void **state)
{
	struct u_net *net = pair(NULL);
	struct u_sock *c = u_member(net, 0, "g");
	struct gpe_addr near = u_addr(c);
	struct gpe_group *grp;

	(void)state;
	u_wait(net, u_members(a) == 3, 1000);
	grp = gpe_group_by_name(&net->node[0].host.engine->ctx, "g");
	gpe_replica_get(gpe_xfer_group_get(grp), &near);
	gpe_replica_find(grp->xfer, &near)->receiving = true;
	assert_int_equal(u_query(net, a, true, 7, 8, 1), 0);
	assert_int_equal(u_query(net, a, true, 7, 8, 2), 0);
	u_wait(net, u_got(b, 1) && u_got(b, 2), 1000);
	u_leave(net, b);
	u_wait(net, u_members(a) == 2, 1000);
	assert_int_equal(u_query(net, a, true, 7, 8, 3), 0);
	u_wait(net, u_got(c, 3), 1000);
	/* Without a transfer, it is not chosen at all. */
	gpe_replica_find(grp->xfer, &near)->receiving = false;
	assert_int_equal(u_query(net, a, true, 7, 8, 4), -EHOSTUNREACH);
	u_free(net);
}

/* A unicast whose receiver has left is dropped, and blocks no later message. */
static void gpe_dispatch_unicast__receiver_has_left(void **state)
{
	struct u_net *net = pair(NULL);
	struct u_sock *c = u_member(net, 1, "g");
	struct gpe_addr to = u_addr(c);
	u32 i;

	(void)state;
	u_wait(net, u_members(a) == 3, 1000);
	for (i = 0; i < 200; i++) {
		int ret = u_send_to(net, a, &to, 5000, i + 1);

		assert_true(!ret || ret == -EHOSTUNREACH || ret == -EAGAIN);
		if (i == 5)
			u_leave(net, c);
		u_run(net, U_MS / 10);
	}
	u_wait(net, !c->base.bound && u_members(a) == 2, 1000);
	for (i = 0; i < 100; i++)
		u_push(net, a, GPE_TOTAL, 5000, 1000 + i);
	u_wait(net, u_got(b, 1099), 5000);
	u_free(net);
}

static void gpe_submit_state__reasons_to_wait(void **state)
{
	struct u_net *net = pair(NULL);
	struct u_sock *c = u_join(net, 1, "g");
	u32 wakes = c->base.group->wakes;

	(void)state;
	assert_int_equal(u_send(net, c, GPE_FIFO, 1, 1), -EAGAIN);
	assert_int_equal(c->block, GPE_BLOCK_JOINING);
	u_wait(net, c->base.group->wakes > wakes, 1000);
	assert_int_equal(u_send(net, c, GPE_FIFO, 8, 1), 0);
	/* An isolated node is first wedged, then suspended. */
	u_isolate(net, 1, true);
	wakes = b->base.group->wakes;
	u_wait(net, u_send(net, b, GPE_FIFO, 1, 1) == -EAGAIN, 5000);
	u_wait(net, u_state_is(net, 1, GPE_ST_SUSPENDED), 5000);
	assert_int_equal(u_send(net, b, GPE_FIFO, 1, 1), -EAGAIN);
	assert_int_equal(b->block, GPE_BLOCK_SUSPENDED);
	u_isolate(net, 1, false);
	u_wait(net, b->base.group->wakes > wakes, 10000);
	u_wait(net, !u_send(net, b, GPE_FIFO, 8, 100), 2000);
	u_leave(net, b);
	assert_int_equal(u_send(net, b, GPE_FIFO, 1, 2), -EPIPE);
	u_wait(net, !b->base.bound, 1000);
	assert_int_equal(u_send(net, b, GPE_FIFO, 1, 2), -EPIPE);
	u_free(net);
}

/* A send fails with -ENOMEM while the cell pool is empty, and succeeds later. */
static void gpe_submit_msg__no_cell(void **state)
{
	struct u_net *net = pair(NULL);
	struct u_node *n = &net->node[0];
	u32 taken = 0, i;
	int ret = 0;

	(void)state;
	u_link(net, 0, 1, false);
	n->nomem_to = U64_MAX;
	n->nomem_cells = true;
	for (i = 0; i < 1000 && !ret; i++) {
		ret = u_send(net, a, GPE_FIFO, 100, i + 1);
		taken += !ret;
	}
	assert_int_equal(ret, -ENOMEM);
	assert_true(taken > 10);
	n->nomem_to = 0;
	u_link(net, 0, 1, true);
	u_push(net, a, GPE_FIFO, 100, i + 1);
	u_wait(net, u_msgs(b) == taken + 1, 2000);
	u_check(net);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_submit_state__reasons_to_wait),
		cmocka_unit_test(gpe_submit_check__sizes),
		cmocka_unit_test(gpe_submit_check__levels),
		cmocka_unit_test(gpe_submit_check__check_view),
		cmocka_unit_test(gpe_submit_dst__unicast),
		cmocka_unit_test(gpe_submit_dsts__reaches_only_destinations),
		cmocka_unit_test(gpe_submit_dsts__all_or_none),
		cmocka_unit_test(gpe_submit_dsts__no_cell),
		cmocka_unit_test(gpe_submit_anycast__most_credit),
		cmocka_unit_test(gpe_submit_anycast__round_robin),
		cmocka_unit_test(gpe_submit_anycast__fewest_outstanding),
		cmocka_unit_test(gpe_submit_anycast__credit_is_scarce),
		cmocka_unit_test(
			gpe_submit_anycast__unsynced_member_is_last_resort),
		cmocka_unit_test(gpe_dispatch_unicast__receiver_has_left),
		cmocka_unit_test(gpe_submit_msg__no_cell),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
