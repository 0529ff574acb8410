// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Dispatch: pass the items of each stream, in order, to their stages and
 * handlers.
 *
 * An item is deferred if it refers to a directory log entry that this node has
 * not applied; it then blocks its stream. While the node drains a closed epoch
 * (ctx->draining), that entry cannot come any more, so the item is skipped. A
 * message is void if all survivors of the epoch discard it.
 *
 * A flush marker from the sequencer ends the views that the log has ended up to
 * its index.
 */
#include "group/dispatch.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "stream/ack.h"
#include "stream/region.h"
#include "stream/store.h"
#include "group/channel.h"
#include "group/client.h"
#include "group/forward.h"
#include "group/local.h"
#include "group/total_order.h"
#include "group/stage.h"
#include "group/table.h"

/* Return true if @msg, which has arrived in @rgn, can have been sent in @st. */
static bool gpe_stage_matches(const struct gpe_stage *st,
			      const struct gpe_region *rgn,
			      const struct gpe_msg *msg)
{
	return gpe_region_is(rgn, st->region) &&
	       gpe_set_has(st->mask, msg->rank);
}

/* Return the hold-back queues (stage) of the view of @msg, or NULL. */
static struct gpe_stage *gpe_dispatch_stage(struct gpe_ctx *ctx,
					    struct gpe_region *rgn,
					    const struct gpe_msg *msg)
{
	struct gpe_group *grp = gpe_group_by_id(ctx, msg->grp_id);
	struct gpe_stage *st;

	if (!grp)
		return NULL;

	st = gpe_stage_find(ctx, grp, &msg->vid);
	if (st && !gpe_stage_matches(st, rgn, msg)) {
		gpe_count(ctx, GPE_CNT_DROP_MISMATCH);
		return NULL;
	}
	return st;
}

/* Queue the multicast @msg in the stage of its view, and in the total order. */
static enum gpe_verdict gpe_dispatch_data(struct gpe_ctx *ctx,
					  struct gpe_region *rgn,
					  struct gpe_msg *msg)
{
	bool forwarded = gpe_msg_is_forwarded(msg);
	struct gpe_stage *st = NULL;

	/*
	 * Members must know a client before they get its messages. If the epoch has
	 * ended without its log entry, a failed member may have delivered the message
	 * as safe, so it stays.
	 */
	if (forwarded && gpe_ahead_of_log(ctx, &msg->sent) && !ctx->draining)
		return GPE_DEFERRED;

	/*
	 * Wait for the log entry of the message's view, or a lagging node would
	 * drop what the others deliver ("Deferral"). If the epoch has ended
	 * without it, discard the message, but keep its slot in the total order.
	 */
	if (gpe_ahead_of_log(ctx, &msg->vid)) {
		if (!ctx->draining)
			return GPE_DEFERRED;
		gpe_count(ctx, GPE_CNT_MSG_VOID);
	} else {
		st = gpe_dispatch_stage(ctx, rgn, msg);
	}

	if (st) {
		/*
		 * If the epoch ends without the marker of the previous view,
		 * our own message can be void although all nodes have it. So it
		 * is tentative: report it as stable only after its delivery.
		 */
		if (!st->installed && msg->rank == ctx->ep.self && msg->buf)
			msg->tentative = true;
		if (forwarded)
			gpe_client_identify(ctx, st->grp, msg);

		gpe_stage_add(st, msg);

		/* A client's multicast waits for its own stream, unless it is safe. */
		if (forwarded && msg->level != GPE_SAFE)
			gpe_commit_expedite(ctx, rgn,
					    gpe_stream(rgn, msg->rank),
					    gpe_msg_last_seq(msg));
	}

	if (msg->rank == rgn->self && (msg->level < GPE_TOTAL || forwarded))
		rgn->commit.last_unordered = gpe_msg_last_seq(msg);

	/* Order records count total messages even if nobody here reads them. */
	if (msg->level >= GPE_TOTAL)
		gpe_order_add(ctx, rgn, msg);
	else if (st)
		gpe_group_schedule(ctx, st->grp);
	return GPE_DISPATCHED;
}

