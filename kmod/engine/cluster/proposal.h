/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Construction of a proposal: the next view's nodes, their ranks, the cut. */
#ifndef GPE_CLUSTER_PROPOSAL_H
#define GPE_CLUSTER_PROPOSAL_H

#include "gpe.h"

struct gpe_voter;

/*
 * Build the value for this node's ballot. Return 0, -ENOMEM, or -EAGAIN
 * if the nodes that have promised contain no quorate clique.
 */
int gpe_proposal_build(struct gpe_node *node);
/* Merge the promise of @voter into gpe_proposer.cut. Return 0 or -ENOMEM. */
int gpe_proposal_merge(struct gpe_node *node, const struct gpe_voter *voter);

#endif /* GPE_CLUSTER_PROPOSAL_H */
