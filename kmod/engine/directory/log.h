/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The directory log: written by the coordinator, applied in order by every node. */
#ifndef GPE_DIRECTORY_LOG_H
#define GPE_DIRECTORY_LOG_H

#include "base/node.h"
#include "group/dispatch.h"

struct gpe_group;
struct gpe_stream;

/* Apply all log entries that have arrived. */
void gpe_log_apply_all(struct gpe_node *node);

/* Dispatch received items to the groups, and apply received log entries. */
static inline void gpe_log_poll(struct gpe_node *node)
{
	gpe_dispatch_poll(&node->ctx);
	if (node->ctx.log_due)
		gpe_log_apply_all(node);
}

/* Iterator that builds a view from its predecessor, minus departing members. */
struct gpe_leave_iter {
	const struct gpe_view *old;
	struct gpe_view *view;
	u32 i; /* next entry of old, as an index for gpe_participant() */
	u32 n; /* next slot in view->m[] for a member that stays */
	u32 left; /* next slot for a member that leaves */
	u32 clients; /* next slot for a client */
};

/*
 * Allocate the view that follows when @left members and @clients clients leave
 * @grp. All clients leave with the last member. Return false if out of memory.
 */
bool gpe_leave_begin(struct gpe_leave_iter *out, const struct gpe_group *grp,
		     u32 left, u32 clients);
/* Copy the next member or client of the old view, as staying or leaving with @reason. */
void gpe_leave_next(struct gpe_leave_iter *out, bool leaves, u16 reason);

/* Apply, in order, the log entries in stream @s of the directory region. */
void gpe_log_apply_stream(struct gpe_node *node, struct gpe_stream *s);
/* Apply one item of the directory region. Return GPE_DEFERRED if out of memory. */
enum gpe_verdict gpe_log_apply_item(struct gpe_node *node, struct gpe_msg *msg);
/*
 * On a joining node whose snapshot is as of log index *@index, apply the next
 * entry and advance *@index. node->ctx.ep must be the closing epoch. Return 0,
 * -EINVAL or -ENOMEM.
 */
int gpe_log_replay(struct gpe_node *node, const u8 *inl, u32 len, u64 *index);

#endif /* GPE_DIRECTORY_LOG_H */
