// SPDX-License-Identifier: GPL-2.0
/* The port's sockets: the backlog, and the callbacks for the receive queue. */
#include <ctype.h>
#include <signal.h>
#include "internal.h"
#include "shape.h"

#define XFER_BYTES (32 << 10)
#define BATCH_MAX 256
/* One send in this many meets EAGAIN for no lasting reason. */
#define SEND_AGAIN 30
/* One eviction in this many is lost, and one is not confirmed in time. */
#define EVICT_AGAIN 4
/* Bytes by which the fuzzer can lengthen a message. */
#define TAMPER_ROOM 64
#define TRACE_BYTES 24

void sock_check(const struct kit_sock *s)
{
	if (s->proc != current || s->pid != current->pid)
		run_bug("a socket is used outside its process");
	if (s->closed && !s->busy)
		run_bug("a socket is used after kit_close()");
}

static void trace_message(const struct kit_sock *s, const char *what,
			  const struct kit_addr *addr, uint32_t id,
			  const uint8_t *data, size_t len)
{
	char text[4 * TRACE_BYTES + 1] = "", peer[32] = "*", *at = text;

	if (!tracing)
		return;
	for (size_t i = 0; i < MIN(len, TRACE_BYTES); i++)
		at += sprintf(at, isalpha(data[i]) ? "%c" : " %02x", data[i]);
	if (addr)
		sprintf(peer, "n%d.%u", (int)addr->node - 1, addr->port);
	sim_trace("%s: %s %s #%u, %zu bytes:%s", s->group->name, what, peer, id,
		  len, text);
}

/* ---- sending ---- */

static bool refuses_at_random(const struct kit_sock *s)
{
	/* A scenario that stops a process after a message relies on its having left. */
	bool is_about_to_stop = sim->on_send && s->proc->break_in;

	return sim_one_in(SEND_AGAIN) && !is_about_to_stop;
}

int kit_send(struct kit_sock *s, const struct kit_dest *dest, const void *data,
	     size_t len)
{
	bool lossy = s->config.dgram || dest->order == GROUP_ORDER_LOSSY;
	int err = -EAGAIN;

	sock_check(s);
	shape_check(&s->config, s->arg, rbuf_of(data, len));
	if (sim->on_send)
		sim->on_send(&s->proc->pub, dest, data, len);
	proc_point(len < XFER_BYTES ? SIM_AT_SEND : SIM_AT_SEND | SIM_AT_XFER);
	if (s->ended)
		return -EPIPE;
	trace_message(s,
		      dest->reply.reason ? "declines to" :
		      dest->reply.id	 ? "replies to" :
		      dest->query.id	 ? "queries" :
					   "sends to",
		      dest->to, dest->reply.id ?: dest->query.id, data, len);
	if (s->config.dgram)
		err = datagram_send(s, dest, data, len);
	else if (lossy || (!backlog_bytes(&s->backlog, dest->to) &&
			   !refuses_at_random(s)))
		err = send_message(s, dest, data, len);
	if (lossy && err == -EAGAIN)
		return 0;
	if (err)
		TRACE("%s", err == -EAGAIN ? "(backlog)" : strerror(-err));
	return err == -EAGAIN ? backlog_add(&s->backlog, dest, data, len) : err;
}

size_t kit_backlog(struct kit_sock *s, const struct kit_addr *to)
{
	sock_check(s);
	return backlog_bytes(&s->backlog, to);
}

static void send_backlog(struct kit_sock *s)
{
	struct kit_msg failed = { .reply.reason = GROUP_REASON_MISSED };
	struct backlog_msg *m;
	int err;

	backlog_begin_round(&s->backlog);
	while (!s->ended && (m = backlog_next(&s->backlog))) {
		err = send_message(s, &m->dest, m->data, m->len);
		failed.reply.id = m->dest.query.id;
		backlog_end_turn(&s->backlog, m, err == -EAGAIN);
		if (err && err != -EAGAIN && failed.reply.id && s->ops->reply)
			s->ops->reply(s->arg, &failed);
	}
}

