// SPDX-License-Identifier: GPL-2.0
/* The reference model of kv_model.h. It prefers the obvious algorithm to the fast one. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include "kv_model.h"

#define NOW INT64_MAX

struct kvm kvm;

/* Add a zeroed element to an array from sim_alloc(), and return its address. */
#define APPEND(array, count)                                                  \
	({                                                                    \
		size_t n_ = (count)++;                                        \
		if (!(n_ & (n_ - 1)))                                         \
			(array) = sim_realloc(array,                          \
					      (2 * n_ + 1) * sizeof(*array)); \
		memset(&(array)[n_], 0, sizeof(*array));                      \
		&(array)[n_];                                                 \
	})

void kvm_reset(void)
{
	kvm = (struct kvm){ .revision = 1, .oldest = 1 };
}

/* ---- keys and ranges ---- */

static int compare_bytes(const void *a, size_t a_len, const void *b,
			 size_t b_len)
{
	size_t common = a_len < b_len ? a_len : b_len;
	int order = common ? memcmp(a, b, common) : 0;

	if (order || a_len == b_len)
		return order;
	return a_len < b_len ? -1 : 1;
}

static size_t length_of(const char *bytes, size_t len)
{
	return len || !bytes ? len : strlen(bytes);
}

static size_t key_len_of(const struct gsock_kv_op *op)
{
	return length_of(op->key, op->key_len);
}

static bool in_range(const struct gsock_kv_op *op, const char *key, size_t len)
{
	size_t first_len = key_len_of(op);
	size_t end_len = length_of(op->end, op->end_len);
	int order = compare_bytes(key, len, op->key, first_len);

	if (op->flags & GSOCK_KV_PREFIX)
		return len >= first_len &&
		       !compare_bytes(key, first_len, op->key, first_len);
	if (op->flags & GSOCK_KV_FROM_KEY)
		return order >= 0;
	if (end_len)
		return order >= 0 &&
		       compare_bytes(key, len, op->end, end_len) < 0;
	return order == 0;
}

bool kvm_range_is_empty(const struct gsock_kv_op *op)
{
	return !in_range(op, op->key, key_len_of(op));
}

bool kvm_overlap(const struct gsock_kv_op *a, const struct gsock_kv_op *b)
{
	if (kvm_range_is_empty(a) || kvm_range_is_empty(b))
		return false;
	return in_range(a, b->key, key_len_of(b)) ||
	       in_range(b, a->key, key_len_of(a));
}

static char *copy_of(const void *bytes, size_t len)
{
	char *copy = sim_alloc(len + 1);

	return len ? memcpy(copy, bytes, len) : copy;
}

/* Return the key of @op, which gets an empty history if it is new. */
static struct kvm_key *key_of(const struct gsock_kv_op *op)
{
	size_t len = key_len_of(op), i;

	for (i = kvm.nkeys; i > 0; i--) {
		struct kvm_key *k = &kvm.keys[i - 1];
		int order = compare_bytes(k->key, k->key_len, op->key, len);

		if (order == 0)
			return k;
		if (order < 0)
			break;
	}

	APPEND(kvm.keys, kvm.nkeys);
	memmove(&kvm.keys[i + 1], &kvm.keys[i],
		(kvm.nkeys - 1 - i) * sizeof(*kvm.keys));
	kvm.keys[i] = (struct kvm_key){ copy_of(op->key, len), len };
	return &kvm.keys[i];
}

/* Return @k as it was at @revision, or NULL if it was absent. */
static const struct gsock_kv_item *state_at(const struct kvm_key *k,
					    int64_t revision)
{
	size_t i = k->count;

	while (i && k->changes[i - 1]->mod_revision > revision)
		i--;
	if (!i || k->changes[i - 1]->flags & GSOCK_KV_DELETED)
		return NULL;
	return k->changes[i - 1];
}

/* Likewise, but also return NULL if @k is outside the range of @op. */
static const struct gsock_kv_item *selected(const struct gsock_kv_op *op,
					    const struct kvm_key *k,
					    int64_t revision)
{
	return in_range(op, k->key, k->key_len) ? state_at(k, revision) : NULL;
}

static struct kvm_lease *lease_of(int64_t id)
{
	for (size_t i = 0; i < kvm.nleases; i++)
		if (kvm.leases[i].id == id)
			return &kvm.leases[i];
	return NULL;
}

