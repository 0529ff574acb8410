// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The stamp (R10 in toolkit.rst): a small file beside the database that repeats its ids,
 * its vote and the end of its log after each commit. It reveals a database that has lost
 * commits or was copied, and it describes one that cannot be opened.
 *
 * The file has two equal records, each in a block of its own. A record is struct stamp as a
 * sequence of little-endian words, followed by their hash. Each update overwrites both, so
 * either one covers all that the replica has acknowledged. If the records took turns, damage
 * to the newer one would turn the stamp back. A power failure during an update leaves each
 * record old or new, and either will do, since no message has revealed that commit yet.
 */
#include "db/db.h"
#include "db/salvage.h"
#include "disk/log.h"
#include "disk/stamp.h"
#include "disk/storage.h"
#include "port/invariant.h"
#include "port/port.h"
#include "port/wire.h"

#define STAMP_WORDS (sizeof(struct stamp) / sizeof(uint64_t))
#define SECTOR_BYTES 512
/* A write of less than a block would have to read the rest, which may be unreadable. */
#define BLOCK_BYTES 4096
#define RECORDS 2

struct record {
	uint64_t word[STAMP_WORDS];
	uint64_t checksum;
};

_Static_assert(sizeof(struct record) <= SECTOR_BYTES,
	       "a power failure can tear a write between two sectors");

static uint64_t checksum_of(const struct record *record)
{
	return htole64(db_hash(0, record->word, sizeof(record->word)));
}

static bool decode(const struct record *record, struct stamp *stamp)
{
	uint64_t word[STAMP_WORDS];
	size_t i;

	if (record->checksum != checksum_of(record))
		return false;

	for (i = 0; i < STAMP_WORDS; i++)
		word[i] = le64toh(record->word[i]);
	memcpy(stamp, word, sizeof(*stamp));
	return true;
}

/* Without a valid record the stamp is missing, as in an incomplete copy. */
static void decode_file(const struct record file[RECORDS], struct stamp *stamp)
{
	struct stamp decoded;
	int i;

	*stamp = (struct stamp){};
	for (i = 0; i < RECORDS; i++)
		if (decode(&file[i], &decoded) &&
		    decoded.serial > stamp->serial)
			*stamp = decoded;
}

int stamp_peek(const char *dir, struct stamp *stamp)
{
	struct record file[RECORDS];
	int i, err;

	for (i = 0; i < RECORDS; i++) {
		err = db_peek(dir, STAMP_FILE, i * BLOCK_BYTES, &file[i],
			      sizeof(file[i]));
		if (err)
			return err;
	}

	decode_file(file, stamp);
	return 0;
}

int stamp_open(struct storage *st)
{
	struct damage_record known = st->stamp.record;
	uint64_t was_damaged = st->stamp.damaged;
	struct record file[RECORDS] = {};
	int i, err;

	st->stamp_fd = db_stamp_open(st->loop, st->dir, STAMP_FILE, file, 0,
				     &st->stamp_identity);
	if (st->stamp_fd < 0)
		return st->stamp_fd;

	/* An unreadable record counts as a missing one, and the next write repairs it. */
	for (i = 0; i < RECORDS; i++) {
		err = db_stamp_read(st->stamp_fd, &file[i], sizeof(file[i]),
				    i * BLOCK_BYTES);
		if (err && err != -EIO) {
			stamp_close(st);
			return kit_fail(st->loop, err, "cannot read %s/%s: %s",
					st->dir, STAMP_FILE, strerror(-err));
		}
	}
	decode_file(file, &st->stamp);

	/* The file may be that of a new disk, or this process could not write it. */
	if (known.count > st->stamp.record.count) {
		st->stamp.record = known;
		st->stamp.damaged = was_damaged;
	}
	return 0;
}

static void encode(const struct stamp *stamp, uint8_t block[BLOCK_BYTES])
{
	struct record record;
	size_t i;

	memcpy(record.word, stamp, sizeof(*stamp));
	for (i = 0; i < STAMP_WORDS; i++)
		record.word[i] = htole64(record.word[i]);
	record.checksum = checksum_of(&record);

	memset(block, 0, BLOCK_BYTES);
	memcpy(block, &record, sizeof(record));
}

int stamp_write(struct storage *st)
{
	uint8_t block[BLOCK_BYTES];
	int i, err = 0;
	bool no_space;

	st->stamp.serial++;
	encode(&st->stamp, block);
	for (i = 0; i < RECORDS && !err; i++) {
		bool is_last = i == RECORDS - 1;

		err = db_stamp_write(st->stamp_fd, block, sizeof(block),
				     i * BLOCK_BYTES, is_last);
	}

	st->stamp_failed = err != 0;
	if (!err)
		return 0;

	/* The commit can be neither undone nor revealed. Either error closes the database. */
	no_space = err == -ENOSPC || err == -EDQUOT;
	return kit_fail(st->loop, no_space ? -ENOSPC : -EIO,
			"cannot write %s/%s: %s", st->dir, STAMP_FILE,
			strerror(-err));
}

int stamp_update(struct storage *st)
{
	const struct disk *d = &st->disk;
	struct stamp old = st->stamp, *stamp = &st->stamp;

	KIT_ASSERT(!st->batch);

	stamp->disk_id = d->disk_id;
	stamp->id = d->id;
	stamp->parent = d->parent;
	stamp->current_term = d->current_term;
	stamp->term = d->term;
	stamp->index = d->index;
	stamp->hash = d->hash;
	stamp->quota = d->quota;
	memcpy(stamp->sums, st->sums.table, sizeof(stamp->sums));

	/* A commit without an entry or a vote needs no second sync. */
	if (!memcmp(stamp, &old, sizeof(old)))
		return 0;
	return stamp_write(st);
}

bool stamp_is_current(const struct storage *st)
{
	const struct stamp *stamp = &st->stamp;

	return stamp->current_term == st->disk.current_term &&
	       stamp->term == st->disk.term && stamp->index == st->disk.index;
}

void stamp_close(struct storage *st)
{
	if (st->stamp_fd >= 0)
		db_stamp_close(st->stamp_fd);
	st->stamp_fd = -1;
}

void damage_record_put(struct wbuf *b, const struct storage *st)
{
	put_num(b, st->stamp.record.count, 8);
	put_num(b, st->stamp.record.time, 8);
}

struct damage_record damage_record_get(struct rbuf *b)
{
	struct damage_record record;

	record.count = get_num(b, 8);
	record.time = get_num(b, 8);
	return record;
}
