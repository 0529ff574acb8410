/* SPDX-License-Identifier: GPL-2.0 */
/*
 * A host's copy of a shared file, and the directory PATH.gsock beside it:
 *
 *	record		the history and the cohort of the copy, and the change in progress
 *	hashes		the hashes of the contents; see file_hashes.h
 *	incoming.N	the data of a change that has not been applied; N is its slot
 *	incoming.N.hashes	room for the hashes of the version that this change makes
 *	status		what readers learn about the copy; see file_status.h
 *
 * An incoming file is a redo log. It is durable before the record names it, and the record
 * names it before the copy is touched. So copy_open() can finish any interrupted change.
 * The new hashes are durable before the record names the change too, and are never computed
 * from unverified bytes on the disk. So a crash neither feigns damage nor hides it.
 *
 * A server that cannot update its record or its copy must leave the group, so these
 * functions then end the process. Those of incoming files return 0 or -errno instead.
 */
#ifndef EXPERIMENTAL_CMD_FILE_COPY_H
#define EXPERIMENTAL_CMD_FILE_COPY_H

#include <sys/stat.h>
#include "cmd.h"
#include "file_hashes.h"

#define FILE_DIR_SUFFIX ".gsock"

enum change_kind { CHANGE_NONE, CHANGE_WRITE, CHANGE_REPLACE };

/**
 * struct change - a write of a range, or a replacement of the whole file
 * @kind: which of them
 * @slot: the number of the incoming file with the data
 * @offset: where a write begins; 0 for a replacement
 * @size: bytes of data
 */
struct change {
	enum change_kind kind;
	unsigned int slot;
	uint64_t offset;
	uint64_t size;
};

/**
 * struct incoming - an incoming file
 * @change: the change whose data it has
 * @fd: its descriptor
 * @done: the bytes that have arrived
 * @hashes: of these bytes, for each chunk of the copy that @change touches
 */
struct incoming {
	struct change change;
	int fd;
	uint64_t done;
	struct hashes hashes;
};

/**
 * struct copy - an open copy
 * @cmd: the command, whose arguments are the name of the shared file and the path
 * @path: the path of the copy
 * @mode: its permissions
 * @parent: the directory that contains the copy
 * @dir: the directory PATH.gsock
 * @record: the record, which this process has locked
 * @fd: the copy, or -1 while it is blank
 * @hashes: the hashes of the contents, unless there is @damage
 * @damage: what is damaged, for messages; or ""
 * @serial: counts the updates of the record, which has the remaining fields
 * @id: see struct replica
 * @history: includes @pending
 * @cohort: the copies of the last view in which this one was current
 * @pending: the change that is being applied, if any
 * @size: the size of the copy in bytes, before @pending
 * @mtime: its time of modification in nanoseconds, to detect changes by other programs
 */
struct copy {
	struct cmd *cmd;
	const char *path;
	mode_t mode;
	int parent;
	int dir;
	int record;
	int fd;
	struct hashes hashes;
	char damage[128];
	uint64_t serial;
	uint64_t id;
	struct history history;
	struct cohort cohort;
	struct change pending;
	uint64_t size;
	uint64_t mtime;
};

/* Write all @len bytes at @offset. Return 0, or -1 with errno. */
int write_at(int fd, const void *data, size_t len, uint64_t offset);
/* Return the time of modification in nanoseconds. */
uint64_t mtime_of(const struct stat *st);

/* Lock and load the copy at @path, or prepare a blank one, and finish a pending change. */
void copy_open(struct copy *copy, struct cmd *cmd, const char *path,
	       mode_t mode);
/* Call this once, after copy_open(). Set @copy->damage, or make the hashes if there are none. */
void copy_scrub(struct copy *copy);
/* Take the contents for right as they are. The next change makes that durable. */
void copy_accept(struct copy *copy);
/* Make the history and the cohort durable. This blocks while the disk has no room for them. */
void copy_save(struct copy *copy);
/* End the process if another program has created, changed or deleted the copy. */
void copy_verify(const struct copy *copy);
/* Bring the hashes up to the write @in. Return false if it keeps a part of a damaged chunk. */
bool copy_hash_write(struct copy *copy, const struct incoming *in);
/*
 * Apply and close the synchronized file @in. The history must already include its change,
 * and if that is a write, so must the hashes.
 */
void copy_apply(struct copy *copy, struct incoming *in);
/* End the process if @ret is negative, with errno and the failed @action. Return @ret. */
long copy_check(const struct copy *copy, long ret, const char *action);
/* Read the chunk that begins at @offset. Return its length, or set @copy->damage and return 0. */
size_t copy_read_chunk(struct copy *copy, uint64_t offset,
		       char data[FILE_CHUNK]);

static inline bool copy_is_damaged(const struct copy *copy)
{
	return *copy->damage;
}

/* Return the length of the piece of @change that follows @done bytes: the rest of its chunk. */
static inline size_t change_piece(const struct change *change, uint64_t done)
{
	return chunk_rest(change->offset + done, change->offset + change->size);
}

/* Create the file for @in->change, and reserve its space. Discard it even after a failure. */
int incoming_open(const struct copy *copy, struct incoming *in);
/* Append the next piece. -EMSGSIZE: @len is not that of change_piece(). */
int incoming_append(struct incoming *in, const void *data, size_t len);
/* Make the file durable. -ENODATA: it is incomplete. */
int incoming_sync(const struct copy *copy, struct incoming *in);
/* Close and delete the file, and free its hashes. */
void incoming_discard(const struct copy *copy, struct incoming *in);

#endif /* EXPERIMENTAL_CMD_FILE_COPY_H */
