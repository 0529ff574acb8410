// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Reconfiguration of majorities, on the ordinary group. Each message is a multicast of
 * what its sender knows, so messages may be repeated, and none needs a reply.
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
	uint64_t life;
	struct register_tag born;
	unsigned int replicas;
	struct majority_config config;
	unsigned int part;
};

static struct state own_state(const struct majority *m, unsigned int flags)
{
	return (struct state){ flags,	m->reg->id,  m->position, m->reg->life,
			       m->born, m->replicas, m->config };
}

static bool send_state(struct majority *m, const struct state *s, int order)
{
	const struct register_table *t = &m->reg->table;
	unsigned int i = s->part * PART_REGISTERS;
	unsigned int end = MIN(i + PART_REGISTERS, t->count);
	struct kit_dest dest = { .order = order };
	struct wbuf b = {};
	bool sent;

	put_num(&b, s->flags, 1);
	put_num(&b, s->id, 8);
	put_num(&b, s->position.counter, 8);
	put_num(&b, s->position.writer, 8);
	put_num(&b, s->life, 8);
	put_num(&b, s->born.counter, 8);
	put_num(&b, s->born.writer, 8);
	put_num(&b, s->replicas, 1);
	majority_put_config(&b, &s->config);
	put_num(&b, s->part, 1);
	for (; s->flags & VOTE && i < end; i++)
		register_put_entry(&b, t->entries[i]);
	sent = !b.failed && !kit_send(m->reg->ordered, &dest, b.data, b.len);
	m->failed |= !sent;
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
	s->life = get_num(b, 8);
	s->born.counter = get_num(b, 8);
	s->born.writer = get_num(b, 8);
	s->replicas = get_num(b, 1);
	majority_get_config(b, &s->config);
	s->part = get_num(b, 1);
	return !b->failed && s->id && !s->life == !s->config.number &&
	       s->replicas <= GSOCK_REGISTER_REPLICAS_MAX;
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

/* Q3: if this server is a replica with a successor, send its registers from the start. */
static void vote(struct majority *m)
{
	kit_timer_stop(m->reg->loop, &m->pace);
	m->part = 0;
	if (m->config.next.n && majority_bit(&m->config.cur, m->reg->id))
		send_part(&m->pace);
}

static bool has_copied(const struct majority *m)
{
	return majority_bit(&m->config.next, m->reg->id) &&
	       majority_of(&m->config.cur, m->donors);
}

static void hello(struct majority *m)
{
	struct state s = own_state(m, (has_copied(m) ? COPIED : 0) |
					      (m->leaving ? LEAVING : 0));

	m->failed = false;
	m->greeting = send_state(m, &s, GROUP_ORDER_SAFE);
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
	return majority_of(&c->next, present(m, &c->next)) ? NULL : &c->next;
}

/* Prefer a node with few of the chosen servers, and then a current replica. */
static unsigned int cost(const struct majority *m,
			 const struct majority_set *set,
			 const struct majority_peer *p)
{
	unsigned int sum = !majority_bit(&m->config.cur, p->id), i;

	for (i = 0; i < m->npeers; i++)
		if (m->peers[i].addr.node == p->addr.node &&
		    majority_bit(set, m->peers[i].id))
			sum += 2;
	return sum;
}

static void add(struct majority_set *set, uint64_t id)
{
	set->ids[set->n++] = id;
	set->sum += id;
}

static void choose(const struct majority *m, struct majority_set *set)
{
	const struct majority_set *cur = &m->config.cur;
	unsigned int absent = __builtin_ctz(~present(m, cur));
	const struct majority_peer *p, *best;

	while (set->n < m->replicas) {
		best = NULL;
		for (p = m->peers; p < m->peers + m->npeers; p++)
			if (p->id && !p->leaving && !majority_bit(set, p->id) &&
			    (!best || cost(m, set, p) < cost(m, set, best)))
				best = p;
		if (!best)
			break;
		add(set, best->id);
	}
	/* An even set can keep an absent replica without needing a larger majority. */
	if (set->n && set->n < m->replicas && !(set->n % 2) && absent < cur->n)
		add(set, cur->ids[absent]);
}

/* Q2: every server proposes, so that no single server can hold the others up. */
static void propose(struct majority *m)
{
	struct state s = own_state(m, PROPOSAL);
	struct majority_config *c = &s.config;

	if (!m->settled || m->proposed || c->next.n || lacking(m))
		return;
	choose(m, &c->next);
	if (c->next.n && c->next.sum != c->cur.sum)
		m->proposed = send_state(m, &s, GROUP_ORDER_SAFE);
}

/*
 * RG7: return the precedence of a life that this server founds now. The lives of standalone
 * nodes are below those of a cluster, and the older of them is the higher.
 */
static struct register_tag precedence(const struct majority *m)
{
	struct register_tag born = m->position;

	if (kit_cluster(m->reg->loop) == KIT_STANDALONE)
		return (struct register_tag){ m->born.counter ?:
						      INT64_MAX - born.counter,
					      m->born.writer + 1 };
	born.counter |= 1ULL << 63;
	return born;
}

/* RG3: propose a new life whose only replica is this server, with its registers. */
static void majority_init(struct gsock_register *r, uint64_t life,
			  unsigned int replicas)
{
	struct majority *m = r->state;
	struct state s = own_state(m, PROPOSAL);
	const struct majority_set *cur = &m->config.cur;

	/* A member that has sent no hello may have the registers, so a first life waits. */
	if (!m->settled || m->proposed ||
	    (r->life ? !lacking(m) : !all_present(m)))
		return;
	if (present(m, cur) && !majority_bit(cur, r->id))
		return;
	s.life = life;
	s.born = precedence(m);
	s.replicas = replicas ?: m->replicas ?: REPLICAS_DEFAULT;
	s.config = (struct majority_config){ 1, { 1, { r->id }, r->id } };
	m->proposed = send_state(m, &s, GROUP_ORDER_SAFE);
}

/* ---- receiving ---- */

static void learn(struct majority *m, const struct majority_config *c)
{
	if (!majority_learn(&m->config, c))
		return;
	m->donors = 0;
	m->copied = 0;
	memset(m->parts, 0, sizeof(m->parts));
	vote(m);
}

/* RG3: a life replaces one of lower precedence. Only its founder keeps the registers. */
static void learn_life(struct majority *m, const struct state *s)
{
	struct gsock_register *r = m->reg;

	if (!s->life || register_tag_cmp(s->born, m->born) <= 0)
		return;
	if (s->config.number != 1 || !majority_bit(&s->config.cur, r->id))
		register_clear(&r->table);
	r->life = s->life;
	m->born = s->born;
	m->replicas = s->replicas;
	m->config = (struct majority_config){};
}

/* Q4: count a stored part of a vote, unless an earlier part is missing. */
static void count_part(struct majority *m, const struct state *s)
{
	unsigned int bit = majority_bit(&m->config.cur, s->id);
	struct state copied = own_state(m, COPIED);
	bool before = has_copied(m);

	if (!bit || s->part > m->parts[__builtin_ctz(bit)])
		return;
	m->parts[__builtin_ctz(bit)] = s->part + 1;
	if (s->flags & LAST_PART)
		m->donors |= bit;
	if (has_copied(m) && !before)
		send_state(m, &copied, GROUP_ORDER_FIFO);
}

static void copy_and_install(struct majority *m, const struct state *s,
			     struct rbuf *registers)
{
	const struct majority_config *c = &m->config;
	/* A replica also keeps registers that come too late to be needed. */
	bool stored = s->flags & VOTE && majority_includes(c, m->reg->id) &&
		      register_merge_table(registers, &m->reg->table);

	if (!c->next.n || s->config.number != c->number ||
	    s->config.next.sum != c->next.sum)
		return;
	if (stored)
		count_part(m, s);
	if (s->flags & COPIED)
		m->copied |= majority_bit(&c->next, s->id);
	if (majority_of(&c->next, m->copied))
		learn(m, &(struct majority_config){ c->number + 1, c->next });
}

/* Return whether the message counts. All members of a view decide that alike. */
static bool admit(struct majority *m, const struct kit_msg *msg,
		  const struct state *s)
{
	struct majority_peer *p = m->peers;

	while (p < m->peers + m->npeers && !kit_addr_equal(p->addr, msg->from))
		p++;
	if (p == m->peers + m->npeers)
		return false;
	if (!msg->safe)
		return !(s->flags & PROPOSAL);
	/* Q2: the proposer must have read all earlier hellos and proposals. */
	if (s->flags & PROPOSAL && register_tag_cmp(s->position, m->position))
		return false;
	if (!(s->flags & PROPOSAL)) {
		m->greeting &= s->id != m->reg->id;
		/* RG5: a server that has hung since its hello cannot take over. */
		if (s->flags & LEAVING && !p->leaving)
			begin_hellos(m);
		p->id = s->id;
		p->leaving |= s->flags & LEAVING;
		m->settled |= all_present(m);
	}
	m->position.writer++;
	m->proposed = false;
	return true;
}

/* RG5: after its hello, no proposal that names a leaving server can be admitted. */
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
	learn_life(m, &s);
	if (s.life == r->life) {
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
		m->peers[i] =
			(struct majority_peer){ kit_addr_of(&members[i]) };
	m->position =
		(struct register_tag){ ev->view.epoch, ev->view.seq << 20 };
	m->proposed = false;
	begin_hellos(m);
}

static void on_event(void *arg, const struct group_event *ev,
		     const uint8_t *hint)
{
	struct majority *m = ((struct gsock_register *)arg)->state;

	m->suspended = ev->type == GROUP_EV_SUSPENDED;
}

/* A vote is repeated, because a new replica may have lacked the memory to store it. */
static void tick(struct kit_timer *timer)
{
	struct majority *m = container_of(timer, struct majority, tick);

	kit_timer_start(m->reg->loop, timer, TICK_MS);
	/* The hellos of the others are no later than this server's own. */
	if (m->greeting || kit_pending(m->reg->ordered))
		return;
	m->settled = true;
	if (m->failed || (m->config.next.n && !lacking(m)))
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

static void majority_describe(struct gsock_register *r,
			      struct register_info *info)
{
	const struct majority *m = r->state;
	const struct majority_config *c = &m->config;
	const struct majority_set *set = lacking(m);
	const char *text = NULL;

	info->replica = majority_includes(c, r->id);
	info->available = r->life && !set && !m->suspended;
	if (m->suspended || !m->npeers)
		text = "this node has no quorum; see 'gsockctl status'";
	else if (!m->settled)
		text = "waits for the other servers";
	else if (!r->life)
		text = "not initialized: if the memory is new or all its "
		       "servers have stopped, run 'gsock register init'";
	else if (!set && m->leaving && !c->next.n)
		text = "waits to hand the registers over: start another server";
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
						 .closed = register_closed };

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
