// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Selection of the primary component, and split brain detection.
 *
 * Every node sends to every other, so the survivors of a view change must be a
 * clique in the graph of two-way links, and they must have a quorum. Of such
 * cliques the one with the most votes wins. This excludes the faulty node
 * rather than the nodes that it cannot reach. Ties favor the senior node.
 *
 * A link counts only if the heartbeats of both nodes report it (compare Suresh
 * et al., Rapid, USENIX ATC 2018, where several observers decide).
 *
 * A component is a set of nodes that share a view, and the primary one has the
 * quorum. Of a path, p->reaches has the paths that its node reports to receive
 * from, and p->view_rank is that node's rank in our epoch, if it has one.
 *
 * Only after a record was forced in error can two components of a cluster have a
 * quorum. When those meet, one yields: its nodes leave their view, and join the other
 * as new incarnations.
 */
#include "cluster/clique.h"
#include "base/epoch.h"
#include "base/node.h"
#include "wire/packet.h"
#include "detect/path.h"
#include "cluster/paxos.h"
#include "cluster/reconfig.h"

/* Bound on gpe_clique_search(), which is exponential in the worst case. */
#define GPE_CLIQUE_STEPS (896 + 2 * GPE_NODES_MAX)

/* ---- links ---- */

bool gpe_path_in_epoch(const struct gpe_node *node, const struct gpe_path *p)
{
	return p->up && p->view_rank < node->ctx.ep.n &&
	       p->hb.epoch <= node->ctx.ep.epoch &&
	       !(p->hb.flags & GPE_HBF_LEFT_CLUSTER);
}

struct gpe_set gpe_ranks_reachable(const struct gpe_node *node)
{
	struct gpe_set reachable = GPE_SET_NONE;
	const struct gpe_path *p;

	gpe_for_each_path(p, node)
		if (p->two_way && gpe_path_in_epoch(node, p))
			gpe_set_add(&reachable, p->view_rank);

	reachable = gpe_set_minus(reachable, gpe_detect_suspects(node));
	gpe_set_add(&reachable, node->ctx.ep.self);
	return reachable;
}

void gpe_ranks_paths(const struct gpe_node *node, struct gpe_set mask,
		     struct gpe_paths *paths)
{
	u32 i;

	*paths = (struct gpe_paths){};
	gpe_set_for_each(i, gpe_set_and(mask, gpe_all(&node->ctx.ep)))
		if (node->ctx.ep.nodes[i].path < GPE_PATHS_MAX)
			gpe_paths_add(paths,
				      &node->path[node->ctx.ep.nodes[i].path]);
}

/* Return true if the nodes at paths @a and @b list each other as reachable. */
static bool gpe_paths_linked(const struct gpe_node *node, u32 a, u32 b)
{
	return a == b || (test_bit(b, node->path[a].reaches.map) &&
			  test_bit(a, node->path[b].reaches.map));
}

/* Return true if the node at @p lists all other nodes of @paths as reachable. */
static bool gpe_path_reaches_all(const struct gpe_node *node,
				 const struct gpe_path *p,
				 const struct gpe_paths *paths)
{
	u32 word;

	for (word = 0; word * BITS_PER_LONG < node->paths_end; word++) {
		unsigned long missing = paths->map[word] &
					~p->reaches.map[word];

		/* A node need not list itself. */
		if (word == p->nr / BITS_PER_LONG)
			missing &= ~BIT(p->nr % BITS_PER_LONG);
		if (missing)
			return false;
	}
	return true;
}

bool gpe_paths_are_clique(const struct gpe_node *node,
			  const struct gpe_paths *paths)
{
	const struct gpe_path *p;

	gpe_for_each_path_in(p, node, paths)
		if (!gpe_path_reaches_all(node, p, paths))
			return false;
	return true;
}

/*
 * A node that is in no view calls this often while the others start, and then most links are
 * missing. So the links are compared by words, and not pair by pair.
 */
void gpe_paths_keep_clique(const struct gpe_node *node, struct gpe_paths *paths)
{
	struct gpe_paths candidates = *paths;
	const struct gpe_path *p;
	u32 word;

	*paths = (struct gpe_paths){};
	gpe_for_each_path_in(p, node, &candidates) {
		if (!gpe_path_reaches_all(node, p, paths))
			continue;

		/* A later node stays a candidate only if this one lists it. */
		gpe_paths_add(paths, p);
		for (word = 0; word * BITS_PER_LONG < node->paths_end; word++)
			candidates.map[word] &= p->reaches.map[word];
	}
}

