// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Receiving the state, in one transaction, so that a broken transfer changes
 * nothing.
 *
 * The donor (donate.c) first sends the open term, its sequencer, and the summary
 * of its disk. Then come all tables, if this replica has asked for them. In either
 * case, it then catches up from the sequencer's log (follow.c). A replica
 * that refuses the term says hello: it sends its own summary, which makes
 * all replicas compare their disks (recover.c).
 *
 * An entry is durable if it is known to be on the disks of a majority. A store
 * that an operator has forced to go on without a majority has a new id, and the
 * old one as its parent. REJOIN is no error, but asks the caller to join again
 * with a new socket. The rules are in toolkit.rst.
 */
#include <inttypes.h>
#include "replica/replica.h"

/* Bytes that are read in one step. */
#define CHUNK (64 << 10)
/* How often the time that a donor gets is doubled, at most. */
#define BACKOFF_MAX 4
/* The time for a donor's first byte. It doubles with each donor that is given up. */
#define FIRST_BYTE_MS 200
/* After so many, the next donor gets the time until its eviction. */
#define SILENT_DONORS_MAX 3

/**
 * struct install - a transfer to this replica
 * @rsm: the replica
 * @first_byte: gives up a donor that has sent nothing
 * @xfer: the transfer
 * @donor: its other end
 * @bytes: the bytes read so far
 * @input: what was read, from the start of a frame
 * @started: the first frame was read
 * @accepted: the transaction is open. Otherwise the rows are ignored.
 * @term: the open term, if this replica can take part in it, or else 0
 * @sequencer: of that term
 * @disk: the donor's disk
 * @sums: the sums of its tables
 * @durable_term: the term of this disk's entry at its durable index
 * @table: the number of the table for which @insert was prepared
 * @insert: inserts a row, or is NULL
 */
struct install {
	struct rsm *rsm;
	struct kit_timer first_byte;
	struct kit_xfer *xfer;
	struct kit_addr donor;
	uint64_t bytes;
	struct wbuf input;
	bool started;
	bool accepted;
	uint64_t term;
	struct kit_addr sequencer;
	struct disk disk;
	struct sums sums;
	uint64_t durable_term;
	unsigned int table;
	sqlite3_stmt *insert;
};

int install_stop(struct rsm *r, bool undo)
{
	struct install *in = r->install;
	bool in_transaction;

	if (!in)
		return 0;

	in_transaction = in->accepted;
	kit_timer_stop(r->loop, &in->first_byte);
	kit_xfer_close(in->xfer);
	sqlite3_finalize(in->insert);
	free(in->input.data);
	free(in);
	r->install = NULL;
	r->dirty = true;

	return undo && in_transaction ? log_roll_back(r) : 0;
}

static int empty_tables(struct rsm *r)
{
	unsigned int n;
	char *sql;
	int err = 0;

	/* Without the hook, SQLite need not visit each row. */
	sums_track(r, false);
	for (n = 0; !err && rsm_table(r, n); n++) {
		sql = sqlite3_mprintf("DELETE FROM %s", rsm_table(r, n));
		err = db_exec(&r->db, sql, "");
		sqlite3_free(sql);
	}
	sums_track(r, true);

	r->sums = (struct sums){};
	scrub_restart_table(r);
	return err;
}

/* Stop the replica if it has data of another store than that of @donor. */
static int check_same_store(struct rsm *r, const struct disk *donor)
{
	const struct disk *own = &r->disk;

	if (!own->id)
		return 0;

	/* The store was forced without this disk, which must never vote again (R8). */
	if (own->id == donor->parent)
		return log_fence(r);

	/* The disk of another store is not overwritten (R6). */
	if (own->id != donor->id)
		return kit_fail(r->loop, -EMEDIUMTYPE,
				"%s belongs to store %016" PRIx64 ", but the "
				"running store %s is %016" PRIx64 ". If that "
				"was created by mistake, stop its replicas. "
				"Otherwise move this directory away",
				r->db.path, own->id, r->store, donor->id);
	return 0;
}

