/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_UDP_MEM_H
#define GSK_TRANSPORT_UDP_MEM_H

#include "core/net.h"

/* Exempts a socket that is not bound yet from net.ipv4.udp_mem. */
void gsk_udp_mem_exempt(struct sock *sk);
/*
 * Undoes that before sock_release(). A packet in a qdisc can keep the socket
 * alive after the module is gone, so no pointer into the module may remain.
 */
void gsk_udp_mem_restore(struct sock *sk);

#endif /* GSK_TRANSPORT_UDP_MEM_H */
