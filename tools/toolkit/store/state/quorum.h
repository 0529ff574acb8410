/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Majorities of the roster among the members of the view. */
#ifndef STORE_STATE_QUORUM_H
#define STORE_STATE_QUORUM_H

#include <stdbool.h>
#include <stdint.h>

struct peer;
struct roster;
struct rsm;

/* Return the oldest member of the view that has @name, or NULL. */
const struct peer *roster_peer(const struct rsm *r, const char *name);

/* Return the member that is known to have the disk at @position, or NULL. */
const struct peer *roster_voter(const struct rsm *r,
				const struct roster *roster, int position);

/*
 * Return whether a majority of the listed disks may be in the view. A member counts
 * until it has named another disk, so this must not decide a vote.
 */
bool roster_quorum_present(const struct rsm *r, const struct roster *roster);

/* Return whether a majority of the listed disks is serving. */
bool roster_quorum_live(const struct rsm *r, const struct roster *roster);

/* Likewise, and it has acknowledged the entry at @index. */
bool roster_quorum_acked(const struct rsm *r, const struct roster *roster,
			 uint64_t index);

/* Return whether the current roster may change: it is durable, and a majority serves. */
bool roster_settled(const struct rsm *r);

/*
 * If a replica of the current roster serves with a disk that is not listed, set @next
 * to the roster after the next step of its replacement, and return true.
 */
bool roster_next_replacement(const struct rsm *r, struct roster *next);

/* Return whether a member of the view has reported damage, other than a full disk. */
bool rsm_hears_of_damage(const struct rsm *r);

/* Return whether a voter has another state, and no majority is known to have this one. */
bool rsm_is_disputed(const struct rsm *r);

#endif /* STORE_STATE_QUORUM_H */
