// SPDX-License-Identifier: LGPL-2.1-or-later
/* Finding out what damaged replicas have, and collecting their log; see salvage.h. */
#include <stdio.h>
#include <sys/param.h>
#include "client/protocol.h"
#include "db/db.h"
#include "disk/compat.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "disk/stamp.h"
#include "disk/storage.h"
#include "disk/sums.h"
#include "port/port.h"
#include "port/wire.h"
#include "replica/salvage.h"
#include "state/ops.h"
#include "state/replica.h"

bool salvage_newer(const struct salvage_state *a, const struct salvage_state *b)
{
	if (a->term != b->term)
		return a->term > b->term;
	return a->index > b->index;
}

/* Return 1 if the column @checksum of @row is the hash of the others; 0; or an error. */
static int row_is_intact(struct db *db, sqlite3_stmt *row, int checksum)
{
	uint64_t hash;
	size_t bytes;
	int err;

	err = db_hash_row(db, row, checksum, &hash, &bytes);
	if (err)
		return err;
	return hash && hash == (uint64_t)sqlite3_column_int64(row, checksum);
}

/* ---- describing a source ---- */

static int read_stamp(struct source *source, struct gsock_loop *loop)
{
	struct stamp stamp;

	if (stamp_peek(source->dir, &stamp))
		return kit_fail(loop, -ENOMEM, "out of memory");

	source->has_stamp = stamp.disk_id != 0;
	source->outvoted = stamp.damaged == DAMAGE_OUTVOTED;
	source->disk_id = stamp.disk_id;
	source->id = stamp.id;
	source->committed.term = stamp.term;
	source->committed.index = stamp.index;
	memcpy(source->committed.sums.table, stamp.sums, sizeof(stamp.sums));
	return 0;
}

/* Return the number of the column @name of @row, or -1, for which SQLite yields NULL. */
static int column(sqlite3_stmt *row, const char *name)
{
	int i;

	for (i = 0; i < sqlite3_column_count(row); i++)
		if (!sqlite3_stricmp(sqlite3_column_name(row, i), name))
			return i;
	return -1;
}

static int take_summary(void *arg, sqlite3_stmt *row)
{
	struct source *source = arg;
	struct roster roster;
	struct rbuf bytes;
	const void *type;
	int intact;

	intact = row_is_intact(&source->db, row, column(row, "checksum"));
	if (intact <= 0)
		return intact;

	type = sqlite3_column_text(row, column(row, "type"));
	source->is_program = !sqlite3_stricmp(type, program_ops.type);
	source->id = (uint64_t)sqlite3_column_int64(row, column(row, "id")) ?:
			     source->id;
	source->disk_id = sqlite3_column_int64(row, column(row, "disk_id"));
	source->version = sqlite3_column_int64(row, column(row, "version"));
	sums_get(db_blob(row, column(row, "local_sums")),
		 &source->readable.sums);

	bytes = db_blob(row, column(row, "store"));
	snprintf(source->name, sizeof(source->name), "%.*s", (int)bytes.len,
		 bytes.data);

	bytes = db_blob(row, column(row, "roster"));
	roster_get(&bytes, &roster);
	if (rbuf_done(&bytes)) {
		source->roster = roster;
		source->origin_id = roster.origin.id;
	}
	return 1;
}

/* Make the entry in @row the readable state, if it is intact and later. */
static int take_last_entry(void *arg, sqlite3_stmt *row)
{
	struct source *source = arg;
	struct salvage_state state = {};
	int intact = row_is_intact(&source->db, row, LOG_HASH);

	if (intact <= 0)
		return intact;

	state.term = sqlite3_column_int64(row, LOG_TERM);
	state.index = sqlite3_column_int64(row, LOG_INDEX);
	sums_get(db_blob(row, LOG_SUMS), &state.sums);
	if (salvage_newer(&state, &source->readable))
		source->readable = state;
	return 1;
}

static int read_end_of_log(struct source *source)
{
	int ret;

	ret = db_select(&source->db, take_last_entry, source, NULL,
			"SELECT * FROM log ORDER BY idx DESC LIMIT 1");
	if (ret < 0 || source->readable.term)
		return MIN(ret, 0);

	/* The other tables may be current, although the last entry is damaged. */
	source->readable = source->committed;
	if (source->has_stamp)
		return 0;
	return db_read_reachable(&source->db, "log", take_last_entry, source);
}

