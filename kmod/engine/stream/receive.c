// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Receive path for DATA, STATUS and REPAIR: fragment reassembly, duplicate
 * detection and ACK scheduling.
 */
#include "stream/receive.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "stream/cut.h"
#include "stream/retransmit.h"
#include "stream/region.h"
#include "stream/store.h"
#include "stream/tree.h"

/* Store a message that begins at item @first, behind @before. */
static struct gpe_msg *gpe_rx_new(struct gpe_ctx *ctx, struct gpe_stream *s,
				  struct gpe_msg *before, u64 first,
				  const struct gpe_item *it)
{
	struct gpe_msg *msg;
	u32 origin = s->rank;

	/* Items needed to finish a view change may exceed the backlog limit. */
	msg = gpe_backlog_full(ctx, s->cut != U64_MAX) ?
		      NULL :
		      gpe_msg_new(ctx, it->type);
	if (!msg) {
		gpe_count(ctx, GPE_CNT_DROP_NOMEM);
		return NULL;
	}
	msg->rank = origin;
	msg->n_frags = it->n_frags;
	msg->shift = it->shift;
	msg->frag_len = it->frag_len;
	msg->len = it->total;
	msg->epoch = ctx->ep.epoch;
	msg->first_seq = first;
	msg->sender.node = ctx->ep.nodes[origin].id;
	msg->sender.inc = ctx->ep.nodes[origin].inc;
	gpe_msg_charge(ctx, msg);
	gpe_msg_insert(s, before, msg);
	return msg;
}

/* Store what only the first fragment has; false if out of memory. */
static bool gpe_rx_first(struct gpe_ctx *ctx, struct gpe_msg *msg,
			 const struct gpe_item *it)
{
	msg->level = it->level;
	msg->flags = it->flags;
	if (it->flags & GPE_MSG_RPC) {
		msg->rec.rpc = it->rpc;
		msg->query_id = it->query_id;
	}
	msg->grp_id = it->grp_id;
	msg->vid = it->vid;
	msg->sender.port = it->port;
	msg->dst_port = it->dst_port;
	if (it->inl) {
		msg->inl_len = it->inl_len;
		memcpy(msg->inl, it->inl, it->inl_len);
	}
	if (it->n_vec) {
		/* A failed payload copy may have left the vector allocated. */
		msg->vec = msg->vec ?: gpe_cell_get(ctx, sizeof(*msg->vec));
		if (!msg->vec)
			return false;
		msg->vec->n = it->n_vec;
		memcpy(msg->vec->entry, it->vec, it->n_vec * sizeof(__be64));
	}
	msg->lamport = it->lamport;
	msg->dep_rec = it->rec;
	return true;
}

static_assert(GPE_MSG_MAX / (GPE_FRAG_MIN - GPE_FRAG_VEC) + 2 <=
	      8 * GPE_CELL_SIZE);

/* Give @msg a bitmap of its fragments. Return false if out of memory. */
static bool gpe_rx_bitmap(struct gpe_ctx *ctx, struct gpe_msg *msg)
{
	msg->have = gpe_cell_get(ctx, DIV_ROUND_UP(msg->n_frags, 8));
	if (!msg->have)
		return false;
	memset(msg->have, 0xff, msg->n_received / 8);
	msg->have[msg->n_received / 8] = BIT(msg->n_received % 8) - 1;
	return true;
}

/* Copy @seg to offset @at of @msg. Return false if out of memory. */
static bool gpe_rx_payload(struct gpe_msg *msg, u32 at, struct gpe_seg *seg)
{
	if (msg->buf)
		return gpe_buf_add(msg->buf, at, seg);
	if (!gpe_buf_from_packet(seg, at, msg->len, &msg->store))
		return false;
	msg->buf = seg->buf;
	msg->off = seg->off;
	return true;
}

/* Add a fragment to @msg. Return false for a duplicate, or if out of memory. */
static bool gpe_rx_frag(struct gpe_ctx *ctx, struct gpe_msg *msg,
			const struct gpe_item *it, void *packet)
{
	struct gpe_seg seg = { packet, it->off, it->len };
	u32 at = gpe_frag_off(it->idx, it->frag_len, it->shift);

	if (gpe_msg_has(msg, it->idx)) {
		gpe_count(ctx, GPE_CNT_RX_DUPLICATES);
		return false;
	}
	if (it->idx != msg->n_received && !msg->have &&
	    !gpe_rx_bitmap(ctx, msg))
		goto nomem;
	if (!it->idx && !gpe_rx_first(ctx, msg, it))
		goto nomem;
	if (it->len && !gpe_rx_payload(msg, at, &seg))
		goto nomem;
	if (msg->have)
		msg->have[it->idx / 8] |= BIT(it->idx % 8);
	msg->n_received++;
	return true;

nomem:
	gpe_count(ctx, GPE_CNT_DROP_NOMEM);
	return false;
}

