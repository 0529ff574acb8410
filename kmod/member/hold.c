// SPDX-License-Identifier: GPL-2.0
/*
 * The times of a member with GROUP_HOLD; see group-hold(7). They run in the kernel,
 * because the process may be stopped or dead. engine/directory/holder.c makes the decisions,
 * and this file runs the timer and carries them out.
 *
 * Callers hold gn->lock, and call gsk_wake_flush() after they have dropped it.
 */
#include "member/hold.h"
#include "member/queue.h"
#include "member/sock.h"
#include "member/wake.h"

/* How often a leave that is due checks whether the signal has been sent. */
#define GSK_SIGNAL_RECHECK_NS (10ULL * NSEC_PER_MSEC)

static_assert(GPE_TURN_MS == GROUP_TURN_MS);
static_assert(GPE_HOLD_MAX_TOLERANCE_MS == GROUP_HOLD_TOLERANCE_MAX_MS);
static_assert(GPE_HOLD_MAX_STOP_MS == GROUP_HOLD_STOP_MAX_MS);

/* Both timers are pinned, because a softirq runs on the processor that raises it. */
static void gsk_hold_start_timer(struct gsk_sock_hold *hold, u64 time)
{
	hrtimer_start(&hold->timer, ns_to_ktime(time),
		      HRTIMER_MODE_ABS_PINNED_SOFT);
	hrtimer_start(&hold->hard_timer, ns_to_ktime(time),
		      HRTIMER_MODE_ABS_PINNED_HARD);
}

/* The hard timer's callback takes no lock of the module, so this may wait for it. */
static void gsk_hold_timer_ended(struct gsk_sock_hold *hold)
{
	hrtimer_cancel(&hold->hard_timer);
	hold->armed = false;
}

/* Dequeue the timer, unless its callback is running. The caller has a reference. */
static void gsk_hold_try_to_disarm(struct gsk_sock *gsk)
{
	if (!gsk->hold.armed || hrtimer_try_to_cancel(&gsk->hold.timer) != 1)
		return;

	gsk_hold_timer_ended(&gsk->hold);
	__sock_put(&gsk->sk);
}

static void gsk_hold_disarm(struct gsk_sock *gsk)
{
	gsk_hold_try_to_disarm(gsk);
	if (!gsk->hold.armed)
		return;

	/*
	 * A timer cannot be dequeued while its callback runs, and must not expire after
	 * the namespace has ended. Have the same softirq run it once more. The second
	 * attempt is for a callback that has just returned.
	 */
	gsk_hold_start_timer(&gsk->hold, 0);
	gsk_hold_try_to_disarm(gsk);
}

/* Make the timer expire at @time, or with U64_MAX not at all. */
static void gsk_hold_set_timer(struct gsk_sock *gsk, u64 time)
{
	if (time == U64_MAX) {
		gsk_hold_disarm(gsk);
		return;
	}

	if (!gsk->hold.armed)
		sock_hold(&gsk->sk);
	gsk->hold.armed = true;
	gsk_hold_start_timer(&gsk->hold, time);
}

/* Give the callback of the timer, which has just taken gn->lock, a reference of its own. */
void gsk_hold_timer_expired(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);

	/* Another processor may have started the timer again since it expired. */
	if (hrtimer_is_queued(&gsk->hold.timer))
		sock_hold(&gsk->sk);
	else
		gsk_hold_timer_ended(&gsk->hold);
}

/* Evict a member that lets its turn pass. Return the time of the next check. */
static u64 gsk_hold_check_turn(struct gsk_sock *gsk, u64 now)
{
	struct gsk_sock_hold *hold = &gsk->hold;
	u64 next;

	if (gsk->evicting || gsk->leaving || gsk->gone)
		return U64_MAX;

	next = gpe_holder_check_turn(&hold->holder, now);
	if (!hold->holder.late)
		return next;

	gsk->evicting = GPE_REASON_OVERRUN;
	gsk_queue_schedule_evict(gsk);
	return U64_MAX;
}

/* Tell the holder that its stop time has begun. */
static void gsk_hold_lose(struct gsk_sock *gsk)
{
	if (!gsk->evicting)
		gsk->evicting = GPE_REASON_EVICTED;
	gsk_signal_queue(gsk);
	gsk_wake_sock(gsk, GSK_WAKE_STATE);
}

/* Carry out the end of the stop time. Return the time of the next step. */
static u64 gsk_hold_check_stop(struct gsk_sock *gsk, u64 now)
{
	struct gsk_sock_hold *hold = &gsk->hold;

	if (gsk->closed && gsk->gone)
		return U64_MAX;

	if (hold->opt.flags & GROUP_HOLD_KILL && !hold->killed) {
		if (now < hold->holder.stop_end)
			return hold->holder.stop_end;
		hold->killed = true;
		gsk_signal_kill(gsk);
	}

	if (gsk->gone || hold->left)
		return U64_MAX;

	/* The timer's callback submits the leave, but never before the holder's signal. */
	if (gsk_signal_is_queued(gsk))
		return max(hold->holder.leave_at, now + GSK_SIGNAL_RECHECK_NS);
	return hold->holder.leave_at;
}

static u64 gsk_hold_check_holder(struct gsk_sock *gsk, u64 now)
{
	struct gsk_sock_hold *hold = &gsk->hold;
	bool was_lost = hold->holder.stop_end;
	u64 next;

	next = gpe_holder_check(&hold->holder, gsk->gn->node, gsk->local,
				gsk->evicting || gsk->closed, now);
	if (!hold->holder.stop_end)
		return next;

	if (!was_lost)
		gsk_hold_lose(gsk);
	return gsk_hold_check_stop(gsk, now);
}

/*
 * Bring the hold up to date after any change of the socket or of its node, and set the
 * timer. This takes no step of the engine, so it may be called while actions are applied,
 * provided that gsk->local is not stale.
 */
void gsk_hold_update(struct gsk_sock *gsk)
{
	u64 now, next;

	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk->hold.opt.count)
		return;

	now = ktime_get_boottime_ns();
	if (gsk_is_holder(&gsk->hold))
		next = gsk_hold_check_holder(gsk, now);
	else
		next = gsk_hold_check_turn(gsk, now);
	gsk_hold_set_timer(gsk, next);
}

/* Have the timer call gsk_hold_update() at once. This is safe in any action. */
void gsk_hold_schedule(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (gsk_is_holder(&gsk->hold))
		gsk_hold_set_timer(gsk, 0);
}

/*
 * Let the local members whose turn comes in @view read it. The other waiters sleep on,
 * so that the cost of a release does not grow with the queue.
 */
void gsk_holds_view(struct gsk_net *gn, struct gsk_group *grp,
		    const struct gpe_view *view)
{
	u32 front = gpe_hold_front(view);
	const struct gpe_member *m;
	struct gsk_sock *gsk;

	lockdep_assert_held(&gn->lock);
	for (m = view->m; m < view->m + front; m++) {
		if (!gpe_is_self(gn->node, &m->addr))
			continue;

		gsk = xa_load(&gn->socks, m->addr.port);
		if (!gsk || gsk->grp != grp || !gsk->hold.opt.count ||
		    gsk->hold.holder.turn)
			continue;

		gsk->hold.holder.turn = true;
		gsk->hold.behind = false;
		gpe_holder_renew_turn(&gsk->hold.holder,
				      ktime_get_boottime_ns());
		if (!gsk_is_holder(&gsk->hold))
			gsk_hold_update(gsk);
	}
}
