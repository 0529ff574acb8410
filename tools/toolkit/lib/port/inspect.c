// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Inspecting a group by netlink; see inspect.h. Every node has the list of the members
 * of every group, so a user who may only read can follow it without any effect on them.
 */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "port/inspect.h"

/* Return @rec if it is a member, else NULL. The clients come last in a list. */
static const struct gsock_rec *member_or_end(const struct gsock_rec *rec)
{
	return rec && !gsock_rec_has(rec, GSOCK_A_MEMBER_CLIENT) ? rec : NULL;
}

#define for_each_member(rec, list)           \
	for (rec = member_or_end(list); rec; \
	     rec = member_or_end(gsock_rec_next(rec)))

static struct group_member entry_of(const struct gsock_rec *rec)
{
	return (struct group_member){
		.node = gsock_rec_num(rec, GSOCK_A_MEMBER_NODE),
		.port = gsock_rec_num(rec, GSOCK_A_MEMBER_PORT),
		.inc = gsock_rec_num(rec, GSOCK_A_MEMBER_INC),
		.rank = gsock_rec_num(rec, GSOCK_A_MEMBER_RANK),
		.change = GROUP_JOINED,
	};
}

/*
 * Compare the last view with the @n new @members, and append those that have left. The
 * members that stay keep their order, and precede those that have joined.
 */
static void mark_changes(struct member_poll *poll, struct group_member *members,
			 unsigned int n)
{
	unsigned int i, stayed = 0, left = 0;

	for (i = 0; i < poll->head.members; i++) {
		const struct group_member *old = &poll->members[i];

		if (stayed < n &&
		    kit_addr_equal(kit_addr_of(old),
				   kit_addr_of(&members[stayed]))) {
			members[stayed++].change = GROUP_STAYED;
			continue;
		}

		members[n + left] = *old;
		members[n + left].rank = 0;
		members[n + left].change = GROUP_LEFT;
		left++;
	}

	poll->head = (struct group_event){ .type = GROUP_EV_VIEW,
					   .members = n,
					   .left = left,
					   .joined = n - stayed };
}

/* Make the view for @list, and take that over. Return as member_poll_next(). */
static int take_list(struct member_poll *poll, struct gsock_rec *list)
{
	bool first = !poll->members;
	struct group_member *members;
	const struct gsock_rec *rec;
	unsigned int n = 0;

	gsock_rec_free(poll->list);
	poll->list = list;
	for_each_member(rec, list)
		n++;

	/* With the spare entry, NULL means a failure even if there is no member. */
	members = calloc(n + poll->head.members + 1, sizeof(*members));
	if (!members)
		return -ENOMEM;

	n = 0;
	for_each_member(rec, list)
		members[n++] = entry_of(rec);
	mark_changes(poll, members, n);

	free(poll->members);
	poll->members = members;
	return first || poll->head.joined || poll->head.left;
}

int member_poll_next(struct member_poll *poll, const char *group)
{
	struct gsock_rec *list = NULL;
	int err = poll->ctx ? 0 : gsock_ctx_new(&poll->ctx);

	if (!err)
		err = gsock_member_list(poll->ctx, group, &list);

	/* The group is changing too fast for a list. The next poll may get one. */
	if (err == -EBUSY || err == -EAGAIN)
		return 0;
	if (err && err != -ENOENT)
		return err;
	return take_list(poll, list);
}

int member_poll_clear(struct member_poll *poll)
{
	return take_list(poll, NULL);
}

int member_poll_identity(const struct member_poll *poll, struct kit_addr addr,
			 struct group_identity *identity)
{
	const struct gsock_rec *rec;

	for_each_member(rec, poll->list) {
		struct group_member entry = entry_of(rec);

		if (kit_addr_equal(kit_addr_of(&entry), addr))
			break;
	}
	if (!rec)
		return -EHOSTUNREACH;

	*identity = (struct group_identity){
		.pid = gsock_rec_num(rec, GSOCK_A_MEMBER_PID),
		.uid = gsock_rec_num(rec, GSOCK_A_MEMBER_UID),
		.gid = gsock_rec_num(rec, GSOCK_A_MEMBER_GID),
		.role = gsock_rec_num(rec, GSOCK_A_MEMBER_ROLE),
		.hold_count = gsock_rec_num(rec, GSOCK_A_MEMBER_HOLD_COUNT),
	};
	if (gsock_rec_has(rec, GSOCK_A_MEMBER_HOLD_RESUMED))
		identity->hold_flags = GROUP_HOLD_HELD;
	snprintf(identity->label, sizeof(identity->label), "%s",
		 gsock_rec_str(rec, GSOCK_A_MEMBER_LABEL));
	snprintf(identity->host, sizeof(identity->host), "%s",
		 gsock_rec_str(rec, GSOCK_A_MEMBER_HOST));
	return 0;
}

void member_poll_free(struct member_poll *poll)
{
	gsock_ctx_free(poll->ctx);
	gsock_rec_free(poll->list);
	free(poll->members);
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

/*
 * Return @group for a command that root may paste into a shell, or else a placeholder.
 * Another user has chosen the name, which can contain commands.
 */
static const char *as_argument(const char *group)
{
	const char *c;

	for (c = group; *c; c++)
		if (!isalnum((unsigned char)*c) && !strchr("+,-.:=@_", *c))
			return "GROUP";
	return group;
}

/* Name the user and host that have @group, if the caller may know them. */
static void describe_owner(struct gsock_loop *loop, struct gsock_ctx *ctx,
			   const char *group)
{
	struct gsock_rec *rec, *members = NULL;
	unsigned int uid;

	if (gsock_group_get(ctx, group, &rec))
		return;
	uid = gsock_rec_num(rec, GSOCK_A_GROUP_UID);
	gsock_rec_free(rec);

	gsock_member_list(ctx, group, &members);
	kit_fail(
		loop, -EPERM,
		"group %s belongs to user %u on %.20s: if you trust that user, "
		"add --owner %u; root can take the name with 'gsockctl group "
		"take %s'",
		group, uid,
		members ? gsock_rec_str(members, GSOCK_A_MEMBER_HOST) :
			  "a host",
		uid, as_argument(group));
	gsock_rec_free(members);
}

int describe_refusal(struct gsock_loop *loop, const char *group, int err)
{
	struct gsock_ctx *ctx = NULL;
	const char *text;

	if (err == -EACCES)
		text = "permission denied: root can grant access with "
		       "'access add' in /etc/gsock.conf, or take the name from "
		       "another user with 'gsockctl group take'";
	else
		text = "it belongs to another user: if you trust that user, "
		       "add --owner or install the access rule on its host; "
		       "root can take the name with 'gsockctl group take'";

	if (!gsock_ctx_new(&ctx) && in_container(ctx)) {
		if (err == -EACCES)
			text = "permission denied: this container lacks that "
			       "role; see 'gsockctl container show'";
		else
			text = "it belongs to a user of the host, where "
			       "'access add' in /etc/gsock.conf can reserve "
			       "the name";
	}
	kit_fail(loop, err, "group %s: %s", group, text);

	if (ctx && err == -EPERM)
		describe_owner(loop, ctx, group);
	gsock_ctx_free(ctx);
	return err;
}
