// SPDX-License-Identifier: GPL-2.0
/*
 * Tells when all that a socket has sent is stable: every node of the group has it
 * then. A program can wait for that, or read an event.
 */
#include <linux/sched/signal.h>
#include "member/sock.h"
#include "member/stable.h"

/* Do all nodes of the group have what the socket has sent? */
static bool gsk_stable(const struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	/* While the node is cut off, it does not know that. */
	return !gsk->suspended && !atomic_read(&gsk->acct->bytes);
}

/* Like gsk_stable(). If false, the socket is woken once its messages are stable. */
static bool gsk_stable_await(struct gsk_sock *gsk)
{
	if (gsk_stable(gsk))
		return true;
	gsk_acct_request_wake(gsk->acct);
	return gsk_stable(gsk);
}

/**
 * gsk_stable_event_pending() - is the event GROUP_EV_STABLE to be read?
 * @gsk: the socket; gn->lock held
 * @pass: it is read now
 *
 * If not yet, the socket is woken when it is.
 *
 * Return: true if the event is due.
 */
bool gsk_stable_event_pending(struct gsk_sock *gsk, bool pass)
{
	u64 sent = atomic64_read(&gsk->snd.sent);

	lockdep_assert_held(&gsk->gn->lock);
	if (sent == gsk->stable.reported || !gsk_stable_await(gsk))
		return false;
	if (pass)
		gsk->stable.reported = sent;
	return true;
}

/**
 * gsk_stable_lost() - the node was cut off, and the others went on without it
 * @gsk: the socket; gn->lock held
 *
 * GROUP_RESUMED_REJOINED says so to programs that read events.
 */
void gsk_stable_lost(struct gsk_sock *gsk)
{
	u64 sent = atomic64_read(&gsk->snd.sent);

	lockdep_assert_held(&gsk->gn->lock);
	gsk->stable.lost |= sent != gsk->stable.reported;
	gsk->stable.reported = sent;
}

/* Is the wait over? Then *@err says how. */
static bool gsk_flushed(struct gsk_sock *gsk, int *err)
{
	u64 sent = atomic64_read(&gsk->snd.sent);
	bool over;

	spin_lock_bh(&gsk->gn->lock);
	/* It has left, or was evicted, while its node was cut off. */
	over = gsk->gone && gsk->suspended;
	if (over)
		gsk_stable_lost(gsk);
	*err = -EAGAIN;
	if (gsk->stable.lost) {
		*err = -ECONNRESET;
		gsk->stable.lost = false;
	} else if (over || gsk_stable_await(gsk)) {
		*err = 0;
		gsk->stable.reported = sent;
	}
	spin_unlock_bh(&gsk->gn->lock);
	return *err != -EAGAIN;
}

/**
 * gsk_stable_wait() - wait until all that was sent is stable: GROUP_FLUSH
 * @gsk: the socket
 * @ms: how long, -1: without limit
 *
 * Context: process; the socket is not locked.
 * Return: 0, or a negative errno as uapi/linux/group.h lists them.
 */
int gsk_stable_wait(struct gsk_sock *gsk, int ms)
{
	long timeo = ms < 0 ? MAX_SCHEDULE_TIMEOUT : msecs_to_jiffies(ms);
	long left;
	int err;

	if (ms < -1)
		return -EINVAL;
	if (gsk_is_dgram(gsk))
		return -EOPNOTSUPP;
	/* Pairs with smp_store_release() in gsk_bind(). */
	if (!smp_load_acquire(&gsk->bound))
		return -ENOTCONN;
	left = wait_event_interruptible_timeout(*sk_sleep(&gsk->sk),
						gsk_flushed(gsk, &err), timeo);
	return left < 0 ? sock_intr_errno(timeo) : err;
}
