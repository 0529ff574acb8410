// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The pages of a damaged database, as of its last commit; see reader.h, and "The
 * Write-Ahead Log" in SQLite's "Database File Format".
 *
 * The checksum of a frame continues that of its predecessor, and SQLite drops the log
 * from the first frame that fails. But each frame stores its checksum, so the next one
 * can be verified by itself, and the commits behind a bad frame are not lost.
 */
#include <errno.h>
#include <sys/param.h>
#include "db/reader.h"

#define SECTOR_BYTES 512

/* The header of the log, and the offsets of its fields. */
#define WAL_HEADER_BYTES 32
#define WAL_BYTE_ORDER 3
#define WAL_SALT 16
#define WAL_CHECKSUM 24

/* A frame is a header and a page. Its checksum omits the salt and itself. */
#define FRAME_HEADER_BYTES 24
#define FRAME_BYTES (FRAME_HEADER_BYTES + DB_PAGE_BYTES)
#define FRAME_SALT 8

/**
 * struct frame - a version of a page in the write-ahead log
 * @page: the number of the page
 * @number: the number of the frame, from 0
 * @hash: of the page as it was first read; a running replica may overwrite it
 * @intact: the frame had the right checksum
 */
struct frame {
	uint32_t page;
	uint32_t number;
	uint32_t hash;
	bool intact;
};

/**
 * struct db_reader - the files of a database
 * @name: the names of both files, which must outlive them
 * @db: the database, or NULL
 * @wal: its write-ahead log, or NULL
 * @pages: the highest page number
 * @frames: an array of struct frame: the committed ones, by page and then by number
 * @has_hole: see db_wal_has_hole()
 */
struct db_reader {
	const char *name;
	sqlite3_file *db;
	sqlite3_file *wal;
	uint32_t pages;
	struct wbuf frames;
	bool has_hole;
};

/**
 * struct chain - the state of a pass over the write-ahead log
 * @big_endian: the byte order of the words in a checksum
 * @has_salt: @salt is known
 * @salt: marks the frames that were written since the log was last reset
 * @stored: the checksum that the last frame has
 * @computed: the one that it should have
 * @broken: SQLite would have stopped by now
 * @synced: what it would have stopped at was synchronized before any later commit
 */
struct chain {
	bool big_endian;
	bool has_salt;
	uint64_t salt;
	uint64_t stored;
	uint64_t computed;
	bool broken;
	bool synced;
};

/*
 * Open a file through SQLite. It knows that closing a descriptor would release the locks
 * of the connections in this process, and defers that.
 */
static int open_file(const char *name, sqlite3_file **file)
{
	const int flags = SQLITE_OPEN_READONLY | SQLITE_OPEN_MAIN_DB;
	sqlite3_vfs *vfs = sqlite3_vfs_find(NULL);
	int code;

	*file = vfs ? calloc(1, vfs->szOsFile) : NULL;
	if (!*file)
		return -ENOMEM;

	code = vfs->xOpen(vfs, name, *file, flags, NULL);
	if (code == SQLITE_OK)
		return 0;

	free(*file);
	*file = NULL;
	return code == SQLITE_NOMEM ? -ENOMEM : 0;
}

static void close_file(sqlite3_file *file)
{
	if (file)
		file->pMethods->xClose(file);
	free(file);
}

static uint64_t file_size(sqlite3_file *file)
{
	sqlite3_int64 size;

	if (!file || file->pMethods->xFileSize(file, &size) != SQLITE_OK)
		return 0;
	return size;
}

/* Read @len bytes, with zeros in place of the sectors that cannot be read. */
static void read_file(sqlite3_file *file, uint8_t *data, int len, uint64_t at)
{
	int n, code;

	if (file && file->pMethods->xRead(file, data, len, at) == SQLITE_OK)
		return;

	/* SQLite fills a short read with zeros. */
	for (; len; data += n, at += n, len -= n) {
		n = MIN(len, (int)(SECTOR_BYTES - at % SECTOR_BYTES));
		code = file ? file->pMethods->xRead(file, data, n, at) :
			      SQLITE_IOERR_READ;
		if (code != SQLITE_OK && code != SQLITE_IOERR_SHORT_READ)
			memset(data, 0, n);
	}
}

static uint64_t frame_offset(uint32_t number)
{
	return WAL_HEADER_BYTES + (uint64_t)number * FRAME_BYTES;
}

/* Extend SQLite's checksum @sum, which is two words, by @len bytes. */
static uint64_t extend_sum(const struct chain *chain, uint64_t sum,
			   const uint8_t *data, size_t len)
{
	uint32_t high = sum >> 32, low = sum, word[2];
	size_t i;

	for (i = 0; i < len; i += sizeof(word)) {
		memcpy(word, data + i, sizeof(word));
		if (chain->big_endian) {
			high += be32toh(word[0]) + low;
			low += be32toh(word[1]) + high;
		} else {
			high += le32toh(word[0]) + low;
			low += le32toh(word[1]) + high;
		}
	}
	return (uint64_t)high << 32 | low;
}

