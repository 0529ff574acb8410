/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The state machine of the key-value store: what its files share. */
#ifndef STORE_KV_STATE_H
#define STORE_KV_STATE_H

#include <sqlite3.h>
#include "kv/codec.h"
#include "kv/kv.h"
#include "port/port.h"
#include "shard/shard.h"

/* The unit of time for leases. */
#define KV_TICK_MS 500
/* Bytes that one request may read or delete: a replica serves nobody else meanwhile. */
#define KV_WORK_MAX (64 << 20)

/* The prepared statements; kv.c has their text. */
enum kv_sql {
	KV_SQL_GET,
	KV_SQL_RANGE,
	KV_SQL_COMPARE,
	KV_SQL_PUT,
	KV_SQL_DEL,
	KV_SQL_HISTORY,
	KV_SQL_LEASES,
	KV_SQL_GRANT,
	KV_SQL_LEASED,
	KV_SQL_EXPIRED,
	KV_SQL_REAP,
	KV_SQL_LOAD,
	KV_SQL_SAVE,
	KV_SQL_SHARD,
	KV_SQL_SHARD_SAVE,
	KV_SQL_PENDING,
	KV_SQL_PENDING_GET,
	KV_SQL_PENDING_FULL,
	KV_SQL_LOCKS,
	KV_SQL_IN_DOUBT,
	KV_SQL_PREPARE,
	KV_SQL_DECIDE,
	KV_SQL_FORGET,
	KV_SQL_LATE,
	KV_SQL_LATE_COMPACT,
	KV_SQL_LATE_GET,
	KV_SQL_COUNT
};

/**
 * struct kv - a replica of a key-value store
 * @loop: the event loop
 * @rsm: the replicated log and the database
 * @changed: the owner's callback
 * @arg: passed to @changed
 * @sql: the prepared statements
 * @error: the first failure of the database or of an allocation; it ends the replica
 * @command: the log entry that is being applied
 * @ticks: the clock of the leases
 * @tick_id: the random ID of the last tick
 * @compacted: the history up to this index is deleted
 * @timer: expires when the next tick is due; pending while a lease exists
 * @changes: memory for the changes of the current transaction
 * @last: the upper bound of kv_range()
 * @shard: the state as a shard
 */
struct kv {
	struct gsock_loop *loop;
	struct rsm *rsm;
	void (*changed)(void *arg, int error);
	void *arg;
	sqlite3_stmt *sql[KV_SQL_COUNT];
	int error;
	struct rbuf command;
	uint64_t ticks;
	uint64_t tick_id;
	uint64_t compacted;
	struct kit_timer timer;
	struct wbuf changes;
	char last[GSOCK_KV_KEY_MAX + 1];
	struct shard shard;
};

/*
 * Bind the parameters of a statement. Each letter of @types takes an argument: 'n' a
 * uint64_t, 't' a string, and 'b' a pointer and a size_t. Nothing is copied.
 */
sqlite3_stmt *kv_bind(struct kv *kv, enum kv_sql sql, const char *types, ...);
/* Step to the next row. At the end, or after setting @kv->error, reset the statement. */
bool kv_row(struct kv *kv, sqlite3_stmt *stmt);
/* Reset @stmt, unless kv_row() has reached its end. */
void kv_reset(sqlite3_stmt *stmt);
/* Return a column of the current row as a string, which is never NULL. */
const char *kv_text(struct kv *kv, sqlite3_stmt *stmt, int column);
/* Return a column of the current row as bytes. */
struct rbuf kv_blob(struct kv *kv, sqlite3_stmt *stmt, int column);
/* Write @kv->ticks, @kv->tick_id and @kv->compacted to the database. */
void kv_save(struct kv *kv);
/* Replace @reply by the error @err, a positive errno below 35, and a text. */
void kv_refuse(struct wbuf *reply, int err, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* Replace @reply by the head of a successful reply; @index is 0 except for a watch. */
void kv_accept(struct wbuf *reply, unsigned int flags, uint64_t index);

/* Return whether @stmt yields a row, and reset it. */
static inline bool kv_exists(struct kv *kv, sqlite3_stmt *stmt)
{
	bool found = kv_row(kv, stmt);

	kv_reset(stmt);
	return found;
}

/* Return whether @record fits into a reply or a list of changes. */
static inline bool kv_fits(const struct wbuf *b,
			   const struct gsock_kv_op *record)
{
	return b->len + kv_record_size(record) <= KV_RECORDS_MAX;
}

/* ---- txn.c; @ops have passed kit_kv_check() ---- */

/**
 * struct kv_plan - the evaluation of a transaction
 * @kv: the replica
 * @index: the index of the transaction
 * @position: the position of the current operation
 * @reply: the reply so far
 * @changes: the changes so far
 * @refused: @reply is an error
 * @flags: KV_FAILED and KV_MORE
 * @work: bytes of values that were read
 */
struct kv_plan {
	struct kv *kv;
	uint64_t index;
	uint32_t position;
	struct wbuf *reply;
	struct wbuf *changes;
	bool refused;
	unsigned int flags;
	size_t work;
};

#define kv_plan_refuse(p, ...) \
	((p)->refused = true, kv_refuse((p)->reply, __VA_ARGS__))
/* Append @record to the reply or the changes of @p, or refuse if it does not fit. */
void kv_plan_add(struct kv_plan *p, struct wbuf *to,
		 const struct gsock_kv_op *record);
/* Bind KV_SQL_RANGE to the keys that begin with @prefix, from the key @from on. */
sqlite3_stmt *kv_range(struct kv *kv, const char *from, const char *prefix);
/* Return whether all comparisons in @ops are true. */
bool kv_compare(struct kv *kv, struct rbuf ops);
/*
 * Evaluate one branch of @ops as the transaction @index, without writing anything. Set
 * @reply, and set @changes to records of the types PUT, DEL, GRANT and REVOKE. Return
 * false if @reply is an error; @changes is then empty.
 */
bool kv_plan(struct kv *kv, uint64_t index, struct rbuf ops, bool failed,
	     struct wbuf *reply, struct wbuf *changes);
/* Write @changes with the version @index. Call this at most once for each index. */
void kv_write(struct kv *kv, uint64_t index, struct rbuf changes);

/* ---- lease.c ---- */

/* Evaluate an operation on leases, or the lease of a PUT. Return the ID of the lease. */
uint64_t kv_lease_plan(struct kv_plan *p, const struct gsock_kv_op *op);
/* Write a change of the type GRANT or REVOKE. */
void kv_lease_write(struct kv *kv, const struct gsock_kv_op *change);
/* Apply a KV_TICK command, after its first byte. */
void kv_lease_tick(struct kv *kv, uint64_t index, struct rbuf command);
/* Restart the timer for the next tick, or stop it if there is no lease. */
void kv_lease_arm(struct kv *kv);

/* ---- watch.c ---- */

/* Process a KV_WATCH request, with the memo of rsm_ops.poll. Return whether @reply is set. */
bool kv_watch(struct kv *kv, struct rbuf request, uint64_t *memo,
	      struct wbuf *reply);

#endif /* STORE_KV_STATE_H */
