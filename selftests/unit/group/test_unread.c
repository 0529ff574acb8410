// SPDX-License-Identifier: GPL-2.0
/*
 * Flow control accounting: which unread messages block which senders, and for
 * how long.
 */
#include "lib/cluster.h"

#define LIMIT (GPE_MSG_MAX + GPE_LIMIT_SLACK)

/* Return the cost of the messages in the receive log of @s. */
static u64 unread(const struct u_sock *s)
{
	struct gpe_msg_info info;
	struct gpe_rec *rec;
	u64 bytes = 0;
	u32 port;

	list_for_each_entry(rec, &s->base.group->log, link) {
		if (rec->type != GPE_REC_MSG)
			continue;
		gpe_msg_info(rec, &info);
		assert_int_equal(gpe_msg_len(rec, &port), info.len);
		assert_int_equal(port, info.sender.port);
		bytes += gpe_cost(info.len);
	}
	return bytes;
}

/* Send until the sender stays blocked. */
static void fill(struct u_net *net, struct u_sock *s, u32 len)
{
	u32 i;

	for (i = 0; i < 30; i++) {
		while (!u_send(net, s, GPE_FIFO, len, U64_MAX))
			;
		u_run(net, 10 * U_MS);
	}
}

static void bearers(struct u_net *net, u32 count)
{
	struct gpe_event ev = { .type = GPE_EV_BEARERS };

	ev.bearers.count = count;
	ev.bearers.wall_ns = 1700000000000000000ULL + net->now;
	u_event(net, 0, &ev);
	u_run(net, 10 * U_MS);
}

/* V13: a node rejoins several times, and its receive queue must stay bounded. */
static void gpe_unread_attach__node_rejoins(void **state)
{
	static const u32 sizes[] = { 1000, 100000, 1000000 };
	u32 i, k;

	(void)state;
	for (i = 0; i < ARRAY_SIZE(sizes); i++) {
		struct u_net *net = u_new(1);
		struct u_sock *s;
		u64 once;

		u_start_alone(net, 0);
		s = u_member(net, 0, "g");
		net->node[0].hold = true;
		fill(net, s, sizes[i]);
		once = unread(s);
		assert_true(once > LIMIT / 4);
		for (k = 0; k < 6; k++) {
			bearers(net, 1);
			bearers(net, 0);
			u_standalone(net, 0);
			fill(net, s, sizes[i]);
		}
		/* Each rejoin permits one more message, up to the bound for one node. */
		assert_true(unread(s) <= once + 6 * gpe_cost(sizes[i]));
		assert_true(unread(s) <= LIMIT + gpe_cost(GPE_MSG_MAX));
		/* After everything is read, all credit is available again. */
		u_read(net, 0, U32_MAX);
		fill(net, s, sizes[i]);
		assert_true(unread(s) >= once);
		net->node[0].hold = false;
		u_free(net);
	}
}

/* Unread messages of departed senders reduce the credit of each new sender. */
static void gpe_grant_unattributed__departed_senders(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *slow = u_member(net, 0, "g"), *s;
	u32 k;

	(void)state;
	net->node[0].hold = true;
	for (k = 0; k < 8; k++) {
		s = u_member(net, 1 + k % 2, "g");
		fill(net, s, 1000);
		u_leave(net, s);
		u_wait(net, !s->base.bound, 2000);
	}
	/* Each sender may exceed its credit by one message. */
	assert_true(unread(slow) <= LIMIT / 2 + 8 * gpe_cost(1000));
	assert_true(unread(slow) > LIMIT / 4);
	u_read(net, 0, U32_MAX);
	s = u_member(net, 1, "g");
	u_push(net, s, GPE_FIFO, GPE_MSG_MAX, 1);
	u_free(net);
}

/* GPE_EV_READ returns the credit; freeing the records later must not return it again. */
static void gpe_grant_read__credit_is_returned_once(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g"), *b = u_member(net, 1, "g");
	struct gpe_event ev = { .type = GPE_EV_READ };
	struct gpe_rec *recs[4096], *rec;
	u64 once;

	(void)state;
	u_run(net, 100 * U_MS);
	net->node[0].hold = true;
	fill(net, b, 1000);
	once = unread(a);
	ev.read.recs = recs;
	list_for_each_entry(rec, &a->base.group->log, link) {
		assert_true(rec->holds_credit || rec->type != GPE_REC_MSG);
		recs[ev.read.n++] = rec;
	}
	u_event(net, 0, &ev);
	list_for_each_entry(rec, &a->base.group->log, link)
		assert_false(rec->holds_credit);
	fill(net, b, 1000);
	assert_true(unread(a) > 2 * once - 3000);
	assert_true(unread(a) < 2 * once + 3000);
	u_read(net, 0, U32_MAX);
	fill(net, b, 1000);
	assert_true(unread(a) < once + 3000);
	u_free(net);
}

/* Return the payload that u_send() generates for tag 1. */
static struct gpe_shim_buf *content(u32 len)
{
	struct gpe_shim_buf *buf = gpe_shim_buf_new(len);
	u32 i;

