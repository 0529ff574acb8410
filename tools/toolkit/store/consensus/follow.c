// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Following the sequencer of the open term: rules R20 and R23 of toolkit.rst.
 *
 * A follower names the end of its log. If the sequencer's log does not continue that, it
 * first gets a snapshot (install.c). It then gets the entries that it lacks, a start
 * record, and from there on the stream of calls and proposals. Whenever it falls behind,
 * it gets entries and a start record again. Its receipts say what it has read, not what
 * it has committed, and serve only for flow control and for R22.
 */
#include "client/protocol.h"
#include "consensus/ack.h"
#include "consensus/failover.h"
#include "consensus/feed.h"
#include "consensus/follow.h"
#include "consensus/install.h"
#include "consensus/sequencer.h"
#include "consensus/term.h"
#include "disk/log.h"
#include "port/invariant.h"
#include "port/port.h"
#include "port/wire.h"
#include "service/apply.h"
#include "service/batch.h"
#include "service/calls.h"
#include "service/space.h"
#include "state/consensus.h"
#include "state/peer.h"
#include "state/replica.h"
#include "state/view.h"

int follow_start(struct rsm *r)
{
	const struct peer *sequencer = rsm_sequencer_peer(r);
	struct wbuf b = {};
	int err;

	KIT_ASSERT(rsm_term_is_open(r));
	KIT_ASSERT(!r->sequencer.active);
	KIT_ASSERT(r->disk->current_term <= r->stream.term);

	if (!sequencer)
		return term_close(r);

	/*
	 * The disk is about to get entries of this term, and takes part in no earlier one.
	 * An empty disk stays unused until it commits the current term with its snapshot.
	 */
	if (r->disk->term &&
	    (r->disk->current_term != r->stream.term || r->disk->copied)) {
		r->disk->current_term = r->stream.term;
		r->disk->copied = false;
		err = log_begin(&r->storage);
		if (!err)
			err = log_save(&r->storage);
		if (err)
			return err;
	}

	rsm_message(r, &b, STORE_FOLLOW);
	put_num(&b, r->disk->disk_id, 8);
	put_num(&b, r->stream.term, 8);
	put_num(&b, r->disk->term, 8);
	put_num(&b, r->disk->index, 8);
	err = rsm_unicast(r, sequencer, &b);
	free(b.data);
	return err;
}

/* ---- executing records ---- */

/* Log and apply @entry, for which no client awaits a reply. */
static int log_without_reply(struct rsm *r, const struct entry *entry)
{
	int err;

	err = space_make_room(r, entry);
	if (err)
		return err;

	err = log_begin(&r->storage);
	if (err)
		return err;
	err = apply_entry(r, entry);
	if (err)
		return err;
	return batch_flush_if_full(r);
}

/* Log the entry that a replica has proposed. */
static int take_proposal(struct rsm *r, struct rbuf b)
{
	struct entry entry = { .term = r->disk->term };
	uint64_t commit_index = get_num(&b, 8);
	uint64_t commit_hash = get_num(&b, 8);
	int err;

	entry.kind = get_num(&b, 1);

	/* The sequencer has checked the term and the roster of the proposer. */
	get_bytes(&b, 2 * 8);
	entry.data = b;
	if (b.failed)
		return REJOIN;

	r->dirty = true;
	err = ack_learn_commit_index(r, commit_index, commit_hash);
	if (err)
		return err;
	return log_without_reply(r, &entry);
}

int follow_execute(struct rsm *r, enum record_kind kind, struct rbuf body,
		   uint32_t query)
{
	/* A record follows a log that has all earlier ones of its term (R20). */
	KIT_ASSERT(r->phase == SERVING);
	KIT_ASSERT(r->stream.live);
	KIT_ASSERT(r->disk->term == r->stream.term);

	if (kind == RECORD_PROPOSAL)
		return take_proposal(r, body);
	return calls_execute(r, query, body);
}

/* Log and apply an entry of the sequencer's log. */
static int take_entry(struct rsm *r, struct rbuf b)
{
	uint64_t commit_index = get_num(&b, 8);
	uint64_t commit_hash = get_num(&b, 8);
	uint64_t index = get_num(&b, 8);
	struct entry entry;
	uint64_t own_hash;
	int err;

	entry.term = get_num(&b, 8);
	entry.kind = get_num(&b, 8);
	entry.client = get_num(&b, 8);
	entry.seq = get_num(&b, 8);
	entry.search_from = get_num(&b, 8);
	entry.version = get_num(&b, 8);
	entry.oversized = get_num(&b, 8);
	entry.data = b;
	if (b.failed || index != r->disk->index + 1 ||
	    entry.term < r->disk->term || entry.term > r->stream.term)
		return REJOIN;

	r->stream.live = false;
	r->dirty = true;
	err = log_without_reply(r, &entry);
	if (err || commit_index <= r->disk->commit_index)
		return err;

	/* If the entries have led to another state here, the ACKs will settle it (R16). */
	err = log_hash(&r->storage, commit_index, &own_hash);
	if (own_hash && own_hash == commit_hash)
		r->disk->commit_index = commit_index;
	return err;
}

