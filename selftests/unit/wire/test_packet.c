// SPDX-License-Identifier: GPL-2.0
/* Stream packets: encoding round trips, and rejection of malformed input. */
#include "lib/packets.h"

#define BODY GPE_WIRE_HDR
#define ITEM (GPE_WIRE_HDR + 28)
#define BAD(reason) (GPE_CNT_DROP_##reason + 1)

static void msg_fill(struct gpe_msg *msg, u8 type)
{
	memset(msg, 0, sizeof(*msg));
	msg->type = type;
	msg->level = GPE_TOTAL;
	msg->n_frags = 3;
	msg->frag_len = 2000;
	msg->len = 5001;
	msg->grp_id = 0x0102030405060708ULL;
	msg->vid.epoch = 0x1112131415161718ULL;
	msg->vid.seq = 0x2122232425262728ULL;
	msg->sender.port = 0x31323334;
	msg->dst_port = type == GPE_IT_UNICAST ? 0x41424344 : 0;
}

/* Build a DATA packet with two fragments of a message and an order record. */
static void data_fill(struct w_pkt *w)
{
	struct gpe_msg msg, rec = { .type = GPE_IT_ORDER,
				    .inl_len = 4,
				    .inl = { 0, 1, 0, 5 } };
	u32 n;

	msg_fill(&msg, GPE_IT_DATA);
	w_open(w, GPE_PK_DATA, 77);
	n = gpe_wire_body(w->p + BODY, &(struct gpe_stream_body){
		.mask = &U_SET(0xf0), .tag = GPE_TAG_DIR, .seq = 100,
		.upto = 50, .nr = 6, .items = 3, .repair = true });
	n += gpe_wire_item(w->p + BODY + n, &msg, 0);
	n += gpe_wire_item(w->p + BODY + n, &msg, 2);
	n += gpe_wire_item(w->p + BODY + n, &rec, 0);
	w_close(w, n, 2000 + 1001);
}

static void ack_fill(struct w_pkt *w, enum gpe_pkt_type type)
{
	u32 n;

	w_open(w, type, 0);
	n = gpe_wire_body(w->p + BODY, &(struct gpe_stream_body){
		.mask = &U_SET(0x7), .tag = GPE_TAG_DIR, .seq = 40,
		.upto = 30, .nr = type == GPE_PK_ACK ? 2 : 0 });
	if (type == GPE_PK_ACK) {
		n += gpe_wire_applied(w->p + BODY + n, 30);
		n += gpe_wire_range(w->p + BODY + n, 41, 41);
		n += gpe_wire_range(w->p + BODY + n, 45, 60);
	}
	w_close(w, n, 0);
}

static void repair_fill(struct w_pkt *w)
{
	u32 n;

	w_open(w, GPE_PK_REPAIR, 0);
	n = gpe_wire_body(w->p + BODY, &(struct gpe_stream_body){
		.mask = &U_SET(0x7), .seq = 4, .upto = 9, .nr = 2 });
	w_close(w, n, 0);
}

static void gpe_wire_open__head(void **state)
{
	struct w_pkt w;

	(void)state;
	w_node->ctx.ep.epoch = 0x99;
	w_node->ctx.key_id = 0x52eb32ea;
	w_node->ctx.tx_number = 41;
	w_open(&w, GPE_PK_GOODBYE, 0x55);
	w_close(&w, 0, 0);
	assert_int_equal(w_decode(&w), 0);
	assert_int_equal(w_out.key_id, 0x52eb32ea);
	assert_int_equal(w_out.number, 42);
	assert_int_equal(w_out.type, GPE_PK_GOODBYE);
	assert_int_equal(w_out.path, 3);
	assert_int_equal(w_out.src, 9);
	assert_int_equal(w_out.src_inc, 0xabcdef);
	assert_int_equal(w_out.dst_inc, 0x55);
	assert_int_equal(w_out.epoch, 0x99);
	assert_int_equal(w_out.len, GPE_WIRE_HDR);
}

static void gpe_wire_decode__head_ranges(void **state)
{
	static const struct {
		struct w_case c;
		int ret;
	} cases[] = {
		{ { 0, 2, 0x4752, 0 }, BAD(VERSION) },
		{ { 0, 2, 0x4754, 0 }, BAD(VERSION) },
		{ { 2, 1, 0, 0 }, BAD(VERSION) },
		{ { 2, 1, GPE_VERSION_MIN - 1, 0 }, BAD(VERSION) },
		{ { 2, 1, GPE_VERSION_MAX + 1, 0 }, BAD(VERSION) },
		{ { 3, 1, 1, 0 }, BAD(MALFORMED) },
		{ { 4, 4, U32_MAX, 0 }, BAD(KEY) },
		{ { 8, 8, 0, 0 }, BAD(MALFORMED) },
		{ { 8, 8, U64_MAX, 1 }, 0 },
		{ { 16, 8, 0, 0 }, BAD(MALFORMED) },
		{ { 24, 8, U64_MAX, 1 }, 0 },
		{ { 32, 1, 0, 0 }, BAD(TYPE) },
		{ { 32, 1, GPE_PK_N, 0 }, BAD(TYPE) },
		{ { 32, 1, 255, 0 }, BAD(TYPE) },
		{ { 33, 1, 1, 0 }, BAD(MALFORMED) },
		{ { 34, 2, 0, 0 }, BAD(SHORT) },
		{ { 34, 2, GPE_WIRE_HDR - 1, 0 }, BAD(SHORT) },
		{ { 34, 2, GPE_WIRE_HDR + 1, 0 }, BAD(SHORT) },
		{ { 34, 2, 0xffff, 0 }, BAD(SHORT) },
		{ { 36, 4, 0, 0 }, BAD(MALFORMED) },
		{ { 36, 4, U32_MAX, 1 }, 0 },
		{ { 40, 8, 0x1122334455667787ULL, 0 }, BAD(CLUSTER) },
		{ { 48, 8, U64_MAX, 1 }, 0 },
		{ { 56, 8, U64_MAX, 1 }, 0 },
	};
	struct w_pkt base, w;
	u32 i;

	(void)state;
	w_open(&base, GPE_PK_GOODBYE, 0);
	w_close(&base, 0, 0);
	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		w = base;
		w_put(w.p + cases[i].c.off, cases[i].c.size, cases[i].c.val);
		assert_int_equal(w_decode(&w), cases[i].ret);
	}
}

