// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * ACK processing at the sender: stable mark (last item that all receivers
 * have), retransmission and delayed ACK timers, and detection of stalled
 * receivers.
 *
 * A region is a set of nodes, each of which has a stream of numbered items to
 * the others. Receivers keep items until they learn that these are stable, so
 * they acknowledge the stable mark too. A STATUS packet carries it, and polls
 * for an ACK. In a large region, ACKs are aggregated along a tree (tree.c).
 */
#include "stream/ack.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "stream/congestion.h"
#include "stream/retransmit.h"
#include "stream/receive.h"
#include "stream/region.h"
#include "stream/send.h"
#include "stream/store.h"
#include "stream/tree.h"

#define GPE_STALL_CHECK_NS (50 * GPE_MS)

/* Return true if @rank has not ACKed all sent items and the stable mark. */
static __always_inline bool gpe_lags(struct gpe_region *rgn, u32 rank)
{
	const struct gpe_peerack *pa = gpe_ack_of(rgn, rank);

	return pa->cum < rgn->tx_next - 1 || pa->stable < rgn->own->stable;
}

static bool gpe_any_lags(struct gpe_region *rgn)
{
	u32 rank;

	gpe_set_for_each(rank, rgn->receivers)
		if (gpe_lags(rgn, rank))
			return true;
	return false;
}

static struct gpe_set gpe_lagging(struct gpe_region *rgn)
{
	struct gpe_set lag = GPE_SET_NONE;
	u32 rank;

	gpe_set_for_each(rank, rgn->receivers)
		if (gpe_lags(rgn, rank))
			gpe_set_add(&lag, rank);
	return lag;
}

/* Advance the stable mark to the lowest cumulative ACK, and grow the cwnd. */
static void gpe_stable_update(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_stream *own = rgn->own;
	u64 stable = own->top;
	u32 rank;

	gpe_set_for_each(rank, rgn->receivers)
		stable = min(stable, gpe_ack_of(rgn, rank)->cum);
	if (stable <= own->stable)
		return;

	gpe_cc_acked(ctx, rgn, own->stable, stable);
	own->stable = stable;
	if (gpe_region_is_large(rgn))
		gpe_tree_progress(ctx, rgn);

	/* Free the stable items, and send those that have waited for this ACK. */
	gpe_stream_trim(ctx, rgn, own);
	gpe_region_set_pending(ctx, rgn,
			       GPE_PENDING_STABLE | GPE_PENDING_WINDOW);
	if (rgn->tx_next <= own->top)
		gpe_tx_uncork(ctx, rgn);
}

/*
 * Report since when each lagging receiver has made no progress, at most once
 * per GPE_STALL_CHECK_NS. The failure detector then tests whether the path
 * carries data. A receiver that sends only NACKs is stalled, too.
 */
static void gpe_stall_check(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_set lagging;
	u32 rank;

	/* Through the tree, an ACK does not show which node is stalled. */
	if (ctx->now < rgn->rtx.stall_check_at || rgn->own->by_tree)
		return;
	rgn->rtx.stall_check_at = ctx->now + GPE_STALL_CHECK_NS;

	lagging = gpe_lagging(rgn);
	gpe_set_for_each(rank, gpe_others(rgn)) {
		struct gpe_epoch_node *enode = &ctx->ep.nodes[rank];
		struct gpe_peerack *pa = gpe_ack_of(rgn, rank);
		u64 since = max(pa->progress_ns, rgn->rtx.busy_ns);

		if (!gpe_set_has(lagging, rank)) {
			pa->progress_ns = ctx->now;
			continue;
		}

		/* Of several regions, the longest stall counts. */
		if (!gpe_set_has(ctx->stalled, rank) ||
		    since < enode->stalled_ns)
			enode->stalled_ns = since;
	}

	ctx->stalled = gpe_set_or(ctx->stalled, lagging);
	ctx->pending |= GPE_PENDING_PATHS;
}

/* Update the retransmission timer after an ACK, which may have made @progress. */
static void gpe_rto_update(struct gpe_ctx *ctx, struct gpe_region *rgn,
			   bool progress)
{
	struct gpe_rtx_timer *timer = &rgn->rtx;

	if (!gpe_any_lags(rgn)) {
		timer->rto_at = U64_MAX;
		return;
	}

	/* All items are stable. Send that mark soon, unless DATA carries it. */
	if (rgn->own->stable == rgn->tx_next - 1) {
		timer->rto_at = min(timer->rto_at, ctx->now + GPE_ACK_DELAY_NS);
		return;
	}

	/* Duplicate ACKs must not postpone tail loss recovery (RFC 6298, 5.3). */
	if (progress || timer->rto_at == U64_MAX)
		timer->rto_at = ctx->now + timer->rto_ns;
}

