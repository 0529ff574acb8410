/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The sequencer of a term, and the stream of records that it numbers. */
#ifndef STORE_CONSENSUS_SEQUENCER_H
#define STORE_CONSENSUS_SEQUENCER_H

#include <sys/queue.h>
#include "port/port.h"
#include "port/wire.h"
#include "replica/constants.h"

struct request;
struct retry;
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

/* The requests to change the roster that can wait for their majority at one time. */
#define ROSTER_REQUESTS_MAX 8

/* The call @seq of @client has asked to change the roster when the log ended at @index. */
struct roster_request {
	uint64_t client;
	uint64_t seq;
	uint64_t index;
};

/**
 * struct sequencer - what only the sequencer of the open term keeps; otherwise zero
 * @active: this replica is that sequencer
 * @queue: the records that it has yet to execute
 * @bytes: their size
 * @reader_bytes: the part of that which is from readers
 * @write_bytes: the part that is from the writes of clients
 * @last: the position of the last record that was queued
 * @roster_position: that of the last change of the roster
 * @origin_position: that of the last such change that has another origin
 * @retries: a hash table of the clients that have repeated a write, or NULL
 * @nretries: their number
 * @fence_position: the value of @last when a full table of @retries was last emptied
 * @fence_index: the first index after that position, or 0; the client of a write must have
 *	seen it (R21)
 * @roster_requests: a ring of the last requests to add or remove a replica
 * @nroster_requests: how many have ever been put there
 * @messages: for each rank, the STORE_FEED under construction
 * @deferred_at: the value of @last when rsm.deferral was started
 * @appended_at: when the last record was queued, on the clock of kit_now()
 * @burst_from: the position of the first record since the last pause
 */
struct sequencer {
	bool active;
	TAILQ_HEAD(, stream_record) queue;
	size_t bytes;
	size_t reader_bytes;
	size_t write_bytes;
	uint64_t last;
	uint64_t roster_position;
	uint64_t origin_position;
	struct retry *retries;
	size_t nretries;
	uint64_t fence_position;
	uint64_t fence_index;
	struct roster_request roster_requests[ROSTER_REQUESTS_MAX];
	unsigned int nroster_requests;
	struct wbuf messages[PEERS_MAX];
	uint64_t deferred_at;
	uint64_t appended_at;
	uint64_t burst_from;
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
