/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_TASK_H
#define GSK_MEMBER_TASK_H

#include "member/sock.h"

void gsk_owner_set(struct gsk_sock *gsk);
u16 gsk_owner_why(const struct gsk_sock *gsk);

/* Called whenever a program joins, sends or receives. */
static inline void gsk_owner_look(struct gsk_sock *gsk)
{
	if (unlikely(READ_ONCE(gsk->owner) != task_tgid(current)))
		gsk_owner_set(gsk);
}

#endif /* GSK_MEMBER_TASK_H */
