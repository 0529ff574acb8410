// SPDX-License-Identifier: GPL-2.0
/* Keys with typed values; see map.h. */
#include <stdlib.h>
#include <string.h>
#include "base/map.h"

#define KEY_CHARACTERS               \
	"abcdefghijklmnopqrstuvwxyz" \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZ" \
	"0123456789._-/:"

union integer {
	uint8_t u8;
	uint16_t u16;
	uint32_t u32;
	uint64_t u64;
};

bool has_prefix(const char *text, const char *prefix)
{
	return !strncmp(text, prefix, strlen(prefix));
}

bool map_type_is_integer(int type)
{
	return type >= CMAP_VALUETYPE_INT8 && type <= CMAP_VALUETYPE_UINT64;
}

size_t map_type_size(int type)
{
	switch (type) {
	case CMAP_VALUETYPE_INT8:
	case CMAP_VALUETYPE_UINT8:
		return sizeof(uint8_t);
	case CMAP_VALUETYPE_INT16:
	case CMAP_VALUETYPE_UINT16:
		return sizeof(uint16_t);
	case CMAP_VALUETYPE_INT32:
	case CMAP_VALUETYPE_UINT32:
		return sizeof(uint32_t);
	case CMAP_VALUETYPE_INT64:
	case CMAP_VALUETYPE_UINT64:
		return sizeof(uint64_t);
	case CMAP_VALUETYPE_FLOAT:
		return sizeof(float);
	case CMAP_VALUETYPE_DOUBLE:
		return sizeof(double);
	default:
		return 0;
	}
}

static int compare_key(const void *item, const void *key)
{
	const struct map_entry *entry = item;

	return strcmp(entry->key, key);
}

void map_free(struct map *map)
{
	for (size_t i = 0; i < map->entries.n; i++)
		free(map->entries.items[i]);
	free(map->entries.items);
}

struct map_entry *map_find(const struct map *map, const char *key)
{
	return table_find(&map->entries, compare_key, key);
}

struct map_entry *map_next(const struct map *map, const char *prefix,
			   const char *key)
{
	struct map_entry *entry = NULL;

	/* The prefix may itself be a key. */
	if (strcmp(key, prefix) < 0) {
		entry = map_find(map, prefix);
		key = prefix;
	}
	if (!entry)
		entry = table_after(&map->entries, compare_key, key);
	return entry && has_prefix(entry->key, prefix) ? entry : NULL;
}

static bool key_is_valid(const char *key)
{
	size_t len = strspn(key, KEY_CHARACTERS);

	return !key[len] && len >= CMAP_KEYNAME_MINLEN &&
	       len <= CMAP_KEYNAME_MAXLEN;
}

static bool value_is_valid(int type, const void *value, size_t len)
{
	if (len > MAP_VALUE_MAX)
		return false;
	if (type == CMAP_VALUETYPE_BINARY)
		return true;
	if (type == CMAP_VALUETYPE_STRING)
		return len <= strnlen(value, len) + 1;
	return len && len == map_type_size(type);
}

static struct map_entry *entry_new(const char *key, int type, const void *value,
				   size_t len)
{
	size_t stored = len;
	struct map_entry *entry;

	if (type == CMAP_VALUETYPE_STRING)
		stored = strnlen(value, len) + 1;

	entry = zalloc(sizeof(*entry) + stored + strlen(key) + 1);
	entry->type = type;
	entry->len = stored;
	memcpy(entry->value, value, len);
	entry->key = strcpy(entry->value + stored, key);
	return entry;
}

static bool same_value(const struct map_entry *a, const struct map_entry *b)
{
	return a->type == b->type && a->len == b->len &&
	       !memcmp(a->value, b->value, a->len);
}

cs_error_t map_set(struct map *map, const char *key, int type,
		   const void *value, size_t len)
{
	size_t index = table_position(&map->entries, compare_key, key);
	struct map_entry *old = map_find(map, key), *new;

	if (!value_is_valid(type, value, len))
		return CS_ERR_INVALID_PARAM;
	if (!key_is_valid(key))
		return CS_ERR_NAME_TOO_LONG;
	if (!old && map->entries.n >= MAP_KEYS_MAX)
		return CS_ERR_NO_SPACE;

	new = entry_new(key, type, value, len);
	if (old)
		map->entries.items[index] = new;
	else
		table_insert(&map->entries, index, new);

	if (map->changed && !(old && same_value(old, new)))
		map->changed(map->context, old, new);
	free(old);
	return CS_OK;
}

cs_error_t map_set_string(struct map *map, const char *key, const char *value)
{
	return map_set(map, key, CMAP_VALUETYPE_STRING, value, strlen(value));
}

cs_error_t map_set_number(struct map *map, const char *key, int type,
			  uint64_t value)
{
	size_t size = map_type_size(type);
	union integer integer = { .u64 = value };

	if (size == sizeof(uint8_t))
		integer.u8 = value;
	else if (size == sizeof(uint16_t))
		integer.u16 = value;
	else if (size == sizeof(uint32_t))
		integer.u32 = value;
	return map_set(map, key, type, &integer, size);
}

cs_error_t map_delete(struct map *map, const char *key)
{
	struct map_entry *old = map_find(map, key);

	if (!old)
		return CS_ERR_NOT_EXIST;

	table_remove(&map->entries,
		     table_position(&map->entries, compare_key, key));
	if (map->changed)
		map->changed(map->context, old, NULL);
	free(old);
	return CS_OK;
}

uint64_t map_number(const struct map *map, const char *key, uint64_t otherwise)
{
	const struct map_entry *entry = map_find(map, key);
	union integer integer;

	if (!entry || !map_type_is_integer(entry->type))
		return otherwise;

	memcpy(&integer, entry->value, entry->len);
	switch (entry->len) {
	case sizeof(uint8_t):
		return integer.u8;
	case sizeof(uint16_t):
		return integer.u16;
	case sizeof(uint32_t):
		return integer.u32;
	default:
		return integer.u64;
	}
}

const char *map_string(const struct map *map, const char *key,
		       const char *otherwise)
{
	const struct map_entry *entry = map_find(map, key);

	if (!entry || entry->type != CMAP_VALUETYPE_STRING)
		return otherwise;
	return entry->value;
}
