/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Directory and groups go from one epoch into the next: gpe_epoch_close() or
 * gpe_epoch_drop(), then gpe_epoch_open().
 * Layer directory: may use group and all layers below it.
 */
#ifndef GPE_DIRECTORY_EPOCH_CHANGE_H
#define GPE_DIRECTORY_EPOCH_CHANGE_H

#include "gpe.h"
#include "base/set.h"

struct gpe_cut;
struct gpe_value;

/*
 * For an old node: all items up to the cut enter the stages, changes in the cut
 * are applied, and the streams are freed. Takes the cut out of @val. Returns 0,
 * or -ENOMEM: the node cannot follow into the next epoch.
 */
int gpe_epoch_close(struct gpe_node *node, struct gpe_value *val);
/*
 * For a node that has left its chain, or had none: frees all groups, messages
 * and streams. Local members are going to ask to join again. A newcomer then
 * loads the directory, see gpe_snapshot_load().
 */
void gpe_epoch_drop(struct gpe_node *node);
/*
 * Begins to open the epoch node->run.ep; gpe_epoch_pump() does the work. Members of
 * nodes that are not in the epoch leave, for the reason GPE_REASON_NODE_LEFT if
 * @bye has their rank in the closed epoch, and GPE_REASON_NODE_DOWN otherwise.
 * @resume: local members were told that they are suspended. Returns 0 or
 * -ENOMEM.
 */
int gpe_epoch_open(struct gpe_node *node, struct gpe_set bye, bool resume);
/* Opens the next groups, if an epoch is being opened. False: no memory. */
bool gpe_epoch_pump(struct gpe_node *node);

#endif /* GPE_DIRECTORY_EPOCH_CHANGE_H */
