/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The contents of control items, and of CREDIT packets. A request asks for a
 * change of the directory; the log is the list of all changes in an epoch. Part
 * of wire/, which keeps no state and uses only base/.
 */
#ifndef GPE_WIRE_ITEM_H
#define GPE_WIRE_ITEM_H

#include "gpe.h"
#include "wire/format.h"

struct gpe_epoch;
struct gpe_pkt;

/*
 * Kinds of entries in a CREDIT packet: a limit; a question for one; a limit
 * that includes a grant which was not used yet.
 */
enum { GPE_CREDIT_UPDATE, GPE_CREDIT_REQUEST, GPE_CREDIT_HELD };

/* Bytes of such an entry. */
#define GPE_CREDIT_LEN	GPE_LEN(credit)

/* Bytes of an identity without its length and its label; and at most. */
#define GPE_IDENT_FIXED	(GPE_LEN(ident) - 1)
#define GPE_IDENT_LEN	(1 + GPE_IDENT_FIXED + GPE_LABEL_MAX)

/**
 * struct gpe_request - a member asks for a change of the directory
 * @op: enum gpe_dir_op
 * @reason: reason, see GPE_REASON(); of those that come: 0 or GPE_REASON_MERGED;
 *	GPE_OP_XFER: 1 if it can give the state to others later, else 0;
 *	GPE_OP_PERM: see GPE_PERM_REASON()
 * @port: the member; it is on the node that sends the request
 * @props: of those that come: properties asked for; GPE_OP_PERM: owner and mode
 * @cred: for joins and GPE_OP_PERM: the rights of the process
 * @uid: GPE_OP_PERM: user of that process
 * @saved_pos: GPE_OP_XFER: the state that it has kept
 * @name: the group
 * @ident: of those that come: the process, as gpe_ident_encode() writes it
 */
struct gpe_request {
	u8 op;
	u16 reason;
	u32 port;
	struct gpe_props props;
	struct gpe_cred cred;
	u32 uid;
	struct gpe_position saved_pos;
	char name[GPE_NAME_MAX + 1];
	u8 ident[GPE_IDENT_LEN];
};

/* Bytes of the properties of a group. */
#define GPE_PROPS_LEN	GPE_LEN(props)

/*
 * Bytes of a request without its name and identity, and what GPE_OP_XFER and
 * GPE_OP_PERM have besides.
 */
#define GPE_REQ_FIXED	GPE_LEN(request)
#define GPE_REQ_POSITION GPE_LEN(position)
#define GPE_REQ_UID	4
#define GPE_REJECT_LEN GPE_LEN(reject)

enum gpe_dir_op {
	GPE_OP_JOIN = 1,
	GPE_OP_CONNECT, /* the same for clients */
	GPE_OP_LEAVE, /* members and clients leave */
	GPE_OP_XFER, /* members get the state of their group */
	GPE_OP_XFER_END, /* members have got it, or lost it */
	GPE_OP_PERM, /* a group gets another owner or mode */
	GPE_OP_ROLLCALL, /* a roll call, or its answer: names no group */
};

/* Reasons of GPE_OP_XFER_END: the member has the state, lacks it, or gives it up. */
enum { GPE_XFER_END_OK, GPE_XFER_END_FAILED, GPE_XFER_END_DISCARD };

/* These three are collected in drafts. */
#define GPE_OPS		3

/* Does @op bring new members or clients? */
static inline bool gpe_op_enters(u8 op)
{
	return op == GPE_OP_JOIN || op == GPE_OP_CONNECT;
}

/* Bytes of the head of a change, and of one run of members. */
#define GPE_LOG_HEAD	GPE_LEN(log)
#define GPE_PORT_RANGE_LEN GPE_LEN(port_range)
#define GPE_PORT_RANGES_MAX \
	((GPE_INLINE_MAX - GPE_LOG_HEAD) / GPE_PORT_RANGE_LEN)

/* Bytes of gpe_log.ident in GPE_OP_XFER: see gpe_xfer_rec.token. */
#define GPE_TOKEN_LEN	8

/* gpe_port_range.reason in GPE_OP_PERM: mask of GPE_PERM_*, and a serial number. */
#define GPE_PERM_REASON(what, nr) ((u16)((what) | (nr) << 3))
#define GPE_PERM_MASK(why) ((why)&GPE_PERM_ALL)

/* Rank of a run that is void. */
#define GPE_NO_RANK	0xff

