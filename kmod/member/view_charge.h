/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_VIEW_CHARGE_H
#define GSK_MEMBER_VIEW_CHARGE_H

#include "member/group.h"

struct gsk_view_charge_change {
	struct list_head link;
	u32 bytes;
};

/**
 * struct gsk_sock_view_charge - a socket's share of its group's views
 * @detached_node: in gsk_group.detached
 * @end: gsk_group.view_bytes when the socket was detached
 * @share: bytes of views that were last attributed to the socket
 * @change: the new value of charge.excess, in the worker's private list
 */
struct gsk_sock_view_charge {
	struct list_head detached_node;
	u64 end;
	u32 share;
	struct gsk_view_charge_change change;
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
