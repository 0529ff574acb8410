// SPDX-License-Identifier: GPL-2.0
/*
 * A Byzantine cluster node sends well-formed packets that violate the protocol.
 * Each case guards against a class of crash, hang or unbounded memory use.
 */
#include <time.h>
#include "lib/packets.h"

/* Three nodes with one member each. Node @evil sends forged packets to @victim. */
static struct u_net *net;
static struct u_sock *member[3];
static u32 evil, victim;

static struct gpe_ctx *ctx_of(u32 i)
{
	return &net->node[i].host.engine->ctx;
}

static struct gpe_group *group(void)
{
	return gpe_group_by_name(ctx_of(victim), "g");
}

static void begin(u32 attacker, u32 target)
{
	u32 i;

	net = u_cluster(3);
	for (i = 0; i < 3; i++) {
		assert_int_equal(ctx_of(i)->ep.self, i);
		member[i] = u_member(net, i, "g");
	}
	u_run(net, 50 * U_MS);
	evil = attacker;
	victim = target;
}

static void end(void)
{
	gpe_shim_backlog = GPE_BACKLOG_DEFAULT;
	u_free(net);
}

/* ---- forged packets ---- */

static struct gpe_region *region(bool dir)
{
	return gpe_region_get(ctx_of(victim), U_SET(7), dir);
}

/* Return the victim's copy of the attacker's stream. */
static struct gpe_stream *stream(bool dir)
{
	return gpe_stream(region(dir), evil);
}

static void open_packet(struct w_pkt *w, enum gpe_pkt_type type)
{
	memset(w, 0, sizeof(*w));
	w->hdr_len = gpe_wire_open(ctx_of(evil), w->p, type, 0);
}

static void inject(struct w_pkt *w, u32 body, u32 payload)
{
	w_close(w, body, payload);
	u_inject(net, victim, evil, w->p, w->len);
}

/*
 * Build the first item of @msg, @gap items beyond the one that the victim
 * expects.
 */
static void item_packet(struct w_pkt *w, const struct gpe_msg *msg, bool dir,
			u32 gap, u64 stable)
{
	u8 *p = w->p + GPE_WIRE_HDR;
	u32 len;

	open_packet(w, GPE_PK_DATA);
	len = gpe_wire_body(
		p, &(struct gpe_stream_body){ .mask = &U_SET(7),
					      .tag = dir,
					      .seq = stream(dir)->cum + 1 + gap,
					      .upto = stable,
					      .nr = evil,
					      .items = 1 });
	w_close(w, len + gpe_wire_item(p + len, msg, 0), msg->frag_len);
}

static void send_item(const struct gpe_msg *msg, bool dir, u32 gap, u64 stable)
{
	struct w_pkt w;

	item_packet(&w, msg, dir, gap, stable);
	u_inject(net, victim, evil, w.p, w.len);
}

/* Return an empty multicast to the group. */
static struct gpe_msg message(u8 level)
{
	return (struct gpe_msg){ .type = GPE_IT_DATA,
				 .level = level,
				 .n_frags = 1,
				 .grp_id = group()->grp_id,
				 .vid = group()->latest->stamp,
				 .sender.port = member[evil]->base.port };
}

static void send_log_entry(struct gpe_log_entry *log)
{
	struct gpe_msg msg = { .type = GPE_IT_LOG, .n_frags = 1 };

	log->index = ctx_of(victim)->last_index + 1;
	msg.inl_len = gpe_log_encode(log, msg.inl);
	send_item(&msg, true, 0, U64_MAX);
}

/* Return a Paxos value with the same nodes. @cut is one entry, or NULL. */
static struct gpe_value next_view(struct gpe_cut *cut)
{
	struct gpe_value val = {
		.closing = ctx_of(victim)->ep.epoch,
		.next = ctx_of(victim)->ep,
		.record = net->node[victim].host.engine->record.rec,
		.survivors = U_SET(7),
		.old_rank = { 0, 1, 2 },
		.n_cut = !!cut,
		.cut = cut
	};

