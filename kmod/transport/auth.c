// SPDX-License-Identifier: GPL-2.0
/*
 * Authentication of received datagrams, before gn->lock is taken. A datagram
 * that fails changes only counters and the table of rejected senders.
 *
 * A sealed datagram is opened in a private copy. The packet's pages may be
 * shared with other receivers or with the page cache, and a local sender could
 * change them after the tag was verified. Each datagram of a GRO packet is
 * verified alone, since GRO merges whatever has the same addresses and length.
 *
 * The header of a datagram names the key by an id, which is 0 if the datagram
 * is plain.
 */
#include "transport/auth.h"
#include "transport/rejected.h"
#include "transport/seal.h"

/* Estimated instructions to open a datagram, and for each of its bytes. */
#define GSK_COST_OPEN 4000
#define GSK_COST_OPEN_BYTE 10

static_assert(GSK_AUTH_BUF >= GPE_DGRAM_MAX);

/* Open consecutive datagrams from @rx->off, until @end or one that fails. */
static void gsk_auth_open(const struct gsk_key *key, const struct sk_buff *skb,
			  struct gsk_rx_state *rx, u32 end)
{
	struct gsk_skb_reader packet = gsk_auth_reader(rx, skb);
	bool flooded = rx->congested && gsk_auth_recently_forged(rx);
	u32 at, len, cost;

	rx->base = rx->off;
	for (at = rx->off; at < end; at += len) {
		u8 *copy = rx->buf + (at - rx->base);

		len = min(rx->seg, end - at);
		if (at + len - rx->base > GSK_AUTH_BUF)
			break;

		cost = GSK_COST_OPEN + len * GSK_COST_OPEN_BYTE;
		rx->auth_cost += cost;
		if (gsk_skb_reader_copy(&packet, at, copy, len) ||
		    !gsk_open(key, copy, len))
			break;

		/*
		 * One softirq can receive a whole send window, each packet with a
		 * new GSK_AUTH_BUDGET. So the budget of the jiffy must cover this.
		 * In a flood, however, each call has to take more from the queue
		 * than the one packet that has caused the call.
		 */
		if (!flooded)
			rx->cost += cost;
	}
	rx->opened = at;
}

/*
 * Authenticate the datagram at @rx->off and set @rx->key_id. If it is sealed,
 * also open those that follow it before @end, so that the engine gets them in
 * one critical section. Return 0, or enum gsock_reject_reason.
 */
static u32 gsk_auth_check(const struct gsk_keys *keys,
			  const struct sk_buff *skb, struct gsk_rx_state *rx,
			  u32 end)
{
	const struct gpe_w_clear *clear;
	const struct gsk_key *key;
	struct gpe_w_clear copy;

	/* It was opened together with an earlier one. */
	if (rx->off < rx->opened)
		return 0;

	rx->auth_cost += GSK_COST_VISIT;
	clear = skb_header_pointer(skb, rx->off, sizeof(copy), &copy);
	rx->key_id = clear ? gsk_dgram_key_id(clear, rx->seg) : 0;
	if (!READ_ONCE(keys->keyed))
		return rx->key_id ? GSOCK_REJECT_REASON_KEY : 0;
	if (!rx->key_id)
		return GSOCK_REJECT_REASON_PLAIN;

	key = gsk_key_find(keys, rx->key_id);
	if (!key)
		return GSOCK_REJECT_REASON_KEY;

	gsk_auth_open(key, skb, rx, end);
	return rx->off < rx->opened ? 0 : GSOCK_REJECT_REASON_TAG;
}

/* Enter the sender of the datagram at @rx->off in the table of rejected senders. */
static void gsk_auth_record(struct gsk_net *gn, const struct gsk_addr *from,
			    const struct sk_buff *skb,
			    const struct gsk_rx_state *rx, u32 reason,
			    bool is_peer)
{
	struct gsk_skb_reader packet = gsk_auth_reader(rx, skb);
	u8 hdr[GPE_PKT_ORIGIN_LEN];

	/* An opened datagram is at least this long. */
	static_assert(sizeof(hdr) <=
		      sizeof(struct gpe_w_clear) + GPE_AUTH_TAG_LEN);
	if (!gsk_skb_reader_copy(&packet, rx->off, hdr, sizeof(hdr)))
		gsk_rejected_record(gn, from, hdr, reason, is_peer);
}

/**
 * gsk_auth_next() - advance to the next datagram that the engine may parse
 * @gn: the node
 * @from: source of the packet
 * @skb: the packet
 * @rx: progress in the packet; @rx->off moves past rejected datagrams
 *
 * Failures are not rate-limited: an outsider could then silence a peer.
 *
 * Context: softirq, under RCU.
 * Return: true if the datagram at @rx->off is authentic, or plain and accepted;
 * false at the end of the packet or of GSK_AUTH_BUDGET.
 */
bool gsk_auth_next(struct gsk_net *gn, const struct gsk_addr *from,
		   const struct sk_buff *skb, struct gsk_rx_state *rx)
{
	struct gsk_bearers *b = gn->bearers;

	while (rx->off < skb->len && rx->auth_cost < GSK_AUTH_BUDGET) {
		u32 reason = gsk_auth_check(&b->keys, skb, rx, skb->len);

		if (likely(!reason))
			return true;

		if (reason == GSOCK_REJECT_REASON_TAG)
			gsk_inc_stat(gn, GPE_CNT_DROP_TAG);
		else if (reason == GSOCK_REJECT_REASON_KEY)
			gsk_inc_stat(gn, GPE_CNT_DROP_KEY);
		else
			gsk_inc_stat(gn, GPE_CNT_DROP_PLAIN);

		gsk_auth_set_forged(rx);
		if (__ratelimit(&b->rejected_ratelimit))
			gsk_auth_record(gn, from, skb, rx, reason, true);

		rx->off += rx->seg;
	}
	return false;
}

/*
 * Record, for a sample of packets, who sent the datagram at @rx->off. That is
 * either a peer that is down, and gsk_auth_next() has accepted the datagram, or
 * not a peer. Called in softirq context, under RCU.
 */
void gsk_auth_identify(struct gsk_net *gn, const struct gsk_addr *from,
		       const struct sk_buff *skb, struct gsk_rx_state *rx,
		       bool is_peer)
{
	u32 reason = 0;

	if (rx->seg > GSK_AUTH_CONTROL_MAX ||
	    !__ratelimit(&gn->bearers->rejected_ratelimit))
		return;

	if (!is_peer)
		reason = gsk_auth_check(&gn->bearers->keys, skb, rx,
					min(rx->off + rx->seg, skb->len));
	gsk_auth_record(gn, from, skb, rx, reason, is_peer);
}

/*
 * Open the datagram at @rx->off, whose source is not a peer. Return true if it is
 * sealed and authentic. Called in softirq context, under RCU.
 */
bool gsk_auth_unknown_source(struct gsk_net *gn, const struct sk_buff *skb,
			     struct gsk_rx_state *rx)
{
	u32 end = min(rx->off + rx->seg, skb->len);
	u32 reason = gsk_auth_check(&gn->bearers->keys, skb, rx, end);

	/* A copy costs as much as a forgery, and no window limits either. */
	if (rx->key_id && reason != GSOCK_REJECT_REASON_KEY)
		gsk_auth_set_forged(rx);
	return !reason && rx->key_id;
}
