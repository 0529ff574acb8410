// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Which writes fit into the store: rules SP1 to SP4 of toolkit.rst.
 *
 * All replicas must compute the same result for a call, but their disks differ. So a call is
 * measured against the quota, which is in the log, and never against the local disk. A call
 * that does not fit is logged like any other. The sequencer bounds the log, by declining
 * calls before it numbers them.
 */
#include <sys/param.h>
#include "client/protocol.h"
#include "db/db.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "disk/volume.h"
#include "port/wire.h"
#include "service/batch.h"
#include "service/request.h"
#include "service/snapshot.h"
#include "service/space.h"
#include "state/constants.h"
#include "state/ops.h"
#include "state/peer.h"
#include "state/quorum.h"
#include "state/replica.h"
#include "state/service.h"

/* One compaction deletes about so many bytes of the log, at most. */
#define LOG_STEP_BYTES (16 << 20)

/* The log may take this fraction of the quota, within these bounds. */
#define LOG_DIVISOR 4
#define LOG_LIMIT_MIN (256 << 10)
#define LOG_LIMIT_MAX (512 << 20)
/* The tables may take twice the quota, but at least this, since pages are partly filled. */
#define TABLES_LIMIT_MIN (512 << 10)
/* A new store gets at least this quota, even on file systems that are nearly full. */
#define DEFAULT_QUOTA_MIN (64 << 10)
/* The log keeps so many bytes, even if the state is smaller. */
#define LOG_KEEP_BYTES (1 << 20)
/* A call up to this size, such as a renewal, may use the last quarter of the log. */
#define SMALL_CALL_MAX 256
/* A store counts as full for so many ticks after a write, while that would not fit. */
#define REFUSED_TICKS 120
/* The log and the state each have a call, both in the WAL and then in the database. */
#define COPIES_OF_A_CALL 4

struct rsm_usage space_usage(const struct rsm *r)
{
	struct rsm_usage usage = {};

	if (r->ops->usage)
		r->ops->usage(r->arg, &usage);
	return usage;
}

/* Return the greatest size of the state, with its history. */
static uint64_t state_limit(const struct rsm *r)
{
	return r->disk->quota ?: CAPACITY_MAX;
}

static uint64_t log_limit(const struct rsm *r)
{
	uint64_t share = state_limit(r) / LOG_DIVISOR;

	return MIN(MAX(share, LOG_LIMIT_MIN), LOG_LIMIT_MAX);
}

bool space_is_oversized(const struct rsm *r)
{
	return r->storage.volume.state_bytes >
	       MAX(2 * state_limit(r), TABLES_LIMIT_MIN);
}

bool space_is_full(const struct rsm *r)
{
	uint64_t limit = state_limit(r);

	if (space_is_oversized(r))
		return true;

	/* One write that is far too large does not make the store full. */
	return space_usage(r).live + MIN(r->space.refused, limit / 4) >= limit;
}

/* ---- admitting calls ---- */

static bool reject(struct rsm *r, enum store_rejection reason, uint64_t number)
{
	r->rejection = (struct rejection){ reason, number };
	return false;
}

/* A client waits for a compaction, which in turn waits for ACKs. */
static void hasten_compaction(struct rsm *r)
{
	if (r->acked != r->disk->index)
		r->must_ack = true;
	r->dirty = true;
}

static bool reject_as_busy(struct rsm *r)
{
	hasten_compaction(r);
	return reject(r, STORE_BUSY, 0);
}

bool space_declines_write(struct rsm *r, const struct request *rq)
{
	uint64_t limit = log_limit(r);
	char text[REASON_MAX];

	/* One entry may exceed the limit of the log, but not what the disks can take. */
	if (rq->data.len > MAX(state_limit(r), limit)) {
		kit_explain_full(text, sizeof(text), r->store, r->disk->quota);
		batch_explain(r, rq, STORE_NO_ROOM, "%s", text);
		return true;
	}

	/* Small calls keep leases alive, and a retry expires if it waits for long. */
	if (rq->data.len > SMALL_CALL_MAX && !(rq->flags & STORE_RETRY))
		limit -= limit / 4;
	if (log_size(&r->storage) + r->sequencer.write_bytes <= limit)
		return false;

	hasten_compaction(r);
	batch_explain(r, rq, STORE_WAIT, "the store is compacting its log");
	return true;
}

