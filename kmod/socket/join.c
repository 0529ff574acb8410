// SPDX-License-Identifier: GPL-2.0
/*
 * Joining, leaving and eviction of members. This file submits the events to the
 * engine; member/group.c executes the resulting actions.
 *
 * A leave needs the agreement of the cluster, so the engine releases a socket
 * only later, with GPE_ACT_GONE.
 */
#include <linux/sched.h>
#include <linux/slab.h>
#include "core/sysctl.h"
#include "member/consumed.h"
#include "member/cred.h"
#include "member/group.h"
#include "member/memcg.h"
#include "member/queue.h"
#include "member/task.h"
#include "member/user.h"
#include "member/wake.h"
#include "node/access.h"
#include "node/run.h"
#include "node/setup.h"
#include "socket/hold.h"
#include "socket/join.h"

/* ---- joining ---- */

static struct gsk_group *gsk_group_new(const char *name)
{
	struct gsk_group *grp = kzalloc(sizeof(*grp), GFP_KERNEL_ACCOUNT);

	if (!grp)
		return NULL;

	INIT_LIST_HEAD(&grp->members);
	INIT_LIST_HEAD(&grp->live);
	INIT_LIST_HEAD(&grp->log);
	INIT_LIST_HEAD(&grp->changed_node);
	INIT_LIST_HEAD(&grp->sysfs_node);
	INIT_LIST_HEAD(&grp->charge_node);
	grp->next_pos = 1;
	strscpy_pad(grp->name, name, sizeof(grp->name));
	return grp;
}

static int gsk_group_cmp(struct rb_node *a, const struct rb_node *b)
{
	return strcmp(rb_entry(a, struct gsk_group, node)->name,
		      rb_entry(b, struct gsk_group, node)->name);
}

/*
 * Add the socket to the group named like @new_grp, and charge its user. Return 0,
 * -ENOSPC or -EDQUOT. From here on the socket can be looked up by port; lookups
 * and removal both hold gn->lock.
 */
static int gsk_member_link(struct gsk_sock *gsk, struct gsk_group *new_grp,
			   enum gpe_share share)
{
	struct gsk_net *gn = gsk->gn;
	struct gsk_group *grp;
	struct rb_node *old;

	lockdep_assert_held(&gn->lock);

	if (gn->n_members >=
	    gpe_share_of(gsk_limit(gn, GSK_MAX_MEMBERS), share)) {
		gsk_inc_stat(gn, GPE_CNT_LIMIT_MEMBERS);
		return -ENOSPC;
	}

	/* Use the existing group of this name, or else insert the new one. */
	old = rb_find_add(&new_grp->node, &gn->groups, gsk_group_cmp);
	grp = old ? rb_entry(old, struct gsk_group, node) : new_grp;
	if (gsk_user_join(gsk, list_empty(&grp->members))) {
		if (!old)
			rb_erase(&grp->node, &gn->groups);
		gsk_inc_stat(gn, GPE_CNT_LIMIT_USER);
		return -EDQUOT;
	}
	if (!old)
		gsk_obj_created(GSK_OBJ_GROUP);

	gn->n_members++;
	gsk->grp = grp;
	if (gsk->hold.opt.count)
		grp->has_holds = true;
	list_add_tail(&gsk->group_node, &grp->members);
	list_add_tail(&gsk->live_node, &grp->live);
	/* The entry is reserved, so this does not allocate. */
	xa_store(&gn->socks, gsk->port, gsk, GFP_ATOMIC);

	/* The engine's reference, dropped with GPE_ACT_GONE. */
	sock_hold(&gsk->sk);

	/* A member that takes part in state transfer starts without the state. */
	gsk->xfer.needs_state = gsk->opt.xfer_flags != 0;
	return 0;
}

/*
 * Account the socket to the caller, and add it to the local group @name. Return
 * 0, -ENOMEM, or as gsk_member_link().
 */
