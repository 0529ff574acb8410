// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The locks of a shard are the operations of its prepared transactions. Comparing them
 * with each key of a request could take minutes, so they are indexed in memory.
 */
#include <errno.h>
#include "kv/state.h"

static bool has_keys(const struct gsock_kv_op *op)
{
	return *op->key || op->flags & GSOCK_KV_PREFIX;
}

static bool writes(const struct gsock_kv_op *op)
{
	return op->type > GSOCK_KV_GET;
}

/* A prefix sorts before all that it contains. */
static int compare_starts(const void *a, const void *b)
{
	const struct gsock_kv_op *x = a, *y = b;
	bool x_is_prefix = x->flags & GSOCK_KV_PREFIX;
	bool y_is_prefix = y->flags & GSOCK_KV_PREFIX;
	int order = strcmp(x->key, y->key);

	if (order)
		return order;
	if (x_is_prefix == y_is_prefix)
		return 0;
	return x_is_prefix ? -1 : 1;
}

/* Ranges that overlap compare as equal, so that bsearch() finds a conflict. */
static int compare_ranges(const void *a, const void *b)
{
	const struct gsock_kv_op *x = a, *y = b;

	if (kv_matches(x, y->key) || kv_matches(y, x->key))
		return 0;
	return strcmp(x->key, y->key);
}

/* Sort the array @set, and drop each lock that lies within another. */
static void make_disjoint(struct wbuf *set)
{
	struct gsock_kv_op *locks = (struct gsock_kv_op *)set->data;
	size_t count = set->len / sizeof(*locks), kept = 0, i;

	if (count)
		qsort(locks, count, sizeof(*locks), compare_starts);

	for (i = 0; i < count; i++)
		if (!kept || !kv_matches(&locks[kept - 1], locks[i].key))
			locks[kept++] = locks[i];
	set->len = kept * sizeof(*locks);
}

static void load_locks(struct kv *kv, struct lock_index *l)
{
	sqlite3_stmt *stmt = kv_bind(kv, KV_SQL_LOCKS, "");
	struct gsock_kv_op op;
	struct rbuf ops;

	while (kv_row(kv, stmt)) {
		ops = kv_blob(kv, stmt, 0);
		put_bytes(&l->records, ops.data, ops.len);
	}

	/* The index points into @l->records, which must not grow from here on. */
	ops = rbuf_of(l->records.data, l->records.len);
	while (kit_kv_get(&ops, &op)) {
		if (!has_keys(&op))
			continue;
		put_bytes(&l->all, &op, sizeof(op));
		if (writes(&op))
			put_bytes(&l->exclusive, &op, sizeof(op));
	}
	if (l->records.failed || l->all.failed || l->exclusive.failed)
		kv->error = -ENOMEM;

	make_disjoint(&l->all);
	make_disjoint(&l->exclusive);
	l->valid = true;
}

void shard_locks_changed(struct kv *kv)
{
	struct lock_index *l = &kv->shard.locks;

	free(l->records.data);
	free(l->all.data);
	free(l->exclusive.data);
	*l = (struct lock_index){};
}

bool shard_locks(struct kv *kv, const struct gsock_kv_op *op)
{
	struct lock_index *l = &kv->shard.locks;
	const struct wbuf *set;

	if (!l->valid)
		load_locks(kv, l);

	/* A write conflicts with any lock, and a read only with an exclusive one. */
	set = writes(op) ? &l->all : &l->exclusive;
	return set->len && has_keys(op) &&
	       bsearch(op, set->data, set->len / sizeof(*op), sizeof(*op),
		       compare_ranges);
}
