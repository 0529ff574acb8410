// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Replies, and the pages in which a range is read. A page is bounded both in its bytes
 * and in the rows that it examines, because a replica serves nobody else meanwhile. It
 * depends only on the replicated state, so all replicas return the same page.
 */
#include <stdarg.h>
#include "kv/state.h"
#include "replica/rsm.h"

/* The size of the text of a refusal. */
#define REFUSAL_MAX 256

bool kv_low_effort(const struct kv *kv)
{
	return kv->request_flags & KV_LOW_EFFORT || rsm_serves_reader(kv->rsm);
}

size_t kv_scan_max(const struct kv *kv)
{
	return kv_low_effort(kv) ? KV_READER_SCAN_MAX : KV_SCAN_MAX;
}

void kv_refuse(struct wbuf *reply, int err, const char *fmt, ...)
{
	char text[REFUSAL_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);

	reply->len = 0;
	put_num(reply, err, 1);
	put_text(reply, text);
}

void kv_accept(struct wbuf *reply, unsigned int flags, int64_t revision,
	       int64_t oldest)
{
	reply->len = 0;
	put_num(reply, 0, 1);
	put_num(reply, flags, 1);
	put_num(reply, revision, 8);
	put_num(reply, oldest, 8);
}

void kv_put_item(struct wbuf *items, const struct kv_change *c,
		 struct rbuf value, unsigned int flags)
{
	struct gsock_kv_item item = {
		.flags = flags,
		.key = (const char *)c->key,
		.key_len = c->key_len,
		.value = (const char *)value.data,
		.len = value.len,
		.create_revision = c->created,
		.mod_revision = c->revision,
		.version = c->version,
		.lease = c->lease,
	};

	if (!kv_is_live(c))
		item.flags |= GSOCK_KV_DELETED;
	kit_kv_put_item(items, &item);
}

void kv_put_change(struct kv *kv, struct wbuf *items, const struct kv_change *c,
		   unsigned int flags)
{
	struct rbuf value = {};

	if (!(flags & GSOCK_KV_KEYS_ONLY))
		value = kv_read_value(kv, c);
	kv_put_item(items, c, value, flags & KV_ITEM_PREV);
}

/* What becomes of a key that a page has reached. */
enum verdict {
	GO_ON,
	COUNT_THE_REST,
	LEAVE_TO_NEXT_PAGE,
	END_OF_READ,
};

/* Add the key @c to @page and its @items, if @read wants it and @budget allows. */
static enum verdict take_key(struct kv *kv, struct kv_read *read,
			     const struct kv_change *c,
			     struct kv_budget *budget, struct kv_page *page,
			     struct wbuf *items)
{
	bool keys_only = read->flags & GSOCK_KV_KEYS_ONLY;
	size_t size = kit_kv_item_size(c->key_len, keys_only ? 0 : c->size);
	bool starts_later_page = budget->bytes == KV_PAGE_BYTES;

	if (!budget->rows)
		return LEAVE_TO_NEXT_PAGE;
	budget->rows--;
	if (!kv_is_live(c))
		return GO_ON;

	if (!read->limit) {
		page->flags |= KV_MORE;
		page->keys++;
		if (!(read->flags & GSOCK_KV_COUNT))
			return END_OF_READ;
		return read->lease ? GO_ON : COUNT_THE_REST;
	}

	/* A later page takes its first item whatever the size, so every read ends. */
	if (size > budget->bytes && !starts_later_page)
		return LEAVE_TO_NEXT_PAGE;
	budget->bytes -= MIN(size, budget->bytes);

	kv_put_change(kv, items, c, read->flags & GSOCK_KV_KEYS_ONLY);
	page->keys++;
	read->limit--;
	return GO_ON;
}

void kv_put_page(struct kv *kv, const struct kv_read *read,
		 struct kv_budget *budget, struct wbuf *reply)
{
	struct kv_page page = { .position = read->position };
	enum verdict verdict = GO_ON;
	struct kv_read rest = *read;
	struct wbuf items = {};
	struct kv_scan scan;
	struct kv_change c;
	size_t examined = 0;

	scan = kv_scan(kv, &read->keys, read->position, read->lease);

	/* Without a budget, it only matters whether the range has any row. */
	if (!budget->rows)
		scan.position = kv->last;

	while (verdict == GO_ON && kv_scan_next(kv, &scan, &c)) {
		verdict = take_key(kv, &rest, &c, budget, &page, &items);
		examined++;
		budget->rows -= MIN(scan.steps, budget->rows);
		scan.steps = 0;
	}
	kv_reset(scan.rows);

	if (verdict == COUNT_THE_REST) {
		page.keys += kv_count_after(kv, read, &c, &budget->rows);
		verdict = c.key_len ? LEAVE_TO_NEXT_PAGE : END_OF_READ;
		examined++;
	}

	/* The later reads of the reply get nothing, so at most one names a key. */
	if (verdict == LEAVE_TO_NEXT_PAGE) {
		page.flags |= KV_UNFINISHED;
		if (examined > 1)
			page.next = kv_key(&c);
		budget->rows = 0;
	}

	if (items.failed)
		kv_fail(kv, -ENOMEM);
	page.items = kv_bytes(&items);
	kit_kv_put_page(reply, &page);
	free(items.data);
}

void kv_page_request(struct kv *kv, struct rbuf request, struct wbuf *reply)
{
	unsigned int flags = get_num(&request, 1);
	bool durable_only = flags & KV_DURABLE_ONLY;
	uint64_t store = get_num(&request, 8);
	struct kv_budget budget;
	struct kv_read read;

	kit_kv_get_read(&request, &read);
	if (!rbuf_done(&request)) {
		kv_refuse(reply, EINVAL, "a request for a page is malformed");
		return;
	}
	if (store != rsm_store(kv->rsm)) {
		kv_refuse(reply, ERANGE, KV_REPLACED);
		return;
	}

	/* What is not durable here may differ from what the first page came from (KV3). */
	if (durable_only && read.position > kv_durable_position(kv)) {
		kv_refuse(reply, EAGAIN, "no replica has the next page yet");
		return;
	}
	if (read.position < kv->history.purged || read.position > kv->last) {
		kv_refuse(reply, ERANGE,
			  "the revision was compacted while its keys were "
			  "being read: read them again");
		return;
	}

	kv->request_flags = flags;
	budget = (struct kv_budget){ KV_PAGE_BYTES, kv_scan_max(kv) };
	put_num(reply, 0, 1);
	kv_put_page(kv, &read, &budget, reply);
}
