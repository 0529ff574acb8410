// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Paxos proposer. Phases of a ballot:
 *
 *                 a quorum promised, and all unsuspected
 *                 nodes did or the promise wait is over
 *   [idle] --> [prepare] ------------------> [flush] --> [accept] --> decided
 *     ^            |  \                         |  all READY   ^  a quorum
 *     |            |   \ formation, or a value  |              |  accepted
 *     |            |    \ accepted earlier      |              |
 *     |            |     `----------------------|--------------'
 *     |            | a higher ballot, or        | ballot timeout: retry
 *     '------------+ no quorum in time          | without the slow nodes
 *                  '----------------------------'
 *
 * The promise wait is GPE_PROMISE_WAIT_NS (100 ms), or the detection time in a large
 * epoch. The ballot timeout is gpe_ballot_timeout(). Both grow with the largest RTO.
 * A formation creates the first epoch of a new cluster, and needs no flush.
 *
 * This is single-decree Paxos (Lamport, The part-time parliament, TOCS 1998),
 * one instance per epoch, with two additions. ACCEPT is sent only after every
 * proposed node holds all messages of the closing epoch (the flush), so each
 * can install the decided view on its own. And the proposer may exclude nodes
 * that have promised, so a node that cannot complete the flush costs one ballot
 * timeout and does not block the cluster.
 *
 * The low 16 bits of a ballot number are random, because a restarted node has
 * forgotten its ballots and must not reuse a number.
 */
#include "cluster/proposer.h"
#include "base/epoch.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "wire/value.h"
#include "detect/multihome.h"
#include "detect/path.h"
#include "detect/timeout.h"
#include "directory/snapshot.h"
#include "cluster/acceptor.h"
#include "cluster/admission.h"
#include "cluster/fsm.h"
#include "cluster/proposal.h"
#include "cluster/paxos.h"

enum gpe_phase gpe_proposer_runs(const struct gpe_node *node, u64 closing,
				 const struct gpe_ballot *ballot)
{
	const struct gpe_proposer *proposer = &node->cluster->proposer;

	if (proposer->closing != closing ||
	    gpe_ballot_cmp(&proposer->ballot, ballot))
		return GPE_PH_IDLE;
	return proposer->phase;
}

struct gpe_voter *gpe_proposer_find_voter(struct gpe_node *node, u16 path)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	bool self = path == GPE_NO_PATH;
	struct gpe_voter *voter = proposer->voter;

	/* The nodes of the closing epoch come first, by rank. */
	if (!self && proposer->closing &&
	    node->path[path].view_rank < proposer->n)
		voter += node->path[path].view_rank;
	for (; voter < proposer->voter + proposer->n; voter++)
		if (voter->self == self &&
		    (self || (voter->id == node->path[path].id &&
			      voter->inc == node->path[path].inc)))
			return voter;
	return NULL;
}

struct gpe_voter *gpe_voter_add(struct gpe_proposer *proposer, u32 id, u64 inc,
				u16 path)
{
	struct gpe_voter *voter = &proposer->voter[proposer->n++];

	*voter = (struct gpe_voter){ .id = id, .inc = inc, .path = path };
	return voter;
}

static void gpe_voters_regular(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	const struct gpe_epoch *ep = &node->ctx.ep;
	u32 i;

	for (i = 0; i < ep->n; i++) {
		const struct gpe_epoch_node *enode = &ep->nodes[i];
		struct gpe_voter *voter = gpe_voter_add(
			proposer, enode->id, enode->inc,
			gpe_path_lookup(node, enode->id, enode->inc));

		voter->rank = i;
		voter->incumbent = true;
		voter->self = i == ep->self;
	}
}

static void gpe_voters_formation(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_voter *voter = gpe_voter_add(proposer, node->ctx.cfg.id,
						node->ctx.inc, GPE_NO_PATH);
	const struct gpe_path *p;
	struct gpe_paths paths;

	gpe_admission_formation(node, &paths);
	voter->self = true;
	voter->votes = node->ctx.cfg.votes;
	voter->expected = gpe_expected_votes(node);
	voter->epoch = node->ctx.ep.epoch;
	voter->rank = node->ctx.ep.self;
	gpe_for_each_path_in(p, node, &paths) {
		if (proposer->n == GPE_NODES_MAX)
			break;
		voter = gpe_voter_add(proposer, p->id, p->inc, p->nr);
		voter->votes = p->hb.votes;
		voter->expected = p->hb.expected;
		voter->epoch = p->hb.epoch;
		voter->rank = p->hb.rank;
	}
}

/* Return the request of the current phase that @voter has yet to reply to, or 0. */
static u32 gpe_voter_request(const struct gpe_proposer *proposer,
			     const struct gpe_voter *voter)
{
	if (proposer->phase == GPE_PH_PREPARE)
		return voter->promised ? 0 : GPE_DUE_PREPARE;
	if (proposer->phase == GPE_PH_FLUSH)
		return voter->included && !voter->ready ? GPE_DUE_PROPOSE : 0;
	/* ACCEPT also tells omitted nodes to release their grantors. */
	if (voter->accepted || (proposer->closing && !voter->incumbent))
		return 0;
	return GPE_DUE_ACCEPT;
}

static void gpe_phase_begin(struct gpe_node *node, enum gpe_phase phase)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	const struct gpe_voter *voter;

	proposer->phase = phase;
	proposer->progress_ns = node->ctx.now;
	gpe_for_each_voter(voter, proposer)
		gpe_paxos_queue(node, voter->path,
				gpe_voter_request(proposer, voter));
}

void gpe_proposer_start(struct gpe_node *node, u64 closing)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_proposer *proposer = &cl->proposer;
	const struct gpe_acceptor *acc = gpe_acceptor(node, closing);
	struct gpe_ballot ballot;
	u64 nr = max(cl->max_ballot_nr, acc->promised.nr);

	gpe_proposer_abort(node);
	ballot.nr = ((nr >> 16) + 1) << 16 | gpe_random(&node->ctx, 1U << 16);
	ballot.id = node->ctx.cfg.id;
	if (ballot.nr >= GPE_EPOCH_LIMIT ||
	    !gpe_acceptor_promise(node, closing, &ballot)) {
		gpe_proposer_back_off(node);
		return;
	}
	gpe_count(&node->ctx, GPE_CNT_BALLOTS);
	GPE_TRACE(ballot, ballot.id, ballot.nr, closing);
	proposer->closing = closing;
	proposer->ballot = ballot;
	proposer->quorum_ns = 0;
	proposer->top = (struct gpe_promise){ 0 };
	proposer->epoch = 0;
	if (closing)
		gpe_voters_regular(node);
	else
		gpe_voters_formation(node);
	gpe_phase_begin(node, GPE_PH_PREPARE);
	gpe_paxos_arm_timer(node);
	gpe_proposer_rx_promise(node, GPE_NO_PATH, acc->report);
}

/* ---- ACCEPT: votes ---- */

static bool gpe_decided(const struct gpe_node *node)
{
	const struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_set mask = GPE_SET_NONE;
	const struct gpe_voter *voter;
	u32 votes = 0;

	gpe_for_each_voter(voter, proposer) {
		if (!voter->accepted)
			continue;
		gpe_set_add(&mask, voter->rank);
		votes += voter->votes;
	}
	if (proposer->closing)
		return gpe_quorum(&node->ctx.ep, mask);
	return gpe_majority(votes, proposer->expected, false);
}

static void gpe_vote_check(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_ballot ballot = cl->proposer.ballot;
	u64 closing = cl->proposer.closing;
	struct gpe_paths paths = {};
	const struct gpe_path *p;
	const struct gpe_voter *voter;
	struct gpe_blob *value;
	const struct gpe_decision *dec;

	if (!gpe_decided(node))
		return;
	value = gpe_blob_get(cl->proposer.value);
	gpe_for_each_voter(voter, &cl->proposer)
		if (voter->path < GPE_PATHS_MAX)
			gpe_paths_add(&paths, &node->path[voter->path]);
	gpe_proposer_abort(node);
	gpe_cluster_decided(node, closing, &ballot, value);
	gpe_blob_put(value);
	dec = gpe_decision(node, closing);
	if (dec && dec->epoch == node->ctx.ep.epoch) {
		cl->install_pending = gpe_all(&node->ctx.ep);
		gpe_set_del(&cl->install_pending, node->ctx.ep.self);
		gpe_cluster_send_install(node);
	} else if (!closing) {
		/*
		 * This node has decided a formation for an earlier proposer, but
		 * is not part of it. Its nodes have no epoch whose decision they
		 * could request; if these packets are lost, a later ballot decides
		 * it again.
		 */
		gpe_for_each_path_in(p, node, &paths)
			gpe_decision_send(node, p->nr, 0);
		gpe_proposer_back_off(node);
	}
}

/* Cast this node's own vote, unless it still has to wait. */
static void gpe_vote_own(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_voter *voter = gpe_proposer_find_voter(node, GPE_NO_PATH);
	u64 limit = GPE_READY_WAIT_NS + 2 * node->response_max_ns;

	if (voter->accepted)
		return;
	/* A formation times out early: with more nodes, it may not have to wait. */
	if (proposer->closing)
		proposer->progress_ns = node->ctx.now;
	if (node->ctx.now - proposer->progress_ns > limit ||
	    !gpe_acceptor_rx_proposal(node, GPE_NO_PATH, proposer->closing,
				      &proposer->ballot, proposer->value)) {
		gpe_proposer_back_off(node);
		return;
	}
	if (gpe_acceptor_must_wait(node))
		return;
	voter->accepted = gpe_acceptor_accept(
		node, proposer->closing, &proposer->ballot, proposer->value);
	if (voter->accepted)
		gpe_vote_check(node);
	else
		gpe_proposer_back_off(node);
}

static void gpe_vote_begin(struct gpe_node *node)
{
	gpe_phase_begin(node, GPE_PH_ACCEPT);
	gpe_vote_own(node);
}

void gpe_proposer_rx_accepted(struct gpe_node *node, u16 path,
			      const struct gpe_pkt_ballot *v)
{
	struct gpe_voter *voter = gpe_proposer_find_voter(node, path);

	if (!voter ||
	    gpe_proposer_runs(node, v->closing, &v->ballot) != GPE_PH_ACCEPT)
		return;
	if (v->closing && !voter->incumbent)
		return;
	if (!voter->accepted)
		node->cluster->proposer.progress_ns = node->ctx.now;
	voter->accepted = true;
	gpe_vote_check(node);
}

/* ---- FLUSH: nodes fetch up to the cut ---- */

/* Snapshot the directory for newcomers, once the log is complete to the cut. */
static void gpe_proposer_snapshot(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	const struct gpe_voter *voter;

	proposer->snapshot = gpe_blob_new(gpe_snapshot_put(node, NULL));
	if (!proposer->snapshot)
		return;
	gpe_snapshot_put(node, proposer->snapshot->data);
	/* Serve the newcomers' earlier GETs now, to save a round trip. */
	gpe_for_each_voter(voter, proposer)
		if (!voter->incumbent)
			gpe_paxos_queue(node, voter->path, GPE_DUE_PART);
}

static void gpe_flush_check(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	bool all = true, newcomers = false;
	struct gpe_voter *voter;

	gpe_for_each_voter(voter, proposer) {
		if (!voter->included)
			continue;
		if (voter->self && node->cluster->prop.ready && !voter->ready) {
			voter->ready = true;
			proposer->progress_ns = node->ctx.now;
		}
		newcomers |= !voter->incumbent;
		all &= voter->ready;
	}
	if (newcomers && !proposer->snapshot && node->cluster->prop.ready)
		gpe_proposer_snapshot(node);
	if (all)
		gpe_vote_begin(node);
}

static void gpe_flush_begin(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;

	if (!gpe_acceptor_rx_proposal(node, GPE_NO_PATH, proposer->closing,
				      &proposer->ballot, proposer->value)) {
		gpe_proposer_back_off(node);
		return;
	}
	gpe_phase_begin(node, GPE_PH_FLUSH);
	gpe_flush_check(node);
}

void gpe_proposer_rx_ready(struct gpe_node *node, u16 path,
			   const struct gpe_pkt_ballot *v)
{
	struct gpe_voter *voter = gpe_proposer_find_voter(node, path);
	struct gpe_proposer *proposer = &node->cluster->proposer;

	if (!voter || !voter->included ||
	    gpe_proposer_runs(node, v->closing, &v->ballot) != GPE_PH_FLUSH)
		return;
	if (!voter->ready &&
	    ((v->flags & GPE_VF_DONE) || voter->progress != v->nonce))
		proposer->progress_ns = node->ctx.now;
	voter->progress = v->nonce;
	if (v->flags & GPE_VF_DONE)
		voter->ready = true;
	gpe_flush_check(node);
}

/* ---- PREPARE: promises ---- */

/* Return true if @voter reports that our packets do not reach it. */
static bool gpe_voter_unreachable(const struct gpe_node *node,
				  const struct gpe_voter *voter)
{
	return voter->path < GPE_PATHS_MAX && node->path[voter->path].up &&
	       !node->path[voter->path].two_way;
}

/*
 * Return true if a quorum has promised. Set *@all if no further promise is
 * worth waiting for.
 */
static bool gpe_promise_quorum(const struct gpe_node *node, bool *all)
{
	const struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_set suspects = gpe_detect_suspects(node);
	struct gpe_set mask = GPE_SET_NONE;
	const struct gpe_voter *voter;
	u32 votes = 0, expected = 0;

	*all = true;
	gpe_for_each_voter(voter, proposer) {
		expected = max(expected, voter->expected);
		if (voter->promised) {
			votes += voter->votes;
			gpe_set_add(&mask, voter->rank);
		} else if ((!proposer->closing ||
			    !gpe_set_has(suspects, voter->rank)) &&
			   !gpe_voter_unreachable(node, voter)) {
			*all = false;
		}
	}
	if (proposer->closing)
		return gpe_quorum(&node->ctx.ep, mask);
	return gpe_majority(votes, expected, false);
}

/*
 * Return true if the accepted formation @next binds this ballot. It does not if a
 * promising node is already in its epoch or a later one or would refuse its number,
 * if it lists no promising node, or if they lack a majority of its expected votes.
 * This is safe: a majority of the expected votes accepts the new value and never
 * enters the old, which thus gets no quorum.
 */
static bool gpe_formation_binds(const struct gpe_proposer *proposer,
				const struct gpe_epoch *next)
{
	const struct gpe_voter *voter;
	bool listed = false;
	u32 votes = 0;

	gpe_for_each_voter(voter, proposer) {
		if (!voter->promised)
			continue;
		listed |= gpe_epoch_rank(next, voter->id, voter->inc) >= 0;
		votes += voter->votes;
	}
	return next->epoch > proposer->epoch && listed &&
	       gpe_majority(votes, gpe_form_votes(next), false);
}

/* Adopt the value accepted in the highest ballot, if any, as @proposer->value. */
static int gpe_adopt_value(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_proposer *proposer = &cl->proposer;
	const struct gpe_promise *top = &proposer->top;
	bool binds;

	if (!top->value_len)
		return 0;
	if (gpe_value_get(top->value, top->value_len, &cl->val))
		return -EINVAL;
	proposer->expected = gpe_form_votes(&cl->val.next);
	binds = cl->val.closing == proposer->closing &&
		(proposer->closing ||
		 gpe_formation_binds(proposer, &cl->val.next));
	gpe_value_free(&cl->val);
	if (!binds)
		return 0;
	proposer->value = gpe_blob_new(top->value_len);
	if (proposer->value)
		memcpy(proposer->value->data, top->value, top->value_len);
	return proposer->value ? 0 : -ENOMEM;
}

static void gpe_prepare_check(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	/* Among many nodes, one is often late although it has not failed. */
	u64 wait = proposer->closing && node->detect->watch.large ?
			   node->ctx.cfg.detect_ns :
			   GPE_PROMISE_WAIT_NS;
	bool all, adopted;

	if (!gpe_promise_quorum(node, &all))
		return;
	if (!proposer->quorum_ns)
		proposer->quorum_ns = node->ctx.now;
	/*
	 * Wait briefly for the remaining promises. A multi-part promise that is
	 * still arriving extends the wait, by a few round trips at most.
	 */
	if (!all &&
	    node->ctx.now - max(proposer->quorum_ns, proposer->progress_ns) <
		    wait + node->response_max_ns &&
	    node->ctx.now - proposer->quorum_ns <
		    wait + 4 * node->response_max_ns)
		return;
	if (gpe_adopt_value(node))
		return;
	adopted = proposer->value;
	if (!adopted && gpe_proposal_build(node))
		return;
	if (adopted || !proposer->closing)
		gpe_vote_begin(node);
	else
		gpe_flush_begin(node);
}

void gpe_proposer_rx_promise(struct gpe_node *node, u16 path,
			     struct gpe_blob *blob)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_voter *voter = gpe_proposer_find_voter(node, path);
	struct gpe_promise pr;

	if (gpe_promise_get(blob->data, blob->len, &pr)) {
		gpe_count(&node->ctx, GPE_CNT_DROP_MALFORMED);
		return;
	}
	gpe_learn_epoch(node, pr.max_epoch);
	/* The node may have had no path when the ballot started. */
	if (voter->path == GPE_NO_PATH)
		voter->path = path;
	voter->promised = true;
	voter->epoch_limit = pr.epoch_limit;
	voter->promise = gpe_blob_get(blob);
	voter->cuts = pr.cuts;
	voter->n_cut = pr.n_cut;
	/* If memory is short, gpe_proposal_build() tries again. */
	if (proposer->closing)
		gpe_proposal_merge(node, voter);
	proposer->epoch = max(proposer->epoch, pr.epoch);
	if (pr.value_len &&
	    gpe_ballot_cmp(&pr.accepted, &proposer->top.accepted) > 0)
		proposer->top = pr;
	proposer->progress_ns = node->ctx.now;
	gpe_prepare_check(node);
}

void gpe_proposer_rx_nack(struct gpe_node *node, u64 closing,
			  const struct gpe_ballot *ballot, u64 nr)
{
	struct gpe_cluster *cl = node->cluster;

	if (!gpe_proposer_runs(node, closing, ballot) || nr >= GPE_EPOCH_LIMIT)
		return;
	cl->max_ballot_nr = max(cl->max_ballot_nr, nr);
	gpe_proposer_back_off(node);
}

/* ---- timeouts ---- */

/* Restart the ballot without the nodes that did not finish the flush in time. */
static void gpe_flush_expired(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_proposer *proposer = &cl->proposer;
	bool failed = gpe_set_has(cl->flush_failed, node->ctx.ep.self);
	const struct gpe_voter *voter;

	gpe_for_each_voter(voter, proposer) {
		if (!voter->included || voter->ready)
			continue;
		if (voter->incumbent)
			gpe_set_add(&cl->flush_failed, voter->rank);
		else
			gpe_flap_hold_off(node, &node->path[voter->path]);
	}
	/*
	 * If the proposer itself lacks a stream item, assume that its holder has failed:
	 * a new ballot computes a new cut. After a second timeout, assume that the item
	 * is lost for good (a forged ACK can make its holder free it), and rejoin.
	 */
	if (failed && !cl->prop.ready)
		gpe_cluster_rejoin(node, GPE_NODE_REASON_UNRECOVERABLE);
	else
		gpe_proposer_start(node, proposer->closing);
}

/*
 * Restart the ballot at once if a proposed node has left, restarted or joined
 * elsewhere. The other nodes have not timed out, and are not marked as failed.
 */
static void gpe_flush_check_gone(struct gpe_node *node)
{
	const struct gpe_proposer *proposer = &node->cluster->proposer;
	const struct gpe_voter *voter;
	struct gpe_path *p;
	bool gone = false;

	gpe_for_each_voter(voter, proposer) {
		if (voter->included && voter->incumbent)
			gone |= gpe_set_has(gpe_detect_gone(node), voter->rank);
		if (!voter->included || voter->incumbent || voter->ready)
			continue;
		p = &node->path[voter->path];
		if (p->id == voter->id && p->inc == voter->inc &&
		    !p->departed && p->hb.state == GPE_ST_JOINING)
			continue;
		gpe_flap_hold_off(node, p);
		gone = true;
	}
	if (gone)
		gpe_proposer_start(node, proposer->closing);
}

static void gpe_proposer_retransmit(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_voter *voter;

	gpe_for_each_voter(voter, proposer) {
		u32 what = gpe_voter_request(proposer, voter);

		if (voter->incumbent && voter->path == GPE_NO_PATH)
			voter->path =
				gpe_path_lookup(node, voter->id, voter->inc);
		if (what)
			gpe_paxos_retransmit(node, voter->path, what);
	}
}

void gpe_proposer_tick(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	u64 idle = node->ctx.now - proposer->progress_ns;

	if (proposer->phase == GPE_PH_IDLE)
		return;
	gpe_proposer_retransmit(node);
	if (proposer->phase == GPE_PH_PREPARE) {
		gpe_prepare_check(node);
		if (proposer->phase != GPE_PH_PREPARE)
			return;
		if (proposer->closing && idle > 2 * (node->ctx.cfg.detect_ns +
						     node->response_max_ns))
			gpe_cluster_suspend(node, GPE_NODE_REASON_NO_PROMISES);
		else if (!proposer->closing && idle > gpe_ballot_timeout(node))
			gpe_proposer_back_off(node);
	} else if (proposer->phase == GPE_PH_FLUSH) {
		gpe_flush_check(node);
		if (proposer->phase != GPE_PH_FLUSH)
			return;
		if (idle > gpe_ballot_timeout(node))
			gpe_flush_expired(node);
		else
			gpe_flush_check_gone(node);
	} else if (idle > gpe_ballot_timeout(node)) {
		gpe_proposer_back_off(node);
	} else {
		gpe_vote_own(node);
	}
}
