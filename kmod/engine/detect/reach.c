// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Reports of reachability; see "Small heartbeats" in protocol.rst. Between nodes
 * of the same epoch, a heartbeat names that epoch's nodes by a set of ranks. It
 * lists all others by id. If they do not fit, successive heartbeats on a path
 * cover successive ranges of ids.
 *
 * A path is two-way if the peer's report names this node; gpe_path.reaches has
 * the other nodes that it names. The reports decide the next epoch, in which
 * every pair of nodes must have a two-way link.
 */
#include "detect/reach.h"

/*
 * Return true if the node at @p is outside the view, and would delay it. Only
 * that node is told that it is heard, so no other node admits it.
 */
static bool gpe_admission_vetoed(const struct gpe_path *p)
{
	return p->delay.delayed && p->view_rank == GPE_NO_RANK;
}

static bool gpe_path_is_heard(const struct gpe_node *node,
			      const struct gpe_path *p)
{
	return p->up && !p->fo.blackhole &&
	       gpe_path_silence(node, p) <= gpe_suspect_timeout(node, p);
}

void gpe_reach_collect(struct gpe_node *node)
{
	struct gpe_detect *det = node->detect;
	const struct gpe_ctx *ctx = &node->ctx;
	const struct gpe_path *p;

	/*
	 * Reuse the result for a while. Otherwise each reply to a probe would
	 * visit all paths, and a round of replies would have quadratic cost.
	 */
	if (ctx->now < det->collect_after)
		return;
	det->collect_after = ctx->now + 10 * gpe_scan_gap(node);

	det->heard = (struct gpe_paths){};
	det->heard_others = false;
	det->hb.ranks = GPE_SET_NONE;
	det->late = gpe_set_minus(gpe_all(&ctx->ep), gpe_set_of(ctx->ep.self));

	gpe_for_each_path(p, node) {
		bool in_view = p->view_rank != GPE_NO_RANK;

		/*
		 * A node is late after a fifth of the detection time. Others
		 * are then told to count its silence (watch.c).
		 */
		if (in_view &&
		    5 * gpe_path_silence(node, p) < ctx->cfg.detect_ns)
			gpe_set_del(&det->late, p->view_rank);

		if (!gpe_path_is_heard(node, p) || gpe_admission_vetoed(p))
			continue;

		gpe_paths_add(&det->heard, p);
		if (in_view)
			gpe_set_add(&det->hb.ranks, p->view_rank);
		else
			det->heard_others = true;
	}
}

/* List the nodes that have no bit in the heartbeat, from @first_id on. */
static void gpe_reach_fill_ids(struct gpe_node *node, u32 first_id)
{
	struct gpe_detect *det = node->detect;
	const struct gpe_path *p, *last = NULL;
	struct gpe_pkt_hb *hb = &det->hb;

	hb->first_id = first_id;
	hb->last_id = U32_MAX;
	hb->n = 0;
	if (hb->by_rank && !det->heard_others)
		return;

	gpe_for_each_path_by_id(p, node, first_id, U32_MAX) {
		bool has_bit = hb->by_rank && p->view_rank != GPE_NO_RANK;
		bool listed = last && last->id == p->id && last->inc == p->inc;

		if (has_bit || listed || !gpe_paths_has(&det->heard, p))
			continue;

		if (hb->n == GPE_HEARD_MAX) {
			hb->last_id = last->id;
			return;
		}

		hb->heard[hb->n].id = p->id;
		hb->heard[hb->n].inc = p->inc;
		hb->n++;
		last = p;
	}
}

void gpe_reach_fill(struct gpe_node *node, const struct gpe_path *to)
{
	struct gpe_pkt_hb *hb = &node->detect->hb;
	const struct gpe_path *p;

	/* The destination is named in every heartbeat, whatever the range. */
	hb->heard_inc = 0;
	gpe_for_each_path_to(p, node, to->id, to->inc)
		if (gpe_path_is_heard(node, p))
			hb->heard_inc = to->inc;

	hb->by_rank = to->view_rank != GPE_NO_RANK &&
		      to->hb.epoch == node->ctx.ep.epoch;
	gpe_reach_fill_ids(node, to->hb.next_id);
}

/*
 * Return true if @hb lists the node @id with the low half of @inc. The list is
 * sorted, and *@at is a cursor for a caller that asks for ascending ids.
 */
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
	bool all_ids = !hb->first_id && hb->last_id == U32_MAX;
	bool only_ranks = hb->by_rank && all_ids && !hb->n;
	u32 first = hb->by_rank ? 0 : hb->first_id;
	u32 last = hb->by_rank ? U32_MAX : hb->last_id;
	const struct gpe_path *q;
	bool changed = false;
	u32 at = 0;

	/* The usual heartbeat repeats the last one. */
	if (only_ranks && p->ranks_gen == node->detect->ranks_gen &&
	    gpe_set_equal(hb->ranks, p->reached_ranks))
		return false;
	p->reached_ranks = hb->ranks;
	p->ranks_gen = only_ranks ? node->detect->ranks_gen : 0;

	/* For the nodes that the heartbeat does not cover, keep what we know. */
	gpe_for_each_path_by_id(q, node, first, last) {
		bool heard;

		if (hb->by_rank && q->view_rank != GPE_NO_RANK)
			heard = gpe_set_has(hb->ranks, q->view_rank);
		else if (q->id >= hb->first_id && q->id <= hb->last_id)
			heard = gpe_hb_lists(hb, &at, q->id, q->inc);
		else
			continue;

		if (heard != gpe_paths_has(&p->reaches, q))
			changed = true;
		__assign_bit(q->nr, p->reaches.map, heard);
	}
	return changed;
}

bool gpe_reach_rx(struct gpe_node *node, struct gpe_path *p,
		  const struct gpe_pkt *pkt)
{
	const struct gpe_ctx *ctx = &node->ctx;
	const struct gpe_pkt_hb *hb = &pkt->hb;
	bool ranks_valid = hb->by_rank && ctx->ep.n &&
			   pkt->epoch == ctx->ep.epoch;
	bool was_two_way = p->two_way;
	bool changed = false, hears_us;
	u32 at = 0;

	/* The ranks of another epoch mean nothing here. */
	if (!hb->by_rank || ranks_valid)
		changed = gpe_reaches_update(node, p, hb);

	/* The sender may know this node on another path only. */
	hears_us = hb->heard_inc == ctx->inc ||
		   (ranks_valid && gpe_set_has(hb->ranks, ctx->ep.self)) ||
		   gpe_hb_lists(hb, &at, ctx->cfg.id, ctx->inc);
	p->two_way = hears_us && !p->fo.blackhole;

	return changed || p->two_way != was_two_way;
}
