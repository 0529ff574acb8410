/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The engine's interface to its host, which is the kernel module or a test. The
 * module includes this header, those that it includes, and gpe_capture.h, and no
 * others of the engine.
 *
 * struct gpe_node is one node: a state machine that does no I/O. The host calls
 * gpe_step() with the time and an event. The step returns actions, which the
 * host carries out in their order. The host serialises all calls for one node
 * (the kernel: one spinlock, softirqs off). Different nodes share nothing.
 *
 * The engine's folders are layers: base < wire < stream and detect < group <
 * directory < cluster. Each uses only itself and the layers below it; stream
 * and detect do not use each other.
 */
#ifndef GPE_H
#define GPE_H

#include "gpe_env.h"
#include "gpe_limits.h"
#include "gpe_perm.h"
#include "gpe_view.h"

struct gpe_node;
struct gpe_local;

/* Order levels; the values are those of GROUP_ORDER_* in the uapi header. */
enum gpe_level {
	GPE_NONE,
	GPE_FIFO,
	GPE_CAUSAL,
	GPE_TOTAL,
	GPE_SAFE,
	GPE_LOSSY, /* best effort, see group/lossy.c */
	GPE_LEVEL_DEFAULT, /* in a submit: the group's default */
};

/* Why a member left or joined; the values are those of GROUP_REASON_*. */
enum gpe_reason {
	GPE_REASON_NONE,
	GPE_REASON_LEAVE,
	GPE_REASON_NODE_DOWN,
	GPE_REASON_NODE_LEFT,
	GPE_REASON_OVERRUN,
	GPE_REASON_EXIT,
	GPE_REASON_KILLED,
	GPE_REASON_MISSED,
	GPE_REASON_MERGED, /* joined: it was in another part before */
};

/*
 * A reason has 16 bits: the lower 8 are enum gpe_reason, the upper 8 are the
 * signal's number if that is GPE_REASON_KILLED, else 0.
 */
#define GPE_REASON(why) ((why)&0xff)
#define GPE_REASON_SIGNAL(why) ((why) >> 8)
#define GPE_KILLED_BY(signal) (GPE_REASON_KILLED | (signal) << 8)

/**
 * struct gpe_props - properties of a group, zero means default
 * @order: default order level
 * @orders: mask of 1 << level that may be used
 * @msg_max: bytes
 * @slow_ms: for the host: how long a member may hold up senders
 * @state_bytes: for the host: room for messages while the state is transferred
 * @max_recipients: members that one donor gives the state at once; GPE_RECIPIENTS_DEFAULT
 * @resync: for the host: a member that holds up senders loses its queue, and stays
 * @state_pending: set by the engine: the first member takes part in state transfer, and no
 *	state has begun yet. Messages to all wait, since they would be in no state
 * @perm: who may use it. Only the one who makes the group says that, and then
 *	zero means zero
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

/* All levels that a message can have, as a mask. */
#define GPE_LEVELS		(2 * BIT(GPE_LOSSY) - 1)

/*
 * The default order level of a group. If @order is 0, that is total, or none if
 * @orders does not allow total.
 */
static inline u8 gpe_props_level(const struct gpe_props *props)
{
	if (props->order)
		return props->order;
	return !props->orders || (props->orders & BIT(GPE_TOTAL)) ? GPE_TOTAL :
								    GPE_NONE;
}

/* ---- records: what is delivered ---- */

enum gpe_rec_type {
	GPE_REC_MSG, /* struct gpe_msg */
	GPE_REC_VIEW, /* struct gpe_view_rec */
	GPE_REC_SUSPENDED, /* struct gpe_quorum_rec */
	GPE_REC_RESUMED, /* struct gpe_quorum_rec */
	GPE_REC_XFER, /* struct gpe_xfer_rec */
	GPE_REC_NODES, /* struct gpe_nodes_rec */
};

