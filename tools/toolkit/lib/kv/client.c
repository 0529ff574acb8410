// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The client of a key-value store: transactions and their results.
 *
 * The reply to a transaction has a response for each operation that has run, with the
 * first page of its keys. The client reads the other pages from the history, at the
 * position of the first, so a result of any size is a snapshot (KV3). A transaction over
 * several shards has one reply from each; their responses are joined in the order of the
 * shards, which is that of the keys.
 */
#include "client/client.h"
#include "kv/client.h"

/* The pause before a stale read asks another replica for a page. */
#define PAGE_RETRY_MS 20

/* The reply of one shard. @route.reply is the part of @memory that is still unread. */
struct part {
	struct route_part route;
	struct wbuf memory;
};

/**
 * struct kv_call - an outstanding transaction
 * @link: in gsock_kv.calls
 * @kv: the client
 * @done: the callback
 * @arg: its argument
 * @stale: the transaction has GSOCK_KV_STALE
 * @low_effort: it has KIT_KV_LOW_EFFORT
 * @short_pages: it has that or KIT_KV_SHORT_PAGES
 * @timeout_ms: the time for each page, or -1
 * @request: the request
 * @txn: the operations in @request
 * @parts: the replies
 * @nparts: their number
 * @part: the reply that is being read
 * @response: the response that is being joined from the replies
 * @read: what is left to read for @response from @part
 * @next: the memory of the first key of @read
 * @page: the request for the next page
 * @one_replica: that request goes to one replica
 * @retry: repeats that request
 * @deadline: when to give up the request
 * @result: the result so far
 */
struct kv_call {
	LIST_ENTRY(kv_call) link;
	struct gsock_kv *kv;
	gsock_kv_fn *done;
	void *arg;
	bool stale;
	bool low_effort;
	bool short_pages;
	int timeout_ms;
	struct wbuf request;
	struct kv_txn txn;
	struct part *parts;
	size_t nparts;
	size_t part;
	struct gsock_kv_response response;
	struct kv_read read;
	struct wbuf next;
	struct wbuf page;
	bool one_replica;
	struct kit_timer retry;
	uint64_t deadline;
	struct kv_builder result;
};

/* A result that is no error: the call waits for another page. */
#define PAGE_NEEDED 1

static route_fn page_replied;

static void call_free(struct kv_call *call)
{
	size_t i;

	kit_timer_stop(call->kv->loop, &call->retry);
	LIST_REMOVE(call, link);

	for (i = 0; i < call->nparts; i++)
		free(call->parts[i].memory.data);
	free(call->parts);
	kv_builder_reset(&call->result);
	free(call->page.data);
	free(call->next.data);
	free(call->txn.ops);
	free(call->request.data);
	free(call);
}

static void set_deadline(struct kv_call *call)
{
	call->deadline = ROUTE_NO_DEADLINE;
	if (call->timeout_ms >= 0)
		call->deadline = kit_now(call->kv->loop) + call->timeout_ms;
}

/* Pass the result, or @err, to the owner of @call, and free the call. */
static void finish(struct kv_call *call, int err)
{
	struct gsock_kv_result failure = { .error = err };
	struct gsock_kv *kv = call->kv;
	gsock_kv_fn *done = call->done;
	void *arg = call->arg;

	/* Free the call first, because the callback may cancel calls. */
	call_free(call);
	done(arg, err ? &failure : kv->result);
	free(kv->result);
	kv->result = NULL;
}

static unsigned int request_flags(bool durable_only, bool low_effort)
{
	unsigned int flags = durable_only ? KV_DURABLE_ONLY : 0;

	return low_effort ? flags | KV_LOW_EFFORT : flags;
}

/* ---- pages ---- */

