// SPDX-License-Identifier: GPL-2.0
/*
 * The messages of SOCK_DGRAM groups. They need no lease and bypass the log, so they pass
 * within each side of a partition, between members that are in each other's last view.
 */
#include "internal.h"

/* Datagrams that a socket has in flight to one destination; more are dropped. */
#define IN_FLIGHT_MAX 256

/* The datagrams of one socket for one destination, which arrive in order. */
struct path {
	struct peer *from;
	struct peer *to;
	TAILQ_HEAD(, message) messages;
	int n;
	struct event event;
	struct path *next;
};

/* Return the member or client with the address @addr, if @s knows it. */
static struct peer *find(const struct kit_sock *s, struct kit_addr addr)
{
	const struct kit_sock *c;

	TAILQ_FOREACH(c, &s->group->socks, group_link)
		if (c->config.client && c->last_peer &&
		    kit_addr_equal(c->last_peer->addr, addr))
			return c->last_peer;
	return view_find(s->last_view, addr);
}

static bool passes(const struct path *path)
{
	const struct sim_node *a = &path->from->sock->node->pub;
	const struct sim_node *b = &path->to->sock->node->pub;
	const struct kit_sock *to = path->to->sock;

	if (a != b && (a->cut || b->cut) &&
	    !(a->cut && b->cut && a->side && a->side == b->side))
		return false;
	return b->up && to->last_peer == path->to &&
	       find(to, path->from->addr) == path->from;
}

static void arrive(void *arg)
{
	struct path *path = arg;
	struct kit_sock *to = path->to->sock;
	struct message *msg;

	do {
		msg = TAILQ_FIRST(&path->messages);
		if (!transit_over(&msg->transit)) {
			event_at(&path->event,
				 transit_next_check(&msg->transit), arrive,
				 path);
			return;
		}
		TAILQ_REMOVE(&path->messages, msg, link);
		path->n--;
		if (passes(path) && to->queue_bytes < sim->rcvbuf)
			deliver_message(to, msg);
	} while (path->n && !sim_one_in(8));
	if (path->n)
		event_kick(&path->event, arrive, path);
}

static void transmit(struct kit_sock *s, struct peer *to, const void *data,
		     size_t len)
{
	struct path *path = s->paths;
	struct message *msg;

	while (path && (path->from != s->last_peer || path->to != to))
		path = path->next;
	if (!path) {
		path = NEW(struct path, s->last_peer, to, .next = s->paths);
		TAILQ_INIT(&path->messages);
		s->paths = path;
	}
	if (path->n == IN_FLIGHT_MAX)
		return;
	msg = heap_keep(sizeof(*msg) + len);
	*msg = (struct message){ s->last_peer, to, s->last_view,
				 GROUP_ORDER_LOSSY, .len = len };
	if (len)
		memcpy(msg->data, data, len);
	msg->transit = transit_begin();
	transit_hop(&msg->transit, s->node, to->sock->node, len);
	TAILQ_INSERT_TAIL(&path->messages, msg, link);
	path->n++;
	event_kick(&path->event, arrive, path);
}

int datagram_send(struct kit_sock *s, const struct kit_dest *dest,
		  const void *data, size_t len)
{
	const struct view *view = s->last_view;
	struct peer *to = NULL;
	int others = 0;

	if (s->error || !view)
		return s->error ?: -EAGAIN;
	if (dest->query.id || dest->reply.id)
		return -EOPNOTSUPP;
	if (len > GROUP_LOSSY_MAX)
		return -EMSGSIZE;
	if (dest->to)
		to = find(s, *dest->to);
	for (int i = 0; !dest->to && i < view->n; i++) {
		if (!dest->any)
			transmit(s, view->members[i], data, len);
		else if (view->members[i] != s->last_peer &&
			 sim_one_in(++others))
			to = view->members[i];
	}
	if (to)
		transmit(s, to, data, len);
	return to || (!dest->to && !dest->any) ? 0 : -EHOSTUNREACH;
}
