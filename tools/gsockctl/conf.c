// SPDX-License-Identifier: GPL-2.0
/*
 * An in-memory model of the node's configuration. The lines of a batch file are
 * first applied to the model, by the same rules as in the kernel, so most
 * errors are detected before the kernel's configuration changes.
 */
#include <arpa/inet.h>
#include <inttypes.h>
#include <string.h>
#include "conf.h"
#include "addr.h"
#include "args.h"
#include "confname.h"
#include "print.h"
#include "resolve.h"
#include "cmd/bearer.h"
#include "cmd/key.h"
#include "cmd/node.h"
#include "cmd/peer.h"

/* ---- bearers and peers ---- */

struct endpoint *endpoint_find(struct endpoints *endpoints,
			       const struct inaddr *addr, bool deleted)
{
	struct endpoint *p = endpoints->at;

	for (; p < endpoints->at + endpoints->n; p++)
		if ((p->state == ENDPOINT_DELETED) == deleted &&
		    same_addr(&p->addr, addr))
			return p;
	return NULL;
}

void endpoint_remove(struct endpoints *endpoints, struct endpoint *endpoint)
{
	struct endpoint *end = endpoints->at + endpoints->n--;

	memmove(endpoint, endpoint + 1,
		(end - endpoint - 1) * sizeof(*endpoint));
}

int endpoint_count(const struct endpoints *endpoints, enum endpoint_state state)
{
	int i, n = 0;

	for (i = 0; i < endpoints->n; i++)
		n += endpoints->at[i].state == state;
	return n;
}

int endpoint_add(const struct cmd *cmd, struct endpoints *endpoints,
		 const struct endpoint *endpoint)
{
	int n = endpoints->n - endpoint_count(endpoints, ENDPOINT_DELETED);

	if (n == endpoints->max)
		return usage_error(cmd, "a node has at most %d %ss", n,
				   n == BEARERS_MAX ? "bearer" : "peer");
	endpoints->at[endpoints->n++] = *endpoint;
	return 0;
}

bool conf_describes_node(const struct conf *saved)
{
	const struct endpoint *all = saved->bearers.at, *p, *q;
	const struct endpoint *end = all + saved->bearers.n;

	/* A bearer whose options differ is both deleted and new. */
	for (p = all; p < end; p++)
		for (q = all; p->state != ENDPOINT_NEW && q < end; q++)
			if (q->state != ENDPOINT_DELETED &&
			    same_addr(&p->addr, &q->addr))
				return true;
	return false;
}

/* ---- the nodes behind the peers ---- */

bool conf_has_alias(const struct conf *conf, const struct endpoint *peer)
{
	const struct endpoint *p = conf->peers.at, *end = p + conf->peers.n;

	for (; p < end; p++)
		if (p != peer && p->state == ENDPOINT_KEPT &&
		    (peer->state == ENDPOINT_DELETED ? p->was == peer->was :
						       p->node == peer->node))
			return true;
	return false;
}

/* Return true if @peer is a placeholder that gets its address, or that address. */
static bool gets_address(const struct conf *conf, const struct endpoint *peer)
{
	const struct endpoint *p = conf->peers.at, *end = p + conf->peers.n;

	for (; p < end; p++)
		if (p != peer && same_name(&p->addr, &peer->addr) &&
		    is_placeholder(p->state == ENDPOINT_DELETED ? &p->addr :
								  &peer->addr))
			return true;
	return false;
}

bool conf_changes_nodes(const struct conf *conf)
{
	const struct endpoint *p = conf->peers.at, *end = p + conf->peers.n;

	for (; p < end; p++)
		if (p->state != ENDPOINT_KEPT && !conf_has_alias(conf, p) &&
		    !gets_address(conf, p))
			return true;
	return false;
}

bool conf_is_incomplete(const struct conf *conf)
{
	const struct endpoint *p = conf->recorded.at;

	for (; p < conf->recorded.at + conf->recorded.n; p++)
		if (p->late || is_placeholder(&p->addr))
			return true;
	return false;
}

