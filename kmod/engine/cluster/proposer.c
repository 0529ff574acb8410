// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Phases of a ballot, as its leader sees it:
 *
 *                 a quorum promised, all unsuspected
 *                 answered or 100 ms later
 *   [idle] --> [prepare] ------------------> [flush] --> [accept] --> decided
 *     ^            |  \                         |  all READY   ^  a quorum
 *     |            |   \ formation, or a value  |              |  accepted
 *     |            |    \ accepted earlier      |              |
 *     |            |     `----------------------|--------------'
 *     |            | a higher ballot, or        | no progress for 1 s:
 *     '------------+ no quorum in time          | again without those
 *                  '----------------------------'
 *
 * This is single-decree Paxos (Lamport, The part-time parliament, TOCS 1998),
 * one instance for each epoch, with two additions. The leader asks for votes
 * only when every node of the proposal says that it holds all of the cut. So
 * each node of a decided view can install it without the others. And the leader
 * may leave out nodes that have promised. So a node that does not get ready
 * costs a second, and does not stop the cluster.
 *
 * Ballot numbers end in 16 random bits. A node that restarts under its id does
 * not know its old ballots, and must not use a number again.
 */
#include "cluster/proposer.h"
#include "base/epoch.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "wire/value.h"
#include "detect/flap.h"
#include "detect/multihome.h"
#include "detect/path.h"
#include "detect/timeout.h"
#include "directory/snapshot.h"
#include "cluster/acceptor.h"
#include "cluster/clique.h"
#include "cluster/fsm.h"
#include "cluster/proposal.h"
#include "cluster/paxos.h"

/* Gives up for now, and tries again after a random time. */
static void gpe_ballot_back_off(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;

	gpe_ballot_abort(node);
	cl->start_ns = node->run.now + gpe_backoff(node);
}

bool gpe_ballot_is(const struct gpe_node *node, u64 closing,
		   const struct gpe_ballot *ballot, enum gpe_phase phase)
{
	const struct gpe_lead *lead = &node->cluster->lead;

	return lead->phase == phase && lead->closing == closing &&
	       !gpe_ballot_cmp(&lead->ballot, ballot);
}

struct gpe_voter *gpe_ballot_voter(struct gpe_node *node, u8 path)
{
	struct gpe_lead *lead = &node->cluster->lead;
	const struct gpe_path *p = &node->path[path];
	u32 i;

	if (lead->phase == GPE_PH_IDLE)
		return NULL;
	for (i = 0; i < lead->n; i++)
		if (!lead->voter[i].self && lead->voter[i].id == p->id &&
		    lead->voter[i].inc == p->inc)
			return &lead->voter[i];
	return NULL;
}

static struct gpe_voter *gpe_voter_add(struct gpe_lead *lead, u32 id, u64 inc)
{
	struct gpe_voter *voter = &lead->voter[lead->n++];

	memset(voter, 0, sizeof(*voter));
	voter->id = id;
	voter->inc = inc;
	voter->path = GPE_NO_PATH;
	return voter;
}

static void gpe_voters_regular(struct gpe_node *node)
{
	struct gpe_lead *lead = &node->cluster->lead;
	const struct gpe_epoch *ep = &node->run.ep;
	u32 i;

	for (i = 0; i < ep->n; i++) {
		const struct gpe_seat *seat = &ep->seat[i];
		struct gpe_voter *voter =
			gpe_voter_add(lead, seat->id, seat->inc);

		voter->rank = i;
		voter->old = true;
		voter->self = i == ep->self;
		if (!voter->self)
			voter->path =
				gpe_detect_path(node, seat->id, seat->inc);
	}
}

static void gpe_voters_formation(struct gpe_node *node)
{
	struct gpe_lead *lead = &node->cluster->lead;
	struct gpe_voter *voter =
		gpe_voter_add(lead, node->run.cfg.id, node->run.inc);
	u32 i;

	voter->self = true;
	voter->votes = node->run.cfg.votes;
	voter->expected = gpe_expected(node);
	voter->epoch = node->run.ep.epoch;
	voter->rank = node->run.ep.self;
	for (i = 0; i < GPE_PATHS_MAX && lead->n < GPE_NODES_MAX; i++) {
		const struct gpe_path *p = &node->path[i];

		if (!gpe_form_cand(node, i))
			continue;
		voter = gpe_voter_add(lead, p->id, p->inc);
		voter->path = i;
		voter->votes = p->votes;
		voter->expected = p->expected;
		voter->epoch = p->beat_epoch;
		voter->rank = p->rank;
	}
}

void gpe_ballot_start(struct gpe_node *node, u64 closing)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_lead *lead = &cl->lead;
	const struct gpe_acceptor *acc = gpe_acceptor(node, closing);
	struct gpe_ballot ballot;
	u64 nr = max(cl->max_nr, acc->promised.nr);
	u32 i;

	gpe_ballot_abort(node);
	ballot.nr = ((nr >> 16) + 1) << 16 | gpe_random(&node->run, 1U << 16);
	ballot.id = node->run.cfg.id;
	if (ballot.nr >= GPE_EPOCH_TOP ||
	    !gpe_accept_promise(node, closing, &ballot)) {
		cl->start_ns = node->run.now + gpe_backoff(node);
		return;
	}
	node->ballots++;
	gpe_count(&node->run, GPE_CNT_BALLOTS);
	lead->closing = closing;
	lead->ballot = ballot;
	lead->began_ns = node->run.now;
	lead->moved_ns = node->run.now;
	lead->quorum_ns = 0;
	lead->inherited = false;
	lead->phase = GPE_PH_PREPARE;
	if (closing)
		gpe_voters_regular(node);
	else
		gpe_voters_formation(node);
	for (i = 0; i < lead->n; i++)
		if (!lead->voter[i].self)
			gpe_due(node, lead->voter[i].path, GPE_DUE_PREPARE);
	gpe_cluster_look_soon(node);
	gpe_ballot_promise(node, GPE_NO_PATH, acc->report);
}

/* ---- ACCEPT: votes ---- */

static bool gpe_decided(const struct gpe_node *node)
{
	const struct gpe_lead *lead = &node->cluster->lead;
	u32 i, votes = 0;
	struct gpe_set mask = GPE_SET_NONE;

	for (i = 0; i < lead->n; i++) {
		if (!lead->voter[i].accepted)
			continue;
		if (lead->closing)
			gpe_set_add(&mask, lead->voter[i].rank);
		votes += lead->voter[i].votes;
	}
	if (lead->closing)
		return gpe_quorum(&node->run.ep, mask);
	return gpe_majority(votes, lead->expected, false);
}

/*
 * This node has led a formation that it had taken over, and is not in it
 * itself. Tell the nodes that are in it: they know no epoch that they could ask
 * about. If these packets are lost, the formation is decided once more.
 */
static void gpe_formed_tell(struct gpe_node *node, u64 paths)
{
	struct gpe_cluster *cl = node->cluster;

	for (; paths; paths &= paths - 1) {
		cl->path[__ffs64(paths)].decision = 0;
		gpe_due(node, __ffs64(paths), GPE_DUE_DECISION);
	}
	cl->start_ns = node->run.now + gpe_backoff(node);
}

static u64 gpe_lead_paths(const struct gpe_lead *lead)
{
	u64 paths = 0;
	u32 i;

	for (i = 0; i < lead->n; i++)
		if (lead->voter[i].path < GPE_PATHS_MAX)
			paths |= BIT_ULL(lead->voter[i].path);
	return paths;
}

static void gpe_vote_check(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_ballot ballot = cl->lead.ballot;
	u64 closing = cl->lead.closing, paths;
	struct gpe_blob *value;
	const struct gpe_decision *dec;

	if (!gpe_decided(node))
		return;
	value = gpe_blob_get(cl->lead.value);
	paths = gpe_lead_paths(&cl->lead);
	gpe_ballot_abort(node);
	gpe_cluster_decided(node, closing, &ballot, value);
	gpe_blob_put(value);
	dec = gpe_decision(node, closing);
	if (dec && dec->epoch == node->run.ep.epoch) {
		cl->install = gpe_all(&node->run.ep);
		gpe_set_del(&cl->install, node->run.ep.self);
		gpe_install_tell(node);
	} else if (!closing) {
		gpe_formed_tell(node, paths);
	}
}

static void gpe_vote_begin(struct gpe_node *node)
{
	struct gpe_lead *lead = &node->cluster->lead;
	struct gpe_ballot ballot = lead->ballot;
	u32 i;

	if (!gpe_accept_value(node, GPE_NO_PATH, lead->closing, &ballot,
			      lead->value)) {
		gpe_ballot_back_off(node);
		return;
	}
	/*
	 * This node has given its word to a sequencer that is left out. It
	 * votes when the word has expired: the next tick comes here again.
	 */
	if (node->run.now < node->cluster->prop.word_ns) {
		gpe_timer_sooner(&node->run, &node->cluster->tm,
				 node->cluster->prop.word_ns);
		return;
	}
	if (!gpe_accept_vote(node, lead->closing, &ballot, lead->value)) {
		gpe_ballot_back_off(node);
		return;
	}
	lead->phase = GPE_PH_ACCEPT;
	lead->moved_ns = node->run.now;
	for (i = 0; i < lead->n; i++) {
		struct gpe_voter *voter = &lead->voter[i];

		if (voter->self)
			voter->accepted = true;
		else if (voter->old || !lead->closing)
			gpe_due(node, voter->path, GPE_DUE_ACCEPT);
	}
	gpe_vote_check(node);
}

void gpe_ballot_accepted(struct gpe_node *node, u8 path,
			 const struct gpe_pkt_ballot *v)
{
	struct gpe_voter *voter = gpe_ballot_voter(node, path);

	if (!voter ||
	    !gpe_ballot_is(node, v->closing, &v->ballot, GPE_PH_ACCEPT))
		return;
	if (v->closing && !voter->old)
		return;
	if (!voter->accepted)
		node->cluster->lead.moved_ns = node->run.now;
	voter->accepted = true;
	gpe_vote_check(node);
}

/* ---- FLUSH: nodes get ready ---- */

/*
 * Makes the directory as of the cut, for newcomers. Called when the leader has
 * the log up to the cut.
 */
static void gpe_lead_snapshot(struct gpe_node *node)
{
	struct gpe_lead *lead = &node->cluster->lead;
	struct gpe_blob *blob;
	u32 len = 0, i;
	u8 *p;

	p = gpe_dir_snapshot(node, &len);
	if (!p)
		return;
	blob = gpe_blob_new(len);
	if (blob) {
		memcpy(blob->data, p, len);
		gpe_blob_put(lead->dir);
		lead->dir = blob;
		/*
		 * Newcomers have asked for it before, and may be far away. Do
		 * not make them ask again.
		 */
		for (i = 0; i < lead->n; i++)
			if (lead->voter[i].in && !lead->voter[i].old)
				gpe_due(node, lead->voter[i].path,
					GPE_DUE_PART);
	}
	gpe_free(p);
}

static void gpe_flush_check(struct gpe_node *node)
{
	struct gpe_lead *lead = &node->cluster->lead;
	bool all = true, newcomers = false;
	u32 i;

	if (lead->phase != GPE_PH_FLUSH)
		return;
	for (i = 0; i < lead->n; i++) {
		struct gpe_voter *voter = &lead->voter[i];

		if (!voter->in)
			continue;
		if (voter->self && node->cluster->prop.ready && !voter->ready) {
			voter->ready = true;
			lead->moved_ns = node->run.now;
		}
		newcomers |= !voter->old;
		all &= voter->ready;
	}
	if (newcomers && !lead->dir && node->cluster->prop.ready)
		gpe_lead_snapshot(node);
	if (all)
		gpe_vote_begin(node);
}

static void gpe_flush_begin(struct gpe_node *node)
{
	struct gpe_lead *lead = &node->cluster->lead;
	struct gpe_ballot ballot = lead->ballot;
	u32 i;

	lead->phase = GPE_PH_FLUSH;
	lead->moved_ns = node->run.now;
	if (!gpe_accept_value(node, GPE_NO_PATH, lead->closing, &ballot,
			      lead->value)) {
		gpe_ballot_back_off(node);
		return;
	}
	for (i = 0; i < lead->n; i++)
		if (lead->voter[i].in && !lead->voter[i].self)
			gpe_due(node, lead->voter[i].path, GPE_DUE_PROPOSE);
	gpe_flush_check(node);
}

void gpe_ballot_ready(struct gpe_node *node, u8 path,
		      const struct gpe_pkt_ballot *v)
{
	struct gpe_voter *voter = gpe_ballot_voter(node, path);
	struct gpe_lead *lead = &node->cluster->lead;

	if (!voter || !voter->in ||
	    !gpe_ballot_is(node, v->closing, &v->ballot, GPE_PH_FLUSH))
		return;
	if (!voter->ready &&
	    ((v->flags & GPE_VF_DONE) || voter->progress != v->nonce))
		lead->moved_ns = node->run.now;
	voter->progress = v->nonce;
	if (v->flags & GPE_VF_DONE)
		voter->ready = true;
	gpe_flush_check(node);
}

/* ---- PREPARE: promises ---- */

/*
 * Does the participant say that it does not hear this node? Then it has not got
 * PREPARE either, and there is no promise to wait for.
 */
static bool gpe_voter_deaf(const struct gpe_node *node,
			   const struct gpe_voter *voter)
{
	return voter->path < GPE_PATHS_MAX && node->path[voter->path].up &&
	       !node->path[voter->path].hears_me;
}

/*
 * Has a quorum promised? @all: nobody is left whose promise is worth waiting
 * for.
 */
static bool gpe_promised_enough(const struct gpe_node *node, bool *all)
{
	const struct gpe_lead *lead = &node->cluster->lead;
	struct gpe_set suspects = gpe_detect_suspects(node);
	struct gpe_set mask = GPE_SET_NONE;
	u32 i, votes = 0, expected = 0;

	*all = true;
	for (i = 0; i < lead->n; i++) {
		const struct gpe_voter *voter = &lead->voter[i];

		expected = max(expected, voter->expected);
		if (voter->promised) {
			votes += voter->votes;
			if (lead->closing)
				gpe_set_add(&mask, voter->rank);
		} else if ((!lead->closing ||
			    !gpe_set_has(suspects, voter->rank)) &&
			   !gpe_voter_deaf(node, voter)) {
			*all = false;
		}
	}
	if (lead->closing)
		return gpe_quorum(&node->run.ep, mask);
	return gpe_majority(votes, expected, false);
}

/* Is a node that has promised in the value, with its present incarnation? */
static bool gpe_value_alive(const struct gpe_lead *lead,
			    const struct gpe_value *val)
{
	u32 i, k;

	for (i = 0; i < lead->n; i++) {
		const struct gpe_voter *voter = &lead->voter[i];

		for (k = 0; voter->promised && k < val->next.n; k++)
			if (val->next.seat[k].id == voter->id &&
			    val->next.seat[k].inc == voter->inc)
				return true;
	}
	return false;
}

/*
 * Takes over the value that was accepted in the highest ballot, if there is
 * one. An accepted formation binds nobody if a participant is already in the
 * epoch that it made, or in a later one; if no participant is in it; or if the
 * participants are too few to decide it, since it expects more votes than they do
 * now. That is safe: more than half of the expected votes accept the new formation
 * and then never enter the old one, so too few are left to go on in it.
 */
static int gpe_inherit(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_lead *lead = &cl->lead;
	const struct gpe_voter *best = NULL;
	struct gpe_promise pr, top = { .epoch = 0 };
	u32 i, votes = 0;
	u64 epoch = 0;

	for (i = 0; i < lead->n; i++) {
		const struct gpe_voter *voter = &lead->voter[i];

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
	lead->expected = gpe_form_votes(&cl->val.next);
	lead->inherited = cl->val.closing == lead->closing &&
			  (lead->closing ||
			   (cl->val.next.epoch > epoch &&
			    gpe_value_alive(lead, &cl->val) &&
			    gpe_majority(votes, lead->expected, false)));
	gpe_value_free(&cl->val);
	if (!lead->inherited)
		return 0;
	gpe_blob_put(lead->value);
	lead->value = gpe_blob_new(top.value_len);
	if (!lead->value)
		return -ENOMEM;
	memcpy(lead->value->data, top.value, top.value_len);
	return 0;
}

static void gpe_prepare_check(struct gpe_node *node)
{
	struct gpe_lead *lead = &node->cluster->lead;
	bool all;

	if (lead->phase != GPE_PH_PREPARE)
		return;
	if (!gpe_promised_enough(node, &all))
		return;
	if (!lead->quorum_ns)
		lead->quorum_ns = node->run.now;
	/*
	 * Wait for the other promises for a while. A promise that comes in many
	 * parts gets more time, but only some round trips.
	 */
	if (!all &&
	    node->run.now - max(lead->quorum_ns, lead->moved_ns) <
		    GPE_PROMISE_WAIT_NS + node->slow_ns &&
	    node->run.now - lead->quorum_ns <
		    GPE_PROMISE_WAIT_NS + 4 * node->slow_ns)
		return;
	if (gpe_inherit(node))
		return;
	if (!lead->inherited && gpe_propose(node))
		return;
	if (lead->inherited || !lead->closing)
		gpe_vote_begin(node);
	else
		gpe_flush_begin(node);
}

void gpe_ballot_promise(struct gpe_node *node, u8 path, struct gpe_blob *blob)
{
	struct gpe_lead *lead = &node->cluster->lead;
	struct gpe_voter *voter = NULL;
	struct gpe_promise pr;
	u32 i;

	if (path != GPE_NO_PATH)
		voter = gpe_ballot_voter(node, path);
	else
		for (i = 0; i < lead->n; i++)
			if (lead->voter[i].self)
				voter = &lead->voter[i];
	if (!voter || voter->promised || lead->phase != GPE_PH_PREPARE)
		return;
	if (gpe_promise_get(blob->data, blob->len, &pr)) {
		gpe_count(&node->run, GPE_CNT_DROP_MALFORMED);
		return;
	}
	node->max_epoch = max(node->max_epoch, pr.max_epoch);
	/* Its node may have had no path when the ballot began. */
	if (voter->path == GPE_NO_PATH)
		voter->path = path;
	voter->promised = true;
	voter->promise = gpe_blob_get(blob);
	lead->moved_ns = node->run.now;
	gpe_prepare_check(node);
}

void gpe_ballot_nak(struct gpe_node *node, u64 closing,
		    const struct gpe_ballot *ballot, u64 nr)
{
	struct gpe_cluster *cl = node->cluster;

	if (cl->lead.phase == GPE_PH_IDLE || cl->lead.closing != closing ||
	    gpe_ballot_cmp(&cl->lead.ballot, ballot) || nr >= GPE_EPOCH_TOP)
		return;
	cl->max_nr = max(cl->max_nr, nr);
	gpe_ballot_back_off(node);
}

/* ---- time limits ---- */

/*
 * Some nodes were not ready in time, and hold up all others. Tries again
 * without them.
 */
static void gpe_flush_expired(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_lead *lead = &cl->lead;
	bool failed = gpe_set_has(cl->failed, node->run.ep.self);
	u64 closing = lead->closing;
	u32 i;

	for (i = 0; i < lead->n; i++) {
		const struct gpe_voter *voter = &lead->voter[i];

		if (!voter->in || voter->ready)
			continue;
		if (voter->old)
			gpe_set_add(&cl->failed, voter->rank);
		else
			gpe_detect_hold_off(node, &node->path[voter->path]);
	}
	/*
	 * If the leader itself lacks an item, its holder is probably gone, and
	 * a new ballot makes a new cut. If that does not help, the holder has
	 * dropped the item: a forged confirmation said that it was here. Then
	 * this node cannot follow, and others have to lead.
	 */
	if (failed && !cl->prop.ready)
		gpe_cluster_restart(node, "lacks what nobody has any more");
	else
		gpe_ballot_start(node, closing);
}

/*
 * Newcomers of the proposal that have joined elsewhere, or have restarted, will
 * not get ready. Tries again without them at once. Other nodes do not count as
 * failed, since they had no time yet.
 */
static void gpe_flush_gone(struct gpe_node *node)
{
	const struct gpe_lead *lead = &node->cluster->lead;
	bool gone = false;
	u32 i;

	for (i = 0; i < lead->n; i++) {
		const struct gpe_voter *voter = &lead->voter[i];
		struct gpe_path *p;

		if (!voter->in || voter->old || voter->ready)
			continue;
		p = &node->path[voter->path];
		if (p->id == voter->id && p->inc == voter->inc &&
		    p->state == GPE_ST_FRESH)
			continue;
		gpe_detect_hold_off(node, p);
		gone = true;
	}
	if (gone)
		gpe_ballot_start(node, lead->closing);
}

static void gpe_ballot_repeat(struct gpe_node *node)
{
	struct gpe_lead *lead = &node->cluster->lead;
	u32 i;

	for (i = 0; i < lead->n; i++) {
		struct gpe_voter *voter = &lead->voter[i];

		if (voter->self)
			continue;
		if (voter->old && voter->path == GPE_NO_PATH)
			voter->path =
				gpe_detect_path(node, voter->id, voter->inc);
		if (lead->phase == GPE_PH_PREPARE && !voter->promised)
			gpe_due_again(node, voter->path, GPE_DUE_PREPARE);
		if (lead->phase == GPE_PH_FLUSH && voter->in && !voter->ready)
			gpe_due_again(node, voter->path, GPE_DUE_PROPOSE);
		if (lead->phase == GPE_PH_ACCEPT && !voter->accepted &&
		    (voter->old || !lead->closing))
			gpe_due_again(node, voter->path, GPE_DUE_ACCEPT);
	}
}

void gpe_ballot_tick(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_lead *lead = &cl->lead;
	u64 idle = node->run.now - lead->moved_ns;

	if (lead->phase == GPE_PH_IDLE)
		return;
	gpe_ballot_repeat(node);
	if (lead->phase == GPE_PH_PREPARE) {
		gpe_prepare_check(node);
		if (lead->phase != GPE_PH_PREPARE)
			return;
		if (lead->closing &&
		    idle > 2 * (node->run.cfg.detect_ns + node->slow_ns))
			gpe_cluster_suspend(node, "no quorum promises");
		else if (!lead->closing && idle > gpe_ready_wait(node))
			gpe_ballot_back_off(node);
	} else if (lead->phase == GPE_PH_FLUSH) {
		gpe_flush_check(node);
		if (lead->phase != GPE_PH_FLUSH)
			return;
		if (idle > gpe_ready_wait(node))
			gpe_flush_expired(node);
		else
			gpe_flush_gone(node);
	} else if (idle > gpe_ready_wait(node)) {
		gpe_ballot_back_off(node);
	}
}
