/* SPDX-License-Identifier: GPL-2.0 */
/* An in-memory model of the node's configuration, with pending changes. */
#ifndef GSOCKCTL_CONFIG_MODEL_H
#define GSOCKCTL_CONFIG_MODEL_H

#include "config/rules.h"
#include "config/settings.h"
#include "endpoint.h"
#include "key/change.h"

#define CONF_FILE "/etc/gsock.conf"

/* Where the statements come from. */
enum conf_mode {
	/* One statement, from the command line. */
	CONF_COMMAND,
	/* A file of changes. */
	CONF_BATCH,
	/*
	 * A whole configuration. All bearers and peers begin as deleted, and the
	 * settings as their defaults.
	 */
	CONF_RESTORE,
};

/* Which names are looked up. The others get their addresses from the run state. */
enum lookup {
	LOOKUP_ALL,
	/* All, by "node track": a name does not take the address of a peer that is up. */
	LOOKUP_REFRESH,
	/* Likewise, but only the names of stale endpoints. */
	LOOKUP_STALE,
	/* Only those that the run state lacks. */
	LOOKUP_NEW,
	LOOKUP_NONE,
};

/* A peer of the kernel, which expects @node_id, gets another address. */
struct move {
	struct inaddr from;
	struct inaddr to;
	uint32_t node_id;
};

/**
 * struct conf - the configuration of a node, with pending changes
 * @mode: where the statements come from
 * @ctx: the netlink connection from which the model was read
 * @bearers: the bearers
 * @peers: the configured peers, excluding discovered ones
 * @named: bearers that were given by name, and get their addresses after the last line
 * @recorded: the entries of the run state that still apply
 * @moves, @n_moves: to be made in this order, before all other changes of peers
 * @known_id: the id of the running node, or 0
 * @own_node: the value of endpoint.node that is this host, or 0 if that is left open
 * @lookup: which names are looked up
 * @may_wait: names may lack an address, and bearers may be late, as at boot
 * @self_id: the node id that "bearer add self" implies, or 0
 * @last_order: the highest value of endpoint.order assigned so far
 * @last_node: the highest value of endpoint.node assigned so far
 * @last_kernel_node: the highest value of endpoint.kernel_node. Each "peer add"
 *	gives its node a number above this one.
 * @settings: the node settings to change
 * @set_line: the last line with a node setting, or 0
 * @rules: the access rules
 * @has_statement: a line is more than a comment
 * @keys: the keys
 * @key_line: the last line with a key command, or 0
 * @use_line: the line with "key use", or 0
 * @force_plain: a line that adds a bearer ends in --force
 * @error_line: the line that conf_read_saved() has found invalid, or 0
 * @error: the fault of that line
 */
struct conf {
	enum conf_mode mode;
	struct gsock_ctx *ctx;
	struct endpoints bearers;
	struct endpoints peers;
	struct endpoints named;
	struct endpoints recorded;
	struct move moves[PEERS_MAX];
	int n_moves;
	uint32_t known_id;
	uint32_t own_node;
	enum lookup lookup;
	bool may_wait;
	uint32_t self_id;
	int last_order;
	uint32_t last_node;
	uint32_t last_kernel_node;
	struct settings settings;
	int set_line;
	struct rules rules;
	bool has_statement;
	struct keychange keys;
	int key_line;
	int use_line;
	bool force_plain;
	int error_line;
	char error[ERROR_MAX];
};

/* Return an empty model. */
struct conf *conf_new(enum conf_mode mode);
/* Read the kernel's bearers, peers, keys and rules into a new model. Return 0 or -errno. */
int conf_read(struct conf *conf, struct gsock_ctx *ctx);
void conf_free(struct conf *conf);

static inline bool conf_is_restore(const struct conf *conf)
{
	return conf->mode == CONF_RESTORE;
}

/*
 * Return the exit status for a statement that conflicts with the configuration, such
 * as a duplicate. It makes a file invalid, whereas a command is valid but refused.
 */
static inline int conf_conflict_status(const struct conf *conf)
{
	return conf->mode == CONF_COMMAND ? EXIT_REFUSED : EXIT_USAGE;
}

/* The next two return 0, or print an error and return the exit status. */

/* Append @new, a bearer or a peer, unless that exceeds the limit of its list @all. */
int conf_append(const struct cmd *cmd, const struct conf *conf,
		struct endpoints *all, const struct endpoint *new);
/* Add the bearer @new, which has its address; or keep the bearer that equals it. */
int conf_add_bearer(const struct cmd *cmd, struct conf *conf,
		    const struct endpoint *new);

/* Put the peers into the order of the file, on which the node ids depend. */
void conf_sort_peers(struct conf *conf);
/* Return the line that sets standalone to on, or 0. */
int conf_standalone_line(const struct conf *conf);
/* Return true if a peer or a bearer is not known to be at its address, or is late. */
bool conf_is_incomplete(const struct conf *conf);
/* Return true if the heartbeats of any peer arrive. */
bool conf_hears_peer(const struct conf *conf);
/* Return true if a bearer that is not being deleted has the address @family. */
bool conf_has_bearer_of_family(const struct conf *conf, int family);
/* Return true if the live @peer is the first address of its node. */
bool conf_is_first_address(const struct conf *conf,
			   const struct endpoint *peer);
/* Count the nodes among the peers, except those with the address of a bearer. */
unsigned int conf_count_others(const struct conf *conf);

#endif /* GSOCKCTL_CONFIG_MODEL_H */
