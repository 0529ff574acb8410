// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Merging the keys of damaged replicas; see kv_merge() in salvage.h.
 *
 * A change in the table kv_history has a checksum of its own. A row of the table kv, the list
 * of keys, repeats the newest change of its key, so either table can stand in for the other
 * in that list. For each key, the newest change wins. Only the sum of the list proves that no
 * later change is lost.
 */
#include "disk/sums.h"
#include "kv/salvage.h"
#include "kv/state.h"

/* The table "listed" has the changes that an intact page of a current list names. */
static const char schema[] =
	"CREATE TABLE kv_history(id, skip, revision, created, version, lease,"
	" checksum, prev, entry, key, value, UNIQUE (key, id, checksum));"
	"CREATE TABLE kv(key PRIMARY KEY, id, skip, revision, created, version,"
	" lease, checksum, size) WITHOUT ROWID;"
	"CREATE TABLE listed(id, checksum, UNIQUE (id, checksum))";

/* The parameters of the first two are a row of kv_history, and of the others a row of kv. */
enum { ADD_CHANGE, DERIVE_KEY, ADD_KEY, LIST_KEY, STATEMENTS };

static const char *const statements[STATEMENTS] = {
	[ADD_CHANGE] = "INSERT OR IGNORE INTO kv_history"
		       " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
	[DERIVE_KEY] =
		"REPLACE INTO kv"
		" SELECT ?10, ?1, ?2, ?3, ?4, ?5, ?6, ?7, length(?11)"
		" WHERE ?1 > ifnull((SELECT id FROM kv WHERE key = ?10), 0)",
	[ADD_KEY] = "REPLACE INTO kv SELECT ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9"
		    " WHERE ?2 > ifnull((SELECT id FROM kv WHERE key = ?1), 0)",
	[LIST_KEY] = "INSERT OR IGNORE INTO listed VALUES (?2, ?8)",
};

/* The columns of kv_history. */
enum {
	COLUMN_POSITION,
	COLUMN_SKIP,
	COLUMN_REVISION,
	COLUMN_CREATED,
	COLUMN_VERSION,
	COLUMN_LEASE,
	COLUMN_CHECKSUM,
	COLUMN_PREV,
	COLUMN_ENTRY,
	COLUMN_KEY,
	COLUMN_VALUE,
	COLUMNS,
};

/**
 * struct merge - a run of kv_merge()
 * @salvage: the sources
 * @work: the result
 * @sql: the prepared statements
 * @exact: the most recent state whose sum the list has, or NULL
 * @extends_list: the current source may have a change that the list lacks
 * @is_current: it is as recent as the first source
 * @last_key: the last key that was read from its list
 */
struct merge {
	const struct salvage *salvage;
	struct db *work;
	sqlite3_stmt *sql[STATEMENTS];
	const struct salvage_state *exact;
	bool extends_list;
	bool is_current;
	struct wbuf last_key;
};

unsigned int kv_table_number(const char *name)
{
	unsigned int n = 0;

	while (strcmp(kv_tables[n], name))
		n++;
	return TABLE_STATE_MACHINE + n;
}

/* ---- rows ---- */

/* Run the statement @which, with the columns of @row as its parameters. */
static int store_row(struct merge *m, int which, sqlite3_stmt *row)
{
	sqlite3_stmt *stmt = m->sql[which];
	int i;

	for (i = 0; i < sqlite3_bind_parameter_count(stmt); i++)
		if (sqlite3_bind_value(stmt, i + 1,
				       sqlite3_column_value(row, i)))
			return db_fail(m->work);
	return db_step(m->work, stmt, "");
}

static bool change_is_intact(sqlite3_stmt *row)
{
	struct kv_change c;
	struct rbuf key;
	int i;

	/* The checksum does not cover the types, and SQLite would convert them. */
	for (i = 0; i < COLUMNS; i++)
		if (sqlite3_column_type(row, i) !=
		    (i < COLUMN_KEY ? SQLITE_INTEGER : SQLITE_BLOB))
			return false;

	key = db_blob(row, COLUMN_KEY);
	if (key.len > sizeof(c.key))
		return false;

	c.position = sqlite3_column_int64(row, COLUMN_POSITION);
	c.skip = sqlite3_column_int64(row, COLUMN_SKIP);
	c.revision = sqlite3_column_int64(row, COLUMN_REVISION);
	c.created = sqlite3_column_int64(row, COLUMN_CREATED);
	c.version = sqlite3_column_int64(row, COLUMN_VERSION);
	c.lease = sqlite3_column_int64(row, COLUMN_LEASE);
	c.prev = sqlite3_column_int64(row, COLUMN_PREV);
	c.entry = sqlite3_column_int64(row, COLUMN_ENTRY);
	c.key_len = key.len;
	memcpy(c.key, key.data, key.len);

	return kv_checksum(&c, db_blob(row, COLUMN_VALUE)) ==
	       (uint64_t)sqlite3_column_int64(row, COLUMN_CHECKSUM);
}

