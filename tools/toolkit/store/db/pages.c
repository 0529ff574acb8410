// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Verifying what is read from a database and from its write-ahead log (WAL). SQLite checks
 * only the structure of a file, and the frames of the WAL only after a crash.
 *
 * Each page of the database has a checksum in its reserved bytes, as with SQLite's
 * cksumvfs, which the library does not contain. It covers the page's offset, and is never
 * 0. In memory and in the WAL these bytes are 0.
 *
 * No checksum within a page can reveal a lost write, which leaves an intact former version
 * of the page. So the process also remembers a fingerprint of 4 bytes for each region that
 * it has written or verified, and compares each read with that. A region is a page of the
 * database, or in the WAL its header, the header of a frame, or the page of a frame.
 *
 * Which ranges SQLite reads depends on its version and its build, so every read is served
 * from whole regions. db_connect() prevents mappings, which would bypass the reads.
 */
#include <errno.h>
#include <stdio.h>
#include <sys/param.h>
#include "db/db.h"

#define DATA_BYTES (DB_PAGE_BYTES - DB_CHECKSUM_BYTES)
/* The layout of the files; see "Database File Format" in SQLite's documentation. */
#define HEADER_BYTES 100
#define RESERVED_BYTES_OFFSET 20
#define WAL_HEADER_BYTES 32
#define FRAME_HEADER_BYTES 24
#define FRAME_BYTES (FRAME_HEADER_BYTES + DB_PAGE_BYTES)

/* Direct I/O needs offsets, lengths and addresses that are multiples of this. */
#define ALIGNMENT 4096
#define UNKNOWN 0

enum file_kind { MAIN_FILE, WAL_FILE, FILE_KINDS };

/**
 * struct memory - what the process remembers of one file
 * @fingerprint: one for each region, or UNKNOWN
 * @regions: the number of entries in @fingerprint
 * @direct_fd: from db_direct_open(); -1 until the first scrub, or if that is unsupported
 */
struct memory {
	uint32_t *fingerprint;
	size_t regions;
	int direct_fd;
};

/**
 * struct db_pages - what a connection and its snapshots share
 * @refs: one for each struct db, and one for each open file
 * @remembers: no other process writes the files, so @memory is valid
 * @trust: what is accepted without a valid checksum
 * @memory: for each enum file_kind
 * @damage: the first damage that was found, or ""
 * @write_failed: a write or a sync has failed, and not for lack of space
 * @full: a write to the write-ahead log has failed for lack of space
 */
struct db_pages {
	unsigned int refs;
	bool remembers;
	enum db_trust trust;
	struct memory memory[FILE_KINDS];
	char damage[96];
	bool write_failed;
	bool full;
};

/* The methods of an open file, some of which replace those of @base. */
struct checked {
	sqlite3_io_methods methods;
	const sqlite3_io_methods *base;
	struct db_pages *pages;
	enum file_kind kind;
};

static const struct checked *checked_of(const sqlite3_file *file)
{
	return (const struct checked *)file->pMethods;
}

/* ---- regions ---- */

static uint64_t region_start(enum file_kind kind, size_t region)
{
	uint64_t frame;

	if (kind == MAIN_FILE)
		return (uint64_t)region * DB_PAGE_BYTES;
	if (!region)
		return 0;

	frame = WAL_HEADER_BYTES + (uint64_t)(region - 1) / 2 * FRAME_BYTES;
	return region % 2 ? frame : frame + FRAME_HEADER_BYTES;
}

static size_t region_len(enum file_kind kind, size_t region)
{
	return region_start(kind, region + 1) - region_start(kind, region);
}

/* Return the region that contains the byte at @offset. */
static size_t region_at(enum file_kind kind, uint64_t offset)
{
	size_t header;

	if (kind == MAIN_FILE)
		return offset / DB_PAGE_BYTES;
	if (offset < WAL_HEADER_BYTES)
		return 0;

	offset -= WAL_HEADER_BYTES;
	header = 1 + offset / FRAME_BYTES * 2;
	return offset % FRAME_BYTES < FRAME_HEADER_BYTES ? header : header + 1;
}

static bool is_whole_region(enum file_kind kind, uint64_t offset, size_t len)
{
	size_t region = region_at(kind, offset);

	return offset == region_start(kind, region) &&
	       len == region_len(kind, region);
}

static uint32_t recall(const struct memory *m, size_t region)
{
	return region < m->regions ? m->fingerprint[region] : UNKNOWN;
}

