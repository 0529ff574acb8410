/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_BEARER_H
#define GSK_ADMIN_BEARER_H

#include "transport/transport.h"

/* Namespace exit or module unload: closes sockets, drops queues. May sleep. */
void gsk_bearer_exit(struct gsk_net *gn);

/* Under cfg_lock. @extack gets the text of a refusal. */
int gsk_bearer_add(struct gsk_net *gn, const struct gsk_addr *addr,
		   bool discover, struct netlink_ext_ack *extack);
int gsk_bearer_del(struct gsk_net *gn, const struct gsk_addr *addr,
		   struct netlink_ext_ack *extack);
/* Worker: tells the engine of path MTUs that have changed. */
void gsk_bearer_update_mtu(struct gsk_net *gn);
/*
 * Worker: this host's addresses have changed: checks those of bearers and
 * peers.
 */
void gsk_bearer_check_addrs(struct gsk_net *gn);

#endif /* GSK_ADMIN_BEARER_H */
