// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Collecting the rows of one state from several sources; see rebuild.h.
 *
 * The state is that of one source, the base, as its sums describe it. Each table is copied
 * in rounds, until its rows add up. A round begins with an empty table, and has three
 * passes, none of which replaces a row:
 *
 *  1. all rows of one source, the primary;
 *  2. from each other source, the range in which the primary has met damage;
 *  3. all rows of each other source, since a lost write leaves no sign.
 *
 * In the first round the base is the primary, and a row from a damaged page counts only if
 * it has a checksum of its own, or if two sources agree on it. A fourth pass then takes the
 * remainder of the base's rows on trial, and the sum decides. In each further round, a
 * source with the same sum is the primary, and all its rows are taken on trial at once.
 */
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>
#include "replica/rebuild.h"

/* Rows from damaged pages that wait for a second source. */
#define DOUBTS_MAX 4096
/* The rows of one step of a scan, in bytes. */
#define STEP_MAX (2 * DB_RECORD_MAX)

enum pass { PASS_PRIMARY, PASS_LOST_RANGE, PASS_EVERYTHING, PASS_REMAINDER };

enum round {
	ROUND_STRICT,
	ROUND_ON_TRIAL,
	ROUND_PARTIAL, /* see rebuild.keeps_partial */
};

struct doubt {
	uint64_t hash;
	const struct source_state *source;
};

/**
 * struct table_copy - the progress of the copy
 * @summary_root: the root page of the table "replica"
 * @log_root: that of the log
 * @table: the number of the current table
 * @root: its root page
 * @without_rowid: it has no rowids
 * @insert: adds a row to it, unless it has that key
 * @round: the kind of the current round
 * @primary: the primary of that round
 * @lost: the range in which the primary has met damage
 * @pass: the current pass
 * @turn: counts the sources of that pass; see source_in_turn()
 * @scan: the position in the source that is being asked
 * @rows: the slices of the current step that have arrived
 * @doubts: the entries of @doubt
 * @doubt: the hashes of rows from damaged pages
 */
struct table_copy {
	uint64_t summary_root;
	uint64_t log_root;
	unsigned int table;
	uint64_t root;
	bool without_rowid;
	sqlite3_stmt *insert;
	enum round round;
	struct source_state *primary;
	struct db_range lost;
	enum pass pass;
	unsigned int turn;
	struct db_scan scan;
	struct wbuf rows;
	unsigned int doubts;
	struct doubt doubt[DOUBTS_MAX];
};

static bool table_is_complete(const struct rebuild *rb, unsigned int table)
{
	/* Without a last entry, the base has no sums. */
	return rb->base->term &&
	       rb->r.sums.table[table] == rb->base->sums.table[table];
}

bool rebuild_is_complete(const struct rebuild *rb, const char *name)
{
	unsigned int n;

	for (n = 0; rsm_table(&rb->r, n); n++)
		if (!strcmp(rsm_table(&rb->r, n), name))
			return table_is_complete(rb, n);
	return false;
}

const char *rebuild_incomplete(const struct rebuild *rb, const char *except)
{
	const char *name;
	unsigned int n;

	for (n = TABLE_STATE_MACHINE; (name = rsm_table(&rb->r, n)); n++)
		if (strcmp(name, except) && !table_is_complete(rb, n))
			return name;
	return NULL;
}

int rebuild_lacks(struct rebuild *rb, const char *fmt, ...)
{
	char what[CAUSE_MAX / 2];
	va_list args;

	va_start(args, fmt);
	vsnprintf(what, sizeof(what), fmt, args);
	va_end(args);
	return kit_fail(rb->r.loop, -ENODATA, "no running replica has %s",
			what);
}

/* ---- the new database ---- */

/* Prepare a statement that adds a row to @table, unless it has that key. */
static int prepare_insert(struct rebuild *rb, const char *table,
			  sqlite3_stmt **insert)
{
	sqlite3_str *text;
	uint64_t columns;
	char *sql;
	int err;

	err = db_num(&rb->r.db, &columns,
		     "SELECT count(*) FROM pragma_table_info(?)", "t", table);
	if (err)
		return err;

	text = sqlite3_str_new(NULL);
	sqlite3_str_appendf(text, "INSERT OR IGNORE INTO %s VALUES (?", table);
	while (columns-- > 1)
		sqlite3_str_appendall(text, ", ?");
	sqlite3_str_appendall(text, ")");

	sql = sqlite3_str_finish(text);
	err = db_prepare(&rb->r.db, sql, insert);
	sqlite3_free(sql);
	return err;
}

