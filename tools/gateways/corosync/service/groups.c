// SPDX-License-Identifier: GPL-2.0
/* The table of process groups; see groups.h. */
#include <stdlib.h>
#include <string.h>
#include "service/groups.h"

static int compare_names(const struct ipc_cpg_name *a,
			 const struct ipc_cpg_name *b)
{
	return memcmp(a->bytes, b->bytes, sizeof(a->bytes)) ?:
		       (int)a->len - (int)b->len;
}

bool name_equal(const struct ipc_cpg_name *a, const struct ipc_cpg_name *b)
{
	return !compare_names(a, b);
}

static int compare_group(const void *item, const void *name)
{
	const struct group *group = item;

	return compare_names(&group->name, name);
}

void groups_free(struct table *groups)
{
	for (size_t i = 0; i < groups->n; i++)
		free(groups->items[i]);
	free(groups->items);
}

struct group *groups_find(const struct table *groups,
			  const struct ipc_cpg_name *name)
{
	return table_find(groups, compare_group, name);
}

struct group *groups_after(const struct table *groups,
			   const struct ipc_cpg_name *name)
{
	return table_after(groups, compare_group, name);
}

bool groups_have_room(const struct table *groups,
		      const struct ipc_cpg_name *name)
{
	const struct group *group = groups_find(groups, name);

	return group ? group->n < CPG_MEMBERS_MAX : groups->n < GROUPS_MAX;
}

struct member *group_find(struct group *group, uint32_t node, uint32_t pid)
{
	for (unsigned int i = 0; group && i < group->n; i++)
		if (group->members[i].node == node &&
		    group->members[i].pid == pid)
			return &group->members[i];
	return NULL;
}

struct member *group_after(struct group *group, uint32_t node, uint32_t pid)
{
	for (unsigned int i = 0; i < group->n; i++) {
		struct member *member = &group->members[i];

		if (member->node > node ||
		    (member->node == node && member->pid > pid))
			return member;
	}
	return NULL;
}

struct group *groups_add(struct table *groups, const struct ipc_cpg_name *name,
			 const struct member *member)
{
	struct group *group = groups_find(groups, name);
	struct member *place, *end;

	if (!groups_have_room(groups, name) ||
	    group_find(group, member->node, member->pid))
		return NULL;

	if (!group) {
		group = zalloc(sizeof(*group));
		group->name = *name;
		table_insert(groups,
			     table_position(groups, compare_group, name),
			     group);
	}

	end = group->members + group->n;
	place = group_after(group, member->node, member->pid) ?: end;
	memmove(place + 1, place, (end - place) * sizeof(*place));
	*place = *member;
	group->n++;
	return group;
}

void group_remove(struct group *group, struct member *member)
{
	const struct member *last = &group->members[--group->n];

	memmove(member, member + 1, (last - member) * sizeof(*member));
}

void groups_prune(struct table *groups)
{
	size_t kept = 0;

	for (size_t i = 0; i < groups->n; i++) {
		struct group *group = groups->items[i];

		if (group->n)
			groups->items[kept++] = group;
		else
			free(group);
	}
	groups->n = kept;
}
