// SPDX-License-Identifier: GPL-2.0
/* Flow control: CREDIT packets, backpressure, overdrafts and slow-consumer reports. */
#include "lib/packets.h"

#define BODY GPE_WIRE_HDR
#define LEN 36 /* bytes of one entry */

static struct u_sock *s[3];

/* ---- packets ---- */

static void credit_fill(struct w_pkt *w, u32 n)
{
	u32 i;

	w_open(w, GPE_PK_CREDIT, 0);
	w->p[BODY] = n;
	for (i = 0; i < n; i++) {
		u8 *p = w->p + BODY + 4 + i * LEN;

		put_unaligned_be64(1000 + i, p);
		put_unaligned_be64(20 + i, p + 8);
		put_unaligned_be64(0x0102030405060708ULL, p + 16);
		put_unaligned_be32(30 + i, p + 24);
		put_unaligned_be32(40 + i, p + 28);
		p[32] = i & 1;
		put_unaligned_be16(-i, p + 34);
	}
	w_close(w, 4 + n * LEN, 0);
}

static void gpe_credit_decode__round_trip(void **state)
{
	struct w_pkt w;
	u32 n, i;

	w_setup(state);
	for (n = 1; n <= GPE_CREDITS_MAX; n++) {
		credit_fill(&w, n);
		assert_int_equal(w_decode(&w), 0);
		assert_int_equal(w_out.credit.n, n);
		for (i = 0; i < n; i++) {
			assert_int_equal(w_out.credit.c[i].grp_id, 1000 + i);
			assert_int_equal(w_out.credit.c[i].since_index, 20 + i);
			assert_true(w_out.credit.c[i].limit ==
				    0x0102030405060708ULL);
			assert_int_equal(w_out.credit.c[i].serial, 30 + i);
			assert_int_equal(w_out.credit.c[i].need, 40 + i);
			assert_int_equal(w_out.credit.c[i].kind, i & 1);
			assert_true(w_out.credit.c[i].idle == -(int)i);
		}
	}
	w_teardown(state);
}

static void gpe_credit_decode__malformed(void **state)
{
	static const struct w_case cases[] = {
		{ BODY, 1, 0, 0 }, /* entries */
		{ BODY, 1, 1, 0 },
		{ BODY, 1, 3, 0 },
		{ BODY, 1, GPE_CREDITS_MAX + 1, 0 },
		{ BODY, 1, 255, 0 },
		{ BODY + 1, 1, 1, 0 },
		{ BODY + 3, 1, 1, 0 },
		{ BODY + 4, 8, U64_MAX, 1 },
		{ BODY + 4 + 28, 4, GPE_MSG_MAX + GPE_RECORD_COST, 1 },
		{ BODY + 4 + 28, 4, GPE_MSG_MAX + GPE_RECORD_COST + 1, 0 },
		{ BODY + 4 + 28, 4, U32_MAX, 0 },
		{ BODY + 4 + 32, 1, 1, 1 },
		{ BODY + 4 + 32, 1, 2, 1 },
		{ BODY + 4 + 32, 1, 3, 0 },
		{ BODY + 4 + 33, 1, 1, 1 },
		{ BODY + 4 + 33, 1, 2, 0 },
		{ BODY + 4 + 35, 1, 1, 1 },
		{ BODY + 4 + LEN + 33, 1, 2, 0 },
	};
	struct w_pkt w;

	w_setup(state);
	credit_fill(&w, 2);
	w_cases(&w, cases, ARRAY_SIZE(cases));
	w_truncate(&w);
	credit_fill(&w, GPE_CREDITS_MAX);
	w_truncate(&w);
	w_fuzz(&w, 100000);
	w_teardown(state);
}

/* ---- backpressure ---- */

static void open_three(struct u_net *net, u32 limit)
{
	u32 i;

	for (i = 0; i < 3; i++)
		u_try_join(net, i, "g", NULL, limit, &s[i]);
	for (i = 0; i < 3; i++)
		u_wait(net, u_members(s[i]) == 3, 2000);
	u_run(net, 50 * U_MS);
}

/* Check node @i's report of the node that blocks it, and of the node that it blocks. */
static void check_blocked(struct u_net *net, u32 i, u32 blocked_by,
			  u32 blocking)
{
	struct gpe_group_info info;

	assert_int_equal(gpe_group_find(net->node[i].host.engine, "g", &info),
			 0);
	assert_int_equal(info.blocked_by, blocked_by);
	assert_int_equal(info.blocking, blocking);
}

