// SPDX-License-Identifier: GPL-2.0
/* The port on a simulated network; simnet.h describes the model. */
#include <err.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "simnet.h"

#define SAFE_DELAYS 3

/* A host. Its sockets stay in @socks, in the order of their ports, until the reset. */
struct gsock_loop {
	struct simnet_host host;
	struct kit_sock **socks;
	size_t n_socks;
};

struct kit_sock {
	struct gsock_loop *loop;
	struct group *group;
	const struct kit_sock_ops *ops;
	void *arg;
	struct kit_addr addr;
	char label[GROUP_LABEL_MAX + 1];
	char type[17];
	bool client;
	bool dgram;
	bool attached; /* a member of the current view, or a connected client */
	bool closed;
	bool no_views;
};

/**
 * struct group - a group name
 * @name: the name
 * @type: the type tag of the members
 * @view: the id of the current view
 * @members: of that view, by rank
 * @n_members: their number
 * @joiners: the sockets that wait for the next view
 * @n_joiners: their number
 * @changing: the next view is scheduled
 * @last_us: when the last view or reliable multicast is due; later ones must not overtake
 */
struct group {
	char name[GROUP_NAME_MAX + 1];
	char type[17];
	struct group_view_id view;
	struct kit_sock **members;
	size_t n_members;
	struct kit_sock **joiners;
	size_t n_joiners;
	bool changing;
	uint64_t last_us;
};

/* A message in flight; @to is NULL for a multicast. */
struct message {
	struct kit_sock *from;
	struct kit_sock *to;
	uint64_t view_seq;
	int order;
	size_t len;
	char data[];
};

enum event_type { EVENT_TIMER, EVENT_MESSAGE, EVENT_VIEW };

/* An element of the heap. The @serial of a pending kit_timer is its index there. */
struct event {
	uint64_t when_us;
	uint64_t number;
	enum event_type type;
	void *object;
	struct gsock_loop *loop;
};

struct simnet simnet;

static struct {
	struct gsock_loop **loops;
	struct group **groups;
	size_t n_groups;
	struct event *heap;
	size_t n_events;
	size_t heap_size;
	uint64_t events;
	uint64_t random;
	uint64_t salt;
	uint64_t view_seq;
	char error[512];
} net;

void simnet_fail(const char *file, int line, const char *what)
{
	errx(2, "%s:%d: %s; last error: %s", file, line, what, net.error);
}

static void *allocate(size_t size)
{
	return calloc(1, size + 1) ?: (err(2, "calloc"), NULL);
}

/* Append @value to @array, which has @n elements, and doubles when it is full. */
#define APPEND(array, n, value)                                    \
	do {                                                       \
		if (!((n) & ((n)-1)))                              \
			(array) = reallocarray(array, 2 * (n) + 1, \
					       sizeof(*(array)));  \
		SIMNET_CHECK(array);                               \
		(array)[(n)++] = (value);                          \
	} while (0)

/* The finalizer of SplitMix64 (Steele, Lea and Flood, OOPSLA 2014). */
static uint64_t mix(uint64_t x)
{
	x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
	x = (x ^ x >> 27) * 0x94d049bb133111eb;
	return x ^ x >> 31;
}

uint64_t simnet_random(uint64_t n)
{
	uint64_t x = mix(net.random += 0x9e3779b97f4a7c15);

	return n ? x % n : x;
}

/* ---- the event queue ---- */

static bool earlier(const struct event *a, const struct event *b)
{
	return a->when_us != b->when_us ? a->when_us < b->when_us :
					  a->number < b->number;
}

static void place(size_t i, struct event ev)
{
	net.heap[i] = ev;
	if (ev.type == EVENT_TIMER)
		((struct kit_timer *)ev.object)->serial = i;
}

/* Put @ev into the heap, whose element @i is vacant. */
static void sift(size_t i, struct event ev)
{
	size_t child;

	for (; i && earlier(&ev, &net.heap[(i - 1) / 2]); i = (i - 1) / 2)
		place(i, net.heap[(i - 1) / 2]);
	for (; (child = 2 * i + 1) < net.n_events; i = child) {
		if (child + 1 < net.n_events &&
		    earlier(&net.heap[child + 1], &net.heap[child]))
			child++;
		if (!earlier(&net.heap[child], &ev))
			break;
		place(i, net.heap[child]);
	}
	place(i, ev);
}

