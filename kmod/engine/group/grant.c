// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Credit for the nodes that send to this one: who gets the grant, and how
 * reading gives room back.
 */
#include "group/grant.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "group/credit.h"
#include "group/local.h"
#include "group/table.h"
#include "group/unread.h"

/* gpe_msg.credit of a message whose sender has no entry. */
#define GPE_CREDIT_NOBODY	0

void gpe_credit_share(struct gpe_group *grp)
{
	u32 n = gpe_set_count(grp->mask);

	grp->base = grp->limit == U32_MAX ? GPE_LIMIT_SLACK :
					    grp->limit / 2 / (n ? n : 1);
	grp->base = max_t(u32, grp->base, 4 * GPE_RECORD_COST);
}

/* Each sending node's share of the unread bytes that no entry counts. */
static u64 gpe_credit_old(const struct gpe_group *grp)
{
	const struct gpe_unread *u = grp->unread;
	u32 n;

	if (!u || u->bytes <= u->known)
		return 0;
	n = gpe_set_count(grp->mask);
	return div_u64(u->bytes - u->known, n ? n : 1) + 1;
}

u64 gpe_credit_limit_now(const struct gpe_credit *cr)
{
	u64 room = cr->grp->base + cr->grant;
	u64 used = cr->unread + gpe_credit_old(cr->grp);

	return cr->got + (room > used ? room - used : 0);
}

struct gpe_credit *gpe_credit_of(const struct gpe_group *grp, u32 id, u64 inc)
{
	struct gpe_credit *cr;

	list_for_each_entry(cr, &grp->credits, list)
		if (cr->id == id && cr->inc == inc)
			return cr;
	return NULL;
}

void gpe_credit_due(struct gpe_run *run, struct gpe_credit *cr)
{
	if (list_empty(&cr->work) && !gpe_credit_self(run, cr))
		list_add_tail(&cr->work, &run->work_credit);
}

void gpe_credit_wake(struct gpe_run *run, struct gpe_group *grp)
{
	if (list_empty(&grp->waiting))
		return;
	grp->wake_due = true;
	run->wake_due = true;
}

/* ---- grants ---- */

/* Can a new grant be given in this group? */
static bool gpe_grant_free(const struct gpe_group *grp)
{
	return grp->grant_rank == 0xff && !grp->left_change &&
	       (!grp->unread || grp->unread->bytes <= grp->limit / 2);
}

struct gpe_credit *gpe_grant_give(struct gpe_run *run, struct gpe_group *grp)
{
	u64 base = grp->base;
	struct gpe_credit *cr, *best = NULL;
	bool is_free = gpe_grant_free(grp);

	list_for_each_entry(cr, &grp->credits, list) {
		if (cr->granted && cr->rank == grp->grant_rank)
			best = cr;
		if (is_free && !cr->giving_back && cr->their_want > base &&
		    (!best || cr->rank < best->rank))
			best = cr;
	}
	if (!best || best->giving_back ||
	    (best->granted &&
	     (best->grant_used || best->grant >= best->their_want)))
		return NULL;
	grp->grant_rank = best->rank;
	best->grant = best->their_want;
	best->granted = true;
	if (!gpe_credit_self(run, best))
		list_move_tail(&best->held, &run->held_credit);
	gpe_credit_due(run, best);
	return best;
}

void gpe_grant_next(struct gpe_run *run, struct gpe_group *grp)
{
	struct gpe_credit *cr = gpe_grant_give(run, grp);

	if (cr && gpe_credit_self(run, cr))
		gpe_credit_wake(run, grp);
}

static void gpe_grant_end(struct gpe_run *run, struct gpe_credit *cr)
{
	struct gpe_group *grp = cr->grp;

	cr->grant = 0;
	cr->granted = false;
	cr->grant_used = false;
	cr->giving_back = false;
	/* Other nodes repeat what they want; this one does not ask itself. */
	cr->their_want = gpe_credit_self(run, cr) ? cr->want : 0;
	cr->their_ns = run->now;
	list_del_init(&cr->held);
	if (grp->grant_rank == cr->rank)
		grp->grant_rank = 0xff;
	gpe_grant_next(run, grp);
}

/* Ends the grant of @cr if its message was read. */
static void gpe_grant_check(struct gpe_run *run, struct gpe_credit *cr)
{
	if (cr->granted && cr->grant_used && cr->unread <= cr->grp->base)
		gpe_grant_end(run, cr);
}

void gpe_grant_back(struct gpe_run *run, struct gpe_credit *cr)
{
	if (!cr->giving_back || cr->got < cr->their_sent)
		return;
	cr->giving_back = false;
	if (cr->granted && !cr->grant_used)
		gpe_grant_end(run, cr);
	else
		gpe_grant_next(run, cr->grp);
}

void gpe_grant_forgo(struct gpe_run *run, struct gpe_credit *cr)
{
	cr->want = 0;
	cr->their_want = 0;
	cr->their_sent = cr->sent;
	cr->giving_back = true;
	gpe_grant_back(run, cr);
}

/* ---- messages were delivered, or read ---- */

