// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Executing the calls of clients.
 *
 * The sequencer orders the calls, all replicas execute them, and the client counts the
 * replies of the voters. STORE_UNCOUNTED is the reply of a replica that has executed the
 * call but must not be counted.
 */
#include "client/origin.h"
#include "client/protocol.h"
#include "db/db.h"
#include "disk/log.h"
#include "port/invariant.h"
#include "port/port.h"
#include "port/wire.h"
#include "service/apply.h"
#include "service/batch.h"
#include "service/calls.h"
#include "service/machine.h"
#include "service/origin.h"
#include "service/polls.h"
#include "service/readers.h"
#include "service/request.h"
#include "service/space.h"
#include "service/status.h"
#include "service/version.h"
#include "state/replica.h"
#include "state/service.h"

/* Reply to a call whose client needs the replies of a majority of the voters (R2). */
static void reply_as_voter(struct rsm *r, const struct request *rq,
			   enum store_status status, uint64_t index,
			   uint64_t hash)
{
	KIT_ASSERT(r->phase == SERVING);
	KIT_ASSERT(r->disk->term == r->stream.term);

	/* Until all founders have a term, the store could be created again (R6). */
	bool established = r->storage.saved_commit_index != 0;

	/* The client counts the replies of the voters, and waits for the sequencer's. */
	if (!rsm_votes(r) && !rq->query)
		return;

	if (!established || !rsm_votes(r))
		status = STORE_UNCOUNTED;
	batch_reply_at(r, rq, status, index, hash);
}

/* Reply with @r->rejection. Like a result, it counts only if a majority returns it (SP3). */
static void reply_rejected(struct rsm *r, const struct request *rq,
			   bool as_voter)
{
	r->result.len = 0;
	put_num(&r->result, r->rejection.reason, 1);
	put_num(&r->result, r->rejection.number, 8);

	if (as_voter)
		reply_as_voter(r, rq, STORE_REJECTED, r->disk->index,
			       r->disk->hash);
	else
		batch_reply(r, rq, STORE_REJECTED, r->disk->index);
}

/* Reply with the result of the earlier attempt of @rq that was executed. */
static int reply_from_log(struct rsm *r, const struct request *rq)
{
	sqlite3_stmt *row = r->storage.sql[SQL_FIND];
	struct rbuf result;
	int found;

	found = db_step(&r->storage.db, row, "nnn", rq->since + 1, rq->client,
			rq->seq);
	if (found < 0)
		return found;

	/* A compaction has followed the sequencer's search. */
	if (!found) {
		r->rejection = (struct rejection){ STORE_EXPIRED };
		reply_rejected(r, rq, true);
		return 0;
	}

	result = db_blob(row, 1);
	put_bytes(&r->result, result.data, result.len);
	reply_as_voter(r, rq, STORE_OK, sqlite3_column_int64(row, 0),
		       sqlite3_column_int64(row, 2));
	sqlite3_reset(row);
	return result.failed ? rsm_nomem(r) : 0;
}

/* Log a write that the sequencer has numbered, whatever its outcome, and reply. */
static int write_call(struct rsm *r, const struct request *rq)
{
	const struct entry entry = {
		.term = r->disk->term,
		.kind = ENTRY_CALL,
		.client = rq->client,
		.seq = rq->seq,
		.search_from = rq->flags & STORE_RETRY ? rq->since + 1 : 0,
		.version = store_version_number(rq->version),
		.oversized = rq->oversized,
		.data = rq->data,
	};
	int err;

	err = space_make_room(r, &entry);
	if (err)
		return err;
	err = log_begin(&r->storage);
	if (err)
		return err;
	err = apply_entry(r, &entry);
	if (err)
		return err;

	if (r->rejection.reason == STORE_DUPLICATE)
		return reply_from_log(r, rq);
	if (r->rejection.reason)
		reply_rejected(r, rq, true);
	else
		reply_as_voter(r, rq, STORE_OK, r->disk->index, r->disk->hash);
	return 0;
}