static void gpe_rx_item(struct gpe_ctx *ctx, struct gpe_stream *s, u64 seq,
			const struct gpe_item *it, void *buf)
{
	struct gpe_msg *msg = gpe_msg_last(s);
	u64 first = seq - it->idx;
	bool known = false;

	if (seq <= s->cum) {
		gpe_count(ctx, GPE_CNT_RX_DUPLICATES);
		s->ack_due = true;
		return;
	}
	if (first + it->n_frags - 1 > s->cum + GPE_WINDOW_RX) {
		gpe_count(ctx, GPE_CNT_DROP_WINDOW);
		return;
	}
	/* A stored message that overlaps that of the item must be the same. */
	if (msg && gpe_msg_last_seq(msg) >= first) {
		msg = gpe_msg_floor(s, first + it->n_frags - 1);
		known = msg && gpe_msg_last_seq(msg) >= first;
	}
	if (known ? msg->first_seq != first || !gpe_msg_matches(msg, it) :
		    first <= s->cum) {
		gpe_count(ctx, GPE_CNT_DROP_MISMATCH);
		return;
	}
	if (!known)
		msg = gpe_rx_new(ctx, s, msg, first, it);
	if (!msg || !gpe_rx_frag(ctx, msg, it, buf))
		return;
	gpe_count(ctx, GPE_CNT_RX_ITEMS);
	s->unacked++;
	s->top = max(s->top, seq);
	s->cum += seq == s->cum + 1;
}

/*
 * Take the datagrams behind @ev that continue the message of its only item, and return
 * their number. A header that equals the predicted one needs no decoding and no further
 * checks (compare TCP's header prediction). It is only compared, so it does not matter
 * if a local sender changes it meanwhile.
 */
static u32 gpe_rx_run(struct gpe_ctx *ctx, struct gpe_region *rgn,
		      struct gpe_stream *s, const struct gpe_pkt *pkt,
		      const struct gpe_ev_packet *ev)
{
	struct gpe_seg head = { ev->buf, ev->off, 0 }, seg = head;
	struct gpe_msg *msg = gpe_msg_last(s);
	u32 n, max, idx, at, last;
	u8 hdr[GPE_RUN_HDR_MAX];

	if (s->cum != pkt->data.base || !msg || msg->have || !msg->buf ||
	    msg->first_seq + msg->n_received - 1 != s->cum ||
	    msg->n_received == msg->n_frags)
		return 0;
	idx = msg->n_received;
	head.len = gpe_wire_continue(
		hdr, ev->hdr, gpe_wire_body_len(rgn->mask, rgn->tag), msg, idx);
	if (!head.len || head.len + msg->frag_len != ev->len)
		return 0;
	/* Without padding, the last fragment has a shorter datagram. */
	last = msg->n_frags - 1;
	last -= msg->n_frags * msg->frag_len - msg->shift - msg->len !=
		gpe_wire_pad(last, msg->n_frags, msg->frag_len,
			     msg->len + msg->shift);
	max = min(ev->following, last + 1 - idx);
	at = gpe_frag_off(idx, msg->frag_len, msg->shift);
	for (n = 0; n < max; n++, at += seg.len) {
		head.off += ev->len;
		seg.off = head.off + head.len;
		seg.len = min(msg->frag_len, msg->len - at);
		if (!gpe_buf_equal(&head, hdr) ||
		    !gpe_buf_add(msg->buf, at, &seg))
			break;
		gpe_wire_advance(hdr, head.len);
	}
	msg->n_received += n;
	s->unacked += n;
	s->cum += n;
	s->top = max(s->top, s->cum);
	ctx->counters[GPE_CNT_RX_ITEMS] += n;
	return n;
}

struct gpe_region *gpe_rx_region(struct gpe_ctx *ctx, const struct gpe_pkt *pkt,
				 const struct gpe_region_id *id, bool repair)
{
	struct gpe_region *rgn = NULL;

	if (gpe_other_epoch(ctx, pkt)) {
		gpe_count(ctx, GPE_CNT_DROP_EPOCH);
		return NULL;
	}
	/*
	 * Packets that arrive before all groups have been moved to the epoch
	 * are dropped, and recovered by retransmission.
	 */
	if (ctx->opening.active || (ctx->state == GPE_ST_NORMAL) == repair) {
		gpe_count(ctx, GPE_CNT_DROP_WEDGED);
		return NULL;
	}
	if (pkt->rank < ctx->ep.n && gpe_set_has(id->mask, pkt->rank))
		rgn = gpe_region_get(ctx, id->mask, id->tag);
	if (!rgn)
		gpe_count(ctx, GPE_CNT_DROP_REGION);
	return rgn;
}

