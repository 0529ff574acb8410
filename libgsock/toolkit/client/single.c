// SPDX-License-Identifier: LGPL-2.1-or-later
/* The requests that go to one replica: stale reads and polls. */
#include <sys/param.h>
#include "client/call.h"

/* How often the time for an attempt is doubled, at most. */
#define BACKOFF_MAX 4
/* A result of this size shows the speed of the link. */
#define TIMED_RESULT_MIN (32 << 10)

bool single_abandon(struct call *call)
{
	if (!call->single.query)
		return false;

	kit_timer_stop(call->client->loop, &call->single.timer);
	kit_cancel(call->client->sock, call->single.query);
	call->single.query = 0;
	return true;
}

static void attempt_timed_out(struct kit_timer *timer)
{
	struct call *call = container_of(timer, struct call, single.timer);

	/* For a poll, it is normal to get no reply. */
	if (call->type != STORE_POLL)
		client_explain_silence(call->client);

	call->attempts++;
	call->single.backoff = MIN(call->single.backoff + 1, BACKOFF_MAX);
	single_abandon(call);
	call_wake_in(call, 0);
}

/*
 * Return the time for an attempt. A reply that is given up still crosses the link, ahead of
 * the next one, so a time that is too short would keep all of them from arriving.
 */
static uint64_t attempt_ms(const struct call *call)
{
	uint64_t ms = STORE_ATTEMPT_MS << call->single.backoff;

	return MAX(ms, call->client->single.transfer_ms);
}

void single_attempt(struct call *call)
{
	struct kit_dest dest = { .any = true, .order = GROUP_ORDER_FIFO };
	struct gsock_client *c = call->client;

	dest.query.id = client_next_query(c);
	if (kit_send(c->sock, &dest, call->request.data, call->request.len)) {
		call_retry_later(call);
		return;
	}

	call->single.query = dest.query.id;
	call->single.sent_at = kit_now(c->loop);
	call->single.timer.fn = attempt_timed_out;
	kit_timer_start(c->loop, &call->single.timer, attempt_ms(call));
	call_wake_in(call, NO_DEADLINE);
}

/* Learn from a large reply of @len bytes how long the link needs. */
static void note_speed(struct call *call, size_t len)
{
	struct gsock_client *c = call->client;
	uint64_t elapsed = kit_now(c->loop) - call->single.sent_at;

	/* The time of a poll includes that for which the replica has held it. */
	if (len < TIMED_RESULT_MIN || call->type == STORE_POLL)
		return;

	c->single.transfer_ms = MIN(elapsed * GSOCK_CALL_MAX / len,
				    STORE_ATTEMPT_MS << BACKOFF_MAX);
}

bool single_reply(struct gsock_client *c, const struct kit_msg *msg)
{
	struct call *call;

	TAILQ_FOREACH(call, &c->calls, link)
		if (call->single.query == msg->reply.id)
			break;
	if (!call)
		return false;

	note_speed(call, msg->len);
	single_abandon(call);
	if (call_handle_reply(call, msg))
		return true;

	if (call->type == STORE_POLL && call->single.backoff) {
		/* The poll had merely no result, and the link was not the cause. */
		call->single.backoff = 0;
		call_wake_in(call, 0);
	} else {
		call_retry_later(call);
	}
	return true;
}

void single_disconnect(struct gsock_client *c)
{
	c->single = (struct single_client){};
}
