// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The sums of the tables (R14 in toolkit.rst). The sum of a table adds up the hashes of its
 * rows, modulo 2^64, so each change of a row updates it in constant time. SQLite reports
 * these changes to a hook, and the state machine need not know of the sums. The hook
 * has to decode each row again, which would be a quarter of the cost of a put. So the most
 * frequent statements go through sums_write_row(), which hashes the values that it binds.
 *
 * Each log entry records the sums as of that entry, which costs a commit no further page.
 * For the log itself it records the sum of the rows before it. Local tables may differ
 * between the replicas, so their sums are in the table "replica" instead.
 */
#define SQLITE_ENABLE_PREUPDATE_HOOK
#include "db/db.h"
#include "disk/scrub.h"
#include "disk/storage.h"
#include "disk/sums.h"
#include "port/invariant.h"
#include "port/port.h"
#include "port/wire.h"

typedef int column_fn(sqlite3 *sql, int column, sqlite3_value **value);

static bool is_local(const struct storage *st, unsigned int table)
{
	return table >= TABLE_STATE_MACHINE && st->schema.local_tables;
}

/* Add @amount to the sum of @table, and if the row was @scrubbed, to that of the scrub. */
static void add_to_sum(struct storage *st, unsigned int table, bool scrubbed,
		       uint64_t amount)
{
	KIT_ASSERT(table < TABLES_MAX);

	st->sums.table[table] += amount;
	if (scrubbed)
		st->sums.scrubbed += amount;
	if (is_local(st, table))
		st->local_sums_changed = true;
}

/* Add the row that @column yields to the sum of @table, or with @sign -1, subtract it. */
static void count_row(struct storage *st, unsigned int table, column_fn *column,
		      int64_t sign)
{
	int i, columns = sqlite3_preupdate_count(st->db.sql);
	bool scrubbed = false;
	sqlite3_value *value;
	struct db_value v;
	uint64_t hash = 0;

	for (i = 0; i < columns; i++) {
		if (column(st->db.sql, i, &value) != SQLITE_OK) {
			st->sums_failed = true;
			return;
		}

		v = db_value_of(value);
		if (v.bytes.failed)
			st->sums_failed = true;
		if (!i)
			scrubbed = scrub_has_passed(st, table, v);
		hash = db_hash_value(hash, i, v);
	}

	add_to_sum(st, table, scrubbed, sign * hash);
}

static void on_change(void *arg, sqlite3 *sql, int op, const char *schema,
		      const char *name, sqlite3_int64 old_rowid,
		      sqlite3_int64 new_rowid)
{
	struct storage *st = arg;
	unsigned int n = 0;

	while (storage_table(st, n) && strcmp(storage_table(st, n), name))
		n++;
	if (!storage_table(st, n))
		return;

	if (op != SQLITE_INSERT)
		count_row(st, n, sqlite3_preupdate_old, -1);
	if (op != SQLITE_DELETE)
		count_row(st, n, sqlite3_preupdate_new, 1);
}

void sums_track(struct storage *st, bool on)
{
	sqlite3_preupdate_hook(st->db.sql, on ? on_change : NULL, st);
}

int sums_write_row(struct storage *st, unsigned int table, sqlite3_stmt *stmt,
		   const struct db_value *old, const struct db_value *row,
		   int columns)
{
	uint64_t change = db_hash_values(row, columns);
	int err;

	err = db_bind_values(&st->db, stmt, row, columns);
	if (err)
		return err;

	sums_track(st, false);
	err = db_step(&st->db, stmt, "");
	sums_track(st, true);
	if (err)
		return err;

	if (old)
		change -= db_hash_values(old, columns);
	add_to_sum(st, table, scrub_has_passed(st, table, row[0]), change);
	return 0;
}

int sums_check_tracking(struct storage *st)
{
	if (!st->sums_failed)
		return 0;
	return db_check_damage(&st->db) ?: storage_nomem(st);
}

void sums_put(struct wbuf *b, const struct storage *st, enum sums_part part)
{
	unsigned int n;

	for (n = 0; storage_table(st, n); n++) {
		enum sums_part own = is_local(st, n) ? SUMS_LOCAL :
						       SUMS_REPLICATED;

		if (!(part & own) || !st->sums.table[n])
			continue;
		put_num(b, n, 1);
		put_num(b, st->sums.table[n], 8);
	}
}

bool sums_get(struct rbuf b, struct sums *sums)
{
	unsigned int n;

	while (b.len && !b.failed) {
		n = get_num(&b, 1);
		if (n >= TABLES_MAX)
			return false;
		sums->table[n] = get_num(&b, 8);
	}
	return !b.failed;
}

int sums_mismatch(struct storage *st, unsigned int table)
{
	return kit_fail(st->loop, -EUCLEAN,
			"%s is corrupt: the table %s does not have the rows "
			"that were written",
			st->db.path, storage_table(st, table));
}

int sums_scan(struct db *db, const char *table, uint64_t *sum)
{
	char *sql = sqlite3_mprintf("SELECT * FROM %s", table);
	sqlite3_stmt *rows = NULL;
	uint64_t hash;
	size_t bytes;
	int ret;

	*sum = 0;
	ret = db_prepare(db, sql, &rows);
	sqlite3_free(sql);
	if (ret)
		return ret;

	while ((ret = db_step(db, rows, "")) > 0) {
		ret = db_hash_row(db, rows, -1, &hash, &bytes);
		if (ret)
			break;
		*sum += hash;
	}
	sqlite3_finalize(rows);
	return ret;
}

int sums_recount(struct storage *st)
{
	unsigned int n;
	int err;

	st->sums = (struct sums){};
	for (n = 0; storage_table(st, n); n++) {
		err = sums_scan(&st->db, storage_table(st, n),
				&st->sums.table[n]);
		if (err)
			return err;
	}

	scrub_restart_table(st);
	return 0;
}

int sums_verify(struct storage *st)
{
	unsigned int n;
	uint64_t sum;
	int err;

	for (n = 0; storage_table(st, n); n++) {
		err = sums_scan(&st->db, storage_table(st, n), &sum);
		if (err)
			return err;
		if (sum != st->sums.table[n])
			return sums_mismatch(st, n);
	}
	return 0;
}
