// SPDX-License-Identifier: LGPL-2.1-or-later
/* Reading a copy of a damaged database through SQLite; see salvage.h. */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>
#include "db/salvage.h"

/* "gss1" */
#define SCRATCH_APPLICATION_ID 0x67737331
#define SECTOR_BYTES 512
/* The header has the number of pages here. With 0, SQLite goes by the size of the file. */
#define PAGE_COUNT_OFFSET 28
#define ROWS_PER_PAGE_MAX (DB_PAGE_BYTES / 4)
/* Each seek into a damaged range goes further than the last by this fraction of its step. */
#define STEP_GROWTH 16
/* No database of ours comes near these limits. */
#define VALUE_BYTES_MAX (4 << 20)
#define COLUMNS_MAX 64

/* A file of SQLite's VFS, whose @name must outlive it. @handle is NULL if it is not open. */
struct file {
	const char *name;
	sqlite3_file *handle;
};

/* ---- copying files ---- */

/* Open @path with @suffix appended. Return SQLite's result. Call close_file() in any case. */
static int open_file(struct file *file, const char *path, const char *suffix,
		     int flags)
{
	sqlite3_vfs *vfs = sqlite3_vfs_find(NULL);
	char *name = sqlite3_mprintf("%s%s", path, suffix);
	int code;

	*file = (struct file){};
	if (name)
		file->name = sqlite3_create_filename(name, "", "", 0, NULL);
	sqlite3_free(name);
	if (vfs && file->name)
		file->handle = calloc(1, vfs->szOsFile);
	if (!file->handle)
		return SQLITE_NOMEM;

	code = vfs->xOpen(vfs, file->name, file->handle,
			  flags | SQLITE_OPEN_MAIN_DB, NULL);
	if (code != SQLITE_OK) {
		free(file->handle);
		file->handle = NULL;
	}
	return code;
}

static void close_file(struct file *file)
{
	if (file->handle)
		file->handle->pMethods->xClose(file->handle);
	free(file->handle);
	sqlite3_free_filename((char *)file->name);
}

static uint64_t file_size(sqlite3_file *file)
{
	sqlite3_int64 size;

	if (!file || file->pMethods->xFileSize(file, &size) != SQLITE_OK)
		return 0;
	return size;
}

/* Read @len bytes, with zeros in place of the sectors that cannot be read. */
static void read_file(sqlite3_file *file, uint8_t *data, int len, uint64_t at)
{
	int n, code;

	if (file && file->pMethods->xRead(file, data, len, at) == SQLITE_OK)
		return;

	/* SQLite fills a short read with zeros. */
	for (; len; data += n, at += n, len -= n) {
		n = MIN(len, (int)(SECTOR_BYTES - at % SECTOR_BYTES));
		code = file ? file->pMethods->xRead(file, data, n, at) :
			      SQLITE_IOERR_READ;
		if (code != SQLITE_OK && code != SQLITE_IOERR_SHORT_READ)
			memset(data, 0, n);
	}
}

int db_peek(const char *dir, const char *file, uint64_t offset, void *data,
	    size_t len)
{
	char path[PATH_MAX];
	struct file from;
	int code;

	snprintf(path, sizeof(path), "%s/%s", dir, file);
	code = open_file(&from, path, "", SQLITE_OPEN_READONLY);
	read_file(from.handle, data, len, offset);
	close_file(&from);
	return code == SQLITE_NOMEM ? -ENOMEM : 0;
}

/*
 * The first page has the schema. If it is damaged, that of the new database @to will do,
 * since equal schemas give their tables equal root pages.
 */
static void mend_first_page(uint8_t *page, sqlite3_file *to)
{
	if (!db_page_is_intact(page, 0))
		read_file(to, page, DB_PAGE_BYTES, 0);
	memset(page + PAGE_COUNT_OFFSET, 0, sizeof(uint32_t));
}

