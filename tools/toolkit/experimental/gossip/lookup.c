// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Lookup by Kelips; rules G14 to G16 of experimental.rst.
 *
 * An offer is a name with data, which stays with its owner. A member's position
 * puts it in an affinity group. The members of an affinity group replicate an
 * index from the hashes of its names to their owners. Each member knows one
 * contact in each affinity group, so a query goes to a contact, and from there
 * to the owner.
 *
 * An entry's rank is the affinity group of a contact, or the hash of a name.
 */
#include <errno.h>
#include "gossip/member.h"

/*
 * The top bits of a position or of a name's hash select one of 64 affinity groups. That is
 * the square root of the size of the largest group.
 */
#define GROUP_BITS 6
#define GROUPS (1 << GROUP_BITS)
#define GROUP_OF(hash) ((hash) >> (64 - GROUP_BITS))
/* What fits into a datagram. */
#define CONTACTS_SENT 50
#define OWNERS_SENT 36
/* A reader's query takes three hops; one more makes up for a missing contact. */
#define HOPS_MAX 4
#define REPEAT_MS 250

/**
 * struct query - a lookup on its way
 * @id: a random number, which the reply repeats
 * @hops: datagrams that have carried it so far
 * @origin: the requester
 * @name: what it looks for
 */
struct query {
	uint64_t id;
	uint8_t hops;
	struct kit_addr origin;
	const char *name;
};

/**
 * struct gossip_lookup - a call of gsock_gossip_find()
 * @link: in the list of @m
 * @m: the requester
 * @id: see struct query
 * @timer: sends the query
 * @deadline: when to give up
 * @done: the caller's callback
 * @arg: its argument
 * @name: the name
 */
struct gossip_lookup {
	LIST_ENTRY(gossip_lookup) link;
	struct gsock_gossip *m;
	uint64_t id;
	struct kit_timer timer;
	uint64_t deadline;
	void (*done)(void *arg, const struct gsock_gossip_item *item);
	void *arg;
	char name[GSOCK_GOSSIP_NAME_MAX + 1];
};

/* ---- contacts and the index ---- */

static uint64_t hash_name(const char *name)
{
	uint64_t hash = 0;

	while (*name)
		hash = gossip_mix(hash + (uint8_t)*name++);
	return hash;
}

/*
 * Return the contact of the affinity group that indexes @hash, or NULL if that is this
 * member's own. A hash belongs to the first affinity group, from its own on, that has a
 * member. Otherwise most names of a small group would have no index (G14).
 */
static const struct gossip_entry *contact(struct gsock_gossip *m, uint64_t hash)
{
	const struct gossip_table *t = &m->tables[GOSSIP_GROUPS];
	uint64_t own = GROUP_OF(gossip_position(m->g.self));
	uint64_t group = GROUP_OF(hash);
	uint64_t to_contact, to_own;
	const struct gossip_entry *e;

	if (!t->n)
		return NULL;

	/* The first affinity group follows the last. */
	e = &t->entries[gossip_table_search(t, group) % t->n];
	to_contact = (e->rank - group) % GROUPS;
	to_own = (own - group) % GROUPS;
	return to_contact < to_own ? e : NULL;
}

static const struct gossip_entry *entry_at(struct gsock_gossip *m,
					   enum gossip_kind kind, uint64_t rank)
{
	const struct gossip_table *t = &m->tables[kind];
	unsigned int i = gossip_table_search(t, rank);

	return i < t->n && t->entries[i].rank == rank ? &t->entries[i] : NULL;
}

static void learn_contact(struct gsock_gossip *m, struct gossip_entry e)
{
	if (!kit_addr_equal(e.addr, m->g.self))
		gossip_table_add(m, GOSSIP_GROUPS, e,
				 GROUP_OF(gossip_position(e.addr)));
}

static void send_table(struct gsock_gossip *m, int type, struct kit_addr to)
{
	struct wbuf b = {};

	put_num(&b, type, 1);
	if (type == GOSSIP_INDEX || type == GOSSIP_INDEX_REPLY)
		gossip_table_put(m, &b, GOSSIP_OWNERS, OWNERS_SENT);
	else
		gossip_table_put(m, &b, GOSSIP_GROUPS, CONTACTS_SENT);
	gossip_send_to(m, to, &b);
}