bool kit_cancel(struct kit_sock *s, uint32_t id)
{
	sock_check(s);
	if (backlog_cancel(&s->backlog, id))
		return true;
	if (id)
		query_end(s, id, GROUP_REASON_TIMEOUT);
	return false;
}

/* ---- receiving ---- */

/* Return a copy that the process owns, so that any access beyond its life is caught. */
static void *lend(const void *data, size_t len)
{
	/* The compiler assumes that malloc() reads no variable of the program. */
	volatile uint32_t *fail_alloc = &current->pub.fail_alloc;
	uint32_t saved = *fail_alloc;
	void *copy;

	*fail_alloc = 0;
	copy = malloc(len);
	*fail_alloc = saved;
	return len ? memcpy(copy, data, len) : copy;
}

static void read_message(struct kit_sock *s, const struct record *rec)
{
	static uint8_t altered[GROUP_MSG_MAX + TAMPER_ROOM];
	const struct message *m = rec->msg;
	const struct peer *from = m ? m->from : rec->peer;
	struct kit_msg msg = { .reply = rec->reply, .len = m ? m->len : 0 };
	bool reply = rec->type == REC_REPLY;
	const uint8_t *data = m ? m->data : NULL;

	if (from)
		msg.from = from->addr;
	if (m && !reply) {
		msg.safe = !m->to && m->order == GROUP_ORDER_SAFE;
		msg.query = m->query ? query_number(m->query) : 0;
		msg.reader = from->identity.role == GROUP_ROLE_READER;
		msg.owner = from->identity.role == GROUP_ROLE_OWNER;
	}
	if (m && sim->input) {
		data = memcpy(altered, data, msg.len);
		msg.len = tamper(altered, msg.len,
				 MIN(msg.len + TAMPER_ROOM, GROUP_MSG_MAX));
	}
	if (reply && !msg.reply.remaining)
		*query_slot(s, msg.reply.id) = 0;
	trace_message(s, reply ? "reply from" : "message from", &msg.from,
		      msg.reply.id ?: msg.query, data, msg.len);
	if (msg.reply.reason)
		TRACE("(reason %u, %u to come)", msg.reply.reason,
		      msg.reply.remaining);
	msg.data = lend(data, msg.len);
	if (reply && s->ops->reply)
		s->ops->reply(s->arg, &msg);
	else if (!reply && s->ops->message)
		s->ops->message(s->arg, &msg);
	free((void *)msg.data);
}

static struct group_member member_of(const struct peer *peer)
{
	return (struct group_member){ peer->addr.node, peer->addr.port,
				      peer->addr.inc };
}

static void trace_view(const struct kit_sock *s, const struct group_event *ev,
		       const struct group_member *m)
{
	char text[256] = "";
	size_t len = 0;

	for (uint32_t i = 0; i < ev->members + ev->left && len < 200; i++)
		len += sprintf(text + len, " %.1sn%u.%u", &"\0+-"[m[i].change],
			       m[i].node - 1, m[i].port);
	sim_trace("%s: view %llu.%llu:%s", s->group->name, ev->view.epoch,
		  ev->view.seq, text);
}

/* The changes are relative to the view that the socket has read last. */
static void read_view(struct kit_sock *s, const struct record *rec)
{
	const struct view *view = rec->view, *old = s->read_view;
	struct group_event ev = { GROUP_EV_VIEW, .view = view->id, .rank = GROUP_NO_RANK };
	struct group_member list[view->n + (old ? old->n : 0)], *m = list;

	for (int i = 0; i < view->n; i++, m++) {
		const struct peer *peer = view->members[i];

		*m = member_of(peer);
		m->rank = ev.members++;
		if (peer == rec->peer)
			ev.rank = i;
		if (old ? !!view_find(old, peer->addr) : peer->first != view)
			continue;
		m->change = GROUP_JOINED;
		m->reason = peer->merged || s->read_gap ? GROUP_REASON_MERGED :
							  0;
		ev.joined++;
	}
	for (int i = 0; old && i < old->n; i++) {
		if (view_find(view, old->members[i]->addr))
			continue;
		*m = member_of(old->members[i]);
		m->change = GROUP_LEFT;
		m->reason = s->read_gap ? GROUP_REASON_MISSED :
					  old->members[i]->reason;
		m->signal = m->reason == GROUP_REASON_KILLED ? SIGKILL : 0;
		m++;
		ev.left++;
	}
	ev.header_len = sizeof(ev);
	ev.entry_len = sizeof(*m);
	ev.len = sizeof(ev) + (m - list) * sizeof(*m);
	s->read_before = old;
	s->read_view = view;
	s->read_gap = false;
	if (tracing)
		trace_view(s, &ev, list);
	if (hold_read_view(s, view) && s->ops->view && !s->no_views &&
	    ev.rank != GROUP_NO_RANK)
		s->ops->view(s->arg, &ev, list);
}

