// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A damaged replica, and its way back (R17 and R18 in toolkit.rst).
 *
 * A replica that finds damage closes its database, and joins again as a member without a
 * state. It neither votes nor serves, and only reports itself in each tick:
 *
 *	damaged replica                    sequencer, and the other voters
 *	   |-- DAMAGED -------------------->|  all scrub their disks
 *	   |                                |  log the removal of the damaged disk
 *	   |<------------------- RELEASE ---|  once that is durable
 *	   |  move the files aside,         |
 *	   |  and join with an empty disk   |  fill it, and log its addition (R11)
 *
 * A disk whose writes fail has nothing to gain from being filled again. Its replica keeps
 * the files, and tries to open them from time to time. So does any damaged replica while no
 * majority serves, since only a majority can vouch for all that the disk has acknowledged.
 *
 * A replica whose disk is full waits in the same way, until there is room (SP5). Its files are
 * intact, so nothing is recorded, scrubbed or refilled.
 */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include "client/protocol.h"
#include "consensus/damage.h"
#include "consensus/propose.h"
#include "consensus/term.h"
#include "db/db.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "disk/saved.h"
#include "disk/scrub.h"
#include "disk/stamp.h"
#include "disk/volume.h"
#include "port/invariant.h"
#include "port/port.h"
#include "port/wire.h"
#include "service/machine.h"
#include "state/damage.h"
#include "state/ops.h"
#include "state/peer.h"
#include "state/quorum.h"
#include "state/replica.h"
#include "state/view.h"

#define US_PER_S 1000000

/* Damage is a relapse if it follows a repair within this time. */
#define RELAPSE_MS (3600 * 1000)
/* A repair waits only after so many relapses, and then twice as long after each. */
#define PROMPT_RELAPSES 3
#define DELAY_SHIFT_MAX 10
/* The wait between two attempts to open a failing disk doubles up to this. */
#define RETRY_TICKS_MAX 32
/* The wait of a replica that has found its disk full again since it last served. */
#define FULL_AGAIN_TICKS 5

/* ---- becoming damaged ---- */

static enum damage_kind kind_of(const struct rsm *r, int err)
{
	if (r->stopped)
		return DAMAGE_NONE;
	if (err == -EUCLEAN)
		return r->damage.outvoted ? DAMAGE_OUTVOTED : DAMAGE_CORRUPT;
	if (err == -EIO &&
	    (db_write_failed(&r->storage.db) || r->storage.stamp_failed))
		return DAMAGE_FAILING;
	if (err == -ENOSPC)
		return DAMAGE_FULL;
	return DAMAGE_NONE;
}

bool damage_explains(const struct rsm *r, int err)
{
	return kind_of(r, err) != DAMAGE_NONE;
}

/* Delay the repair of a replica that keeps failing, since each one loads the others. */
static void count_relapse(struct rsm *r)
{
	struct damage *d = &r->damage;
	unsigned int shift;

	if (!d->repaired_ms || kit_now(r->loop) - d->repaired_ms > RELAPSE_MS) {
		d->relapses = 0;
		d->times_outvoted = 0;
	} else {
		d->relapses++;
	}
	if (d->kind == DAMAGE_OUTVOTED)
		d->times_outvoted++;

	d->delay_ticks = 0;
	d->delayed_by_relapses = d->relapses >= PROMPT_RELAPSES;
	if (d->delayed_by_relapses) {
		shift = MIN(d->relapses - PROMPT_RELAPSES, DELAY_SHIFT_MAX);
		d->delay_ticks = 1 << shift;
	}
	d->retry_ticks = 1;
}

static void take_cause(struct rsm *r)
{
	snprintf(r->damage.cause, sizeof(r->damage.cause), "%s",
		 gsock_loop_error(r->loop));
}

static void wait_for_room(struct rsm *r)
{
	struct damage *d = &r->damage;

	/* The room may not suffice for catching up, and each attempt loads the others. */
	d->delay_ticks = d->was_full ? FULL_AGAIN_TICKS : 0;
	d->retry_ticks = 1;
	if (!d->was_full)
		db_warn("%s/" DB_FILE
			": the disk is full: free some space. The "
			"replica does not vote until then",
			r->storage.dir);
	d->was_full = true;

	volume_release_reserve(&r->storage);
	machine_close(r);
	saved_free_space(&r->storage);
	r->phase = DAMAGED;
}

