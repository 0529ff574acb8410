/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Leader election: decide when a ballot is needed and which node proposes. */
#ifndef GPE_CLUSTER_ELECTION_H
#define GPE_CLUSTER_ELECTION_H

#include "gpe.h"

/* Timers that decide when this node starts a ballot. 0 means not set. */
struct gpe_election {
	u64 backoff_until; /* no ballot before this: the last one failed */
	u64 backoff_ns; /* base of the next backoff */
	u64 defer_until; /* no ballot before this: not our turn */
	u64 form_after; /* form no new cluster before this */
	u64 formable_ns; /* since when a formation has had enough votes */
	u64 refused_until; /* duplicate id: form no cluster until then */
	u64 quorum_lost_ns; /* since when this node has had no quorum */
	u64 outage_ns; /* when it last had none; 0: not in this epoch */
	u64 asymmetric_ns; /* since when the view has not been a clique */
	u64 last_join_ns; /* last admission of newcomers */
};

/* Return true if a node with a two-way link reports a view that has a quorum. */
bool gpe_primary_reachable(const struct gpe_node *node);
/* Propose a new cluster if none is reachable and it is this node's turn. */
void gpe_election_check_formation(struct gpe_node *node);
/*
 * Start a ballot if the epoch needs a successor and it is our turn. Suspend the
 * node after a prolonged loss of quorum. Call only if networking is configured.
 */
void gpe_election_check_epoch(struct gpe_node *node);
/* Return a random duration below @below ns, in whole microseconds. */
u64 gpe_random_ns(struct gpe_node *node, u64 below);

#endif /* GPE_CLUSTER_ELECTION_H */
