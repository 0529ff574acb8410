/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * How much of the directory each node has caused, as rank 0 counts it. All nodes
 * keep the whole directory, so none may fill it: a node may have GPE_QUOTA_FACTOR times
 * as many groups as are left free, and the same holds for members, among which
 * clients count.
 * Layer directory: may use group and all layers below it.
 */
#ifndef GPE_DIRECTORY_QUOTA_H
#define GPE_DIRECTORY_QUOTA_H

#include "base/node.h"

struct gpe_group;

/* The epoch is over: all counts are 0. */
void gpe_quotas_clear(struct gpe_node *node);
/* Counts @grp, which is in the new epoch now. */
void gpe_quota_add_group(struct gpe_node *node, const struct gpe_group *grp);
/*
 * The rank that a group with the members @view counts for: that of its most
 * senior member, since all nodes know it. Negative: there is none.
 */
int gpe_quota_rank(const struct gpe_node *node, const struct gpe_view *view);
/* In a group, @view comes after @old. */
void gpe_quota_view_change(struct gpe_node *node, const struct gpe_view *old,
			   const struct gpe_view *view);
/* May the node @rank have one member more, and one group more if @create? */
bool gpe_quota_allows(const struct gpe_node *node, u32 rank, bool create);

#endif /* GPE_DIRECTORY_QUOTA_H */
