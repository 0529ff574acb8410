// SPDX-License-Identifier: GPL-2.0
/*
 * The netlink requests that change the node: its settings, bearers, peers and keys. Those for the
 * cluster record and for access rules are passed on.
 *
 * User space keeps an epoch floor on disk, which all later epochs exceed; the
 * epoch limit is the highest epoch that the floor is certain to exceed after a
 * restart. The key "none" stands for unauthenticated packets.
 */
#include <net/ipv6.h>
#include <linux/group_netlink.h>
#include "admin/access.h"
#include "admin/bearer.h"
#include "admin/key.h"
#include "admin/netlink_change.h"
#include "admin/netlink_msg.h"
#include "admin/peer.h"
#include "admin/record.h"
#include "member/sockaddr.h"
#include "node/run.h"
#include "node/setup.h"
#include "transport/addr.h"
#include "transport/key.h"
#include "transport/rejected.h"

/* Return the value of a boolean attribute, which is false if it is absent. */
static bool gsk_attr_bool(const struct nlattr *attr)
{
	return attr && nla_get_u32(attr);
}

static u64 gsk_attr_ms_to_ns(const struct nlattr *attr)
{
	return (u64)nla_get_u32(attr) * NSEC_PER_MSEC;
}

/* ---- node ---- */

/* Overwrite those settings in @cfg that the attributes @a of a request contain. */
static void gsk_node_parse(struct nlattr **a, struct gpe_cfg *cfg)
{
	if (a[GSOCK_A_NODE_ID])
		cfg->id = nla_get_u32(a[GSOCK_A_NODE_ID]);
	if (a[GSOCK_A_NODE_CLUSTER])
		cfg->cluster =
			gsk_cluster_hash(nla_data(a[GSOCK_A_NODE_CLUSTER]));
	if (a[GSOCK_A_NODE_STANDALONE])
		cfg->clustered = !gsk_attr_bool(a[GSOCK_A_NODE_STANDALONE]);
	if (a[GSOCK_A_NODE_VERSION])
		cfg->proto.set = nla_get_u32(a[GSOCK_A_NODE_VERSION]);
	if (a[GSOCK_A_NODE_BOOTSTRAP_EXPECT])
		cfg->bootstrap_expect =
			nla_get_u32(a[GSOCK_A_NODE_BOOTSTRAP_EXPECT]);

	if (a[GSOCK_A_NODE_EPOCH_FLOOR])
		cfg->epoch_floor = nla_get_u64(a[GSOCK_A_NODE_EPOCH_FLOOR]);
	if (a[GSOCK_A_NODE_EPOCH_LIMIT])
		cfg->epoch_limit = nla_get_u64(a[GSOCK_A_NODE_EPOCH_LIMIT]);

	if (a[GSOCK_A_NODE_HEARTBEAT_MS])
		cfg->heartbeat_ns =
			gsk_attr_ms_to_ns(a[GSOCK_A_NODE_HEARTBEAT_MS]);
	if (a[GSOCK_A_NODE_DETECT_MS])
		cfg->detect_ns = gsk_attr_ms_to_ns(a[GSOCK_A_NODE_DETECT_MS]);
}

#define GSK_VERSIONS \
	__stringify(GPE_VERSION_MIN) " to " __stringify(GPE_VERSION_MAX)

/* Return the attribute to blame for the heartbeat or the detection time, or NULL. */
static struct nlattr *gsk_node_times_attr(struct genl_info *info)
{
	struct nlattr *detect = info->attrs[GSOCK_A_NODE_DETECT_MS];

	return detect ? detect : info->attrs[GSOCK_A_NODE_HEARTBEAT_MS];
}

