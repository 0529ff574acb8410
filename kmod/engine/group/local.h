/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Local members: the sockets of this node that are in a group, or ask to be.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_LOCAL_H
#define GPE_GROUP_LOCAL_H

#include "gpe.h"

struct gpe_group;
struct gpe_ctx;
struct gpe_unread;

enum gpe_local_state {
	GPE_LS_JOIN_DUE, /* a request to join is to be sent */
	GPE_LS_JOIN_SENT, /* it was sent in this epoch */
	GPE_LS_JOINED, /* in the directory */
	GPE_LS_LEAVE_DUE, /* a request to leave is to be sent */
	GPE_LS_LEAVE_SENT, /* it was sent in this epoch */
	GPE_LS_REMOVED, /* out of the directory, waits for its last view */
	GPE_LS_GONE, /* GPE_ACT_GONE is due */
};

/* How far a local member has got with the state of its group. */
enum gpe_local_xfer_state {
	GPE_LX_NONE, /* it does not take part, or has not joined yet */
	GPE_LX_REQ_DUE, /* a request for the state is to be sent */
	GPE_LX_REQ_SENT, /* it was sent in this epoch */
	GPE_LX_LOST_DUE, /* see GPE_XFER_LOST: a request has to say so */
	GPE_LX_LOST_SENT, /* it was sent in this epoch */
	GPE_LX_DISCARDED, /* rank 0 has agreed that it gives up the state */
	GPE_LX_RECEIVING, /* a donor was named: the host says how that ends */
	GPE_LX_DONE_DUE, /* it has the state: a request has to say so */
	GPE_LX_DONE_SENT, /* it was sent in this epoch */
	GPE_LX_SYNCED, /* all nodes know that it has the state */
	GPE_LX_DISCARD_DUE, /* the same, and a request for GPE_XFER_DISCARD is to be sent */
};

/**
 * struct gpe_perm_req - a process wants its group to have another owner or mode
 * @to: the new values
 * @uid: user of the process
 * @cred: its further rights
 * @tag: names the request: mask of GPE_PERM_* and a serial number, see GPE_PERM_MASK()
 * @sent: the request was sent in this epoch
 * @error: see gpe_perm_result()
 */
struct gpe_perm_req {
	struct gpe_perm to;
	u32 uid;
	struct gpe_cred cred;
	u16 tag;
	bool sent;
	int error;
};

/**
 * struct gpe_local - a local socket in a group
 * @list: in ctx->locals.list, from GPE_EV_JOIN to GPE_ACT_GONE
 * @by_port: in ctx->locals.by_port, for the same time
 * @work: in ctx->locals.work while a request is due, in gpe_group.leaving while
 *	it waits for its last view, in ctx->locals.gone while GPE_ACT_GONE is due
 * @group_link: in gpe_group.locals or gpe_group.clients
 * @first_view_link: in gpe_group.joining until it has had its first view
 * @by_limit: in gpe_group.limits, if it is a member
 * @grp: its group, NULL until the directory has the member
 * @unread: what the local members of its group have yet to read
 * @inc: incarnation of this node when the directory took the member in
 * @limit: bytes of unread records from which senders are held back
 * @reason: reason given for the leave, see GPE_REASON()
 * @client: it is a client, not a member
 * @bound_ns: when the socket was bound
 * @rejected_ns: a client that was connected before: when it was refused first
 *	since then, 0: it was not
 * @awaits_view: has not had its first view since it joined or rejoined
 * @rejoining: has had a view since it was bound, and then lost its group: it was in
 *	another part of the cluster
 * @ident: its process, NULL: not known
 * @cred: rights of the process, besides those of its user and group
 * @access: mask of GPE_MAY_*: what it may do in @grp, as it was when it joined
 * @first_vid: its first view
 * @last_vid: the view that lists it as left
 * @xfer_flags: mask of GPE_QUOTA_*
 * @xfer_state: enum gpe_local_xfer_state
 * @perm_serial: serial number of its last @perm_req. Only 13 bits are sent, so the count is
 *	per socket: no other socket can bring it round to an unanswered request
 * @perm_req: owner and mode that its group is to get, or NULL
 * @xfer_vid: view of its last copy, see gpe_xfer_rec.vid
 * @saved_pos: the state that it has kept from before, see gpe_ev_join.saved_pos
 * @error: for GPE_ACT_GONE
 */
