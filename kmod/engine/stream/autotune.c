// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Autotuning; see "Rules of autotuning" in kmod/docs/protocol.rst.
 *
 * The default windows and buffers suit a local network. A long path needs more
 * data in flight: the product of its bandwidth and its delay. A sender estimates
 * that product from the acknowledgements of its stream, and a receiver from the
 * rate at which its programs read (dynamic right-sizing; Fisk and Feng, 2001).
 *
 * Beyond the defaults, a sender takes only bandwidth that other flows leave. Like
 * LEDBAT (RFC 6817), it yields when their queue exceeds a target delay. It also
 * paces its window over the round trip, or a burst would overflow a short queue.
 *
 * The engine allocates nothing for an estimate. The host enlarges a buffer only
 * if it can charge the memory to the buffer's owner.
 */
#include "stream/autotune.h"
#include "base/epoch.h"
#include "base/ctx.h"
#include "stream/region.h"

/* The capacity falls by at most this fraction of itself in a round trip. */
#define GPE_CAPACITY_DECAY 8
/* A stream that has been idle for this time forgets its capacity. */
#define GPE_CAPACITY_IDLE_NS (500 * GPE_MS)
/* After this time, the cubic term has lifted the ceiling above GPE_WINDOW_MAX. */
#define GPE_CAPACITY_LOSS_NS (30000 * GPE_MS)
/* The usual target delay, which is that of CoDel (RFC 8289). */
#define GPE_TARGET_DELAY_NS (5 * GPE_MS)
/* A delay that has stayed far above the target for this time is a longer route. */
#define GPE_ROUTE_CHANGE_NS (30000 * GPE_MS)
/* On a path with a shorter base RTT, a window leaves in one burst. */
#define GPE_WINDOW_PACE_MIN_RTT_NS (5 * GPE_MS)
/* Otherwise a burst has these bytes, or what is due in this time if that is more. */
#define GPE_WINDOW_PACE_BURST_BYTES 49152
#define GPE_WINDOW_PACE_BURST_NS (2 * GPE_MS)
/* A shorter sample of the read rate would show a burst, or a queue being drained. */
#define GPE_READ_SAMPLE_NS (10 * GPE_MS)

/* ---- the sender's capacity ---- */

void gpe_capacity_restart(const struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_capacity *cap = &rgn->capacity;

	if (ctx->now - rgn->rtx.rtt_sent < GPE_CAPACITY_IDLE_NS)
		return;

	/* The path may have changed during the pause. */
	cap->items = 0;
	cap->bytes = 0;
	cap->base_rtt_ns = 0;
}

/*
 * Return the queueing delay at which the capacity stops growing. On a long path it is
 * higher, since its ratio to the base RTT is also the growth in one round trip.
 */
static u64 gpe_target_delay(const struct gpe_capacity *cap)
{
	return clamp_t(u64, GPE_TARGET_DELAY_NS, cap->base_rtt_ns / 8,
		       cap->base_rtt_ns / 2);
}

static void gpe_base_rtt_sample(const struct gpe_ctx *ctx,
				struct gpe_capacity *cap, u64 rtt)
{
	/* After so long the capacity is small, so @rtt has no queue of our own. */
	bool new_route = ctx->now - cap->near_base_ns >= GPE_ROUTE_CHANGE_NS;

	if (!cap->base_rtt_ns || rtt < cap->base_rtt_ns || new_route)
		cap->base_rtt_ns = rtt;
	if (rtt <= cap->base_rtt_ns + 2 * gpe_target_delay(cap))
		cap->near_base_ns = ctx->now;
}

/*
 * Return the bound that the last loss puts on the capacity, after one more round
 * trip. It grows by an item in each, as in Reno, or by 0.4 t^3 in t seconds, as in
 * the convex region of CUBIC (RFC 9438), whichever is more.
 */
static u32 gpe_capacity_ceiling(const struct gpe_ctx *ctx,
				struct gpe_capacity *cap)
{
	u32 seconds, cubic;

	if (ctx->now - cap->loss_ns >= GPE_CAPACITY_LOSS_NS)
		cap->loss_ns = 0;
	if (!cap->loss_ns)
		return GPE_WINDOW_MAX;

	seconds = div_u64(ctx->now - cap->loss_ns, 1000 * GPE_MS);
	cubic = cap->after_loss + 2 * seconds * seconds * seconds / 5;
	cap->ceiling = max(cap->ceiling + 1, cubic);
	return min_t(u32, cap->ceiling, GPE_WINDOW_MAX);
}

/* Return the mean payload of the fragments in flight. */
static u32 gpe_item_bytes(const struct gpe_region *rgn)
{
	u32 items = rgn->inflight_data + rgn->inflight_chunk;

	return items ? rgn->inflight_bytes / items : 0;
}

/*
 * Set the capacity to @items, with at most @bytes. The bytes are measured separately,
 * because a path that has carried many small items may not hold as many large ones.
 */
static void gpe_capacity_set(struct gpe_region *rgn, u32 items, u32 bytes)
{
	GPE_ASSERT(items <= GPE_WINDOW_MAX);

	rgn->capacity.items = items;
	rgn->capacity.bytes = min(bytes, items * gpe_item_bytes(rgn));
}

