/* SPDX-License-Identifier: GPL-2.0 */
/* A group on this node, and the sockets in it. */
#ifndef GSK_MEMBER_SOCK_H
#define GSK_MEMBER_SOCK_H

#include <linux/refcount.h>
#include <linux/sched/signal.h>
#include <linux/slab.h>
#include <net/sock.h>
#include "core/net.h"
#include "core/buf.h"

/*
 * Most bytes of member lists that a member may leave unread: enough for a
 * thousand members that join one by one.
 */
#define GSK_VIEW_BYTES_MAX (32 << 20)

/* Most returns of a member to its group before it has read of the first one. */
#define GSK_REJOINS_MAX 8

/*
 * Added to the cost of an own message in GROUP_OWN_MAX, so that it counts as
 * much as the kernel keeps for it.
 */
#define GSK_OWN_OVERHEAD 256

/*
 * If no program has read from a socket for this time, a send that waits for
 * readers is refused, see gsk_send_deadlocked().
 */
#define GSK_DEADLOCK_TIME (GROUP_DEADLOCK_MS * HZ / 1000)

/* Reasons to wake a socket. */
#define GSK_WAKE_READ	1	/* there is something to read */
#define GSK_WAKE_WRITE	2	/* a refused message may be sent */
#define GSK_WAKE_STATE	4	/* it has left: wakes HUP, too */

/**
 * struct gsk_group - a group's log on this node
 * @node: in gn->groups
 * @members: struct gsk_sock by @in_grp: bound to it, until closed and gone
 * @log: delivered records that some member has yet to pass, oldest first, each
 *	with a struct gsk_rec_cb
 * @next_pos: position of the next record, from 1
 * @log_cost: cost of the records that its sockets keep, each counted once
 * @n_blocked: senders that wait for local members only
 * @in_sysfs: it is in sysfs, or its namespace ends
 * @changed_node: in gn->groups_due: a view came since the worker last looked
 * @detached: sockets that were attached and are not, by @in_detached; the last one
 *	first
 * @view_bytes: memory of the member lists of all views so far that members are told of
 * @charge_node: in gn->recounts: its sockets may keep other member lists than they are
 *	charged for
 * @last_superseded: position of the last view that was marked as replaced
 * @view_gen: counts views, see gsk_group_view()
 * @n_queries: questions to all of its local members that are not over yet
 * @slow_timeout: how long a member may hold up senders, in jiffies; 0: without limit
 * @resync: after that it loses its queue, and is given the state again
 * @state_bytes: the property of that name
 * @xfer_limit: least limit of its local members, while one of them takes or gives the
 *	state; else 0. Readers look at it without the lock
 * @xfer_limit_max: highest @xfer_limit so far. Senders may still have credit for it, so no
 *	member is evicted for less
 * @xfer_checked: jiffies when it was checked last whether one does
 * @name: of the group
 *
 * All under gn->lock. A group is made by the first bind. It is freed when the
 * last of its sockets is closed and the engine has let go of that: at once, or
 * by the worker if the group is in sysfs or about to be. The engine does not
 * use it after GPE_ACT_GONE of its last member.
 */
struct gsk_group {
	struct rb_node node;
	struct list_head members;
	struct list_head log;
	u64 next_pos;
	u64 log_cost;
	u32 n_blocked;
	bool in_sysfs;
	struct list_head changed_node;
	struct list_head detached;
	u64 view_bytes;
	struct list_head charge_node;
	u64 last_superseded;
	u64 view_gen;
	u32 n_queries;
	unsigned long slow_timeout;
	bool resync;
	u32 state_bytes;
	u32 xfer_limit;
	u32 xfer_limit_max;
	unsigned long xfer_checked;
	char name[GROUP_NAME_MAX + 1];
};

