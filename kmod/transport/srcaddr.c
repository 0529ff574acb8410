// SPDX-License-Identifier: GPL-2.0
/*
 * Which bearer sends to which peer. A peer knows this node by the address that
 * a datagram comes from, and answers there. So the bearer has to be the one
 * whose network leads to the peer. Otherwise datagrams go by one network and
 * the answers by another, and the path fails when either of them does.
 */
#include <linux/jiffies.h>
#include "transport/addr.h"
#include "transport/srcaddr.h"
#include "transport/udp_tx.h"

/* How long a choice is kept. Then it is made again, since routes may change. */
#define GSK_SRCADDR_KEEP HZ

static bool gsk_srcaddr_fits(struct gsk_bearer *brr,
			     const struct gsk_peer *peer)
{
	return gsk_bearer_used(brr) && brr->addr.family == peer->addr.family &&
	       gsk_addr_ready(brr);
}

/*
 * Takes one of the bearers that reach the peer best; while no node is heard there,
 * each in turn. That node drops datagrams from addresses that it was not told. So a
 * bearer that it sends to comes first, and then the one in use.
 */
static struct gsk_bearer *gsk_srcaddr_choose(struct gsk_bearers *b,
					     struct gsk_peer *peer)
{
	struct gsk_bearer *best[GSK_BEARERS_MAX];
	unsigned long known = xchg(&peer->rx_bearers, 0);
	struct gsk_bearer *way = NULL;
	u32 most = 0, n = 0;
	int i;

	for (i = 0; i < GSK_BEARERS_MAX; i++) {
		struct gsk_bearer *brr = &b->bearer[i];
		u32 grade;

		if (!gsk_srcaddr_fits(brr, peer))
			continue;
		grade = gsk_udp_route_score(brr, peer);
		if (grade > most)
			n = 0;
		most = max(most, grade);
		if (grade == most)
			best[n++] = brr;
	}
	if (!n)
		return NULL;
	if (!READ_ONCE(peer->up))
		return best[peer->src_rotor++ % n];
	for (i = 0; i < n; i++) {
		u32 score = 2 * !!(known & BIT(best[i] - b->bearer)) +
			    (best[i] == peer->src);

		if (!way || score > most) {
			way = best[i];
			most = score;
		}
	}
	return way;
}

struct gsk_bearer *gsk_srcaddr_select(struct gsk_bearers *b,
				      struct gsk_peer *peer)
{
	struct gsk_bearer *found = READ_ONCE(peer->brr), *one = NULL;
	int i, n = 0;

	if (found)
		return gsk_addr_ready(found) ? found : NULL;
	for (i = 0; i < GSK_BEARERS_MAX; i++)
		if (gsk_srcaddr_fits(&b->bearer[i], peer)) {
			one = &b->bearer[i];
			n++;
		}
	if (n < 2)
		return one;
	if (!peer->src || !gsk_srcaddr_fits(peer->src, peer) ||
	    time_after_eq64(get_jiffies_64(), peer->src_expires)) {
		peer->src = gsk_srcaddr_choose(b, peer);
		peer->src_expires = get_jiffies_64() + GSK_SRCADDR_KEEP;
	}
	return peer->src;
}
