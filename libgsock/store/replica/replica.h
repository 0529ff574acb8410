/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * What the files of the replica share. "Durable replicas" in toolkit.rst has the rules
 * R1 to R28.
 *
 * A term is a period in which one replica, the sequencer, orders the calls. Its followers
 * execute them in that order, and each logs them on its own disk. When the sequencer has
 * failed or is slow, or the voters are no majority, the term is closed, and they compare
 * their disks in order to begin the next one.
 *
 *	    .---------------------------------- CLOSED
 *	    | another disk has won,              |  ^
 *	    | or a term is open                  |  | the term ends
 *	    v                  this disk has won v  |
 *	CATCHING_UP --------------------------> SERVING
 *	       the log has the sequencer's entries
 *
 * A replica is CLOSED when it starts, and whenever it takes a new socket.
 * From any phase it may become DAMAGED, and then has no open database (damage.c).
 *
 * Unless noted otherwise, functions return 0, REJOIN, or an error that they have
 * described with kit_fail(). Every callback passes that value to rsm_check().
 */
#ifndef STORE_REPLICA_H
#define STORE_REPLICA_H

#include <errno.h>
#include "client/protocol.h"
#include "db/db.h"
#include "replica/rsm.h"
#include "replica/saved.h"

/* A result that is no error: close the socket, and join again with a new one. */
#define REJOIN 1

#define DB_FILE "replica.db"
#define STAMP_FILE "replica.stamp"

#define REPLICA_NAME_MAX GROUP_LABEL_MAX
#define ROSTER_TEXT_MAX (GSOCK_REPLICAS_MAX * (REPLICA_NAME_MAX + 1))
/* Replicas and spares in one group. */
#define PEERS_MAX 16
/* The size of a text that says what the replica waits for. */
#define REASON_MAX STORE_ERRMSG_MAX
/* The size of a text that describes damage. */
#define CAUSE_MAX 512
/* The tables of a replica, including those of its state machine. */
#define TABLES_MAX 32

/* The interval of heartbeats. Timeouts count ticks, so that a pause causes none. */
#define TICK_MS 1000
/* A replica that has been silent for so many ticks is not live, and is evicted. */
#define SILENT_TICKS 3
#define EVICT_TICKS 6
/* An eviction would make a snapshot start again, so its recipient may stall for longer. */
#define SNAPSHOT_EVICT_TICKS 600

/* A term is a counter, shifted by this many bits, plus a random number. */
#define TERM_COUNTER_SHIFT 32

/*
 * Return a term above @term. Its random half keeps two logs from sharing a term, even
 * if a disk has forgotten its vote (R4).
 */
static inline uint64_t term_after(uint64_t term, uint64_t random)
{
	uint64_t counter = (term >> TERM_COUNTER_SHIFT) + 1;

	return counter << TERM_COUNTER_SHIFT | (uint32_t)random;
}

/* How long a majority waits for the other replicas. */
#define ABSENT_MS 1000

/* The largest quota, and the capacity of a file system of unknown size. */
#define CAPACITY_MAX (UINT64_C(1) << 50)
/* One compaction deletes about so many bytes of the log, at most. */
#define LOG_STEP_BYTES (16 << 20)
/* While the log has room, it keeps the entries of so many ticks. */
#define PAST_TICKS 10

/**
 * struct roster - the disks that count for a majority, and the replicas that have them
 * @size: the number of names
 * @name: the names, sorted
 * @disk_id: for each name, the disk that votes. It is 0 while the position is vacant:
 *	the old disk has been removed, and its successor has yet to be added.
 * @text: the names, separated by commas
 * @origin: of the store's numbers; it is kept here because it changes by the same rules
 */
struct roster {
	int size;
	char name[GSOCK_REPLICAS_MAX][REPLICA_NAME_MAX + 1];
	uint64_t disk_id[GSOCK_REPLICAS_MAX];
	char text[ROSTER_TEXT_MAX];
	struct store_origin origin;
};

/**
 * struct disk - the summary of a database; an empty one has only @disk_id
 * @disk_id: the random id of this database, which is never 0; no snapshot changes it
 * @id: the random id of the store. Clients see the id of the origin instead, which
 *	differs once the store has been renumbered without force.
 * @parent: the id from which this one was forced
 * @current_term: the highest term in which the replica has voted or followed. A term has
 *	a counter in its upper half, and a random number in its lower half.
 * @term: the term of the last entry
 * @index: the index of the last entry
 * @hash: the checksum of that entry, which stands for the whole state (R14)
 * @commit_index: the entries up to this index are on the disks of a majority
 * @roster_index: the index of the last ENTRY_ROSTER
 * @version: the version of the store after the last entry, and so of the tables
 * @quota: the limit for the size of the state, or 0
 * @copied: the files are a copy, and have not taken part in a term since. This only
 *	tells the operator why @disk_id is new.
 * @roster: the roster of that entry; without an entry, the founders that the operator
 *	has named in this view
 */
struct disk {
	uint64_t disk_id;
	uint64_t id;
	uint64_t parent;
	uint64_t current_term;
	uint64_t term;
	uint64_t index;
	uint64_t hash;
	uint64_t commit_index;
	uint64_t roster_index;
	struct store_version version;
	uint64_t quota;
	bool copied;
	struct roster roster;
};

/**
 * struct damage_record - the history of a replica's directory, which outlasts a repair
 * @count: how often it was found damaged
 * @time: when it last was, in seconds since 1970
 */
struct damage_record {
	uint64_t count;
	uint64_t time;
};

/**
 * struct stamp - the file beside the database (R10); all its fields are words
 * @serial: counts the writes of this file, and so tells which of its records is newer
 * @identity: of this file, from db_stamp_open()
 * @disk_id: as in struct disk, after a commit
 * @id: likewise
 * @parent: likewise
 * @current_term: likewise
 * @term: likewise
 * @index: likewise
 * @hash: likewise
 * @sums: of the tables, in case the last entry is damaged
 * @damaged: the enum damage_kind, from its detection until the database is opened again
 * @record: the history
 */
struct stamp {
	uint64_t serial;
	uint64_t identity;
	uint64_t disk_id;
	uint64_t id;
	uint64_t parent;
	uint64_t current_term;
	uint64_t term;
	uint64_t index;
	uint64_t hash;
	uint64_t sums[TABLES_MAX];
	uint64_t damaged;
	struct damage_record record;
};

/**
 * struct sums - sums of the hashes of rows
 * @table: for each number of rsm_table(), of all its rows
 * @scrubbed: of those rows of the scrub's current table that the scrub has passed
 */
