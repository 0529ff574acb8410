// SPDX-License-Identifier: LGPL-2.1-or-later
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include "backend/batch.h"
#include "kv/client.h"

/* The largest value with which a client does not delay the others in a batch. */
#define SMALL_VALUE_MAX (16 << 10)

/**
 * struct batch - reads that share a transaction
 * @calls: those that still want their results
 * @client: the client that has the transaction, while it is outstanding; otherwise NULL
 * @replied: receives the results
 */
struct batch {
	TAILQ_HEAD(, store_call) calls;
	struct gsock_kv *client;
	gsock_kv_fn *replied;
};

static struct batch *collecting;

bool batch_accepts(const struct store_call *call)
{
	const struct gsock_kv_op *op = call->ops;

	if (call->count != 1 || op->type != GSOCK_KV_GET)
		return false;
	if (op->end || op->flags & GSOCK_KV_FROM_KEY)
		return false;

	/* A revision that is compacted or in the future would fail the whole transaction. */
	return !op->revision && !call->rpc->client->reads_large_values;
}

void batch_add(struct store_call *call)
{
	if (!collecting) {
		collecting = check_alloc(calloc(1, sizeof(*collecting)));
		TAILQ_INIT(&collecting->calls);
	}

	call->batch = collecting;
	TAILQ_INSERT_TAIL(&collecting->calls, call, link);
}

static void remove_call(struct store_call *call)
{
	TAILQ_REMOVE(&call->batch->calls, call, link);
	call->batch = NULL;
}

void batch_cancel(struct store_call *call)
{
	struct batch *batch = call->batch;

	/* Only the calls are counted, so no transaction may outlast them. */
	remove_call(call);
	if (batch->client && TAILQ_EMPTY(&batch->calls)) {
		gsock_kv_cancel(batch->client, batch);
		free(batch);
	}
}

/* Return @whole as it would be if the operation at @position had been the only one. */
static struct gsock_kv_result part_of(const struct gsock_kv_result *whole,
				      size_t position)
{
	struct gsock_kv_result part = *whole;

	if (whole->error)
		return part;
	if (position >= whole->nresponses)
		return (struct gsock_kv_result){ .error = -EPROTO };

	part.responses = &whole->responses[position];
	part.nresponses = 1;
	part.items = part.responses->items;
	part.count = part.responses->count;
	return part;
}

static void batch_replied(void *arg, const struct gsock_kv_result *result)
{
	struct gsock_kv_result part;
	struct batch *batch = arg;
	struct store_call *call;

	batch->client = NULL;
	while (!TAILQ_EMPTY(&batch->calls)) {
		call = TAILQ_FIRST(&batch->calls);
		remove_call(call);

		part = part_of(result, call->position);
		if (part.count && part.items->len > SMALL_VALUE_MAX)
			call->rpc->client->reads_large_values = true;
		batch->replied(call, &part);
	}
	free(batch);
}

void batch_start(struct gsock_kv *client, uint64_t now, gsock_kv_fn *replied)
{
	struct gsock_kv_op ops[STORE_STARTED_MAX];
	struct batch *batch = collecting;
	uint64_t deadline = UINT64_MAX;
	struct store_call *call;
	size_t count = 0;
	int err;

	collecting = NULL;
	if (!batch || TAILQ_EMPTY(&batch->calls)) {
		free(batch);
		return;
	}

	TAILQ_FOREACH(call, &batch->calls, link) {
		call->position = count;
		ops[count++] = *call->ops;
		deadline = MIN(deadline, call->deadline);
	}

	batch->client = client;
	batch->replied = replied;
	err = gsock_kv_start(client, ops, count, KIT_KV_LOW_EFFORT,
			     deadline > now ? deadline - now : 0, batch_replied,
			     batch);
	if (err)
		batch_replied(batch, &(struct gsock_kv_result){ .error = err });
}
