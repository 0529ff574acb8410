/* SPDX-License-Identifier: GPL-2.0 */
/* The handlers of the netlink requests that change the node. They return 0 or -errno. */
#ifndef GSK_ADMIN_NETLINK_CHANGE_H
#define GSK_ADMIN_NETLINK_CHANGE_H

#include <net/genetlink.h>

/* Handle any command that changes the node: start the node, and take cfg_lock. */
int gsk_nl_change(struct sk_buff *req, struct genl_info *info);
/* Handle the commands that carry a secret: key-add and key-derive. */
int gsk_nl_secret(struct sk_buff *req, struct genl_info *info);
/* Send a ping on the path that the request names. */
int gsk_nl_peer_ping(struct sk_buff *req, struct genl_info *info);

#endif /* GSK_ADMIN_NETLINK_CHANGE_H */