/* ---- the structure of a transaction ---- */

static bool is_comparison(const struct gsock_kv_op *op)
{
	return op->type <= GSOCK_KV_IF_VALUE;
}

static bool sets(const struct gsock_kv_op *op)
{
	return op->type == GSOCK_KV_PUT || op->type == GSOCK_KV_ADD;
}

static bool writes(const struct gsock_kv_op *op)
{
	return sets(op) || op->type == GSOCK_KV_DEL;
}

/*
 * Return whether @b follows @a on some path. It does not if the innermost transaction
 * that has both of them has its GSOCK_KV_ELSE between them.
 */
static bool both_can_run(const struct gsock_kv_op *a,
			 const struct gsock_kv_op *b)
{
	int depth = 0, lowest = 0;
	bool opposite = false;

	for (a++; a < b; a++) {
		if (a->type == GSOCK_KV_TXN)
			depth++;
		if (a->type == GSOCK_KV_END && --depth < lowest) {
			lowest = depth;
			opposite = false;
		}
		if (a->type == GSOCK_KV_ELSE && depth == lowest)
			opposite = true;
	}
	return !opposite;
}

bool kvm_writes_twice(const struct gsock_kv_op *ops, size_t count)
{
	const struct gsock_kv_op *a, *b;

	for (a = ops; count && a < ops + count; a++)
		for (b = a + 1; writes(a) && b < ops + count; b++)
			if (writes(b) && (sets(a) || sets(b)) &&
			    kvm_overlap(a, b) && both_can_run(a, b))
				return true;
	return false;
}

bool kvm_reads_own_write(const struct gsock_kv_op *ops, size_t count)
{
	const struct gsock_kv_op *a, *b;

	for (a = ops; a < ops + count; a++)
		for (b = a + 1; writes(a) && b < ops + count; b++)
			if ((b->type == GSOCK_KV_GET ||
			     b->type == GSOCK_KV_DEL) &&
			    kvm_overlap(a, b) && both_can_run(a, b))
				return true;
	return false;
}

/* Return the position of the GSOCK_KV_ELSE or GSOCK_KV_END that ends the branch at @i. */
static size_t branch_end(const struct kvm_expected *e, size_t i)
{
	int depth = 0;

	for (; i < e->count; i++) {
		uint32_t type = e->ops[i].type;

		if (!depth && (type == GSOCK_KV_ELSE || type == GSOCK_KV_END))
			break;
		if (type == GSOCK_KV_TXN)
			depth++;
		if (type == GSOCK_KV_END)
			depth--;
	}
	return i;
}

/* ---- comparisons ---- */

static bool holds(const struct gsock_kv_op *op,
		  const struct gsock_kv_item *item)
{
	const int64_t fields[] = {
		[GSOCK_KV_IF_VERSION] = item->version,
		[GSOCK_KV_IF_CREATE_REVISION] = item->create_revision,
		[GSOCK_KV_IF_MOD_REVISION] = item->mod_revision,
		[GSOCK_KV_IF_LEASE] = item->lease,
	};
	int order = 0;

	if (op->type == GSOCK_KV_IF_VALUE)
		order = compare_bytes(item->value, item->len, op->value,
				      op->len);
	else if (fields[op->type] != op->num)
		order = fields[op->type] < op->num ? -1 : 1;

	if (op->flags & GSOCK_KV_LESS)
		return order < 0;
	if (op->flags & GSOCK_KV_GREATER)
		return order > 0;
	if (op->flags & GSOCK_KV_NOT_EQUAL)
		return order != 0;
	return order == 0;
}

static bool is_true(const struct gsock_kv_op *op)
{
	static const struct gsock_kv_item absent;
	bool found = false;

	for (size_t i = 0; i < kvm.nkeys; i++) {
		const struct gsock_kv_item *item =
			selected(op, &kvm.keys[i], kvm.revision);

		if (item && !holds(op, item))
			return false;
		if (item)
			found = true;
	}
	return found || (op->type != GSOCK_KV_IF_VALUE && holds(op, &absent));
}

/* ---- operations ---- */

static void refuse(struct kvm_expected *e, int error)
{
	for (size_t i = 0; i < e->nerrors; i++)
		if (e->errors[i] == error)
			return;
	e->errors[e->nerrors++] = error;
}

