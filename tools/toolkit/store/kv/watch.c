// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The replica's side of watches and mirrors. A poll names the revision up to which the
 * client has the events, so any replica can serve it from the durable part of its history.
 * The replica holds the poll until it has events that it may not withhold.
 */
#include <math.h>
#include "kv/state.h"
#include "replica/rsm.h"

/* The most changes that a client may fall behind while the replica holds its poll. */
#define LAG_MAX 1024

/* What the replica remembers of a poll that it holds, so as to read each change once. */
enum {
	MEMO_SCANNED, /* one more than the last position that was examined; or 0 */
	MEMO_START, /* the position before the first event that is withheld */
	MEMO_VERSIONS, /* the number of revisions whose events are withheld */
	MEMO_DIFFERS, /* one of these events breaks the difference bound */
};

/**
 * struct watch - a poll that is being served
 * @kv: the replica
 * @poll: the request
 * @ranges: its ranges
 * @nranges: their number
 * @end: the durable position
 */
struct watch {
	struct kv *kv;
	struct kv_poll poll;
	struct kv_range ranges[KV_WATCH_RANGES_MAX];
	size_t nranges;
	uint64_t end;
};

static bool decode_poll(struct watch *w, struct rbuf request)
{
	struct gsock_kv_item base;
	struct rbuf ranges, bases;
	size_t nbases = 0;

	if (get_num(&request, 1) != KV_WATCH)
		return false;
	kit_kv_get_poll(&request, &w->poll);

	ranges = w->poll.ranges;
	while (w->nranges < KV_WATCH_RANGES_MAX &&
	       kit_kv_get_range(&ranges, &w->ranges[w->nranges]))
		w->nranges++;

	bases = w->poll.bases;
	while (nbases < KV_BASES_MAX && kit_kv_get_item(&bases, &base))
		nbases++;

	return rbuf_done(&request) && rbuf_done(&ranges) && rbuf_done(&bases);
}

static bool selects(const struct watch *w, const struct kv_change *c)
{
	size_t i;

	for (i = 0; i < w->nranges; i++)
		if (kv_range_has(&w->ranges[i], kv_key(c)))
			return true;
	return false;
}

/* ---- withholding events ---- */

/* Return the value of @c as a number, or NAN. */
static double number_of(struct kv *kv, const struct kv_change *c)
{
	char text[KV_NUMBER_MAX + 1] = "";
	struct gsock_kv_item item = { .value = text };
	struct rbuf value;

	if (c->size > KV_NUMBER_MAX)
		return NAN;

	value = kv_read_value(kv, c);
	memcpy(text, value.data, value.len);
	item.len = value.len;
	return kit_kv_number(&item);
}

/* Return whether @c takes its key beyond the difference bound. */
static bool differs(const struct watch *w, const struct kv_change *c)
{
	struct rbuf bases = w->poll.bases;
	struct gsock_kv_item base;
	double difference;

	while (kit_kv_get_item(&bases, &base)) {
		if (kv_compare_bytes(kv_item_key(&base), kv_key(c)))
			continue;

		/* This form of the test is also true for NaN. */
		difference = fabs(number_of(w->kv, c) - kit_kv_number(&base));
		return !(difference <= w->poll.diff);
	}
	return true;
}

static bool breaks_bounds(const struct watch *w, const uint64_t *memo)
{
	bool behind = memo[MEMO_VERSIONS] > w->poll.versions;

	if (w->poll.flags & KV_ANY_BOUND)
		return behind && memo[MEMO_DIFFERS];
	return behind || memo[MEMO_DIFFERS];
}

/* Examine the new changes. Return whether the events may no longer be withheld. */
static bool must_send(const struct watch *w, uint64_t *memo)
{
	int64_t counted = 0;
	struct kv_change c;

	/* Sending is always correct, and bounds the work that a poll can cause. */
	if (w->end - memo[MEMO_START] >= LAG_MAX)
		return true;

	/* The durable position ends a revision, so none is counted in two attempts. */
	for (; memo[MEMO_SCANNED] <= w->end; memo[MEMO_SCANNED]++) {
		if (!kv_read_change(w->kv, memo[MEMO_SCANNED], &c))
			return true;

		if (!selects(w, &c)) {
			if (!memo[MEMO_VERSIONS])
				memo[MEMO_START] = c.position;
			continue;
		}

		if (c.revision != counted)
			memo[MEMO_VERSIONS]++;
		counted = c.revision;
		if (w->poll.diff && !memo[MEMO_DIFFERS])
			memo[MEMO_DIFFERS] = differs(w, &c);
		if (breaks_bounds(w, memo))
			return true;
	}
	return false;
}

/* Return whether a purge could soon overtake the client, although it misses little (KV6). */
static bool needs_progress(const struct watch *w, const uint64_t *memo)
{
	struct kv *kv = w->kv;
	int64_t second_ago;

	/* Withholding is worth more to a mirror, which can always list the keys again. */
	if (memo[MEMO_VERSIONS])
		return w->poll.after < kv->history.compacted;

	if (kv->compactor.samples[1] <= kv->history.floor)
		return w->poll.after < kv->history.floor_revision;
	second_ago = kv_revision_at(kv, kv->compactor.samples[1]);
	return w->poll.after < second_ago;
}

/* ---- sending events ---- */

/**
 * struct batch - the events for one reply
 * @items: the events
 * @cursor: twice the position of the next change, plus 1 if the previous state of its key
 *	has been sent. A reply that ends within a revision passes this to the next poll.
 * @complete: the revision up to which no event is missing
 * @complete_len: the bytes of @items that have the events up to that revision
 */
struct batch {
	struct wbuf items;
	uint64_t cursor;
	int64_t complete;
	size_t complete_len;
};