static bool is_bearer(const struct conf *conf, const struct inaddr *addr)
{
	const struct endpoint *p = conf->bearers.at, *end = p + conf->bearers.n;

	for (; p < end; p++)
		if (p->state != ENDPOINT_DELETED && same_addr(&p->addr, addr))
			return true;
	return false;
}

unsigned int conf_count_others(const struct conf *conf)
{
	const struct endpoint *end = conf->peers.at + conf->peers.n, *p, *q;
	unsigned int n = 0;

	for (p = conf->peers.at; p < end; p++) {
		bool counts = p->state != ENDPOINT_DELETED;

		/* A node counts at its first address. */
		for (q = conf->peers.at; counts && q < end; q++)
			if (q->state != ENDPOINT_DELETED && q->node == p->node)
				counts = q >= p && !is_bearer(conf, &q->addr);
		n += counts;
	}
	return n;
}

/* ---- reading the kernel's configuration ---- */

static void read_endpoints(struct conf *conf, struct endpoints *endpoints,
			   const struct gsock_rec *rec)
{
	struct endpoint *p;

	for (; rec; rec = gsock_rec_next(rec)) {
		p = &endpoints->at[endpoints->n];
		memset(p, 0, sizeof(*p));
		if (endpoints == &conf->peers) {
			p->node = gsock_rec_num(rec, GSOCK_A_PEER_CONFIG_ID);
			p->order = ++conf->order;
		} else {
			p->bearer = true;
			p->opts.discover =
				gsock_rec_num(rec, GSOCK_A_BEARER_DISCOVER);
			snprintf(p->opts.dev, sizeof(p->opts.dev), "%s",
				 gsock_rec_str(rec, GSOCK_A_BEARER_DEV));
		}
		/* Discovered peers are not part of the configuration. */
		if (!rec_addr(rec, &p->addr) ||
		    endpoints->n == endpoints->max ||
		    (endpoints == &conf->peers && !p->node))
			continue;
		p->was = p->node;
		p->state = conf->restore ? ENDPOINT_DELETED : ENDPOINT_KEPT;
		if (conf->node < p->node)
			conf->node = p->node;
		endpoints->n++;
	}
}

int conf_read(struct conf *conf, struct gsock_ctx *ctx, bool restore)
{
	struct gsock_rec *bearers, *peers;
	int err;

	memset(conf, 0, sizeof(*conf));
	conf->bearers.max = BEARERS_MAX;
	conf->named.max = BEARERS_MAX;
	conf->peers.max = PEERS_MAX;
	conf->restore = restore;
	err = gsock_bearer_list(ctx, &bearers);
	if (err)
		return err;
	err = gsock_peer_list(ctx, &peers);
	if (!err)
		err = keychange_init(&conf->keys, ctx);
	if (!err)
		err = gsock_settings_new(&conf->set);
	if (!err) {
		read_endpoints(conf, &conf->bearers, bearers);
		read_endpoints(conf, &conf->peers, peers);
		confname_read(conf);
	}
	gsock_rec_free(bearers);
	gsock_rec_free(peers);
	return err;
}

void conf_free(struct conf *conf)
{
	keychange_end(&conf->keys);
	gsock_settings_free(conf->set);
}

/* ---- printing ---- */

static bool is_self(const struct endpoint *p)
{
	return !strcmp(p->addr.name, NAME_SELF);
}

static void print_endpoint(const struct endpoint *p, FILE *f)
{
	char buf[INET6_ADDRSTRLEN];

	inet_ntop(p->addr.family, p->addr.bytes, buf, sizeof(buf));
	fprintf(f, " %s", *p->addr.name ? p->addr.name : buf);
	if (p->addr.port != GSOCK_PORT_DEFAULT && !is_self(p))
		fprintf(f, " port %u", p->addr.port);
}

