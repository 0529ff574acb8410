// SPDX-License-Identifier: GPL-2.0
/* Find a node in the view, among the peers and in the fault log, in this order. */
#include <stdlib.h>
#include <string.h>
#include "lookup.h"
#include "args.h"
#include "nodename.h"
#include "print.h"

int known_read(struct known *k, struct gsock_ctx *ctx)
{
	int ret;

	known_free(k);

	ret = gsock_node_get(ctx, &k->node);
	if (ret)
		return ret;
	ret = gsock_fault_list(ctx, &k->faults);
	if (ret)
		return ret;
	ret = gsock_peer_list(ctx, &k->peers);
	if (ret)
		return ret;
	return gsock_rejected_list(ctx, &k->rejected);
}

void known_free(struct known *k)
{
	gsock_rec_free(k->node);
	gsock_rec_free(k->faults);
	gsock_rec_free(k->peers);
	gsock_rec_free(k->rejected);
	memset(k, 0, sizeof(*k));
}

const struct gsock_rec *find_num(const struct gsock_rec *rec, int attr,
				 uint64_t num)
{
	while (rec && gsock_rec_num(rec, attr) != num)
		rec = gsock_rec_next(rec);
	return rec;
}

bool same_num(const struct gsock_rec *a, const struct gsock_rec *b, int attr)
{
	return gsock_rec_num(a, attr) == gsock_rec_num(b, attr);
}

static const struct gsock_rec *find_str(const struct gsock_rec *rec, int attr,
					const char *str)
{
	while (rec && strcmp(gsock_rec_str(rec, attr), str))
		rec = gsock_rec_next(rec);
	return rec;
}

/* A list of records, and its attributes for the id and the host of a node. */
struct source {
	const struct gsock_rec *recs;
	int id;
	int host;
};

#define N_SOURCES 4

/* Fill @sources with the lists of @k, the most current first. */
static void get_sources(const struct known *k, struct source sources[N_SOURCES])
{
	const struct gsock_rec *view = gsock_rec_nested(k->node);

	sources[0] =
		(struct source){ k->node, GSOCK_A_NODE_ID, GSOCK_A_NODE_HOST };
	sources[1] =
		(struct source){ view, GSOCK_A_NODE_ID, GSOCK_A_NODE_HOST };
	sources[2] = (struct source){ k->peers, GSOCK_A_PEER_NODE,
				      GSOCK_A_PEER_HOST };
	sources[3] = (struct source){ k->faults, GSOCK_A_FAULT_NODE,
				      GSOCK_A_FAULT_HOST };
}

const char *known_host(const struct known *k, uint32_t id)
{
	struct source sources[N_SOURCES], *s;
	const struct gsock_rec *rec;
	const char *host = NULL;

	if (!id)
		return NULL;

	/* If one list has the node without a host name, a later one may have the name. */
	get_sources(k, sources);
	for (s = sources; s < sources + N_SOURCES; s++) {
		rec = find_num(s->recs, s->id, id);
		if (!rec)
			continue;
		host = gsock_rec_str(rec, s->host);
		if (*host)
			break;
	}
	return host;
}

uint32_t known_id(const struct known *k, const char *word)
{
	char addr[ADDR_TEXT_MAX], errbuf[PARSE_ERR_MAX];
	struct source sources[N_SOURCES], *s;
	const struct gsock_rec *rec;
	uint32_t id;

	if (!*word)
		return 0;

	/* A node id. */
	if (!parse_num(word, 1, INT32_MAX, &id, errbuf) && known_host(k, id))
		return id;

	/* A host name. */
	get_sources(k, sources);
	for (s = sources; s < sources + N_SOURCES; s++) {
		rec = find_str(s->recs, s->host, word);
		if (rec)
			return gsock_rec_num(rec, s->id);
	}

	/* The address of a peer that has been seen. */
	for (rec = k->peers; rec; rec = gsock_rec_next(rec)) {
		id = gsock_rec_num(rec, GSOCK_A_PEER_NODE);
		if (id && !strcmp(addr_text(rec, addr), word))
			return id;
	}

	/* HOST#ID, or the name under which a peer is configured. */
	id = node_by_name(word);
	return known_host(k, id) ? id : 0;
}

int unknown_node(const struct cmd *cmd, const char *word)
{
	return usage_error(cmd,
			   "no node is known with the id, host name or address "
			   "'%s': see gsockctl peer show",
			   word);
}