void damage_enter(struct rsm *r, int err)
{
	struct damage *d = &r->damage;

	KIT_ASSERT(!r->sock);
	KIT_ASSERT(damage_explains(r, err));

	d->kind = kind_of(r, err);
	d->outvoted = false;
	d->ticks = 0;
	d->store_serves = false;
	take_cause(r);
	if (d->kind == DAMAGE_FULL) {
		wait_for_room(r);
		return;
	}

	count_relapse(r);
	db_warn("replica %s of store %s is damaged: %s", r->name, r->store,
		d->cause);

	/* A restart finds the same damage again. If the write fails, only the count is lost. */
	if (!r->storage.stamp.damaged) {
		r->storage.stamp.damaged = d->kind;
		r->storage.stamp.record.count++;
		r->storage.stamp.record.time = kit_wall_us() / US_PER_S;
		if (r->storage.stamp_fd >= 0)
			stamp_write(&r->storage);
	}

	machine_close(r);
	r->phase = DAMAGED;
}

/* ---- the damaged replica ---- */

static bool wants_refill(const struct damage *d)
{
	if (d->kind == DAMAGE_FAILING || d->kind == DAMAGE_FULL)
		return false;
	return !damage_is_held_back(d) && !damage_has_given_up(d);
}

int damage_report(struct rsm *r)
{
	const struct peer *p;
	struct wbuf b = {};
	int err = 0;

	KIT_ASSERT(r->phase == DAMAGED);

	rsm_message(r, &b, STORE_DAMAGED);
	put_num(&b, r->storage.stamp.disk_id, 8);
	put_num(&b, r->storage.stamp.term, 8);
	put_num(&b, r->storage.stamp.index, 8);
	put_num(&b, wants_refill(&r->damage), 1);
	put_num(&b, r->damage.kind == DAMAGE_FULL, 1);
	damage_record_put(&b, &r->storage);
	put_text(&b, r->damage.cause);

	/* Reports must not pile up at a replica that hangs. */
	for_each_peer(p, r)
		if (!err && !kit_backlog(r->sock, &p->addr))
			err = rsm_unicast(r, p, &b);
	free(b.data);
	return err;
}

/* Return whether @err, from an attempt at a repair, may pass without a restart. */
static bool may_pass(const struct rsm *r, int err)
{
	return !r->stopped && (err == -EIO || err == -EROFS || err == -ENOSPC ||
			       err == -EUCLEAN);
}

/* An attempt at a repair has failed with @err. Stay damaged, unless that is hopeless. */
static int try_later(struct rsm *r, int err)
{
	struct damage *d = &r->damage;

	if (!may_pass(r, err))
		return err;

	take_cause(r);
	d->delay_ticks = d->retry_ticks;
	d->delayed_by_relapses = false;
	d->retry_ticks = MIN(2 * d->retry_ticks, RETRY_TICKS_MAX);
	return 0;
}

/* Try to open the directory again. Return REJOIN if that has ended the damage. */
static int damage_reopen(struct rsm *r)
{
	struct damage *d = &r->damage;
	int err;

	err = machine_open(r);

	/* Damage behind a full or failing disk has yet to be recorded and reported. */
	if (d->kind == DAMAGE_FULL && damage_explains(r, err))
		return err;
	if (d->kind == DAMAGE_FAILING && err == -EUCLEAN)
		return err;

	if (err) {
		d->kind = kind_of(r, err) ?: DAMAGE_FAILING;
		d->outvoted = false;
		machine_close(r);
		return try_later(r, err);
	}

	if (d->kind != DAMAGE_FULL)
		d->repaired_ms = kit_now(r->loop) ?: 1;
	d->kind = DAMAGE_NONE;
	return REJOIN;
}

