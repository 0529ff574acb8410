// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Formations. A formation renews the record of its proposer, and needs a majority of that
 * record among nodes that have no newer one. A change ends only when half of the votes
 * have stored it, so such a majority cannot be unaware of a change that has ended.
 *
 * A blank node has no record. It may have forgotten one, so its vote does not count.
 * Without a majority of the others, a formation needs every host that anybody knows of.
 * The first formation of a cluster is the case in which all nodes are blank. If one of them
 * has a disk, it needs a marked host: one with a disk that is not set to join only.
 */
#include "cluster/formation.h"
#include "wire/record.h"
#include "wire/value.h"
#include "detect/heartbeat.h"
#include "detect/multihome.h"
#include "detect/path.h"
#include "cluster/clique.h"
#include "cluster/reconfig.h"

/* ---- the mark ---- */

void gpe_formation_set_join_only(struct gpe_node *node, bool join_only)
{
	if (node->record.join_only == join_only)
		return;

	node->record.join_only = join_only;
	node->act_node = true;
	node->ctx.pending |= GPE_PENDING_CHANGE;
	gpe_detect_announce(node);
}

void gpe_formation_rx_hb(struct gpe_node *node, const struct gpe_path *p)
{
	/* That cluster may go on while this node no longer hears it. */
	if (p->hb.record.cluster && node->record.disk && !node->record.rec)
		gpe_formation_set_join_only(node, true);
}

/* ---- the tally ---- */

struct gpe_founder gpe_founder_at(const struct gpe_node *node,
				  const struct gpe_path *p)
{
	if (!p)
		return (struct gpe_founder){
			.host = node->record.self,
			.blank = !node->record.rec,
			.disk = node->record.disk,
			.bootstrap_hosts = gpe_founding_hosts(node),
		};

	return (struct gpe_founder){
		.host = gpe_path_host(p),
		.blank = !p->hb.record.cluster,
		.disk = p->hb.disk,
		.bootstrap_hosts = p->hb.bootstrap_hosts,
	};
}

void gpe_founders_add(struct gpe_founders *founders, struct gpe_founder founder)
{
	bool marked = founder.disk && founder.bootstrap_hosts;

	if (marked && !founders->has_marked) {
		founders->has_marked = true;
		founders->marked = founders->n;
	}
	founders->has_disk |= founder.disk;

	founders->n++;
	founders->bootstrap_hosts =
		max_t(u32, founders->bootstrap_hosts, founder.bootstrap_hosts);

	if (gpe_hosts_add(&founders->present, founder.host) && !founder.blank)
		gpe_hosts_add(&founders->recorded, founder.host);
}

static bool gpe_founders_are_majority(const struct gpe_record *rec,
				      const struct gpe_founders *founders)
{
	if (rec->provisional)
		return gpe_record_covered(rec, &founders->recorded);
	return gpe_record_majority(rec, &founders->recorded);
}

static bool gpe_is_configured(const struct gpe_node *node,
			      const struct gpe_path *p)
{
	const struct gpe_path *q;

	gpe_for_each_path_to(q, node, p->id, p->inc)
		if (!q->discovered)
			return true;
	return false;
}

/*
 * Add the peers that the record does not admit, such as one that is about to be added.
 * They cannot take part, but they show that they have no quorum and no newer record.
 */
static void gpe_founders_add_unadmitted(const struct gpe_node *node,
					struct gpe_founders *founders)
{
	const struct gpe_path *p;

	gpe_for_each_path(p, node) {
		if (gpe_path_admitted(node, p) ||
		    gpe_formation_is_newer(node, p) ||
		    gpe_record_is_foreign(node, &p->hb.record))
			continue;
		if (gpe_formation_candidate(node, p->nr) &&
		    gpe_is_configured(node, p))
			gpe_founders_add(founders, gpe_founder_at(node, p));
	}
}

bool gpe_founders_suffice(const struct gpe_node *node,
			  const struct gpe_founders *founders)
{
	const struct gpe_record *rec = node->record.rec;
	struct gpe_founders all = *founders;

	/* New machines with the file of a cluster cannot tell whether that cluster exists. */
	if (!rec && founders->has_disk && !founders->has_marked)
		return false;
	if (!rec && founders->n < founders->bootstrap_hosts)
		return false;
	if (!rec)
		return founders->bootstrap_hosts;
	if (gpe_founders_are_majority(rec, founders))
		return true;

	/*
	 * The record may be outdated, so all peers of the founders are needed too, unless
	 * the administrator has declared that the others are off.
	 */
	gpe_founders_add_unadmitted(node, &all);
	if (all.n < all.bootstrap_hosts && !node->record.forced)
		return false;
	return gpe_record_covered(rec, &all.present);
}

