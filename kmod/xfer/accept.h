/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_XFER_ACCEPT_H
#define GSK_XFER_ACCEPT_H

#include "member/sock.h"

void gsk_xfer_offer_read(struct gsk_sock *gsk, const struct gpe_xfer_rec *rec);
int gsk_xfer_accept(gsk_accept_args(sock, newsock));
void gsk_xfer_accept_timer(struct timer_list *t);

#endif /* GSK_XFER_ACCEPT_H */
