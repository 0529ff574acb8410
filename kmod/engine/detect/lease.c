// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The lease (Gray and Cheriton, Leases, SOSP 1989): a node that is cut off
 * suspends its members before the other nodes continue without it.
 *
 *	holder					grantor, in the same epoch
 *	  heartbeat: a lease of L, ---------->	  votes for no view without the
 *	  until time T of my clock		  holder for 21/16 L from now
 *	  holds its grant until T  <----------	  its heartbeats echo T
 *
 * The lease lasts while the grants of a quorum do, the holder's own included.
 * Any quorum that decides a view without the holder contains a grantor, whose
 * grant outlasts the lease. Each node interprets only times of its own clock.
 * In a large epoch, the coordinator collects the grants for all nodes, as their proxy.
 * See "Rules of the lease" in kmod/docs/protocol.rst.
 */
#include "detect/lease.h"
#include "base/epoch.h"
#include "base/node.h"
#include "detect/heartbeat.h"
#include "detect/path.h"

/* Unit of the 32-bit times in heartbeats: about 1 ms; they wrap in 52 days. */
#define GPE_LEASE_SHIFT 20

/* Return the length of the lease to request: at most 40 s. */
static u64 gpe_lease_len(const struct gpe_node *node)
{
	return max(div_u64(2 * node->ctx.cfg.detect_ns, 3),
		   4 * node->detect->lease.rtt_ns);
}

/* Return the longest lease that this node grants, and assumes after a restart. */
static u64 gpe_lease_max(const struct gpe_node *node)
{
	return max(gpe_lease_len(node), 2 * GPE_DETECT_NS / 3);
}

static u64 gpe_grant_len(u64 len)
{
	return 21 * len >> 4;
}

/* Return true if the coordinator's request @hb is also one for @rank. */
static bool gpe_lease_covers(const struct gpe_pkt_hb *hb, u32 rank)
{
	return (hb->flags & GPE_HBF_PROXY) && !gpe_set_has(hb->late, rank);
}

/* ---- the holder ---- */

/* Return true if the node has no use for a lease, and releases its grantors. */
static bool gpe_lease_resigned(const struct gpe_node *node)
{
	const struct gpe_ctx *ctx = &node->ctx;

	return (ctx->state != GPE_ST_NORMAL && ctx->state != GPE_ST_WEDGED) ||
	       gpe_set_has(node->detect->lease.omitted, ctx->ep.self) ||
	       (!node->quorate && !gpe_has_lease(ctx));
}

void gpe_lease_drop(struct gpe_node *node)
{
	struct gpe_lease *lease = &node->detect->lease;
	u32 rank;

	for (rank = 0; rank < node->ctx.ep.n; rank++)
		lease->peer[rank].held_ns = 0;
	node->ctx.lease_ns = 0;
	lease->missing = 0;
	lease->confirmed = 0;
	lease->void_ns = lease->requested_ns;
}

/* Extend the lease as far as the grants of a quorum reach. */
static void gpe_lease_extend(struct gpe_node *node)
{
	struct gpe_lease *lease = &node->detect->lease;
	struct gpe_ctx *ctx = &node->ctx;

	while (ctx->lease_ns != U64_MAX) {
		struct gpe_set mask = gpe_set_of(ctx->ep.self);
		u64 end = U64_MAX;
		u32 rank;

		for (rank = 0; rank < ctx->ep.n; rank++) {
			if (lease->peer[rank].held_ns <= ctx->lease_ns)
				continue;
			gpe_set_add(&mask, rank);
			end = min(end, lease->peer[rank].held_ns);
		}
		if (!gpe_set_equal(mask, gpe_all(&ctx->ep)) &&
		    !gpe_can_continue(&ctx->ep, mask)) {
			lease->missing =
				gpe_votes(&ctx->ep, gpe_all(&ctx->ep)) / 2 -
				gpe_votes(&ctx->ep, mask);
			return;
		}
		ctx->lease_ns = end;
	}
}

void gpe_lease_request(struct gpe_node *node, struct gpe_pkt_hb *hb)
{
	struct gpe_lease *lease = &node->detect->lease;
	u64 end;
	u32 rank;

	if (lease->urgent)
		hb->flags |= GPE_HBF_URGENT;
	lease->urgent = false;
	hb->lease_until = 0;
	hb->lease_ms = 0;
	if (gpe_lease_resigned(node)) {
		gpe_lease_drop(node);
		return;
	}
	end = max(node->ctx.now + gpe_lease_len(node),
		  lease->void_ns + BIT_ULL(GPE_LEASE_SHIFT));
	end = max(lease->requested_ns, end & -BIT_ULL(GPE_LEASE_SHIFT));
	lease->requested_ns = end;
	hb->lease_until = end >> GPE_LEASE_SHIFT;
	hb->lease_ms = div_u64(end - node->ctx.now, GPE_MS) + 1;
	for (rank = 0; !node->ctx.ep.self && rank < node->ctx.ep.n; rank++)
		if (!gpe_lease_covers(hb, rank))
			lease->peer[rank].uncovered_ns = end;
}

