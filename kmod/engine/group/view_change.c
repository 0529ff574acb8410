// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Group view change: choose the region, create the stage, and flush the
 * previous view.
 *
 * To flush a view is to make sure that all nodes have its messages, which the
 * sequencer then states in a marker (group/marker.c). The place of a view is its
 * nodes and its region in the current epoch.
 *
 * A region can have nodes without members of the group. They acknowledge and flush
 * its messages like the others, but have no stage for them, and so deliver nothing.
 *
 * Clients do not affect the region, and a change of clients begins no stage. A node
 * that has only clients gets an end stage for each change of the members, which
 * waits for nothing.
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

/**
 * struct gpe_change - what a change of a group needs, allocated before it takes effect
 * @view: the new view; NULL if it is unchanged in a new epoch
 * @place: where that view is
 * @nodes: the new gpe_group.nodes
 * @departure: the clients that leave, if this node has members to tell; else NULL
 * @new_epoch: the change moves the group into a new epoch
 */
struct gpe_change {
	struct gpe_view *view;
	struct gpe_place place;
	struct gpe_group_node *nodes;
	struct gpe_departure *departure;
	bool new_epoch;
};

/*
 * A group becomes widespread when it has members on the first share of the nodes, in
 * percent, and stays so down to the second. Without that hysteresis, each restart of
 * a member at the threshold would take IP multicast away from the group.
 */
#define GPE_WIDESPREAD_ENTER 75
#define GPE_WIDESPREAD_STAY 50

bool gpe_is_widespread(const struct gpe_ctx *ctx, const struct gpe_group *grp,
		       struct gpe_set members)
{
	u32 share = grp->widespread ? GPE_WIDESPREAD_STAY :
				      GPE_WIDESPREAD_ENTER;

	/* A smaller cluster never uses IP multicast; see gpe_region_is_large(). */
	if (ctx->ep.n <= GPE_FANOUT + 1)
		return false;
	return 100 * gpe_set_count(members) >= share * ctx->ep.n;
}

/*
 * Return the region of a group at @place, of which @members and @widespread are set.
 * @class is its traffic class, as a tag. The choice depends only on the epoch and the
 * directory, so all nodes agree.
 */
static struct gpe_region_id
gpe_region_for(struct gpe_ctx *ctx, const struct gpe_place *place, u64 class)
{
	struct gpe_region_id all = { gpe_all(&ctx->ep), class };
	struct gpe_region_id id = { place->members, class };
	struct gpe_region_use *use;

	if (gpe_set_empty(place->members))
		return id;

	/*
	 * Only the region of all nodes has IP multicast. A few nodes then discard
	 * the group's messages, which costs less than a copy for each of the others
	 * (compare Vigfusson et al., Dr. Multicast, EuroSys 2010).
	 */
	if (place->widespread && ctx->ep.ip_multicast)
		return all;

	/*
	 * The region of all nodes needs no entry in the table of regions. So it
	 * also serves the groups that find the table full.
	 */
	if (!gpe_region_id_cmp(id, all))
		return all;
	use = gpe_region_use(ctx, id, true);
	return use ? use->id : all;
}

/* Return the rank that node @rank had before @change, or -1 if it was not in @grp. */
static int gpe_previous_rank(const struct gpe_ctx *ctx,
			     const struct gpe_group *grp,
			     const struct gpe_change *change, u32 rank)
{
	const struct gpe_epoch_node *node = &ctx->ep.nodes[rank];
	u32 old;

	if (!grp->nodes)
		return -1;
	if (!change->new_epoch)
		return gpe_set_has(grp->mask, rank) ? (int)rank : -1;

	gpe_set_for_each(old, grp->mask)
		if (gpe_rank_is(&ctx->closed, old, node->id, node->inc))
			return old;
	return -1;
}

/* Fill in @change->nodes. An entry continues while its node keeps its role. */
static void gpe_change_fill_nodes(const struct gpe_ctx *ctx,
				  const struct gpe_group *grp,
				  const struct gpe_change *change)
{
	const struct gpe_view *view = change->view ?: grp->latest;
	struct gpe_group_node *entry = change->nodes;
	u32 rank;

	gpe_set_for_each(rank, change->place.mask) {
		bool has_members = gpe_set_has(change->place.members, rank);
		int old = gpe_previous_rank(ctx, grp, change, rank);

		if (old >= 0)
			*entry = *gpe_group_node(grp, old);
		else
			entry->entered = view->stamp;
		if (old < 0 ||
		    gpe_set_has(grp->member_nodes, old) != has_members)
			entry->since = view->stamp;

		/* Without members, this node does not see what is delivered. */
		if (!gpe_set_has(change->place.members, ctx->ep.self))
			entry->delivered = 0;
		entry++;
	}
}

static void gpe_change_abort(struct gpe_ctx *ctx, struct gpe_change *change)
{
	gpe_free(change->nodes);
	gpe_departure_free(ctx, change->departure);
}

