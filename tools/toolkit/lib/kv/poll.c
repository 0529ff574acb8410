// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * What watches and mirrors share: their selection of keys, and their requests. A reply
 * may end within a revision that is larger than a message. The poller then asks for the
 * rest, so that its owner only ever sees whole revisions (KV5).
 */
#include "client/client.h"
#include "kv/client.h"

/* Bytes in the field "resume", with which a request for events ends. */
#define RESUME_BYTES 8

int kv_select(struct gsock_loop *loop, const struct gsock_kv_op *keys,
	      struct kv_selection *selection)
{
	unsigned int valid_flags = GSOCK_KV_PREFIX | GSOCK_KV_FROM_KEY |
				   GSOCK_KV_PREV;
	struct gsock_kv_op get = *keys;
	const char *problem;
	struct rbuf raw;

	if (get.type != GSOCK_KV_GET || get.flags & ~valid_flags || get.num ||
	    get.lease)
		return kit_fail(loop, -EINVAL,
				"a watch or mirror needs a GSOCK_KV_GET that "
				"only selects a range");

	get.flags &= ~GSOCK_KV_PREV;
	problem = kit_kv_put_op(&selection->raw, &get);
	if (selection->raw.failed)
		return kv_no_memory(loop);

	raw = kv_bytes(&selection->raw);
	if (!problem)
		problem = kit_kv_get_op(&raw, &selection->op);
	if (!problem && kv_range_is_empty(&selection->op.keys))
		problem = "the range is empty: its end must follow its key";
	if (problem)
		return kit_fail(loop, -EINVAL, "%s", problem);

	selection->op.flags = keys->flags;
	return 0;
}

void kv_poll_stop(struct kv_poller *poller)
{
	if (poller->busy)
		router_cancel(poller->kv->router, poller);
	poller->busy = false;

	free(poller->request.data);
	poller->request = (struct wbuf){};
	kv_builder_reset(&poller->events);
}

static int send_request(struct kv_poller *poller, unsigned int flags,
			route_fn *replied)
{
	struct route route = {
		.request = kv_bytes(&poller->request),
		.shard = poller->shard,
		.flags = flags,
		.deadline = ROUTE_NO_DEADLINE,
	};
	int err;

	if (poller->request.failed)
		return kv_no_memory(poller->kv->loop);

	err = router_start(poller->kv->router, &route, replied, poller);
	poller->busy = !err;
	return err;
}

/* Pass what has arrived, or @err, to the owner, who may send the next request. */
static void deliver(struct kv_poller *poller, int err)
{
	struct gsock_kv_result failure = poller->events.head;
	struct gsock_kv_result *result = NULL;

	if (!err)
		err = kv_build(poller->kv->loop, &poller->events, &result);
	failure.error = err;

	kv_poll_stop(poller);
	poller->fn(poller, err ? &failure : result);
	free(result);
}

static route_fn events_replied;

static int take_events(struct kv_poller *poller, struct route_part *part)
{
	struct gsock_kv_result *head = &poller->events.head;
	struct gsock_loop *loop = poller->kv->loop;
	unsigned int flags = kv_take_head(part, head);
	uint64_t resume = get_num(&part->reply, RESUME_BYTES);

	if (part->reply.failed) {
		*head = (struct gsock_kv_result){};
		return kv_malformed(loop);
	}
	if (flags & KV_COMPACTED)
		return kv_fail_compacted(loop, head->oldest);

	head->more = (flags & KV_MORE) != 0;
	put_bytes(&poller->events.items, part->reply.data, part->reply.len);
	if (!resume)
		return 0;
	if (kv_exceeds_limit(&poller->events, poller->kv->limit))
		return -EMSGSIZE;

	poller->request.len -= RESUME_BYTES;
	put_num(&poller->request, resume, RESUME_BYTES);
	return send_request(poller, KIT_CALL_POLL, events_replied);
}

static void events_replied(void *arg, int err, struct route_part *parts,
			   size_t count)
{
	struct kv_poller *poller = arg;

	poller->busy = false;
	if (err == -ESTALE)
		err = kv_fail_replaced(poller->kv->loop);

	if (err)
		poller->events.head = (struct gsock_kv_result){};
	else
		err = take_events(poller, parts);

	if (!poller->busy)
		deliver(poller, err);
}

int kv_poll_events(struct kv_poller *poller, const struct kv_poll *poll)
{
	kv_poll_stop(poller);
	put_num(&poller->request, KV_WATCH, 1);
	kit_kv_put_poll(&poller->request, poll);
	return send_request(poller, KIT_CALL_POLL, events_replied);
}

static int take_status(struct kv_poller *poller, struct route_part *part)
{
	struct shard_map map;

	kv_take_head(part, &poller->events.head);
	kit_shard_get_map(&part->reply, &map);
	if (!rbuf_done(&part->reply))
		return kv_malformed(poller->kv->loop);
	return router_learn(poller->kv->router, &map);
}

static void status_replied(void *arg, int err, struct route_part *parts,
			   size_t count)
{
	struct kv_poller *poller = arg;

	poller->busy = false;
	if (!err)
		err = take_status(poller, parts);
	deliver(poller, err);
}

int kv_poll_status(struct kv_poller *poller)
{
	kv_poll_stop(poller);
	put_num(&poller->request, KV_STATUS, 1);
	return send_request(poller, GSOCK_CALL_READ, status_replied);
}
