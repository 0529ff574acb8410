// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Closes an epoch, or drops it, and opens the next one.
 *
 * Groups are opened GPE_OPEN_SLICE at a time, one slice in each step: otherwise
 * a step would take longer the more groups there are. Until the last one is
 * open, nothing moves in the new epoch: the streams' items are not taken, sends
 * are refused, no request goes out and no view is delivered. Other nodes hear
 * this one as a member of the epoch, but it promises no ballot, so a further
 * epoch has to wait for it.
 */
#include "directory/epoch_change.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "wire/value.h"
#include "stream/cut.h"
#include "stream/region.h"
#include "stream/store.h"
#include "group/view_change.h"
#include "group/local.h"
#include "group/total_order.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/dispatch.h"
#include "directory/batch.h"
#include "directory/log.h"
#include "directory/request.h"
#include "directory/quota.h"
#include "directory/donor.h"

/* ---- close ---- */

static void gpe_msgs_drop(struct gpe_node *node, struct list_head *list)
{
	struct gpe_msg *msg, *next;

	list_for_each_entry_safe(msg, next, list, q) {
		list_del_init(&msg->q);
		gpe_msg_put(&node->run, msg);
	}
}

/* Requests, drafts and numbers are valid within one epoch. */
static void gpe_epoch_clear(struct gpe_node *node)
{
	gpe_msgs_drop(node, &node->run.reqs);
	gpe_msgs_drop(node, &node->replies);
	gpe_msgs_drop(node, &node->run.refused);
	gpe_drafts_drop(node);
	gpe_wants_drop(node);
	gpe_shares_clear(node);
	node->run.last_change = 0;
	node->log_out = 0;
	node->run.n_sets = 0;
	node->run.log_due = false;
	node->unstall_due = false;
}

static void gpe_opening_end(struct gpe_node *node)
{
	gpe_free(node->run.opening.cut);
	gpe_free(node->run.opening.recs);
	memset(&node->run.opening, 0, sizeof(node->run.opening));
}

/*
 * Notes where total order ends in each region: forced stages need that when the
 * streams are gone.
 */
static void gpe_recs_note(struct gpe_node *node)
{
	struct gpe_opening *op = &node->run.opening;
	struct rb_node *p;

	for (p = rb_first(&node->run.region_tree); p; p = rb_next(p)) {
		struct gpe_region *rgn = rb_entry(p, struct gpe_region, rb);

		if (rgn->dir || !rgn->rec_done)
			continue;
		op->recs[op->n_recs].region = rgn->mask;
		op->recs[op->n_recs++].seq = rgn->rec_done;
	}
}

/* Takes the items of a stream that are in the cut. Other messages are void. */
static void gpe_stream_drain(struct gpe_node *node, struct gpe_region *rgn,
			     struct gpe_stream *s)
{
	struct gpe_msg *msg, *next;

	if (s->cut == U64_MAX)
		s->cut = s->cum;
	if (rgn->dir)
		gpe_log_stream(node, s);
	else
		gpe_take_stream(&node->run, rgn, s);
	for (msg = gpe_msg_first(s); msg; msg = next) {
		next = gpe_msg_next(s, msg);
		if (!msg->dispatched && msg->got == msg->n_frags &&
		    gpe_early_find(&node->run, rgn, msg->rank, msg->first_seq))
			gpe_take_item(&node->run, rgn, msg);
		else if (!msg->dispatched)
			gpe_count(&node->run, GPE_CNT_MSG_VOID);
		gpe_msg_unlink(&node->run, s, msg);
	}
}

/*
 * Takes all items in the cut, those of region 0 first: messages may need its
 * changes. Returns 0 or -ENOMEM.
 */
static int gpe_region_drain(struct gpe_node *node)
{
	struct gpe_region *rgn;
	u32 rank;
	int dir;

	for (dir = 1; dir >= 0; dir--) {
		list_for_each_entry(rgn, &node->run.regions, all) {
			if (rgn->dir != dir)
				continue;
			gpe_set_for_each(rank, rgn->mask)
				gpe_stream_drain(node, rgn,
						 gpe_stream(rgn, rank));
			/*
			 * Items of the log are always in order. If one stalls
			 * here, applying it failed with -ENOMEM.
			 */
			if (rgn->dir && gpe_stream(rgn, 0)->stalled)
				return -ENOMEM;
		}
	}
	return 0;
}

int gpe_epoch_close(struct gpe_node *node, struct gpe_value *val)
{
	struct gpe_opening *op = &node->run.opening;
	int ret;
	u32 i;

	/* Empties gpe_region.early, which has no references to its messages. */
	gpe_take_news(&node->run);
	op->recs = gpe_alloc((node->run.n_regions + 1) * sizeof(op->recs[0]));
	if (!op->recs)
		return -ENOMEM;
	node->run.draining = true;
	ret = gpe_region_drain(node);
	if (ret) {
		node->run.draining = false;
		return ret;
	}
	gpe_dir_refusals(node);
	gpe_order_finish(&node->run);
	gpe_recs_note(node);
	/* gpe_open_group() needs the cut when it forces the stages. */
	op->cut = val->cut;
	op->n_cut = val->n_cut;
	val->cut = NULL;
	val->n_cut = 0;
	for (i = 0; i < val->next.n; i++)
		if (gpe_set_has(val->old, i))
			gpe_set_add(&op->survivors, val->old_rank[i]);
	gpe_region_free_all(&node->run);
	gpe_epoch_clear(node);
	node->run.draining = false;
	node->run.closed = node->run.ep;
	return 0;
}

