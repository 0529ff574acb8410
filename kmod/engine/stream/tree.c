// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The tree of a region; see "Rules of the tree" in kmod/docs/protocol.rst.
 * Parents forward items, serve NACKs and aggregate ACKs, as in RMTP (Paul et
 * al., IEEE JSAC 1997). They have no timers: only the sender polls, and sends to
 * all nodes directly when the tree stalls.
 *
 * The sequencer has index 0, and the other nodes follow by rank. A sender sends
 * to the indices up to GPE_FANOUT, and to its own children.
 * IP multicast is a shortcut for new items only; see "Rules of IP multicast".
 */
#include "stream/tree.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "stream/congestion.h"
#include "stream/retransmit.h"

/* A stalled stream falls back after the detection time divided by this. */
#define GPE_TREE_STALL_SHARE 8

static u32 gpe_tree_index(const struct gpe_region *rgn, u32 rank)
{
	if (rank == rgn->sequencer)
		return 0;
	return gpe_set_index(rgn->mask, rank) + (rank < rgn->sequencer);
}

/* Return true if the further hops cost little time. */
static bool gpe_tree_is_fast(const struct gpe_ctx *ctx,
			     const struct gpe_region *rgn)
{
	return gpe_ranks_rtt(&ctx->ep, rgn->mask) <=
	       ctx->cfg.detect_ns / GPE_QUEUE_SHARE;
}

/* Allocate the streams of @ranks. Return false if out of memory. */
static bool gpe_streams_get(struct gpe_region *rgn, struct gpe_set ranks)
{
	u32 rank;

	gpe_set_for_each(rank, ranks)
		if (!gpe_stream_get(rgn, rank))
			return false;
	return true;
}

bool gpe_tree_init(const struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	u32 self = gpe_tree_index(rgn, rgn->self), rank, i;
	struct gpe_tree *t = &rgn->tree;

	t->parent = GPE_NO_RANK;
	gpe_set_for_each(rank, gpe_others(rgn)) {
		i = gpe_tree_index(rgn, rank);
		if (i <= GPE_FANOUT)
			gpe_set_add(&t->first_hop, rank);
		else if ((i - 1) / GPE_FANOUT == self)
			gpe_set_add(&t->children, rank);
		if (self > GPE_FANOUT && (self - 1) / GPE_FANOUT == i)
			t->parent = rank;
	}
	t->first_hop = gpe_set_or(t->first_hop, t->children);
	for (t->depth = 1, i = rgn->n - 1; i > GPE_FANOUT; t->depth++)
		i = (i - 1) / GPE_FANOUT;
	t->forwards = !gpe_set_empty(t->children);
	rgn->own = gpe_stream_get(rgn, rgn->self);
	if (!rgn->own)
		return false;
	rgn->own->by_tree = t->depth > 1 && gpe_tree_is_fast(ctx, rgn);
	rgn->receivers = rgn->own->by_tree ? t->first_hop : gpe_others(rgn);
	return gpe_streams_get(rgn, rgn->receivers);
}

void gpe_tree_rx(struct gpe_ctx *ctx, struct gpe_region *rgn,
		 struct gpe_stream *s, bool by_tree, bool ack_now, bool poll)
{
	struct gpe_forward *f;

	s->by_tree = by_tree;
	/* The tree may have stalled because IP multicast has failed. */
	if (!by_tree)
		s->mcast_score = 0;
	if (!rgn->tree.forwards)
		return;
	f = gpe_forward_of(s);
	if (!by_tree)
		f->listeners = (struct gpe_listeners){};
	f->next = max(f->next, (by_tree ? s->stable : s->cum) + 1);
	f->ack_now |= by_tree && ack_now;
	f->poll |= by_tree && poll;
	if (f->next > s->cum && !f->poll)
		return;
	gpe_set_add(&rgn->tree.due, s->rank);
	gpe_region_schedule(ctx, rgn);
}

