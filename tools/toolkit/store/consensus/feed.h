/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What the sequencer sends to each follower, as with Raft's AppendEntries. */
#ifndef STORE_CONSENSUS_FEED_H
#define STORE_CONSENSUS_FEED_H

#include "port/wire.h"

struct peer;
struct rsm;
struct stream_record;

/* The cost of the messages that a follower has yet to read, at which sending pauses. */
#define FEED_WINDOW (512 << 10)

/* Return what a STORE_FEED of @len bytes takes of the window, with the kernel's overhead. */
static inline uint64_t feed_cost(size_t len)
{
	return len + 512;
}

/* @record has just been queued. */
void feed_append(struct rsm *r, struct stream_record *record);

/* @record is about to be freed. The followers that lack it go on from the log. */
void feed_retire(struct rsm *r, const struct stream_record *record);

/* Send to each follower what its window admits. */
int feed_send(struct rsm *r);

/* The sequencer has executed records. Defer the followers that were not needed for that. */
void feed_defer_surplus(struct rsm *r);

/* rsm.deferral has expired: send all that was deferred. */
int feed_send_deferred(struct rsm *r);

/* Send all that was deferred, and defer no follower. Do this before ranks change. */
int feed_end_deferral(struct rsm *r);

/* Handle STORE_FOLLOW, in which @p names its last entry. @msg follows the head. */
void feed_take_follow(struct rsm *r, struct peer *p, struct rbuf msg);

/* Handle STORE_RECEIPT, which opens the window of @p. @msg follows the head. */
void feed_take_receipt(struct rsm *r, struct peer *p, struct rbuf msg);

/* Return the oldest index that a member may still need from the sequencer's log. */
uint64_t feed_first_needed(const struct rsm *r);

/* Drop the deferred messages, and forget the followers of this term. */
void feed_stop(struct rsm *r);

#endif /* STORE_CONSENSUS_FEED_H */
