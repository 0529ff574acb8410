/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The hashes of a shared file's contents, one for each chunk, and the file that keeps them:
 *
 *	u64 checksum of the rest, u32 format, u64 timeline, u64 version, a u64 for each chunk
 *
 * Every later format must begin with the same two fields. The timeline and the version say
 * which contents are meant, since release 0.10 changes a copy without updating its hashes.
 */
#ifndef EXPERIMENTAL_CMD_FILE_HASHES_H
#define EXPERIMENTAL_CMD_FILE_HASHES_H

#include "file_history.h"

/* The bytes that have one hash. No message, read or write crosses a multiple of it. */
#define FILE_CHUNK (256 << 10)

/* The hashes of @count consecutive chunks, as big-endian @values. Zeroed, it has none. */
struct hashes {
	size_t count;
	uint64_t *values;
};

enum hashes_state {
	HASHES_VALID,
	HASHES_ABSENT, /* there is no file, or it is about another version */
	HASHES_DAMAGED,
	HASHES_TOO_NEW, /* the file has a later format */
};

/* Return the number of chunks in @size bytes; the last may be short. */
uint64_t chunk_count(uint64_t size);
/* Return the bytes from @offset to the end of its chunk, or to @end if that is earlier. */
size_t chunk_rest(uint64_t offset, uint64_t end);

/* Replace @hashes with @count unset ones. Without memory, end the process. */
void hashes_reset(struct hashes *hashes, size_t count);
/* Free the values, and leave @hashes empty. */
void hashes_free(struct hashes *hashes);
/* Set or test the hash with @index, which is below the count, from @len bytes at @data. */
void hashes_set(struct hashes *hashes, size_t index, const void *data,
		size_t len);
bool hashes_match(const struct hashes *hashes, size_t index, const void *data,
		  size_t len);
/* Return one hash that stands for all contents. */
uint64_t hashes_digest(const struct hashes *hashes);

/* Return the bytes in a file with the hashes of @size bytes. */
uint64_t hashes_file_size(uint64_t size);
/* Append the file for @hashes, which are those of @version, to the empty @out. */
void put_hashes(struct wbuf *out, const struct hashes *hashes,
		struct timeline version);
/* Read the file @name in the directory @dir. Fill @hashes only if it is valid for @version. */
enum hashes_state hashes_load(struct hashes *hashes, int dir, const char *name,
			      struct timeline version);

#endif /* EXPERIMENTAL_CMD_FILE_HASHES_H */
