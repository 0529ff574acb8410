// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Stages: allocation, hold-back queues, and waits for order records and
 * stability.
 *
 * The stages of a group are delivered one after the other, oldest first.
 *
 * A blocked stage waits on its region: for an order record, or for all nodes
 * with members to have a stream up to some item. A stage is closing once a
 * later view is logged, and then also waits for the sequencer's flush marker.
 */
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

/* Return true if the order record or the ACKs that @st awaits have arrived. */
static bool gpe_stage_wait_over(struct gpe_region *rgn, struct gpe_stage *st)
{
	if (rgn->rec_done >= st->wait_order)
		return true;
	if (st->wait_rank == GPE_NO_RANK)
		return false;
	return gpe_commit_point(rgn, gpe_stream(rgn, st->wait_rank)) >=
	       st->wait_seq;
}

void gpe_stages_wake(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_stage *st, *next;

	list_for_each_entry_safe(st, next, &rgn->waits, wait) {
		if (!gpe_stage_wait_over(rgn, st))
			continue;
		gpe_stage_wait_cancel(st);
		gpe_group_schedule(ctx, st->grp);
	}
}

struct gpe_view_rec *gpe_view_rec_new(struct gpe_ctx *ctx,
				      struct gpe_view *view)
{
	struct gpe_view_rec *rec = gpe_alloc_shared(sizeof(*rec));

	if (!rec)
		return NULL;

	rec->rec.type = GPE_REC_VIEW;
	rec->view = gpe_view_get(view);
	rec->nodes = gpe_nodes_get(ctx->nodes);
	rec->clients_only = gpe_view_clients_only(view);
	return rec;
}

static void gpe_stage_init_lists(struct gpe_stage *st, u32 n_senders)
{
	u32 i;

	INIT_LIST_HEAD(&st->list);
	INIT_LIST_HEAD(&st->closing);
	INIT_LIST_HEAD(&st->open_link);
	INIT_LIST_HEAD(&st->total_q);
	INIT_LIST_HEAD(&st->unicast_q);
	INIT_LIST_HEAD(&st->wait);
	INIT_LIST_HEAD(&st->xfer_recs);

	for (i = 0; i < n_senders; i++) {
		st->sender[i].stage = st;
		INIT_LIST_HEAD(&st->sender[i].q);
	}
}

struct gpe_stage *gpe_stage_new(struct gpe_ctx *ctx, struct gpe_group *grp,
				struct gpe_view *view,
				const struct gpe_place *place, bool event)
{
	bool in_view = gpe_set_has(place->members, ctx->ep.self);
	struct gpe_set mask = in_view ? place->members : GPE_SET_NONE;
	u32 n_senders = gpe_set_count(mask);
	struct gpe_stage *st;
	u32 size = sizeof(*st) + n_senders * sizeof(st->sender[0]);

	if (gpe_backlog_full(ctx, true))
		return NULL;
	st = gpe_alloc(size);
	if (!st)
		return NULL;

	/* Allocate the record now, so that the installation cannot fail. */
	if (event) {
		st->view_rec = gpe_view_rec_new(ctx, view);
		if (!st->view_rec) {
			gpe_free(st);
			return NULL;
		}
	}

	st->backlog = size + gpe_view_size(view);
	ctx->backlog += st->backlog;

	st->grp = grp;
	st->vid = view->stamp;
	st->visible_vid = view->id;
	if (in_view)
		st->view = gpe_view_get(view);
	st->epoch = ctx->ep.epoch;
	st->mask = mask;
	st->dense = gpe_set_dense(mask);
	st->region = place->region;

	gpe_stage_init_lists(st, n_senders);
	gpe_stage_wait_cancel(st);
	return st;
}

void gpe_stage_del(struct gpe_stage *st, struct gpe_msg *msg)
{
	GPE_ASSERT(st->n_msgs);
	if (msg->from)
		GPE_ASSERT(msg->from->stage == st);
	if (msg->flags & GPE_MSG_CLIENT)
		GPE_ASSERT(st->grp->clients.queued[msg->phase]);

	if (st->next_safe == msg)
		st->next_safe = NULL;

	/*
	 * A tentative message is one that this node sent before it had
	 * installed the view. It could still be discarded, so the sender was
	 * not told of its stability. Report that now if the stream has released
	 * the message meanwhile.
	 */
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
	if (msg->flags & GPE_MSG_CLIENT)
		st->grp->clients.queued[msg->phase]--;
}

void gpe_stage_purge(struct gpe_ctx *ctx, struct gpe_stage *st,
		     struct list_head *list)
{
	struct gpe_msg *msg, *next;

	list_for_each_entry_safe(msg, next, list, q) {
		gpe_stage_del(st, msg);
		gpe_msg_put(ctx, msg);
	}
}

void gpe_stage_free(struct gpe_ctx *ctx, struct gpe_stage *st)
{
	u32 i;

	for (i = 0; i < gpe_set_count(st->mask); i++)
		gpe_stage_purge(ctx, st, &st->sender[i].q);
	gpe_stage_purge(ctx, st, &st->unicast_q);
	GPE_ASSERT(!st->n_msgs);
	GPE_ASSERT(list_empty(&st->total_q));

	list_del(&st->list);
	list_del(&st->closing);
	list_del(&st->open_link);
	list_del(&st->wait);

	/* The stage still owns the records that it has not delivered. */
	if (st->view_rec)
		gpe_rec_drop(ctx, &st->view_rec->rec);
	gpe_recs_drop(ctx, &st->xfer_recs);
	if (st->nodes_rec)
		gpe_rec_drop(ctx, &st->nodes_rec->rec);

	gpe_view_put(st->view);
	GPE_ASSERT(ctx->backlog >= st->backlog);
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
	if (list_empty(&grp->stages))
		return NULL;
	return list_last_entry(&grp->stages, struct gpe_stage, list);
}

void gpe_stage_add(struct gpe_stage *st, struct gpe_msg *msg)
{
	struct gpe_group_clients *clients = &st->grp->clients;

	GPE_ASSERT(st->view);
	GPE_ASSERT(list_empty(&msg->q));

	/* Only a unicast can enter a stage of an earlier epoch. */
	if (msg->type != GPE_IT_UNICAST)
		GPE_ASSERT(!st->epoch_ended);

	gpe_msg_get(msg);
	st->n_msgs++;

	/* The departure of a client waits for its messages. */
	if (msg->flags & GPE_MSG_CLIENT) {
		msg->phase = clients->phase;
		clients->queued[msg->phase]++;
	}

	if (msg->type == GPE_IT_UNICAST) {
		list_add_tail(&msg->q, &st->unicast_q);
	} else {
		msg->from = gpe_sender_of(st, msg->rank);
		list_add_tail(&msg->q, &msg->from->q);
		gpe_set_add(&st->ready, msg->from - st->sender);
	}
}

void gpe_stages_stable(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_stage *st;
	u64 index = gpe_stream(rgn, rgn->sequencer)->stable_index;

	/* A flush in progress waits for this node's own items to be stable. */
	if (rgn->flush.index > rgn->own->flushed_index)
		gpe_marker_schedule(ctx, rgn);

	/*
	 * The list may have thousands of entries, but is sorted by
	 * closing_index: stop at the first view whose flush marker has not been
	 * acknowledged by all nodes yet.
	 */
	list_for_each_entry(st, &rgn->closing, closing) {
		GPE_ASSERT(st->closing_index);
		if (st->closing_index > index)
			break;
		gpe_group_schedule(ctx, st->grp);
	}

	gpe_stages_wake(ctx, rgn);
}
