// SPDX-License-Identifier: GPL-2.0
/*
 * An in-memory model of the node's configuration. It is read from the kernel and from
 * the run state. Statements are applied to the model first, so most errors are detected
 * before the kernel's configuration changes.
 *
 * Peers with one value of "node" are aliases. An endpoint is kept, new or deleted, and
 * live unless it is deleted. For restore, which takes a whole configuration, all
 * existing ones begin as deleted.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "config/model.h"
#include "args.h"
#include "resolve.h"
#include "runstate.h"

struct conf *conf_new(enum conf_mode mode)
{
	/* The lists take megabytes. With calloc(), unused entries cost nothing. */
	struct conf *conf = check_alloc(calloc(1, sizeof(*conf)));

	conf->mode = mode;
	conf->bearers.max = BEARERS_MAX;
	conf->named.max = BEARERS_MAX;
	conf->peers.max = PEERS_MAX;
	if (conf_is_restore(conf))
		settings_set_defaults(&conf->settings);
	return conf;
}

void conf_free(struct conf *conf)
{
	keychange_end(&conf->keys);
	rules_free(&conf->rules);
	free(conf);
}

/* ---- reading the current configuration ---- */

/* Append @endpoint with the address of @rec. */
static void add_existing(const struct conf *conf, struct endpoints *all,
			 const struct gsock_rec *rec, struct endpoint *endpoint)
{
	if (!rec_addr(rec, &endpoint->addr) || all->n == all->max)
		return;

	endpoint->state = conf_is_restore(conf) ? ENDPOINT_DELETED :
						  ENDPOINT_KEPT;
	all->at[all->n++] = *endpoint;
}

static int read_bearers(struct conf *conf)
{
	struct gsock_rec *list, *rec;
	int err;

	err = gsock_bearer_list(conf->ctx, &list);
	if (err)
		return err;

	for (rec = list; rec; rec = gsock_rec_next(rec)) {
		struct endpoint bearer = { .bearer = true };

		bearer.stale = gsock_rec_num(rec, GSOCK_A_BEARER_STATE) !=
			       GSOCK_BEARER_STATE_READY;
		bearer.opts.discover =
			gsock_rec_num(rec, GSOCK_A_BEARER_DISCOVER);
		snprintf(bearer.opts.dev, sizeof(bearer.opts.dev), "%s",
			 gsock_rec_str(rec, GSOCK_A_BEARER_DEV));
		add_existing(conf, &conf->bearers, rec, &bearer);
	}
	gsock_rec_free(list);
	return 0;
}

/*
 * Return the number of the node of @peer: the position in @list, from 1, of its first
 * address. The kernel's ids wrap around, so they may leave no room above them.
 */
static uint32_t node_number(struct gsock_rec *list, struct gsock_rec *peer)
{
	uint64_t id = gsock_rec_num(peer, GSOCK_A_PEER_CONFIG_ID);
	struct gsock_rec *rec = list;
	uint32_t number = 1;

	while (gsock_rec_num(rec, GSOCK_A_PEER_CONFIG_ID) != id) {
		rec = gsock_rec_next(rec);
		number++;
	}
	return number;
}

/* Add to @peer what the kernel knows of its node. */
static void read_peer_state(struct endpoint *peer, const struct gsock_rec *rec)
{
	rec_moved_addr(rec, &peer->moved);
	peer->self = gsock_rec_num(rec, GSOCK_A_PEER_SELF);
	peer->up = gsock_rec_num(rec, GSOCK_A_PEER_UP);
	peer->seen_id = gsock_rec_num(rec, GSOCK_A_PEER_NODE);
	peer->expected_id = gsock_rec_num(rec, GSOCK_A_PEER_EXPECTED_NODE);

	rec_addr(rec, &peer->addr);
	if (peer->self)
		peer->stale = local_lacks(&peer->addr);
	else
		peer->stale = !peer->up;
}

static int read_peers(struct conf *conf)
{
	struct gsock_rec *list, *rec;
	int err;

	err = gsock_peer_list(conf->ctx, &list);
	if (err)
		return err;

	for (rec = list; rec; rec = gsock_rec_next(rec)) {
		uint32_t node = node_number(list, rec);
		struct endpoint peer = { .node = node, .kernel_node = node };

		/* Discovered peers are not part of the configuration. */
		if (!gsock_rec_num(rec, GSOCK_A_PEER_CONFIG_ID))
			continue;
		peer.order = ++conf->last_order;
		read_peer_state(&peer, rec);
		add_existing(conf, &conf->peers, rec, &peer);
		if (conf->last_kernel_node < node)
			conf->last_kernel_node = node;
	}
	conf->last_node = conf->last_kernel_node;
	gsock_rec_free(list);
	return 0;
}

static int by_order(const void *a, const void *b)
{
	const struct endpoint *x = a, *y = b;

	return x->order - y->order;
}

void conf_sort_peers(struct conf *conf)
{
	qsort(conf->peers.at, conf->peers.n, sizeof(*conf->peers.at), by_order);
}

