// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A ring and a tree by T-Man; rules G12 and G13 of experimental.rst.
 *
 * Each table ranks the members that this one hears of by a distance between
 * positions, and keeps the nearest. Near members know still nearer ones, so
 * exchanging tables with them converges. The sample (sample.c) and the contacts
 * (lookup.c) supply members from everywhere.
 */
#include <sys/param.h>
#include "gossip/member.h"

/* The partner of a round is one of so many nearest members on one side. */
#define NEAREST 3

/* Offer @e to each table of the overlays, which keeps it if it ranks well enough. */
static void learn(struct gsock_gossip *m, struct gossip_entry e)
{
	uint64_t self = gossip_position(m->g.self), half = self / 2;
	uint64_t pos = gossip_position(e.addr);

	if (pos == self)
		return;

	/* The differences wrap around, as the ring does. */
	gossip_table_add(m, GOSSIP_SUCCESSORS, e, pos - self);
	gossip_table_add(m, GOSSIP_PREDECESSORS, e, self - pos);

	/*
	 * A parent has a lower position, so there is no cycle. The best is nearest to
	 * half of the own position, so the depth of the tree is logarithmic (G13).
	 */
	if (pos < self)
		gossip_table_add(m, GOSSIP_PARENTS, e,
				 pos > half ? pos - half : half - pos);
}

/* Send the tables of the overlays, or for GOSSIP_CHILD none. Return as gossip_send_to(). */
static bool send_neighbors(struct gsock_gossip *m, int type, struct kit_addr to)
{
	struct wbuf b = {};

	put_num(&b, type, 1);
	if (type != GOSSIP_CHILD) {
		gossip_table_put(m, &b, GOSSIP_SUCCESSORS,
				 GSOCK_GOSSIP_PEERS_MAX);
		gossip_table_put(m, &b, GOSSIP_PREDECESSORS,
				 GSOCK_GOSSIP_PEERS_MAX);
		/* Neighbors on the ring have nearly the same parents. */
		gossip_table_put(m, &b, GOSSIP_PARENTS, GSOCK_GOSSIP_PEERS_MAX);
	}
	return gossip_send_to(m, to, &b);
}

void gossip_overlay_round(struct gsock_gossip *m)
{
	const struct gossip_table *parents = &m->tables[GOSSIP_PARENTS];
	const struct gossip_table *contacts = &m->tables[GOSSIP_GROUPS];
	const struct gossip_table *side =
		&m->tables[m->g.rounds % 2 ? GOSSIP_SUCCESSORS :
					     GOSSIP_PREDECESSORS];
	unsigned int i;

	/* Rank random members too. Otherwise two complete rings would never merge (G12). */
	for (i = 0; i < m->g.sampled; i++)
		learn(m, m->g.sample[i]);
	for (i = 0; i < contacts->n; i++)
		learn(m, contacts->entries[i]);

	/*
	 * Exchange tables with a near neighbor, on each side by turns. A failed send
	 * removes its recipient from the tables, so both loops end.
	 */
	while (side->n) {
		i = gossip_random(&m->g, MIN(side->n, NEAREST));
		if (send_neighbors(m, GOSSIP_RING, side->entries[i].addr))
			break;
	}

	/* Report to the best parent, which lists this member as a child. */
	while (parents->n)
		if (send_neighbors(m, GOSSIP_CHILD, parents->entries[0].addr))
			break;
}

void gossip_overlay_message(struct gsock_gossip *m, int type,
			    struct kit_addr from, struct rbuf *b)
{
	struct gossip_entry e, sender = gossip_fresh(&m->g, from);

	/* GOSSIP_NEIGHBORS is the reply to the other two types. */
	if (type != GOSSIP_NEIGHBORS)
		send_neighbors(m, GOSSIP_NEIGHBORS, from);
	if (type == GOSSIP_CHILD)
		gossip_table_add(m, GOSSIP_CHILDREN, sender,
				 gossip_position(from));

	learn(m, sender);
	while (gossip_get_entry(&m->g, b, &e))
		learn(m, e);
}
