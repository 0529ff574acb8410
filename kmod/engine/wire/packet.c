// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Packets as bytes: their common head, and packets about streams. Packets from
 * the network are checked byte by byte, here and in the decoders of control.c
 * and item.c, before any state is read. The result is a struct gpe_pkt.
 *
 * A datagram is a header part of hdr_len bytes, followed by payload. All
 * numbers are big-endian. Offset, field and bytes of the common head:
 *
 *	 0 magic 2 | 2 version 1 | 3 type 1 | 4 hdr_len 2 | 6 zero 2
 *	 8 cluster 8 | 16 source id 4 | 20 zero 4 | 24 source incarnation 8
 *	32 destination incarnation 8, 0: any | 40 epoch 8
 */
#include "wire/packet.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/run.h"
#include "wire/control.h"
#include "wire/item.h"
#include "wire/set.h"

/*
 * Bodies, field by field with their bytes:
 *
 *	DATA	region 8 | base 8 | stable 8 | origin 1 | flags 1 | items 1 |
 *		zero 1, then the heads of the items
 *	ACK, STATUS
 *		region 8 | cum 8 | stable 8 | ranges 1 | flags 1 | zero 2,
 *		then the ranges
 *	REPAIR	region 8 | from 8 | to 8 | origin 1 | flags 1 | zero 2
 *	LOSSY	gid 8 | view epoch 8 | view seq 8 | number 8 | lamport 8 | port 4 |
 *		its port 4, 0: to all | flags 1 | zero 3, then the payload
 *	trial and its confirmation: DATA and ACK without a region
 *		zero 8 | number 8 | zero 8 | GPE_TRIAL 1 | zero 3
 */
#define GPE_BODY_LEN	28
#define GPE_FLAG_DIR	1
#define GPE_FLAG_REPAIR	2
#define GPE_RANGE_LEN	16
/*
 * Heads of items:
 *
 *	control item
 *		type 1 | zero 1 | length 1 | zero 1, then its content
 *	message	type 1 | level 1 | length of the extension 2 | length 4 |
 *		gid 8 | view epoch 8 | view seq 8 | port 4
 *		to one member: its port 4
 *		question or answer (the level has GPE_MSG_TALK): enum gpe_talk
 *		1 | its number 4
 *		one of several fragments (the level has GPE_LEVEL_FRAG):
 *		index 2 | fragments 2 | fragment length 4
 *	extension, in the first or only fragment
 *		lamport 8
 *		to all members, causal or above: order record 8
 *		if it has a vector as well: ranks 8 | for each a number 6
 */
#define GPE_ITEM_LEN	4
#define GPE_ITEM_MSG	36
#define GPE_ITEM_TO	4
#define GPE_ITEM_FRAG	8
#define GPE_LEVEL_FRAG	0x80
/* The other bits are GPE_MSG_FLAGS. */
#define GPE_LEVEL	0x07
#define GPE_EXT_LAMPORT	8
#define GPE_EXT_REC	16
#define GPE_EXT_VEC	24
#define GPE_BAD(reason) (GPE_CNT_DROP_##reason + 1)

static_assert(GPE_WIRE_HDR + GPE_BODY_LEN + GPE_ITEM_MSG + GPE_ITEM_FRAG +
		      GPE_EXT_REC == GPE_FRAG_HDR);

u32 gpe_wire_open(struct gpe_run *run, u8 *p, enum gpe_pkt_type type,
		  u64 dst_inc)
{
	put_unaligned_be16(GPE_MAGIC, p);
	p[2] = GPE_VERSION;
	p[3] = type;
	put_unaligned_be32(0, p + 4);
	put_unaligned_be64(run->cfg.cluster, p + 8);
	put_unaligned_be32(run->cfg.id, p + 16);
	put_unaligned_be32(0, p + 20);
	put_unaligned_be64(run->inc, p + 24);
	put_unaligned_be64(dst_inc, p + 32);
	put_unaligned_be64(run->ep.epoch, p + 40);
	return GPE_WIRE_HDR;
}

