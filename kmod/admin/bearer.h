/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_BEARER_H
#define GSK_ADMIN_BEARER_H

#include "transport/transport.h"

/* Close all bearers and drop the transmit queues at namespace exit. May sleep. */
void gsk_bearer_exit(struct gsk_net *gn);

/*
 * Add or delete a local UDP address. @dev names the device or VRF to bind it to,
 * or is "". The caller has started the node, and holds cfg_lock.
 */
int gsk_bearer_add(struct gsk_net *gn, const struct gsk_addr *addr,
		   const char *dev, bool discover,
		   struct netlink_ext_ack *extack);
int gsk_bearer_del(struct gsk_net *gn, const struct gsk_addr *addr,
		   struct netlink_ext_ack *extack);
/* Worker: recheck bearers and peers after addresses or devices have changed. */
void gsk_bearer_check_addrs(struct gsk_net *gn);

#endif /* GSK_ADMIN_BEARER_H */
