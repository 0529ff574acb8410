// SPDX-License-Identifier: GPL-2.0
/* Best-effort (GPE_LOSSY) messages. */
#include "lib/cluster.h"

#define LOSSY GPE_WIRE_HDR /* offset of the packet body */

static struct gpe_shim_buf *kept;

/* From node 0 to 1: save packet 1, drop 3 and 4, duplicate 6, and delay 7. */
static void impair(struct u_net *net, u32 from, u32 to,
		   const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	u64 nr;

	if (host_packet_type(buf) != GPE_PK_LOSSY || from || to != 1)
		return;
	if (!kept) {
		kept = (struct gpe_shim_buf *)buf;
		gpe_buf_get(kept);
	}
	nr = get_unaligned_be64(buf->data + LOSSY + 24);
	if (nr == 3 || nr == 4)
		fate->copies = 0;
	if (nr == 6)
		fate->copies = 2;
	if (nr == 7)
		fate->delay_ns = 5 * U_MS;
	(void)net;
}

static void free_kept(void)
{
	gpe_buf_put(kept);
	kept = NULL;
}

static void gpe_lossy_deliver__reports_lost_messages(void **state)
{
	static const struct {
		u64 tag;
		u32 lost;
	} expected[] = { { 1, 0 }, { 2, 0 }, { 5, 2 },
			 { 6, 0 }, { 8, 1 }, { 9, 0 } };
	struct u_net *net = u_cluster(3);
	struct u_sock *a = u_member(net, 0, "g"), *b = u_member(net, 1, "g");
	u32 i;

	(void)state;
	u_wait(net, u_members(a) == 2, 1000);
	net->filter = impair;
	for (i = 1; i <= 9; i++) {
		assert_int_equal(u_send(net, a, GPE_LOSSY, 20, i), 0);
		u_run(net, U_MS);
	}
	u_run(net, 20 * U_MS);
	assert_int_equal(u_msgs(a), 9);
	assert_int_equal(u_msgs(b), ARRAY_SIZE(expected));
	for (i = 0; i < ARRAY_SIZE(expected); i++) {
		const struct u_rec *r = u_msg(b, i);

		assert_int_equal(r->tag, expected[i].tag);
		assert_int_equal(r->lost, expected[i].lost);
		assert_int_equal(r->level, GPE_LOSSY);
		assert_int_equal(r->position, 0);
	}
	assert_int_equal(u_count(net, 1, GPE_CNT_MSG_LOST), 3);
	free_kept();
	u_check(net);
	u_free(net);
}

/* A slow consumer does not block the sender, and a packet of an old view is dropped. */
static void gpe_lossy_stage__only_in_its_view(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g"), *b = u_member(net, 1, "g");
	struct u_sock *c;
	u32 i;

	(void)state;
	u_wait(net, u_members(a) == 2, 1000);
	net->filter = impair;
	net->node[1].hold = true;
	for (i = 0; i < 3000; i++) {
		assert_int_equal(u_send(net, a, GPE_LOSSY, 1000, i), 0);
		u_run(net, U_MS / 100);
	}
	net->node[1].hold = false;
	u_wait(net, u_msgs(b) == 2997, 1000);
	c = u_member(net, 0, "g");
	u_wait(net, u_members(b) == 3, 1000);
	u_inject(net, 1, 0, kept->data, kept->len);
	u_run(net, U_MS);
	assert_int_equal(u_msgs(b), 2997);
	assert_int_equal(u_msgs(c), 0);
	assert_int_equal(u_count(net, 1, GPE_CNT_DROP_MISMATCH), 1);
	/* Sequence numbers restart in the new view. */
	assert_int_equal(u_send(net, a, GPE_LOSSY, 0, 0), 0);
	u_wait(net, u_msgs(b) == 2998, 1000);
	assert_int_equal(u_msg(b, 2997)->lost, 0);
	free_kept();
	u_free(net);
}

