// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Decides which messages of a stage may be delivered, and when.
 *
 *	none	at once, even if items before it are missing in the stream
 *	fifo	when it is the first one in its sender's queue
 *	causal	the same, and everything that its vector names is delivered: of
 *		each sender up to a message, of total order up to a record
 *	total	when it is the first one in its sender's queue and in total
 *		order, and the messages that its vector names are delivered.
 *		It need not wait for the record named there: its own is later
 *	safe	the same, and it is stable, as are its record and all that was
 *		delivered before it, and all nodes of its view have sent OPEN
 *
 * So no cut can lack a safe message that was delivered: all nodes of the region
 * hold it, with all that it depends on. Without the OPENs, the survivors could
 * hold the message but lack the change of the log that made its view.
 *
 * In a forced stage nothing more will come. All nodes get the same result by
 * these steps:
 *
 *  1. Deliver all that the rules above allow, in any order of the senders: a
 *     delivery only ever allows others.
 *  2. If messages are left that have a place in total order, the first of them
 *     waits for something that the cut lacks. Drop all that is left of its
 *     sender, and go on with step 1.
 *  3. Total messages without a record: of those that depend on nothing missing,
 *     deliver the one of the lowest rank, and go on with step 1.
 *  4. All that is left depends on messages that the cut lacks: drop it.
 *
 * No survivor can have delivered a message that is dropped here.
 */
#include "group/deliver.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/format.h"
#include "stream/region.h"
#include "group/grant.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/table.h"

/* ---- deliver a message ---- */

static struct gpe_sender *gpe_sender_of(struct gpe_stage *st, u32 rank)
{
	return &st->sender[gpe_set_index(st->mask, rank)];
}

/* Notes that @msg is delivered: later messages of this node depend on it. */
static void gpe_note_delivered(struct gpe_ctx *ctx, struct gpe_stage *st,
			       const struct gpe_msg *msg)
{
	struct gpe_sender *sender = msg->from;

	ctx->lamport = max(ctx->lamport, msg->lamport);
	if (!sender)
		return;
	if (st->next_safe == msg)
		st->next_safe = NULL;
	sender->delivered = gpe_msg_last_seq(msg);
	/*
	 * Vectors name total messages as well. The last record used does not
	 * say which of its messages had come, and a cut may lack one of them.
	 */
	if (msg->level >= GPE_CAUSAL) {
		sender->vclock = sender->delivered;
		gpe_set_add(&st->vclock_dirty, msg->rank);
	}
	st->order_delivered = max(st->order_delivered, msg->rec_seq);
}

/*
 * Is the sender the only local member, and does the host keep its own messages
 * apart? Then @msg takes up no credit.
 */
static bool gpe_only_own(const struct gpe_group *grp, const struct gpe_msg *msg)
{
	return msg->rec.own_copy && gpe_group_one_local(grp) &&
	       list_first_entry(&grp->locals, struct gpe_local, group_link)
			       ->port == msg->sender.port;
}

void gpe_deliver_set_client(const struct gpe_stage *st, struct gpe_msg *msg)
{
	const struct gpe_member *m = gpe_clients(st->view);
	u32 i;

	for (i = 0; i < st->view->n_clients; i++, m++)
		if (gpe_addr_equal(&m->addr, &msg->sender)) {
			msg->ident = gpe_ident_get(m->ident);
			break;
		}
}

/*
 * Returns the credit of @msg if nobody here has to read it. A message to a client
 * has taken none, nor has one to all at a node that has only clients.
 */
static void gpe_note_credit(struct gpe_ctx *ctx, const struct gpe_stage *st,
			    struct gpe_msg *msg, bool read)
{
	if (!(msg->flags & GPE_MSG_NO_CREDIT) &&
	    (msg->type == GPE_IT_UNICAST || st->has_members))
		gpe_grant_delivered(ctx, st->grp, msg,
				    read || gpe_only_own(st->grp, msg));
}

u32 gpe_deliver_work(const struct gpe_stage *st, const struct gpe_msg *msg)
{
	u32 work = msg->type == GPE_IT_UNICAST ? 1 : st->grp->n_local;

	/* A client, and the sender of an answer, are searched in the view. */
	if (msg->flags & (GPE_MSG_CLIENT | GPE_MSG_RPC))
		work += gpe_users(st->view) / GPE_WORK_ENTRIES;
	return work;
}

