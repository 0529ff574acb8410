// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Restoring a backup into a store whose clients may be running (N4 in toolkit.rst):
 *
 *  1. Verify the backup, the store, its room and the number. Nothing has changed so far.
 *  2. Put all shards on hold.
 *  3. Clear them, and load the keys.
 *  4. Mark each shard as loaded with this backup, the first shard last.
 *  5. Renumber each shard, which ends its hold; again the first shard last.
 *
 * After an interruption, the next run begins again. The exception is step 5, which it
 * completes, because clients may have written to the shards that serve already.
 */
#include <errno.h>
#include <inttypes.h>
#include "backup/backup.h"
#include "backup/recovery.h"
#include "kv/codec.h"

/* Beside the backup: the highest number from which a restore of it has continued. */
#define RESTORED_FILE "restored"

/**
 * struct restore - a running restore
 * @rec: the store
 * @backup: the backup
 * @fingerprint: identifies the backup in the origins of the shards; never 0
 * @highest: the highest revision or version of its keys
 * @restored_fd: the file RESTORED_FILE, or negative if it cannot be written
 * @bytes: what the keys of each shard will occupy, as its quota counts that
 * @batch: a SHARD_LOAD that has yet to be sent
 * @batch_keys: the number of its keys
 * @batch_shard: its shard
 * @sent: the number of keys for each shard
 */
struct restore {
	struct recovery rec;
	struct backup *backup;
	uint64_t fingerprint;
	uint64_t highest;
	int restored_fd;
	uint64_t bytes[SHARDS_MAX];
	struct wbuf batch;
	size_t batch_keys;
	unsigned int batch_shard;
	uint64_t sent[SHARDS_MAX];
};

static unsigned int shard_of(const struct restore *r,
			     const struct backup_key *key)
{
	struct kv_range start = { key->key, key->key };

	return __builtin_ctz(kit_shard_of(&r->rec.map, &start));
}

/* ---- the checks ---- */

/* Note the size of @key, and its numbers, from which the store takes its revision. */
static int measure_key(void *arg, const struct backup_key *key)
{
	struct restore *r = arg;

	r->highest = MAX(r->highest, key->mod_revision);
	r->highest = MAX(r->highest, key->version);
	r->bytes[shard_of(r, key)] +=
		kv_quota_charge(key->key.len, key->value.len);
	return 0;
}

/* Check the number against the backup, whose time shows that a clock has been there. */
static int check_backup_numbers(struct restore *r)
{
	const struct backup_info *info = &r->backup->info;
	uint64_t highest = MAX(r->highest, info->time_ms * 1000);
	unsigned int i;

	for (i = 0; i < info->count; i++) {
		highest = MAX(highest, info->shards[i].revision);
		highest = MAX(highest, info->shards[i].serial);
	}
	return recovery_check_number(&r->rec, "the backup", highest);
}

static int check_earlier_restore(struct restore *r, const char *dir)
{
	struct gsock_loop *loop = r->rec.loop;
	uint64_t number = 0, identity;

	/* A backup on a medium that is read-only must still be of use. */
	r->restored_fd = db_stamp_open(loop, dir, RESTORED_FILE, &number,
				       sizeof(number), &identity);
	if (r->restored_fd < 0) {
		db_warn("%s; so this restore leaves no record",
			gsock_loop_error(loop));
		return 0;
	}

	number = be64toh(number);
	if (number > STORE_NUMBER_MAX)
		return kit_fail(loop, -EUCLEAN,
				"%s/" RESTORED_FILE " is damaged: check the "
				"clock of this host, and delete that file",
				dir);
	return recovery_check_number(&r->rec, "an earlier restore", number);
}

static void record_restore(struct restore *r)
{
	uint64_t number = htobe64(r->rec.options.number);
	int err;

	if (r->restored_fd < 0)
		return;

	err = db_stamp_write(r->restored_fd, &number, sizeof(number), 0, true);
	if (err)
		db_warn("cannot record this restore beside the backup: %s",
			strerror(-err));
}

static int check_ranges(struct recovery *rec)
{
	struct recovery_shard *shard;
	struct shard_map map;
	int err;

	if (!rec->is_kv)
		return kit_fail(rec->loop, -EINVAL,
				"%s is a shard, or is no key-value store: name "
				"a whole store of 'gsock store serve'",
				rec->shards->name);

	for_each_shard(shard, rec) {
		err = recovery_read_map(rec, shard, &map);
		if (err)
			return err;
		if (!shard_maps_equal(&map, &rec->map))
			return kit_fail(rec->loop, -EXDEV,
					"%s has other ranges than its store",
					shard->name);
	}
	return 0;
}