static int send_one(struct u_net *net, struct u_sock *s, struct u_sock *to, u64 tag)
{
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };

	ev.submit.handle = &s->base.local;
	ev.submit.level = GPE_LOSSY;
	ev.submit.len = 8;
	ev.submit.unicast = true;
	ev.submit.dst = u_addr(to);
	ev.submit.buf = gpe_shim_buf_new(8);
	put_unaligned_be64(tag, ((struct gpe_shim_buf *)ev.submit.buf)->data);
	u_event(net, s->node->index, &ev);
	gpe_buf_put(ev.submit.buf);
	return ev.submit.ret;
}

/* Unicasts also work from and to a client, whose node receives no multicasts. */
static void gpe_lossy_submit__unicast(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *a = u_member(net, 0, "g"), *b = u_member(net, 1, "g");
	struct u_sock *c = u_connect(net, 2, "g");

	(void)state;
	u_wait(net, u_members(a) == 2 && c->base.attached, 1000);
	u_run(net, 10 * U_MS);
	assert_int_equal(u_send(net, a, GPE_LOSSY, 20, 1), 0);
	assert_int_equal(send_one(net, a, b, 2), 0);
	assert_int_equal(send_one(net, a, c, 3), 0);
	assert_int_equal(send_one(net, a, a, 4), 0);
	assert_int_equal(u_send(net, c, GPE_LOSSY, 20, 5), 0);
	u_run(net, 10 * U_MS);
	assert_int_equal(u_msgs(a), 3);
	assert_int_equal(u_msgs(b), 3);
	assert_int_equal(u_msgs(c), 1);
	assert_true(u_got(a, 1) && u_got(a, 4) && u_got(a, 5));
	assert_true(u_got(b, 1) && u_got(b, 2) && u_got(b, 5));
	assert_true(u_got(c, 3));
	u_free(net);
}

/* Keep the log from node 1, and delay best-effort messages to node 2. */
static void behind(struct u_net *net, u32 from, u32 to,
		   const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	if (host_packet_type(buf) == GPE_PK_DATA && !from && to == 1)
		fate->copies = 0;
	if (host_packet_type(buf) == GPE_PK_LOSSY && to == 2)
		fate->delay_ns = 500 * U_MS;
	(void)net;
}

/*
 * Node 1 is still in the old view, and node 2 knows only the new view. If both
 * copies had the same stamp, one of the two members would drop its copy.
 */
static void gpe_submit_dsts__a_view_for_each_copy(void **state)
{
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };
	struct u_net *net = u_cluster(3);
	struct u_sock *a = u_member(net, 0, "g"), *b = u_member(net, 1, "g");
	struct gpe_addr to[2];
	struct u_sock *c;

	(void)state;
	u_wait(net, u_members(a) == 2 && u_members(b) == 2, 1000);
	net->filter = behind;
	c = u_join(net, 2, "g");
	u_run(net, 20 * U_MS);
	to[0] = u_addr(b);
	to[1] = u_addr(c);
	ev.submit.handle = &a->base.local;
	ev.submit.level = GPE_LOSSY;
	ev.submit.dsts = to;
	ev.submit.n_dsts = 2;
	u_event(net, 0, &ev);
	assert_int_equal(ev.submit.ret, 0);
	u_wait(net, u_msgs(b) == 1, 100);
	assert_int_equal(u_members(b), 2);
	net->filter = NULL;
	u_wait(net, u_msgs(c) == 1, 1000);
	assert_int_equal(ev.submit.vid.seq, u_last_view(c)->vid.seq);
	u_free(net);
}

