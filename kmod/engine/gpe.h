/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Interface between the protocol engine and its host (the kernel module or a
 * test). The module includes only the headers that are directly in engine/.
 *
 * struct gpe_node is the state machine of one node. It does no I/O: the host
 * calls gpe_step() with the time and an event, and executes the returned
 * actions in order. The host serialises all calls for one node (in the kernel:
 * one spinlock, softirqs disabled). Nodes share no state.
 *
 * The engine's folders are layers: base < wire < stream and detect < group <
 * directory < cluster. Each uses only the layers below it; stream and detect do
 * not use each other.
 */
#ifndef GPE_H
#define GPE_H

#include "gpe_env.h"
#include "gpe_limits.h"
#include "gpe_perm.h"
#include "gpe_view.h"

struct gpe_node;
struct gpe_local;

/* Delivery order levels; same values as GROUP_ORDER_* in the uapi header. */
enum gpe_level {
	GPE_NONE,
	GPE_FIFO,
	GPE_CAUSAL,
	GPE_TOTAL,
	GPE_SAFE,
	GPE_LOSSY, /* best effort, see group/lossy.c */
	GPE_LEVEL_DEFAULT, /* submit only: use the group's default */
};

/* Reason for a member's join or leave; same values as GROUP_REASON_*. */
enum gpe_reason {
	GPE_REASON_NONE,
	GPE_REASON_LEAVE,
	GPE_REASON_NODE_DOWN,
	GPE_REASON_NODE_LEFT,
	GPE_REASON_OVERRUN,
	GPE_REASON_EXIT,
	GPE_REASON_KILLED,
	GPE_REASON_MISSED,
	GPE_REASON_MERGED, /* joined from another partition */
};

/*
 * A reason code has 16 bits: enum gpe_reason in the low byte, and in the high
 * byte the signal number for GPE_REASON_KILLED, else 0.
 */
#define GPE_REASON(why) ((why)&0xff)
#define GPE_REASON_SIGNAL(why) ((why) >> 8)
#define GPE_KILLED_BY(signal) (GPE_REASON_KILLED | (signal) << 8)

/**
 * struct gpe_props - group properties; zero selects the default
 * @order: default order level
 * @orders: mask of the permitted levels, 1 << level
 * @msg_max: maximum message size, bytes
 * @slow_ms: used by the host: how long a slow consumer may block senders
 * @state_bytes: used by the host: buffer space for messages during state
 *	transfer
 * @max_recipients: concurrent state transfers per donor
 * @resync: used by the host: drop a slow consumer's queue instead of evicting
 *	it
 * @state_pending: set by the engine: the first member uses state transfer and
 *	no initial state has been chosen. Multicasts block, as no state would
 *	include them
 * @perm: owner and mode. Set by the group's creator only; zero is not a default
 *	here
 */
struct gpe_props {
	u32 order;
	u32 orders;
	u32 msg_max;
	u32 slow_ms;
	u32 state_bytes;
	u8 max_recipients;
	bool resync;
	bool state_pending;
	struct gpe_perm perm;
};

static inline u32 gpe_props_max_recipients(const struct gpe_props *props)
{
	return props->max_recipients ? props->max_recipients :
				       GPE_RECIPIENTS_DEFAULT;
}

/* Mask of all valid order levels of a message. */
#define GPE_LEVELS		(2 * BIT(GPE_LOSSY) - 1)

/*
 * Return the default order level of a group. If @order is 0 this is total
 * order, or none if @orders forbids total order.
 */
static inline u8 gpe_props_level(const struct gpe_props *props)
{
	if (props->order)
		return props->order;
	return !props->orders || (props->orders & BIT(GPE_TOTAL)) ? GPE_TOTAL :
								    GPE_NONE;
}

/* ---- records: messages and events delivered to the host ---- */

enum gpe_rec_type {
	GPE_REC_MSG, /* struct gpe_msg */
	GPE_REC_VIEW, /* struct gpe_view_rec */
	GPE_REC_SUSPENDED, /* struct gpe_quorum_rec */
	GPE_REC_RESUMED, /* struct gpe_quorum_rec */
	GPE_REC_XFER, /* struct gpe_xfer_rec */
	GPE_REC_NODES, /* struct gpe_nodes_rec */
};

/**
 * struct gpe_rec - common header of the records in a group's delivery log
 * @link: private to the host after delivery
 * @type: enum gpe_rec_type
 * @holds_credit: the message still consumes its sender's flow control credit
 * @own_copy: sent by a local member; see gpe_ev_submit.own_copy
 * @rpc: enum gpe_rpc_kind of a message
 * @lossy: best-effort message (GPE_LOSSY), which the host may drop
 * @lost: best-effort messages from the sender's node lost just before this one
 * @host_u64: private to the host, e.g. for the position in the log
 *
 * The host owns a delivered record. Once the local members have read a message
 * with @holds_credit, the host returns the credit: by GPE_EV_CONSUMED, which
 * also frees the record, or by GPE_EV_READ if the host keeps it. Other records
 * are freed by gpe_rec_free(), under the lock that serialises gpe_step().
 */
