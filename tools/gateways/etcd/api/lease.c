// SPDX-License-Identifier: LGPL-2.1-or-later
/* The service Lease. etcd counts in seconds, and the store in milliseconds. */
#include <errno.h>
#include <string.h>
#include <sys/param.h>
#include "api/api.h"

#define MS_PER_S 1000
/* etcd raises a shorter time to live to this. */
#define TTL_MIN_S 2
#define TTL_MAX_S (INT32_MAX / MS_PER_S)
/* The renewals of a stream that share a transaction. */
#define RENEWALS_MAX 64

/* Return whether @result has @count responses. If not, finish the call. */
static bool has_responses(struct rpc *rpc, const struct gsock_kv_result *result,
			  size_t count)
{
	if (result->nresponses == count)
		return true;

	rpc_finish(rpc,
		   status_of(CODE_INTERNAL, "the store's reply is malformed"));
	return false;
}

/* ---- LeaseGrant and LeaseRevoke ---- */

static void respond_grant(struct rpc *rpc, const struct gsock_kv_result *result)
{
	Etcd__LeaseGrantResponse response = ETCD__LEASE_GRANT_RESPONSE__INIT;

	if (!has_responses(rpc, result, 1))
		return;

	response.header = new_header(&rpc->arena, result->revision);
	response.id = result->responses->lease;
	response.ttl = result->responses->ttl_ms / MS_PER_S;
	rpc_reply(rpc, &response);
}

static void handle_grant(struct rpc *rpc, const void *request)
{
	const Etcd__LeaseGrantRequest *grant = request;
	struct gsock_kv_op op = { .type = GSOCK_KV_GRANT, .lease = grant->id };

	if (grant->ttl > TTL_MAX_S) {
		rpc_finish(rpc, &status_ttl_too_large);
		return;
	}

	op.num = MAX(grant->ttl, TTL_MIN_S) * MS_PER_S;
	unary_submit_op(rpc, op, respond_grant);
}

static void respond_revoke(struct rpc *rpc,
			   const struct gsock_kv_result *result)
{
	Etcd__LeaseRevokeResponse response = ETCD__LEASE_REVOKE_RESPONSE__INIT;

	response.header = new_header(&rpc->arena, result->revision);
	rpc_reply(rpc, &response);
}

static void handle_revoke(struct rpc *rpc, const void *request)
{
	const Etcd__LeaseRevokeRequest *revoke = request;
	struct gsock_kv_op op = { .type = GSOCK_KV_REVOKE,
				  .lease = revoke->id };

	unary_submit_op(rpc, op, respond_revoke);
}

/* ---- LeaseTimeToLive ---- */

static void set_keys(struct arena *arena,
		     Etcd__LeaseTimeToLiveResponse *response,
		     const struct gsock_kv_result *result)
{
	size_t i;

	response->n_keys = result->count;
	response->keys =
		arena_alloc(arena, result->count * sizeof(*response->keys));
	for (i = 0; i < result->count; i++)
		response->keys[i] = protobuf_bytes(result->items[i].key,
						   result->items[i].key_len);
}

static void respond_ttl(struct rpc *rpc, const struct gsock_kv_result *result)
{
	Etcd__LeaseTimeToLiveResponse response =
		ETCD__LEASE_TIME_TO_LIVE_RESPONSE__INIT;
	const Etcd__LeaseTimeToLiveRequest *request = rpc->request;

	response.id = request->id;
	if (result->error) {
		response.header = new_header(&rpc->arena, store_revision());
		response.ttl = -1;
		rpc_reply(rpc, &response);
		return;
	}

	if (!has_responses(rpc, result, request->keys ? 2 : 1))
		return;

	/* Round down. Some time has passed, even if the store's clock has not ticked. */
	response.header = new_header(&rpc->arena, result->revision);
	response.ttl = (result->responses->num - 1) / MS_PER_S;
	response.grantedttl = result->responses->ttl_ms / MS_PER_S;
	set_keys(&rpc->arena, &response, result);
	rpc_reply(rpc, &response);
}

static void handle_ttl(struct rpc *rpc, const void *request)
{
	struct gsock_kv_op *ops = arena_alloc(&rpc->arena, 2 * sizeof(*ops));
	const Etcd__LeaseTimeToLiveRequest *ttl = request;
	struct unary *unary = rpc->state;

	ops[0].type = GSOCK_KV_TIME_TO_LIVE;
	ops[0].lease = ttl->id;
	ops[1].type = GSOCK_KV_GET;
	ops[1].flags = GSOCK_KV_FROM_KEY | GSOCK_KV_KEYS_ONLY;
	ops[1].lease = ttl->id;

	unary->expected_error = -ESRCH;
	unary_submit(rpc, ops, ttl->keys ? 2 : 1, respond_ttl);
}

/* ---- LeaseLeases ---- */

