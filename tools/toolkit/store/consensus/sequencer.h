/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The sequencer of a term, and the stream of records that it numbers. */
#ifndef STORE_CONSENSUS_SEQUENCER_H
#define STORE_CONSENSUS_SEQUENCER_H

#include <sys/queue.h>
#include "port/port.h"
#include "port/wire.h"

struct request;
struct rsm;

/* The kinds of records in STORE_FEED. Those up to RECORD_PROPOSAL form the stream. */
enum record_kind {
	RECORD_CALL, /* the address of a client, flags, and its request */
	RECORD_PROPOSAL, /* an entry that a replica wants to have logged */
	RECORD_ENTRY, /* an entry of the sequencer's log, for a follower that lags */
	RECORD_START, /* the stream continues after the position of this record */
	RECORD_SNAPSHOT, /* the summary of a state that is to replace the follower's */
	RECORD_CHUNK, /* the next bytes of its rows; an empty chunk ends the snapshot */
};

/**
 * struct stream_record - a call or a proposal in the sequencer's queue
 * @link: in sequencer.queue
 * @kind: RECORD_CALL or RECORD_PROPOSAL
 * @position: its number in the stream of the term, from 1
 * @is_read: it cannot change the log
 * @from_reader: its client may only read
 * @from: the client of a call
 * @query: the id with which the sequencer replies to that client, or 0
 * @len: the bytes in @body
 * @body: as in STORE_FEED
 */
struct stream_record {
	TAILQ_ENTRY(stream_record) link;
	enum record_kind kind;
	uint64_t position;
	bool is_read;
	bool from_reader;
	struct kit_addr from;
	uint32_t query;
	size_t len;
	uint8_t body[];
};

/* Make this replica the sequencer of the open term, with an empty queue. */
void sequencer_start(struct rsm *r);

/* If this replica is the sequencer, end that, and queue a reply to each waiting call. */
void sequencer_stop(struct rsm *r);

/* Queue or decline @rq, a call for a majority that was parsed from @message. */
int sequencer_take_call(struct rsm *r, const struct request *rq,
			struct rbuf message);

/* Queue @proposal, which is what follows the head of STORE_PROPOSE. */
int sequencer_take_proposal(struct rsm *r, struct rbuf proposal);

/* Send what the followers can take, and execute what a majority has. */
int sequencer_run(struct rsm *r);

/* Execute the first record of the queue, which must not be empty. */
int sequencer_execute_next(struct rsm *r);

#endif /* STORE_CONSENSUS_SEQUENCER_H */
