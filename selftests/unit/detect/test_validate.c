// SPDX-License-Identifier: GPL-2.0
/* Path validation: proofs, replays, relayed responses and rollback. */
#include "lib/cluster.h"

struct datagram {
	u8 p[GPE_HDR_MAX];
	u32 len;
};

/* What node 1 has sent to node 0. */
static struct datagram tape[1000];
static u32 n_tape;

/* Record the control packets from node 1 to node 0; drop them if @filter_arg. */
static void record(struct u_net *net, u32 from, u32 to,
		   const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	if (from != 1 || to || buf->len > GPE_HDR_MAX)
		return;
	assert_true(n_tape < ARRAY_SIZE(tape));
	memcpy(tape[n_tape].p, buf->data, buf->len);
	tape[n_tape++].len = buf->len;
	fate->copies = !net->filter_arg;
}

static void start_capture(struct u_net *net, bool drop)
{
	n_tape = 0;
	net->filter = record;
	net->filter_arg = drop;
}

static void play(struct u_net *net)
{
	u32 i;

	net->filter = NULL;
	for (i = 0; i < n_tape; i++)
		u_replay(net, 0, 1, tape[i].p, tape[i].len);
}

static struct gpe_node *engine(struct u_net *net, u32 i)
{
	return net->node[i].host.engine;
}

/* Let node @from respond on @path of node 0, and name the bearer @addr_hash. */
static void respond(struct u_net *net, u32 from, u32 path, u64 dst_inc,
		    u64 nonce, u64 addr_hash)
{
	struct gpe_pkt_challenge c = { .nonce = nonce, .addr_hash = addr_hash };
	struct datagram d;

	d.len = gpe_wire_open(&engine(net, from)->ctx, d.p, GPE_PK_RESPONSE,
			      dst_inc);
	d.len += gpe_control_challenge(d.p + d.len, &c);
	gpe_wire_close(d.p, d.len);
	u_inject(net, 0, path, d.p, d.len);
}

/* Give node 0 a new @path, at which nobody responds. Its hash is @path. */
static struct gpe_path *add_path(struct u_net *net, u32 path)
{
	struct gpe_event ev = {
		.type = GPE_EV_PEER_ADD,
		.peer = { .path = path, .mtu = 1472, .addr_hash = path }
	};
	struct gpe_path *p = &engine(net, 0)->path[path];

	u_event(net, 0, &ev);
	u_wait(net, p->proof.nonce, 1);
	return p;
}

static void gpe_response_rx__needs_nonce_and_incarnation(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_path *p = add_path(net, 5);
	u64 inc = engine(net, 0)->ctx.inc, nonce = p->proof.nonce;

	(void)state;
	respond(net, 1, 5, inc, nonce + 1, 5);
	respond(net, 1, 5, 0, nonce, 5);
	respond(net, 1, 5, inc + 1, nonce, 5);
	assert_int_equal(p->id, 0);
	respond(net, 1, 5, inc, nonce, 5);
	assert_int_equal(p->id, 2);
	/* A nonce works once, and for ten seconds. */
	respond(net, 2, 5, inc, nonce, 5);
	assert_int_equal(p->id, 2);
	u_wait(net, p->proof.nonce, 1000);
	nonce = p->proof.nonce;
	u_run(net, 10001 * U_MS);
	respond(net, 2, 5, inc, nonce, 5);
	assert_int_equal(p->id, 2);
	u_free(net);
}

static void gpe_response_rx__no_response_changes_the_count(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_path *p = add_path(net, 5);
	struct gpe_node *node = engine(net, 0);

	(void)state;
	respond(net, 1, 5, node->ctx.inc, p->proof.nonce, 0);
	assert_int_equal(p->id, 2);
	assert_int_equal(gpe_bootstrap_hosts(node), 3);
	u_wait(net, p->proof.nonce, 1000);
	respond(net, 1, 5, node->ctx.inc, p->proof.nonce, 5);
	assert_int_equal(gpe_bootstrap_hosts(node), 3);
	u_free(net);
}

static void gpe_response_rx__relayed_response_displaces_nobody(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_node *node = engine(net, 0);
	struct gpe_path *p = &node->path[1];

	(void)state;
	u_wait(net, p->proof.nonce, 1000);
	respond(net, 2, 1, node->ctx.inc, p->proof.nonce, 77);
	assert_true(p->id == 2 && p->up);
	u_wait(net, !p->proof.nonce, 1);
	u_free(net);
}

/* Node 2 responds on the path to node 1, and confirms the address. */
static void gpe_path_displace__owner_ends_the_incarnation(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_node *node = engine(net, 0);
	struct gpe_path *p = &node->path[1];
	u32 rank = p->view_rank;

	(void)state;
	u_wait(net, p->proof.nonce, 1000);
	respond(net, 2, 1, node->ctx.inc, p->proof.nonce, p->mh.addr_hash);
	assert_int_equal(p->id, 3);
	assert_true(gpe_set_has(gpe_detect_gone(node), rank));
	u_free(net);
}

