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
 * The promise wait is GPE_PROMISE_WAIT_NS (100 ms), and the ballot timeout is
 * gpe_ballot_timeout() (1 s without progress); both grow with the largest RTO.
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
#include "detect/lease.h"
#include "detect/multihome.h"
#include "detect/path.h"
#include "detect/timeout.h"
#include "directory/snapshot.h"
#include "cluster/acceptor.h"
#include "cluster/admission.h"
#include "cluster/clique.h"
#include "cluster/fsm.h"
#include "cluster/proposal.h"
#include "cluster/paxos.h"

/* Abort the ballot, and allow the next one after a random backoff. */
static void gpe_proposer_back_off(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;

	gpe_proposer_abort(node);
	cl->elect.backoff_until = node->ctx.now + gpe_paxos_backoff(node);
}

bool gpe_proposer_in_phase(const struct gpe_node *node, u64 closing,
			   const struct gpe_ballot *ballot,
			   enum gpe_phase phase)
{
	const struct gpe_proposer *proposer = &node->cluster->proposer;

	return proposer->phase == phase && proposer->closing == closing &&
	       !gpe_ballot_cmp(&proposer->ballot, ballot);
}

struct gpe_voter *gpe_proposer_find_voter(struct gpe_node *node, u8 path)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	const struct gpe_path *p = &node->path[path];
	u32 i;

	if (proposer->phase == GPE_PH_IDLE)
		return NULL;
	for (i = 0; i < proposer->n; i++)
		if (!proposer->voter[i].self &&
		    proposer->voter[i].id == p->id &&
		    proposer->voter[i].inc == p->inc)
			return &proposer->voter[i];
	return NULL;
}

static struct gpe_voter *gpe_voter_add(struct gpe_proposer *proposer, u32 id,
				       u64 inc)
{
	struct gpe_voter *voter = &proposer->voter[proposer->n++];

	memset(voter, 0, sizeof(*voter));
	voter->id = id;
	voter->inc = inc;
	voter->path = GPE_NO_PATH;
	return voter;
}

static void gpe_voters_regular(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	const struct gpe_epoch *ep = &node->ctx.ep;
	u32 i;

	for (i = 0; i < ep->n; i++) {
		const struct gpe_epoch_node *enode = &ep->nodes[i];
		struct gpe_voter *voter =
			gpe_voter_add(proposer, enode->id, enode->inc);

		voter->rank = i;
		voter->incumbent = true;
		voter->self = i == ep->self;
		if (!voter->self)
			voter->path =
				gpe_path_lookup(node, enode->id, enode->inc);
	}
}

static void gpe_voters_formation(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_voter *voter =
		gpe_voter_add(proposer, node->ctx.cfg.id, node->ctx.inc);
	u64 paths = gpe_admission_formation(node);

	voter->self = true;
	voter->votes = node->ctx.cfg.votes;
	voter->expected = gpe_expected_votes(node);
	voter->epoch = node->ctx.ep.epoch;
	voter->rank = node->ctx.ep.self;
	for (; paths && proposer->n < GPE_NODES_MAX; paths &= paths - 1) {
		const struct gpe_path *p = &node->path[__ffs64(paths)];

		voter = gpe_voter_add(proposer, p->id, p->inc);
		voter->path = __ffs64(paths);
		voter->votes = p->hb.votes;
		voter->expected = p->hb.expected;
		voter->epoch = p->hb.epoch;
		voter->rank = p->hb.rank;
	}
}

