// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * A ballot for the current epoch is started by a node that hears a quorum and
 * is heard by it: at once by the first of these nodes, see gpe_is_preferred_leader().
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
static bool gpe_cluster_asymmetric(const struct gpe_node *node)
{
	struct gpe_set suspects = gpe_detect_suspects(node);
	struct gpe_set heard = gpe_ranks_reachable(node);

	if (!gpe_set_subset(gpe_all(&node->ctx.ep),
			    gpe_set_or(heard, suspects)))
		return true;
	return !gpe_paths_are_clique(node, gpe_ranks_paths(node, heard));
}

/*
 * Does a node that is heard say that it hears nobody of the view? Then the
 * fault is on its side, and it is not necessary to wait for what the others
 * say.
 */
static bool gpe_one_deaf(const struct gpe_node *node)
{
	u64 paths = gpe_ranks_paths(node, gpe_all(&node->ctx.ep)), left;

	for (left = paths; left; left &= left - 1) {
		const struct gpe_path *p = &node->path[__ffs64(left)];

		if (gpe_path_in_epoch(node, p) && !p->two_way &&
		    p->hb_epoch == node->ctx.ep.epoch && !(p->reaches & paths))
			return true;
	}
	return false;
}

static bool gpe_asymmetry_settled(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;

	if (gpe_one_deaf(node))
		return true;
	if (!gpe_cluster_asymmetric(node)) {
		cl->asymmetric_ns = 0;
		return false;
	}
	if (!cl->asymmetric_ns)
		cl->asymmetric_ns = node->ctx.now;
	/*
	 * A peer reports a loss only after the detection time. Wait half of it
	 * again, so that all nodes have the same reports.
	 */
	return 2 * (node->ctx.now - cl->asymmetric_ns) >
	       node->ctx.cfg.detect_ns + 2 * node->response_max_ns;
}

static bool gpe_newcomer_waits(const struct gpe_node *node)
{
	u64 paths = gpe_ranks_paths(node, gpe_ranks_reachable(node));
	u32 i;

	if (node->ctx.ep.n >= GPE_NODES_MAX || gpe_component_must_yield(node))
		return false;
	for (i = 0; i < node->paths_end; i++)
		if (gpe_newcomer_admissible(node, i) &&
		    gpe_path_linked_to_all(node, i, paths))
			return true;
	return false;
}

/* Votes and expected votes change only with a view. Do they ask for a new one? */
static bool gpe_settings_differ(const struct gpe_node *node)
{
	u32 expected = gpe_expected_votes(node), i;

	for (i = 0; i < node->ctx.ep.n; i++) {
		const struct gpe_epoch_node *seat = &node->ctx.ep.nodes[i];
		const struct gpe_path *p;

		if (i == node->ctx.ep.self) {
			if (seat->votes != node->ctx.cfg.votes)
				return true;
			continue;
		}
		if (seat->path >= GPE_PATHS_MAX)
			return false;
		p = &node->path[seat->path];
		if (!p->up || p->hb_epoch != node->ctx.ep.epoch)
			return false;
		if (seat->votes != p->hb_votes)
			return true;
		expected = max(expected, p->hb_expected);
	}
	return gpe_expected_min(&node->ctx.ep, expected) !=
	       node->ctx.ep.expected;
}

/* Has the leader that this node promised to made no progress for too long? */
static bool gpe_contact_lost(const struct gpe_node *node)
{
	return node->ctx.now - node->cluster->contact_ns >
	       2 * gpe_ballot_timeout(node);
}

/* Does another node make progress with a ballot that this one has promised? */
static bool gpe_led_by_other(const struct gpe_node *node, u64 closing)
{
	const struct gpe_cluster *cl = node->cluster;
	const struct gpe_acceptor *acc = &cl->acc[closing != 0];
	u32 i;

	if (!acc->promised.id || acc->promised.id == node->ctx.cfg.id ||
	    acc->closing != closing || gpe_contact_lost(node))
		return false;
	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (p->used && p->id == acc->promised.id && p->up &&
		    !p->departed && p->two_way)
			return !closing ||
			       (p->view_rank < node->ctx.ep.n &&
				gpe_set_has(gpe_ranks_reachable(node),
					    p->view_rank));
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

		if (p->used && p->up && p->two_way &&
		    p->view_rank < node->ctx.ep.n &&
		    p->hb_epoch > node->ctx.ep.epoch)
			return true;
	}
	return false;
}

