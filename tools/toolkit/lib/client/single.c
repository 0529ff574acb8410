// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The requests that one replica can serve: stale reads, polls and the status. See D2 to D5
 * in toolkit.rst.
 *
 * An attempt asks the preferred replica, its source. If the reply is late, it also asks
 * others as standbys (a hedged request; Dean and Barroso, 2013). A standby sends a small
 * result, which ends the call. For a large one it sends only an offer with the size,
 * because the source's copy may be on its way over the client's own slow link. The client
 * then measures its link, and fetches the result from a standby only if the source has
 * taken much longer than that explains.
 *
 * The requests are plain unicasts. As queries, those that wait for a stopped replica
 * would use up the queries of the socket, and so block all other calls.
 */
#include <sys/param.h>
#include "client/call.h"

/* Stale reads that are under way at a time. This bounds the replies in transit. */
#define READS_MAX 64
/* The time from an offer to the measurement of the link. A healthy source needs less. */
#define SAMPLE_AFTER_MS 10
/* The size to assume for a result of which nothing is known. */
#define UNKNOWN_LEN (256 << 10)
/* How often to look for replicas while the socket has none. */
#define NO_MEMBERS_MS 100
/* The pause before a replica that has declined is asked again grows in such steps. */
#define RETRY_MS 10
#define RETRY_STEPS_MAX 20
/* How much longer a call with KIT_CALL_BACKGROUND waits before it asks standbys. */
#define BACKGROUND_DELAY_MS 1000
#define NEVER UINT64_MAX

static struct survey *survey_of(const struct call *call)
{
	return &call->client->single.survey;
}

/* ---- the requests of an attempt ---- */

/* Take the next step of the attempt as soon as possible. */
static void wake(struct call *call)
{
	kit_timer_start(call->client->loop, &call->single.timer, 0);
}

/* Stop waiting for the replicas in @slots. */
static void forget(struct single_call *a, unsigned int slots)
{
	int slot;

	for_each_slot(slot, slots)
		a->ids[slot] = 0;
	a->sources &= ~slots;
	a->standbys &= ~slots;
	a->offers &= ~slots;
}

static void note_decline(struct call *call, int slot)
{
	struct single_call *a = &call->single;

	if (!a->declined) {
		a->retries = MIN(a->retries + 1, RETRY_STEPS_MAX);
		a->retry_at =
			kit_now(call->client->loop) + a->retries * RETRY_MS;
	}
	forget(a, 1U << slot);
	a->declined |= 1U << slot;
}

/* Send the request to the replica in @slot. If that fails, it counts as declined. */
static void ask(struct call *call, int slot, enum store_mode mode)
{
	struct gsock_client *c = call->client;
	struct single_call *a = &call->single;
	uint32_t id = client_next_query(c);

	forget(a, 1U << slot);
	if (!survey_send(c, slot, mode, id, &call->request)) {
		note_decline(call, slot);
		return;
	}

	a->ids[slot] = id;
	if (mode == STORE_STANDBY) {
		a->standbys |= 1U << slot;
		return;
	}
	a->sources |= 1U << slot;
	a->asked_at = kit_now(c->loop);
	a->offered_at = a->asked_at;
}

/* Make sure that the attempt has a source. Return false if all replicas have declined. */
static bool ask_source(struct call *call)
{
	const struct survey *s = survey_of(call);
	struct single_call *a = &call->single;
	int slot;

	while (!a->sources) {
		slot = s->preferred;
		if (!(s->present & ~a->declined & 1U << slot))
			slot = survey_choose(call->client, ~a->declined);
		if (slot == NO_SLOT)
			return false;
		ask(call, slot, STORE_SOURCE);
	}
	return true;
}

