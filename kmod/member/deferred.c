// SPDX-License-Identifier: GPL-2.0
/*
 * Receive work that delivery postponed to bound the hold time of gn->lock
 * (GSK_LOCK_BUDGET): running socket filters on messages that were queued
 * unfiltered, and moving sockets' cursors to their next readable record.
 *
 * The delivery log holds a group's records for all its local members, and a
 * socket's cursor is the next one that it will read. A query that the filter
 * drops is declined: the kernel sends a negative reply for the member.
 */
#include "member/deferred.h"
#include "member/filter.h"
#include "member/log.h"
#include "member/queue.h"
#include "member/wake.h"

/* Run the socket filter on queued unicasts. Return false if out of budget. */
static bool gsk_deferred_filter_unicast(struct gsk_sock *gsk)
{
	while (gsk->filter.unfiltered_unicast) {
		struct gpe_rec *rec = gsk->filter.unfiltered_unicast;

		if (gsk_lock_budget_exhausted(gsk->gn))
			return false;

		gsk->gn->cost += GSK_COST_VISIT;
		gsk->filter.unfiltered_unicast = gsk_unicast_next(gsk, rec);
		if (gsk_rec_is_reply(rec) || gsk_filter_run(gsk, rec))
			continue;

		gsk_queue_decline(gsk, rec);
		gsk_queue_del_unicast(gsk, rec);
	}
	return true;
}

/*
 * Run the socket filter on the unfiltered records of the delivery log, so that
 * dropped messages release their flow-control credit. Stop early if no space is
 * left to record a drop. Return false if the lock budget runs out.
 */
static bool gsk_deferred_filter_log(struct gsk_sock *gsk)
{
	while (gsk->filter.unfiltered) {
		struct gpe_rec *rec = gsk->filter.unfiltered;

		if (gsk_lock_budget_exhausted(gsk->gn))
			return false;

		if (rec->type == GPE_REC_MSG && gsk_rec_queued(gsk, rec)) {
			enum gsk_filter_verdict verdict;

			if (!gsk_filter_can_record(gsk, rec))
				return true;

			verdict = gsk_filter_try_drop(gsk, rec);
			if (verdict == GSK_FILTER_PENDING)
				return false;
			if (verdict == GSK_FILTER_DROP) {
				gsk_queue_decline(gsk, rec);
				gsk_queue_put(gsk, rec,
					      gsk_rec_holds_credit(gsk, rec));
			}
		}

		gsk_mark_set(gsk, &gsk->filter.unfiltered,
			     gsk_log_next(gsk, rec));
	}
	return true;
}

/* Do the socket's deferred work, and requeue it at the tail if some is left. */
static void gsk_deferred_step(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;
	bool unicast_done, seek_done;

	lockdep_assert_held(&gn->lock);
	unicast_done = gsk_deferred_filter_unicast(gsk);
	gn->cost += GSK_COST_VISIT;
	seek_done = gsk_queue_seek(gsk);

	if (unicast_done && seek_done && gsk_deferred_filter_log(gsk))
		list_del_init(&gsk->rxq.deferred_node);
	else
		list_move_tail(&gsk->rxq.deferred_node, &gn->deferred);

	/* The queue may have shrunk, or have become readable. */
	gsk_queue_space_freed(gsk);
	if (gsk->gone)
		gsk_queue_set_error(gsk);
	if (gsk_queue_peek(gsk) || gsk->gone || gsk_has_departure(gsk))
		gsk_wake_sock(gsk, GSK_WAKE_READ);
	if (gn->consumed.n)
		gsk_net_schedule_locked(gn);
}

/*
 * Do the socket's deferred work in the reader's context until a record is
 * readable, so that the reader need not wait for the worker that all users
 * share.
 */
void gsk_deferred_run_sock(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;

	spin_lock_bh(&gn->lock);
	while (!list_empty(&gsk->rxq.deferred_node) && !gsk_queue_peek(gsk) &&
	       !signal_pending(current)) {
		gsk_lock_budget_reset(gn);
		gsk_deferred_step(gsk);
		gsk_lock_yield(gn);
	}
	spin_unlock_bh(&gn->lock);
	gsk_wake_flush(gn);
}

/*
 * Do one lock budget of deferred work from the worker, serving sockets
 * round-robin. If work is left, the worker runs again after its other duties.
 */
void gsk_deferred_run(struct gsk_net *gn)
{
	spin_lock_bh(&gn->lock);
	gsk_lock_budget_reset(gn);
	while (!list_empty(&gn->deferred) && !gsk_lock_budget_exhausted(gn)) {
		struct gsk_sock *gsk = list_first_entry(
			&gn->deferred, struct gsk_sock, rxq.deferred_node);

		gsk_deferred_step(gsk);
	}

	if (!list_empty(&gn->deferred))
		gsk_net_schedule_locked(gn);
	spin_unlock_bh(&gn->lock);
	gsk_wake_flush(gn);
}
