// SPDX-License-Identifier: LGPL-2.1-or-later
/* The space that a database takes, and how it gives space back; see db.h. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>
#include "db/db.h"

uint64_t db_wal_size(const struct db *db)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s-wal", db->path);
	return db_file_size(path);
}

uint64_t db_size(const struct db *db)
{
	return db_file_size(db->path) + db_wal_size(db);
}

int db_count_pages(struct db *db, uint64_t *used, uint64_t *unused)
{
	uint64_t pages, free_pages;
	int err;

	err = db_num(db, &pages, "PRAGMA page_count", "");
	if (err)
		return err;
	err = db_num(db, &free_pages, "PRAGMA freelist_count", "");
	if (err)
		return err;

	free_pages = MIN(free_pages, pages);
	*used = (pages - free_pages) * DB_PAGE_BYTES;
	*unused = free_pages * DB_PAGE_BYTES;
	return 0;
}

/* Run the pragma @name with @value, through all its rows. */
static int set_pragma(struct db *db, const char *name, uint64_t value)
{
	char sql[80];

	snprintf(sql, sizeof(sql), "PRAGMA %s = %llu", name,
		 (unsigned long long)value);
	if (sqlite3_exec(db->sql, sql, NULL, NULL, NULL))
		return db_fail(db);
	return 0;
}

int db_vacuum(struct db *db, uint64_t bytes)
{
	/* With 0, SQLite would return all free pages at once. */
	return set_pragma(db, "incremental_vacuum",
			  MAX(bytes / DB_PAGE_BYTES, 1));
}

int db_limit_wal(struct db *db, uint64_t bytes)
{
	int err;

	err = set_pragma(db, "wal_autocheckpoint",
			 MAX(bytes / DB_PAGE_BYTES, 1));
	if (err)
		return err;

	/* The last commit before a checkpoint exceeds @bytes. That is no reason to shrink. */
	return set_pragma(db, "journal_size_limit", 2 * bytes);
}

/* A power failure could bring back a truncated log, with damage that no scrub has seen. */
static int sync_truncation(struct db *db)
{
	sqlite3_file *wal = NULL;

	sqlite3_file_control(db->sql, NULL, SQLITE_FCNTL_JOURNAL_POINTER, &wal);
	if (wal && wal->pMethods &&
	    wal->pMethods->xSync(wal, SQLITE_SYNC_NORMAL))
		return kit_fail(db->loop, -EIO,
				"%s: disk I/O error in a checkpoint", db->path);
	return 0;
}

int db_checkpoint(struct db *db, bool *done)
{
	uint64_t busy;
	int err;

	err = db_num(db, &busy, "PRAGMA wal_checkpoint(TRUNCATE)", "");
	*done = !err && !busy;
	return *done ? sync_truncation(db) : err;
}
