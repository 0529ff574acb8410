// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The stamp (R10 in toolkit.rst): a small file beside the database that repeats its ids,
 * its promise and the end of its log after each commit. It reveals a database that has lost
 * commits or was copied, and it describes one that cannot be opened.
 *
 * The file has two equal records, in different sectors. Each is struct stamp as a sequence
 * of little-endian words, followed by their hash.
 */
#include "db/reader.h"
#include "replica/replica.h"

#define STAMP_WORDS (sizeof(struct stamp) / sizeof(uint64_t))
#define SECTOR_BYTES 512
#define RECORDS 2

struct record {
	uint64_t word[STAMP_WORDS];
	uint64_t checksum;
} __attribute__((aligned(SECTOR_BYTES)));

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
	int i;

	*stamp = (struct stamp){};
	for (i = 0; i < RECORDS; i++)
		if (decode(&file[i], stamp))
			break;
}

int stamp_peek(const char *dir, struct stamp *stamp)
{
	struct record file[RECORDS];
	int err;

	err = db_peek(dir, STAMP_FILE, 0, file, sizeof(file));
	if (!err)
		decode_file(file, stamp);
	return err;
}

int stamp_open(struct rsm *r)
{
	struct damage_record known = r->stamp.record;
	uint64_t was_damaged = r->stamp.damaged;
	struct record file[RECORDS] = {};

	r->stamp_fd = db_stamp_open(r->loop, r->dir, STAMP_FILE, file,
				    sizeof(file), &r->stamp_identity);
	if (r->stamp_fd < 0)
		return r->stamp_fd;

	decode_file(file, &r->stamp);

	/* The file may be that of a new disk, or this process could not write it. */
	if (known.count > r->stamp.record.count) {
		r->stamp.record = known;
		r->stamp.damaged = was_damaged;
	}
	return 0;
}

int stamp_write(struct rsm *r, bool sync)
{
	struct record file[RECORDS];
	size_t i;
	int err;

	memset(file, 0, sizeof(file));
	memcpy(file[0].word, &r->stamp, sizeof(r->stamp));
	for (i = 0; i < STAMP_WORDS; i++)
		file[0].word[i] = htole64(file[0].word[i]);
	file[0].checksum = checksum_of(&file[0]);
	memcpy(&file[1], &file[0], sizeof(file[0]));

	err = db_stamp_write(r->stamp_fd, file, sizeof(file), sync);
	r->stamp_failed = err != 0;
	if (err)
		return kit_fail(r->loop, err, "cannot write %s/%s: %s", r->dir,
				STAMP_FILE, strerror(-err));
	return 0;
}

int log_stamp(struct rsm *r, bool sync)
{
	const struct disk *d = &r->disk;
	struct stamp old = r->stamp, *stamp = &r->stamp;

	stamp->disk_id = d->disk_id;
	stamp->id = d->id;
	stamp->parent = d->parent;
	stamp->promised = d->promised;
	stamp->term = d->term;
	stamp->index = d->index;
	stamp->hash = d->hash;
	memcpy(stamp->sums, r->sums.table, sizeof(stamp->sums));

	/* A disk that is rebuilt must know its promise, even after a power failure. */
	if (stamp->promised != old.promised)
		sync = true;
	if (!sync && !memcmp(stamp, &old, sizeof(old)))
		return 0;
	return stamp_write(r, sync);
}

void stamp_close(struct rsm *r)
{
	if (r->stamp_fd >= 0)
		db_stamp_close(r->stamp_fd);
	r->stamp_fd = -1;
}
