// SPDX-License-Identifier: LGPL-2.1-or-later
/* Replying to the queries of a rebuild from the files in a directory; see rebuild.h. */
#include <sys/param.h>
#include "replica/rebuild.h"

/* A step of a scan can exceed a message, so a reply has at most so many of its bytes. */
#define SLICE_BYTES (512 << 10)

/* The root pages of the tables "replica" and "log". */
struct roots {
	uint32_t summary;
	uint32_t log;
};

char *source_path(const char *dir, unsigned int n)
{
	char name[DB_NAME_MAX + 1];

	if (!n)
		return sqlite3_mprintf("%s", dir);
	if (!db_find_subdir(dir, DAMAGED_PREFIX, n - 1, name))
		return NULL;
	return sqlite3_mprintf("%s/%s", dir, name);
}

/* Return the hash of @row without the column @skip, which may be -1. */
static uint64_t hash_row(const struct db_row *row, int skip)
{
	uint64_t hash = 0;
	int i;

	for (i = 0; i < row->columns; i++)
		if (i != skip)
			hash = db_hash_value(hash, i, row->value[i]);
	return hash;
}

bool source_entry_is_intact(const struct db_row *row)
{
	return row->columns > LOG_SUMS &&
	       row->value[LOG_HASH].num == hash_row(row, LOG_HASH);
}

/* Make @end describe the entry in @row, if that is intact and later. */
static void consider_entry(struct stamp *end, struct db_row *row)
{
	struct sums sums = {};

	row->value[LOG_INDEX] = db_integer(row->rowid);
	if (!source_entry_is_intact(row) || (uint64_t)row->rowid <= end->index)
		return;
	if (!sums_get(row->value[LOG_SUMS].bytes, &sums))
		return;

	/* The sum of the log in an entry cannot include that entry. */
	sums.table[TABLE_LOG] += hash_row(row, -1);
	end->term = row->value[LOG_TERM].num;
	end->index = row->rowid;
	memcpy(end->sums, sums.table, sizeof(end->sums));
}

/* Set @end to the last intact entry from the index @from on, or to zeros. */
static bool find_last_entry(struct db_reader *reader, uint32_t root,
			    uint64_t from, struct stamp *end)
{
	struct db_rows rows = {};
	struct db_scan scan;
	struct db_row row;

	*end = (struct stamp){};
	db_scan_start(&scan, root, false, (struct db_range){ from, INT64_MAX });
	while (db_scan_next(reader, &scan, &rows, &row))
		consider_entry(end, &row);

	free(rows.batch.data);
	return !rows.batch.failed;
}

static bool is_behind(const struct stamp *a, const struct stamp *b)
{
	if (a->term != b->term)
		return a->term < b->term;
	return a->index < b->index;
}

/* Append the row of the table "replica" as a blob, which is empty if it is damaged. */
static void put_summary(struct wbuf *b, struct db_reader *reader, uint32_t root)
{
	struct wbuf rows = {};
	struct db_scan scan;
	struct rbuf unread;
	struct db_row row;
	bool intact;

	db_scan_start(&scan, root, false, DB_ALL_ROWS);
	db_scan_step(reader, &scan, &rows);
	unread = rbuf_of(rows.data, rows.len);
	intact = db_row_get(&unread, &row) && row.columns &&
		 row.value[SUMMARY_CHECKSUM].num ==
			 hash_row(&row, SUMMARY_CHECKSUM);

	put_blob(b, rows.data, intact ? rows.len - unread.len : 0);
	if (rows.failed)
		b->failed = true;
	free(rows.data);
}

/* Open the reader, and find the @end of the log. Return 0, -ENOENT or -ENOMEM. */
static int open_reader(struct source *s, const char *path, uint32_t log_root,
		       const struct stamp *stamp, struct stamp *end)
{
	int err;

	err = db_reader_open(&s->reader, path, false);
	if (err)
		return err;
	if (!find_last_entry(s->reader, log_root, stamp->index, end))
		return -ENOMEM;
	if (!is_behind(end, stamp))
		return 0;

	/* A transaction that the stamp records was complete, so it is not torn. */
	db_reader_close(s->reader);
	*end = *stamp;
	return db_reader_open(&s->reader, path, true);
}

static int source_open(struct source *s, const char *dir, struct roots roots)
{
	char *path = sqlite3_mprintf("%s/" DB_FILE, dir);
	struct wbuf *b = &s->description;
	struct stamp stamp, end;
	int i, err;

	err = path ? stamp_peek(dir, &stamp) : -ENOMEM;
	if (!err)
		err = open_reader(s, path, roots.log, &stamp, &end);
	sqlite3_free(path);
	if (err)
		return err;

	put_num(b, stamp.id, 8);
	put_num(b, end.term, 8);
	put_num(b, end.index, 8);
	for (i = 0; i < TABLES_MAX; i++)
		put_num(b, end.sums[i], 8);
	put_summary(b, s->reader, roots.summary);
	return b->failed ? -ENOMEM : 0;
}

void source_close(struct source *s)
{
	db_reader_close(s->reader);
	free(s->description.data);
	*s = (struct source){};
}

static void reply_with_rows(struct source *s, struct rbuf query,
			    struct wbuf *reply)
{
	struct wbuf rows = {};
	struct db_scan scan;
	size_t offset;

	db_scan_get(&query, &scan);
	offset = get_num(&query, 4);
	if (!rbuf_done(&query))
		return;

	/* A step yields the same rows each time, unless the files have changed. */
	db_scan_step(s->reader, &scan, &rows);
	db_scan_put(reply, &scan);
	put_num(reply, rows.len, 4);
	put_num(reply, db_hash(0, rows.data, rows.len), 8);
	if (offset < rows.len)
		put_bytes(reply, rows.data + offset,
			  MIN(rows.len - offset, SLICE_BYTES));

	if (rows.failed)
		reply->failed = true;
	free(rows.data);
}

void source_reply(struct source *s, const char *dir, struct rbuf query,
		  struct wbuf *reply)
{
	unsigned int type = get_num(&query, 1);
	struct roots roots;
	int err = 0;

	roots.summary = get_num(&query, 4);
	roots.log = get_num(&query, 4);
	if (query.failed)
		return;

	if (!s->reader)
		err = source_open(s, dir, roots);
	if (err) {
		source_close(s);
		if (err != -ENOENT)
			reply->failed = true;
		return;
	}

	if (type == SOURCE_DESCRIBE)
		put_bytes(reply, s->description.data, s->description.len);
	else
		reply_with_rows(s, query, reply);
}