static int load_copy(struct source *source, struct gsock_loop *loop,
		     const char *scratch, unsigned int number,
		     const struct rsm_ops *ops)
{
	char *schema = log_schema(ops->schema);
	int err;

	if (!schema)
		return kit_fail(loop, -ENOMEM, "out of memory");

	db_discard(&source->db);
	err = db_open_scratch(&source->db, loop, scratch, number, schema);
	sqlite3_free(schema);
	if (err)
		return err;
	return db_load_damaged(&source->db, source->dir, DB_FILE);
}

static bool has_schema_of_program(struct source *source)
{
	return db_select(&source->db, NULL, NULL, NULL,
			 "SELECT 1 FROM snapshot LIMIT 0") == 0;
}

/* The rows of an unknown version would all pass for damaged. */
static int check_version(struct source *source, const struct rsm_ops *ops)
{
	struct store_version version = store_version_of(source->version);
	const struct storage st = { .loop = source->db.loop,
				    .schema = rsm_schema(ops) };

	if (!source->version)
		return 0;
	/* A snapshot is opaque here, so the version of a program does not matter. */
	if (source->is_program)
		version.machine = ops->version;

	return compat_check(&st, source->dir, version);
}

int source_open(struct source *source, struct gsock_loop *loop, const char *dir,
		const char *scratch, unsigned int number,
		const struct rsm_ops *ops)
{
	int ret;

	*source = (struct source){ .dir = dir };
	ret = read_stamp(source, loop);
	if (ret)
		return ret;
	ret = load_copy(source, loop, scratch, number, ops);
	if (ret)
		return ret;
	ret = read_end_of_log(source);
	if (ret)
		return ret;

	source->is_program = has_schema_of_program(source);
	ret = db_select(&source->db, take_summary, source, NULL,
			"SELECT * FROM replica");
	if (ret < 0)
		return ret;

	/* The stamp follows a commit, so a crash can leave it behind. */
	if (salvage_newer(&source->readable, &source->committed))
		source->committed = source->readable;

	/* A damaged first page was replaced before the summary could tell the schema. */
	if (source->is_program && !has_schema_of_program(source)) {
		ret = load_copy(source, loop, scratch, number, &program_ops);
		if (ret)
			return ret;
	}
	return check_version(source, ops);
}

/* ---- whole tables ---- */

struct table_sum {
	struct db *db;
	uint64_t sum;
};

static int add_row(void *arg, sqlite3_stmt *row)
{
	struct table_sum *total = arg;
	uint64_t hash;
	size_t bytes;
	int err;

	err = db_hash_row(total->db, row, -1, &hash, &bytes);
	total->sum += hash;
	return err;
}

int source_has_table(struct source *source, const char *table, unsigned int n)
{
	struct table_sum total = { .db = &source->db };
	int ret;

	ret = db_select(total.db, add_row, &total, NULL, "SELECT * FROM %s",
			table);
	if (ret || !source->readable.term)
		return MIN(ret, 0);
	return total.sum == source->readable.sums.table[n] ||
	       total.sum == source->committed.sums.table[n];
}

static bool has_disk(const struct salvage *s, uint64_t disk_id)
{
	unsigned int i;

	for (i = 0; i < s->count; i++)
		if (s->sources[i]->disk_id == disk_id)
			return true;
	return false;
}

static const struct roster *newest_roster(const struct salvage *s)
{
	unsigned int i;

	for (i = 0; i < s->count; i++)
		if (s->sources[i]->roster.size)
			return &s->sources[i]->roster;
	return NULL;
}

bool salvage_lacks_majority(const struct salvage *s)
{
	const struct roster *roster = newest_roster(s);
	int i, absent = 0;

	if (!roster)
		return s->count == 1;

	for (i = 0; i < roster->size; i++)
		if (roster->disk_id[i] && !has_disk(s, roster->disk_id[i]))
			absent++;
	return absent >= roster_quorum(roster);
}

int salvage_find_table(const struct salvage *s, const char *table,
		       unsigned int n, struct source **found)
{
	unsigned int i;
	int ret;

	*found = NULL;
	for (i = 0; i < s->count; i++) {
		ret = source_has_table(s->sources[i], table, n);
		if (ret > 0)
			*found = s->sources[i];
		if (ret)
			return MIN(ret, 0);
	}
	return 0;
}

/* ---- the sources of a store ---- */

static bool is_better(const struct source *a, const struct source *b)
{
	if (salvage_newer(&b->readable, &a->readable))
		return false;
	return salvage_newer(&a->readable, &b->readable) || b->outvoted;
}

