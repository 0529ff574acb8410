// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Engine services: timers, random numbers, the cell pool and action output.
 *
 * A cell is a block of fixed size from a pool that the caller refills before
 * each step, so that a step need not fail halfway.
 */
#include "base/ctx.h"

/* xorshift64* (Vigna, 2016), with its constants; not for cryptography. */
u32 gpe_random(struct gpe_ctx *ctx, u32 below)
{
	u64 x = ctx->rng;

	x ^= x >> 12;
	x ^= x << 25;
	x ^= x >> 27;
	ctx->rng = x;
	return (u32)((x * 0x2545f4914f6cdd1dULL) >> 32) % below;
}

void gpe_timer_cancel(struct gpe_ctx *ctx, struct gpe_timer *tm)
{
	if (!tm->armed)
		return;

	rb_erase(&tm->rb, &ctx->timers);
	tm->armed = false;
}

static bool gpe_timer_less(struct rb_node *a, const struct rb_node *b)
{
	return rb_entry(a, struct gpe_timer, rb)->at <
	       rb_entry(b, struct gpe_timer, rb)->at;
}

void gpe_timer_set(struct gpe_ctx *ctx, struct gpe_timer *tm, u64 at)
{
	if (tm->armed && tm->at == at)
		return;

	gpe_timer_cancel(ctx, tm);
	tm->at = at;
	ctx->timers_from = min(ctx->timers_from, at);
	tm->armed = true;
	rb_add(&tm->rb, &ctx->timers, gpe_timer_less);
}

void gpe_timer_reduce(struct gpe_ctx *ctx, struct gpe_timer *tm, u64 at)
{
	if (!tm->armed || tm->at > at)
		gpe_timer_set(ctx, tm, at);
}

void gpe_cell_add(struct gpe_ctx *ctx, void *cell)
{
	struct gpe_cell *first = cell;

	first->next = ctx->pool.free;
	ctx->pool.free = first;
	ctx->pool.n++;
}

void gpe_cell_put(struct gpe_ctx *ctx, void *cell)
{
	/* Without a limit, the pool would retain the peak memory use. */
	if (ctx->pool.n >= GPE_POOL_MAX) {
		gpe_free(cell);
		return;
	}
	gpe_cell_add(ctx, cell);
}

void gpe_send_lossy(struct gpe_ctx *ctx)
{
	gpe_send_current(ctx)->lossy = true;
}

void gpe_send_pad(struct gpe_ctx *ctx, u32 len)
{
	struct gpe_act_send *send = gpe_send_current(ctx);

	send->pad = len;
	send->len += len;
}

/*
 * SipHash in counter mode. The time separates two clones of a machine even before
 * they get different random bits.
 */
u64 gpe_random64(struct gpe_ctx *ctx)
{
	u64 input[2] = { ++ctx->draws, ctx->now };
	u64 hash = siphash(input, sizeof(input), &ctx->secret);

	/* Callers use 0 for "none". */
	return hash ? hash : 1;
}

/* The key has 128 bits, and each call changes the half that is older. */
void gpe_random_mix(struct gpe_ctx *ctx, u64 bits)
{
	bits ^= ctx->secret.key[0];
	ctx->secret.key[0] = ctx->secret.key[1];
	ctx->secret.key[1] = bits;
}
