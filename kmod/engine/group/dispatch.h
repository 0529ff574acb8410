/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Dispatch of received stream items to stages, the sequencer and the directory. */
#ifndef GPE_GROUP_DISPATCH_H
#define GPE_GROUP_DISPATCH_H

#include "base/ctx.h"
#include "stream/region.h"

/* A deferred item stays in its stream and is dispatched again later. */
enum gpe_verdict { GPE_DISPATCHED, GPE_DEFERRED };

void gpe_dispatch_pending(struct gpe_ctx *ctx);

/*
 * Process what has changed in the streams: new items, ACKs, open windows. Call
 * after each event or local send. gpe_log_poll() handles the directory log.
 */
static inline void gpe_dispatch_poll(struct gpe_ctx *ctx)
{
	if (!list_empty(&ctx->regions.pending))
		gpe_dispatch_pending(ctx);
}

/* Retry the items that were deferred until a log entry had been applied. */
void gpe_dispatch_deferred(struct gpe_ctx *ctx);
/* Return true if the node's state allows items to be dispatched. */
bool gpe_may_dispatch(const struct gpe_ctx *ctx);
/* Dispatch the items of @s in order, up to the first missing or deferred item. */
void gpe_dispatch_stream(struct gpe_ctx *ctx, struct gpe_region *rgn,
			 struct gpe_stream *s);

#endif /* GPE_GROUP_DISPATCH_H */
