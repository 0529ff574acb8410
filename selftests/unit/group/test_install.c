// SPDX-License-Identifier: GPL-2.0
/* View installation, and the view in which a message is delivered. */
#include "lib/cluster.h"
#include "stream/region.h"

static struct u_sock *s[U_NODES];
static struct u_net *net;
static u32 r[U_NODES];		/* node at each rank */

static void members(u32 n)
{
	u32 i;

	net = u_group(n, s);
	for (i = 0; i < n; i++)
		r[i] = u_at_rank(net, i);
}

static bool is_data(const struct gpe_shim_buf *buf)
{
	return host_packet_type(buf) == GPE_PK_DATA &&
	       !(buf->data[GPE_WIRE_HDR + 25] & 1);
}

/* Deliver the DATA packets of rank 1 only to rank 3. */
static void one_to_three(struct u_net *n, u32 from, u32 to,
			 const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)n;
	if (from == r[1] && to != r[3] && is_data(buf))
		fate->copies = 0;
}

/*
 * Rank 3 has a message that the others lack. If rank 3
 * installed the next view and then crashed with the sender, the others would
 * install the same view without that message.
 */
static void gpe_stage_done__markers_must_be_stable(void **state)
{
	struct u_sock *more;
	u32 i;

	(void)state;
	members(5);
	net->filter = one_to_three;
	u_push(net, s[r[1]], GPE_FIFO, 50, 1);
	more = u_join(net, r[0], "g");
	u_run(net, 30 * U_MS);
	assert_true(u_got(s[r[3]], 1));
	assert_int_equal(u_members(s[r[3]]), 5);
	u_kill(net, r[1]);
	u_kill(net, r[3]);
	net->filter = NULL;
	for (i = 0; i < 5; i += 2)
		u_wait(net, u_members(s[r[i]]) == 4, 3000);
	u_wait(net, more->base.attached, 1000);
	u_check(net);
	u_free(net);
}

static void drop_flushed(struct u_net *n, u32 from, u32 to,
			 const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)n;
	(void)from;
	(void)to;
	if (host_packet_type(buf) == GPE_PK_FLUSHED)
		fate->copies = 0;
}

static u64 repeats(u32 rank)
{
	return gpe_counters(
		net->node[r[rank]].host.engine)[GPE_CNT_FLUSH_REPEATS];
}

/* FLUSHED is repeated once, as an item, and only if the marker is late. */
static void gpe_flushed_repeat__once_if_the_marker_is_late(void **state)
{
	struct u_sock *more;
	u64 before;

	(void)state;
	members(3);
	before = repeats(1) + repeats(2);
	more = u_join(net, r[1], "g");
	u_run(net, 100 * U_MS);
	assert_true(more->base.attached);
	assert_int_equal(repeats(1) + repeats(2), before);
	net->filter = drop_flushed;
	more = u_join(net, r[1], "g");
	u_run(net, 10 * U_MS);
	assert_false(more->base.attached);
	u_wait(net, more->base.attached, 100);
	u_run(net, 2000 * U_MS);
	assert_int_equal(repeats(1) + repeats(2), before + 2);
	u_check(net);
	u_free(net);
}

/* The last round trip was measured across an outage of ten seconds. */
static void gpe_marker_timeout__after_an_outage(void **state)
{
	struct gpe_region *rgn;
	struct gpe_ctx *ctx;
	struct u_sock *more;

	(void)state;
	members(3);
	u_push(net, s[r[1]], GPE_FIFO, 50, 1);
	u_run(net, 100 * U_MS);
	ctx = &net->node[r[1]].host.engine->ctx;
	list_for_each_entry(rgn, &ctx->regions.list, all)
		rgn->rtx.srtt_ns = 10000 * U_MS;

	net->filter = drop_flushed;
	more = u_join(net, r[2], "g");
	u_wait(net, more->base.attached, 1500);
	u_check(net);
	u_free(net);
}

static void drop_log_to_two(struct u_net *n, u32 from, u32 to,
			    const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)n;
	(void)from;
	if (to == r[2] && host_packet_type(buf) == GPE_PK_DATA && !is_data(buf))
		fate->copies = 0;
}

/*
 * Only its credit shows that a new node has the log entry of a view. If it were the
 * only survivor, it could not deliver a safe message without that entry.
 */
