// SPDX-License-Identifier: GPL-2.0
/* gsockctl member */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "cmd/member.h"
#include "args.h"
#include "names.h"
#include "print.h"
#include "request.h"
#include "wait.h"

/* The pause between two attempts while a member stops; each is an entry in the cluster's log. */
#define EVICT_REPEAT_MS 100

static const struct field member_fields[] = {
	{ "rank", GSOCK_A_MEMBER_RANK, FIELD_NUM },
	{ "node", GSOCK_A_MEMBER_NODE, FIELD_NUM },
	{ "host", GSOCK_A_MEMBER_HOST, FIELD_STR },
	{ "port", GSOCK_A_MEMBER_PORT, FIELD_NUM },
	{ "process", GSOCK_A_MEMBER_PID, FIELD_NUM },
	{ "user", GSOCK_A_MEMBER_UID, FIELD_NUM },
	{ "group", GSOCK_A_MEMBER_GID, FIELD_NUM },
	{ "label", GSOCK_A_MEMBER_LABEL, FIELD_STR },
	{ "client", GSOCK_A_MEMBER_CLIENT, FIELD_BOOL },
	{ "replica", GSOCK_A_MEMBER_REPLICA, FIELD_REPLICA },
	{ "donor", GSOCK_A_MEMBER_DONOR, FIELD_BOOL },
	{ "incarnation", GSOCK_A_MEMBER_INC, FIELD_ID },
	{ "local", GSOCK_A_MEMBER_LOCAL, FIELD_BOOL },
	{}
};

/* Add the cell that says whether a replica has the state. */
static void show_replica(struct table *t, const struct gsock_rec *member)
{
	uint64_t state = gsock_rec_num(member, GSOCK_A_MEMBER_REPLICA);

	table_cell(t, "%s%s", state ? replica_state_name(state) : "",
		   gsock_rec_num(member, GSOCK_A_MEMBER_DONOR) ? " donor" : "");
}

static void show_member(struct table *t, const struct gsock_rec *member)
{
	bool local = gsock_rec_num(member, GSOCK_A_MEMBER_LOCAL);

	if (gsock_rec_num(member, GSOCK_A_MEMBER_CLIENT))
		table_cell(t, "client");
	else
		table_attr(t, member, GSOCK_A_MEMBER_RANK);
	table_attr(t, member, GSOCK_A_MEMBER_NODE);
	table_cell(t, "%s", host_text(member, GSOCK_A_MEMBER_HOST));
	table_attr(t, member, GSOCK_A_MEMBER_PORT);
	table_attr(t, member, GSOCK_A_MEMBER_PID);
	table_attr(t, member, GSOCK_A_MEMBER_UID);
	table_cell(t, "%s", gsock_rec_str(member, GSOCK_A_MEMBER_LABEL));
	show_replica(t, member);
	table_cell(t, "%s", local ? "* this node" : "");
}

static void show_members(const struct gsock_rec *rec)
{
	static const char *const headers[] = {
		"RANK", "NODE",	 "HOST",  "PORT", "PROCESS",
		"USER", "LABEL", "STATE", "",
	};
	struct table *t;

	if (!rec)
		return;

	t = table_with_headers(headers, ARRAY_SIZE(headers));
	for (; rec; rec = gsock_rec_next(rec))
		show_member(t, rec);
	table_print(t);
}

static int get_members(struct gsock_ctx *ctx, const struct cmd *cmd,
		       struct gsock_rec **recs)
{
	int ret = gsock_member_scan(ctx, cmd->argv[0], recs);

	if (ret <= 0)
		return ret;

	fputs("gsockctl: note: the group keeps changing, so the list can lack "
	      "or repeat a few members\n",
	      stderr);
	return 0;
}

static void print_members(const struct cmd *cmd, const struct gsock_rec *recs)
{
	if (cmd->json)
		json_show(recs_json(recs, member_fields));
	else if (cmd->details)
		recs_details(recs, member_fields);
	else
		show_members(recs);
}

