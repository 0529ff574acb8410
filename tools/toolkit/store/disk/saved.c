// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Saving log entries that are about to be overwritten, and listing what was saved; see saved.h.
 *
 * An entry is surplus if this disk has it and the store lacks it. That is normal after a power
 * failure, and the entry was then never acknowledged. But an acknowledged entry becomes surplus
 * too if another disk was rolled back, and no replica can tell these cases apart.
 */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include "db/db.h"
#include "disk/log.h"
#include "disk/saved.h"
#include "disk/storage.h"
#include "port/wire.h"

#define ENTRIES_FILE "entries.db"
/* "gse1" */
#define ENTRIES_APPLICATION_ID 0x67736531

/**
 * struct surplus - the end of the old log, which the received state lacks
 * @first: the index of its first entry
 * @has_write: it has a client's write that the store has not executed
 */
struct surplus {
	uint64_t first;
	bool has_write;
};

/* ---- surplus entries ---- */

/* Account for the entry in @row. The received log ends at the index @last. */
static int classify_entry(struct storage *st, sqlite3_stmt *row, uint64_t last,
			  struct surplus *surplus)
{
	uint64_t index = sqlite3_column_int64(row, LOG_INDEX);
	uint64_t term = sqlite3_column_int64(row, LOG_TERM);
	uint64_t client = sqlite3_column_int64(row, LOG_CLIENT);
	uint64_t seq = sqlite3_column_int64(row, LOG_SEQ);
	uint64_t received_term, repeated;
	int err;

	err = log_past_term(st, index, &received_term);
	if (err)
		return err;
	if (index <= last && term == received_term) {
		surplus->first = index + 1;
		return 0;
	}

	/* A rejected call has written nothing. */
	if (sqlite3_column_int(row, LOG_KIND) != ENTRY_CALL ||
	    sqlite3_column_int(row, LOG_REJECTION))
		return 0;

	/* The store has the write if it has executed another attempt of the call. */
	err = db_num(&st->db, &repeated,
		     "SELECT 1 FROM log WHERE idx >= ? AND client = ?"
		     " AND seq = ? AND kind = ? AND rejection = 0",
		     "nnnn", surplus->first, client, seq, (uint64_t)ENTRY_CALL);
	surplus->has_write = !repeated;
	return err;
}

/* Compare the log in @old with the one that was received, which has all durable entries. */
static int find_surplus(struct storage *st, struct db *old,
			struct surplus *surplus)
{
	sqlite3_stmt *rows;
	uint64_t last;
	int ret;

	*surplus = (struct surplus){ .first = st->disk.commit_index + 1 };
	ret = db_num(&st->db, &last, "SELECT max(idx) FROM log", "");
	if (ret)
		return ret;
	ret = db_prepare(old, "SELECT * FROM log WHERE idx >= ?", &rows);
	if (ret)
		return ret;

	sqlite3_bind_int64(rows, 1, surplus->first);
	while ((ret = db_step(old, rows, "")) > 0) {
		ret = classify_entry(st, rows, last, surplus);
		if (ret || surplus->has_write)
			break;
	}
	sqlite3_finalize(rows);
	return ret;
}

/* Pass the columns of each of @rows to @insert. */
static int copy_rows(struct db *from, sqlite3_stmt *rows, struct db *to,
		     sqlite3_stmt *insert)
{
	int i, ret;

	while ((ret = db_step(from, rows, "")) > 0) {
		for (i = 0; i < sqlite3_column_count(rows); i++)
			if (sqlite3_bind_value(insert, i + 1,
					       sqlite3_column_value(rows, i)))
				return db_fail(to);
		ret = db_step(to, insert, "");
		if (ret)
			break;
	}
	return ret;
}

/* Copy the entries of @from, from the index @first on, to a database in @dir. */
static int copy_entries(struct db *from, uint64_t first, const char *dir)
{
	sqlite3_stmt *rows = NULL, *insert = NULL;
	struct db to;
	int err;

	err = db_prepare(
		from,
		"SELECT idx, term, kind, rejection, result, data FROM log"
		" WHERE idx >= ?",
		&rows);
	if (err)
		return err;
	sqlite3_bind_int64(rows, 1, first);

	err = db_open(&to, from->loop, dir, ENTRIES_FILE,
		      ENTRIES_APPLICATION_ID,
		      "CREATE TABLE log (idx INTEGER PRIMARY KEY, term, kind,"
		      " rejection, result, data)");
	if (err)
		goto out;
	err = db_prepare(&to, "REPLACE INTO log VALUES (?, ?, ?, ?, ?, ?)",
			 &insert);
	if (err)
		goto out;

	err = db_exec(&to, "BEGIN", "");
	if (!err)
		err = copy_rows(from, rows, &to, insert);
	if (!err)
		err = db_exec(&to, "COMMIT", "");
out:
	sqlite3_finalize(insert);
	sqlite3_finalize(rows);
	db_close(&to);
	return err;
}

