// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A member or reader of a gossip group: its socket, and the protocols that
 * share it.
 */
#include <errno.h>
#include <stdio.h>
#include "gossip/member.h"
#include "lock/lock.h"

#define ROUND_MS 1000
#define ROUND_MIN_MS 10
#define ROUND_MAX_MS 3600000
/* When a reader requests the result again: without a reply, and after one. */
#define READ_REPEAT_MS 100
#define READ_REFRESH_MS 1000

static void stop(struct gsock_gossip *m)
{
	gossip_stop(&m->g);
	gossip_aggregate_stop(&m->aggregate);
	kit_timer_stop(m->g.loop, &m->poll);
	kit_close(m->g.sock);
	m->g.sock = NULL;
}

static void on_closed(void *arg, int err)
{
	struct gsock_gossip *m = arg;

	m->state = err;
	snprintf(m->error, sizeof(m->error), "%s%s",
		 gsock_loop_error(m->g.loop),
		 err == -EPROTOTYPE ? "; all members need the same --round" :
				      "");
	stop(m);
}

static void on_round(struct gossip *g)
{
	struct gsock_gossip *m = container_of(g, struct gsock_gossip, g);

	gossip_tables_purge(m, NULL);
	gossip_aggregate_round(&m->aggregate);
	gossip_overlay_round(m);
	gossip_lookup_round(m);
}

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	struct gsock_gossip *m = arg;
	struct kit_addr old = m->g.self;
	struct kit_dest self = { .to = &m->g.self };
	int kind;

	m->state = 0;
	gossip_view(&m->g, ev, members);
	if (kit_addr_equal(old, m->g.self))
		return;

	/* After a rejoin the member has another position, from which ranks are counted. */
	for (kind = 0; kind < GOSSIP_TABLES; kind++)
		m->tables[kind].n = 0;

	/*
	 * A member that cannot send would take itself for the whole group. So test the
	 * permission, with a datagram to itself that no protocol reads.
	 */
	if (kit_send(m->g.sock, &self, "", 1) == -EACCES)
		on_closed(m, kit_fail(m->g.loop, -EACCES,
				      "a member needs write permission: create "
				      "the group with --mode 0660 or 0666"));
}

static void member_message(void *arg, const struct kit_msg *msg)
{
	struct rbuf b = rbuf_of(msg->data, msg->len);
	struct gsock_gossip *m = arg;
	int type = get_num(&b, 1);

	if (m->state || gossip_message(&m->g, msg))
		return;

	/* Only a reader may take its result from a GOSSIP_READ_REPLY. */
	if (type < GOSSIP_READ_REPLY)
		gossip_aggregate_message(&m->aggregate, type, msg->from, &b);
	else if (type >= GOSSIP_RING && type <= GOSSIP_NEIGHBORS)
		gossip_overlay_message(m, type, msg->from, &b);
	else if (type >= GOSSIP_CONTACTS && type <= GOSSIP_FOUND)
		gossip_lookup_message(m, type, msg->from, &b);
}

static void reader_message(void *arg, const struct kit_msg *msg)
{
	struct rbuf b = rbuf_of(msg->data, msg->len);
	struct gsock_gossip *m = arg;
	int type = get_num(&b, 1);

	if (type == GOSSIP_FOUND) {
		gossip_lookup_message(m, type, msg->from, &b);
	} else if (type == GOSSIP_READ_REPLY) {
		gossip_aggregate_message(&m->aggregate, type, msg->from, &b);
		kit_timer_start(m->g.loop, &m->poll, READ_REFRESH_MS);
	}
}

static void reader_poll(struct kit_timer *timer)
{
	struct gsock_gossip *m = container_of(timer, struct gsock_gossip, poll);
	struct wbuf b = {};

	put_num(&b, GOSSIP_READ, 1);
	gossip_send(&m->g, NULL, &b);
	kit_timer_start(m->g.loop, timer, READ_REPEAT_MS);
}

static void on_connected(void *arg)
{
	struct gsock_gossip *m = arg;

	m->state = 0;
	reader_poll(&m->poll);
}

/* Open the socket of a member, or of a reader if @round_ms is 0. */
static int open_socket(struct gsock_gossip *m, struct gsock_loop *loop,
		       const char *name, uint32_t round_ms,
		       struct kit_sock **sock)
{
	static const struct kit_sock_ops member_ops = {
		.view = on_view, .message = member_message, .closed = on_closed
	};
	static const struct kit_sock_ops reader_ops = {
		.connected = on_connected,
		.message = reader_message,
		.closed = on_closed
	};
	char group[GROUP_NAME_MAX + 1], type[32];
	struct kit_sock_config config = { .group = group, .dgram = true };
	int err;

