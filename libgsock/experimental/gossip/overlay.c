// SPDX-License-Identifier: LGPL-2.1-or-later
/* A ring and a tree by T-Man; rules G12 and G13 of toolkit.rst. */
#include <sys/param.h>
#include "gossip/member.h"

/* The partner of a round is one of so many nearest members on one side. */
#define NEAREST 3

static void learn(struct gsock_gossip *m, struct gossip_entry e)
{
	uint64_t self = gossip_position(m->g.self), half = self / 2;
	uint64_t pos = gossip_position(e.addr);

	if (pos == self)
		return;
	gossip_table_add(m, GOSSIP_SUCCESSORS, e, pos - self);
	gossip_table_add(m, GOSSIP_PREDECESSORS, e, self - pos);
	/* G13 */
	if (pos < self)
		gossip_table_add(m, GOSSIP_PARENTS, e,
				 pos > half ? pos - half : half - pos);
}

/* The parents are included because neighbors on the ring have nearly the same ones. */
static bool send_neighbors(struct gsock_gossip *m, int type, struct kit_addr to)
{
	struct wbuf b = {};
	int kind;

	put_num(&b, type, 1);
	for (kind = 0; kind <= GOSSIP_PARENTS && type != GOSSIP_CHILD; kind++)
		gossip_table_put(m, &b, kind, GSOCK_GOSSIP_PEERS_MAX);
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

	/* G12 */
	for (i = 0; i < m->g.sampled; i++)
		learn(m, m->g.sample[i]);
	for (i = 0; i < contacts->n; i++)
		learn(m, contacts->entries[i]);
	while (side->n) {
		i = gossip_random(&m->g, MIN(side->n, NEAREST));
		if (send_neighbors(m, GOSSIP_RING, side->entries[i].addr))
			break;
	}
	while (parents->n)
		if (send_neighbors(m, GOSSIP_CHILD, parents->entries->addr))
			break;
}

void gossip_overlay_message(struct gsock_gossip *m, int type,
			    struct kit_addr from, struct rbuf *b)
{
	struct gossip_entry e = gossip_fresh(&m->g, from);

	if (type != GOSSIP_NEIGHBORS)
		send_neighbors(m, GOSSIP_NEIGHBORS, from);
	if (type == GOSSIP_CHILD)
		gossip_table_add(m, GOSSIP_CHILDREN, e, gossip_position(from));
	do
		learn(m, e);
	while (gossip_get_entry(&m->g, b, &e));
}
