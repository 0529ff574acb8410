// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The sequencer of a term: rules R20 to R22 of toolkit.rst.
 *
 * The sequencer numbers the calls of clients and the proposals of replicas in one stream
 * of records. A record waits in the queue until a majority has it, and is then executed
 * here as it is on the followers. feed.c sends the stream, and follow.c receives it.
 *
 * Each write and each proposal in the stream becomes one entry of every log. So whatever is
 * to keep one of them out of the log is decided here, before it gets its number.
 *
 * The stream is not on the disk: a term ends when its sequencer leaves the view.
 */
#include <sys/param.h>
#include "client/origin.h"
#include "client/protocol.h"
#include "consensus/failover.h"
#include "consensus/feed.h"
#include "consensus/follow.h"
#include "consensus/propose.h"
#include "consensus/sequencer.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "port/invariant.h"
#include "port/port.h"
#include "port/wire.h"
#include "service/batch.h"
#include "service/calls.h"
#include "service/readers.h"
#include "service/request.h"
#include "service/space.h"
#include "service/status.h"
#include "state/consensus.h"
#include "state/peer.h"
#include "state/replica.h"

/* Further calls are declined while so many bytes wait for a majority. */
#define QUEUE_BYTES_MAX (32 << 20)
/* Those of readers are while so many of theirs do, since a write would wait behind them. */
#define READER_BYTES_MAX (256 << 10)
/* A proposal in the stream follows a commit index and its hash. */
#define MARK_BYTES 16
/* The slots of the table of retries, of which half may be used. */
#define RETRY_SLOTS (4 * GROUP_CLIENTS_MAX)
/* The value of sequencer.fence_index until it is known. No client has seen that index. */
#define FENCE_PENDING UINT64_MAX

/* The last attempt in this term by which @client has repeated a write; 0 in a free slot. */
struct retry {
	uint64_t client;
	uint64_t attempt;
};

/* ---- the queue ---- */

/* Append a record whose body is @head and then @tail. Return NULL without memory. */
static struct stream_record *append(struct rsm *r, enum record_kind kind,
				    const struct wbuf *head, struct rbuf tail)
{
	struct sequencer *s = &r->sequencer;
	size_t len = head->len + tail.len;
	struct stream_record *record;

	KIT_ASSERT(s->active);

	record = head->failed ? NULL : malloc(sizeof(*record) + len);
	if (!record)
		return NULL;

	*record = (struct stream_record){
		.kind = kind,
		.position = ++s->last,
		.len = len,
	};
	memcpy(record->body, head->data, head->len);
	memcpy(record->body + head->len, tail.data, tail.len);

	TAILQ_INSERT_TAIL(&s->queue, record, link);
	s->bytes += sizeof(*record) + len;
	feed_append(r, record);
	return record;
}

static void unlink_record(struct sequencer *s, struct stream_record *record)
{
	KIT_ASSERT(s->bytes >= sizeof(*record) + record->len);

	TAILQ_REMOVE(&s->queue, record, link);
	s->bytes -= sizeof(*record) + record->len;
	if (record->from_reader)
		s->reader_bytes -= record->len;
	if (record->kind == RECORD_CALL && !record->is_read)
		s->write_bytes -= record->len;
}

/* Once the records before the fence are executed, the index of their last entry is known. */
static void settle_fence(struct rsm *r)
{
	struct sequencer *s = &r->sequencer;

	if (s->fence_index == FENCE_PENDING &&
	    r->stream.position >= s->fence_position)
		s->fence_index = r->disk->index + 1;
}

int sequencer_execute_next(struct rsm *r)
{
	struct stream_record *record = TAILQ_FIRST(&r->sequencer.queue);
	int err;

	/* The stream is executed in order, and without a gap (R20). */
	KIT_ASSERT(record->position == r->stream.position + 1);

	feed_retire(r, record);
	unlink_record(&r->sequencer, record);

	r->stream.position = record->position;
	err = follow_execute(r, record->kind,
			     rbuf_of(record->body, record->len), record->query);
	free(record);

	settle_fence(r);
	return err;
}

/*
 * Return whether the sequencer may execute @record. A majority must have received what may
 * be logged, or a sequencer that is cut off or deposed would have entries that the next
 * term lacks, and would need a snapshot transfer (R22). A read only has to be on its way.
 */
static bool majority_has(const struct rsm *r,
			 const struct stream_record *record)
{
	const struct roster *roster = &r->disk->roster;
	const struct peer *p;
	int count = 0;

	for_each_peer(p, r) {
		uint64_t reached = record->is_read ? p->feed.sent :
						     p->feed.received;

		if (p != rsm_self(r) && reached < record->position)
			continue;
		if (roster_lists(roster, p->name, p->disk_id))
			count++;
	}
	return count >= roster_quorum(roster);
}

