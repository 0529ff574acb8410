/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_SOCKADDR_H
#define GSK_MEMBER_SOCKADDR_H

#include "member/sock.h"

int gsk_name_check(const char *name, size_t size);
int gsk_sockaddr_check(const struct sockaddr_group *addr, int len);
int gsk_sockaddr_check_kind(const struct sockaddr_group *addr, int len,
			    u8 kind);
int gsk_sockaddr_fill(struct sockaddr_group *addr, const char *name,
		      const struct gpe_addr *member);

static inline struct gpe_addr
gsk_sockaddr_member(const struct sockaddr_group *addr)
{
	return (struct gpe_addr){ addr->sgr_inc, addr->sgr_node,
				  addr->sgr_port };
}

#endif /* GSK_MEMBER_SOCKADDR_H */
