/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The state of the consensus on node views. May use all layers below. Instance:
 * the epoch that a decision closes, or 0 for a formation. Newcomer: in the next
 * view, but not in the closing epoch.
 */
#ifndef GPE_CLUSTER_PAXOS_H
#define GPE_CLUSTER_PAXOS_H

#include "gpe.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "wire/value.h"
#include "detect/timeout.h"

/* Bytes with a reference count: an encoded value, promise or directory. */
struct gpe_blob {
	u32 refs;
	u32 len;
	u8 data[];
};

/* Decisions that are remembered, for nodes that ask late. */
#define GPE_DECISIONS 4

/**
 * struct gpe_decision - what was decided for an instance
 * @closing: the instance
 * @epoch: the epoch that it opened
 * @ballot: in which it was accepted
 * @blob: the value, NULL: this entry is free
 */
struct gpe_decision {
	u64 closing;
	u64 epoch;
	struct gpe_ballot ballot;
	struct gpe_blob *blob;
};

/**
 * struct gpe_acceptor - what this node has promised and accepted in an instance
 * @closing: the instance
 * @promised: lower ballots are refused
 * @accepted: ballot of @value, id 0: none
 * @value: the value that this node voted for
 * @report: body of the promise for @promised, NULL: to be made
 */
struct gpe_acceptor {
	u64 closing;
	struct gpe_ballot promised;
	struct gpe_ballot accepted;
	struct gpe_blob *value;
	struct gpe_blob *report;
};

/**
 * struct gpe_proposal - the proposal that this node takes part in
 * @blob: its value, NULL: there is no proposal
 * @snapshot: at a newcomer: the directory as of the cut
 * @path: to its leader, GPE_NO_PATH: this node leads
 * @newcomer: this node is a newcomer, and needs the directory
 * @included: this node is in the proposed view
 * @cut_set: the streams know the cut, and fetch what is missing
 * @ready: this node has all that it needs
 * @lease_until: no vote before: this node has given its word to a node that is not
 *	in the proposed view, see detect/lease.h
 */
struct gpe_proposal {
	u64 closing;
	struct gpe_ballot ballot;
	struct gpe_blob *blob;
	struct gpe_blob *snapshot;
	u8 path;
	bool newcomer;
	bool included;
	bool cut_set;
	bool ready;
	u64 lease_until;
};

enum gpe_phase {
	GPE_PH_IDLE,
	GPE_PH_PREPARE,		/* promises are collected */
	GPE_PH_FLUSH,		/* nodes of the proposal fetch what they lack */
	GPE_PH_ACCEPT,		/* votes are collected */
};

/**
 * struct gpe_voter - a participant of a ballot, as its leader sees it
 * @epoch: in a formation: the epoch that it comes from
 * @progress: what it last said of its repairs, see gpe_acceptor_progress()
 * @promise: body of its promise
 * @path: GPE_NO_PATH: the leader itself, or not reachable
 * @rank: in the closing epoch; in a formation, in the epoch that it comes from
 * @self: it is the leader
 * @incumbent: it is in the closing epoch; false for newcomers, and in a formation
 * @included: it is in the proposed view
 */
struct gpe_voter {
	u32 id;
	u32 votes;
	u32 expected;
	u64 inc;
	u64 epoch;
	u64 progress;
	struct gpe_blob *promise;
	u8 path;
	u8 rank;
	bool self;
	bool incumbent;
	bool promised;
	bool included;
	bool ready;
	bool accepted;
};

#define GPE_VOTERS_MAX (2 * GPE_NODES_MAX)

/**
 * struct gpe_proposer - the ballot that this node leads
 * @start_ns: when it began
 * @quorum_ns: when a quorum had promised, 0: not yet
 * @progress_ns: when there was the last progress in this phase
 * @value: what is proposed
 * @snapshot: directory for newcomers, as of the cut
 * @adopted: @value was accepted in an earlier ballot, and taken over
 * @expected: formation: more than half of this many votes decide
 * @n: entries of @voter
 */
struct gpe_proposer {
	enum gpe_phase phase;
	u64 closing;
	struct gpe_ballot ballot;
	u64 start_ns;
	u64 quorum_ns;
	u64 progress_ns;
	struct gpe_blob *value;
	struct gpe_blob *snapshot;
	bool adopted;
	u32 expected;
	u32 n;
	struct gpe_voter voter[GPE_VOTERS_MAX];
};

