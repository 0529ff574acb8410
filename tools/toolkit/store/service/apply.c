// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Applying the entries of the log: rules R7, R8 and R14 of toolkit.rst.
 *
 * An entry is applied and stored in one transaction, before it is known to be durable. Its row
 * records the outcome, so the state machine runs first, and disk/log.c then stores the entry.
 */
#include "client/protocol.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "port/invariant.h"
#include "port/wire.h"
#include "service/apply.h"
#include "service/machine.h"
#include "service/origin.h"
#include "service/space.h"
#include "service/version.h"
#include "state/replica.h"
#include "state/service.h"

/* A roster takes effect as soon as it is logged (R8). */
static int apply_roster(struct rsm *r, struct rbuf data)
{
	struct disk *d = r->disk;
	struct roster roster;
	int err;

	roster_get(&data, &roster);
	if (!rbuf_done(&data) || !roster_voters(&roster))
		return log_fail_corrupt(&r->storage);

	err = origin_apply(r, &roster.origin);
	if (err)
		return err;

	d->roster = roster;
	d->roster_index = d->index;

	/* The next change waits for this one to be durable, so acknowledge now. */
	r->must_ack = true;
	r->replacing = false;
	return log_save(&r->storage);
}

/* Delete the entries before the index in @data. */
static int apply_compaction(struct rsm *r, struct rbuf data)
{
	uint64_t first = get_num(&data, 8);

	/* Another proposal may have deleted these entries already. */
	if (first <= r->storage.first || first >= r->disk->index)
		return 0;
	return machine_compact(r, first);
}

/* Reject the retry @e, unless it is certain that no earlier attempt was executed (R7). */
static int check_retry(struct rsm *r, const struct entry *e)
{
	uint64_t index;
	int err;

	err = log_find_call(&r->storage, e->search_from, e->client, e->seq,
			    &index);
	if (err)
		return err;
	if (index) {
		r->rejection.reason = STORE_DUPLICATE;
		return 0;
	}

	/*
	 * The entry may have been deleted, so the outcome is unknown. After a rollback,
	 * the next retry might not search far enough back.
	 */
	if (e->search_from < r->storage.first ||
	    e->search_from > r->disk->index)
		r->rejection.reason = STORE_EXPIRED;
	return 0;
}

/*
 * Execute the call @e, or set @r->rejection. The outcome depends only on the entry and the
 * state, so a replica that catches up decides by itself, and can outvote its source.
 */
static int apply_call(struct rsm *r, uint64_t index, const struct entry *e)
{
	int err;

	/* The search comes first, since other rejections say that no attempt has run. */
	if (e->search_from) {
		err = check_retry(r, e);
		if (err || r->rejection.reason)
			return err;
	}
	if (!version_admits(r, STORE_WRITE, store_version_of(e->version)) ||
	    !space_admits_result(r))
		return 0;

	r->call = e;
	err = r->ops->apply(r->arg, index, false, e->data, &r->result);
	r->call = NULL;
	return machine_check(r, err);
}

static int run_entry(struct rsm *r, uint64_t index, const struct entry *e)
{
	int err;

	switch (e->kind) {
	case ENTRY_CALL:
		return apply_call(r, index, e);
	case ENTRY_SUBMITTED:
		err = r->ops->apply(r->arg, index, true, e->data, &r->result);
		return machine_check(r, err);
	case ENTRY_ROSTER:
		return apply_roster(r, e->data);
	case ENTRY_COMPACT:
		return apply_compaction(r, e->data);
	case ENTRY_VERSION:
		return version_apply(r, e->data);
	case ENTRY_QUOTA:
		return space_apply_quota(r, e->data);
	default:
		return log_fail_unknown(&r->storage, e->kind);
	}
}

int apply_entry(struct rsm *r, const struct entry *e)
{
	uint64_t index = origin_next_index(r, e);
	struct wbuf *result = &r->result;
	int err;

	KIT_ASSERT(r->phase != DAMAGED);
	KIT_ASSERT(!r->install);
	KIT_ASSERT(!r->call);

	err = log_advance(&r->storage, index, e->term);
	if (err)
		return err;

	result->len = 0;
	r->rejection = (struct rejection){};
	err = run_entry(r, index, e);
	if (err)
		return err;

	KIT_ASSERT(r->disk->index == index);
	KIT_ASSERT(!r->rejection.reason || e->kind == ENTRY_CALL);

	/* One surplus byte suffices to remember that the result was too big. */
	if (result->len > GSOCK_CALL_MAX)
		result->len = GSOCK_CALL_MAX + 1;
	return log_append(&r->storage, e, r->rejection.reason,
			  rbuf_of(result->data, result->len));
}