/* Send until flow control refuses a message. Return the number accepted. */
static u32 fill(struct u_net *net, struct u_sock *from, u32 len, u64 tag)
{
	u32 n = 0;

	while (!u_send(net, from, GPE_FIFO, len, tag + n)) {
		assert_true(++n < 100000);
		u_run(net, U_MS);
	}
	return n;
}

static void gpe_credit_check__slow_consumer_blocks_and_wakes(void **state)
{
	struct u_net *net = u_cluster(3);
	u32 n, wakes, limit = 100000;

	(void)state;
	open_three(net, limit);
	net->node[2].hold = true;
	n = fill(net, s[0], 1000, 1);
	assert_int_equal(s[0]->block, GPE_BLOCK_CREDIT);
	assert_true(u_count(net, 0, GPE_CNT_BLOCKED_CREDIT) > 0);
	/* One sender's unread messages never exceed half of the receive limit. */
	u_run(net, 500 * U_MS);
	assert_int_equal(u_unread(net, 2), n);
	assert_true(n * gpe_cost(1000) <= limit / 2);
	assert_true(n > 5);
	wakes = s[0]->base.group->wakes;
	u_run(net, 500 * U_MS);
	assert_int_equal(u_send(net, s[0], GPE_FIFO, 1000, n + 1), -EAGAIN);
	u_run(net, 500 * U_MS);
	check_blocked(net, 0, 3, 0);
	check_blocked(net, 1, 0, 0);
	check_blocked(net, 2, 0, 1);
	assert_int_equal(s[0]->base.group->wakes, wakes);
	u_read(net, 2, U32_MAX);
	u_wait(net, s[0]->base.group->wakes > wakes, 1000);
	assert_int_equal(u_send(net, s[0], GPE_FIFO, 1000, n + 1), 0);
	check_blocked(net, 0, 0, 0);
	check_blocked(net, 2, 0, 0);
	u_check(net);
	u_free(net);
}

/* Return true if node @i reports a slow consumer on node @slow; 0 means none. */
static bool reports_slow(struct u_net *net, u32 i, u32 slow)
{
	struct gpe_group_info info;

	assert_int_equal(gpe_group_find(net->node[i].host.engine, "g", &info),
			 0);
	return info.slow == slow;
}

static bool all_report(struct u_net *net, u32 slow)
{
	return reports_slow(net, 0, slow) && reports_slow(net, 1, slow) &&
	       reports_slow(net, 2, slow);
}

/* Retry a blocked send until all nodes report the slow consumer. */
static void wait_for_reports(struct u_net *net, struct u_sock *from, u32 slow)
{
	u32 i;

	for (i = 0; i < 20 && !all_report(net, slow); i++) {
		assert_int_equal(u_send(net, from, GPE_FIFO, 1000, 1), -EAGAIN);
		u_run(net, 100 * U_MS);
	}
	assert_true(all_report(net, slow));
}

static void gpe_credit_report_slow__reaches_all_nodes(void **state)
{
	struct u_net *net = u_cluster(3);
	u32 n, i;

	(void)state;
	open_three(net, 100000);
	net->node[2].hold = true;
	n = fill(net, s[0], 1000, 1);
	/* A sender that is blocked briefly causes no report. */
	u_run(net, 800 * U_MS);
	assert_true(all_report(net, 0));
	wait_for_reports(net, s[0], 3);
	/* The report does not expire while the sender stays blocked. */
	for (i = 0; i < 50; i++) {
		assert_int_equal(u_send(net, s[0], GPE_FIFO, 1000, 1), -EAGAIN);
		u_run(net, 100 * U_MS);
		assert_true(all_report(net, 3));
	}
	u_read(net, 2, U32_MAX);
	net->node[2].hold = false;
	u_wait(net, all_report(net, 0), 4000);
	assert_int_equal(u_send(net, s[0], GPE_FIFO, 1000, n + 1), 0);

	/* Sender and slow consumer are on the same node. */
	net->node[1].hold = true;
	fill(net, s[1], 1000, 1000);
	wait_for_reports(net, s[1], 2);
	u_read(net, 1, U32_MAX);
	u_wait(net, all_report(net, 0), 4000);
	u_check(net);
	u_free(net);
}