static int gsk_member_admit(struct gsk_sock *gsk, const char *name,
			    const struct gpe_cred *cred)
{
	enum gpe_share share =
		gpe_cred_share(gsk_principal_uid(&gsk->who), cred);
	struct gsk_group *new_grp;
	int err;

	err = gsk_user_set(gsk);
	if (err)
		return err;

	/* Allocate outside the lock, in case the group does not exist. */
	new_grp = gsk_group_new(name);
	if (!new_grp)
		return -ENOMEM;

	spin_lock_bh(&gsk->gn->lock);
	err = gsk_member_link(gsk, new_grp, share);
	spin_unlock_bh(&gsk->gn->lock);

	if (gsk->grp != new_grp)
		kfree(new_grp);
	return err;
}

static int gsk_member_submit_join(struct gsk_sock *gsk, const char *name,
				  const struct gpe_cred *cred)
{
	struct gpe_event ev = { .type = GPE_EV_JOIN };

	ev.join.host = gsk->grp;
	ev.join.cookie = gsk;
	ev.join.name = name;
	ev.join.props = gsk->opt.props;
	ev.join.cred = *cred;
	ev.join.client = gsk->client;
	ev.join.no_rejoin = !gsk_may_rejoin(gsk);
	ev.join.xfer_flags = gsk->opt.xfer_flags;
	memcpy(ev.join.hint, gsk->opt.hint, sizeof(ev.join.hint));
	ev.join.port = gsk->port;
	ev.join.limit = gsk->rxq.limit;
	ev.join.handle = &gsk->local;
	/* This result stands if the engine does not get the event. */
	ev.join.ret = -ESHUTDOWN;
	if (gsk_cred_join(gsk, &ev.join))
		return -ENOMEM;

	gsk_run_task(gsk->gn, &ev);
	gpe_ident_put(ev.join.ident);
	return ev.join.ret;
}

/* Undo gsk_member_link() after the join has failed. */
static void gsk_member_unlink(struct gsk_sock *gsk)
{
	spin_lock_bh(&gsk->gn->lock);
	/* Only a closed socket is unlinked, but this one may be bound again. */
	gsk->closed = true;
	gsk_sock_unlink(gsk);
	gsk->closed = false;
	spin_unlock_bh(&gsk->gn->lock);
	sock_put(&gsk->sk);
}

/*
 * Reserve a port, the socket's number within the node. Ports are allocated
 * cyclically, so that a message to a former member does not reach a new one.
 * xa_alloc_cyclic() is unsuitable: it restarts from 0 when out of memory.
 */
static int gsk_port_new(struct gsk_net *gn, struct gsk_sock *gsk)
{
	int err;

	do {
		spin_lock_bh(&gn->lock);
		gsk->port = gsk_id_next(&gn->last_port, S32_MAX);
		spin_unlock_bh(&gn->lock);
		err = xa_insert_bh(&gn->socks, gsk->port, NULL, GFP_KERNEL);
	} while (err == -EBUSY);
	return err;
}

/*
 * Make a locked, unbound socket a member of the group @name, or a client if
 * @gsk->client. Return 0, or an error of bind() in group(7) with nothing
 * changed.
 */
int gsk_member_join(struct gsk_sock *gsk, const char *name)
{
	u32 limit = gsk_sock_rcvbuf_limit(gsk);
	struct gsk_net *gn = gsk->gn;
	struct gpe_cred cred;
	int err;

	err = gsk_node_check_configured(gn);
	if (err)
		return err;

	err = gsk_cred_set(gsk, name, &cred);
	if (err)
		return err;

	gsk_task_update(gsk);

	/* Charge for the queue before any sender gets credit for it. */
	err = gsk_memcg_charge_rcvbuf(gsk, limit);
	if (err)
		return err;
	gsk->rxq.limit = limit;
	gsk->rxq.limit_max = limit;

	err = gsk_hold_check_join(gsk);
	if (err)
		goto err_uncharge;

	err = gsk_port_new(gn, gsk);
	if (err)
		goto err_uncharge;

	err = gsk_member_admit(gsk, name, &cred);
	if (err) {
		xa_erase_bh(&gn->socks, gsk->port);
		goto err_uncharge;
	}

	err = gsk_departure_subscribe(gsk, gsk->opt.events);
	if (err)
		goto err_unlink;

	err = gsk_member_submit_join(gsk, name, &cred);
	if (err)
		goto err_unlink;
	gsk_access_check(gsk);

	/* Pairs with smp_load_acquire() in gsk_is_bound(). */
	smp_store_release(&gsk->bound, true);
	return 0;

err_unlink:
	/* This also releases the port. */
	gsk_member_unlink(gsk);
err_uncharge:
	gsk_departure_free(gsk);
	gsk_memcg_uncharge(gsk);
	return err;
}

