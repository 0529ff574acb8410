/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_XFER_FD_H
#define GSK_XFER_FD_H

#include "xfer/xfer.h"

/*
 * The member has read all of the state, if @got; else it gets another copy. Returns
 * whether it has the state: not if the copy was given up before.
 */
bool gsk_xfer_finish(struct gsk_sock *gsk, const struct gpe_vid *vid, bool got);
/*
 * Makes @newsock, which accept() is about to return, the owner of the connection
 * @conn. Takes over @conn if it succeeds. Returns 0, -ENOMEM, or -ECONNABORTED:
 * the copy was given up.
 */
int gsk_xfer_fd_graft(struct gsk_sock *gsk, const struct gsk_xfer *copy,
		      struct socket *newsock, struct socket *conn);
/* Two connected sockets for a taker and a donor on one node. */
int gsk_xfer_fd_pair(struct net *net, struct socket **taker,
		     struct socket **donor);

#endif /* GSK_XFER_FD_H */