static void gpe_credit_check__local_consumer_gives_block_self(void **state)
{
	struct u_net *net = u_cluster(3);
	u32 wakes;

	(void)state;
	open_three(net, 100000);
	net->node[0].hold = true;
	fill(net, s[0], 1000, 1);
	assert_int_equal(s[0]->block, GPE_BLOCK_SELF);
	/* If a remote node lacks credit too, the reason is not GPE_BLOCK_SELF. */
	net->node[1].hold = true;
	u_read(net, 0, U32_MAX);
	fill(net, s[0], 1000, 1000);
	assert_int_equal(s[0]->block, GPE_BLOCK_CREDIT);
	u_read(net, 1, U32_MAX);
	net->node[1].hold = false;
	u_run(net, 300 * U_MS);
	fill(net, s[0], 1000, 3000);
	assert_int_equal(s[0]->block, GPE_BLOCK_SELF);
	wakes = s[0]->base.group->wakes;
	u_read(net, 0, U32_MAX);
	assert_true(s[0]->base.group->wakes > wakes);
	assert_int_equal(u_send(net, s[0], GPE_FIFO, 1000, 5000), 0);
	u_free(net);
}

static void gpe_credit_check__memory_is_bounded(void **state)
{
	struct u_net *net = u_cluster(3);
	u32 i, k, sent = 0, unread = 0, limit = 200000;
	long bufs;

	(void)state;
	open_three(net, limit);
	net->node[2].hold = true;
	/* All three members send small and large messages as fast as they can. */
	for (k = 1; k < 1000; k++) {
		u32 len = k % 7 ? 100 : 60000;

		for (i = 0; i < 3; i++) {
			if (u_send(net, s[i], k & 1 ? GPE_TOTAL : GPE_FIFO, len,
				   k))
				continue;
			sent++;
			unread += gpe_cost(len);
		}
		u_run(net, U_MS);
	}
	u_run(net, 1000 * U_MS);
	bufs = gpe_shim_bufs;
	assert_true(sent > 10);
	assert_int_equal(u_unread(net, 2), sent);
	/* The senders share half of the limit, plus one large message each. */
	assert_true(unread <= limit / 2 + 3 * gpe_cost(60000));
	u_read(net, 2, U32_MAX);
	u_run(net, 1000 * U_MS);
	assert_true(gpe_shim_bufs < bufs);
	u_check(net);
	u_free(net);
}

static void gpe_credit_check__joins_and_leaves_need_no_credit(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *more;
	u32 i;

	(void)state;
	open_three(net, 100000);
	for (i = 0; i < 3; i++)
		net->node[i].hold = true;
	for (i = 0; i < 3; i++)
		fill(net, s[i], 1000, 1 + i * 10000);
	more = u_join(net, 1, "g");
	for (i = 0; i < 3; i++)
		u_wait(net, u_members(s[i]) == 4, 1000);
	u_wait(net, more->base.attached, 1000);
	u_leave(net, s[0]);
	u_wait(net, u_members(s[1]) == 3 && u_members(s[2]) == 3, 1000);
	u_wait(net, !s[0]->base.bound, 1000);
	u_check(net);
	u_free(net);
}

static void gpe_credit_check__order_records_need_no_credit(void **state)
{
	struct u_net *net = u_cluster(3);
	u32 i, n;

	(void)state;
	open_three(net, 100000);
	/*
	 * The sequencer's member is blocked, but the sequencer still assigns
	 * the order.
	 */
	net->node[2].hold = true;
	fill(net, s[0], 1000, 1);
	assert_int_equal(s[0]->block, GPE_BLOCK_CREDIT);
	for (i = 0; i < 5; i++)
		assert_int_equal(u_send(net, s[1], GPE_TOTAL, 50, 1000 + i), 0);
	for (n = 0; n < 3; n++)
		u_wait(net, u_got(s[n], 1004), 1000);
	u_check(net);
	u_free(net);
}

