// SPDX-License-Identifier: GPL-2.0
/* gsockctl group */
#include <errno.h>
#include <stdio.h>
#include <unistd.h>
#include "cmd/group.h"
#include "args.h"
#include "names.h"
#include "print.h"
#include "request.h"
#include "wait.h"

/* A field of struct group_owner that is not to be changed. */
#define UNCHANGED UINT32_MAX

/* clang-format off */
#define PROPERTY_FIELDS \
	{ "type", GSOCK_A_GROUP_TYPE, FIELD_TYPE }, \
	{ "secure", GSOCK_A_GROUP_SECURE, FIELD_BOOL }, \
	{ "readers", GSOCK_A_GROUP_READERS, FIELD_BOOL }, \
	{ "order", GSOCK_A_GROUP_ORDER, FIELD_ORDER }, \
	{ "orders", GSOCK_A_GROUP_ORDERS, FIELD_ORDERS }, \
	{ "msg_max", GSOCK_A_GROUP_MSG_MAX, FIELD_NUM }, \
	{ "slow_ms", GSOCK_A_GROUP_SLOW_MS, FIELD_NUM }, \
	{ "local_slow_ms", GSOCK_A_GROUP_LOCAL_SLOW_MS, FIELD_NUM }, \
	{ "state_bytes", GSOCK_A_GROUP_STATE_BYTES, FIELD_NUM }, \
	{ "max_recipients", GSOCK_A_GROUP_MAX_RECIPIENTS, FIELD_NUM }
/* clang-format on */

static const struct field property_fields[] = { PROPERTY_FIELDS, {} };

const struct field group_fields[] = {
	{ "name", GSOCK_A_GROUP_NAME, FIELD_STR },
	{ "id", GSOCK_A_GROUP_ID, FIELD_ID },
	{ "epoch", GSOCK_A_GROUP_EPOCH, FIELD_ID },
	{ "seq", GSOCK_A_GROUP_SEQ, FIELD_NUM },
	{ "members", GSOCK_A_GROUP_MEMBERS, FIELD_NUM },
	{ "local_sockets", GSOCK_A_GROUP_LOCAL_SOCKETS, FIELD_NUM },
	{ "clients", GSOCK_A_GROUP_CLIENTS, FIELD_NUM },
	PROPERTY_FIELDS,
	{ "managed", GSOCK_A_GROUP_MANAGED, FIELD_BOOL },
	{ "mode", GSOCK_A_GROUP_MODE, FIELD_MODE },
	{ "user", GSOCK_A_GROUP_UID, FIELD_NUM },
	{ "group", GSOCK_A_GROUP_GID, FIELD_NUM },
	{ "backlog", GSOCK_A_GROUP_BACKLOG, FIELD_NUM },
	{ "queued", GSOCK_A_GROUP_QUEUED, FIELD_NUM },
	{ "queued_bytes", GSOCK_A_GROUP_QUEUED_BYTES, FIELD_NUM },
	{ "slowest_pid", GSOCK_A_GROUP_SLOWEST_PID, FIELD_NUM },
	{ "slowest_idle_ms", GSOCK_A_GROUP_SLOWEST_IDLE_MS, FIELD_NUM },
	{ "blocked_by", GSOCK_A_GROUP_BLOCKED_BY, FIELD_NUM },
	{ "blocking", GSOCK_A_GROUP_BLOCKING, FIELD_NUM },
	{ "slow_node", GSOCK_A_GROUP_SLOW_NODE, FIELD_NUM },
	{ "holdup_ms", GSOCK_A_GROUP_HOLDUP_MS, FIELD_NUM },
	{ "blocked_ms", GSOCK_A_GROUP_BLOCKED_MS, FIELD_NUM },
	{ "xfer_tries", GSOCK_A_GROUP_XFER_TRIES, FIELD_NUM },
	{ "xfer_recipient", GSOCK_A_GROUP_XFER_RECIPIENT, FIELD_NUM },
	{ "xfer_donor", GSOCK_A_GROUP_XFER_DONOR, FIELD_NUM },
	{ "donors", GSOCK_A_GROUP_DONORS, FIELD_NUM },
	{ "synced_donors", GSOCK_A_GROUP_SYNCED_DONORS, FIELD_NUM },
	{ "awaited_node", GSOCK_A_GROUP_AWAITED_NODE, FIELD_NUM },
	{ "waiting_node", GSOCK_A_GROUP_WAITING_NODE, FIELD_NUM },
	{ "conflict_node", GSOCK_A_GROUP_CONFLICT_NODE, FIELD_NUM },
	{ "delivered", GSOCK_A_GROUP_DELIVERED, FIELD_NUM },
	{ "sent", GSOCK_A_GROUP_SENT, FIELD_NUM },
	{ "delivered_bytes", GSOCK_A_GROUP_DELIVERED_BYTES, FIELD_NUM },
	{ "sent_bytes", GSOCK_A_GROUP_SENT_BYTES, FIELD_NUM },
	{ "stalls", GSOCK_A_GROUP_STALLS, FIELD_NUM },
	{}
};

