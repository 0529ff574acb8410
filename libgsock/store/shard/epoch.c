// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The epochs of the backup. A change belongs to the epoch in which its shard logs it,
 * except that all parts of a transaction belong to the highest epoch among the votes.
 * The table "late" has the parts that were logged after that epoch had ended.
 */
#include <errno.h>
#include "kv/state.h"
#include "replica/rsm.h"

/* The most that one request adds to the epoch, so that no client can exhaust it. */
#define STEP_MAX (1 << 24)

void shard_advance(struct kv *kv, uint64_t index, uint64_t epoch)
{
	uint64_t step;

	if (epoch <= kv->shard.epoch)
		return;

	step = epoch - kv->shard.epoch;
	kv->shard.epoch += step < STEP_MAX ? step : STEP_MAX;
	kv->shard.since = index;
	shard_save(kv);
}

bool shard_mark(struct kv *kv, uint64_t index, struct rbuf request,
		struct wbuf *reply)
{
	uint64_t epoch = get_num(&request, 8);
	bool new_epoch = get_num(&request, 1);
	struct shard *s = &kv->shard;

	if (new_epoch && epoch <= s->epoch)
		epoch = s->epoch + 1;
	if (!rbuf_done(&request))
		return false;

	if (index)
		shard_advance(kv, index, epoch);

	kit_shard_put_map(reply, &s->map);
	put_num(reply, s->epoch, 8);
	put_num(reply, s->since, 8);

	/* A transaction that has voted in an earlier epoch may still commit in it. */
	put_num(reply,
		kv_exists(kv, kv_bind(kv, KV_SQL_IN_DOUBT, "n", s->epoch)), 1);
	return true;
}

bool shard_changes(struct kv *kv, struct rbuf request, struct wbuf *reply)
{
	uint64_t after = get_num(&request, 8);
	uint64_t until = get_num(&request, 8);
	uint64_t since = get_num(&request, 8);
	uint64_t epoch = get_num(&request, 8);
	bool one_replica = get_num(&request, 1);
	struct rbuf changes;
	sqlite3_stmt *stmt;
	uint64_t index;

	if (!rbuf_done(&request))
		return false;

	/* What is not durable may still be lost, and must not reach the backup. */
	if (one_replica && rsm_durable(kv->rsm) < until) {
		kv_refuse(reply, EAGAIN, "the mark is not durable here yet");
		return true;
	}
	if (after < kv->compacted) {
		kv_refuse(reply, ERANGE, "the history has been compacted");
		return true;
	}

	stmt = kv_bind(kv, KV_SQL_HISTORY, "nn", after, until);
	while (kv_row(kv, stmt)) {
		index = sqlite3_column_int64(stmt, 0);

		/* After the mark, only the late parts belong to an earlier epoch. */
		if (index >= since &&
		    !kv_exists(kv, kv_bind(kv, KV_SQL_LATE_GET, "nn", index,
					   epoch)))
			continue;

		/* If the reply is full, the sender continues from @until. */
		changes = kv_blob(kv, stmt, 1);
		if (reply->len + changes.len > 1 + KV_RECORDS_MAX) {
			until = index - 1;
			break;
		}
		put_bytes(reply, changes.data, changes.len);
	}
	kv_reset(stmt);

	put_num(reply, until, 8);
	return true;
}