/* Tell the affinity group of @name that this member offers it. */
static void announce(struct gsock_gossip *m, const char *name)
{
	struct gossip_entry self = gossip_fresh(&m->g, m->g.self);
	uint64_t hash = hash_name(name);
	const struct gossip_entry *e;

	/* A failed send removes the contact, so that the next one is tried. */
	for (e = contact(m, hash); e; e = contact(m, hash)) {
		struct wbuf b = {};

		/* An announcement is an index of one entry, to which there is no reply. */
		put_num(&b, GOSSIP_INDEX_REPLY, 1);
		put_num(&b, hash, 8);
		gossip_put_entry(&m->g, &b, &self);
		if (gossip_send_to(m, e->addr, &b))
			return;
	}

	/* The name belongs to this member's own affinity group. */
	gossip_table_add(m, GOSSIP_OWNERS, self, hash);
}

void gossip_lookup_round(struct gsock_gossip *m)
{
	struct gossip *g = &m->g;
	const struct gossip_entry *mate;
	unsigned int i;

	/* Take contacts from the sample, and exchange them with a random member. */
	for (i = 0; i < g->sampled; i++)
		learn_contact(m, g->sample[i]);
	if (g->sampled)
		send_table(m, GOSSIP_CONTACTS,
			   g->sample[gossip_random(g, g->sampled)].addr);

	/* Announce the offers by turns, or their entries in the index would expire (G15). */
	if (m->offered)
		announce(m, m->offers[g->rounds % m->offered]->name);

	/* Replicate the index within the own affinity group. */
	mate = entry_at(m, GOSSIP_GROUPS, GROUP_OF(gossip_position(g->self)));
	if (mate)
		send_table(m, GOSSIP_INDEX, mate->addr);
}

/* ---- offers ---- */

/* Return the index of the offer of @name, or m->offered. */
static unsigned int find_offer(struct gsock_gossip *m, const char *name)
{
	unsigned int i = 0;

	while (i < m->offered && strcmp(m->offers[i]->name, name))
		i++;
	return i;
}

static int check_name(struct gsock_gossip *m, const char *name, size_t len)
{
	if (*name && strlen(name) <= GSOCK_GOSSIP_NAME_MAX &&
	    len <= GSOCK_GOSSIP_DATA_MAX)
		return 0;
	return kit_fail(m->g.loop, -EINVAL,
			"a name has 1 to %d bytes, and its data up to %d",
			GSOCK_GOSSIP_NAME_MAX, GSOCK_GOSSIP_DATA_MAX);
}

static void withdraw_offer(struct gsock_gossip *m, const char *name)
{
	unsigned int i = find_offer(m, name);

	if (i == m->offered)
		return;
	free(m->offers[i]);
	m->offers[i] = m->offers[--m->offered];
}

/* Add an offer, or replace that of the same @name. */
static int store_offer(struct gsock_gossip *m, const char *name,
		       const void *data, size_t len)
{
	unsigned int i = find_offer(m, name);
	bool is_new = i == m->offered;
	struct gossip_offer *o;

	if (i == GSOCK_GOSSIP_OFFERS_MAX)
		return kit_fail(m->g.loop, -ENOSPC,
				"a member has up to %d offers",
				GSOCK_GOSSIP_OFFERS_MAX);

	o = realloc(is_new ? NULL : m->offers[i], sizeof(*o) + len);
	if (!o)
		return kit_fail(m->g.loop, -ENOMEM, "out of memory");
	strcpy(o->name, name);
	memcpy(o->data, data, len);
	o->len = len;

	m->offers[i] = o;
	if (is_new)
		m->offered++;
	return 0;
}

int gsock_gossip_offer(struct gsock_gossip *m, const char *name,
		       const void *data, size_t len)
{
	int err;

	if (m->reader)
		return kit_fail(m->g.loop, -EOPNOTSUPP,
				"a reader cannot offer: join the group");
	if (check_name(m, name, len))
		return -EINVAL;

	if (!data) {
		withdraw_offer(m, name);
		return 0;
	}

	err = store_offer(m, name, data, len);
	if (err)
		return err;

	/* A member that is still joining announces the offer in one of its rounds. */
	if (!m->state)
		announce(m, name);
	return 0;
}

