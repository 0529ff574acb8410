// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Phases on majorities: a request to all servers, and the replies of the
 * replicas.
 *
 * While a configuration is being replaced, it also has a successor, "next". The
 * sum of a set's random ids stands for the set. The rules Q1 to Q4 are in
 * experimental.rst.
 */
#include "register/majority.h"

/* ---- configurations ---- */

static void put_set(struct wbuf *b, const struct majority_set *set)
{
	unsigned int i;

	put_num(b, set->n, 1);
	for (i = 0; i < set->n; i++)
		put_num(b, set->ids[i], 8);
}

static void get_set(struct rbuf *b, struct majority_set *set)
{
	unsigned int n = get_num(b, 1);

	if (n > GSOCK_REGISTER_REPLICAS_MAX)
		b->failed = true;

	*set = (struct majority_set){};
	while (set->n < n && !b->failed)
		majority_add(set, get_num(b, 8));
}

void majority_put_config(struct wbuf *b, const struct majority_config *c)
{
	put_num(b, c->number, 8);
	put_set(b, &c->cur);
	put_set(b, &c->next);
}

void majority_get_config(struct rbuf *b, struct majority_config *c)
{
	c->number = get_num(b, 8);
	get_set(b, &c->cur);
	get_set(b, &c->next);

	/* The number 0 stands for no configuration. Any other has replicas. */
	if (c->number == 0 && (c->cur.n || c->next.n))
		b->failed = true;
	if (c->number != 0 && !c->cur.n)
		b->failed = true;
}

bool majority_learn(struct majority_config *c,
		    const struct majority_config *newer)
{
	/*
	 * The first successor of a configuration is never exchanged for another. So at
	 * most one successor gets the votes of a majority (Q2).
	 */
	bool first_successor = newer->number == c->number && !c->next.n &&
			       newer->next.n;

	if (newer->number <= c->number && !first_successor)
		return false;

	*c = *newer;
	return true;
}

/* ---- a replica ---- */

/* Refuse the request @serial, and send the configurations @c instead. */
static void send_newer(struct gsock_register *r, struct kit_addr to,
		       uint64_t serial, const struct majority_config *c)
{
	struct wbuf b = register_datagram(r, MAJORITY_NEWER);

	put_num(&b, serial, 8);
	majority_put_config(&b, c);
	register_send(r, &to, &b);
}

static void send_reply(struct gsock_register *r, struct kit_addr to,
		       uint64_t serial, const struct register_entry *e)
{
	struct wbuf b = register_datagram(r, MAJORITY_REPLY);

	put_num(&b, serial, 8);
	put_num(&b, r->id, 8);
	put_num(&b, register_full(&r->table), 1);
	register_put_entry(&b, e);
	register_send(r, &to, &b);
}

/* Serve a query or a propagation. It names the configuration that its sender knows. */
static void serve(struct gsock_register *r, struct kit_addr from,
		  bool propagate, struct rbuf *b)
{
	const struct majority *m = r->state;
	const struct majority_config *c = &m->config;
	uint64_t serial = get_num(b, 8);
	uint64_t number = get_num(b, 8);
	uint64_t next_sum = get_num(b, 8);
	bool lacks_successor = number == c->number && c->next.n &&
			       next_sum != c->next.sum;
	bool same_config = number == c->number && next_sum == c->next.sum;
	struct register_entry e;

	register_get_entry(b, &e);
	if (!rbuf_done(b))
		return;

	/*
	 * The requester must know all that this server knows. Otherwise a write could
	 * reach the old replicas after their registers were copied, and miss the new (Q3).
	 */
	if (number < c->number || lacks_successor) {
		send_newer(r, from, serial, c);
		return;
	}

	/* A spare is silent, unless it knows too little to be sure that it is one. */
	if (same_config && !majority_includes(c, r->id))
		return;

	if (propagate) {
		if (!register_store(&r->table, &e))
			return;
		/* The acknowledgement need not repeat the value. */
		e.len = 0;
	} else {
		register_load(&r->table, &e);
	}
	send_reply(r, from, serial, &e);
}

/* ---- a requester ---- */

void majority_send(struct register_op *op)
{
	struct majority *m = op->reg->state;
	struct wbuf b = register_datagram(
		op->reg, op->propagate ? MAJORITY_PROPAGATE : MAJORITY_QUERY);
	struct register_entry blank = {};

	/* The configurations of another era mean nothing in this one. */
	if (m->known_era != op->reg->era)
		m->known = (struct majority_config){};
	m->known_era = op->reg->era;

	/* A reply must show the replica's own tag, and not one that was found earlier. */
	strcpy(blank.key, op->entry.key);

	put_num(&b, op->serial, 8);
	put_num(&b, m->known.number, 8);
	put_num(&b, m->known.next.sum, 8);
	register_put_entry(&b, op->propagate ? &op->entry : &blank);
	register_send(op->reg, NULL, &b);
}

/* While a configuration has a successor, a quorum is a majority of both (Q3). */
static bool is_quorum(const struct majority_config *c,
		      struct majority_masks servers)
{
	return majority_of(&c->cur, servers.cur) &&
	       majority_of(&c->next, servers.next);
}

static void add_server(const struct majority_config *c,
		       struct majority_masks *servers, uint64_t id)
{
	servers->cur |= majority_bit(&c->cur, id);
	servers->next |= majority_bit(&c->next, id);
}

static void count_reply(struct gsock_register *r, struct rbuf *b)
{
	const struct majority *m = r->state;
	const struct majority_config *c = &m->known;
	struct register_op *op = register_find(r, get_num(b, 8));
	uint64_t id = get_num(b, 8);
	bool full = get_num(b, 1);
	struct majority_replies *got;
	struct register_entry e;
	int cmp;

	register_get_entry(b, &e);
	if (!rbuf_done(b) || !op || !majority_includes(c, id))
		return;

	got = op->state;
	add_server(c, &got->replied, id);
	op->full |= full;

	/* Keep track of the replicas that have the highest tag so far. */
	cmp = register_found(op, &e);
	if (cmp > 0)
		got->newest = (struct majority_masks){};
	if (cmp >= 0)
		add_server(c, &got->newest, id);

	/* If those are a quorum too, a read needs no propagation phase (Q1). */
	if (is_quorum(c, got->replied))
		register_phase_done(op, is_quorum(c, got->newest));
}

static void receive_newer(struct gsock_register *r, struct rbuf *b)
{
	struct majority *m = r->state;
	struct majority_config c;

	/* Only servers have seen the serial, so no client can name false replicas (Q3). */
	if (!register_find(r, get_num(b, 8)))
		return;

	majority_get_config(b, &c);
	if (!rbuf_done(b))
		return;

	/* Drop earlier replies: a new replica may have sent one while it was empty (Q3). */
	if (majority_learn(&m->known, &c))
		register_restart_all(r);
}

void majority_datagram(struct gsock_register *r, struct kit_addr from,
		       unsigned int type, struct rbuf *b)
{
	switch (type) {
	case MAJORITY_QUERY:
	case MAJORITY_PROPAGATE:
		if (r->server)
			serve(r, from, type == MAJORITY_PROPAGATE, b);
		break;
	case MAJORITY_REPLY:
		count_reply(r, b);
		break;
	case MAJORITY_NEWER:
		receive_newer(r, b);
		break;
	}
}
