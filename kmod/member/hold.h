/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_HOLD_H
#define GSK_MEMBER_HOLD_H

#include "member/group.h"

/**
 * struct gsk_sock_hold - the state of GROUP_HOLD; under gn->lock
 * @opt: the option. Only its flags change after bind
 * @turn: the member's turn has come in the last view that was delivered
 * @behind: it has read a view, and gets no more of them until its turn comes
 * @late: it was evicted for not taking its turn
 * @reason: with which a closed socket leaves when its time is over, or 0
 * @turn_end: when a member that neither holds nor asks loses its turn
 * @outage_end: when the tolerance ends; 0 while there is no outage
 * @stop_end: when the holder must have stopped; 0 until it has lost the hold
 * @leave_at: when it then leaves the group
 * @killed: GROUP_HOLD_KILL has been carried out
 * @left: the leave has been submitted
 * @armed: @timer is queued, or its callback has yet to take gn->lock. This holds the
 *	socket once, however often the timer is started
 * @timer: expires at the next of those times, in softirq context.
 *	The timer wheel would be late by up to an eighth of the time
 *
 * Times are in ns on CLOCK_BOOTTIME.
 */
struct gsk_sock_hold {
	struct group_hold opt;
	bool turn;
	bool behind;
	bool late;
	bool killed;
	bool left;
	bool armed;
	u16 reason;
	u64 turn_end;
	u64 outage_end;
	u64 stop_end;
	u64 leave_at;
	struct hrtimer timer;
};

static inline bool gsk_is_holder(const struct gsk_sock_hold *hold)
{
	return hold->opt.flags & GROUP_HOLD_HELD;
}

void gsk_hold_update(struct gsk_sock *gsk);
void gsk_hold_timer_expired(struct gsk_sock *gsk);
void gsk_hold_schedule(struct gsk_sock *gsk);
void gsk_hold_renew_turn(struct gsk_sock *gsk);
void gsk_holds_view(struct gsk_net *gn, struct gsk_group *grp,
		    const struct gpe_view *view);

#endif /* GSK_MEMBER_HOLD_H */