/* The same, but the path has just got that address, at which node 1 never was. */
static void gpe_path_displace__new_address_ends_nobody(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_node *node = engine(net, 0);
	struct gpe_path *p = &node->path[1];
	u32 rank = p->view_rank;
	struct gpe_event ev = {
		.type = GPE_EV_PEER_ADD,
		.peer = { .path = 1, .mtu = 1472, .addr_hash = 77 }
	};

	(void)state;
	ev.peer.addr.ip[0] = 77;
	ev.peer.home = ev.peer.addr;
	u_event(net, 0, &ev);
	u_wait(net, p->proof.nonce, 1);
	respond(net, 2, 1, node->ctx.inc, p->proof.nonce, 77);
	assert_int_equal(p->id, 3);
	assert_false(gpe_set_has(gpe_detect_gone(node), rank));
	u_free(net);
}

/*
 * Let node 0 receive part @nr of the promise of node @from on @path. The promise has
 * two parts, and reports a vote in the ballot with the number @from.
 */
static void promise_part(struct u_net *net, u32 from, u32 path, u32 nr)
{
	static const u8 value[GPE_BLOB_PART];
	const struct gpe_proposer *to = &engine(net, 0)->cluster->proposer;
	struct gpe_promise pr = { .accepted = { from, 1 },
				  .value = value,
				  .value_len = sizeof(value) };
	u8 blob[2 * GPE_BLOB_PART];
	struct gpe_pkt_ballot v = { .closing = to->closing,
				    .ballot = to->ballot,
				    .kind = GPE_BK_PROMISE,
				    .total = gpe_promise_len(&pr),
				    .off = nr * GPE_BLOB_PART,
				    .part = blob + nr * GPE_BLOB_PART };
	struct datagram d;

	gpe_promise_put(blob, &pr);
	v.len = min_t(u32, v.total - v.off, GPE_BLOB_PART);
	d.len = gpe_wire_open(&engine(net, from)->ctx, d.p,
			      nr ? GPE_PK_PART : GPE_PK_PROMISE,
			      engine(net, 0)->ctx.inc);
	d.len += gpe_control_ballot(d.p + d.len, &v);
	gpe_wire_close(d.p, d.len);
	u_inject(net, 0, path, d.p, d.len);
}

/* One node is relayed to a path, and then another. Their promises must not mix. */
static void gpe_response_rx__relayed_promises_stay_apart(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_path *p = add_path(net, 5);
	struct gpe_node *node = engine(net, 0);

	(void)state;
	respond(net, 1, 5, node->ctx.inc, p->proof.nonce, 0);
	u_wait(net, p->proof.nonce, 1000);
	gpe_proposer_start(node, node->ctx.ep.epoch);
	promise_part(net, 1, 5, 0);
	respond(net, 2, 5, node->ctx.inc, p->proof.nonce, 0);
	promise_part(net, 2, 5, 1);
	promise_part(net, 2, 5, 0);
	promise_part(net, 2, 5, 1);
	assert_true(gpe_proposer_find_voter(node, 2)->promised);
	assert_int_equal(node->cluster->proposer.top.accepted.nr, 2);
	u_free(net);
}

/* Path 0 of node 0 leads to that node itself. */
static void gpe_detect_check_sender__reflection_keeps_the_vote(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_peer_info info;

	(void)state;
	add_path(net, 0);
	u_run(net, 1000 * U_MS);
	assert_int_equal(gpe_bootstrap_hosts(engine(net, 0)), 3);
	gpe_peer_info(engine(net, 0), 0, &info);
	assert_int_equal(info.reason, GPE_PEER_REASON_LOOPED);
	u_free(net);
}

static void gpe_detect_check_replay__old_session(void **state)
{
	struct u_net *net = u_new(2);
	u64 sent;

	(void)state;
	start_capture(net, false);
	u_start(net, 0);
	u_start(net, 1);
	u_wait(net, u_one_view(net, 3), 5000);
	u_kill(net, 0);
	u_kill(net, 1);
	u_run(net, 10 * U_MS);
	u_start(net, 0);
	u_run(net, 10 * U_MS);
	sent = net->sent;
	play(net);
	assert_int_equal(engine(net, 0)->path[1].id, 0);
	assert_true(u_count(net, 0, GPE_CNT_DROP_UNVERIFIED) > 10);
	/* One challenge, and a response to each recorded challenge. */
	while (n_tape--)
		sent += tape[n_tape].p[W_AT(type)] == GPE_PK_CHALLENGE;
	assert_int_equal(net->sent, sent + 1);
	u_free(net);
}

static void gpe_detect_check_replay__copies_hide_no_crash(void **state)
{
	struct u_net *net = u_cluster(3);
	u32 i;

	(void)state;
	start_capture(net, false);
	u_run(net, 1000 * U_MS);
	u_kill(net, 1);
	for (i = 0; i < 8; i++) {
		u_run(net, 50 * U_MS);
		play(net);
	}
	assert_false(engine(net, 0)->path[1].up);
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_REPLAY), 8 * n_tape);
	u_free(net);
}

