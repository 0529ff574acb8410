/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Connectivity: select the fully connected nodes that form the next primary
 * component, and decide which component yields after a split brain. Two nodes
 * are linked if each lists the other in its heartbeats.
 */
#ifndef GPE_CLUSTER_CLIQUE_H
#define GPE_CLUSTER_CLIQUE_H

#include "base/set.h"

struct gpe_path;
struct gpe_paths;

/*
 * Scratch space of gpe_clique_select(): the link graph by rank, and the search
 * stack of partial cliques (@set) with the ranks that can extend them (@cand).
 */
struct gpe_clique {
	struct gpe_set adjacent[GPE_NODES_MAX];
	struct gpe_set set[GPE_NODES_MAX + 1];
	struct gpe_set cand[GPE_NODES_MAX + 1];
};

/* Return true if the joining node at @path may be admitted now. */
bool gpe_newcomer_admissible(const struct gpe_node *node, u32 path);
/* Return true if the node at @path is linked to this node and to @paths. */
bool gpe_clique_can_add(const struct gpe_node *node, u32 path,
			const struct gpe_paths *paths);
/* Return the weight of @set for clique selection: votes, then node count. */
u32 gpe_clique_weight(const struct gpe_node *node, struct gpe_set set);
/*
 * Return the heaviest quorate clique of this node and ranks in @cand that is
 * found within GPE_CLIQUE_STEPS steps, or the empty set if none is found.
 */
struct gpe_set gpe_clique_select(const struct gpe_node *node,
				 struct gpe_set cand);
/* Return this node and the unsuspected ranks that are linked to it. */
struct gpe_set gpe_ranks_reachable(const struct gpe_node *node);
/* Return true if the node at @path can form a new cluster with this node. */
bool gpe_formation_candidate(const struct gpe_node *node, u32 path);
/* Return true if the node at @p is up and still in the current epoch. */
bool gpe_path_in_epoch(const struct gpe_node *node, const struct gpe_path *p);
/* Set @paths to the paths to the ranks in @mask, other than this node. */
void gpe_ranks_paths(const struct gpe_node *node, struct gpe_set mask,
		     struct gpe_paths *paths);
/* Return true if the nodes at @paths are pairwise linked. */
bool gpe_paths_are_clique(const struct gpe_node *node,
			  const struct gpe_paths *paths);
/* Drop from @paths each node that lacks a link to an earlier one that stays. */
void gpe_paths_keep_clique(const struct gpe_node *node,
			   struct gpe_paths *paths);

/* Where the heartbeats of a node place it, relative to this node's lineage. */
enum gpe_standing {
	GPE_STANDING_NO_OTHER, /* in our view or epoch, or in none */
	GPE_STANDING_EXCLUDED, /* outside our view, in an epoch whose end we know */
	GPE_STANDING_UNKNOWN, /* outside our view, in any other epoch */
};

enum gpe_standing gpe_standing_of(const struct gpe_node *node,
				  const struct gpe_path *p);
/*
 * Detect a split brain: return true if the node at @p is in another quorate
 * component to which this node's component might have to yield.
 */
bool gpe_component_is_foreign(const struct gpe_node *node,
			      const struct gpe_path *p);
/*
 * Return true if this side of a split brain must dissolve and join the side of
 * @p: ours is suspended, has the lower generation, or else the older epoch.
 */
bool gpe_component_yields_to(const struct gpe_node *node,
			     const struct gpe_path *p);

#endif /* GPE_CLUSTER_CLIQUE_H */
