// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The receiver of a backup. All frames from one commit to the next are one transaction
 * of the database, so a stream may end or go wrong at any byte.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include "backup/backup.h"
#include "kv/client.h"

#define BACKUP_ID 0x47534231 /* "GSB1" */

static const char schema[] =
	"CREATE TABLE backup(id INTEGER PRIMARY KEY, name TEXT, store INTEGER, "
	"epoch INTEGER, time_ms INTEGER, shards INTEGER);"
	"CREATE TABLE kv(key TEXT PRIMARY KEY, value BLOB)";

/* The columns of the table "backup", which has at most one row. */
enum { COL_ID, COL_NAME, COL_STORE, COL_EPOCH, COL_TIME_MS, COL_SHARDS };

/* Read the description of the backup. It is all zeros before the first commit. */
static int read_info(struct backup *b, struct backup_info *info)
{
	sqlite3_stmt *stmt = NULL;
	struct rbuf name;
	int ret;

	*info = (struct backup_info){};
	ret = db_prepare(&b->db, "SELECT * FROM backup", &stmt);
	if (!ret)
		ret = db_step(&b->db, stmt, "");

	if (ret == 1) {
		name = db_blob(stmt, COL_NAME);
		snprintf(info->name, sizeof(info->name), "%.*s", (int)name.len,
			 name.data);
		info->store = sqlite3_column_int64(stmt, COL_STORE);
		info->epoch = sqlite3_column_int64(stmt, COL_EPOCH);
		info->time_ms = sqlite3_column_int64(stmt, COL_TIME_MS);
		info->shards = sqlite3_column_int64(stmt, COL_SHARDS);
	}

	sqlite3_finalize(stmt);
	return ret < 0 ? ret : 0;
}

int backup_open(struct backup *b, struct gsock_loop *loop, const char *dir)
{
	int err;

	*b = (struct backup){};
	err = db_open_shared(&b->db, loop, dir, BACKUP_FILE, BACKUP_ID, schema);
	if (err)
		return err;

	err = db_prepare(&b->db, "REPLACE INTO kv VALUES (?, ?)", &b->put);
	if (err)
		return err;
	return db_prepare(&b->db, "DELETE FROM kv WHERE key = ?", &b->del);
}

int backup_read(struct backup *b, struct gsock_loop *loop, const char *dir)
{
	int err;

	*b = (struct backup){};
	err = db_open_shared(&b->db, loop, dir, BACKUP_FILE, BACKUP_ID, NULL);
	if (err)
		return err;

	/* The transaction keeps one snapshot, while a receiver may go on writing. */
	err = db_exec(&b->db, "BEGIN", "");
	if (err)
		return err;

	err = read_info(b, &b->info);
	if (err)
		return err;
	if (!b->info.epoch)
		return kit_fail(loop, -ENODATA,
				"%s has not received a complete copy yet", dir);
	return 0;
}

void backup_close(struct backup *b)
{
	sqlite3_finalize(b->put);
	sqlite3_finalize(b->del);
	db_close(&b->db);
	free(b->input.data);
}

static int corrupt(struct backup *b)
{
	if (!b->offset)
		return kit_fail(b->db.loop, -EBADMSG,
				"the input is not a stream of 'gsock backup "
				"send', or is corrupt");
	return kit_fail(b->db.loop, -EBADMSG,
			"the stream is corrupt after byte %" PRIu64
			": start it again",
			b->offset);
}

/* Begin a transaction, unless one is open. */
static int begin_transaction(struct backup *b)
{
	bool first_frame = b->offset == 0;
	struct backup_info stored;
	int err;

	if (!sqlite3_get_autocommit(b->db.sql))
		return 0;

	err = db_exec(&b->db, "BEGIN IMMEDIATE", "");
	if (err)
		return err;
	err = read_info(b, &stored);
	if (err)
		return err;

	/* Between two transactions the database is unlocked, so check it again. */
	if (first_frame)
		b->info = stored;
	else if (stored.epoch != b->info.epoch)
		return kit_fail(b->db.loop, -EBUSY,
				"%s: another receiver has taken over",
				b->db.path);
	return 0;
}

