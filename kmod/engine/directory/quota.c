// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Per-node quotas for groups and members in the directory; see
 * directory/quota.h.
 *
 * Every node stores the whole directory, so one node must not fill it. A node
 * may add a group or member only while it holds fewer than GPE_QUOTA_FACTOR
 * times the free slots, which leaves room for the others. Clients count as
 * members. Only the coordinator, which admits the joins, keeps the counts.
 *
 * A user may have an account on every node, so the last slots are reserved for root
 * and for those with an access grant; see enum gpe_share.
 */
#include "directory/quota.h"
#include "base/epoch.h"

/* A single node must be able to reach GPE_GROUPS_MAX and GPE_LOCALS_MAX. */
static_assert(GPE_CLUSTER_GROUPS_MAX ==
	      GPE_GROUPS_MAX + GPE_GROUPS_MAX / GPE_QUOTA_FACTOR);
static_assert(GPE_CLUSTER_MEMBERS_MAX >=
	      GPE_LOCALS_MAX + GPE_LOCALS_MAX / GPE_QUOTA_FACTOR);

void gpe_quota_count(struct gpe_node *node, const struct gpe_view *view, int by)
{
	struct gpe_quotas *quotas = &node->dir.quotas;
	u32 i;

	if (!gpe_is_coordinator(&node->ctx))
		return;

	for (i = 0; i < gpe_participants(view); i++) {
		int rank = gpe_addr_rank(&node->ctx,
					 &gpe_participant(view, i)->addr);

		if (rank < 0)
			continue;

		if (by < 0) {
			GPE_ASSERT(i || quotas->node[rank].groups);
			GPE_ASSERT(quotas->node[rank].members);
			GPE_ASSERT(quotas->members);
		}

		/* A group is charged to the node of its most senior member. */
		if (!i)
			quotas->node[rank].groups += by;
		quotas->node[rank].members += by;
		quotas->members += by;
	}
}

/* Return true if a node that holds @held of the @used slots, out of @max, may add one. */
static bool gpe_quota_below(u32 held, u32 used, u32 max, enum gpe_share share)
{
	return used < gpe_share_of(max, share) &&
	       held < GPE_QUOTA_FACTOR * (max - used);
}

bool gpe_quota_allows(const struct gpe_node *node, u32 rank, bool create,
		      enum gpe_share share)
{
	const struct gpe_quotas *quotas = &node->dir.quotas;
	u32 members = quotas->node[rank].members;

	GPE_ASSERT(gpe_is_coordinator(&node->ctx));

	if (members >= GPE_LOCALS_MAX)
		return false;

	/* Joins that are still batched take their slots already. */
	if (!gpe_quota_below(members, quotas->members + quotas->joining,
			     GPE_CLUSTER_MEMBERS_MAX, share))
		return false;

	if (!create)
		return true;
	return gpe_quota_below(quotas->node[rank].groups, node->ctx.groups.n,
			       GPE_CLUSTER_GROUPS_MAX, share);
}