/* ---- drop ---- */

/* The groups are gone: local members join again, unless they were leaving. */
static void gpe_locals_reset(struct gpe_node *node)
{
	struct gpe_local *loc, *next;

	list_for_each_entry_safe(loc, next, &node->run.locals, list) {
		if (loc->state == GPE_LS_GONE)
			continue;
		loc->again |= !loc->fresh;
		loc->grp = NULL;
		/* Another owner was meant for the group that is gone. */
		if (loc->wish && loc->wish->error == -EAGAIN)
			loc->wish->error = -ECONNRESET;
		loc->copy = GPE_LC_NONE;
		loc->fresh = true;
		list_del_init(&loc->in_grp);
		list_del_init(&loc->turn);
		if (loc->state >= GPE_LS_LEAVE) {
			gpe_local_gone(&node->run, loc);
			continue;
		}
		loc->state = GPE_LS_ASK;
		gpe_local_work(&node->run, loc);
	}
	/* Members whose GPE_ACT_GONE is due may still name a group. */
	list_for_each_entry(loc, &node->run.gone, work) {
		loc->grp = NULL;
		list_del_init(&loc->in_grp);
		list_del_init(&loc->turn);
	}
}

/*
 * Remembers up to where each local member has the state of its group: if the
 * next cluster has to choose who gives it, the member that has most does.
 */
static void gpe_locals_place(struct gpe_node *node)
{
	const struct gpe_stage *st;
	struct gpe_local *loc;

	list_for_each_entry(loc, &node->run.locals, list) {
		/* A member keeps its old state until it has all of a new one. */
		if (!loc->grp || loc->copy <= GPE_LC_TAKES ||
		    list_empty(&loc->grp->stages))
			continue;
		st = list_first_entry(&loc->grp->stages, struct gpe_stage,
				      list);
		/* It was chosen to begin, and has not been told: it has no new state. */
		if (gpe_vid_cmp(&st->shown, &loc->cut) < 0)
			continue;
		loc->had.vid = st->shown;
		loc->had.position = st->position;
	}
}

void gpe_epoch_drop(struct gpe_node *node)
{
	struct gpe_group *grp;

	gpe_locals_place(node);
	while ((grp = gpe_group_after(&node->run, 0))) {
		list_del_init(&grp->locals);
		list_del_init(&grp->clients);
		list_del_init(&grp->fresh);
		list_del_init(&grp->outs);
		gpe_group_free(&node->run, grp);
	}
	gpe_locals_reset(node);
	gpe_region_free_all(&node->run);
	gpe_epoch_clear(node);
	node->run.next_gid = 0;
	gpe_opening_end(node);
	gpe_nodes_put(node->run.nodes);
	node->run.nodes = NULL;
	memset(&node->run.ep, 0, sizeof(node->run.ep));
	memset(&node->run.closed, 0, sizeof(node->run.closed));
}

/* ---- open ---- */

/* Why has a member left whose node is not in the new epoch? */
static u16 gpe_why_left(const struct gpe_node *node,
			const struct gpe_addr *addr, struct gpe_set bye)
{
	u32 i;

	for (i = 0; i < node->run.closed.n; i++)
		if (node->run.closed.seat[i].id == addr->node &&
		    node->run.closed.seat[i].inc == addr->inc &&
		    gpe_set_has(bye, i))
			return GPE_WHY_NODE_LEFT;
	return GPE_WHY_NODE_DOWN;
}

/*
 * The latest view without members whose nodes are gone. NULL: there is no memory
 * (*@ret is -ENOMEM), or nobody is gone (0).
 */
static struct gpe_view *gpe_view_purged(const struct gpe_node *node,
					const struct gpe_group *grp,
					struct gpe_set bye, int *ret)
{
	const struct gpe_view *old = grp->latest;
	struct gpe_near near = { .rank = -ENOENT };
	u32 i, gone = 0, clients = 0;
	struct gpe_leaving out;

	for (i = 0; i < gpe_users(old); i++)
		if (gpe_rank_near(&node->run, &gpe_user(old, i)->addr, &near) <
		    0)
			*(i < old->n ? &gone : &clients) += 1;
	*ret = 0;
	if (!gone && !clients)
		return NULL;
	if (!gpe_leave_begin(&out, grp, gone, clients)) {
		*ret = -ENOMEM;
		return NULL;
	}
	for (i = 0; i < gpe_users(old); i++) {
		const struct gpe_addr *addr = &gpe_user(old, i)->addr;
		bool leaves = gpe_rank_near(&node->run, addr, &near) < 0;

		gpe_leave_next(&out, leaves,
			       leaves ? gpe_why_left(node, addr, bye) : 0);
	}
	out.view->stamp.epoch = node->run.ep.epoch;
	out.view->id = gone ? out.view->stamp : old->id;
	return out.view;
}

