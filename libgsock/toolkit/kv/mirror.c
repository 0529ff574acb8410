// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A quasi-copy of a prefix (Alonso, Barbará and Garcia-Molina, 1990).
 *
 * The mirror lists the keys, and then polls for changes, which the store withholds while
 * the copy is within its bounds. A poll may reach a replica that is cut off, so silence
 * proves nothing. Hence the mirror confirms its copy in rounds: a linearizable read
 * yields the current index, and a poll then checks the bounds up to that index.
 */
#include <errno.h>
#include <math.h>
#include <search.h>
#include "kv/client.h"
#include "port/sized.h"

#define DELAY_DEFAULT_MS 10000

/**
 * struct gsock_kv_mirror - a mirror; times are on the clock of kit_now()
 * @kv: the client
 * @fn: the owner's callback, or NULL
 * @arg: passed to @fn
 * @bounds: the permitted divergence
 * @tree: the copy, a tsearch(3) tree of struct gsock_kv_item
 * @store: the ID of the store from which the copy stems
 * @index: the copy has all changes up to this index
 * @asked: when the current or last round began
 * @until: the index that the current round has read, or 0
 * @exact: when the last round began that found the copy exact
 * @expires: the copy is readable before this time; 0 until the first round ends
 * @paging: the first page of keys has been read, but not the last
 * @readable: the owner has the copy, and gets its changes
 * @round: starts the next round; also the argument of the round's read
 * @expiry: expires at @expires
 * @prefix: selects the keys
 */
struct gsock_kv_mirror {
	struct gsock_kv *kv;
	gsock_kv_fn *fn;
	void *arg;
	struct gsock_kv_bounds bounds;
	void *tree;
	uint64_t store;
	uint64_t index;
	uint64_t asked;
	uint64_t until;
	uint64_t exact;
	uint64_t expires;
	bool paging;
	bool readable;
	struct kit_timer round;
	struct kit_timer expiry;
	char prefix[];
};

static void polled(void *arg, const struct gsock_kv_result *result);
static void page_read(void *arg, const struct gsock_kv_result *result);

/* ---- the copy ---- */

static int compare_items(const void *a, const void *b)
{
	const struct gsock_kv_item *x = a, *y = b;

	return strcmp(x->key, y->key);
}

/* Return a copy of @item that has its value and key in the same allocation, or NULL. */
static struct gsock_kv_item *copy_item(const struct gsock_kv_item *item)
{
	size_t value_size = item->len + 1;
	struct gsock_kv_item *copy;
	char *bytes;

	copy = malloc(sizeof(*copy) + value_size + strlen(item->key) + 1);
	if (!copy)
		return NULL;

	bytes = (char *)(copy + 1);
	*copy = *item;
	copy->value = memcpy(bytes, item->value, value_size);
	copy->key = strcpy(bytes + value_size, item->key);
	return copy;
}

/* Apply a key or a deletion to the copy. */
static int store_item(struct gsock_kv_mirror *m,
		      const struct gsock_kv_item *item)
{
	void **node = tfind(item, &m->tree, compare_items);
	struct gsock_kv_item *old = node ? *node : NULL;
	struct gsock_kv_item *copy;

	tdelete(item, &m->tree, compare_items);
	free(old);
	if (item->flags & GSOCK_KV_DELETED)
		return 0;

	copy = copy_item(item);
	if (!copy || !tsearch(copy, &m->tree, compare_items)) {
		free(copy);
		return kv_no_memory(m->kv->loop);
	}
	return 0;
}

static int store_items(struct gsock_kv_mirror *m,
		       const struct gsock_kv_result *result)
{
	int err = result->error;
	size_t i;

	for (i = 0; i < result->count && !err; i++)
		err = store_item(m, &result->items[i]);
	return err;
}

/* A walk visits an inner node three times; "postorder" is the visit in key order. */
static void put_node(const void *node, VISIT visit, void *records)
{
	if (visit == postorder || visit == leaf)
		kv_put_item(records, *(struct gsock_kv_item *const *)node);
}

/* Return a key of the copy, or all keys. */
static int read_copy(struct gsock_kv_mirror *m, const char *key,
		     struct gsock_kv_result **result)
{
	struct gsock_kv_result head = { .index = m->index, .store = m->store };
	struct gsock_kv_item wanted = { .key = key };
	struct wbuf records = {};
	void **node;

	if (key) {
		node = tfind(&wanted, &m->tree, compare_items);
		if (node)
			kv_put_item(&records, *node);
	} else {
		twalk_r(m->tree, put_node, &records);
	}
	return kv_result_take(m->kv->loop, &head, &records, result);
}

