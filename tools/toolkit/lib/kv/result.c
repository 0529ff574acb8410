// SPDX-License-Identifier: LGPL-2.1-or-later
/* Results for the program: one allocation that has all arrays, keys and values. */
#include "kv/client.h"

unsigned int kv_take_head(struct route_part *part, struct gsock_kv_result *head)
{
	unsigned int flags = get_num(&part->reply, 1);

	head->failed = (flags & KV_FAILED) != 0;
	head->revision = get_num(&part->reply, 8);
	head->oldest = get_num(&part->reply, 8);
	head->newest = head->revision;
	head->store = part->store;

	if (head->revision < 0 || head->oldest < 0)
		part->reply.failed = true;
	return flags;
}

void kv_builder_reset(struct kv_builder *b)
{
	if (b->size)
		LIST_REMOVE(b, link);
	free(b->responses.data);
	free(b->items.data);
	*b = (struct kv_builder){};
}

/* Have the new items of @b count against @limit. */
static void measure(struct kv_builder *b, struct kv_result_limit *limit)
{
	struct rbuf rest = kv_bytes(&b->items);
	struct gsock_kv_item item;

	get_bytes(&rest, b->measured);
	if (!rest.len)
		return;
	if (!b->size)
		LIST_INSERT_HEAD(&limit->builders, b, link);

	b->measured = b->items.len;
	b->size += rest.len;
	while (kit_kv_get_item(&rest, &item))
		b->size += limit->item_bytes;
}

bool kv_exceeds_limit(struct kv_builder *b, struct kv_result_limit *limit)
{
	const struct kv_builder *other;
	size_t total = 0;

	if (!limit)
		return false;

	measure(b, limit);

	/*
	 * Larger results fail first, but only with their next pages. Were @b to wait
	 * for that, results of graded sizes would let it grow far beyond the limit.
	 */
	LIST_FOREACH(other, &limit->builders, link)
		if (other->size <= b->size)
			total += other->size;
	return total > limit->max;
}

/* Count the items in @encoded, and those that are previous states. Return its validity. */
static bool count_items(struct rbuf encoded, size_t *count, size_t *previous)
{
	struct gsock_kv_item item;

	while (kit_kv_get_item(&encoded, &item)) {
		if (item.flags & KV_ITEM_PREV)
			++*previous;
		else
			++*count;
	}
	return rbuf_done(&encoded);
}

/* Decode @encoded into the array @items, and the previous states into @previous. */
static void decode_items(struct rbuf encoded, struct gsock_kv_item *items,
			 struct gsock_kv_item *previous)
{
	const struct gsock_kv_item *prev = NULL;
	struct gsock_kv_item item;

	while (kit_kv_get_item(&encoded, &item)) {
		if (item.flags & KV_ITEM_PREV) {
			item.flags = 0;
			prev = previous;
			*previous++ = item;
		} else {
			item.prev = prev;
			prev = NULL;
			*items++ = item;
		}
	}
}

/* Divide @items among the responses, whose counts add up to their number. */
static void assign_items(struct gsock_kv_response *responses, size_t count,
			 struct gsock_kv_item *items)
{
	size_t i, j;

	for (i = 0; i < count; i++) {
		responses[i].items = items;
		for (j = 0; j < responses[i].count; j++)
			items++->op = responses[i].op;
	}
}

static int build(struct gsock_loop *loop, const struct kv_builder *b,
		 struct gsock_kv_result **out)
{
	struct rbuf responses = kv_bytes(&b->responses);
	struct rbuf encoded = kv_bytes(&b->items);
	size_t count = 0, previous = 0;
	struct gsock_kv_result *result;
	struct gsock_kv_response *res;
	struct gsock_kv_item *items;

	if (b->items.failed || b->responses.failed)
		return kv_no_memory(loop);
	if (!count_items(encoded, &count, &previous))
		return kv_malformed(loop);

	result = malloc(sizeof(*result) + responses.len +
			(count + previous) * sizeof(*items) + encoded.len);
	if (!result)
		return kv_no_memory(loop);

	*result = b->head;
	res = memcpy(result + 1, responses.data, responses.len);
	result->responses = res;
	result->nresponses = responses.len / sizeof(*res);

	items = (struct gsock_kv_item *)(res + result->nresponses);
	result->items = items;
	result->count = count;

	encoded.data =
		memcpy(items + count + previous, encoded.data, encoded.len);
	decode_items(encoded, items, items + count);
	assign_items(res, result->nresponses, items);
	*out = result;
	return 0;
}

int kv_build(struct gsock_loop *loop, struct kv_builder *b,
	     struct gsock_kv_result **result)
{
	int err = build(loop, b, result);

	kv_builder_reset(b);
	return err;
}
