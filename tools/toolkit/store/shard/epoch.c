// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The epochs of the backup. A change belongs to the epoch in which its shard logs it,
 * except that all parts of a transaction belong to the highest epoch among the votes.
 * The table kv_late has the parts that were logged after that epoch had ended.
 */
#include <errno.h>
#include "kv/state.h"

/* The most that one request adds to the epoch, so that no client can exhaust it. */
#define STEP_MAX (1 << 24)

void shard_advance(struct kv *kv, uint64_t epoch)
{
	uint64_t step;

	if (epoch <= kv->shard.epoch)
		return;

	step = epoch - kv->shard.epoch;
	kv->shard.epoch += step < STEP_MAX ? step : STEP_MAX;
	kv->shard.since = kv->last;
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
		shard_advance(kv, epoch);

	kit_shard_put_map(reply, &s->map);
	put_num(reply, s->epoch, 8);
	put_num(reply, s->since, 8);

	/* A transaction that has voted in an earlier epoch may still commit in it. */
	put_num(reply,
		kv_exists(kv, kv_bind(kv, KV_SQL_IN_DOUBT, "n", s->epoch)), 1);

	put_num(reply, kv->last, 8);
	put_num(reply, kv->revision, 8);
	put_num(reply, kv->serial, 8);
	return true;
}

/**
 * struct changes_request - a SHARD_CHANGES
 * @after: the sender has the changes up to this position
 * @until: it wants none after this position
 * @since: @epoch has begun after this position
 * @epoch: it wants the changes of the epochs before this one
 */
struct changes_request {
	uint64_t after;
	uint64_t until;
	uint64_t since;
	uint64_t epoch;
};

static bool is_wanted(struct kv *kv, const struct changes_request *rq,
		      const struct kv_change *c)
{
	if (c->position <= rq->since)
		return true;

	/* After the mark, only the late parts belong to an earlier epoch (S7). */
	return kv_exists(kv, kv_bind(kv, KV_SQL_LATE_GET, "nn", c->revision,
				     rq->epoch));
}

/*
 * Append the wanted changes to @items, as far as one reply allows. That may end within a
 * transaction, since only a whole epoch takes effect. Return the position that is reached.
 */
static uint64_t put_changes(struct kv *kv, const struct changes_request *rq,
			    struct wbuf *items)
{
	sqlite3_stmt *rows = kv_bind(kv, KV_SQL_CHANGES, "n", rq->after);
	uint64_t end = MIN(rq->until, rq->after + kv_scan_max(kv));
	uint64_t position;
	struct kv_change c;
	struct rbuf value;
	size_t size;

	for (position = rq->after; position < end; position++) {
		if (!kv_next_change(kv, rows, position + 1, &c, &value))
			break;

		size = kit_kv_item_size(c.key_len, c.size);
		if (items->len && items->len + size > KV_PAGE_BYTES)
			break;

		if (is_wanted(kv, rq, &c))
			kv_put_item(items, &c, value, 0);
	}

	kv_reset(rows);
	return position;
}

bool shard_changes(struct kv *kv, struct rbuf request, struct wbuf *reply)
{
	bool durable_only = get_num(&request, 1) & KV_DURABLE_ONLY;
	struct changes_request rq;
	struct wbuf items = {};

	rq.after = get_num(&request, 8);
	rq.until = get_num(&request, 8);
	rq.since = get_num(&request, 8);
	rq.epoch = get_num(&request, 8);
	if (!rbuf_done(&request) || rq.after > rq.until)
		return false;

	/* What is not durable may still be lost, and must not reach the backup (S9). */
	if (durable_only && kv_durable_position(kv) < rq.until) {
		kv_refuse(reply, EAGAIN, "the mark is not durable here yet");
		return true;
	}
	if (rq.after < kv->history.floor || rq.until > kv->last) {
		kv_refuse(reply, ERANGE, "the history has been compacted");
		return true;
	}

	put_num(reply, put_changes(kv, &rq, &items), 8);
	put_blob(reply, items.data, items.len);
	if (items.failed)
		kv_fail(kv, -ENOMEM);
	free(items.data);
	return true;
}
