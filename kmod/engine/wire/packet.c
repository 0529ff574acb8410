// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Encoding and validation of the common header and of stream packets. A
 * received packet is fully validated, here and in control.c and item.c, before
 * any protocol state is read. The result is a struct gpe_pkt. The decoder of a
 * packet returns 0, or the reason to drop it, GPE_BAD(), which is positive.
 */
#include "wire/packet.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/control.h"
#include "wire/item.h"

/* gpe_w_stream.flags; see struct gpe_pkt_data and struct gpe_pkt_ack. */
#define GPE_FLAG_DIR 1 /* the region is that of the directory */
#define GPE_FLAG_REPAIR 2
#define GPE_FLAG_ACK_NOW 4 /* in DATA and STATUS */
#define GPE_FLAG_WAITING 4 /* in ACK */
#define GPE_FLAG_TREE 8
#define GPE_FLAG_MORE 0x10 /* in DATA */
#define GPE_FLAG_LISTENER 0x10 /* in ACK */
#define GPE_FLAG_LISTENERS 0x20
#define GPE_FLAG_BULK 0x40 /* the region is in the bulk class */
#define GPE_FLAG_WIDE 0x80 /* struct gpe_w_wide follows */
#define GPE_DATA_FLAGS                                                       \
	(GPE_FLAG_DIR | GPE_FLAG_REPAIR | GPE_FLAG_ACK_NOW | GPE_FLAG_TREE | \
	 GPE_FLAG_MORE)

/* Order level in gpe_w_msg.level; the other bits are flags. */
#define GPE_LEVEL 0x07
#define GPE_LEVEL_FRAG 0x80 /* struct gpe_w_frag is present */

/*
 * A node advances its Lamport clock to the timestamps that it receives. They must
 * be below this limit, so that the clock cannot wrap around.
 */
#define GPE_LAMPORT_LIMIT GPE_EPOCH_LIMIT

/* Length of the ordering extension up to and including each field. */
#define GPE_EXT_LAMPORT offsetof(struct gpe_w_ext, rec)
#define GPE_EXT_REC offsetof(struct gpe_w_ext, vec)

u32 gpe_wire_open(struct gpe_ctx *ctx, u8 *p, enum gpe_pkt_type type,
		  u64 dst_inc)
{
	struct gpe_w_head *w = (void *)p;

	w->clear.magic = cpu_to_be16(GPE_MAGIC);
	w->clear.version = gpe_own_version(ctx);
	w->clear.flags = 0;
	w->clear.key_id = cpu_to_be32(ctx->key_id);
	w->clear.src_inc = cpu_to_be64(ctx->inc);
	w->clear.number = cpu_to_be64(++ctx->tx_number);
	w->clear.salt = 0;

	w->type = type;
	w->hop = GPE_HOP_DIRECT;
	w->src = cpu_to_be32(ctx->cfg.id);
	w->cluster = cpu_to_be64(ctx->cfg.cluster);
	w->dst_inc = cpu_to_be64(dst_inc);
	w->epoch = cpu_to_be64(ctx->ep.epoch);
	return GPE_WIRE_HDR;
}

void gpe_wire_close(u8 *p, u32 hdr_len)
{
	struct gpe_w_head *w = (void *)p;

	w->hdr_len = cpu_to_be16(hdr_len);
}

/* Turn each destination with a detour into a datagram that precedes the others. */
static noinline void gpe_send_detours(struct gpe_ctx *ctx, struct gpe_out *out)
{
	struct gpe_act_send *send = &out->act[out->n - 1].send;
	u32 i = send->to.n;

	while (i--) {
		u32 nr = gpe_detour_find(ctx, send->to.path[i]);
		struct gpe_act_send *relayed = send;
		struct gpe_w_head *w;

		if (nr == ctx->n_detours)
			continue;

		/* Datagrams may share the list; only the first one reorders it. */
		send->to.n--;
		swap(send->to.path[i], send->to.path[send->to.n]);

		/*
		 * The remaining destinations get a copy of the datagram. It
		 * needs a packet number of its own, because the relay may be
		 * among them.
		 */
		if (send->to.n) {
			out->act[out->n] = out->act[out->n - 1];
			send = &out->act[out->n++].send;
			w = (void *)out->arena + out->used;
			send->hdr = memcpy(w, relayed->hdr, relayed->hdr_len);
			out->used += ALIGN(send->hdr_len, 8);
			w->clear.number = cpu_to_be64(++ctx->tx_number);
		}

		/*
		 * The original goes to the relay, and must name its
		 * destination.
		 */
		w = (void *)relayed->hdr;
		w->hop = GPE_HOP_FIRST;
		if (!w->dst_inc)
			w->dst_inc = cpu_to_be64(ctx->detour[nr].inc);
		relayed->to = (struct gpe_dests){ &ctx->detour[nr].via, 1 };
	}
}

void gpe_send_end(struct gpe_ctx *ctx, u32 hdr_len)
{
	struct gpe_out *out = ctx->out;
	struct gpe_act_send *send = &out->act[out->n - 1].send;

	if (!hdr_len || (!send->to.n && !send->mcast)) {
		out->n--;
		return;
	}

	send->hdr_len = hdr_len;
	send->len += hdr_len;
	out->used += ALIGN(hdr_len, 8);
	ctx->counters[GPE_CNT_TX_PACKETS] += send->to.n;

	if (unlikely(ctx->n_detours) && !send->no_detour)
		gpe_send_detours(ctx, out);
}

u32 gpe_wire_body(u8 *p, const struct gpe_stream_body *body)
{
	struct gpe_w_stream *w = (void *)p;
	u64 tag = body->tag;
	u8 flags = 0;

	if (tag == GPE_TAG_DIR)
		flags |= GPE_FLAG_DIR;
	if (tag & GPE_TAG_BULK)
		flags |= GPE_FLAG_BULK;
	if (body->repair)
		flags |= GPE_FLAG_REPAIR;

	w->region = gpe_set_low_to_wire(*body->mask);
	w->seq = cpu_to_be64(body->seq);
	w->upto = cpu_to_be64(body->upto);
	w->nr = body->nr;
	w->flags = flags;
	w->items = body->items;
	w->pad = body->pad;
	if (!gpe_wide_len(*body->mask, tag))
		return sizeof(*w);

	w->flags |= GPE_FLAG_WIDE;
	return sizeof(*w) +
	       gpe_wide_put(p + sizeof(*w), body->mask, tag, body->nr, 0);
}

