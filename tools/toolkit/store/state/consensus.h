/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The parts of struct rsm that consensus/ maintains. */
#ifndef STORE_STATE_CONSENSUS_H
#define STORE_STATE_CONSENSUS_H

#include <sys/queue.h>
#include "port/port.h"
#include "port/wire.h"
#include "state/constants.h"
#include "state/peer.h"

struct retry;

/**
 * struct election - this replica's part in choosing the next sequencer
 * @ballot: the one that it supports, which may be its own
 * @timer: runs while it waits for the replica at @awaited to stand or to begin its term
 * @awaited: that replica
 * @backoff: how often that time has been doubled
 * @commit_ms: how long the last vote has taken to write
 */
struct election {
	struct ballot ballot;
	struct kit_timer timer;
	struct kit_addr awaited;
	unsigned int backoff;
	uint64_t commit_ms;
};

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

/**
 * struct failover - this replica's part in replacing a slow sequencer
 * @timer: sends the next probes
 * @busy_probes: so many more rounds of probes follow each other closely
 * @began_at: when the open term began here
 * @follows_failover: the sequencer of the term before it has not failed, but was replaced
 * @backoff: multiplies the time for which the sequencer must be slow
 * @transfer_ms: for how long a former sequencer was silent while its records were on their way
 * @transfer_at: when they arrived
 * @transfer_term: their term
 * @transfer_recurs: the records of another recent term were late too
 * @idle_at: when the socket was last found empty
 * @idle_work_ms: db_processor_time_ms() then
 */
struct failover {
	struct kit_timer timer;
	unsigned int busy_probes;
	uint64_t began_at;
	bool follows_failover;
	unsigned int backoff;
	uint64_t transfer_ms;
	uint64_t transfer_at;
	uint64_t transfer_term;
	bool transfer_recurs;
	uint64_t idle_at;
	uint64_t idle_work_ms;
};

#endif /* STORE_STATE_CONSENSUS_H */
