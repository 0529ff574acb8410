/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * State of the Paxos consensus on node views. An instance is named by the epoch
 * that it closes (@closing). Instance 0, a formation, starts a new primary
 * component. The next view consists of survivors of the closing epoch and of
 * newcomers.
 */
#ifndef GPE_CLUSTER_PAXOS_H
#define GPE_CLUSTER_PAXOS_H

#include "base/ctx.h"
#include "base/node.h"
#include "wire/packet.h"
#include "wire/value.h"
#include "detect/timeout.h"
#include "cluster/acceptor.h"
#include "cluster/clique.h"
#include "cluster/election.h"
#include "cluster/paxos_msg.h"
#include "cluster/proposer.h"

/* A reference-counted buffer: an encoded value, promise or snapshot. */
struct gpe_blob {
	u32 refs;
	u32 len;
	u8 data[];
};

/* Number of decisions that are cached for nodes that lag behind. */
#define GPE_DECISIONS 4

/* The value decided for a Paxos instance. */
struct gpe_decision {
	u64 closing; /* Paxos instance: the epoch it ends */
	u64 epoch; /* the epoch that the value opens */
	struct gpe_ballot ballot; /* the deciding ballot */
	struct gpe_blob *blob; /* the value; NULL: unused entry */
};

/* A node is an acceptor in up to two Paxos instances at a time. */
enum gpe_acceptor_slot {
	GPE_ACC_FORMATION, /* instance 0, which forms a new cluster */
	GPE_ACC_EPOCH, /* the instance that closes the current epoch */
	GPE_ACC_N,
};

/**
 * struct gpe_cluster - state of the node membership protocol
 * @timer: runs gpe_cluster_timer()
 * @acc: acceptor state, by enum gpe_acceptor_slot
 * @prop: the proposed node view that this node takes part in
 * @proposer: the ballot that this node runs, if any
 * @elect: timers that decide when this node starts a ballot
 * @decision: ring of recently decided node views
 * @next_decision: number of insertions into @decision
 * @elect_after: changes are not evaluated before this time
 * @contact_ns: last sign of progress from the proposer that this node follows
 * @conflict_ns: when this node learned of a new cluster that includes it but
 *	conflicts with its vote, or 0; see gpe_formation_refuse()
 * @flush_failed: ranks that did not become READY in time, or were slow cut holders
 * @starved_ns: since when the local flush has made no progress, or 0
 * @starved_progress: gpe_acceptor_progress() at that time
 * @starved_cuts: number of cuts proposed since that time
 * @max_ballot_nr: highest ballot number seen
 * @install_pending: at the proposer: ranks not yet seen in the new epoch
 * @due: paths with queued packets
 * @any_due: @due may have a path
 * @val: scratch space for a decoded Paxos value
 * @clique: scratch space of gpe_clique_select()
 * @peer: queued packets and blob reassembly of each path; part of gpe_node.path
 */
struct gpe_cluster {
	struct gpe_timer timer;
	struct gpe_acceptor acc[GPE_ACC_N];
	struct gpe_proposal prop;
	struct gpe_proposer proposer;
	struct gpe_election elect;
	struct gpe_decision decision[GPE_DECISIONS];
	u32 next_decision;
	u64 elect_after;
	u64 contact_ns;
	u64 conflict_ns;
	struct gpe_set flush_failed;
	u64 starved_ns;
	u64 starved_progress;
	u32 starved_cuts;
	u64 max_ballot_nr;
	struct gpe_set install_pending;
	struct gpe_paths due;
	bool any_due;
	struct gpe_value val;
	struct gpe_clique clique;
	struct gpe_paxos_peer *peer;
};

/* Return this node's acceptor state for Paxos instance @closing. */
static inline struct gpe_acceptor *gpe_acceptor(const struct gpe_node *node,
						u64 closing)
{
	return &node->cluster->acc[closing ? GPE_ACC_EPOCH : GPE_ACC_FORMATION];
}

/* Queue the packets in @what, a mask of enum gpe_due, for @path. */
static inline void gpe_paxos_queue(struct gpe_node *node, u16 path, u32 what)
{
	if (path >= GPE_PATHS_MAX)
		return;

	GPE_ASSERT(path < node->paths_end);
	node->cluster->peer[path].due |= what;
	__set_bit(path, node->cluster->due.map);
	node->cluster->any_due = true;
}

/* Queue a packet again, unless it was sent within the last RTO. */
static inline void gpe_paxos_retransmit(struct gpe_node *node, u16 path,
					u32 what)
{
	u64 sent_ns;

	if (path >= GPE_PATHS_MAX)
		return;

	GPE_ASSERT(path < node->paths_end);
	GPE_ASSERT(hweight64((u64)what) == 1);
	sent_ns = node->cluster->peer[path].sent_ns[__ffs64(what)];
	if (node->ctx.now - sent_ns >= gpe_path_rto(node, path))
		gpe_paxos_queue(node, path, what);
}

/* Allocate a blob. Return NULL if @len is 0 or too large, or without memory. */
struct gpe_blob *gpe_blob_new(u32 len);
/* Take a reference to @blob, which may be NULL, and return it. */
struct gpe_blob *gpe_blob_get(struct gpe_blob *blob);
/* Drop a reference to @blob, which may be NULL. */
void gpe_blob_put(struct gpe_blob *blob);
/* Replace *@to by a new reference to @blob. Either may be NULL. */
void gpe_blob_set(struct gpe_blob **to, struct gpe_blob *blob);
/* Return true if both blobs exist and have equal contents. */
bool gpe_blob_equal(const struct gpe_blob *a, const struct gpe_blob *b);
/* Abort this node's ballot. The promises of the acceptors remain in force. */
void gpe_proposer_abort(struct gpe_node *node);
/* Forget which promises were merged, and the result. */
void gpe_proposer_drop_cut(struct gpe_proposer *proposer);
void gpe_proposal_drop(struct gpe_node *node);
/* Drop the accepted value and cached PROMISE, but keep the promised ballot. */
void gpe_acceptor_clear(struct gpe_acceptor *acc);
/* Abort the ballot, and delay the next by a randomized exponential backoff. */
void gpe_proposer_back_off(struct gpe_node *node);
/* Return the cached decision of instance @closing, or NULL. */
struct gpe_decision *gpe_decision(const struct gpe_node *node, u64 closing);
/*
 * Return the first epoch number of a new component: above the wall clock and all
 * known epochs, by a random offset, since two nodes may read equal clocks. It leaves
 * a gap for the successors of a known epoch that this node has missed.
 */
u64 gpe_first_epoch(struct gpe_node *node);
/* Run gpe_cluster_timer() soon: by default, within GPE_CTL_RTX_NS. */
void gpe_paxos_arm_timer(struct gpe_node *node);
/* Return the decision that opened the current epoch, or NULL. */
const struct gpe_decision *gpe_decision_current(const struct gpe_node *node);
/* Cache a decision, evicting the oldest one. */
void gpe_decision_store(struct gpe_node *node, u64 closing, u64 epoch,
			const struct gpe_ballot *ballot, struct gpe_blob *blob);
/* Queue the decision of instance @closing for @path; false if it is not cached. */
bool gpe_decision_send(struct gpe_node *node, u16 path, u64 closing);

#endif /* GPE_CLUSTER_PAXOS_H */
