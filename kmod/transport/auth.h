/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_AUTH_H
#define GSK_TRANSPORT_AUTH_H

#include "core/buf.h"
#include "transport/transport.h"

/* Size of gsk_rx_state.buf, in bytes: enough for a whole GSO packet. */
#define GSK_AUTH_BUF (64 << 10)
/* Upper bound of a sealed datagram that has no payload, in bytes. */
#define GSK_AUTH_CONTROL_MAX (GPE_HDR_MAX + GPE_AUTH_TAG_LEN)
/*
 * Estimated instructions for authentication after which a softirq or worker
 * yields. The largest GSO packet needs less.
 */
#define GSK_AUTH_BUDGET (4 * GSK_LOCK_BUDGET)

/* Record that the current datagram was forged, or may have been replayed. */
static inline void gsk_auth_set_forged(struct gsk_rx_state *rx)
{
	WRITE_ONCE(rx->last_forged, jiffies);
	rx->forged = true;
}

/* Return true if a datagram of the last second was forged, or may have been replayed. */
static inline bool gsk_auth_recently_forged(const struct gsk_rx_state *rx)
{
	return jiffies - READ_ONCE(rx->last_forged) < HZ;
}

/* Return a reader for the datagram at @rx->off: decrypted, if it was opened. */
static inline struct gsk_skb_reader
gsk_auth_reader(const struct gsk_rx_state *rx, const struct sk_buff *skb)
{
	if (rx->off < rx->opened)
		return (struct gsk_skb_reader){ NULL, rx->buf, rx->base,
						U32_MAX };
	return (struct gsk_skb_reader){ skb, skb->data, 0, skb_headlen(skb) };
}

bool gsk_auth_next(struct gsk_net *gn, const struct gsk_addr *from,
		   const struct sk_buff *skb, struct gsk_rx_state *rx);
bool gsk_auth_unknown_source(struct gsk_net *gn, const struct sk_buff *skb,
			     struct gsk_rx_state *rx);
void gsk_auth_identify(struct gsk_net *gn, const struct gsk_addr *from,
		       const struct sk_buff *skb, struct gsk_rx_state *rx,
		       bool is_peer);

#endif /* GSK_TRANSPORT_AUTH_H */
