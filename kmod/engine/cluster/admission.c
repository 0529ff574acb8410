// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Admission. The election and the proposal use the same plan, so that no ballot is
 * started for a change that its proposal would omit.
 *
 * The plan includes the version; see "Rules of protocol versions" in protocol.rst.
 *
 * All nodes of a view must be a clique.
 *
 * A node speaks a range of protocol versions, of which the administrator may
 * set one. An epoch uses a single version.
 */
#include "cluster/admission.h"
#include "base/node.h"
#include "detect/path.h"
#include "cluster/clique.h"

/* As the limit of gpe_admission_version(), this permits any version. */
#define GPE_ANY_VERSION U8_MAX

/* Return the hosts of this node and of those at @paths. */
static struct gpe_hosts gpe_paths_hosts(const struct gpe_node *node,
					const struct gpe_paths *paths)
{
	struct gpe_hosts hosts = {};
	const struct gpe_path *p;

	gpe_hosts_add(&hosts, node->record.self);
	gpe_for_each_path_in(p, node, paths)
		gpe_hosts_add(&hosts, gpe_path_host(p));
	return hosts;
}

/* Find the joining nodes that extend the clique of @paths, one path per id. */
static void gpe_newcomers(const struct gpe_node *node,
			  const struct gpe_paths *paths,
			  struct gpe_paths *newcomers)
{
	bool open = node->record.rec->params[GPE_OLD].open;
	struct gpe_hosts taken = gpe_paths_hosts(node, paths);
	u32 n = 1 + gpe_paths_count(node, paths);
	struct gpe_paths all = *paths;
	const struct gpe_path *p;

	*newcomers = (struct gpe_paths){};
	gpe_for_each_path(p, node) {
		if (n == GPE_NODES_MAX ||
		    !gpe_newcomer_admissible(node, p->nr) ||
		    !gpe_clique_can_add(node, p->nr, &all) ||
		    gpe_paths_have_id(node, &all, p->id))
			continue;

		/* A second machine of one host could only be an unlisted node. */
		if (!gpe_hosts_add(&taken, gpe_path_host(p)) && !open)
			continue;

		gpe_paths_add(&all, p);
		gpe_paths_add(newcomers, p);
		n++;
	}
}

/*
 * Return the highest version that this node and those at @paths permit, or else the
 * lowest that they speak. Unless all have set a version, it is at most @limit.
 */
static u8 gpe_admission_version(const struct gpe_node *node,
				const struct gpe_paths *paths, u8 limit)
{
	const struct gpe_proto *own = &node->ctx.cfg.proto;
	u8 lowest = own->min, highest = own->set ?: own->max;
	const struct gpe_path *p;
	bool all_set = own->set;

	gpe_for_each_path_in(p, node, paths) {
		lowest = max(lowest, p->proto.min);
		highest = min(highest, p->proto.set ?: p->proto.max);
		if (!p->proto.set)
			all_set = false;
	}

	if (!all_set)
		highest = min(highest, limit);
	return max(lowest, highest);
}

u8 gpe_admission_first_version(const struct gpe_node *node,
			       const struct gpe_paths *paths,
			       const struct gpe_epoch *next)
{
	u8 limit = node->ctx.ep.version;
	const struct gpe_path *p;

	/*
	 * Keep the highest version that one of the nodes has had in an epoch. A
	 * higher one could lock out an absent node.
	 */
	gpe_for_each_path_in(p, node, paths)
		limit = max(limit, p->hb.version);

	if (next->complete)
		limit = GPE_ANY_VERSION;

	return gpe_admission_version(node, paths, limit);
}

/* Return the version for this node and the survivors at @paths. */
static u8 gpe_admission_upgrade(const struct gpe_node *node,
				const struct gpe_paths *paths)
{
	struct gpe_hosts present = gpe_paths_hosts(node, paths);
	u8 version = node->ctx.ep.version, limit = version;
	const struct gpe_path *p;

	/* A node that is too new to be admitted is not absent. */
	gpe_for_each_path(p, node)
		if (p->two_way && p->proto.min > version)
			gpe_hosts_add(&present, gpe_path_host(p));

	/* The version rises only if no host is absent, and it never falls. */
	if (gpe_record_covered(node->record.rec, &present))
		limit = GPE_ANY_VERSION;
	return max(version, gpe_admission_version(node, paths, limit));
}

void gpe_admission_plan(const struct gpe_node *node, struct gpe_set survivors,
			struct gpe_admission *plan)
{
	struct gpe_paths paths;

	GPE_ASSERT(gpe_set_has(survivors, node->ctx.ep.self));

	gpe_ranks_paths(node, survivors, &paths);
	gpe_newcomers(node, &paths, &plan->newcomers);

	/* A view that admits nodes keeps the version, which their snapshot has. */
	plan->version = node->ctx.ep.version;
	if (!gpe_paths_count(node, &plan->newcomers))
		plan->version = gpe_admission_upgrade(node, &paths);
	GPE_ASSERT(plan->version >= node->ctx.ep.version);
}
