/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Channels, which carry the bytes of state transfers. */
#ifndef GPE_GROUP_CHANNEL_H
#define GPE_GROUP_CHANNEL_H

#include "base/ctx.h"

void gpe_chans_init(struct gpe_ctx *ctx);
/*
 * Create the local ends for the transfer records @recs. Idempotent. Return 0, or
 * -ENOMEM, also at the limit GPE_CHANS_DEAD_MAX.
 */
int gpe_chans_open(struct gpe_ctx *ctx, const struct list_head *recs);
void gpe_chan_event(struct gpe_ctx *ctx, struct gpe_ev_chan *ev);
/* See gpe_chan_poll(). */
int gpe_chan_avail(const struct gpe_ctx *ctx, const struct gpe_chan_id *id);
/* Handle the GPE_IT_CHUNK or GPE_IT_CHAN item @msg. Return false to defer it. */
bool gpe_chan_rx(struct gpe_ctx *ctx, struct gpe_region *rgn,
		 struct gpe_msg *msg);
/* The member at @port leaves: abort its ends, except accepted ones as donor. */
void gpe_chans_leave(struct gpe_ctx *ctx, u32 port);
/* Abort the ends whose peer is in @suspects, or is not in the current epoch. */
void gpe_chans_check(struct gpe_ctx *ctx, struct gpe_set suspects);
/* Abort all ends, since their streams are lost. If @free, also skip the wake-ups. */
void gpe_chans_drop(struct gpe_ctx *ctx, bool free);
/* Send items and wake-ups. Return false if out of memory: retry later. */
bool gpe_chans_output(struct gpe_ctx *ctx);

static inline bool gpe_chans_pending(const struct gpe_ctx *ctx)
{
	return !gpe_set_empty(ctx->chans.ranks) ||
	       !list_empty(&ctx->chans.wake);
}

#endif /* GPE_GROUP_CHANNEL_H */