static uint32_t fingerprint_of(uint64_t hash)
{
	return (uint32_t)hash ?: 1;
}

/* Return SQLite's result. */
static int remember(const struct checked *c, size_t region, uint64_t hash)
{
	struct memory *m = &c->pages->memory[c->kind];

	if (!c->pages->remembers)
		return SQLITE_OK;

	if (region >= m->regions) {
		size_t regions = region + region / 4 + 64;
		uint32_t *grown;

		grown = realloc(m->fingerprint, regions * sizeof(*grown));
		if (!grown)
			return SQLITE_IOERR_NOMEM;
		memset(grown + m->regions, UNKNOWN,
		       (regions - m->regions) * sizeof(*grown));
		m->fingerprint = grown;
		m->regions = regions;
	}

	m->fingerprint[region] = fingerprint_of(hash);
	return SQLITE_OK;
}

/* Forget each region that has a byte from offset @from up to and including @to. */
static void forget(const struct checked *c, uint64_t from, uint64_t to)
{
	struct memory *m = &c->pages->memory[c->kind];
	size_t region, last = region_at(c->kind, to);

	for (region = region_at(c->kind, from);
	     region <= last && region < m->regions; region++)
		m->fingerprint[region] = UNKNOWN;
}

/* ---- verification ---- */

static uint64_t page_checksum(const void *page, uint64_t offset)
{
	return db_hash(offset, page, DATA_BYTES) ?: 1;
}

static uint64_t stored_checksum(const void *page)
{
	uint64_t sum;

	memcpy(&sum, (const uint8_t *)page + DATA_BYTES, sizeof(sum));
	return le64toh(sum);
}

bool db_page_is_intact(const void *page, uint64_t offset)
{
	return stored_checksum(page) == page_checksum(page, offset);
}

/* Record damage, which SQLite does not report if a checkpoint has met it. */
static int found_damage(const struct checked *c, uint64_t offset,
			const char *what)
{
	struct db_pages *pages = c->pages;

	if (!*pages->damage)
		snprintf(pages->damage, sizeof(pages->damage),
			 "the block at byte %llu%s %s",
			 (unsigned long long)offset,
			 c->kind == WAL_FILE ? " of the -wal file" : "", what);
	return SQLITE_CORRUPT;
}

static int verify_page(const struct checked *c, size_t region, const void *page)
{
	uint64_t offset = region_start(MAIN_FILE, region);
	uint32_t known = recall(&c->pages->memory[MAIN_FILE], region);
	uint64_t sum = page_checksum(page, offset);
	uint64_t stored = stored_checksum(page);
	enum db_trust trust = c->pages->trust;

	if (trust == DB_TRUST_ALL)
		return SQLITE_OK;

	/*
	 * SQLite reads the first page before it recovers the WAL, when a crash may have
	 * left that page torn.
	 */
	if (!region && trust == DB_TRUST_FIRST_PAGE)
		return SQLITE_OK;

	if (stored && stored != sum)
		return found_damage(c, offset, "has a wrong checksum");
	if (known && known != fingerprint_of(sum))
		return found_damage(c, offset, "is not what was written");
	if (known)
		return SQLITE_OK;
	if (!stored && trust != DB_TRUST_UNSUMMED)
		return found_damage(c, offset, "has no checksum");
	return remember(c, region, sum);
}

/* Check @data, which is all of @region. Return SQLite's result. */
static int verify_region(const struct checked *c, size_t region,
			 const void *data)
{
	uint64_t offset = region_start(c->kind, region), hash;
	uint32_t known = recall(&c->pages->memory[c->kind], region);

	if (c->kind == MAIN_FILE)
		return verify_page(c, region, data);

	/*
	 * SQLite has verified the frames of an earlier process when it recovered them, but
	 * does not when it reads them again. The checkpoint of a start must copy the same
	 * bytes that the start has checked.
	 */
	hash = db_hash(offset, data, region_len(WAL_FILE, region));
	if (!known)
		return remember(c, region, hash);
	if (known != fingerprint_of(hash))
		return found_damage(c, offset, "is not what was written");
	return SQLITE_OK;
}

/* ---- the methods of a file ---- */

static bool is_beyond_end(sqlite3_file *file, uint64_t offset)
{
	sqlite3_int64 size;

	return file->pMethods->xFileSize(file, &size) == SQLITE_OK &&
	       offset >= (uint64_t)size;
}

