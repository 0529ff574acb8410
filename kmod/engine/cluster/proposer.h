/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Paxos proposer: runs a ballot through PREPARE, FLUSH and ACCEPT. */
#ifndef GPE_CLUSTER_PROPOSER_H
#define GPE_CLUSTER_PROPOSER_H

#include "gpe.h"
#include "cluster/paxos.h"

/* Start a ballot for instance @closing; back off if the local promise fails. */
void gpe_proposer_start(struct gpe_node *node, u64 closing);
/* Retransmit pending requests; abort or restart a ballot that has timed out. */
void gpe_proposer_tick(struct gpe_node *node);
/* Return the participant on @path in this node's ballot, or NULL. */
struct gpe_voter *gpe_proposer_find_voter(struct gpe_node *node, u8 path);
/* Return true if this node is running the given ballot and is in @phase. */
bool gpe_proposer_in_phase(const struct gpe_node *node, u64 closing,
			   const struct gpe_ballot *ballot,
			   enum gpe_phase phase);
/* Handle a reassembled promise from @path (GPE_NO_PATH: from this node). */
void gpe_proposer_rx_promise(struct gpe_node *node, u8 path,
			     struct gpe_blob *blob);
/* Back off: an acceptor has rejected @ballot for the higher number @nr. */
void gpe_proposer_rx_nack(struct gpe_node *node, u64 closing,
			  const struct gpe_ballot *ballot, u64 nr);
/* Handle READY, which reports the progress or completion of a node's flush. */
void gpe_proposer_rx_ready(struct gpe_node *node, u8 path,
			   const struct gpe_pkt_ballot *v);
/* Count an ACCEPTED vote, and decide the value if a quorum is reached. */
void gpe_proposer_rx_accepted(struct gpe_node *node, u8 path,
			      const struct gpe_pkt_ballot *v);

#endif /* GPE_CLUSTER_PROPOSER_H */
