// SPDX-License-Identifier: LGPL-2.1-or-later
/* The database of a participant; see disk.h. */
#include <errno.h>
#include <stdio.h>
#include "commit/disk.h"

#define APPLICATION_ID 0x47436d32 /* "GCm2" */

/* "disks" is the sum of the disk ids of a transaction, and stands for that set. */
static const char schema[] =
	"CREATE TABLE participant(grp TEXT, name TEXT, disk INT, request BLOB);"
	"CREATE TABLE txn(seq INTEGER PRIMARY KEY, id INT, serial INT, "
	"disks INT, state INT, reason TEXT)";

/* C5: a disk can be in doubt only about the last commit that it was part of. */
static const char forget[] =
	"DELETE FROM txn WHERE seq <= (SELECT max(seq) FROM txn) - ? AND "
	"seq NOT IN (SELECT max(seq) FROM txn WHERE state = ? GROUP BY disks)";

static int read_participant(struct commit_disk *d, sqlite3_stmt *row,
			    const struct gsock_commit_config *config,
			    struct wbuf *request)
{
	const char *grp = (const char *)sqlite3_column_text(row, 0);
	const char *name = (const char *)sqlite3_column_text(row, 1);
	struct rbuf blob = db_blob(row, 3);

	d->id = sqlite3_column_int64(row, 2);
	put_bytes(request, blob.data, blob.len);
	if (!grp || !name || blob.failed || request->failed)
		return kit_fail(d->db.loop, -ENOMEM, "out of memory");
	if (strcmp(grp, config->group) || strcmp(name, config->name))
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

	ret = db_open(&d->db, loop, config->dir, "commit.db", APPLICATION_ID,
		      schema);
	ret = ret   ?:
		      db_exec(&d->db,
			      "INSERT INTO participant SELECT ?, ?, ?, NULL "
			      "WHERE NOT EXISTS (SELECT 1 FROM participant)",
			      "ttn", config->group, config->name,
			      kit_random(loop));
	ret = ret ?: db_prepare(&d->db, "SELECT * FROM participant", &row);
	ret = ret ?: db_step(&d->db, row, "");
	if (ret > 0)
		ret = read_participant(d, row, config, request);
	sqlite3_finalize(row);
	return ret;
}

int commit_disk_begin(struct commit_disk *d, const struct commit_msg *txn,
		      uint64_t serial, struct rbuf request)
{
	struct db *db = &d->db;
	int err = db_exec(db, "BEGIN", "");
	uint64_t disks = 0;
	unsigned int i;

	for (i = 0; i < txn->count; i++)
		disks += txn->peer[i].disk;
	if (!err)
		err = db_exec(db,
			      "INSERT INTO txn VALUES (NULL, ?, ?, ?, ?, '')",
			      "nnnn", txn->id, serial, disks,
			      (uint64_t)GSOCK_COMMIT_PREPARING);
	if (!err)
		err = db_exec(db, forget, "nn", (uint64_t)COMMIT_HISTORY,
			      (uint64_t)GSOCK_COMMIT_COMMITTED);
	if (!err)
		err = db_exec(db, "UPDATE participant SET request = ?", "b",
			      request);
	err = err ?: db_exec(db, "COMMIT", "");
	if (err)
		sqlite3_exec(db->sql, "ROLLBACK", NULL, NULL, NULL);
	return err;
}

int commit_disk_set(struct commit_disk *d, uint64_t id, int state,
		    const char *reason)
{
	return db_exec(&d->db,
		       "UPDATE txn SET state = ?, "
		       "reason = coalesce(?, reason) WHERE id = ?",
		       "ntn", (uint64_t)state, reason, id);
}

int commit_disk_get(struct commit_disk *d, struct commit_peer *p)
{
	struct gsock_commit_status *status = &p->status;
	sqlite3_stmt *row = NULL;
	struct rbuf reason;
	int ret;

	ret = db_prepare(&d->db,
			 "SELECT state, reason, serial FROM txn "
			 "WHERE id = ? AND ? IN (0, serial)",
			 &row);
	ret = ret ?: db_step(&d->db, row, "nn", status->id, p->serial);
	if (ret > 0) {
		status->state = sqlite3_column_int(row, 0);
		p->serial = sqlite3_column_int64(row, 2);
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
