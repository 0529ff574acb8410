// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Multihoming. Unless a lower number is forced, a node expects at least one vote
 * per node. A peer with several addresses must therefore count once, and a
 * local address in the peer list not at all.
 *
 * Two paths are aliases if they were configured as one node, or if the same
 * incarnation was seen on both. They remain so, even if silent, until another
 * node appears on one of them. An equal node id is not enough: a node may
 * restart at another node's address, and that node would no longer be counted.
 *
 * An unidentified address counts as a node. The count can thus be too high for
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
	u32 config_id = node->path[path].mh.config_id, i;

	for (i = 0; config_id && i < node->paths_end; i++)
		if (node->path[i].used &&
		    node->path[i].mh.config_id == config_id)
			direct |= BIT_ULL(i);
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
 * (aliases): normally 1, more if the configuration wrongly groups them, 0 if
 * the addresses are local.
 */
static u32 gpe_count_distinct(const struct gpe_node *node, u64 paths)
{
	u64 rest, seen = 0;
	bool own = false;
	u32 n = 0;

	for (rest = paths; rest; rest &= rest - 1) {
		u32 i = __ffs64(rest);
		u64 others = seen;

		own |= node->path[i].mh.own_addr;
		if (node->path[i].mh.own_addr || !node->path[i].id)
			continue;
		while (others &&
		       node->path[__ffs64(others)].id != node->path[i].id)
			others &= others - 1;
		n += !others;
		seen |= BIT_ULL(i);
	}
	return n ? n : !own;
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
	u64 rest;

	for (rest = node->path[path].mh.aliases; rest; rest &= rest - 1)
		node->path[__ffs64(rest)].mh.aliases &= ~BIT_ULL(path);
	node->path[path].mh.aliases = 0;
}

void gpe_multihome_learn(struct gpe_node *node, u32 path)
{
	struct gpe_path *p = &node->path[path];
	u64 aliases = BIT_ULL(path), rest;
	u32 i;

	/* Paths to one node share its id: unlink a path whose id changed. */
	rest = p->mh.aliases & ~aliases;
	if (rest && node->path[__ffs64(rest)].id != p->id)
		gpe_multihome_unlink(node, path);
	for (i = 0; i < node->paths_end; i++)
		if (node->path[i].used && node->path[i].id == p->id &&
		    node->path[i].inc == p->inc)
			aliases |= node->path[i].mh.aliases | BIT_ULL(i);
	for (rest = aliases; rest; rest &= rest - 1)
		node->path[__ffs64(rest)].mh.aliases = aliases;
	p->mh.own_addr = false;
	gpe_multihome_count_nodes(node);
}

bool gpe_multihome_check_own(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];
	u64 sent;

	if (p->mh.own_addr || p->up)
		return true;
	if (pkt->type != GPE_PK_PROBE)
		return false;
	sent = pkt->hb.nonce ^ p->salt;
	if (sent > node->ctx.now || sent < (p->added_ns & ~1ULL))
		return false;
	p->mh.own_addr = true;
	gpe_multihome_count_nodes(node);
	return true;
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
	const struct gpe_path *here = &node->path[pkt->path];
	u64 aliases = gpe_multihome_aliases(node, pkt->path);
	enum gpe_id_status status = GPE_ID_FREE;
	u32 i;

	if (node->ctx.now - here->claim_ns > gpe_suspect_timeout(node, here))
		aliases = 0;
	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (i == pkt->path || !p->used || p->id != pkt->src ||
		    p->inc == pkt->src_inc || p->departed ||
		    node->ctx.now - p->heard_ns > gpe_suspect_timeout(node, p))
			continue;
		if (!(aliases & BIT_ULL(i)))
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
