/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_ACCESS_H
#define GSK_ADMIN_ACCESS_H

#include <net/genetlink.h>
#include "core/container.h"

/* Handlers of requests. The node has been started, and its cfg_lock is held. */
int gsk_nl_rule_set(struct gsk_net *gn, struct genl_info *info);
int gsk_nl_rule_del(struct gsk_net *gn, struct genl_info *info);
int gsk_nl_container_attach(struct gsk_net *gn, struct genl_info *info);
int gsk_nl_container_detach(struct gsk_net *gn, struct genl_info *info);
int gsk_nl_group_change(struct gsk_net *gn, struct genl_info *info);
int gsk_nl_member_evict(struct gsk_net *gn, struct genl_info *info);

/* Fill in a message, under the lock of the node. Return 0 or -EMSGSIZE. */
int gsk_nl_fill_rule(struct sk_buff *skb, const struct gsk_rule *rule);
int gsk_nl_fill_container(struct sk_buff *skb,
			  const struct gsk_container *container);

#endif /* GSK_ADMIN_ACCESS_H */
