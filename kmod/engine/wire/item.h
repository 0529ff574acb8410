/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Contents of control items (requests, log entries) and of CREDIT packets. */
#ifndef GPE_WIRE_ITEM_H
#define GPE_WIRE_ITEM_H

#include "gpe.h"
#include "wire/format.h"

struct gpe_epoch;
struct gpe_pkt;

enum gpe_credit_kind {
	GPE_CREDIT_UPDATE,
	GPE_CREDIT_REQUEST,
	GPE_CREDIT_RECALL, /* an update that asks for the unused credit back */
};

/* Flags of an update. */
#define GPE_CREDIT_SLOW 1 /* a local member is a slow consumer */

/* Size of an identity without length byte and label; maximum total size. */
#define GPE_IDENT_FIXED (GPE_LEN(ident) - 1)
#define GPE_IDENT_LEN (1 + GPE_IDENT_FIXED + GPE_LABEL_MAX)

/*
 * A point in the deliveries of a group: after @n_safe safe messages of view @vid.
 * Only safe messages are delivered in the same order by partitioned members.
 */
struct gpe_position {
	struct gpe_vid vid;
	u64 n_safe;
};

/* A timeline up to position @end; see group/timeline.c. @id 0: none. */
struct gpe_timeline {
	u64 id;
	struct gpe_position end;
};

/**
 * struct gpe_version - what the state of a replica contains; all 0: no state
 * @history: its timeline, up to its position; then that timeline's ancestors
 * @changed: position at which it last changed; 0 if not since it was founded
 * @n_msgs: multicasts of any order in its last view, modulo 2^16; breaks ties
 * @standalone: founded on a node without a cluster, and has never been in one
 */
struct gpe_version {
	struct gpe_timeline history[GPE_ANCESTORS];
	struct gpe_position changed;
	u16 n_msgs;
	bool standalone;
};

/* Flags of a state request. STANDALONE exists only on the wire. */
enum {
	GPE_REQ_PASSIVE = 1, /* the program is not ready for a state event */
	GPE_REQ_RELEASE = 2, /* it may be listed as synced or receiving */
	GPE_REQ_FORCE = GPE_XFER_FORCE,
	GPE_REQ_EXISTING = GPE_XFER_EXISTING,
	GPE_REQ_STANDALONE = 0x10,
	GPE_REQ_UPDATE = 0x20, /* only options or the hint have changed */
};

/**
 * struct gpe_request - a member's request to change the directory
 * @op: enum gpe_dir_op
 * @reason: see GPE_REASON(). Join, connect: 0 or GPE_REASON_MERGED, and
 *	for a join GPE_JOIN_DONOR. GPE_OP_XFER: GPE_REQ_*. GPE_OP_PERM: see
 *	GPE_PERM_REASON(). GPE_OP_BARRIER: GPE_BARRIER_REQ_*
 * @port: the member, on the node that sends the request
 * @props: join, connect: requested properties. GPE_OP_PERM: owner and mode
 * @cred: join, connect, GPE_OP_PERM: credentials of the process
 * @uid: GPE_OP_PERM: uid of that process
 * @victim: GPE_OP_PERM: see gpe_ev_perm.victim
 * @grp_id, @hint, @version: GPE_OP_XFER, instead of all other fields below @port
 * @name: the group
 * @ident: join, connect: the process, encoded by gpe_ident_encode()
 */
struct gpe_request {
	u8 op;
	u16 reason;
	u32 port;
	union {
		struct {
			struct gpe_props props;
			struct gpe_cred cred;
			u32 uid;
			struct gpe_addr victim;
			char name[GPE_NAME_MAX + 1];
			u8 ident[GPE_IDENT_LEN];
		};
		struct {
			u64 grp_id;
			u8 hint[GPE_HINT_LEN];
			struct gpe_version version;
		};
	};
};

