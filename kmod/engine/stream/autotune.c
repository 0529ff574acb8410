// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Autotuning; see "Rules of autotuning" in kmod/docs/protocol.rst.
 *
 * The default windows and buffers suit a local network. A long path needs more
 * data in flight: the product of its bandwidth and its delay. A sender estimates
 * that product from the acknowledgements of its stream, and a receiver from the
 * rate at which its programs read (dynamic right-sizing; Fisk and Feng, 2001).
 *
 * The engine allocates nothing for an estimate. The host enlarges a buffer only
 * if it can charge the memory to the buffer's owner.
 */
#include "stream/autotune.h"
#include "base/ctx.h"
#include "stream/region.h"

/* The capacity falls by at most this fraction of itself in a round trip. */
#define GPE_CAPACITY_DECAY 8
/* A stream that has been idle for this time forgets its capacity. */
#define GPE_CAPACITY_IDLE_NS (500 * GPE_MS)
/* After this time, the cubic term has lifted the ceiling above GPE_WINDOW_MAX. */
#define GPE_CAPACITY_LOSS_NS (30000 * GPE_MS)
/* A shorter sample of the read rate would show a burst, or a queue being drained. */
#define GPE_READ_SAMPLE_NS (10 * GPE_MS)

/* ---- the sender ---- */

void gpe_capacity_restart(const struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_capacity *cap = &rgn->capacity;

	/* The next sample contains no queue of our own, and shows a new route. */
	cap->base_rtt_ns = U64_MAX;

	/* Otherwise megabytes would leave at once, on a path that may have changed. */
	if (ctx->now - rgn->rtx.rtt_sent >= GPE_CAPACITY_IDLE_NS) {
		cap->items = 0;
		cap->bytes = 0;
	}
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

/* Set the capacity to @items, and convert that to bytes. */
static void gpe_capacity_set(struct gpe_region *rgn, u32 items)
{
	u32 item_bytes = 0;

	if (rgn->inflight_data)
		item_bytes = rgn->inflight_bytes / rgn->inflight_data;

	rgn->capacity.items = items;
	rgn->capacity.bytes = items * item_bytes;
}

void gpe_capacity_sample(const struct gpe_ctx *ctx, struct gpe_region *rgn,
			 u32 in_flight, u64 rtt)
{
	struct gpe_capacity *cap = &rgn->capacity;
	u32 product, items, ceiling;

	/* The items that were not in a queue: the rate times the base RTT. */
	product = in_flight;
	if (rtt > cap->base_rtt_ns)
		product = div64_u64(in_flight * cap->base_rtt_ns, rtt);
	else
		cap->base_rtt_ns = rtt;

	/*
	 * Half as much again lets the rate grow, until a queue adds half of the base
	 * RTT. If other flows keep a longer queue, the capacity shrinks.
	 */
	items = product + product / 2;
	items = max(items, cap->items - cap->items / GPE_CAPACITY_DECAY);

	ceiling = gpe_capacity_ceiling(ctx, cap);
	gpe_capacity_set(rgn, min(items, ceiling));
}

void gpe_capacity_lost(const struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_capacity *cap = &rgn->capacity;
	u64 in_flight = rgn->tx_next - 1 - rgn->own->stable;

	cap->after_loss = min_t(u64, cap->items, in_flight) / 2;
	cap->ceiling = cap->after_loss;
	cap->loss_ns = ctx->now;
	gpe_capacity_set(rgn, cap->after_loss);
}

/* ---- the receiver ---- */

u32 gpe_read_rate_sample(const struct gpe_ctx *ctx, struct gpe_read_rate *rate,
			 u64 period_ns)
{
	u64 elapsed = max(ctx->now - rate->since_ns, 1ULL);
	u32 rounded = 1;
	u64 bytes;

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