void gpe_wire_ack_now(u8 *p)
{
	((struct gpe_w_stream *)p)->flags |= GPE_FLAG_ACK_NOW;
}

void gpe_wire_more(u8 *p)
{
	((struct gpe_w_stream *)p)->flags |= GPE_FLAG_MORE;
}

void gpe_wire_waiting(u8 *p)
{
	((struct gpe_w_stream *)p)->flags |= GPE_FLAG_WAITING;
}

void gpe_wire_by_tree(u8 *p, u32 ranges)
{
	struct gpe_w_stream *w = (void *)p;

	w->flags |= GPE_FLAG_TREE;
	w->items |= ranges;
}

void gpe_wire_listeners(u8 *p, bool self, bool below)
{
	struct gpe_w_stream *w = (void *)p;

	if (self)
		w->flags |= GPE_FLAG_LISTENER;
	if (self || below)
		w->flags |= GPE_FLAG_LISTENERS;
}

u32 gpe_wire_applied(u8 *p, u64 applied)
{
	struct gpe_w_ack *w = (void *)p;

	w->applied = cpu_to_be64(applied);
	return sizeof(*w);
}

u32 gpe_wire_range(u8 *p, u64 from, u64 to)
{
	struct gpe_w_range *w = (void *)p;

	w->from = cpu_to_be64(from);
	w->to = cpu_to_be64(to);
	return GPE_LEN(range);
}

/*
 * Return true for a multicast of causal or stronger order, which has
 * dependencies.
 */
static bool gpe_ordered_level(u8 type, u8 level)
{
	return type == GPE_IT_DATA && level >= GPE_CAUSAL;
}

/* Return the length of the ordering extension (struct gpe_w_ext). */
static u32 gpe_ext_len(const struct gpe_msg *msg)
{
	if (unlikely(gpe_msg_is_client_multicast(msg)))
		return GPE_LEN(origin);
	if (!gpe_ordered_level(msg->type, msg->level))
		return GPE_EXT_LAMPORT;
	if (!msg->vec)
		return GPE_EXT_REC;
	return GPE_EXT_REC + msg->vec->n * sizeof(__be64);
}

/* Return the length of a message header up to its ordering extension. */
static __always_inline u32 gpe_msg_hdr_len(u8 type, u8 flags, bool fragmented)
{
	u32 len = GPE_LEN(msg);

	if (type != GPE_IT_DATA)
		len += GPE_ITEM_DST;
	if (flags & GPE_MSG_RPC)
		len += GPE_ITEM_RPC;
	if (fragmented)
		len += GPE_LEN(frag);
	return len;
}

u32 gpe_wire_item_len(const struct gpe_msg *msg, u32 idx)
{
	if (idx)
		return GPE_LEN(cont);
	if (gpe_item_is_ctl(msg->type))
		return GPE_LEN(ctl) + msg->inl_len;
	return gpe_msg_hdr_len(msg->type, msg->flags, msg->n_frags > 1) +
	       gpe_ext_len(msg);
}

/*
 * The first fragment has the longest header, and so less payload: datagrams of
 * equal size can be sent as one GSO packet. See also gpe_wire_pad().
 */
void gpe_wire_fragment(struct gpe_msg *msg)
{
	msg->shift = gpe_wire_item_len(msg, 0) - GPE_LEN(cont);
	msg->frag_len = max_t(u32,
			      DIV_ROUND_UP(msg->len + msg->shift, msg->n_frags),
			      GPE_FRAG_MIN - GPE_FRAG_VEC);
}

static void gpe_frag_put(struct gpe_w_frag *w, const struct gpe_msg *msg,
			 u32 idx)
{
	w->idx = cpu_to_be16(idx);
	w->n = cpu_to_be16(msg->n_frags);
	w->shift = cpu_to_be16(msg->shift);
	w->len = cpu_to_be16(msg->frag_len);
}

static u32 gpe_cont_put(u8 *p, const struct gpe_msg *msg, u32 idx)
{
	struct gpe_w_cont *w = (void *)p;

	w->type = GPE_W_CONT;
	w->msg_type = msg->type;
	w->len = cpu_to_be32(msg->len);
	gpe_frag_put(&w->frag, msg, idx);
	return sizeof(*w);
}

/* Advance the packet number and the sequence number in the DATA header at @p. */
static void gpe_head_advance(u8 *p)
{
	struct gpe_w_head *w = (void *)p;
	struct gpe_w_stream *body = (void *)(w + 1);

	w->clear.number = cpu_to_be64(be64_to_cpu(w->clear.number) + 1);
	body->seq = cpu_to_be64(be64_to_cpu(body->seq) + 1);
}

void gpe_wire_advance(u8 *p, u32 len)
{
	struct gpe_w_cont *cont = (void *)(p + len - sizeof(*cont));

	gpe_head_advance(p);
	cont->frag.idx = cpu_to_be16(be16_to_cpu(cont->frag.idx) + 1);
}

u32 gpe_wire_continue(u8 *p, const u8 *prev, u32 body_len,
		      const struct gpe_msg *msg, u32 idx)
{
	struct gpe_w_stream *body = (void *)(p + GPE_WIRE_HDR);
	u32 len = GPE_WIRE_HDR + body_len;

	if (WARN_ON_ONCE(len + GPE_LEN(cont) > GPE_RUN_HDR_MAX))
		return 0;

	/*
	 * Build the header that the previous fragment would have alone, in its
	 * short form, and advance that.
	 */
	memcpy(p, prev, len);
	body->seq = cpu_to_be64(msg->first_seq + idx - 1);
	body->items = 1;
	body->pad = 0;
	len += gpe_cont_put(p + len, msg, idx - 1);
	((struct gpe_w_head *)p)->hdr_len = cpu_to_be16(len);
	gpe_wire_advance(p, len);
	return len;
}

