// SPDX-License-Identifier: GPL-2.0
/* Failure detector: node identification, suspicion and pauses. */
#include "lib/cluster.h"
#include "detect/path.h"

static struct u_sock *s[U_NODES];

static void gpe_path_identify__id_in_use_is_refused(void **state)
{
	struct u_net *net = u_new(4);
	struct gpe_peer_info info;
	u32 i;

	(void)state;
	u_supply(net, NULL);
	for (i = 0; i < 3; i++)
		u_start(net, i);
	u_wait(net, u_one_view(net, 7), 5000);
	net->node[3].cfg.id = 2;	/* same id as node 1 */
	u_start(net, 3);
	u_run(net, 3000 * U_MS);
	assert_true(u_state_is(net, 3, GPE_ST_JOINING));
	assert_int_equal(u_reason(net, 3), GPE_NODE_REASON_DUP_ID);
	for (i = 0; i < 4; i++)
		assert_true(u_count(net, i, GPE_CNT_DROP_DUP_ID) > 0);
	assert_true(u_one_view(net, 7));
	/* Every node reports the duplicate id on the conflicting path. */
	for (i = 0; i < 4; i++) {
		u32 path = i == 3 ? 1 : 3;

		assert_int_equal(gpe_peer_info(net->node[i].host.engine, path,
					       &info),
				 0);
		assert_int_equal(info.dup_id, 2);
	}
	/* The id becomes free when its first user leaves. */
	u_goodbye(net, 1);
	u_run(net, 10 * U_MS);
	u_kill(net, 1);
	u_wait(net, net->node[3].host.engine->ctx.ep.n == 3, 10000);
	u_free(net);
}

static void gpe_path_identify__two_newcomers_of_one_id(void **state)
{
	struct u_net *net = u_new(4);
	u32 i, in;

	(void)state;
	net->node[3].cfg.id = 3;	/* same id as node 2 */
	u_supply(net, (u8[]){ 1, 1, 0, 0 });
	for (i = 0; i < 4; i++)
		u_start(net, i);
	u_run(net, 10000 * U_MS);
	in = u_state_is(net, 2, GPE_ST_NORMAL) +
	     u_state_is(net, 3, GPE_ST_NORMAL);
	assert_true(in <= 1);
	/* Once one duplicate is gone, the other must be admitted. */
	u_kill(net, u_state_is(net, 2, GPE_ST_NORMAL) ? 3 : 2);
	u_wait(net, net->node[0].host.engine->ctx.ep.n == 3, 10000);
	u_free(net);
}

static void gpe_wire_decode__other_cluster_is_dropped(void **state)
{
	struct u_net *net = u_new(3);
	u32 i;

	(void)state;
	net->node[2].cfg.cluster = 8;
	u_supply(net, NULL);
	for (i = 0; i < 3; i++)
		u_start(net, i);
	u_wait(net, u_one_view(net, 3), 5000);
	u_run(net, 1000 * U_MS);
	assert_true(u_count(net, 0, GPE_CNT_DROP_CLUSTER) > 10);
	assert_true(u_count(net, 2, GPE_CNT_DROP_CLUSTER) > 20);
	assert_true(u_state_is(net, 2, GPE_ST_JOINING));
	assert_int_equal(net->node[0].host.engine->path[2].id, 0);
	u_free(net);
}

/* A quick restart ends the old incarnation without a suspicion timeout. */
static void gpe_path_evict__restart_is_noticed_at_once(void **state)
{
	struct u_net *net = u_group(3, s);
	u64 at;

	(void)state;
	u_kill(net, 2);
	u_run(net, 20 * U_MS);
	u_start(net, 2);
	at = net->now;
	u_wait(net, u_members(s[0]) == 2 && u_members(s[1]) == 2, 1000);
	assert_true(net->now - at < 100 * U_MS);
	u_wait(net, u_one_view(net, 7), 5000);
	u_check(net);
	u_free(net);
}