static int insert_row(struct rebuild *rb, sqlite3_stmt *insert,
		      const struct db_row *row)
{
	/* A row that is older than a column of its table lacks that column. */
	if (!row->columns ||
	    row->columns > sqlite3_bind_parameter_count(insert))
		return 0;

	sqlite3_clear_bindings(insert);
	if (db_row_bind(row, insert) != SQLITE_OK)
		return db_fail(&rb->r.db);
	return db_step(&rb->r.db, insert, "");
}

static int empty_table(struct rebuild *rb, const char *table)
{
	char *sql = sqlite3_mprintf("DELETE FROM %s", table);
	int err = db_exec(&rb->r.db, sql, "");

	sqlite3_free(sql);
	return err;
}

/* Make the summary of @s, if it has one, the only row of the table "replica". */
static int load_summary(struct rebuild *rb, const struct source_state *s)
{
	struct rbuf unread = rbuf_of(s->summary.data, s->summary.len);
	sqlite3_stmt *insert = NULL;
	struct db_row row;
	int err;

	err = empty_table(rb, "replica");
	if (err || !db_row_get(&unread, &row))
		return err;

	err = prepare_insert(rb, "replica", &insert);
	if (!err)
		err = insert_row(rb, insert, &row);
	sqlite3_finalize(insert);
	return err;
}

/* ---- describing the sources ---- */

/* Take the store's id and the sums of the local tables from the summary of @s. */
static int examine_summary(struct rebuild *rb, struct source_state *s)
{
	sqlite3_stmt *row = NULL;
	int ret;

	ret = load_summary(rb, s);
	if (!ret)
		ret = db_prepare(&rb->r.db,
				 "SELECT id, local_sums, fenced FROM replica",
				 &row);
	if (!ret)
		ret = db_step(&rb->r.db, row, "");

	if (ret > 0) {
		struct rbuf local_sums = db_blob(row, 1);

		s->id = sqlite3_column_int64(row, 0);
		s->fenced = sqlite3_column_int(row, 2);
		sums_get(local_sums, &s->sums);
		ret = local_sums.failed ? rsm_nomem(&rb->r) : 0;
	}
	sqlite3_finalize(row);
	return ret;
}

static int take_description(struct rebuild *rb, struct rbuf b)
{
	struct source_state *s = rb->asked;
	struct rbuf summary;
	int i;

	s->id = get_num(&b, 8);
	s->term = get_num(&b, 8);
	s->index = get_num(&b, 8);
	for (i = 0; i < TABLES_MAX; i++)
		s->sums.table[i] = get_num(&b, 8);
	summary = get_blob(&b);
	if (!rbuf_done(&b) || s->index > INT64_MAX)
		return 0;

	s->found = true;
	put_bytes(&s->summary, summary.data, summary.len);
	if (s->summary.failed)
		return rsm_nomem(&rb->r);
	return examine_summary(rb, s);
}

static int compare_numbers(uint64_t a, uint64_t b)
{
	if (a == b)
		return 0;
	return a < b ? -1 : 1;
}

/* The most recent source comes first; among equals a healthy one, and then the own one. */
static int compare_sources(const void *left, const void *right)
{
	const struct source_state *a = left, *b = right;
	unsigned int preferred = SOURCE_HEALTHY | SOURCE_OWN;

	if (a->found != b->found)
		return compare_numbers(b->found, a->found);
	if (a->term != b->term)
		return compare_numbers(b->term, a->term);
	if (a->index != b->index)
		return compare_numbers(b->index, a->index);
	if ((a->flags ^ b->flags) & preferred)
		return compare_numbers(b->flags & preferred,
				       a->flags & preferred);
	return compare_numbers(a->place, b->place);
}

static void next_description(struct rebuild *rb)
{
	rb->asked++;
	if (rb->asked < rb->sources + rb->count)
		return;

	qsort(rb->sources, rb->count, sizeof(*rb->sources), compare_sources);
	while (rb->count && !rb->sources[rb->count - 1].found)
		rb->count--;
	rb->stage = REBUILD_DESCRIBED;
}

/* ---- rows ---- */

static const char *current_table(const struct rebuild *rb)
{
	return rsm_table(&rb->r, rb->copy->table);
}