/* Read all of @region into @data, and verify it. Return SQLite's result. */
static int read_region(sqlite3_file *file, size_t region, void *data)
{
	const struct checked *c = checked_of(file);
	uint64_t offset = region_start(c->kind, region);
	int ret;

	ret = c->base->xRead(file, data, region_len(c->kind, region), offset);
	if (ret != SQLITE_OK && ret != SQLITE_IOERR_SHORT_READ)
		return found_damage(c, offset, "cannot be read");

	/* A short read is filled with zeros. A page that the file has in part is verified. */
	if (ret == SQLITE_IOERR_SHORT_READ) {
		if (recall(&c->pages->memory[c->kind], region))
			return found_damage(c, offset, "is missing");
		if (c->kind == WAL_FILE || is_beyond_end(file, offset))
			return ret;
	}

	ret = verify_region(c, region, data);
	if (c->kind == MAIN_FILE)
		memset((uint8_t *)data + DATA_BYTES, 0, DB_CHECKSUM_BYTES);
	return ret;
}

/*
 * Read any range of bytes, through the regions that it overlaps. From version 3.45 on,
 * SQLite bypasses its cache for long rows, and asks for just a part of each of their pages.
 */
static int read_range(sqlite3_file *file, uint8_t *data, size_t len,
		      uint64_t offset)
{
	enum file_kind kind = checked_of(file)->kind;
	uint8_t whole[DB_PAGE_BYTES];

	while (len) {
		size_t region = region_at(kind, offset);
		size_t skip = offset - region_start(kind, region);
		size_t part = MIN(len, region_len(kind, region) - skip);
		int ret = read_region(file, region, whole);

		/* As in SQLite's cache, what lies beyond the end of the file reads as zeros. */
		if (ret != SQLITE_OK && ret != SQLITE_IOERR_SHORT_READ)
			return ret;

		memcpy(data, whole + skip, part);
		data += part;
		offset += part;
		len -= part;
	}
	return SQLITE_OK;
}

static int checked_read(sqlite3_file *file, void *data, int len,
			sqlite3_int64 offset)
{
	enum file_kind kind = checked_of(file)->kind;

	if (is_whole_region(kind, offset, len))
		return read_region(file, region_at(kind, offset), data);
	return read_range(file, data, len, offset);
}

/* Pass on @ret, the result of a method that changes the file and may have set errno. */
static int note_failure(const struct checked *c, int ret)
{
	bool no_space = ret == SQLITE_FULL || errno == ENOSPC ||
			errno == EDQUOT;

	if (ret != SQLITE_OK && !no_space)
		c->pages->write_failed = true;
	return ret;
}

static int write_bytes(sqlite3_file *file, const void *data, int len,
		       sqlite3_int64 offset)
{
	const struct checked *c = checked_of(file);
	int ret;

	/* If the write fails, the disk may have any mixture of old and new bytes. */
	forget(c, offset, offset + len - 1);
	errno = 0;
	ret = c->base->xWrite(file, data, len, offset);

	/* SQLite takes a user's quota for an error of the device. */
	if (ret == SQLITE_IOERR_WRITE && errno == EDQUOT)
		ret = SQLITE_FULL;
	if (ret == SQLITE_FULL && c->kind == WAL_FILE)
		c->pages->full = true;
	return note_failure(c, ret);
}

static int checked_write(sqlite3_file *file, const void *data, int len,
			 sqlite3_int64 offset)
{
	const struct checked *c = checked_of(file);
	uint64_t page[DB_PAGE_BYTES / sizeof(uint64_t)], hash;
	int ret;

	if (!is_whole_region(c->kind, offset, len))
		return write_bytes(file, data, len, offset);

	if (c->kind == MAIN_FILE) {
		/* The page belongs to SQLite, so add the checksum to a copy. */
		hash = page_checksum(data, offset);
		memcpy(page, data, DATA_BYTES);
		page[DATA_BYTES / sizeof(*page)] = htole64(hash);
		data = page;
	} else {
		/* A new header of the WAL invalidates all frames. */
		if (!offset)
			forget(c, 0, INT64_MAX);
		hash = db_hash(offset, data, len);
	}

	ret = write_bytes(file, data, len, offset);
	if (ret != SQLITE_OK)
		return ret;
	return remember(c, region_at(c->kind, offset), hash);
}

static int checked_truncate(sqlite3_file *file, sqlite3_int64 size)
{
	const struct checked *c = checked_of(file);

	forget(c, size, INT64_MAX);
	errno = 0;
	return note_failure(c, c->base->xTruncate(file, size));
}

