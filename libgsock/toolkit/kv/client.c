// SPDX-License-Identifier: LGPL-2.1-or-later
/* The client of a key-value store: requests and their results. */
#include <errno.h>
#include "client/client.h"
#include "kv/client.h"
#include "shard/router.h"

/* An outstanding request. The store may refuse it with a map, so keep it for the router. */
struct kv_call {
	struct gsock_kv *kv;
	gsock_kv_fn *done;
	void *arg;
	struct route route;
	LIST_ENTRY(kv_call) link;
};

int gsock_kv_new(struct gsock_loop *loop, const char *store,
		 struct gsock_kv **out)
{
	struct gsock_kv *kv = calloc(1, sizeof(*kv) + strlen(store) + 1);
	int err;

	if (!kv)
		return kv_no_memory(loop);

	kv->loop = loop;
	strcpy(kv->name, store);

	err = kit_client_new(loop, store, "kv", &kv->client);
	if (err)
		free(kv);
	else
		*out = kv;
	return err;
}

static void call_free(struct kv_call *call)
{
	LIST_REMOVE(call, link);
	free(call->route.request.data);
	free(call);
}

void gsock_kv_free(struct gsock_kv *kv)
{
	if (!kv)
		return;
	gsock_client_free(kv->client);
	kit_router_free(kv->router);
	while (!LIST_EMPTY(&kv->calls))
		call_free(LIST_FIRST(&kv->calls));
	free(kv);
}

const char *gsock_kv_errmsg(struct gsock_kv *kv)
{
	return kv->router ? router_errmsg(kv->router) :
			    gsock_client_errmsg(kv->client);
}

void gsock_kv_cancel(struct gsock_kv *kv, void *arg)
{
	struct kv_call *call, *next;

	for (call = LIST_FIRST(&kv->calls); call; call = next) {
		next = LIST_NEXT(call, link);
		if (call->arg == arg) {
			gsock_call_cancel(kv->client, call);
			router_cancel(kv->router, call);
			call_free(call);
		}
	}
}

void kv_put_item(struct wbuf *b, const struct gsock_kv_item *item)
{
	struct gsock_kv_op record = {
		.type = item->op,
		.flags = item->flags,
		.key = item->key,
		.value = item->value,
		.len = item->len,
		.num = item->version,
		.lease = item->lease,
	};

	kit_kv_put(b, &record);
}

static struct gsock_kv_item item_of(const struct gsock_kv_op *record)
{
	return (struct gsock_kv_item){
		.op = record->type,
		.flags = record->flags,
		.key = record->key,
		.value = record->value,
		.len = record->len,
		.version = record->num,
		.lease = record->lease,
	};
}

static int result_new(struct gsock_loop *loop,
		      const struct gsock_kv_result *head, struct rbuf records,
		      struct gsock_kv_result **out)
{
	struct gsock_kv_result *result;
	struct gsock_kv_item *item;
	struct rbuf rest = records;
	struct gsock_kv_op op;
	size_t count = 0;

	while (kit_kv_get(&rest, &op))
		count++;
	if (!rbuf_done(&rest))
		return kit_fail(loop, -EPROTO,
				"the store's reply is malformed");

	/* One allocation has the result, its items, and the records that they point to. */
	result = malloc(sizeof(*result) + count * sizeof(*item) + records.len);
	if (!result)
		return kv_no_memory(loop);

	item = (struct gsock_kv_item *)(result + 1);
	*result = *head;
	result->count = count;
	result->items = item;

	records.data = memcpy(item + count, records.data, records.len);
	while (kit_kv_get(&records, &op))
		*item++ = item_of(&op);
	*out = result;
	return 0;
}

int kv_result_take(struct gsock_loop *loop, const struct gsock_kv_result *head,
		   struct wbuf *records, struct gsock_kv_result **result)
{
	struct rbuf all = rbuf_of(records->data, records->len);
	int err;

	if (records->failed)
		err = kv_no_memory(loop);
	else
		err = result_new(loop, head, all, result);

	free(records->data);
	return err;
}

static int decode_reply(struct gsock_loop *loop, const struct gsock_result *res,
			struct gsock_kv_result **result)
{
	struct gsock_kv_result head = { .store = res->store };
	unsigned int flags;
	struct rbuf reply;
	int err = kit_shard_reply(loop, res, &reply);

	if (err)
		return err;

	flags = get_num(&reply, 1);
	head.failed = !!(flags & KV_FAILED);
	head.more = !!(flags & KV_MORE);
	head.index = get_num(&reply, 8);
	if (!head.index)
		head.index = res->index;

	return result_new(loop, &head, reply, result);
}

static void call_done(void *arg, const struct gsock_result *res);