static void gpe_wire_decode__header_of_the_largest_size(void **state)
{
	struct gpe_msg rec = { .type = GPE_IT_ORDER, .inl_len = 192 };
	struct w_pkt w;
	u32 n, i;

	(void)state;
	w_open(&w, GPE_PK_DATA, 0);
	n = gpe_wire_body(w.p + BODY, &(struct gpe_stream_body){
		.mask = &U_SET(1), .seq = 1, .items = 6 });
	for (i = 0; i < 6; i++) {
		rec.inl_len = i < 5 ? 192 : 120;
		n += gpe_wire_item(w.p + BODY + n, &rec, 0);
	}
	w_close(&w, n, 0);
	assert_int_equal(w.hdr_len, GPE_HDR_MAX - 20);
	assert_int_equal(w_decode(&w), 0);
	/* One more item violates only the size limit of the header part. */
	w.p[BODY + 26] = 7;
	rec.inl_len = 20;
	gpe_wire_item(w.p + w.hdr_len, &rec, 0);
	gpe_wire_close(w.p, w.hdr_len + 24);
	assert_int_equal(w_decode_at(w.p, GPE_HDR_MAX + 4, GPE_HDR_MAX + 4, 0),
			 BAD(SHORT));
}

static void gpe_wire_item__message_round_trip(void **state)
{
	const struct gpe_pkt_data *d = &w_out.data;
	struct w_pkt w;
	u32 i;

	(void)state;
	data_fill(&w);
	assert_int_equal(w_decode_at(w.p, w.hdr_len, w.len, 17), 0);
	assert_int_equal(w_out.type, GPE_PK_DATA);
	assert_int_equal(w_out.dst_inc, 77);
	assert_true(gpe_set_equal(d->region.mask, U_SET(0xf0)));
	assert_int_equal(d->base, 100);
	assert_int_equal(d->stable, 50);
	assert_int_equal(d->origin, 6);
	assert_true(d->region.tag == GPE_TAG_DIR && d->repair);
	assert_int_equal(d->n, 3);
	for (i = 0; i < 2; i++) {
		const struct gpe_item *it = &d->item[i];

		assert_int_equal(it->type, GPE_IT_DATA);
		assert_int_equal(it->idx, 2 * i);
		assert_int_equal(it->n_frags, 3);
		assert_int_equal(it->frag_len, 2000);
		assert_int_equal(it->total, 5001);
		assert_int_equal(it->len, i ? 1001 : 2000);
		assert_int_equal(it->off, 17 + w.hdr_len + i * 2000);
		if (i)
			continue;
		assert_int_equal(it->level, GPE_TOTAL);
		assert_true(it->grp_id == 0x0102030405060708ULL);
		assert_true(it->vid.epoch == 0x1112131415161718ULL);
		assert_true(it->vid.seq == 0x2122232425262728ULL);
		assert_int_equal(it->port, 0x31323334);
		assert_int_equal(it->dst_port, 0);
		assert_null(it->inl);
	}
	assert_int_equal(d->item[2].type, GPE_IT_ORDER);
	assert_int_equal(d->item[2].inl_len, 4);
	assert_int_equal(d->item[2].len, 0);
	assert_int_equal(d->item[2].n_frags, 1);
	assert_memory_equal(d->item[2].inl, "\0\1\0\5", 4);
}

static void gpe_wire_item__unicast_round_trip(void **state)
{
	struct gpe_msg msg;
	struct w_pkt w;
	u32 n;

	(void)state;
	msg_fill(&msg, GPE_IT_UNICAST);
	msg.level = GPE_FIFO;
	msg.n_frags = 1;
	msg.len = GPE_FRAG_MAX;
	msg.lamport = 77;
	assert_int_equal(gpe_wire_item_len(&msg, 0), 48);
	w_open(&w, GPE_PK_DATA, 0);
	n = gpe_wire_body(w.p + BODY, &(struct gpe_stream_body){
		.mask = &U_SET(3), .seq = 1, .items = 1 });
	n += gpe_wire_item(w.p + BODY + n, &msg, 0);
	w_close(&w, n, GPE_FRAG_MAX);
	assert_int_equal(w_decode(&w), 0);
	assert_false(w_out.data.region.tag || w_out.data.repair);
	assert_int_equal(w_out.data.item[0].type, GPE_IT_UNICAST);
	assert_int_equal(w_out.data.item[0].dst_port, 0x41424344);
	assert_int_equal(w_out.data.item[0].len, GPE_FRAG_MAX);
	assert_int_equal(w_out.data.item[0].frag_len, 0);
	assert_int_equal(w_out.data.item[0].lamport, 77);
	assert_int_equal(w_out.data.item[0].flags, 0);
	w_put(w.p + ITEM + 36, 4, 0);
	assert_int_equal(w_decode(&w), BAD(MALFORMED));
}

/* A request to forward names no socket, and has the client's node in its extension. */
static void gpe_wire_decode__request_to_forward(void **state)
{
	enum { ORIGIN = ITEM + 40 };
	static const struct w_case cases[] = {
		{ ITEM + 1, 1, GPE_SAFE, 0 }, /* not from a client */
		{ ITEM + 1, 1, GPE_MSG_CLIENT | GPE_MSG_NO_CREDIT, 0 },
		{ ITEM + 36, 4, 1, 0 }, /* a unicast has no such extension */
		{ ORIGIN + 16, 4, 0, 0 }, /* node id */
		{ ORIGIN + 20, 8, 0, 0 }, /* epoch */
		{ ORIGIN + 28, 8, 0, 1 }, /* log index */
		{ ORIGIN + 36, 1, 0, 1 }, /* in doubt */
		{ ORIGIN + 36, 1, 2, 0 },
	};
	const struct gpe_item *it = &w_out.data.item[0];
	struct gpe_msg msg;
	struct w_pkt w;
	u32 n;

	(void)state;
	msg_fill(&msg, GPE_IT_UNICAST);
	msg.n_frags = 1;
	msg.len = 10;
	msg.flags = GPE_MSG_CLIENT;
	msg.dst_port = 0;
	msg.sender.node = 7;
	msg.sent = (struct gpe_vid){ 5, 6 };
	msg.in_doubt = true;

	w_open(&w, GPE_PK_DATA, 0);
	n = gpe_wire_body(w.p + BODY, &(struct gpe_stream_body){
		.mask = &U_SET(3), .seq = 9, .items = 1 });
	n += gpe_wire_item(w.p + BODY + n, &msg, 0);
	w_close(&w, n, msg.len);

	assert_int_equal(w_decode(&w), 0);
	assert_int_equal(be32_to_cpu(it->origin->node), 7);
	assert_int_equal(gpe_vid_from_wire(it->origin->sent).seq, 6);
	assert_int_equal(it->origin->in_doubt, 1);
	w_cases(&w, cases, ARRAY_SIZE(cases));
}

/* Fill in two small messages; the second has the largest increments. */
static void pair_fill(struct gpe_msg *prev, struct gpe_msg *msg)
{
	msg_fill(prev, GPE_IT_DATA);
	prev->n_frags = 1;
	prev->len = 10;
	prev->flags = GPE_MSG_OTHER_USER;
	prev->lamport = 1000;
	prev->dep_rec = 7;
	*msg = *prev;
	msg->len = 300;
	msg->lamport += 255;
	msg->dep_rec += 65535;
}

