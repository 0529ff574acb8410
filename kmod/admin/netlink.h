/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_NETLINK_H
#define GSK_ADMIN_NETLINK_H

#include "core/net.h"

/* Worker: multicast the current state of the node, a peer or a group. */
void gsk_netlink_notify_node(struct gsk_net *gn);
void gsk_netlink_notify_peer(struct gsk_net *gn, u32 path);
void gsk_netlink_notify_group(struct gsk_net *gn, const char *name);
/* Worker: report that a member has left or, if @left is NULL, that reports were lost. */
void gsk_netlink_notify_left(struct gsk_net *gn, const struct gsk_left *left);

int gsk_netlink_init(void);
void gsk_netlink_exit(void);

#endif /* GSK_ADMIN_NETLINK_H */