	val.next.epoch++;
	return val;
}

static void send_decision(const struct gpe_value *val)
{
	u8 blob[GPE_BLOB_PART];
	struct gpe_pkt_ballot v = { .closing = val->closing,
				    .kind = GPE_BK_DECISION,
				    .total = gpe_value_len(val),
				    .len = gpe_value_len(val),
				    .part = blob };
	struct w_pkt w;

	gpe_value_put(blob, val);
	open_packet(&w, GPE_PK_INSTALL);
	inject(&w, gpe_control_ballot(w.p + GPE_WIRE_HDR, &v), 0);
}

/* ---- the cut ---- */

static void gpe_stream_drain__cut_names_half_a_message(void **state)
{
	struct gpe_cut cut = { .region.mask = U_SET(7), .rank = 2 };
	struct gpe_value val;
	struct gpe_msg msg;

	(void)state;
	begin(2, 1);
	msg = message(GPE_FIFO);
	msg.n_frags = 2;
	msg.frag_len = 700;
	msg.len = 1400;
	send_item(&msg, false, 0, 0);
	cut.seq = stream(false)->cum;
	val = next_view(&cut);
	send_decision(&val);
	assert_int_equal(ctx_of(victim)->ep.epoch, val.next.epoch);
	assert_int_equal(u_count(net, victim, GPE_CNT_MSG_DELIVERED), 0);
	end();
}

/* ---- the directory ---- */

/* sendmsg() would return EIOCBQUEUED, which hits a BUG_ON() in the socket layer. */
static void gpe_dir_reject_rx__internal_error_number(void **state)
{
	enum { EIOCBQUEUED = 529 };
	struct gpe_msg msg = { .type = GPE_IT_REJECT, .n_frags = 1 };
	struct gpe_w_reject *reply = (void *)msg.inl;
	struct u_sock *s;

	(void)state;
	begin(0, 1);
	s = u_join(net, victim, "h");
	reply->port = cpu_to_be32(s->base.port);
	reply->error = cpu_to_be32(EIOCBQUEUED);
	msg.inl_len = sizeof(*reply);
	send_item(&msg, false, 0, 0);
	assert_false(s->base.bound);
	assert_int_equal(s->error, -EPROTOTYPE);
	end();
}

/* The socket would stay in the group, able to send, after the last member left. */
static void gpe_log_locals__member_is_admitted_as_client(void **state)
{
	struct gpe_log_entry log = { .op = GPE_OP_CONNECT, .n = 1 };
	struct u_sock *s;

	(void)state;
	begin(0, 1);
	s = u_join(net, victim, "g");
	log.grp_id = group()->grp_id;
	log.range[0] =
		(struct gpe_port_range){ .port = s->base.port, .rank = victim };
	send_log_entry(&log);
	assert_int_equal(group()->latest->n_clients, 1);
	assert_null(s->base.local->grp);
	end();
}

/* The node would be in a group's view without a stage for it. */
static void gpe_snapshot_load__names_the_newcomer(void **state)
{
	struct gpe_node *node;
	u32 len;
	u8 *dir;

	(void)state;
	begin(0, 1);
	node = net->node[victim].host.engine;
	dir = host_snapshot(net->node[evil].host.engine, &len);
	gpe_epoch_drop(node);
	assert_int_equal(gpe_snapshot_load(node, dir, len, 1), -EINVAL);
	gpe_free(dir);
	end();
}

/* The second destination would count as found, on the coordinator's node. */
static void gpe_dsts_resolve__member_is_listed_twice(void **state)
{
	struct gpe_addr to[2];

	(void)state;
	begin(0, 1);
	to[0] = u_addr(member[2]);
	to[1] = u_addr(member[0]);
	group()->latest->m[0].addr = to[0];
	assert_int_equal(u_send_some(net, member[victim], to, 2, GPE_FIFO, 8,
				     1),
			 -EHOSTUNREACH);
	end();
}