/* ---- leaving ---- */

static void gsk_orphan_timer(struct timer_list *t)
{
	struct gsk_sock *gsk = timer_container_of(gsk, t, orphan_timer);

	/* The namespace is freed only a grace period after its last reference. */
	spin_lock_bh(&gsk->gn->lock);
	gsk_orphan_del(gsk);
	spin_unlock_bh(&gsk->gn->lock);
	sock_put(&gsk->sk);
}

/*
 * Make a closed socket an orphan, unless the engine has already released it.
 * Delivering its messages and agreeing on its leave needs the namespace and its
 * devices, so an orphan holds the namespace. The hold expires after one second
 * plus two round trips, because without a quorum the engine may never release
 * the socket. That then remains until it is released or the namespace exits.
 */
static void gsk_orphan_add(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;
	unsigned long hold;

	spin_lock_bh(&gn->lock);
	if (gsk->local && !gn->dead) {
		hold = HZ +
		       nsecs_to_jiffies(2 * gpe_response_time_max(gn->node));
		gsk->holds_net = true;
		get_net(gn->net);
		timer_setup(&gsk->orphan_timer, gsk_orphan_timer, 0);
		sk_reset_timer(&gsk->sk, &gsk->orphan_timer, jiffies + hold);
	}
	spin_unlock_bh(&gn->lock);
}

/* Shut down receiving, empty the queue, and try to unlink the socket. Yields gn->lock. */
static void gsk_member_close(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	gsk->closed = true;
	gsk_queue_detach(gsk, gsk->grp->next_pos);

	list_del_init(&gsk->rxq.seek_node);
	if (!list_empty(&gsk->evict_node)) {
		list_del_init(&gsk->evict_node);
		__sock_put(&gsk->sk);
	}

	/* The worker returns the flow-control credit of unread messages. */
	gsk_net_schedule_locked(gsk->gn);

	/* The socket may be unlinked while the lock is dropped. */
	while (gsk->grp && !gsk_queue_purge(gsk, GSK_BATCH))
		gsk_lock_yield(gsk->gn);

	/* Freeing views is too slow for GPE_ACT_GONE. */
	gsk_sock_put_views(gsk);
	gsk_sock_unlink(gsk);
}

/*
 * Leave the group; the engine releases the member later. If @close, the last
 * descriptor has been closed, and unread records are discarded. May sleep.
 */
void gsk_member_leave(struct gsk_sock *gsk, bool close)
{
	struct gpe_event ev = { .type = GPE_EV_LEAVE };
	struct gsk_net *gn = gsk->gn;
	bool stays;

	ev.leave.handle = &gsk->local;
	ev.leave.reason = close ? gsk_task_leave_reason(gsk) : GPE_REASON_LEAVE;

	spin_lock_bh(&gn->lock);
	gsk->leaving = true;
	WRITE_ONCE(gsk->snd.shut_down, true);
	gsk_wake_senders(gsk);
	if (close)
		gsk_member_close(gsk);
	stays = gsk_hold_leave(gsk, ev.leave.reason);
	spin_unlock_bh(&gn->lock);

	if (stays) {
		gsk_wake_flush(gn);
		return;
	}

	gsk_run_task(gn, &ev);
	if (close)
		gsk_orphan_add(gsk);
}

/* ---- from the worker ---- */

/* Build the engine event for a member on gn->evict_list; false if none is due. */
static bool gsk_member_evict_event(struct gsk_sock *gsk, struct gpe_event *ev)
{
	if (gsk->evicting) {
		ev->type = GPE_EV_LEAVE;
		ev->leave.handle = &gsk->local;
		ev->leave.reason = gsk->evicting;
		return true;
	}

	if (!gsk->xfer.lost_pending)
		return false;

	ev->type = GPE_EV_XFER;
	ev->xfer.handle = &gsk->local;
	ev->xfer.vid = gsk->xfer.lost_vid;
	ev->xfer.result = GPE_XFER_LOST;
	gsk->xfer.lost_pending = false;
	return true;
}

