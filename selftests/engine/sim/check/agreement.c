// SPDX-License-Identifier: GPL-2.0
/*
 * Checks the property "record" for each node view:
 *
 * - All nodes of the view have the same record, and report the votes that it gives.
 * - A configuration changes only through a joint record, which somebody has requested. A
 *   change that was decided is not aborted.
 * - A newcomer is listed in the configuration in force, unless that is open.
 * - A node never goes over from one cluster id to another.
 *
 * That the record leaves only one quorum is V10, which check/primary.c checks.
 */
#include "sim.h"

/* The first report of an epoch. @inc has the @n incarnations of its view. */
struct agreed_epoch {
	u64 number;
	struct gpe_record *rec;
	u64 *inc;
	u32 n;
};

/* The host id with which an incarnation has run. The disk may have been wiped since. */
struct disk_user {
	u64 inc;
	u64 disk;
};

/* @requested: the digests of all configurations that were submitted */
static struct {
	struct agreed_epoch *epoch;
	u32 n_epochs;
	struct disk_user *user;
	u32 n_users;
	u64 *requested;
	u32 n_requested;
} all;

void agreement_reset(void)
{
	u32 i;

	for (i = 0; i < all.n_epochs; i++) {
		free(all.epoch[i].rec);
		free(all.epoch[i].inc);
	}
	free(all.epoch);
	free(all.user);
	free(all.requested);
	memset(&all, 0, sizeof(all));
}

void agreement_note_request(const struct gpe_record *draft)
{
	all.requested = sim_grow(all.requested, all.n_requested, sizeof(u64));
	all.requested[all.n_requested++] = record_digest(draft, GPE_NEW);
}

static bool was_requested(u64 digest)
{
	u32 i;

	for (i = 0; i < all.n_requested; i++)
		if (all.requested[i] == digest)
			return true;
	return false;
}

static u64 disk_of(u64 inc)
{
	u32 i = all.n_users;

	while (i--)
		if (all.user[i].inc == inc)
			return all.user[i].disk;
	return 0;
}

void agreement_note_disk(const struct sim_node *n, u64 inc)
{
	if (!disk_id(n) || disk_of(inc))
		return;
	all.user = sim_grow(all.user, all.n_users, sizeof(*all.user));
	all.user[all.n_users++] = (struct disk_user){ inc, disk_id(n) };
}

const struct gpe_host *agreement_entry(const struct gpe_record *rec,
				       const struct gpe_node_entry *node)
{
	return record_find(rec, record_identity(sim_index(node->id), node->id,
						disk_of(node->inc)));
}

static struct agreed_epoch *find(u64 number)
{
	u32 i = all.n_epochs;

	while (i--)
		if (all.epoch[i].number == number)
			return &all.epoch[i];
	return NULL;
}

const struct gpe_record *agreement_latest(void)
{
	return all.n_epochs ? all.epoch[all.n_epochs - 1].rec : NULL;
}

static bool has_node(const struct agreed_epoch *e, u64 inc)
{
	u32 i;

	for (i = 0; i < e->n; i++)
		if (e->inc[i] == inc)
			return true;
	return false;
}

static void check_succession(const struct gpe_record *before,
			     const struct gpe_record *rec)
{
	u64 was_old = record_digest(before, GPE_OLD);
	u64 was_new = record_digest(before, GPE_NEW);
	u64 old = record_digest(rec, GPE_OLD);
	u64 new = record_digest(rec, GPE_NEW);

	if (old == was_old && new == was_new)
		return;

	if (was_old != was_new && old == was_new && new == was_new)
		S.host_stats[HOST_CHANGES]++;
	else if (was_old != was_new || old != was_old)
		sim_violation("record", "epoch %llu skips or aborts a change",
			      rec->id.epoch);
	else if (!was_requested(new))
		sim_violation("record",
			      "nobody has requested the change of epoch %llu",
			      rec->id.epoch);
}