void gpe_proposer_start(struct gpe_node *node, u64 closing)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_proposer *proposer = &cl->proposer;
	const struct gpe_acceptor *acc = gpe_acceptor(node, closing);
	struct gpe_ballot ballot;
	u64 nr = max(cl->max_ballot_nr, acc->promised.nr);
	u32 i;

	gpe_proposer_abort(node);
	ballot.nr = ((nr >> 16) + 1) << 16 | gpe_random(&node->ctx, 1U << 16);
	ballot.id = node->ctx.cfg.id;
	if (ballot.nr >= GPE_EPOCH_LIMIT ||
	    !gpe_acceptor_promise(node, closing, &ballot)) {
		cl->elect.backoff_until =
			node->ctx.now + gpe_paxos_backoff(node);
		return;
	}
	node->ballots++;
	gpe_count(&node->ctx, GPE_CNT_BALLOTS);
	proposer->closing = closing;
	proposer->ballot = ballot;
	proposer->start_ns = node->ctx.now;
	proposer->progress_ns = node->ctx.now;
	proposer->quorum_ns = 0;
	proposer->adopted = false;
	proposer->phase = GPE_PH_PREPARE;
	if (closing)
		gpe_voters_regular(node);
	else
		gpe_voters_formation(node);
	for (i = 0; i < proposer->n; i++)
		if (!proposer->voter[i].self)
			gpe_paxos_queue(node, proposer->voter[i].path,
					GPE_DUE_PREPARE);
	gpe_paxos_arm_timer(node);
	gpe_proposer_rx_promise(node, GPE_NO_PATH, acc->report);
}

/* ---- ACCEPT: votes ---- */

static bool gpe_decided(const struct gpe_node *node)
{
	const struct gpe_proposer *proposer = &node->cluster->proposer;
	u32 i, votes = 0;
	struct gpe_set mask = GPE_SET_NONE;

	for (i = 0; i < proposer->n; i++) {
		if (!proposer->voter[i].accepted)
			continue;
		if (proposer->closing)
			gpe_set_add(&mask, proposer->voter[i].rank);
		votes += proposer->voter[i].votes;
	}
	if (proposer->closing)
		return gpe_quorum(&node->ctx.ep, mask);
	return gpe_majority(votes, proposer->expected, false);
}

/*
 * Announce a new cluster that this node has decided for an earlier proposer,
 * but is not part of. Its nodes have no epoch whose decision they could
 * request; if these packets are lost, a later ballot decides it again.
 */
static void gpe_formation_announce(struct gpe_node *node, u64 paths)
{
	struct gpe_cluster *cl = node->cluster;

	for (; paths; paths &= paths - 1) {
		cl->peer[__ffs64(paths)].decision = 0;
		gpe_paxos_queue(node, __ffs64(paths), GPE_DUE_DECISION);
	}
	cl->elect.backoff_until = node->ctx.now + gpe_paxos_backoff(node);
}

static u64 gpe_proposer_paths(const struct gpe_proposer *proposer)
{
	u64 paths = 0;
	u32 i;

	for (i = 0; i < proposer->n; i++)
		if (proposer->voter[i].path < GPE_PATHS_MAX)
			paths |= BIT_ULL(proposer->voter[i].path);
	return paths;
}

static void gpe_vote_check(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_ballot ballot = cl->proposer.ballot;
	u64 closing = cl->proposer.closing, paths;
	struct gpe_blob *value;
	const struct gpe_decision *dec;

	if (!gpe_decided(node))
		return;
	value = gpe_blob_get(cl->proposer.value);
	paths = gpe_proposer_paths(&cl->proposer);
	gpe_proposer_abort(node);
	gpe_cluster_decided(node, closing, &ballot, value);
	gpe_blob_put(value);
	dec = gpe_decision(node, closing);
	if (dec && dec->epoch == node->ctx.ep.epoch) {
		cl->install_pending = gpe_all(&node->ctx.ep);
		gpe_set_del(&cl->install_pending, node->ctx.ep.self);
		gpe_cluster_send_install(node);
	} else if (!closing) {
		gpe_formation_announce(node, paths);
	}
}

