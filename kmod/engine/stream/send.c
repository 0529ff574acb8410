// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Transmit path of streams: sequencing, corking, DATA, ACK and STATUS. */
#include "stream/send.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "stream/cut.h"
#include "stream/pace.h"
#include "stream/retransmit.h"
#include "stream/region.h"
#include "stream/store.h"
#include "stream/tree.h"

/*
 * Update the burst estimate that gpe_tx_cork() uses. A pause does not end a
 * burst but lowers the estimate by one per GPE_BURST_NS. Otherwise a sender
 * that is descheduled while its last batch is delivered, as on a machine with
 * few CPUs, would start each batch with GPE_BURST single-message datagrams.
 */
static void gpe_tx_update_burst(struct gpe_ctx *ctx, struct gpe_region *rgn,
				const struct gpe_msg *msg)
{
	u64 pause;

	if (gpe_item_is_ctl(msg->type)) {
		rgn->cork.push_seq = gpe_msg_last_seq(msg);
		return;
	}
	if (rgn->cork.expires != U64_MAX)
		rgn->cork.futile = false;
	pause = ctx->now - rgn->cork.last_ns;
	/* More chunks will follow, or else the END that uncorks the stream. */
	if (msg->type == GPE_IT_CHUNK)
		rgn->cork.burst = GPE_BURST;
	else if (pause >= GPE_BURST_NS)
		rgn->cork.burst -= min_t(u64, rgn->cork.burst,
					 div_u64(pause, GPE_BURST_NS));
	else if (rgn->cork.holdoff && pause >= GPE_CORK_NS / 2)
		rgn->cork.holdoff--;
	else if (rgn->cork.burst < 2 * GPE_BURST)
		rgn->cork.burst++;
	rgn->cork.last_ns = ctx->now;
}

/*
 * Return true if new messages should be delayed so that several share a
 * datagram. They are delayed (corked) in a burst, which is too fast to be
 * request-response traffic, and when enough items are in flight to trigger an
 * immediate ACK, which then uncorks the stream (compare Nagle's algorithm, RFC
 * 896). They are also corked if their sender has announced more.
 *
 * A control item uncorks the stream, since views and ordering wait for it.
 * Large messages are corked too, so that their datagrams can share a GSO
 * packet.
 */
static inline bool gpe_tx_cork(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_stream *own = rgn->own;

	if (rgn->cork.push_seq < rgn->tx_next && rgn->tx_next <= own->top &&
	    (rgn->cork.burst >= GPE_BURST || rgn->cork.more_seq == own->top ||
	     rgn->tx_next > own->stable + GPE_ACK_EVERY) &&
	    own->top - rgn->tx_next + 1 < GPE_CORK_ITEMS) {
		if (rgn->cork.expires == U64_MAX) {
			rgn->cork.expires = ctx->now + GPE_CORK_NS;
			gpe_region_rearm(ctx, rgn);
		}
		return true;
	}
	rgn->cork.expires = U64_MAX;
	return false;
}

/*
 * Each announcement restarts the timer, so only messages that came with one may be
 * waiting. Otherwise one socket could prolong the delay of another.
 */
void gpe_tx_more(struct gpe_ctx *ctx, struct gpe_region *rgn, u32 n_frags)
{
	u64 top = rgn->own->top;

	if (rgn->n == 1 || (rgn->tx_next <= top && rgn->cork.more_seq != top))
		return;
	rgn->cork.more_seq = top + n_frags;
	rgn->cork.expires = ctx->now + GPE_CORK_NS;
	gpe_region_rearm(ctx, rgn);
}

void gpe_tx_single(struct gpe_region *rgn, u32 n_frags)
{
	rgn->cork.push_seq = rgn->own->top + n_frags;
	rgn->cork.burst -= min(rgn->cork.burst, 2U);
}

void gpe_region_append(struct gpe_ctx *ctx, struct gpe_region *rgn,
		       struct gpe_msg *msg)
{
	struct gpe_stream *s = rgn->own;

