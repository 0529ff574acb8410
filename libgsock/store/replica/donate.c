// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Sending the state to a replica that joins. A second connection keeps the database as
 * it was at the donor's event, so the replica goes on serving while the rows are sent.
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
 * @from: only the log after this index is sent; 0 for all tables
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
	uint64_t from;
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

static int end_frame(struct donation *d)
{
	put_blob(&d->out, d->frame.data, d->frame.len);
	d->frame.len = 0;
	return d->frame.failed || d->out.failed ? rsm_nomem(d->rsm) : 0;
}

static int put_row(struct donation *d)
{
	struct rbuf blob;
	uint64_t bits;
	double real;
	int i, type;

	put_num(&d->frame, d->table, 1);
	for (i = 0; i < sqlite3_column_count(d->rows); i++) {
		type = sqlite3_column_type(d->rows, i);
		put_num(&d->frame, type, 1);
		if (type == SQLITE_INTEGER) {
			put_num(&d->frame, sqlite3_column_int64(d->rows, i), 8);
		} else if (type == SQLITE_FLOAT) {
			real = sqlite3_column_double(d->rows, i);
			memcpy(&bits, &real, sizeof(bits));
			put_num(&d->frame, bits, 8);
		} else {
			blob = db_blob(d->rows, i);
			d->frame.failed |= blob.failed;
			put_blob(&d->frame, blob.data, blob.len);
		}
	}
	return end_frame(d);
}

static int select_table(struct donation *d)
{
	const char *table = rsm_table(d->rsm, d->table);
	char *sql;
	int err;

	sqlite3_finalize(d->rows);
	d->rows = NULL;
	if (!table || (d->from && d->table))
		return 0;
	if (d->from)
		sql = sqlite3_mprintf(
			"SELECT idx, term, kind, client, seq, data"
			" FROM log WHERE idx > %lld",
			(long long)d->from);
	else
		sql = sqlite3_mprintf("SELECT * FROM %s", table);
	err = db_prepare(&d->db, sql, &d->rows);
	sqlite3_free(sql);
	return err;
}

static int encode(struct donation *d)
{
	int ret = 0;

	d->out.len = d->written = 0;
	while (d->rows && d->out.len < CHUNK && !ret) {
		ret = db_step(&d->db, d->rows, "");
		d->table += !ret;
		if (ret >= 0)
			ret = ret ? put_row(d) : select_table(d);
	}
	return ret;
}

static void writable(void *arg)
{
	struct donation *d = arg;
	int err = d->written == d->out.len ? encode(d) : 0;
	ssize_t n;

	if (err) {
		rsm_check(d->rsm, err);
	} else if (!d->out.len) {
		kit_xfer_finish(d->xfer);
		drop(d);
	} else {
		n = kit_xfer_io(d->xfer, d->out.data + d->written,
				d->out.len - d->written);
		if (n >= 0)
			d->written += n;
		else if (n != -EAGAIN)
			drop(d);
	}
}

int donate_start(struct rsm *r, const uint8_t *hint)
{
	struct rbuf b = rbuf_of(hint, GROUP_HINT_LEN);
	uint64_t id = get_num(&b, 8), term = get_num(&b, 8);
	uint64_t index = get_num(&b, 8), own_term;
	struct donation *d;
	int err = calls_flush(r) ?: log_term(r, index, &own_term);

	if (err)
		return err;
	d = calloc(1, sizeof(*d));
	if (!d)
		return rsm_nomem(r);
	d->rsm = r;
	LIST_INSERT_HEAD(&r->donations, d, link);
	if (kit_xfer_accept(r->loop, r->sock, true, writable, d, &d->xfer)) {
		drop(d);
		return 0;
	}
	/* Logs that have an entry of the same term and index agree up to that entry. */
	if (id == r->disk.id && term && term == own_term)
		d->from = index;
	put_num(&d->frame, r->phase == SERVING, 1);
	put_num(&d->frame, d->from, 8);
	disk_put(&d->frame, &r->disk);
	err = end_frame(d);
	/* R3: a closed group overwrites no disk. */
	if (err || r->phase != SERVING)
		return err;
	return db_snapshot(&d->db, &r->db) ?: select_table(d);
}

void donate_stop(struct rsm *r)
{
	while (!LIST_EMPTY(&r->donations))
		drop(LIST_FIRST(&r->donations));
}
