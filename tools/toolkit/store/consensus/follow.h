/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Following the sequencer of the open term. */
#ifndef STORE_CONSENSUS_FOLLOW_H
#define STORE_CONSENSUS_FOLLOW_H

#include "consensus/sequencer.h"
#include "port/port.h"
#include "port/wire.h"

struct peer;
struct rsm;

/**
 * struct stream - the open term, and how far this replica has executed it
 * @term: the term
 * @sequencer: the address of its sequencer
 * @live: the log is that after @position, so the next record of the stream may follow
 * @position: of the last record that was executed
 * @current_at: the sequencer's last position when this replica had caught up
 * @bytes: the feed_cost() of all messages that were read
 * @confirmed: @bytes, as of the last receipt
 */
struct stream {
	uint64_t term;
	struct kit_addr sequencer;
	bool live;
	uint64_t position;
	uint64_t current_at;
	uint64_t bytes;
	uint64_t confirmed;
};

/* Ask the sequencer of the open term for what follows this log. */
int follow_start(struct rsm *r);

/* Handle a STORE_FEED of @len bytes in all. @msg is what follows its head. */
int follow_take_feed(struct rsm *r, const struct peer *p, struct rbuf msg,
		     size_t len);

/* Execute a record of the stream. Only the sequencer has a @query to reply to. */
int follow_execute(struct rsm *r, enum record_kind kind, struct rbuf body,
		   uint32_t query);

#endif /* STORE_CONSENSUS_FOLLOW_H */
