/* SPDX-License-Identifier: GPL-2.0 */
/* The process groups of CPG. All daemons of a ring have the same table. */
#ifndef SERVICE_GROUPS_H
#define SERVICE_GROUPS_H

#include "base/table.h"
#include "service/protocol.h"

#define GROUPS_MAX 4096

struct client;

/**
 * struct member - a process in a group
 * @node: the id of its node
 * @pid: its process id
 * @client: its connection, if it is on this node and has not closed that
 * @message_len: bytes in the message that it is sending in fragments, or 0
 * @delivered_len: bytes of that message that have been delivered
 */
struct member {
	uint32_t node;
	uint32_t pid;
	struct client *client;
	uint32_t message_len;
	uint32_t delivered_len;
};

/*
 * A group, with its @n members in the order of node and pid. libcpg copies them,
 * unchecked, into an array of the same size. The name is padded with zeros.
 */
struct group {
	struct ipc_cpg_name name;
	unsigned int n;
	struct member members[CPG_MEMBERS_MAX];
};

/* The following take a table of struct group, which owns them. */

void groups_free(struct table *groups);
/* Return the group with @name, or the first one after it; NULL if there is none. */
struct group *groups_find(const struct table *groups,
			  const struct ipc_cpg_name *name);
struct group *groups_after(const struct table *groups,
			   const struct ipc_cpg_name *name);
/* Return true unless a further member of the group @name would exceed a limit. */
bool groups_have_room(const struct table *groups,
		      const struct ipc_cpg_name *name);
/* Add @member, and return its group. Return NULL if it is there, or has no room. */
struct group *groups_add(struct table *groups, const struct ipc_cpg_name *name,
			 const struct member *member);
/* Free the groups that have no members. */
void groups_prune(struct table *groups);

/* Return the member of @group, which may be NULL, with @node and @pid, or NULL. */
struct member *group_find(struct group *group, uint32_t node, uint32_t pid);
/* Return the first member after @node and @pid, or NULL. */
struct member *group_after(struct group *group, uint32_t node, uint32_t pid);
void group_remove(struct group *group, struct member *member);

bool name_equal(const struct ipc_cpg_name *a, const struct ipc_cpg_name *b);

#endif /* SERVICE_GROUPS_H */
