// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Reconfiguration of majorities, on the ordinary group. Each message is a multicast of
 * what its sender knows, so messages may be repeated, and none needs a reply.
 *
 * In each view, every server sends a hello. A configuration is then replaced in three steps:
 *
 *  1. Any server proposes a successor, in safe order.
 *  2. Each old replica votes for it, by sending all its registers.
 *  3. Each new replica that has the votes of a majority says that it has copied them.
 *     Once a majority of the new replicas has said so, the successor is installed.
 *
 * A donor is an old replica whose whole vote has arrived. A server is settled once all
 * members have said hello, or it has stopped waiting for them. The position is the view's id
 * with the number of hellos and proposals read in it; a proposal counts only at the position
 * at which it was made.
 *
 * When two eras meet, the one with the higher precedence, "born", wins. Positions and
 * precedences use struct register_tag only as a pair of numbers that can be compared.
 */
#include <errno.h>
#include <stdio.h>
#include <sys/param.h>
#include "register/majority.h"

#define REPLICAS_DEFAULT 3
#define TICK_MS 1000
#define RESEND_MS 10
/* A vote is sent in parts, at this interval, so that requests get their turn. */
#define PART_REGISTERS 16
#define PART_MS 5
/* The low bits of a position that count the hellos and proposals of a view. */
#define POSITION_COUNT_BITS 20
/* Set in the precedence of an era that has begun in a cluster. */
#define BORN_IN_CLUSTER (1ULL << 63)
/* The costs of a candidate for a configuration; see cost(). */
#define COST_NEW_REPLICA 1
#define COST_SHARED_NODE 2

/* The flags of a message. A hello is a message in safe order that is no proposal. */
enum {
	PROPOSAL = 1,
	LEAVING = 2,
	VOTE = 4, /* a part of the sender's registers follows */
	COPIED = 8,
	LAST_PART = 16,
};

/* A message without its registers; see struct majority. */
struct state {
	unsigned int flags;
	uint64_t id;
	struct register_tag position;
	uint64_t era;
	struct register_tag born;
	unsigned int replicas;
	struct majority_config config;
	unsigned int part;
};

static struct state own_state(const struct majority *m, unsigned int flags)
{
	return (struct state){
		.flags = flags,
		.id = m->reg->id,
		.position = m->position,
		.era = m->reg->era,
		.born = m->born,
		.replicas = m->replicas,
		.config = m->config,
	};
}

static void put_vote_part(struct wbuf *b, const struct register_table *t,
			  unsigned int part)
{
	unsigned int first = part * PART_REGISTERS;
	unsigned int end = MIN(first + PART_REGISTERS, t->count);

	for (unsigned int i = first; i < end; i++)
		register_put_entry(b, t->entries[i]);
}

/* Multicast @s, and return whether that has succeeded. If not, tick() makes up for it. */
static bool send_state(struct majority *m, const struct state *s, int order)
{
	struct kit_dest dest = { .order = order };
	struct wbuf b = {};
	bool sent;

	put_num(&b, s->flags, 1);
	put_num(&b, s->id, 8);
	put_num(&b, s->position.counter, 8);
	put_num(&b, s->position.writer, 8);
	put_num(&b, s->era, 8);
	put_num(&b, s->born.counter, 8);
	put_num(&b, s->born.writer, 8);
	put_num(&b, s->replicas, 1);
	majority_put_config(&b, &s->config);
	put_num(&b, s->part, 1);
	if (s->flags & VOTE)
		put_vote_part(&b, &m->reg->table, s->part);

	sent = !b.failed && !kit_send(m->reg->ordered, &dest, b.data, b.len);
	if (!sent)
		m->failed = true;
	free(b.data);
	return sent;
}

/* Return whether the message is valid up to its registers. */
static bool get_state(struct rbuf *b, struct state *s)
{
	s->flags = get_num(b, 1);
	s->id = get_num(b, 8);
	s->position.counter = get_num(b, 8);
	s->position.writer = get_num(b, 8);
	s->era = get_num(b, 8);
	s->born.counter = get_num(b, 8);
	s->born.writer = get_num(b, 8);
	s->replicas = get_num(b, 1);
	majority_get_config(b, &s->config);
	s->part = get_num(b, 1);
	if (b->failed || !s->id || s->replicas > GSOCK_REGISTER_REPLICAS_MAX)
		return false;

	/* A server has both an era and a configuration, or neither. */
	return (s->era != 0) == (s->config.number != 0);
}

