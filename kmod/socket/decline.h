/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_DECLINE_H
#define GSK_SOCKET_DECLINE_H

#include "core/net.h"

void gsk_declines_send(struct gsk_net *gn);
void gsk_declines_purge(struct gsk_net *gn);

#endif /* GSK_SOCKET_DECLINE_H */
