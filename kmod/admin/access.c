// SPDX-License-Identifier: GPL-2.0
/*
 * The netlink requests for access control: rules, containers, and the changes that
 * the administrator makes to a group without entering it. uapi/specs/gsock.yaml
 * specifies them, and the policies are in admin/netlink.c.
 */
#include <linux/cred.h>
#include <linux/slab.h>
#include <linux/user_namespace.h>
#include <linux/group_netlink.h>
#include "admin/access.h"
#include "member/sockaddr.h"
#include "node/access.h"
#include "node/run.h"

static_assert((int)GSOCK_ROLE_OWNER == (int)GPE_ROLE_OWNER);

/* ---- parsing ---- */

/*
 * Copy the mandatory string @attr, which the policy has limited, to @name. Like the
 * name of a group, it must be printable and lack slashes. Return 0 or -EINVAL.
 */
static int gsk_parse_name(struct genl_info *info, const struct nlattr *attr,
			  char name[GROUP_NAME_MAX + 1])
{
	if (attr)
		nla_strscpy(name, attr, GROUP_NAME_MAX + 1);

	if (!attr || !*name || gsk_name_check(name, GROUP_NAME_MAX + 1) ||
	    strchr(name, '/')) {
		NL_SET_ERR_MSG_ATTR(info->extack, attr,
				    "a name must be 1 to 63 printable "
				    "characters other than a slash");
		return -EINVAL;
	}
	return 0;
}

static int gsk_parse_uid(struct genl_info *info, const struct nlattr *attr,
			 u32 *uid)
{
	kuid_t kuid = make_kuid(current_user_ns(), nla_get_u32(attr));

	if (!uid_valid(kuid)) {
		NL_SET_ERR_MSG_ATTR(info->extack, attr, "invalid user id");
		return -EINVAL;
	}
	*uid = from_kuid(&init_user_ns, kuid);
	return 0;
}

static int gsk_parse_gid(struct genl_info *info, const struct nlattr *attr,
			 u32 *gid)
{
	kgid_t kgid = make_kgid(current_user_ns(), nla_get_u32(attr));

	if (!gid_valid(kgid)) {
		NL_SET_ERR_MSG_ATTR(info->extack, attr, "invalid group id");
		return -EINVAL;
	}
	*gid = from_kgid(&init_user_ns, kgid);
	return 0;
}

static int gsk_parse_role(struct genl_info *info, const struct nlattr *grant,
			  u8 *role)
{
	const struct nlattr *attr = nla_find_nested(grant, GSOCK_A_GRANT_ROLE);

	*role = attr ? nla_get_u32(attr) : GPE_ROLE_NONE;
	if (*role == GPE_ROLE_NONE) {
		NL_SET_ERR_MSG_ATTR(info->extack, grant,
				    "the role must be reader, client, member "
				    "or owner");
		return -EINVAL;
	}
	return 0;
}

/* Return the number of attributes of @type in the request, or -E2BIG. */
static int gsk_count_grants(struct genl_info *info, int type)
{
	const struct nlattr *attr;
	int rem, n = 0;

	nlmsg_for_each_attr(attr, info->nlhdr, GENL_HDRLEN, rem)
		if (nla_type(attr) == type)
			n++;

	if (n > GSK_GRANTS_MAX) {
		NL_SET_ERR_MSG(info->extack, "at most 32 grants");
		return -E2BIG;
	}
	return n;
}

/* ---- rules ---- */

static int gsk_parse_account(struct genl_info *info, const struct nlattr *nest,
			     struct gsk_grant *grant)
{
	const struct nlattr *uid = nla_find_nested(nest, GSOCK_A_GRANT_UID);
	const struct nlattr *gid = nla_find_nested(nest, GSOCK_A_GRANT_GID);

	if (!uid == !gid) {
		NL_SET_ERR_MSG_ATTR(info->extack, nest,
				    "a grant needs either a uid or a gid");
		return -EINVAL;
	}
	if (gsk_parse_role(info, nest, &grant->role))
		return -EINVAL;