static void send_part(struct kit_timer *timer)
{
	struct majority *m = container_of(timer, struct majority, pace);
	struct state s = own_state(m, VOTE);

	s.part = m->part++;
	if (m->part * PART_REGISTERS >= m->reg->table.count)
		s.flags |= LAST_PART;
	else
		kit_timer_start(m->reg->loop, timer, PART_MS);
	send_state(m, &s, GROUP_ORDER_FIFO);
}

/* If this server is a replica whose configuration has a successor, begin its vote again. */
static void vote(struct majority *m)
{
	kit_timer_stop(m->reg->loop, &m->pace);
	m->part = 0;
	if (m->config.next.n && majority_bit(&m->config.cur, m->reg->id))
		send_part(&m->pace);
}

/* The votes of a majority of the old replicas include every completed write (Q4). */
static bool has_copied(const struct majority *m)
{
	return majority_bit(&m->config.next, m->reg->id) &&
	       majority_of(&m->config.cur, m->donors);
}

/* Tell all servers what this one knows, and repeat its vote, for those that have missed it. */
static void hello(struct majority *m)
{
	struct state s = own_state(m, 0);

	if (has_copied(m))
		s.flags |= COPIED;
	if (m->leaving)
		s.flags |= LEAVING;

	m->failed = false;
	m->hello_pending = send_state(m, &s, GROUP_ORDER_SAFE);
	vote(m);
}

/* Find out again which members are running. */
static void begin_hellos(struct majority *m)
{
	unsigned int i;

	for (i = 0; i < m->npeers; i++)
		m->peers[i].id = 0;
	m->settled = false;
	kit_timer_start(m->reg->loop, &m->tick, TICK_MS);
	hello(m);
}

/* ---- proposals ---- */

/* Return the mask of the servers in @set that have said hello. */
static unsigned int present(const struct majority *m,
			    const struct majority_set *set)
{
	unsigned int mask = 0, i;

	for (i = 0; i < m->npeers; i++)
		mask |= majority_bit(set, m->peers[i].id);
	return mask;
}

static bool all_present(const struct majority *m)
{
	unsigned int i;

	for (i = 0; i < m->npeers; i++)
		if (!m->peers[i].id)
			return false;
	return true;
}

/* Return a configuration whose majority is absent, or NULL. */
static const struct majority_set *lacking(const struct majority *m)
{
	const struct majority_config *c = &m->config;

	if (!majority_of(&c->cur, present(m, &c->cur)))
		return &c->cur;
	if (!majority_of(&c->next, present(m, &c->next)))
		return &c->next;
	return NULL;
}

/*
 * Return the cost of adding @p to @set. It favours a node that has few of the chosen
 * servers, so that no single node has a majority, and then a current replica.
 */
static unsigned int cost(const struct majority *m,
			 const struct majority_set *set,
			 const struct majority_peer *p)
{
	unsigned int sum = 0;

	if (!majority_bit(&m->config.cur, p->id))
		sum += COST_NEW_REPLICA;

	for (unsigned int i = 0; i < m->npeers; i++)
		if (m->peers[i].addr.node == p->addr.node &&
		    majority_bit(set, m->peers[i].id))
			sum += COST_SHARED_NODE;
	return sum;
}

/* Return the cheapest server that can be added to @set, or NULL. */
static const struct majority_peer *
best_candidate(const struct majority *m, const struct majority_set *set)
{
	const struct majority_peer *best = NULL;

	for (unsigned int i = 0; i < m->npeers; i++) {
		const struct majority_peer *p = &m->peers[i];

		if (!p->id || p->leaving || majority_bit(set, p->id))
			continue;
		if (!best || cost(m, set, p) < cost(m, set, best))
			best = p;
	}
	return best;
}

/* Fill the empty @set with the best replicas among the servers that are present (Q2). */
static void choose(const struct majority *m, struct majority_set *set)
{
	const struct majority_set *cur = &m->config.cur;
	unsigned int first_absent = __builtin_ctz(~present(m, cur));
	bool too_small;

	while (set->n < m->replicas) {
		const struct majority_peer *best = best_candidate(m, set);

		if (!best)
			break;
		majority_add(set, best->id);
	}

	/* An even set can keep an absent replica, which may return, with the same majority. */
	too_small = set->n && set->n < m->replicas;
	if (too_small && set->n % 2 == 0 && first_absent < cur->n)
		majority_add(set, cur->ids[first_absent]);
}

