// SPDX-License-Identifier: GPL-2.0
/* Hash the contents of a shared file; see file_hashes.h. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include "cmd.h"
#include "db/db.h"
#include "file_hashes.h"

#define HASHES_FORMAT 1
#define HASHES_HEADER (8 + 4 + 8 + 8)
#define HASH_SIZE sizeof(uint64_t)

uint64_t chunk_count(uint64_t size)
{
	return howmany(size, FILE_CHUNK);
}

size_t chunk_rest(uint64_t offset, uint64_t end)
{
	return MIN(FILE_CHUNK - offset % FILE_CHUNK, end - offset);
}

void hashes_reset(struct hashes *hashes, size_t count)
{
	free(hashes->values);
	hashes->values = check_alloc(calloc(count ?: 1, HASH_SIZE));
	hashes->count = count;
}

void hashes_free(struct hashes *hashes)
{
	free(hashes->values);
	*hashes = (struct hashes){};
}

void hashes_set(struct hashes *hashes, size_t index, const void *data,
		size_t len)
{
	assert(index < hashes->count);
	hashes->values[index] = htobe64(db_hash(0, data, len));
}

bool hashes_match(const struct hashes *hashes, size_t index, const void *data,
		  size_t len)
{
	assert(index < hashes->count);
	return hashes->values[index] == htobe64(db_hash(0, data, len));
}

uint64_t hashes_digest(const struct hashes *hashes)
{
	return db_hash(0, hashes->values, hashes->count * HASH_SIZE);
}

/* ---- the file ---- */

uint64_t hashes_file_size(uint64_t size)
{
	return HASHES_HEADER + chunk_count(size) * HASH_SIZE;
}

void put_hashes(struct wbuf *out, const struct hashes *hashes,
		struct timeline version)
{
	struct wbuf body = {};

	put_num(&body, HASHES_FORMAT, 4);
	put_num(&body, version.id, 8);
	put_num(&body, version.last, 8);
	put_bytes(&body, hashes->values, hashes->count * HASH_SIZE);

	out->failed = body.failed;
	put_num(out, db_hash(0, body.data, body.len), 8);
	put_bytes(out, body.data, body.len);
	free(body.data);
}

static enum hashes_state get_hashes(struct rbuf in, struct hashes *hashes,
				    struct timeline version)
{
	uint64_t checksum = get_num(&in, 8);
	struct timeline found;

	if (checksum != db_hash(0, in.data, in.len))
		return HASHES_DAMAGED;
	if (get_num(&in, 4) > HASHES_FORMAT)
		return HASHES_TOO_NEW;

	found.id = get_num(&in, 8);
	found.last = get_num(&in, 8);
	if (in.failed || in.len % HASH_SIZE)
		return HASHES_DAMAGED;
	if (found.id != version.id || found.last != version.last)
		return HASHES_ABSENT;

	hashes_reset(hashes, in.len / HASH_SIZE);
	memcpy(hashes->values, in.data, in.len);
	return HASHES_VALID;
}

enum hashes_state hashes_load(struct hashes *hashes, int dir, const char *name,
			      struct timeline version)
{
	int fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	enum hashes_state state = HASHES_DAMAGED;
	void *data = NULL;
	struct stat st;

	if (fd < 0)
		return errno == ENOENT ? HASHES_ABSENT : HASHES_DAMAGED;

	if (!fstat(fd, &st))
		data = malloc(st.st_size);
	if (data && read(fd, data, st.st_size) == st.st_size)
		state = get_hashes(rbuf_of(data, st.st_size), hashes, version);

	free(data);
	close(fd);
	return state;
}