/* Send SHARD_CLEAR with @flags. Return 1 if it must be repeated, 0, or an error. */
static int send_clear(struct recovery *rec, struct recovery_shard *shard,
		      unsigned int flags, uint64_t *keys)
{
	static const uint8_t request = SHARD_CLEAR;
	struct rbuf reply;
	int err, more;

	err = recovery_call(rec, shard, rbuf_of(&request, 1), flags, &reply);
	if (err)
		return err;

	more = get_num(&reply, 1);
	*keys = get_num(&reply, 8);
	return more;
}

static int count_keys(struct recovery *rec, struct recovery_shard *shard,
		      uint64_t *keys)
{
	return send_clear(rec, shard, GSOCK_CALL_READ, keys);
}

/* Fail if one of @shards, a set, has keys. */
static int check_empty(struct recovery *rec, uint32_t shards)
{
	struct recovery_shard *shard;
	uint64_t keys;
	int err;

	for_each_shard(shard, rec) {
		if (!(shards & shard_bit(shard - rec->shards)))
			continue;

		err = count_keys(rec, shard, &keys);
		if (err)
			return err;
		if (keys)
			return kit_fail(rec->loop, -ENOTEMPTY,
					"store %s has keys: restore into a new "
					"store, or to discard them, give "
					"--replace",
					shard->name);
	}
	return 0;
}

/*
 * Fail unless the backup fits, since a restore that runs out of room has already discarded
 * the keys of the store. The capacity is a cautious figure, which allows for the worst case,
 * so it decides only if there are keys to lose.
 */
static int check_room(struct restore *r, bool replace)
{
	struct recovery *rec = &r->rec;
	struct recovery_shard *shard;
	bool discards_keys = false;
	uint64_t bytes, keys;
	int err;

	for_each_shard(shard, rec) {
		err = count_keys(rec, shard, &keys);
		if (err)
			return err;
		if (replace && keys && !shard->origin.holder)
			discards_keys = true;
	}

	for_each_shard(shard, rec) {
		bytes = r->bytes[shard - rec->shards];

		if (shard->quota && bytes > shard->quota)
			return kit_fail(rec->loop, -ENOSPC,
					"the backup has %" PRIu64 " bytes for "
					"store %s, whose quota is %" PRIu64
					": raise it with 'gsock store quota %s "
					"SIZE'",
					bytes, shard->name, shard->quota,
					shard->name);
		if (discards_keys && bytes > shard->capacity)
			return kit_fail(rec->loop, -ENOSPC,
					"the backup has %" PRIu64 " bytes for "
					"store %s, whose disks are sure to "
					"take only %" PRIu64 ": free some "
					"space. To try anyway, first delete "
					"all keys of the store",
					bytes, shard->name, shard->capacity);
	}
	return 0;
}

/* ---- holds ---- */

/* Return the set of the shards that are not on hold. */
static uint32_t serving_shards(const struct recovery *rec)
{
	uint32_t shards = 0;
	unsigned int i;

	for (i = 0; i < rec->map.count; i++)
		if (!rec->shards[i].origin.holder)
			shards |= shard_bit(i);
	return shards;
}

/* Become the holder of @shard, and note @progress. */
static int hold(struct recovery *rec, struct recovery_shard *shard,
		uint64_t progress)
{
	struct store_origin origin = shard->origin;

	origin.holder = kit_client_bypass_hold(shard->client);
	origin.progress = progress;
	return recovery_set_origin(rec, shard, &origin);
}

/* End the holds of @shards, a set, which have not been changed. */
static int undo_holds(struct recovery *rec, uint32_t shards)
{
	struct recovery_shard *shard;
	struct store_origin origin;
	int err;

	for_each_shard(shard, rec) {
		if (!(shards & shard_bit(shard - rec->shards)))
			continue;

		origin = shard->origin;
		origin.holder = 0;
		err = recovery_set_origin(rec, shard, &origin);
		if (err)
			return err;
	}
	return 0;
}

/* Put all shards on hold. Unless @replace is set, discard no key of a client by that. */
static int hold_all(struct recovery *rec, bool replace)
{
	uint32_t protected = replace ? 0 : serving_shards(rec);
	struct recovery_shard *shard;
	int err;

	err = check_empty(rec, protected);
	if (err)
		return err;

	for_each_shard(shard, rec) {
		err = hold(rec, shard, 0);
		if (err)
			return err;
	}

	/* A client may have written since the first check. */
	err = check_empty(rec, protected);
	if (err == -ENOTEMPTY)
		return undo_holds(rec, protected) ?: err;
	return err;
}

/* Return whether an earlier run has loaded this backup, and has left only holds to end. */
static bool is_loaded(const struct restore *r)
{
	const struct recovery_shard *shard;

	if (!r->rec.shards->origin.holder)
		return false;

	for_each_shard(shard, &r->rec)
		if (shard->origin.holder &&
		    shard->origin.progress != r->fingerprint)
			return false;
	return true;
}

