/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_ADDR_H
#define GSK_TRANSPORT_ADDR_H

#include "transport/transport.h"

int gsk_addr_init(void);
void gsk_addr_exit(void);
u32 gsk_addr_state(struct net *net, const struct gsk_addr *addr, int bound);
void gsk_addr_to_endpoint(const struct gsk_addr *addr, struct gpe_endpoint *to);
bool gsk_addr_is_unicast(const struct gsk_addr *addr);
void gsk_candidate_queue(struct gsk_net *gn, const struct gsk_addr *addr);
u64 gsk_addr_hash(const struct gsk_addr *addr);
bool gsk_addr_ready(struct gsk_bearer *brr);
int gsk_addr_ifindex(const struct gsk_bearer *brr);
struct gsk_bearer *gsk_bearer_find(struct gsk_bearers *b,
				   const struct gsk_addr *addr);
u32 gsk_addr_key(const struct gsk_addr *addr);
u32 gsk_addr_ip_key(const struct gsk_addr *addr);
struct gsk_peer *gsk_peer_find_bulk(struct gsk_bearers *b,
				    const struct gsk_addr *addr);
struct gsk_peer *gsk_peer_find(struct gsk_bearers *b,
			       const struct gsk_addr *addr);
bool gsk_peer_has_ip(struct gsk_bearers *b, const struct gsk_addr *addr);

#endif /* GSK_TRANSPORT_ADDR_H */
