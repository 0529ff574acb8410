// SPDX-License-Identifier: LGPL-2.1-or-later
#include "port/wire.h"
#include "rpc/rpc.h"
#include "rpc/stats.h"

/* A stream with this much unsent output is congested. */
#define OUTPUT_HIGH_BYTES (1 << 20)

static TAILQ_HEAD(, client) awake = TAILQ_HEAD_INITIALIZER(awake);
static TAILQ_HEAD(, rpc) yielded = TAILQ_HEAD_INITIALIZER(yielded);

/* ---- requests ---- */

void set_message_prefix(uint8_t *prefix, size_t len)
{
	uint32_t big_endian = htobe32(len);

	prefix[0] = 0;
	memcpy(prefix + 1, &big_endian, sizeof(big_endian));
}

/* Decode the next request if it is complete. Return NULL, or why the input is refused. */
static const struct status *decode_request(struct rpc *rpc)
{
	struct rbuf input = rbuf_of(rpc->input.data, rpc->input.len);
	bool compressed = get_num(&input, 1);
	size_t len = get_num(&input, MESSAGE_PREFIX_BYTES - 1);
	const struct status *error;

	if (compressed)
		return status_of(CODE_UNIMPLEMENTED,
				 "compression is not supported");
	if (len > MESSAGE_BYTES_MAX)
		return &status_request_too_large;

	if (input.failed || len > input.len) {
		if (rpc->input_ended && rpc->input.len)
			return status_of(CODE_INTERNAL,
					 "the request is truncated");
		return NULL;
	}

	traffic_stats.received += len;
	error = protobuf_decode(&rpc->arena, rpc->method->request, input.data,
				len, &rpc->request);
	buffer_consume(&rpc->input, MESSAGE_PREFIX_BYTES + len);
	return error;
}

const void *rpc_request(struct rpc *rpc)
{
	const struct status *error;

	if (rpc->finished)
		return NULL;

	if (!rpc->request) {
		error = decode_request(rpc);
		if (error)
			rpc_finish(rpc, error);
	}
	return rpc->request;
}

void rpc_request_done(struct rpc *rpc)
{
	rpc->request = NULL;
	arena_clear(&rpc->arena);
}

bool rpc_requests_ended(const struct rpc *rpc)
{
	return rpc->input_ended && !rpc->input.len && !rpc->request;
}

void rpc_add_input(struct rpc *rpc, const void *data, size_t len)
{
	bool has_only_request = rpc->request && !rpc->method->run;

	if (rpc->finished || has_only_request)
		return;

	buffer_append(&rpc->input, data, len);
	rpc_wake(rpc);
}

void rpc_end_input(struct rpc *rpc)
{
	rpc->input_ended = true;
	rpc_wake(rpc);
}

/* ---- responses ---- */

static void announce_output(struct rpc *rpc)
{
	if (rpc->protocol->output_ready)
		rpc->protocol->output_ready(rpc);
	client_wake(rpc->client);
}

void rpc_send(struct rpc *rpc, const void *response)
{
	size_t before = rpc->output.len;

	if (rpc->finished)
		return;

	rpc->protocol->encode(rpc, response);
	traffic_stats.sent += rpc->output.len - before;
	announce_output(rpc);
}

void rpc_finish(struct rpc *rpc, const struct status *error)
{
	if (rpc->finished)
		return;

	rpc->finished = true;
	if (error) {
		rpc->code = error->code;
		rpc->text = account_alloc(&rpc->client->account,
					  strlen(error->text) + 1);
		strcpy(rpc->text, error->text);
	}
	stats_of(rpc->method)->handled[rpc->code]++;

	announce_output(rpc);
	rpc_wake(rpc);
}

void rpc_reply(struct rpc *rpc, const void *response)
{
	rpc_send(rpc, response);
	rpc_finish(rpc, NULL);
}

bool rpc_congested(const struct rpc *rpc)
{
	return rpc->output.len >= OUTPUT_HIGH_BYTES || memory_over_limit();
}

void rpc_output_sent(struct rpc *rpc, size_t len)
{
	buffer_consume(&rpc->output, len);
	if (len && !rpc->output.len && !rpc->finished)
		rpc_wake(rpc);
}

/* ---- the life of a call ---- */

