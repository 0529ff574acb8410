/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Parties, among which the gateway shares what is scarce. A party is the connections with
 * one client certificate, or else those from one host. So nobody gains a larger share by
 * opening more connections.
 */
#ifndef ETCD_PARTY_H
#define ETCD_PARTY_H

#include <stddef.h>
#include <sys/queue.h>

/* The size of the name of a party, which has room for an address or a fingerprint. */
#define PARTY_NAME_MAX 96

/**
 * struct party - a party; it exists while it has connections
 * @name: identifies it
 * @connections: their number
 * @bytes: for net/server.c, the sum of their accounts when memory was last short
 * @queue: for backend/store.c, their transactions that wait for room at the store
 * @turn: likewise, in the list of the parties that have such transactions
 */
struct party {
	char name[PARTY_NAME_MAX];
	size_t connections;
	size_t bytes;
	TAILQ_HEAD(, store_call) queue;
	TAILQ_ENTRY(party) turn;
};

/* Add a connection to the party @name, and return that party. */
struct party *party_join(const char *name);
/* Remove a connection that has no calls. */
void party_leave(struct party *party);

#endif /* ETCD_PARTY_H */
