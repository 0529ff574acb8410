// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Chooses who gives the state of a group, on rank 0. The choice is written into
 * the log, so the other nodes need not make it as well.
 *
 *	some members have the state, and can give it: they take turns. A member
 *	    whose copy has failed gets another donor, if there is one
 *	each of them serves as many takers as it may: the others wait their turn
 *	some have it, and none of them can give it: those that want it are told,
 *	    and wait
 *	nobody has it, but some are about to get it from a member that has left:
 *	    wait until that has succeeded or failed. Otherwise there could be two
 *	    states
 *	nobody has it: the member that had kept most of an older state begins with
 *	    that. First programs have GPE_COPY_GATHER_NS to start. Then a roll call
 *	    in the log finds the members whose requests are still on their way: each
 *	    node answers it when its members have asked. One call serves all groups
 */
#include "directory/donor.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "group/xfer.h"
#include "group/table.h"
#include "directory/batch.h"
#include "directory/request.h"

/* Most members that get the state with one change: each takes two runs. */
#define GPE_TAKERS_MAX (GPE_RUNS_MAX / 2)

/* How long a member has to wait for its next donor. */
static u64 gpe_want_pause(const struct gpe_copies *copies,
			  const struct gpe_addr *taker)
{
	const struct gpe_holder *h = gpe_holder_find(copies, taker);

	if (!h || h->tries < 2)
		return 0;
	return min_t(u32, h->tries - 1, GPE_COPY_WAITS) * GPE_COPY_AGAIN_NS;
}

static struct gpe_addr gpe_want_addr(const struct gpe_node *node, u32 rank,
				     u32 port)
{
	const struct gpe_seat *seat = &node->run.ep.seat[rank];

	return (struct gpe_addr){ seat->inc, seat->id, port };
}

bool gpe_want_add(struct gpe_node *node, struct gpe_group *grp, u32 rank,
		  const struct gpe_request *req)
{
	struct gpe_addr addr = gpe_want_addr(node, rank, req->port);
	struct gpe_copies *copies = gpe_copies_get(grp);
	const struct gpe_holder *h;
	struct gpe_want *w, *next;

	if (!copies)
		return false;
	/* A want is dropped when its member leaves, so only members may have one. */
	if (gpe_user_find(grp->latest, &addr) >= grp->latest->n)
		return true;
	/* A member that asks again is no donor, and keeps none busy. */
	h = gpe_holder_find(copies, &addr);
	if (h && (h->has || h->takes) &&
	    !gpe_want_got(node, grp, rank, req->port, GPE_GOT_NONE))
		return false;
	list_for_each_entry_safe(w, next, &copies->wants, list)
		if (w->port == req->port && w->rank == rank)
			gpe_want_free(&node->run, w);
	gpe_work_add(&node->run, grp->latest->n / GPE_WORK_ENTRIES);
	w = gpe_cell_get(&node->run, sizeof(*w));
	if (!w)
		return false;
	w->port = req->port;
	w->rank = rank;
	w->gives = req->why;
	w->had = req->had;
	w->at = node->run.now;
	w->due = w->at + gpe_want_pause(copies, &addr);
	list_add_tail(&w->list, &copies->wants);
	if (list_empty(&copies->due))
		list_add_tail(&copies->due, &node->wants);
	return true;
}

/*
 * Can another member give the state? Only rank 0 knows: two members that stand still
 * together would each count on the other one.
 */
static bool gpe_may_shed(const struct gpe_copies *copies,
			 const struct gpe_addr *addr)
{
	const struct gpe_holder *h;

	if (copies)
		list_for_each_entry(h, &copies->holders, list)
			if (h->has && h->gives &&
			    !gpe_same_addr(&h->addr, addr))
				return true;
	return false;
}

bool gpe_want_got(struct gpe_node *node, struct gpe_group *grp, u32 rank,
		  u32 port, u16 why)
{
	struct gpe_log log = { .op = GPE_OP_GOT, .n = 1, .gid = grp->gid };
	struct gpe_addr addr = gpe_want_addr(node, rank, port);

	if (why == GPE_GOT_SHED && !gpe_may_shed(grp->copies, &addr))
		return true;
	log.run[0].port = port;
	log.run[0].rank = rank;
	log.run[0].why = why;
	return gpe_log_write(node, &log);
}

