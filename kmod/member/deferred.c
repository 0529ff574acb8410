// SPDX-License-Identifier: GPL-2.0
/*
 * Work that delivery had no budget for (gsk_hold_over()): the worker runs the filters
 * of messages that were queued unfiltered, and moves cursors to the next record that
 * is to be read.
 */
#include "member/deferred.h"
#include "member/filter.h"
#include "member/query.h"
#include "member/queue.h"
#include "member/wake.h"

/* Filters messages to this socket alone. False: the budget is used up. */
static bool gsk_catch_up_ones(struct gsk_sock *gsk)
{
	struct gpe_rec *rec;

	while ((rec = gsk->unfiltered_one) && !gsk_hold_over(gsk->gn)) {
		gsk->gn->cost += GSK_COST_VISIT;
		gsk->unfiltered_one = gsk_one_after(gsk, rec);
		if (rec->talk > GPE_TALK_ASK || gsk_filter_takes(gsk, rec))
			continue;
		gsk_ask_decline(gsk, rec);
		gsk_queue_pass_one(gsk, rec);
	}
	return !rec;
}

/*
 * Filters messages behind the cursor, so that those which are dropped hold no sender
 * back, as far as there is room to note them. False: the budget is used up.
 */
static bool gsk_catch_up_log(struct gsk_sock *gsk)
{
	struct gpe_rec *rec;

	while ((rec = gsk->unfiltered) && !gsk_hold_over(gsk->gn)) {
		bool msg = rec->type == GPE_REC_MSG && gsk_queued(gsk, rec);

		if (msg && !gsk_filter_fits(gsk, rec))
			return true;
		if (msg && gsk_filter_drops(gsk, rec)) {
			gsk_ask_decline(gsk, rec);
			gsk_queue_shrunk(gsk, rec);
			gsk_rec_pass(gsk->gn, gsk->grp, rec, gsk_holds(gsk, rec));
		}
		gsk_mark_set(gsk, &gsk->unfiltered, gsk_log_next(gsk, rec));
	}
	return !rec;
}

/* Takes the socket out of gn->deferred, or moves it to the end if work is left. */
static void gsk_catch_up(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;

	lockdep_assert_held(&gn->lock);
	gn->cost += GSK_COST_VISIT;
	if (gsk_catch_up_ones(gsk) && gsk_queue_seek(gsk) && gsk_catch_up_log(gsk))
		list_del_init(&gsk->deferred);
	else
		list_move_tail(&gsk->deferred, &gn->deferred);
	gsk_queue_room(gsk);
	if (gsk->gone)
		gsk_queue_over(gsk);
	if (gsk_queue_next(gsk) || gsk->gone)
		gsk_sock_wake(gsk, GSK_WAKE_READ);
	if (gn->n_spent)
		gsk_net_work_due(gn);
}

/**
 * gsk_deferred_own() - do a socket's deferred work until it has something to read
 * @gsk: the socket; gn->lock not held
 *
 * So a reader does not wait for the worker, which also serves all other users.
 *
 * Context: a reader.
 */
void gsk_deferred_own(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;

	spin_lock_bh(&gn->lock);
	while (!list_empty(&gsk->deferred) && !gsk_queue_next(gsk) &&
	       !signal_pending(current)) {
		gsk_hold_begin(gn);
		gsk_catch_up(gsk);
		gsk_hold_break(gn);
	}
	spin_unlock_bh(&gn->lock);
	gsk_wake_flush(gn);
}

/**
 * gsk_deferred_run() - do some of the work that delivery has deferred
 * @gn: the node
 *
 * Sockets take turns. After one budget the worker does its other work, and runs again.
 *
 * Context: the worker.
 */
void gsk_deferred_run(struct gsk_net *gn)
{
	spin_lock_bh(&gn->lock);
	gsk_hold_begin(gn);
	while (!list_empty(&gn->deferred) && !gsk_hold_over(gn))
		gsk_catch_up(list_first_entry(&gn->deferred, struct gsk_sock,
					      deferred));
	if (!list_empty(&gn->deferred))
		gsk_net_work_due(gn);
	spin_unlock_bh(&gn->lock);
	gsk_wake_flush(gn);
}