static struct gsock_kv_response *respond(struct kvm_expected *e,
					 const struct gsock_kv_op *op)
{
	struct gsock_kv_response *r =
		APPEND(e->responses, e->result.nresponses);

	r->op = op - e->ops;
	return r;
}

static void return_item(struct kvm_expected *e, struct gsock_kv_response *r,
			const struct gsock_kv_item *item)
{
	struct gsock_kv_item *copy = APPEND(e->items, e->result.count);

	*copy = *item;
	copy->op = r->op;
	copy->prev = NULL;
	if (e->ops[r->op].flags & GSOCK_KV_KEYS_ONLY)
		copy->len = 0;
	r->count++;
}

/* Record a change of @k in the next revision. The caller fills in the rest. */
static struct gsock_kv_item *change(struct kvm_expected *e, struct kvm_key *k)
{
	struct gsock_kv_item *item = sim_alloc(sizeof(*item));

	e->result.revision = kvm.revision + 1;
	*item = (struct gsock_kv_item){
		.key = k->key,
		.key_len = k->key_len,
		.mod_revision = e->result.revision,
		.prev = state_at(k, NOW),
	};
	*APPEND(k->changes, k->count) = item;
	*APPEND(kvm.events, kvm.nevents) = item;
	return item;
}

static void undo_changes(void)
{
	while (kvm.nevents &&
	       kvm.events[kvm.nevents - 1]->mod_revision > kvm.revision) {
		const struct gsock_kv_item *item = kvm.events[--kvm.nevents];
		struct gsock_kv_op op =
			GET(item->key, .key_len = item->key_len);

		key_of(&op)->count--;
	}
}

static void run_get(struct kvm_expected *e, const struct gsock_kv_op *op,
		    struct gsock_kv_response *r)
{
	bool counts = op->flags & (GSOCK_KV_COUNT | GSOCK_KV_COUNT_ONLY);

	if (op->revision > kvm.revision)
		refuse(e, -ENXIO);
	if (op->revision && op->revision < kvm.compacted)
		refuse(e, -ERANGE);

	for (size_t i = 0; i < kvm.nkeys; i++) {
		const struct gsock_kv_item *item =
			selected(op, &kvm.keys[i], op->revision ?: NOW);

		if (!item || (op->lease && item->lease != op->lease))
			continue;
		r->keys++;
		if (op->flags & GSOCK_KV_COUNT_ONLY)
			continue;
		if (op->num && r->keys > op->num)
			r->more = e->result.more = true;
		else
			return_item(e, r, item);
	}
	if (!counts)
		r->keys = r->count;
}

/* Return @old plus @addend. The tests use only values that are clearly numbers or not. */
static int64_t sum_of(struct kvm_expected *e, const struct gsock_kv_item *old,
		      int64_t addend)
{
	int64_t sum;
	char *end;

	if (!old)
		return addend;
	sum = strtoll(old->value, &end, 10);
	if (!old->len || end != old->value + old->len ||
	    __builtin_add_overflow(sum, addend, &sum))
		refuse(e, -EDOM);
	return sum;
}

static void run_set(struct kvm_expected *e, const struct gsock_kv_op *op,
		    struct gsock_kv_response *r)
{
	struct gsock_kv_item *item = change(e, key_of(op));
	const struct gsock_kv_item *old = item->prev;
	char text[24];

	if (op->lease && !lease_of(op->lease))
		refuse(e, -ESRCH);
	if (!old && op->flags & (GSOCK_KV_IGNORE_VALUE | GSOCK_KV_IGNORE_LEASE))
		refuse(e, -ENOENT);

	item->create_revision = old ? old->create_revision : item->mod_revision;
	item->version = old ? old->version + 1 : 1;
	item->lease = op->lease;
	if (old &&
	    (op->type == GSOCK_KV_ADD || op->flags & GSOCK_KV_IGNORE_LEASE))
		item->lease = old->lease;

	if (op->type == GSOCK_KV_ADD) {
		r->num = sum_of(e, old, op->num);
		item->len = sprintf(text, "%lld", (long long)r->num);
		item->value = copy_of(text, item->len);
	} else if (old && op->flags & GSOCK_KV_IGNORE_VALUE) {
		item->len = old->len;
		item->value = old->value;
	} else {
		item->len = op->len;
		item->value = copy_of(op->value, op->len);
	}