struct gpe_set gpe_tree_position(struct gpe_region *rgn, struct gpe_stream *s,
				 struct gpe_position *pos)
{
	const struct gpe_position *child = gpe_forward_of(s)->child;
	struct gpe_set behind = GPE_SET_NONE;
	u32 rank;

	gpe_set_for_each(rank, rgn->tree.children) {
		u64 cum = max(child->cum, s->stable), stable = child->stable;

		child++;
		if (rank == s->rank || (cum >= s->cum && stable >= s->stable))
			continue;
		gpe_set_add(&behind, rank);
		pos->cum = min(pos->cum, cum);
		pos->stable = min(pos->stable, stable);
	}
	return behind;
}

/* Queue the NACKed items that were forwarded. The child spaces its NACKs. */
static void gpe_tree_rx_nacks(struct gpe_ctx *ctx, struct gpe_region *rgn,
			      u32 rank, struct gpe_stream *s,
			      const struct gpe_pkt_ack *ack)
{
	u64 next = gpe_forward_of(s)->next, quota = GPE_CWND_LOSS_MIN;
	u32 i;

	for (i = 0; i < ack->n && quota; i++) {
		u64 from = max(ack->nack[i].from, s->stable + 1), n;

		if (from >= next || from > ack->nack[i].to)
			continue;
		n = min(quota, min(ack->nack[i].to, next - 1) - from + 1);
		gpe_rtx_add(rgn, rank, from, from + n - 1, s->rank);
		gpe_region_schedule(ctx, rgn);
		quota -= n;
	}
}

void gpe_tree_rx_ack(struct gpe_ctx *ctx, struct gpe_region *rgn, u32 rank,
		     const struct gpe_pkt_ack *ack)
{
	struct gpe_position *child, pos;
	struct gpe_forward *f;
	struct gpe_stream *s;
	bool complete;

	if (!gpe_set_has(rgn->tree.children, rank) || ack->origin == rank ||
	    !gpe_set_has(rgn->mask, ack->origin) ||
	    !gpe_stream_get(rgn, ack->origin)) {
		gpe_count(ctx, GPE_CNT_DROP_REGION);
		return;
	}
	s = gpe_stream(rgn, ack->origin);
	f = gpe_forward_of(s);
	gpe_mcast_rx_ack(&f->listeners, rank, ack);
	child = &f->child[gpe_set_index(rgn->tree.children, rank)];
	child->cum = max(child->cum, ack->cum);
	child->stable = max(child->stable, ack->stable);
	if (!s->by_tree)
		return;
	gpe_tree_rx_nacks(ctx, rgn, rank, s, ack);
	pos = (struct gpe_position){ s->cum, s->stable };
	complete = gpe_set_empty(gpe_tree_position(rgn, s, &pos));
	if (pos.cum > f->acked.cum ||
	    (complete && pos.stable > f->acked.stable))
		gpe_region_quickack(ctx, rgn, s);
}

/*
 * Change the receivers of this node's stream. An ACK through the tree speaks for
 * a subtree, so what a node has acknowledged directly must not carry over.
 */
static void gpe_tree_switch(struct gpe_ctx *ctx, struct gpe_region *rgn,
			    bool by_tree)
{
	u32 rank;

	rgn->own->by_tree = by_tree;
	rgn->receivers = by_tree ? rgn->tree.first_hop : gpe_others(rgn);
	gpe_set_for_each(rank, rgn->receivers) {
		struct gpe_peerack *pa = gpe_ack_of(rgn, rank);

		pa->cum = rgn->own->stable;
		pa->stable = 0;
		pa->progress_ns = ctx->now;
	}
	rgn->tree.listeners = (struct gpe_listeners){};
	rgn->tree.mcast_end = 0;
	rgn->tree.since_ns = ctx->now;
	rgn->status_to = rgn->receivers;
	gpe_region_schedule(ctx, rgn);
}