	/* The first message without an announcement ends the batch. */
	if (rgn->cork.more_seq == s->top)
		rgn->cork.push_seq = s->top + msg->n_frags;
	if (msg->n_frags > 1)
		gpe_wire_fragment(msg);
	msg->rank = ctx->ep.self;
	msg->epoch = ctx->ep.epoch;
	msg->first_seq = s->top + 1;
	msg->n_received = msg->n_frags;
	s->top += msg->n_frags;
	s->cum = s->top;
	if (gpe_item_is_ctl(msg->type))
		rgn->inflight_ctl++;
	else if (msg->type == GPE_IT_CHUNK)
		rgn->inflight_chunk += msg->n_frags;
	else
		rgn->inflight_data += msg->n_frags;
	gpe_tx_update_burst(ctx, rgn, msg);
	gpe_msg_insert(s, gpe_msg_last(s), msg);
	gpe_set_add(&rgn->ready, ctx->ep.self);
	gpe_region_set_pending(ctx, rgn, GPE_PENDING_ITEMS);
	if (rgn->n == 1) {
		s->stable = s->top;
		rgn->tx_next = s->top + 1;
		return;
	}
	/* A corked message is sent with later ones, or by the region's timer. */
	if (!gpe_tx_cork(ctx, rgn))
		gpe_region_schedule(ctx, rgn);
}

bool gpe_region_write(struct gpe_ctx *ctx, struct gpe_region *rgn, u8 type,
		      const void *content, u32 len)
{
	struct gpe_msg *msg = NULL;

	if (rgn && gpe_region_has_window(rgn, true))
		msg = gpe_msg_new(ctx, type);
	if (!msg)
		return false;
	memcpy(msg->inl, content, len);
	msg->inl_len = len;
	gpe_region_append(ctx, rgn, msg);
	return true;
}

/* Return true if a datagram of @s that ends in @msg, before item @next, needs a prompt ACK. */
static bool gpe_tx_ack_now(struct gpe_region *rgn, const struct gpe_stream *s,
			   const struct gpe_msg *msg, u64 next)
{
	if (s != rgn->own)
		return gpe_forward_of(s)->ack_now && next > s->cum;
	/* A small window never reaches the receiver's threshold for an ACK. */
	return next > s->stable + rgn->cc.cwnd &&
	       rgn->cc.cwnd < (msg && next <= gpe_msg_last_seq(msg) ?
				       GPE_ACK_HELD :
				       GPE_ACK_EVERY);
}

/* Count @n items of @s that were sent from the position @from. */
static void gpe_tx_count(struct gpe_ctx *ctx, struct gpe_region *rgn,
			 struct gpe_stream *s, const u64 *from, u32 n)
{
	/* Callers pass these positions for new items only. */
	bool fresh = from == &rgn->tx_next || from == &rgn->tree.mcast_next ||
		     (rgn->tree.forwards && from == &gpe_forward_of(s)->next);

	ctx->counters[fresh ? GPE_CNT_TX_ITEMS : GPE_CNT_TX_RETRANSMITS] += n;
}

/*
 * Send one datagram to @dests with as many items of the stream of @origin as
 * fit, from *@from to at most @to, and advance *@from. Skip items that this
 * node lacks: a peer may request more than it holds. Return the length of the
 * datagram, or -ENOSPC if the output is full. If it has only a fragment, and
 * several more follow, set *@run to their message.
 */
