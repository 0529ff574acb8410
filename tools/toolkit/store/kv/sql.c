// SPDX-License-Identifier: LGPL-2.1-or-later
/* The tables of the key-value store, and the statements that use them. */
#include <stdarg.h>
#include "db/db.h"
#include "kv/state.h"

/*
 * A put dirties one page of kv_history, at its end, and one of kv. The value is the last
 * column, so that SQLite reads the others without its overflow pages.
 */
const char kv_schema[] =
	"CREATE TABLE kv_history(id INTEGER PRIMARY KEY, skip, revision,"
	" created, version, lease, checksum, prev, entry, key, value);"
	"CREATE TABLE kv(key PRIMARY KEY, id, skip, revision, created, version,"
	" lease, checksum, size) WITHOUT ROWID;"
	"CREATE INDEX kv_by_lease ON kv(lease, key) WHERE lease != 0;"
	"CREATE TABLE kv_lease(id INTEGER PRIMARY KEY, ttl, expires);"
	"CREATE INDEX kv_by_expiry ON kv_lease(expires);"
	"CREATE TABLE kv_state(id INTEGER PRIMARY KEY, compacted, oldest,"
	" purged, floor, floor_revision, swept, known_durable, serial, ticks,"
	" tick_id, renumbered);"
	"CREATE TABLE kv_shard(id INTEGER PRIMARY KEY, map, epoch, since);"
	"CREATE TABLE kv_pending(id INTEGER PRIMARY KEY, idx, shards, commits,"
	" outcomes, epoch, ops, reserved);"
	"CREATE TABLE kv_late(revision INTEGER PRIMARY KEY, epoch);";

const char *const kv_tables[] = {
	"kv_history", "kv",	    "kv_lease", "kv_state",
	"kv_shard",   "kv_pending", "kv_late",	NULL,
};

/* What history.c takes from a row of either table. */
#define CHANGE "id, skip, revision, created, version, lease, checksum, key"