void gpe_tree_timeout(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	u64 wait = 2 * gpe_rto_base(rgn);

	/* Only direct ACKs show that safe messages wait for a client's node. */
	if (gpe_set_empty(rgn->optional))
		wait = max(2 * wait, ctx->cfg.detect_ns / GPE_TREE_STALL_SHARE);
	if (ctx->now < max(rgn->tree.since_ns, rgn->rtx.busy_ns) + wait ||
	    !gpe_streams_get(rgn, rgn->mask))
		return;
	gpe_count(ctx, GPE_CNT_TREE_FALLBACKS);
	gpe_tree_switch(ctx, rgn, false);
	rgn->rtx.rto_ns = gpe_rto_base(rgn);
}

void gpe_tree_progress(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	if (!rgn->own->by_tree &&
	    ctx->now < rgn->tree.since_ns + 2 * ctx->cfg.detect_ns)
		return;
	rgn->tree.since_ns = ctx->now;
	if (!rgn->own->by_tree && gpe_set_empty(rgn->own->held_without) &&
	    gpe_tree_is_fast(ctx, rgn))
		gpe_tree_switch(ctx, rgn, true);
}

/* ---- IP multicast ---- */

#define GPE_MCAST_TRIAL_NS (1000 * GPE_MS)
/* A multicast adds 1 to gpe_stream.mcast_score, and a retransmission costs this. */
#define GPE_MCAST_COST 8
#define GPE_MCAST_SCORE_INIT (4 * GPE_MCAST_COST)
#define GPE_MCAST_SCORE_MAX (16 * GPE_MCAST_COST)

bool gpe_mcast_use(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_tree *t = &rgn->tree;

	/* A node outside the region could not slow the stream down. */
	if (!ctx->n_discovering || rgn->n < ctx->ep.n)
		return false;
	if (!gpe_set_empty(t->listeners.subtrees))
		return true;
	/* Rate limits do not apply to multicast. */
	if (ctx->now >= t->trial_at &&
	    !gpe_set_intersects(rgn->receivers, ctx->paced)) {
		t->trial_at = ctx->now + GPE_MCAST_TRIAL_NS;
		t->trial_seq = rgn->tx_next;
	}
	/* Parents stop forwarding before the sender learns of the listeners. */
	return rgn->own->stable < t->trial_seq;
}

void gpe_mcast_rx_ack(struct gpe_listeners *l, u32 rank,
		      const struct gpe_pkt_ack *ack)
{
	gpe_set_del(&l->nodes, rank);
	gpe_set_del(&l->subtrees, rank);
	if (ack->listener)
		gpe_set_add(&l->nodes, rank);
	if (ack->listeners)
		gpe_set_add(&l->subtrees, rank);
}

bool gpe_mcast_rx(struct gpe_ctx *ctx, struct gpe_stream *s,
		  const struct gpe_pkt *pkt)
{
	u64 seq = pkt->data.base;

	if (pkt->mcast) {
		u32 score = s->mcast_score + 1;

		/* It was not lost, but overtaken by a repair (compare RFC 3708). */
		if (seq <= s->mcast_repaired) {
			s->mcast_holddown = 0;
			score += GPE_MCAST_COST;
		}
		if (!s->mcast_score) {
			score = GPE_MCAST_SCORE_INIT;
			s->mcast_first = max(s->mcast_first, seq);
		}
		if (ctx->now < s->mcast_holddown)
			return false;
		s->mcast_score = min_t(u32, score, GPE_MCAST_SCORE_MAX);
		gpe_count(ctx, GPE_CNT_RX_IP_MULTICAST);
		return true;
	}
	/* Only a datagram that fills a gap in the multicasts shows a loss. */
	if (!s->mcast_score || seq <= max(s->cum, s->mcast_first) ||
	    seq > s->top)
		return true;
	s->mcast_repaired = max(s->mcast_repaired, seq);
	s->mcast_score -= min_t(u8, s->mcast_score, GPE_MCAST_COST);
	if (!s->mcast_score) {
		s->mcast_holddown = ctx->now + 2 * ctx->cfg.detect_ns;
		gpe_count(ctx, GPE_CNT_IP_MULTICAST_LOST);
	}
	return true;
}