/* Open the transaction that receives the rows. */
static int accept_state(struct rsm *r, struct install *in)
{
	int err;

	/* protect_entries() needs this term, and its table is about to be emptied. */
	err = log_past_term(r, r->disk.durable, &in->durable_term);
	if (err)
		return err;

	err = db_exec(&r->db, "BEGIN", "");
	if (err)
		return err;
	in->accepted = true;

	err = empty_tables(r);
	if (err)
		return err;
	return version_convert(r, in->disk.version);
}

/*
 * Decide from the donor's summary whether its state may replace this disk. If not, the
 * rows are ignored, and this replica says hello at the end of the transfer.
 */
static int take_summary(struct rsm *r, struct install *in, struct rbuf b)
{
	const struct disk *own = &r->disk, *donor = &in->disk;
	enum donor_state state = get_num(&b, 1);
	uint64_t store = get_num(&b, 8);
	struct store_version version = store_version_of(get_num(&b, 4));
	bool readable;
	uint64_t term;
	int err;

	/* The fields so far are the same in all versions (U3). */
	if (b.failed)
		return REJOIN;
	in->started = true;
	err = version_check_peer(r, store, version, &readable);
	if (!err && state != DONOR_CLOSED)
		err = version_check(r, "the running store", version);
	if (err || !readable)
		return err;

	term = get_num(&b, 8);
	in->sequencer = store_get_addr(&b);
	disk_get(&b, &in->disk);
	if (!sums_get(b, &in->sums))
		return REJOIN;
	in->disk.version = version;
	r->last_donor = DONOR_CLOSED;

	/* A closed group overwrites no disk before the disks are compared (R3). */
	if (state == DONOR_CLOSED)
		return 0;
	/* This disk was forced from the donor's store, which its hello ends (R8). */
	if (own->parent == donor->id)
		return 0;

	err = check_same_store(r, donor);
	if (err)
		return err;

	/* A term below the promise of this disk may lack calls (R5). */
	if (own->promised > term) {
		recover_note_end(r, term);
		return 0;
	}
	if (!r->needs_state) {
		in->term = term;
		return 0;
	}

	if (disk_newer(own, donor))
		state = DONOR_BEHIND;

	/* Ask again later, when a majority may have agreed on a state (R16). */
	r->last_donor = state;
	if (state != DONOR_SERVING)
		return REJOIN;

	in->term = term;
	return accept_state(r, in);
}

/* Return the SQL that inserts a row, for sqlite3_free(), or NULL without memory. */
static char *insert_statement(const char *table, uint64_t columns)
{
	sqlite3_str *sql = sqlite3_str_new(NULL);
	uint64_t i;

	sqlite3_str_appendf(sql, "INSERT INTO %s VALUES (?", table);
	for (i = 1; i < columns; i++)
		sqlite3_str_appendall(sql, ", ?");
	sqlite3_str_appendall(sql, ")");
	return sqlite3_str_finish(sql);
}

static int prepare_insert(struct rsm *r, struct install *in, unsigned int table)
{
	const char *name;
	uint64_t columns;
	char *sql;
	int err;

	/*
	 * Tables arrive in the order of their numbers, and may be empty. Count up
	 * to @table, which is not to be trusted as an index.
	 */
	while (in->table < table && rsm_table(r, in->table + 1))
		in->table++;
	if (in->table != table)
		return REJOIN;
	name = rsm_table(r, table);

	sqlite3_finalize(in->insert);
	in->insert = NULL;

	err = db_num(&r->db, &columns,
		     "SELECT count(*) FROM pragma_table_info(?)", "t", name);
	if (err)
		return err;

	sql = insert_statement(name, columns);
	err = db_prepare(&r->db, sql, &in->insert);
	sqlite3_free(sql);
	return err;
}