static const char *const statements[KV_SQL_COUNT] = {
	[KV_SQL_KEY] = "SELECT " CHANGE ", size FROM kv WHERE key = ?",
	[KV_SQL_RANGE] = "SELECT " CHANGE ", size FROM kv"
			 " WHERE key >= ? AND key < ? ORDER BY key",
	[KV_SQL_CREATED] = "SELECT created, id FROM kv"
			   " WHERE key > ? AND key < ?"
			   " AND NOT count_if_older(created) ORDER BY key",
	[KV_SQL_LEASED] = "SELECT " CHANGE ", size FROM kv"
			  " INDEXED BY kv_by_lease WHERE key >= ? AND key < ?"
			  " AND lease = ? AND lease != 0 ORDER BY key",
	[KV_SQL_POINT] = "INSERT INTO kv VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7,"
			 " ?8, ?9) ON CONFLICT DO UPDATE SET id = ?2,"
			 " skip = ?3, revision = ?4, created = ?5,"
			 " version = ?6, lease = ?7, checksum = ?8, size = ?9",
	[KV_SQL_REPOINT] = "UPDATE kv SET id = ?2, skip = ?3, revision = ?4,"
			   " created = ?5, version = ?6, checksum = ?8,"
			   " size = ?9 WHERE key = ?1",
	[KV_SQL_UNPOINT] = "DELETE FROM kv WHERE key = ? AND id = ?",
	[KV_SQL_APPEND] = "INSERT INTO kv_history"
			  " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
	[KV_SQL_CHANGE] = "SELECT " CHANGE ", length(value), prev, entry"
			  " FROM kv_history WHERE id = ?",
	[KV_SQL_CHANGES] = "SELECT " CHANGE ", length(value), prev, entry,"
			   " value FROM kv_history WHERE id > ? ORDER BY id",
	[KV_SQL_VALUE] = "SELECT value, prev, entry FROM kv_history"
			 " WHERE id = ?",
	[KV_SQL_UNSWEPT] = "SELECT id, version, key FROM kv_history"
			   " WHERE id > ? AND id <= ? ORDER BY id",
	[KV_SQL_PURGE] = "DELETE FROM kv_history WHERE id = ?",
	[KV_SQL_MEASURE_HISTORY] = "SELECT count(*), sum(charge(length(key),"
				   " length(value))), max(id) FROM kv_history",
	[KV_SQL_MEASURE_KEYS] =
		"SELECT count(*), sum(charge(length(key), size))"
		" FROM kv WHERE version != 0",
	[KV_SQL_MEASURE_LEASES] = "SELECT count(*) FROM kv_lease",
	[KV_SQL_MEASURE_PENDING] = "SELECT sum(reserved) FROM kv_pending",

	[KV_SQL_LEASES] = "SELECT id, ttl, expires FROM kv_lease WHERE id"
			  " BETWEEN ? AND ? AND +expires > ? ORDER BY id",
	[KV_SQL_GRANT] = "INSERT INTO kv_lease VALUES (?1, ?2, ?3)"
			 " ON CONFLICT DO UPDATE SET ttl = ?2, expires = ?3",
	[KV_SQL_EXPIRED] = "SELECT id FROM kv_lease WHERE expires <= ?"
			   " ORDER BY expires, id",
	[KV_SQL_END_LEASE] = "DELETE FROM kv_lease WHERE id = ?",
	[KV_SQL_CLEAR_LEASES] = "DELETE FROM kv_lease",

	[KV_SQL_LOAD] = "SELECT * FROM kv_state",
	[KV_SQL_SAVE] = "REPLACE INTO kv_state"
			" VALUES (0, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",

	[KV_SQL_SHARD] = "SELECT map, epoch, since FROM kv_shard",
	[KV_SQL_SHARD_SAVE] = "REPLACE INTO kv_shard VALUES (0, ?, ?, ?)",
	[KV_SQL_PENDING] = "SELECT id, idx, shards FROM kv_pending",
	[KV_SQL_PENDING_FULL] =
		"SELECT 1 FROM (SELECT count(*) n, total(length(ops)) bytes"
		" FROM kv_pending) WHERE n >= ? OR bytes >= ?",
	[KV_SQL_LOCKS] = "SELECT ops FROM kv_pending",
	[KV_SQL_PENDING_GET] = "SELECT * FROM kv_pending WHERE id = ?",
	[KV_SQL_IN_DOUBT] =
		"SELECT 1 FROM kv_pending WHERE NOT commits AND epoch < ?",
	[KV_SQL_PREPARE] = "INSERT INTO kv_pending"
			   " VALUES (?, ?, ?, 0, NULL, ?, ?, ?)"
			   " ON CONFLICT DO NOTHING",
	[KV_SQL_DECIDE] = "UPDATE kv_pending SET commits = ?2, outcomes = ?3,"
			  " epoch = ?4, ops = NULL, reserved = 0"
			  " WHERE id = ?1",
	[KV_SQL_FORGET] = "DELETE FROM kv_pending WHERE id = ?",
	[KV_SQL_CLEAR_PENDING] = "DELETE FROM kv_pending",
	[KV_SQL_LATE] = "INSERT INTO kv_late VALUES (?, ?)",
	[KV_SQL_LATE_COMPACT] = "DELETE FROM kv_late WHERE revision <= ?",
	[KV_SQL_LATE_GET] =
		"SELECT 1 FROM kv_late WHERE revision = ? AND epoch < ?",
};

/* The SQL function charge(key length, value length). */
static void charge(sqlite3_context *context, int argc, sqlite3_value **argv)
{
	uint64_t key_len = sqlite3_value_int64(argv[0]);
	uint64_t value_len = sqlite3_value_int64(argv[1]);

	sqlite3_result_int64(context, kv_quota_charge(key_len, value_len));
}

int kv_prepare(struct kv *kv, sqlite3 *db)
{
	int i;

	if (!kv->sql[KV_SQL_CREATED] &&
	    sqlite3_create_function(db, "count_if_older", 1,
				    SQLITE_UTF8 | SQLITE_DIRECTONLY, &kv->count,
				    kv_count_if_older, NULL, NULL))
		return -EIO;
	if (!kv->sql[KV_SQL_MEASURE_HISTORY] &&
	    sqlite3_create_function(db, "charge", 2,
				    SQLITE_UTF8 | SQLITE_DIRECTONLY, NULL,
				    charge, NULL, NULL))
		return -EIO;

	for (i = 0; i < KV_SQL_COUNT; i++) {
		if (kv->sql[i])
			continue;
		if (sqlite3_prepare_v2(db, statements[i], -1, &kv->sql[i],
				       NULL))
			return -EIO;
	}
	return 0;
}

