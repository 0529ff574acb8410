// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Compaction of the history, in two stages (KV13). Compacting only raises the revision
 * below which new reads and watches are refused. Purging deletes the rows some seconds
 * later, so that reads and watches that are running can finish.
 *
 * The sequencer proposes each step of a purge as a log entry of bounded cost. So all
 * replicas have the same rows at each index, and calls go on between the steps. A step
 * walks the history once from its old end. For each change it deletes the one that this
 * has superseded. A second walk deletes the deletions that no watch can ask for any more.
 */
#include "kv/state.h"
#include "replica/rsm.h"

#define SAMPLE_MS 1000
/* The history is compacted when superseded changes and deletions exceed this size. */
#define HISTORY_BYTES_MAX (UINT64_C(128) << 20)
/* A shortage of space is assumed to last for so many samples after it was reported. */
#define SHORT_SAMPLES 2
/* The grace period while writes wait for a purge. */
#define SHORT_GRACE_SECONDS 1
/* Automatic compaction waits for an excess of this fraction, so that it is rare. */
#define EXCESS_DIVISOR 8
/* But it waits for at most so many changes. */
#define EXCESS_MAX 1024
/*
 * Writes wait for a step, and each row that it deletes may lie in a page of its own. So a step
 * examines only STEP_ROWS rows. To keep up with any load, it examines ROWS_PER_CHANGE more for
 * each change since the last step.
 */
#define STEP_ROWS 128
#define ROWS_PER_CHANGE 2
/* A step ends when it has deleted this many bytes. */
#define STEP_BYTES (8 << 20)

bool kv_check_revision(struct kv *kv, int64_t revision, int64_t newest,
		       struct wbuf *reply)
{
	if (revision > newest) {
		kv_refuse(reply, ENXIO,
			  "revision %" PRId64 " is in the future: the store "
			  "is at revision %" PRId64,
			  revision, newest);
		return false;
	}
	if (revision < kv->history.compacted) {
		kv_refuse(reply, ERANGE,
			  "revision %" PRId64 " has been compacted: the oldest "
			  "that can be read is %" PRId64,
			  revision, kv->history.compacted);
		return false;
	}
	return true;
}

void kv_compact(struct kv *kv, int64_t revision, int64_t oldest)
{
	struct kv_history *h = &kv->history;

	h->compacted = MAX(h->compacted, revision);
	h->oldest = MAX(h->oldest, oldest);
	kv_save_state(kv);
}

/* ---- applying a step ---- */

/* Return the position up to which to purge, if the changes up to @ripe may go. */
static uint64_t purge_goal(struct kv *kv, uint64_t ripe)
{
	uint64_t compacted = kv_position_of(kv, kv->history.compacted);

	return MIN(compacted, ripe);
}

/* Delete the change at @position, which is not the current one of a key. Return its size. */
static uint64_t delete_change(struct kv *kv, uint64_t position)
{
	struct kv_change c;

	if (!kv_read_change(kv, position, &c))
		return 0;

	kv_row(kv, kv_bind(kv, KV_SQL_PURGE, "n", position));
	kv->history_bytes -= kv_change_bytes(&c);
	return kv_change_bytes(&c);
}

/* Delete the changes that those up to @goal have superseded. */
static void purge_superseded(struct kv *kv, uint64_t goal, uint64_t rows)
{
	struct kv_history *h = &kv->history;
	uint64_t bytes = 0;
	struct kv_change c;

	goal = MIN(goal, h->purged + rows);
	while (h->purged < goal && bytes < STEP_BYTES &&
	       kv_read_change(kv, h->purged + 1, &c)) {
		/* A change supersedes one of an earlier revision, so those get gaps. */
		if (c.revision - 1 > h->floor_revision) {
			h->floor = h->purged;
			h->floor_revision = c.revision - 1;
		}

		if (c.prev)
			bytes += delete_change(kv, c.prev);
		h->purged++;
	}
}

/* Return whether the purged changes above the floor are too old for a new watch. */
static bool floor_can_rise(struct kv *kv)
{
	const struct kv_history *h = &kv->history;

	return h->floor < h->purged &&
	       kv_revision_at(kv, h->purged) < h->oldest;
}

/* Delete the deletions up to the floor, and the rows of kv that point to them. */
static void sweep_deletions(struct kv *kv, uint64_t rows)
{
	struct kv_history *h = &kv->history;
	sqlite3_stmt *row;

	row = kv_bind(kv, KV_SQL_UNSWEPT, "nn", h->swept, h->floor);
	for (; rows; rows--) {
		bool is_deletion;

		if (!kv_row(kv, row)) {
			h->swept = h->floor;
			return;
		}
		h->swept = sqlite3_column_int64(row, 0);
		is_deletion = !sqlite3_column_int64(row, 1);
		if (!is_deletion)
			continue;

		/* If the key was set again, its next change will purge this one. */
		kv_row(kv, kv_bind(kv, KV_SQL_UNPOINT, "bn",
				   kv_blob(kv, row, 2), h->swept));
		if (sqlite3_changes(sqlite3_db_handle(row)))
			delete_change(kv, h->swept);
	}
	kv_reset(row);
}