/* ---- node views ---- */

/* The proposer would index the path array with GPE_NO_PATH. */
static void gpe_proposer_rx_promise__voter_had_no_path(void **state)
{
	struct gpe_proposer *proposer;
	u64 epoch;

	(void)state;
	begin(2, 0);
	epoch = ctx_of(victim)->ep.epoch;
	proposer = &net->node[victim].host.engine->cluster->proposer;
	gpe_proposer_start(net->node[victim].host.engine, epoch);
	u_event(net, victim, &(struct gpe_event){ .type = GPE_EV_TICK });
	proposer->voter[evil].path = GPE_NO_PATH;
	u_wait(net, ctx_of(victim)->ep.epoch > epoch, 100);
	assert_int_equal(ctx_of(victim)->ep.n, 3);
	end();
}

/* A peer controls both the stage count and the cut size: avoid quadratic time. */
static void gpe_marker_void_senders__many_stages_and_a_long_cut(void **state)
{
	struct gpe_opening op = { .survivors = U_SET(1),
				  .n_cut = GPE_BLOB_MAX / GPE_LEN(cut) };
	struct gpe_stage st = { .mask = U_SET(3),
				.epoch_ended = true,
				.marker_deps.n = 1 };
	clock_t start = clock(), limit;
	u32 i;

	(void)state;
	op.cut = calloc(op.n_cut, sizeof(*op.cut));
	for (i = 0; i < op.n_cut; i++)
		op.cut[i] = (struct gpe_cut){ .region.mask = U_SET(4 * i + 3),
					      .rank = 0,
					      .marked_index = i % 2 };

	/*
	 * The limit is relative to that linear pass, so that it holds on any host. Binary
	 * searches cost tens of such passes, and linear searches hundreds of thousands.
	 */
	limit = 1000 * (clock() - start);
	for (i = 0; i < op.n_cut; i++) {
		st.marker_deps.dep[0] =
			(struct gpe_marker_dep){ 1, op.cut[i].region, st.mask };
		assert_int_equal(
			gpe_set_empty(gpe_marker_void_senders(&st, &op)),
			i % 2);
		assert_true(i % 1024 || clock() - start < limit);
	}
	free(op.cut);
}

/* ---- memory ---- */

/* Start a cluster in which the victim's backlog limit is 80 KiB. */
static void begin_small(u32 attacker, u32 target)
{
	struct gpe_event ev = { .type = GPE_EV_LIMIT };

	begin(attacker, target);
	gpe_shim_backlog = 65536;
	ev.limit.handle = &member[victim]->base.local;
	ev.limit.limit = 16384;
	u_event(net, victim, &ev);
	net->quiet = true;
}

/* Call @forge repeatedly, and check that the victim's memory stops growing. */
static void flood(void (*forge)(u32 i))
{
	long bytes = 0;
	u32 i;

	/* The victim's replies would count as memory while they are in flight. */
	u_isolate(net, victim, true);
	for (i = 0; i < 3000; i++) {
		if (i == 2000)
			bytes = gpe_shim_bytes;
		forge(i);
	}
	assert_true(gpe_shim_bytes <= bytes);
	u_isolate(net, victim, false);
}

/* Check that the other two nodes recover once the attacker is gone. */
static void recovers(void)
{
	u32 other = 3 - evil - victim;

	u_kill(net, evil);
	net->quiet = false;
	u_wait(net, u_one_view(net, BIT(victim) | BIT(other)), 20000);
	u_push(net, member[victim], GPE_TOTAL, 8, 77);
	u_wait(net, u_got(member[other], 77), 1000);
	end();
}

static void never_stable(u32 i)
{
	struct gpe_msg msg = message(GPE_FIFO);

	(void)i;
	send_item(&msg, false, 0, 0);
}

