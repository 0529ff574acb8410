// SPDX-License-Identifier: LGPL-2.1-or-later
/* Rounds, and peer sampling by Cyclon; rules G1 to G3 of toolkit.rst. */
#include <errno.h>
#include "gossip/gossip.h"

/* Entries that a shuffle exchanges. */
#define SHUFFLE 8
/* The lifetime of an entry. Its holder normally uses it up after GOSSIP_SAMPLE rounds. */
#define SAMPLE_ROUNDS 30
/* One shuffle in so many goes to a member of the kernel's choice. */
#define ANYCAST_ROUNDS 8

uint32_t gossip_random(struct gossip *g, uint32_t n)
{
	g->random += 0x9e3779b97f4a7c15;
	return gossip_mix(g->random) % n;
}

bool gossip_send(struct gossip *g, const struct kit_addr *to, struct wbuf *b)
{
	struct kit_dest dest = { to, .any = !to, .order = GROUP_ORDER_LOSSY };
	int err = b->failed ? 0 : kit_send(g->sock, &dest, b->data, b->len);

	free(b->data);
	return err != -EHOSTUNREACH && err != -EINVAL;
}

void gossip_put_addr(struct wbuf *b, struct kit_addr addr)
{
	put_num(b, (uint64_t)addr.node << 32 | addr.port, 8);
	put_num(b, addr.inc, 8);
}

struct kit_addr gossip_get_addr(struct rbuf *b)
{
	uint64_t socket = get_num(b, 8);

	return (struct kit_addr){ socket >> 32, socket, get_num(b, 8) };
}

/*
 * The age is a time. An age in rounds would not grow while an entry moves from members
 * whose round is about to begin to members whose round has just begun.
 */
void gossip_put_entry(struct gossip *g, struct wbuf *b,
		      const struct gossip_entry *e)
{
	uint64_t age = kit_now(g->loop) - e->seen;

	gossip_put_addr(b, e->addr);
	put_num(b, age < UINT32_MAX ? age : UINT32_MAX, 4);
}

bool gossip_get_entry(struct gossip *g, struct rbuf *b, struct gossip_entry *e)
{
	*e = gossip_fresh(g, gossip_get_addr(b));
	e->seen -= (int64_t)get_num(b, 4);
	return !b->failed;
}

static struct gossip_entry *find(struct gossip *g, struct kit_addr addr)
{
	unsigned int i;

	for (i = 0; i < g->sampled; i++)
		if (kit_addr_equal(g->sample[i].addr, addr))
			return &g->sample[i];
	return NULL;
}

void gossip_forget(struct gossip *g, struct kit_addr addr)
{
	struct gossip_entry *e = find(g, addr);

	if (e)
		*e = g->sample[--g->sampled];
}

/* Add @e. In a full sample it replaces one of the first @sent entries; return the rest. */
static unsigned int merge(struct gossip *g, struct gossip_entry e,
			  unsigned int sent)
{
	struct gossip_entry *known = find(g, e.addr);

	/* G2: members would otherwise keep returning an expired entry to each other. */
	if (kit_addr_equal(e.addr, g->self) ||
	    e.seen < gossip_ago(g, SAMPLE_ROUNDS))
		return sent;
	if (known)
		known->seen = e.seen > known->seen ? e.seen : known->seen;
	else if (g->sampled < GOSSIP_SAMPLE)
		g->sample[g->sampled++] = e;
	else if (sent)
		g->sample[--sent] = e;
	return sent;
}

/* Move @n random entries to the front of the sample, and send them. */
static bool send_entries(struct gossip *g, int type, const struct kit_addr *to,
			 unsigned int n)
{
	struct gossip_entry e;
	struct wbuf b = {};
	unsigned int i, j;

	put_num(&b, type, 1);
	for (i = 0; i < n && i < g->sampled; i++) {
		j = i + gossip_random(g, g->sampled - i);
		e = g->sample[j];
		g->sample[j] = g->sample[i];
		g->sample[i] = e;
		gossip_put_entry(g, &b, &e);
	}
	return gossip_send(g, to, &b);
}

static void shuffle(struct gossip *g)
{
	/* G3: a small sample may belong to a fragment of a minority. */
	bool any = !(g->rounds %
		     (g->sampled < GOSSIP_SAMPLE / 2 ? 2 : ANYCAST_ROUNDS));
	struct gossip_entry oldest;
	unsigned int i;

	while (g->sampled && !any) {
		oldest = g->sample[0];
		for (i = 1; i < g->sampled; i++)
			if (g->sample[i].seen < oldest.seen)
				oldest = g->sample[i];
		/* G1 */
		gossip_forget(g, oldest.addr);
		if (send_entries(g, GOSSIP_SHUFFLE, &oldest.addr, SHUFFLE - 1))
			return;
	}
	send_entries(g, GOSSIP_SHUFFLE, NULL, SHUFFLE - 1);
}

bool gossip_message(struct gossip *g, const struct kit_msg *msg)
{
	struct gossip_entry e, sender = gossip_fresh(g, msg->from);
	struct rbuf b = rbuf_of(msg->data, msg->len);
	unsigned int type = get_num(&b, 1), sent = SHUFFLE - 1;

	if (type == GOSSIP_SHUFFLE) {
		send_entries(g, GOSSIP_SHUFFLE_REPLY, &msg->from, SHUFFLE);
		sent = merge(g, sender, SHUFFLE);
	} else if (type != GOSSIP_SHUFFLE_REPLY) {
		return false;
	}
	while (gossip_get_entry(g, &b, &e))
		sent = merge(g, e, sent);
	/* In a small group, the shuffle would otherwise leave a gap in the sample. */
	merge(g, sender, 0);
	return true;
}

static void next_round(struct kit_timer *timer)
{
	struct gossip *g = container_of(timer, struct gossip, timer);
	int64_t expired = gossip_ago(g, SAMPLE_ROUNDS);
	unsigned int i = g->sampled;

	kit_timer_start(g->loop, timer, g->round_ms);
	g->rounds++;
	/* G2 */
	while (i--)
		if (g->sample[i].seen < expired)
			g->sample[i] = g->sample[--g->sampled];
	if (g->on_round)
		g->on_round(g);
	shuffle(g);
}

void gossip_view(struct gossip *g, const struct group_event *ev,
		 const struct group_member *members)
{
	const struct group_member *m;
	unsigned int i;

	if (!ev->members)
		return;
	g->self = kit_addr_of(&members[ev->rank]);
	g->view_size = ev->members;
	/* To search the list of those that left would take more than constant time. */
	if (ev->left)
		g->sampled = 0;
	for (i = 0; i < 2 * GOSSIP_SAMPLE && g->sampled < GOSSIP_SAMPLE; i++) {
		m = &members[gossip_random(g, ev->members)];
		merge(g, gossip_fresh(g, kit_addr_of(m)), 0);
	}
	if (!g->timer.pending)
		kit_timer_start(g->loop, &g->timer,
				gossip_random(g, g->round_ms));
}

void gossip_init(struct gossip *g, struct gsock_loop *loop,
		 struct kit_sock *sock, uint32_t round_ms)
{
	*g = (struct gossip){ loop, sock, round_ms, .timer.fn = next_round,
			      .random = kit_random(loop) };
	g->rounds = gossip_random(g, ANYCAST_ROUNDS);
}

void gossip_stop(struct gossip *g)
{
	if (g->loop)
		kit_timer_stop(g->loop, &g->timer);
}