static void schedule(uint64_t when_us, enum event_type type, void *object,
		     struct gsock_loop *loop)
{
	if (net.n_events == net.heap_size) {
		net.heap_size = 2 * net.heap_size + 1;
		net.heap = reallocarray(net.heap, net.heap_size,
					sizeof(*net.heap));
		SIMNET_CHECK(net.heap);
	}
	sift(net.n_events++,
	     (struct event){ when_us, net.events++, type, object, loop });
}

static void unschedule(size_t i)
{
	if (i != --net.n_events)
		sift(i, net.heap[net.n_events]);
}

/* Schedule a view or a reliable multicast of @g, after all earlier ones. */
static void sequence(struct group *g, uint64_t delay_us, enum event_type type,
		     void *object)
{
	if (g->last_us < simnet.now_us + delay_us)
		g->last_us = simnet.now_us + delay_us;
	schedule(g->last_us, type, object, NULL);
}

/* ---- the loop ---- */

int kit_fail(struct gsock_loop *loop, int error, const char *fmt, ...)
{
	char text[sizeof(net.error)];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	strcpy(net.error, text);
	return error;
}

const char *gsock_loop_error(const struct gsock_loop *loop)
{
	return net.error;
}

int gsock_loop_step(struct gsock_loop *loop, int timeout_ms)
{
	SIMNET_CHECK(timeout_ms >= 0 || net.n_events);
	simnet_step(timeout_ms < 0 ? UINT64_MAX :
				     simnet.now_us + 1000ULL * timeout_ms);
	return 0;
}

uint64_t kit_now(struct gsock_loop *loop)
{
	return simnet.now_us / 1000;
}

uint64_t kit_wall_us(void)
{
	return simnet.now_us;
}

uint64_t kit_random(struct gsock_loop *loop)
{
	return simnet_random(0);
}

bool kit_is_unconfigured(struct gsock_loop *loop)
{
	return false;
}

enum kit_cluster kit_cluster(struct gsock_loop *loop)
{
	return KIT_COMPLETE;
}

bool kit_lacks_quorum(struct gsock_loop *loop)
{
	return false;
}

int kit_check_directory(struct gsock_loop *loop)
{
	return 0;
}

/* No benchmark has a hierarchy of groups. */
int kit_list_groups(struct gsock_loop *loop, const char *top, kit_group_fn *fn,
		    void *arg)
{
	return 0;
}

int kit_oldest_member(struct gsock_loop *loop, const char *group,
		      struct kit_addr *addr, struct group_identity *identity)
{
	return -EOPNOTSUPP;
}

int kit_view_age(struct gsock_loop *loop, uint64_t *ms)
{
	*ms = kit_now(loop);
	return 0;
}

void kit_timer_stop(struct gsock_loop *loop, struct kit_timer *timer)
{
	if (timer->pending)
		unschedule(timer->serial);
	timer->pending = false;
}

void kit_timer_start(struct gsock_loop *loop, struct kit_timer *timer,
		     uint64_t ms)
{
	kit_timer_stop(loop, timer);
	timer->pending = true;
	timer->expires = kit_now(loop) + ms;
	schedule(simnet.now_us + 1000 * ms, EVENT_TIMER, timer, loop);
}

/* ---- views ---- */

static bool is_open(const struct kit_sock *s)
{
	return !s->closed && s->loop->host.alive;
}

static void flush(struct kit_sock *s)
{
	if (is_open(s) && s->ops->flush)
		s->ops->flush(s->arg, true);
}

static void request_view(struct group *g)
{
	if (!g->changing)
		sequence(g, simnet.view_delay_us, EVENT_VIEW, g);
	g->changing = true;
}