	if (old && op->flags & GSOCK_KV_PREV)
		return_item(e, r, old);
}

/* Delete the keys of the range of @op, or only those of its lease. */
static void run_delete(struct kvm_expected *e, const struct gsock_kv_op *op,
		       struct gsock_kv_response *r)
{
	for (size_t i = 0; i < kvm.nkeys; i++) {
		const struct gsock_kv_item *old =
			selected(op, &kvm.keys[i], NOW);

		if (!old || (op->lease && old->lease != op->lease))
			continue;
		change(e, &kvm.keys[i])->flags = GSOCK_KV_DELETED;
		r->keys++;
		if (op->flags & GSOCK_KV_PREV)
			return_item(e, r, old);
	}
}

static void describe_lease(struct gsock_kv_response *r,
			   const struct kvm_lease *lease)
{
	r->lease = lease->id;
	r->ttl_ms = lease->ttl_ms;
}

/* The model cannot predict an ID that the store chooses, so @op must have one. */
static void run_grant(struct kvm_expected *e, const struct gsock_kv_op *op,
		      struct gsock_kv_response *r)
{
	size_t i;

	SIM_CHECK(op->lease && kvm.nleases < KVM_LEASES_MAX);
	if (lease_of(op->lease)) {
		refuse(e, -EEXIST);
		return;
	}

	for (i = kvm.nleases++; i && kvm.leases[i - 1].id > op->lease; i--)
		kvm.leases[i] = kvm.leases[i - 1];
	kvm.leases[i] = (struct kvm_lease){ op->lease, op->num };
	describe_lease(r, &kvm.leases[i]);
}

static void run_on_lease(struct kvm_expected *e, const struct gsock_kv_op *op,
			 struct gsock_kv_response *r)
{
	const struct gsock_kv_op keys = LIST("", .lease = op->lease);
	struct kvm_lease *lease = lease_of(op->lease);

	if (!lease) {
		refuse(e, -ESRCH);
		return;
	}
	if (op->type != GSOCK_KV_REVOKE) {
		describe_lease(r, lease);
		return;
	}

	run_delete(e, &keys, r);
	for (kvm.nleases--; lease < kvm.leases + kvm.nleases; lease++)
		lease[0] = lease[1];
}

static void run_leases(struct kvm_expected *e, const struct gsock_kv_op *op)
{
	for (size_t i = 0; i < kvm.nleases; i++) {
		struct gsock_kv_response *r;

		if (op->lease && kvm.leases[i].id <= op->lease)
			continue;
		r = respond(e, op);
		r->revision = kvm.revision;
		describe_lease(r, &kvm.leases[i]);
	}
}

static void run_compact(struct kvm_expected *e, const struct gsock_kv_op *op)
{
	if (op->revision > kvm.revision) {
		refuse(e, -ENXIO);
	} else if (!op->revision) {
		kvm.compacted = kvm.revision;
		kvm.oldest = kvm.revision + 1;
	} else if (op->revision <= kvm.compacted) {
		refuse(e, -ERANGE);
	} else {
		kvm.compacted = kvm.oldest = op->revision;
	}
}

static void run_op(struct kvm_expected *e, const struct gsock_kv_op *op)
{
	struct gsock_kv_response *r = respond(e, op);

	switch (op->type) {
	case GSOCK_KV_GET:
		run_get(e, op, r);
		break;
	case GSOCK_KV_PUT:
	case GSOCK_KV_ADD:
		run_set(e, op, r);
		break;
	case GSOCK_KV_DEL:
		run_delete(e, op, r);
		break;
	case GSOCK_KV_GRANT:
		run_grant(e, op, r);
		break;
	case GSOCK_KV_RENEW:
	case GSOCK_KV_REVOKE:
	case GSOCK_KV_TIME_TO_LIVE:
		run_on_lease(e, op, r);
		break;
	case GSOCK_KV_COMPACT:
		run_compact(e, op);
		break;
	}
	r->revision = e->result.revision;
}

