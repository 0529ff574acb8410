// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The origin of a store's numbers: rules N1 to N4 in toolkit.rst.
 *
 * A recovery by an operator takes the store back to an earlier state, so the store would
 * hand out numbers that clients already have. It is therefore renumbered: it gets a new
 * id, and its log indexes and the numbers of its state machine continue from the time of
 * day in microseconds. The replicas read no clock; the operator's request has that number.
 *
 * The origin (struct store_origin) is a part of the roster. So it changes by a log entry,
 * one change at a time, and reaches every disk together with the roster.
 */
#include <stdio.h>
#include <sys/param.h>
#include "client/origin.h"
#include "client/protocol.h"
#include "consensus/propose.h"
#include "db/db.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "port/wire.h"
#include "replica/constants.h"
#include "replica/peer.h"
#include "replica/replica.h"
#include "replica/rsm.h"
#include "service/calls.h"
#include "service/machine.h"
#include "service/origin.h"
#include "service/space.h"

static const struct store_origin *origin_of(const struct rsm *r)
{
	return &r->disk.roster.origin;
}

/* ---- the log ---- */

/* Return whether the roster entry with the origin @next renumbers an existing store. */
static bool renumbers(const struct rsm *r, const struct store_origin *next)
{
	return origin_of(r)->id && next->id != origin_of(r)->id;
}

uint64_t origin_next_index(const struct rsm *r, const struct entry *entry)
{
	uint64_t index = r->disk.index + 1;
	struct rbuf data = entry->data;
	struct roster roster;

	if (entry->kind != ENTRY_ROSTER)
		return index;

	/* A program may use the index of a command as an identifier or a token (N1). */
	roster_get(&data, &roster);
	if (rbuf_done(&data) && renumbers(r, &roster.origin))
		return MAX(index, roster.origin.number);
	return index;
}

int origin_apply(struct rsm *r, const struct store_origin *next)
{
	bool created = !origin_of(r)->id;
	int err;

	/* A held poll has passed the checks of calls.c under the former origin. */
	if (!store_origin_equal(origin_of(r), next)) {
		calls_expire(r, true);
		r->result.len =
			0; /* those replies are not the entry's result */
	}

	if (!created && !renumbers(r, next))
		return 0;

	if (r->ops->renumber) {
		err = r->ops->renumber(r->arg, next->number, created);
		err = machine_check(r, err);
		if (err)
			return err;
	}
	if (created)
		return 0;

	/* A log has no gaps, and no call of the former store is repeated in this one. */
	return machine_compact(r, r->disk.index);
}

/* ---- the requests of clients ---- */

bool origin_holds_back(const struct rsm *r, const struct request *rq,
		       unsigned int type, uint64_t client)
{
	if (!rsm_on_hold(r))
		return false;

	/* A client chooses its id, so it could pass for a holder that is no secret. */
	if (type == STORE_WRITE && client == STORE_NO_HOLDER_YET)
		return true;

	/* Two commands that restore at once must not mix their writes (N4). */
	if (type == STORE_WRITE)
		return client != origin_of(r)->holder;
	return !(rq->flags & STORE_OPERATOR);
}

void origin_explain_hold(const struct rsm *r, char reason[REASON_MAX])
{
	if (*reason || !rsm_on_hold(r))
		return;

	if (origin_of(r)->holder == STORE_NO_HOLDER_YET)
		snprintf(reason, REASON_MAX,
			 "the store is on hold: run 'gsock backup restore', or "
			 "to begin without data, 'gsock store renumber %s'",
			 r->store);
	else
		snprintf(reason, REASON_MAX,
			 "the store is being restored; if 'gsock backup "
			 "restore' was interrupted, run it again");
}

int origin_includes(struct rsm *r, const struct store_position *seen,
		    bool *includes)
{
	uint64_t end = r->disk.index;
	int err;

	/*
	 * Find the last index of the client's term, or 0 if the log lacks that
	 * term. A store that was rolled back goes on in another term, so its
	 * log does not pass for the client's when it has grown again (N3).
	 */
	if (seen->term && seen->term != r->disk.term) {
		err = db_num(&r->db, &end,
			     "SELECT (SELECT min(idx) - 1 FROM terms"
			     " WHERE idx > t.idx) FROM terms t WHERE term = ?",
			     "n", seen->term);
		if (err)
			return err;
	}

	*includes = seen->store == rsm_store(r) && seen->index <= end;
	return 0;
}

/* ---- the requests of the operator ---- */

/* Return the highest number that this store is known to have reached. */
static uint64_t highest_number(const struct rsm *r)
{
	uint64_t highest = MAX(r->disk.index, origin_of(r)->number);
	const struct peer *p;

	if (r->ops->highest)
		highest = MAX(highest, r->ops->highest(r->arg));

	/* Another disk may stem from an earlier recovery. */
	for_each_peer(p, r)
		if (p->hello)
			highest = MAX(highest, p->disk.index);
	return highest;
}

bool origin_refuses_number(struct rsm *r, const struct request *rq,
			   uint64_t number)
{
	uint64_t highest = highest_number(r);

	if (number > highest)
		return false;

	calls_explain(r, rq, STORE_REFUSED, STORE_NUMBER_TOO_LOW, "the store",
		      highest, number);
	return true;
}

void origin_get(struct rsm *r, const struct request *rq)
{
	store_put_origin(&r->result, origin_of(r));
	put_num(&r->result, highest_number(r), 8);
	put_num(&r->result, r->disk.quota, 8);
	put_num(&r->result, space_capacity(r), 8);
	calls_reply(r, rq, STORE_OK, 0);
}

int origin_set(struct rsm *r, const struct request *rq, struct rbuf args)
{
	struct roster roster = r->disk.roster;
	struct store_origin expected;

	store_get_origin(&args, &expected);
	store_get_origin(&args, &roster.origin);
	if (!rbuf_done(&args) || !roster.origin.id) {
		calls_explain(r, rq, STORE_REFUSED, "the request is malformed");
		return 0;
	}

	/* An earlier attempt has made the change, which is durable by now. */
	if (store_origin_equal(origin_of(r), &roster.origin)) {
		calls_reply(r, rq, STORE_OK, 0);
		return 0;
	}

	if (!store_origin_equal(origin_of(r), &expected)) {
		calls_explain(r, rq, STORE_REFUSED,
			      "another command is recovering store %s",
			      r->store);
		return 0;
	}
	if (renumbers(r, &roster.origin) &&
	    origin_refuses_number(r, rq, roster.origin.number))
		return 0;

	calls_reply(r, rq, STORE_UNCOUNTED, 0);
	return rsm_propose_roster(r, &roster);
}
