// SPDX-License-Identifier: LGPL-2.1-or-later
/* What a replica knows about its own damage; see consensus/damage.c. */
#include "disk/stamp.h"
#include "state/damage.h"

/* A replica that was outvoted so many times in a row is not filled again. */
#define OUTVOTED_MAX 3

bool damage_has_given_up(const struct damage *d)
{
	return d->kind == DAMAGE_OUTVOTED && d->times_outvoted >= OUTVOTED_MAX;
}

/* Relapses after a mere reopening have loaded nobody, and do not delay the first refill. */
bool damage_is_held_back(const struct damage *d)
{
	return d->delay_ticks && d->delayed_by_relapses && d->emptied;
}
