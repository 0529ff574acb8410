// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Sending the state to a replica that joins. A second connection keeps the database as
 * it was at the donor's event, so the replica goes on serving while the rows are sent.
 *
 * The stream is a sequence of frames, each a blob. The first has the summary of the
 * donor's disk, and each other one row.
 *
 * The joiner's hint says whether it needs the rows. Otherwise it only learns the
 * open term and its sequencer, from whose log it then catches up (follow.c).
 *
 * The donor verifies each table that it reads by its sum, and completes no transfer in
 * which it has met damage (R17).
 */
#include "replica/replica.h"

/* Bytes that are encoded in one step. */
#define CHUNK (64 << 10)

/**
 * struct donation - a transfer from this replica
 * @link: in rsm.donations
 * @rsm: the replica
 * @xfer: the transfer
 * @db: the snapshot
 * @rows: yields the rest of the current table, or is NULL at the end
 * @table: the number of that table
 * @unsent: the sums of the snapshot, less the rows that were sent
 * @frame: the frame that is being encoded
 * @out: the frames that are being written
 * @written: the bytes of @out that have been written
 */
struct donation {
	LIST_ENTRY(donation) link;
	struct rsm *rsm;
	struct kit_xfer *xfer;
	struct db db;
	sqlite3_stmt *rows;
	unsigned int table;
	struct sums unsent;
	struct wbuf frame;
	struct wbuf out;
	size_t written;
};

static void drop(struct donation *d)
{
	LIST_REMOVE(d, link);
	kit_xfer_close(d->xfer);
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
	d->written = 0;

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

static void on_writable(void *arg)
{
	struct donation *d = arg;
	ssize_t n;
	int err;

	if (d->rows && damage_disputed(d->rsm)) {
		drop(d);
		return;
	}

	if (d->written == d->out.len) {
		err = encode_chunk(d);
		if (err) {
			rsm_check(d->rsm, err);
			return;
		}
	}

	if (!d->out.len) {
		kit_xfer_finish(d->xfer);
		drop(d);
		return;
	}

	/* If the transfer has failed, the kernel finds the recipient another donor. */
	n = kit_xfer_io(d->xfer, d->out.data + d->written,
			d->out.len - d->written);
	if (n >= 0)
		d->written += n;
	else if (n != -EAGAIN)
		drop(d);
}

/* Return what this replica can tell a joiner, which asks for the tables if @full. */
static enum donor_state donor_state(const struct rsm *r, bool full)
{
	bool has_open_term = rsm_term_is_open(r);

	/*
	 * A closed replica sends no rows. The joiner's disk may be the most recent
	 * one, and must not be overwritten before the disks are compared (R3).
	 */
	if (!has_open_term)
		return DONOR_CLOSED;
	if (full && r->phase == CATCHING_UP)
		return DONOR_BEHIND;

	/*
	 * A copy of a disputed state would give it a majority by chance. A joiner that
	 * applies entries forms an opinion of its own (R16).
	 */
	if (full && damage_disputed(r))
		return DONOR_DISPUTED;
	return DONOR_SERVING;
}

int donate_start(struct rsm *r, const uint8_t *hint)
{
	bool full = hint[0];
	enum donor_state state;
	struct donation *d;
	int err;

	/* The snapshot must have all that the summary describes. */
	err = calls_flush(r);
	if (err)
		return err;

	d = calloc(1, sizeof(*d));
	if (!d)
		return rsm_nomem(r);
	d->rsm = r;
	d->unsent = r->sums;
	LIST_INSERT_HEAD(&r->donations, d, link);

	/* The transfer may have failed already, which does not harm this replica. */
	if (kit_xfer_accept(r->loop, r->sock, true, on_writable, d, &d->xfer)) {
		drop(d);
		return 0;
	}

	state = donor_state(r, full);
	put_num(&d->frame, state, 1);
	put_num(&d->frame, r->disk.id, 8);
	put_num(&d->frame, store_version_number(r->disk.version), 4);
	put_num(&d->frame, r->stream.term, 8);
	store_put_addr(&d->frame, r->stream.sequencer);
	disk_put(&d->frame, &r->disk);
	sums_put(&d->frame, r, SUMS_ALL);
	err = end_frame(d);
	if (err || !full || state != DONOR_SERVING)
		return err;

	err = db_snapshot(&d->db, &r->db);
	if (err)
		return err;
	return select_table(d);
}

bool donate_holds_snapshot(const struct rsm *r)
{
	const struct donation *d;

	LIST_FOREACH(d, &r->donations, link)
		if (d->db.sql)
			return true;
	return false;
}

void donate_stop(struct rsm *r)
{
	while (!LIST_EMPTY(&r->donations))
		drop(LIST_FIRST(&r->donations));
}
