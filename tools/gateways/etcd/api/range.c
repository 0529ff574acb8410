// SPDX-License-Identifier: LGPL-2.1-or-later
/* Reads of ranges. The store returns keys in byte order; the gateway filters and sorts. */
#include "api/api.h"
#include "kv/codec.h"

#define ORDER(name) ETCD__RANGE_REQUEST__SORT_ORDER__##name
#define TARGET(name) ETCD__RANGE_REQUEST__SORT_TARGET__##name

static bool has_filter(const Etcd__RangeRequest *range)
{
	return range->min_mod_revision || range->max_mod_revision ||
	       range->min_create_revision || range->max_create_revision;
}

static bool is_in_byte_order(const Etcd__RangeRequest *range)
{
	return range->sort_target == TARGET(KEY) &&
	       range->sort_order != ORDER(DESCEND);
}

/* Return how many keys have to be read from the store, or 0 for all. */
static int64_t keys_to_read(const Etcd__RangeRequest *range)
{
	if (range->limit <= 0 || range->limit == INT64_MAX || has_filter(range))
		return 0;
	if (is_in_byte_order(range))
		return range->limit;

	/* Given a target but no order, etcd sorts only the first keys, and one more. */
	return range->sort_order == ORDER(NONE) ? range->limit + 1 : 0;
}

const struct status *range_translate(const Etcd__RangeRequest *range,
				     struct gsock_kv_op *op)
{
	if (!range->key.len)
		return &status_empty_key;
	if ((unsigned int)range->sort_order > ORDER(DESCEND) ||
	    (unsigned int)range->sort_target > TARGET(VALUE))
		return &status_invalid_sort;

	op->type = GSOCK_KV_GET;
	set_range(op, range->key, range->range_end);
	op->revision = MAX(range->revision, 0);
	if (range->count_only) {
		op->flags |= GSOCK_KV_COUNT_ONLY;
		return NULL;
	}

	/* The count in the response ignores the limit and the filters. */
	op->num = keys_to_read(range);
	op->flags |= GSOCK_KV_COUNT;
	if (range->keys_only && range->sort_target != TARGET(VALUE))
		op->flags |= GSOCK_KV_KEYS_ONLY;
	return NULL;
}

/* A bound of 0 is absent. */
static bool is_within(int64_t revision, int64_t min, int64_t max)
{
	return (!min || revision >= min) && (!max || revision <= max);
}

static bool passes_filters(const Etcd__RangeRequest *range,
			   const struct gsock_kv_item *item)
{
	return is_within(item->mod_revision, range->min_mod_revision,
			 range->max_mod_revision) &&
	       is_within(item->create_revision, range->min_create_revision,
			 range->max_create_revision);
}

static int compare_numbers(int64_t a, int64_t b)
{
	if (a == b)
		return 0;
	return a < b ? -1 : 1;
}

static int compare_bytes(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
	return kv_compare_bytes(rbuf_of(a.data, a.len), rbuf_of(b.data, b.len));
}

static int compare_target(const Etcd__RangeRequest *range,
			  const Etcd__KeyValue *a, const Etcd__KeyValue *b)
{
	switch (range->sort_target) {
	case TARGET(VERSION):
		return compare_numbers(a->version, b->version);
	case TARGET(CREATE):
		return compare_numbers(a->create_revision, b->create_revision);
	case TARGET(MOD):
		return compare_numbers(a->mod_revision, b->mod_revision);
	case TARGET(VALUE):
		return compare_bytes(a->value, b->value);
	default:
		return compare_bytes(a->key, b->key);
	}
}

/* Keys with equal targets stay in byte order, in both directions. */
static int compare_kvs(const void *first, const void *second, void *arg)
{
	const Etcd__KeyValue *a = *(Etcd__KeyValue *const *)first;
	const Etcd__KeyValue *b = *(Etcd__KeyValue *const *)second;
	const Etcd__RangeRequest *range = arg;
	int order;

	if (range->sort_order == ORDER(DESCEND))
		order = compare_target(range, b, a);
	else
		order = compare_target(range, a, b);
	return order ? order : compare_bytes(a->key, b->key);
}

Etcd__RangeResponse *range_response(struct arena *arena,
				    const Etcd__RangeRequest *range,
				    const struct gsock_kv_response *read)
{
	Etcd__RangeResponse *response = NEW_MESSAGE(arena, range_response);
	Etcd__KeyValue **kvs = arena_alloc(arena, read->count * sizeof(*kvs));
	size_t count = 0, i;

	for (i = 0; i < read->count; i++)
		if (passes_filters(range, &read->items[i]))
			kvs[count++] = new_key_value(arena, &read->items[i]);

	if (!is_in_byte_order(range))
		qsort_r(kvs, count, sizeof(*kvs), compare_kvs, (void *)range);

	response->more = read->more;
	if (range->limit > 0 && count > (uint64_t)range->limit) {
		count = range->limit;
		response->more = true;
	}

	/* The values may have been read for sorting. */
	for (i = 0; range->keys_only && i < count; i++)
		kvs[i]->value.len = 0;

	response->kvs = kvs;
	response->n_kvs = count;
	response->count = read->keys;
	return response;
}
