/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_UDP_RX_H
#define GSK_TRANSPORT_UDP_RX_H

#include "transport/transport.h"

/* Prepares the slots of all sockets: once, before one of them is opened. */
void gsk_udp_init(struct gsk_bearers *b);
/*
 * Ends receiving that was left to workers. All sockets were closed a grace
 * period ago.
 */
void gsk_udp_exit(struct gsk_bearers *b);
int gsk_udp_open(struct gsk_bearer *brr, struct netlink_ext_ack *extack);
/* Does not wait: a receive callback on another CPU may still have a packet. */
void gsk_udp_close(struct gsk_bearer *brr);
/* Closes only the socket that hears nodes which were not configured. */
void gsk_udp_mcast_close(struct gsk_bearer *brr);

#endif /* GSK_TRANSPORT_UDP_RX_H */