static int gpe_tx_items(struct gpe_ctx *ctx, struct gpe_region *rgn, u32 origin,
			u64 *from, u64 to, struct gpe_dests dests, u64 dst_inc,
			bool repair, struct gpe_msg **run)
{
	u32 len, n = 0, body, bytes = 0, pad = 0;
	u32 max = ctx->frag_len + GPE_FRAG_HDR;
	struct gpe_stream *s = gpe_stream(rgn, origin);
	u64 base = *from;
	u8 *p = gpe_send_begin(ctx, dests, GPE_HDR_MAX);
	struct gpe_msg *msg = NULL, *prev;

	if (!p)
		return -ENOSPC;
	body = gpe_wire_open(ctx, p, GPE_PK_DATA, dst_inc);
	len = body + gpe_wire_body_len(rgn->mask, rgn->tag);
	while (*from <= to && n < GPE_ITEMS_MAX) {
		struct gpe_seg seg = { NULL, 0, 0 };
		u32 idx, item;
		bool shorten;

		prev = msg;
		msg = gpe_msg_follow(s, msg, *from);
		idx = msg ? *from - msg->first_seq : 0;
		if (!msg || (!gpe_item_is_ctl(msg->type) &&
			     !gpe_msg_frag(msg, idx, &seg))) {
			if (n)
				break;
			base = ++*from;
			continue;
		}
		/* The usual end of a datagram; spare the work on the header. */
		if (n && len + bytes + seg.len > max)
			break;
		shorten = n && gpe_wire_can_shorten(msg, prev);
		item = !shorten ? gpe_wire_item_len(msg, idx) : GPE_LEN(short);
		if (len + item > GPE_HDR_MAX ||
		    (n && len + bytes + item + seg.len > max))
			break;
		len += shorten ? gpe_wire_short(p + len, msg, prev) :
				 gpe_wire_item(p + len, msg, idx);
		gpe_send_seg(ctx, &seg);
		bytes += seg.len;
		pad = n ? 0 :
			  gpe_wire_pad(idx, msg->n_frags, msg->frag_len,
				       msg->len + msg->shift);
		n++;
		++*from;
	}
	if (pad)
		gpe_send_pad(ctx, pad);
	gpe_wire_body(p + body, rgn->mask, base, s->stable, origin, rgn->tag,
		      repair, n);
	if (!repair && (s->by_tree || s != rgn->own))
		gpe_wire_by_tree(p + body, 0);
	if (!repair && gpe_tx_ack_now(rgn, s, msg, *from))
		gpe_wire_ack_now(p + body);
	if (from == &rgn->tree.mcast_next) {
		((struct gpe_w_clear *)p)->flags = GPE_CLEAR_MCAST;
		ctx->out->act[ctx->out->n - 1].send.mcast = true;
		gpe_count(ctx, GPE_CNT_TX_IP_MULTICAST);
		gpe_count(ctx, GPE_CNT_TX_PACKETS);
	}
	gpe_wire_close(p, len);
	gpe_send_end(ctx, n ? len : 0);
	gpe_tx_count(ctx, rgn, s, from, n);
	if (n == 1 && msg && msg->first_seq < *from &&
	    *from < gpe_msg_last_seq(msg))
		*run = msg;
	return n ? len + bytes + pad : 0;
}

/*
 * The last datagram had only a fragment of @msg. Send the next ones, from *@from to at
 * most @to, with headers derived from it. Two are left to gpe_tx_items(): the last
 * fragment may share its datagram, and item @to may ask for an ACK. Return the bytes
 * sent.
 */
static u32 gpe_tx_run(struct gpe_ctx *ctx, struct gpe_region *rgn,
		      const struct gpe_msg *msg, u64 *from, u64 to)
{
	const struct gpe_act_send *prev = &ctx->out->act[ctx->out->n - 1].send;
	u32 idx = *from - msg->first_seq, len = 0, n, max;
	const u8 *hdr = prev->hdr;
	struct gpe_seg seg;
	u8 *p;

	if (msg->n_received < msg->n_frags || *from > to)
		return 0;
	max = min_t(u64, msg->n_frags - 1 - idx, to - *from);
	gpe_msg_frag(msg, idx, &seg);
	for (n = 0; n < max; n++, seg.off += seg.len, hdr = p) {
		p = gpe_send_begin(ctx, prev->to, GPE_RUN_HDR_MAX);
		if (!p)
			break;
		if (n)
			gpe_wire_advance(memcpy(p, hdr, len), len);
		else
			len = gpe_wire_continue(
				p, hdr, gpe_wire_body_len(rgn->mask, rgn->tag),
				msg, idx);
		gpe_send_seg(ctx, &seg);
		gpe_send_end(ctx, len);
	}
	ctx->tx_number += n;
	gpe_tx_count(ctx, rgn, gpe_stream(rgn, msg->rank), from, n);
	*from += n;
	return n * (len + seg.len);
}

