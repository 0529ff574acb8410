/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Multihoming: find the paths that lead to the same node (aliases), so that
 * votes are counted per node and not per address.
 */
#ifndef GPE_DETECT_MULTIHOME_H
#define GPE_DETECT_MULTIHOME_H

#include "gpe.h"

struct gpe_path;
struct gpe_paths;
struct gpe_pkt;

/* How a path relates to the other addresses of its node. */
struct gpe_path_multihome {
	u64 addr_hash; /* see struct gpe_ev_peer */
	u64 alias; /* if not 0, shared by paths that one incarnation has confirmed */
	u64 looped_until; /* own packets have arrived lately; for display only */
	u32 config_id; /* if not 0, shared by paths configured as one node */
	u16 sibling; /* the next path in the ring of those with @config_id */
	bool confirmed; /* the incarnation has named @addr_hash as its bearer */
};

enum gpe_id_status { GPE_ID_FREE, GPE_ID_UNDECIDED, GPE_ID_IN_USE };

/* Add @path and all other paths to the same node to the empty set @all. */
void gpe_multihome_aliases(const struct gpe_node *node, u32 path,
			   struct gpe_paths *all);
/* Recompute node->n_configured, the number of distinct configured peers. */
void gpe_multihome_count_nodes(struct gpe_node *node);
/* Set @p->mh.config_id, and link @p with the other paths that have it. */
void gpe_multihome_configure(struct gpe_node *node, struct gpe_path *p, u32 id);
/* Link @path with all other paths that the same incarnation has confirmed. */
void gpe_multihome_confirm(struct gpe_node *node, u32 path);
/**
 * gpe_multihome_check_id() - check a new incarnation for a duplicate node id
 * @node: the receiving node
 * @pkt: a valid RESPONSE from an incarnation that is new on its path
 *
 * A multihomed node that restarts reappears on one path first, while its old
 * incarnation still seems alive on the others. The id is a duplicate only if
 * the old incarnation keeps sending.
 *
 * Return: GPE_ID_FREE, GPE_ID_IN_USE if another live node has the id, or
 * GPE_ID_UNDECIDED if it is too early to know.
 */
enum gpe_id_status gpe_multihome_check_id(const struct gpe_node *node,
					  const struct gpe_pkt *pkt);

/* Return the votes that @cfg and the peers make up; 0 disables quorum. */
u32 gpe_expected_by(const struct gpe_node *node, const struct gpe_cfg *cfg);
/* The same for the node's settings; if suspended, at least its view's votes. */
u32 gpe_expected_votes(const struct gpe_node *node);

#endif /* GPE_DETECT_MULTIHOME_H */
