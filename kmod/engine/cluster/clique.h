/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Which nodes hear each other, and which of them can go on together. May use
 * all layers below. Heard both ways: two nodes hear each other. A foreign node
 * is in another chain of epochs that goes on, too.
 */
#ifndef GPE_CLUSTER_CLIQUE_H
#define GPE_CLUSTER_CLIQUE_H

#include "gpe.h"
#include "base/set.h"

struct gpe_path;

/* May the node at @path be let in now? */
bool gpe_newcomer_admissible(const struct gpe_node *node, u32 path);
/* Does the node at @path hear this one and all those at @paths, and they it? */
bool gpe_clique_can_add(const struct gpe_node *node, u32 path, u64 paths);
/* How good a set of ranks is: the more votes the better, then the more nodes. */
u32 gpe_clique_weight(const struct gpe_node *node, struct gpe_set set);
/*
 * The best choice of ranks in @cand, with this node, that all hear each other
 * and have a quorum. Empty: there is none.
 */
struct gpe_set gpe_clique_select(const struct gpe_node *node,
				 struct gpe_set cand);
/* Ranks heard both ways and not suspected, with this node. */
struct gpe_set gpe_ranks_reachable(const struct gpe_node *node);
/*
 * Does this node hear a quorum whose nodes all hear each other? Without that it
 * need not start a ballot.
 */
bool gpe_has_quorum(const struct gpe_node *node);
/* Can the node at @path take part in a formation with this one? */
bool gpe_formation_candidate(const struct gpe_node *node, u32 path);
/*
 * Is there a foreign chain that this one has to yield to? Then that one takes
 * newcomers in, and not this one. Only where no votes are expected.
 */
bool gpe_component_must_yield(const struct gpe_node *node);
/* Is the node at @p heard, and still in the current epoch? */
bool gpe_path_in_epoch(const struct gpe_node *node, const struct gpe_path *p);
/* Paths to the ranks in @mask, without this node itself. */
u64 gpe_ranks_paths(const struct gpe_node *node, struct gpe_set mask);
/* Do all nodes at @paths hear each other? */
bool gpe_paths_are_clique(const struct gpe_node *node, u64 paths);
/* Do the node at @path and all those at @paths hear each other? */
bool gpe_path_linked_to_all(const struct gpe_node *node, u32 path, u64 paths);
/*
 * Is the node at @p in a foreign chain that this node might have to yield to?
 * Either this node goes on in its own chain, or it is suspended where no votes
 * are expected.
 */
bool gpe_component_is_foreign(const struct gpe_node *node,
			      const struct gpe_path *p);
/*
 * Does this node's chain yield to the foreign one at @p? The one with fewer
 * votes does, of equal ones the older epoch, and one that is suspended in any
 * case. Two chains only meet where no votes are expected.
 */
bool gpe_component_yields_to(const struct gpe_node *node,
			     const struct gpe_path *p);

#endif /* GPE_CLUSTER_CLIQUE_H */