/* Refuse settings that are outside of a range which the policy cannot express. */
static int gsk_node_check_ranges(struct genl_info *info,
				 const struct gpe_cfg *cfg)
{
	struct nlattr **a = info->attrs;

	if (cfg->proto.set && !gpe_speaks(&cfg->proto, cfg->proto.set)) {
		NL_SET_ERR_MSG_ATTR(
			info->extack, a[GSOCK_A_NODE_VERSION],
			"this module speaks only versions " GSK_VERSIONS);
		return -EPROTONOSUPPORT;
	}

	if (cfg->epoch_floor > GPE_EPOCH_FLOOR_MAX) {
		NL_SET_ERR_MSG_ATTR(info->extack, a[GSOCK_A_NODE_EPOCH_FLOOR],
				    "epoch floor must be at most 29 * 2^57");
		return -ERANGE;
	}

	if (cfg->id > S32_MAX || !cfg->id) {
		NL_SET_ERR_MSG_ATTR(info->extack, a[GSOCK_A_NODE_ID],
				    "node id must be 1 to 2147483647");
		return -ERANGE;
	}

	return gsk_nl_check_detect(info, gsk_node_times_attr(info),
				   cfg->heartbeat_ns, cfg->detect_ns);
}

/* Explain an error of gpe_settings_check(). */
static void gsk_settings_set_extack(struct genl_info *info, int err)
{
	struct nlattr *standalone = info->attrs[GSOCK_A_NODE_STANDALONE];

	switch (err) {
	case -EINVAL:
		NL_SET_ERR_MSG_ATTR(info->extack,
				    info->attrs[GSOCK_A_NODE_EPOCH_LIMIT],
				    "a host with a disk must store its epochs; "
				    "repair the disk instead");
		break;
	case -EBUSY:
		NL_SET_ERR_MSG_ATTR(info->extack, standalone,
				    "the node has bearers, peers or "
				    "bootstrap-expect; remove them first");
		break;
	case -EEXIST:
		NL_SET_ERR_MSG_ATTR(
			info->extack, standalone,
			"this host belongs to a cluster of several; "
			"run 'gsockctl cluster leave' first");
		break;
	case -EPERM:
		NL_SET_ERR_MSG_ATTR(info->extack, gsk_node_times_attr(info),
				    "the cluster has agreed on another value; "
				    "use 'gsockctl cluster set'");
		break;
	}
}

/*
 * Store in @cfg the node's settings with the changes of a request. Return 0, or an error
 * if they are out of range, or contradict the bearers, the peers or the cluster record.
 */
static int gsk_node_new_settings(struct gsk_net *gn, struct genl_info *info,
				 struct gpe_cfg *cfg)
{
	int err;

	/* Unlike cfg_lock, this lock keeps a new record from changing the settings. */
	lockdep_assert_held(&gn->lock);
	*cfg = *gpe_settings(gn->node);
	gsk_node_parse(info->attrs, cfg);

	err = gsk_node_check_ranges(info, cfg);
	if (err)
		return err;

	err = gpe_settings_check(gn->node, cfg);
	gsk_settings_set_extack(info, err);
	return err;
}

static void gsk_node_set_dscp(struct gsk_net *gn, struct nlattr **a)
{
	if (a[GSOCK_A_NODE_DSCP])
		WRITE_ONCE(gn->dscp, nla_get_u32(a[GSOCK_A_NODE_DSCP]));
	if (a[GSOCK_A_NODE_BULK_DSCP])
		WRITE_ONCE(gn->bulk_dscp,
			   nla_get_u32(a[GSOCK_A_NODE_BULK_DSCP]));
}

static int gsk_node_change(struct gsk_net *gn, struct genl_info *info)
{
	struct nlattr *cluster = info->attrs[GSOCK_A_NODE_CLUSTER];
	const char *name = cluster ? nla_data(cluster) : NULL;
	struct gpe_cfg cfg;
	int err;

	if (name && (!*name || gsk_name_check(name, strlen(name) + 1))) {
		NL_SET_ERR_MSG_ATTR(
			info->extack, cluster,
			"cluster name must be 1 to 63 printable characters");
		return -EINVAL;
	}

	spin_lock_bh(&gn->lock);
	err = gsk_node_new_settings(gn, info, &cfg);
	spin_unlock_bh(&gn->lock);
	if (err)
		return err;

	err = gsk_node_set_cfg(gn, &cfg);
	if (err) {
		NL_SET_ERR_MSG(info->extack, "invalid node settings");
		return err;
	}

	gsk_node_set_dscp(gn, info->attrs);
	if (name) {
		strscpy(gn->cluster, name, sizeof(gn->cluster));
		/* Forget the senders that were rejected under the old name. */
		gsk_rejected_flush(gn);
	}

	err = gsk_nl_record_heard(gn, info);
	if (err)
		return err;
	return gsk_nl_record_join_only(gn, info);
}

