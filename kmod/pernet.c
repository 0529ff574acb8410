// SPDX-License-Identifier: GPL-2.0
/*
 * Per-namespace initialisation, the worker, and namespace exit. The engine is
 * created on first use (node/setup.c), so a namespace that never uses AF_GROUP
 * costs only struct gsk_net and its sysctls.
 *
 * A node stops at namespace exit or module unload. Open sockets hold both the
 * namespace and the module, so only orphans remain by then (socket/join.c).
 *
 * The kernel cleans up all namespaces serially in one worker, so nothing here
 * waits for a grace period. The kernel itself waits for one between pre_exit
 * and exit, once per batch of namespaces. By exit, all softirqs have therefore
 * left the receive path of the closed bearers, and the transport state can be
 * freed.
 */
#include <linux/mm.h>
#include <linux/slab.h>
#include "admin/bearer.h"
#include "admin/faultlog.h"
#include "admin/netlink_notify.h"
#include "admin/peer.h"
#include "admin/sysfs.h"
#include "core/container.h"
#include "core/sysctl.h"
#include "member/consumed.h"
#include "member/group.h"
#include "member/queue.h"
#include "member/signal.h"
#include "member/view_charge.h"
#include "member/wake.h"
#include "node/alloc.h"
#include "node/run.h"
#include "node/setup.h"
#include "pernet.h"
#include "socket/consume.h"
#include "socket/decline.h"
#include "socket/join.h"
#include "transport/txqueue.h"
#include "transport/udp_rx.h"

/*
 * Stop the node: announce its departure (GOODBYE) while the devices still
 * exist, close the UDP sockets, stop the timer and the workers, release the
 * remaining closed sockets, and free the protocol engine.
 */
static void gsk_net_stop(struct gsk_net *gn)
{
	struct gpe_event ev = { .type = GPE_EV_GOODBYE };
	struct gpe_node *node;

	gsk_run_task(gn, &ev);
	gsk_bearer_exit(gn);
	gsk_udp_stop(gn->bearers);

	spin_lock_bh(&gn->lock);
	/* gsk_credit_return() reads @dead without the lock. */
	WRITE_ONCE(gn->dead, true);
	spin_unlock_bh(&gn->lock);
	gsk_run_timer_exit(gn);
	gsk_bh_work_cancel_sync(&gn->signals.work);

	/* Each of these three workers queues the next. */
	cancel_work_sync(&gn->work);
	cancel_work_sync(&gn->admin_work);
	cancel_delayed_work_sync(&gn->sysfs.work);
	cancel_delayed_work_sync(&gn->charge.work);
	gsk_sysfs_net_exit(gn);

	spin_lock_bh(&gn->lock);
	gsk_group_destroy_all(gn);
	gsk_declines_purge(gn);
	gsk_consumed_purge(gn);
	node = gn->node;
	WRITE_ONCE(gn->node, NULL);
	spin_unlock_bh(&gn->lock);

	/* The engine is unreachable now and may be large, so free it unlocked. */
	gpe_node_free(node);
	gsk_obj_destroyed(GSK_OBJ_NODE);
	gsk_wake_exit(gn);

	gsk_reserve_free(gn->reserves);
	gsk_node_uncharge(gn->quota, gn->extra_peers);
	kfree(gn->run.outstanding);
	kvfree(gn->run.out);
}

/* The sysfs worker. Any user can delay it, by being preempted in a read of sysfs. */
static void gsk_net_sysfs_work(struct work_struct *work)
{
	struct gsk_net *gn =
		container_of(to_delayed_work(work), struct gsk_net, sysfs.work);
	char name[GROUP_NAME_MAX + 1];
	bool has_sockets;
	u32 n;

	gsk_sysfs_update_node(gn, xchg(&gn->sysfs.node_changed, 0));

	/* If memory was short, try again: an idle node has no event that would. */
	if (!gn->sysfs.node_files_valid)
		queue_delayed_work(gsk_wq, &gn->sysfs.work, HZ);

	for (n = 0; n < GSK_WORK_QUANTUM; n++) {
		if (!gsk_group_next_for_sysfs(gn, name, &has_sockets))
			return;
		gsk_sysfs_update_group(gn, name, has_sockets);
		cond_resched();
	}
	mod_delayed_work(gsk_wq, &gn->sysfs.work, 0);
}

