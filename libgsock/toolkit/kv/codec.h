/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The messages of the key-value store; toolkit.rst has the formats. Operations, items
 * and changes all have the encoding of a struct gsock_kv_op, called a record. In an
 * item, the type is the position of the operation, and num is the version.
 */
#ifndef KIT_KV_CODEC_H
#define KIT_KV_CODEC_H

#include <gsock/kv.h>
#include "port/wire.h"

/* The first byte of a request. */
enum { KV_TXN = 1, KV_WATCH, KV_TICK };

/* The second byte of a reply; the first is 0, or an errno that is followed by a text. */
enum { KV_FAILED = 1, KV_MORE = 2 };

/* Bytes in the records of a request, of a reply, or of one transaction's changes. */
#define KV_RECORDS_MAX (GSOCK_KV_VALUE_MAX + 40000)
/* Bytes in a KV_WATCH request before its records. */
#define KV_WATCH_HEAD 42
/* Numbers that a mirror reports for its difference bound. */
#define KV_BASES_MAX 256
/* Bytes in a value that counts as a number. */
#define KV_NUMBER_MAX 32

/* Return the number of bytes that kit_kv_put() appends. */
static inline size_t kv_record_size(const struct gsock_kv_op *op)
{
	return 29 + strlen(op->key) + op->len;
}

/* Return whether @key is the key of @op, or has its prefix. */
static inline bool kv_matches(const struct gsock_kv_op *op, const char *key)
{
	return !strncmp(op->key, key,
			strlen(op->key) + !(op->flags & GSOCK_KV_PREFIX));
}

void kit_kv_put(struct wbuf *b, const struct gsock_kv_op *op);
/*
 * Take a record, whose key and value point into @b and end with a null byte. Return
 * false at the end of @b, or if the record is malformed; rbuf_done() tells which.
 */
bool kit_kv_get(struct rbuf *b, struct gsock_kv_op *op);
/* Return the value of a decoded record as a number, or NAN. A newline may follow it. */
double kit_kv_number(const struct gsock_kv_op *op);
/*
 * Validate the records of a transaction. Return NULL and set *@writes, or return what
 * is wrong.
 */
const char *kit_kv_check(struct rbuf ops, bool *writes);

#endif /* KIT_KV_CODEC_H */