static int request_page(struct kv_call *call)
{
	const struct route_part *part = &call->parts[call->part].route;
	struct route route = {
		.shard = part->shard,
		.flags = call->one_replica ? GSOCK_CALL_STALE : GSOCK_CALL_READ,
		.deadline = call->deadline,
	};
	struct wbuf *b = &call->page;
	int err;

	b->len = 0;
	put_num(b, KV_PAGE, 1);
	put_num(b, request_flags(call->one_replica, call->short_pages), 1);
	put_num(b, part->store, 8);
	kit_kv_put_read(b, &call->read);
	if (b->failed)
		return kv_no_memory(call->kv->loop);

	route.request = kv_bytes(b);
	err = router_start(call->kv->router, &route, page_replied, call);
	return err ? err : PAGE_NEEDED;
}

/* Add the items of @page to the response, as far as its limit allows. */
static bool take_items(struct kv_call *call, const struct kv_page *page)
{
	struct gsock_kv_response *res = &call->response;
	struct rbuf rest = page->items;
	struct gsock_kv_item item;

	while (call->read.limit && kit_kv_get_item(&rest, &item)) {
		if (item.flags)
			return false;
		call->read.limit--;
		res->count++;
	}
	put_bytes(&call->result.items, page->items.data,
		  page->items.len - rest.len);

	/* Each shard has applied the limit only to its own keys. */
	if (rest.len || page->flags & KV_MORE)
		res->more = true;
	return !rest.failed;
}

/* Take a page from @b, and ask for the next if one is needed. */
static int take_page(struct kv_call *call, struct rbuf *b)
{
	bool counting = call->read.flags & GSOCK_KV_COUNT;
	struct kv_page page;

	kit_kv_get_page(b, &page);
	if (b->failed || !take_items(call, &page))
		return kv_malformed(call->kv->loop);
	if (counting)
		call->response.keys += page.keys;

	if (!(page.flags & KV_UNFINISHED))
		return 0;
	if (call->response.more && !counting)
		return 0;
	if (kv_exceeds_limit(&call->result, call->kv->limit))
		return kit_fail(call->kv->loop, -EMSGSIZE,
				"the result is too large: read fewer keys at "
				"a time");

	call->read.position = page.position;
	if (page.next.len) {
		call->next.len = 0;
		put_bytes(&call->next, page.next.data, page.next.len);
		if (call->next.failed)
			return kv_no_memory(call->kv->loop);
		call->read.keys.key = kv_bytes(&call->next);
	}

	call->one_replica = true;
	set_deadline(call);
	return request_page(call);
}

/* ---- responses ---- */

/* Take the next response from the reply of the current shard, and its first page. */
static int take_response(struct kv_call *call)
{
	struct rbuf *reply = &call->parts[call->part].route.reply;
	struct gsock_kv_response *joined = &call->response;
	struct gsock_kv_response res;
	const struct kv_op *op;

	kit_kv_get_response(reply, &res);
	if (reply->failed || res.op >= call->txn.count || res.keys < 0 ||
	    res.keys > INT64_MAX / (2 * SHARDS_MAX))
		return kv_malformed(call->kv->loop);
	op = &call->txn.ops[res.op];

	if (!call->part) {
		*joined = res;
		call->read = kit_kv_read_of(op);
	} else if (res.op == joined->op) {
		/* Only the shard that has the key of an addition reports a sum. */
		joined->num |= res.num;
		joined->keys += res.keys;
		call->read.keys = op->keys;
	} else {
		return kv_malformed(call->kv->loop);
	}
	return take_page(call, reply);
}

/* The current shard has no more keys for the response. After the last, add it. */
static void next_part(struct kv_call *call)
{
	struct gsock_kv_response *res = &call->response;
	const struct kv_op *op = &call->txn.ops[res->op];

	call->part++;
	if (call->part < call->nparts)
		return;
	call->part = 0;

	if (op->type == GSOCK_KV_GET && !(call->read.flags & GSOCK_KV_COUNT))
		res->keys = res->count;
	if (op->flags & GSOCK_KV_COUNT_ONLY)
		res->more = false;
	if (call->nparts > 1)
		res->revision = 0;

	if (res->more)
		call->result.head.more = true;
	put_bytes(&call->result.responses, res, sizeof(*res));
}

/* Take the remaining responses, and make the result. */
static int assemble(struct kv_call *call)
{
	int err;

	while (call->part || call->parts->route.reply.len) {
		err = take_response(call);
		if (err)
			return err;
		next_part(call);
	}
	return kv_build(call->kv->loop, &call->result, &call->kv->result);
}

