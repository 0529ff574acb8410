// SPDX-License-Identifier: LGPL-2.1-or-later
/* Receiving the state, in one transaction, so that a broken transfer changes nothing. */
#include <inttypes.h>
#include "replica/replica.h"

#define CHUNK (64 << 10)
/* How often the time that a donor gets is doubled, at most. */
#define BACKOFF_MAX 4

/**
 * struct install - a transfer to this replica
 * @xfer: the transfer
 * @donor: its other end
 * @bytes: counts the bytes
 * @in: what was read, from the start of a frame
 * @started: the first frame was read
 * @accepted: the transaction is open. Otherwise the rows are ignored.
 * @from: as in struct donation
 * @disk: the donor's disk
 * @durable_term: the term of this disk's entry at its durable index
 * @table: the number of the table for which @insert was prepared
 * @insert: inserts a row, or is NULL
 */
struct install {
	struct kit_xfer *xfer;
	struct kit_addr donor;
	uint64_t bytes;
	struct wbuf in;
	bool started;
	bool accepted;
	uint64_t from;
	struct disk disk;
	uint64_t durable_term;
	unsigned int table;
	sqlite3_stmt *insert;
};

int install_stop(struct rsm *r, bool undo)
{
	struct install *in = r->install;
	int err;

	if (!in)
		return 0;
	undo &= in->accepted;
	kit_xfer_close(in->xfer);
	sqlite3_finalize(in->insert);
	free(in->in.data);
	free(in);
	r->install = NULL;
	r->dirty = true;
	if (!undo)
		return 0;
	err = db_exec(&r->db, "ROLLBACK", "") ?: log_begin(r);
	return err ?: log_load(r) ?: log_commit(r);
}

static int empty_tables(struct rsm *r)
{
	const char *table;
	int n, err = 0;
	char *sql;

	for (n = 0; !err && (table = rsm_table(r, n)); n++) {
		sql = sqlite3_mprintf("DELETE FROM %s", table);
		err = db_exec(&r->db, sql, "");
		sqlite3_free(sql);
	}
	return err;
}

/* Decide from the donor's summary whether its state may replace this disk. */
static int take_summary(struct rsm *r, struct install *in, struct rbuf b)
{
	const struct disk *own = &r->disk, *disk = &in->disk;
	bool serving = get_num(&b, 1);
	int err;

	in->started = true;
	in->from = get_num(&b, 8);
	disk_get(&b, &in->disk);
	if (!rbuf_done(&b) || (in->from && in->from != own->index))
		return REJOIN;
	/* R3. If this disk was forced from the donor's store, its hello ends that store. */
	if (!serving || own->parent == disk->id)
		return 0;
	/* R6, R8 */
	if (own->id && own->id == disk->parent)
		return log_fence(r);
	if (own->id && own->id != disk->id)
		return kit_fail(r->loop, -EMEDIUMTYPE,
				"%s belongs to store %016" PRIx64 ", but the "
				"running store %s is %016" PRIx64 ". If that "
				"was created by mistake, stop its replicas. "
				"Otherwise move this directory away",
				r->db.path, own->id, r->store, disk->id);
	/* R5 */
	if (own->promised > disk->term || disk_newer(own, disk))
		return 0;
	err = log_past_term(r, own->durable, &in->durable_term);
	err = err ?: db_exec(&r->db, "BEGIN", "");
	in->accepted = !err;
	if (err || in->from)
		return err;
	return empty_tables(r);
}

static uint64_t get_integer(struct rbuf *b)
{
	b->failed |= get_num(b, 1) != SQLITE_INTEGER;
	return get_num(b, 8);
}

static int take_entry(struct rsm *r, struct rbuf b)
{
	uint64_t table = get_num(&b, 1), index = get_integer(&b);
	struct entry entry;

	entry.term = get_integer(&b);
	entry.kind = get_integer(&b);
	entry.client = get_integer(&b);
	entry.seq = get_integer(&b);
	get_num(&b, 1);
	entry.data = get_blob(&b);
	if (!rbuf_done(&b) || table || index != r->disk.index + 1)
		return REJOIN;
	return log_append(r, &entry);
}

/* Tables arrive in the order of their numbers, and may be empty. */
static int prepare_insert(struct rsm *r, struct install *in, unsigned int table)
{
	sqlite3_str *sql;
	uint64_t columns;
	char *text;
	int err;

	while (in->table < table && rsm_table(r, in->table + 1))
		in->table++;
	if (in->table != table)
		return REJOIN;
	sqlite3_finalize(in->insert);
	in->insert = NULL;
	err = db_num(&r->db, &columns,
		     "SELECT count(*) FROM pragma_table_info(?)", "t",
		     rsm_table(r, table));
	if (err)
		return err;
	sql = sqlite3_str_new(NULL);
	sqlite3_str_appendf(sql, "INSERT INTO %s VALUES (?",
			    rsm_table(r, table));
	while (columns-- > 1)
		sqlite3_str_appendall(sql, ", ?");
	sqlite3_str_appendall(sql, ")");
	text = sqlite3_str_finish(sql);
	err = db_prepare(&r->db, text, &in->insert);
	sqlite3_free(text);
	return err;
}

static int bind_value(sqlite3_stmt *stmt, int i, struct rbuf *b)
{
	int type = get_num(b, 1);
	struct rbuf blob;
	uint64_t bits;
	double real;

	if (type == SQLITE_INTEGER)
		return sqlite3_bind_int64(stmt, i, get_num(b, 8));
	if (type == SQLITE_FLOAT) {
		bits = get_num(b, 8);
		memcpy(&real, &bits, sizeof(real));
		return sqlite3_bind_double(stmt, i, real);
	}
	blob = get_blob(b);
	if (type == SQLITE_TEXT)
		return sqlite3_bind_text(stmt, i, (const char *)blob.data,
					 blob.len, SQLITE_STATIC);
	return sqlite3_bind_blob(stmt, i,
				 type == SQLITE_BLOB ? blob.data : NULL,
				 blob.len, SQLITE_STATIC);
}

