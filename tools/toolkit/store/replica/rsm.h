/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * A replicated state machine whose state is a set of tables in the replica's database.
 * The key-value store is one, and gsock_replica is an adapter on top.
 */
#ifndef STORE_RSM_H
#define STORE_RSM_H

#include <sqlite3.h>
#include <gsock/replica.h>
#include "port/port.h"
#include "port/wire.h"

struct db_value;
struct rsm;

#define RSM_MEMO_WORDS 4

/**
 * struct rsm_usage - the size of a state in bytes, roughly as it is on the disk
 * @live: what only a client can delete. It must be the same on all replicas.
 * @history: what @reclaim of struct rsm_ops frees. Likewise.
 */
struct rsm_usage {
	uint64_t live;
	uint64_t history;
};

/**
 * struct rsm_ops - a state machine; @unload, @poll, the next four and those from
 *	@migrate on are optional
 * @type: up to 8 characters, such as "kv"; recorded in the database and the group
 * @schema: SQL that creates the tables. The names "replica", "log" and "terms" are taken.
 * @tables: the tables, null-terminated. A snapshot transfer copies the declared columns of
 *	each row, so tables must not rely on triggers or on an implicit rowid. The first
 *	column of each is its primary key: an integer, a text or a blob.
 * @local_tables: the tables may differ between replicas, and may change at any time.
 *	Otherwise they change only in @apply and @compact, or before the first entry.
 *	With local tables, all rows are verified before @load, except after @migrate.
 * @load: the tables were opened, replaced or rolled back: reload all caches. It runs
 *	in a transaction, first within rsm_new() unless the disk is damaged.
 * @unload: the database is being closed: finalize all statements, and use no table
 *	until the next @load, which has another @db. It also runs without a prior @load.
 * @apply: executes a log entry in the replica's transaction, deterministically.
 *	@submitted tells an entry of rsm_submit() from a client's. Indexes have gaps.
 * @query: executes a read
 * @poll: executes a long poll. It returns 1 with a result, or 0 to be called again
 *	each second, and when rsm_commit_index() has grown, which polls speed up. @memo is
 *	initially zero, and is kept between calls. A poll is dropped after a few seconds.
 * @durable: the entries up to @index are on the disks of a majority. Without polls,
 *	this lags by up to 50 ms.
 * @compact: the entries before @index are being deleted, and so may be the history
 *	that belongs to them. All replicas do this at the same point of the log.
 * @renumber: the store was @created, or else recovered. In the latter case, all numbers
 *	that the state machine hands out from now on must be above @number, which is
 *	normally the time of day in microseconds. All replicas do this at the same point
 *	of the log.
 * @highest: returns the highest number that the state machine has handed out
 * @changed: rsm_serving(), rsm_sequencer() or rsm_errmsg() has changed. If @error is not 0,
 *	the replica has stopped for good, and gsock_loop_error() has the cause.
 * @version: the newest version that this build supports
 * @min_version: the oldest, from 1 on, which is that of @schema. All callbacks must behave
 *	exactly as a build whose newest version is rsm_version() would.
 * @migrate: converts the tables, which may be empty, from @version - 1 to @version.
 *	@unload precedes it, and @load follows. A table that it creates goes to the end of @tables.
 * @oldest_request: returns the oldest version of a request that a store of @version serves
 * @usage: measures the state, in constant time
 * @reclaim: the store is short of space: use rsm_submit() to reduce the history to @keep
 *	bytes. With 0, writes wait or fail meanwhile. Only the sequencer gets this
 *	call, at least once a second while the shortage lasts.
 *
 * A result is initially empty, and may have GSOCK_CALL_MAX bytes. An invalid request
 * gets a result. -EUCLEAN says that the tables are damaged, and has the replica repaired.
 * Any other negative errno stops it; if a call of SQLite has failed, return -EIO, and the
 * replica takes SQLite's error. Reset all statements before returning, and finalize them
 * before or after rsm_free(). The replica sums up all changes of rows, so never roll changes
 * back, and never go on after a statement has failed.
 */
struct rsm_ops {
	const char *type;
	const char *schema;
	const char *const *tables;
	bool local_tables;
	int (*load)(void *arg, sqlite3 *db);
	void (*unload)(void *arg);
	int (*apply)(void *arg, uint64_t index, bool submitted,
		     struct rbuf command, struct wbuf *result);
	int (*query)(void *arg, struct rbuf request, struct wbuf *result);
	int (*poll)(void *arg, struct rbuf request,
		    uint64_t memo[RSM_MEMO_WORDS], struct wbuf *result);
	void (*durable)(void *arg, uint64_t index);
	int (*compact)(void *arg, uint64_t index);
	int (*renumber)(void *arg, uint64_t number, bool created);
	uint64_t (*highest)(void *arg);
	void (*changed)(void *arg, int error);
	uint16_t version;
	uint16_t min_version;
	int (*migrate)(void *arg, sqlite3 *db, unsigned int version);
	unsigned int (*oldest_request)(void *arg, unsigned int version);
	void (*usage)(void *arg, struct rsm_usage *usage);
	void (*reclaim)(void *arg, uint64_t keep);
};

