// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Items enter the stages of groups, in the order of their stream. */
#include "group/dispatch.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "stream/region.h"
#include "stream/store.h"
#include "group/total_order.h"
#include "group/stage.h"
#include "group/table.h"

/* Was this view made by a change that is not applied here yet? */
static bool gpe_ahead(const struct gpe_run *run, const struct gpe_vid *vid)
{
	return vid->epoch == run->ep.epoch && vid->seq > run->last_change;
}

/*
 * A safe message waits until all nodes have it and its record, and have sent
 * OPEN. So send what the others need from this node at once: OPEN, and the
 * acknowledgement of the message.
 */
static void gpe_stage_safe(struct gpe_run *run, struct gpe_region *rgn,
			   struct gpe_stage *st, struct gpe_msg *msg)
{
	msg->hurry = true;
	st->safe = true;
	gpe_stage_open(run, st);
	gpe_region_hurry(run, rgn, gpe_stream(rgn, msg->rank));
}

/* The stage that @msg belongs to, or NULL. */
static struct gpe_stage *gpe_take_stage(struct gpe_run *run,
					struct gpe_region *rgn,
					const struct gpe_msg *msg)
{
	struct gpe_group *grp = gpe_group_by_gid(run, msg->gid);
	struct gpe_stage *st = grp ? gpe_stage_find(run, grp, &msg->vid) : NULL;

	if (st && (!gpe_set_same(st->region, rgn->mask) ||
		   !gpe_set_has(st->mask, msg->rank))) {
		gpe_count(run, GPE_CNT_DROP_PLACE);
		return NULL;
	}
	return st;
}

static enum gpe_verdict
gpe_take_data(struct gpe_run *run, struct gpe_region *rgn, struct gpe_msg *msg)
{
	struct gpe_stage *st = NULL;

	/*
	 * It may be waiting in gpe_region.early, though the items before it have come
	 * since: several datagrams are taken in before any item is.
	 */
	if (msg->level == GPE_NONE)
		list_del_init(&msg->q);
	/*
	 * At the end of an epoch, the change may be missing in the cut. Then
	 * the message is void, but it keeps its place in the total order.
	 */
	if (!gpe_ahead(run, &msg->vid))
		st = gpe_take_stage(run, rgn, msg);
	else if (run->draining)
		gpe_count(run, GPE_CNT_MSG_VOID);
	else
		return GPE_STALL;
	if (st) {
		gpe_stage_add(st, msg);
		if (msg->level == GPE_SAFE)
			gpe_stage_safe(run, rgn, st, msg);
	}
	/* A total message has its place even if no member here reads it. */
	if (msg->level >= GPE_TOTAL)
		gpe_order_add(run, rgn, msg);
	else if (st)
		gpe_group_work(run, st->grp);
	return GPE_TAKEN;
}

/*
 * Takes a message of order none although items before it are missing. The view
 * that it is stamped with must be the one being delivered: then no marker that
 * it depends on is missing. Promises name each such message, so a stream may
 * only have GPE_EARLY_MAX of them.
 */
static void gpe_take_early(struct gpe_run *run, struct gpe_region *rgn,
			   struct gpe_msg *msg)
{
	struct gpe_group *grp = gpe_group_by_gid(run, msg->gid);
	struct gpe_stream *s = gpe_stream(rgn, msg->rank);
	struct gpe_stage *st;

	if (!gpe_moving(run) || !grp || s->n_early >= GPE_EARLY_MAX)
		return;
	st = gpe_stage_now(run, grp);
	if (!st || gpe_vid_cmp(&st->vid, &msg->vid) ||
	    !gpe_set_same(st->region, rgn->mask) ||
	    !gpe_set_has(st->mask, msg->rank))
		return;
	msg->dispatched = true;
	msg->early = true;
	s->n_early++;
	gpe_stage_add(st, msg);
	gpe_group_work(run, grp);
}

static enum gpe_verdict
gpe_take_one(struct gpe_run *run, struct gpe_region *rgn, struct gpe_msg *msg)
{
	struct gpe_group *grp;
	struct gpe_stage *st;

	if (gpe_ahead(run, &msg->vid))
		return GPE_STALL;
	/* This node has sent it to a member of another node. */
	if (msg->rank == run->ep.self && rgn->n > 1)
		return GPE_TAKEN;
	grp = gpe_group_by_gid(run, msg->gid);
	if (!grp || list_empty(&grp->stages)) {
		gpe_count(run, GPE_CNT_DROP_PLACE);
		return GPE_TAKEN;
	}
	st = gpe_stage_find(run, grp, &msg->vid);
	if (!st)
		st = list_first_entry(&grp->stages, struct gpe_stage, list);
	gpe_msg_get(msg);
	list_add_tail(&msg->q, &st->ones);
	st->held++;
	gpe_group_work(run, grp);
	return GPE_TAKEN;
}

static enum gpe_verdict
gpe_take_mark(struct gpe_run *run, struct gpe_region *rgn, struct gpe_msg *msg)
{
	u64 change = get_unaligned_be64(msg->inl);
	struct gpe_stream *s = gpe_stream(rgn, msg->rank);

	if (change > run->last_change)
		return GPE_STALL;
	s->marked_change = max(s->marked_change, change);
	gpe_region_hurry(run, rgn, s);
	return GPE_TAKEN;
}

static enum gpe_verdict gpe_take_open(struct gpe_run *run, struct gpe_msg *msg)
{
	const struct gpe_w_open *w = (const void *)msg->inl;
	struct gpe_vid vid = { run->ep.epoch, be64_to_cpu(w->change) };
	struct gpe_group *grp;
	struct gpe_stage *st;

