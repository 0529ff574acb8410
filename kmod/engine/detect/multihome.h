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

/* The two ways in which paths become aliases. Each links them in a ring. */
enum gpe_alias_ring {
	GPE_RING_CONFIGURED, /* they have the same gpe_path_multihome.config_id */
	GPE_RING_LEARNED, /* one incarnation has confirmed them */
	GPE_RINGS
};

/**
 * struct gpe_path_multihome - how a path relates to the other addresses of its node
 * @addr_hash: see struct gpe_ev_peer
 * @looped_until: own packets have arrived lately; for display only
 * @alias_tag: equal for paths that have ever been learned aliases; 0 if there was none
 * @bearers: the digest of its addresses that the node has stated with its confirmation
 * @config_id: if not 0, shared by the paths that are configured as one node
 * @owner: id of the last node that has confirmed the address, or 0. Only another
 *	confirmation changes it, so an attacker cannot
 * @next: the next path in each ring; the path itself if it is alone there
 * @confirmed: the incarnation at the path has named @addr_hash as its bearer
 * @redirected: it has not, and its node is known at another address
 */
struct gpe_path_multihome {
	u64 addr_hash;
	u64 looped_until;
	u64 alias_tag;
	u32 bearers;
	u32 config_id;
	u32 owner;
	u16 next[GPE_RINGS];
	bool confirmed;
	bool redirected;
};

enum gpe_id_status { GPE_ID_FREE, GPE_ID_UNDECIDED, GPE_ID_IN_USE };

/* Add @path and all other paths to the same node to the empty set @all. */
void gpe_multihome_aliases(const struct gpe_node *node, u32 path,
			   struct gpe_paths *all);
/* Recompute node->n_configured, the number of distinct configured peers. */
void gpe_multihome_count_nodes(struct gpe_node *node);
/* Set @p->mh.config_id, and link @p with the other paths that have it. */
void gpe_multihome_configure(struct gpe_node *node, struct gpe_path *p, u32 id);
/* Take @p out of all rings, before it is removed. */
void gpe_multihome_unlink(struct gpe_node *node, struct gpe_path *p);
/**
 * gpe_multihome_locate() - learn from a RESPONSE where its sender is
 * @node: the receiving node
 * @p: the path on which the sender has been identified
 * @bearer_hash: the address hash that the response names
 *
 * Confirms @p if that is its address. Otherwise decides whether @p is redirected.
 * Updates the sender's other paths, and the count of nodes.
 */
void gpe_multihome_locate(struct gpe_node *node, struct gpe_path *p,
			  u64 bearer_hash);
/**
 * gpe_multihome_check_id() - check a new incarnation for a duplicate node id
 * @node: the receiving node
 * @pkt: a valid RESPONSE from an incarnation that is new on its path
 *
 * A multihomed node that restarts reappears on one path first, while its old
 * incarnation still seems alive on the others. The id is a duplicate only if
 * the old incarnation keeps sending, and has responded to a challenge that is
 * younger than the claim. Only GPE_ID_FREE is meaningful before gpe_path_claim().
 *
 * Return: GPE_ID_FREE, GPE_ID_IN_USE if another live node has the id, or
 * GPE_ID_UNDECIDED if it is too early to know.
 */
enum gpe_id_status gpe_multihome_check_id(const struct gpe_node *node,
					  const struct gpe_pkt *pkt);

/* Return the votes that @cfg and the peers make up, at least 1. */
u32 gpe_expected_by(const struct gpe_node *node, const struct gpe_cfg *cfg);
/* The same for the node's settings; if suspended, at least its view's votes. */
u32 gpe_expected_votes(const struct gpe_node *node);

#endif /* GPE_DETECT_MULTIHOME_H */
