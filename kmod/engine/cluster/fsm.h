/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The state of this node, and how it enters and leaves node views. May use all
 * layers below. Fresh: in no view, and looking for one. Suspended: no quorum is
 * heard, so nothing moves. Cluster of one: the view of a node without a bearer.
 */
#ifndef GPE_CLUSTER_FSM_H
#define GPE_CLUSTER_FSM_H

#include "gpe.h"
#include "base/node.h"

struct gpe_ballot;
struct gpe_blob;
struct gpe_pkt;
struct gpe_timer;

/*
 * @blob has the value that was decided for instance @closing. Remembers it, and
 * enters its view, if this node can use it.
 */
void gpe_cluster_decided(struct gpe_node *node, u64 closing,
		      const struct gpe_ballot *ballot, struct gpe_blob *blob);
/*
 * Can this node use the decision of instance @closing? Yes if it closes the
 * node's epoch, or if the node is looking for a view.
 */
bool gpe_cluster_needs_decision(const struct gpe_node *node, u64 closing);
/*
 * Leaves the node view, or the search for one, for good, and takes a new
 * incarnation. Members are told that they are suspended; they return when the
 * node is in a view again. @why: text for people.
 */
void gpe_cluster_rejoin(struct gpe_node *node, const char *why);
/*
 * The node at @path is in a later epoch, and knows neither this node nor what
 * was decided for its epoch @closing. Then the cluster has gone on without this
 * node, which starts afresh.
 */
void gpe_cluster_rx_gone(struct gpe_node *node, u8 path, u64 closing);
/* Nothing moves until there is a quorum again. @why: text for people. */
void gpe_cluster_suspend(struct gpe_node *node, const char *why);
/*
 * Called by the node that has led the ballot: tells the decision to the nodes
 * of the view that may not know it yet.
 */
void gpe_cluster_send_install(struct gpe_node *node);
/*
 * Allocates the state of the consensus, and forms a cluster of one. 0 or
 * -ENOMEM.
 */
int gpe_cluster_init(struct gpe_node *node);
void gpe_cluster_destroy(struct gpe_node *node);
/* Repeats packets, and does what had to wait for time to pass. */
void gpe_cluster_timer(struct gpe_node *node, struct gpe_timer *tm);
/*
 * Called when other nodes came, went, are suspected, or hear each other
 * differently. Starts a ballot if that is due.
 */
void gpe_cluster_check_election(struct gpe_node *node);
/*
 * Takes in what the detector and the streams have noted in node->run.heard,
 * node->run.still and node->turned. Has to be called in the same step, while the
 * packet that they speak about is there.
 */
void gpe_cluster_handle_pending(struct gpe_node *node);

static inline void gpe_cluster_poll(struct gpe_node *node)
{
	if (node->ctx.pending || !gpe_set_empty(node->ctx.stalled) ||
	    !gpe_set_empty(node->path_changed))
		gpe_cluster_handle_pending(node);
}

/*
 * The settings have changed. With another id or cluster name the node starts
 * afresh. 0 or -EINVAL.
 */
int gpe_cluster_config(struct gpe_node *node, struct gpe_ev_config *ev);
/*
 * Bearers came or went. The first one ends the cluster of one; when the last
 * one goes, there is a cluster of one again.
 */
void gpe_cluster_bearers(struct gpe_node *node, struct gpe_ev_bearers *ev);
/* Says GOODBYE to the others, and stops the node for good. */
void gpe_cluster_goodbye(struct gpe_node *node);
/* A packet of a later epoch than ours: asks its sender what was decided. */
void gpe_cluster_catch_up(struct gpe_node *node, const struct gpe_pkt *pkt);
/*
 * A stream of the closing epoch has come up to its cut. This node may be ready
 * now.
 */
void gpe_cluster_cut_reached(struct gpe_node *node);
/* Starts afresh, since there is no memory to go on in the view. */
void gpe_cluster_nomem(struct gpe_node *node);
/*
 * Peers came or went; @before is node->n_told from before that. With its first
 * peer, a node that is alone looks for a cluster.
 */
void gpe_cluster_peers_changed(struct gpe_node *node, u32 before);
/*
 * A heartbeat has come. If its sender is behind, tells it what was decided; if
 * this node is behind, asks for that. Also notes foreign chains.
 */
void gpe_cluster_rx_hb(struct gpe_node *node, const struct gpe_pkt *pkt);
/* Another node uses our id: no formation for a while. */
void gpe_cluster_id_refused(struct gpe_node *node);
/*
 * Number of the epoch before the current one. 0: the current one was formed, or
 * there is none.
 */
u64 gpe_cluster_prev_epoch(const struct gpe_node *node);
/*
 * Has this node voted for what is to follow its epoch? Then that may have been
 * decided, and the epoch may be over.
 */
bool gpe_cluster_has_accepted(const struct gpe_node *node);

#endif /* GPE_CLUSTER_FSM_H */
