/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_PEER_H
#define GSK_ADMIN_PEER_H

#include "transport/transport.h"

/* From @work: nodes that were found become peers, lost ones go. */
void gsk_peers_update(struct gsk_net *gn);

/* Under cfg_lock. */
/* Adds @n addresses, all of one node. */
int gsk_peer_add(struct gsk_net *gn, const struct gsk_addr *addr, u32 n,
		 struct netlink_ext_ack *extack);
int gsk_peer_del(struct gsk_net *gn, const struct gsk_addr *addr,
		 struct netlink_ext_ack *extack);
/* Tells the engine that the peer is there, has changed, or is gone. */
void gsk_peer_notify_engine(struct gsk_net *gn, struct gsk_peer *peer,
			    enum gpe_ev_type type);
/*
 * Tells the engine of new and changed peers, but not of this node's own
 * addresses.
 */
void gsk_peers_sync(struct gsk_net *gn);
/* @brr is about to be removed: the peers that it found go with it. */
void gsk_peers_del_discovered(struct gsk_net *gn, const struct gsk_bearer *brr);

#endif /* GSK_ADMIN_PEER_H */
