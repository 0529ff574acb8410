// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The client of a store. A call is a series of attempts, each with one query. It
 * is complete when a majority of the voters has given the same reply to one attempt (R2 in
 * toolkit.rst). Once an attempt may have been executed, all further ones are marked as
 * retries, so that the replicas execute the call at most once (R7).
 *
 * The query goes to the sequencer, and each replica executes it and replies. The
 * voters are the replicas that count for a majority; a reply has the sender's
 * position among them, and their number. A log index is durable if a majority
 * has the entries up to it. A retry names one that precedes all attempts, and
 * the replicas search their logs for the call only after it.
 *
 * A stale read needs the reply of only one replica. So does a poll, which that
 * replica holds until it has a result. With STORE_BRIEF, only the
 * sequencer sends a large result. An operator's request goes to the sequencer alone,
 * after a probe. Only those to create or force a store, which concern every member,
 * are multicasts.
 *
 * A request names the position in the store's history that the client has seen,
 * and a replica whose log lacks it declines. The call then probes: its next
 * attempt is a ping, by which a majority tells whether the store was recovered.
 * If so, the client begins a new generation (N2 and N3). A write also probes
 * while the client does not know the id of the store, or has been idle.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include "client/call.h"
#include "client/client.h"
#include "client/digest.h"
#include "client/protocol.h"

/* The pause before an attempt grows in steps of PAUSE_MS. */
#define PAUSE_MS 20
#define PAUSE_STEPS_MAX 10
/* The least pause after the socket has been closed. */
#define RECONNECT_MS 100
/* How often the time for an attempt is doubled, at most. */
#define BACKOFF_MAX 2
/* After the reply of the sequencer, a first attempt waits at least so long for the others. */
#define FOLLOWERS_MS 80
/* The time for a large result that a majority has announced, since the link may be slow. */
#define RESULT_MS (16 * STORE_ATTEMPT_MS)
/* After so long, a write probes first. A log with room keeps the entries of twice that time. */
#define IDLE_MS 5000
/* The highest position that has a bit in tally.votes. */
#define POSITION_MAX 30
#define NO_REPLICA \
	"no replica is running: start the replicas, or check the store's name"
#define NO_QUORUM "the node has no quorum; see 'gsockctl status'"
#define NO_REPLY "the store has not replied in time; see 'gsock store status'"

/* Return the timeout for the present attempt of @call. */
static uint64_t attempt_ms(const struct call *call)
{
	uint64_t ms = STORE_ATTEMPT_MS << call->backoff;

	/* Retries that follow faster than the links carry them would queue up without end. */
	if (call->backoff && !call->probing)
		ms = MAX(ms, call->request.len / STORE_BYTES_PER_MS_MIN);
	return ms;
}

static bool store_name_is_valid(const char *store)
{
	const char *c;

	for (c = store; *c; c++)
		if (*c <= ' ' || *c > '~')
			return false;

	/* With a colon, two names would share a group, and their replicas could differ. */
	if (strchr(store, ':'))
		return false;
	return *store && strlen("store:") + strlen(store) <= GROUP_NAME_MAX;
}

int kit_store_group(struct gsock_loop *loop, const char *store,
		    const char *type, struct store_group *group)
{
	char *c;

	if (!store_name_is_valid(store))
		return kit_fail(
			loop, -EINVAL,
			"the name of a store must have 1 to 57 "
			"printable ASCII characters, and no space or colon");

	/* The name of a group cannot have a slash. */
	snprintf(group->name, sizeof(group->name), "store:%s", store);
	for (c = group->name; *c; c++)
		if (*c == '/')
			*c = ':';

	*group->type = 0;
	if (type)
		snprintf(group->type, sizeof(group->type), "store1:%s", type);
	return 0;
}

void kit_explain_full(char *text, size_t size, const char *store,
		      uint64_t quota)
{
	snprintf(text, size,
		 "store %s is full: delete data, or raise its quota of "
		 "%" PRIu64 " bytes with 'gsock store quota %s SIZE'",
		 store, quota, store);
}

/* Return the enum store_message of the current attempt. */
static unsigned int attempt_type(const struct call *call)
{
	return call->probing ? STORE_PING : call->type;
}

/* Return whether the attempt is complete only with the replies of a majority. */
static bool needs_majority(const struct call *call)
{
	unsigned int type = attempt_type(call);

	return type == STORE_WRITE || type == STORE_READ || type == STORE_PING;
}

/* ---- the end of an attempt or a call ---- */

static void set_wait_reason(struct gsock_client *c, const char *text)
{
	snprintf(c->wait_reason, sizeof(c->wait_reason), "%s", text);
}

static void forget_attempt(struct call *call)
{
	call->query = 0;
	call->attempt = 0;
	call->term = 0;
	call->unrouted = false;
}

/* End the current attempt, if there is one, before all its replies have arrived. */
static void abandon_attempt(struct call *call)
{
	bool was_sent = call->attempt != 0;

	single_abandon(call);

	/* If the query has left the backlog, a replica may execute it (R7). */
	if (call->query && kit_cancel(call->client->sock, call->query))
		was_sent = false;
	if (was_sent && !call->probing)
		call->flags |= STORE_RETRY;
	forget_attempt(call);
}