/* Print the bearers of @all, or only the late ones. One line stands for all of "self". */
static void print_bearers(const struct endpoints *all, bool late, bool *self,
			  FILE *f)
{
	const struct endpoint *p;

	for (p = all->at; p < all->at + all->n; p++) {
		if (p->late != late || (*self && is_self(p)))
			continue;
		*self |= is_self(p);
		fputs("bearer add", f);
		print_endpoint(p, f);
		if (*p->opts.dev)
			fprintf(f, " dev %s", p->opts.dev);
		fputs(p->opts.discover ? " discover on\n" : "\n", f);
	}
}

/* Print all addresses of the node whose first address is @first. */
static void print_peer(const struct conf *conf, const struct endpoint *first,
		       FILE *f)
{
	const struct endpoint *p, *end = conf->peers.at + conf->peers.n;
	int n = 0;

	fputs("peer add", f);
	for (p = first; p < end; p++) {
		if (p->node != first->node)
			continue;
		if (n == ADDRS_MAX) {
			fputs("\npeer add", f);
			print_endpoint(first, f);
			n = 1;
		}
		if (n++)
			fputs(" alias", f);
		print_endpoint(p, f);
	}
	fputc('\n', f);
}

static void print_keys(const struct keyset *keys, FILE *f)
{
	char text[KEY_TEXT_MAX];
	int i;

	fprintf(f, "key use %s\n", key_text(keys->used, text));
	for (i = 0; i < keys->n; i++)
		if (keys->id[i] != keys->used)
			fprintf(f, "key add %s\n", key_text(keys->id[i], text));
}

void conf_print_endpoints(const struct conf *conf, FILE *f)
{
	const struct endpoint *p, *q;
	bool self = false;

	print_bearers(&conf->bearers, false, &self, f);
	print_bearers(&conf->recorded, true, &self, f);
	for (p = conf->peers.at; p < conf->peers.at + conf->peers.n; p++) {
		for (q = conf->peers.at; q->node != p->node; q++)
			;
		if (q == p)
			print_peer(conf, p, f);
	}
}

/* A rollback applies this word, so it must not turn the default into a choice. */
static const char *standalone_word(const struct conf *conf,
				   const struct gsock_rec *node)
{
	if (conf->peers.n)
		return "off";
	if (gsock_rec_num(node, GSOCK_A_NODE_STANDALONE_AUTO))
		return "auto";
	return gsock_rec_num(node, GSOCK_A_NODE_STANDALONE) ? "on" : "off";
}

void conf_print(const struct conf *conf, const struct gsock_rec *node, FILE *f)
{
	bool shared = false;
	int i;

	for (i = 0; i < conf->bearers.n; i++)
		shared |= is_self(&conf->bearers.at[i]);
	fputs("# Generated by gsockctl save; see gsockctl(8).\n", f);
	if (!shared)
		fprintf(f,
			"# No other machine of the cluster may have the same "
			"id.\n"
			"node set id %" PRIu64 "\n",
			gsock_rec_num(node, GSOCK_A_NODE_ID));
	fprintf(f,
		"node set cluster %s\n"
		"node set votes %" PRIu64 " expected-votes %" PRIu64
		" partition %s%s\n"
		"node set heartbeat %" PRIu64 " detect %" PRIu64 "\n",
		gsock_rec_str(node, GSOCK_A_NODE_CLUSTER),
		gsock_rec_num(node, GSOCK_A_NODE_VOTES),
		gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_VOTES),
		partition_name(gsock_rec_num(node, GSOCK_A_NODE_PARTITION)),
		gsock_rec_num(node, GSOCK_A_NODE_FORCE) ? " --force" : "",
		gsock_rec_num(node, GSOCK_A_NODE_HEARTBEAT_MS),
		gsock_rec_num(node, GSOCK_A_NODE_DETECT_MS));
	if (gsock_rec_num(node, GSOCK_A_NODE_VERSION))
		fprintf(f, "node set version %" PRIu64 "\n",
			gsock_rec_num(node, GSOCK_A_NODE_VERSION));
	/* With a stored key, restore requires plain packets to be explicit. */
	if (!keyset_is_plain(&conf->keys.to) ||
	    (conf->bearers.n && keyfile_any()))
		print_keys(&conf->keys.to, f);
	if (!conf->bearers.n)
		fprintf(f, "node set standalone %s\n",
			standalone_word(conf, node));
	conf_print_endpoints(conf, f);
}

