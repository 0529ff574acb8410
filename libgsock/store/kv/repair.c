// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The part of the key-value store in a rebuild (R20 in toolkit.rst). Two of its tables can
 * do without rows that no replica has: the table kv follows from the history, and the
 * history needs only the newest change of each key.
 */
#include "kv/state.h"
#include "replica/rebuild.h"

/* The columns of kv_history. */
enum {
	COLUMN_POSITION,
	COLUMN_SKIP,
	COLUMN_REVISION,
	COLUMN_CREATED,
	COLUMN_VERSION,
	COLUMN_LEASE,
	COLUMN_CHECKSUM,
	COLUMN_PREV,
	COLUMN_ENTRY,
	COLUMN_KEY,
	COLUMN_VALUE,
	COLUMNS,
};

/* The characters of a key that a message shows. */
#define SHOWN_MAX 80

bool kv_check_row(const struct db_row *row)
{
	const struct db_value *v = row->value;
	struct kv_change c;

	if (row->columns < COLUMNS || v[COLUMN_KEY].type != SQLITE_BLOB ||
	    v[COLUMN_VALUE].type != SQLITE_BLOB ||
	    v[COLUMN_KEY].bytes.len > sizeof(c.key))
		return false;

	c.position = row->rowid;
	c.skip = v[COLUMN_SKIP].num;
	c.revision = v[COLUMN_REVISION].num;
	c.created = v[COLUMN_CREATED].num;
	c.version = v[COLUMN_VERSION].num;
	c.lease = v[COLUMN_LEASE].num;
	c.prev = v[COLUMN_PREV].num;
	c.entry = v[COLUMN_ENTRY].num;
	c.key_len = v[COLUMN_KEY].bytes.len;
	memcpy(c.key, v[COLUMN_KEY].bytes.data, c.key_len);

	return kv_checksum(&c, v[COLUMN_VALUE].bytes) == v[COLUMN_CHECKSUM].num;
}

static int derive_keys(struct db *db)
{
	/* A row that is there already may be of a change that the history has lost. */
	return db_exec(
		db,
		"REPLACE INTO kv SELECT key, id, skip, revision, created,"
		" version, lease, checksum, length(value) FROM kv_history h"
		" WHERE NOT EXISTS (SELECT 1 FROM kv WHERE key = h.key"
		" AND id >= h.id) ORDER BY id",
		"");
}

int kv_complete_keys(struct rebuild *rb)
{
	struct db *db = &rb->r.db;
	struct sums saved;
	int err;

	if (rebuild_is_complete(rb, "kv"))
		return 0;
	err = derive_keys(db);
	if (err || rebuild_is_complete(rb, "kv"))
		return err;

	/* A page whose write was lost may have a key that the store has forgotten since. */
	err = db_exec(db, "SAVEPOINT keys", "");
	if (err)
		return err;
	saved = rb->r.sums;

	err = db_exec(db, "DELETE FROM kv", "");
	if (!err)
		err = derive_keys(db);
	if (!err && !rebuild_is_complete(rb, "kv")) {
		/* The hook of the sums learns nothing of a rollback. */
		rb->r.sums = saved;
		err = db_exec(db, "ROLLBACK TO keys", "");
	}
	if (err)
		return err;
	return db_exec(db, "RELEASE keys", "");
}

static int fail_lost_value(struct rebuild *rb, struct rbuf key, uint64_t count)
{
	char shown[SHOWN_MAX + 1] = "";
	size_t i;

	for (i = 0; i < MIN(key.len, SHOWN_MAX); i++) {
		bool printable = key.data[i] >= ' ' && key.data[i] <= '~';

		shown[i] = printable ? key.data[i] : '?';
	}

	if (count == 1)
		return rebuild_lacks(rb, "the value of the key %s", shown);
	return rebuild_lacks(rb, "the values of %" PRIu64 " keys, such as %s",
			     count, shown);
}

/* Fail unless the history has the current value of each key. */
static int check_values(struct rebuild *rb)
{
	struct db *db = &rb->r.db;
	sqlite3_stmt *row = NULL;
	int ret;

	ret = db_prepare(
		db,
		"SELECT count(*), min(key) FROM kv WHERE version != 0"
		" AND checksum IS NOT (SELECT checksum FROM kv_history h"
		" WHERE h.id = kv.id) HAVING count(*) > 0",
		&row);
	if (!ret)
		ret = db_step(db, row, "");
	if (ret > 0)
		ret = fail_lost_value(rb, db_blob(row, 1),
				      sqlite3_column_int64(row, 0));
	sqlite3_finalize(row);
	return ret;
}

/* Record that the history begins with the current revision, and has no gap after it. */
static int raise_floor(struct rsm *r, uint64_t last, uint64_t revision)
{
	struct kv *kv = calloc(1, sizeof(*kv));
	struct kv_history *h;
	int err;

	if (!kv)
		return rsm_nomem(r);
	kv->loop = r->loop;
	kv->rsm = r;
	h = &kv->history;

	kv->error = kv_prepare(kv, r->db.sql);
	if (!kv->error) {
		kv_load_state(kv);
		h->floor = MAX(h->floor, last);
		h->floor_revision = MAX(h->floor_revision, (int64_t)revision);
		h->purged = h->floor;
		h->swept = h->floor;
		h->known_durable = h->floor;
		kv_compact(kv, h->floor_revision, h->floor_revision + 1);
	}

	err = kv->error ? db_fail(&r->db) : 0;
	kv_finalize(kv);
	free(kv);
	return err;
}

/* Compact the history to the current revision, and purge it at once. */
static int drop_history(struct rsm *r)
{
	static const char *const deletions[] = {
		"DELETE FROM kv WHERE version = 0",
		("DELETE FROM kv_history WHERE NOT EXISTS (SELECT 1 FROM kv"
		 " WHERE kv.key = kv_history.key AND kv.id = kv_history.id)"),
		"DELETE FROM kv_late",
	};
	struct db *db = &r->db;
	uint64_t last, revision;
	size_t i;
	int err;

	/* The last change is the newest of its key, even if the history has lost it. */
	err = db_num(db, &last, "SELECT max(id) FROM kv", "");
	if (err)
		return err;
	err = db_num(db, &revision, "SELECT max(revision) FROM kv", "");
	if (err)
		return err;

	for (i = 0; i < ARRAY_SIZE(deletions); i++) {
		err = db_exec(db, deletions[i], "");
		if (err)
			return err;
	}
	return raise_floor(r, last, revision);
}

int kv_recover(void *unused, struct rebuild *rb)
{
	const char *table;
	int err;

	err = kv_complete_keys(rb);
	if (err)
		return err;

	/* Only the sum of the table kv shows that no key has a newer change. */
	table = rebuild_incomplete(rb, "kv_history");
	if (table)
		return rebuild_lacks(rb, "all rows of the table %s", table);
	if (rebuild_is_complete(rb, "kv_history"))
		return 0;

	err = check_values(rb);
	if (err)
		return err;
	return drop_history(&rb->r);
}
