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
#include "group.h"

/* Has it messages to read, and does a sender wait for members of this node? */
static bool gsk_holds_up(const struct gsk_sock *gsk)
{
	const struct gpe_node *node = gsk->gn->node;
	struct gpe_group_info info;

	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk->n_others || !node ||
	    gpe_group_find(node, gsk->grp->name, &info))
		return false;
	return info.asked_by || info.waits_for == gsk->self.node ||
	       gsk->grp->n_blocked;
}

/*
 * Is its program busy with a copy of the state? Such a copy moves, or the taker's node
 * ends it soon: gsk_slow_copy().
 */
static bool gsk_transfers(const struct gsk_sock *gsk)
{
	enum gsk_take take = gsk_taking(gsk, &gsk->cut);

	return take == GSK_TAKE_OFFERED || take == GSK_TAKE_RUNS ||
	       gpe_copy_stands(gsk->gn->node, gsk->grp->name, &gsk->give_to,
			       gsk->give_token);
}

/* The member has held up senders for too long. */
static void gsk_slow_act(struct gsk_sock *gsk)
{
	/* If it lags already, answers fill its queue, and these are not dropped. */
	if (!gsk->grp->resync || !gsk->share ||
	    (gsk->lagging && list_empty(&gsk->evict))) {
		gsk_queue_overrun(gsk);
		return;
	}
	/* The state would be lost for good, so senders go on waiting. */
	if (gsk->lagging || gpe_copy_last(gsk->gn->node, gsk->local))
		return;
	gsk_tally(gsk->gn, GPE_CNT_SLOW_RESYNCED);
	gsk->lagging = true;
	gsk->skipping = true;
	gsk_queue_lose(gsk, &gsk->cut);
}

/**
 * gsk_slow_reader() - a member may have held up senders for too long
 * @t: its @slow_timer
 */
void gsk_slow_reader(struct timer_list *t)
{
	struct gsk_sock *gsk = from_timer(gsk, t, slow_timer);
	struct gsk_net *gn = gsk->gn;
	unsigned long most;
	bool held;

	spin_lock_bh(&gn->lock);
	most = gsk->attached && !gsk->closed ? gsk->grp->slow : 0;
	held = gsk->slow;
	gsk->slow = most && gsk_holds_up(gsk) && !gsk_transfers(gsk);
	if (gsk->slow && !held)
		gsk->slow_from = jiffies;
	if (gsk->slow && time_after_eq(jiffies, gsk->slow_from + most) &&
	    time_after_eq(jiffies, gsk->next_at + most))
		gsk_slow_act(gsk);
	if (most && gsk->n_others && !gsk->overrun)
		gsk_queue_watch(gsk);
	spin_unlock_bh(&gn->lock);
	sock_put(&gsk->sk);
}

/**
 * gsk_slow_copy() - give up the copy that a member is to take
 * @gsk: the socket; gn->lock held
 */
void gsk_slow_copy(struct gsk_sock *gsk)
{
	gsk_tally(gsk->gn, GPE_CNT_STATE_STALLED);
	gsk_queue_lose(gsk, &gsk->take);
}

/**
 * gsk_slow_taker() - a member should have accepted its copy by now
 * @t: its @take_timer
 */
void gsk_slow_taker(struct timer_list *t)
{
	struct gsk_sock *gsk = from_timer(gsk, t, take_timer);

	spin_lock_bh(&gsk->gn->lock);
	/* The timer runs again if another copy was offered just now. */
	if (gsk->taking == GSK_TAKE_OFFERED && !timer_pending(t))
		gsk_slow_copy(gsk);
	spin_unlock_bh(&gsk->gn->lock);
	sock_put(&gsk->sk);
}
