/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_XFER_LISTEN_H
#define GSK_XFER_LISTEN_H

#include "transport/transport.h"
#include "xfer/xfer.h"

void gsk_xfer_conns_init(struct gsk_net *gn);
/* The listeners are closed: closes the connections that still wait. */
void gsk_xfer_conns_exit(struct gsk_net *gn);
/*
 * Opens and closes listeners, as bearers and members need them. Under cfg_lock.
 */
void gsk_listen_sync(struct gsk_net *gn);

/* Under cfg_lock. */
void gsk_listen_close(struct gsk_bearer *brr);

/* Takes the connection that has come for @copy, or returns NULL. */
struct socket *gsk_xfer_conn_take(struct gsk_net *gn,
				  const struct gsk_xfer *copy);
/* Has it come? Under gn->lock. */
bool gsk_xfer_conn_waits(struct gsk_net *gn, const struct gsk_xfer *copy);
/*
 * Keeps @conn for the other member of @copy, on this node, unless that one has
 * left a connection for @copy: then returns that. -ENOMEM.
 */
struct socket *gsk_xfer_conn_leave(struct gsk_net *gn,
				   const struct gsk_xfer *copy,
				   struct socket *conn);
/* Tells the donor's node which copy a new connection is for. Returns 0 or -EPIPE. */
int gsk_xfer_conn_hello(struct socket *conn, const struct gsk_xfer_id *cut);
/*
 * The donor's program has accepted: tells the taker's node. Otherwise the taker
 * might take another service at that port for a donor. Returns 0 or -EPIPE.
 */
int gsk_xfer_conn_ack(struct socket *conn);
/* Reads that answer: 0, -EAGAIN or -ECONNABORTED. */
int gsk_xfer_conn_acked(struct socket *conn);

/* The socket is closed: so are the connections that wait for it. */
void gsk_xfer_conns_leave(struct gsk_sock *gsk);

#endif /* GSK_XFER_LISTEN_H */