/* The linger time of a member that is being evicted has ended. */
static void gsk_member_linger_timer(struct timer_list *t)
{
	struct gsk_sock *gsk = timer_container_of(gsk, t, sk.sk_timer);

	spin_lock_bh(&gsk->gn->lock);
	if (!gsk->closed && !gsk->gone)
		gsk_queue_schedule_evict(gsk);
	spin_unlock_bh(&gsk->gn->lock);
	sock_put(&gsk->sk);
}

/* Return true if the linger time has begun. It may have ended since. */
static bool gsk_member_linger_began(const struct gsk_sock *gsk)
{
	return gsk->sk.sk_timer.function;
}

/*
 * With SO_LINGER, a member that is being evicted keeps its place for a second,
 * so that it can stop before the others go on. Start that time if it is due, and
 * return whether it runs.
 */
static bool gsk_member_lingers(struct gsk_sock *gsk)
{
	struct sock *sk = &gsk->sk;

	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk_member_linger_began(gsk) && !gsk->closed &&
	    sock_flag(sk, SOCK_LINGER) && READ_ONCE(sk->sk_lingertime)) {
		timer_setup(&sk->sk_timer, gsk_member_linger_timer, 0);
		sk_reset_timer(sk, &sk->sk_timer, jiffies + HZ);
	}
	return timer_pending(&sk->sk_timer);
}

/*
 * Release the flow-control credit of the unread messages of a member that has
 * left, or that must wait for a new state transfer. Return false if the lock budget
 * ends first.
 */
static bool gsk_member_release_queue(struct gsk_sock *gsk)
{
	if (gsk->xfer.needs_state && !gsk_queue_apply_options(gsk))
		return false;
	if (!gsk->gone)
		return true;

	if (!gsk_queue_release(gsk))
		return false;
	gsk_queue_set_error(gsk);
	return true;
}

/*
 * Spend one lock budget on the first member of gn->evict_list, which stays there
 * until its work is done. Return false if the list is empty.
 */
static bool gsk_members_evict_step(struct gsk_net *gn)
{
	bool submit, notify = false;
	struct gpe_event ev = {};
	struct gsk_sock *gsk;

	spin_lock_bh(&gn->lock);
	gsk_lock_budget_reset(gn);
	gsk = list_first_entry_or_null(&gn->evict_list, struct gsk_sock,
				       evict_node);
	if (!gsk || !gsk_member_release_queue(gsk)) {
		spin_unlock_bh(&gn->lock);
		gsk_wake_flush(gn);
		return gsk;
	}

	/* Take over the list's reference to the socket. */
	list_del_init(&gsk->evict_node);

	submit = gsk_member_evict_event(gsk, &ev) && !gsk->gone;
	if (gsk->evicting && gsk_is_holder(&gsk->hold)) {
		/* A lock holder is notified at once, and leaves after its stop time. */
		gsk_hold_update(gsk);
		submit = false;
	} else if (submit && gsk->evicting) {
		/* A member that has lingered was notified when that time began. */
		notify = !gsk_member_linger_began(gsk);
		submit = !gsk_member_lingers(gsk);
	}
	spin_unlock_bh(&gn->lock);
	gsk_wake_flush(gn);

	/* Notify the victim before any node can remove it from the view. */
	if (notify) {
		gsk->sk.sk_state_change(&gsk->sk);
		gsk_signal_send(gsk);
	}

	if (submit)
		gsk_run_task(gn, &ev);
	sock_put(&gsk->sk);
	return true;
}

/*
 * Process gn->evict_list: evict members, and release the flow-control credit of
 * the unread messages of members that have left, or that must wait for a new state
 * transfer.
 */
void gsk_members_evict(struct gsk_net *gn)
{
	u32 n;

	for (n = 0; n < GSK_WORK_QUANTUM; n++) {
		bool found = gsk_members_evict_step(gn);

		cond_resched();
		if (!found)
			return;
	}

	/* Continue after the worker's other duties. */
	gsk_net_schedule(gn);
}
