// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * What the sequencer sends to each follower: rules R22 and R23 of toolkit.rst.
 *
 * Each follower has a cursor and a window of its own, so it delays no other:
 *
 *	        FOLLOW            the logs agree            the end of the log
 *	NONE ----------> ASKED -------------------> LOG <=======================> LIVE
 *	                   |                        ^ |  the sequencer executes
 *	       they do not |         the last chunk | |  a record that was not sent
 *	                   '------> SNAPSHOT -------' |
 *	                               ^--------------' the next entry was deleted
 *
 * A LIVE follower gets the records of the stream, and replies to the clients. Otherwise it
 * gets entries from the log, so the sequencer keeps nothing in memory for one that lags.
 *
 * Only the fastest majority gets each record at once. The other followers get those of a few
 * milliseconds in one message, which saves them most of their commits.
 */
#include <sys/param.h>
#include "client/protocol.h"
#include "consensus/feed.h"
#include "consensus/sequencer.h"
#include "db/db.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "port/invariant.h"
#include "port/port.h"
#include "port/wire.h"
#include "service/lag.h"
#include "service/snapshot.h"
#include "state/consensus.h"
#include "state/constants.h"
#include "state/peer.h"
#include "state/quorum.h"
#include "state/replica.h"
#include "state/view.h"

/* A message takes no further record beyond this size. */
#define MESSAGE_BYTES (64 << 10)
/*
 * The records for a follower outside the fastest majority wait at most so long. Each batch
 * costs a commit and several packets, and a busy follower must have time for its receipt.
 */
#define DEFERRAL_MS 15
/* They wait only in a burst: from so many records on that are at most BURST_GAP_MS apart. */
#define BURST_RECORDS 16
#define BURST_GAP_MS 2

/* ---- messages ---- */

static struct wbuf *message_for(struct rsm *r, const struct peer *p)
{
	return &r->sequencer.messages[p - r->peers];
}

static bool window_is_open(const struct feed *feed)
{
	KIT_ASSERT(feed->received_bytes <= feed->sent_bytes);

	return feed->sent_bytes - feed->received_bytes < FEED_WINDOW;
}

/* Send the message under construction, if there is one. */
static int end_message(struct rsm *r, struct peer *p)
{
	struct wbuf *b = message_for(r, p);
	int err;

	if (!b->len && !b->failed)
		return 0;

	p->feed.sent_bytes += feed_cost(b->len);
	err = rsm_unicast(r, p, b);
	b->len = 0;
	return err;
}

/* Append the head of a record with a body of @len bytes to a message for @p. */
static int begin_record(struct rsm *r, struct peer *p, enum record_kind kind,
			uint64_t position, size_t len)
{
	struct wbuf *b = message_for(r, p);
	int err;

	if (b->len + len > MESSAGE_BYTES) {
		err = end_message(r, p);
		if (err)
			return err;
	}
	if (!b->len) {
		rsm_message(r, b, STORE_FEED);
		put_num(b, r->stream.term, 8);
	}

	put_num(b, kind, 1);
	put_num(b, position, 8);
	put_num(b, len, 4);
	return 0;
}

/* ---- snapshots ---- */

/* Append a record that has no position in the stream. */
static int put_record(struct rsm *r, struct peer *p, enum record_kind kind,
		      struct rbuf body)
{
	int err = begin_record(r, p, kind, 0, body.len);

	if (err)
		return err;
	put_bytes(message_for(r, p), body.data, body.len);
	return 0;
}

static int begin_snapshot(struct rsm *r, struct peer *p)
{
	struct wbuf summary = {};
	int err;

	p->feed.index = r->disk->index;

	err = snapshot_start(r, p, &summary);
	if (!err)
		err = put_record(r, p, RECORD_SNAPSHOT,
				 rbuf_of(summary.data, summary.len));
	free(summary.data);
	return err;
}

