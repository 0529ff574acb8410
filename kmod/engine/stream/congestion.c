// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Congestion window and retransmission timeout of a stream; see the rule
 * "Congestion window" in kmod/docs/protocol.rst.
 *
 * The window keeps the queue at a bottleneck short, because heartbeats wait in
 * that queue too. So it reacts strongly to delay, as TCP Vegas does, and mildly
 * to loss, which is often random. pace.c deals with persistent heavy loss.
 *
 * The window counts items. A round trip lasts until the slowest receiver has
 * acknowledged. A poll is the request for an ACK that follows a timeout.
 */
#include "stream/congestion.h"
#include "base/epoch.h"
#include "base/ctx.h"
#include "stream/region.h"
#include "stream/tree.h"

/* Consecutive timeouts that count as persistent congestion (RFC 9002, 7.6). */
#define GPE_CC_TIMEOUTS 5
/* A queue of this share of the detection time resets the window. */
#define GPE_CC_RESET_SHARE 2
/* An RTT estimate is obsolete if it is this many times a new sample. */
#define GPE_CC_STALE_FACTOR 4
/* The window grows slowly for this time after a queue was seen. */
#define GPE_CC_SLOW_NS (10000 * GPE_MS)
/* A stream that has been idle for this time begins again with slow start. */
#define GPE_CC_IDLE_NS (2000 * GPE_MS)
/* A listener's count of loss events trails the highest by at most this. */
#define GPE_CC_LOSS_LAG 2

u64 gpe_rto_base(const struct gpe_region *rgn)
{
	const struct gpe_rtx_timer *t = &rgn->rtx;

	if (!t->srtt_ns)
		return GPE_RTO_INIT_NS;

	/* RFC 6298, plus the ACK delay as in RFC 9002, 6.2.1. */
	return max_t(u64, GPE_RTO_MIN_NS,
		     t->srtt_ns + max(4 * t->rttvar_ns, t->srtt_ns / 4) +
			     GPE_ACK_DELAY_NS);
}

/* Return true if @rtt shows a queue of over 1/@share of the detection time. */
static bool gpe_cc_queued(const struct gpe_ctx *ctx,
			  const struct gpe_region *rgn, u64 rtt, u32 share)
{
	u64 target = div_u64(ctx->cfg.detect_ns, share);

	if (rtt <= target)
		return false;
	return rtt > gpe_tree_min_rtt(ctx, rgn) + target;
}

bool gpe_rtt_obsolete(const struct gpe_ctx *ctx, u64 estimate, u64 rtt)
{
	return estimate > GPE_CC_STALE_FACTOR * rtt + ctx->cfg.heartbeat_ns;
}

/* The timed item has been acknowledged after @rtt. Update the RTT estimate. */
static void gpe_cc_rtt_sample(const struct gpe_ctx *ctx, struct gpe_region *rgn,
			      u64 rtt, bool queued)
{
	struct gpe_rtx_timer *t = &rgn->rtx;

	GPE_ASSERT(t->rtt_seq < rgn->tx_next);

	t->rtt_seq = 0;
	t->rtt_sent = ctx->now;

	/*
	 * After a poll, the sample counts only if it shows a queue. It may still
	 * contain the RTO itself, if a parent has repaired the item. Without the
	 * bounds, a series of such repairs would grow the RTO exponentially.
	 */
	if (t->rtt_polled) {
		if (!queued)
			return;
		rtt = min3(rtt, 2 * gpe_rto_base(rgn), ctx->cfg.detect_ns / 4);
	}

	/*
	 * The delay that the estimate stems from is over. An idle stream gets few
	 * samples, and would wait for seconds after each tail loss.
	 */
	if (gpe_rtt_obsolete(ctx, t->srtt_ns, rtt))
		t->srtt_ns = 0;

	gpe_rtt_smooth(&t->srtt_ns, &t->rttvar_ns, rtt);
}

