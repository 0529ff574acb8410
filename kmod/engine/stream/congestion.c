// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Congestion window and retransmission timeout of a stream; see the rule
 * "Congestion window" in kmod/docs/protocol.rst.
 *
 * The window keeps the queue at a bottleneck short, because heartbeats wait in
 * that queue too. So it reacts strongly to delay, as TCP Vegas does, and mildly
 * to loss, which is often random. pace.c deals with persistent heavy loss.
 */
#include "stream/congestion.h"
#include "base/epoch.h"
#include "base/ctx.h"
#include "stream/region.h"

/* Consecutive timeouts that count as persistent congestion (RFC 9002, 7.6). */
#define GPE_CC_TIMEOUTS 5
/* The window grows slowly for this time after a queue was seen. */
#define GPE_CC_SLOW_NS (2000 * GPE_MS)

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

/* Return true if @rtt shows a queue that is too long for heartbeats. */
static bool gpe_cc_queued(const struct gpe_ctx *ctx,
			  const struct gpe_region *rgn, u64 rtt)
{
	u64 target = ctx->cfg.detect_ns / GPE_QUEUE_SHARE;
	u32 hops = gpe_tree_hops(rgn), rank;

	if (rtt <= target)
		return false;
	gpe_set_for_each(rank, gpe_others(rgn))
		if (rtt <= hops * ctx->ep.nodes[rank].min_rtt_ns + target)
			return false;
	return true;
}

void gpe_cc_acked(struct gpe_ctx *ctx, struct gpe_region *rgn, u64 from, u64 to)
{
	struct gpe_rtx_timer *t = &rgn->rtx;
	struct gpe_cc *cc = &rgn->cc;
	u64 rtt = ctx->now - t->rtt_sent;
	bool queued = t->rtt_seq && gpe_cc_queued(ctx, rgn, rtt);
	bool round_over = t->rtt_seq && to >= t->rtt_seq;
	u32 acked = to - from;

	cc->timeouts = 0;
	if (queued)
		cc->slow_until = ctx->now + GPE_CC_SLOW_NS;
	if (round_over) {
		t->rtt_seq = 0;
		/* This may be a queue, or the RTO itself if a parent has repaired. */
		if (t->rtt_polled)
			rtt = min3(rtt, 2 * gpe_rto_base(rgn), ctx->cfg.detect_ns / 4);
		if (!t->rtt_polled || queued)
			gpe_rtt_smooth(&t->srtt_ns, &t->rttvar_ns, rtt);
		if (queued)
			cc->cwnd = max_t(u32, cc->cwnd / 2, GPE_CWND_MIN);
	}
	/* An unused window has not been tested, and must not grow (RFC 7661). */
	if (queued || 2 * (rgn->tx_next - 1 - from) < cc->cwnd)
		return;
	if (ctx->now < cc->slow_until)
		cc->cwnd += round_over ? 1 + cc->cwnd / 8 : 0;
	else if (cc->recover && cc->cwnd >= GPE_CWND_LOSS_MIN)
		cc->cwnd += 1 + acked / 8;
	else
		cc->cwnd += acked;
	cc->cwnd = min_t(u32, cc->cwnd, GPE_WINDOW_DATA + GPE_WINDOW_CTL);
}

void gpe_cc_lost(struct gpe_region *rgn, u64 seq)
{
	struct gpe_cc *cc = &rgn->cc;

	/* Karn's algorithm: take no RTT sample from an ambiguous ACK. */
	rgn->rtx.rtt_seq = 0;
	if (seq < cc->recover)
		return;
	cc->recover = rgn->tx_next;
	if (cc->cwnd > GPE_CWND_LOSS_MIN)
		cc->cwnd = max_t(u32, cc->cwnd * 3 / 4, GPE_CWND_LOSS_MIN);
}

void gpe_cc_timeout(struct gpe_region *rgn)
{
	/* The ACK may now be the reply to a poll, which would inflate the RTO. */
	rgn->rtx.rtt_polled = true;
	if (++rgn->cc.timeouts < GPE_CC_TIMEOUTS)
		return;
	rgn->cc.cwnd = GPE_CWND_MIN;
	rgn->cc.recover = 0;
}
