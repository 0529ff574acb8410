// SPDX-License-Identifier: GPL-2.0
/*
 * Orphans: closed sockets that the engine has not released yet. Delivering
 * their messages and agreeing on their leave needs the namespace and its
 * devices, so each orphan holds the namespace. The hold expires after one
 * second plus two round trips, because without a quorum the engine may never
 * release the socket. The socket then remains until it is released or the
 * namespace exits.
 */
#include "socket/orphan.h"

#define GSK_ORPHAN_HOLD	HZ

static void gsk_orphan_work(struct work_struct *work)
{
	struct gsk_net *gn = container_of(to_delayed_work(work),
					  struct gsk_net, orphan_work);
	struct gsk_sock *gsk;
	long left;

	do {
		cond_resched();
		spin_lock_bh(&gn->lock);
		gsk = list_first_entry_or_null(&gn->orphans, struct gsk_sock,
					       orphan_node);
		left = gsk ? gsk->orphan_expires - jiffies : 0;
		if (left > 0)
			queue_delayed_work(gsk_wq, &gn->orphan_work, left);
		else if (gsk)
			gsk_orphan_del(gsk);
		spin_unlock_bh(&gn->lock);
	} while (gsk && left <= 0);
}

/* Make a closed socket an orphan, unless the engine has already released it. */
void gsk_orphan_add(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;
	unsigned long hold;

	spin_lock_bh(&gn->lock);
	if (gsk->local && !gn->dead) {
		hold = GSK_ORPHAN_HOLD +
		       nsecs_to_jiffies(2 * gpe_response_time_max(gn->node));
		gsk->orphan_expires = jiffies + hold;
		get_net(gn->net);
		list_add_tail(&gsk->orphan_node, &gn->orphans);
		queue_delayed_work(gsk_wq, &gn->orphan_work, hold);
	}
	spin_unlock_bh(&gn->lock);
}

void gsk_orphan_init(struct gsk_net *gn)
{
	INIT_LIST_HEAD(&gn->orphans);
	INIT_DELAYED_WORK(&gn->orphan_work, gsk_orphan_work);
}