/**
 * struct gsk_rec_cb - the glue's notes about a record, in its host_u64
 * @pos: position in the group's log; of a message to one member: that of the
 *	record that it stands before
 * @refs: members that have yet to pass it, and readers that copy it just now
 * @credit_refs: how many of these members hold its sender back: those that are in
 *	the group and have not sent it themselves
 * @local_port: port of the member of this node that sent it, 0: another node has sent
 *	it
 * @cost: as credit counts it
 * @no_loopback: the member @local_port did not read its own messages when this one came
 * @in_filter_skb: its beginning was copied for filters to look at, see filter.c
 * @superseded: a view that the next view has followed directly; see gsk_queue_coalesce_view()
 * @next: in gn->spent, once there is no holder
 * @tstamp: when it was delivered, of CLOCK_BOOTTIME in ns
 */
struct gsk_rec_cb {
	u64 pos;
	u32 refs;
	u32 credit_refs;
	u32 local_port;
	u32 cost : 29;
	u32 no_loopback : 1;
	u32 in_filter_skb : 1;
	u32 superseded : 1;
	struct gpe_rec *next;
	u64 tstamp;
};

static_assert(sizeof(struct gsk_rec_cb) <=
	      sizeof_field(struct gpe_rec, host_u64));

static inline struct gsk_rec_cb *gsk_rec_cb(const struct gpe_rec *rec)
{
	return (struct gsk_rec_cb *)rec->host_u64;
}

static inline u64 gsk_rec_pos(const struct gpe_rec *rec)
{
	return gsk_rec_cb(rec)->pos;
}

static inline const struct gpe_xfer_rec *gsk_rec_xfer(const struct gpe_rec *rec)
{
	return container_of(rec, const struct gpe_xfer_rec, rec);
}

static inline struct gpe_nodes *gsk_rec_nodes(const struct gpe_rec *rec)
{
	if (rec->type == GPE_REC_VIEW)
		return container_of(rec, struct gpe_view_rec, rec)->nodes;
	return container_of(rec, struct gpe_nodes_rec, rec)->nodes;
}

static inline u32 gsk_nodes_partition(const struct gpe_nodes *nodes)
{
	return nodes->minority_of ? GROUP_PARTITION_MINORITY :
				    GROUP_PARTITION_MAJORITY;
}

static inline struct group_node gsk_nodes_entry(const struct gpe_nodes *nodes,
						u32 i)
{
	return (struct group_node){ .node = nodes->node[i].id,
				    .votes = nodes->node[i].votes,
				    .inc = nodes->node[i].inc };
}

static inline struct gpe_view *gsk_rec_view(const struct gpe_rec *rec)
{
	return container_of(rec, const struct gpe_view_rec, rec)->view;
}

/*
 * Memory of a message that this node has sent: its record, and its payload in one
 * allocation or in whole pages.
 */
static inline u32 gsk_rec_own_truesize(const struct gpe_rec *rec)
{
	u32 len = gsk_rec_cb(rec)->cost - GPE_RECORD_COST;

	return roundup_pow_of_two(GPE_CELL_SIZE) + gsk_buf_truesize(len);
}

/*
 * Most memory of records that have this cost in flow control. A record takes a cell,
 * twice GPE_RECORD_COST, and the allocator rounds its payload up to a power of two.
 */
static inline u64 gsk_cost_truesize(u64 cost)
{
	return 2 * cost + cost / 4;
}

/* Memory of a view's member list. The largest ones are not rounded up. */
static inline u32 gsk_view_truesize(const struct gpe_view *view)
{
	size_t size = struct_size(view, m, gpe_view_len(view));

	return size > KMALLOC_MAX_SIZE ? size : kmalloc_size_roundup(size);
}

/* Estimate of the work to free a record's payload, see gsk_lock_budget_exhausted(). */
static inline u32 gsk_rec_free_cost(const struct gpe_rec *rec)
{
	return gsk_rec_cb(rec)->cost / 4;
}

/* Under gn->lock: drops a reference to a view. To free it costs a visit of each entry. */
static inline void gsk_view_put(struct gsk_net *gn, struct gpe_view *view)
{
	if (refcount_read(&view->refs) == 1)
		gn->cost += gpe_view_len(view) * GSK_COST_ENTRY;
	gpe_view_put(view);
}

/* Is it a view in which only clients have come or gone? */
static inline bool gsk_rec_clients_only(const struct gpe_rec *rec)
{
	return rec->type == GPE_REC_VIEW &&
	       container_of(rec, const struct gpe_view_rec, rec)->clients_only;
}

