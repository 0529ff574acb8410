/* SPDX-License-Identifier: GPL-2.0 */
/* The configuration of a node, and changes that are noted before they are made. */
#ifndef GSOCKCTL_CONF_H
#define GSOCKCTL_CONF_H

#include <stdio.h>
#include "gsockctl.h"

/* Most bearers and peers of a node. */
#define BEARERS_MAX 4
#define PEERS_MAX 64

/* Is a bearer or peer there now, and will it be there after the change? */
enum place_state {
	PLACE_KEPT, /* now, and afterwards */
	PLACE_NEW, /* afterwards */
	PLACE_GONE /* now */
};

/**
 * struct place - the address of a bearer or a peer
 * @addr: the address, with its port
 * @discover: of a bearer: it finds nodes by multicast
 * @node: of a peer: addresses that were named together have the same number
 * @was: the same as the kernel has it, 0: the peer is new
 * @state: whether it stays
 * @line: the line that has named it last, 0: none
 */
struct place {
	struct inaddr addr;
	bool discover;
	uint32_t node;
	uint32_t was;
	enum place_state state;
	int line;
};

/**
 * struct places - all bearers, or all peers
 * @n: how many
 * @max: how many the node may have
 * @at: the places; there is room for as many old ones as new ones
 */
struct places {
	int n;
	int max;
	struct place at[2 * PEERS_MAX];
};

/**
 * struct conf - the configuration of a node, with changes
 * @bearers: the bearers
 * @peers: the peers that are configured, not those that were found
 * @node: number given last to the node of a peer
 * @set: settings of the node that change
 * @set_line: the last line that has such a setting, 0: none
 * @restore: what no line names is deleted
 */
struct conf {
	struct places bearers;
	struct places peers;
	uint32_t node;
	struct gsock_set *set;
	int set_line;
	bool restore;
};

/* Reads the bearers and peers of the kernel. Returns 0 or -errno. */
int conf_read(struct conf *conf, struct gsock_ctx *ctx, bool restore);
/* Frees what @conf points to. */
void conf_free(struct conf *conf);
/* Prints commands that make this configuration. @node: of gsock_node_get() */
void conf_print(const struct conf *conf, const struct gsock_rec *node, FILE *f);

/* The place with this address: one that is there afterwards, or a @gone one. */
struct place *place_find(struct places *places, const struct inaddr *addr,
			 bool gone);
void place_remove(struct places *places, struct place *place);

#endif /* GSOCKCTL_CONF_H */
