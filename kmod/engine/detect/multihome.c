// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Multihoming; see "One vote per node" in protocol.rst. An equal node id does not
 * make two paths aliases: a node may restart at another node's address, and that
 * node would no longer be counted.
 *
 * An unconfirmed address counts as a node. The count can thus be too high for
 * a while, which at worst costs the quorum. It is never too low, which could
 * cause a split brain.
 */
#include "detect/multihome.h"
#include "base/node.h"
#include "wire/packet.h"
#include "detect/heartbeat.h"
#include "detect/path.h"
#include "detect/timeout.h"

void gpe_multihome_configure(struct gpe_node *node, struct gpe_path *p, u32 id)
{
	struct gpe_path *q = p;

	while (q->mh.sibling != p->nr)
		q = &node->path[q->mh.sibling];
	q->mh.sibling = p->mh.sibling;
	p->mh.sibling = p->nr;
	p->mh.config_id = id;
	gpe_for_each_path(q, node) {
		if (id && q != p && q->mh.config_id == id) {
			swap(p->mh.sibling, q->mh.sibling);
			break;
		}
	}
}

void gpe_multihome_aliases(const struct gpe_node *node, u32 path,
			   struct gpe_paths *all)
{
	struct gpe_paths rest = {};
	const struct gpe_path *p, *q;

	for (; path < node->paths_end;
	     path = find_next_bit(rest.map, node->paths_end, 0)) {
		p = &node->path[path];
		gpe_paths_add(all, p);
		gpe_paths_del(&rest, p);
		if (!gpe_paths_has(all, &node->path[p->mh.sibling]))
			gpe_paths_add(&rest, &node->path[p->mh.sibling]);
		gpe_for_each_path_by_id(q, node, p->id, p->id)
			if (p->mh.alias && q->mh.alias == p->mh.alias &&
			    !gpe_paths_has(all, q))
				gpe_paths_add(&rest, q);
	}
}

/* Return true if no other path is known to lead to the node at @p. */
static bool gpe_path_alone(const struct gpe_path *p)
{
	return !p->mh.alias && p->mh.sibling == p->nr;
}

/*
 * Count the remote nodes behind @path and its aliases: normally 1, more if the
 * configuration wrongly groups them. Add these paths to @seen.
 */
static u32 gpe_count_distinct(const struct gpe_node *node, u32 path,
			      struct gpe_paths *seen)
{
	struct gpe_paths paths = {}, counted = {};
	const struct gpe_path *p;
	u32 n = 0;

	gpe_multihome_aliases(node, path, &paths);
	gpe_for_each_path_in(p, node, &paths) {
		n += p->id && !gpe_paths_have_id(node, &counted, p->id);
		gpe_paths_add(&counted, p);
		gpe_paths_add(seen, p);
	}
	return n ? n : 1;
}

void gpe_multihome_count_nodes(struct gpe_node *node)
{
	u32 before = node->n_configured;
	struct gpe_paths seen = {};
	const struct gpe_path *p;

	node->n_configured = 0;
	gpe_for_each_path(p, node) {
		if (!p->used || p->discovered)
			continue;
		if (gpe_path_alone(p))
			node->n_configured++;
		else if (!gpe_paths_has(&seen, p))
			node->n_configured +=
				gpe_count_distinct(node, p->nr, &seen);
	}
	/* Advertise the new expected votes before the next view is proposed. */
	if (node->n_configured != before)
		gpe_detect_announce(node);
}

void gpe_multihome_confirm(struct gpe_node *node, u32 path)
{
	struct gpe_path *p = &node->path[path], *q, *r;

	p->mh.confirmed = true;
	if (!gpe_path_has_other(node, p))
		return;
	p->mh.alias = p->mh.alias ?: ++node->detect->last_alias;
	gpe_for_each_path_to(q, node, p->id, p->inc) {
		u64 old = q->mh.alias;

		if (!q->mh.confirmed || old == p->mh.alias)
			continue;
		gpe_for_each_path_by_id(r, node, p->id, p->id)
			if (r == q || (old && r->mh.alias == old))
				r->mh.alias = p->mh.alias;
	}
	gpe_multihome_count_nodes(node);
}

/*
 * Return true if the old incarnation at @p has ended: the sender of @pkt has
 * since been seen on @p, or @p was silent for 1.5 heartbeat intervals.
 */
static bool gpe_incarnation_ended(const struct gpe_node *node,
				  const struct gpe_path *p,
				  const struct gpe_pkt *pkt)
{
	return (p->claim_id == pkt->src && p->claim_inc == pkt->src_inc &&
		p->claim_ns >= gpe_path_heard(p)) ||
	       2 * (node->ctx.now - gpe_path_heard(p)) >
		       3 * node->ctx.cfg.heartbeat_ns;
}

enum gpe_id_status gpe_multihome_check_id(const struct gpe_node *node,
					  const struct gpe_pkt *pkt)
{
	const struct gpe_path *here = &node->path[pkt->path], *p;
	enum gpe_id_status status = GPE_ID_FREE;
	struct gpe_paths aliases = {};

	if (node->ctx.now - here->claim_ns <= gpe_suspect_timeout(node, here)) {
		gpe_multihome_aliases(node, pkt->path, &aliases);
		/* Behind NAT, the paths to one node are not known as aliases. */
		gpe_for_each_path_to(p, node, here->id, here->inc)
			gpe_paths_add(&aliases, p);
	}
	gpe_for_each_path_by_id(p, node, pkt->src, pkt->src) {
		if (p == here || p->inc == pkt->src_inc || p->departed ||
		    node->ctx.now - gpe_path_heard(p) >
			    gpe_suspect_timeout(node, p))
			continue;
		if (!gpe_paths_has(&aliases, p))
			return GPE_ID_IN_USE;
		if (!gpe_incarnation_ended(node, p, pkt))
			status = GPE_ID_UNDECIDED;
	}
	return status;
}

u32 gpe_expected_by(const struct gpe_node *node, const struct gpe_cfg *cfg)
{
	if (cfg->partition == GPE_PARTITION_NONE)
		return 0;
	if ((cfg->expected_votes && cfg->forced) ||
	    (node->ctx.n_discovering && !node->n_configured))
		return cfg->expected_votes;
	return max(cfg->expected_votes, 1 + node->n_configured);
}

u32 gpe_expected_votes(const struct gpe_node *node)
{
	u32 own = gpe_expected_by(node, &node->ctx.cfg);

	if (node->ctx.cfg.partition == GPE_PARTITION_NONE)
		return 0;
	if (node->ctx.state == GPE_ST_SUSPENDED && node->ctx.ep.expected)
		own = max(own,
			  gpe_votes(&node->ctx.ep, gpe_all(&node->ctx.ep)));
	return own;
}