/* Run the transaction whose comparisons begin at @i. Return whether one was false. */
static bool run_txn(struct kvm_expected *e, size_t i)
{
	bool failed = false;
	size_t end;

	for (; i < e->count && is_comparison(&e->ops[i]); i++)
		if (!is_true(&e->ops[i]))
			failed = true;
	if (failed) {
		i = branch_end(e, i);
		if (i < e->count && e->ops[i].type == GSOCK_KV_ELSE)
			i++;
	}

	for (end = branch_end(e, i); i < end; i++) {
		size_t n = e->result.nresponses;
		bool nested_failed;

		if (e->ops[i].type == GSOCK_KV_LEASES) {
			run_leases(e, &e->ops[i]);
			continue;
		}
		run_op(e, &e->ops[i]);
		if (e->ops[i].type != GSOCK_KV_TXN)
			continue;

		nested_failed = run_txn(e, i + 1);
		e->responses[n].failed = nested_failed;
		while (e->ops[i].type != GSOCK_KV_END ||
		       i == e->responses[n].op)
			i = branch_end(e, i + 1);
	}
	return failed;
}

struct kvm_expected *kvm_run(const struct gsock_kv_op *ops, size_t count)
{
	struct kvm_expected *e = sim_alloc(sizeof(*e));

	e->ops = ops;
	e->count = count;
	e->result.revision = kvm.revision;
	if (kvm_writes_twice(ops, count))
		refuse(e, -EINVAL);
	else
		e->result.failed = run_txn(e, 0);

	if (e->nerrors) {
		undo_changes();
		return e;
	}
	e->writes = e->result.revision > kvm.revision;
	kvm.revision = e->result.revision;
	return e;
}

void kvm_expected_free(struct kvm_expected *e)
{
	free(e->items);
	free(e->responses);
	free(e);
}

/* ---- checkers ---- */

#define SAME(what, position, expected, got, field)                           \
	do {                                                                 \
		if ((expected)->field != (got)->field)                       \
			sim_fail("%s %zu: %s is %lld instead of %lld", what, \
				 (size_t)(position), #field,                 \
				 (long long)(got)->field,                    \
				 (long long)(expected)->field);              \
	} while (0)

static void check_item(const char *what, size_t n,
		       const struct gsock_kv_item *expected,
		       const struct gsock_kv_item *got)
{
	if (compare_bytes(expected->key, expected->key_len, got->key,
			  got->key_len))
		sim_fail("%s %zu has the wrong key", what, n);
	if (compare_bytes(expected->value, expected->len, got->value, got->len))
		sim_fail("%s %zu has the wrong value", what, n);
	SIM_CHECK(!got->key[got->key_len] && !got->value[got->len]);

	SAME(what, n, expected, got, op);
	SAME(what, n, expected, got, flags);
	SAME(what, n, expected, got, version);
	SAME(what, n, expected, got, lease);
	SAME(what, n, expected, got, reserved);
	if (kvm.sharded)
		return;
	SAME(what, n, expected, got, create_revision);
	SAME(what, n, expected, got, mod_revision);
}

static void check_response(const struct kvm_expected *e, size_t n,
			   const struct gsock_kv_response *got)
{
	const struct gsock_kv_response *expected = &e->responses[n];

	SAME("response", n, expected, got, op);
	SAME("response", n, expected, got, failed);
	SAME("response", n, expected, got, more);
	SAME("response", n, expected, got, keys);
	SAME("response", n, expected, got, count);
	SAME("response", n, expected, got, lease);
	SAME("response", n, expected, got, ttl_ms);
	if (!kvm.sharded)
		SAME("response", n, expected, got, revision);

	if (e->ops[got->op].type == GSOCK_KV_TOKEN) {
		SIM_CHECK(got->num > kvm.token);
		kvm.token = got->num;
	} else if (got->lease) {
		SIM_CHECK(got->num > 0 && got->num <= got->ttl_ms);
	} else {
		SAME("response", n, expected, got, num);
	}
}

void kvm_check_error(const struct kvm_expected *e, int error)
{
	for (size_t i = 0; i < e->nerrors; i++)
		if (e->errors[i] == error)
			return;

	/* Any other error would say that the transaction had no effect. */
	if (e->may_lose && error == -EOVERFLOW)
		return;
	if (e->may_lose && !e->writes && (error == -ERANGE || error == -ENOMEM))
		return;

	if (error || e->nerrors)
		sim_fail("the error is %d instead of %d", error, e->errors[0]);
}