struct gpe_rec {
	struct list_head link;
	u8 type;
	bool holds_credit;
	bool own_copy;
	u8 rpc;
	bool lossy;
	u16 lost;
	u64 host_u64[5];
};

/* The node view has changed. A new group view, if any, follows separately. */
struct gpe_nodes_rec {
	struct gpe_rec rec;
	struct gpe_nodes *nodes;
};

/**
 * struct gpe_view_rec - a new group view
 * @nodes: the node view in which @view was agreed
 * @first: first view of this group for the host, or the first after this node
 *	has rejoined the cluster. Local members not listed are in no view yet.
 *	In later views, gpe_member.change describes all changes
 * @clients_only: only clients have connected or disconnected, some of them
 *	local. Members are not notified
 */
struct gpe_view_rec {
	struct gpe_rec rec;
	struct gpe_view *view;
	struct gpe_nodes *nodes;
	bool first;
	bool clients_only;
};

/**
 * struct gpe_quorum_rec - the node has lost quorum, or resumes without message
 *	loss
 * @vid: the view in which the node is suspended, or in which it resumes
 * @new_view: GPE_REC_RESUMED: @vid is a new view, whose record follows
 */
struct gpe_quorum_rec {
	struct gpe_rec rec;
	struct gpe_vid vid;
	bool new_view;
};

/* How a member obtains the group's state; same values as GROUP_STATE_*. */
enum gpe_xfer_kind {
	GPE_XFER_INITIAL = 1, /* no state exists: it supplies the first */
	GPE_XFER_FROM_DONOR, /* by transfer from a donor */
	GPE_XFER_WAIT, /* no donor is available now */
	GPE_XFER_N
};

/**
 * struct gpe_xfer_rec - start of a state transfer, for recipient and donor only
 * @vid: the view that this record follows; identifies the transfer
 * @kind: enum gpe_xfer_kind
 * @recipient: the member that has requested the state
 * @donor: the sending member for GPE_XFER_FROM_DONOR, else equal to @recipient
 * @token: random number, known to the nodes only, that authenticates the
 *	connection between donor and recipient
 */
struct gpe_xfer_rec {
	struct gpe_rec rec;
	struct gpe_vid vid;
	u8 kind;
	struct gpe_addr recipient;
	struct gpe_addr donor;
	u64 token;
};

/* Metadata of a delivered message. */
struct gpe_msg_info {
	struct gpe_addr sender;
	struct gpe_vid vid;
	u64 position;	/* in the view, from 1; 0 for a unicast */
	u64 lamport;	/* Lamport timestamp, common to all groups */
	u32 len;
	u32 dst_port;	/* 0: multicast */
	u8 level;
	bool other_user; /* see gpe_ev_submit.other_user */
	u32 query_id; /* see gpe_ev_submit.query_id */
	bool client;	/* sent by a client */
	const struct gpe_ident *ident; /* of that client, or NULL */
};

/* Opaque to the host. */
struct gpe_msg;

void gpe_msg_info(const struct gpe_rec *rec, struct gpe_msg_info *info);
/* Return the payload length of a message, and its sender's port in *@port. */
u32 gpe_msg_len(const struct gpe_rec *rec, u32 *port);
/* Get payload segment @i, counted from 0. Return false past the last segment. */
bool gpe_msg_seg(const struct gpe_rec *rec, u32 i, void **buf, u32 *off,
		 u32 *len);
void gpe_rec_free(struct gpe_node *node, struct gpe_rec *rec);

/* ---- events: input of a step ---- */

enum gpe_ev_type {
	GPE_EV_TICK, /* deadline expired, or gpe_out.more set */
	GPE_EV_PACKET, /* datagram received */
	GPE_EV_SUBMIT, /* a member sends a message */
	GPE_EV_JOIN, /* a socket was bound */
	GPE_EV_LEAVE, /* a member leaves, or is evicted */
	GPE_EV_CONSUMED, /* all local members have read records */
	GPE_EV_LIMIT, /* a member's receive limit changed */
	GPE_EV_CONFIG, /* node settings changed */
	GPE_EV_BEARERS, /* number of bearers changed */
	GPE_EV_PEER_ADD, /* a remote address was configured */
	GPE_EV_PEER_DEL,
	GPE_EV_GOODBYE, /* shutdown: notify the peers, then stop */
	GPE_EV_READ, /* as CONSUMED; the host keeps the records */
	GPE_EV_XFER, /* outcome of a state transfer */
	GPE_EV_PERM, /* change a group's owner or mode */
};

/**
 * struct gpe_position - a point in a member's delivery history
 * @vid: the view that the member was in
 * @position: number of multicasts that it had delivered in that view
 */
