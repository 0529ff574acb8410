// SPDX-License-Identifier: GPL-2.0
/*
 * The generic netlink family, as specified in uapi/specs/gsock.yaml: its policies and its
 * operations. The handlers are in netlink_change.c and netlink_get.c, and run in parallel.
 * cfg_lock serializes configuration changes, and gn->lock protects the engine's state.
 *
 * A running handler blocks the registration of any generic netlink family, and
 * a blocked registration stalls the requests to all families. Handlers, and all
 * code under cfg_lock, must therefore not wait for a grace period or a worker.
 *
 * A namespace that is attached as a container can read the state of its host's
 * node, and the groups for which it has an access grant. All else fails with EPERM.
 */
#include <net/genetlink.h>
#include <linux/group_netlink.h>
#include "admin/netlink.h"
#include "admin/netlink_change.h"
#include "admin/netlink_get.h"
#include "admin/netlink_msg.h"
#include "admin/netlink_notify.h"

/* ---- policies ---- */

#define GSK_HEARTBEAT_POLICY NLA_POLICY_RANGE(NLA_U32, 10, 10000)

static const struct nla_policy gsk_node_policy[] = {
	[GSOCK_A_NODE_ID] = { .type = NLA_U32 },
	[GSOCK_A_NODE_CLUSTER] = { .type = NLA_NUL_STRING,
				   .len = GROUP_NAME_MAX },
	[GSOCK_A_NODE_HEARTBEAT_MS] = GSK_HEARTBEAT_POLICY,
	[GSOCK_A_NODE_DETECT_MS] = { .type = NLA_U32 },
	[GSOCK_A_NODE_STANDALONE] = NLA_POLICY_MAX(NLA_U32, 1),
	[GSOCK_A_NODE_EPOCH_FLOOR] = { .type = NLA_U64 },
	[GSOCK_A_NODE_VERSION] = NLA_POLICY_MAX(NLA_U32, U8_MAX),
	[GSOCK_A_NODE_EPOCH_LIMIT] = { .type = NLA_U64 },
	[GSOCK_A_NODE_DSCP] = NLA_POLICY_MAX(NLA_U32, 63),
	[GSOCK_A_NODE_BULK_DSCP] = NLA_POLICY_MAX(NLA_U32, 63),
	[GSOCK_A_NODE_HEARD_GENERATION] = { .type = NLA_U32 },
	[GSOCK_A_NODE_BOOTSTRAP_EXPECT] =
		NLA_POLICY_MAX(NLA_U32, GPE_NODES_MAX),
	[GSOCK_A_NODE_JOIN_ONLY] = NLA_POLICY_MAX(NLA_U32, 1),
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

static const struct nla_policy gsk_peer_set_policy[] = {
	[GSOCK_A_PEER_ADDR] = NLA_POLICY_RANGE(NLA_BINARY, 4, 16),
	[GSOCK_A_PEER_PORT] = { .type = NLA_U32 },
	[GSOCK_A_PEER_ALT_ADDR] = NLA_POLICY_NESTED(gsk_addr_policy),
	[GSOCK_A_PEER_NODE] = { .type = NLA_U32 },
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

#define GSK_NAME_POLICY { .type = NLA_NUL_STRING, .len = GROUP_NAME_MAX }

static const struct nla_policy gsk_account_policy[] = {
	[GSOCK_A_GRANT_ROLE] = NLA_POLICY_MAX(NLA_U32, GSOCK_ROLE_OWNER),
	[GSOCK_A_GRANT_UID] = { .type = NLA_U32 },
	[GSOCK_A_GRANT_GID] = { .type = NLA_U32 },
};

static const struct nla_policy gsk_rule_set_policy[] = {
	[GSOCK_A_RULE_NAME] = GSK_NAME_POLICY,
	[GSOCK_A_RULE_SOURCE] = GSK_NAME_POLICY,
	[GSOCK_A_RULE_GRANT] = NLA_POLICY_NESTED(gsk_account_policy),
};

static const struct nla_policy gsk_rule_del_policy[] = {
	[GSOCK_A_RULE_NAME] = GSK_NAME_POLICY,
	[GSOCK_A_RULE_SOURCE] = GSK_NAME_POLICY,
};

static const struct nla_policy gsk_container_grant_policy[] = {
	[GSOCK_A_GRANT_ROLE] = NLA_POLICY_MAX(NLA_U32, GSOCK_ROLE_OWNER),
	[GSOCK_A_GRANT_NAME] = GSK_NAME_POLICY,
};

static const struct nla_policy gsk_attach_policy[] = {
	[GSOCK_A_CONTAINER_NAME] = GSK_NAME_POLICY,
	[GSOCK_A_CONTAINER_NETNS_FD] = { .type = NLA_U32 },
	[GSOCK_A_CONTAINER_GRANT] =
		NLA_POLICY_NESTED(gsk_container_grant_policy),
};

static const struct nla_policy gsk_detach_policy[] = {
	[GSOCK_A_CONTAINER_NAME] = GSK_NAME_POLICY,
};

static const struct nla_policy gsk_group_set_policy[] = {
	[GSOCK_A_GROUP_NAME] = GSK_NAME_POLICY,
	[GSOCK_A_GROUP_MODE] = NLA_POLICY_MASK(NLA_U32, GPE_MODES),
	[GSOCK_A_GROUP_UID] = { .type = NLA_U32 },
	[GSOCK_A_GROUP_GID] = { .type = NLA_U32 },
};

static const struct nla_policy gsk_evict_policy[] = {
	[GSOCK_A_MEMBER_GROUP_NAME] = GSK_NAME_POLICY,
	[GSOCK_A_MEMBER_NODE] = { .type = NLA_U32 },
	[GSOCK_A_MEMBER_INC] = { .type = NLA_U64 },
	[GSOCK_A_MEMBER_PORT] = { .type = NLA_U32 },
};

#define GSK_HOST_IDENTITY_POLICY                   \
	[GSOCK_A_HOST_ID] = { .type = NLA_U64 },   \
	[GSOCK_A_HOST_NODE] = { .type = NLA_U32 }, \
	[GSOCK_A_HOST_NAME] = { .type = NLA_NUL_STRING, .len = GPE_HOST_MAX }

static const struct nla_policy gsk_loaded_host_policy[] = {
	GSK_HOST_IDENTITY_POLICY,
	[GSOCK_A_HOST_VOTES] = NLA_POLICY_MAX(NLA_U32, GPE_VOTES_MAX),
	[GSOCK_A_HOST_NEW_VOTES] = NLA_POLICY_MAX(NLA_U32, GPE_VOTES_MAX),
};

static const struct nla_policy gsk_record_load_policy[] = {
	[GSOCK_A_RECORD_HOST_ID] = { .type = NLA_U64 },
	[GSOCK_A_RECORD_CLUSTER_ID] = { .type = NLA_U64 },
	[GSOCK_A_RECORD_GENERATION] = { .type = NLA_U32 },
	[GSOCK_A_RECORD_EPOCH] = { .type = NLA_U64 },
	[GSOCK_A_RECORD_PROVISIONAL] = NLA_POLICY_MAX(NLA_U32, 1),
	[GSOCK_A_RECORD_UNLISTED_HOLDERS] = NLA_POLICY_MAX(NLA_U32, 1),
	[GSOCK_A_RECORD_HEARTBEAT_MS] = GSK_HEARTBEAT_POLICY,
	[GSOCK_A_RECORD_DETECT_MS] = { .type = NLA_U32 },
	[GSOCK_A_RECORD_OPEN] = NLA_POLICY_MAX(NLA_U32, 1),
	[GSOCK_A_RECORD_NEW_HEARTBEAT_MS] = GSK_HEARTBEAT_POLICY,
	[GSOCK_A_RECORD_NEW_DETECT_MS] = { .type = NLA_U32 },
	[GSOCK_A_RECORD_NEW_OPEN] = NLA_POLICY_MAX(NLA_U32, 1),
	[GSOCK_A_RECORD_HOST] = NLA_POLICY_NESTED(gsk_loaded_host_policy),
};

static const struct nla_policy gsk_record_stored_policy[] = {
	[GSOCK_A_RECORD_REVISION] = { .type = NLA_U64 },
	[GSOCK_A_RECORD_STORED] = NLA_POLICY_MAX(NLA_U32, 1),
};

static const struct nla_policy gsk_new_host_policy[] = {
	GSK_HOST_IDENTITY_POLICY,
	[GSOCK_A_HOST_NEW_VOTES] = NLA_POLICY_MAX(NLA_U32, GPE_VOTES_MAX),
};

static const struct nla_policy gsk_record_change_policy[] = {
	[GSOCK_A_RECORD_REVISION] = { .type = NLA_U64 },
	[GSOCK_A_RECORD_NEW_HEARTBEAT_MS] = GSK_HEARTBEAT_POLICY,
	[GSOCK_A_RECORD_NEW_DETECT_MS] = { .type = NLA_U32 },
	[GSOCK_A_RECORD_NEW_OPEN] = NLA_POLICY_MAX(NLA_U32, 1),
	[GSOCK_A_RECORD_HOST] = NLA_POLICY_NESTED(gsk_new_host_policy),
};

/* An operation without a policy rejects all attributes. */
#define GSK_POLICY(p) .policy = (p), .maxattr = ARRAY_SIZE(p) - 1

/* ---- the family ---- */

/* clang-format off */
#define GSK_CHANGE_OP(command, attrs)                                      \
	{ .cmd = (command), GSK_POLICY(attrs), .doit = gsk_nl_change,      \
	  .flags = GENL_UNS_ADMIN_PERM }

static const struct genl_ops gsk_genl_ops[] = {
	GSK_CHANGE_OP(GSOCK_CMD_NODE_SET, gsk_node_policy),
	GSK_CHANGE_OP(GSOCK_CMD_BEARER_ADD, gsk_bearer_policy),
	GSK_CHANGE_OP(GSOCK_CMD_BEARER_DEL, gsk_addr_policy),
	GSK_CHANGE_OP(GSOCK_CMD_PEER_ADD, gsk_peer_policy),
	GSK_CHANGE_OP(GSOCK_CMD_PEER_DEL, gsk_addr_policy),
	GSK_CHANGE_OP(GSOCK_CMD_PEER_SET, gsk_peer_set_policy),
	GSK_CHANGE_OP(GSOCK_CMD_KEY_USE, gsk_key_policy),
	GSK_CHANGE_OP(GSOCK_CMD_KEY_DEL, gsk_key_policy),
	GSK_CHANGE_OP(GSOCK_CMD_RULE_SET, gsk_rule_set_policy),
	GSK_CHANGE_OP(GSOCK_CMD_RULE_DEL, gsk_rule_del_policy),
	/* Each attachment has a quota of its own, so no user namespace may create one. */
	{ .cmd = GSOCK_CMD_CONTAINER_ATTACH, GSK_POLICY(gsk_attach_policy),
	  .doit = gsk_nl_change, .flags = GENL_ADMIN_PERM },
	GSK_CHANGE_OP(GSOCK_CMD_CONTAINER_DETACH, gsk_detach_policy),
	GSK_CHANGE_OP(GSOCK_CMD_GROUP_SET, gsk_group_set_policy),
	GSK_CHANGE_OP(GSOCK_CMD_GROUP_DEL, gsk_group_policy),
	GSK_CHANGE_OP(GSOCK_CMD_MEMBER_EVICT, gsk_evict_policy),
	GSK_CHANGE_OP(GSOCK_CMD_RECORD_LOAD, gsk_record_load_policy),
	GSK_CHANGE_OP(GSOCK_CMD_RECORD_STORED, gsk_record_stored_policy),
	GSK_CHANGE_OP(GSOCK_CMD_RECORD_CHANGE, gsk_record_change_policy),
	GSK_CHANGE_OP(GSOCK_CMD_RECORD_FORCE, gsk_record_change_policy),
	{ .cmd = GSOCK_CMD_RECORD_GET, .dumpit = gsk_nl_record_dump },
	{ .cmd = GSOCK_CMD_CONTAINER_GET, .dumpit = gsk_nl_container_dump },
	{ .cmd = GSOCK_CMD_BEARER_GET, .dumpit = gsk_nl_table_dump },
	{ .cmd = GSOCK_CMD_PEER_GET, .dumpit = gsk_nl_table_dump },
	{ .cmd = GSOCK_CMD_REJECTED_GET, .dumpit = gsk_nl_table_dump },
	{ .cmd = GSOCK_CMD_FAULT_GET, .dumpit = gsk_nl_table_dump },
	{ .cmd = GSOCK_CMD_KEY_GET, .dumpit = gsk_nl_table_dump },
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
		.cmd = GSOCK_CMD_RULE_GET,
		.start = gsk_nl_rule_start,
		.dumpit = gsk_nl_rule_dump,
		.done = gsk_nl_rule_done,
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

/* clang-format on */

static const struct genl_multicast_group gsk_genl_groups[] = {
	[GSK_MC_EVENTS] = { .name = GSOCK_MCGRP_EVENTS },
	[GSK_MC_PRIVATE] = { .name = GSOCK_MCGRP_PRIVATE,
			     .flags = GENL_MCAST_CAP_NET_ADMIN },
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
	int err;

	gsk_nl_family = &gsk_genl;
	err = genl_register_family(&gsk_genl);
	gsk_netlink_notify_enable(!err);
	return err;
}

void gsk_netlink_exit(void)
{
	gsk_netlink_notify_enable(false);
	genl_unregister_family(&gsk_genl);
}