static bool rows_have_checksums(const struct rebuild *rb)
{
	const char *checked = rb->r.ops->checked_table;

	if (rb->copy->table == TABLE_LOG)
		return true;
	return checked && !strcmp(checked, current_table(rb));
}

/* Return whether another source has had the same @row in a damaged page. */
static bool is_confirmed(struct rebuild *rb, const struct db_row *row)
{
	uint64_t hash = db_hash(row->rowid, row->record.data, row->record.len);
	struct table_copy *c = rb->copy;
	unsigned int i;

	for (i = 0; i < c->doubts; i++)
		if (c->doubt[i].hash == hash)
			return c->doubt[i].source != rb->asked;

	if (c->doubts < DOUBTS_MAX)
		c->doubt[c->doubts++] = (struct doubt){ hash, rb->asked };
	return false;
}

static bool is_acceptable(struct rebuild *rb, const struct db_row *row)
{
	const struct table_copy *c = rb->copy;

	if (c->table == TABLE_LOG)
		return source_entry_is_intact(row);
	if (rows_have_checksums(rb))
		return rb->r.ops->check_row(row);

	if (!row->suspect || c->pass == PASS_REMAINDER)
		return true;
	if (c->round == ROUND_ON_TRIAL && c->pass == PASS_PRIMARY)
		return true;
	return is_confirmed(rb, row);
}

static int take_rows(struct rebuild *rb, struct rbuf rows)
{
	struct table_copy *c = rb->copy;
	struct db_row row;
	int err;

	while (db_row_get(&rows, &row)) {
		/* A source that is ahead of the base has further rows. */
		if (c->pass != PASS_PRIMARY && table_is_complete(rb, c->table))
			break;

		if (!c->without_rowid)
			row.value[0] = db_integer(row.rowid);
		if (!is_acceptable(rb, &row))
			continue;

		err = insert_row(rb, c->insert, &row);
		if (err)
			return err;
	}
	return sums_check_tracking(&rb->r);
}

/* ---- passes, rounds and tables ---- */

static bool has_same_sum(const struct rebuild *rb, const struct source_state *s)
{
	unsigned int table = rb->copy->table;

	if (s == rb->base)
		return true;
	return s->term && s->sums.table[table] == rb->base->sums.table[table];
}

/*
 * Return the source whose turn it is, or NULL if that turn is skipped. The sources have two
 * turns each. Those with the right sum use the first, since they have no rows of another
 * state.
 */
static struct source_state *source_in_turn(struct rebuild *rb)
{
	const struct table_copy *c = rb->copy;
	struct source_state *s = &rb->sources[c->turn % rb->count];
	bool first_turn = c->turn < rb->count;

	if (!s->found || s == c->primary || has_same_sum(rb, s) != first_turn)
		return NULL;
	if (c->round == ROUND_PARTIAL && !first_turn)
		return NULL;
	return s;
}

static void start_scan(struct rebuild *rb, struct source_state *s,
		       struct db_range wanted)
{
	struct table_copy *c = rb->copy;

	/* The keys of these tables are indexes, and the state ends with that of the base. */
	if (c->table < TABLE_STATE_MACHINE && s != rb->base && rb->base->term)
		wanted.last = MIN(wanted.last, (int64_t)rb->base->index);

	rb->asked = s;
	c->rows.len = 0;
	db_scan_start(&c->scan, c->root, c->without_rowid, wanted);
}

/* Start the next scan of the round, or return false. */
static bool next_scan(struct rebuild *rb)
{
	struct table_copy *c = rb->copy;
	struct source_state *s;

	if (c->pass == PASS_PRIMARY) {
		c->lost = c->scan.done ? c->scan.lost : DB_ALL_ROWS;
		c->pass = db_range_is_empty(c->lost) ? PASS_EVERYTHING :
						       PASS_LOST_RANGE;
	}

	for (; c->pass < PASS_REMAINDER; c->pass++, c->turn = 0) {
		while (c->turn < 2 * rb->count) {
			s = source_in_turn(rb);
			c->turn++;
			if (!s)
				continue;

			start_scan(rb, s,
				   c->pass == PASS_LOST_RANGE ? c->lost :
								DB_ALL_ROWS);
			return true;
		}
	}

	if (c->turn || c->round != ROUND_STRICT || rows_have_checksums(rb))
		return false;
	c->turn++;
	start_scan(rb, c->primary, c->lost);
	return true;
}

