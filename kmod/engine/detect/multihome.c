// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Multihoming; see "One vote per node" in protocol.rst. An equal node id does not
 * make two paths aliases: a node may restart at another node's address, and that
 * node would no longer be counted.
 *
 * An address that is no known alias counts as a node. The count can thus be too
 * high for a while, which at worst costs the quorum. It is never too low, which
 * could cause a split brain.
 *
 * An attacker can make any node respond at any address, but cannot make it confirm
 * that address. So only a confirmation makes or ends an alias.
 *
 * An incarnation claims a path when it responds there and is not yet the path's
 * node. The path records the latest claimant, and the time of its first response
 * (claim_id, claim_inc, claim_ns). The claim succeeds once its node id is free.
 */
#include "detect/multihome.h"
#include "base/node.h"
#include "wire/packet.h"
#include "detect/heartbeat.h"
#include "detect/path.h"
#include "detect/timeout.h"

/* ---- aliases ---- */

static void gpe_ring_leave(struct gpe_node *node, struct gpe_path *p,
			   enum gpe_alias_ring ring)
{
	struct gpe_path *prev = p;

	while (prev->mh.next[ring] != p->nr)
		prev = &node->path[prev->mh.next[ring]];
	prev->mh.next[ring] = p->mh.next[ring];
	p->mh.next[ring] = p->nr;
}

/* Make one ring of those of @p and @q. Return false if they are one already. */
static bool gpe_ring_merge(struct gpe_node *node, struct gpe_path *p,
			   struct gpe_path *q, enum gpe_alias_ring ring)
{
	const struct gpe_path *member = p;

	/* The swap would split a ring that has both. */
	do {
		if (member == q)
			return false;
		member = &node->path[member->mh.next[ring]];
	} while (member != p);

	swap(p->mh.next[ring], q->mh.next[ring]);
	return true;
}

void gpe_multihome_configure(struct gpe_node *node, struct gpe_path *p, u32 id)
{
	struct gpe_path *q;

	gpe_ring_leave(node, p, GPE_RING_CONFIGURED);
	p->mh.config_id = id;
	if (!id)
		return;

	gpe_for_each_path(q, node) {
		if (q != p && q->mh.config_id == id) {
			gpe_ring_merge(node, p, q, GPE_RING_CONFIGURED);
			break;
		}
	}
}

void gpe_multihome_unlink(struct gpe_node *node, struct gpe_path *p)
{
	gpe_ring_leave(node, p, GPE_RING_CONFIGURED);
	gpe_ring_leave(node, p, GPE_RING_LEARNED);
}

void gpe_multihome_aliases(const struct gpe_node *node, u32 path,
			   struct gpe_paths *all)
{
	struct gpe_paths unvisited = {};
	const struct gpe_path *p, *next;
	u32 ring;

	/* An alias of an alias is one too, so search along both rings. */
	while (path < node->paths_end) {
		p = &node->path[path];
		gpe_paths_add(all, p);
		gpe_paths_del(&unvisited, p);

		for (ring = 0; ring < GPE_RINGS; ring++) {
			next = &node->path[p->mh.next[ring]];
			if (!gpe_paths_has(all, next))
				gpe_paths_add(&unvisited, next);
		}
		path = find_next_bit(unvisited.map, node->paths_end, 0);
	}
}

/* ---- the number of nodes ---- */

/* Return true if no other path is known to lead to the node at @p. */
static bool gpe_path_alone(const struct gpe_path *p)
{
	return p->mh.next[GPE_RING_CONFIGURED] == p->nr &&
	       p->mh.next[GPE_RING_LEARNED] == p->nr;
}

/*
 * Return true if the node @id counts at @p. The owner does even while another node
 * responds there. That other node may be behind NAT, so it counts as well, unless
 * it is known to have a different address.
 */
static bool gpe_counts_at(const struct gpe_path *p, u32 id)
{
	return id == p->mh.owner || (id == p->id && !p->mh.redirected);
}

/* Return true if @id is a node that counts at @p, and at none of @earlier. */
static bool gpe_counts_first_at(const struct gpe_node *node,
				const struct gpe_path *p,
				const struct gpe_paths *earlier, u32 id)
{
	const struct gpe_path *q;

	if (!id || !gpe_counts_at(p, id))
		return false;
	gpe_for_each_path_in(q, node, earlier)
		if (gpe_counts_at(q, id))
			return false;
	return true;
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
		u32 before = n;

		if (gpe_counts_first_at(node, p, &counted, p->mh.owner))
			n++;
		if (p->id != p->mh.owner &&
		    gpe_counts_first_at(node, p, &counted, p->id))
			n++;

		if (n > before)
			gpe_paths_add(&counted, p);
		gpe_paths_add(seen, p);
	}

	/* An address at which no node has responded yet counts as one. */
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

/* ---- the address of a node ---- */

static void gpe_path_confirm(struct gpe_node *node, struct gpe_path *p)
{
	if (p->mh.owner != p->id)
		gpe_ring_leave(node, p, GPE_RING_LEARNED);
	p->mh.owner = p->id;
	p->mh.confirmed = true;
	p->mh.redirected = false;
}

/*
 * Link the confirmed path @p with the others that the same incarnation has confirmed while
 * it had the same addresses. One that it has left meanwhile may stand for another node.
 * Return true if that makes new aliases.
 */
