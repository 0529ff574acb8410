// SPDX-License-Identifier: GPL-2.0
/*
 * The socket option GROUP_HOLD, and the end of a hold. member/hold.c keeps the times, and
 * this file submits the resulting events to the engine.
 */
#include "member/queue.h"
#include "node/run.h"
#include "socket/hold.h"

#define GSK_HOLDER_FLAGS \
	(GROUP_HOLD_HELD | GROUP_HOLD_ON_CLOSE | GROUP_HOLD_KILL)

static enum hrtimer_restart gsk_hold_timer(struct hrtimer *timer)
{
	struct gsk_sock *gsk = container_of(timer, struct gsk_sock, hold.timer);
	struct gpe_event ev = { .type = GPE_EV_LEAVE };
	struct gsk_sock_hold *hold = &gsk->hold;
	struct gsk_net *gn = gsk->gn;
	bool leaves;

	/* The namespace is freed only a grace period after its last reference. */
	spin_lock_bh(&gn->lock);
	gsk_hold_timer_expired(gsk);
	if (gn->dead) {
		spin_unlock_bh(&gn->lock);
		goto out;
	}

	gsk_hold_update(gsk);
	leaves = gsk_is_holder(hold) && !gsk->gone &&
		 !gsk_signal_is_queued(gsk) &&
		 gpe_holder_must_leave(&hold->holder, ktime_get_boottime_ns());
	if (leaves) {
		ev.leave.handle = &gsk->local;
		ev.leave.reason = hold->reason ?: gsk->evicting;
		hold->left = true;
		gsk_hold_update(gsk);
	}
	spin_unlock_bh(&gn->lock);

	gsk_wake_flush(gn);
	if (leaves)
		gsk_run(gn, &ev);
out:
	sock_put(&gsk->sk);
	return HRTIMER_NORESTART;
}

void gsk_hold_init(struct gsk_sock *gsk)
{
	hrtimer_setup(&gsk->hold.timer, gsk_hold_timer, CLOCK_BOOTTIME,
		      HRTIMER_MODE_ABS_SOFT);
	hrtimer_setup(&gsk->hold.hard_timer, gsk_fallback_raise_softirq,
		      CLOCK_BOOTTIME, HRTIMER_MODE_ABS_HARD);
}

/* Set what the member requests when it joins. */
static int gsk_hold_set_unbound(struct gsk_sock *gsk,
				const struct group_hold *opt)
{
	if (opt->flags & GROUP_HOLD_FORCE) {
		if (opt->flags != GROUP_HOLD_FORCE || opt->count)
			return -EINVAL;
		if (gsk->who.container ||
		    !ns_capable(gsk->gn->net->user_ns, CAP_NET_ADMIN))
			return -EPERM;
	} else if (opt->flags) {
		return -ENOTCONN;
	}

	if (opt->count > GPE_MEMBERS_MAX || gsk_is_dgram(gsk))
		return -EINVAL;

	spin_lock_bh(&gsk->gn->lock);
	gsk->hold.opt = *opt;
	gsk->hold.holder.times.tolerance_ms = opt->tolerance_ms;
	gsk->hold.holder.times.stop_ms = opt->stop_ms;
	spin_unlock_bh(&gsk->gn->lock);
	return 0;
}

/* Return 0 if the locked socket may join with its hold, else -EINVAL or -ERANGE. */
int gsk_hold_check_join(struct gsk_sock *gsk)
{
	const struct group_hold *opt = &gsk->hold.opt;

	if (!opt->count && !opt->flags)
		return 0;

	/* An evicted holder stays in the view, so its group must have nothing to read. */
	if (gsk->client || gsk->opt.xfer_flags || gsk->opt.props.msg_max != 1)
		return -EINVAL;
	if (strlen(gsk->opt.label) > GROUP_HOLD_LABEL_MAX)
		return -EINVAL;

	if (opt->tolerance_ms > GPE_HOLD_MAX_TOLERANCE_MS ||
	    opt->stop_ms > GPE_HOLD_MAX_STOP_MS)
		return -ERANGE;
	return 0;
}

static bool gsk_hold_may_take(struct gsk_sock *gsk)
{
	u64 now = ktime_get_boottime_ns();

	if (gsk->evicting || gsk->leaving || gsk->gone)
		return false;
	return gpe_holder_may_take(&gsk->hold.holder, gsk->gn->node, gsk->local,
				   now);
}