/* Make the groups stop waiting for the state that absent nodes hold. */
static int gsk_node_forget(struct gsk_net *gn, struct genl_info *info)
{
	struct gpe_event ev = { .type = GPE_EV_FORGET, .forget_ret = -ENOLINK };

	gsk_run_task(gn, &ev);
	if (ev.forget_ret)
		NL_SET_ERR_MSG(
			info->extack,
			"the node has no quorum, or its view is changing");
	return ev.forget_ret;
}

/* ---- bearers and peers ---- */

/* Return the attribute @type in @nest or, if that is NULL, in the request. */
static struct nlattr *gsk_attr_find(struct genl_info *info,
				    const struct nlattr *nest, int type)
{
	return nest ? nla_find_nested(nest, type) : info->attrs[type];
}

/* Parse the address and the port in @nest or, if that is NULL, in the request. */
static int gsk_addr_parse(struct genl_info *info, const struct nlattr *nest,
			  struct gsk_addr *addr)
{
	struct nlattr *ip = gsk_attr_find(info, nest, GSOCK_A_PEER_ADDR);
	struct nlattr *port_attr = gsk_attr_find(info, nest, GSOCK_A_PEER_PORT);
	u32 port = port_attr ? nla_get_u32(port_attr) : GSOCK_PORT_DEFAULT;
	bool is_ipv4;

	if (!ip) {
		NL_SET_ERR_ATTR_MISS(info->extack, nest, GSOCK_A_PEER_ADDR);
		NL_SET_ERR_MSG(info->extack, "missing attribute ADDR");
		return -EINVAL;
	}

	is_ipv4 = nla_len(ip) == sizeof(struct in_addr);
	if (!is_ipv4 && nla_len(ip) != sizeof(struct in6_addr)) {
		NL_SET_ERR_MSG_ATTR(info->extack, ip,
				    "address must be 4 or 16 bytes");
		return -EINVAL;
	}
	if (!port || port > U16_MAX) {
		NL_SET_ERR_MSG_ATTR(info->extack, port_attr,
				    "port must be 1 to 65535");
		return -ERANGE;
	}

	memset(addr, 0, sizeof(*addr));
	addr->family = is_ipv4 ? AF_INET : AF_INET6;
	addr->port = htons(port);
	memcpy(&addr->v6, nla_data(ip), nla_len(ip));

	if (!gsk_addr_is_unicast(addr)) {
		NL_SET_ERR_MSG_ATTR(info->extack, ip,
				    "the unspecified address and multicast are "
				    "not allowed");
		return -EINVAL;
	}
	return 0;
}

static int gsk_nl_bearer_add(struct gsk_net *gn, struct genl_info *info)
{
	struct nlattr *dev = info->attrs[GSOCK_A_BEARER_DEV];
	bool discover = gsk_attr_bool(info->attrs[GSOCK_A_BEARER_DISCOVER]);
	struct gsk_addr addr;
	int err;

	err = gsk_addr_parse(info, NULL, &addr);
	if (err)
		return err;

	return gsk_bearer_add(gn, &addr, dev ? nla_data(dev) : "", discover,
			      info->extack);
}

static int gsk_nl_bearer_del(struct gsk_net *gn, struct genl_info *info)
{
	struct gsk_addr addr;
	int err;

	err = gsk_addr_parse(info, NULL, &addr);
	if (err)
		return err;

	return gsk_bearer_del(gn, &addr, info->extack);
}

static int gsk_nl_peer_add(struct gsk_net *gn, struct genl_info *info)
{
	struct gsk_addr addrs[GSK_PEER_ADDRS_MAX];
	struct nlattr *attr;
	int err, rem, n = 0;

	err = gsk_addr_parse(info, NULL, &addrs[n++]);
	if (err)
		return err;

	/* ALT_ADDR may be repeated, and info->attrs has only the last one. */
	nlmsg_for_each_attr(attr, info->nlhdr, GENL_HDRLEN, rem) {
		if (nla_type(attr) != GSOCK_A_PEER_ALT_ADDR)
			continue;
		if (n == GSK_PEER_ADDRS_MAX) {
			NL_SET_ERR_MSG_ATTR(info->extack, attr,
					    "at most 8 addresses per request");
			return -E2BIG;
		}

		err = gsk_addr_parse(info, attr, &addrs[n++]);
		if (err)
			return err;
	}

	return gsk_peer_add(gn, addrs, n, info->extack);
}