/* Handle a valid ACK of node @rank for this node's stream. */
static void gpe_ack_apply(struct gpe_ctx *ctx, struct gpe_region *rgn, u32 rank,
			  const struct gpe_pkt_ack *ack)
{
	struct gpe_peerack *pa = gpe_ack_of(rgn, rank);
	bool progress = ack->stable > pa->stable || ack->cum > pa->cum;

	if (ack->by_tree)
		gpe_mcast_rx_ack(&rgn->tree.listeners, rank, ack);

	if (progress)
		pa->progress_ns = ctx->now;
	pa->stable = max(pa->stable, ack->stable);
	if (!ack->undispatched)
		rgn->dispatched = max(rgn->dispatched, ack->cum);

	/* Newly acknowledged items also end the backoff. */
	if (ack->cum > pa->cum) {
		pa->cum = ack->cum;
		gpe_stable_update(ctx, rgn);
		rgn->rtx.rto_ns = gpe_rto_base(rgn);
	}

	gpe_rx_nacks(ctx, rgn, rank, ack);

	gpe_rto_update(ctx, rgn, progress);
	gpe_stall_check(ctx, rgn);
	gpe_region_rearm(ctx, rgn);
}

void gpe_region_rx_ack(struct gpe_ctx *ctx, struct gpe_pkt *pkt)
{
	struct gpe_pkt_ack *ack = &pkt->ack;
	struct gpe_region *rgn;
	u32 rank = pkt->rank;

	rgn = gpe_rx_region(ctx, pkt, &ack->region, false);
	if (!rgn || !gpe_stream_get(rgn, rank))
		return;

	/* A child acknowledges a stream that this node forwards. */
	if (ack->by_tree && ack->origin != rgn->self) {
		gpe_tree_rx_ack(ctx, rgn, rank, ack);
		return;
	}

	/* A direct ACK does not cover the node's subtree. */
	if (rgn->own->by_tree && !ack->by_tree)
		return;

	/* No node can have an item that was never sent. */
	if (ack->cum >= rgn->tx_next) {
		gpe_count(ctx, GPE_CNT_DROP_MALFORMED);
		return;
	}

	gpe_ack_apply(ctx, rgn, rank, ack);
}

/* On the delayed ACK timeout, schedule an ACK for each stream that needs one. */
static void gpe_ack_timer(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	u32 rank;

	rgn->ack_at = U64_MAX;
	gpe_set_for_each(rank, rgn->ack_streams) {
		struct gpe_stream *s = gpe_stream(rgn, rank);

		if (s->unacked || s->top > s->cum)
			s->ack_due = true;
		s->ack_held = false;
	}
	gpe_region_schedule(ctx, rgn);
}

void gpe_region_path_changed(struct gpe_ctx *ctx, struct gpe_set ranks)
{
	struct gpe_region *rgn;
	u32 rank;

	/* The rate limit was that of the previous path. */
	ctx->paced = gpe_set_minus(ctx->paced, ranks);

	list_for_each_entry(rgn, &ctx->regions.list, all) {
		bool idle = rgn->rtx.rto_at == U64_MAX;

		if (idle || !gpe_set_intersects(rgn->mask, ranks))
			continue;

		/* So was the backoff. End it, and let the timer expire now. */
		gpe_set_for_each(rank, gpe_set_and(rgn->receivers, ranks))
			gpe_ack_of(rgn, rank)->rtx_at = ctx->now;
		rgn->rtx.rto_ns = gpe_rto_base(rgn);
		rgn->rtx.rto_at = ctx->now;
		gpe_region_rearm(ctx, rgn);
	}
}

/*
 * Poll the @lagging receivers with STATUS, and restart the timer with exponential
 * backoff. The poll also reveals a tail loss, which no receiver can see by itself.
 */
static void gpe_rto_poll(struct gpe_ctx *ctx, struct gpe_region *rgn,
			 struct gpe_set lagging)
{
	struct gpe_rtx_timer *timer = &rgn->rtx;
	u64 max_rto;

	rgn->status_to = gpe_set_or(rgn->status_to, lagging);

	/*
	 * If the RTT exceeds the RTO, the stream never gets an RTT sample. Use
	 * the RTT that the failure detector has measured.
	 */
	timer->srtt_ns = max(timer->srtt_ns, gpe_ranks_rtt(&ctx->ep, lagging));

	max_rto = max_t(u64, GPE_RTO_MAX_NS, gpe_rto_base(rgn));
	timer->rto_at = ctx->now + timer->rto_ns;
	timer->rto_ns = min(2 * timer->rto_ns, max_rto);
}

static void gpe_rto_expired(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_set lagging = gpe_lagging(rgn);

	if (rgn->own->by_tree && !gpe_set_empty(lagging))
		gpe_tree_timeout(ctx, rgn);

	/* Only unacknowledged items are a sign of congestion, not a stable mark. */
	rgn->rtx.rto_at = U64_MAX;
	if (rgn->own->stable < rgn->tx_next - 1)
		gpe_cc_timeout(rgn);

	if (!gpe_set_empty(lagging))
		gpe_rto_poll(ctx, rgn, lagging);

	gpe_stall_check(ctx, rgn);
	gpe_region_schedule(ctx, rgn);
}

void gpe_region_timer(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	/* One timer serves all timeouts of the region. */
	if (ctx->now >= rgn->ack_at)
		gpe_ack_timer(ctx, rgn);
	if (ctx->now >= rgn->rtx.rto_at)
		gpe_rto_expired(ctx, rgn);
	if (ctx->now >= rgn->cork.expires)
		gpe_tx_cork_expired(ctx, rgn);
	if (ctx->now >= min(rgn->fetch.next_at, rgn->resume_at)) {
		rgn->resume_at = U64_MAX;
		gpe_region_schedule(ctx, rgn);
	}

	gpe_region_rearm(ctx, rgn);
}
