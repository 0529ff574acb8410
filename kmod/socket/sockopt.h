/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_SOCKOPT_H
#define GSK_SOCKET_SOCKOPT_H

#include "core/net.h"

int gsk_setsockopt(struct socket *sock, int level, int opt, sockptr_t val,
		   unsigned int len);
int gsk_getsockopt(struct socket *sock, int level, int opt, char __user *val,
		   int __user *len);
struct group_status gsk_get_status(const struct gsk_sock *gsk);

#endif /* GSK_SOCKET_SOCKOPT_H */
