/* SPDX-License-Identifier: GPL-2.0 */
/*
 * State transfer: the descriptors by which one program gives another one the
 * state of their group. engine/group/xfer.c decides who gives, and at which view.
 */
#ifndef GSK_XFER_XFER_H
#define GSK_XFER_XFER_H

#include <net/sock.h>
#include "member/sock.h"

/*
 * A connection that one of the two programs has not accepted by then is closed,
 * which tells the other one.
 */
#define GSK_CALL_TIME	(GROUP_STATE_MS * HZ / 1000)
/* Connections that wait for a program, in a namespace. */
#define GSK_CALLS_MAX	64
/* Copies that one socket was told of and has not accepted. */
#define GSK_COPIES_MAX	GROUP_TAKERS_MAX
static_assert(GROUP_TAKERS_MAX == GPE_TAKERS_MOST);

/**
 * struct gsk_cut - names one copy: no other one has the same token and taker
 * @vid: the view that it is cut at
 * @taker: the member that gets it
 * @donor: the member that gives it
 * @token: random number that only the nodes know
 */
struct gsk_cut {
	struct gpe_vid vid;
	struct gpe_addr taker;
	struct gpe_addr donor;
	u64 token;
};

/**
 * struct gsk_copy - a copy that a program was told of, and has not accepted yet
 * @list: in gsk_sock.copies, in the order in which the events were read
 * @cut: its name
 * @takes: this member is the taker
 * @until: jiffies when it is given up
 * @conn: the taker's connection to the donor's node, NULL: none is under way
 * @changed: the original sk_state_change of @conn; until it is accepted, the
 *	group's socket is called instead
 * @ready: the same when there is something to read
 * @said: the donor's node was told which copy @conn is for, and has to answer
 * @path: the donor's address that is tried next
 */
struct gsk_copy {
	struct list_head list;
	struct gsk_cut cut;
	bool takes;
	unsigned long until;
	struct socket *conn;
	void (*changed)(struct sock *sk);
	void (*ready)(struct sock *sk);
	bool said;
	u32 path;
};

/* ---- end.c ---- */

/*
 * The member has read all of the state, if @got; else it gets another copy. Returns
 * whether it has the state: not if the copy was given up before.
 */
bool gsk_copy_end(struct gsk_sock *gsk, const struct gpe_vid *vid, bool got);
/*
 * Makes @newsock, which accept() is about to return, the owner of the connection
 * @conn. Takes over @conn if it succeeds. Returns 0, -ENOMEM, or -ECONNABORTED:
 * the copy was given up.
 */
int gsk_end_graft(struct gsk_sock *gsk, const struct gsk_copy *copy,
		  struct socket *newsock, struct socket *conn);
/* Two connected sockets for a taker and a donor on one node. */
int gsk_end_pair(struct net *net, struct socket **taker,
		 struct socket **donor);

/* ---- listen.c ---- */

/* Takes the connection that has come for @copy, or returns NULL. */
struct socket *gsk_call_take(struct gsk_net *gn, const struct gsk_copy *copy);
/* Has it come? Under gn->lock. */
bool gsk_call_waits(struct gsk_net *gn, const struct gsk_copy *copy);
/*
 * Keeps @conn for the other member of @copy, on this node, unless that one has
 * left a connection for @copy: then returns that. -ENOMEM.
 */
struct socket *gsk_call_leave(struct gsk_net *gn, const struct gsk_copy *copy,
			      struct socket *conn);
/* Tells the donor's node which copy a new connection is for. Returns 0 or -EPIPE. */
int gsk_call_hello(struct socket *conn, const struct gsk_cut *cut);
/*
 * The donor's program has accepted: tells the taker's node. Otherwise the taker
 * might take another service at that port for a donor. Returns 0 or -EPIPE.
 */
int gsk_call_answer(struct socket *conn);
/* Reads that answer: 0, -EAGAIN or -ECONNABORTED. */
int gsk_call_answered(struct socket *conn);

/* The socket is closed: so are the connections that wait for it. */
void gsk_calls_leave(struct gsk_sock *gsk);

/* ---- copy.c ---- */

/* The event of @rec was read: 0 or -ENOMEM. The socket's rd_lock is held. */
int gsk_copy_read(struct gsk_sock *gsk, const struct gpe_copy_rec *rec);
/* Wakes the socket when its next copy is given up. */
void gsk_copy_timeout(struct timer_list *t);
/* The next copy can be accepted, or has failed. Under gn->lock. */
bool gsk_copy_ready(struct gsk_sock *gsk);
int gsk_copy_accept(struct gsk_sock *gsk, struct socket *newsock, int flags);
/* The socket is closed. */
void gsk_copies_drop(struct gsk_sock *gsk);

#endif /* GSK_XFER_XFER_H */
