// SPDX-License-Identifier: GPL-2.0
/*
 * The table of rejected senders: nodes that have another cluster name or wire
 * version, or whose address is not a peer. The protocol does not depend on this
 * table. `gsockctl status` reads it to explain why a node is missing.
 */
#include <linux/skbuff.h>
#include "transport/rejected.h"

static_assert((int)GPE_PKT_ORIGIN_NODE == (int)GSOCK_REJECT_REASON_NOT_PEER);
static_assert((int)GPE_PKT_ORIGIN_CLUSTER == (int)GSOCK_REJECT_REASON_CLUSTER);
static_assert((int)GPE_PKT_ORIGIN_VERSION == (int)GSOCK_REJECT_REASON_VERSION);

/* Update the entry of @from, or replace the oldest entry. */
static void gsk_rejected_store(struct gsk_bearers *b,
			       const struct gsk_addr *from, u32 origin,
			       u64 cluster, const u8 *hdr, u64 now)
{
	struct gsk_rejected *to = b->rejected;
	int i;

	for (i = 0; i < GSK_REJECTED_MAX; i++) {
		struct gsk_rejected *s = &b->rejected[i];

		if (s->last_seen && gsk_addr_equal(&s->addr, from)) {
			to = s;
			break;
		}
		if (s->last_seen < to->last_seen)
			to = s;
	}
	to->addr = *from;
	to->reason = origin;
	to->cluster = cluster;
	gpe_sender(hdr, &to->sender);
	to->last_seen = now;
}

/*
 * Identify and record the sender of a rejected datagram, in softirq context. If
 * @is_peer, record only a wrong cluster or version.
 */
void gsk_rejected_record(struct gsk_net *gn, const struct gsk_addr *from,
			 const struct sk_buff *skb, bool is_peer)
{
	struct gsk_bearers *b = gn->bearers;
	u8 copy[GPE_PKT_ORIGIN_LEN];
	const u8 *hdr = skb_header_pointer(skb, 0, sizeof(copy), copy);
	u64 now = ktime_get_boottime_ns(), cluster = 0;
	const u64 burst = GSK_REJECTED_MAX * NSEC_PER_MSEC;
	u32 origin = GPE_PKT_ORIGIN_NONE;

	/*
	 * Anybody can flood us with such datagrams. Sample one per millisecond,
	 * and none while the lock is contended. Allow a burst, since the
	 * heartbeats of a cluster arrive together.
	 */
	if (!hdr || now + burst < READ_ONCE(b->rejected_ratelimit) ||
	    !spin_trylock(&gn->lock))
		return;
	WRITE_ONCE(b->rejected_ratelimit,
		   max(b->rejected_ratelimit, now) + NSEC_PER_MSEC);
	if (gn->node)
		origin = gpe_pkt_origin(gn->node, hdr, &cluster);
	if (origin != GPE_PKT_ORIGIN_NONE &&
	    !(is_peer && origin == GPE_PKT_ORIGIN_NODE))
		gsk_rejected_store(b, from, origin, cluster, hdr, now);
	spin_unlock(&gn->lock);
}

/* Clear the table. Senders that are still active reappear. */
void gsk_rejected_flush(struct gsk_net *gn)
{
	spin_lock_bh(&gn->lock);
	memset(gn->bearers->rejected, 0, sizeof(gn->bearers->rejected));
	spin_unlock_bh(&gn->lock);
}
