/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Holds: members whose place in a group outlasts the loss of their node. See GROUP_HOLD. */
#ifndef GPE_HOLD_H
#define GPE_HOLD_H

#include "gpe_view.h"

struct gpe_local;
struct gpe_node;

/* Times in ms. */
enum {
	/* The unit of the times in packets. */
	GPE_HOLD_UNIT_MS = 100,
	/* What a successor allows beyond a stop time, for scheduling and for a kill. */
	GPE_HOLD_MARGIN_MS = 100,
	/* The longest times of a holder. */
	GPE_HOLD_MAX_TOLERANCE_MS = 10000,
	GPE_HOLD_MAX_STOP_MS = 30000,
};

/* A tolerance and a stop time, or their maxima. */
struct gpe_hold_times {
	u32 tolerance_ms;
	u32 stop_ms;
};

/**
 * struct gpe_hold_state - how the hold of a local member stands with the cluster
 * @interrupted: the node has no lease, or the member has yet to rejoin
 * @lease_end_ns: if so, when the last lease ended
 * @recorded: the member's join is sure to survive the loss of any nodes
 * @slack_ms: how long the others would still have waited for the member when it last
 *	rejoined as a holder; U32_MAX if it never has
 */
struct gpe_hold_state {
	bool interrupted;
	bool recorded;
	u32 slack_ms;
	u64 lease_end_ns;
};

/**
 * struct gpe_rivals - who else holds, or is ahead of a member in the queue
 * @n: their number
 * @count: the count that they all have, or else 1
 * @absent: how many of them have been lost with their nodes
 * @unknown: there may be absent holders of which this node knows nothing
 * @wait_ms: time until all absent holders, known or not, must have stopped
 * @addr: one of the @n, an absent one if there is any
 * @pid: its process
 */
struct gpe_rivals {
	u32 n;
	u32 count;
	u32 absent;
	bool unknown;
	u32 wait_ms;
	struct gpe_addr addr;
	u32 pid;
};

/* Return gpe_hold.guard for a holder with @times. */
u16 gpe_hold_guard(struct gpe_hold_times times);
/* Return the index in @view of the first contender whose turn has not come, or @view->n. */
u32 gpe_hold_front(const struct gpe_view *view);
/* Describe the hold of @loc at the time @now, or only the lease if @loc is NULL. */
struct gpe_hold_state gpe_hold_state(struct gpe_node *node,
				     const struct gpe_local *loc, u64 now);
/*
 * Describe the rivals of @loc at the time @now, as of the applied directory log. A member
 * that is no contender has only the absent holders as rivals.
 */
struct gpe_rivals gpe_hold_rivals(const struct gpe_node *node,
				  const struct gpe_local *loc, u64 now);

#endif /* GPE_HOLD_H */