/* Return the stream of @origin; NULL if node @rank may not send it, or out of memory. */
static inline struct gpe_stream *gpe_rx_stream(struct gpe_region *rgn,
					       u32 origin, u32 rank,
					       bool by_tree, bool repair)
{
	if (origin != rank &&
	    (origin == rgn->self || !gpe_set_has(rgn->mask, origin) ||
	     !(repair || (by_tree && rank == rgn->tree.parent))))
		return NULL;
	return gpe_stream_get(rgn, origin);
}

/* Record that all nodes have @s up to item @stable, as its sender reports. */
static void gpe_rx_stable(struct gpe_ctx *ctx, struct gpe_region *rgn,
			  struct gpe_stream *s, u64 stable)
{
	/* The stable mark cannot include an item that this node lacks. */
	stable = min(stable, s->cum);
	if (stable > s->stable) {
		s->stable = stable;
		gpe_stream_trim(ctx, rgn, s);
		gpe_region_set_pending(ctx, rgn, GPE_PENDING_STABLE);
	}
}

/*
 * Return true if the ACK for @s can wait. A long GRO packet that ends within a message
 * was cut by the size limit of GSO, so the next one is right behind it.
 */
static bool gpe_ack_held(const struct gpe_stream *s,
			 const struct gpe_pkt_data *d,
			 const struct gpe_ev_packet *ev)
{
	return s->unacked >= GPE_ACK_EVERY && s->unacked < GPE_ACK_HELD &&
	       d->item[d->n - 1].idx + ev->taken + 1 <
		       d->item[d->n - 1].n_frags &&
	       ev->off + ev->taken * ev->len >= GPE_ACK_EVERY * ev->len &&
	       s->top == s->cum && !d->ack_now;
}

/* Schedule an immediate or a delayed ACK for the items received. */
static void gpe_ack_schedule(struct gpe_ctx *ctx, struct gpe_region *rgn,
			     struct gpe_stream *s)
{
	u64 old = rgn->ack_at;

	gpe_set_add(&rgn->ack_streams, s->rank);
	if (gpe_nack_due(ctx, rgn, s) || s->unacked >= GPE_ACK_EVERY)
		s->ack_due = true;
	if (s->ack_due && !s->ack_held) {
		gpe_region_schedule(ctx, rgn);
		return;
	}
	if (s->unacked || s->top > s->cum)
		rgn->ack_at = min(rgn->ack_at, ctx->now + GPE_ACK_DELAY_NS);
	if (rgn->ack_at != old || s->top > s->cum)
		gpe_region_rearm(ctx, rgn);
}

/*
 * Queue complete unordered (GPE_NONE) messages for dispatch even though earlier
 * items are missing. They have no ordering constraint, so this avoids
 * head-of-line blocking.
 */
static void gpe_rx_early(struct gpe_region *rgn, struct gpe_stream *s,
			 const struct gpe_pkt_data *d)
{
	u32 i;

	for (i = 0; i < d->n; i++) {
		struct gpe_msg *msg;

		if (d->base + i <= s->cum)
			continue;
		/* Trust the stored message: the item may contradict it. */
		msg = gpe_msg_at(s, d->base + i);
		if (msg && msg->type == GPE_IT_DATA && msg->level == GPE_NONE &&
		    msg->n_received == msg->n_frags && !msg->dispatched &&
		    list_empty(&msg->q))
			list_add_tail(&msg->q, &rgn->early);
	}
}

void gpe_region_rx_data(struct gpe_ctx *ctx, struct gpe_pkt *pkt,
			struct gpe_ev_packet *ev)
{
	struct gpe_pkt_data *d = &pkt->data;
	struct gpe_region *rgn;
	struct gpe_stream *s;
	u32 rank = pkt->rank, i;
	bool run;

