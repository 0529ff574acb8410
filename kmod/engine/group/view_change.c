// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Group view change: choose the region, create the stage, and flush the previous view. */
#include "group/view_change.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "stream/region.h"
#include "group/xfer.h"
#include "group/credit.h"
#include "group/deliver.h"
#include "group/marker.h"
#include "group/stage.h"
#include "group/table.h"

/*
 * Return the region of a group on the nodes @mask: these nodes, with the first
 * of @members as sequencer. If that region is new and the table is full, return
 * that of all nodes, which needs no entry. The choice depends only on the
 * directory log, so all nodes agree on it.
 */
static struct gpe_region_id
gpe_region_for(struct gpe_ctx *ctx, struct gpe_set mask, struct gpe_set members)
{
	struct gpe_region_id id = { mask, 0 }, all = { gpe_all(&ctx->ep), 0 };
	struct gpe_region_use *use = NULL;

	if (gpe_set_empty(members))
		return id;
	if (!gpe_set_has(members, gpe_sequencer(id)))
		id.tag = 1 + gpe_set_first(members);
	if (gpe_region_id_cmp(id, all))
		use = gpe_region_use(ctx, id, true);
	return use ? use->id : all;
}

static void gpe_view_place(struct gpe_ctx *ctx, const struct gpe_view *view,
			   struct gpe_place *place)
{
	place->members = gpe_members_mask(ctx, view->m, view->n);
	place->mask = gpe_members_mask(ctx, gpe_clients(view), view->n_clients);
	place->mask = gpe_set_or(place->mask, place->members);
	place->region = gpe_region_for(ctx, place->mask, place->members);
}

/* Commit a view change whose stage is allocated. @view is NULL if it is unchanged. */
static void gpe_view_commit(struct gpe_ctx *ctx, struct gpe_group *grp,
			    struct gpe_view *view,
			    const struct gpe_place *place, bool new_epoch)
{
	struct gpe_region_use *use = gpe_region_use(ctx, place->region, false);

	if (use)
		use->groups++;
	use = new_epoch ? NULL : gpe_region_use(ctx, grp->region, false);
	if (use) {
		ctx->regions.n_ended += use->ended <= ctx->regions.floor;
		use->ended = view->stamp.seq;
		use->groups--;
	}
	if (view) {
		gpe_replicas_remove(grp, view->m + view->n, view->n_left);
		view->prev = gpe_view_clients_only(view) ? grp->latest->prev :
							   grp->latest->id;
		gpe_group_set_view(ctx, grp, view);
	}
	gpe_credit_settle(grp);
	grp->mask = place->mask;
	grp->member_nodes = place->members;
	grp->region = place->region;
	gpe_credit_sync(ctx, grp, new_epoch);
	gpe_group_schedule(ctx, grp);
}

/*
 * Return true if @view must be delivered to the glue: the members have changed,
 * or a local client is new in it.
 */
static bool gpe_view_is_reported(const struct gpe_ctx *ctx,
				 const struct gpe_view *view)
{
	const struct gpe_member *m = gpe_clients(view) + view->n_clients;
	u32 i;

	for (i = 0; i < view->n_new_clients; i++) {
		m--;
		if (m->addr.node == ctx->cfg.id && m->addr.inc == ctx->inc)
			return true;
	}
	return !gpe_view_clients_only(view);
}

/* Fill in gpe_sender.since of @st, which follows @last. That is NULL if this node is new. */
static void gpe_stage_set_since(struct gpe_stage *st, struct gpe_stage *last)
{
	u32 rank;

	gpe_set_for_each(rank, st->mask)
		gpe_sender_of(st, rank)->since =
			last && gpe_set_has(last->mask, rank) ?
				gpe_sender_of(last, rank)->since :
				st->index;
}

