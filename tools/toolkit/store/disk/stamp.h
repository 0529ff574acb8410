/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The file beside the database that reveals lost commits and copies. */
#ifndef STORE_DISK_STAMP_H
#define STORE_DISK_STAMP_H

#include "disk/sums.h"

struct rbuf;
struct storage;
struct wbuf;

#define STAMP_FILE "replica.stamp"

/**
 * struct damage_record - the history of a replica's directory, which outlasts a repair
 * @count: how often it was found damaged
 * @time: when it last was, in seconds since 1970
 */
struct damage_record {
	uint64_t count;
	uint64_t time;
};

enum damage_kind {
	DAMAGE_NONE,
	DAMAGE_CORRUPT, /* the files are not what was written */
	DAMAGE_OUTVOTED, /* they are, but a majority has another state */
	DAMAGE_FAILING, /* a write or a sync has failed */
	DAMAGE_FULL, /* the files are intact, but a write has found no space */
};

/**
 * struct stamp - the file beside the database (R10); all its fields are words
 * @serial: counts the writes of this file, and so tells which of its records is newer
 * @identity: of this file, from db_stamp_open()
 * @disk_id: as in struct disk, after a commit
 * @id: likewise
 * @parent: likewise
 * @current_term: likewise
 * @term: likewise
 * @index: likewise
 * @hash: likewise
 * @quota: likewise
 * @sums: of the tables, in case the last entry is damaged
 * @damaged: the enum damage_kind, from its detection until the database is opened again
 * @record: the history
 */
struct stamp {
	uint64_t serial;
	uint64_t identity;
	uint64_t disk_id;
	uint64_t id;
	uint64_t parent;
	uint64_t current_term;
	uint64_t term;
	uint64_t index;
	uint64_t hash;
	uint64_t quota;
	uint64_t sums[TABLES_MAX];
	uint64_t damaged;
	struct damage_record record;
};

/* Open or create the file, and read @st->stamp. */
int stamp_open(struct storage *st);

/* Read the stamp in @dir, or get zeros, without a change. Return 0 or -ENOMEM. */
int stamp_peek(const char *dir, struct stamp *stamp);

/* Write @st->stamp durably. Return 0, -ENOSPC or -EIO. */
int stamp_write(struct storage *st);

/* After a commit, and before any message reveals it, make the stamp follow @st->disk. */
int stamp_update(struct storage *st);

/* Return whether the vote and the end of the log in @st->disk are committed and stamped. */
bool stamp_is_current(const struct storage *st);

/* Close the file, if it is open. */
void stamp_close(struct storage *st);

/* Encode this replica's history of damage, and decode that of another. */
void damage_record_put(struct wbuf *b, const struct storage *st);
struct damage_record damage_record_get(struct rbuf *b);

#endif /* STORE_DISK_STAMP_H */
