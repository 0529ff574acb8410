/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Shared by the glue's files. They form layers: a file uses only files with a
 * lower number; files with the same number do not use each other.
 * selftests/static/layers.sh reads this list and checks it.
 *
 * 15  main                      load and unload
 * 14  net                       a network namespace: its start, worker and end
 * 13  sock                      the family: create, bind, poll, shutdown, close
 * 13  netlink sysfs             configuration and inspection
 * 12  sendmsg recvmsg sockopt   the other calls of a socket
 * 12  bearer                    addresses of this node: added and removed
 * 12  attrs                     what netlink messages say about nodes and groups
 * 11  copy                      state transfer: from the event to accept
 * 10  end                       the descriptor of such a transfer
 * 10  lists                     charges member lists to sockets that keep them
 *  9  decline                   answers for members that read no question
 *  9  member                    joining a group, leaving it, eviction
 *  9  peer                      addresses of other nodes: added, found, removed
 *  9  sock_addr charge          addresses of members; memory that is charged
 *  9  sol_socket                options that the kernel's core sets
 *  8  node                      makes the engine's node
 *  8  credit                    tells the engine of messages that were read
 *  8  orphan owner              closed sockets; how a socket's process ended
 *  8  ident                     which process a member is
 *  7  perm                      gives a group another owner or mode
 *  7  udp_receive               sockets of the bearers; datagrams from peers
 *  7  listen                    connections from members that take the state
 *  6  run                       the only caller of the engine
 *  5  transmit                  queues of datagrams to peers
 *  5  group                     delivery to the members of a group on this node
 *  5  slow                      members that hold up senders, or take no state
 *  5  defer                     work that delivery had no budget for
 *  5  record                    recordings of what the engine was given
 *  4  queue                     the records that a member has yet to read
 *  4  way                       which bearer sends to which peer
 *  3  wake spent                waking sockets; messages that were read by all
 *  3  filter                    messages that a member's BPF program drops
 *  3  lossy                     best-effort messages for which there is no room
 *  3  flush                     waits until all that was sent is stable
 *  3  ask                       questions, and answers that are waited for
 *  3  udp_send                  datagrams to a peer
 *  3  user                      what each user may do, and have
 *  2  buf spare                 payload; memory for the engine
 *  2  addr discover udp_mem     addresses; multicast groups; receive memory
 *  2  quota                     memory of each user, in all namespaces
 *  2  stranger loss             senders that are no peers; nodes that were lost
 *  1  sysctl                    limits of members and groups
 *  0  base                      counts of objects, identifiers, the workers' queue
 */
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
#include "gpe.h"

struct ctl_table_header;
struct gsk_bearers;
struct gsk_losses;
struct gsk_quota;
struct gsk_spares;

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
#define GSK_GEN_FIRST	U32_MAX

#define GSK_TALLIES (GPE_CNT_SLOW_RESYNCED + 1 - GPE_CNT_LIMIT_MEMBERS)