void gpe_wire_close(u8 *p, u32 hdr_len)
{
	put_unaligned_be16(hdr_len, p + 4);
}

u32 gpe_wire_body(u8 *p, struct gpe_set region, u64 a, u64 b, u8 nr, bool dir,
		  bool repair, u8 n)
{
	gpe_put_set(region, p);
	put_unaligned_be64(a, p + 8);
	put_unaligned_be64(b, p + 16);
	p[24] = nr;
	p[25] = (dir ? GPE_FLAG_DIR : 0) | (repair ? GPE_FLAG_REPAIR : 0);
	p[26] = n;
	p[27] = 0;
	return GPE_BODY_LEN;
}

u32 gpe_wire_range(u8 *p, u64 from, u64 to)
{
	put_unaligned_be64(from, p);
	put_unaligned_be64(to, p + 8);
	return GPE_RANGE_LEN;
}

static bool gpe_ordered_level(u8 type, u8 level)
{
	return type == GPE_IT_DATA && level >= GPE_CAUSAL;
}

/*
 * Bytes of the extension. Each fragment has it, although the first one is enough
 * to read it: datagrams of one size travel together, as one packet of the host.
 */
static u32 gpe_ext_len(const struct gpe_msg *msg)
{
	if (!gpe_ordered_level(msg->type, msg->level))
		return GPE_EXT_LAMPORT;
	if (!msg->vec)
		return GPE_EXT_REC;
	return GPE_EXT_VEC + gpe_set_count(msg->vec->mask) * GPE_VEC_SEQ;
}

u32 gpe_wire_item_len(const struct gpe_msg *msg)
{
	if (gpe_item_is_ctl(msg->type))
		return GPE_ITEM_LEN + msg->inl_len;
	return GPE_ITEM_MSG + (msg->type == GPE_IT_ONE ? GPE_ITEM_TO : 0) +
	       (msg->flags & GPE_MSG_TALK ? GPE_ITEM_TALK : 0) +
	       (msg->n_frags > 1 ? GPE_ITEM_FRAG : 0) + gpe_ext_len(msg);
}

static u8 *gpe_ext_put(u8 *p, const struct gpe_msg *msg, u32 len)
{
	put_unaligned_be64(msg->lamport, p);
	if (len >= GPE_EXT_REC)
		put_unaligned_be64(msg->after, p + GPE_EXT_LAMPORT);
	if (len >= GPE_EXT_VEC) {
		gpe_put_set(msg->vec->mask, p + GPE_EXT_REC);
		memcpy(p + GPE_EXT_VEC, msg->vec->seq, len - GPE_EXT_VEC);
	}
	return p + len;
}

u32 gpe_wire_item(u8 *p, const struct gpe_msg *msg, u32 idx)
{
	u32 ext = gpe_ext_len(msg);
	u8 *q = p;

	q[0] = msg->type;
	if (gpe_item_is_ctl(msg->type)) {
		q[1] = 0;
		q[2] = msg->inl_len;
		q[3] = 0;
		memcpy(q + GPE_ITEM_LEN, msg->inl, msg->inl_len);
		return GPE_ITEM_LEN + msg->inl_len;
	}
	q[1] = msg->level | msg->flags | (msg->n_frags > 1 ? GPE_LEVEL_FRAG : 0);
	put_unaligned_be16(ext, q + 2);
	put_unaligned_be32(msg->len, q + 4);
	put_unaligned_be64(msg->gid, q + 8);
	put_unaligned_be64(msg->vid.epoch, q + 16);
	put_unaligned_be64(msg->vid.seq, q + 24);
	put_unaligned_be32(msg->sender.port, q + 32);
	q += GPE_ITEM_MSG;
	if (msg->type == GPE_IT_ONE) {
		put_unaligned_be32(msg->dst_port, q);
		q += GPE_ITEM_TO;
	}
	if (msg->flags & GPE_MSG_TALK) {
		*q = msg->rec.talk;
		put_unaligned_be32(msg->number, q + 1);
		q += GPE_ITEM_TALK;
	}
	if (msg->n_frags > 1) {
		put_unaligned_be16(idx, q);
		put_unaligned_be16(msg->n_frags, q + 2);
		put_unaligned_be32(msg->frag_len, q + 4);
		q += GPE_ITEM_FRAG;
	}
	return gpe_ext_put(q, msg, ext) - p;
}

