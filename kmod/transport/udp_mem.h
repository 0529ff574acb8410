/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_UDP_MEM_H
#define GSK_TRANSPORT_UDP_MEM_H

#include "core/net.h"

void gsk_udp_mem_exempt(struct sock *sk);
void gsk_udp_mem_restore(struct sock *sk);

#endif /* GSK_TRANSPORT_UDP_MEM_H */
