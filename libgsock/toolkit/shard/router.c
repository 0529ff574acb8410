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

/* Return the client of the current shard, which is the lowest that is left to visit. */
static struct gsock_client *current(const struct call *call)
{
	return call->router->clients[__builtin_ctz(call->todo)];
}

static void next_shard(struct call *call)
{
	call->todo &= ~shard_lowest(call->todo);
}

/* Return false if @call only resolves a transaction, and so has no request. */
static bool has_request(const struct call *call)
{
	return call->request.len != 0;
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
static void call_end(struct call *call, bool failed)
{
	bool unresolved = failed && call->phase >= DECIDE && has_request(call);
	struct router *r = call->router;
	uint32_t shards = call->shards;
	uint64_t id = call->id;

	/* Nothing has been proposed yet, so the transaction can simply be aborted. */
	if (voting(call))
		notify(call, SHARD_DECIDE, shards);

	call_free(call);
	if (unresolved)
		kit_router_resolve(r, id, shards);
}

static void complete(struct call *call, struct gsock_result res)
{
	/* Without a proposal to commit, the transaction has certainly had no effect. */
	if (voting(call) && res.error == -ETIMEDOUT)
		res.error = -ECONNREFUSED;

	/* Hide the call from the callback, which may reuse the argument and cancel. */
	call->todo = 0;
	call->done(call->arg, &res);
	call_end(call, res.error);
}

/* Complete @call if @err is an error. */
static void complete_on_error(struct call *call, int err)
{
	if (err)
		complete(call, (struct gsock_result){ .error = err });
}

/* Build the request of two-phase commit for the phase of @call. */
static void put_request(const struct call *call, struct wbuf *b)
{
	struct rbuf ops;

	if (!voting(call)) {
		put_num(b, SHARD_DECIDE, 1);
		put_num(b, call->id, 8);
		shard_put_decision(b, &call->decision);
		return;
	}

	ops = ops_of(call);
	put_num(b, SHARD_PREPARE, 1);
	put_num(b, call->id, 8);
	put_num(b, call->decision.failed, 1);
	kit_shard_put_map(b, &call->router->map);
	put_bytes(b, ops.data, ops.len);
}

/* Send the request of the phase to the current shard. */
static int visit(struct call *call)
{
	int timeout = time_left(call);
	unsigned int flags = 0;
	struct wbuf b = {};
	int err;

	if (call->phase == SINGLE)
		return gsock_call_start(current(call), call->request.data,
					call->request.len, call->flags, timeout,
					replied, call);

	if (call->phase == REPLAN)
		flags = GSOCK_CALL_READ;
	if (call->phase == FINISH)
		timeout = FINISH_MS;

	put_request(call, &b);
	if (b.failed)
		err = kv_no_memory(call->router->loop);
	else
		err = gsock_call_start(current(call), b.data, b.len, flags,
				       timeout, replied, call);
	free(b.data);
	return err;
}

static void proceed(struct kit_timer *timer)
{
	struct call *call = container_of(timer, struct call, timer);
	int err = visit(call);

	if (err)
		replied(call, &(struct gsock_result){ .error = err });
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
	unsigned int flags = 0, part_flags, i;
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
		part_flags = get_num(&part, 1);
		get_num(&part, 8); /* the index */
		n = count_records(part);

		if (limited && (flags & KV_MORE || n > op.num)) {
			flags |= KV_MORE;
			continue;
		}

		op.num -= n;
		flags |= part_flags;
		items[i] = part;
		call->decision.commit |= shard_bit(i);
	}

	/* Build a reply without an index. Its items are in the order of the operations. */
	call->merged.len = 0;
	put_num(&call->merged, flags, 2);
	put_num(&call->merged, 0, 8);
	for (position = 0; position < count; position++)
		for (i = 0; i < call->router->map.count; i++)
			move_items(&call->merged, &items[i], position);
	return call->merged.failed ? kv_no_memory(loop) : 0;
}

/* Record the vote of the current shard. After the last vote, propose a decision. */
static int voted(struct call *call, struct rbuf vote)
{
	struct wbuf *result = &call->results[__builtin_ctz(call->todo)];
	bool failed = get_num(&vote, 1);
	uint64_t epoch = get_num(&vote, 8);
	int err;

	result->len = 0;
	put_bytes(result, vote.data, vote.len);
	if (result->failed)
		return kv_no_memory(call->router->loop);

	/* The shards that have voted so far returned the results of the wrong branch. */
	if (failed && !call->decision.failed) {
		call->replan = call->shards & ~call->todo;
		call->decision.failed = true;
	}
	if (epoch > call->decision.epoch)
		call->decision.epoch = epoch;

	next_shard(call);
	if (!call->todo && call->phase == PREPARE)
		enter(call, REPLAN, call->replan);
	if (call->todo)
		return 0;

	err = merge(call);
	if (err)
		return err;
	enter(call, DECIDE, shard_lowest(call->shards));
	return 0;
}

