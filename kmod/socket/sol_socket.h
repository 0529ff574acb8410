/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_SOL_SOCKET_H
#define GSK_SOCKET_SOL_SOCKET_H

#include "core/net.h"

int gsk_set_sol_socket(struct socket *sock, int opt, sockptr_t val,
		       unsigned int len);

#endif /* GSK_SOCKET_SOL_SOCKET_H */
