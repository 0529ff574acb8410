// SPDX-License-Identifier: GPL-2.0
/* Wraparound of identifiers; see kmod/docs/identifiers.rst. */
#include "lib/cluster.h"

/* Return the credit entry of node @i for node @other in group "g". */
static struct gpe_credit *credit_of(struct u_net *net, u32 i, u32 other)
{
	struct gpe_ctx *ctx = &net->node[i].host.engine->ctx;
	struct gpe_credit *cr = gpe_credit_find(
		gpe_group_by_name(ctx, "g"), net->node[other].cfg.id,
		net->node[other].host.engine->ctx.inc);

	assert_non_null(cr);
	return cr;
}

/*
 * A message stays unread while its sender's node leaves the group and rejoins,
 * 2^32 credit entries later. Reading the message must not affect the new entry.
 */
static void gpe_grant_msg_read__entry_numbers_do_not_wrap(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_ctx *ctx = &net->node[0].host.engine->ctx;
	struct u_sock *reader, *sender;
	u64 first;

	(void)state;
	ctx->credit.last_nr = U32_MAX - 1;
	reader = u_member(net, 0, "g");
	sender = u_member(net, 1, "g");
	u_wait(net, u_members(reader) == 2, 500);
	first = credit_of(net, 0, 1)->nr;
	net->node[0].hold = true;
	u_push(net, sender, GPE_FIFO, 100, 1);
	u_wait(net, u_got(reader, 1), 500);
	u_leave(net, sender);
	u_wait(net, u_members(reader) == 1 && !sender->base.bound, 500);
	ctx->credit.last_nr = first + U32_MAX;
	u_member(net, 1, "g");
	u_wait(net, u_members(reader) == 2, 500);
	assert_true(u_read(net, 0, U32_MAX));
	assert_int_equal(credit_of(net, 0, 1)->unread, 0);
	u_free(net);
}

/* Node 1 abandons two requests to node 0, and gives back its credit each time. */
static void return_credit(u32 serial)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *s[3];
	u32 i;

	for (i = 0; i < 3; i++)
		s[i] = u_member(net, i, "g");
	u_run(net, 100 * U_MS);
	credit_of(net, 1, 0)->tx_serial = serial;
	credit_of(net, 0, 1)->rx_serial = serial;
	net->node[0].hold = true;
	u_push(net, s[1], GPE_FIFO, GPE_MSG_MAX, 1);
	u_run(net, 500 * U_MS);

	for (i = 1; i <= 2; i++) {
		assert_int_equal(u_send(net, s[1], GPE_FIFO, GPE_MSG_MAX, 2),
				 -EAGAIN);

		/* A view wakes the sender, which does not try again. */
		u_member(net, 2, "g");
		u_wait(net, credit_of(net, 0, 1)->rx_serial == serial + i,
		       5000);
	}
	u_free(net);
}

static void gpe_credit_rx_request__serial_wraps(void **state)
{
	(void)state;
	return_credit(U32_MAX);
	return_credit(U32_MAX / 2);
}

/* Request a mode change as user @uid, or withdraw the request if @mask is 0. */
static void request_mode(struct u_net *net, struct u_sock *s, u32 uid, u8 mask)
{
	struct gpe_event ev = { .type = GPE_EV_PERM };

	ev.perm.handle = &s->base.local;
	ev.perm.mask = mask;
	ev.perm.to.mode = 0600;
	ev.perm.uid = uid;
	u_event(net, s->node->index, &ev);
	assert_int_equal(ev.perm.ret, 0);
}

/*
 * The owner withdraws a request whose reply is in flight. The reply must not
 * match the socket's next request, even if @other makes @n requests in between.
 */
static void stale_reply(struct u_net *net, struct u_sock *s,
			struct u_sock *other, u32 n)
{
	struct gpe_ctx *ctx = &s->node->host.engine->ctx;
	const struct gpe_node *coordinator = net->node[0].host.engine;
	u64 written = coordinator->dir.log_out;

	request_mode(net, s, s->node->index, GPE_PERM_MODE);
	u_wait(net, coordinator->dir.log_out > written, 100);
	request_mode(net, s, 0, 0);
	ctx->state = GPE_ST_WEDGED;
	while (n--) {
		request_mode(net, other, 9, GPE_PERM_MODE);
		request_mode(net, other, 0, 0);
	}
	ctx->state = GPE_ST_NORMAL;
	request_mode(net, s, 9, GPE_PERM_MODE);
	assert_false(u_until(net, !gpe_perm_result(s->base.local), 200));
	assert_int_equal(gpe_perm_result(s->base.local), -EPERM);
	request_mode(net, s, 0, 0);
}

static void gpe_perm_submit__serial_wraps(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *s = u_member(net, 1, "g"), *other = u_member(net, 1, "g");

	(void)state;
	stale_reply(net, s, other, BIT(13) - 1);
	s->base.local->perm_serial = BIT(13) - 2;
	stale_reply(net, s, other, 0);
	s->base.local->perm_serial = U16_MAX - 1;
	stale_reply(net, s, other, 0);
	u_free(net);
}

/*
 * Log entries list members as port ranges, and a range must end at the
 * wraparound.
 */
static void join_across(u32 highest)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *first = u_member(net, 0, "g"), *s[4];
	u32 i;

	for (i = 0; i < 4; i++) {
		net->node[1].host.next_port = i < 2 ? highest - 2 + i : i - 2;
		s[i] = u_join(net, 1, "g");
	}
	u_wait(net, u_members(first) == 5 && s[3]->base.attached, 500);
	for (i = 0; i < 4; i++) {
		struct gpe_addr to = u_addr(s[i]);

		u_run(net, 20 * U_MS);
		assert_int_equal(u_send_to(net, first, &to, 10, i + 1), 0);
		u_wait(net, u_got(s[i], i + 1), 500);
	}
	for (i = 0; i < 4; i++) {
		assert_int_equal(u_msgs(s[i]), 1);
		u_leave(net, s[i]);
	}
	u_wait(net, u_members(first) == 1, 500);
	for (i = 0; i < 4; i++)
		u_wait(net, !s[i]->base.bound, 500);
	u_check(net);
	u_free(net);
}

static void gpe_batch_put__ports_wrap(void **state)
{
	(void)state;
	/* The highest port of the module, and the highest one on the wire. */
	join_across(U32_MAX / 2);
	join_across(U32_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_grant_msg_read__entry_numbers_do_not_wrap),
		cmocka_unit_test(gpe_credit_rx_request__serial_wraps),
		cmocka_unit_test(gpe_perm_submit__serial_wraps),
		cmocka_unit_test(gpe_batch_put__ports_wrap),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