static bool gpe_zero(const u8 *p, u32 n)
{
	while (n--)
		if (p[n])
			return false;
	return true;
}

/* Decodes which of several fragments of its message this one is. */
static bool gpe_decode_frag(const u8 *p, struct gpe_item *it)
{
	it->idx = get_unaligned_be16(p);
	it->n_frags = get_unaligned_be16(p + 2);
	it->frag_len = get_unaligned_be32(p + 4);
	if (it->total > GPE_MSG_MAX || it->n_frags < 2 ||
	    it->idx >= it->n_frags ||
	    it->frag_len < GPE_FRAG_MIN - GPE_FRAG_VEC ||
	    it->frag_len > GPE_FRAG_MAX ||
	    it->n_frags != DIV_ROUND_UP(it->total, it->frag_len))
		return false;
	it->len = it->frag_len;
	if (it->idx == it->n_frags - 1)
		it->len = it->total - it->idx * it->frag_len;
	return true;
}

/* Decodes the extension, @len bytes, of a message whose head is in @it. */
static bool gpe_decode_ext(const u8 *p, u32 len, struct gpe_item *it)
{
	u32 i;

	if (len < GPE_EXT_LAMPORT)
		return false;
	it->lamport = get_unaligned_be64(p);
	if (it->lamport >= GPE_EPOCH_TOP)
		return false;
	it->rec = 0;
	it->vec_mask = GPE_SET_NONE;
	if (!gpe_ordered_level(it->type, it->level))
		return len == GPE_EXT_LAMPORT;
	if (len < GPE_EXT_REC)
		return false;
	it->rec = get_unaligned_be64(p + GPE_EXT_LAMPORT);
	if (len == GPE_EXT_REC)
		return true;
	if (len < GPE_EXT_VEC)
		return false;
	it->vec_mask = gpe_get_set(p + GPE_EXT_REC);
	it->vec = p + GPE_EXT_VEC;
	len -= GPE_EXT_VEC;
	if (gpe_set_empty(it->vec_mask) ||
	    gpe_set_count(it->vec_mask) >= GPE_NODES_MAX ||
	    len != gpe_set_count(it->vec_mask) * GPE_VEC_SEQ)
		return false;
	for (i = 0; i < len; i += GPE_VEC_SEQ)
		if (gpe_zero(it->vec + i, GPE_VEC_SEQ))
			return false;
	return true;
}

/* Decodes the kind and number of a question or an answer. */
static bool gpe_decode_talk(const u8 *p, struct gpe_item *it)
{
	it->talk = p[0];
	it->number = get_unaligned_be32(p + 1);
	/* Answers go to one member. */
	return it->number && (it->talk == GPE_TALK_ASK ||
			      (it->type == GPE_IT_ONE && it->talk &&
			       it->talk <= GPE_TALK_DECLINE));
}

/*
 * Decodes the head of a message, which has at most @len bytes. Returns its
 * length, or minus the reason to drop the packet.
 */
