/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The replica's use of its file system. */
#ifndef STORE_DISK_VOLUME_H
#define STORE_DISK_VOLUME_H

#include "port/port.h"

struct storage;

/* The largest quota, and the capacity of a file system of unknown size. */
#define CAPACITY_MAX (UINT64_C(1) << 50)

/**
 * struct volume - this replica's use of its file system; all sizes are in bytes
 * @measured: the last index when the following fields were set
 * @used: the pages of the database that are in use
 * @unused: its free pages
 * @state_bytes: @used, without the log
 * @capacity: the largest quota that fits the file system
 * @wal_limit: the size of the write-ahead log that causes a checkpoint
 * @ticked: the last index at the last tick
 * @vacuum_pays: enough pages were free at that tick
 * @vacuum: starts the next step of the vacuum
 * @must_truncate: the vacuum has ended, but the file has not shrunk yet
 */
struct volume {
	uint64_t measured;
	uint64_t used;
	uint64_t unused;
	uint64_t state_bytes;
	uint64_t capacity;
	uint64_t wal_limit;
	uint64_t ticked;
	bool vacuum_pays;
	struct kit_timer vacuum;
	bool must_truncate;
};

/* Refill the reserve file, and update @st->volume. */
int volume_measure(struct storage *st);

/* Return whether a replica with @capacity has room for a second copy of this database. */
bool volume_copy_fits(const struct storage *st, uint64_t capacity);

/*
 * Measure, and start the vacuum if that pays. If volume.must_truncate is set, no transaction
 * may be open. With @is_redundant, a majority has the store's data, so the damaged files that
 * were moved aside are deleted if space is short.
 */
int volume_tick(struct storage *st, bool is_redundant);

/* volume.vacuum has expired: return a bounded number of free pages to the file system (SP6). */
int volume_vacuum(struct storage *st);

/* Give the blocks of the reserve file back to the file system. */
void volume_release_reserve(struct storage *st);

/* Return whether the file system has room for the reserve file, and for as much again. */
bool volume_has_room(struct storage *st);

#endif /* STORE_DISK_VOLUME_H */
