// SPDX-License-Identifier: LGPL-2.1-or-later
/* The replica's database: its summary, its log, and the application of entries. */
#include <inttypes.h>
#include "replica/replica.h"

/* "gsr3" */
#define APPLICATION_ID 0x67737233
#define DB_FILE "replica.db"
#define STAMP_FILE "replica.stamp"

/* The table "terms" has the first index of each term, and is never compacted. */
static const char schema[] =
	"CREATE TABLE replica (type, store, name, fenced, id, parent, promised,"
	" durable, roster_index, roster, copied, disk_id);"
	"CREATE TABLE log (idx INTEGER PRIMARY KEY, term, kind, client, seq,"
	" changes, result, data);"
	"CREATE TABLE terms (idx INTEGER PRIMARY KEY, term);";

static const char *const statements[SQL_COUNT] = {
	[SQL_BEGIN] = "BEGIN",
	[SQL_COMMIT] = "COMMIT",
	[SQL_APPEND] = "INSERT INTO log VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
	[SQL_FIND] = ("SELECT idx, result FROM log WHERE idx > ? AND client = ?"
		      " AND seq = ? AND kind = 0 ORDER BY idx DESC"),
};

void disk_put(struct wbuf *b, const struct disk *disk)
{
	put_num(b, disk->disk_id, 8);
	put_num(b, disk->id, 8);
	put_num(b, disk->parent, 8);
	put_num(b, disk->promised, 8);
	put_num(b, disk->term, 8);
	put_num(b, disk->index, 8);
	put_num(b, disk->durable, 8);
	put_num(b, disk->roster_index, 8);
	put_num(b, disk->copied, 1);
	roster_put(b, &disk->roster);
}

void disk_get(struct rbuf *b, struct disk *disk)
{
	disk->disk_id = get_num(b, 8);
	disk->id = get_num(b, 8);
	disk->parent = get_num(b, 8);
	disk->promised = get_num(b, 8);
	disk->term = get_num(b, 8);
	disk->index = get_num(b, 8);
	disk->durable = get_num(b, 8);
	disk->roster_index = get_num(b, 8);
	disk->copied = get_num(b, 1);
	roster_get(b, &disk->roster);
	if (!disk->disk_id)
		b->failed = true;
}

bool disk_newer(const struct disk *a, const struct disk *b)
{
	return a->term != b->term ? a->term > b->term : a->index > b->index;
}

int log_callback(struct rsm *r, int err)
{
	int code;

	if (err >= 0)
		return r->result.failed ? rsm_nomem(r) : 0;
	if (r->stopped)
		return err;
	code = sqlite3_errcode(r->db.sql);
	if (code && code != SQLITE_ROW && code != SQLITE_DONE)
		return db_fail(&r->db);
	return kit_fail(r->loop, err, "%s: the state machine has failed: %s",
			r->db.path, strerror(-err));
}

static int corrupt(struct rsm *r)
{
	return kit_fail(r->loop, -EUCLEAN, "%s: the log is corrupt",
			r->db.path);
}

int log_begin(struct rsm *r)
{
	if (r->batch)
		return 0;
	r->batch = true;
	return db_step(&r->db, r->sql[SQL_BEGIN], "");
}

int log_stamp(struct rsm *r, bool sync)
{
	struct stamp stamp = { r->stamp.identity, htole64(r->disk.promised),
			       htole64(r->disk.term), htole64(r->disk.index) };
	int err;

	if (!sync && !memcmp(&stamp, &r->stamp, sizeof(stamp)))
		return 0;
	r->stamp = stamp;
	err = db_stamp_write(r->stamp_fd, &stamp, sizeof(stamp), sync);
	if (err)
		return kit_fail(r->loop, err, "%s: cannot write %s: %s",
				r->db.path, STAMP_FILE, strerror(-err));
	return 0;
}

int log_commit(struct rsm *r)
{
	if (!r->batch)
		return 0;
	r->batch = false;
	return db_step(&r->db, r->sql[SQL_COMMIT], "") ?: log_stamp(r, false);
}

int log_save(struct rsm *r)
{
	const struct disk *d = &r->disk;
	struct wbuf roster = {};
	int err;

	roster_put(&roster, &d->roster);
	if (roster.failed) {
		free(roster.data);
		return rsm_nomem(r);
	}

	r->saved_durable = d->durable;
	err = db_exec(&r->db,
		      "REPLACE INTO replica (rowid, type, store, name, fenced,"
		      " id, parent, promised, durable, roster_index, roster,"
		      " copied, disk_id)"
		      " VALUES (1, ?, ?, ?, 0, ?, ?, ?, ?, ?, ?, ?, ?)",
		      "tttnnnnnbnn", r->ops->type, r->store, r->name, d->id,
		      d->parent, d->promised, d->durable, d->roster_index,
		      rbuf_of(roster.data, roster.len), (uint64_t)d->copied,
		      d->disk_id);
	free(roster.data);
	return err;
}