static int gpe_decode_msg(const u8 *p, u32 len, struct gpe_item *it)
{
	u32 ext, used = GPE_ITEM_MSG;
	bool frag;

	if (len < GPE_ITEM_MSG)
		return -GPE_BAD(SHORT);
	frag = p[1] & GPE_LEVEL_FRAG;
	it->level = p[1] & GPE_LEVEL;
	it->flags = p[1] & GPE_MSG_FLAGS;
	ext = get_unaligned_be16(p + 2);
	it->total = get_unaligned_be32(p + 4);
	it->len = it->total;
	it->inl = NULL;
	it->idx = 0;
	it->n_frags = 1;
	it->frag_len = 0;
	it->dst_port = 0;
	it->gid = get_unaligned_be64(p + 8);
	it->vid.epoch = get_unaligned_be64(p + 16);
	it->vid.seq = get_unaligned_be64(p + 24);
	it->port = get_unaligned_be32(p + 32);
	if (len < used + (it->type == GPE_IT_ONE ? GPE_ITEM_TO : 0) +
			  (it->flags & GPE_MSG_TALK ? GPE_ITEM_TALK : 0) +
			  (frag ? GPE_ITEM_FRAG : 0) + ext)
		return -GPE_BAD(SHORT);
	if (it->type == GPE_IT_ONE) {
		it->dst_port = get_unaligned_be32(p + used);
		used += GPE_ITEM_TO;
		if (!it->dst_port)
			return -GPE_BAD(MALFORMED);
	} else if (it->flags & GPE_MSG_FREE) {
		return -GPE_BAD(MALFORMED);
	}
	if (it->flags & GPE_MSG_TALK) {
		if (!gpe_decode_talk(p + used, it))
			return -GPE_BAD(MALFORMED);
		used += GPE_ITEM_TALK;
	}
	if (frag) {
		if (!gpe_decode_frag(p + used, it))
			return -GPE_BAD(MALFORMED);
		used += GPE_ITEM_FRAG;
	}
	if (!it->gid || !it->vid.epoch || !it->port || it->level > GPE_SAFE ||
	    it->len > GPE_FRAG_MAX || !gpe_decode_ext(p + used, ext, it))
		return -GPE_BAD(MALFORMED);
	return used + ext;
}

/* The same for the head of any item. */
static int gpe_decode_item(const u8 *p, u32 len, struct gpe_item *it)
{
	if (len < GPE_ITEM_LEN)
		return -GPE_BAD(SHORT);
	it->type = p[0];
	if (!it->type || it->type >= GPE_IT_N)
		return -GPE_BAD(MALFORMED);
	if (!gpe_item_is_ctl(it->type))
		return gpe_decode_msg(p, len, it);
	memset(it, 0, sizeof(*it));
	it->type = p[0];
	it->inl_len = p[2];
	if (len < GPE_ITEM_LEN + (u32)it->inl_len)
		return -GPE_BAD(SHORT);
	it->inl = p + GPE_ITEM_LEN;
	it->n_frags = 1;
	if (p[1] || p[3] || it->inl_len > GPE_INLINE_MAX ||
	    !gpe_item_check(it->type, it->inl, it->inl_len))
		return -GPE_BAD(MALFORMED);
	return GPE_ITEM_LEN + it->inl_len;
}

/* Checks a trial, or its confirmation. A trial may have any payload. */
static int gpe_decode_trial(const u8 *p, u32 len)
{
	if (!gpe_zero(p + 16, 8) || p[24] != GPE_TRIAL ||
	    !gpe_zero(p + 25, 3) || gpe_zero(p + 8, 8))
		return GPE_BAD(MALFORMED);
	return len == GPE_BODY_LEN ? 0 : GPE_BAD(SHORT);
}

static int gpe_decode_data(const u8 *p, u32 len, u32 payload, u32 off,
			   struct gpe_pkt_data *data)
{
	u32 i, used = GPE_BODY_LEN, sum = 0;

