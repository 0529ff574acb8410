// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Routing of requests to shards, and the driver of two-phase commit. The driver has no
 * state that matters: votes and decisions are in the logs of the shards, and a replica
 * takes over when a client has gone. A call visits one shard at a time, lowest first.
 */
#include <errno.h>
#include <stdio.h>
#include "kv/client.h"
#include "shard/router.h"

/* How long a decision waits for one participant before it goes on to the next. */
#define FINISH_MS 2000
#define BACKOFF_MAX_MS 62

enum phase {
	SINGLE, /* the request concerns one shard */
	PREPARE, /* lock the keys, and collect the votes */
	REPLAN, /* get the results of the other branch from the earlier voters */
	DECIDE, /* have the coordinator log the decision */
	FINISH, /* pass the decision to the other shards */
};

/**
 * struct router - a router
 * @loop: the event loop
 * @name: the name of the store, or of the shard @only
 * @map: the ranges
 * @only: the one shard that may be used, or -1
 * @clients: a client for each shard
 * @calls: the outstanding calls
 * @errmsg: the last result of describe()
 */
struct router {
	struct gsock_loop *loop;
	char name[SHARD_NAME_SIZE];
	struct shard_map map;
	int only;
	struct gsock_client *clients[SHARDS_MAX];
	LIST_HEAD(, call) calls;
	char errmsg[512];
};

/**
 * struct call - a request, or the resolution of an abandoned transaction
 * @router: the router
 * @done: receives the result
 * @arg: passed to @done
 * @request: the owner's request
 * @flags: the flags of gsock_call_start() for @request
 * @deadline: when to give up
 * @shards: the shards that @request concerns
 * @phase: the phase
 * @todo: the shards that @phase has yet to visit, including the current one
 * @replan: the shards that have voted before a comparison was false
 * @id: the transaction; each attempt has a new one
 * @decision: the proposal, and from FINISH on the coordinator's decision
 * @missed: a participant has not confirmed the decision
 * @backoff_ms: the longest delay before the next visit
 * @timer: starts the next visit
 * @results: the result of each shard
 * @merged: the result for the owner
 * @link: in the calls of @router
 */
struct call {
	struct router *router;
	gsock_result_fn *done;
	void *arg;
	struct rbuf request;
	unsigned int flags;
	uint64_t deadline;
	uint32_t shards;
	enum phase phase;
	uint32_t todo;
	uint32_t replan;
	uint64_t id;
	struct shard_decision decision;
	bool missed;
	unsigned int backoff_ms;
	struct kit_timer timer;
	struct wbuf results[SHARDS_MAX];
	struct wbuf merged;
	LIST_ENTRY(call) link;
};

static void replied(void *arg, const struct gsock_result *res);

static void ignore(void *arg, const struct gsock_result *res)
{
}

static struct gsock_client *current(const struct call *call)
{
	return call->router->clients[__builtin_ctz(call->todo)];
}

/* Return @text, preceded by the name of the current shard. */
static const char *describe(const struct call *call, const char *text)
{
	struct router *r = call->router;
	char name[SHARD_NAME_SIZE];

	snprintf(r->errmsg, sizeof(r->errmsg), "shard %s: %s",
		 kit_shard_name(r->name, __builtin_ctz(call->todo), name),
		 text);
	return r->errmsg;
}

static int time_left(const struct call *call)
{
	uint64_t now = kit_now(call->router->loop);

	if (call->deadline == UINT64_MAX)
		return -1;
	return call->deadline > now ? call->deadline - now : 0;
}

static struct rbuf ops_of(const struct call *call)
{
	return rbuf_of(call->request.data + 1, call->request.len - 1);
}

/* Send a command without waiting. If it is lost, the shard resolves the transaction. */
static void notify(struct call *call, int type, uint32_t shards)
{
	struct wbuf b = {};

	put_num(&b, type, 1);
	put_num(&b, call->id, 8);
	if (type == SHARD_DECIDE)
		shard_put_decision(&b, &(struct shard_decision){});
	for (; shards && !b.failed; shards &= shards - 1)
		gsock_call_start(call->router->clients[__builtin_ctz(shards)],
				 b.data, b.len, 0, FINISH_MS, ignore, NULL);
	free(b.data);
}

