// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * How a client finds the sequencer of a store: rule R26 of toolkit.rst.
 *
 * It asks the replicas while it knows no sequencer, and while a call has waited for long.
 * A replica that knows of no other term than the client stays silent until the next one
 * begins. So a slow client gets no surplus replies, and any client learns of a failover
 * at once, even if the former sequencer hangs.
 */
#include <sys/param.h>
#include "client/call.h"

/* A call may wait so long for the sequencer before the client asks for another. */
#define ASK_AFTER_MS 50
/* The request is repeated after the time that the oldest call has waited, within these. */
#define REPEAT_MIN_MS 20
#define REPEAT_MAX_MS 500

static void ask(struct gsock_client *c)
{
	/* A reliable multicast would wait for slow replicas, and an anycast may meet one. */
	const struct kit_dest all = { .order = GROUP_ORDER_LOSSY };
	const struct kit_dest any = { .any = true, .order = GROUP_ORDER_FIFO };
	struct locator *l = &c->locator;
	struct wbuf b = {};

	put_num(&b, STORE_LOCATE, 1);
	put_num(&b, l->token, 8);
	put_num(&b, l->known ? l->term : 0, 8);
	if (!b.failed) {
		kit_send(c->sock, &all, b.data, b.len);
		if (!kit_backlog(c->sock, NULL))
			kit_send(c->sock, &any, b.data, b.len);
	}
	free(b.data);
}

/* Return the call that has depended on a sequencer for the longest time, or NULL. */
static const struct call *longest_waiting(const struct gsock_client *c)
{
	const struct call *call, *oldest = NULL;

	TAILQ_FOREACH(call, &c->calls, link) {
		if (!call->unrouted && !call->term)
			continue;
		if (!oldest || call->began_at < oldest->began_at)
			oldest = call;
	}
	return oldest;
}

static void locate_timer(struct kit_timer *timer)
{
	struct gsock_client *c =
		container_of(timer, struct gsock_client, locator.timer);
	const struct call *call = longest_waiting(c);
	uint64_t waited;

	if (!call)
		return;

	waited = kit_now(c->loop) - call->began_at;
	if (c->locator.known && waited < ASK_AFTER_MS) {
		kit_timer_start(c->loop, timer, ASK_AFTER_MS - waited);
		return;
	}

	ask(c);
	kit_timer_start(c->loop, timer,
			MIN(MAX(waited, REPEAT_MIN_MS), REPEAT_MAX_MS));
}

void locate_watch(struct gsock_client *c)
{
	struct locator *l = &c->locator;
	uint64_t ms = l->known ? ASK_AFTER_MS : 0;

	l->timer.fn = locate_timer;
	if (!l->timer.pending || l->timer.expires > kit_now(c->loop) + ms)
		kit_timer_start(c->loop, &l->timer, ms);
}

void locate_forget(struct gsock_client *c, uint64_t term)
{
	if (term == c->locator.term)
		c->locator.known = false;
}

void locate_disconnect(struct gsock_client *c)
{
	kit_timer_stop(c->loop, &c->locator.timer);
	c->locator.known = false;
}

bool locate_take_location(struct gsock_client *c, struct rbuf msg)
{
	uint64_t token = get_num(&msg, 8);
	uint64_t term = get_num(&msg, 8);
	struct kit_addr sequencer = store_get_addr(&msg);
	const char *reason = get_text(&msg, REASON_MAX - 1);
	struct locator *l = &c->locator;

	/* Another client could send this message, but does not know the token. */
	if (!rbuf_done(&msg) || token != l->token)
		return false;

	if (!term && !l->known && longest_waiting(c))
		snprintf(c->wait_reason, sizeof(c->wait_reason), "%s", reason);

	/* A replica that lags may name a term that is over. */
	if (!term || (l->known && term <= l->term))
		return false;

	l->known = true;
	l->term = term;
	l->sequencer = sequencer;
	return true;
}
