// SPDX-License-Identifier: GPL-2.0
/*
 * GROUP_EV_CLIENT_LEFT. No flow control limits the rate at which clients leave,
 * so these events stay out of the receive queues. A group with subscribers keeps
 * its last departures in a ring, each with a position in the delivery log. A member
 * that the ring has overtaken reads one event with GROUP_REASON_MISSED instead.
 */
#include <linux/slab.h>
#include "member/departure.h"
#include "member/sock.h"

/*
 * If the mask @events needs the ring, charge the socket for it, and give its group
 * one. The socket is locked, and has a group. Return 0, -ENOMEM or -EDQUOT.
 */
int gsk_departure_subscribe(struct gsk_sock *gsk, u32 events)
{
	const u32 size = GROUP_DEPARTURES_MAX * sizeof(struct gsk_departure);
	struct gsk_departure *ring;
	int err;

	if (!(events & BIT(GROUP_EV_CLIENT_LEFT)) || gsk->client ||
	    gsk->departures.subscribed)
		return 0;
	ring = kmalloc(size, GFP_KERNEL | __GFP_NOWARN);
	if (!ring)
		return -ENOMEM;
	err = gsk_memcg_charge(gsk, &gsk->charge.departures, PAGE_ALIGN(size));
	if (!err) {
		spin_lock_bh(&gsk->gn->lock);
		gsk->departures.subscribed = true;
		if (!gsk->grp->subscribers++)
			swap(gsk->grp->departures, ring);
		spin_unlock_bh(&gsk->gn->lock);
	}
	kfree(ring);
	return err;
}

/* The socket is being unlinked from its group. */
void gsk_departure_unsubscribe(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (gsk->departures.subscribed && !--gsk->grp->subscribers) {
		kfree(gsk->grp->departures);
		gsk->grp->departures = NULL;
	}
	gsk->departures.subscribed = false;
}

/* Replace the socket's event, which has been read, by the next one if any. */
void gsk_departure_next(struct gsk_sock *gsk)
{
	struct gsk_sock_departures *unread = &gsk->departures;
	const struct gsk_group *grp = gsk->grp;
	bool missed = grp->n_departures - unread->next > GROUP_DEPARTURES_MAX;

	lockdep_assert_held(&gsk->gn->lock);
	if (unread->next >= unread->end) {
		unread->head.pos = 0;
		return;
	}
	if (missed)
		unread->next = grp->n_departures - GROUP_DEPARTURES_MAX;
	unread->head = grp->departures[unread->next % GROUP_DEPARTURES_MAX];
	/* The position of the oldest entry follows those of the lost ones. */
	if (missed)
		unread->head.reason = GPE_REASON_MISSED;
	else
		unread->next++;
}

/* Handle GPE_ACT_CLIENT_LEFT. */
void gsk_departure_add(struct gsk_net *gn, void *host,
		       const struct gpe_addr *addr, u16 reason)
{
	struct gsk_group *grp = host;
	struct gsk_sock *gsk;
	u64 nr;

	lockdep_assert_held(&gn->lock);
	if (!grp->subscribers)
		return;
	nr = grp->n_departures++;
	grp->departures[nr % GROUP_DEPARTURES_MAX] =
		(struct gsk_departure){ grp->next_pos++, *addr, reason };
	list_for_each_entry(gsk, &grp->members, group_node) {
		struct gsk_sock_departures *unread = &gsk->departures;

		if (!unread->subscribed || !gsk->rxq.attached ||
		    !gsk_wants(gsk, GROUP_EV_CLIENT_LEFT))
			continue;
		if (unread->next >= unread->end)
			unread->next = nr;
		unread->end = nr + 1;
		if (!unread->head.pos) {
			gsk_departure_next(gsk);
			gsk_wake_sock(gsk, GSK_WAKE_READ);
		}
	}
}

/* Return true if no record precedes the event of gsk_has_departure(). */
bool gsk_departure_readable(struct gsk_sock *gsk)
{
	const struct gpe_rec *msg = list_first_entry_or_null(
		&gsk->rxq.unicast, struct gpe_rec, link);
	u64 pos = gsk->departures.head.pos;

	lockdep_assert_held(&gsk->gn->lock);
	return !gsk_queue_held(gsk) && (!msg || gsk_rec_pos(msg) > pos) &&
	       (!gsk->rxq.cursor || gsk_rec_pos(gsk->rxq.cursor) > pos);
}
