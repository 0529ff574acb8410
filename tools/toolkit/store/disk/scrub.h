/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The scrub, which finds damage in data that no call reads. */
#ifndef STORE_DISK_SCRUB_H
#define STORE_DISK_SCRUB_H

#include "db/db.h"
#include "port/port.h"

struct storage;

enum scrub_demand {
	SCRUB_ROUTINE, /* no member is damaged */
	SCRUB_DEMANDED, /* one is, and the current pass has begun since */
	SCRUB_PASSED, /* that pass has ended */
};

/**
 * struct scrub - the progress of the scrub
 * @timer: runs the next step
 * @demand: whether a repair waits for this pass
 * @steps: the number of steps of this pass
 * @files: the position in the files, which come first
 * @table: the number of the current table
 * @key: the key of the last row that was read, or NULL
 * @last_key: the highest key when the table was begun, or NULL if it has not been
 */
struct scrub {
	struct kit_timer timer;
	enum scrub_demand demand;
	uint64_t steps;
	struct db_scrub files;
	unsigned int table;
	sqlite3_value *key;
	sqlite3_value *last_key;
};

/* Begin the first pass after a pause, or @at_once. */
void scrub_start(struct storage *st, bool at_once);

/* scrub.timer has expired: start it for the next step. */
void scrub_schedule_step(struct storage *st);

/* Take a step. Return 1 if the pass has further steps, 0 if it is complete, or an error. */
int scrub_step(struct storage *st);

/* Abandon the current pass, and begin no other. */
void scrub_stop(struct storage *st);

/* Say whether a repair waits for a pass. If that is news, begin a fast one. */
void scrub_demand(struct storage *st, bool demanded);

/* Begin the current table again, because its rows have changed unseen. */
void scrub_restart_table(struct storage *st);

/* Return whether the row of @table with @key counts for sums.scrubbed. */
bool scrub_has_passed(const struct storage *st, unsigned int table,
		      struct db_value key);

#endif /* STORE_DISK_SCRUB_H */