static void unlink_call(struct call *call)
{
	struct gsock_client *c = call->client;

	abandon_attempt(call);
	kit_timer_stop(c->loop, &call->timer);
	TAILQ_REMOVE(&c->calls, call, link);
	c->ncalls--;
	if (call->type == STORE_POLL)
		c->npolls--;

	/* Otherwise each busy client would wake its loop only to find a recent call. */
	if (!c->ncalls)
		kit_timer_stop(c->loop, &c->locator.timer);
}

static void forget_tallies(struct call *call)
{
	while (call->ntallies)
		free(call->tallies[--call->ntallies].result.data);
	call->accepted = NULL;
}

static void free_call(struct call *call)
{
	forget_tallies(call);
	free(call->request.data);
	free(call);
}

static void finish(struct call *call, int err)
{
	struct gsock_result result = { .error = err, .data = "" };

	if (!err) {
		const struct tally *tally = call->accepted;
		struct rbuf data =
			rbuf_of(tally->result.data, tally->result.len);

		result.index = tally->index;
		result.data = data.data;
		result.len = data.len;
		result.store = call->first.store;
	}

	/* The callback may start and cancel calls, and must not find this one. */
	unlink_call(call);
	call->done(call->arg, &result);
	free_call(call);
}

/* End @call with @err, or with -ETIMEDOUT if it may have taken effect. */
static void give_up(struct call *call, int err, const char *reason)
{
	bool has_effect = call->type == STORE_WRITE ||
			  call->type == STORE_ADMIN;
	struct gsock_loop *loop = call->client->loop;

	abandon_attempt(call);
	if (has_effect && call->flags & STORE_RETRY)
		err = kit_fail(loop, -ETIMEDOUT,
			       "the call may or may not take effect: %s",
			       reason);
	else
		err = kit_fail(loop, err, "%s", reason);
	finish(call, err);
}

void call_wake_in(struct call *call, uint64_t ms)
{
	struct gsock_loop *loop = call->client->loop;

	if (call->deadline != NO_DEADLINE) {
		uint64_t now = kit_now(loop);
		uint64_t left = call->deadline > now ? call->deadline - now : 0;

		ms = MIN(ms, left);
	}

	if (ms == NO_DEADLINE)
		kit_timer_stop(loop, &call->timer);
	else
		kit_timer_start(loop, &call->timer, ms);
}

void call_retry_later(struct call *call)
{
	call_wake_in(call, PAUSE_MS * MIN(call->attempts, PAUSE_STEPS_MAX));
	call->attempts++;
}

/* Say that a request of @own version is too new or too old for the version @limit. */
static void explain_version(struct gsock_client *c, unsigned int reason,
			    struct store_version own,
			    struct store_version limit)
{
	if (reason == STORE_TOO_NEW)
		snprintf(c->wait_reason, sizeof(c->wait_reason),
			 "the request needs version %u.%u, but store %s has "
			 "version %u.%u: upgrade all its replicas",
			 own.format, own.machine, c->name, limit.format,
			 limit.machine);
	else
		snprintf(c->wait_reason, sizeof(c->wait_reason),
			 "the request has version %u.%u, but store %s needs at "
			 "least %u.%u: upgrade this program",
			 own.format, own.machine, c->name, limit.format,
			 limit.machine);
}

/* The store has rejected @call for the reason in its result. Repeat it, or end it. */
static void end_rejected(struct call *call)
{
	const struct wbuf *result = &call->accepted->result;
	struct rbuf b = rbuf_of(result->data, result->len);
	unsigned int reason = get_num(&b, 1);
	uint64_t number = get_num(&b, 8);
	struct gsock_client *c = call->client;

	if (reason == STORE_EXPIRED) {
		finish(call,
		       kit_fail(
			       c->loop, -ETIMEDOUT,
			       "the call may or may not have taken effect: its "
			       "reply was lost, and the log has moved on"));
		return;
	}

	/* The replicas have searched their logs, so no attempt was executed (SP3). */
	abandon_attempt(call);
	if (!call->probing)
		call->flags &= ~STORE_RETRY;

	switch (reason) {
	case STORE_BUSY:
		set_wait_reason(c, "the store is compacting to make room");
		call_retry_later(call);
		break;
	case STORE_OVER_QUOTA:
		kit_explain_full(c->wait_reason, sizeof(c->wait_reason),
				 c->name, number);
		give_up(call, -ENOSPC, c->wait_reason);
		break;
	default:
		explain_version(c, reason, call->version,
				store_version_of(number));
		give_up(call, -EPROTONOSUPPORT, c->wait_reason);
		break;
	}
}

/* ---- recoveries of the store ---- */

static void attempt(struct call *call);

/* Return whether the replicas are to check the position that the client has seen. */
static bool names_position(const struct call *call)
{
	unsigned int type = attempt_type(call);

	/* A stale read may see an earlier state, and must work without a majority. */
	return type != STORE_ADMIN &&
	       (type != STORE_STALE || call->has_numbers);
}

