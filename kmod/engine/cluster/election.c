// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * A ballot for the current epoch is started by a node that hears a quorum and
 * is heard by it: at once by the first of these nodes, see gpe_first_heard().
 * The others wait. If nothing has come of it, each of them tries after a random
 * time, so that two leaders do not overtake each other for ever. A formation
 * (instance 0) works in the same way, among nodes that are in no chain or
 * cannot go on in theirs.
 */
#include "cluster/election.h"
#include "base/epoch.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "detect/multihome.h"
#include "detect/path.h"
#include "detect/timeout.h"
#include "cluster/proposer.h"
#include "cluster/clique.h"
#include "cluster/fsm.h"
#include "cluster/paxos.h"

/* ---- reasons for a ballot ---- */

/*
 * Are there two nodes of the view that do not hear each other, neither
 * suspected?
 */
static bool gpe_cluster_deaf(const struct gpe_node *node)
{
	struct gpe_set suspects = gpe_detect_suspects(node);
	struct gpe_set heard = gpe_ranks_heard(node);

	if (!gpe_set_subset(gpe_all(&node->run.ep),
			    gpe_set_or(heard, suspects)))
		return true;
	return !gpe_paths_clique(node, gpe_ranks_paths(node, heard));
}

/*
 * Does a node that is heard say that it hears nobody of the view? Then the
 * fault is on its side, and it is not necessary to wait for what the others
 * say.
 */
static bool gpe_one_deaf(const struct gpe_node *node)
{
	u64 paths = gpe_ranks_paths(node, gpe_all(&node->run.ep)), left;

	for (left = paths; left; left &= left - 1) {
		const struct gpe_path *p = &node->path[__ffs64(left)];

		if (gpe_path_here(node, p) && !p->hears_me &&
		    p->beat_epoch == node->run.ep.epoch && !(p->hears & paths))
			return true;
	}
	return false;
}

static bool gpe_deaf_long(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;

	if (gpe_one_deaf(node))
		return true;
	if (!gpe_cluster_deaf(node)) {
		cl->deaf_ns = 0;
		return false;
	}
	if (!cl->deaf_ns)
		cl->deaf_ns = node->run.now;
	/*
	 * A peer reports a loss only after the detection time. Wait half of it
	 * again, so that all nodes have the same reports.
	 */
	return 2 * (node->run.now - cl->deaf_ns) >
	       node->run.cfg.detect_ns + 2 * node->slow_ns;
}

static bool gpe_newcomer_waits(const struct gpe_node *node)
{
	u64 paths = gpe_ranks_paths(node, gpe_ranks_heard(node));
	u32 i;

	if (node->run.ep.n >= GPE_NODES_MAX || gpe_cluster_yields(node))
		return false;
	for (i = 0; i < node->paths_end; i++)
		if (gpe_newcomer_ok(node, i) && gpe_all_mutual(node, i, paths))
			return true;
	return false;
}

/* Votes and expected votes change only with a view. Do they ask for a new one? */
static bool gpe_settings_differ(const struct gpe_node *node)
{
	u32 expected = gpe_expected(node), i;

	for (i = 0; i < node->run.ep.n; i++) {
		const struct gpe_seat *seat = &node->run.ep.seat[i];
		const struct gpe_path *p;

		if (i == node->run.ep.self) {
			if (seat->votes != node->run.cfg.votes)
				return true;
			continue;
		}
		if (seat->path >= GPE_PATHS_MAX)
			return false;
		p = &node->path[seat->path];
		if (!p->up || p->beat_epoch != node->run.ep.epoch)
			return false;
		if (seat->votes != p->votes)
			return true;
		expected = max(expected, p->expected);
	}
	return gpe_expected_least(&node->run.ep, expected) !=
	       node->run.ep.expected;
}

/* Has the leader that this node promised to made no progress for too long? */
static bool gpe_contact_lost(const struct gpe_node *node)
{
	return node->run.now - node->cluster->contact_ns >
	       2 * gpe_ready_wait(node);
}

/* Does another node make progress with a ballot that this one has promised? */
static bool gpe_led_by_other(const struct gpe_node *node, u64 closing)
{
	const struct gpe_cluster *cl = node->cluster;
	const struct gpe_acceptor *acc = &cl->acc[closing != 0];
	u32 i;

	if (!acc->promised.id || acc->promised.id == node->run.cfg.id ||
	    acc->closing != closing || gpe_contact_lost(node))
		return false;
	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (p->used && p->id == acc->promised.id && p->up && !p->bye &&
		    p->hears_me)
			return !closing ||
			       (p->seat < node->run.ep.n &&
				gpe_set_has(gpe_ranks_heard(node), p->seat));
	}
	return false;
}

/*
 * Is a node of this epoch already in a later one? Then it was asked for the
 * decision, and its answer is on the way.
 */
static bool gpe_decision_comes(const struct gpe_node *node)
{
	u32 i;

	if (gpe_contact_lost(node))
		return false;
	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (p->used && p->up && p->hears_me &&
		    p->seat < node->run.ep.n &&
		    p->beat_epoch > node->run.ep.epoch)
			return true;
	}
	return false;
}