/* Decode @msg with a short header, after the last fragment of @prev. */
static int pair_decode(const struct gpe_msg *prev, const struct gpe_msg *msg)
{
	u32 n, last = prev->n_frags - 1;
	struct w_pkt w;

	w_open(&w, GPE_PK_DATA, 0);
	n = gpe_wire_body(w.p + BODY, &(struct gpe_stream_body){
		.mask = &U_SET(3), .seq = 9, .items = 2 });
	n += gpe_wire_item(w.p + BODY + n, prev, last);
	n += gpe_wire_short(w.p + BODY + n, msg, prev);
	w_close(&w, n, prev->len - last * prev->frag_len + msg->len);
	return w_decode(&w);
}

static void gpe_wire_short__round_trip(void **state)
{
	struct gpe_vec vec = { 1, { cpu_to_be64(GPE_VEC_ENTRY(1, 1)) } };
	const struct gpe_item *it = &w_out.data.item[1];
	struct gpe_msg prev, msg;

	(void)state;
	pair_fill(&prev, &msg);
	prev.vec = &vec;
	assert_true(gpe_wire_can_shorten(&msg, &prev));
	assert_int_equal(pair_decode(&prev, &msg), 0);
	assert_int_equal(it->type, GPE_IT_DATA);
	assert_int_equal(it->level, GPE_TOTAL);
	assert_int_equal(it->flags, GPE_MSG_OTHER_USER);
	assert_true(it->grp_id == msg.grp_id && it->port == msg.sender.port);
	assert_true(it->vid.epoch == msg.vid.epoch &&
		    it->vid.seq == msg.vid.seq);
	assert_true(it->len == 300 && it->total == 300 && it->n_frags == 1);
	assert_int_equal(it->off, it[-1].off + 10);
	assert_int_equal(it->lamport, msg.lamport);
	assert_int_equal(it->rec, msg.dep_rec);
	assert_int_equal(it->n_vec, 0);
}

#define ASSERT_FULL_HEADER(change)                               \
	do {                                                     \
		pair_fill(&prev, &msg);                          \
		change;                                          \
		assert_false(gpe_wire_can_shorten(&msg, &prev)); \
	} while (0)

static void gpe_wire_can_shorten__only_if_nothing_is_lost(void **state)
{
	struct gpe_msg prev, msg;
	struct gpe_vec vec;

	(void)state;
	ASSERT_FULL_HEADER(msg.type = GPE_IT_UNICAST);
	ASSERT_FULL_HEADER(prev.type = GPE_IT_ORDER);
	ASSERT_FULL_HEADER(msg.n_frags = 2);
	ASSERT_FULL_HEADER(prev.n_frags = 2);
	ASSERT_FULL_HEADER(msg.vec = &vec);
	ASSERT_FULL_HEADER(msg.level = GPE_SAFE);
	ASSERT_FULL_HEADER(msg.flags = 0);
	ASSERT_FULL_HEADER(msg.flags = prev.flags = GPE_MSG_RPC);
	ASSERT_FULL_HEADER(msg.flags = prev.flags = GPE_MSG_CLIENT);
	ASSERT_FULL_HEADER(msg.grp_id++);
	ASSERT_FULL_HEADER(msg.vid.epoch++);
	ASSERT_FULL_HEADER(msg.vid.seq++);
	ASSERT_FULL_HEADER(msg.sender.port++);
	ASSERT_FULL_HEADER(msg.lamport++);
	ASSERT_FULL_HEADER(msg.dep_rec++);
	ASSERT_FULL_HEADER(msg.dep_rec = 0);
}

#define ASSERT_SHORT_REFUSED(change)                                        \
	do {                                                                \
		pair_fill(&prev, &msg);                                     \
		change;                                                     \
		assert_int_equal(pair_decode(&prev, &msg), BAD(MALFORMED)); \
	} while (0)

static void gpe_wire_decode__short_header_ranges(void **state)
{
	struct gpe_msg prev, msg;
	struct w_pkt w;
	u32 n;

	(void)state;
	ASSERT_SHORT_REFUSED(msg_fill(&prev, GPE_IT_DATA));
	ASSERT_SHORT_REFUSED(prev.type = GPE_IT_UNICAST; prev.dst_port = 1);
	ASSERT_SHORT_REFUSED(prev.flags = GPE_MSG_RPC; prev.query_id = 1;
			     prev.rec.rpc = GPE_RPC_QUERY);
	ASSERT_SHORT_REFUSED(prev.level = GPE_FIFO);
	ASSERT_SHORT_REFUSED(prev.lamport = GPE_EPOCH_LIMIT - 1;
			     msg.lamport = GPE_EPOCH_LIMIT);
	ASSERT_SHORT_REFUSED(msg.len = GPE_FRAG_MAX + 1);
	/* As the first item, whole and truncated. */
	pair_fill(&prev, &msg);
	w_open(&w, GPE_PK_DATA, 0);
	n = gpe_wire_body(w.p + BODY, &(struct gpe_stream_body){
		.mask = &U_SET(3), .seq = 9, .items = 1 });
	n += gpe_wire_short(w.p + BODY + n, &msg, &prev);
	w_close(&w, n, msg.len);
	assert_int_equal(w_decode(&w), BAD(MALFORMED));
	w.hdr_len--;
	w_close(&w, 0, msg.len);
	assert_int_equal(w_decode(&w), BAD(SHORT));
}

/* Return the result of decoding the first fragment of @msg. */
static int fragment_decode(const struct gpe_msg *msg)
{
	struct w_pkt w;
	u32 n;

	w_open(&w, GPE_PK_DATA, 0);
	n = gpe_wire_body(w.p + BODY, &(struct gpe_stream_body){
		.mask = &U_SET(3), .seq = 9, .items = 1 });
	n += gpe_wire_item(w.p + BODY + n, msg, 0);
	w_close(&w, n, msg->frag_len);
	return w_decode(&w);
}

static void gpe_wire_item__chunk(void **state)
{
	struct gpe_msg msg;

	(void)state;
	msg_fill(&msg, GPE_IT_CHUNK);
	msg.dst_port = 7;
	msg.level = 0;
	assert_int_equal(fragment_decode(&msg), BAD(MALFORMED));
	msg.grp_id = 0;
	assert_int_equal(fragment_decode(&msg), 0);
	assert_int_equal(w_out.data.item[0].dst_port, 7);
	msg.level = GPE_TOTAL;
	assert_int_equal(fragment_decode(&msg), BAD(MALFORMED));
	msg.level = 0;
	msg.len = GPE_CHUNK_MAX;
	msg.n_frags = DIV_ROUND_UP(msg.len, msg.frag_len);
	assert_int_equal(fragment_decode(&msg), 0);
	msg.len++;
	assert_int_equal(fragment_decode(&msg), BAD(MALFORMED));
}

