// SPDX-License-Identifier: GPL-2.0
/*
 * Waking sockets. Under gn->lock a socket is only marked. It is woken once the
 * lock is dropped, once for all marks.
 */
#include "member/sock.h"
#include "member/wake.h"

/* Most sockets that are woken at once with softirqs off; the worker wakes the rest. */
#define GSK_SOFT_WAKES 128

/**
 * gsk_wake_sock() - mark a socket to be woken when the lock is dropped
 * @gsk: the socket; gn->lock held, and gsk_wake_flush() to come
 * @what: GSK_WAKE_*
 */
void gsk_wake_sock(struct gsk_sock *gsk, int what)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (atomic_fetch_or(what, &gsk->wake.flags))
		return;
	sock_hold(&gsk->sk);
	llist_add(&gsk->wake.node, &gsk->gn->wake_list);
}

/* Leaves the sockets of @list to the worker. False: the namespace ends. */
static bool gsk_wake_later(struct gsk_net *gn, struct llist_node *list)
{
	struct llist_node *last = list;
	bool alive;

	while (last->next)
		last = last->next;
	spin_lock_bh(&gn->lock);
	alive = !gn->dead;
	if (alive)
		llist_add_batch(list, last, &gn->wake_list);
	gsk_net_schedule_locked(gn);
	spin_unlock_bh(&gn->lock);
	return alive;
}

/**
 * gsk_wake_flush() - wake the sockets that were marked
 * @gn: the node, its lock not held
 */
void gsk_wake_flush(struct gsk_net *gn)
{
	struct llist_node *list = llist_del_all(&gn->wake_list);
	struct gsk_sock *gsk, *next;
	u32 n = 0;

	llist_for_each_entry_safe(gsk, next, list, wake.node)
	{
		struct sock *sk = &gsk->sk;
		int what;

		if (n++ == GSK_SOFT_WAKES && softirq_count() &&
		    gsk_wake_later(gn, &gsk->wake.node))
			return;
		/* If it is marked from here on, it is woken once more. */
		what = atomic_xchg(&gsk->wake.flags, 0);
		if (what & GSK_WAKE_READ)
			sk->sk_data_ready(sk);
		if (what & GSK_WAKE_WRITE)
			sk->sk_write_space(sk);
		if (what & GSK_WAKE_STATE)
			sk->sk_state_change(sk);
		sock_put(sk);
	}
}

/**
 * gsk_wake_senders() - wake senders: a refused message may be sent now, or
 *	never
 * @gsk: the socket; gn->lock held, and gsk_wake_flush() to come
 */
void gsk_wake_senders(struct gsk_sock *gsk)
{
	/* A waiting sender reads it without the lock. */
	WRITE_ONCE(gsk->wake.gen, gsk->wake.gen + 1);
	gsk->snd.refused = false;
	gsk_wake_sock(gsk, GSK_WAKE_WRITE);
}

/**
 * gsk_wake_group() - refused messages may be sent now: GPE_ACT_WAKE
 * @gn: the node, its lock held
 * @host: struct gsk_group
 */
void gsk_wake_group(struct gsk_net *gn, void *host)
{
	struct gsk_group *grp = host;
	struct gsk_sock *gsk;

	lockdep_assert_held(&gn->lock);
	list_for_each_entry(gsk, &grp->members, group_node) {
		if (gsk->snd.refused)
			gsk_wake_senders(gsk);
		else
			/* This also ends a refusal that its sender has not
			 * noted yet.
			 */
			WRITE_ONCE(gsk->wake.gen, gsk->wake.gen + 1);
	}
}

/**
 * gsk_wake_blocked() - a local member has read: wake senders that wait
 *	for local members only
 * @grp: its group, under its node's lock
 */
void gsk_wake_blocked(struct gsk_group *grp)
{
	struct gsk_sock *gsk;

	list_for_each_entry(gsk, &grp->members, group_node) {
		gsk->gn->cost += GSK_COST_ENTRY;
		if (gsk->snd.n_blocked)
			gsk_wake_senders(gsk);
	}
}

/**
 * gsk_wake_request_space() - ask to be woken, and for SIGIO, when a message may be sent
 * @gsk: the socket, which was just found not to be writable
 *
 * Check again after this: there may have been room just before.
 */
void gsk_wake_request_space(struct gsk_sock *gsk)
{
	sk_set_bit(SOCKWQ_ASYNC_NOSPACE, &gsk->sk);
	gsk_acct_request_wake(gsk->acct);
}
