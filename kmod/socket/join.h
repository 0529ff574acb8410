/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_JOIN_H
#define GSK_SOCKET_JOIN_H

#include "member/sock.h"

int gsk_member_join(struct gsk_sock *gsk, const char *name);
void gsk_member_leave(struct gsk_sock *gsk, bool close);
void gsk_members_evict(struct gsk_net *gn);

#endif /* GSK_SOCKET_JOIN_H */