static void call_free(struct call *call)
{
	unsigned int i;

	kit_timer_stop(call->router->loop, &call->timer);
	LIST_REMOVE(call, link);
	for (i = 0; i < SHARDS_MAX; i++)
		free(call->results[i].data);
	free(call->merged.data);
	free(call);
}

/* Return whether the call may hold locks, but has not proposed to commit. */
static bool voting(const struct call *call)
{
	return call->phase == PREPARE || call->phase == REPLAN;
}

/* Free @call. If it may have left keys locked, do not wait for a replica to notice. */
static void call_end(struct call *call, bool unfinished)
{
	struct router *r = call->router;
	uint32_t shards = call->shards;
	uint64_t id = call->id;

	if (voting(call))
		notify(call, SHARD_DECIDE, shards);
	unfinished &= call->phase >= DECIDE && call->request.len;
	call_free(call);
	if (unfinished)
		kit_router_resolve(r, id, shards);
}

static void complete(struct call *call, struct gsock_result res)
{
	if (voting(call) && res.error == -ETIMEDOUT)
		res.error = -ECONNREFUSED;
	/* Hide the call from the callback, which may reuse the argument and cancel. */
	call->todo = 0;
	call->done(call->arg, &res);
	call_end(call, res.error);
}

/* Send the request of the phase to the current shard. */
static int visit(struct call *call)
{
	struct gsock_loop *loop = call->router->loop;
	int timeout = time_left(call), err;
	struct rbuf ops;
	struct wbuf b = {};

	if (call->phase == SINGLE)
		return gsock_call_start(current(call), call->request.data,
					call->request.len, call->flags, timeout,
					replied, call);
	put_num(&b, voting(call) ? SHARD_PREPARE : SHARD_DECIDE, 1);
	put_num(&b, call->id, 8);
	if (voting(call)) {
		ops = ops_of(call);
		put_num(&b, call->decision.failed, 1);
		kit_shard_put_map(&b, &call->router->map);
		put_bytes(&b, ops.data, ops.len);
	} else {
		shard_put_decision(&b, &call->decision);
	}
	err = b.failed ? kv_no_memory(loop) :
			 gsock_call_start(
				 current(call), b.data, b.len,
				 call->phase == REPLAN ? GSOCK_CALL_READ : 0,
				 call->phase == FINISH ? FINISH_MS : timeout,
				 replied, call);
	free(b.data);
	return err;
}

static void proceed(struct kit_timer *timer)
{
	struct call *call = container_of(timer, struct call, timer);
	int err = visit(call);

	if (err)
		replied(call, &(struct gsock_result){ err });
}

static void enter(struct call *call, enum phase phase, uint32_t todo)
{
	call->phase = phase;
	call->todo = todo;
}

/* Begin an attempt. After an abort by a replica, ask for more time. */
static void begin(struct call *call, unsigned int extra)
{
	call->id = kit_random(call->router->loop) &
		   ~(uint64_t)ROUTER_EXTRA_MASK;
	call->id |= extra < ROUTER_EXTRA_MASK ? extra : ROUTER_EXTRA_MASK;
	call->decision = (struct shard_decision){};
	call->replan = 0;
	enter(call, PREPARE, call->shards);
}

static size_t count_records(struct rbuf records)
{
	struct gsock_kv_op op;
	size_t n = 0;

	while (kit_kv_get(&records, &op))
		n++;
	return n;
}

/* Move the items of the operation @position from @items to @to. */
static void move_items(struct wbuf *to, struct rbuf *items, size_t position)
{
	struct gsock_kv_op item;
	struct rbuf rest = *items;

	while (kit_kv_get(&rest, &item) && item.type == position) {
		kit_kv_put(to, &item);
		*items = rest;
	}
}

/*
 * Merge the results, and propose to commit. An operation with a limit takes effect only
 * in the first shards, as far as their results are complete and within the limit.
 */