static int send_chunk(struct rsm *r, struct peer *p, struct snapshot *snap)
{
	struct rbuf chunk;
	int err;

	err = snapshot_next_chunk(snap, &chunk);
	if (err)
		return err;

	if (!chunk.len)
		p->feed.state = FEED_LOG;
	return put_record(r, p, RECORD_CHUNK, chunk);
}

/* The window also bounds the time for which a snapshot keeps the sequencer from the calls. */
static int send_snapshot(struct rsm *r, struct peer *p)
{
	struct snapshot *snap;
	int err = 0;

	/* A copy of a disputed state would give it a majority by chance (R16). */
	if (rsm_is_disputed(r))
		return 0;

	while (!err && p->feed.state == FEED_SNAPSHOT &&
	       window_is_open(&p->feed)) {
		snap = snapshot_find(r, p);
		err = snap ? send_chunk(r, p, snap) : begin_snapshot(r, p);
	}
	return err;
}

/* ---- the log ---- */

/* Append the entry in @row, with the commit index capped at its index, and the hash there. */
static int put_entry(struct rsm *r, struct peer *p, sqlite3_stmt *row)
{
	struct rbuf data = db_blob(row, sqlite3_column_count(row) - 1);
	uint64_t index = sqlite3_column_int64(row, LOG_INDEX);
	uint64_t commit_index = MIN(index, r->disk->commit_index);
	uint64_t hash = sqlite3_column_int64(row, LOG_HASH);
	struct wbuf *b = message_for(r, p);
	int column, err;

	if (data.failed)
		return rsm_nomem(r);
	/* Damage must not spread (R17). */
	err = log_verify_entry(&r->storage.db, row);
	if (!err && commit_index != index)
		err = log_hash(&r->storage, commit_index, &hash);
	if (!err)
		err = begin_record(r, p, RECORD_ENTRY, 0,
				   8 * (2 + LOG_HASH) + data.len);
	if (err)
		return err;

	put_num(b, commit_index, 8);
	put_num(b, hash, 8);
	for (column = 0; column < LOG_HASH; column++)
		put_num(b, sqlite3_column_int64(row, column), 8);
	put_bytes(b, data.data, data.len);

	p->feed.index = index;
	return 0;
}

/* @p has all that the sequencer has executed, and goes on with the queue. */
static int go_live(struct rsm *r, struct peer *p)
{
	struct sequencer *s = &r->sequencer;
	int err;

	KIT_ASSERT(r->disk->term == r->stream.term);

	p->feed.state = FEED_LIVE;
	p->feed.next = TAILQ_FIRST(&s->queue);

	err = begin_record(r, p, RECORD_START, r->stream.position, 2 * 8);
	put_num(message_for(r, p), r->disk->index, 8);
	put_num(message_for(r, p), s->last, 8);
	return err;
}

static int send_log(struct rsm *r, struct peer *p)
{
	sqlite3_stmt *row = r->storage.sql[SQL_FEED];
	struct feed *feed = &p->feed;
	int ret;

	if (feed->index < r->storage.first) {
		feed->state = FEED_SNAPSHOT;
		return 0;
	}
	if (!window_is_open(feed))
		return 0;

	ret = db_step(&r->storage.db, row, "n", feed->index);
	while (ret > 0) {
		ret = put_entry(r, p, row);
		if (!ret && window_is_open(feed))
			ret = db_step(&r->storage.db, row, "");
	}
	sqlite3_reset(row);

	if (ret || feed->index != r->disk->index)
		return ret;
	return go_live(r, p);
}

/* ---- the stream ---- */

static int send_queue(struct rsm *r, struct peer *p)
{
	struct feed *feed = &p->feed;
	struct stream_record *record;
	int err;

	while ((record = feed->next) && window_is_open(feed)) {
		err = begin_record(r, p, record->kind, record->position,
				   record->len);
		if (err)
			return err;
		put_bytes(message_for(r, p), record->body, record->len);

		KIT_ASSERT(record->position > feed->sent);
		feed->sent = record->position;
		feed->next = TAILQ_NEXT(record, link);
	}
	return 0;
}