static u8 *gpe_origin_put(u8 *p, const struct gpe_msg *msg)
{
	struct gpe_w_origin *w = (void *)p;

	w->lamport = cpu_to_be64(msg->lamport);
	w->inc = cpu_to_be64(msg->sender.inc);
	w->node = cpu_to_be32(msg->sender.node);
	w->sent = gpe_vid_to_wire(msg->sent);
	w->in_doubt = msg->in_doubt;
	return p + sizeof(*w);
}

static u8 *gpe_ext_put(u8 *p, const struct gpe_msg *msg, u32 len)
{
	struct gpe_w_ext *w = (void *)p;

	w->lamport = cpu_to_be64(msg->lamport);
	if (len >= GPE_EXT_REC)
		w->rec = cpu_to_be64(msg->dep_rec);
	if (len > GPE_EXT_REC)
		memcpy(p + GPE_EXT_REC, msg->vec->entry, len - GPE_EXT_REC);
	return p + len;
}

static u32 gpe_ctl_put(u8 *p, const struct gpe_msg *msg)
{
	struct gpe_w_ctl *w = (void *)p;

	*w = (struct gpe_w_ctl){ .type = msg->type, .len = msg->inl_len };
	memcpy(w->content, msg->inl, msg->inl_len);
	return sizeof(*w) + msg->inl_len;
}

u32 gpe_wire_item(u8 *p, const struct gpe_msg *msg, u32 idx)
{
	u32 ext = gpe_ext_len(msg);
	struct gpe_w_msg *w = (void *)p;
	u8 *q = p + sizeof(*w);

	if (gpe_item_is_ctl(msg->type))
		return gpe_ctl_put(p, msg);
	if (idx)
		return gpe_cont_put(p, msg, idx);

	w->type = msg->type;
	w->level = msg->level | msg->flags;
	w->ext_len = cpu_to_be16(ext);
	w->len = cpu_to_be32(msg->len | msg->rec.extra << GPE_W_EXTRA_SHIFT);
	w->grp_id = cpu_to_be64(msg->grp_id);
	w->vid = gpe_vid_to_wire(msg->vid);
	w->port = cpu_to_be32(msg->sender.port);

	if (msg->type != GPE_IT_DATA) {
		put_unaligned_be32(msg->dst_port, q);
		q += GPE_ITEM_DST;
	}
	if (msg->flags & GPE_MSG_RPC) {
		struct gpe_w_rpc *rpc = (void *)q;

		rpc->kind = msg->rec.rpc;
		rpc->query_id = cpu_to_be32(msg->query_id);
		q += sizeof(*rpc);
	}
	if (msg->n_frags > 1) {
		w->level |= GPE_LEVEL_FRAG;
		gpe_frag_put((void *)q, msg, 0);
		q += GPE_LEN(frag);
	}

	if (unlikely(gpe_msg_is_client_multicast(msg)))
		return gpe_origin_put(q, msg) - p;
	return gpe_ext_put(q, msg, ext) - p;
}

/* A message with one of these flags has no short header, and none may follow it. */
#define GPE_MSG_LONG (GPE_MSG_RPC | GPE_MSG_NO_CREDIT | GPE_MSG_CLIENT)

bool gpe_wire_can_shorten(const struct gpe_msg *msg, const struct gpe_msg *prev)
{
	/* Both must be whole multicasts, and @msg must need no optional field. */
	if (msg->type != GPE_IT_DATA || prev->type != GPE_IT_DATA)
		return false;
	if (msg->n_frags != 1 || prev->n_frags != 1)
		return false;
	if (msg->vec || msg->rec.extra || (msg->flags & GPE_MSG_LONG))
		return false;

	/* The fields that a short header omits must be equal. */
	if (msg->level != prev->level || msg->flags != prev->flags)
		return false;
	if (msg->grp_id != prev->grp_id ||
	    msg->sender.port != prev->sender.port)
		return false;
	if (msg->vid.epoch != prev->vid.epoch || msg->vid.seq != prev->vid.seq)
		return false;

	/* The increments must fit their fields. */
	return msg->lamport - prev->lamport <= U8_MAX &&
	       msg->dep_rec - prev->dep_rec <= U16_MAX;
}

u32 gpe_wire_short(u8 *p, const struct gpe_msg *msg, const struct gpe_msg *prev)
{
	struct gpe_w_short *w = (void *)p;

	static_assert(GPE_FRAG_MAX <= U16_MAX);
	w->type = GPE_W_SHORT;
	w->lamport = msg->lamport - prev->lamport;
	w->len = cpu_to_be16(msg->len);
	w->rec = cpu_to_be16(msg->dep_rec - prev->dep_rec);
	return sizeof(*w);
}

/* Decode struct gpe_w_frag, given @it->total. Return false if it is malformed. */
static bool gpe_decode_frag(const u8 *p, struct gpe_item *it)
{
	const struct gpe_w_frag *w = (const void *)p;
	u32 start, end;

	it->idx = be16_to_cpu(w->idx);
	it->n_frags = be16_to_cpu(w->n);
	it->shift = be16_to_cpu(w->shift);
	it->frag_len = be16_to_cpu(w->len);

	if (it->total > GPE_MSG_MAX || it->n_frags < 2 ||
	    it->idx >= it->n_frags)
		return false;
	if (it->frag_len < GPE_FRAG_MIN - GPE_FRAG_VEC ||
	    it->frag_len > GPE_FRAG_MAX)
		return false;

	/* The fragments must cover the message, and none may be empty. */
	if (it->shift >= it->frag_len ||
	    it->n_frags != DIV_ROUND_UP(it->total + it->shift, it->frag_len))
		return false;

	start = gpe_frag_off(it->idx, it->frag_len, it->shift);
	end = gpe_frag_off(it->idx + 1, it->frag_len, it->shift);
	it->len = min(it->total, end) - start;
	return true;
}