static void append_leases(struct arena *arena,
			  Etcd__LeaseLeasesResponse *response,
			  const struct gsock_kv_result *page)
{
	size_t count = response->n_leases, i;
	Etcd__LeaseStatus **leases;

	leases = arena_alloc(arena,
			     (count + page->nresponses) * sizeof(*leases));
	if (count)
		memcpy(leases, response->leases, count * sizeof(*leases));

	for (i = 0; i < page->nresponses; i++, count++) {
		leases[count] = NEW_MESSAGE(arena, lease_status);
		leases[count]->id = page->responses[i].lease;
	}
	response->leases = leases;
	response->n_leases = count;
}

/* The store lists GSOCK_KV_LEASES_MAX leases at a time. */
static void take_leases(struct rpc *rpc, const struct gsock_kv_result *page)
{
	struct gsock_kv_op next = { .type = GSOCK_KV_LEASES };
	const struct unary *unary = rpc->state;
	Etcd__LeaseLeasesResponse *response = unary->data;

	append_leases(&rpc->arena, response, page);
	if (page->more) {
		next.lease = page->responses[page->nresponses - 1].lease;
		unary_submit_op(rpc, next, take_leases);
		return;
	}

	response->header = new_header(&rpc->arena, page->revision);
	rpc_reply(rpc, response);
}

static void handle_list(struct rpc *rpc, const void *request)
{
	struct gsock_kv_op op = { .type = GSOCK_KV_LEASES };
	struct unary *unary = rpc->state;

	unary->data = NEW_MESSAGE(&rpc->arena, lease_leases_response);
	unary_submit_op(rpc, op, take_leases);
}

/* ---- LeaseKeepAlive ---- */

/**
 * struct keepalive - a stream of renewals
 * @call: renews the leases from @done on
 * @renewals: the current batch
 * @count: its size
 * @done: how many of them have their responses
 * @singly: a lease of the batch has ended, so each needs a transaction of its own
 *
 * A renewal is a logged write, and a client sends those of all its leases through one
 * stream. So the requests that have arrived during one transaction share the next.
 */
struct keepalive {
	struct store_call call;
	struct gsock_kv_op renewals[RENEWALS_MAX];
	size_t count;
	size_t done;
	bool singly;
};

/* Respond to the next renewal. A time to live of 0 says that its lease has ended. */
static void send_renewal(struct rpc *rpc, int64_t ttl_ms)
{
	Etcd__LeaseKeepAliveResponse response =
		ETCD__LEASE_KEEP_ALIVE_RESPONSE__INIT;
	struct arena arena = { .account = &rpc->client->account };
	struct keepalive *k = rpc->state;

	response.header = new_header(&arena, store_revision());
	response.id = k->renewals[k->done++].lease;
	response.ttl = ttl_ms / MS_PER_S;

	/* The lease may be one that a native client has granted for less than a second. */
	if (ttl_ms && !response.ttl)
		response.ttl = 1;

	rpc_send(rpc, &response);
	arena_clear(&arena);
}

static void renewed(struct store_call *call,
		    const struct gsock_kv_result *result)
{
	struct rpc *rpc = call->rpc;
	struct keepalive *k = rpc->state;
	size_t i;

	rpc_wake(rpc);
	if (result->error == -ESRCH && call->count > 1)
		k->singly = true;
	else if (result->error == -ESRCH)
		send_renewal(rpc, 0);
	else if (result->error)
		rpc_finish(rpc, store_error(result));
	else if (has_responses(rpc, result, call->count))
		for (i = 0; i < call->count; i++)
			send_renewal(rpc, result->responses[i].ttl_ms);
}

static void collect_batch(struct rpc *rpc, struct keepalive *k)
{
	const Etcd__LeaseKeepAliveRequest *request;

	k->count = 0;
	k->done = 0;
	k->singly = false;
	while (k->count < RENEWALS_MAX && (request = rpc_request(rpc))) {
		k->renewals[k->count].type = GSOCK_KV_RENEW;
		k->renewals[k->count].lease = request->id;
		k->count++;
		rpc_request_done(rpc);
	}
}

static void keepalive_run(struct rpc *rpc)
{
	struct keepalive *k = rpc->state;

	/* This goes on if memory is short: leases must not end because of other clients. */
	if (k->call.state != CALL_IDLE)
		return;

	if (k->done == k->count)
		collect_batch(rpc, k);
	if (!k->count && rpc_requests_ended(rpc))
		rpc_finish(rpc, NULL);
	if (!k->count || rpc->finished)
		return;

	k->call = (struct store_call){ rpc, renewed, &k->renewals[k->done],
				       k->singly ? 1 : k->count };
	store_submit(&k->call);
}

static void keepalive_release(struct rpc *rpc)
{
	struct keepalive *k = rpc->state;

	store_cancel(&k->call);
}

const struct method lease_grant_method =
	UNARY_METHOD(lease_grant_request, handle_grant);
const struct method lease_revoke_method =
	UNARY_METHOD(lease_revoke_request, handle_revoke);
const struct method lease_ttl_method =
	UNARY_METHOD(lease_time_to_live_request, handle_ttl);
const struct method lease_list_method =
	UNARY_METHOD(lease_leases_request, handle_list);

const struct method keepalive_method = {
	.request = &etcd__lease_keep_alive_request__descriptor,
	.state_size = sizeof(struct keepalive),
	.run = keepalive_run,
	.release = keepalive_release,
};