/* Return true if other replicas than the current ones are best, and fill the empty @set. */
static bool has_better_set(const struct majority *m, struct majority_set *set)
{
	choose(m, set);
	return set->n && set->sum != m->config.cur.sum;
}

/*
 * Propose a successor if there is a better set of replicas. Every server does so, so that
 * no single server can hold the others up (Q2).
 */
static void propose(struct majority *m)
{
	struct state s = own_state(m, PROPOSAL);
	struct majority_config *c = &s.config;

	if (!m->settled || m->proposed)
		return;

	/* There is only one successor, and it needs the votes of a majority. */
	if (c->next.n || lacking(m))
		return;

	if (has_better_set(m, &c->next))
		m->proposed = send_state(m, &s, GROUP_ORDER_SAFE);
}

/*
 * Return the precedence of an era that this server founds now. In a cluster, a later era
 * is higher. A standalone node cannot know of the cluster that it will join, so its eras
 * are below those of a cluster, and among standalone nodes the older is the higher (RG7).
 */
static struct register_tag precedence(const struct majority *m)
{
	struct register_tag born = m->position;

	if (kit_cluster(m->reg->loop) != KIT_STANDALONE) {
		born.counter |= BORN_IN_CLUSTER;
		return born;
	}

	/* A forced era ranks just above the one that it replaces. */
	born = m->born;
	if (!born.counter)
		born.counter = INT64_MAX - m->position.counter;
	born.writer++;
	return born;
}

/* Propose a new era whose only replica is this server, with its registers (RG3). */
static void majority_init(struct gsock_register *r, uint64_t era,
			  unsigned int replicas)
{
	struct majority *m = r->state;
	struct state s = own_state(m, PROPOSAL);
	const struct majority_set *cur = &m->config.cur;

	if (!m->settled || m->proposed)
		return;

	/* An era is replaced only if it has lost its majority. */
	if (r->era && !lacking(m))
		return;

	/* A member that has sent no hello may have the registers, so a first era waits. */
	if (!r->era && !all_present(m))
		return;

	/* If a replica is left, it must be the founder, so that its registers survive. */
	if (present(m, cur) && !majority_bit(cur, r->id))
		return;

	s.era = era;
	s.born = precedence(m);
	if (replicas)
		s.replicas = replicas;
	else if (!s.replicas)
		s.replicas = REPLICAS_DEFAULT;
	s.config = (struct majority_config){ .number = 1 };
	majority_add(&s.config.cur, r->id);
	m->proposed = send_state(m, &s, GROUP_ORDER_SAFE);
}

/* ---- receiving ---- */

/* Adopt @c if it tells more than this server knows. The copying then starts again. */
static void learn(struct majority *m, const struct majority_config *c)
{
	if (!majority_learn(&m->config, c))
		return;

	m->donors = 0;
	m->copied = 0;
	memset(m->parts, 0, sizeof(m->parts));
	vote(m);
}

/* Enter the era of @s if that has a higher precedence than this server's (RG3). */
static void learn_era(struct majority *m, const struct state *s)
{
	struct gsock_register *r = m->reg;
	bool founder = s->config.number == 1 &&
		       majority_bit(&s->config.cur, r->id);

	if (!s->era || register_tag_cmp(s->born, m->born) <= 0)
		return;

	/* Otherwise an old value with a high tag could replace a value of the new era. */
	if (!founder)
		register_clear(&r->table);

	r->era = s->era;
	m->born = s->born;
	m->replicas = s->replicas;
	m->config = (struct majority_config){};
}

/* Count a part of a vote, which has been stored. Tell all when the votes suffice (Q4). */
static void count_part(struct majority *m, const struct state *s)
{
	unsigned int bit = majority_bit(&m->config.cur, s->id);
	struct state copied = own_state(m, COPIED);
	bool had_copied = has_copied(m);
	unsigned int *next_part;

	if (!bit)
		return;

	/* If an earlier part is missing, wait until the vote is repeated. */
	next_part = &m->parts[__builtin_ctz(bit)];
	if (s->part > *next_part)
		return;
	*next_part = s->part + 1;
	if (s->flags & LAST_PART)
		m->donors |= bit;

	if (has_copied(m) && !had_copied)
		send_state(m, &copied, GROUP_ORDER_FIFO);
}