/* The transaction has run. End the call, unless @err says that it waits for a page. */
static void conclude(struct kv_call *call, int err)
{
	struct gsock_loop *loop = call->kv->loop;

	if (err == PAGE_NEEDED)
		return;

	/* Any other error would tell the program that nothing was written. */
	if (err && call->txn.writes)
		err = kit_fail(loop, -EOVERFLOW,
			       "the transaction has taken effect, but its "
			       "result is lost: %s",
			       gsock_loop_error(loop));
	finish(call, err);
}

static void retry_due(struct kit_timer *timer)
{
	struct kv_call *call = container_of(timer, struct kv_call, retry);

	conclude(call, request_page(call));
}

/* The replica that was asked for a page has refused with @err, or none has replied. */
static int page_failed(struct kv_call *call, int err)
{
	bool replica_may_lag = err == -EAGAIN || err == -ERANGE;
	struct gsock_loop *loop = call->kv->loop;

	if (!call->one_replica || !replica_may_lag)
		return err;

	if (!call->stale) {
		call->one_replica = false;
		return request_page(call);
	}

	/* A stale read must do without a majority, so wait for a replica that has the page. */
	if (err == -ERANGE)
		return err;
	if (kit_now(loop) >= call->deadline)
		return -ECONNREFUSED;
	kit_timer_start(loop, &call->retry, PAGE_RETRY_MS);
	return PAGE_NEEDED;
}

static void page_replied(void *arg, int err, struct route_part *parts,
			 size_t count)
{
	struct kv_call *call = arg;

	if (err)
		err = page_failed(call, err);
	else
		err = take_page(call, &parts->reply);

	if (!err) {
		next_part(call);
		err = assemble(call);
	}
	conclude(call, err);
}

/* Copy the replies, which have to outlast the requests for further pages. */
static int keep_parts(struct kv_call *call, struct route_part *parts,
		      size_t count)
{
	struct gsock_kv_result *head = &call->result.head;
	size_t i;

	call->parts = calloc(count, sizeof(*call->parts));
	if (!call->parts)
		return kv_no_memory(call->kv->loop);
	call->nparts = count;

	for (i = 0; i < count; i++) {
		struct part *copy = &call->parts[i];

		kv_take_head(&parts[i], head);
		if (parts[i].reply.failed)
			return kv_malformed(call->kv->loop);

		put_bytes(&copy->memory, parts[i].reply.data,
			  parts[i].reply.len);
		if (copy->memory.failed)
			return kv_no_memory(call->kv->loop);
		copy->route = parts[i];
		copy->route.reply = kv_bytes(&copy->memory);
	}

	/* Shards have no revision and no ID in common. */
	if (count > 1)
		*head = (struct gsock_kv_result){ .failed = head->failed };
	return 0;
}

static void txn_replied(void *arg, int err, struct route_part *parts,
			size_t count)
{
	struct kv_call *call = arg;

	if (err) {
		finish(call, err);
		return;
	}

	err = keep_parts(call, parts, count);
	if (!err)
		err = assemble(call);
	conclude(call, err);
}

/* ---- the interface ---- */

/* Encode @ops as the request of @call, and check them. */
static int encode(struct kv_call *call, const struct gsock_kv_op *ops,
		  size_t count)
{
	struct gsock_loop *loop = call->kv->loop;
	struct wbuf *b = &call->request;
	const char *problem;
	size_t head, i;
	int err;

	put_num(b, KV_TXN, 1);
	put_num(b, request_flags(call->stale, call->low_effort), 1);
	head = b->len;
	for (i = 0; i < count && b->len - head <= KV_OPS_BYTES_MAX; i++) {
		problem = kit_kv_put_op(b, &ops[i]);
		if (problem)
			return kit_fail(loop, -EINVAL, "%s", problem);
	}
	if (b->failed)
		return kv_no_memory(loop);

	err = kit_kv_decode(rbuf_of(b->data + head, b->len - head), &call->txn,
			    &problem);
	if (err == -ENOMEM)
		return kv_no_memory(loop);
	if (err)
		return kit_fail(loop, err, "%s", problem);

	if (call->stale && !call->txn.only_gets)
		return kit_fail(loop, -EINVAL,
				"a stale transaction can only get keys");
	return 0;
}

