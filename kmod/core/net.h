/* SPDX-License-Identifier: GPL-2.0 */
/* The state of a node, one per network namespace. */
#ifndef GSK_CORE_NET_H
#define GSK_CORE_NET_H

#include <linux/hrtimer.h>
#include <linux/llist.h>
#include <linux/mutex.h>
#include <linux/rbtree.h>
#include <linux/skbuff.h>
#include <linux/spinlock.h>
#include <linux/workqueue.h>
#include <linux/xarray.h>
#include <net/net_namespace.h>
#include <net/netns/generic.h>
#include <net/sock.h>
#include <linux/group.h>
#include "compat/bh_work.h"
#include "core/fallback.h"
#include "core/rules.h"
#include "gpe_info.h"
#include "gpe_step.h"
#include "gpe_view_diff.h"

struct ctl_table_header;
struct gsk_bearers;
struct gsk_container;
struct gsk_group;
struct gsk_quota;
struct gsk_reserves;
struct gsk_sock;

/* Object types whose allocations and frees are counted, and logged at unload. */
enum gsk_obj {
	GSK_OBJ_NODE,
	GSK_OBJ_GROUP,
	GSK_OBJ_SOCK,
	GSK_OBJ_BUF,
	GSK_OBJ_N
};

/* Initial value of generation counters: they wrap early, to expose bugs. */
#define GSK_GEN_INITIAL U32_MAX

/* The sysctls in /proc/sys/net/group, and what they limit. */
enum gsk_limit {
	GSK_MAX_MEMBERS, /* gsk_net.n_members */
	GSK_MAX_USER_MEMBERS, /* gsk_quota.members */
	GSK_MAX_USER_GROUPS, /* gsk_quota.groups */
	GSK_MAX_USER_KBYTES, /* gsk_quota.kbytes */
	GSK_MAX_STATE_KBYTES, /* gsk_group.xfer_limit */
	GSK_MAX_STATE_IDLE_MS, /* time for which a state transfer may stall */
	GSK_MAX_AUTOTUNE_KBYTES, /* see member/autotune.c */
	GSK_USERNS_BEARERS, /* allow bearers in user namespaces: 0 or 1 */
	GSK_USERNS_SOCKETS, /* allow sockets and nodes there: 0 or 1 */
	GSK_LIMITS
};

/*
 * The parts of struct gsk_net. Each belongs to the file that its comment names,
 * and is defined here because that file is in a higher layer. Fields are under
 * gsk_net.lock unless stated otherwise.
 */

/* node/run.c: execution of the engine. */
struct gsk_net_run {
	struct gpe_out *out; /* actions output by the engine */
	struct hrtimer timer; /* the engine's next deadline; schedules @tick */
	struct gsk_bh_work tick; /* runs the engine, in softirq context */
	struct gsk_fallback fallback; /* for the worker, while @busy */
	u32 cells_needed; /* blocks that the engine's pool last lacked */
	pid_t sender; /* the task that sent last; a hint, without the lock */
	u32 sender_sleeps; /* its voluntary context switches by then; likewise */
	u32 sender_preemptions; /* its other ones before that message; likewise */
	bool busy; /* the engine has work left, and needs another tick */
	/* Room for the targets of the GROUP_QUERIES_MAX queries of an anycast's sender. */
	struct gpe_addr *outstanding;
};

/*
 * member/consumed.c: read messages whose flow-control credit is not back yet.
 */
struct gsk_net_consumed {
	struct gpe_rec *head; /* linked by gsk_rec_cb.next */
	struct gpe_rec *tail;
	u32 n;
	u32 bytes; /* total flow-control cost of the listed messages */
};

/* member/signal.c: sockets whose GROUP_SUSPEND_SIGNAL @work has to send. */
struct gsk_net_signals {
	struct list_head pending;
	struct gsk_bh_work work;
};

/* member/view_charge.c: groups whose memory charges @work has to recompute. */
struct gsk_net_charge {
	struct list_head groups;
	struct delayed_work work;
	u64 gen; /* marks the views already counted for a payer; @work only */
};

#define GSK_LEFT_MAX 32

/* A member that has left in the view @vid, at boot time @at. */
struct gsk_left {
	struct gpe_addr addr;
	struct gpe_vid vid;
	struct gpe_perm perm;
	u64 at;
	u32 pid;
	u16 reason;
	char label[GROUP_LABEL_MAX + 1];
	char host[GPE_HOST_MAX + 1];
	char group[GROUP_NAME_MAX + 1];
};

/* member/group.c: a ring of the last members that have left local groups. */
struct gsk_net_left {
	u64 n; /* entries ever added */
	u64 notified; /* those of them that the worker has seen */
	struct gsk_left entry[GSK_LEFT_MAX];
};

