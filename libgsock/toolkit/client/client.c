// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The client of a store: rules R2 and R7 of toolkit.rst. A call is a series of attempts,
 * each of which is one query. Only the replies to one attempt are counted together.
 */
#include <errno.h>
#include <stdio.h>
#include "client/client.h"
#include "client/protocol.h"

/* The pause before an attempt grows in these steps, up to ten of them. */
#define PAUSE_MS 20
#define WHY_MAX STORE_WHY_MAX
#define NO_REPLICA \
	"no replica is running: start the replicas, or check the store's name"

/* A reply, apart from its status and its result; see calls_reply() of the replica. */
struct reply {
	unsigned int position;
	unsigned int replicas;
	uint64_t store;
	uint64_t term;
	uint64_t index;
	uint64_t durable;
};

/**
 * struct call - an outstanding call
 * @link: in gsock_client.calls
 * @client: the client
 * @timer: ends the attempt, or the pause after it
 * @done: the callback
 * @arg: its argument
 * @deadline: on the clock of kit_now()
 * @type: enum store_message
 * @flags: STORE_RETRY and STORE_BRIEF
 * @seq: the number of the call
 * @store: the id of the store to which @since refers
 * @since: no attempt was logged at or before this index
 * @attempts: counts the attempts that have failed
 * @backoff: the time for an attempt has been doubled so many times
 * @query: the id of the current attempt, or 0
 * @declined: all replies to this attempt so far say that it was not executed
 * @votes: has a bit for the position of each replica that has executed this attempt
 * @first: the first of their replies
 * @have_result: one of their replies had the result
 * @result: that result
 * @request: the message
 */
struct call {
	TAILQ_ENTRY(call) link;
	struct gsock_client *client;
	struct kit_timer timer;
	gsock_result_fn *done;
	void *arg;
	uint64_t deadline;
	unsigned int type;
	unsigned int flags;
	uint64_t seq;
	uint64_t store;
	uint64_t since;
	unsigned int attempts;
	unsigned int backoff;
	uint32_t query;
	bool declined;
	unsigned int votes;
	struct reply first;
	bool have_result;
	struct wbuf result;
	struct wbuf request;
};

/**
 * struct gsock_client - a client
 * @loop: the loop
 * @group: the store's group
 * @sock: the socket, or NULL
 * @id: random; with call.seq, it identifies a call
 * @seq: the number of the last call
 * @query: the id of the last query
 * @store: the id of the store, as last heard
 * @durable: an index of that store that is durable
 * @majority: how many replies the last call has needed, or 0
 * @calls: the outstanding calls, oldest first
 * @ncalls: their number
 * @npolls: the number of polls among them
 * @why: the text of gsock_client_why()
 */
struct gsock_client {
	struct gsock_loop *loop;
	struct store_group group;
	struct kit_sock *sock;
	uint64_t id;
	uint64_t seq;
	uint32_t query;
	uint64_t store;
	uint64_t durable;
	unsigned int majority;
	TAILQ_HEAD(, call) calls;
	unsigned int ncalls;
	unsigned int npolls;
	char why[WHY_MAX];
};

int kit_store_group(struct gsock_loop *loop, const char *store,
		    const char *type, struct store_group *group)
{
	size_t len =
		snprintf(group->name, sizeof(group->name), "store:%s", store);
	char *c;

	for (c = group->name; *c > ' ' && *c <= '~'; c++)
		*c = *c == '/' ? ':' : *c;
	/* With a colon, two names would share a group, and their replicas could differ. */
	if (*c || !*store || len > GROUP_NAME_MAX || strchr(store, ':'))
		return kit_fail(
			loop, -EINVAL,
			"the name of a store must have 1 to 57 "
			"printable ASCII characters, and no space or colon");
	*group->type = 0;
	if (type)
		snprintf(group->type, sizeof(group->type), "store1:%s", type);
	return 0;
}

/* ---- the end of an attempt or a call ---- */

