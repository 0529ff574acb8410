// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Stages: make and free them, put messages in and take them out, and wait for
 * records or for stable streams.
 */
#include "group/stage.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "stream/region.h"
#include "group/xfer.h"
#include "group/table.h"

void gpe_wait_record(struct gpe_stage *st, struct gpe_region *rgn, u64 rec)
{
	st->wait_rec = min(st->wait_rec, rec);
	list_move_tail(&st->wait, &rgn->waits);
}

void gpe_wait_none(struct gpe_stage *st)
{
	st->wait_rec = U64_MAX;
	st->wait_rank = GPE_NO_PATH;
	list_del_init(&st->wait);
}

void gpe_waits_run(struct gpe_run *run, struct gpe_region *rgn)
{
	struct gpe_stage *st, *next;

	list_for_each_entry_safe(st, next, &rgn->waits, wait) {
		if (rgn->rec_done < st->wait_rec &&
		    (st->wait_rank == GPE_NO_PATH ||
		     gpe_stream(rgn, st->wait_rank)->stable < st->wait_seq))
			continue;
		gpe_wait_none(st);
		gpe_group_work(run, st->grp);
	}
}

struct gpe_stage *gpe_stage_new(struct gpe_run *run, struct gpe_group *grp,
				struct gpe_view *view, struct gpe_set mask,
				struct gpe_set region, bool event)
{
	u32 i, n = gpe_set_count(mask);
	u32 size = sizeof(struct gpe_stage) + n * sizeof(struct gpe_sender);
	struct gpe_stage *st =
		gpe_backlog_full(run, true) ? NULL : gpe_alloc(size);

	if (!st)
		return NULL;
	if (event) {
		st->vrec = gpe_alloc_shared(sizeof(*st->vrec));
		if (!st->vrec) {
			gpe_free(st);
			return NULL;
		}
		st->vrec->rec.type = GPE_REC_VIEW;
		st->vrec->view = view;
		gpe_view_get(view);
		st->vrec->nodes = gpe_nodes_get(run->nodes);
		st->vrec->quiet = gpe_view_quiet(view);
	}
	st->backlog = size + gpe_view_size(view);
	run->backlog += st->backlog;
	st->grp = grp;
	st->vid = view->stamp;
	st->shown = view->id;
	if (!gpe_set_empty(mask)) {
		gpe_view_get(view);
		st->view = view;
	}
	st->epoch = run->ep.epoch;
	st->reads = gpe_set_has(gpe_view_readers(run, view), run->ep.self);
	st->mask = mask;
	st->region = region;
	INIT_LIST_HEAD(&st->list);
	INIT_LIST_HEAD(&st->closing);
	INIT_LIST_HEAD(&st->open_link);
	INIT_LIST_HEAD(&st->totals);
	INIT_LIST_HEAD(&st->ones);
	INIT_LIST_HEAD(&st->nones);
	INIT_LIST_HEAD(&st->wait);
	INIT_LIST_HEAD(&st->copies);
	st->wait_rec = U64_MAX;
	st->wait_rank = GPE_NO_PATH;
	for (i = 0; i < n; i++) {
		st->sender[i].stage = st;
		INIT_LIST_HEAD(&st->sender[i].q);
	}
	return st;
}

bool gpe_stage_nodes(struct gpe_run *run, struct gpe_stage *st)
{
	st->nrec = gpe_alloc(sizeof(*st->nrec));
	if (!st->nrec)
		return false;
	st->nrec->rec.type = GPE_REC_NODES;
	st->nrec->nodes = gpe_nodes_get(run->nodes);
	return true;
}

void gpe_stage_take(struct gpe_stage *st, struct gpe_msg *msg)
{
	list_del_init(&msg->q);
	if (msg->ordered)
		list_del_init(&msg->tq);
	if (msg->from && list_empty(&msg->from->q))
		gpe_set_del(&st->ready, msg->from - st->sender);
	msg->from = NULL;
	st->held--;
}