int sequencer_run(struct rsm *r)
{
	struct sequencer *s = &r->sequencer;
	uint64_t position = r->stream.position;
	int err;

	if (!s->active)
		return 0;

	/* Send first, so that the disks of all replicas work at the same time. */
	err = feed_send(r);
	while (!err && s->active && !TAILQ_EMPTY(&s->queue) &&
	       majority_has(r, TAILQ_FIRST(&s->queue)))
		err = sequencer_execute_next(r);

	if (!err && s->active && r->stream.position != position)
		feed_defer_surplus(r);
	return err;
}

/* ---- calls and proposals ---- */

/* Return the slot of @client, or the free slot that it would get. */
static struct retry *find_retry(struct sequencer *s, uint64_t client)
{
	size_t i = client % RETRY_SLOTS;

	/* A free slot ends the search. */
	KIT_ASSERT(s->nretries <= RETRY_SLOTS / 2);
	while (s->retries[i].attempt && s->retries[i].client != client)
		i = (i + 1) % RETRY_SLOTS;
	return &s->retries[i];
}

/*
 * An attempt on a client's new socket can overtake one on its former socket, which would
 * then be executed without a search of the log, or after a rejection (R21).
 */
static bool is_overtaken(struct sequencer *s, const struct request *rq)
{
	return s->retries && rq->attempt < find_retry(s, rq->client)->attempt;
}

static int remember_retry(struct rsm *r, const struct request *rq)
{
	struct sequencer *s = &r->sequencer;
	struct retry *slot;

	if (!s->retries)
		s->retries = calloc(RETRY_SLOTS, sizeof(*s->retries));
	if (!s->retries)
		return rsm_nomem(r);

	slot = find_retry(s, rq->client);
	if (!slot->attempt)
		s->nretries++;
	*slot = (struct retry){ rq->client, MAX(rq->attempt, 1) };
	return 0;
}

/*
 * Empty the table of retries. Each attempt that one of them has overtaken was sent before
 * now, so its client had seen no entry beyond the present end of the stream. That point
 * becomes the fence, and a write is accepted only from a client that has seen beyond it.
 */
static void forget_retries(struct rsm *r)
{
	struct sequencer *s = &r->sequencer;

	free(s->retries);
	s->retries = NULL;
	s->nretries = 0;

	s->fence_position = s->last;
	s->fence_index = FENCE_PENDING;
	settle_fence(r);
}

/* Have the client of @rq catch up by a ping, which must find an entry beyond the fence. */
static int decline_behind_fence(struct rsm *r, const struct request *rq)
{
	batch_reply(r, rq, STORE_CHANGED, 0);

	if (r->disk->index >= r->sequencer.fence_index)
		return 0;
	return rsm_propose_no_op(r);
}

/* Return 1 after declining the write @rq, 0 if it may be numbered with *@flags, or an error. */
static int screen_write(struct rsm *r, const struct request *rq,
			unsigned int *flags)
{
	uint64_t executed_at = 0;
	int declined, err;

	/* The origin that is checked here must be the one under which the write runs. */
	if (r->sequencer.origin_position > r->stream.position) {
		batch_explain(r, rq, STORE_WAIT, "the store is recovering");
		return 1;
	}

	declined = calls_check_origin(r, rq);
	if (declined)
		return declined;

	/* If each retry cost a commit, none would end in time on a very slow disk. */
	if (rq->flags & STORE_RETRY) {
		err = log_find_call(&r->storage, rq->since + 1, rq->client,
				    rq->seq, &executed_at);
		if (err)
			return err;
	}
	if (executed_at) {
		*flags |= CALL_LOOKUP;
		return 0;
	}

	if (space_is_oversized(r))
		*flags |= CALL_OVERSIZED;
	return space_declines_write(r, rq) ? 1 : 0;
}

int sequencer_take_call(struct rsm *r, const struct request *rq,
			struct rbuf message)
{
	unsigned int flags = rq->reader ? CALL_FROM_READER : 0;
	bool is_write = rq->type == STORE_WRITE;
	struct sequencer *s = &r->sequencer;
	struct wbuf sender = {};
	struct stream_record *record;
	int err;

	/* An attempt for an earlier term may have been overtaken by its retry (R21). */
	if (!s->active || rq->term != r->stream.term ||
	    (is_write && is_overtaken(s, rq))) {
		status_decline(r, rq);
		return 0;
	}
	if (s->bytes > QUEUE_BYTES_MAX ||
	    (rq->reader && s->reader_bytes > READER_BYTES_MAX)) {
		batch_explain(r, rq, STORE_WAIT,
			      "no majority keeps up with the calls");
		return 0;
	}