static void gpe_lossy_submit__errors(void **state)
{
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g");

	(void)state;
	assert_int_equal(u_send(net, a, GPE_LOSSY, GPE_LOSSY_MAX, 1), 0);
	assert_int_equal(u_send(net, a, GPE_LOSSY, GPE_LOSSY_MAX + 1, 2),
			 -EMSGSIZE);
	ev.submit.handle = &a->base.local;
	ev.submit.level = GPE_LOSSY;
	/* With check_view, the send succeeds only in the given view. */
	ev.submit.check_view = true;
	ev.submit.vid = u_last_view(a)->vid;
	u_event(net, 0, &ev);
	assert_int_equal(ev.submit.ret, 0);
	ev.submit.vid.seq--;
	u_event(net, 0, &ev);
	assert_int_equal(ev.submit.ret, -ESTALE);
	ev.submit.check_view = false;
	ev.submit.rpc = GPE_RPC_QUERY;
	ev.submit.query_id = 1;
	u_event(net, 0, &ev);
	assert_int_equal(ev.submit.ret, -EOPNOTSUPP);
	u_free(net);
}

/* A socket must opt in before it can join a best-effort group. */
static void gpe_props_match__lossy(void **state)
{
	struct gpe_props lossy = { .order = GPE_LOSSY, .orders = BIT(GPE_LOSSY) };
	struct gpe_props none = { 0 };
	struct u_net *net = u_new(1);
	struct u_sock *s;

	(void)state;
	u_start_alone(net, 0);
	lossy.perm.mode = GPE_MODES;
	assert_int_equal(u_try_join(net, 0, "g", &lossy, 1 << 21, &s), 0);
	u_wait(net, s->base.attached, 1000);
	assert_int_equal(u_try_join(net, 0, "g", &none, 1 << 21, &s), 0);
	u_wait(net, !s->base.bound, 1000);
	assert_int_equal(s->error, -EPROTOTYPE);
	assert_int_equal(u_try_join(net, 0, "g", &lossy, 1 << 21, &s), 0);
	u_wait(net, s->base.attached, 1000);
	u_free(net);
}

/* Every header field is validated. */
static void gpe_decode_lossy__malformed(void **state)
{
	static const struct {
		u32 at, n;
	} bad[] = { { 0, 8 }, { 8, 8 }, { 24, 8 }, { 40, 4 } };
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g"), *b = u_member(net, 1, "g");
	u8 p[2000];
	u32 i;

	(void)state;
	u_wait(net, u_members(a) == 2, 1000);
	net->filter = impair;
	assert_int_equal(u_send(net, a, GPE_LOSSY, 20, 1), 0);
	u_wait(net, u_msgs(b) == 1, 1000);
	for (i = 0; i < ARRAY_SIZE(bad); i++) {
		memcpy(p, kept->data, kept->len);
		memset(p + LOSSY + bad[i].at, 0, bad[i].n);
		u_inject(net, 1, 0, p, kept->len);
	}
	memcpy(p, kept->data, kept->len);
	memset(p + LOSSY + 32, 0xff, 8); /* Lamport clock */
	u_inject(net, 1, 0, p, kept->len);
	memcpy(p, kept->data, kept->len);
	p[LOSSY + 48] = 0x80;				/* flags */
	u_inject(net, 1, 0, p, kept->len);
	memcpy(p, kept->data, kept->len);
	p[LOSSY + 51] = 1;
	u_inject(net, 1, 0, p, kept->len);
	memcpy(p, kept->data, kept->len);
	u_inject(net, 1, 0, p, LOSSY + GPE_LOSSY_LEN + GPE_LOSSY_MAX + 1);
	assert_int_equal(u_count(net, 1, GPE_CNT_DROP_MALFORMED), 8);
	p[offsetof(struct gpe_w_head, hdr_len) + 1]--;
	u_inject(net, 1, 0, p, kept->len);
	assert_int_equal(u_count(net, 1, GPE_CNT_DROP_SHORT), 1);
	assert_int_equal(u_msgs(b), 1);
	free_kept();
	u_free(net);
}

