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
		sum = (sum ^ le64toh(word)) * 0x9e3779b97f4a7c15;
		sum ^= sum >> 32;
	}
	return htole64(sum);
}

static int checked_read(sqlite3_file *file, void *data, int len,
			sqlite3_int64 offset)
{
	int ret = base_of(file)->xRead(file, data, len, offset);
	uint8_t *page = data;
	uint64_t sum;

	if (ret || len != PAGE_BYTES || !offset)
		return ret;
	memcpy(&sum, page + DATA_BYTES, sizeof(sum));
	memset(page + DATA_BYTES, 0, sizeof(sum));
	return sum && sum != checksum(page, offset) ? SQLITE_CORRUPT : 0;
}

static int checked_write(sqlite3_file *file, const void *data, int len,
			 sqlite3_int64 offset)
{
	uint64_t page[PAGE_BYTES / sizeof(uint64_t)];

	if (len == PAGE_BYTES && offset) {
		page[DATA_BYTES / sizeof(*page)] = checksum(data, offset);
		data = memcpy(page, data, DATA_BYTES);
	}
	return base_of(file)->xWrite(file, data, len, offset);
}

static int checked_close(sqlite3_file *file)
{
	void *checked = (void *)file->pMethods;

	file->pMethods = base_of(file);
	free(checked);
	return file->pMethods->xClose(file);
}

int db_use_checksums(struct db *db)
{
	struct checked *checked;
	sqlite3_file *file;
	int reserved = -1;

	if (sqlite3_file_control(db->sql, NULL, SQLITE_FCNTL_RESERVE_BYTES,
				 &reserved) ||
	    sqlite3_file_control(db->sql, NULL, SQLITE_FCNTL_FILE_POINTER,
				 &file) ||
	    reserved != DB_CHECKSUM_BYTES)
		return kit_fail(db->loop, -EMEDIUMTYPE,
				"%s has no page checksums", db->path);
	checked = malloc(sizeof(*checked));
	if (!checked)
		return kit_fail(db->loop, -ENOMEM, "out of memory");
	*checked = (struct checked){ *file->pMethods, file->pMethods };
	checked->methods.xRead = checked_read;
	checked->methods.xWrite = checked_write;
	checked->methods.xClose = checked_close;
	file->pMethods = &checked->methods;
	return 0;
}