/* Parts of a blob that are asked for at a time. */
#define GPE_BLOB_WINDOW 8

/**
 * struct gpe_reasm - the blob that is coming by a path
 * @kind: enum gpe_blob_kind, 0: none
 * @type: packet that began it: PROPOSE and ACCEPT bring the same blob
 * @received: bit i: part @base + i is here
 * @base: all parts below this are here
 * @requested: parts below this were asked for
 * @progress_ns: when the last part came
 * @start_ns: when it was begun
 */
struct gpe_reasm {
	u8 kind;
	u8 type;
	u8 received;
	u32 base;
	u32 requested;
	u64 closing;
	struct gpe_ballot ballot;
	struct gpe_blob *blob;
	u64 progress_ns;
	u64 start_ns;
};

/* Packets that may be due to a path. */
enum gpe_paxos_queue {
	GPE_DUE_PREPARE = 1,
	GPE_DUE_PROMISE = 2,
	GPE_DUE_NACK = 4,
	GPE_DUE_PROPOSE = 8,
	GPE_DUE_READY = 0x10,
	GPE_DUE_ACCEPT = 0x20,
	GPE_DUE_ACCEPTED = 0x40,
	GPE_DUE_DECISION = 0x80,
	GPE_DUE_GONE = 0x100,
	GPE_DUE_DECISION_REQ = 0x200,
	GPE_DUE_GET = 0x400,
	GPE_DUE_PART = 0x800,
	GPE_DUE_N = 12,
};

/**
 * struct gpe_paxos_peer - packets due to a path, and the blob that comes from it
 * @due: mask of enum gpe_paxos_queue
 * @formation: PROMISE, NAK and ACCEPTED are about instance 0
 * @nack: ballot that is refused
 * @decision: instance whose decision is to be sent
 * @gone: instance that was asked about, and that nobody here knows
 * @decision_req: instance whose decision is to be asked for
 * @decision_req_ns: when that was last asked for
 * @tx_kind, @tx_closing, @tx_ballot: blob that the other side has asked for
 * @tx_base, @tx_mask: bit i of @tx_mask: it wants part @tx_base + i
 * @sent_ns: when each kind of packet was last sent, by its bit in @due
 * @reasm: the blob that is coming
 */
struct gpe_paxos_peer {
	u32 due;
	bool formation;
	struct gpe_ballot nack;
	u64 decision;
	u64 gone;
	u64 decision_req;
	u64 decision_req_ns;
	u8 tx_kind;
	u8 tx_mask;
	u32 tx_base;
	u64 tx_closing;
	struct gpe_ballot tx_ballot;
	u64 sent_ns[GPE_DUE_N];
	struct gpe_reasm reasm;
};

/**
 * struct gpe_clique - scratch of gpe_clique_select()
 * @adjacent: by rank: the nodes that it hears, and that hear it
 * @set, @cand: choices that were not looked at yet: the nodes that are in, and
 *	those that may still be added
 */
struct gpe_clique {
	struct gpe_set adjacent[GPE_NODES_MAX];
	struct gpe_set set[GPE_NODES_MAX + 1];
	struct gpe_set cand[GPE_NODES_MAX + 1];
};

/**
 * struct gpe_cluster - all state of the consensus
 * @timer: next gpe_cluster_timer()
 * @acc: [0] for formations, [1] for the current epoch
 * @decision: the last ones; @next_decision counts them
 * @suspend_reported: local members were told that nothing moves
 * @backoff_until: no ballot before: the last one failed
 * @defer_until: no ballot before: it is another node's turn; 0: not waiting
 * @contact_ns: when the ballot that this node promised last made progress
 * @conflict_ns: since when this node knows of a seat that it must not take, 0: it does
 *	not; see gpe_formation_refuse()
 * @quorum_lost_ns: since when no quorum is heard, 0: one is
 * @asymmetric_ns: since when two nodes of the view do not hear each other, 0: all do
 * @form_after: no formation before
 * @last_join_ns: when newcomers last came in
 * @refused_until: no formation before: another node uses this id
 * @backoff_ns: next back-off
 * @flush_failed: ranks of the epoch that were not ready in time
 * @starved_ns: since when no missing item has come, 0: none is missing
 * @starved_progress: gpe_acceptor_progress() at that time
 * @max_ballot_nr: highest ballot number seen
 * @install_pending: at the node that led the ballot: ranks of the new epoch that have
 *	not shown yet that they are in it
 * @due: paths to which something is due
 * @val, @clique: scratch
 */