/*
 * Add the last cell. It marks a secure group, and names the node whose slow consumer
 * blocks local or remote senders.
 */
static void show_remarks(struct table *t, const struct gsock_rec *group)
{
	uint64_t node = gsock_rec_num(group, GSOCK_A_GROUP_BLOCKED_BY);
	bool secure = gsock_rec_num(group, GSOCK_A_GROUP_SECURE);
	char text[NODE_TEXT_MAX];

	if (!node)
		node = gsock_rec_num(group, GSOCK_A_GROUP_SLOW_NODE);
	if (node)
		table_cell(t, "%sslow consumer on node %s",
			   secure ? "secure, " : "", node_text(node, "", text));
	else
		table_cell(t, "%s", secure ? "secure" : "");
}

static void show_group(struct table *t, const struct gsock_rec *group)
{
	char mode[MODE_TEXT_MAX], view[VIEW_TEXT_MAX];
	int order = gsock_rec_num(group, GSOCK_A_GROUP_ORDER);

	mode_text(gsock_rec_num(group, GSOCK_A_GROUP_MODE), mode);
	table_cell(t, "%s",
		   gsock_rec_num(group, GSOCK_A_GROUP_MANAGED) ? "by rule" :
								 mode);
	table_attr(t, group, GSOCK_A_GROUP_UID);
	table_attr(t, group, GSOCK_A_GROUP_GID);
	table_cell(t, "%s", gsock_rec_str(group, GSOCK_A_GROUP_NAME));
	table_cell(t, "%s", group_view_text(group, view));
	table_attr(t, group, GSOCK_A_GROUP_MEMBERS);
	table_attr(t, group, GSOCK_A_GROUP_LOCAL_SOCKETS);
	table_cell(t, "%s", gsock_order_name(order));
	table_attr(t, group, GSOCK_A_GROUP_QUEUED);
	show_remarks(t, group);
}

static void show_groups(const struct gsock_rec *rec)
{
	static const char *const headers[] = {
		"MODE",	   "USER",  "GROUP", "NAME",   "VIEW",
		"MEMBERS", "LOCAL", "ORDER", "UNREAD", "",
	};
	struct table *t;

	if (!rec)
		return;

	t = table_with_headers(headers, ARRAY_SIZE(headers));
	for (; rec; rec = gsock_rec_next(rec))
		show_group(t, rec);
	table_print(t);
}

static void show_group_with_properties(const struct gsock_rec *group)
{
	show_groups(group);
	putchar('\n');
	recs_details(group, property_fields);
}

static int get_groups(struct gsock_ctx *ctx, const struct cmd *cmd,
		      struct gsock_rec **recs)
{
	int err;

	if (cmd->argc)
		return gsock_group_get(ctx, cmd->argv[0], recs);

	err = gsock_group_list(ctx, recs);
	if (err || !gsock_ctx_filtered(ctx))
		return err;

	fputs("gsockctl: note: there are groups that this user may not read\n",
	      stderr);
	return *recs ? 0 : -EACCES;
}

static void print_groups(const struct cmd *cmd, const struct gsock_rec *recs)
{
	if (cmd->json && cmd->argc)
		json_show(rec_json(recs, group_fields));
	else if (cmd->json)
		json_show(recs_json(recs, group_fields));
	else if (cmd->details)
		recs_details(recs, group_fields);
	else if (cmd->argc)
		show_group_with_properties(recs);
	else
		show_groups(recs);
}