/* Does the current epoch need a successor, with nobody else at work on it? */
static bool gpe_ballot_reason(struct gpe_node *node)
{
	const struct gpe_cluster *cl = node->cluster;
	bool rested = node->run.now - cl->join_ns >=
		      GPE_REJOIN_NS + node->slow_ns;

	/*
	 * While groups are being opened, this node could not promise its own
	 * ballot.
	 */
	if (node->run.opening.on)
		return false;
	if (node->run.state == GPE_ST_WEDGED ||
	    node->run.state == GPE_ST_SUSPENDED)
		return !gpe_led_by_other(node, node->run.ep.epoch) &&
		       !gpe_decision_comes(node);
	if (node->run.doubt)
		return false;
	if (gpe_set_meet(gpe_detect_suspects(node), gpe_all(&node->run.ep)) ||
	    gpe_deaf_long(node))
		return true;
	return rested &&
	       (gpe_newcomer_waits(node) || gpe_settings_differ(node));
}

/* ---- whose turn it is ---- */

u64 gpe_random_ns(struct gpe_node *node, u64 below)
{
	return gpe_random(&node->run, div_u64(below, 1000)) * 1000ULL;
}

/*
 * May this node start a ballot now? The first one may at once. The others have
 * to give it time, and then wait for a random time.
 *
 * Both deadlines allow for the slowest answer, and one packet that was late can
 * make that seconds for a while. So a deadline that is later than any that could
 * be set now is brought forward.
 */
static bool gpe_may_lead_now(struct gpe_node *node, bool first)
{
	struct gpe_cluster *cl = node->cluster;
	u64 least = 2 * (node->run.cfg.detect_ns + node->slow_ns);
	u64 spread = GPE_BACKOFF_MAX_NS / 8 + node->slow_ns;

	cl->start_ns =
		min(cl->start_ns, node->run.now + gpe_backoff_most(node));
	if (node->run.now < cl->start_ns)
		return false;
	if (!first &&
	    (!cl->wait_ns || cl->wait_ns > node->run.now + least + spread)) {
		cl->wait_ns =
			node->run.now + least + gpe_random_ns(node, spread);
		return false;
	}
	if (!first && node->run.now < cl->wait_ns)
		return false;
	cl->wait_ns = 0;
	cl->start_ns = 0;
	return true;
}

/*
 * Is the senior node @rank about to lead, though it and this node do not hear
 * each other? If its heartbeats arrive here, they say whether it hears a
 * quorum. If not, some of the nodes in @heard have to say that they hear it.
 * These, and all nodes that are not in @heard, have to make up a quorum.
 */
static bool gpe_unheard_leads(const struct gpe_node *node, u32 rank,
			      struct gpe_set heard)
{
	u8 path = node->run.ep.seat[rank].path;
	struct gpe_set set = gpe_set_minus(gpe_all(&node->run.ep), heard);
	bool alive = false;
	u32 i;

	if (path >= GPE_PATHS_MAX || node->path[path].bye)
		return false;
	if (node->path[path].up)
		return node->path[path].beat_epoch == node->run.ep.epoch &&
		       (node->path[path].flags & GPE_BF_QUORATE);
	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (!p->used || p->seat >= node->run.ep.n ||
		    !gpe_set_has(heard, p->seat) || !(p->hears & BIT_ULL(path)))
			continue;
		gpe_set_add(&set, p->seat);
		alive = true;
	}
	return alive && gpe_quorum(&node->run.ep, set) &&
	       gpe_old_enough(&node->run.ep, set);
}

/*
 * Ranks on the side of the node at @path: those that it hears, and that hear
 * it. Where this node does not hear one of them, it believes what the node at
 * @path says.
 */
static struct gpe_set gpe_ranks_of(const struct gpe_node *node, u32 path)
{
	const struct gpe_path *p = &node->path[path];
	struct gpe_set mask = gpe_set_of(p->seat);
	u64 left;

	gpe_set_add(&mask, node->run.ep.self);
	for (left = p->hears; left; left &= left - 1) {
		const struct gpe_path *to = &node->path[__ffs64(left)];

		if (to->seat < node->run.ep.n &&
		    (!to->up || (to->hears & BIT_ULL(path))))
			gpe_set_add(&mask, to->seat);
	}
	return mask;
}

/*
 * Is this node the first to start a ballot? Of the nodes that hear a quorum,
 * that is the one that hears the most; of equal ones, the lowest in rank. A
 * node that does not hear all of the best choice could not propose it. So if
 * this node does not hear a node that another one still hears, the other one
 * leads, and finds out whether the node is dead or a link is. Of two nodes that
 * do not hear each other, the junior lets the senior lead, and is left out.
 */