struct gpe_position {
	struct gpe_vid vid;
	u64 position;
};

/* A member's roles in state transfer. GPE_XFER_DONATE implies GPE_XFER_RECEIVE. */
#define GPE_XFER_RECEIVE 1 /* requests the state after joining */
#define GPE_XFER_DONATE 2 /* serves as donor once it has the state */

/**
 * struct gpe_ev_packet - a received datagram
 * @path: index of the source address; GPE_PATHS_MAX if it is not a known peer
 * @hdr: the first @hdr_len bytes, at least min(@len, gpe_hdr_len()). The engine
 *	validates fields in place and rereads them, so the bytes must not change
 *	during the step
 * @len: datagram length, bytes
 * @buf: the host's packet buffer, valid during the step. The engine only passes
 *	it to gpe_buf_from_packet()
 * @off: offset of the datagram in @buf
 * @more: another event follows immediately, e.g. the next segment of a GRO
 *	packet. Delivery and transmission are deferred to that step
 * @discovered: out, for an unknown source: it is a node of this cluster, so the
 *	host should add the address as a path
 */
struct gpe_ev_packet {
	u32 path;
	u32 hdr_len;
	const u8 *hdr;
	u32 len;
	u32 off;
	void *buf;
	bool more;
	bool discovered;
};

/* Role of a message in group RPC. The engine only carries it between hosts. */
enum gpe_rpc_kind {
	GPE_RPC_NONE,
	GPE_RPC_QUERY,
	GPE_RPC_REPLY,
	GPE_RPC_DECLINE,
};

/* Reason for which a send would block. */
enum gpe_block {
	GPE_BLOCK_NONE,
	GPE_BLOCK_JOINING,
	GPE_BLOCK_VIEW,		/* wedged: the node view is changing */
	GPE_BLOCK_SUSPENDED,
	GPE_BLOCK_WINDOW,	/* send window full of unstable items */
	GPE_BLOCK_CREDIT,	/* flow control: no credit at a receiver */
	GPE_BLOCK_SELF,		/* no credit at local receivers only */
};

/**
 * struct gpe_ev_submit - send a message
 * @handle: location of the sender's handle, see struct gpe_ev_join
 * @buf: payload; the engine takes a reference on success only
 * @len: bytes, 0 to the group's msg_max
 * @level: enum gpe_level; out: the effective level
 * @unicast: send to @dst only
 * @anycast: send to one other member, round robin, or to the member with the
 *	most credit if credit is scarce. Out: @dst
 * @dst: a member of the current view
 * @dsts: if not NULL, send to these distinct members only
 * @n_dsts: entries in @dsts, 1 to GPE_DSTS_MAX
 * @check_view: fail with -ESTALE unless @vid is the current view
 * @own_copy: the host queues and limits the sender's loopback copy separately,
 *	so only the other local members need credit for the message
 * @other_user: the sending user differs from the one in the member's identity
 * @rpc: enum gpe_rpc_kind
 * @query_id: with @rpc: identifies the query, not 0
 * @local_space: with @own_copy, on a retry after GPE_BLOCK_SELF: bytes free at
 *	each of the other local members, or 0 if unknown. If the message fits,
 *	only the sender's own unread messages had blocked it, and it is sent
 * @ret: out: 0, -EAGAIN, -ESTALE, -EHOSTUNREACH, -EMSGSIZE, -EINVAL, -EACCES,
 *	-EPIPE, -ENOMEM
 * @block: out: the reason for -EAGAIN
 * @vid: in: see @check_view; out: the sending view. With @dsts and GPE_LOSSY,
 *	that of the last copy: during a view change, only copies to new nodes
 *	are sent in the next view
 * @view: out: for a multicast GPE_RPC_QUERY, a reference to the sending view
 */
struct gpe_ev_submit {
	struct gpe_local *const *handle;
	void *buf;
	u32 len;
	u8 level;
	bool unicast;
	bool anycast;
	bool check_view;
	bool own_copy;
	bool other_user;
	u8 rpc;
	u32 query_id;
	u32 local_space;
	struct gpe_addr dst;
	const struct gpe_addr *dsts;
	u32 n_dsts;
	struct gpe_vid vid;
	struct gpe_view *view;
	int ret;
	enum gpe_block block;
};

/* GPE_EV_READ: the host still owns these records. */
struct gpe_ev_read {
	struct gpe_rec **recs;
	u32 n;
};

