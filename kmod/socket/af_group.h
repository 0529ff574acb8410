/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_AF_GROUP_H
#define GSK_SOCKET_AF_GROUP_H

#include "core/net.h"

int gsk_proto_init(void);
void gsk_proto_exit(void);
int gsk_sock_init(void);
void gsk_sock_exit(void);

#endif /* GSK_SOCKET_AF_GROUP_H */