static uint64_t frame_sum(const struct chain *chain, uint64_t previous,
			  const uint8_t *frame)
{
	uint64_t sum = extend_sum(chain, previous, frame, FRAME_SALT);

	return extend_sum(chain, sum, frame + FRAME_HEADER_BYTES,
			  DB_PAGE_BYTES);
}

/*
 * A reset of the log increments the first half of the salt. If the first frame is ahead of
 * the header in that, the write of the new header was lost.
 */
static bool header_is_outdated(sqlite3_file *wal, uint64_t header_salt)
{
	uint32_t first_half;

	read_file(wal, (uint8_t *)&first_half, sizeof(first_half),
		  frame_offset(0) + FRAME_SALT);
	return be32toh(first_half) == (uint32_t)(header_salt >> 32) + 1;
}

static void start_chain(struct chain *chain, sqlite3_file *wal)
{
	uint8_t header[WAL_HEADER_BYTES];
	struct rbuf fields;

	read_file(wal, header, sizeof(header), 0);
	fields = rbuf_of(header + WAL_SALT, WAL_HEADER_BYTES - WAL_SALT);
	chain->big_endian = header[WAL_BYTE_ORDER] & 1;
	chain->salt = get_num(&fields, 8);
	chain->stored = get_num(&fields, 8);
	chain->computed = extend_sum(chain, 0, header, WAL_CHECKSUM);

	/* Without a header, the first intact frame tells the salt. */
	chain->has_salt = chain->stored && chain->stored == chain->computed &&
			  !header_is_outdated(wal, chain->salt);
	if (!chain->has_salt)
		chain->big_endian = BYTE_ORDER == BIG_ENDIAN;

	/* The header is synchronized before the first frame is written. */
	chain->broken = !chain->has_salt;
	chain->synced = !chain->has_salt;
}

/* Return whether @frame, which stores the checksum @stored, is intact. */
static bool extend_chain(struct chain *chain, const uint8_t *frame,
			 uint64_t stored)
{
	uint64_t computed = frame_sum(chain, chain->stored, frame);

	/* The damage may be in the stored checksum of the last frame. */
	if (computed != stored && chain->computed != chain->stored &&
	    frame_sum(chain, chain->computed, frame) == stored)
		computed = stored;

	chain->stored = stored;
	chain->computed = computed;
	return computed == stored;
}

/*
 * Note a frame, which is @valid if it is intact and has the right salt. Return whether it
 * proves that the chain has broken in a transaction that was complete. A rollback leaves
 * valid frames too, but none that commits or that continues the checksum of a commit.
 */
static bool reveals_hole(struct chain *chain, bool valid, bool commits,
			 bool follows_commit)
{
	bool revealed = valid && chain->synced && (commits || follows_commit);

	if (!valid)
		chain->broken = true;
	if (chain->broken && commits)
		chain->synced = true;
	return revealed;
}

/* List the committed frames in @reader->frames. @data has room for one frame. */
static void list_frames(struct db_reader *reader, uint8_t *data, bool torn_tail)
{
	uint64_t size = file_size(reader->wal);
	size_t committed = 0, before_last = 0;
	bool torn = false, last_torn = false, commits = false;
	struct frame frame = {};
	struct chain chain;

	start_chain(&chain, reader->wal);
	for (; frame_offset(frame.number + 1) <= size; frame.number++) {
		struct rbuf header = rbuf_of(data, FRAME_HEADER_BYTES);
		bool follows_commit = commits, current;
		uint64_t salt;

		read_file(reader->wal, data, FRAME_BYTES,
			  frame_offset(frame.number));
		frame.page = get_num(&header, 4);
		commits = get_num(&header, 4);
		salt = get_num(&header, 8);
		frame.intact = extend_chain(&chain, data, get_num(&header, 8));
		frame.hash =
			db_hash(0, data + FRAME_HEADER_BYTES, DB_PAGE_BYTES);

		if (!chain.has_salt && frame.intact && frame.page) {
			chain.has_salt = true;
			chain.salt = salt;
		}
		current = chain.has_salt && salt == chain.salt;
		commits = commits && current;
		if (reveals_hole(&chain, current && frame.intact, commits,
				 follows_commit))
			reader->has_hole = true;

		if (!frame.intact || !current)
			torn = true;
		if (!current)
			continue;

		put_bytes(&reader->frames, &frame, sizeof(frame));
		if (commits) {
			before_last = committed;
			committed = reader->frames.len;
			last_torn = torn;
			torn = false;
		}
	}

	/* A transaction that has a successor was synchronized, so it is not torn. */
	reader->frames.len = last_torn && !torn_tail ? before_last : committed;
}