struct sums {
	uint64_t table[TABLES_MAX];
	uint64_t scrubbed;
};

enum scrub_demand {
	SCRUB_ROUTINE, /* no member is damaged */
	SCRUB_DEMANDED, /* one is, and the current pass has begun since */
	SCRUB_PASSED, /* that pass has ended */
};

/**
 * struct scrub - the progress of the scrub
 * @timer: runs the next step
 * @demand: whether a repair waits for this pass
 * @steps: the number of steps of this pass
 * @files: the position in the files, which come first
 * @table: the number of the current table
 * @key: the key of the last row that was read, or NULL
 * @last_key: the highest key when the table was begun, or NULL if it has not been
 */
struct scrub {
	struct kit_timer timer;
	enum scrub_demand demand;
	uint64_t steps;
	struct db_scrub files;
	unsigned int table;
	sqlite3_value *key;
	sqlite3_value *last_key;
};

enum damage_kind {
	DAMAGE_NONE,
	DAMAGE_CORRUPT, /* the files are not what was written */
	DAMAGE_OUTVOTED, /* they are, but a majority has another state */
	DAMAGE_FAILING, /* a write or a sync has failed */
	DAMAGE_FULL, /* the files are intact, but a write has found no space */
};

/**
 * struct damage - this replica's own damage
 * @kind: what is wrong
 * @cause: its description
 * @outvoted: the -EUCLEAN that is being returned comes from damage_outvoted()
 * @ticks: ticks since the damage was found, or since the last ACK of another replica
 * @store_serves: such an ACK has arrived recently
 * @delay_ticks: ticks until the next attempt at a repair
 * @delayed_by_relapses: that delay is due to @relapses, and not to an attempt that failed
 * @retry_ticks: the delay if that attempt fails
 * @repaired_ms: the time of the last repair on the clock of kit_now(), or 0
 * @relapses: how often in a row damage has soon followed a repair
 * @times_outvoted: how often in that row the replica was outvoted
 * @was_full: the disk was found full, and the replica has not served at a tick since
 * @emptied: the database was replaced by an empty one while the state machine ran
 */
struct damage {
	enum damage_kind kind;
	char cause[CAUSE_MAX];
	bool outvoted;
	unsigned int ticks;
	bool store_serves;
	unsigned int delay_ticks;
	bool delayed_by_relapses;
	unsigned int retry_ticks;
	uint64_t repaired_ms;
	unsigned int relapses;
	unsigned int times_outvoted;
	bool was_full;
	bool emptied;
};

/*
 * The first columns of the table "log". The last one is the entry's data. The sequencer
 * determines the data and the columns before LOG_HASH, and each replica computes the others.
 */
enum {
	LOG_INDEX,
	LOG_TERM,
	LOG_KIND,
	LOG_CLIENT,
	LOG_SEQ,
	LOG_SEARCH_FROM,
	LOG_VERSION,
	LOG_OVERSIZED,
	LOG_HASH,
	LOG_SUMS,
	LOG_REJECTION,
};

enum entry_kind {
	ENTRY_CALL, /* a client's command */
	ENTRY_SUBMITTED, /* a command of rsm_submit() */
	ENTRY_ROSTER, /* a roster; also the first entry of each term */
	ENTRY_COMPACT, /* the index of the first entry to keep */
	ENTRY_VERSION, /* the new version of the store */
	ENTRY_QUOTA, /* the new quota */
};

/**
 * struct entry - a log entry; the fields from @client to @oversized are 0 unless it is a call
 * @term: the term in which it was numbered
 * @kind: enum entry_kind
 * @client: the client's random id
 * @seq: the number of its call
 * @search_from: for a retry, the lowest index that an earlier attempt may have; otherwise 0
 * @version: store_version_number() of the request
 * @oversized: the sequencer's database was too large for the quota; see space_is_oversized()
 * @data: the command
 */
struct entry {
	uint64_t term;
	uint64_t kind;
	uint64_t client;
	uint64_t seq;
	uint64_t search_from;
	uint64_t version;
	bool oversized;
	struct rbuf data;
};

/* The kinds of records in STORE_FEED. Those up to RECORD_PROPOSAL form the stream. */
enum record_kind {
	RECORD_CALL, /* the address of a client, flags, and its request */
	RECORD_PROPOSAL, /* an entry that a replica wants to have logged */
	RECORD_ENTRY, /* an entry of the sequencer's log, for a follower that lags */
	RECORD_START, /* the stream continues after the position of this record */
	RECORD_SNAPSHOT, /* the summary of a state that is to replace the follower's */
	RECORD_CHUNK, /* the next bytes of its rows; an empty chunk ends the snapshot */
};

/* The flags of a RECORD_CALL, which stand for the fields of struct request. */
enum { CALL_FROM_READER = 1, CALL_OVERSIZED = 2, CALL_LOOKUP = 4 };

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
 * @got_snapshot: a snapshot has been begun for it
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
	bool got_snapshot;
	uint64_t sent_bytes;
	uint64_t received_bytes;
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
 * @run: sends a proposal that was made outside a batch
 * @retries: a hash table of the clients that have repeated a write, or NULL
 * @nretries: their number
 * @fence_position: the value of @last when a full table of @retries was last emptied
 * @fence_index: the first index after that position, or 0; the client of a write must have
 *	seen it (R23)
 * @roster_requests: a ring of the last requests to add or remove a replica
 * @nroster_requests: how many have ever been put there
 * @messages: for each rank, the STORE_FEED under construction
 * @deferral: sends those that were deferred
 * @deferred_at: the value of @last when that timer was started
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
	struct kit_timer run;
	struct retry *retries;
	size_t nretries;
	uint64_t fence_position;
	uint64_t fence_index;
	struct roster_request roster_requests[ROSTER_REQUESTS_MAX];
	unsigned int nroster_requests;
	struct wbuf messages[PEERS_MAX];
	struct kit_timer deferral;
	uint64_t deferred_at;
	uint64_t appended_at;
	uint64_t burst_from;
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

/* The clients that a replica measures at a time, and the slow ones that it reports. */
#define PROBED_CLIENTS_MAX 64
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
 * struct probed_client - a client that is being measured; times are those of kit_now()
 * @addr: its address
 * @used: this entry is in use
 * @probing: it owes the echo of a probe
 * @probed_at: when the last probe was sent
 * @round_trip_ms: of the last probe that has returned
 * @slow_probes: so many in a row were slow
 * @slow_since: when the first of them was sent
 */
