// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Construction of the proposer's own value.
 *
 * Nodes: the survivors, which gpe_clique_select() picks among the nodes that
 * have promised, in order of seniority; then the newcomers.
 *
 * Cut: for each stream, the longest prefix that any survivor holds. That
 * survivor becomes the cut holder, from which the others fetch missing items. Each
 * promise is merged into the cut as it arrives, so that no step handles them all.
 *
 * A node's epoch limit is the highest epoch that it is certain to exceed after a
 * restart.
 */
#include "cluster/proposal.h"
#include "base/epoch.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/value.h"
#include "detect/delay.h"
#include "detect/path.h"
#include "cluster/admission.h"
#include "cluster/clique.h"
#include "cluster/formation.h"
#include "cluster/paxos.h"
#include "cluster/reconfig.h"

/* ---- nodes ---- */

/*
 * Return the best clique of @cand. A node that has just paused has lost links for
 * that reason, before it counts as delayed. So take a quorate clique without it if
 * that keeps more of the healthy nodes, which would be excluded in its place.
 */
static struct gpe_set gpe_healthiest_clique(const struct gpe_node *node,
					    struct gpe_set cand)
{
	struct gpe_set slow = gpe_delay_admitted(node);
	struct gpe_set best = gpe_clique_select(node, cand), healthy;

	if (gpe_set_equal(best, cand) || !gpe_set_intersects(best, slow))
		return best;

	healthy = gpe_clique_select(node, gpe_set_minus(cand, slow));
	if (gpe_clique_weight(node, healthy) >
	    gpe_clique_weight(node, gpe_set_minus(best, slow)))
		return healthy;
	return best;
}

/*
 * Return the nodes that stay in the next epoch, or the empty set if no clique
 * has a quorum. Include nodes that are delayed, or have timed out in a flush, only
 * if needed for it.
 */
static struct gpe_set gpe_survivors(struct gpe_node *node)
{
	const struct gpe_cluster *cl = node->cluster;
	struct gpe_set cand = GPE_SET_NONE, flushing, set;
	const struct gpe_voter *voter;

	gpe_for_each_voter(voter, &cl->proposer)
		if (voter->promised)
			gpe_set_add(&cand, voter->rank);
	cand = gpe_set_minus(cand, gpe_detect_gone(node));
	flushing = gpe_set_minus(cand, cl->flush_failed);

	set = gpe_healthiest_clique(node, gpe_set_minus(flushing,
							node->detect->delayed));
	if (gpe_set_empty(set))
		set = gpe_clique_select(node, flushing);
	if (gpe_set_empty(set))
		set = gpe_clique_select(node, cand);
	return set;
}

/* Give the node with @rank in the closing epoch the next rank of the proposal. */
static void gpe_propose_survivor(struct gpe_node *node, u32 rank)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_value *val = &cl->val;
	u32 new_rank = val->next.n++;

	GPE_ASSERT(cl->proposer.voter[rank].rank == rank);
	if (rank != node->ctx.ep.self)
		GPE_ASSERT(cl->proposer.voter[rank].promised);

	val->next.nodes[new_rank] = node->ctx.ep.nodes[rank];
	gpe_set_add(&val->survivors, new_rank);
	val->old_rank[new_rank] = rank;
	cl->proposer.voter[rank].included = true;
}

/*
 * Return true if the next epoch may skip to a number above all known ones. The
 * @survivors whose epoch limits permit that must include a node of each later
 * formation, so they need half of the votes.
 */
static bool gpe_may_skip_epochs(const struct gpe_node *node,
				struct gpe_set survivors)
{
	const struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_set permitting = GPE_SET_NONE;
	u32 rank;

	gpe_set_for_each(rank, survivors)
		if (gpe_limit_permits_next(proposer->voter[rank].epoch_limit,
					   node->max_epoch))
			gpe_set_add(&permitting, rank);

	return gpe_meets_all_majorities(&node->ctx.ep, permitting);
}

/* Postpone the admission of the nodes that know a later epoch than the closing one. */
static void gpe_hold_off_later_epochs(struct gpe_node *node)
{
	const struct gpe_path *p;

	gpe_for_each_path(p, node)
		if (p->hb.max_epoch > node->ctx.ep.epoch &&
		    gpe_newcomer_admissible(node, p->nr))
			gpe_flap_hold_off(node, &node->path[p->nr]);
}

static void gpe_propose_newcomers(struct gpe_node *node,
				  const struct gpe_paths *paths)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_epoch *next = &cl->val.next;
	const struct gpe_path *p;

	gpe_for_each_path_in(p, node, paths) {
		struct gpe_voter *voter =
			gpe_voter_add(&cl->proposer, p->id, p->inc, p->nr);

		GPE_ASSERT(next->n < GPE_NODES_MAX);
		voter->included = true;
		next->nodes[next->n++] =
			(struct gpe_epoch_node){ .id = p->id, .inc = p->inc };
	}
}

