/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The log: changes of the directory, written by rank 0 and applied by all nodes
 * in one order.
 * Layer directory: may use group and all layers below it.
 */
#ifndef GPE_DIRECTORY_LOG_H
#define GPE_DIRECTORY_LOG_H

#include "base/node.h"
#include "group/dispatch.h"

struct gpe_group;
struct gpe_stream;

/* Applies the changes of the log that have come. */
void gpe_log_apply_all(struct gpe_node *node);

/*
 * Takes what has come in the streams: applies the changes of the log, and gives
 * all other items to the groups.
 */
static inline void gpe_log_poll(struct gpe_node *node)
{
	gpe_dispatch_poll(&node->ctx);
	if (node->ctx.log_due)
		gpe_log_apply_all(node);
}

/**
 * struct gpe_leave_iter - makes a view without those who leave
 * @old: the view before
 * @view: the new one
 * @i: the next user of @old, see gpe_user()
 * @n: where the next member of @view stands
 * @left: the same for those who leave
 * @clients: the same for clients
 */
struct gpe_leave_iter {
	const struct gpe_view *old;
	struct gpe_view *view;
	u32 i;
	u32 n;
	u32 left;
	u32 clients;
};

/*
 * @left members and @clients clients leave the latest view of @grp. Without
 * members there are no clients either. False without memory.
 */
bool gpe_leave_begin(struct gpe_leave_iter *out, const struct gpe_group *grp,
		     u32 left, u32 clients);
/* The next user of the view before: does it leave, and why? */
void gpe_leave_next(struct gpe_leave_iter *out, bool leaves, u16 why);

/* Applies the changes in one stream of region 0, in their order. */
void gpe_log_apply_stream(struct gpe_node *node, struct gpe_stream *s);
/* Takes one item of region 0. GPE_DEFERRED: there is no memory for it. */
enum gpe_verdict gpe_log_apply_item(struct gpe_node *node, struct gpe_msg *msg);
/*
 * For a newcomer that has loaded the directory as of *@change: applies the
 * next change of the closing epoch, which node->run.ep must be, and moves *@change on.
 * Returns 0, -EINVAL or -ENOMEM.
 */
int gpe_log_replay(struct gpe_node *node, const u8 *inl, u32 len, u64 *change);

#endif /* GPE_DIRECTORY_LOG_H */