/* Gives @msg to the host, if anybody reads it. False: the output is full. */
static bool gpe_deliver(struct gpe_ctx *ctx, struct gpe_stage *st,
			struct gpe_msg *msg)
{
	struct gpe_group *grp = st->grp;
	struct gpe_local *loc = NULL;
	bool read = !grp->host || !st->has_members;
	struct gpe_act *act;

	if (gpe_work_exhausted(ctx))
		return false;
	gpe_work_add(ctx, gpe_deliver_work(st, msg));
	if (msg->type == GPE_IT_UNICAST) {
		loc = gpe_local_by_port(ctx, msg->dst_port);
		read = !loc || loc->grp != grp || loc->awaits_view;
	}
	if (!read) {
		act = gpe_act_new(ctx, msg->type == GPE_IT_UNICAST ?
					       GPE_ACT_DELIVER_ONE :
					       GPE_ACT_DELIVER);
		if (!act)
			return false;
		act->deliver.host = grp->host;
		act->deliver.cookie = loc ? loc->cookie : NULL;
		act->deliver.rec = &msg->rec;
	}
	gpe_note_delivered(ctx, st, msg);
	gpe_stage_del(st, msg);
	if (list_empty(&msg->seq))
		gpe_msg_uncharge(ctx, msg);
	/* The host is told the view that members have read. */
	msg->user_vid = st->visible_vid;
	if (msg->flags & GPE_MSG_CLIENT)
		gpe_deliver_set_client(st, msg);
	if (msg->type == GPE_IT_DATA)
		msg->position = ++st->position;
	gpe_note_credit(ctx, st, msg, read);
	if (read) {
		gpe_msg_put(ctx, msg);
		return true;
	}
	grp->delivered++;
	gpe_count(ctx, GPE_CNT_MSG_DELIVERED);
	return true;
}

/* ---- what a message waits for ---- */

static u64 gpe_vec_seq(const struct gpe_vec *vec, u32 i)
{
	const u8 *p = vec->seq + i * GPE_VEC_SEQ;

	return (u64)get_unaligned_be16(p) << 32 | get_unaligned_be32(p + 2);
}

/* Is all delivered that @vec names? */
static bool gpe_vec_met(struct gpe_stage *st, const struct gpe_vec *vec)
{
	u32 rank, i = 0;

	gpe_set_for_each(rank, vec->mask) {
		/* A node that works names only nodes of the view. */
		if (!gpe_set_has(st->mask, rank) ||
		    gpe_sender_of(st, rank)->delivered < gpe_vec_seq(vec, i++))
			return false;
	}
	return true;
}

/*
 * Is everything in @st delivered that records up to @rec order? Messages of
 * other groups need only have arrived: they may be waiting for one of this
 * group.
 */
static bool gpe_recs_met(struct gpe_ctx *ctx, struct gpe_stage *st, u64 rec)
{
	struct gpe_region *rgn;

	if (!rec)
		return true;
	if (!list_empty(&st->total_q) &&
	    list_first_entry(&st->total_q, struct gpe_msg, tq)->rec_seq <= rec)
		return false;
	if (st->epoch_ended)
		return st->order_end >= rec;
	rgn = gpe_region_find(ctx, st->region, false);
	if (!rgn || rgn->rec_done >= rec)
		return rgn;
	gpe_stage_wait_order(st, rgn, rec);
	return false;
}

/* Is all delivered that @msg depends on? It has no place in total order. */
static bool gpe_deps_met(struct gpe_ctx *ctx, struct gpe_stage *st,
			 const struct gpe_msg *msg)
{
	return (!msg->vec || gpe_vec_met(st, msg->vec)) &&
	       gpe_recs_met(ctx, st, msg->dep_rec);
}

/* Is the stream of @rank stable up to @seq? If not, @st waits for that. */
static bool gpe_stable_wait(struct gpe_region *rgn, struct gpe_stage *st,
			    u32 rank, u64 seq)
{
	if (gpe_stream(rgn, rank)->stable >= seq)
		return true;
	st->wait_rank = rank;
	st->wait_seq = seq;
	list_move_tail(&st->wait, &rgn->waits);
	return false;
}