	if (s->nretries == RETRY_SLOTS / 2)
		forget_retries(r);
	if (is_write && rq->seen.index < s->fence_index)
		return decline_behind_fence(r, rq);
	if (is_write && rq->flags & STORE_RETRY) {
		err = remember_retry(r, rq);
		if (err)
			return err;
	}

	if (is_write) {
		int declined = screen_write(r, rq, &flags);

		if (declined)
			return declined < 0 ? declined : 0;
	}

	store_put_addr(&sender, rq->from);
	put_num(&sender, flags, 1);
	record = append(r, RECORD_CALL, &sender, message);
	free(sender.data);
	if (!record)
		return rsm_nomem(r);

	record->is_read = !is_write;
	record->from = rq->from;
	record->query = rq->query;
	record->from_reader = rq->reader;
	if (is_write)
		s->write_bytes += record->len;
	if (rq->reader) {
		s->reader_bytes += record->len;
		readers_charge_bytes(r, record->len * r->npeers);
	}

	failover_note_activity(r);
	return 0;
}

/* Proposals are repeated in each tick, and must not pile up while the majority is slow. */
static bool is_queued(const struct sequencer *s, struct rbuf proposal)
{
	const struct stream_record *record;

	TAILQ_FOREACH(record, &s->queue, link)
		if (record->kind == RECORD_PROPOSAL &&
		    record->len == MARK_BYTES + proposal.len &&
		    !memcmp(record->body + MARK_BYTES, proposal.data,
			    proposal.len))
			return true;
	return false;
}

/*
 * Of several changes to the roster at @roster_index, only the first is numbered. The
 * majorities of two different successors need not intersect (R8).
 */
static bool roster_has_successor(const struct rsm *r, uint64_t roster_index)
{
	return roster_index != r->disk->roster_index ||
	       r->sequencer.roster_position > r->stream.position;
}

/* The last record of the queue has the roster in @data. */
static void note_roster(struct rsm *r, struct rbuf data)
{
	struct sequencer *s = &r->sequencer;
	struct roster roster;

	roster_get(&data, &roster);
	s->roster_position = s->last;
	if (!store_origin_equal(&roster.origin, &r->disk->roster.origin))
		s->origin_position = s->last;
}

int sequencer_take_proposal(struct rsm *r, struct rbuf proposal)
{
	struct rbuf data = proposal;
	unsigned int kind = get_num(&data, 1);
	uint64_t term = get_num(&data, 8);
	uint64_t roster_index = get_num(&data, 8);
	struct sequencer *s = &r->sequencer;
	struct stream_record *record;
	struct wbuf mark = {};
	uint64_t hash;
	int err;

	/* A proposal may be lost, and is then made again. */
	if (!s->active || s->bytes > QUEUE_BYTES_MAX || is_queued(s, proposal))
		return 0;

	if (data.failed || kind == ENTRY_CALL || term != r->disk->term)
		return 0;
	if (kind == ENTRY_ROSTER && roster_has_successor(r, roster_index))
		return 0;

	/* The entry may delete what is durable, which each follower must know first. */
	err = log_hash(&r->storage, r->disk->commit_index, &hash);
	if (err)
		return err;
	put_num(&mark, r->disk->commit_index, 8);
	put_num(&mark, hash, 8);

	record = append(r, RECORD_PROPOSAL, &mark, proposal);
	free(mark.data);
	if (!record)
		return rsm_nomem(r);

	if (kind == ENTRY_ROSTER)
		note_roster(r, data);
	kit_timer_start(r->loop, &r->run, 0);
	return 0;
}

/* ---- the term ---- */

void sequencer_start(struct rsm *r)
{
	struct sequencer *s = &r->sequencer;

	KIT_ASSERT(r->phase == SERVING);
	KIT_ASSERT(!s->active);
	KIT_ASSERT(!r->stream.position);

	*s = (struct sequencer){ .active = true };
	TAILQ_INIT(&s->queue);
}

void sequencer_stop(struct rsm *r)
{
	struct sequencer *s = &r->sequencer;
	struct stream_record *record;

	if (!s->active)
		return;

	/* The followers may have executed these calls. */
	while ((record = TAILQ_FIRST(&s->queue))) {
		const struct request rq = { .from = record->from,
					    .query = record->query };

		if (rq.query)
			batch_reply(r, &rq, STORE_INTERRUPTED, 0);
		unlink_record(s, record);
		free(record);
	}

	KIT_ASSERT(!s->bytes);
	KIT_ASSERT(!s->reader_bytes);
	KIT_ASSERT(!s->write_bytes);

	feed_stop(r);
	kit_timer_stop(r->loop, &r->run);
	free(s->retries);
	*s = (struct sequencer){};
}