void gpe_cc_restart(const struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	GPE_ASSERT(rgn->own->stable == rgn->tx_next - 1);

	if (ctx->now - rgn->rtx.rtt_sent < GPE_CC_IDLE_NS)
		return;

	/* The link may have become slower during the pause (RFC 5681, 4.1). */
	rgn->cc.cwnd = min_t(u32, rgn->cc.cwnd, GPE_CWND_INIT);
	rgn->cc.recover = 0;
}

/* Return true if the stream was one of many busy ones at its last loss. */
static bool gpe_cc_is_shared(const struct gpe_cc *cc)
{
	return cc->loss_min < GPE_CWND_LOSS_MIN;
}

/* Grow the window for @acked items. @round_over: a round trip ends with them. */
static void gpe_cc_grow(const struct gpe_ctx *ctx, struct gpe_cc *cc, u32 acked,
			bool round_over)
{
	if (ctx->now < cc->slow_until) {
		/* There was a queue lately: add an eighth per round trip. */
		if (round_over)
			cc->cwnd += 1 + cc->cwnd / 8;
	} else if (!cc->recover || cc->cwnd < cc->loss_min) {
		/* Slow start. */
		cc->cwnd += acked;
	} else if (gpe_cc_is_shared(cc)) {
		/* The increases of all senders add up, so each adds one item. */
		if (round_over)
			cc->cwnd++;
	} else {
		/* Congestion avoidance of a lone sender, after a loss. */
		cc->cwnd += 1 + acked / 8;
	}
}

void gpe_cc_acked(struct gpe_ctx *ctx, struct gpe_region *rgn, u64 from, u64 to)
{
	const struct gpe_rtx_timer *t = &rgn->rtx;
	struct gpe_cc *cc = &rgn->cc;
	u64 rtt = ctx->now - t->rtt_sent;
	u64 in_flight = rgn->tx_next - 1 - from;
	bool queued = t->rtt_seq &&
		      gpe_cc_queued(ctx, rgn, rtt, GPE_QUEUE_SHARE);
	bool round_over = t->rtt_seq && to >= t->rtt_seq;

	GPE_ASSERT(from < to);
	GPE_ASSERT(to < rgn->tx_next);
	GPE_ASSERT(cc->cwnd >= GPE_CWND_MIN);

	cc->timeouts = 0;
	if (round_over) {
		gpe_cc_rtt_sample(ctx, rgn, rtt, queued);
		gpe_capacity_sample(ctx, rgn, in_flight, rtt);
	}

	/*
	 * Halving would take several such round trips, each without a lease. This
	 * also applies to the rest of a burst, of which only the first item is timed.
	 */
	if (gpe_cc_queued(ctx, rgn, rtt, GPE_CC_RESET_SHARE)) {
		cc->slow_until = ctx->now + GPE_CC_SLOW_NS;
		cc->cwnd = GPE_CWND_MIN;
		return;
	}

	/* Halve the window once in each round trip with a queue. */
	if (queued) {
		cc->slow_until = ctx->now + GPE_CC_SLOW_NS;
		if (round_over)
			cc->cwnd = max_t(u32, cc->cwnd / 2, GPE_CWND_MIN);
		return;
	}

	/* An unused window has not been tested, and must not grow (RFC 7661). */
	if (2 * in_flight >= cc->cwnd)
		gpe_cc_grow(ctx, cc, to - from, round_over);
	cc->cwnd = min(cc->cwnd, gpe_region_window(rgn) + GPE_WINDOW_CTL);
}

/*
 * Count the loss of item @seq at @rank, a listener to IP multicast. Return true if no
 * other listener has had as many loss events. Independent losses would add up, so the
 * window follows only the worst receiver (compare RFC 4654). A loss at a shared
 * bottleneck reaches all listeners, and so that receiver too.
 */
