// SPDX-License-Identifier: GPL-2.0
/*
 * The generic netlink family: configuration, inspection and notifications, as
 * specified in uapi/specs/gsock.yaml. Handlers run in parallel. cfg_lock
 * serializes configuration changes, and gn->lock protects the engine's state.
 *
 * A running handler blocks the registration of any generic netlink family, and
 * a blocked registration stalls the requests to all families. Handlers, and all
 * code under cfg_lock, must therefore not wait for a grace period or a worker.
 */
#include <linux/cred.h>
#include <linux/jhash.h>
#include <net/genetlink.h>
#include <net/ipv6.h>
#include <linux/group_netlink.h>
#include "admin/bearer.h"
#include "admin/key.h"
#include "admin/netlink.h"
#include "admin/netlink_fill.h"
#include "admin/peer.h"
#include "member/cred.h"
#include "member/sockaddr.h"
#include "node/run.h"
#include "node/setup.h"
#include "transport/key.h"
#include "transport/rejected.h"

static struct genl_family gsk_genl;

enum { GSK_MC_EVENTS };

/* ---- policies ---- */

static const struct nla_policy gsk_node_policy[] = {
	[GSOCK_A_NODE_ID] = { .type = NLA_U32 },
	[GSOCK_A_NODE_CLUSTER] = { .type = NLA_NUL_STRING,
				   .len = GROUP_NAME_MAX },
	[GSOCK_A_NODE_VOTES] = NLA_POLICY_MAX(NLA_U32, 16),
	[GSOCK_A_NODE_EXPECTED_VOTES] = NLA_POLICY_MAX(NLA_U32, 4096),
	[GSOCK_A_NODE_PARTITION] =
		NLA_POLICY_MAX(NLA_U32, GSOCK_PARTITION_NONE),
	[GSOCK_A_NODE_HEARTBEAT_MS] = NLA_POLICY_RANGE(NLA_U32, 10, 10000),
	[GSOCK_A_NODE_DETECT_MS] = { .type = NLA_U32 },
	[GSOCK_A_NODE_STANDALONE] =
		NLA_POLICY_MAX(NLA_U32, GSOCK_STANDALONE_AUTO),
	[GSOCK_A_NODE_FORCE] = NLA_POLICY_MAX(NLA_U32, 1),
	[GSOCK_A_NODE_EPOCH_FLOOR] = { .type = NLA_U64 },
	[GSOCK_A_NODE_VERSION] = NLA_POLICY_MAX(NLA_U32, U8_MAX),
	[GSOCK_A_NODE_EPOCH_LIMIT] = { .type = NLA_U64 },
};

/* Bearers and peers share this policy, and the code that parses addresses. */
static const struct nla_policy gsk_addr_policy[] = {
	[GSOCK_A_PEER_ADDR] = NLA_POLICY_RANGE(NLA_BINARY, 4, 16),
	[GSOCK_A_PEER_PORT] = { .type = NLA_U32 },
};

static const struct nla_policy gsk_bearer_policy[] = {
	[GSOCK_A_BEARER_ADDR] = NLA_POLICY_RANGE(NLA_BINARY, 4, 16),
	[GSOCK_A_BEARER_PORT] = { .type = NLA_U32 },
	[GSOCK_A_BEARER_DISCOVER] = NLA_POLICY_MAX(NLA_U32, 1),
	[GSOCK_A_BEARER_DEV] = { .type = NLA_NUL_STRING, .len = IFNAMSIZ - 1 },
};

static const struct nla_policy gsk_peer_policy[] = {
	[GSOCK_A_PEER_ADDR] = NLA_POLICY_RANGE(NLA_BINARY, 4, 16),
	[GSOCK_A_PEER_PORT] = { .type = NLA_U32 },
	[GSOCK_A_PEER_ALT_ADDR] = NLA_POLICY_NESTED(gsk_addr_policy),
};

/* The request for the members of a group uses this policy too. */
static_assert((int)GSOCK_A_MEMBER_GROUP_NAME == (int)GSOCK_A_GROUP_NAME);
static const struct nla_policy gsk_group_policy[] = {
	[GSOCK_A_GROUP_NAME] = { .type = NLA_NUL_STRING,
				 .len = GROUP_NAME_MAX },
};

/*
 * The handler checks these values. If the policy did, its error would echo the
 * request before the secret is wiped.
 */
static const struct nla_policy gsk_key_add_policy[] = {
	[GSOCK_A_KEY_ID] = { .type = NLA_U32 },
	[GSOCK_A_KEY_SECRET] = { .type = NLA_BINARY },
};

static const struct nla_policy gsk_key_policy[] = {
	[GSOCK_A_KEY_ID] = { .type = NLA_U32 },
	[GSOCK_A_KEY_FORCE] = NLA_POLICY_MAX(NLA_U32, 1),
};

