/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Per-node directory quotas, enforced by the coordinator. Every node stores the
 * whole directory, so no node may fill it: a node's groups are limited to
 * GPE_QUOTA_FACTOR times the free slots, and likewise its members plus clients.
 */
#ifndef GPE_DIRECTORY_QUOTA_H
#define GPE_DIRECTORY_QUOTA_H

#include "base/node.h"

/*
 * Add @view to the usage counts (@by is 1), or take it out of them (-1). The group
 * is charged to the node of its most senior member.
 */
void gpe_quota_count(struct gpe_node *node, const struct gpe_view *view,
		     int by);
/* Return true if node @rank may add a member and, with @create, a group. */
bool gpe_quota_allows(const struct gpe_node *node, u32 rank, bool create,
		      enum gpe_share share);

#endif /* GPE_DIRECTORY_QUOTA_H */