/*
 * @msg is the next one in total order. Notes what was delivered before it,
 * which must become stable as well. Later deliveries do not
 * count: otherwise causal messages could hold @msg up for ever.
 */
static void gpe_hold(struct gpe_stage *st, const struct gpe_msg *msg)
{
	u32 i;

	if (st->next_safe == msg)
		return;
	st->next_safe = msg;
	for (i = 0; i < gpe_set_count(st->mask); i++)
		st->sender[i].safe_seq = st->sender[i].delivered;
}

static bool gpe_safe_met(struct gpe_ctx *ctx, struct gpe_stage *st,
			 const struct gpe_msg *msg)
{
	struct gpe_region *rgn;
	u32 rank;

	if (st->epoch_ended)
		return true;
	rgn = gpe_region_find(ctx, st->region, false);
	if (!rgn)
		return false;
	if (st->index && !gpe_set_subset(st->mask, st->opens))
		return false;
	gpe_hold(st, msg);
	if (!gpe_stable_wait(rgn, st, msg->rank, gpe_msg_last_seq(msg)))
		return false;
	if (!gpe_stable_wait(rgn, st, gpe_sequencer(rgn->mask), msg->rec_seq))
		return false;
	gpe_set_for_each(rank, st->mask)
		if (!gpe_stable_wait(rgn, st, rank,
				     gpe_sender_of(st, rank)->safe_seq))
			return false;
	return true;
}

/* @msg is first in its sender's queue: may it go without a record? */
static bool gpe_free_to_go(struct gpe_ctx *ctx, struct gpe_stage *st,
			   const struct gpe_msg *msg)
{
	if (msg->level == GPE_FIFO)
		return true;
	if (msg->level == GPE_CAUSAL)
		return gpe_deps_met(ctx, st, msg);
	return false;
}

/* ---- deliver all that the rules allow ---- */

/*
 * Delivers messages from the head of one sender's queue, up to one that has to
 * wait. Sets *@moved if there was any. False: the output is full.
 */
static bool gpe_drain_slot(struct gpe_ctx *ctx, struct gpe_stage *st,
			   struct gpe_sender *sender, bool *moved)
{
	struct gpe_msg *msg, *next;

	list_for_each_entry_safe(msg, next, &sender->q, q) {
		if (!gpe_free_to_go(ctx, st, msg))
			break;
		if (!gpe_deliver(ctx, st, msg))
			return false;
		*moved = true;
	}
	return true;
}

static bool gpe_drain_list(struct gpe_ctx *ctx, struct gpe_stage *st,
			   struct list_head *list)
{
	struct gpe_msg *msg, *next;

	list_for_each_entry_safe(msg, next, list, q)
		if (!gpe_deliver(ctx, st, msg))
			return false;
	return true;
}

/*
 * @msg is the next one in total order: may it go? It need not wait for the
 * record that it names, since its own is later.
 */
static bool gpe_total_met(struct gpe_ctx *ctx, struct gpe_stage *st,
			  const struct gpe_msg *msg)
{
	return list_first_entry(&msg->from->q, struct gpe_msg, q) == msg &&
	       (!msg->vec || gpe_vec_met(st, msg->vec)) &&
	       (msg->level != GPE_SAFE || gpe_safe_met(ctx, st, msg));
}

/*
 * Delivers messages in total order, up to one that has to wait. That may be for
 * an earlier message of its sender: gpe_drain_all() comes back when that is
 * delivered.
 */
static bool gpe_drain_totals(struct gpe_ctx *ctx, struct gpe_stage *st,
			     bool *moved)
{
	while (!list_empty(&st->total_q)) {
		struct gpe_msg *msg =
			list_first_entry(&st->total_q, struct gpe_msg, tq);

		if (!gpe_total_met(ctx, st, msg))
			break;
		if (!gpe_deliver(ctx, st, msg))
			return false;
		*moved = true;
	}
	return true;
}