static int take_change(void *arg, sqlite3_stmt *row)
{
	struct merge *m = arg;
	int err;

	if (!change_is_intact(row))
		return 0;

	err = store_row(m, ADD_CHANGE, row);
	if (!err && m->extends_list)
		err = store_row(m, DERIVE_KEY, row);
	return err ?: 1;
}

static int note_last_key(void *arg, sqlite3_stmt *row)
{
	struct rbuf key = db_blob(row, 0);
	struct merge *m = arg;

	m->last_key.len = 0;
	put_bytes(&m->last_key, key.data, key.len);
	if (m->last_key.failed)
		return kit_fail(m->work->loop, -ENOMEM, "out of memory");
	return 0;
}

static int take_key(void *arg, sqlite3_stmt *row)
{
	struct merge *m = arg;
	int err;

	err = store_row(m, ADD_KEY, row);
	if (!err && m->is_current)
		err = store_row(m, LIST_KEY, row);
	return err ?: note_last_key(m, row);
}

/* ---- the list of keys ---- */

/*
 * Read the list of @db in both directions from the key in @row, unless that was passed. Return
 * 0 at the end of the list, DB_CUT_SHORT before it, or an error.
 */
static int read_list_around(struct merge *m, struct db *db, sqlite3_stmt *row)
{
	struct rbuf last = rbuf_of(m->last_key.data, m->last_key.len);
	struct rbuf key = db_blob(row, 0);
	int order = memcmp(key.data, last.data, MIN(key.len, last.len));
	int ret;

	if (order < 0 || (order == 0 && key.len <= last.len))
		return DB_CUT_SHORT;

	ret = db_select(db, take_key, m, &key,
			"SELECT * FROM kv WHERE key < ? ORDER BY key DESC");
	if (ret < 0)
		return ret;
	return db_select(db, take_key, m, &key,
			 "SELECT * FROM kv WHERE key >= ?");
}

/* Read the list of @db from both ends. The keys of the history lead to the pages between. */
static int read_list(struct merge *m, struct db *db)
{
	sqlite3_stmt *keys = NULL;
	int ret;

	ret = db_select(db, take_key, m, NULL,
			"SELECT * FROM kv ORDER BY key DESC");
	if (ret != DB_CUT_SHORT)
		return ret;
	m->last_key.len = 0;
	ret = db_select(db, take_key, m, NULL, "SELECT * FROM kv");
	if (ret != DB_CUT_SHORT)
		return ret;

	ret = db_prepare(m->work,
			 "SELECT DISTINCT key FROM kv_history ORDER BY key",
			 &keys);
	if (ret)
		return ret;

	while ((ret = db_step(m->work, keys, "")) > 0) {
		ret = read_list_around(m, db, keys);
		if (ret != DB_CUT_SHORT)
			break;
	}
	sqlite3_finalize(keys);
	return ret;
}

static void match_state(struct merge *m, const struct salvage_state *state,
			uint64_t sum)
{
	if (!state->term || state->sums.table[kv_table_number("kv")] != sum)
		return;
	if (!m->exact || salvage_newer(state, m->exact))
		m->exact = state;
}

/* Set @m->exact. */
static int verify_list(struct merge *m)
{
	const struct salvage *s = m->salvage;
	unsigned int i;
	uint64_t sum;
	int err;

	m->exact = NULL;
	err = sums_scan(m->work, "kv", &sum);
	for (i = 0; !err && i < s->count; i++) {
		match_state(m, &s->sources[i]->readable, sum);
		match_state(m, &s->sources[i]->committed, sum);
	}
	return err;
}

static int note_found(void *found, sqlite3_stmt *row)
{
	*(bool *)found = true;
	return 1;
}

