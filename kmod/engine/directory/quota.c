// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* How much of the directory each node has caused; see share.h. */
#include "directory/quota.h"
#include "base/epoch.h"
#include "group/table.h"

/* One node alone gets what its host may ask for. */
static_assert(GPE_GROUPS_ALL == GPE_GROUPS_MAX + GPE_GROUPS_MAX / GPE_SHARE);
static_assert(GPE_MEMBERS_ALL == GPE_LOCALS_MAX + GPE_LOCALS_MAX / GPE_SHARE);

void gpe_shares_clear(struct gpe_node *node)
{
	memset(&node->shares, 0, sizeof(node->shares));
}

int gpe_share_rank(const struct gpe_node *node, const struct gpe_view *view)
{
	return view->n ? gpe_rank_of(&node->run, view->m[0].addr.node,
				     view->m[0].addr.inc) :
			 -ENOENT;
}

/* Counts the entries of @view from @from up to @to, or no longer. */
static void gpe_share_count(struct gpe_node *node, const struct gpe_view *view,
			    u32 from, u32 to, int by)
{
	struct gpe_near near = { .rank = -ENOENT };

	for (; from < to; from++) {
		int rank = gpe_rank_near(&node->run, &view->m[from].addr,
					 &near);

		if (rank < 0)
			continue;
		node->shares.of[rank].members += by;
		node->shares.members += by;
	}
}

static void gpe_share_clients(struct gpe_node *node,
			      const struct gpe_view *view, int by)
{
	u32 from = view->n + view->n_left;

	gpe_share_count(node, view, from, from + view->n_clients, by);
}

void gpe_share_open(struct gpe_node *node, const struct gpe_group *grp)
{
	int rank = gpe_share_rank(node, grp->latest);

	if (node->run.ep.self || rank < 0)
		return;
	node->shares.of[rank].groups++;
	gpe_share_count(node, grp->latest, 0, grp->latest->n, 1);
	gpe_share_clients(node, grp->latest, 1);
}

void gpe_share_change(struct gpe_node *node, const struct gpe_view *old,
		      const struct gpe_view *view)
{
	int was = gpe_share_rank(node, old), rank = gpe_share_rank(node, view);

	if (node->run.ep.self)
		return;
	if (was >= 0)
		node->shares.of[was].groups--;
	if (rank >= 0)
		node->shares.of[rank].groups++;
	gpe_share_count(node, view, view->n - view->n_joined, view->n, 1);
	gpe_share_count(node, view, view->n, view->n + view->n_left, -1);
	if (old->n_clients == view->n_clients)
		return;
	gpe_share_clients(node, old, -1);
	gpe_share_clients(node, view, 1);
}

/* Of @top places @all are taken, @held of them by one node. May it take more? */
static bool gpe_share_more(u32 held, u32 all, u32 top)
{
	return all < top && held < GPE_SHARE * (top - all);
}

bool gpe_share_left(const struct gpe_node *node, u32 rank, bool create)
{
	return gpe_share_more(node->shares.of[rank].members,
			      node->shares.members + node->shares.joining,
			      GPE_MEMBERS_ALL) &&
	       (!create || gpe_share_more(node->shares.of[rank].groups,
					  node->run.n_groups, GPE_GROUPS_ALL));
}
