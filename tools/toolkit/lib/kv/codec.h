/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The messages of the key-value store, for both the client and the replicas. "Messages" in
 * toolkit.rst has the formats. What is decoded points into its message.
 *
 * A position is the number of a change in the history of a store. Unlike a revision, it
 * can also name the state between two operations of a transaction.
 */
#ifndef KIT_KV_CODEC_H
#define KIT_KV_CODEC_H

#include <sys/param.h>
#include <gsock/kv.h>
#include "port/wire.h"

/* The first byte of a request. Only replicas submit the last two. */
enum kv_request {
	KV_TXN = 1,
	KV_PAGE,
	KV_WATCH,
	KV_STATUS,
	KV_TICK,
	KV_PURGE,
};

/* The flags of a request. */
enum {
	KV_DURABLE_ONLY = 1, /* read only what is known to be durable */
	KV_WITH_PREV = 2, /* KV_WATCH: send the previous state of each key */
	KV_ANY_BOUND =
		4, /* KV_WATCH: withhold changes while either bound holds */
	KV_LOW_EFFORT = 8, /* KV_TXN, KV_PAGE: apply the limits of a reader */
};

/* The flags of a reply, of a response and of a page. */
enum {
	KV_FAILED = 1, /* a comparison was false */
	KV_MORE =
		2, /* there are keys beyond the limit, or changes that are withheld */
	KV_UNFINISHED = 4, /* another page follows */
	KV_COMPACTED = 8, /* the history that a watch needs is gone */
};

/* A flag of an item on the wire: it is the previous state of the next item's key. */
#define KV_ITEM_PREV 0x80

/* Bytes in the operations of a transaction. */
#define KV_OPS_BYTES_MAX (GSOCK_KV_VALUE_MAX + 40000)
/* Bytes in a bound of a range. */
#define KV_BOUND_MAX (GSOCK_KV_KEY_MAX + 1)
/* Transactions that may enclose an operation. */
#define KV_DEPTH_MAX 128
/* Ranges in a KV_WATCH request. */
#define KV_WATCH_RANGES_MAX 64
/* Numbers that a mirror reports for its difference bound. */
#define KV_BASES_MAX 256
/* Bytes in a value that counts as a number. */
#define KV_NUMBER_MAX 32
/* What a change is taken to occupy in a store, besides its key and its value. */
#define KV_CHANGE_OVERHEAD 64
/* The limit of a read that has none. */
#define KV_NO_LIMIT INT64_MAX

/* The bytes of a key that count only once for the quota. */
#define KV_SHORT_KEY_MAX 32
/* An index entry with a key up to this length needs no overflow page. */
#define KV_INLINE_KEY_MAX 900

/*
 * Return the bytes that a key and its value count for the quota (SP1). The history, the table
 * of keys and the index of leases each have a copy of the key. The tables may take twice the
 * quota, which covers the copies of a short key. A very long key takes a whole overflow page
 * in both indexes, and so about ten times its length.
 */
static inline uint64_t kv_quota_charge(uint64_t key_len, uint64_t value_len)
{
	uint64_t bytes = KV_CHANGE_OVERHEAD + value_len;

	if (key_len <= KV_SHORT_KEY_MAX)
		return bytes + key_len;
	if (key_len <= KV_INLINE_KEY_MAX)
		return bytes + KV_SHORT_KEY_MAX +
		       3 * (key_len - KV_SHORT_KEY_MAX);
	return bytes + 10 * key_len;
}

/* What a client is told whose revisions and positions belong to a former store ID. */
#define KV_REPLACED \
	"the store was recovered or created again: list the keys again"

/* The keys from @key up to, but not including, @end. It is empty unless @key < @end. */
struct kv_range {
	struct rbuf key;
	struct rbuf end;
};

/**
 * struct kv_op - a decoded struct gsock_kv_op
 * @type: an enum gsock_kv_type
 * @flags: enum gsock_kv_op_flag
 * @keys: the range, also of a single key; empty if @type has no key
 * @value: the value
 * @num: as in struct gsock_kv_op
 * @revision: likewise
 * @lease: likewise
 * @txn: the number of the transaction to which the operation belongs: 0 for the
 *	outermost, and otherwise the position of its GSOCK_KV_TXN plus 1
 * @depth: how many GSOCK_KV_TXN enclose the operation
 * @in_else: the operation follows the GSOCK_KV_ELSE of its transaction
 * @raw: the encoding
 */