/* Limits that /proc/sys/net/group has. */
enum gsk_limit {
	GSK_MAX_MEMBERS,	/* gsk_net.n_members */
	GSK_MAX_USER_MEMBERS,	/* gsk_user.members */
	GSK_MAX_USER_GROUPS,	/* gsk_user.groups */
	GSK_MAX_USER_KBYTES,	/* gsk_user.kbytes */
	GSK_MAX_STATE_KBYTES,	/* gsk_group.state_room */
	GSK_MAX_STATE_IDLE_MS,	/* a copy that does not move, see end.c */
	GSK_USERNS_BEARERS,	/* 0 or 1, see gsk_bearer_add() */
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
 * @cost: work done under the present hold of @lock, see gsk_hold_over()
 * @timer: hrtimer at the engine's next deadline
 * @tick: started by @timer: tells the engine the time
 * @cfg_lock: configuration: bearers, peers, node settings; may sleep;
 *	order: @cfg_lock, then @lock
 * @cluster: cluster name, under @cfg_lock
 * @bearers: bearers, peers and their transmit queues; made with @node, freed
 *	after it. See gsk_bearers()
 * @spares: memory for the engine, see spare.c; made and freed with @node
 * @quota: of the user who has made the user namespace that owns @net, charged for
 *	the node itself; NULL if that is root. Set and dropped with @node
 * @groups: struct gsk_group by name, under @lock
 * @groups_due: groups that changed: @work shows them in sysfs and notifies;
 *	under @lock
 * @spent: messages whose credit is to be returned, linked by their tags; under
 *	@lock
 * @spent_last: the last one of them
 * @n_spent: how many there are
 * @spent_bytes: their cost
 * @ports: port number given last, under @lock
 * @socks: members by port, changed under @lock; a port may be reserved without
 * @n_members: sockets in @groups, under @lock
 * @users: struct gsk_user by user, under @lock
 * @limit: how many members and groups there may be, see sysctl.c
 * @sysctl: its files in /proc/sys
 * @more: the engine has left work to do: it gets a tick before any other event;
 *	under @lock
 * @cells_due: cells that the engine's reserve lacked when the lock was dropped
 *	last; written under @lock
 * @wakes: sockets to be woken once the lock is dropped
 * @work: does what softirqs may not do: sysfs, notifications, evictions
 * @evict: sockets that @work is to evict, and those of members that are gone
 *	and still hold senders back; under @lock
 * @deferred: sockets for which a hold of @lock had no budget left: @work catches
 *	up. Under @lock; no reference, since close takes a socket out
 * @declines: struct gsk_decline: questions that @work declines; under @lock
 * @n_declines: how many they are
 * @orphans: closed sockets that the engine has yet to let go, oldest first,
 *	under @lock
 * @orphan_work: ends their hold on the namespace
 * @recounts: groups whose member lists @lists_work has to count; under @lock
 * @lists_work: see lists.c
 * @lists_mark: number of its last count; under @lock
 * @calls: connections that wait for a program to accept them, oldest first; see
 *	listen.c. Under @lock
 * @n_calls: how many they are
 * @unproven: connections that have not shown a token yet, oldest first; only
 *	@call_work uses them
 * @call_work: accepts new ones, and closes old ones
 * @n_givers: sockets that can give the state of their group; under @lock
 * @givers_due: @n_givers was 0, or is 0 now: @work opens or closes listeners
 * @node_due: the node's state or view changed: @work notifies
 * @peers_due: mask of paths whose state changed: @work notifies
 * @peers_lost: mask of paths that were found and are lost: @work removes them
 * @peers_gen: raised under @lock when a peer goes: a path that was looked up
 *	before that may belong to another peer now
 * @mtu_due: a path has another MTU, was cut off or is back: @work tells the
 *	engine
 * @addrs_due: this host's addresses changed: @work checks those of bearers and
 *	peers
 * @sysfs_lock: guards @sysfs and @n_sysfs
 * @sysfs: list of struct gsk_dev
 * @n_sysfs: groups shown
 * @record: recording of what the engine was given, NULL: none is made; set with
 *	@node, under @lock
 * @packet: what socket filters look at, see filter.c; made and freed with @node,
 *	under @lock
 * @packet_of: the message that is in it
 * @tally: GSK_TALLIES counters of the glue, see gsk_tally(); set with @node
 * @filtered: messages that filters have dropped, under @lock
 * @losses: nodes that were lost, and why: see loss.c; NULL until a view has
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
	struct gsk_spares *spares;
	struct gsk_quota *quota;
	struct rb_root groups;
	struct list_head groups_due;
	struct gpe_rec *spent;
	struct gpe_rec *spent_last;
	u32 n_spent;
	u32 spent_bytes;
	u32 ports;
	struct xarray socks;
	u32 n_members;
	struct rb_root users;
	unsigned int limit[GSK_LIMITS];
	struct ctl_table_header *sysctl;
	bool more;
	u32 cells_due;
	struct llist_head wakes;
	struct work_struct work;
	struct list_head evict;
	struct list_head deferred;
	struct list_head declines;
	u32 n_declines;
	struct list_head orphans;
	struct delayed_work orphan_work;
	struct list_head recounts;
	struct delayed_work lists_work;
	u64 lists_mark;
	struct list_head calls;
	u32 n_calls;
	struct list_head unproven;
	struct delayed_work call_work;
	u32 n_givers;
	int givers_due;
	bool node_due;
	u64 peers_due;
	u64 peers_lost;
	u32 peers_gen;
	int mtu_due;
	int addrs_due;
	struct mutex sysfs_lock;
	struct list_head sysfs;
	u32 n_sysfs;
	struct gsk_record *record;
	struct sk_buff *packet;
	struct gpe_rec *packet_of;
	u64 filtered;
	u64 *tally;
	struct gsk_losses *losses;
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
#define GSK_HOLD_BUDGET	500000
/* Estimates: to visit a socket or a record, and to visit an entry of a view. */
#define GSK_COST_VISIT	128
#define GSK_COST_ENTRY	16

/* The caller has just taken the lock: it gets a whole budget. */
static inline void gsk_hold_begin(struct gsk_net *gn)
{
	lockdep_assert_held(&gn->lock);
	gn->cost = 0;
}

/* Process context: drops the lock for a moment, so that others can run. */
static inline void gsk_hold_break(struct gsk_net *gn)
{
	spin_unlock_bh(&gn->lock);
	cond_resched();
	spin_lock_bh(&gn->lock);
	gsk_hold_begin(gn);
}

/* Is the budget of this hold of the lock used up? */
static inline bool gsk_hold_over(const struct gsk_net *gn)
{
	lockdep_assert_held(&gn->lock);
	return gn->cost >= GSK_HOLD_BUDGET;
}

/* ---- net.c ---- */

/*
 * Items of one kind that the worker handles before it turns to its other duties. A user
 * can refill some of its lists faster than they are emptied.
 */
#define GSK_TURN 32

int gsk_net_init(void);
void gsk_net_exit(void);

/* ---- sock.c ---- */

/* Is the number in the parameter one that a family can have? */
int gsk_family_check(void);
int gsk_proto_init(void);
void gsk_proto_exit(void);
int gsk_sock_init(void);
void gsk_sock_exit(void);

/* ---- netlink.c: notifications, called from @work ---- */

void gsk_netlink_notify_node(struct gsk_net *gn);
void gsk_netlink_notify_peer(struct gsk_net *gn, u32 path);
void gsk_netlink_notify_group(struct gsk_net *gn, const char *name);
int gsk_netlink_init(void);
void gsk_netlink_exit(void);

/* ---- sysfs.c ---- */

int gsk_sysfs_init(void);
void gsk_sysfs_exit(void);
/* From @work: a group got its first local member, or lost its last. */
int gsk_sysfs_add(struct gsk_net *gn, const char *name);
void gsk_sysfs_del(struct gsk_net *gn, const char *name);
/* pernet exit, before the namespace's devices are torn down. */
void gsk_sysfs_net_exit(struct gsk_net *gn);

/* ---- bearer.c ---- */

/* Namespace exit or module unload: closes sockets, drops queues. May sleep. */
void gsk_bearer_exit(struct gsk_net *gn);

/* ---- peer.c ---- */

/* From @work: nodes that were found become peers, lost ones go. */
void gsk_peers_update(struct gsk_net *gn);

/* ---- node.c ---- */

int gsk_node_start(struct gsk_net *gn);
void gsk_node_uncharge(struct gsk_quota *quota);
/*
 * Configures the node, which exists. Under @cfg_lock, so that no setting gets
 * lost. 0, or -EINVAL: a setting is out of its range.
 */
int gsk_node_set(struct gsk_net *gn, const struct gpe_cfg *cfg);
void gsk_node_cfg(struct gsk_net *gn, struct gpe_cfg *cfg);
/*
 * Under @cfg_lock: other nodes are told the name of this host, as the calling
 * process sees it.
 */
void gsk_node_host(struct gsk_net *gn);
/* Counts an event that the engine does not see: LIMIT_MEMBERS to SLOW_RESYNCED. */
static inline void gsk_tally(struct gsk_net *gn, enum gpe_counter nr)
{
	lockdep_assert_held(&gn->lock);
	gn->tally[nr - GPE_CNT_LIMIT_MEMBERS]++;
}

/* All counters, GPE_CNT_N of them; zero without a node. */
void gsk_node_counters(struct gsk_net *gn, u64 *val);
/* The number that identifies a cluster on the wire. */
u64 gsk_cluster_hash(const char *name);

/* ---- credit.c ---- */

/* From @work: credit that no reader has returned. */
void gsk_credit_collect(struct gsk_net *gn);

/* ---- defer.c ---- */

void gsk_deferred_run(struct gsk_net *gn);

/* ---- orphan.c ---- */

void gsk_orphan_init(struct gsk_net *gn);

/* ---- listen.c ---- */

void gsk_calls_init(struct gsk_net *gn);
/* The listeners are closed: closes the connections that still wait. */
void gsk_calls_exit(struct gsk_net *gn);
/*
 * Opens and closes listeners, as bearers and members need them. Under @cfg_lock.
 */
void gsk_listen_sync(struct gsk_net *gn);

/* ---- run.c ---- */

/**
 * gsk_run() - give the engine an event and do the actions that it returns
 * @gn: the node; does nothing if it has no engine yet
 * @ev: the event; its result fields are valid on return
 *
 * Any context but hard interrupts, without @lock. If the engine has more to do
 * it goes on for a bounded time and leaves the rest to @work. Then sockets are
 * woken and datagrams sent, with no lock held.
 */
void gsk_run(struct gsk_net *gn, struct gpe_event *ev);

/**
 * gsk_run_task() - the same for callers that may sleep: they wait for memory
 * @gn: the node
 * @ev: the event
 *
 * Context: process; the engine is not freed meanwhile, since the caller has a
 * socket, or is its namespace's worker, configuration or exit.
 *
 * Return: true if the engine has more to do.
 */
bool gsk_run_task(struct gsk_net *gn, struct gpe_event *ev);

/* From @work: goes on until the engine has nothing more to do, as a rule. */
void gsk_run_rest(struct gsk_net *gn);

/**
 * struct gsk_rx - how far the packets of one UDP socket have been handled
 * @off: bytes of the present packet
 * @cost: sum of gsk_net.cost over the last packets
 * @congested: the socket has a backlog: best-effort datagrams are dropped
 */
struct gsk_rx {
	u32 off;
	u64 cost;
	bool congested;
};

/*
 * Gives the engine a packet that a bearer has received: datagrams of @seg
 * bytes; the last one may be shorter. @path: of the peer, GPE_PATHS_MAX: it is
 * from none. @gen: peers_gen, read before the path was looked up: the packet is
 * dropped if a peer has gone since. The caller keeps its reference to @skb.
 * Begins at @rx->off, and stops early when the budget of the hold is used up.
 * Softirq context. Returns true if the sender is no peer, but a node of this
 * cluster.
 */
bool gsk_run_rx(struct gsk_net *gn, u32 path, u32 gen, struct sk_buff *skb,
		u32 seg, struct gsk_rx *rx);

void gsk_run_timer_init(struct gsk_net *gn);
/* Stops the timer and waits for it. gn->dead is set. Sleeps. */
void gsk_run_timer_exit(struct gsk_net *gn);

/* ---- transmit.c ---- */

/*
 * Makes the slots of bearers and peers, with their transmit queues; NULL
 * without memory. gsk_udp_init() has to be called next.
 */
struct gsk_bearers *gsk_bearers_new(struct gsk_net *gn);
/*
 * Frees them, if @b is not NULL. After they have been in use this comes a grace
 * period after gsk_bearer_exit(), and after gsk_udp_exit(), since receiving may
 * send.
 */
void gsk_bearers_free(struct gsk_bearers *b);
/*
 * Under @lock: copies the datagram into the queues of its peers. Never waits. A
 * full queue drops and counts it, and the protocol repairs that.
 */
void gsk_tx_queue(struct gsk_net *gn, const struct gpe_act_send *send);
/* A node is heard at this peer now, or not any more. */
void gsk_peer_heard(struct gsk_net *gn, u32 path, bool up);
/* From now on larger datagrams than @mtu are sent to this peer in fragments. */
void gsk_peer_narrow(struct gsk_net *gn, u32 path, u32 mtu);
/*
 * From the timer's softirq: heartbeats may be sent, even if others have used up
 * the share of softirqs on this processor.
 */
void gsk_tx_beats(struct gsk_net *gn);
/* Without @lock: sends the queued packets, one CPU at a time for each peer. */
void gsk_tx_flush(struct gsk_net *gn);

/* ---- group.c: called by run.c under @lock for each action ---- */

void gsk_group_deliver(struct gsk_net *gn, void *host, struct gpe_rec *rec);
void gsk_group_deliver_one(struct gsk_net *gn, void *host, void *cookie,
			   struct gpe_rec *rec);
void gsk_slow_agreed(struct gsk_net *gn, void *host);
void gsk_group_perm(struct gsk_net *gn, void *host);
void gsk_group_gone(struct gsk_net *gn, void *cookie, int error,
		    u16 why);

/* ---- record.c ---- */

struct gpe_record_made;
struct gsk_record;

void gsk_record_init(void);
void gsk_record_exit(void);
struct gsk_record *gsk_record_begin(const struct gsk_net *gn,
				    const struct gpe_record_made *made);
void gsk_record_show(struct gsk_net *gn);
void gsk_record_end(struct gsk_record *rec);
void gsk_record_event(struct gsk_net *gn, u64 now, const struct gpe_event *ev);
void gsk_record_result(struct gsk_net *gn, const struct gpe_event *ev);

/* ---- wake.c ---- */

/* GPE_ACT_WAKE, under @lock. */
void gsk_group_wake(struct gsk_net *gn, void *host);
/* Once the lock is dropped: wakes the sockets that were marked under it. */
void gsk_wake_flush(struct gsk_net *gn);

/* ---- spent.c ---- */

/* Most records that are handled under one hold of the lock. */
#define GSK_BATCH 64

u32 gsk_spent_take(struct gsk_net *gn, struct list_head *read,
		   struct gpe_rec **kept);
void gsk_spent_drop(struct gsk_net *gn);

/* ---- spare.c ---- */

struct gsk_spares *gsk_spare_new(struct gsk_net *gn);
void gsk_spare_free(struct gsk_spares *s);
void gsk_spare_tenant(struct gsk_net *gn);
void gsk_spare_enter(struct gsk_net *gn);
void gsk_spare_exit(void);

/* ---- filter.c ---- */

struct sk_buff *gsk_filter_packet(void);

/* ---- addr.c ---- */

int gsk_addr_init(void);
void gsk_addr_exit(void);

/* ---- loss.c ---- */

/*
 * From @work: the node has changed, if @node is set, and so have the peers of
 * the mask @paths. Notes which nodes were suspected or lost, and tells the
 * kernel's log.
 */
void gsk_loss_look(struct gsk_net *gn, bool node, u64 paths);
/* From @work: a group has a new view. Notes which members were evicted. */
void gsk_loss_group(struct gsk_net *gn, const char *name);
/*
 * Adds the attributes of entry @i to a message. Returns 1 for an empty entry,
 * -ENOENT after the last one, -EMSGSIZE if there is no room.
 */
int gsk_loss_put(struct sk_buff *skb, struct gsk_net *gn, u32 i);
/* At the end of the namespace, after @work. */
void gsk_loss_free(struct gsk_net *gn);

/* ---- stranger.c ---- */

/* The same for senders that are no peers. */
int gsk_stranger_put(struct sk_buff *skb, struct gsk_net *gn, u32 i);

/* ---- quota.c ---- */

struct gsk_quota *gsk_quota_get(const struct user_namespace *ns, kuid_t uid);
void gsk_quota_put(struct gsk_quota *quota);
int gsk_quota_charge(struct gsk_quota *quota, long kbytes);

/* ---- sysctl.c ---- */

int gsk_sysctl_init(struct gsk_net *gn);
void gsk_sysctl_exit(struct gsk_net *gn);
unsigned int gsk_limit(const struct gsk_net *gn, enum gsk_limit which);

/* ---- base.c ---- */

/* For tests, in debugfs: unless 0, the next gsk_id_next() continues from here. */
extern u32 gsk_last_id;

u32 gsk_id_next(u32 *last, u32 max);
void gsk_count_created(enum gsk_obj obj);
void gsk_count_destroyed(enum gsk_obj obj);
void gsk_count_log(void);
/* Starts the worker. Under @lock. */
void gsk_net_work_due(struct gsk_net *gn);
void gsk_net_work_again(struct gsk_net *gn);
void gsk_net_flag_due(struct gsk_net *gn, int *flag);

#endif /* GSK_CORE_NET_H */
