// SPDX-License-Identifier: LGPL-2.1-or-later
/* The database of a participant; see disk.h. */
#include <errno.h>
#include <stdio.h>
#include "commit/disk.h"

#define APPLICATION_ID 0x47436d31 /* "GCm1" */

/* The table "peer" has the last commit in which each disk has taken part. */
static const char schema[] =
	"CREATE TABLE participant(grp TEXT, name TEXT, disk INT, request BLOB);"
	"CREATE TABLE txn(seq INTEGER PRIMARY KEY, id INT, state INT, reason "
	"TEXT);"
	"CREATE TABLE peer(disk INTEGER PRIMARY KEY, txn INT)";

static int read_participant(struct commit_disk *d, sqlite3_stmt *row,
			    const char *group, struct wbuf *request)
{
	const char *grp = (const char *)sqlite3_column_text(row, 0);
	const char *name = (const char *)sqlite3_column_text(row, 1);
	struct rbuf blob = db_blob(row, 3);

	d->id = sqlite3_column_int64(row, 2);
	put_bytes(request, blob.data, blob.len);
	if (!grp || !name || blob.failed || request->failed)
		return kit_fail(d->db.loop, -ENOMEM, "out of memory");
	if (strcmp(grp, group) || strcmp(name, d->name))
		return kit_fail(d->db.loop, -EINVAL,
				"%s belongs to participant %s of group %s: use "
				"these names, or another directory",
				d->db.path, name, grp);
	return 0;
}

int commit_disk_open(struct commit_disk *d, struct gsock_loop *loop,
		     const struct gsock_commit_config *config,
		     struct wbuf *request)
{
	sqlite3_stmt *row = NULL;
	int ret;

	db_host_name(d->name);
	ret = commit_check_name(loop, config->name ?: d->name,
				GSOCK_COMMIT_NAME_MAX);
	if (ret)
		return ret;
	if (config->name)
		strcpy(d->name, config->name);
	ret = db_open(&d->db, loop, config->dir, "commit.db", APPLICATION_ID,
		      schema);
	ret = ret   ?:
		      db_exec(&d->db,
			      "INSERT INTO participant SELECT ?, ?, ?, NULL "
			      "WHERE NOT EXISTS (SELECT 1 FROM participant)",
			      "ttn", config->group, d->name, kit_random(loop));
	ret = ret ?: db_prepare(&d->db, "SELECT * FROM participant", &row);
	ret = ret ?: db_step(&d->db, row, "");
	if (ret > 0)
		ret = read_participant(d, row, config->group, request);
	sqlite3_finalize(row);
	return ret;
}

static int end_write(struct db *db, int err)
{
	err = err ?: db_exec(db, "COMMIT", "");
	if (err)
		sqlite3_exec(db->sql, "ROLLBACK", NULL, NULL, NULL);
	return err;
}

int commit_disk_begin(struct commit_disk *d, uint64_t id, struct rbuf request)
{
	struct db *db = &d->db;
	int err = db_exec(db, "BEGIN", "");

	/* C5: a disk can be in doubt only about the last commit that it was part of. */
	err = err   ?:
		      db_exec(db,
			      "DELETE FROM txn WHERE "
			      "id NOT IN (SELECT txn FROM peer) AND "
			      "seq <= (SELECT max(seq) + 1 - ? FROM txn)",
			      "n", (uint64_t)COMMIT_HISTORY);
	err = err   ?:
		      db_exec(db, "INSERT INTO txn VALUES (NULL, ?, ?, '')",
			      "nn", id, (uint64_t)GSOCK_COMMIT_PREPARING);
	err = err   ?:
		      db_exec(db, "UPDATE participant SET request = ?", "b",
			      request);
	return end_write(db, err);
}

int commit_disk_set(struct commit_disk *d, const struct commit_msg *txn,
		    int state, const char *reason)
{
	struct db *db = &d->db;
	int err = db_exec(db, "BEGIN", "");
	unsigned int i;

	err = err   ?:
		      db_exec(db,
			      "UPDATE txn SET state = ?, "
			      "reason = coalesce(?, reason) WHERE id = ?",
			      "ntn", (uint64_t)state, reason, txn->id);
	for (i = 0; state == GSOCK_COMMIT_COMMITTING && i < txn->count; i++)
		err = err   ?:
			      db_exec(db, "REPLACE INTO peer VALUES (?, ?)",
				      "nn", txn->peer[i].disk, txn->id);
	return end_write(db, err);
}

int commit_disk_get(struct commit_disk *d, struct gsock_commit_status *status)
{
	sqlite3_stmt *row = NULL;
	struct rbuf reason;
	int ret;

	ret = db_prepare(&d->db, "SELECT state, reason FROM txn WHERE id = ?",
			 &row);
	ret = ret ?: db_step(&d->db, row, "n", status->id);
	if (ret > 0) {
		status->state = sqlite3_column_int(row, 0);
		reason = db_blob(row, 1);
		snprintf(status->text, sizeof(status->text), "%.*s",
			 (int)reason.len, reason.data);
		ret = 0;
		if (!status->state || status->state > GSOCK_COMMIT_ABORTED)
			ret = kit_fail(d->db.loop, -EUCLEAN,
				       "%s: the file is corrupt", d->db.path);
	}
	sqlite3_finalize(row);
	return ret;
}
