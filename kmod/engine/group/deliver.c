// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Ordered delivery. kmod/docs/protocol.rst lists for what a message of each order
 * waits in its hold-back queue, and gives the reasons in "Rules of order".
 *
 * When the epoch has ended, nothing more arrives. All survivors then empty the
 * stage by the same deterministic procedure:
 *
 *  1. Deliver what those rules allow. The order of senders does not matter,
 *     since a delivery never makes another message undeliverable.
 *  2. If sequenced messages remain, the first of them depends on something outside
 *     the cut. Discard all remaining messages of its sender, and go to step 1.
 *  3. Of the total messages without an order record whose dependencies are met,
 *     deliver the one from the lowest rank, and go to step 1.
 *  4. Discard the rest, which depends on messages outside the cut.
 *
 * No survivor can have delivered a message that is discarded here. Steps 2 and 4
 * spare the multicasts that a node has forwarded for clients. These depend on
 * nothing, and their clients may have survived.
 *
 * A multicast that is forwarded for a client waits like a safe message.
 *
 * A vector clock lists, by rank, the stream positions that the sender had
 * delivered. It has only the entries that changed since that node's previous
 * one (vclock_dirty), which suffices because its messages are delivered in
 * order. Entries for which a message has no room precede it in an empty
 * multicast that no member sees (gpe_msg_only_deps()).
 *
 * A delivery is an action, which the glue executes after the engine's step. A
 * message is charged to the node's backlog, which is limited, for as long as the
 * engine queues it.
 */
#include "group/deliver.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/format.h"
#include "stream/ack.h"
#include "stream/region.h"
#include "group/grant.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/total_order.h"

/* Advance the Lamport clock and the vector clock past the delivered @msg. */
static void gpe_deliver_advance_clocks(struct gpe_ctx *ctx,
				       struct gpe_stage *st,
				       const struct gpe_msg *msg)
{
	struct gpe_sender *sender = msg->from;

	ctx->lamport = max(ctx->lamport, msg->lamport);

	/* Unicasts are in no sender's queue. */
	if (!sender)
		return;

	/* Each sender's messages are delivered once, and in the order of sending. */
	GPE_ASSERT(msg == list_first_entry(&sender->q, struct gpe_msg, q));
	GPE_ASSERT(msg->first_seq > sender->delivered);
	sender->delivered = gpe_msg_last_seq(msg);

	/* The total order comes from the sequencer, unless the epoch has ended. */
	if (msg->ordered)
		GPE_ASSERT(msg->rec_seq >= st->order_delivered);
	else if (msg->level >= GPE_TOTAL)
		GPE_ASSERT(st->epoch_ended);

	/*
	 * A later safe message must wait until all members have this one. The
	 * sequencer's commit point proves that only for the total order.
	 */
	if (!msg->ordered)
		gpe_set_add(&st->unstable, msg->rank);

	/*
	 * The vector clock covers totally ordered messages too: the sequencer's
	 * order record does not prove that a message it lists will survive a
	 * node failure.
	 */
	if (msg->level >= GPE_CAUSAL && msg->rank != ctx->ep.self) {
		sender->vclock = sender->delivered;
		sender->vclock_rec = msg->rec_seq;
		gpe_set_add(&st->vclock_dirty, msg->rank);
	}
	st->order_delivered = max(st->order_delivered, msg->rec_seq);
}

/*
 * Return true if the only local member sent @msg, and the glue limits its
 * loopback copy separately (gpe_ev_submit.own_copy), so it holds no credit.
 */
static bool gpe_sole_member_sent(const struct gpe_group *grp,
				 const struct gpe_msg *msg)
{
	const struct gpe_local *loc;

	if (!msg->rec.own_copy || !list_is_singular(&grp->locals))
		return false;

	loc = list_first_entry(&grp->locals, struct gpe_local, group_link);
	return loc->port == msg->sender.port;
}

