// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The locks of a shard are the ranges of its prepared transactions. Comparing them with
 * each key of a request could take minutes, so they are indexed in memory.
 */
#include "kv/state.h"

/* Ranges that overlap compare as equal, so that bsearch() finds a conflict. */
static int compare_ranges(const void *a, const void *b)
{
	const struct kv_range *x = a, *y = b;

	if (kv_ranges_overlap(x, y))
		return 0;
	return kv_compare_bytes(x->key, y->key);
}

static int compare_key_with_range(const void *a, const void *b)
{
	const struct kv_range *range = b;
	const struct rbuf *key = a;

	if (kv_range_has(range, *key))
		return 0;
	return kv_compare_bytes(*key, range->key);
}

static void make_disjoint(struct wbuf *set)
{
	struct kv_range *ranges = (struct kv_range *)set->data;
	size_t count = set->len / sizeof(*ranges);

	set->len = kit_kv_join_ranges(ranges, count) * sizeof(*ranges);
}

static void load_locks(struct kv *kv, struct lock_index *l)
{
	sqlite3_stmt *stmt = kv_bind(kv, KV_SQL_LOCKS, "");
	struct rbuf ops;
	struct kv_op op;

	while (kv_row(kv, stmt)) {
		ops = kv_blob(kv, stmt, 0);
		put_bytes(&l->ops, ops.data, ops.len);
	}

	/* The index points into @l->ops, which must not grow from here on. */
	ops = kv_bytes(&l->ops);
	while (ops.len && !kit_kv_get_op(&ops, &op)) {
		if (kv_range_is_empty(&op.keys))
			continue;
		put_bytes(&l->all, &op.keys, sizeof(op.keys));
		if (kv_changes_keys(&op))
			put_bytes(&l->exclusive, &op.keys, sizeof(op.keys));
	}
	if (l->ops.failed || l->all.failed || l->exclusive.failed)
		kv_fail(kv, -ENOMEM);

	make_disjoint(&l->all);
	make_disjoint(&l->exclusive);
	l->valid = true;
}

void shard_locks_changed(struct kv *kv)
{
	struct lock_index *l = &kv->shard.locks;

	free(l->ops.data);
	free(l->all.data);
	free(l->exclusive.data);
	*l = (struct lock_index){};
}

/* Search the locks that conflict with a write, or else with a read. */
static bool search_locks(struct kv *kv, bool writes, const void *wanted,
			 int (*compare)(const void *, const void *))
{
	struct lock_index *l = &kv->shard.locks;
	const struct wbuf *set = writes ? &l->all : &l->exclusive;
	size_t size = sizeof(struct kv_range);

	if (!l->valid)
		load_locks(kv, l);
	return set->len &&
	       bsearch(wanted, set->data, set->len / size, size, compare);
}

bool shard_locks_key(struct kv *kv, struct rbuf key)
{
	return search_locks(kv, true, &key, compare_key_with_range);
}

bool shard_locks(struct kv *kv, const struct kv_op *op)
{
	if (op->type == GSOCK_KV_REVOKE)
		return kv_lease_is_locked(kv, op->lease);
	if (kv_range_is_empty(&op->keys))
		return false;
	return search_locks(kv, kv_changes_keys(op), &op->keys, compare_ranges);
}
