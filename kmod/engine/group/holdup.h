/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * How long and how much a group's senders wait for its readers. This is for the
 * operator; the protocol does not depend on it. All times are in nanoseconds.
 */
#ifndef GPE_GROUP_HOLDUP_H
#define GPE_GROUP_HOLDUP_H

#include "gpe_env.h"
#include "gpe_limits.h"

/* A holdup is over when no sender has waited for this long. */
#define GPE_HOLDUP_GAP_NS (3 * GPE_CREDIT_SLOW_NS)

/**
 * struct gpe_holdup - a series of waits for credit, on this node or for it
 * @since_ns: when the first of them began
 * @last_ns: when a sender was last known to wait, or 0
 * @blocked_since: when senders on this node were blocked, or 0 if they are not
 * @blocked_ns: the sum of their finished waits, of all series
 */
struct gpe_holdup {
	u64 since_ns;
	u64 last_ns;
	u64 blocked_since;
	u64 blocked_ns;
};

static inline bool gpe_holdup_lasts(const struct gpe_holdup *h, u64 now)
{
	return h->blocked_since ||
	       (h->last_ns && now - h->last_ns < GPE_HOLDUP_GAP_NS);
}

/* Record that a sender on any node is waiting. */
static inline void gpe_holdup_note(struct gpe_holdup *h, u64 now)
{
	if (!gpe_holdup_lasts(h, now))
		h->since_ns = now;
	h->last_ns = now;
}

/* Record that a sender on this node lacks credit. */
static inline void gpe_holdup_block(struct gpe_holdup *h, u64 now)
{
	gpe_holdup_note(h, now);
	if (!h->blocked_since)
		h->blocked_since = now;
}

/* Return the total time for which senders on this node have lacked credit. */
static inline u64 gpe_holdup_blocked(const struct gpe_holdup *h, u64 now)
{
	if (!h->blocked_since)
		return h->blocked_ns;
	return h->blocked_ns + (now - h->blocked_since);
}

/* Record that the senders on this node are woken, or gone. */
static inline void gpe_holdup_unblock(struct gpe_holdup *h, u64 now)
{
	if (!h->blocked_since)
		return;

	h->blocked_ns = gpe_holdup_blocked(h, now);
	h->blocked_since = 0;
	h->last_ns = now;
}

/* Return for how long the current holdup has lasted, or 0. */
static inline u64 gpe_holdup_age(const struct gpe_holdup *h, u64 now)
{
	return gpe_holdup_lasts(h, now) ? now - h->since_ns : 0;
}

#endif /* GPE_GROUP_HOLDUP_H */
