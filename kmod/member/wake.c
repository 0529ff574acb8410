// SPDX-License-Identifier: GPL-2.0
/*
 * Deferred wake-ups. Under gn->lock a socket is only put on gn->wake_list.
 * gsk_wake_flush() wakes it once, after the lock has been dropped. The list has the
 * sockets of all users, so a system call holds it only with softirqs off, where the
 * caller is neither preempted nor throttled. A worker wakes what exceeds that budget.
 *
 * wake.gen changes whenever a refused send may succeed. A sender reads it before its
 * attempt, and sleeps only while it is unchanged, so no wake-up is lost.
 */
#include "member/sock.h"
#include "member/trace.h"
#include "member/wake.h"

/* Maximum wake-ups in one flush; gn->wake_work does the rest. */
#define GSK_FLUSH_WAKES_MAX 128
/* Range of the pause after a slow flush. A faster flush causes no pause. */
#define GSK_WAKE_PAUSE_MIN_NS (100 * NSEC_PER_USEC)
#define GSK_WAKE_PAUSE_MAX_NS (100 * NSEC_PER_MSEC)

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

static void gsk_wake_all(struct llist_head *head)
{
	struct llist_node *list = llist_del_all(head);
	struct gsk_sock_wake *wake, *next;

	llist_for_each_entry_safe(wake, next, list, node)
		gsk_wake_now(wake);
}

static void gsk_wake_work(struct work_struct *work)
{
	struct gsk_net *gn = container_of(work, struct gsk_net, wake_work);

	gsk_wake_all(&gn->wake_backlog);
}

/* Hand the sockets on @rest, which ends with @last, to the worker. */
static void gsk_wake_later(struct gsk_net *gn, struct llist_head *rest,
			   struct llist_node *last)
{
	spin_lock_bh(&gn->lock);
	if (!gn->dead) {
		llist_add_batch(__llist_del_all(rest), last, &gn->wake_backlog);
		queue_work(gsk_wq, &gn->wake_work);
	}
	spin_unlock_bh(&gn->lock);

	/* At namespace exit there is no worker, and the sockets are still here. */
	gsk_wake_all(rest);
}

/*
 * A user can make a wake-up take milliseconds, with many epoll watches. If each packet
 * of a backlog caused one, the heartbeats behind them would be late. So the receive
 * path gets as much time without wake-ups as the flush that began at @start has taken.
 */
static void gsk_wake_pause_if_slow(struct gsk_net *gn, u64 start)
{
	u64 now = ktime_get_boottime_ns();
	u64 pause = min_t(u64, now - start, GSK_WAKE_PAUSE_MAX_NS);

	if (pause >= GSK_WAKE_PAUSE_MIN_NS)
		atomic64_set(&gn->wake_pause_end, now + pause);
}

/* Wake the sockets on gn->wake_list. The caller does not hold gn->lock. */
void gsk_wake_flush(struct gsk_net *gn)
{
	struct llist_node *list, *last = NULL;
	struct gsk_sock_wake *wake, *next;
	unsigned long slice_end;
	LLIST_HEAD(rest);
	u32 woken = 0;
	u64 start;

	if (llist_empty(&gn->wake_list))
		return;

	local_bh_disable();
	start = ktime_get_boottime_ns();
	slice_end = jiffies + GSK_SOFTIRQ_SLICE;
	list = llist_del_all(&gn->wake_list);
	llist_for_each_entry_safe(wake, next, list, node) {
		/* Freeing many sockets makes the page allocator drain its per-CPU lists. */
		bool would_free = refcount_read(&wake->sk->sk_refcnt) == 1;
		bool has_budget = woken < GSK_FLUSH_WAKES_MAX &&
				  !time_after(jiffies, slice_end);

		if (has_budget && !would_free) {
			gsk_wake_now(wake);
			woken++;
			continue;
		}

		if (!last)
			last = &wake->node;
		__llist_add(&wake->node, &rest);
	}

	gsk_wake_pause_if_slow(gn, start);
	if (last)
		gsk_wake_later(gn, &rest, last);
	local_bh_enable();
}

void gsk_wake_init(struct gsk_net *gn)
{
	init_llist_head(&gn->wake_list);
	init_llist_head(&gn->wake_backlog);
	INIT_WORK(&gn->wake_work, gsk_wake_work);
}

/* Carry out the last wake-ups at namespace exit. gn->dead must be set. */
void gsk_wake_exit(struct gsk_net *gn)
{
	flush_work(&gn->wake_work);
	gsk_wake_all(&gn->wake_list);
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
