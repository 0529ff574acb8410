// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Leases. Their clock is the number of ticks in the log, so all replicas delete a key
 * at the same index, and no wall clock is involved.
 */
#include <errno.h>
#include <inttypes.h>
#include "kv/state.h"
#include "replica/rsm.h"

/* The margin covers the resolution of the timers, and clocks that are 0.2 % fast. */
#define TICK_INTERVAL_MS (KV_TICK_MS + 2)

/* What a row counts against KV_WORK_MAX, besides its value. */
#define ROW_WORK 256

/*
 * Append a deletion for each key that @stmt yields. With @expiry, omit the leases that
 * have a locked key. The next tick takes any excess; only a first lease is divided.
 */
static void delete_keys(struct kv *kv, sqlite3_stmt *stmt, bool expiry,
			struct wbuf *changes)
{
	struct gsock_kv_op del = { GSOCK_KV_DEL, GSOCK_KV_DELETED };
	size_t work = 0, start = 0;
	int64_t lease = 0;
	bool locked = false;

	while (kv_row(kv, stmt)) {
		del.key = kv_text(kv, stmt, 0);
		if (expiry && lease != sqlite3_column_int64(stmt, 1)) {
			lease = sqlite3_column_int64(stmt, 1);
			start = changes->len;
			locked = false;
		}
		locked |= expiry && shard_locks(kv, &del);
		work += ROW_WORK + (locked ? 0 : sqlite3_column_int(stmt, 2));
		if (locked)
			changes->len = start;
		if (work > KV_WORK_MAX || !kv_fits(changes, &del)) {
			changes->len = start ?: changes->len;
			break;
		}
		if (!locked)
			kit_kv_put(changes, &del);
	}
	kv_reset(stmt);
}

/* Return the time to live of @op's lease, or 0. For LEASES, add the leases to the reply. */
static uint64_t find_leases(struct kv_plan *p, const struct gsock_kv_op *op)
{
	bool listing = op->type == GSOCK_KV_LEASES;
	struct gsock_kv_op item = { p->position, .key = "" };
	sqlite3_stmt *stmt;
	uint64_t ttl = 0;

	stmt = kv_bind(p->kv, KV_SQL_LEASES, "nnn", op->lease,
		       listing && !op->lease ? INT64_MAX : op->lease,
		       p->kv->ticks);
	while (!p->refused && kv_row(p->kv, stmt)) {
		item.lease = sqlite3_column_int64(stmt, 0);
		ttl = sqlite3_column_int64(stmt, 1);
		item.num = (sqlite3_column_int64(stmt, 2) - p->kv->ticks - 1) *
			   KV_TICK_MS;
		if (listing)
			kv_plan_add(p, p->reply, &item);
	}
	kv_reset(stmt);
	if (!ttl && (op->lease || !listing))
		kv_plan_refuse(p, ESRCH,
			       "lease %" PRIu64 " has ended, or never existed",
			       op->lease);
	return ttl;
}

uint64_t kv_lease_plan(struct kv_plan *p, const struct gsock_kv_op *op)
{
	struct gsock_kv_op change = { GSOCK_KV_GRANT, .key = "" };
	uint64_t first = ((uint64_t)p->kv->shard.number << SHARD_LEASE_SHIFT) +
			 p->index * GSOCK_KV_OPS_MAX;

	change.num = op->num ?: find_leases(p, op);
	change.lease = op->num ? first + p->position : op->lease;
	if (op->type == GSOCK_KV_REVOKE) {
		change.type = GSOCK_KV_REVOKE;
		kv_plan_add(p, p->changes, &change);
		delete_keys(p->kv,
			    kv_bind(p->kv, KV_SQL_LEASED, "n", op->lease),
			    false, p->changes);
	} else if (op->num || op->type == GSOCK_KV_RENEW) {
		kv_plan_add(p, p->changes, &change);
		change.type = p->position;
		kv_plan_add(p, p->reply, &change);
	}
	return change.lease;
}

/* Submit again after each interval, since the tick or its sender may be lost. */
static void tick_due(struct kit_timer *timer)
{
	struct kv *kv = container_of(timer, struct kv, timer);
	struct wbuf tick = {};

	put_num(&tick, KV_TICK, 1);
	put_num(&tick, kv->tick_id, 8);
	put_num(&tick, kit_random(kv->loop), 8);
	if (!tick.failed && rsm_senior(kv->rsm))
		rsm_submit(kv->rsm, tick.data, tick.len);
	free(tick.data);
	kit_timer_start(kv->loop, timer, TICK_INTERVAL_MS);
}

void kv_lease_arm(struct kv *kv)
{
	sqlite3_stmt *stmt = kv_bind(kv, KV_SQL_LEASES, "nnn", UINT64_C(0),
				     (uint64_t)INT64_MAX, UINT64_MAX);

	kv->timer.fn = tick_due;
	if (kv_exists(kv, stmt))
		kit_timer_start(kv->loop, &kv->timer, TICK_INTERVAL_MS);
	else
		kit_timer_stop(kv->loop, &kv->timer);
}

void kv_lease_write(struct kv *kv, const struct gsock_kv_op *change)
{
	/* The next tick may follow at once, so it does not count. */
	uint64_t ticks = 1 + (change->num + KV_TICK_MS - 1) / KV_TICK_MS;
	uint64_t end = change->type == GSOCK_KV_GRANT ? kv->ticks + ticks : 0;

	kv_row(kv, kv_bind(kv, KV_SQL_GRANT, "nnn", change->lease, change->num,
			   end));
	if (!kv->timer.pending)
		kv_lease_arm(kv);
}

void kv_lease_tick(struct kv *kv, uint64_t index, struct rbuf command)
{
	uint64_t previous = get_num(&command, 8);
	uint64_t id = get_num(&command, 8);

	/* Only a tick that names the last one is known to come a full interval later. */
	if (!rbuf_done(&command) || previous != kv->tick_id)
		return;
	kv->tick_id = id;
	kv->ticks++;
	kv_save(kv);
	kv->changes.len = 0;
	delete_keys(kv, kv_bind(kv, KV_SQL_EXPIRED, "n", kv->ticks), true,
		    &kv->changes);
	if (kv->changes.failed)
		kv->error = -ENOMEM;
	kv_write(kv, index, rbuf_of(kv->changes.data, kv->changes.len));
	kv_row(kv, kv_bind(kv, KV_SQL_REAP, "n", kv->ticks));
	kv_lease_arm(kv);
}
