/* SPDX-License-Identifier: GPL-2.0 */
/* Checks of the local node: its state and its bearers. */
#ifndef GSOCKCTL_DIAGNOSE_NODE_H
#define GSOCKCTL_DIAGNOSE_NODE_H

#include "diagnose/diagnose.h"

/* Report why this node is in no view, or why its groups are suspended. */
void check_node(struct report *r);
void check_bearer(struct report *r, const struct gsock_rec *bearer);
/* Report the names that have no address, and the late bearers. */
void check_incomplete(struct report *r);
void check_no_bearer(struct report *r);
/* Report more nodes than a view can have. */
void check_size(struct report *r);
/* Note timing settings that keep a large view from limiting heartbeats to neighbors. */
void check_heartbeats(struct report *r);
void check_alone(struct report *r);
/* Note that this node waits for a view, or clear @r->joining if it cannot get one. */
void check_joining(struct report *r);

#endif /* GSOCKCTL_DIAGNOSE_NODE_H */
