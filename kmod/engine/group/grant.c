// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Flow control, receiver side: divide the receive limit among the senders, and
 * return credit as members read.
 *
 * The budget is 7/8 of the limit. The unread messages and all credit that is
 * outstanding stay within the budget plus one grant, which is less than the limit.
 * The last eighth is left for the records that need no credit, such as views.
 * Windows add up to the budget at most, so it is reached only while a node has
 * more than its window. That node is then asked to give back its credit.
 */
#include "group/grant.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "group/credit.h"
#include "group/local.h"
#include "group/table.h"
#include "group/unread.h"

/* Value of gpe_msg.credit if the sender has no credit entry. */
#define GPE_CREDIT_NO_ENTRY 0

void gpe_grant_set_window(struct gpe_group *grp)
{
	struct gpe_group_credit *gc = &grp->credit;
	const struct gpe_local *first = rb_entry_safe(
		rb_first(&gc->limits), struct gpe_local, by_limit);
	u32 n = max(gpe_set_count(grp->mask), 1U), pool;

	gc->limit = first ? gpe_local_limit(first) : U32_MAX;
	gc->share = first ? gc->limit / 2 / n : GPE_LIMIT_SLACK;
	/* A node without an entry uses no share. */
	pool = first ? gpe_grant_budget(grp) - gc->n * gc->share : 0;
	gc->loan_window =
		min(gc->share + pool / max(gc->n_borrowers, 1U), gc->limit / 2);
	gc->recall_due = true;
}

/*
 * Return each sender's share of unread bytes whose sender has no credit entry.
 */
static u64 gpe_grant_unattributed(const struct gpe_group *grp)
{
	const struct gpe_unread *u = grp->unread;
	u32 n;

	if (!u || u->bytes <= u->attributed)
		return 0;
	n = gpe_set_count(grp->mask);
	return div_u64(u->bytes - u->attributed, n ? n : 1) + 1;
}

/* Return what is left of the budget and the grant; negative if they are exceeded. */
static s64 gpe_grant_free(const struct gpe_group *grp)
{
	const struct gpe_credit *holder = grp->credit.holder;

	return gpe_grant_budget(grp) + (holder ? holder->grant : 0) -
	       grp->credit.promised - (grp->unread ? grp->unread->bytes : 0);
}

u64 gpe_credit_rx_limit(const struct gpe_credit *cr)
{
	s64 more = (s64)gpe_grant_window(cr) + cr->grant - cr->unread -
		   gpe_grant_unattributed(cr->grp) - gpe_credit_promised(cr);

	more = min(more, gpe_grant_free(cr->grp));
	return cr->rx_advertised + max_t(s64, more, 0);
}

void gpe_grant_advertise(struct gpe_credit *cr, u64 limit)
{
	if (limit <= cr->rx_advertised)
		return;
	cr->grp->credit.promised += limit - cr->rx_advertised;
	cr->rx_advertised = limit;
}

void gpe_credit_queue_update(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	if (gpe_credit_is_self(cr))
		gpe_credit_wake_for(ctx, cr);
	else if (list_empty(&cr->update_link))
		list_add_tail(&cr->update_link, &ctx->credit.updates);
}

void gpe_credit_wake(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	if (!list_empty(&grp->blocked_link))
		gpe_group_wake(ctx, grp);
}

void gpe_credit_wake_for(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	if (cr->awaited)
		gpe_credit_wake(ctx, cr->grp);
	cr->awaited = false;
}

/* ---- requests, grants and recalls ---- */

/* Ask the nodes that have more credit than their window to give it back. */
static void gpe_grant_recall(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	struct gpe_credit *cr;

	grp->credit.recall_due = false;
	list_for_each_entry(cr, &grp->credit.entries, list) {
		if (cr->grant || gpe_credit_is_self(cr) ||
		    gpe_credit_promised(cr) <= gpe_grant_window(cr))
			continue;
		list_move_tail(&cr->grant_link, &ctx->credit.grants);
		gpe_credit_queue_update(ctx, cr);
	}
}