/* Bind the next value in @b to parameter @i of @stmt. Return SQLite's result. */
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

	/* Any other value is sent as a blob, which for NULL is empty. */
	blob = get_blob(b);
	if (type == SQLITE_TEXT)
		return sqlite3_bind_text(stmt, i, (const char *)blob.data,
					 blob.len, SQLITE_STATIC);
	if (type == SQLITE_BLOB)
		return sqlite3_bind_blob(stmt, i, blob.data, blob.len,
					 SQLITE_STATIC);
	return sqlite3_bind_null(stmt, i);
}

/* Insert the next row of a full transfer. */
static int take_row(struct rsm *r, struct install *in, struct rbuf b)
{
	unsigned int table = get_num(&b, 1);
	int i, err;

	if (!in->insert || table != in->table) {
		err = prepare_insert(r, in, table);
		if (err)
			return err;
	}

	for (i = 1; i <= sqlite3_bind_parameter_count(in->insert); i++)
		if (bind_value(in->insert, i, &b) != SQLITE_OK)
			return db_fail(&r->db);
	if (!rbuf_done(&b))
		return REJOIN;

	return db_step(&r->db, in->insert, "");
}

static int take_frame(struct rsm *r, struct install *in, struct rbuf frame)
{
	if (!in->started)
		return take_summary(r, in, frame);
	if (!in->accepted)
		return 0;
	return take_row(r, in, frame);
}

/* Consume the complete frames of the input, and keep the rest. */
static int take_frames(struct rsm *r, struct install *in)
{
	struct rbuf rest = rbuf_of(in->input.data, in->input.len);
	int err;

	for (;;) {
		struct rbuf after = rest;
		struct rbuf frame = get_blob(&after);

		if (after.failed)
			break;
		rest = after;

		err = take_frame(r, in, frame);
		if (err)
			return err;
	}

	if (rest.len < in->input.len)
		memmove(in->input.data, rest.data, rest.len);
	in->input.len = rest.len;

	return rest.len > FRAME_MAX ? REJOIN : 0;
}

/* Find out whether the state that was received includes the entry at @index, of @term. */
static int state_includes(struct rsm *r, const struct install *in,
			  uint64_t index, uint64_t term, bool *includes)
{
	uint64_t found;
	int err = log_past_term(r, index, &found);

	*includes = index <= in->disk.index && found == term;
	return err;
}

/*
 * A full transfer is about to replace this disk, which @r->disk still describes. No entry
 * may be lost in silence (R12). Logs that share an entry agree up to it, so it suffices
 * to look for the last one.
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
		return saved_write_surplus(r);

	/* Only a disk that was rolled back can make a store forget a durable entry. */
	return kit_fail(r->loop, -ESTALE,
			"%s has acknowledged calls that the running store "
			"lacks; was a disk restored from a copy? Move this "
			"directory away to give them up. Or, at the risk of "
			"losing acknowledged writes of the other replicas, "
			"stop those and run 'gsock store force %s %s'",
			r->db.path, r->store, r->name);
}

/* Check that the rows of a full transfer add up to the sums of the donor (R17). */
static int verify_rows(struct rsm *r, const struct install *in)
{
	unsigned int n;

	for (n = 0; rsm_table(r, n); n++) {
		if (r->sums.table[n] == in->sums.table[n])
			continue;
		db_warn("replica %s of store %s has received the table %s with "
			"a wrong sum, and asks again",
			r->name, r->store, rsm_table(r, n));
		return REJOIN;
	}
	return 0;
}

/* Take over the donor's summary, and commit it with the rows that were received. */
static int commit_state(struct rsm *r, struct install *in)
{
	uint64_t own_durable = r->disk.durable;
	int err;

	err = sums_check_tracking(r);
	if (err)
		return err;

	err = verify_rows(r, in);
	if (err)
		return err;
	err = protect_entries(r, in);
	if (err)
		return err;

	/* The disk keeps its own id (R11), and what it knows to be durable. */
	in->disk.disk_id = r->disk.disk_id;
	r->disk = in->disk;
	if (r->disk.durable < own_durable)
		r->disk.durable = own_durable;
	err = log_save(r);
	if (err)
		return err;

	/* The tables were replaced behind the state machine's back. */
	err = log_load(r);
	if (err)
		return err;
	scrub_start(r, true);

	/* The transaction becomes the batch, and so gets the checks of every commit. */
	r->batch = true;
	in->accepted = false;
	r->received = in->bytes;
	r->needs_state = false;
	return log_commit(r);
}

