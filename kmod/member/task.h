/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_TASK_H
#define GSK_MEMBER_TASK_H

#include "member/sock.h"

void gsk_task_set(struct gsk_sock *gsk);
u16 gsk_task_leave_reason(const struct gsk_sock *gsk);

/* Track the socket's task. Called for every join, send and receive. */
static inline void gsk_task_update(struct gsk_sock *gsk)
{
	if (unlikely(READ_ONCE(gsk->task) != task_tgid(current)))
		gsk_task_set(gsk);
}

#endif /* GSK_MEMBER_TASK_H */
