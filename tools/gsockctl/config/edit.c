// SPDX-License-Identifier: GPL-2.0
/*
 * What each statement does to the model, by the same rules as in the kernel.
 *
 * For restore, which takes a whole configuration, all existing endpoints begin
 * as deleted, and a statement that lists one keeps it.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "config/edit.h"
#include "args.h"
#include "resolve.h"
#include "config/moves.h"
#include "config/names.h"

/* ---- bearers and peers ---- */

static int add_bearer(const struct cmd *cmd, struct conf *conf,
		      const struct statement *statement)
{
	const struct endpoint new = {
		.addr = statement->addr[0],
		.opts = statement->opts,
		.state = ENDPOINT_NEW,
		.line = cmd->line,
		.bearer = true,
	};

	conf->force_plain |= statement->force;

	/* The address of a name may depend on peers in later lines. */
	if (*new.addr.name)
		return conf_append(cmd, conf, &conf->named, &new);
	return conf_add_bearer(cmd, conf, &new);
}

/* Find @addr by its name, or else by the address that it has or resolves to. */
static struct endpoint *find_to_delete(struct endpoints *all,
				       struct inaddr *addr)
{
	struct endpoint *named = endpoint_named(all, addr, false);

	if (named)
		return named;
	if (*addr->name && resolve_host(addr))
		return NULL;
	return endpoint_find(all, addr, false);
}

static int del_endpoint(const struct cmd *cmd, struct conf *conf,
			struct endpoints *all, struct inaddr addr)
{
	struct endpoint *p = find_to_delete(all, &addr);
	bool bearer = all == &conf->bearers;
	char ip[INET6_ADDRSTRLEN];

	/*
	 * The address may be a discovered peer, which the model lacks. A single request
	 * needs no rollback, so a command leaves the decision to the kernel.
	 */
	if (!p && conf->mode == CONF_COMMAND && !*addr.name) {
		all->at[all->n++] = (struct endpoint){
			.addr = addr,
			.state = ENDPOINT_DELETED,
			.bearer = bearer,
		};
		return 0;
	}
	if (!p)
		return usage_error(cmd, "%s: no such %s",
				   inaddr_host_text(&addr, ip),
				   bearer ? "bearer" : "peer");

	/* The name NAME_SELF can stand for several bearers. */
	while (p) {
		p->line = cmd->line;
		if (p->state == ENDPOINT_NEW)
			endpoint_remove(all, p);
		else
			p->state = ENDPOINT_DELETED;
		p = endpoint_named(all, &addr, false);
	}
	return 0;
}

/* Return true if all addresses of @statement are peers, and belong to one node. */
static bool node_exists(struct endpoints *peers,
			const struct statement *statement)
{
	const struct endpoint *first, *p;
	int i;

	first = endpoint_find(peers, &statement->addr[0], false);
	if (!first)
		return false;

	for (i = 1; i < statement->n_addrs; i++) {
		p = endpoint_find(peers, &statement->addr[i], false);
		if (!p || p->node != first->node)
			return false;
	}
	return true;
}

/* Return true if the kernel groups @peer with a peer that a different line keeps. */
static bool grouped_with_other_line(const struct endpoints *peers,
				    const struct endpoint *peer, int line)
{
	const struct endpoint *p;

	for_each_endpoint(p, peers)
		if (p->state == ENDPOINT_KEPT &&
		    p->kernel_node == peer->kernel_node && p->line != line)
			return true;
	return false;
}

/*
 * For restore: keep the existing peers among the addresses of @statement. If the
 * kernel groups two peers as one node and the file lists them on different lines,
 * they can be separated only by deleting one of them and adding it again.
 */
static void keep_peers(struct endpoints *peers,
		       const struct statement *statement, int line)
{
	const struct inaddr *addr, *end = statement->addr + statement->n_addrs;
	struct endpoint *p;

	/* An address that an earlier line has listed joins the two lines. */
	for (addr = statement->addr; addr < end; addr++) {
		p = endpoint_find(peers, addr, false);
		if (p)
			p->line = line;
	}

	for (addr = statement->addr; addr < end; addr++) {
		if (endpoint_find(peers, addr, false))
			continue;
		p = endpoint_find(peers, addr, true);
		if (!p || grouped_with_other_line(peers, p, line))
			continue;
		p->state = ENDPOINT_KEPT;
		p->line = line;
	}
}

/* Make @addr an address of @node. If it is a peer already, merge its node into that. */
static int add_peer_addr(const struct cmd *cmd, struct conf *conf,
			 const struct inaddr *addr, uint32_t node)
{
	struct endpoint *existing = endpoint_find(&conf->peers, addr, false);
	const struct endpoint new = {
		.addr = *addr,
		.node = node,
		.state = ENDPOINT_NEW,
		.line = cmd->line,
		.order = ++conf->last_order,
	};
	struct endpoint *p;
	uint32_t old_node;

	if (!existing)
		return conf_append(cmd, conf, &conf->peers, &new);

	/* Only a whole configuration takes a name away, or changes the order. */
	if (conf_is_restore(conf) || *addr->name)
		existing->addr = *addr;
	if (conf_is_restore(conf))
		existing->order = new.order;

	old_node = existing->node;
	for_each_live_endpoint(p, &conf->peers)
		if (p->node == old_node)
			p->node = node;
	return 0;
}

static int add_peer(const struct cmd *cmd, struct conf *conf,
		    struct statement *statement)
{
	struct inaddr *addr, *end = statement->addr + statement->n_addrs;
	char ip[INET6_ADDRSTRLEN];
	int ret;

	for (addr = statement->addr; addr < end; addr++) {
		ret = *addr->name ? conf_resolve_peer(cmd, conf, addr) : 0;
		if (ret)
			return ret;
		if (conf_is_restore(conf))
			conf_move_peer(conf, addr);
	}