/* Are local members to be told a view that they have not had yet? */
static bool gpe_view_comes(const struct gpe_group *grp)
{
	const struct gpe_stage *st;

	list_for_each_entry(st, &grp->stages, list)
		if (!st->installed && st->vrec && !st->vrec->quiet)
			return true;
	return false;
}

/*
 * Takes @grp into the new epoch, without the members of nodes that are gone.
 * May free @grp. Returns 0 or -ENOMEM.
 */
static int gpe_open_group(struct gpe_node *node, struct gpe_group *grp)
{
	struct gpe_view *view;
	struct gpe_set mask;
	int ret;

	if (grp->host && !gpe_group_notes(grp))
		return -ENOMEM;
	gpe_group_force(&node->run, grp);
	view = gpe_view_purged(node, grp, node->run.opening.bye, &ret);
	if (ret)
		return ret;
	mask = gpe_view_mask(&node->run, view ? view : grp->latest);
	ret = gpe_group_reopen(&node->run, grp, view, mask);
	if (ret) {
		if (view)
			gpe_view_put(view);
		return ret;
	}
	gpe_share_open(node, grp);
	if (node->run.opening.resume && grp->host && grp->suspended)
		gpe_group_note(&node->run, grp, false, gpe_view_comes(grp));
	if (!grp->latest->n) {
		gpe_clients_out(grp);
		gpe_group_die(&node->run, grp);
	}
	gpe_group_reap(&node->run, grp);
	return 0;
}

/* Repeats requests that the closed epoch has left open. */
static void gpe_open_local(struct gpe_node *node, struct gpe_local *loc)
{
	switch (loc->state) {
	case GPE_LS_ASKED:
		loc->state = GPE_LS_ASK;
		gpe_local_work(&node->run, loc);
		break;
	case GPE_LS_IN:
		if (loc->wish)
			loc->wish->sent = false;
		if (loc->copy == GPE_LC_TOLD)
			loc->copy = GPE_LC_TELL;
		else if (loc->copy == GPE_LC_ASKED)
			loc->copy = GPE_LC_ASK;
		else if (loc->copy == GPE_LC_LOST)
			loc->copy = GPE_LC_LOSE;
		else if (!loc->wish)
			break;
		gpe_local_work(&node->run, loc);
		break;
	case GPE_LS_LEAVE:
	case GPE_LS_LEFT:
		if (!loc->grp) {
			gpe_local_gone(&node->run, loc);
			break;
		}
		loc->state = GPE_LS_LEAVE;
		gpe_local_work(&node->run, loc);
		break;
	default:
		break;
	}
}

/*
 * Opens some groups; after the last one, looks at some local members. Returns
 * 0, or -ENOMEM: the node cannot go on in the epoch.
 */
static int gpe_open_slice(struct gpe_node *node)
{
	struct gpe_opening *op = &node->run.opening;
	u32 left = GPE_OPEN_SLICE;
	struct gpe_group *grp;
	struct gpe_local *loc;
	int ret;

	for (; !op->groups_done && left; left--) {
		grp = gpe_group_after(&node->run, op->gid);
		if (!grp) {
			op->groups_done = true;
			break;
		}
		op->gid = grp->gid;
		/* A large group counts as several small ones. */
		left -= min(left - 1, gpe_users(grp->latest) / GPE_CROWD_USUAL);
		ret = gpe_open_group(node, grp);
		if (ret)
			return ret;
	}
	for (; op->groups_done && left; left--) {
		loc = gpe_local_after(&node->run, op->port);
		if (!loc) {
			gpe_opening_end(node);
			gpe_group_wake_all(&node->run);
			break;
		}
		op->port = loc->port;
		gpe_open_local(node, loc);
	}
	return 0;
}

int gpe_epoch_open(struct gpe_node *node, struct gpe_set bye, bool resume)
{
	if (!node->run.sets)
		node->run.sets =
			gpe_alloc(GPE_REGIONS_MAX * sizeof(node->run.sets[0]));
	if (!node->run.sets)
		return -ENOMEM;
	gpe_nodes_put(node->run.nodes);
	node->run.nodes = gpe_nodes_new(&node->run.ep);
	if (!node->run.nodes)
		return -ENOMEM;
	gpe_epoch_clear(node);
	node->run.opening.on = true;
	node->run.opening.bye = bye;
	node->run.opening.resume = resume;
	return 0;
}

bool gpe_epoch_pump(struct gpe_node *node)
{
	return !node->run.opening.on || node->run.state == GPE_ST_STOPPED ||
	       !gpe_open_slice(node);
}
