// SPDX-License-Identifier: LGPL-2.1-or-later
/* The key-value store as a replicated state machine: its tables and its requests. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include "db/db.h"
#include "kv/client.h"
#include "kv/state.h"
#include "replica/rsm.h"

/*
 * kv is not WITHOUT ROWID, because a search in such a table reads the whole value of each
 * row that it passes. Overwriting a key without a lease dirties one page either way.
 */
static const char schema[] =
	"CREATE TABLE kv(key TEXT PRIMARY KEY, version INTEGER, lease INTEGER, "
	"value BLOB);"
	"CREATE INDEX kv_by_lease ON kv(lease, key) WHERE lease > 0;"
	"CREATE TABLE kv_lease(id INTEGER PRIMARY KEY, ttl INTEGER, expires "
	"INTEGER);"
	"CREATE INDEX kv_by_expiry ON kv_lease(expires);"
	"CREATE TABLE kv_state(id INTEGER PRIMARY KEY, ticks INTEGER, tick_id "
	"INTEGER, compacted INTEGER);"
	"CREATE TABLE kv_shard(id INTEGER PRIMARY KEY, map BLOB, epoch "
	"INTEGER, since INTEGER);"
	"CREATE TABLE kv_pending(id INTEGER PRIMARY KEY, idx INTEGER, shards "
	"INTEGER, commits INTEGER, failed INTEGER, epoch INTEGER, ops BLOB);"
	"CREATE TABLE kv_late(idx INTEGER PRIMARY KEY, epoch INTEGER);";

static const char *const tables[] = { "kv",	  "kv_lease",	"kv_state",
				      "kv_shard", "kv_pending", "kv_late",
				      NULL };

static const char *const statements[KV_SQL_COUNT] = {
	[KV_SQL_GET] = "SELECT * FROM kv WHERE key = ?",
	[KV_SQL_RANGE] =
		"SELECT * FROM kv WHERE key BETWEEN ? AND ? ORDER BY key",
	/* Read a value only if the request is as long. */
	[KV_SQL_COMPARE] = "SELECT version, iif(length(value) = length(?2), "
			   "value = ?2, 0) FROM kv WHERE key = ?1",
	[KV_SQL_PUT] = "INSERT INTO kv VALUES (?1, ?2, ?3, ?4) ON CONFLICT "
		       "DO UPDATE SET version = ?2, lease = ?3, value = ?4",
	[KV_SQL_DEL] = "DELETE FROM kv WHERE key = ?",
	/* See record() in txn.c. */
	[KV_SQL_HISTORY] =
		"SELECT idx, iif(length(changes) = 1, substr(data, 2), "
		"changes) "
		"FROM log WHERE idx > ? AND idx <= ? AND length(changes) "
		"ORDER BY idx",
	[KV_SQL_LEASES] = "SELECT * FROM kv_lease WHERE id BETWEEN ? AND ? AND "
			  "+expires > ? ORDER BY id",
	[KV_SQL_GRANT] = "REPLACE INTO kv_lease VALUES (?, ?, ?)",
	[KV_SQL_LEASED] = "SELECT key, lease, length(value) FROM kv WHERE "
			  "lease = ? AND lease > 0 ORDER BY key",
	[KV_SQL_EXPIRED] = "SELECT key, lease, length(value) FROM kv_lease "
			   "CROSS JOIN kv WHERE expires <= ? AND "
			   "lease = id AND lease > 0 ORDER BY expires, id, key",
	[KV_SQL_REAP] =
		"DELETE FROM kv_lease WHERE expires <= ? AND NOT EXISTS "
		"(SELECT 1 FROM kv WHERE lease = id AND lease > 0)",
	[KV_SQL_LOAD] = "SELECT ticks, tick_id, compacted FROM kv_state",
	[KV_SQL_SAVE] = "REPLACE INTO kv_state VALUES (0, ?, ?, ?)",
	[KV_SQL_SHARD] = "SELECT map, epoch, since FROM kv_shard",
	[KV_SQL_SHARD_SAVE] = "REPLACE INTO kv_shard VALUES (0, ?, ?, ?)",
	[KV_SQL_PENDING] = "SELECT id, idx, shards FROM kv_pending",
	[KV_SQL_PENDING_FULL] =
		"SELECT 1 FROM (SELECT count(*) n, total(length(ops)) bytes "
		"FROM kv_pending) WHERE n >= ? OR bytes >= ?",
	[KV_SQL_LOCKS] = "SELECT ops FROM kv_pending",
	[KV_SQL_PENDING_GET] = "SELECT * FROM kv_pending WHERE id = ?",
	[KV_SQL_IN_DOUBT] =
		"SELECT 1 FROM kv_pending WHERE NOT commits AND epoch < ?",
	[KV_SQL_PREPARE] =
		"INSERT OR IGNORE INTO kv_pending VALUES (?, ?, ?, 0, 0, ?, ?)",
	[KV_SQL_DECIDE] = "UPDATE kv_pending SET commits = ?2, failed = ?3, "
			  "epoch = ?4, ops = NULL WHERE id = ?1",
	[KV_SQL_FORGET] = "DELETE FROM kv_pending WHERE id = ?",
	[KV_SQL_LATE] = "INSERT INTO kv_late VALUES (?, ?)",
	[KV_SQL_LATE_COMPACT] = "DELETE FROM kv_late WHERE idx <= ?",
	[KV_SQL_LATE_GET] = "SELECT 1 FROM kv_late WHERE idx = ? AND epoch < ?",
};

