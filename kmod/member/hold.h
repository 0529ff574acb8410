/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_HOLD_H
#define GSK_MEMBER_HOLD_H

#include "gpe_holder.h"
#include "member/group.h"

/**
 * struct gsk_sock_hold - the state of GROUP_HOLD; under gn->lock
 * @opt: the option. Only its flags change after bind
 * @holder: the member's turn and its times
 * @behind: it has read a view, and gets no more of them until its turn comes
 * @reason: with which a closed socket leaves when its time is over, or 0
 * @killed: GROUP_HOLD_KILL has been carried out
 * @left: the leave has been submitted
 * @armed: @timer is queued, or its callback has yet to take gn->lock. This holds the
 *	socket once, however often the timer is started
 * @timer: expires at the next of those times, in softirq context.
 *	The timer wheel would be late by up to an eighth of the time
 * @hard_timer: expires with @timer, so that its softirq does not wait for ksoftirqd.
 *	Active only while @armed
 *
 * Times are in ns on CLOCK_BOOTTIME.
 */
struct gsk_sock_hold {
	struct group_hold opt;
	struct gpe_holder holder;
	bool behind;
	bool killed;
	bool left;
	bool armed;
	u16 reason;
	struct hrtimer timer;
	struct hrtimer hard_timer;
};

static inline bool gsk_is_holder(const struct gsk_sock_hold *hold)
{
	return hold->opt.flags & GROUP_HOLD_HELD;
}

void gsk_hold_update(struct gsk_sock *gsk);
void gsk_hold_timer_expired(struct gsk_sock *gsk);
void gsk_hold_schedule(struct gsk_sock *gsk);
void gsk_holds_view(struct gsk_net *gn, struct gsk_group *grp,
		    const struct gpe_view *view);

#endif /* GSK_MEMBER_HOLD_H */
