/* SPDX-License-Identifier: GPL-2.0 */
/* The state of a node, one per network namespace. */
#ifndef GSK_CORE_NET_H
#define GSK_CORE_NET_H

#include <linux/hrtimer.h>
#include <linux/interrupt.h>
#include <linux/llist.h>
#include <linux/mutex.h>
#include <linux/rbtree.h>
#include <linux/skbuff.h>
#include <linux/spinlock.h>
#include <linux/workqueue.h>
#include <linux/xarray.h>
#include <net/net_namespace.h>
#include <net/netns/generic.h>
#include <linux/group.h>
#include "gpe_info.h"
#include "gpe_step.h"
#include "gpe_view_diff.h"

struct ctl_table_header;
struct gsk_bearers;
struct gsk_faultlog;
struct gsk_quota;
struct gsk_reserves;

/*
 * Objects that are counted when they are made and freed; the counts are logged
 * at unload.
 */
enum gsk_obj {
	GSK_OBJ_NODE,
	GSK_OBJ_GROUP,
	GSK_OBJ_SOCK,
	GSK_OBJ_BUF,
	GSK_OBJ_N
};

/* First value of a generation. Like jiffies it wraps early, so every test covers that. */
#define GSK_GEN_INITIAL U32_MAX

#define GSK_GLUE_COUNTERS (GPE_CNT_SLOW_RESYNCED + 1 - GPE_CNT_LIMIT_MEMBERS)

/* Limits that /proc/sys/net/group has. */
enum gsk_limit {
	GSK_MAX_MEMBERS, /* gsk_net.n_members */
	GSK_MAX_USER_MEMBERS, /* gsk_user.members */
	GSK_MAX_USER_GROUPS, /* gsk_user.groups */
	GSK_MAX_USER_KBYTES, /* gsk_user.kbytes */
	GSK_MAX_STATE_KBYTES, /* gsk_group.xfer_limit */
	GSK_MAX_STATE_IDLE_MS, /* a copy that does not move, see end.c */
	GSK_USERNS_BEARERS, /* 0 or 1, see gsk_bearer_add() */
	GSK_LIMITS
};

/**
 * struct gsk_net - a node: one network namespace
 * @net: the namespace; no reference, since pernet exit runs before it is freed
 * @lock: serialises the engine and everything that it delivers into: groups,
 *	their logs, and the queues of members. Taken with softirqs off;
 *	kmod/docs/locking.rst has the order of locks
 * @node: the engine; NULL until the first socket or bearer
 * @out: result of the step under way, under @lock
 * @now: time of that step, of CLOCK_BOOTTIME, under @lock
 * @cost: work done under the present hold of @lock, see gsk_lock_budget_exhausted()
 * @timer: hrtimer at the engine's next deadline
 * @tick: started by @timer: tells the engine the time
 * @cfg_lock: configuration: bearers, peers, node settings; may sleep;
 *	order: @cfg_lock, then @lock
 * @cluster: cluster name, under @cfg_lock
 * @bearers: bearers, peers and their transmit queues; made with @node, freed
 *	after it. See gsk_bearers()
 * @reserves: memory for the engine, see spare.c; made and freed with @node
 * @quota: of the user who has made the user namespace that owns @net, charged for
 *	the node itself; NULL if that is root. Set and dropped with @node
 * @groups: struct gsk_group by name, under @lock
 * @changed_groups: groups that changed: @work shows them in sysfs and notifies;
 *	under @lock
 * @consumed: messages whose credit is to be returned, linked by their tags; under
 *	@lock
 * @consumed_tail: the last one of them
 * @n_consumed: how many there are
 * @consumed_bytes: their cost
 * @last_port: port number given last, under @lock
 * @socks: members by port, changed under @lock; a port may be reserved without
 * @n_members: sockets in @groups, under @lock
 * @users: struct gsk_user by user, under @lock
 * @limit: how many members and groups there may be, see sysctl.c
 * @sysctl: its files in /proc/sys
 * @engine_busy: the engine has left work to do: it gets a tick before any other event;
 *	under @lock
 * @cells_needed: cells that the engine's reserve lacked when the lock was dropped
 *	last; written under @lock
 * @wake_list: sockets to be woken once the lock is dropped
 * @work: does what softirqs may not do: sysfs, notifications, evictions
 * @evict_list: sockets that @work is to evict, and those of members that are gone
 *	and still hold senders back; under @lock
 * @deferred: sockets for which a hold of @lock had no budget left: @work catches
 *	up. Under @lock; no reference, since close takes a socket out
 * @declines: struct gsk_decline: questions that @work declines; under @lock
 * @n_declines: how many they are
 * @orphans: closed sockets that the engine has yet to let go, oldest first,
 *	under @lock
 * @orphan_work: ends their hold on the namespace
 * @charge_groups: groups whose member lists @charge_work has to count; under @lock
 * @charge_work: see lists.c
 * @charge_gen: number of its last count; under @lock
 * @xfer_conns: connections that wait for a program to accept them, oldest first; see
 *	listen.c. Under @lock
 * @n_xfer_conns: how many they are
 * @unauth: connections that have not shown a token yet, oldest first; only
 *	@xfer_conn_work uses them
 * @xfer_conn_work: accepts new ones, and closes old ones
 * @n_donors: sockets that can give the state of their group; under @lock
 * @donors_changed: @n_donors was 0, or is 0 now: @work opens or closes listeners
 * @node_changed: the node's state or view changed: @work notifies
 * @peers_changed: mask of paths whose state changed: @work notifies
 * @peers_expired: mask of paths that were found and are lost: @work removes them
 * @peers_gen: raised under @lock when a peer goes: a path that was looked up
 *	before that may belong to another peer now
 * @mtu_changed: a path has another MTU, was cut off or is back: @work tells the
 *	engine
 * @addrs_changed: this host's addresses changed: @work checks those of bearers and
 *	peers
 * @sysfs_lock: guards @sysfs and @n_sysfs
 * @sysfs: list of struct gsk_dev
 * @n_sysfs: groups shown
 * @capture: recording of what the engine was given, NULL: none is made; set with
 *	@node, under @lock
 * @filter_skb: what socket filters look at, see filter.c; made and freed with @node,
 *	under @lock
 * @filter_rec: the message that is in it
 * @stats: GSK_GLUE_COUNTERS counters of the glue, see gsk_inc_stat(); set with @node
 * @filtered: messages that filters have dropped, under @lock
 * @faultlog: nodes that were lost, and why: see loss.c; NULL until a view has
 *	changed. Set under @lock
 * @dead: the namespace ends: no new engine, no new work; under @lock
 */