/* Remove the newcomers of an earlier attempt in the same ballot. */
static void gpe_newcomers_forget(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_voter *voter;

	proposer->n = node->ctx.ep.n;
	gpe_for_each_voter(voter, proposer)
		voter->included = false;
}

/* ---- the cut ---- */

/*
 * Return true if @a holds more of its stream than @b, or else a later flush
 * marker. In a tie, the cut holder with the lower rank wins.
 */
static bool gpe_cut_better(const struct gpe_cut *a, const struct gpe_cut *b)
{
	if (a->seq != b->seq)
		return a->seq > b->seq;
	if (a->marked_index != b->marked_index)
		return a->marked_index > b->marked_index;
	return a->holder < b->holder;
}

/* Append @c to the cut of @proposer. Of two equal entries, the better one stays. */
static void gpe_cut_append(struct gpe_proposer *proposer,
			   const struct gpe_cut *c)
{
	if (proposer->n_cut) {
		struct gpe_cut *last = &proposer->cut[proposer->n_cut - 1];

		GPE_ASSERT(gpe_cut_cmp(last, c) <= 0);
		if (!gpe_cut_cmp(last, c)) {
			if (gpe_cut_better(c, last))
				*last = *c;
			return;
		}
	}

	proposer->cut[proposer->n_cut++] = *c;
}

int gpe_proposal_merge(struct gpe_node *node, const struct gpe_voter *voter)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_cut *old = proposer->cut, *cut, c;
	u32 i, k = 0, n_old = proposer->n_cut;
	const u8 *p = voter->cuts;

	GPE_ASSERT(!gpe_set_has(proposer->merged, voter->rank));

	cut = gpe_alloc((size_t)(n_old + voter->n_cut + 1) * sizeof(*cut));
	if (!cut)
		return -ENOMEM;
	proposer->cut = cut;
	proposer->n_cut = 0;

	/* Both lists are sorted, so one pass merges them. */
	for (i = 0; i < voter->n_cut; i++) {
		/* gpe_promise_get() has validated the entries and their order. */
		p += gpe_cut_get(p, GPE_BLOB_MAX, &c);
		c.holder = voter->rank;

		/* Ignore a region that the voter cannot be part of. */
		if (!gpe_set_subset(c.region.mask, gpe_all(&node->ctx.ep)) ||
		    !gpe_set_has(c.region.mask, voter->rank))
			continue;

		while (k < n_old && gpe_cut_cmp(&old[k], &c) <= 0)
			cut[proposer->n_cut++] = old[k++];
		gpe_cut_append(proposer, &c);
	}
	while (k < n_old)
		cut[proposer->n_cut++] = old[k++];

	GPE_ASSERT(proposer->n_cut <= n_old + voter->n_cut);
	gpe_free(old);
	gpe_set_add(&proposer->merged, voter->rank);
	return 0;
}

/* Compute the cut, where each stream ends, from the promises of @survivors. */
static int gpe_cut_make(struct gpe_node *node, struct gpe_set survivors)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_value *val = &node->cluster->val;
	u32 i;

	/* Start over in the rare case that a node has promised, but is excluded. */
	if (!gpe_set_subset(proposer->merged, survivors))
		gpe_proposer_drop_cut(proposer);
	gpe_set_for_each(i, gpe_set_minus(survivors, proposer->merged))
		if (gpe_proposal_merge(node, &proposer->voter[i]))
			return -ENOMEM;

	GPE_ASSERT(gpe_set_equal(proposer->merged, survivors));

	/* Move the entries to the value. */
	swap(val->cut, proposer->cut);
	val->n_cut = proposer->n_cut;
	gpe_proposer_drop_cut(proposer);
	return 0;
}

/* ---- the value ---- */

/*
 * Set the next epoch number. Add a random offset if a later epoch than ours is
 * known, since its nodes may have used the following numbers and then crashed.
 */
static void gpe_next_epoch_number(struct gpe_node *node)
{
	struct gpe_epoch *next = &node->cluster->val.next;

	next->epoch = node->max_epoch + 1;
	if (node->max_epoch > node->ctx.ep.epoch)
		next->epoch += gpe_random(&node->ctx, GPE_EPOCH_SPREAD);
}

/*
 * Order the nodes of a newly formed cluster: latest previous epoch first, then
 * lowest rank in that epoch, then lowest node id.
 */
static int gpe_voter_cmp(const void *left, const void *right)
{
	const struct gpe_voter *a = left, *b = right;

	if (a->epoch != b->epoch)
		return a->epoch > b->epoch ? -1 : 1;
	if (a->epoch && a->rank != b->rank)
		return a->rank - b->rank;
	return cmp_int(a->id, b->id);
}

