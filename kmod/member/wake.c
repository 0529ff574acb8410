// SPDX-License-Identifier: GPL-2.0
/*
 * Deferred wake-ups. Under gn->lock a socket is only put on gn->wake_list.
 * gsk_wake_flush() wakes it once, after the lock has been dropped.
 *
 * wake.gen changes whenever a refused send may succeed. A sender reads it
 * before its attempt, and sleeps only while it is unchanged, so no wake-up is
 * lost. A decline is a negative reply to a query, which the worker sends for a
 * member.
 */
#include "member/sock.h"
#include "member/trace.h"
#include "member/wake.h"

/* Maximum wake-ups in one flush with softirqs off; the worker does the rest. */
#define GSK_SOFTIRQ_WAKES_MAX 128

void gsk_wake(struct gsk_net *gn, struct gsk_sock_wake *wake, int what)
{
	lockdep_assert_held(&gn->lock);
	/* A socket that has flags is on the list already. */
	if (atomic_fetch_or(what, &wake->flags))
		return;
	sock_hold(wake->sk);
	llist_add(&wake->node, &gn->wake_list);
}

void gsk_wake_sock(struct gsk_sock *gsk, int what)
{
	gsk_wake(gsk->gn, &gsk->wake, what);
}

/* Hand the sockets in @list to the worker. Return false at namespace exit. */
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

/* Carry out the pending wake-ups of a socket that was taken off the list. */
static void gsk_wake_now(struct gsk_sock_wake *wake)
{
	struct sock *sk = wake->sk;
	int what;

	/* From here on, a new wake-up queues the socket again. */
	what = atomic_xchg(&wake->flags, 0);

	if (what & GSK_WAKE_READ)
		sk->sk_data_ready(sk);
	if (what & GSK_WAKE_WRITE)
		sk->sk_write_space(sk);
	if (what & GSK_WAKE_STATE)
		sk->sk_state_change(sk);
	sock_put(sk);
}

/* Wake the sockets on gn->wake_list. The caller does not hold gn->lock. */
void gsk_wake_flush(struct gsk_net *gn)
{
	struct llist_node *list = llist_del_all(&gn->wake_list);
	bool bounded = softirq_count();
	struct gsk_sock_wake *wake, *next;
	u32 n = 0;

	llist_for_each_entry_safe(wake, next, list, node) {
		/*
		 * With softirqs off, leave the rest of a long list to the worker.
		 * Leave it the last reference to a socket, too: freeing many
		 * sockets makes the page allocator drain its per-CPU lists.
		 */
		if (bounded && (n == GSK_SOFTIRQ_WAKES_MAX ||
				refcount_read(&wake->sk->sk_refcnt) == 1)) {
			if (gsk_wake_later(gn, &wake->node))
				return;
			bounded = false;
		}

		gsk_wake_now(wake);
		n++;
	}
}

/* Wake the socket's senders, so that they retry or fail. Under gn->lock. */
void gsk_wake_senders(struct gsk_sock *gsk)
{
	/*
	 * Pairs with gsk_send_submit(), which runs without the lock: a sender
	 * that sees the new generation must also see the lower rxq.own_bytes.
	 */
	smp_store_release(&gsk->wake.gen, gsk->wake.gen + 1);

	if (trace_group_stall_end_enabled() && gsk->snd.refused)
		trace_group_stall_end(gsk);
	gsk->snd.refused = false;
	gsk_wake_sock(gsk, GSK_WAKE_WRITE);
}

/* Have the worker send the socket's declines, if it has any. Under gn->lock. */
void gsk_wake_declines(struct gsk_sock *gsk)
{
	if (list_empty(&gsk->query.declines) ||
	    !list_empty(&gsk->query.declines_node))
		return;
	sock_hold(&gsk->sk);
	list_add_tail(&gsk->query.declines_node, &gsk->gn->declines);
	gsk_net_schedule_locked(gsk->gn);
}

/* Handle GPE_ACT_WAKE: sends that the engine refused in this group may succeed. */
void gsk_wake_group(struct gsk_net *gn, struct gsk_group *grp)
{
	struct gsk_sock *gsk;

	lockdep_assert_held(&gn->lock);
	list_for_each_entry(gsk, &grp->live, live_node) {
		gsk_wake_declines(gsk);
		if (gsk->snd.refused)
			gsk_wake_senders(gsk);
		else
			/* Make a sender that is about to sleep retry. */
			WRITE_ONCE(gsk->wake.gen, gsk->wake.gen + 1);
	}
}

/* Wake the senders that only full local queues block. Under gn->lock. */
void gsk_wake_blocked(struct gsk_group *grp)
{
	struct gsk_sock *gsk;

	list_for_each_entry(gsk, &grp->live, live_node) {
		gsk->gn->cost += GSK_COST_ENTRY;
		if (gsk->snd.n_blocked)
			gsk_wake_senders(gsk);
	}
}

/*
 * Request a wake-up and SIGIO for when the socket becomes writable. The caller
 * must test again afterwards, since space may have been freed just before.
 */
void gsk_wake_request_space(struct gsk_sock *gsk)
{
	sk_set_bit(SOCKWQ_ASYNC_NOSPACE, &gsk->sk);
	gsk_acct_request_wake(gsk->acct);
}