/**
 * struct gpe_ev_join - a local socket joins a group
 * @host: the host's object for the group, shared by all its local members.
 *	Actions refer to it until GPE_ACT_GONE of the last of these members
 * @cookie: the host's object for the socket
 * @name: group name, validated by the caller, NUL-terminated
 * @props: requested properties; a zero field accepts any value
 * @port: number of the socket, unique on this node, never 0
 * @limit: receive limit: unread bytes at which senders are blocked
 * @client: connect as a client instead of a member. A client receives only
 *	unicasts and exerts no backpressure. @xfer_flags must be 0
 * @xfer_flags: GPE_XFER_RECEIVE, GPE_XFER_DONATE; 0: no state transfer
 * @saved_pos: with @xfer_flags: position of a state saved earlier, or all 0. If
 *	no member has the current state, the most recent saved state is used
 * @ident: identity of the process, or NULL; the engine takes a reference
 * @cred: further credentials of the process
 * @handle: where the host stores the engine's handle of the member. The engine
 *	sets it during this step; the host clears it at GPE_ACT_GONE
 * @ret: out: 0, -ENOMEM, -ENOSPC
 *
 * Later events pass the location of the handle, not its value. The engine reads
 * the location inside the step, which rules out use after free: if the handle
 * is NULL by then, the event fails with -EPIPE or has no effect.
 */
struct gpe_ev_join {
	void *host;
	void *cookie;
	const char *name;
	struct gpe_props props;
	u32 port;
	u32 limit;
	bool client;
	u8 xfer_flags;
	struct gpe_position saved_pos;
	struct gpe_ident *ident;
	struct gpe_cred cred;
	struct gpe_local **handle;
	int ret;
};

/*
 * A local socket leaves. @reason: leave, overrun, exit or killed; see
 * GPE_REASON().
 */
struct gpe_ev_leave {
	struct gpe_local *const *handle;
	u16 reason;
};

struct gpe_ev_limit {
	struct gpe_local *const *handle;
	u32 limit;
};

enum gpe_xfer_result {
	GPE_XFER_RETRY, /* failed: request another transfer */
	GPE_XFER_COMPLETE, /* the member has read the whole state */
	GPE_XFER_LOST, /* no state; RETRY follows when the program is ready */
	GPE_XFER_DISCARD, /* offer to drop the state; see GPE_XFER_IS_DISCARDED */
};

/**
 * struct gpe_ev_xfer - outcome of a state transfer at its recipient
 * @vid: see gpe_xfer_rec.vid. The event is ignored if a later transfer has
 *	begun
 * @result: enum gpe_xfer_result. The coordinator accepts GPE_XFER_DISCARD only
 *	if another donor exists, and does not report a refusal
 */
struct gpe_ev_xfer {
	struct gpe_local *const *handle;
	struct gpe_vid vid;
	u8 result;
};

/**
 * struct gpe_ev_perm - change the owner or mode of a group
 * @handle: the requesting member or client
 * @mask: GPE_PERM_* to change; 0: the host stops waiting for the previous
 *	request
 * @to: the new values
 * @uid: user of the requesting process
 * @cred: its further credentials, see gpe_may_change()
 * @ret: out: 0, -ENOTCONN, -ENOMEM, or -EALREADY if the previous request was
 *	not closed by an event with @mask 0
 *
 * The coordinator decides, because only it knows the current owner for certain;
 * see gpe_perm_result(). As with open files, existing members keep their
 * access.
 */
struct gpe_ev_perm {
	struct gpe_local *const *handle;
	u8 mask;
	struct gpe_perm to;
	u32 uid;
	struct gpe_cred cred;
	int ret;
};

/* Policy for a partition without quorum; same values as GSOCK_PARTITION_*. */
enum gpe_partition {
	GPE_PARTITION_PRIMARY,	/* suspend: only the primary component runs */
	GPE_PARTITION_NONE,		/* form a separate cluster immediately */
	GPE_PARTITION_N
};

/**
 * struct gpe_cfg - node configuration
 * @id: node id, not 0
 * @cluster: hash of the cluster name
 * @votes: votes of this node, 0 to 16
 * @expected_votes: votes of the whole cluster. 0: one for this node and one for
 *	each configured peer node; none if there are no configured peers and a
 *	bearer uses discovery
 * @partition: enum gpe_partition; with GPE_PARTITION_NONE no votes are expected
 * @heartbeat_ns: heartbeat interval, 10 ms to 10 s
 * @detect_ns: silence after which a node is suspected, at least 3 heartbeats
 * @host: host name for display: printable ASCII without spaces, may be empty
 */
struct gpe_cfg {
	u32 id;
	u64 cluster;
	u32 votes;
	u32 expected_votes;
	u32 partition;
	u64 heartbeat_ns;
	u64 detect_ns;
	char host[GPE_HOST_MAX + 1];
};

struct gpe_ev_config {
	struct gpe_cfg cfg;
	u64 wall_ns;	/* wall clock; numbers a new cluster's first epoch */
	int ret;	/* out: 0 or -EINVAL */
};

/**
 * struct gpe_ev_bearers - bearers were added or removed
 * @count: number of bearers
 * @discovering: how many of them use multicast discovery
 * @wall_ns: wall clock
 */
struct gpe_ev_bearers {
	u32 count;
	u32 discovering;
	u64 wall_ns;
};