static void set_why(struct gsock_client *c, const char *text)
{
	snprintf(c->why, sizeof(c->why), "%s", text);
}

/* @declined: no replica has executed the attempt, or will. */
static void end_attempt(struct call *call, bool declined)
{
	if (call->query && !declined &&
	    !kit_cancel(call->client->sock, call->query))
		call->flags |= STORE_RETRY;
	call->query = 0;
}

static void unlink_call(struct call *call)
{
	struct gsock_client *c = call->client;

	end_attempt(call, false);
	kit_timer_stop(c->loop, &call->timer);
	TAILQ_REMOVE(&c->calls, call, link);
	c->ncalls--;
	c->npolls -= call->type == STORE_POLL;
}

static void free_call(struct call *call)
{
	free(call->request.data);
	free(call->result.data);
	free(call);
}

static void finish(struct call *call, int err)
{
	struct rbuf data = rbuf_of(call->result.data, call->result.len);
	struct gsock_result result = { 0, call->first.index, data.data,
				       data.len, call->first.store };

	unlink_call(call);
	if (err)
		result = (struct gsock_result){ .error = err, .data = "" };
	call->done(call->arg, &result);
	free_call(call);
}

/* End @call with @err, unless it may have taken effect. */
static void give_up(struct call *call, int err, const char *why)
{
	struct gsock_client *c = call->client;
	bool unknown;

	end_attempt(call, false);
	unknown = call->flags & STORE_RETRY &&
		  (call->type == STORE_WRITE || call->type == STORE_ADMIN);
	finish(call,
	       kit_fail(c->loop, unknown ? -ETIMEDOUT : err, "%s%s",
			unknown ? "the call may or may not take effect: " : "",
			why));
}

static void wake_in(struct call *call, uint64_t ms)
{
	uint64_t now, left = ms;

	if (call->deadline != UINT64_MAX) {
		now = kit_now(call->client->loop);
		left = call->deadline > now ? call->deadline - now : 0;
	}
	kit_timer_start(call->client->loop, &call->timer,
			left < ms ? left : ms);
}

static void retry(struct call *call)
{
	wake_in(call, PAUSE_MS * (call->attempts < 10 ? call->attempts : 10));
	call->attempts++;
}

/* ---- replies ---- */

static void note_durable(uint64_t *store, uint64_t *index, uint64_t new_store,
			 uint64_t new_index)
{
	if (new_store && (new_store != *store || new_index > *index)) {
		*store = new_store;
		*index = new_index;
	}
}

/* Count a positive reply. Return 1 if the call is complete, 0 if not, or an error. */
static int count_vote(struct call *call, int status, const struct reply *reply,
		      struct rbuf result)
{
	struct gsock_client *c = call->client;
	bool same = true;

	if (!call->votes)
		call->first = *reply;
	if (reply->store != call->first.store ||
	    reply->term != call->first.term)
		return 0;
	call->votes |= 1 << reply->position;
	if (status != STORE_OMITTED && call->have_result) {
		same = result.len == call->result.len &&
		       (!result.len ||
			!memcmp(result.data, call->result.data, result.len));
	} else if (status != STORE_OMITTED) {
		put_bytes(&call->result, result.data, result.len);
		call->have_result = !call->result.failed;
	}
	if (!same || reply->index != call->first.index)
		return kit_fail(c->loop, -EBADMSG,
				"the replicas have returned different results: "
				"the state machine is not deterministic, or a "
				"disk is corrupt");
	if (call->type <= STORE_PING) {
		/* R2 */
		c->majority = reply->replicas / 2 + 1;
		if (__builtin_popcount(call->votes) < (int)c->majority)
			return 0;
		note_durable(&c->store, &c->durable, reply->store,
			     reply->index);
	}
	if (status == STORE_TOO_BIG)
		return kit_fail(c->loop, -EOVERFLOW,
				"the result exceeds %d bytes", GSOCK_CALL_MAX);
	return call->have_result;
}

