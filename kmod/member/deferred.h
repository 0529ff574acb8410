/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_DEFERRED_H
#define GSK_MEMBER_DEFERRED_H

#include "member/sock.h"

void gsk_deferred_run(struct gsk_net *gn);

void gsk_deferred_run_sock(struct gsk_sock *gsk);

#endif /* GSK_MEMBER_DEFERRED_H */