/**
 * struct gpe_rec - common head of all records in a group's log
 * @link: free for the host to use once the record is delivered
 * @type: enum gpe_rec_type
 * @holds_credit: a message that uses its sender's credit, until the host names it in
 *	GPE_EV_READ or GPE_EV_CONSUMED
 * @own_copy: a message from a member of this node, and the host keeps the sender's
 *	own copy apart, see gpe_ev_submit.own_copy
 * @rpc: enum gpe_rpc_kind, of a message
 * @lossy: a message of level GPE_LOSSY: the host may drop it
 * @lost: how many such messages of its sender's node are missing before it
 * @host_u64: free for the host to use: position in the log and the like
 *
 * The host owns a delivered record. A message with @holds_credit holds back its sender
 * until the members that count for that have read it. Then the host tells the
 * engine: by GPE_EV_CONSUMED if nobody else will read the message, which hands
 * the record back, or by GPE_EV_READ if the host keeps it. Records without
 * @holds_credit go back by gpe_rec_free(), under the lock that serialises gpe_step().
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

/**
 * struct gpe_nodes_rec - the node view has changed, and the group's view has not;
 *	or its next view follows
 */
struct gpe_nodes_rec {
	struct gpe_rec rec;
	struct gpe_nodes *nodes;
};

/**
 * struct gpe_view_rec - a view
 * @nodes: the node view in which it was agreed
 * @first: the first view of the group that the host gets, or the first since
 *	this node was out of the cluster: local members that it does not list
 *	are in no view yet. For later views, the marks say all that has changed
 * @clients_only: only clients have come or gone, some of this node among them. Members
 *	are not told
 */
struct gpe_view_rec {
	struct gpe_rec rec;
	struct gpe_view *view;
	struct gpe_nodes *nodes;
	bool first;
	bool clients_only;
};

/**
 * struct gpe_quorum_rec - the node is suspended, or it goes on and has missed nothing
 * @vid: the view in which that happens; GPE_REC_RESUMED: in which it goes on
 * @new_view: GPE_REC_RESUMED: that is a new view, whose record follows
 */
struct gpe_quorum_rec {
	struct gpe_rec rec;
	struct gpe_vid vid;
	bool new_view;
};

/* How a member comes to the state of its group; the values are those of
 * GROUP_STATE_*.
 */
enum gpe_xfer_kind {
	GPE_XFER_INITIAL = 1, /* there was none: it begins one */
	GPE_XFER_FROM_DONOR, /* from a member that has it */
	GPE_XFER_WAIT, /* nobody who has it can give it now */
	GPE_XFER_N
};

/**
 * struct gpe_xfer_rec - state transfer: what a member begins with
 * @vid: the view that this record follows; it names the copy
 * @kind: enum gpe_xfer_kind
 * @recipient: the member that has asked for the state
 * @donor: the member that gives it, if @kind is GPE_XFER_FROM_DONOR; else @recipient
 * @token: random number that only the nodes know, for the connection between the
 *	two
 *
 * Only these two members are told.
 */
struct gpe_xfer_rec {
	struct gpe_rec rec;
	struct gpe_vid vid;
	u8 kind;
	struct gpe_addr recipient;
	struct gpe_addr donor;
	u64 token;
};

/**
 * struct gpe_msg_info - what a host may read of a delivered message
 */
struct gpe_msg_info {
	struct gpe_addr sender;
	struct gpe_vid vid;
	u64 position;	/* from 1 within the view; 0: to one member */
	u64 lamport;	/* grows along happened-before, in all groups */
	u32 len;
	u32 dst_port;	/* 0: to all */
	u8 level;
	bool other_user; /* see gpe_ev_submit.other_user */
	u32 query_id; /* see gpe_ev_submit.query_id */
	bool client;	/* a client has sent it */
	const struct gpe_ident *ident; /* of that client; NULL: not known */
};

/* The rest of struct gpe_msg is the engine's own. */
struct gpe_msg;

void gpe_msg_info(const struct gpe_rec *rec, struct gpe_msg_info *info);
/* Only its length in bytes, and in *@port that of its sender. */
u32 gpe_msg_len(const struct gpe_rec *rec, u32 *port);
/* Range @i of the payload, from 0; false behind the last one. */
bool gpe_msg_seg(const struct gpe_rec *rec, u32 i, void **buf, u32 *off,
		 u32 *len);
void gpe_rec_free(struct gpe_node *node, struct gpe_rec *rec);

/* ---- events: what happened ---- */

