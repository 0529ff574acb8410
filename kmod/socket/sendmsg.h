/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_SENDMSG_H
#define GSK_SOCKET_SENDMSG_H

#include "core/net.h"

int gsk_sendmsg(struct socket *sock, struct msghdr *msg, size_t len);

#endif /* GSK_SOCKET_SENDMSG_H */