/* Send netlink notifications for changed groups. */
static void gsk_net_notify_groups(struct gsk_net *gn)
{
	char name[GROUP_NAME_MAX + 1];
	u32 n;

	for (n = 0; n < GSK_WORK_QUANTUM; n++) {
		if (!gsk_group_next_changed(gn, name))
			return;
		gsk_netlink_notify_group(gn, name);
		cond_resched();
	}
	queue_work(gsk_wq, &gn->admin_work);
}

/* Announce the members that have left. Further ones schedule the worker again. */
static void gsk_net_notify_left(struct gsk_net *gn)
{
	struct gsk_net_left *log = gn->left;
	struct gsk_left entry;
	u64 pending;
	u32 n;

	for (n = 0; n < GSK_LEFT_MAX; n++) {
		/* Take the oldest entry that the ring has not overwritten. */
		spin_lock_bh(&gn->lock);
		pending = log->n - log->notified;
		log->notified = log->n - min_t(u64, pending, GSK_LEFT_MAX);
		if (pending)
			entry = log->entry[log->notified++ % GSK_LEFT_MAX];
		spin_unlock_bh(&gn->lock);
		if (!pending)
			return;

		/* Tell the listeners that they have missed some. */
		if (pending > GSK_LEFT_MAX)
			gsk_netlink_notify_left(gn, NULL);

		gsk_faultlog_left(gn, &entry);
		gsk_netlink_notify_left(gn, &entry);
	}
}

/* Log and announce the changes of the node and of its peers. */
static void gsk_net_notify_node(struct gsk_net *gn)
{
	DECLARE_BITMAP(peers, GPE_PATHS_MAX);
	bool node_changed;
	u32 path;

	spin_lock_bh(&gn->lock);
	node_changed = gn->changed.node;
	bitmap_copy(peers, gn->bearers->changed, GPE_PATHS_MAX);
	gn->changed.node = false;
	bitmap_zero(gn->bearers->changed, GPE_PATHS_MAX);
	spin_unlock_bh(&gn->lock);

	if (node_changed)
		WRITE_ONCE(gn->sysfs.node_changed, 1);
	gsk_faultlog_update(gn, peers);
	if (node_changed)
		gsk_netlink_notify_node(gn);
	for_each_set_bit(path, peers, GPE_PATHS_MAX)
		gsk_netlink_notify_peer(gn, path);
}

/* The administration worker, for the duties that may have to wait for cfg_lock. */
static void gsk_net_admin_work(struct work_struct *work)
{
	struct gsk_net *gn = container_of(work, struct gsk_net, admin_work);

	gsk_net_notify_groups(gn);
	gsk_net_notify_left(gn);

	if (xchg(&gn->changed.peers, 0))
		gsk_peers_update(gn);
	if (xchg(&gn->changed.addrs, 0))
		gsk_bearer_check_addrs(gn);
	gsk_net_notify_node(gn);

	mod_delayed_work(gsk_wq, &gn->sysfs.work, 0);
}

/* Return true if the administration worker or the sysfs worker has something to do. */
static bool gsk_net_has_changes(struct gsk_net *gn)
{
	struct gsk_bearers *b = gn->bearers;
	bool changed;

	if (READ_ONCE(gn->changed.peers) || READ_ONCE(gn->changed.addrs) ||
	    !READ_ONCE(gn->sysfs.node_files_valid))
		return true;

	spin_lock_bh(&gn->lock);
	changed = gn->changed.node || !list_empty(&gn->changed.groups) ||
		  gn->left->notified != gn->left->n ||
		  !bitmap_empty(b->changed, GPE_PATHS_MAX) ||
		  /* The worker drains this queue without the lock. */
		  !data_race(kfifo_is_empty(&b->faults));
	spin_unlock_bh(&gn->lock);
	return changed;
}

/*
 * The worker, for the duties for which messages may be waiting. It takes no sleeping
 * lock. Each duty does a bounded amount, and reschedules the worker for the rest.
 */