static u64 hb_delays(struct u_net *net, u32 node, u32 from, u32 to)
{
	u64 n = 0;

	for (; from <= to; from++)
		n += u_count(net, node, GPE_CNT_HB_64US + from);
	return n;
}

static void gpe_hb_count_delay__buckets(void **state)
{
	struct u_net *net = u_group(3, s);
	u64 before, all;

	(void)state;
	assert_int_equal(GPE_CNT_HB_LATER - GPE_CNT_HB_64US, GPE_HB_LATE_N - 1);
	/* The latency is constant, so no heartbeat is delayed. */
	before = hb_delays(net, 0, 0, 0);
	u_run(net, 1000 * U_MS);
	assert_in_range(hb_delays(net, 0, 0, 0) - before, 18, 22);
	assert_int_equal(hb_delays(net, 0, 8, GPE_HB_LATE_N - 1), 0);
	/* A pause delays the next heartbeat by its length less one interval. */
	all = hb_delays(net, 0, 0, GPE_HB_LATE_N - 1);
	net->node[1].paused_until = net->now + 140 * U_MS;
	u_run(net, 300 * U_MS);
	assert_true(hb_delays(net, 0, 0, GPE_HB_LATE_N - 1) > all);
	assert_in_range(hb_delays(net, 0, 10, 12), 1, 2);
	assert_int_equal(hb_delays(net, 0, 13, GPE_HB_LATE_N - 1), 0);
	u_free(net);
}

static void gpe_update_suspects__silence_is_suspected(void **state)
{
	struct u_net *net = u_group(3, s);
	struct gpe_peer_info info;
	u64 at;

	(void)state;
	assert_int_equal(gpe_peer_info(net->node[0].host.engine, 2, &info), 0);
	assert_true(info.up && info.node == 3 && info.mtu == 1472);
	assert_true(info.rtt_ns >= 200000 && info.rtt_ns < 400000);
	assert_int_equal(gpe_peer_info(net->node[0].host.engine, 0, &info),
			 -ENOENT);
	assert_int_equal(gpe_peer_info(net->node[0].host.engine, GPE_PATHS_MAX,
				       &info),
			 -ENOENT);
	u_kill(net, 2);
	at = net->now;
	u_wait(net, u_count(net, 0, GPE_CNT_SUSPICIONS), 1000);
	assert_true(net->now - at > 190 * U_MS && net->now - at < 340 * U_MS);
	u_wait(net,
	       !gpe_peer_info(net->node[0].host.engine, 2, &info) && !info.up,
	       200);
	u_free(net);
}

static void drop_randomly(struct u_net *net, u32 from, u32 to,
			  const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)from;
	(void)to;
	(void)buf;
	if (u_random(net, 100) < 20)
		fate->copies = 0;
}

static void gpe_detect_check__packet_loss_is_tolerated(void **state)
{
	struct u_net *net = u_group(3, s);
	u64 epoch = net->node[0].host.engine->ctx.ep.epoch;

	(void)state;
	net->filter = drop_randomly;
	u_run(net, 60000 * U_MS);
	assert_int_equal(net->node[0].host.engine->ctx.ep.epoch, epoch);
	assert_true(u_one_view(net, 7));
	u_free(net);
}

/* ---- pauses ---- */