/*
 * Like gsock_replica_new(). @ops must outlive the replica. *@rsm is already set when
 * @ops->load runs, and is NULL after a failure.
 */
int rsm_new(struct gsock_loop *loop, const struct gsock_replica_config *config,
	    const struct rsm_ops *ops, void *arg, struct rsm **rsm);
/* Free @rsm, which may be NULL. No callback runs. */
void rsm_free(struct rsm *rsm);
/* Like gsock_replica_errmsg(). */
const char *rsm_errmsg(const struct rsm *rsm);
/* Return whether the replica serves, and has joined with a role that may not evict. */
bool rsm_lacks_owner_role(const struct rsm *rsm);
/* Return whether the replica applies the store's log, and is not suspended. */
bool rsm_serving(const struct rsm *rsm);
/*
 * Return whether this serving replica orders the calls, and so is the one to run timers,
 * such as those of leases. For a moment, a replica of an earlier term may think so too.
 */
bool rsm_sequencer(const struct rsm *rsm);
/* Return the index of the last entry that was applied. */
uint64_t rsm_index(const struct rsm *rsm);
/* Return the index of the oldest entry of the log: that of the last @ops->compact. */
uint64_t rsm_first(const struct rsm *rsm);
/* Return an index up to which all entries are durable; a restart may lower it. */
uint64_t rsm_commit_index(const struct rsm *rsm);
/* Return the id of the store; see struct gsock_result. */
uint64_t rsm_store(const struct rsm *rsm);
/* Return the version of the state machine at the last entry that was applied. */
unsigned int rsm_version(const struct rsm *rsm);
/*
 * During @ops->apply, before anything has changed: ask whether the command may add @growth
 * bytes to the state. If not, @ops->apply must return 0 at once. The command is then
 * logged as rejected, and its client waits or gets -ENOSPC.
 */
bool rsm_admit(struct rsm *rsm, uint64_t growth);
/**
 * rsm_write_row - write one row, at less cost than by stepping the statement directly
 * @rsm: the replica, during @ops->apply
 * @table: the position of the table in @ops->tables
 * @stmt: stores its parameters as the columns of one row, and changes nothing else
 * @old: the row with the same key that this replaces, or NULL if there is none
 * @row: the new row, of integers and blobs
 * @columns: the number of values in @old and in @row; further columns must be NULL
 *
 * The sum of the table follows from @old and @row (R14). If they are not what the table
 * had and gets, the scrub finds the replica damaged.
 *
 * Return: 0, or an error that @ops->apply must return.
 */
int rsm_write_row(struct rsm *rsm, unsigned int table, sqlite3_stmt *stmt,
		  const struct db_value *old, const struct db_value *row,
		  int columns);
/*
 * During @ops->query or @ops->poll: return whether the client may only read. The replica
 * serves nobody else meanwhile, so such a request should take a few milliseconds at most.
 */
bool rsm_serves_reader(const struct rsm *rsm);
/* Return whether the store is on hold, so that a client's write is part of a restore. */
bool rsm_on_hold(const struct rsm *rsm);
/* During @ops->apply: keep one of @shares parts of the quota, if any. Return 0 or -errno. */
int rsm_divide_quota(struct rsm *rsm, unsigned int shares);
/* Return the largest quota that is sure to fit this disk in bytes, or 0 if it is full. */
uint64_t rsm_capacity(const struct rsm *rsm);
/* Return the size of the last snapshot that this replica has installed, in bytes. */
uint64_t rsm_received(const struct rsm *rsm);
/* Return how many entries the log keeps; see struct gsock_replica_config. */
uint64_t rsm_retain(const struct rsm *rsm);
/* Outside of a callback: handle @err as if a callback had returned it. */
void rsm_fail(struct rsm *rsm, int err);
/* Likewise for an @err that is described already: rejoin, become damaged, or stop. */
void rsm_check(struct rsm *rsm, int err);
/*
 * Have a command of the replica itself logged: at most once, at any later time, and
 * without a result. Return 0, -EMSGSIZE, or -EAGAIN if it cannot be sent now.
 */
int rsm_submit(struct rsm *rsm, const void *data, size_t len);

#endif /* STORE_RSM_H */
