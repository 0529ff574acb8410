/* SPDX-License-Identifier: GPL-2.0 */
/* Memory, and the encoding of the messages between daemons. Numbers are big-endian. */
#ifndef BASE_BUFFER_H
#define BASE_BUFFER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ARRAY_SIZE(array) (sizeof(array) / sizeof((array)[0]))

/* A deadline that is never reached. All times are milliseconds of a monotonic clock. */
#define NEVER INT64_MAX

/*
 * Like calloc() and realloc(), but end the process if there is no memory. A daemon that
 * skipped a message would disagree with the others, whereas they cope with its exit.
 */
void *zalloc(size_t size);
void *resize(void *memory, size_t size);

/* Bytes that are being written. A zeroed buffer is empty; its owner frees @data. */
struct buffer {
	uint8_t *data;
	size_t len;
	size_t capacity;
};

void put_bytes(struct buffer *buffer, const void *data, size_t len);
void put_u8(struct buffer *buffer, uint8_t value);
void put_u32(struct buffer *buffer, uint32_t value);
void put_u64(struct buffer *buffer, uint64_t value);
/* Append @len, which is at most 255, as one byte, and then the @len bytes of @data. */
void put_counted(struct buffer *buffer, const void *data, size_t len);

/**
 * struct reader - untrusted bytes that are being read
 * @data: the next byte
 * @len: bytes that remain
 * @failed: a read has gone past the end, or has exceeded its limit. It and all later
 *	reads yield zeros, so one check after the last read suffices
 */
struct reader {
	const uint8_t *data;
	size_t len;
	bool failed;
};

/* Return the next @len bytes, or NULL. */
const void *get_bytes(struct reader *reader, size_t len);
uint8_t get_u8(struct reader *reader);
uint32_t get_u32(struct reader *reader);
uint64_t get_u64(struct reader *reader);
/* Copy at most @max bytes that put_counted() has written, and return their number. */
size_t get_counted(struct reader *reader, void *to, size_t max);
/* Likewise, as a null-terminated string in the @size bytes at @to. */
void get_string(struct reader *reader, char *to, size_t size);

#endif /* BASE_BUFFER_H */
