// SPDX-License-Identifier: GPL-2.0
/*
 * Receive queue overflow for best-effort messages (GROUP_ORDER_LOSSY), which
 * are not flow-controlled. A socket drops them from the moment its queue is
 * full until half of the queue has been read.
 *
 * The delivery log is shared, so a member with unread records remembers the log
 * ranges in which it has dropped, and skips them later. Without the hysteresis
 * it could drop every other message, and need a range for each.
 */
#include "member/dgram.h"
#include "member/sock.h"

/* Properties of a SOCK_DGRAM group, in which all messages are best effort. */
const struct gpe_props gsk_dgram_props = {
	.order = GPE_LOSSY,
	.orders = BIT(GPE_LOSSY),
};

/*
 * Return the queue size at which dropping begins. If the group also has
 * reliable messages, half of the limit is left for these, since a member is
 * evicted at twice its limit.
 */
static u64 gsk_dgram_limit(const struct gsk_sock *gsk)
{
	return gsk_is_dgram(gsk) ? gsk->rxq.limit : gsk->rxq.limit / 2;
}

/* Forgets what the cursor has passed. */
static void gsk_dgram_ranges_trim(struct gsk_sock *gsk)
{
	u32 n = 0;

	while (n < gsk->dgram.n_ranges && gsk->rxq.cursor &&
	       gsk->dgram.ranges[n].to <= gsk_rec_pos(gsk->rxq.cursor))
		n++;
	if (!gsk->rxq.cursor)
		n = gsk->dgram.n_ranges;
	gsk->dgram.n_ranges -= n;
	memmove(gsk->dgram.ranges, gsk->dgram.ranges + n,
		gsk->dgram.n_ranges * sizeof(gsk->dgram.ranges[0]));
}

/*
 * Return true if the socket has to drop @rec. Dropping ends only if a range is
 * free for the next overflow.
 */
static bool gsk_dgram_full(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	u64 bytes = gsk->rxq.bytes + gsk->rxq.own_bytes;
	u64 limit = gsk_dgram_limit(gsk);

	if (!gsk->dgram.dropping)
		return bytes + gsk_rec_cb(rec)->cost > limit;
	return bytes > limit / 2 || gsk->dgram.n_ranges == GSK_DGRAM_RANGES;
}

/*
 * Drop the best-effort message @rec and return true if the socket has no space
 * for it. Unless @unicast, @rec has just been appended to the log.
 */
bool gsk_dgram_try_drop(struct gsk_sock *gsk, const struct gpe_rec *rec,
			bool unicast)
{
	lockdep_assert_held(&gsk->gn->lock);
	gsk_dgram_ranges_trim(gsk);
	gsk->dgram.dropping = gsk_dgram_full(gsk, rec);
	gsk->dgram.range_open &= gsk->dgram.dropping && gsk->dgram.n_ranges;
	if (!gsk->dgram.dropping)
		return false;
	gsk->dgram.missed++;
	if (unicast || !gsk->rxq.cursor)
		return true;
	if (!gsk->dgram.range_open)
		gsk->dgram.ranges[gsk->dgram.n_ranges++].from =
			gsk_rec_pos(rec);
	gsk->dgram.range_open = true;
	gsk->dgram.ranges[gsk->dgram.n_ranges - 1].to = gsk_rec_pos(rec) + 1;
	return true;
}

/**
 * gsk_dgram_dropped() - has the socket dropped this message?
 * @gsk: the socket; gn->lock held
 * @rec: a record of the log behind its cursor
 *
 * Return: whether it has.
 */
bool gsk_dgram_dropped(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	u32 i;

	for (i = 0; rec->lossy && i < gsk->dgram.n_ranges; i++)
		if (gsk_rec_pos(rec) >= gsk->dgram.ranges[i].from &&
		    gsk_rec_pos(rec) < gsk->dgram.ranges[i].to)
			return true;
	return false;
}
