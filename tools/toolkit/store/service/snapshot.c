// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The sequencer's snapshot for a follower whose log it cannot continue (R23 in toolkit.rst).
 * A second connection keeps the database as it was, so the sequencer goes on serving while
 * feed.c sends the rows.
 *
 * The rows form a sequence of frames, each a blob. That is cut into chunks without regard
 * to the frames, because a row can exceed both a message and the follower's window.
 *
 * The sequencer verifies each table that it reads by its sum, and completes no snapshot in
 * which it has met damage (R17).
 */
#include <sys/param.h>
#include "db/db.h"
#include "disk/log.h"
#include "disk/stamp.h"
#include "disk/storage.h"
#include "disk/sums.h"
#include "port/invariant.h"
#include "port/port.h"
#include "port/wire.h"
#include "service/batch.h"
#include "service/snapshot.h"
#include "state/peer.h"
#include "state/replica.h"
#include "state/view.h"

/* The greatest size of a chunk. */
#define CHUNK (64 << 10)

/**
 * struct snapshot - a transfer from this replica
 * @link: in rsm.snapshots
 * @rsm: the replica
 * @follower: the recipient
 * @db: the connection whose read transaction keeps the state
 * @rows: yields the rest of the current table, or is NULL at the end
 * @table: the number of that table
 * @unsent: the sums of the snapshot, less the rows that were sent
 * @frame: the frame that is being encoded
 * @out: the frames that are being sent
 * @sent: the bytes of @out that have been sent
 */
struct snapshot {
	LIST_ENTRY(snapshot) link;
	struct rsm *rsm;
	struct kit_addr follower;
	struct db db;
	sqlite3_stmt *rows;
	unsigned int table;
	struct sums unsent;
	struct wbuf frame;
	struct wbuf out;
	size_t sent;
};

static void drop(struct snapshot *snap)
{
	LIST_REMOVE(snap, link);
	sqlite3_finalize(snap->rows);
	db_close(&snap->db);
	free(snap->frame.data);
	free(snap->out.data);
	free(snap);
}

/* Move the frame that was encoded to the output. */
static int end_frame(struct snapshot *snap)
{
	put_blob(&snap->out, snap->frame.data, snap->frame.len);
	snap->frame.len = 0;
	return snap->frame.failed || snap->out.failed ? rsm_nomem(snap->rsm) :
							0;
}

static void put_value(struct wbuf *frame, sqlite3_stmt *row, int column)
{
	int type = sqlite3_column_type(row, column);
	struct rbuf blob;
	uint64_t bits;
	double real;

	put_num(frame, type, 1);
	switch (type) {
	case SQLITE_INTEGER:
		put_num(frame, sqlite3_column_int64(row, column), 8);
		break;
	case SQLITE_FLOAT:
		real = sqlite3_column_double(row, column);
		memcpy(&bits, &real, sizeof(bits));
		put_num(frame, bits, 8);
		break;
	default:
		blob = db_blob(row, column);
		if (blob.failed)
			frame->failed = true;
		put_blob(frame, blob.data, blob.len);
		break;
	}
}

static int put_row(struct snapshot *snap)
{
	uint64_t hash;
	size_t bytes;
	int i, err;

	err = db_hash_row(&snap->db, snap->rows, -1, &hash, &bytes);
	if (err)
		return err;
	snap->unsent.table[snap->table] -= hash;

	put_num(&snap->frame, snap->table, 1);
	for (i = 0; i < sqlite3_column_count(snap->rows); i++)
		put_value(&snap->frame, snap->rows, i);
	return end_frame(snap);
}

/* Prepare @snap->rows for the table @snap->table, or set it to NULL if all has been sent. */
static int select_table(struct snapshot *snap)
{
	const char *table = storage_table(&snap->rsm->storage, snap->table);
	char *sql;
	int err;

	sqlite3_finalize(snap->rows);
	snap->rows = NULL;
	if (!table)
		return 0;

	sql = sqlite3_mprintf("SELECT * FROM %s", table);
	err = db_prepare(&snap->db, sql, &snap->rows);
	sqlite3_free(sql);
	return err;
}

static int end_table(struct snapshot *snap)
{
	if (snap->unsent.table[snap->table])
		return sums_mismatch(&snap->rsm->storage, snap->table);

	snap->table++;
	return select_table(snap);
}

/* Refill the output with about CHUNK bytes. It stays empty after the last row. */
static int encode_chunk(struct snapshot *snap)
{
	int found, err;

	snap->out.len = 0;
	snap->sent = 0;

	while (snap->rows && snap->out.len < CHUNK) {
		found = db_step(&snap->db, snap->rows, "");
		if (found < 0)
			return found;

		err = found ? put_row(snap) : end_table(snap);
		if (err)
			return err;
	}
	return 0;
}

int snapshot_next_chunk(struct snapshot *snap, struct rbuf *chunk)
{
	int err;

	if (snap->sent == snap->out.len) {
		err = encode_chunk(snap);
		if (err)
			return err;
	}

	if (!snap->out.len) {
		*chunk = rbuf_of(NULL, 0);
		drop(snap);
		return 0;
	}

	*chunk = rbuf_of(snap->out.data + snap->sent,
			 MIN(snap->out.len - snap->sent, CHUNK));
	snap->sent += chunk->len;
	return 0;
}

int snapshot_start(struct rsm *r, const struct peer *p, struct wbuf *summary)
{
	struct snapshot *snap;
	int err;

	KIT_ASSERT(r->sequencer.active);

	/* The snapshot must have all that the summary describes. */
	err = batch_flush(r);
	if (err)
		return err;

	KIT_ASSERT(stamp_is_current(&r->storage));
	disk_put(summary, r->disk);
	sums_put(summary, &r->storage, SUMS_ALL);
	if (summary->failed)
		return rsm_nomem(r);

	snap = calloc(1, sizeof(*snap));
	if (!snap)
		return rsm_nomem(r);
	snap->rsm = r;
	snap->follower = p->addr;
	snap->unsent = r->storage.sums;
	LIST_INSERT_HEAD(&r->snapshots, snap, link);

	err = db_snapshot(&snap->db, &r->storage.db);
	if (err)
		return err;
	return select_table(snap);
}

struct snapshot *snapshot_find(const struct rsm *r, const struct peer *p)
{
	struct snapshot *snap;

	LIST_FOREACH(snap, &r->snapshots, link)
		if (kit_addr_equal(snap->follower, p->addr))
			return snap;
	return NULL;
}

void snapshot_prune(struct rsm *r)
{
	struct snapshot *snap, *next;
	const struct peer *p;

	for (snap = LIST_FIRST(&r->snapshots); snap; snap = next) {
		next = LIST_NEXT(snap, link);
		p = rsm_find_peer(r, snap->follower);
		if (!p || p->feed.state != FEED_SNAPSHOT)
			drop(snap);
	}
}

bool snapshot_in_progress(const struct rsm *r)
{
	return !LIST_EMPTY(&r->snapshots);
}

void snapshot_stop(struct rsm *r)
{
	while (!LIST_EMPTY(&r->snapshots))
		drop(LIST_FIRST(&r->snapshots));
}