static bool should_reopen(struct rsm *r)
{
	const struct damage *d = &r->damage;

	if (d->delay_ticks)
		return false;

	/* No majority offers a refill, and a read may have failed only for a while. */
	if (d->kind == DAMAGE_CORRUPT)
		return d->ticks > SILENT_TICKS;
	if (d->kind == DAMAGE_FULL)
		return volume_has_room(&r->storage);
	return d->kind == DAMAGE_FAILING;
}

int damage_tick(struct rsm *r)
{
	struct damage *d = &r->damage;
	int err;

	d->ticks++;
	if (d->ticks > SILENT_TICKS)
		d->store_serves = false;
	if (d->delay_ticks)
		d->delay_ticks--;

	/* As after a restart, the checkpoint of the start writes all that is in doubt (R1). */
	if (should_reopen(r)) {
		err = damage_reopen(r);
		if (err)
			return err;
	}

	if (r->suspended || !r->npeers)
		return 0;
	return damage_report(r);
}

/*
 * Move the files to a subdirectory. With @unique, they may have entries that the store
 * lacks, and are never deleted (R12). Otherwise they replace the last such copy: a
 * majority has just verified that it has all of that.
 */
static int move_aside(struct rsm *r, bool unique)
{
	KIT_ASSERT(!r->storage.db.sql);
	KIT_ASSERT(r->damage.kind == DAMAGE_CORRUPT ||
		   r->damage.kind == DAMAGE_OUTVOTED);

	/* After a crash in between, the stamp makes the replica damaged again. */
	static const char *const files[] = { DB_FILE "-wal", DB_FILE,
					     STAMP_FILE };
	const struct stamp *stamp = &r->storage.stamp;
	char name[DB_NAME_MAX + 1];
	size_t i;
	int err;

	if (unique)
		snprintf(name, sizeof(name),
			 SAVED_PREFIX "%016" PRIx64 "-%" PRIu64
				      "-damaged-%" PRIu64,
			 stamp->term, stamp->index, stamp->record.time);
	else
		snprintf(name, sizeof(name),
			 DAMAGED_PREFIX "%016" PRIx64 "-%" PRIu64,
			 stamp->disk_id, stamp->record.count);

	err = saved_remove_earlier(&r->storage, DAMAGED_PREFIX, name);
	for (i = 0; !err && i < sizeof(files) / sizeof(*files); i++)
		err = db_move_aside(r->loop, r->storage.dir, files[i], name);
	if (err)
		return err;

	db_warn("replica %s of store %s has moved its damaged files to %s/%s, "
		"and is being refilled. %s",
		r->name, r->store, r->storage.dir, name,
		unique ? "They may have entries that the store lacks. Unless a "
			 "disk was rolled back, these were never acknowledged, "
			 "and the files can be deleted" :
			 "They can be deleted once it votes again");
	return 0;
}

int damage_take_release(struct rsm *r, struct rbuf msg)
{
	const char *name = get_text(&msg, REPLICA_NAME_MAX);
	uint64_t disk_id = get_num(&msg, 8);
	uint64_t id = get_num(&msg, 8);
	bool unique = get_num(&msg, 1);
	int err;

	if (!rbuf_done(&msg) || r->phase != DAMAGED)
		return 0;
	if (strcmp(name, r->name) || disk_id != r->storage.stamp.disk_id ||
	    !wants_refill(&r->damage))
		return 0;

	/* The disk of another store is not given up (R6), nor is one that was fenced (R8). */
	if (r->storage.stamp.id && r->storage.stamp.id != id)
		return kit_fail(r->loop, -ESTALE,
				"%s is damaged, and the running store %s was "
				"forced or created without it: move the "
				"directory away, and keep it, since it may "
				"have the only copy of some writes",
				r->storage.dir, r->store);

	/* Without a stamp, nothing shows that the store has all entries of these files. */
	err = move_aside(r, unique || !r->storage.stamp.disk_id);
	if (err)
		return try_later(r, err);

	r->damage.emptied = true;
	return damage_reopen(r);
}

void damage_hear_ack(struct rsm *r)
{
	r->damage.ticks = 0;
	r->damage.store_serves = true;
}

/* ---- the other replicas ---- */

void damage_view(struct rsm *r)
{
	if (r->phase != DAMAGED)
		scrub_demand(&r->storage, rsm_hears_of_damage(r));
}

