// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Routing of requests to shards, and the driver of two-phase commit. The driver has no
 * state that matters: votes and decisions are in the logs of the shards, and a replica
 * takes over when a client has gone. A call visits one shard at a time, lowest first.
 */
#include <errno.h>
#include <stdio.h>
#include "client/client.h"
#include "kv/client.h"
#include "shard/router.h"

/* How long a decision waits for one participant before it goes on to the next. */
#define FINISH_MS 2000
#define BACKOFF_MAX_MS 62
/* How often the map is read again while a shard does not serve. */
#define MAP_CHECK_MS 2000

enum phase {
	SINGLE, /* the request concerns one shard */
	PREPARE, /* lock the keys, and collect the votes */
	REPLAN, /* get the results of the final branches from the earlier voters */
	DECIDE, /* have the coordinator log the decision */
	FINISH, /* pass the decision to the other shards */
};

/**
 * struct router - a router
 * @loop: the event loop
 * @name: the name of the store, or of the shard @only
 * @map: the ranges; one shard until the router has learned of more
 * @map_in_doubt: a shard has contradicted @map, which is to be learned again
 * @map_check: looks for a shard that does not serve, and so may no longer exist
 * @only: the one shard that may be used, or -1
 * @clients: a client for each shard of @map
 * @calls: the outstanding calls
 * @errmsg: the last result of describe()
 */
struct router {
	struct gsock_loop *loop;
	char name[SHARD_NAME_SIZE];
	struct shard_map map;
	bool map_in_doubt;
	struct kit_timer map_check;
	int only;
	struct gsock_client *clients[SHARDS_MAX];
	LIST_HEAD(, call) calls;
	char errmsg[512];
};

/**
 * struct ballot - the state of two-phase commit
 * @decision: the proposal, and from FINISH on the coordinator's decision
 * @results: the result in the vote of each shard
 * @stores: the ID of the store that has sent each vote
 */
struct ballot {
	struct shard_decision decision;
	struct wbuf results[SHARDS_MAX];
	uint64_t stores[SHARDS_MAX];
};

/**
 * struct call - a request, or the resolution of an abandoned transaction
 * @router: the router
 * @done: receives the result
 * @arg: passed to @done
 * @route: the owner's request; empty for a resolution
 * @shards: the shards that the request concerns
 * @phase: the phase
 * @todo: the shards that @phase has yet to visit, including the current one
 * @replan: the shards that have voted before the branches last changed
 * @id: the transaction; each attempt has a new one
 * @missed: a participant has not confirmed the decision
 * @part_in_doubt: a participant was recovered between its vote and the decision
 * @orphaned: the call waits for a shard that no longer exists
 * @backoff_ms: the longest delay before the next visit
 * @timer: starts the next visit
 * @ballot: the votes and the decision; NULL in the phase SINGLE
 * @link: in the calls of @router
 */
struct call {
	struct router *router;
	route_fn *done;
	void *arg;
	struct route route;
	uint32_t shards;
	enum phase phase;
	uint32_t todo;
	uint32_t replan;
	uint64_t id;
	bool missed;
	bool part_in_doubt;
	bool orphaned;
	unsigned int backoff_ms;
	struct kit_timer timer;
	struct ballot *ballot;
	LIST_ENTRY(call) link;
};

static void replied(void *arg, const struct gsock_result *res);

static void ignore(void *arg, const struct gsock_result *res)
{
}

/* Return the current shard, which is the lowest that is left to visit. */
static unsigned int current(const struct call *call)
{
	return __builtin_ctz(call->todo);
}

static struct gsock_client *current_client(const struct call *call)
{
	return call->router->clients[current(call)];
}

/* Return the shard that the owner has named. */
static unsigned int home(const struct router *r)
{
	return r->only > 0 ? r->only : 0;
}

static bool is_split(const struct router *r)
{
	return r->map.count > 1;
}

static void next_shard(struct call *call)
{
	call->todo &= ~shard_lowest(call->todo);
}

/* Return false if @call only resolves a transaction, and so has no request. */
static bool has_request(const struct call *call)
{
	return call->route.request.len != 0;
}

/* Return @text, preceded by the name of the current shard if there are several. */
static const char *describe(const struct call *call, const char *text)
{
	struct router *r = call->router;
	char name[SHARD_NAME_SIZE];

	if (!is_split(r))
		return text;

	snprintf(r->errmsg, sizeof(r->errmsg), "shard %s: %s",
		 kit_shard_name(r->name, current(call), name), text);
	return r->errmsg;
}

