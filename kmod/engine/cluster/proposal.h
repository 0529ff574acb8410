/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The proposal of a leader: the nodes of the next view, their order, and the cut.
 * May use all layers below. Cut: which items belong to the epoch that is
 * closed.
 */
#ifndef GPE_CLUSTER_PROPOSAL_H
#define GPE_CLUSTER_PROPOSAL_H

#include "gpe.h"

/*
 * Makes the value for the ballot led by this node. 0; -EAGAIN: those that have
 * promised are no quorum; -ENOMEM; -E2BIG.
 */
int gpe_proposal_build(struct gpe_node *node);

#endif /* GPE_CLUSTER_PROPOSAL_H */