static void gpe_dispatch_to(struct gpe_msg *msg, struct list_head *list)
{
	GPE_ASSERT(list_empty(&msg->q));

	gpe_msg_get(msg);
	list_add_tail(&msg->q, list);
}

/* Return true if this node has sent @msg, in the pair region @rgn, to the other node. */
static bool gpe_is_outgoing(const struct gpe_region *rgn,
			    const struct gpe_msg *msg)
{
	return msg->rank == rgn->self && rgn->n > 1;
}

/* Queue the request @msg to forward a client's multicast. */
static enum gpe_verdict gpe_dispatch_forward(struct gpe_ctx *ctx,
					     struct gpe_msg *msg)
{
	struct gpe_group *grp = gpe_group_by_id(ctx, msg->grp_id);

	if (gpe_ahead_of_log(ctx, &msg->sent))
		return GPE_DEFERRED;

	/* The origin learns from the log that the group, or the epoch, has ended. */
	if (!grp || grp->dead || ctx->draining)
		return GPE_DISPATCHED;

	if (gpe_addr_rank(ctx, &msg->sender) == msg->rank)
		gpe_forward_rx_request(ctx, grp, msg);
	else
		gpe_count(ctx, GPE_CNT_DROP_MISMATCH);
	return GPE_DISPATCHED;
}

/*
 * Return the stage for the unicast @msg to the member @loc, which is NULL if it is gone.
 * Return NULL if this node has no view of @grp left.
 */
static struct gpe_stage *gpe_unicast_stage(const struct gpe_ctx *ctx,
					   const struct gpe_group *grp,
					   const struct gpe_local *loc,
					   const struct gpe_msg *msg)
{
	struct gpe_stage *st;

	/* A client receives no views, so its unicast need not follow any. */
	if (!(msg->flags & GPE_MSG_CLIENT)) {
		st = gpe_stage_find(ctx, grp, &msg->vid);
		if (st)
			return st;
	}

	/* Take the first stage with @loc. Markers do not flush unicasts. */
	list_for_each_entry(st, &grp->stages, list) {
		if (!st->view)
			continue;
		if (!loc || gpe_vid_cmp(&loc->first_vid, &st->vid) <= 0)
			return st;
	}
	return NULL;
}

static enum gpe_verdict gpe_dispatch_unicast(struct gpe_ctx *ctx,
					     struct gpe_region *rgn,
					     struct gpe_msg *msg)
{
	struct gpe_stage *st = NULL;
	struct gpe_group *grp;
	struct gpe_local *loc;

	if (gpe_ahead_of_log(ctx, &msg->vid))
		return GPE_DEFERRED;
	if (gpe_is_outgoing(rgn, msg))
		return GPE_DISPATCHED;
	if (gpe_msg_is_client_multicast(msg))
		return gpe_dispatch_forward(ctx, msg);

	grp = gpe_group_by_id(ctx, msg->grp_id);
	loc = gpe_local_by_port(ctx, msg->dst_port);
	if (loc && loc->grp != grp)
		loc = NULL;

	if (grp && loc && loc->client) {
		gpe_client_receive(ctx, grp, msg);
		return GPE_DISPATCHED;
	}

	if (grp)
		st = gpe_unicast_stage(ctx, grp, loc, msg);
	if (!st) {
		gpe_count(ctx, GPE_CNT_DROP_MISMATCH);
		return GPE_DISPATCHED;
	}

	if (msg->flags & GPE_MSG_CLIENT)
		gpe_client_identify(ctx, grp, msg);
	gpe_stage_add(st, msg);
	gpe_group_schedule(ctx, grp);
	return GPE_DISPATCHED;
}

static enum gpe_verdict gpe_dispatch_marker(struct gpe_ctx *ctx,
					    struct gpe_region *rgn,
					    struct gpe_msg *msg)
{
	u64 index = get_unaligned_be64(msg->inl);
	struct gpe_stream *s = gpe_stream(rgn, msg->rank);

	if (index > ctx->last_index)
		return GPE_DEFERRED;

	/* The marker has arrived, so FLUSHED need not be repeated. */
	s->marked_index = max(s->marked_index, index);
	rgn->flush.repeat_at = 0;

