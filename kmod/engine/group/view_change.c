// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Group view change: choose the region, create the stage, and flush the
 * previous view.
 *
 * A region is a set of nodes with streams to each other, which all groups on
 * these nodes share. A stage holds the queues of one view at this node. To
 * flush a view is to make sure that all nodes have its messages, which the
 * sequencer then states in a marker (group/marker.c). The place of a view is
 * its nodes and its region in the current epoch.
 *
 * A client sends to the group, but is not a member. A change of clients makes a
 * new stage, with a new stamp for its messages, but programs see the same view
 * id.
 *
 * OPEN is the item by which a node of the old view tells a node that is new in
 * the group that it may install the view. ctx->opening holds what the survivors
 * of the closed epoch have agreed on, such as the last order record (an item
 * that extends the total order) of each region.
 */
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
 * Return the region of a group on the nodes @mask, of which @members have
 * members. @class is its traffic class, as a tag. The choice depends only on the
 * directory log, so all nodes agree.
 */
static struct gpe_region_id gpe_region_for(struct gpe_ctx *ctx,
					   struct gpe_set mask,
					   struct gpe_set members, u64 class)
{
	struct gpe_region_id all = { gpe_all(&ctx->ep), class };
	struct gpe_region_id id = { mask, class };
	struct gpe_region_use *use;

	if (gpe_set_empty(members))
		return id;

	/*
	 * The sequencer is the lowest rank with members, or the crash of a
	 * client's node could stop the total order. The tag is that rank + 1.
	 */
	if (!gpe_set_has(members, gpe_sequencer(id)))
		id.tag |= 1 + gpe_set_first(members);

	/*
	 * The region of all nodes needs no entry in the table of regions. So it
	 * also serves the groups that find the table full.
	 */
	if (!gpe_region_id_cmp(id, all))
		return all;
	use = gpe_region_use(ctx, id, true);
	return use ? use->id : all;
}

/* Find the nodes and the region of @view, a view of @grp, in the current epoch. */
static void gpe_view_place(struct gpe_ctx *ctx, const struct gpe_group *grp,
			   const struct gpe_view *view, struct gpe_place *place)
{
	u64 class = grp->class.bulk ? GPE_TAG_BULK : GPE_TAG_DEFAULT;
	struct gpe_set clients;

	place->members = gpe_members_mask(ctx, view->m, view->n);
	clients = gpe_members_mask(ctx, gpe_clients(view), view->n_clients);
	place->mask = gpe_set_or(clients, place->members);
	place->region = gpe_region_for(ctx, place->mask, place->members, class);
}

/*
 * Record that log entry @index has ended a view in region @id. The region can
 * be freed when it has no group, and @index is at or below the floor, up to
 * which all nodes have finished the views that have ended ("Floor").
 */
static void gpe_region_view_ended(struct gpe_ctx *ctx, struct gpe_region_id id,
				  u64 index)
{
	struct gpe_region_use *use = gpe_region_use(ctx, id, false);

	if (!use)
		return;

	/* Count the regions in which a view has ended above the floor. */
	if (use->ended <= ctx->regions.floor)
		ctx->regions.n_ended++;
	use->ended = index;
	use->groups--;
}

/* Commit a view change whose stage is allocated. @view is NULL if it is unchanged. */
static void gpe_view_commit(struct gpe_ctx *ctx, struct gpe_group *grp,
			    struct gpe_view *view,
			    const struct gpe_place *place, bool new_epoch)
{
	struct gpe_region_use *use = gpe_region_use(ctx, place->region, false);

	/* Move the group to its region. Those of an earlier epoch are gone. */
	if (use)
		use->groups++;
	if (!new_epoch)
		gpe_region_view_ended(ctx, grp->region, view->stamp.seq);

	if (view) {
		gpe_replicas_remove(grp, view->m + view->n, view->n_left);

		/* A change of clients leaves the view id, and its predecessor. */
		if (gpe_view_clients_only(view))
			view->prev = grp->latest->prev;
		else
			view->prev = grp->latest->id;
		gpe_group_set_view(ctx, grp, view);
	}

	/* Earlier multicasts must be charged to the nodes of the old view. */
	gpe_credit_settle(grp);
	if (new_epoch || gpe_region_id_cmp(grp->region, place->region))
		grp->class.load.round_end = 0;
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
	const struct gpe_member *clients = gpe_clients(view);
	u32 i;

	if (!gpe_view_clients_only(view))
		return true;

	/* The new clients are the last ones. */
	for (i = 1; i <= view->n_new_clients; i++) {
		const struct gpe_addr *addr =
			&clients[view->n_clients - i].addr;

		if (addr->node == ctx->cfg.id && addr->inc == ctx->inc)
			return true;
	}
	return false;
}

/*
 * Fill in gpe_sender.since of @st, the log index from which flow control counts
 * for each node. @st follows @last, which is NULL if this node is new in the
 * group.
 */
