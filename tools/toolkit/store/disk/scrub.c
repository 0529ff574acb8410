// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The scrub (R15 in toolkit.rst), which finds damage in data that no call reads. A pass
 * first compares the files, as the device has them, with what was written (db_scrub()). It
 * then adds up the rows of each table, and compares the result with the table's sum.
 *
 * A pass consists of small steps between the batches of calls, holds no transaction from
 * one step to the next, and writes nothing. So a table changes while it is scrubbed. The
 * rows are read in the order of their keys, and sums.c applies each change of a row that
 * the scrub has passed to the scrub's partial sum too.
 */
#include <sys/param.h>
#include "db/db.h"
#include "disk/scrub.h"
#include "disk/storage.h"
#include "disk/sums.h"
#include "port/invariant.h"
#include "port/port.h"

/* A step reads about this many bytes, and a row counts for at least ROW_COST. */
#define STEP_BYTES (256 << 10)
#define ROW_COST 128
/* The time between two steps: 1 MiB/s, or 25 MiB/s if a replica waits for the pass. */
#define STEP_MS 250
#define URGENT_STEP_MS 10
/* The pause after a pass is this multiple of its duration, and at least PAUSE_MIN_MS. */
#define PAUSE_FACTOR 3
#define PAUSE_MIN_MS 30000

/* Order two keys as SQLite does: integers, then texts, then blobs. */
static int compare_keys(struct db_value a, struct db_value b)
{
	int order;

	if (a.type != b.type)
		return a.type - b.type;

	if (a.type == SQLITE_INTEGER) {
		if (a.num == b.num)
			return 0;
		return (int64_t)a.num < (int64_t)b.num ? -1 : 1;
	}

	order = memcmp(a.bytes.data, b.bytes.data,
		       MIN(a.bytes.len, b.bytes.len));
	return order ?: (int)a.bytes.len - (int)b.bytes.len;
}

bool scrub_has_passed(const struct storage *st, unsigned int table,
		      struct db_value key)
{
	const struct scrub *s = &st->scrub;

	if (!s->last_key || table != s->table)
		return false;

	/* The pass omits rows that are appended, or it might never end. */
	if (compare_keys(key, db_value_of(s->last_key)) > 0)
		return true;
	return s->key && compare_keys(key, db_value_of(s->key)) <= 0;
}

void scrub_restart_table(struct storage *st)
{
	struct scrub *s = &st->scrub;

	sqlite3_value_free(s->key);
	sqlite3_value_free(s->last_key);
	s->key = NULL;
	s->last_key = NULL;
	st->sums.scrubbed = 0;
}

/* Replace *@key by a copy of the first column of @row. */
static int keep_key(struct storage *st, sqlite3_stmt *row, sqlite3_value **key)
{
	sqlite3_value_free(*key);
	*key = sqlite3_value_dup(sqlite3_column_value(row, 0));
	return *key ? 0 : storage_nomem(st);
}

/* Set @last_key to the highest key of the current table. It stays NULL if there is none. */
static int find_last_key(struct storage *st, const char *table)
{
	sqlite3_stmt *row = NULL;
	char *sql;
	int ret;

	sql = sqlite3_mprintf("SELECT * FROM %s ORDER BY 1 DESC LIMIT 1",
			      table);
	ret = db_prepare(&st->db, sql, &row);
	sqlite3_free(sql);
	if (ret)
		return ret;

	ret = db_step(&st->db, row, "");
	if (ret > 0)
		ret = keep_key(st, row, &st->scrub.last_key);
	sqlite3_finalize(row);
	return ret;
}

/* Prepare *@rows to yield the rows of @table that the scrub has yet to read. */
static int select_remaining(struct storage *st, const char *table,
			    sqlite3_stmt **rows)
{
	const struct scrub *s = &st->scrub;
	const char *column;
	char *sql;
	int err;

	/* Only a statement tells the name of the first column. */
	sql = sqlite3_mprintf("SELECT * FROM %s", table);
	err = db_prepare(&st->db, sql, rows);
	sqlite3_free(sql);
	if (err)
		return err;
	column = sqlite3_column_name(*rows, 0);
	if (!column)
		return storage_nomem(st);

	sql = sqlite3_mprintf(
		"SELECT * FROM %s WHERE \"%w\" <= ?1 AND \"%w\" %s ORDER BY 1",
		table, column, column, s->key ? "> ?2" : "IS NOT ?2");
	sqlite3_finalize(*rows);
	*rows = NULL;
	err = db_prepare(&st->db, sql, rows);
	sqlite3_free(sql);
	if (err)
		return err;

	if (sqlite3_bind_value(*rows, 1, s->last_key) ||
	    (s->key && sqlite3_bind_value(*rows, 2, s->key)))
		return db_fail(&st->db);
	return 0;
}