int log_term(struct rsm *r, uint64_t index, uint64_t *term)
{
	return db_num(&r->db, term, "SELECT term FROM log WHERE idx = ?", "n",
		      index);
}

int log_past_term(struct rsm *r, uint64_t index, uint64_t *term)
{
	return db_num(&r->db, term,
		      "SELECT term FROM terms WHERE idx <= ? ORDER BY idx DESC",
		      "n", index);
}

int log_preserve(struct rsm *r)
{
	int parent_len = strlen(r->db.path) - strlen(DB_FILE);
	char *dir;
	int err;

	/* The name identifies the contents, so a repeated attempt reuses it. */
	dir = sqlite3_mprintf("%.*ssaved-%016llx-%llu", parent_len, r->db.path,
			      (unsigned long long)r->disk.term,
			      (unsigned long long)r->disk.index);
	if (!dir)
		return rsm_nomem(r);

	err = db_copy(&r->db, dir, DB_FILE, APPLICATION_ID);
	if (!err)
		db_warn("%s has log entries that store %s lacks, up to index "
			"%" PRIu64 ", and is being replaced. A copy is in %s. "
			"Unless a disk was rolled back, these entries were "
			"never acknowledged, and the copy can be deleted",
			r->db.path, r->store, r->disk.index, dir);
	sqlite3_free(dir);
	return err;
}

static int count_bytes(struct rsm *r, uint64_t before, uint64_t *bytes)
{
	return db_num(&r->db, bytes,
		      "SELECT sum(length(changes) + length(result) +"
		      " length(data)) FROM log WHERE idx < ?",
		      "n", before);
}

static int fenced(struct rsm *r)
{
	return kit_fail(r->loop, -ESTALE,
			"%s: store %s was forced without this disk: move its "
			"directory away, and keep it, since it may have the "
			"only copy of some writes. Then start the replica "
			"again, and run 'gsock store add %s %s'",
			r->db.path, r->store, r->store, r->name);
}

int log_fence(struct rsm *r)
{
	int err = log_begin(r);

	err = err ?: db_exec(&r->db, "UPDATE replica SET fenced = 1", "");
	return err ?: log_commit(r) ?: fenced(r);
}

/* ---- applying entries ---- */

static int set_roster(struct rsm *r, struct rbuf data)
{
	struct disk *d = &r->disk;
	struct roster roster;

	roster_get(&data, &roster);
	if (!rbuf_done(&data) || !roster_voters(&roster))
		return corrupt(r);
	d->roster = roster;
	d->roster_index = d->index;
	r->must_ack = true;
	r->replacing = false;
	return log_save(r);
}

static int compact(struct rsm *r, struct rbuf data)
{
	uint64_t first = get_num(&data, 8), bytes;
	int err = 0;

	if (first <= r->first || first >= r->disk.index)
		return 0;
	if (r->ops->compact)
		err = log_callback(r, r->ops->compact(r->arg, first));
	err = err ?: count_bytes(r, first, &bytes);
	if (err)
		return err;
	r->first = first;
	r->log_bytes -= bytes;
	r->compacting = false;
	return db_exec(&r->db, "DELETE FROM log WHERE idx < ?", "n", first);
}

void rsm_keep(struct rsm *r, struct rbuf changes)
{
	r->changes = changes;
}

int log_append(struct rsm *r, const struct entry *e)
{
	uint64_t index = ++r->disk.index;
	struct wbuf *result = &r->result;
	int err;

	if (e->term != r->disk.term) {
		err = db_exec(&r->db, "INSERT INTO terms VALUES (?, ?)", "nn",
			      index, e->term);
		if (err)
			return err;
	}

	r->disk.term = e->term;
	result->len = 0;
	r->changes = rbuf_of(NULL, 0);
	if (e->kind == ENTRY_ROSTER)
		err = set_roster(r, e->data);
	else if (e->kind == ENTRY_COMPACT)
		err = compact(r, e->data);
	else
		err = log_callback(r, r->ops->apply(r->arg, index,
						    e->kind != ENTRY_CALL,
						    e->data, result));
	/* One surplus byte suffices to remember that the result was too big. */
	if (result->len > GSOCK_CALL_MAX)
		result->len = GSOCK_CALL_MAX + 1;
	r->log_bytes += r->changes.len + result->len + e->data.len;
	if (err)
		return err;
	return db_step(&r->db, r->sql[SQL_APPEND], "nnnnnbbb", index, e->term,
		       e->kind, e->client, e->seq, r->changes,
		       rbuf_of(result->data, result->len), e->data);
}

/* ---- opening ---- */