/* All members send maximum-size messages and retry when woken; no deadlock occurs. */
static void gpe_grant_overdraw__large_messages_do_not_deadlock(void **state)
{
	struct u_net *net = u_cluster(3);
	u32 done[3] = { 0 }, seen[3], i;
	u64 end;

	(void)state;
	open_three(net, GPE_MSG_MAX + GPE_LIMIT_SLACK);
	for (i = 0; i < 3; i++)
		seen[i] = U32_MAX;
	end = net->now + 20000 * U_MS;
	while (done[0] + done[1] + done[2] < 12) {
		for (i = 0; i < 3; i++) {
			if (done[i] == 4 || seen[i] == s[i]->base.group->wakes)
				continue;
			seen[i] = s[i]->base.group->wakes;
			if (u_send(net, s[i], GPE_TOTAL, GPE_MSG_MAX - i,
				   (i + 1) * 100 + done[i]))
				continue;
			done[i]++;
			seen[i] = U32_MAX;
		}
		if (!u_turn(net, end))
			fail_msg("stuck at %u, %u, %u", done[0], done[1],
				 done[2]);
	}
	for (i = 0; i < 3; i++)
		u_wait(net, u_msgs(s[i]) == 12, 5000);
	u_check(net);
	u_free(net);
}

/* A sender requests an overdraft, and never uses it. */
static void gpe_grant_overdraw__unused_overdraft_delays_nobody(void **state)
{
	struct u_net *net = u_cluster(3);
	u64 start;

	(void)state;
	open_three(net, GPE_MSG_MAX + GPE_LIMIT_SLACK);
	assert_int_equal(u_send(net, s[1], GPE_FIFO, GPE_MSG_MAX, 1), -EAGAIN);
	u_run(net, 5 * U_MS);

	assert_int_equal(u_send(net, s[2], GPE_FIFO, GPE_MSG_MAX, 2), -EAGAIN);
	start = net->now;
	u_push(net, s[2], GPE_FIFO, GPE_MSG_MAX, 2);
	assert_true(net->now - start < GPE_CREDIT_REQUEST_NS);
	u_free(net);
}

/* Unread overdrafts must not fill the backlog, or the node would drop all groups' items. */
static void gpe_grant_note_overdraft__raises_the_backlog_limit(void **state)
{
	struct u_net *net = u_cluster(3);
	const struct gpe_ctx *ctx = &net->node[2].host.engine->ctx;
	u64 before = ctx->limits;
	u32 i;

	(void)state;
	open_three(net, GPE_MSG_MAX + GPE_LIMIT_SLACK);
	net->node[2].hold = true;
	for (i = 0; i < 2; i++)
		u_push(net, s[i], GPE_FIFO, GPE_MSG_MAX, i + 1);
	u_wait(net, u_unread(net, 2) == 2, 2000);
	assert_true(ctx->limits >= 2 * gpe_cost(GPE_MSG_MAX));

	net->node[2].hold = false;
	u_read(net, 2, U32_MAX);
	for (i = 0; i < 3; i++)
		u_leave(net, s[i]);
	u_wait(net, ctx->limits == before, 5000);
	u_free(net);
}

/* Drop large datagrams from node 1 to node 2. */
static void drop_large(struct u_net *net, u32 from, u32 to,
		       const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)net;
	if (from == 1 && to == 2 && buf->len > 500)
		fate->copies = 0;
}

/*
 * Members leave while their large messages are in flight to a slow consumer. These count
 * towards the bound of one message for each of the three nodes.
 */
static void gpe_credit_sync__overdrafts_of_members_that_left(void **state)
{
	struct u_net *net = u_cluster(3);
	u32 i;

	(void)state;
	open_three(net, GPE_MSG_MAX + GPE_LIMIT_SLACK);
	net->node[2].hold = true;
	for (i = 1; i <= 2; i++) {
		u_push(net, s[1], GPE_FIFO, GPE_MSG_MAX, i);
		u_leave(net, s[1]);
		u_wait(net, !s[1]->base.bound, 2000);
		s[1] = u_member(net, 1, "g");
	}

	while (u_send(net, s[1], GPE_FIFO, GPE_MSG_MAX, 3))
		u_run(net, U_MS);
	net->filter = drop_large;
	u_leave(net, s[1]);
	for (i = 0; i < 2000; i++) {
		assert_int_equal(u_send(net, s[0], GPE_FIFO, GPE_MSG_MAX, 4),
				 -EAGAIN);
		u_run(net, U_MS);
	}

	net->filter = NULL;
	u_wait(net, u_got(s[2], 3), 2000);
	assert_int_equal(u_send(net, s[0], GPE_FIFO, GPE_MSG_MAX, 4), -EAGAIN);
	u_read(net, 2, U32_MAX);
	u_push(net, s[0], GPE_FIFO, GPE_MSG_MAX, 4);
	u_wait(net, u_got(s[2], 4), 2000);
	u_free(net);
}

