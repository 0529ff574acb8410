// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Salvaging the keys of a store; see salvage.h. The table kv says which change of a key is
 * the current one, and has its checksum. So a value is never taken for current merely
 * because it is the newest that has survived (R21).
 */
#include "kv/salvage.h"
#include "kv/state.h"

/* Each key, with its value if the history has that, and whether a replica has listed it. */
static const char select_keys[] =
	"SELECT kv.key, kv.created, kv.revision, kv.version, h.value,"
	" kv.lease, kv.id, kv.id IN listed FROM kv LEFT JOIN kv_history h"
	" ON h.id = kv.id AND h.checksum = kv.checksum ORDER BY kv.key";

/* The newest change of a key below a position, with the same first columns. */
static const char select_older[] =
	"SELECT key, created, revision, version, value FROM kv_history"
	" WHERE key = ? AND id < ? ORDER BY id DESC LIMIT 1";

enum {
	COLUMN_KEY,
	COLUMN_CREATED,
	COLUMN_REVISION,
	COLUMN_VERSION,
	COLUMN_VALUE,
	COLUMN_LEASE,
	COLUMN_POSITION,
	COLUMN_LISTED,
};

/**
 * struct job - a run of kv_salvage()
 * @db: the rows that were found
 * @backup: the output
 * @result: the settings and the result
 * @is_exact: the table kv adds up to its sum
 * @older: see select_older
 */
struct job {
	struct db *db;
	struct backup *backup;
	struct kv_salvage *result;
	bool is_exact;
	sqlite3_stmt *older;
};

static int put_key(struct job *job, sqlite3_stmt *row)
{
	const struct backup_key key = {
		.key = db_blob(row, COLUMN_KEY),
		.value = db_blob(row, COLUMN_VALUE),
		.create_revision = sqlite3_column_int64(row, COLUMN_CREATED),
		.mod_revision = sqlite3_column_int64(row, COLUMN_REVISION),
		.version = sqlite3_column_int64(row, COLUMN_VERSION),
	};

	if (key.key.failed || key.value.failed)
		return kit_fail(job->db->loop, -ENOMEM, "out of memory");

	job->result->keys++;
	return backup_put(job->backup, &key);
}

static void report(struct job *job, const struct kv_finding *finding)
{
	job->result->losses[finding->loss]++;
	job->result->found(job->result->arg, finding);
}

static int prepare_older(struct job *job)
{
	int err;

	err = db_exec(job->db, "CREATE INDEX by_key ON kv_history(key)", "");
	if (err)
		return err;
	return db_prepare(job->db, select_older, &job->older);
}

/* Report the key of @finding, whose change at @position is lost. */
static int take_lost_key(struct job *job, struct kv_finding *finding,
			 uint64_t position)
{
	int ret;

	ret = db_step(job->db, job->older, "bn", finding->key, position);
	if (ret < 0)
		return ret;

	finding->loss = KV_MISSING;
	if (ret && sqlite3_column_int64(job->older, COLUMN_VERSION))
		finding->older =
			sqlite3_column_int64(job->older, COLUMN_REVISION);

	ret = 0;
	if (finding->older && job->result->takes_older) {
		finding->loss = KV_OUTDATED;
		ret = put_key(job, job->older);
	}

	sqlite3_reset(job->older);
	report(job, finding);
	return ret;
}

static int take_key(struct job *job, sqlite3_stmt *row)
{
	struct kv_finding finding = {
		.loss = KV_UNCONFIRMED,
		.key = db_blob(row, COLUMN_KEY),
		.revision = sqlite3_column_int64(row, COLUMN_REVISION),
		.deleted = !sqlite3_column_int64(row, COLUMN_VERSION),
	};
	bool has_value = sqlite3_column_type(row, COLUMN_VALUE) != SQLITE_NULL;

	if (sqlite3_column_int64(row, COLUMN_LEASE)) {
		job->result->leased++;
		return 0;
	}
	if (!has_value && !finding.deleted)
		return take_lost_key(job, &finding,
				     sqlite3_column_int64(row,
							  COLUMN_POSITION));

	if (!job->is_exact && !sqlite3_column_int(row, COLUMN_LISTED))
		report(job, &finding);
	return finding.deleted ? 0 : put_key(job, row);
}

static int take_keys(struct job *job)
{
	sqlite3_stmt *rows = NULL;
	int ret;

	ret = db_prepare(job->db, select_keys, &rows);
	while (!ret && (ret = db_step(job->db, rows, "")) > 0)
		ret = take_key(job, rows);
	sqlite3_finalize(rows);
	return ret;
}

/* Note which keys a replica has listed, and add those that only the history knows. */
static int list_keys(struct rebuild *rb)
{
	struct db *db = &rb->r.db;
	int err;

	err = db_exec(db, "CREATE TABLE listed (id INTEGER PRIMARY KEY)", "");
	if (err || rebuild_is_complete(rb, "kv"))
		return err;

	err = db_exec(db, "INSERT OR IGNORE INTO listed SELECT id FROM kv", "");
	if (err)
		return err;
	return kv_complete_keys(rb);
}

static int read_numbers(struct db *db, struct kv_salvage *s)
{
	int err;

	err = db_num(db, &s->shard.revision,
		     "SELECT max(1, (SELECT ifnull(max(revision), 0) FROM kv),"
		     " (SELECT ifnull(max(max(floor_revision, renumbered)), 0) "
		     "FROM kv_state))",
		     "");
	if (err)
		return err;
	return db_num(db, &s->shard.serial, "SELECT serial FROM kv_state", "");
}

static int read_shards(struct db *db, struct kv_salvage *s)
{
	sqlite3_stmt *row = NULL;
	struct shard_map map;
	struct rbuf bytes;
	uint64_t pending;
	int ret;

	ret = db_num(db, &pending, "SELECT 1 FROM kv_pending", "");
	if (pending)
		s->pending = true;

	if (!ret)
		ret = db_prepare(db, "SELECT map FROM kv_shard", &row);
	if (!ret)
		ret = db_step(db, row, "");
	if (ret > 0) {
		bytes = db_blob(row, 0);
		kit_shard_get_map(&bytes, &map);
		s->shards = MAX(s->shards, map.count);
	}
	sqlite3_finalize(row);
	return MIN(ret, 0);
}

int kv_salvage(struct rebuild *rb, struct backup *b, struct kv_salvage *s)
{
	struct job job = { .db = &rb->r.db, .backup = b, .result = s };
	int err;

	err = list_keys(rb);
	if (err)
		return err;
	job.is_exact = rebuild_is_complete(rb, "kv");
	if (!job.is_exact)
		s->incomplete = true;

	err = read_numbers(job.db, s);
	if (!err)
		err = read_shards(job.db, s);
	if (!err)
		err = prepare_older(&job);
	if (!err)
		err = take_keys(&job);
	sqlite3_finalize(job.older);
	return err;
}
