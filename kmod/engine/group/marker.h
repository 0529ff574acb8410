/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The flush protocol for group view changes: FLUSHED, MARK and OPEN. */
#ifndef GPE_GROUP_MARKER_H
#define GPE_GROUP_MARKER_H

#include "base/ctx.h"

struct gpe_group;
struct gpe_msg;
struct gpe_pkt;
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
	return !list_empty(&ctx->mark_regions) || !list_empty(&ctx->opens);
}

/* Have gpe_markers_send() look at @rgn, whose flush may be able to advance. */
void gpe_marker_schedule(struct gpe_ctx *ctx, struct gpe_region *rgn);
/* Send the FLUSHED packets, flush markers and OPENs that are due. */
void gpe_markers_send(struct gpe_ctx *ctx);
void gpe_marker_timer(struct gpe_ctx *ctx);
void gpe_flushed_rx(struct gpe_ctx *ctx, struct gpe_pkt *pkt);
/* Handle the GPE_IT_FLUSHED item @msg. Return false to defer it. */
bool gpe_flushed_rx_item(struct gpe_ctx *ctx, const struct gpe_msg *msg);
/* Return the failed nodes whose messages in @st a lost flush marker voids. */
struct gpe_set gpe_marker_void_senders(const struct gpe_stage *st,
				       const struct gpe_opening *op);

#endif /* GPE_GROUP_MARKER_H */