u32 gpe_deliver_work(const struct gpe_view *view, u32 n_local,
		     const struct gpe_msg *msg)
{
	u32 work = msg->type == GPE_IT_UNICAST ? 1 : n_local;

	/* The sender of an RPC is looked up in the view. */
	if (msg->flags & GPE_MSG_RPC)
		work += gpe_participants(view) / GPE_WORK_ENTRIES;
	return work;
}

bool gpe_deliver_rec(struct gpe_ctx *ctx, void *host,
		     const struct gpe_local *loc, struct gpe_rec *rec)
{
	struct gpe_act *act =
		gpe_act_new(ctx, loc ? GPE_ACT_DELIVER_ONE : GPE_ACT_DELIVER);

	if (!act)
		return false;

	act->deliver.host = host;
	act->deliver.cookie = loc ? loc->cookie : NULL;
	act->deliver.rec = rec;
	return true;
}

/* Fill in what programs learn about the delivery of @msg in @st. */
static void gpe_deliver_annotate(struct gpe_stage *st, struct gpe_msg *msg)
{
	/* Report the view id that members see, not the internal one. */
	msg->user_vid = st->visible_vid;

	/* Only the multicasts that members see have a position in the view. */
	if (msg->type == GPE_IT_DATA && !gpe_msg_only_deps(msg)) {
		st->position += gpe_msg_count(msg);
		msg->position = st->position;
		if (msg->level == GPE_SAFE)
			st->n_safe++;
	}
}

/*
 * Pass @msg to the glue, or free it if no local socket is to read it. Return
 * false, with @msg still queued, if the step's output is full.
 */
static bool gpe_deliver(struct gpe_ctx *ctx, struct gpe_stage *st,
			struct gpe_msg *msg)
{
	struct gpe_group *grp = st->grp;
	struct gpe_local *loc = NULL;
	bool no_reader;

	if (gpe_work_exhausted(ctx))
		return false;
	gpe_work_add(ctx, gpe_deliver_work(st->view, grp->n_local, msg));

	/* A socket that has joined or rejoined reads nothing before its view. */
	if (msg->type == GPE_IT_UNICAST) {
		loc = gpe_local_by_port(ctx, msg->dst_port);
		no_reader = !loc || loc->grp != grp || loc->awaits_view;
	} else {
		no_reader = !grp->host || gpe_msg_only_deps(msg);
	}
	if (!no_reader && !gpe_deliver_rec(ctx, grp->host, loc, &msg->rec))
		return false;

	/* Even a message without a reader counts as delivered from here on. */
	gpe_deliver_advance_clocks(ctx, st, msg);
	gpe_stage_del(st, msg);

	/* Its memory stays charged if its stream still keeps it for repairs. */
	if (list_empty(&msg->seq))
		gpe_msg_uncharge(ctx, msg);

	gpe_deliver_annotate(st, msg);

	if (gpe_msg_is_forwarded(msg))
		gpe_forward_delivered(ctx, grp, msg);

	if (!(msg->flags & GPE_MSG_NO_CREDIT)) {
		bool credit_free = no_reader || gpe_sole_member_sent(grp, msg);

		gpe_grant_delivered(ctx, grp, msg, credit_free);
	}

	if (no_reader) {
		gpe_msg_put(ctx, msg);
		return true;
	}

	grp->delivered += gpe_msg_count(msg);
	grp->delivered_bytes += msg->len;
	ctx->counters[GPE_CNT_MSG_DELIVERED] += gpe_msg_count(msg);
	return true;
}

/* ---- delivery conditions ---- */

/* Return true if all messages in the vector clock @vec have been delivered. */
static bool gpe_vclock_met(struct gpe_stage *st, const struct gpe_vec *vec)
{
	u32 i;

	for (i = 0; i < vec->n; i++) {
		u64 entry = be64_to_cpu(vec->entry[i]);
		u32 rank = GPE_VEC_RANK(entry);

		/* Only a faulty sender lists a node outside the view. */
		if (!gpe_set_has(st->mask, rank))
			return false;
		if (gpe_sender_of(st, rank)->delivered < GPE_VEC_SEQ(entry))
			return false;
	}
	return true;
}