/* Take the vote and the flag COPIED of the message @s into account. */
static void copy_and_install(struct majority *m, const struct state *s,
			     struct rbuf *registers)
{
	const struct majority_config *c = &m->config;
	bool same_successor = c->next.n && s->config.number == c->number &&
			      s->config.next.sum == c->next.sum;
	bool stored = false;

	/* A replica also keeps registers that come too late to be needed. */
	if ((s->flags & VOTE) && majority_includes(c, m->reg->id))
		stored = register_merge_table(registers, &m->reg->table);
	if (!same_successor)
		return;

	if (stored)
		count_part(m, s);
	if (s->flags & COPIED)
		m->copied |= majority_bit(&c->next, s->id);

	/* Once a majority has copied, each quorum of the successor has all writes (Q4). */
	if (majority_of(&c->next, m->copied))
		learn(m, &(struct majority_config){ .number = c->number + 1,
						    .cur = c->next });
}

static struct majority_peer *find_peer(struct majority *m, struct kit_addr addr)
{
	for (unsigned int i = 0; i < m->npeers; i++)
		if (kit_addr_equal(m->peers[i].addr, addr))
			return &m->peers[i];
	return NULL;
}

static void receive_hello(struct majority *m, struct majority_peer *p,
			  const struct state *s)
{
	if (s->id == m->reg->id)
		m->hello_pending = false;

	/* Ask all servers again, so that one that has hung since does not take over (RG5). */
	if ((s->flags & LEAVING) && !p->leaving) {
		begin_hellos(m);
		p->leaving = true;
	}

	p->id = s->id;
	if (all_present(m))
		m->settled = true;
}

/* Return whether the message counts. All members of a view decide that alike. */
static bool admit(struct majority *m, const struct kit_msg *msg,
		  const struct state *s)
{
	struct majority_peer *p = find_peer(m, msg->from);
	bool proposal = s->flags & PROPOSAL;

	/* Other users may be clients of the group, and must not choose the replicas. */
	if (!p)
		return false;

	/* Only hellos and proposals have a position, which safe order gives them. */
	if (!msg->safe)
		return !proposal;

	/* The proposer must have read all earlier hellos and proposals (Q2). */
	if (proposal && register_tag_cmp(s->position, m->position))
		return false;

	if (!proposal)
		receive_hello(m, p, s);
	m->position.writer++;
	m->proposed = false;
	return true;
}

/*
 * Return whether this server may stop: it has read its own hello as a leaving server, and
 * is no replica. After that hello, no proposal that names it can be admitted (RG5).
 */
static bool handed_over(const struct majority *m)
{
	unsigned int i;

	for (i = 0; i < m->npeers; i++)
		if (m->peers[i].id == m->reg->id && m->peers[i].leaving)
			return !majority_includes(&m->config, m->reg->id);
	return false;
}

static void on_message(void *arg, const struct kit_msg *msg)
{
	struct rbuf b = rbuf_of(msg->data, msg->len);
	struct gsock_register *r = arg;
	struct majority *m = r->state;
	struct state s;

	if (!get_state(&b, &s) || !admit(m, msg, &s))
		return;

	learn_era(m, &s);
	if (s.era == r->era) {
		learn(m, &s.config);
		copy_and_install(m, &s, &b);
	}

	if (handed_over(m))
		register_closed(r, -ESHUTDOWN);
	else
		propose(m);
}

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	struct gsock_register *r = arg;
	struct majority *m = r->state;
	unsigned int i;

	if (ev->rank >= MAJORITY_SERVERS_MAX) {
		register_closed(r, kit_fail(r->loop, -EUSERS,
					    "a memory has at most %d servers",
					    MAJORITY_SERVERS_MAX));
		return;
	}

	m->npeers = MIN(ev->members, MAJORITY_SERVERS_MAX);
	for (i = 0; i < m->npeers; i++)
		m->peers[i] = (struct majority_peer){ .addr = kit_addr_of(
							      &members[i]) };

	m->position =
		(struct register_tag){ ev->view.epoch,
				       ev->view.seq << POSITION_COUNT_BITS };
	m->proposed = false;
	begin_hellos(m);
}

