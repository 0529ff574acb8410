/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_CONSUME_H
#define GSK_SOCKET_CONSUME_H

#include "member/sock.h"

/* From @work: credit that no reader has returned. */
void gsk_credit_collect(struct gsk_net *gn);

void gsk_credit_settle(struct gsk_sock *gsk);

#endif /* GSK_SOCKET_CONSUME_H */
