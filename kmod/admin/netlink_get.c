// SPDX-License-Identifier: GPL-2.0
/* The netlink requests that inspect the node and its groups. netlink_fill.c has their attributes. */
#include <linux/cred.h>
#include <linux/jhash.h>
#include <linux/group_netlink.h>
#include "admin/access.h"
#include "admin/netlink_fill.h"
#include "admin/netlink_get.h"
#include "admin/netlink_msg.h"
#include "core/sysctl.h"
#include "member/cred.h"
#include "node/run.h"
#include "node/setup.h"
#include "transport/rejected.h"

/* ---- the node ---- */

static int gsk_node_reply(const struct gsk_node_ref *ref,
			  struct genl_info *info)
{
	struct gsk_net *gn = ref->gn;
	struct sk_buff *skb;
	int err;

	err = gsk_nl_start_node(gn, info->extack);
	if (err)
		return err;

	skb = gsk_msg_new(info, GSOCK_CMD_NODE_GET, GSK_NODE_MSG_SIZE);
	if (!skb)
		return -ENOMEM;

	err = gsk_nl_fill_node(skb, gn);
	if (!err && ref->container)
		err = nla_put_string(skb, GSOCK_A_NODE_CONTAINER,
				     ref->container->name);
	return gsk_reply(info, skb, err);
}

int gsk_nl_node_get(struct sk_buff *req, struct genl_info *info)
{
	struct gsk_node_ref ref = gsk_node_get(genl_info_net(info));
	int err = gsk_node_reply(&ref, info);

	gsk_node_put(&ref);
	return err;
}

int gsk_nl_counters(struct sk_buff *req, struct genl_info *info)
{
	struct gsk_net *gn = gsk_net(genl_info_net(info));
	struct sk_buff *skb;
	int err;

	err = gsk_check_own_node(gn, info->extack);
	if (err)
		return err;

	skb = gsk_msg_new(info, GSOCK_CMD_COUNTERS_GET, NLMSG_GOODSIZE);
	if (!skb)
		return -ENOMEM;

	err = gsk_nl_fill_counters(skb, gn);
	return gsk_reply(info, skb, err);
}

/* ---- dumps of the node's tables ---- */

/* The tables of a node, by the command that dumps them. */
static const struct gsk_nl_table {
	int (*fill)(struct sk_buff *skb, struct gsk_net *gn, u32 i);
	u32 size;
} gsk_nl_tables[] = {
	[GSOCK_CMD_BEARER_GET] = { gsk_nl_fill_bearer, GSK_BEARERS_MAX },
	[GSOCK_CMD_PEER_GET] = { gsk_nl_fill_peer, GPE_PATHS_MAX },
	[GSOCK_CMD_REJECTED_GET] = { gsk_nl_fill_rejected, GSK_REJECTED_MAX },
	[GSOCK_CMD_FAULT_GET] = { gsk_nl_fill_fault, GSK_FAULTLOG_SIZE },
	[GSOCK_CMD_KEY_GET] = { gsk_nl_fill_keys, 1 + GPE_PATHS_MAX },
	[GSOCK_CMD_LEFT_GET] = { gsk_nl_fill_left, GSK_LEFT_MAX },
};

/* The cursor, cb->args[0], is the index of the next entry. */
int gsk_nl_table_dump(struct sk_buff *skb, struct netlink_callback *cb)
{
	struct gsk_net *gn = gsk_net(sock_net(skb->sk));
	u8 cmd = genl_dumpit_info(cb)->op.cmd;
	const struct gsk_nl_table *table = &gsk_nl_tables[cmd];
	const struct cred *old;
	int err = 0;

	if (gsk_check_own_node(gn, cb->extack))
		return -EPERM;

	/* Without a node, all tables are empty. */
	if (!gsk_bearers(gn))
		return 0;

	old = gsk_user_as_opener(cb->skb);
	for (; cb->args[0] < table->size; cb->args[0]++) {
		void *hdr = gsk_dump_put(skb, cb, cmd);

		if (!hdr)
			break;

		spin_lock_bh(&gn->lock);
		err = gsk_cfg_wait_stable(gn);
		if (!err)
			err = table->fill(skb, gn, cb->args[0]);
		spin_unlock_bh(&gn->lock);
		gsk_dump_end(skb, hdr, err);

		/* Skip an unused entry, but retry one that did not fit. */
		if (err == -EMSGSIZE || err == -EINTR)
			break;
	}
	revert_creds(old);

	if (err == -EINTR)
		return err;
	return skb->len;
}

/* ---- the dump of the cluster record ---- */

/* Add the message at the cursor. Return 0, -EMSGSIZE, or -ENOENT after the last one. */
static int gsk_record_dump_one(struct sk_buff *skb, struct netlink_callback *cb,
			       struct gsk_net *gn)
{
	void *hdr = gsk_dump_put(skb, cb, GSOCK_CMD_RECORD_GET);
	struct gpe_record_info info;
	int err;

