// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A quasi-copy of a range (Alonso, Barbará and Garcia-Molina, 1990).
 *
 * The mirror lists the keys, and then polls for changes, which the store withholds while
 * the copy is within its bounds. A poll may reach a replica that is cut off, so silence
 * proves nothing. Hence the mirror confirms its copy in rounds: a linearizable read
 * yields the current revision, and a poll then checks the bounds up to that revision.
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
 * @keys: selects the keys
 * @tree: the copy, a tsearch(3) tree of struct gsock_kv_item
 * @store: the ID of the store from which the copy stems
 * @revision: the copy has all changes up to this revision
 * @asked: when the current or last round began
 * @until: the revision that the current round has read, or 0
 * @exact: when the last round began that found the copy exact
 * @expires: the copy is readable before this time; 0 until the keys are listed
 * @readable: the owner has the copy, and gets its changes
 * @changes: polls for changes
 * @status: reads the revision for a round
 * @round: starts the next round
 * @expiry: expires at @expires
 */
struct gsock_kv_mirror {
	struct gsock_kv *kv;
	gsock_kv_fn *fn;
	void *arg;
	struct gsock_kv_bounds bounds;
	struct kv_selection keys;
	void *tree;
	uint64_t store;
	int64_t revision;
	uint64_t asked;
	int64_t until;
	uint64_t exact;
	uint64_t expires;
	bool readable;
	struct kv_poller changes;
	struct kv_poller status;
	struct kit_timer round;
	struct kit_timer expiry;
};

static gsock_kv_fn listed;

/* ---- the copy ---- */

static int compare_items(const void *a, const void *b)
{
	const struct gsock_kv_item *x = a, *y = b;

	return kv_compare_bytes(kv_item_key(x), kv_item_key(y));
}

/* Return a copy of @item that has its value and key in the same allocation, or NULL. */
static struct gsock_kv_item *copy_item(const struct gsock_kv_item *item)
{
	size_t value_size = item->len + 1;
	struct gsock_kv_item *copy;
	char *bytes;

	copy = malloc(sizeof(*copy) + value_size + item->key_len + 1);
	if (!copy)
		return NULL;

	bytes = (char *)(copy + 1);
	*copy = *item;
	copy->value = memcpy(bytes, item->value, value_size);
	copy->key = memcpy(bytes + value_size, item->key, item->key_len + 1);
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
		kit_kv_put_item(records, *(struct gsock_kv_item *const *)node);
}

/* Return the key @wanted of the copy, or with NULL, all keys. */
static int read_copy(struct gsock_kv_mirror *m,
		     const struct gsock_kv_item *wanted,
		     struct gsock_kv_result **result)
{
	struct kv_builder copy = {
		.head.revision = m->revision,
		.head.newest = m->revision,
		.head.store = m->store,
	};
	void **node;

	if (wanted) {
		node = tfind(wanted, &m->tree, compare_items);
		if (node)
			kit_kv_put_item(&copy.items, *node);
	} else {
		twalk_r(m->tree, put_node, &copy.items);
	}
	return kv_build(m->kv->loop, &copy, result);
}

static int stale(struct gsock_kv_mirror *m)
{
	const char *errmsg = gsock_kv_errmsg(m->kv);

	return kit_fail(m->kv->loop, -ESTALE,
			"the store has not confirmed the copy in time%s%s",
			*errmsg ? ": " : "", errmsg);
}

int gsock_kv_mirror_get(struct gsock_kv_mirror *m, const char *key,
			size_t key_len, struct gsock_kv_result **result)
{
	struct gsock_kv_item wanted = { .key = key, .key_len = key_len };

	/* The loop may not have run for a long time, so ask the clock. */
	if (kit_now(m->kv->loop) >= m->expires)
		return stale(m);

	if (!key)
		return read_copy(m, NULL, result);
	if (!key_len)
		wanted.key_len = strlen(key);
	return read_copy(m, &wanted, result);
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
	kv_poll_stop(&m->changes);
	kv_poll_stop(&m->status);
	kit_timer_stop(m->kv->loop, &m->round);
	kit_timer_stop(m->kv->loop, &m->expiry);

	tdestroy(m->tree, free);
	m->tree = NULL;
	m->expires = 0;
}

