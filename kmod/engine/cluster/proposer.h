/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The leader's side of a ballot. May use all layers below. Instance: the epoch
 * that a ballot is to close, or 0 for a formation, which begins a new chain of
 * epochs. Participant: a node that the leader asks (struct gpe_voter).
 */
#ifndef GPE_CLUSTER_PROPOSER_H
#define GPE_CLUSTER_PROPOSER_H

#include "gpe.h"
#include "cluster/paxos.h"

/*
 * Begins to lead a ballot for instance @closing. If this node cannot promise
 * itself, it tries again after a random time.
 */
void gpe_proposer_start(struct gpe_node *node, u64 closing);
/*
 * Repeats what was not answered, and gives up or starts a new ballot when there
 * is no progress.
 */
void gpe_proposer_tick(struct gpe_node *node);
/* The participant behind @path in the ballot led here, or NULL. */
struct gpe_voter *gpe_proposer_find_voter(struct gpe_node *node, u8 path);
/* Does this node lead that ballot, and is it in @phase? */
bool gpe_proposer_in_phase(const struct gpe_node *node, u64 closing,
			   const struct gpe_ballot *ballot,
			   enum gpe_phase phase);
/* A promise is complete. @path: from where, GPE_NO_PATH: from this node. */
void gpe_proposer_rx_promise(struct gpe_node *node, u8 path,
			     struct gpe_blob *blob);
/*
 * A participant has refused @ballot: it has promised one with the higher number
 * @nr.
 */
void gpe_proposer_rx_nack(struct gpe_node *node, u64 closing,
			  const struct gpe_ballot *ballot, u64 nr);
/* READY: a participant has all that the proposal needs, or tells its progress. */
void gpe_proposer_rx_ready(struct gpe_node *node, u8 path,
			   const struct gpe_pkt_ballot *v);
/* ACCEPTED: the vote of a participant. */
void gpe_proposer_rx_accepted(struct gpe_node *node, u8 path,
			      const struct gpe_pkt_ballot *v);

#endif /* GPE_CLUSTER_PROPOSER_H */