static bool gpe_link_aliases(struct gpe_node *node, struct gpe_path *p)
{
	bool linked = false;
	struct gpe_path *q;

	gpe_for_each_path_to(q, node, p->id, p->inc) {
		if (q == p || !q->mh.confirmed ||
		    q->mh.bearers != p->mh.bearers)
			continue;

		if (gpe_ring_merge(node, p, q, GPE_RING_LEARNED))
			linked = true;
		if (!q->mh.alias_tag)
			q->mh.alias_tag = p->mh.alias_tag ?: p->inc;
		p->mh.alias_tag = q->mh.alias_tag;
	}
	return linked;
}

/*
 * Return true if the node that has responded on the unconfirmed path @p is known
 * at another address. Its response names that address, unless NAT hides it. Then
 * the first address at which the node is up counts as its own.
 */
static bool gpe_known_elsewhere(const struct gpe_node *node,
				const struct gpe_path *p,
				const struct gpe_paths *aliases,
				u64 bearer_hash)
{
	const struct gpe_path *q;

	gpe_for_each_path(q, node) {
		if (q->used && q->mh.addr_hash == bearer_hash)
			return true;
		if (q->id == p->id && q->up && !q->mh.redirected &&
		    !gpe_paths_has(aliases, q))
			return true;
	}
	return false;
}

/*
 * The node at @p has that address, so its unconfirmed paths other than @aliases
 * are redirected. Return true if that is news.
 */
static bool gpe_mark_others_redirected(struct gpe_node *node,
				       const struct gpe_path *p,
				       const struct gpe_paths *aliases)
{
	bool changed = false;
	struct gpe_path *q;

	gpe_for_each_path_by_id(q, node, p->id, p->id) {
		if (q->mh.confirmed || q->mh.redirected ||
		    gpe_paths_has(aliases, q))
			continue;
		q->mh.redirected = true;
		changed = true;
	}
	return changed;
}

void gpe_multihome_locate(struct gpe_node *node, struct gpe_path *p,
			  u64 bearer_hash)
{
	bool recount = !p->mh.confirmed;
	struct gpe_paths aliases = {};

	if (!p->mh.confirmed && bearer_hash == p->mh.addr_hash)
		gpe_path_confirm(node, p);
	if (p->mh.confirmed && gpe_link_aliases(node, p))
		recount = true;

	gpe_multihome_aliases(node, p->nr, &aliases);
	if (!p->mh.confirmed)
		p->mh.redirected =
			gpe_known_elsewhere(node, p, &aliases, bearer_hash);
	if (!p->mh.redirected && gpe_mark_others_redirected(node, p, &aliases))
		recount = true;

	if (recount)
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
	bool claimed = p->claim_id == pkt->src && p->claim_inc == pkt->src_inc;

	if (claimed && p->claim_ns >= gpe_path_heard(p))
		return true;
	return gpe_heartbeat_missed(node, gpe_path_heard(p), node->ctx.now);
}

/*
 * Decide the claim of the sender of @pkt to its path. The caller refuses a sender
 * whose id is in use. While that is undecided, it only ignores the response.
 */
enum gpe_id_status gpe_multihome_check_id(const struct gpe_node *node,
					  const struct gpe_pkt *pkt)
{
	const struct gpe_path *here = &node->path[pkt->path], *p;
	enum gpe_id_status status = GPE_ID_FREE;
	struct gpe_paths aliases = {};
	u64 now = node->ctx.now;

	/*
	 * For one suspicion timeout after the claim began, an old incarnation
	 * that seems alive on an alias may just be the sender before its restart.
	 */
	if (now - here->claim_ns <= gpe_suspect_timeout(node, here)) {
		gpe_multihome_aliases(node, pkt->path, &aliases);
		/* Behind NAT, the paths to one node are not known as aliases. */
		gpe_for_each_path_to(p, node, here->id, here->inc)
			gpe_paths_add(&aliases, p);
	}

	/* Look for another live incarnation with the same id. */
	gpe_for_each_path_by_id(p, node, pkt->src, pkt->src) {
		if (p == here || p->inc == pkt->src_inc)
			continue;
		if (p->departed ||
		    now - gpe_path_heard(p) > gpe_suspect_timeout(node, p))
			continue;

		if (gpe_paths_has(&aliases, p)) {
			if (!gpe_incarnation_ended(node, p, pkt))
				status = GPE_ID_UNDECIDED;
			continue;
		}

		/* Its other packets may have waited in a queue since before it ended. */
		if (p->proof.alive_ns >= here->claim_ns)
			return GPE_ID_IN_USE;
		status = GPE_ID_UNDECIDED;
	}
	return status;
}

u32 gpe_expected_by(const struct gpe_node *node, const struct gpe_cfg *cfg)
{
	/*
	 * With discovery alone, the size of the cluster is unknown. The node keeps
	 * the number of its view, which must not shrink as other nodes are lost.
	 */
	if (node->ctx.n_discovering && !node->n_configured &&
	    !cfg->expected_votes)
		return max(node->ctx.ep.expected, 1U);

	/* Fewer votes than nodes permit a split brain, so that must be forced. */
	if (cfg->expected_votes && cfg->forced)
		return cfg->expected_votes;
	return max(cfg->expected_votes, 1 + node->n_configured);
}

u32 gpe_expected_votes(const struct gpe_node *node)
{
	const struct gpe_ctx *ctx = &node->ctx;
	u32 expected = gpe_expected_by(node, &ctx->cfg);

	/* The rest of a suspended node's view may still be running. */
	if (ctx->state == GPE_ST_SUSPENDED)
		return max(expected, gpe_votes(&ctx->ep, gpe_all(&ctx->ep)));
	return expected;
}