static const struct nla_policy gsk_ping_policy[] = {
	[GSOCK_A_PEER_PATH] = NLA_POLICY_MAX(NLA_U32, GPE_PATHS_MAX - 1),
};

static const struct nla_policy gsk_expulsion_policy[] = {
	[GSOCK_A_EXPULSION_HOST] = { .type = NLA_NUL_STRING,
				     .len = GPE_HOST_MAX },
	[GSOCK_A_EXPULSION_EXPELLED] = NLA_POLICY_MAX(NLA_U32, 1),
	[GSOCK_A_EXPULSION_STAMP] = { .type = NLA_U64 },
	[GSOCK_A_EXPULSION_FORCE] = NLA_POLICY_MAX(NLA_U32, 1),
};

/* An operation without a policy rejects all attributes. */
#define GSK_POLICY(p) .policy = (p), .maxattr = ARRAY_SIZE(p) - 1

/* ---- replies and notifications ---- */

/* Start message @cmd: the reply to @req or, if that is NULL, a notification. */
static struct sk_buff *gsk_msg_new(const struct genl_info *req, u8 cmd,
				   size_t size)
{
	struct sk_buff *skb = genlmsg_new(size, GFP_KERNEL);

	/* genlmsg_new() has added room for the header. */
	if (skb)
		genlmsg_put(skb, req ? req->snd_portid : 0,
			    req ? req->snd_seq : 0, &gsk_genl, 0, cmd);
	return skb;
}

/*
 * Send @skb, or free it if building it has failed with @err. The listeners get
 * ENOBUFS for a lost notification, unless its object has disappeared.
 */
static int gsk_msg_send(struct gsk_net *gn, struct genl_info *req,
			struct sk_buff *skb, int err)
{
	if (err) {
		nlmsg_free(skb);
		if (!req && err != -ENOENT)
			genl_set_err(&gsk_genl, gn->net, 0, GSK_MC_EVENTS,
				     -ENOBUFS);
		return err;
	}
	nlmsg_end(skb, nlmsg_hdr(skb));
	if (req)
		return genlmsg_reply(skb, req);
	return genlmsg_multicast_netns(&gsk_genl, gn->net, skb, 0,
				       GSK_MC_EVENTS, GFP_KERNEL);
}

/* ---- node ---- */

/* Message size for the largest view with long host names. */
#define GSK_NODE_MSG_SIZE (125 * GPE_NODES_MAX)

static int gsk_node_send(struct gsk_net *gn, struct genl_info *req, u8 cmd)
{
	struct sk_buff *skb = gsk_msg_new(req, cmd, GSK_NODE_MSG_SIZE);
	int err = skb ? gsk_nl_fill_node(skb, gn) : -ENOMEM;

	return gsk_msg_send(gn, req, skb, err);
}

static int gsk_nl_node_get(struct sk_buff *req, struct genl_info *info)
{
	struct gsk_net *gn = gsk_net(genl_info_net(info));
	int err = gsk_node_start(gn);

	return err ?: gsk_node_send(gn, info, GSOCK_CMD_NODE_GET);
}

static u64 gsk_ms(const struct nlattr *attr)
{
	return (u64)nla_get_u32(attr) * NSEC_PER_MSEC;
}

/* Return the value of a boolean attribute, which is false if it is absent. */
static bool gsk_flag(const struct nlattr *attr)
{
	return attr && nla_get_u32(attr);
}

#define GSK_VERSIONS \
	__stringify(GPE_VERSION_MIN) " to " __stringify(GPE_VERSION_MAX)