/**
 * struct gpe_ev_peer - a remote address
 * @path: index chosen by the host, 0 to GPE_PATHS_MAX - 1
 * @mtu: largest datagram that passes unfragmented, bytes
 * @discovered: not configured, so it expires when silent (GPE_ACT_PEER_EXPIRED)
 * @config_id: paths with the same nonzero id lead to one multihomed node
 * @unreachable: there is no route, or the link is down
 *
 * GPE_EV_PEER_ADD for an existing path updates its other fields.
 */
struct gpe_ev_peer {
	u32 path;
	u32 mtu;
	bool discovered;
	u32 config_id;
	bool unreachable;
};

struct gpe_event {
	enum gpe_ev_type type;
	union {
		struct gpe_ev_packet packet;
		struct gpe_ev_submit submit;
		struct gpe_ev_join join;
		struct gpe_ev_leave leave;
		struct gpe_ev_limit limit;
		struct gpe_ev_config config;
		struct gpe_ev_bearers bearers;
		struct gpe_ev_peer peer;
		struct gpe_ev_read read;
		struct gpe_ev_xfer xfer;
		struct gpe_ev_perm perm;
		/* GPE_EV_CONSUMED: list of struct gpe_rec; emptied by the step */
		struct list_head *consumed;
	};
};

/* ---- actions: output of a step ---- */

enum gpe_act_type {
	GPE_ACT_SEND, /* send a datagram on a set of paths */
	GPE_ACT_DELIVER, /* append a record to a group's log */
	GPE_ACT_DELIVER_ONE, /* deliver a unicast to one member */
	GPE_ACT_GONE, /* a local member has been removed */
	GPE_ACT_WAKE, /* wake the blocked senders of a group */
	GPE_ACT_NODE, /* node state or node view changed: notify */
	GPE_ACT_PEER, /* a peer went up or down: notify */
	GPE_ACT_PEER_EXPIRED, /* remove a discovered path */
	GPE_ACT_PMTU_CLAMP, /* a path drops datagrams above this size */
};

struct gpe_seg {
	void *buf;
	u32 off;
	u32 len;
};

/**
 * struct gpe_act_send - a datagram to transmit
 * @paths: mask of paths; each gets the same bytes
 * @mcast: ignore @paths and multicast on all bearers that use discovery
 * @lossy: best-effort message, neither retransmitted nor flow controlled. The
 *	host must drop it rather than let it delay other datagrams
 * @hdr: @hdr_len bytes of header, in gpe_out.arena
 * @segs: @n_segs payload segments, which follow the header
 * @pad: number of zero bytes after the payload
 * @len: length of the whole datagram
 *
 * Header and segments are valid until the next gpe_step() of this node.
 */
struct gpe_act_send {
	u64 paths;
	bool mcast;
	bool lossy;
	const u8 *hdr;
	u16 hdr_len;
	u16 n_segs;
	u32 pad;
	u32 len;
	struct gpe_seg segs[GPE_SEGS_MAX];
};

struct gpe_act {
	enum gpe_act_type type;
	union {
		struct gpe_act_send send;
		struct {
			void *host;	/* of the group */
			void *cookie;	/* DELIVER_ONE: of the socket */
			struct gpe_rec *rec;
		} deliver;
		struct {
			void *cookie;
			/* 0: left on request; else rejected or evicted */
			int error;
			u16 reason; /* see GPE_REASON() */
		} gone;
		struct {
			void *host;
			bool perm; /* the group's owner or mode has changed */
		} wake;
		struct {
			u32 path;
			bool up;
		} peer;		/* PEER_EXPIRED: @path only */
		struct {
			u32 path;
			u32 mtu;
		} clamp;
	};
};

/**
 * struct gpe_out - result of a step
 * @n: number of actions
 * @more: work is left over: execute these actions, then call gpe_step() with
 *	GPE_EV_TICK before any other event
 * @used: bytes of @arena in use
 * @work: estimated cost of the step and its actions, as far as it grows with
 *	group size. One unit is the delivery of one record to one member
 *
 * A delivered view is the first record for the local members that it marks as
 * joined, and for its new clients. It is the last record for members that it
 * marks as left; GPE_ACT_GONE follows.
 */
struct gpe_out {
	u32 n;
	bool more;
	u32 used;
	u32 work;
	struct gpe_act act[GPE_ACTS_MAX];
	u8 arena[GPE_ARENA];
};

/**
 * gpe_node_create() - create a single-node cluster without bearers or peers
 * @cfg: configuration
 * @inc: incarnation: random, never used before, not 0
 * @seed: seed of the engine's pseudo-random generator
 * @now_ns: time since boot, including suspend
 * @wall_ns: wall clock
 *
 * Return: the node, owned by the caller, or NULL if out of memory.
 */
struct gpe_node *gpe_node_create(const struct gpe_cfg *cfg, u64 inc, u64 seed,
				 u64 now_ns, u64 wall_ns);

