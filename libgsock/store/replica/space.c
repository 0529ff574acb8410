// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Which writes fit into the store: rules SP1 to SP4 and SP7 of toolkit.rst.
 *
 * All replicas must admit the same calls, but their disks differ. So each replica reports
 * how large a state and a log its disk can take (volume.c), and the sequencer
 * logs the figures that a majority has reached. A call is
 * measured against these limits and the operator's quota, never against the local disk.
 * A call that is rejected is not logged.
 */
#include <inttypes.h>
#include <sys/param.h>
#include "replica/replica.h"

/* What a log entry takes besides its command and its result, roughly. */
#define ENTRY_OVERHEAD 128
/* However small the quota, it leaves the log so many bytes. */
#define LOG_QUOTA_MIN (256 << 10)
/* The log keeps so many bytes, even if the state is smaller. */
#define LOG_KEEP_BYTES (1 << 20)
/* A call up to this size, such as a renewal, may use the last quarter of the log. */
#define SMALL_CALL_MAX 256
/* A store counts as full for so many ticks after a write, while that would not fit. */
#define REFUSED_TICKS 120
/* A smaller change of the capacity is not worth an entry. */
#define CAPACITY_STEP (16 << 10)

struct rsm_usage space_usage(const struct rsm *r)
{
	struct rsm_usage usage = {};

	if (r->ops->usage)
		r->ops->usage(r->arg, &usage);
	return usage;
}

uint64_t space_log_size(const struct rsm *r)
{
	uint64_t entries = r->disk.index + 1 - r->first;

	return r->log_bytes + entries * ENTRY_OVERHEAD;
}

uint64_t space_log_limit(const struct rsm *r, uint64_t limit)
{
	if (!r->disk.quota)
		return limit;
	return MIN(limit, MAX(r->disk.quota / 4, LOG_QUOTA_MIN));
}

static bool quota_is_the_limit(const struct rsm *r)
{
	return r->disk.quota && r->disk.quota <= r->disk.room.capacity;
}

/* Return the greatest size of the state, with its history. */
static uint64_t state_limit(const struct rsm *r)
{
	return quota_is_the_limit(r) ? r->disk.quota : r->disk.room.capacity;
}

bool space_is_full(const struct rsm *r)
{
	uint64_t limit = state_limit(r);

	/* One write that is far too large does not make the store full. */
	return space_usage(r).live + MIN(r->space.refused, limit / 4) >= limit;
}

bool space_suffices_for_copy(const struct rsm *r)
{
	struct rsm_usage usage = space_usage(r);

	/* The reserve, which has the room for a copy, is intact. */
	return r->disk.room.capacity > usage.live + usage.history;
}

/* Return whether disks with @room lack the space for the snapshot that a compaction takes. */
static bool lacks_room_for_snapshot(const struct rsm *r,
				    const struct room *room)
{
	return !room->capacity && space_usage(r).snapshot;
}

/* ---- admitting calls ---- */

static bool reject(struct rsm *r, enum store_rejection reason, uint64_t number)
{
	r->rejection = (struct rejection){ reason, number };
	return false;
}

/* Have the client wait for a compaction, which in turn waits for ACKs. */
static bool reject_as_busy(struct rsm *r)
{
	if (r->acked != r->disk.index)
		r->must_ack = true;
	r->dirty = true;
	return reject(r, STORE_BUSY, 0);
}

bool space_admits_entry(struct rsm *r, size_t len)
{
	uint64_t limit = space_log_limit(r, r->disk.room.log);

	/* One entry may exceed the limit of the log, but not what the disks can take. */
	if (len > 4 * r->disk.room.log)
		return reject(r, STORE_DISK_FULL, 0);

	/* The log cannot be compacted before a call has deleted data (SP5). */
	if (len <= SMALL_CALL_MAX && lacks_room_for_snapshot(r, &r->disk.room))
		return true;

	/* Large calls must not starve the small ones, which keep leases alive. */
	if (len > SMALL_CALL_MAX)
		limit -= limit / 4;
	if (space_log_size(r) > limit)
		return reject_as_busy(r);
	return true;
}

/* Return whether the limits allow the state to grow by @growth bytes now. */
static bool admits_growth(struct rsm *r, uint64_t growth)
{
	struct rsm_usage usage = space_usage(r);
	uint64_t limit = state_limit(r);

	if (growth > limit || usage.live > limit - growth) {
		r->space.refused = growth;
		r->space.refused_at = r->space.ticks;
		if (quota_is_the_limit(r))
			return reject(r, STORE_OVER_QUOTA, limit);
		return reject(r, STORE_DISK_FULL, 0);
	}

	/* Only the history is in the way, and a compaction removes that. */
	if (usage.history > limit - growth - usage.live) {
		r->space.history_blocks = true;
		return reject_as_busy(r);
	}
	return true;
}

