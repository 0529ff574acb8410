/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Reading the rows of a damaged database. SQLite gives up at the first bad page, and at
 * the first bad frame of the write-ahead log. This reader parses the files itself, goes
 * on after each fault, and never writes. It does not need the first page.
 *
 * What it returns is a lead, not a proof: a page whose write was lost looks intact. The
 * caller verifies the rows against sums or checksums.
 */
#ifndef STORE_READER_H
#define STORE_READER_H

#include "db/db.h"

/* SQLite's limit for the depth of a b-tree. */
#define DB_DEPTH_MAX 20
#define DB_COLUMNS_MAX 32
/* A longer record counts as damage. */
#define DB_RECORD_MAX (8 << 20)

/* ---- raw.c: the pages of a database and its write-ahead log ---- */

struct db_reader;

/*
 * Open the database @path. It or its write-ahead log may be missing. If the last
 * transaction of that log has a bad frame, it may never have been committed, and counts
 * only with @torn_tail. Return 0, -ENOENT if neither file can be opened, or -ENOMEM.
 */
int db_reader_open(struct db_reader **reader, const char *path, bool torn_tail);
/* Close @reader, which may be NULL. */
void db_reader_close(struct db_reader *reader);
/* Return the number of pages. They are numbered from 1. */
uint32_t db_reader_pages(const struct db_reader *reader);
/*
 * Read a page of DB_PAGE_BYTES, with zeros for what is unreadable. Return whether it has
 * the right checksum.
 */
bool db_reader_page(struct db_reader *reader, uint32_t number, uint8_t *page);
/*
 * Return 1 if the write-ahead log of the database @path is damaged before its last
 * transaction. SQLite takes that for the end of the log, and drops all later commits.
 * Otherwise return 0, or -ENOMEM. The locks on the database are not affected.
 */
int db_wal_has_hole(const char *path);
/*
 * Read @len bytes at @offset of any file, with zeros for what is missing or unreadable.
 * Return 0 or -ENOMEM.
 */
int db_peek(const char *dir, const char *file, uint64_t offset, void *data,
	    size_t len);

/* ---- reader.c: the rows of a table ---- */

/* The rowids from @first to @last. It is empty if @first is the greater. */
struct db_range {
	int64_t first;
	int64_t last;
};

#define DB_ALL_ROWS ((struct db_range){ INT64_MIN, INT64_MAX })
#define DB_NO_ROWS ((struct db_range){ INT64_MAX, INT64_MIN })

/**
 * struct db_scan - a pass over a table; db_scan_start() initializes it
 * @root: the root page of the table
 * @without_rowid: the table has no rowids, so all its rows count as having rowid 0
 * @wanted: the rows to return
 * @lost: covers the wanted rows that were in damaged pages
 * @done: the pass has ended
 * @visited: counts the pages, so that a pass over a malformed tree ends
 * @path: for each level of the tree, the next child or cell
 */
struct db_scan {
	uint32_t root;
	bool without_rowid;
	struct db_range wanted;
	struct db_range lost;
	bool done;
	uint32_t visited;
	uint16_t path[DB_DEPTH_MAX];
};

/**
 * struct db_row - a row, which points into the output of db_scan_step()
 * @rowid: its rowid. An INTEGER PRIMARY KEY is NULL in @value.
 * @suspect: a part of it comes from a page with a wrong checksum
 * @record: all columns, in SQLite's format
 * @columns: the entries of @value, or 0 if @record is malformed
 * @value: the columns
 */
struct db_row {
	int64_t rowid;
	bool suspect;
	struct rbuf record;
	int columns;
	struct db_value value[DB_COLUMNS_MAX];
};

static inline bool db_range_is_empty(struct db_range range)
{
	return range.first > range.last;
}

/* Extend @range so that it covers @other. */
void db_range_cover(struct db_range *range, struct db_range other);

void db_scan_start(struct db_scan *scan, uint32_t root, bool without_rowid,
		   struct db_range wanted);
/*
 * Append the next rows to @rows, in a bounded time: none, or up to 256 kB and one row.
 * They come in the order of the table, unless an interior page is damaged. If memory runs
 * out, @rows->failed is set.
 */
void db_scan_step(struct db_reader *reader, struct db_scan *scan,
		  struct wbuf *rows);
/* Encode and decode a pass, so that another process can take its next step. */
void db_scan_put(struct wbuf *b, const struct db_scan *scan);
void db_scan_get(struct rbuf *b, struct db_scan *scan);

/* Take the next row from the output of db_scan_step(). Return false at its end. */
bool db_row_get(struct rbuf *rows, struct db_row *row);

/* The output of the last step of a pass. It starts zeroed; the owner frees @batch.data. */
struct db_rows {
	struct wbuf batch;
	struct rbuf unread;
};

/*
 * Take the next row of @scan, in as many steps as that needs. Return false at the end of
 * the pass, or if @rows->batch.failed is set.
 */
bool db_scan_next(struct db_reader *reader, struct db_scan *scan,
		  struct db_rows *rows, struct db_row *row);
/* Bind the columns of @row to the parameters of @stmt. Return SQLite's result. */
int db_row_bind(const struct db_row *row, sqlite3_stmt *stmt);

#endif /* STORE_READER_H */