/* An allocation failure loses the message and has no other effect. */
static void gpe_lossy_msg__no_memory(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g"), *b = u_member(net, 1, "g");
	u32 i;

	(void)state;
	u_wait(net, u_members(a) == 2, 1000);
	net->node[1].fail_in = 1;
	assert_int_equal(u_send(net, a, GPE_LOSSY, 20, 1), 0);
	assert_int_equal(u_send(net, a, GPE_LOSSY, 20, 2), 0);
	u_wait(net, u_got(b, 2), 1000);
	assert_int_equal(u_msg(b, 0)->lost, 1);
	for (i = 0; i < 1000; i++) {
		net->node[1].nomem_from = net->now;
		net->node[1].nomem_to = net->now + U_MS;
		net->node[1].nomem_cells = true;
		assert_int_equal(u_send(net, a, GPE_LOSSY, 20, 3 + i), 0);
	}
	u_run(net, 5 * U_MS);
	assert_int_equal(u_send(net, a, GPE_LOSSY, 20, 2000), 0);
	u_wait(net, u_got(b, 2000), 1000);
	u_free(net);
}

/* Without a lease, only a datagram group carries best-effort messages. */
static void gpe_lossy_rx_view__needs_a_lease(void **state)
{
	struct u_sock *s[3];
	struct u_net *net = u_group(3, s);

	(void)state;
	net->filter = impair;
	assert_int_equal(u_send(net, s[0], GPE_LOSSY, 20, 1), 0);
	u_wait(net, u_msgs(s[1]) == 1, 10);
	u_isolate(net, 1, true);
	u_wait(net, u_recs(s[1], GPE_REC_SUSPENDED), 1000);
	assert_int_equal(u_send(net, s[1], GPE_LOSSY, 20, 2), -EAGAIN);
	u_inject(net, 1, 0, kept->data, kept->len);
	assert_int_equal(u_count(net, 1, GPE_CNT_DROP_WEDGED), 1);
	free_kept();
	u_free(net);
}

/* ---- datagram groups ---- */

static struct u_sock *dgram_socket(struct u_net *net, u32 i, bool client)
{
	struct gpe_props props = { .order = GPE_LOSSY,
				   .orders = BIT(GPE_LOSSY) };
	struct u_sock *s;

	net->client = client;
	assert_int_equal(u_try_join(net, i, "g", &props, 0, &s), 0);
	net->client = false;
	u_run(net, 20 * U_MS);
	return s;
}

static int send_any(struct u_net *net, struct u_sock *s, u8 rpc)
{
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };

	ev.submit.handle = &s->base.local;
	ev.submit.level = GPE_LEVEL_DEFAULT;
	ev.submit.anycast = true;
	ev.submit.rpc = rpc;
	u_event(net, s->node->index, &ev);
	return ev.submit.ret;
}

/* Two nodes of five go on in their last view. A new socket waits for the quorum. */
static void gpe_dgram_submit__in_a_minority(void **state)
{
	struct u_net *net = u_cluster(5);
	struct u_sock *far = dgram_socket(net, 0, false);
	struct u_sock *a = dgram_socket(net, 3, false);
	struct u_sock *b = dgram_socket(net, 4, false);
	struct u_sock *client = dgram_socket(net, 4, true), *late;
	struct gpe_addr to[] = { u_addr(far), u_addr(b), u_addr(client) };

	(void)state;
	u_isolate(net, 3, true);
	u_isolate(net, 4, true);
	u_link(net, 3, 4, true);
	u_wait(net, u_state_is(net, 3, GPE_ST_SUSPENDED), 3000);
	u_wait(net, u_state_is(net, 4, GPE_ST_SUSPENDED), 3000);
	late = dgram_socket(net, 3, false);
	assert_int_equal(u_send(net, late, GPE_LOSSY, 20, 1), -EAGAIN);
	assert_int_equal(u_send(net, client, GPE_LOSSY, 20, 2), 0);
	assert_int_equal(u_send_some(net, a, to, 3, GPE_LOSSY, 20, 3), 0);
	u_run(net, 10 * U_MS);
	assert_true(u_got(a, 2) && u_got(b, 2));
	assert_true(u_got(b, 3) && u_got(client, 3));
	assert_int_equal(u_msgs(far) + u_msgs(late), 0);
	assert_int_equal(u_members(a), 3);
	assert_int_equal(u_members(far), 1);
	u_isolate(net, 3, false);
	u_isolate(net, 4, false);
	u_wait(net, u_members(far) == 4 && u_members(b) == 4, 10000);
	assert_int_equal(u_recs(a, GPE_REC_SUSPENDED), 0);
	assert_int_equal(u_recs(client, GPE_REC_SUSPENDED), 0);
	u_free(net);
}