/* Add up @rows until *@budget is used up. Return 1 if rows may remain, 0, or an error. */
static int add_rows(struct storage *st, sqlite3_stmt *rows, size_t *budget)
{
	uint64_t hash;
	size_t bytes;
	int ret;

	while ((ret = db_step(&st->db, rows, "")) > 0) {
		ret = db_hash_row(&st->db, rows, -1, &hash, &bytes);
		if (ret)
			return ret;
		st->sums.scrubbed += hash;

		*budget -= MIN(*budget, MAX(bytes, ROW_COST));
		if (!*budget)
			return keep_key(st, rows, &st->scrub.key) ?: 1;
	}
	return ret;
}

/* Go on with the current table. Return 1 if rows may remain, 0, or an error. */
static int scrub_table(struct storage *st, size_t *budget)
{
	const char *table = storage_table(st, st->scrub.table);
	sqlite3_stmt *rows = NULL;
	int ret;

	if (!st->scrub.last_key) {
		ret = find_last_key(st, table);
		if (ret || !st->scrub.last_key)
			return ret;
	}

	ret = select_remaining(st, table, &rows);
	if (!ret)
		ret = add_rows(st, rows, budget);
	sqlite3_finalize(rows);
	return ret;
}

/* Return 1 if the pass has further steps, 0 if it is complete, or an error. */
static int read_next(struct storage *st)
{
	struct scrub *s = &st->scrub;
	size_t budget = STEP_BYTES;
	int ret;

	KIT_ASSERT(st->db.sql);

	ret = db_scrub(&st->db, &s->files, budget);
	if (ret)
		return ret;

	while (storage_table(st, s->table)) {
		ret = scrub_table(st, &budget);
		if (ret)
			return ret;
		if (st->sums.scrubbed != st->sums.table[s->table])
			return sums_mismatch(st, s->table);

		scrub_restart_table(st);
		s->table++;
	}
	return 0;
}

/* Forget the current pass, and begin another in @ms milliseconds. */
static void schedule_pass(struct storage *st, uint64_t ms)
{
	struct scrub *s = &st->scrub;

	scrub_restart_table(st);
	s->files = (struct db_scrub){};
	s->table = 0;
	s->steps = 0;
	kit_timer_start(st->loop, &s->timer, ms);
}

static void end_pass(struct storage *st)
{
	struct scrub *s = &st->scrub;
	uint64_t pause_ms = PAUSE_FACTOR * s->steps * STEP_MS;

	if (s->demand == SCRUB_DEMANDED)
		s->demand = SCRUB_PASSED;
	schedule_pass(st, MAX(pause_ms, PAUSE_MIN_MS));
}

void scrub_schedule_step(struct storage *st)
{
	bool urgent = st->scrub.demand == SCRUB_DEMANDED;

	kit_timer_start(st->loop, &st->scrub.timer,
			urgent ? URGENT_STEP_MS : STEP_MS);
}

int scrub_step(struct storage *st)
{
	int ret;

	st->scrub.steps++;
	ret = read_next(st);
	if (!ret)
		end_pass(st);
	return ret;
}

void scrub_start(struct storage *st, bool at_once)
{
	schedule_pass(st, at_once ? STEP_MS : PAUSE_MIN_MS);
}

void scrub_stop(struct storage *st)
{
	scrub_restart_table(st);
	kit_timer_stop(st->loop, &st->scrub.timer);
	st->scrub.demand = SCRUB_ROUTINE;
}

void scrub_demand(struct storage *st, bool demanded)
{
	struct scrub *s = &st->scrub;

	if (!demanded) {
		s->demand = SCRUB_ROUTINE;
	} else if (s->demand == SCRUB_ROUTINE) {
		s->demand = SCRUB_DEMANDED;
		schedule_pass(st, 0);
	}
}
