/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Messages and control items, as long as the engine holds them. An item is one
 * numbered part of a stream: a fragment of a message, or a control item. Part
 * of base/, which uses no other part of the engine.
 */
#ifndef GPE_BASE_MSG_H
#define GPE_BASE_MSG_H

#include "gpe.h"
#include "base/ctx.h"
#include "base/set.h"

struct gpe_epoch;
struct gpe_sender;
struct gpe_unread;

/*
 * Types of items, as on the wire. Those from GPE_IT_ORDER on are control items:
 * each is one item, has its content in the packet's header part, and counts in
 * a window apart from messages.
 */
enum gpe_item_type {
	GPE_IT_DATA = 1, /* message to all members */
	GPE_IT_UNICAST, /* message to one member, in a pair's region */
	GPE_IT_ORDER, /* record: which total messages are next */
	GPE_IT_MARK, /* marker: its sender has applied a change */
	GPE_IT_OPEN, /* a group's view is installed at the sender */
	GPE_IT_LOG, /* a change of the directory */
	GPE_IT_REQ, /* request for a change, to rank 0 */
	GPE_IT_REJECT, /* refusal of a request */
	GPE_IT_N
};

/* Flags of a message, with the values that they have on the wire. */
#define GPE_MSG_OTHER_USER 0x40 /* see gpe_ev_submit.other_user */
#define GPE_MSG_CLIENT	0x20	/* a client has sent it */
#define GPE_MSG_NO_CREDIT 0x10 /* it is to a client, and has taken no credit */
#define GPE_MSG_RPC 0x08 /* question or answer: it has a number */
#define GPE_MSG_FLAGS	0x78

/* Fragments in a block. A block is one cell; a message has a list of them. */
#define GPE_BLK_FRAGS 26

struct gpe_fragblk {
	struct gpe_fragblk *next;
	u32 have;	/* mask of the fragments that are here */
	u32 nr;		/* first fragment / GPE_BLK_FRAGS */
	struct gpe_seg frag[GPE_BLK_FRAGS];
};

/**
 * struct gpe_msg - a message, or a control item of a stream
 * @rec: head as a delivered record
 * @refs: references: of the stream until the message is stable, of the stage
 *	until it is delivered, of the log until it is read. The host's lock
 *	protects them, so this is a plain number
 * @type: enum gpe_item_type
 * @level: enum gpe_level
 * @rank: rank of the stream's sender, in the epoch of the stream
 * @dispatched: the groups or the directory have taken it from the stream
 * @early: of order none, and taken before its turn in the stream
 * @ordered: has its place in the stage's list of total messages
 * @urgent: other nodes wait until it is stable, so they are told at once
 * @charged: it counts in gpe_ctx.backlog
 * @flags: mask of GPE_MSG_*
 * @epoch: epoch of its stream
 * @first_seq: number of its first item in the stream
 * @n_frags: number of its fragments; @n_received of them are here
 * @frag_len: bytes of every fragment but the last
 * @len: payload bytes of the whole message
 * @unread: where the message counts as unread while it is owed (gpe_rec.holds_credit)
 * @credit: number of the credit entry in which it counts as unread
 * @lamport: Lamport clock of its sender
 * @dep_rec: place of the last order record that its sender had used in this view
 * @rec_seq: place of the record that orders it, 0: none yet
 * @vec: what else its sender had delivered, NULL: nothing new
 * @seq: entry in the stream's list, which is in order of @first_seq
 * @q: entry in the queue of its sender in a stage, or in another list of items
 *	that wait
 * @tq: entry in the stage's list of total messages, or before that in the
 *	stream's list of messages without a record
 * @from: its sender in the stage where it waits, NULL: @q is in another list
 * @buf: payload of an own message, or of one that has a single fragment: @len
 *	bytes from @off. NULL if several fragments were received: they are in
 *	@blk
 * @ident: once it is delivered: of the client that has sent it, NULL: not known
 * @user_vid: once it is delivered: id of the view that its readers are in
 * @store: of a received message: see gpe_buf_from_packet()
 * @inl: content of a control item, @inl_len bytes
 */