static int merge(struct call *call)
{
	struct rbuf items[SHARDS_MAX] = {}, ops = ops_of(call), part;
	size_t count = count_records(ops), position, n;
	struct gsock_loop *loop = call->router->loop;
	unsigned int flags = 0, own, i;
	struct gsock_kv_op op = {};
	bool limited;
	int err;

	limited = kit_kv_get(&ops, &op) && count == 1 && op.num;
	for (i = 0; i < SHARDS_MAX; i++) {
		struct gsock_result res = { .data = call->results[i].data,
					    .len = call->results[i].len };

		if (!(call->shards & shard_bit(i)))
			continue;
		err = kit_shard_reply(loop, &res, &part);
		if (err)
			return err;
		own = get_num(&part, 1);
		get_num(&part, 8);
		n = count_records(part);
		if (limited && (flags & KV_MORE || n > op.num)) {
			flags |= KV_MORE;
			continue;
		}
		op.num -= n;
		flags |= own;
		items[i] = part;
		call->decision.commit |= shard_bit(i);
	}
	call->merged.len = 0;
	put_num(&call->merged, flags, 2);
	put_num(&call->merged, 0, 8);
	for (position = 0; position < count; position++)
		for (i = 0; i < call->router->map.count; i++)
			move_items(&call->merged, &items[i], position);
	return call->merged.failed ? kv_no_memory(loop) : 0;
}

static int voted(struct call *call, struct rbuf vote)
{
	struct wbuf *result = &call->results[__builtin_ctz(call->todo)];
	bool failed = get_num(&vote, 1);
	uint64_t epoch = get_num(&vote, 8);
	int err = 0;

	result->len = 0;
	put_bytes(result, vote.data, vote.len);
	if (result->failed)
		return kv_no_memory(call->router->loop);
	if (failed && !call->decision.failed)
		call->replan = call->shards & ~call->todo;
	call->decision.failed |= failed;
	if (epoch > call->decision.epoch)
		call->decision.epoch = epoch;
	call->todo &= call->todo - 1;
	if (!call->todo && call->phase == PREPARE)
		enter(call, REPLAN, call->replan);
	if (!call->todo)
		err = merge(call);
	if (!call->todo && !err)
		enter(call, DECIDE, shard_lowest(call->shards));
	return err;
}

/* All participants were visited. Return false if the transaction has to run again. */
static bool finished(struct call *call)
{
	if (call->decision.commit && !call->missed)
		notify(call, SHARD_FORGET, shard_lowest(call->shards));
	if (!call->decision.commit && call->request.len)
		return false;
	complete(call, (struct gsock_result){ .data = call->merged.data,
					      .len = call->merged.len });
	return true;
}

/* A key is locked, or the locks were taken away: try again after a random delay. */
static int back_off(struct call *call)
{
	struct gsock_loop *loop = call->router->loop;

	call->backoff_ms +=
		call->backoff_ms < BACKOFF_MAX_MS ? call->backoff_ms + 2 : 0;
	if ((unsigned int)time_left(call) <= 2 * call->backoff_ms)
		return kit_fail(loop, -ECONNREFUSED,
				"a transaction over several shards has locked "
				"a key; if this persists, check 'gsock store "
				"status' of each shard");
	kit_timer_start(loop, &call->timer,
			1 + kit_random(loop) % call->backoff_ms);
	return 0;
}

static int refused(struct call *call, const struct gsock_result *res)
{
	struct shard_map map;

	shard_again_map(res, &map);
	if (!memcmp(&map, &call->router->map, sizeof(map)))
		return back_off(call);
	return kit_fail(call->router->loop, -EXDEV, "%s",
			describe(call,
				 "it has other ranges than its store, and so "
				 "belongs to an earlier store of that name"));
}

static void replied(void *arg, const struct gsock_result *res)
{
	struct call *call = arg;
	struct gsock_loop *loop = call->router->loop;
	struct rbuf reply;
	int err;

	if (res->error)
		kit_fail(loop, 0, "%s", describe(call, gsock_loop_error(loop)));
	if (shard_again(res) && call->phase < DECIDE) {
		err = refused(call, res);
		goto out;
	}
	if (call->phase == SINGLE)
		return complete(call, *res);
	err = kit_shard_reply(loop, res, &reply);
	if (call->phase == FINISH) {
		call->missed |= !!err;
		call->todo &= call->todo - 1;
		err = 0;
	} else if (!err && call->phase == DECIDE) {
		shard_get_decision(&reply, &call->decision);
		call->missed = false;
		enter(call, FINISH, call->shards & ~call->todo);
	} else if (!err) {
		err = voted(call, reply);
	}
	if (!err && call->todo)
		return proceed(&call->timer);
	if (!err && !finished(call)) {
		begin(call, (call->id & ROUTER_EXTRA_MASK) + 1);
		err = back_off(call);
	}
out:
	if (err)
		complete(call, (struct gsock_result){ err });
}

