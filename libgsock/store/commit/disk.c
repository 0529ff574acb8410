// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The database of a participant; see disk.h.
 *
 * A disk id is the random number that identifies one such database. A
 * transaction has an id, which the client chooses and could use again, and a
 * serial, which the participants compute. A participant is in doubt from its
 * vote for commit until it learns the outcome.
 */
#include <errno.h>
#include <stdio.h>
#include "commit/disk.h"

#define APPLICATION_ID 0x47436d32 /* "GCm2" */

/* "disks" is the sum of the disk ids of a transaction, and stands for that set. */
static const char schema[] =
	"CREATE TABLE participant(grp TEXT, name TEXT, disk INT, request BLOB);"
	"CREATE TABLE txn(seq INTEGER PRIMARY KEY, id INT, serial INT, "
	"disks INT, state INT, reason TEXT)";

/*
 * Delete old records. A missing record means an abort, so a commit must be kept while a
 * disk may be in doubt about it. A disk takes part in one transaction at a time, so that
 * is only the last commit of each set of disks (C5).
 */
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
	if (ret)
		return ret;

	/* A new database gets the names, and a random disk id. */
	ret = db_exec(&d->db,
		      "INSERT INTO participant SELECT ?, ?, ?, NULL "
		      "WHERE NOT EXISTS (SELECT 1 FROM participant)",
		      "ttn", config->group, config->name, kit_random(loop));
	if (ret)
		return ret;

	ret = db_prepare(&d->db, "SELECT * FROM participant", &row);
	if (ret)
		return ret;
	ret = db_step(&d->db, row, "");
	if (ret > 0)
		ret = read_participant(d, row, config, request);
	sqlite3_finalize(row);
	return ret;
}

static uint64_t sum_of_disks(const struct commit_msg *txn)
{
	uint64_t sum = 0;
	unsigned int i;

	for (i = 0; i < txn->count; i++)
		sum += txn->peer[i].disk;
	return sum;
}

int commit_disk_begin(struct commit_disk *d, const struct commit_msg *txn,
		      uint64_t serial, struct rbuf request)
{
	struct db *db = &d->db;
	int err;

	err = db_exec(db, "BEGIN", "");
	if (err)
		goto roll_back;

	err = db_exec(db, "INSERT INTO txn VALUES (NULL, ?, ?, ?, ?, '')",
		      "nnnn", txn->id, serial, sum_of_disks(txn),
		      (uint64_t)GSOCK_COMMIT_PREPARING);
	if (err)
		goto roll_back;

	err = db_exec(db, forget, "nn", (uint64_t)COMMIT_HISTORY,
		      (uint64_t)GSOCK_COMMIT_COMMITTED);
	if (err)
		goto roll_back;

	err = db_exec(db, "UPDATE participant SET request = ?", "b", request);
	if (err)
		goto roll_back;

	err = db_exec(db, "COMMIT", "");
	if (err)
		goto roll_back;
	return 0;

roll_back:
	/* Unlike db_exec(), this keeps the text of the first error. */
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

/* Fill in @p from @row, whose columns are the state, the reason and the serial. */
static int read_record(struct commit_disk *d, sqlite3_stmt *row,
		       struct commit_peer *p)
{
	struct gsock_commit_status *status = &p->status;
	struct rbuf reason = db_blob(row, 1);

	status->state = sqlite3_column_int(row, 0);
	snprintf(status->text, sizeof(status->text), "%.*s", (int)reason.len,
		 reason.data);
	p->serial = sqlite3_column_int64(row, 2);

	if (status->state == GSOCK_COMMIT_UNKNOWN ||
	    status->state > GSOCK_COMMIT_ABORTED)
		return kit_fail(d->db.loop, -EUCLEAN, "%s: the file is corrupt",
				d->db.path);
	return 0;
}

int commit_disk_get(struct commit_disk *d, struct commit_peer *p)
{
	sqlite3_stmt *row = NULL;
	int ret;

	ret = db_prepare(&d->db,
			 "SELECT state, reason, serial FROM txn "
			 "WHERE id = ? AND ? IN (0, serial)",
			 &row);
	if (ret)
		return ret;

	ret = db_step(&d->db, row, "nn", p->status.id, p->serial);
	if (ret > 0)
		ret = read_record(d, row, p);
	sqlite3_finalize(row);
	return ret;
}