bool gpe_formation_candidate(const struct gpe_node *node, u32 path)
{
	const struct gpe_path *p = &node->path[path];

	return p->two_way && p->id != node->ctx.cfg.id &&
	       (p->hb.state == GPE_ST_JOINING ||
		p->hb.state == GPE_ST_SUSPENDED) &&
	       gpe_path_lookup(node, p->id, p->inc) == path;
}

bool gpe_clique_can_add(const struct gpe_node *node, u32 path,
			const struct gpe_paths *paths)
{
	const struct gpe_path *p;

	gpe_for_each_path_in(p, node, paths)
		if (!gpe_paths_linked(node, path, p->nr))
			return false;
	return node->path[path].two_way;
}

/* ---- maximum-weight clique ---- */

/* Fill gpe_clique.adjacent with the links among @ranks, to which @paths lead. */
static void gpe_clique_graph(const struct gpe_node *node, struct gpe_set ranks,
			     const struct gpe_paths *paths)
{
	struct gpe_set *adjacent = node->cluster->clique.adjacent;
	const struct gpe_path *p, *q;
	struct gpe_paths missing;
	u32 i;

	/* Start from the complete graph, since the missing links are few. */
	gpe_set_for_each(i, ranks)
		adjacent[i] = ranks;

	gpe_for_each_path_in(p, node, paths) {
		GPE_ASSERT(p->view_rank < node->ctx.ep.n);
		for (i = 0; i < ARRAY_SIZE(missing.map); i++)
			missing.map[i] = paths->map[i] & ~p->reaches.map[i];
		gpe_for_each_path_in(q, node, &missing) {
			gpe_set_del(&adjacent[p->view_rank], q->view_rank);
			gpe_set_del(&adjacent[q->view_rank], p->view_rank);
		}
	}
}

u32 gpe_clique_weight(const struct gpe_node *node, struct gpe_set set)
{
	/* One vote outweighs any number of nodes. */
	return gpe_votes(&node->ctx.ep, set) * (GPE_NODES_MAX + 1) +
	       gpe_set_count(set);
}

/*
 * Find the heaviest quorate clique by branch and bound. The branch that
 * includes the lowest rank is searched first, so ties favor senior nodes.
 */
static struct gpe_set gpe_clique_search(const struct gpe_node *node,
					struct gpe_set ranks)
{
	struct gpe_clique *clique = &node->cluster->clique;
	u32 depth = 1, steps, best_weight = 0;
	struct gpe_set best = GPE_SET_NONE;

	clique->set[0] = gpe_set_of(node->ctx.ep.self);
	clique->cand[0] = ranks;

	for (steps = 0; depth && steps < GPE_CLIQUE_STEPS; steps++) {
		struct gpe_set set = clique->set[depth - 1];
		struct gpe_set rest = clique->cand[depth - 1];
		struct gpe_set all = gpe_set_or(set, rest);
		u32 first;

		/* Prune a branch that cannot win even with all its candidates. */
		if (gpe_clique_weight(node, all) <= best_weight ||
		    !gpe_quorum(&node->ctx.ep, all)) {
			depth--;
			continue;
		}

		if (gpe_set_empty(rest)) {
			best = set;
			best_weight = gpe_clique_weight(node, set);
			depth--;
			continue;
		}

		/*
		 * Leave the branch without @first on the stack; push that with
		 * it.
		 */
		first = gpe_set_first(rest);
		gpe_set_del(&rest, first);
		gpe_set_add(&set, first);
		clique->cand[depth - 1] = rest;
		GPE_ASSERT(depth < ARRAY_SIZE(clique->set));
		clique->set[depth] = set;
		clique->cand[depth] =
			gpe_set_and(rest, clique->adjacent[first]);
		depth++;
	}
	return best;
}

struct gpe_set gpe_clique_select(const struct gpe_node *node,
				 struct gpe_set cand)
{
	struct gpe_set ranks = GPE_SET_NONE, set;
	const struct gpe_path *p;
	struct gpe_paths paths;

