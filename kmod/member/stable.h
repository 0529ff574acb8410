/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_STABLE_H
#define GSK_MEMBER_STABLE_H

#include "member/sock.h"

bool gsk_stable_event_pending(struct gsk_sock *gsk, bool pass);
void gsk_stable_lost(struct gsk_sock *gsk);
int gsk_stable_wait(struct gsk_sock *gsk, int ms);

#endif /* GSK_MEMBER_STABLE_H */
