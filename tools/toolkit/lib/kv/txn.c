// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The encoding, the validation and the structure of a transaction. A client applies the
 * same checks as the replicas, so that it can report a mistake at once.
 *
 * A transaction is a flat list of operations, in which GSOCK_KV_TXN, GSOCK_KV_ELSE and
 * GSOCK_KV_END mark the branches. So no code recurses on what a client has sent.
 */
#include <errno.h>
#include "kv/codec.h"

/* The fields that a type of operation may use, and the properties of the type. */
enum {
	KEY = 0x01,
	END = 0x02,
	VALUE = 0x04,
	NUM = 0x08,
	REVISION = 0x10,
	LEASE = 0x20,
	WRITES = 0x40, /* it may change the store */
	ALONE = 0x80, /* it must be the only operation */
};

#define RELATIONS (GSOCK_KV_NOT_EQUAL | GSOCK_KV_LESS | GSOCK_KV_GREATER)
#define IF_FLAGS (GSOCK_KV_FROM_KEY | RELATIONS)
#define PREV_FLAGS (GSOCK_KV_PREV | GSOCK_KV_KEYS_ONLY)
#define GET_FLAGS                                                  \
	(GSOCK_KV_FROM_KEY | GSOCK_KV_KEYS_ONLY | GSOCK_KV_COUNT | \
	 GSOCK_KV_COUNT_ONLY)
#define PUT_FLAGS (PREV_FLAGS | GSOCK_KV_IGNORE_VALUE | GSOCK_KV_IGNORE_LEASE)
#define DEL_FLAGS (PREV_FLAGS | GSOCK_KV_FROM_KEY)

#define UNKNOWN_TYPE "an operation has an unknown type"
#define UNUSED_FIELD \
	"an operation has a flag or field that its type does not use"
#define TWO_ENDS "a range has more than one end"
#define LONG_KEY "a key is longer than 1,024 bytes"
#define LONG_VALUE "a value is longer than 1,000,000 bytes"

static const struct {
	uint8_t uses;
	uint16_t flags;
} types[] = {
	[GSOCK_KV_IF_VERSION] = { KEY | END | NUM, IF_FLAGS },
	[GSOCK_KV_IF_CREATE_REVISION] = { KEY | END | NUM, IF_FLAGS },
	[GSOCK_KV_IF_MOD_REVISION] = { KEY | END | NUM, IF_FLAGS },
	[GSOCK_KV_IF_LEASE] = { KEY | END | NUM, IF_FLAGS },
	[GSOCK_KV_IF_VALUE] = { KEY | END | VALUE, IF_FLAGS },
	[GSOCK_KV_ELSE] = {},
	[GSOCK_KV_TXN] = {},
	[GSOCK_KV_END] = {},
	[GSOCK_KV_GET] = { KEY | END | NUM | REVISION | LEASE, GET_FLAGS },
	[GSOCK_KV_PUT] = { WRITES | KEY | VALUE | NUM | LEASE, PUT_FLAGS },
	[GSOCK_KV_DEL] = { WRITES | KEY | END, DEL_FLAGS },
	[GSOCK_KV_ADD] = { WRITES | KEY | NUM, PREV_FLAGS },
	[GSOCK_KV_GRANT] = { WRITES | NUM | LEASE },
	[GSOCK_KV_RENEW] = { WRITES | LEASE },
	[GSOCK_KV_REVOKE] = { WRITES | ALONE | LEASE },
	[GSOCK_KV_TIME_TO_LIVE] = { LEASE },
	[GSOCK_KV_LEASES] = { ALONE | LEASE },
	[GSOCK_KV_COMPACT] = { WRITES | ALONE | REVISION },
	[GSOCK_KV_TOKEN] = { WRITES },
};

static bool is_known_type(unsigned int type)
{
	return type && type < sizeof(types) / sizeof(*types);
}

/* ---- one operation ---- */

/* Return a key of struct gsock_kv_op, which without a length is a string. */
static struct rbuf given_key(const char *key, size_t len)
{
	if (!key)
		return rbuf_of(NULL, 0);
	return rbuf_of(key, len ? len : strlen(key));
}

/* Return the first bound after all keys with @prefix, in @buf; or nothing if none is. */
static struct rbuf end_of_prefix(struct rbuf prefix, uint8_t buf[KV_BOUND_MAX])
{
	size_t len = prefix.len;