static void
gpe_cluster_check_lease__clock_jumps_and_the_epoch_is_open(void **state)
{
	struct u_net *net = u_group(3, s);
	u64 epoch = net->node[1].host.engine->ctx.ep.epoch, was;
	u32 wakes;

	(void)state;
	was = u_count(net, 1, GPE_CNT_LEASES_LOST);
	net->node[1].skew += 10000 * U_MS;
	/* A send that is the first event after the pause must block too. */
	net->cut[1][0] = true;
	net->cut[1][2] = true;
	assert_int_equal(u_send(net, s[1], GPE_FIFO, 10, 1), -EAGAIN);
	assert_int_equal(s[1]->block, GPE_BLOCK_SUSPENDED);
	assert_int_equal(u_count(net, 1, GPE_CNT_LEASES_LOST) - was, 1);
	assert_true(net->node[1].host.engine->ctx.suspended);
	assert_int_equal(u_reason(net, 1), GPE_NODE_REASON_NO_LEASE);
	u_push(net, s[0], GPE_FIFO, 10, 2);
	u_run(net, 20 * U_MS);
	assert_false(u_got(s[1], 2));
	/* No peer has received a request for the lease so far. */
	wakes = s[1]->base.group->wakes;
	net->cut[1][0] = false;
	net->cut[1][2] = false;
	u_wait(net, !net->node[1].host.engine->ctx.suspended, 100);
	assert_int_equal(net->node[1].host.engine->ctx.ep.epoch, epoch);
	u_wait(net, s[1]->base.group->wakes > wakes && u_got(s[1], 2), 500);
	assert_int_equal(u_send(net, s[1], GPE_FIFO, 10, 1), 0);
	u_wait(net, u_got(s[0], 1), 500);
	u_check(net);
	u_free(net);
}

static void gpe_cluster_check_lease__excluded_during_pause(void **state)
{
	struct u_net *net = u_group(3, s);
	u64 inc = net->node[1].host.engine->ctx.inc;
	u32 msgs;

	(void)state;
	net->node[1].paused_until = net->now + 10000 * U_MS;
	u_wait(net, u_members(s[0]) == 2 && u_members(s[2]) == 2, 2000);
	u_push(net, s[0], GPE_TOTAL, 10, 1);
	u_push(net, s[2], GPE_TOTAL, 10, 1);
	msgs = u_msgs(s[1]);
	u_run(net, 9500 * U_MS);
	u_wait(net, u_count(net, 1, GPE_CNT_LEASES_LOST), 1000);
	u_wait(net, u_one_view(net, 7), 5000);
	assert_true(net->node[1].host.engine->ctx.inc != inc);
	assert_int_equal(u_recs(s[1], GPE_REC_SUSPENDED), 1);
	assert_int_equal(u_msgs(s[1]), msgs);
	u_wait(net, u_members(s[1]) == 3, 1000);
	u_check(net);
	u_free(net);
}

/*
 * The votes for the first view arrive while the proposer is paused. On resuming
 * it has no lease, because the others may have left that view.
 */
static void gpe_cluster_check_lease__decision_queued_during_pause(void **state)
{
	struct u_net *net = u_new(3);
	struct gpe_node *proposer;
	u32 i;

	(void)state;
	u_supply(net, NULL);
	for (i = 0; i < 3; i++)
		u_start(net, i);
	proposer = net->node[0].host.engine;
	s[0] = u_join(net, 0, "g");
	u_wait(net, proposer->cluster->proposer.phase == GPE_PH_ACCEPT, 2000);
	net->node[0].paused_until = net->now + 2000 * U_MS;
	u_run(net, 1900 * U_MS);
	assert_int_equal(proposer->ctx.ep.n, 0);
	u_wait(net, proposer->ctx.ep.n == 3, 200);
	assert_true(proposer->ctx.suspended);
	assert_int_equal(u_recs(s[0], GPE_REC_VIEW), 0);
	u_wait(net, u_one_view(net, 7), 5000);
	u_wait(net, u_members(s[0]) == 1, 1000);
	assert_false(net->node[0].host.engine->ctx.suspended);
	u_free(net);
}

/* All nodes pause together, so nothing is decided meanwhile. */
static void gpe_cluster_check_lease__all_paused(void **state)
{
	struct u_net *net = u_group(3, s);
	u32 i;

	(void)state;
	for (i = 0; i < 3; i++)
		net->node[i].paused_until = net->now + 5000 * U_MS;
	u_run(net, 5500 * U_MS);
	u_wait(net, u_one_view(net, 7), 5000);
	for (i = 0; i < 3; i++)
		u_push(net, s[i], GPE_TOTAL, 10, i + 1);
	for (i = 0; i < 3; i++)
		u_wait(net, u_msgs(s[i]) == 3, 1000);
	u_check(net);
	u_free(net);
}