static int gsk_nl_peer_del(struct gsk_net *gn, struct genl_info *info)
{
	struct gsk_addr addr;
	int err;

	err = gsk_addr_parse(info, NULL, &addr);
	if (err)
		return err;

	return gsk_peer_del(gn, &addr, info->extack);
}

static int gsk_nl_peer_set(struct gsk_net *gn, struct genl_info *info)
{
	struct nlattr *node = info->attrs[GSOCK_A_PEER_NODE];
	struct gsk_addr addr, home;
	int err;

	err = gsk_addr_parse(info, NULL, &addr);
	if (err)
		return err;
	/* Without that attribute, this parses @addr again. */
	err = gsk_addr_parse(info, info->attrs[GSOCK_A_PEER_ALT_ADDR], &home);
	if (err)
		return err;

	return gsk_peer_set(gn, &addr, &home, node ? nla_get_u32(node) : 0,
			    info->extack);
}

int gsk_nl_peer_ping(struct sk_buff *req, struct genl_info *info)
{
	struct gpe_event ev = { .type = GPE_EV_PING };

	if (gsk_check_own_node(gsk_net(genl_info_net(info)), info->extack))
		return -EPERM;
	if (GENL_REQ_ATTR_CHECK(info, GSOCK_A_PEER_PATH))
		return -EINVAL;

	ev.peer.path = nla_get_u32(info->attrs[GSOCK_A_PEER_PATH]);
	gsk_run_task(gsk_net(genl_info_net(info)), &ev);
	return 0;
}

/* ---- keys ---- */

static int gsk_key_id_reply(struct genl_info *info, u32 id)
{
	struct sk_buff *skb;
	int err;

	skb = gsk_msg_new(info, info->genlhdr->cmd, nla_total_size(sizeof(id)));
	if (!skb)
		return -ENOMEM;

	err = nla_put_u32(skb, GSOCK_A_KEY_ID, id);
	return gsk_reply(info, skb, err);
}

/* gsk_nl_secret() has checked the attributes. */
static int gsk_nl_key_add(struct gsk_net *gn, struct genl_info *info)
{
	struct nlattr *secret = info->attrs[GSOCK_A_KEY_SECRET];
	int err;
	u32 id;

	err = gsk_keys_add(gn, nla_data(secret), &id, info->extack);
	if (err)
		return err;

	return gsk_key_id_reply(info, id);
}

/* Handle key-use and key-del, which have the same attributes. */
static int gsk_nl_key_change(struct gsk_net *gn, struct genl_info *info)
{
	bool force = gsk_attr_bool(info->attrs[GSOCK_A_KEY_FORCE]);
	u32 id;

	if (GENL_REQ_ATTR_CHECK(info, GSOCK_A_KEY_ID)) {
		NL_SET_ERR_MSG(info->extack, "missing attribute ID");
		return -EINVAL;
	}
	id = nla_get_u32(info->attrs[GSOCK_A_KEY_ID]);

	if (info->genlhdr->cmd == GSOCK_CMD_KEY_USE)
		return gsk_keys_use(gn, id, force, info->extack);
	return gsk_keys_del(gn, id, force, info->extack);
}

/* Reply with the id that a secret would have, without adding the key. */
static int gsk_nl_key_derive(struct genl_info *info)
{
	struct gsk_key key;
	int err;

	gsk_key_derive(&key, nla_data(info->attrs[GSOCK_A_KEY_SECRET]));
	err = gsk_key_id_reply(info, key.id);

	memzero_explicit(&key, sizeof(key));
	return err;
}

/* ---- changes of the configuration ---- */

