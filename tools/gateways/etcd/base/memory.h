/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Memory that is held on behalf of clients. Each allocation is charged to the account of
 * a connection. While the sum of all accounts is above the limit, watches are suspended,
 * and net/server.c closes a connection of the party that holds the most. This one mechanism
 * bounds requests, responses, streams and watches.
 *
 * Allocations do not fail. If the system has no memory, the gateway exits: it has no state,
 * and its clients go on with another one.
 */
#ifndef ETCD_MEMORY_H
#define ETCD_MEMORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "base/log.h"

/* The bytes that are allocated for one connection. */
struct account {
	size_t bytes;
};

/* Return @pointer, the result of an allocation, or exit if it is NULL. */
void *check_alloc(void *pointer);

/* Set the limit for the sum of all accounts, in bytes. Initially there is none. */
void memory_set_limit(size_t bytes);
bool memory_over_limit(void);

/* Like calloc(3), realloc(3) and free(3). A block belongs to one account for good. */
void *account_alloc(struct account *account, size_t size);
void *account_realloc(struct account *account, void *block, size_t size);
void account_free(struct account *account, void *block);
/* Charge or refund @bytes that a library has allocated for the owner of @account. */
void account_charge(struct account *account, size_t bytes);
void account_refund(struct account *account, size_t bytes);

/**
 * struct buffer - a queue of bytes; it holds no memory while it is empty
 * @account: pays for the memory; the owner sets it, and zeroes the other fields
 * @data: the first byte, valid until the next change
 * @len: the number of bytes; the owner may lower it
 * @block: the allocation that contains @data
 * @size: its size
 */
struct buffer {
	struct account *account;
	uint8_t *data;
	size_t len;
	uint8_t *block;
	size_t size;
};

/* Append @len bytes, and return them for the caller to fill in. */
uint8_t *buffer_extend(struct buffer *buffer, size_t len);
void buffer_append(struct buffer *buffer, const void *data, size_t len);
void buffer_puts(struct buffer *buffer, const char *text);
void buffer_printf(struct buffer *buffer, const char *fmt, ...)
	PRINTF_LIKE(2, 3);
/* Remove the first @len bytes, which must exist. */
void buffer_consume(struct buffer *buffer, size_t len);
void buffer_clear(struct buffer *buffer);

/**
 * struct arena - allocations that are freed together
 * @account: pays for the memory; the owner sets it, and zeroes the other fields
 * @chunks: the blocks, newest first
 * @next: the unused part of a block
 * @left: its size
 */
struct arena {
	struct account *account;
	struct arena_chunk *chunks;
	uint8_t *next;
	size_t left;
};

/* Return @size zeroed bytes, aligned for any integer or pointer. */
void *arena_alloc(struct arena *arena, size_t size);
/* Free all allocations. The arena can then be used again. */
void arena_clear(struct arena *arena);

#endif /* ETCD_MEMORY_H */
