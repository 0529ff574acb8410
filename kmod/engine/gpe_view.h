/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Members of groups, and views: part of the interface of gpe.h. */
#ifndef GPE_VIEW_H
#define GPE_VIEW_H

#include "gpe_env.h"

/**
 * struct gpe_vid - id of a group view: see struct group_view_id
 */
struct gpe_vid {
	u64 epoch;
	u64 seq;
};

/**
 * struct gpe_addr - a member: one socket of one incarnation of one node
 */
struct gpe_addr {
	u64 inc;
	u32 node;
	u32 port;
};

static inline bool gpe_addr_equal(const struct gpe_addr *a,
				  const struct gpe_addr *b)
{
	return a->port == b->port && a->node == b->node && a->inc == b->inc;
}

/**
 * struct gpe_ident - the process that a member belongs to
 * @refs: references: gpe_ident_get() and gpe_ident_put()
 * @pid: its number, as it sees it itself
 * @uid: its user, as a number of the initial user namespace
 * @gid: its group, likewise
 * @label: given by the program, zero-terminated; ""
 *
 * The member's node has filled it in. It does not change. Members of a process
 * that follow each other in a view share one.
 */
struct gpe_ident {
	refcount_t refs;
	u32 pid;
	u32 uid;
	u32 gid;
	char label[];
};

/* With one reference; NULL without memory. @label has @len bytes. */
struct gpe_ident *gpe_ident_new(u32 pid, u32 uid, u32 gid, const char *label,
				u32 len);
/* Both do nothing for NULL; gpe_ident_get() returns @ident. */
struct gpe_ident *gpe_ident_get(struct gpe_ident *ident);
void gpe_ident_put(struct gpe_ident *ident);

/**
 * struct gpe_member - an entry of a view
 * @change: 0 stayed, 1 joined, 2 left (as GROUP_STAYED and so on)
 * @reason: the reason if the member left, see GPE_REASON(); of all others: with which
 *	reason they have joined, 0 or GPE_REASON_MERGED
 * @ident: its process, NULL: not known
 */
struct gpe_member {
	struct gpe_addr addr;
	struct gpe_ident *ident;
	u16 change;
	u16 reason;
};

/**
 * struct gpe_view - the members of a group, as all nodes have agreed
 * @refs: references: gpe_view_get() and gpe_view_put()
 * @prev: the view before this one; the marks say what has changed since then
 * @n: number of members
 * @n_left: number of members that left since @prev
 * @n_joined: number of members that joined since @prev; they are the last of @n
 * @stamp: the change that made this object. Messages are stamped with it. If
 *	only clients have come or gone, @id is that of the view before
 * @n_clients: number of clients: sockets that use the group and are no members
 * @n_new_clients: how many of these are new; they are the last ones
 * @host_u64: for the host's own use; 0 at first
 * @m: the members in order of rank, then those that left, then the clients
 *
 * The engine does not change a view once it is published.
 */
struct gpe_view {
	refcount_t refs;
	struct gpe_vid id;
	struct gpe_vid prev;
	u32 n;
	u32 n_left;
	u32 n_joined;
	struct gpe_vid stamp;
	u32 n_clients;
	u32 n_new_clients;
	u64 host_u64;
	struct gpe_member m[];
};

/* The clients in @view. */
static inline const struct gpe_member *gpe_clients(const struct gpe_view *view)
{
	return view->m + view->n + view->n_left;
}

/* Entry @i of those that use the group: members by rank, then clients. */
static inline const struct gpe_member *gpe_user(const struct gpe_view *view,
						u32 i)
{
	return &view->m[i < view->n ? i : i + view->n_left];
}

/* How many they are. */
static inline u32 gpe_users(const struct gpe_view *view)
{
	return view->n + view->n_clients;
}

/* Entries of gpe_view.m. */
static inline u32 gpe_view_len(const struct gpe_view *view)
{
	return view->n + view->n_left + view->n_clients;
}

struct gpe_node_entry {
	u32 id;
	u32 votes;
	u64 inc;
};

/**
 * struct gpe_nodes - a node view, as members are told
 * @refs: references: gpe_nodes_get() and gpe_nodes_put()
 * @epoch: its number
 * @minority_of: 0: it goes on for the whole cluster; else it is a part without a
 *	majority, and these are the votes of the whole
 * @n: number of nodes
 * @node: the nodes by rank
 */
struct gpe_nodes {
	refcount_t refs;
	u32 n;
	u64 epoch;
	u32 minority_of;
	struct gpe_node_entry node[];
};

/* Both do nothing for NULL; gpe_nodes_get() returns @nodes. */
struct gpe_nodes *gpe_nodes_get(struct gpe_nodes *nodes);
void gpe_nodes_put(struct gpe_nodes *nodes);

void gpe_view_get(struct gpe_view *view);
void gpe_view_put(struct gpe_view *view);

/* ---- gpe_diff: what has changed between two views ---- */

#define GPE_DIFF_INCS 8

/**
 * struct gpe_diff - a comparison of two views, entry by entry
 * @consecutive: @view follows @old directly, or @old is NULL: the marks in @view
 *	already say what has changed
 * @i: the next entry
 * @at: where in a list of members the next search begins
 * @at_left: the same in @view's list of members that left
 * @old_incs, @incs: incarnations of the nodes in @old and in @view, as a set of
 *	bits: if an incarnation's bit is 0, no member of it is in the view
 *
 * The other fields are the arguments of gpe_diff_begin(). An entry takes at
 * most one look at each member of a view.
 */
struct gpe_diff {
	const struct gpe_view *old;
	const struct gpe_view *view;
	bool rejoined;
	bool consecutive;
	u32 i;
	u32 at;
	u32 at_left;
	u64 old_incs[GPE_DIFF_INCS];
	u64 incs[GPE_DIFF_INCS];
};

/**
 * gpe_diff_begin() - compare the view that a reader gets with the one before
 * @d: the comparison, filled in
 * @old: the view that the reader has read last; NULL: none, so that its list of
 *	members begins with @view
 * @view: the view that it reads now
 * @away: this node was out of the cluster between the two
 *
 * Both views have to stay as long as @d is in use.
 */
void gpe_diff_begin(struct gpe_diff *d, const struct gpe_view *old,
		    const struct gpe_view *view, bool away);
/**
 * gpe_diff_next() - the next entry of what the reader is told
 * @d: the comparison
 * @m: out: a member of the view, in order of rank, marked as stayed or joined;
 *	after the last of these, a member that has left. Those that have stayed
 *	have no reason
 *
 * Return: false behind the last entry.
 */
bool gpe_diff_next(struct gpe_diff *d, struct gpe_member *m);

#endif /* GPE_VIEW_H */