void gpe_capacity_sample(const struct gpe_ctx *ctx, struct gpe_region *rgn,
			 u32 in_flight, u64 rtt)
{
	struct gpe_capacity *cap = &rgn->capacity;
	u32 items, bytes, ceiling;
	u64 target_rtt;

	/*
	 * A timed retransmission may go to a near receiver only, or its ACK may be
	 * that of the original. Neither shows that the path has become shorter.
	 */
	if (rgn->rtx.rtt_polled)
		rtt = max(rtt, gpe_ranks_min_rtt(&ctx->ep, gpe_others(rgn)));

	rtt = max(rtt, 1ULL);
	gpe_base_rtt_sample(ctx, cap, rtt);

	/*
	 * The present rate times the RTT that is aimed at. So the rate grows until a
	 * queue has the target delay, and falls while other flows keep a longer one.
	 */
	target_rtt = cap->base_rtt_ns + gpe_target_delay(cap);
	items = div64_u64(in_flight * target_rtt, rtt);
	bytes = items * gpe_item_bytes(rgn);
	items = max(items, cap->items - cap->items / GPE_CAPACITY_DECAY);
	bytes = max(bytes, cap->bytes - cap->bytes / GPE_CAPACITY_DECAY);

	ceiling = gpe_capacity_ceiling(ctx, cap);
	gpe_capacity_set(rgn, min(items, ceiling), bytes);
}

void gpe_capacity_lost(const struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_capacity *cap = &rgn->capacity;
	u64 in_flight = rgn->tx_next - 1 - rgn->own->stable;

	cap->after_loss = min_t(u64, cap->items, in_flight) / 2;
	cap->ceiling = cap->after_loss;
	cap->loss_ns = ctx->now;
	gpe_capacity_set(rgn, cap->after_loss, cap->bytes / 2);
}

/* ---- pacing of the window ---- */

/* Return the time for each item, if the outstanding ones take 4/5 of the base RTT. */
static u32 gpe_window_pace_item_ns(const struct gpe_region *rgn)
{
	u32 outstanding = rgn->own->top - rgn->own->stable;
	u32 rtt = min_t(u64, rgn->capacity.base_rtt_ns, GPE_RTT_MAX_NS / 4);

	GPE_ASSERT(outstanding);

	return max(rtt / 5 * 4 / outstanding, 1U);
}

static bool gpe_window_pace_applies(const struct gpe_region *rgn)
{
	if (rgn->capacity.base_rtt_ns < GPE_WINDOW_PACE_MIN_RTT_NS ||
	    rgn->inflight_bytes <= GPE_WINDOW_PACE_BURST_BYTES)
		return false;

	/*
	 * In the normal class, pacing must not delay the small messages of other
	 * groups. Beyond the congestion window, they wait for an ACK in any case.
	 */
	return rgn->bulk || rgn->own->top - rgn->own->stable > rgn->cc.cwnd;
}

u64 gpe_window_pace_limit(struct gpe_ctx *ctx, struct gpe_region *rgn, u64 last)
{
	u32 item_ns, burst_items, allowed;
	u64 burst_ns, ahead_ns, full_at;

	GPE_ASSERT(rgn->tx_next <= last);
	GPE_ASSERT(last <= rgn->own->top);

	if (likely(!gpe_window_pace_applies(rgn)))
		return last;

	/* This is a token bucket, whose size is one burst. */
	item_ns = gpe_window_pace_item_ns(rgn);
	burst_items =
		GPE_WINDOW_PACE_BURST_BYTES / max(gpe_item_bytes(rgn), 1U);
	burst_ns = (u64)max(burst_items, 2U) * item_ns;
	burst_ns = max_t(u64, burst_ns, GPE_WINDOW_PACE_BURST_NS);

	rgn->window_pace_at =
		clamp(rgn->window_pace_at, ctx->now, ctx->now + burst_ns);
	ahead_ns = rgn->window_pace_at - ctx->now;
	allowed = div_u64(burst_ns - ahead_ns, item_ns);
	if (last - rgn->tx_next < allowed)
		return last;

	/* Wait until the bucket is half full, so that datagrams share GSO packets. */
	if (ahead_ns > burst_ns / 2)
		allowed = 0;
	full_at = rgn->window_pace_at + (u64)allowed * item_ns;
	rgn->resume_at = min(rgn->resume_at, full_at - burst_ns / 2);
	gpe_region_rearm(ctx, rgn);
	return rgn->tx_next - 1 + allowed;
}

void gpe_window_pace_sent(struct gpe_region *rgn, u32 items)
{
	if (gpe_window_pace_applies(rgn))
		rgn->window_pace_at +=
			(u64)items * gpe_window_pace_item_ns(rgn);
}

/* ---- the receiver ---- */

u32 gpe_read_rate_sample(const struct gpe_ctx *ctx, struct gpe_read_rate *rate,
			 u64 period_ns)
{
	u64 elapsed = max(ctx->now - rate->since_ns, 1ULL);
	u32 rounded = 1;
	u64 bytes;

	GPE_ASSERT(ctx->now >= rate->end_ns);

	/* The bounds prevent an overflow. */
	period_ns = min_t(u64, period_ns, GPE_RTT_MAX_NS);
	bytes = div64_u64(min_t(u64, rate->bytes, BIT(30)) * period_ns,
			  elapsed);
	while (rounded < bytes && rounded < GPE_BUFFER_MAX)
		rounded *= 2;

	rate->bytes = 0;
	rate->since_ns = ctx->now;
	rate->end_ns = ctx->now + max_t(u64, period_ns, GPE_READ_SAMPLE_NS);
	return rounded;
}
