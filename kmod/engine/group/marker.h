/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * A marker says that its sender has applied a change of the log; an OPEN, that
 * it has installed a view.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_MARKER_H
#define GPE_GROUP_MARKER_H

#include "gpe.h"
#include "base/ctx.h"

struct gpe_opening;
struct gpe_stage;

/* @change of a group, and nodes and region of the view that it ended. */
struct gpe_marker_dep {
	u64 index;
	struct gpe_set prev_region;
	struct gpe_set prev_mask;
};

/* The @n changes whose markers a view depends on, the oldest first. */
struct gpe_marker_deps {
	struct gpe_marker_dep dep[GPE_MARKER_DEPS_DEFAULT];
	u32 n;
};

/* Adds @h to @past. Returns the change that there is no room for any more, or 0. */
u64 gpe_marker_deps_add(struct gpe_marker_deps *past,
			const struct gpe_marker_dep *h);
/* Is there anything to do for gpe_markers_send()? */
static inline bool gpe_markers_pending(const struct gpe_ctx *ctx)
{
	return !list_empty(&ctx->mark_regions) || !list_empty(&ctx->opens) ||
	       ctx->mark_waited;
}

/* Sends the markers and OPENs that are due. True: no marker is left. */
bool gpe_markers_send(struct gpe_ctx *ctx);
/*
 * Ranks that send markers for the changes of a group on the nodes @mask: these
 * nodes, and the sequencer of @region. In the region of all nodes the sequencer
 * may have no member in the group, but the group's messages depend on its
 * records.
 */
struct gpe_set gpe_marker_senders(struct gpe_set mask, struct gpe_set region);
/* Dead ranks whose messages in @st are void: a marker before it is lost. */
struct gpe_set gpe_marker_void_senders(const struct gpe_stage *st,
				       const struct gpe_opening *op);

#endif /* GPE_GROUP_MARKER_H */