/* The log is complete, and the stream continues after @position. */
static int take_start(struct rsm *r, uint64_t position, struct rbuf b)
{
	uint64_t index = get_num(&b, 8);
	uint64_t last = get_num(&b, 8);

	if (!rbuf_done(&b) || index != r->disk->index ||
	    r->disk->term != r->stream.term)
		return REJOIN;

	r->stream.live = true;
	r->stream.position = position;
	if (r->phase == CATCHING_UP) {
		r->stream.current_at = last;
		ack_serve(r);
	}
	return 0;
}

static int take_record(struct rsm *r, enum record_kind kind, uint64_t position,
		       struct rbuf body)
{
	/* Nothing can be logged in the transaction of a snapshot. */
	if (r->install && kind != RECORD_SNAPSHOT && kind != RECORD_CHUNK)
		return REJOIN;

	switch (kind) {
	case RECORD_CALL:
	case RECORD_PROPOSAL:
		/* The logs of a term are prefixes of one sequence only without gaps (R20). */
		if (!r->stream.live || position != r->stream.position + 1)
			return REJOIN;
		r->stream.position = position;
		return follow_execute(r, kind, body, 0);
	case RECORD_ENTRY:
		return take_entry(r, body);
	case RECORD_START:
		return take_start(r, position, body);
	case RECORD_SNAPSHOT:
		/* The others count on a replica that serves until its socket leaves. */
		if (r->phase == SERVING)
			return REJOIN;
		return install_start(r, body);
	case RECORD_CHUNK:
		return install_take_chunk(r, body);
	default:
		return REJOIN;
	}
}

/* ---- messages ---- */

static bool is_read(enum record_kind kind, struct rbuf body)
{
	/* The address of the client and the flags precede the request. */
	store_get_addr(&body);
	get_num(&body, 1);
	return kind == RECORD_CALL && get_num(&body, 1) != STORE_WRITE;
}

/* Confirm @records before they are executed, if the sequencer waits for that. */
static int send_receipt(struct rsm *r, const struct peer *p,
			struct rbuf records)
{
	struct stream *stream = &r->stream;
	uint64_t awaited = 0;
	struct wbuf b = {};
	int err;

	while (records.len && !records.failed) {
		enum record_kind kind = get_num(&records, 1);
		uint64_t position = get_num(&records, 8);
		struct rbuf body = get_blob(&records);

		if (kind <= RECORD_PROPOSAL && !is_read(kind, body))
			awaited = position;
	}
	if (!awaited && stream->bytes - stream->confirmed < FEED_WINDOW / 4)
		return 0;

	stream->confirmed = stream->bytes;
	rsm_message(r, &b, STORE_RECEIPT);
	put_num(&b, stream->term, 8);
	put_num(&b, awaited, 8);
	put_num(&b, stream->bytes, 8);
	err = rsm_unicast(r, p, &b);
	free(b.data);
	return err;
}

int follow_take_feed(struct rsm *r, const struct peer *p, struct rbuf msg,
		     size_t len)
{
	struct stream *stream = &r->stream;
	uint64_t term = get_num(&msg, 8);
	int err;

	/* After its hello, a replica must log nothing that the hello lacks (R20). */
	if (!rsm_term_is_open(r) || term != stream->term ||
	    !kit_addr_equal(p->addr, stream->sequencer)) {
		failover_note_late_feed(r, p, term, len);
		return 0;
	}

	failover_note_activity(r);
	stream->bytes += feed_cost(len);
	err = send_receipt(r, p, msg);

	while (!err && msg.len) {
		enum record_kind kind = get_num(&msg, 1);
		uint64_t position = get_num(&msg, 8);
		struct rbuf body = get_blob(&msg);

		err = msg.failed ? REJOIN :
				   take_record(r, kind, position, body);
	}
	if (err)
		return err;

	/* It now has every call that was complete when it began to follow (R24). */
	if (stream->live && stream->position >= stream->current_at)
		r->was_current = true;
	return 0;
}