enum gpe_ev_type {
	GPE_EV_TICK, /* a deadline passed; also after out->more */
	GPE_EV_PACKET, /* a datagram came */
	GPE_EV_SUBMIT, /* a member sends */
	GPE_EV_JOIN, /* a socket was bound */
	GPE_EV_LEAVE, /* a member leaves, or is evicted */
	GPE_EV_CONSUMED, /* records were read by all local members */
	GPE_EV_LIMIT, /* a member's limit changed */
	GPE_EV_CONFIG, /* node settings changed */
	GPE_EV_BEARERS, /* number of bearers changed */
	GPE_EV_PEER_ADD, /* a remote address was configured */
	GPE_EV_PEER_DEL,
	GPE_EV_GOODBYE, /* the node ends: tell the others, then stop */
	GPE_EV_READ, /* records were read, and the host keeps them */
	GPE_EV_XFER, /* how a copy of the state has ended */
	GPE_EV_PERM, /* a group gets another owner or mode */
};

/**
 * struct gpe_position - up to where a member has delivered messages
 * @vid: the view that it was in
 * @position: how many messages to all it has delivered in that view
 */
struct gpe_position {
	struct gpe_vid vid;
	u64 position;
};

/* Whether a member takes part in state transfer; GPE_XFER_DONATE implies the
 * other one.
 */
#define GPE_XFER_RECEIVE 1 /* it asks for the state when it has joined */
#define GPE_XFER_DONATE 2 /* it gives the state to others, once it has it */

/**
 * struct gpe_ev_packet - a datagram
 * @path: index of the peer address it came from; GPE_PATHS_MAX: no peer has it
 * @hdr: its first @hdr_len bytes: at least min(@len, gpe_hdr_len()). The engine
 *	validates fields in place and reads them again later, so these bytes must
 *	not change during the step
 * @len: bytes of the datagram
 * @buf: handle of the packet that holds it, valid during the step. The engine
 *	only passes it to gpe_buf_from_packet()
 * @off: where in that packet the datagram starts
 * @more: another event follows at once, such as the next datagram of a
 *	super-packet. This step then only takes in what has come, and leaves
 *	what is due to that one
 * @discovered: out, if no peer has the address: a node of this cluster is there, so
 *	the host should make the address a path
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

/*
 * Kinds of messages: questions, and answers to them. The engine carries the kind
 * from the sender's host to the receivers'.
 */
enum gpe_rpc_kind {
	GPE_RPC_NONE,
	GPE_RPC_QUERY,
	GPE_RPC_REPLY,
	GPE_RPC_DECLINE,
};

/* Why a message cannot be sent now. */
enum gpe_block {
	GPE_BLOCK_NONE,
	GPE_BLOCK_JOINING,
	GPE_BLOCK_VIEW,		/* wedged: the node view is changing */
	GPE_BLOCK_SUSPENDED,
	GPE_BLOCK_WINDOW,	/* too much that was sent is not stable yet */
	GPE_BLOCK_CREDIT,	/* a receiver has no room */
	GPE_BLOCK_SELF,		/* only receivers on this node have no room */
};