/* Return the time that @echo stands for, or 0. None exceeds what was requested. */
static u64 gpe_lease_end(const struct gpe_lease *lease, u32 echo)
{
	u32 behind = (lease->requested_ns >> GPE_LEASE_SHIFT) - echo;
	u64 age = (u64)behind << GPE_LEASE_SHIFT;

	return echo && age < lease->requested_ns ? lease->requested_ns - age :
						   0;
}

static void gpe_lease_hold(struct gpe_node *node, u32 rank, u64 end)
{
	struct gpe_lease *lease = &node->detect->lease;
	struct gpe_lease_peer *peer = &lease->peer[rank];

	if (end <= peer->held_ns)
		return;
	if (!peer->held_ns)
		lease->confirmed++;
	peer->held_ns = end;
	lease->missing -= node->ctx.ep.nodes[rank].votes;
	if (lease->missing <= 0)
		gpe_lease_extend(node);
}

/* Take the grant, and the lease by proxy, in the heartbeat @hb of @rank. */
static void gpe_lease_rx_grant(struct gpe_node *node, u32 rank,
			       const struct gpe_pkt_hb *hb)
{
	const struct gpe_lease *lease = &node->detect->lease;
	u64 excess = (u64)hb->excess << GPE_LEASE_SHIFT;
	u64 request = gpe_lease_end(lease, hb->echo);

	/*
	 * The request tells whether a release has voided the grant. The end of the
	 * grant does not: it may be far earlier than that of a released request.
	 */
	if (request <= lease->void_ns || request <= excess)
		return;
	gpe_lease_hold(node, rank, request - excess);

	/* A node that has not granted since a release may yet act on it. */
	if (!rank && lease->confirmed == node->ctx.ep.n - 1)
		node->ctx.lease_ns = max(node->ctx.lease_ns,
					 gpe_lease_end(lease, hb->proxy));
}

bool gpe_lease_renew(struct gpe_node *node)
{
	struct gpe_lease *lease = &node->detect->lease;
	const struct gpe_path *p;
	bool by_proxy;
	u64 low;

	lease->rtt_ns = gpe_ranks_rtt(&node->ctx.ep, gpe_all(&node->ctx.ep));
	low = node->ctx.now + div_u64(2 * gpe_lease_len(node), 3);
	if (node->ctx.lease_ns > low || lease->voted ||
	    gpe_lease_resigned(node))
		return false;
	lease->urgent = true;
	by_proxy = node->ctx.now >= node->detect->watch.until_ns &&
		   node->ctx.ep.self &&
		   node->ctx.lease_ns > node->ctx.now + gpe_lease_len(node) / 2;
	gpe_for_each_path(p, node)
		if (p->view_rank < node->ctx.ep.n &&
		    (by_proxy ? !p->view_rank :
				lease->peer[p->view_rank].held_ns <= low))
			gpe_detect_queue(node, p, GPE_TX_HB);
	return true;
}

/* ---- the grantor ---- */

/* Return the lease by proxy for @peer, which has a grant, or 0. */
static u32 gpe_lease_proxy(const struct gpe_node *node,
			   const struct gpe_lease_peer *peer)
{
	u64 now = node->ctx.now, own = node->ctx.lease_ns, len;
	u32 granted = peer->echo - peer->excess;

	if (own <= max(now, peer->uncovered_ns))
		return 0;
	/* The holder's clock may be slower by a quarter. */
	len = min(own - now, peer->len_ns) + (now - peer->rx_ns) / 4 * 3;
	if (len >= peer->len_ns)
		return granted;
	return granted - ((peer->len_ns - len) >> GPE_LEASE_SHIFT) - 1;
}

void gpe_lease_grant(const struct gpe_node *node, const struct gpe_path *to,
		     struct gpe_pkt_hb *hb)
{
	const struct gpe_lease_peer *peer;

	hb->echo = 0;
	hb->excess = 0;
	hb->proxy = 0;
	if (!hb->heard_inc || to->view_rank >= node->ctx.ep.n)
		return;

	peer = &node->detect->lease.peer[to->view_rank];
	hb->echo = peer->echo;
	hb->excess = peer->excess;
	if (hb->echo && (hb->flags & GPE_HBF_PROXY))
		hb->proxy = gpe_lease_proxy(node, peer);
}

void gpe_lease_release(struct gpe_node *node, const struct gpe_path *p)
{
	if (p->view_rank < node->ctx.ep.n)
		node->detect->lease.peer[p->view_rank].released = true;
}