static int list_keys(struct gsock_kv_mirror *m)
{
	const struct kv_range *keys = &m->keys.op.keys;
	struct gsock_kv_op get = {
		.type = GSOCK_KV_GET,
		.key = keys->key.len ? (const char *)keys->key.data : NULL,
		.key_len = keys->key.len,
		.end = (const char *)keys->end.data,
		.end_len = keys->end.len,
	};

	m->asked = kit_now(m->kv->loop);
	return gsock_kv_start(m->kv, &get, 1, 0, -1, listed, m);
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
		err = list_keys(m);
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
	struct bases *bases = arg;

	if (bases->count < KV_BASES_MAX && !isnan(kit_kv_number(item)) &&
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
	if (b->diff && (b->any || !b->versions))
		poll->flags |= KV_ANY_BOUND;
}

static int poll_changes(struct gsock_kv_mirror *m)
{
	struct kv_poll poll = {
		.store = m->store,
		.after = m->revision,
		.until = m->until,
	};
	struct bases bases = {};
	struct wbuf range = {};
	int err;

	kit_kv_put_range(&range, &m->keys.op.keys);
	poll.ranges = kv_bytes(&range);

	set_bounds(m, &poll);
	if (poll.diff)
		twalk_r(m->tree, put_base, &bases);
	poll.bases = kv_bytes(&bases.records);

	if (range.failed || bases.records.failed)
		err = kv_no_memory(m->kv->loop);
	else
		err = kv_poll_events(&m->changes, &poll);
	free(range.data);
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

	m->revision = result->revision;
	if (m->readable && result->count)
		notify(m, result);

	/* The round ends if the copy has its revision, or the rest is within the bounds. */
	if (m->until && (result->more || m->revision >= m->until)) {
		err = confirm(m, !result->more);
		if (err)
			return err;
	}
	return poll_changes(m);
}

static void polled(struct kv_poller *poller,
		   const struct gsock_kv_result *result)
{
	struct gsock_kv_mirror *m =
		container_of(poller, struct gsock_kv_mirror, changes);

	/* The store was split meanwhile; a new list shows where the keys are. */
	if (result->error == -EXDEV)
		handle_error(m, -ERANGE);
	else
		handle_error(m, take_changes(m, result));
}

static int take_status(struct gsock_kv_mirror *m,
		       const struct gsock_kv_result *status)
{
	if (status->error)
		return status->error;
	if (status->store != m->store)
		return -ERANGE;

	m->until = status->revision;
	if (m->until <= m->revision)
		return confirm(m, true);

	/* To replace a poll that is collecting a large revision would begin that again. */
	if (m->changes.events.items.len)
		return 0;
	return poll_changes(m);
}

static void status_read(struct kv_poller *poller,
			const struct gsock_kv_result *status)
{
	struct gsock_kv_mirror *m =
		container_of(poller, struct gsock_kv_mirror, status);

	handle_error(m, take_status(m, status));
}

static void round_due(struct kit_timer *timer)
{
	struct gsock_kv_mirror *m =
		container_of(timer, struct gsock_kv_mirror, round);

	m->asked = kit_now(m->kv->loop);
	handle_error(m, kv_poll_status(&m->status));
}

/* A list is a linearizable snapshot, and so is the first round. */
static int take_list(struct gsock_kv_mirror *m,
		     const struct gsock_kv_result *list)
{
	int shard, err;

	err = store_items(m, list);
	if (err)
		return err;

	shard = router_locate(m->kv->router, &m->keys.op.keys);
	if (shard < 0)
		return shard;
	m->changes.shard = shard;
	m->status.shard = shard;
	m->store = list->store;
	m->revision = list->revision;

	err = confirm(m, true);
	if (err)
		return err;
	return poll_changes(m);
}

static void listed(void *arg, const struct gsock_kv_result *list)
{
	struct gsock_kv_mirror *m = arg;

	handle_error(m, take_list(m, list));
}

int gsock_kv_mirror_new(struct gsock_kv *kv, const struct gsock_kv_op *keys,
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
	if (!bounds.delay_ms)
		bounds.delay_ms = DELAY_DEFAULT_MS;

	/* This form of the test also refuses NaN. */
	if (!(bounds.diff >= 0))
		return kit_fail(kv->loop, -EINVAL,
				"the difference bound must not be negative");
	if (keys->revision || keys->flags & GSOCK_KV_PREV)
		return kit_fail(kv->loop, -EINVAL, "a mirror has no history");

	m = malloc(sizeof(*m));
	if (!m)
		return kv_no_memory(kv->loop);
	*m = (struct gsock_kv_mirror){
		.kv = kv,
		.fn = fn,
		.arg = arg,
		.bounds = bounds,
		.changes = { .kv = kv, .fn = polled },
		.status = { .kv = kv, .fn = status_read },
		.round.fn = round_due,
		.expiry.fn = expired,
	};

	err = kv_select(kv->loop, keys, &m->keys);
	if (!err)
		err = list_keys(m);
	if (err) {
		gsock_kv_mirror_free(m);
		return err;
	}
	*mirror = m;
	return 0;
}

void gsock_kv_mirror_free(struct gsock_kv_mirror *m)
{
	if (!m)
		return;

	reset(m);
	free(m->keys.raw.data);
	free(m);
}
