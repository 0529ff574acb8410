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
	net->node[0].fail_in = 1;
	assert_int_equal(u_send(net, a, GPE_LOSSY, 20, 1), -ENOMEM);
	assert_int_equal(u_send(net, a, GPE_LOSSY, 20, 2), 0);
	u_wait(net, u_got(b, 2), 1000);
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
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