enum gpe_dir_op {
	GPE_OP_JOIN = 1,
	GPE_OP_CONNECT, /* clients connect */
	GPE_OP_LEAVE, /* members or clients leave */
	GPE_OP_XFER, /* state transfers start */
	GPE_OP_XFER_END, /* state transfer done, or state lost */
	GPE_OP_PERM, /* change of owner or mode, or an eviction */
	GPE_OP_BARRIER, /* the donors of the nodes have joined */
	GPE_OP_FLOOR, /* the nodes have finished the ended views */
	GPE_OP_BULK, /* a group moves to the bulk traffic class */
	GPE_OP_NORMAL, /* log only: it returns to the normal class */
};

/* Reasons of a GPE_OP_BARRIER request. */
enum {
	GPE_BARRIER_REQ_REPORT, /* the members of the node have rejoined */
	GPE_BARRIER_REQ_FORGET, /* the administrator gives up absent donors */
};

/* Results of GPE_OP_BARRIER: for which absent donors bootstraps still wait. */
enum {
	GPE_BARRIER_PARTIAL, /* those of the nodes outside the epoch */
	GPE_BARRIER_COMPLETE, /* none: all votes of the record are present */
	GPE_BARRIER_FORCED, /* none: the administrator has given them up */
};

/* Flag in the reason of a join: the member donates the state. */
#define GPE_JOIN_DONOR 0x80

/* Reason codes of GPE_OP_XFER_END: the member has or lacks the state. */
enum { GPE_XFER_END_OK, GPE_XFER_END_FAILED };

/* The coordinator batches joins, connects and leaves: the first three ops. */
#define GPE_OPS 3

static inline bool gpe_op_enters(u8 op)
{
	return op == GPE_OP_JOIN || op == GPE_OP_CONNECT;
}

static inline bool gpe_op_is_class(u8 op)
{
	return op == GPE_OP_BULK || op == GPE_OP_NORMAL;
}

/*
 * Return true if @op concerns the nodes of the epoch, and names no group. The
 * barrier states that their members have rejoined their groups, and the floor
 * that they have finished the views that have ended.
 */
static inline bool gpe_op_is_global(u8 op)
{
	return op == GPE_OP_BARRIER || op == GPE_OP_FLOOR;
}

#define GPE_PORT_RANGES_MAX \
	((GPE_INLINE_MAX - GPE_LEN(log)) / GPE_LEN(port_range))

/* gpe_port_range.reason in GPE_OP_PERM: mask of GPE_PERM_* and a serial number. */
#define GPE_PERM_REASON(mask, nr) ((u16)((mask) | (nr) << 5))
#define GPE_PERM_MASK(reason) \
	((reason) & (GPE_PERM_ALL | GPE_PERM_EVICT | GPE_PERM_MANAGE))
/* In place of the requester's port in GPE_OP_PERM: the administrator of the node. */
#define GPE_NODE_PORT U32_MAX

/*
 * gpe_port_range.reason of a recipient in GPE_OP_XFER: enum gpe_xfer_kind, and
 * the following flags.
 */
#define GPE_XFER_REASON(kind, flags) ((kind) | (flags) << 8)
#define GPE_XFER_KIND(reason) ((reason) & 0xff)
#define GPE_XFER_FLAGS(reason) ((reason) >> 8)
#define GPE_BOOTSTRAP_FORCED 1 /* see gpe_xfer_rec.forced */
#define GPE_BOOTSTRAP_STANDALONE 2 /* see gpe_version.standalone */

/**
 * struct gpe_port_range - members on one node with consecutive ports
 * @port: the first port
 * @reason: see GPE_REASON(), GPE_XFER_REASON() and GPE_PERM_REASON(). For join
 *	and connect, the high byte is used by gpe_log_ident()
 * @rank: rank of their node in the current epoch; GPE_NO_RANK: the range is
 *	cancelled
 * @extra: number of members after the first
 */
struct gpe_port_range {
	u32 port;
	u16 reason;
	u16 rank;
	u8 extra;
} __packed; /* so that a log entry fits into a cell */