static int gsk_node_parse(struct genl_info *info, struct gpe_cfg *cfg)
{
	struct nlattr **a = info->attrs;

	if (a[GSOCK_A_NODE_ID])
		cfg->id = nla_get_u32(a[GSOCK_A_NODE_ID]);
	if (a[GSOCK_A_NODE_VOTES])
		cfg->votes = nla_get_u32(a[GSOCK_A_NODE_VOTES]);
	if (a[GSOCK_A_NODE_EXPECTED_VOTES]) {
		cfg->expected_votes =
			nla_get_u32(a[GSOCK_A_NODE_EXPECTED_VOTES]);
		cfg->forced = cfg->expected_votes &&
			      gsk_flag(a[GSOCK_A_NODE_FORCE]);
	}
	if (a[GSOCK_A_NODE_STANDALONE])
		cfg->clustered = !gsk_flag(a[GSOCK_A_NODE_STANDALONE]);
	if (a[GSOCK_A_NODE_EPOCH_FLOOR])
		cfg->epoch_floor = nla_get_u64(a[GSOCK_A_NODE_EPOCH_FLOOR]);
	if (a[GSOCK_A_NODE_EPOCH_LIMIT])
		cfg->epoch_limit = nla_get_u64(a[GSOCK_A_NODE_EPOCH_LIMIT]);
	if (a[GSOCK_A_NODE_PARTITION])
		cfg->partition = nla_get_u32(a[GSOCK_A_NODE_PARTITION]);
	if (a[GSOCK_A_NODE_HEARTBEAT_MS])
		cfg->heartbeat_ns = gsk_ms(a[GSOCK_A_NODE_HEARTBEAT_MS]);
	if (a[GSOCK_A_NODE_DETECT_MS])
		cfg->detect_ns = gsk_ms(a[GSOCK_A_NODE_DETECT_MS]);
	if (a[GSOCK_A_NODE_VERSION])
		cfg->proto.set = nla_get_u32(a[GSOCK_A_NODE_VERSION]);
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
	if (cfg->detect_ns < 3 * cfg->heartbeat_ns ||
	    cfg->detect_ns > 60ULL * NSEC_PER_SEC) {
		NL_SET_ERR_MSG_ATTR(info->extack,
				    a[GSOCK_A_NODE_DETECT_MS] ?
					    a[GSOCK_A_NODE_DETECT_MS] :
					    a[GSOCK_A_NODE_HEARTBEAT_MS],
				    "detection time must be 3 heartbeats to 60 s; raise detect, or lower heartbeat");
		return -ERANGE;
	}
	return 0;
}

/* Refuse settings that contradict the bearers, the peers or the node view. */
static int gsk_node_check(struct gsk_net *gn, struct genl_info *info,
			  const struct gpe_cfg *cfg)
{
	struct nlattr **a = info->attrs;
	int err;

	spin_lock_bh(&gn->lock);
	err = gpe_settings_check(gn->node, cfg);
	spin_unlock_bh(&gn->lock);
	if (err == -EBUSY ||
	    (gsk_flag(a[GSOCK_A_NODE_STANDALONE]) && cfg->expected_votes)) {
		NL_SET_ERR_MSG_ATTR(info->extack, a[GSOCK_A_NODE_STANDALONE],
				    "the node has bearers, peers or expected "
				    "votes; remove them first");
		return -EBUSY;
	}
	if (err == -EINVAL) {
		NL_SET_ERR_MSG_ATTR(info->extack, a[GSOCK_A_NODE_VOTES],
				    "more than one vote needs expected-votes, "
				    "the total of all nodes");
		return err;
	}
	if (!err || gsk_flag(a[GSOCK_A_NODE_FORCE]))
		return 0;
	if (err == -ERANGE)
		NL_SET_ERR_MSG_ATTR(info->extack,
				    a[GSOCK_A_NODE_EXPECTED_VOTES],
				    "fewer votes than configured nodes permit "
				    "a split brain; delete peers, or force it");
	else if (err == -EOVERFLOW)
		NL_SET_ERR_MSG_ATTR(info->extack,
				    a[GSOCK_A_NODE_EXPECTED_VOTES],
				    "more votes than the configured nodes "
				    "have; add peers first, or force it");
	else if (err == -ENOLINK)
		NL_SET_ERR_MSG(info->extack,
			       "without a quorum, new votes permit a split "
			       "brain; wait for it, or force it");
	else
		NL_SET_ERR_MSG(info->extack,
			       "the view would have no majority of the "
			       "expected votes; add nodes, or force it");
	return err;
}

static int gsk_node_change(struct gsk_net *gn, struct genl_info *info)
{
	struct nlattr *cluster = info->attrs[GSOCK_A_NODE_CLUSTER];
	struct nlattr *standalone = info->attrs[GSOCK_A_NODE_STANDALONE];
	const char *name = cluster ? nla_data(cluster) : NULL;
	bool automatic = standalone &&
			 nla_get_u32(standalone) == GSOCK_STANDALONE_AUTO;
	struct gpe_cfg cfg;
	int err;

	if (name && (!*name || gsk_name_check(name, strlen(name) + 1))) {
		NL_SET_ERR_MSG_ATTR(info->extack, cluster,
				    "cluster name must be 1 to 63 printable characters");
		return -EINVAL;
	}
	if (automatic && net_eq(gn->net, &init_net)) {
		NL_SET_ERR_MSG_ATTR(info->extack, standalone,
				    "auto follows the host, and this is the host; choose on or off");
		return -EINVAL;
	}

	gsk_node_get_cfg(gn, &cfg);
	err = gsk_node_parse(info, &cfg);
	if (err)
		return err;
	if (name)
		cfg.cluster = gsk_cluster_hash(name);
	err = gsk_node_check(gn, info, &cfg);
	if (err)
		return err;

	/* "auto" was checked as "on", since the host may leave its cluster. */
	err = gsk_node_set_cfg(gn, &cfg,
			       standalone ? automatic : gn->standalone_auto);
	if (err) {
		NL_SET_ERR_MSG(info->extack, "invalid node settings");
		return err;
	}

	if (name) {
		strscpy(gn->cluster, name, sizeof(gn->cluster));
		/* Forget the senders that were rejected under the old name. */
		gsk_rejected_flush(gn);
	}
	return 0;
}

