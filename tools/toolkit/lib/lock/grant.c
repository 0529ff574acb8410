// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The rules for granting a lock; see "Locks" in toolkit.rst. They use no socket and no
 * loop, so that the engine's simulator can run them together with the kernel's rules.
 */
#include <gsock/lock.h>
#include "lock/grant.h"

/* As in the kernel: a clock may be faster by this share, and a kill takes this margin. */
#define DRIFT_SHARE 4
#define MARGIN_MS 100

/* No lock is granted for this long after a node view. It covers the default stop time. */
#define LOCK_GUARD_MS \
	(GSOCK_LOCK_STOP_MS + GSOCK_LOCK_STOP_MS / DRIFT_SHARE + MARGIN_MS)

/*
 * It is a request's turn if all earlier requests have the same count as itself, and are
 * fewer than that count. So once one request has to wait, all later ones wait too (L1).
 */
bool lock_queue_up(struct lock_ahead *ahead, uint32_t count)
{
	bool same_count = !ahead->n || ahead->count == count;

	ahead->count = same_count ? count : 1;
	ahead->n++;
	return same_count && ahead->n <= count;
}

static bool has_default_times(const struct group_hold *hold)
{
	return hold->tolerance_ms <= GSOCK_LOCK_TOLERANCE_MS &&
	       hold->stop_ms <= GSOCK_LOCK_STOP_MS;
}

enum obstacle lock_obstacle(const struct group_hold *hold,
			    const struct group_hold_status *status, bool turn)
{
	struct lock_ahead rivals;

	/* A holder that is absent, or has rejoined, is not ahead in the view (L4, L6). */
	rivals = (struct lock_ahead){ status->rivals, status->count };
	if (!lock_queue_up(&rivals, hold->count))
		return status->absent == status->rivals ? ABSENT_HOLDER :
							  HOLDER;
	if (!turn)
		return QUORUM;
	if (status->flags & GROUP_HOLD_IS_UNKNOWN)
		return UNKNOWN_HOLDER;

	/* The others would not wait for longer times unless they knew them (L9). */
	if (has_default_times(hold))
		return NOTHING;
	return status->flags & GROUP_HOLD_IS_RECORDED ? NOTHING : UNRECORDED;
}

/*
 * A node that was just excluded may have had a holder whose join no other node
 * has seen. That one had no tolerance, and the default stop time (L6).
 */
uint64_t lock_guard_ms(uint64_t view_age_ms)
{
	return view_age_ms < LOCK_GUARD_MS ? LOCK_GUARD_MS - view_age_ms : 0;
}