/* Append @c to the items of @batch, unless it is full. */
static bool add_item(struct kv *kv, struct batch *batch,
		     const struct kv_change *c, unsigned int flags)
{
	size_t size = kit_kv_item_size(c->key_len, c->size);

	if (batch->items.len && batch->items.len + size > KV_PAGE_BYTES)
		return false;

	kv_put_change(kv, &batch->items, c, flags);
	return true;
}

/* Append the event @c, after the previous state if that is wanted. Return as add_item(). */
static bool add_event(const struct watch *w, struct batch *batch,
		      const struct kv_change *c)
{
	bool wants_prev = w->poll.flags & KV_WITH_PREV;
	bool has_prev = c->prev && c->position > w->kv->history.purged;
	bool sent_prev = batch->cursor % 2;
	struct kv_change prev;

	if (wants_prev && has_prev && !sent_prev &&
	    kv_read_change(w->kv, c->prev, &prev) && kv_is_live(&prev)) {
		if (!add_item(w->kv, batch, &prev, KV_ITEM_PREV))
			return false;
		batch->cursor++;
	}
	return add_item(w->kv, batch, c, 0);
}

/* Fill @batch from its cursor on. Return whether it has reached the durable position. */
static bool fill_batch(const struct watch *w, struct batch *batch)
{
	struct kv_change c;
	size_t rows;

	for (rows = 0; batch->cursor / 2 <= w->end; rows++) {
		if (!kv_read_change(w->kv, batch->cursor / 2, &c))
			return false;

		if (c.revision - 1 > batch->complete) {
			batch->complete = c.revision - 1;
			batch->complete_len = batch->items.len;
		}

		if (rows == kv_scan_max(w->kv))
			return false;
		if (selects(w, &c) && !add_event(w, batch, &c))
			return false;
		batch->cursor = 2 * (c.position + 1);
	}
	return true;
}

static void put_events(struct kv *kv, struct wbuf *reply, unsigned int flags,
		       const struct batch *batch)
{
	kv_accept(reply, flags, batch->complete, kv->history.oldest);
	put_num(reply, batch->cursor, 8);
	put_bytes(reply, batch->items.data, batch->items.len);
}

/* Reply with whole revisions from @cursor on, or if the first is too large, with a part. */
static void send_events(const struct watch *w, uint64_t cursor,
			struct wbuf *reply)
{
	struct batch batch = { .cursor = cursor, .complete = w->poll.after };

	if (fill_batch(w, &batch)) {
		batch.complete = kv_revision_at(w->kv, w->end);
		batch.cursor = 0;
	} else if (batch.complete > w->poll.after) {
		batch.items.len = batch.complete_len;
		batch.cursor = 0;
	}

	if (batch.items.failed)
		kv_fail(w->kv, -ENOMEM);
	put_events(w->kv, reply, 0, &batch);
	free(batch.items.data);
}

/* ---- polls ---- */

/* Tell the client where the history begins, instead of skipping changes (KV5). */
static bool report_compacted(struct kv *kv, struct wbuf *reply)
{
	kv_accept(reply, KV_COMPACTED, kv->revision,
		  kv->history.floor_revision + 1);
	put_num(reply, 0, 8);
	return true;
}

/* Continue the revision within which the last reply has ended. */
static bool resume(const struct watch *w, struct wbuf *reply)
{
	uint64_t next = w->poll.resume / 2;

	if (next <= w->kv->history.floor)
		return report_compacted(w->kv, reply);
	if (next > w->end)
		return false;

	send_events(w, w->poll.resume, reply);
	return true;
}

static bool serve(const struct watch *w, uint64_t *memo, struct wbuf *reply)
{
	const struct kv_poll *poll = &w->poll;
	struct batch nothing = { .complete = poll->after };
	struct kv *kv = w->kv;
	int64_t durable = kv_revision_at(kv, w->end);

	if (poll->resume)
		return resume(w, reply);
	if (poll->after > durable)
		return false;

	if (!memo[MEMO_SCANNED]) {
		if (poll->after < kv->history.floor_revision &&
		    kv->history.floor)
			return report_compacted(kv, reply);
		memo[MEMO_START] = kv_position_of(kv, poll->after);
		memo[MEMO_SCANNED] = memo[MEMO_START] + 1;
	}
	if (memo[MEMO_START] < kv->history.floor)
		return report_compacted(kv, reply);

	if (must_send(w, memo) || needs_progress(w, memo)) {
		send_events(w, 2 * (memo[MEMO_START] + 1), reply);
		return true;
	}

	/* The client has asked for a reply at this revision, and the bounds hold. */
	if (!poll->until || durable < poll->until)
		return false;
	if (memo[MEMO_VERSIONS]) {
		put_events(kv, reply, KV_MORE, &nothing);
	} else {
		nothing.complete = durable;
		put_events(kv, reply, 0, &nothing);
	}
	return true;
}

bool kv_watch(struct kv *kv, struct rbuf request, uint64_t *memo,
	      struct wbuf *reply)
{
	struct watch w = { .kv = kv };
	size_t i;

	if (!decode_poll(&w, request)) {
		kv_refuse(reply, EINVAL, "a watch request is malformed");
		return true;
	}
	for (i = 0; kv->shard.active && i < w.nranges; i++)
		if (!shard_owns(kv, &w.ranges[i], reply))
			return true;
	if (w.poll.store != rsm_store(kv->rsm)) {
		kv_refuse(reply, ERANGE, KV_REPLACED);
		return true;
	}

	/* An entry that only a minority has logged can be replaced in the next term (KV4). */
	w.end = kv_durable_position(kv);
	return serve(&w, memo, reply);
}
