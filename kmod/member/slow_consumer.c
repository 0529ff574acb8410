// SPDX-License-Identifier: GPL-2.0
/*
 * Members that others wait for. A member that holds up senders for longer than its
 * group allows is evicted, or loses its queue and takes the state again. A copy of the
 * state that is not accepted, or does not move, is given up, so that its donor is free
 * for others.
 *
 * A member that has lost its state asks for another copy only when its program shows
 * that it runs. Otherwise donors would wait for a stopped process again and again.
 */
#include "member/group.h"
#include "member/queue.h"
#include "member/slow_consumer.h"
#include "member/sock.h"

/* Does the member have unread messages, and does a sender wait for members of this node? */
static bool gsk_holds_up(const struct gsk_sock *gsk)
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
 * Is its program busy with a copy of the state? Such a copy moves, or the taker's node
 * ends it soon: gsk_slow_abort_xfer().
 */
static bool gsk_transfers(struct gsk_sock *gsk)
{
	enum gsk_xfer_rx_state take = gsk_xfer_rx_state_at(gsk, &gsk->xfer.vid);

	return take == GSK_XFER_RX_OFFERED || take == GSK_XFER_RX_ACTIVE ||
	       ((gsk->xfer.n_pending || atomic_read(&gsk->xfer.n_donor_fds) ||
		 mutex_is_locked(&gsk->xfer.accept_lock)) &&
		gpe_xfer_status(gsk->gn->node, gsk->local,
				GPE_XFER_IS_DONATING));
}

/* The member's queue is dropped. */
static void gsk_slow_lag(struct gsk_sock *gsk)
{
	gsk_inc_stat(gsk->gn, GPE_CNT_SLOW_RESYNCED);
	gsk->xfer.discarding = true;
	gsk->rxq.skipping = true;
	gsk_queue_lose_state(gsk, &gsk->xfer.vid);
}

/**
 * gsk_slow_discard_agreed() - drop the queues of members that may give up the state now
 * @gn: the node, its lock held
 * @host: struct gsk_group, of GPE_ACT_WAKE. That follows each GPE_ACT_GONE of its step,
 *	so the members' handles are valid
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
			gsk_slow_lag(gsk);
}

/* The member has held up senders for too long. */
static void gsk_slow_act(struct gsk_sock *gsk)
{
	u32 facts =
		gpe_xfer_status(gsk->gn->node, gsk->local,
				GPE_XFER_HAS_STATE | GPE_XFER_HAS_OTHER_DONOR);

	if (!gsk->grp->resync || !gsk->opt.xfer_flags) {
		gsk_queue_overrun(gsk);
	} else if (gsk->xfer.discarding) {
		/* Answers are not dropped. They may use up a sender's share. */
		if (list_empty(&gsk->evict_node) &&
		    gsk->rxq.bytes > gsk->rxq.limit / (4 * GPE_NODES_MAX))
			gsk_queue_overrun(gsk);
	} else if (facts == GPE_XFER_HAS_OTHER_DONOR) {
		gsk_slow_lag(gsk);
	} else if (facts & GPE_XFER_HAS_OTHER_DONOR) {
		/* The worker asks rank 0, see gsk_slow_discard_agreed(). */
		gsk_queue_schedule_evict(gsk);
	}
}

/**
 * gsk_slow_consumer_timer() - a member may have held up senders for too long
 * @t: its @slow_timer
 */
void gsk_slow_consumer_timer(struct timer_list *t)
{
	struct gsk_sock *gsk = timer_container_of(gsk, t, slow.timer);
	struct gsk_net *gn = gsk->gn;
	unsigned long most;
	bool held;

	spin_lock_bh(&gn->lock);
	most = gsk->rxq.attached && gsk->local && !gsk->closed ?
		       gsk->grp->slow_timeout :
		       0;
	held = gsk->slow.blocking;
	gsk->slow.blocking = most && gsk_holds_up(gsk) && !gsk_transfers(gsk);
	if (gsk->slow.blocking && !held)
		gsk->slow.since = jiffies;
	if (gsk->slow.blocking &&
	    time_after_eq(jiffies, gsk->slow.since + most) &&
	    time_after_eq64(get_jiffies_64(), gsk->rxq.last_read + most))
		gsk_slow_act(gsk);
	if (most && gsk->rxq.n_credited && !gsk->overrun)
		gsk_queue_arm_slow_timer(gsk);
	spin_unlock_bh(&gn->lock);
	sock_put(&gsk->sk);
}

/**
 * gsk_slow_abort_xfer() - give up the copy that a member is to take
 * @gsk: the socket; gn->lock held
 */
void gsk_slow_abort_xfer(struct gsk_sock *gsk)
{
	gsk_inc_stat(gsk->gn, GPE_CNT_STATE_STALLED);
	gsk_queue_lose_state(gsk, &gsk->xfer.rx_vid);
}

/**
 * gsk_slow_accept_timer() - a member should have accepted its copy by now
 * @t: its @take_timer
 */
void gsk_slow_accept_timer(struct timer_list *t)
{
	struct gsk_sock *gsk = timer_container_of(gsk, t, xfer.accept_timer);

	spin_lock_bh(&gsk->gn->lock);
	/* The timer runs again if another copy was offered just now. */
	if (gsk->xfer.rx_state == GSK_XFER_RX_OFFERED && !timer_pending(t))
		gsk_slow_abort_xfer(gsk);
	spin_unlock_bh(&gsk->gn->lock);
	sock_put(&gsk->sk);
}