static struct group_member entry(const struct kit_sock *s, uint32_t rank,
				 uint8_t change)
{
	struct group_member m = { s->addr.node, s->addr.port, s->addr.inc, rank,
				  change };

	if (change == GROUP_LEFT)
		m.reason = s->loop->host.alive ? GROUP_REASON_LEAVE :
						 GROUP_REASON_NODE_DOWN;
	return m;
}

/* Make the next view of @g, and describe it in @ev and @list. */
static void next_view(struct group *g, struct group_event *ev,
		      struct group_member *list)
{
	struct kit_sock **old = g->members, *s;
	size_t n_old = g->n_members, i;

	g->members = allocate((n_old + g->n_joiners) * sizeof(*old));
	for (i = 0; i < n_old + g->n_joiners; i++) {
		s = i < n_old ? old[i] : g->joiners[i - n_old];
		if (!is_open(s) || s->client)
			continue;
		if (!ev->members)
			strcpy(g->type, s->type);
		if (*s->type && strcmp(s->type, g->type))
			continue;
		list[ev->members] =
			entry(s, ev->members,
			      s->attached ? GROUP_STAYED : GROUP_JOINED);
		ev->joined += !s->attached;
		s->attached = true;
		g->members[ev->members++] = s;
	}
	for (i = 0; i < n_old; i++) {
		if (is_open(old[i]))
			continue;
		old[i]->attached = false;
		list[ev->members + ev->left++] = entry(old[i], 0, GROUP_LEFT);
	}
	g->n_members = ev->members;
	ev->len = sizeof(*ev) + (ev->members + ev->left) * sizeof(*list);
	if (ev->joined || ev->left)
		g->view = (struct group_view_id){ 1, ++net.view_seq };
	ev->view = g->view;
	free(old);
}

/* Connect a client, or refuse a socket that the view has not admitted. */
static void settle(struct kit_sock *s)
{
	struct group *g = s->group;
	int error = !g->n_members			 ? -ECONNREFUSED :
		    *s->type && strcmp(s->type, g->type) ? -EPROTOTYPE :
							   0;

	if (error) {
		s->closed = true;
		s->ops->closed(s->arg, kit_fail(s->loop, error, "group %s: %s",
						g->name, strerror(-error)));
		return;
	}
	s->attached = true;
	if (s->ops->connected)
		s->ops->connected(s->arg);
}

static void change_view(struct group *g)
{
	struct group_event ev = { GROUP_EV_VIEW };
	struct kit_sock **joiners = g->joiners, *s;
	size_t n_joiners = g->n_joiners;
	struct group_member *list =
		allocate((g->n_members + n_joiners) * sizeof(*list));

	next_view(g, &ev, list);
	g->joiners = NULL;
	g->n_joiners = 0;
	g->changing = false;
	for (; (ev.joined || ev.left) && ev.rank < ev.members; ev.rank++) {
		s = g->members[ev.rank];
		if (is_open(s) && s->ops->view && !s->no_views)
			s->ops->view(s->arg, &ev, list);
		flush(s);
	}
	for (size_t i = 0; i < n_joiners; i++)
		if (is_open(joiners[i]) && !joiners[i]->attached)
			settle(joiners[i]);
	free(joiners);
	free(list);
}

/* ---- messages ---- */

static struct kit_sock *find(const struct group *g, struct kit_addr addr)
{
	struct gsock_loop *loop;
	struct kit_sock *s;

	if (!addr.node || addr.node > (uint32_t)simnet.hosts)
		return NULL;
	loop = net.loops[addr.node - 1];
	if (!addr.port || addr.port > loop->n_socks)
		return NULL;
	s = loop->socks[addr.port - 1];
	return s->group == g && s->attached ? s : NULL;
}

static uint64_t latency(const struct kit_sock *from, const struct kit_sock *to)
{
	uint64_t spread = simnet.latency_max_us - simnet.latency_min_us;
	uint64_t pair = to ? (uint64_t)from->addr.node << 32 | to->addr.node :
			     0;

	return simnet.latency_min_us +
	       (to ? mix(pair ^ net.salt) % (spread + 1) : spread / 2);
}