/* The attempt is complete. Advance the position that the client has seen. */
static void note_position(struct call *call)
{
	struct store_position *seen = &call->client->seen;
	const struct reply *reply = &call->first;
	uint64_t commit_index = reply->commit_index;

	if (call->type == STORE_ADMIN)
		return;
	if (needs_majority(call))
		call->client->confirmed_at = kit_now(call->client->loop);
	if (!seen->store)
		seen->store = reply->store;

	/* Without the replicas' check, the reply may be from another history. */
	if (attempt_type(call) == STORE_STALE || reply->store != seen->store ||
	    call->generation != call->client->generation)
		return;

	/*
	 * Every later majority includes one disk of this one, so what a majority
	 * has returned is durable (R2).
	 */
	if (needs_majority(call))
		commit_index = MAX(commit_index, reply->index);
	if (!commit_index)
		return;

	seen->term = MAX(seen->term, reply->term);
	seen->index = MAX(seen->index, commit_index);
}

/* Return whether a store that has since been recovered may have executed @call. */
static bool outcome_is_lost(const struct call *call)
{
	return call->type == STORE_WRITE && call->flags & STORE_RETRY &&
	       call->generation != call->client->generation;
}

/* Return whether @call must fail because the store was recovered. */
static bool is_outdated(const struct call *call)
{
	bool caller_knows = call->caller_generation == call->client->generation;

	return outcome_is_lost(call) || (call->has_numbers && !caller_knows);
}

static void fail_outdated(struct call *call)
{
	struct gsock_client *c = call->client;

	/* The restored state may include the call, and no log tells (N2). */
	if (outcome_is_lost(call)) {
		give_up(call, -ETIMEDOUT,
			"its reply was lost, and the store was then recovered "
			"or created again");
		return;
	}

	if (call->type != STORE_POLL)
		c->reported_generation = c->generation;
	finish(call, kit_fail(c->loop, -ESTALE,
			      "the store was recovered, rolled back or created "
			      "again, and may lack what it has returned "
			      "before: read that again"));
}

/* A majority has replied to a probe. Its result is empty unless the history differs. */
static void end_probe(struct call *call)
{
	struct gsock_client *c = call->client;
	bool noticed_already = call->generation != c->generation;

	if (call->accepted->result.len && !noticed_already) {
		c->generation++;
		c->seen = (struct store_position){
			.store = call->first.store,
			.term = call->first.term,
			.index = call->first.index,
		};
	}

	abandon_attempt(call);
	call->probing = false;
	call->term_confirmed = true;
	if (is_outdated(call))
		fail_outdated(call);
	else
		attempt(call);
}

/*
 * A replica has declined the attempt, because its log lacks the client's position, because
 * that is behind the sequencer's fence (R21), or because of a hold. Only the sequencer
 * declines a write, and before it has numbered it, so no replica has executed it.
 */
static void begin_probe(struct call *call)
{
	call->probing = true;
	abandon_attempt(call);
	call_retry_later(call);
}

/* ---- replies ---- */

static bool same_outcome(const struct tally *a, const struct tally *b)
{
	return a->index == b->index && a->hash == b->hash &&
	       a->digest == b->digest && a->status == b->status;
}

/* Return the tally for which a reply counts, which may be new, or NULL if there are too many. */
static struct tally *find_tally(struct call *call, int status,
				const struct reply *reply, struct rbuf result)
{
	struct tally given = { .index = reply->index,
			       .hash = reply->hash,
			       .status = status };
	unsigned int i;

	/* A large result is believed only if a majority has sent its digest. */
	if (status == STORE_OMITTED) {
		given.status = STORE_OK;
		given.digest = get_num(&result, 8);
	} else if (needs_majority(call)) {
		given.digest = store_digest(result.data, result.len);
	}

	for (i = 0; i < call->ntallies; i++)
		if (same_outcome(&call->tallies[i], &given))
			return &call->tallies[i];
	if (call->ntallies == TALLIES_MAX)
		return NULL;

	snprintf(given.name, sizeof(given.name), "%s", reply->name);
	call->tallies[call->ntallies] = given;
	return &call->tallies[call->ntallies++];
}

/* Make the wait reason @text, followed by a replica for each tally that is not accepted. */
static void name_dissenters(struct call *call, const char *text)
{
	char *reason = call->client->wait_reason;
	unsigned int i;
	size_t len;

	set_wait_reason(call->client, text);
	for (i = 0; i < call->ntallies; i++) {
		if (&call->tallies[i] == call->accepted)
			continue;
		len = strlen(reason);
		snprintf(reason + len, REASON_MAX - len, " %s",
			 call->tallies[i].name);
	}
}

/* The replies differ, and no tally is complete yet. Fail if no further reply can change that. */
static int handle_dissent(struct call *call)
{
	struct gsock_client *c = call->client;
	unsigned int i, replied = 0, most = 0, votes;

	for (i = 0; i < call->ntallies; i++) {
		votes = __builtin_popcount(call->tallies[i].votes);
		replied += votes;
		most = MAX(most, votes);
	}

	/* The only replica that sends a large result may be the one that is wrong. */
	call->flags &= ~STORE_BRIEF;

	name_dissenters(call, "no majority has returned the same result: the "
			      "state machine is not deterministic, or replicas "
			      "are damaged. These differ:");
	if (replied < call->first.replicas || most >= c->majority)
		return 0;
	return kit_fail(c->loop, -EBADMSG, "%s", c->wait_reason);
}