/*
 * Return true if @voter has promised, and is linked to all nodes at @paths. Its
 * links and versions are read from its path, which another node may have taken
 * over since the ballot began. So find the path again.
 */
static bool gpe_formation_takes(const struct gpe_node *node,
				struct gpe_voter *voter,
				const struct gpe_paths *paths)
{
	u16 path = gpe_path_lookup(node, voter->id, voter->inc);

	if (!voter->promised || path == GPE_NO_PATH)
		return false;

	voter->path = path;
	return gpe_clique_can_add(node, path, paths);
}

/* Propose a new cluster: a clique of promising nodes, chosen by seniority. */
static int gpe_propose_formation(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_proposer *proposer = &cl->proposer;
	struct gpe_value *val = &cl->val;
	struct gpe_founders founders = {};
	struct gpe_voter *voter;
	struct gpe_paths paths = {};
	int err;

	sort(proposer->voter, proposer->n, sizeof(*voter), gpe_voter_cmp, NULL);
	gpe_for_each_voter(voter, proposer) {
		struct gpe_epoch_node *enode = &val->next.nodes[val->next.n];

		voter->included = voter->self ||
				  gpe_formation_takes(node, voter, &paths);
		if (!voter->included)
			continue;
		if (!voter->self)
			gpe_paths_add(&paths, &node->path[voter->path]);

		enode->id = voter->id;
		enode->inc = voter->inc;
		if (voter->founder.blank)
			gpe_set_add(&val->blank, val->next.n);
		val->next.n++;
		gpe_founders_add(&founders, voter->founder);
	}
	if (!gpe_founders_suffice(node, &founders))
		return -EAGAIN;

	val->next.epoch = gpe_first_epoch(node);
	err = gpe_formation_record(node, &founders, val);
	if (err)
		return err;

	gpe_proposer_weigh(proposer, val);
	val->next.version =
		gpe_admission_first_version(node, &paths, &val->next);
	return 0;
}

/* Propose the successor of the current epoch. */
static int gpe_propose_regular(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_admission plan;
	struct gpe_set set;
	bool may_skip;
	u32 rank;
	int err;

	gpe_newcomers_forget(node);
	set = gpe_survivors(node);
	if (gpe_set_empty(set))
		return -EAGAIN;

	GPE_ASSERT(gpe_set_has(set, node->ctx.ep.self));
	GPE_ASSERT(gpe_quorum(&node->ctx.ep, set));

	may_skip = gpe_may_skip_epochs(node, set);
	if (!may_skip)
		gpe_hold_off_later_epochs(node);

	gpe_admission_plan(node, set, &plan);
	gpe_set_for_each(rank, set)
		gpe_propose_survivor(node, rank);
	gpe_propose_newcomers(node, &plan.newcomers);

	cl->val.next.version = plan.version;
	cl->val.closing = node->ctx.ep.epoch;

	if (may_skip)
		gpe_next_epoch_number(node);
	else
		cl->val.next.epoch = node->ctx.ep.epoch + 1;
	GPE_ASSERT(cl->val.next.epoch > cl->val.closing);
	cl->val.bye = node->detect->departed;

	err = gpe_reconfig_propose(node, &cl->val);
	if (err)
		return err;
	return gpe_cut_make(node, set);
}

/*
 * Return true if all nodes of @next have a bearer with discovery, which IP multicast
 * needs. The setting is local to each node, and can change at any time. The choice of
 * regions depends on it, so the value fixes the proposer's answer for the whole epoch.
 */
static bool gpe_all_discover(const struct gpe_node *node,
			     const struct gpe_epoch *next)
{
	const struct gpe_epoch_node *enode;

	for (enode = next->nodes; enode < next->nodes + next->n; enode++) {
		u16 path;

		if (enode->id == node->ctx.cfg.id)
			continue;

		path = gpe_path_lookup(node, enode->id, enode->inc);
		if (path == GPE_NO_PATH || !node->path[path].hb.discovers)
			return false;
	}
	return node->ctx.n_discovering;
}

int gpe_proposal_build(struct gpe_node *node)
{
	struct gpe_proposer *proposer = &node->cluster->proposer;
	struct gpe_value *val = &node->cluster->val;
	int ret;

	GPE_ASSERT(!proposer->value);
	GPE_ASSERT(!val->record);

	memset(val, 0, sizeof(*val));
	if (proposer->closing)
		ret = gpe_propose_regular(node);
	else
		ret = gpe_propose_formation(node);
	if (ret)
		goto out;
	val->next.ip_multicast = gpe_all_discover(node, &val->next);

	proposer->value = gpe_blob_new(gpe_value_len(val));
	if (!proposer->value) {
		ret = -ENOMEM;
		goto out;
	}
	gpe_value_put(proposer->value->data, val);
out:
	gpe_value_free(val);
	return ret;
}