/* Decode the @len bytes of the ordering extension; return false if malformed. */
static bool gpe_decode_ext(const u8 *p, u32 len, struct gpe_item *it)
{
	const struct gpe_w_ext *w = (const void *)p;
	u32 i;

	if (len < GPE_EXT_LAMPORT)
		return false;
	it->lamport = be64_to_cpu(w->lamport);
	if (it->lamport >= GPE_LAMPORT_LIMIT)
		return false;

	it->rec = 0;
	it->n_vec = 0;
	it->origin = NULL;

	/* A client's multicast depends on nothing, but names the client's node. */
	if (unlikely(it->flags & GPE_MSG_CLIENT) && !it->dst_port) {
		it->origin = (const void *)p;
		return len == GPE_LEN(origin) && it->origin->node &&
		       it->origin->sent.epoch && it->origin->in_doubt <= 1 &&
		       !(it->flags & GPE_MSG_NO_CREDIT);
	}

	if (!gpe_ordered_level(it->type, it->level))
		return len == GPE_EXT_LAMPORT;

	/*
	 * An ordered message names an order record, and may have a vector
	 * clock.
	 */
	if (len < GPE_EXT_REC)
		return false;
	it->rec = be64_to_cpu(w->rec);
	if (len == GPE_EXT_REC)
		return true;

	it->n_vec = (len - GPE_EXT_REC) / sizeof(__be64);
	it->vec = p + GPE_EXT_REC;
	if (len % sizeof(__be64) || it->n_vec > GPE_VEC_MAX)
		return false;
	for (i = 0; i < it->n_vec; i++)
		if (GPE_VEC_RANK(be64_to_cpu(w->vec[i])) >= GPE_NODES_MAX ||
		    !GPE_VEC_SEQ(be64_to_cpu(w->vec[i])))
			return false;
	return true;
}

static bool gpe_decode_rpc(const u8 *p, struct gpe_item *it)
{
	const struct gpe_w_rpc *w = (const void *)p;

	it->rpc = w->kind;
	it->query_id = be32_to_cpu(w->query_id);
	if (!it->query_id)
		return false;
	if (it->rpc == GPE_RPC_QUERY)
		return true;

	/* Replies are always unicast. */
	return it->dst_port && it->rpc && it->rpc <= GPE_RPC_DECLINE;
}

/* Return true if the batch @it is a multicast, or a request to forward one, and no query. */
static bool gpe_batch_ok(const struct gpe_item *it)
{
	u32 count = 1 + it->extra;

	if (it->type == GPE_IT_CHUNK || it->dst_port ||
	    (it->flags & GPE_MSG_RPC))
		return false;
	return count <= GPE_BATCH_MAX && it->total >= count * GPE_BATCH_ENTRY;
}

/* Return true if the fields that @it has from the header @w are valid. */
static __always_inline bool gpe_msg_fields_ok(const struct gpe_w_msg *w,
					      const struct gpe_item *it)
{
	if (!it->vid.epoch || !it->port || it->level > GPE_SAFE ||
	    it->len > GPE_FRAG_MAX)
		return false;

	if (it->extra && !gpe_batch_ok(it))
		return false;

	/* A chunk belongs to a channel. It has no group, order or flags. */
	if (it->type == GPE_IT_CHUNK)
		return !it->grp_id && !(w->level & ~GPE_LEVEL_FRAG) &&
		       it->total && it->total <= GPE_CHUNK_MAX;

	/* Of multicasts, only an empty causal one may be sent without credit. */
	if (it->type == GPE_IT_DATA && (it->flags & GPE_MSG_NO_CREDIT)) {
		if (w->level != (GPE_MSG_NO_CREDIT | GPE_CAUSAL) || it->total)
			return false;
	}

	return it->grp_id && it->level >= GPE_FIFO;
}

/* Decode a message header; return its length, or the negated drop reason. */
static int gpe_decode_msg(const u8 *p, u32 len, struct gpe_item *it)
{
	const struct gpe_w_msg *w = (const void *)p;
	u32 ext, used = GPE_LEN(msg);
	bool frag;

	if (len < GPE_LEN(msg))
		return -GPE_BAD(SHORT);

	frag = w->level & GPE_LEVEL_FRAG;
	ext = be16_to_cpu(w->ext_len);
	it->level = w->level & GPE_LEVEL;
	it->flags = w->level & GPE_MSG_FLAGS;
	it->total = be32_to_cpu(w->len) & (BIT(GPE_W_EXTRA_SHIFT) - 1);
	it->extra = be32_to_cpu(w->len) >> GPE_W_EXTRA_SHIFT;
	it->grp_id = be64_to_cpu(w->grp_id);
	it->vid = gpe_vid_from_wire(w->vid);
	it->port = be32_to_cpu(w->port);

	/* Without the optional fields, the item is a whole multicast. */
	it->len = it->total;
	it->inl = NULL;
	it->idx = 0;
	it->n_frags = 1;
	it->shift = 0;
	it->frag_len = 0;
	it->dst_port = 0;

	if (len < gpe_msg_hdr_len(it->type, it->flags, frag) + ext)
		return -GPE_BAD(SHORT);

	if (it->type != GPE_IT_DATA) {
		/* Only the request to forward a client's multicast names no socket. */
		it->dst_port = get_unaligned_be32(p + used);
		if (!it->dst_port && !(it->flags & GPE_MSG_CLIENT))
			return -GPE_BAD(MALFORMED);
		used += GPE_ITEM_DST;
	}

	if (it->flags & GPE_MSG_RPC) {
		if (!gpe_decode_rpc(p + used, it))
			return -GPE_BAD(MALFORMED);
		used += GPE_ITEM_RPC;
	}

	/* Only the first fragment has a message header. */
	if (frag) {
		if (!gpe_decode_frag(p + used, it) || it->idx)
			return -GPE_BAD(MALFORMED);
		used += GPE_LEN(frag);
	}

	if (!gpe_msg_fields_ok(w, it) || !gpe_decode_ext(p + used, ext, it))
		return -GPE_BAD(MALFORMED);
	return used + ext;
}