struct gsk_net {
	struct net *net;
	spinlock_t lock;
	struct gpe_node *node;
	struct gpe_out *out;
	u64 now;
	u64 cost;
	struct hrtimer timer;
	struct tasklet_struct tick;
	struct mutex cfg_lock;
	char cluster[GROUP_NAME_MAX + 1];
	struct gsk_bearers *bearers;
	struct gsk_reserves *reserves;
	struct gsk_quota *quota;
	struct rb_root groups;
	struct list_head changed_groups;
	struct gpe_rec *consumed;
	struct gpe_rec *consumed_tail;
	u32 n_consumed;
	u32 consumed_bytes;
	u32 last_port;
	struct xarray socks;
	u32 n_members;
	struct rb_root users;
	unsigned int limit[GSK_LIMITS];
	struct ctl_table_header *sysctl;
	bool engine_busy;
	u32 cells_needed;
	struct llist_head wake_list;
	struct work_struct work;
	struct list_head evict_list;
	struct list_head deferred;
	struct list_head declines;
	u32 n_declines;
	struct list_head orphans;
	struct delayed_work orphan_work;
	struct list_head charge_groups;
	struct delayed_work charge_work;
	u64 charge_gen;
	struct list_head xfer_conns;
	u32 n_xfer_conns;
	struct list_head unauth;
	struct delayed_work xfer_conn_work;
	u32 n_donors;
	int donors_changed;
	bool node_changed;
	u64 peers_changed;
	u64 peers_expired;
	u32 peers_gen;
	int mtu_changed;
	int addrs_changed;
	struct mutex sysfs_lock;
	struct list_head sysfs;
	u32 n_sysfs;
	struct gsk_capture *capture;
	struct sk_buff *filter_skb;
	struct gpe_rec *filter_rec;
	u64 filtered;
	u64 *stats;
	struct gsk_faultlog *faultlog;
	bool dead;
};

extern unsigned int gsk_net_id;
extern struct workqueue_struct *gsk_wq;
/* The family number in use. */
extern int gsk_family;

static inline struct gsk_net *gsk_net(const struct net *net)
{
	return net_generic(net, gsk_net_id);
}

/* NULL: the family has not been used in this namespace. */
static inline struct gsk_bearers *gsk_bearers(const struct gsk_net *gn)
{
	/* Pairs with smp_store_release() in gsk_node_start(). */
	return smp_load_acquire(&gn->bearers);
}

/*
 * Budget of one hold of gsk_net.lock, in instructions. A loop whose length a user
 * controls adds an estimate of its work to gsk_net.cost, and stops when the budget is
 * used up. See "Time under the lock" in kmod/docs/locking.rst.
 */
#define GSK_LOCK_BUDGET 500000
/* Estimates: to visit a socket or a record, and to visit an entry of a view. */
#define GSK_COST_VISIT	128
#define GSK_COST_ENTRY	16

/* The caller has just taken the lock: it gets a whole budget. */
static inline void gsk_lock_budget_reset(struct gsk_net *gn)
{
	lockdep_assert_held(&gn->lock);
	gn->cost = 0;
}

/* Process context: drops the lock for a moment, so that others can run. */
static inline void gsk_lock_yield(struct gsk_net *gn)
{
	spin_unlock_bh(&gn->lock);
	cond_resched();
	spin_lock_bh(&gn->lock);
	gsk_lock_budget_reset(gn);
}

/* Is the budget of this hold of the lock used up? */
static inline bool gsk_lock_budget_exhausted(const struct gsk_net *gn)
{
	lockdep_assert_held(&gn->lock);
	return gn->cost >= GSK_LOCK_BUDGET;
}

/* For tests, in debugfs: unless 0, the next gsk_id_next() continues from here. */
extern u32 gsk_last_id;

u32 gsk_id_next(u32 *last, u32 max);
void gsk_obj_created(enum gsk_obj obj);
void gsk_obj_destroyed(enum gsk_obj obj);
void gsk_obj_log_counts(void);
/* Starts the worker. Under @lock. */
void gsk_net_schedule_locked(struct gsk_net *gn);
void gsk_net_schedule(struct gsk_net *gn);
void gsk_net_schedule_flag(struct gsk_net *gn, int *flag);

/*
 * Items of one kind that the worker handles before it turns to its other duties. A user
 * can refill some of its lists faster than they are emptied.
 */
#define GSK_WORK_QUANTUM 32

/* Counts an event that the engine does not see: LIMIT_MEMBERS to SLOW_RESYNCED. */
static inline void gsk_inc_stat(struct gsk_net *gn, enum gpe_counter nr)
{
	lockdep_assert_held(&gn->lock);
	gn->stats[nr - GPE_CNT_LIMIT_MEMBERS]++;
}

#endif /* GSK_CORE_NET_H */
