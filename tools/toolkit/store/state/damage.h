/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What a replica knows about its own damage; see consensus/damage.c. */
#ifndef STORE_STATE_DAMAGE_H
#define STORE_STATE_DAMAGE_H

#include "disk/stamp.h"

/* The size of a text that describes damage. */
#define CAUSE_MAX 512

/**
 * struct damage - this replica's own damage
 * @kind: what is wrong
 * @cause: its description
 * @outvoted: the -EUCLEAN that is being returned comes from machine_outvoted()
 * @ticks: ticks since the damage was found, or since the last damage_hear_ack()
 * @store_serves: that function was called recently
 * @delay_ticks: ticks until the next attempt at a repair
 * @delayed_by_relapses: that delay is due to @relapses, and not to an attempt that failed
 * @retry_ticks: the delay if that attempt fails
 * @repaired_ms: the time of the last repair on the clock of kit_now(), or 0
 * @relapses: how often in a row damage has soon followed a repair
 * @times_outvoted: how often in that row the replica was outvoted
 * @was_full: the disk was found full, and the replica has not served at a tick since
 * @emptied: the database was replaced by an empty one while the state machine ran
 */
struct damage {
	enum damage_kind kind;
	char cause[CAUSE_MAX];
	bool outvoted;
	unsigned int ticks;
	bool store_serves;
	unsigned int delay_ticks;
	bool delayed_by_relapses;
	unsigned int retry_ticks;
	uint64_t repaired_ms;
	unsigned int relapses;
	unsigned int times_outvoted;
	bool was_full;
	bool emptied;
};

/* Return whether refills have not helped, so that the replica asks for no other. */
bool damage_has_given_up(const struct damage *d);

/* Return whether the next refill waits, because damage has followed the last ones soon. */
bool damage_is_held_back(const struct damage *d);

#endif /* STORE_STATE_DAMAGE_H */
