/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The backup of a key-value store, by the single-mark epoch algorithm (Garcia-Molina,
 * Polyzois and Hagmann, 1990). The sender turns the shards' histories into one stream of
 * whole epochs, and the receiver installs each epoch in one transaction.
 */
#ifndef STORE_BACKUP_H
#define STORE_BACKUP_H

#include "db/db.h"
#include "shard/map.h"

/* The database in the directory of a backup. */
#define BACKUP_FILE "backup.db"

/*
 * A frame has a type, a length, the length inverted, the payload, and a checksum of all
 * that the stream has carried so far.
 */
enum { FRAME_BEGIN = 0xb1, FRAME_RECORDS, FRAME_COMMIT };
#define FRAME_HEAD 9
#define FRAME_TAIL 8
#define BACKUP_VERSION 2

/* Extend the checksum @sum of a stream, which starts as 0. This is 64-bit FNV-1a. */
static inline uint64_t backup_sum(uint64_t sum, const uint8_t *data, size_t len)
{
	sum ^= 0xcbf29ce484222325;
	while (len--)
		sum = (sum ^ *data++) * 0x100000001b3;
	return sum ^ 0xcbf29ce484222325;
}

/* ---- send.c ---- */

struct sender;

/**
 * struct sender_ops - the owner of a sender
 * @write: takes bytes of the stream, and may block. An error ends the sender.
 * @clock: returns the wall-clock time, in milliseconds since 1970
 */
struct sender_ops {
	int (*write)(void *arg, const void *data, size_t len);
	uint64_t (*clock)(void *arg);
};

/* Stream a copy of @store, and then an epoch every @epoch_ms. */
int sender_new(struct gsock_loop *loop, const char *store, int epoch_ms,
	       const struct sender_ops *ops, void *arg, struct sender **sender);
/* Return 0, or the error that has ended @sender. Check this after each step. */
int sender_error(const struct sender *sender);
/* Return what @sender waits for, or "", and set @shard to the name of the current shard. */
const char *sender_errmsg(const struct sender *sender,
			  char shard[SHARD_NAME_SIZE]);
/* Free @sender, which may be NULL. */
void sender_free(struct sender *sender);

/* ---- receive.c ---- */

/**
 * struct backup_info - what a backup holds
 * @name: the name of the store
 * @store: the id of the store
 * @shards: the sum of the ids of its other shards; 0 if it is not split
 * @epoch: the backup has the epochs before this one; 0 if there is no backup yet
 * @time_ms: the backup has all that was acknowledged before this wall-clock time
 */
struct backup_info {
	char name[GROUP_NAME_MAX + 1];
	uint64_t store;
	uint64_t shards;
	uint64_t epoch;
	uint64_t time_ms;
};

/**
 * struct backup - the database of a backup, and the stream that is being received
 * @db: the database
 * @put: the statement that sets a key
 * @del: the statement that deletes a key
 * @info: as of the last commit that was seen, but with the store of the stream
 * @input: the bytes of an incomplete frame
 * @offset: the bytes of the stream before @input
 * @sum: their checksum
 */
struct backup {
	struct db db;
	sqlite3_stmt *put;
	sqlite3_stmt *del;
	struct backup_info info;
	struct wbuf input;
	uint64_t offset;
	uint64_t sum;
};

/* Open or create the backup in @dir, to receive a stream. */
int backup_open(struct backup *b, struct gsock_loop *loop, const char *dir);
/* Take bytes of the stream. After an error, only backup_close() may follow. */
int backup_receive(struct backup *b, const void *data, size_t len);
/* Open a snapshot of the backup in @dir, which must exist, and set @b->info. */
int backup_read(struct backup *b, struct gsock_loop *loop, const char *dir);
/* Drop an incomplete epoch, and close. Call this also if opening has failed. */
void backup_close(struct backup *b);

#endif /* STORE_BACKUP_H */