bool rsm_admit(struct rsm *r, uint64_t growth)
{
	/*
	 * What is in a log already, or comes from a replica, cannot be rejected. It may use
	 * the reserve file, since a replica that lags can reach no deletion without it.
	 */
	if (!growth || !r->admitting)
		return true;
	if (!admits_growth(r, growth))
		return false;

	volume_protect_reserve(r);
	return true;
}

/* ---- the limits ---- */

void room_put(struct wbuf *b, const struct room *room)
{
	put_num(b, room->capacity, 8);
	put_num(b, room->log, 8);
}

void room_get(struct rbuf *b, struct room *room)
{
	room->capacity = get_num(b, 8);
	room->log = get_num(b, 8);

	if (room->capacity > CAPACITY_MAX || room->log > LOG_LIMIT_MAX ||
	    room->log < LOG_LIMIT_MIN)
		b->failed = true;
}

int space_apply_room(struct rsm *r, struct rbuf data)
{
	struct room room;

	room_get(&data, &room);
	if (!rbuf_done(&data))
		return log_fail_unknown(r, ENTRY_ROOM);

	r->disk.room = room;
	r->space.proposed = false;
	return log_save(r);
}

int space_apply_quota(struct rsm *r, struct rbuf data)
{
	r->disk.quota = get_num(&data, 8);
	if (!rbuf_done(&data))
		return log_fail_unknown(r, ENTRY_QUOTA);

	/* The operator waits for this entry to be durable. */
	r->space.quota_index = r->disk.index;
	r->must_ack = true;
	return log_save(r);
}

static int descending(const void *a, const void *b)
{
	uint64_t first = *(const uint64_t *)a, second = *(const uint64_t *)b;

	if (first == second)
		return 0;
	return first > second ? -1 : 1;
}

/* A voter counts before its first ACK of a term, or a low disk could decide meanwhile. */
static bool has_reported(const struct peer *p)
{
	return p->room.log && !p->damaged && !p->differs &&
	       p->silent_ticks < SILENT_TICKS;
}

/*
 * Get the room that a majority of the voters has reported, so that a minority of low disks
 * stops no write (SP2). Return false if too few have reported. @hellos selects the reports
 * of a recovery instead of those of the open term.
 */
static bool majority_room(const struct rsm *r, bool hellos, struct room *room)
{
	uint64_t capacity[GSOCK_REPLICAS_MAX], log[GSOCK_REPLICAS_MAX];
	const struct roster *roster = &r->disk.roster;
	int i, n = 0, quorum = roster_quorum(roster);
	const struct peer *p;

	for (i = 0; i < roster->size; i++) {
		p = roster_voter(r, roster, i);
		if (!p || !(hellos ? p->hello : has_reported(p)))
			continue;
		capacity[n] = p->room.capacity;
		log[n] = p->room.log;
		n++;
	}
	if (n < quorum)
		return false;

	qsort(capacity, n, sizeof(*capacity), descending);
	qsort(log, n, sizeof(*log), descending);
	*room = (struct room){ capacity[quorum - 1], log[quorum - 1] };
	return true;
}

/*
 * Return whether @room differs enough from the logged one to be logged too. The nearer the
 * store is to its capacity, the smaller the difference that counts.
 */
static bool room_has_changed(const struct rsm *r, const struct room *room)
{
	const struct room *old = &r->disk.room;
	struct rsm_usage usage = space_usage(r);
	uint64_t size = usage.live + usage.history;
	uint64_t left = old->capacity > size ? old->capacity - size : 0;
	uint64_t step = MAX(left / 4, CAPACITY_STEP);

	if (room->log < old->log - old->log / 4 || room->log > 2 * old->log)
		return true;

	if (lacks_room_for_snapshot(r, room) != lacks_room_for_snapshot(r, old))
		return true;

	/* However little was left, a disk that is full now leaves nothing. */
	if (left && room->capacity <= size)
		return true;
	return room->capacity + step < old->capacity ||
	       room->capacity > old->capacity + step;
}

struct room space_room_of_hellos(const struct rsm *r)
{
	struct room room;

	return majority_room(r, true, &room) ? room : r->disk.room;
}

int space_begin_term(struct rsm *r, const struct room *room)
{
	struct entry entry = { .term = r->disk.term, .kind = ENTRY_ROOM };
	struct wbuf b = {};
	int err;

	/*
	 * The last term may have ended because the disks were full. The calls that
	 * clients repeat would fill them again before the first ACK arrives (SP2).
	 */
	if (!room_has_changed(r, room))
		return 0;

	room_put(&b, room);
	entry.data = rbuf_of(b.data, b.len);
	err = b.failed ? rsm_nomem(r) : log_append(r, &entry);
	free(b.data);
	return err;
}

static int propose_room(struct rsm *r)
{
	struct wbuf b = {};
	struct room room;
	int err = REJOIN;

	if (r->space.proposed || !majority_room(r, false, &room) ||
	    !room_has_changed(r, &room))
		return 0;

	r->space.proposed = true;
	room_put(&b, &room);
	if (!b.failed)
		err = rsm_propose(r, ENTRY_ROOM, b.data, b.len);
	free(b.data);
	return err;
}