struct probed_client {
	struct kit_addr addr;
	bool used;
	bool probing;
	uint64_t probed_at;
	uint64_t round_trip_ms;
	unsigned int slow_probes;
	uint64_t slow_since;
};

/**
 * struct lag - the observations behind this replica's struct lag_report
 * @ticked_at: kit_now() at the last tick
 * @waited_ms: db_processor_wait_ms() at that tick
 * @starved_percent: as in the report
 * @late_ms: the longest delay of the probe timer in this tick, and in the one before
 * @clients: the clients that are being measured
 */
struct lag {
	uint64_t ticked_at;
	uint64_t waited_ms;
	unsigned int starved_percent;
	uint64_t late_ms[2];
	struct probed_client clients[PROBED_CLIENTS_MAX];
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
 * struct failover - this replica's part in replacing a slow sequencer
 * @timer: sends the next probes
 * @busy_probes: so many more rounds of probes follow each other closely
 * @began_at: when the open term began here
 * @follows_failover: the sequencer of the term before it has not failed, but was replaced
 * @backoff: multiplies the time for which the sequencer must be slow
 * @commit_ms: the shorter of the last two commits
 * @last_commit_ms: the last one
 * @committed_at: when it ended
 * @idle_at: when the socket was last found empty
 * @idle_work_ms: db_processor_time_ms() then
 */
struct failover {
	struct kit_timer timer;
	unsigned int busy_probes;
	uint64_t began_at;
	bool follows_failover;
	unsigned int backoff;
	uint64_t commit_ms;
	uint64_t last_commit_ms;
	uint64_t committed_at;
	uint64_t idle_at;
	uint64_t idle_work_ms;
};

/* A bid of the replica at @candidate to be the sequencer of @term; none if that is 0. */
struct ballot {
	uint64_t term;
	struct kit_addr candidate;
};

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

/**
 * struct request - a client's request, which is valid while the message is
 * @from: the client's address
 * @query: the id to reply with, or 0 if the sequencer has forwarded the request
 * @mode: the enum store_mode of a STORE_SINGLE, whose id is then @query; otherwise 0
 * @type: enum store_message
 * @version: the oldest that can express the request
 * @flags: STORE_FLAGS
 * @client: the client's random id
 * @seq: the number of its call
 * @since: no earlier attempt was logged at or before this index
 * @seen: the position in the store's history that the client has seen
 * @attempt: identifies the attempt, and grows with each of this client
 * @term: the term whose sequencer the client has addressed
 * @data: the command
 * @reader: as in struct kit_msg
 * @owner: likewise, but not set if the sequencer has forwarded the request
 * @oversized: as in struct entry; set only in the stream
 * @lookup: the sequencer has found this retry in its log, so it only reads its result
 */
struct request {
	struct kit_addr from;
	uint32_t query;
	unsigned int mode;
	unsigned int type;
	struct store_version version;
	unsigned int flags;
	uint64_t client;
	uint64_t seq;
	uint64_t since;
	struct store_position seen;
	uint64_t attempt;
	uint64_t term;
	struct rbuf data;
	bool reader;
	bool owner;
	bool oversized;
	bool lookup;
};

/**
 * struct poll_list - polls that wait for a result
 * @head: the polls, newest first
 * @next: the next to be tried in the current pass, or NULL between passes
 * @again: more has become durable during this pass, so another must follow
 */
struct poll_list {
	LIST_HEAD(, poll) head;
	struct poll *next;
	bool again;
};

/**
 * struct readers - the work for the clients that may only read
 * @queue: their requests that have yet to be served, oldest first
 * @bytes: the size of these
 * @polls: their polls
 * @poll_is_next: alternates between @queue and @polls
 * @turn: starts their next turn
 * @in_turn: a turn is running, and will be charged as a whole
 * @executing: the state machine is running for a reader
 * @paid_at_us: from then on their past work is within their share; see kit_now_us()
 * @contended_until: until then that share applies; see kit_now()
 */
struct readers {
	STAILQ_HEAD(, queued_request) queue;
	size_t bytes;
	struct poll_list polls;
	bool poll_is_next;
	struct kit_timer turn;
	bool in_turn;
	bool executing;
	uint64_t paid_at_us;
	uint64_t contended_until;
};

/* Return how much of a table of @size the sender may fill. No role crowds out a higher. */
static inline size_t share_of_role(size_t size, bool reader, bool owner)
{
	if (owner)
		return size;
	if (reader)
		return size / 8 * 6;
	return size / 8 * 7;
}

/* Why a request is not executed; @reason is 0 or an enum store_rejection. */
struct rejection {
	unsigned int reason;
	uint64_t number;
};

/**
 * struct space - what a replica remembers about the limits of its store
 * @reclaimed: the state machine was asked to make room since the last tick
 * @history_blocks: a call waits for the compaction of the history
 * @was_full: the last line in the log has said that the store is full
 * @refused: the growth of the last call that did not fit, if that was recently
 * @refused_at: the value of @ticks at that call
 * @quota_index: the last ENTRY_QUOTA is at or before this index
 * @ticks: counts the ticks of service
 * @past: the last index at each of the recent ones
 */
struct space {
	bool reclaimed;
	bool history_blocks;
	bool was_full;
	uint64_t refused;
	unsigned int refused_at;
	uint64_t quota_index;
	unsigned int ticks;
	uint64_t past[PAST_TICKS];
};

/**
 * struct volume - this replica's use of its file system; all sizes are in bytes
 * @measured: the last index when the following fields were set
 * @used: the pages of the database that are in use
 * @unused: its free pages
 * @state_bytes: @used, without the log
 * @capacity: the largest quota that fits the file system
 * @wal_limit: the size of the write-ahead log that causes a checkpoint
 * @ticked: the last index at the last tick
 * @vacuum_pays: enough pages were free at that tick
 * @vacuum: starts the next step of the vacuum
 * @must_truncate: the vacuum has ended, but the file has not shrunk yet
 */
struct volume {
	uint64_t measured;
	uint64_t used;
	uint64_t unused;
	uint64_t state_bytes;
	uint64_t capacity;
	uint64_t wal_limit;
	uint64_t ticked;
	bool vacuum_pays;
	struct kit_timer vacuum;
	bool must_truncate;
};

enum phase {
	CLOSED, /* has no open term, and takes part in the election */
	CATCHING_UP, /* gets what it lacks of the open term: entries, or a snapshot */
	SERVING, /* logs and applies the calls of the term of its disk */
	DAMAGED, /* has closed its database, and waits for its repair */
};

enum role {
	ROLE_NONE,
	ROLE_SERVING, /* see rsm_serving() */
	ROLE_SEQUENCER, /* also see rsm_sequencer() */
};

/* The statements that are kept prepared; log.c has their text. */
enum {
	SQL_BEGIN,
	SQL_COMMIT,
	SQL_APPEND,
	SQL_FIND,
	SQL_HASH,
	SQL_FEED,
	SQL_COUNT
};

/* A replica. Its fields are grouped by the file that maintains them. */
struct rsm {
	/* The settings. */
	struct gsock_loop *loop;
	const struct rsm_ops *ops;
	void *arg;
	struct store_group group;
	char store[GROUP_NAME_MAX + 1];
	char name[REPLICA_NAME_MAX + 1];
	char *dir;
	uint64_t retain;
	uint32_t flags;