/* Ask standbys if the source is late. Return when that will be, or NEVER. */
static uint64_t ask_standbys(struct call *call, uint64_t now)
{
	const struct survey *s = survey_of(call);
	struct single_call *a = &call->single;
	uint64_t late_at = a->asked_at + survey_late_ms(s);
	unsigned int asked, wanted = SURVEY_SLOTS;
	int slot;

	if (call->background)
		late_at += BACKGROUND_DELAY_MS;
	if (now < late_at)
		return late_at;

	/* A poll costs a replica work for as long as it is held. */
	if (call->type == STORE_POLL)
		wanted = survey_minority(s) + 1;

	for (;;) {
		asked = a->sources | a->standbys | a->offers;
		slot = survey_choose(call->client, ~(asked | a->declined));
		if (slot == NO_SLOT ||
		    (unsigned int)__builtin_popcount(asked) >= wanted)
			return NEVER;
		ask(call, slot, STORE_STANDBY);
	}
}

/*
 * Fetch an offered result if the client's link does not explain the delay of the sources
 * (D4). Return when to consider that again, or NEVER.
 */
static uint64_t take_offer(struct call *call, uint64_t now)
{
	const struct survey *s = survey_of(call);
	struct gsock_client *c = call->client;
	struct single_call *a = &call->single;
	uint64_t since = a->offered_at, allowed_ms;
	int slot;

	if (!a->offers)
		return NEVER;

	/* The result may have been waiting behind those of other calls. */
	for_each_slot(slot, a->sources)
		since = MAX(since, s->replicas[slot].large_at);

	allowed_ms = survey_transfer_ms(c, a->offered_len);
	allowed_ms = MAX(allowed_ms, SAMPLE_AFTER_MS);
	if (now < since + allowed_ms)
		return since + allowed_ms;

	/* The link may have become slower, so only a new sample justifies a second copy. */
	if (s->sample.taken_at <= since) {
		survey_sample_link(c, a->offers);
		return now + MAX(SAMPLE_AFTER_MS, (now - since) / 8);
	}
	if (now < since + survey_late_ms(s))
		return since + survey_late_ms(s);

	slot = s->sample.slot;
	if (!(a->offers & 1U << slot))
		slot = survey_choose(c, a->offers);
	ask(call, slot, STORE_SOURCE);
	return now + SAMPLE_AFTER_MS;
}

/* ---- the steps of an attempt ---- */

/* Read the members, and stop the attempts from waiting for those that have left. */
static void read_members(struct gsock_client *c)
{
	unsigned int left = survey_read_members(c);
	struct call *call;

	if (!left)
		return;

	TAILQ_FOREACH(call, &c->calls, link) {
		if (!call->single.started)
			continue;
		forget(&call->single, left);
		call->single.declined &= ~left;
		wake(call);
	}
}

/*
 * Silence alone does not tell whether a reply is lost or in transit. Replies keep their
 * order, so send a survey after the requests: see find_idle_replica().
 */
static void check_progress(struct call *call, uint64_t now)
{
	struct gsock_client *c = call->client;
	struct single_call *a = &call->single;
	uint32_t id;

	/* For a poll, it is normal to get no reply, but its surveys must get one. */
	if (call->type != STORE_POLL)
		client_explain_silence(c);
	else if (a->rechecked && !a->offers)
		client_explain_failed_check(c);

	read_members(c);
	id = survey_ask(c, a->sources | a->standbys);
	if (a->check) {
		a->rechecked = true;
		a->check_at = now + STORE_ATTEMPT_MS;
		return;
	}

	/* Give the source the first say, so that the next attempt replaces its poll. */
	a->check = id;
	a->check_at = now + survey_late_ms(survey_of(call));
}

/* Return a replica whose reply to the check shows that no result is in transit, or NO_SLOT. */
static int find_idle_replica(const struct call *call)
{
	const struct single_call *a = &call->single;
	unsigned int candidates = a->sources;
	const struct surveyed *r;
	int slot;

	if (!a->check)
		return NO_SLOT;

	/* If the standbys have no result, a silent source is not sending one either. */
	if (a->rechecked && !a->offers && __builtin_popcount(a->sources) == 1)
		candidates |= a->standbys;

	for_each_slot(slot, candidates) {
		r = &survey_of(call)->replicas[slot];
		if (r->replied && id_reaches(r->replied, a->check) &&
		    id_reaches(r->replied, a->ids[slot]))
			return slot;
	}
	return NO_SLOT;
}

/* Make the next attempt at once. */
static void repeat(struct call *call)
{
	single_abandon(call);
	call_wake_in(call, 0);
}