/* Free @node. The host must first release all its records by gpe_rec_free(). */
void gpe_node_free(struct gpe_node *node);

/**
 * gpe_step() - run the expired timers, then handle one event
 * @node: the node
 * @now_ns: time since boot, monotonic
 * @ev: the event; its result fields are written
 * @out: filled with the actions
 *
 * An event is handled completely or not at all. A packet that cannot be handled
 * is dropped and counted; other events report failure in their result field.
 */
void gpe_step(struct gpe_node *node, u64 now_ns, struct gpe_event *ev,
	      struct gpe_out *out);

/* Return the time by which the host must send GPE_EV_TICK, or U64_MAX. */
u64 gpe_next_deadline(const struct gpe_node *node);

/*
 * The engine allocates messages from a pool of cells. Before each step the host
 * adds cells of GPE_CELL_SIZE bytes, from the allocator behind gpe_alloc(),
 * until gpe_pool_need() returns 0. With too few cells, a step drops its packet
 * or fails its event with -ENOMEM.
 */
u32 gpe_pool_need(const struct gpe_node *node);
void gpe_pool_add(struct gpe_node *node, void *cell);

/* ---- inspection ---- */

enum gpe_state {
	GPE_ST_JOINING, /* in no node view, looking for a cluster */
	GPE_ST_NORMAL,
	GPE_ST_WEDGED, /* promised a ballot: the view is changing */
	GPE_ST_SUSPENDED, /* no quorum */
	GPE_ST_STOPPED, /* after GPE_EV_GOODBYE */
};

/**
 * struct gpe_node_info - state and node view of this node
 * @prev_epoch: the predecessor of @epoch; 0 if @epoch began a new cluster
 * @left_cluster: the node has accepted the formation of a new cluster and no
 *	longer takes part in @epoch
 * @total_votes: votes of the node view; without quorum, the votes of this node
 *	and of all nodes with a two-way link to it
 * @quorum_base: votes of which @total_votes must be a majority, 0: none
 *	expected
 * @members: members of all groups; counted on the coordinator only, else 0
 * @lag_ns: this node's worst scheduling lag in the last 10 to 20 seconds
 * @reason: diagnostic text, or "": the cause of a suspension or wait, or a
 *	setting that does not suit the network
 */
struct gpe_node_info {
	struct gpe_cfg cfg;
	u64 inc;
	u64 epoch;
	u64 prev_epoch;
	enum gpe_state state;
	bool left_cluster;
	bool quorate;
	u32 expected_votes;	/* agreed with the node view, 0: none */
	u32 total_votes;
	u32 quorum_base;
	u32 expected_local; /* by this node's configuration, 0: none */
	u64 late_ns;
	u32 n_nodes;
	struct gpe_node_entry nodes[GPE_NODES_MAX]; /* only @n_nodes are set */
	u32 groups;
	u32 members;
	u32 regions;
	u64 ballots;		/* started by this node */
	u64 view_changes;
	char reason[120];
};

void gpe_node_info(const struct gpe_node *node, struct gpe_node_info *info);
/* Return the node's configuration. */
const struct gpe_cfg *gpe_settings(const struct gpe_node *node);
/* Return the host name that a node has advertised, or "" if unknown. */
const char *gpe_host_of(const struct gpe_node *node, u32 id, u64 inc);
/* Return the worst-case response time between nodes of the node view, in ns. */
u64 gpe_response_time_max(const struct gpe_node *node);
/* Return true if @addr belongs to the current incarnation of this node. */
bool gpe_is_self(const struct gpe_node *node, const struct gpe_addr *addr);
/*
 * Return true if the member or client at @port may send; declining a query is
 * always allowed. Takes a port because a later action of the same step may
 * already have freed the member's handle.
 */
bool gpe_may_send(const struct gpe_node *node, u32 port);

/*
 * Return the result of the last GPE_EV_PERM of @loc: 0, -EPERM, -ENOTCONN if
 * @loc is not in the group, -ECONNRESET if its node was excluded from the
 * cluster, or -EAGAIN while undecided. GPE_ACT_WAKE signals the decision.
 */
int gpe_perm_result(const struct gpe_local *loc);

enum gpe_xfer_status_flag {
	GPE_XFER_HAS_STATE = 1, /* the member has the group's state */
	GPE_XFER_IS_DISCARDED =
		2, /* it must drop the state; see GPE_ACT_WAKE */
	GPE_XFER_IS_DONATING = 4, /* it is the donor of a transfer */
	GPE_XFER_HAS_OTHER_DONOR = 8, /* another member can donate */
	GPE_XFER_NODE_ACTIVE =
		16, /* a local member is donor or recipient */
};

/*
 * Return the flags of @mask that hold for @loc. The last three scan all
 * replicas.
 */
u32 gpe_xfer_status(const struct gpe_node *node, const struct gpe_local *loc,
		    u32 ask);