bool space_admits_result(struct rsm *r)
{
	/* The sequencer could not foresee the results of the calls in its queue. */
	if (log_size(&r->storage) > log_limit(r))
		return reject_as_busy(r);
	return true;
}

bool space_admits_growth(struct rsm *r, uint64_t growth)
{
	uint64_t limit = state_limit(r);
	struct rsm_usage usage;
	bool is_full;

	/* Only the call of a client can be rejected. */
	if (!growth || !r->call)
		return true;

	/* Oversized tables are final, unless a compaction would shrink them notably. */
	usage = space_usage(r);
	is_full = r->call->oversized && usage.history <= limit / 8;
	if (is_full || growth > limit || usage.live > limit - growth) {
		r->space.refused = growth;
		r->space.refused_at = r->space.ticks;
		return reject(r, STORE_OVER_QUOTA, limit);
	}

	/* Only the history is in the way, and a compaction removes that. */
	if (r->call->oversized || usage.history > limit - growth - usage.live) {
		r->space.history_blocks = true;
		return reject_as_busy(r);
	}
	return true;
}

/* ---- the quota ---- */

int space_apply_quota(struct rsm *r, struct rbuf data)
{
	r->disk->quota = get_num(&data, 8);
	if (!rbuf_done(&data))
		return log_fail_unknown(&r->storage, ENTRY_QUOTA);

	/* The operator waits for this entry to be durable. */
	r->space.quota_index = r->disk->index;
	r->must_ack = true;
	return log_save(&r->storage);
}

uint64_t space_capacity(const struct rsm *r)
{
	const struct roster *roster = &r->disk->roster;
	uint64_t capacity = r->storage.volume.capacity;
	const struct peer *p;
	int i;

	for (i = 0; i < roster->size; i++) {
		p = roster_voter(r, roster, i);
		if (p && !p->damaged)
			capacity = MIN(capacity, p->capacity);
	}
	return capacity;
}

uint64_t space_default_quota(const struct rsm *r)
{
	uint64_t capacity = space_capacity(r);

	if (capacity == CAPACITY_MAX)
		return 0;
	return MAX(capacity, DEFAULT_QUOTA_MIN);
}

int space_divide_quota(struct rsm *r, unsigned int shares)
{
	if (r->disk->quota <= DEFAULT_QUOTA_MIN)
		return 0;

	r->disk->quota = MAX(r->disk->quota / shares, DEFAULT_QUOTA_MIN);
	r->space.quota_index = r->disk->index;
	return log_save(&r->storage);
}

/* ---- making room ---- */

/* Have the state machine give up what it can do without, if the store needs that. */
static void reclaim(struct rsm *r)
{
	struct rsm_usage usage = space_usage(r);
	uint64_t keep = 0, left;

	if (!r->space.history_blocks && r->space.reclaimed)
		return;

	/* Begin early and keep a part, so that writes seldom wait, and watches go on. */
	if (!r->space.history_blocks && !space_is_full(r)) {
		left = state_limit(r) - usage.live;
		if (usage.history <= left / 2)
			return;
		keep = left / 4;
	}

	r->space.history_blocks = false;
	r->space.reclaimed = true;
	r->ops->reclaim(r->arg, keep);
}

void space_settle(struct rsm *r)
{
	if (rsm_sequencer(r) && r->ops->reclaim)
		reclaim(r);
}

