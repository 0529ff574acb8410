/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Group view changes, caused by a log entry or by a new epoch. */
#ifndef GPE_GROUP_VIEW_CHANGE_H
#define GPE_GROUP_VIEW_CHANGE_H

#include "gpe.h"
#include "base/set.h"

struct gpe_group;
struct gpe_ctx;

/*
 * Return the value of @grp->widespread for a next view with members on the nodes
 * @members; see "Widespread groups" in kmod/docs/protocol.rst.
 */
bool gpe_is_widespread(const struct gpe_ctx *ctx, const struct gpe_group *grp,
		       struct gpe_set members);
/*
 * Make @view, created by log entry @index, the latest view of @grp. Return 0 and
 * consume the reference to @view, or -ENOMEM with @grp unchanged.
 */
int gpe_view_change(struct gpe_ctx *ctx, struct gpe_group *grp,
		    struct gpe_view *view, u64 index);
/* Likewise for a @view in which only clients change. That begins no stage. */
int gpe_clients_change(struct gpe_ctx *ctx, struct gpe_group *grp,
		       struct gpe_view *view);
/*
 * Move @grp into a new epoch. @view omits the members of departed nodes,
 * and is NULL if there are none. Return as gpe_view_change().
 */
int gpe_view_change_epoch(struct gpe_ctx *ctx, struct gpe_group *grp,
			  struct gpe_view *view);
/* Mark the views of the closed epoch as ended; drop undeliverable messages. */
void gpe_view_close_epoch(struct gpe_ctx *ctx, struct gpe_group *grp);

#endif /* GPE_GROUP_VIEW_CHANGE_H */