/* Like gpe_tx_items(), but send to @ranks all datagrams that pacing allows now. */
static bool gpe_tx_range(struct gpe_ctx *ctx, struct gpe_region *rgn,
			 u32 origin, u64 *from, u64 to, struct gpe_set ranks,
			 bool repair)
{
	bool paced = !repair && gpe_set_intersects(ranks, ctx->paced);
	u64 dst_inc = gpe_set_count(ranks) == 1 ?
			      ctx->ep.nodes[gpe_set_first(ranks)].inc :
			      0;
	struct gpe_dests dests = {};
	u32 bytes = 0;
	int len = 0;

	while (*from <= to && len >= 0) {
		struct gpe_msg *run = NULL;

		if (paced && !gpe_pace_due(ctx, rgn->pace_at)) {
			rgn->resume_at = rgn->pace_at;
			gpe_region_rearm(ctx, rgn);
			break;
		}
		/* Only now: hundreds of streams may be waiting for pacing. */
		if (!dests.path)
			dests = gpe_dests_of(ctx, ranks);
		if (paced)
			gpe_pace_poll(ctx, gpe_set_and(ranks, ctx->paced),
				      origin != rgn->self ||
					      rgn->tx_next < rgn->own->top,
				      false);
		len = gpe_tx_items(ctx, rgn, origin, from, to, dests, dst_inc,
				   repair, &run);
		if (len > 0 && paced)
			rgn->pace_at = gpe_pace_sent(ctx, ranks, len);
		else if (len > 0)
			bytes += len;
		if (run && !paced && dests.n && !ctx->n_detours)
			bytes += gpe_tx_run(ctx, rgn, run, from, to);
	}
	if (bytes && gpe_set_intersects(ranks, ctx->measured))
		gpe_pace_sent(ctx, ranks, bytes);
	return len >= 0;
}

/* Send new items up to @to to those of @ranks that need them, and queue their multicast. */
static bool gpe_tx_with_mcast(struct gpe_ctx *ctx, struct gpe_region *rgn,
			      u64 to, struct gpe_set ranks)
{
	struct gpe_tree *t = &rgn->tree;
	bool done = true;

	if (t->mcast_next >= t->mcast_end)
		t->mcast_next = rgn->tx_next;
	ranks = gpe_set_minus(ranks, t->listeners.nodes);
	if (gpe_set_empty(ranks))
		rgn->tx_next = to + 1;
	else
		done = gpe_tx_range(ctx, rgn, rgn->self, &rgn->tx_next, to,
				    ranks, false);
	t->mcast_end = rgn->tx_next;
	return done;
}

/* Send new items, as far as the congestion window and pacing allow. */
static bool gpe_tx_new(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_stream *own = rgn->own;
	u64 first = rgn->tx_next, base = gpe_window_base(rgn), to;
	struct gpe_set ranks;
	bool done;

	if (gpe_tx_cork(ctx, rgn) || first > own->top ||
	    first > base + rgn->cc.cwnd)
		return true;
	/* The window does not protect a silent node. It will NACK these items. */
	ranks = gpe_set_minus(rgn->receivers, own->held_without);
	to = min(own->top, base + rgn->cc.cwnd);
	if (own->by_tree && gpe_mcast_use(ctx, rgn))
		done = gpe_tx_with_mcast(ctx, rgn, to, ranks);
	else
		done = gpe_tx_range(ctx, rgn, ctx->ep.self, &rgn->tx_next, to,
				    ranks, false);
	/* If the output is full, the next step sends the rest of the batch. */
	if (!done)
		rgn->cork.push_seq = own->top;
	/* No ACK will come, so let the timer advance the held mark. */
	if (gpe_set_empty(ranks))
		rgn->resume_at = ctx->now;
	if (rgn->tx_next == first)
		return done;
	/* Time an item until its slowest receiver has ACKed it. */
	if (!rgn->rtx.rtt_seq) {
		rgn->rtx.rtt_seq = first;
		rgn->rtx.rtt_sent = ctx->now;
		rgn->rtx.rtt_polled = false;
	}
	if (rgn->rtx.rto_at == U64_MAX)
		rgn->rtx.busy_ns = ctx->now;
	/* DATA carries the stable mark, so a timer for STATUS is obsolete. */
	if (rgn->rtx.rto_at == U64_MAX || base == first - 1) {
		rgn->rtx.rto_at = ctx->now + rgn->rtx.rto_ns;
		gpe_region_rearm(ctx, rgn);
	}
	return done;
}

