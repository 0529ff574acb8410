/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_XFER_ACCEPT_H
#define GSK_XFER_ACCEPT_H

#include "member/sock.h"

/* The event of @rec was read: 0 or -ENOMEM. The socket's rd_lock is held. */
int gsk_xfer_read(struct gsk_sock *gsk, const struct gpe_xfer_rec *rec);
/* Wakes the socket when its next copy is given up. */
void gsk_xfer_timeout(struct timer_list *t);
/* The next copy can be accepted, or has failed. Under gn->lock. */
bool gsk_xfer_ready(struct gsk_sock *gsk);
int gsk_xfer_accept(struct gsk_sock *gsk, struct socket *newsock, int flags);
/* The socket is closed. */
void gsk_xfers_drop(struct gsk_sock *gsk);

#endif /* GSK_XFER_ACCEPT_H */