static int gsk_node_forget(struct gsk_net *gn, struct genl_info *info)
{
	struct gpe_event ev = { .type = GPE_EV_FORGET, .forget_ret = -ENOLINK };

	gsk_run_task(gn, &ev);
	if (ev.forget_ret)
		NL_SET_ERR_MSG(info->extack,
			       "the node has no quorum, or its view is changing");
	return ev.forget_ret;
}

static int gsk_node_expel(struct gsk_net *gn, struct genl_info *info)
{
	struct gpe_event ev = { .type = GPE_EV_EXPEL, .expel.ret = -ESHUTDOWN };
	struct nlattr **a = info->attrs;

	if (GENL_REQ_ATTR_CHECK(info, GSOCK_A_EXPULSION_HOST))
		return -EINVAL;
	nla_strscpy(ev.expel.entry.host, a[GSOCK_A_EXPULSION_HOST],
		    sizeof(ev.expel.entry.host));
	if (a[GSOCK_A_EXPULSION_STAMP])
		ev.expel.entry.stamp = nla_get_u64(a[GSOCK_A_EXPULSION_STAMP]);
	ev.expel.expel = gsk_flag(a[GSOCK_A_EXPULSION_EXPELLED]);
	ev.expel.force = gsk_flag(a[GSOCK_A_EXPULSION_FORCE]);
	gsk_run_task(gn, &ev);
	if (ev.expel.ret == -EDEADLK)
		NL_SET_ERR_MSG(info->extack,
			       "the other nodes would have no quorum; wait "
			       "for more of them, or force it");
	else if (ev.expel.ret == -ENOSPC)
		NL_SET_ERR_MSG(info->extack,
			       "too many hosts are expelled; readmit one");
	else if (ev.expel.ret == -EINVAL)
		NL_SET_ERR_MSG(info->extack, "invalid host name or stamp");
	return ev.expel.ret;
}

/* ---- bearers and peers ---- */

/* Parse the address and the port in @nest or, if that is NULL, in the request. */
static int gsk_addr_parse(struct genl_info *info, const struct nlattr *nest,
			  struct gsk_addr *addr)
{
	struct nlattr *a = nest ? nla_find_nested(nest, GSOCK_A_PEER_ADDR) :
				  info->attrs[GSOCK_A_PEER_ADDR];
	struct nlattr *p = nest ? nla_find_nested(nest, GSOCK_A_PEER_PORT) :
				  info->attrs[GSOCK_A_PEER_PORT];
	u32 port = p ? nla_get_u32(p) : GSOCK_PORT_DEFAULT;
	bool mcast;

	if (!a) {
		NL_SET_ERR_ATTR_MISS(info->extack, nest, GSOCK_A_PEER_ADDR);
		NL_SET_ERR_MSG(info->extack, "missing attribute ADDR");
		return -EINVAL;
	}
	if (nla_len(a) != 4 && nla_len(a) != 16) {
		NL_SET_ERR_MSG_ATTR(info->extack, a,
				    "address must be 4 or 16 bytes");
		return -EINVAL;
	}
	if (!port || port > U16_MAX) {
		NL_SET_ERR_MSG_ATTR(info->extack, p, "port must be 1 to 65535");
		return -ERANGE;
	}
	memset(addr, 0, sizeof(*addr));
	addr->family = nla_len(a) == 4 ? AF_INET : AF_INET6;
	addr->port = htons(port);
	memcpy(&addr->v6, nla_data(a), nla_len(a));
	mcast = addr->family == AF_INET ?
			ipv4_is_multicast(nla_get_in_addr(a)) :
			ipv6_addr_is_multicast(&addr->v6);
	if (!mcast && !ipv6_addr_any(&addr->v6))
		return 0;
	NL_SET_ERR_MSG_ATTR(
		info->extack, a,
		"the unspecified address and multicast are not allowed");
	return -EINVAL;
}

/* Add the peer at @addr[0] with its further addresses, for which @addr has room. */
static int gsk_nl_peer_add(struct gsk_net *gn, struct genl_info *info,
			   struct gsk_addr *addr)
{
	int rem, n = 1, err = 0;
	struct nlattr *a;

	nlmsg_for_each_attr(a, info->nlhdr, GENL_HDRLEN, rem) {
		if (err || nla_type(a) != GSOCK_A_PEER_ALT_ADDR)
			continue;
		if (n == GSK_PEER_ADDRS_MAX) {
			NL_SET_ERR_MSG_ATTR(info->extack, a,
					    "at most 8 addresses per request");
			return -E2BIG;
		}
		err = gsk_addr_parse(info, a, &addr[n++]);
	}
	return err ?: gsk_peer_add(gn, addr, n, info->extack);
}