/* Delivers until nothing moves any more, since a delivery may allow others. */
static bool gpe_drain_all(struct gpe_ctx *ctx, struct gpe_stage *st)
{
	bool moved;
	u32 nr;

	do {
		moved = false;
		if (!gpe_drain_totals(ctx, st, &moved))
			return false;
		gpe_set_for_each(nr, st->ready)
			if (!gpe_drain_slot(ctx, st, &st->sender[nr], &moved))
				return false;
	} while (moved && !gpe_set_empty(st->ready));
	return true;
}

/* ---- forced stages ---- */

static void gpe_void_list(struct gpe_ctx *ctx, struct gpe_stage *st,
			  struct list_head *list, struct gpe_set ranks)
{
	struct gpe_msg *msg, *next;

	list_for_each_entry_safe(msg, next, list, q) {
		if (!gpe_set_has(ranks, msg->rank))
			continue;
		if (st->next_safe == msg)
			st->next_safe = NULL;
		gpe_stage_del(st, msg);
		gpe_count(ctx, GPE_CNT_MSG_VOID);
		gpe_msg_put(ctx, msg);
	}
}

static void gpe_void_slots(struct gpe_ctx *ctx, struct gpe_stage *st,
			   struct gpe_set ranks)
{
	u32 rank;

	gpe_set_for_each(rank, gpe_set_and(ranks, st->mask))
		gpe_void_list(ctx, st, &gpe_sender_of(st, rank)->q, ranks);
}

void gpe_deliver_discard(struct gpe_ctx *ctx, struct gpe_stage *st,
			 struct gpe_set ranks)
{
	gpe_void_slots(ctx, st, ranks);
	gpe_void_list(ctx, st, &st->unordered_q, ranks);
}

/* The message for step 3 above: the one of the lowest rank, or NULL. */
static struct gpe_msg *gpe_unordered_next(struct gpe_ctx *ctx,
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

/* One of the steps 2 to 4 above. False: the output is full. */
static bool gpe_force_one(struct gpe_ctx *ctx, struct gpe_stage *st)
{
	struct gpe_msg *msg;

	if (!list_empty(&st->total_q)) {
		msg = list_first_entry(&st->total_q, struct gpe_msg, tq);
		gpe_void_slots(ctx, st, gpe_set_of(msg->rank));
		return true;
	}
	msg = gpe_unordered_next(ctx, st);
	if (msg)
		return gpe_deliver(ctx, st, msg);
	gpe_void_slots(ctx, st, st->mask);
	return true;
}

bool gpe_deliver_stage(struct gpe_ctx *ctx, struct gpe_stage *st)
{
	gpe_stage_wait_cancel(st);
	if (!gpe_drain_list(ctx, st, &st->unicast_q) ||
	    !gpe_drain_list(ctx, st, &st->unordered_q) ||
	    !gpe_drain_all(ctx, st))
		return false;
	while (st->epoch_ended && !gpe_set_empty(st->ready))
		if (!gpe_force_one(ctx, st) || !gpe_drain_all(ctx, st))
			return false;
	return true;
}

/* ---- vectors of messages that this node sends ---- */

/* The senders that the next vector has to name. */
static struct gpe_set gpe_vec_mask(const struct gpe_ctx *ctx,
				   const struct gpe_stage *st)
{
	return gpe_set_minus(st->vclock_dirty, gpe_set_of(ctx->ep.self));
}

u32 gpe_vclock_len(const struct gpe_ctx *ctx, const struct gpe_stage *st)
{
	struct gpe_set mask = gpe_vec_mask(ctx, st);

	return gpe_set_empty(mask) ?
		       0 :
		       GPE_LEN(set) + gpe_set_count(mask) * GPE_VEC_SEQ;
}

void gpe_vclock_fill(struct gpe_ctx *ctx, struct gpe_stage *st,
		     struct gpe_vec *vec)
{
	u8 *p = vec->seq;
	u32 rank;

	vec->mask = gpe_vec_mask(ctx, st);
	gpe_set_for_each(rank, vec->mask) {
		struct gpe_sender *sender = gpe_sender_of(st, rank);

		put_unaligned_be16(sender->vclock >> 32, p);
		put_unaligned_be32(sender->vclock, p + 2);
		p += GPE_VEC_SEQ;
	}
	st->vclock_dirty = GPE_SET_NONE;
}
