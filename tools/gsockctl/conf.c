// SPDX-License-Identifier: GPL-2.0
/*
 * The configuration of a node: how it is printed, and how the lines of a batch
 * change it. The changes are noted here first, by the same rules as in the
 * kernel. So most wrong lines are found before anything has changed.
 */
#include <arpa/inet.h>
#include <inttypes.h>
#include <string.h>
#include "conf.h"
#include "print.h"

/* ---- bearers and peers ---- */

static bool same_addr(const struct inaddr *a, const struct inaddr *b)
{
	return a->family == b->family && a->port == b->port &&
	       !memcmp(a->bytes, b->bytes, sizeof(a->bytes));
}

struct place *place_find(struct places *places, const struct inaddr *addr,
			 bool gone)
{
	struct place *p = places->at;

	for (; p < places->at + places->n; p++)
		if ((p->state == PLACE_GONE) == gone &&
		    same_addr(&p->addr, addr))
			return p;
	return NULL;
}

void place_remove(struct places *places, struct place *place)
{
	struct place *end = places->at + places->n--;

	memmove(place, place + 1, (end - place - 1) * sizeof(*place));
}

static int place_add(const struct call *call, struct places *places,
		     const struct place *place)
{
	int i, n = 0;

	for (i = 0; i < places->n; i++)
		n += places->at[i].state != PLACE_GONE;
	if (n == places->max)
		return usage(call, "a node has at most %d %ss", n,
			     n == BEARERS_MAX ? "bearer" : "peer");
	places->at[places->n++] = *place;
	return 0;
}

/* ---- the kernel's configuration ---- */

static void read_places(struct conf *conf, struct places *places,
			const struct gsock_rec *rec)
{
	const void *addr;
	struct place *p;

	for (; rec; rec = gsock_rec_next(rec)) {
		p = &places->at[places->n];
		memset(p, 0, sizeof(*p));
		addr = gsock_rec_addr(rec, &p->addr.family);
		if (places == &conf->peers)
			p->node = gsock_rec_num(rec, GSOCK_A_PEER_CONFIG_ID);
		else
			p->discover = gsock_rec_num(rec, GSOCK_A_BEARER_DISCOVER);
		/* Peers that were found are not configured. */
		if (!addr || places->n == places->max ||
		    (places == &conf->peers && !p->node))
			continue;
		memcpy(p->addr.bytes, addr, p->addr.family == AF_INET ? 4 : 16);
		p->addr.port = gsock_rec_port(rec);
		p->was = p->node;
		p->state = conf->restore ? PLACE_GONE : PLACE_KEPT;
		if (conf->node < p->node)
			conf->node = p->node;
		places->n++;
	}
}

int conf_read(struct conf *conf, struct gsock_ctx *ctx, bool restore)
{
	struct gsock_rec *bearers, *peers;
	int err;

	memset(conf, 0, sizeof(*conf));
	conf->bearers.max = BEARERS_MAX;
	conf->peers.max = PEERS_MAX;
	conf->restore = restore;
	err = gsock_bearer_list(ctx, &bearers);
	if (err)
		return err;
	err = gsock_peer_list(ctx, &peers);
	if (!err)
		err = gsock_set_new(&conf->set);
	if (!err) {
		read_places(conf, &conf->bearers, bearers);
		read_places(conf, &conf->peers, peers);
	}
	gsock_rec_free(bearers);
	gsock_rec_free(peers);
	return err;
}

void conf_free(struct conf *conf)
{
	gsock_set_free(conf->set);
}

/* ---- as text ---- */

static void print_place(const struct place *p, bool port, FILE *f)
{
	char buf[INET6_ADDRSTRLEN];

	fprintf(f, " %s",
		inet_ntop(p->addr.family, p->addr.bytes, buf, sizeof(buf)));
	if (port)
		fprintf(f, " port %u", p->addr.port);
}

/*
 * Prints all addresses of the node whose first one is @first. A port in the
 * command is for all addresses before it. So each address gets its port, unless
 * all have the usual one.
 */
static void print_peer(const struct conf *conf, const struct place *first,
		       FILE *f)
{
	const struct place *p, *end = conf->peers.at + conf->peers.n;
	bool port = false;
	int n = 0;

	for (p = first; p < end; p++)
		port |= p->node == first->node &&
			p->addr.port != GSOCK_PORT_DEFAULT;
	fputs("peer add", f);
	for (p = first; p < end; p++) {
		if (p->node != first->node)
			continue;
		if (n == ADDRS_MAX) {
			fputs("\npeer add", f);
			print_place(first, port, f);
			n = 1;
		}
		print_place(p, port, f);
		n++;
	}
	fputc('\n', f);
}

