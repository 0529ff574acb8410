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
 * Return true if the socket has to drop the best-effort message @rec. Dropping
 * ends only if dgram.ranges has a free entry to record the next overflow.
 */
static bool gsk_dgram_full(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	u64 bytes = gsk->rxq.bytes + gsk->rxq.own_bytes;
	/*
	 * If the group also has reliable messages, leave half of the queue limit
	 * for these, since a member is evicted at twice its queue limit.
	 */
	u64 limit = gsk_is_dgram(gsk) ? gsk->rxq.limit : gsk->rxq.limit / 2;

	if (!gsk->dgram.dropping)
		return bytes + gsk_rec_cb(rec)->cost > limit;
	return bytes > limit / 2 || gsk->dgram.ranges.n == GSK_DGRAM_RANGES;
}

/*
 * Drop the best-effort message @rec and return true if the socket has no space
 * for it. Unless @unicast, @rec has just been appended to the log.
 */
bool gsk_dgram_try_drop(struct gsk_sock *gsk, const struct gpe_rec *rec,
			bool unicast)
{
	const struct gpe_rec *cursor = gsk->rxq.cursor;
	struct gsk_sock_dgram *dgram = &gsk->dgram;
	u64 pos = gsk_rec_pos(rec);

	lockdep_assert_held(&gsk->gn->lock);
	gsk_ranges_trim(&dgram->ranges, cursor ? gsk_rec_pos(cursor) : U64_MAX);

	/* The last range grows until dropping ends, or the cursor passes it. */
	dgram->dropping = gsk_dgram_full(gsk, rec);
	if (!dgram->dropping || !dgram->ranges.n)
		dgram->range_open = false;
	if (!dgram->dropping)
		return false;

	dgram->missed++;

	/* A range is needed only if the cursor will come across the message. */
	if (unicast || !cursor)
		return true;
	gsk_ranges_add(&dgram->ranges, pos, pos + 1, dgram->range_open);
	dgram->range_open = true;
	return true;
}