	/* The next view waits until all nodes have acknowledged the marker. */
	gpe_commit_expedite(ctx, rgn, s, msg->first_seq);
	return GPE_DISPATCHED;
}

/* A node of the previous view allows this new node to install a view. */
static enum gpe_verdict gpe_dispatch_open(struct gpe_ctx *ctx,
					  struct gpe_msg *msg)
{
	const struct gpe_w_open *w = (const void *)msg->inl;
	struct gpe_vid vid = { ctx->ep.epoch, be64_to_cpu(w->index) };
	struct gpe_group *grp;
	struct gpe_stage *st;

	if (gpe_ahead_of_log(ctx, &vid))
		return GPE_DEFERRED;

	grp = gpe_group_by_id(ctx, be64_to_cpu(w->grp_id));
	st = grp ? gpe_stage_find(ctx, grp, &vid) : NULL;
	if (st && gpe_set_has(st->prev_mask, msg->rank)) {
		st->prev_done = true;
		gpe_group_schedule(ctx, grp);
	}
	return GPE_DISPATCHED;
}

/* On the coordinator, queue the directory request @msg of another node. */
static void gpe_dispatch_request(struct gpe_ctx *ctx, struct gpe_msg *msg)
{
	if (!gpe_is_coordinator(ctx) || msg->rank == ctx->ep.self)
		return;

	/* Drop requests at the end of an epoch; their nodes will repeat them. */
	if (ctx->state == GPE_ST_NORMAL && !ctx->draining)
		gpe_dispatch_to(msg, &ctx->reqs);
}

/* Queue the coordinator's rejection @msg of a request of this node. */
static void gpe_dispatch_reject(struct gpe_ctx *ctx, struct gpe_region *rgn,
				struct gpe_msg *msg)
{
	bool from_coordinator = msg->rank == 0;

	/*
	 * The coordinator also sees the rejections that it sends to other
	 * nodes, and must not apply them to its own ports.
	 */
	if (gpe_is_coordinator(ctx) && rgn->n != 1)
		return;

	if (from_coordinator)
		gpe_dispatch_to(msg, &ctx->rejected);
}

/*
 * Dispatch the complete item @msg, taking a reference if it is queued. Return
 * GPE_DEFERRED if the item depends on a log entry that is not applied yet.
 */
static enum gpe_verdict gpe_dispatch_item(struct gpe_ctx *ctx,
					  struct gpe_region *rgn,
					  struct gpe_msg *msg)
{
	GPE_ASSERT(!msg->dispatched);
	GPE_ASSERT(msg->n_received == msg->n_frags);

	switch (msg->type) {
	case GPE_IT_DATA:
		return gpe_dispatch_data(ctx, rgn, msg);
	case GPE_IT_UNICAST:
		return gpe_dispatch_unicast(ctx, rgn, msg);
	case GPE_IT_CHUNK:
	case GPE_IT_CHAN:
		if (!gpe_chan_rx(ctx, rgn, msg))
			return GPE_DEFERRED;
		return GPE_DISPATCHED;
	case GPE_IT_ORDER:
		if (msg->rank != rgn->sequencer)
			break;
		gpe_order_queue(ctx, rgn, msg);
		return GPE_DISPATCHED;
	case GPE_IT_MARK:
		if (msg->rank != rgn->sequencer)
			break;
		return gpe_dispatch_marker(ctx, rgn, msg);
	case GPE_IT_OPEN:
		return gpe_dispatch_open(ctx, msg);
	case GPE_IT_FLUSHED:
		if (!gpe_flushed_rx_item(ctx, msg))
			return GPE_DEFERRED;
		return GPE_DISPATCHED;
	case GPE_IT_RECEIPT:
		if (!gpe_is_outgoing(rgn, msg))
			gpe_forward_rx_receipt(ctx, msg);
		return GPE_DISPATCHED;
	case GPE_IT_REQ:
		gpe_dispatch_request(ctx, msg);
		return GPE_DISPATCHED;
	case GPE_IT_REJECT:
		gpe_dispatch_reject(ctx, rgn, msg);
		return GPE_DISPATCHED;
	}