/* Decode a short header that follows the item @prev, like gpe_decode_msg(). */
static int gpe_decode_short(const u8 *p, u32 len, const struct gpe_item *prev,
			    struct gpe_item *it)
{
	const struct gpe_w_short *w = (const void *)p;

	if (len < sizeof(*w))
		return -GPE_BAD(SHORT);
	if (!prev || prev->type != GPE_IT_DATA || prev->n_frags != 1 ||
	    prev->flags & GPE_MSG_LONG)
		return -GPE_BAD(MALFORMED);

	*it = *prev;
	it->total = be16_to_cpu(w->len);
	it->len = it->total;
	it->lamport += w->lamport;
	it->rec += be16_to_cpu(w->rec);
	it->n_vec = 0;
	it->extra = 0;

	if (it->len > GPE_FRAG_MAX || it->lamport >= GPE_LAMPORT_LIMIT ||
	    (w->rec && !gpe_ordered_level(it->type, it->level)))
		return -GPE_BAD(MALFORMED);
	return sizeof(*w);
}

/* Decode the header of a later fragment, like gpe_decode_msg(). */
static int gpe_decode_cont(const u8 *p, u32 len, struct gpe_item *it)
{
	const struct gpe_w_cont *w = (const void *)p;

	if (len < sizeof(*w))
		return -GPE_BAD(SHORT);

	it->type = w->msg_type;
	it->total = be32_to_cpu(w->len);
	if (!it->type || gpe_item_is_ctl(it->type) ||
	    !gpe_decode_frag((const u8 *)&w->frag, it) || !it->idx)
		return -GPE_BAD(MALFORMED);
	return sizeof(*w);
}

/* Decode a control item with its content, like gpe_decode_msg(). */
static int gpe_decode_ctl(const u8 *p, u32 len, struct gpe_item *it)
{
	const struct gpe_w_ctl *w = (const void *)p;

	memset(it, 0, sizeof(*it));
	it->type = w->type;
	it->inl_len = w->len;
	it->inl = w->content;
	it->n_frags = 1;

	if (len < GPE_LEN(ctl) + (u32)it->inl_len)
		return -GPE_BAD(SHORT);
	if (w->zero || w->zero2 || it->inl_len > GPE_INLINE_MAX)
		return -GPE_BAD(MALFORMED);
	if (!gpe_item_check(it->type, it->inl, it->inl_len))
		return -GPE_BAD(MALFORMED);
	return GPE_LEN(ctl) + it->inl_len;
}

/* Decode the header of any item. Return as gpe_decode_msg() does. */
static int gpe_decode_item(const u8 *p, u32 len, const struct gpe_item *prev,
			   struct gpe_item *it)
{
	u8 type;

	/*
	 * No header is shorter than that of a control item. All begin with a
	 * type.
	 */
	if (len < GPE_LEN(ctl))
		return -GPE_BAD(SHORT);
	type = p[0];

	if (type == GPE_W_SHORT)
		return gpe_decode_short(p, len, prev, it);
	if (type == GPE_W_CONT)
		return gpe_decode_cont(p, len, it);
	if (!type || type >= GPE_IT_N)
		return -GPE_BAD(MALFORMED);
	if (gpe_item_is_ctl(type))
		return gpe_decode_ctl(p, len, it);

	it->type = type;
	return gpe_decode_msg(p, len, it);
}

/* Validate a data probe or its ACK. A data probe may have any payload. */
static int gpe_decode_data_probe(const u8 *p, u32 len)
{
	const struct gpe_w_stream *w = (const void *)p;

	if (w->region || !w->seq || w->upto || w->nr != GPE_DATA_PROBE ||
	    w->flags || w->items || w->pad)
		return GPE_BAD(MALFORMED);
	return len == GPE_LEN(stream) ? 0 : GPE_BAD(SHORT);
}

/* The fields of struct gpe_w_stream that struct gpe_w_wide completes. */
struct gpe_body {
	u32 len; /* of both structures; 0: malformed, or the region is empty */
	u16 nr;
	u8 flags;
};

/*
 * Decode the region of the stream body at @p into @id, and return its other
 * wide fields. @len is at least the size of struct gpe_w_stream.
 */
static __always_inline struct gpe_body
gpe_decode_region(const u8 *p, u32 len, struct gpe_region_id *id)
{
	const struct gpe_w_stream *w = (const void *)p;
	const struct gpe_w_wide *wide = (const void *)(w + 1);
	struct gpe_body body = { sizeof(*w), w->nr,
				 w->flags & ~(GPE_FLAG_WIDE | GPE_FLAG_BULK) };

	id->mask = gpe_set_low_from_wire(w->region);
	id->tag = 0;
	if (unlikely(w->flags & GPE_FLAG_WIDE)) {
		body.len += gpe_wide_get(p + body.len, len - body.len, id);
		if (body.len == sizeof(*w) || wide->holder)
			return (struct gpe_body){};

		body.nr |= wide->rank << 8;
	} else if (!w->region) {
		body.len = 0;
	}

	if (!gpe_tag_from_wire(id, w->flags & GPE_FLAG_DIR,
			       w->flags & GPE_FLAG_BULK))
		body.len = 0;
	return body;
}

/* Return true if @data, whose body has @flags, is valid apart from its items. */
static __always_inline bool gpe_data_ok(const struct gpe_pkt_data *data,
					u8 flags)
{
	if (flags & ~GPE_DATA_FLAGS)
		return false;

	/* A repair is neither forwarded nor acknowledged. */
	if ((flags & GPE_FLAG_REPAIR) &&
	    (flags & (GPE_FLAG_TREE | GPE_FLAG_ACK_NOW)))
		return false;

	if (!data->n || data->n > GPE_ITEMS_MAX ||
	    data->origin >= GPE_NODES_MAX)
		return false;

	/*
	 * Sequence numbers begin at 1, and must not wrap around within a
	 * window.
	 */
	return data->base && data->base <= U64_MAX - 2 * GPE_WINDOW_RX;
}