	/* log.c */
	struct db db;
	sqlite3_stmt *sql[SQL_COUNT];
	struct disk disk; /* includes the open transaction */
	uint64_t saved_commit_index; /* disk.commit_index, as last written */
	uint64_t first; /* the index of the oldest entry */
	uint64_t log_bytes; /* in the commands and results of the log */
	uint64_t batch_bytes; /* likewise in the open transaction, with snapshots */
	bool batch; /* a transaction is open, and replies wait for it */
	struct wbuf result; /* of the last command or request */

	/* stamp.c */
	int stamp_fd;
	struct stamp stamp; /* as last read or written */
	uint64_t stamp_identity; /* of the file; differs from stamp.identity in a copy */
	bool stamp_failed; /* the last write has failed */

	/* sums.c */
	struct sums sums; /* includes the open transaction */
	struct wbuf encoded_sums; /* for the last entry */
	bool local_sums_changed; /* since log_save() */
	bool sums_failed; /* a change of a row could not be counted */

	/* scrub.c and damage.c */
	struct scrub scrub;
	struct damage damage;

	/* rsm.c */
	struct kit_sock *sock;
	enum phase phase;
	bool suspended;
	bool stopped; /* for good; gsock_loop_error() has had the cause */
	struct group_view_id view;
	struct peer peers[PEERS_MAX]; /* in rank order */
	unsigned int npeers;
	unsigned int rank;
	unsigned int conflicts; /* joins in a row that found the name in use */
	struct kit_timer rejoin;
	struct kit_timer tick;
	bool dirty; /* something besides calls has happened in this batch */
	enum role role; /* as last reported to ops->changed */
	char wait_reason[REASON_MAX]; /* likewise */

	/* term.c and election.c */
	struct kit_timer absence; /* ends the wait for absent replicas */
	bool absence_expired; /* that wait has ended */
	bool just_joined; /* neither a tick nor a term has followed the first view */
	uint64_t ended; /* this socket opens no term up to this one */
	struct election election;
	bool was_current; /* it has had all calls, and a majority has been present since */

	/* sequencer.c, feed.c, follow.c, failover.c and locate.c */
	struct stream stream; /* valid while rsm_term_is_open() */
	struct sequencer sequencer;
	struct failover failover;
	struct lag lag;
	struct wbuf waiters; /* the clients that wait for the next sequencer */

	/* ack.c */
	struct kit_timer ack_delay; /* pending while the next ACK is held back */
	uint64_t acked; /* the index in the last ACK to all that serve */
	uint64_t reported; /* the last index passed to ops->durable */
	bool must_ack; /* send an ACK at the end of this batch */
	bool must_announce; /* also to the members that are not known to serve */
	unsigned int poll_ticks; /* not 0 after a poll at this replica */
	bool compacting; /* an ENTRY_COMPACT was proposed since the last tick */
	bool replacing; /* likewise, a step of the replacement of a disk */

	/* calls.c */
	struct wbuf replies; /* wait for the commit of the batch */
	struct poll_list polls; /* of the clients that are not readers */
	size_t poll_bytes; /* the cost of all polls */

	/* readers.c */
	struct readers readers;

	/* version.c, space.c and volume.c */
	unsigned int ntables; /* of ops->tables, so many exist in this version */
	bool upgrading; /* an ENTRY_VERSION was proposed since the last tick */
	const struct entry *call; /* the ENTRY_CALL that is being applied */
	struct rejection rejection; /* of the request that is being executed */
	struct space space;
	struct volume volume;

