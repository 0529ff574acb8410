// SPDX-License-Identifier: GPL-2.0
/* Flush of a closing epoch: late packets, repairs and void messages. */
#include "lib/packets.h"

static struct u_sock *s[U_NODES];
static struct u_net *net;
static u32 r[U_NODES];		/* node at each rank */

static void members(u32 n)
{
	u32 i;

	net = u_group(n, s);
	u_open_windows(net);
	for (i = 0; i < n; i++)
		r[i] = u_at_rank(net, i);
}

static bool is_data(const struct gpe_shim_buf *buf, bool dir)
{
	return host_packet_type(buf) == GPE_PK_DATA &&
	       !(buf->data[GPE_WIRE_HDR + 25] & 1) == !dir;
}

static struct w_pkt saved;

/* Drop the data of node @filter_arg, but save the packet to rank 1 for replay. */
static void drop_and_save(struct u_net *n, u32 from, u32 to,
			  const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	if (from != n->filter_arg || !is_data(buf, false))
		return;
	fate->copies = 0;
	if (to == r[1]) {
		assert_true(buf->len <= sizeof(saved.p));
		memcpy(saved.p, buf->data, buf->len);
		saved.len = buf->len;
	}
}

static void gpe_rx_allowed__late_data_is_dropped(void **state)
{
	u64 was;
	u32 i;

	(void)state;
	members(4);
	net->filter = drop_and_save;
	net->filter_arg = r[3];
	u_push(net, s[r[3]], GPE_FIFO, 50, 1);
	u_run(net, U_MS);
	assert_true(saved.len > 0);
	net->filter = NULL;
	u_kill(net, r[3]);
	u_wait(net, u_state_is(net, r[1], GPE_ST_WEDGED), 2000);
	was = u_count(net, r[1], GPE_CNT_DROP_WEDGED);
	u_inject(net, r[1], r[3], saved.p, saved.len);
	assert_int_equal(u_count(net, r[1], GPE_CNT_DROP_WEDGED) - was, 1);
	for (i = 0; i < 3; i++)
		u_wait(net, u_members(s[r[i]]) == 3, 2000);
	/* No promise has reported the message, so no node delivers it. */
	for (i = 0; i < 3; i++)
		assert_int_equal(u_msgs(s[r[i]]), 0);
	/* The packet is dropped in the new epoch as well. */
	was = u_count(net, r[1], GPE_CNT_DROP_EPOCH);
	put_unaligned_be64(U64_MAX, saved.p + W_AT(clear.number));
	u_inject(net, r[1], r[3], saved.p, saved.len);
	assert_int_equal(u_count(net, r[1], GPE_CNT_DROP_EPOCH) - was, 1);
	u_check(net);
	u_free(net);
}

/* Drop the directory log on its way to rank 1, except for repairs. */
static void no_log(struct u_net *n, u32 from, u32 to,
		   const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)n;
	(void)from;
	if (to == r[1] && is_data(buf, true) &&
	    !(buf->data[GPE_WIRE_HDR + 25] & 2))
		fate->copies = 0;
}

/* Messages deferred for a log entry are delivered, since the cut has that entry. */
static void gpe_stream_drain__log_comes_with_the_cut(void **state)
{
	struct u_sock *more;
	u32 i, k;

	(void)state;
	members(4);
	net->filter = no_log;
	more = u_join(net, r[2], "g");
	u_run(net, 20 * U_MS);
	for (k = 0; k < 5; k++) {
		u_push(net, s[r[0]], GPE_FIFO, 50, 10 + k);
		u_push(net, s[r[2]], GPE_TOTAL, 50, 20 + k);
	}
	u_run(net, 20 * U_MS);
	assert_int_equal(u_msgs(s[r[1]]), 0);
	u_kill(net, r[3]);
	for (i = 0; i < 3; i++)
		u_wait(net, u_members(s[r[i]]) == 4 &&
			    u_recs(s[r[i]], GPE_REC_VIEW) >= 2 &&
			    u_last_view(s[r[i]])->view->n_left == 1, 3000);
	for (i = 0; i < 3; i++)
		assert_int_equal(u_msgs(s[r[i]]), 10);
	assert_int_equal(u_msgs(more), 10);
	u_check(net);
	u_free(net);
}

/*
 * At first, deliver the data of rank 4 to the coordinator only. Once
 * @filter_arg is set, drop that percentage of all packets instead.
 */