/* ---- the participants ---- */

/* Return true if the first record will list nodes that are not configured as peers. */
static bool gpe_bootstrap_discovers(const struct gpe_node *node)
{
	if (!node->ctx.n_discovering)
		return false;
	return !node->n_configured ||
	       node->ctx.cfg.bootstrap_expect > 1 + node->n_configured;
}

bool gpe_formation_is_newer(const struct gpe_node *node,
			    const struct gpe_path *p)
{
	const struct gpe_record *rec = node->record.rec;

	return rec && p->hb.record.cluster == rec->id.cluster &&
	       gpe_record_id_cmp(&p->hb.record, &rec->id) > 0 &&
	       gpe_formation_candidate(node, p->nr);
}

/* Return true if the candidate at @p may be in a formation that this node proposes. */
static bool gpe_formation_includes(const struct gpe_node *node,
				   const struct gpe_path *p)
{
	const struct gpe_record *rec = node->record.rec;

	/* A discovered stranger must not take the place of a missing peer. */
	if (!rec)
		return gpe_bootstrap_discovers(node) ||
		       gpe_is_configured(node, p);

	return gpe_path_admitted(node, p) && !gpe_formation_is_newer(node, p);
}

void gpe_formation_paths(const struct gpe_node *node, struct gpe_paths *paths)
{
	const struct gpe_path *p;

	*paths = (struct gpe_paths){};
	gpe_for_each_path(p, node)
		if (gpe_formation_candidate(node, p->nr) &&
		    gpe_formation_includes(node, p))
			gpe_paths_add(paths, p);

	/* A ballot whose nodes cannot share a view would keep all others from leading. */
	gpe_paths_keep_clique(node, paths);
}

/* Return true if a node is heard that has the record of any cluster but @cluster. */
static bool gpe_hears_other_record(const struct gpe_node *node, u64 cluster)
{
	const struct gpe_path *p;

	gpe_for_each_path(p, node)
		if (p->up && p->hb.record.cluster &&
		    p->hb.record.cluster != cluster)
			return true;
	return false;
}

/* Return true if none of the nodes at @paths has this node's record. */
static bool gpe_record_only_here(const struct gpe_node *node,
				 const struct gpe_paths *paths)
{
	const struct gpe_path *p;

	gpe_for_each_path_in(p, node, paths)
		if (gpe_path_has_record(node, p))
			return false;
	return true;
}

bool gpe_formation_possible(const struct gpe_node *node,
			    const struct gpe_paths *paths)
{
	const struct gpe_record *rec = node->record.rec;
	struct gpe_founders founders = {};
	const struct gpe_path *p;

	/* Where a cluster exists, no second one starts. */
	if (!rec && gpe_hears_other_record(node, 0))
		return false;

	if (rec && gpe_record_superseded(&node->record, &rec->id))
		return false;

	/* A removed host proposes only to pass on a record that the others lack. */
	if (rec && !gpe_record_admits(rec, node->record.self) &&
	    !gpe_record_only_here(node, paths))
		return false;

	gpe_founders_add(&founders, gpe_founder_at(node, NULL));
	gpe_for_each_path_in(p, node, paths)
		gpe_founders_add(&founders, gpe_founder_at(node, p));
	return gpe_founders_suffice(node, &founders);
}

bool gpe_formation_in_reach(const struct gpe_node *node)
{
	struct gpe_founders founders = {};
	const struct gpe_path *p;
	struct gpe_paths paths;

	gpe_founders_add(&founders, gpe_founder_at(node, NULL));
	gpe_for_each_path(p, node)
		if (p->two_way && gpe_path_admitted(node, p))
			gpe_founders_add(&founders, gpe_founder_at(node, p));
	if (gpe_founders_are_majority(node->record.rec, &founders))
		return true;

	/* Blank nodes count only where this node would in fact propose a formation. */
	gpe_formation_paths(node, &paths);
	return gpe_formation_possible(node, &paths);
}

