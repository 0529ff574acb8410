// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Reports of reachability; see "Small heartbeats" in protocol.rst. Within an epoch
 * a node takes one bit. Others are listed by id, in pages that successive heartbeats
 * on a path take in turn.
 */
#include "detect/reach.h"
#include "detect/expel.h"

/* Return true if this node refuses to count the link on @p. */
static bool gpe_link_refused(const struct gpe_node *node,
			     const struct gpe_path *p)
{
	return p->fo.blackhole || gpe_keys_exclude(node, p) ||
	       gpe_expel_cuts(node, p);
}

static bool gpe_path_is_heard(const struct gpe_node *node,
			      const struct gpe_path *p)
{
	return p->up && !gpe_link_refused(node, p) &&
	       gpe_path_silence(node, p) <= gpe_suspect_timeout(node, p);
}

void gpe_reach_collect(struct gpe_node *node)
{
	struct gpe_detect *det = node->detect;
	const struct gpe_ctx *ctx = &node->ctx;
	const struct gpe_path *p;

	/* This visits all paths, and each of them may ask for a reply. */
	if (ctx->now < det->collect_after)
		return;
	det->collect_after = ctx->now + 10 * gpe_scan_gap(node);
	det->heard = (struct gpe_paths){};
	det->heard_others = false;
	det->hb.ranks = GPE_SET_NONE;
	det->late = gpe_set_minus(gpe_all(&ctx->ep), gpe_set_of(ctx->ep.self));
	gpe_for_each_path(p, node) {
		if (p->view_rank != GPE_NO_RANK &&
		    5 * gpe_path_silence(node, p) < ctx->cfg.detect_ns)
			gpe_set_del(&det->late, p->view_rank);
		if (!gpe_path_is_heard(node, p))
			continue;
		gpe_paths_add(&det->heard, p);
		if (p->view_rank != GPE_NO_RANK)
			gpe_set_add(&det->hb.ranks, p->view_rank);
		else
			det->heard_others = true;
	}
}

void gpe_reach_fill(struct gpe_node *node, const struct gpe_path *to)
{
	struct gpe_detect *det = node->detect;
	const struct gpe_path *p, *last = NULL;
	struct gpe_pkt_hb *hb = &det->hb;

	hb->heard_inc = 0;
	gpe_for_each_path_to(p, node, to->id, to->inc)
		if (gpe_path_is_heard(node, p))
			hb->heard_inc = to->inc;
	hb->by_rank = to->view_rank != GPE_NO_RANK &&
		      to->hb.epoch == node->ctx.ep.epoch;
	hb->first_id = to->hb.next_id;
	hb->last_id = U32_MAX;
	hb->n = 0;
	if (hb->by_rank && !det->heard_others)
		return;
	gpe_for_each_path_by_id(p, node, hb->first_id, U32_MAX) {
		if ((hb->by_rank && p->view_rank != GPE_NO_RANK) ||
		    !gpe_paths_has(&det->heard, p) ||
		    (last && last->id == p->id && last->inc == p->inc))
			continue;
		if (hb->n == GPE_HEARD_MAX) {
			hb->last_id = last->id;
			break;
		}
		hb->heard[hb->n].id = p->id;
		hb->heard[hb->n++].inc = p->inc;
		last = p;
	}
}

/* Return true if the entries of @hb from *@at on list a node; skip lower ids. */
static bool gpe_hb_lists(const struct gpe_pkt_hb *hb, u32 *at, u32 id, u64 inc)
{
	u32 i;

	while (*at < hb->n && hb->heard[*at].id < id)
		++*at;
	for (i = *at; i < hb->n && hb->heard[i].id == id; i++)
		if (hb->heard[i].inc == (u32)inc)
			return true;
	return false;
}

/* Update @p->reaches from @hb; return true if that changes it. */
static bool gpe_reaches_update(struct gpe_node *node, struct gpe_path *p,
			       const struct gpe_pkt_hb *hb)
{
	bool only_ranks = hb->by_rank && !hb->n && !hb->first_id &&
			  hb->last_id == U32_MAX;
	bool changed = false, heard;
	const struct gpe_path *q;
	u32 at = 0;

	/* The usual heartbeat repeats the last one. */
	if (only_ranks && p->ranks_gen == node->detect->ranks_gen &&
	    gpe_set_equal(hb->ranks, p->reached_ranks))
		return false;
	p->reached_ranks = hb->ranks;
	p->ranks_gen = only_ranks ? node->detect->ranks_gen : 0;
	gpe_for_each_path_by_id(q, node, hb->by_rank ? 0 : hb->first_id,
				hb->by_rank ? U32_MAX : hb->last_id) {
		if (hb->by_rank && q->view_rank != GPE_NO_RANK)
			heard = gpe_set_has(hb->ranks, q->view_rank);
		else if (q->id >= hb->first_id && q->id <= hb->last_id)
			heard = gpe_hb_lists(hb, &at, q->id, q->inc);
		else
			continue;
		changed |= heard != gpe_paths_has(&p->reaches, q);
		__assign_bit(q->nr, p->reaches.map, heard);
	}
	return changed;
}

bool gpe_reach_rx(struct gpe_node *node, struct gpe_path *p,
		  const struct gpe_pkt *pkt)
{
	const struct gpe_ctx *ctx = &node->ctx;
	const struct gpe_pkt_hb *hb = &pkt->hb;
	/* The ranks of another epoch mean nothing here. */
	bool ranked = hb->by_rank && ctx->ep.n && pkt->epoch == ctx->ep.epoch;
	bool changed = ranked == hb->by_rank && gpe_reaches_update(node, p, hb);
	bool was = p->two_way;
	u32 at = 0;

	/* The sender may know this node on another path only. */
	p->two_way = (hb->heard_inc == ctx->inc ||
		      (ranked && gpe_set_has(hb->ranks, ctx->ep.self)) ||
		      gpe_hb_lists(hb, &at, ctx->cfg.id, ctx->inc)) &&
		     !gpe_link_refused(node, p);
	return changed || p->two_way != was;
}