static void to_first(struct u_net *n, u32 from, u32 to,
		     const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	if (n->filter_arg) {
		if (u_random(n, 100) < n->filter_arg)
			fate->copies = 0;
		return;
	}
	if (from == r[4] && to != r[0] && is_data(buf, false))
		fate->copies = 0;
}

static void gpe_cut_fetch__fetched_from_the_holder_under_loss(void **state)
{
	u32 i, k;

	(void)state;
	members(5);
	net->filter = to_first;
	for (k = 0; k < 30; k++)
		u_push(net, s[r[4]], k & 1 ? GPE_FIFO : GPE_TOTAL, 2000,
		       k + 1);
	u_run(net, 3 * U_MS);
	net->filter_arg = 30;
	u_kill(net, r[4]);
	for (i = 0; i < 4; i++)
		u_wait(net, u_members(s[r[i]]) == 4, 10000);
	for (i = 0; i < 4; i++)
		assert_int_equal(u_msgs(s[r[i]]), 30);
	assert_true(u_count(net, r[0], GPE_CNT_TX_RETRANSMITS) >= 3 * 30);
	u_check(net);
	u_free(net);
}

static void gpe_region_rx_repair__too_large_a_request(void **state)
{
	u64 was;
	struct w_pkt w;
	u32 n;

	(void)state;
	members(3);
	w_node = net->node[r[1]].host.engine;
	w_open(&w, GPE_PK_REPAIR, 0);
	n = gpe_wire_body(w.p + GPE_WIRE_HDR, &(struct gpe_stream_body){
		.mask = &U_SET(7), .seq = 1, .upto = U64_MAX });
	w_close(&w, n, 0);
	/* No epoch is closing, so the request is dropped. */
	was = u_count(net, r[0], GPE_CNT_DROP_WEDGED);
	u_inject(net, r[0], r[1], w.p, w.len);
	assert_int_equal(u_count(net, r[0], GPE_CNT_DROP_WEDGED) - was, 1);
	u_kill(net, r[2]);
	u_wait(net, u_state_is(net, r[0], GPE_ST_WEDGED), 2000);
	was = u_count(net, r[0], GPE_CNT_TX_RETRANSMITS);
	u_inject(net, r[0], r[1], w.p, w.len);
	/* Repeat for a stream that is not in the region. */
	w.p[GPE_WIRE_HDR + 24] = 9;
	u_inject(net, r[0], r[1], w.p, w.len);
	assert_true(u_count(net, r[0], GPE_CNT_TX_RETRANSMITS) - was < 20);
	u_wait(net, u_members(s[r[0]]) == 2 && u_members(s[r[1]]) == 2, 2000);
	u_free(net);
}

/*
 * Deliver the data of rank 2 only as repairs. Drop the ACCEPT of the first
 * proposal, and the READY of rank 2 for the second.
 */
static void two_proposals(struct u_net *n, u32 from, u32 to,
			  const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	u8 type = host_packet_type(buf);

	(void)to;
	if (from == r[2] && is_data(buf, false) &&
	    !(buf->data[GPE_WIRE_HDR + 25] & 2))
		fate->copies = 0;
	if (type == GPE_PK_ACCEPT && n->filter_arg) {
		fate->copies = 0;
		n->filter_arg = 2;
	}
	if (type == GPE_PK_READY && from == r[2])
		fate->copies = 0;
}

/*
 * The first proposal has ranks 0 and 1, and only its proposer accepts it. The
 * second has ranks 1 and 2, so rank 1 fetches items that only rank 2 has. Then
 * rank 2 crashes and the first proposal is adopted. Its cut excludes those
 * items, so neither survivor may deliver them.
 */
