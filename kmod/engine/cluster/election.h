/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Decides when a ballot is due, and whether this node leads it. May use all
 * layers below. Formation: a ballot that begins a new chain of epochs. Regular:
 * one that closes an epoch.
 */
#ifndef GPE_CLUSTER_ELECTION_H
#define GPE_CLUSTER_ELECTION_H

#include "gpe.h"

/*
 * Starts a formation, if one is needed and it is up to this node. Needs a
 * bearer.
 */
void gpe_election_check_formation(struct gpe_node *node);
/*
 * Starts a ballot if the current epoch needs a successor and it is up to this
 * node. Suspends the node if no quorum is heard for too long. Needs a bearer.
 */
void gpe_election_check_epoch(struct gpe_node *node);
/* A random time below @below, in whole microseconds. */
u64 gpe_random_ns(struct gpe_node *node, u64 below);

#endif /* GPE_CLUSTER_ELECTION_H */