void kv_finalize(struct kv *kv)
{
	int i;

	for (i = 0; i < KV_SQL_COUNT; i++) {
		sqlite3_finalize(kv->sql[i]);
		kv->sql[i] = NULL;
	}
}

void kv_fail(struct kv *kv, int err)
{
	if (!kv->error)
		kv->error = err;
}

sqlite3_stmt *kv_bind(struct kv *kv, enum kv_sql sql, const char *types, ...)
{
	sqlite3_stmt *stmt = kv->sql[sql];
	va_list args;
	int i;

	/* After a failure, leave the error of SQLite for the replica to report. */
	va_start(args, types);
	for (i = 0; types[i] && !kv->error; i++)
		if (db_bind(stmt, i + 1, types[i], &args) != SQLITE_OK)
			kv->error = -EIO;
	va_end(args);
	return stmt;
}

bool kv_row(struct kv *kv, sqlite3_stmt *stmt)
{
	int code;

	if (kv->error) {
		kv_reset(stmt);
		return false;
	}

	code = sqlite3_step(stmt);
	if (code == SQLITE_ROW)
		return true;
	if (code != SQLITE_DONE)
		kv->error = -EIO;
	sqlite3_reset(stmt);
	return false;
}

void kv_reset(sqlite3_stmt *stmt)
{
	/* Resetting an idle statement would clear the connection's error. */
	if (sqlite3_stmt_busy(stmt))
		sqlite3_reset(stmt);
}

bool kv_exists(struct kv *kv, sqlite3_stmt *stmt)
{
	bool found = kv_row(kv, stmt);

	kv_reset(stmt);
	return found;
}

uint64_t kv_number(struct kv *kv, enum kv_sql sql)
{
	sqlite3_stmt *row = kv_bind(kv, sql, "");
	uint64_t number = kv_row(kv, row) ? sqlite3_column_int64(row, 0) : 0;

	kv_reset(row);
	return number;
}

struct rbuf kv_blob(struct kv *kv, sqlite3_stmt *stmt, int column)
{
	struct rbuf blob = db_blob(stmt, column);

	if (blob.failed)
		kv_fail(kv, -ENOMEM);
	return blob;
}

void kv_load_state(struct kv *kv)
{
	sqlite3_stmt *row = kv_bind(kv, KV_SQL_LOAD, "");
	struct kv_history *h = &kv->history;
	int column = 1;

	/* A new store has no row. Its revision is 1, and has no change. */
	*h = (struct kv_history){ .oldest = 1, .floor_revision = 1 };
	kv->serial = 0;
	kv->ticks = 0;
	kv->tick_id = 0;
	kv->renumbered = 0;
	if (!kv_row(kv, row))
		return;

	h->compacted = sqlite3_column_int64(row, column++);
	h->oldest = sqlite3_column_int64(row, column++);
	h->purged = sqlite3_column_int64(row, column++);
	h->floor = sqlite3_column_int64(row, column++);
	h->floor_revision = sqlite3_column_int64(row, column++);
	h->swept = sqlite3_column_int64(row, column++);
	h->known_durable = sqlite3_column_int64(row, column++);
	kv->serial = sqlite3_column_int64(row, column++);
	kv->ticks = sqlite3_column_int64(row, column++);
	kv->tick_id = sqlite3_column_int64(row, column++);
	kv->renumbered = sqlite3_column_int64(row, column++);
	kv_reset(row);
}

void kv_save_state(struct kv *kv)
{
	const struct kv_history *h = &kv->history;

	kv_row(kv, kv_bind(kv, KV_SQL_SAVE, "nnnnnnnnnnn", h->compacted,
			   h->oldest, h->purged, h->floor, h->floor_revision,
			   h->swept, h->known_durable, kv->serial, kv->ticks,
			   kv->tick_id, kv->renumbered));
}