/*
 * Decode DATA. The @len bytes at @p are its body and item headers; its @payload
 * bytes begin at offset @off of the packet's buffer.
 */
static int gpe_decode_data(const u8 *p, u32 len, u32 payload, u32 off,
			   struct gpe_pkt_data *data)
{
	const struct gpe_w_stream *w = (const void *)p;
	struct gpe_body body = gpe_decode_region(p, len, &data->region);
	const struct gpe_item *first = data->item;
	u32 i, used = body.len, sum = 0;

	data->base = be64_to_cpu(w->seq);
	data->stable = be64_to_cpu(w->upto);
	data->origin = body.nr;
	data->repair = w->flags & GPE_FLAG_REPAIR;
	data->ack_now = w->flags & GPE_FLAG_ACK_NOW;
	data->more = w->flags & GPE_FLAG_MORE;
	data->by_tree = w->flags & GPE_FLAG_TREE;
	data->n = w->items;

	/* Without a valid region, the packet can only be a data probe. */
	if (!body.len)
		return gpe_decode_data_probe(p, len);
	if (!gpe_data_ok(data, body.flags))
		return GPE_BAD(MALFORMED);

	for (i = 0; i < data->n; i++) {
		struct gpe_item *it = &data->item[i];
		const struct gpe_item *prev = i ? it - 1 : NULL;
		int n = gpe_decode_item(p + used, len - used, prev, it);

		if (n < 0)
			return -n;

		/*
		 * The first fragment of a message cannot precede the first
		 * item.
		 */
		if (it->idx >= data->base + i)
			return GPE_BAD(MALFORMED);

		used += n;
		it->off = off + sum;
		sum += it->len;
	}

	/* The items and the padding must account for every byte of the packet. */
	if (data->n == 1)
		sum += gpe_wire_pad(first->idx, first->n_frags, first->frag_len,
				    first->total + first->shift);
	if (used != len || sum + w->pad != payload)
		return GPE_BAD(SHORT);
	return 0;
}

u32 gpe_wire_decode_run(struct gpe_pkt_data *data,
			const struct gpe_ev_packet *ev,
			const struct gpe_msg *prev)
{
	struct gpe_item *it = data->item;
	struct gpe_seg head = { ev->buf, ev->off, it->off - ev->off };
	bool ordered = gpe_ordered_level(it->type, it->level);
	u64 step = ordered ? it->rec - prev->dep_rec : 0;
	u8 hdr[GPE_RUN_HDR_MAX];
	struct gpe_w_ext *ext;

	if (gpe_item_is_ctl(it->type) || it->n_vec || it->origin ||
	    head.len > sizeof(hdr))
		return 0;
	if (it->grp_id != prev->grp_id || it->lamport != prev->lamport + 1)
		return 0;
	if (it->lamport + GPE_ITEMS_MAX > GPE_LAMPORT_LIMIT)
		return 0;

	/*
	 * Predict each header from the previous one. A header that equals the
	 * prediction is valid, and need not be decoded. The ordering extension
	 * is its last part.
	 */
	memcpy(hdr, ev->hdr, head.len);
	ext = (void *)(hdr + head.len -
		       (ordered ? GPE_EXT_REC : GPE_EXT_LAMPORT));
	for (; data->n <= ev->following && data->n < GPE_ITEMS_MAX; data->n++) {
		gpe_head_advance(hdr);
		ext->lamport = cpu_to_be64(it->lamport + 1);
		if (step)
			ext->rec = cpu_to_be64(it->rec + step);

		head.off += ev->len;
		if (!gpe_buf_equal(&head, hdr))
			break;

		it[1] = it[0];
		it++;
		it->off += ev->len;
		it->lamport++;
		it->rec += step;
	}
	return data->n - 1;
}

/* Decode the @len bytes at @p that follow the body of @ack. */
static int gpe_decode_ack_tail(const u8 *p, u32 len, struct gpe_pkt_ack *ack)
{
	const struct gpe_w_ack *w = (const void *)p;
	u32 i;

	if (len != sizeof(*w) + ack->n * sizeof(w->nack[0]))
		return GPE_BAD(SHORT);

	ack->applied = be64_to_cpu(w->applied);
	if (ack->applied > ack->cum)
		return GPE_BAD(MALFORMED);

	for (i = 0; i < ack->n; i++) {
		ack->nack[i].from = be64_to_cpu(w->nack[i].from);
		ack->nack[i].to = be64_to_cpu(w->nack[i].to);
		if (!ack->nack[i].from || ack->nack[i].to < ack->nack[i].from)
			return GPE_BAD(MALFORMED);
	}
	return 0;
}

/* Decode a packet of the @type ACK, STATUS or FLUSHED. */
static int gpe_decode_ack(const u8 *p, u32 len, struct gpe_pkt_ack *ack,
			  enum gpe_pkt_type type)
{
	struct gpe_body body = gpe_decode_region(p, len, &ack->region);
	u8 allowed = GPE_FLAG_DIR | GPE_FLAG_TREE | GPE_FLAG_ACK_NOW;
	const struct gpe_w_stream *w = (const void *)p;

	if (!body.len || w->pad)
		return GPE_BAD(MALFORMED);

	ack->cum = be64_to_cpu(w->seq);
	ack->stable = be64_to_cpu(w->upto);
	ack->by_tree = w->flags & GPE_FLAG_TREE;
	ack->ack_now = w->flags & GPE_FLAG_ACK_NOW;
	ack->waiting = w->flags & GPE_FLAG_WAITING;

	/*
	 * Along the tree, @nr names the stream, so @items counts the NACK
	 * ranges.
	 */
	if (ack->by_tree) {
		if (body.nr >= GPE_NODES_MAX || w->items > GPE_NACKS_MAX)
			return GPE_BAD(MALFORMED);
		ack->origin = body.nr;
		ack->n = w->items;
		ack->listener = w->flags & GPE_FLAG_LISTENER;
		ack->listeners = w->flags & GPE_FLAG_LISTENERS;
		if (ack->listeners && type == GPE_PK_ACK)
			allowed |= GPE_FLAG_LISTENER | GPE_FLAG_LISTENERS;
	} else {
		if (w->items || body.nr > GPE_NACKS_MAX)
			return GPE_BAD(MALFORMED);
		ack->origin = 0;
		ack->n = body.nr;
	}
	if ((body.flags & ~allowed) || ack->stable > ack->cum)
		return GPE_BAD(MALFORMED);

