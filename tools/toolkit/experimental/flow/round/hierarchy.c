// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The names of a hierarchy, and the census of its groups (F15 in experimental.rst).
 *
 * A parent group cannot remember its children: it ceases to exist when all delegates die
 * at once. But a child exists for as long as it has a process, and each node knows all
 * groups of the cluster. So the delegates ask their nodes.
 */
#include <stdio.h>
#include "round/hierarchy.h"

#define PREFIX "flow:"
/* The characters of a part of a name. None of them means anything to a shell. */
#define PART_CHARS \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

/* A delegate that joins causes a view, but no event tells that a group has ended. */
#define POLL_MS 100
/* After this many attempts the wait counts as long, and the census is repeated less often. */
#define PATIENCE 10
#define SLOW_POLL_MS 500

/**
 * struct flow_delegate - a member of a parent group
 * @child: the last part of the name of the group that it represents
 * @listed: the last list of groups had that group, or one below it
 */
struct flow_delegate {
	char child[GROUP_LABEL_MAX + 1];
	bool listed;
};

/**
 * struct search - the state of flow_census_take()
 * @census: the view
 * @prefix: the name of the parent, and a colon
 * @level: of the parent
 * @absent: the highest group below a child that has no delegate, or ""
 */
struct search {
	struct flow_census *census;
	char prefix[GROUP_NAME_MAX + 2];
	unsigned int level;
	char absent[GROUP_NAME_MAX + 1];
};

/* Return the number of parts that @separator divides @name into, or 0 if one is invalid. */
static unsigned int count_parts(const char *name, char separator)
{
	for (unsigned int parts = 1;; parts++) {
		size_t len = strspn(name, PART_CHARS);

		if (!len || len > GROUP_LABEL_MAX)
			return 0;
		if (name[len] != separator)
			return name[len] ? 0 : parts;
		name += len + 1;
	}
}

int flow_hierarchy_name(struct gsock_loop *loop, const char *name,
			char group[GROUP_NAME_MAX + 1])
{
	const size_t len_max = GROUP_NAME_MAX - strlen(PREFIX);
	unsigned int parts = count_parts(name, '/');

	if (!parts)
		return kit_fail(
			loop, -EINVAL,
			"each part of a name such as 'site/rack' has 1 to %d "
			"letters, digits, '-', '_' or '.'",
			GROUP_LABEL_MAX);
	if (parts > FLOW_LEVELS_MAX)
		return kit_fail(loop, -EINVAL,
				"a hierarchy has at most %d levels, but the "
				"name has %u parts",
				FLOW_LEVELS_MAX, parts);
	if (strlen(name) > len_max)
		return kit_fail(
			loop, -EINVAL,
			"the name of a hierarchy has at most %zu characters",
			len_max);

	snprintf(group, GROUP_NAME_MAX + 1, PREFIX "%s", name);
	for (char *c = group; *c; c++)
		if (*c == '/')
			*c = ':';
	return parts;
}

const char *flow_parent_name(const char *child, char parent[GROUP_NAME_MAX + 1])
{
	const char *colon = strrchr(child, ':');

	memcpy(parent, child, colon - child);
	parent[colon - child] = '\0';
	return colon + 1;
}

/* ---- the census ---- */

void flow_census_clear(struct flow_census *census)
{
	free(census->delegates);
	*census = (struct flow_census){};
}

int flow_census_view(struct flow_census *census, struct kit_sock *sock,
		     const struct group_member *members, uint32_t n)
{
	struct group_identity id;

	flow_census_clear(census);
	census->delegates = calloc(n, sizeof(*census->delegates));
	if (!census->delegates)
		return -ENOMEM;

	/* A member that cannot be identified stands for no group, which is the safe side. */
	for (uint32_t i = 0; i < n; i++)
		if (!kit_identity(sock, kit_addr_of(&members[i]), &id))
			strcpy(census->delegates[i].child, id.label);
	census->n = n;
	return 0;
}

/*
 * Find the delegate that stands for the group @name. That may be a grandchild, because the
 * child between them does not exist while all of its members are being replaced.
 */
static void visit(void *arg, const char *name, const char *type)
{
	struct search *s = arg;
	const char *path = name + strlen(s->prefix);
	unsigned int depth = count_parts(path, ':');
	size_t len = strcspn(path, ":");
	bool represented = false;

	if (!depth || depth > s->level ||
	    strncmp(type, FLOW_NESTED_TYPE, strlen(FLOW_NESTED_TYPE)))
		return;

	for (uint32_t i = 0; i < s->census->n; i++) {
		struct flow_delegate *d = &s->census->delegates[i];

		if (!strncmp(d->child, path, len) && !d->child[len]) {
			d->listed = true;
			represented = true;
		}
	}

	if (!represented && (!*s->absent || strlen(name) < strlen(s->absent)))
		snprintf(s->absent, sizeof(s->absent), "%s", name);
}

/* A member that may not read another child would not notice when that lacks a delegate. */
static int check_visible(const struct search *s, struct gsock_loop *loop)
{
	char child[sizeof(s->prefix) + GROUP_LABEL_MAX];
	struct group_identity id;
	struct kit_addr addr;

	for (uint32_t i = 0; i < s->census->n; i++) {
		const struct flow_delegate *d = &s->census->delegates[i];

		if (d->listed)
			continue;

		snprintf(child, sizeof(child), "%s%s", s->prefix, d->child);
		if (kit_oldest_member(loop, child, &addr, &id) == -EACCES)
			return kit_fail(loop, -EACCES,
					"this user may not read group %s, and "
					"so cannot wait for it: "
					"use one --mode, or one access rule "
					"for '%s*', on all hosts",
					child, s->prefix);
	}
	return 0;
}

/* Write which member of the group @absent keeps @parent waiting. */
static void explain(struct gsock_loop *loop, const char *parent,
		    const char *absent, char reason[FLOW_TEXT_MAX])
{
	char node[GROUP_HOST_MAX + 1];
	struct group_identity id;
	struct kit_addr addr;

	if (kit_oldest_member(loop, absent, &addr, &id))
		return;

	snprintf(reason, FLOW_TEXT_MAX,
		 "%s waits for a delegate of %s: continue or end process %u on "
		 "node %s, "
		 "or run 'gsockctl member evict %s %u/%u'",
		 parent, absent, id.pid,
		 kit_node_text(addr.node, id.host, node), absent, addr.node,
		 addr.port);
}

int flow_census_take(struct flow_census *census, struct gsock_loop *loop,
		     const char *group, unsigned int level)
{
	struct search s = { .census = census, .level = level };
	int err;

	census->attempts++;
	*census->reason = '\0';
	for (uint32_t i = 0; i < census->n; i++)
		census->delegates[i].listed = false;

	snprintf(s.prefix, sizeof(s.prefix), "%s:", group);
	err = kit_list_groups(loop, s.prefix, visit, &s);
	if (err)
		return err == -EINPROGRESS ? 0 : err;

	err = check_visible(&s, loop);
	if (err)
		return err;

	census->complete = !*s.absent;
	if (!census->complete && census->attempts > PATIENCE)
		explain(loop, group, s.absent, census->reason);
	return 0;
}

uint64_t flow_census_delay(const struct flow_census *census)
{
	return census->attempts > PATIENCE ? SLOW_POLL_MS : POLL_MS;
}