/* gpe_port_range.reason in GPE_OP_XFER: how it comes to the state, and can it give it? */
#define GPE_XFER_REASON(how, gives) ((how) | (gives) << 8)
#define GPE_XFER_KIND(why) ((why)&0xff)
#define GPE_XFER_CAN_DONATE(why) (!!((why) >> 8))

/**
 * struct gpe_port_range - a run: members on one node with consecutive ports
 * @port: port of the first
 * @reason: reason, see GPE_REASON(); of those that come, its upper half is for
 *	gpe_log_ident(); GPE_OP_XFER: see GPE_XFER_REASON(); GPE_OP_PERM: see
 *	GPE_PERM_REASON()
 * @rank: their node, in the epoch of the log; GPE_NO_RANK: the run is void
 * @extra: how many members follow the first
 */
struct gpe_port_range {
	u32 port;
	u16 reason;
	u8 rank;
	u8 extra;
};

/**
 * struct gpe_log_entry - a change of the directory: members join a group, leave it, or
 *	get its state; or it gets another owner or mode
 * @op: enum gpe_dir_op
 * @n: number of runs
 * @members: number of members in them
 * @change: number of the change
 * @gid: the group
 * @props: properties of the group, if it is new; GPE_OP_PERM: owner and mode
 * @name: name of the group if it is new, and in GPE_OP_PERM; else empty
 * @range: the members. GPE_OP_XFER: pairs of a taker and its donor, which is the
 *	taker itself if nobody gives
 * @ident_len: bytes of @ident
 * @ident: of those that come: the processes that they belong to, one after the
 *	other. GPE_OP_XFER: a token
 */
struct gpe_log_entry {
	u8 op;
	u8 n;
	u8 ident_len;
	u32 members;
	u64 change;
	u64 gid;
	struct gpe_props props;
	char name[GPE_NAME_MAX + 1];
	struct gpe_port_range range[GPE_PORT_RANGES_MAX];
	u8 ident[GPE_INLINE_MAX - GPE_LOG_HEAD - GPE_PORT_RANGE_LEN];
};

/*
 * Where the identity of a run begins in gpe_log.ident, from 1, is in the upper
 * half of its @why. NULL: it has none.
 */
static inline const u8 *gpe_log_ident(const struct gpe_log_entry *log,
				      const struct gpe_port_range *run)
{
	return run->reason >> 8 ? log->ident + (run->reason >> 8) - 1 : NULL;
}

/*
 * Decodes and checks the body of CREDIT; returns the same as gpe_wire_decode().
 */
int gpe_credit_decode(const u8 *p, u32 len, struct gpe_pkt *pkt);
/* Is the content of a control item well formed? */
bool gpe_item_check(u8 type, const u8 *inl, u32 len);
bool gpe_name_ok(const u8 *p, u32 len);
/* Check properties by gpe_props_ok() before they are decoded. */
bool gpe_props_ok(const struct gpe_w_props *w);
void gpe_props_encode(const struct gpe_props *props, struct gpe_w_props *w);
void gpe_props_decode(struct gpe_props *props, const struct gpe_w_props *w);
/*
 * Is a change well formed? Whether it fits the directory shows only when it is
 * applied.
 */
bool gpe_log_check(const u8 *p, u32 len);
/* Encoding returns the bytes written. Decoding is for what has been checked. */
u8 gpe_request_encode(const struct gpe_request *req, u8 *p);
void gpe_request_decode(struct gpe_request *req, const u8 *p);
u8 gpe_log_encode(const struct gpe_log_entry *log, u8 *p);
void gpe_log_decode(struct gpe_log_entry *log, const u8 *p);
/* The first member of @run. False: the run is void, or its node is not in @ep. */
bool gpe_port_range_addr(const struct gpe_epoch *ep,
			 const struct gpe_port_range *run,
			 struct gpe_addr *addr);
/*
 * Writes an identity, at most GPE_IDENT_LEN bytes: their number without this
 * byte, then pid, uid, gid and label; NULL is a single 0. Returns the bytes
 * written.
 */
u32 gpe_ident_encode(u8 *p, const struct gpe_ident *ident);
/* Bytes of the identity at @p, where @len bytes are; 0: it is malformed. */
u32 gpe_ident_check(const u8 *p, u32 len);
/*
 * The identity at @p, which has been checked, with a reference: @last, if that
 * is the same. NULL without memory.
 */
struct gpe_ident *gpe_ident_decode(const u8 *p, struct gpe_ident *last);

#endif /* GPE_WIRE_ITEM_H */