/* All participants were visited. Return false if the transaction has to run again. */
static bool finished(struct call *call)
{
	/* The coordinator must keep a commit until all participants have it. */
	if (call->decision.commit && !call->missed)
		notify(call, SHARD_FORGET, shard_lowest(call->shards));

	if (!call->decision.commit && has_request(call))
		return false;

	complete(call, (struct gsock_result){ .data = call->merged.data,
					      .len = call->merged.len });
	return true;
}

/* A key is locked, or the locks were taken away: try again after a random delay. */
static int back_off(struct call *call)
{
	struct gsock_loop *loop = call->router->loop;

	if (call->backoff_ms < BACKOFF_MAX_MS)
		call->backoff_ms = 2 * call->backoff_ms + 2;

	/* Give up before the deadline. Without one, the cast makes -1 a long time. */
	if ((unsigned int)time_left(call) <= 2 * call->backoff_ms)
		return kit_fail(loop, -ECONNREFUSED,
				"a transaction over several shards has locked "
				"a key; if this persists, check 'gsock store "
				"status' of each shard");

	kit_timer_start(loop, &call->timer,
			1 + kit_random(loop) % call->backoff_ms);
	return 0;
}

/* Handle SHARD_AGAIN. If the maps agree, the cause is a lock or a full table. */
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

/* Take the current shard's reply in two-phase commit, and select the next shard. */
static int advance(struct call *call, const struct gsock_result *res)
{
	struct rbuf reply;
	int err = kit_shard_reply(call->router->loop, res, &reply);

	/* The decision stands. A participant that has missed it will resolve it later. */
	if (call->phase == FINISH) {
		if (err)
			call->missed = true;
		next_shard(call);
		return 0;
	}

	if (err)
		return err;
	if (voting(call))
		return voted(call, reply);

	/* The coordinator's decision may differ from the proposal. */
	shard_get_decision(&reply, &call->decision);
	call->missed = false;
	enter(call, FINISH, call->shards & ~call->todo);
	return 0;
}

static void replied(void *arg, const struct gsock_result *res)
{
	struct call *call = arg;
	struct gsock_loop *loop = call->router->loop;
	int err;

	if (res->error)
		kit_fail(loop, 0, "%s", describe(call, gsock_loop_error(loop)));

	if (shard_again(res) && call->phase < DECIDE) {
		complete_on_error(call, refused(call, res));
		return;
	}
	if (call->phase == SINGLE) {
		complete(call, *res);
		return;
	}

	err = advance(call, res);
	if (err) {
		complete_on_error(call, err);
	} else if (call->todo) {
		proceed(&call->timer);
	} else if (!finished(call)) {
		begin(call, (call->id & ROUTER_EXTRA_MASK) + 1);
		complete_on_error(call, back_off(call));
	}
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
	struct call call = {
		.router = r,
		.done = done,
		.arg = arg,
		.request = ops,
		.flags = route->flags,
		.deadline = route->deadline,
	};
	uint32_t home = shard_bit(r->only > 0 ? r->only : 0);
	bool watch = route->flags & KIT_CALL_POLL;
	const char *problem;

	/* A request without a key or lease goes to the shard that the client has named. */
	get_bytes(&ops, watch ? KV_WATCH_HEAD : 1);
	call.shards = kit_shard_span(&r->map, ops);
	if (!call.shards)
		call.shards = home;

	if (r->only > 0 && call.shards != home)
		return kit_fail(r->loop, -EXDEV,
				"a key belongs to shard %d, not to shard %d: "
				"name the store without '/%d'",
				__builtin_ctz(call.shards & ~home), r->only,
				r->only);

	enter(&call, SINGLE, call.shards);
	if (call.shards == shard_lowest(call.shards))
		return call_start(&call);

	/* Several shards need two-phase commit, which not all requests can use. */
	if (watch)
		problem = "a watch or mirror must stay within one shard: use a "
			  "longer prefix";
	else
		problem = kit_shard_check(&r->map, ops);
	if (problem)
		return kit_fail(r->loop, -EXDEV, "%s", problem);

	begin(&call, 0);
	return call_start(&call);
}

void kit_router_resolve(struct router *r, uint64_t id, uint32_t shards)
{
	struct call init = {
		.router = r,
		.done = ignore,
		.deadline = UINT64_MAX,
		.shards = shards,
		.id = id,
	};
	uint64_t unknown_shards = (uint64_t)shards >> r->map.count;
	struct call *call;

	if (!shards || unknown_shards)
		return;
	LIST_FOREACH(call, &r->calls, link)
		if (call->id == id)
			return;

	/* Propose to abort. If the coordinator has logged a commit, it replies with that. */
	enter(&init, DECIDE, shard_lowest(shards));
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