/* Retransmit the items that @rank has requested, the oldest request first. */
static bool gpe_tx_retransmit(struct gpe_ctx *ctx, struct gpe_region *rgn,
			      u32 rank, bool closing)
{
	struct gpe_peerack *pa = gpe_ack_of(rgn, rank);

	/* A parent cannot tell whether the sender has a backlog, and assumes so. */
	if (!closing)
		gpe_pace_poll(ctx, gpe_set_of(rank),
			      rgn->tx_next <= rgn->own->top ||
				      pa->rtx[0].origin != rgn->self,
			      true);
	while (pa->n_rtx) {
		bool room;
		u64 from;

		/* Items may have arrived while the request waited for pacing. */
		if (!closing && pa->rtx[0].origin == rgn->self)
			pa->rtx[0].from = max(pa->rtx[0].from, pa->cum + 1);
		from = pa->rtx[0].from;
		room = gpe_tx_range(ctx, rgn, pa->rtx[0].origin,
				    &pa->rtx[0].from, pa->rtx[0].to,
				    gpe_set_of(rank), closing);
		GPE_TRACE(retransmit, ctx->cfg.id, ctx->ep.nodes[rank].id,
			  ctx->ep.nodes[pa->rtx[0].origin].id, from,
			  pa->rtx[0].from - from);
		if (!room)
			return false;
		if (pa->rtx[0].from <= pa->rtx[0].to)
			break;
		/* A retransmission that has waited needs its round trip too. */
		pa->rtx_at =
			max(pa->rtx_at, ctx->now + ctx->ep.nodes[rank].rtt_ns);
		memmove(pa->rtx, pa->rtx + 1, --pa->n_rtx * sizeof(pa->rtx[0]));
	}
	if (!pa->n_rtx)
		gpe_set_del(&rgn->rtx_to, rank);
	return true;
}

/*
 * Lower *@pos to the position of this node's subtree in @s, and tell in *@below whether
 * that has listeners. Return false if an ACK would say nothing new, and can wait.
 */
static bool gpe_tx_ack_subtree(struct gpe_region *rgn, struct gpe_stream *s,
			       struct gpe_position *pos, bool *below)
{
	struct gpe_forward *f = gpe_forward_of(s);

	*below = !gpe_set_empty(f->listeners.subtrees);
	if (!gpe_set_empty(gpe_tree_position(rgn, s, pos)) &&
	    pos->cum <= f->acked.cum)
		return false;
	f->acked = *pos;
	return true;
}

static bool gpe_tx_ack(struct gpe_ctx *ctx, struct gpe_region *rgn,
		       struct gpe_stream *s)
{
	struct gpe_position pos = { s->cum, s->stable };
	u32 n, i, len, body, to = gpe_tree_upstream(rgn, s);
	u8 *p = gpe_send_begin(ctx, gpe_dest_of(ctx, to), GPE_HDR_MAX);
	struct gpe_range r[GPE_NACKS_MAX];
	bool news = true, below = false;

	if (!p)
		return false;
	if (s->by_tree && rgn->tree.forwards)
		news = gpe_tx_ack_subtree(rgn, s, &pos, &below);
	n = gpe_nack_list(ctx, rgn, s->rank, r);
	gpe_region_rearm(ctx, rgn);
	body = gpe_wire_open(ctx, p, GPE_PK_ACK, ctx->ep.nodes[to].inc);
	len = body + gpe_wire_body(p + body, rgn->mask, pos.cum, pos.stable,
				   s->by_tree ? s->rank : n, rgn->tag, false,
				   0);
	if (s->by_tree) {
		gpe_wire_by_tree(p + body, n);
		gpe_wire_listeners(p + body, s->mcast_score, below);
	}
	for (i = 0; i < n; i++)
		len += gpe_wire_range(p + len, r[i].from, r[i].to);
	gpe_wire_close(p, len);
	gpe_send_end(ctx, news || n ? len : 0);
	s->ack_due = false;
	s->unacked = 0;
	if (s->top == s->cum)
		gpe_set_del(&rgn->ack_streams, s->rank);
	return true;
}

/* Tell the nodes in @to that the items of @s up to @last were sent to them. */
static bool gpe_tx_status(struct gpe_ctx *ctx, struct gpe_region *rgn,
			  const struct gpe_stream *s, u64 last,
			  struct gpe_set to)
{
	u32 body, len;
	u8 *p;

	if (gpe_set_empty(to))
		return true;
	p = gpe_send_begin(ctx, gpe_dests_of(ctx, to), GPE_HDR_MAX);
	if (!p)
		return false;
	body = gpe_wire_open(ctx, p, GPE_PK_STATUS, 0);
	len = body + gpe_wire_body(p + body, rgn->mask, last, s->stable,
				   s->by_tree ? s->rank : 0, rgn->tag, false,
				   0);
	if (s->by_tree)
		gpe_wire_by_tree(p + body, 0);
	else if (s->held)
		len += gpe_wire_held(p + len, s->held, s->held_without);
	gpe_wire_close(p, len);
	gpe_send_end(ctx, len);
	return true;
}

