// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Replacing a damaged database by a rebuilt one; see db.h. That takes several steps, and a
 * write-ahead log must never meet the wrong database. So the new file first gets a name
 * which says that it is complete, and each start finishes what a crash has interrupted.
 */
#include <errno.h>
#include "db/db.h"

/* The new database while it is being built, and when it is complete. */
#define PARTIAL_FILE "rebuilding.db"
#define COMPLETE_FILE "rebuilt.db"

int db_rebuild_begin(struct db *db, struct gsock_loop *loop, const char *dir,
		     int id, const char *schema)
{
	*db = (struct db){ .loop = loop };
	db_remove(dir, PARTIAL_FILE "-journal");
	db_remove(dir, PARTIAL_FILE "-wal");
	db_remove(dir, PARTIAL_FILE);
	if (db_exists(dir, PARTIAL_FILE) || db_exists(dir, PARTIAL_FILE "-wal"))
		return kit_fail(loop, -EIO, "cannot delete %s/" PARTIAL_FILE,
				dir);
	return db_open(db, loop, dir, PARTIAL_FILE, id, schema);
}

int db_rebuild_end(struct db *db, const char *dir, const char *file)
{
	struct gsock_loop *loop = db->loop;
	uint64_t busy;
	int err;

	/* Unlike the checkpoint of a closing connection, this one reports its errors. */
	err = db_num(db, &busy, "PRAGMA wal_checkpoint(TRUNCATE)", "");
	if (err)
		return err;
	if (busy)
		return kit_fail(loop, -EBUSY, "%s is still in use", db->path);
	db_close(db);

	/* The copy of an earlier repair has been superseded by the one to come. */
	if (db_find_subdir(dir, DB_ORIGINAL_DIR, 0,
			   (char[DB_NAME_MAX + 1]){})) {
		err = db_remove_subdir(loop, dir, DB_ORIGINAL_DIR);
		if (err)
			return err;
	}

	err = db_rename(loop, dir, PARTIAL_FILE, COMPLETE_FILE);
	if (err)
		return err;
	return db_rebuild_resume(loop, dir, file);
}

int db_rebuild_resume(struct gsock_loop *loop, const char *dir,
		      const char *file)
{
	char wal[DB_NAME_MAX + 1];
	int err;

	if (!db_exists(dir, COMPLETE_FILE))
		return 0;

	sqlite3_snprintf(sizeof(wal), wal, "%s-wal", file);
	err = db_move_aside(loop, dir, wal, DB_ORIGINAL_DIR);
	if (err)
		return err;
	err = db_move_aside(loop, dir, file, DB_ORIGINAL_DIR);
	if (err)
		return err;
	return db_rename(loop, dir, COMPLETE_FILE, file);
}