/* Get the index before which the entries have @bytes, but @limit at most. */
static int skip_bytes(struct rsm *r, uint64_t bytes, uint64_t limit,
		      uint64_t *index)
{
	sqlite3_stmt *row = NULL;
	uint64_t skipped = 0;
	int found;

	*index = r->storage.first;
	found = db_prepare(&r->storage.db,
			   "SELECT length(result) + length(data) FROM log"
			   " WHERE idx < ? ORDER BY idx",
			   &row);
	if (!found)
		found = db_step(&r->storage.db, row, "n", limit);

	while (found > 0) {
		skipped += sqlite3_column_int64(row, 0) + ENTRY_OVERHEAD;
		++*index;
		found = skipped < bytes ? db_step(&r->storage.db, row, "") : 0;
	}

	sqlite3_finalize(row);
	return found;
}

int space_log_start(struct rsm *r, uint64_t limit, uint64_t needed,
		    uint64_t *first)
{
	uint64_t size = log_size(&r->storage);
	uint64_t target = log_limit(r) / 2;
	uint64_t useful = MAX(r->storage.volume.state_bytes, LOG_KEEP_BYTES);

	/*
	 * A replica that lacks more than the size of the state is better served by
	 * a snapshot transfer. But a client that repeats a call needs the last seconds.
	 */
	if (size <= target) {
		target = useful;
		limit = MIN(needed, r->space.past[r->space.ticks % PAST_TICKS]);
	}

	*first = r->storage.first;
	if (size <= target || limit <= r->storage.first)
		return 0;

	/* Delete an eighth more than is needed, so that compactions are rare. */
	return skip_bytes(r, MIN(size - target + target / 8, LOG_STEP_BYTES),
			  limit, first);
}

/* Return how much space the open transaction may need once it has @entry too. */
static uint64_t space_for_entry(const struct rsm *r, const struct entry *entry)
{
	uint64_t bytes =
		COPIES_OF_A_CALL * (r->storage.batch_bytes + entry->data.len);
	bool may_take_snapshot = entry->kind == ENTRY_COMPACT ||
				 entry->kind == ENTRY_SUBMITTED;

	if (may_take_snapshot && r->ops->compact)
		bytes += 2 * MAX(space_usage(r).live,
				 r->storage.volume.state_bytes);
	return bytes;
}

int space_make_room(struct rsm *r, const struct entry *entry)
{
	uint64_t margin = r->storage.volume.wal_limit;
	uint64_t needed;
	bool done;
	int err;

	if (!snapshot_in_progress(r))
		return 0;

	/* The margin of the first entry of a batch covers the small ones that follow. */
	needed = space_for_entry(r, entry);
	if (r->storage.batch_bytes && needed < margin)
		return 0;

	/* The checkpoint may add the whole write-ahead log to the database. */
	if (db_wal_size(&r->storage.db) <= r->storage.volume.wal_limit ||
	    db_file_system(r->storage.dir).free >=
		    needed + margin + db_wal_size(&r->storage.db))
		return 0;

	db_warn("store %s restarts a snapshot transfer, because the writes "
		"during it have filled the sequencer's disk: free some space "
		"in %s, or pause the writes",
		r->store, r->storage.dir);

	/* A failed commit would end the transfers too, and the store would lack two replicas. */
	snapshot_stop(r);
	err = batch_flush(r);
	if (err)
		return err;
	return db_checkpoint(&r->storage.db, &done);
}

/* ---- telling the operator ---- */

void space_explain(const struct rsm *r, char text[REASON_MAX])
{
	*text = 0;
	if (space_is_full(r))
		kit_explain_full(text, REASON_MAX, r->store, r->disk->quota);
}

void space_tick(struct rsm *r)
{
	struct space *space = &r->space;
	char text[REASON_MAX];

	space->past[space->ticks % PAST_TICKS] = r->disk->index;
	space->ticks++;
	if (space->ticks - space->refused_at > REFUSED_TICKS)
		space->refused = 0;

	/* A proposal may have been lost or ignored, so allow another. */
	space->reclaimed = false;

	if (space->was_full == space_is_full(r))
		return;
	space->was_full = !space->was_full;

	space_explain(r, text);
	if (space->was_full)
		db_warn("%s", text);
	else
		db_warn("store %s has room for writes again", r->store);
}
