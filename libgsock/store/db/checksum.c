// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Checksums for the pages of a database. SQLite checks only the structure of a file, so
 * a replica would serve a damaged value, and pass it on in a state transfer.
 *
 * The checksum is in the reserved bytes at the end of each page, as with SQLite's
 * cksumvfs, which the library does not contain. It is 0 in memory and in the write-ahead
 * log, and 0 is always accepted, so that sqlite3(1) may checkpoint the file. The first
 * page has no checksum, because SQLite reads it before it recovers the log.
 */
#include <errno.h>
#include "db/db.h"

#define PAGE_BYTES 4096
#define DATA_BYTES (PAGE_BYTES - DB_CHECKSUM_BYTES)

/* The methods of a file, of which three replace those of @base. */
struct checked {
	sqlite3_io_methods methods;
	const sqlite3_io_methods *base;
};

/* An odd number, so that a multiplication by it loses nothing. */
#define GOLDEN_RATIO 0x9e3779b97f4a7c15

static const sqlite3_io_methods *base_of(sqlite3_file *file)
{
	return ((const struct checked *)file->pMethods)->base;
}

/* Each step is a bijection, so a change within one word always changes the result. */
static uint64_t checksum(const uint8_t *page, uint64_t offset)
{
	uint64_t sum = offset, word;
	int i;

	for (i = 0; i < DATA_BYTES; i += sizeof(word)) {
		memcpy(&word, page + i, sizeof(word));
		sum = (sum ^ le64toh(word)) * GOLDEN_RATIO;
		sum ^= sum >> 32;
	}
	return htole64(sum);
}

/* Return whether an access is to a whole page other than the first. */
static bool has_checksum(int len, sqlite3_int64 offset)
{
	return len == PAGE_BYTES && offset != 0;
}

static int checked_read(sqlite3_file *file, void *data, int len,
			sqlite3_int64 offset)
{
	uint8_t *page = data;
	uint64_t sum;
	int ret;

	ret = base_of(file)->xRead(file, data, len, offset);
	if (ret != SQLITE_OK || !has_checksum(len, offset))
		return ret;

	memcpy(&sum, page + DATA_BYTES, sizeof(sum));
	memset(page + DATA_BYTES, 0, sizeof(sum));
	if (sum && sum != checksum(page, offset))
		return SQLITE_CORRUPT;
	return SQLITE_OK;
}

static int checked_write(sqlite3_file *file, const void *data, int len,
			 sqlite3_int64 offset)
{
	uint64_t page[PAGE_BYTES / sizeof(uint64_t)];

	if (!has_checksum(len, offset))
		return base_of(file)->xWrite(file, data, len, offset);

	/* The page belongs to SQLite, so add the checksum to a copy. */
	memcpy(page, data, DATA_BYTES);
	page[DATA_BYTES / sizeof(*page)] = checksum(data, offset);
	return base_of(file)->xWrite(file, page, len, offset);
}

static int checked_close(sqlite3_file *file)
{
	void *checked = (void *)file->pMethods;

	file->pMethods = base_of(file);
	free(checked);
	return file->pMethods->xClose(file);
}

/* Return the open file of @db, or NULL if its pages have no room for checksums. */
static sqlite3_file *file_with_room(struct db *db)
{
	int reserved = -1; /* only asks for the number of bytes */
	sqlite3_file *file;

	if (sqlite3_file_control(db->sql, NULL, SQLITE_FCNTL_RESERVE_BYTES,
				 &reserved))
		return NULL;
	if (sqlite3_file_control(db->sql, NULL, SQLITE_FCNTL_FILE_POINTER,
				 &file))
		return NULL;
	return reserved == DB_CHECKSUM_BYTES ? file : NULL;
}

int db_use_checksums(struct db *db)
{
	sqlite3_file *file = file_with_room(db);
	struct checked *checked;

	if (!file)
		return kit_fail(db->loop, -EMEDIUMTYPE,
				"%s has no page checksums", db->path);

	/* Give the file methods of its own, which checked_close() frees. */
	checked = malloc(sizeof(*checked));
	if (!checked)
		return kit_fail(db->loop, -ENOMEM, "out of memory");
	checked->base = file->pMethods;
	checked->methods = *file->pMethods;
	checked->methods.xRead = checked_read;
	checked->methods.xWrite = checked_write;
	checked->methods.xClose = checked_close;

	file->pMethods = &checked->methods;
	return 0;
}