static int gsk_addr_change(struct gsk_net *gn, struct genl_info *info)
{
	struct gsk_addr addr[GSK_PEER_ADDRS_MAX];
	struct nlattr **a = info->attrs, *dev;
	int err = gsk_addr_parse(info, NULL, addr);

	if (err)
		return err;
	switch (info->genlhdr->cmd) {
	case GSOCK_CMD_BEARER_ADD:
		dev = a[GSOCK_A_BEARER_DEV];
		return gsk_bearer_add(gn, addr, dev ? nla_data(dev) : "",
				      gsk_flag(a[GSOCK_A_BEARER_DISCOVER]),
				      info->extack);
	case GSOCK_CMD_BEARER_DEL:
		return gsk_bearer_del(gn, addr, info->extack);
	case GSOCK_CMD_PEER_ADD:
		return gsk_nl_peer_add(gn, info, addr);
	default:
		return gsk_peer_del(gn, addr, info->extack);
	}
}

static int gsk_nl_peer_ping(struct sk_buff *req, struct genl_info *info)
{
	struct gpe_event ev = { .type = GPE_EV_PING };

	if (GENL_REQ_ATTR_CHECK(info, GSOCK_A_PEER_PATH))
		return -EINVAL;
	ev.peer.path = nla_get_u32(info->attrs[GSOCK_A_PEER_PATH]);
	gsk_run_task(gsk_net(genl_info_net(info)), &ev);
	return 0;
}

/* ---- keys ---- */

static int gsk_key_id_reply(struct genl_info *info, u32 id)
{
	struct sk_buff *skb = gsk_msg_new(info, info->genlhdr->cmd,
					  nla_total_size(sizeof(id)));

	return gsk_msg_send(gsk_net(genl_info_net(info)), info, skb,
			    skb ? nla_put_u32(skb, GSOCK_A_KEY_ID, id) :
				  -ENOMEM);
}

static int gsk_key_change(struct gsk_net *gn, struct genl_info *info)
{
	struct nlattr **a = info->attrs;
	u8 cmd = info->genlhdr->cmd;
	u32 id;

	if (cmd == GSOCK_CMD_KEY_ADD) {
		struct nlattr *secret = a[GSOCK_A_KEY_SECRET];

		return gsk_keys_add(gn, secret ? nla_data(secret) : NULL, &id,
				    info->extack) ?:
			       gsk_key_id_reply(info, id);
	}
	if (GENL_REQ_ATTR_CHECK(info, GSOCK_A_KEY_ID)) {
		NL_SET_ERR_MSG(info->extack, "missing attribute ID");
		return -EINVAL;
	}
	return gsk_keys_change(
		gn, cmd == GSOCK_CMD_KEY_USE ? GPE_KEY_USE : GPE_KEY_DEL,
		nla_get_u32(a[GSOCK_A_KEY_ID]), gsk_flag(a[GSOCK_A_KEY_FORCE]),
		info->extack);
}

/* ---- changes and dumps of the configuration ---- */

/* Handle each command that changes the node, which is started first. */
static int gsk_nl_change(struct sk_buff *req, struct genl_info *info)
{
	struct gsk_net *gn = gsk_net(genl_info_net(info));
	int err = gsk_node_start(gn);

	if (err && err != -EINTR)
		NL_SET_ERR_MSG(info->extack,
			       "cannot start the node: out of memory or quota");
	if (err)
		return err;
	if (mutex_lock_killable(&gn->cfg_lock))
		return -EINTR;
	switch (info->genlhdr->cmd) {
	case GSOCK_CMD_NODE_SET:
		err = gsk_node_change(gn, info);
		break;
	case GSOCK_CMD_NODE_FORGET:
		err = gsk_node_forget(gn, info);
		break;
	case GSOCK_CMD_EXPULSION_SET:
		err = gsk_node_expel(gn, info);
		break;
	case GSOCK_CMD_KEY_ADD:
	case GSOCK_CMD_KEY_USE:
	case GSOCK_CMD_KEY_DEL:
		err = gsk_key_change(gn, info);
		break;
	default:
		err = gsk_addr_change(gn, info);
	}
	/* A request that has failed may still have added a peer. */
	gsk_node_config_changed(gn);
	mutex_unlock(&gn->cfg_lock);
	return err;
}

