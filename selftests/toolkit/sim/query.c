// SPDX-License-Identifier: GPL-2.0
/* Queries: which replies are still to come, and the negative replies. */
#include "internal.h"

/**
 * struct query - a query
 * @from: the requester
 * @id: the requester's id
 * @number: the id that members receive
 * @remaining: replies to come
 * @timeout: ends the query
 * @link: in the socket's list, while replies remain
 * @n: entries in @awaited
 * @awaited: the members that may still reply
 */
struct query {
	struct peer *from;
	uint32_t id;
	uint32_t number;
	uint32_t remaining;
	struct event timeout;
	TAILQ_ENTRY(query) link;
	uint32_t n;
	struct peer *awaited[];
};

/* All queries of the run, by their number less one. */
static struct query **queries;
static uint32_t n_queries;

void queries_reset(void)
{
	queries = NULL;
	n_queries = 0;
}

uint32_t *query_slot(struct kit_sock *s, uint32_t id)
{
	for (int i = 0; i < GROUP_QUERIES_MAX; i++)
		if (s->query_ids[i] == id)
			return &s->query_ids[i];
	return NULL;
}

uint32_t query_number(const struct query *q)
{
	return q->number;
}

struct query *query_by_number(uint32_t number)
{
	return number <= n_queries ? queries[number - 1] : NULL;
}

struct peer *query_requester(const struct query *q)
{
	return q->from;
}

static void push_reply(struct query *q, struct peer *from, uint32_t reason,
		       const struct message *msg)
{
	struct kit_sock *s = q->from->sock;
	struct group_reply reply = { q->id, reason, --q->remaining };

	queue_push(s, &(struct record){ REC_REPLY, msg, .peer = from,
					.reply = reply });
	if (!q->remaining) {
		TAILQ_REMOVE(&s->queries, q, link);
		event_cancel(&q->timeout);
	}
}

/* A negative reply counts only if too few members remain that could reply. */
static void take_reply(struct query *q, uint32_t index, uint32_t reason,
		       const struct message *msg)
{
	struct peer *from = q->awaited[index];

	q->awaited[index] = q->awaited[--q->n];
	if (q->remaining && (!reason || q->n < q->remaining))
		push_reply(q, from, reason, msg);
}

static void end(struct query *q, uint32_t reason)
{
	while (q->remaining)
		take_reply(q, 0, reason, NULL);
}

static void expire(void *arg)
{
	end(arg, GROUP_REASON_TIMEOUT);
}

struct query *query_new(struct kit_sock *s, const struct group_query *params,
			struct peer *to)
{
	const struct view *view = s->group->view;
	struct query *q = heap_keep(sizeof(*q) + (view->n + 1) * sizeof(to));

	if (!(n_queries & (n_queries - 1)))
		queries = sim_realloc(queries, 2 * (n_queries + 1) * sizeof(q));
	queries[n_queries++] = q;
	*q = (struct query){ s->peer, params->id, n_queries };
	if (to)
		q->awaited[q->n++] = to;
	for (int i = 0; !to && i < view->n; i++)
		if (view->members[i] != s->peer)
			q->awaited[q->n++] = view->members[i];
	q->remaining = MIN(params->replies ?: q->n, q->n) ?: 1;
	*query_slot(s, 0) = q->id;
	TAILQ_INSERT_TAIL(&s->queries, q, link);
	if (!q->n)
		push_reply(q, NULL, GROUP_REASON_NO_MEMBERS, NULL);
	else if (params->timeout_ms)
		event_at(&q->timeout, sim->now_us + params->timeout_ms * MS,
			 expire, q);
	return q;
}

void query_reply(const struct message *msg)
{
	struct query *q = msg->query;

	for (uint32_t i = q->n; i--;)
		if (q->awaited[i] == msg->from)
			take_reply(q, i, msg->reason, msg);
}

void query_view(struct kit_sock *s)
{
	struct query *q;

	FOREACH_SAFE(q, &s->queries, link)
	{
		for (uint32_t i = q->n; i--;) {
			const struct peer *peer = q->awaited[i];

			if (peer->left_at && peer->left_at <= s->cursor)
				take_reply(q, i, peer->reason, NULL);
		}
	}
}

void query_end(struct kit_sock *s, uint32_t id, uint32_t reason)
{
	struct query *q;

	FOREACH_SAFE(q, &s->queries, link)
	if (!id || q->id == id)
		end(q, reason);
}
