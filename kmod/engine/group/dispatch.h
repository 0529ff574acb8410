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

/* GPE_STALL: the item has to wait in its stream. */
enum gpe_verdict { GPE_TAKEN, GPE_STALL };

/* The part of gpe_take_news() that is not inline. */
void gpe_take_fresh(struct gpe_run *run);

/*
 * Takes what the streams have for the groups, see enum gpe_news. Called after
 * an event, and after this node has put items into its own streams. Changes of
 * the log are left to gpe_log_run().
 */
static inline void gpe_take_news(struct gpe_run *run)
{
	if (!list_empty(&run->fresh_regions))
		gpe_take_fresh(run);
}

/* A change of the log was applied: takes the items that waited for it. */
void gpe_take_stalled(struct gpe_run *run);
/* May items enter the groups and the directory now? */
bool gpe_may_take(const struct gpe_run *run);
/*
 * Takes the items of one stream in their order, up to one that is missing or
 * has to wait.
 */
void gpe_take_stream(struct gpe_run *run, struct gpe_region *rgn,
		     struct gpe_stream *s);
/*
 * Takes one item that has arrived whole, with a reference if it is kept.
 * GPE_STALL: it needs a change of the log that was not applied yet.
 */
enum gpe_verdict gpe_take_item(struct gpe_run *run, struct gpe_region *rgn,
			       struct gpe_msg *msg);

#endif /* GPE_GROUP_DISPATCH_H */