/* admin/sysfs.c: the directories in sysfs. From @node on, only @work writes; no lock. */
struct gsk_net_sysfs {
	struct delayed_work work;
	struct list_head changed_groups; /* by gsk_group.sysfs_node */
	int node_changed; /* cleared by xchg() */
	struct device *node; /* NULL until the worker has added it */
	struct list_head node_files; /* struct gsk_node_file */
	struct list_head host_dirs; /* struct gsk_host_dir, by index */
	bool node_files_valid; /* the last update of both has succeeded */
	struct rb_root groups; /* struct gsk_dev, by name */
	u64 next_number; /* of a group's directory */
};

/* pernet.c: changes that gsk_net.admin_work has yet to process or announce. */
struct gsk_net_changed {
	struct list_head groups; /* groups with a new view, owner or mode */
	int peers; /* see gsk_peers_update(); cleared by xchg() */
	int addrs; /* addresses or devices changed; cleared by xchg() */
	bool node; /* the node's state, view or record changed */
};

/**
 * struct gsk_net - a node: the state of one network namespace
 * @net: the namespace; not referenced, as pernet exit runs before it is freed
 * @lock: the node lock: serialises the engine, groups, delivery logs and
 *	receive queues. Taken with softirqs off; see kmod/docs/locking.rst
 * @node: the engine; NULL until the first netlink request for the node
 * @now: time of the current step of the engine, CLOCK_BOOTTIME in ns
 * @cost: work done in the current critical section, see GSK_LOCK_BUDGET
 * @cfg_lock: protects bearers, peers and node settings; taken before @lock, by
 *	gsk_cfg_lock(). Unprivileged readers use gsk_cfg_wait_stable() instead
 * @cfg_changing: the holder of @cfg_lock may be changing what that lock protects
 * @cfg_wait: readers that wait for the end of @cfg_changing
 * @cluster: name of the cluster; under @cfg_lock
 * @dscp: DSCP of the normal traffic class; written under @cfg_lock, read without it
 * @bulk_dscp: likewise, of the bulk class
 * @configured: the node has been given a setting, a bearer or a peer, so sockets may
 *	join groups. Set under both @cfg_lock and @lock, and never cleared
 * @has_refused: a socket was refused for lack of @configured, which is logged only once
 * @bearers: bearers, peers and transmit queues; allocated with @node and freed
 *	after it. See gsk_bearers()
 * @reserves: memory reserved for the engine; allocated and freed with @node
 * @quota: the per-user memory quota that @node is charged to: that of the
 *	creator of @net's user namespace, or NULL if that is root
 * @extra_peers: slots for peers that are charged to @quota singly; under @cfg_lock
 * @rules: the access rules; written under both @cfg_lock and @lock
 * @attachment: set if the namespace uses another's node. This field and the next
 *	two are under gsk_containers_lock; this one is set under @lock, too
 * @containers: struct gsk_container: the namespaces that use this node
 * @n_containers: their number
 * @groups: struct gsk_group by name
 * @taps: the bound struct gsk_tap
 * @socks: members by port; a port may be reserved without @lock
 * @open: the sockets that have a file, for sock_diag; under its own lock
 * @last_port: the port that was allocated last
 * @n_members: number of sockets in @groups
 * @limit: values of the sysctls; read with gsk_limit()
 * @peers_gen: incremented when a peer is removed, since a path that was looked
 *	up earlier may then belong to another peer
 * @sysctl: the files in /proc/sys/net/group
 * @wake_list: sockets to be woken once @lock is dropped; lock-free
 * @wake_backlog: those that a flush has left to @wake_work; lock-free
 * @wake_work: wakes them
 * @wake_pause_end: until this time of CLOCK_BOOTTIME, received packets cause no flush
 * @work: does what cannot be done in softirq context, or exceeds its budget
 * @admin_work: queued by @work for notifications, and for all that needs @cfg_lock
 * @evict_list: sockets that @work has to evict, or whose unread messages it has
 *	to discard or to stop counting in flow control
 * @seeks: sockets whose gsk_queue_seek() @work has to finish; holds no
 *	reference, since close removes the socket
 * @declines: sockets for which @work has negative RPC replies to send
 * @dead: the namespace is exiting: the engine takes no step, no work is queued
 * @stats: GPE_CNT_N counters that add to those of the engine; set with @node
 * @left: members that have left; set with @node
 * @run: execution of the engine
 * @signals: signals to be sent
 * @consumed: flow-control credit to be returned to senders
 * @charge: pending recomputation of memory charges
 * @sysfs: sysfs directories
 * @changed: input for @admin_work
 *
 * Fields that change are under @lock unless stated otherwise. Every namespace
 * has this structure, even if it never uses AF_GROUP: keep it within 1 KiB.
 */
