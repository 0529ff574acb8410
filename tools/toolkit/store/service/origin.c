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
#include <sys/param.h>
#include "client/origin.h"
#include "client/protocol.h"
#include "db/db.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "port/wire.h"
#include "service/machine.h"
#include "service/origin.h"
#include "service/polls.h"
#include "service/request.h"
#include "state/ops.h"
#include "state/replica.h"

static const struct store_origin *origin_of(const struct rsm *r)
{
	return &r->disk->roster.origin;
}

/* ---- the log ---- */

bool origin_renumbers(const struct rsm *r, const struct store_origin *next)
{
	return origin_of(r)->id && next->id != origin_of(r)->id;
}

uint64_t origin_next_index(const struct rsm *r, const struct entry *entry)
{
	uint64_t index = r->disk->index + 1;
	struct rbuf data = entry->data;
	struct roster roster;

	if (entry->kind != ENTRY_ROSTER)
		return index;

	/* A program may use the index of a command as an identifier or a token (N1). */
	roster_get(&data, &roster);
	if (rbuf_done(&data) && origin_renumbers(r, &roster.origin))
		return MAX(index, roster.origin.number);
	return index;
}

int origin_apply(struct rsm *r, const struct store_origin *next)
{
	bool created = !origin_of(r)->id;
	int err;

	/* A held poll has passed the checks of calls.c under the former origin. */
	if (!store_origin_equal(origin_of(r), next)) {
		polls_expire(r, true);
		r->result.len =
			0; /* those replies are not the entry's result */
	}

	if (!created && !origin_renumbers(r, next))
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
	return machine_compact(r, r->disk->index);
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

int origin_includes(struct rsm *r, const struct store_position *seen,
		    bool *includes)
{
	uint64_t end = r->disk->index;
	int err;

	/*
	 * Find the last index of the client's term, or 0 if the log lacks that
	 * term. A store that was rolled back goes on in another term, so its
	 * log does not pass for the client's when it has grown again (N3).
	 */
	if (seen->term && seen->term != r->disk->term) {
		err = db_num(&r->storage.db, &end,
			     "SELECT (SELECT min(idx) - 1 FROM terms"
			     " WHERE idx > t.idx) FROM terms t WHERE term = ?",
			     "n", seen->term);
		if (err)
			return err;
	}

	*includes = seen->store == rsm_store(r) && seen->index <= end;
	return 0;
}
