// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Admission. A view expects the highest number of votes that any of its nodes
 * expects, so one mistyped setting could cost all nodes their quorum. A view
 * therefore takes in only the nodes and settings that leave it a majority. The
 * election and the proposal use the same plan, so that no ballot is started for
 * a change that its proposal would omit.
 *
 * The plan includes the version; see "Rules of protocol versions" in protocol.rst.
 *
 * All nodes of a view must be a clique.
 *
 * A node speaks a range of protocol versions, of which the administrator may
 * set one. An epoch uses a single version.
 */
#include "cluster/admission.h"
#include "base/node.h"
#include "detect/multihome.h"
#include "detect/path.h"
#include "cluster/clique.h"

/* As the limit of gpe_admission_version(), this permits any version. */
#define GPE_ANY_VERSION U8_MAX

/*
 * Remove from @paths the nodes that expect too many votes: more than @floor,
 * and so many that the rest, with @votes more, are no majority. The nodes are
 * considered together, since several may make up a number that none would alone.
 * Return the votes that remain, including @votes.
 */
static u32 gpe_admission_fit(const struct gpe_node *node,
			     struct gpe_paths *paths, u32 votes, u32 floor)
{
	const struct gpe_path *p;
	bool removed;
	u32 sum;

	do {
		removed = false;

		sum = votes;
		gpe_for_each_path_in(p, node, paths)
			sum += p->hb.votes;

		gpe_for_each_path_in(p, node, paths) {
			if (p->hb.expected <= floor ||
			    gpe_majority(sum, p->hb.expected, false))
				continue;
			gpe_paths_del(paths, p);
			removed = true;
		}
	} while (removed);

	return sum;
}

void gpe_admission_formation(const struct gpe_node *node,
			     struct gpe_paths *paths)
{
	const struct gpe_path *p;

	*paths = (struct gpe_paths){};
	gpe_for_each_path(p, node)
		if (gpe_formation_candidate(node, p->nr))
			gpe_paths_add(paths, p);

	gpe_admission_fit(node, paths, node->ctx.cfg.votes, 0);
}

u32 gpe_admission_votes(const struct gpe_node *node, u32 rank)
{
	if (rank == node->ctx.ep.self)
		return node->ctx.cfg.votes;
	return node->path[node->ctx.ep.nodes[rank].path].hb.votes;
}

/* Find the joining nodes that extend the clique of @paths, one path per id. */
static void gpe_newcomers(const struct gpe_node *node,
			  const struct gpe_paths *paths,
			  struct gpe_paths *newcomers)
{
	u32 n = 1 + gpe_paths_count(node, paths);
	struct gpe_paths all = *paths;
	const struct gpe_path *p;

	*newcomers = (struct gpe_paths){};
	gpe_for_each_path(p, node) {
		if (n == GPE_NODES_MAX ||
		    !gpe_newcomer_admissible(node, p->nr) ||
		    !gpe_clique_can_add(node, p->nr, &all) ||
		    gpe_paths_have_id(node, &all, p->id))
			continue;

		gpe_paths_add(&all, p);
		gpe_paths_add(newcomers, p);
		n++;
	}
}

/*
 * Raise @plan->expected to the votes that one node expects. If the view's
 * @votes are no majority of those, that node counts with at most the number
 * @agreed in the closing epoch, until more nodes are present.
 */
static void gpe_admission_expect(struct gpe_admission *plan, u32 expected,
				 u32 agreed, u32 votes)
{
	if (!gpe_majority(votes, expected, false))
		expected = min(expected, agreed);
	plan->expected = max(plan->expected, expected);
}

/*
 * Complete @plan for survivors at @paths that have @votes together with this
 * node. Return true if the view has a majority of its expected votes.
 */
static bool gpe_admission_try(const struct gpe_node *node,
			      const struct gpe_paths *paths, u32 votes,
			      struct gpe_admission *plan)
{
	u32 agreed = node->ctx.ep.expected;
	const struct gpe_path *p;

	gpe_newcomers(node, paths, &plan->newcomers);
	votes = gpe_admission_fit(node, &plan->newcomers, votes, agreed);