static int take_row(struct rsm *r, struct install *in, struct rbuf b)
{
	unsigned int table = get_num(&b, 1);
	int i, err = 0;

	if (!in->insert || table != in->table)
		err = prepare_insert(r, in, table);
	for (i = 1; !err && i <= sqlite3_bind_parameter_count(in->insert); i++)
		if (bind_value(in->insert, i, &b))
			err = db_fail(&r->db);
	if (err)
		return err;
	return rbuf_done(&b) ? db_step(&r->db, in->insert, "") : REJOIN;
}

static int take_frames(struct rsm *r, struct install *in)
{
	struct rbuf rest = rbuf_of(in->in.data, in->in.len), b, frame;
	int err = 0;

	while (!err) {
		b = rest;
		frame = get_blob(&b);
		if (b.failed)
			break;
		rest = b;
		if (!in->started)
			err = take_summary(r, in, frame);
		else if (in->accepted && in->from)
			err = take_entry(r, frame);
		else if (in->accepted)
			err = take_row(r, in, frame);
	}
	if (rest.len < in->in.len)
		memmove(in->in.data, rest.data, rest.len);
	in->in.len = rest.len;
	return rest.len > FRAME_MAX && !err ? REJOIN : err;
}

/* Tell whether the state that was received includes the entry at @index, of @term. */
static int state_includes(struct rsm *r, const struct install *in,
			  uint64_t index, uint64_t term, bool *includes)
{
	uint64_t found;
	int err = log_past_term(r, index, &found);

	*includes = index <= in->disk.index && found == term;
	return err;
}

/*
 * R12: a full transfer is about to replace this disk, which @r->disk still describes.
 * Logs that share an entry agree up to it, so it suffices to look for the last one.
 */
static int protect_entries(struct rsm *r, const struct install *in)
{
	const struct disk *own = &r->disk;
	bool included;
	int err;

	err = state_includes(r, in, own->index, own->term, &included);
	if (err || included)
		return err;

	/* A crash can leave entries that no majority had, and needs no operator. */
	err = state_includes(r, in, own->durable, in->durable_term, &included);
	if (err)
		return err;
	if (included)
		return log_preserve(r);

	/* Only a disk that was rolled back can make a store forget a durable entry. */
	return kit_fail(r->loop, -ESTALE,
			"%s has acknowledged calls that the running store "
			"lacks; was a disk restored from a copy? Move this "
			"directory away to give them up. Or, at the risk of "
			"losing acknowledged writes of the other replicas, "
			"stop those and run 'gsock store force %s %s'",
			r->db.path, r->store, r->name);
}

static int commit(struct rsm *r, struct install *in)
{
	uint64_t durable = r->disk.durable;
	int err = in->from ? 0 : protect_entries(r, in);

	if (err)
		return err;
	if (in->from && r->disk.index != in->disk.index)
		return REJOIN;
	in->disk.disk_id = r->disk.disk_id;
	r->disk = in->disk;
	if (r->disk.durable < durable)
		r->disk.durable = durable;
	err = log_save(r);
	if (!err && !in->from)
		err = log_load(r);
	err = err ?: db_exec(&r->db, "COMMIT", "");
	in->accepted = false;
	r->received = in->bytes;
	return err ?: log_stamp(r, false);
}

static int finish(struct rsm *r, struct install *in)
{
	bool accepted = in->accepted;
	int err;

	if (!in->started || in->in.len)
		return REJOIN;
	err = accepted ? commit(r, in) : 0;
	if (err)
		return err;
	/* The hint of this socket no longer describes the disk. */
	if (kit_xfer_finish(in->xfer))
		return REJOIN;
	install_stop(r, false);
	if (!accepted)
		return recover_close(r);
	r->backoff = 0;
	ack_serve(r);
	return recover_view(r);
}

static void readable(void *arg)
{
	struct rsm *r = arg;
	struct install *in = r->install;
	uint8_t *chunk = malloc(CHUNK);
	ssize_t n = chunk ? kit_xfer_io(in->xfer, chunk, CHUNK) : 0;
	int err = 0;

	if (n > 0) {
		put_bytes(&in->in, chunk, n);
		in->bytes += n;
		r->stalled = 0;
	}
	if (!chunk || in->in.failed)
		err = rsm_nomem(r);
	else if (n >= 0)
		err = n ? take_frames(r, in) : finish(r, in);
	else if (n != -EAGAIN)
		err = install_stop(r, true);
	free(chunk);
	rsm_settle(r, err);
}

static bool donor_is_late(const struct rsm *r)
{
	return r->stalled >= EVICT_TICKS << r->backoff;
}

int install_start(struct rsm *r, const struct group_member *donor)
{
	struct install *in = calloc(1, sizeof(*in));

	if (!in)
		return rsm_nomem(r);
	/* The evicted donor may only have been slow, and may win the next term again. */
	if (donor_is_late(r)) {
		r->backoff += r->backoff < BACKOFF_MAX;
		r->stalled = 0;
	}
	r->install = in;
	in->donor = kit_addr_of(donor);
	/* After a failure, the kernel names another donor. */
	if (kit_xfer_accept(r->loop, r->sock, false, readable, r, &in->xfer))
		return install_stop(r, false);
	return 0;
}

/* If a donor that hangs is the only one, the kernel would choose it for ever. */
void install_tick(struct rsm *r)
{
	if (!r->install)
		return;
	r->stalled++;
	if (donor_is_late(r))
		kit_evict(r->sock, r->install->donor);
}
