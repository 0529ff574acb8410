// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The replica and its file system: rules SP2, SP5 and SP6 of toolkit.rst. Nothing here is
 * replicated. The replica measures how much its disk can take, keeps the reserve file
 * filled, returns free pages to the file system, and survives a write that does not fit.
 *
 * The reserve file has no contents. It holds blocks that no other program can take, and
 * shrinks whenever a write of the database would fail otherwise (db/reserve.c).
 */
#include <inttypes.h>
#include <sys/param.h>
#include "replica/replica.h"

/* The reserve file has this size, and as much again as the database has, up to a limit. */
#define RESERVE_BASE (4 << 20)
#define RESERVE_MAX (12 << 20)
/* But it takes at most this fraction of the file system. */
#define RESERVE_DIVISOR 8
/* Its size is a multiple of this, so that it seldom changes. */
#define RESERVE_UNIT (64 << 10)
/* A quota makes the files as small as on a volume of so many times its size. */
#define QUOTA_FACTOR 8
#define VOLUME_MIN (2 << 20)
/* The log takes at most this fraction of the space that the replica can get. */
#define LOG_DIVISOR 16
/*
 * Of the space above the reserve, this fraction is promised to the state. A byte of state
 * needs a second one in the reserve, and pages are not full.
 */
#define SPARE_DIVISOR 3
/* Each failure halves that promise, up to so many times. */
#define HALVINGS_MAX 32
/* The log and the state each have a call, both in the WAL and then in the database. */
#define COPIES_OF_A_CALL 4
/* What a commit writes besides its data: the summary, the log, and the inner pages of trees. */
#define COMMIT_OVERHEAD (8 * DB_PAGE_BYTES)
/* One step of the vacuum returns at most so many bytes. A pause follows it. */
#define VACUUM_STEP (1 << 20)
#define VACUUM_PAUSE_MS 10
/* Fewer free bytes than this stay in the database. */
#define VACUUM_MIN (64 << 10)
/* The pauses before the replica joins again, after the first and after later failures. */
#define RETRY_FIRST_MS 20
#define RETRY_STEP_MS 1000
#define RETRY_MAX_MS 5000
/* Failures are forgotten after so many ticks of service. */
#define FORGIVE_TICKS 5

/* Return the size of the reserve file without the state machine's share. */
static uint64_t base_reserve(const struct rsm *r, uint64_t used)
{
	uint64_t volume = r->volume.fs.size;

	if (r->disk.quota && r->disk.quota < volume / QUOTA_FACTOR)
		volume = MAX(r->disk.quota * QUOTA_FACTOR, VOLUME_MIN);
	return MIN(MIN(RESERVE_BASE + used, RESERVE_MAX),
		   volume / RESERVE_DIVISOR);
}

/*
 * The base has three parts: for the write-ahead log, for the pages that its checkpoint adds
 * to the database, and for growth that was admitted before the disk became full.
 */
static uint64_t wal_limit(const struct rsm *r)
{
	return base_reserve(r, RESERVE_MAX) / 3;
}

/* Return the size that the reserve file should have for a state with @usage. */
static uint64_t wanted_reserve(const struct rsm *r,
			       const struct rsm_usage *usage)
{
	uint64_t used = r->volume.used;

	/* A state in the memory of a program may be larger than its database. */
	uint64_t share = MIN(usage->cleanup, 2 * MAX(used, usage->live));

	return roundup(base_reserve(r, used) + share, RESERVE_UNIT);
}

/* Read the sizes of the file system and of the files, and refill the reserve file. */
static int read_sizes(struct rsm *r, const struct rsm_usage *usage)
{
	struct volume *v = &r->volume;
	int err;

	err = db_count_pages(&r->db, &v->used, &v->unused);
	if (err)
		return err;

	v->fs = db_file_system(r->db.path);
	v->reserve = wanted_reserve(r, usage);
	r->db.reserve = v->reserve;
	v->reserved = db_refill_reserve(&r->db);
	r->db.reserve_used = 0;

	/* A quota of the user can be exhausted although the file system has space. */
	v->fs = db_file_system(r->db.path);
	if (v->reserved < v->reserve)
		v->fs.free = 0;
	return 0;
}

/* Return by how much the state may grow if the disk has @spare bytes above its reserve. */
static uint64_t promised_growth(const struct volume *v, uint64_t spare)
{
	/*
	 * A command may take more than SPARE_DIVISOR allows for. Its client repeats it in
	 * each term, so promise less after each failure, until the command is rejected.
	 */
	return (spare / SPARE_DIVISOR) >> MIN(v->failures, HALVINGS_MAX);
}