static int checked_sync(sqlite3_file *file, int flags)
{
	const struct checked *c = checked_of(file);

	errno = 0;
	return note_failure(c, c->base->xSync(file, flags));
}

static int checked_close(sqlite3_file *file)
{
	struct checked *c = (struct checked *)file->pMethods;
	int ret;

	file->pMethods = c->base;
	ret = c->base->xClose(file);
	db_pages_put(c->pages);
	free(c);
	return ret;
}

/* ---- attaching to a connection ---- */

/* Return the open file of @kind, or NULL. */
static sqlite3_file *file_of(struct db *db, enum file_kind kind)
{
	int op = kind == MAIN_FILE ? SQLITE_FCNTL_FILE_POINTER :
				     SQLITE_FCNTL_JOURNAL_POINTER;
	sqlite3_file *file = NULL;

	sqlite3_file_control(db->sql, NULL, op, &file);
	return file && file->pMethods ? file : NULL;
}

static bool is_checked(const sqlite3_file *file)
{
	return file && file->pMethods->xRead == checked_read;
}

/* Give a file methods of its own, which checked_close() frees. */
static int attach(struct db *db, enum file_kind kind)
{
	sqlite3_file *file = file_of(db, kind);
	struct checked *c;

	if (!file || is_checked(file))
		return 0;

	c = malloc(sizeof(*c));
	if (!c)
		return kit_fail(db->loop, -ENOMEM, "out of memory");
	*c = (struct checked){ .methods = *file->pMethods,
			       .base = file->pMethods,
			       .pages = db->pages,
			       .kind = kind };
	c->methods.xRead = checked_read;
	c->methods.xWrite = checked_write;
	c->methods.xTruncate = checked_truncate;
	c->methods.xSync = checked_sync;
	c->methods.xClose = checked_close;

	db->pages->refs++;
	file->pMethods = &c->methods;
	return 0;
}

/* Return false if the file exists, and its pages have no room for a checksum. */
static bool has_room(sqlite3_file *file)
{
	uint8_t header[HEADER_BYTES];

	if (file->pMethods->xRead(file, header, sizeof(header), 0) != SQLITE_OK)
		return true;
	return header[RESERVED_BYTES_OFFSET] == DB_CHECKSUM_BYTES;
}

int db_pages_attach(struct db *db, const struct db *original)
{
	int kind;

	if (original) {
		db->pages = original->pages;
		db->pages->refs++;
		return attach(db, MAIN_FILE);
	}

	/* The file of another program must not get checksums. */
	if (!has_room(file_of(db, MAIN_FILE)))
		return 0;

	db->pages = malloc(sizeof(*db->pages));
	if (!db->pages)
		return kit_fail(db->loop, -ENOMEM, "out of memory");
	*db->pages = (struct db_pages){ .refs = 1,
					.remembers = !db->shared,
					.trust = DB_TRUST_FIRST_PAGE };
	for (kind = 0; kind < FILE_KINDS; kind++)
		db->pages->memory[kind].direct_fd = -1;

	return attach(db, MAIN_FILE);
}

int db_pages_attach_wal(struct db *db)
{
	return attach(db, WAL_FILE);
}

void db_pages_trust(struct db *db, enum db_trust trust)
{
	db->pages->trust = trust;
}

bool db_is_full(const struct db *db)
{
	return db->pages && db->pages->full;
}

void db_pages_put(struct db_pages *pages)
{
	int kind;

	if (!pages || --pages->refs)
		return;

	for (kind = 0; kind < FILE_KINDS; kind++) {
		db_direct_close(pages->memory[kind].direct_fd);
		free(pages->memory[kind].fingerprint);
	}
	free(pages);
}

bool db_first_page_is_damaged(struct db *db)
{
	sqlite3_file *file = file_of(db, MAIN_FILE);
	uint8_t page[DB_PAGE_BYTES];

	if (!is_checked(file))
		return false;
	if (checked_of(file)->base->xRead(file, page, sizeof(page), 0))
		return false;
	return stored_checksum(page) && !db_page_is_intact(page, 0);
}

bool db_write_failed(const struct db *db)
{
	return db->pages && db->pages->write_failed;
}

int db_check_damage(struct db *db)
{
	if (!db->pages || !*db->pages->damage)
		return 0;
	return kit_fail(db->loop, -EUCLEAN, "%s is corrupt: %s", db->path,
			db->pages->damage);
}

/* ---- the scrub ---- */

