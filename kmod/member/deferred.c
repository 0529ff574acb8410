// SPDX-License-Identifier: GPL-2.0
/*
 * Work that delivery had no budget for (gsk_lock_budget_exhausted()): the worker runs the filters
 * of messages that were queued unfiltered, and moves cursors to the next record that
 * is to be read.
 */
#include "member/deferred.h"
#include "member/filter.h"
#include "member/log.h"
#include "member/query.h"
#include "member/queue.h"
#include "member/wake.h"

/* Filters messages to this socket alone. False: the budget is used up. */
static bool gsk_catch_up_ones(struct gsk_sock *gsk)
{
	struct gpe_rec *rec;

	while ((rec = gsk->filter.unfiltered_unicast) &&
	       !gsk_lock_budget_exhausted(gsk->gn)) {
		gsk->gn->cost += GSK_COST_VISIT;
		gsk->filter.unfiltered_unicast = gsk_unicast_next(gsk, rec);
		if (rec->rpc > GPE_RPC_QUERY || gsk_filter_run(gsk, rec))
			continue;
		gsk_query_decline(gsk, rec);
		gsk_queue_del_unicast(gsk, rec);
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

	while ((rec = gsk->filter.unfiltered) &&
	       !gsk_lock_budget_exhausted(gsk->gn)) {
		bool msg = rec->type == GPE_REC_MSG && gsk_rec_queued(gsk, rec);

		if (msg && !gsk_filter_can_record(gsk, rec))
			return true;
		if (msg && gsk_filter_try_drop(gsk, rec)) {
			gsk_query_decline(gsk, rec);
			gsk_queue_account_del(gsk, rec);
			gsk_rec_put(gsk->gn, gsk->grp, rec,
				    gsk_rec_holds_credit(gsk, rec));
		}
		gsk_mark_set(gsk, &gsk->filter.unfiltered,
			     gsk_log_next(gsk, rec));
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
		list_del_init(&gsk->rxq.deferred_node);
	else
		list_move_tail(&gsk->rxq.deferred_node, &gn->deferred);
	gsk_queue_space_freed(gsk);
	if (gsk->gone)
		gsk_queue_set_error(gsk);
	if (gsk_queue_peek(gsk) || gsk->gone)
		gsk_wake_sock(gsk, GSK_WAKE_READ);
	if (gn->consumed.n)
		gsk_net_schedule_locked(gn);
}

/**
 * gsk_deferred_run_sock() - do a socket's deferred work until it has something to read
 * @gsk: the socket; gn->lock not held
 *
 * So a reader does not wait for the worker, which also serves all other users.
 *
 * Context: a reader.
 */
void gsk_deferred_run_sock(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;

	spin_lock_bh(&gn->lock);
	while (!list_empty(&gsk->rxq.deferred_node) && !gsk_queue_peek(gsk) &&
	       !signal_pending(current)) {
		gsk_lock_budget_reset(gn);
		gsk_catch_up(gsk);
		gsk_lock_yield(gn);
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
	gsk_lock_budget_reset(gn);
	while (!list_empty(&gn->deferred) && !gsk_lock_budget_exhausted(gn))
		gsk_catch_up(list_first_entry(&gn->deferred, struct gsk_sock,
					      rxq.deferred_node));
	if (!list_empty(&gn->deferred))
		gsk_net_schedule_locked(gn);
	spin_unlock_bh(&gn->lock);
	gsk_wake_flush(gn);
}
