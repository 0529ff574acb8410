/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What a process can learn by netlink about a group that it may not join. */
#ifndef KIT_INSPECT_H
#define KIT_INSPECT_H

#include <gsock/admin.h>
#include "port/port.h"

/**
 * struct member_poll - views that are made from lists of the members; zeroed at first
 * @ctx: the netlink connection, or NULL
 * @list: the records of the last list
 * @head: the last view, without an id or a rank
 * @members: its entries, as for kit_sock_ops.view; NULL before the first view
 */
struct member_poll {
	struct gsock_ctx *ctx;
	struct gsock_rec *list;
	struct group_event head;
	struct group_member *members;
};

/*
 * Make the next view of @group. Return 1 if it is the first or differs from the last, 0
 * if not, -ENOLINK if the node does not know the members now, or another error.
 */
int member_poll_next(struct member_poll *poll, const char *group);
/* Make a view in which all members have left. Return as member_poll_next(). */
int member_poll_clear(struct member_poll *poll);
/* Like kit_identity(), for a member of the last view. */
int member_poll_identity(const struct member_poll *poll, struct kit_addr addr,
			 struct group_identity *identity);
void member_poll_free(struct member_poll *poll);

/* Explain why the process has not entered the existing @group. Return @err. */
int describe_refusal(struct gsock_loop *loop, const char *group, int err);

#endif /* KIT_INSPECT_H */
