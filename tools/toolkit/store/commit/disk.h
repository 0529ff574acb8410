/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The database of a participant. Functions report errors as those of db.h do. They repair
 * the damage that they find (C9), and then go on.
 */
#ifndef COMMIT_DISK_H
#define COMMIT_DISK_H

#include "commit/msg.h"
#include "db/db.h"

#define COMMIT_DB_FILE "commit.db"
#define COMMIT_STAMP_FILE "commit.stamp"

/* How many of the latest transactions are remembered, for clients. */
#define COMMIT_HISTORY 100

/* The numbers in a row of the table "txn". */
enum {
	RECORD_SEQ, /* counts the transactions of this participant, from 1 */
	RECORD_ID,
	RECORD_SERIAL,
	RECORD_DISKS, /* the sum of its disk ids, which stands for that set */
	RECORD_DISK, /* the id under which this disk has taken part */
	RECORD_REQUEST, /* the hash of its request */
	RECORD_STATE,
	RECORD_FIELDS,
};

/* What a participant knows of a transaction. */
struct commit_record {
	uint64_t field[RECORD_FIELDS];
	char reason[GSOCK_COMMIT_TEXT_MAX + 1];
};

/**
 * struct commit_stamp - what the database must contain; a second file has a copy
 * @disk: tells this database from any other that has had the participant's name
 * @generation: counts the commits, from 1
 * @sum: of the checksums of all records
 * @latest: the record of the latest transaction, or zeros
 */
struct commit_stamp {
	uint64_t disk;
	uint64_t generation;
	uint64_t sum;
	uint64_t latest[RECORD_FIELDS];
};

/**
 * struct commit_disk - the files of a participant
 * @loop: the loop
 * @dir: their directory
 * @group: the participant's group
 * @name: its name
 * @db: the database; closed if @unusable, and after a repair that has failed
 * @stamp_fd: the file with the stamp
 * @stamp: as of the last commit
 * @request: the request of the latest transaction; empty if it was lost to damage
 * @unusable: the database and the stamp are both damaged. There are no records, and
 *	@stamp.disk is a random number.
 */
struct commit_disk {
	struct gsock_loop *loop;
	char *dir;
	char group[GROUP_NAME_MAX + 1];
	char name[GSOCK_COMMIT_NAME_MAX + 1];
	struct db db;
	int stamp_fd;
	struct commit_stamp stamp;
	struct wbuf request;
	bool unusable;
};

/* Return whether an error has closed the database. Then only commit_disk_close() may follow. */
static inline bool commit_disk_has_failed(const struct commit_disk *d)
{
	return !d->db.sql && !d->unusable;
}

/* Open or create the files. Call commit_disk_close() in any case. */
int commit_disk_open(struct commit_disk *d, struct gsock_loop *loop,
		     const struct gsock_commit_config *config);
/* Close @d, which may also be zeroed memory. */
void commit_disk_close(struct commit_disk *d);
/*
 * Record @txn as PREPARING, with its @serial and the @request that it was decoded from.
 * After a success, call commit_disk_stamp() before acting on the record.
 */
int commit_disk_begin(struct commit_disk *d, const struct commit_msg *txn,
		      uint64_t serial, struct rbuf request);
int commit_disk_stamp(struct commit_disk *d);
/* Change the state of the latest transaction and, unless it is NULL, the @reason for it. */
int commit_disk_set(struct commit_disk *d, int state, const char *reason);
/*
 * Look up the transaction with @p->status.id and, unless it is 0, @p->serial. If it is
 * on record, set the serial, the disk, the state and the text of @p.
 */
int commit_disk_get(struct commit_disk *d, struct commit_peer *p);
/* Keep @request if it is the latest one, and that was lost. Return 1 if so. */
int commit_disk_offer(struct commit_disk *d, struct rbuf request);
/* Read both files again, to find damage before it is joined by more. */
int commit_disk_scrub(struct commit_disk *d);

/**
 * struct commit_salvage - what is intact in a participant's directory
 * @records: the records, oldest first, for free()
 * @count: their number
 * @complete: they add up to the sum in the stamp
 * @request: the request of the last of them, or empty; free its data
 */
struct commit_salvage {
	struct commit_record *records;
	size_t count;
	bool complete;
	struct wbuf request;
};

/* Read @dir without changing it. This needs a temporary file in the directory @scratch. */
int commit_salvage(struct commit_salvage *s, struct gsock_loop *loop,
		   const char *dir, const char *scratch);

/* Return whether the request of the latest transaction was lost. */
static inline bool commit_disk_lacks_request(const struct commit_disk *d)
{
	return d->stamp.latest[RECORD_SEQ] && !d->request.len;
}

#endif /* COMMIT_DISK_H */