static void gpe_dgram_submit__destinations(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = dgram_socket(net, 0, false), *b, *c;
	struct gpe_addr to[2];
	u32 i;

	(void)state;
	assert_int_equal(send_any(net, a, GPE_RPC_NONE), -EHOSTUNREACH);
	b = dgram_socket(net, 0, false);
	c = dgram_socket(net, 1, false);
	assert_int_equal(send_any(net, a, GPE_RPC_QUERY), -EOPNOTSUPP);
	assert_int_equal(u_send(net, a, GPE_TOTAL, 20, 1), -EINVAL);
	for (i = 0; i < 4; i++)
		assert_int_equal(send_any(net, a, GPE_RPC_NONE), 0);
	to[0] = u_addr(b);
	to[1] = u_addr(c);
	to[1].port++;
	assert_int_equal(u_send_some(net, a, to, 2, GPE_LOSSY, 20, 2),
			 -EHOSTUNREACH);
	u_run(net, 10 * U_MS);
	assert_int_equal(u_msgs(a), 0);
	assert_int_equal(u_msgs(b), 2);
	assert_int_equal(u_msgs(c), 2);
	u_free(net);
}

/* A leave is logged, but its view waits for a dead node: the installed view applies. */
static void gpe_dgram_nodes__installed_view(void **state)
{
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };
	struct u_net *net = u_cluster(3);
	struct u_sock *a = dgram_socket(net, u_at_rank(net, 0), false);
	struct u_sock *b = dgram_socket(net, u_at_rank(net, 1), false);

	(void)state;
	u_kill(net, dgram_socket(net, u_at_rank(net, 2), false)->node->index);
	u_leave(net, b);
	u_run(net, 20 * U_MS);
	assert_int_equal(u_members(a), 3);
	ev.submit.handle = &a->base.local;
	ev.submit.level = GPE_LOSSY;
	ev.submit.check_view = true;
	ev.submit.vid = u_last_view(a)->vid;
	u_event(net, a->node->index, &ev);
	assert_int_equal(ev.submit.ret, 0);
	assert_int_equal(send_one(net, a, b, 1), 0);
	u_wait(net, u_msgs(b) == 2, 10);
	u_wait(net, u_members(a) == 1, 3000);
	u_event(net, a->node->index, &ev);
	assert_int_equal(ev.submit.ret, -ESTALE);
	u_free(net);
}

/* A client's departure waits for no other node, and no datagram follows it. */
static void gpe_dgram_rx_view__departed_client(void **state)
{
	struct u_net *net = u_cluster(4);
	u32 dead = u_at_rank(net, 0) == 3 ? 2 : 3;
	struct u_sock *a = dgram_socket(net, 1, false);
	struct u_sock *client = dgram_socket(net, 0, true);

	(void)state;
	dgram_socket(net, dead, false);
	net->filter = impair;
	assert_int_equal(u_send(net, client, GPE_LOSSY, 20, 1), 0);
	u_wait(net, u_msgs(a) == 1, 10);
	u_kill(net, dead);
	u_leave(net, client);
	u_run(net, 20 * U_MS);
	u_inject(net, 1, 0, kept->data, kept->len);
	assert_int_equal(net->node[1].n_departures, 1);
	assert_int_equal(u_count(net, 1, GPE_CNT_DROP_MISMATCH), 1);
	free_kept();
	u_free(net);
}

