// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A store as a shard: its range, and its side of two-phase commit with presumed abort
 * (Mohan, Lindsay and Obermarck, 1986). A row of the table "pending" is a prepared
 * transaction, whose operations are its locks, or a coordinator's decision to commit.
 */
#include <errno.h>
#include <stdio.h>
#include "kv/state.h"
#include "replica/rsm.h"

/* At this many rows or bytes, further transactions over several shards have to wait. */
#define PENDING_MAX UINT64_C(128)
#define PENDING_BYTES_MAX (UINT64_C(4) << 20)
#define SCAN_MS 1000

enum {
	COL_ID,
	COL_INDEX,
	COL_SHARDS,
	COL_COMMIT,
	COL_FAILED,
	COL_EPOCH,
	COL_OPS
};

/* Have the router complete or abort the transaction in @row. The next scan retries. */
static void resolve(struct kv *kv, sqlite3_stmt *row)
{
	struct shard *s = &kv->shard;

	if (!s->router &&
	    kit_router_new(kv->loop, s->name, &s->map, &s->router))
		return;
	kit_router_resolve(s->router, sqlite3_column_int64(row, COL_ID),
			   sqlite3_column_int64(row, COL_SHARDS));
}

/* The transactions of a client that has gone, or is too slow, are resolved here. */
static void scan(struct kit_timer *timer)
{
	struct kv *kv = container_of(timer, struct kv, shard.timer);
	sqlite3_stmt *stmt = kv_bind(kv, KV_SQL_PENDING, "");
	struct shard *s = &kv->shard;

	while (rsm_senior(kv->rsm) && kv_row(kv, stmt)) {
		uint64_t id = sqlite3_column_int64(stmt, COL_ID);
		uint64_t index = sqlite3_column_int64(stmt, COL_INDEX);

		/* The low bits of the id give the client that many more scans. */
		if (index <= s->scans[id & ROUTER_EXTRA_MASK])
			resolve(kv, stmt);
	}
	kv_reset(stmt);

	memmove(s->scans + 1, s->scans, sizeof(s->scans) - sizeof(*s->scans));
	s->scans[0] = rsm_index(kv->rsm);
	kit_timer_start(kv->loop, timer, SCAN_MS);
}

int shard_init(struct kv *kv, const char *name)
{
	int number = kit_shard_number(name);
	bool leading_zero = number >= 0 && strrchr(name, '/')[1] == '0';

	if (number >= SHARDS_MAX || leading_zero)
		return kit_fail(kv->loop, -EINVAL,
				"'%s' is not the name of a shard: they are "
				"STORE, STORE/1 and so on, up to STORE/%d",
				name, SHARDS_MAX - 1);

	snprintf(kv->shard.name, sizeof(kv->shard.name), "%s", name);
	kv->shard.number = number < 0 ? 0 : number;
	kv->shard.timer.fn = scan;
	return 0;
}

void shard_destroy(struct kv *kv)
{
	kit_timer_stop(kv->loop, &kv->shard.timer);
	kit_router_free(kv->shard.router);
	kv->shard.router = NULL;
	shard_locks_changed(kv);
}

void shard_load(struct kv *kv)
{
	sqlite3_stmt *stmt = kv_bind(kv, KV_SQL_SHARD, "");
	struct rbuf map = rbuf_of("\1", 1); /* the default: one shard */
	struct shard *s = &kv->shard;

	shard_destroy(kv);

	s->epoch = 0;
	s->since = 0;
	if (kv_row(kv, stmt)) {
		map = kv_blob(kv, stmt, 0);
		s->epoch = sqlite3_column_int64(stmt, 1);
		s->since = sqlite3_column_int64(stmt, 2);
	}
	kit_shard_get_map(&map, &s->map);
	kv_reset(stmt);
	if (map.failed)
		kv->error = -EBADMSG;

	s->active = s->number || s->map.count > 1;
	if (s->map.count > 1)
		kit_timer_start(kv->loop, &s->timer, SCAN_MS);
}

void shard_save(struct kv *kv)
{
	struct wbuf map = {};

	kit_shard_put_map(&map, &kv->shard.map);
	if (map.failed)
		kv->error = -ENOMEM;
	else
		kv_row(kv, kv_bind(kv, KV_SQL_SHARD_SAVE, "bnn", map.data,
				   map.len, kv->shard.epoch, kv->shard.since));
	free(map.data);
}

/* ---- ranges and locks ---- */

/* Return whether this shard has no range, as after the loss of all its disks. */
static bool unassigned(struct kv *kv, struct wbuf *reply)
{
	if (kv->shard.number < kv->shard.map.count)
		return false;
	kv_refuse(reply, ENXIO,
		  "shard %s has no range: assign it with 'gsock store split'",
		  kv->shard.name);
	return true;
}

