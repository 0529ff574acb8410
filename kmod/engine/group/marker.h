/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The flush protocol for group view changes: MARK and OPEN items. */
#ifndef GPE_GROUP_MARKER_H
#define GPE_GROUP_MARKER_H

#include "base/ctx.h"

struct gpe_group;
struct gpe_stage;

/* A view change: its log index, and the region and nodes of the view that it ended. */
struct gpe_marker_dep {
	u64 index;
	struct gpe_region_id prev_region;
	struct gpe_set prev_mask;
};

/* The @n view changes whose flush markers a view waits for, oldest first. */
struct gpe_marker_deps {
	struct gpe_marker_dep dep[GPE_MARKER_DEPS_DEFAULT];
	u32 n;
};

/*
 * Record that later views of @grp depend on the flush markers that end its
 * present view, which directory log entry @index replaces.
 */
void gpe_marker_deps_add(struct gpe_ctx *ctx, struct gpe_group *grp, u64 index);
static inline bool gpe_markers_pending(const struct gpe_ctx *ctx)
{
	return !list_empty(&ctx->mark_regions) || !list_empty(&ctx->opens) ||
	       ctx->mark_waited;
}

/* Send pending flush markers and OPENs. Return true if no marker remains. */
bool gpe_markers_send(struct gpe_ctx *ctx);
/*
 * Return the ranks that send flush markers for a group on the nodes @mask:
 * these nodes and the sequencer of @region. If @region is all nodes, the
 * sequencer may have no member in the group, but it still orders the group's
 * messages.
 */
struct gpe_set gpe_marker_senders(struct gpe_set mask,
				  struct gpe_region_id region);
/* Return the failed nodes whose messages in @st a lost flush marker voids. */
struct gpe_set gpe_marker_void_senders(const struct gpe_stage *st,
				       const struct gpe_opening *op);

#endif /* GPE_GROUP_MARKER_H */