/**
 * struct gpe_ev_submit - a message
 * @handle: where the host keeps the sender's handle
 * @buf: payload; the engine takes a reference on success only
 * @len: bytes, 0 to the group's msg_max
 * @level: enum gpe_level; out: the level that the message has
 * @unicast: send to @dst only
 * @anycast: send to one other member: they take turns, and where room is short the
 *	one with the most is chosen. Out: @dst
 * @dst: a member of the current view
 * @dsts: send to these only, each listed once; NULL: see @unicast
 * @n_dsts: how many they are, 1 to GPE_DSTS_MAX
 * @check_view: fail with -ESTALE unless @vid is the current view
 * @own_copy: the host keeps the sender's own copy apart, and limits by itself how
 *	much that is: only the other members of this node need room for the
 *	message
 * @other_user: another user sends it than the one in the identity of the member
 * @rpc: enum gpe_rpc_kind
 * @query_id: with @rpc: of the question, not 0
 * @local_space: with @own_copy, after a refusal with GPE_BLOCK_SELF: bytes for which each
 *	of these other members has room, as the host has found; 0: not known. If
 *	the message fits, only what the sender itself has not read was in the
 *	way, and the message is sent
 * @ret: out: 0, -EAGAIN, -ESTALE, -EHOSTUNREACH, -EMSGSIZE, -EINVAL,
 *	-EACCES, -EPIPE, -ENOMEM
 * @block: out: with -EAGAIN, the reason
 * @vid: in: the view demanded; out: the view that the message is sent in. With
 *	@dsts and GPE_LOSSY each copy has a view of its own, and this is the last
 *	copy's: while a view changes, only copies to new nodes get the next one.
 * @view: out: with GPE_RPC_QUERY, to all: that view, with a reference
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
 * struct gpe_ev_join - a local socket joins
 * @host: the host's object for this group, the same for all local members of
 *	the group. Actions name it until GPE_ACT_GONE of the last of these
 *	members
 * @cookie: the host's object for the socket
 * @name: group name, checked by the caller, zero-terminated
 * @props: properties asked for; a field that is 0 asks for nothing
 * @port: number of the socket, unique on this node, never 0
 * @limit: unread bytes from which senders are held back
 * @client: it becomes a client of the group, not a member: it gets only messages
 *	that are sent to it alone, and holds no sender back. @xfer_flags is 0
 * @xfer_flags: mask of GPE_QUOTA_*, 0: no state transfer
 * @saved_pos: with @xfer_flags: the state that it has kept from before, all 0: none. If no
 *	member has the present state, the one that had most begins with its own
 * @ident: its process; the engine takes a reference. NULL: not known
 * @cred: what that process may do
 * @handle: where the host keeps the engine's handle of the member. The engine
 *	writes the handle before the host carries out any action of this step;
 *	the host sets it to NULL at GPE_ACT_GONE
 * @ret: out: 0, -ENOMEM, -ENOSPC
 *
 * Later events point to the place of the handle and do not carry it. The engine
 * reads it inside the step, so a handle cannot be used after its end. If it is
 * NULL by then, the event fails with -EPIPE or does nothing.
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

/**
 * struct gpe_ev_leave - a local socket leaves
 * @handle: where the host keeps its handle
 * @reason: reason, see GPE_REASON(): leave, overrun, exit or killed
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
	GPE_XFER_RETRY, /* the member lacks the state, and wants a copy */
	GPE_XFER_COMPLETE, /* it has read all of the state */
	GPE_XFER_LOST, /* it lacks the state, and its program is not ready
				 * for a copy: GPE_XFER_RETRY follows when it is
				 */
	GPE_XFER_DISCARD, /* it wants to give up its state. Rank 0 agrees if
				 * another member can give it: GPE_XFER_IS_DISCARDED. A
				 * refusal is not told
				 */
};

/**
 * struct gpe_ev_xfer - a member has the state that it was to take, or lacks it
 * @handle: where the host keeps its handle
 * @vid: view of the copy, see gpe_xfer_rec.vid. If another one was begun since,
 *	the event has no effect
 * @result: enum gpe_xfer_result
 */
struct gpe_ev_xfer {
	struct gpe_local *const *handle;
	struct gpe_vid vid;
	u8 result;
};

/**
 * struct gpe_ev_perm - a group gets another owner or mode
 * @handle: a member or client of it, where the host keeps its handle
 * @mask: mask of GPE_PERM_*: what changes; 0: the host does not wait for the last
 *	such event any more
 * @to: the new values
 * @uid: user of the process that asks
 * @cred: its further rights, see gpe_may_change()
 * @ret: result: 0, -ENOTCONN, -ENOMEM, or -EALREADY: the last such event was not
 *	ended by one with @mask 0
 *
 * Rank 0 decides, since only there the present owner is known for certain. See
 * gpe_perm_result(). As with files, members that are in the group already keep their
 * rights.
 */
struct gpe_ev_perm {
	struct gpe_local *const *handle;
	u8 mask;
	struct gpe_perm to;
	u32 uid;
	struct gpe_cred cred;
	int ret;
};

/* Policy for a part of the cluster without a quorum; as GSOCK_PARTITION_*. */
enum gpe_partition {
	GPE_PARTITION_PRIMARY,	/* it is suspended */
	GPE_PARTITION_NONE,		/* it forms a cluster of its own, at once */
	GPE_PARTITION_N
};

