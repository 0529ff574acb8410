/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Epoch changes of the directory and its groups: gpe_epoch_close() or
 * gpe_epoch_drop(), then gpe_epoch_open().
 */
#ifndef GPE_DIRECTORY_EPOCH_CHANGE_H
#define GPE_DIRECTORY_EPOCH_CHANGE_H

#include "base/set.h"

struct gpe_value;

/*
 * Close the epoch on a survivor: dispatch all items up to the cut, apply the
 * log entries among them, and free the streams. Takes ownership of @val->cut.
 * Return 0, or -ENOMEM if the node cannot enter the next epoch.
 */
int gpe_epoch_close(struct gpe_node *node, struct gpe_value *val);
/*
 * Free all groups, messages and streams of a node that is not a survivor. Its
 * local members will rejoin; a joining node then calls gpe_snapshot_load().
 */
void gpe_epoch_drop(struct gpe_node *node);
/*
 * Start opening the epoch node->ctx.ep; gpe_epoch_output() continues. Members of
 * departed nodes leave with GPE_REASON_NODE_LEFT if their rank in the closed
 * epoch is in @bye, otherwise with GPE_REASON_NODE_DOWN. Return 0 or -ENOMEM.
 */
int gpe_epoch_open(struct gpe_node *node, struct gpe_set bye);
/*
 * If an epoch is being opened, move the next GPE_OPEN_SLICE groups, and then local
 * members, into it. Return false if out of memory; the node must then leave it.
 */
bool gpe_epoch_output(struct gpe_node *node);

#endif /* GPE_DIRECTORY_EPOCH_CHANGE_H */