	while (len && prefix.data[len - 1] == UINT8_MAX)
		len--;

	memcpy(buf, prefix.data, len);
	if (len)
		buf[len - 1]++;
	return rbuf_of(buf, len);
}

static bool lacks_data(const struct gsock_kv_op *op)
{
	return (!op->key && op->key_len) || (!op->end && op->end_len) ||
	       (!op->value && op->len);
}

const char *kit_kv_put_op(struct wbuf *b, const struct gsock_kv_op *op)
{
	struct rbuf key = given_key(op->key, op->key_len);
	struct rbuf end = given_key(op->end, op->end_len);
	unsigned int flags = op->flags;
	uint8_t buf[KV_BOUND_MAX];

	if (!is_known_type(op->type))
		return UNKNOWN_TYPE;
	if (op->reserved || flags > UINT16_MAX)
		return UNUSED_FIELD;
	if (key.len > KV_BOUND_MAX || end.len > KV_BOUND_MAX)
		return LONG_KEY;
	if (op->len > GSOCK_KV_VALUE_MAX)
		return LONG_VALUE;
	if (lacks_data(op))
		return "a key, an end or a value is NULL, but has a length";

	/* The replicas know only ranges. */
	if (flags & GSOCK_KV_PREFIX) {
		if (end.len || flags & GSOCK_KV_FROM_KEY)
			return TWO_ENDS;
		flags &= ~GSOCK_KV_PREFIX;
		end = end_of_prefix(key, buf);
		if (!end.len)
			flags |= GSOCK_KV_FROM_KEY;
	}

	put_num(b, op->type, 1);
	put_num(b, flags, 2);
	put_blob(b, key.data, key.len);
	put_num(b, 0, 1); /* makes the key the end of its own range */
	put_blob(b, end.data, end.len);
	put_blob(b, op->value, op->len);
	put_num(b, op->num, 8);
	put_num(b, op->revision, 8);
	put_num(b, op->lease, 8);
	return NULL;
}

/* Return the fields that are set in @op, whose range is still as it was sent. */
static unsigned int fields_of(const struct kv_op *op)
{
	unsigned int fields = 0;

	if (op->keys.key.len)
		fields |= KEY;
	if (op->keys.end.len)
		fields |= END;
	if (op->value.len)
		fields |= VALUE;
	if (op->num)
		fields |= NUM;
	if (op->revision)
		fields |= REVISION;
	if (op->lease)
		fields |= LEASE;
	return fields;
}

/* Give the range of @op an explicit end. Return NULL, or what is wrong. */
static const char *complete_range(struct kv_op *op)
{
	struct kv_range *keys = &op->keys;

	if (!(types[op->type].uses & KEY))
		return NULL;
	if (keys->key.len > KV_BOUND_MAX || keys->end.len > KV_BOUND_MAX)
		return LONG_KEY;

	if (op->flags & GSOCK_KV_FROM_KEY) {
		if (keys->end.len)
			return TWO_ENDS;
		keys->end = kit_kv_no_end();
	}
	if (keys->end.len)
		return NULL;

	if (!keys->key.len)
		return "a key is empty";
	if (keys->key.len > GSOCK_KV_KEY_MAX)
		return LONG_KEY;
	keys->end = rbuf_of(keys->key.data, keys->key.len + 1);
	return NULL;
}

static const char *check_ttl(int64_t ms)
{
	if (ms < 1 || ms > INT32_MAX)
		return "a time to live must be from 1 ms to 596 h";
	return NULL;
}

static const char *check_put(const struct kv_op *op)
{
	if (op->flags & GSOCK_KV_IGNORE_VALUE && op->value.len)
		return "a put cannot both keep the value and set one";
	if (op->flags & GSOCK_KV_IGNORE_LEASE && (op->lease || op->num))
		return "a put cannot both keep the lease and set a lease or a "
		       "time to live";
	if (op->num && op->lease)
		return "a key cannot have both a time to live and a lease";
	return op->num ? check_ttl(op->num) : NULL;
}