/*
 * Parts of the log that a member can note in which it has dropped best-effort
 * messages. Between two of them are unread messages that fill half of its queue.
 */
#define GSK_DGRAM_RANGES 8

struct gsk_dgram_range {
	u64 from;	/* position of the first message dropped */
	u64 to;		/* position behind the last one */
};

/**
 * struct gsk_rejoin - a member is in its group again
 * @from: position of the first record that is not for it, since its node was
 *	out of the cluster
 * @to: position of the view in which it is back. Equal to @from: it has missed
 *	none
 * @resumed: a resumed event is to be read before that view
 */
struct gsk_rejoin {
	u64 from;
	u64 to;
	bool resumed;
};

/**
 * struct gsk_view_charge_change - a change of gsk_sock.excess_charged
 * @link: in the worker's list, with a reference to the socket
 * @bytes: the new charge
 */
struct gsk_view_charge_change {
	struct list_head link;
	u32 bytes;
};

/* How far a member is with the last copy that it was to take. */
enum gsk_xfer_rx_state {
	GSK_XFER_RX_NONE, /* there is none, or it has failed */
	GSK_XFER_RX_OFFERED, /* the program has yet to accept it */
	GSK_XFER_RX_ACTIVE,
	GSK_XFER_RX_DONE,
};

/* A program has this time to read that it is to take the state, and to accept it. */
#define GSK_XFER_ACCEPT_TIMEOUT (2 * GROUP_XFER_ACCEPT_MS * HZ / 1000)

/**
 * struct gsk_user - a user with members in this namespace
 * @node: in gn->users
 * @uid: the user
 * @members: sockets that count for it
 * @groups: groups that do
 * @n_declines: sum of gsk_sock.n_declines of these sockets
 * @kbytes: memory that these sockets are charged for
 *
 * All under gn->lock. Freed with its last member.
 */
struct gsk_user {
	struct rb_node node;
	kuid_t uid;
	u32 members;
	u32 groups;
	u32 n_declines;
	u64 kbytes;
};