/* ---- the database ---- */

sqlite3_stmt *kv_bind(struct kv *kv, enum kv_sql sql, const char *types, ...)
{
	sqlite3_stmt *stmt = kv->sql[sql];
	const void *data;
	va_list args;
	int i, rc;

	va_start(args, types);
	/* After a failure, leave the error of SQLite for the replica to report. */
	for (i = 1; *types && !kv->error; i++, types++) {
		data = *types == 'n' ? NULL : va_arg(args, const void *);
		if (*types == 'n')
			rc = sqlite3_bind_int64(stmt, i,
						va_arg(args, uint64_t));
		else if (*types == 't')
			rc = sqlite3_bind_text(stmt, i, data, -1,
					       SQLITE_STATIC);
		else
			rc = sqlite3_bind_blob(stmt, i, data,
					       va_arg(args, size_t),
					       SQLITE_STATIC);
		if (rc)
			kv->error = -EIO;
	}
	va_end(args);
	return stmt;
}

bool kv_row(struct kv *kv, sqlite3_stmt *stmt)
{
	int rc;

	if (kv->error) {
		kv_reset(stmt);
		return false;
	}
	rc = sqlite3_step(stmt);
	if (rc == SQLITE_ROW)
		return true;
	if (rc != SQLITE_DONE)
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

const char *kv_text(struct kv *kv, sqlite3_stmt *stmt, int column)
{
	const char *text = (const char *)sqlite3_column_text(stmt, column);

	if (!text)
		kv->error = -EIO;
	return text ?: "";
}

struct rbuf kv_blob(struct kv *kv, sqlite3_stmt *stmt, int column)
{
	struct rbuf blob = db_blob(stmt, column);

	if (blob.failed)
		kv->error = -ENOMEM;
	return blob;
}

void kv_save(struct kv *kv)
{
	kv_row(kv, kv_bind(kv, KV_SQL_SAVE, "nnn", kv->ticks, kv->tick_id,
			   kv->compacted));
}

static int load(void *arg, sqlite3 *db)
{
	struct kv *kv = arg;
	sqlite3_stmt *stmt;
	int i;

	for (i = 0; i < KV_SQL_COUNT; i++)
		if (!kv->sql[i] && sqlite3_prepare_v2(db, statements[i], -1,
						      &kv->sql[i], NULL))
			return -EIO;
	kv->ticks = kv->tick_id = kv->compacted = 0;
	for (stmt = kv->sql[KV_SQL_LOAD]; kv_row(kv, stmt);) {
		kv->ticks = sqlite3_column_int64(stmt, 0);
		kv->tick_id = sqlite3_column_int64(stmt, 1);
		kv->compacted = sqlite3_column_int64(stmt, 2);
	}
	kv_lease_arm(kv);
	shard_load(kv);
	return kv->error;
}

static void unload(void *arg)
{
	struct kv *kv = arg;
	int i;

	kit_timer_stop(kv->loop, &kv->timer);
	kit_timer_stop(kv->loop, &kv->shard.timer);
	for (i = 0; i < KV_SQL_COUNT; i++) {
		sqlite3_finalize(kv->sql[i]);
		kv->sql[i] = NULL;
	}
	kv->error = 0;
}

static int compact(void *arg, uint64_t index)
{
	struct kv *kv = arg;

	if (index > kv->compacted)
		kv->compacted = index - 1;
	kv_row(kv, kv_bind(kv, KV_SQL_LATE_COMPACT, "n", kv->compacted));
	kv_save(kv);
	return kv->error;
}

/* ---- requests ---- */

void kv_refuse(struct wbuf *reply, int err, const char *fmt, ...)
{
	char text[256];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	reply->len = 0;
	put_num(reply, err, 1);
	put_text(reply, text);
}

void kv_accept(struct wbuf *reply, unsigned int flags, uint64_t index)
{
	reply->len = 0;
	put_num(reply, flags, 2);
	put_num(reply, index, 8);
}

/* Execute a client's request. @index is 0 for a read, which is not in the log. */
static void execute(struct kv *kv, uint64_t index, struct rbuf request,
		    struct wbuf *reply)
{
	const char *bad = "the request has an unknown type";
	int type = get_num(&request, 1);
	bool writes = false;
	struct rbuf changes;

	if (type == KV_TXN)
		bad = kit_kv_check(request, &writes);
	else if (type >= SHARD_SPLIT)
		return shard_request(kv, index, type, request, reply);
	if (!bad && writes && !index)
		bad = "a read must not write";
	if (bad)
		return kv_refuse(reply, EINVAL, "%s", bad);
	kv_plan(kv, index, request, !kv_compare(kv, request), reply,
		&kv->changes);
	changes = rbuf_of(kv->changes.data, kv->changes.len);
	if (!kv->shard.active || shard_admit(kv, request, changes, reply))
		kv_write(kv, index, changes);
}

static int apply(void *arg, uint64_t index, bool submitted, struct rbuf command,
		 struct wbuf *reply)
{
	struct rbuf rest = command;
	int type = get_num(&rest, 1);
	struct kv *kv = arg;

	kv->command = command;
	if (!submitted)
		execute(kv, index, command, reply);
	else if (type == KV_TICK)
		kv_lease_tick(kv, index, rest);
	else if (type == SHARD_SPLIT)
		shard_split(kv, index, rest, reply);
	return kv->error;
}

static int query(void *arg, struct rbuf request, struct wbuf *reply)
{
	struct kv *kv = arg;

	execute(kv, 0, request, reply);
	return kv->error;
}

static int long_poll(void *arg, struct rbuf request, uint64_t *memo,
		     struct wbuf *reply)
{
	struct kv *kv = arg;
	bool ready = kv_watch(kv, request, memo, reply);

	return kv->error ?: ready;
}

static void state_changed(void *arg, int error)
{
	struct kv *kv = arg;

	if (error) {
		kit_timer_stop(kv->loop, &kv->timer);
		kit_timer_stop(kv->loop, &kv->shard.timer);
	}
	if (kv->changed)
		kv->changed(kv->arg, error);
}

static const struct rsm_ops kv_ops = {
	.type = "kv",
	.version = 1,
	.min_version = 1,
	.schema = schema,
	.tables = tables,
	.load = load,
	.unload = unload,
	.apply = apply,
	.query = query,
	.poll = long_poll,
	.compact = compact,
	.changed = state_changed,
};

int kv_serve(struct gsock_loop *loop, const struct gsock_replica_config *config,
	     void (*changed)(void *arg, int error), void *arg, struct kv **out)
{
	struct kv *kv = calloc(1, sizeof(*kv));
	int err;

	if (!kv)
		return kv_no_memory(loop);
	*kv = (struct kv){ .loop = loop, .changed = changed, .arg = arg };
	err = shard_init(kv, config->store) ?:
		      rsm_new(loop, config, &kv_ops, kv, &kv->rsm);
	if (err)
		kv_free(kv);
	else
		*out = kv;
	return err;
}

struct rsm *kv_rsm(struct kv *kv)
{
	return kv->rsm;
}

void kv_free(struct kv *kv)
{
	int i;

	if (!kv)
		return;
	kit_timer_stop(kv->loop, &kv->timer);
	shard_destroy(kv);
	for (i = 0; i < KV_SQL_COUNT; i++)
		sqlite3_finalize(kv->sql[i]);
	rsm_free(kv->rsm);
	free(kv->changes.data);
	free(kv);
}