static void gpe_stage_empty(struct gpe_run *run, struct gpe_stage *st,
			    struct list_head *list)
{
	struct gpe_msg *msg, *next;

	list_for_each_entry_safe(msg, next, list, q) {
		gpe_stage_take(st, msg);
		gpe_msg_put(run, msg);
	}
}

void gpe_stage_free(struct gpe_run *run, struct gpe_stage *st)
{
	u32 i;

	for (i = 0; i < gpe_set_count(st->mask); i++)
		gpe_stage_empty(run, st, &st->sender[i].q);
	gpe_stage_empty(run, st, &st->ones);
	gpe_stage_empty(run, st, &st->nones);
	list_del(&st->list);
	list_del(&st->closing);
	list_del(&st->open_link);
	list_del(&st->wait);
	if (st->vrec) {
		gpe_view_put(st->vrec->view);
		gpe_nodes_put(st->vrec->nodes);
		gpe_free(st->vrec);
	}
	gpe_copies_drop(&st->copies);
	if (st->nrec)
		gpe_nodes_put(st->nrec->nodes);
	gpe_free(st->nrec);
	gpe_free(st->tally);
	if (st->view)
		gpe_view_put(st->view);
	run->backlog -= st->backlog;
	gpe_free(st);
}

struct gpe_stage *gpe_stage_find(const struct gpe_run *run,
				 const struct gpe_group *grp,
				 const struct gpe_vid *vid)
{
	struct gpe_stage *st;

	list_for_each_entry(st, &grp->stages, list)
		if (st->epoch == run->ep.epoch && st->view &&
		    !gpe_vid_cmp(&st->vid, vid))
			return st;
	return NULL;
}

struct gpe_stage *gpe_stage_now(const struct gpe_run *run,
				const struct gpe_group *grp)
{
	struct gpe_stage *st;

	if (list_empty(&grp->stages))
		return NULL;
	st = list_first_entry(&grp->stages, struct gpe_stage, list);
	if (!st->installed || !st->view || st->epoch != run->ep.epoch)
		return NULL;
	return st;
}

struct gpe_stage *gpe_stage_last(struct gpe_group *grp)
{
	return list_empty(&grp->stages) ?
		       NULL :
		       list_last_entry(&grp->stages, struct gpe_stage, list);
}

void gpe_group_drop(struct gpe_run *run, struct gpe_group *grp)
{
	struct gpe_stage *st, *next;

	list_for_each_entry_safe(st, next, &grp->stages, list)
		gpe_stage_free(run, st);
}

void gpe_stage_add(struct gpe_stage *st, struct gpe_msg *msg)
{
	u32 nr = gpe_set_index(st->mask, msg->rank);

	gpe_msg_get(msg);
	st->held++;
	if (msg->level == GPE_NONE) {
		list_add_tail(&msg->q, &st->nones);
	} else {
		msg->from = &st->sender[nr];
		list_add_tail(&msg->q, &msg->from->q);
		gpe_set_add(&st->ready, nr);
	}
}

void gpe_group_stable(struct gpe_run *run, struct gpe_region *rgn)
{
	struct gpe_stage *st;
	u64 change = 0;
	u32 i;

	for (i = 0; i < rgn->n; i++)
		change = max(change, rgn->stream[i].stable_change);
	/*
	 * The list is sorted by closing_change, and may have thousands of entries.
	 * From here on they wait for markers that are not stable yet.
	 */
	list_for_each_entry(st, &rgn->closing, closing) {
		if (st->closing_change > change)
			break;
		gpe_group_work(run, st->grp);
	}
	gpe_waits_run(run, rgn);
}

void gpe_stage_open(struct gpe_run *run, struct gpe_stage *st)
{
	if (!st->change || !st->installed || st->forced || st->open_sent)
		return;
	st->open_sent = true;
	list_add_tail(&st->open_link, &run->opens);
}
