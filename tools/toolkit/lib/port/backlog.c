// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The backlog of a socket. Each destination has its own queue and its own limit, so
 * that one that is slow or stopped holds up no message for another.
 *
 * A destination is a socket and not a node, because a member that does not read
 * blocks the messages to itself, but not the replies to the clients beside it.
 */
#include <errno.h>
#include <stdlib.h>
#include "port/backlog.h"

void backlog_init(struct backlog *b)
{
	TAILQ_INIT(&b->queues);
	b->nqueues = 0;
}

static struct backlog_queue *find_queue(const struct backlog *b,
					const struct kit_addr *to)
{
	struct kit_addr key = to ? *to : (struct kit_addr){};
	struct backlog_queue *queue;

	TAILQ_FOREACH(queue, &b->queues, link)
		if (kit_addr_equal(queue->to, key))
			return queue;
	return NULL;
}

static struct backlog_queue *new_queue(struct backlog *b,
				       const struct kit_addr *to)
{
	struct backlog_queue *queue = calloc(1, sizeof(*queue));

	if (!queue)
		return NULL;
	if (to)
		queue->to = *to;
	TAILQ_INIT(&queue->msgs);

	TAILQ_INSERT_TAIL(&b->queues, queue, link);
	b->nqueues++;
	return queue;
}

static bool is_reply(const struct kit_dest *dest)
{
	return dest->to && (dest->reply.id || dest->response);
}

static size_t cost_of(size_t len)
{
	return sizeof(struct backlog_msg) + len;
}

/* Free @msg, and its queue if that is then empty. */
static void remove_msg(struct backlog *b, struct backlog_msg *msg)
{
	struct backlog_queue *queue = msg->queue;

	TAILQ_REMOVE(&queue->msgs, msg, link);
	queue->bytes -= cost_of(msg->len);
	if (is_reply(&msg->dest))
		queue->reply_bytes -= cost_of(msg->len);
	free(msg);

	if (!TAILQ_EMPTY(&queue->msgs))
		return;
	TAILQ_REMOVE(&b->queues, queue, link);
	b->nqueues--;
	free(queue);
}

void backlog_clear(struct backlog *b)
{
	while (!TAILQ_EMPTY(&b->queues))
		remove_msg(b, TAILQ_FIRST(&TAILQ_FIRST(&b->queues)->msgs));
}

size_t backlog_bytes(const struct backlog *b, const struct kit_addr *to)
{
	const struct backlog_queue *queue = find_queue(b, to);

	return queue ? queue->bytes : 0;
}

static size_t reply_bytes_of_node(const struct backlog *b, uint32_t node)
{
	const struct backlog_queue *queue;
	size_t bytes = 0;

	TAILQ_FOREACH(queue, &b->queues, link)
		if (queue->to.node == node)
			bytes += queue->reply_bytes;
	return bytes;
}

static bool has_room(const struct backlog *b, const struct kit_dest *dest,
		     size_t cost)
{
	/* A node can have many clients, so the limit of each would be no bound. */
	if (is_reply(dest) &&
	    reply_bytes_of_node(b, dest->to->node) + cost > KIT_REPLIES_MAX)
		return false;
	return backlog_bytes(b, dest->to) + cost <= KIT_BACKLOG_MAX;
}

int backlog_add(struct backlog *b, const struct kit_dest *dest,
		const void *data, size_t len)
{
	struct backlog_queue *queue;
	struct backlog_msg *msg;

	if (len > GROUP_MSG_MAX)
		return -EMSGSIZE;
	if (!has_room(b, dest, cost_of(len)))
		return -ENOBUFS;

	msg = malloc(cost_of(len));
	if (!msg)
		return -ENOMEM;
	queue = find_queue(b, dest->to) ?: new_queue(b, dest->to);
	if (!queue) {
		free(msg);
		return -ENOMEM;
	}

	*msg = (struct backlog_msg){ .queue = queue,
				     .dest = *dest,
				     .len = len };
	if (dest->to)
		msg->dest.to = &queue->to;
	if (len)
		memcpy(msg->data, data, len);

	TAILQ_INSERT_TAIL(&queue->msgs, msg, link);
	queue->bytes += cost_of(len);
	if (is_reply(dest))
		queue->reply_bytes += cost_of(len);
	return 0;
}

bool backlog_cancel(struct backlog *b, uint32_t id)
{
	struct backlog_queue *queue;
	struct backlog_msg *msg;

	TAILQ_FOREACH(queue, &b->queues, link) {
		TAILQ_FOREACH(msg, &queue->msgs, link) {
			if (msg->dest.query.id == id) {
				remove_msg(b, msg);
				return true;
			}
		}
	}
	return false;
}

void backlog_begin_round(struct backlog *b)
{
	struct backlog_queue *queue;

	TAILQ_FOREACH(queue, &b->queues, link)
		queue->refused = false;
}

struct backlog_msg *backlog_next(const struct backlog *b)
{
	struct backlog_queue *queue;

	TAILQ_FOREACH(queue, &b->queues, link)
		if (!queue->refused)
			return TAILQ_FIRST(&queue->msgs);
	return NULL;
}

void backlog_end_turn(struct backlog *b, struct backlog_msg *msg, bool refused)
{
	struct backlog_queue *queue = msg->queue;

	TAILQ_REMOVE(&b->queues, queue, link);
	TAILQ_INSERT_TAIL(&b->queues, queue, link);

	if (refused)
		queue->refused = true;
	else
		remove_msg(b, msg);
}