static const char *column_text(sqlite3_stmt *row, int column)
{
	return (const char *)sqlite3_column_text(row, column) ?: "?";
}

static int read_summary(struct rsm *r, sqlite3_stmt *row)
{
	const char *type = column_text(row, 0), *store = column_text(row, 1);
	const char *name = column_text(row, 2);
	struct rbuf roster = db_blob(row, 9);
	struct disk *d = &r->disk;

	if (roster.failed)
		return rsm_nomem(r);
	d->id = sqlite3_column_int64(row, 4);
	d->parent = sqlite3_column_int64(row, 5);
	d->promised = sqlite3_column_int64(row, 6);
	d->durable = sqlite3_column_int64(row, 7);
	d->roster_index = sqlite3_column_int64(row, 8);
	d->copied = sqlite3_column_int64(row, 10);
	d->disk_id = sqlite3_column_int64(row, 11);
	/* An unused disk may change its names, which may have been mistyped. */
	if (strcmp(type, r->ops->type) ||
	    (d->promised && (strcmp(store, r->store) || strcmp(name, r->name))))
		return kit_fail(r->loop, -EMEDIUMTYPE,
				"%s belongs to replica %s of the %s store %s, "
				"not to replica %s of the %s store %s",
				r->db.path, name, type, store, r->name,
				r->ops->type, r->store);
	if (sqlite3_column_int64(row, 3))
		return fenced(r);
	roster_get(&roster, &d->roster);
	return rbuf_done(&roster) && d->disk_id ? 0 : corrupt(r);
}

int log_load(struct rsm *r)
{
	struct disk *d = &r->disk;
	sqlite3_stmt *row = NULL;
	int err;

	*d = (struct disk){};
	err = db_prepare(&r->db, "SELECT * FROM replica", &row);
	err = err ?: db_step(&r->db, row, "");
	if (err == 1)
		err = read_summary(r, row);
	sqlite3_finalize(row);
	err = err ?: db_num(&r->db, &d->index, "SELECT max(idx) FROM log", "");
	err = err ?: db_num(&r->db, &r->first, "SELECT min(idx) FROM log", "");
	err = err ?: log_term(r, d->index, &d->term);
	err = err ?: count_bytes(r, INT64_MAX, &r->log_bytes);
	if (err)
		return err;
	if (!d->term != !d->index || !d->term != !d->id ||
	    d->term > d->promised || d->durable > d->index ||
	    (d->term && !roster_voters(&d->roster)))
		return corrupt(r);
	if (!d->term)
		d->roster = (struct roster){};
	r->first = r->first ?: 1;
	r->saved_durable = d->durable;
	return log_callback(r, r->ops->load(r->arg, r->db.sql));
}

/* R10. SQLite takes a damaged write-ahead log for the result of a crash, and drops it. */
static int check_stamp(struct rsm *r, const char *dir)
{
	struct disk *d = &r->disk, last;
	uint64_t identity;
	bool is_copy;

	r->stamp_fd = db_stamp_open(r->loop, dir, STAMP_FILE, &r->stamp,
				    sizeof(r->stamp), &identity);
	if (r->stamp_fd < 0)
		return r->stamp_fd;
	last = (struct disk){ .promised = le64toh(r->stamp.promised),
			      .term = le64toh(r->stamp.term),
			      .index = le64toh(r->stamp.index) };
	if (last.promised > d->promised || disk_newer(&last, d))
		return kit_fail(r->loop, -EUCLEAN,
				"%s has lost commits: it or its -wal file was "
				"damaged, deleted or replaced. Move the "
				"directory away; or to keep what is left, "
				"delete " STAMP_FILE,
				r->db.path);

	/*
	 * A copy lacks what its original has acknowledged since, so it is another disk.
	 * An unused database gets a new id too, because it may be part of a machine image
	 * from which a voter is installed again (R11).
	 */
	is_copy = d->promised && r->stamp.identity != htole64(identity);
	if (is_copy || !d->promised)
		d->disk_id = kit_random(r->loop) | 1;
	d->copied |= is_copy;
	r->stamp.identity = htole64(identity);
	return 0;
}

int log_open(struct rsm *r, const char *dir)
{
	char *sql = sqlite3_mprintf("%s%s", schema, r->ops->schema);
	int i, err;

	if (!sql)
		return rsm_nomem(r);
	err = db_open(&r->db, r->loop, dir, DB_FILE, APPLICATION_ID, sql);
	sqlite3_free(sql);
	for (i = 0; i < SQL_COUNT && !err; i++)
		err = db_prepare(&r->db, statements[i], &r->sql[i]);
	err = err ?: log_begin(r) ?: log_load(r);
	err = err ?: check_stamp(r, dir) ?: log_save(r);
	return err ?: log_commit(r) ?: log_stamp(r, true);
}
