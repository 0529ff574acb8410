/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The times of a local member with a hold. The host owns the state, and runs the timer. */
#ifndef GPE_HOLDER_H
#define GPE_HOLDER_H

#include "gpe_hold.h"

/* How long a member keeps a turn that it neither takes nor renews. */
#define GPE_TURN_MS 2000

/**
 * struct gpe_holder - a local member that waits for its turn, holds, or has to stop
 * @times: its tolerance and stop time; the host sets them, and zeroes the rest
 * @turn: its turn has come in a delivered view; the host clears this at a rejoin
 * @late: it has not taken its turn in time, and the host must evict it
 * @turn_end: when it loses its turn, unless it is a holder
 * @outage_end: when the tolerance ends; 0 while there is no outage
 * @stop_end: when it must have stopped; 0 until it has lost the hold
 * @leave_at: when it then leaves the group
 *
 * Points in time are in ns, on the clock of the engine's steps.
 */
struct gpe_holder {
	struct gpe_hold_times times;
	bool turn;
	bool late;
	u64 turn_end;
	u64 outage_end;
	u64 stop_end;
	u64 leave_at;
};

/* Give the member GPE_TURN_MS from @now to take its turn. */
void gpe_holder_renew_turn(struct gpe_holder *h, u64 now);
/* Set @h->late if a waiter has let its turn pass. Return the next check, or U64_MAX. */
u64 gpe_holder_check_turn(struct gpe_holder *h, u64 now);
/* Return true if the waiter @loc of @node may become a holder. */
bool gpe_holder_may_take(const struct gpe_holder *h, struct gpe_node *node,
			 const struct gpe_local *loc, u64 now);
/* The member becomes a holder, or ceases to be one. The host also submits GPE_EV_HOLD. */
void gpe_holder_changed(struct gpe_holder *h, u64 now);

/**
 * gpe_holder_check() - decide whether a holder has lost its hold, and set @h->stop_end if so
 * @h: the holder
 * @node: its node
 * @loc: its handle, or NULL after GPE_ACT_GONE
 * @ended: it has been evicted or closed
 * @now: the present time
 *
 * Call this when @loc or @ended changes, after a suspension, a resumption or a rejoin,
 * and after a GPE_ACT_WAKE for a change of permissions. It takes no step of the engine.
 *
 * Return: when to call it again at the latest, or U64_MAX. After a loss, @h->leave_at.
 */
u64 gpe_holder_check(struct gpe_holder *h, struct gpe_node *node,
		     const struct gpe_local *loc, bool ended, u64 now);

/* Return until when a holder that has just been checked may act, whatever happens next. */
u64 gpe_holder_deadline(const struct gpe_holder *h, u64 now);
/* Return true if the host must now submit the leave of a holder that has lost its hold. */
bool gpe_holder_must_leave(const struct gpe_holder *h, u64 now);

#endif /* GPE_HOLDER_H */