	GPE_ASSERT(node->ctx.ep.self < node->ctx.ep.n);

	/*
	 * Only the candidates that are linked to this node can be in its
	 * clique.
	 */
	gpe_ranks_paths(node, cand, &paths);
	gpe_for_each_path_in(p, node, &paths)
		if (p->two_way && p->view_rank < node->ctx.ep.n)
			gpe_set_add(&ranks, p->view_rank);

	set = ranks;
	gpe_set_add(&set, node->ctx.ep.self);
	if (!gpe_quorum(&node->ctx.ep, set))
		return GPE_SET_NONE;

	/* Usually no link among them is missing, and no search is needed. */
	gpe_ranks_paths(node, ranks, &paths);
	if (gpe_paths_are_clique(node, &paths))
		return set;

	gpe_clique_graph(node, ranks, &paths);
	return gpe_clique_search(node, ranks);
}

/* ---- newcomers and split brain ---- */

bool gpe_newcomer_admissible(const struct gpe_node *node, u32 path)
{
	const struct gpe_path *p = &node->path[path];

	if (!p->two_way || p->hb.state != GPE_ST_JOINING)
		return false;
	if (p->view_rank < node->ctx.ep.n || p->id == node->ctx.cfg.id)
		return false;

	if (!gpe_path_admitted(node, p))
		return false;

	/*
	 * By joining, a host would lose its forced record, and all changes since. A volatile
	 * host is exempt, since its peers may have restarted with a supplied record.
	 */
	if (p->hb.disk &&
	    p->hb.record.generation > node->record.rec->id.generation)
		return false;

	/* The node could not read the packets of the view. */
	if (!gpe_speaks(&p->proto, node->ctx.ep.version))
		return false;

	/* Wait briefly, so that several nodes join in one view change. */
	if (!p->hb.joining_ns ||
	    node->ctx.now - p->hb.joining_ns < GPE_GATHER_NS)
		return false;

	if (p->delay.delayed)
		return false;

	/* Flap damping: a node that left soon after it joined is held off. */
	return node->ctx.now >= p->flap.until;
}

/*
 * Return true if the other nodes may have formed a new component while this
 * node is suspended. After a total restart with a slow wall clock the new epoch
 * number is below ours, so gpe_cluster_catch_up() does not apply.
 */
static bool gpe_component_reformed(const struct gpe_node *node,
				   const struct gpe_path *p)
{
	return node->ctx.state == GPE_ST_SUSPENDED &&
	       p->hb.epoch < node->ctx.ep.epoch;
}

/* Return true if this node operates in a view that has a quorum. */
static bool gpe_in_component(const struct gpe_node *node)
{
	return node->ctx.state == GPE_ST_NORMAL && node->quorate &&
	       gpe_has_lease(&node->ctx);
}

enum gpe_standing gpe_standing_of(const struct gpe_node *node,
				  const struct gpe_path *p)
{
	if (!p->hb.epoch || p->view_rank < node->ctx.ep.n)
		return GPE_STANDING_NO_OTHER;
	if (gpe_decision(node, p->hb.epoch))
		return GPE_STANDING_EXCLUDED;
	if (p->hb.epoch == node->ctx.ep.epoch)
		return GPE_STANDING_NO_OTHER;
	return GPE_STANDING_UNKNOWN;
}

bool gpe_component_is_foreign(const struct gpe_node *node,
			      const struct gpe_path *p)
{
	if (!gpe_in_component(node) && !gpe_component_reformed(node, p))
		return false;

	if (gpe_record_is_foreign(node, &p->hb.record))
		return false;

	/* The other node must be in a quorate view. */
	if (p->hb.state != GPE_ST_NORMAL || !(p->hb.flags & GPE_HBF_QUORATE))
		return false;

	/* If we know how its epoch ended, it only lags behind in our lineage. */
	return gpe_standing_of(node, p) == GPE_STANDING_UNKNOWN;
}

bool gpe_component_yields_to(const struct gpe_node *node,
			     const struct gpe_path *p)
{
	u32 generation = gpe_record_id_of(node->record.rec).generation;

	if (node->ctx.state == GPE_ST_SUSPENDED)
		return true;
	if (p->hb.record.generation != generation)
		return p->hb.record.generation > generation;
	return p->hb.epoch > node->ctx.ep.epoch;
}
