// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * How many votes are to be expected, if nobody has said so? One for each node.
 * So a node that was configured with several addresses counts once, and this
 * node's own address among its peers does not count.
 *
 * Two addresses belong to one node if the host was told so, or if one
 * incarnation was heard at both. That stays valid while the node is
 * silent, until another node is heard at one of the two. The same node id alone
 * is not enough: a node may come back at an address that was another node's,
 * and that other node would not be counted any more.
 *
 * An address of which nothing is known counts as a node. So the number may be
 * too large for a while; at worst that costs a quorum. It is never too small:
 * then two chains could go on.
 */
#include "detect/multihome.h"
#include "base/node.h"
#include "wire/packet.h"
#include "detect/heartbeat.h"
#include "detect/path.h"
#include "detect/timeout.h"

/*
 * @path, and the paths that were configured as the same node or where the same
 * incarnation was heard.
 */
static u64 gpe_kin_near(const struct gpe_node *node, u32 path)
{
	u64 near = node->path[path].kin | BIT_ULL(path);
	u32 of = node->path[path].of, i;

	for (i = 0; of && i < node->paths_end; i++)
		if (node->path[i].used && node->path[i].of == of)
			near |= BIT_ULL(i);
	return near;
}

u64 gpe_kin_of(const struct gpe_node *node, u32 path)
{
	u64 left = BIT_ULL(path), all = 0;

	while (left) {
		u32 i = __ffs64(left);

		all |= BIT_ULL(i);
		left = (left | gpe_kin_near(node, i)) & ~all;
	}
	return all;
}

/*
 * Number of other nodes behind the paths of one kin. That is one, except in two
 * cases: more if the host was told wrongly that they are one node, none if they
 * are addresses of this node.
 */
static u32 gpe_kin_nodes(const struct gpe_node *node, u64 paths)
{
	u64 left, seen = 0;
	bool own = false;
	u32 n = 0;

	for (left = paths; left; left &= left - 1) {
		u32 i = __ffs64(left);
		u64 others = seen;

		own |= node->path[i].own;
		if (node->path[i].own || !node->path[i].id)
			continue;
		while (others &&
		       node->path[__ffs64(others)].id != node->path[i].id)
			others &= others - 1;
		n += !others;
		seen |= BIT_ULL(i);
	}
	return n ? n : !own;
}

void gpe_kin_count(struct gpe_node *node)
{
	u32 i, before = node->n_told;
	u64 seen = 0;

	node->n_told = 0;
	for (i = 0; i < node->paths_end; i++) {
		u64 paths = BIT_ULL(i);

		if (!node->path[i].used || node->path[i].found ||
		    (seen & paths))
			continue;
		paths = gpe_kin_of(node, i);
		seen |= paths;
		node->n_told += gpe_kin_nodes(node, paths);
	}
	/*
	 * Heartbeats say how many votes a node expects. Send them now:
	 * otherwise the next view may still expect the old number.
	 */
	if (node->n_told != before)
		gpe_detect_tell(node);
}

void gpe_kin_part(struct gpe_node *node, u32 path)
{
	u64 left;

	for (left = node->path[path].kin; left; left &= left - 1)
		node->path[__ffs64(left)].kin &= ~BIT_ULL(path);
	node->path[path].kin = 0;
}

void gpe_kin_learn(struct gpe_node *node, u32 path)
{
	struct gpe_path *p = &node->path[path];
	u64 kin = BIT_ULL(path), left;
	u32 i;

	/*
	 * All paths of one kin were last heard under the same id. If this one
	 * has another id now, it leaves them.
	 */
	left = p->kin & ~kin;
	if (left && node->path[__ffs64(left)].id != p->id)
		gpe_kin_part(node, path);
	for (i = 0; i < node->paths_end; i++)
		if (node->path[i].used && node->path[i].id == p->id &&
		    node->path[i].inc == p->inc)
			kin |= node->path[i].kin | BIT_ULL(i);
	for (left = kin; left; left &= left - 1)
		node->path[__ffs64(left)].kin = kin;
	p->own = false;
	gpe_kin_count(node);
}

bool gpe_kin_own(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];
	u64 sent;

	if (p->own || p->up)
		return true;
	if (pkt->type != GPE_PK_PROBE)
		return false;
	sent = pkt->beat.nonce ^ p->salt;
	if (sent > node->run.now || sent < (p->added_ns & ~1ULL))
		return false;
	p->own = true;
	gpe_kin_count(node);
	return true;
}

/*
 * Is the old incarnation at @p over? Yes if the new one, which has sent @pkt,
 * was heard there since, or if the old one was silent for 1.5 heartbeats.
 */
static bool gpe_kin_over(const struct gpe_node *node, const struct gpe_path *p,
			 const struct gpe_pkt *pkt)
{
	return (p->new_id == pkt->src && p->new_inc == pkt->src_inc &&
		p->new_ns >= p->heard_ns) ||
	       2 * (node->run.now - p->heard_ns) >
		       3 * node->run.cfg.heartbeat_ns;
}

enum gpe_id_use gpe_id_free(const struct gpe_node *node,
			    const struct gpe_pkt *pkt)
{
	const struct gpe_path *here = &node->path[pkt->path];
	u64 kin = gpe_kin_of(node, pkt->path);
	enum gpe_id_use use = GPE_ID_FREE;
	u32 i;

	if (node->run.now - here->new_ns > gpe_silence_most(node, here))
		kin = 0;
	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (i == pkt->path || !p->used || p->id != pkt->src ||
		    p->inc == pkt->src_inc || p->bye ||
		    node->run.now - p->heard_ns > gpe_silence_most(node, p))
			continue;
		if (!(kin & BIT_ULL(i)))
			return GPE_ID_TAKEN;
		if (!gpe_kin_over(node, p, pkt))
			use = GPE_ID_WAIT;
	}
	return use;
}

u32 gpe_expected(const struct gpe_node *node)
{
	u32 own = node->run.cfg.expected_votes;

	if (node->run.cfg.partition == GPE_PARTITION_NONE)
		return 0;
	if (!own && (node->n_told || !node->n_finding))
		own = 1 + node->n_told;
	if (node->run.state == GPE_ST_SUSPENDED && node->run.ep.expected)
		own = max(own,
			  gpe_votes(&node->run.ep, gpe_all(&node->run.ep)));
	return own;
}
