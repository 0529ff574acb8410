// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Long polls, such as those of watches. The replica holds a poll until the state machine has a
 * result for it, and tries it again whenever more entries are durable.
 */
#include "client/client.h"
#include "client/protocol.h"
#include "port/invariant.h"
#include "port/port.h"
#include "service/batch.h"
#include "service/machine.h"
#include "service/polls.h"
#include "service/readers.h"
#include "service/request.h"
#include "service/status.h"
#include "state/constants.h"
#include "state/ops.h"
#include "state/peer.h"
#include "state/replica.h"
#include "state/service.h"

/* A held poll counts as its request plus POLL_COST bytes against two limits. */
#define POLL_COST 4096
#define POLL_BYTES_MAX (32 << 20)
#define POLL_CLIENT_BYTES_MAX (2 << 20)

/* A poll that waits for a result. @request.data points to @data. */
struct poll {
	LIST_ENTRY(poll) link;
	struct request request;
	unsigned int ticks;
	uint64_t memo[RSM_MEMO_WORDS];
	uint8_t data[];
};

static size_t poll_cost(const struct request *rq)
{
	return POLL_COST + rq->data.len;
}

static struct poll_list *polls_of(struct rsm *r, const struct request *rq)
{
	return rq->reader ? &r->readers.polls : &r->polls;
}

/* Make @list->next skip its poll, and at the end, begin the next pass if one is due. */
static void advance_pass(struct poll_list *list)
{
	list->next = LIST_NEXT(list->next, link);
	if (list->next || !list->again)
		return;

	list->next = LIST_FIRST(&list->head);
	list->again = false;
}

static void drop_poll(struct rsm *r, struct poll *poll)
{
	struct poll_list *list = polls_of(r, &poll->request);

	/* The next pass may begin with the same poll. */
	while (list->next == poll)
		advance_pass(list);

	KIT_ASSERT(r->poll_bytes >= poll_cost(&poll->request));
	r->poll_bytes -= poll_cost(&poll->request);
	LIST_REMOVE(poll, link);
	free(poll);
}

/* If the state machine has a result for @poll, reply and drop it. */
static int try_poll(struct rsm *r, struct poll *poll)
{
	int ready, err;

	r->result.len = 0;
	r->readers.executing = poll->request.reader;
	ready = r->ops->poll(r->arg, poll->request.data, poll->memo,
			     &r->result);
	r->readers.executing = false;
	err = machine_check(r, ready);
	if (err)
		return err;
	if (!ready)
		return 0;

	batch_reply(r, &poll->request, STORE_OK, r->disk->commit_index);
	drop_poll(r, poll);
	return batch_flush_if_full(r);
}

int polls_try_next(struct rsm *r, struct poll_list *list)
{
	struct poll *poll = list->next;

	if (!poll)
		return 0;

	advance_pass(list);
	return try_poll(r, poll);
}

/* Have each poll of @list tried once more. A pass that is under way goes on first. */
static void request_pass(struct poll_list *list)
{
	if (list->next)
		list->again = true;
	else
		list->next = LIST_FIRST(&list->head);
}

int polls_retry(struct rsm *r)
{
	int err = 0;

	request_pass(&r->readers.polls);
	readers_schedule(r);

	request_pass(&r->polls);
	while (!err && r->polls.next)
		err = polls_try_next(r, &r->polls);
	return err;
}

static void expire_polls(struct rsm *r, struct poll_list *list, bool all)
{
	struct poll *poll, *next;

	for (poll = LIST_FIRST(&list->head); poll; poll = next) {
		next = LIST_NEXT(poll, link);

		/* Hold a poll until its client is due to repeat it. */
		if (!all && poll->ticks < STORE_ATTEMPT_MS / TICK_MS) {
			poll->ticks++;
			continue;
		}

		status_decline(r, &poll->request);
		drop_poll(r, poll);
	}
}

void polls_expire(struct rsm *r, bool all)
{
	expire_polls(r, &r->polls, all);
	expire_polls(r, &r->readers.polls, all);
	KIT_ASSERT(!all || !r->poll_bytes);
}

/*
 * Return whether the limits admit the poll @rq. A client cannot withdraw a poll, and sends
 * another whenever its watches change. So beyond a number of polls, or its share of the
 * memory, its oldest ones go.
 */
static bool make_room_for_poll(struct rsm *r, const struct request *rq)
{
	size_t client_bytes = poll_cost(rq), count = 1;
	struct poll *poll, *next;

	for (poll = LIST_FIRST(&polls_of(r, rq)->head); poll; poll = next) {
		next = LIST_NEXT(poll, link);
		if (!kit_addr_equal(poll->request.from, rq->from))
			continue;

		/* A repeated poll replaces the earlier one, so that its result is sent once. */
		if (poll->request.seq == rq->seq) {
			drop_poll(r, poll);
			continue;
		}

		count++;
		client_bytes += poll_cost(&poll->request);
		if (count > 2 * KIT_POLLS_MAX ||
		    client_bytes > POLL_CLIENT_BYTES_MAX) {
			status_decline(r, &poll->request);
			drop_poll(r, poll);
		}
	}
	return r->poll_bytes + poll_cost(rq) <=
	       share_of_role(POLL_BYTES_MAX, rq->reader, rq->owner);
}

int polls_hold(struct rsm *r, const struct request *rq)
{
	struct poll *poll = NULL;
	int err;

	KIT_ASSERT(r->phase == SERVING);

	if (r->ops->poll && make_room_for_poll(r, rq))
		poll = malloc(sizeof(*poll) + rq->data.len);
	if (!poll) {
		batch_explain(r, rq, STORE_WAIT, "%s has too many watchers",
			      r->name);
		return 0;
	}

	/* The poll outlives the message, so it needs a copy of the request. */
	*poll = (struct poll){ .request = *rq };
	memcpy(poll->data, rq->data.data, rq->data.len);
	poll->request.data.data = poll->data;
	LIST_INSERT_HEAD(&polls_of(r, rq)->head, poll, link);
	r->poll_bytes += poll_cost(rq);

	/*
	 * A poll waits for the commit index, which grows with the ACKs of all
	 * replicas. Ask them, by an ACK, not to delay theirs (R9).
	 */
	if (!r->poll_ticks)
		r->must_ack = true;
	r->poll_ticks = SILENT_TICKS;

	/* A result need not wait for the commit of the calls that follow. */
	err = try_poll(r, poll);
	if (err || r->storage.batch)
		return err;
	return batch_flush(r);
}
