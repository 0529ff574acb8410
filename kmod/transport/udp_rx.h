/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_UDP_RX_H
#define GSK_TRANSPORT_UDP_RX_H

#include "transport/transport.h"

void gsk_udp_stop(struct gsk_bearers *b);
void gsk_udp_exit(struct gsk_bearers *b);
int gsk_udp_ucast_open(struct gsk_bearer *brr, int ifindex,
		       struct netlink_ext_ack *extack);
void gsk_udp_ucast_close(struct gsk_bearer *brr);
int gsk_udp_mcast_open(struct gsk_bearer *brr, int ifindex,
		       struct netlink_ext_ack *extack);
bool gsk_udp_mcast_is_open(const struct gsk_bearer *brr);
void gsk_udp_mcast_close(struct gsk_bearer *brr);
void gsk_udp_bulk_open(struct gsk_net *gn);
void gsk_udp_bulk_close(struct gsk_net *gn);
void gsk_udp_unguard(struct gsk_bearer *brr);

#endif /* GSK_TRANSPORT_UDP_RX_H */
