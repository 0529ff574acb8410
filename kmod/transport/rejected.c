// SPDX-License-Identifier: GPL-2.0
/*
 * The table of rejected senders: nodes that have another cluster name, wire
 * version or key, or whose address is not a peer. The protocol does not depend on
 * this table. `gsockctl status` reads it to explain why a node is missing.
 */
#include "transport/rejected.h"

static_assert(GPE_PKT_ORIGIN_NONE == 0);
static_assert((int)GPE_PKT_ORIGIN_NODE == (int)GSOCK_REJECT_REASON_NOT_PEER);
static_assert((int)GPE_PKT_ORIGIN_CLUSTER == (int)GSOCK_REJECT_REASON_CLUSTER);
static_assert((int)GPE_PKT_ORIGIN_VERSION == (int)GSOCK_REJECT_REASON_VERSION);

/* Return the entry of @from, or else the oldest entry. */
static struct gsk_rejected *gsk_rejected_entry(struct gsk_bearers *b,
					       const struct gsk_addr *from)
{
	struct gsk_rejected *oldest = b->rejected;
	int i;

	for (i = 0; i < GSK_REJECTED_MAX; i++) {
		struct gsk_rejected *s = &b->rejected[i];

		if (s->last_seen && gsk_addr_equal(&s->addr, from))
			return s;
		if (s->last_seen < oldest->last_seen)
			oldest = s;
	}
	return oldest;
}

/**
 * gsk_rejected_record() - record the sender of a sampled datagram
 * @gn: the node
 * @from: the source address
 * @hdr: the first GPE_PKT_ORIGIN_LEN bytes of the datagram
 * @reason: why authentication failed, or 0 to have the engine classify @hdr
 * @is_peer: record no GSOCK_REJECT_REASON_NOT_PEER
 *
 * Context: softirq. Does nothing while gn->lock is contended.
 */
void gsk_rejected_record(struct gsk_net *gn, const struct gsk_addr *from,
			 const u8 *hdr, u32 reason, bool is_peer)
{
	const struct gpe_w_clear *clear = (const struct gpe_w_clear *)hdr;
	struct gsk_rejected s = {
		.addr = *from,
		.reason = reason,
		.key_id = be32_to_cpu(clear->key_id),
		.last_seen = ktime_get_boottime_ns(),
	};

	if (clear->magic != htons(GPE_MAGIC) || !spin_trylock(&gn->lock))
		return;

	if (!reason && gn->node) {
		s.reason = gpe_pkt_origin(gn->node, hdr, &s.cluster);
		gpe_sender(hdr, &s.sender);
	}

	if (s.reason && !(is_peer && s.reason == GSOCK_REJECT_REASON_NOT_PEER))
		*gsk_rejected_entry(gn->bearers, from) = s;
	spin_unlock(&gn->lock);
}

/* Clear the table. Senders that are still active reappear. */
void gsk_rejected_flush(struct gsk_net *gn)
{
	spin_lock_bh(&gn->lock);
	memset(gn->bearers->rejected, 0, sizeof(gn->bearers->rejected));
	spin_unlock_bh(&gn->lock);
}