int group_show(struct cmd *cmd)
{
	int ret;

	if (cmd->argc) {
		ret = check_group_name(cmd, cmd->argv[0]);
		if (ret)
			return ret;
	}
	return show_records(cmd, get_groups, print_groups);
}

/* ---- owner and mode ---- */

static int parse_owner(const struct cmd *cmd, struct group_owner *to)
{
	enum { MODE, USER, GROUP, N };
	struct keyword k[N] = { [MODE] = { .word = "mode" },
				[USER] = { .word = "user" },
				[GROUP] = { .word = "group" } };
	int ret;

	*to = (struct group_owner){ UNCHANGED, UNCHANGED, UNCHANGED };
	ret = args_keywords(cmd, 1, k, N);
	if (ret)
		return ret;
	if (cmd->argc < 2)
		return usage_error(cmd,
				   "no setting is given: mode, user or group");

	if (k[MODE].given) {
		ret = args_mode(cmd, k[MODE].value, &to->mode);
		if (ret)
			return ret;
	}
	if (k[USER].given) {
		ret = args_uid(cmd, k[USER].value, &to->uid);
		if (ret)
			return ret;
	}
	if (k[GROUP].given)
		return args_gid(cmd, k[GROUP].value, &to->gid);
	return 0;
}

static bool attr_matches(const struct gsock_rec *group, int attr, uint32_t to)
{
	return to == UNCHANGED || gsock_rec_num(group, attr) == to;
}

/* A change of the owner or mode, and whether this node's directory shows it. */
struct owner_change {
	const struct group_owner *to;
	bool applied;
};

/* Request the change unless this node has it. Return 0 once all nodes have it. */
static int try_set_owner(struct gsock_ctx *ctx, const char *name, void *arg)
{
	struct owner_change *change = arg;
	const struct group_owner *to = change->to;
	struct gsock_rec *group;
	bool pending;
	int ret;

	if (!change->applied) {
		ret = gsock_group_set(ctx, name, to->uid, to->gid, to->mode);
		if (ret)
			return ret;
	}

	ret = gsock_group_get(ctx, name, &group);
	if (ret)
		return ret;

	change->applied = attr_matches(group, GSOCK_A_GROUP_UID, to->uid) &&
			  attr_matches(group, GSOCK_A_GROUP_GID, to->gid) &&
			  attr_matches(group, GSOCK_A_GROUP_MODE, to->mode);
	pending = gsock_rec_num(group, GSOCK_A_GROUP_PENDING);
	gsock_rec_free(group);
	return change->applied && !pending ? 0 : -EAGAIN;
}

static int set_owner(const char *name, const struct group_owner *to)
{
	struct owner_change change = { .to = to };
	int fd, ret;

	ret = repeat_request(try_set_owner, name, &change);
	if (ret != -EPERM)
		return ret;

	fd = connect_client(name);
	if (fd < 0)
		return fd;

	ret = gsock_set_owner(fd, to, sizeof(*to));
	close(fd);
	return ret;
}

int group_set(struct cmd *cmd)
{
	const char *denied = " belongs to another user";
	const char *name = cmd->argv[0];
	struct group_owner to;
	int ret;

	ret = check_group_name(cmd, name);
	if (ret)
		return ret;
	ret = parse_owner(cmd, &to);
	if (ret)
		return ret;

	if (to.uid != UNCHANGED)
		denied = ": changing the owner needs CAP_NET_ADMIN";
	else if (to.gid != UNCHANGED)
		denied = ": this user is not its owner, or not in that group";
	return report_change(cmd, name, set_owner(name, &to), denied);
}

/* ---- deleting a group ---- */

/**
 * struct deletion - state of gsockctl group del
 * @ctx: the netlink connection
 * @name: the name of the group
 * @found: the group has been seen, and @id is valid
 * @id: the id of the group, which a later group of that name does not have
 * @requested: a request has been sent, in the epoch @epoch
 * @epoch: the number of the node view in which the last request was sent
 * @recreated: a new group has the name already
 */
