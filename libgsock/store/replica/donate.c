// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The sequencer's snapshot for a follower whose log it cannot continue (R25 in toolkit.rst).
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
#include "replica/replica.h"

/* The greatest size of a chunk. */
#define CHUNK (64 << 10)

/**
 * struct donation - a transfer from this replica
 * @link: in rsm.donations
 * @rsm: the replica
 * @follower: the recipient
 * @db: the snapshot
 * @rows: yields the rest of the current table, or is NULL at the end
 * @table: the number of that table
 * @unsent: the sums of the snapshot, less the rows that were sent
 * @frame: the frame that is being encoded
 * @out: the frames that are being sent
 * @sent: the bytes of @out that have been sent
 */
struct donation {
	LIST_ENTRY(donation) link;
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

static void drop(struct donation *d)
{
	LIST_REMOVE(d, link);
	sqlite3_finalize(d->rows);
	db_close(&d->db);
	free(d->frame.data);
	free(d->out.data);
	free(d);
}

/* Move the frame that was encoded to the output. */
static int end_frame(struct donation *d)
{
	put_blob(&d->out, d->frame.data, d->frame.len);
	d->frame.len = 0;
	return d->frame.failed || d->out.failed ? rsm_nomem(d->rsm) : 0;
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

static int put_row(struct donation *d)
{
	uint64_t hash;
	size_t bytes;
	int i, err;

	err = db_hash_row(&d->db, d->rows, -1, &hash, &bytes);
	if (err)
		return err;
	d->unsent.table[d->table] -= hash;

	put_num(&d->frame, d->table, 1);
	for (i = 0; i < sqlite3_column_count(d->rows); i++)
		put_value(&d->frame, d->rows, i);
	return end_frame(d);
}

/* Prepare @d->rows for the table @d->table, or set it to NULL if all has been sent. */
static int select_table(struct donation *d)
{
	const char *table = rsm_table(d->rsm, d->table);
	char *sql;
	int err;

	sqlite3_finalize(d->rows);
	d->rows = NULL;
	if (!table)
		return 0;

	sql = sqlite3_mprintf("SELECT * FROM %s", table);
	err = db_prepare(&d->db, sql, &d->rows);
	sqlite3_free(sql);
	return err;
}

static int end_table(struct donation *d)
{
	if (d->unsent.table[d->table])
		return sums_mismatch(d->rsm, d->table);

	d->table++;
	return select_table(d);
}

/* Refill the output with about CHUNK bytes. It stays empty after the last row. */
static int encode_chunk(struct donation *d)
{
	int found, err;

	d->out.len = 0;
	d->sent = 0;

	while (d->rows && d->out.len < CHUNK) {
		found = db_step(&d->db, d->rows, "");
		if (found < 0)
			return found;

		err = found ? put_row(d) : end_table(d);
		if (err)
			return err;
	}
	return 0;
}

int donate_next_chunk(struct donation *d, struct rbuf *chunk)
{
	int err;

	if (d->sent == d->out.len) {
		err = encode_chunk(d);
		if (err)
			return err;
	}

	if (!d->out.len) {
		*chunk = rbuf_of(NULL, 0);
		drop(d);
		return 0;
	}

	*chunk = rbuf_of(d->out.data + d->sent,
			 MIN(d->out.len - d->sent, CHUNK));
	d->sent += chunk->len;
	return 0;
}

int donate_start(struct rsm *r, const struct peer *p, struct wbuf *summary)
{
	struct donation *d;
	int err;

	/* The snapshot must have all that the summary describes. */
	err = calls_flush(r);
	if (err)
		return err;

	disk_put(summary, &r->disk);
	sums_put(summary, r, SUMS_ALL);
	if (summary->failed)
		return rsm_nomem(r);

	d = calloc(1, sizeof(*d));
	if (!d)
		return rsm_nomem(r);
	d->rsm = r;
	d->follower = p->addr;
	d->unsent = r->sums;
	LIST_INSERT_HEAD(&r->donations, d, link);

	err = db_snapshot(&d->db, &r->db);
	if (err)
		return err;
	return select_table(d);
}

struct donation *donate_find(const struct rsm *r, const struct peer *p)
{
	struct donation *d;

	LIST_FOREACH(d, &r->donations, link)
		if (kit_addr_equal(d->follower, p->addr))
			return d;
	return NULL;
}

void donate_prune(struct rsm *r)
{
	struct donation *d, *next;
	const struct peer *p;

	for (d = LIST_FIRST(&r->donations); d; d = next) {
		next = LIST_NEXT(d, link);
		p = rsm_find_peer(r, d->follower);
		if (!p || p->feed.state != FEED_SNAPSHOT)
			drop(d);
	}
}

bool donate_holds_snapshot(const struct rsm *r)
{
	return !LIST_EMPTY(&r->donations);
}

void donate_stop(struct rsm *r)
{
	while (!LIST_EMPTY(&r->donations))
		drop(LIST_FIRST(&r->donations));
}