/* Count a positive reply. Return 1 if the call is complete, 0 if not, or an error. */
static int count_vote(struct call *call, int status, const struct reply *reply,
		      struct rbuf result)
{
	struct gsock_client *c = call->client;
	struct tally *tally;
	bool has_majority = true;

	/* Only the replies of one store and one term form a majority (R2). */
	if (!call->ntallies) {
		call->first = *reply;
		call->first.name = NULL;
	}
	if (reply->store != call->first.store ||
	    reply->term != call->first.term)
		return 0;

	tally = find_tally(call, status, reply, result);
	if (!tally)
		return 0;
	tally->votes |= 1 << reply->position;
	if (status != STORE_OMITTED && !tally->have_result) {
		put_bytes(&tally->result, result.data, result.len);
		tally->have_result = !tally->result.failed;
	}

	if (needs_majority(call)) {
		c->majority = reply->replicas / 2 + 1;
		has_majority = __builtin_popcount(tally->votes) >=
			       (int)c->majority;
	}

	/* A large result comes only from the sequencer, which may be the last. */
	if (has_majority && !tally->have_result && call->query)
		call_wake_in(call, RESULT_MS);
	if (!has_majority || !tally->have_result)
		return call->ntallies > 1 ? handle_dissent(call) : 0;

	if (tally->status == STORE_TOO_BIG)
		return kit_fail(c->loop, -EOVERFLOW,
				"the result exceeds %d bytes", GSOCK_CALL_MAX);

	/* The first reply may have been one that is outvoted. */
	call->first.index = reply->index;
	call->first.commit_index = reply->commit_index;
	call->accepted = tally;
	return 1;
}

/* Return whether @msg, whose first byte is @status, says that nothing was executed. */
static bool is_decline(const struct kit_msg *msg, int status)
{
	/* For a member that lacks the state, the kernel declines without data. */
	return msg->reply.reason == GROUP_REASON_DECLINED &&
	       (!msg->len || status == STORE_WAIT);
}

bool call_parse_reply(struct rbuf *b, struct reply *reply)
{
	reply->position = get_num(b, 1);
	reply->replicas = get_num(b, 1);
	reply->store = get_num(b, 8);
	reply->term = get_num(b, 8);
	reply->index = get_num(b, 8);
	reply->commit_index = get_num(b, 8);
	reply->hash = get_num(b, 8);
	reply->name = get_text(b, GROUP_LABEL_MAX);
	return !b->failed && reply->position <= POSITION_MAX;
}

/* Return 1 if the reply @msg completes the call, 0 if not, or an error that ends it. */
static int take_reply(struct call *call, const struct kit_msg *msg)
{
	struct rbuf b = rbuf_of(msg->data, msg->len);
	struct gsock_client *c = call->client;
	int status = get_num(&b, 1);
	struct reply reply;
	const char *reason;

	if (!is_decline(msg, status))
		call->declined = false;

	if (!call_parse_reply(&b, &reply))
		return 0;
	call->replied |= 1 << reply.position;
	call->voters = reply.replicas;

	/*
	 * What was durable when a replica read this attempt precedes it in the
	 * log. But it may include an earlier attempt, if one was executed (R7).
	 */
	if (!(call->flags & STORE_RETRY) && reply.store == c->seen.store)
		call->since = MAX(call->since, reply.commit_index);

	switch (status) {
	case STORE_OK:
	case STORE_OMITTED:
	case STORE_TOO_BIG:
	case STORE_REJECTED:
		return count_vote(call, status, &reply, b);
	case STORE_REFUSED:
		return kit_fail(c->loop, -EINVAL, "%s",
				get_text(&b, REASON_MAX));
	case STORE_DENIED:
	case STORE_NO_ROOM:
		/* An earlier attempt may have met other rights, or another quota. */
		if (call->type == STORE_WRITE && call->flags & STORE_RETRY)
			return kit_fail(
				c->loop, -ETIMEDOUT,
				"the call may or may not take effect: %s",
				get_text(&b, REASON_MAX));
		return kit_fail(c->loop,
				status == STORE_DENIED ? -EACCES : -ENOSPC,
				"%s", get_text(&b, REASON_MAX));
	case STORE_WAIT:
		reason = get_text(&b, REASON_MAX - 1);
		if (*reason)
			set_wait_reason(c, reason);
		return 0;
	default:
		return 0;
	}
}

static struct call *find_call(struct gsock_client *c, uint32_t query)
{
	struct call *call;

	TAILQ_FOREACH(call, &c->calls, link)
		if (call->query == query)
			return call;
	return NULL;
}