	/* snapshot.c and install.c */
	LIST_HEAD(, snapshot) snapshots;
	struct install *install; /* the snapshot being received, or NULL */
	uint64_t received; /* bytes in the last one that was installed */
};

#define for_each_peer(p, r) \
	for (p = (r)->peers; p < (r)->peers + (r)->npeers; p++)

static inline int rsm_nomem(struct rsm *r)
{
	return kit_fail(r->loop, -ENOMEM, "out of memory");
}

/* Return this replica's own entry in the view. */
static inline const struct peer *rsm_self(const struct rsm *r)
{
	return &r->peers[r->rank];
}

/* Return whether the replica knows of a sequencer, and takes its messages. */
static inline bool rsm_term_is_open(const struct rsm *r)
{
	return r->phase == CATCHING_UP || r->phase == SERVING;
}

/* Return whether the last roster entry is on the disks of a majority. */
static inline bool disk_roster_is_durable(const struct disk *disk)
{
	return disk->commit_index >= disk->roster_index;
}

/* ---- rsm.c ---- */

/* Rejoin, become damaged or stop, if @err says so. */
void rsm_check(struct rsm *r, int err);
/* Unless @err is set, commit, reply and acknowledge. This ends every event. */
void rsm_settle(struct rsm *r, int err);
/* Return the member of the view at @addr, or NULL. */
struct peer *rsm_find_peer(const struct rsm *r, struct kit_addr addr);
/* Begin a message of @type for the other replicas. */
void rsm_message(const struct rsm *r, struct wbuf *b, enum store_message type);
/* Send @msg to @p, in order with all else that is sent to it. */
int rsm_unicast(struct rsm *r, const struct peer *p, const struct wbuf *msg);
/* Ask the sequencer to have an entry logged. It may never be. */
int rsm_propose(struct rsm *r, enum entry_kind kind, const void *data,
		size_t len);
int rsm_propose_roster(struct rsm *r, const struct roster *roster);
/* Propose an entry that has no effect but to take an index. */
int rsm_propose_no_op(struct rsm *r);

/* ---- roster.c; these functions describe no errors ---- */

bool roster_valid_name(const char *name, size_t len);
/*
 * Make a roster whose positions are all vacant. Return false unless @text has up to
 * GSOCK_REPLICAS_MAX valid, different names.
 */
bool roster_parse(struct roster *roster, const char *text);
void roster_put(struct wbuf *b, const struct roster *roster);
void roster_get(struct rbuf *b, struct roster *roster);
bool roster_equal(const struct roster *a, const struct roster *b);
/* Return the position of @name, or -1. The name alone gives no vote. */
int roster_find(const struct roster *roster, const char *name);
/* Return whether the replica @name has a vote if it runs with the disk @disk_id. */
bool roster_lists(const struct roster *roster, const char *name,
		  uint64_t disk_id);
/* Return the number of listed disks, and the number that is a majority of them. */
int roster_voters(const struct roster *roster);
int roster_quorum(const struct roster *roster);
/* Return the oldest member of the view that has @name, or NULL. */
const struct peer *roster_peer(const struct rsm *r, const char *name);
/* Return the member that is known to have the disk at @position, or NULL. */
const struct peer *roster_voter(const struct rsm *r,
				const struct roster *roster, int position);
/*
 * Return whether a majority of the listed disks may be in the view. A member counts
 * until it has named another disk, so this must not decide a vote.
 */
bool roster_quorum_present(const struct rsm *r, const struct roster *roster);
/* Return whether a majority of the listed disks is serving. */
bool roster_quorum_live(const struct rsm *r, const struct roster *roster);
/* Likewise, and it has acknowledged the entry at @index. */
bool roster_quorum_acked(const struct rsm *r, const struct roster *roster,
			 uint64_t index);
/* Return whether the current roster may change: it is durable, and a majority serves. */
bool roster_settled(const struct rsm *r);
/*
 * If a replica of the current roster serves with a disk that is not listed, set @next
 * to the roster after the next step of its replacement, and return true.
 */
bool roster_next_replacement(const struct rsm *r, struct roster *next);

/* Return whether this replica's own disk is a voter. */
static inline bool rsm_votes(const struct rsm *r)
{
	return roster_lists(&r->disk.roster, r->name, r->disk.disk_id);
}

/* Return whether @p, which may be NULL, serves this state, and sends heartbeats. */
static inline bool peer_live(const struct peer *p)
{
	return p && p->serving && !p->differs && p->silent_ticks < SILENT_TICKS;
}

/* ---- log.c ---- */

void disk_put(struct wbuf *b, const struct disk *disk);
void disk_get(struct rbuf *b, struct disk *disk);
/* Return whether the log of @a is more recent than that of @b. */
bool disk_newer(const struct disk *a, const struct disk *b);
/* Describe @err, the result of a callback of the state machine, if it is negative. */
int log_callback(struct rsm *r, int err);
/* Open or create the database, check it, and load it. Call log_close() in any case. */
int log_open(struct rsm *r);
/* Close the database, if it is open. If it is @damaged, its files stay as they are. */
void log_close(struct rsm *r, bool damaged);
/* Return the SQL that creates all tables, for sqlite3_free(), or NULL without memory. */
char *log_schema(const struct rsm_ops *ops);
/* Read @r->disk, and have the state machine load its tables, in a transaction. */
int log_load(struct rsm *r);
/* Undo the open transaction, if there is one, on the disk and in memory. */
int log_roll_back(struct rsm *r);
/* Replace all tables by the empty ones of the oldest version, in the open transaction. */
int log_recreate_tables(struct rsm *r);
/* Stop at an entry of @kind that this build cannot apply. This always returns an error. */
int log_fail_unknown(struct rsm *r, uint64_t kind);
/* Begin and commit the batch. */
int log_begin(struct rsm *r);
int log_commit(struct rsm *r);
/* Write @r->disk, in the open transaction. */
int log_save(struct rsm *r);
/* Log and apply @entry in the open transaction; set @r->result and @r->rejection. */
int log_append(struct rsm *r, const struct entry *entry);
/* Get the @index, @from or later, at which call @seq of @client was executed, or 0. */
int log_find_call(struct rsm *r, uint64_t from, uint64_t client, uint64_t seq,
		  uint64_t *index);
/* Delete the entries before the index @first, in the open transaction. */
int log_delete_before(struct rsm *r, uint64_t first);
/* Get the hash of the entry at @index, or 0 if the log has none. */
int log_hash(struct rsm *r, uint64_t index, uint64_t *hash);
/* Fail with -EUCLEAN unless @row of @db, all columns of an entry, matches its hash. */
int log_verify_entry(struct db *db, sqlite3_stmt *row);
/* Get the term of the entry at @index, or 0 if the log has none. */
int log_term(struct rsm *r, uint64_t index, uint64_t *term);
/* Likewise for an @index up to the last, even if that entry has been compacted. */
int log_past_term(struct rsm *r, uint64_t index, uint64_t *term);
/* Mark the disk as superseded by a forced store. This always returns an error. */
int log_fence(struct rsm *r);

/* ---- stamp.c ---- */

/* Open or create the file, and read @r->stamp. */
int stamp_open(struct rsm *r);
/* Read the stamp in @dir, or get zeros, without a change. Return 0 or -ENOMEM. */
int stamp_peek(const char *dir, struct stamp *stamp);
/* Write @r->stamp durably. Return 0, -ENOSPC or -EIO. */
int stamp_write(struct rsm *r);
/* After a commit, and before any message reveals it, make the stamp follow @r->disk. */
int stamp_update(struct rsm *r);
void stamp_close(struct rsm *r);

/* ---- sums.c ---- */

enum sums_part {
	SUMS_REPLICATED = 1,
	SUMS_LOCAL = 2, /* see rsm_ops.local_tables */
	SUMS_ALL = SUMS_REPLICATED | SUMS_LOCAL,
};

/*
 * Have @r->sums follow the changes of rows, or stop that. A DELETE of all rows is not
 * reported if it was prepared while this was off.
 */
void sums_track(struct rsm *r, bool on);
/* Like rsm_write_row(), where @table is a number for rsm_table(). */
int sums_write_row(struct rsm *r, unsigned int table, sqlite3_stmt *stmt,
		   const struct db_value *old, const struct db_value *row,
		   int columns);
/* Fail if @r->sums has missed a change. */
int sums_check_tracking(struct rsm *r);
/* Append the table's number (1 byte) and its sum (8), for each sum that is not 0. */
void sums_put(struct wbuf *b, const struct rsm *r, enum sums_part part);
/* Set the sums that all of @b names. Return false if @b is malformed. */
bool sums_get(struct rbuf b, struct sums *sums);
/* Compute the sum of @table from its rows, in any database. */
int sums_scan(struct db *db, const char *table, uint64_t *sum);
/* Compute @r->sums from the rows. */
int sums_recount(struct rsm *r);
/* Fail with -EUCLEAN unless the rows add up to @r->sums. */
int sums_verify(struct rsm *r);
/* Fail with -EUCLEAN, because the rows of @table do not add up. */
int sums_mismatch(struct rsm *r, unsigned int table);

/* ---- scrub.c ---- */

/* Begin the first pass after a pause, or @at_once. */
void scrub_start(struct rsm *r, bool at_once);
void scrub_stop(struct rsm *r);
/* Say whether a repair waits for a pass. If that is news, begin a fast one. */
void scrub_demand(struct rsm *r, bool demanded);
/* Begin the current table again, because its rows have changed unseen. */
void scrub_restart_table(struct rsm *r);
/* Return whether the row of @table with @key counts for sums.scrubbed. */
bool scrub_has_passed(const struct rsm *r, unsigned int table,
		      struct db_value key);

/* ---- damage.c ---- */

void damage_record_put(struct wbuf *b, const struct rsm *r);
struct damage_record damage_record_get(struct rbuf *b);
/* Fail, because the entry at @index is durable with another hash than this replica's. */
int damage_outvoted(struct rsm *r, uint64_t index);
/* Return whether @err, which has just been described, makes the replica damaged. */
bool damage_explains(const struct rsm *r, int err);
/* Record such an @err, and close the database. The replica must have no socket. */
void damage_enter(struct rsm *r, int err);
/* Send STORE_DAMAGED to each member. */
int damage_report(struct rsm *r);
int damage_tick(struct rsm *r);
/* Delete the damaged files that were moved aside, since the store needs their space. */
void damage_free_space(struct rsm *r);
/* Note that another replica serves, while this one is damaged. */
void damage_hear_ack(struct rsm *r);
/* Write what is wrong with this replica, and what it waits for. */
void damage_explain(const struct rsm *r, char reason[REASON_MAX]);
/* Write what the operator can do if no replica that runs has an intact disk. */
void damage_explain_salvage(const struct rsm *r, char *text, size_t size);
/* Return whether a member of the view has reported damage, other than a full disk. */
bool damage_is_reported(const struct rsm *r);
/* React to a new view, from which a damaged member may have left. */
void damage_view(struct rsm *r);
int damage_take_report(struct rsm *r, struct peer *p, struct rbuf msg);
int damage_take_release(struct rsm *r, struct rbuf msg);
/* As the sequencer, take the next step in the removal of a damaged disk. */
int damage_supervise(struct rsm *r);
/* Return whether a voter has another state, and no majority is known to have this one. */
bool damage_disputed(const struct rsm *r);

/* ---- term.c ---- */

/* Close the term if it is open, and say hello. */
int term_close(struct rsm *r);
/* Close an open term if the view lacks a majority of the listed disks. */
int term_check_quorum(struct rsm *r);
/* React to a new view. */
int term_take_view(struct rsm *r);
/* Return whether the replica has no view, or awaits the replies to its first hello. */
bool term_is_joining(const struct rsm *r);
/* Send this replica's VOTE to the member @to, or if that is NULL, to all. */
int term_send_vote(struct rsm *r, const struct peer *to);
/* Name the open term and its sequencer to @p. */
int term_send_open(struct rsm *r, const struct peer *p);
/* Return whether the sender of the VOTE @msg, of any version, has missed the open term. */
bool term_vote_is_outdated(const struct rsm *r, struct rbuf msg);
/* Handle STORE_VOTE, STORE_BEGIN and STORE_TERM. @msg follows the head. */
int term_take_vote(struct rsm *r, struct peer *p, struct rbuf msg);
int term_take_begin(struct rsm *r, const struct peer *p, struct rbuf msg);
int term_take_open(struct rsm *r, struct rbuf msg);
/* At the end of a batch, act on the VOTEs that it has brought. */
int term_step(struct rsm *r);
/* Announce and begin the term of this replica's ballot, which has won. */
int term_begin(struct rsm *r);
/* Have @r->absence_expired set after @ms, unless such a wait has begun already. */
void term_wait_for_absent(struct rsm *r, uint64_t ms);
void term_absence_timer(struct kit_timer *timer);
int term_tick(struct rsm *r);
/*
 * Offer this empty disk, until the next view, to found a store. The replicas that
 * @founders names must have said hello; their disks become the voters.
 */
int term_found_store(struct rsm *r, const struct roster *founders);
/* Begin a new store from this disk, whose numbers continue from @number. */
int term_force_store(struct rsm *r, uint64_t number);

/* ---- election.c ---- */

/* Return whether the disks that have said hello suffice for a term. */
bool election_possible(const struct rsm *r);
/* As a closed replica, stand, vote or begin a term, if the VOTEs call for that. */
int election_step(struct rsm *r);
/* Forget the hellos and this replica's ballot. */
void election_reset(struct rsm *r);

/* ---- sequencer.c ---- */

/* Return the sequencer of the open term, which may be this replica, or NULL. */
const struct peer *rsm_sequencer_peer(const struct rsm *r);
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

/* ---- feed.c ---- */

/* @record has just been queued. */
void feed_append(struct rsm *r, struct stream_record *record);
/* @record is about to be freed. The followers that lack it go on from the log. */
void feed_retire(struct rsm *r, const struct stream_record *record);
/* Send to each follower what its window admits. */
int feed_send(struct rsm *r);
/* The sequencer has executed records. Defer the followers that were not needed for that. */
void feed_defer_surplus(struct rsm *r);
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

/* ---- follow.c ---- */

/* Ask the sequencer of the open term for what follows this log. */
int follow_start(struct rsm *r);
/* Handle a STORE_FEED of @len bytes in all. @msg is what follows its head. */
int follow_take_feed(struct rsm *r, const struct peer *p, struct rbuf msg,
		     size_t len);
/* Execute a record of the stream. Only the sequencer has a @query to reply to. */
int follow_execute(struct rsm *r, enum record_kind kind, struct rbuf body,
		   uint32_t query);

/* ---- lag.c ---- */

/* Measure the delays of this process, and forget the clients that need no watching. */
void lag_tick(struct rsm *r);
/* Note how late @timer runs. Call this first in its function. */
void lag_note_timer(struct rsm *r, const struct kit_timer *timer);
/* Measure the client at @addr, at most once in a tick. It must be reading its socket. */
void lag_probe_client(struct rsm *r, struct kit_addr addr);
/* Handle STORE_CLIENT_ECHO. */
void lag_take_echo(struct rsm *r, struct kit_addr from);
/* Append this replica's report to a STORE_PROBE or STORE_ECHO for @to. */
void lag_put_report(struct wbuf *b, const struct rsm *r, const struct peer *to);
/* Parse what lag_put_report() has written. An invalid report sets @b->failed. */
struct lag_report lag_get_report(struct rbuf *b);
/*
 * Append to the status in @r->result: "cause:text slow_ms:8 response_ms:8 commit_ms:8
 * starved_percent:1" for @p, which may be NULL. The cause is empty unless @p is slow.
 */
void lag_put_replica(struct rsm *r, const struct peer *p);
/* Likewise "node:text pid:4 response_ms:8 slow_ms:8" for each slow client, and then "". */
void lag_put_clients(struct rsm *r);

/* ---- failover.c ---- */

/* Return how long @p needs to receive, commit and confirm a call. Silence counts. */
uint64_t peer_response_ms(const struct rsm *r, const struct peer *p);
/* Return a bit for the rank of each member that is slow, or that flaps. */
unsigned int failover_slow_ranks(const struct rsm *r);
/* A commit of log entries has taken @ms. */
void failover_note_commit(struct rsm *r, uint64_t ms);
/* The socket is empty, so the next message waits only behind the work from now on. */
void failover_note_idle(struct rsm *r);
/* Age what is remembered of the response times. */
void failover_tick(struct rsm *r);
/* A client depends on the sequencer now, so watch that closely. The term must be open. */
void failover_note_activity(struct rsm *r);
/* Handle STORE_PROBE or STORE_ECHO. */
int failover_take_timing(struct rsm *r, struct peer *p, unsigned int type,
			 struct rbuf msg);
/* The term has just been opened. */
void failover_begin_term(struct rsm *r);
/* The term is about to be closed. */
void failover_end_term(struct rsm *r);

/* ---- locate.c ---- */

/* Handle @msg, a STORE_LOCATE. @b is what follows its first byte. */
void locate_take_request(struct rsm *r, const struct kit_msg *msg,
			 struct rbuf b);
/* A term has begun: tell the clients that have asked recently. */
void locate_announce(struct rsm *r);
/* Forget the clients that have asked before the previous tick. */
void locate_tick(struct rsm *r);

/* ---- origin.c ---- */

/* Return the index that @entry gets. It jumps if the entry renumbers the store. */
uint64_t origin_next_index(const struct rsm *r, const struct entry *entry);
/* A roster entry with the origin @next is being applied. */
int origin_apply(struct rsm *r, const struct store_origin *next);
/* Return whether a hold keeps @client from a request of @type. */
bool origin_holds_back(const struct rsm *r, const struct request *rq,
		       unsigned int type, uint64_t client);
/* If @reason is empty and the store is on hold, say so. */
void origin_explain_hold(const struct rsm *r, char reason[REASON_MAX]);
/* Find out whether this log includes what a client has @seen. */
int origin_includes(struct rsm *r, const struct store_position *seen,
		    bool *includes);
/* If the store is known to have reached @number, refuse @rq and return true. */
bool origin_refuses_number(struct rsm *r, const struct request *rq,
			   uint64_t number);
/* Execute STORE_GET_ORIGIN or STORE_SET_ORIGIN, while the roster is settled. */
void origin_get(struct rsm *r, const struct request *rq);
int origin_set(struct rsm *r, const struct request *rq, struct rbuf args);

/* ---- ack.c ---- */

/* Begin to serve in the term of the disk. */
void ack_serve(struct rsm *r);
int ack_receive(struct rsm *r, struct peer *p, struct rbuf msg);
/* Another replica knows that a majority has the state with @hash at @index. */
int ack_learn_commit_index(struct rsm *r, uint64_t index, uint64_t hash);
/* After a commit, send the ACKs that are due. */
int ack_committed(struct rsm *r);
/* After ack_committed(), advance the commit index, replace disks and compact. */
int ack_settle(struct rsm *r);
/* Ask for a heartbeat, evict silent replicas, and save the commit index. */
int ack_tick(struct rsm *r);
void ack_timer(struct kit_timer *timer);

/* ---- calls.c ---- */

/* Execute, decline or sequence a client's query, STORE_SINGLE or STORE_LOCATE. */
int calls_receive(struct rsm *r, const struct kit_msg *msg);
/* Return whether such a message has a request with STORE_AS_READER. */
bool calls_is_as_reader(const struct kit_msg *msg);
/* Execute the @body of a RECORD_CALL, at its place in the stream. */
int calls_execute(struct rsm *r, uint32_t query, struct rbuf body);
/*
 * Decline @rq if the store is on hold, or lacks what the client has seen. Return 1 after
 * that, 0 if @rq may go on, or an error.
 */
int calls_check_origin(struct rsm *r, const struct request *rq);
/* Reply that @rq was not executed, and what the replica waits for. */
void calls_decline(struct rsm *r, const struct request *rq);
/* Queue a reply with @r->result, or with a text. */
void calls_reply(struct rsm *r, const struct request *rq,
		 enum store_status status, uint64_t index);
void calls_explain(struct rsm *r, const struct request *rq,
		   enum store_status status, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/* Commit the batch. Its replies stay queued. */
int calls_commit(struct rsm *r);
/* Commit the batch, and then send the queued replies. */
int calls_flush(struct rsm *r);
/* Likewise, if the batch has become large. */
int calls_flush_if_full(struct rsm *r);
/* Try the held polls again; those of readers in their next turns. */
int calls_poll(struct rsm *r);
/* Try the next poll of the current pass over @list, if there is one. */
int calls_try_next_poll(struct rsm *r, struct poll_list *list);
/* Age the held polls by a tick, or with @all, end them. */
void calls_expire(struct rsm *r, bool all);

/* ---- readers.c ---- */

void readers_init(struct rsm *r);
/* Drop the queued requests, whose socket is closed. */
void readers_stop(struct rsm *r);
/* Pass @msg to calls_receive() in a later turn, or drop it if the queue is full. */
void readers_enqueue(struct rsm *r, const struct kit_msg *msg);
/* Arrange for the next turn, if a request or a poll is due. */
void readers_schedule(struct rsm *r);
/* A client that is no reader has made a request, so limit the readers for a while. */
void readers_note_contention(struct rsm *r);
/* Count the time since @began_us, on the clock of kit_now_us(), against their share. */
void readers_charge_time(struct rsm *r, uint64_t began_us);
/* Likewise the time for which @bytes take up the link. */
void readers_charge_bytes(struct rsm *r, size_t bytes);

/* ---- version.c ---- */

/* Return the oldest and the newest version that this build supports. */
struct store_version version_oldest(const struct rsm *r);
struct store_version version_newest(const struct rsm *r);
/* Return the newest version to which this replica lets the store rise. */
struct store_version version_offered(const struct rsm *r);
/* Fail with -EPROTONOSUPPORT unless this build supports the @version that @what has. */
int version_check(struct rsm *r, const char *what,
		  struct store_version version);
/* Likewise for the database, after db_examine(). A failure leaves it unchanged. */
int version_check_database(struct rsm *r);
/*
 * Another member has a disk of @store with @version. Fail if this replica cannot be a part
 * of that store. Otherwise set *@readable if it can decode that member's message.
 */
int version_check_peer(struct rsm *r, uint64_t store,
		       struct store_version version, bool *readable);
/* Return whether the store serves a request of @version. If not, set @r->rejection. */
bool version_admits(struct rsm *r, unsigned int type,
		    struct store_version version);
/* Set @r->ntables. */
int version_count_tables(struct rsm *r);
/* Give the tables, which must be empty, the version @target. */
int version_convert(struct rsm *r, struct store_version target);
/* Apply an ENTRY_VERSION. */
int version_apply(struct rsm *r, struct rbuf data);
/* Return the highest version that all members of the view have announced. */
struct store_version version_common(const struct rsm *r);
/* In the open transaction, give a new store its first @version. */
int version_found(struct rsm *r, struct store_version version);
/* Propose a higher version, if the time has come. */
int version_propose(struct rsm *r);

/* ---- space.c ---- */

struct rsm_usage space_usage(const struct rsm *r);
/* Return the size of the log in bytes. */
uint64_t space_log_size(const struct rsm *r);
/* Return whether writes that grow the store fail. */
bool space_is_full(const struct rsm *r);
/* Return whether this database takes so much more than the quota that it must not grow. */
bool space_is_oversized(const struct rsm *r);
/* As the sequencer, decline the write @rq and return true, if the log has no room for it. */
bool space_declines_write(struct rsm *r, const struct request *rq);
/* Return whether the log has room for the result of a call. If not, set @r->rejection. */
bool space_admits_result(struct rsm *r);
int space_apply_quota(struct rsm *r, struct rbuf data);
/* Return the largest quota that fits the file systems of all voters that have reported. */
uint64_t space_capacity(const struct rsm *r);
/* Return the quota for a new store, or 0 if no founder knows the size of its file system. */
uint64_t space_default_quota(const struct rsm *r);
/* After the first entry of a new store, log its @quota in the open transaction. */
int space_log_quota(struct rsm *r, uint64_t quota);
/* After ACKs, have the history compacted if it is in the way. */
void space_settle(struct rsm *r);
/*
 * Get the index, up to @limit, at which the log should begin because of its size. It
 * exceeds @needed only if the log is near its limit.
 */
int space_log_start(struct rsm *r, uint64_t limit, uint64_t needed,
		    uint64_t *first);
/* Write why the store is full and the remedy, or "", to @text. */
void space_explain(const struct rsm *r, char text[REASON_MAX]);
void space_tick(struct rsm *r);

/* ---- volume.c ---- */

/* Refill the reserve file, and update @r->volume. */
int volume_measure(struct rsm *r);
/* Return whether each member has room for a second copy of this database. */
bool volume_copy_fits_everywhere(const struct rsm *r);
/*
 * Call this before @entry is logged. The write-ahead log cannot be emptied while this replica
 * sends its state. If @entry might not fit for that reason, end the transfers, and commit.
 */
int volume_make_room(struct rsm *r, const struct entry *entry);
/* Measure, and start the vacuum if that pays. */
int volume_tick(struct rsm *r);
void volume_timer(struct kit_timer *timer);
/* Give the blocks of the reserve file back to the file system. */
void volume_release_reserve(struct rsm *r);
/* Return whether the file system has room for the reserve file, and for as much again. */
bool volume_has_room(struct rsm *r);

/* ---- snapshot.c and install.c ---- */

/* The types of the values in a row are those of SQLite. A frame has at most this size. */
#define FRAME_MAX (8 << 20)

/* The numbers of the tables in a snapshot. Those of the state machine come last. */
enum { TABLE_LOG, TABLE_TERMS, TABLE_STATE_MACHINE };

/* Return the name of the table with the number @n in a snapshot, or NULL. */
static inline const char *rsm_table(const struct rsm *r, unsigned int n)
{
	if (n == TABLE_LOG)
		return "log";
	if (n == TABLE_TERMS)
		return "terms";
	if (n - TABLE_STATE_MACHINE >= r->ntables)
		return NULL;
	return r->ops->tables[n - TABLE_STATE_MACHINE];
}

/* Commit, take a snapshot for the follower @p, and append its @summary. */
int snapshot_start(struct rsm *r, const struct peer *p, struct wbuf *summary);
/* Return the snapshot that is being sent to @p, or NULL. */
struct snapshot *snapshot_find(const struct rsm *r, const struct peer *p);
/* Get the next @chunk, which is valid until the next call. An empty one frees @snap. */
int snapshot_next_chunk(struct snapshot *snap, struct rbuf *chunk);
/* Drop the snapshots whose followers have left, or no longer wait for them. */
void snapshot_prune(struct rsm *r);
/* Drop all snapshots. If the term goes on, their followers get new ones. */
void snapshot_stop(struct rsm *r);
/* Return whether this replica holds a snapshot open for a follower. */
bool snapshot_in_progress(const struct rsm *r);
/* Handle RECORD_SNAPSHOT, which opens a transaction, and RECORD_CHUNK, which may commit it. */
int install_start(struct rsm *r, struct rbuf summary);
int install_take_chunk(struct rsm *r, struct rbuf chunk);
/* End the transfer, if there is one, and with @undo, restore the former state. */
int install_stop(struct rsm *r, bool undo);

/* ---- admin.c ---- */

/* Write what the replica waits for, or "", to @reason. */
void admin_wait_reason(const struct rsm *r, char reason[REASON_MAX]);
int admin_request(struct rsm *r, const struct request *rq);

#endif /* STORE_REPLICA_H */