	if (gpe_ahead(run, &vid))
		return GPE_STALL;
	grp = gpe_group_by_gid(run, be64_to_cpu(w->gid));
	st = grp ? gpe_stage_find(run, grp, &vid) : NULL;
	if (st) {
		gpe_set_add(&st->opens, msg->rank);
		gpe_group_work(run, grp);
	}
	return GPE_TAKEN;
}

static enum gpe_verdict gpe_take_record(struct gpe_run *run,
					struct gpe_region *rgn,
					struct gpe_msg *msg)
{
	if (msg->rank != gpe_sequencer(rgn->mask)) {
		gpe_count(run, GPE_CNT_DROP_PLACE);
		return GPE_TAKEN;
	}
	gpe_msg_get(msg);
	list_add_tail(&msg->tq, &rgn->recs);
	gpe_order_run(run, rgn);
	return GPE_TAKEN;
}

/* Leaves @msg on @list, where the directory fetches it. */
static void gpe_take_later(struct gpe_msg *msg, struct list_head *list)
{
	gpe_msg_get(msg);
	list_add_tail(&msg->q, list);
}

enum gpe_verdict gpe_take_item(struct gpe_run *run, struct gpe_region *rgn,
			       struct gpe_msg *msg)
{
	switch (msg->type) {
	case GPE_IT_DATA:
		return gpe_take_data(run, rgn, msg);
	case GPE_IT_ONE:
		return gpe_take_one(run, rgn, msg);
	case GPE_IT_ORDER:
		return gpe_take_record(run, rgn, msg);
	case GPE_IT_MARK:
		return gpe_take_mark(run, rgn, msg);
	case GPE_IT_OPEN:
		return gpe_take_open(run, msg);
	case GPE_IT_REQ:
		/*
		 * When an epoch ends, requests that are left are dropped. Their
		 * nodes ask again in the next one.
		 */
		if (!run->ep.self && run->state == GPE_ST_NORMAL &&
		    !run->draining && msg->rank)
			gpe_take_later(msg, &run->reqs);
		return GPE_TAKEN;
	case GPE_IT_REPLY:
		/*
		 * Rank 0 also takes the refusals that it sends to others. The
		 * ports that these name are not its own.
		 */
		if (!msg->rank && (run->ep.self || rgn->n == 1))
			gpe_take_later(msg, &run->refused);
		return GPE_TAKEN;
	}
	gpe_count(run, GPE_CNT_DROP_PLACE);
	return GPE_TAKEN;
}

bool gpe_may_take(const struct gpe_run *run)
{
	/*
	 * While a node view is being decided, this node fetches items for a
	 * proposal that may fail. So nothing enters the groups or the directory
	 * before the decision.
	 */
	return run->state == GPE_ST_NORMAL || run->draining;
}

void gpe_take_stream(struct gpe_run *run, struct gpe_region *rgn,
		     struct gpe_stream *s)
{
	u64 rec = rgn->rec_done;
	struct gpe_msg *msg = NULL;

	if (!gpe_may_take(run))
		return;
	s->stalled = false;
	while (!s->stalled && (msg = gpe_stream_next(s, msg))) {
		/*
		 * A change that the cut lacks will never come. The item that
		 * waits for it is void: go on with the items behind it.
		 */
		s->stalled = gpe_take_item(run, rgn, msg) == GPE_STALL &&
			     !run->draining;
	}
	/* Groups may wait for a record that is done now. */
	if (rgn->rec_done != rec && !list_empty(&rgn->waits))
		gpe_waits_run(run, rgn);
}

void gpe_take_stalled(struct gpe_run *run)
{
	struct gpe_region *rgn;
	u32 i;

	list_for_each_entry(rgn, &run->regions, all) {
		for (i = 0; i < rgn->n && !rgn->dir; i++) {
			if (!rgn->stream[i].stalled)
				continue;
			gpe_take_stream(run, rgn, &rgn->stream[i]);
			gpe_stream_trim(run, rgn, &rgn->stream[i]);
		}
	}
}

static void gpe_take_streams(struct gpe_run *run, struct gpe_region *rgn)
{
	struct gpe_msg *msg, *next;
	struct gpe_set given = rgn->given;
	u32 rank;

	rgn->given = GPE_SET_NONE;
	gpe_set_for_each(rank, given) {
		struct gpe_stream *s = gpe_stream(rgn, rank);

		gpe_take_stream(run, rgn, s);
		gpe_stream_trim(run, rgn, s);
	}
	list_for_each_entry_safe(msg, next, &rgn->early, q) {
		list_del_init(&msg->q);
		gpe_take_early(run, rgn, msg);
	}
}

void gpe_take_fresh(struct gpe_run *run)
{
	while (!list_empty(&run->fresh_regions)) {
		struct gpe_region *rgn = list_first_entry(
			&run->fresh_regions, struct gpe_region, fresh);
		u8 news = rgn->news;

		rgn->news = 0;
		list_del_init(&rgn->fresh);
		if ((news & GPE_NEWS_ITEMS) && rgn->dir)
			run->log_due = true;
		else if (news & GPE_NEWS_ITEMS)
			gpe_take_streams(run, rgn);
		if (news & GPE_NEWS_STABLE)
			gpe_group_stable(run, rgn);
		if (news & GPE_NEWS_ROOM)
			gpe_group_wake_region(run, rgn);
	}
}