/**
 * struct gsk_sock - a socket, and the member or client that it is
 * @sk: first; its lock guards @bound, @props, @xfer_charged and changes of @limit
 * @gn: the node
 * @acct: memory of messages sent and not stable
 * @rd_lock: one reader at a time; taken before gn->lock
 * @order: GROUP_ORDER_* of messages that do not say otherwise
 * @events: mask of GROUP_EV_* to be read; under gn->lock
 * @loopback: reads its own messages; under gn->lock
 * @info: adds GROUP_CMSG_INFO
 * @passcred: adds SCM_CREDENTIALS
 * @bound: set once, with release; a bound socket has @grp until it is closed
 * @client: it is a client, made by connect; set before @bound
 * @props: asked for in bind
 * @xfer_flags: mask of GPE_QUOTA_*, asked for in bind
 * @saved_pos: the state that its program has kept
 * @label: of the member; set before bind
 * @uid: effective user of the process that has called bind
 * @gid: its group
 * @memcg_sk: through which the memory cgroup is charged, see charge.c
 * @charge_lock: guards @memcg_sk and changes of the three charges below
 * @charged: bytes charged for @limit; changes under the lock of @sk, too
 * @own_charged: bytes charged for @own_truesize, and for messages that are not stable
 * @excess_charged: bytes charged for what the queue takes beyond @charged
 * @xfer_charged: bytes of @charged for gsk_group.xfer_limit only
 * @user_kbytes: KiB that count for @user and @quota; under gn->lock
 * @privileged: the limits of @user do not apply to it; set in bind
 * @quota: of its user in all namespaces, NULL: none applies; set in bind
 * @sndbuf_needed: bytes of a send that the send buffer had no room for, 0: none
 * @task: process that used it last, with a reference; see owner.c. Written
 *	under gn->lock
 * @sent: messages sent
 *
 * Under gn->lock:
 * @user: that it counts for; NULL without @grp
 * @grp: from bind until the socket is closed and the engine let go
 * @group_node: in @grp->members
 * @evict_node: in gn->evict, with a reference to @sk, until it is closed at most
 * @deferred_node: in gn->deferred, until it is closed at most
 * @orphan_node: in gn->orphans, with a reference to the namespace: closed, and the
 *	engine has yet to let go
 * @orphan_expires: jiffies of when it stops to hold the namespace
 * @wake_node: in gn->wakes, with a reference to @sk
 * @wake: GSK_WAKE_*; with the first bit the socket is put into gn->wakes
 * @local: the engine's handle, NULL before bind and after GPE_ACT_GONE
 * @port: its number on this node
 * @cursor: next record of the log to read, NULL: none. Records that the socket
 *	does not want are passed over at once, see @skipping
 * @parked: @cursor is not a record of its queue: the search for the next one was
 *	interrupted there. The socket counts as a reader of that record
 * @reading: record that a reader is copying, without the lock
 * @reading_unicast: @reading is one of @unicast
 * @attached: new records of the log are for it
 * @joined: has had its first view
 * @suspended: the group is suspended: between those two events
 * @closed: no descriptor is left
 * @leaving: shut down or closed
 * @gone: the engine has let go of it
 * @evicted_pending: the last record, GROUP_EV_EVICTED, is to be read
 * @overrun: is being evicted, since it has too much unread
 * @error: negative errno that later calls get
 * @reason: reason why it is gone, see GPE_REASON()
 * @n_rejoins: how many of @rejoin there are, in the order of the log
 * @rejoin: views in which it came back to the group, and which it has not passed
 * @self: its address in the last view that lists it
 * @end_pos: not attached: records from here on are not for it
 * @release_mark: of a member that is gone: from this record of the log on it still
 *	holds senders back, until the worker gets there. A mark, see gsk_mark_set()
 * @release_unicast: the same for @unicast
 * @skipping: unwanted records at the cursor are being passed over: nothing can
 *	be read until that is done
 * @unicast: messages to it alone, by rec.link
 * @view: the view that it has passed last
 * @view_read: the view whose event it has read last, NULL: none; readers may look at
 *	it under @rd_lock alone
 * @view_read_prev: the view whose event it has read before @view_read, if others came in
 *	between; else NULL, since @view_read lists all who have left since
 * @nodes: the node view at this place of its queue, NULL: it has had no view
 * @rejoined: since @view_read its node was out of the cluster, and the member has passed
 *	the view in which it came back
 * @n_gaps: how many of @gaps there are
 * @gaps: positions where messages are missing that were sent while it was away;
 *	the message that it reads next behind such a position is marked
 * @after_gap: the message that is being read is the first behind such a position
 * @queued: records for it that it has not passed
 * @queued_bytes: cost of those that it has not sent itself
 * @n_credited: messages among those that hold up their senders
 * @n_own: messages that it has sent itself, and not read
 * @own_bytes: how much they count in GROUP_OWN_MAX
 * @own_truesize: bytes of memory that they take, and the socket's open questions
 * @own_full: a send was refused because of that
 * @last_read: jiffies_64 when it was read last, or when its queue stopped being
 *	empty; that may be months ago
 * @deadlocked: a send was refused since no program reads here, and none has read
 *	since
 * @limit: bytes in the queue from which on senders are held back
 * @limit_max: highest @limit so far; the member is evicted at twice that
 * @view_bytes: memory of the member lists of views among @queued
 * @coalesced_from: position of the first replaced view that was taken out of its queue
 * @coalesced_to: and of the last one. All replaced views in between were taken out, too
 * @detached_node: in @grp->detached
 * @view_bytes_end: gsk_group.view_bytes when it was detached
 * @view_share: bytes of member lists that were counted for it last, see lists.c
 * @charge_change: its place in the work of lists.c; only that worker uses it
 * @purged: it is gone and could not pay for its member lists: its queue is dropped
 * @wake_gen: raised whenever a refused message may be sent
 * @refused: the engine refused a send, and has not said since that it may go
 * @n_blocked: how many senders wait for local members only
 * @seen_gen: last view that listed it, see gsk_group_view()
 * @received: messages read
 * @needs_state: it is to be given the state, and reads no messages to all before
 *	that
 * @xfer_vid: the view at which it was last given the state, or is to be
 * @xfer_rx_vid: the view of the last copy that was delivered for it to take
 * @xfer_rx_state: enum gsk_xfer_rx_state, of that copy
 * @accept_timer: ends when that copy should have been accepted; holds @sk
 * @n_donor_fds: open descriptors by which it gives the state; not under the lock
 * @discarding: all its records are dropped until it reads GROUP_STATE_LOST
 * @lost_pending: the worker has to tell the engine that the state is lost
 * @lost_vid: the view that this state was cut at
 * @xfers: struct gsk_xfer, see copy.c
 * @n_xfers: how many they are
 * @accept_lock: one accept at a time; not under gn->lock
 * @filtered: messages that its filter has dropped
 * @unfiltered: messages of the log from this record on have yet to be filtered,
 *	NULL: none. A mark, see gsk_mark_set()
 * @unfiltered_unicast: the same for @unicast; not a mark
 * @n_filter_ranges: how many of @filter_ranges there are
 * @filter_ranges: messages behind the cursor that its filter has dropped, in the order
 *	of the log; NULL: there is no room for them. Set once, without the lock
 *
 * @missed: best-effort messages that it did not get
 * @dropping: it drops such messages, since its queue was full
 * @dgram_range_open: the last one of @dgram_ranges is still growing
 * @n_dgram_ranges: how many of @dgram_ranges there are
 * @dgram_ranges: parts of the log behind the cursor in which it has dropped such messages
 * @slow_timer: runs while it has messages to read, if its group has @slow; holds
 *	@sk
 * @slow: it held up senders when that ended last
 * @slow_since: jiffies when this was so for the first time
 * @stable_sent: value of @sent when the program was told last that all is stable,
 *	or that it is lost
 * @unstable_lost: what it has sent may be lost, and the program was not told
 * @queries: struct gsk_query: its questions, until all answers are read
 * @n_queries: how many they are
 * @unchecked_view: position of the last view that was not compared with all of @queries on
 *	delivery. Views up to there are compared when the cursor gets to them
 * @n_declines: entries of gn->declines that are to be sent in its name
 * @last_query_id: number of the last one on the wire
 * @query_timer: ends at the earliest time-out of a question; holds @sk
 *
 * References to @sk: its file; the engine from bind to GPE_ACT_GONE; and
 * @evict_node, @wake_node. The group has none: the socket leaves it before the last
 * one goes.
 */
