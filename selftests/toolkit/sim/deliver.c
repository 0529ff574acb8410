// SPDX-License-Identifier: GPL-2.0
/* Delivery: from a group's log into the receive queue of each socket. */
#include "internal.h"

#define RECORD_OVERHEAD 256

/* A socket's own messages do not count. */
static size_t record_bytes(const struct kit_sock *s, const struct record *rec)
{
	if (!rec->msg || rec->msg->from->sock == s)
		return 0;
	return rec->msg->len + RECORD_OVERHEAD;
}

void queue_push(struct kit_sock *s, const struct record *rec)
{
	struct record *copy;

	if (s->closed || s->error)
		return;
	copy = memcpy(heap_keep(sizeof(*rec)), rec, sizeof(*rec));
	TAILQ_INSERT_TAIL(&s->queue, copy, link);
	s->queue_bytes += record_bytes(s, rec);
	if (s->config.client && s->queue_bytes > 2 * RCVBUF_DEFAULT)
		group_leave(s, GROUP_REASON_OVERRUN);
	proc_notify(s->proc);
}

void queue_remove(struct kit_sock *s, struct record *rec)
{
	bool was_full = s->queue_bytes >= sim->rcvbuf;

	TAILQ_REMOVE(&s->queue, rec, link);
	s->queue_bytes -= record_bytes(s, rec);
	event_cancel(&s->slow);
	if (was_full)
		group_kick(s->group);
}

void queue_event(struct kit_sock *s, uint32_t type, uint32_t resumed)
{
	struct group_event ev = { type, sizeof(ev), s->view->id,
				  .resumed = resumed,
				  .header_len = sizeof(ev) };

	queue_push(s, &(struct record){ REC_EVENT, .ev = ev });
}

void queue_end(struct kit_sock *s, int err)
{
	if (!s->config.client)
		query_end(s, 0, GROUP_REASON_MISSED);
	queue_push(s, &(struct record){ REC_CLOSED, .err = err });
	if (!s->error)
		s->error = s->view && !s->config.client ? -EPIPE : err;
}

void deliver_message(struct kit_sock *s, const struct message *msg)
{
	struct record rec = { REC_MESSAGE, msg };

	if (msg->order == GROUP_ORDER_LOSSY && msg->from->sock != s &&
	    sim_random(100) < sim->loss)
		return;
	queue_push(s, &rec);
}

static void deliver_view(struct kit_sock *s, const struct record *rec)
{
	bool first = !s->view;

	s->view = rec->view;
	s->last_view = s->view;
	s->last_peer = s->peer;
	if (s->peer->left_at == s->cursor) {
		queue_end(s, -ECONNRESET);
		return;
	}
	if (first && s->was_in) {
		s->suspended = false;
		queue_event(s, GROUP_EV_RESUMED, GROUP_RESUMED_REJOINED);
		query_end(s, 0, GROUP_REASON_MISSED);
	} else if (first && s->config.client) {
		queue_push(s, &(struct record){ REC_CONNECTED });
	}
	s->was_in = true;
	if (!s->config.client)
		queue_push(s, &(struct record){ REC_VIEW, .view = rec->view,
						.peer = s->peer });
	query_view(s);
	if (first)
		proc_notify(s->proc);
	hold_view(s, s->view);
}

static void deliver_record(struct kit_sock *s, const struct record *rec)
{
	if (rec->type == REC_VIEW)
		deliver_view(s, rec);
	if (s->config.client)
		return;
	if (rec->type == REC_MESSAGE)
		deliver_message(s, rec->msg);
}

static bool deliverable(const struct kit_sock *s, size_t index)
{
	const struct group *g = s->group;

	if (!s->peer || s->closed || s->error || index >= g->len ||
	    !node_active(s->node))
		return false;
	return index < g->stable ||
	       (!s->config.client && node_reaches(s->node, g->sequencer));
}

/* Like deliverable(), but the record must also have passed the link of the node. */
static bool has_arrived(const struct kit_sock *s, size_t index)
{
	const struct transit *transits;

	if (!deliverable(s, index))
		return false;
	transits = s->group->log[index]->transits;
	return !transits ||
	       group_awaited(s->group, &transits[s->node->pub.index]);
}

/* Return whether the order of @b permits its delivery before @a. */
static bool may_overtake(const struct record *a, const struct record *b)
{
	if (a->type != REC_MESSAGE || b->type != REC_MESSAGE)
		return false;
	return b->msg->from != a->msg->from &&
	       (b->msg->order == GROUP_ORDER_FIFO ||
		b->msg->order == GROUP_ORDER_LOSSY);
}

static void deliver_next(struct kit_sock *s)
{
	struct record **next = &s->group->log[s->cursor++];

	if (has_arrived(s, s->cursor) && may_overtake(next[0], next[1]) &&
	    sim_one_in(2)) {
		s->cursor++;
		deliver_record(s, next[1]);
	}
	deliver_record(s, next[0]);
}

void deliver_until(struct kit_sock *s, const struct view *view)
{
	while ((!s->view || s->cursor <= view->index) &&
	       deliverable(s, s->cursor))
		deliver_next(s);
}

static void deliver(void *arg)
{
	struct kit_sock *s = arg;
	size_t n = sim_one_in(2) ? SIZE_MAX : random_between(1, 3);

	while (n-- && has_arrived(s, s->cursor))
		deliver_next(s);
	deliver_kick(s);
}

void deliver_kick(struct kit_sock *s)
{
	if (has_arrived(s, s->cursor))
		event_kick(&s->deliver, deliver, s);
}