	data->region = gpe_get_set(p);
	data->base = get_unaligned_be64(p + 8);
	data->stable = get_unaligned_be64(p + 16);
	data->origin = p[24];
	data->dir = p[25] & GPE_FLAG_DIR;
	data->repair = p[25] & GPE_FLAG_REPAIR;
	data->n = p[26];
	if (gpe_set_empty(data->region))
		return gpe_decode_trial(p, len);
	if (p[25] > 3 || p[27] || !data->n || data->n > GPE_ITEMS_MAX ||
	    data->origin >= GPE_NODES_MAX || !data->base ||
	    data->base > U64_MAX - 2 * GPE_WINDOW_RX)
		return GPE_BAD(MALFORMED);
	for (i = 0; i < data->n; i++) {
		struct gpe_item *it = &data->item[i];
		int n = gpe_decode_item(p + used, len - used, it);

		if (n < 0)
			return -n;
		if (it->idx >= data->base + i)
			return GPE_BAD(MALFORMED);
		used += n;
		it->off = off + sum;
		sum += it->len;
	}
	if (data->n == 1)
		sum += gpe_wire_pad(data->item[0].idx, data->item[0].n_frags,
				    data->item[0].frag_len,
				    data->item[0].total);
	return used == len && sum == payload ? 0 : GPE_BAD(SHORT);
}

static int gpe_decode_ack(const u8 *p, u32 len, struct gpe_pkt_ack *ack)
{
	u32 i;

	ack->region = gpe_get_set(p);
	ack->cum = get_unaligned_be64(p + 8);
	ack->stable = get_unaligned_be64(p + 16);
	ack->n = p[24];
	ack->dir = p[25] & GPE_FLAG_DIR;
	if (p[25] > 1 || get_unaligned_be16(p + 26) ||
	    gpe_set_empty(ack->region) || ack->n > GPE_NACKS_MAX ||
	    ack->stable > ack->cum)
		return GPE_BAD(MALFORMED);
	if (len != GPE_BODY_LEN + (u32)ack->n * GPE_RANGE_LEN)
		return GPE_BAD(SHORT);
	p += GPE_BODY_LEN;
	for (i = 0; i < ack->n; i++, p += GPE_RANGE_LEN) {
		ack->nack[i].from = get_unaligned_be64(p);
		ack->nack[i].to = get_unaligned_be64(p + 8);
		if (!ack->nack[i].from || ack->nack[i].to < ack->nack[i].from)
			return GPE_BAD(MALFORMED);
	}
	return 0;
}

static int gpe_decode_repair(const u8 *p, u32 len, struct gpe_pkt_repair *r)
{
	r->region = gpe_get_set(p);
	r->from = get_unaligned_be64(p + 8);
	r->to = get_unaligned_be64(p + 16);
	r->origin = p[24];
	r->dir = p[25] & GPE_FLAG_DIR;
	if (len != GPE_BODY_LEN)
		return GPE_BAD(SHORT);
	if (p[25] > 1 || get_unaligned_be16(p + 26) ||
	    gpe_set_empty(r->region) || !r->from || r->to < r->from ||
	    r->origin >= GPE_NODES_MAX)
		return GPE_BAD(MALFORMED);
	return 0;
}

u32 gpe_wire_lossy(u8 *p, const struct gpe_lossy *l)
{
	put_unaligned_be64(l->gid, p);
	put_unaligned_be64(l->vid.epoch, p + 8);
	put_unaligned_be64(l->vid.seq, p + 16);
	put_unaligned_be64(l->nr, p + 24);
	put_unaligned_be64(l->lamport, p + 32);
	put_unaligned_be32(l->port, p + 40);
	put_unaligned_be32(l->dst_port, p + 44);
	put_unaligned_be32((u32)l->flags << 24, p + 48);
	return GPE_LOSSY_LEN;
}

static int gpe_decode_lossy(const u8 *p, u32 len, u32 payload, u32 off,
			    struct gpe_pkt *pkt)
{
	struct gpe_lossy *l = &pkt->lossy;

	if (len != GPE_LOSSY_LEN)
		return GPE_BAD(SHORT);
	l->gid = get_unaligned_be64(p);
	l->vid.epoch = get_unaligned_be64(p + 8);
	l->vid.seq = get_unaligned_be64(p + 16);
	l->nr = get_unaligned_be64(p + 24);
	l->lamport = get_unaligned_be64(p + 32);
	l->port = get_unaligned_be32(p + 40);
	l->dst_port = get_unaligned_be32(p + 44);
	l->flags = p[48];
	l->own = false;
	l->len = payload;
	l->off = off;
	l->buf = pkt->buf;
	return l->gid && l->vid.epoch && l->nr && l->port &&
			       l->lamport < GPE_EPOCH_TOP &&
			       !(l->flags & ~(GPE_MSG_OTHER | GPE_MSG_CLIENT)) &&
			       gpe_zero(p + 49, 3) && payload <= GPE_LOSSY_MAX ?
		       0 : GPE_BAD(MALFORMED);
}

