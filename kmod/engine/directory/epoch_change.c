// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Epoch change: close or drop the old epoch, then open the next.
 *
 * To bound the duration of a step, each step opens only GPE_OPEN_SLICE groups.
 * Until all groups are open, the node dispatches no items, refuses sends, sends
 * no requests and delivers no views. It sends heartbeats as a node of the epoch
 * but promises no ballot, so a further epoch change has to wait.
 */
#include "directory/epoch_change.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "wire/value.h"
#include "stream/cut.h"
#include "stream/region.h"
#include "stream/store.h"
#include "group/channel.h"
#include "group/view_change.h"
#include "group/local.h"
#include "group/total_order.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/dispatch.h"
#include "group/timeline.h"
#include "group/xfer.h"
#include "directory/batch.h"
#include "directory/bootstrap.h"
#include "directory/log.h"
#include "directory/request.h"
#include "directory/quota.h"
#include "directory/donor.h"

/* ---- closing an epoch ---- */

static void gpe_msgs_drop(struct gpe_node *node, struct list_head *list)
{
	struct gpe_msg *msg, *next;

	list_for_each_entry_safe(msg, next, list, q) {
		list_del_init(&msg->q);
		gpe_msg_put(&node->ctx, msg);
	}
}

/* Reset the per-epoch state of the directory: requests, batches and log indexes. */
static void gpe_epoch_clear(struct gpe_node *node)
{
	gpe_msgs_drop(node, &node->ctx.reqs);
	gpe_msgs_drop(node, &node->dir.rejects);
	gpe_msgs_drop(node, &node->ctx.rejected);
	gpe_batches_drop(node);
	while (!list_empty(&node->dir.xfer_reqs))
		list_del_init(node->dir.xfer_reqs.next);
	memset(&node->dir.barrier, 0, sizeof(node->dir.barrier));
	gpe_quotas_clear(node);
	node->ctx.last_index = 0;
	node->dir.log_out = 0;
	node->ctx.groups.n_sets = 0;
	node->ctx.log_due = false;
	node->dir.deferred_due = false;
}

static void gpe_opening_end(struct gpe_node *node)
{
	gpe_free(node->ctx.opening.cut);
	gpe_free(node->ctx.opening.recs);
	memset(&node->ctx.opening, 0, sizeof(node->ctx.opening));
}

/* Save each region's last order record, which stages need after the streams are freed. */
static void gpe_order_end_save(struct gpe_node *node)
{
	struct gpe_opening *op = &node->ctx.opening;
	struct rb_node *p;

	for (p = rb_first(&node->ctx.regions.tree); p; p = rb_next(p)) {
		struct gpe_region *rgn = rb_entry(p, struct gpe_region, rb);

		if (rgn->dir || !rgn->rec_done)
			continue;
		op->recs[op->n_recs].region = gpe_region_id(rgn);
		op->recs[op->n_recs++].seq = rgn->rec_done;
	}
}

/* Dispatch the items of @s up to its agreed end (the cut); discard the rest. */
static void gpe_stream_drain(struct gpe_node *node, struct gpe_region *rgn,
			     struct gpe_stream *s)
{
	struct gpe_msg *msg, *next;

	if (s->cut == U64_MAX)
		s->cut = s->cum;
	if (rgn->dir)
		gpe_log_apply_stream(node, s);
	else
		gpe_dispatch_stream(&node->ctx, rgn, s);
	for (msg = gpe_msg_first(s); msg; msg = next) {
		next = gpe_msg_next(s, msg);
		if (!msg->dispatched && msg->n_received == msg->n_frags &&
		    gpe_cut_find_early(&node->ctx, rgn, msg->rank,
				       msg->first_seq))
			gpe_dispatch_item(&node->ctx, rgn, msg);
		else if (!msg->dispatched)
			gpe_count(&node->ctx, GPE_CNT_MSG_VOID);
		gpe_msg_unlink(&node->ctx, s, msg);
	}
}