/* Forward the items of @s in sequence, and then its STATUS, to the children. */
static bool gpe_tx_forward(struct gpe_ctx *ctx, struct gpe_region *rgn,
			   struct gpe_stream *s)
{
	struct gpe_set to = gpe_tree_children(rgn, s);
	struct gpe_forward *f = gpe_forward_of(s);
	struct gpe_position pos = {};

	if (s->by_tree) {
		if (gpe_set_empty(to))
			f->next = s->cum + 1;
		else if (!gpe_tx_range(ctx, rgn, s->rank, &f->next, s->cum, to,
				       false))
			return false;
		if (f->poll && !gpe_tx_status(ctx, rgn, s, f->next - 1,
					      gpe_tree_position(rgn, s, &pos)))
			return false;
		f->poll = false;
		/* Pacing has set the timer. */
		if (f->next <= s->cum)
			return true;
	}
	f->ack_now = false;
	gpe_set_del(&rgn->tree.due, s->rank);
	return true;
}

/* Send the ACKs that are due, and then the own STATUS. */
static bool gpe_tx_control(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	u32 rank;

	gpe_set_for_each(rank, rgn->ack_streams)
		if (gpe_stream(rgn, rank)->ack_due &&
		    !gpe_stream(rgn, rank)->ack_held &&
		    !gpe_tx_ack(ctx, rgn, gpe_stream(rgn, rank)))
			return false;
	if (gpe_set_empty(rgn->status_to))
		return true;
	if (!gpe_tx_status(ctx, rgn, rgn->own, rgn->tx_next - 1,
			   rgn->status_to))
		return false;
	rgn->status_to = GPE_SET_NONE;
	return true;
}

/* Send all pending packets of @rgn; return false if the output is full. */
static bool gpe_region_tx(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	bool closing = ctx->state != GPE_ST_NORMAL;
	u32 rank;

	if (closing ? !gpe_cut_fetch(ctx, rgn) : !gpe_tx_control(ctx, rgn))
		return false;
	gpe_set_for_each(rank, rgn->rtx_to)
		if (!gpe_tx_retransmit(ctx, rgn, rank, closing))
			return false;
	if (closing || !gpe_tx_new(ctx, rgn))
		return closing;
	if (rgn->tree.mcast_next < rgn->tree.mcast_end &&
	    !gpe_tx_range(ctx, rgn, rgn->self, &rgn->tree.mcast_next,
			  rgn->tree.mcast_end - 1, GPE_SET_NONE, false))
		return false;
	/* Last, since only a forwarded stream has a fallback if pacing starves it. */
	gpe_set_for_each(rank, rgn->tree.due)
		if (!gpe_tx_forward(ctx, rgn, gpe_stream(rgn, rank)))
			return false;
	return true;
}

void gpe_region_output(struct gpe_ctx *ctx)
{
	struct gpe_region *rgn, *next;

	/* Send nothing while the epoch is still being opened. */
	if (ctx->state == GPE_ST_NORMAL && ctx->opening.active)
		return;
	list_for_each_entry_safe(rgn, next, &ctx->regions.work, work) {
		/* A region that fills the output must not starve the others. */
		if (!gpe_region_tx(ctx, rgn)) {
			list_move_tail(&rgn->work, &ctx->regions.work);
			return;
		}
		list_del_init(&rgn->work);
	}
}

void gpe_tx_cork_expired(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	const struct gpe_msg *last = gpe_msg_last(rgn->own);

	/*
	 * No message has followed the one that was corked. That can happen once
	 * to a busy sender, which also reads or is preempted, but not twice in a row.
	 */
	if (last && last->first_seq == rgn->tx_next &&
	    rgn->cork.more_seq != rgn->own->top) {
		if (rgn->cork.futile) {
			rgn->cork.burst = 0;
			rgn->cork.holdoff = GPE_CORK_HOLDOFF;
		}
		rgn->cork.futile = true;
	}
	gpe_tx_uncork(ctx, rgn);
}

void gpe_tx_uncork(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	rgn->cork.push_seq = rgn->own->top;
	rgn->cork.expires = U64_MAX;
	gpe_region_schedule(ctx, rgn);
}