static void never_deliverable(u32 i)
{
	struct gpe_msg msg = message(GPE_CAUSAL);

	msg.dep_rec = 1000 + i;
	send_item(&msg, false, 0, U64_MAX);
}

static void rejected_request(u32 i)
{
	struct gpe_request req = { .op = GPE_OP_CONNECT,
				   .port = 1 + i,
				   .name = "x" };
	struct gpe_msg msg = { .type = GPE_IT_REQ, .n_frags = 1 };

	msg.inl_len = gpe_request_encode(&req, msg.inl);
	send_item(&msg, false, 0, U64_MAX);
}

static void new_group(u32 i)
{
	struct gpe_log_entry log = { .op = GPE_OP_JOIN,
				     .n = 1,
				     .grp_id = 1 + i };

	snprintf(log.name, sizeof(log.name), "%u", i);
	log.range[0].port = 100 + i;
	send_log_entry(&log);
}

/* No node sends the markers that would close the previous view. */
static void unfinished_view(u32 i)
{
	struct gpe_log_entry log = { .n = 1, .grp_id = group()->grp_id };

	log.op = i % 2 ? GPE_OP_LEAVE : GPE_OP_JOIN;
	log.range[0] = (struct gpe_port_range){ .port = 100, .reason = i % 2 };
	send_log_entry(&log);
}

/* The attacker is the sequencer: it gives credit and ACKs, but orders nothing. */
static void own_message(u32 i)
{
	struct gpe_credit *cr;
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };

	(void)i;
	list_for_each_entry(cr, &group()->credit.entries, list)
		cr->tx_limit = U64_MAX;
	region(false)->inflight_data = 0;
	ev.submit.handle = &member[victim]->base.local;
	ev.submit.level = GPE_TOTAL;
	ev.submit.own_copy = true;
	u_event(net, victim, &ev);
}

static void gpe_backlog_full__items_are_never_stable(void **state)
{
	(void)state;
	begin_small(2, 1);
	flood(never_stable);
	recovers();
}

static void gpe_backlog_full__messages_are_never_deliverable(void **state)
{
	(void)state;
	begin_small(2, 1);
	flood(never_deliverable);
	recovers();
}

static void gpe_backlog_full__rejects_are_never_acked(void **state)
{
	(void)state;
	begin_small(2, 0);
	flood(rejected_request);
	recovers();
}

static void gpe_backlog_full__unbounded_groups(void **state)
{
	(void)state;
	begin_small(0, 1);
	flood(new_group);
	end();
}

static void gpe_backlog_full__views_are_never_finished(void **state)
{
	(void)state;
	begin_small(0, 1);
	flood(unfinished_view);
	end();
}

static void gpe_backlog_full__own_messages_are_never_ordered(void **state)
{
	(void)state;
	begin_small(0, 1);
	flood(own_message);
	assert_int_equal(u_send(net, member[victim], GPE_TOTAL, 8, 1), -ENOMEM);
	end();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_stream_drain__cut_names_half_a_message),
		cmocka_unit_test(gpe_dir_reject_rx__internal_error_number),
		cmocka_unit_test(gpe_log_locals__member_is_admitted_as_client),
		cmocka_unit_test(gpe_snapshot_load__names_the_newcomer),
		cmocka_unit_test(gpe_dsts_resolve__member_is_listed_twice),
		cmocka_unit_test(gpe_proposer_rx_promise__voter_had_no_path),
		cmocka_unit_test(
			gpe_marker_void_senders__many_stages_and_a_long_cut),
		cmocka_unit_test(gpe_backlog_full__items_are_never_stable),
		cmocka_unit_test(
			gpe_backlog_full__messages_are_never_deliverable),
		cmocka_unit_test(gpe_backlog_full__rejects_are_never_acked),
		cmocka_unit_test(gpe_backlog_full__unbounded_groups),
		cmocka_unit_test(gpe_backlog_full__views_are_never_finished),
		cmocka_unit_test(
			gpe_backlog_full__own_messages_are_never_ordered),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
