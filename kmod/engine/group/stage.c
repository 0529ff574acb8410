// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Stages: allocation, hold-back queues, and waits for order records and stability. */
#include "group/stage.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "stream/region.h"
#include "group/table.h"
#include "group/unread.h"

void gpe_stage_wait_cancel(struct gpe_stage *st)
{
	st->wait_order = U64_MAX;
	st->wait_rank = GPE_NO_RANK;
	list_del_init(&st->wait);
}

void gpe_stages_wake(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_stage *st, *next;

	list_for_each_entry_safe(st, next, &rgn->waits, wait) {
		if (rgn->rec_done < st->wait_order &&
		    (st->wait_rank == GPE_NO_RANK ||
		     !gpe_stream_held(gpe_stream(rgn, st->wait_rank),
				      st->wait_seq, st->members)))
			continue;
		gpe_stage_wait_cancel(st);
		gpe_group_schedule(ctx, st->grp);
	}
}

struct gpe_stage *gpe_stage_new(struct gpe_ctx *ctx, struct gpe_group *grp,
				struct gpe_view *view,
				const struct gpe_place *place, bool event)
{
	bool in = gpe_set_has(place->mask, ctx->ep.self);
	struct gpe_set mask = in ? place->mask : GPE_SET_NONE;
	u32 i, n = gpe_set_count(mask);
	u32 size = sizeof(struct gpe_stage) + n * sizeof(struct gpe_sender);
	struct gpe_stage *st = gpe_backlog_full(ctx, true) ? NULL :
							     gpe_alloc(size);

	if (!st)
		return NULL;
	if (event) {
		st->view_rec = gpe_alloc_shared(sizeof(*st->view_rec));
		if (!st->view_rec) {
			gpe_free(st);
			return NULL;
		}
		st->view_rec->rec.type = GPE_REC_VIEW;
		st->view_rec->view = gpe_view_get(view);
		st->view_rec->nodes = gpe_nodes_get(ctx->nodes);
		st->view_rec->clients_only = gpe_view_clients_only(view);
	}
	st->backlog = size + gpe_view_size(view);
	ctx->backlog += st->backlog;
	st->grp = grp;
	st->vid = view->stamp;
	st->visible_vid = view->id;
	if (in)
		st->view = gpe_view_get(view);
	st->epoch = ctx->ep.epoch;
	st->members = place->members;
	st->has_members = gpe_set_has(st->members, ctx->ep.self);
	/* A view that only continues in a new epoch has been reported. */
	if (st->has_members && view != grp->latest)
		st->left_clients = view->n_left_clients;
	st->mask = mask;
	st->dense = gpe_set_dense(mask);
	st->region = place->region;
	INIT_LIST_HEAD(&st->list);
	INIT_LIST_HEAD(&st->closing);
	INIT_LIST_HEAD(&st->open_link);
	INIT_LIST_HEAD(&st->total_q);
	INIT_LIST_HEAD(&st->unicast_q);
	INIT_LIST_HEAD(&st->unordered_q);
	INIT_LIST_HEAD(&st->wait);
	INIT_LIST_HEAD(&st->xfer_recs);
	gpe_stage_wait_cancel(st);
	for (i = 0; i < n; i++) {
		st->sender[i].stage = st;
		INIT_LIST_HEAD(&st->sender[i].q);
	}
	return st;
}

void gpe_stage_del(struct gpe_stage *st, struct gpe_msg *msg)
{
	if (st->next_safe == msg)
		st->next_safe = NULL;
	if (unlikely(msg->tentative)) {
		msg->tentative = false;
		if (list_empty(&msg->seq))
			gpe_buf_sent(msg->buf);
	}
	list_del_init(&msg->q);
	if (msg->ordered)
		list_del_init(&msg->tq);
	if (msg->from && list_empty(&msg->from->q))
		gpe_set_del(&st->ready, msg->from - st->sender);
	msg->from = NULL;
	st->n_msgs--;
}

void gpe_stage_purge(struct gpe_ctx *ctx, struct gpe_stage *st,
		     struct list_head *list, const struct gpe_set *ranks)
{
	struct gpe_msg *msg, *next;

	list_for_each_entry_safe(msg, next, list, q) {
		if (ranks && !gpe_set_has(*ranks, msg->rank))
			continue;
		gpe_stage_del(st, msg);
		gpe_msg_put(ctx, msg);
	}
}

void gpe_stage_free(struct gpe_ctx *ctx, struct gpe_stage *st)
{
	u32 i;

	for (i = 0; i < gpe_set_count(st->mask); i++)
		gpe_stage_purge(ctx, st, &st->sender[i].q, NULL);
	gpe_stage_purge(ctx, st, &st->unicast_q, NULL);
	gpe_stage_purge(ctx, st, &st->unordered_q, NULL);
	list_del(&st->list);
	list_del(&st->closing);
	list_del(&st->open_link);
	list_del(&st->wait);
	if (st->view_rec)
		gpe_rec_drop(ctx, &st->view_rec->rec);
	gpe_recs_drop(ctx, &st->xfer_recs);
	if (st->nodes_rec)
		gpe_rec_drop(ctx, &st->nodes_rec->rec);
	gpe_view_put(st->view);
	ctx->backlog -= st->backlog;
	gpe_free(st);
}

struct gpe_stage *gpe_stage_find(const struct gpe_ctx *ctx,
				 const struct gpe_group *grp,
				 const struct gpe_vid *vid)
{
	struct gpe_stage *st;

	list_for_each_entry(st, &grp->stages, list)
		if (st->epoch == ctx->ep.epoch && st->view &&
		    !gpe_vid_cmp(&st->vid, vid))
			return st;
	return NULL;
}

struct gpe_stage *gpe_stage_current(const struct gpe_ctx *ctx,
				    const struct gpe_group *grp)
{
	struct gpe_stage *st = gpe_stage_first(grp);

	if (!st || !st->installed || !st->view || st->epoch != ctx->ep.epoch)
		return NULL;
	return st;
}

struct gpe_stage *gpe_stage_first(const struct gpe_group *grp)
{
	if (list_empty(&grp->stages))
		return NULL;
	return list_first_entry(&grp->stages, struct gpe_stage, list);
}

struct gpe_stage *gpe_stage_last(struct gpe_group *grp)
{
	return list_empty(&grp->stages) ?
		       NULL :
		       list_last_entry(&grp->stages, struct gpe_stage, list);
}

void gpe_stage_add(struct gpe_stage *st, struct gpe_msg *msg)
{
	u32 nr = gpe_set_index_dense(st->mask, st->dense, msg->rank);

	gpe_msg_get(msg);
	st->n_msgs++;
	if (msg->level == GPE_NONE) {
		list_add_tail(&msg->q, &st->unordered_q);
	} else {
		msg->from = &st->sender[nr];
		list_add_tail(&msg->q, &msg->from->q);
		gpe_set_add(&st->ready, nr);
	}
}

void gpe_stages_stable(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_stage *st;
	u64 index = gpe_stream(rgn, rgn->sequencer)->stable_index;

	if (rgn->flush.index > rgn->own->flushed_index)
		gpe_marker_schedule(ctx, rgn);
	/*
	 * The list may have thousands of entries, but is sorted by
	 * closing_index: stop at the first view whose flush marker has not been
	 * acknowledged by all nodes yet.
	 */
	list_for_each_entry(st, &rgn->closing, closing) {
		if (st->closing_index > index)
			break;
		gpe_group_schedule(ctx, st->grp);
	}
	gpe_stages_wake(ctx, rgn);
}
