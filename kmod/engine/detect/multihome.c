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

/* Return @path and the paths directly known to lead to the same node. */
static u64 gpe_direct_aliases(const struct gpe_node *node, u32 path)
{
	u64 direct = node->path[path].mh.aliases | BIT_ULL(path);
	u32 config_id = node->path[path].mh.config_id;
	const struct gpe_path *p;

	gpe_for_each_path(p, node)
		if (config_id && p->mh.config_id == config_id)
			direct |= gpe_path_bit(node, p);
	return direct;
}

u64 gpe_multihome_aliases(const struct gpe_node *node, u32 path)
{
	u64 rest = BIT_ULL(path), all = 0;

	while (rest) {
		u32 i = __ffs64(rest);

		all |= BIT_ULL(i);
		rest = (rest | gpe_direct_aliases(node, i)) & ~all;
	}
	return all;
}

/*
 * Count the remote nodes behind @paths, which are believed to lead to one node
 * (aliases): normally 1, more if the configuration wrongly groups them.
 */
static u32 gpe_count_distinct(const struct gpe_node *node, u64 paths)
{
	const struct gpe_path *p;
	u64 seen = 0;
	u32 n = 0;

	gpe_for_each_path_in(p, node, paths) {
		if (!p->id)
			continue;
		n += !gpe_paths_have_id(node, seen, p->id);
		seen |= gpe_path_bit(node, p);
	}
	return n ? n : 1;
}

void gpe_multihome_count_nodes(struct gpe_node *node)
{
	u32 i, before = node->n_configured;
	u64 seen = 0;

	node->n_configured = 0;
	for (i = 0; i < node->paths_end; i++) {
		u64 paths = BIT_ULL(i);

		if (!node->path[i].used || node->path[i].discovered ||
		    (seen & paths))
			continue;
		paths = gpe_multihome_aliases(node, i);
		seen |= paths;
		node->n_configured += gpe_count_distinct(node, paths);
	}
	/* Advertise the new expected votes before the next view is proposed. */
	if (node->n_configured != before)
		gpe_detect_announce(node);
}

void gpe_multihome_unlink(struct gpe_node *node, u32 path)
{
	struct gpe_path *p;

	gpe_for_each_path_in(p, node, node->path[path].mh.aliases)
		p->mh.aliases &= ~BIT_ULL(path);
	node->path[path].mh.aliases = 0;
}

void gpe_multihome_reset(struct gpe_node *node, u32 path)
{
	struct gpe_path *p = &node->path[path];
	u64 rest = p->mh.aliases & ~BIT_ULL(path);

	/* Paths to one node share its id: unlink a path whose id changed. */
	if (rest && node->path[__ffs64(rest)].id != p->id)
		gpe_multihome_unlink(node, path);
	p->mh.confirmed = false;
	gpe_multihome_count_nodes(node);
}

void gpe_multihome_confirm(struct gpe_node *node, u32 path)
{
	struct gpe_path *p = &node->path[path], *q;
	u64 aliases = 0;

	p->mh.confirmed = true;
	gpe_for_each_path_in(q, node, gpe_paths_to(node, p->id, p->inc))
		if (q->mh.confirmed)
			aliases |= q->mh.aliases | gpe_path_bit(node, q);
	gpe_for_each_path_in(q, node, aliases)
		q->mh.aliases = aliases;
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
		p->claim_ns >= p->heard_ns) ||
	       2 * (node->ctx.now - p->heard_ns) >
		       3 * node->ctx.cfg.heartbeat_ns;
}

enum gpe_id_status gpe_multihome_check_id(const struct gpe_node *node,
					  const struct gpe_pkt *pkt)
{
	const struct gpe_path *here = &node->path[pkt->path], *p;
	u64 aliases = gpe_multihome_aliases(node, pkt->path);
	enum gpe_id_status status = GPE_ID_FREE;

	/* Behind NAT, the paths to one node are not known as aliases. */
	aliases |= gpe_paths_to(node, here->id, here->inc);
	if (node->ctx.now - here->claim_ns > gpe_suspect_timeout(node, here))
		aliases = 0;
	gpe_for_each_path(p, node) {
		if (p == here || p->id != pkt->src || p->inc == pkt->src_inc ||
		    p->departed ||
		    node->ctx.now - p->heard_ns > gpe_suspect_timeout(node, p))
			continue;
		if (!(aliases & gpe_path_bit(node, p)))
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
	    (node->n_discovering && !node->n_configured))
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