bool call_handle_reply(struct call *call, const struct kit_msg *msg)
{
	struct gsock_client *c = call->client;
	int ret;

	if (msg->len && *(const uint8_t *)msg->data == STORE_CHANGED) {
		begin_probe(call);
		return true;
	}

	ret = take_reply(call, msg);
	if (ret > 0 && call->accepted->status == STORE_REJECTED) {
		/* Rejected writes move the log on too, and later retries must not expire. */
		if (attempt_type(call) == STORE_WRITE)
			note_position(call);
		end_rejected(call);
	} else if (ret > 0) {
		/* After its probe, a request may still wait for the same reason. */
		if (!call->probing || !call->about_log)
			*c->wait_reason = 0;
		if (call->ntallies > 1)
			name_dissenters(
				call, "a majority has outvoted the result of");
		note_position(call);
		if (call->probing)
			end_probe(call);
		else
			finish(call, 0);
	} else if (ret < 0) {
		finish(call, ret);
	}
	return ret != 0;
}

/* All replies to the attempt have arrived, and do not complete the call. */
static void end_failed_attempt(struct call *call)
{
	/* Unless it was declined, the attempt may have been executed (R7). */
	if (call->declined)
		forget_attempt(call);
	else
		abandon_attempt(call);
	call_retry_later(call);
}

/* Return whether @msg, a reply to the query of an attempt, is that of no open term. */
static bool sequencer_is_gone(const struct kit_msg *msg)
{
	return !msg->len || *(const uint8_t *)msg->data == STORE_WAIT ||
	       *(const uint8_t *)msg->data == STORE_INTERRUPTED;
}

static bool all_have_replied(const struct call *call)
{
	if (attempt_type(call) == STORE_ADMIN)
		return true;
	return !call->query &&
	       __builtin_popcount(call->replied) >= (int)call->voters;
}

/* The sequencer has replied, but no majority yet. */
static void await_followers(struct call *call)
{
	uint64_t elapsed = kit_now(call->client->loop) - call->began_at;

	/*
	 * The reply of a follower is lost if it has failed, or has just fallen
	 * behind. Wait longer only if an earlier attempt has had no majority.
	 */
	if (call->flags & STORE_RETRY ||
	    (call->probing && call->probe_timed_out))
		call_wake_in(call, STORE_ATTEMPT_MS << call->backoff);
	else
		call_wake_in(call, MAX(FOLLOWERS_MS, 2 * elapsed));
}

static void take_sequencer_reply(struct call *call, const struct kit_msg *msg)
{
	uint64_t term = call->term;

	if (call_handle_reply(call, msg))
		return;

	if (sequencer_is_gone(msg)) {
		locate_forget(call->client, term);
		end_failed_attempt(call);
	} else if (all_have_replied(call)) {
		end_failed_attempt(call);
	} else {
		await_followers(call);
	}
}

static void take_multicast_reply(struct call *call, const struct kit_msg *msg)
{
	if (call_handle_reply(call, msg))
		return;

	/* The request is under way, and a replica that hangs must not delay its end. */
	if (!msg->reply.remaining ||
	    (msg->len && *(const uint8_t *)msg->data == STORE_UNCOUNTED))
		end_failed_attempt(call);
}

static void client_reply(void *arg, const struct kit_msg *msg)
{
	struct gsock_client *c = arg;
	struct call *call;

	/* The attempt may have been abandoned. */
	call = find_call(c, msg->reply.id);
	if (!call)
		return;
	if (!msg->reply.remaining)
		call->query = 0;

	if (call->term)
		take_sequencer_reply(call, msg);
	else
		take_multicast_reply(call, msg);
}

/* Return whether a reply with @status has an effect only together with a majority. */
static bool needs_agreement(int status)
{
	return status <= STORE_REJECTED || status == STORE_UNCOUNTED;
}

/* Handle STORE_RESULT, after the first byte. */
static void take_follower_reply(struct gsock_client *c, struct rbuf b)
{
	uint64_t id = get_num(&b, 8);
	const struct kit_msg msg = { .data = b.data, .len = b.len };
	struct call *call;

	TAILQ_FOREACH(call, &c->calls, link)
		if (call->term && call->attempt == id)
			break;

	/* The sequencer declines too, and only its word shows that no replica has executed. */
	if (!call || !b.len || !needs_agreement(*b.data))
		return;

	if (!call_handle_reply(call, &msg) && all_have_replied(call))
		end_failed_attempt(call);
}

/* Have the calls that waited for a sequencer, or went to a former one, sent to the new one. */
static void redirect_calls(struct gsock_client *c)
{
	struct call *call;

	TAILQ_FOREACH(call, &c->calls, link) {
		bool misdirected = call->term && call->term != c->locator.term;

		if (!call->unrouted && !misdirected)
			continue;
		abandon_attempt(call);
		call_wake_in(call, 0);
	}
}

static void echo_probe(struct gsock_client *c, struct kit_addr replica)
{
	struct kit_dest dest = { .to = &replica, .order = GROUP_ORDER_FIFO };
	const uint8_t echo = STORE_CLIENT_ECHO;

	/* Only the status of the store depends on it, so a failure is ignored. */
	kit_send(c->sock, &dest, &echo, sizeof(echo));
}