struct rpc *rpc_new(struct client *client, const struct method *method,
		    const struct rpc_protocol *protocol, void *owner)
{
	struct account *account = &client->account;
	struct rpc *rpc = account_alloc(account, sizeof(*rpc));

	rpc->client = client;
	rpc->protocol = protocol;
	rpc->owner = owner;
	rpc->input.account = account;
	rpc->arena.account = account;
	rpc->output.account = account;

	stats_of(method)->started++;
	rpc->method = method;
	if (method)
		rpc->state = account_alloc(account, method->state_size);

	LIST_INSERT_HEAD(&client->rpcs, rpc, link);
	return rpc;
}

/* Free all that only the method needs. The client may take long to read the output. */
static void release(struct rpc *rpc)
{
	if (rpc->method && rpc->method->release)
		rpc->method->release(rpc);
	rpc->method = NULL;

	account_free(&rpc->client->account, rpc->state);
	rpc->state = NULL;
	rpc_request_done(rpc);
	buffer_clear(&rpc->input);
}

void rpc_free(struct rpc *rpc)
{
	if (!rpc)
		return;

	if (!rpc->finished)
		stats_of(rpc->method)->handled[CODE_CANCELED]++;

	release(rpc);
	if (rpc->runnable)
		TAILQ_REMOVE(&rpc->client->runnable, rpc, run_link);
	if (rpc->yielded)
		TAILQ_REMOVE(&yielded, rpc, yield_link);
	LIST_REMOVE(rpc, link);

	buffer_clear(&rpc->output);
	account_free(&rpc->client->account, rpc->text);
	account_free(&rpc->client->account, rpc);
}

void rpc_wake(struct rpc *rpc)
{
	if (!rpc->runnable)
		TAILQ_INSERT_TAIL(&rpc->client->runnable, rpc, run_link);
	rpc->runnable = true;
	client_wake(rpc->client);
}

void rpc_yield(struct rpc *rpc)
{
	if (!rpc->yielded)
		TAILQ_INSERT_TAIL(&yielded, rpc, yield_link);
	rpc->yielded = true;
}

bool rpc_any_yielded(void)
{
	return !TAILQ_EMPTY(&yielded);
}

void rpc_wake_yielded(void)
{
	struct rpc *rpc = TAILQ_FIRST(&yielded);

	if (!rpc)
		return;

	TAILQ_REMOVE(&yielded, rpc, yield_link);
	rpc->yielded = false;
	rpc_wake(rpc);
}

static void run_unary(struct rpc *rpc)
{
	bool started = rpc->request != NULL;

	if (started)
		return;

	if (rpc_request(rpc))
		rpc->method->handle(rpc, rpc->request);
	else if (rpc->input_ended)
		rpc_finish(rpc,
			   status_of(CODE_INTERNAL, "the call has no request"));
}

static void run(struct rpc *rpc)
{
	if (rpc->finished)
		release(rpc);
	else if (rpc->method->run)
		rpc->method->run(rpc);
	else
		run_unary(rpc);
}

/* ---- clients ---- */

void client_init(struct client *client)
{
	*client = (struct client){};
	TAILQ_INIT(&client->runnable);
}

void client_destroy(struct client *client)
{
	if (client->awake)
		TAILQ_REMOVE(&awake, client, link);
}

void client_wake(struct client *client)
{
	if (!client->awake)
		TAILQ_INSERT_TAIL(&awake, client, link);
	client->awake = true;
}

struct client *client_next_awake(void)
{
	struct client *client = TAILQ_FIRST(&awake);

	if (client) {
		TAILQ_REMOVE(&awake, client, link);
		client->awake = false;
	}
	return client;
}

void client_run(struct client *client)
{
	struct rpc *rpc;

	while (!TAILQ_EMPTY(&client->runnable)) {
		rpc = TAILQ_FIRST(&client->runnable);
		TAILQ_REMOVE(&client->runnable, rpc, run_link);
		rpc->runnable = false;
		run(rpc);
	}
}

void client_tick(struct client *client)
{
	struct rpc *rpc;

	LIST_FOREACH(rpc, &client->rpcs, link)
		if (!rpc->finished && rpc->method->tick)
			rpc->method->tick(rpc);
}

const struct status *method_unavailable(const struct method *method)
{
	return method->run ? &status_stopped : &status_no_leader;
}

void client_abort(struct client *client)
{
	const struct method *method;
	struct rpc *rpc;

	LIST_FOREACH(rpc, &client->rpcs, link) {
		if (rpc->finished)
			continue;

		method = rpc->method;
		if (method->outcome_unknown && method->outcome_unknown(rpc))
			rpc_finish(rpc, &status_timed_out);
		else
			rpc_finish(rpc, method_unavailable(method));

		/* A request that is said to have had no effect must not start later. */
		release(rpc);
	}
}
