/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_RECVMSG_H
#define GSK_SOCKET_RECVMSG_H

#include "member/sock.h"

int gsk_recvmsg(struct socket *sock, struct msghdr *msg, size_t len,
		int flags);
bool gsk_recv_ready(struct gsk_sock *gsk);
int gsk_recv_next_len(struct gsk_sock *gsk);

#endif /* GSK_SOCKET_RECVMSG_H */
