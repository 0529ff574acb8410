/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Drafts: changes of a group that rank 0 collects before it writes them into
 * the log.
 * Layer directory: may use group and all layers below it.
 */
#ifndef GPE_DIRECTORY_BATCH_H
#define GPE_DIRECTORY_BATCH_H

#include "gpe.h"

struct gpe_group;
struct gpe_log_entry;
struct gpe_port_range;
struct gpe_request;

/*
 * Members, and clients, that @grp will have when those who come in its drafts are
 * written.
 */
u32 gpe_batch_n_members(const struct gpe_group *grp);
u32 gpe_batch_n_clients(const struct gpe_group *grp);
/* Writes a change. False: no room, or the last one is not applied yet. */
bool gpe_log_write(struct gpe_node *node, struct gpe_log_entry *log);
/*
 * Writes the change that makes the group @req->name with its first member,
 * @run. False: it cannot be written now.
 */
bool gpe_log_create_group(struct gpe_node *node, const struct gpe_request *req,
			  const struct gpe_port_range *run);
/*
 * Adds one member or client, @run, to a draft of @grp. @ident: the process of one
 * that comes, as bytes. False: there is no room now.
 */
bool gpe_batch_add(struct gpe_node *node, struct gpe_group *grp, u8 op,
		   const struct gpe_port_range *run, const u8 *ident);
/* Writes the drafts of @grp now, whatever its turn. False: some are left. */
bool gpe_batch_write(struct gpe_node *node, struct gpe_group *grp);
/* The epoch is over: frees all drafts. */
void gpe_batches_drop(struct gpe_node *node);
/* Writes the drafts whose turn it is. */
void gpe_batches_pump(struct gpe_node *node);

#endif /* GPE_DIRECTORY_BATCH_H */
