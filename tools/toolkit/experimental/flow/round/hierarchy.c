// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The names of a hierarchy, and the census of its groups (F15 and F17 in experimental.rst).
 *
 * A parent group cannot remember its children: it ceases to exist when all delegates die
 * at once. But a child exists for as long as it has a process, and each node knows all
 * groups of the cluster. So the delegates ask their nodes.
 */
#include <ctype.h>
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
 * struct rival - a group that needs the name of the parent, but cannot share it (F17)
 * @name: the name, or "" if there is no such group
 * @id: see struct kit_group
 */
struct rival {
	char name[GROUP_NAME_MAX + 1];
	uint64_t id;
};

/**
 * struct search - the state of flow_census_take()
 * @census: the view
 * @place: the parent
 * @prefix: the name of the parent, and a colon
 * @id: of the parent
 * @managed: an access rule reserves the name of the parent
 * @absent: the highest group below a child that has no delegate, or ""
 * @foreign: the oldest group below that has another program or depth
 * @untrusted: the oldest group below whose owner is not trusted
 */
struct search {
	struct flow_census *census;
	const struct flow_position *place;
	char prefix[GROUP_NAME_MAX + 2];
	uint64_t id;
	bool managed;
	char absent[GROUP_NAME_MAX + 1];
	struct rival foreign;
	struct rival untrusted;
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

/* Return how many levels a group with the @type has above it: 0 outside a hierarchy. */
static unsigned int levels_above(const char *type)
{
	const size_t len = strlen(FLOW_NESTED_TYPE);

	if (strncmp(type, FLOW_NESTED_TYPE, len) || !isdigit(type[len]))
		return 0;
	return type[len] - '0';
}

/* Return whether a group with the @type belongs @depth levels below @place. */
static bool fits(const struct flow_position *place, const char *type,
		 unsigned int depth)
{
	const size_t program = strlen(FLOW_NESTED_TYPE) + 1;

	return depth <= place->level &&
	       levels_above(type) == levels_above(place->type) + depth &&
	       !strcmp(type + program, place->type + program);
}

static void keep_oldest(struct rival *rival, const struct kit_group *group)
{
	if (*rival->name && rival->id < group->id)
		return;

	snprintf(rival->name, sizeof(rival->name), "%s", group->name);
	rival->id = group->id;
}

/*
 * Mark the delegates that stand for the group at @path, and return whether there is one.
 * The group may be a grandchild, because the child between them does not exist while all
 * of its members are being replaced.
 */
static bool find_delegate(struct flow_census *census, const char *path)
{
	size_t len = strcspn(path, ":");
	bool represented = false;

	for (uint32_t i = 0; i < census->n; i++) {
		struct flow_delegate *d = &census->delegates[i];

		if (!strncmp(d->child, path, len) && !d->child[len]) {
			d->listed = true;
			represented = true;
		}
	}
	return represented;
}

static void visit(void *arg, const struct kit_group *group)
{
	struct search *s = arg;
	unsigned int depth;
	const char *path;

	if (!strcmp(group->name, s->place->group)) {
		s->id = group->id;
		s->managed = group->managed;
		return;
	}

	/* Skip a group whose hierarchy, if it has one, does not reach up to the parent. */
	path = group->name + strlen(s->prefix);
	depth = count_parts(path, ':');
	if (!depth || depth > levels_above(group->type))
		return;

	if (!group->trusted) {
		keep_oldest(&s->untrusted, group);
		return;
	}

	/*
	 * A parent also waits for a foreign group, until that has failed. Otherwise the
	 * foreign group could outlive the older ones, and then pass for the first (F17).
	 */
	if (!fits(s->place, group->type, depth))
		keep_oldest(&s->foreign, group);
	else if (find_delegate(s->census, path))
		return;

	if (!*s->absent || strlen(group->name) < strlen(s->absent))
		snprintf(s->absent, sizeof(s->absent), "%s", group->name);
}

static bool was_first(const struct search *s, const struct rival *rival)
{
	return *rival->name && rival->id < s->id;
}

/* A newcomer must not use a name that is free only because a hierarchy lacks delegates. */
static int check_rivals(const struct search *s, struct gsock_loop *loop)
{
	const char *group = s->place->group;

	if (s->place->established)
		return 0;

	if (was_first(s, &s->foreign))
		return kit_fail(loop, -EPROTOTYPE,
				"group %s is above %s, which runs another "
				"program, number of levels or aggregation: "
				"compare with 'gsockctl member show %s', or "
				"choose another name",
				group, s->foreign.name, s->foreign.name);

	/* A rule has reserved the name, and no other user can keep it from being used. */
	if (was_first(s, &s->untrusted) && !s->managed)
		return kit_fail(loop, -EPERM,
				"group %s is above %s, which belongs to "
				"another user: use the same --mode or access "
				"rule as that user, or choose another name",
				group, s->untrusted.name);
	return 0;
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
		     const struct flow_position *place)
{
	struct search s = { .census = census, .place = place };
	int err;

	census->attempts++;
	*census->reason = '\0';
	for (uint32_t i = 0; i < census->n; i++)
		census->delegates[i].listed = false;

	snprintf(s.prefix, sizeof(s.prefix), "%s:", place->group);
	err = kit_list_groups(loop, place->group, visit, &s);
	if (!err)
		err = check_rivals(&s, loop);
	if (!err)
		err = check_visible(&s, loop);

	/* The administrator may be installing a rule, one host after the other. */
	if (err == -EACCES && place->established) {
		snprintf(census->reason, sizeof(census->reason), "%s",
			 gsock_loop_error(loop));
		return 0;
	}
	if (err)
		return err == -EINPROGRESS ? 0 : err;

	/* A group of level 0 keeps its name for as long as it has outputs, and need not wait. */
	census->complete = !*s.absent || !place->level;
	if (!census->complete && census->attempts > PATIENCE)
		explain(loop, place->group, s.absent, census->reason);
	return 0;
}

uint64_t flow_census_delay(const struct flow_census *census)
{
	return census->attempts > PATIENCE ? SLOW_POLL_MS : POLL_MS;
}