static void gpe_wire_item__rpc_round_trip(void **state)
{
	struct gpe_msg msg;
	struct w_pkt w;
	u8 rpc;
	u32 n;

	(void)state;
	for (rpc = GPE_RPC_QUERY; rpc <= GPE_RPC_DECLINE; rpc++) {
		msg_fill(&msg, GPE_IT_UNICAST);
		msg.flags = GPE_MSG_RPC | GPE_MSG_OTHER_USER;
		msg.rec.rpc = rpc;
		msg.query_id = 0x51525354;
		assert_int_equal(gpe_wire_item_len(&msg, 0), 61);
		w_open(&w, GPE_PK_DATA, 0);
		n = gpe_wire_body(w.p + BODY, &(struct gpe_stream_body){
			.mask = &U_SET(3), .seq = 9, .items = 1 });
		n += gpe_wire_item(w.p + BODY + n, &msg, 0);
		w_close(&w, n, 2000);
		assert_int_equal(w_decode(&w), 0);
		assert_int_equal(w_out.data.item[0].flags, msg.flags);
		assert_int_equal(w_out.data.item[0].rpc, rpc);
		assert_int_equal(w_out.data.item[0].query_id, 0x51525354);
		assert_int_equal(w_out.data.item[0].level, GPE_TOTAL);
		w_put(w.p + ITEM + 41, 4, 0);
		assert_int_equal(w_decode(&w), BAD(MALFORMED));
		w_put(w.p + ITEM + 41, 4, 1);
		assert_int_equal(w_decode(&w), 0);
		w_put(w.p + ITEM + 40, 1, GPE_RPC_DECLINE + 1);
		assert_int_equal(w_decode(&w), BAD(MALFORMED));
	}
}

/* Build an unfragmented message whose vector clock has @entries entries. */
static void ext_fill(struct w_pkt *w, u8 level, u32 entries)
{
	struct gpe_vec vec = { .n = entries };
	struct gpe_msg msg;
	u32 n, i;

	for (i = 0; i < entries; i++)
		vec.entry[i] = cpu_to_be64(GPE_VEC_ENTRY(i, i + 1));
	msg_fill(&msg, GPE_IT_DATA);
	msg.level = level;
	msg.n_frags = 1;
	msg.len = 10;
	msg.lamport = GPE_EPOCH_LIMIT - 1;
	msg.dep_rec = 0x99;
	msg.vec = entries ? &vec : NULL;
	w_open(w, GPE_PK_DATA, 0);
	n = gpe_wire_body(w->p + BODY, &(struct gpe_stream_body){
		.mask = &U_SET(3), .seq = 1, .items = 1 });
	n += gpe_wire_item(w->p + BODY + n, &msg, 0);
	w_close(w, n, 10);
}

static void gpe_wire_item__vector_round_trip(void **state)
{
	const struct gpe_item *it = &w_out.data.item[0];
	struct w_pkt w;
	u32 i, k;

	(void)state;
	for (i = 0; i <= GPE_VEC_MAX; i++) {
		ext_fill(&w, GPE_CAUSAL, i);
		assert_int_equal(w_decode(&w), 0);
		assert_int_equal(it->level, GPE_CAUSAL);
		assert_true(it->lamport == GPE_EPOCH_LIMIT - 1);
		assert_int_equal(it->rec, 0x99);
		assert_int_equal(it->n_vec, i);
		for (k = 0; k < i; k++)
			assert_true(get_unaligned_be64(it->vec + 8 * k) ==
				    ((u64)k << 48) + k + 1);
	}
}

static void gpe_wire_decode__message_needs_a_level(void **state)
{
	struct w_pkt w;

	(void)state;
	ext_fill(&w, GPE_FIFO, 0);
	assert_int_equal(w_decode(&w), 0);
	ext_fill(&w, 0, 0);
	assert_int_equal(w_decode(&w), BAD(MALFORMED));
}

static void gpe_wire_decode__extension_ranges(void **state)
{
	/* After 36 header bytes: lamport 8, record 8, 2 entries of 8. */
	static const struct w_case cases[] = {
		{ ITEM + 1, 1, GPE_FIFO, 0 }, /* no vector clock allowed */
		{ ITEM + 1, 1, GPE_SAFE, 1 },
		{ ITEM + 2, 2, 0, 0 },
		{ ITEM + 2, 2, 8, 0 },
		{ ITEM + 2, 2, 16, 0 },
		{ ITEM + 2, 2, 24, 0 },
		{ ITEM + 2, 2, 30, 0 },
		{ ITEM + 2, 2, 37, 0 },
		{ ITEM + 2, 2, 0xffff, 0 },
		{ ITEM + 36, 8, GPE_EPOCH_LIMIT, 0 },
		{ ITEM + 44, 8, 0, 1 },
		{ ITEM + 44, 8, U64_MAX, 1 },
		{ ITEM + 52, 2, GPE_NODES_MAX - 1, 1 },
		{ ITEM + 52, 2, GPE_NODES_MAX, 0 },
		{ ITEM + 54, 6, 0, 0 },
		{ ITEM + 62, 6, 0, 0 },
		{ ITEM + 62, 6, 1, 1 },
		/* Only an empty message can be without flow control. */
		{ ITEM + 1, 1, GPE_MSG_NO_CREDIT | GPE_CAUSAL, 0 },
	};
	struct w_pkt w;

	(void)state;
	ext_fill(&w, GPE_CAUSAL, 2);
	w_cases(&w, cases, ARRAY_SIZE(cases));
}

static void gpe_wire_decode__data_ranges(void **state)
{
	static const struct w_case cases[] = {
		{ BODY, 8, 0, 0 }, /* region */
		{ BODY, 8, 1, 1 },
		{ BODY, 8, U64_MAX, 1 },
		{ BODY + 8, 8, 0, 0 }, /* base */
		{ BODY + 8, 8, 1, 0 }, /* its first fragment at 0 */
		{ BODY + 8, 8, 2, 1 },
		{ BODY + 8, 8, U64_MAX - 2 * GPE_WINDOW_RX, 1 },
		{ BODY + 8, 8, U64_MAX - 2 * GPE_WINDOW_RX + 1, 0 },
		{ BODY + 16, 8, U64_MAX, 1 }, /* stable */
		{ BODY + 24, 1, 63, 1 }, /* origin */
		{ BODY + 24, 1, 255, 1 }, /* checked against the region later */
		{ BODY + 25, 1, 0, 1 }, /* flags */
		{ BODY + 25, 1, 5, 1 },
		{ BODY + 25, 1, 6, 0 },
		{ BODY + 25, 1, 8, 1 },
		{ BODY + 25, 1, 10, 0 },
		{ BODY + 25, 1, 16, 1 },
		{ BODY + 25, 1, 32, 0 },
		{ BODY + 25, 1, 255, 0 },
		{ BODY + 26, 1, 0, 0 }, /* items */
		{ BODY + 26, 1, 2, 0 },
		{ BODY + 26, 1, 4, 0 },
		{ BODY + 26, 1, GPE_ITEMS_MAX + 1, 0 },
		{ BODY + 26, 1, 255, 0 },
		{ BODY + 27, 1, 1, 0 },
	};
	struct w_pkt w;

	(void)state;
	data_fill(&w);
	w_cases(&w, cases, ARRAY_SIZE(cases));
}