	if (type == GPE_PK_ACK)
		return gpe_decode_ack_tail(p + body.len, len - body.len, ack);
	if (ack->n)
		return GPE_BAD(MALFORMED);
	return len == body.len ? 0 : GPE_BAD(SHORT);
}

static int gpe_decode_repair(const u8 *p, u32 len, struct gpe_pkt_repair *r)
{
	struct gpe_body body = gpe_decode_region(p, len, &r->region);
	const struct gpe_w_stream *w = (const void *)p;

	r->from = be64_to_cpu(w->seq);
	r->to = be64_to_cpu(w->upto);
	r->origin = body.nr;

	if (!body.len || w->pad)
		return GPE_BAD(MALFORMED);
	if (len != body.len)
		return GPE_BAD(SHORT);
	if ((body.flags & ~GPE_FLAG_DIR) || w->items)
		return GPE_BAD(MALFORMED);
	if (!r->from || r->to < r->from || r->origin >= GPE_NODES_MAX)
		return GPE_BAD(MALFORMED);
	return 0;
}

u32 gpe_wire_lossy(u8 *p, const struct gpe_lossy *l)
{
	struct gpe_w_lossy *w = (void *)p;

	w->grp_id = cpu_to_be64(l->grp_id);
	w->vid = gpe_vid_to_wire(l->vid);
	w->nr = cpu_to_be64(l->nr);
	w->lamport = cpu_to_be64(l->lamport);
	w->port = cpu_to_be32(l->sender.port);
	w->dst_port = cpu_to_be32(l->dst_port);
	w->flags = l->flags;
	w->zero = 0;
	w->zero2 = 0;
	return GPE_LOSSY_LEN;
}

/* Decode a best-effort message. The arguments are as for gpe_decode_data(). */
static int gpe_decode_lossy(const u8 *p, u32 len, u32 payload, u32 off,
			    struct gpe_pkt *pkt)
{
	const struct gpe_w_lossy *w = (const void *)p;
	struct gpe_lossy *l = &pkt->lossy;

	if (len != GPE_LOSSY_LEN)
		return GPE_BAD(SHORT);

	l->grp_id = be64_to_cpu(w->grp_id);
	l->vid = gpe_vid_from_wire(w->vid);
	l->nr = be64_to_cpu(w->nr);
	l->lamport = be64_to_cpu(w->lamport);
	l->sender = (struct gpe_addr){ pkt->src_inc, pkt->src,
				       be32_to_cpu(w->port) };
	l->dst_port = be32_to_cpu(w->dst_port);
	l->flags = w->flags;
	l->own_copy = false; /* only a local sender has a loopback copy */
	l->len = payload;
	l->off = off;
	l->buf = pkt->buf;

	if (!l->grp_id || !l->vid.epoch || !l->nr || !l->sender.port)
		return GPE_BAD(MALFORMED);
	if (l->lamport >= GPE_LAMPORT_LIMIT || payload > GPE_LOSSY_MAX)
		return GPE_BAD(MALFORMED);
	if (w->zero || w->zero2 ||
	    (l->flags & ~(GPE_MSG_OTHER_USER | GPE_MSG_CLIENT)))
		return GPE_BAD(MALFORMED);
	return 0;
}

u32 gpe_wire_report(u8 *p, const struct gpe_report *r)
{
	struct gpe_w_report *w = (void *)p;

	w->sent_ns = cpu_to_be64(r->sent_ns);
	w->tx_bytes = cpu_to_be64(r->tx_bytes);
	w->lossy_bytes = cpu_to_be64(r->lossy_bytes);
	w->rx_bytes = cpu_to_be64(r->rx_bytes);
	return sizeof(*w);
}

static int gpe_decode_report(const u8 *p, u32 len, struct gpe_report *r)
{
	const struct gpe_w_report *w = (const void *)p;

	if (len != sizeof(*w))
		return GPE_BAD(SHORT);

	r->sent_ns = be64_to_cpu(w->sent_ns);
	r->tx_bytes = be64_to_cpu(w->tx_bytes);
	r->lossy_bytes = be64_to_cpu(w->lossy_bytes);
	r->rx_bytes = be64_to_cpu(w->rx_bytes);
	return 0;
}

u32 gpe_wire_port(u8 *p, enum gpe_port_kind kind, u16 value)
{
	struct gpe_w_port *w = (void *)p;

	*w = (struct gpe_w_port){ .kind = kind, .value = cpu_to_be16(value) };
	return sizeof(*w);
}

static int gpe_decode_port(const u8 *p, u32 len, struct gpe_pkt *pkt)
{
	const struct gpe_w_port *w = (const void *)p;

	if (len != sizeof(*w))
		return GPE_BAD(SHORT);
	if (!w->kind || w->kind > GPE_PORT_REPLY || w->zero || pkt->hop)
		return GPE_BAD(MALFORMED);

	pkt->port.kind = w->kind;
	pkt->port.value = be16_to_cpu(w->value);
	if (w->kind != GPE_PORT_OFFER && pkt->port.value >= GPE_PATHS_MAX)
		return GPE_BAD(MALFORMED);
	return 0;
}

/*
 * Decode what follows the common header. The arguments are as for
 * gpe_decode_data().
 */
static int gpe_decode_body(const u8 *p, u32 len, u32 payload, u32 off,
			   struct gpe_pkt *pkt)
{
	const struct gpe_w_stream *w = (const void *)p;

	/* Only PROBE, LOSSY and DATA have a payload. */
	if (pkt->type == GPE_PK_PROBE) {
		int bad = gpe_control_decode(p, len, pkt);

		if (bad)
			return bad;
		return pkt->hb.pad == payload ? 0 : GPE_BAD(SHORT);
	}
	if (pkt->type == GPE_PK_LOSSY)
		return gpe_decode_lossy(p, len, payload, off, pkt);
	if (pkt->type != GPE_PK_DATA && payload)
		return GPE_BAD(MALFORMED);

