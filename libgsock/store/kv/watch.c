// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The replica's side of watches and mirrors. A request names the index up to which the
 * client has the changes, so any replica can serve it from the history.
 */
#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include "kv/client.h"
#include "kv/state.h"
#include "replica/rsm.h"

/* The most log entries that a client may fall behind while the replica holds its poll. */
#define LAG_MAX 1024
/* Bytes of history after which a reply ends. */
#define SCAN_MAX (4 << 20)

/* What the replica remembers of a poll that it holds, so as to read each entry once. */
enum { MEMO_INDEX, MEMO_VERSIONS, MEMO_DIFFERS };

static bool decode_poll(struct rbuf request, struct kv_poll *poll)
{
	struct gsock_kv_op base;
	uint64_t diff;
	size_t n = 0;

	if (get_num(&request, 1) != KV_WATCH)
		return false;
	poll->store = get_num(&request, 8);
	poll->after = get_num(&request, 8);
	poll->until = get_num(&request, 8);
	poll->versions = get_num(&request, 8);
	diff = get_num(&request, 8);
	memcpy(&poll->diff, &diff, sizeof(diff));
	poll->any = get_num(&request, 1);
	if (!kit_kv_get(&request, &poll->keys) ||
	    strlen(poll->keys.key) > GSOCK_KV_KEY_MAX)
		return false;
	poll->bases = request;
	while (kit_kv_get(&request, &base))
		n++;
	return rbuf_done(&request) && n <= KV_BASES_MAX &&
	       poll->after <= INT64_MAX;
}

/* Take the next change that @poll selects. */
static bool next_change(const struct kv_poll *poll, struct rbuf *changes,
			struct gsock_kv_op *change)
{
	while (kit_kv_get(changes, change))
		if (*change->key && kv_matches(&poll->keys, change->key))
			return true;
	return false;
}

/* Return whether @change takes its key beyond the difference bound. */
static bool differs(const struct kv_poll *poll,
		    const struct gsock_kv_op *change)
{
	struct rbuf bases = poll->bases;
	struct gsock_kv_op base;

	while (kit_kv_get(&bases, &base))
		if (!strcmp(base.key, change->key))
			return !(fabs(kit_kv_number(change) -
				      kit_kv_number(&base)) <= poll->diff);
	return true;
}

/* Return whether the changes up to the index @end break the bounds of @poll. */
static bool out_of_bounds(struct kv *kv, const struct kv_poll *poll,
			  uint64_t *memo, uint64_t end)
{
	uint64_t from = memo[MEMO_INDEX] ?: poll->after;
	sqlite3_stmt *stmt = kv_bind(kv, KV_SQL_HISTORY, "nn", from, end);
	bool selected, behind, broken = false;
	struct gsock_kv_op change;
	struct rbuf changes;
	size_t work = 0;

	while (!broken && kv_row(kv, stmt)) {
		changes = kv_blob(kv, stmt, 1);
		work += changes.len;
		for (selected = false; next_change(poll, &changes, &change);) {
			selected = true;
			if (!poll->diff || memo[MEMO_DIFFERS] ||
			    work > KV_WORK_MAX)
				continue;
			memo[MEMO_DIFFERS] = differs(poll, &change);
			work += poll->bases.len;
		}
		memo[MEMO_VERSIONS] += selected;
		behind = memo[MEMO_VERSIONS] > poll->versions;
		broken = poll->any ? behind && memo[MEMO_DIFFERS] :
				     behind || memo[MEMO_DIFFERS];
		/* Sending the changes is always correct, and is cheaper by now. */
		broken |= work > KV_WORK_MAX;
	}
	kv_reset(stmt);
	memo[MEMO_INDEX] = end > from ? end : from;
	return broken;
}

/* Reply with whole transactions up to the index @end, or with as many as fit. */
static void send_changes(struct kv *kv, const struct kv_poll *poll,
			 uint64_t end, struct wbuf *reply)
{
	sqlite3_stmt *stmt =
		kv_bind(kv, KV_SQL_HISTORY, "nn", poll->after, end);
	size_t scanned = 0, whole = 0;
	struct gsock_kv_op change;
	struct wbuf items = {};
	struct rbuf changes;
	uint64_t index;

	while (kv_row(kv, stmt)) {
		index = sqlite3_column_int64(stmt, 0);
		changes = kv_blob(kv, stmt, 1);
		scanned += changes.len;
		while (next_change(poll, &changes, &change)) {
			change.type = 0;
			change.num = index;
			kit_kv_put(&items, &change);
		}
		if (!rbuf_done(&changes))
			kv->error = -EBADMSG;
		if (items.len > KV_RECORDS_MAX || scanned > SCAN_MAX) {
			end = index - 1;
			break;
		}
		whole = items.len;
	}
	kv_reset(stmt);
	kv_accept(reply, 0, end);
	put_bytes(reply, items.data, whole);
	reply->failed |= items.failed;
	free(items.data);
}

bool kv_watch(struct kv *kv, struct rbuf request, uint64_t *memo,
	      struct wbuf *reply)
{
	uint64_t end = rsm_durable(kv->rsm);
	struct kv_poll poll;
	bool lagging;

	if (!decode_poll(request, &poll)) {
		kv_refuse(reply, EINVAL, "a watch request is malformed");
		return true;
	}
	if (kv->shard.active && !shard_owns(kv, &poll.keys, reply))
		return true;
	if (poll.store != rsm_store(kv->rsm)) {
		kv_refuse(reply, ERANGE,
			  "the store was forced or created again: list the "
			  "keys, and watch from there");
		return true;
	}
	if (poll.after < kv->compacted) {
		kv_refuse(reply, ERANGE,
			  "the history up to index %" PRIu64
			  " has been compacted: list the keys again, and watch "
			  "from there",
			  kv->compacted);
		return true;
	}
	if (end < poll.after)
		return false;
	/* Advance a client whose keys are quiet before compaction can overtake it. */
	lagging = end - poll.after >= LAG_MAX ||
		  end - poll.after > poll.after - kv->compacted;
	if (lagging || out_of_bounds(kv, &poll, memo, end))
		send_changes(kv, &poll, end, reply);
	else if (!poll.until || end < poll.until)
		return false;
	else if (memo[MEMO_VERSIONS])
		kv_accept(reply, KV_MORE, poll.after);
	else
		kv_accept(reply, 0, end);
	return true;
}