/* A copy of all keys follows. It replaces the backup only with the next commit. */
static int got_begin(struct backup *b, struct rbuf payload)
{
	unsigned int version = get_num(&payload, 1);
	uint64_t store = get_num(&payload, 8);
	uint64_t shards = get_num(&payload, 8);
	const char *name = get_text(&payload, GROUP_NAME_MAX);

	if (version != BACKUP_VERSION)
		return kit_fail(b->db.loop, -EPROTO,
				"the stream has the unknown version %u",
				version);
	if (!rbuf_done(&payload))
		return corrupt(b);

	/* Never replace a backup by the copy of a store with another history. */
	if (b->info.epoch && store != b->info.store)
		return kit_fail(
			b->db.loop, -EMEDIUMTYPE,
			"%s is the backup of another store (id %016" PRIx64
			", not %016" PRIx64 "): receive into a new directory",
			b->db.path, b->info.store, store);
	if (b->info.epoch && b->info.shards && shards != b->info.shards)
		return kit_fail(
			b->db.loop, -EMEDIUMTYPE,
			"a shard was forced or created again, and %s may have "
			"keys that it has lost: receive into a new directory",
			b->db.path);

	b->info.store = store;
	b->info.shards = shards;
	strcpy(b->info.name, name);
	return db_exec(&b->db, "DELETE FROM kv", "");
}

static int got_records(struct backup *b, struct rbuf payload)
{
	while (payload.len) {
		const char *key = get_text(&payload, GSOCK_KV_KEY_MAX);
		bool present = get_num(&payload, 1);
		struct rbuf value = get_blob(&payload);
		int err;

		if (payload.failed || !*key || value.len > GSOCK_KV_VALUE_MAX)
			return corrupt(b);

		if (present)
			err = db_step(&b->db, b->put, "tb", key, value);
		else
			err = db_step(&b->db, b->del, "t", key);
		if (err)
			return err;
	}
	return 0;
}

static int got_commit(struct backup *b, struct rbuf payload)
{
	uint64_t epoch = get_num(&payload, 8);
	uint64_t time_ms = get_num(&payload, 8);
	int err;

	if (!rbuf_done(&payload))
		return corrupt(b);
	if (epoch <= b->info.epoch)
		return kit_fail(b->db.loop, -ESTALE,
				"%s is already at epoch %" PRIu64
				", and the stream only at %" PRIu64,
				b->db.path, b->info.epoch, epoch);

	err = db_exec(&b->db, "REPLACE INTO backup VALUES (0, ?, ?, ?, ?, ?)",
		      "tnnnn", b->info.name, b->info.store, epoch, time_ms,
		      b->info.shards);
	if (err)
		return err;
	err = db_exec(&b->db, "COMMIT", "");
	if (err)
		return err;

	b->info.epoch = epoch;
	b->info.time_ms = time_ms;
	return 0;
}

/* Return whether a frame of @type may come next. A stream starts with FRAME_BEGIN. */
static bool type_is_expected(const struct backup *b, unsigned int type)
{
	if (!b->offset)
		return type == FRAME_BEGIN;
	return type >= FRAME_BEGIN && type <= FRAME_COMMIT;
}

static int apply_frame(struct backup *b, unsigned int type, struct rbuf payload)
{
	int err = begin_transaction(b);

	if (err)
		return err;

	switch (type) {
	case FRAME_BEGIN:
		return got_begin(b, payload);
	case FRAME_RECORDS:
		return got_records(b, payload);
	default:
		return got_commit(b, payload);
	}
}

/* Process the frame at the start of @input. Return its size, 0 if it is incomplete, or an error. */
static int take_frame(struct backup *b, struct rbuf input)
{
	const uint8_t *start = input.data;
	unsigned int type = get_num(&input, 1);
	uint32_t len = get_num(&input, 4);
	uint32_t inverted = get_num(&input, 4);
	struct rbuf payload;
	uint64_t sum;
	int err;

	if (input.failed)
		return 0;

	/* Without this check, a corrupt length would be noticed only much later. */
	if (len != ~inverted || len > GSOCK_CALL_MAX ||
	    !type_is_expected(b, type))
		return corrupt(b);

	payload = get_bytes(&input, len);
	sum = get_num(&input, FRAME_TAIL);
	if (input.failed)
		return 0;

	b->sum = backup_sum(b->sum, start, FRAME_HEAD + len);
	if (sum != b->sum)
		return corrupt(b);

	err = apply_frame(b, type, payload);
	if (err)
		return err;
	return input.data - start;
}

int backup_receive(struct backup *b, const void *data, size_t len)
{
	struct rbuf rest;
	int size;

	put_bytes(&b->input, data, len);
	if (b->input.failed)
		return kv_no_memory(b->db.loop);

	rest = rbuf_of(b->input.data, b->input.len);
	while ((size = take_frame(b, rest)) > 0) {
		get_bytes(&rest, size);
		b->offset += size;
	}

	/* Keep the incomplete frame for the next call. */
	if (rest.len && rest.len < b->input.len)
		memmove(b->input.data, rest.data, rest.len);
	b->input.len = rest.len;
	return size;
}
