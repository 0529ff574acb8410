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

/*
 * Choose among the bearers with the best route to @peer. While the peer is
 * down, try them round-robin. A node drops datagrams from unconfigured
 * addresses, so otherwise prefer a bearer to which the peer has sent, and then
 * the current one.
 */
static struct gsk_bearer *gsk_srcaddr_choose(struct gsk_bearers *b,
					     struct gsk_peer *peer)
{
	struct gsk_bearer *best[GSK_BEARERS_MAX];
	unsigned long known = xchg(&peer->rx_bearers, 0);
	struct gsk_bearer *chosen = NULL;
	u32 best_score = 0, n = 0;
	int i;

	for (i = 0; i < GSK_BEARERS_MAX; i++) {
		struct gsk_bearer *brr = &b->bearer[i];
		u32 score;

		if (!gsk_srcaddr_usable(brr, peer))
			continue;
		score = gsk_udp_route_score(brr, peer);
		if (score > best_score)
			n = 0;
		best_score = max(best_score, score);
		if (score == best_score)
			best[n++] = brr;
	}
	if (!n)
		return NULL;
	if (!READ_ONCE(peer->up))
		return best[peer->src_rotor++ % n];
	for (i = 0; i < n; i++) {
		u32 pref = 2 * !!(known & BIT(best[i] - b->bearer)) +
			   (best[i] == peer->src);

		if (!chosen || pref > best_score) {
			chosen = best[i];
			best_score = pref;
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
