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
 * struct call_queue - for backend/store.c, transactions of one party that wait for the store
 * @calls: the transactions
 * @turn: while there are any, in a list of queues that take turns
 */
struct call_queue {
	TAILQ_HEAD(, store_call) calls;
	TAILQ_ENTRY(call_queue) turn;
};

/**
 * struct party - a party; it exists while it has connections
 * @name: identifies it
 * @connections: their number
 * @bytes: for net/server.c, the sum of their accounts when memory was last short
 * @started: for backend/store.c, the number of their transactions at the store
 * @started_bytes: the size of their requests
 * @ordinary: their transactions that wait for room at the store
 * @expensive: those that have proved to be expensive, and wait to run one at a time
 */
struct party {
	char name[PARTY_NAME_MAX];
	size_t connections;
	size_t bytes;
	size_t started;
	size_t started_bytes;
	struct call_queue ordinary;
	struct call_queue expensive;
};

/* Add a connection to the party @name, and return that party. */
struct party *party_join(const char *name);
/* Remove a connection that has no calls. */
void party_leave(struct party *party);

#endif /* ETCD_PARTY_H */