/*
 * Complete @change, which has its view and the place of the members. Return 0 or
 * -ENOMEM. After success, gpe_change_commit() or gpe_change_abort() must follow.
 */
static int gpe_change_prepare(struct gpe_ctx *ctx, const struct gpe_group *grp,
			      struct gpe_change *change)
{
	const struct gpe_view *view = change->view ?: grp->latest;
	const struct gpe_member *clients = gpe_clients(view);
	struct gpe_place *place = &change->place;

	place->mask =
		gpe_set_or(place->members,
			   gpe_members_mask(ctx, clients, view->n_clients));

	if (gpe_set_has(place->mask, ctx->ep.self)) {
		change->nodes = gpe_alloc(gpe_group_nodes_size(place->mask));
		if (!change->nodes)
			return -ENOMEM;
		gpe_change_fill_nodes(ctx, grp, change);
	}

	if (!change->view || !view->n_left_clients || list_empty(&grp->locals))
		return 0;

	change->departure = gpe_departure_new(ctx, clients + view->n_clients,
					      view->n_left_clients);
	if (!change->departure) {
		gpe_change_abort(ctx, change);
		return -ENOMEM;
	}
	return 0;
}

/* Find the nodes with members and the region of @view, a view of @grp. */
static void gpe_place_region(struct gpe_ctx *ctx, const struct gpe_group *grp,
			     const struct gpe_view *view,
			     struct gpe_place *place)
{
	u64 class = grp->class.bulk ? GPE_TAG_BULK : GPE_TAG_DEFAULT;

	place->members = gpe_members_mask(ctx, view->m, view->n);
	place->widespread = gpe_is_widespread(ctx, grp, place->members);
	place->region = gpe_region_for(ctx, place, class);
}

/* Let @change take effect. @st is its stage, or NULL if this node has none. */
static void gpe_change_commit(struct gpe_ctx *ctx, struct gpe_group *grp,
			      struct gpe_change *change, struct gpe_stage *st)
{
	struct gpe_view *view = change->view;
	u64 promised;

	if (st)
		GPE_ASSERT(st == gpe_stage_last(grp));

	if (view) {
		gpe_replicas_remove(grp, view->m + view->n, view->n_left);

		/* A view with the same members keeps the id, and its predecessor. */
		if (gpe_view_clients_only(view))
			view->prev = grp->latest->prev;
		else
			view->prev = grp->latest->id;
		gpe_group_set_view(ctx, grp, view);
	}

	/* Earlier multicasts must be charged to the nodes of the old view. */
	gpe_credit_settle(grp);
	gpe_group_set_nodes(ctx, grp, change->place.mask, change->nodes);
	grp->member_nodes = change->place.members;

	/* The credit of nodes that leave counts until their messages are delivered. */
	promised = gpe_credit_sync(ctx, grp, change->new_epoch);
	if (st) {
		st->credit_left = promised;
		promised = 0;
	}
	if (change->departure)
		gpe_departure_queue(grp, change->departure, promised);
	else
		gpe_credit_release(ctx, grp, promised);

	gpe_forward_schedule(ctx, grp);
	gpe_group_schedule(ctx, grp);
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

	GPE_ASSERT(use->groups);
	GPE_ASSERT(use->ended < index);

	/* Count the regions in which a view has ended above the floor. */
	if (use->ended <= ctx->regions.floor)
		ctx->regions.n_ended++;
	use->ended = index;
	use->groups--;
}

/* Move @grp to the region of @place, in which it sends under @stamp from now on. */
static void gpe_group_move(struct gpe_ctx *ctx, struct gpe_group *grp,
			   const struct gpe_place *place, struct gpe_vid stamp,
			   bool new_epoch)
{
	struct gpe_region_use *use = gpe_region_use(ctx, place->region, false);

	/* The regions of an earlier epoch are gone. */
	if (use)
		use->groups++;
	if (!new_epoch)
		gpe_region_view_ended(ctx, grp->region, stamp.seq);

	if (new_epoch || gpe_region_id_cmp(grp->region, place->region))
		grp->class.load.round_end = 0;
	grp->region = place->region;
	grp->widespread = place->widespread;
	grp->stamp = stamp;
	grp->clients.lossy_sent = 0;
}

/* Return true if a client of this node is new in @view. */
static bool gpe_view_connects_local(const struct gpe_ctx *ctx,
				    const struct gpe_view *view)
{
	const struct gpe_member *clients = gpe_clients(view);
	u32 i;

	/* The new clients are the last ones. */
	for (i = 1; i <= view->n_new_clients; i++) {
		const struct gpe_addr *addr =
			&clients[view->n_clients - i].addr;

		if (addr->node == ctx->cfg.id && addr->inc == ctx->inc)
			return true;
	}
	return false;
}

int gpe_clients_change(struct gpe_ctx *ctx, struct gpe_group *grp,
		       struct gpe_view *view)
{
	struct gpe_change change = { .view = view,
				     .place.members = grp->member_nodes };

