/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_NETLINK_FILL_H
#define GSK_ADMIN_NETLINK_FILL_H

#include <net/netlink.h>
#include "transport/transport.h"

/*
 * Describe a bearer or peer, under cfg_lock: 1 if unused, -ENOENT past the end.
 */
int gsk_nl_fill_bearer(struct sk_buff *skb, struct gsk_net *gn, u32 i);
int gsk_nl_fill_peer(struct sk_buff *skb, struct gsk_net *gn, u32 path);
/* Node, group and member need gn->lock; the node also needs cfg_lock. */
int gsk_nl_fill_node(struct sk_buff *skb, struct gsk_net *gn,
		     const struct gpe_node_info *i);
int gsk_nl_fill_group(struct sk_buff *skb, struct gsk_net *gn,
		      const struct gpe_group_info *i, bool ntf);
/* @i indexes the members followed by the clients, as in gpe_participant(). */
int gsk_nl_fill_member(struct sk_buff *skb, struct gsk_net *gn,
		       const struct gpe_group_info *grp, u32 i);
int gsk_nl_fill_counters(struct sk_buff *skb, const u64 *val);

#endif /* GSK_ADMIN_NETLINK_FILL_H */