struct kv_op {
	unsigned int type;
	unsigned int flags;
	struct kv_range keys;
	struct rbuf value;
	int64_t num;
	int64_t revision;
	int64_t lease;
	unsigned int txn;
	unsigned int depth;
	bool in_else;
	struct rbuf raw;
};

/**
 * struct kv_txn - a valid transaction
 * @ops: the operations, which the owner frees with free()
 * @count: the number of @ops
 * @raw: their encoding
 * @writes: an operation may change the store
 * @only_gets: no operation does anything but get keys
 */
struct kv_txn {
	struct kv_op *ops;
	size_t count;
	struct rbuf raw;
	bool writes;
	bool only_gets;
};

#define kv_for_each_op(op, txn) \
	for (op = (txn)->ops; op && op != (txn)->ops + (txn)->count; op++)

/* What a comparison has found. The outcome over several shards is the highest of theirs. */
enum kv_outcome {
	KV_NO_KEY,
	KV_HOLDS,
	KV_VIOLATED,
};

/* For each position in a transaction that has a comparison, its enum kv_outcome. */
struct kv_outcomes {
	uint8_t of[GSOCK_KV_OPS_MAX];
};

/**
 * struct kv_path - the branches that a transaction takes
 * @failed: for each number of a transaction, whether one of its comparisons is false
 * @runs: for each position, whether the operation there runs and has a response
 */
struct kv_path {
	bool failed[GSOCK_KV_OPS_MAX + 1];
	bool runs[GSOCK_KV_OPS_MAX];
};

/**
 * struct kv_read - what is left to read of a range
 * @keys: the range
 * @position: the state to read
 * @limit: the most keys to return; 0 only looks whether there are any
 * @lease: if not 0, only the keys of this lease count
 * @flags: GSOCK_KV_KEYS_ONLY, and GSOCK_KV_COUNT to count the keys beyond @limit
 */
struct kv_read {
	struct kv_range keys;
	uint64_t position;
	int64_t limit;
	int64_t lease;
	unsigned int flags;
};

/**
 * struct kv_page - a part of the result of a struct kv_read
 * @flags: KV_MORE and KV_UNFINISHED
 * @position: the state that was read
 * @keys: how many keys this page has returned or counted
 * @next: with KV_UNFINISHED, the key at which to continue; empty if nothing was read
 * @items: the items
 */
struct kv_page {
	unsigned int flags;
	uint64_t position;
	int64_t keys;
	struct rbuf next;
	struct rbuf items;
};

/**
 * struct kv_poll - a request for events
 * @flags: KV_WITH_PREV and KV_ANY_BOUND
 * @store: the ID of the store to which the revisions refer
 * @after: the revision up to which the client has the events
 * @until: if not 0, reply once this revision is durable, even if the bounds hold
 * @versions: the number of revisions whose events may be withheld
 * @diff: the difference from @bases that may be withheld, or 0 for no such bound
 * @ranges: up to KV_WATCH_RANGES_MAX ranges, which select the events
 * @bases: up to KV_BASES_MAX items with the client's values
 * @resume: 0, or what the last reply has named if it ended within a revision
 */
struct kv_poll {
	unsigned int flags;
	uint64_t store;
	int64_t after;
	int64_t until;
	uint64_t versions;
	double diff;
	struct rbuf ranges;
	struct rbuf bases;
	uint64_t resume;
};

/* Compare like memcmp(3); a proper prefix comes first. */
static inline int kv_compare_bytes(struct rbuf a, struct rbuf b)
{
	size_t common = MIN(a.len, b.len);
	int order = common ? memcmp(a.data, b.data, common) : 0;

	if (order || a.len == b.len)
		return order;
	return a.len < b.len ? -1 : 1;
}

static inline bool kv_before(struct rbuf a, struct rbuf b)
{
	return kv_compare_bytes(a, b) < 0;
}

static inline bool kv_range_is_empty(const struct kv_range *range)
{
	return !kv_before(range->key, range->end);
}

/* Return whether @range is one key, and so ends with that key and a null byte. */
static inline bool kv_range_is_one_key(const struct kv_range *range)
{
	size_t len = range->key.len;

	return range->end.len == len + 1 && !range->end.data[len] &&
	       !kv_compare_bytes(range->key, rbuf_of(range->end.data, len));
}

static inline bool kv_range_has(const struct kv_range *range, struct rbuf key)
{
	return !kv_before(key, range->key) && kv_before(key, range->end);
}