static void step(struct call *call)
{
	struct gsock_loop *loop = call->client->loop;
	struct single_call *a = &call->single;
	uint64_t now = kit_now(loop), fetch_at, late_at, next;
	int idle;

	if (now >= a->check_at)
		check_progress(call, now);
	idle = find_idle_replica(call);
	if (idle != NO_SLOT) {
		/* If nothing changes, no result will show that an outage has ended. */
		if (call->type == STORE_POLL &&
		    !survey_of(call)->replicas[idle].declines)
			*call->client->wait_reason = 0;

		survey_of(call)->preferred = idle;
		repeat(call);
		return;
	}

	/* All standbys decline during an election, and the source may never reply. */
	if (a->sources && now >= a->retry_at)
		a->declined = 0;

	if (!ask_source(call)) {
		single_abandon(call);
		call_retry_later(call);
		return;
	}

	fetch_at = take_offer(call, now);
	late_at = ask_standbys(call, now);
	next = MIN(MIN(fetch_at, late_at), a->check_at);
	if (a->declined)
		next = MIN(next, MAX(a->retry_at, now + 1));
	kit_timer_start(loop, &a->timer, next - now);
}

static void step_due(struct kit_timer *timer)
{
	step(container_of(timer, struct call, single.timer));
}

/* ---- beginning and ending attempts ---- */

/*
 * Return whether @call may send its request now. @chosen says that the preferred replica has
 * been chosen. Only a stale read needs a good first choice, since a replica that lags does not
 * reply to a poll.
 */
static bool may_start(struct call *call, bool chosen)
{
	struct gsock_client *c = call->client;

	if (!c->single.survey.present)
		return false;
	if (call->type != STORE_STALE)
		return true;
	return c->single.reads < READS_MAX && chosen;
}

static void start(struct call *call)
{
	struct gsock_client *c = call->client;
	struct single_call *a = &call->single;

	c->single.waiting--;
	if (call->type == STORE_STALE)
		c->single.reads++;

	a->started = true;
	a->timer.fn = step_due;
	a->check_at = kit_now(c->loop) + STORE_ATTEMPT_MS;
	step(call);
}

/* Start the attempts that wait, oldest first, as far as possible. */
static void start_waiting(struct gsock_client *c)
{
	struct single_client *single = &c->single;
	struct call *call;
	uint64_t wait_ms;

	if (survey_is_due(c)) {
		read_members(c);
		survey_begin_round(c);
	}

	/* Ask only once. If the wait ended in between, a call would get no start and no timer. */
	wait_ms = single->survey.present ? survey_settle(c) : NO_MEMBERS_MS;

	TAILQ_FOREACH(call, &c->calls, link) {
		if (!single->waiting)
			return;
		if (call->single.active && !call->single.started &&
		    may_start(call, !wait_ms))
			start(call);
	}

	/* Otherwise the end of a read continues. */
	if (single->waiting && wait_ms)
		kit_timer_start(c->loop, &single->start, wait_ms);
}

static void start_due(struct kit_timer *timer)
{
	start_waiting(container_of(timer, struct gsock_client, single.start));
}

static void start_soon(struct gsock_client *c)
{
	if (c->single.waiting)
		kit_timer_start(c->loop, &c->single.start, 0);
}

void single_attempt(struct call *call)
{
	struct gsock_client *c = call->client;

	call_wake_in(call, NO_DEADLINE);
	call->single.active = true;
	c->single.waiting++;
	c->single.start.fn = start_due;
	start_waiting(c);
}

bool single_abandon(struct call *call)
{
	struct gsock_client *c = call->client;

	if (!call->single.active)
		return false;

	if (!call->single.started) {
		c->single.waiting--;
	} else if (call->type == STORE_STALE) {
		c->single.reads--;
		start_soon(c);
	}

	kit_timer_stop(c->loop, &call->single.timer);
	call->single = (struct single_call){};
	return true;
}

/* ---- replies ---- */

/* Return the call that awaits the reply @id from @slot. Wake those that await a check. */
static struct call *find_call(struct gsock_client *c, int slot, uint32_t id)
{
	struct call *call;