/* Return as count_vote(). */
static int take_reply(struct call *call, const struct kit_msg *msg)
{
	struct rbuf b = rbuf_of(msg->data, msg->len);
	struct gsock_client *c = call->client;
	int status = get_num(&b, 1);
	struct reply reply;

	reply.position = get_num(&b, 1);
	reply.replicas = get_num(&b, 1);
	reply.store = get_num(&b, 8);
	reply.term = get_num(&b, 8);
	reply.index = get_num(&b, 8);
	reply.durable = get_num(&b, 8);
	/* The kernel declines for a member that lacks the state. */
	call->declined &= msg->reply.reason == GROUP_REASON_DECLINED &&
			  (!msg->len || status == STORE_WAIT);
	if (b.failed || reply.position > 30)
		return 0;
	note_durable(&c->store, &c->durable, reply.store, reply.durable);
	/* What was durable when a replica read the attempt precedes the attempt. */
	if (!(call->flags & STORE_RETRY))
		note_durable(&call->store, &call->since, reply.store,
			     reply.durable);
	if (status == STORE_WAIT)
		set_why(c, get_text(&b, WHY_MAX - 1));
	if (status == STORE_REFUSED)
		return kit_fail(c->loop, -EINVAL, "%s", get_text(&b, WHY_MAX));
	if (status == STORE_EXPIRED)
		return kit_fail(
			c->loop, -ETIMEDOUT,
			"the call may or may not have taken effect: its "
			"reply was lost, and the log has moved on");
	return status < STORE_EXPIRED ? count_vote(call, status, &reply, b) : 0;
}

static void client_reply(void *arg, const struct kit_msg *msg)
{
	struct gsock_client *c = arg;
	struct call *call;
	int ret;

	TAILQ_FOREACH(call, &c->calls, link)
		if (call->query == msg->reply.id)
			break;
	if (!call)
		return;
	ret = take_reply(call, msg);
	if (!msg->reply.remaining) {
		call->flags |= call->declined ? 0 : STORE_RETRY;
		end_attempt(call, true);
	}
	if (ret > 0)
		*c->why = 0;
	if (ret)
		finish(call, ret < 0 ? ret : 0);
	else if (!msg->reply.remaining)
		retry(call);
}

/* ---- attempts ---- */

static bool transient(int err)
{
	return err == -ECONNREFUSED || err == -ECONNRESET;
}

static void client_closed(void *arg, int err)
{
	struct gsock_client *c = arg;
	uint64_t last = c->seq;
	unsigned int n = 0;
	struct call *call;

	set_why(c, transient(err) ? NO_REPLICA : gsock_loop_error(c->loop));
	TAILQ_FOREACH(call, &c->calls, link) {
		if (!call->query)
			continue;
		end_attempt(call, false);
		/* Large replies may have overrun the socket: get fewer at a time. */
		if (err == -ECONNRESET)
			call->flags |= STORE_BRIEF;
		call->attempts++;
		wake_in(call, PAUSE_MS * (5 + n++ % GROUP_QUERIES_MAX));
	}
	kit_close(c->sock);
	c->sock = NULL;
	/* The callbacks may start and cancel calls. */
	while (!transient(err) && (call = TAILQ_FIRST(&c->calls)) &&
	       call->seq <= last)
		give_up(call, err, c->why);
}

static const struct kit_sock_ops sock_ops = {
	.reply = client_reply,
	.closed = client_closed,
};

static void put_head(struct call *call)
{
	call->request.len = 0;
	put_num(&call->request, call->type, 1);
	put_num(&call->request, call->flags, 1);
	put_num(&call->request, call->client->id, 8);
	put_num(&call->request, call->seq, 8);
	put_num(&call->request, call->store, 8);
	put_num(&call->request, call->since, 8);
}

