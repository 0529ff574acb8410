/* SPDX-License-Identifier: GPL-2.0 */
/* The netlink notifications. */
#ifndef GSK_ADMIN_NETLINK_NOTIFY_H
#define GSK_ADMIN_NETLINK_NOTIFY_H

#include "core/net.h"

/* The multicast groups of the family. */
enum gsk_mcgrp { GSK_MC_EVENTS, GSK_MC_PRIVATE };

/* Say whether the family is registered. While it is not, the others do nothing. */
void gsk_netlink_notify_enable(bool enable);

/* Worker: multicast the current state of the node, a peer or a group. */
void gsk_netlink_notify_node(struct gsk_net *gn);
void gsk_netlink_notify_peer(struct gsk_net *gn, u32 path);
void gsk_netlink_notify_group(struct gsk_net *gn, const char *name);
/* Worker: report that a member has left or, if @left is NULL, that reports were lost. */
void gsk_netlink_notify_left(struct gsk_net *gn, const struct gsk_left *left);

#endif /* GSK_ADMIN_NETLINK_NOTIFY_H */