/*
 * Dispatch all items in the cut, starting with the directory region, whose log
 * entries create the views of the messages. Return 0 or -ENOMEM.
 */
static int gpe_region_drain(struct gpe_node *node)
{
	struct gpe_region *rgn;
	u32 rank;
	int dir;

	for (dir = 1; dir >= 0; dir--) {
		list_for_each_entry(rgn, &node->ctx.regions.list, all) {
			if (rgn->dir != dir)
				continue;
			gpe_set_for_each(rank, rgn->mask)
				gpe_stream_drain(node, rgn,
						 gpe_stream(rgn, rank));
			/*
			 * A log entry is deferred only if applying it ran out
			 * of memory.
			 */
			if (rgn->dir && gpe_stream(rgn, 0)->deferred)
				return -ENOMEM;
		}
	}
	return 0;
}

int gpe_epoch_close(struct gpe_node *node, struct gpe_value *val)
{
	struct gpe_opening *op = &node->ctx.opening;
	int ret;
	u32 i;

	/* Empty the gpe_region.early lists, which hold no message references. */
	gpe_dispatch_poll(&node->ctx);
	op->recs = gpe_alloc((node->ctx.regions.n + 1) * sizeof(op->recs[0]));
	if (!op->recs)
		return -ENOMEM;
	node->ctx.draining = true;
	ret = gpe_region_drain(node);
	if (ret) {
		node->ctx.draining = false;
		return ret;
	}
	gpe_dir_process_rejects(node);
	gpe_order_finish(&node->ctx);
	gpe_order_end_save(node);
	/* gpe_view_close_epoch() needs the cut to find lost flush markers. */
	op->cut = val->cut;
	op->n_cut = val->n_cut;
	val->cut = NULL;
	val->n_cut = 0;
	for (i = 0; i < val->next.n; i++)
		if (gpe_set_has(val->survivors, i))
			gpe_set_add(&op->survivors, val->old_rank[i]);
	gpe_region_free_all(&node->ctx);
	gpe_epoch_clear(node);
	node->ctx.draining = false;
	node->ctx.closed = node->ctx.ep;
	return 0;
}

/* ---- dropping an epoch ---- */

/* Make the local members rejoin after all groups were freed, unless they are leaving. */
static void gpe_locals_reset(struct gpe_node *node)
{
	struct gpe_local *loc, *next;

	list_for_each_entry_safe(loc, next, &node->ctx.locals.list, list) {
		if (loc->state == GPE_LS_GONE)
			continue;
		loc->rejoining |= !loc->awaits_view;
		loc->grp = NULL;
		/*
		 * An owner or mode request must not apply to a later group of
		 * that name.
		 */
		if (loc->perm_req && loc->perm_req->error == -EAGAIN)
			loc->perm_req->error = -ECONNRESET;
		loc->xfer_state = GPE_LX_NONE;
		loc->req_flags = 0;
		loc->awaits_view = true;
		list_del_init(&loc->group_link);
		list_del_init(&loc->first_view_link);
		if (loc->state >= GPE_LS_LEAVE_DUE) {
			gpe_local_gone(&node->ctx, loc);
			continue;
		}
		loc->state = GPE_LS_JOIN_DUE;
		gpe_local_schedule(&node->ctx, loc);
	}
	/* Members with a pending GPE_ACT_GONE may still point to a freed group. */
	list_for_each_entry(loc, &node->ctx.locals.gone, work) {
		loc->grp = NULL;
		list_del_init(&loc->group_link);
		list_del_init(&loc->first_view_link);
	}
}