void kvm_check(void *expected, const struct gsock_kv_result *got)
{
	struct kvm_expected *e = expected;
	size_t items = 0, i;

	SIM_CHECK(!e->checked);
	e->checked = true;
	kvm_check_error(e, got->error);
	if (got->error)
		return;

	SAME("result", 0, &e->result, got, failed);
	SAME("result", 0, &e->result, got, nresponses);
	for (i = 0; i < got->nresponses; i++) {
		const struct gsock_kv_response *r = &got->responses[i];

		check_response(e, i, r);
		SIM_CHECK(!r->count || r->items == got->items + items);
		items += r->count;
	}

	SAME("result", 0, &e->result, got, more);
	SAME("result", 0, &e->result, got, count);
	for (i = 0; i < got->count; i++) {
		check_item("item", i, &e->items[i], &got->items[i]);
		SIM_CHECK(!got->items[i].prev);
	}
	if (!kvm.sharded)
		SAME("result", 0, &e->result, got, revision);
}

void kvm_check_copy(const struct gsock_kv_op *keys,
		    const struct gsock_kv_result *copy)
{
	size_t n = 0;

	for (size_t i = 0; i < kvm.nkeys; i++) {
		const struct gsock_kv_item *item =
			selected(keys, &kvm.keys[i], copy->revision);

		if (!item)
			continue;
		SIM_CHECK(n < copy->count);
		check_item("copied key", n, item, &copy->items[n]);
		n++;
	}
	SIM_CHECK(n == copy->count);
}

/* Return the position of the first event of @revision or later. */
static size_t first_event(int64_t revision)
{
	size_t i = kvm.nevents;

	while (i && kvm.events[i - 1]->mod_revision >= revision)
		i--;
	return i;
}

static void check_event(const struct kvm_watch *w,
			const struct gsock_kv_item *expected,
			const struct gsock_kv_item *got, int64_t oldest)
{
	check_item("event", w->events, expected, got);
	if (!(w->keys.flags & GSOCK_KV_PREV) || !expected->prev)
		SIM_CHECK(!got->prev);
	else if (got->prev)
		check_item("previous key", w->events, expected->prev,
			   got->prev);
	else
		SIM_CHECK(got->mod_revision <= oldest);
}

static void check_watch_start(struct kvm_watch *w,
			      const struct gsock_kv_result *r)
{
	SIM_CHECK(!r->count);
	SIM_CHECK(!w->keys.revision || w->keys.revision >= w->oldest);
	if (!w->keys.revision) {
		SIM_CHECK(r->revision >= w->acked);
		SIM_CHECK(r->revision <= kvm.revision);
		w->next = r->revision + 1;
	}
	w->started = true;
}

void kvm_check_watch(void *watch, const struct gsock_kv_result *r)
{
	struct kvm_watch *w = watch;
	size_t seen = 0, i;

	SIM_CHECK(!w->error);
	SIM_CHECK(kvm.auto_compacts || r->oldest <= kvm.oldest);
	if (!w->started)
		w->next = w->keys.revision;
	w->error = r->error;
	if (r->error == -ENOMEM && kvm.lacks_memory)
		return;
	if (r->error) {
		SIM_CHECK(r->error == -ERANGE && w->next < r->oldest);
		SIM_CHECK(w->may_lag || (!w->started && w->keys.revision));
		return;
	}
	if (!w->started)
		check_watch_start(w, r);

	/* Only a watch of the future may learn of a revision before its first one. */
	SIM_CHECK(r->revision >= w->next - 1 || w->next == w->keys.revision);
	SIM_CHECK(r->revision <= kvm.revision || r->revision < w->next);

	for (i = first_event(w->next); i < kvm.nevents; i++) {
		const struct gsock_kv_item *event = kvm.events[i];

		if (event->mod_revision > r->revision)
			break;
		if (!in_range(&w->keys, event->key, event->key_len))
			continue;
		if (seen == r->count)
			sim_fail("a watch lacks an event of revision %lld",
				 (long long)event->mod_revision);
		check_event(w, event, &r->items[seen++], r->oldest);
		w->events++;
	}
	SIM_CHECK(seen == r->count);
	if (r->revision >= w->next)
		w->next = r->revision + 1;
}

bool kvm_watch_complete(const struct kvm_watch *w)
{
	if (w->error)
		return true;
	if (!w->started)
		return false;

	for (size_t i = first_event(w->next); i < kvm.nevents; i++)
		if (in_range(&w->keys, kvm.events[i]->key,
			     kvm.events[i]->key_len))
			return false;
	return true;
}