/* Copy @from, which may be NULL, in whole pages. Return SQLite's result. */
static int copy_pages(sqlite3_file *from, sqlite3_file *to, bool is_wal)
{
	uint64_t at, size = MAX(file_size(from), DB_PAGE_BYTES);
	uint8_t page[DB_PAGE_BYTES];
	int code;

	for (at = 0; at < size; at += sizeof(page)) {
		read_file(from, page, sizeof(page), at);
		if (!at && !is_wal)
			mend_first_page(page, to);

		code = to->pMethods->xWrite(to, page, sizeof(page), at);
		if (code != SQLITE_OK)
			return code;
	}
	return to->pMethods->xTruncate(to, at);
}

/* A sparse file may be larger than any disk, and its copy is not sparse. */
static int check_space(struct db *db, const char *original)
{
	uint64_t available = db_file_system(db->path).free;
	char wal[PATH_MAX + sizeof("-wal")];
	uint64_t needed;

	snprintf(wal, sizeof(wal), "%s-wal", original);
	needed = db_file_size(original) + db_file_size(wal);
	if (needed <= available)
		return 0;

	return kit_fail(
		db->loop, -ENOSPC,
		"a copy of %s takes %" PRIu64 " bytes, but only %" PRIu64
		" bytes are free for %s: free some space, or use another disk",
		original, needed, available, db->path);
}

/* Copy the database @original, or its write-ahead log, over the file of the closed @db. */
static int copy_file(struct db *db, const char *original, bool is_wal)
{
	const char *suffix = is_wal ? "-wal" : "";
	struct file from, to = {};
	int code;

	code = open_file(&from, original, suffix, SQLITE_OPEN_READONLY);
	if (code != SQLITE_NOMEM)
		code = open_file(&to, db->path, suffix, SQLITE_OPEN_READWRITE);
	if (code == SQLITE_OK)
		code = copy_pages(from.handle, to.handle, is_wal);
	close_file(&to);
	close_file(&from);

	if (code != SQLITE_OK)
		return kit_fail(db->loop, code == SQLITE_FULL ? -ENOSPC : -EIO,
				"cannot copy %s to %s: %s", original, db->path,
				sqlite3_errstr(code));
	return 0;
}

/* ---- temporary databases ---- */

static void delete_database(const char *path)
{
	sqlite3_vfs *vfs = sqlite3_vfs_find(NULL);
	char wal[PATH_MAX + sizeof("-wal")];

	if (!vfs)
		return;

	snprintf(wal, sizeof(wal), "%s-wal", path);
	vfs->xDelete(vfs, wal, false);
	vfs->xDelete(vfs, path, false);
}

int db_open_scratch(struct db *db, struct gsock_loop *loop, const char *scratch,
		    unsigned int number, const char *schema)
{
	char file[32], path[PATH_MAX];

	snprintf(file, sizeof(file), "salvage-%u.db", number);
	snprintf(path, sizeof(path), "%s/%s", scratch, file);
	delete_database(path);
	return db_open(db, loop, scratch, file, SCRATCH_APPLICATION_ID, schema);
}

/* Close @db, and keep its files, its loop and its path. */
static void disconnect(struct db *db)
{
	const struct db closed = { .loop = db->loop, .path = db->path };

	db->path = NULL;
	db_abandon(db);
	*db = closed;
}

void db_discard(struct db *db)
{
	disconnect(db);
	if (db->path)
		delete_database(db->path);
	db_close(db);
}

