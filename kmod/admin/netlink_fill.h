/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_NETLINK_FILL_H
#define GSK_ADMIN_NETLINK_FILL_H

#include <net/netlink.h>
#include "transport/transport.h"

/* Who will read a message. */
enum gsk_audience {
	GSK_FOR_REQUESTER, /* the task with the current credentials */
	GSK_FOR_LISTENERS, /* anyone who subscribes to notifications */
};

/* These take their own locks. The first needs a node, and can return -ENOMEM or -EINTR. */
int gsk_nl_fill_node(struct sk_buff *skb, struct gsk_net *gn);
int gsk_nl_fill_counters(struct sk_buff *skb, struct gsk_net *gn);

/* Describe an entry of a table, which is stable, under gn->lock. -ENOENT: it is unused. */
int gsk_nl_fill_bearer(struct sk_buff *skb, struct gsk_net *gn, u32 i);
int gsk_nl_fill_peer(struct sk_buff *skb, struct gsk_net *gn, u32 path);
int gsk_nl_fill_rejected(struct sk_buff *skb, struct gsk_net *gn, u32 i);
int gsk_nl_fill_fault(struct sk_buff *skb, struct gsk_net *gn, u32 i);
int gsk_nl_fill_left(struct sk_buff *skb, struct gsk_net *gn, u32 i);
int gsk_nl_fill_keys(struct sk_buff *skb, struct gsk_net *gn, u32 i);

/* Describe the cluster record without its hosts, under the gn->lock that gave @info. */
int gsk_nl_fill_record(struct sk_buff *skb, const struct gpe_record_info *info);
/* Likewise, describe its host @i. -ENOENT: it has no such host. */
int gsk_nl_fill_host(struct sk_buff *skb, struct gsk_net *gn,
		     const struct gpe_record_info *info, u32 i);

/* Describe a member that has left. This needs no lock if @left is a copy. */
int gsk_nl_put_left(struct sk_buff *skb, const struct gsk_left *left);

/* These two need gn->lock. */
int gsk_nl_fill_group(struct sk_buff *skb, struct gsk_net *gn,
		      const struct gpe_group_info *grp,
		      enum gsk_audience audience);
/* @i indexes the members followed by the clients, as in gpe_participant(). */
int gsk_nl_fill_member(struct sk_buff *skb, struct gsk_net *gn,
		       const struct gpe_group_info *grp, u32 i);

#endif /* GSK_ADMIN_NETLINK_FILL_H */