void gpe_lease_rx(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	const struct gpe_path *p = &node->path[pkt->path];
	struct gpe_lease *lease = &node->detect->lease;
	const struct gpe_pkt_hb *hb = &pkt->hb;
	struct gpe_lease_peer *peer;
	u64 now = node->ctx.now, len = hb->lease_ms * GPE_MS, excess, end;
	u32 rank;
	bool newer;

	if (p->view_rank >= node->ctx.ep.n || pkt->epoch != node->ctx.ep.epoch)
		return;
	peer = &lease->peer[p->view_rank];
	/* A heartbeat on another path may have overtaken this one. */
	newer = pkt->number > peer->number;
	if (!hb->lease_ms && newer)
		gpe_lease_release(node, p);
	if (lease->voted)
		return;
	if (hb->heard_inc == node->ctx.inc &&
	    !gpe_set_has(lease->omitted, node->ctx.ep.self))
		gpe_lease_rx_grant(node, p->view_rank, hb);
	if (!hb->lease_ms || gpe_set_has(lease->omitted, p->view_rank))
		return;
	/* If the node has entered the epoch later, it has missed our request. */
	if (!peer->number && !gpe_has_lease(&node->ctx))
		lease->urgent = true;
	if (lease->urgent || (hb->flags & GPE_HBF_URGENT))
		gpe_detect_queue(node, &node->path[pkt->path], GPE_TX_HB);
	excess = len - min(len, gpe_lease_max(node));
	end = now + gpe_grant_len(len - excess);
	peer->granted_ns = max(peer->granted_ns, end);
	peer->released = false;
	for (rank = 1; !p->view_rank && rank < node->ctx.ep.n; rank++)
		if (gpe_lease_covers(hb, rank) && rank != node->ctx.ep.self)
			lease->peer[rank].granted_ns =
				max(lease->peer[rank].granted_ns, end);
	if (newer) {
		peer->rx_ns = now;
		peer->len_ns = len - excess;
		peer->number = pkt->number;
		peer->echo = hb->lease_until;
		peer->excess = excess >> GPE_LEASE_SHIFT;
	}
}

/* ---- view changes ---- */

void gpe_lease_proposed(struct gpe_node *node, const struct gpe_epoch *next,
			bool formation)
{
	struct gpe_lease *lease = &node->detect->lease;
	bool included = gpe_epoch_rank(next, node->ctx.cfg.id, node->ctx.inc) >=
			0;

	/* A formation continues without all members, even of its own nodes. */
	lease->omitted = formation ? gpe_all(&node->ctx.ep) :
				     gpe_epoch_omits(next, &node->ctx.ep);
	/* If all nodes have promised this incarnation, none has a lease left. */
	lease->forming = formation && next->expected &&
			 !(included && next->n > node->n_configured &&
			   gpe_votes(next, gpe_all(next)) >= next->expected);
	if (gpe_set_has(lease->omitted, node->ctx.ep.self)) {
		gpe_lease_drop(node);
		gpe_detect_announce(node);
	}
}

bool gpe_lease_binds(const struct gpe_node *node)
{
	const struct gpe_lease *lease = &node->detect->lease;
	u64 now = node->ctx.now;
	u32 rank;

	gpe_set_for_each(rank, lease->omitted)
		if (!lease->peer[rank].released &&
		    now < lease->peer[rank].granted_ns)
			return true;
	return lease->forming &&
	       (now < lease->past_ns ||
		now - lease->started_ns < gpe_grant_len(gpe_lease_max(node)));
}

void gpe_lease_voted(struct gpe_node *node)
{
	node->detect->lease.voted = true;
	node->ctx.lease_ns =
		min(node->ctx.lease_ns, node->ctx.now + gpe_lease_len(node));
}

void gpe_lease_new_epoch(struct gpe_node *node)
{
	struct gpe_lease *lease = &node->detect->lease;
	u64 len = gpe_lease_len(node);
	u32 i;

	for (i = 0; i < GPE_NODES_MAX; i++)
		if (!lease->peer[i].released)
			lease->past_ns =
				max(lease->past_ns, lease->peer[i].granted_ns);
	memset(lease->peer, 0, sizeof(lease->peer));
	lease->omitted = GPE_SET_NONE;
	lease->voted = false;
	lease->missing = 0;
	lease->confirmed = 0;
	if (!node->ctx.ep.n || node->ctx.lease_ns == U64_MAX)
		gpe_lease_drop(node);
	/* Any node may bring a lease from the last epoch, with other grantors. */
	for (i = 0; i < node->ctx.ep.n; i++) {
		u16 path = node->ctx.ep.nodes[i].path;
		u64 its = path < GPE_PATHS_MAX ? node->path[path].hb.lease_ns :
						 0;

		lease->peer[i].uncovered_ns =
			max(lease->requested_ns, node->ctx.lease_ns);
		lease->peer[i].released =
			gpe_set_has(node->detect->departed, i);
		if (i != node->ctx.ep.self)
			lease->peer[i].granted_ns =
				node->ctx.now + gpe_grant_len(max(len, its));
	}
	if (node->ctx.ep.n)
		gpe_lease_extend(node);
}