/* Change the flags of a member, which may begin or end its hold. Return 0 or -EAGAIN. */
static int gsk_hold_set_flags(struct gsk_sock *gsk, u32 flags)
{
	struct gpe_event ev = { .type = GPE_EV_HOLD };
	struct gsk_sock_hold *hold = &gsk->hold;
	bool held = flags & GROUP_HOLD_HELD;
	bool changes = held != gsk_is_holder(hold);

	lockdep_assert_held(&gsk->gn->lock);
	if (changes && held && !gsk_hold_may_take(gsk))
		return -EAGAIN;

	hold->opt.flags = flags;
	if (changes) {
		gpe_holder_changed(&hold->holder, ktime_get_boottime_ns());
		ev.hold = (struct gpe_ev_hold){ &gsk->local, held };
		gsk_run_locked(gsk->gn, &ev);
	}

	/* An eviction no longer has to wait for this member. */
	if (!held && gsk->evicting && !gsk->gone)
		gsk_queue_schedule_evict(gsk);
	gsk_hold_update(gsk);
	return 0;
}

/* Set GROUP_HOLD on a locked socket. Return 0 or an error listed in group-hold(7). */
int gsk_hold_set(struct gsk_sock *gsk, const struct group_hold *opt)
{
	const struct group_hold *old = &gsk->hold.opt;
	int err;

	if (opt->flags & ~(GSK_HOLDER_FLAGS | GROUP_HOLD_FORCE))
		return -EINVAL;
	if (!gsk->bound)
		return gsk_hold_set_unbound(gsk, opt);

	if (!old->count || opt->count != old->count ||
	    opt->tolerance_ms != old->tolerance_ms ||
	    opt->stop_ms != old->stop_ms || opt->flags & GROUP_HOLD_FORCE)
		return -EISCONN;

	if (opt->flags & GROUP_HOLD_KILL) {
		err = gsk_signal_set_kill(gsk);
		if (err)
			return err;
	}

	spin_lock_bh(&gsk->gn->lock);
	err = gsk_hold_set_flags(gsk, opt->flags);
	gsk_run_unlock(gsk->gn);
	return err;
}

/* Return the ms from @now until the holder must have stopped, whatever happens next. */
static s32 gsk_hold_remaining(const struct gsk_sock_hold *hold, u64 now)
{
	u64 end = gpe_holder_deadline(&hold->holder, now);

	if (end >= now)
		return div_u64(end - now, NSEC_PER_MSEC);
	return -(s32)min_t(u64, div_u64(now - end, NSEC_PER_MSEC) + 1, S32_MAX);
}

static void gsk_hold_get_rivals(struct gsk_sock *gsk,
				struct group_hold_status *status, u64 now)
{
	struct gpe_node *node = gsk->gn->node;
	struct gpe_rivals rivals = gpe_hold_rivals(node, gsk->local, now);

	if (rivals.unknown)
		status->flags |= GROUP_HOLD_IS_UNKNOWN;
	if (gpe_hold_state(node, gsk->local, now).recorded)
		status->flags |= GROUP_HOLD_IS_RECORDED;

	status->rivals = rivals.n;
	status->count = rivals.count;
	status->absent = rivals.absent;
	status->wait_ms = rivals.wait_ms;
	status->node = rivals.addr.node;
	status->pid = rivals.pid;
	if (rivals.n)
		strscpy(status->host,
			gpe_host_of(node, rivals.addr.node, rivals.addr.inc),
			sizeof(status->host));
}

/* Get GROUP_HOLD, which also keeps the member's turn. Return 0 or -ENOTCONN. */
int gsk_hold_get(struct gsk_sock *gsk, struct group_hold_status *status)
{
	struct gsk_sock_hold *hold = &gsk->hold;
	u64 now;

	if (!gsk_is_bound(gsk))
		return -ENOTCONN;
	memset(status, 0, sizeof(*status));

	spin_lock_bh(&gsk->gn->lock);
	now = ktime_get_boottime_ns();
	gpe_holder_renew_turn(&hold->holder, now);
	gsk_hold_update(gsk);

	if (hold->holder.late)
		status->flags |= GROUP_HOLD_IS_LATE;
	if (hold->holder.outage_end &&
	    hold->holder.outage_end <= hold->holder.stop_end)
		status->flags |= GROUP_HOLD_IS_CUT_OFF;
	if (gsk_is_holder(hold))
		status->remaining_ms = gsk_hold_remaining(hold, now);
	if (!gsk->gone)
		gsk_hold_get_rivals(gsk, status, now);
	spin_unlock_bh(&gsk->gn->lock);

	gsk_wake_flush(gsk->gn);
	return 0;
}

/*
 * The socket is being shut down or closed, for @reason. Return true if it is to stay in
 * the group for its stop time; the timer then submits the leave. Under gn->lock.
 */
bool gsk_hold_leave(struct gsk_sock *gsk, u16 reason)
{
	struct gsk_sock_hold *hold = &gsk->hold;
	bool stays = gsk->closed && !gsk->gone && gsk_is_holder(hold) &&
		     hold->opt.flags & GROUP_HOLD_ON_CLOSE;

	if (stays)
		hold->reason = reason;
	else
		hold->opt.flags = 0;
	gsk_hold_update(gsk);
	return stays;
}
