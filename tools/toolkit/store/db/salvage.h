/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Reading what is left of a damaged database. SQLite writes to the files that it recovers, so
 * it gets a copy. It drops the write-ahead log from the first damaged frame on.
 *
 * Rows come from damaged pages too, so the caller verifies them by checksums or sums. Damage
 * is no error here. Other errors are reported as in db.h.
 */
#ifndef STORE_DB_SALVAGE_H
#define STORE_DB_SALVAGE_H

#include "db/db.h"

/* A result of db_select(): damage has ended the statement. */
#define DB_CUT_SHORT 1

/* Take @row. Return 1 if it is intact, 0 if it is not, or an error. */
typedef int db_row_fn(void *arg, sqlite3_stmt *row);

/*
 * Read @len bytes at @offset of any file, with zeros for what is missing or unreadable.
 * Return 0 or -ENOMEM, without a description.
 */
int db_peek(const char *dir, const char *file, uint64_t offset, void *data,
	    size_t len);

/*
 * Create the temporary database @scratch/salvage-@number.db with @schema, in place of any
 * earlier one. Call db_discard() in any case.
 */
int db_open_scratch(struct db *db, struct gsock_loop *loop, const char *scratch,
		    unsigned int number, const char *schema);
/*
 * Turn @db, fresh from db_open_scratch(), into a copy of @dir/@file and its write-ahead log,
 * either of which may be missing. If the original has lost its schema, that of @db stays.
 * Fail with -ENOSPC if the copy would not fit, and with -EMEDIUMTYPE if the schema has more
 * than plain tables and indexes.
 */
int db_load_damaged(struct db *db, const char *dir, const char *file);
/* Close @db, which may be zeroed memory, and delete its files. */
void db_discard(struct db *db);
/* With @verify, a page with a wrong checksum ends a statement. Otherwise it is read. */
void db_verify_pages(struct db *db, bool verify);

/*
 * Pass to @take each row of the statement that sqlite3_mprintf() makes of @fmt. @blob, unless
 * it is NULL, is its parameter. Return 0, DB_CUT_SHORT or an error.
 */
int db_select(struct db *db, db_row_fn *take, void *arg,
	      const struct rbuf *blob, const char *fmt, ...);
/*
 * Pass to @take each row of @table that can be reached from its root page, in any order. Its
 * first column must be the rowid, and positive.
 */
int db_read_reachable(struct db *db, const char *table, db_row_fn *take,
		      void *arg);
/*
 * Read each page of the file as if it were the root of such a @table. That finds the rows below
 * a damaged interior page, but is slow, and also yields deleted rows and those of other tables.
 */
int db_read_all_pages(struct db *db, const char *table, db_row_fn *take,
		      void *arg);

#endif /* STORE_DB_SALVAGE_H */
