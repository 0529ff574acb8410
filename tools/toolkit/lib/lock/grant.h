/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* When a request may be granted, as functions of what the kernel reports. */
#ifndef KIT_LOCK_GRANT_H
#define KIT_LOCK_GRANT_H

#include <stdbool.h>
#include <stdint.h>
#include <linux/group.h>

/* The @n requests before some place in a queue, and their common @count; 1 if they differ. */
struct lock_ahead {
	uint32_t n;
	uint32_t count;
};

/* What a request waits for in one queue. */
enum obstacle {
	NOTHING,
	QUORUM, /* a view, or the end of a suspension */
	HOLDER, /* a holder or an earlier request that is in the view */
	ABSENT_HOLDER, /* one that was lost with its node */
	UNKNOWN_HOLDER, /* any that a new cluster cannot know of */
	UNRECORDED, /* all nodes have to learn the times */
};

/* Put a request with @count behind @ahead. Return whether it is its turn. */
bool lock_queue_up(struct lock_ahead *ahead, uint32_t count);
/*
 * Return what a request for @hold waits for, if it is not suspended. @turn says whether
 * its turn has come in the last view that it has read.
 */
enum obstacle lock_obstacle(const struct group_hold *hold,
			    const struct group_hold_status *status, bool turn);
/* Return for how many more ms a node view of @view_age_ms forbids any grant. */
uint64_t lock_guard_ms(uint64_t view_age_ms);

#endif /* KIT_LOCK_GRANT_H */