static void on_event(void *arg, const struct group_event *ev)
{
	struct majority *m = ((struct gsock_register *)arg)->state;

	m->suspended = ev->type == GROUP_EV_SUSPENDED;
}

/* A server that has hung until its eviction still has its registers, which may be the last (Q5). */
static void on_closed(void *arg, int err)
{
	if (err == -ECONNRESET)
		register_rejoin(arg);
	else
		register_closed(arg, err);
}

static void tick(struct kit_timer *timer)
{
	struct majority *m = container_of(timer, struct majority, tick);
	bool copying;

	kit_timer_start(m->reg->loop, timer, TICK_MS);

	/*
	 * A server without a hello now counts as absent. That is fair only if this
	 * server has read its own hello, and all else that has arrived.
	 */
	if (m->hello_pending || kit_pending(m->reg->ordered))
		return;
	m->settled = true;

	/* Repeat a vote, because a new replica may have lacked the memory to store it. */
	copying = m->config.next.n && !lacking(m);
	if (m->failed || copying)
		hello(m);
	propose(m);
}

/* ---- the quorum system ---- */

static int majority_start(struct gsock_register *r,
			  const struct gsock_register_options *options)
{
	struct majority *m = r->state;

	m->reg = r;
	m->tick.fn = tick;
	m->pace.fn = send_part;
	return 0;
}

static void majority_stop(struct gsock_register *r)
{
	struct majority *m = r->state;

	kit_timer_stop(r->loop, &m->tick);
	kit_timer_stop(r->loop, &m->pace);
}

static void majority_leave(struct gsock_register *r)
{
	struct majority *m = r->state;

	if (!m->npeers) {
		register_closed(r, -ESHUTDOWN);
	} else if (!m->leaving) {
		m->leaving = true;
		hello(m);
	}
}

/* Return what the server waits for, unless that is nothing or a majority. */
static const char *waits_for(const struct majority *m)
{
	if (m->suspended || !m->npeers)
		return "this node has no quorum; see 'gsockctl status'";
	if (!m->settled)
		return "waits for the other servers";
	if (!m->reg->era)
		return "not initialized: if the memory is new or all its "
		       "servers have stopped, run 'gsock register init'";
	if (m->leaving && !m->config.next.n && !lacking(m))
		return "waits to hand the registers over: start another server";
	return NULL;
}

static void majority_describe(struct gsock_register *r,
			      struct register_info *info)
{
	const struct majority *m = r->state;
	const struct majority_config *c = &m->config;
	const struct majority_set *set = lacking(m);
	const char *text = waits_for(m);
	struct majority_set better = {};

	info->replica = majority_includes(c, r->id);
	info->available = r->era && !set && !m->suspended;
	info->changing = c->next.n || has_better_set(m, &better);

	if (text)
		snprintf(info->text, sizeof(info->text), "%s", text);
	else if (set)
		snprintf(info->text, sizeof(info->text),
			 "%d of %u replicas are present, and %u are needed: "
			 "reconnect the others, or run 'gsock register init "
			 "--force', which may lose writes",
			 __builtin_popcount(present(m, set)), set->n,
			 set->n / 2 + 1);
	else
		snprintf(info->text, sizeof(info->text),
			 "configuration %ju has %d of %u replicas%s",
			 (uintmax_t)c->number,
			 __builtin_popcount(present(m, &c->cur)), m->replicas,
			 c->next.n ? ", and is being replaced" : "");
}

static const struct kit_sock_ops ordered_ops = { .view = on_view,
						 .event = on_event,
						 .message = on_message,
						 .closed = on_closed };

const struct register_quorums majority_quorums = {
	.name = "majority",
	.type = "gsock-majority-1",
	.size = sizeof(struct majority),
	.op_size = sizeof(struct majority_replies),
	.direct = true,
	.resend_ms = RESEND_MS,
	.ordered = &ordered_ops,
	.start = majority_start,
	.stop = majority_stop,
	.send = majority_send,
	.datagram = majority_datagram,
	.init = majority_init,
	.leave = majority_leave,
	.describe = majority_describe,
};