/* Compute the room of this disk from the last sizes, and from the @size of the state. */
static void compute_room(struct rsm *r, uint64_t size)
{
	struct volume *v = &r->volume;
	uint64_t total = v->fs.free + v->reserved + db_size(&r->db);
	uint64_t unused = total > v->used ? total - v->used : 0;
	uint64_t log = space_log_size(r);
	uint64_t database, needed;

	v->room.log = MIN(total / LOG_DIVISOR, log + unused / RESERVE_DIVISOR);
	v->room.log = MIN(MAX(v->room.log, LOG_LIMIT_MIN), LOG_LIMIT_MAX);

	/* A state in the memory of a program may be ahead of its snapshot. */
	v->state_bytes = MAX(v->used > log ? v->used - log : 0, size);
	database = v->state_bytes + MAX(space_log_limit(r, v->room.log), log);

	/* A full transfer, a migration and a repair each write a second copy (SP2). */
	needed = database + MAX(database, v->reserve) + 2 * wal_limit(r);
	v->shortage = needed > total ? needed - total : 0;

	if (v->shortage)
		size -= MIN(size, v->shortage / SPARE_DIVISOR);
	else
		size += promised_growth(v, total - needed);
	v->room.capacity = MIN(size, CAPACITY_MAX);
}

/* Return whether a snapshot of @bytes fits, if it gets the whole reserve file. */
static bool snapshot_fits(const struct rsm *r, uint64_t bytes)
{
	uint64_t space = db_writable(&r->db) + db_wal_size(&r->db);

	/* Free pages spare the checkpoint its growth, which is at most half of @bytes. */
	space += MIN(r->volume.unused, bytes / 2);
	return space >= bytes + COMMIT_OVERHEAD;
}

int volume_measure(struct rsm *r)
{
	struct rsm_usage usage = space_usage(r);
	struct volume *v = &r->volume;
	int err;

	err = read_sizes(r, &usage);
	if (err)
		return err;
	compute_room(r, usage.live + usage.history);
	v->measured = r->disk.index;

	/* A capacity of 0 asks the sequencer to defer the snapshot (SP5). */
	if (usage.snapshot && snapshot_fits(r, usage.snapshot))
		v->room.capacity = MAX(v->room.capacity, 1);
	else if (usage.snapshot)
		v->room.capacity = 0;

	if (v->wal_limit == wal_limit(r))
		return 0;
	v->wal_limit = wal_limit(r);
	return db_limit_wal(&r->db, v->wal_limit);
}

bool volume_is_tight(const struct rsm *r)
{
	return r->volume.fs.free < 2 * r->volume.reserve;
}

void volume_lend_reserve(struct rsm *r, bool lend)
{
	r->db.reserve = lend ? 0 : r->volume.reserve;
	db_refill_reserve(&r->db);
}

uint64_t rsm_step_pages(const struct rsm *r)
{
	if (!volume_is_tight(r))
		return UINT64_MAX;
	return MAX(r->volume.wal_limit / DB_PAGE_BYTES / 2, 1);
}

void volume_limit_transfer(struct rsm *r)
{
	/* The state machine's share is a part of the room for a second copy. */
	r->db.reserve_floor = base_reserve(r, r->volume.used) / 3;
}

void volume_protect_reserve(struct rsm *r)
{
	struct rsm_usage usage = space_usage(r);
	uint64_t wanted = wanted_reserve(r, &usage);

	r->db.reserve = MAX(r->db.reserve, wanted);
	r->db.available_floor = wanted - base_reserve(r, r->volume.used) / 3;
}

/* Return how much space the open transaction may need once it has @entry too. */
static uint64_t space_for_entry(const struct rsm *r, const struct entry *entry)
{
	uint64_t bytes = COPIES_OF_A_CALL * (r->batch_bytes + entry->data.len);
	bool may_take_snapshot = entry->kind == ENTRY_COMPACT ||
				 entry->kind == ENTRY_SUBMITTED;

	if (may_take_snapshot && r->ops->compact)
		bytes += space_usage(r).cleanup;
	return bytes;
}

int volume_make_room(struct rsm *r, const struct entry *entry)
{
	uint64_t margin = r->volume.wal_limit;
	uint64_t needed;
	bool done;
	int err;

	if (!donate_holds_snapshot(r))
		return 0;

	/* The margin of the first entry of a batch covers the small ones that follow. */
	needed = space_for_entry(r, entry);
	if (r->batch_bytes && needed < margin)
		return 0;
	if (db_wal_size(&r->db) <= r->volume.wal_limit ||
	    db_writable(&r->db) >= needed + margin)
		return 0;

	/* A failed commit would end the transfers too, and the store would lack two replicas. */
	donate_stop(r);
	err = calls_flush(r);
	if (err)
		return err;
	return db_checkpoint(&r->db, &done);
}

