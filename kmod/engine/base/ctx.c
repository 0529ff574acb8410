// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Engine services: timers, random numbers, the cell pool and action output. */
#include "base/ctx.h"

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
	if (ctx->pool.n >= GPE_POOL_MAX) {
		gpe_free(cell);
		return;
	}
	gpe_cell_add(ctx, cell);
}

u8 *gpe_send_begin(struct gpe_ctx *ctx, struct gpe_dests to, u32 size)
{
	struct gpe_out *out = ctx->out;
	struct gpe_act_send *send;
	struct gpe_act *act;

	/* Each detour may need a copy. */
	if (out->used + size > GPE_ARENA ||
	    (unlikely(ctx->n_detours) &&
	     (out->used + (ctx->n_detours + 1) * GPE_HDR_MAX > GPE_ARENA ||
	      out->n + ctx->n_detours >= GPE_ACTS_MAX))) {
		out->more = true;
		return NULL;
	}
	act = gpe_act_new(ctx, GPE_ACT_SEND);
	if (!act)
		return NULL;
	send = &act->send;
	send->to = to;
	send->mcast = false;
	send->lossy = false;
	send->relayed = false;
	send->no_detour = false;
	send->pad = 0;
	send->hdr = out->arena + out->used;
	send->n_segs = 0;
	send->len = 0;
	return out->arena + out->used;
}

void gpe_send_lossy(struct gpe_ctx *ctx)
{
	ctx->out->act[ctx->out->n - 1].send.lossy = true;
}

void gpe_send_pad(struct gpe_ctx *ctx, u32 len)
{
	struct gpe_act_send *send = &ctx->out->act[ctx->out->n - 1].send;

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

	return siphash(input, sizeof(input), &ctx->secret) ?: 1;
}

/* The key has 128 bits, and each call changes the half that is older. */
void gpe_random_mix(struct gpe_ctx *ctx, u64 bits)
{
	bits ^= ctx->secret.key[0];
	ctx->secret.key[0] = ctx->secret.key[1];
	ctx->secret.key[1] = bits;
}