/* Return the next message in the total order of @st. */
static struct gpe_msg *gpe_total_first(const struct gpe_stage *st)
{
	GPE_ASSERT(!list_empty(&st->total_q));
	return list_first_entry(&st->total_q, struct gpe_msg, tq);
}

/*
 * Return true if all messages of @st that the sequencer ordered up to its order
 * record @rec have been delivered. Messages of other groups need only have
 * arrived: waiting for their delivery could deadlock.
 */
static bool gpe_order_met(struct gpe_ctx *ctx, struct gpe_stage *st, u64 rec)
{
	struct gpe_region *rgn;

	if (!rec)
		return true;
	if (!list_empty(&st->total_q) && gpe_total_first(st)->rec_seq <= rec)
		return false;

	/* No such message is queued, but the record may not be applied yet. */
	if (st->epoch_ended)
		return st->order_end >= rec;

	rgn = gpe_region_find(ctx, st->region.mask, st->region.tag);
	if (!rgn)
		return false;
	if (rgn->rec_done >= rec)
		return true;

	/* gpe_stages_wake() schedules the group when it has been applied. */
	st->wait_order = min(st->wait_order, rec);
	list_move_tail(&st->wait, &rgn->waits);
	return false;
}

/* Return true if the causal dependencies of the unsequenced @msg are delivered. */
static bool gpe_deps_met(struct gpe_ctx *ctx, struct gpe_stage *st,
			 const struct gpe_msg *msg)
{
	if (msg->vec && !gpe_vclock_met(st, msg->vec))
		return false;
	return gpe_order_met(ctx, st, msg->dep_rec);
}

/*
 * Return true if all nodes have applied @rank's stream up to @seq; else
 * make @st wait.
 */
static __always_inline bool
gpe_commit_wait(struct gpe_region *rgn, struct gpe_stage *st, u32 rank, u64 seq)
{
	if (gpe_commit_point(rgn, gpe_stream(rgn, rank)) >= seq)
		return true;

	st->wait_rank = rank;
	st->wait_seq = seq;
	list_move_tail(&st->wait, &rgn->waits);
	return false;
}

/*
 * The safe message @msg has become next in the total order. Note the fifo and causal
 * deliveries that precede it, and ask their senders for the commit points.
 */
static void gpe_safe_prepare(struct gpe_ctx *ctx, struct gpe_region *rgn,
			     struct gpe_stage *st, const struct gpe_msg *msg)
{
	u32 rank;

	st->next_safe = msg;

	/* A node that has @msg also has the earlier messages of its sender. */
	gpe_set_del(&st->unstable, msg->rank);

	gpe_set_for_each(rank, st->unstable) {
		struct gpe_sender *sender = gpe_sender_of(st, rank);

		sender->safe_seq = sender->delivered;
		gpe_commit_request(ctx, rgn, gpe_stream(rgn, rank),
				   sender->safe_seq);
	}
}

/*
 * Let the commit of the safe message @msg stand for the ACKs of its own stream. A node
 * without members in @st would not draw that conclusion, and never free the message.
 */
static void gpe_safe_acknowledge(struct gpe_ctx *ctx, struct gpe_region *rgn,
				 const struct gpe_stage *st,
				 const struct gpe_msg *msg)
{
	struct gpe_stream *s = gpe_stream(rgn, msg->rank);

	if (msg->rank == rgn->sequencer || !gpe_set_equal(st->mask, rgn->mask))
		return;

	/* gpe_ack_implicit() runs once for all the deliveries of this step. */
	s->safe_end = max(s->safe_end, gpe_msg_last_seq(msg));
	gpe_set_add(&rgn->ready, msg->rank);
	gpe_region_set_pending(ctx, rgn, GPE_PENDING_ITEMS);
}

