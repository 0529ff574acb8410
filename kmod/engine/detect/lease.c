// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Sequencer lease (Gray and Cheriton, Leases, SOSP 1989): bounds how long a
 * partitioned sequencer can keep extending the total order.
 *
 *	sequencer		another node of the view
 *	  PROBE, request ----->	  is in the same epoch, has promised no ballot
 *	  may order for	 <-----	  heartbeat with a grant: accepts no view
 *	  L since PROBE		  without the sequencer for G from now on
 *
 * L is the length of the lease, G that of a grant. A view without the sequencer
 * needs a quorum, any two quorums intersect, and L is less than G. With bounded
 * clock drift a partitioned sequencer therefore stops before the others install
 * that view. L starts when the probe is sent, since the time of the grant is
 * unknown. Other packets do not extend the lease: they do not prove that the
 * sequencer's own packets arrive.
 *
 * G is below the detection time, so grants never delay the exclusion of a
 * silent node. A sequencer requests no grant from a silent peer: it would not
 * receive the reply, and the grant would only delay the other nodes.
 *
 * The guarantee does not hold on paths whose RTT exceeds L / 2. Such a peer
 * counts as granting for as long as the link is two-way.
 */
#include "detect/lease.h"
#include "base/epoch.h"
#include "base/node.h"
#include "detect/heartbeat.h"
#include "detect/path.h"

/* Return how long the sequencer may order messages after a granted probe. */
static u64 gpe_lease_len(const struct gpe_node *node)
{
	return div_u64(node->ctx.cfg.detect_ns, 2);
}

/* Return how long a grant binds: the lease plus 1/8 for clock drift. */
static u64 gpe_lease_grant_len(const struct gpe_node *node)
{
	return div_u64(9 * node->ctx.cfg.detect_ns, 16);
}

bool gpe_epoch_pinned_by(const struct gpe_epoch *ep, struct gpe_set mask)
{
	return gpe_quorum(ep, mask) && (gpe_survivors_quorate(ep, mask) ||
					gpe_set_equal(mask, gpe_all(ep)));
}

static bool gpe_missed_heartbeat(const struct gpe_node *node,
				 const struct gpe_path *p)
{
	return 2 * (node->ctx.now - p->heard_ns) >=
	       3 * node->ctx.cfg.heartbeat_ns;
}

/* Return when we sent the last probe that won @p's lease grant, or 0. */
static u64 gpe_lease_grant_time(const struct gpe_node *node,
				const struct gpe_path *p)
{
	if (!p->used || !p->up || p->view_rank >= node->ctx.ep.n)
		return 0;
	if (p->rtt.smoothed_ns > gpe_lease_len(node) / 2 && p->two_way)
		return node->ctx.now;
	return p->lease.acked_ns;
}

/* Return the latest time since which a quorum has granted the lease, or 0. */
static u64 gpe_lease_quorum_time(const struct gpe_node *node)
{
	u64 at[GPE_PATHS_MAX], best = 0;
	struct gpe_set mask;
	u32 i, k;

	for (i = 0; i < node->paths_end; i++)
		at[i] = gpe_lease_grant_time(node, &node->path[i]);
	for (i = 0; i < node->paths_end; i++) {
		if (at[i] <= best)
			continue;
		mask = gpe_set_of(node->ctx.ep.self);
		for (k = 0; k < node->paths_end; k++)
			if (at[k] >= at[i])
				gpe_set_add(&mask, node->path[k].view_rank);
		if (gpe_epoch_pinned_by(&node->ctx.ep, mask))
			best = at[i];
	}
	return best;
}

static void gpe_lease_update(struct gpe_node *node)
{
	u64 was = node->ctx.lease_ns, since;

	if (node->ctx.ep.n <= 1 ||
	    gpe_epoch_pinned_by(&node->ctx.ep, gpe_set_of(node->ctx.ep.self))) {
		node->ctx.lease_ns = U64_MAX;
	} else {
		since = node->ctx.sequencing ? gpe_lease_quorum_time(node) : 0;
		node->ctx.lease_ns = since ? since + gpe_lease_len(node) : 0;
	}
	/* The lease is regained: wake the senders that were blocked on it. */
	if (node->ctx.now >= was && node->ctx.now < node->ctx.lease_ns)
		node->ctx.pending |= GPE_PENDING_WAKE;
}

void gpe_lease_poll(struct gpe_node *node)
{
	if (node->detect->was_sequencer == node->ctx.sequencing)
		return;
	node->detect->was_sequencer = node->ctx.sequencing;
	if (node->ctx.sequencing && node->ctx.now >= node->ctx.lease_ns)
		gpe_detect_restart(node);
}

void gpe_lease_reset(struct gpe_node *node)
{
	u32 i;

	for (i = 0; i < node->paths_end; i++)
		node->path[i].lease.acked_ns = 0;
	node->ctx.sequencing = false;
	node->detect->was_sequencer = false;
	node->ctx.lease_ns = 0;
	gpe_lease_update(node);
}

void gpe_lease_rx_grant(struct gpe_node *node, struct gpe_path *p, u64 sent)
{
	p->lease.acked_ns = max(p->lease.acked_ns, sent);
	gpe_lease_update(node);
}

u64 gpe_lease_renew(struct gpe_node *node, bool *soon)
{
	u64 len = gpe_lease_len(node), remaining = 0, paths = 0;
	u32 i;

	if (!node->ctx.sequencing || node->ctx.state != GPE_ST_NORMAL)
		return 0;
	gpe_lease_update(node);
	if (node->ctx.lease_ns > node->ctx.now)
		remaining = node->ctx.lease_ns - node->ctx.now;
	if (3 * remaining > 2 * len)
		return 0;
	*soon = true;
	for (i = 0; i < node->paths_end; i++)
		if (gpe_lease_should_request(node, &node->path[i]))
			paths |= BIT_ULL(i);
	return paths;
}

bool gpe_lease_should_request(const struct gpe_node *node,
			      const struct gpe_path *p)
{
	return node->ctx.sequencing && node->ctx.state == GPE_ST_NORMAL &&
	       p->used && p->up && p->view_rank < node->ctx.ep.n &&
	       !gpe_missed_heartbeat(node, p);
}

bool gpe_lease_grant(struct gpe_node *node, struct gpe_path *p)
{
	if (!p->lease.requested || node->ctx.state != GPE_ST_NORMAL ||
	    p->view_rank >= node->ctx.ep.n)
		return false;
	p->lease.granted_ns = node->ctx.now;
	return true;
}

u64 gpe_lease_granted_until(const struct gpe_node *node,
			    const struct gpe_epoch *next)
{
	u64 until = 0;
	u32 i, k;

	/* This lease grant's path is gone and its holder unknown: honour it. */
	if (node->detect->orphan_grant_ns)
		until = node->detect->orphan_grant_ns +
			gpe_lease_grant_len(node);
	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (!p->used || !p->lease.granted_ns || p->departed ||
		    (p->hb.state != GPE_ST_NORMAL &&
		     p->hb.epoch == node->ctx.ep.epoch))
			continue;
		for (k = 0; k < next->n; k++)
			if (next->nodes[k].id == p->id &&
			    next->nodes[k].inc == p->inc)
				break;
		if (k == next->n)
			until = max(until, p->lease.granted_ns +
						   gpe_lease_grant_len(node));
	}
	return until;
}
