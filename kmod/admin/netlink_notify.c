// SPDX-License-Identifier: GPL-2.0
/* The netlink notifications, which the worker sends. */
#include <linux/group_netlink.h>
#include "admin/netlink_fill.h"
#include "admin/netlink_msg.h"
#include "admin/netlink_notify.h"
#include "node/setup.h"

/* Cleared at unload, where the family is unregistered before the nodes stop. */
static bool gsk_nl_registered;

void gsk_netlink_notify_enable(bool enable)
{
	WRITE_ONCE(gsk_nl_registered, enable);
}

/* Make the listeners fail with ENOBUFS, so that they read the state again. */
static void gsk_notify_lost(struct gsk_net *gn, enum gsk_mcgrp to)
{
	genl_set_err(gsk_nl_family, gn->net, 0, to, -ENOBUFS);
}

/*
 * Send the notification @skb. If building it has failed with @err, free @skb, which
 * may be NULL. -ENOENT means that there was nothing to report, so nothing is lost.
 */
static void gsk_notify(struct gsk_net *gn, enum gsk_mcgrp to,
		       struct sk_buff *skb, int err)
{
	if (err) {
		nlmsg_free(skb);
		if (err != -ENOENT)
			gsk_notify_lost(gn, to);
		return;
	}

	nlmsg_end(skb, nlmsg_hdr(skb));
	genlmsg_multicast_netns(gsk_nl_family, gn->net, skb, 0, to, GFP_KERNEL);
}

static bool gsk_has_listeners(struct gsk_net *gn)
{
	return READ_ONCE(gsk_nl_registered) &&
	       (genl_has_listeners(gsk_nl_family, gn->net, GSK_MC_EVENTS) ||
		genl_has_listeners(gsk_nl_family, gn->net, GSK_MC_PRIVATE));
}

/* Any user can listen to the events, so not even a loss there tells of a private group. */
static enum gsk_mcgrp gsk_mcgrp_for(const struct gpe_perm *perm)
{
	return perm->mode & GPE_MAY_READ ? GSK_MC_EVENTS : GSK_MC_PRIVATE;
}

void gsk_netlink_notify_node(struct gsk_net *gn)
{
	struct sk_buff *skb;
	int err = -ENOMEM;

	if (!gsk_has_listeners(gn))
		return;

	skb = gsk_msg_new(NULL, GSOCK_CMD_NODE_NTF, GSK_NODE_MSG_SIZE);
	if (skb)
		err = gsk_nl_fill_node(skb, gn);
	gsk_notify(gn, GSK_MC_EVENTS, skb, err);
}

void gsk_netlink_notify_group(struct gsk_net *gn, const char *name)
{
	struct gpe_group_info grp;
	struct sk_buff *skb;
	enum gsk_mcgrp to = GSK_MC_PRIVATE;
	int err;

	if (!gsk_has_listeners(gn))
		return;
	skb = gsk_msg_new(NULL, GSOCK_CMD_GROUP_NTF, NLMSG_DEFAULT_SIZE);

	spin_lock_bh(&gn->lock);
	err = gpe_group_find(gn->node, name, &grp);
	if (!err) {
		to = gsk_mcgrp_for(&grp.props.perm);
		err = skb ? gsk_nl_fill_group(skb, gn, &grp,
					      GSK_FOR_LISTENERS) :
			    -ENOMEM;
	}
	spin_unlock_bh(&gn->lock);

	gsk_notify(gn, to, skb, err);
}

void gsk_netlink_notify_left(struct gsk_net *gn, const struct gsk_left *left)
{
	struct sk_buff *skb;
	int err = -ENOMEM;

	if (!gsk_has_listeners(gn))
		return;
	if (!left) {
		gsk_notify_lost(gn, GSK_MC_EVENTS);
		return;
	}

	/* Twice the size leaves room for the headers of the attributes. */
	skb = gsk_msg_new(NULL, GSOCK_CMD_LEFT_NTF, 2 * sizeof(*left));
	if (skb)
		err = gsk_nl_put_left(skb, left);
	gsk_notify(gn, gsk_mcgrp_for(&left->perm), skb, err);
}

void gsk_netlink_notify_peer(struct gsk_net *gn, u32 path)
{
	struct sk_buff *skb;
	int err;

	if (!gsk_has_listeners(gn))
		return;

	skb = gsk_msg_new(NULL, GSOCK_CMD_PEER_NTF, NLMSG_DEFAULT_SIZE);
	if (!skb) {
		gsk_notify_lost(gn, GSK_MC_EVENTS);
		return;
	}

	gsk_cfg_lock(gn);
	spin_lock_bh(&gn->lock);
	err = gsk_nl_fill_peer(skb, gn, path);
	spin_unlock_bh(&gn->lock);
	gsk_cfg_unlock(gn);

	gsk_notify(gn, GSK_MC_EVENTS, skb, err);
}
