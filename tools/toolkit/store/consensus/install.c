// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Installing the sequencer's snapshot, as with InstallSnapshot in Raft: rules R12 and R23 of
 * toolkit.rst. The summary of the sequencer's disk comes first, and then the rows of all
 * tables, in chunks (snapshot.c).
 *
 * One transaction replaces the whole state, so a broken transfer changes nothing. Until
 * it is committed, rsm.disk describes the former state, and nothing else may use the
 * database. The end of the term rolls it back, so that the replica can vote with that state.
 */
#include "consensus/install.h"
#include "db/db.h"
#include "disk/compat.h"
#include "disk/log.h"
#include "disk/saved.h"
#include "disk/scrub.h"
#include "disk/stamp.h"
#include "disk/storage.h"
#include "disk/sums.h"
#include "port/invariant.h"
#include "port/port.h"
#include "port/wire.h"
#include "service/batch.h"
#include "service/machine.h"
#include "service/version.h"
#include "state/replica.h"

/* The largest frame, which holds one row. */
#define FRAME_MAX (8 << 20)

/**
 * struct install - a snapshot that this replica receives
 * @bytes: the bytes read so far
 * @input: what was read, from the start of a frame
 * @disk: the sequencer's disk
 * @sums: the sums of its tables
 * @commit_term: the term of this disk's entry at its commit index
 * @table: the number of the table for which @insert was prepared
 * @insert: inserts a row, or is NULL
 */
struct install {
	uint64_t bytes;
	struct wbuf input;
	struct disk disk;
	struct sums sums;
	uint64_t commit_term;
	unsigned int table;
	sqlite3_stmt *insert;
};

int install_stop(struct rsm *r, bool undo)
{
	struct install *in = r->install;

	if (!in)
		return 0;

	sqlite3_finalize(in->insert);
	free(in->input.data);
	free(in);
	r->install = NULL;
	r->dirty = true;

	return undo ? machine_roll_back(r) : 0;
}

static int empty_tables(struct rsm *r)
{
	unsigned int n;
	char *sql;
	int err = 0;

	/* Without the hook, SQLite need not visit each row. */
	sums_track(&r->storage, false);
	for (n = 0; !err && storage_table(&r->storage, n); n++) {
		sql = sqlite3_mprintf("DELETE FROM %s",
				      storage_table(&r->storage, n));
		err = db_exec(&r->storage.db, sql, "");
		sqlite3_free(sql);
	}
	sums_track(&r->storage, true);

	r->storage.sums = (struct sums){};
	scrub_restart_table(&r->storage);
	return err;
}

/* Open the transaction that receives the rows. */
static int accept_state(struct rsm *r, struct install *in)
{
	int err;

	KIT_ASSERT(!r->storage.batch);

	/* protect_entries() needs this term, and its table is about to be emptied. */
	err = log_past_term(&r->storage, r->disk->commit_index,
			    &in->commit_term);
	if (err)
		return err;

	err = db_exec(&r->storage.db, "BEGIN", "");
	if (err)
		return err;

	err = empty_tables(r);
	if (err)
		return err;
	return version_convert(r, in->disk.version);
}

int install_start(struct rsm *r, struct rbuf summary)
{
	struct install *in;
	int err;

	/* The sequencer may have given up an earlier snapshot. */
	err = install_stop(r, true);
	if (err)
		return err;
	err = batch_flush(r);
	if (err)
		return err;

	in = calloc(1, sizeof(*in));
	if (!in)
		return rsm_nomem(r);
	r->install = in;
	r->dirty = true;
	kit_timer_stop(r->loop, &r->storage.volume.vacuum);

	disk_get(&summary, &in->disk);
	if (!sums_get(summary, &in->sums) || in->disk.term != r->stream.term)
		return REJOIN;
	err = compat_check(&r->storage, "the running store", in->disk.version);
	if (err)
		return err;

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
	while (in->table < table && storage_table(&r->storage, in->table + 1))
		in->table++;
	if (in->table != table)
		return REJOIN;
	name = storage_table(&r->storage, table);

	sqlite3_finalize(in->insert);
	in->insert = NULL;

	err = db_num(&r->storage.db, &columns,
		     "SELECT count(*) FROM pragma_table_info(?)", "t", name);
	if (err)
		return err;

	sql = insert_statement(name, columns);
	err = db_prepare(&r->storage.db, sql, &in->insert);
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

/* Insert the next row of a snapshot. */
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
			return db_fail(&r->storage.db);
	if (!rbuf_done(&b))
		return REJOIN;

	return db_step(&r->storage.db, in->insert, "");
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

		err = take_row(r, in, frame);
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
	int err = log_past_term(&r->storage, index, &found);

	*includes = index <= in->disk.index && found == term;
	return err;
}

