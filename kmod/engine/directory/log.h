/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The directory log: written by the coordinator, applied in order by every node. */
#ifndef GPE_DIRECTORY_LOG_H
#define GPE_DIRECTORY_LOG_H

#include "base/node.h"
#include "group/dispatch.h"

struct gpe_log_entry;

/* The slow path of gpe_log_poll(). */
void gpe_log_apply_all(struct gpe_node *node);

/* Dispatch received items to the groups, and apply received log entries. */
static inline void gpe_log_poll(struct gpe_node *node)
{
	gpe_dispatch_poll(&node->ctx);
	if (node->ctx.log_due)
		gpe_log_apply_all(node);
}

/*
 * Store in *@out the successor of @old without the members and clients that the
 * leave @entry lists or, if @entry is NULL, whose nodes are not in the epoch being
 * opened. All clients leave with the last member. Leave *@out unchanged if
 * nobody leaves. Return 0 or -ENOMEM.
 */
int gpe_view_without(const struct gpe_ctx *ctx, const struct gpe_view *old,
		     const struct gpe_log_entry *entry, struct gpe_view **out);
/* Apply, in order, the log entries in stream @s of the directory region. */
void gpe_log_apply_stream(struct gpe_node *node, struct gpe_stream *s);
/*
 * On a joining node whose snapshot is as of log index *@index, apply the next
 * entry and advance *@index. node->ctx.ep must be the closing epoch. Return 0,
 * -EINVAL or -ENOMEM.
 */
int gpe_log_replay(struct gpe_node *node, const u8 *inl, u32 len, u64 *index);

#endif /* GPE_DIRECTORY_LOG_H */
