/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Leader election: decide when a ballot is needed and which node proposes. */
#ifndef GPE_CLUSTER_ELECTION_H
#define GPE_CLUSTER_ELECTION_H

#include "gpe.h"

/* Start a formation if one is needed and it is our turn. Needs a bearer. */
void gpe_election_check_formation(struct gpe_node *node);
/*
 * Start a ballot if the epoch needs a successor and it is our turn. Suspend the
 * node after a prolonged loss of quorum. Needs a bearer.
 */
void gpe_election_check_epoch(struct gpe_node *node);
/* Return a random duration below @below ns, in whole microseconds. */
u64 gpe_random_ns(struct gpe_node *node, u64 below);

#endif /* GPE_CLUSTER_ELECTION_H */
