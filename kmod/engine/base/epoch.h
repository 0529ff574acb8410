/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * An epoch: one view of the cluster's nodes, their votes and quorums. The rank
 * of a node is its place in the view, 0 is the most senior. Part of base/, which
 * uses no other part of the engine.
 */
#ifndef GPE_BASE_EPOCH_H
#define GPE_BASE_EPOCH_H

#include "gpe.h"
#include "base/set.h"

struct gpe_cut;
struct gpe_ctx;

#define GPE_NO_PATH 0xff

/**
 * struct gpe_epoch_node - a node of an epoch; its index is its rank
 * @path: the path to it; GPE_NO_PATH: it is this node, or none is known yet
 * @rtt_ns: smoothed round trip by that path, 0: unknown
 * @wait_ns: how long an answer may take
 * @stalled_ns: if it is in gpe_ctx.stalled: since when it has not
 *	confirmed what streams have sent it
 */
struct gpe_epoch_node {
	u32 id;
	u32 votes;
	u64 inc;
	u8 path;
	u64 rtt_ns;
	u64 wait_ns;
	u64 stalled_ns;
};

/**
 * struct gpe_epoch - a view of the cluster's nodes
 * @epoch: its number, 0: none
 * @n: number of nodes
 * @self: this node's rank
 * @expected: expected votes of the cluster, as decided with the view
 * @minority_of: see struct gpe_nodes
 */
struct gpe_epoch {
	u64 epoch;
	u32 n;
	u32 self;
	u32 expected;
	u32 minority_of;
	struct gpe_epoch_node nodes[GPE_NODES_MAX];
};

/**
 * struct gpe_opening - how far this node has opened a new epoch
 * @active: some group or local member is not in the epoch yet, so no stream moves
 * @groups_done: all groups are in it; the local members come next
 * @resume: local members were told that the node is suspended: tell them that
 *	it goes on
 * @bye: ranks of the closing epoch that said goodbye
 * @gid: groups up to this number are in the epoch
 * @port: local members up to this port have been looked at
 * @survivors: ranks of the closing epoch that are in this one
 * @cut: what belongs to the closing epoch, @n_cut entries
 * @recs: the last order record of each of its regions, @n_recs entries,
 *	ascending
 */
struct gpe_opening {
	bool active;
	bool groups_done;
	bool resume;
	struct gpe_set bye;
	u64 gid;
	u32 port;
	u32 n_cut;
	struct gpe_set survivors;
	struct gpe_cut *cut;
	u32 n_recs;
	struct {
		struct gpe_set region;
		u64 seq;
	} *recs;
};

/*
 * The node that was looked up last, and its rank: members that follow each
 * other in a view are often on the same node.
 */
struct gpe_rank_cache {
	u32 node;
	u64 inc;
	int rank;
};

/*
 * Epochs and numbers of ballots stay below this, so that one more still fits.
 */
#define GPE_EPOCH_LIMIT BIT_ULL(62)
/*
 * Nine years, in ns: an epoch further ahead of the wall clock is not believed.
 */
#define GPE_EPOCH_AHEAD BIT_ULL(58)
/*
 * Two parts of a cluster might choose the same number for their next epoch.
 * Where that can happen, each adds a random number below this.
 */
#define GPE_EPOCH_SPREAD BIT(24)

/* The set of all nodes of @ep. */
static inline struct gpe_set gpe_all(const struct gpe_epoch *ep)
{
	return gpe_set_below(ep->n);
}

static inline int gpe_vid_cmp(const struct gpe_vid *a, const struct gpe_vid *b)
{
	if (a->epoch != b->epoch)
		return a->epoch < b->epoch ? -1 : 1;
	if (a->seq != b->seq)
		return a->seq < b->seq ? -1 : 1;
	return 0;
}

/*
 * Are @votes more than half of @total? If @half is set, exactly half is enough.
 */
bool gpe_majority(u32 votes, u32 total, bool half);
/* The votes of which more than half have to accept the formation of @next. */
u32 gpe_form_votes(const struct gpe_epoch *next);
/*
 * The votes that view @ep has to expect, if its nodes are told to expect
 * @expected: at least as many as its nodes have. Else one half of these could
 * be a quorum, while the other half is enough to form another chain. If
 * @expected is 0, no votes are expected.
 */
u32 gpe_expected_min(const struct gpe_epoch *ep, u32 expected);
/*
 * The nodes of a group's view that are in the current epoch: those with members
 * or clients, and those with members.
 */
struct gpe_set gpe_view_mask(const struct gpe_ctx *ctx,
			     const struct gpe_view *view);
struct gpe_set gpe_view_member_mask(const struct gpe_ctx *ctx,
				    const struct gpe_view *view);
/* The rank of a node in the current epoch, or -ENOENT. */
int gpe_rank_of(const struct gpe_ctx *ctx, u32 id, u64 inc);
/* The sum of the votes of the nodes in @mask. */
u32 gpe_votes(const struct gpe_epoch *ep, struct gpe_set mask);
/*
 * Are the nodes in @mask a quorum of @ep? They need more than half of its
 * votes, or half of them with the lowest rank that has votes.
 */
bool gpe_quorum(const struct gpe_epoch *ep, struct gpe_set mask);
/*
 * May a chain go on from the closing epoch @ep with only these of its nodes?
 * They need more than half of the expected votes, so that no second chain can
 * be formed beside it. Half is enough only if two votes are expected: with
 * more, two chains could have one half each. kmod/docs/protocol.rst has an
 * example (Half only of two).
 */
bool gpe_survivors_quorate(const struct gpe_epoch *ep, struct gpe_set mask);
/*
 * The rank of the node of @addr in the current epoch, or -ENOENT. For the first
 * call, @near is { .rank = -ENOENT }.
 */
int gpe_rank_cached(const struct gpe_ctx *ctx, const struct gpe_addr *addr,
		    struct gpe_rank_cache *near);
/* The longest round trip to any of these ranks, ns; 0: unknown. */
u64 gpe_ranks_rtt(const struct gpe_epoch *ep, struct gpe_set ranks);

#endif /* GPE_BASE_EPOCH_H */
