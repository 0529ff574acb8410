// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The tables of the overlays and of lookup: ranked, bounded, and with entries
 * that expire.
 *
 * An entry names a member, and was created by it at the time "seen". A full
 * table keeps the lowest ranks.
 */
#include "gossip/member.h"

/*
 * The size of each table, and the lifetime of its entries. Without a lifetime, the
 * neighbors of a failed member would keep telling each other about it (G11).
 */
static const struct {
	unsigned int max;
	unsigned int rounds;
} limits[GOSSIP_TABLES] = {
	[GOSSIP_SUCCESSORS] = { 8, 12 },
	[GOSSIP_PREDECESSORS] = { 8, 12 },
	[GOSSIP_PARENTS] = { 4, 12 },
	[GOSSIP_CHILDREN] = { GSOCK_GOSSIP_PEERS_MAX, 6 },
	[GOSSIP_GROUPS] = { 64, 20 },
	[GOSSIP_OWNERS] = { 1024, 300 },
};

unsigned int gossip_table_search(const struct gossip_table *t, uint64_t rank)
{
	unsigned int low = 0, high = t->n, mid;

	while (low < high) {
		mid = (low + high) / 2;
		if (t->entries[mid].rank < rank)
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

void gossip_table_add(struct gsock_gossip *m, enum gossip_kind kind,
		      struct gossip_entry e, uint64_t rank)
{
	struct gossip_table *t = &m->tables[kind];
	unsigned int i = gossip_table_search(t, rank);
	struct gossip_entry *grown;

	e.rank = rank;
	if (i == limits[kind].max ||
	    e.seen < gossip_ago(&m->g, limits[kind].rounds))
		return;

	/* Of two entries with one rank, the younger stays. */
	if (i < t->n && t->entries[i].rank == rank) {
		if (e.seen >= t->entries[i].seen)
			t->entries[i] = e;
		return;
	}

	if (t->n < limits[kind].max) {
		/* Without memory the entry is lost, like its datagram could have been. */
		grown = reallocarray(t->entries, t->n + 1, sizeof(e));
		if (!grown)
			return;
		t->entries = grown;
		t->n++;
	}

	/* Make room at @i. In a table that has not grown, this drops the last entry. */
	memmove(t->entries + i + 1, t->entries + i, (t->n - 1 - i) * sizeof(e));
	t->entries[i] = e;
}

void gossip_tables_purge(struct gsock_gossip *m, const struct kit_addr *gone)
{
	for (unsigned int kind = 0; kind < GOSSIP_TABLES; kind++) {
		int64_t expired = gossip_ago(&m->g, limits[kind].rounds);
		struct gossip_table *t = &m->tables[kind];
		unsigned int kept = 0;

		for (unsigned int i = 0; i < t->n; i++) {
			struct gossip_entry e = t->entries[i];
			bool is_gone = gone && kit_addr_equal(e.addr, *gone);

			if (e.seen >= expired && !is_gone)
				t->entries[kept++] = e;
		}
		t->n = kept;
	}
}

void gossip_table_put(struct gsock_gossip *m, struct wbuf *b,
		      enum gossip_kind kind, unsigned int max)
{
	const struct gossip_table *t = &m->tables[kind];
	unsigned int first = gossip_random(&m->g, t->n ?: 1), i;
	const struct gossip_entry *e;

	for (i = 0; i < t->n && i < max; i++) {
		e = &t->entries[(first + i) % t->n];
		if (kind == GOSSIP_OWNERS)
			put_num(b, e->rank, 8);
		gossip_put_entry(&m->g, b, e);
	}
}

bool gossip_send_to(struct gsock_gossip *m, struct kit_addr to, struct wbuf *b)
{
	if (gossip_send(&m->g, &to, b))
		return true;

	gossip_forget(&m->g, to);
	gossip_tables_purge(m, &to);
	return false;
}
