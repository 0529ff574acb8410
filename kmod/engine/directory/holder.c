// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The decisions that a contender's own node makes: when the contender loses its turn or
 * its hold, and when it leaves. hold.c has the side of the other nodes.
 *
 *	waiting --view--> turn --option--> held <--confirmed-- outage
 *	                   |                | '----no lease----> |
 *	       not taken   |                | evicted, or        | tolerance over,
 *	       in time     |                v closed             | or not confirmed
 *	                   |             stopping <--------------'
 *	                   v                | stop time over, or released
 *	                  gone <------------'
 */
#include "gpe.h"
#include "gpe_holder.h"

/* How often a holder checks whether its outage is over, which no action reports. */
#define GPE_HOLDER_RECHECK_NS (100 * GPE_MS)

void gpe_holder_renew_turn(struct gpe_holder *h, u64 now)
{
	h->turn_end = now + GPE_TURN_MS * GPE_MS;
}

u64 gpe_holder_check_turn(struct gpe_holder *h, u64 now)
{
	if (!h->turn)
		return U64_MAX;
	if (now < h->turn_end)
		return h->turn_end;

	h->late = true;
	return U64_MAX;
}

bool gpe_holder_may_take(const struct gpe_holder *h, struct gpe_node *node,
			 const struct gpe_local *loc, u64 now)
{
	return h->turn && !gpe_hold_state(node, loc, now).interrupted;
}

void gpe_holder_changed(struct gpe_holder *h, u64 now)
{
	h->outage_end = 0;
	gpe_holder_renew_turn(h, now);
}

/* The hold is lost. Begin the stop time, at @now unless the tolerance has ended before. */
static void gpe_holder_lose(struct gpe_holder *h, u64 now)
{
	u64 lost = h->outage_end ? min(h->outage_end, now) : now;

	GPE_ASSERT(!h->stop_end);

	h->stop_end = lost + h->times.stop_ms * GPE_MS;
	h->leave_at = h->stop_end + GPE_HOLD_MARGIN_MS * GPE_MS;
}

/* Follow the outages of a holder. Return false if it has lost its hold. */
static bool gpe_holder_survives(struct gpe_holder *h,
				const struct gpe_hold_state *state, u64 now)
{
	/* The others cannot wait out the tolerance of a holder that they may not know. */
	if (state->interrupted && !h->outage_end) {
		GPE_ASSERT(state->lease_end_ns <= now);
		h->outage_end = max(state->lease_end_ns, 1ULL);
		if (state->recorded)
			h->outage_end += h->times.tolerance_ms * GPE_MS;
	}

	/*
	 * Unless the cluster was still waiting for this holder when it rejoined, with
	 * the whole stop time to spare, another may have been granted the lock.
	 */
	if (state->slack_ms < h->times.stop_ms)
		return false;

	if (!state->interrupted && state->recorded)
		h->outage_end = 0;
	return !h->outage_end || now < h->outage_end;
}

u64 gpe_holder_check(struct gpe_holder *h, struct gpe_node *node,
		     const struct gpe_local *loc, bool ended, u64 now)
{
	struct gpe_hold_state state = gpe_hold_state(node, loc, now);

	/*
	 * After a pause of the machine, the member can be gone before any check has seen
	 * the outage. Its stop time must still count from the end of the lease.
	 */
	if (!h->stop_end &&
	    (!gpe_holder_survives(h, &state, now) || !loc || ended))
		gpe_holder_lose(h, now);

	/* Without a lease, a holder goes on only within its tolerance. */
	if (state.interrupted && !h->stop_end)
		GPE_ASSERT(now < h->outage_end);
	GPE_ASSERT(h->stop_end <= h->leave_at);

	if (h->stop_end)
		return h->leave_at;
	if (h->outage_end)
		return min(h->outage_end, now + GPE_HOLDER_RECHECK_NS);
	return U64_MAX;
}

u64 gpe_holder_deadline(const struct gpe_holder *h, u64 now)
{
	return h->stop_end ?: now + h->times.stop_ms * GPE_MS;
}

bool gpe_holder_must_leave(const struct gpe_holder *h, u64 now)
{
	return h->stop_end && now >= h->leave_at;
}
