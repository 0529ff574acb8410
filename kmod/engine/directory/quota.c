// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Per-node quotas for groups and members in the directory; see directory/quota.h. */
#include "directory/quota.h"
#include "base/epoch.h"
#include "group/table.h"

/* A single node must be able to reach GPE_GROUPS_MAX and GPE_LOCALS_MAX. */
static_assert(GPE_CLUSTER_GROUPS_MAX ==
	      GPE_GROUPS_MAX + GPE_GROUPS_MAX / GPE_QUOTA_FACTOR);
static_assert(GPE_CLUSTER_MEMBERS_MAX >=
	      GPE_LOCALS_MAX + GPE_LOCALS_MAX / GPE_QUOTA_FACTOR);

int gpe_quota_rank(const struct gpe_node *node, const struct gpe_view *view)
{
	return view->n ? gpe_addr_rank(&node->ctx, &view->m[0].addr) : -ENOENT;
}

/* Add @by to the usage of the nodes of @view->m[@from] to @view->m[@to - 1]. */
static void gpe_quota_count(struct gpe_node *node, const struct gpe_view *view,
			    u32 from, u32 to, int by)
{
	for (; from < to; from++) {
		int rank = gpe_addr_rank(&node->ctx, &view->m[from].addr);

		if (rank < 0)
			continue;
		node->dir.quotas.node[rank].members += by;
		node->dir.quotas.members += by;
	}
}

static void gpe_quota_clients(struct gpe_node *node,
			      const struct gpe_view *view, int by)
{
	u32 from = view->n + view->n_left;

	gpe_quota_count(node, view, from, from + view->n_clients, by);
}

void gpe_quota_add_group(struct gpe_node *node, const struct gpe_group *grp)
{
	int rank = gpe_quota_rank(node, grp->latest);

	if (!gpe_is_coordinator(&node->ctx) || rank < 0)
		return;
	node->dir.quotas.node[rank].groups++;
	gpe_quota_count(node, grp->latest, 0, grp->latest->n, 1);
	gpe_quota_clients(node, grp->latest, 1);
}

void gpe_quota_view_change(struct gpe_node *node, const struct gpe_view *old,
			   const struct gpe_view *view)
{
	int old_rank = gpe_quota_rank(node, old),
	    rank = gpe_quota_rank(node, view);

	if (!gpe_is_coordinator(&node->ctx))
		return;
	if (old_rank >= 0)
		node->dir.quotas.node[old_rank].groups--;
	if (rank >= 0)
		node->dir.quotas.node[rank].groups++;
	gpe_quota_count(node, view, view->n - view->n_joined, view->n, 1);
	gpe_quota_count(node, view, view->n, view->n + view->n_left, -1);
	if (old->n_clients == view->n_clients)
		return;
	gpe_quota_clients(node, old, -1);
	gpe_quota_clients(node, view, 1);
}

/* Return true if a node that holds @held of the @used slots, out of @max, may add one. */
static bool gpe_quota_below(u32 held, u32 used, u32 max)
{
	return used < max && held < GPE_QUOTA_FACTOR * (max - used);
}

bool gpe_quota_allows(const struct gpe_node *node, u32 rank, bool create)
{
	return node->dir.quotas.node[rank].members < GPE_LOCALS_MAX &&
	       gpe_quota_below(node->dir.quotas.node[rank].members,
			       node->dir.quotas.members +
				       node->dir.quotas.joining,
			       GPE_CLUSTER_MEMBERS_MAX) &&
	       (!create ||
		gpe_quota_below(node->dir.quotas.node[rank].groups,
				node->ctx.groups.n, GPE_CLUSTER_GROUPS_MAX));
}