/**
 * struct gpe_cfg - settings of a node
 * @id: node id, not 0
 * @cluster: hash of the cluster's name
 * @votes: votes of this node, 0 to 16
 * @expected_votes: votes of the whole cluster. 0: one for this node and one for
 *	each node that was configured as a peer; if there is no such peer and a
 *	bearer finds nodes, no votes are expected
 * @partition: enum gpe_partition; GPE_PARTITION_NONE: no votes are expected
 * @heartbeat_ns: 10 ms to 10 s
 * @detect_ns: silence before suspicion, at least 3 heartbeats
 * @host: name of the host, which other nodes show to people: printable ASCII
 *	without spaces, zero-terminated, or ""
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
	u64 wall_ns;	/* wall clock, for a new chain's first epoch */
	int ret;	/* out: 0 or -EINVAL */
};

/**
 * struct gpe_ev_bearers - bearers came or went
 * @count: how many there are
 * @discovering: how many of them also reach nodes that are not peers (multicast)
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
 * @discovered: found, not configured: removed when it is silent (GPE_ACT_PEER_EXPIRED)
 * @config_id: not 0: paths with this number lead to one node, which has one vote
 * @unreachable: nothing can be sent there now: no route, or the link is down
 *
 * GPE_EV_PEER_ADD for a path that is in use changes its other fields.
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
		/* GPE_EV_CONSUMED: struct gpe_rec, by link; out: empty */
		struct list_head *consumed;
	};
};

/* ---- actions: what must be done ---- */

enum gpe_act_type {
	GPE_ACT_SEND, /* a datagram to a set of paths */
	GPE_ACT_DELIVER, /* append a record to a group's log */
	GPE_ACT_DELIVER_ONE, /* a message for one member */
	GPE_ACT_GONE, /* a local member is out */
	GPE_ACT_WAKE, /* refused senders of a group may try again */
	GPE_ACT_NODE, /* node state or node view changed: notify */
	GPE_ACT_PEER, /* a peer went up or down: notify */
	GPE_ACT_PEER_EXPIRED, /* a path that was found is to be removed */
	GPE_ACT_PMTU_CLAMP, /* a path loses datagrams above this size */
};

struct gpe_seg {
	void *buf;
	u32 off;
	u32 len;
};

/**
 * struct gpe_act_send - a datagram
 * @paths: mask of paths; the same bytes go to each
 * @mcast: to no path, but by multicast, on all bearers that find nodes
 * @lossy: a message that nobody repeats, and no credit limits: it may be dropped, and
 *	has to be where it would hold up other datagrams
 * @hdr: @hdr_len bytes of header, in gpe_out.arena
 * @segs: @n_segs ranges of payload, which follow the header
 * @pad: zero bytes that follow the payload
 * @len: bytes of the whole datagram
 *
 * Header and ranges are valid until the next gpe_step() of this node.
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
			/* 0: left as asked; else refused or evicted */
			int error;
			u16 reason; /* see GPE_REASON() */
		} gone;
		struct {
			void *host;
			bool perm; /* the group has another owner or mode */
		} wake;
		struct {
			u32 path;
			bool up;
		} peer;		/* LOST: its path only */
		struct {
			u32 path;
			u32 mtu;
		} clamp;
	};
};

/**
 * struct gpe_out - result of a step
 * @n: number of actions
 * @more: there is more to do than fits in here: carry out these actions, then
 *	call gpe_step() again with GPE_EV_TICK before any other event
 * @used: bytes of @arena in use
 * @work: estimate of the work that grows with the size of groups, in this step and in
 *	its actions. The unit is to give one record to one member
 *
 * When GPE_ACT_DELIVER brings a view, local members that it marks as joined, and
 * the clients that are new in it, start reading with this record. For members that
 * it marks as left it is the last record, and GPE_ACT_GONE follows.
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
 * gpe_node_create() - a node without bearers and peers, a cluster of its own
 * @cfg: settings
 * @inc: incarnation: random, never used before, not 0
 * @seed: for the engine's own random numbers
 * @now_ns: time since boot, suspend included
 * @wall_ns: wall clock
 *
 * Return: the node, or NULL without memory. The caller owns it.
 */
struct gpe_node *gpe_node_create(const struct gpe_cfg *cfg, u64 inc, u64 seed,
				 u64 now_ns, u64 wall_ns);

