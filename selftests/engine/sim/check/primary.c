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

/* A node of a view, with its votes in each configuration of the view's record. */
struct voter {
	u32 id;
	u64 inc;
	u32 votes[GPE_SIDES];
	bool listed;
};

struct lineage_epoch {
	u64 number;
	u64 root;		/* first epoch of its lineage */
	struct gpe_record_id record;
	u64 forces; /* so far in the run; two may draw the same generation */
	bool unstored;		/* its host has been alone since it started standalone */
	u32 total[GPE_SIDES]; /* votes of the record */
	u32 required; /* if the record is provisional: its hosts; else 0 */
	u32 n;
	struct voter node[SIM_NODES];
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

static void learn(const struct gpe_record *rec,
		  const struct gpe_node_info *info)
{
	const struct lineage_epoch *last = find(info->prev_epoch);
	u64 root = last ? last->root : info->prev_epoch;
	struct lineage_epoch *e;
	bool was_standalone = last ? last->unstored : !info->cfg.clustered;
	u32 i, side;

	if (n_epochs == size) {
		size = size ? 2 * size : 256;
		epochs = realloc(epochs, size * sizeof(*epochs));
		if (!epochs)
			abort();
	}
	e = &epochs[n_epochs++];
	e->number = info->epoch;
	e->root = root ? root : info->epoch;
	e->record = rec->id;
	e->unstored = was_standalone && info->n_nodes == 1;
	e->forces = S.host_stats[HOST_FORCES];
	e->required = rec->provisional ? rec->n : 0;
	for (side = 0; side < GPE_SIDES; side++)
		e->total[side] = record_total(rec, side);

	e->n = info->n_nodes;
	for (i = 0; i < e->n; i++) {
		const struct gpe_host *entry =
			agreement_entry(rec, &info->nodes[i]);

		e->node[i] = (struct voter){ .id = info->nodes[i].id,
					     .inc = info->nodes[i].inc,
					     .listed = entry };
		for (side = 0; entry && side < GPE_SIDES; side++)
			e->node[i].votes[side] = entry->votes[side];
	}
}

/* Return true if the node of this rank is still in @e, and so can vote. */
static bool is_in(const struct lineage_epoch *e, u32 rank)
{
	const struct sim_node *n = &S.node[sim_index(e->node[rank].id)];

	return n->host.engine && n->primary_epoch == e->number &&
	       n->primary_inc == e->node[rank].inc;
}

/*
 * Return true if the nodes that are still in @e are a quorum of one configuration. This
 * implements the rule independently of the engine.
 */
static bool has_quorum(const struct lineage_epoch *e, enum gpe_side side)
{
	u32 rank, senior = e->n, votes = 0;

	for (rank = 0; rank < e->n; rank++) {
		if (e->node[rank].votes[side])
			senior = min(senior, rank);
		if (is_in(e, rank))
			votes += e->node[rank].votes[side];
	}
	if (e->total[side] == 2 && votes == 1)
		return is_in(e, senior);
	return 2 * votes > e->total[side];
}

static bool is_live(const struct lineage_epoch *e)
{
	u32 rank, hosts = 0;

	for (rank = 0; rank < e->n; rank++)
		if (e->node[rank].listed && is_in(e, rank))
			hosts++;
	return hosts >= e->required && has_quorum(e, GPE_OLD) &&
	       has_quorum(e, GPE_NEW);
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

/*
 * Return true if the lineage of @later must exceed the epoch @e. Without disks, that needs
 * correct wall clocks. With disks, a force or a new cluster may have lost the epochs.
 */
static bool order_is_guaranteed(const struct lineage_epoch *e,
				const struct lineage_epoch *later)
{
	/* A standalone node does not wait for its disk before it uses an epoch. */
	if (e->unstored)
		return false;
	/* A clock that runs a tenth too fast is soon wrong by more than a restart takes. */
	if (!S.disks)
		return !S.rolled_back && !S.wall_fault && !S.slewing;
	return S.disks == U64_MAX &&
	       e->record.cluster == later->record.cluster &&
	       e->record.generation == later->record.generation &&
	       e->forces == later->forces;
}

/* Check that no earlier lineage has reached the numbers of the live one. */
static void check_order(void)
{
	const struct lineage_epoch *e, *first = find(live_root);

	if (!first)
		return;
	for (e = epochs; e < epochs + n_epochs; e++)
		if (e->number >= live_root && has_ended(e->root) &&
		    order_is_guaranteed(e, first))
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

/* Check a node after each of its steps. A volatile standalone node belongs to no cluster. */
void primary_observe(struct sim_node *n, const struct gpe_node_info *info)
{
	const struct gpe_record *rec = record_of(n);
	bool can_vote = rec && !n->host.engine->left_cluster &&
			info->state != GPE_ST_JOINING &&
			info->state != GPE_ST_STOPPED;
	u64 epoch = can_vote && !S.two_quorums ? info->epoch : 0;

	if ((n->primary_epoch == epoch && n->primary_inc == info->inc) ||
	    sim_hist_active())
		return;
	n->primary_epoch = epoch;
	n->primary_inc = info->inc;
	if (epoch && !find(epoch))
		learn(rec, info);
	check();
	check_order();
}