static void gpe_cluster_check_lease__singleton_needs_no_lease(void **state)
{
	struct u_net *net = u_new(1);
	struct u_sock *one;

	(void)state;
	u_start_alone(net, 0);
	one = u_member(net, 0, "g");
	net->node[0].skew += 100000 * U_MS;
	assert_int_equal(u_send(net, one, GPE_TOTAL, 10, 1), 0);
	assert_true(u_got(one, 1));
	assert_int_equal(u_count(net, 0, GPE_CNT_LEASES_LOST), 0);
	u_free(net);
}

/* ---- configuration ---- */

static void gpe_detect_update_peer__removed_and_added(void **state)
{
	struct u_net *net = u_group(3, s);
	struct gpe_event ev = { .type = GPE_EV_PEER_DEL };
	struct gpe_peer_info info;

	(void)state;
	ev.peer.path = 2;
	u_event(net, 0, &ev);
	assert_int_equal(gpe_peer_info(net->node[0].host.engine, 2, &info),
			 -ENOENT);
	u_wait(net,
	       net->node[0].host.engine->ctx.ep.n == 2 ||
		       net->node[1].host.engine->ctx.ep.n == 2,
	       3000);
	u_run(net, 200 * U_MS);
	assert_true(u_count(net, 0, GPE_CNT_DROP_PATH) > 0);
	ev.type = GPE_EV_PEER_ADD;
	ev.peer.mtu = 1472;
	u_event(net, 0, &ev);
	u_wait(net, u_one_view(net, 7), 20000);
	/* An out-of-range path is ignored. */
	ev.peer.path = GPE_PATHS_MAX;
	u_event(net, 0, &ev);
	ev.type = GPE_EV_PEER_DEL;
	u_event(net, 0, &ev);
	u_run(net, 500 * U_MS);
	assert_true(u_one_view(net, 7));
	u_check(net);
	u_free(net);
}

static void gpe_pmtu_update_frag_len__minimum_of_all_paths(void **state)
{
	struct u_net *net = u_group(3, s);
	struct gpe_event ev = { .type = GPE_EV_PEER_ADD };

	(void)state;
	assert_int_equal(net->node[0].host.engine->ctx.frag_len,
			 (1472 - 152 - GPE_AUTH_TAG_LEN) & ~7);
	ev.peer.path = 1;
	ev.peer.mtu = 9000;
	u_event(net, 0, &ev);
	assert_int_equal(net->node[0].host.engine->ctx.frag_len,
			 (1472 - 152 - GPE_AUTH_TAG_LEN) & ~7);
	ev.peer.path = 2;
	ev.peer.mtu = 1250;
	u_event(net, 0, &ev);
	assert_int_equal(net->node[0].host.engine->ctx.frag_len,
			 (1250 - 152 - GPE_AUTH_TAG_LEN) & ~7);
	net->node[0].mtu = 1250;
	/* Messages with the old fragment size still arrive. */
	u_push(net, s[0], GPE_TOTAL, 50000, 1);
	u_push(net, s[1], GPE_TOTAL, 50000, 2);
	u_wait(net, u_got(s[2], 1) && u_got(s[2], 2), 1000);
	u_free(net);
}

