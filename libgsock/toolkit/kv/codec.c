// SPDX-License-Identifier: LGPL-2.1-or-later
/* Encoding and validation of records, for both the client and the replicas. */
#include <math.h>
#include "kv/codec.h"

/* The fields that a type of operation may use, and whether the type writes. */
enum { KEY = 1, VALUE = 2, NUM = 4, LEASE = 8, WRITES = 16 };

static const struct {
	uint8_t uses;
	uint8_t flags;
} types[] = {
	[GSOCK_KV_IF_VERSION] = { KEY | NUM, GSOCK_KV_NOT },
	[GSOCK_KV_IF_VALUE] = { KEY | VALUE, GSOCK_KV_NOT },
	[GSOCK_KV_GET] = { KEY, GSOCK_KV_ELSE | GSOCK_KV_PREFIX },
	[GSOCK_KV_PUT] = { WRITES | KEY | VALUE | NUM | LEASE, GSOCK_KV_ELSE },
	[GSOCK_KV_DEL] = { WRITES | KEY, GSOCK_KV_ELSE | GSOCK_KV_PREFIX },
	[GSOCK_KV_ADD] = { WRITES | KEY | NUM, GSOCK_KV_ELSE },
	[GSOCK_KV_GRANT] = { WRITES | NUM, GSOCK_KV_ELSE },
	[GSOCK_KV_RENEW] = { WRITES | LEASE, GSOCK_KV_ELSE },
	[GSOCK_KV_REVOKE] = { WRITES | LEASE, GSOCK_KV_ELSE },
	[GSOCK_KV_LEASES] = { LEASE, GSOCK_KV_ELSE },
};

void kit_kv_put(struct wbuf *b, const struct gsock_kv_op *op)
{
	put_num(b, op->type, 2);
	put_num(b, op->flags, 1);
	put_text(b, op->key ?: "");
	put_blob(b, op->value, op->len);
	put_num(b, 0, 1);
	put_num(b, op->num, 8);
	put_num(b, op->lease, 8);
}

bool kit_kv_get(struct rbuf *b, struct gsock_kv_op *op)
{
	struct rbuf value;

	if (!b->len)
		return false;
	op->type = get_num(b, 2);
	op->flags = get_num(b, 1);
	op->key = get_text(b, KV_RECORDS_MAX);
	value = get_blob(b);
	op->value = value.data;
	op->len = value.len;
	if (get_num(b, 1))
		b->failed = true;
	op->num = get_num(b, 8);
	op->lease = get_num(b, 8);
	op->reserved = 0;
	return !b->failed;
}

double kit_kv_number(const struct gsock_kv_op *op)
{
	const char *text = op->value;
	double num;
	char *end;

	if (!op->len || op->len > KV_NUMBER_MAX)
		return NAN;
	num = strtod(text, &end);
	return end != text && end + (*end == '\n') == text + op->len ? num :
								       NAN;
}

static const char *check_op(const struct gsock_kv_op *op)
{
	bool prefix = op->flags & GSOCK_KV_PREFIX;
	unsigned int uses, used;

	if (!op->type || op->type > GSOCK_KV_LEASES)
		return "an operation has an unknown type";
	uses = types[op->type].uses | (prefix ? VALUE | NUM : 0);
	used = (*op->key ? KEY : 0) | (op->len ? VALUE : 0) |
	       (op->num ? NUM : 0) | (op->lease ? LEASE : 0);
	if (op->flags & ~types[op->type].flags || used & ~uses)
		return "an operation has a flag or field that its type does "
		       "not use";
	if (uses & KEY && !prefix && !*op->key)
		return "a key is empty";
	if (strlen(op->key) > GSOCK_KV_KEY_MAX)
		return "a key is longer than 1,024 bytes";
	if (op->len > GSOCK_KV_VALUE_MAX)
		return "a value is longer than 1,000,000 bytes";
	if (op->type == GSOCK_KV_PUT && op->num && op->lease)
		return "a key cannot have both a time to live and a lease";
	if ((op->type == GSOCK_KV_PUT && op->num > INT32_MAX) ||
	    (op->type == GSOCK_KV_GRANT && op->num - 1 >= INT32_MAX))
		return "a time to live must be from 1 ms to 596 h";
	return NULL;
}

/*
 * Operations are evaluated on the state before the transaction. Return whether that
 * would hide the effect of @first from the later operation @op.
 */
static bool depends(const struct gsock_kv_op *first,
		    const struct gsock_kv_op *op)
{
	if (!(types[first->type].uses & WRITES) ||
	    (first->flags ^ op->flags) & GSOCK_KV_ELSE)
		return false;
	/* The keys of a lease are unknown here, so assume any. */
	if (first->type == GSOCK_KV_REVOKE || op->type == GSOCK_KV_REVOKE)
		return true;
	return types[first->type].uses & types[op->type].uses & KEY &&
	       (kv_matches(first, op->key) || kv_matches(op, first->key));
}

const char *kit_kv_check(struct rbuf ops, bool *writes)
{
	struct rbuf rest = ops, earlier;
	struct gsock_kv_op op, first;
	const char *bad;
	size_t n, i;

	*writes = false;
	for (n = 0; kit_kv_get(&rest, &op); n++) {
		bad = check_op(&op);
		if (bad)
			return bad;
		if (n == GSOCK_KV_OPS_MAX)
			return "a transaction has more than 1,000 operations";
		*writes |= types[op.type].uses & WRITES;
		if (op.type < GSOCK_KV_GET || op.type == GSOCK_KV_PUT)
			continue;
		earlier = ops;
		for (i = 0; i < n && kit_kv_get(&earlier, &first); i++)
			if (depends(&first, &op))
				return "a transaction uses a key that it has "
				       "written: reorder or split it";
	}
	if (!rbuf_done(&rest))
		return "a transaction is malformed";
	return ops.len > KV_RECORDS_MAX ? "a transaction is larger than 1 MB" :
					  NULL;
}