/* Does the current epoch need a successor, with nobody else at work on it? */
static bool gpe_ballot_reason(struct gpe_node *node)
{
	const struct gpe_cluster *cl = node->cluster;
	bool rested = node->ctx.now - cl->last_join_ns >=
		      GPE_REJOIN_NS + node->response_max_ns;

	/*
	 * While groups are being opened, this node could not promise its own
	 * ballot.
	 */
	if (node->ctx.opening.active)
		return false;
	if (node->ctx.state == GPE_ST_WEDGED ||
	    node->ctx.state == GPE_ST_SUSPENDED)
		return !gpe_led_by_other(node, node->ctx.ep.epoch) &&
		       !gpe_decision_comes(node);
	if (node->ctx.revalidating)
		return false;
	if (gpe_set_intersects(gpe_detect_suspects(node),
			       gpe_all(&node->ctx.ep)) ||
	    gpe_asymmetry_settled(node))
		return true;
	return rested &&
	       (gpe_newcomer_waits(node) || gpe_settings_differ(node));
}

/* ---- whose turn it is ---- */

u64 gpe_random_ns(struct gpe_node *node, u64 below)
{
	return gpe_random(&node->ctx, div_u64(below, 1000)) * 1000ULL;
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
	u64 least = 2 * (node->ctx.cfg.detect_ns + node->response_max_ns);
	u64 spread = GPE_BACKOFF_MAX_NS / 8 + node->response_max_ns;

	cl->backoff_until = min(cl->backoff_until,
				node->ctx.now + gpe_paxos_backoff_max(node));
	if (node->ctx.now < cl->backoff_until)
		return false;
	if (!first && (!cl->defer_until ||
		       cl->defer_until > node->ctx.now + least + spread)) {
		cl->defer_until =
			node->ctx.now + least + gpe_random_ns(node, spread);
		return false;
	}
	if (!first && node->ctx.now < cl->defer_until)
		return false;
	cl->defer_until = 0;
	cl->backoff_until = 0;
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
	u8 path = node->ctx.ep.nodes[rank].path;
	struct gpe_set set = gpe_set_minus(gpe_all(&node->ctx.ep), heard);
	bool alive = false;
	u32 i;

	if (path >= GPE_PATHS_MAX || node->path[path].departed)
		return false;
	if (node->path[path].up)
		return node->path[path].hb_epoch == node->ctx.ep.epoch &&
		       (node->path[path].hb_flags & GPE_HBF_QUORATE);
	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (!p->used || p->view_rank >= node->ctx.ep.n ||
		    !gpe_set_has(heard, p->view_rank) ||
		    !(p->reaches & BIT_ULL(path)))
			continue;
		gpe_set_add(&set, p->view_rank);
		alive = true;
	}
	return alive && gpe_quorum(&node->ctx.ep, set) &&
	       gpe_survivors_quorate(&node->ctx.ep, set);
}

/*
 * Ranks on the side of the node at @path: those that it hears, and that hear
 * it. Where this node does not hear one of them, it believes what the node at
 * @path says.
 */
static struct gpe_set gpe_ranks_of(const struct gpe_node *node, u32 path)
{
	const struct gpe_path *p = &node->path[path];
	struct gpe_set mask = gpe_set_of(p->view_rank);
	u64 left;