static int start_round(struct rebuild *rb, enum round round,
		       const struct source_state *primary)
{
	struct table_copy *c = rb->copy;

	c->round = round;
	c->primary = &rb->sources[primary - rb->sources];
	c->pass = PASS_PRIMARY;
	c->turn = 0;
	start_scan(rb, c->primary, DB_ALL_ROWS);
	return empty_table(rb, current_table(rb));
}

/* Start the next round of an incomplete table. Return 1, 0 if there is none, or an error. */
static int next_round(struct rebuild *rb)
{
	const struct table_copy *c = rb->copy;
	const struct source_state *s = rb->sources;

	/* A row with a checksum needs no trial, so the first round has found them all. */
	if (rows_have_checksums(rb) || c->round == ROUND_PARTIAL)
		return 0;

	if (c->round == ROUND_ON_TRIAL)
		s = c->primary + 1;
	for (; s < rb->sources + rb->count; s++)
		if (s->found && has_same_sum(rb, s))
			return start_round(rb, ROUND_ON_TRIAL, s) ?: 1;

	if (!rb->keeps_partial && c->table != TABLE_TERMS)
		return 0;
	return start_round(rb, ROUND_PARTIAL, rb->base) ?: 1;
}

static int start_table(struct rebuild *rb, unsigned int table)
{
	const char *name = rsm_table(&rb->r, table);
	struct table_copy *c = rb->copy;
	uint64_t without_rowid;
	int err;

	sqlite3_finalize(c->insert);
	c->insert = NULL;
	if (!name) {
		rb->stage = REBUILD_COPIED;
		return 0;
	}

	err = db_root_page(&rb->r.db, name, &c->root);
	if (err)
		return err;
	err = db_num(&rb->r.db, &without_rowid,
		     "SELECT sql LIKE '%WITHOUT ROWID' FROM sqlite_master"
		     " WHERE name = ?",
		     "t", name);
	if (err)
		return err;
	err = prepare_insert(rb, name, &c->insert);
	if (err)
		return err;

	c->table = table;
	c->without_rowid = without_rowid;
	c->doubts = 0;
	return start_round(rb, ROUND_STRICT, rb->base);
}

/* The current scan has ended, or its source has failed. */
static int end_scan(struct rebuild *rb)
{
	int ret;

	if (!table_is_complete(rb, rb->copy->table)) {
		if (next_scan(rb))
			return 0;
		ret = next_round(rb);
		if (ret)
			return MIN(ret, 0);
	}
	return start_table(rb, rb->copy->table + 1);
}

static int take_slice(struct rebuild *rb, struct rbuf b)
{
	struct table_copy *c = rb->copy;
	struct db_scan next;
	uint64_t size, hash;
	int err;

	db_scan_get(&b, &next);
	size = get_num(&b, 4);
	hash = get_num(&b, 8);
	put_bytes(&c->rows, b.data, b.len);
	if (c->rows.failed)
		return rsm_nomem(&rb->r);
	if (!b.failed && b.len && c->rows.len < size && size <= STEP_MAX)
		return 0;

	if (b.failed || hash != db_hash(0, c->rows.data, c->rows.len)) {
		rb->asked->found = false;
		return end_scan(rb);
	}

	err = take_rows(rb, rbuf_of(c->rows.data, c->rows.len));
	if (err)
		return err;

	c->rows.len = 0;
	c->scan = next;
	if (next.done ||
	    (c->pass != PASS_PRIMARY && table_is_complete(rb, c->table)))
		return end_scan(rb);
	return 0;
}

/* ---- the interface ---- */

void rebuild_put_query(const struct rebuild *rb, struct wbuf *b)
{
	const struct table_copy *c = rb->copy;
	bool describing = rb->stage == REBUILD_DESCRIBING;

	put_num(b, describing ? SOURCE_DESCRIBE : SOURCE_ROWS, 1);
	put_num(b, c->summary_root, 4);
	put_num(b, c->log_root, 4);
	if (describing)
		return;

	db_scan_put(b, &c->scan);
	put_num(b, c->rows.len, 4);
}

int rebuild_take_reply(struct rebuild *rb, struct rbuf reply)
{
	int err;

	/* A commit for each reply keeps the write-ahead log short. */
	err = db_exec(&rb->r.db, "BEGIN", "");
	if (err)
		return err;

	if (rb->stage == REBUILD_DESCRIBING) {
		err = take_description(rb, reply);
		next_description(rb);
	} else {
		err = take_slice(rb, reply);
	}
	if (err)
		return err;
	return db_exec(&rb->r.db, "COMMIT", "");
}