/* Have the client try again, here or in another shard. */
static void reply_again(struct kv *kv, struct wbuf *reply)
{
	reply->len = 0;
	put_num(reply, SHARD_AGAIN, 1);
	kit_shard_put_map(reply, &kv->shard.map);
}

static bool locked(struct kv *kv, struct rbuf ops)
{
	struct gsock_kv_op op;

	while (kit_kv_get(&ops, &op))
		if (shard_locks(kv, &op))
			return true;
	return false;
}

bool shard_owns(struct kv *kv, const struct gsock_kv_op *op, struct wbuf *reply)
{
	struct shard *s = &kv->shard;

	if (unassigned(kv, reply))
		return false;

	if (kit_shard_of(&s->map, op) & ~shard_bit(s->number)) {
		reply_again(kv, reply);
		return false;
	}
	return true;
}

bool shard_admit(struct kv *kv, struct rbuf ops, struct rbuf changes,
		 struct wbuf *reply)
{
	struct shard *s = &kv->shard;

	if (unassigned(kv, reply))
		return false;

	/* Only the changes name the keys of a lease that is revoked. */
	if (kit_shard_span(&s->map, ops) & ~shard_bit(s->number) ||
	    locked(kv, ops) || locked(kv, changes)) {
		reply_again(kv, reply);
		return false;
	}
	return true;
}

/* Return whether the store has a key outside the range that @map assigns to it. */
static bool has_foreign_key(struct kv *kv, const struct shard_map *map)
{
	unsigned int next = kv->shard.number + 1;

	/* A shard other than the first has accepted no key yet. */
	return next < map->count &&
	       kv_exists(kv, kv_range(kv, map->first[next], ""));
}

bool shard_split(struct kv *kv, uint64_t index, struct rbuf request,
		 struct wbuf *reply)
{
	struct shard *s = &kv->shard;
	struct shard_map map;

	kit_shard_get_map(&request, &map);
	if (!rbuf_done(&request) || s->number >= map.count)
		return false;

	if (s->map.count > 1 && memcmp(&map, &s->map, sizeof(map))) {
		kv_refuse(reply, EEXIST,
			  "%s is already split at other keys, and ranges are "
			  "fixed: restore a backup into a new store",
			  s->name);
	} else if (has_foreign_key(kv, &map)) {
		kv_refuse(reply, EEXIST,
			  "%s has keys that would belong to another shard: "
			  "restore a backup into a new store",
			  s->name);
	} else if (index) {
		s->map = map;
		shard_save(kv);
		shard_load(kv);
	} else {
		put_num(reply, s->map.count > 1, 1);
	}
	return true;
}

/* ---- two-phase commit ---- */

/* Copy @ops. To keep the positions, an operation of another shard becomes a no-op. */
static void own_part(struct kv *kv, struct rbuf ops, struct wbuf *part)
{
	struct shard *s = &kv->shard;
	struct gsock_kv_op op;

	while (kit_kv_get(&ops, &op)) {
		if (!(kit_shard_of(&s->map, &op) & shard_bit(s->number)))
			op = (struct gsock_kv_op){ GSOCK_KV_GET, .key = "" };
		kit_kv_put(part, &op);
	}
	if (part->failed)
		kv->error = -ENOMEM;
}

static bool is_full(struct kv *kv)
{
	return kv_exists(kv, kv_bind(kv, KV_SQL_PENDING_FULL, "nn", PENDING_MAX,
				     PENDING_BYTES_MAX));
}

/* Run @stmt, which changes the table of pending transactions. */
static void set_pending(struct kv *kv, sqlite3_stmt *stmt)
{
	kv_row(kv, stmt);
	shard_locks_changed(kv);
}

/* Reply with the outcome of the comparisons so far, and with what @ops would return. */
static void vote(struct kv *kv, struct rbuf ops, bool failed,
		 struct wbuf *reply)
{
	struct wbuf result = {};

	failed |= !kv_compare(kv, ops);
	kv_plan(kv, 0, ops, failed, &result, &kv->changes);

	put_num(reply, failed, 1);
	put_num(reply, kv->shard.epoch, 8);
	put_bytes(reply, result.data, result.len);
	free(result.data);
}

/* Vote on a transaction, and lock its keys. As a read, only vote, and ignore locks. */
static bool prepare(struct kv *kv, uint64_t index, struct rbuf request,
		    struct wbuf *reply)
{
	uint64_t id = get_num(&request, 8);
	bool failed = get_num(&request, 1);
	struct shard *s = &kv->shard;
	struct wbuf part = {};
	struct shard_map map;
	struct rbuf ops;
	uint64_t shards;
	bool writes;