/* Cast this node's own vote, unless a lease grant still forbids it. */
static void gpe_vote_own(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_ballot ballot = proposer->ballot;
	struct gpe_voter *voter = proposer->voter;

	while (!voter->self)
		voter++;
	if (voter->accepted)
		return;
	/* A formation may time out: with more nodes, it may not have to wait. */
	if (proposer->closing)
		proposer->progress_ns = node->ctx.now;
	if (!gpe_acceptor_rx_proposal(node, GPE_NO_PATH, proposer->closing,
				      &ballot, proposer->value)) {
		gpe_proposer_back_off(node);
		return;
	}
	if (gpe_lease_binds(node))
		return;
	voter->accepted = gpe_acceptor_accept(node, proposer->closing, &ballot,
					      proposer->value);
	if (voter->accepted)
		gpe_vote_check(node);
	else
		gpe_proposer_back_off(node);
}

/* ACCEPT also tells the nodes that the view omits to release their grantors. */
static void gpe_vote_begin(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	u32 i;

	proposer->phase = GPE_PH_ACCEPT;
	proposer->progress_ns = node->ctx.now;
	for (i = 0; i < proposer->n; i++)
		if (proposer->voter[i].incumbent || !proposer->closing)
			gpe_paxos_queue(node, proposer->voter[i].path,
					GPE_DUE_ACCEPT);
	gpe_vote_own(node);
}

void gpe_proposer_rx_accepted(struct gpe_node *node, u8 path,
			      const struct gpe_pkt_ballot *v)
{
	struct gpe_voter *voter = gpe_proposer_find_voter(node, path);

	if (!voter ||
	    !gpe_proposer_in_phase(node, v->closing, &v->ballot, GPE_PH_ACCEPT))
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
	struct gpe_blob *blob;
	u32 len = 0, i;
	u8 *p;

	p = gpe_snapshot_create(node, &len);
	if (!p)
		return;
	blob = gpe_blob_new(len);
	if (blob) {
		memcpy(blob->data, p, len);
		gpe_blob_put(proposer->snapshot);
		proposer->snapshot = blob;
		/*
		 * Serve the newcomers' earlier GETs now, to save a round trip.
		 */
		for (i = 0; i < proposer->n; i++)
			if (proposer->voter[i].included &&
			    !proposer->voter[i].incumbent)
				gpe_paxos_queue(node, proposer->voter[i].path,
						GPE_DUE_PART);
	}
	gpe_free(p);
}

