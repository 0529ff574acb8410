// SPDX-License-Identifier: LGPL-2.1-or-later
/* The hash of a row, which depends on its values, and not on how SQLite stores them. */
#include <errno.h>
#include "db/db.h"

/* Odd, so that each pair of a column and a type gives another seed. */
#define GOLDEN_RATIO 0x9e3779b97f4a7c15
/* SQLITE_INTEGER to SQLITE_NULL fit into so many bits. */
#define TYPE_BITS 3

struct db_value db_value_of(sqlite3_value *value)
{
	struct db_value v = { .type = sqlite3_value_type(value) };
	const void *data;

	if (v.type == SQLITE_INTEGER) {
		v.num = sqlite3_value_int64(value);
	} else if (v.type == SQLITE_FLOAT) {
		v.real = sqlite3_value_double(value);
	} else if (v.type != SQLITE_NULL) {
		data = sqlite3_value_blob(value);
		v.bytes = rbuf_of(data, data ? sqlite3_value_bytes(value) : 0);
		v.bytes.failed = !data && sqlite3_value_bytes(value);
	}
	return v;
}

/* SQLite stores a whole number in a REAL column as an integer, and may show either. */
static struct db_value canonical(struct db_value v)
{
	bool in_range;

	if (v.type != SQLITE_FLOAT)
		return v;

	in_range = v.real > -0x1p63 && v.real < 0x1p63;
	if (in_range && v.real == (double)(int64_t)v.real)
		return db_integer((int64_t)v.real);

	memcpy(&v.num, &v.real, sizeof(v.num));
	return v;
}

static uint64_t seed_of(uint64_t hash, int column, int type)
{
	return hash + ((uint64_t)column << TYPE_BITS | type) * GOLDEN_RATIO;
}

uint64_t db_hash_value(uint64_t hash, int column, struct db_value v)
{
	uint64_t seed;

	/* A new column, which is NULL in all rows, does not change their hashes. */
	if (v.type == SQLITE_NULL)
		return hash;

	v = canonical(v);
	seed = seed_of(hash, column, v.type);
	if (v.type == SQLITE_TEXT || v.type == SQLITE_BLOB)
		return db_hash(seed, v.bytes.data, v.bytes.len);
	return db_hash_number(seed, v.num);
}

uint64_t db_hash_values(const struct db_value *row, int columns)
{
	uint64_t hash = 0;
	int i;

	for (i = 0; i < columns; i++) {
		/* Most columns are integers, which are worth a shortcut. */
		if (row[i].type == SQLITE_INTEGER)
			hash = db_hash_number(seed_of(hash, i, SQLITE_INTEGER),
					      row[i].num);
		else
			hash = db_hash_value(hash, i, row[i]);
	}
	return hash;
}

int db_bind_values(struct db *db, sqlite3_stmt *stmt,
		   const struct db_value *row, int columns)
{
	int i, code;

	for (i = 0; i < columns; i++) {
		if (row[i].type == SQLITE_INTEGER)
			code = sqlite3_bind_int64(stmt, i + 1, row[i].num);
		else
			code = sqlite3_bind_blob(stmt, i + 1, row[i].bytes.data,
						 row[i].bytes.len,
						 SQLITE_STATIC);
		if (code != SQLITE_OK)
			return db_fail(db);
	}
	return 0;
}

int db_hash_row(struct db *db, sqlite3_stmt *row, int skip, uint64_t *hash,
		size_t *bytes)
{
	struct db_value v;
	int i;

	*hash = 0;
	*bytes = 0;
	for (i = 0; i < sqlite3_column_count(row); i++) {
		if (i == skip)
			continue;

		v = db_value_of(sqlite3_column_value(row, i));
		if (v.bytes.failed)
			return kit_fail(db->loop, -ENOMEM, "out of memory");
		*hash = db_hash_value(*hash, i, v);
		*bytes += sizeof(v.num) + v.bytes.len;
	}
	return 0;
}