void gpe_epoch_drop(struct gpe_node *node)
{
	struct gpe_group *grp;
	struct gpe_local *loc;

	list_for_each_entry(loc, &node->ctx.locals.list, list)
		gpe_version_freeze(loc);
	/* A snapshot replaces this; after a formation it stays. */
	node->dir.absent.unknown = true;
	node->dir.absent.n = 0;
	while ((grp = gpe_group_after(&node->ctx, 0))) {
		list_del_init(&grp->locals);
		list_del_init(&grp->clients);
		list_del_init(&grp->joining);
		list_del_init(&grp->leaving);
		gpe_group_free(&node->ctx, grp);
	}
	gpe_locals_reset(node);
	gpe_chans_drop(&node->ctx, false);
	gpe_region_free_all(&node->ctx);
	gpe_epoch_clear(node);
	node->ctx.groups.next_grp_id = 0;
	gpe_opening_end(node);
	gpe_nodes_put(node->ctx.nodes);
	node->ctx.nodes = NULL;
	memset(&node->ctx.ep, 0, sizeof(node->ctx.ep));
	memset(&node->ctx.closed, 0, sizeof(node->ctx.closed));
}

/* ---- opening an epoch ---- */

/* Return the leave reason for member @addr, whose node is not in the new epoch. */
static u16 gpe_reason_left(const struct gpe_node *node,
			   const struct gpe_addr *addr, struct gpe_set bye)
{
	u32 i;

	for (i = 0; i < node->ctx.closed.n; i++)
		if (node->ctx.closed.nodes[i].id == addr->node &&
		    node->ctx.closed.nodes[i].inc == addr->inc &&
		    gpe_set_has(bye, i))
			return GPE_REASON_NODE_LEFT;
	return GPE_REASON_NODE_DOWN;
}

/*
 * Return the latest view without the members and clients of departed nodes.
 * Return NULL with *@ret 0 if there are none, or with *@ret -ENOMEM.
 */
static struct gpe_view *gpe_view_purged(const struct gpe_node *node,
					const struct gpe_group *grp,
					struct gpe_set bye, int *ret)
{
	const struct gpe_view *old = grp->latest;
	struct gpe_rank_cache cache = { .rank = -ENOENT };
	u32 i, gone = 0, clients = 0;
	struct gpe_leave_iter out;

	for (i = 0; i < gpe_participants(old); i++)
		if (gpe_rank_cached(&node->ctx, &gpe_participant(old, i)->addr,
				    &cache) < 0)
			*(i < old->n ? &gone : &clients) += 1;
	*ret = 0;
	if (!gone && !clients)
		return NULL;
	if (!gpe_leave_begin(&out, grp, gone, clients)) {
		*ret = -ENOMEM;
		return NULL;
	}
	for (i = 0; i < gpe_participants(old); i++) {
		const struct gpe_addr *addr = &gpe_participant(old, i)->addr;
		bool leaves = gpe_rank_cached(&node->ctx, addr, &cache) < 0;

		gpe_leave_next(&out, leaves,
			       leaves ? gpe_reason_left(node, addr, bye) : 0);
	}
	out.view->stamp.epoch = node->ctx.ep.epoch;
	out.view->id = gone ? out.view->stamp : old->id;
	return out.view;
}

/*
 * Move @grp into the new epoch, removing the members of departed nodes. This
 * may free @grp. Return 0 or -ENOMEM.
 */
static int gpe_open_group(struct gpe_node *node, struct gpe_group *grp)
{
	struct gpe_view *view;
	struct gpe_set mask;
	int ret;

	gpe_view_close_epoch(&node->ctx, grp);
	view = gpe_view_purged(node, grp, node->ctx.opening.bye, &ret);
	if (ret)
		return ret;
	if (view && grp->xfer)
		gpe_absent_add(node, grp);
	mask = gpe_view_mask(&node->ctx, view ? view : grp->latest);
	ret = gpe_view_change_epoch(&node->ctx, grp, view, mask);
	if (ret) {
		if (view)
			gpe_view_put(view);
		return ret;
	}
	gpe_quota_add_group(node, grp);
	if (grp->xfer) {
		gpe_donor_drop_requests(node, grp);
		gpe_xfer_update(&node->ctx, grp);
	}
	if (!grp->latest->n) {
		gpe_local_reset_clients(grp);
		gpe_group_set_dead(&node->ctx, grp);
	}
	gpe_group_reap(&node->ctx, grp);
	return 0;
}

