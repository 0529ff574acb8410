// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The space that a database takes, and the reserve file beside it; see db.h.
 *
 * A commit goes to the write-ahead log (WAL), and only the next checkpoint makes the
 * database grow. If that growth did not fit, the WAL could never be emptied, and nothing
 * could be written again. So the reserve file always holds the pending growth, and a commit
 * for which it cannot do that fails.
 *
 * Blocks that move from the reserve file to the WAL return when the WAL is emptied, whereas
 * those that the database takes do not. So db.available_floor applies to the sum of the first
 * two, and is checked at the commit, even if no write has needed the reserve file.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>
#include "db/db.h"

#define RESERVE_SUFFIX "-reserve"
/* The most that the reserve file gives up at a time. */
#define RELEASE_MAX (1 << 20)
/* The header of a frame of the WAL has a page number, and then the size after a commit. */
#define FRAME_HEADER_BYTES 24

static uint64_t size_with_suffix(const char *path, const char *suffix)
{
	char name[PATH_MAX];

	snprintf(name, sizeof(name), "%s%s", path, suffix);
	return db_file_size(name);
}

uint64_t db_wal_size(const struct db *db)
{
	return size_with_suffix(db->path, "-wal");
}

uint64_t db_size(const struct db *db)
{
	return db_file_size(db->path) + db_wal_size(db);
}

uint64_t db_reserve(const char *path, uint64_t bytes)
{
	char name[PATH_MAX];

	snprintf(name, sizeof(name), "%s" RESERVE_SUFFIX, path);
	if (db_file_size(name) == bytes)
		return bytes;
	return db_file_allocate(name, bytes);
}

/* Return by how much the next checkpoint will extend the database. */
static uint64_t pending_growth(const struct db *db)
{
	uint64_t size = db_file_size(db->path);

	return db->committed > size ? db->committed - size : 0;
}

uint64_t db_refill_reserve(const struct db *db)
{
	return db_reserve(db->path, MAX(db->reserve, pending_growth(db)));
}

uint64_t db_writable(const struct db *db)
{
	uint64_t space = db_file_system(db->path).free +
			 size_with_suffix(db->path, RESERVE_SUFFIX);

	return space - MIN(space, pending_growth(db));
}

/* Return the least size of the reserve file that the next checkpoint and the floors allow. */
static uint64_t least_reserve(const struct db *db)
{
	uint64_t growth = pending_growth(db);
	uint64_t least = MAX(growth, db->reserve_floor);
	uint64_t both_files = db->available_floor + growth;

	if (!db->available_floor)
		return least;
	return MAX(least, both_files - MIN(both_files, db_wal_size(db)));
}

/* If the frame with @header commits, first secure the space that must remain after it. */
static bool reserve_for_commit(struct db *db, struct rbuf header)
{
	uint64_t size, least;

	get_num(&header, 4);
	size = get_num(&header, 4) * DB_PAGE_BYTES;
	if (!size || (size <= db->committed && !db->available_floor))
		return true;

	db->committed = MAX(db->committed, size);
	least = db->available_floor ? least_reserve(db) : pending_growth(db);

	/* SQLite may write this header again, when the commit must no longer fail. */
	db->available_floor = 0;

	if (least <= size_with_suffix(db->path, RESERVE_SUFFIX))
		return true;
	return db_reserve(db->path, least) >= least;
}

/* Free some blocks of the reserve file, down to @floor. Return false if it has none. */
static bool release(struct db *db, uint64_t floor)
{
	uint64_t size = size_with_suffix(db->path, RESERVE_SUFFIX);
	uint64_t bytes;

	if (size <= floor)
		return false;

	/*
	 * Until db_take_back_surplus(), another program may take what this write leaves
	 * over, so begin with one page. But a release can cost a sync, so a large
	 * transaction gets more.
	 */
	bytes = MIN(db->reserve_used / 4, RELEASE_MAX);
	bytes = MIN(roundup(bytes + 1, DB_PAGE_BYTES), size - floor);
	db->reserve_used += bytes;
	db->released = true;
	return db_reserve(db->path, size - bytes) < size;
}

void db_take_back_surplus(struct db *db)
{
	/*
	 * A sync takes long, and what another program takes meanwhile never returns.
	 * Such losses would add up until no commit fits.
	 */
	if (db->released && db->reserve)
		db_refill_reserve(db);
	db->released = false;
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

static int write_with_reserve(struct db *db, const sqlite3_io_methods *methods,
			      sqlite3_file *file, bool is_wal, struct rbuf data,
			      sqlite3_int64 offset)
{
	bool is_frame_header = is_wal && data.len == FRAME_HEADER_BYTES;
	uint64_t floor = 0;
	int ret;

	if (is_frame_header && !reserve_for_commit(db, data))
		return SQLITE_FULL;

	ret = write_once(methods, file, data.data, data.len, offset);
	if (ret != SQLITE_FULL)
		return ret;

	if (is_wal)
		floor = least_reserve(db);
	while (ret == SQLITE_FULL && release(db, floor))
		ret = write_once(methods, file, data.data, data.len, offset);
	return ret;
}

int db_write_or_make_room(struct db *db, const sqlite3_io_methods *methods,
			  sqlite3_file *file, bool is_wal, struct rbuf data,
			  sqlite3_int64 offset)
{
	int ret;

	if (!db)
		return write_once(methods, file, data.data, data.len, offset);

	/* Only a write to the WAL fails its transaction. */
	ret = write_with_reserve(db, methods, file, is_wal, data, offset);
	if (ret == SQLITE_FULL && is_wal)
		db->full = true;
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

	/* Forget the size of a commit that has failed, or that a vacuum has lowered. */
	if (sqlite3_get_autocommit(db->sql))
		db->committed = pages * DB_PAGE_BYTES;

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