	gpe_set_add(&mask, node->ctx.ep.self);
	for (left = p->reaches; left; left &= left - 1) {
		const struct gpe_path *to = &node->path[__ffs64(left)];

		if (to->view_rank < node->ctx.ep.n &&
		    (!to->up || (to->reaches & BIT_ULL(path))))
			gpe_set_add(&mask, to->view_rank);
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
static bool gpe_is_preferred_leader(const struct gpe_node *node)
{
	struct gpe_set heard = gpe_ranks_reachable(node);
	struct gpe_set byes = gpe_detect_departed(node);
	u32 mine = gpe_clique_weight(node, heard), i;

	for (i = 0; i < node->ctx.ep.self; i++)
		if (!gpe_set_has(heard, i) && gpe_unheard_leads(node, i, heard))
			return false;
	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];
		u32 theirs;

		if (!p->used || p->view_rank >= node->ctx.ep.n ||
		    !gpe_set_has(heard, p->view_rank) ||
		    p->hb_epoch != node->ctx.ep.epoch ||
		    !(p->hb_flags & GPE_HBF_QUORATE))
			continue;
		theirs = gpe_clique_weight(
			node, gpe_set_minus(gpe_ranks_of(node, i), byes));
		if (theirs > mine ||
		    (theirs == mine && p->view_rank < node->ctx.ep.self))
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
	bool alone = !node->ctx.ep.expected && !gpe_expected_votes(node);
	u64 wait =
		node->response_max_ns + (alone ? node->ctx.cfg.heartbeat_ns :
						 2 * node->ctx.cfg.detect_ns);

	if (!cl->quorum_lost_ns)
		cl->quorum_lost_ns = node->ctx.now;
	if (node->ctx.state == GPE_ST_SUSPENDED ||
	    node->ctx.now - cl->quorum_lost_ns < wait)
		return;
	gpe_cluster_suspend(node, "no quorum is heard");
	/* Give the others on this side time to find out as well. */
	if (alone)
		cl->form_after = node->ctx.now + node->ctx.cfg.heartbeat_ns +
				 node->response_max_ns;
}

void gpe_election_check_epoch(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	bool quorate = gpe_has_quorum(node);

	gpe_quorate_set(node, quorate);
	if (!quorate) {
		gpe_quorum_lost(node);
		return;
	}
	cl->quorum_lost_ns = 0;
	if (cl->proposer.phase != GPE_PH_IDLE)
		return;
	if (!gpe_ballot_reason(node)) {
		cl->defer_until = 0;
		return;
	}
	if (gpe_may_lead_now(node, gpe_is_preferred_leader(node)))
		gpe_proposer_start(node, node->ctx.ep.epoch);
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

		if (p->used && p->up && !p->departed && p->two_way &&
		    (p->hb_state == GPE_ST_NORMAL ||
		     p->hb_state == GPE_ST_WEDGED) &&
		    (p->hb_flags & GPE_HBF_QUORATE))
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

	return cl->prop.newcomer && cl->prop.ready &&
	       node->ctx.now - cl->contact_ns <
		       GPE_REJOIN_NS + 2 * node->response_max_ns;
}

/*
 * Does the node at @p come before this one in a formation? As in
 * gpe_voter_before().
 */
static bool gpe_form_before(const struct gpe_node *node,
			    const struct gpe_path *p)
{
	if (p->hb_epoch != node->ctx.ep.epoch)
		return p->hb_epoch > node->ctx.ep.epoch;
	if (p->hb_epoch && p->hb_rank != node->ctx.ep.self)
		return p->hb_rank < node->ctx.ep.self;
	return p->id < node->ctx.cfg.id;
}

static bool gpe_form_first(const struct gpe_node *node)
{
	u32 i;

	for (i = 0; i < node->paths_end; i++)
		if (gpe_formation_candidate(node, i) &&
		    gpe_form_before(node, &node->path[i]))
			return false;
	return true;
}

static bool gpe_form_enough(const struct gpe_node *node)
{
	u32 votes = node->ctx.cfg.votes, expected = gpe_expected_votes(node), i;

	for (i = 0; i < node->paths_end; i++) {
		if (!gpe_formation_candidate(node, i))
			continue;
		votes += node->path[i].hb_votes;
		expected = max(expected, node->path[i].hb_expected);
	}
	return gpe_majority(votes, expected, false);
}

void gpe_election_check_formation(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;

	if (node->ctx.now < cl->form_after ||
	    node->ctx.now < cl->refused_until ||
	    cl->proposer.phase != GPE_PH_IDLE)
		return;
	if (gpe_chain_heard(node) || gpe_join_comes(node) ||
	    !gpe_form_enough(node) || gpe_led_by_other(node, 0)) {
		cl->defer_until = 0;
		return;
	}
	if (gpe_may_lead_now(node, gpe_form_first(node)))
		gpe_proposer_start(node, 0);
}
