// SPDX-License-Identifier: GPL-2.0
/*
 * The table of rejected senders: nodes that have another cluster name or wire
 * version, or whose address is not a peer. The protocol does not depend on this
 * table. `gsockctl status` reads it to explain why a node is missing.
 */
#include <linux/skbuff.h>
#include <net/netlink.h>
#include "transport/rejected.h"

/* Time after its last datagram for which a sender is listed. */
#define GSK_REJECTED_KEEP (10ULL * NSEC_PER_SEC)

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

/* Add the cluster name, as far as @cluster embeds it. It may be forged. */
static int gsk_rejected_name(struct sk_buff *skb, u64 cluster)
{
	char name[sizeof(cluster) + sizeof("...")] = "";
	u32 n = 0;

	for (; cluster >> 56 >= ' ' && cluster >> 56 <= '~'; cluster <<= 8)
		name[n++] = cluster >> 56;
	if (cluster)
		strscpy(name + n, "...", sizeof(name) - n);
	return nla_put_string(skb, GSOCK_A_REJECTED_CLUSTER, name);
}

/* Dump entry @i. Return 0, 1 if it is unused, -ENOENT past the end, or -EMSGSIZE. */
int gsk_rejected_fill(struct sk_buff *skb, struct gsk_net *gn, u32 i)
{
	const struct gsk_bearers *b = gsk_bearers(gn);
	struct gsk_rejected s;

	if (!b || i >= GSK_REJECTED_MAX)
		return -ENOENT;
	spin_lock_bh(&gn->lock);
	s = b->rejected[i];
	spin_unlock_bh(&gn->lock);
	if (!s.last_seen ||
	    ktime_get_boottime_ns() - s.last_seen > GSK_REJECTED_KEEP)
		return 1;
	if (nla_put(skb, GSOCK_A_REJECTED_ADDR, s.addr.family == AF_INET ? 4 : 16,
		    &s.addr.v6) ||
	    nla_put_u32(skb, GSOCK_A_REJECTED_PORT, ntohs(s.addr.port)) ||
	    nla_put_u32(skb, GSOCK_A_REJECTED_REASON, s.reason) ||
	    (s.reason == GSOCK_REJECT_REASON_NOT_PEER &&
	     (nla_put_u32(skb, GSOCK_A_REJECTED_NODE, s.sender.node) ||
	      nla_put_u64_64bit(skb, GSOCK_A_REJECTED_INC, s.sender.inc,
				GSOCK_A_REJECTED_PAD))) ||
	    (s.reason == GSOCK_REJECT_REASON_CLUSTER &&
	     gsk_rejected_name(skb, s.cluster)))
		return -EMSGSIZE;
	return 0;
}
