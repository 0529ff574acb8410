// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Total order by a fixed sequencer, after Birman, Schiper and Stephenson
 * (1991).
 *
 * The sequencer writes order records into its own stream. Each entry
 * (rank, n) appends that sender's next n total messages to the order. The
 * sequencer's own messages need no record: their position in its stream orders
 * them.
 *
 * There is one order for all groups of a region. A stream's "unordered" list
 * has its total messages that await a record. While the node drains a closed
 * epoch (ctx->draining), nothing more arrives.
 */
#include "group/total_order.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "stream/region.h"
#include "stream/send.h"
#include "group/stage.h"
#include "group/table.h"

/* Append @msg to the total order, as assigned by the sequencer's item @seq. */
static __always_inline void gpe_order_append(struct gpe_ctx *ctx,
					     struct gpe_region *rgn,
					     struct gpe_msg *msg, u64 seq)
{
	struct gpe_stage *st = msg->from ? msg->from->stage : NULL;

	GPE_ASSERT(msg->level >= GPE_TOTAL);
	GPE_ASSERT(seq >= rgn->rec_done);

	/* A message gets one position in the order. */
	GPE_ASSERT(!msg->rec_seq);
	GPE_ASSERT(list_empty(&msg->tq));

	/* A message without a stage only uses up its slot in the order. */
	msg->rec_seq = seq;
	if (st) {
		msg->ordered = true;
		list_add_tail(&msg->tq, &st->total_q);
		gpe_group_schedule(ctx, st->grp);
	}

	if (msg->level == GPE_SAFE && !ctx->draining)
		gpe_commit_expedite(ctx, rgn, gpe_stream(rgn, rgn->sequencer),
				    gpe_order_item(rgn, msg));
}

/* Dequeue @msg from its region or stream, append it, and drop the queue's reference. */
static void gpe_order_append_queued(struct gpe_ctx *ctx, struct gpe_region *rgn,
				    struct gpe_msg *msg, u64 seq)
{
	list_del_init(&msg->tq);
	gpe_order_append(ctx, rgn, msg, seq);
	gpe_msg_put(ctx, msg);
}

/*
 * Append the next @rgn->rec_left total messages of @s to the order, as assigned
 * by the record @seq. Return false if one of them has not arrived yet.
 */
static bool gpe_order_entry_apply(struct gpe_ctx *ctx, struct gpe_region *rgn,
				  struct gpe_stream *s, u64 seq)
{
	while (rgn->rec_left) {
		struct gpe_msg *msg;

		/* At the end of an epoch it never will, so skip it. */
		if (list_empty(&s->unordered))
			return ctx->draining;

		msg = list_first_entry(&s->unordered, struct gpe_msg, tq);
		gpe_order_append_queued(ctx, rgn, msg, seq);
		rgn->rec_left--;
	}
	return true;
}

/*
 * Apply order record @rec. Return false if a message that it orders is missing.
 * The next call then continues at the entry at offset @rgn->rec_pos, of which
 * @rgn->rec_left messages remain.
 */
static bool gpe_order_record_apply(struct gpe_ctx *ctx, struct gpe_region *rgn,
				   struct gpe_msg *rec)
{
	while (rgn->rec_pos + GPE_LEN(order) <= rec->inl_len) {
		const struct gpe_w_order *w = (void *)(rec->inl + rgn->rec_pos);
		u32 rank = be16_to_cpu(w->rank);

		if (!rgn->rec_left)
			rgn->rec_left = be16_to_cpu(w->n);

		/* Only a faulty sequencer lists a node outside the region. */
		if (rank < GPE_NODES_MAX && gpe_set_has(rgn->mask, rank)) {
			struct gpe_stream *s = gpe_stream(rgn, rank);

			if (!gpe_order_entry_apply(ctx, rgn, s, rec->first_seq))
				return false;
		}

		rgn->rec_left = 0;
		rgn->rec_pos += sizeof(*w);
	}

	rgn->rec_pos = 0;
	return true;
}

/* Apply the order records of @rgn, up to the first that needs a missing message. */
static void gpe_order_apply(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	while (!list_empty(&rgn->recs)) {
		struct gpe_msg *msg =
			list_first_entry(&rgn->recs, struct gpe_msg, tq);

		GPE_ASSERT(msg->first_seq > rgn->rec_done);

		/* A total message of the sequencer is its own order record. */
		if (msg->type == GPE_IT_DATA) {
			rgn->rec_done = msg->first_seq;
			gpe_order_append_queued(ctx, rgn, msg, msg->first_seq);
			continue;
		}

		if (!gpe_order_record_apply(ctx, rgn, msg))
			return;
		rgn->rec_done = msg->first_seq;
		list_del_init(&msg->tq);
		gpe_msg_put(ctx, msg);
	}
}

void gpe_order_queue(struct gpe_ctx *ctx, struct gpe_region *rgn,
		     struct gpe_msg *msg)
{
	GPE_ASSERT(msg->rank == rgn->sequencer);

	gpe_msg_get(msg);
	list_add_tail(&msg->tq, &rgn->recs);

	/*
	 * At the end of an epoch, a missing message may be in a stream that is
	 * not drained yet. gpe_order_finish() applies the records after all
	 * streams.
	 */
	if (!ctx->draining)
		gpe_order_apply(ctx, rgn);
}