int rebuild_run(struct rebuild *rb, char *const *paths)
{
	struct source sources[SOURCES_MAX] = {};
	struct wbuf query = {}, reply = {};
	unsigned int place;
	int err = 0;

	while (!err && rebuild_asks(rb)) {
		place = rb->asked->place;
		query.len = 0;
		reply.len = 0;

		rebuild_put_query(rb, &query);
		source_reply(&sources[place], paths[place],
			     rbuf_of(query.data, query.len), &reply);
		if (query.failed || reply.failed)
			err = rsm_nomem(&rb->r);
		else
			err = rebuild_take_reply(rb, rbuf_of(reply.data,
							     reply.len));
	}

	for (place = 0; place < SOURCES_MAX; place++)
		source_close(&sources[place]);
	free(query.data);
	free(reply.data);
	return err;
}

int rebuild_remove_foreign_entries(struct rebuild *rb)
{
	if (table_is_complete(rb, TABLE_LOG))
		return 0;

	/* Another disk may have an entry of the same index from a term that has lost. */
	return db_exec(
		&rb->r.db,
		"DELETE FROM log WHERE term IS NOT (SELECT term FROM terms"
		" WHERE terms.idx <= log.idx ORDER BY terms.idx DESC)",
		"");
}

/* Give the tables the version of the summary, and so the root pages of its database. */
static int create_tables(struct rebuild *rb)
{
	struct rsm *r = &rb->r;
	uint64_t number;
	int err;

	err = db_num(&r->db, &number, "SELECT version FROM replica", "");
	if (err)
		return err;
	if (!number)
		return version_convert(r, version_newest(r));

	err = version_check(r, "the store", store_version_of(number));
	if (err)
		return err;
	return version_convert(r, store_version_of(number));
}

int rebuild_copy(struct rebuild *rb, const struct source_state *base)
{
	int err;

	/* A new database is cheaper than the deletion of all rows. */
	if (rb->base) {
		err = log_create(&rb->r);
		if (err)
			return err;
	}

	rb->base = base;
	rb->stage = REBUILD_COPYING;
	err = load_summary(rb, base);
	if (err)
		return err;
	err = create_tables(rb);
	if (err)
		return err;
	return start_table(rb, TABLE_LOG);
}

void rebuild_add(struct rebuild *rb, unsigned int place, unsigned int flags)
{
	rb->sources[rb->count++] =
		(struct source_state){ .place = place, .flags = flags };
}

int rebuild_new(struct rebuild **out, struct gsock_loop *loop, const char *dir,
		const struct rsm_ops *ops, void *arg)
{
	struct rebuild *rb = calloc(1, sizeof(*rb));
	int err;

	*out = rb;
	if (!rb)
		return kit_fail(loop, -ENOMEM, "out of memory");

	rb->ops = *ops;
	rb->ops.unload = NULL;
	rb->r.loop = loop;
	rb->r.ops = &rb->ops;
	rb->r.arg = arg;
	rb->r.stamp_fd = -1;
	rb->r.dir = sqlite3_mprintf("%s", dir);
	rb->asked = rb->sources;
	rb->copy = calloc(1, sizeof(*rb->copy));
	if (!rb->r.dir || !rb->copy)
		return rsm_nomem(&rb->r);

	err = log_create(&rb->r);
	if (err)
		return err;
	err = db_root_page(&rb->r.db, "replica", &rb->copy->summary_root);
	if (err)
		return err;
	return db_root_page(&rb->r.db, "log", &rb->copy->log_root);
}

void rebuild_free(struct rebuild *rb)
{
	unsigned int i;

	if (!rb)
		return;

	if (rb->copy) {
		sqlite3_finalize(rb->copy->insert);
		free(rb->copy->rows.data);
		free(rb->copy);
	}
	for (i = 0; i < SOURCES_MAX; i++)
		free(rb->sources[i].summary.data);

	log_finalize(&rb->r);
	db_abandon(&rb->r.db);
	if (rb->r.dir)
		db_rebuild_discard(rb->r.dir);

	sqlite3_free(rb->r.dir);
	free(rb->r.encoded_sums.data);
	free(rb->r.result.data);
	free(rb);
}