/* The store is split, and @res has its map. */
static int reroute(struct kv_call *call, const struct gsock_result *res)
{
	struct gsock_kv *kv = call->kv;
	struct shard_map map;
	int err;

	shard_again_map(res, &map);
	if (!kv->router) {
		err = kit_router_new(kv->loop, kv->name, &map, &kv->router);
		if (err)
			return err;
	}
	return router_start(kv->router, &call->route, call_done, call);
}

static void call_done(void *arg, const struct gsock_result *res)
{
	struct kv_call *call = arg;
	struct gsock_kv_result *result = NULL;
	struct gsock_kv_result failure = {};
	gsock_kv_fn *done = call->done;
	void *done_arg = call->arg;

	if (shard_again(res)) {
		failure.error = reroute(call, res);
		if (!failure.error)
			return;
	} else {
		failure.error = decode_reply(call->kv->loop, res, &result);
	}

	/* Free the call first, because the callback may cancel calls. */
	call_free(call);
	done(done_arg, result ? result : &failure);
	free(result);
}

/* Send @request, and free its memory. @flags are those of gsock_call_start(). */
static int call_start(struct gsock_kv *kv, struct wbuf *request,
		      unsigned int flags, int timeout_ms, gsock_kv_fn *done,
		      void *arg)
{
	struct route route = {
		.request = *request,
		.flags = flags,
		.deadline = UINT64_MAX,
	};
	struct kv_call *call;
	int err;

	if (timeout_ms >= 0)
		route.deadline = kit_now(kv->loop) + timeout_ms;

	call = malloc(sizeof(*call));
	if (!call || request->failed)
		err = kv_no_memory(kv->loop);
	else if (kv->router)
		err = router_start(kv->router, &route, call_done, call);
	else
		err = gsock_call_start(kv->client, request->data, request->len,
				       flags, timeout_ms, call_done, call);
	if (err) {
		free(request->data);
		free(call);
		return err;
	}

	*call = (struct kv_call){
		.kv = kv,
		.done = done,
		.arg = arg,
		.route = route,
	};
	LIST_INSERT_HEAD(&kv->calls, call, link);
	return 0;
}

int gsock_kv_start(struct gsock_kv *kv, const struct gsock_kv_op *ops,
		   size_t count, unsigned int flags, int timeout_ms,
		   gsock_kv_fn *done, void *arg)
{
	struct wbuf request = {};
	const char *problem = NULL;
	bool writes = false;
	size_t i;

	put_num(&request, KV_TXN, 1);
	for (i = 0; i < count && request.len <= KV_RECORDS_MAX + 1; i++) {
		if ((ops[i].type | ops[i].flags) > UINT8_MAX)
			problem = "an operation has an unknown type or flag";
		if (ops[i].reserved)
			problem = "an operation sets its reserved field";
		kit_kv_put(&request, &ops[i]);
	}

	/* Apply the checks of the replicas, so that a mistake is reported at once. */
	if (!problem && !request.failed)
		problem = kit_kv_check(
			rbuf_of(request.data + 1, request.len - 1), &writes);
	if (!problem && flags & ~(writes ? 0 : GSOCK_KV_STALE))
		problem = "only a transaction that does not write can be stale";
	if (problem) {
		free(request.data);
		return kit_fail(kv->loop, -EINVAL, "%s", problem);
	}

	if (!writes)
		flags = flags ? GSOCK_CALL_STALE : GSOCK_CALL_READ;
	return call_start(kv, &request, flags, timeout_ms, done, arg);
}

int kv_read_index(struct gsock_kv *kv, const char *key, gsock_kv_fn *done,
		  void *arg)
{
	/* The comparison only routes the transaction to the shard of @key. */
	struct gsock_kv_op op = { .type = GSOCK_KV_IF_VERSION, .key = key };
	size_t count = *key ? 1 : 0;

	return gsock_kv_start(kv, &op, count, 0, -1, done, arg);
}

int kv_poll(struct gsock_kv *kv, const struct kv_poll *poll, gsock_kv_fn *done,
	    void *arg)
{
	struct wbuf request = {};
	uint64_t diff;

	/* The difference travels as the bits of its double. */
	memcpy(&diff, &poll->diff, sizeof(diff));

	put_num(&request, KV_WATCH, 1);
	put_num(&request, poll->store, 8);
	put_num(&request, poll->after, 8);
	put_num(&request, poll->until, 8);
	put_num(&request, poll->versions, 8);
	put_num(&request, diff, 8);
	put_num(&request, poll->any, 1);
	kit_kv_put(&request, &poll->keys);
	put_bytes(&request, poll->bases.data, poll->bases.len);
	return call_start(kv, &request, KIT_CALL_POLL, -1, done, arg);
}
