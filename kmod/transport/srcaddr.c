// SPDX-License-Identifier: GPL-2.0
/*
 * Source address selection: which local address (bearer) sends to which peer. A
 * peer identifies this node by the source address and replies to it, so the
 * bearer must be on the network that leads to the peer. Otherwise the route is
 * asymmetric, and the path fails when either of two networks does.
 */
#include <linux/jiffies.h>
#include "transport/addr.h"
#include "transport/srcaddr.h"
#include "transport/udp_tx.h"

/* Time for which a peer's source address is cached, as routes may change. */
#define GSK_SRCADDR_KEEP HZ

static bool gsk_srcaddr_usable(struct gsk_bearer *brr,
			       const struct gsk_peer *peer)
{
	return gsk_bearer_used(brr) && brr->addr.family == peer->addr.family &&
	       gsk_addr_ready(brr);
}

/* Store the bearers with the best route to @peer in @best, and return their number. */
static u32 gsk_srcaddr_candidates(struct gsk_bearers *b, struct gsk_peer *peer,
				  struct gsk_bearer **best)
{
	u32 best_score = 0, n = 0;
	int i;

	for (i = 0; i < GSK_BEARERS_MAX; i++) {
		struct gsk_bearer *brr = &b->bearer[i];
		u32 score;

		if (!gsk_srcaddr_usable(brr, peer))
			continue;

		score = gsk_udp_route_score(brr, peer);
		if (score > best_score) {
			best_score = score;
			n = 0;
		}
		if (score == best_score)
			best[n++] = brr;
	}
	return n;
}

/* Choose among the bearers with the best route to @peer. */
static struct gsk_bearer *gsk_srcaddr_choose(struct gsk_bearers *b,
					     struct gsk_peer *peer)
{
	unsigned long known = xchg(&peer->rx_bearers, 0);
	struct gsk_bearer *best[GSK_BEARERS_MAX];
	struct gsk_bearer *chosen = NULL;
	u32 best_preference = 0, n, i;

	n = gsk_srcaddr_candidates(b, peer, best);
	if (!n)
		return NULL;

	/* While the peer is down, try them round-robin. */
	if (!READ_ONCE(peer->up))
		return best[peer->src_rotor++ % n];

	/*
	 * A node drops datagrams from unconfigured addresses, so prefer a bearer to
	 * which the peer has sent, and then the current one.
	 */
	for (i = 0; i < n; i++) {
		u32 preference = 0;

		if (known & BIT(best[i] - b->bearer))
			preference += 2;
		if (best[i] == peer->src)
			preference += 1;

		if (!chosen || preference > best_preference) {
			chosen = best[i];
			best_preference = preference;
		}
	}
	return chosen;
}

/* Return the bearer that sends to @peer, or NULL. The caller holds peer->tx_lock. */
struct gsk_bearer *gsk_srcaddr_select(struct gsk_bearers *b,
				      struct gsk_peer *peer)
{
	struct gsk_bearer *fixed = READ_ONCE(peer->brr), *only = NULL;
	int i, n = 0;

	if (fixed)
		return gsk_addr_ready(fixed) ? fixed : NULL;

	/* With a single usable bearer, no route has to be looked up. */
	for (i = 0; i < GSK_BEARERS_MAX; i++)
		if (gsk_srcaddr_usable(&b->bearer[i], peer)) {
			only = &b->bearer[i];
			n++;
		}
	if (n < 2)
		return only;

	if (!peer->src || !gsk_srcaddr_usable(peer->src, peer) ||
	    time_after_eq64(get_jiffies_64(), peer->src_expires)) {
		peer->src = gsk_srcaddr_choose(b, peer);
		peer->src_expires = get_jiffies_64() + GSK_SRCADDR_KEEP;
	}
	return peer->src;
}