static void gpe_cut_set__fetched_for_another_proposal(void **state)
{
	struct gpe_region *rgn;
	u32 i;

	(void)state;
	members(3);
	net->filter = two_proposals;
	for (i = 0; i < 3; i++)
		u_push(net, s[r[2]], GPE_FIFO, 50, 10 + i);
	net->filter_arg = 1;
	for (i = 0; i < 2; i++)
		u_link(net, r[i], r[2], false);
	u_wait(net, net->filter_arg == 2, 2000);
	u_isolate(net, r[0], true);
	u_link(net, r[1], r[2], true);
	rgn = gpe_region_find(&net->node[r[1]].host.engine->ctx, U_SET(7),
			      false);
	assert_non_null(rgn);
	u_wait(net, gpe_stream(rgn, 2)->cum > gpe_stream(rgn, 2)->stable, 2000);
	u_kill(net, r[2]);
	net->filter = NULL;
	u_isolate(net, r[0], false);
	for (i = 0; i < 2; i++)
		u_wait(net, u_members(s[r[i]]) == 2, 5000);
	for (i = 0; i < 2; i++) {
		/* A rejoin would have no RESUMED record. */
		assert_int_equal(u_recs(s[r[i]], GPE_REC_SUSPENDED),
				 u_recs(s[r[i]], GPE_REC_RESUMED));
		assert_int_equal(u_msgs(s[r[i]]), 0);
	}
	u_check(net);
	u_free(net);
}

/* Drop both the log and the data of rank 2 on their way to rank 1. */
static void no_log_no_data(struct u_net *n, u32 from, u32 to,
			   const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	no_log(n, from, to, buf, fate);
	if (from == r[2] && to == r[1] && is_data(buf, false) &&
	    !(buf->data[GPE_WIRE_HDR + 25] & 2))
		fate->copies = 0;
}

static struct gpe_view *latest(u32 rank, const char *name)
{
	return gpe_group_by_name(&net->node[r[rank]].host.engine->ctx, name)
		->latest;
}

/*
 * Rank 2 sends a message in the old view, its marker, and a message in the new
 * view, and crashes. Rank 1 has not applied the log entry, so it waits for no
 * marker and knows of no unstable item. Only the new member's node has the
 * second message, and the first is lost.
 */
static void gpe_marker_lost__unknown_to_a_node_that_is_behind(void **state)
{
	struct u_sock *old, *dead, *joiner;

	(void)state;
	members(4);
	old = u_member(net, r[1], "h");
	dead = u_member(net, r[2], "h");
	u_wait(net, u_members(old) == 2, 1000);
	u_run(net, 200 * U_MS);
	net->filter = no_log_no_data;
	u_push(net, dead, GPE_FIFO, 50, 1);
	joiner = u_join(net, r[3], "h");
	u_wait(net, latest(2, "h")->n == 3, 100);
	u_push(net, dead, GPE_FIFO, 50, 2);
	u_run(net, 5 * U_MS);
	assert_int_equal(latest(1, "h")->n, 2);
	u_kill(net, r[2]);
	u_wait(net,
	       u_members(joiner) == 2 && u_last_view(joiner)->view->n_left == 1,
	       3000);
	u_wait(net, u_members(old) == 2 &&
		    u_last_view(old)->view->n_left == 1, 1000);
	assert_int_equal(u_msgs(old), 0);
	assert_int_equal(u_msgs(joiner), 0);
	u_check(net);
	u_free(net);
}

/* Deliver the data of rank 4 to rank 3 only, except for the log and repairs. */
static void to_rank3_only(struct u_net *n, u32 from, u32 to,
			  const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)n;
	if (from == r[4] && to != r[3] && is_data(buf, false) &&
	    !(buf->data[GPE_WIRE_HDR + 25] & 2))
		fate->copies = 0;
}

/* Send a query that only @responder receives. */
static void send_query(struct u_sock **old, struct u_sock **responder)
{
	struct u_sock *requester;

	members(5);
	*old = u_member(net, r[1], "h");
	*responder = u_member(net, r[3], "h");
	requester = u_member(net, r[4], "h");
	u_wait(net, u_members(*old) == 3, 1000);
	u_run(net, 200 * U_MS);
	net->filter = to_rank3_only;
	u_push(net, requester, GPE_CAUSAL, 50, 1);
	u_wait(net, u_msgs(*responder) == 1, 100);
}

/*
 * Crash both nodes that have the query. Check that @old ends up in a view of
 * @left members without having delivered a message.
 */
static void lose_query(struct u_sock *old, u32 left)
{
	u_run(net, 5 * U_MS);
	u_kill(net, r[3]);
	u_kill(net, r[4]);
	u_wait(net, u_members(old) == left, 5000);
	assert_int_equal(u_msgs(old), 0);
}

/*
 * The reply is sent in the next view, and all messages and markers of its
 * sender arrive. The query, from the previous view, is lost, which a new member
 * cannot detect by itself.
 */
