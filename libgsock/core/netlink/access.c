// SPDX-License-Identifier: LGPL-2.1-or-later
/* The netlink commands for access control. admin.h documents each function. */
#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <netlink/attr.h>
#include "netlink.h"

/* One more than the kernel accepts, so that it reports the excess. */
#define GRANTS_MAX 33
/* A field of struct group_owner that is not to be changed. */
#define UNCHANGED UINT32_MAX

/* The @role for @id or, if @attr is GSOCK_A_GRANT_NAME, for @name. */
struct grant {
	uint32_t role;
	int attr;
	uint32_t id;
	char name[GROUP_NAME_MAX + 1];
};

struct gsock_grants {
	int n;
	struct grant item[GRANTS_MAX];
};

int gsock_grants_new(struct gsock_grants **grants)
{
	*grants = calloc(1, sizeof(**grants));
	return *grants ? 0 : -ENOMEM;
}

void gsock_grants_free(struct gsock_grants *grants)
{
	free(grants);
}

static int grants_add(struct gsock_grants *grants, const struct grant *grant)
{
	if (grants->n == GRANTS_MAX)
		return -E2BIG;

	grants->item[grants->n++] = *grant;
	return 0;
}

int gsock_grants_add_user(struct gsock_grants *grants, int role, uint32_t uid)
{
	struct grant grant = { role, GSOCK_A_GRANT_UID, uid, "" };

	return grants_add(grants, &grant);
}

int gsock_grants_add_group(struct gsock_grants *grants, int role, uint32_t gid)
{
	struct grant grant = { role, GSOCK_A_GRANT_GID, gid, "" };

	return grants_add(grants, &grant);
}

int gsock_grants_add_name(struct gsock_grants *grants, int role,
			  const char *name)
{
	struct grant grant = { role, GSOCK_A_GRANT_NAME, 0, "" };

	if (strlen(name) > GROUP_NAME_MAX)
		return -ENAMETOOLONG;

	strcpy(grant.name, name);
	return grants_add(grants, &grant);
}

/* Add @grants, which may be NULL, as attributes of @type. Return 0 or a libnl error. */
static int put_grants(struct nl_msg *msg, int type,
		      const struct gsock_grants *grants)
{
	int i, ret;

	for (i = 0; grants && i < grants->n; i++) {
		struct nlattr *nest = nla_nest_start(msg, type | NLA_F_NESTED);
		const struct grant *grant = &grants->item[i];

		if (!nest)
			return -NLE_MSGSIZE;

		if (grant->attr == GSOCK_A_GRANT_NAME)
			ret = nla_put_string(msg, grant->attr, grant->name);
		else
			ret = nla_put_u32(msg, grant->attr, grant->id);
		if (!ret)
			ret = nla_put_u32(msg, GSOCK_A_GRANT_ROLE, grant->role);
		if (ret)
			return ret;
		nla_nest_end(msg, nest);
	}
	return 0;
}

/* Begin a request whose attribute @attr is @name. Return NULL if that fails. */
static struct nl_msg *named_msg(struct gsock_ctx *ctx, int cmd, int attr,
				const char *name)
{
	struct nl_msg *msg = gsock_nl_msg(ctx, cmd, 0);

	if (msg && nla_put_string(msg, attr, name)) {
		nlmsg_free(msg);
		return NULL;
	}
	return msg;
}

/* Send @msg, or free it if adding its attributes has failed with the libnl error @nle. */
static int send_filled(struct gsock_ctx *ctx, struct nl_msg *msg, int nle)
{
	if (!nle)
		return gsock_nl_request(ctx, msg, NULL);

	nlmsg_free(msg);
	return gsock_nl_errno(nle);
}

static int dump(struct gsock_ctx *ctx, int cmd, struct gsock_rec **out)
{
	*out = NULL;
	return gsock_nl_request(ctx, gsock_nl_msg(ctx, cmd, NLM_F_DUMP), out);
}

/* ---- rules ---- */

static int rule_request(struct gsock_ctx *ctx, int cmd, const char *name,
			const char *source, const struct gsock_grants *grants)
{
	struct nl_msg *msg = named_msg(ctx, cmd, GSOCK_A_RULE_NAME, name);
	int ret;

	if (!msg)
		return -ENOMEM;

	ret = put_grants(msg, GSOCK_A_RULE_GRANT, grants);
	if (!ret && source && *source)
		ret = nla_put_string(msg, GSOCK_A_RULE_SOURCE, source);
	return send_filled(ctx, msg, ret);
}

int gsock_rule_set(struct gsock_ctx *ctx, const char *name, const char *source,
		   const struct gsock_grants *grants)
{
	return rule_request(ctx, GSOCK_CMD_RULE_SET, name, source, grants);
}