struct gsk_sock {
	struct sock sk;
	struct gsk_net *gn;
	struct gsk_acct *acct;
	struct mutex rd_lock;
	int order;
	u32 events;
	bool loopback;
	bool info;
	bool passcred;
	bool bound;
	bool client;
	struct gpe_props props;
	u8 xfer_flags;
	struct gpe_position saved_pos;
	char label[GROUP_LABEL_MAX + 1];
	kuid_t uid;
	kgid_t gid;
	struct sock *memcg_sk;
	struct mutex charge_lock;
	u32 charged;
	u32 own_charged;
	u32 excess_charged;
	u32 xfer_charged;
	int user_kbytes;
	bool privileged;
	struct gsk_quota *quota;
	u32 sndbuf_needed;
	struct pid *task;
	atomic64_t sent;

	struct gsk_user *user;
	struct gsk_group *grp;
	struct list_head group_node;
	struct list_head evict_node;
	struct list_head deferred_node;
	struct list_head orphan_node;
	unsigned long orphan_expires;
	struct llist_node wake_node;
	atomic_t wake;
	struct gpe_local *local;
	u32 port;
	struct gpe_rec *cursor;
	bool parked;
	struct gpe_rec *reading;
	bool reading_unicast;
	bool attached;
	bool joined;
	bool suspended;
	bool closed;
	bool leaving;
	bool gone;
	bool evicted_pending;
	bool overrun;
	int error;
	u16 reason;
	struct gpe_addr self;
	u64 end_pos;
	u32 n_rejoins;
	struct gsk_rejoin rejoin[GSK_REJOINS_MAX];
	struct gpe_rec *release_mark;
	struct gpe_rec *release_unicast;
	bool skipping;
	struct list_head unicast;
	struct gpe_view *view;
	struct gpe_view *view_read;
	struct gpe_view *view_read_prev;
	struct gpe_nodes *nodes;
	bool rejoined;
	bool after_gap;
	u32 n_gaps;
	u64 gaps[GSK_REJOINS_MAX];
	u32 queued;
	u64 queued_bytes;
	u32 n_credited;
	u32 n_own;
	u32 own_bytes;
	u32 own_truesize;
	bool own_full;
	bool deadlocked;
	u64 last_read;
	u32 limit;
	u32 limit_max;
	u32 view_bytes;
	u64 coalesced_from;
	u64 coalesced_to;
	struct list_head detached_node;
	u64 view_bytes_end;
	u32 view_share;
	struct gsk_view_charge_change charge_change;
	bool purged;
	u32 wake_gen;
	bool refused;
	u32 n_blocked;
	u64 seen_gen;
	u64 received;
	bool needs_state;
	struct gpe_vid xfer_vid;
	struct gpe_vid xfer_rx_vid;
	u8 xfer_rx_state;
	struct timer_list accept_timer;
	atomic_t n_donor_fds;
	bool discarding;
	bool lost_pending;
	struct gpe_vid lost_vid;
	struct list_head xfers;
	u32 n_xfers;
	struct mutex accept_lock;
	u64 filtered;
	struct gpe_rec *unfiltered;
	struct gpe_rec *unfiltered_unicast;
	u32 n_filter_ranges;
	struct gsk_filter_range *filter_ranges;
	u64 missed;
	bool dropping;
	bool dgram_range_open;
	u32 n_dgram_ranges;
	struct gsk_dgram_range dgram_ranges[GSK_DGRAM_RANGES];
	struct timer_list slow_timer;
	bool slow;
	unsigned long slow_since;
	u64 stable_sent;
	bool unstable_lost;
	struct list_head queries;
	u32 n_queries;
	u64 unchecked_view;
	u32 n_declines;
	u32 last_query_id;
	struct timer_list query_timer;
};

