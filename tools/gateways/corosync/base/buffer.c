// SPDX-License-Identifier: GPL-2.0
/* Memory and encoding; see buffer.h. */
#include <endian.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include "base/buffer.h"
#include "base/log.h"

#define BUFFER_MIN 256

static void *check_memory(void *memory)
{
	if (!memory) {
		log_error("out of memory");
		exit(EXIT_FAILURE);
	}
	return memory;
}

void *zalloc(size_t size)
{
	return check_memory(calloc(1, size));
}

void *resize(void *memory, size_t size)
{
	return check_memory(realloc(memory, size));
}

void put_bytes(struct buffer *buffer, const void *data, size_t len)
{
	size_t needed = buffer->len + len;

	if (!len)
		return;

	if (needed > buffer->capacity) {
		buffer->capacity = MAX(2 * buffer->capacity, BUFFER_MIN);
		buffer->capacity = MAX(buffer->capacity, needed);
		buffer->data = resize(buffer->data, buffer->capacity);
	}
	memcpy(buffer->data + buffer->len, data, len);
	buffer->len = needed;
}

void put_u8(struct buffer *buffer, uint8_t value)
{
	put_bytes(buffer, &value, sizeof(value));
}

void put_u32(struct buffer *buffer, uint32_t value)
{
	value = htobe32(value);
	put_bytes(buffer, &value, sizeof(value));
}

void put_u64(struct buffer *buffer, uint64_t value)
{
	value = htobe64(value);
	put_bytes(buffer, &value, sizeof(value));
}

void put_counted(struct buffer *buffer, const void *data, size_t len)
{
	put_u8(buffer, len);
	put_bytes(buffer, data, len);
}

const void *get_bytes(struct reader *reader, size_t len)
{
	const uint8_t *bytes = reader->data;

	if (reader->failed || len > reader->len) {
		reader->failed = true;
		return NULL;
	}
	reader->data += len;
	reader->len -= len;
	return bytes;
}

static void get_copy(struct reader *reader, void *to, size_t len)
{
	const void *bytes = get_bytes(reader, len);

	if (bytes)
		memcpy(to, bytes, len);
	else
		memset(to, 0, len);
}

uint8_t get_u8(struct reader *reader)
{
	uint8_t value;

	get_copy(reader, &value, sizeof(value));
	return value;
}

uint32_t get_u32(struct reader *reader)
{
	uint32_t value;

	get_copy(reader, &value, sizeof(value));
	return be32toh(value);
}

uint64_t get_u64(struct reader *reader)
{
	uint64_t value;

	get_copy(reader, &value, sizeof(value));
	return be64toh(value);
}

size_t get_counted(struct reader *reader, void *to, size_t max)
{
	size_t len = get_u8(reader);

	if (len > max) {
		reader->failed = true;
		return 0;
	}
	get_copy(reader, to, len);
	return len;
}

void get_string(struct reader *reader, char *to, size_t size)
{
	to[get_counted(reader, to, size - 1)] = '\0';
}