/*
 * A snapshot is about to replace this disk, which @r->disk still describes. No entry
 * may be lost in silence (R12). Logs that share an entry agree up to it, so it suffices
 * to look for the last one.
 */
static int protect_entries(struct rsm *r, const struct install *in)
{
	const struct disk *own = r->disk;
	bool included;
	int err;

	err = state_includes(r, in, own->index, own->term, &included);
	if (err || included)
		return err;

	/* A crash can leave entries that no majority had, and needs no operator. */
	err = state_includes(r, in, own->commit_index, in->commit_term,
			     &included);
	if (err)
		return err;
	if (included)
		return saved_write_surplus(&r->storage);

	/* Only a disk that was rolled back can make a store forget a durable entry. */
	return kit_fail(r->loop, -ESTALE,
			"%s has acknowledged calls that the running store "
			"lacks; was a disk restored from a copy? Move this "
			"directory away to give them up. Or, at the risk of "
			"losing acknowledged writes of the other replicas, "
			"stop those and run 'gsock store force %s %s'",
			r->storage.db.path, r->store, r->name);
}

/* Check that the rows of a snapshot add up to the sums of the sequencer (R17). */
static int verify_rows(struct rsm *r, const struct install *in)
{
	unsigned int n;

	for (n = 0; storage_table(&r->storage, n); n++) {
		if (r->storage.sums.table[n] == in->sums.table[n])
			continue;
		db_warn("replica %s of store %s has received the table %s with "
			"a wrong sum, and asks again",
			r->name, r->store, storage_table(&r->storage, n));
		return REJOIN;
	}
	return 0;
}

/* Take over the sequencer's summary, and commit it with the rows that were received. */
static int commit_state(struct rsm *r, struct install *in)
{
	uint64_t own_commit_index = r->disk->commit_index;
	int err;

	KIT_ASSERT(r->phase == CATCHING_UP);
	/* The former state is intact on the disk until the commit below (R12). */
	KIT_ASSERT(stamp_is_current(&r->storage));

	err = sums_check_tracking(&r->storage);
	if (err)
		return err;

	err = verify_rows(r, in);
	if (err)
		return err;
	err = protect_entries(r, in);
	if (err)
		return err;

	/* The disk keeps its own id (R11), and what it knows to be durable. */
	in->disk.disk_id = r->disk->disk_id;
	*r->disk = in->disk;
	if (r->disk->commit_index < own_commit_index)
		r->disk->commit_index = own_commit_index;
	err = log_save(&r->storage);
	if (err)
		return err;

	/* The tables were replaced behind the state machine's back. */
	err = machine_load(r);
	if (err)
		return err;
	scrub_start(&r->storage, true);

	/* The transaction becomes the batch, and so gets the checks of every commit. */
	r->storage.batch = true;
	r->received = in->bytes;
	err = log_commit(&r->storage);
	install_stop(r, false);
	return err;
}

int install_take_chunk(struct rsm *r, struct rbuf chunk)
{
	struct install *in = r->install;

	if (!in)
		return REJOIN;

	/* The snapshot is complete, unless it ends within a row. */
	if (!chunk.len)
		return in->input.len ? REJOIN : commit_state(r, in);

	in->bytes += chunk.len;
	put_bytes(&in->input, chunk.data, chunk.len);
	if (in->input.failed)
		return rsm_nomem(r);
	return take_frames(r, in);
}
