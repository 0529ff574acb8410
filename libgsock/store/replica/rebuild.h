/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Rebuilding a database from the intact rows of several damaged ones (R19 and R20 in
 * toolkit.rst). A source is a directory with a replica's files. A rebuild asks its sources
 * one query at a time, and leaves it to its owner to carry queries and replies: over
 * the network in repair.c, and by a call in the offline command.
 */
#ifndef STORE_REBUILD_H
#define STORE_REBUILD_H

#include "db/reader.h"
#include "replica/replica.h"

/* The sources of one replica: its directory, and the damaged copies in it. */
#define SOURCES_PER_REPLICA 3
#define SOURCES_MAX (PEERS_MAX * SOURCES_PER_REPLICA)

/*
 * A query is  type:1 summary_root:4 log_root:4, and for SOURCE_ROWS  scan offset:4.
 * The reply to SOURCE_DESCRIBE is  id:8 term:8 index:8 sums summary:blob.
 * The reply to SOURCE_ROWS is  scan size:4 hash:8, and the step's rows from the offset on.
 * An empty reply says that there is no such source.
 */
enum { SOURCE_DESCRIBE, SOURCE_ROWS };

/* ---- source.c ---- */

/**
 * struct source - the files in a directory, opened for queries; zeroed memory is closed
 * @reader: the database
 * @description: the reply to SOURCE_DESCRIBE
 */
struct source {
	struct db_reader *reader;
	struct wbuf description;
};

/* Return the path of source @n of the replica in @dir, for sqlite3_free(), or NULL. */
char *source_path(const char *dir, unsigned int n);
/* Append the reply to @query. This opens @s on @dir if necessary, and never writes. */
void source_reply(struct source *s, const char *dir, struct rbuf query,
		  struct wbuf *reply);
void source_close(struct source *s);
/* Return whether @row, from the table "log", matches its own checksum. */
bool source_entry_is_intact(const struct db_row *row);

/* ---- program.c ---- */

/* The state machine of gsock_replica. An offline rebuild needs none of its callbacks. */
extern const struct rsm_ops program_ops;

/* ---- rebuild.c ---- */

/* What the owner knows of a source. */
enum {
	SOURCE_OWN = 1, /* it is the disk that is being rebuilt */
	SOURCE_HEALTHY = 2, /* it is preferred to others of the same index */
	SOURCE_COPY = 4, /* it was set aside earlier, and only supplies rows */
};

/**
 * struct source_state - what a rebuild knows of a source
 * @place: tells the owner where the source is
 * @flags: SOURCE_OWN and so on
 * @found: it has a database
 * @fenced: its store was forced without it
 * @id: the id of its store, or 0 if that is unknown
 * @term: of its last entry, or 0 if that is unknown
 * @index: likewise
 * @sums: of its tables as of that entry
 * @summary: its row of the table "replica", as from db_scan_step(); empty if damaged
 */
struct source_state {
	unsigned int place;
	unsigned int flags;
	bool found;
	bool fenced;
	uint64_t id;
	uint64_t term;
	uint64_t index;
	struct sums sums;
	struct wbuf summary;
};

enum rebuild_stage {
	REBUILD_DESCRIBING, /* asks each source what it has */
	REBUILD_DESCRIBED, /* waits for rebuild_copy() */
	REBUILD_COPYING,
	REBUILD_COPIED, /* has all rows that can be had */
};

/**
 * struct rebuild - a rebuild
 * @r: a replica without a socket, whose database is the new one
 * @ops: its state machine, which is never loaded, and so lacks @ops.unload
 * @stage: its progress
 * @sources: from REBUILD_DESCRIBED on, those that were found, best first
 * @count: their number
 * @asked: the source of the next query
 * @base: the source whose state is being rebuilt
 * @keeps_partial: a table that cannot be completed is left with only reliable rows
 * @copy: private to rebuild.c
 */
struct rebuild {
	struct rsm r;
	struct rsm_ops ops;
	enum rebuild_stage stage;
	struct source_state sources[SOURCES_MAX];
	unsigned int count;
	struct source_state *asked;
	const struct source_state *base;
	bool keeps_partial;
	struct table_copy *copy;
};

/* Begin a rebuild in @dir, for a copy of @ops. Call rebuild_free() in any case. */
int rebuild_new(struct rebuild **rb, struct gsock_loop *loop, const char *dir,
		const struct rsm_ops *ops, void *arg);
/* Free @rb, which may be NULL, and delete its database unless that was installed. */
void rebuild_free(struct rebuild *rb);
/* Add a source, before the first query. There must be one, and at most SOURCES_MAX. */
void rebuild_add(struct rebuild *rb, unsigned int place, unsigned int flags);

/* Return whether the rebuild has a query for @rb->asked. */
static inline bool rebuild_asks(const struct rebuild *rb)
{
	return rb->stage == REBUILD_DESCRIBING || rb->stage == REBUILD_COPYING;
}

void rebuild_put_query(const struct rebuild *rb, struct wbuf *query);
/* Take the reply. If it is empty or invalid, the rebuild skips that source. */
int rebuild_take_reply(struct rebuild *rb, struct rbuf reply);
/* Serve all queries from local directories, which @paths has by place. */
int rebuild_run(struct rebuild *rb, char *const *paths);
/* Begin to rebuild the state of @base, in place of any earlier result. */
int rebuild_copy(struct rebuild *rb, const struct source_state *base);
/* Return whether the rows of the table @name add up to the sum of the base. */
bool rebuild_is_complete(const struct rebuild *rb, const char *name);
/* Return the first table of the state machine that is incomplete, but not @except. */
const char *rebuild_incomplete(const struct rebuild *rb, const char *except);
/* Delete the entries that cannot be shown to belong to the log of the base. */
int rebuild_remove_foreign_entries(struct rebuild *rb);
/* Fail with -ENODATA, because no source has @what. */
int rebuild_lacks(struct rebuild *rb, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

#endif /* STORE_REBUILD_H */