static inline struct gsk_sock *gsk_sk(const struct sock *sk)
{
	return (struct gsk_sock *)sk;
}

static inline bool gsk_vid_equal(const struct gpe_vid *a,
				 const struct gpe_vid *b)
{
	return a->epoch == b->epoch && a->seq == b->seq;
}

/* Under gn->lock: how far the member is with the copy that is cut at @vid. */
static inline enum gsk_xfer_rx_state
gsk_xfer_rx_state_at(const struct gsk_sock *gsk, const struct gpe_vid *vid)
{
	return gsk_vid_equal(&gsk->xfer_rx_vid, vid) ? gsk->xfer_rx_state :
						       GSK_XFER_RX_NONE;
}

/* Are all messages of its group best effort? */
static inline bool gsk_is_dgram(const struct gsk_sock *gsk)
{
	return gsk->sk.sk_type == SOCK_DGRAM;
}

/**
 * struct gsk_group_stats - queues of a group's local members
 * @locals: sockets
 * @queued: records of the fullest member
 * @queued_bytes: their cost
 * @reader_pid: process id of the fullest member's owner, as the calling process sees
 *	it; 0: all is read, or it cannot see that process
 * @idle_ms: time since that member has read
 */
struct gsk_group_stats {
	u32 locals;
	u32 queued;
	u64 queued_bytes;
	u32 reader_pid;
	u64 idle_ms;
};

/* Under gn->lock: has the worker of lists.c count the group's member lists soon. */
static inline void gsk_view_charge_schedule(struct gsk_net *gn,
					    struct gsk_group *grp)
{
	lockdep_assert_held(&gn->lock);
	if (!list_empty(&grp->charge_node) || gn->dead)
		return;
	list_add_tail(&grp->charge_node, &gn->charge_groups);
	queue_delayed_work(gsk_wq, &gn->charge_work, HZ / 10);
}

/* Under gn->lock: if the socket is an orphan, ends its hold on the namespace. */
static inline void gsk_orphan_del(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (list_empty(&gsk->orphan_node))
		return;
	list_del_init(&gsk->orphan_node);
	put_net(gsk->gn->net);
}

#endif /* GSK_MEMBER_SOCK_H */
