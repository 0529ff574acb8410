/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * A SQLite database that one process owns, and whose commits survive a power failure.
 * Functions that fail return -errno, and have set the text of gsock_loop_error().
 */
#ifndef STORE_DB_H
#define STORE_DB_H

#include <sqlite3.h>
#include "port/port.h"
#include "port/wire.h"

#define DB_HOST_MAX 64

/**
 * struct db - a connection; zeroed memory is a closed one
 * @loop: receives the texts of errors
 * @sql: the connection
 * @path: the file
 * @shared: see db_open_shared()
 */
struct db {
	struct gsock_loop *loop;
	sqlite3 *sql;
	char *path;
	bool shared;
};

/*
 * Open and verify @dir/@file. If it is missing or empty, create it with @schema, and
 * with @id as its application id, which stands for the format. Return 0; -EBUSY if
 * another process has it open; -EMEDIUMTYPE if it has another id; or an error of
 * db_fail(). Call db_close() in any case.
 */
int db_open(struct db *db, struct gsock_loop *loop, const char *dir,
	    const char *file, int id, const char *schema);
/*
 * Like db_open(), but other processes may use the file too. Without @schema, the file
 * must exist, and is neither changed nor verified.
 */
int db_open_shared(struct db *db, struct gsock_loop *loop, const char *dir,
		   const char *file, int id, const char *schema);
/* Open @copy as a view of what @db has committed until now. Call db_close() anyway. */
int db_snapshot(struct db *copy, const struct db *db);
/*
 * Copy what @db has committed to @dir/@file, durably and atomically. @db may have a
 * transaction open, and has the application id @id.
 */
int db_copy(const struct db *db, const char *dir, const char *file, int id);
/* Roll back and close. Statements may be finalized later. */
void db_close(struct db *db);
/* Describe the last error of SQLite. Return -ENOSPC, -EUCLEAN, -EIO and so on. */
int db_fail(struct db *db);

int db_prepare(struct db *db, const char *sql, sqlite3_stmt **stmt);
/*
 * Bind a parameter for each letter of @types, and step. 'n' takes a uint64_t, 't' a
 * string and 'b' a struct rbuf; none is copied. Return 1 for a row. Otherwise reset
 * @stmt, and return 0 or an error.
 */
int db_step(struct db *db, sqlite3_stmt *stmt, const char *types, ...);
/* Run one statement, with parameters as for db_step(). Return 0 or an error. */
int db_exec(struct db *db, const char *sql, const char *types, ...);
/* Likewise, and get the first column of the first row, or 0 if there is no row. */
int db_num(struct db *db, uint64_t *num, const char *sql, const char *types,
	   ...);
/* Return a column, valid until the next step. @failed is set if memory has run out. */
struct rbuf db_blob(sqlite3_stmt *stmt, int column);

/* ---- hash.c ---- */

/* Return the 64-bit hash of @len bytes. To hash several parts, pass each hash as @seed. */
uint64_t db_hash(uint64_t seed, const void *data, size_t len);

/* ---- checksum.c ---- */

#define DB_CHECKSUM_BYTES 8

/* Write and verify a checksum in each page, until the connection is closed. */
int db_use_checksums(struct db *db);

/* ---- os.c ---- */

/*
 * Create @dir, and in it the empty file @path, durably and privately, if missing. Fail
 * with -EPERM if @dir belongs to another user than root, or if all can write to it.
 */
int db_create(struct gsock_loop *loop, const char *dir, const char *path);
/*
 * Open @dir/@file, which is for a few bytes that must not share the fate of a database,
 * and create it durably if it is missing. Read up to @len bytes. Set *@identity to a
 * number that differs for a copy of the file. Return a descriptor, or an error.
 */
int db_stamp_open(struct gsock_loop *loop, const char *dir, const char *file,
		  void *data, size_t len, uint64_t *identity);
/* Overwrite the file, and with @sync, wait for the disk. Return 0 or -errno. */
int db_stamp_write(int fd, const void *data, size_t len, bool sync);
void db_stamp_close(int fd);
/* Write a line to standard error, so that it appears whatever callbacks a program has. */
void db_warn(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Get the host name, up to its first dot. */
void db_host_name(char name[DB_HOST_MAX + 1]);

#endif /* STORE_DB_H */
