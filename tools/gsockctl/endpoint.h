/* SPDX-License-Identifier: GPL-2.0 */
/* Lists of bearers and peers, each with a pending change. */
#ifndef GSOCKCTL_ENDPOINT_H
#define GSOCKCTL_ENDPOINT_H

#include <net/if.h>
#include <netinet/in.h>
#include "gsockctl.h"

/* Maximum numbers of bearers and peers of a node. */
#define BEARERS_MAX 4
#define PEERS_MAX 1024

/* In "bearer add", this word stands for the addresses of this host's "peer add" line. */
#define NAME_SELF "self"

/* The options of a bearer: its device or "", and multicast discovery. */
struct bearer_opts {
	char dev[IF_NAMESIZE];
	bool discover;
};

/* What the pending changes do to a bearer or peer. */
enum endpoint_state { ENDPOINT_KEPT, ENDPOINT_NEW, ENDPOINT_DELETED };

/**
 * struct endpoint - the address of a bearer or peer
 * @addr: IP address and port
 * @opts: bearer only: its options
 * @node: peer only: equal for the addresses of one node
 * @kernel_node: peer only: the kernel's value of @node; 0 if it has no such peer
 * @state: the pending change
 * @line: the last line that named the endpoint, or 0
 * @order: peer only: grows with the position in the file
 * @bearer: this is a bearer
 * @late: the bearer could not be added yet, so the kernel does not have it
 * @self: peer only: the kernel takes it for this node
 * @stale: the node is not known to be at @addr, so its name is worth a lookup
 * @up: peer only: its heartbeats arrive
 * @moved: peer only: @addr with the port that NAT has assigned; family 0 if none
 * @seen_id: peer only: the id of the node that has responded, or 0
 * @expected_id: peer only: the id that the kernel expects, or 0
 */
struct endpoint {
	struct inaddr addr;
	struct bearer_opts opts;
	uint32_t node;
	uint32_t kernel_node;
	enum endpoint_state state;
	int line;
	int order;
	bool bearer;
	bool late;
	bool self;
	bool stale;
	bool up;
	struct inaddr moved;
	uint32_t seen_id;
	uint32_t expected_id;
};

/* A list has room for a full set of old endpoints plus a full set of new ones. */
#define ENDPOINTS_MAX (2 * PEERS_MAX)

/**
 * struct endpoints - all bearers, or all peers
 * @n: number of entries in @at
 * @max: the kernel's limit
 * @at: the entries
 */
struct endpoints {
	int n;
	int max;
	struct endpoint at[ENDPOINTS_MAX];
};

#define for_each_endpoint(p, all) \
	for (p = (all)->at; p < (all)->at + (all)->n; p++)
/* A live endpoint is one that is not marked as deleted. */
#define for_each_live_endpoint(p, all) \
	for_each_endpoint(p, all)      \
		if (p->state != ENDPOINT_DELETED)

/* Return true if @a and @b were given by the same name and port. */
bool same_name(const struct inaddr *a, const struct inaddr *b);
/* Return true if the bearers @a and @b have the same options. */
bool same_options(const struct endpoint *a, const struct endpoint *b);
/* Return true if @addr was given as NAME_SELF. */
bool is_self(const struct inaddr *addr);

/*
 * Find the IP address and port of @addr, or its name and port. Search the endpoints
 * that are marked as @deleted, or the live ones.
 */
struct endpoint *endpoint_find(struct endpoints *all, const struct inaddr *addr,
			       bool deleted);
struct endpoint *endpoint_named(struct endpoints *all,
				const struct inaddr *addr, bool deleted);
int endpoint_count(const struct endpoints *all, enum endpoint_state state);
int endpoint_count_live(const struct endpoints *all);
/* Remove @endpoint from the list. The later entries move up. */
void endpoint_remove(struct endpoints *all, struct endpoint *endpoint);

/* Return the name of @addr, or else format its IP address in INET6_ADDRSTRLEN bytes. */
const char *inaddr_host_text(const struct inaddr *addr, char *buf);
/* Format the IP address of @addr, and its port unless that is the default. */
#define INADDR_TEXT_MAX (INET6_ADDRSTRLEN + sizeof(" port 65535"))
const char *inaddr_text(const struct inaddr *addr, char *buf);

#endif /* GSOCKCTL_ENDPOINT_H */