	grant->is_group = gid;
	if (gid)
		return gsk_parse_gid(info, gid, &grant->id);
	return gsk_parse_uid(info, uid, &grant->id);
}

/* Fill in the name and the source of the zeroed @rule. */
static int gsk_parse_rule_key(struct genl_info *info, struct gsk_rule *rule)
{
	const struct nlattr *source = info->attrs[GSOCK_A_RULE_SOURCE];

	if (source && gsk_parse_name(info, source, rule->source))
		return -EINVAL;
	return gsk_parse_name(info, info->attrs[GSOCK_A_RULE_NAME], rule->name);
}

/* Fill in the zeroed @rule, which has room for the grants of the request. */
static int gsk_parse_rule(struct genl_info *info, struct gsk_rule *rule)
{
	const struct nlattr *attr;
	int rem;

	nlmsg_for_each_attr(attr, info->nlhdr, GENL_HDRLEN, rem) {
		if (nla_type(attr) != GSOCK_A_RULE_GRANT)
			continue;
		if (gsk_parse_account(info, attr,
				      &rule->grants[rule->n_grants++]))
			return -EINVAL;
	}
	return gsk_parse_rule_key(info, rule);
}

int gsk_nl_rule_set(struct gsk_net *gn, struct genl_info *info)
{
	int n_grants = gsk_count_grants(info, GSOCK_A_RULE_GRANT);
	struct gsk_rule *rule, *old;
	int err;

	if (n_grants < 0)
		return n_grants;
	rule = kzalloc(struct_size(rule, grants, n_grants), GFP_KERNEL_ACCOUNT);
	if (!rule)
		return -ENOMEM;

	err = gsk_parse_rule(info, rule);
	if (err)
		goto err_free;

	if (gn->rules.n >= GSK_RULES_MAX &&
	    !gsk_rules_find(&gn->rules, rule->name, rule->source)) {
		NL_SET_ERR_MSG(info->extack, "too many rules; use a prefix");
		err = -ENOSPC;
		goto err_free;
	}

	spin_lock_bh(&gn->lock);
	old = gsk_rules_insert(&gn->rules, rule);
	spin_unlock_bh(&gn->lock);
	kfree(old);

	gsk_access_check_all(gn);
	return 0;

err_free:
	kfree(rule);
	return err;
}

int gsk_nl_rule_del(struct gsk_net *gn, struct genl_info *info)
{
	struct gsk_rule key = {};
	struct gsk_rule *rule;

	if (gsk_parse_rule_key(info, &key))
		return -EINVAL;

	rule = gsk_rules_find(&gn->rules, key.name, key.source);
	if (!rule) {
		NL_SET_ERR_MSG(info->extack, "no such rule");
		return -ENOENT;
	}

	spin_lock_bh(&gn->lock);
	gsk_rules_erase(&gn->rules, rule);
	spin_unlock_bh(&gn->lock);
	kfree(rule);

	gsk_access_check_all(gn);
	return 0;
}

static int gsk_put_account(struct sk_buff *skb, const struct gsk_grant *grant)
{
	struct user_namespace *ns = current_user_ns();

	if (grant->is_group)
		return nla_put_u32(skb, GSOCK_A_GRANT_GID,
				   from_kgid_munged(ns, KGIDT_INIT(grant->id)));
	return nla_put_u32(skb, GSOCK_A_GRANT_UID,
			   from_kuid_munged(ns, KUIDT_INIT(grant->id)));
}

int gsk_nl_fill_rule(struct sk_buff *skb, const struct gsk_rule *rule)
{
	u32 i;

	if (nla_put_string(skb, GSOCK_A_RULE_NAME, rule->name))
		return -EMSGSIZE;
	if (*rule->source &&
	    nla_put_string(skb, GSOCK_A_RULE_SOURCE, rule->source))
		return -EMSGSIZE;

	for (i = 0; i < rule->n_grants; i++) {
		struct nlattr *nest = nla_nest_start(skb, GSOCK_A_RULE_GRANT);
		const struct gsk_grant *grant = &rule->grants[i];

		if (!nest || gsk_put_account(skb, grant) ||
		    nla_put_u32(skb, GSOCK_A_GRANT_ROLE, grant->role))
			return -EMSGSIZE;
		nla_nest_end(skb, nest);
	}
	return 0;
}

