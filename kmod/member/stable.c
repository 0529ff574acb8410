// SPDX-License-Identifier: GPL-2.0
/*
 * Stability notification: GROUP_FLUSH and GROUP_EV_STABLE report that every
 * node of the group has received all messages that a socket has sent.
 *
 * Such a message is called stable. It stays charged to the send buffer until then, so
 * all are stable when gsk_acct_bytes() is 0.
 */
#include <linux/sched/signal.h>
#include "member/sock.h"
#include "member/stable.h"

/* Return true if all nodes have received every message the socket has sent. */
static bool gsk_stable(const struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	/* A suspended group cannot know what the other nodes have received. */
	return !gsk->suspended && !gsk_acct_bytes(gsk->acct);
}

/* Like gsk_stable(); if false, wake the socket when messages become stable. */
static bool gsk_stable_await(struct gsk_sock *gsk)
{
	if (gsk_stable(gsk))
		return true;

	/* Test again, since the last message may have become stable meanwhile. */
	gsk_acct_request_wake(gsk->acct);
	return gsk_stable(gsk);
}

/*
 * Return true if GROUP_EV_STABLE is to be read, and count it as read if @consume.
 * Otherwise the socket is woken when its outstanding messages become stable.
 */
bool gsk_stable_event_pending(struct gsk_sock *gsk, bool consume)
{
	u64 sent = atomic64_read(&gsk->snd.sent);

	lockdep_assert_held(&gsk->gn->lock);
	if (sent == gsk->stable.reported || !gsk_stable_await(gsk))
		return false;
	if (consume)
		gsk->stable.reported = sent;
	return true;
}

/*
 * Record that sent messages not yet reported as stable may be lost, because the
 * cluster continued without this node. The next GROUP_FLUSH then fails with
 * ECONNRESET; readers of events see GROUP_RESUMED_REJOINED instead.
 */
void gsk_stable_lost(struct gsk_sock *gsk)
{
	u64 sent = atomic64_read(&gsk->snd.sent);

	lockdep_assert_held(&gsk->gn->lock);
	if (sent != gsk->stable.reported)
		gsk->stable.lost = true;
	gsk->stable.reported = sent;
}

/* Return the result of GROUP_FLUSH: 0, -ECONNRESET, or -EAGAIN to wait. */
static int gsk_stable_result(struct gsk_sock *gsk)
{
	u64 sent = atomic64_read(&gsk->snd.sent);
	int err = -EAGAIN;
	bool abandoned;

	spin_lock_bh(&gsk->gn->lock);
	/* The member left, or was evicted, while its node was partitioned. */
	abandoned = gsk->gone && gsk->suspended;
	if (abandoned)
		gsk_stable_lost(gsk);

	if (gsk->stable.lost || gsk_is_excluded(gsk)) {
		err = -ECONNRESET;
		gsk->stable.lost = false;
	} else if (abandoned || gsk_stable_await(gsk)) {
		err = 0;
		gsk->stable.reported = sent;
	}
	spin_unlock_bh(&gsk->gn->lock);
	return err;
}

/* The condition of the wait: return true if it ends, with its result in *@err. */
static bool gsk_stable_wait_done(struct gsk_sock *gsk, int *err)
{
	*err = gsk_stable_result(gsk);
	return *err != -EAGAIN;
}

/*
 * Implement GROUP_FLUSH: wait up to @ms (-1: forever) until all sent messages
 * are stable, or with @nonblock only test that. The socket is not locked. Return
 * 0 or an error listed in group(7).
 */
int gsk_stable_wait(struct gsk_sock *gsk, int ms, bool nonblock)
{
	long timeo = ms < 0 ? MAX_SCHEDULE_TIMEOUT : msecs_to_jiffies(ms);
	long left;
	int err;

	if (ms < -1)
		return -EINVAL;
	if (gsk_is_dgram(gsk))
		return -EOPNOTSUPP;
	if (!gsk_is_bound(gsk))
		return -ENOTCONN;

	if (nonblock)
		timeo = 0;
	left = wait_event_interruptible_timeout(
		*sk_sleep(&gsk->sk), gsk_stable_wait_done(gsk, &err), timeo);
	return left < 0 ? sock_intr_errno(timeo) : err;
}