void feed_append(struct rsm *r, struct stream_record *record)
{
	struct sequencer *s = &r->sequencer;
	uint64_t now = kit_now(r->loop);
	struct peer *p;

	if (now - s->appended_at > BURST_GAP_MS)
		s->burst_from = record->position;
	s->appended_at = now;

	for_each_peer(p, r)
		if (p->feed.state == FEED_LIVE && !p->feed.next)
			p->feed.next = record;
}

void feed_retire(struct rsm *r, const struct stream_record *record)
{
	struct peer *p;

	for_each_peer(p, r) {
		if (p->feed.next != record)
			continue;
		KIT_ASSERT(p->feed.state == FEED_LIVE);
		p->feed.state = FEED_LOG;
		p->feed.deferred = false;
		p->feed.next = NULL;
		p->feed.index = r->disk->index;
	}
}

/* ---- the fastest majority ---- */

/* Return whether @p, a follower, could reply to the next call. */
static bool is_live_voter(const struct rsm *r, const struct peer *p)
{
	return p->feed.state == FEED_LIVE &&
	       roster_lists(&r->disk->roster, p->name, p->disk_id);
}

static bool responds_much_later(const struct rsm *r, const struct peer *a,
				const struct peer *b)
{
	return peer_response_ms(r, a) > 2 * peer_response_ms(r, b) + 1;
}

static bool is_faster(const struct rsm *r, const struct peer *a,
		      const struct peer *b)
{
	if (responds_much_later(r, a, b) || responds_much_later(r, b, a))
		return responds_much_later(r, b, a);
	if (a->feed.received != b->feed.received)
		return a->feed.received > b->feed.received;
	return a < b;
}

void feed_defer_surplus(struct rsm *r)
{
	int needed = roster_quorum(&r->disk->roster) - 1;
	struct peer *p, *other;
	int faster;

	for_each_peer(p, r) {
		if (p->feed.state != FEED_LIVE || p->feed.deferred)
			continue;

		faster = 0;
		for_each_peer(other, r)
			if (other != p && !other->feed.deferred &&
			    is_live_voter(r, other) && is_faster(r, other, p))
				faster++;
		p->feed.deferred = faster >= needed;
	}
}

int feed_end_deferral(struct rsm *r)
{
	struct peer *p;
	int err;

	for_each_peer(p, r) {
		p->feed.deferred = false;
		err = end_message(r, p);
		if (err)
			return err;
	}
	return 0;
}

/* Return whether the followers that get each record at once may not be the fastest. */
static bool deferral_delays_calls(const struct rsm *r)
{
	const struct sequencer *s = &r->sequencer;
	const struct peer *p, *other;

	/* A record has waited for their receipts during the whole deferral. */
	if (r->stream.position < s->deferred_at)
		return true;

	for_each_peer(p, r) {
		if (p->feed.deferred || !is_live_voter(r, p))
			continue;
		for_each_peer(other, r)
			if (other->feed.deferred && is_live_voter(r, other) &&
			    responds_much_later(r, p, other))
				return true;
	}
	return false;
}

int feed_send_deferred(struct rsm *r)
{
	struct peer *p;
	int err = 0;

	if (deferral_delays_calls(r))
		err = feed_end_deferral(r);
	for_each_peer(p, r)
		if (!err)
			err = end_message(r, p);
	return err;
}

/* Send the message for @p now, or with the next batch of a follower that is deferred. */
static int send_or_defer(struct rsm *r, struct peer *p)
{
	const struct wbuf *b = message_for(r, p);
	struct sequencer *s = &r->sequencer;
	bool in_burst = s->last - s->burst_from >= BURST_RECORDS;

	/* A lone record would get no company, and should reach all disks at once. */
	if (!p->feed.deferred || !in_burst)
		return end_message(r, p);

	/* The watches at a follower must not lag. */
	if (p->polled || b->failed || b->len >= MESSAGE_BYTES)
		return end_message(r, p);

	if (b->len && !r->deferral.pending) {
		s->deferred_at = s->last;
		kit_timer_start(r->loop, &r->deferral, DEFERRAL_MS);
	}
	return 0;
}

