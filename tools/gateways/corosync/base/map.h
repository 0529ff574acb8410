/* SPDX-License-Identifier: GPL-2.0 */
/* Keys with typed values, as in cmap_overview(3). */
#ifndef BASE_MAP_H
#define BASE_MAP_H

#include <corosync/cmap.h>
#include "base/buffer.h"
#include "base/table.h"

/* Bytes in a key with its terminator, and in a value. Both are Corosync's limits. */
#define MAP_KEY_SIZE (CMAP_KEYNAME_MAXLEN + 1)
#define MAP_VALUE_MAX 16384
#define MAP_KEYS_MAX 16384

/**
 * struct map_entry - a key and its value
 * @key: the key, in the same allocation
 * @type: the type of the value
 * @line: the line of the configuration file that has set it, or 0
 * @len: bytes in @value. Those of a string include its terminator
 * @value: the value, in the byte order of the host
 */
struct map_entry {
	const char *key;
	cmap_value_types_t type;
	int line;
	size_t len;
	_Alignas(uint64_t) char value[];
};

/**
 * struct map - entries in the order of their keys; zeroed if empty
 * @entries: the struct map_entry, which belong to the map
 * @changed: if set, called after each change. @old is NULL for a new key, and @new for
 *	a deleted one. It must not change the map
 * @context: for @changed
 */
struct map {
	struct table entries;
	void (*changed)(void *context, const struct map_entry *old,
			const struct map_entry *new);
	void *context;
};

void map_free(struct map *map);

/* An entry is valid until its key is set or deleted. These return NULL if there is none. */
struct map_entry *map_find(const struct map *map, const char *key);
/* Return the first entry after @key that begins with @prefix; "" precedes all keys. */
struct map_entry *map_next(const struct map *map, const char *prefix,
			   const char *key);

/**
 * map_set() - add or replace an entry
 * @map: the map
 * @key: 3 to 255 letters, digits or characters of "._-/:"
 * @type: a CMAP_VALUETYPE_*
 * @value: the value. The terminator of a string is optional
 * @len: bytes in @value
 *
 * Return: CS_OK; CS_ERR_NAME_TOO_LONG for any invalid key, as from Corosync;
 * CS_ERR_INVALID_PARAM if the value does not fit its type; or CS_ERR_NO_SPACE.
 */
cs_error_t map_set(struct map *map, const char *key, int type,
		   const void *value, size_t len);
cs_error_t map_set_string(struct map *map, const char *key, const char *value);
/* Set a value of an integer @type to the low bits of @value. */
cs_error_t map_set_number(struct map *map, const char *key, int type,
			  uint64_t value);
/* Return CS_OK or CS_ERR_NOT_EXIST. */
cs_error_t map_delete(struct map *map, const char *key);

bool map_type_is_integer(int type);
/* Return the bytes in a value of @type, or 0 if they vary or the type is unknown. */
size_t map_type_size(int type);

/* Return the value of @key, or @otherwise unless there is one of that kind. */
uint64_t map_number(const struct map *map, const char *key, uint64_t otherwise);
const char *map_string(const struct map *map, const char *key,
		       const char *otherwise);

bool has_prefix(const char *text, const char *prefix);

#endif /* BASE_MAP_H */