static void gpe_marker_void_senders__reply_without_its_query(void **state)
{
	struct u_sock *old, *responder, *joiner;

	(void)state;
	send_query(&old, &responder);
	joiner = u_join(net, r[2], "h");
	u_wait(net, latest(3, "h")->n == 4, 100);
	u_push(net, responder, GPE_CAUSAL, 50, 2);
	lose_query(old, 2);
	u_wait(net, u_members(joiner) == 2, 1000);
	assert_int_equal(u_msgs(joiner), 0);
	u_check(net);
	u_free(net);
}

/*
 * A query is lost but its reply arrives, after more than GPE_MARKER_DEPS joins
 * on the same nodes. The reply and all messages sent after the first join must
 * be discarded.
 */
static void gpe_marker_void_senders__more_views_than_deps(void **state)
{
	struct u_sock *old, *responder;
	u32 i;

	(void)state;
	send_query(&old, &responder);
	u_push(net, responder, GPE_CAUSAL, 50, 2);
	for (i = 0; i <= GPE_MARKER_DEPS; i++) {
		u_join(net, r[1], "h");
		u_wait(net, latest(3, "h")->n == 4 + i, 100);
		u_push(net, responder, GPE_CAUSAL, 50, 3 + i);
	}
	lose_query(old, 2 + GPE_MARKER_DEPS);
	u_check(net);
	u_free(net);
}

/*
 * A query is delayed or lost while joins change the group's node set more often
 * than GPE_MARKER_DEPS allows. Sends must block until the view is installed. If
 * the query is lost, the messages sent after it are discarded.
 */
static void gpe_marker_deps_add__senders_wait(void **state)
{
	struct u_sock *old, *responder;
	u32 dies, i;

	(void)state;
	gpe_shim_marker_deps = 2;
	for (dies = 0; dies < 2; dies++) {
		send_query(&old, &responder);
		for (i = 0; i < 3; i++) {
			u_push(net, responder, GPE_CAUSAL, 50, 2 + i);
			u_join(net, r[i ? 0 : 2], "h");
			u_wait(net, latest(3, "h")->n == 4 + i, 100);
		}
		assert_int_equal(u_send(net, responder, GPE_CAUSAL, 50, 5),
				 -EAGAIN);
		assert_int_equal(responder->block, GPE_BLOCK_VIEW);
		if (dies) {
			lose_query(old, 4);
		} else {
			net->filter = NULL;
			u_push(net, responder, GPE_CAUSAL, 50, 5);
			u_wait(net, u_msgs(old) == 5, 1000);
		}
		u_check(net);
		u_free(net);
	}
	gpe_shim_marker_deps = GPE_MARKER_DEPS_DEFAULT;
}

/* Another proposal may have a shorter cut, so fetched entries wait for the decision. */
static void gpe_log_apply_stream__not_while_wedged(void **state)
{
	struct gpe_stream *log;
	struct gpe_ctx *ctx;
	u64 applied, received;

	(void)state;
	members(4);
	ctx = &net->node[r[1]].host.engine->ctx;
	log = gpe_stream(gpe_region_dir(ctx), 0);
	applied = ctx->last_index;
	received = log->cum;
	net->filter = no_log;
	u_join(net, r[2], "g");
	u_run(net, 20 * U_MS);

	u_kill(net, r[3]);
	u_wait(net, log->cum > received, 3000);
	assert_true(u_state_is(net, r[1], GPE_ST_WEDGED));
	assert_int_equal(ctx->last_index, applied);

	u_wait(net, u_one_view(net, 15 & ~BIT(r[3])), 3000);
	u_check(net);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			gpe_marker_void_senders__reply_without_its_query),
		cmocka_unit_test(gpe_marker_void_senders__more_views_than_deps),
		cmocka_unit_test(gpe_marker_deps_add__senders_wait),
		cmocka_unit_test(
			gpe_marker_lost__unknown_to_a_node_that_is_behind),
		cmocka_unit_test(gpe_cut_set__fetched_for_another_proposal),
		cmocka_unit_test(gpe_rx_allowed__late_data_is_dropped),
		cmocka_unit_test(gpe_stream_drain__log_comes_with_the_cut),
		cmocka_unit_test(
			gpe_cut_fetch__fetched_from_the_holder_under_loss),
		cmocka_unit_test(gpe_region_rx_repair__too_large_a_request),
		cmocka_unit_test(gpe_log_apply_stream__not_while_wedged),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