static bool gpe_cc_is_worst(struct gpe_region *rgn, u32 rank, u64 seq)
{
	struct gpe_peerack *pa = gpe_ack_of(rgn, rank);
	struct gpe_cc *cc = &rgn->cc;

	if (seq < pa->recover)
		return false;
	pa->recover = rgn->tx_next;

	/* A good past must not excuse a receiver whose link is congested now. */
	if (cc->loss_events - pa->loss_events > GPE_CC_LOSS_LAG)
		pa->loss_events = cc->loss_events - GPE_CC_LOSS_LAG;

	if (pa->loss_events++ != cc->loss_events)
		return false;
	cc->loss_events++;
	return true;
}

/* The item @seq is about to be retransmitted. Decide which item is timed from now on. */
static void gpe_cc_retime(const struct gpe_ctx *ctx, struct gpe_region *rgn,
			  u64 seq)
{
	struct gpe_rtx_timer *t = &rgn->rtx;
	u64 window_end = rgn->own->stable + rgn->cc.cwnd;

	/* Karn's algorithm: take no RTT sample from an ambiguous ACK. */
	if (rgn->tx_next <= window_end + rgn->cc.cwnd) {
		t->rtt_seq = 0;
		return;
	}

	/*
	 * The window has shrunk to less than half of the outstanding items, so no new
	 * item will be timed for long. Each ACK would seem to show a queue, and keep
	 * the window at its minimum. Time the retransmission instead.
	 */
	if (t->rtt_seq && t->rtt_seq <= window_end)
		return;
	t->rtt_seq = seq;
	t->rtt_sent = ctx->now;
	t->rtt_polled = true;
}

/* Return this stream's part of GPE_CWND_LOSS_SUM, among the busy streams of @rgn. */
static u32 gpe_cc_loss_min(struct gpe_region *rgn)
{
	u32 senders = 1, rank;

	gpe_set_for_each(rank, gpe_others(rgn)) {
		const struct gpe_stream *s = gpe_stream(rgn, rank);

		if (s->top > s->stable)
			senders++;
	}
	return clamp_t(u32, GPE_CWND_LOSS_SUM / senders, GPE_CWND_MIN,
		       GPE_CWND_LOSS_MIN);
}

void gpe_cc_lost(const struct gpe_ctx *ctx, struct gpe_region *rgn, u32 rank,
		 u64 seq)
{
	u32 in_flight = rgn->tx_next - 1 - rgn->own->stable;
	struct gpe_cc *cc = &rgn->cc;
	u32 used = cc->cwnd;

	GPE_ASSERT(seq < rgn->tx_next);

	gpe_cc_retime(ctx, rgn, seq);

	if (gpe_set_has(rgn->tree.listeners.nodes, rank) &&
	    !gpe_cc_is_worst(rgn, rank, seq))
		return;

	/* React only once per window of data. */
	if (seq < cc->recover)
		return;
	cc->recover = rgn->tx_next;
	gpe_capacity_lost(ctx, rgn);

	/* Without the minimum, random loss would throttle a fast network. */
	cc->loss_min = gpe_cc_loss_min(rgn);
	if (cc->cwnd <= cc->loss_min)
		return;

	/*
	 * Many senders can fill a queue without filling their windows. A reduction of
	 * the unused part would have no effect (compare FlightSize in RFC 5681, 3.1).
	 */
	if (gpe_cc_is_shared(cc))
		used = min(used, in_flight);
	cc->cwnd = max(used * 3 / 4, cc->loss_min);
}

void gpe_cc_timeout(struct gpe_region *rgn)
{
	GPE_ASSERT(rgn->own->stable < rgn->tx_next - 1);

	/* The ACK may now be the reply to a poll, which would inflate the RTO. */
	rgn->rtx.rtt_polled = true;

	rgn->cc.timeouts++;
	if (rgn->cc.timeouts < GPE_CC_TIMEOUTS)
		return;

	/* Persistent congestion: begin again with slow start. */
	rgn->cc.cwnd = GPE_CWND_MIN;
	rgn->cc.recover = 0;
}