void volume_close(struct rsm *r)
{
	char *path = sqlite3_mprintf("%s", r->db.path ?: "");

	db_close(&r->db);

	/* Closing has freed the write-ahead log, whose blocks the next start needs. */
	if (path && *path && r->volume.reserve)
		db_reserve(path, r->volume.reserve);
	sqlite3_free(path);
}

/* ---- returning space ---- */

/* Return free pages to the file system, a bounded number at a time (SP6). */
static int vacuum_step(struct rsm *r)
{
	struct volume *v = &r->volume;
	int err;

	/* A page that moves also changes its parent and its pointer map. */
	err = log_begin(r);
	if (err)
		return err;
	err = db_vacuum(&r->db, MIN(VACUUM_STEP, v->wal_limit / 4));
	if (err)
		return err;
	err = db_count_pages(&r->db, &v->used, &v->unused);
	if (err)
		return err;

	if (v->unused)
		kit_timer_start(r->loop, &v->vacuum, VACUUM_PAUSE_MS);
	else
		v->must_truncate = true;
	return 0;
}

void volume_timer(struct kit_timer *timer)
{
	struct rsm *r = container_of(timer, struct rsm, volume.vacuum);

	rsm_settle(r, vacuum_step(r));
}

/* Return whether the database has enough free pages to return them. */
static bool vacuum_pays(const struct rsm *r, bool idle)
{
	const struct volume *v = &r->volume;

	/* On a disk that is full, few free pages are safer within the database. */
	if (v->fs.free && (idle || v->shortage))
		return v->unused >= VACUUM_MIN;

	/* A busy store soon uses again what each compaction frees. */
	return v->unused >= MAX(v->used / 4, v->wal_limit);
}

/* The file shrinks only with a checkpoint, which a donation's snapshot can hold up. */
static int truncate_files(struct rsm *r)
{
	bool done;
	int err;

	err = calls_flush(r);
	if (err)
		return err;
	err = db_checkpoint(&r->db, &done);
	r->volume.must_truncate = !done;
	return err;
}

/* ---- a disk that is full ---- */

static void report_shortage(struct rsm *r)
{
	struct volume *v = &r->volume;

	/* The limits let a store come close to its reserve, and then a little beyond. */
	uint64_t tolerated = v->was_low || !v->fs.free ? 0 : v->reserve / 4;
	bool low = v->shortage > tolerated;

	if (low && !v->was_low)
		db_warn("%s: the disk is full, and the reserve of the replica "
			"lacks %" PRIu64 " kB: free some space",
			r->db.path, v->shortage >> 10);
	v->was_low = low;
}

int volume_settle(struct rsm *r)
{
	int err;

	if (!r->db.reserve_used)
		return 0;

	/* Report this at once, since the store admits writes until it knows. */
	err = volume_measure(r);
	if (err)
		return err;
	if (r->volume.shortage) {
		r->must_ack = true;
		report_shortage(r);
	}
	return 0;
}

int volume_tick(struct rsm *r)
{
	struct volume *v = &r->volume;
	bool idle = v->ticked == r->disk.index;
	bool paid = v->vacuum_pays;
	int err;

	/* A transfer has a transaction open. */
	if (r->phase == JOINING)
		return 0;
	v->ticked = r->disk.index;

	if (v->must_truncate) {
		err = truncate_files(r);
		if (err)
			return err;
	}

	err = volume_measure(r);
	if (err)
		return err;
	if (v->shortage && rsm_votes(r) && roster_settled(r))
		damage_free_space(r);
	report_shortage(r);

	v->vacuum_pays = vacuum_pays(r, idle);
	if (paid && v->vacuum_pays && !v->vacuum.pending)
		kit_timer_start(r->loop, &v->vacuum, 0);

	if (r->phase == SERVING && ++v->good_ticks >= FORGIVE_TICKS)
		v->failures = 0;
	return 0;
}

int volume_recover(struct rsm *r, unsigned int *pause_ms)
{
	struct volume *v = &r->volume;
	bool done;
	int err;

	if (!v->failures)
		db_warn("%s: the disk is full: free some space. The replica "
			"keeps trying",
			r->db.path);

	/* No sync has failed, so the disk has exactly what was committed (SP5). */
	r->db.full = false;
	err = log_roll_back(r);
	if (err)
		return err;

	/* The write-ahead log still has the blocks of the transaction. */
	err = db_checkpoint(&r->db, &done);
	if (err && err != -ENOSPC)
		return err;
	r->db.full = false;

	*pause_ms = RETRY_FIRST_MS;
	if (v->failures)
		*pause_ms = MIN(v->failures * RETRY_STEP_MS, RETRY_MAX_MS);
	v->failures++;
	v->good_ticks = 0;
	return volume_measure(r);
}