struct deletion {
	struct gsock_ctx *ctx;
	const char *name;
	bool found;
	uint64_t id;
	bool requested;
	uint64_t epoch;
	bool recreated;
};

/*
 * Send the request once in each epoch. Only the end of an epoch can lose it, and a
 * duplicate could arrive so late that it ends the next group of that name.
 */
static int request_deletion(struct deletion *del)
{
	struct gsock_rec *node;
	uint64_t epoch;
	int ret;

	ret = gsock_node_get(del->ctx, &node);
	if (ret)
		return ret;
	epoch = gsock_rec_num(node, GSOCK_A_NODE_EPOCH);
	gsock_rec_free(node);
	if (del->requested && epoch == del->epoch)
		return 0;

	ret = gsock_group_del(del->ctx, del->name);
	if (ret)
		return ret;
	del->requested = true;
	del->epoch = epoch;
	return 0;
}

/*
 * Return 0 if the group has ended, -EAGAIN if the cluster has yet to accept the
 * deletion, -EINPROGRESS while the members stop, or another error.
 */
static int try_delete(struct deletion *del)
{
	struct gsock_rec *group;
	bool closing;
	uint64_t id;
	int ret;

	ret = gsock_group_get(del->ctx, del->name, &group);
	if (ret == -ENOENT && del->found)
		return 0;
	if (ret)
		return ret;
	id = gsock_rec_num(group, GSOCK_A_GROUP_ID);
	closing = gsock_rec_num(group, GSOCK_A_GROUP_CLOSING);
	gsock_rec_free(group);

	if (del->found && id != del->id) {
		del->recreated = true;
		return 0;
	}
	del->found = true;
	del->id = id;
	if (closing)
		return -EINPROGRESS;

	ret = request_deletion(del);
	return ret && ret != -ENOENT ? ret : -EAGAIN;
}

/* Delete the group, and wait until it has ended. Return 0 or -errno. */
static int delete_group(struct deletion *del)
{
	int tries = REQUEST_TIMEOUT_SECONDS * 1000 / REPEAT_MS;

	for (;;) {
		int ret = try_delete(del);

		/* A member's stop time has a maximum, so this wait needs no limit. */
		if (ret != -EINPROGRESS && (ret != -EAGAIN || !tries--))
			return ret;
		wait_ms(-1, REPEAT_MS);
	}
}

static bool is_host_absent(struct gsock_ctx *ctx)
{
	struct gsock_rec *node;
	bool absent;

	if (gsock_node_get(ctx, &node))
		return false;

	absent = gsock_rec_num(node, GSOCK_A_NODE_TOTAL_VOTES) <
		 gsock_rec_num(node, GSOCK_A_NODE_CLUSTER_VOTES);
	gsock_rec_free(node);
	return absent;
}

/* Report the result @err of @del, and return the exit status. */
static int report_deletion(const struct cmd *cmd, const struct deletion *del,
			   int err)
{
	if (err && del->requested)
		return refusal(cmd,
			       "the deletion of '%s' was requested, but not "
			       "confirmed: see gsockctl status",
			       del->name);
	if (err == -EACCES)
		return refusal(cmd, "needs CAP_NET_ADMIN");
	if (err == -ENOENT)
		return refusal(cmd, "there is no group '%s'", del->name);
	if (err)
		return kernel_error(cmd, del->ctx, err);

	if (del->recreated)
		fputs("gsockctl: note: a program has created the group again; "
		      "stop it, or deny it the name with access add\n",
		      stderr);
	if (is_host_absent(del->ctx))
		fputs("gsockctl: note: a host is absent; its members create "
		      "the "
		      "group again if they rejoin\n",
		      stderr);
	return EXIT_OK;
}

int group_del(struct cmd *cmd)
{
	struct deletion del = { .name = cmd->argv[0] };
	int ret;

	ret = check_group_name(cmd, del.name);
	if (ret)
		return ret;
	ret = open_ctx(cmd, &del.ctx);
	if (ret)
		return ret;

	ret = report_deletion(cmd, &del, delete_group(&del));
	gsock_ctx_free(del.ctx);
	return ret;
}
