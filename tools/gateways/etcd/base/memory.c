// SPDX-License-Identifier: LGPL-2.1-or-later
#include <malloc.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include "base/memory.h"

#define BUFFER_SLACK 256
/* Blocks of this size come from the per-thread cache of glibc. */
#define ARENA_CHUNK_BYTES 1000
/* Blocks from this size on return to the system when they are freed. A page is smaller. */
#define MAPPED_BLOCK_BYTES (512 << 10)
#define UNUSED_HEAP_BYTES (4 << 20)

struct arena_chunk {
	struct arena_chunk *older;
	uint64_t data[];
};

static size_t total;
static size_t limit = SIZE_MAX;

void *check_alloc(void *pointer)
{
	if (!pointer)
		die(EXIT_FAILURE, "out of memory: lower --memory");
	return pointer;
}

/* ---- accounts ---- */

void memory_set_limit(size_t bytes)
{
	limit = bytes;

	/* glibc would raise these thresholds, and then keep much of what has been freed. */
	mallopt(M_MMAP_THRESHOLD, MAPPED_BLOCK_BYTES);
	mallopt(M_TRIM_THRESHOLD, UNUSED_HEAP_BYTES);
}

bool memory_over_limit(void)
{
	return total > limit;
}

void account_charge(struct account *account, size_t bytes)
{
	account->bytes += bytes;
	total += bytes;
}

void account_refund(struct account *account, size_t bytes)
{
	account->bytes -= bytes;
	total -= bytes;
}

void *account_realloc(struct account *account, void *block, size_t size)
{
	if (block) {
		account_refund(account, malloc_usable_size(block));
		block = realloc(block, MAX(size, 1));
	} else {
		block = malloc(MAX(size, 1));
	}
	account_charge(account, malloc_usable_size(check_alloc(block)));
	return block;
}

void *account_alloc(struct account *account, size_t size)
{
	return memset(account_realloc(account, NULL, size), 0, size);
}

void account_free(struct account *account, void *block)
{
	if (!block)
		return;

	account_refund(account, malloc_usable_size(block));
	free(block);
}

/* ---- buffers ---- */

/* Make room for @more bytes. The surplus of a quarter keeps the total cost linear. */
static void make_room(struct buffer *b, size_t more)
{
	size_t needed = b->len + more;

	if (b->len && b->data != b->block)
		memmove(b->block, b->data, b->len);

	b->size = needed + b->len / 4 + BUFFER_SLACK;
	b->block = account_realloc(b->account, b->block, b->size);
	b->data = b->block;
}

uint8_t *buffer_extend(struct buffer *b, size_t len)
{
	if (!b->block || b->data - b->block + b->len + len > b->size)
		make_room(b, len);

	b->len += len;
	return b->data + b->len - len;
}

void buffer_append(struct buffer *b, const void *data, size_t len)
{
	if (len)
		memcpy(buffer_extend(b, len), data, len);
}

void buffer_puts(struct buffer *b, const char *text)
{
	buffer_append(b, text, strlen(text));
}

void buffer_printf(struct buffer *b, const char *fmt, ...)
{
	va_list args;
	size_t len;

	va_start(args, fmt);
	len = vsnprintf(NULL, 0, fmt, args);
	va_end(args);

	va_start(args, fmt);
	vsnprintf((char *)buffer_extend(b, len + 1), len + 1, fmt, args);
	va_end(args);

	/* Drop the null byte. */
	b->len--;
}

void buffer_consume(struct buffer *b, size_t len)
{
	if (len == b->len) {
		buffer_clear(b);
		return;
	}
	b->data += len;
	b->len -= len;
}

void buffer_clear(struct buffer *b)
{
	account_free(b->account, b->block);
	*b = (struct buffer){ .account = b->account };
}

/* ---- arenas ---- */

static void *add_chunk(struct arena *arena, size_t size)
{
	struct arena_chunk *chunk;

	chunk = account_alloc(arena->account, sizeof(*chunk) + size);
	chunk->older = arena->chunks;
	arena->chunks = chunk;
	return chunk->data;
}

void *arena_alloc(struct arena *arena, size_t size)
{
	size = roundup(MAX(size, 1), sizeof(uint64_t));
	if (size > ARENA_CHUNK_BYTES / 4)
		return add_chunk(arena, size);

	if (size > arena->left) {
		arena->next = add_chunk(arena, ARENA_CHUNK_BYTES);
		arena->left = ARENA_CHUNK_BYTES;
	}
	arena->next += size;
	arena->left -= size;
	return arena->next - size;
}

void arena_clear(struct arena *arena)
{
	struct arena_chunk *chunk;

	while (arena->chunks) {
		chunk = arena->chunks;
		arena->chunks = chunk->older;
		account_free(arena->account, chunk);
	}
	arena->left = 0;
}