/* Requeue the requests of @loc that were outstanding when the epoch closed. */
static void gpe_open_local(struct gpe_node *node, struct gpe_local *loc)
{
	switch (loc->state) {
	case GPE_LS_JOIN_SENT:
		loc->state = GPE_LS_JOIN_DUE;
		gpe_local_schedule(&node->ctx, loc);
		break;
	case GPE_LS_JOINED:
		if (loc->perm_req)
			loc->perm_req->sent = false;
		/* The request that released the last donor may be lost. */
		loc->req_flags |= GPE_REQ_RELEASE;
		if (loc->xfer_state == GPE_LX_DONE_SENT)
			loc->xfer_state = GPE_LX_DONE_DUE;
		else if (loc->xfer_state == GPE_LX_REQ_SENT)
			loc->xfer_state = GPE_LX_REQ_DUE;
		else if (!loc->perm_req)
			break;
		gpe_local_schedule(&node->ctx, loc);
		break;
	case GPE_LS_LEAVE_DUE:
	case GPE_LS_LEAVE_SENT:
		if (!loc->grp) {
			gpe_local_gone(&node->ctx, loc);
			break;
		}
		loc->state = GPE_LS_LEAVE_DUE;
		gpe_local_schedule(&node->ctx, loc);
		break;
	default:
		break;
	}
}

/*
 * Move the next GPE_OPEN_SLICE groups, and then local members, into the new
 * epoch. Return 0, or -ENOMEM if the node cannot stay in the epoch.
 */
static int gpe_open_slice(struct gpe_node *node)
{
	struct gpe_opening *op = &node->ctx.opening;
	u32 left = GPE_OPEN_SLICE;
	struct gpe_group *grp;
	struct gpe_local *loc;
	int ret;

	for (; !op->groups_done && left; left--) {
		grp = gpe_group_after(&node->ctx, op->grp_id);
		if (!grp) {
			op->groups_done = true;
			break;
		}
		op->grp_id = grp->grp_id;
		/* Charge a large group as several against the step's budget. */
		left -= min(left - 1, gpe_participants(grp->latest) /
					      GPE_LARGE_GROUP_DEFAULT);
		ret = gpe_open_group(node, grp);
		if (ret)
			return ret;
	}
	for (; op->groups_done && left; left--) {
		loc = gpe_local_after(&node->ctx, op->port);
		if (!loc) {
			gpe_opening_end(node);
			gpe_barrier_start(node);
			gpe_group_wake_all(&node->ctx);
			break;
		}
		op->port = loc->port;
		gpe_open_local(node, loc);
	}
	return 0;
}

int gpe_epoch_open(struct gpe_node *node, struct gpe_set bye)
{
	if (!node->ctx.groups.sets)
		node->ctx.groups.sets = gpe_alloc(
			GPE_REGIONS_MAX * sizeof(node->ctx.groups.sets[0]));
	if (!node->ctx.groups.sets)
		return -ENOMEM;
	gpe_nodes_put(node->ctx.nodes);
	node->ctx.nodes = gpe_nodes_new(&node->ctx.ep);
	if (!node->ctx.nodes)
		return -ENOMEM;
	gpe_epoch_clear(node);
	gpe_chans_check(&node->ctx, GPE_SET_NONE);
	node->ctx.opening.active = true;
	node->ctx.opening.bye = bye;
	return 0;
}

bool gpe_epoch_output(struct gpe_node *node)
{
	return !node->ctx.opening.active || node->ctx.state == GPE_ST_STOPPED ||
	       !gpe_open_slice(node);
}