/* Start a copy of @init. */
static int call_start(const struct call *init)
{
	struct call *call = malloc(sizeof(*call));
	int err;

	if (!call)
		return kv_no_memory(init->router->loop);
	*call = *init;
	call->timer.fn = proceed;
	LIST_INSERT_HEAD(&call->router->calls, call, link);
	err = visit(call);
	if (err)
		call_free(call);
	return err;
}

int router_start(struct router *r, const struct route *route,
		 gsock_result_fn *done, void *arg)
{
	struct rbuf ops = rbuf_of(route->request.data, route->request.len);
	struct call call = { r, done, arg, ops, route->flags, route->deadline };
	bool watch = route->flags & KIT_CALL_POLL;
	const char *bad;

	get_bytes(&ops, watch ? KV_WATCH_HEAD : 1);
	call.shards = kit_shard_span(&r->map, ops) ?:
			      shard_bit(r->only > 0 ? r->only : 0);
	if (r->only > 0 && call.shards != shard_bit(r->only))
		return kit_fail(r->loop, -EXDEV,
				"a key belongs to shard %d, not to shard %d: "
				"name the store without '/%d'",
				__builtin_ctz(call.shards &
					      ~shard_bit(r->only)),
				r->only, r->only);
	enter(&call, SINGLE, call.shards);
	if (call.shards == shard_lowest(call.shards))
		return call_start(&call);
	bad = watch ? "a watch or mirror must stay within one shard: use a "
		      "longer prefix" :
		      kit_shard_check(&r->map, ops);
	if (bad)
		return kit_fail(r->loop, -EXDEV, "%s", bad);
	begin(&call, 0);
	return call_start(&call);
}

void kit_router_resolve(struct router *r, uint64_t id, uint32_t shards)
{
	struct call init = { r, ignore, .deadline = UINT64_MAX,
			     .shards = shards, .id = id };
	struct call *call;

	LIST_FOREACH(call, &r->calls, link)
		if (call->id == id)
			return;
	enter(&init, DECIDE, shard_lowest(shards));
	if (shards && !((uint64_t)shards >> r->map.count))
		call_start(&init);
}

void router_cancel(struct router *r, void *arg)
{
	struct call *call = r ? LIST_FIRST(&r->calls) : NULL;

	while (call && (call->arg != arg || !call->todo))
		call = LIST_NEXT(call, link);
	if (!call)
		return;
	gsock_call_cancel(current(call), call);
	call_end(call, true);
}

const char *router_errmsg(struct router *r)
{
	struct call *call;

	LIST_FOREACH(call, &r->calls, link)
		if (call->todo && *gsock_client_errmsg(current(call)))
			return describe(call,
					gsock_client_errmsg(current(call)));
	return "";
}

int kit_router_new(struct gsock_loop *loop, const char *name,
		   const struct shard_map *map, struct router **router)
{
	struct router *r = calloc(1, sizeof(*r));
	unsigned int i;
	int err = 0;

	if (!r)
		return kv_no_memory(loop);
	r->loop = loop;
	snprintf(r->name, sizeof(r->name), "%s", name);
	r->map = *map;
	r->only = kit_shard_number(name);
	if (r->only >= (int)map->count)
		err = kit_fail(loop, -EPROTO, "%s is not in its own map", name);
	for (i = 0; i < map->count && !err; i++)
		err = kit_shard_client(loop, name, i, &r->clients[i]);
	if (err)
		kit_router_free(r);
	else
		*router = r;
	return err;
}

void kit_router_free(struct router *r)
{
	unsigned int i;

	if (!r)
		return;
	for (i = 0; i < SHARDS_MAX; i++)
		gsock_client_free(r->clients[i]);
	while (!LIST_EMPTY(&r->calls))
		call_free(LIST_FIRST(&r->calls));
	free(r);
}