int calls_query(struct rsm *r, const struct request *rq)
{
	int err;

	KIT_ASSERT(!r->install);

	/* One transaction for the batch is cheaper than one for each statement. */
	err = log_begin(&r->storage);
	if (err || rq->type == STORE_PING)
		return err;

	r->readers.executing = rq->reader;
	err = r->ops->query(r->arg, rq->data, &r->result);
	r->readers.executing = false;
	return machine_check(r, err);
}

static int read_call(struct rsm *r, const struct request *rq)
{
	int err = calls_query(r, rq);

	if (err)
		return err;

	/* Any one replica can serve a stale read, even a spare. */
	if (rq->type == STORE_STALE)
		batch_reply(r, rq, STORE_OK, r->disk->index);
	else
		reply_as_voter(r, rq, STORE_OK, r->disk->index, r->disk->hash);
	return 0;
}

/*
 * Compare the position that the client has seen with this log. Return 1 after declining
 * @rq, 0 if it may be executed, or an error. For a ping, a difference is the result.
 */
static int check_position(struct rsm *r, const struct request *rq)
{
	bool may_lag = rq->type == STORE_POLL || rq->type == STORE_WRITE;
	struct store_position seen = rq->seen;
	bool includes;
	int err;

	/* Only a write must name its store, so that no other store repeats it (N2). */
	if (!seen.store && rq->type != STORE_WRITE)
		return 0;

	/* A term is never rolled back, so this replica merely lags behind a majority. */
	if (may_lag && seen.term == r->stream.term)
		seen.index = 0;

	err = origin_includes(r, &seen, &includes);
	if (err || includes)
		return err;

	if (rq->type == STORE_PING) {
		put_num(&r->result, true, 1);
		return 0;
	}
	batch_reply(r, rq, STORE_CHANGED, 0);
	return 1;
}

/* Decline @rq because the store is on hold (N4). */
static void hold_back(struct rsm *r, const struct request *rq)
{
	/*
	 * A client that probes knows that its write was not executed, so the write
	 * need not end with an unknown outcome when the store gets its new id.
	 */
	if (rq->type == STORE_WRITE && !(rq->flags & STORE_OPERATOR))
		batch_reply(r, rq, STORE_CHANGED, 0);
	else
		status_decline(r, rq);
}

int calls_check_origin(struct rsm *r, const struct request *rq)
{
	if (origin_holds_back(r, rq, rq->type, rq->client)) {
		hold_back(r, rq);
		return 1;
	}
	return check_position(r, rq);
}

bool calls_check_version(struct rsm *r, const struct request *rq)
{
	if (version_admits(r, rq->type, rq->version))
		return true;

	reply_rejected(r, rq, request_needs_majority(rq));
	return false;
}

static int dispatch(struct rsm *r, const struct request *rq)
{
	int declined;

	if (rq->lookup)
		return reply_from_log(r, rq);
	if (rq->type == STORE_WRITE)
		return write_call(r, rq);

	if (!calls_check_version(r, rq))
		return 0;

	declined = calls_check_origin(r, rq);
	if (declined)
		return declined < 0 ? declined : 0;

	if (rq->type == STORE_POLL)
		return polls_hold(r, rq);
	return read_call(r, rq);
}

int calls_run(struct rsm *r, const struct request *rq)
{
	int err;

	r->result.len = 0;
	err = dispatch(r, rq);
	if (err)
		return err;
	return batch_flush_if_full(r);
}

int calls_execute(struct rsm *r, uint32_t query, struct rbuf body)
{
	struct request rq = { .query = query };
	unsigned int flags;
	uint64_t began_us;
	int err;

	rq.from = store_get_addr(&body);
	flags = get_num(&body, 1);
	rq.reader = flags & CALL_FROM_READER;
	rq.oversized = flags & CALL_OVERSIZED;
	rq.lookup = flags & CALL_LOOKUP;

	/* The sequencer numbers no such record, and none may be skipped. */
	if (!request_parse(&rq, body) || !request_needs_majority(&rq))
		return REJOIN;

	if (!rq.reader) {
		readers_note_contention(r);
		return calls_run(r, &rq);
	}

	began_us = kit_now_us(r->loop);
	err = calls_run(r, &rq);
	readers_charge_time(r, began_us);
	return err;
}