static int compare_frames(const void *left, const void *right)
{
	const struct frame *a = left, *b = right;

	if (a->page != b->page)
		return a->page < b->page ? -1 : 1;
	return a->number < b->number ? -1 : 1;
}

static int index_wal(struct db_reader *reader, bool torn_tail)
{
	uint8_t *data = malloc(FRAME_BYTES);
	struct frame *frames;
	size_t i, count;

	if (!data)
		return -ENOMEM;
	list_frames(reader, data, torn_tail);
	free(data);
	if (reader->frames.failed)
		return -ENOMEM;

	frames = (struct frame *)reader->frames.data;
	count = reader->frames.len / sizeof(*frames);
	if (count)
		qsort(frames, count, sizeof(*frames), compare_frames);

	/* Each new page has a frame, which bounds a page number that is junk. */
	reader->pages = file_size(reader->db) / DB_PAGE_BYTES;
	for (i = 0; i < count; i++)
		if (frames[i].page > reader->pages &&
		    (frames[i].intact ||
		     frames[i].page - reader->pages <= count))
			reader->pages = frames[i].page;
	return 0;
}

static int open_wal(struct db_reader *reader, const char *path)
{
	char *wal = sqlite3_mprintf("%s-wal", path);

	if (wal)
		reader->name = sqlite3_create_filename(path, "", wal, 0, NULL);
	sqlite3_free(wal);
	if (!reader->name)
		return -ENOMEM;
	return open_file(sqlite3_filename_wal(reader->name), &reader->wal);
}

static int open_files(struct db_reader *reader, const char *path)
{
	int err;

	err = open_wal(reader, path);
	if (err)
		return err;
	err = open_file(reader->name, &reader->db);
	if (err)
		return err;
	return reader->db || reader->wal ? 0 : -ENOENT;
}

int db_reader_open(struct db_reader **reader, const char *path, bool torn_tail)
{
	int err;

	*reader = calloc(1, sizeof(**reader));
	if (!*reader)
		return -ENOMEM;

	err = open_files(*reader, path);
	if (!err)
		err = index_wal(*reader, torn_tail);
	if (err) {
		db_reader_close(*reader);
		*reader = NULL;
	}
	return err;
}

int db_wal_has_hole(const char *path)
{
	struct db_reader *reader = calloc(1, sizeof(*reader));
	int ret = reader ? open_wal(reader, path) : -ENOMEM;

	if (!ret)
		ret = index_wal(reader, false);
	if (!ret)
		ret = reader->has_hole;
	db_reader_close(reader);
	return ret;
}

int db_peek(const char *dir, const char *file, uint64_t offset, void *data,
	    size_t len)
{
	char *path = sqlite3_mprintf("%s/%s", dir, file);
	struct db_reader *reader = calloc(1, sizeof(*reader));
	int err = path && reader ? open_files(reader, path) : -ENOMEM;

	if (err != -ENOMEM)
		read_file(reader->db, data, len, offset);
	db_reader_close(reader);
	sqlite3_free(path);
	return err == -ENOMEM ? err : 0;
}

void db_reader_close(struct db_reader *reader)
{
	if (!reader)
		return;

	close_file(reader->db);
	close_file(reader->wal);
	sqlite3_free_filename((char *)reader->name);
	free(reader->frames.data);
	free(reader);
}

uint32_t db_reader_pages(const struct db_reader *reader)
{
	return reader->pages;
}

/* Return the last frame of the page @number, or NULL. */
static const struct frame *find_frame(const struct db_reader *reader,
				      uint32_t number)
{
	const struct frame *frames = (const struct frame *)reader->frames.data;
	size_t low = 0, high = reader->frames.len / sizeof(*frames);

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (frames[middle].page <= number)
			low = middle + 1;
		else
			high = middle;
	}
	return low && frames[low - 1].page == number ? &frames[low - 1] : NULL;
}

bool db_reader_page(struct db_reader *reader, uint32_t number, uint8_t *page)
{
	const struct frame *frame = find_frame(reader, number);
	uint64_t offset = (uint64_t)(number - 1) * DB_PAGE_BYTES;

	if (!frame) {
		read_file(reader->db, page, DB_PAGE_BYTES, offset);
		return db_page_is_intact(page, offset);
	}

	read_file(reader->wal, page, DB_PAGE_BYTES,
		  frame_offset(frame->number) + FRAME_HEADER_BYTES);
	return frame->intact &&
	       frame->hash == (uint32_t)db_hash(0, page, DB_PAGE_BYTES);
}