/* Fill @addr with this node's id and incarnation, and port 0. */
void gpe_self(const struct gpe_node *node, struct gpe_addr *addr);

struct gpe_peer_info {
	u32 path;
	u32 node;		/* 0: nothing received yet */
	u64 inc;
	bool up;
	bool two_way; /* the peer receives from this node */
	bool bye;		/* the peer has sent GOODBYE */
	u64 heard_ns;		/* time of the last packet received */
	u64 timeout_ns; /* suspicion timeout */
	u64 rtt_ns;		/* 0: unknown */
	u32 mtu;
	bool in_view;		/* the peer is in the node view */
	bool own;		/* the address is this node's own */
	u32 first_path; /* lowest path to the same node */
	u32 dup_id; /* node id that the peer shares with another node */
	u32 expected_votes; /* by the peer; 0: none, or it is down */
	u64 holddown_until; /* not admitted before then; 0 if in the view */
	const char *reason; /* diagnostic text, or "" */
};

/* Fill @info for @path. Return 0, or -ENOENT if the path is unused. */
int gpe_peer_info(const struct gpe_node *node, u32 path,
		  struct gpe_peer_info *info);

/**
 * struct gpe_group_info - directory entry and local state of a group
 * @view: latest agreed view; the caller must take a reference to keep it
 * @host: the host's object for the group, NULL without local members
 * @installed: id of the view that the local members are in
 * @backlog: messages held back for ordering or for a later view
 * @blocked_by: a node that withholds credit from local senders
 * @blocking: a node whose senders wait for credit from this node
 * @slow: a node with a slow consumer that has blocked any sender for a second
 *	or more
 * @state_lost: a node with a member that has discarded its state
 * @xfer_tries: transfer attempts for a recipient that still lacks the state, 0
 *	if none began recently. Of several recipients, the one with the most is
 *	shown
 * @xfer_recipient: the node of that recipient
 * @xfer_donor: the node of its latest donor
 *
 * A node id of 0 means none.
 */
struct gpe_group_info {
	u64 gid;
	char name[GPE_NAME_MAX + 1];
	struct gpe_props props;
	struct gpe_view *view;
	void *host;
	struct gpe_vid installed;
	u32 backlog;
	u32 blocked_by;
	u32 blocking;
	u32 slow;
	u32 state_lost;
	u32 xfer_tries;
	u32 xfer_recipient;
	u32 xfer_donor;
	u64 delivered;
	u64 sent;
};

/* Look up a group by name. Return 0 or -ENOENT. */
int gpe_group_find(const struct gpe_node *node, const char *name,
		   struct gpe_group_info *info);
/* Look up the first group with a gid above @after_gid. Return 0 or -ENOENT. */
int gpe_group_next(const struct gpe_node *node, u64 after_gid,
		   struct gpe_group_info *info);

/*
 * Return true if @recipient still waits for the state transfer with @token,
 * false if it has left or a later transfer has begun.
 */
bool gpe_xfer_is_current(const struct gpe_node *node, const char *name,
			 const struct gpe_addr *taker, u64 token);

/* Classification of a datagram by its first GPE_PKT_ORIGIN_LEN bytes. */
enum gpe_pkt_origin {
	GPE_PKT_ORIGIN_NONE, /* not this protocol, or our own packet */
	GPE_PKT_ORIGIN_NODE, /* a node of this cluster */
	GPE_PKT_ORIGIN_CLUSTER, /* a node of another cluster */
	GPE_PKT_ORIGIN_VERSION, /* a node with another wire version */
};

#define GPE_PKT_ORIGIN_LEN 32
enum gpe_pkt_origin gpe_pkt_origin(const struct gpe_node *node, const u8 *hdr,
				   u64 *cluster);
/* Fill @addr with the source node id and incarnation of a packet header. */
void gpe_sender(const u8 *hdr, struct gpe_addr *addr);
/* Return the header length that a packet claims, at most GPE_HDR_MAX. */
u32 gpe_hdr_len(const u8 *hdr);
/* Return true if the packet is a best-effort message, which the host may drop. */
bool gpe_hdr_lossy(const u8 *hdr);

/*
 * Event counters: identifier, name in sysfs and netlink, description.
 *
 * hb_late_* is a histogram of heartbeat lateness. A heartbeat is expected one
 * local heartbeat interval after its predecessor, and counts in the first
 * bucket whose bound exceeds its delay.
 */