static void gpe_wire_decode__item_ranges(void **state)
{
	static const struct w_case cases[] = {
		{ ITEM, 1, 0, 0 }, /* type */
		{ ITEM, 1, GPE_IT_UNICAST, 0 }, /* without destination */
		{ ITEM, 1, GPE_IT_N, 0 },
		{ ITEM, 1, 255, 0 },
		{ ITEM + 1, 1, 0x80 | GPE_FIFO,
		  0 }, /* level: shorter extension */
		{ ITEM + 1, 1, 0x80 | GPE_SAFE, 1 },
		{ ITEM + 1, 1, 0x80 | (GPE_SAFE + 1), 0 },
		{ ITEM + 1, 1, 255, 0 },
		{ ITEM + 1, 1, GPE_TOTAL, 0 }, /* fragment flag missing */
		{ ITEM + 2, 2, 8, 0 }, /* extension truncated */
		{ ITEM + 2, 2, 0xffff, 0 },
		{ ITEM + 4, 4, 0, 0 }, /* message length */
		{ ITEM + 4, 4, 4000, 0 },
		{ ITEM + 4, 4, 4001, 1 },
		{ ITEM + 4, 4, 6000, 1 },
		{ ITEM + 4, 4, 6001, 0 },
		{ ITEM + 4, 4, GPE_MSG_MAX + 1, 0 },
		{ ITEM + 4, 4, U32_MAX, 0 },
		{ ITEM + 4, 1, GPE_BATCH_MAX - 1, 1 }, /* further messages */
		{ ITEM + 4, 1, GPE_BATCH_MAX, 0 },
		{ ITEM + 8, 8, 0, 0 }, /* group id */
		{ ITEM + 8, 8, U64_MAX, 1 },
		{ ITEM + 16, 8, 0, 0 }, /* view */
		{ ITEM + 16, 8, U64_MAX, 1 },
		{ ITEM + 24, 8, 0, 1 },
		{ ITEM + 24, 8, U64_MAX, 1 },
		{ ITEM + 32, 4, 0, 0 }, /* port */
		{ ITEM + 32, 4, U32_MAX, 1 },
		{ ITEM + 36, 2, 0, 1 }, /* index */
		{ ITEM + 36, 2, 1, 0 }, /* only the first has this header */
		{ ITEM + 36, 2, 3, 0 },
		{ ITEM + 36, 2, 0xffff, 0 },
		{ ITEM + 38, 2, 0, 0 }, /* fragments */
		{ ITEM + 38, 2, 1, 0 },
		{ ITEM + 38, 2, 2, 0 },
		{ ITEM + 38, 2, 4, 0 },
		{ ITEM + 40, 2, 1, 0 }, /* shift: the payload is too long */
		{ ITEM + 42, 2, 0, 0 }, /* fragment length */
		{ ITEM + 42, 2, GPE_FRAG_MIN - 1, 0 },
		{ ITEM + 42, 2, GPE_FRAG_MAX + 1, 0 },
		{ ITEM + 61, 1, 0, 0 }, /* the next item's type */
		{ ITEM + 61, 1, GPE_IT_CHUNK, 1 },
		{ ITEM + 61, 1, GPE_IT_ORDER, 0 },
		{ ITEM + 66, 2, 0, 0 }, /* its index */
		{ ITEM + 66, 2, 3, 0 },
	};
	struct w_pkt w;

	(void)state;
	data_fill(&w);
	w_cases(&w, cases, ARRAY_SIZE(cases));
}

static void one_item(struct w_pkt *w, u32 n_frags, u32 frag_len, u32 total,
		     u32 idx, u32 payload)
{
	struct gpe_msg msg;
	u32 n;

	msg_fill(&msg, GPE_IT_DATA);
	msg.n_frags = n_frags;
	msg.frag_len = frag_len;
	msg.len = total;
	w_open(w, GPE_PK_DATA, 0);
	n = gpe_wire_body(w->p + BODY, &(struct gpe_stream_body){
		.mask = &U_SET(1), .seq = 5000, .items = 1 });
	n += gpe_wire_item(w->p + BODY + n, &msg, idx);
	w_close(w, n, payload);
}

static void gpe_wire_decode__fragments(void **state)
{
	static const struct {
		u32 n, frag, total, idx, payload;
		bool ok;
	} c[] = {
		{ 1, 0, 0, 0, 0, true },
		{ 1, 0, 1, 0, 1, true },
		{ 1, 0, 1, 0, 0, false },
		{ 1, 0, 1, 0, 2, false },
		{ 1, 0, GPE_FRAG_MAX, 0, GPE_FRAG_MAX, true },
		{ 1, 0, GPE_FRAG_MAX + 1, 0, GPE_FRAG_MAX + 1, false },
		{ 2, 1024, 1025, 0, 1024, true },
		{ 2, 1024, 1025, 1, 1, true },
		{ 2, 1024, 1024, 1, 0, false },
		{ 2, 624, 1025, 0, 624, true },
		{ 2, 623, 1025, 0, 623, false },
		{ 1024, 1024, GPE_MSG_MAX, 1023, 1024, true },
		{ 1025, 1024, GPE_MSG_MAX + 1, 1024, 1, false },
		{ 2, GPE_FRAG_MAX, GPE_FRAG_MAX + 1, 1, 1, true },
		{ 2, 1024, 2047, 1, 1024, true },	/* padded */
		{ 2, 1024, 2047, 1, 1023, false },
		{ 2, 1024, 2046, 1, 1022, true },
		{ 2, 1024, 2046, 1, 1024, false },
		{ 2, 1024, 2047, 1, 1025, false },
		{ 2, 1024, 2047, 0, 1023, false },
		{ 65535, 1024, 0, 0, 1024, false },
	};
	struct w_pkt w;
	u32 i;

	(void)state;
	for (i = 0; i < ARRAY_SIZE(c); i++) {
		one_item(&w, c[i].n, c[i].frag, c[i].total, c[i].idx,
			 c[i].payload);
		if (!w_decode(&w) != c[i].ok)
			fail_msg("case %u", i);
	}
}