/* Lose the stream packets of node 2, and so its join requests. */
static void no_requests(struct u_net *net, u32 from, u32 to,
			const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	if (host_packet_type(buf) == GPE_PK_DATA && from == 2)
		fate->copies = 0;
	(void)net;
	(void)to;
}

/* Until they have rejoined, the sockets of a node reach each other, and no others. */
static void gpe_dgram_send__while_rejoining(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *far = dgram_socket(net, 0, false);
	struct u_sock *a = dgram_socket(net, 2, false);
	struct u_sock *b = dgram_socket(net, 2, false);
	struct gpe_addr to[] = { u_addr(far), u_addr(b) }, self = u_addr(a);

	(void)state;
	u_isolate(net, 2, true);
	u_wait(net, u_members(far) == 1, 3000);
	net->filter = no_requests;
	u_isolate(net, 2, false);
	u_wait(net, u_state_is(net, 2, GPE_ST_JOINING), 3000);
	assert_int_equal(u_send(net, a, GPE_LOSSY, 20, 1), 0);
	u_wait(net, u_one_view(net, 7), 10000);
	assert_int_equal(u_send_some(net, a, to, 2, GPE_LOSSY, 20, 2), 0);
	u_run(net, 10 * U_MS);
	assert_true(u_got(a, 1) && u_got(b, 1) && u_got(b, 2));
	assert_true(gpe_addr_equal(&u_msg(b, 1)->sender, &self));
	assert_int_equal(u_msgs(far), 0);
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_MISMATCH), 0);
	assert_int_equal(send_any(net, a, GPE_RPC_NONE), 0);
	assert_int_equal(send_any(net, a, GPE_RPC_NONE), 0);
	assert_int_equal(u_msgs(b), 4);
	net->filter = NULL;
	u_wait(net, u_members(far) == 3, 3000);
	u_free(net);
}

/* A message for which the output of the step has no room is lost. */
static void gpe_lossy_tx__output_is_full(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g"), *b = u_member(net, 1, "g");
	struct gpe_ctx *ctx = &net->node[0].host.engine->ctx;
	struct gpe_ev_submit ev = { .handle = &a->base.local,
				    .level = GPE_LOSSY,
				    .unicast = true,
				    .dst = u_addr(b) };
	static struct gpe_out full = { .used = GPE_ARENA };

	(void)state;
	u_wait(net, u_members(a) == 2, 1000);
	ctx->out = &full;
	assert_int_equal(gpe_submit(ctx, &ev), 0);
	ctx->out = NULL;
	assert_true(full.more);
	assert_int_equal(full.n, 0);

	assert_int_equal(u_send(net, a, GPE_LOSSY, 20, 1), 0);
	u_wait(net, u_got(b, 1), 100);
	assert_int_equal(u_msgs(b), 1);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_lossy_deliver__reports_lost_messages),
		cmocka_unit_test(gpe_lossy_stage__only_in_its_view),
		cmocka_unit_test(gpe_lossy_submit__unicast),
		cmocka_unit_test(gpe_submit_dsts__a_view_for_each_copy),
		cmocka_unit_test(gpe_lossy_submit__errors),
		cmocka_unit_test(gpe_props_match__lossy),
		cmocka_unit_test(gpe_decode_lossy__malformed),
		cmocka_unit_test(gpe_lossy_msg__no_memory),
		cmocka_unit_test(gpe_lossy_rx_view__needs_a_lease),
		cmocka_unit_test(gpe_dgram_submit__in_a_minority),
		cmocka_unit_test(gpe_dgram_submit__destinations),
		cmocka_unit_test(gpe_dgram_nodes__installed_view),
		cmocka_unit_test(gpe_dgram_rx_view__departed_client),
		cmocka_unit_test(gpe_dgram_send__while_rejoining),
		cmocka_unit_test(gpe_lossy_tx__output_is_full),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