struct gpe_local {
	struct list_head list;
	struct rb_node by_port;
	struct list_head work;
	struct list_head group_link;
	struct list_head first_view_link;
	struct rb_node by_limit;
	void *host;
	void *cookie;
	struct gpe_group *grp;
	struct gpe_unread *unread;
	struct gpe_ident *ident;
	struct gpe_props props;
	struct gpe_cred cred;
	u8 access;
	enum gpe_local_state state;
	u64 inc;
	u32 port;
	u32 limit;
	u16 reason;
	bool client;
	u64 bound_ns;
	u64 rejected_ns;
	bool awaits_view;
	bool rejoining;
	struct gpe_vid first_vid;
	struct gpe_vid last_vid;
	u8 xfer_flags;
	u8 xfer_state;
	u16 perm_serial;
	struct gpe_perm_req *perm_req;
	struct gpe_vid xfer_vid;
	struct gpe_position saved_pos;
	int error;
	char name[GPE_NAME_MAX + 1];
};

/* Queues GPE_ACT_GONE for @loc, whatever it waited for. */
void gpe_local_gone(struct gpe_ctx *ctx, struct gpe_local *loc);
void gpe_local_free(struct gpe_ctx *ctx, struct gpe_local *loc);
/* Queues the next request of @loc: to join, to leave, or for the state. */
void gpe_local_schedule(struct gpe_ctx *ctx, struct gpe_local *loc);
/* The local member with the lowest port above @port, or NULL. */
struct gpe_local *gpe_local_after(const struct gpe_ctx *ctx, u32 port);
/* The local member after @loc by port, or NULL. */
struct gpe_local *gpe_local_next(const struct gpe_local *loc);
/*
 * The local member with this port, or NULL. From the network @port may be 0,
 * which no member has.
 */
struct gpe_local *gpe_local_by_port(const struct gpe_ctx *ctx, u32 port);
/*
 * The latest change of @grp has added @loc. Does nothing if @loc is in a group,
 * is gone, or has asked for another group.
 */
void gpe_local_joined(struct gpe_ctx *ctx, struct gpe_local *loc,
		      struct gpe_group *grp);
/*
 * The latest change of @grp has removed @loc. GPE_ACT_GONE follows when that
 * view is installed.
 */
void gpe_local_removed(struct gpe_local *loc, struct gpe_group *grp, u16 why);
/*
 * @grp has no members any more, so its local clients are out as well: they get
 * -ECONNRESET.
 */
void gpe_local_reset_clients(struct gpe_group *grp);
/*
 * The latest view of @grp is where @loc gets the state: @why is that of the
 * change, see GPE_XFER_REASON(). gpe_local_xfer_end(): all nodes know that it has it.
 */
void gpe_local_xfer_begin(struct gpe_local *loc, const struct gpe_group *grp,
			  u16 why);
void gpe_local_xfer_end(struct gpe_ctx *ctx, struct gpe_local *loc,
			struct gpe_group *grp, u16 why);
/* @grp has another owner or mode: the host is told, and local members note it. */
void gpe_local_perm_changed(struct gpe_ctx *ctx, struct gpe_group *grp);
/* The request @why of @loc for that has ended. Nothing happens if it is not the last. */
void gpe_local_perm_done(struct gpe_ctx *ctx, struct gpe_local *loc, u16 why,
			 int error);
/* Adds the limit of @loc to those of its group, or removes it. */
void gpe_local_limit_add(struct gpe_local *loc);
void gpe_local_limit_del(struct gpe_local *loc);
/* Adds a new @loc to the lists of the node. */
void gpe_local_link(struct gpe_ctx *ctx, struct gpe_local *loc);

#endif /* GPE_GROUP_LOCAL_H */