/* Give the grant to @cr if it needs it and the grant is free, or enlarge its own. */
static void gpe_grant_assign(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	struct gpe_group *grp = cr->grp;

	if (cr->rx_needed <= max(gpe_grant_window(cr), cr->grant))
		return;
	if (grp->credit.holder ?
		    grp->credit.holder != cr || cr->grant_used :
		    gpe_grant_free(grp) < 0 ||
			    (grp->unread &&
			     grp->unread->bytes > grp->credit.limit / 2))
		return;
	grp->credit.holder = cr;
	cr->grant = cr->rx_needed;
	if (!gpe_credit_is_self(cr))
		list_move_tail(&cr->grant_link, &ctx->credit.grants);
}

void gpe_grant_next(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	struct gpe_credit *cr;

	list_for_each_entry(cr, &grp->credit.waiters, wait_link) {
		if (cr->rx_advertised >= gpe_credit_wanted(cr))
			continue;
		gpe_grant_assign(ctx, cr);
		if (gpe_credit_rx_limit(cr) >= gpe_credit_wanted(cr))
			gpe_credit_queue_update(ctx, cr);
		/* Even a request that is met may get less than a window. */
		if (grp->credit.recall_due &&
		    gpe_grant_free(grp) < (s64)gpe_grant_window(cr) + cr->grant)
			gpe_grant_recall(ctx, grp);
	}
}

static void gpe_grant_request_end(struct gpe_credit *cr)
{
	cr->rx_needed = 0;
	list_del_init(&cr->wait_link);
}

void gpe_grant_request(struct gpe_ctx *ctx, struct gpe_credit *cr, u64 sent,
		       u32 needed)
{
	/* Ignore a request that a later one, or its own message, has overtaken. */
	if (needed && sent >= cr->rx_sent && sent + needed > cr->rx_bytes) {
		/* A node that has sent its message queues again. */
		if (!cr->rx_needed || sent >= cr->rx_sent + cr->rx_needed) {
			cr->rx_needed = 0;
			cr->rx_blocked_ns = ctx->now;
			list_move_tail(&cr->wait_link,
				       &cr->grp->credit.waiters);
		}
		cr->rx_needed = max(cr->rx_needed, needed);
		cr->rx_sent = sent;
	}
	gpe_grant_next(ctx, cr->grp);
}

/* End the grant of @cr if the message that used it was read. */
static void gpe_grant_check(struct gpe_credit *cr)
{
	if (!cr->grant_used ||
	    max(cr->rx_sent, cr->rx_bytes) - cr->rx_bytes + cr->unread >
		    gpe_grant_window(cr))
		return;
	cr->grant = 0;
	cr->grant_used = false;
	cr->grp->credit.holder = NULL;
	cr->grp->credit.recall_due = true;
}

/* No further message will use the grant of @cr. */
static void gpe_grant_set_used(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	cr->grant_used = true;
	list_del_init(&cr->grant_link);
	/* gpe_credit_own_copy_fits() may now admit a local sender. */
	if (cr->grp->credit.own)
		gpe_credit_wake_for(ctx, cr->grp->credit.own);
}

void gpe_grant_return(struct gpe_ctx *ctx, struct gpe_credit *cr, u64 sent)
{
	u64 limit = clamp(sent, cr->rx_bytes, cr->rx_advertised);

	cr->grp->credit.promised -= cr->rx_advertised - limit;
	cr->rx_advertised = limit;
	cr->rx_sent = limit;
	list_del_init(&cr->grant_link);
	gpe_grant_request_end(cr);
	if (cr->grant)
		gpe_grant_set_used(ctx, cr);
	gpe_grant_check(cr);
	gpe_grant_next(ctx, cr->grp);
}

/* ---- loans ---- */

/*
 * Give the node of @cr a loan if its messages are read fast, and end the loans of
 * all that are not. If nobody in a large group is busy, any sender gets one, which
 * saves updates. So a loan ends only for another, and needs no timer.
 */
