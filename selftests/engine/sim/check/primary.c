// SPDX-License-Identifier: GPL-2.0
/*
 * Checks V10 on the global state: there is at most one primary component.
 *
 * The history checker can tell lineages apart only afterwards, by their epoch
 * numbers. This check sees all nodes at once. An epoch is live while the nodes
 * that are still in it have enough votes to decide the next view, whether they
 * are connected or not. A node that has accepted a formation does not count.
 * Two lineages must never be live at the same time, and a lineage must not
 * become live again after another one has been.
 *
 * Fencing tokens are view ids, so the epochs of a live lineage must also exceed
 * those of all earlier ones, unless "Order of lineages" in protocol.rst exempts the run.
 *
 * A history does not show what nodes could do. This check is therefore disabled
 * while a history is written, so that the run continues until the split brain
 * has visible effects.
 */
#include <stdlib.h>
#include <string.h>
#include "base/node.h"
#include "sim.h"
#include "history.h"

struct lineage_epoch {
	u64 number;
	u64 root;		/* first epoch of its lineage */
	u32 expected;
	u32 n;
	struct gpe_node_entry node[SIM_NODES];
};

static struct lineage_epoch *epochs;
static u32 n_epochs, size;
static u64 live_root; /* root of the latest live lineage */
static u64 *ended; /* roots of the earlier lineages */
static u32 n_ended, ended_size;

void primary_reset(void)
{
	n_epochs = 0;
	n_ended = 0;
	live_root = 0;
}

static struct lineage_epoch *find(u64 number)
{
	u32 i;

	for (i = n_epochs; i; i--)
		if (epochs[i - 1].number == number)
			return &epochs[i - 1];
	return NULL;
}

static void learn(const struct gpe_node_info *info)
{
	const struct lineage_epoch *last = find(info->prev_epoch);
	u64 root = last ? last->root : info->prev_epoch;
	struct lineage_epoch *e;

	if (n_epochs == size) {
		size = size ? 2 * size : 256;
		epochs = realloc(epochs, size * sizeof(*epochs));
		if (!epochs)
			abort();
	}
	e = &epochs[n_epochs++];
	e->number = info->epoch;
	e->root = root ? root : info->epoch;
	e->expected = info->expected_votes;
	e->n = info->n_nodes;
	memcpy(e->node, info->nodes, e->n * sizeof(e->node[0]));
}

/* Return true if the node of this rank is still in @e, and so can vote. */
static bool is_in(const struct lineage_epoch *e, u32 rank)
{
	const struct sim_node *n = &S.node[sim_index(e->node[rank].id)];

	return n->host.engine && n->primary_epoch == e->number &&
	       n->primary_inc == e->node[rank].inc;
}

/*
 * Return true if the ranks in @mask can decide the next view and be its
 * survivors. This implements the rules of quorum independently of the engine.
 */
static bool primary_quorum(const struct gpe_node_entry *node, u32 n,
			   u32 expected, struct gpe_set mask)
{
	u32 i, votes = 0, here = 0;
	int senior = -1;

	for (i = 0; i < n; i++) {
		bool in = gpe_set_has(mask, i);

		votes += node[i].votes;
		here += in ? node[i].votes : 0;
		if (senior < 0 && node[i].votes)
			senior = in;
	}
	return (2 * here > votes || (2 * here == votes && senior == 1)) &&
	       (2 * here > expected || (expected == 2 && here == 1));
}

static bool is_live(const struct lineage_epoch *e)
{
	struct gpe_set here = GPE_SET_NONE;
	u32 i;

	for (i = 0; i < e->n; i++)
		if (is_in(e, i))
			gpe_set_add(&here, i);
	return primary_quorum(e->node, e->n, e->expected, here);
}

static bool has_ended(u64 root)
{
	u32 i;

	for (i = 0; i < n_ended; i++)
		if (ended[i] == root)
			return true;
	return false;
}

static void end_lineage(u64 root)
{
	if (n_ended == ended_size) {
		ended_size = ended_size ? 2 * ended_size : 64;
		ended = realloc(ended, ended_size * sizeof(*ended));
		if (!ended)
			abort();
	}
	ended[n_ended++] = root;
}

/* Return true if the nodes have either stored epochs or correct wall clocks. */
static bool order_is_guaranteed(void)
{
	return !S.rolled_back && (S.stores_epochs || !S.wall_fault);
}

/* Check that no earlier lineage has reached the numbers of the live one. */
static void check_order(void)
{
	const struct lineage_epoch *e;

	if (!order_is_guaranteed())
		return;
	for (e = epochs; e < epochs + n_epochs; e++)
		if (e->number >= live_root && has_ended(e->root))
			sim_violation("V10",
				      "view ids fall: a lineage begins with epoch "
				      "%llu, but an earlier one has epoch %llu",
				      live_root, e->number);
}

static void check(void)
{
	const struct lineage_epoch *one = NULL;
	u32 i;

	for (i = 0; i < S.n_nodes; i++) {
		const struct lineage_epoch *e = find(S.node[i].primary_epoch);

		if (!S.node[i].host.engine || !e || !is_live(e))
			continue;
		if (one && one->root != e->root)
			sim_violation("V10",
				      "epochs %llu and %llu of two lineages "
				      "are both live",
				      one->number, e->number);
		one = e;
	}
	if (!one || one->root == live_root)
		return;
	if (has_ended(one->root))
		sim_violation(
			"V10",
			"epoch %llu is live again, after another lineage was",
			one->number);
	if (live_root)
		end_lineage(live_root);
	live_root = one->root;
}

/*
 * Check a node after each of its steps. Epochs that expect at most one vote are
 * ignored: those of a node without a bearer, and all if too few votes are expected.
 */
void primary_observe(struct sim_node *n, const struct gpe_node_info *info)
{
	u64 epoch = n->host.engine->left_cluster ||
				    info->state == GPE_ST_JOINING ||
				    info->state == GPE_ST_STOPPED ||
				    info->expected_votes <= 1 ||
				    S.too_few_votes ?
			    0 :
			    info->epoch;

	if ((n->primary_epoch == epoch && n->primary_inc == info->inc) ||
	    sim_hist_active())
		return;
	n->primary_epoch = epoch;
	n->primary_inc = info->inc;
	if (epoch && !find(epoch))
		learn(info);
	check();
	check_order();
}