struct gsk_net {
	struct net *net;
	spinlock_t lock;
	struct gpe_node *node;
	u64 now;
	u64 cost;
	struct mutex cfg_lock;
	struct wait_queue_head cfg_wait;
	char cluster[GROUP_NAME_MAX + 1];
	u8 dscp;
	u8 bulk_dscp;
	bool cfg_changing;
	bool configured;
	bool has_refused;
	struct gsk_bearers *bearers;
	struct gsk_reserves *reserves;
	struct gsk_quota *quota;
	u32 extra_peers;
	struct gsk_rules rules;
	struct gsk_container *attachment;
	struct list_head containers;
	u32 n_containers;
	struct rb_root groups;
	struct list_head taps;
	struct xarray socks;
	struct xarray open;
	u32 last_port;
	u32 n_members;
	unsigned int limit[GSK_LIMITS];
	u32 peers_gen;
	struct ctl_table_header *sysctl;
	struct llist_head wake_list;
	struct llist_head wake_backlog;
	struct work_struct wake_work;
	atomic64_t wake_pause_end;
	struct work_struct work;
	struct work_struct admin_work;
	struct list_head evict_list;
	struct list_head seeks;
	struct list_head declines;
	bool dead;
	atomic64_t *stats;
	struct gsk_net_left *left;
	struct gsk_net_run run;
	struct gsk_net_signals signals;
	struct gsk_net_consumed consumed;
	struct gsk_net_charge charge;
	struct gsk_net_sysfs sysfs;
	struct gsk_net_changed changed;
};

extern unsigned int gsk_net_id;
extern struct workqueue_struct *gsk_wq;
/* The address family number; a module parameter. */
extern int gsk_family;
extern int gsk_sol_group;

static inline struct gsk_net *gsk_net(const struct net *net)
{
	return net_generic(net, gsk_net_id);
}

/* Return the transport state, or NULL if the namespace has no node yet. */
static inline struct gsk_bearers *gsk_bearers(const struct gsk_net *gn)
{
	/* Pairs with smp_store_release() in gsk_node_new(). */
	return smp_load_acquire(&gn->bearers);
}

/*
 * Work budget for one critical section of gsk_net.lock, in instructions. A loop
 * whose length a user controls adds an estimate of its work to gsk_net.cost,
 * and stops when the budget is exhausted. See "Lock hold time" in
 * kmod/docs/locking.rst.
 */
#define GSK_LOCK_BUDGET 500000
/* Estimated instructions to visit a socket or record, and a view entry. */
#define GSK_COST_VISIT 128
#define GSK_COST_ENTRY 16

/* Reset the work counted towards GSK_LOCK_BUDGET, just after locking. */
static inline void gsk_lock_budget_reset(struct gsk_net *gn)
{
	lockdep_assert_held(&gn->lock);
	gn->cost = 0;
}

/* Drop the lock, reschedule, and retake it with a new budget. */
static inline void gsk_lock_yield(struct gsk_net *gn)
{
	spin_unlock_bh(&gn->lock);
	cond_resched();
	spin_lock_bh(&gn->lock);
	gsk_lock_budget_reset(gn);
}

static inline bool gsk_lock_budget_exhausted(const struct gsk_net *gn)
{
	lockdep_assert_held(&gn->lock);
	return gn->cost >= GSK_LOCK_BUDGET;
}

/* Test hook in debugfs: if not 0, the next gsk_id_next() continues from here. */
extern u32 gsk_last_id;

u32 gsk_id_next(u32 *last, u32 max);
DECLARE_PER_CPU(u64, gsk_created[GSK_OBJ_N]);
DECLARE_PER_CPU(u64, gsk_destroyed[GSK_OBJ_N]);
#define gsk_obj_created(obj) this_cpu_inc(gsk_created[obj])
#define gsk_obj_destroyed(obj) this_cpu_inc(gsk_destroyed[obj])
void gsk_obj_log_counts(void);
void gsk_net_schedule_locked(struct gsk_net *gn);
void gsk_net_schedule(struct gsk_net *gn);
void gsk_net_schedule_flag(struct gsk_net *gn, int *flag);
void gsk_cfg_lock(struct gsk_net *gn);
int gsk_cfg_lock_killable(struct gsk_net *gn);
void gsk_cfg_unlock(struct gsk_net *gn);
int gsk_cfg_wait_stable(struct gsk_net *gn);

/*
 * Maximum number of items of one kind that the worker handles before it turns
 * to its other duties, since a user can refill some lists faster than they
 * drain.
 */
#define GSK_WORK_QUANTUM 32

/* Count an event that the engine does not see. Needs a node, but no lock. */
static inline void gsk_inc_stat(struct gsk_net *gn, enum gpe_counter nr)
{
	atomic64_inc(&gn->stats[nr]);
}

/*
 * Initialise a socket of any type. The family runs no socket filters, so the
 * absent filter is locked, and attaching one fails with EPERM. Unlike a check in
 * setsockopt(), that also works where the core does not consult the family.
 */
static inline void gsk_sock_init_data(struct socket *sock, struct sock *sk)
{
	sock_init_data(sock, sk);
	sock_set_flag(sk, SOCK_FILTER_LOCKED);
}

#endif /* GSK_CORE_NET_H */