static void gpe_grant_lend(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	struct gpe_group_credit *gc = &cr->grp->credit;
	u64 elapsed = ctx->now - cr->sample_ns;
	bool changed = list_empty(&cr->loan_link), busy;
	struct gpe_credit *old, *next;

	if (cr->rx_bytes - cr->sample_bytes < gc->share / 2)
		return;
	cr->sample_bytes = cr->rx_bytes;
	cr->sample_ns = ctx->now;
	busy = elapsed < GPE_CREDIT_BUSY_NS + ctx->ep.nodes[cr->rank].wait_ns;
	if (busy) {
		cr->busy_ns = ctx->now;
		gc->busy_ns = ctx->now;
	} else if (gpe_credit_unasked(cr->grp) ||
		   ctx->now < gc->busy_ns + GPE_CREDIT_IDLE_NS) {
		return;
	}
	gc->n_borrowers += changed;
	list_move_tail(&cr->loan_link, &gc->borrowers);
	list_for_each_entry_safe(old, next, &gc->borrowers, loan_link) {
		if (!busy || ctx->now < old->busy_ns + GPE_CREDIT_IDLE_NS)
			break;
		list_del_init(&old->loan_link);
		gc->n_borrowers--;
		changed = true;
	}
	if (changed)
		gpe_grant_set_window(cr->grp);
}

/* ---- returning credit ---- */

/*
 * Advertise new credit to the node of @cr once a quarter of its share, or half of
 * its window with a loan, has been freed. Local senders are woken at once.
 */
static void gpe_grant_update(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	u32 step = gpe_grant_window(cr) / (list_empty(&cr->loan_link) ? 4 : 2);

	if (gpe_credit_is_self(cr) ||
	    gpe_credit_rx_limit(cr) > cr->rx_advertised + step)
		gpe_credit_queue_update(ctx, cr);
}

void gpe_grant_update_all(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	bool unasked = gpe_credit_unasked(grp);
	struct gpe_credit *cr;

	gpe_grant_next(ctx, grp);
	list_for_each_entry(cr, &grp->credit.entries, list)
		if (unasked || cr->rx_advertised || gpe_credit_is_self(cr))
			gpe_grant_update(ctx, cr);
}

void gpe_grant_announce(struct gpe_ctx *ctx, struct gpe_group *grp,
			struct gpe_set nodes)
{
	u32 rank;

	gpe_set_for_each(rank, nodes) {
		struct gpe_credit *cr = gpe_credit_get(ctx, grp, rank);

		/* Announcements are repeated, so one may be lost for lack of memory. */
		if (cr && !gpe_credit_is_self(cr))
			gpe_credit_queue_update(ctx, cr);
	}
}

/* Hand out the credit that the reading of messages from @cr's node has freed. */
static void gpe_grant_credit_freed(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	gpe_grant_check(cr);
	if (!list_empty(&cr->grp->credit.waiters))
		gpe_grant_next(ctx, cr->grp);
	gpe_grant_update(ctx, cr);
}

/*
 * Return true if the sender of @msg has counted it in the entry that matches @cr.
 * It has not if one of the two nodes has left the group since.
 */
static bool gpe_grant_counts(const struct gpe_credit *cr,
			     const struct gpe_msg *msg)
{
	if (msg->epoch != cr->since.epoch)
		return msg->epoch > cr->since.epoch;
	return !cr->since.seq ||
	       (msg->vid.epoch == msg->epoch && msg->vid.seq >= cr->since.seq);
}

void gpe_grant_delivered(struct gpe_ctx *ctx, struct gpe_group *grp,
			 struct gpe_msg *msg, bool read)
{
	struct gpe_credit *cr =
		gpe_credit_find(grp, msg->sender.node, msg->sender.inc);
	u32 cost = gpe_cost(msg->len);