bool gpe_formation_acceptable(const struct gpe_node *node,
			      const struct gpe_value *val)
{
	const struct gpe_record *own = node->record.rec;
	struct gpe_record_id renewed = val->record->id;
	bool first = gpe_set_equal(val->blank, gpe_all(&val->next));

	if (!own)
		return !first || !gpe_hears_other_record(node, renewed.cluster);

	if (gpe_record_superseded(&node->record, &renewed))
		return false;

	renewed.epoch = val->renews;
	return renewed.cluster == own->id.cluster &&
	       gpe_record_id_cmp(&renewed, &own->id) >= 0;
}

/* ---- the record ---- */

/* Return true if the name of the host @index is empty, or is also that of another. */
static bool gpe_name_is_ambiguous(const struct gpe_host *hosts, u32 n,
				  u32 index)
{
	const char *name = hosts[index].name;
	u32 i;

	for (i = 0; i < n; i++)
		if (i != index && !strcmp(hosts[i].name, name))
			return true;
	return !name[0];
}

/*
 * Return the rank of the node for the entry @index of a first record with @n hosts. The rank
 * @marked is always among these. Otherwise the cluster could go on without that host, which
 * could reboot blank, and use its mark again.
 */
static u32 gpe_listed_rank(u32 index, u32 n, u32 marked)
{
	if (marked < n)
		return index;
	if (index == n - 1)
		return marked;
	return index == marked ? n - 1 : index;
}

struct gpe_record *gpe_first_record(struct gpe_node *node,
				    const struct gpe_epoch *ep, u32 n,
				    u32 marked)
{
	struct gpe_record *rec = gpe_alloc(gpe_record_size(ep->n));
	const struct gpe_params params = {
		.heartbeat_ms = div_u64(node->ctx.cfg.heartbeat_ns, GPE_MS),
		.detect_ms = div_u64(node->ctx.cfg.detect_ns, GPE_MS),
		.open = gpe_bootstrap_discovers(node),
	};
	u32 i;

	GPE_ASSERT(!node->record.rec);
	GPE_ASSERT(n > 0);
	GPE_ASSERT(n <= ep->n);
	GPE_ASSERT(marked < ep->n);

	if (!rec)
		return NULL;

	rec->id.cluster = gpe_random64(&node->ctx);
	rec->id.epoch = ep->epoch;
	rec->params[GPE_OLD] = params;
	rec->params[GPE_NEW] = params;
	rec->unlisted_holders = params.open;
	rec->n = n;

	/* The unlisted nodes are entered behind the hosts, for the sake of their names. */
	for (i = 0; i < ep->n; i++) {
		struct gpe_host *host = &rec->host[i];

		*host = (struct gpe_host){ .listed = { true, true },
					   .votes = { 1, 1 } };
		gpe_host_identify(
			node, &ep->nodes[gpe_listed_rank(i, n, marked)], host);

		/* A host that reboots without the record could help to start a second cluster. */
		if (host->disk && i < n && n > 1)
			rec->provisional = true;
	}

	/* A node id is random unless it is set, so only a name survives a restart. */
	for (i = 0; i < n; i++)
		if (rec->host[i].disk ||
		    !gpe_name_is_ambiguous(rec->host, ep->n, i))
			rec->host[i].node = 0;
	return rec;
}

/* Give the formation @val a copy of this node's record, under the new epoch. */
static void gpe_record_renew(const struct gpe_node *node,
			     const struct gpe_founders *founders,
			     struct gpe_value *val)
{
	struct gpe_record *rec = gpe_record_copy(node->record.rec);

	val->record = rec;
	if (!rec)
		return;

	val->renews = rec->id.epoch;
	rec->id.epoch = val->next.epoch;

	/* Blank nodes may have forgotten hosts that were added since. */
	if (!gpe_founders_are_majority(rec, founders))
		rec->unlisted_holders = true;
}

int gpe_formation_record(struct gpe_node *node,
			 const struct gpe_founders *founders,
			 struct gpe_value *val)
{
	GPE_ASSERT(!val->closing);
	GPE_ASSERT(founders->n == val->next.n);
	GPE_ASSERT(gpe_founders_suffice(node, founders));

	if (node->record.rec)
		gpe_record_renew(node, founders, val);
	else
		val->record = gpe_first_record(node, &val->next,
					       founders->bootstrap_hosts,
					       founders->marked);
	if (!val->record)
		return -ENOMEM;
	if (!gpe_record_ok(val->record))
		return -EAGAIN;

	gpe_hosts_assign(node, &val->next, val->record);
	if (gpe_epoch_has_unlisted(&val->next))
		val->record->unlisted_holders = true;
	return 0;
}
