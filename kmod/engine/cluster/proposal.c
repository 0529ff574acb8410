// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Construction of the proposer's own value.
 *
 * Nodes: the survivors, which gpe_clique_select() picks among the nodes that
 * have promised, in order of seniority; then the newcomers.
 *
 * Cut: for each stream, the longest prefix that any survivor holds. That
 * survivor becomes the holder, from which the others fetch missing items.
 */
#include "cluster/proposal.h"
#include "base/epoch.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/value.h"
#include "detect/path.h"
#include "cluster/admission.h"
#include "cluster/clique.h"
#include "cluster/paxos.h"

/* ---- nodes ---- */

/*
 * Return the nodes that stay in the next epoch, or the empty set if no clique
 * has a quorum. Include nodes that timed out in a flush only if needed for it.
 */
static struct gpe_set gpe_survivors(struct gpe_node *node)
{
	const struct gpe_cluster *cl = node->cluster;
	struct gpe_set cand = GPE_SET_NONE, set;
	u32 i;

	for (i = 0; i < cl->proposer.n; i++)
		if (cl->proposer.voter[i].incumbent &&
		    cl->proposer.voter[i].promised)
			gpe_set_add(&cand, cl->proposer.voter[i].rank);
	cand = gpe_set_minus(cand, node->detect->departed);
	set = gpe_clique_select(node, gpe_set_minus(cand, cl->flush_failed));
	return gpe_set_empty(set) ? gpe_clique_select(node, cand) : set;
}

static void gpe_propose_survivor(struct gpe_node *node, u32 rank,
				 bool new_votes)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_voter *voter = &cl->proposer.voter[rank];
	struct gpe_value *val = &cl->val;
	struct gpe_epoch_node *enode = &val->next.nodes[val->next.n];

	*enode = node->ctx.ep.nodes[rank];
	if (new_votes)
		enode->votes = gpe_admission_votes(node, rank);
	gpe_set_add(&val->survivors, val->next.n);
	val->old_rank[val->next.n++] = rank;
	voter->included = true;
}

/*
 * Keep the next epoch above a joining node's last epoch, even if a wrong clock
 * made that so large that gpe_note_max_epoch() ignores it. Joining nodes send
 * no promise, so use the heartbeat, unless it is beyond gpe_wall()'s range.
 */
static void gpe_newcomer_epoch(struct gpe_node *node, const struct gpe_path *p)
{
	if (p->hb.max_epoch < GPE_EPOCH_LIMIT - GPE_EPOCH_AHEAD)
		node->max_epoch = max(node->max_epoch, p->hb.max_epoch);
}

static void gpe_propose_newcomers(struct gpe_node *node, u64 paths)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_proposer *proposer = &cl->proposer;
	struct gpe_value *val = &cl->val;

	for (; paths; paths &= paths - 1) {
		const struct gpe_path *p = &node->path[__ffs64(paths)];
		struct gpe_epoch_node *enode = &val->next.nodes[val->next.n];
		struct gpe_voter *voter = &proposer->voter[proposer->n];

		enode->id = p->id;
		enode->inc = p->inc;
		enode->votes = p->hb.votes;
		val->next.n++;
		gpe_newcomer_epoch(node, p);
		memset(voter, 0, sizeof(*voter));
		voter->id = p->id;
		voter->inc = p->inc;
		voter->path = __ffs64(paths);
		voter->included = true;
		proposer->n++;
	}
}

/* Remove the newcomers of an earlier attempt in the same ballot. */
static void gpe_newcomers_forget(struct gpe_proposer *proposer)
{
	u32 i, n = 0;

	for (i = 0; i < proposer->n; i++) {
		proposer->voter[i].included = false;
		if (proposer->voter[i].incumbent)
			n = i + 1;
	}
	proposer->n = n;
}

/* ---- the cut ---- */

/* Order cut entries by stream, then longest prefix first. */
static int gpe_held_cmp(const struct gpe_cut *a, const struct gpe_cut *b)
{
	int c = gpe_cut_cmp(a, b);

	if (c)
		return c;
	if (a->seq != b->seq)
		return a->seq > b->seq ? -1 : 1;
	if (a->marked_index != b->marked_index)
		return a->marked_index > b->marked_index ? -1 : 1;
	return (int)a->holder - (int)b->holder;
}