	if (!hdr)
		return -EMSGSIZE;

	spin_lock_bh(&gn->lock);
	gpe_record_info(gn->node, &info);
	if (cb->args[0])
		err = gsk_nl_fill_host(skb, gn, &info, cb->args[0] - 1);
	else
		err = gsk_nl_fill_record(skb, &info);
	spin_unlock_bh(&gn->lock);

	/*
	 * A cb->seq of 0 would disable the check. If this message is cancelled, the next
	 * one or NLMSG_DONE has to report the interruption.
	 */
	cb->seq = lower_32_bits(info.revision) << 1 | 1;
	if (!err)
		genl_dump_check_consistent(cb, hdr);
	gsk_dump_end(skb, hdr, err);
	return err;
}

/* The cursor, cb->args[0], is 0 for the head of the record, and 1 for its first host. */
int gsk_nl_record_dump(struct sk_buff *skb, struct netlink_callback *cb)
{
	struct gsk_net *gn = gsk_net(sock_net(skb->sk));

	if (gsk_check_own_node(gn, cb->extack))
		return -EPERM;
	if (!gsk_bearers(gn))
		return 0;

	while (!gsk_record_dump_one(skb, cb, gn))
		cb->args[0]++;
	return skb->len;
}

/* ---- dumps of rules and containers ---- */

/* The cursor of a dump of the rules: the key of the last one that was sent. */
int gsk_nl_rule_start(struct netlink_callback *cb)
{
	cb->args[0] =
		(long)kzalloc(sizeof(struct gsk_rule), GFP_KERNEL_ACCOUNT);
	return cb->args[0] ? 0 : -ENOMEM;
}

int gsk_nl_rule_done(struct netlink_callback *cb)
{
	kfree((void *)cb->args[0]);
	return 0;
}

int gsk_nl_rule_dump(struct sk_buff *skb, struct netlink_callback *cb)
{
	struct gsk_net *gn = gsk_net(sock_net(skb->sk));
	struct gsk_rule *last = (void *)cb->args[0];
	const struct gsk_rule *rule;
	const struct cred *old;

	if (gsk_check_own_node(gn, cb->extack))
		return -EPERM;

	old = gsk_user_as_opener(cb->skb);
	spin_lock_bh(&gn->lock);
	while ((rule = gsk_rules_after(&gn->rules, last->name, last->source))) {
		void *hdr = gsk_dump_put(skb, cb, GSOCK_CMD_RULE_GET);
		int err;

		if (!hdr)
			break;
		err = gsk_nl_fill_rule(skb, rule);
		gsk_dump_end(skb, hdr, err);
		if (err)
			break;
		*last = *rule;
	}
	spin_unlock_bh(&gn->lock);
	revert_creds(old);
	return skb->len;
}

/* Add the message for @container to a dump. Return 0 or -EMSGSIZE. */
static int gsk_container_dump_one(struct sk_buff *skb,
				  struct netlink_callback *cb,
				  const struct gsk_container *container)
{
	void *hdr = gsk_dump_put(skb, cb, GSOCK_CMD_CONTAINER_GET);
	int err;

	if (!hdr)
		return -EMSGSIZE;

	spin_lock_bh(&container->host->lock);
	err = gsk_nl_fill_container(skb, container);
	spin_unlock_bh(&container->host->lock);
	gsk_dump_end(skb, hdr, err);
	return err;
}

/* The cursor is the serial number of the last container. A container sees only itself. */
int gsk_nl_container_dump(struct sk_buff *skb, struct netlink_callback *cb)
{
	struct gsk_node_ref ref = gsk_node_get(sock_net(skb->sk));
	struct gsk_container *container;

	spin_lock_bh(&gsk_containers_lock);
	list_for_each_entry(container, &ref.gn->containers, link) {
		if (container->serial <= (unsigned long)cb->args[0])
			continue;
		if (ref.container && container != ref.container)
			continue;
		if (gsk_container_dump_one(skb, cb, container))
			break;
		cb->args[0] = container->serial;
	}
	spin_unlock_bh(&gsk_containers_lock);

	gsk_node_put(&ref);
	return skb->len;
}

/* ---- groups and members ---- */

/* An empty or outdated directory must not pass for that of the cluster. */
static int gsk_nl_check_directory(struct gsk_net *gn,
				  struct netlink_ext_ack *extack)
{
	int err;

	lockdep_assert_held(&gn->lock);
	if (!gn->node && gsk_userns_barred(gn->net->user_ns)) {
		gsk_nl_explain_barred(extack);
		return -EPERM;
	}

