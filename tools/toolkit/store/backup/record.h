/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* A key on its way from a store to a backup, and back. */
#ifndef STORE_BACKUP_RECORD_H
#define STORE_BACKUP_RECORD_H

#include <gsock/kv.h>
#include "port/wire.h"

/* Bytes in the records of one message or frame. The largest record fits. */
#define BACKUP_RECORDS_MAX (GSOCK_KV_VALUE_MAX + 4 * GSOCK_KV_KEY_MAX)
/* Records in one message. A replica serves nobody else while it handles them. */
#define BACKUP_RECORDS_COUNT 4096

/**
 * struct backup_key - a key, or its absence
 * @key: 1 to GSOCK_KV_KEY_MAX bytes
 * @value: up to GSOCK_KV_VALUE_MAX bytes
 * @create_revision: as in struct gsock_kv_item
 * @mod_revision: likewise
 * @version: likewise; 0 if the key is absent, and then only @key counts
 */
struct backup_key {
	struct rbuf key;
	struct rbuf value;
	uint64_t create_revision;
	uint64_t mod_revision;
	uint64_t version;
};

/* Return the number of bytes that backup_put_record() appends. */
static inline size_t backup_record_size(const struct backup_key *key)
{
	return 2 * sizeof(uint32_t) + 3 * sizeof(uint64_t) + key->key.len +
	       key->value.len;
}

static inline void backup_put_record(struct wbuf *b,
				     const struct backup_key *key)
{
	put_blob(b, key->key.data, key->key.len);
	put_num(b, key->create_revision, 8);
	put_num(b, key->mod_revision, 8);
	put_num(b, key->version, 8);
	put_blob(b, key->value.data, key->value.len);
}

static inline bool backup_key_is_valid(const struct backup_key *key)
{
	if (!key->key.len || key->key.len > GSOCK_KV_KEY_MAX ||
	    key->value.len > GSOCK_KV_VALUE_MAX)
		return false;
	if (!key->version)
		return true;

	return key->create_revision &&
	       key->create_revision <= key->mod_revision &&
	       key->mod_revision <= INT64_MAX && key->version <= INT64_MAX;
}

/*
 * Take a record, whose bytes stay in @b. Return false at the end of @b, or if the record
 * is invalid; rbuf_done() tells which.
 */
static inline bool backup_get_record(struct rbuf *b, struct backup_key *key)
{
	if (!b->len)
		return false;

	key->key = get_blob(b);
	key->create_revision = get_num(b, 8);
	key->mod_revision = get_num(b, 8);
	key->version = get_num(b, 8);
	key->value = get_blob(b);
	if (!backup_key_is_valid(key))
		b->failed = true;
	return !b->failed;
}

#endif /* STORE_BACKUP_RECORD_H */