/* Drop all CREDIT packets, and count them in filter_arg. */
static void drop_credit(struct u_net *net, u32 from, u32 to,
			const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)from;
	(void)to;
	if (host_packet_type(buf) != GPE_PK_CREDIT)
		return;
	fate->copies = 0;
	net->filter_arg++;
}

/* A node view neither renews credit nor takes it away, and so needs no CREDIT. */
static void gpe_credit_sync__credit_outlasts_the_epoch(void **state)
{
	struct u_net *net = u_cluster(3);

	(void)state;
	open_three(net, GPE_MSG_MAX + GPE_LIMIT_SLACK);
	net->node[1].hold = true;
	u_push(net, s[0], GPE_FIFO, GPE_MSG_MAX, 1);
	u_wait(net, u_got(s[1], 1) && u_got(s[2], 1), 2000);
	u_run(net, 50 * U_MS);
	net->filter = drop_credit;
	u_kill(net, 2);
	u_wait(net, u_members(s[0]) == 2 && u_members(s[1]) == 2, 5000);
	u_run(net, 50 * U_MS);
	assert_int_equal(net->filter_arg, 0);
	assert_int_equal(u_send(net, s[0], GPE_FIFO, 1000, 2), 0);
	net->filter = NULL;
	assert_int_equal(u_send(net, s[0], GPE_FIFO, GPE_MSG_MAX, 3), -EAGAIN);
	u_run(net, 500 * U_MS);
	assert_int_equal(u_send(net, s[0], GPE_FIFO, GPE_MSG_MAX, 3), -EAGAIN);
	u_read(net, 1, U32_MAX);
	u_push(net, s[0], GPE_FIFO, GPE_MSG_MAX, 3);
	u_free(net);
}

/* In a large group only senders have entries, and a first message waits one round trip. */
static void gpe_credit_get__on_first_use(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_group *grp;

	(void)state;
	gpe_shim_unsolicited_max = 0;
	net->filter = drop_credit;
	open_three(net, GPE_MSG_MAX + GPE_LIMIT_SLACK);
	assert_int_equal(net->filter_arg, 0);
	net->filter = NULL;
	assert_int_equal(u_send(net, s[0], GPE_FIFO, 1000, 1), -EAGAIN);
	u_run(net, 5 * U_MS);
	assert_int_equal(u_send(net, s[0], GPE_FIFO, 1000, 1), 0);
	u_wait(net, u_got(s[2], 1), 100);
	grp = gpe_group_by_name(&net->node[2].host.engine->ctx, "g");
	assert_int_equal(grp->credit.n, 1);
	gpe_shim_unsolicited_max = GPE_UNSOLICITED_MAX_DEFAULT;
	u_free(net);
}

static void set_limit(struct u_net *net, struct u_sock *sock, u32 limit)
{
	struct gpe_event ev = { .type = GPE_EV_LIMIT };

	ev.limit.handle = &sock->base.local;
	ev.limit.limit = limit;
	u_event(net, sock->node->index, &ev);
}

static void gpe_grant_set_limit__increase_wakes_senders(void **state)
{
	struct u_net *net = u_cluster(3);
	u32 wakes, n, k;

	(void)state;
	open_three(net, 100000);
	net->node[2].hold = true;
	n = fill(net, s[0], 1000, 1);
	wakes = s[0]->base.group->wakes;
	set_limit(net, s[2], 400000);
	u_wait(net, s[0]->base.group->wakes > wakes, 1000);
	k = fill(net, s[0], 1000, 10000);
	assert_true(k > 2 * n);
	u_free(net);
}

static void gpe_grant_set_limit__of_a_member_that_left(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *tight;
	u32 with, without;

	(void)state;
	open_three(net, 1000000);
	u_try_join(net, 2, "g", NULL, 30000, &tight);
	u_wait(net, u_members(s[0]) == 4 && tight->base.attached, 2000);
	/* Credit given before the new member joined is not revoked, so use it up. */
	for (with = 0; with < 200; with++)
		u_push(net, s[0], GPE_FIFO, 1000, 100000 + with);
	net->node[2].hold = true;
	with = fill(net, s[0], 1000, 200000);
	u_leave(net, tight);
	u_wait(net, !tight->base.bound, 2000);
	u_read(net, 2, U32_MAX);
	u_run(net, 1000 * U_MS);
	without = fill(net, s[0], 1000, 300000);
	assert_true(with < 10 && without > 50);
	u_free(net);
}

