// SPDX-License-Identifier: LGPL-2.1-or-later
/* Opening a database, running statements and describing errors; see db.h. */
#include <errno.h>
#include <stdarg.h>
#include "db/db.h"

int db_fail(struct db *db)
{
	int code = sqlite3_errcode(db->sql), sys = 0, err = -EIO;
	const char *text = sqlite3_errmsg(db->sql);

	if (code == SQLITE_IOERR || code == SQLITE_CANTOPEN)
		sys = sqlite3_system_errno(db->sql);
	if (code == SQLITE_NOMEM) {
		err = -ENOMEM;
	} else if (code == SQLITE_BUSY) {
		err = -EBUSY;
		text = "another process is using the database";
	} else if (code == SQLITE_FULL || sys == ENOSPC || sys == EDQUOT) {
		err = -ENOSPC;
		text = "the disk is full: free some space, and start again";
	} else if (code == SQLITE_CORRUPT || code == SQLITE_NOTADB) {
		err = -EUCLEAN;
		text = "the file is corrupt, or is not a database";
	}
	return kit_fail(db->loop, err, "%s: %s%s%s", db->path, text,
			sys ? ": " : "", sys ? strerror(sys) : "");
}

int db_prepare(struct db *db, const char *sql, sqlite3_stmt **stmt)
{
	if (!sql)
		return kit_fail(db->loop, -ENOMEM, "out of memory");
	if (sqlite3_prepare_v2(db->sql, sql, -1, stmt, NULL))
		return db_fail(db);
	return 0;
}

static int step(struct db *db, sqlite3_stmt *stmt, const char *types,
		va_list *args)
{
	struct rbuf blob;
	int i, ret = 0;

	for (i = 1; *types && !ret; i++, types++) {
		if (*types == 'n') {
			ret = sqlite3_bind_int64(stmt, i,
						 va_arg(*args, uint64_t));
		} else if (*types == 't') {
			ret = sqlite3_bind_text(stmt, i, va_arg(*args, char *),
						-1, SQLITE_STATIC);
		} else {
			blob = va_arg(*args, struct rbuf);
			ret = sqlite3_bind_blob(stmt, i, blob.data, blob.len,
						SQLITE_STATIC);
		}
	}
	ret = ret ?: sqlite3_step(stmt);
	if (ret == SQLITE_ROW)
		return 1;
	ret = ret == SQLITE_DONE ? 0 : db_fail(db);
	sqlite3_reset(stmt);
	return ret;
}

int db_step(struct db *db, sqlite3_stmt *stmt, const char *types, ...)
{
	va_list args;
	int ret;

	va_start(args, types);
	ret = step(db, stmt, types, &args);
	va_end(args);
	return ret;
}

static int run(struct db *db, uint64_t *num, const char *sql, const char *types,
	       va_list *args)
{
	sqlite3_stmt *stmt = NULL;
	int ret = db_prepare(db, sql, &stmt) ?: step(db, stmt, types, args);

	*num = ret == 1 ? sqlite3_column_int64(stmt, 0) : 0;
	/* A statement that has returned a row commits only now. */
	if (sqlite3_finalize(stmt) && ret >= 0)
		return db_fail(db);
	return ret < 0 ? ret : 0;
}

int db_exec(struct db *db, const char *sql, const char *types, ...)
{
	uint64_t unused;
	va_list args;
	int err;

	va_start(args, types);
	err = run(db, &unused, sql, types, &args);
	va_end(args);
	return err;
}

int db_num(struct db *db, uint64_t *num, const char *sql, const char *types,
	   ...)
{
	va_list args;
	int err;

	va_start(args, types);
	err = run(db, num, sql, types, &args);
	va_end(args);
	return err;
}

struct rbuf db_blob(sqlite3_stmt *stmt, int column)
{
	const void *data = sqlite3_column_blob(stmt, column);
	struct rbuf blob =
		rbuf_of(data, data ? sqlite3_column_bytes(stmt, column) : 0);

	blob.failed = !data &&
		      sqlite3_errcode(sqlite3_db_handle(stmt)) == SQLITE_NOMEM;
	return blob;
}

/*
 * The VFS "unix-excl" locks the file against other processes until it is closed. That
 * also saves the system calls for the locks of each transaction.
 */
static int open_connection(struct db *db, bool create)
{
	const sqlite3_vfs *vfs = sqlite3_vfs_find(NULL);
	int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX |
		    (create ? SQLITE_OPEN_CREATE : 0);
	const char *name = NULL;

	if (!vfs || !db->path)
		return kit_fail(db->loop, -ENOMEM, "out of memory");
	if (!db->shared && !strcmp(vfs->zName, "unix"))
		name = "unix-excl";
	if (sqlite3_open_v2(db->path, &db->sql, flags, name))
		return db_fail(db);
	sqlite3_busy_timeout(db->sql, db->shared ? 2000 : 0);
	return 0;
}