static void gpe_submit__waits_until_a_new_node_has_the_view(void **state)
{
	struct u_sock *sender;

	(void)state;
	members(3);
	sender = u_join(net, r[0], "h");
	u_join(net, r[1], "h");
	u_run(net, 50 * U_MS);
	net->filter = drop_log_to_two;
	u_join(net, r[2], "h");
	u_run(net, 50 * U_MS);
	assert_int_equal(sender->base.local->grp->latest->n, 3);
	assert_int_equal(u_send(net, sender, GPE_SAFE, 8, 1), -EAGAIN);
	u_run(net, 50 * U_MS);
	assert_int_equal(u_send(net, sender, GPE_SAFE, 8, 1), -EAGAIN);
	net->filter = NULL;
	u_wait(net, !u_send(net, sender, GPE_SAFE, 8, 1), 1000);
	u_free(net);
}

static void slow_from_two(struct u_net *n, u32 from, u32 to,
			  const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)n;
	(void)buf;
	if (from == r[2] && to == r[1])
		fate->delay_ns = 30 * U_MS;
}

/* Installation waits for the messages of the previous view, but senders do not block. */
static void gpe_stage_done__earlier_messages_come_first(void **state)
{
	struct u_sock *more;
	const struct gpe_vid *vid;
	u32 i;

	(void)state;
	members(3);
	net->filter = slow_from_two;
	u_push(net, s[r[2]], GPE_FIFO, 50, 1);
	more = u_join(net, r[0], "g");
	u_run(net, 10 * U_MS);
	assert_int_equal(u_members(s[r[1]]), 3);
	/*
	 * These messages are stamped with the new view, and delivered in it
	 * everywhere.
	 */
	u_push(net, s[r[0]], GPE_TOTAL, 50, 2);
	u_push(net, s[r[1]], GPE_TOTAL, 50, 3);
	vid = &s[r[1]]->vid;
	u_wait(net, more->base.attached && u_got(more, 2) && u_got(more, 3),
	       1000);
	assert_int_equal(gpe_vid_cmp(&u_msg(more, 0)->vid, vid), 0);
	assert_false(u_got(more, 1));
	for (i = 0; i < 3; i++) {
		u_wait(net, u_msgs(s[i]) == 3, 1000);
		assert_int_equal(u_msg(s[i], 0)->tag, 1);
		assert_int_equal(u_msg(s[i], 0)->position, 1);
		assert_int_equal(u_msg(s[i], 1)->position, 1);
	}
	u_check(net);
	u_free(net);
}

static void jitter(struct u_net *n, u32 from, u32 to,
		   const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)from;
	(void)to;
	(void)buf;
	fate->delay_ns = u_random(n, 4000000);
	fate->copies = u_random(n, 10) != 0;
}

static void gpe_view_change__joins_and_leaves_amid_traffic(void **state)
{
	u64 tag = 0;
	u32 i, k;

	(void)state;
	members(4);
	net->filter = jitter;
	for (k = 0; k < 150; k++) {
		for (i = 0; i < 4; i++)
			u_send(net, s[i], k & 1 ? GPE_TOTAL : GPE_FIFO,
			       8 + u_random(net, 3000), ++tag);
		if (k % 5 == 2) {
			i = u_random(net, 4);
			u_leave(net, s[i]);
			s[i] = u_join(net, i, "g");
		}
		u_run(net, U_MS);
	}
	net->filter = NULL;
	for (i = 0; i < 4; i++)
		u_wait(net, s[i]->base.attached && u_members(s[i]) == 4, 5000);
	for (i = 0; i < 4; i++)
		u_push(net, s[i], GPE_TOTAL, 8, ++tag);
	for (i = 0; i < 4; i++)
		u_wait(net, u_got(s[i], tag), 2000);
	u_check(net);
	u_free(net);
}

/* A group on a subset of the nodes gets its own region. */
static void gpe_region_for__subsets(void **state)
{
	struct u_sock *x[16][4];
	char name[8];
	u32 set, i;

	(void)state;
	members(4);
	for (set = 1; set < 16; set++) {
		snprintf(name, sizeof(name), "set%u", set);
		for (i = 0; i < 4; i++)
			x[set][i] = set >> i & 1 ? u_member(net, i, name) :
						   NULL;
	}
	u_run(net, 100 * U_MS);
	for (set = 1; set < 16; set++)
		for (i = 0; i < 4; i++)
			if (x[set][i])
				u_push(net, x[set][i], GPE_TOTAL, 3000,
				       set * 10 + i);
	u_run(net, 500 * U_MS);
	for (set = 1; set < 16; set++)
		for (i = 0; i < 4; i++)
			if (x[set][i])
				assert_int_equal(u_msgs(x[set][i]),
						 hweight64(set));
	assert_true(net->node[0].host.engine->ctx.regions.n >= 9);
	u_check(net);
	u_free(net);
}