	rgn = gpe_rx_region(ctx, pkt, &d->region, d->repair);
	if (!rgn)
		return;
	s = gpe_rx_stream(rgn, d->origin, rank, d->by_tree, d->repair);
	if (!s) {
		gpe_count(ctx, GPE_CNT_DROP_REGION);
		return;
	}
	if (d->by_tree && !gpe_mcast_rx(ctx, s, pkt))
		return;
	/* The numbers that follow the highest one so far cannot be replays. */
	run = ev->following && d->n == 1 && !d->repair && s->cut == U64_MAX &&
	      pkt->fresh && pkt->number <= U64_MAX - ev->following;
	if (run && d->item[0].n_frags == 1 && d->base == s->cum + 1 &&
	    gpe_msg_last(s))
		ev->taken = gpe_wire_decode_run(d, ev, gpe_msg_last(s));
	for (i = 0; i < d->n; i++) {
		u64 seq = d->base + i;

		if ((seq > s->cut &&
		     !gpe_cut_find_early(ctx, rgn, d->origin, seq)) ||
		    (d->repair && s->cut == U64_MAX)) {
			gpe_count(ctx, GPE_CNT_DROP_WEDGED);
			break;
		}
		gpe_rx_item(ctx, s, seq, &d->item[i], pkt->buf);
	}
	if (run && d->item[0].n_frags > 1)
		ev->taken = gpe_rx_run(ctx, rgn, s, pkt, ev);
	/* The items may have closed a gap. */
	if (s->top > s->cum)
		gpe_stream_advance(s);
	gpe_set_add(&rgn->ready, d->origin);
	gpe_region_set_pending(ctx, rgn, GPE_PENDING_ITEMS);
	if (d->repair) {
		if (s->cum >= s->cut)
			ctx->pending |= GPE_PENDING_CUT;
		return;
	}
	if (!pkt->mcast)
		ctx->pace[rank].rx_bytes += (1 + ev->taken) * pkt->len;
	s->ack_due |= d->ack_now;
	s->ack_held = gpe_ack_held(s, d, ev);
	/* A large message may have filled the sender's buffer. */
	if (d->item[0].total > GPE_ACK_LARGE &&
	    d->item[0].idx + ev->taken + 1 == d->item[0].n_frags)
		s->ack_due = true;
	if (!gpe_item_is_ctl(d->item[d->n - 1].type))
		rgn->cork.burst = 0;
	if (s->nacks && s->unacked) {
		/* A new item ends the backoff. */
		if (s->nacks > GPE_NACKS_PROMPT)
			s->nack_at = ctx->now + GPE_NACK_GAP_NS;
		s->nacks = 0;
	}
	if (s->top > s->cum && !rgn->dir)
		gpe_rx_early(rgn, s, d);
	gpe_rx_stable(ctx, rgn, s, d->stable);
	if (rgn->tree.depth > 1)
		gpe_tree_rx(ctx, rgn, s, d->by_tree, d->ack_now, false);
	gpe_ack_schedule(ctx, rgn, s);
}

void gpe_region_rx_status(struct gpe_ctx *ctx, struct gpe_pkt *pkt)
{
	struct gpe_region *rgn;
	struct gpe_stream *s;
	u32 rank = pkt->rank, origin;
	bool busy;

	rgn = gpe_rx_region(ctx, pkt, &pkt->ack.region, false);
	if (!rgn)
		return;
	origin = pkt->ack.by_tree ? pkt->ack.origin : rank;
	s = gpe_rx_stream(rgn, origin, rank, pkt->ack.by_tree, false);
	if (!s) {
		gpe_count(ctx, GPE_CNT_DROP_REGION);
		return;
	}
	if (pkt->ack.cum > s->cum + GPE_WINDOW_RX) {
		gpe_count(ctx, GPE_CNT_DROP_WINDOW);
		return;
	}
	s->top = max(s->top, pkt->ack.cum);
	busy = pkt->ack.stable == s->top && s->top == s->cum &&
	       s->top > s->stable + 1 && !pkt->ack.by_tree &&
	       gpe_msg_last(s) && gpe_msg_last(s)->urgent;
	gpe_rx_stable(ctx, rgn, s, pkt->ack.stable);
	if (pkt->ack.held && pkt->ack.held >= s->held) {
		s->held = pkt->ack.held;
		s->held_without = pkt->ack.held_without;
		gpe_region_set_pending(ctx, rgn, GPE_PENDING_STABLE);
	}
	if (rgn->tree.depth > 1)
		gpe_tree_rx(ctx, rgn, s, pkt->ack.by_tree, false, true);
	/* The ACK of the next DATA confirms the mark, or the sender repeats it. */
	if (busy)
		return;
	s->ack_held = false;
	gpe_region_quickack(ctx, rgn, s);
}

void gpe_region_rx_repair(struct gpe_ctx *ctx, struct gpe_pkt *pkt)
{
	struct gpe_pkt_repair *r = &pkt->repair;
	struct gpe_region *rgn;
	struct gpe_stream *s;

	rgn = gpe_rx_region(ctx, pkt, &r->region, true);
	if (!rgn || !gpe_stream_get(rgn, pkt->rank))
		return;
	if (!gpe_set_has(rgn->mask, r->origin)) {
		gpe_count(ctx, GPE_CNT_DROP_REGION);
		return;
	}
	s = gpe_stream(rgn, r->origin);
	if (!gpe_msg_at(s, r->from))
		r->to = min(r->to, s->cum);
	if (r->from <= r->to && r->to - r->from < GPE_WINDOW_RX) {
		gpe_rtx_add(rgn, pkt->rank, r->from, r->to, r->origin);
		gpe_region_schedule(ctx, rgn);
	}
}