static void client_message(void *arg, const struct kit_msg *msg)
{
	struct rbuf b = rbuf_of(msg->data, msg->len);
	unsigned int type = get_num(&b, 1);
	struct gsock_client *c = arg;

	if (type == STORE_SINGLE)
		single_reply(c, msg->from, b);
	else if (type == STORE_RESULT)
		take_follower_reply(c, b);
	else if (type == STORE_CLIENT_PROBE)
		echo_probe(c, msg->from);
	else if (type == STORE_LOCATION && locate_take_location(c, b))
		redirect_calls(c);
}

/* A best-effort request that was sent before the connection is lost. */
static void client_connected(void *arg)
{
	locate_watch(arg);
	single_connected(arg);
}

static void client_event(void *arg, const struct group_event *ev)
{
	/* A poll has no timeout at which it would find this out. */
	if (ev->type == GROUP_EV_SUSPENDED)
		client_explain_silence(arg);

	if (ev->type == GROUP_EV_RESUMED &&
	    ev->resumed == GROUP_RESUMED_REJOINED)
		single_connected(arg);
}

/* ---- attempts ---- */

/* Return whether the error of a socket may end when a replica starts. */
static bool transient(int err)
{
	return err == -ECONNREFUSED || err == -ECONNRESET;
}

/* The socket was closed with @err. Have all attempts repeated, one after another. */
static void reschedule_attempts(struct gsock_client *c, int err)
{
	unsigned int n = 0;
	struct call *call;

	TAILQ_FOREACH(call, &c->calls, link) {
		if (!call->attempt && !call->unrouted && !call->single.active)
			continue;
		abandon_attempt(call);

		/* Large replies may have overrun the socket: get fewer at a time. */
		if (err == -ECONNRESET)
			call->flags |= STORE_BRIEF;

		call->attempts++;
		call_wake_in(call,
			     RECONNECT_MS + PAUSE_MS * (n % GROUP_QUERIES_MAX));
		n++;
	}
}

/* End the calls that are outstanding now. Their callbacks may start and cancel calls. */
static void give_up_all(struct gsock_client *c, int err)
{
	uint64_t last = c->seq;

	while (!TAILQ_EMPTY(&c->calls) && TAILQ_FIRST(&c->calls)->seq <= last)
		give_up(TAILQ_FIRST(&c->calls), err, c->wait_reason);
}

static void client_closed(void *arg, int err)
{
	struct gsock_client *c = arg;

	set_wait_reason(c, transient(err) ? NO_REPLICA :
					    gsock_loop_error(c->loop));
	reschedule_attempts(c, err);

	single_disconnect(c);
	locate_disconnect(c);
	kit_close(c->sock);
	c->sock = NULL;

	if (!transient(err))
		give_up_all(c, err);
}

static const struct kit_sock_ops sock_ops = {
	.connected = client_connected,
	.event = client_event,
	.message = client_message,
	.reply = client_reply,
	.closed = client_closed,
};

/* Return the position for the header of the next attempt. */
static struct store_position position_to_check(const struct call *call)
{
	struct store_position position = {};

	if (names_position(call))
		position = call->client->seen;

	/* The replica of a stale read may lag, so it checks only the id. */
	if (attempt_type(call) == STORE_STALE)
		position = (struct store_position){ .store = position.store };
	return position;
}

/* Write the header of the request, in place of any earlier one. Return its size. */
static size_t put_head(struct call *call)
{
	struct store_position seen = position_to_check(call);
	size_t len = call->request.len;
	size_t head_len;

	call->request.len = 0;
	put_num(&call->request, attempt_type(call), 1);
	put_num(&call->request, store_version_number(call->version), 4);
	put_num(&call->request, call->flags, 1);
	put_num(&call->request, call->client->id, 8);
	put_num(&call->request, call->seq, 8);
	put_num(&call->request, call->since, 8);
	put_num(&call->request, seen.store, 8);
	put_num(&call->request, seen.term, 8);
	put_num(&call->request, seen.index, 8);
	put_num(&call->request, call->client->attempt, 8);
	put_num(&call->request, call->client->locator.term, 8);
	head_len = call->request.len;

	/* Keep the command, if it has been appended already. */
	call->request.len = MAX(head_len, len);
	return head_len;
}

uint32_t client_next_query(struct gsock_client *c)
{
	/* The id 0 stands for no query. */
	c->query++;
	if (!c->query)
		c->query++;
	return c->query;
}

/* Send @len bytes of the request to the sequencer, or to all replicas. */
static void send_attempt(struct call *call, size_t len)
{
	struct kit_dest dest = { .order = GROUP_ORDER_SAFE };
	struct gsock_client *c = call->client;
	int err;

	call->began_at = kit_now(c->loop);
	if (needs_majority(call) || call->about_log) {
		locate_watch(c);
		if (!c->locator.known) {
			call->unrouted = true;
			call_wake_in(call, STORE_ATTEMPT_MS);
			return;
		}
		dest.to = &c->locator.sequencer;
		dest.order = GROUP_ORDER_FIFO;
	}

	dest.query.id = client_next_query(c);
	err = kit_send(c->sock, &dest, call->request.data, len);
	if (err) {
		if (err == -EHOSTUNREACH)
			locate_forget(c, c->locator.term);
		call_retry_later(call);
		return;
	}

	call->query = dest.query.id;
	call->attempt = c->attempt;
	call->term = dest.to ? c->locator.term : 0;
	call->declined = true;
	call->replied = 0;
	call_wake_in(call, attempt_ms(call));
}