static void gsk_net_work(struct work_struct *work)
{
	struct gsk_net *gn = container_of(work, struct gsk_net, work);

	gsk_run_pending(gn);
	gsk_queue_seek_work(gn);
	gsk_members_evict(gn);
	gsk_declines_send(gn);
	gsk_consume_work(gn);

	if (gsk_net_has_changes(gn))
		queue_work(gsk_wq, &gn->admin_work);
}

static int __net_init gsk_net_init(struct net *net)
{
	struct gsk_net *gn = gsk_net(net);

	gn->net = net;
	spin_lock_init(&gn->lock);
	mutex_init(&gn->cfg_lock);
	init_waitqueue_head(&gn->cfg_wait);
	INIT_LIST_HEAD(&gn->sysfs.node_files);
	INIT_LIST_HEAD(&gn->sysfs.host_dirs);
	gn->sysfs.groups = RB_ROOT;
	INIT_LIST_HEAD(&gn->sysfs.changed_groups);
	strscpy(gn->cluster, "default", sizeof(gn->cluster));
	gn->groups = RB_ROOT;
	gn->peers_gen = GSK_GEN_INITIAL;

	INIT_LIST_HEAD(&gn->changed.groups);
	INIT_LIST_HEAD(&gn->containers);
	INIT_LIST_HEAD(&gn->taps);
	INIT_LIST_HEAD(&gn->evict_list);
	INIT_LIST_HEAD(&gn->seeks);
	INIT_LIST_HEAD(&gn->declines);
	gsk_view_charge_init(gn);
	gsk_wake_init(gn);

	xa_init_flags(&gn->socks, XA_FLAGS_LOCK_BH | XA_FLAGS_ACCOUNT);
	/* The two locks have one lockdep class, so both are taken with BHs off. */
	xa_init_flags(&gn->open,
		      XA_FLAGS_LOCK_BH | XA_FLAGS_ALLOC | XA_FLAGS_ACCOUNT);

	INIT_WORK(&gn->work, gsk_net_work);
	INIT_WORK(&gn->admin_work, gsk_net_admin_work);
	INIT_DELAYED_WORK(&gn->sysfs.work, gsk_net_sysfs_work);
	gsk_run_timer_init(gn);
	gsk_signals_init(gn);
	return gsk_sysctl_init(gn);
}

static void __net_exit gsk_net_pre_exit(struct net *net)
{
	struct gsk_net *gn = gsk_net(net);

	gsk_sysctl_exit(gn);
	gsk_containers_net_exit(gn);
	if (gsk_bearers(gn))
		gsk_net_stop(gn);
}

/* Called a grace period after gsk_net_pre_exit(). */
static void __net_exit gsk_net_exit(struct net *net)
{
	struct gsk_net *gn = gsk_net(net);

	if (gn->bearers) {
		gsk_udp_exit(gn->bearers);
		gsk_bearers_free(gn->bearers);
	}
	gsk_rules_free(&gn->rules);
	xa_destroy(&gn->socks);
	xa_destroy(&gn->open);
}

static struct pernet_operations gsk_net_ops = {
	.init = gsk_net_init,
	.pre_exit = gsk_net_pre_exit,
	.exit = gsk_net_exit,
	.id = &gsk_net_id,
	.size = sizeof(struct gsk_net),
};

int gsk_pernet_init(void)
{
	int err;

	/*
	 * A work item never runs concurrently with itself, so the notifications
	 * of a namespace stay in order. Only two work items of a namespace
	 * can sleep on another task, and so keep one of the max_active places.
	 */
	gsk_wq = alloc_workqueue("gsock", WQ_UNBOUND, WQ_UNBOUND_MAX_ACTIVE);
	if (!gsk_wq)
		return -ENOMEM;

	gsk_fallback_init();
	err = register_pernet_device(&gsk_net_ops);
	if (err)
		destroy_workqueue(gsk_wq);
	return err;
}

void gsk_pernet_exit(void)
{
	unregister_pernet_device(&gsk_net_ops);
	gsk_fallback_exit();
	destroy_workqueue(gsk_wq);
	/*
	 * Wait for the RCU callbacks of recently closed sockets, which call
	 * this module.
	 */
	rcu_barrier();
	gsk_obj_log_counts();
}