/*
 * Return true if the safe message @msg, which is next in the total order, may
 * be delivered. Every node with members must have the message, its order
 * record, and all that this node has delivered before it. The survivors of any
 * failure can then deliver the same ("Safe").
 */
static bool gpe_safe_met(struct gpe_ctx *ctx, struct gpe_stage *st,
			 const struct gpe_msg *msg)
{
	struct gpe_sender *sender;
	struct gpe_region *rgn;
	u32 rank;

	GPE_ASSERT(msg == gpe_total_first(st));

	/* All survivors have everything up to the cut. */
	if (st->epoch_ended)
		return true;

	rgn = gpe_region_find(ctx, st->region.mask, st->region.tag);
	if (!rgn)
		return false;

	/*
	 * Record the deliveries that precede @msg only once. If later ones
	 * counted, a flow of causal messages could starve @msg.
	 */
	if (st->next_safe != msg)
		gpe_safe_prepare(ctx, rgn, st, msg);

	/* One commit point covers the total order up to @msg, and its messages. */
	if (!gpe_commit_wait(rgn, st, rgn->sequencer, gpe_order_item(rgn, msg)))
		return false;

	/* Wait for the earlier fifo and causal deliveries. */
	gpe_set_for_each(rank, st->unstable) {
		sender = gpe_sender_of(st, rank);
		GPE_ASSERT(sender->safe_seq <= sender->delivered);
		if (!gpe_commit_wait(rgn, st, rank, sender->safe_seq))
			return false;
		if (sender->safe_seq == sender->delivered)
			gpe_set_del(&st->unstable, rank);
	}

	gpe_safe_acknowledge(ctx, rgn, st, msg);
	return true;
}

/*
 * Return true unless @msg is a client's multicast that some node with members may lack.
 * If only nodes that are then excluded had delivered it, its origin would send it again,
 * and their members could receive that copy too when they have rejoined.
 */
static inline bool gpe_forwarded_met(struct gpe_ctx *ctx, struct gpe_stage *st,
				     const struct gpe_msg *msg)
{
	struct gpe_region *rgn;

	if (likely(!gpe_msg_is_forwarded(msg)) || st->epoch_ended)
		return true;

	rgn = gpe_region_find(ctx, st->region.mask, st->region.tag);
	if (!rgn)
		return false;
	return gpe_commit_wait(rgn, st, msg->rank, gpe_msg_last_seq(msg));
}

/* Return true if @msg, the head of a sender's queue, is deliverable as fifo or causal. */
static bool gpe_fifo_causal_met(struct gpe_ctx *ctx, struct gpe_stage *st,
				const struct gpe_msg *msg)
{
	if (msg->level > GPE_CAUSAL || !gpe_forwarded_met(ctx, st, msg))
		return false;
	if (msg->level == GPE_CAUSAL)
		return gpe_deps_met(ctx, st, msg);
	return true;
}

/* ---- draining the hold-back queues ---- */

/*
 * Deliver fifo and causal messages from the head of @sender's queue, and set
 * *@progress if there were any. Return false if the output is full.
 */
static bool gpe_drain_sender(struct gpe_ctx *ctx, struct gpe_stage *st,
			     struct gpe_sender *sender, bool *progress)
{
	struct gpe_msg *msg, *next;

	list_for_each_entry_safe(msg, next, &sender->q, q) {
		if (!gpe_fifo_causal_met(ctx, st, msg))
			break;
		if (!gpe_deliver(ctx, st, msg))
			return false;
		*progress = true;
	}
	return true;
}

/* Deliver the unicasts of @st, which wait for nothing. False if the output is full. */
static bool gpe_drain_unicasts(struct gpe_ctx *ctx, struct gpe_stage *st)
{
	struct gpe_msg *msg, *next;

	list_for_each_entry_safe(msg, next, &st->unicast_q, q)
		if (!gpe_deliver(ctx, st, msg))
			return false;
	return true;
}

