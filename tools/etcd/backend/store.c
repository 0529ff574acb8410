// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * All reads are linearizable, also those that a client marks as serializable. A stale read
 * of the store asks any replica, so its revisions can go back. Those of an etcd member
 * never do, and clients such as Patroni rely on that.
 */
#include <errno.h>
#include "backend/batch.h"
#include "backend/store.h"
#include "base/options.h"
#include "client/client.h"
#include "client/summary.h"
#include "kv/client.h"
#include "port/loop.h"

/* The time for a request, as in etcd with its default settings. */
#define TIMEOUT_MS 7000
/* With --dev there is no other gateway to turn to, and a slow machine is no fault. */
#define DEV_TIMEOUT_MS (10 * 60 * 1000)
/* A call of Status does without the size, instead of waiting longer for one replica. */
#define STATUS_TIMEOUT_MS 1000
/* The bytes in the requests of the started transactions, beyond which no other starts. */
#define STARTED_BYTES_MAX (8 << 20)
/* The encoding of an operation, besides its key, end and value. */
#define OP_BYTES 40

static struct gsock_loop *loop;
static struct gsock_kv *client, *lagging_client;
static struct gsock_client *status_client;
/* The parties whose transactions wait for room. They take turns. */
static TAILQ_HEAD(, party) waiting = TAILQ_HEAD_INITIALIZER(waiting);
static size_t started, started_bytes;
static uint64_t id, successes;
static int64_t revision;

void store_open(struct gsock_loop *event_loop)
{
	loop = event_loop;
	if (strchr(options.store, '/'))
		die(EXIT_USAGE,
		    "name a whole store, and not a shard or a path");
	if (gsock_kv_new(loop, options.store, &client) ||
	    gsock_kv_new(loop, options.store, &lagging_client) ||
	    kit_client_new(loop, options.store, NULL, &status_client))
		die(EXIT_USAGE, "%s", gsock_loop_error(loop));

	/* The response grows by a third or more if it is sent as JSON. */
	client->results_max = options.memory / 2;
	lagging_client->results_max = client->results_max;

	/* Otherwise a client that cannot write could still keep the replicas from writing. */
	if (options.read_only) {
		router_act_as_reader(client->router);
		router_act_as_reader(lagging_client->router);
	}
}

void store_close(void)
{
	gsock_client_free(status_client);
	gsock_kv_free(lagging_client);
	gsock_kv_free(client);
}

struct gsock_kv *store_client(void)
{
	return client;
}

struct gsock_kv *store_lagging_client(void)
{
	return lagging_client;
}

/* ---- results ---- */

/* Each shard has revisions of its own, which etcd's clients would take for one sequence. */
static void refuse_split_store(void)
{
	struct kv_range all_keys = { rbuf_of(NULL, 0), kit_kv_no_end() };

	if (router_locate(client->router, &all_keys) < 0)
		die(EXIT_USAGE,
		    "store %s is split into shards, and so has no single "
		    "revision: use a store that is not split",
		    options.store);
}

void store_note(const struct gsock_kv_result *result)
{
	if (result->error)
		return;

	if (result->store != id)
		revision = 0;
	id = result->store;
	revision = MAX(revision, result->newest);
	refuse_split_store();
}

uint64_t store_id(void)
{
	return id;
}

int64_t store_revision(void)
{
	return revision;
}

uint64_t store_successes(void)
{
	return successes;
}

const struct status *store_error(const struct gsock_kv_result *result)
{
	const char *text = gsock_loop_error(loop);

	switch (-result->error) {
	case 0:
		return NULL;
	case ECONNREFUSED:
	case ESTALE:
		return &status_no_leader;
	case ETIMEDOUT:
		return &status_timed_out;
	case ENOBUFS:
		return &status_too_many_requests;
	case ENOSPC:
		return &status_no_space;
	case EACCES:
		return &status_permission_denied;
	case ERANGE:
		return &status_compacted;
	case ENXIO:
		return &status_future_revision;
	case ENOENT:
		return &status_key_not_found;
	case ESRCH:
		return &status_lease_not_found;
	case EEXIST:
		return &status_lease_exists;
	case EINVAL:
	case E2BIG:
		if (strstr(text, "duplicate key"))
			return &status_duplicate_key;
		return status_of(CODE_INVALID_ARGUMENT, "%s", text);
	case EMSGSIZE:
		return status_of(CODE_RESOURCE_EXHAUSTED, "%s", text);
	default:
		return status_of(CODE_INTERNAL, "%s", text);
	}
}

/* ---- the status ---- */

int store_read_status(gsock_result_fn *done, void *arg)
{
	struct wbuf b = {};
	int err;

	put_num(&b, STORE_STATUS, 1);
	put_text(&b, "");
	err = gsock_call_start(status_client, check_alloc(b.data), b.len,
			       KIT_CALL_ADMIN,
			       options.dev_dir ? -1 : STATUS_TIMEOUT_MS, done,
			       arg);
	free(b.data);
	return err;
}

void store_cancel_status(void *arg)
{
	gsock_call_cancel(status_client, arg);
}

