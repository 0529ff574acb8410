/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Encoding of the toolkit's messages. Integers are big-endian. A blob is a 32-bit
 * length followed by that many bytes. Errors are sticky in both directions, so that
 * the caller checks once, after the last field and before it acts on any.
 */
#ifndef KIT_WIRE_H
#define KIT_WIRE_H

#include <endian.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/**
 * struct wbuf - a message under construction; zeroed memory is an empty message
 * @data: the bytes, which the owner frees with free()
 * @len: bytes in use; the owner may lower it
 * @size: bytes allocated
 * @failed: an allocation has failed, and the message is incomplete
 */
struct wbuf {
	uint8_t *data;
	size_t len;
	size_t size;
	bool failed;
};

/**
 * struct rbuf - the unread part of a message, or a blob within a message
 * @data: the next byte
 * @len: bytes left
 * @failed: a field was truncated or invalid; it and all later ones read as 0 or empty
 */
struct rbuf {
	const uint8_t *data;
	size_t len;
	bool failed;
};

static inline void put_bytes(struct wbuf *b, const void *data, size_t len)
{
	if (b->failed || !len)
		return;

	/* Doubling keeps the cost linear. The surplus suffices for a header. */
	if (len > b->size - b->len) {
		size_t size = 2 * b->len + len + 128;
		uint8_t *grown = realloc(b->data, size);

		if (!grown) {
			b->failed = true;
			return;
		}
		b->data = grown;
		b->size = size;
	}

	memcpy(b->data + b->len, data, len);
	b->len += len;
}

/* Append the low @width bytes of @num; @width is 1 to 8. */
static inline void put_num(struct wbuf *b, uint64_t num, size_t width)
{
	uint64_t big_endian = htobe64(num);

	put_bytes(b, (uint8_t *)&big_endian + sizeof(big_endian) - width,
		  width);
}

static inline void put_blob(struct wbuf *b, const void *data, size_t len)
{
	put_num(b, len, 4);
	put_bytes(b, data, len);
}

/* Append @text as a blob that includes the terminating null byte. */
static inline void put_text(struct wbuf *b, const char *text)
{
	put_blob(b, text, strlen(text) + 1);
}

static inline struct rbuf rbuf_of(const void *data, size_t len)
{
	return (struct rbuf){ .data = len ? data : "", .len = len };
}

/* Take @len bytes. The result points into the message, and never to NULL. */
static inline struct rbuf get_bytes(struct rbuf *b, size_t len)
{
	struct rbuf part;

	if (len > b->len)
		b->failed = true;
	part = rbuf_of(b->data, b->failed ? 0 : len);
	part.failed = b->failed;

	b->data += part.len;
	b->len -= part.len;
	return part;
}

/* Take an integer of @width bytes, 1 to 8. */
static inline uint64_t get_num(struct rbuf *b, size_t width)
{
	struct rbuf part = get_bytes(b, width);
	uint64_t big_endian = 0;

	memcpy((uint8_t *)&big_endian + sizeof(big_endian) - part.len,
	       part.data, part.len);
	return be64toh(big_endian);
}

static inline struct rbuf get_blob(struct rbuf *b)
{
	return get_bytes(b, get_num(b, 4));
}

/* Take a string of at most @max characters. The result points into the message. */
static inline const char *get_text(struct rbuf *b, size_t max)
{
	struct rbuf part = get_blob(b);
	const char *text = (const char *)part.data;
	size_t len = strnlen(text, part.len);

	/* The last byte of the blob must be its only null byte. */
	if (len + 1 != part.len || len > max)
		b->failed = true;
	return b->failed ? "" : text;
}

/* Return whether all fields were valid, and no byte is left. */
static inline bool rbuf_done(const struct rbuf *b)
{
	return !b->failed && !b->len;
}

#endif /* KIT_WIRE_H */