int kit_send(struct kit_sock *s, const struct kit_dest *dest, const void *data,
	     size_t len)
{
	int order = s->dgram ? GROUP_ORDER_LOSSY : dest->order;
	struct group *g = s->group;
	struct kit_sock *to = NULL;
	struct message *m;

	SIMNET_CHECK(!dest->query.id && !dest->reply.id);
	if (!is_open(s))
		return -EPIPE;
	if (len >
	    (order == GROUP_ORDER_LOSSY ? GROUP_LOSSY_MAX : GROUP_MSG_MAX))
		return -EMSGSIZE;
	if (order == GROUP_ORDER_LOSSY && !s->attached)
		return 0;
	if (dest->to)
		to = find(g, *dest->to);
	else if (dest->any && g->n_members > !s->client)
		do
			to = g->members[simnet_random(g->n_members)];
		while (to == s);
	if ((dest->to || dest->any) && !to)
		return -EHOSTUNREACH;
	s->loop->host.sent++;
	if (simnet.on_send)
		simnet.on_send(&s->loop->host, dest, data, len);
	m = allocate(sizeof(*m) + len);
	*m = (struct message){ s, to, g->view.seq, order, len };
	if (len)
		memcpy(m->data, data, len);
	if (to || order == GROUP_ORDER_LOSSY)
		schedule(simnet.now_us + latency(s, to), EVENT_MESSAGE, m,
			 NULL);
	else
		sequence(g,
			 latency(s, NULL) *
				 (order == GROUP_ORDER_SAFE ? SAFE_DELAYS : 1),
			 EVENT_MESSAGE, m);
	return 0;
}

static bool is_lost(const struct message *m, const struct kit_sock *to)
{
	if (m->order != GROUP_ORDER_LOSSY || to == m->from)
		return false;
	return to->loop->host.side != m->from->loop->host.side ||
	       (!to->dgram && m->view_seq != to->group->view.seq) ||
	       (simnet_random(0) >> 11) * 0x1p-53 < simnet.loss;
}

static void deliver(const struct message *m, struct kit_sock *to)
{
	struct kit_msg msg = { m->from->addr, m->data, m->len,
			       !m->to && m->order == GROUP_ORDER_SAFE };

	/* Nothing is delivered after the view without its sender. */
	if (!is_open(to) || !m->from->attached || is_lost(m, to))
		return;
	to->loop->host.received += to != m->from;
	if (simnet.on_receive)
		simnet.on_receive(&to->loop->host, &msg);
	if (to->ops->message)
		to->ops->message(to->arg, &msg);
	flush(to);
}

static void arrive(struct message *m)
{
	const struct group *g = m->from->group;

	if (m->to)
		deliver(m, m->to);
	for (size_t i = 0; !m->to && i < g->n_members; i++)
		deliver(m, g->members[i]);
	free(m);
}

/* ---- sockets ---- */

static struct group *group_get(const char *name)
{
	struct group *g;

	for (size_t i = 0; i < net.n_groups; i++)
		if (!strcmp(net.groups[i]->name, name))
			return net.groups[i];
	g = allocate(sizeof(*g));
	snprintf(g->name, sizeof(g->name), "%s", name);
	APPEND(net.groups, net.n_groups, g);
	return g;
}

int kit_open(struct gsock_loop *loop, const struct kit_sock_config *config,
	     const struct kit_sock_ops *ops, void *arg, struct kit_sock **sock)
{
	struct kit_sock *s = allocate(sizeof(*s));

	APPEND(loop->socks, loop->n_socks, s);
	*s = (struct kit_sock){ loop,
				group_get(config->group),
				ops,
				arg,
				{ loop->host.index + 1, loop->n_socks, 1 },
				.client = config->client,
				.dgram = config->dgram };
	strncpy(s->label, config->label ?: "", sizeof(s->label) - 1);
	strncpy(s->type, config->type ?: "", sizeof(s->type) - 1);
	APPEND(s->group->joiners, s->group->n_joiners, s);
	request_view(s->group);
	*sock = s;
	return 0;
}

void kit_close(struct kit_sock *s)
{
	if (!s)
		return;
	s->closed = true;
	if (s->attached && !s->client)
		request_view(s->group);
}

