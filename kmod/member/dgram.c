// SPDX-License-Identifier: GPL-2.0
/*
 * Best-effort messages (GROUP_ORDER_LOSSY) hold no sender back. So a socket that
 * is not read drops them: from the moment its queue is full until half of it has
 * been read. Without that pause it would drop every other message, and have to note
 * each.
 *
 * The log is shared by all members. So a member that has something to read notes
 * between which positions it has dropped such messages, to step over them later.
 */
#include "member/dgram.h"
#include "member/sock.h"

/* The properties of a group in which all messages are best effort: SOCK_DGRAM. */
const struct gpe_props gsk_dgram_props = {
	.order = GPE_LOSSY,
	.orders = BIT(GPE_LOSSY),
};

/*
 * Bytes of unread messages from which the socket drops. In a group that has other
 * messages, too, half of the room is left to those: a member with more unread than
 * twice its limit is evicted.
 */
static u64 gsk_lossy_limit(const struct gsk_sock *gsk)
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
 * Is the socket to drop messages now? It stops only if it has room to note when it
 * does so again.
 */
static bool gsk_lossy_full(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	u64 bytes = gsk->rxq.bytes + gsk->rxq.own_bytes;
	u64 limit = gsk_lossy_limit(gsk);

	if (!gsk->dgram.dropping)
		return bytes + gsk_rec_cb(rec)->cost > limit;
	return bytes > limit / 2 || gsk->dgram.n_ranges == GSK_DGRAM_RANGES;
}

/**
 * gsk_dgram_try_drop() - has the socket no room for a message?
 * @gsk: an attached member or client; gn->lock held
 * @rec: a message that is being delivered
 * @one: to this socket alone; else it is in the log
 *
 * Return: true if the message is dropped for this socket.
 */
bool gsk_dgram_try_drop(struct gsk_sock *gsk, const struct gpe_rec *rec,
			bool one)
{
	lockdep_assert_held(&gsk->gn->lock);
	gsk_dgram_ranges_trim(gsk);
	gsk->dgram.dropping = gsk_lossy_full(gsk, rec);
	gsk->dgram.range_open &= gsk->dgram.dropping && gsk->dgram.n_ranges;
	if (!gsk->dgram.dropping)
		return false;
	gsk->dgram.missed++;
	if (one || !gsk->rxq.cursor)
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