/* Return whether @txn names a revision, a version or a lease that the store has given. */
static bool has_numbers(const struct kv_txn *txn)
{
	const struct kv_op *op;

	kv_for_each_op(op, txn) {
		if (op->revision || (kv_is_comparison(op) && op->num))
			return true;
		if (op->lease && op->type != GSOCK_KV_GRANT)
			return true;
	}
	return false;
}

static int send_txn(struct kv_call *call)
{
	struct route route = {
		.request = kv_bytes(&call->request),
		.txn = &call->txn,
	};

	if (call->stale)
		route.flags = GSOCK_CALL_STALE;
	else if (!call->txn.writes)
		route.flags = GSOCK_CALL_READ;
	if (has_numbers(&call->txn))
		route.flags |= KIT_CALL_NUMBERS;

	set_deadline(call);
	route.deadline = call->deadline;
	return router_start(call->kv->router, &route, txn_replied, call);
}

int gsock_kv_start(struct gsock_kv *kv, const struct gsock_kv_op *ops,
		   size_t count, unsigned int flags, int timeout_ms,
		   gsock_kv_fn *done, void *arg)
{
	const unsigned int effort_flags = KIT_KV_LOW_EFFORT |
					  KIT_KV_SHORT_PAGES;
	struct kv_call *call;
	int err;

	if (flags & ~(GSOCK_KV_STALE | effort_flags) || !done)
		return kit_fail(kv->loop, -EINVAL, "invalid flags or callback");

	call = malloc(sizeof(*call));
	if (!call)
		return kv_no_memory(kv->loop);
	*call = (struct kv_call){
		.kv = kv,
		.done = done,
		.arg = arg,
		.stale = flags & GSOCK_KV_STALE,
		.low_effort = flags & KIT_KV_LOW_EFFORT,
		.short_pages = flags & effort_flags,
		.timeout_ms = timeout_ms,
		.retry.fn = retry_due,
	};
	LIST_INSERT_HEAD(&kv->calls, call, link);

	err = encode(call, ops, count);
	if (!err)
		err = send_txn(call);
	if (err)
		call_free(call);
	return err;
}

void gsock_kv_cancel(struct gsock_kv *kv, void *arg)
{
	struct kv_call *call, *next;

	for (call = LIST_FIRST(&kv->calls); call; call = next) {
		next = LIST_NEXT(call, link);
		if (call->arg == arg) {
			router_cancel(kv->router, call);
			call_free(call);
		}
	}
}

bool kit_kv_is_paging(const struct gsock_kv *kv, const void *arg)
{
	const struct kv_call *call;

	LIST_FOREACH(call, &kv->calls, link)
		if (call->arg == arg && call->parts)
			return true;
	return false;
}

void kit_kv_change_arg(struct gsock_kv *kv, const void *arg, void *new_arg)
{
	struct kv_call *call;

	LIST_FOREACH(call, &kv->calls, link)
		if (call->arg == arg)
			call->arg = new_arg;
}

int gsock_kv_new(struct gsock_loop *loop, const char *store,
		 struct gsock_kv **out)
{
	struct gsock_kv *kv = calloc(1, sizeof(*kv));
	int err;

	if (!kv)
		return kv_no_memory(loop);
	kv->loop = loop;

	err = kit_router_new(loop, store, NULL, &kv->router);
	if (err) {
		free(kv);
		return err;
	}
	*out = kv;
	return 0;
}

void gsock_kv_free(struct gsock_kv *kv)
{
	if (!kv)
		return;

	kv_watches_free(kv->watches);
	kit_router_free(kv->router);
	while (!LIST_EMPTY(&kv->calls))
		call_free(LIST_FIRST(&kv->calls));
	free(kv);
}

const char *gsock_kv_errmsg(struct gsock_kv *kv)
{
	return router_errmsg(kv->router);
}
