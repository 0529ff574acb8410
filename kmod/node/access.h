/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_NODE_ACCESS_H
#define GSK_NODE_ACCESS_H

#include "member/sock.h"

void gsk_access_check(struct gsk_sock *gsk);
void gsk_access_check_all(struct gsk_net *gn);

#endif /* GSK_NODE_ACCESS_H */
