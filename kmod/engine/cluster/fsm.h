/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Node state machine: joining, installing node views, suspension, rejoining. */
#ifndef GPE_CLUSTER_FSM_H
#define GPE_CLUSTER_FSM_H

#include "gpe.h"
#include "base/node.h"

struct gpe_ballot;
struct gpe_blob;

/* Learn the node view decided to follow epoch @closing, and install it. */
void gpe_cluster_decided(struct gpe_node *node, u64 closing,
			 const struct gpe_ballot *ballot,
			 struct gpe_blob *blob);
/* Return true if this node awaits the outcome of Paxos instance @closing. */
bool gpe_cluster_needs_decision(const struct gpe_node *node, u64 closing);
/*
 * Abandon the node view and join again as a new incarnation. Local members are
 * suspended until the node is in a view again.
 */
void gpe_cluster_rejoin(struct gpe_node *node, enum gpe_node_reason reason);
/*
 * Rejoin, because the node at @path is in a later epoch without this node and
 * no longer has the Paxos decision that ended our epoch, @closing.
 */
void gpe_cluster_rx_gone(struct gpe_node *node, u16 path, u64 closing);
/* Suspend sending and delivery until the node has a quorum again. */
void gpe_cluster_suspend(struct gpe_node *node, enum gpe_node_reason reason);
/* On the proposer: send the decided view to the nodes that still lack it. */
void gpe_cluster_send_install(struct gpe_node *node);
/* Start the new node with @cfg. Return 0 or -ENOMEM. */
int gpe_cluster_init(struct gpe_node *node, const struct gpe_cfg *cfg);
void gpe_cluster_destroy(struct gpe_node *node);
/* Run the retransmissions and timeouts of the membership protocol. */
void gpe_cluster_timer(struct gpe_node *node);
/*
 * Process the events that the failure detector and the streams have left in
 * ctx.pending, ctx.stalled and node->path_changed. Must run in the same step,
 * while node->pkt is still valid.
 */
void gpe_cluster_handle_pending(struct gpe_node *node);

static inline void gpe_cluster_poll(struct gpe_node *node)
{
	if (node->ctx.pending)
		gpe_cluster_handle_pending(node);
}

/* The slow path of gpe_cluster_check_lease(). */
void gpe_cluster_lease_changed(struct gpe_node *node);

/* Suspend the members if the lease has ended; resume them if it is back. */
static inline void gpe_cluster_check_lease(struct gpe_node *node)
{
	if (node->ctx.suspended == gpe_has_lease(&node->ctx))
		gpe_cluster_lease_changed(node);
}

/* Apply settings; rejoin on a new id or cluster name. Return 0 or -EINVAL. */
int gpe_cluster_config(struct gpe_node *node, struct gpe_ev_config *ev);
/* Return true if @cfg gives a volatile node a new identity, which is like a restart. */
bool gpe_cluster_forgets_record(const struct gpe_node *node,
				const struct gpe_cfg *cfg);
/* Execute an operation on the record. Return as struct gpe_ev_record describes. */
int gpe_cluster_record(struct gpe_node *node, const struct gpe_ev_record *ev);
/* Return true if bearers, peers or @cfg rule out that the node is standalone. */
bool gpe_cluster_configured(const struct gpe_node *node,
			    const struct gpe_cfg *cfg);
/* Start joining once the node has a UDP address; without any, leave the view. */
void gpe_cluster_bearers(struct gpe_node *node, struct gpe_ev_bearers *ev);
/* Send GOODBYE to all peers and stop the node permanently. */
void gpe_cluster_goodbye(struct gpe_node *node);
/*
 * Leave the view of a blank standalone node that has got a peer. @before is
 * the previous value of node->n_configured.
 */
void gpe_cluster_peers_changed(struct gpe_node *node, u32 before);

#endif /* GPE_CLUSTER_FSM_H */
