/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Batching: the coordinator collects a group's joins and leaves into few log entries. */
#ifndef GPE_DIRECTORY_BATCH_H
#define GPE_DIRECTORY_BATCH_H

#include "gpe.h"

struct gpe_group;
struct gpe_log_entry;
struct gpe_port_range;
struct gpe_request;

/* Return true if @grp, with its batched joins, has no slot left for join type @op. */
bool gpe_group_full(const struct gpe_group *grp, u8 op, enum gpe_share share);
/*
 * Return true if the coordinator must decide nothing now: the step's work budget is
 * used up, or an entry that is written but not applied could change the outcome.
 */
bool gpe_log_busy(struct gpe_node *node);
/* Append @entry to the directory log and apply it. Return false to retry later. */
bool gpe_log_write(struct gpe_node *node, struct gpe_log_entry *entry);
/* Log the creation of group @req->name with first member @range, as gpe_log_write(). */
bool gpe_log_create_group(struct gpe_node *node, const struct gpe_request *req,
			  const struct gpe_port_range *range);
/*
 * Add the member or client @range to the batch for @op. @ident is the encoded
 * identity of a joining process. Return false if the caller must retry later.
 */
bool gpe_batch_add(struct gpe_node *node, struct gpe_group *grp, u8 op,
		   const struct gpe_port_range *range, const u8 *ident);
/* Write the batches of @grp now, ignoring the rate limit. Return false if some remain. */
bool gpe_batch_write(struct gpe_node *node, struct gpe_group *grp);
/* Free all batches at the end of an epoch. */
void gpe_batches_drop(struct gpe_node *node);
/* Write the batches that the rate limit for large groups allows. */
void gpe_batches_output(struct gpe_node *node);

#endif /* GPE_DIRECTORY_BATCH_H */