/* ---- followers ---- */

/* Compare the log of @p, which has asked to follow, with this one. */
static int admit(struct rsm *r, struct peer *p)
{
	struct feed *feed = &p->feed;
	bool same_term = feed->last_term == r->stream.term;
	uint64_t term;
	int err;

	/* A follower executes a record before the sequencer does, so it may be ahead. */
	while (same_term && feed->index > r->disk->index &&
	       !TAILQ_EMPTY(&r->sequencer.queue)) {
		err = sequencer_execute_next(r);
		if (err)
			return err;
	}

	/* Logs that have an entry of the same term and index agree up to it (R23). */
	err = log_term(&r->storage, feed->index, &term);
	if (err)
		return err;
	if (!term || term != feed->last_term)
		feed->state = FEED_SNAPSHOT;
	else
		feed->state = FEED_LOG;
	return 0;
}

static int send_to(struct rsm *r, struct peer *p)
{
	struct feed *feed = &p->feed;
	int err = 0;

	if (feed->state == FEED_ASKED && feed->term == r->stream.term)
		err = admit(r, p);
	if (!err && feed->state == FEED_SNAPSHOT)
		err = send_snapshot(r, p);
	if (!err && feed->state == FEED_LOG)
		err = send_log(r, p);
	if (!err && feed->state == FEED_LIVE)
		err = send_queue(r, p);
	if (err)
		return err;
	return send_or_defer(r, p);
}

int feed_send(struct rsm *r)
{
	struct peer *p;
	int err;

	KIT_ASSERT(r->sequencer.active);

	snapshot_prune(r);

	for_each_peer(p, r) {
		err = send_to(r, p);
		if (err)
			return err;
	}
	return 0;
}

void feed_take_follow(struct rsm *r, struct peer *p, struct rbuf msg)
{
	struct feed feed = { .state = FEED_ASKED };
	uint64_t disk_id = get_num(&msg, 8);

	feed.term = get_num(&msg, 8);
	feed.last_term = get_num(&msg, 8);
	feed.index = get_num(&msg, 8);
	if (!rbuf_done(&msg) || !disk_id)
		return;

	/* The request is kept, since this replica may not have read the last vote yet. */
	p->disk_id = disk_id;
	p->feed = feed;
}

void feed_take_receipt(struct rsm *r, struct peer *p, struct rbuf msg)
{
	uint64_t term = get_num(&msg, 8);
	uint64_t position = get_num(&msg, 8);
	uint64_t bytes = get_num(&msg, 8);
	struct feed *feed = &p->feed;

	if (!rbuf_done(&msg) || term != feed->term || position > feed->sent ||
	    bytes > feed->sent_bytes)
		return;

	feed->received = MAX(feed->received, position);
	feed->received_bytes = MAX(feed->received_bytes, bytes);
	p->silent_ticks = 0;
}

uint64_t feed_first_needed(const struct rsm *r)
{
	uint64_t first = r->disk->index;
	const struct peer *p;

	for_each_peer(p, r) {
		if (p == rsm_self(r) || p->damaged ||
		    p->feed.state == FEED_LIVE)
			continue;

		/* A joiner may continue from its disk, at any index. */
		if (p->feed.state == FEED_NONE || p->feed.state == FEED_ASKED)
			return r->storage.first;
		first = MIN(first, p->feed.index);
	}
	return first;
}

void feed_stop(struct rsm *r)
{
	struct peer *p;
	int rank;

	snapshot_stop(r);
	kit_timer_stop(r->loop, &r->deferral);
	for (rank = 0; rank < PEERS_MAX; rank++)
		free(r->sequencer.messages[rank].data);

	for_each_peer(p, r)
		if (p->feed.term == r->stream.term)
			p->feed = (struct feed){};
}
