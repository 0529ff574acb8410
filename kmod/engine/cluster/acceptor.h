/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Paxos acceptor: promise a ballot, flush up to the cut, accept a value. */
#ifndef GPE_CLUSTER_ACCEPTOR_H
#define GPE_CLUSTER_ACCEPTOR_H

#include "wire/packet.h"

struct gpe_blob;

/* What this node has promised and accepted in one Paxos instance. */
struct gpe_acceptor {
	u64 closing; /* Paxos instance: the epoch it ends */
	struct gpe_ballot promised; /* lower ballots are rejected */
	struct gpe_ballot accepted; /* ballot of @value; id 0 if none */
	struct gpe_blob *value;
	struct gpe_blob *report; /* cached PROMISE body, or NULL */
	bool lapsed; /* formation: the node has served a lineage since its promise */
};

/* The proposal that this node takes part in, and the state of its flush. */
struct gpe_proposal {
	u64 closing;
	u64 needs_limit; /* epoch limit that a vote requires, or 0 */
	struct gpe_ballot ballot;
	struct gpe_blob *blob; /* the value; NULL if there is none */
	struct gpe_blob *snapshot; /* newcomer: directory as of the cut */
	u16 path; /* to the proposer, or GPE_NO_PATH */
	bool newcomer; /* this node is being admitted */
	bool included; /* this node is in the proposed view */
	bool cut_set; /* fetching items up to the cut */
	bool ready; /* the flush is complete at this node */
};

/*
 * Promise @ballot, and stop sending in the current epoch (wedge). Return false
 * if a higher ballot was promised, the epoch is still opening, or memory is
 * short.
 */
bool gpe_acceptor_promise(struct gpe_node *node, u64 closing,
			  const struct gpe_ballot *ballot);
/* Reply to PREPARE with a promise, a NACK, or the decision if it is known. */
void gpe_acceptor_rx_prepare(struct gpe_node *node, struct gpe_pkt *pkt);
/* Return true if a ballot higher than @ballot was promised. */
bool gpe_acceptor_preempted(const struct gpe_acceptor *acc,
			    const struct gpe_ballot *ballot);
/* Return true if this node can take part in a proposal of @ballot. */
bool gpe_acceptor_can_use(const struct gpe_node *node, u64 closing,
			  const struct gpe_ballot *ballot);
/*
 * Take part in the proposal in @blob and start fetching what it requires. @path
 * leads to the proposer (GPE_NO_PATH: this node). Return false if the value is
 * inconsistent with the epoch, or memory is short.
 */
bool gpe_acceptor_rx_proposal(struct gpe_node *node, u16 path, u64 closing,
			      const struct gpe_ballot *ballot,
			      struct gpe_blob *blob);
/*
 * Return true while a vote for the current proposal must wait: for a lease grant
 * to end, or for the host to store the epoch of a formation.
 */
bool gpe_acceptor_must_wait(const struct gpe_node *node);
/* Accept @blob. Return false if a promise forbids it, or if the vote must wait. */
bool gpe_acceptor_accept(struct gpe_node *node, u64 closing,
			 const struct gpe_ballot *ballot,
			 struct gpe_blob *blob);
/* Send READY to the proposer if the flush is complete at this node. */
void gpe_acceptor_check_ready(struct gpe_node *node);
/*
 * Return a counter that changes while the flush progresses: snapshot parts
 * received at a newcomer, stream items received at a survivor.
 */
u64 gpe_acceptor_progress(const struct gpe_node *node);
/* Return true if the flush has made no progress for four timeouts and three cuts. */
bool gpe_acceptor_flush_stalled(struct gpe_node *node);

#endif /* GPE_CLUSTER_ACCEPTOR_H */
