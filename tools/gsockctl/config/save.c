// SPDX-License-Identifier: GPL-2.0
/*
 * Print the statements that recreate a configuration, for save and for a
 * rollback.
 *
 * A bearer is a UDP address of this node, and a peer one of another node. A
 * late bearer is one that could not be added yet, and is saved all the same.
 * The bearer "self" stands for the addresses of the peer that is this host.
 */
#include <inttypes.h>
#include <stdio.h>
#include "config/save.h"
#include "print.h"
#include "config/parse.h"

static void print_addr(const struct inaddr *addr, FILE *f)
{
	char ip[INET6_ADDRSTRLEN];

	fprintf(f, " %s", inaddr_host_text(addr, ip));
	if (addr->port != GSOCK_PORT_DEFAULT && !is_self(addr))
		fprintf(f, " port %u", addr->port);
}

/* One line stands for all bearers of "self". *@self_done tells that it is printed. */
static void print_bearer(const struct endpoint *bearer, bool *self_done,
			 FILE *f)
{
	if (is_self(&bearer->addr)) {
		if (*self_done)
			return;
		*self_done = true;
	}

	fputs("bearer add", f);
	print_addr(&bearer->addr, f);
	if (*bearer->opts.dev)
		fprintf(f, " dev %s", bearer->opts.dev);
	if (bearer->opts.discover)
		fputs(" discover on", f);
	fputc('\n', f);
}

/* Print all addresses of the node whose first address is @first. */
static void print_node(const struct conf *conf, const struct endpoint *first,
		       FILE *f)
{
	const struct endpoint *p;
	int on_line = 1;

	fputs("peer add", f);
	print_addr(&first->addr, f);
	for_each_endpoint(p, &conf->peers) {
		if (p == first || p->node != first->node)
			continue;

		/* A further line continues the node by repeating its first address. */
		if (on_line == ADDRS_MAX) {
			fputs("\npeer add", f);
			print_addr(&first->addr, f);
			on_line = 1;
		}
		fputs(" alias", f);
		print_addr(&p->addr, f);
		on_line++;
	}
	fputc('\n', f);
}

/* Return the first peer of @node. In a model for restore, all are marked as deleted. */
static const struct endpoint *first_peer_of(const struct conf *conf,
					    uint32_t node)
{
	const struct endpoint *p;

	for_each_endpoint(p, &conf->peers)
		if (p->node == node)
			return p;
	return NULL;
}

static void print_endpoints(const struct conf *conf, FILE *f)
{
	const struct endpoint *p;
	bool self_done = false;

	for_each_endpoint(p, &conf->bearers)
		print_bearer(p, &self_done, f);
	for_each_endpoint(p, &conf->recorded)
		if (p->late)
			print_bearer(p, &self_done, f);

	for_each_endpoint(p, &conf->peers)
		if (p == first_peer_of(conf, p->node))
			print_node(conf, p, f);
}

static void print_keys(const struct conf *conf, FILE *f)
{
	const struct keyset *keys = &conf->keys.from;
	char text[KEY_TEXT_MAX];
	int i;

	/* With a stored key, restore requires plain packets to be explicit. */
	if (keyset_is_plain(keys) && !(conf->bearers.n && keyfile_any()))
		return;

	fprintf(f, "key use %s\n", key_text(keys->used, text));
	for (i = 0; i < keys->n; i++)
		if (keys->id[i] != keys->used)
			fprintf(f, "key add %s\n", key_text(keys->id[i], text));
}

/* Return true if all nodes can have this file, and derive their ids from it. */
static bool is_shared(const struct conf *conf)
{
	const struct endpoint *p;

	for_each_endpoint(p, &conf->bearers)
		if (is_self(&p->addr))
			return true;
	return false;
}

static void print_settings(const struct conf *conf,
			   const struct gsock_rec *node, FILE *f)
{
	uint64_t version = gsock_rec_num(node, GSOCK_A_NODE_VERSION);
	uint64_t dscp = gsock_rec_num(node, GSOCK_A_NODE_DSCP);
	uint64_t bulk_dscp = gsock_rec_num(node, GSOCK_A_NODE_BULK_DSCP);
	uint64_t tolerance = gsock_rec_num(node, GSOCK_A_NODE_MAX_TOLERANCE_MS);
	uint64_t stop = gsock_rec_num(node, GSOCK_A_NODE_MAX_STOP_MS);

	if (!is_shared(conf))
		fprintf(f,
			"# No other machine of the cluster may have the same "
			"id.\n"
			"node set id %" PRIu64 "\n",
			gsock_rec_num(node, GSOCK_A_NODE_ID));
	fprintf(f, "node set cluster %s\n",
		gsock_rec_str(node, GSOCK_A_NODE_CLUSTER));

	fprintf(f, "node set votes %" PRIu64 " expected-votes %" PRIu64 "%s\n",
		gsock_rec_num(node, GSOCK_A_NODE_VOTES),
		gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_VOTES),
		gsock_rec_num(node, GSOCK_A_NODE_FORCE) ? " --force" : "");
	fprintf(f, "node set heartbeat %" PRIu64 " detect %" PRIu64 "\n",
		gsock_rec_num(node, GSOCK_A_NODE_HEARTBEAT_MS),
		gsock_rec_num(node, GSOCK_A_NODE_DETECT_MS));
	if (version)
		fprintf(f, "node set version %" PRIu64 "\n", version);
	if (dscp || bulk_dscp)
		fprintf(f, "node set dscp %" PRIu64 " bulk-dscp %" PRIu64 "\n",
			dscp, bulk_dscp);
	if (tolerance != DEFAULT_MAX_TOLERANCE_MS ||
	    stop != DEFAULT_MAX_STOP_MS)
		fprintf(f,
			"node set max-tolerance %" PRIu64
			" max-stop-time %" PRIu64 "\n",
			tolerance, stop);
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

int conf_to_text(const struct conf *conf, char **text)
{
	struct gsock_rec *node;
	size_t size;
	FILE *f;
	int err;

	err = gsock_node_get(conf->ctx, &node);
	if (err)
		return err;

	f = check_alloc(open_memstream(text, &size));
	fputs("# Generated by gsockctl save; see gsockctl(8).\n", f);
	print_settings(conf, node, f);
	print_keys(conf, f);
	rules_print(&conf->rules, f);
	if (!conf->bearers.n)
		fprintf(f, "node set standalone %s\n",
			standalone_word(conf, node));
	print_endpoints(conf, f);
	check_alloc(fclose(f) ? NULL : *text);

	gsock_rec_free(node);
	return 0;
}

char *conf_endpoints_to_text(const struct conf *conf)
{
	char *text = NULL;
	size_t size;
	FILE *f = check_alloc(open_memstream(&text, &size));

	print_endpoints(conf, f);
	return check_alloc(fclose(f) ? NULL : text);
}