struct gpe_msg {
	struct gpe_rec rec;
	u32 refs;
	u8 type;
	u8 level;
	u8 rank;
	bool dispatched;
	bool early;
	bool ordered;
	bool urgent;
	bool charged;
	u8 flags;
	u8 inl_len;
	u16 n_frags;
	u16 n_received;
	u32 frag_len;
	u32 len;
	u32 off;
	u64 epoch;
	u64 first_seq;
	u64 gid;
	struct gpe_vid vid;
	struct gpe_addr sender;
	struct gpe_unread *unread;
	u32 dst_port;
	u64 position;
	u64 lamport;
	u64 dep_rec;
	u64 rec_seq;
	struct gpe_vec *vec;
	struct list_head seq;
	struct list_head q;
	struct list_head tq;
	struct gpe_sender *from;
	void *buf;
	struct gpe_fragblk *blk;
	struct gpe_ident *ident;
	union {
		struct {
			struct gpe_vid user_vid;
			u64 credit;
			u32 query_id; /* with GPE_MSG_RPC */
			union gpe_store store;
		};
		u8 inl[GPE_INLINE_MAX];
	};
};

/* Bytes of one entry of a vector: a sequence number. */
#define GPE_VEC_SEQ 6

/**
 * struct gpe_vec - what the sender of a causal message had delivered before it
 * @mask: the senders, by rank, of which it had delivered more than its last
 *	message said
 * @seq: for each node in @mask, where the last message of that sender ends that
 *	has order causal or above: a 48-bit number, big-endian, as on the wire
 *
 * A vector counts only messages of the same group and view. If it counted all
 * items of a stream, a causal message could wait for a total one of another
 * group, which may wait for it. gpe_msg.dep_rec says what the sender had
 * delivered in total order.
 *
 * The algorithm is that of Birman, Schiper and Stephenson (Lightweight causal
 * and atomic group multicast, 1991), with places in streams instead of
 * counters.
 */
struct gpe_vec {
	struct gpe_set mask;
	u8 seq[GPE_VEC_SEQ * (GPE_NODES_MAX - 1)];
};

static inline bool gpe_item_is_ctl(u8 type)
{
	return type >= GPE_IT_ORDER;
}

static inline u64 gpe_msg_last_seq(const struct gpe_msg *msg)
{
	return msg->first_seq + msg->n_frags - 1;
}

/* The credit that a message with @len bytes of payload needs at a receiver. */
static inline u32 gpe_cost(u32 len)
{
	return len + GPE_RECORD_COST;
}

/* Counts @msg in the backlog, until gpe_msg_uncharge() or its last reference. */
static inline void gpe_msg_charge(struct gpe_ctx *ctx, struct gpe_msg *msg)
{
	msg->charged = true;
	ctx->backlog += gpe_cost(msg->len);
}

/* @msg has left its stream and its stage: at most the host still has it. */
static inline void gpe_msg_uncharge(struct gpe_ctx *ctx, struct gpe_msg *msg)
{
	if (msg->charged)
		ctx->backlog -= gpe_cost(msg->len);
	msg->charged = false;
}

/* A message with one reference; NULL if no cell is left. */
struct gpe_msg *gpe_msg_new(struct gpe_ctx *ctx, u8 type);
static inline void gpe_msg_get(struct gpe_msg *msg)
{
	msg->refs++;
}

void gpe_msg_put(struct gpe_ctx *ctx, struct gpe_msg *msg);
/* The payload of fragment @idx; false if it is not here. */
bool gpe_msg_frag(const struct gpe_msg *msg, u32 idx, struct gpe_seg *seg);
/* The node view @ep, with one reference; NULL without memory. */
struct gpe_nodes *gpe_nodes_new(const struct gpe_epoch *ep);
/* A view with one reference, and room for its entries; or NULL. */
struct gpe_view *gpe_view_new(u32 n, u32 n_left, u32 n_clients);

/* Bytes of @view, without identities. */
static inline u32 gpe_view_size(const struct gpe_view *view)
{
	return sizeof(*view) + gpe_view_len(view) * sizeof(view->m[0]);
}

/* Has @view the same members as the one before, and the same id? */
static inline bool gpe_view_clients_only(const struct gpe_view *view)
{
	return view->id.epoch != view->stamp.epoch ||
	       view->id.seq != view->stamp.seq;
}

/* Index of @addr in @view, for gpe_user(); gpe_users() if it is not there. */
static inline u32 gpe_user_find(const struct gpe_view *view,
				const struct gpe_addr *addr)
{
	u32 i = 0;

	while (i < gpe_users(view) &&
	       !gpe_addr_equal(&gpe_user(view, i)->addr, addr))
		i++;
	return i;
}

/* Enters a member of another view, as one that has stayed. */
static inline void gpe_member_copy(struct gpe_member *to,
				   const struct gpe_member *from)
{
	to->addr = from->addr;
	to->reason = from->reason;
	to->ident = gpe_ident_get(from->ident);
}

#endif /* GPE_BASE_MSG_H */