	if (pkt->type < GPE_PK_DATA)
		return gpe_control_decode(p, len, pkt);
	if (pkt->type == GPE_PK_CREDIT)
		return gpe_credit_decode(p, len, pkt);
	if (pkt->type == GPE_PK_PORT)
		return gpe_decode_port(p, len, pkt);

	if (len < GPE_LEN(stream))
		return GPE_BAD(SHORT);
	switch (pkt->type) {
	case GPE_PK_DATA:
		return gpe_decode_data(p, len, payload, off, &pkt->data);
	case GPE_PK_ACK:
		/* An empty region marks the ACK of a data probe. */
		if (!w->region && !(w->flags & GPE_FLAG_WIDE)) {
			memset(&pkt->ack, 0, sizeof(pkt->ack));
			pkt->ack.cum = be64_to_cpu(w->seq);
			return gpe_decode_data_probe(p, len);
		}
		return gpe_decode_ack(p, len, &pkt->ack, GPE_PK_ACK);
	case GPE_PK_FLUSHED:
	case GPE_PK_STATUS:
		return gpe_decode_ack(p, len, &pkt->ack, pkt->type);
	case GPE_PK_REPAIR:
		return gpe_decode_repair(p, len, &pkt->repair);
	default: /* REPORT */
		return gpe_decode_report(p, len, &pkt->report);
	}
}

/* Only DATA of a stream in the tree may be multicast, and it is never relayed. */
static bool gpe_mcast_valid(const struct gpe_w_head *w, u32 hdr_len)
{
	const struct gpe_w_stream *body = (const void *)(w + 1);

	return w->type == GPE_PK_DATA && !w->hop &&
	       hdr_len >= sizeof(*w) + sizeof(*body) &&
	       body->flags & GPE_FLAG_TREE;
}

/* Note the flags of the clear header in @pkt. Return false if they are not valid. */
static __always_inline bool gpe_decode_clear_flags(const struct gpe_w_head *w,
						   u32 hdr_len,
						   struct gpe_pkt *pkt)
{
	pkt->mcast = false;
	pkt->bulk = false;
	if (!w->clear.flags)
		return true;

	/* Only data, and what must travel with it, is in the bulk class. */
	if (w->clear.flags == GPE_CLEAR_BULK) {
		pkt->bulk = true;
		return likely(w->type == GPE_PK_DATA) ||
		       w->type == GPE_PK_STATUS || w->type == GPE_PK_REPORT ||
		       w->type == GPE_PK_PORT;
	}

	pkt->mcast = true;
	pkt->bulk = w->clear.flags & GPE_CLEAR_BULK;
	return (w->clear.flags & ~GPE_CLEAR_BULK) == GPE_CLEAR_MCAST &&
	       gpe_mcast_valid(w, hdr_len);
}

/* A relayed datagram names its destination, and has at most the maximum size. */
static bool gpe_relayed_valid(const struct gpe_w_head *w, u32 len)
{
	u32 max_len = GPE_DGRAM_MAX;

	/* @len does not include the authentication tag of a sealed datagram. */
	if (w->clear.key_id)
		max_len -= GPE_AUTH_TAG_LEN;

	return w->hop <= GPE_HOP_SECOND && w->dst_inc && len <= max_len;
}

int gpe_wire_decode(struct gpe_ctx *ctx, const struct gpe_ev_packet *ev,
		    struct gpe_pkt *pkt)
{
	const struct gpe_w_head *w = (const void *)ev->hdr;
	u32 hdr_len;

	if (ev->hdr_len < GPE_WIRE_HDR || ev->hdr_len > ev->len)
		return GPE_BAD(SHORT);
	if (be16_to_cpu(w->clear.magic) != GPE_MAGIC ||
	    !gpe_wire_readable(ctx, w))
		return GPE_BAD(VERSION);
	if (be64_to_cpu(w->cluster) != ctx->cfg.cluster)
		return GPE_BAD(CLUSTER);
	if (!w->type || w->type >= GPE_PK_N)
		return GPE_BAD(TYPE);

	hdr_len = be16_to_cpu(w->hdr_len);
	if (hdr_len < GPE_WIRE_HDR || hdr_len > GPE_HDR_MAX ||
	    hdr_len > ev->hdr_len)
		return GPE_BAD(SHORT);

	if (!gpe_decode_clear_flags(w, hdr_len, pkt))
		return GPE_BAD(MALFORMED);
	if (unlikely(w->hop) && !gpe_relayed_valid(w, ev->len))
		return GPE_BAD(MALFORMED);

	pkt->type = w->type;
	pkt->version = w->clear.version;
	pkt->hop = w->hop;
	pkt->path = ev->path;
	pkt->src = be32_to_cpu(w->src);
	pkt->src_inc = be64_to_cpu(w->clear.src_inc);
	pkt->number = be64_to_cpu(w->clear.number);
	pkt->key_id = be32_to_cpu(w->clear.key_id);
	pkt->dst_inc = be64_to_cpu(w->dst_inc);
	pkt->epoch = be64_to_cpu(w->epoch);
	pkt->local_hash = ev->local_hash;
	pkt->newest = false;
	pkt->fresh = false;
	pkt->len = ev->len;
	pkt->buf = ev->buf;

	if (!pkt->src || !pkt->src_inc || !pkt->number)
		return GPE_BAD(MALFORMED);

	/* A plain node accepts no key, and a keyed node no plain packet. */
	if (pkt->key_id != ctx->key_id &&
	    (!ctx->key_id || !gpe_keyset_has(&ctx->keys, pkt->key_id)))
		return pkt->key_id ? GPE_BAD(KEY) : GPE_BAD(PLAIN);

	return gpe_decode_body(ev->hdr + GPE_WIRE_HDR, hdr_len - GPE_WIRE_HDR,
			       ev->len - hdr_len, ev->off + hdr_len, pkt);
}