/* Handle key-add and key-derive, and wipe the request, which an error echoes. */
static int gsk_nl_secret(struct sk_buff *req, struct genl_info *info)
{
	struct nlattr *secret = info->attrs[GSOCK_A_KEY_SECRET];
	struct nlattr *id = info->attrs[GSOCK_A_KEY_ID];
	bool add = info->genlhdr->cmd == GSOCK_CMD_KEY_ADD;
	struct gsk_key key;
	int err = -EINVAL;

	if (secret ? id || nla_len(secret) != GSOCK_KEY_LEN :
		     !add || !id || nla_get_u32(id) != GSOCK_KEY_NONE) {
		NL_SET_ERR_MSG_ATTR(
			info->extack, secret,
			"expected a secret of 32 bytes, or id 0 in its place");
	} else if (add) {
		err = gsk_nl_change(req, info);
	} else {
		gsk_key_derive(&key, nla_data(secret));
		err = gsk_key_id_reply(info, key.id);
		memzero_explicit(&key, sizeof(key));
	}
	memzero_explicit(genlmsg_data(info->genlhdr),
			 genlmsg_len(info->genlhdr));
	return err;
}

static void *gsk_dump_put(struct sk_buff *skb, struct netlink_callback *cb,
			  u8 cmd)
{
	return genlmsg_put(skb, NETLINK_CB(cb->skb).portid, cb->nlh->nlmsg_seq,
			   &gsk_genl, NLM_F_MULTI, cmd);
}

/* Complete the message at @hdr, or remove it, if any, after @err. Return @err. */
static int gsk_dump_end(struct sk_buff *skb, void *hdr, int err)
{
	if (err)
		genlmsg_cancel(skb, hdr);
	else
		genlmsg_end(skb, hdr);
	return err;
}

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
	[GSOCK_CMD_EXPULSION_GET] = { gsk_nl_fill_expulsion, GPE_EXPELLED_MAX },
	[GSOCK_CMD_LEFT_GET] = { gsk_nl_fill_left, GSK_LEFT_MAX },
};

static int gsk_nl_table_dump(struct sk_buff *skb, struct netlink_callback *cb)
{
	struct gsk_net *gn = gsk_net(sock_net(skb->sk));
	u8 cmd = genl_dumpit_info(cb)->op.cmd;
	const struct gsk_nl_table *table = &gsk_nl_tables[cmd];
	const struct cred *old;

	if (!gsk_bearers(gn))
		return 0;
	if (mutex_lock_killable(&gn->cfg_lock))
		return -EINTR;
	old = gsk_user_as_opener(cb->skb);
	for (; cb->args[0] < table->size; cb->args[0]++) {
		void *hdr = gsk_dump_put(skb, cb, cmd);
		int err;

		spin_lock_bh(&gn->lock);
		err = hdr ? table->fill(skb, gn, cb->args[0]) : -EMSGSIZE;
		spin_unlock_bh(&gn->lock);
		if (gsk_dump_end(skb, hdr, err) == -EMSGSIZE)
			break;
	}
	mutex_unlock(&gn->cfg_lock);
	revert_creds(old);
	return skb->len;
}

/* ---- groups and members ---- */

/* Find the group that the attribute @name of a request names, under gn->lock. */
static int gsk_nl_find_group(struct gsk_net *gn, const struct nlattr *name,
			     struct gpe_group_info *info,
			     struct netlink_ext_ack *extack)
{
	int err;

	if (!name) {
		NL_SET_ERR_ATTR_MISS(extack, NULL, GSOCK_A_GROUP_NAME);
		NL_SET_ERR_MSG(extack, "missing attribute GROUP_NAME");
		return -EINVAL;
	}
	err = gsk_user_find_group(gn, nla_data(name), info);
	if (err)
		NL_SET_ERR_MSG_ATTR(extack, name, "no such group");
	return err;
}

static int gsk_nl_group_get(struct sk_buff *req, struct genl_info *info)
{
	struct gsk_net *gn = gsk_net(genl_info_net(info));
	struct gpe_group_info grp;
	const struct cred *old;
	struct sk_buff *skb;
	int err;

	skb = gsk_msg_new(info, GSOCK_CMD_GROUP_GET, NLMSG_DEFAULT_SIZE);
	if (!skb)
		return -ENOMEM;
	old = gsk_user_as_opener(req);
	spin_lock_bh(&gn->lock);
	err = gsk_nl_find_group(gn, info->attrs[GSOCK_A_GROUP_NAME], &grp,
				info->extack);
	if (!err)
		err = gsk_nl_fill_group(skb, gn, &grp, false);
	spin_unlock_bh(&gn->lock);
	revert_creds(old);
	return gsk_msg_send(gn, info, skb, err);
}