bool kit_pending(struct kit_sock *s)
{
	return false;
}

/* The benchmarks take no locks. */
bool kit_has_absent_holders(struct gsock_loop *loop)
{
	abort();
}

int kit_set_hold(struct kit_sock *s, uint32_t flags)
{
	abort();
}

void kit_get_hold(struct kit_sock *s, struct group_hold_status *status)
{
	abort();
}

void kit_ignore_views(struct kit_sock *s)
{
	s->no_views = true;
}

size_t kit_backlog(struct kit_sock *s, const struct kit_addr *to)
{
	return 0;
}

int kit_members(struct kit_sock *s, struct kit_addr *members, int max)
{
	int n;

	for (n = 0; s->attached && n < max && (size_t)n < s->group->n_members; n++)
		members[n] = s->group->members[n]->addr;
	return n;
}

int kit_identity(struct kit_sock *s, struct kit_addr addr,
		 struct group_identity *identity)
{
	const struct kit_sock *peer = find(s->group, addr);

	if (!peer)
		return -EHOSTUNREACH;
	*identity = (struct group_identity){ .pid = addr.port };
	strcpy(identity->label, peer->label);
	sprintf(identity->host, "n%d", peer->loop->host.index);
	return 0;
}

int kit_evict(struct kit_sock *s, struct kit_addr member)
{
	errx(2, "the simulated network does not support eviction");
}

/* ---- hosts and time ---- */

struct simnet_host *simnet_host_new(void)
{
	struct gsock_loop *loop = allocate(sizeof(*loop));

	loop->host = (struct simnet_host){ loop, simnet.hosts, true };
	APPEND(net.loops, simnet.hosts, loop);
	return &loop->host;
}

struct simnet_host *simnet_host(int index)
{
	SIMNET_CHECK(index >= 0 && index < simnet.hosts);
	return &net.loops[index]->host;
}

void simnet_kill(struct simnet_host *host)
{
	host->alive = false;
	for (size_t i = 0; i < host->loop->n_socks; i++)
		request_view(host->loop->socks[i]->group);
}

void simnet_clear_counters(void)
{
	for (int i = 0; i < simnet.hosts; i++) {
		net.loops[i]->host.sent = 0;
		net.loops[i]->host.received = 0;
	}
}

bool simnet_step(uint64_t deadline_us)
{
	struct kit_timer *timer;
	struct event ev;

	if (!net.n_events || net.heap[0].when_us > deadline_us) {
		if (simnet.now_us < deadline_us)
			simnet.now_us = deadline_us;
		return false;
	}
	ev = net.heap[0];
	unschedule(0);
	simnet.now_us = ev.when_us;
	if (ev.type == EVENT_MESSAGE) {
		arrive(ev.object);
	} else if (ev.type == EVENT_VIEW) {
		change_view(ev.object);
	} else {
		timer = ev.object;
		timer->pending = false;
		if (ev.loop->host.alive)
			timer->fn(timer);
	}
	return true;
}

void simnet_run(uint64_t ms)
{
	SIMNET_UNTIL(false, ms);
}

void simnet_reset(uint64_t seed)
{
	for (size_t i = 0; i < net.n_events; i++)
		if (net.heap[i].type == EVENT_MESSAGE)
			free(net.heap[i].object);
	for (int i = 0; i < simnet.hosts; i++) {
		for (size_t j = 0; j < net.loops[i]->n_socks; j++)
			free(net.loops[i]->socks[j]);
		free(net.loops[i]->socks);
		free(net.loops[i]);
	}
	for (size_t i = 0; i < net.n_groups; i++) {
		free(net.groups[i]->members);
		free(net.groups[i]->joiners);
		free(net.groups[i]);
	}
	free(net.heap);
	free(net.loops);
	free(net.groups);
	memset(&net, 0, sizeof(net));
	net.random = mix(seed);
	net.salt = simnet_random(0);
	simnet = (struct simnet){ .latency_min_us = 1000,
				  .latency_max_us = 1000,
				  .view_delay_us = 10000 };
}
