/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Requests: local members ask rank 0 to join groups and to leave them.
 * Layer directory: may use group and all layers below it.
 */
#ifndef GPE_DIRECTORY_REQUEST_H
#define GPE_DIRECTORY_REQUEST_H

#include "gpe.h"
#include "base/node.h"

/* Takes the refusals that have come for local members. */
void gpe_dir_process_rejects(struct gpe_node *node);
/* Events of members and clients; gpe_dir_pump() sends the requests. */
void gpe_dir_join(struct gpe_node *node, struct gpe_ev_join *ev);
void gpe_dir_leave(struct gpe_node *node, struct gpe_ev_leave *ev);
void gpe_dir_xfer_result(struct gpe_node *node, const struct gpe_ev_xfer *ev);
/* The log has a roll call: gpe_dir_pump() answers it. */
void gpe_rollcall_rx(struct gpe_node *node);
/* Is there anything to do for gpe_dir_pump()? */
static inline bool gpe_dir_pending(const struct gpe_node *node)
{
	return node->dir.deferred_due || node->dir.xfer_reqs_due ||
	       node->dir.large_batch_ns || node->dir.rollcall.due ||
	       !list_empty(&node->ctx.rejected) ||
	       !list_empty(&node->ctx.reqs) ||
	       !list_empty(&node->dir.rejects) ||
	       !list_empty(&node->ctx.locals.work) ||
	       !list_empty(&node->ctx.batches) ||
	       !list_empty(&node->ctx.large_batches);
}

/* Sends requests of local members; rank 0 makes changes out of them. */
void gpe_dir_pump(struct gpe_node *node);
void gpe_dir_timer(struct gpe_node *node);
/* Something found no memory or room: gpe_dir_pump() tries again later. */
void gpe_dir_retry(struct gpe_node *node);

#endif /* GPE_DIRECTORY_REQUEST_H */