int gpe_view_change(struct gpe_ctx *ctx, struct gpe_group *grp,
		    struct gpe_view *view, u64 index)
{
	bool was_in = gpe_set_has(grp->mask, ctx->ep.self);
	struct gpe_stage *last = was_in ? gpe_stage_last(grp) : NULL;
	struct gpe_stage *st = NULL;
	struct gpe_region *old = NULL;
	struct gpe_place place;

	gpe_view_place(ctx, view, &place);
	if (!gpe_set_empty(grp->mask) &&
	    gpe_set_has(grp->region.mask, ctx->ep.self)) {
		old = gpe_region_get(ctx, grp->region.mask, grp->region.tag);
		if (!old || (was_in && GPE_ASSERT(last)))
			return -ENOMEM;
	}
	if (was_in || gpe_set_has(place.mask, ctx->ep.self)) {
		/*
		 * If this node leaves the group, create an end stage without
		 * queues, so that its last member still receives the view that
		 * excludes it.
		 */
		st = gpe_stage_new(ctx, grp, view, &place,
				   gpe_view_is_reported(ctx, view));
		if (!st)
			return -ENOMEM;
	}
	gpe_marker_deps_add(ctx, grp, index);
	if (st) {
		st->index = index;
		st->silent = gpe_view_clients_only(view);
		st->prev_mask = grp->mask;
		st->marker_deps = grp->marker_deps;
		gpe_stage_set_since(st, last);
		list_add_tail(&st->list, &grp->stages);
	}
	if (last) {
		last->closing_index = index;
		list_move_tail(&last->closing, &old->closing);
	}
	/* All nodes of the old region flush, even if they are not in the group. */
	if (old) {
		old->mark_index = index;
		old->members = GPE_SET_NONE;
		old->members_of = NULL;
		gpe_marker_schedule(ctx, old);
	}
	gpe_view_commit(ctx, grp, view, &place, false);
	return 0;
}

int gpe_view_change_epoch(struct gpe_ctx *ctx, struct gpe_group *grp,
			  struct gpe_view *view)
{
	struct gpe_stage *last = gpe_stage_last(grp), *st;
	bool event = view && !gpe_view_clients_only(view);
	struct gpe_place place;

	gpe_view_place(ctx, view ?: grp->latest, &place);
	grp->marker_deps.n = 0;
	grp->evicted_dep = 0;
	/* If no member remains, a last stage disconnects the local clients. */
	if (last && last->view) {
		st = gpe_stage_new(ctx, grp, view ?: last->view, &place, event);
		if (!st)
			return -ENOMEM;
		st->silent = !event;
		list_add_tail(&st->list, &grp->stages);
		/* The stage begins by delivering the new node view. */
		if (st->view) {
			st->nodes_rec = gpe_alloc(sizeof(*st->nodes_rec));
			if (!st->nodes_rec)
				return -ENOMEM;
			st->nodes_rec->rec.type = GPE_REC_NODES;
			st->nodes_rec->nodes = gpe_nodes_get(ctx->nodes);
		}
	}
	gpe_view_commit(ctx, grp, view, &place, true);
	return 0;
}

static int gpe_order_end_cmp(const void *region, const void *end)
{
	return gpe_region_id_cmp(*(const struct gpe_region_id *)region,
				 ((const struct gpe_order_end *)end)->region);
}

void gpe_view_close_epoch(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	const struct gpe_opening *op = &ctx->opening;
	const struct gpe_order_end *end;
	struct gpe_stage *st;

	list_for_each_entry(st, &grp->stages, list) {
		if (st->epoch != ctx->closed.epoch)
			continue;
		st->epoch_ended = true;
		end = bsearch(&st->region, op->recs, op->n_recs, sizeof(*end),
			      gpe_order_end_cmp);
		st->order_end = end ? end->seq : 0;
		list_del_init(&st->open_link);
		list_del_init(&st->closing);
		if (st->index && st->view)
			gpe_deliver_discard(ctx, st,
					    gpe_marker_void_senders(st, op));
	}
	gpe_group_schedule(ctx, grp);
}