	TAILQ_FOREACH(call, &c->calls, link) {
		if (call->single.ids[slot] == id)
			return call;
		if (call->single.check)
			wake(call);
	}
	return NULL;
}

static void note_offer(struct call *call, int slot, size_t len)
{
	struct single_call *a = &call->single;

	if (!a->offers) {
		a->offered_at = kit_now(call->client->loop);
		a->offered_len = 0;
	}
	a->offered_len = MAX(a->offered_len, len);

	forget(a, 1U << slot);
	a->offers |= 1U << slot;
	wake(call);
}

/* Return whether a source of the stale read @call is known to be ahead of @reply. */
static bool source_is_ahead(const struct call *call, const struct reply *reply)
{
	int slot;

	if (call->type != STORE_STALE)
		return false;

	for_each_slot(slot, call->single.sources)
		if (survey_of(call)->replicas[slot].commit_index >
		    reply->commit_index)
			return true;
	return false;
}

/* Handle the reply of a standby. Return false if it is to count like that of a source. */
static bool take_standby_reply(struct call *call, int slot, int status,
			       const struct reply *reply, struct rbuf result)
{
	/* It may merely lag. If the source is silent as well, the check ends the attempt. */
	if (status == STORE_CHANGED)
		return true;

	/* While the source holds the poll, the reason of a standby is no outage. */
	if (status == STORE_WAIT && call->type == STORE_POLL) {
		note_decline(call, slot);
		wake(call);
		return true;
	}

	if (status == STORE_OFFERED) {
		size_t len = get_num(&result, 4);

		note_offer(call, slot, MIN(len, GSOCK_CALL_MAX));
		return true;
	}

	/* Its result may only say that it lacks the page that the source is sending. */
	if (status == STORE_OK && source_is_ahead(call, reply)) {
		note_offer(call, slot, UNKNOWN_LEN);
		return true;
	}
	return false;
}

static void note_large_result(struct call *call, int slot, size_t len)
{
	const struct single_call *a = &call->single;
	uint64_t now = kit_now(call->client->loop);

	survey_of(call)->replicas[slot].large_at = now;

	/* A sample can fit into the burst of a rate limiter. Two slow copies tell better. */
	if (__builtin_popcount(a->sources) > 1 && len >= STORE_SAMPLE_BYTES)
		survey_note_transfer(call->client, len, now - a->asked_at);
}

/* Pass the reply @msg of the replica in @slot on, which may end @call. */
static void take_reply(struct call *call, int slot, int status,
		       const struct kit_msg *msg)
{
	if (status < STORE_WAIT && call->type != STORE_ADMIN)
		survey_of(call)->preferred = slot;
	if (call_handle_reply(call, msg))
		return;

	note_decline(call, slot);
	wake(call);
}

void single_reply(struct gsock_client *c, struct kit_addr from, struct rbuf b)
{
	struct survey *s = &c->single.survey;
	struct kit_msg inner = {};
	struct reply reply;
	struct call *call;
	int slot, status;
	uint32_t id;

	id = get_num(&b, 4);
	inner.data = b.data;
	inner.len = b.len;
	status = get_num(&b, 1);

	/* Other clients can send to this one, too. */
	slot = survey_find(s, from);
	if (slot == NO_SLOT || !id || !call_parse_reply(&b, &reply))
		return;

	survey_note_reply(c, slot, id, status >= STORE_WAIT, &reply);
	if (s->settling)
		start_soon(c);

	call = find_call(c, slot, id);
	if (!call)
		return;
	if (call->single.standbys & 1U << slot &&
	    take_standby_reply(call, slot, status, &reply, b))
		return;

	if (b.len > STORE_STANDBY_MAX)
		note_large_result(call, slot, b.len);
	take_reply(call, slot, status, &inner);
}

/* ---- the socket ---- */

void single_connected(struct gsock_client *c)
{
	struct call *call;

	TAILQ_FOREACH(call, &c->calls, link)
		if (call->single.started)
			repeat(call);

	c->single.survey = (struct survey){};
	start_soon(c);
}

void single_disconnect(struct gsock_client *c)
{
	kit_timer_stop(c->loop, &c->single.start);
	c->single.survey = (struct survey){};
}