static void no_credit(struct u_net *net, u32 from, u32 to,
		      const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)from;
	(void)to;
	if (host_packet_type(buf) == GPE_PK_CREDIT && u_random(net, 100) < 70)
		fate->copies = 0;
}

static u32 requests_lost;

static void lose_requests(struct u_net *net, u32 from, u32 to,
			  const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)net;
	if (from == 1 && to == 0 && host_packet_type(buf) == GPE_PK_CREDIT) {
		fate->copies = 0;
		requests_lost++;
	}
}

/* Random loss often hits a few requests in a row, and must not stall the sender for long. */
static void gpe_credit_request_now__first_repetitions_are_prompt(void **state)
{
	struct u_net *net = u_cluster(3);

	(void)state;
	open_three(net, 50000);
	requests_lost = 0;
	net->filter = lose_requests;
	assert_int_equal(u_send(net, s[1], GPE_FIFO, 40000, 1), -EAGAIN);

	u_run(net, 3 * GPE_CREDIT_REQUEST_NS + U_MS);
	assert_in_range(requests_lost, 4, 5);
	u_free(net);
}

/* A round trip that spans a pause of the host raises the response time for a moment. */
static void gpe_credit_scan_by__follows_the_response_time(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_epoch_node *peers = net->node[1].host.engine->ctx.ep.nodes;
	u32 i;

	(void)state;
	open_three(net, 50000);
	for (i = 0; i < 3; i++)
		peers[i].wait_ns = 10000 * U_MS;
	net->filter = lose_requests;
	assert_int_equal(u_send(net, s[1], GPE_FIFO, 40000, 1), -EAGAIN);
	u_run(net, U_MS);

	for (i = 0; i < 3; i++)
		peers[i].wait_ns = GPE_CREDIT_REQUEST_NS;
	net->filter = NULL;
	u_run(net, 2 * GPE_CREDIT_REQUEST_MAX_NS);
	assert_int_equal(u_send(net, s[1], GPE_FIFO, 40000, 1), 0);
	u_free(net);
}

static void gpe_credit_rx_update__recovers_from_packet_loss(void **state)
{
	struct u_net *net = u_cluster(3);
	u32 i;

	(void)state;
	open_three(net, 50000);
	net->filter = no_credit;
	for (i = 0; i < 200; i++)
		u_push(net, s[i % 3], GPE_TOTAL, 1000, i + 1);
	for (i = 0; i < 3; i++)
		u_wait(net, u_msgs(s[i]) == 200, 5000);
	u_check(net);
	u_free(net);
}

/* A slow consumer in more groups than the rate limit allows is reported for all. */
static void gpe_credit_report_slow__many_groups(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_group_info info;
	struct u_sock *s[GPE_CREDIT_SLOW_MAX + 20], *r;
	u32 i, k, known = 0;
	char name[16];

	(void)state;
	for (i = 0; i < ARRAY_SIZE(s); i++) {
		snprintf(name, sizeof(name), "g%u", i);
		u_try_join(net, 0, name, NULL, 100000, &s[i]);
		u_try_join(net, 1, name, NULL, 100000, &r);
		u_try_join(net, 2, name, NULL, 100000, &r);
	}
	u_run(net, 2000 * U_MS);
	net->node[2].hold = true;
	for (i = 0; i < ARRAY_SIZE(s); i++)
		for (k = 0; k < 2000 && !u_send(net, s[i], GPE_FIFO, 1000, k); k++)
			u_run(net, U_MS / 10);
	for (k = 0; k < 50; k++) {
		for (i = 0; i < ARRAY_SIZE(s); i++)
			u_send(net, s[i], GPE_FIFO, 1000, 1);
		u_run(net, 100 * U_MS);
	}
	for (i = 0; i < ARRAY_SIZE(s); i++) {
		snprintf(name, sizeof(name), "g%u", i);
		assert_int_equal(gpe_group_find(net->node[1].host.engine, name,
						&info),
				 0);
		known += info.slow == 3;
	}
	assert_int_equal(known, ARRAY_SIZE(s));
	u_free(net);
}