	kit_shard_get_map(&request, &map);
	if (request.failed || kit_kv_check(request, &writes) ||
	    kit_shard_check(&map, request))
		return false;

	shards = kit_shard_span(&map, request);
	if (!(shards & shard_bit(s->number)) || (index && map.count == 1))
		return false;

	own_part(kv, request, &part);
	ops = rbuf_of(part.data, part.failed ? 0 : part.len);
	if (memcmp(&map, &s->map, sizeof(map)) ||
	    (index && (locked(kv, ops) || is_full(kv)))) {
		reply_again(kv, reply);
	} else {
		vote(kv, ops, failed, reply);
		if (index)
			set_pending(kv, kv_bind(kv, KV_SQL_PREPARE, "nnnnb", id,
						index, shards, s->epoch,
						ops.data, ops.len));
	}
	free(part.data);
	return true;
}

/* Write the part of this shard. The locks have kept the outcome what the vote said. */
static void write_part(struct kv *kv, uint64_t index, struct rbuf ops,
		       const struct shard_decision *d)
{
	struct wbuf result = {};

	if (kv_plan(kv, index, ops, d->failed, &result, &kv->changes))
		kv_write(kv, index, rbuf_of(kv->changes.data, kv->changes.len));
	free(result.data);

	/* If the epoch of the transaction has ended here, note the part as late. */
	if (d->epoch < kv->shard.epoch)
		kv_row(kv, kv_bind(kv, KV_SQL_LATE, "nn", index, d->epoch));
}

/* The first proposal that the coordinator logs is the decision. Reply with that. */
static bool decide(struct kv *kv, uint64_t index, struct rbuf request,
		   struct wbuf *reply)
{
	uint32_t self = shard_bit(kv->shard.number);
	uint64_t id = get_num(&request, 8);
	struct shard_decision d;
	sqlite3_stmt *stmt;
	bool keep = false;

	shard_get_decision(&request, &d);
	if (!rbuf_done(&request) || d.epoch > INT64_MAX)
		return false;

	stmt = kv_bind(kv, KV_SQL_PENDING_GET, "n", id);
	if (!kv_row(kv, stmt)) {
		/* An unknown transaction is presumed to be aborted. */
		d = (struct shard_decision){};
	} else if (sqlite3_column_int64(stmt, COL_COMMIT)) {
		/* The decision was logged before, and stands. */
		d.commit = sqlite3_column_int64(stmt, COL_COMMIT);
		d.failed = sqlite3_column_int(stmt, COL_FAILED);
		d.epoch = sqlite3_column_int64(stmt, COL_EPOCH);
		keep = true;
	} else if (d.commit) {
		/* Commit. The coordinator keeps the decision for the other shards. */
		keep = shard_lowest(sqlite3_column_int64(stmt, COL_SHARDS)) ==
		       self;
		shard_advance(kv, index, d.epoch);
		if (d.commit & self)
			write_part(kv, index, kv_blob(kv, stmt, COL_OPS), &d);
	}
	kv_reset(stmt);

	/* Either statement releases the locks. */
	if (keep)
		set_pending(kv, kv_bind(kv, KV_SQL_DECIDE, "nnnn", id,
					(uint64_t)d.commit, (uint64_t)d.failed,
					d.epoch));
	else
		set_pending(kv, kv_bind(kv, KV_SQL_FORGET, "n", id));
	shard_put_decision(reply, &d);
	return true;
}

static bool forget(struct kv *kv, struct rbuf request)
{
	uint64_t id = get_num(&request, 8);

	if (!rbuf_done(&request))
		return false;

	set_pending(kv, kv_bind(kv, KV_SQL_FORGET, "n", id));
	return true;
}

void shard_request(struct kv *kv, uint64_t index, int type, struct rbuf request,
		   struct wbuf *reply)
{
	bool valid = false;

	put_num(reply, 0, 1);
	if (type != SHARD_SPLIT && unassigned(kv, reply))
		return;

	switch (type) {
	case SHARD_SPLIT:
		/* A client may only ask. The store's owner logs a split by another path. */
		valid = !index && shard_split(kv, index, request, reply);
		break;
	case SHARD_PREPARE:
		valid = prepare(kv, index, request, reply);
		break;
	case SHARD_MARK:
		valid = shard_mark(kv, index, request, reply);
		break;
	case SHARD_CHANGES:
		valid = !index && shard_changes(kv, request, reply);
		break;
	case SHARD_DECIDE:
		valid = index && decide(kv, index, request, reply);
		break;
	case SHARD_FORGET:
		valid = index && forget(kv, request);
		break;
	}

	if (!valid)
		kv_refuse(reply, EINVAL, "a request to a shard is malformed");
}
