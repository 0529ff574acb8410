// SPDX-License-Identifier: GPL-2.0
/* What the netlink handlers share; see netlink_msg.h. */
#include "admin/netlink_msg.h"
#include "node/setup.h"

const struct genl_family *gsk_nl_family __ro_after_init;

int gsk_check_own_node(const struct gsk_net *gn, struct netlink_ext_ack *extack)
{
	if (!READ_ONCE(gn->attachment))
		return 0;

	NL_SET_ERR_MSG(extack, "this container uses the node of its host; "
			       "run the command on the host");
	return -EPERM;
}

void gsk_nl_explain_barred(struct netlink_ext_ack *extack)
{
	NL_SET_ERR_MSG(extack, "nodes in user namespaces are disabled: on the "
			       "host, attach the container or set "
			       "net.group.userns_sockets=1");
}

int gsk_nl_start_node(struct gsk_net *gn, struct netlink_ext_ack *extack)
{
	int err = gsk_node_start(gn);

	if (err == -EPERM)
		gsk_nl_explain_barred(extack);
	else if (err && err != -EINTR)
		NL_SET_ERR_MSG(extack, "cannot start the node: "
				       "out of memory or quota");
	return err;
}

struct sk_buff *gsk_msg_new(const struct genl_info *req, u8 cmd, size_t size)
{
	struct sk_buff *skb = genlmsg_new(size, GFP_KERNEL);
	u32 portid = req ? req->snd_portid : 0;
	u32 seq = req ? req->snd_seq : 0;

	if (!skb)
		return NULL;

	/* This cannot fail, since genlmsg_new() has added room for the header. */
	genlmsg_put(skb, portid, seq, gsk_nl_family, 0, cmd);
	return skb;
}

int gsk_reply(struct genl_info *req, struct sk_buff *skb, int err)
{
	if (err) {
		nlmsg_free(skb);
		return err;
	}

	nlmsg_end(skb, nlmsg_hdr(skb));
	return genlmsg_reply(skb, req);
}

void *gsk_dump_put(struct sk_buff *skb, struct netlink_callback *cb, u8 cmd)
{
	return genlmsg_put(skb, NETLINK_CB(cb->skb).portid, cb->nlh->nlmsg_seq,
			   gsk_nl_family, NLM_F_MULTI, cmd);
}

void gsk_dump_end(struct sk_buff *skb, void *hdr, int err)
{
	if (err)
		genlmsg_cancel(skb, hdr);
	else
		genlmsg_end(skb, hdr);
}