static int time_left(const struct call *call)
{
	uint64_t now = kit_now(call->router->loop);

	if (call->route.deadline == ROUTE_NO_DEADLINE)
		return -1;
	return call->route.deadline > now ? call->route.deadline - now : 0;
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
	for (i = 0; call->ballot && i < SHARDS_MAX; i++)
		free(call->ballot->results[i].data);
	free(call->ballot);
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

static void complete(struct call *call, int err, struct route_part *parts,
		     size_t count)
{
	/* Without a proposal to commit, the transaction has certainly had no effect. */
	if (voting(call) && err == -ETIMEDOUT)
		err = -ECONNREFUSED;

	/* Hide the call from the callback, which may reuse the argument and cancel. */
	call->todo = 0;
	if (call->done)
		call->done(call->arg, err, parts, count);
	call_end(call, err);
}

/* Complete @call if @err is an error. */
static void complete_on_error(struct call *call, int err)
{
	if (err)
		complete(call, err, NULL, 0);
}

/* Build the request of two-phase commit for the phase of @call. */
static void put_request(const struct call *call, struct wbuf *b)
{
	const struct shard_decision *decision = &call->ballot->decision;

	if (!voting(call)) {
		put_num(b, SHARD_DECIDE, 1);
		put_num(b, call->id, 8);
		shard_put_decision(b, decision);
		return;
	}

	put_num(b, SHARD_PREPARE, 1);
	put_num(b, call->id, 8);
	kit_kv_put_outcomes(b, &decision->outcomes);
	kit_shard_put_map(b, &call->router->map);
	put_bytes(b, call->route.txn->raw.data, call->route.txn->raw.len);
}

/* Send the request of the phase to the current shard. */
static int visit(struct call *call)
{
	const struct route *route = &call->route;
	struct router *r = call->router;
	int timeout = time_left(call);
	unsigned int flags = 0;
	struct wbuf b = {};
	int err;

	if (current(call) != home(r) && has_request(call) &&
	    !r->map_check.pending)
		kit_timer_start(r->loop, &r->map_check, MAP_CHECK_MS);

	if (call->phase == SINGLE)
		return gsock_call_start(current_client(call),
					route->request.data, route->request.len,
					route->flags, timeout, replied, call);

	if (voting(call))
		flags = route->flags & KIT_CALL_NUMBERS;
	if (call->phase == REPLAN)
		flags |= GSOCK_CALL_READ;
	if (call->phase == FINISH)
		timeout = FINISH_MS;

	put_request(call, &b);
	if (b.failed)
		err = kv_no_memory(call->router->loop);
	else
		err = gsock_call_start(current_client(call), b.data, b.len,
				       flags, timeout, replied, call);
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
	call->ballot->decision = (struct shard_decision){};
	call->replan = 0;
	call->part_in_doubt = false;
	enter(call, PREPARE, call->shards);
}

/* Get the results from the votes. Return their number, or the first refusal. */
static int get_results(const struct call *call,
		       struct route_part parts[SHARDS_MAX])
{
	const struct ballot *ballot = call->ballot;
	unsigned int shard;
	int count = 0, err;

	for (shard = 0; shard < SHARDS_MAX; shard++) {
		struct gsock_result res = { .data = ballot->results[shard].data,
					    .len = ballot->results[shard].len };
		struct route_part *part = &parts[count];

		if (!(call->shards & shard_bit(shard)))
			continue;

		err = kit_shard_reply(call->router->loop, &res, &part->reply);
		if (err)
			return err;
		part->shard = shard;
		part->store = ballot->stores[shard];
		count++;
	}
	return count;
}

static bool same_branches(const struct kv_txn *txn, const struct kv_outcomes *a,
			  const struct kv_outcomes *b)
{
	struct kv_path x, y;

	kit_kv_find_path(txn, a, &x);
	kit_kv_find_path(txn, b, &y);
	return !memcmp(x.failed, y.failed, (txn->count + 1) * sizeof(bool));
}

/* Record the vote of the current shard. After the last vote, propose to commit. */
static int voted(struct call *call, struct rbuf vote, uint64_t store)
{
	struct shard_decision *decision = &call->ballot->decision;
	struct wbuf *result = &call->ballot->results[current(call)];
	struct route_part parts[SHARDS_MAX];
	struct kv_outcomes outcomes;
	uint64_t epoch;
	int count;

	kit_kv_get_outcomes(&vote, &outcomes);
	epoch = get_num(&vote, 8);
	if (vote.failed)
		return kv_malformed(call->router->loop);

	result->len = 0;
	put_bytes(result, vote.data, vote.len);
	if (result->failed)
		return kv_no_memory(call->router->loop);
	call->ballot->stores[current(call)] = store;

	/* The shards that have voted so far may have returned the wrong results. */
	if (!same_branches(call->route.txn, &decision->outcomes, &outcomes))
		call->replan = call->shards & ~call->todo;
	decision->outcomes = outcomes;
	decision->epoch = MAX(decision->epoch, epoch);

	next_shard(call);
	if (!call->todo && call->phase == PREPARE)
		enter(call, REPLAN, call->replan);
	if (call->todo)
		return 0;

	count = get_results(call, parts);
	if (count < 0)
		return count;
	decision->commit = call->shards;
	enter(call, DECIDE, shard_lowest(call->shards));
	return 0;
}

/* All participants were visited. Return false if the transaction has to run again. */
static bool finished(struct call *call)
{
	bool committed = call->ballot->decision.commit;
	struct route_part parts[SHARDS_MAX];
	int count = 0, err = 0;

	/* The coordinator must keep a commit until all participants have it. */
	if (committed && !call->missed)
		notify(call, SHARD_FORGET, shard_lowest(call->shards));

	if (has_request(call)) {
		if (!committed)
			return false;
		count = get_results(call, parts);
	}

	if (call->part_in_doubt)
		err = kit_fail(call->router->loop, -ETIMEDOUT,
			       "a shard was recovered during the transaction, "
			       "and may lack its part");
	complete(call, err, parts, count);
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

static int fail_other_shard(struct router *r, uint32_t shards)
{
	return kit_fail(r->loop, -EXDEV,
			"a key belongs to shard %d, not to shard %d: name the "
			"store without '/%d'",
			__builtin_ctz(shards & ~shard_bit(r->only)), r->only,
			r->only);
}

static bool is_allowed(const struct router *r, uint32_t shards)
{
	return r->only <= 0 || shards == shard_bit(r->only);
}

static int add_ballot(struct call *call)
{
	call->ballot = calloc(1, sizeof(*call->ballot));
	return call->ballot ? 0 : kv_no_memory(call->router->loop);
}

/* Choose the shards and the first phase for the request of @call. */
static int plan(struct call *call)
{
	const struct kv_txn *txn = call->route.txn;
	struct router *r = call->router;
	const char *problem;
	int err;

	call->shards = 0;
	if (!txn)
		call->shards = shard_bit(call->route.shard);
	else if (is_split(r))
		call->shards = kit_shard_span(&r->map, txn);

	/* A request without a key or lease goes to the shard that the client has named. */
	if (!call->shards)
		call->shards = shard_bit(home(r));
	if (!is_allowed(r, call->shards))
		return fail_other_shard(r, call->shards);

	enter(call, SINGLE, call->shards);
	if (call->shards == shard_lowest(call->shards))
		return 0;

	/* Several shards need two-phase commit, which not all transactions can use. */
	problem = kit_shard_check(txn);
	if (problem)
		return kit_fail(r->loop, -EXDEV, "%s", problem);
	err = add_ballot(call);
	if (err)
		return err;
	begin(call, 0);
	return 0;
}

/* Handle SHARD_AGAIN. If the map is no news, the cause is a lock or a full table. */
static int refused(struct call *call, const struct gsock_result *res)
{
	struct router *r = call->router;
	bool was_split = is_split(r);
	uint32_t shards = call->shards;
	struct shard_map map;
	int err;

	shard_again_map(res, &map);
	err = router_learn(r, &map);
	if (err)
		return kit_fail(r->loop, err, "%s",
				describe(call, gsock_loop_error(r->loop)));
	if (!call->route.txn)
		return kit_fail(r->loop, -EXDEV, "the store has been split");

	/* The call may have been planned before the router had the map. */
	if (call->phase == SINGLE) {
		err = plan(call);
		if (err)
			return err;
		if (call->shards != shards || was_split != is_split(r))
			return visit(call);
	}
	return back_off(call);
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
		else if (res->store != call->ballot->stores[current(call)])
			call->part_in_doubt = has_request(call);
		next_shard(call);
		return 0;
	}

	if (err)
		return err;
	if (voting(call))
		return voted(call, reply, res->store);

	/* The coordinator's decision may differ from the proposal. */
	shard_get_decision(&reply, &call->ballot->decision);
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

	/* Each decision brings a shard nearer to the transaction's backup epoch (S7). */
	if (shard_again(res) && call->phase >= DECIDE) {
		proceed(&call->timer);
		return;
	}
	if (shard_again(res)) {
		complete_on_error(call, refused(call, res));
		return;
	}
	if (call->phase == SINGLE) {
		struct route_part part = { current(call), res->store };

		err = kit_shard_reply(loop, res, &part.reply);
		complete(call, err, &part, 1);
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

static struct call *call_new(struct router *r)
{
	struct call *call = malloc(sizeof(*call));

	if (!call)
		return NULL;

	*call = (struct call){ .router = r, .timer.fn = proceed };
	LIST_INSERT_HEAD(&r->calls, call, link);
	return call;
}

static struct call *first_orphan(struct router *r)
{
	struct call *call;

	LIST_FOREACH(call, &r->calls, link)
		if (call->orphaned && call->todo)
			return call;
	return NULL;
}

/* End the calls that wait for a shard from @count on, which the store no longer has. */
static void end_orphans(struct router *r, unsigned int count)
{
	unsigned int reads = GSOCK_CALL_READ | GSOCK_CALL_STALE | KIT_CALL_POLL;
	struct call *call;
	int err;

	/* Choose them first, because the callbacks may start and cancel calls. */
	LIST_FOREACH(call, &r->calls, link)
		call->orphaned = call->todo && current(call) >= count &&
				 has_request(call);

	for (call = first_orphan(r); call; call = first_orphan(r)) {
		/* The former shard may have executed a write. */
		err = call->route.flags & reads ? -EXDEV : -ETIMEDOUT;
		kit_fail(r->loop, err,
			 "the store was created again, with other shards");
		gsock_call_cancel(current_client(call), call);
		complete_on_error(call, err);
	}
}

static void map_checked(void *arg, const struct gsock_result *res)
{
	struct gsock_kv_result head = {};
	struct route_part part = {};
	struct router *r = arg;
	struct shard_map map;

	if (kit_shard_reply(r->loop, res, &part.reply))
		return;
	kv_take_head(&part, &head);
	kit_shard_get_map(&part.reply, &map);
	if (!rbuf_done(&part.reply))
		return;

	if (is_split(r) && !shard_maps_equal(&map, &r->map))
		r->map_in_doubt = true;
	end_orphans(r, map.count);
}

static void check_map(struct kit_timer *timer)
{
	struct router *r = container_of(timer, struct router, map_check);
	static const uint8_t status = KV_STATUS;
	bool waits = false;
	struct call *call;
	unsigned int i;

	if (!LIST_EMPTY(&r->calls))
		kit_timer_start(r->loop, timer, MAP_CHECK_MS);

	for (i = 1; i < r->map.count; i++)
		if (*gsock_client_errmsg(r->clients[i]))
			waits = true;

	/* A call may outlast the map that has chosen its shard. */
	LIST_FOREACH(call, &r->calls, link)
		if (call->todo && has_request(call) &&
		    current(call) >= r->map.count)
			waits = true;

	if (waits)
		gsock_call_start(r->clients[0], &status, 1, GSOCK_CALL_READ,
				 MAP_CHECK_MS, map_checked, r);
}

/* The store may have been restored into other shards: start again without a map. */
static void forget_map(struct router *r)
{
	struct call *call;

	/* A transaction over several shards must keep the map that has chosen them. */
	LIST_FOREACH(call, &r->calls, link)
		if (call->ballot && has_request(call))
			return;

	r->map = (struct shard_map){ .count = 1 };
	r->map_in_doubt = false;
}

int router_start(struct router *r, const struct route *route, route_fn *done,
		 void *arg)
{
	struct call *call;
	int err;

	if (r->map_in_doubt)
		forget_map(r);

	call = call_new(r);
	if (!call)
		return kv_no_memory(r->loop);
	call->done = done;
	call->arg = arg;
	call->route = *route;

	err = plan(call);
	if (!err)
		err = visit(call);
	if (err)
		call_free(call);
	return err;
}

void kit_router_resolve(struct router *r, uint64_t id, uint32_t shards)
{
	uint64_t unknown_shards = (uint64_t)shards >> r->map.count;
	struct call *call;

	if (!shards || unknown_shards)
		return;
	LIST_FOREACH(call, &r->calls, link)
		if (call->id == id)
			return;

	call = call_new(r);
	if (!call)
		return;
	call->route.deadline = ROUTE_NO_DEADLINE;
	call->shards = shards;
	call->id = id;

	/* Propose to abort. If the coordinator has logged a commit, it replies with that. */
	enter(call, DECIDE, shard_lowest(shards));
	if (add_ballot(call) || visit(call))
		call_free(call);
}

void router_cancel(struct router *r, void *arg)
{
	struct call *call = LIST_FIRST(&r->calls);

	while (call && (call->arg != arg || !call->todo))
		call = LIST_NEXT(call, link);
	if (!call)
		return;

	gsock_call_cancel(current_client(call), call);
	call_end(call, true);
}

const char *router_errmsg(struct router *r)
{
	const char *errmsg;
	struct call *call;

	LIST_FOREACH(call, &r->calls, link) {
		if (!call->todo)
			continue;
		errmsg = gsock_client_errmsg(current_client(call));
		if (*errmsg)
			return describe(call, errmsg);
	}
	return is_split(r) ? "" : gsock_client_errmsg(r->clients[home(r)]);
}

int router_locate(struct router *r, const struct kv_range *keys)
{
	uint32_t shards = kit_shard_of(&r->map, keys);

	if (!is_split(r))
		return home(r);
	if (!is_allowed(r, shards))
		return fail_other_shard(r, shards);
	if (shards != shard_lowest(shards))
		return kit_fail(r->loop, -EXDEV,
				"a watch or mirror must stay within one shard: "
				"use a longer prefix");
	return __builtin_ctz(shards);
}

void router_act_as_reader(struct router *r)
{
	unsigned int i;

	for (i = 0; i < SHARDS_MAX; i++)
		if (r->clients[i])
			kit_client_act_as_reader(r->clients[i]);
}

int router_learn(struct router *r, const struct shard_map *map)
{
	unsigned int i;
	int err;

	if (shard_maps_equal(map, &r->map))
		return 0;
	if (is_split(r)) {
		r->map_in_doubt = true;
		return kit_fail(r->loop, -EXDEV,
				"it has other ranges than the store had. If "
				"the store was created again, repeat the call; "
				"otherwise this shard belongs to an earlier "
				"store of that name");
	}
	if (home(r) >= map->count)
		return kit_fail(r->loop, -EPROTO, "%s is not in its own map",
				r->name);

	for (i = 0; i < map->count; i++) {
		if (r->clients[i])
			continue;
		err = kit_shard_client(r->loop, r->name, i, &r->clients[i]);
		if (err)
			return err;
	}
	r->map = *map;
	return 0;
}

int kit_router_new(struct gsock_loop *loop, const char *name,
		   const struct shard_map *map, struct router **router)
{
	int only = kit_shard_number(name);
	struct router *r;
	int err;

	if (only >= SHARDS_MAX)
		return kit_fail(loop, -EINVAL, "a store has at most %d shards",
				SHARDS_MAX);

	r = calloc(1, sizeof(*r));
	if (!r)
		return kv_no_memory(loop);
	r->loop = loop;
	snprintf(r->name, sizeof(r->name), "%s", name);
	r->map.count = 1;
	r->map_check.fn = check_map;
	r->only = only;

	err = kit_shard_client(loop, name, home(r), &r->clients[home(r)]);
	if (!err && map)
		err = router_learn(r, map);
	if (err) {
		kit_router_free(r);
		return err;
	}
	*router = r;
	return 0;
}

void kit_router_free(struct router *r)
{
	unsigned int i;

	if (!r)
		return;

	kit_timer_stop(r->loop, &r->map_check);
	for (i = 0; i < SHARDS_MAX; i++)
		gsock_client_free(r->clients[i]);
	while (!LIST_EMPTY(&r->calls))
		call_free(LIST_FIRST(&r->calls));
	free(r);
}
