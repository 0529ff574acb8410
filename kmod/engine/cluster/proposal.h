/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Construction of a proposal: the next view's nodes, their ranks, the cut. */
#ifndef GPE_CLUSTER_PROPOSAL_H
#define GPE_CLUSTER_PROPOSAL_H

#include "gpe.h"

/*
 * Build the value for this node's ballot. Return 0, -ENOMEM, -E2BIG, or -EAGAIN
 * if the nodes that have promised contain no quorate clique.
 */
int gpe_proposal_build(struct gpe_node *node);

#endif /* GPE_CLUSTER_PROPOSAL_H */