	for (i = 0; i < len; i++)
		buf->data[i] = i < 8 ? i == 7 : 31 + i * 7;
	return buf;
}

/* Send with gpe_ev_submit.own_copy: the host limits the sender's own copies. */
static int submit_own(struct u_net *net, struct u_sock *s, u8 level,
		      struct gpe_shim_buf *buf, u32 local_space)
{
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };

	ev.submit.handle = &s->base.local;
	ev.submit.buf = buf;
	ev.submit.len = buf->len;
	ev.submit.level = level;
	ev.submit.own_copy = true;
	ev.submit.local_space = local_space;
	u_event(net, s->node->index, &ev);
	s->block = ev.submit.block;
	return ev.submit.ret;
}

static int send_own_at(struct u_net *net, struct u_sock *s, u8 level, u32 len,
		       u32 local_space)
{
	struct gpe_shim_buf *buf = content(len);
	int ret = submit_own(net, s, level, buf, local_space);

	gpe_buf_put(buf);
	return ret;
}

static int send_own(struct u_net *net, struct u_sock *s, u32 len,
		    u32 local_space)
{
	return send_own_at(net, s, GPE_FIFO, len, local_space);
}

/* Retry until the message is accepted. */
static void push_own(struct u_net *net, struct u_sock *s, u32 len,
		     u32 local_space)
{
	struct gpe_shim_buf *buf = content(len);
	u64 end = net->now + 1000 * U_MS;

	while (submit_own(net, s, GPE_FIFO, buf, local_space))
		assert_true(u_turn(net, end));
	gpe_buf_put(buf);
}

static void gpe_credit_own_copy_fits__own_copies_need_no_credit(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g"), *b;
	u32 i;

	(void)state;
	u_member(net, 1, "g");
	u_run(net, 100 * U_MS);
	net->node[0].hold = true;
	for (i = 0; i < 1000; i++) {
		push_own(net, a, i % 50 ? 1000 : GPE_MSG_MAX, 0);
		assert_false(list_last_entry(&a->base.group->log,
					     struct gpe_rec, link)
				     ->holds_credit);
	}
	assert_true(unread(a) > 10 * LIMIT);
	/* With a second local member, local credit is needed. */
	b = u_member(net, 0, "g");
	u_run(net, 100 * U_MS);
	for (i = 0; !send_own(net, b, 1000, 0); i++)
		u_run(net, U_MS);
	assert_in_range(i, 10, LIMIT / 2 / 1256);
	assert_int_equal(b->block, GPE_BLOCK_SELF);
	/* The host reports free space at the other member. */
	assert_int_equal(send_own(net, b, 1000, LIMIT / 2), -EAGAIN);
	assert_int_equal(send_own(net, b, 1000, LIMIT), 0);
	assert_int_equal(send_own(net, b, GPE_MSG_MAX, LIMIT / 2), -EAGAIN);
	push_own(net, b, GPE_MSG_MAX, LIMIT);
	u_free(net);
}

/*
 * Node 1 has two members that do not read, and @b sends until it is blocked. A
 * test then claims by gpe_ev_submit.local_space that the other member has read
 * everything.
 */
static struct u_net *one_has_read(struct u_sock **a, struct u_sock **b)
{
	struct u_net *net = u_cluster(2);

	*a = u_member(net, 0, "g");
	u_member(net, 1, "g");
	*b = u_member(net, 1, "g");
	u_run(net, 100 * U_MS);
	net->node[1].hold = true;
	while (!send_own(net, *b, 1000, 0))
		u_run(net, U_MS);
	return net;
}

/* A large message that a node sends to itself competes with no overdraft of another. */
static void gpe_credit_own_copy_fits__beside_an_overdraft(void **state)
{
	struct u_sock *a, *b;
	struct u_net *net = one_has_read(&a, &b);

	(void)state;
	assert_int_equal(u_send(net, a, GPE_FIFO, GPE_MSG_MAX, 1), -EAGAIN);
	u_run(net, 100 * U_MS);
	push_own(net, b, GPE_MSG_MAX, LIMIT);
	push_own(net, b, GPE_MSG_MAX, LIMIT);
	u_push(net, a, GPE_FIFO, GPE_MSG_MAX, 1);
	u_free(net);
}

static void gpe_credit_own_copy_fits__in_flight_messages_count(void **state)
{
	struct u_sock *a, *b;
	struct u_net *net = one_has_read(&a, &b);
	u32 i;

	(void)state;
	u_link(net, 0, 1, false);
	/* The sequencer, node 0, is unreachable, so these messages stay in flight. */
	for (i = 0; !send_own_at(net, b, GPE_TOTAL, 1000, LIMIT); i++)
		;
	assert_in_range(i, 1, LIMIT / 2 / gpe_cost(1000));
	u_free(net);
}

static void no_acks(struct u_net *net, u32 from, u32 to,
		    const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)net;
	(void)to;
	if (from == 1 && host_packet_type(buf) == GPE_PK_ACK)
		fate->copies = 0;
}

