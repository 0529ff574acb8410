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
	put_num(b, 0, 1); /* terminates the value */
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
	if (end == text)
		return NAN;

	if (*end == '\n')
		end++;
	return end == text + op->len ? num : NAN;
}

/* Return the fields that are set in @op. */
static unsigned int fields_of(const struct gsock_kv_op *op)
{
	unsigned int fields = 0;

	if (*op->key)
		fields |= KEY;
	if (op->len)
		fields |= VALUE;
	if (op->num)
		fields |= NUM;
	if (op->lease)
		fields |= LEASE;
	return fields;
}

/* Return what is wrong with @op, or NULL. */
static const char *check_op(const struct gsock_kv_op *op)
{
	bool prefix = op->flags & GSOCK_KV_PREFIX;
	unsigned int uses;

	if (!op->type || op->type > GSOCK_KV_LEASES)
		return "an operation has an unknown type";

	/* With a prefix, the value is the key to start after, and num is a limit. */
	uses = types[op->type].uses;
	if (prefix)
		uses |= VALUE | NUM;
	if ((op->flags & ~types[op->type].flags) || (fields_of(op) & ~uses))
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
	    (op->type == GSOCK_KV_GRANT && (!op->num || op->num > INT32_MAX)))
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
	bool other_branch = (first->flags ^ op->flags) & GSOCK_KV_ELSE;
	bool both_have_keys = types[first->type].uses & types[op->type].uses &
			      KEY;

	if (!(types[first->type].uses & WRITES) || other_branch)
		return false;

	/* The keys of a lease are unknown here, so assume any. */
	if (first->type == GSOCK_KV_REVOKE || op->type == GSOCK_KV_REVOKE)
		return true;

	return both_have_keys &&
	       (kv_matches(first, op->key) || kv_matches(op, first->key));
}

const char *kit_kv_check(struct rbuf ops, bool *writes)
{
	struct rbuf rest = ops, earlier;
	struct gsock_kv_op op, first;
	const char *problem;
	size_t n, i;

	*writes = false;
	for (n = 0; kit_kv_get(&rest, &op); n++) {
		problem = check_op(&op);
		if (problem)
			return problem;
		if (n == GSOCK_KV_OPS_MAX)
			return "a transaction has more than 1,000 operations";
		if (types[op.type].uses & WRITES)
			*writes = true;

		/* Comparisons and puts may follow a write of their key. */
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
	if (ops.len > KV_RECORDS_MAX)
		return "a transaction is larger than 1 MB";
	return NULL;
}