void gpe_wants_drop(struct gpe_node *node)
{
	struct gpe_copies *copies, *next;
	struct gpe_want *w, *then;

	list_for_each_entry_safe(copies, next, &node->wants, due) {
		list_for_each_entry_safe(w, then, &copies->wants, list)
			gpe_want_free(&node->run, w);
		list_del_init(&copies->due);
	}
	memset(&node->call, 0, sizeof(node->call));
}

/* ---- the roll call ---- */

void gpe_call_answered(struct gpe_node *node, u32 rank)
{
	gpe_set_del(&node->call.missing, rank);
	if (gpe_set_empty(node->call.missing))
		node->call.done_ns = node->call.made_ns;
}

/*
 * Have all members asked that were bound at @at, on any node? If that is not known,
 * makes a call, unless one is under way. The call is written by way of the caller's
 * empty @log, since two of these do not fit on the stack.
 */
static bool gpe_all_asked(struct gpe_node *node, u64 at, struct gpe_log *log)
{
	if (node->call.done_ns >= at)
		return true;
	if (!gpe_set_empty(node->call.missing))
		return false;
	memset(log, 0, sizeof(*log));
	log->op = GPE_OP_CALL;
	if (!gpe_log_write(node, log)) {
		gpe_dir_retry(node);
		return false;
	}
	node->call.missing = gpe_all(&node->run.ep);
	node->call.made_ns = node->run.now;
	/* This node answers in its next step. */
	node->run.out->more = true;
	return false;
}

/* ---- the choice ---- */

/* Counts the takers of each donor. Returns whether any member can give the state. */
static bool gpe_donors_count(struct gpe_copies *copies)
{
	struct gpe_holder *h, *donor;
	bool any = false;

	list_for_each_entry(h, &copies->holders, list)
		h->serves = 0;
	list_for_each_entry(h, &copies->holders, list) {
		donor = h->takes ? gpe_holder_find(copies, &h->from) : NULL;
		if (donor)
			donor->serves++;
		any |= h->has && h->gives;
	}
	return any;
}

/* Can @h give the state to one more member, and is it another one than @not? */
static bool gpe_donor_free(const struct gpe_copies *copies,
			   const struct gpe_holder *h,
			   const struct gpe_addr *not)
{
	return h->has && h->gives &&
	       h->serves < gpe_props_takers(&copies->grp->props) &&
	       !(not && gpe_same_addr(&h->addr, not));
}

static u32 gpe_donors(const struct gpe_copies *copies,
		      const struct gpe_addr *not)
{
	const struct gpe_holder *h;
	u32 n = 0;

	list_for_each_entry(h, &copies->holders, list)
		n += gpe_donor_free(copies, h, not);
	return n;
}

/*
 * The donor for @taker, or NULL. If it has failed with one before, that one is
 * taken again only if there is no other.
 */
static const struct gpe_holder *gpe_donor(struct gpe_copies *copies,
					  const struct gpe_addr *taker)
{
	struct gpe_holder *h = gpe_holder_find(copies, taker);
	const struct gpe_addr *not = h ? &h->from : NULL;
	u32 n = gpe_donors(copies, not);

	if (!n) {
		not = NULL;
		n = gpe_donors(copies, NULL);
	}
	if (!n)
		return NULL;
	n = copies->turn++ % n;
	list_for_each_entry(h, &copies->holders, list)
		if (gpe_donor_free(copies, h, not) && !n--)
			break;
	h->serves++;
	return h;
}

static bool gpe_anyone_has(const struct gpe_copies *copies)
{
	const struct gpe_holder *h;

	list_for_each_entry(h, &copies->holders, list)
		if (h->has)
			return true;
	return false;
}

static bool gpe_anyone_takes(const struct gpe_copies *copies)
{
	const struct gpe_holder *h;

	list_for_each_entry(h, &copies->holders, list)
		if (h->takes)
			return true;
	return false;
}

static int gpe_place_cmp(const struct gpe_place *a, const struct gpe_place *b)
{
	int c = gpe_vid_cmp(&a->vid, &b->vid);

	if (c || a->position == b->position)
		return c;
	return a->position < b->position ? -1 : 1;
}

/* The member that had kept most; of equals, the first one in rank and port. */
static struct gpe_want *gpe_founder(const struct gpe_copies *copies)
{
	struct gpe_want *w, *best = NULL;

