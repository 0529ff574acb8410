/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Bootstrap of a group's state: absent donors, the barrier, and the choice. */
#ifndef GPE_DIRECTORY_BOOTSTRAP_H
#define GPE_DIRECTORY_BOOTSTRAP_H

#include "gpe.h"

struct gpe_group;
struct gpe_log_entry;
struct gpe_xfer_req;

/* A collision makes another group wait. The key is public, but finding one is hard. */
u64 gpe_name_hash(const char *name);
/* Record the donors of @grp whose nodes are not in the epoch being opened. */
void gpe_absent_add(struct gpe_node *node, const struct gpe_group *grp);
/* Return a node that may have a donor of @grp, GPE_ANY_NODE, or 0 if none. */
u32 gpe_absent_find(const struct gpe_node *node, const struct gpe_group *grp);
/* Forget all absent donors. */
void gpe_absent_clear(struct gpe_node *node);
/* Start the barrier of the epoch just opened, if any donor may be absent. */
void gpe_barrier_start(struct gpe_node *node);
/* Handle GPE_EV_FORGET. Return 0 or -ENOLINK. */
int gpe_barrier_forget(struct gpe_node *node);
/* Send this node's report, or its request to forget, when possible. */
void gpe_barrier_output(struct gpe_node *node);
/* Coordinator: handle that request from node @rank. Return false to retry later. */
bool gpe_barrier_request(struct gpe_node *node, u32 rank, bool forget);
/* Apply the barrier's log entry; @result is a GPE_BARRIER_* value. */
void gpe_barrier_apply(struct gpe_node *node, u64 result);
/*
 * Choose the donor from which @grp bootstraps; all its donors must have a
 * request queued. Fill in the new timeline in @entry, and the GPE_BOOTSTRAP_*
 * flags in *@flags. Return the donor's request, or NULL if the group must wait.
 */
const struct gpe_xfer_req *gpe_bootstrap_choose(struct gpe_node *node,
						const struct gpe_group *grp,
						struct gpe_log_entry *entry,
						u8 *flags);

#endif /* GPE_DIRECTORY_BOOTSTRAP_H */