static void gpe_flush_check(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	bool all = true, newcomers = false;
	u32 i;

	if (proposer->phase != GPE_PH_FLUSH)
		return;
	for (i = 0; i < proposer->n; i++) {
		struct gpe_voter *voter = &proposer->voter[i];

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
	struct gpe_ballot ballot = proposer->ballot;
	u32 i;

	proposer->phase = GPE_PH_FLUSH;
	proposer->progress_ns = node->ctx.now;
	if (!gpe_acceptor_rx_proposal(node, GPE_NO_PATH, proposer->closing,
				      &ballot, proposer->value)) {
		gpe_proposer_back_off(node);
		return;
	}
	for (i = 0; i < proposer->n; i++)
		if (proposer->voter[i].included && !proposer->voter[i].self)
			gpe_paxos_queue(node, proposer->voter[i].path,
					GPE_DUE_PROPOSE);
	gpe_flush_check(node);
}

void gpe_proposer_rx_ready(struct gpe_node *node, u8 path,
			   const struct gpe_pkt_ballot *v)
{
	struct gpe_voter *voter = gpe_proposer_find_voter(node, path);
	struct gpe_proposer *proposer = &node->cluster->proposer;

	if (!voter || !voter->included ||
	    !gpe_proposer_in_phase(node, v->closing, &v->ballot, GPE_PH_FLUSH))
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
	u32 i, votes = 0, expected = 0;

	*all = true;
	for (i = 0; i < proposer->n; i++) {
		const struct gpe_voter *voter = &proposer->voter[i];

		expected = max(expected, voter->expected);
		if (voter->promised) {
			votes += voter->votes;
			if (proposer->closing)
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

/* Return true if @val contains an incarnation that has promised. */
static bool gpe_value_has_promiser(const struct gpe_proposer *proposer,
				   const struct gpe_value *val)
{
	u32 i, k;

	for (i = 0; i < proposer->n; i++) {
		const struct gpe_voter *voter = &proposer->voter[i];

		for (k = 0; voter->promised && k < val->next.n; k++)
			if (val->next.nodes[k].id == voter->id &&
			    val->next.nodes[k].inc == voter->inc)
				return true;
	}
	return false;
}

/*
 * Adopt the value accepted in the highest ballot, if any. When a new cluster is
 * formed (instance 0), that value is not binding if a promising node is already
 * in its epoch or a later one, if it lists no promising node, or if they lack a
 * majority of its expected votes. This is safe: a majority of the expected
 * votes accepts the new value and never enters the old, which thus gets no
 * quorum.
 */
static int gpe_adopt_value(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_proposer *proposer = &cl->proposer;
	const struct gpe_voter *best = NULL;
	struct gpe_promise pr, top = { .epoch = 0 };
	u32 i, votes = 0;
	u64 epoch = 0;

	for (i = 0; i < proposer->n; i++) {
		const struct gpe_voter *voter = &proposer->voter[i];

		if (!voter->promised ||
		    gpe_promise_get(voter->promise->data, voter->promise->len,
				    &pr))
			continue;
		epoch = max(epoch, pr.epoch);
		votes += voter->votes;
		if (!pr.value_len)
			continue;
		if (!best || gpe_ballot_cmp(&pr.accepted, &top.accepted) > 0) {
			best = voter;
			top = pr;
		}
	}
	if (!best)
		return 0;
	if (gpe_value_get(top.value, top.value_len, &cl->val))
		return -EINVAL;
	proposer->expected = gpe_form_votes(&cl->val.next);
	proposer->adopted = cl->val.closing == proposer->closing &&
			    (proposer->closing ||
			     (cl->val.next.epoch > epoch &&
			      gpe_value_has_promiser(proposer, &cl->val) &&
			      gpe_majority(votes, proposer->expected, false)));
	gpe_value_free(&cl->val);
	if (!proposer->adopted)
		return 0;
	gpe_blob_put(proposer->value);
	proposer->value = gpe_blob_new(top.value_len);
	if (!proposer->value)
		return -ENOMEM;
	memcpy(proposer->value->data, top.value, top.value_len);
	return 0;
}

static void gpe_prepare_check(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	bool all;

	if (proposer->phase != GPE_PH_PREPARE)
		return;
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
		    GPE_PROMISE_WAIT_NS + node->response_max_ns &&
	    node->ctx.now - proposer->quorum_ns <
		    GPE_PROMISE_WAIT_NS + 4 * node->response_max_ns)
		return;
	if (gpe_adopt_value(node))
		return;
	if (!proposer->adopted && gpe_proposal_build(node))
		return;
	if (proposer->adopted || !proposer->closing)
		gpe_vote_begin(node);
	else
		gpe_flush_begin(node);
}

void gpe_proposer_rx_promise(struct gpe_node *node, u8 path,
			     struct gpe_blob *blob)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_voter *voter = NULL;
	struct gpe_promise pr;
	u32 i;

	if (path != GPE_NO_PATH)
		voter = gpe_proposer_find_voter(node, path);
	else
		for (i = 0; i < proposer->n; i++)
			if (proposer->voter[i].self)
				voter = &proposer->voter[i];
	if (!voter || voter->promised || proposer->phase != GPE_PH_PREPARE)
		return;
	if (gpe_promise_get(blob->data, blob->len, &pr)) {
		gpe_count(&node->ctx, GPE_CNT_DROP_MALFORMED);
		return;
	}
	node->max_epoch = max(node->max_epoch, pr.max_epoch);
	/* The node may have had no path when the ballot started. */
	if (voter->path == GPE_NO_PATH)
		voter->path = path;
	voter->promised = true;
	voter->promise = gpe_blob_get(blob);
	proposer->progress_ns = node->ctx.now;
	gpe_prepare_check(node);
}

void gpe_proposer_rx_nack(struct gpe_node *node, u64 closing,
			  const struct gpe_ballot *ballot, u64 nr)
{
	struct gpe_cluster *cl = node->cluster;

	if (cl->proposer.phase == GPE_PH_IDLE ||
	    cl->proposer.closing != closing ||
	    gpe_ballot_cmp(&cl->proposer.ballot, ballot) ||
	    nr >= GPE_EPOCH_LIMIT)
		return;
	cl->max_ballot_nr = max(cl->max_ballot_nr, nr);
	gpe_proposer_back_off(node);
}

/* ---- timeouts ---- */

/*
 * Restart the ballot without the nodes that did not finish the flush in time.
 */
static void gpe_flush_expired(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_proposer *proposer = &cl->proposer;
	bool failed = gpe_set_has(cl->flush_failed, node->ctx.ep.self);
	u64 closing = proposer->closing;
	u32 i;

	for (i = 0; i < proposer->n; i++) {
		const struct gpe_voter *voter = &proposer->voter[i];

		if (!voter->included || voter->ready)
			continue;
		if (voter->incumbent)
			gpe_set_add(&cl->flush_failed, voter->rank);
		else
			gpe_flap_hold_off(node, &node->path[voter->path]);
	}
	/*
	 * If the proposer itself lacks a stream item, assume that the node
	 * which holds it has failed: a new ballot computes a new cut. After a
	 * second timeout, assume that the item is lost for good (a forged ACK
	 * can make its holder free it), and rejoin.
	 */
	if (failed && !cl->prop.ready)
		gpe_cluster_rejoin(node, GPE_NODE_REASON_UNRECOVERABLE);
	else
		gpe_proposer_start(node, closing);
}

/*
 * Restart the ballot at once if a proposed newcomer has restarted or joined
 * elsewhere. The other nodes have not timed out, and are not marked as failed.
 */
static void gpe_flush_check_newcomers(struct gpe_node *node)
{
	const struct gpe_proposer *proposer = &node->cluster->proposer;
	bool gone = false;
	u32 i;

	for (i = 0; i < proposer->n; i++) {
		const struct gpe_voter *voter = &proposer->voter[i];
		struct gpe_path *p;

		if (!voter->included || voter->incumbent || voter->ready)
			continue;
		p = &node->path[voter->path];
		if (p->id == voter->id && p->inc == voter->inc &&
		    p->hb.state == GPE_ST_JOINING)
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
	u32 i;

	for (i = 0; i < proposer->n; i++) {
		struct gpe_voter *voter = &proposer->voter[i];

		if (voter->self)
			continue;
		if (voter->incumbent && voter->path == GPE_NO_PATH)
			voter->path =
				gpe_path_lookup(node, voter->id, voter->inc);
		if (proposer->phase == GPE_PH_PREPARE && !voter->promised)
			gpe_paxos_retransmit(node, voter->path,
					     GPE_DUE_PREPARE);
		if (proposer->phase == GPE_PH_FLUSH && voter->included &&
		    !voter->ready)
			gpe_paxos_retransmit(node, voter->path,
					     GPE_DUE_PROPOSE);
		if (proposer->phase == GPE_PH_ACCEPT && !voter->accepted &&
		    (voter->incumbent || !proposer->closing))
			gpe_paxos_retransmit(node, voter->path, GPE_DUE_ACCEPT);
	}
}

void gpe_proposer_tick(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_proposer *proposer = &cl->proposer;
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
			gpe_flush_check_newcomers(node);
	} else if (idle > gpe_ballot_timeout(node)) {
		gpe_proposer_back_off(node);
	} else {
		gpe_vote_own(node);
	}
}