/* A scrub that has ended before new damage was reported proves too little. */
static void forget_verification(struct rsm *r)
{
	struct peer *p;

	if (r->storage.scrub.demand == SCRUB_PASSED)
		scrub_demand(&r->storage, false);
	for_each_peer(p, r)
		p->scrubbed = false;
}

int damage_take_report(struct rsm *r, struct peer *p, struct rbuf msg)
{
	uint64_t disk_id = get_num(&msg, 8);
	uint64_t term = get_num(&msg, 8);
	uint64_t index = get_num(&msg, 8);
	bool refill = get_num(&msg, 1);
	bool full = get_num(&msg, 1);
	struct damage_record record = damage_record_get(&msg);
	const char *cause = get_text(&msg, CAUSE_MAX);

	if (!rbuf_done(&msg))
		return 0;

	if (!full && !p->damaged && p != rsm_self(r)) {
		db_warn("replica %s of store %s reports damage: %s", p->name,
			r->store, cause);
		forget_verification(r);
	}
	p->damaged = true;
	p->full = full;
	p->wants_refill = refill;
	p->record = record;
	p->disk_id = disk_id;
	p->disk.term = term;
	p->disk.index = index;

	damage_view(r);
	return term_check_quorum(r);
}

/* Return whether a majority has scrubbed its disks since it has learned of damage. */
static bool majority_is_verified(const struct rsm *r)
{
	const struct roster *roster = &r->disk->roster;
	const struct peer *p;
	int i, verified = 0;

	for (i = 0; i < roster->size; i++) {
		p = roster_voter(r, roster, i);
		if (peer_live(p) && p->scrubbed)
			verified++;
	}
	return verified >= roster_quorum(roster);
}

/* Return the position whose disk may be that of the damaged @p, or -1. */
static int listed_position(const struct rsm *r, const struct peer *p)
{
	const struct roster *roster = &r->disk->roster;
	int position = roster_find(roster, p->name);

	if (position < 0 || !roster->disk_id[position])
		return -1;

	/* A replica that has lost its stamp too does not know its disk's id. */
	if (p->disk_id && p->disk_id != roster->disk_id[position])
		return -1;
	return position;
}

static int release(struct rsm *r, struct peer *p)
{
	struct wbuf b = {};
	uint64_t term;
	bool included;
	int err;

	/* The removal of its disk is durable, and the others have intact ones (R18). */
	KIT_ASSERT(roster_settled(r));
	KIT_ASSERT(majority_is_verified(r));

	err = log_past_term(&r->storage, p->disk.index, &term);
	if (err)
		return err;
	included = p->disk.index <= r->disk->index && term == p->disk.term;

	rsm_message(r, &b, STORE_RELEASE);
	put_text(&b, p->name);
	put_num(&b, p->disk_id, 8);
	put_num(&b, r->disk->id, 8);
	put_num(&b, !included, 1);

	/* If this message has no effect, the next report asks again. */
	p->wants_refill = false;
	err = rsm_unicast(r, p, &b);
	free(b.data);
	return err;
}

static int propose_removal(struct rsm *r, int position)
{
	struct roster next = r->disk->roster;
	bool has_vacancy = roster_voters(&next) < next.size;

	/* A damaged disk still has most of the data, so give up only one at a time. */
	if (has_vacancy || r->replacing)
		return 0;

	next.disk_id[position] = 0;
	r->replacing = true;
	return rsm_propose_roster(r, &next);
}

int damage_supervise(struct rsm *r)
{
	struct peer *p;
	int position, err;

	if (!rsm_hears_of_damage(r) || r->replacing || !rsm_sequencer(r))
		return 0;
	/* Until its removal is durable, a disk may be needed for a majority. */
	if (!roster_settled(r))
		return 0;
	/* It may also have the only intact copy of a row. */
	if (!majority_is_verified(r))
		return 0;

	for_each_peer(p, r) {
		if (!p->wants_refill)
			continue;

		position = listed_position(r, p);
		if (position < 0)
			err = release(r, p);
		else
			err = propose_removal(r, position);
		if (err)
			return err;
	}
	return 0;
}