/* Hosts queue no empty decline, so it passes where a payload has no credit. */
static void gpe_submit__empty_decline_needs_no_credit(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g"), *b = u_member(net, 1, "g");
	struct gpe_addr addr = u_addr(b);
	u32 i, n = 0;

	(void)state;
	net->node[1].hold = true;
	for (i = 0; i < 200; i++) {
		while (!u_send_to(net, a, &addr, i < 100 ? 10000 : 0, 1))
			n++;
		u_run(net, 10 * U_MS);
	}
	assert_int_equal(u_decline(net, a, &addr, 1), -EAGAIN);
	assert_int_equal(u_decline(net, a, &addr, 0), 0);
	u_wait(net, u_msgs(b) == n + 1, 1000);
	net->node[1].hold = false;
	u_free(net);
}

static int idle_elsewhere(const struct u_sock *sock)
{
	return gpe_idle_elsewhere(sock->base.local);
}

/* The idle balance of a node reaches the others, and counts only while it has a member. */
static void gpe_grant_set_idle__is_announced(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_event ev = { .type = GPE_EV_IDLE };
	struct u_sock *client;
	u32 i;

	(void)state;
	open_three(net, 2 * GPE_MSG_MAX);
	client = u_connect(net, 2, "g");
	u_wait(net, client->base.attached, 1000);
	for (i = 1; i < 3; i++) {
		ev.idle = (struct gpe_ev_idle){ &s[i]->base.local,
						i == 1 ? 5 : -2 };
		u_event(net, i, &ev);
	}
	u_wait(net, idle_elsewhere(s[0]) == 3, 100);
	u_wait(net, idle_elsewhere(s[1]) == -2 && idle_elsewhere(s[2]) == 5,
	       100);
	u_leave(net, s[2]);
	u_wait(net, idle_elsewhere(s[0]) == 5, 1000);
	u_free(net);
}

/* The member that stays never reports, like one without a slow_ms. */
static void gpe_local_free__withdraws_idle_balance(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_event ev = { .type = GPE_EV_IDLE };
	struct u_sock *reporter;

	(void)state;
	open_three(net, 2 * GPE_MSG_MAX);
	reporter = u_member(net, 1, "g");
	ev.idle = (struct gpe_ev_idle){ &reporter->base.local, 1 };
	u_event(net, 1, &ev);
	u_wait(net, idle_elsewhere(s[0]) == 1, 100);

	u_leave(net, reporter);
	u_wait(net, idle_elsewhere(s[0]) == 0, 1000);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			gpe_credit_request_now__first_repetitions_are_prompt),
		cmocka_unit_test(gpe_credit_scan_by__follows_the_response_time),
		cmocka_unit_test(gpe_grant_set_idle__is_announced),
		cmocka_unit_test(gpe_local_free__withdraws_idle_balance),
		cmocka_unit_test(gpe_submit__empty_decline_needs_no_credit),
		cmocka_unit_test(gpe_credit_decode__round_trip),
		cmocka_unit_test(gpe_credit_decode__malformed),
		cmocka_unit_test(
			gpe_credit_check__slow_consumer_blocks_and_wakes),
		cmocka_unit_test(gpe_credit_report_slow__reaches_all_nodes),
		cmocka_unit_test(
			gpe_credit_check__local_consumer_gives_block_self),
		cmocka_unit_test(gpe_credit_check__memory_is_bounded),
		cmocka_unit_test(
			gpe_credit_check__joins_and_leaves_need_no_credit),
		cmocka_unit_test(
			gpe_credit_check__order_records_need_no_credit),
		cmocka_unit_test(
			gpe_grant_overdraw__large_messages_do_not_deadlock),
		cmocka_unit_test(
			gpe_grant_overdraw__unused_overdraft_delays_nobody),
		cmocka_unit_test(
			gpe_credit_sync__overdrafts_of_members_that_left),
		cmocka_unit_test(gpe_credit_sync__credit_outlasts_the_epoch),
		cmocka_unit_test(gpe_credit_get__on_first_use),
		cmocka_unit_test(
			gpe_grant_note_overdraft__raises_the_backlog_limit),
		cmocka_unit_test(gpe_grant_set_limit__increase_wakes_senders),
		cmocka_unit_test(gpe_grant_set_limit__of_a_member_that_left),
		cmocka_unit_test(
			gpe_credit_rx_update__recovers_from_packet_loss),
		cmocka_unit_test(gpe_credit_report_slow__many_groups),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