static void gpe_wire_decode__padding(void **state)
{
	struct w_pkt w;

	(void)state;
	one_item(&w, 1, 0, 10, 0, 10 + 200);
	w.p[BODY + 27] = 199;
	assert_int_equal(w_decode(&w), BAD(SHORT));
	w.p[BODY + 27] = 201;
	assert_int_equal(w_decode(&w), BAD(SHORT));
	w.p[BODY + 27] = 200;
	assert_int_equal(w_decode(&w), 0);
	assert_int_equal(w_out.data.item[0].len, 10);
}

/* Return the result of decoding a batch of three messages in @len bytes. */
static int decode_batch(u8 type, u8 flags, u32 len)
{
	struct gpe_msg msg;
	struct w_pkt w;
	u32 n;

	msg_fill(&msg, type);
	msg.n_frags = 1;
	msg.len = len;
	msg.flags = flags;
	msg.rec.rpc = GPE_RPC_QUERY;
	msg.query_id = 1;
	msg.rec.extra = 2;

	w_open(&w, GPE_PK_DATA, 0);
	n = gpe_wire_body(w.p + BODY, &(struct gpe_stream_body){
		.mask = &U_SET(1), .seq = 1, .items = 1 });
	n += gpe_wire_item(w.p + BODY + n, &msg, 0);
	w_close(&w, n, len);
	return w_decode(&w);
}

static void gpe_wire_decode__batches(void **state)
{
	u32 table = 3 * GPE_BATCH_ENTRY;

	(void)state;
	assert_int_equal(decode_batch(GPE_IT_DATA, 0, table), 0);
	assert_int_equal(w_out.data.item[0].extra, 2);
	assert_int_equal(w_out.data.item[0].total, table);

	assert_int_equal(decode_batch(GPE_IT_DATA, 0, table - 1), BAD(MALFORMED));
	assert_int_equal(decode_batch(GPE_IT_DATA, GPE_MSG_RPC, table), BAD(MALFORMED));
	assert_int_equal(decode_batch(GPE_IT_UNICAST, 0, table), BAD(MALFORMED));
}

/* At all lengths, the datagrams are equal but for the last, and cover the message. */
static void gpe_wire_fragment__equal_datagrams(void **state)
{
	u32 len, idx, sum, first, n;
	struct gpe_msg msg;
	struct gpe_seg seg;
	struct w_pkt w;

	(void)state;
	for (len = GPE_FRAG_MIN + 1; len < 9000; len++) {
		msg_fill(&msg, GPE_IT_DATA);
		msg.buf = &msg;
		msg.len = len;
		msg.n_frags = DIV_ROUND_UP(len, GPE_FRAG_MIN);
		gpe_wire_fragment(&msg);
		for (idx = 0, sum = 0, first = 0; idx < msg.n_frags; idx++) {
			msg.n_received = idx + 1;
			assert_true(gpe_msg_frag(&msg, idx, &seg));
			assert_int_equal(seg.off, sum);
			sum += seg.len;
			w_open(&w, GPE_PK_DATA, 0);
			n = gpe_wire_body(w.p + BODY, &(struct gpe_stream_body){
				.mask = &U_SET(1), .seq = 50, .items = 1 });
			n += gpe_wire_item(w.p + BODY + n, &msg, idx);
			w_close(&w, n,
				seg.len + gpe_wire_pad(idx, msg.n_frags,
						       msg.frag_len,
						       len + msg.shift));
			assert_int_equal(w_decode(&w), 0);
			assert_int_equal(w_out.data.item[0].len, seg.len);
			first = first ?: w.len;
			assert_true(w.len == first ||
				    (w.len < first && sum == len));
		}
		assert_int_equal(sum, len);
	}
}

static void gpe_wire_decode__control_items(void **state)
{
	static const struct {
		u8 type, len;
		bool ok;
	} c[] = {
		{ GPE_IT_ORDER, 0, false },   { GPE_IT_ORDER, 2, false },
		{ GPE_IT_ORDER, 3, false },   { GPE_IT_ORDER, 4, true },
		{ GPE_IT_ORDER, 208, true },  { GPE_IT_ORDER, 193, false },
		{ GPE_IT_ORDER, 212, false }, { GPE_IT_MARK, 7, false },
		{ GPE_IT_MARK, 8, true },     { GPE_IT_MARK, 9, false },
		{ GPE_IT_OPEN, 15, false },   { GPE_IT_OPEN, 16, true },
		{ GPE_IT_OPEN, 17, false },   { GPE_IT_REJECT, 11, false },
		{ GPE_IT_REJECT, 12, true },  { GPE_IT_REJECT, 13, false },
		{ GPE_IT_CHAN, 27, false }, /* operation 0 */
	};
	struct w_pkt w;
	u32 i, n;

	(void)state;
	for (i = 0; i < ARRAY_SIZE(c); i++) {
		w_open(&w, GPE_PK_DATA, 0);
		n = gpe_wire_body(w.p + BODY, &(struct gpe_stream_body){
			.mask = &U_SET(1), .seq = 1, .items = 1 });
		w.p[ITEM] = c[i].type;
		w.p[ITEM + 2] = c[i].len;
		w_close(&w, n + 4 + c[i].len, 0);
		if (!w_decode(&w) != c[i].ok)
			fail_msg("type %u len %u", c[i].type, c[i].len);
		w.p[ITEM + 1] = 1;
		assert_int_not_equal(w_decode(&w), 0);
	}
}

static void gpe_pkt_origin__classification(void **state)
{
	struct gpe_addr sender;
	struct w_pkt w;

	(void)state;
	ack_fill(&w, GPE_PK_ACK);
	assert_int_equal(gpe_pkt_origin(w_node, w.p, &(u64){ 0 }),
			 GPE_PKT_ORIGIN_NONE);
	w_put(w.p + W_AT(clear.src_inc), 8, 77);
	assert_int_equal(gpe_pkt_origin(w_node, w.p, &(u64){ 0 }),
			 GPE_PKT_ORIGIN_NODE);
	w_put(w.p + W_AT(src), 4, 5);
	assert_false(gpe_hdr_lossy(w.p));
	gpe_wire_close(w.p, 300);
	assert_int_equal(gpe_hdr_len(w.p), 300);
	gpe_wire_close(w.p, U16_MAX);
	assert_int_equal(gpe_hdr_len(w.p), GPE_HDR_MAX);
	gpe_sender(w.p, &sender);
	assert_int_equal(sender.node, 5);
	assert_int_equal(sender.inc, 77);
	w_put(w.p + W_AT(cluster), 8, 1);
	assert_int_equal(gpe_pkt_origin(w_node, w.p, &(u64){ 0 }),
			 GPE_PKT_ORIGIN_CLUSTER);
	w_put(w.p + 2, 1, GPE_VERSION_MAX + 1);
	assert_int_equal(gpe_pkt_origin(w_node, w.p, &(u64){ 0 }),
			 GPE_PKT_ORIGIN_VERSION);
	w_put(w.p, 2, 0);
	assert_int_equal(gpe_pkt_origin(w_node, w.p, &(u64){ 0 }),
			 GPE_PKT_ORIGIN_NONE);
}