/**
 * gpe_node_free() - free a node and everything it holds
 *
 * The host frees all records that it still owns before, by gpe_rec_free().
 */
void gpe_node_free(struct gpe_node *node);

/**
 * gpe_step() - handle timers that are due, then one event
 * @node: the node
 * @now_ns: time since boot, never less than in the call before
 * @ev: the event; its result fields are written
 * @out: out: the actions
 *
 * An event is handled completely or not at all. A packet that cannot be handled
 * is dropped and counted; other events are refused by their result field.
 */
void gpe_step(struct gpe_node *node, u64 now_ns, struct gpe_event *ev,
	      struct gpe_out *out);

/* When to call gpe_step() with GPE_EV_TICK at the latest; U64_MAX: never. */
u64 gpe_next_deadline(const struct gpe_node *node);

/*
 * The engine has a reserve of memory cells. Before a step, the host adds cells
 * of GPE_CELL_SIZE bytes, from the allocator behind gpe_alloc(), until
 * gpe_pool_need() is 0. If there are too few, the step drops its packet, or
 * refuses its event with -ENOMEM.
 */
u32 gpe_pool_need(const struct gpe_node *node);
void gpe_pool_add(struct gpe_node *node, void *cell);

/* ---- the state of a node, to be read under the same lock ---- */

enum gpe_state {
	GPE_ST_JOINING, /* in no view, looking for a cluster */
	GPE_ST_NORMAL,
	GPE_ST_WEDGED, /* promised a ballot: the view is changing */
	GPE_ST_SUSPENDED, /* no quorum */
	GPE_ST_STOPPED, /* after GPE_EV_GOODBYE */
};

/**
 * struct gpe_node_info - a node's own state and view
 * @prev_epoch: the epoch that @epoch follows, 0: a new cluster was formed
 * @left_cluster: the node has accepted the formation of a new cluster, and so takes no
 *	more part in @epoch
 * @total_votes: votes of the view; without a quorum, those of this node and of
 *	all nodes that it hears and that hear it
 * @quorum_base: votes of which @total_votes have to be a majority, 0: none are
 *	expected
 * @members: members of all groups, as rank 0 counts them; 0 on other nodes
 * @late_ns: the longest time for which this node did not run when it should
 *	have, in the last ten to twenty seconds
 * @reason: text for people: why the node is suspended or waits, which of its
 *	settings does not fit the network, or ""
 */
