// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The replica and its file system: rules SP2, SP5 and SP6 of toolkit.rst. Nothing here is
 * replicated. The replica measures how much its disk can take, keeps the reserve file, and
 * returns free pages to the file system.
 *
 * The reserve file has no contents. A replica whose disk is full gives its blocks up for the
 * checkpoint that closes the database, and then waits as a damaged one does.
 */
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>
#include "db/db.h"
#include "disk/log.h"
#include "disk/saved.h"
#include "disk/storage.h"
#include "disk/volume.h"
#include "port/invariant.h"
#include "port/port.h"

#define RESERVE_FILE DB_FILE "-reserve"
/* The reserve file has this size, but at most this fraction of the file system. */
#define RESERVE_BYTES (4 << 20)
#define RESERVE_DIVISOR 16
/*
 * The bytes of a file system for each byte of the quota. The tables may take twice the quota,
 * and the log a quarter of it. A snapshot transfer or a large deletion passes all of that through
 * the write-ahead log, and a deletion also adds to the history.
 */
#define VOLUME_PER_QUOTA 6
/* One step of the vacuum returns at most so many bytes. A pause follows it. */
#define VACUUM_STEP (1 << 20)
#define VACUUM_PAUSE_MS 10
/* Fewer free bytes than this stay in the database. */
#define VACUUM_MIN (64 << 10)

static uint64_t reserve_size(const struct storage *st)
{
	uint64_t share = db_file_system(st->dir).size / RESERVE_DIVISOR;

	return MIN(roundup(share, DB_PAGE_BYTES), RESERVE_BYTES);
}

/* Give the reserve file as many of @bytes as there is space for. Return its size. */
static uint64_t resize_reserve(const struct storage *st, uint64_t bytes)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/" RESERVE_FILE, st->dir);
	if (db_file_size(path) == bytes)
		return bytes;
	return db_file_allocate(path, bytes);
}

void volume_release_reserve(struct storage *st)
{
	resize_reserve(st, 0);
	st->volume.capacity = 0;
}

bool volume_has_room(struct storage *st)
{
	uint64_t wanted = 2 * reserve_size(st);
	bool fits;

	if (db_file_system(st->dir).free < wanted)
		return false;

	/* A quota of the user can be exhausted although the file system has space. */
	fits = resize_reserve(st, wanted) == wanted;
	volume_release_reserve(st);
	return fits;
}

int volume_measure(struct storage *st)
{
	uint64_t reserve = reserve_size(st);
	struct volume *v = &st->volume;
	uint64_t available;
	int err;

	err = db_count_pages(&st->db, &v->used, &v->unused);
	if (err)
		return err;
	v->state_bytes = v->used - MIN(v->used, log_size(st));
	v->measured = st->disk.index;

	available = db_size(&st->db);
	if (resize_reserve(st, reserve) == reserve)
		available += db_file_system(st->dir).free;

	/* The write-ahead log is as large as the reserve, which pays for its checkpoint. */
	available -= MIN(available, reserve);
	v->capacity = MIN(available / VOLUME_PER_QUOTA, CAPACITY_MAX);

	if (v->wal_limit == reserve)
		return 0;
	v->wal_limit = reserve;
	return db_limit_wal(&st->db, v->wal_limit);
}

bool volume_copy_fits(const struct storage *st, uint64_t capacity)
{
	return capacity * VOLUME_PER_QUOTA >= 2 * st->volume.used;
}

/* ---- returning space ---- */

int volume_vacuum(struct storage *st)
{
	struct volume *v = &st->volume;
	int err;

	/* A page that moves also changes its parent and its pointer map. */
	err = log_begin(st);
	if (err)
		return err;
	err = db_vacuum(&st->db, MIN(VACUUM_STEP, v->wal_limit / 4));
	if (err)
		return err;
	err = db_count_pages(&st->db, &v->used, &v->unused);
	if (err)
		return err;

	if (v->unused)
		kit_timer_start(st->loop, &v->vacuum, VACUUM_PAUSE_MS);
	else
		v->must_truncate = true;
	return 0;
}

/* Return whether the database has enough free pages to return them. */
static bool vacuum_pays(const struct storage *st, bool idle)
{
	const struct volume *v = &st->volume;

	if (idle)
		return v->unused >= VACUUM_MIN;

	/* A busy store soon uses again what each compaction frees. */
	return v->unused >= MAX(v->used / 4, v->wal_limit);
}

/* The file shrinks only with a checkpoint, which an open snapshot can hold up. */
static int truncate_files(struct storage *st)
{
	bool done;
	int err;

	KIT_ASSERT(!st->batch);

	err = db_checkpoint(&st->db, &done);
	st->volume.must_truncate = !done;
	return err;
}

int volume_tick(struct storage *st, bool is_redundant)
{
	struct volume *v = &st->volume;
	bool idle = v->ticked == st->disk.index;
	bool paid = v->vacuum_pays;
	bool is_short;
	int err;

	v->ticked = st->disk.index;

	if (v->must_truncate) {
		err = truncate_files(st);
		if (err)
			return err;
	}

	err = volume_measure(st);
	if (err)
		return err;

	/* With less, a snapshot transfer might not fit. */
	is_short = v->capacity < v->used / 2;
	if (is_short && is_redundant)
		saved_free_space(st);

	v->vacuum_pays = vacuum_pays(st, idle);
	if (paid && v->vacuum_pays && !v->vacuum.pending)
		kit_timer_start(st->loop, &v->vacuum, 0);
	return 0;
}