static void gpe_stage_set_since(struct gpe_stage *st, struct gpe_stage *last)
{
	u32 rank;

	gpe_set_for_each(rank, st->mask) {
		struct gpe_sender *sender = gpe_sender_of(st, rank);

		if (last && gpe_set_has(last->mask, rank))
			sender->since = gpe_sender_of(last, rank)->since;
		else
			sender->since = st->index;
	}
}

int gpe_view_change(struct gpe_ctx *ctx, struct gpe_group *grp,
		    struct gpe_view *view, u64 index)
{
	bool was_in = gpe_set_has(grp->mask, ctx->ep.self);
	struct gpe_stage *last = was_in ? gpe_stage_last(grp) : NULL;
	struct gpe_region *old_rgn = NULL;
	struct gpe_stage *st = NULL;
	struct gpe_place place;

	gpe_view_place(ctx, grp, view, &place);

	/* All nodes of the old region flush, even those outside the group. */
	if (!gpe_set_empty(grp->mask) &&
	    gpe_set_has(grp->region.mask, ctx->ep.self)) {
		old_rgn =
			gpe_region_get(ctx, grp->region.mask, grp->region.tag);
		if (!old_rgn)
			return -ENOMEM;
		if (was_in && GPE_ASSERT(last))
			return -ENOMEM;
	}

	/*
	 * A node that leaves the group gets an end stage without queues, so
	 * that its last member still receives the view that excludes it.
	 */
	if (was_in || gpe_set_has(place.mask, ctx->ep.self)) {
		bool event = gpe_view_is_reported(ctx, view);

		st = gpe_stage_new(ctx, grp, view, &place, event);
		if (!st)
			return -ENOMEM;
	}

	/* Nothing can fail from here on. Queue the new stage. */
	gpe_marker_deps_add(ctx, grp, index);
	if (st) {
		st->index = index;
		st->same_view = gpe_view_clients_only(view);
		st->prev_mask = grp->mask;
		st->marker_deps = grp->marker_deps;
		gpe_stage_set_since(st, last);
		list_add_tail(&st->list, &grp->stages);
	}

	/* The previous stage now waits for the marker. Start the flush. */
	if (last) {
		last->closing_index = index;
		list_move_tail(&last->closing, &old_rgn->closing);
	}
	if (old_rgn) {
		old_rgn->mark_index = index;
		old_rgn->members = GPE_SET_NONE;
		old_rgn->members_of = NULL;
		gpe_marker_schedule(ctx, old_rgn);
	}

	gpe_view_commit(ctx, grp, view, &place, false);
	return 0;
}

/* Have @st begin by delivering the new node view. Return 0 or -ENOMEM. */
static int gpe_stage_add_nodes_rec(struct gpe_ctx *ctx, struct gpe_stage *st)
{
	st->nodes_rec = gpe_alloc(sizeof(*st->nodes_rec));
	if (!st->nodes_rec)
		return -ENOMEM;

	st->nodes_rec->rec.type = GPE_REC_NODES;
	st->nodes_rec->nodes = gpe_nodes_get(ctx->nodes);
	return 0;
}

int gpe_view_change_epoch(struct gpe_ctx *ctx, struct gpe_group *grp,
			  struct gpe_view *view)
{
	bool members_changed = view && !gpe_view_clients_only(view);
	struct gpe_stage *last = gpe_stage_last(grp), *st;
	bool was_in = last && last->view;
	struct gpe_place place;

	/* Each epoch begins in the normal class, so no snapshot has to state it. */
	list_del_init(&grp->class.link);
	grp->class.bulk = false;
	grp->class.renew_at = 0;

	gpe_view_place(ctx, grp, view ? view : grp->latest, &place);

	/*
	 * The survivors have agreed on which markers of the closed epoch exist.
	 */
	grp->marker_deps.n = 0;
	grp->evicted_dep = 0;

	/*
	 * Each epoch needs a stage of its own. If no member remains, it is an
	 * end stage, which disconnects the local clients.
	 */
	if (was_in) {
		st = gpe_stage_new(ctx, grp, view ? view : last->view, &place,
				   members_changed);
		if (!st)
			return -ENOMEM;

		st->same_view = !members_changed;
		list_add_tail(&st->list, &grp->stages);
		if (st->view && gpe_stage_add_nodes_rec(ctx, st))
			return -ENOMEM;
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

		/* The stage no longer waits for a marker, or sends OPEN. */
		st->epoch_ended = true;
		list_del_init(&st->open_link);
		list_del_init(&st->closing);

		/* Its region is gone, so remember the last order record. */
		end = bsearch(&st->region, op->recs, op->n_recs, sizeof(*end),
			      gpe_order_end_cmp);
		st->order_end = end ? end->seq : 0;

		/*
		 * A view that began within the epoch, and so has a log index, may
		 * follow a marker that no survivor has. The messages of failed
		 * nodes in it may then depend on lost ones, and are discarded.
		 * An end stage has neither a view nor messages.
		 */
		if (st->index && st->view)
			gpe_deliver_discard(ctx, st,
					    gpe_marker_void_senders(st, op));
	}

	gpe_group_schedule(ctx, grp);
}
