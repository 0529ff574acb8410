/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The groups of a hierarchy: their names, and which of them a parent must wait for.
 *
 * The name "site/rack" stands for the group "flow:site:rack" at level 0, and for its parent
 * "flow:site" at level 1. A member of the parent has the label "rack".
 */
#ifndef FLOW_HIERARCHY_H
#define FLOW_HIERARCHY_H

#include "round/run.h"

/* How the type tag of a group of a hierarchy begins. The number of levels above it follows. */
#define FLOW_NESTED_TYPE "n1"

/*
 * Check @name, and write its group of level 0 to @group. Return the number of its parts,
 * or -EINVAL, which is described.
 */
int flow_hierarchy_name(struct gsock_loop *loop, const char *name,
			char group[GROUP_NAME_MAX + 1]);
/* Write the parent of the group @child to @parent. Return the last part of @child. */
const char *flow_parent_name(const char *child,
			     char parent[GROUP_NAME_MAX + 1]);

/**
 * struct flow_census - compares a view of a parent with the groups below; zeroed at first
 * @delegates: the members of the view
 * @n: their number
 * @complete: the groups below allow the rounds of this view to run
 * @attempts: the calls of flow_census_take() in this view
 * @reason: once the wait has become long, what the parent waits for; otherwise ""
 */
struct flow_census {
	struct flow_delegate *delegates;
	uint32_t n;
	bool complete;
	unsigned int attempts;
	char reason[FLOW_TEXT_MAX];
};

/* Begin again with the view that @sock has just read. Return 0 or -ENOMEM. */
int flow_census_view(struct flow_census *census, struct kit_sock *sock,
		     const struct group_member *members, uint32_t n);

/**
 * struct flow_position - where a member that takes a census is
 * @group: the name of its group
 * @type: the type tag of that group
 * @level: of that group
 * @established: the process has had outputs, so no other program was there before it
 */
struct flow_position {
	const char *group;
	const char *type;
	unsigned int level;
	bool established;
};

/*
 * Look for groups below @place, and update @census->complete and @census->reason. Return 0,
 * or a final error, which is described, such as -EPROTOTYPE if the name of the group belongs
 * to another hierarchy.
 */
int flow_census_take(struct flow_census *census, struct gsock_loop *loop,
		     const struct flow_position *place);
/* Return the milliseconds after which a census that is not complete should be repeated. */
uint64_t flow_census_delay(const struct flow_census *census);
/* Free what @census holds, and zero it. */
void flow_census_clear(struct flow_census *census);

#endif /* FLOW_HIERARCHY_H */