static const char *check_operands(const struct kv_op *op)
{
	if (op->value.len > GSOCK_KV_VALUE_MAX)
		return LONG_VALUE;
	if (op->revision < 0)
		return "a revision is negative";
	if (__builtin_popcount(op->flags & RELATIONS) > 1)
		return "a comparison has more than one relation";

	switch (op->type) {
	case GSOCK_KV_GET:
		return op->num < 0 ? "a limit is negative" : NULL;
	case GSOCK_KV_PUT:
		return check_put(op);
	case GSOCK_KV_GRANT:
		return check_ttl(op->num);
	default:
		return NULL;
	}
}

const char *kit_kv_get_op(struct rbuf *b, struct kv_op *op)
{
	const char *problem;
	bool terminated;

	*op = (struct kv_op){ .raw = *b };
	op->type = get_num(b, 1);
	op->flags = get_num(b, 2);
	op->keys.key = get_blob(b);
	terminated = get_num(b, 1) == 0;
	op->keys.end = get_blob(b);
	op->value = get_blob(b);
	op->num = get_num(b, 8);
	op->revision = get_num(b, 8);
	op->lease = get_num(b, 8);
	op->raw.len -= b->len;
	if (b->failed || !terminated)
		return "a transaction is malformed";

	if (!is_known_type(op->type))
		return UNKNOWN_TYPE;
	if (op->flags & ~types[op->type].flags ||
	    fields_of(op) & ~types[op->type].uses)
		return UNUSED_FIELD;

	problem = complete_range(op);
	return problem ? problem : check_operands(op);
}

/* ---- the structure ---- */

/* Return the GSOCK_KV_TXN that encloses @op, which must be nested. */
static const struct kv_op *parent_of(const struct kv_txn *txn,
				     const struct kv_op *op)
{
	return &txn->ops[op->txn - 1];
}

/* Set the place of the operation at @position from that of its predecessor. */
static const char *place_op(struct kv_txn *txn, size_t position)
{
	const struct kv_op start = { .type = GSOCK_KV_IF_VERSION };
	const struct kv_op *last = position ? &txn->ops[position - 1] : &start;
	bool may_compare = kv_is_comparison(last) || last->type == GSOCK_KV_TXN;
	struct kv_op *op = &txn->ops[position];

	if (last->type == GSOCK_KV_TXN) {
		op->txn = position;
		op->depth = last->depth + 1;
	} else {
		/* After the end of a nested transaction, continue where it began. */
		if (last->type == GSOCK_KV_END)
			last = parent_of(txn, last);
		op->txn = last->txn;
		op->depth = last->depth;
		op->in_else = last->in_else || last->type == GSOCK_KV_ELSE;
	}

	if (kv_is_comparison(op) && !may_compare)
		return "a comparison follows an operation of its transaction";
	if (op->type == GSOCK_KV_ELSE && op->in_else)
		return "a transaction has two else branches";
	if (op->type == GSOCK_KV_END && !op->depth)
		return "a nested transaction ends that has not begun";
	if (op->depth > KV_DEPTH_MAX)
		return "transactions are nested more than 128 deep";
	return NULL;
}

static bool has_response(const struct kv_op *op)
{
	return !kv_is_comparison(op) && op->type != GSOCK_KV_ELSE &&
	       op->type != GSOCK_KV_END;
}

bool kit_kv_can_both_run(const struct kv_txn *txn, const struct kv_op *a,
			 const struct kv_op *b)
{
	/* Ascend to the innermost transaction that contains both. */
	while (a->txn != b->txn) {
		if (a->depth >= b->depth)
			a = parent_of(txn, a);
		else
			b = parent_of(txn, b);
	}
	return a->in_else == b->in_else;
}

/* A key changes at most once in a revision, so a revision identifies its state (KV1). */
static bool changes_key_twice(const struct kv_txn *txn, const struct kv_op *set)
{
	const struct kv_op *other;

	kv_for_each_op(other, txn) {
		if (other == set || !kv_changes_keys(other))
			continue;
		if (kv_range_has(&other->keys, set->keys.key) &&
		    kit_kv_can_both_run(txn, set, other))
			return true;
	}
	return false;
}

/* The effects of these operations on others could not be foreseen in the first pass. */
static bool must_be_alone(const struct kv_op *op)
{
	bool chooses_id = op->type == GSOCK_KV_GRANT && op->lease;

	return chooses_id || types[op->type].uses & ALONE;
}

