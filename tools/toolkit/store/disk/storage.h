/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The files of a replica. This folder stores and verifies what it is given. It knows neither the
 * other replicas nor the state machine, sends no message, and runs no timer function.
 *
 * Unless noted otherwise, its functions return 0, or an error that they have described with
 * kit_fail().
 */
#ifndef STORE_DISK_STORAGE_H
#define STORE_DISK_STORAGE_H

#include <errno.h>
#include "db/db.h"
#include "disk/log.h"
#include "disk/scrub.h"
#include "disk/stamp.h"
#include "disk/sums.h"
#include "disk/volume.h"
#include "port/port.h"
#include "port/wire.h"

struct gsock_loop;

/**
 * struct schema - the tables of a state machine; struct rsm_ops explains the fields
 * @type: the name of the state machine
 * @sql: creates its tables in @min_version
 * @tables: their names
 * @local_tables: they may differ between replicas
 * @version: the newest version that this build supports
 * @min_version: the oldest
 */
struct schema {
	const char *type;
	const char *sql;
	const char *const *tables;
	bool local_tables;
	uint16_t version;
	uint16_t min_version;
};

/* The directory of a replica. Its fields are grouped by the file that maintains them. */
struct storage {
	/* The settings. */
	struct gsock_loop *loop;
	struct schema schema;
	const char *store;
	const char *name; /* of the replica */
	char *dir;

	/* log.c */
	struct db db;
	sqlite3_stmt *sql[SQL_COUNT];
	struct disk disk; /* includes the open transaction */
	uint64_t saved_commit_index; /* disk.commit_index, as last written */
	uint64_t first; /* the index of the oldest entry */
	uint64_t log_bytes; /* in the commands and results of the log */
	uint64_t batch_bytes; /* likewise in the open transaction, with snapshots */
	bool batch; /* a transaction is open, and replies wait for it */
	unsigned int ntables; /* so many of schema.tables exist now */

	/* stamp.c */
	int stamp_fd;
	struct stamp stamp; /* as last read or written */
	uint64_t stamp_identity; /* of the file; differs from stamp.identity in a copy */
	bool stamp_failed; /* the last write has failed */

	/* sums.c */
	struct sums sums; /* includes the open transaction */
	struct wbuf encoded_sums; /* for the last entry */
	bool local_sums_changed; /* since log_save() */
	bool sums_failed; /* a change of a row could not be counted */

	/* scrub.c and volume.c */
	struct scrub scrub;
	struct volume volume;
};

static inline int storage_nomem(struct storage *st)
{
	return kit_fail(st->loop, -ENOMEM, "out of memory");
}

/* Return the name of the table with the number @n in a snapshot, or NULL. */
static inline const char *storage_table(const struct storage *st,
					unsigned int n)
{
	if (n == TABLE_LOG)
		return "log";
	if (n == TABLE_TERMS)
		return "terms";
	if (n - TABLE_STATE_MACHINE >= st->ntables)
		return NULL;
	return st->schema.tables[n - TABLE_STATE_MACHINE];
}

#endif /* STORE_DISK_STORAGE_H */