	if (cr && !gpe_grant_counts(cr, msg))
		cr = NULL;
	if (!read) {
		gpe_unread_add(grp->unread, msg);
		msg->credit = cr ? cr->nr : GPE_CREDIT_NO_ENTRY;
	}
	if (!cr)
		return;
	cr->rx_bytes += cost;
	gpe_grant_advertise(cr, cr->rx_bytes);
	grp->credit.promised -= cost;
	/* The window may have grown beyond the granted message's size. */
	if (cr->grant && (cost > gpe_grant_window(cr) || cost >= cr->grant))
		gpe_grant_set_used(ctx, cr);
	if (cr->rx_needed && cost >= cr->rx_needed &&
	    cr->rx_bytes > cr->rx_sent)
		gpe_grant_request_end(cr);
	if (read) {
		gpe_grant_credit_freed(ctx, cr);
		return;
	}
	cr->unread += cost;
	if (grp->unread->grp == grp)
		grp->unread->attributed += cost;
}

/* Like gpe_grant_credit_freed(), for messages that a member had to read. */
static void gpe_grant_batch_read(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	gpe_grant_lend(ctx, cr);
	gpe_grant_credit_freed(ctx, cr);
}

/*
 * Return the credit of @rec, which all members have read, to its sender's
 * entry. Pass the result as @last for the next message of the batch; initially
 * NULL.
 */
static struct gpe_credit *gpe_grant_msg_read(struct gpe_ctx *ctx,
					     struct gpe_rec *rec,
					     struct gpe_credit *last)
{
	struct gpe_msg *msg = container_of(rec, struct gpe_msg, rec);
	struct gpe_group *grp = msg->unread->grp;
	struct gpe_credit *cr = last;
	u32 cost = gpe_cost(msg->len);

	gpe_unread_sub(ctx, msg);
	if (!grp)
		return last;
	if (!cr || cr->nr != msg->credit)
		cr = gpe_credit_find(grp, msg->sender.node, msg->sender.inc);
	if (!cr || cr->nr != msg->credit) {
		/*
		 * No entry held this message's cost: all senders gain credit.
		 */
		gpe_grant_update_all(ctx, grp);
		return last;
	}
	if (last && cr != last)
		gpe_grant_batch_read(ctx, last);
	cr->unread -= cost;
	grp->unread->attributed -= cost;
	return cr;
}

void gpe_grant_consumed(struct gpe_ctx *ctx, struct list_head *recs)
{
	struct gpe_credit *last = NULL;
	struct gpe_rec *rec, *next;

	list_for_each_entry_safe(rec, next, recs, link) {
		if (rec->holds_credit) {
			last = gpe_grant_msg_read(ctx, rec, last);
			gpe_msg_put(ctx,
				    container_of(rec, struct gpe_msg, rec));
		} else {
			gpe_rec_drop(ctx, rec);
		}
	}
	INIT_LIST_HEAD(recs);
	if (last)
		gpe_grant_batch_read(ctx, last);
}

void gpe_grant_read(struct gpe_ctx *ctx, const struct gpe_ev_read *ev)
{
	struct gpe_credit *last = NULL;
	u32 i;

	for (i = 0; i < ev->n; i++)
		if (ev->recs[i]->holds_credit)
			last = gpe_grant_msg_read(ctx, ev->recs[i], last);
	if (last)
		gpe_grant_batch_read(ctx, last);
}

void gpe_grant_set_limit(struct gpe_ctx *ctx, struct gpe_ev_limit *ev)
{
	struct gpe_local *loc = *ev->handle;

	if (!loc)
		return;
	if (loc->grp && !loc->client)
		gpe_local_limit_del(loc);
	ctx->limits += (s64)ev->limit - loc->limit;
	loc->limit = ev->limit;
	if (!loc->grp || loc->client)
		return;
	gpe_local_limit_add(loc);
	gpe_grant_update_all(ctx, loc->grp);
}

void gpe_grant_set_idle(struct gpe_ctx *ctx, const struct gpe_ev_idle *ev)
{
	struct gpe_group *grp = *ev->handle ? (*ev->handle)->grp : NULL;

	if (!grp)
		return;
	grp->credit.idle = ev->balance;
	if (gpe_data_enabled(ctx) && gpe_set_has(grp->mask, ctx->ep.self))
		gpe_grant_announce(ctx, grp, grp->member_nodes);
}
