/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* A member or reader of a gossip group, with its overlays and its index; see experimental.rst. */
#ifndef KIT_GOSSIP_MEMBER_H
#define KIT_GOSSIP_MEMBER_H

#include "gossip/aggregate.h"

enum {
	GOSSIP_RING = GOSSIP_READ_REPLY + 1,
	GOSSIP_CHILD,
	GOSSIP_NEIGHBORS,
	GOSSIP_CONTACTS,
	GOSSIP_CONTACTS_REPLY,
	GOSSIP_INDEX,
	GOSSIP_INDEX_REPLY,
	GOSSIP_FIND,
	GOSSIP_FOUND,
};

/* The tables, and the rank in each. The first four follow enum gsock_gossip_relation. */
enum gossip_kind {
	GOSSIP_SUCCESSORS, /* the distance on the ring, upwards */
	GOSSIP_PREDECESSORS, /* the distance on the ring, downwards */
	GOSSIP_PARENTS, /* the distance from half of the own position */
	GOSSIP_CHILDREN, /* the position */
	GOSSIP_GROUPS, /* the affinity group of which the entry is the contact */
	GOSSIP_OWNERS, /* the hash of the name that the entry offers */
	GOSSIP_TABLES
};

/* Soft state: @n entries with distinct ranks, lowest first. */
struct gossip_table {
	struct gossip_entry *entries;
	unsigned int n;
};

/* A name that this member offers, with @len bytes of @data. */
struct gossip_offer {
	char name[GSOCK_GOSSIP_NAME_MAX + 1];
	size_t len;
	uint8_t data[];
};

/**
 * struct gsock_gossip - a member or a reader
 * @g: the socket, the rounds and the sample; a reader has no view, and so no rounds
 * @aggregate: the aggregation
 * @reader: the socket is a client
 * @poll: makes a reader fetch the result
 * @state: see gsock_gossip_state()
 * @error: describes a final @state
 * @tables: by enum gossip_kind
 * @offers: the offers of this member
 * @offered: entries in @offers
 * @lookups: the lookups that await a reply
 */
struct gsock_gossip {
	struct gossip g;
	struct gossip_aggregate aggregate;
	bool reader;
	struct kit_timer poll;
	int state;
	char error[256];
	struct gossip_table tables[GOSSIP_TABLES];
	struct gossip_offer *offers[GSOCK_GOSSIP_OFFERS_MAX];
	unsigned int offered;
	LIST_HEAD(, gossip_lookup) lookups;
};

/* Return the position of a member on the ring. */
static inline uint64_t gossip_position(struct kit_addr addr)
{
	return gossip_mix(gossip_mix(addr.inc) +
			  ((uint64_t)addr.node << 32 | addr.port));
}

/* Describe the member @addr. Return false if the view does not have it. */
bool gossip_identify(struct gsock_gossip *m, struct kit_addr addr,
		     struct gsock_gossip_peer *peer);

/* ---- table.c ---- */

/* Return the index of the first entry that has at least @rank, or t->n. */
unsigned int gossip_table_search(const struct gossip_table *t, uint64_t rank);
/*
 * Add @e with @rank, unless it has expired or an entry of that rank is younger. A full
 * table loses its highest rank.
 */
void gossip_table_add(struct gsock_gossip *m, enum gossip_kind kind,
		      struct gossip_entry e, uint64_t rank);
/* Remove from all tables the expired entries, and those of @gone unless it is NULL. */
void gossip_tables_purge(struct gsock_gossip *m, const struct kit_addr *gone);
/* Append up to @max consecutive entries, from a random one on; owners with their ranks. */
void gossip_table_put(struct gsock_gossip *m, struct wbuf *b,
		      enum gossip_kind kind, unsigned int max);
/* Like gossip_send(), but a member that does not exist is removed from all tables. */
bool gossip_send_to(struct gsock_gossip *m, struct kit_addr to, struct wbuf *b);

/* ---- overlay.c and lookup.c; a message handler gets the bytes after the type ---- */

void gossip_overlay_round(struct gsock_gossip *m);
void gossip_overlay_message(struct gsock_gossip *m, int type,
			    struct kit_addr from, struct rbuf *b);
void gossip_lookup_round(struct gsock_gossip *m);
void gossip_lookup_message(struct gsock_gossip *m, int type,
			   struct kit_addr from, struct rbuf *b);
/* Free the offers and the lookups. */
void gossip_lookup_free(struct gsock_gossip *m);

#endif /* KIT_GOSSIP_MEMBER_H */
