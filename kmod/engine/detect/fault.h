/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Fault reports: classify a suspicion, exclusion or suspension as it happens. */
#ifndef GPE_DETECT_FAULT_H
#define GPE_DETECT_FAULT_H

#include "base/node.h"

/* Report the nodes of the current view that are not in @next. */
void gpe_fault_lost(struct gpe_node *node, const struct gpe_epoch *next);
/* Report that this node is suspended, unless the cause is already known. */
void gpe_fault_suspended(struct gpe_node *node, enum gpe_node_reason reason);
void gpe_fault_resumed(struct gpe_node *node);
/* Report that bootstraps no longer wait for the nodes that are absent now. */
void gpe_fault_forgotten(struct gpe_node *node);
/* Report that a donor cannot rejoin @group until this node has an access rule for it. */
void gpe_fault_no_rule(struct gpe_node *node, const char *group);
/* Report pending suspicions, and emit the queued reports as GPE_ACT_FAULT. */
void gpe_fault_output(struct gpe_node *node);

#endif /* GPE_DETECT_FAULT_H */