static void check_newcomers(const struct agreed_epoch *before,
			    const struct gpe_node_info *info)
{
	const struct gpe_node_entry *node;

	if (before->rec->params[GPE_OLD].open)
		return;

	for (node = info->nodes; node < info->nodes + info->n_nodes; node++) {
		const struct gpe_host *entry =
			agreement_entry(before->rec, node);

		if (has_node(before, node->inc) ||
		    (entry && entry->listed[GPE_OLD]))
			continue;
		/* The view that ends a change may admit the hosts that it adds. */
		if (entry && !gpe_record_is_joint(agreement_latest()))
			continue;
		sim_violation("record",
			      "node id %u is admitted, but not listed",
			      node->id);
	}
}

static void check_votes(const struct gpe_record *rec,
			const struct gpe_node_info *info)
{
	const struct gpe_node_entry *node;

	for (node = info->nodes; node < info->nodes + info->n_nodes; node++) {
		const struct gpe_host *entry = agreement_entry(rec, node);
		u32 votes = entry ? entry->votes[GPE_OLD] : 0;

		if (node->votes != votes)
			sim_violation("record",
				      "node id %u has %u votes instead of %u",
				      node->id, node->votes, votes);
	}
	if (info->expected_votes != record_total(rec, GPE_OLD))
		sim_violation("record", "epoch %llu expects %u votes",
			      info->epoch, info->expected_votes);
}

static void learn(const struct gpe_record *rec,
		  const struct gpe_node_info *info)
{
	const struct agreed_epoch *before;
	struct agreed_epoch *e;
	struct sim_node *n;
	u32 i;

	all.epoch = sim_grow(all.epoch, all.n_epochs, sizeof(*all.epoch));
	e = &all.epoch[all.n_epochs++];
	e->number = info->epoch;
	e->rec = record_copy(rec);
	e->n = info->n_nodes;
	e->inc = calloc(e->n, sizeof(*e->inc));
	if (!e->inc)
		abort();
	for (i = 0; i < e->n; i++)
		e->inc[i] = info->nodes[i].inc;

	for_each_present(n)
		if (n->host.engine && !has_node(e, n->host.engine->ctx.inc))
			state_note_absent(n, rec);

	check_votes(rec, info);
	before = find(info->prev_epoch);
	if (before) {
		check_succession(before->rec, rec);
		check_newcomers(before, info);
	} else if (gpe_record_is_joint(rec)) {
		S.host_stats[HOST_RESUMED_CHANGES]++;
	}
}

static bool records_equal(const struct gpe_record *a,
			  const struct gpe_record *b)
{
	return a->id.cluster == b->id.cluster && !record_is_newer(a, b) &&
	       !record_is_newer(b, a) && a->provisional == b->provisional &&
	       a->unlisted_holders == b->unlisted_holders &&
	       record_digest(a, GPE_OLD) == record_digest(b, GPE_OLD) &&
	       record_digest(a, GPE_NEW) == record_digest(b, GPE_NEW);
}

/* A single host without a bearer runs no ballots, and changes its record within its epoch. */
static void follow_single_host(const struct gpe_record *rec, u64 epoch)
{
	struct agreed_epoch *e = find(epoch);

	if (!e || e->n > 1 || e->rec->n > 1 || rec->n > 1)
		return;
	check_succession(e->rec, rec);
	free(e->rec);
	e->rec = record_copy(rec);
}

void agreement_observe(struct sim_node *n, const struct gpe_node_info *info)
{
	struct gpe_record_info record = record_info(n);
	const struct gpe_record *rec = record.rec;
	const struct agreed_epoch *e;

	if (rec && record.revision != n->last_revision)
		sim_trace("node %u has the record %s", n->index,
			  record_text(rec));
	if (rec && record.revision != n->last_revision && !n->bearer)
		follow_single_host(rec, info->epoch);
	n->last_revision = record.revision;

	if (rec && n->last_cluster && rec->id.cluster != n->last_cluster)
		sim_violation("record", "node %u goes over to another cluster",
			      n->index);
	n->last_cluster = rec ? rec->id.cluster : 0;

	if (!rec || !info->epoch || info->epoch == n->last_epoch)
		return;

	e = find(info->epoch);
	if (!e)
		learn(rec, info);
	else if (!records_equal(e->rec, rec))
		sim_violation("record",
			      "node %u has another record in epoch %llu",
			      n->index, info->epoch);
}