static int gsk_change_dispatch(struct gsk_net *gn, struct genl_info *info)
{
	switch (info->genlhdr->cmd) {
	case GSOCK_CMD_NODE_SET:
		return gsk_node_change(gn, info);
	case GSOCK_CMD_NODE_FORGET:
		return gsk_node_forget(gn, info);
	case GSOCK_CMD_BEARER_ADD:
		return gsk_nl_bearer_add(gn, info);
	case GSOCK_CMD_BEARER_DEL:
		return gsk_nl_bearer_del(gn, info);
	case GSOCK_CMD_PEER_ADD:
		return gsk_nl_peer_add(gn, info);
	case GSOCK_CMD_PEER_DEL:
		return gsk_nl_peer_del(gn, info);
	case GSOCK_CMD_PEER_SET:
		return gsk_nl_peer_set(gn, info);
	case GSOCK_CMD_RECORD_LOAD:
		return gsk_nl_record_load(gn, info);
	case GSOCK_CMD_RECORD_STORED:
		return gsk_nl_record_stored(gn, info);
	case GSOCK_CMD_RECORD_CHANGE:
		return gsk_nl_record_change(gn, info);
	case GSOCK_CMD_RECORD_FORCE:
		return gsk_nl_record_force(gn, info);
	case GSOCK_CMD_KEY_ADD:
		return gsk_nl_key_add(gn, info);
	case GSOCK_CMD_KEY_USE:
	case GSOCK_CMD_KEY_DEL:
		return gsk_nl_key_change(gn, info);
	case GSOCK_CMD_RULE_SET:
		return gsk_nl_rule_set(gn, info);
	case GSOCK_CMD_RULE_DEL:
		return gsk_nl_rule_del(gn, info);
	case GSOCK_CMD_CONTAINER_ATTACH:
		return gsk_nl_container_attach(gn, info);
	case GSOCK_CMD_CONTAINER_DETACH:
		return gsk_nl_container_detach(gn, info);
	case GSOCK_CMD_GROUP_SET:
	case GSOCK_CMD_GROUP_DEL:
		return gsk_nl_group_change(gn, info);
	case GSOCK_CMD_MEMBER_EVICT:
		return gsk_nl_member_evict(gn, info);
	default:
		return -EOPNOTSUPP;
	}
}

/* Keys, rules, containers and a record do not yet say how the node finds its cluster. */
static bool gsk_cmd_configures(u8 cmd)
{
	return cmd == GSOCK_CMD_NODE_SET || cmd == GSOCK_CMD_BEARER_ADD ||
	       cmd == GSOCK_CMD_PEER_ADD;
}

int gsk_nl_change(struct sk_buff *req, struct genl_info *info)
{
	struct gsk_net *gn = gsk_net(genl_info_net(info));
	int err;

	err = gsk_check_own_node(gn, info->extack);
	if (err)
		return err;

	err = gsk_nl_start_node(gn, info->extack);
	if (err)
		return err;

	if (gsk_cfg_lock_killable(gn))
		return -EINTR;
	err = gsk_change_dispatch(gn, info);
	if (!err && gsk_cmd_configures(info->genlhdr->cmd))
		gsk_node_set_configured(gn);
	gsk_cfg_unlock(gn);
	return err;
}

/* The id is derived from the secret, and cannot be chosen. */
static bool gsk_secret_request_valid(struct genl_info *info)
{
	struct nlattr *secret = info->attrs[GSOCK_A_KEY_SECRET];
	struct nlattr *id = info->attrs[GSOCK_A_KEY_ID];

	return secret && !id && nla_len(secret) == GSOCK_KEY_LEN;
}

int gsk_nl_secret(struct sk_buff *req, struct genl_info *info)
{
	int err;

	if (!gsk_secret_request_valid(info)) {
		NL_SET_ERR_MSG_ATTR(info->extack,
				    info->attrs[GSOCK_A_KEY_SECRET],
				    "expected a secret of 32 bytes, and no id");
		err = -EINVAL;
	} else if (info->genlhdr->cmd == GSOCK_CMD_KEY_ADD) {
		err = gsk_nl_change(req, info);
	} else {
		err = gsk_nl_key_derive(info);
	}

	/* Netlink would echo the secret in an error, and free it without wiping. */
	memzero_explicit(genlmsg_data(info->genlhdr),
			 genlmsg_len(info->genlhdr));
	return err;
}