/* Return whether two ranges that are not empty have a key in common. */
static inline bool kv_ranges_overlap(const struct kv_range *a,
				     const struct kv_range *b)
{
	return kv_before(a->key, b->end) && kv_before(b->key, a->end);
}

static inline bool kv_is_comparison(const struct kv_op *op)
{
	return op->type <= GSOCK_KV_IF_VALUE;
}

static inline bool kv_sets_key(const struct kv_op *op)
{
	return op->type == GSOCK_KV_PUT || op->type == GSOCK_KV_ADD;
}

static inline bool kv_changes_keys(const struct kv_op *op)
{
	return kv_sets_key(op) || op->type == GSOCK_KV_DEL;
}

static inline struct rbuf kv_item_key(const struct gsock_kv_item *item)
{
	return rbuf_of(item->key, item->key_len);
}

/* Return the bytes that @b has collected. */
static inline struct rbuf kv_bytes(const struct wbuf *b)
{
	return rbuf_of(b->data, b->len);
}

/* ---- codec.c ---- */

/* Return a bound that follows all keys. */
struct rbuf kit_kv_no_end(void);
void kit_kv_put_range(struct wbuf *b, const struct kv_range *range);
/* Take a range. Return false at the end of @b, or if that fails; rbuf_done() tells which. */
bool kit_kv_get_range(struct rbuf *b, struct kv_range *range);
/* Sort @count ranges that are not empty, and join those that overlap. Return their number. */
size_t kit_kv_join_ranges(struct kv_range *ranges, size_t count);

/* Return the number of bytes that kit_kv_put_item() appends. */
size_t kit_kv_item_size(size_t key_len, size_t value_len);
/* Append @item, without its operation and its previous state. */
void kit_kv_put_item(struct wbuf *b, const struct gsock_kv_item *item);
/* Take an item. Return as kit_kv_get_range(). */
bool kit_kv_get_item(struct rbuf *b, struct gsock_kv_item *item);
/* Return the value of a decoded item as a number, or NAN. A newline may follow it. */
double kit_kv_number(const struct gsock_kv_item *item);

/* Append or take a response without its items, which follow as a page. */
void kit_kv_put_response(struct wbuf *b, const struct gsock_kv_response *res);
void kit_kv_get_response(struct rbuf *b, struct gsock_kv_response *res);
/* Return the first read of the keys that @op returns; its position is left to the caller. */
struct kv_read kit_kv_read_of(const struct kv_op *op);
void kit_kv_put_read(struct wbuf *b, const struct kv_read *read);
void kit_kv_get_read(struct rbuf *b, struct kv_read *read);
void kit_kv_put_page(struct wbuf *b, const struct kv_page *page);
void kit_kv_get_page(struct rbuf *b, struct kv_page *page);
void kit_kv_put_poll(struct wbuf *b, const struct kv_poll *poll);
void kit_kv_get_poll(struct rbuf *b, struct kv_poll *poll);

/* ---- txn.c ---- */

/* Append @op. Return NULL, or what is wrong with the fields that its encoding lacks. */
const char *kit_kv_put_op(struct wbuf *b, const struct gsock_kv_op *op);
/* Take an operation, and check it by itself. Return NULL, or what is wrong. */
const char *kit_kv_get_op(struct rbuf *b, struct kv_op *op);
/*
 * Decode and validate the operations in @raw. Return 0; -ENOMEM; or -EINVAL, and what is
 * wrong in *@problem. Free @txn->ops in any case.
 */
int kit_kv_decode(struct rbuf raw, struct kv_txn *txn, const char **problem);
/* Return whether the branches of @txn let both @a and @b run. */
bool kit_kv_can_both_run(const struct kv_txn *txn, const struct kv_op *a,
			 const struct kv_op *b);
/* Return whether the comparison @op is true if the key's field has the sign of @order. */
bool kit_kv_relation_holds(const struct kv_op *op, int order);
/* Derive the branches of @txn from the outcomes of its comparisons. */
void kit_kv_find_path(const struct kv_txn *txn,
		      const struct kv_outcomes *outcomes, struct kv_path *path);
void kit_kv_put_outcomes(struct wbuf *b, const struct kv_outcomes *outcomes);
void kit_kv_get_outcomes(struct rbuf *b, struct kv_outcomes *outcomes);

#endif /* KIT_KV_CODEC_H */
