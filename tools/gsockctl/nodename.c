// SPDX-License-Identifier: GPL-2.0
/* The names of nodes, from the kernel's records and from the run state. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include "nodename.h"
#include "runstate.h"

/* This node and its peers. A command that keeps running reads them once a second. */
static struct gsock_rec *self, *peers;

static void refresh(void)
{
	static struct gsock_ctx *ctx;
	static time_t read_at;

	if (read_at == time(NULL))
		return;
	if (!ctx && gsock_ctx_new(&ctx))
		return;
	read_at = time(NULL);

	gsock_rec_free(self);
	gsock_rec_free(peers);
	self = NULL;
	peers = NULL;

	if (!gsock_node_get(ctx, &self))
		gsock_peer_list(ctx, &peers);
}

static const char *host_of(uint64_t id)
{
	const struct gsock_rec *p;

	if (self && gsock_rec_num(self, GSOCK_A_NODE_ID) == id)
		return gsock_rec_str(self, GSOCK_A_NODE_HOST);
	for (p = peers; p; p = gsock_rec_next(p))
		if (gsock_rec_num(p, GSOCK_A_PEER_NODE) == id)
			return gsock_rec_str(p, GSOCK_A_PEER_HOST);
	return runstate_node_name(id);
}

/* Return the id of a node on @host other than @except, or 0. */
static uint32_t other_node_on(const char *host, uint64_t except)
{
	const struct gsock_rec *p;

	if (self && gsock_rec_num(self, GSOCK_A_NODE_ID) != except &&
	    !strcmp(gsock_rec_str(self, GSOCK_A_NODE_HOST), host))
		return gsock_rec_num(self, GSOCK_A_NODE_ID);

	for (p = peers; p; p = gsock_rec_next(p))
		if (gsock_rec_num(p, GSOCK_A_PEER_NODE) != except &&
		    !gsock_rec_num(p, GSOCK_A_PEER_SELF) &&
		    !strcmp(gsock_rec_str(p, GSOCK_A_PEER_HOST), host))
			return gsock_rec_num(p, GSOCK_A_PEER_NODE);
	return 0;
}

/* Return true if node_by_name() can take @host for nothing but the node @id. */
static bool is_unique_name(const char *host, uint64_t id)
{
	bool is_number = !host[strspn(host, "0123456789")];

	return !is_number && !strchr(host, '#') && !other_node_on(host, id);
}

const char *node_text(uint64_t id, const char *host, char *buf)
{
	refresh();
	if (!*host && id)
		host = host_of(id);

	if (!*host)
		snprintf(buf, NODE_TEXT_MAX, "%" PRIu64, id);
	else if (is_unique_name(host, id))
		snprintf(buf, NODE_TEXT_MAX, "%s", host);
	else
		snprintf(buf, NODE_TEXT_MAX, "%.64s#%" PRIu64, host, id);
	return buf;
}

const char *path_reason_text(const struct gsock_rec *peer, char *buf)
{
	const char *text = gsock_peer_reason_text(
		gsock_rec_num(peer, GSOCK_A_PEER_REASON));
	uint64_t relay = gsock_rec_num(peer, GSOCK_A_PEER_RELAY);
	char name[NODE_TEXT_MAX];

	if (!relay)
		return text;
	snprintf(buf, PATH_TEXT_MAX, "%s, reached through node %s", text,
		 node_text(relay, "", name));
	return buf;
}

uint32_t node_by_name(const char *name)
{
	const char *suffix = strrchr(name, '#');
	char errbuf[PARSE_ERR_MAX];
	const struct gsock_rec *p;
	uint32_t id;

	if (!*name)
		return 0;

	/* ID or HOST#ID. */
	if (!parse_num(suffix ? suffix + 1 : name, 1, INT32_MAX, &id, errbuf))
		return id;

	/* A host name, unless two nodes have it. */
	refresh();
	id = other_node_on(name, 0);
	if (id)
		return other_node_on(name, id) ? 0 : id;

	/* The name under which a peer is configured. */
	for (p = peers; p; p = gsock_rec_next(p)) {
		id = gsock_rec_num(p, GSOCK_A_PEER_NODE);
		if (id && !strcmp(runstate_peer_name(p), name))
			return id;
	}
	return 0;
}