	err = kit_group_name(loop, "gossip", name, group);
	if (err)
		return err;

	if (!round_ms) {
		config.client = true;
		return kit_open(loop, &config, &reader_ops, m, sock);
	}

	/*
	 * The length of a round is part of the type tag. A member with shorter rounds
	 * would end the epochs before the others converge.
	 */
	sprintf(type, "gossip-1 %u", round_ms);
	config.type = type;
	return kit_open(loop, &config, &member_ops, m, sock);
}

/* Create a member, or a reader if @round_ms is 0. */
static int start(struct gsock_loop *loop, const char *name, uint32_t round_ms,
		 struct gsock_gossip **gossip)
{
	struct gsock_gossip *m = calloc(1, sizeof(*m));
	struct kit_sock *sock;
	int err;

	if (!m)
		return kit_fail(loop, -ENOMEM, "out of memory");

	err = open_socket(m, loop, name, round_ms, &sock);
	if (err) {
		free(m);
		return err;
	}

	gossip_init(&m->g, loop, sock, round_ms ?: ROUND_MS);
	gossip_aggregate_init(&m->aggregate, &m->g);
	m->g.on_round = on_round;
	m->reader = !round_ms;
	m->poll.fn = reader_poll;
	m->state = -EINPROGRESS;
	*gossip = m;
	return 0;
}

int gsock_gossip_join(struct gsock_loop *loop, const char *name,
		      uint32_t round_ms, struct gsock_gossip **gossip)
{
	if (round_ms && (round_ms < ROUND_MIN_MS || round_ms > ROUND_MAX_MS))
		return kit_fail(loop, -EINVAL, "a round lasts 10 ms to 1 h");
	return start(loop, name, round_ms ?: ROUND_MS, gossip);
}

int gsock_gossip_connect(struct gsock_loop *loop, const char *name,
			 struct gsock_gossip **gossip)
{
	return start(loop, name, 0, gossip);
}

int gsock_gossip_state(struct gsock_gossip *m)
{
	/* After a final error, make its text that of the loop again. */
	if (!m->g.sock)
		kit_fail(m->g.loop, 0, "%s", m->error);
	return m->state;
}

int gsock_gossip_set(struct gsock_gossip *m, const char *key, double value)
{
	if (m->reader)
		return kit_fail(m->g.loop, -EOPNOTSUPP,
				"a reader has no values: join the group");
	return gossip_aggregate_set(&m->aggregate, key, value);
}

int gsock_gossip_get(struct gsock_gossip *m, struct gsock_gossip_result *result)
{
	if (m->state)
		return gsock_gossip_state(m);
	if (!m->aggregate.results)
		return -EINPROGRESS;

	result->serial = m->aggregate.results;
	gossip_estimate(&m->aggregate.result, result);
	return 0;
}

bool gossip_identify(struct gsock_gossip *m, struct kit_addr addr,
		     struct gsock_gossip_peer *peer)
{
	struct group_identity id;

	*peer = (struct gsock_gossip_peer){ addr.node, addr.port };
	if (kit_identity(m->g.sock, addr, &id))
		return false;
	peer->pid = id.pid;
	strcpy(peer->host, id.host);
	return true;
}

unsigned int gsock_gossip_peers(struct gsock_gossip *m,
				enum gsock_gossip_relation relation,
				struct gsock_gossip_peer *peers)
{
	struct gossip_table t = { m->g.sample, m->g.sampled };
	unsigned int n = 0;

	if (m->state || m->reader || relation > GSOCK_GOSSIP_CHILDREN)
		return 0;
	if (relation == GSOCK_GOSSIP_SELF)
		return gossip_identify(m, m->g.self, peers) ? 1 : 0;
	if (relation != GSOCK_GOSSIP_SAMPLE)
		t = m->tables[relation - GSOCK_GOSSIP_SUCCESSORS];

	for (unsigned int i = 0; i < t.n; i++) {
		/* A table may still have members that have left the view. */
		if (!gossip_identify(m, t.entries[i].addr, &peers[n]))
			continue;
		n++;

		/* The best candidate is the parent, and the others are in reserve. */
		if (relation == GSOCK_GOSSIP_PARENT)
			break;
	}
	return n;
}

void gsock_gossip_free(struct gsock_gossip *m)
{
	int kind;

	if (!m)
		return;
	if (m->g.sock)
		stop(m);
	gossip_lookup_free(m);
	for (kind = 0; kind < GOSSIP_TABLES; kind++)
		free(m->tables[kind].entries);
	free(m);
}