static int stale(struct gsock_kv_mirror *m)
{
	const char *errmsg = gsock_kv_errmsg(m->kv);

	return kit_fail(m->kv->loop, -ESTALE,
			"the store has not confirmed the copy in time%s%s",
			*errmsg ? ": " : "", errmsg);
}

int gsock_kv_mirror_get(struct gsock_kv_mirror *m, const char *key,
			struct gsock_kv_result **result)
{
	/* The loop may not have run for a long time, so ask the clock. */
	if (kit_now(m->kv->loop) >= m->expires)
		return stale(m);
	return read_copy(m, key, result);
}

/* ---- the protocol ---- */

static void notify(struct gsock_kv_mirror *m,
		   const struct gsock_kv_result *result)
{
	m->readable = !result->error;
	if (m->fn)
		m->fn(m->arg, result);
}

static void expired(struct kit_timer *timer)
{
	struct gsock_kv_mirror *m =
		container_of(timer, struct gsock_kv_mirror, expiry);

	notify(m, &(struct gsock_kv_result){ .error = stale(m) });
}

/* Drop the copy, and stop all activity. */
static void reset(struct gsock_kv_mirror *m)
{
	gsock_kv_cancel(m->kv, m);
	gsock_kv_cancel(m->kv, &m->round);
	kit_timer_stop(m->kv->loop, &m->round);
	kit_timer_stop(m->kv->loop, &m->expiry);

	tdestroy(m->tree, free);
	m->tree = NULL;
	m->expires = 0;
	m->paging = false;
}

/* Read the page of keys that follows @after. */
static int read_page(struct gsock_kv_mirror *m, const char *after)
{
	struct gsock_kv_op get = {
		.type = GSOCK_KV_GET,
		.flags = GSOCK_KV_PREFIX,
		.key = m->prefix,
		.value = after,
		.len = strlen(after),
		.num = UINT64_MAX,
	};

	m->asked = kit_now(m->kv->loop);
	return gsock_kv_start(m->kv, &get, 1, 0, -1, page_read, m);
}

/* Handle @err, which may be 0. If the history is gone, list the keys again. */
static void handle_error(struct gsock_kv_mirror *m, int err)
{
	if (!err)
		return;

	reset(m);
	if (err == -ERANGE) {
		if (m->readable)
			expired(&m->expiry);
		err = read_page(m, "");
	}
	if (err)
		notify(m, &(struct gsock_kv_result){ .error = err });
}

/* The numeric values of the copy, from which the replica measures the difference. */
struct bases {
	struct wbuf records;
	size_t count;
};

static void put_base(const void *node, VISIT visit, void *arg)
{
	const struct gsock_kv_item *item = *(struct gsock_kv_item *const *)node;
	struct gsock_kv_op op = { .value = item->value, .len = item->len };
	struct bases *bases = arg;

	if (bases->count < KV_BASES_MAX && !isnan(kit_kv_number(&op)) &&
	    (visit == postorder || visit == leaf)) {
		put_node(node, visit, &bases->records);
		bases->count++;
	}
}

/* Translate the conditions into bounds for the replica, which knows no period. */
static void set_bounds(struct gsock_kv_mirror *m, struct kv_poll *poll)
{
	const struct gsock_kv_bounds *b = &m->bounds;
	bool within_period = kit_now(m->kv->loop) < m->exact + b->period_ms;
	bool period_suffices = b->any || (!b->versions && !b->diff);

	/* The replica may withhold all changes. */
	if (within_period && period_suffices) {
		poll->versions = UINT64_MAX;
		return;
	}

	/* All conditions must hold and the period is over, so it may withhold none. */
	if (!within_period && b->period_ms && !b->any)
		return;

	poll->versions = b->versions;
	poll->diff = b->diff;
	poll->any = b->diff && (b->any || !b->versions);
}

static int poll_changes(struct gsock_kv_mirror *m)
{
	struct kv_poll poll = {
		.keys = { .flags = GSOCK_KV_PREFIX, .key = m->prefix },
		.store = m->store,
		.after = m->index,
		.until = m->until,
	};
	struct bases bases = {};
	int err;

	/* Until its first confirmation, the copy may mix pages of different indexes. */
	if (m->expires)
		set_bounds(m, &poll);
	if (poll.diff)
		twalk_r(m->tree, put_base, &bases);
	poll.bases = rbuf_of(bases.records.data, bases.records.len);

	/* This poll replaces the one that is outstanding. */
	gsock_kv_cancel(m->kv, m);
	if (bases.records.failed)
		err = kv_no_memory(m->kv->loop);
	else
		err = kv_poll(m->kv, &poll, polled, m);
	free(bases.records.data);
	return err;
}