/* Check the file without changing it. Set *@tables to 0 if it is empty. */
static int verify(struct db *db, int id, uint64_t *tables)
{
	int reserved = DB_CHECKSUM_BYTES;
	uint64_t found, intact;
	int err;

	err = db_num(db, &found, "PRAGMA application_id", "");
	if (!err)
		err = db_num(db, tables, "SELECT count(*) FROM sqlite_master",
			     "");
	if (err)
		return err;
	if (found != (uint64_t)id && (found || *tables))
		return kit_fail(
			db->loop, -EMEDIUMTYPE,
			"%s is a database of another program or version",
			db->path);
	if (!*tables)
		sqlite3_file_control(db->sql, NULL, SQLITE_FCNTL_RESERVE_BYTES,
				     &reserved);
	err = db_use_checksums(db);
	if (err)
		return err;

	/*
	 * This reads all pages that are in use. The first row is "ok" or the first fault.
	 * The function gets no argument: since SQLite 3.46, a number names a table there.
	 */
	err = db_num(db, &intact,
		     "SELECT quick_check = 'ok' FROM pragma_quick_check", "");
	if (!err && !intact)
		return kit_fail(db->loop, -EUCLEAN, "%s: the file is corrupt",
				db->path);
	return err;
}

static int open_file(struct db *db, struct gsock_loop *loop, const char *dir,
		     const char *file, int id, const char *schema, bool shared)
{
	uint64_t tables;
	char *sql;
	int err;

	/* SQLite takes a relative path that begins with "file:" for a URI. */
	*db = (struct db){ loop, NULL,
			   sqlite3_mprintf("%s%s/%s", *dir == '/' ? "" : "./",
					   dir, file),
			   shared };
	err = db->path && schema ? db_create(loop, dir, db->path) : 0;
	err = err ?: open_connection(db, schema);
	if (err || !schema)
		return err;
	sqlite3_db_config(db->sql, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
	err = verify(db, id, &tables);
	if (err)
		return err;
	sqlite3_db_config(db->sql, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 0, NULL);
	/*
	 * The last process may have left a commit that is visible, but not on the disk.
	 * After a failed fsync(2), no later one writes it, and a power failure would cut
	 * the write-ahead log off at that hole. The checkpoint writes the pages again.
	 * The exclusive mode detects a connection of this process, which the file lock
	 * does not. A read must precede that mode, or SQLite could not leave it. The
	 * checkpoint must follow it, or a write of that connection would fail as busy.
	 */
	sql = sqlite3_mprintf("PRAGMA synchronous = FULL;"
			      "PRAGMA journal_mode = WAL;"
			      "PRAGMA journal_size_limit = 8000000;"
			      "PRAGMA secure_delete = OFF;"
			      "SELECT 1 FROM sqlite_master;"
			      "PRAGMA locking_mode = EXCLUSIVE;"
			      "BEGIN IMMEDIATE; COMMIT;"
			      "PRAGMA wal_checkpoint(TRUNCATE);"
			      "BEGIN; PRAGMA application_id = %d; %s; COMMIT;"
			      "PRAGMA locking_mode = NORMAL;"
			      "SELECT 1 FROM sqlite_master",
			      id, tables ? "" : schema);
	if (!sql)
		err = kit_fail(loop, -ENOMEM, "out of memory");
	else if (sqlite3_exec(db->sql, sql, NULL, NULL, NULL))
		err = db_fail(db);
	sqlite3_free(sql);
	return err;
}

int db_open(struct db *db, struct gsock_loop *loop, const char *dir,
	    const char *file, int id, const char *schema)
{
	return open_file(db, loop, dir, file, id, schema, false);
}

int db_open_shared(struct db *db, struct gsock_loop *loop, const char *dir,
		   const char *file, int id, const char *schema)
{
	return open_file(db, loop, dir, file, id, schema, true);
}

int db_snapshot(struct db *copy, const struct db *db)
{
	int err;

	*copy = (struct db){ db->loop, NULL, sqlite3_mprintf("%s", db->path) };
	err = open_connection(copy, true) ?: db_exec(copy, "BEGIN", "");
	/* The first read fixes the snapshot. */
	err = err ?: db_exec(copy, "SELECT 1 FROM sqlite_master", "");
	err = err ?: db_use_checksums(copy);
	return err ?: db_exec(copy, "PRAGMA cache_size = 32", "");
}

static int copy_pages(struct db *to, struct db *from)
{
	sqlite3_backup *backup;
	int err;

	/* A write-ahead log would need the space for the copy a second time. */
	err = db_exec(to, "PRAGMA journal_mode = TRUNCATE", "");
	if (err)
		return err;

	backup = sqlite3_backup_init(to->sql, "main", from->sql, "main");
	if (!backup)
		return db_fail(to);
	sqlite3_backup_step(backup, -1);
	return sqlite3_backup_finish(backup) ? db_fail(to) : 0;
}

int db_copy(const struct db *db, const char *dir, const char *file, int id)
{
	struct db from, to = {};
	int err = db_snapshot(&from, db);

	if (!err)
		err = db_open(&to, db->loop, dir, file, id, "");
	if (!err)
		err = copy_pages(&to, &from);
	db_close(&to);
	db_close(&from);
	return err;
}

void db_close(struct db *db)
{
	sqlite3_close_v2(db->sql);
	sqlite3_free(db->path);
	*db = (struct db){};
}
