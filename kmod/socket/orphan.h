/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_ORPHAN_H
#define GSK_SOCKET_ORPHAN_H

#include "member/sock.h"

void gsk_orphan_init(struct gsk_net *gn);
void gsk_orphan_add(struct gsk_sock *gsk);

#endif /* GSK_SOCKET_ORPHAN_H */
