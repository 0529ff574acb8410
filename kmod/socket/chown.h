/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_CHOWN_H
#define GSK_SOCKET_CHOWN_H

#include "member/sock.h"

int gsk_chown(struct gsk_sock *gsk, const struct group_owner *owner);
int gsk_evict(struct gsk_sock *gsk, const struct sockaddr_group *victim);

#endif /* GSK_SOCKET_CHOWN_H */