	if (!gn->node || !gn->configured) {
		NL_SET_ERR_MSG(extack, GSK_NOT_CONFIGURED);
		return -ENOLINK;
	}

	err = gpe_directory_check(gn->node);
	if (err == -EAGAIN)
		NL_SET_ERR_MSG(extack, "the groups are not known yet, since "
				       "their members are rejoining");
	else if (err)
		NL_SET_ERR_MSG(extack, "this node has no quorum, and does not "
				       "know the groups: see gsockctl status");
	return err;
}

/*
 * Say why the caller may not read @grp, which the attribute @name names. Only this node
 * can tell that a rule is missing. The text reveals neither the owner nor the mode.
 */
static void gsk_nl_explain_denial(const struct gsk_node_ref *ref,
				  const struct nlattr *name,
				  const struct gpe_group_info *grp,
				  struct netlink_ext_ack *extack)
{
	const struct gpe_perm *perm = &grp->props.perm;

	if (perm->closing)
		NL_SET_ERR_MSG_ATTR(extack, name,
				    "permission denied: the group is being "
				    "deleted; try again in a few seconds");
	else if (ref->container)
		NL_SET_ERR_MSG_ATTR(extack, name,
				    "permission denied: this container lacks "
				    "that role; see 'gsockctl container show'");
	else if (gsk_rules_match(&ref->gn->rules, grp->name))
		NL_SET_ERR_MSG_ATTR(extack, name,
				    "permission denied: the access rule of "
				    "this host gives this user no role; see "
				    "'gsockctl access show'");
	else if (perm->managed)
		NL_SET_ERR_MSG_ATTR(
			extack, name,
			"permission denied: the group is under an "
			"access rule that this host lacks; root can "
			"add it with 'access add' in /etc/gsock.conf");
	else
		NL_SET_ERR_MSG_ATTR(
			extack, name,
			"permission denied: the group is private to "
			"another user; root can use 'gsockctl group "
			"set' or 'gsockctl group del'");
}

/* Find the group that the attribute @name of a request names, under gn->lock. */
static int gsk_nl_find_group(const struct gsk_node_ref *ref,
			     const struct nlattr *name,
			     struct gpe_group_info *grp,
			     struct netlink_ext_ack *extack)
{
	int err;

	if (!name) {
		NL_SET_ERR_ATTR_MISS(extack, NULL, GSOCK_A_GROUP_NAME);
		NL_SET_ERR_MSG(extack, "missing attribute GROUP_NAME");
		return -EINVAL;
	}

	err = gsk_nl_check_directory(ref->gn, extack);
	if (err)
		return err;

	err = gsk_user_find_group(ref, nla_data(name), grp);
	if (err == -EACCES)
		gsk_nl_explain_denial(ref, name, grp, extack);
	else if (err)
		NL_SET_ERR_MSG_ATTR(extack, name, "no such group");
	return err;
}

int gsk_nl_group_get(struct sk_buff *req, struct genl_info *info)
{
	struct gpe_group_info grp;
	struct gsk_node_ref ref;
	const struct cred *old;
	struct gsk_net *gn;
	struct sk_buff *skb;
	int err;

	skb = gsk_msg_new(info, GSOCK_CMD_GROUP_GET, NLMSG_DEFAULT_SIZE);
	if (!skb)
		return -ENOMEM;

	ref = gsk_node_get(genl_info_net(info));
	gn = ref.gn;
	old = gsk_user_as_opener(req);
	spin_lock_bh(&gn->lock);
	err = gsk_nl_find_group(&ref, info->attrs[GSOCK_A_GROUP_NAME], &grp,
				info->extack);
	if (!err)
		err = gsk_nl_fill_group(skb, gn, &grp, GSK_FOR_REQUESTER);
	spin_unlock_bh(&gn->lock);
	revert_creds(old);
	gsk_node_put(&ref);

	return gsk_reply(info, skb, err);
}

/* Add the message for @grp to a dump. Return 0 or -EMSGSIZE. */
static int gsk_group_dump_one(struct sk_buff *skb, struct netlink_callback *cb,
			      struct gsk_net *gn,
			      const struct gpe_group_info *grp)
{
	void *hdr = gsk_dump_put(skb, cb, GSOCK_CMD_GROUP_GET);
	int err;

	if (!hdr)
		return -EMSGSIZE;

	err = gsk_nl_fill_group(skb, gn, grp, GSK_FOR_REQUESTER);
	gsk_dump_end(skb, hdr, err);
	return err;
}

/* Return true if @name is the string @top, or begins with it and a colon. */
static bool gsk_name_is_within(const char *name, const char *top)
{
	size_t len = strlen(top);

	return !strncmp(name, top, len) && (!name[len] || name[len] == ':');
}