/* ---- applying the lines of a batch ---- */

static int plan_node_set(struct cmd *cmd)
{
	if (!cmd->argc)
		return usage_error(cmd, "no setting is given");
	cmd->conf->set_line = cmd->line;
	return node_parse_settings(cmd, cmd->conf->set);
}

static bool same_options(const struct endpoint *a, const struct endpoint *b)
{
	return a->opts.discover == b->opts.discover &&
	       !strcmp(a->opts.dev, b->opts.dev);
}

int conf_add_bearer(const struct cmd *cmd, const struct endpoint *new)
{
	struct endpoints *bearers = &cmd->conf->bearers;
	struct endpoint *old = endpoint_find(bearers, &new->addr, true);
	struct endpoint *dup = endpoint_find(bearers, &new->addr, false);
	char ip[INET6_ADDRSTRLEN];

	inet_ntop(new->addr.family, new->addr.bytes, ip, sizeof(ip));
	if (dup && dup->state == ENDPOINT_KEPT && !cmd->conf->restore &&
	    !same_options(dup, new))
		return usage_error(cmd,
				   "%s: bearer already exists, with other "
				   "options: change its line in " CONF_FILE
				   ", and run systemctl reload gsock",
				   ip);
	if (dup)
		return usage_error(cmd, "%s: bearer already exists", ip);
	if (!old || !cmd->conf->restore || !same_options(old, new))
		return endpoint_add(cmd, bearers, new);
	*old = *new;
	old->state = ENDPOINT_KEPT;
	return 0;
}

static int plan_bearer_add(struct cmd *cmd)
{
	struct endpoint new = { .state = ENDPOINT_NEW,
				.line = cmd->line,
				.bearer = true };
	int ret = addr_parse_args(cmd, &new.addr, &new.opts);

	if (ret)
		return ret;
	cmd->conf->force_plain |= cmd->force;
	return *new.addr.name ? endpoint_add(cmd, &cmd->conf->named, &new) :
				conf_add_bearer(cmd, &new);
}

static void mark_deleted(struct endpoints *endpoints, struct endpoint *p,
			 int line)
{
	p->line = line;
	if (p->state == ENDPOINT_NEW)
		endpoint_remove(endpoints, p);
	else
		p->state = ENDPOINT_DELETED;
}

static int plan_del(struct cmd *cmd, struct endpoints *endpoints,
		    const char *what)
{
	struct inaddr addr;
	struct endpoint *p;
	int ret = addr_parse_args(cmd, &addr, NULL);

	if (ret)
		return ret;
	p = endpoint_named(endpoints, &addr, false);
	if (!p && (!*addr.name || !resolve_host(&addr)))
		p = endpoint_find(endpoints, &addr, false);
	if (!p)
		return usage_error(cmd, "%s: no such %s", cmd->argv[0], what);
	do
		mark_deleted(endpoints, p, cmd->line);
	while ((p = endpoint_named(endpoints, &addr, false)));
	return 0;
}

