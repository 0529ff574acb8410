/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The sums of the hashes of the rows of each table. */
#ifndef STORE_DISK_SUMS_H
#define STORE_DISK_SUMS_H

#include "db/db.h"
#include "port/wire.h"

struct storage;

/* The tables of a replica, including those of its state machine. */
#define TABLES_MAX 32

/**
 * struct sums - sums of the hashes of rows
 * @table: for each number of storage_table(), of all its rows
 * @scrubbed: of those rows of the scrub's current table that the scrub has passed
 */
struct sums {
	uint64_t table[TABLES_MAX];
	uint64_t scrubbed;
};

enum sums_part {
	SUMS_REPLICATED = 1,
	SUMS_LOCAL = 2, /* see rsm_ops.local_tables */
	SUMS_ALL = SUMS_REPLICATED | SUMS_LOCAL,
};

/*
 * Have @st->sums follow the changes of rows, or stop that. A DELETE of all rows is not
 * reported if it was prepared while this was off.
 */
void sums_track(struct storage *st, bool on);

/* Like rsm_write_row(), where @table is a number for storage_table(). */
int sums_write_row(struct storage *st, unsigned int table, sqlite3_stmt *stmt,
		   const struct db_value *old, const struct db_value *row,
		   int columns);

/* Fail if @st->sums has missed a change. */
int sums_check_tracking(struct storage *st);

/* Append the table's number (1 byte) and its sum (8), for each sum that is not 0. */
void sums_put(struct wbuf *b, const struct storage *st, enum sums_part part);

/* Set the sums that all of @b names. Return false if @b is malformed. */
bool sums_get(struct rbuf b, struct sums *sums);

/* Compute the sum of @table from its rows, in any database. */
int sums_scan(struct db *db, const char *table, uint64_t *sum);

/* Compute @st->sums from the rows. */
int sums_recount(struct storage *st);

/* Fail with -EUCLEAN unless the rows add up to @st->sums. */
int sums_verify(struct storage *st);

/* Fail with -EUCLEAN, because the rows of @table do not add up. */
int sums_mismatch(struct storage *st, unsigned int table);

/* The numbers of the tables in a snapshot. Those of the state machine come last. */
enum { TABLE_LOG, TABLE_TERMS, TABLE_STATE_MACHINE };

#endif /* STORE_DISK_SUMS_H */