uint64_t store_size_of(const struct gsock_result *status)
{
	struct rbuf reply = rbuf_of(status->data, status->len);
	struct store_summary summary;

	if (status->error)
		return 0;

	summary = store_get_summary(&reply);
	return summary.data_bytes + summary.history_bytes;
}

/* ---- transactions ---- */

size_t store_request_bytes(const struct gsock_kv_op *ops, size_t count)
{
	size_t bytes = 0, i;

	for (i = 0; i < count; i++)
		bytes +=
			OP_BYTES + ops[i].key_len + ops[i].end_len + ops[i].len;
	return bytes;
}

/* Return whether any branch of @call can change the store. */
static bool writes(const struct store_call *call)
{
	size_t i;

	for (i = 0; i < call->count; i++) {
		unsigned int type = call->ops[i].type;

		if (type > GSOCK_KV_GET && type != GSOCK_KV_TIME_TO_LIVE &&
		    type != GSOCK_KV_LEASES)
			return true;
	}
	return false;
}

bool store_outcome_unknown(const struct store_call *call)
{
	return call->state == CALL_STARTED && writes(call);
}

static void enqueue(struct store_call *call)
{
	struct client *owner = call->rpc->client;
	struct party *party = owner->party;

	if (TAILQ_EMPTY(&party->queue))
		TAILQ_INSERT_TAIL(&waiting, party, turn);
	TAILQ_INSERT_TAIL(&party->queue, call, link);
	owner->queued_calls++;
	call->state = CALL_QUEUED;
}

static void dequeue(struct store_call *call)
{
	struct client *owner = call->rpc->client;
	struct party *party = owner->party;

	TAILQ_REMOVE(&party->queue, call, link);
	TAILQ_REMOVE(&waiting, party, turn);
	if (!TAILQ_EMPTY(&party->queue))
		TAILQ_INSERT_TAIL(&waiting, party, turn);

	/* The server may now read from the connection again. */
	if (!--owner->queued_calls)
		client_wake(owner);
}

static void set_idle(struct store_call *call)
{
	if (call->state == CALL_STARTED) {
		started--;
		started_bytes -= call->bytes;
	} else if (call->state == CALL_QUEUED) {
		dequeue(call);
	}
	call->state = CALL_IDLE;
}

static void fail(struct store_call *call, int err)
{
	call->done(call, &(struct gsock_kv_result){ .error = err });
}

static gsock_kv_fn replied;

static void start(struct store_call *call)
{
	uint64_t now = kit_now(loop);
	int err = 0;

	call->batched = !call->repeated && batch_accepts(call);
	if (now >= call->deadline)
		err = -ENOBUFS;
	else if (call->batched)
		batch_add(call);
	else
		err = gsock_kv_start(client, call->ops, call->count, 0,
				     call->deadline - now, replied, call);
	if (err) {
		fail(call, err);
		return;
	}

	call->state = CALL_STARTED;
	started++;
	started_bytes += call->bytes;
}

static bool must_repeat(const struct store_call *call, int err)
{
	if (!err || call->repeated)
		return false;

	/* The error may be that of another read, or of the size of all results together. */
	if (call->batched)
		return kit_now(loop) < call->deadline;

	/*
	 * This error tells the gateway of a recovery, and has no counterpart in etcd.
	 * Repeating is safe, since a recovered store never reuses a revision or a lease.
	 */
	return err == -ESTALE;
}

static void replied(void *arg, const struct gsock_kv_result *result)
{
	struct store_call *call = arg;

	set_idle(call);
	if (must_repeat(call, result->error)) {
		call->repeated = true;
		start(call);
		return;
	}

	/* A flood of requests that examine too much must not make the store seem silent. */
	if (!result->error || result->error == -E2BIG)
		successes++;
	store_note(result);
	call->done(call, result);
}

static bool has_room(void)
{
	return started < STORE_STARTED_MAX && started_bytes < STARTED_BYTES_MAX;
}

void store_submit(struct store_call *call)
{
	if (options.read_only && writes(call)) {
		fail(call, -EACCES);
		return;
	}

	call->deadline = kit_now(loop);
	call->deadline += options.dev_dir ? DEV_TIMEOUT_MS : TIMEOUT_MS;
	call->bytes = store_request_bytes(call->ops, call->count);
	call->repeated = false;
	if (TAILQ_EMPTY(&waiting) && has_room())
		start(call);
	else
		enqueue(call);
}

void store_dispatch(void)
{
	struct store_call *call;

	while (!TAILQ_EMPTY(&waiting) && has_room()) {
		call = TAILQ_FIRST(&TAILQ_FIRST(&waiting)->queue);
		set_idle(call);
		start(call);
	}

	/* A batch waits only for the connections that the last poll has found ready. */
	if (!kit_has_ready_events(loop))
		batch_start(client, kit_now(loop), replied);
}

void store_cancel(struct store_call *call)
{
	if (call->batch)
		batch_cancel(call);
	else if (call->state == CALL_STARTED)
		gsock_kv_cancel(client, call);
	set_idle(call);
}

bool store_idle(void)
{
	return !started && TAILQ_EMPTY(&waiting);
}