#define GPE_HB_LATE_N 16
#define GPE_COUNTERS(X)                                                      \
	X(RX_PACKETS, "rx_packets", "datagrams taken in")                    \
	X(TX_PACKETS, "tx_packets", "datagrams sent, each path counted")     \
	X(RX_ITEMS, "rx_items", "stream items received in full")             \
	X(TX_ITEMS, "tx_items", "stream items sent for the first time")      \
	X(TX_RETRANSMITS, "tx_repairs", "stream items sent again")           \
	X(RX_DUPLICATES, "rx_duplicates", "stream items that were here")     \
	X(MSG_SENT, "msg_sent", "messages accepted from local members")      \
	X(MSG_DELIVERED, "msg_delivered", "messages put into logs")          \
	X(MSG_LOST, "msg_lost", "best-effort messages that did not come")    \
	X(MSG_FILTERED, "msg_filtered", "messages that a filter dropped")    \
	X(MSG_VOID, "msg_void", "messages dropped by all at a cut")          \
	X(VIEW_CHANGES, "view_changes", "node views installed")              \
	X(BALLOTS, "ballots", "ballots started here")                        \
	X(SUSPICIONS, "suspicions", "nodes of the view suspected")           \
	X(PMTU_CLAMPED, "narrowed", "paths that lost what is large")         \
	X(BLACKHOLES, "lame", "paths that lost data, not heartbeats")        \
	X(REVALIDATIONS, "doubts", "times this node had not run and asked")  \
	X(HB_64US, "beat_late_64us", "heartbeats late by less")              \
	X(HB_128US, "beat_late_128us", "heartbeats late by less")            \
	X(HB_256US, "beat_late_256us", "heartbeats late by less")            \
	X(HB_512US, "beat_late_512us", "heartbeats late by less")            \
	X(HB_1024US, "beat_late_1024us", "heartbeats late by less")          \
	X(HB_2048US, "beat_late_2048us", "heartbeats late by less")          \
	X(HB_4096US, "beat_late_4096us", "heartbeats late by less")          \
	X(HB_8192US, "beat_late_8192us", "heartbeats late by less")          \
	X(HB_16384US, "beat_late_16384us", "heartbeats late by less")        \
	X(HB_32768US, "beat_late_32768us", "heartbeats late by less")        \
	X(HB_65536US, "beat_late_65536us", "heartbeats late by less")        \
	X(HB_131072US, "beat_late_131072us", "heartbeats late by less")      \
	X(HB_262144US, "beat_late_262144us", "heartbeats late by less")      \
	X(HB_524288US, "beat_late_524288us", "heartbeats late by less")      \
	X(HB_1048576US, "beat_late_1048576us", "heartbeats late by less")    \
	X(HB_LATER, "beat_late_more", "heartbeats late by more")             \
	X(BLOCKED_CREDIT, "blocked_credit", "sends held for a receiver")     \
	X(BLOCKED_WINDOW, "blocked_window", "sends held for the window")     \
	X(STATE_QUEUED, "state_queued", "takers that found all donors busy") \
	X(LIMIT_DIR, "limit_directory", "joins refused: no place is left")   \
	X(LIMIT_MEMBERS, "limit_members", "joins refused: max_members")      \
	X(LIMIT_USER, "limit_user", "joins refused: a user's limit")         \
	X(LIMIT_QUERIES, "limit_questions", "questions beyond a limit")      \
	X(STATE_REFUSED, "state_refused", "connections for no copy")         \
	X(STATE_STALLED, "state_stalled", "copies that did not move")        \
	X(SLOW_EVICTED, "slow_evicted", "slow readers evicted")              \
	X(SLOW_RESYNCED, "slow_resynced", "slow readers' queues dropped")    \
	X(DROP_SHORT, "drop_short", "datagram or field cut off")             \
	X(DROP_VERSION, "drop_version", "other wire version or magic")       \
	X(DROP_CLUSTER, "drop_cluster", "other cluster name")                \
	X(DROP_TYPE, "drop_type", "unknown packet type")                     \
	X(DROP_MALFORMED, "drop_malformed", "a field out of its range")      \
	X(DROP_PATH, "drop_path", "from a path that is not configured")      \
	X(DROP_SELF, "drop_self", "carries this node's own identity")        \
	X(DROP_DUP_ID, "drop_dup_id", "node id in use by another node")      \
	X(DROP_INC, "drop_inc", "for or from another incarnation")           \
	X(DROP_EPOCH, "drop_epoch", "of another epoch")                      \
	X(DROP_WEDGED, "drop_wedged", "stream data while wedged")            \
	X(DROP_REGION, "drop_region", "region without sender or receiver")   \
	X(DROP_WINDOW, "drop_window", "beyond the receive window")           \
	X(DROP_MISMATCH, "drop_place", "in sequence, but fits nothing here") \
	X(DROP_NOMEM, "drop_nomem", "no memory, will be sent again")         \
	X(DROP_STATE, "drop_state", "control message for another state")     \
	X(DROP_LIMIT, "drop_limit", "a table is full")

enum gpe_counter {
#define GPE_X(id, name, text) GPE_CNT_##id,
	GPE_COUNTERS(GPE_X)
#undef GPE_X
	GPE_CNT_N
};

extern const char *const gpe_counter_names[GPE_CNT_N];
const u64 *gpe_counters(const struct gpe_node *node);

#endif /* GPE_H */
