// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Local groups; see local.h. Sending appends a copy to the queue of the recipient, and a
 * timer delivers it. With a single member, every order is the order of sending.
 */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>
#include "port/local.h"
#include "port/loop.h"

#define LOCAL_NODE 1
#define LOCAL_INCARNATION 1
/* A delivery waits for at most so many further polls of the loop. */
#define BATCH_POLLS_MAX 8

/* A message that waits for its delivery. @msg.data points to @data. */
struct local_msg {
	STAILQ_ENTRY(local_msg) link;
	struct kit_msg msg;
	uint8_t data[];
};

/**
 * struct local_sock - a member or a client of a local group
 * @link: in gsock_loop.local_socks
 * @loop: the loop
 * @ops: the callbacks
 * @arg: their argument
 * @group: the name of the group
 * @label: the label
 * @addr: the address, which no other socket of the loop ever has
 * @member: the member of the group, which may be this socket; NULL once it has left
 * @announced: the callbacks for the join or the connection have run
 * @ended: no further callback may run
 * @closed: local_close() was called during a callback, so deliver() frees the socket
 * @busy: a callback may be running
 * @timer: runs deliver()
 * @queue: the messages that have yet to be delivered
 * @queued_bytes: their size, up to KIT_BACKLOG_MAX
 * @polls: the polls of the loop for which the next delivery has waited
 * @polled_bytes: @queued_bytes before the last of them
 */
struct local_sock {
	LIST_ENTRY(local_sock) link;
	struct gsock_loop *loop;
	const struct kit_sock_ops *ops;
	void *arg;
	char group[GROUP_NAME_MAX + 1];
	char label[GROUP_LABEL_MAX + 1];
	struct kit_addr addr;
	struct local_sock *member;
	bool announced;
	bool ended;
	bool closed;
	bool busy;
	struct kit_timer timer;
	STAILQ_HEAD(, local_msg) queue;
	size_t queued_bytes;
	unsigned int polls;
	size_t polled_bytes;
};

void kit_make_local(struct gsock_loop *loop)
{
	loop->local = true;
}

static bool is_member(const struct local_sock *s)
{
	return s->member == s;
}

static struct local_sock *find_member(struct gsock_loop *loop,
				      const char *group)
{
	struct local_sock *s;

	LIST_FOREACH(s, &loop->local_socks, link)
		if (is_member(s) && !strcmp(s->group, group))
			return s;
	return NULL;
}

/* Return the socket with @addr in the group of @s, or NULL. */
static struct local_sock *find_peer(const struct local_sock *s,
				    struct kit_addr addr)
{
	struct local_sock *peer;

	LIST_FOREACH(peer, &s->loop->local_socks, link)
		if (peer->member == s->member &&
		    kit_addr_equal(peer->addr, addr))
			return peer;
	return NULL;
}

static void wake(struct local_sock *s)
{
	if (!s->timer.pending)
		kit_timer_start(s->loop, &s->timer, 0);
}

/* ---- receiving ---- */

/* Deliver the only view of a member. */
static void announce_join(struct local_sock *s)
{
	const struct group_member self = {
		.node = s->addr.node,
		.port = s->addr.port,
		.inc = s->addr.inc,
		.change = GROUP_JOINED,
	};
	const struct group_event event = {
		.type = GROUP_EV_VIEW,
		.view = { .epoch = 1, .seq = s->addr.port },
		.members = 1,
		.joined = 1,
	};

	if (s->ops->view)
		s->ops->view(s->arg, &event, &self);
}

static void announce(struct local_sock *s)
{
	s->announced = true;
	if (is_member(s))
		announce_join(s);
	else if (s->ops->connected)
		s->ops->connected(s->arg);
}

static struct local_msg *dequeue(struct local_sock *s)
{
	struct local_msg *first = STAILQ_FIRST(&s->queue);

	STAILQ_REMOVE_HEAD(&s->queue, link);
	s->queued_bytes -= sizeof(*first) + first->msg.len;
	return first;
}

/* Deliver the messages that are queued now. Those that the callbacks add come later. */
static void deliver_messages(struct local_sock *s)
{
	struct local_msg *m;
	size_t count = 0;

	STAILQ_FOREACH(m, &s->queue, link)
	count++;

	for (; count && !s->ended; count--) {
		m = dequeue(s);
		if (m->msg.reply.id && s->ops->reply)
			s->ops->reply(s->arg, &m->msg);
		else if (!m->msg.reply.id && s->ops->message)
			s->ops->message(s->arg, &m->msg);
		free(m);
	}
}

/*
 * Return whether to put the delivery off, so that a replica gets a larger batch for its one
 * commit. A member polls again for as long as that yields messages, but never sleeps.
 */