/* Read from the device if possible. Return the number of bytes, or -errno. */
static ssize_t read_device(struct db *db, sqlite3_file *file, void *data,
			   size_t len, uint64_t offset)
{
	const struct checked *c = checked_of(file);
	struct memory *m = &c->pages->memory[c->kind];
	const char *path = sqlite3_db_filename(db->sql, "main");
	ssize_t n;
	int ret;

	/*
	 * To close any descriptor of a file is to release the process's locks on it, so
	 * this one stays open for as long as the connection.
	 */
	if (c->kind == WAL_FILE)
		path = sqlite3_filename_wal(path);
	if (m->direct_fd < 0)
		m->direct_fd = db_direct_open(path);
	if (m->direct_fd >= 0) {
		n = db_direct_read(m->direct_fd, data, len, offset);
		if (n != -EINVAL)
			return n;
	}

	/* A short read is filled with zeros, which no fingerprint matches. */
	ret = c->base->xRead(file, data, len, offset);
	if (ret != SQLITE_OK && ret != SQLITE_IOERR_SHORT_READ)
		return -EIO;
	return len;
}

/* Verify the regions from @first up to, but not including, @end. */
static int scrub_regions(struct db *db, sqlite3_file *file, size_t first,
			 size_t end)
{
	const struct checked *c = checked_of(file);
	const struct memory *m = &c->pages->memory[c->kind];
	uint64_t from = region_start(c->kind, first) / ALIGNMENT * ALIGNMENT;
	size_t len = roundup(region_start(c->kind, end) - from, ALIGNMENT);
	uint8_t *buffer = malloc(len + ALIGNMENT), *data;
	size_t region, at;
	int ret = SQLITE_OK;
	ssize_t n;

	if (!buffer)
		return kit_fail(db->loop, -ENOMEM, "out of memory");
	data = buffer + ALIGNMENT - (uintptr_t)buffer % ALIGNMENT;

	n = read_device(db, file, data, len, from);
	if (n == -ENOMEM)
		n = first = end = 0;
	if (n < 0)
		ret = found_damage(c, from, "or a later one cannot be read");

	/* A page that was neither written nor read since the start is free. */
	for (region = first; region < end && ret == SQLITE_OK; region++) {
		if (!recall(m, region))
			continue;
		at = region_start(c->kind, region) - from;
		if (at + region_len(c->kind, region) > (size_t)n)
			ret = found_damage(c, from + at, "is missing");
		else
			ret = verify_region(c, region, data + at);
	}

	free(buffer);
	return db_check_damage(db);
}

/* Return the number of regions up to the last one that is known. */
static size_t known_regions(const struct memory *m)
{
	size_t n = m->regions;

	while (n && !m->fingerprint[n - 1])
		n--;
	return n;
}

/* Return whether the file at @path is too short for what was written to it as @kind. */
static bool is_cut_short(const struct db *db, enum file_kind kind,
			 const char *path)
{
	size_t regions = known_regions(&db->pages->memory[kind]);

	return regions && db_file_size(path) < region_start(kind, regions);
}

int db_check_files(struct db *db)
{
	const char *path = sqlite3_db_filename(db->sql, "main");
	int moved = 0;

	sqlite3_file_control(db->sql, NULL, SQLITE_FCNTL_HAS_MOVED, &moved);
	if (moved)
		return kit_fail(db->loop, -EUCLEAN,
				"%s was deleted or replaced", db->path);

	if (is_cut_short(db, MAIN_FILE, path) ||
	    is_cut_short(db, WAL_FILE, sqlite3_filename_wal(path)))
		return kit_fail(db->loop, -EUCLEAN,
				"%s or its write-ahead log was deleted or "
				"truncated",
				db->path);
	return 0;
}

int db_scrub(struct db *db, struct db_scrub *scrub, size_t bytes)
{
	enum file_kind kind = scrub->file;
	sqlite3_file *file;
	size_t end;
	int err;

	if (kind == FILE_KINDS)
		return db_check_files(db);
	file = file_of(db, kind);

	/* What is appended later waits for the next pass, so that each pass ends. */
	if (!scrub->next)
		scrub->end = known_regions(&db->pages->memory[kind]);

	if (is_checked(file) && scrub->next < scrub->end) {
		end = region_at(kind, region_start(kind, scrub->next) + bytes);
		end = MIN(end, scrub->end);
		err = scrub_regions(db, file, scrub->next, end);
		if (err)
			return err;

		scrub->next = end;
		if (end < scrub->end)
			return 1;
	}

	*scrub = (struct db_scrub){ .file = kind + 1 };
	return 1;
}
