/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_VIEW_CHARGE_H
#define GSK_MEMBER_VIEW_CHARGE_H

#include "member/group.h"

/**
 * struct gsk_view_charge - a socket's new charge; private to the worker
 * @node: in the worker's list; holds the socket
 * @payer: the accounts that the socket is charged to; only compared
 * @precharged: bytes that the socket pins within charge.rcvbuf
 * @excess: bytes beyond that, the upper bound for charge.excess
 * @payer_excess: in a payer's first socket: the excess of all its sockets
 */
struct gsk_view_charge {
	struct list_head node;
	struct {
		const void *user, *quota, *memcg;
	} payer;
	u32 precharged;
	u32 excess;
	u64 payer_excess;
};

/* Schedule the work that recomputes the excess charges of @grp's sockets. */
static inline void gsk_view_charge_schedule(struct gsk_net *gn,
					    struct gsk_group *grp)
{
	lockdep_assert_held(&gn->lock);
	if (!list_empty(&grp->charge_node) || gn->dead)
		return;
	list_add_tail(&grp->charge_node, &gn->charge.groups);
	queue_delayed_work(gsk_wq, &gn->charge.work, HZ / 10);
}

void gsk_view_charge_init(struct gsk_net *gn);

#endif /* GSK_MEMBER_VIEW_CHARGE_H */
