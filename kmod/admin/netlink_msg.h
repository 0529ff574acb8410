/* SPDX-License-Identifier: GPL-2.0 */
/* What the netlink handlers share: checks of a request, and the frames of their messages. */
#ifndef GSK_ADMIN_NETLINK_MSG_H
#define GSK_ADMIN_NETLINK_MSG_H

#include <net/genetlink.h>
#include "core/net.h"

/* Message size for the largest view with long host names. */
#define GSK_NODE_MSG_SIZE (125 * GPE_NODES_MAX)

/* The family. gsk_netlink_init() sets this before any handler can run. */
extern const struct genl_family *gsk_nl_family;

/* Return 0, or -EPERM if @gn is a namespace that uses the node of another. */
int gsk_check_own_node(const struct gsk_net *gn,
		       struct netlink_ext_ack *extack);
/* Say in @extack why a user namespace may not have a node. */
void gsk_nl_explain_barred(struct netlink_ext_ack *extack);
/* Like gsk_node_start(), but explain an error in @extack. */
int gsk_nl_start_node(struct gsk_net *gn, struct netlink_ext_ack *extack);

/*
 * Start message @cmd, with room for @size bytes of attributes. It is the reply to
 * @req or, if that is NULL, a notification. Return NULL if out of memory.
 */
struct sk_buff *gsk_msg_new(const struct genl_info *req, u8 cmd, size_t size);
/* Send @skb as the reply to @req, or free it if filling it has failed with @err. */
int gsk_reply(struct genl_info *req, struct sk_buff *skb, int err);

/* Start a message of a dump. Return its header, or NULL if @skb is full. */
void *gsk_dump_put(struct sk_buff *skb, struct netlink_callback *cb, u8 cmd);
/* Complete the message at @hdr, or remove it if filling it has failed with @err. */
void gsk_dump_end(struct sk_buff *skb, void *hdr, int err);

#endif /* GSK_ADMIN_NETLINK_MSG_H */
