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
#define GSK_XFER_CONN_TIME (GROUP_XFER_ACCEPT_MS * HZ / 1000)
/* Connections that wait for a program, in a namespace. */
#define GSK_XFER_CONNS_MAX 64
/* Copies that one socket was told of and has not accepted. */
#define GSK_XFERS_MAX GROUP_RECIPIENTS_MAX
static_assert(GROUP_RECIPIENTS_MAX == GPE_RECIPIENTS_MAX);

/**
 * struct gsk_xfer_id - names one copy: no other one has the same token and taker
 * @vid: the view that it is cut at
 * @recipient: the member that gets it
 * @donor: the member that gives it
 * @token: random number that only the nodes know
 */
struct gsk_xfer_id {
	struct gpe_vid vid;
	struct gpe_addr recipient;
	struct gpe_addr donor;
	u64 token;
};

/**
 * struct gsk_xfer - a copy that a program was told of, and has not accepted yet
 * @list: in gsk_sock.xfer.pending, in the order in which the events were read
 * @id: its name
 * @is_recipient: this member is the taker
 * @until: jiffies when it is given up
 * @conn: the taker's connection to the donor's node, NULL: none is under way
 * @changed: the original sk_state_change of @conn; until it is accepted, the
 *	group's socket is called instead
 * @ready: the same when there is something to read
 * @said: the donor's node was told which copy @conn is for, and has to answer
 * @path: the donor's address that is tried next
 */
struct gsk_xfer {
	struct list_head list;
	struct gsk_xfer_id id;
	bool is_recipient;
	unsigned long until;
	struct socket *conn;
	void (*changed)(struct sock *sk);
	void (*ready)(struct sock *sk);
	bool said;
	u32 path;
};

#endif /* GSK_XFER_XFER_H */