/* ---- containers ---- */

/* Add the grant @nest of a container to @rules. */
static int gsk_parse_container_grant(struct genl_info *info,
				     const struct nlattr *nest,
				     struct gsk_rules *rules)
{
	const struct nlattr *name = nla_find_nested(nest, GSOCK_A_GRANT_NAME);
	struct gsk_rule *rule = kzalloc(sizeof(*rule), GFP_KERNEL_ACCOUNT);

	if (!rule)
		return -ENOMEM;
	if (gsk_parse_role(info, nest, &rule->role) ||
	    gsk_parse_name(info, name, rule->name))
		goto err_free;

	if (gsk_rules_find(rules, rule->name, "")) {
		NL_SET_ERR_MSG_ATTR(info->extack, name, "a name is repeated");
		goto err_free;
	}
	gsk_rules_insert(rules, rule);
	return 0;

err_free:
	kfree(rule);
	return -EINVAL;
}

/* Add the grants of the request to @rules, which the caller frees in any case. */
static int gsk_parse_container_grants(struct genl_info *info,
				      struct gsk_rules *rules)
{
	int err = gsk_count_grants(info, GSOCK_A_CONTAINER_GRANT);
	const struct nlattr *attr;
	int rem;

	if (err < 0)
		return err;

	nlmsg_for_each_attr(attr, info->nlhdr, GENL_HDRLEN, rem) {
		if (nla_type(attr) != GSOCK_A_CONTAINER_GRANT)
			continue;
		err = gsk_parse_container_grant(info, attr, rules);
		if (err)
			return err;
	}
	return 0;
}

/* Return the namespace that the request names, referenced, or an ERR_PTR(). */
static struct net *gsk_parse_netns(struct genl_info *info)
{
	const struct nlattr *fd = info->attrs[GSOCK_A_CONTAINER_NETNS_FD];
	struct net *net;

	net = fd ? get_net_ns_by_fd(nla_get_u32(fd)) : ERR_PTR(-EINVAL);
	if (IS_ERR(net))
		NL_SET_ERR_MSG_ATTR(info->extack, fd,
				    "expected a network namespace");
	return net;
}

int gsk_nl_container_attach(struct gsk_net *gn, struct genl_info *info)
{
	char name[GROUP_NAME_MAX + 1];
	struct gsk_rules rules = {};
	struct net *net;
	int err;

	if (gsk_parse_name(info, info->attrs[GSOCK_A_CONTAINER_NAME], name))
		return -EINVAL;
	net = gsk_parse_netns(info);
	if (IS_ERR(net))
		return PTR_ERR(net);

	err = gsk_parse_container_grants(info, &rules);
	if (!err)
		err = gsk_container_attach(gn, gsk_net(net), name, &rules,
					   info->extack);
	gsk_rules_free(&rules);
	put_net(net);
	if (err)
		return err;

	gsk_access_check_all(gn);
	return 0;
}

int gsk_nl_container_detach(struct gsk_net *gn, struct genl_info *info)
{
	char name[GROUP_NAME_MAX + 1];

	if (gsk_parse_name(info, info->attrs[GSOCK_A_CONTAINER_NAME], name))
		return -EINVAL;
	if (gsk_container_detach(gn, name)) {
		NL_SET_ERR_MSG(info->extack, "no such container");
		return -ENOENT;
	}

	gsk_access_check_all(gn);
	return 0;
}

