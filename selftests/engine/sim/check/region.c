// SPDX-License-Identifier: GPL-2.0
/*
 * The property "region". All nodes choose the same region for a view of a group. A node
 * of that region delivers the group's multicasts only if it has a member, because taps
 * and the accounts of users see whatever the engine delivers.
 */
#include "group/table.h"
#include "sim.h"

/* Return true if the directory of @ctx is as of its epoch and its last log entry. */
static bool has_directory(const struct gpe_ctx *ctx)
{
	return ctx->ep.epoch && !ctx->opening.active;
}

/* Return another node that has applied exactly the log of @n, or NULL. */
static const struct sim_node *peer_at_same_entry(const struct sim_node *n)
{
	const struct gpe_ctx *ctx = &n->host.engine->ctx;
	const struct sim_node *peer;

	for (peer = S.node; peer < S.node + S.n_nodes; peer++) {
		const struct gpe_ctx *other;

		if (peer == n || !peer->host.engine)
			continue;

		other = &peer->host.engine->ctx;
		if (has_directory(other) && other->ep.epoch == ctx->ep.epoch &&
		    other->last_index == ctx->last_index)
			return peer;
	}
	return NULL;
}

static void compare_choice(const struct sim_node *n,
			   const struct gpe_group *grp,
			   const struct sim_node *peer)
{
	const struct gpe_group *other =
		gpe_group_by_id(&peer->host.engine->ctx, grp->grp_id);

	/* Nodes that disagree on the view itself violate V1. */
	if (!other || !gpe_set_equal(other->member_nodes, grp->member_nodes))
		return;

	if (other->widespread != grp->widespread ||
	    !gpe_set_equal(other->region.mask, grp->region.mask))
		sim_violation("region", "nodes %u and %u disagree on %s",
			      n->index, peer->index, grp->name);
}

void region_observe(struct sim_node *n)
{
	const struct gpe_ctx *ctx = &n->host.engine->ctx;
	struct gpe_vid at = { ctx->ep.epoch, ctx->last_index };
	const struct sim_node *peer;
	const struct gpe_group *grp;

	/* A coordinator that was rolled back can write two logs for one epoch. */
	if (S.rolled_back || !has_directory(ctx) ||
	    !gpe_vid_cmp(&at, &n->regions_checked))
		return;
	n->regions_checked = at;

	peer = peer_at_same_entry(n);
	for (grp = gpe_group_after(ctx, 0); grp;
	     grp = gpe_group_next_by_id(grp)) {
		if (grp->dead)
			continue;

		if (grp->widespread && ctx->ep.ip_multicast &&
		    !gpe_set_equal(grp->member_nodes, grp->region.mask))
			S.widespread = true;
		if (peer)
			compare_choice(n, grp, peer);
	}
}

void region_check_multicast(const struct sim_node *n,
			    const struct host_group *g)
{
	u32 i;

	for (i = 0; i < n->host.n_socks; i++) {
		const struct host_sock *s = n->host.socks[i];

		if (s->bound && s->group == g && !s->client)
			return;
	}
	sim_violation("region",
		      "node %u has no member of %s, but delivers a multicast",
		      n->index, g->name);
}
