/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_SLOW_CONSUMER_H
#define GSK_MEMBER_SLOW_CONSUMER_H

#include "member/sock.h"

void gsk_slow_consumer_timer(struct timer_list *t);
void gsk_slow_accept_timer(struct timer_list *t);
void gsk_slow_abort_xfer(struct gsk_sock *gsk);

#endif /* GSK_MEMBER_SLOW_CONSUMER_H */