/* Withheld packets pass the window, but only until the proof expires. */
static void gpe_proof_accept__withheld_packets(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_path *p = &engine(net, 0)->path[1];

	(void)state;
	start_capture(net, true);
	u_run(net, 1000 * U_MS);
	u_link(net, 0, 1, false);
	u_run(net, 10100 * U_MS);
	play(net);
	assert_false(p->up);
	/* The next proof does not make them acceptable. */
	u_link(net, 0, 1, true);
	u_wait(net, p->up, 200);
	play(net);
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_REPLAY), n_tape);
	u_free(net);
}

static void gpe_validate_tick__renewal_drops_nothing(void **state)
{
	struct u_net *net = u_cluster(3);
	u64 drops = u_count(net, 0, GPE_CNT_DROP_UNVERIFIED);

	(void)state;
	u_run(net, 100 * U_DETECT_NS);
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_UNVERIFIED), drops);
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_REPLAY), 0);
	u_free(net);
}

/* The test network's round trip takes 200 us. */
static void gpe_challenge_prompt__waits_for_no_heartbeat(void **state)
{
	struct u_net *net = u_new(2);

	(void)state;
	u_start(net, 0);
	u_run(net, 1030 * U_MS);
	u_start(net, 1);
	u_run(net, 500 * 1000);
	assert_true(engine(net, 0)->path[1].two_way);
	assert_true(engine(net, 1)->path[0].two_way);
	u_free(net);
}

/* GRO merges a challenge with copies of an old one, which have the same length. */
static void gpe_validate_rx__responds_to_each_of_a_batch(void **state)
{
	struct u_net *net = u_cluster(2);
	u64 sent = net->sent;
	u32 i;

	(void)state;
	for (i = 1; i <= 3; i++) {
		struct gpe_pkt_challenge c = { .nonce = i,
					       .inc = engine(net, 0)->ctx.inc };
		struct gpe_shim_buf *buf =
			gpe_shim_buf_new(GPE_WIRE_HDR + GPE_LEN(challenge));
		struct gpe_event ev;

		gpe_wire_open(&engine(net, 1)->ctx, buf->data, GPE_PK_CHALLENGE,
			      0);
		gpe_control_challenge(buf->data + GPE_WIRE_HDR, &c);
		gpe_wire_close(buf->data, buf->len);
		ev = host_packet_event(1, buf);
		ev.packet.more = i < 3;
		u_event(net, 0, &ev);
		gpe_buf_put(buf);
	}
	assert_int_equal(net->sent - sent, 3);
	u_free(net);
}

static void gpe_validate_rx__rollback(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_node *node = engine(net, 1);
	u64 inc = node->ctx.inc, number = node->ctx.tx_number;

	(void)state;
	u_run(net, 1000 * U_MS);
	node->ctx.tx_number = number;
	u_wait(net, node->ctx.inc != inc, 110);
	assert_int_equal(u_reason(net, 1), GPE_NODE_REASON_ROLLBACK);
	assert_int_equal(node->detect->lease.started_ns, net->now);
	u_wait(net, u_one_view(net, 7), 5000);
	u_free(net);
}

/* Two clones draw different numbers once their times or random bits differ. */
static void gpe_random64__clones_diverge(void **state)
{
	struct u_net *net = u_cluster(1);
	struct gpe_ctx *ctx = &engine(net, 0)->ctx, clone = *ctx;
	struct gpe_event ev = { .type = GPE_EV_TICK, .random = 1 };

	(void)state;
	assert_int_equal(gpe_random64(ctx), gpe_random64(&clone));
	clone.now++;
	assert_int_not_equal(gpe_random64(ctx), gpe_random64(&clone));
	u_event(net, 0, &ev);
	clone.now = ctx->now;
	clone.draws = ctx->draws;
	assert_int_not_equal(gpe_random64(ctx), gpe_random64(&clone));
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_response_rx__needs_nonce_and_incarnation),
		cmocka_unit_test(
			gpe_response_rx__no_response_changes_the_count),
		cmocka_unit_test(
			gpe_response_rx__relayed_response_displaces_nobody),
		cmocka_unit_test(gpe_path_displace__owner_ends_the_incarnation),
		cmocka_unit_test(gpe_path_displace__new_address_ends_nobody),
		cmocka_unit_test(gpe_response_rx__relayed_promises_stay_apart),
		cmocka_unit_test(
			gpe_detect_check_sender__reflection_keeps_the_vote),
		cmocka_unit_test(gpe_detect_check_replay__old_session),
		cmocka_unit_test(gpe_detect_check_replay__copies_hide_no_crash),
		cmocka_unit_test(gpe_proof_accept__withheld_packets),
		cmocka_unit_test(gpe_validate_tick__renewal_drops_nothing),
		cmocka_unit_test(gpe_challenge_prompt__waits_for_no_heartbeat),
		cmocka_unit_test(gpe_validate_rx__responds_to_each_of_a_batch),
		cmocka_unit_test(gpe_validate_rx__rollback),
		cmocka_unit_test(gpe_random64__clones_diverge),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