/* The cursor is the id of the last group visited. New groups get higher ids. */
static int gsk_nl_group_dump(struct sk_buff *skb, struct netlink_callback *cb)
{
	const struct cred *old = gsk_user_as_opener(cb->skb);
	struct gsk_net *gn = gsk_net(sock_net(skb->sk));
	struct gpe_group_info info;
	u64 grp_id = get_unaligned((u64 *)cb->ctx);

	spin_lock_bh(&gn->lock);
	for (; gn->node && !gpe_group_next(gn->node, grp_id, &info);
	     grp_id = info.grp_id) {
		void *hdr;

		if (!gsk_may_inspect(gn, &info.props.perm))
			continue;
		hdr = gsk_dump_put(skb, cb, GSOCK_CMD_GROUP_GET);
		if (!hdr || gsk_dump_end(skb, hdr,
					 gsk_nl_fill_group(skb, gn, &info, false)))
			break;
	}
	spin_unlock_bh(&gn->lock);
	revert_creds(old);
	put_unaligned(grp_id, (u64 *)cb->ctx);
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
		if (gsk_dump_end(skb, hdr, err))
			break;
	}
}

/* Dump a part of the members or, if @skb is NULL, only check the request. */
static int gsk_nl_member_dump(struct sk_buff *skb, struct netlink_callback *cb)
{
	struct nlattr **attrs = gsk_dump_attrs(genl_dumpit_info(cb));
	const struct cred *old = gsk_user_as_opener(cb->skb);
	struct gsk_net *gn = gsk_net(sock_net(cb->skb->sk));
	/* If the group disappears after the first part, the dump just ends. */
	bool first = !cb->args[0];
	struct gpe_group_info grp;
	int err;

	spin_lock_bh(&gn->lock);
	err = gsk_nl_find_group(gn, attrs[GSOCK_A_MEMBER_GROUP_NAME], &grp,
				first ? cb->extack : NULL);
	if (!err && skb)
		gsk_members_put(skb, cb, gn, &grp);
	spin_unlock_bh(&gn->lock);
	revert_creds(old);
	if (err && first)
		return err;
	return skb ? skb->len : 0;
}

/*
 * Fail early, with NLMSG_ERROR instead of an error in NLMSG_DONE. Older kernels
 * have no extack in ->start(); there the dump itself reports the error.
 */
static int gsk_nl_member_start(struct netlink_callback *cb)
{
	return cb->extack ? gsk_nl_member_dump(NULL, cb) : 0;
}

/* ---- counters ---- */

static int gsk_nl_counters(struct sk_buff *req, struct genl_info *info)
{
	struct gsk_net *gn = gsk_net(genl_info_net(info));
	struct sk_buff *skb;

	skb = gsk_msg_new(info, GSOCK_CMD_COUNTERS_GET, NLMSG_GOODSIZE);
	if (!skb)
		return -ENOMEM;
	return gsk_msg_send(gn, info, skb, gsk_nl_fill_counters(skb, gn));
}

/* ---- notifications, from the worker ---- */

/* Cleared at unload, where the family is unregistered before the nodes stop. */
static bool gsk_nl_registered;

static bool gsk_has_listeners(struct gsk_net *gn)
{
	return READ_ONCE(gsk_nl_registered) &&
	       genl_has_listeners(&gsk_genl, gn->net, GSK_MC_EVENTS);
}

void gsk_netlink_notify_node(struct gsk_net *gn)
{
	if (gsk_has_listeners(gn))
		gsk_node_send(gn, NULL, GSOCK_CMD_NODE_NTF);
}

/* Any user can subscribe to notifications, so a private group has none. */
void gsk_netlink_notify_group(struct gsk_net *gn, const char *name)
{
	struct gpe_group_info grp;
	struct sk_buff *skb;
	int err = -ENOENT;

	if (!gsk_has_listeners(gn))
		return;
	skb = gsk_msg_new(NULL, GSOCK_CMD_GROUP_NTF, NLMSG_DEFAULT_SIZE);
	spin_lock_bh(&gn->lock);
	if (!gpe_group_find(gn->node, name, &grp) &&
	    grp.props.perm.mode & GPE_MAY_READ)
		err = skb ? gsk_nl_fill_group(skb, gn, &grp, true) : -ENOMEM;
	spin_unlock_bh(&gn->lock);
	gsk_msg_send(gn, NULL, skb, err);
}

/* If @e is NULL, tell the listeners that notifications were lost. */
void gsk_netlink_notify_left(struct gsk_net *gn, const struct gsk_left *e)
{
	struct sk_buff *skb;

	if (!gsk_has_listeners(gn) || (e && !(e->perm.mode & GPE_MAY_READ)))
		return;
	skb = e ? gsk_msg_new(NULL, GSOCK_CMD_LEFT_NTF, 2 * sizeof(*e)) : NULL;
	gsk_msg_send(gn, NULL, skb, skb ? gsk_nl_put_left(skb, e) : -ENOMEM);
}

void gsk_netlink_notify_peer(struct gsk_net *gn, u32 path)
{
	struct sk_buff *skb;
	int err;

	if (!gsk_has_listeners(gn))
		return;
	skb = gsk_msg_new(NULL, GSOCK_CMD_PEER_NTF, NLMSG_DEFAULT_SIZE);
	mutex_lock(&gn->cfg_lock);
	spin_lock_bh(&gn->lock);
	err = skb ? gsk_nl_fill_peer(skb, gn, path) : -ENOMEM;
	spin_unlock_bh(&gn->lock);
	mutex_unlock(&gn->cfg_lock);
	gsk_msg_send(gn, NULL, skb, err);
}

