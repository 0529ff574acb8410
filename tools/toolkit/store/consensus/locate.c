// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Telling clients which replica is the sequencer: rule R26 of toolkit.rst.
 *
 * A client asks when it knows no sequencer, or has waited long for the one that it knows.
 * The replica remembers the request for a while, and replies as soon as the next term
 * begins, so the client need not poll.
 */
#include "client/protocol.h"
#include "consensus/failover.h"
#include "consensus/locate.h"
#include "port/port.h"
#include "port/wire.h"
#include "service/request.h"
#include "service/status.h"
#include "state/constants.h"
#include "state/replica.h"

/* The requests that are remembered. A client whose request is not asks again. */
#define WAITERS_MAX GROUP_CLIENTS_MAX

/* In rsm.waiters: @client has asked with @token, before the last tick if @aged. */
struct waiter {
	struct kit_addr client;
	uint64_t token;
	bool aged;
};

static struct waiter *waiter_at(const struct rsm *r, size_t i)
{
	return (struct waiter *)r->waiters.data + i;
}

static size_t count_waiters(const struct rsm *r)
{
	return r->waiters.len / sizeof(struct waiter);
}

/* Send the open term and its sequencer, or else what the replica waits for. */
static void send_location(struct rsm *r, const struct waiter *q)
{
	const struct kit_dest dest = { .to = &q->client,
				       .order = GROUP_ORDER_FIFO };
	char reason[REASON_MAX] = "";
	struct wbuf b = {};

	if (!rsm_term_is_open(r))
		status_wait_reason(r, reason);

	put_num(&b, STORE_LOCATION, 1);
	put_num(&b, q->token, 8);
	put_num(&b, rsm_term_is_open(r) ? r->stream.term : 0, 8);
	store_put_addr(&b, r->stream.sequencer);
	put_text(&b, reason);

	/* The client asks again if the reply cannot be sent. */
	if (!b.failed && !kit_backlog(r->sock, &q->client))
		kit_send(r->sock, &dest, b.data, b.len);
	free(b.data);
}

void locate_take_request(struct rsm *r, const struct kit_msg *msg,
			 struct rbuf b)
{
	size_t limit = share_of_role(WAITERS_MAX, msg->reader, msg->owner);
	struct waiter q = { .client = msg->from, .token = get_num(&b, 8) };
	uint64_t known_term = get_num(&b, 8);

	if (!rbuf_done(&b))
		return;

	/* A client that knows the sequencer asks because that does not reply. */
	if (rsm_term_is_open(r) && known_term == r->stream.term)
		failover_note_activity(r);
	else
		send_location(r, &q);

	if (count_waiters(r) < limit)
		put_bytes(&r->waiters, &q, sizeof(q));
	r->waiters.failed = false;
}

void locate_announce(struct rsm *r)
{
	size_t i;

	for (i = 0; i < count_waiters(r); i++)
		send_location(r, waiter_at(r, i));
	r->waiters.len = 0;
}

void locate_tick(struct rsm *r)
{
	size_t i, kept = 0;

	for (i = 0; i < count_waiters(r); i++) {
		struct waiter q = *waiter_at(r, i);

		if (q.aged)
			continue;
		q.aged = true;
		*waiter_at(r, kept++) = q;
	}
	r->waiters.len = kept * sizeof(struct waiter);
}
