// SPDX-License-Identifier: GPL-2.0
/*
 * Slow consumers and stalled state transfers. A member whose unread messages
 * block senders for longer than its group's slow_timeout is evicted. With
 * GROUP_SLOW_RESYNC its queue is discarded instead, and it gets a new copy of
 * the application state from another member, the donor. A transfer that is not
 * accepted or makes no progress is aborted, to free its donor for others.
 *
 * A member whose queue was discarded requests the transfer only once its
 * application reads again. Otherwise donors would keep waiting for a stopped
 * process.
 */
#include "member/group.h"
#include "member/queue.h"
#include "member/slow_consumer.h"
#include "member/sock.h"

/* Return true if the member has unread messages and this node blocks sends. */
static bool gsk_slow_blocks_senders(const struct gsk_sock *gsk)
{
	const struct gpe_node *node = gsk->gn->node;
	struct gpe_group_info info;

	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk->rxq.n_credited || !node ||
	    gpe_group_find(node, gsk->grp->name, &info))
		return false;
	return info.blocking || info.blocked_by == gsk->self.node ||
	       gsk->grp->n_blocked;
}

/*
 * Return true if the member is sending or receiving a state transfer, which
 * excuses it from reading. That cannot last: gsk_slow_abort_xfer() on the
 * receiving node ends a stalled transfer.
 */
static bool gsk_slow_in_xfer(struct gsk_sock *gsk)
{
	enum gsk_xfer_rx_state state =
		gsk_xfer_rx_state_at(gsk, &gsk->xfer.vid);

	return state == GSK_XFER_RX_OFFERED || state == GSK_XFER_RX_ACTIVE ||
	       ((gsk->xfer.n_pending || atomic_read(&gsk->xfer.n_donor_fds) ||
		 mutex_is_locked(&gsk->xfer.accept_lock)) &&
		gpe_xfer_status(gsk->gn->node, gsk->local,
				GPE_XFER_IS_DONATING));
}

/* Discard the member's queue, so that it needs a new state transfer. */
static void gsk_slow_discard(struct gsk_sock *gsk)
{
	gsk_inc_stat(gsk->gn, GPE_CNT_SLOW_RESYNCED);
	gsk->xfer.discarding = true;
	gsk->rxq.skipping = true;
	gsk_queue_lose_state(gsk, &gsk->xfer.vid);
}

/*
 * Discard the queues of the slow members for which the cluster's coordinator
 * has confirmed that another member still holds the application state. Called
 * for GPE_ACT_WAKE, which follows all GPE_ACT_GONE of the same engine step, so
 * gsk->local is not stale.
 */
void gsk_slow_discard_agreed(struct gsk_net *gn, void *host)
{
	struct gsk_group *grp = host;
	struct gsk_sock *gsk;

	lockdep_assert_held(&gn->lock);
	if (!grp->resync)
		return;
	list_for_each_entry(gsk, &grp->members, group_node)
		if (gsk->local && !gsk->closed && !gsk->xfer.discarding &&
		    gpe_xfer_status(gn->node, gsk->local,
				    GPE_XFER_IS_DISCARDED))
			gsk_slow_discard(gsk);
}

/* Evict or resynchronise a member that has blocked senders for too long. */
static void gsk_slow_apply_policy(struct gsk_sock *gsk)
{
	u32 status =
		gpe_xfer_status(gsk->gn->node, gsk->local,
				GPE_XFER_HAS_STATE | GPE_XFER_HAS_OTHER_DONOR);

	if (!gsk->grp->resync || !gsk->opt.xfer_flags) {
		gsk_queue_overrun(gsk);
	} else if (gsk->xfer.discarding) {
		/* RPC replies survive the discard, and may block a sender. */
		if (list_empty(&gsk->evict_node) &&
		    gsk->rxq.bytes > gsk->rxq.limit / (4 * GPE_NODES_MAX))
			gsk_queue_overrun(gsk);
	} else if (status == GPE_XFER_HAS_OTHER_DONOR) {
		gsk_slow_discard(gsk);
	} else if (status & GPE_XFER_HAS_OTHER_DONOR) {
		/*
		 * Have the worker request the coordinator's consent to drop
		 * this copy of the state; see gsk_slow_discard_agreed().
		 */
		gsk_queue_schedule_evict(gsk);
	}
}

/* Check whether the member has blocked senders, without reading, for too long. */
void gsk_slow_consumer_timer(struct timer_list *t)
{
	struct gsk_sock *gsk = timer_container_of(gsk, t, slow.timer);
	struct gsk_net *gn = gsk->gn;
	unsigned long timeout;
	bool was_blocking;

	spin_lock_bh(&gn->lock);
	timeout = gsk->rxq.attached && gsk->local && !gsk->closed ?
			  gsk->grp->slow_timeout :
			  0;
	was_blocking = gsk->slow.blocking;
	gsk->slow.blocking = timeout && gsk_slow_blocks_senders(gsk) &&
			     !gsk_slow_in_xfer(gsk);
	if (gsk->slow.blocking && !was_blocking)
		gsk->slow.since = jiffies;
	if (gsk->slow.blocking &&
	    time_after_eq(jiffies, gsk->slow.since + timeout) &&
	    time_after_eq64(get_jiffies_64(), gsk->rxq.last_read + timeout))
		gsk_slow_apply_policy(gsk);
	if (timeout && gsk->rxq.n_credited && !gsk->overrun)
		gsk_queue_arm_slow_timer(gsk);
	spin_unlock_bh(&gn->lock);
	sock_put(&gsk->sk);
}

/* Abort the state transfer of which the member is the recipient. */
void gsk_slow_abort_xfer(struct gsk_sock *gsk)
{
	gsk_inc_stat(gsk->gn, GPE_CNT_STATE_STALLED);
	gsk_queue_lose_state(gsk, &gsk->xfer.rx_vid);
}

/* Abort a state transfer that the recipient has not accepted in time. */
void gsk_slow_accept_timer(struct timer_list *t)
{
	struct gsk_sock *gsk = timer_container_of(gsk, t, xfer.accept_timer);

	spin_lock_bh(&gsk->gn->lock);
	/* The timer is pending again if a new transfer was offered just now. */
	if (gsk->xfer.rx_state == GSK_XFER_RX_OFFERED && !timer_pending(t))
		gsk_slow_abort_xfer(gsk);
	spin_unlock_bh(&gsk->gn->lock);
	sock_put(&gsk->sk);
}