/* Return true if all @n addresses are peers and belong to one node. */
static bool same_node(struct endpoints *peers, const struct inaddr *addr, int n)
{
	const struct endpoint *first = endpoint_find(peers, &addr[0], false),
			      *p;
	int i;

	for (i = 0; i < n; i++) {
		p = endpoint_find(peers, &addr[i], false);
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

	for (p = peers->at; p < peers->at + peers->n; p++)
		if (p->state == ENDPOINT_KEPT && p->was == peer->was &&
		    p->line != line)
			return true;
	return false;
}

/*
 * For restore: keep the existing peers among the addresses of @line. If the
 * kernel groups two peers as one node and the file lists them on different
 * lines, they can be separated only by deleting one of them and adding it
 * again.
 */
static void keep_peers(struct endpoints *peers, const struct inaddr *addr,
		       int n, int line)
{
	struct endpoint *p;
	int i;

	for (i = 0; i < n; i++) {
		p = endpoint_find(peers, &addr[i], false);
		if (p)
			p->line = line;
	}
	for (i = 0; i < n; i++) {
		p = endpoint_find(peers, &addr[i], true);
		if (!p || endpoint_find(peers, &addr[i], false) ||
		    grouped_with_other_line(peers, p, line))
			continue;
		p->state = ENDPOINT_KEPT;
		p->line = line;
	}
}

static int plan_peer_add(struct cmd *cmd)
{
	struct conf *conf = cmd->conf;
	struct endpoints *peers = &conf->peers;
	struct endpoint new = { .state = ENDPOINT_NEW, .line = cmd->line }, *p;
	struct inaddr addr[ADDRS_MAX];
	int i, k, n, ret = peer_parse_args(cmd, addr, &n);
	uint32_t was;

	for (i = 0; !ret && i < n; i++)
		if (*addr[i].name)
			ret = confname_peer(cmd, &addr[i]);
	if (ret)
		return ret;
	if (same_node(peers, addr, n))
		return usage_error(cmd, "%s: peer already exists",
				   cmd->argv[0]);
	if (conf->restore)
		keep_peers(peers, addr, n, cmd->line);
	new.node = ++conf->node;
	for (i = 0; !ret && i < n; i++) {
		new.addr = addr[i];
		new.order = ++conf->order;
		p = endpoint_find(peers, &addr[i], false);
		if (!p) {
			ret = endpoint_add(cmd, peers, &new);
			continue;
		}
		if (conf->restore || *addr[i].name)
			p->addr = addr[i];
		if (conf->restore)
			p->order = new.order;
		/* Merge the other addresses of that peer's node as well. */
		was = p->node;
		for (k = 0; k < peers->n; k++)
			if (peers->at[k].state != ENDPOINT_DELETED &&
			    peers->at[k].node == was)
				peers->at[k].node = new.node;
	}
	return ret;
}

static int plan_key(struct cmd *cmd, int (*run)(struct cmd *cmd))
{
	struct conf *conf = cmd->conf;
	struct keyset *keys = &conf->keys.to;
	uint32_t id;
	int ret = key_parse_args(cmd, &id);

	if (ret)
		return ret;
	/* If a whole configuration has any key line, it lists all keys. */
	if (conf->restore && !conf->key_line)
		keys->n = 0;
	conf->key_line = cmd->line;
	conf->keys.force |= cmd->force;
	if (run == key_del) {
		keyset_del(keys, id);
		return 0;
	}
	if (run == key_use && conf->use_line)
		return usage_error(cmd, "line %d already sets the key in use",
				   conf->use_line);
	if (run == key_use) {
		conf->use_line = cmd->line;
		keys->used = id;
	}
	conf->adds_plain |= id == GSOCK_KEY_NONE;
	if (!keyset_add(keys, id))
		return usage_error(cmd, "a node has at most %d keys", KEYS_MAX);
	return 0;
}

int conf_plan(struct cmd *cmd, int (*run)(struct cmd *cmd))
{
	if (run == node_set)
		return plan_node_set(cmd);
	if (run == bearer_add)
		return plan_bearer_add(cmd);
	if (run == bearer_del)
		return plan_del(cmd, &cmd->conf->bearers, "bearer");
	if (run == key_add || run == key_use || run == key_del)
		return plan_key(cmd, run);
	cmd->conf->force |= cmd->force;
	if (run == peer_add)
		return plan_peer_add(cmd);
	if (run == peer_del)
		return plan_del(cmd, &cmd->conf->peers, "peer");
	return usage_error(cmd,
			   "not allowed in a file: only node set, key use, and "
			   "add and del of a key, bearer or peer are");
}