/* A group passes through all 64 sets that have node 0. Few regions remain. */
static void gpe_regions_set_floor__frees_regions(void **state)
{
	struct u_sock *x[7] = { NULL };
	u32 i, k;

	(void)state;
	net = u_cluster(7);
	x[0] = u_member(net, 0, "g");
	for (i = 1; i < 64; i++) {
		/* Gray code: each step changes one node. */
		k = 1 + __builtin_ctz(i);
		if (x[k])
			u_leave(net, x[k]);
		x[k] = x[k] ? NULL : u_member(net, k, "g");
		u_push(net, x[0], GPE_TOTAL, 8, i);
		u_run(net, 20 * U_MS);
	}

	/* A promise lists a stream until its commit point is announced. */
	u_run(net, GPE_HEARTBEAT_NS);
	for (i = 0; i < 7; i++) {
		struct gpe_ctx *ctx = &net->node[i].host.engine->ctx;

		assert_int_equal(ctx->regions.generation, 3);
		/* The log, pairs, all nodes, and the regions above the floor. */
		assert_in_range(ctx->regions.n, 2, 9 + GPE_FLOOR_REGIONS);
		assert_in_range(gpe_cut_report(ctx, NULL, 0), 0,
				GPE_FLOOR_REGIONS);
	}
	assert_int_equal(u_msgs(x[0]), 63);
	u_free(net);
}

/* The work exceeds the output of one step. */
static void gpe_group_output__work_exceeds_one_step(void **state)
{
	struct u_sock *x[300];
	char name[8];
	u32 i;

	(void)state;
	net = u_cluster(2);
	for (i = 0; i < 300; i++) {
		snprintf(name, sizeof(name), "n%u", i);
		x[i] = u_join(net, 0, name);
		u_join(net, 1, name);
	}
	for (i = 0; i < 300; i++)
		u_wait(net, u_members(x[i]) == 2, 5000);
	u_run(net, 1000 * U_MS);
	u_kill(net, 1);
	u_wait(net, u_one_view(net, 1), 3000);
	for (i = 0; i < 300; i++) {
		u_wait(net, u_members(x[i]) == 1, 100);
		assert_int_equal(u_last_view(x[i])->view->m[1].reason,
				 GPE_REASON_NODE_DOWN);
	}
	u_check(net);
	u_free(net);
}

/* A group that loses no member keeps its view in the next epoch. */
static void
gpe_view_change_epoch__unchanged_groups_keep_their_view(void **state)
{
	struct u_sock *a, *b;
	struct gpe_vid vid;

	(void)state;
	members(4);
	a = u_member(net, r[0], "two");
	b = u_member(net, r[1], "two");
	u_wait(net, u_members(a) == 2, 1000);
	u_push(net, a, GPE_TOTAL, 10, 1);
	vid = u_last_view(a)->vid;
	u_kill(net, r[3]);
	u_wait(net, u_members(s[r[0]]) == 3, 3000);
	u_push(net, b, GPE_TOTAL, 10, 1);
	u_wait(net, u_msgs(a) == 2, 1000);
	assert_int_equal(gpe_vid_cmp(&u_last_view(a)->vid, &vid), 0);
	assert_int_equal(gpe_vid_cmp(&u_msg(a, 1)->vid, &vid), 0);
	assert_int_equal(u_msg(a, 1)->position, 2);
	u_check(net);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_stage_done__markers_must_be_stable),
		cmocka_unit_test(
			gpe_flushed_repeat__once_if_the_marker_is_late),
		cmocka_unit_test(
			gpe_submit__waits_until_a_new_node_has_the_view),
		cmocka_unit_test(gpe_stage_done__earlier_messages_come_first),
		cmocka_unit_test(
			gpe_view_change__joins_and_leaves_amid_traffic),
		cmocka_unit_test(
			gpe_view_change_epoch__unchanged_groups_keep_their_view),
		cmocka_unit_test(gpe_marker_timeout__after_an_outage),
		cmocka_unit_test(gpe_region_for__subsets),
		cmocka_unit_test(gpe_regions_set_floor__frees_regions),
		cmocka_unit_test(gpe_group_output__work_exceeds_one_step),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