/*
 * Add @grp to a dump, unless the request or the caller's rights leave it out. Return 0,
 * -EMSGSIZE or -EACCES.
 */
static int gsk_group_visit(struct sk_buff *skb, struct netlink_callback *cb,
			   const struct gsk_node_ref *ref,
			   const struct gpe_group_info *grp)
{
	struct nlattr **attrs = gsk_dump_attrs(genl_dumpit_info(cb));
	const struct nlattr *top = attrs[GSOCK_A_GROUP_NAME];
	const struct gpe_perm *perm = &grp->props.perm;

	if (top && !gsk_name_is_within(grp->name, nla_data(top)))
		return 0;
	if (gsk_may_inspect(ref->gn, ref->container, grp->name, perm))
		return gsk_group_dump_one(skb, cb, ref->gn, grp);

	/*
	 * A caller whose host lacks a rule must not conclude that a service has no groups.
	 * Other hidden groups do not fail the dump, since any user can create those.
	 */
	if (top && perm->managed) {
		gsk_nl_explain_denial(ref, top, grp, cb->extack);
		return -EACCES;
	}

	/* The flag would reveal that a private group exists below the name. */
	if (!top)
		cb->answer_flags |= NLM_F_DUMP_FILTERED;
	return 0;
}

/* The cursor is the id of the last group visited. New groups get higher ids. */
int gsk_nl_group_dump(struct sk_buff *skb, struct netlink_callback *cb)
{
	struct gsk_node_ref ref = gsk_node_get(sock_net(skb->sk));
	struct gsk_net *gn = ref.gn;
	u64 cursor = get_unaligned((u64 *)cb->ctx);
	struct gpe_group_info grp;
	const struct cred *old;
	int err;

	old = gsk_user_as_opener(cb->skb);
	spin_lock_bh(&gn->lock);
	err = gsk_nl_check_directory(gn, cb->extack);
	while (!err && gn->node && !gpe_group_next(gn->node, cursor, &grp)) {
		err = gsk_group_visit(skb, cb, &ref, &grp);
		if (!err)
			cursor = grp.grp_id;
	}
	spin_unlock_bh(&gn->lock);
	revert_creds(old);
	gsk_node_put(&ref);

	put_unaligned(cursor, (u64 *)cb->ctx);
	if (err && err != -EMSGSIZE)
		return err;
	return skb->len;
}

/* Add the members of @grp from the cursor on. A new view sets NLM_F_DUMP_INTR. */
static void gsk_members_put(struct sk_buff *skb, struct netlink_callback *cb,
			    struct gsk_net *gn,
			    const struct gpe_group_info *grp)
{
	/*
	 * Detect view changes by a hash of the view's stamp, as the counter in
	 * it restarts in each epoch. A cb->seq of 0 would disable the check.
	 */
	cb->seq = jhash(&grp->view->stamp, sizeof(grp->view->stamp), 0) | 1;

	for (; cb->args[0] < gpe_participants(grp->view); cb->args[0]++) {
		void *hdr = gsk_dump_put(skb, cb, GSOCK_CMD_MEMBER_GET);
		int err;

		if (!hdr)
			break;
		genl_dump_check_consistent(cb, hdr);

		err = gsk_nl_fill_member(skb, gn, grp, cb->args[0]);
		gsk_dump_end(skb, hdr, err);
		if (err)
			break;
	}
}

/* Dump a part of the members or, if @skb is NULL, only check the request. */
int gsk_nl_member_dump(struct sk_buff *skb, struct netlink_callback *cb)
{
	struct nlattr **attrs = gsk_dump_attrs(genl_dumpit_info(cb));
	struct gsk_node_ref ref = gsk_node_get(sock_net(cb->skb->sk));
	struct gsk_net *gn = ref.gn;
	bool first_part = !cb->args[0];
	struct gpe_group_info grp;
	const struct cred *old;
	int err;

	old = gsk_user_as_opener(cb->skb);
	spin_lock_bh(&gn->lock);
	err = gsk_nl_find_group(&ref, attrs[GSOCK_A_MEMBER_GROUP_NAME], &grp,
				first_part ? cb->extack : NULL);
	if (!err && skb)
		gsk_members_put(skb, cb, gn, &grp);
	spin_unlock_bh(&gn->lock);
	revert_creds(old);
	gsk_node_put(&ref);

	/* If the group disappears after the first part, the dump just ends. */
	if (err && (first_part || err != -ENOENT))
		return err;
	return skb ? skb->len : 0;
}

/* Check the request now, to fail with NLMSG_ERROR, not with an error in NLMSG_DONE. */
int gsk_nl_member_start(struct netlink_callback *cb)
{
	/* Older kernels have no extack here; the dump itself then reports the error. */
	if (!cb->extack)
		return 0;

	return gsk_nl_member_dump(NULL, cb);
}