/*
 * Return true if @msg, the next message in the total order, is deliverable.
 * @msg->dep_rec, the point of the total order that its sender had delivered,
 * needs no check: @msg is ordered after it.
 */
static bool gpe_total_met(struct gpe_ctx *ctx, struct gpe_stage *st,
			  const struct gpe_msg *msg)
{
	/* The earlier messages of its sender come first ("Fifo"). */
	if (list_first_entry(&msg->from->q, struct gpe_msg, q) != msg)
		return false;
	if (msg->vec && !gpe_vclock_met(st, msg->vec))
		return false;
	if (msg->level == GPE_SAFE)
		return gpe_safe_met(ctx, st, msg);
	return gpe_forwarded_met(ctx, st, msg);
}

/*
 * Deliver messages in total order until one must wait. If it waits for an
 * earlier message of its sender, gpe_drain_all() calls this function again.
 */
static bool gpe_drain_totals(struct gpe_ctx *ctx, struct gpe_stage *st,
			     bool *progress)
{
	while (!list_empty(&st->total_q)) {
		struct gpe_msg *msg = gpe_total_first(st);

		if (!gpe_total_met(ctx, st, msg))
			break;
		if (!gpe_deliver(ctx, st, msg))
			return false;
		*progress = true;
	}
	return true;
}

/*
 * Deliver ordered messages until there is no progress, since one delivery can
 * enable others. Return false if the output is full.
 */
static bool gpe_drain_all(struct gpe_ctx *ctx, struct gpe_stage *st)
{
	bool progress;
	u32 nr;

	do {
		progress = false;

		if (!gpe_drain_totals(ctx, st, &progress))
			return false;
		if (gpe_set_empty(st->ready))
			break;

		gpe_set_for_each(nr, st->ready) {
			struct gpe_sender *sender = &st->sender[nr];

			if (!gpe_drain_sender(ctx, st, sender, &progress))
				return false;
		}
	} while (progress && !gpe_set_empty(st->ready));

	return true;
}

/* ---- emptying the hold-back queues when an epoch ends (steps 1 to 4) ---- */

void gpe_deliver_discard(struct gpe_ctx *ctx, struct gpe_stage *st,
			 struct gpe_set ranks)
{
	u32 rank, n_before = st->n_msgs;

	GPE_ASSERT(st->epoch_ended);

	gpe_set_for_each(rank, gpe_set_and(ranks, st->mask))
		gpe_stage_purge(ctx, st, &gpe_sender_of(st, rank)->q);

	ctx->counters[GPE_CNT_MSG_VOID] += n_before - st->n_msgs;
}

/* Discard the blocked messages that the members on the nodes @ranks have sent. */
static void gpe_discard_blocked(struct gpe_ctx *ctx, struct gpe_stage *st,
				struct gpe_set ranks)
{
	u32 rank, n_before = st->n_msgs;
	struct gpe_msg *msg, *next;

	gpe_set_for_each(rank, ranks) {
		list_for_each_entry_safe(msg, next, &gpe_sender_of(st, rank)->q,
					 q) {
			if (gpe_msg_is_forwarded(msg))
				continue;
			gpe_stage_del(st, msg);
			gpe_msg_put(ctx, msg);
			gpe_count(ctx, GPE_CNT_MSG_VOID);
		}
	}

	/* Only a faulty sequencer can block a forwarded message by itself. */
	if (st->n_msgs == n_before)
		gpe_deliver_discard(ctx, st, ranks);
}

/*
 * Return the first deliverable total message that was never sequenced, or NULL.
 */
static struct gpe_msg *gpe_unsequenced_next(struct gpe_ctx *ctx,
					    struct gpe_stage *st)
{
	u32 nr;

	gpe_set_for_each(nr, st->ready) {
		struct gpe_sender *sender = &st->sender[nr];
		struct gpe_msg *msg =
			list_first_entry(&sender->q, struct gpe_msg, q);

		if (msg->level >= GPE_TOTAL && gpe_deps_met(ctx, st, msg))
			return msg;
	}
	return NULL;
}