/* The donor has sent everything. Follow its term, or if that was refused, say hello. */
static int finish_transfer(struct rsm *r, struct install *in)
{
	bool truncated = !in->started || in->input.len;
	struct kit_addr sequencer = in->sequencer;
	uint64_t term = in->term;
	int err;

	if (truncated)
		return REJOIN;

	if (in->accepted) {
		err = commit_state(r, in);
		if (err)
			return err;
	}

	/*
	 * After a failure, the kernel would start another transfer with the hint
	 * of this socket, which no longer describes the disk.
	 */
	if (kit_xfer_finish(in->xfer))
		return REJOIN;
	install_stop(r, false);

	if (!term)
		return recover_close(r);

	r->backoff = 0;
	return recover_follow(r, term, sequencer);
}

/* Read from the transfer, through the buffer @chunk of CHUNK bytes. */
static int read_chunk(struct rsm *r, struct install *in, uint8_t *chunk)
{
	ssize_t n = kit_xfer_io(in->xfer, chunk, CHUNK);

	if (n == -EAGAIN)
		return 0;
	/* The transfer has failed, and the kernel names another donor. */
	if (n < 0)
		return install_stop(r, true);
	if (n == 0)
		return finish_transfer(r, in);

	in->bytes += n;
	r->stalled_ticks = 0;
	r->silent_donors = 0;
	kit_timer_stop(r->loop, &in->first_byte);
	put_bytes(&in->input, chunk, n);
	if (in->input.failed)
		return rsm_nomem(r);

	return take_frames(r, in);
}

static void on_readable(void *arg)
{
	uint8_t *chunk = malloc(CHUNK);
	struct rsm *r = arg;
	int err;

	err = chunk ? read_chunk(r, r->install, chunk) : rsm_nomem(r);
	free(chunk);
	rsm_settle(r, err);
}

static bool donor_is_late(const struct rsm *r)
{
	return r->stalled_ticks >= EVICT_TICKS << r->backoff;
}

/* Have the kernel name another donor: the majority may need this replica. */
static void first_byte_timer(struct kit_timer *timer)
{
	struct rsm *r = container_of(timer, struct install, first_byte)->rsm;

	r->silent_donors++;
	r->stalled_ticks = 0;
	rsm_settle(r, install_stop(r, true));
}

int install_start(struct rsm *r, const struct group_member *donor)
{
	struct install *in = calloc(1, sizeof(*in));

	if (!in)
		return rsm_nomem(r);

	/*
	 * The last donor was evicted. It may only have been slow, and may win the
	 * next term again, so give this donor twice the time.
	 */
	if (donor_is_late(r)) {
		if (r->backoff < BACKOFF_MAX)
			r->backoff++;
		r->stalled_ticks = 0;
	}

	r->install = in;
	in->rsm = r;
	in->donor = kit_addr_of(donor);

	in->first_byte.fn = first_byte_timer;
	if (r->npeers > 2 && r->silent_donors < SILENT_DONORS_MAX)
		kit_timer_start(r->loop, &in->first_byte,
				FIRST_BYTE_MS << r->silent_donors);

	/* After a failure, the kernel names another donor. */
	if (kit_xfer_accept(r->loop, r->sock, false, on_readable, r, &in->xfer))
		return install_stop(r, false);
	return 0;
}

void install_tick(struct rsm *r)
{
	if (!r->install)
		return;

	/* If a donor that hangs is the only one, the kernel would choose it for ever. */
	r->stalled_ticks++;
	if (donor_is_late(r))
		kit_evict(r->sock, r->install->donor);
}