static void gpe_wire_range__ack_round_trip(void **state)
{
	enum gpe_pkt_type type;
	struct w_pkt w;

	(void)state;
	for (type = GPE_PK_ACK; type <= GPE_PK_STATUS; type++) {
		ack_fill(&w, type);
		assert_int_equal(w_decode(&w), 0);
		assert_int_equal(w_out.type, type);
		assert_true(gpe_set_equal(w_out.ack.region.mask, U_SET(7)));
		assert_int_equal(w_out.ack.cum, 40);
		assert_int_equal(w_out.ack.stable, 30);
		assert_true(w_out.ack.region.tag == GPE_TAG_DIR);
		if (type == GPE_PK_STATUS)
			continue;

		assert_int_equal(w_out.ack.applied, 30);
		assert_int_equal(w_out.ack.n, 2);
		assert_int_equal(w_out.ack.nack[0].from, 41);
		assert_int_equal(w_out.ack.nack[0].to, 41);
		assert_int_equal(w_out.ack.nack[1].from, 45);
		assert_int_equal(w_out.ack.nack[1].to, 60);
	}
}

static void gpe_wire_decode__ack_ranges(void **state)
{
	static const struct w_case cases[] = {
		{ BODY, 8, 0, 0 },		/* region */
		{ BODY, 8, U64_MAX, 1 },
		{ BODY + 8, 8, 29, 0 },		/* cum below stable */
		{ BODY + 8, 8, 30, 1 },
		{ BODY + 8, 8, U64_MAX, 1 },
		{ BODY + 16, 8, 41, 0 },	/* stable */
		{ BODY + 24, 1, 1, 0 },		/* ranges */
		{ BODY + 24, 1, 3, 0 },
		{ BODY + 24, 1, GPE_NACKS_MAX + 1, 0 },
		{ BODY + 24, 1, 255, 0 },
		{ BODY + 25, 1, 0, 1 },		/* flags */
		{ BODY + 25, 1, 2, 0 },
		{ BODY + 26, 1, 1, 0 },
		{ BODY + 27, 1, 1, 0 },
	};
	static const struct w_case tail[] = {
		{ ITEM, 8, 0, 1 },		/* applied */
		{ ITEM, 8, 40, 1 },
		{ ITEM, 8, 41, 0 },
		{ ITEM + 8, 8, 0, 0 },		/* from */
		{ ITEM + 8, 8, 42, 0 },
		{ ITEM + 8, 8, 1, 1 },
		{ ITEM + 16, 8, 40, 0 },	/* to */
		{ ITEM + 16, 8, U64_MAX, 1 },
		{ ITEM + 24, 8, 61, 0 },
	};
	struct w_pkt w;

	(void)state;
	ack_fill(&w, GPE_PK_ACK);
	w_cases(&w, cases, ARRAY_SIZE(cases));
	w_cases(&w, tail, ARRAY_SIZE(tail));
	ack_fill(&w, GPE_PK_STATUS);
	w_cases(&w, cases, ARRAY_SIZE(cases));
}

static void gpe_wire_decode__port(void **state)
{
	static const struct w_case cases[] = {
		{ W_AT(clear.flags), 1, GPE_CLEAR_BULK, 1 },
		{ W_AT(clear.flags), 1, GPE_CLEAR_MCAST, 0 },
		{ BODY, 1, 0, 0 },
		{ BODY, 1, GPE_PORT_REPLY + 1, 0 },
		{ BODY + 1, 1, 1, 0 },
		{ BODY + 2, 2, GPE_PATHS_MAX - 1, 1 },
		{ BODY + 2, 2, GPE_PATHS_MAX, 0 },
	};
	struct w_pkt w;

	(void)state;
	w_open(&w, GPE_PK_PORT, 0);
	w_close(&w, gpe_wire_port(w.p + BODY, GPE_PORT_PROBE, 7), 0);
	assert_int_equal(w_decode(&w), 0);
	assert_int_equal(w_out.port.value, 7);
	w_cases(&w, cases, ARRAY_SIZE(cases));

	put_unaligned_be64(1, w.p + W_AT(dst_inc));
	w.p[W_AT(hop)] = GPE_HOP_FIRST;
	assert_int_equal(w_decode(&w), GPE_BAD(MALFORMED));
}

static void gpe_wire_decode__ip_multicast(void **state)
{
	static const struct w_case data[] = {
		{ W_AT(clear.flags), 1, 0, 1 },
		{ W_AT(clear.flags), 1, GPE_CLEAR_MCAST | GPE_CLEAR_BULK, 1 },
		{ W_AT(clear.flags), 1, 5, 0 },
		{ BODY + 25, 1, 1, 0 }, /* not along the tree */
	};
	static const struct w_case ack[] = {
		{ W_AT(clear.flags), 1, GPE_CLEAR_MCAST, 0 },
		{ W_AT(clear.flags), 1, GPE_CLEAR_BULK, 0 },
		{ BODY + 25, 1, 0x28, 1 },
		{ BODY + 25, 1, 0x18, 0 }, /* a listener in a subtree without */
	};
	struct w_pkt w;

	(void)state;
	data_fill(&w);
	w.p[BODY + 25] = 9;
	w.p[W_AT(clear.flags)] = GPE_CLEAR_MCAST;
	assert_int_equal(w_decode(&w), 0);
	assert_true(w_out.mcast);
	w_cases(&w, data, ARRAY_SIZE(data));
	put_unaligned_be64(1, w.p + W_AT(dst_inc));
	w.p[W_AT(hop)] = GPE_HOP_FIRST;
	assert_int_equal(w_decode(&w), GPE_BAD(MALFORMED));
	w.p[W_AT(clear.flags)] = 0;
	assert_int_equal(w_decode(&w), 0);
	ack_fill(&w, GPE_PK_ACK);
	gpe_wire_by_tree(w.p + BODY, 2);
	gpe_wire_listeners(w.p + BODY, true, true);
	assert_int_equal(w_decode(&w), 0);
	assert_true(w_out.ack.listener && w_out.ack.listeners);
	w_cases(&w, ack, ARRAY_SIZE(ack));
	w.p[W_AT(type)] = GPE_PK_STATUS;
	assert_int_equal(w_decode(&w), GPE_BAD(MALFORMED));
}

static void gpe_wire_decode__max_nack_ranges(void **state)
{
	struct w_pkt w;
	u32 i, n;

	(void)state;
	w_open(&w, GPE_PK_ACK, 0);
	n = gpe_wire_body(w.p + BODY, &(struct gpe_stream_body){
		.mask = &U_SET(7), .nr = GPE_NACKS_MAX });
	n += gpe_wire_applied(w.p + BODY + n, 0);
	for (i = 0; i < GPE_NACKS_MAX; i++)
		n += gpe_wire_range(w.p + BODY + n, i + 1, i + 1);
	w_close(&w, n, 0);
	assert_int_equal(w_decode(&w), 0);
	assert_int_equal(w_out.ack.nack[GPE_NACKS_MAX - 1].to, GPE_NACKS_MAX);
}