/**
 * struct gpe_log_entry - one change to a group in the directory log
 * @op: enum gpe_dir_op
 * @n: number of port ranges
 * @members: number of members in those ranges
 * @index: log index
 * @grp_id: the group; GPE_OP_BARRIER: a GPE_BARRIER_* value
 * @props: properties of a new group; GPE_OP_PERM: owner and mode
 * @name: group name for a new group and for GPE_OP_PERM, else empty
 * @range: the members. GPE_OP_XFER: pairs of recipient and donor; without a
 *	donor the recipient is repeated. GPE_OP_PERM: the requester, then any victim
 * @ident_len: bytes in @ident
 * @ident: join, connect: concatenated identities. GPE_OP_XFER: the hint of all
 *	recipients, or for a bootstrap struct gpe_w_branch
 */
struct gpe_log_entry {
	u8 op;
	u8 n;
	u8 ident_len;
	u32 members;
	u64 index;
	u64 grp_id;
	struct gpe_props props;
	char name[GPE_NAME_MAX + 1];
	struct gpe_port_range range[GPE_PORT_RANGES_MAX];
	u8 ident[GPE_INLINE_MAX - GPE_LEN(log) - GPE_LEN(port_range)];
};

/*
 * Return the encoded identity of @range, or NULL if it has none. The high byte
 * of its reason is the offset in gpe_log_entry.ident, plus 1.
 */
static inline const u8 *gpe_log_ident(const struct gpe_log_entry *log,
				      const struct gpe_port_range *range)
{
	u32 ref = range->reason >> 8;

	return ref ? log->ident + ref - 1 : NULL;
}

/* Decode and validate the body of CREDIT. Return as gpe_wire_decode() does. */
int gpe_credit_decode(const u8 *p, u32 len, struct gpe_pkt *pkt);
/* Return true if the @len bytes at @inl are valid for a control item of @type. */
bool gpe_item_check(u8 type, const u8 *inl, u32 len);
bool gpe_name_ok(const u8 *p, u32 len);
/* Validate properties; required before gpe_props_decode(). */
bool gpe_props_ok(const struct gpe_w_props *w);
void gpe_props_encode(const struct gpe_props *props, struct gpe_w_props *w);
void gpe_props_decode(struct gpe_props *props, const struct gpe_w_props *w);
/*
 * Return true if a directory log entry is well formed. Consistency with the
 * directory is checked when the entry is applied.
 */
bool gpe_log_check(const u8 *p, u32 len);
/* Encoders return the bytes written. Decoders require validated input. */
u8 gpe_request_encode(const struct gpe_request *req, u8 *p);
void gpe_request_decode(struct gpe_request *req, const u8 *p);
u8 gpe_log_encode(const struct gpe_log_entry *log, u8 *p);
void gpe_log_decode(struct gpe_log_entry *log, const u8 *p);
/* Encode timeline @id and its GPE_ANCESTORS @ancestors. */
u8 gpe_branch_encode(u8 *p, u64 id, const struct gpe_timeline *ancestors);
/* Decode struct gpe_w_branch, in which any value is valid. Return the id. */
u64 gpe_branch_decode(struct gpe_timeline *ancestors, const u8 *p);
/*
 * Encode an identity as length byte, pid, uid, gid, role, hold and label, or NULL as
 * a single 0. Return the bytes written, at most GPE_IDENT_LEN.
 */
u32 gpe_ident_encode(u8 *p, const struct gpe_ident *ident);
/* Set gpe_hold.resumed in the encoded identity at @p, if that has a hold. */
void gpe_ident_mark_resumed(u8 *p);
/* Return the size of the identity in the @len bytes at @p, or 0 if malformed. */
u32 gpe_ident_check(const u8 *p, u32 len);
/*
 * Decode a validated identity and return a reference to it, reusing @last if
 * that is equal. Return NULL if out of memory.
 */
struct gpe_ident *gpe_ident_decode(const u8 *p, struct gpe_ident *last);

#endif /* GPE_WIRE_ITEM_H */
