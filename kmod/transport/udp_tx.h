/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_UDP_TX_H
#define GSK_TRANSPORT_UDP_TX_H

#include "transport/transport.h"

/*
 * How well the bearer's network leads to the peer, 3: best; 0: not at all.
 * Under rcu.
 */
u32 gsk_udp_route_score(struct gsk_bearer *brr, struct gsk_peer *peer);
/*
 * Sends packets and takes them off the list. All stay there if there is no way
 * to the peer. Softirqs off, under rcu.
 */
void gsk_udp_send(struct gsk_bearer *brr, struct gsk_peer *peer,
		  struct sk_buff_head *list);

#endif /* GSK_TRANSPORT_UDP_TX_H */
