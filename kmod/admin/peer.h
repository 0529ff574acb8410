/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_PEER_H
#define GSK_ADMIN_PEER_H

#include "transport/transport.h"

/*
 * Give the configured peer @addr the address @home, which it swaps with a peer that has
 * it, and the expected id @node, which may be 0. Return 0 or -ENOENT.
 */
int gsk_peer_set(struct gsk_net *gn, const struct gsk_addr *addr,
		 const struct gsk_addr *home, u32 node,
		 struct netlink_ext_ack *extack);
/* Worker: add discovered peers, remove expired ones, and report changed routes. */
void gsk_peers_update(struct gsk_net *gn);

/* The functions below need a node and cfg_lock. */

/* Configure the @n addresses at @addr, at least one, as those of one remote node. */
int gsk_peer_add(struct gsk_net *gn, const struct gsk_addr *addr, u32 n,
		 struct netlink_ext_ack *extack);
int gsk_peer_del(struct gsk_net *gn, const struct gsk_addr *addr,
		 struct netlink_ext_ack *extack);
/* Report new and changed peers to the engine, and withdraw those that became local. */
void gsk_peers_sync(struct gsk_net *gn);
/* Remove the peers that @brr discovered, before @brr is deleted. */
void gsk_peers_del_discovered(struct gsk_net *gn, const struct gsk_bearer *brr);

#endif /* GSK_ADMIN_PEER_H */
