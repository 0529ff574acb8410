// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Rounds, and peer sampling by Cyclon; rules G1 to G3 of experimental.rst.
 *
 * An entry of the sample has a member's address, and the time at which that
 * member created it. A shuffle exchanges some entries with one partner, which
 * keeps the samples random and current even when no view is delivered.
 */
#include <errno.h>
#include <sys/param.h>
#include "gossip/gossip.h"

/* Entries that a shuffle exchanges. */
#define SHUFFLE 8
/* The lifetime of an entry. Its holder normally uses it up after GOSSIP_SAMPLE rounds. */
#define SAMPLE_ROUNDS 30
/* One shuffle in so many goes to a member of the kernel's choice: normally, and if sparse. */
#define ANYCAST_ROUNDS 8
#define ANYCAST_ROUNDS_SPARSE 2
/* The increment of SplitMix64. */
#define GOLDEN_GAMMA 0x9e3779b97f4a7c15

uint32_t gossip_random(struct gossip *g, uint32_t n)
{
	g->random += GOLDEN_GAMMA;
	return gossip_mix(g->random) % n;
}

bool gossip_send(struct gossip *g, const struct kit_addr *to, struct wbuf *b)
{
	struct kit_dest dest = { .to = to,
				 .any = !to,
				 .order = GROUP_ORDER_LOSSY };
	int err = b->failed ? 0 : kit_send(g->sock, &dest, b->data, b->len);

	free(b->data);

	/* Any other failure, and a lack of memory, count as the loss of a datagram. */
	return err != -EHOSTUNREACH && err != -EINVAL;
}

void gossip_put_addr(struct wbuf *b, struct kit_addr addr)
{
	put_num(b, (uint64_t)addr.node << 32 | addr.port, 8);
	put_num(b, addr.inc, 8);
}

struct kit_addr gossip_get_addr(struct rbuf *b)
{
	uint64_t node_and_port = get_num(b, 8);

	return (struct kit_addr){ .node = node_and_port >> 32,
				  .port = node_and_port,
				  .inc = get_num(b, 8) };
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
	put_num(b, MIN(age, UINT32_MAX), 4);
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

/*
 * Add @e to the sample. If that is full, @e replaces one of the first @sent entries, which
 * a shuffle has given away. Return how many of those are left.
 */
static unsigned int merge(struct gossip *g, struct gossip_entry e,
			  unsigned int sent)
{
	struct gossip_entry *known = find(g, e.addr);

	if (kit_addr_equal(e.addr, g->self))
		return sent;

	/* Members would otherwise keep returning an expired entry to each other (G2). */
	if (e.seen < gossip_ago(g, SAMPLE_ROUNDS))
		return sent;

	if (known)
		known->seen = MAX(e.seen, known->seen);
	else if (g->sampled < GOSSIP_SAMPLE)
		g->sample[g->sampled++] = e;
	else if (sent)
		g->sample[--sent] = e;
	return sent;
}

/*
 * Move @n random entries to the front of the sample, where merge() replaces them, and send
 * them. Return as gossip_send().
 */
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

/*
 * Return whether this round's shuffle goes to any member of the view. Without such rounds,
 * the sides of a partition that no view has reported would never merge (G3).
 */
static bool is_anycast_round(const struct gossip *g)
{
	/* A sparse sample may belong to a fragment of a minority. */
	bool sparse = g->sampled < GOSSIP_SAMPLE / 2;

	return g->rounds % (sparse ? ANYCAST_ROUNDS_SPARSE : ANYCAST_ROUNDS) ==
	       0;
}

/* The sample must not be empty. */
static struct kit_addr oldest_member(const struct gossip *g)
{
	struct gossip_entry oldest = g->sample[0];

	for (unsigned int i = 1; i < g->sampled; i++)
		if (g->sample[i].seen < oldest.seen)
			oldest = g->sample[i];
	return oldest.addr;
}

/* Begin a shuffle. The message implies one more entry, a new one for this member. */
static void shuffle(struct gossip *g)
{
	bool anycast = is_anycast_round(g);

	/*
	 * A shuffle uses up the oldest entry, so that all members are in about equally
	 * many samples (G1). If its member has left, try the next.
	 */
	while (!anycast && g->sampled) {
		struct kit_addr partner = oldest_member(g);

		gossip_forget(g, partner);
		if (send_entries(g, GOSSIP_SHUFFLE, &partner, SHUFFLE - 1))
			return;
	}

	send_entries(g, GOSSIP_SHUFFLE, NULL, SHUFFLE - 1);
}

bool gossip_message(struct gossip *g, const struct kit_msg *msg)
{
	struct gossip_entry e, sender = gossip_fresh(g, msg->from);
	struct rbuf b = rbuf_of(msg->data, msg->len);
	unsigned int type = get_num(&b, 1), sent;

	if (type == GOSSIP_SHUFFLE) {
		/* Reply first, so that the sender does not get its own entries back. */
		send_entries(g, GOSSIP_SHUFFLE_REPLY, &msg->from, SHUFFLE);
		sent = merge(g, sender, SHUFFLE);
	} else if (type == GOSSIP_SHUFFLE_REPLY) {
		sent = SHUFFLE - 1;
	} else {
		return false;
	}

	while (gossip_get_entry(g, &b, &e))
		sent = merge(g, e, sent);

	/* In a small group, the shuffle would otherwise leave a gap in the sample. */
	merge(g, sender, 0);
	return true;
}

/* Without expiry, shuffles would copy a failed member's entries faster than they end (G2). */
static void remove_expired(struct gossip *g)
{
	int64_t expired = gossip_ago(g, SAMPLE_ROUNDS);
	unsigned int i = g->sampled;

	/* Go backwards, since the last entry fills each gap. */
	while (i--)
		if (g->sample[i].seen < expired)
			g->sample[i] = g->sample[--g->sampled];
}

static void next_round(struct kit_timer *timer)
{
	struct gossip *g = container_of(timer, struct gossip, timer);

	remove_expired(g);
	kit_timer_start(g->loop, timer, g->round_ms);
	g->rounds++;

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

	/* Fill the sample. The draws are bounded, since a small group cannot fill it. */
	for (i = 0; i < 2 * GOSSIP_SAMPLE && g->sampled < GOSSIP_SAMPLE; i++) {
		m = &members[gossip_random(g, ev->members)];
		merge(g, gossip_fresh(g, kit_addr_of(m)), 0);
	}

	/* A random delay keeps the rounds of the members apart. */
	if (!g->timer.pending)
		kit_timer_start(g->loop, &g->timer,
				gossip_random(g, g->round_ms));
}

void gossip_init(struct gossip *g, struct gsock_loop *loop,
		 struct kit_sock *sock, uint32_t round_ms)
{
	*g = (struct gossip){ .loop = loop,
			      .sock = sock,
			      .round_ms = round_ms,
			      .timer.fn = next_round,
			      .random = kit_random(loop) };

	/* Members that start together do not all send their anycasts in the same round. */
	g->rounds = gossip_random(g, ANYCAST_ROUNDS);
}

void gossip_stop(struct gossip *g)
{
	if (g->loop)
		kit_timer_stop(g->loop, &g->timer);
}
