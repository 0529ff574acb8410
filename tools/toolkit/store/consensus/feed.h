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

enum feed_state { FEED_NONE, FEED_ASKED, FEED_SNAPSHOT, FEED_LOG, FEED_LIVE };

/**
 * struct feed - the sequencer's record of a follower; feed.c explains the states
 * @state: what is being sent
 * @term: the term that the follower has asked to follow
 * @last_term: the term of its last entry at that time
 * @index: unless FEED_LIVE, the index of its last entry, once it has read all messages
 * @next: the first record of the queue that has yet to be sent, or NULL
 * @sent: the last position that was sent
 * @received: the last position in its receipts
 * @deferred: a majority is fast enough without it, so its records are sent in batches
 * @sent_bytes: the feed_cost() of all messages that were sent
 * @received_bytes: likewise, of those that it has confirmed
 */
struct feed {
	enum feed_state state;
	uint64_t term;
	uint64_t last_term;
	uint64_t index;
	struct stream_record *next;
	uint64_t sent;
	uint64_t received;
	bool deferred;
	uint64_t sent_bytes;
	uint64_t received_bytes;
};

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