static int gpe_decode_body(const u8 *p, u32 len, u32 payload, u32 off,
			   struct gpe_pkt *pkt)
{
	if (pkt->type == GPE_PK_PROBE) {
		int bad = gpe_control_decode(p, len, pkt);

		return bad || pkt->beat.pad == payload ? bad : GPE_BAD(SHORT);
	}
	if (pkt->type == GPE_PK_LOSSY)
		return gpe_decode_lossy(p, len, payload, off, pkt);
	if (pkt->type != GPE_PK_DATA && payload)
		return GPE_BAD(MALFORMED);
	if (pkt->type < GPE_PK_DATA)
		return gpe_control_decode(p, len, pkt);
	if (pkt->type == GPE_PK_CREDIT)
		return gpe_credit_decode(p, len, pkt);
	if (len < GPE_BODY_LEN)
		return GPE_BAD(SHORT);
	switch (pkt->type) {
	case GPE_PK_DATA:
		return gpe_decode_data(p, len, payload, off, &pkt->data);
	case GPE_PK_ACK:
		if (gpe_set_empty(gpe_get_set(p))) {
			memset(&pkt->ack, 0, sizeof(pkt->ack));
			pkt->ack.cum = get_unaligned_be64(p + 8);
			return gpe_decode_trial(p, len);
		}
		fallthrough;
	case GPE_PK_STATUS:
		return gpe_decode_ack(p, len, &pkt->ack);
	case GPE_PK_REPAIR:
		return gpe_decode_repair(p, len, &pkt->repair);
	default:
		return GPE_BAD(TYPE);
	}
}

int gpe_wire_decode(struct gpe_run *run, const struct gpe_ev_packet *ev,
		    struct gpe_pkt *pkt)
{
	const u8 *p = ev->hdr;
	u32 hdr_len;

	if (ev->len < GPE_WIRE_HDR || ev->hdr_len < GPE_WIRE_HDR ||
	    ev->hdr_len > ev->len)
		return GPE_BAD(SHORT);
	if (get_unaligned_be16(p) != GPE_MAGIC || p[2] != GPE_VERSION)
		return GPE_BAD(VERSION);
	if (get_unaligned_be64(p + 8) != run->cfg.cluster)
		return GPE_BAD(CLUSTER);
	if (!p[3] || p[3] >= GPE_PK_N)
		return GPE_BAD(TYPE);
	hdr_len = get_unaligned_be16(p + 4);
	if (hdr_len < GPE_WIRE_HDR || hdr_len > GPE_HDR_MAX ||
	    hdr_len > ev->hdr_len)
		return GPE_BAD(SHORT);
	if (p[6] || p[7] || get_unaligned_be32(p + 20))
		return GPE_BAD(MALFORMED);
	pkt->type = p[3];
	pkt->path = ev->path;
	pkt->src = get_unaligned_be32(p + 16);
	pkt->src_inc = get_unaligned_be64(p + 24);
	pkt->dst_inc = get_unaligned_be64(p + 32);
	pkt->epoch = get_unaligned_be64(p + 40);
	pkt->len = ev->len;
	pkt->buf = ev->buf;
	if (!pkt->src || !pkt->src_inc)
		return GPE_BAD(MALFORMED);
	return gpe_decode_body(p + GPE_WIRE_HDR, hdr_len - GPE_WIRE_HDR,
			       ev->len - hdr_len, ev->off + hdr_len, pkt);
}

bool gpe_other_epoch(const struct gpe_run *run, const struct gpe_pkt *pkt)
{
	return pkt->epoch != run->ep.epoch;
}