/* The SQL function is_absent(key): whether intact pages show that a source lacks the key. */
static void is_absent(sqlite3_context *context, int argc, sqlite3_value **argv)
{
	struct rbuf key = db_value_of(argv[0]).bytes;
	bool found = false;
	int ret;

	ret = db_select(sqlite3_user_data(context), note_found, &found, &key,
			"SELECT 1 FROM kv WHERE key = ?");
	sqlite3_result_int(context, ret == 0 && !found);
}

/*
 * An older source, or a free page, may have a key that the store has deleted, and whose
 * deletion it has compacted. Such a key is older than a listed one, and is not listed itself.
 */
static int drop_forgotten_keys(struct merge *m)
{
	struct db *best = &m->salvage->sources[0]->db;
	int err;

	db_verify_pages(best, true);
	err = db_exec(
		m->work,
		"DELETE FROM kv WHERE CASE WHEN id IN (SELECT id FROM listed)"
		" OR id > (SELECT ifnull(max(id), 0) FROM listed) THEN 0"
		" ELSE is_absent(key) END",
		"");
	db_verify_pages(best, false);
	return err;
}

/* Add the intact pages of the list of @source, and find out whether the result is exact. */
static int extend_list(struct merge *m, struct source *source)
{
	int err;

	db_verify_pages(&source->db, true);
	err = read_list(m, &source->db);
	db_verify_pages(&source->db, false);
	if (err)
		return err;

	err = verify_list(m);
	if (err || m->exact)
		return err;
	err = drop_forgotten_keys(m);
	if (err)
		return err;
	return verify_list(m);
}

/* ---- the sources ---- */

static bool is_current(const struct merge *m, const struct source *source)
{
	const struct source *best = m->salvage->sources[0];

	if (source->outvoted && !best->outvoted)
		return false;
	return !salvage_newer(&best->readable, &source->readable);
}

/* If a current source has a list that adds up, take that as it is. */
static int take_whole_list(struct merge *m)
{
	struct source *source;
	int err;

	err = salvage_find_table(m->salvage, "kv", kv_table_number("kv"),
				 &source);
	if (err || !source || !is_current(m, source))
		return err;

	m->is_current = true;
	err = read_list(m, &source->db);
	if (err)
		return err;
	return verify_list(m);
}

/* Take what is still lacking from @source: from its tables, or else from @all_pages. */
static int merge_source(struct merge *m, struct source *source, bool all_pages)
{
	uint64_t lacks_value;
	int err;

	m->is_current = is_current(m, source);
	m->extends_list = !m->exact ||
			  salvage_newer(&source->readable, m->exact);
	if (source->outvoted && !m->is_current)
		m->extends_list = false;

	err = db_num(m->work, &lacks_value,
		     "SELECT 1 FROM kv LEFT JOIN kv_history h"
		     " USING (key, id, checksum)"
		     " WHERE kv.version != 0 AND h.rowid IS NULL",
		     "");
	if (err || (!m->extends_list && !lacks_value))
		return err;

	if (all_pages)
		err = db_read_all_pages(&source->db, "kv_history", take_change,
					m);
	else
		err = db_read_reachable(&source->db, "kv_history", take_change,
					m);
	if (err || !m->extends_list)
		return err;
	return extend_list(m, source);
}

int kv_merge(const struct salvage *s, const char *scratch, struct db *work,
	     const struct salvage_state **exact)
{
	struct merge m = { .salvage = s, .work = work };
	unsigned int i;
	int err;

	err = salvage_open_work(s, scratch, schema, work);
	if (err)
		return err;
	if (sqlite3_create_function(work->sql, "is_absent", 1, SQLITE_UTF8,
				    &s->sources[0]->db, is_absent, NULL, NULL))
		return db_fail(work);
	for (i = 0; !err && i < STATEMENTS; i++)
		err = db_prepare(work, statements[i], &m.sql[i]);

	if (!err)
		err = take_whole_list(&m);
	for (i = 0; !err && i < s->count; i++)
		err = merge_source(&m, s->sources[i], false);
	for (i = 0; !err && i < s->count; i++)
		err = merge_source(&m, s->sources[i], true);

	for (i = 0; i < STATEMENTS; i++)
		sqlite3_finalize(m.sql[i]);
	free(m.last_key.data);
	*exact = m.exact;
	return err;
}