/* End a round: the copy met the conditions at some instant after @m->asked. */
static int confirm(struct gsock_kv_mirror *m, bool exact)
{
	uint64_t next = m->asked + m->bounds.delay_ms / 2;
	struct gsock_loop *loop = m->kv->loop;
	uint64_t now = kit_now(loop), due;
	struct gsock_kv_result *all;
	int err;

	m->until = 0;
	m->exact = exact ? m->asked : m->exact;
	m->expires = m->asked + m->bounds.delay_ms;

	/* Start the next round after half the delay, or when the period ends. */
	due = m->exact + m->bounds.period_ms;
	if (due > m->asked && due < next)
		next = due;
	kit_timer_start(loop, &m->round, next > now ? next - now : 0);

	/* The confirmation may have come too late to be of use. */
	if (m->expires <= now)
		return 0;
	kit_timer_start(loop, &m->expiry, m->expires - now);

	/* If the owner has no copy, hand over all keys. */
	if (m->readable)
		return 0;
	err = read_copy(m, NULL, &all);
	if (!err) {
		notify(m, all);
		free(all);
	}
	return err;
}

/* Apply the result of a poll, and send the next poll. */
static int take_changes(struct gsock_kv_mirror *m,
			const struct gsock_kv_result *result)
{
	int err = store_items(m, result);

	if (err)
		return err;

	m->index = result->index;
	if (m->readable && result->count)
		notify(m, result);

	/* The round ends if the copy has its index, or the rest is within the bounds. */
	if (m->until && (result->more || m->index >= m->until)) {
		err = confirm(m, !result->more);
		if (err)
			return err;
	}
	return poll_changes(m);
}

static void polled(void *arg, const struct gsock_kv_result *result)
{
	struct gsock_kv_mirror *m = arg;

	handle_error(m, take_changes(m, result));
}

static void index_read(void *round, const struct gsock_kv_result *result)
{
	struct gsock_kv_mirror *m =
		container_of(round, struct gsock_kv_mirror, round);
	int err;

	m->until = result->index;
	if (result->error)
		err = result->error;
	else if (result->store != m->store)
		err = -ERANGE;
	else if (m->until <= m->index)
		err = confirm(m, true);
	else
		err = poll_changes(m);
	handle_error(m, err);
}

static void round_due(struct kit_timer *timer)
{
	struct gsock_kv_mirror *m =
		container_of(timer, struct gsock_kv_mirror, round);

	m->asked = kit_now(m->kv->loop);
	handle_error(m, kv_read_index(m->kv, m->prefix, index_read, timer));
}

/* Store a page of keys, and read the next page or begin to poll. */
static int take_page(struct gsock_kv_mirror *m,
		     const struct gsock_kv_result *result)
{
	int err = store_items(m, result);

	if (!m->paging) {
		m->store = result->store;
		m->index = result->index;
	} else if (!err && result->store != m->store) {
		err = -ERANGE;
	}
	m->paging = result->more && result->count;
	m->until = result->index;
	if (err)
		return err;

	if (m->paging)
		return read_page(m, result->items[result->count - 1].key);

	/* Unless all pages have one index, only the changes between them make a snapshot. */
	if (m->index == m->until) {
		err = confirm(m, true);
		if (err)
			return err;
	}
	return poll_changes(m);
}

static void page_read(void *arg, const struct gsock_kv_result *result)
{
	struct gsock_kv_mirror *m = arg;

	handle_error(m, take_page(m, result));
}

int gsock_kv_mirror_new(struct gsock_kv *kv, const char *prefix,
			const struct gsock_kv_bounds *given, gsock_kv_fn *fn,
			void *arg, struct gsock_kv_mirror **mirror)
{
	struct gsock_kv_bounds bounds;
	struct gsock_kv_mirror *m;
	int err;

	err = kit_copy_sized(kv->loop, "gsock_kv_bounds", &bounds,
			     sizeof(bounds), given);
	if (err)
		return err;

	/* This form of the test also refuses NaN. */
	if (!(bounds.diff >= 0))
		return kit_fail(kv->loop, -EINVAL,
				"the difference bound must not be negative");

	m = malloc(sizeof(*m) + strlen(prefix) + 1);
	if (!m)
		return kv_no_memory(kv->loop);
	*m = (struct gsock_kv_mirror){ .kv = kv, .fn = fn, .arg = arg };
	m->bounds = bounds;
	if (!m->bounds.delay_ms)
		m->bounds.delay_ms = DELAY_DEFAULT_MS;
	m->round.fn = round_due;
	m->expiry.fn = expired;
	strcpy(m->prefix, prefix);

	err = read_page(m, "");
	if (err)
		free(m);
	else
		*mirror = m;
	return err;
}

void gsock_kv_mirror_free(struct gsock_kv_mirror *m)
{
	if (m)
		reset(m);
	free(m);
}
