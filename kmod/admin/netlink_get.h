/* SPDX-License-Identifier: GPL-2.0 */
/* The handlers of the netlink requests that inspect the node, for struct genl_ops. */
#ifndef GSK_ADMIN_NETLINK_GET_H
#define GSK_ADMIN_NETLINK_GET_H

#include <net/genetlink.h>

/* These send one reply. */
int gsk_nl_node_get(struct sk_buff *req, struct genl_info *info);
int gsk_nl_counters(struct sk_buff *req, struct genl_info *info);
int gsk_nl_group_get(struct sk_buff *req, struct genl_info *info);

/* Dumps. The first serves bearers, peers, rejected senders, faults, keys and members that left. */
int gsk_nl_table_dump(struct sk_buff *skb, struct netlink_callback *cb);
int gsk_nl_record_dump(struct sk_buff *skb, struct netlink_callback *cb);
int gsk_nl_container_dump(struct sk_buff *skb, struct netlink_callback *cb);
int gsk_nl_group_dump(struct sk_buff *skb, struct netlink_callback *cb);

int gsk_nl_rule_start(struct netlink_callback *cb);
int gsk_nl_rule_dump(struct sk_buff *skb, struct netlink_callback *cb);
int gsk_nl_rule_done(struct netlink_callback *cb);

int gsk_nl_member_start(struct netlink_callback *cb);
int gsk_nl_member_dump(struct sk_buff *skb, struct netlink_callback *cb);

#endif /* GSK_ADMIN_NETLINK_GET_H */
