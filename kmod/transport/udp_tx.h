/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_UDP_TX_H
#define GSK_TRANSPORT_UDP_TX_H

#include "transport/transport.h"

u32 gsk_udp_route_score(struct gsk_bearer *brr, struct gsk_peer *peer);
void gsk_udp_send(struct gsk_bearer *brr, struct gsk_peer *peer,
		  struct sk_buff_head *list);

#endif /* GSK_TRANSPORT_UDP_TX_H */