static void read_event(struct kit_sock *s, const struct record *rec)
{
	static const char *const resumed[] = { "SUSPENDED", "RESUMED_SAME",
					       "RESUMED_NEXT",
					       "RESUMED_REJOINED" };

	TRACE("%s: %s", s->group->name, resumed[rec->ev.resumed]);
	s->read_gap |= rec->ev.resumed == GROUP_RESUMED_REJOINED;
	if (s->ops->event)
		s->ops->event(s->arg, &rec->ev);
}

static void read_record(struct kit_sock *s, const struct record *rec)
{
	switch (rec->type) {
	case REC_MESSAGE:
	case REC_REPLY:
		read_message(s, rec);
		break;
	case REC_VIEW:
		read_view(s, rec);
		break;
	case REC_CONNECTED:
		TRACE("%s: connected as n%d.%u", s->group->name,
		      s->node->pub.index, s->port);
		if (s->ops->connected)
			s->ops->connected(s->arg);
		break;
	default:
		read_event(s, rec);
	}
}

static void receive(struct kit_sock *s)
{
	int n = sim_one_in(4) ? random_between(1, 3) : BATCH_MAX;
	struct record *rec = NULL;

	while (!s->ended) {
		s->again = !n--;
		if (!s->again && TAILQ_FIRST(&s->queue))
			proc_point(SIM_AT_RECV);
		rec = s->again ? NULL : TAILQ_FIRST(&s->queue);
		if (!rec || rec->type == REC_CLOSED)
			break;
		queue_remove(s, rec);
		read_record(s, rec);
	}
	if (!s->ended && s->ops->flush && s->was_in)
		s->ops->flush(s->arg, !rec && !s->again);
	if (!s->ended && rec) {
		s->ended = true;
		s->ops->closed(s->arg, kit_fail(&s->proc->loop, rec->err,
						"group %s: %s", s->group->name,
						strerror(-rec->err)));
	}
}

bool kit_pending(struct kit_sock *s)
{
	sock_check(s);
	return s->again || TAILQ_FIRST(&s->queue);
}

void kit_ignore_views(struct kit_sock *s)
{
	sock_check(s);
	s->no_views = true;
}

static bool backlog_ready(struct kit_sock *s)
{
	const struct backlog_queue *queue;

	TAILQ_FOREACH(queue, &s->backlog.queues, link)
		if (!send_blocked(s, &TAILQ_FIRST(&queue->msgs)->dest))
			return true;
	return false;
}

bool sock_ready(struct kit_sock *s)
{
	return !s->ended &&
	       (s->again || TAILQ_FIRST(&s->queue) || backlog_ready(s));
}

void sock_step(struct kit_sock *s)
{
	s->busy = true;
	if (s->was_in)
		send_backlog(s);
	if (s->again || TAILQ_FIRST(&s->queue))
		receive(s);
	s->busy = false;
}

/* ---- opening and closing ---- */

static bool printable(const char *text, size_t max)
{
	for (const char *c = text; *c; c++)
		if (*c < 0x21 || *c > 0x7e)
			return false;
	return strlen(text) <= max;
}

static const char *keep(const char *text, size_t max)
{
	return strncpy(heap_keep(max + 1), text ?: "", max);
}

