// SPDX-License-Identifier: LGPL-2.1-or-later
/* Phases on majorities: a request to all servers, and the replies of the replicas. */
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

	b->failed |= n > GSOCK_REGISTER_REPLICAS_MAX;
	for (*set = (struct majority_set){}; set->n < n && !b->failed;
	     set->n++) {
		set->ids[set->n] = get_num(b, 8);
		set->sum += set->ids[set->n];
	}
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
	b->failed |= !c->number != !c->cur.n || (!c->number && c->next.n);
}

bool majority_learn(struct majority_config *c,
		    const struct majority_config *newer)
{
	/* Q2: the first successor of a configuration is never exchanged for another. */
	if (newer->number < c->number ||
	    (newer->number == c->number && (c->next.n || !newer->next.n)))
		return false;
	*c = *newer;
	return true;
}

/* ---- a replica ---- */

static void serve(struct gsock_register *r, struct kit_addr from,
		  bool propagate, struct rbuf *b)
{
	const struct majority_config *c =
		&((struct majority *)r->state)->config;
	uint64_t serial = get_num(b, 8), number = get_num(b, 8);
	uint64_t next = get_num(b, 8);
	struct register_entry e;
	struct wbuf reply;

	register_get_entry(b, &e);
	if (!rbuf_done(b))
		return;
	/* Q3: the requester must know all that this server knows. */
	if (number < c->number ||
	    (number == c->number && c->next.n && next != c->next.sum)) {
		reply = register_datagram(r, MAJORITY_NEWER);
		put_num(&reply, serial, 8);
		majority_put_config(&reply, c);
		register_send(r, &from, &reply);
		return;
	}
	/* A server that knows less than the requester cannot tell that it is a spare. */
	if (number == c->number && next == c->next.sum &&
	    !majority_includes(c, r->id))
		return;
	if (!propagate)
		register_load(&r->table, &e);
	else if (register_store(&r->table, &e))
		e.len = 0;
	else
		return;
	reply = register_datagram(r, MAJORITY_REPLY);
	put_num(&reply, serial, 8);
	put_num(&reply, r->id, 8);
	put_num(&reply, register_full(&r->table), 1);
	register_put_entry(&reply, &e);
	register_send(r, &from, &reply);
}

/* ---- a requester ---- */

void majority_send(struct register_op *op)
{
	struct majority *m = op->reg->state;
	struct wbuf b = register_datagram(
		op->reg, op->propagate ? MAJORITY_PROPAGATE : MAJORITY_QUERY);
	struct register_entry blank = {};

	if (m->known_life != op->reg->life)
		m->known = (struct majority_config){};
	m->known_life = op->reg->life;
	/* A reply must show the replica's own tag, and not one that was found earlier. */
	strcpy(blank.key, op->entry.key);
	put_num(&b, op->serial, 8);
	put_num(&b, m->known.number, 8);
	put_num(&b, m->known.next.sum, 8);
	register_put_entry(&b, op->propagate ? &op->entry : &blank);
	register_send(op->reg, NULL, &b);
}

static bool quorum(const struct majority_config *c, const unsigned int masks[2])
{
	return majority_of(&c->cur, masks[0]) &&
	       majority_of(&c->next, masks[1]);
}

static void count_reply(struct gsock_register *r, struct rbuf *b)
{
	const struct majority_config *c = &((struct majority *)r->state)->known;
	struct register_op *op = register_find(r, get_num(b, 8));
	uint64_t id = get_num(b, 8);
	unsigned int bits[] = { majority_bit(&c->cur, id),
				majority_bit(&c->next, id) };
	bool full = get_num(b, 1);
	struct majority_replies *got;
	struct register_entry e;
	int cmp, i;

	register_get_entry(b, &e);
	if (!rbuf_done(b) || !op || !majority_includes(c, id))
		return;
	got = op->state;
	op->full |= full;
	cmp = register_found(op, &e);
	for (i = 0; i < 2; i++) {
		got->replied[i] |= bits[i];
		if (cmp > 0)
			got->newest[i] = 0;
		if (cmp >= 0)
			got->newest[i] |= bits[i];
	}
	if (quorum(c, got->replied))
		register_phase_done(op, quorum(c, got->newest)); /* Q1 */
}

void majority_datagram(struct gsock_register *r, struct kit_addr from,
		       unsigned int type, struct rbuf *b)
{
	struct majority *m = r->state;
	struct majority_config c;

	if (type == MAJORITY_REPLY) {
		count_reply(r, b);
	} else if (type == MAJORITY_NEWER) {
		/* Q3: only servers have seen the serial. */
		if (!register_find(r, get_num(b, 8)))
			return;
		majority_get_config(b, &c);
		/* Q3: earlier replies may precede the copying of the registers. */
		if (rbuf_done(b) && majority_learn(&m->known, &c))
			register_restart_all(r);
	} else if (r->server && type <= MAJORITY_PROPAGATE) {
		serve(r, from, type == MAJORITY_PROPAGATE, b);
	}
}
