/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What a replica knows about each member of its view. */
#ifndef STORE_STATE_PEER_H
#define STORE_STATE_PEER_H

#include "client/protocol.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "disk/saved.h"
#include "disk/stamp.h"
#include "port/port.h"

struct stream_record;

/* A replica that has been silent for so many ticks is not live. */
#define SILENT_TICKS 3

/**
 * struct claim - what an ACK says about its sender's log
 * @index: its last index, or 0 if there is no claim
 * @hash: the hash at that index
 * @commit_index: its commit index
 * @commit_hash: the hash at that index
 */
struct claim {
	uint64_t index;
	uint64_t hash;
	uint64_t commit_index;
	uint64_t commit_hash;
};

/* A bid of the replica at @candidate to be the sequencer of @term; none if that is 0. */
struct ballot {
	uint64_t term;
	struct kit_addr candidate;
};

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

/* The slow clients that a replica reports. */
#define SLOW_CLIENTS_MAX 4

/* The replies to the client at @addr wait for @response_ms, and have for @slow_ms. */
struct slow_client {
	struct kit_addr addr;
	uint64_t response_ms;
	uint64_t slow_ms;
};

/**
 * struct lag_report - what a replica has observed of itself, its clients and the recipient
 * @starved_percent: the share of the last tick in which it waited for a processor
 * @late_ms: the longest delay of its probe timer in the last two ticks
 * @nclients: the entries in @clients
 * @clients: its slowest clients
 * @recipient_slow_ms: for how long it has found the recipient slow, or 0
 * @recipient_round_trip_ms: its last round trip to the recipient
 */
struct lag_report {
	unsigned int starved_percent;
	uint64_t late_ms;
	unsigned int nclients;
	struct slow_client clients[SLOW_CLIENTS_MAX];
	uint64_t recipient_slow_ms;
	uint64_t recipient_round_trip_ms;
};

/**
 * struct timing - how fast a peer responds; times are those of kit_now()
 * @probing: it owes the echo of a probe
 * @probed_at: when that was sent
 * @probe_score: the value of @score then
 * @probe_work_ms: this replica's db_processor_time_ms() then
 * @echo_work_ms: likewise, when it last returned a probe of the peer
 * @round_trip_ms: of the last probe that has returned
 * @work_ms: the part of that for which either process was working on other messages
 * @worst_ms: the longest round trip in this tick, and in the one before
 * @commit_ms: how long its commits take, by its own report
 * @suspected_term: the term whose sequencer it finds too slow, or 0
 * @score: rises with each slow response, and falls with each other
 * @slow_since: when it was found to be slow, or 0 if it is not
 * @stalls: how many round trips have taken far longer than the one before, in a series
 * @stalled_at: when the last of them has ended
 * @stall_history: an exponentially decaying sum of all such round trips
 * @report: its last report, for the status
 */
struct timing {
	bool probing;
	uint64_t probed_at;
	unsigned int probe_score;
	uint64_t probe_work_ms;
	uint64_t echo_work_ms;
	uint64_t round_trip_ms;
	uint64_t work_ms;
	uint64_t worst_ms[2];
	uint64_t commit_ms;
	uint64_t suspected_term;
	unsigned int score;
	uint64_t slow_since;
	unsigned int stalls;
	uint64_t stalled_at;
	unsigned int stall_history;
	struct lag_report report;
};

/**
 * struct peer - a member of the view, which may be this replica
 * @addr: its address
 * @name: its label
 * @disk_id: the id of its disk, or 0 until it has sent an ACK or a VOTE
 * @serving: it has sent an ACK in the current term
 * @acked: the index in its last ACK
 * @claims: of its oldest and its newest ACK that this replica has yet to compare
 * @polled: its last ACK says that it holds polls
 * @match_index: the last index of a claim at which its hash was that of this replica
 * @differs: at a later index it was not
 * @scrubbed: its last ACK says that it has passed a scrub since damage was reported
 * @damaged: it has reported damage, and @disk has only the term and index of its stamp
 * @full: that report only says that its disk is full
 * @wants_refill: its last report asks to give up its disk, and awaits a release
 * @record: its history of damage
 * @saved: what it has saved aside
 * @has_saved_list: the last STORE_SAVED that was sent to it has named a subdirectory
 * @silent_ticks: ticks since its last ACK
 * @hello: its last VOTE is of this view, and follows the last term that has ended
 * @ballot: the one that its last VOTE supports
 * @ready: its last VOTE says that it no longer waits for absent voters
 * @overdue: it has not taken its step of the election in time, and is passed over
 * @slow_ranks: has a bit for the rank of each member that its last VOTE names as slow
 * @disk: the disk in its last VOTE
 * @newest: the newest version that it supports, or 0 until it has sent a message
 * @capacity: the largest quota that fits its file system, as of its last message
 * @feed: what the sequencer has sent to it
 * @timing: how fast it responds
 */
struct peer {
	struct kit_addr addr;
	char name[REPLICA_NAME_MAX + 1];
	uint64_t disk_id;
	bool serving;
	uint64_t acked;
	struct claim claims[2];
	bool polled;
	uint64_t match_index;
	bool differs;
	bool scrubbed;
	bool damaged;
	bool full;
	bool wants_refill;
	struct damage_record record;
	struct saved_list saved;
	bool has_saved_list;
	unsigned int silent_ticks;
	bool hello;
	struct ballot ballot;
	bool ready;
	bool overdue;
	unsigned int slow_ranks;
	struct disk disk;
	struct store_version newest;
	uint64_t capacity;
	struct feed feed;
	struct timing timing;
};

/* Return whether @p, which may be NULL, serves this state, and sends heartbeats. */
static inline bool peer_live(const struct peer *p)
{
	return p && p->serving && !p->differs && p->silent_ticks < SILENT_TICKS;
}

#endif /* STORE_STATE_PEER_H */