void gpe_order_finish(struct gpe_ctx *ctx)
{
	struct gpe_region *rgn;

	GPE_ASSERT(ctx->draining);

	list_for_each_entry(rgn, &ctx->regions.list, all) {
		gpe_order_apply(ctx, rgn);
		GPE_ASSERT(list_empty(&rgn->recs));
	}
}

/* ---- the sequencer ---- */

/*
 * Write order records for the unsequenced messages. Return false if the window
 * is full or memory is short. Any order of senders respects causality: a total
 * message that a sender had delivered has a record already.
 */
static bool gpe_order_record_write(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_msg *rec = NULL;
	u32 rank;

	gpe_set_for_each(rank, rgn->to_order) {
		struct gpe_stream *s = gpe_stream(rgn, rank);
		u32 n = min_t(u32, s->n_to_order, U16_MAX);
		struct gpe_w_order *w;

		GPE_ASSERT(rank != rgn->sequencer);
		GPE_ASSERT(s->n_to_order);

		/* Send a full record, and begin another. */
		if (rec && rec->inl_len + sizeof(*w) > GPE_INLINE_MAX) {
			gpe_region_append(ctx, rgn, rec);
			rec = NULL;
		}
		if (!rec) {
			if (!gpe_region_has_window(rgn, true))
				return false;
			rec = gpe_msg_new(ctx, GPE_IT_ORDER);
			if (!rec)
				return false;
		}

		w = (void *)(rec->inl + rec->inl_len);
		w->rank = cpu_to_be16(rank);
		w->n = cpu_to_be16(n);
		rec->inl_len += sizeof(*w);

		s->n_to_order -= n;
		if (!s->n_to_order)
			gpe_set_del(&rgn->to_order, rank);
	}

	if (rec)
		gpe_region_append(ctx, rgn, rec);
	return true;
}

bool gpe_sequencer_flush(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_order_batch *batch = &rgn->batch;

	GPE_ASSERT(rgn->sequencer == ctx->ep.self);

	/* An entry counts at most U16_MAX messages. */
	while (!gpe_set_empty(rgn->to_order))
		if (!gpe_order_record_write(ctx, rgn))
			return false;

	if (batch->has_safe)
		batch->committing = rgn->own->top;
	batch->has_safe = false;
	batch->has_total = false;
	batch->expires = U64_MAX;
	return true;
}

/*
 * Return the longest time for which the next order record may wait for further
 * messages ("Group commit"). A record costs a packet to each node, so it waits if a
 * packet that will release it is on its way. The time matters only if that is late.
 */
static u64 gpe_order_delay(const struct gpe_region *rgn)
{
	const struct gpe_order_batch *batch = &rgn->batch;
	bool committing = rgn->commit.point < batch->committing;
	bool ack_coming = rgn->tx_next > rgn->own->stable + GPE_ACK_EVERY;

	/* The record of a safe message waits only for the previous commit. */
	if (batch->has_safe && !committing)
		return 0;
	if (!batch->has_total)
		return GPE_GROUP_COMMIT_NS;

	/* A total message must not wait for a commit, which needs the slowest node. */
	if (batch->more || ack_coming)
		return GPE_CORK_NS;
	return 0;
}

void gpe_sequencer_output(struct gpe_ctx *ctx)
{
	struct gpe_region *rgn, *next;

	list_for_each_entry_safe(rgn, next, &ctx->seq_regions, seq_work) {
		u64 expires = rgn->batch.since_ns + gpe_order_delay(rgn);

		if (ctx->now < expires) {
			rgn->batch.expires = expires;
			gpe_region_rearm(ctx, rgn);
		} else if (!gpe_sequencer_flush(ctx, rgn)) {
			continue;
		}
		list_del_init(&rgn->seq_work);
	}
}

/* Have gpe_sequencer_output() write an order record for @msg of stream @s. */
static void gpe_sequencer_add(struct gpe_ctx *ctx, struct gpe_region *rgn,
			      struct gpe_stream *s, const struct gpe_msg *msg)
{
	struct gpe_order_batch *batch = &rgn->batch;

	if (!s->n_to_order) {
		if (gpe_set_empty(rgn->to_order))
			batch->since_ns = ctx->now;
		gpe_set_add(&rgn->to_order, msg->rank);
	}
	s->n_to_order++;

	if (msg->level == GPE_SAFE)
		batch->has_safe = true;
	else
		batch->has_total = true;
	gpe_sequencer_schedule(ctx, rgn);
}

void gpe_order_add(struct gpe_ctx *ctx, struct gpe_region *rgn,
		   struct gpe_msg *msg)
{
	u32 sequencer = rgn->sequencer;
	struct gpe_stream *s;

	/*
	 * The sequencer's own messages need no order record, but must follow
	 * the earlier records of its stream. Usually none of those is queued.
	 */
	if (msg->rank == sequencer) {
		if (!list_empty(&rgn->recs) || ctx->draining) {
			gpe_order_queue(ctx, rgn, msg);
			return;
		}

		GPE_ASSERT(msg->first_seq > rgn->rec_done);
		rgn->rec_done = msg->first_seq;
		gpe_order_append(ctx, rgn, msg, msg->first_seq);
		return;
	}

	/* Any other message waits for its record, which may be here already. */
	gpe_msg_get(msg);
	s = gpe_stream(rgn, msg->rank);
	list_add_tail(&msg->tq, &s->unordered);

	if (ctx->ep.self == sequencer)
		gpe_sequencer_add(ctx, rgn, s, msg);
	else if (!ctx->draining)
		gpe_order_apply(ctx, rgn);
}