int member_show(struct cmd *cmd)
{
	int ret;

	ret = check_group_name(cmd, cmd->argv[0]);
	if (ret)
		return ret;
	return show_records(cmd, get_members, print_members);
}

/* Return true if @text names @member in one of the forms of names.h. */
static bool member_matches(const struct gsock_rec *member, const char *text)
{
	const char *label = gsock_rec_str(member, GSOCK_A_MEMBER_LABEL);
	const char *host = gsock_rec_str(member, GSOCK_A_MEMBER_HOST);
	unsigned int node = gsock_rec_num(member, GSOCK_A_MEMBER_NODE);
	unsigned int port = gsock_rec_num(member, GSOCK_A_MEMBER_PORT);
	char forms[3][NAME_TEXT_MAX];
	size_t len = strlen(label);

	/* The label is optional. */
	if (len && !strncmp(text, label, len) && text[len] == '@')
		text += len + 1;

	snprintf(forms[0], NAME_TEXT_MAX, "%u/%u", node, port);
	snprintf(forms[1], NAME_TEXT_MAX, "%s/%u", host, port);
	snprintf(forms[2], NAME_TEXT_MAX, "%s#%u/%u", host, node, port);
	return !strcmp(text, forms[0]) || !strcmp(text, forms[1]) ||
	       !strcmp(text, forms[2]);
}

/* Return the number of @members that @text names, and put the last of them in @found. */
static int match_members(const struct gsock_rec *members, const char *text,
			 struct group_member *found)
{
	const struct gsock_rec *rec;
	int matches = 0;

	for (rec = members; rec; rec = gsock_rec_next(rec)) {
		if (!member_matches(rec, text))
			continue;
		found->node = gsock_rec_num(rec, GSOCK_A_MEMBER_NODE);
		found->port = gsock_rec_num(rec, GSOCK_A_MEMBER_PORT);
		found->inc = gsock_rec_num(rec, GSOCK_A_MEMBER_INC);
		matches++;
	}
	return matches;
}

/* Find the member that the arguments name. Return 0, or an exit status. */
static int find_member(const struct cmd *cmd, struct group_member *found)
{
	struct gsock_rec *members = NULL;
	struct gsock_ctx *ctx;
	int matches, ret;

	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;

	ret = get_members(ctx, cmd, &members);
	if (ret)
		ret = kernel_error(cmd, ctx, ret);
	matches = match_members(members, cmd->argv[1], found);
	gsock_rec_free(members);
	gsock_ctx_free(ctx);
	if (ret || matches == 1)
		return ret;

	usage_error(cmd, "'%s' names %s member: use NODE/PORT from member show",
		    cmd->argv[1], matches ? "more than one" : "no");
	return EXIT_REFUSED;
}

/* Return 0 once the member @arg has left. */
static int try_evict(struct gsock_ctx *ctx, const char *name, void *arg)
{
	int ret = gsock_member_evict(ctx, name, arg);

	if (ret == -EHOSTUNREACH || ret == -ENOENT)
		return 0;
	return ret ?: -EINPROGRESS;
}

static int evict(const char *name, struct group_member *member)
{
	struct sockaddr_group addr;
	int fd, ret;

	/* The member keeps its place for its stop time, which has a maximum. */
	while ((ret = repeat_request(try_evict, name, member)) == -EINPROGRESS)
		wait_ms(-1, EVICT_REPEAT_MS);
	if (ret != -EPERM)
		return ret;

	fd = connect_client(name);
	if (fd < 0)
		return fd;

	ret = gsock_member_addr(fd, member, &addr);
	if (!ret)
		ret = gsock_evict(fd, &addr);
	close(fd);
	return ret;
}

int member_evict(struct cmd *cmd)
{
	const char *name = cmd->argv[0];
	struct group_member member = {};
	int ret;

	ret = check_group_name(cmd, name);
	if (ret)
		return ret;
	ret = find_member(cmd, &member);
	if (ret)
		return ret;

	ret = evict(name, &member);
	return report_change(cmd, name, ret,
			     " belongs to another user; under an access rule, "
			     "evicting needs the role 'owner'");
}