static int write_surplus(struct storage *st, struct db *old,
			 const struct surplus *surplus)
{
	char name[SAVED_NAME_MAX + 1], dir[PATH_MAX];
	int err;

	/* The name identifies the contents, so a repeated attempt reuses it. */
	snprintf(name, sizeof(name), "%s%016" PRIx64 "-%" PRIu64,
		 surplus->has_write ? SAVED_PREFIX : OBSOLETE_PREFIX,
		 st->disk.term, st->disk.index);
	snprintf(dir, sizeof(dir), "%s/%s", st->dir, name);

	err = saved_remove_earlier(st, OBSOLETE_PREFIX, name);
	if (err)
		return err;

	err = copy_entries(old, surplus->first, dir);
	if (err)
		return err;

	db_warn("%s has log entries that store %s lacks, from index %" PRIu64
		" to %" PRIu64 ", and gives them up. A copy is in %s. %s",
		st->db.path, st->store, surplus->first, st->disk.index, dir,
		surplus->has_write ?
			"Unless a disk was rolled back, these entries were "
			"never acknowledged, and the copy can be deleted" :
			"No client's write is lost with them");
	return 0;
}

int saved_write_surplus(struct storage *st)
{
	struct surplus surplus;
	struct db old;
	int err;

	err = db_snapshot(&old, &st->db);
	if (!err)
		err = find_surplus(st, &old, &surplus);
	if (!err)
		err = write_surplus(st, &old, &surplus);
	db_close(&old);
	return err;
}

int saved_remove_earlier(struct storage *st, const char *prefix,
			 const char *keep)
{
	char name[DB_NAME_MAX + 1];
	int n = 0, err;

	while (db_find_subdir(st->dir, prefix, n, name)) {
		if (!strcmp(name, keep)) {
			n++;
			continue;
		}

		/* What the operator has put there must not stop the replica. */
		err = db_remove_subdir(st->loop, st->dir, name);
		if (err == -EIO)
			return err;
		if (err)
			n++;
	}
	return 0;
}

void saved_free_space(struct storage *st)
{
	char name[DB_NAME_MAX + 1];

	if (!db_find_subdir(st->dir, DAMAGED_PREFIX, 0, name))
		return;
	if (!db_remove_subdir(st->loop, st->dir, name))
		db_warn("%s/%s was deleted, because the disk is short of space",
			st->dir, name);
}

/* ---- the list for the status ---- */

static uint64_t subdir_size(const struct storage *st, const char *name)
{
	static const char *const files[] = { ENTRIES_FILE, DB_FILE,
					     DB_FILE "-wal" };
	char path[PATH_MAX];
	uint64_t bytes = 0;
	size_t i;

	for (i = 0; i < sizeof(files) / sizeof(*files); i++) {
		snprintf(path, sizeof(path), "%s/%s/%s", st->dir, name,
			 files[i]);
		bytes += db_file_size(path);
	}
	return bytes;
}

static void list_subdirs(const struct storage *st, const char *prefix,
			 struct saved_list *list)
{
	char name[DB_NAME_MAX + 1];
	struct saved_dir *dir;
	int n;

	for (n = 0; db_find_subdir(st->dir, prefix, n, name); n++) {
		if (list->count == SAVED_LIST_MAX) {
			list->truncated = true;
			return;
		}

		dir = &list->dir[list->count++];
		snprintf(dir->name, sizeof(dir->name), "%.*s", SAVED_NAME_MAX,
			 name);
		dir->bytes = subdir_size(st, name);
		dir->expendable = strcmp(prefix, SAVED_PREFIX) != 0;
	}
}

void saved_find(const struct storage *st, struct saved_list *list)
{
	*list = (struct saved_list){};
	list_subdirs(st, DAMAGED_PREFIX, list);
	list_subdirs(st, OBSOLETE_PREFIX, list);
	list_subdirs(st, SAVED_PREFIX, list);
}

void saved_put_list(struct wbuf *b, const struct saved_list *list)
{
	const struct saved_dir *dir;

	put_num(b, list->truncated, 1);
	put_num(b, list->count, 1);
	for (dir = list->dir; dir < list->dir + list->count; dir++) {
		put_text(b, dir->name);
		put_num(b, dir->bytes, 8);
		put_num(b, dir->expendable, 1);
	}
}

void saved_get_list(struct rbuf msg, struct saved_list *to)
{
	struct saved_list list = {};
	struct saved_dir *dir;

	list.truncated = get_num(&msg, 1);
	list.count = get_num(&msg, 1);
	if (list.count > SAVED_LIST_MAX)
		return;

	for (dir = list.dir; dir < list.dir + list.count; dir++) {
		snprintf(dir->name, sizeof(dir->name), "%s",
			 get_text(&msg, SAVED_NAME_MAX));
		dir->bytes = get_num(&msg, 8);
		dir->expendable = get_num(&msg, 1);
	}
	if (rbuf_done(&msg))
		*to = list;
}
