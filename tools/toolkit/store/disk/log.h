/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The replica's database: its summary and its log. */
#ifndef STORE_DISK_LOG_H
#define STORE_DISK_LOG_H

#include "client/protocol.h"
#include "db/db.h"
#include "disk/roster.h"
#include "port/wire.h"

struct storage;

#define DB_FILE "replica.db"

/* What a log entry takes besides its command and its result, roughly. */
#define ENTRY_OVERHEAD 128

/* A term is a counter, shifted by this many bits, plus a random number. */
#define TERM_COUNTER_SHIFT 32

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

/* Return whether the last roster entry is on the disks of a majority. */
static inline bool disk_roster_is_durable(const struct disk *disk)
{
	return disk->commit_index >= disk->roster_index;
}

/* Encode and decode the summary of a disk, as messages carry it. */
void disk_put(struct wbuf *b, const struct disk *disk);
void disk_get(struct rbuf *b, struct disk *disk);

/* Return whether the log of @a is more recent than that of @b. */
bool disk_newer(const struct disk *a, const struct disk *b);

/*
 * Opening takes four steps: log_examine(), log_activate(), log_load() in a transaction, and
 * log_adopt(). Call log_close() in any case.
 */

/* Open the stamp and the database, which may be *@empty, and verify them without a change. */
int log_examine(struct storage *st, bool *empty);

/* Make the database writable. If it is @empty, create its tables. */
int log_activate(struct storage *st, bool empty);

/* Read @st->disk and the sums, in a transaction. */
int log_load(struct storage *st);

/* Give a copy or an unused disk a new id, commit, and write the stamp. */
int log_adopt(struct storage *st);

/* Close the database, if it is open. If it is @damaged, its files stay as they are. */
void log_close(struct storage *st, bool damaged);

/* Return the SQL for the log's tables and @machine_sql, for sqlite3_free(), or NULL. */
char *log_schema(const char *machine_sql);

/* Undo the open transaction, if there is one. log_load() must follow. */
int log_roll_back(struct storage *st);

/* Set @st->ntables. */
int log_count_tables(struct storage *st);

/* Replace all tables by the empty ones of the oldest version, in the open transaction. */
int log_recreate_tables(struct storage *st);

/* Fail with -EUCLEAN, because the log has what no replica writes. */
int log_fail_corrupt(struct storage *st);

/* Stop at an entry of @kind that this build cannot apply. This always returns an error. */
int log_fail_unknown(struct storage *st, uint64_t kind);

/* Begin and commit the batch. */
int log_begin(struct storage *st);
int log_commit(struct storage *st);

/* Write @st->disk, in the open transaction. */
int log_save(struct storage *st);

/* Make @index and @term the end of the log, for the entry that is about to be applied. */
int log_advance(struct storage *st, uint64_t index, uint64_t term);

/* Store @entry there, with the reason for its @rejection or 0, and with its @result. */
int log_append(struct storage *st, const struct entry *entry,
	       unsigned int rejection, struct rbuf result);

/* Return the size of the log in bytes. */
uint64_t log_size(const struct storage *st);

/* Get the @index, @from or later, at which call @seq of @client was executed, or 0. */
int log_find_call(struct storage *st, uint64_t from, uint64_t client,
		  uint64_t seq, uint64_t *index);

/* Delete the entries before the index @first, in the open transaction. */
int log_delete_before(struct storage *st, uint64_t first);

/* Get the hash of the entry at @index, or 0 if the log has none. */
int log_hash(struct storage *st, uint64_t index, uint64_t *hash);

/* Fail with -EUCLEAN unless @row of @db, all columns of an entry, matches its hash. */
int log_verify_entry(struct db *db, sqlite3_stmt *row);

/* Get the term of the entry at @index, or 0 if the log has none. */
int log_term(struct storage *st, uint64_t index, uint64_t *term);

/* Likewise for an @index up to the last, even if that entry has been compacted. */
int log_past_term(struct storage *st, uint64_t index, uint64_t *term);

/* Mark the disk as superseded by a forced store. This always returns an error. */
int log_fence(struct storage *st);

#endif /* STORE_DISK_LOG_H */
