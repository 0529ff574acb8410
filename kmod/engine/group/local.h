/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Local members: the sockets of this node that are in a group, or ask to be.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_LOCAL_H
#define GPE_GROUP_LOCAL_H

#include "gpe.h"

struct gpe_group;
struct gpe_run;
struct gpe_unread;

enum gpe_local_state {
	GPE_LS_ASK,	/* a request to join is to be sent */
	GPE_LS_ASKED,	/* it was sent in this epoch */
	GPE_LS_IN,	/* in the directory */
	GPE_LS_LEAVE,	/* a request to leave is to be sent */
	GPE_LS_LEFT,	/* it was sent in this epoch */
	GPE_LS_OUT,	/* out of the directory, waits for its last view */
	GPE_LS_GONE,	/* GPE_ACT_GONE is due */
};

/* How far a local member has got with the state of its group. */
enum gpe_local_copy {
	GPE_LC_NONE,	/* it does not take part, or has not joined yet */
	GPE_LC_ASK,	/* a request for the state is to be sent */
	GPE_LC_ASKED,	/* it was sent in this epoch */
	GPE_LC_LOSE,	/* see GPE_COPY_LOST: a request has to say so */
	GPE_LC_LOST,	/* it was sent in this epoch */
	GPE_LC_SHED,	/* rank 0 has agreed that it gives up the state */
	GPE_LC_TAKES,	/* a donor was named: the host says how that ends */
	GPE_LC_TELL,	/* it has the state: a request has to say so */
	GPE_LC_TOLD,	/* it was sent in this epoch */
	GPE_LC_HAS,	/* all nodes know that it has the state */
	GPE_LC_OFFER,	/* the same, and a request for GPE_COPY_SHED is to be sent */
};

/**
 * struct gpe_wish - a process wants its group to have another owner or mode
 * @to: the new values
 * @uid: user of the process
 * @who: its further rights
 * @why: names the request: mask of GPE_PERM_* and a serial number, see GPE_PERM_WHAT()
 * @sent: the request was sent in this epoch
 * @error: see gpe_perm_result()
 */
struct gpe_wish {
	struct gpe_perm to;
	u32 uid;
	struct gpe_who who;
	u16 why;
	bool sent;
	int error;
};

/**
 * struct gpe_local - a local socket in a group
 * @list: in run->locals, from GPE_EV_JOIN to GPE_ACT_GONE
 * @by_port: in run->ports, for the same time
 * @work: in run->work_locals while a request is due, in gpe_group.outs while
 *	it waits for its last view, in run->gone while GPE_ACT_GONE is due
 * @in_grp: in gpe_group.locals or gpe_group.clients
 * @turn: in gpe_group.fresh until it has had its first view
 * @by_limit: in gpe_group.limits, if it is a member
 * @grp: its group, NULL until the directory has the member
 * @unread: what the local members of its group have yet to read
 * @inc: incarnation of this node when the directory took the member in
 * @limit: bytes of unread records from which senders are held back
 * @why: reason given for the leave, see GPE_WHY()
 * @client: it is a client, not a member
 * @bound_ns: when the socket was bound
 * @refused_at: a client that was connected before: when it was refused first
 *	since then, 0: it was not
 * @fresh: has not had its first view since it joined or rejoined
 * @again: has had a view since it was bound, and then lost its group: it was in
 *	another part of the cluster
 * @ident: its process, NULL: not known
 * @who: rights of the process, besides those of its user and group
 * @may: mask of GPE_MAY_*: what it may do in @grp, as it was when it joined
 * @in_vid: its first view
 * @out_vid: the view that lists it as left
 * @share: mask of GPE_SHARE_*
 * @copy: enum gpe_local_copy
 * @wishes: serial number of its last @wish. Only 13 bits are sent, so the count is
 *	per socket: no other socket can bring it round to an unanswered request
 * @wish: owner and mode that its group is to get, or NULL
 * @cut: view of its last copy, see gpe_copy_rec.vid
 * @had: the state that it has kept from before, see gpe_ev_join.had
 * @error: for GPE_ACT_GONE
 */
struct gpe_local {
	struct list_head list;
	struct rb_node by_port;
	struct list_head work;
	struct list_head in_grp;
	struct list_head turn;
	struct rb_node by_limit;
	void *host;
	void *cookie;
	struct gpe_group *grp;
	struct gpe_unread *unread;
	struct gpe_ident *ident;
	struct gpe_props props;
	struct gpe_who who;
	u8 may;
	enum gpe_local_state state;
	u64 inc;
	u32 port;
	u32 limit;
	u16 why;
	bool client;
	u64 bound_ns;
	u64 refused_at;
	bool fresh;
	bool again;
	struct gpe_vid in_vid;
	struct gpe_vid out_vid;
	u8 share;
	u8 copy;
	u16 wishes;
	struct gpe_wish *wish;
	struct gpe_vid cut;
	struct gpe_place had;
	int error;
	char name[GPE_NAME_MAX + 1];
};

/* Queues GPE_ACT_GONE for @loc, whatever it waited for. */
void gpe_local_gone(struct gpe_run *run, struct gpe_local *loc);
void gpe_local_free(struct gpe_run *run, struct gpe_local *loc);
/* Queues the next request of @loc: to join, to leave, or for the state. */
void gpe_local_work(struct gpe_run *run, struct gpe_local *loc);
/* The local member with the lowest port above @port, or NULL. */
struct gpe_local *gpe_local_after(const struct gpe_run *run, u32 port);
/* The local member after @loc by port, or NULL. */
struct gpe_local *gpe_local_succ(const struct gpe_local *loc);
/*
 * The local member with this port, or NULL. From the network @port may be 0,
 * which no member has.
 */
struct gpe_local *gpe_local_by_port(const struct gpe_run *run, u32 port);
/*
 * The latest change of @grp has added @loc. Does nothing if @loc is in a group,
 * is gone, or has asked for another group.
 */
void gpe_local_enter(struct gpe_run *run, struct gpe_local *loc,
		     struct gpe_group *grp);
/*
 * The latest change of @grp has removed @loc. GPE_ACT_GONE follows when that
 * view is installed.
 */
void gpe_local_out(struct gpe_local *loc, struct gpe_group *grp, u16 why);
/*
 * @grp has no members any more, so its local clients are out as well: they get
 * -ECONNRESET.
 */
void gpe_clients_out(struct gpe_group *grp);
/*
 * The latest view of @grp is where @loc gets the state: @why is that of the
 * change, see GPE_COPY_WHY(). gpe_local_got(): all nodes know that it has it.
 */
void gpe_local_cut(struct gpe_local *loc, const struct gpe_group *grp, u16 why);
void gpe_local_got(struct gpe_run *run, struct gpe_local *loc,
		   struct gpe_group *grp, u16 why);
/* @grp has another owner or mode: the host is told, and local members note it. */
void gpe_local_perm(struct gpe_run *run, struct gpe_group *grp);
/* The request @why of @loc for that has ended. Nothing happens if it is not the last. */
void gpe_wish_end(struct gpe_run *run, struct gpe_local *loc, u16 why,
		  int error);
/* Adds the limit of @loc to those of its group, or removes it. */
void gpe_limit_add(struct gpe_local *loc);
void gpe_limit_del(struct gpe_local *loc);
/* Adds a new @loc to the lists of the node. */
void gpe_local_link(struct gpe_run *run, struct gpe_local *loc);

#endif /* GPE_GROUP_LOCAL_H */