struct gpe_cluster {
	struct gpe_timer timer;
	struct gpe_acceptor acc[2];
	struct gpe_proposal prop;
	struct gpe_proposer proposer;
	struct gpe_decision decision[GPE_DECISIONS];
	u32 next_decision;
	bool suspend_reported;
	u64 backoff_until;
	u64 defer_until;
	u64 contact_ns;
	u64 conflict_ns;
	u64 quorum_lost_ns;
	u64 asymmetric_ns;
	u64 form_after;
	u64 last_join_ns;
	u64 refused_until;
	u64 backoff_ns;
	struct gpe_set flush_failed;
	u64 starved_ns;
	u64 starved_progress;
	u64 max_ballot_nr;
	struct gpe_set install_pending;
	u64 due;
	struct gpe_value val;
	struct gpe_clique clique;
	struct gpe_paxos_peer peer[GPE_PATHS_MAX];
};

static inline struct gpe_acceptor *gpe_acceptor(struct gpe_node *node,
						u64 closing)
{
	return &node->cluster->acc[closing != 0];
}

/* Notes that packets (mask of enum gpe_paxos_queue) are due to a path. */
static inline void gpe_paxos_queue(struct gpe_node *node, u8 path, u32 what)
{
	if (path >= GPE_PATHS_MAX)
		return;
	node->cluster->peer[path].due |= what;
	node->cluster->due |= BIT_ULL(path);
}

/*
 * Makes a packet due once more, unless the answer to the last one may still be
 * on its way.
 */
static inline void gpe_paxos_retransmit(struct gpe_node *node, u8 path,
					u32 what)
{
	if (path < GPE_PATHS_MAX &&
	    node->ctx.now - node->cluster->peer[path].sent_ns[__ffs64(what)] >=
		    gpe_path_rto(node, path))
		gpe_paxos_queue(node, path, what);
}

/* Room for @len bytes, with one reference. NULL: no memory, 0, or too large. */
struct gpe_blob *gpe_blob_new(u32 len);
/* Takes a reference. @blob may be NULL; returns it. */
struct gpe_blob *gpe_blob_get(struct gpe_blob *blob);
/* Gives a reference back. @blob may be NULL. */
void gpe_blob_put(struct gpe_blob *blob);
/*
 * Points *@to to @blob (or NULL) with a new reference, and gives the old one
 * back.
 */
void gpe_blob_set(struct gpe_blob **to, struct gpe_blob *blob);
/* Are both there, with the same bytes? */
bool gpe_blob_equal(const struct gpe_blob *a, const struct gpe_blob *b);
/* Ends the ballot led by this node. The promises of others stay valid. */
void gpe_proposer_abort(struct gpe_node *node);
/* Forgets the proposal that this node takes part in. */
void gpe_proposal_drop(struct gpe_node *node);
/* Forgets the value and the report, not the promise. */
void gpe_acceptor_clear(struct gpe_acceptor *acc);
/*
 * How long to wait before the next try, ns. Random, around a mean that doubles
 * with each call up to a limit, and begins anew with the next view.
 */
u64 gpe_paxos_backoff(struct gpe_node *node);
/* The longest time that the last gpe_paxos_backoff() could return now, ns. */
u64 gpe_paxos_backoff_max(const struct gpe_node *node);
/* The decision of an instance, NULL: not remembered here. */
const struct gpe_decision *gpe_decision(const struct gpe_node *node,
					u64 closing);
/*
 * Number for the first epoch of a new chain: the wall clock, or a random number
 * above all that are known if the clock is behind.
 */
u64 gpe_first_epoch(struct gpe_node *node);
/* Something is under way: runs gpe_cluster_timer() soon. */
void gpe_paxos_arm_timer(struct gpe_node *node);
/* The decision that opened the current epoch, NULL: there was none. */
const struct gpe_decision *gpe_decision_current(const struct gpe_node *node);
/* Remembers a decision, and forgets the oldest one for it. */
void gpe_decision_store(struct gpe_node *node, u64 closing, u64 epoch,
			const struct gpe_ballot *ballot, struct gpe_blob *blob);
void gpe_decisions_free(struct gpe_cluster *cl);

#endif /* GPE_CLUSTER_PAXOS_H */