static void attempt(struct call *call)
{
	struct gsock_client *c = call->client;
	struct kit_dest dest = { .order = GROUP_ORDER_SAFE };
	size_t len = call->request.len;

	if (call->type == STORE_STALE || call->type == STORE_POLL)
		dest = (struct kit_dest){ .any = true,
					  .order = GROUP_ORDER_FIFO };
	/* The kernel drops the surplus replies. After a failure, hear everybody. */
	if (!call->attempts && call->type <= STORE_PING)
		dest.query.replies = c->majority;
	dest.query.id = ++c->query ?: ++c->query;
	if (!(call->flags & STORE_RETRY)) {
		call->store = c->store;
		call->since = c->durable;
	}
	put_head(call);
	call->request.len = len;
	if (kit_send(c->sock, &dest, call->request.data, len)) {
		retry(call);
		return;
	}
	call->query = dest.query.id;
	call->declined = !dest.query.replies;
	call->votes = 0;
	call->have_result = false;
	call->result.len = 0;
	call->result.failed = false;
	wake_in(call, STORE_ATTEMPT_MS << call->backoff);
}

/* An attempt has timed out. Without a quorum, no replica can tell the reason. */
static void explain_silence(struct gsock_client *c)
{
	static const char why[] =
		"the node has no quorum; see 'gsockctl status'";

	if (kit_lacks_quorum(c->loop))
		set_why(c, why);
	else if (!strcmp(c->why, why))
		*c->why = 0;
}

static void call_timer(struct kit_timer *timer)
{
	struct call *call = container_of(timer, struct call, timer);
	struct gsock_client *c = call->client;
	struct kit_sock_config config = { c->group.name, c->group.type,
					  .client = true, .owner_joins = true };
	int err = 0;

	if (call->query && call->type != STORE_POLL)
		explain_silence(c);
	/* The first attempt is made even with a timeout of 0. */
	if ((call->query || call->attempts) &&
	    kit_now(c->loop) >= call->deadline) {
		give_up(call, -ECONNREFUSED,
			*c->why ? c->why :
				  "the store has not replied in time; see "
				  "'gsock store status'");
		return;
	}
	call->attempts += !!call->query;
	/* A slow store must get the time to reply. */
	if (call->query && call->type <= STORE_PING && call->backoff < 2)
		call->backoff++;
	end_attempt(call, false);
	if (!c->sock)
		err = kit_open(c->loop, &config, &sock_ops, c, &c->sock);
	if (!err) {
		attempt(call);
	} else if (transient(err)) {
		set_why(c, NO_REPLICA);
		retry(call);
	} else {
		give_up(call, err, gsock_loop_error(c->loop));
	}
}

/* ---- the interface ---- */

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
	int type = type_of(flags);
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
		.deadline = timeout_ms < 0 ? UINT64_MAX :
					     kit_now(c->loop) + timeout_ms,
		.type = type,
		.seq = ++c->seq,
	};
	put_head(call);
	put_bytes(&call->request, data, len);
	if (call->request.failed) {
		free_call(call);
		return kit_fail(c->loop, -ENOMEM, "out of memory");
	}
	TAILQ_INSERT_TAIL(&c->calls, call, link);
	c->ncalls++;
	c->npolls += type == STORE_POLL;
	if (c->sock)
		attempt(call);
	else
		wake_in(call, 0);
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
	*c = (struct gsock_client){ loop, group, .id = kit_random(loop) };
	TAILQ_INIT(&c->calls);
	*client = c;
	return 0;
}

int gsock_client_new(struct gsock_loop *loop, const char *name,
		     struct gsock_client **client)
{
	return kit_client_new(loop, name, "custom", client);
}

void gsock_client_free(struct gsock_client *c)
{
	if (!c)
		return;
	cancel(c, true, NULL);
	kit_close(c->sock);
	free(c);
}

const char *gsock_client_why(struct gsock_client *c)
{
	return c->why;
}

struct gsock_loop *kit_client_loop(const struct gsock_client *c)
{
	return c->loop;
}