static void no_flushed(struct u_net *net, u32 from, u32 to,
		       const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)net;
	(void)from;
	(void)to;
	if (host_packet_type(buf) == GPE_PK_FLUSHED)
		fate->copies = 0;
}

/* Until the marker is stable, the crash of the sender would void its stable message. */
static void gpe_buf_sent__not_before_the_view_is_installed(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };
	struct gpe_shim_buf *watched = content(1000);
	struct u_sock *s[3];
	struct gpe_region *rgn;
	u32 i;

	(void)state;
	for (i = 0; i < 3; i++)
		s[i] = u_member(net, i, "g");
	u_run(net, 100 * U_MS);
	net->filter = no_flushed;
	u_join(net, 0, "g");
	u_run(net, 3 * U_MS);
	ev.submit.handle = &s[1]->base.local;
	ev.submit.buf = watched;
	ev.submit.len = 1000;
	ev.submit.level = GPE_FIFO;
	u_event(net, 1, &ev);
	assert_int_equal(ev.submit.ret, 0);
	u_run(net, 10 * U_MS);
	rgn = gpe_region_find(&net->node[1].host.engine->ctx, U_SET(7), false);
	assert_int_equal(rgn->own->stable, rgn->own->top);
	assert_int_equal(watched->n_sent, 0);
	u_run(net, 100 * U_MS);
	assert_int_equal(watched->n_sent, 1);
	gpe_buf_put(watched);
	u_free(net);
}

/* gpe_buf_sent() is called when the message is stable, whether or not it was read. */
static void gpe_buf_sent__once_it_is_stable(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g");
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };
	struct gpe_shim_buf *watched;

	(void)state;
	u_member(net, 1, "g");
	u_run(net, 100 * U_MS);
	net->node[0].hold = true;
	net->node[1].hold = true;
	watched = content(1000);
	ev.submit.handle = &a->base.local;
	ev.submit.buf = watched;
	ev.submit.len = 1000;
	ev.submit.level = GPE_FIFO;
	net->filter = no_acks;
	u_event(net, 0, &ev);
	assert_int_equal(ev.submit.ret, 0);
	u_run(net, 50 * U_MS);
	assert_int_equal(watched->n_sent, 0);
	net->filter = NULL;
	u_wait(net, watched->n_sent, 1000);
	u_read(net, 0, U32_MAX);
	u_read(net, 1, U32_MAX);
	u_run(net, 100 * U_MS);
	assert_int_equal(watched->n_sent, 1);
	gpe_buf_put(watched);
	u_free(net);
}

/* gpe_buf_sent() is called for each destination of a list, including a local member. */
static void gpe_buf_sent__for_each_copy(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g"), *b = u_member(net, 1, "g");
	struct gpe_addr dsts[2] = { u_addr(a), u_addr(b) };
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };
	struct gpe_shim_buf *watched;

	(void)state;
	u_run(net, 100 * U_MS);
	watched = content(1000);
	ev.submit.handle = &a->base.local;
	ev.submit.buf = watched;
	ev.submit.len = 1000;
	ev.submit.level = GPE_FIFO;
	ev.submit.dsts = dsts;
	ev.submit.n_dsts = 2;
	net->filter = no_acks;
	u_event(net, 0, &ev);
	assert_int_equal(ev.submit.ret, 0);
	u_run(net, 50 * U_MS);
	assert_int_equal(watched->n_sent, 1);
	net->filter = NULL;
	u_wait(net, watched->n_sent == 2, 1000);
	gpe_buf_put(watched);
	u_free(net);
}

/* A rejoining node frees its streams, which completes all unstable messages. */
static void gpe_buf_sent__when_epoch_is_dropped(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g");
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };
	struct gpe_shim_buf *watched;

	(void)state;
	u_member(net, 1, "g");
	u_run(net, 100 * U_MS);
	watched = content(1000);
	ev.submit.handle = &a->base.local;
	ev.submit.buf = watched;
	ev.submit.len = 1000;
	ev.submit.level = GPE_TOTAL;
	net->filter = no_acks;
	u_event(net, 0, &ev);
	assert_int_equal(ev.submit.ret, 0);
	bearers(net, 0);
	assert_int_equal(watched->n_sent, 1);
	gpe_buf_put(watched);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_unread_attach__node_rejoins),
		cmocka_unit_test(gpe_grant_unattributed__departed_senders),
		cmocka_unit_test(gpe_grant_read__credit_is_returned_once),
		cmocka_unit_test(
			gpe_credit_own_copy_fits__own_copies_need_no_credit),
		cmocka_unit_test(gpe_credit_own_copy_fits__beside_an_overdraft),
		cmocka_unit_test(
			gpe_credit_own_copy_fits__in_flight_messages_count),
		cmocka_unit_test(gpe_buf_sent__once_it_is_stable),
		cmocka_unit_test(
			gpe_buf_sent__not_before_the_view_is_installed),
		cmocka_unit_test(gpe_buf_sent__for_each_copy),
		cmocka_unit_test(gpe_buf_sent__when_epoch_is_dropped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