static void gpe_cuts_sift(struct gpe_cut *cut, u32 i, u32 n)
{
	struct gpe_cut moved = cut[i];

	for (;;) {
		u32 child = 2 * i + 1;

		if (child >= n)
			break;
		if (child + 1 < n &&
		    gpe_held_cmp(&cut[child], &cut[child + 1]) < 0)
			child++;
		if (gpe_held_cmp(&moved, &cut[child]) >= 0)
			break;
		cut[i] = cut[child];
		i = child;
	}
	cut[i] = moved;
}

/* Sort the cut entries by heapsort: in place, and O(n log n) for any input. */
static void gpe_cuts_sort(struct gpe_cut *cut, u32 n)
{
	u32 i;

	for (i = n / 2; i > 0; i--)
		gpe_cuts_sift(cut, i - 1, n);
	for (i = n; i > 1; i--) {
		struct gpe_cut top = cut[0];

		cut[0] = cut[i - 1];
		cut[i - 1] = top;
		gpe_cuts_sift(cut, 0, i - 1);
	}
}

/*
 * Copy the cut entries of @voter's promise to @cut, with @voter as the holder,
 * skipping regions that it is not in. Return the number of entries.
 */
static u32 gpe_cuts_collect(const struct gpe_node *node,
			    const struct gpe_voter *voter, struct gpe_cut *cut)
{
	struct gpe_promise pr;
	u32 i, n = 0;

	if (gpe_promise_get(voter->promise->data, voter->promise->len, &pr))
		return 0;
	for (i = 0; i < pr.n_cut; i++) {
		struct gpe_cut *c = &cut[n];

		gpe_cut_get(pr.cuts + i * GPE_CUT_LEN, c);
		c->holder = voter->rank;
		if (gpe_set_subset(c->region.mask, gpe_all(&node->ctx.ep)) &&
		    gpe_set_has(c->region.mask, voter->rank))
			n++;
	}
	return n;
}

static bool gpe_same_stream(const struct gpe_cut *a, const struct gpe_cut *b)
{
	return !gpe_region_id_cmp(a->region, b->region) && a->rank == b->rank;
}

/* Compute the cut, where each stream ends, from the survivors' promises. */
static int gpe_cut_make(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	const struct gpe_proposer *proposer = &cl->proposer;
	struct gpe_value *val = &cl->val;
	const struct gpe_cut *prefix = NULL;
	struct gpe_promise pr;
	u32 i, n = 0, kept = 0;

	for (i = 0; i < proposer->n; i++)
		if (proposer->voter[i].included &&
		    proposer->voter[i].incumbent &&
		    !gpe_promise_get(proposer->voter[i].promise->data,
				     proposer->voter[i].promise->len, &pr))
			n += pr.n_cut;
	if (!n)
		return 0;
	val->cut = gpe_alloc((size_t)n * sizeof(*val->cut));
	if (!val->cut)
		return -ENOMEM;
	n = 0;
	for (i = 0; i < proposer->n; i++)
		if (proposer->voter[i].included && proposer->voter[i].incumbent)
			n += gpe_cuts_collect(node, &proposer->voter[i],
					      val->cut + n);
	gpe_cuts_sort(val->cut, n);
	/*
	 * Keep each stream's longest prefix, and unordered messages beyond it.
	 */
	for (i = 0; i < n; i++) {
		const struct gpe_cut *c = &val->cut[i];

		if ((prefix && gpe_same_stream(prefix, c) && c->early &&
		     c->seq <= prefix->seq) ||
		    (kept && !gpe_cut_cmp(&val->cut[kept - 1], c)))
			continue;
		val->cut[kept] = *c;
		if (!c->early)
			prefix = &val->cut[kept];
		kept++;
	}
	val->n_cut = kept;
	return 0;
}

/* ---- the value ---- */

/*
 * Set the next epoch number. Add a random offset where another partition could
 * choose the same number: without expected votes, or if a later epoch than ours
 * is known, whose nodes may have used the following numbers and then crashed.
 */
static void gpe_next_epoch_number(struct gpe_node *node)
{
	struct gpe_epoch *next = &node->cluster->val.next;

	next->epoch = max(node->max_epoch, node->ctx.ep.epoch) + 1;
	if (!next->expected || node->max_epoch > node->ctx.ep.epoch)
		next->epoch += gpe_random(&node->ctx, GPE_EPOCH_SPREAD);
}

