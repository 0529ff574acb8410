/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_WAKE_H
#define GSK_MEMBER_WAKE_H

#include "member/sock.h"

/* GPE_ACT_WAKE, under @lock. */
void gsk_wake_group(struct gsk_net *gn, void *host);
/* Once the lock is dropped: wakes the sockets that were marked under it. */
void gsk_wake_flush(struct gsk_net *gn);

void gsk_wake_sock(struct gsk_sock *gsk, int what);
void gsk_wake_senders(struct gsk_sock *gsk);
void gsk_wake_request_space(struct gsk_sock *gsk);
void gsk_wake_blocked(struct gsk_group *grp);

#endif /* GSK_MEMBER_WAKE_H */