/* ---- loading ---- */

static int clear_all(struct recovery *rec)
{
	struct recovery_shard *shard;
	uint64_t keys;
	int ret;

	for_each_shard(shard, rec) {
		do
			ret = send_clear(rec, shard, 0, &keys);
		while (ret > 0);
		if (ret)
			return ret;
	}
	return 0;
}

static int send_batch(struct restore *r)
{
	struct rbuf reply;

	if (!r->batch_keys)
		return 0;
	if (r->batch.failed)
		return kit_fail(r->rec.loop, -ENOMEM, "out of memory");

	r->sent[r->batch_shard] += r->batch_keys;
	r->batch_keys = 0;
	return recovery_call(&r->rec, &r->rec.shards[r->batch_shard],
			     kv_bytes(&r->batch), 0, &reply);
}

/* Add @key to the batch. If that is full, or is for another shard, send it first. */
static int add_key(void *arg, const struct backup_key *key)
{
	struct restore *r = arg;
	unsigned int shard = shard_of(r, key);
	bool fits = r->batch_keys < BACKUP_RECORDS_COUNT &&
		    r->batch.len + backup_record_size(key) <=
			    BACKUP_RECORDS_MAX;
	int err;

	if (!fits || shard != r->batch_shard) {
		err = send_batch(r);
		if (err)
			return err;
	}

	if (!r->batch_keys) {
		r->batch.len = 0;
		r->batch_shard = shard;
		put_num(&r->batch, SHARD_LOAD, 1);
	}
	backup_put_record(&r->batch, key);
	r->batch_keys++;
	return 0;
}

static int check_complete(struct restore *r)
{
	struct recovery *rec = &r->rec;
	unsigned int i;
	uint64_t keys;
	int err;

	for (i = 0; i < rec->map.count; i++) {
		err = count_keys(rec, &rec->shards[i], &keys);
		if (err)
			return err;
		if (keys != r->sent[i])
			return kit_fail(rec->loop, -ESTALE,
					"%s has lost keys during the restore",
					rec->shards[i].name);
	}
	return 0;
}

/* Replace the contents of all shards, which are on hold, and then mark them as loaded. */
static int load_all(struct restore *r)
{
	struct recovery *rec = &r->rec;
	int i, err;

	err = clear_all(rec);
	if (err)
		return err;
	err = backup_scan(r->backup, add_key, r);
	if (err)
		return err;
	err = send_batch(r);
	if (err)
		return err;
	err = check_complete(r);
	if (err)
		return err;

	for (i = rec->map.count - 1; i >= 0; i--) {
		err = hold(rec, &rec->shards[i], r->fingerprint);
		if (err)
			return err;
	}
	return 0;
}

static int release_all(struct restore *r)
{
	struct recovery *rec = &r->rec;
	int i, err;

	record_restore(r);
	for (i = rec->map.count - 1; i >= 0; i--) {
		if (!rec->shards[i].origin.holder)
			continue;
		err = recovery_renumber(rec, &rec->shards[i]);
		if (err)
			return err;
	}
	return 0;
}

/* ---- the whole ---- */

/* Add to the error @err what state the store is in, and return @err. */
static int explain_hold(struct restore *r, int err)
{
	struct recovery *rec = &r->rec;

	if (!err || rec->shards->origin.holder <= STORE_NO_HOLDER_YET)
		return err;
	return kit_fail(rec->loop, err,
			"%s. The store is on hold, and serves no client until "
			"a restore has succeeded",
			gsock_loop_error(rec->loop));
}

static int run(struct restore *r, const char *dir, bool replace)
{
	int err;

	err = check_ranges(&r->rec);
	if (err)
		return err;
	err = backup_scan(r->backup, measure_key, r);
	if (err)
		return err;
	err = check_backup_numbers(r);
	if (err)
		return err;
	err = check_earlier_restore(r, dir);
	if (err)
		return err;

	if (!is_loaded(r)) {
		err = check_room(r, replace);
		if (err)
			return err;
		err = hold_all(&r->rec, replace);
		if (err)
			return err;
		err = load_all(r);
		if (err)
			return err;
	}
	return release_all(r);
}

int backup_restore(struct backup *b, const char *dir, const char *store,
		   const struct recovery_options *options, bool replace)
{
	struct restore r = {
		.backup = b,
		.fingerprint = b->keys_sum | 1,
		.restored_fd = -1,
	};
	int err;

	err = recovery_open(&r.rec, b->db.loop, store, options);
	if (!err)
		err = explain_hold(&r, run(&r, dir, replace));

	recovery_close(&r.rec);
	if (r.restored_fd >= 0)
		db_stamp_close(r.restored_fd);
	free(r.batch.data);
	return err;
}