static void gpe_detect_check_sender__own_and_old_packets(void **state)
{
	struct u_net *net = u_group(3, s);
	struct gpe_node *e = net->node[1].host.engine;
	u64 self = u_count(net, 0, GPE_CNT_DROP_SELF);
	u64 other = u_count(net, 0, GPE_CNT_DROP_INC);
	u64 unverified = u_count(net, 0, GPE_CNT_DROP_UNVERIFIED);
	u64 epoch = u_count(net, 0, GPE_CNT_DROP_EPOCH);
	u8 p[GPE_HDR_MAX] = { 0 };
	u32 len;

	(void)state;
	/* A looped-back packet. */
	len = gpe_wire_open(&net->node[0].host.engine->ctx, p, GPE_PK_GOODBYE,
			    0);
	gpe_wire_close(p, len);
	u_inject(net, 0, 1, p, len);
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_SELF) - self, 1);
	/* A packet for another incarnation. */
	len = gpe_wire_open(&e->ctx, p, GPE_PK_GOODBYE, 12345);
	gpe_wire_close(p, len);
	u_inject(net, 0, 1, p, len);
	/* A packet from an incarnation that does not exist. */
	e->ctx.inc++;
	len = gpe_wire_open(&e->ctx, p, GPE_PK_GOODBYE, 0);
	e->ctx.inc--;
	gpe_wire_close(p, len);
	u_inject(net, 0, 1, p, len);
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_INC) - other, 1);
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_UNVERIFIED) - unverified,
			 1);
	/* Stream data of the previous epoch. */
	e->ctx.ep.epoch--;
	len = gpe_wire_open(&e->ctx, p, GPE_PK_ACK, 0);
	e->ctx.ep.epoch++;
	len += gpe_wire_body(p + len, &(struct gpe_stream_body){
		.mask = &U_SET(7) });
	len += gpe_wire_applied(p + len, 0);
	gpe_wire_close(p, len);
	u_inject(net, 0, 1, p, len);
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_EPOCH) - epoch, 1);
	/* A packet on a path that was not configured. */
	u_inject(net, 0, 7, p, len);
	u_inject(net, 0, GPE_PATHS_MAX, p, len);
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_PATH), 2);
	assert_true(u_one_view(net, 7));
	u_free(net);
}

static u8 saved_hb[GPE_HDR_MAX];
static u32 saved_hb_len;

static void save_hb(struct u_net *net, u32 from, u32 to,
		    const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)to;
	(void)fate;
	if (from != net->filter_arg || host_packet_type(buf) != GPE_PK_HB)
		return;
	saved_hb_len = buf->len;
	memcpy(saved_hb, buf->data, buf->len);
}

/* Inject the saved heartbeat of node 1 into node 0, with the packet number @nr. */
static void inject_hb(struct u_net *net, u64 nr)
{
	put_unaligned_be64(nr, saved_hb + W_AT(clear.number));
	u_replay(net, 0, 1, saved_hb, saved_hb_len);
}

static void gpe_hb_is_newer__old_and_corrupt_numbers(void **state)
{
	struct u_net *net = u_group(3, s);
	struct gpe_path *p = &net->node[0].host.engine->path[1];
	struct gpe_w_hb *w = (void *)(saved_hb + GPE_WIRE_HDR);
	struct gpe_ctx *sender = &net->node[1].host.engine->ctx;
	u64 gap;

	(void)state;
	net->filter = save_hb;
	net->filter_arg = 1;
	saved_hb_len = 0;
	u_wait(net, saved_hb_len, 500);
	net->filter = NULL;
	w->nonce = 0;
	w->lag_ms = cpu_to_be16(7);
	/* A heartbeat that a later one has overtaken is ignored. */
	gap = ++sender->tx_number;
	u_wait(net, p->hb.number > gap, 110);
	inject_hb(net, gap);
	assert_int_equal(p->hb.lag_ns, 0);
	/* A corrupt number far ahead looks like a rollback of the sender. */
	inject_hb(net, U64_MAX);
	assert_int_equal(p->hb.lag_ns, 7 * U_MS);
	u_wait(net, !p->hb.lag_ns, 110);
	u_wait(net, u_one_view(net, 7), 5000);
	u_free(net);
}