/*
 * Order the nodes of a newly formed cluster: latest previous epoch first, then
 * lowest rank in that epoch, then lowest node id.
 */
static bool gpe_voter_before(const struct gpe_voter *a,
			     const struct gpe_voter *b)
{
	if (a->epoch != b->epoch)
		return a->epoch > b->epoch;
	if (a->epoch && a->rank != b->rank)
		return a->rank < b->rank;
	return a->id < b->id;
}

static void gpe_voters_sort(struct gpe_proposer *proposer)
{
	u32 i, j;

	for (i = 1; i < proposer->n; i++) {
		struct gpe_voter voter = proposer->voter[i];

		for (j = i;
		     j && gpe_voter_before(&voter, &proposer->voter[j - 1]);
		     j--)
			proposer->voter[j] = proposer->voter[j - 1];
		proposer->voter[j] = voter;
	}
}

static int gpe_propose_formation(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_proposer *proposer = &cl->proposer;
	struct gpe_value *val = &cl->val;
	u32 i, votes = 0;
	u64 paths = 0;

	gpe_voters_sort(proposer);
	for (i = 0; i < proposer->n; i++) {
		struct gpe_voter *voter = &proposer->voter[i];
		struct gpe_epoch_node *enode = &val->next.nodes[val->next.n];

		voter->included =
			voter->self ||
			(voter->promised &&
			 gpe_clique_can_add(node, voter->path, paths));
		if (!voter->included)
			continue;
		if (!voter->self)
			paths |= BIT_ULL(voter->path);
		enode->id = voter->id;
		enode->inc = voter->inc;
		enode->votes = voter->votes;
		votes += voter->votes;
		val->next.n++;
		val->next.expected = max(val->next.expected, voter->expected);
	}
	if (!gpe_majority(votes, val->next.expected, false))
		return -EAGAIN;
	val->next.epoch = gpe_first_epoch(node);
	return 0;
}

static int gpe_propose_regular(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_admission plan;
	struct gpe_set set;
	u32 rank;

	gpe_newcomers_forget(&cl->proposer);
	set = gpe_survivors(node);
	if (gpe_set_empty(set))
		return -EAGAIN;
	gpe_admission_plan(node, set, &plan);
	gpe_set_for_each(rank, set)
		gpe_propose_survivor(node, rank, plan.new_votes);
	gpe_propose_newcomers(node, plan.newcomers);
	cl->val.next.expected = plan.expected;
	cl->val.closing = node->ctx.ep.epoch;
	gpe_next_epoch_number(node);
	cl->val.bye = node->detect->departed;
	return gpe_cut_make(node);
}

/*
 * Return the votes of the last primary component if @val is a minority of it,
 * else 0. Minorities exist only without expected votes. The regular successor
 * of a primary component is primary, since a quorum decides it.
 */
static u32 gpe_minority_of(const struct gpe_node *node,
			   const struct gpe_value *val)
{
	if (val->next.expected || (val->closing && !node->ctx.ep.minority_of) ||
	    gpe_majority(gpe_votes(&val->next, gpe_all(&val->next)),
			 node->primary_votes, false))
		return 0;
	return node->primary_votes;
}

int gpe_proposal_build(struct gpe_node *node)
{
	struct gpe_cluster *cl = node->cluster;
	struct gpe_proposer *proposer = &cl->proposer;
	struct gpe_blob *blob;
	int ret;

	memset(&cl->val, 0, sizeof(cl->val));
	ret = proposer->closing ? gpe_propose_regular(node) :
				  gpe_propose_formation(node);
	cl->val.next.expected =
		gpe_expected_min(&cl->val.next, cl->val.next.expected);
	cl->val.next.minority_of = gpe_minority_of(node, &cl->val);
	if (!ret && gpe_value_len(&cl->val) > GPE_BLOB_MAX)
		ret = -E2BIG;
	if (!ret) {
		blob = gpe_blob_new(gpe_value_len(&cl->val));
		if (blob) {
			gpe_value_put(blob->data, &cl->val);
			gpe_blob_put(proposer->value);
			proposer->value = blob;
			proposer->expected = gpe_form_votes(&cl->val.next);
		} else {
			ret = -ENOMEM;
		}
	}
	gpe_value_free(&cl->val);
	return ret;
}
