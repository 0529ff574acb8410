/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Takes items out of the streams: messages enter the stage of their view.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_DISPATCH_H
#define GPE_GROUP_DISPATCH_H

#include "gpe.h"
#include "base/ctx.h"
#include "stream/region.h"

/* GPE_DEFERRED: the item has to wait in its stream. */
enum gpe_verdict { GPE_DISPATCHED, GPE_DEFERRED };

/* The part of gpe_dispatch_poll() that is not inline. */
void gpe_dispatch_pending(struct gpe_ctx *ctx);

/*
 * Takes what the streams have for the groups, see enum gpe_region_pending. Called after
 * an event, and after this node has put items into its own streams. Changes of
 * the log are left to gpe_log_poll().
 */
static inline void gpe_dispatch_poll(struct gpe_ctx *ctx)
{
	if (!list_empty(&ctx->regions.pending))
		gpe_dispatch_pending(ctx);
}

/* A change of the log was applied: takes the items that waited for it. */
void gpe_dispatch_deferred(struct gpe_ctx *ctx);
/* May items enter the groups and the directory now? */
bool gpe_may_dispatch(const struct gpe_ctx *ctx);
/*
 * Takes the items of one stream in their order, up to one that is missing or
 * has to wait.
 */
void gpe_dispatch_stream(struct gpe_ctx *ctx, struct gpe_region *rgn,
			 struct gpe_stream *s);
/*
 * Takes one item that has arrived whole, with a reference if it is kept.
 * GPE_DEFERRED: it needs a change of the log that was not applied yet.
 */
enum gpe_verdict gpe_dispatch_item(struct gpe_ctx *ctx, struct gpe_region *rgn,
				   struct gpe_msg *msg);

#endif /* GPE_GROUP_DISPATCH_H */