/* A corrupt epoch number must not exhaust the number space. */
static void gpe_note_max_epoch__not_from_the_far_future(void **state)
{
	struct u_net *net = u_group(4, s);
	struct gpe_node *e = net->node[0].host.engine;

	(void)state;
	net->filter = save_hb;
	net->filter_arg = 1;
	saved_hb_len = 0;
	u_wait(net, saved_hb_len, 500);
	net->filter = NULL;
	put_unaligned_be64(GPE_EPOCH_LIMIT - 1, saved_hb + GPE_WIRE_HDR);
	u_inject(net, 0, 1, saved_hb, saved_hb_len);
	/* A plausible number: the clocks of a cluster are a few years ahead. */
	put_unaligned_be64(gpe_wall(e) + GPE_EPOCH_AHEAD / 2,
			   saved_hb + GPE_WIRE_HDR);
	u_inject(net, 0, 1, saved_hb, saved_hb_len);
	u_kill(net, 3);
	u_wait(net, u_one_view(net, 7), 2000);
	assert_true(e->ctx.ep.epoch > gpe_wall(e) + GPE_EPOCH_AHEAD / 3);
	u_check(net);
	u_free(net);
}

/* A wall clock in the year 2200 still leaves epoch numbers available. */
static void gpe_wall__far_in_the_future(void **state)
{
	struct u_net *net = u_new(2);
	struct gpe_event ev = { .type = GPE_EV_BEARERS };

	(void)state;
	u_start_alone(net, 0);
	ev.bearers.wall_ns = 7258118400ULL * 1000 * U_MS;
	ev.bearers.count = 1;
	u_event(net, 0, &ev);
	ev.bearers.count = 0;
	u_event(net, 0, &ev);
	u_standalone(net, 0);
	assert_true(u_state_is(net, 0, GPE_ST_NORMAL));
	assert_true(net->node[0].host.engine->ctx.ep.epoch <
		    GPE_EPOCH_LIMIT - GPE_EPOCH_AHEAD);
	u_free(net);
}

static void gpe_path_lookup__ids_in_any_order(void **state)
{
	struct u_net *net = u_new(4);
	struct gpe_node *e;
	u32 i;

	(void)state;
	for (i = 0; i < 4; i++) {
		net->node[i].cfg.id = 1 + 3 * i % 4 * 1024;
		u_start(net, i);
	}
	e = net->node[0].host.engine;
	u_wait(net, e->ctx.ep.n == 4, 5000);
	for (i = 1; i < 4; i++) {
		const struct gpe_ctx *ctx = &net->node[i].host.engine->ctx;

		assert_int_equal(gpe_path_lookup(e, ctx->cfg.id, ctx->inc), i);
		assert_int_equal(gpe_path_lookup(e, ctx->cfg.id, ctx->inc + 1),
				 GPE_NO_PATH);
		assert_int_equal(gpe_path_lookup(e, 1, ctx->inc), GPE_NO_PATH);
	}
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_path_lookup__ids_in_any_order),
		cmocka_unit_test(gpe_hb_is_newer__old_and_corrupt_numbers),
		cmocka_unit_test(gpe_note_max_epoch__not_from_the_far_future),
		cmocka_unit_test(gpe_wall__far_in_the_future),
		cmocka_unit_test(gpe_path_identify__id_in_use_is_refused),
		cmocka_unit_test(gpe_path_identify__two_newcomers_of_one_id),
		cmocka_unit_test(gpe_wire_decode__other_cluster_is_dropped),
		cmocka_unit_test(gpe_detect_check_sender__own_and_old_packets),
		cmocka_unit_test(gpe_path_evict__restart_is_noticed_at_once),
		cmocka_unit_test(gpe_hb_count_delay__buckets),
		cmocka_unit_test(gpe_update_suspects__silence_is_suspected),
		cmocka_unit_test(gpe_detect_check__packet_loss_is_tolerated),
		cmocka_unit_test(
			gpe_cluster_check_lease__clock_jumps_and_the_epoch_is_open),
		cmocka_unit_test(
			gpe_cluster_check_lease__excluded_during_pause),
		cmocka_unit_test(
			gpe_cluster_check_lease__decision_queued_during_pause),
		cmocka_unit_test(gpe_cluster_check_lease__all_paused),
		cmocka_unit_test(
			gpe_cluster_check_lease__singleton_needs_no_lease),
		cmocka_unit_test(gpe_detect_update_peer__removed_and_added),
		cmocka_unit_test(
			gpe_pmtu_update_frag_len__minimum_of_all_paths),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
