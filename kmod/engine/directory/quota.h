/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Per-node directory quotas, enforced by the coordinator. Every node stores the
 * whole directory, so no node may fill it: a node's groups are limited to
 * GPE_QUOTA_FACTOR times the free slots, and likewise its members plus clients.
 */
#ifndef GPE_DIRECTORY_QUOTA_H
#define GPE_DIRECTORY_QUOTA_H

#include "base/node.h"

struct gpe_group;

/* Count @grp and its members when the group enters a new epoch. */
void gpe_quota_add_group(struct gpe_node *node, const struct gpe_group *grp);
/*
 * Return the rank that is charged for a group: the node of the most senior
 * member of @view, which every node can determine. Negative if there is no such
 * node.
 */
int gpe_quota_rank(const struct gpe_node *node, const struct gpe_view *view);
/* Update the usage counts for a group's view change from @old to @view. */
void gpe_quota_view_change(struct gpe_node *node, const struct gpe_view *old,
			   const struct gpe_view *view);
/* Return true if node @rank may add a member and, with @create, a group. */
bool gpe_quota_allows(const struct gpe_node *node, u32 rank, bool create);

#endif /* GPE_DIRECTORY_QUOTA_H */