struct gpe_node_info {
	struct gpe_cfg cfg;
	u64 inc;
	u64 epoch;
	u64 prev_epoch;
	enum gpe_state state;
	bool left_cluster;
	bool quorate;
	u32 expected_votes;	/* as decided with the view, 0: none are */
	u32 total_votes;
	u32 quorum_base;
	u32 expected_local; /* by this node itself, 0: none */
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
/* The settings alone. Valid under the lock. */
const struct gpe_cfg *gpe_settings(const struct gpe_node *node);
/*
 * The name of the host that a node runs on, as that node says, or "" if it is not
 * known. Valid under the lock.
 */
const char *gpe_host_of(const struct gpe_node *node, u32 id, u64 inc);
/* The longest time that an answer may take in this node's view, ns. */
u64 gpe_response_time_max(const struct gpe_node *node);
/* Is @addr of this node, in its present incarnation? */
bool gpe_is_self(const struct gpe_node *node, const struct gpe_addr *addr);
/*
 * May the member or client at @port send? It may decline questions in any case. This
 * takes no handle, since a later action of the same step may have ended that already.
 */
bool gpe_may_send(const struct gpe_node *node, u32 port);

/*
 * The result of the last GPE_EV_PERM of @loc: 0, -EPERM, -ENOTCONN: @loc is not in the
 * group, -ECONNRESET: its node was cut off, and the others went on without it, or
 * -EAGAIN: not known yet. GPE_ACT_WAKE tells when it is.
 */
int gpe_perm_result(const struct gpe_local *loc);

enum gpe_xfer_status_flag {
	GPE_XFER_HAS_STATE = 1, /* the member has the state of its group */
	GPE_XFER_IS_DISCARDED =
		2, /* it has to give it up; GPE_ACT_WAKE tells of that */
	GPE_XFER_IS_DONATING = 4, /* another member takes it from this one */
	GPE_XFER_HAS_OTHER_DONOR = 8, /* another member can give it */
	GPE_XFER_NODE_ACTIVE =
		16, /* any member of this node takes or gives it */
};

/* Those facts of the mask @ask that hold for @loc. The last three look at all members. */
u32 gpe_xfer_status(const struct gpe_node *node, const struct gpe_local *loc,
		    u32 ask);
/* This node's own id and incarnation; port 0. */
void gpe_self(const struct gpe_node *node, struct gpe_addr *addr);

struct gpe_peer_info {
	u32 path;
	u32 node;		/* 0: never heard */
	u64 inc;
	bool up;
	bool two_way; /* it hears this node, too */
	bool bye;		/* it has said goodbye */
	u64 heard_ns;		/* when last heard */
	u64 timeout_ns; /* it may be silent for so long */
	u64 rtt_ns;		/* 0: unknown */
	u32 mtu;
	bool in_view;		/* that node is in this node's view */
	bool own;		/* the address is this node's own */
	u32 first_path; /* lowest path of the same node */
	u32 dup_id; /* a node there has this id, and so has another one */
	u32 expected_votes; /* votes that it expects, 0: none, or it is not up */
	u64 holddown_until; /* it is not let into the view before, 0: it is in */
	const char *reason; /* text for people: what is wrong there, or "" */
};

/* -ENOENT if there is no such path. */
int gpe_peer_info(const struct gpe_node *node, u32 path,
		  struct gpe_peer_info *info);

/**
 * struct gpe_group_info - a group as the directory has it
 * @view: latest agreed view; the caller takes a reference if it keeps it
 * @host: the host's object for the group, NULL without local members
 * @installed: id of the view that local members are in
 * @backlog: messages held for order or for a later view
 * @blocked_by: a node whose members have to read before members of this node can
 *	send, 0: none
 * @blocking: a node whose members wait for members of this node to read, 0: none
 * @slow: a node whose members have held up a sender of any node for a second or more,
 *	since they do not read, 0: none
 * @state_lost: a node with a member that has given up its state, 0: none
 * @xfer_tries: how many members were to give the state to one that still lacks it,
 *	0: no copy has begun lately; if there are several such members, this and
 *	what follows is about the one with most
 * @xfer_recipient: the node of that member
 * @xfer_donor: the node of the member that was to give it last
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

/* Finds a group by its name: 0 or -ENOENT. */
int gpe_group_find(const struct gpe_node *node, const char *name,
		   struct gpe_group_info *info);
/* The first group whose gid is above @after_gid; -ENOENT: there is none. */
int gpe_group_next(const struct gpe_node *node, u64 after_gid,
		   struct gpe_group_info *info);

/*
 * Does the member @taker of the group still wait for the copy with this token?
 * Not if it has left, or if another copy was begun since.
 */
bool gpe_xfer_is_current(const struct gpe_node *node, const char *name,
			 const struct gpe_addr *taker, u64 token);

/* The sender of a datagram, as far as its first GPE_PKT_ORIGIN_LEN bytes tell. */
enum gpe_pkt_origin {
	GPE_PKT_ORIGIN_NONE, /* not a node, or this very node */
	GPE_PKT_ORIGIN_NODE, /* a node of this cluster */
	GPE_PKT_ORIGIN_CLUSTER, /* a node of another cluster */
	GPE_PKT_ORIGIN_VERSION, /* a node with another version of the packets */
};

#define GPE_PKT_ORIGIN_LEN 32
enum gpe_pkt_origin gpe_pkt_origin(const struct gpe_node *node, const u8 *hdr,
				   u64 *cluster);
/* The id and incarnation that such bytes name as their sender. */
void gpe_sender(const u8 *hdr, struct gpe_addr *addr);
/* The length of the header part that such bytes state, at most GPE_HDR_MAX. */
u32 gpe_hdr_len(const u8 *hdr);
/* Do such bytes begin a best-effort message, which the host may drop? */
bool gpe_hdr_lossy(const u8 *hdr);

/*
 * Counters. Their names are those in sysfs and netlink.
 *
 * beat_late_* count heartbeats by how late they came. A heartbeat is due one
 * period of this node's own heartbeats after the one before, and counts in the
 * first line whose limit it does not reach.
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