int kit_open(struct gsock_loop *loop, const struct kit_sock_config *config,
	     const struct kit_sock_ops *ops, void *arg, struct kit_sock **sock)
{
	struct node *node = node_of(loop->proc->pub.node);
	struct kit_sock *s;

	loop_check(loop);
	if (!*config->group || strchr(config->group, '/') ||
	    !printable(config->group, GROUP_NAME_MAX) ||
	    !printable(config->label ?: "", GROUP_LABEL_MAX))
		return kit_fail(loop, -EINVAL, "group %s: %s", config->group,
				strerror(EINVAL));
	s = NEW(struct kit_sock, current, node, group_get(config->group),
		*config, ops, arg, ++node->ports, current->pid);
	if (hold_open(s))
		return kit_fail(loop, -ERANGE, "the times exceed the maxima");
	s->config.group = s->group->name;
	s->config.type = keep(config->type, sizeof(s->group->type) - 1);
	s->config.label = keep(config->label, GROUP_LABEL_MAX);
	backlog_init(&s->backlog);
	TAILQ_INIT(&s->queue);
	TAILQ_INIT(&s->multicasts);
	TAILQ_INIT(&s->unicasts);
	TAILQ_INIT(&s->queries);
	TAILQ_INSERT_TAIL(&loop->socks, s, loop_link);
	TAILQ_INSERT_TAIL(&s->group->socks, s, group_link);
	TRACE("%s: opens n%d.%u", config->group, node->pub.index, s->port);
	group_kick(s->group);
	*sock = s;
	return 0;
}

void sock_close(struct kit_sock *s, int reason)
{
	backlog_clear(&s->backlog);
	TAILQ_REMOVE(&s->proc->loop.socks, s, loop_link);
	s->closed = true;
	s->ended = true;
	query_end(s, 0, GROUP_REASON_MISSED);
	event_cancel(&s->slow);
	group_leave(s, reason);
}

void kit_close(struct kit_sock *s)
{
	if (!s)
		return;
	sock_check(s);
	if (s->closed)
		run_bug("a socket is closed twice");
	TRACE("%s: closes", s->group->name);
	sock_close(s, GROUP_REASON_LEAVE);
}

int kit_members(struct kit_sock *s, struct kit_addr *members, int max)
{
	const struct view *view = s->config.client ? s->view : s->read_view;
	int n;

	sock_check(s);
	for (n = 0; view && n < MIN(view->n, max); n++)
		members[n] = view->members[n]->addr;
	return n;
}

int kit_identity(struct kit_sock *s, struct kit_addr addr,
		 struct group_identity *identity)
{
	const struct peer *peer;

	sock_check(s);
	if (!s->was_in)
		return -ENOTCONN;
	peer = group_find(s->group, s->config.client ? s->view : s->read_view, addr) ?:
		       view_find(s->read_before, addr);
	if (!peer)
		return -EHOSTUNREACH;
	*identity = peer->identity;
	tamper((uint8_t *)identity->label, strlen(identity->label),
	       GROUP_LABEL_MAX);
	return 0;
}

int kit_evict(struct kit_sock *s, struct kit_addr member)
{
	uint32_t uid = s->proc->pub.uid;
	struct peer *peer;

	sock_check(s);
	if (!s->view || !node_reaches(s->node, cluster.coordinator) ||
	    sim_one_in(EVICT_AGAIN))
		return -EAGAIN;
	if (uid && uid != s->group->owner)
		return -EPERM;
	peer = group_find(s->group, s->group->view, member);
	if (!peer)
		return -EHOSTUNREACH;
	group_leave(peer->sock, GROUP_REASON_EVICTED);
	return sim_one_in(EVICT_AGAIN) ? -EAGAIN : 0;
}

void sim_evict(struct sim_proc *p)
{
	struct kit_sock *s;

	TRACE("EVICT %s on %s", p->name, p->node->name);
	TAILQ_FOREACH(s, &p->loop->socks, loop_link)
		if (!s->config.client)
			group_leave(s, GROUP_REASON_EVICTED);
}