	plan->expected = 0;
	gpe_admission_expect(plan, gpe_expected_votes(node), agreed, votes);
	gpe_for_each_path(p, node)
		if (gpe_paths_has(paths, p) ||
		    gpe_paths_has(&plan->newcomers, p))
			gpe_admission_expect(plan, p->hb.expected, agreed,
					     votes);

	/*
	 * Exactly half of the votes suffices only if two are expected. With
	 * more, two clusters could come to hold one half each ("Half only of
	 * two").
	 */
	return gpe_majority(votes, plan->expected, plan->expected == 2);
}

/*
 * Return true if this node and those at @paths, which have @votes together, are
 * known to be the whole cluster.
 */
static bool gpe_admission_complete(const struct gpe_node *node,
				   const struct gpe_paths *paths, u32 votes,
				   u32 expected)
{
	return votes >= expected &&
	       gpe_paths_count(node, paths) >= node->n_configured;
}

/*
 * Return the highest version that this node and those at @paths permit, or else the
 * lowest that they speak. Unless all have set a version, it is at most @limit.
 */
static u8 gpe_admission_version(const struct gpe_node *node,
				const struct gpe_paths *paths, u8 limit)
{
	const struct gpe_proto *own = &node->ctx.cfg.proto;
	u8 lowest = own->min, highest = own->set ?: own->max;
	const struct gpe_path *p;
	bool all_set = own->set;

	gpe_for_each_path_in(p, node, paths) {
		lowest = max(lowest, p->proto.min);
		highest = min(highest, p->proto.set ?: p->proto.max);
		if (!p->proto.set)
			all_set = false;
	}

	if (!all_set)
		highest = min(highest, limit);
	return max(lowest, highest);
}

u8 gpe_admission_first_version(const struct gpe_node *node,
			       const struct gpe_paths *paths,
			       const struct gpe_epoch *next)
{
	u32 votes = gpe_votes(next, gpe_all(next));
	u8 limit = node->ctx.ep.version;
	const struct gpe_path *p;

	/*
	 * Keep the highest version that one of the nodes has had in an epoch. A
	 * higher one could lock out an absent node.
	 */
	gpe_for_each_path_in(p, node, paths)
		limit = max(limit, p->hb.version);

	if (gpe_admission_complete(node, paths, votes, next->expected))
		limit = GPE_ANY_VERSION;

	return gpe_admission_version(node, paths, limit);
}

/* Return the version for survivors at @paths that have @votes with this node. */
static u8 gpe_admission_upgrade(const struct gpe_node *node,
				const struct gpe_paths *paths, u32 votes,
				u32 expected)
{
	u8 version = node->ctx.ep.version, limit = version;
	const struct gpe_path *p;
	struct gpe_paths present = *paths;

	/* A node that is too new to be admitted is not absent. */
	gpe_for_each_path(p, node) {
		if (!p->two_way || p->proto.min <= version ||
		    gpe_paths_have_id(node, &present, p->id))
			continue;
		gpe_paths_add(&present, p);
		votes += p->hb.votes;
	}

	/* The version rises only if no node is absent, and it never falls. */
	if (gpe_admission_complete(node, &present, votes, expected))
		limit = GPE_ANY_VERSION;
	return max(version, gpe_admission_version(node, paths, limit));
}

void gpe_admission_plan(const struct gpe_node *node, struct gpe_set survivors,
			struct gpe_admission *plan)
{
	u32 rank, votes = 0, old_votes = gpe_votes(&node->ctx.ep, survivors);
	struct gpe_paths paths;

	gpe_ranks_paths(node, survivors, &paths);
	gpe_set_for_each(rank, survivors)
		votes += gpe_admission_votes(node, rank);

	/* Lowered votes wait as long as they would cost the view its majority. */
	plan->new_votes = gpe_admission_try(node, &paths, votes, plan) ||
			  votes >= old_votes;
	if (!plan->new_votes)
		gpe_admission_try(node, &paths, old_votes, plan);

	/* A view that admits nodes keeps the version, which their snapshot has. */
	plan->version = node->ctx.ep.version;
	if (!gpe_paths_count(node, &plan->newcomers))
		plan->version = gpe_admission_upgrade(node, &paths, votes,
						      plan->expected);
}
