// SPDX-License-Identifier: GPL-2.0
/*
 * The times of a member with GROUP_HOLD; see "Holds" in group(7). They run in the kernel,
 * because the process may be stopped or dead. engine/directory/hold.c has the side of the
 * other nodes.
 *
 *	waiting --view--> turn --option--> held <--confirmed-- outage
 *	                   |                | '----no lease----> |
 *	       not taken   |                | evicted, or        | tolerance over,
 *	       in time     |                v closed             | or not confirmed
 *	                   |             stopping <--------------'
 *	                   v                | stop time over, or released
 *	                  gone <------------'
 *
 * Callers hold gn->lock, and call gsk_wake_flush() after they have dropped it.
 */
#include "member/hold.h"
#include "member/queue.h"
#include "member/sock.h"
#include "member/wake.h"

/* How often a holder checks whether its outage is over, which no action reports. */
#define GSK_HOLD_RECHECK_NS (100 * NSEC_PER_MSEC)

/* Dequeue the timer, unless its callback is running. The caller has a reference. */
static void gsk_hold_try_to_disarm(struct gsk_sock *gsk)
{
	if (!gsk->hold.armed || hrtimer_try_to_cancel(&gsk->hold.timer) != 1)
		return;

	gsk->hold.armed = false;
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
	hrtimer_start(&gsk->hold.timer, 0, HRTIMER_MODE_ABS_SOFT);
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
	hrtimer_start(&gsk->hold.timer, ns_to_ktime(time),
		      HRTIMER_MODE_ABS_SOFT);
}

/* Give the callback of the timer, which has just taken gn->lock, a reference of its own. */
void gsk_hold_timer_expired(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);

	/* Another processor may have started the timer again since it expired. */
	if (hrtimer_is_queued(&gsk->hold.timer))
		sock_hold(&gsk->sk);
	else
		gsk->hold.armed = false;
}

/* Evict a member that lets its turn pass. Return the time of the next check. */
static u64 gsk_hold_check_turn(struct gsk_sock *gsk, u64 now)
{
	struct gsk_sock_hold *hold = &gsk->hold;

	if (!hold->turn || gsk->evicting || gsk->leaving || gsk->gone)
		return U64_MAX;
	if (now < hold->turn_end)
		return hold->turn_end;

	hold->late = true;
	gsk->evicting = GPE_REASON_OVERRUN;
	gsk_queue_schedule_evict(gsk);
	return U64_MAX;
}

/* The hold is lost. Begin the stop time, at @now unless the tolerance has ended before. */
static void gsk_hold_lose(struct gsk_sock *gsk, u64 now)
{
	struct gsk_sock_hold *hold = &gsk->hold;
	u64 lost = hold->outage_end ? min(hold->outage_end, now) : now;

	hold->stop_end = lost + (u64)hold->opt.stop_ms * NSEC_PER_MSEC;
	hold->leave_at = hold->stop_end + GPE_HOLD_MARGIN_MS * NSEC_PER_MSEC;

	if (!gsk->evicting)
		gsk->evicting = GPE_REASON_EVICTED;
	gsk_signal_queue(gsk);
	gsk_wake_sock(gsk, GSK_WAKE_STATE);
}

/* Follow the outages of a holder, which may lose it the hold. Return the next check. */
static u64 gsk_hold_check_outage(struct gsk_sock *gsk,
				 const struct gpe_hold_state *state, u64 now)
{
	struct gsk_sock_hold *hold = &gsk->hold;

	/* The others cannot wait out the tolerance of a holder that they may not know. */
	if (state->interrupted && !hold->outage_end) {
		hold->outage_end = max(state->lease_end_ns, 1ULL);
		if (state->recorded)
			hold->outage_end +=
				(u64)hold->opt.tolerance_ms * NSEC_PER_MSEC;
	}

	/*
	 * Unless the cluster was still waiting for this holder when it rejoined, with
	 * the whole stop time to spare, another may have been granted the lock.
	 */
	if (state->slack_ms < hold->opt.stop_ms || state->forced) {
		gsk_hold_lose(gsk, now);
		return now;
	}

	if (!state->interrupted && state->recorded)
		hold->outage_end = 0;
	if (!hold->outage_end)
		return U64_MAX;

	if (now >= hold->outage_end)
		gsk_hold_lose(gsk, now);
	return min(hold->outage_end, now + GSK_HOLD_RECHECK_NS);
}

/* Carry out the end of the stop time. Return the time of the next step. */
static u64 gsk_hold_check_stop(struct gsk_sock *gsk, u64 now)
{
	struct gsk_sock_hold *hold = &gsk->hold;

	if (gsk->closed && gsk->gone)
		return U64_MAX;

	if (hold->opt.flags & GROUP_HOLD_KILL && !hold->killed) {
		if (now < hold->stop_end)
			return hold->stop_end;
		hold->killed = true;
		gsk_signal_kill(gsk);
	}

	/* The timer's callback submits the leave. */
	return gsk->gone || hold->left ? U64_MAX : hold->leave_at;
}

static u64 gsk_hold_check_holder(struct gsk_sock *gsk, u64 now)
{
	struct gsk_sock_hold *hold = &gsk->hold;
	struct gpe_hold_state state = {};
	u64 next = U64_MAX;

	if (!gsk->gone)
		state = gpe_hold_state(gsk->gn->node, gsk->local, now);
	if (!hold->stop_end && !gsk->gone)
		next = gsk_hold_check_outage(gsk, &state, now);
	if (!hold->stop_end && (gsk->evicting || gsk->closed || gsk->gone))
		gsk_hold_lose(gsk, now);
	if (!hold->stop_end)
		return next;

	if (state.forced) {
		hold->stop_end = min(hold->stop_end, now);
		hold->leave_at = min(hold->leave_at, now);
	}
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

/* Give the member GROUP_TURN_MS from now to take its turn. */
void gsk_hold_renew_turn(struct gsk_sock *gsk)
{
	gsk->hold.turn_end =
		ktime_get_boottime_ns() + GROUP_TURN_MS * NSEC_PER_MSEC;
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
		    gsk->hold.turn)
			continue;

		gsk->hold.turn = true;
		gsk->hold.behind = false;
		gsk_hold_renew_turn(gsk);
		if (!gsk_is_holder(&gsk->hold))
			gsk_hold_update(gsk);
	}
}