int gsk_nl_fill_container(struct sk_buff *skb,
			  const struct gsk_container *container)
{
	const struct rb_node *p;

	if (nla_put_string(skb, GSOCK_A_CONTAINER_NAME, container->name) ||
	    nla_put_u32(skb, GSOCK_A_CONTAINER_NETNS_INO, container->netns_ino))
		return -EMSGSIZE;

	for (p = rb_first(&container->rules.root); p; p = rb_next(p)) {
		const struct gsk_rule *rule =
			rb_entry(p, struct gsk_rule, node);
		struct nlattr *nest;

		nest = nla_nest_start(skb, GSOCK_A_CONTAINER_GRANT);
		if (!nest ||
		    nla_put_string(skb, GSOCK_A_GRANT_NAME, rule->name) ||
		    nla_put_u32(skb, GSOCK_A_GRANT_ROLE, rule->role))
			return -EMSGSIZE;
		nla_nest_end(skb, nest);
	}
	return 0;
}

/* ---- changes of a group ---- */

/* Submit @ev for the group that the attribute @name names. */
static int gsk_admin_submit(struct gsk_net *gn, struct genl_info *info,
			    const struct nlattr *name, struct gpe_event *ev)
{
	if (gsk_parse_name(info, name, ev->admin.name))
		return -EINVAL;

	ev->type = GPE_EV_ADMIN;
	ev->admin.ret = -EAGAIN;
	gsk_run_task(gn, ev);

	if (ev->admin.ret == -ENOENT)
		NL_SET_ERR_MSG_ATTR(info->extack, name, "no such group");
	else if (ev->admin.ret == -EHOSTUNREACH)
		NL_SET_ERR_MSG(info->extack, "no such member");
	else if (ev->admin.ret)
		NL_SET_ERR_MSG(info->extack,
			       "the node has no quorum, or is busy; try again");
	return ev->admin.ret;
}

static int gsk_parse_owner(struct genl_info *info, struct gpe_ev_admin *ev)
{
	struct nlattr **a = info->attrs;

	if (a[GSOCK_A_GROUP_UID]) {
		if (gsk_parse_uid(info, a[GSOCK_A_GROUP_UID], &ev->to.uid))
			return -EINVAL;
		ev->mask |= GPE_PERM_UID;
	}
	if (a[GSOCK_A_GROUP_GID]) {
		if (gsk_parse_gid(info, a[GSOCK_A_GROUP_GID], &ev->to.gid))
			return -EINVAL;
		ev->mask |= GPE_PERM_GID;
	}
	if (a[GSOCK_A_GROUP_MODE]) {
		ev->to.mode = nla_get_u32(a[GSOCK_A_GROUP_MODE]);
		ev->mask |= GPE_PERM_MODE;
	}

	if (!ev->mask) {
		NL_SET_ERR_MSG(info->extack, "expected a uid, a gid or a mode");
		return -EINVAL;
	}
	return 0;
}

/* Handle group-set and group-del. */
int gsk_nl_group_change(struct gsk_net *gn, struct genl_info *info)
{
	struct gpe_event ev = {};

	if (info->genlhdr->cmd == GSOCK_CMD_GROUP_DEL) {
		ev.admin.mask = GPE_PERM_MANAGE;
		ev.admin.to.closing = true;
	} else if (gsk_parse_owner(info, &ev.admin)) {
		return -EINVAL;
	}
	return gsk_admin_submit(gn, info, info->attrs[GSOCK_A_GROUP_NAME], &ev);
}

int gsk_nl_member_evict(struct gsk_net *gn, struct genl_info *info)
{
	struct gpe_event ev = { .admin.mask = GPE_PERM_EVICT };
	struct nlattr **a = info->attrs;

	if (!a[GSOCK_A_MEMBER_NODE] || !a[GSOCK_A_MEMBER_INC] ||
	    !a[GSOCK_A_MEMBER_PORT]) {
		NL_SET_ERR_MSG(info->extack, "expected NODE, INC and PORT");
		return -EINVAL;
	}

	ev.admin.victim.node = nla_get_u32(a[GSOCK_A_MEMBER_NODE]);
	ev.admin.victim.inc = nla_get_u64(a[GSOCK_A_MEMBER_INC]);
	ev.admin.victim.port = nla_get_u32(a[GSOCK_A_MEMBER_PORT]);
	return gsk_admin_submit(gn, info, a[GSOCK_A_MEMBER_GROUP_NAME], &ev);
}
