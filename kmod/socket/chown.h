/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_CHOWN_H
#define GSK_SOCKET_CHOWN_H

#include "member/sock.h"

int gsk_request_result(const struct gsk_sock *gsk);
int gsk_chown(struct gsk_sock *gsk, const struct group_owner *owner,
	      bool nonblock);
int gsk_evict(struct gsk_sock *gsk, const struct sockaddr_group *victim,
	      bool nonblock);

#endif /* GSK_SOCKET_CHOWN_H */
