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
 * @dir: at a newcomer: the directory as of the cut
 * @path: to its leader, GPE_NO_PATH: this node leads
 * @joiner: this node is a newcomer, and needs the directory
 * @in: this node is in the proposed view
 * @cut_set: the streams know the cut, and fetch what is missing
 * @ready: this node has all that it needs
 * @word_ns: no vote before: this node has given its word to a node that is not
 *	in the proposed view, see detect/lease.h
 */
struct gpe_proposal {
	u64 closing;
	struct gpe_ballot ballot;
	struct gpe_blob *blob;
	struct gpe_blob *dir;
	u8 path;
	bool joiner;
	bool in;
	bool cut_set;
	bool ready;
	u64 word_ns;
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
 * @progress: what it last said of its repairs, see gpe_accept_progress()
 * @promise: body of its promise
 * @path: GPE_NO_PATH: the leader itself, or not reachable
 * @rank: in the closing epoch; in a formation, in the epoch that it comes from
 * @self: it is the leader
 * @old: it is in the closing epoch; false for newcomers, and in a formation
 * @in: it is in the proposed view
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
	bool old;
	bool promised;
	bool in;
	bool ready;
	bool accepted;
};

#define GPE_VOTERS_MAX (2 * GPE_NODES_MAX)

/**
 * struct gpe_lead - the ballot that this node leads
 * @began_ns: when it began
 * @quorum_ns: when a quorum had promised, 0: not yet
 * @moved_ns: when there was the last progress in this phase
 * @value: what is proposed
 * @dir: directory for newcomers, as of the cut
 * @inherited: @value was accepted in an earlier ballot, and taken over
 * @expected: formation: more than half of this many votes decide
 * @n: entries of @voter
 */
struct gpe_lead {
	enum gpe_phase phase;
	u64 closing;
	struct gpe_ballot ballot;
	u64 began_ns;
	u64 quorum_ns;
	u64 moved_ns;
	struct gpe_blob *value;
	struct gpe_blob *dir;
	bool inherited;
	u32 expected;
	u32 n;
	struct gpe_voter voter[GPE_VOTERS_MAX];
};

/* Parts of a blob that are asked for at a time. */
#define GPE_BLOB_WINDOW 8

/**
 * struct gpe_rx - the blob that is coming by a path
 * @kind: enum gpe_blob_kind, 0: none
 * @type: packet that began it: PROPOSE and ACCEPT bring the same blob
 * @have: bit i: part @base + i is here
 * @base: all parts below this are here
 * @asked: parts below this were asked for
 * @moved_ns: when the last part came
 * @since_ns: when it was begun
 */
struct gpe_rx {
	u8 kind;
	u8 type;
	u8 have;
	u32 base;
	u32 asked;
	u64 closing;
	struct gpe_ballot ballot;
	struct gpe_blob *blob;
	u64 moved_ns;
	u64 since_ns;
};

/* Packets that may be due to a path. */
enum gpe_due {
	GPE_DUE_PREPARE = 1,
	GPE_DUE_PROMISE = 2,
	GPE_DUE_NAK = 4,
	GPE_DUE_PROPOSE = 8,
	GPE_DUE_READY = 0x10,
	GPE_DUE_ACCEPT = 0x20,
	GPE_DUE_ACCEPTED = 0x40,
	GPE_DUE_DECISION = 0x80,
	GPE_DUE_GONE = 0x100,
	GPE_DUE_ASK = 0x200,
	GPE_DUE_GET = 0x400,
	GPE_DUE_PART = 0x800,
	GPE_DUE_N = 12,
};

/**
 * struct gpe_vpath - packets due to a path, and the blob that comes from it
 * @due: mask of enum gpe_due
 * @formation: PROMISE, NAK and ACCEPTED are about instance 0
 * @nak: ballot that is refused
 * @decision: instance whose decision is to be sent
 * @gone: instance that was asked about, and that nobody here knows
 * @ask: instance whose decision is to be asked for
 * @asked_ns: when that was last asked for
 * @tx_kind, @tx_closing, @tx_ballot: blob that the other side has asked for
 * @tx_base, @tx_want: bit i of @tx_want: it wants part @tx_base + i
 * @said_ns: when each kind of packet was last sent, by its bit in @due
 * @rx: the blob that is coming
 */
struct gpe_vpath {
	u32 due;
	bool formation;
	struct gpe_ballot nak;
	u64 decision;
	u64 gone;
	u64 ask;
	u64 asked_ns;
	u8 tx_kind;
	u8 tx_want;
	u32 tx_base;
	u64 tx_closing;
	struct gpe_ballot tx_ballot;
	u64 said_ns[GPE_DUE_N];
	struct gpe_rx rx;
};

/**
 * struct gpe_pick - scratch of gpe_pick()
 * @with: by rank: the nodes that it hears, and that hear it
 * @set, @cand: choices that were not looked at yet: the nodes that are in, and
 *	those that may still be added
 */