void conf_print(const struct conf *conf, const struct gsock_rec *node, FILE *f)
{
	const struct place *p, *q;

	fprintf(f,
		"# Made by gsockctl save; see gsockctl(8).\n"
		"# No other machine of the cluster may have the same id.\n"
		"node set id %" PRIu64 "\n"
		"node set cluster %s\n"
		"node set votes %" PRIu64 " expected-votes %" PRIu64
		" partition %s\n"
		"node set heartbeat %" PRIu64 " detect %" PRIu64 "\n",
		gsock_rec_num(node, GSOCK_A_NODE_ID),
		gsock_rec_str(node, GSOCK_A_NODE_CLUSTER),
		gsock_rec_num(node, GSOCK_A_NODE_VOTES),
		gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_VOTES),
		partition_name(gsock_rec_num(node, GSOCK_A_NODE_PARTITION)),
		gsock_rec_num(node, GSOCK_A_NODE_HEARTBEAT_MS),
		gsock_rec_num(node, GSOCK_A_NODE_DETECT_MS));
	for (p = conf->bearers.at; p < conf->bearers.at + conf->bearers.n;
	     p++) {
		fputs("bearer add", f);
		print_place(p, p->addr.port != GSOCK_PORT_DEFAULT, f);
		fputs(p->discover ? " discover on\n" : "\n", f);
	}
	for (p = conf->peers.at; p < conf->peers.at + conf->peers.n; p++) {
		for (q = conf->peers.at; q->node != p->node; q++)
			;
		if (q == p)
			print_peer(conf, p, f);
	}
}

/* ---- the lines of a batch ---- */

static int plan_node_set(struct call *call)
{
	if (!call->argc)
		return usage(call, "what to set is missing");
	call->conf->set_line = call->line;
	return take_settings(call, call->conf->set);
}

static int plan_bearer_add(struct call *call)
{
	struct places *bearers = &call->conf->bearers;
	struct place new = { .state = PLACE_NEW, .line = call->line };
	struct place *old;
	int ret = take_addr(call, &new.addr, &new.discover);

	if (ret)
		return ret;
	if (place_find(bearers, &new.addr, false))
		return usage(call, "bearer already exists");
	old = place_find(bearers, &new.addr, true);
	if (!old || !call->conf->restore || old->discover != new.discover)
		return place_add(call, bearers, &new);
	old->state = PLACE_KEPT;
	old->line = call->line;
	return 0;
}

static int plan_del(struct call *call, struct places *places, const char *what)
{
	struct inaddr addr;
	struct place *p;
	int ret = take_addr(call, &addr, NULL);

	if (ret)
		return ret;
	p = place_find(places, &addr, false);
	if (!p)
		return usage(call, "no such %s", what);
	p->line = call->line;
	if (p->state == PLACE_NEW)
		place_remove(places, p);
	else
		p->state = PLACE_GONE;
	return 0;
}

/* Are all these addresses peers, and of one node? */
static bool are_together(struct places *peers, const struct inaddr *addr, int n)
{
	const struct place *first = place_find(peers, &addr[0], false), *p;
	int i;

	for (i = 0; i < n; i++) {
		p = place_find(peers, &addr[i], false);
		if (!p || p->node != first->node)
			return false;
	}
	return true;
}

/* Does the kernel have this peer together with one that another line names? */
static bool is_tied(const struct places *peers, const struct place *peer,
		    int line)
{
	const struct place *p;

	for (p = peers->at; p < peers->at + peers->n; p++)
		if (p->state == PLACE_KEPT && p->was == peer->was &&
		    p->line != line)
			return true;
	return false;
}

/*
 * A restored line names these peers: those that the kernel has stay. Peers that
 * the kernel has together, and the file on two lines, can only be parted by
 * deleting some of them: those are added anew.
 */
static void keep_peers(struct places *peers, const struct inaddr *addr, int n,
		       int line)
{
	struct place *p;
	int i;

	for (i = 0; i < n; i++) {
		p = place_find(peers, &addr[i], false);
		if (p)
			p->line = line;
	}
	for (i = 0; i < n; i++) {
		p = place_find(peers, &addr[i], true);
		if (!p || place_find(peers, &addr[i], false) ||
		    is_tied(peers, p, line))
			continue;
		p->state = PLACE_KEPT;
		p->line = line;
	}
}

static int plan_peer_add(struct call *call)
{
	struct conf *conf = call->conf;
	struct places *peers = &conf->peers;
	struct place new = { .state = PLACE_NEW, .line = call->line }, *p;
	struct inaddr addr[ADDRS_MAX];
	int i, k, n, ret = take_peer(call, addr, &n);
	uint32_t was;

	if (ret)
		return ret;
	if (are_together(peers, addr, n))
		return usage(call, "peer already exists");
	if (conf->restore)
		keep_peers(peers, addr, n, call->line);
	new.node = ++conf->node;
	for (i = 0; !ret && i < n; i++) {
		new.addr = addr[i];
		p = place_find(peers, &addr[i], false);
		if (!p) {
			ret = place_add(call, peers, &new);
			continue;
		}
		/* All other addresses of its node come with it. */
		was = p->node;
		for (k = 0; k < peers->n; k++)
			if (peers->at[k].state != PLACE_GONE &&
			    peers->at[k].node == was)
				peers->at[k].node = new.node;
	}
	return ret;
}

int plan(struct call *call, int (*run)(struct call *call))
{
	if (run == node_set)
		return plan_node_set(call);
	if (run == bearer_add)
		return plan_bearer_add(call);
	if (run == bearer_del)
		return plan_del(call, &call->conf->bearers, "bearer");
	if (run == peer_add)
		return plan_peer_add(call);
	if (run == peer_del)
		return plan_del(call, &call->conf->peers, "peer");
	return usage(call, "cannot be in a file: only node set, bearer and "
			   "peer add and del can");
}