/* ---- queries ---- */

/* Pass @q on to @to, or to any member for NULL. Return false if @to does not exist. */
static bool forward(struct gsock_gossip *m, const struct query *q,
		    const struct gossip_entry *to)
{
	struct wbuf b = {};

	put_num(&b, GOSSIP_FIND, 1);
	put_num(&b, q->id, 8);
	put_num(&b, q->hops + 1, 1);
	gossip_put_addr(&b, q->origin);
	put_text(&b, q->name);

	if (!to)
		return gossip_send(&m->g, NULL, &b);
	return gossip_send_to(m, to->addr, &b);
}

static void reply(struct gsock_gossip *m, const struct query *q,
		  const struct gossip_offer *o)
{
	struct gsock_gossip_peer self;
	struct wbuf b = {};

	/* A reader has no view, and could not look the owner's identity up. */
	gossip_identify(m, m->g.self, &self);
	put_num(&b, GOSSIP_FOUND, 1);
	put_num(&b, q->id, 8);
	put_num(&b, q->hops, 1);
	put_num(&b, self.pid, 4);
	put_text(&b, self.host);
	put_blob(&b, o->data, o->len);
	gossip_send(&m->g, &q->origin, &b);
}

/*
 * Reply to @q if this member offers the name. Otherwise pass it to the affinity group of
 * the name or, within that group, to the owner. There is no negative reply (G16).
 */
static void route(struct gsock_gossip *m, const struct query *q)
{
	unsigned int i = find_offer(m, q->name);
	uint64_t hash = hash_name(q->name);
	const struct gossip_entry *next;

	if (i < m->offered) {
		reply(m, q, m->offers[i]);
		return;
	}

	/* The query for a withdrawn offer would go back and forth between contact and owner. */
	if (q->hops >= HOPS_MAX)
		return;

	/* A failed send removes its recipient from the tables, so that another is tried. */
	do {
		next = contact(m, hash);
		if (!next)
			next = entry_at(m, GOSSIP_OWNERS, hash);
	} while (next && !forward(m, q, next));
}

static void lookup_free(struct gossip_lookup *l)
{
	kit_timer_stop(l->m->g.loop, &l->timer);
	LIST_REMOVE(l, link);
	free(l);
}

/* Return the error with which @l must end now, or 0. */
static int lookup_error(const struct gossip_lookup *l)
{
	struct gsock_gossip *m = l->m;
	int err = gsock_gossip_state(m);

	/* Unless the handle has failed, the lookup goes on until its deadline. */
	if (!err || err == -EINPROGRESS)
		err = kit_now(m->g.loop) > l->deadline ? -ENOENT : 0;

	if (err == -ENOENT)
		kit_fail(m->g.loop, 0, "no member that offers '%s' has replied",
			 l->name);
	return err;
}

/* Send the query, for the first time or again, or give up. */
static void lookup_timer(struct kit_timer *timer)
{
	struct gossip_lookup *l =
		container_of(timer, struct gossip_lookup, timer);
	struct gsock_gossip *m = l->m;
	struct query q = { .id = l->id, .origin = m->g.self, .name = l->name };
	struct gsock_gossip_item item = { .error = lookup_error(l) };

	if (item.error) {
		l->done(l->arg, &item);
		lookup_free(l);
		return;
	}

	/* A reader has no tables, and leaves the routing to any member. */
	kit_timer_start(m->g.loop, timer, REPEAT_MS);
	if (m->reader)
		forward(m, &q, NULL);
	else if (!m->state)
		route(m, &q);
}