static void gpe_wire_body__repair_round_trip(void **state)
{
	struct w_pkt w;

	(void)state;
	repair_fill(&w);
	assert_int_equal(w_decode(&w), 0);
	assert_true(gpe_set_equal(w_out.repair.region.mask, U_SET(7)));
	assert_int_equal(w_out.repair.from, 4);
	assert_int_equal(w_out.repair.to, 9);
	assert_int_equal(w_out.repair.origin, 2);
	assert_false(w_out.repair.region.tag);
}

static void gpe_wire_decode__repair_ranges(void **state)
{
	static const struct w_case cases[] = {
		{ BODY, 8, 0, 0 },
		{ BODY, 8, U64_MAX, 1 },
		{ BODY + 8, 8, 0, 0 },
		{ BODY + 8, 8, 9, 1 },
		{ BODY + 8, 8, 10, 0 },
		{ BODY + 16, 8, 3, 0 },
		{ BODY + 16, 8, U64_MAX, 1 },
		{ BODY + 24, 1, 63, 1 },
		{ BODY + 24, 1, 255, 1 },
		{ BODY + 25, 1, 1, 1 },
		{ BODY + 25, 1, 2, 0 },
		{ BODY + 26, 1, 1, 0 },
		{ BODY + 27, 1, 1, 0 }, /* reserved */
	};
	struct w_pkt w;

	(void)state;
	repair_fill(&w);
	w_cases(&w, cases, ARRAY_SIZE(cases));
}

/* A region with a generation has the extension, even if its ranks are low. */
static void gpe_wide_get__generation(void **state)
{
	static const struct w_case cases[] = {
		{ BODY, 8, 0, 0 }, /* no nodes */
		{ BODY + 25, 1, 0x81, 0 }, /* the directory's region */
		{ BODY + 28, 1, 1, 0 }, /* further words */
		{ BODY + 32, 4, 0, 0 }, /* needs no extension */
		{ BODY + 32, 4, U32_MAX, 1 },
	};
	const u64 tag = 5ULL << 32;
	struct w_pkt w;

	(void)state;
	w_open(&w, GPE_PK_REPAIR, 0);
	w_close(&w, gpe_wire_body(w.p + BODY, &(struct gpe_stream_body){
		.mask = &U_SET(7), .tag = tag, .seq = 4, .upto = 9, .nr = 2 }),
		0);
	assert_int_equal(w_decode(&w), 0);
	assert_int_equal(w_out.repair.region.tag, tag);
	w_cases(&w, cases, ARRAY_SIZE(cases));
}

static void gpe_wire_decode__truncated(void **state)
{
	struct w_pkt w;

	(void)state;
	data_fill(&w);
	w_truncate(&w);
	ack_fill(&w, GPE_PK_ACK);
	w_truncate(&w);
	ack_fill(&w, GPE_PK_STATUS);
	w_truncate(&w);
	repair_fill(&w);
	w_truncate(&w);
}

static void gpe_wire_decode__payload_to_control(void **state)
{
	struct w_pkt w;

	(void)state;
	ack_fill(&w, GPE_PK_ACK);
	w.len++;
	assert_int_equal(w_decode(&w), BAD(MALFORMED));
	repair_fill(&w);
	w.len += 1000;
	assert_int_equal(w_decode(&w), BAD(MALFORMED));
}

static void gpe_wire_decode__random_bytes(void **state)
{
	struct w_pkt w;
	u32 i, k;

	(void)state;
	for (i = 0; i < 100000; i++) {
		u32 len = w_random(200);

		memset(&w, 0, sizeof(w));
		w_open(&w, 1 + w_random(GPE_PK_N), 0);
		for (k = i & 1 ? 0 : GPE_WIRE_HDR; k < len; k++)
			w.p[k] = w_random(256);
		if (!(i & 1))
			gpe_wire_close(w.p, w_random(8) ? len : w_random(250));
		w_decode_at(w.p, len, len + w_random(3) * 100, 0);
	}
	data_fill(&w);
	w_fuzz(&w, 50000);
	ack_fill(&w, GPE_PK_ACK);
	w_fuzz(&w, 25000);
	repair_fill(&w);
	w_fuzz(&w, 25000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_wire_open__head),
		cmocka_unit_test(gpe_pkt_origin__classification),
		cmocka_unit_test(gpe_wire_range__ack_round_trip),
		cmocka_unit_test(gpe_wire_body__repair_round_trip),
		cmocka_unit_test(gpe_wire_item__message_round_trip),
		cmocka_unit_test(gpe_wire_item__unicast_round_trip),
		cmocka_unit_test(gpe_wire_decode__request_to_forward),
		cmocka_unit_test(gpe_wire_short__round_trip),
		cmocka_unit_test(gpe_wire_can_shorten__only_if_nothing_is_lost),
		cmocka_unit_test(gpe_wire_decode__short_header_ranges),
		cmocka_unit_test(gpe_wire_item__chunk),
		cmocka_unit_test(gpe_wire_item__rpc_round_trip),
		cmocka_unit_test(gpe_wire_item__vector_round_trip),
		cmocka_unit_test(gpe_wire_decode__message_needs_a_level),
		cmocka_unit_test(gpe_wire_decode__extension_ranges),
		cmocka_unit_test(gpe_wire_decode__head_ranges),
		cmocka_unit_test(gpe_wire_decode__header_of_the_largest_size),
		cmocka_unit_test(gpe_wire_decode__data_ranges),
		cmocka_unit_test(gpe_wire_decode__item_ranges),
		cmocka_unit_test(gpe_wire_decode__fragments),
		cmocka_unit_test(gpe_wire_decode__padding),
		cmocka_unit_test(gpe_wire_decode__batches),
		cmocka_unit_test(gpe_wire_fragment__equal_datagrams),
		cmocka_unit_test(gpe_wire_decode__control_items),
		cmocka_unit_test(gpe_wire_decode__ack_ranges),
		cmocka_unit_test(gpe_wire_decode__port),
		cmocka_unit_test(gpe_wire_decode__ip_multicast),
		cmocka_unit_test(gpe_wire_decode__max_nack_ranges),
		cmocka_unit_test(gpe_wire_decode__repair_ranges),
		cmocka_unit_test(gpe_wide_get__generation),
		cmocka_unit_test(gpe_wire_decode__truncated),
		cmocka_unit_test(gpe_wire_decode__payload_to_control),
		cmocka_unit_test(gpe_wire_decode__random_bytes),
	};

	return cmocka_run_group_tests(tests, w_setup, w_teardown);
}
