/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_SOCKADDR_H
#define GSK_MEMBER_SOCKADDR_H

#include "member/sock.h"

int gsk_addr_check(const struct sockaddr_group *addr, int len);
int gsk_addr_is(const struct sockaddr_group *addr, int len, u8 kind);
void gsk_addr_fill(struct sockaddr_group *addr, const char *name,
		   const struct gpe_addr *member);
u32 gsk_own_node(const struct gsk_sock *gsk);

#endif /* GSK_MEMBER_SOCKADDR_H */
