/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_RECVMSG_H
#define GSK_SOCKET_RECVMSG_H

#include "member/sock.h"

int gsk_recvmsg(struct socket *sock, struct msghdr *msg, size_t len, int flags);
bool gsk_recv_ready(struct gsk_sock *gsk);
int gsk_recv_next_len(struct gsk_sock *gsk);
int gsk_put_struct(struct iov_iter *to, const void *from, size_t size);
int gsk_put_member(struct iov_iter *to, const struct gpe_member *m, u32 rank);
int gsk_put_nodes(struct iov_iter *to, const struct gpe_nodes *nodes);
u32 gsk_view_rank(const struct gpe_view *view, const struct gpe_addr *self);

#endif /* GSK_SOCKET_RECVMSG_H */