void kv_purge(struct kv *kv, struct rbuf command)
{
	struct kv_history *h = &kv->history;
	int64_t revision = get_num(&command, 8);
	uint64_t ripe = get_num(&command, 8);
	uint64_t rows = get_num(&command, 2);

	if (!rbuf_done(&command) || revision > kv->revision || ripe > kv->last)
		return;

	if (revision > 0)
		kv_compact(kv, revision, revision + 1);
	h->known_durable = MAX(h->known_durable, ripe);

	purge_superseded(kv, purge_goal(kv, ripe), rows);
	if (floor_can_rise(kv)) {
		h->floor_revision = kv_revision_at(kv, h->purged);
		h->floor = h->purged;
	}
	sweep_deletions(kv, rows);

	kv_row(kv, kv_bind(kv, KV_SQL_LATE_COMPACT, "n", h->floor_revision));
	kv_save_state(kv);

	/* The calls that have arrived meanwhile precede the next step. */
	kit_timer_start(kv->loop, &kv->compactor.step, 0);
}

/* ---- proposing a step ---- */

/* Return the last position that the history has no room for, or 0. */
static uint64_t excess_position(struct kv *kv)
{
	uint64_t begin = kv_position_of(kv, kv->history.compacted);
	uint64_t retain = rsm_retain(kv->rsm);
	uint64_t changes = kv->last - begin;
	uint64_t margin = MIN(retain / EXCESS_DIVISOR + 1, EXCESS_MAX);
	uint64_t limit = HISTORY_BYTES_MAX, target;
	double share;

	if (kv->compactor.short_samples)
		limit = MIN(limit, kv->compactor.keep);
	target = limit - limit / EXCESS_DIVISOR;

	/*
	 * The size does not fall until the rows are purged, so count from there. If the
	 * large changes are not spread evenly, further rounds follow.
	 */
	if (kv->history_bytes > limit) {
		share = 1 - (double)target / kv->history_bytes;
		changes = kv->last - kv->history.purged;
		return MAX(kv->history.purged + 1 + (uint64_t)(share * changes),
			   kv->last - MIN(retain, changes));
	}

	/* The revision that has the oldest of the retained changes is kept whole. */
	if (changes < retain || changes - retain < margin)
		return 0;
	return kv_position_of(kv,
			      kv_revision_at(kv, kv->last - retain + 1) - 1);
}

/* Return the revision to which the history should be compacted now, or 0. */
static int64_t excess_revision(struct kv *kv)
{
	uint64_t durable = kv_durable_position(kv);
	uint64_t position = excess_position(kv);
	int64_t revision;

	position = MIN(position, durable);
	if (position <= kv->history.floor)
		return 0;

	revision = kv_revision_at(kv, position);
	return revision >= kv->history.oldest ? revision : 0;
}

/* Return a position up to which the changes have been durable for long enough. */
static uint64_t ripe_position(const struct kv_compactor *c)
{
	bool writes_wait = c->short_samples && !c->keep;

	return c->samples[writes_wait ? SHORT_GRACE_SECONDS : KV_GRACE_SECONDS];
}

/* Propose a step, if one would delete something or @revision is not 0. */
static void propose_step(struct kv *kv, int64_t revision)
{
	const struct kv_history *h = &kv->history;
	uint64_t ripe = ripe_position(&kv->compactor);
	uint64_t goal = purge_goal(kv, ripe);
	uint64_t changes = kv->last - MIN(kv->compactor.last, kv->last);
	uint64_t rows = STEP_ROWS + ROWS_PER_CHANGE * changes;
	bool has_work = goal > h->purged || h->swept < h->floor ||
			floor_can_rise(kv);
	struct wbuf step = {};

	kv->compactor.last = kv->last;
	if (kv->error || (!has_work && !revision))
		return;

	put_num(&step, KV_PURGE, 1);
	put_num(&step, revision, 8);
	put_num(&step, ripe, 8);
	put_num(&step, MIN(rows, KV_SCAN_MAX), 2);
	if (!step.failed && !rsm_submit(kv->rsm, step.data, step.len))
		kv->compactor.stepping = true;
	free(step.data);
}

static void step_due(struct kit_timer *timer)
{
	struct kv *kv = container_of(timer, struct kv, compactor.step);

	if (rsm_sequencer(kv->rsm))
		propose_step(kv, 0);
	kv_check_error(kv);
}

static void sample_due(struct kit_timer *timer)
{
	struct kv *kv = container_of(timer, struct kv, compactor.sample);
	struct kv_compactor *c = &kv->compactor;
	bool was_stepping = c->stepping;
	int64_t revision;

	/* While a replica does not serve, its tables may be in the middle of a transfer. */
	kit_timer_start(kv->loop, timer, SAMPLE_MS);
	if (!rsm_serving(kv->rsm))
		return;

	memmove(c->samples + 1, c->samples,
		sizeof(c->samples) - sizeof(*c->samples));
	c->samples[0] = kv_durable_position(kv);
	c->stepping = false;

	/* A new series of steps begins with a small one. */
	c->last = kv->last;

	/* Each step leads to the next, so a series that is running needs no other. */
	if (rsm_sequencer(kv->rsm)) {
		revision = excess_revision(kv);
		if (revision || !was_stepping)
			propose_step(kv, revision);
	}

	if (c->short_samples)
		c->short_samples--;
	kv_check_error(kv);
}

void kv_compactor_reclaim(struct kv *kv, uint64_t keep)
{
	kv->compactor.short_samples = SHORT_SAMPLES;
	kv->compactor.keep = keep;
}

void kv_compactor_start(struct kv *kv)
{
	struct kv_compactor *c = &kv->compactor;

	memset(c->samples, 0, sizeof(c->samples));
	c->sample.fn = sample_due;
	c->step.fn = step_due;
	kit_timer_start(kv->loop, &c->sample, SAMPLE_MS);
}

void kv_compactor_stop(struct kv *kv)
{
	kit_timer_stop(kv->loop, &kv->compactor.sample);
	kit_timer_stop(kv->loop, &kv->compactor.step);
}
