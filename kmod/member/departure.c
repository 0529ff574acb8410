// SPDX-License-Identifier: GPL-2.0
/*
 * GROUP_EV_CLIENT_LEFT. No flow control limits the rate at which clients leave,
 * so these events stay out of the receive queue. A subscriber has a ring for them,
 * whose entries have positions in the delivery log. When the ring is full, its last
 * entry becomes GROUP_REASON_MISSED, and absorbs later departures until it is first.
 */
#include <linux/slab.h>
#include "member/departure.h"
#include "member/sock.h"

/*
 * If the mask @events needs the ring, allocate and charge it. The socket is locked,
 * and has a group. Return 0, -ENOMEM or -EDQUOT.
 */
int gsk_departure_subscribe(struct gsk_sock *gsk, u32 events)
{
	const u32 size = GROUP_DEPARTURES_MAX * sizeof(struct gsk_departure);
	struct gsk_departure *ring;
	int err;

	if (!(events & GROUP_EV_CLIENT_LEFT) || gsk->client)
		return 0;
	if (gsk->departures.ring)
		return 0;

	ring = kvmalloc(size, GFP_KERNEL);
	if (!ring)
		return -ENOMEM;
	err = gsk_memcg_charge(gsk, &gsk->charge.departures, PAGE_ALIGN(size));
	if (err) {
		kvfree(ring);
		return err;
	}

	spin_lock_bh(&gsk->gn->lock);
	gsk->departures.ring = ring;
	gsk->grp->had_subscriber = true;
	spin_unlock_bh(&gsk->gn->lock);
	return 0;
}

/* Free the ring of a socket that is closed, or whose bind has failed. */
void gsk_departure_free(struct gsk_sock *gsk)
{
	kvfree(gsk->departures.ring);
	gsk->departures.ring = NULL;
}

static void gsk_departure_push(struct gsk_sock_departures *unread,
			       struct gsk_departure entry)
{
	struct gsk_departure *last =
		&unread->ring[(unread->in - 1) % GROUP_DEPARTURES_MAX];
	u32 n = unread->in - unread->out;
	/* The first entry never changes, since a reader may be copying it. */
	bool overflowed = n > 1 && last->reason == GPE_REASON_MISSED;

	if (n == GROUP_DEPARTURES_MAX || overflowed) {
		last->pos = entry.pos;
		last->reason = GPE_REASON_MISSED;
	} else {
		unread->ring[unread->in++ % GROUP_DEPARTURES_MAX] = entry;
	}
}

/* Handle GPE_ACT_CLIENT_LEFT. */
void gsk_departure_add(struct gsk_net *gn, struct gsk_group *grp,
		       const struct gpe_addr *addr, u16 reason)
{
	struct gsk_departure entry = { grp->next_pos, *addr, reason };
	struct gsk_sock *gsk;

	lockdep_assert_held(&gn->lock);
	if (!grp->had_subscriber)
		return;

	/* The event takes a log position, which orders it among the records. */
	grp->next_pos++;
	list_for_each_entry(gsk, &grp->live, live_node) {
		if (!gsk->rxq.attached || !gsk->departures.ring ||
		    !gsk_wants(gsk, GROUP_EV_CLIENT_LEFT))
			continue;

		if (!gsk_has_departure(gsk))
			gsk_wake_sock(gsk, GSK_WAKE_READ);
		gsk_departure_push(&gsk->departures, entry);
	}
}

/* Return true if no record precedes the event of gsk_has_departure(). */
bool gsk_departure_readable(struct gsk_sock *gsk)
{
	const struct gpe_rec *msg = list_first_entry_or_null(
		&gsk->rxq.unicast, struct gpe_rec, link);
	u64 pos = gsk_departure_first(&gsk->departures)->pos;

	lockdep_assert_held(&gsk->gn->lock);
	if (gsk_queue_held(gsk))
		return false;
	if (msg && gsk_rec_pos(msg) <= pos)
		return false;
	return !gsk->rxq.cursor || gsk_rec_pos(gsk->rxq.cursor) > pos;
}
