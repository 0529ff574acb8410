/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_CONSUME_H
#define GSK_SOCKET_CONSUME_H

#include "member/sock.h"

void gsk_consume_work(struct gsk_net *gn);
void gsk_consume_timer(struct timer_list *t);
void gsk_consume_after_read(struct gsk_sock *gsk);

#endif /* GSK_SOCKET_CONSUME_H */