/* ---- making room ---- */

bool space_defers_snapshot(const struct rsm *r)
{
	const struct roster *roster = &r->disk.roster;
	const struct peer *p;
	int i, able = 0;

	if (!space_usage(r).snapshot)
		return false;

	/* Only an ACK accounts for the entries with which its sender has caught up. */
	for (i = 0; i < roster->size; i++) {
		p = roster_voter(r, roster, i);
		if (p && p->serving && !lacks_room_for_snapshot(r, &p->room))
			able++;
	}
	return able < roster_quorum(roster);
}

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
		if (usage.history <= left / 2 && !r->space.refused)
			return;

		/* An outdated snapshot is no history, but may have left too little for a write. */
		keep = usage.history > left / 2 ? left / 4 : left / 2;
	}

	r->space.history_blocks = false;
	r->space.reclaimed = true;
	r->ops->reclaim(r->arg, keep);
}

int space_settle(struct rsm *r)
{
	if (!rsm_sequencer(r))
		return 0;

	if (r->ops->reclaim && !space_defers_snapshot(r))
		reclaim(r);
	return propose_room(r);
}

/* Get the index before which the entries have @bytes, but @limit at most. */
static int skip_bytes(struct rsm *r, uint64_t bytes, uint64_t limit,
		      uint64_t *index)
{
	sqlite3_stmt *row = NULL;
	uint64_t skipped = 0;
	int found;

	*index = r->first;
	found = db_prepare(&r->db,
			   "SELECT length(result) + length(data) FROM log"
			   " WHERE idx < ? ORDER BY idx",
			   &row);
	if (!found)
		found = db_step(&r->db, row, "n", limit);

	while (found > 0) {
		skipped += sqlite3_column_int64(row, 0) + ENTRY_OVERHEAD;
		++*index;
		found = skipped < bytes ? db_step(&r->db, row, "") : 0;
	}

	sqlite3_finalize(row);
	return found;
}

int space_log_start(struct rsm *r, uint64_t limit, uint64_t needed,
		    uint64_t *first)
{
	uint64_t size = space_log_size(r);
	uint64_t target = space_log_limit(r, r->disk.room.log) / 2;
	uint64_t useful = MAX(r->volume.state_bytes, LOG_KEEP_BYTES);

	/*
	 * A replica that lacks more than the size of the state is better served by
	 * a full transfer. But a client that repeats a call needs the last seconds.
	 */
	if (size <= target) {
		target = useful;
		limit = MIN(needed, r->space.past[r->space.ticks % PAST_TICKS]);
	}

	*first = r->first;
	if (size <= target || limit <= r->first)
		return 0;

	/* Delete an eighth more than is needed, so that compactions are rare. */
	return skip_bytes(r, MIN(size - target + target / 8, LOG_STEP_BYTES),
			  limit, first);
}

/* ---- a log that the majority cannot store ---- */

void space_report_failure(struct rsm *r)
{
	const struct peer *sequencer = rsm_sequencer_peer(r);
	struct wbuf b = {};

	if (r->phase != CATCHING_UP || !sequencer)
		return;

	/* If this message is lost, the next attempt to catch up sends another. */
	rsm_message(r, &b, STORE_NO_SPACE);
	rsm_unicast(r, sequencer, &b);
	free(b.data);
}

bool space_take_failure(struct rsm *r, const struct peer *p)
{
	const struct roster *roster = &r->disk.roster;
	struct space *space = &r->space;

	if (!roster_lists(roster, p->name, p->disk_id))
		return false;

	/* While the durable index grows, a majority does keep up. */
	if (space->stalled_at != r->disk.durable)
		space->stalled = 0;
	space->stalled_at = r->disk.durable;
	space->stalled |= 1 << roster_find(roster, p->name);
	if (__builtin_popcount(space->stalled) < roster_quorum(roster))
		return false;

	space->stalled = 0;
	space->stands_aside = true;
	db_warn("replica %s of store %s has entries for which most disks "
		"have no space, and leaves for a while so that the others can "
		"go on: free some space",
		r->name, r->store);
	return true;
}

/* ---- telling the operator ---- */

void space_explain(const struct rsm *r, char text[REASON_MAX])
{
	enum store_rejection reason = STORE_DISK_FULL;

	if (quota_is_the_limit(r))
		reason = STORE_OVER_QUOTA;

	*text = 0;
	if (space_is_full(r))
		kit_explain_full(text, REASON_MAX, r->store, reason,
				 r->disk.quota);
}

void space_tick(struct rsm *r)
{
	struct space *space = &r->space;
	char text[REASON_MAX];

	space->past[space->ticks % PAST_TICKS] = r->disk.index;
	space->ticks++;
	if (space->ticks - space->refused_at > REFUSED_TICKS)
		space->refused = 0;

	/* A proposal may have been lost or ignored, so allow another. */
	space->proposed = false;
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
