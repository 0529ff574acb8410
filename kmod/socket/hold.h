/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_HOLD_H
#define GSK_SOCKET_HOLD_H

#include "member/sock.h"

void gsk_hold_init(struct gsk_sock *gsk);
int gsk_hold_set(struct gsk_sock *gsk, const struct group_hold *opt);
int gsk_hold_get(struct gsk_sock *gsk, struct group_hold_status *status);
int gsk_hold_check_join(struct gsk_sock *gsk);
bool gsk_hold_leave(struct gsk_sock *gsk, u16 reason);

#endif /* GSK_SOCKET_HOLD_H */