	if (node_exists(&conf->peers, statement))
		return cmd_error(cmd, conf_conflict_status(conf),
				 "%s: peer already exists",
				 inaddr_host_text(statement->addr, ip));
	if (conf_is_restore(conf))
		keep_peers(&conf->peers, statement, cmd->line);

	conf->last_node++;
	for (addr = statement->addr; addr < end; addr++) {
		ret = add_peer_addr(cmd, conf, addr, conf->last_node);
		if (ret)
			return ret;
	}
	return 0;
}

/* ---- keys ---- */

/* Read the secret in the file that @statement names, which gives the key's id. */
static int read_key_file(const struct cmd *cmd, struct conf *conf,
			 struct statement *statement)
{
	struct key *key = &conf->keys.secrets[conf->keys.n_secrets];
	char reason[KEY_ERR_MAX];

	if (keyfile_read(conf->ctx, statement->key_file, key, reason))
		return refusal(cmd, "%s", reason);

	conf->keys.n_secrets++;
	statement->key = key->id;
	return 0;
}

static int add_key(const struct cmd *cmd, struct conf *conf, uint32_t id)
{
	if (!keyset_add(&conf->keys.to, id))
		return cmd_error(cmd, conf_conflict_status(conf),
				 "a node has at most %d keys: delete one first",
				 KEYS_MAX);
	return 0;
}

static int use_key(const struct cmd *cmd, struct conf *conf, uint32_t id)
{
	if (conf->use_line)
		return usage_error(cmd, "line %d already sets the key in use",
				   conf->use_line);

	/* A node is plain or keyed. A whole configuration has dropped the old keys. */
	if (id != GSOCK_KEY_NONE)
		keyset_del(&conf->keys.to, GSOCK_KEY_NONE);
	else if (!conf_is_restore(conf))
		conf->keys.to.n = 0;

	conf->use_line = cmd->line;
	conf->keys.to.used = id;
	return add_key(cmd, conf, id);
}

static int del_key(const struct cmd *cmd, struct conf *conf, uint32_t id)
{
	struct keyset *keys = &conf->keys.to;
	bool command = conf->mode == CONF_COMMAND;
	char text[KEY_TEXT_MAX];

	/* In a file, a later line may choose another key; that is checked at its end. */
	if (command && id == keys->used)
		return refusal(cmd,
			       "this node sends with key %s: first run "
			       "gsockctl key use with another key",
			       key_text(id, text));

	/* No error, so that scripts can repeat it. But a typo would keep the old key. */
	if (command && !keyset_has(keys, id))
		fprintf(stderr,
			"gsockctl: warning: this node has no key %s to delete: "
			"see gsockctl key show\n",
			key_text(id, text));

	keyset_del(keys, id);
	return 0;
}

static int edit_keys(const struct cmd *cmd, struct conf *conf,
		     struct statement *statement)
{
	int ret;

	if (statement->key_file) {
		ret = read_key_file(cmd, conf, statement);
		if (ret)
			return ret;
	}

	/* If a whole configuration has any key line, it lists all keys. */
	if (conf_is_restore(conf) && !conf->key_line)
		conf->keys.to.n = 0;
	conf->key_line = cmd->line;
	conf->keys.force |= statement->force;

	if (statement->type == STATEMENT_KEY_ADD)
		return add_key(cmd, conf, statement->key);
	if (statement->type == STATEMENT_KEY_USE)
		return use_key(cmd, conf, statement->key);
	return del_key(cmd, conf, statement->key);
}

/* ---- statements ---- */

int conf_edit(const struct cmd *cmd, struct conf *conf,
	      struct statement *statement)
{
	if (statement->type != STATEMENT_NONE)
		conf->has_statement = true;

	switch (statement->type) {
	case STATEMENT_NONE:
		break;
	case STATEMENT_NODE_SET:
		conf->set_line = cmd->line;
		settings_merge(&conf->settings, &statement->settings);
		break;
	case STATEMENT_BEARER_ADD:
		return add_bearer(cmd, conf, statement);
	case STATEMENT_BEARER_DEL:
		return del_endpoint(cmd, conf, &conf->bearers,
				    statement->addr[0]);
	case STATEMENT_PEER_ADD:
		return add_peer(cmd, conf, statement);
	case STATEMENT_PEER_DEL:
		return del_endpoint(cmd, conf, &conf->peers,
				    statement->addr[0]);
	case STATEMENT_KEY_ADD:
	case STATEMENT_KEY_USE:
	case STATEMENT_KEY_DEL:
		return edit_keys(cmd, conf, statement);
	case STATEMENT_ACCESS_ADD:
		return rules_add(cmd, &conf->rules, &statement->rule);
	case STATEMENT_ACCESS_DEL:
		return rules_del(cmd, &conf->rules, statement->rule.name);
	}
	return 0;
}

/* Apply each line of @text, which is overwritten. */
static int edit_lines(struct cmd *cmd, struct conf *conf, char *text)
{
	struct statement statement;
	int ret;

	for (cmd->line = 1; text; cmd->line++) {
		ret = statement_parse_line(cmd, strsep(&text, "\n"),
					   &statement);
		if (ret)
			return ret;
		ret = conf_edit(cmd, conf, &statement);
		if (ret)
			return ret;
	}
	return 0;
}

int conf_edit_text(struct cmd *cmd, struct conf *conf, const char *text)
{
	char *copy = check_alloc(strdup(text));
	int ret;

	ret = edit_lines(cmd, conf, copy);
	free(copy);
	if (ret)
		return ret;
	return conf_resolve_host(cmd, conf);
}