struct gpe_pick {
	struct gpe_set with[GPE_NODES_MAX];
	struct gpe_set set[GPE_NODES_MAX + 1];
	struct gpe_set cand[GPE_NODES_MAX + 1];
};

/**
 * struct gpe_cluster - all state of the consensus
 * @tm: next gpe_cluster_timer()
 * @acc: [0] for formations, [1] for the current epoch
 * @decision: the last ones; @next_decision counts them
 * @told: local members were told that nothing moves
 * @start_ns: no ballot before: the last one failed
 * @wait_ns: no ballot before: it is another node's turn; 0: not waiting
 * @contact_ns: when the ballot that this node promised last made progress
 * @bound_ns: since when this node knows of a seat that it must not take, 0: it does
 *	not; see gpe_formation_refuse()
 * @lost_ns: since when no quorum is heard, 0: one is
 * @deaf_ns: since when two nodes of the view do not hear each other, 0: all do
 * @form_ns: no formation before
 * @join_ns: when newcomers last came in
 * @refused_ns: no formation before: another node uses this id
 * @backoff_ns: next back-off
 * @failed: ranks of the epoch that were not ready in time
 * @lack_ns: since when no missing item has come, 0: none is missing
 * @lack_at: gpe_accept_progress() at that time
 * @max_nr: highest ballot number seen
 * @install: at the node that led the ballot: ranks of the new epoch that have
 *	not shown yet that they are in it
 * @due: paths to which something is due
 * @val, @pick: scratch
 */
struct gpe_cluster {
	struct gpe_timer tm;
	struct gpe_acceptor acc[2];
	struct gpe_proposal prop;
	struct gpe_lead lead;
	struct gpe_decision decision[GPE_DECISIONS];
	u32 next_decision;
	bool told;
	u64 start_ns;
	u64 wait_ns;
	u64 contact_ns;
	u64 bound_ns;
	u64 lost_ns;
	u64 deaf_ns;
	u64 form_ns;
	u64 join_ns;
	u64 refused_ns;
	u64 backoff_ns;
	struct gpe_set failed;
	u64 lack_ns;
	u64 lack_at;
	u64 max_nr;
	struct gpe_set install;
	u64 due;
	struct gpe_value val;
	struct gpe_pick pick;
	struct gpe_vpath path[GPE_PATHS_MAX];
};

static inline struct gpe_acceptor *gpe_acceptor(struct gpe_node *node,
						u64 closing)
{
	return &node->cluster->acc[closing != 0];
}

/* Notes that packets (mask of enum gpe_due) are due to a path. */
static inline void gpe_due(struct gpe_node *node, u8 path, u32 what)
{
	if (path >= GPE_PATHS_MAX)
		return;
	node->cluster->path[path].due |= what;
	node->cluster->due |= BIT_ULL(path);
}

/*
 * Makes a packet due once more, unless the answer to the last one may still be
 * on its way.
 */
static inline void gpe_due_again(struct gpe_node *node, u8 path, u32 what)
{
	if (path < GPE_PATHS_MAX &&
	    node->run.now - node->cluster->path[path].said_ns[__ffs64(what)] >=
		    gpe_path_wait(node, path))
		gpe_due(node, path, what);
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
bool gpe_blob_same(const struct gpe_blob *a, const struct gpe_blob *b);
/* Ends the ballot led by this node. The promises of others stay valid. */
void gpe_ballot_abort(struct gpe_node *node);
/* Forgets the proposal that this node takes part in. */
void gpe_proposal_drop(struct gpe_node *node);
/* Forgets the value and the report, not the promise. */
void gpe_acceptor_clear(struct gpe_acceptor *acc);
/*
 * How long to wait before the next try, ns. Random, around a mean that doubles
 * with each call up to a limit, and begins anew with the next view.
 */
u64 gpe_backoff(struct gpe_node *node);
/* The longest time that the last gpe_backoff() could return now, ns. */
u64 gpe_backoff_most(const struct gpe_node *node);
/* The decision of an instance, NULL: not remembered here. */
const struct gpe_decision *gpe_decision(const struct gpe_node *node,
					u64 closing);
/*
 * Number for the first epoch of a new chain: the wall clock, or a random number
 * above all that are known if the clock is behind.
 */
u64 gpe_first_epoch(struct gpe_node *node);
/* Something is under way: runs gpe_cluster_timer() soon. */
void gpe_cluster_look_soon(struct gpe_node *node);
/* The decision that opened the current epoch, NULL: there was none. */
const struct gpe_decision *gpe_opened_by(const struct gpe_node *node);
/* Remembers a decision, and forgets the oldest one for it. */
void gpe_decision_keep(struct gpe_node *node, u64 closing, u64 epoch,
		       const struct gpe_ballot *ballot, struct gpe_blob *blob);
void gpe_decisions_forget(struct gpe_cluster *cl);

#endif /* GPE_CLUSTER_PAXOS_H */