/* Add what the kernel does not keep: the names, their order, and the late bearers. */
static void read_run_state(struct conf *conf)
{
	struct endpoints *recorded = &conf->recorded;
	int i = 0;

	runstate_read(recorded);
	while (i < recorded->n) {
		struct endpoint *entry = &recorded->at[i], *existing;

		existing = endpoint_find(entry->bearer ? &conf->bearers :
							 &conf->peers,
					 &entry->addr, conf_is_restore(conf));
		if (existing) {
			strcpy(existing->addr.name, entry->addr.name);
			/* The recorded peers precede all others. */
			existing->order = i - ENDPOINTS_MAX;
			entry->late = false;
			entry->stale = existing->stale;
		}

		/* A node that has been stopped awaits no late bearer. */
		if (existing || (entry->late && conf->bearers.n))
			i++;
		else
			endpoint_remove(recorded, entry);
	}
	conf_sort_peers(conf);
}

static int read_known_id(struct conf *conf)
{
	struct gsock_rec *node;
	int err;

	if (!conf->bearers.n)
		return 0;

	err = gsock_node_get(conf->ctx, &node);
	if (err)
		return err;
	conf->known_id = gsock_rec_num(node, GSOCK_A_NODE_ID);
	gsock_rec_free(node);
	return 0;
}

int conf_read(struct conf *conf, struct gsock_ctx *ctx)
{
	int err;

	conf->ctx = ctx;
	err = read_bearers(conf);
	if (err)
		return err;
	err = read_peers(conf);
	if (err)
		return err;
	err = rules_read(&conf->rules, ctx);
	if (err)
		return err;
	err = keychange_init(&conf->keys, ctx);
	if (err)
		return err;

	read_run_state(conf);
	return read_known_id(conf);
}

/* ---- additions ---- */

int conf_append(const struct cmd *cmd, const struct conf *conf,
		struct endpoints *all, const struct endpoint *new)
{
	if (endpoint_count_live(all) == all->max)
		return cmd_error(cmd, conf_conflict_status(conf),
				 "a node has at most %d %s", all->max,
				 new->bearer ? "bearers" : "peers");

	all->at[all->n++] = *new;
	return 0;
}

static int report_duplicate_bearer(const struct cmd *cmd,
				   const struct conf *conf,
				   const struct endpoint *existing,
				   const struct endpoint *new)
{
	bool changes_options = existing->state == ENDPOINT_KEPT &&
			       !conf_is_restore(conf) &&
			       !same_options(existing, new);
	int status = conf_conflict_status(conf);
	char text[INADDR_TEXT_MAX];

	inaddr_text(&new->addr, text);
	if (!changes_options)
		return cmd_error(cmd, status, "%s: bearer already exists",
				 text);

	/* A name can stand for several bearers, whose options only a file can change. */
	if (*new->addr.name)
		status = EXIT_USAGE;
	return cmd_error(cmd, status,
			 "%s: bearer already exists, with other options: "
			 "change its line in " CONF_FILE
			 ", and run systemctl reload gsock",
			 text);
}

int conf_add_bearer(const struct cmd *cmd, struct conf *conf,
		    const struct endpoint *new)
{
	struct endpoint *existing, *deleted;

	existing = endpoint_find(&conf->bearers, &new->addr, false);
	if (existing)
		return report_duplicate_bearer(cmd, conf, existing, new);

	/* restore does not disturb a bearer that the file lists as it is. */
	deleted = endpoint_find(&conf->bearers, &new->addr, true);
	if (deleted && conf_is_restore(conf) && same_options(deleted, new)) {
		*deleted = *new;
		deleted->state = ENDPOINT_KEPT;
		return 0;
	}

	return conf_append(cmd, conf, &conf->bearers, new);
}

/* ---- queries ---- */

int conf_standalone_line(const struct conf *conf)
{
	const struct setting *standalone =
		&conf->settings.attr[GSOCK_A_NODE_STANDALONE];

	return standalone->value ? standalone->line : 0;
}

bool conf_is_incomplete(const struct conf *conf)
{
	const struct endpoint *p;

	for_each_endpoint(p, &conf->recorded)
		if (p->late)
			return true;
	for_each_endpoint(p, &conf->bearers)
		if (p->stale)
			return true;
	for_each_endpoint(p, &conf->peers)
		if (p->stale)
			return true;
	return false;
}

bool conf_hears_peer(const struct conf *conf)
{
	const struct endpoint *p;

	for_each_endpoint(p, &conf->peers)
		if (p->up)
			return true;
	return false;
}

bool conf_has_bearer_of_family(const struct conf *conf, int family)
{
	const struct endpoint *p;

	for_each_live_endpoint(p, &conf->bearers)
		if (p->addr.family == family)
			return true;
	return false;
}

static bool is_live_bearer(const struct conf *conf, const struct inaddr *addr)
{
	const struct endpoint *p;

	for_each_live_endpoint(p, &conf->bearers)
		if (same_addr(&p->addr, addr))
			return true;
	return false;
}

bool conf_is_first_address(const struct conf *conf, const struct endpoint *peer)
{
	const struct endpoint *p;

	for_each_live_endpoint(p, &conf->peers)
		if (p->node == peer->node)
			return p == peer;
	return false;
}

/* Return true if an address of the peer @node is a bearer of this node. */
static bool is_own_node(const struct conf *conf, uint32_t node)
{
	const struct endpoint *p;

	for_each_live_endpoint(p, &conf->peers)
		if (p->node == node && is_live_bearer(conf, &p->addr))
			return true;
	return false;
}

unsigned int conf_count_others(const struct conf *conf)
{
	const struct endpoint *p;
	unsigned int n = 0;

	for_each_live_endpoint(p, &conf->peers)
		if (conf_is_first_address(conf, p) &&
		    !is_own_node(conf, p->node))
			n++;
	return n;
}