static void back_off(struct call *call)
{
	uint64_t elapsed = kit_now(call->client->loop) - call->began_at;

	/* The short first wait for the followers does not show that the store is slow. */
	if (call->type != STORE_ADMIN && elapsed >= STORE_ATTEMPT_MS)
		call->backoff = MIN(call->backoff + 1, BACKOFF_MAX);
}

static void attempt(struct call *call)
{
	struct gsock_client *c = call->client;
	struct rbuf command;
	size_t len;

	/* Only the store that a write names executes it, so that no other repeats it (N2). */
	if (call->type == STORE_WRITE && !c->seen.store)
		call->probing = true;

	/* A retry would expire if the log no longer reached back to what was seen (R7). */
	if (call->type == STORE_WRITE && !(call->flags & STORE_RETRY) &&
	    kit_now(c->loop) - c->confirmed_at > IDLE_MS)
		call->probing = true;

	/* A sequencer that has been replaced may not know that yet, and lacks entries (R20). */
	if (call->about_log && !call->term_confirmed)
		call->probing = true;
	call->term_confirmed = false;
	call->generation = c->generation;

	/* No attempt has been executed, so none is among the durable entries (R7). */
	if (!(call->flags & STORE_RETRY))
		call->since = c->seen.index;

	forget_tallies(call);
	c->attempt++;
	len = put_head(call);
	command = rbuf_of(call->request.data + len, call->request.len - len);
	if (store_is_single(attempt_type(call), command)) {
		single_attempt(call);
		return;
	}

	send_attempt(call, call->probing ? len : call->request.len);
}

void client_explain_silence(struct gsock_client *c)
{
	if (kit_lacks_quorum(c->loop)) {
		bool unconfigured = kit_is_unconfigured(c->loop);

		set_wait_reason(c,
				unconfigured ? KIT_NOT_CONFIGURED : NO_QUORUM);
	} else if (!strcmp(c->wait_reason, NO_QUORUM) ||
		   !strcmp(c->wait_reason, KIT_NOT_CONFIGURED)) {
		*c->wait_reason = 0;
	}
}

void client_explain_failed_check(struct gsock_client *c)
{
	client_explain_silence(c);
	if (!*c->wait_reason)
		set_wait_reason(c, NO_REPLY);
}

static int connect_if_needed(struct gsock_client *c)
{
	struct kit_sock_config config = {
		.group = c->group.name,
		.type = c->group.type,
		.client = true,
		.owner_joins = true,
	};

	if (c->sock)
		return 0;
	return kit_open(c->loop, &config, &sock_ops, c, &c->sock);
}

static void deadline_reached(struct call *call)
{
	const char *reason = call->client->wait_reason;

	if (!*reason)
		reason = NO_REPLY;
	give_up(call, -ECONNREFUSED, reason);
}

/* An attempt has timed out, or the pause before the next one has ended. */
static void call_timer(struct kit_timer *timer)
{
	struct call *call = container_of(timer, struct call, timer);
	struct gsock_client *c = call->client;
	bool timed_out = call->attempt || call->unrouted || call->single.active;
	bool attempted = timed_out || call->attempts;
	int err;

	/* For a poll, it is normal to get no reply. */
	if (timed_out && call->type != STORE_POLL)
		client_explain_silence(c);

	/* The first attempt is made even with a timeout of 0. */
	if (attempted && kit_now(c->loop) >= call->deadline) {
		deadline_reached(call);
		return;
	}

	/* A slow store, or a slow link, must get the time to reply. */
	if (timed_out) {
		if (call->query)
			locate_forget(c, call->term);
		if (call->probing && call->attempt && !call->query)
			call->probe_timed_out = true;
		call->attempts++;
		back_off(call);
		abandon_attempt(call);
	}

	if (is_outdated(call)) {
		fail_outdated(call);
		return;
	}

	err = connect_if_needed(c);
	if (!err) {
		attempt(call);
	} else if (transient(err)) {
		set_wait_reason(c, NO_REPLICA);
		call_retry_later(call);
	} else {
		give_up(call, err, gsock_loop_error(c->loop));
	}
}

/* ---- the interface ---- */

/* Return the enum store_message for the @flags of a call, or 0 if they are invalid. */
static int type_of(unsigned int flags)
{
	switch (flags) {
	case 0:
		return STORE_WRITE;
	case GSOCK_CALL_READ:
		return STORE_READ;
	case GSOCK_CALL_STALE:
	case GSOCK_CALL_STALE | GSOCK_CALL_READ:
		return STORE_STALE;
	case KIT_CALL_POLL:
		return STORE_POLL;
	case KIT_CALL_ADMIN:
		return STORE_ADMIN;
	case KIT_CALL_PING:
		return STORE_PING;
	}
	return 0;
}