/*
 * After an epoch has ended, deliver or discard a blocked message (steps 2 to 4
 * at the top of this file). Return false if the output is full.
 */
static bool gpe_resolve_at_cut(struct gpe_ctx *ctx, struct gpe_stage *st)
{
	struct gpe_msg *msg;

	GPE_ASSERT(st->epoch_ended);

	/* Step 2: the next sequenced message depends on a lost message. */
	if (!list_empty(&st->total_q)) {
		msg = gpe_total_first(st);
		gpe_discard_blocked(ctx, st, gpe_set_of(msg->rank));
		return true;
	}

	/* Step 3: ranks replace the order records that were never written. */
	msg = gpe_unsequenced_next(ctx, st);
	if (msg)
		return gpe_deliver(ctx, st, msg);

	/* Step 4: all remaining messages depend on lost messages. */
	gpe_discard_blocked(ctx, st, st->mask);
	return true;
}

bool gpe_deliver_stage(struct gpe_ctx *ctx, struct gpe_stage *st)
{
	GPE_ASSERT(gpe_data_enabled(ctx));
	GPE_ASSERT(st == gpe_stage_first(st->grp));
	GPE_ASSERT(st->installed);

	/* A message that is still blocked will register its wait again. */
	gpe_stage_wait_cancel(st);

	if (!gpe_drain_unicasts(ctx, st))
		return false;
	if (!gpe_drain_all(ctx, st))
		return false;

	/* After the end of the epoch, waiting can unblock nothing. */
	while (st->epoch_ended && !gpe_set_empty(st->ready)) {
		if (!gpe_resolve_at_cut(ctx, st))
			return false;
		if (!gpe_drain_all(ctx, st))
			return false;
	}

	if (st->epoch_ended)
		GPE_ASSERT(!st->n_msgs);
	return true;
}

/* ---- vector clocks of outgoing messages ---- */

/* Return true if the vector clock entry for @rank names a stable total message. */
static bool gpe_vclock_stable(struct gpe_stage *st, struct gpe_region *rgn,
			      u32 rank)
{
	const struct gpe_sender *sender = gpe_sender_of(st, rank);
	const struct gpe_stream *order = gpe_stream(rgn, rgn->sequencer);

	if (!sender->vclock_rec)
		return false;
	if (gpe_stream(rgn, rank)->stable >= sender->vclock)
		return true;

	/* The sequencer tells of it sooner than a sender that has become idle. */
	return rank != rgn->sequencer &&
	       gpe_commit_point(rgn, order) >= sender->vclock_rec;
}

/*
 * A stable total message needs no entry. No cut can lack it, and the order record
 * that gpe_msg.dep_rec names puts it first.
 */
u32 gpe_vclock_prune(struct gpe_stage *st, struct gpe_region *rgn)
{
	u32 rank, n = 0;

	GPE_ASSERT(gpe_region_is(rgn, st->region));
	GPE_ASSERT(!gpe_set_has(st->vclock_dirty, rgn->self));

	gpe_set_for_each(rank, st->vclock_dirty) {
		if (gpe_vclock_stable(st, rgn, rank))
			gpe_set_del(&st->vclock_dirty, rank);
		else
			n++;
	}
	return n;
}

void gpe_vclock_fill(struct gpe_stage *st, struct gpe_vec *vec)
{
	u32 rank;

	GPE_ASSERT(!vec->n);

	gpe_set_for_each(rank, st->vclock_dirty) {
		u64 entry;

		if (vec->n == GPE_VEC_SEND)
			break;

		entry = GPE_VEC_ENTRY(rank, gpe_sender_of(st, rank)->vclock);
		vec->entry[vec->n++] = cpu_to_be64(entry);
		gpe_set_del(&st->vclock_dirty, rank);
	}
}