int salvage_add(struct salvage *s, struct source *source)
{
	unsigned int i;

	if (s->count == SOURCES_MAX)
		return kit_fail(source->db.loop, -E2BIG,
				"one store cannot have so many replicas");

	for (i = s->count++; i && is_better(source, s->sources[i - 1]); i--)
		s->sources[i] = s->sources[i - 1];
	s->sources[i] = source;

	if (!s->latest ||
	    salvage_newer(&source->committed, &s->latest->committed))
		s->latest = source;
	return 0;
}

int salvage_open_work(const struct salvage *s, const char *scratch,
		      const char *schema, struct db *work)
{
	int err;

	err = db_open_scratch(work, s->latest->db.loop, scratch, 0, schema);
	if (err)
		return err;
	err = db_exec(work, "PRAGMA journal_mode = MEMORY", "");
	if (err)
		return err;
	return db_exec(work, "BEGIN", "");
}

/* ---- the log of a program ---- */

/**
 * struct log_merge - a run of salvage_program_log()
 * @work: receives the entries
 * @terms: the most recent source whose table "terms" is intact, or NULL
 * @last_term: the term of the most recent readable entry
 */
struct log_merge {
	struct db *work;
	struct source *terms;
	uint64_t last_term;
};

/*
 * Return 1 if the entry at @term and @index is known to belong to the most recent log; 0; or
 * an error. A disk may have another entry of the same index, from a term that has lost.
 */
static int is_in_log(struct log_merge *merge, uint64_t term, uint64_t index)
{
	uint64_t expected;
	int err;

	if (term == merge->last_term)
		return 1;
	if (!merge->terms)
		return 0;

	err = db_num(&merge->terms->db, &expected,
		     "SELECT term FROM terms WHERE idx <= ? ORDER BY idx DESC",
		     "n", index);
	return err ?: term == expected;
}

/* Take an entry from a source whose whole log is a part of the most recent one. */
static int take_entry(void *arg, sqlite3_stmt *row)
{
	struct log_merge *merge = arg;
	int ret = row_is_intact(merge->work, row, LOG_HASH);

	if (ret <= 0)
		return ret;

	ret = db_exec(merge->work,
		      "INSERT OR IGNORE INTO log VALUES (?, ?, ?, ?)", "nnnb",
		      (uint64_t)sqlite3_column_int64(row, LOG_INDEX),
		      (uint64_t)sqlite3_column_int64(row, LOG_KIND),
		      (uint64_t)sqlite3_column_int64(row, LOG_REJECTION),
		      db_blob(row, column(row, "data")));
	return ret ?: 1;
}

static int take_entry_if_in_log(void *arg, sqlite3_stmt *row)
{
	int ret = is_in_log(arg, sqlite3_column_int64(row, LOG_TERM),
			    sqlite3_column_int64(row, LOG_INDEX));

	return ret > 0 ? take_entry(arg, row) : ret;
}

static int merge_source(struct log_merge *merge, struct source *source,
			struct source **snapshot)
{
	int ret;

	ret = db_read_all_pages(&source->db, "log", take_entry_if_in_log,
				merge);
	if (ret)
		return ret;

	/* Logs that share an entry agree up to it, and so do their snapshots. */
	ret = is_in_log(merge, source->readable.term, source->readable.index);
	if (ret <= 0)
		return ret;
	ret = db_read_reachable(&source->db, "log", take_entry, merge);
	if (ret || *snapshot)
		return ret;

	ret = source_has_table(source, "snapshot", TABLE_STATE_MACHINE);
	if (ret > 0)
		*snapshot = source;
	return MIN(ret, 0);
}

int salvage_program_log(const struct salvage *s, const char *scratch,
			struct db *work, struct source **snapshot)
{
	struct log_merge merge = { .work = work,
				   .last_term = s->sources[0]->readable.term };
	unsigned int i;
	int err;

	*snapshot = NULL;
	err = salvage_open_work(s, scratch,
				"CREATE TABLE log (idx INTEGER PRIMARY KEY, "
				"kind, rejection, data)",
				work);
	if (err)
		return err;

	/* The table of an earlier term does not tell where that term has ended. */
	err = salvage_find_table(s, "terms", TABLE_TERMS, &merge.terms);
	if (merge.terms && merge.terms->readable.term != merge.last_term)
		merge.terms = NULL;

	for (i = 0; !err && i < s->count; i++)
		err = merge_source(&merge, s->sources[i], snapshot);
	return err;
}