void gpe_credit_tell(struct gpe_run *run, struct gpe_credit *cr)
{
	if (gpe_credit_self(run, cr))
		gpe_credit_wake(run, cr->grp);
	else if (gpe_credit_limit_now(cr) >= cr->told + cr->grp->base / 4)
		gpe_credit_due(run, cr);
}

void gpe_credit_locals(struct gpe_run *run, struct gpe_group *grp)
{
	struct gpe_credit *cr;

	list_for_each_entry(cr, &grp->credits, list)
		gpe_credit_tell(run, cr);
}

void gpe_credit_delivered(struct gpe_run *run, struct gpe_group *grp,
			  struct gpe_msg *msg, bool read)
{
	struct gpe_credit *cr =
		gpe_credit_of(grp, msg->sender.node, msg->sender.inc);
	u32 cost = gpe_cost(msg->len);

	if (!read) {
		gpe_unread_add(grp->unread, msg);
		msg->credit = cr ? cr->nr : GPE_CREDIT_NOBODY;
	}
	if (!cr)
		return;
	/*
	 * Count the message only if the sender has counted it in the same
	 * entry. That is not so if it was sent before both nodes were in the
	 * group, or before one of them left it and came back.
	 */
	if (msg->epoch == run->ep.epoch &&
	    (!cr->change ||
	     (msg->vid.epoch == msg->epoch && msg->vid.seq >= cr->change)))
		cr->got += cost;
	/*
	 * Is this the message that the grant was for? It may cost less than the
	 * base, which can have grown since.
	 */
	if (cr->granted && (cost > grp->base || cost >= cr->grant)) {
		cr->grant_used = true;
		list_del_init(&cr->held);
		/* A local sender may pass gpe_credit_apart() now. */
		gpe_credit_wake(run, grp);
	}
	if (cost >= cr->their_want)
		cr->their_want = 0;
	if (!read) {
		cr->unread += cost;
		if (grp->unread->grp == grp)
			grp->unread->known += cost;
	}
	gpe_grant_back(run, cr);
	if (!read)
		return;
	gpe_grant_check(run, cr);
	gpe_credit_tell(run, cr);
}

/*
 * Messages from the node of @cr were read, so that there is room for more: from
 * it, or a large one from any node. Called once for each batch of them.
 */
static void gpe_credit_freed(struct gpe_run *run, struct gpe_credit *cr)
{
	gpe_grant_next(run, cr->grp);
	gpe_credit_tell(run, cr);
}

/*
 * All members that hold back the sender of @msg have read it: gives its room
 * back to its entry, and returns that entry. @last is the one that was returned
 * for the message before, or NULL.
 */
static struct gpe_credit *gpe_credit_read(struct gpe_run *run,
					  struct gpe_msg *msg,
					  struct gpe_credit *last)
{
	struct gpe_group *grp = msg->unread->grp;
	struct gpe_credit *cr = last;
	u32 cost = gpe_cost(msg->len);

	gpe_unread_take(run, msg);
	if (!grp)
		return last;
	if (!cr || cr->nr != msg->credit)
		cr = gpe_credit_of(grp, msg->sender.node, msg->sender.inc);
	if (!cr || cr->nr != msg->credit) {
		/* No entry counts it any more: it took room from all senders. */
		gpe_grant_next(run, grp);
		gpe_credit_locals(run, grp);
		return last;
	}
	if (last && cr != last)
		gpe_credit_freed(run, last);
	cr->unread -= cost;
	grp->unread->known -= cost;
	gpe_grant_check(run, cr);
	return cr;
}

void gpe_credit_consumed(struct gpe_run *run, struct list_head *recs)
{
	struct gpe_credit *last = NULL;
	struct gpe_rec *rec, *next;

	list_for_each_entry_safe(rec, next, recs, link) {
		list_del_init(&rec->link);
		if (rec->owed) {
			struct gpe_msg *msg =
				container_of(rec, struct gpe_msg, rec);

			last = gpe_credit_read(run, msg, last);
			gpe_msg_put(run, msg);
		} else {
			gpe_rec_drop(run, rec);
		}
	}
	if (last)
		gpe_credit_freed(run, last);
}

void gpe_credit_kept(struct gpe_run *run, const struct gpe_ev_read *ev)
{
	struct gpe_credit *last = NULL;
	u32 i;

	for (i = 0; i < ev->n; i++)
		if (ev->recs[i]->owed)
			last = gpe_credit_read(
				run,
				container_of(ev->recs[i], struct gpe_msg, rec),
				last);
	if (last)
		gpe_credit_freed(run, last);
}

void gpe_credit_limit(struct gpe_run *run, struct gpe_ev_limit *ev)
{
	struct gpe_local *loc = *ev->local_at;

	if (!loc)
		return;
	if (loc->grp && !loc->client)
		gpe_limit_del(loc);
	run->limits += (s64)ev->limit - loc->limit;
	loc->limit = ev->limit;
	if (!loc->grp || loc->client)
		return;
	gpe_limit_add(loc);
	gpe_credit_locals(run, loc->grp);
}