/* Check the operations against each other, and sum up their properties. */
static const char *check_whole(struct kv_txn *txn)
{
	size_t responses = 0, begun = 0, ended = 0;
	const struct kv_op *op;
	bool alone = false;

	txn->only_gets = true;
	kv_for_each_op(op, txn) {
		if (op->type == GSOCK_KV_TXN)
			begun++;
		if (op->type == GSOCK_KV_END)
			ended++;
		if (has_response(op))
			responses++;
		if (must_be_alone(op))
			alone = true;
		if (types[op->type].uses & WRITES)
			txn->writes = true;
		if (op->type > GSOCK_KV_GET)
			txn->only_gets = false;
	}

	if (begun != ended)
		return "a nested transaction has no end";
	if (alone && responses > 1)
		return "compacting, or revoking, listing or naming a lease, "
		       "needs a transaction of its own";

	kv_for_each_op(op, txn)
		if (kv_sets_key(op) && changes_key_twice(txn, op))
			return "a transaction has a "
			       "duplicate key: it may "
			       "change a key only once";
	return NULL;
}

/* Append the operations of @txn->raw to @ops. Return NULL, or what is wrong. */
static const char *take_ops(struct kv_txn *txn, struct wbuf *ops)
{
	struct rbuf rest = txn->raw;
	const char *problem;
	struct kv_op op;

	while (rest.len) {
		if (txn->count == GSOCK_KV_OPS_MAX)
			return "a transaction has more than 1,000 operations";
		problem = kit_kv_get_op(&rest, &op);
		if (problem)
			return problem;

		put_bytes(ops, &op, sizeof(op));
		if (ops->failed)
			return NULL;
		txn->ops = (struct kv_op *)ops->data;

		problem = place_op(txn, txn->count++);
		if (problem)
			return problem;
	}
	return check_whole(txn);
}

int kit_kv_decode(struct rbuf raw, struct kv_txn *txn, const char **problem)
{
	struct wbuf ops = {};

	*txn = (struct kv_txn){ .raw = raw };
	if (raw.len > KV_OPS_BYTES_MAX)
		*problem = "a transaction is larger than 1 MB";
	else
		*problem = take_ops(txn, &ops);

	if (ops.failed)
		return -ENOMEM;
	return *problem ? -EINVAL : 0;
}

/* ---- the branches ---- */

bool kit_kv_relation_holds(const struct kv_op *op, int order)
{
	if (op->flags & GSOCK_KV_NOT_EQUAL)
		return order != 0;
	if (op->flags & GSOCK_KV_LESS)
		return order < 0;
	if (op->flags & GSOCK_KV_GREATER)
		return order > 0;
	return order == 0;
}

static bool comparison_is_true(const struct kv_op *op, enum kv_outcome outcome)
{
	if (outcome != KV_NO_KEY)
		return outcome == KV_HOLDS;

	/* As in etcd, an absent key has no value, and all its numbers are 0. */
	if (op->type == GSOCK_KV_IF_VALUE)
		return false;
	if (!op->num)
		return kit_kv_relation_holds(op, 0);
	return kit_kv_relation_holds(op, op->num > 0 ? -1 : 1);
}

void kit_kv_find_path(const struct kv_txn *txn,
		      const struct kv_outcomes *outcomes, struct kv_path *path)
{
	size_t i;

	/* The comparisons of a transaction precede all its operations. */
	memset(path->failed, 0, (txn->count + 1) * sizeof(*path->failed));
	for (i = 0; i < txn->count; i++) {
		const struct kv_op *op = &txn->ops[i];
		bool txn_runs = !op->txn || path->runs[op->txn - 1];
		bool branch_taken = op->in_else == path->failed[op->txn];

		if (kv_is_comparison(op) &&
		    !comparison_is_true(op, outcomes->of[i]))
			path->failed[op->txn] = true;
		path->runs[i] = has_response(op) && txn_runs && branch_taken;
	}
}

void kit_kv_put_outcomes(struct wbuf *b, const struct kv_outcomes *outcomes)
{
	size_t len = sizeof(outcomes->of);

	while (len && outcomes->of[len - 1] == KV_NO_KEY)
		len--;
	put_blob(b, outcomes->of, len);
}

void kit_kv_get_outcomes(struct rbuf *b, struct kv_outcomes *outcomes)
{
	struct rbuf blob = get_blob(b);

	*outcomes = (struct kv_outcomes){};
	if (blob.len > sizeof(outcomes->of))
		b->failed = true;
	else
		memcpy(outcomes->of, blob.data, blob.len);
}