int gsock_rule_del(struct gsock_ctx *ctx, const char *name, const char *source)
{
	return rule_request(ctx, GSOCK_CMD_RULE_DEL, name, source, NULL);
}

int gsock_rule_list(struct gsock_ctx *ctx, struct gsock_rec **rules)
{
	return dump(ctx, GSOCK_CMD_RULE_GET, rules);
}

/* ---- containers ---- */

int gsock_container_attach(struct gsock_ctx *ctx, const char *name,
			   int netns_fd, const struct gsock_grants *grants)
{
	struct nl_msg *msg = named_msg(ctx, GSOCK_CMD_CONTAINER_ATTACH,
				       GSOCK_A_CONTAINER_NAME, name);
	int ret;

	if (!msg)
		return -ENOMEM;

	ret = nla_put_u32(msg, GSOCK_A_CONTAINER_NETNS_FD, netns_fd);
	if (!ret)
		ret = put_grants(msg, GSOCK_A_CONTAINER_GRANT, grants);
	return send_filled(ctx, msg, ret);
}

int gsock_container_detach(struct gsock_ctx *ctx, const char *name)
{
	struct nl_msg *msg = named_msg(ctx, GSOCK_CMD_CONTAINER_DETACH,
				       GSOCK_A_CONTAINER_NAME, name);

	return gsock_nl_request(ctx, msg, NULL);
}

int gsock_container_list(struct gsock_ctx *ctx, struct gsock_rec **containers)
{
	return dump(ctx, GSOCK_CMD_CONTAINER_GET, containers);
}

/* ---- refusals ---- */

static bool in_container(struct gsock_ctx *ctx)
{
	struct gsock_rec *node;
	bool attached;

	if (gsock_node_get(ctx, &node))
		return false;

	attached = gsock_rec_has(node, GSOCK_A_NODE_CONTAINER);
	gsock_rec_free(node);
	return attached;
}

const char *gsock_group_denial(struct gsock_ctx *ctx, const char *name)
{
	struct gsock_rec *group = NULL;
	int ret;

	if (in_container(ctx))
		return "permission denied: this container lacks that role; see "
		       "'gsockctl container show'";

	/* The kernel explains itself to a user who may not even read the group. */
	ret = gsock_group_get(ctx, name, &group);
	gsock_rec_free(group);
	if (ret == -EACCES && *gsock_error_text(ctx))
		return gsock_error_text(ctx);

	if (ret == -ENOENT)
		return "permission denied: an access rule reserves the name, "
		       "or the group was deleted a few seconds ago; see "
		       "'gsockctl access show'";
	return "permission denied: this user lacks that role; root can grant "
	       "it with 'access add' in /etc/gsock.conf";
}

/* ---- changes of a group ---- */

int gsock_group_set(struct gsock_ctx *ctx, const char *name, uint32_t uid,
		    uint32_t gid, uint32_t mode)
{
	struct nl_msg *msg =
		named_msg(ctx, GSOCK_CMD_GROUP_SET, GSOCK_A_GROUP_NAME, name);
	int ret = 0;

	if (!msg)
		return -ENOMEM;

	if (uid != UNCHANGED)
		ret = nla_put_u32(msg, GSOCK_A_GROUP_UID, uid);
	if (!ret && gid != UNCHANGED)
		ret = nla_put_u32(msg, GSOCK_A_GROUP_GID, gid);
	if (!ret && mode != UNCHANGED)
		ret = nla_put_u32(msg, GSOCK_A_GROUP_MODE, mode);
	return send_filled(ctx, msg, ret);
}

int gsock_group_del(struct gsock_ctx *ctx, const char *name)
{
	struct nl_msg *msg =
		named_msg(ctx, GSOCK_CMD_GROUP_DEL, GSOCK_A_GROUP_NAME, name);

	return gsock_nl_request(ctx, msg, NULL);
}

int gsock_member_evict(struct gsock_ctx *ctx, const char *group,
		       const struct group_member *member)
{
	struct nl_msg *msg = named_msg(ctx, GSOCK_CMD_MEMBER_EVICT,
				       GSOCK_A_MEMBER_GROUP_NAME, group);
	int ret;

	if (!msg)
		return -ENOMEM;

	ret = nla_put_u32(msg, GSOCK_A_MEMBER_NODE, member->node);
	if (!ret)
		ret = nla_put_u64(msg, GSOCK_A_MEMBER_INC, member->inc);
	if (!ret)
		ret = nla_put_u32(msg, GSOCK_A_MEMBER_PORT, member->port);
	return send_filled(ctx, msg, ret);
}