int gsock_gossip_find(struct gsock_gossip *m, const char *name,
		      uint32_t timeout_ms,
		      void (*done)(void *arg,
				   const struct gsock_gossip_item *item),
		      void *arg)
{
	struct gsock_loop *loop = m->g.loop;
	struct gossip_lookup *l;

	if (check_name(m, name, 0))
		return -EINVAL;

	l = malloc(sizeof(*l));
	if (!l)
		return kit_fail(loop, -ENOMEM, "out of memory");
	*l = (struct gossip_lookup){ .m = m,
				     .id = kit_random(loop),
				     .timer.fn = lookup_timer,
				     .deadline = kit_now(loop) + timeout_ms,
				     .done = done,
				     .arg = arg };
	strcpy(l->name, name);

	LIST_INSERT_HEAD(&m->lookups, l, link);
	kit_timer_start(loop, &l->timer, 0);
	return 0;
}

void gsock_gossip_cancel(struct gsock_gossip *m, void *arg)
{
	struct gossip_lookup *l, *next;

	for (l = LIST_FIRST(&m->lookups); l; l = next) {
		next = LIST_NEXT(l, link);
		if (l->arg == arg)
			lookup_free(l);
	}
}

static void receive_query(struct gsock_gossip *m, struct kit_addr from,
			  struct rbuf *b)
{
	struct query q;

	q.id = get_num(b, 8);
	q.hops = get_num(b, 1);
	q.origin = gossip_get_addr(b);
	q.name = get_text(b, GSOCK_GOSSIP_NAME_MAX);
	if (!rbuf_done(b))
		return;

	/* A reader does not know its address, so the first recipient fills that in. */
	if (q.hops == 1)
		q.origin = from;
	route(m, &q);
}

static void receive_reply(struct gsock_gossip *m, struct kit_addr from,
			  struct rbuf *b)
{
	struct gsock_gossip_item item = { .owner = { from.node, from.port } };
	uint64_t id = get_num(b, 8);
	struct gossip_lookup *l;
	struct rbuf data;

	item.hops = get_num(b, 1);
	item.owner.pid = get_num(b, 4);
	strcpy(item.owner.host, get_text(b, GROUP_HOST_MAX));
	data = get_blob(b);
	item.data = data.data;
	item.len = data.len;
	if (!rbuf_done(b) || item.len > GSOCK_GOSSIP_DATA_MAX)
		return;

	LIST_FOREACH(l, &m->lookups, link) {
		if (l->id == id) {
			l->done(l->arg, &item);
			lookup_free(l);
			return;
		}
	}
}

static void receive_contacts(struct gsock_gossip *m, struct gossip_entry sender,
			     struct rbuf *b)
{
	struct gossip_entry e;

	learn_contact(m, sender);
	while (gossip_get_entry(&m->g, b, &e))
		learn_contact(m, e);
}

static void receive_index(struct gsock_gossip *m, struct rbuf *b)
{
	for (;;) {
		uint64_t hash = get_num(b, 8);
		struct gossip_entry owner;

		if (!gossip_get_entry(&m->g, b, &owner))
			return;

		/* Keep only the names that belong to the own affinity group. */
		if (!contact(m, hash))
			gossip_table_add(m, GOSSIP_OWNERS, owner, hash);
	}
}

void gossip_lookup_message(struct gsock_gossip *m, int type,
			   struct kit_addr from, struct rbuf *b)
{
	struct gossip_entry sender = gossip_fresh(&m->g, from);

	switch (type) {
	case GOSSIP_CONTACTS:
		send_table(m, GOSSIP_CONTACTS_REPLY, from);
		receive_contacts(m, sender, b);
		break;
	case GOSSIP_CONTACTS_REPLY:
		receive_contacts(m, sender, b);
		break;
	case GOSSIP_INDEX:
		send_table(m, GOSSIP_INDEX_REPLY, from);
		receive_index(m, b);
		break;
	case GOSSIP_INDEX_REPLY:
		receive_index(m, b);
		break;
	case GOSSIP_FIND:
		receive_query(m, from, b);
		break;
	case GOSSIP_FOUND:
		receive_reply(m, from, b);
		break;
	}
}

void gossip_lookup_free(struct gsock_gossip *m)
{
	while (!LIST_EMPTY(&m->lookups))
		lookup_free(LIST_FIRST(&m->lookups));
	while (m->offered)
		free(m->offers[--m->offered]);
}
