/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The side of the nodes that promise, get ready and vote in a ballot. May use
 * all layers below. A wedged node has promised, and sends nothing into the
 * epoch that is to be closed.
 */
#ifndef GPE_CLUSTER_ACCEPTOR_H
#define GPE_CLUSTER_ACCEPTOR_H

#include "gpe.h"

struct gpe_acceptor;
struct gpe_ballot;
struct gpe_blob;
struct gpe_pkt;

/*
 * Promises @ballot, and wedges the node. False: refused, since a higher one was
 * promised or groups are still being opened; or no memory.
 */
bool gpe_acceptor_promise(struct gpe_node *node, u64 closing,
			  const struct gpe_ballot *ballot);
/* PREPARE: answers with a promise, a refusal, or the decision if there is one. */
void gpe_acceptor_rx_prepare(struct gpe_node *node, struct gpe_pkt *pkt);
/* Was a higher ballot promised? */
bool gpe_acceptor_preempted(const struct gpe_acceptor *acc,
			    const struct gpe_ballot *ballot);
/* Can this node use a proposal of this ballot? */
bool gpe_acceptor_can_use(const struct gpe_node *node, u64 closing,
			  const struct gpe_ballot *ballot);
/*
 * A proposal is complete. Takes it up, and begins to fetch what this node lacks
 * for it. @path leads to the leader; GPE_NO_PATH: it is this node. False: the
 * proposal does not fit, or no memory.
 */
bool gpe_acceptor_rx_proposal(struct gpe_node *node, u8 path, u64 closing,
			      const struct gpe_ballot *ballot,
			      struct gpe_blob *blob);
/* Votes for the value in @blob. False: refused. */
bool gpe_acceptor_accept(struct gpe_node *node, u64 closing,
			 const struct gpe_ballot *ballot,
			 struct gpe_blob *blob);
/*
 * Has this node got all that the proposal needs? Then it tells the leader that
 * it is ready.
 */
void gpe_acceptor_check_ready(struct gpe_node *node);
/* The directory has arrived; this node is a newcomer. */
void gpe_acceptor_rx_snapshot(struct gpe_node *node, struct gpe_blob *blob);
/*
 * A number that changes as long as this node receives what it lacks: parts of
 * the directory at a newcomer, else items of the streams that have a cut.
 */
u64 gpe_acceptor_progress(const struct gpe_node *node);
/*
 * Has this node waited in vain for items of the cut, for longer than several
 * ballots take?
 */
bool gpe_acceptor_starved(struct gpe_node *node);

#endif /* GPE_CLUSTER_ACCEPTOR_H */
