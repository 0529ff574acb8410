// SPDX-License-Identifier: LGPL-2.1-or-later
/* The encoding of ranges, items, responses, pages and polls; txn.c has that of operations. */
#include <math.h>
#include "kv/codec.h"

/* Bytes in an item besides its key and its value. */
#define ITEM_OVERHEAD 43

/* ---- ranges ---- */

struct rbuf kit_kv_no_end(void)
{
	static const uint8_t highest[] = { [0 ... KV_BOUND_MAX - 1] = 0xff };

	return rbuf_of(highest, sizeof(highest));
}

static struct rbuf get_bound(struct rbuf *b)
{
	struct rbuf bound = get_blob(b);

	if (bound.len > KV_BOUND_MAX)
		b->failed = true;
	return bound;
}

void kit_kv_put_range(struct wbuf *b, const struct kv_range *range)
{
	put_blob(b, range->key.data, range->key.len);
	put_blob(b, range->end.data, range->end.len);
}

bool kit_kv_get_range(struct rbuf *b, struct kv_range *range)
{
	if (!b->len)
		return false;

	range->key = get_bound(b);
	range->end = get_bound(b);
	return !b->failed;
}

static int compare_starts(const void *a, const void *b)
{
	const struct kv_range *x = a, *y = b;

	return kv_compare_bytes(x->key, y->key);
}

size_t kit_kv_join_ranges(struct kv_range *ranges, size_t count)
{
	struct kv_range *last = ranges;
	size_t i;

	if (!count)
		return 0;

	qsort(ranges, count, sizeof(*ranges), compare_starts);
	for (i = 1; i < count; i++) {
		if (kv_before(last->end, ranges[i].key))
			*++last = ranges[i];
		else if (kv_before(last->end, ranges[i].end))
			last->end = ranges[i].end;
	}
	return last - ranges + 1;
}

/* ---- items ---- */

/* A null byte follows keys and values, so that programs can use them as strings. */
static void put_terminated(struct wbuf *b, const char *data, size_t len)
{
	put_blob(b, data, len);
	put_num(b, 0, 1);
}

static const char *get_terminated(struct rbuf *b, size_t *len)
{
	struct rbuf blob = get_blob(b);

	if (get_num(b, 1))
		b->failed = true;
	*len = blob.len;
	return (const char *)blob.data;
}

size_t kit_kv_item_size(size_t key_len, size_t value_len)
{
	return ITEM_OVERHEAD + key_len + value_len;
}

void kit_kv_put_item(struct wbuf *b, const struct gsock_kv_item *item)
{
	put_num(b, item->flags, 1);
	put_terminated(b, item->key, item->key_len);
	put_terminated(b, item->value, item->len);
	put_num(b, item->create_revision, 8);
	put_num(b, item->mod_revision, 8);
	put_num(b, item->version, 8);
	put_num(b, item->lease, 8);
}

bool kit_kv_get_item(struct rbuf *b, struct gsock_kv_item *item)
{
	if (!b->len)
		return false;

	*item = (struct gsock_kv_item){ .flags = get_num(b, 1) };
	item->key = get_terminated(b, &item->key_len);
	item->value = get_terminated(b, &item->len);
	item->create_revision = get_num(b, 8);
	item->mod_revision = get_num(b, 8);
	item->version = get_num(b, 8);
	item->lease = get_num(b, 8);

	if (!item->key_len || item->key_len > GSOCK_KV_KEY_MAX)
		b->failed = true;
	return !b->failed;
}

double kit_kv_number(const struct gsock_kv_item *item)
{
	double num;
	char *end;

	if (!item->len || item->len > KV_NUMBER_MAX)
		return NAN;

	num = strtod(item->value, &end);
	if (end == item->value)
		return NAN;

	if (*end == '\n')
		end++;
	return end == item->value + item->len ? num : NAN;
}

/* ---- responses and pages ---- */