	list_for_each_entry(w, &copies->wants, list) {
		int c = best ? gpe_place_cmp(&w->had, &best->had) : 1;

		if (c > 0 || (!c && (w->rank < best->rank ||
				     (w->rank == best->rank &&
				      w->port < best->port))))
			best = w;
	}
	return best;
}

/* Adds @w to a change. @donor: NULL if nobody gives it the state. */
static void gpe_taker_put(const struct gpe_node *node, struct gpe_log *log,
			  const struct gpe_want *w, u8 how,
			  const struct gpe_addr *donor)
{
	struct gpe_ports *run = &log->run[log->n];

	run[0].port = w->port;
	run[0].rank = w->rank;
	run[0].why = GPE_COPY_WHY(how, w->gives);
	run[1] = run[0];
	run[1].why = 0;
	if (donor) {
		run[1].port = donor->port;
		run[1].rank = gpe_rank_of(&node->run, donor->node, donor->inc);
	}
	log->n += 2;
}

/*
 * Puts the members that want the state into @log, as many as fit. Returns when
 * to look again if it is too early for some of them, else 0.
 */
static u64 gpe_wants_log(struct gpe_node *node, struct gpe_copies *copies,
			 struct gpe_log *log)
{
	struct gpe_want *w = list_first_entry(&copies->wants, struct gpe_want,
					      list);
	const struct gpe_holder *donor;
	bool any = gpe_donors_count(copies), busy = false;
	u64 later = 0;

	if (!gpe_anyone_has(copies)) {
		if (gpe_anyone_takes(copies))
			return 0;
		if (node->run.now < w->at + GPE_COPY_GATHER_NS)
			return w->at + GPE_COPY_GATHER_NS;
		if (gpe_all_asked(node, w->at + GPE_COPY_GATHER_NS, log))
			gpe_taker_put(node, log, gpe_founder(copies),
				      GPE_COPY_FOUND, NULL);
		return 0;
	}
	list_for_each_entry(w, &copies->wants, list) {
		struct gpe_addr addr = gpe_want_addr(node, w->rank, w->port);

		if (log->n / 2 == GPE_TAKERS_MAX)
			break;
		if (w->due > node->run.now) {
			later = later ? min(later, w->due) : w->due;
			continue;
		}
		donor = busy ? NULL : gpe_donor(copies, &addr);
		busy = !donor;
		if (donor) {
			gpe_taker_put(node, log, w, GPE_COPY_TAKE,
				      &donor->addr);
		} else if (!any && !w->told) {
			gpe_taker_put(node, log, w, GPE_COPY_WAIT, NULL);
		} else if (any && !w->queued) {
			w->queued = true;
			gpe_count(&node->run, GPE_CNT_STATE_QUEUED);
		}
	}
	return later;
}

/* @log is written: its members stop waiting, unless they were told to wait. */
static void gpe_wants_done(struct gpe_node *node, struct gpe_copies *copies,
			   const struct gpe_log *log)
{
	struct gpe_want *w, *next;
	u32 i;

	list_for_each_entry_safe(w, next, &copies->wants, list) {
		for (i = 0; i < log->n; i += 2)
			if (log->run[i].port == w->port &&
			    log->run[i].rank == w->rank)
				break;
		if (i >= log->n)
			continue;
		if (GPE_COPY_HOW(log->run[i].why) == GPE_COPY_WAIT)
			w->told = true;
		else
			gpe_want_free(&node->run, w);
	}
}

/* False: the log has no room now. */
static bool gpe_wants_write(struct gpe_node *node, struct gpe_copies *copies)
{
	u64 at;

	while (!list_empty(&copies->wants)) {
		struct gpe_log log = { .op = GPE_OP_COPY,
				       .gid = copies->grp->gid,
				       .ident_len = GPE_TOKEN_LEN };

		if (gpe_work_over(&node->run))
			return false;
		put_unaligned_be64(gpe_random64(&node->run), log.ident);
		at = gpe_wants_log(node, copies, &log);
		if (at)
			gpe_timer_sooner(&node->run, &node->dir_timer, at);
		if (!log.n)
			return true;
		if (!gpe_log_write(node, &log))
			return false;
		gpe_wants_done(node, copies, &log);
	}
	list_del_init(&copies->due);
	return true;
}

void gpe_wants_pump(struct gpe_node *node)
{
	struct gpe_copies *copies, *next;

	list_for_each_entry_safe(copies, next, &node->wants, due)
		if (!gpe_wants_write(node, copies)) {
			gpe_dir_retry(node);
			return;
		}
}