	/* The item does not belong in this stream. */
	gpe_count(ctx, GPE_CNT_DROP_MISMATCH);
	return GPE_DISPATCHED;
}

bool gpe_may_dispatch(const struct gpe_ctx *ctx)
{
	/*
	 * During a node view change, items are fetched for a proposal that may
	 * fail. They must not reach the groups or the directory before the
	 * decision.
	 */
	return ctx->state == GPE_ST_NORMAL || ctx->draining;
}

/* If an ACK has reported an item of @s as not applied, correct that once it is. */
static inline void gpe_report_applied(struct gpe_ctx *ctx,
				      struct gpe_region *rgn,
				      struct gpe_stream *s)
{
	if (s->unapplied && gpe_stream_applied(rgn, s) >= s->unapplied)
		gpe_region_quickack(ctx, rgn, s);
}

void gpe_dispatch_stream(struct gpe_ctx *ctx, struct gpe_region *rgn,
			 struct gpe_stream *s)
{
	u64 rec_done_before = rgn->rec_done;
	struct gpe_msg *msg = NULL;

	GPE_ASSERT(!rgn->dir);

	if (!gpe_may_dispatch(ctx))
		return;

	s->deferred = false;
	for (;;) {
		msg = gpe_stream_next(s, msg);
		if (!msg)
			break;

		GPE_ASSERT(msg->rank == s->rank);
		GPE_ASSERT(msg->first_seq == s->next);
		if (gpe_dispatch_item(ctx, rgn, msg) == GPE_DISPATCHED)
			continue;

		/* At the end of an epoch, skip an item that cannot be applied. */
		if (ctx->draining)
			continue;

		s->deferred = true;
		gpe_set_add(&rgn->deferred, s->rank);
		break;
	}

	gpe_report_applied(ctx, rgn, s);
	if (rgn->rec_done == rec_done_before)
		return;

	/* The sequencer and stages may wait for a record that was just applied. */
	if (s->rank != rgn->sequencer)
		gpe_report_applied(ctx, rgn, gpe_stream(rgn, rgn->sequencer));
	if (!list_empty(&rgn->waits))
		gpe_stages_wake(ctx, rgn);
}

void gpe_dispatch_deferred(struct gpe_ctx *ctx)
{
	struct gpe_region *rgn;
	u32 rank;

	list_for_each_entry(rgn, &ctx->regions.list, all) {
		gpe_set_for_each(rank, rgn->deferred) {
			struct gpe_stream *s = gpe_stream(rgn, rank);

			gpe_dispatch_stream(ctx, rgn, s);
			if (!s->deferred)
				gpe_set_del(&rgn->deferred, rank);
			gpe_stream_trim(ctx, rgn, s);
		}
	}
}

/* Dispatch the new items of @rgn. */
static void gpe_dispatch_streams(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_set ready = rgn->ready;
	u32 rank;

	rgn->ready = GPE_SET_NONE;
	gpe_set_for_each(rank, ready) {
		struct gpe_stream *s = gpe_stream(rgn, rank);

		if (s->safe_end)
			gpe_ack_implicit(ctx, rgn, s);
		gpe_dispatch_stream(ctx, rgn, s);
		gpe_stream_trim(ctx, rgn, s);
	}
}

void gpe_dispatch_pending(struct gpe_ctx *ctx)
{
	while (!list_empty(&ctx->regions.pending)) {
		struct gpe_region *rgn = list_first_entry(
			&ctx->regions.pending, struct gpe_region, pending_link);
		u8 pending = rgn->pending;

		rgn->pending = 0;
		list_del_init(&rgn->pending_link);

		/* The items of the directory log are left to gpe_log_poll(). */
		if (rgn->dir)
			ctx->log_due = true;
		else if (pending & GPE_PENDING_ITEMS)
			gpe_dispatch_streams(ctx, rgn);

		if (pending & GPE_PENDING_STABLE) {
			gpe_stages_stable(ctx, rgn);
			gpe_forward_stable(ctx, rgn);
		}
		if (pending & GPE_PENDING_WINDOW)
			gpe_group_wake_region(ctx, rgn);

		/* Each of these events may release an order record. */
		gpe_sequencer_schedule(ctx, rgn);
	}
}