/* ---- the family ---- */

#define GSK_CHANGE_OP(command, attrs)                                      \
	{ .cmd = (command), GSK_POLICY(attrs), .doit = gsk_nl_change,      \
	  .flags = GENL_UNS_ADMIN_PERM }

static const struct genl_ops gsk_genl_ops[] = {
	GSK_CHANGE_OP(GSOCK_CMD_NODE_SET, gsk_node_policy),
	GSK_CHANGE_OP(GSOCK_CMD_BEARER_ADD, gsk_bearer_policy),
	GSK_CHANGE_OP(GSOCK_CMD_BEARER_DEL, gsk_addr_policy),
	GSK_CHANGE_OP(GSOCK_CMD_PEER_ADD, gsk_peer_policy),
	GSK_CHANGE_OP(GSOCK_CMD_PEER_DEL, gsk_addr_policy),
	GSK_CHANGE_OP(GSOCK_CMD_KEY_USE, gsk_key_policy),
	GSK_CHANGE_OP(GSOCK_CMD_KEY_DEL, gsk_key_policy),
	GSK_CHANGE_OP(GSOCK_CMD_EXPULSION_SET, gsk_expulsion_policy),
	{ .cmd = GSOCK_CMD_BEARER_GET, .dumpit = gsk_nl_table_dump },
	{ .cmd = GSOCK_CMD_PEER_GET, .dumpit = gsk_nl_table_dump },
	{ .cmd = GSOCK_CMD_REJECTED_GET, .dumpit = gsk_nl_table_dump },
	{ .cmd = GSOCK_CMD_FAULT_GET, .dumpit = gsk_nl_table_dump },
	{ .cmd = GSOCK_CMD_KEY_GET, .dumpit = gsk_nl_table_dump },
	{ .cmd = GSOCK_CMD_EXPULSION_GET, .dumpit = gsk_nl_table_dump },
	{ .cmd = GSOCK_CMD_LEFT_GET, .dumpit = gsk_nl_table_dump },
	{
		.cmd = GSOCK_CMD_NODE_GET,
		.doit = gsk_nl_node_get,
	}, {
		.cmd = GSOCK_CMD_GROUP_GET,
		GSK_POLICY(gsk_group_policy),
		.doit = gsk_nl_group_get,
		.dumpit = gsk_nl_group_dump,
	}, {
		.cmd = GSOCK_CMD_MEMBER_GET,
		GSK_POLICY(gsk_group_policy),
		.start = gsk_nl_member_start,
		.dumpit = gsk_nl_member_dump,
	}, {
		.cmd = GSOCK_CMD_COUNTERS_GET,
		.doit = gsk_nl_counters,
	}, {
		.cmd = GSOCK_CMD_NODE_FORGET,
		.doit = gsk_nl_change,
		.flags = GENL_UNS_ADMIN_PERM,
	}, {
		.cmd = GSOCK_CMD_KEY_ADD,
		GSK_POLICY(gsk_key_add_policy),
		.doit = gsk_nl_secret,
		.flags = GENL_UNS_ADMIN_PERM,
	}, {
		.cmd = GSOCK_CMD_KEY_DERIVE,
		GSK_POLICY(gsk_key_add_policy),
		.doit = gsk_nl_secret,
	}, {
		.cmd = GSOCK_CMD_PEER_PING,
		GSK_POLICY(gsk_ping_policy),
		.doit = gsk_nl_peer_ping,
		.flags = GENL_UNS_ADMIN_PERM,
	},
};

static const struct genl_multicast_group gsk_genl_groups[] = {
	[GSK_MC_EVENTS] = { .name = GSOCK_MCGRP_EVENTS },
};

static struct genl_family gsk_genl __ro_after_init = {
	.name = GSOCK_FAMILY_NAME,
	.version = GSOCK_FAMILY_VERSION,
	.netnsok = true,
	.parallel_ops = true,
	.module = THIS_MODULE,
	.ops = gsk_genl_ops,
	.n_ops = ARRAY_SIZE(gsk_genl_ops),
	.mcgrps = gsk_genl_groups,
	.n_mcgrps = ARRAY_SIZE(gsk_genl_groups),
};

int gsk_netlink_init(void)
{
	int err = genl_register_family(&gsk_genl);

	WRITE_ONCE(gsk_nl_registered, !err);
	return err;
}

void gsk_netlink_exit(void)
{
	WRITE_ONCE(gsk_nl_registered, false);
	genl_unregister_family(&gsk_genl);
}
