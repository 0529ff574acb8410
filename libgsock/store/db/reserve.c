// SPDX-License-Identifier: LGPL-2.1-or-later
/* The space that a database takes, and the reserve file beside it; see db.h. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>
#include "db/db.h"

#define RESERVE_SUFFIX "-reserve"
/* The reserve file gives up so many bytes at a time, which another program may snatch. */
#define RELEASE_BYTES (32 << 10)

static uint64_t size_with_suffix(const char *path, const char *suffix)
{
	char name[PATH_MAX];

	snprintf(name, sizeof(name), "%s%s", path, suffix);
	return db_file_size(name);
}

uint64_t db_size(const struct db *db)
{
	return db_file_size(db->path) + size_with_suffix(db->path, "-wal");
}

uint64_t db_reserve(const char *path, uint64_t bytes)
{
	char name[PATH_MAX];

	snprintf(name, sizeof(name), "%s" RESERVE_SUFFIX, path);
	if (db_file_size(name) == bytes)
		return bytes;
	return db_file_allocate(name, bytes);
}

/* Free some blocks of the reserve file. Return false if it has none to spare. */
static bool release(struct db *db)
{
	uint64_t size = size_with_suffix(db->path, RESERVE_SUFFIX);
	uint64_t spare;

	if (size <= db->reserve_floor)
		return false;

	spare = MIN(size - db->reserve_floor, RELEASE_BYTES);
	db->reserve_used = true;
	return db_reserve(db->path, size - spare) < size;
}

static int write_once(const sqlite3_io_methods *methods, sqlite3_file *file,
		      const void *data, int len, sqlite3_int64 offset)
{
	int ret = methods->xWrite(file, data, len, offset);
	int last_errno = 0;

	/* SQLite takes a user's quota for an error of the device. */
	if (ret == SQLITE_IOERR_WRITE)
		methods->xFileControl(file, SQLITE_FCNTL_LAST_ERRNO,
				      &last_errno);
	return last_errno == EDQUOT ? SQLITE_FULL : ret;
}

int db_write_or_make_room(struct db *db, const sqlite3_io_methods *methods,
			  sqlite3_file *file, const void *data, int len,
			  sqlite3_int64 offset)
{
	int ret;

	do {
		ret = write_once(methods, file, data, len, offset);
	} while (ret == SQLITE_FULL && db && release(db));
	return ret;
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

int db_checkpoint(struct db *db, bool *done)
{
	uint64_t busy;
	int err;

	err = db_num(db, &busy, "PRAGMA wal_checkpoint(TRUNCATE)", "");
	*done = !err && !busy;
	return err;
}