static bool awaits_more(struct local_sock *s)
{
	if (!is_member(s))
		return false;
	if (kit_has_ready_events(s->loop))
		return true;
	if (s->queued_bytes == s->polled_bytes || s->polls == BATCH_POLLS_MAX)
		return false;

	s->polls++;
	s->polled_bytes = s->queued_bytes;
	return true;
}

static void deliver(struct kit_timer *timer)
{
	struct local_sock *s = container_of(timer, struct local_sock, timer);

	if (awaits_more(s)) {
		wake(s);
		return;
	}

	s->polls = 0;
	s->polled_bytes = 0;

	/* Each callback may close the socket. */
	s->busy = true;
	if (!s->announced)
		announce(s);
	deliver_messages(s);
	if (!s->ended && s->ops->flush)
		s->ops->flush(s->arg, STAILQ_EMPTY(&s->queue));

	if (!s->ended && !s->member) {
		s->ended = true;
		s->ops->closed(s->arg, kit_fail(s->loop, -ECONNRESET,
						"group %s: it has no members",
						s->group));
	}
	s->busy = false;

	if (s->closed)
		free(s);
}

bool local_pending(const struct local_sock *s)
{
	return !s->announced || !s->member || !STAILQ_EMPTY(&s->queue);
}

/* ---- sending ---- */

int local_send(struct local_sock *s, const struct kit_dest *dest,
	       const void *data, size_t len)
{
	bool multicast = !dest->to && !dest->any;
	size_t size = sizeof(struct local_msg) + len;
	struct local_sock *to = s->member;
	struct local_msg *m;

	if (!s->member)
		return -EPIPE;
	if (dest->to)
		to = find_peer(s, *dest->to);
	if (!to)
		return -EHOSTUNREACH;
	if (to->queued_bytes + size > KIT_BACKLOG_MAX)
		return -ENOBUFS;

	m = malloc(size);
	if (!m)
		return -ENOMEM;
	m->msg = (struct kit_msg){
		.from = s->addr,
		.data = m->data,
		.len = len,
		.safe = multicast && dest->order == GROUP_ORDER_SAFE,
		.owner = !is_member(s),
		.query = dest->query.id,
		.reply = dest->reply,
	};
	if (len)
		memcpy(m->data, data, len);

	STAILQ_INSERT_TAIL(&to->queue, m, link);
	to->queued_bytes += size;
	wake(to);
	return 0;
}

/* ---- membership ---- */

int local_open(struct gsock_loop *loop, const struct kit_sock_config *config,
	       const struct kit_sock_ops *ops, void *arg,
	       struct local_sock **sock)
{
	struct local_sock *member = find_member(loop, config->group);
	struct local_sock *s;

	if (config->hold.count || config->hold.flags)
		return -EOPNOTSUPP;
	if (config->client && !member)
		return -ECONNREFUSED;
	if (!config->client && member)
		return -EUSERS;

	s = malloc(sizeof(*s));
	if (!s)
		return -ENOMEM;
	*s = (struct local_sock){
		.loop = loop,
		.ops = ops,
		.arg = arg,
		.addr = { LOCAL_NODE, ++loop->local_ports, LOCAL_INCARNATION },
		.member = member ? member : s,
		.timer.fn = deliver,
	};
	snprintf(s->group, sizeof(s->group), "%s", config->group);
	if (config->label)
		snprintf(s->label, sizeof(s->label), "%s", config->label);
	STAILQ_INIT(&s->queue);

	LIST_INSERT_HEAD(&loop->local_socks, s, link);
	wake(s);
	*sock = s;
	return 0;
}

void local_close(struct local_sock *s)
{
	struct local_sock *client;

	if (!s)
		return;

	LIST_REMOVE(s, link);
	kit_timer_stop(s->loop, &s->timer);
	while (!STAILQ_EMPTY(&s->queue))
		free(dequeue(s));

	/* The group ends with its member. */
	LIST_FOREACH(client, &s->loop->local_socks, link) {
		if (client->member == s) {
			client->member = NULL;
			wake(client);
		}
	}

	s->ended = true;
	s->closed = true;
	if (!s->busy)
		free(s);
}

int local_members(const struct local_sock *s, struct kit_addr *members, int max)
{
	if (!s->member || max < 1)
		return 0;

	members[0] = s->member->addr;
	return 1;
}

int local_identity(const struct local_sock *s, struct kit_addr addr,
		   struct group_identity *identity)
{
	const struct local_sock *peer = find_peer(s, addr);

	if (!peer)
		return -EHOSTUNREACH;

	*identity = (struct group_identity){
		.pid = getpid(),
		.uid = geteuid(),
		.gid = getegid(),
		.role = GROUP_ROLE_OWNER,
	};
	strcpy(identity->label, peer->label);
	return 0;
}
