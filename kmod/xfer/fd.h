/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_XFER_FD_H
#define GSK_XFER_FD_H

#include "member/sock.h"

int gsk_xfer_fd_open(struct gsk_sock *gsk, const struct gpe_chan_id *id,
		     struct socket *sock);

#endif /* GSK_XFER_FD_H */
