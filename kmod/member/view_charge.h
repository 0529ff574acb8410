/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_VIEW_CHARGE_H
#define GSK_MEMBER_VIEW_CHARGE_H

#include "member/group.h"
#include "member/ranges.h"

/**
 * struct gsk_view_charge - a socket's new charge; private to the worker
 * @node: in the worker's list; holds the socket
 * @payer: the accounts that the socket is charged to; only compared
 * @class: equal for sockets whose queues end at the same log position and skip
 *	the same views; only compared. With unread rejoins a socket is in a class
 *	of its own, by its port
 * @passed: the views outside its queue that the socket pins, referenced; or NULL
 * @cost: copy of rxq.bytes
 * @view_bytes: copy of rxq.view_bytes
 * @unshared: the queue has unicasts or skips multicasts, so its messages may
 *	differ from those of its class
 * @precharged: bytes that the socket pins within charge.rcvbuf
 * @excess: bytes beyond that, the upper bound for charge.excess
 * @payer_excess: in a payer's first socket: the excess of all its sockets
 */
struct gsk_view_charge {
	struct list_head node;
	struct {
		const void *user, *quota, *memcg;
	} payer;
	struct {
		struct gsk_range coalesced;
		u64 end_pos;
		u32 client, port;
	} class;
	struct gpe_view *passed[3];
	u64 cost;
	u32 view_bytes;
	bool unshared;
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
