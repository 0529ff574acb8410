/* SPDX-License-Identifier: GPL-2.0 */
/* An in-memory model of the node's configuration, with pending changes. */
#ifndef GSOCKCTL_CONF_H
#define GSOCKCTL_CONF_H

#include <stdio.h>
#include "gsockctl.h"
#include "addr.h"
#include "keychange.h"

#define CONF_FILE "/etc/gsock.conf"

/* Maximum numbers of bearers and peers of a node. */
#define BEARERS_MAX 4
#define PEERS_MAX 1024
/* Maximum number of nodes in a view. */
#define VIEW_NODES_MAX 256

/* What the pending changes do to a bearer or peer. */
enum endpoint_state {
	ENDPOINT_KEPT,
	ENDPOINT_NEW,
	ENDPOINT_DELETED
};

/**
 * struct endpoint - the address of a bearer or peer
 * @addr: IP address and port
 * @opts: bearer only: its options
 * @node: peer only: equal for the addresses of one node
 * @was: peer only: the kernel's value of @node; 0 for a new peer
 * @state: the pending change
 * @line: the last line that named the endpoint, or 0
 * @order: peer only: grows with the position in the file
 * @bearer: this is a bearer
 * @late: the bearer could not be added yet, so the kernel does not have it
 */
struct endpoint {
	struct inaddr addr;
	struct bearer_opts opts;
	uint32_t node;
	uint32_t was;
	enum endpoint_state state;
	int line;
	int order;
	bool bearer;
	bool late;
};

/**
 * struct endpoints - all bearers, or all peers
 * @n: number of entries in @at
 * @max: the kernel's limit
 * @at: the entries; sized for a full set of old ones plus a full set of new
 *	ones
 */
struct endpoints {
	int n;
	int max;
	struct endpoint at[2 * PEERS_MAX];
};

/* Which names are looked up. The others get their addresses from the run state. */
enum lookup { LOOKUP_ALL, LOOKUP_MISSING, LOOKUP_NONE };

/**
 * struct setting - a node setting in a file
 * @value: the value of its netlink attribute; 0 for a string
 * @line: the last line that sets it, or 0 for a default
 */
struct setting {
	uint64_t value;
	int line;
};

/**
 * struct conf - the configuration of a node, with pending changes
 * @bearers: the bearers
 * @peers: the configured peers, excluding discovered ones
 * @named: bearers that were given by name, and get their addresses after the last line
 * @recorded: the entries of the run state that still apply
 * @lookup: which names are looked up
 * @may_wait: names may lack an address, and bearers may be late, as at boot
 * @self_id: the node id that "bearer add self" implies, or 0
 * @id_line: the line that sets the node id, or 0
 * @order: the highest value of endpoint.order assigned so far
 * @node: the highest value of endpoint.node assigned so far
 * @set: the node settings to change
 * @settings: the numbers in @set, indexed by attribute
 * @set_line: the last line with a node setting, or 0
 * @standalone_line: the line that sets standalone to on or auto, or 0
 * @keys: the keys
 * @key_line: the last line with a key command, or 0
 * @use_line: the line with "key use", or 0
 * @adds_plain: a line adds or uses the key "none"
 * @force_plain: a line that adds a bearer ends in --force
 * @force: a line that adds or deletes a peer ends in --force
 * @restore: delete all bearers and peers that no line names, and reset the
 *	settings that no line names
 * @error_line, @error: why batch_read_saved() has found a line invalid; else 0
 */
struct conf {
	struct endpoints bearers;
	struct endpoints peers;
	struct endpoints named;
	struct endpoints recorded;
	enum lookup lookup;
	bool may_wait;
	uint32_t self_id;
	int id_line;
	int order;
	uint32_t node;
	struct gsock_settings *set;
	struct setting settings[GSOCK_A_NODE_MAX + 1];
	int set_line;
	int standalone_line;
	struct keychange keys;
	int key_line;
	int use_line;
	bool adds_plain;
	bool force_plain;
	bool force;
	bool restore;
	int error_line;
	char error[ERROR_MAX];
};

/* Read the kernel's bearers, peers and keys into @conf. Return 0 or -errno. */
int conf_read(struct conf *conf, struct gsock_ctx *ctx, bool restore);
void conf_free(struct conf *conf);
/* Print the commands that recreate @conf. @node is from gsock_node_get(). */
void conf_print(const struct conf *conf, const struct gsock_rec *node, FILE *f);
/* Print only the commands for the bearers and peers. */
void conf_print_endpoints(const struct conf *conf, FILE *f);
/* Return true if a peer has no address yet, or a bearer is late. */
bool conf_is_incomplete(const struct conf *conf);

/* Find @addr among the endpoints that are marked @deleted, or among the others. */
struct endpoint *endpoint_find(struct endpoints *endpoints, const struct inaddr *addr,
			 bool gone);
/* Count the endpoints in @state. */
int endpoint_count(const struct endpoints *endpoints,
		   enum endpoint_state state);
/* The next two return 0 or the exit status. */
int endpoint_add(const struct cmd *cmd, struct endpoints *endpoints,
		 const struct endpoint *endpoint);
/* Add @new, which has its address, to @cmd->conf; or keep the bearer that equals it. */
int conf_add_bearer(const struct cmd *cmd, const struct endpoint *new);
void endpoint_remove(struct endpoints *endpoints, struct endpoint *endpoint);
/* Return true if the file @saved has a bearer of the running node, with any options. */
bool conf_describes_node(const struct conf *saved);
/* Return true if another peer is configured as the same node as @peer. */
bool conf_has_alias(const struct conf *conf, const struct endpoint *peer);
/* Return true if the pending changes add or delete a node, not just an alias. */
bool conf_changes_nodes(const struct conf *conf);
/* Count the nodes among the peers, except those with the address of a bearer. */
unsigned int conf_count_others(const struct conf *conf);
/* Apply to @cmd->conf the change that the verb @run would make. */
int conf_plan(struct cmd *cmd, int (*run)(struct cmd *cmd));

#endif /* GSOCKCTL_CONF_H */
