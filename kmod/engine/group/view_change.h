/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Gives a group its next view, after a change of the log or with a new epoch.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_VIEW_CHANGE_H
#define GPE_GROUP_VIEW_CHANGE_H

#include "gpe.h"
#include "base/set.h"

struct gpe_group;
struct gpe_ctx;

/*
 * Makes @view the latest view of @grp. Its nodes are @mask; @change of the
 * log has made it. Returns 0 and takes over the reference to @view, or -ENOMEM:
 * then the group is as before.
 */
int gpe_view_change(struct gpe_ctx *ctx, struct gpe_group *grp,
		    struct gpe_view *view, struct gpe_set mask, u64 change);
/*
 * Takes @grp into a new epoch, where its nodes are @mask. @view: its members
 * without those that are gone; NULL if nobody is gone. Result as above.
 */
int gpe_view_change_epoch(struct gpe_ctx *ctx, struct gpe_group *grp,
			  struct gpe_view *view, struct gpe_set mask);
/* The epoch before is closed: nothing more will come for its stages. */
void gpe_view_close_epoch(struct gpe_ctx *ctx, struct gpe_group *grp);

#endif /* GPE_GROUP_VIEW_CHANGE_H */