	GPE_ASSERT(gpe_view_clients_only(view));
	GPE_ASSERT(view->n == grp->latest->n);

	if (gpe_change_prepare(ctx, grp, &change))
		return -ENOMEM;

	if (gpe_view_connects_local(ctx, view)) {
		struct gpe_view_rec *rec = gpe_view_rec_new(ctx, view);

		if (!rec) {
			gpe_change_abort(ctx, &change);
			return -ENOMEM;
		}
		list_add_tail(&rec->rec.link, &grp->clients.inbox);
	}

	gpe_change_commit(ctx, grp, &change, NULL);
	return 0;
}

int gpe_view_change(struct gpe_ctx *ctx, struct gpe_group *grp,
		    struct gpe_view *view, u64 index)
{
	bool had_members = gpe_set_has(grp->member_nodes, ctx->ep.self);
	struct gpe_stage *last = had_members ? gpe_stage_last(grp) : NULL;
	bool members_change = !gpe_view_clients_only(view);
	struct gpe_change change = { .view = view };
	struct gpe_region *old_rgn = NULL;
	struct gpe_stage *st = NULL;

	GPE_ASSERT(index == ctx->last_index + 1);
	GPE_ASSERT(view->stamp.epoch == ctx->ep.epoch);
	GPE_ASSERT(view->stamp.seq == index);

	/* All nodes of the old region flush, even those outside the group. */
	if (!gpe_set_empty(grp->member_nodes) &&
	    gpe_set_has(grp->region.mask, ctx->ep.self)) {
		old_rgn =
			gpe_region_get(ctx, grp->region.mask, grp->region.tag);
		if (!old_rgn)
			return -ENOMEM;
		if (had_members && WARN_ON_ONCE(!last))
			return -ENOMEM;
	}

	gpe_place_region(ctx, grp, view, &change.place);
	if (gpe_change_prepare(ctx, grp, &change))
		return -ENOMEM;

	/*
	 * A node without members in @view gets an end stage. So its last member
	 * receives the view that excludes it, and its clients learn who has left.
	 */
	if (had_members || (members_change && (grp->nodes || change.nodes))) {
		st = gpe_stage_new(ctx, grp, view, &change.place,
				   members_change);
		if (!st) {
			gpe_change_abort(ctx, &change);
			return -ENOMEM;
		}
	}

	/* Nothing can fail from here on. Queue the new stage. */
	gpe_marker_deps_add(ctx, grp, index);
	if (st) {
		st->index = index;
		st->same_view = !members_change;
		st->prev_mask = grp->member_nodes;
		st->marker_deps = grp->marker_deps;
		list_add_tail(&st->list, &grp->stages);
	}

	/* The previous stage now waits for the marker. Start the flush. */
	if (last) {
		GPE_ASSERT(last->view);
		GPE_ASSERT(!last->closing_index);
		GPE_ASSERT(gpe_region_is(old_rgn, last->region));
		last->closing_index = index;
		list_move_tail(&last->closing, &old_rgn->closing);
	}
	if (old_rgn) {
		/* This keeps gpe_region.closing sorted. */
		GPE_ASSERT(old_rgn->mark_index < index);
		old_rgn->mark_index = index;
		gpe_marker_schedule(ctx, old_rgn);
	}

	gpe_group_move(ctx, grp, &change.place, view->stamp, false);
	gpe_change_commit(ctx, grp, &change, st);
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
	struct gpe_change change = { .view = view, .new_epoch = true };
	struct gpe_view *next = view ?: grp->latest;
	struct gpe_stage *st = NULL;

	GPE_ASSERT(ctx->opening.active);
	GPE_ASSERT(!ctx->last_index);

	/* Each epoch begins in the normal class, so no snapshot has to state it. */
	list_del_init(&grp->class.link);
	grp->class.bulk = false;
	grp->class.renew_at = 0;

	gpe_forward_new_epoch(ctx, grp);

	gpe_place_region(ctx, grp, next, &change.place);
	if (gpe_change_prepare(ctx, grp, &change))
		return -ENOMEM;

	/*
	 * The survivors have agreed on which markers of the closed epoch exist.
	 */
	grp->marker_deps.n = 0;
	grp->evicted_dep = 0;

	/*
	 * Each epoch needs a stage of its own. If no member remains, that disconnects
	 * the local clients.
	 */
	if (grp->nodes) {
		st = gpe_stage_new(ctx, grp, next, &change.place,
				   members_changed);
		if (!st)
			goto no_memory;

		st->same_view = !members_changed;
		list_add_tail(&st->list, &grp->stages);
		if (next->n && gpe_stage_add_nodes_rec(ctx, st))
			goto no_memory;
	}

	gpe_group_move(ctx, grp, &change.place, next->stamp, true);
	gpe_change_commit(ctx, grp, &change, st);
	return 0;

no_memory:
	gpe_change_abort(ctx, &change);
	return -ENOMEM;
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
		GPE_ASSERT(st->epoch_ended == (st->epoch != ctx->closed.epoch));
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
