/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Salvaging a store from the directories of its stopped replicas, the sources (R19 in
 * toolkit.rst). Functions report errors as those of db.h do.
 */
#ifndef STORE_REPLICA_SALVAGE_H
#define STORE_REPLICA_SALVAGE_H

#include "db/db.h"
#include "db/salvage.h"
#include "disk/roster.h"
#include "disk/sums.h"
#include "state/constants.h"
#include "state/ops.h"

struct gsock_loop;

/* Three for each member: its directory, and damaged files that it has moved aside. */
#define SOURCES_MAX (3 * PEERS_MAX)

/* The state after the entry at @term and @index. It is unknown if @term is 0. */
struct salvage_state {
	uint64_t term;
	uint64_t index;
	struct sums sums;
};

/**
 * struct source - a directory with the files of a replica
 * @dir: its path, which the caller owns
 * @db: the temporary copy of its database
 * @has_stamp: its stamp is intact; otherwise nothing would reveal lost commits
 * @outvoted: its rows match their checksums, but a majority had another state
 * @is_program: it belongs to a gsock_replica
 * @id: the id of its store, or 0 if that is unknown
 * @origin_id: the id under which clients know that store; likewise
 * @name: the name of the store, or ""
 * @version: the number of the store's version, or 0
 * @disk_id: the id of its disk, or 0 if that is unknown
 * @roster: the roster in its summary; empty if that is damaged
 * @committed: the last state that it is known to have had
 * @readable: the state of @db, which is older if the write-ahead log was damaged
 */
struct source {
	const char *dir;
	struct db db;
	bool has_stamp;
	bool outvoted;
	bool is_program;
	uint64_t id;
	uint64_t origin_id;
	char name[GROUP_NAME_MAX + 1];
	uint64_t version;
	uint64_t disk_id;
	struct roster roster;
	struct salvage_state committed;
	struct salvage_state readable;
};

/**
 * struct salvage - the sources of one store; it starts zeroed
 * @sources: those of salvage_add(), the most recent readable state first
 * @count: their number
 * @latest: the one with the most recent commit
 */
struct salvage {
	struct source *sources[SOURCES_MAX];
	unsigned int count;
	const struct source *latest;
};

/* The state machine of gsock_replica, from program.c. */
extern const struct rsm_ops program_ops;

/*
 * Copy the database in @dir to the directory @scratch, under a @number above 0 that no other
 * source has, and describe it. It belongs to a gsock_replica, or else to @ops. Call
 * db_discard() on @source->db in any case.
 */
int source_open(struct source *source, struct gsock_loop *loop, const char *dir,
		const char *scratch, unsigned int number,
		const struct rsm_ops *ops);
/* Return 1 if @table, with the number @n of storage_table(), adds up to its sum; 0; or an error. */
int source_has_table(struct source *source, const char *table, unsigned int n);

/* Return whether @a is more recent than @b. */
bool salvage_newer(const struct salvage_state *a,
		   const struct salvage_state *b);
/* Add @source, which must outlive @s. */
int salvage_add(struct salvage *s, struct source *source);
/*
 * Return whether the voters that are no sources could be a majority, which may have
 * acknowledged later writes. Without any intact roster, that is assumed of a single source.
 */
bool salvage_lacks_majority(const struct salvage *s);
/* Get the most recent source for which source_has_table() holds, or NULL. */
int salvage_find_table(const struct salvage *s, const char *table,
		       unsigned int n, struct source **found);
/* Begin a transaction in a temporary database. Call db_discard() in any case. */
int salvage_open_work(const struct salvage *s, const char *scratch,
		      const char *schema, struct db *work);
/*
 * Likewise, and fill its table "log (idx, kind, rejection, data)" with the intact entries that
 * belong to the most recent log. Set *@snapshot to a source with an intact snapshot of that log,
 * or to NULL.
 */
int salvage_program_log(const struct salvage *s, const char *scratch,
			struct db *work, struct source **snapshot);

#endif /* STORE_REPLICA_SALVAGE_H */