static bool gpe_first_heard(const struct gpe_node *node)
{
	struct gpe_set heard = gpe_ranks_heard(node);
	struct gpe_set byes = gpe_detect_byes(node);
	u32 mine = gpe_pick_weight(node, heard), i;

	for (i = 0; i < node->run.ep.self; i++)
		if (!gpe_set_has(heard, i) && gpe_unheard_leads(node, i, heard))
			return false;
	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];
		u32 theirs;

		if (!p->used || p->seat >= node->run.ep.n ||
		    !gpe_set_has(heard, p->seat) ||
		    p->beat_epoch != node->run.ep.epoch ||
		    !(p->flags & GPE_BF_QUORATE))
			continue;
		theirs = gpe_pick_weight(
			node, gpe_set_minus(gpe_ranks_of(node, i), byes));
		if (theirs > mine ||
		    (theirs == mine && p->seat < node->run.ep.self))
			return false;
	}
	return true;
}

/* ---- the next epoch ---- */

static void gpe_quorate_set(struct gpe_node *node, bool quorate)
{
	if (node->quorate != quorate) {
		node->quorate = quorate;
		node->act_node = true;
	}
}

/*
 * No quorum is heard. Suspends the node if that lasts. Where no votes are
 * expected it does not wait for long, since the nodes that are left form a
 * chain of their own.
 */
static void gpe_quorum_lost(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	bool alone = !node->run.ep.expected && !gpe_expected(node);
	u64 wait = node->slow_ns + (alone ? node->run.cfg.heartbeat_ns :
					    2 * node->run.cfg.detect_ns);

	if (!cl->lost_ns)
		cl->lost_ns = node->run.now;
	if (node->run.state == GPE_ST_SUSPENDED ||
	    node->run.now - cl->lost_ns < wait)
		return;
	gpe_cluster_suspend(node, "no quorum is heard");
	/* Give the others on this side time to find out as well. */
	if (alone)
		cl->form_ns = node->run.now + node->run.cfg.heartbeat_ns +
			      node->slow_ns;
}

void gpe_regular_consider(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	bool quorate = gpe_has_quorum(node);

	gpe_quorate_set(node, quorate);
	if (!quorate) {
		gpe_quorum_lost(node);
		return;
	}
	cl->lost_ns = 0;
	if (cl->lead.phase != GPE_PH_IDLE)
		return;
	if (!gpe_ballot_reason(node)) {
		cl->wait_ns = 0;
		return;
	}
	if (gpe_may_lead_now(node, gpe_first_heard(node)))
		gpe_ballot_start(node, node->run.ep.epoch);
}

/* ---- formations ---- */

/*
 * Is there a cluster that goes on? It takes newcomers in, so no other one is
 * needed.
 */
static bool gpe_chain_heard(const struct gpe_node *node)
{
	u32 i;

	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (p->used && p->up && !p->bye && p->hears_me &&
		    (p->state == GPE_ST_NORMAL || p->state == GPE_ST_WEDGED) &&
		    (p->flags & GPE_BF_QUORATE))
			return true;
	}
	return false;
}

/*
 * Is this node about to be let in? The nodes that let it in may have entered
 * their next view just now, and do not know yet that it has a quorum.
 */
static bool gpe_join_comes(const struct gpe_node *node)
{
	const struct gpe_cluster *cl = node->cluster;

	return cl->prop.joiner && cl->prop.ready &&
	       node->run.now - cl->contact_ns <
		       GPE_REJOIN_NS + 2 * node->slow_ns;
}

/*
 * Does the node at @p come before this one in a formation? As in
 * gpe_voter_before().
 */
static bool gpe_form_before(const struct gpe_node *node,
			    const struct gpe_path *p)
{
	if (p->beat_epoch != node->run.ep.epoch)
		return p->beat_epoch > node->run.ep.epoch;
	if (p->beat_epoch && p->rank != node->run.ep.self)
		return p->rank < node->run.ep.self;
	return p->id < node->run.cfg.id;
}

static bool gpe_form_first(const struct gpe_node *node)
{
	u32 i;

	for (i = 0; i < node->paths_end; i++)
		if (gpe_form_cand(node, i) &&
		    gpe_form_before(node, &node->path[i]))
			return false;
	return true;
}

static bool gpe_form_enough(const struct gpe_node *node)
{
	u32 votes = node->run.cfg.votes, expected = gpe_expected(node), i;

	for (i = 0; i < node->paths_end; i++) {
		if (!gpe_form_cand(node, i))
			continue;
		votes += node->path[i].votes;
		expected = max(expected, node->path[i].expected);
	}
	return gpe_majority(votes, expected, false);
}

void gpe_form_consider(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;

	if (node->run.now < cl->form_ns || node->run.now < cl->refused_ns ||
	    cl->lead.phase != GPE_PH_IDLE)
		return;
	if (gpe_chain_heard(node) || gpe_join_comes(node) ||
	    !gpe_form_enough(node) || gpe_led_by_other(node, 0)) {
		cl->wait_ns = 0;
		return;
	}
	if (gpe_may_lead_now(node, gpe_form_first(node)))
		gpe_ballot_start(node, 0);
}
