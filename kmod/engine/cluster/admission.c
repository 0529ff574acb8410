// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Admission. A view expects the highest number of votes that any of its nodes
 * expects, so one mistyped setting could cost all nodes their quorum. A view
 * therefore takes in only the nodes and settings that leave it a majority. The
 * election and the proposal use the same plan, so that no ballot is started for
 * a change that its proposal would omit.
 *
 * The plan includes the protocol version; see "Rules of versions" in protocol.rst.
 */
#include "cluster/admission.h"
#include "base/node.h"
#include "detect/multihome.h"
#include "detect/path.h"
#include "cluster/clique.h"

/*
 * Remove from *@paths the nodes that expect too many votes: more than @floor,
 * and so many that the rest, with @votes more, are no majority. The nodes are
 * considered together, since several may make up a number that none would alone.
 * Return the votes that remain, including @votes.
 */
static u32 gpe_admission_fit(const struct gpe_node *node, u64 *paths, u32 votes,
			     u32 floor)
{
	const struct gpe_path *p;
	u64 was;
	u32 sum;

	do {
		was = *paths;
		sum = votes;
		gpe_for_each_path_in(p, node, was)
			sum += p->hb.votes;
		gpe_for_each_path_in(p, node, was)
			if (p->hb.expected > floor &&
			    !gpe_majority(sum, p->hb.expected, false))
				*paths &= ~gpe_path_bit(node, p);
	} while (*paths != was);
	return sum;
}

u64 gpe_admission_formation(const struct gpe_node *node)
{
	u64 paths = 0;
	u32 i;

	for (i = 0; i < node->paths_end; i++)
		if (gpe_formation_candidate(node, i))
			paths |= BIT_ULL(i);
	gpe_admission_fit(node, &paths, node->ctx.cfg.votes, 0);
	return paths;
}

u32 gpe_admission_votes(const struct gpe_node *node, u32 rank)
{
	if (rank == node->ctx.ep.self)
		return node->ctx.cfg.votes;
	return node->path[node->ctx.ep.nodes[rank].path].hb.votes;
}

/* Return the joining nodes that extend the clique of @paths, one path per id. */
static u64 gpe_newcomers(const struct gpe_node *node, u64 paths)
{
	u64 all = paths;
	u32 i;

	for (i = 0; i < node->paths_end && hweight64(all) + 1 < GPE_NODES_MAX;
	     i++)
		if (gpe_newcomer_admissible(node, i) &&
		    gpe_clique_can_add(node, i, all) &&
		    !gpe_paths_have_id(node, all, node->path[i].id))
			all |= BIT_ULL(i);
	return all == paths || gpe_component_must_yield(node) ? 0 :
								all & ~paths;
}

/*
 * Complete @plan for survivors at @paths that have @votes together with this
 * node. Return true if the view has a majority of its expected votes.
 */
static bool gpe_admission_try(const struct gpe_node *node, u64 paths, u32 votes,
			      struct gpe_admission *plan)
{
	u32 agreed = node->ctx.ep.expected;
	u32 expected = gpe_expected_votes(node);

	plan->newcomers = gpe_newcomers(node, paths);
	votes = gpe_admission_fit(node, &plan->newcomers, votes, agreed);
	plan->expected = 0;
	for (paths |= plan->newcomers;; paths &= paths - 1) {
		/* A survivor's higher number waits until the view can afford it. */
		if (agreed && !gpe_majority(votes, expected, false))
			expected = min(expected, agreed);
		plan->expected = max(plan->expected, expected);
		if (!paths)
			break;
		expected = node->path[__ffs64(paths)].hb.expected;
	}
	return gpe_majority(votes, plan->expected, plan->expected == 2);
}

/*
 * Return true if this node and those at @paths, which have @votes together, are
 * known to be the whole cluster.
 */
static bool gpe_admission_complete(const struct gpe_node *node, u64 paths,
				   u32 votes, u32 expected)
{
	return (expected || node->n_configured) && votes >= expected &&
	       hweight64(paths) >= node->n_configured;
}

/*
 * Return the highest version that this node and those at @paths permit, or else the
 * lowest that they speak. Unless all have set a version, it is at most @limit.
 */
static u8 gpe_admission_version(const struct gpe_node *node, u64 paths,
				u8 limit)
{
	const struct gpe_proto *own = &node->ctx.cfg.proto;
	u8 lowest = own->min, highest = own->set ?: own->max;
	const struct gpe_path *p;
	bool all_set = own->set;

	gpe_for_each_path_in(p, node, paths) {
		lowest = max(lowest, p->proto.min);
		highest = min(highest, p->proto.set ?: p->proto.max);
		all_set &= p->proto.set != 0;
	}
	return max(lowest, all_set ? highest : min(highest, limit));
}

u8 gpe_admission_first_version(const struct gpe_node *node, u64 paths,
			       const struct gpe_epoch *next)
{
	u32 votes = gpe_votes(next, gpe_all(next));
	u8 limit = node->ctx.ep.version;
	const struct gpe_path *p;

	gpe_for_each_path_in(p, node, paths)
		limit = max(limit, p->hb.version);
	/* Where no view is ever complete, only the first one can choose. */
	if (gpe_admission_complete(node, paths, votes, next->expected) ||
	    (!limit && !next->expected && !node->n_configured))
		limit = U8_MAX;
	return gpe_admission_version(node, paths, limit);
}

/* Return the version for survivors at @paths that have @votes with this node. */
static u8 gpe_admission_upgrade(const struct gpe_node *node, u64 paths,
				u32 votes, u32 expected)
{
	u8 version = node->ctx.ep.version, limit = version;
	const struct gpe_path *p;
	u64 present = paths;

	/* A node that is too new to be admitted is not absent. */
	gpe_for_each_path(p, node) {
		if (!p->two_way || p->proto.min <= version ||
		    gpe_paths_have_id(node, present, p->id))
			continue;
		present |= gpe_path_bit(node, p);
		votes += p->hb.votes;
	}
	if (gpe_admission_complete(node, present, votes, expected))
		limit = U8_MAX;
	return max(version, gpe_admission_version(node, paths, limit));
}

void gpe_admission_plan(const struct gpe_node *node, struct gpe_set survivors,
			struct gpe_admission *plan)
{
	u32 rank, votes = 0, old_votes = gpe_votes(&node->ctx.ep, survivors);
	u64 paths = gpe_ranks_paths(node, survivors);

	gpe_set_for_each(rank, survivors)
		votes += gpe_admission_votes(node, rank);
	plan->new_votes = gpe_admission_try(node, paths, votes, plan) ||
			  votes >= old_votes;
	if (!plan->new_votes)
		gpe_admission_try(node, paths, old_votes, plan);
	plan->version = node->ctx.ep.version;
	if (!plan->newcomers)
		plan->version = gpe_admission_upgrade(node, paths, votes,
						      plan->expected);
}
