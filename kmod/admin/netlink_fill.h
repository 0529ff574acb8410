/* SPDX-License-Identifier: GPL-2.0 */
/* Netlink attributes that describe a node, a peer, a group or a member. */
#ifndef GSK_ADMIN_NETLINK_FILL_H
#define GSK_ADMIN_NETLINK_FILL_H

#include <net/netlink.h>
#include "transport/transport.h"

/* Under gn->lock. */
int gsk_nl_put_host(struct sk_buff *skb, struct gsk_net *gn, u32 id, u64 inc);
int gsk_nl_fill_node_view(struct sk_buff *skb, struct gsk_net *gn,
			  const struct gpe_node_info *i);
int gsk_nl_fill_node(struct sk_buff *skb, struct gsk_net *gn,
		     const struct gpe_node_info *i);
int gsk_nl_put_addr(struct sk_buff *skb, const struct gsk_addr *addr);
int gsk_nl_fill_peer(struct sk_buff *skb, struct gsk_net *gn, u32 path);
/* Under gn->lock: the view in @i is valid only there. */
int gsk_nl_fill_group(struct sk_buff *skb, struct gsk_net *gn,
		      const struct gpe_group_info *i, bool ntf);
/* @i: of those that use the group, see gpe_user(). */
int gsk_nl_fill_member(struct sk_buff *skb, struct gsk_net *gn,
		       const struct gpe_view *view, u32 i);
int gsk_nl_fill_counters(struct sk_buff *skb, const u64 *val);

#endif /* GSK_ADMIN_NETLINK_FILL_H */