/* Limit what the schema and the rows of a hostile file can make SQLite do. */
static void restrict_connection(sqlite3 *sql)
{
	sqlite3_db_config(sql, SQLITE_DBCONFIG_ENABLE_VIEW, 0, NULL);
	sqlite3_db_config(sql, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, NULL);
	sqlite3_db_config(sql, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
	sqlite3_drop_modules(sql, NULL);

	sqlite3_limit(sql, SQLITE_LIMIT_LENGTH, VALUE_BYTES_MAX);
	sqlite3_limit(sql, SQLITE_LIMIT_SQL_LENGTH, DB_PAGE_BYTES);
	sqlite3_limit(sql, SQLITE_LIMIT_COLUMN, COLUMNS_MAX);
}

static int refuse_row(void *arg, sqlite3_stmt *row)
{
	return -EMEDIUMTYPE;
}

/*
 * The schema depends on the version of the store, but it has only plain tables and indexes,
 * so reading it executes no SQL of the file. A generated column needs the keyword AS.
 */
static int check_schema(struct db *db, const char *original)
{
	int ret;

	ret = db_select(db, refuse_row, NULL, NULL,
			"SELECT 1 FROM sqlite_master"
			" WHERE upper(sql) GLOB '*[^A-Z_]AS[^A-Z_]*'"
			" OR substr(sql, 1, 13) NOT IN"
			" ('CREATE TABLE ', 'CREATE INDEX ', 'CREATE UNIQUE')");
	if (ret == -EMEDIUMTYPE)
		return kit_fail(db->loop, ret,
				"%s has a schema that gsock has not written: "
				"move it away",
				original);
	return MIN(ret, 0);
}

int db_load_damaged(struct db *db, const char *dir, const char *file)
{
	char original[PATH_MAX];
	int err;

	/* This moves the schema to the first page of the file. */
	err = db_exec(db, "PRAGMA wal_checkpoint(TRUNCATE)", "");
	if (err)
		return err;
	disconnect(db);

	snprintf(original, sizeof(original), "%s/%s", dir, file);
	err = check_space(db, original);
	if (err)
		return err;
	err = copy_file(db, original, false);
	if (err)
		return err;
	err = copy_file(db, original, true);
	if (err)
		return err;

	err = db_connect(db, false);
	if (err)
		return err;
	restrict_connection(db->sql);
	err = db_pages_attach(db, NULL);
	if (err)
		return err;
	db_verify_pages(db, false);

	/* SQLite then also tolerates a file that ends before the root page of a table. */
	sqlite3_db_config(db->sql, SQLITE_DBCONFIG_WRITABLE_SCHEMA, 1, NULL);
	return check_schema(db, original);
}

void db_verify_pages(struct db *db, bool verify)
{
	if (db->pages)
		db_pages_trust(db, verify ? DB_TRUST_FIRST_PAGE : DB_TRUST_ALL);

	/* The pages in the cache have not been verified. */
	sqlite3_db_release_memory(db->sql);
}

/* ---- reading rows ---- */

/* Translate SQLite's result. A failure of this host must not pass for lost data. */
static int result_of(struct db *db, int code)
{
	switch (code) {
	case SQLITE_OK:
	case SQLITE_DONE:
		return 0;
	case SQLITE_NOMEM:
		return kit_fail(db->loop, -ENOMEM, "out of memory");
	case SQLITE_IOERR:
	case SQLITE_FULL:
	case SQLITE_CANTOPEN:
		return kit_fail(db->loop, -EIO, "%s: %s", db->path,
				sqlite3_errstr(code));
	default:
		return DB_CUT_SHORT;
	}
}

/* Return an upper bound for the number of pages. */
static uint64_t count_pages(const struct db *db)
{
	return db_size(db) / DB_PAGE_BYTES;
}

static int take_rows(struct db *db, sqlite3_stmt *rows, db_row_fn *take,
		     void *arg)
{
	/* A damaged tree can lead to the same page again and again. */
	uint64_t left = count_pages(db) * ROWS_PER_PAGE_MAX;
	int code, ret;

	while ((code = sqlite3_step(rows)) == SQLITE_ROW && left--) {
		ret = take(arg, rows);
		if (ret < 0)
			return ret;
	}
	return result_of(db, code);
}

int db_select(struct db *db, db_row_fn *take, void *arg,
	      const struct rbuf *blob, const char *fmt, ...)
{
	sqlite3_stmt *rows = NULL;
	int code = SQLITE_NOMEM, ret;
	va_list args;
	char *sql;

	va_start(args, fmt);
	sql = sqlite3_vmprintf(fmt, args);
	va_end(args);
	if (sql)
		code = sqlite3_prepare_v2(db->sql, sql, -1, &rows, NULL);
	sqlite3_free(sql);
	if (code == SQLITE_OK && blob)
		code = sqlite3_bind_blob(rows, 1, blob->data, blob->len,
					 SQLITE_TRANSIENT);

	ret = result_of(db, code);
	if (!ret)
		ret = take_rows(db, rows, take, arg);
	sqlite3_finalize(rows);
	return ret;
}

/* A run of db_read_reachable(). @last is the highest rowid of an intact row so far. */
struct scan {
	db_row_fn *take;
	void *arg;
	sqlite3_int64 last;
};

static int take_and_advance(void *arg, sqlite3_stmt *row)
{
	struct scan *scan = arg;
	int ret = scan->take(scan->arg, row);

	if (ret > 0)
		scan->last = MAX(scan->last, sqlite3_column_int64(row, 0));
	return ret;
}

/*
 * A statement ends at the first fault, but a seek gets past that. So seek ever further ahead,
 * and read from there in both directions.
 */
int db_read_reachable(struct db *db, const char *table, db_row_fn *take,
		      void *arg)
{
	struct scan scan = { .take = take, .arg = arg };
	sqlite3_int64 target = 0, step = 1;
	int ret;

	for (;;) {
		ret = db_select(db, take_and_advance, &scan, NULL,
				"SELECT * FROM %s WHERE rowid > %lld"
				" AND rowid <= %lld ORDER BY rowid DESC",
				table, scan.last, target);
		if (ret < 0)
			return ret;
		ret = db_select(db, take_and_advance, &scan, NULL,
				"SELECT * FROM %s WHERE rowid > %lld", table,
				target);
		if (ret != DB_CUT_SHORT)
			return ret;

		if (scan.last > target) {
			target = scan.last;
			step = 1;
		}
		if (step > INT64_MAX - target)
			return 0;
		target += step;
		step += step / STEP_GROWTH + 1;
	}
}

/* Begin a transaction in which @page is the root of @table. Return as db_select() does. */
static int move_root(struct db *db, const char *table, uint64_t page)
{
	char sql[256];

	sqlite3_snprintf(
		sizeof(sql), sql,
		"BEGIN;"
		"UPDATE sqlite_master SET rootpage = %llu WHERE name = %Q;"
		"PRAGMA writable_schema = RESET;"
		"PRAGMA writable_schema = ON",
		(unsigned long long)page, table);
	return result_of(db, sqlite3_exec(db->sql, sql, NULL, NULL, NULL));
}

static int read_page(struct db *db, const char *table, db_row_fn *take,
		     void *arg)
{
	/* The limit saves time at an interior page, whose children get their own turns. */
	static const char sql[] = "SELECT * FROM %s ORDER BY rowid %s LIMIT %d";
	int ret;

	ret = db_select(db, take, arg, NULL, sql, table, "ASC",
			ROWS_PER_PAGE_MAX);
	if (ret != DB_CUT_SHORT)
		return ret;
	return db_select(db, take, arg, NULL, sql, table, "DESC",
			 ROWS_PER_PAGE_MAX);
}

int db_read_all_pages(struct db *db, const char *table, db_row_fn *take,
		      void *arg)
{
	uint64_t page, pages = count_pages(db);
	int ret = 0;

	for (page = 2; page <= pages && ret >= 0; page++) {
		ret = move_root(db, table, page);
		if (!ret)
			ret = read_page(db, table, take, arg);
		sqlite3_exec(db->sql, "ROLLBACK", NULL, NULL, NULL);
	}

	/* SQLite still has the last root in its cache of the schema. */
	sqlite3_exec(
		db->sql,
		"PRAGMA writable_schema = RESET; PRAGMA writable_schema = ON",
		NULL, NULL, NULL);
	return MIN(ret, 0);
}