int gsock_call_start(struct gsock_client *c, const void *data, size_t len,
		     unsigned int flags, int timeout_ms, gsock_result_fn *done,
		     void *arg)
{
	int type = type_of(flags & ~(KIT_CALL_NUMBERS | KIT_CALL_BACKGROUND));
	struct call *call;

	if (!type || !done)
		return kit_fail(c->loop, -EINVAL, "invalid flags or callback");
	if (len > GSOCK_CALL_MAX)
		return kit_fail(c->loop, -EMSGSIZE,
				"the call has %zu bytes; the limit is %d", len,
				GSOCK_CALL_MAX);
	if (c->ncalls == GSOCK_CALLS_MAX ||
	    (type == STORE_POLL && c->npolls == KIT_POLLS_MAX))
		return kit_fail(c->loop, -ENOBUFS,
				"the client has too many outstanding calls");

	call = malloc(sizeof(*call));
	if (!call)
		return kit_fail(c->loop, -ENOMEM, "out of memory");
	*call = (struct call){
		.client = c,
		.timer.fn = call_timer,
		.done = done,
		.arg = arg,
		.deadline = NO_DEADLINE,
		.type = type,
		.version = c->version,
		.flags = c->request_flags | STORE_BRIEF,
		.seq = ++c->seq,
		.caller_generation = c->reported_generation,
		.background = flags & KIT_CALL_BACKGROUND,
	};
	if (type == STORE_POLL) {
		call->has_numbers = true;
		call->caller_generation = c->generation;
	} else if (type != STORE_ADMIN) {
		call->has_numbers = (flags | c->call_flags) & KIT_CALL_NUMBERS;
	} else if (store_is_about_log(rbuf_of(data, len))) {
		call->about_log = true;

		/* Its probes must pass while the store is on hold. */
		call->flags |= STORE_OPERATOR;
	}
	if (timeout_ms >= 0)
		call->deadline = kit_now(c->loop) + timeout_ms;

	put_head(call);
	put_bytes(&call->request, data, len);
	if (call->request.failed) {
		free_call(call);
		return kit_fail(c->loop, -ENOMEM, "out of memory");
	}

	TAILQ_INSERT_TAIL(&c->calls, call, link);
	c->ncalls++;
	if (type == STORE_POLL)
		c->npolls++;

	/* A connection can fail, and @done must not run before this returns. */
	if (c->sock && !is_outdated(call))
		attempt(call);
	else
		call_wake_in(call, 0);
	return 0;
}

/* Abandon the calls with @arg, or all calls. */
static void cancel(struct gsock_client *c, bool all, void *arg)
{
	struct call *call, *next;

	for (call = TAILQ_FIRST(&c->calls); call; call = next) {
		next = TAILQ_NEXT(call, link);
		if (all || call->arg == arg) {
			unlink_call(call);
			free_call(call);
		}
	}
}

void gsock_call_cancel(struct gsock_client *c, void *arg)
{
	cancel(c, false, arg);
}

int kit_client_new(struct gsock_loop *loop, const char *name, const char *type,
		   struct gsock_client **client)
{
	struct store_group group;
	struct gsock_client *c;
	int err = kit_store_group(loop, name, type, &group);

	if (err)
		return err;

	c = malloc(sizeof(*c));
	if (!c)
		return kit_fail(loop, -ENOMEM, "out of memory");
	*c = (struct gsock_client){ .loop = loop,
				    .group = group,
				    .version = { STORE_PROTOCOL, 1 },
				    .id = kit_random(loop) };
	c->attempt = kit_random(loop) >> 1;
	c->locator.token = kit_random(loop);
	strcpy(c->name, name);
	TAILQ_INIT(&c->calls);

	*client = c;
	return 0;
}

int gsock_client_new(struct gsock_loop *loop, const char *name,
		     struct gsock_client **client)
{
	int err = kit_client_new(loop, name, "custom", client);

	/* Any command of a program may depend on earlier results. */
	if (!err)
		(*client)->call_flags = KIT_CALL_NUMBERS;
	return err;
}

void kit_client_act_as_reader(struct gsock_client *c)
{
	c->request_flags = STORE_AS_READER;
}

uint64_t kit_client_bypass_hold(struct gsock_client *c)
{
	c->request_flags = STORE_OPERATOR;
	return c->id;
}

void gsock_client_free(struct gsock_client *c)
{
	if (!c)
		return;
	cancel(c, true, NULL);
	single_disconnect(c);
	locate_disconnect(c);
	kit_close(c->sock);
	free(c);
}

int gsock_client_set_version(struct gsock_client *c, uint32_t version)
{
	if (!version || version > GSOCK_STORE_VERSION_MAX)
		return kit_fail(c->loop, -EINVAL, "a version is 1 to %d",
				GSOCK_STORE_VERSION_MAX);

	c->version.machine = version;
	return 0;
}

const char *gsock_client_errmsg(struct gsock_client *c)
{
	return c->wait_reason;
}

struct gsock_loop *kit_client_loop(const struct gsock_client *c)
{
	return c->loop;
}