void kit_kv_put_response(struct wbuf *b, const struct gsock_kv_response *res)
{
	unsigned int flags = 0;

	if (res->failed)
		flags |= KV_FAILED;
	if (res->more)
		flags |= KV_MORE;

	put_num(b, res->op, 2);
	put_num(b, flags, 1);
	put_num(b, res->revision, 8);
	put_num(b, res->keys, 8);
	put_num(b, res->num, 8);
	put_num(b, res->lease, 8);
	put_num(b, res->ttl_ms, 4);
}

void kit_kv_get_response(struct rbuf *b, struct gsock_kv_response *res)
{
	unsigned int flags;

	*res = (struct gsock_kv_response){ .op = get_num(b, 2) };
	flags = get_num(b, 1);
	res->failed = (flags & KV_FAILED) != 0;
	res->more = (flags & KV_MORE) != 0;
	res->revision = get_num(b, 8);
	res->keys = get_num(b, 8);
	res->num = get_num(b, 8);
	res->lease = get_num(b, 8);
	res->ttl_ms = get_num(b, 4);
}

struct kv_read kit_kv_read_of(const struct kv_op *op)
{
	struct kv_read read = {
		.keys = op->keys,
		.limit = KV_NO_LIMIT,
		.flags = op->flags & (GSOCK_KV_KEYS_ONLY | GSOCK_KV_COUNT),
	};

	/* The number and the lease of a write say nothing about its previous keys. */
	if (op->type != GSOCK_KV_GET)
		return read;

	read.lease = op->lease;
	if (op->num)
		read.limit = op->num;
	if (op->flags & GSOCK_KV_COUNT_ONLY) {
		read.limit = 0;
		read.flags |= GSOCK_KV_COUNT;
	}
	return read;
}

void kit_kv_put_read(struct wbuf *b, const struct kv_read *read)
{
	put_num(b, read->position, 8);
	put_num(b, read->limit, 8);
	put_num(b, read->lease, 8);
	put_num(b, read->flags, 2);
	kit_kv_put_range(b, &read->keys);
}

void kit_kv_get_read(struct rbuf *b, struct kv_read *read)
{
	read->position = get_num(b, 8);
	read->limit = get_num(b, 8);
	read->lease = get_num(b, 8);
	read->flags = get_num(b, 2);
	if (!kit_kv_get_range(b, &read->keys) || read->limit < 0)
		b->failed = true;
}

void kit_kv_put_page(struct wbuf *b, const struct kv_page *page)
{
	put_num(b, page->flags, 1);
	put_num(b, page->position, 8);
	put_num(b, page->keys, 4);
	put_blob(b, page->next.data, page->next.len);
	put_blob(b, page->items.data, page->items.len);
}

void kit_kv_get_page(struct rbuf *b, struct kv_page *page)
{
	page->flags = get_num(b, 1);
	page->position = get_num(b, 8);
	page->keys = get_num(b, 4);
	page->next = get_bound(b);
	page->items = get_blob(b);
}

/* ---- polls ---- */

void kit_kv_put_poll(struct wbuf *b, const struct kv_poll *poll)
{
	uint64_t diff;

	/* The difference travels as the bits of its double. */
	memcpy(&diff, &poll->diff, sizeof(diff));

	put_num(b, poll->flags, 1);
	put_num(b, poll->store, 8);
	put_num(b, poll->after, 8);
	put_num(b, poll->until, 8);
	put_num(b, poll->versions, 8);
	put_num(b, diff, 8);
	put_blob(b, poll->ranges.data, poll->ranges.len);
	put_blob(b, poll->bases.data, poll->bases.len);
	put_num(b, poll->resume, 8);
}

void kit_kv_get_poll(struct rbuf *b, struct kv_poll *poll)
{
	uint64_t diff;

	poll->flags = get_num(b, 1);
	poll->store = get_num(b, 8);
	poll->after = get_num(b, 8);
	poll->until = get_num(b, 8);
	poll->versions = get_num(b, 8);
	diff = get_num(b, 8);
	memcpy(&poll->diff, &diff, sizeof(diff));
	poll->ranges = get_blob(b);
	poll->bases = get_blob(b);
	poll->resume = get_num(b, 8);

	if (poll->after < 0 || poll->until < 0)
		b->failed = true;
}
