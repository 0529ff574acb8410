// SPDX-License-Identifier: GPL-2.0
/* gsockctl why: what happened to a node last, and where it is heard now. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "gsockctl.h"
#include "cmd/node.h"
#include "print.h"

static const struct field loss_fields[] = {
	{ "node", GSOCK_A_FAULT_NODE, FIELD_NUM },
	{ "host", GSOCK_A_FAULT_HOST, FIELD_STR },
	{ "incarnation", GSOCK_A_FAULT_INC, FIELD_ID },
	{ "ago_ms", GSOCK_A_FAULT_AGE_MS, FIELD_NUM },
	{ "type", GSOCK_A_FAULT_TYPE, FIELD_FAULT_TYPE },
	{ "reason", GSOCK_A_FAULT_REASON, FIELD_FAULT_REASON },
	{ "peer_reason", GSOCK_A_FAULT_PEER_REASON, FIELD_PEER_REASON },
	{ "node_reason", GSOCK_A_FAULT_NODE_REASON, FIELD_NODE_REASON },
	{ "reason_text", GSOCK_A_FAULT_REASON, FIELD_FAULT_TEXT },
	{ }
};

/* The kernel's records about nodes. */
struct known {
	struct gsock_rec *node;
	struct gsock_rec *losses;
	struct gsock_rec *peers;
};

/* The record of the node, or NULL. */
static const struct gsock_rec *node_in(const struct gsock_rec *rec, int attr,
				       uint32_t id)
{
	while (rec && gsock_rec_num(rec, attr) != id)
		rec = gsock_rec_next(rec);
	return rec;
}

/* The id, in attribute @attr, of the first node on that host; 0: there is none. */
static uint32_t id_on(const struct gsock_rec *rec, int attr, int host_attr,
		      const char *host)
{
	while (rec && strcmp(gsock_rec_str(rec, host_attr), host))
		rec = gsock_rec_next(rec);
	return rec ? gsock_rec_num(rec, attr) : 0;
}

/* The id of the node that was heard at an address; 0: there is none. */
static uint32_t id_at(const struct gsock_rec *peer, const char *word)
{
	char addr[ADDR_TEXT_MAX];

	for (; peer; peer = gsock_rec_next(peer))
		if (gsock_rec_num(peer, GSOCK_A_PEER_NODE) &&
		    !strcmp(addr_text(peer, addr), word))
			return gsock_rec_num(peer, GSOCK_A_PEER_NODE);
	return 0;
}

/* Reads a node's id, or the name or address of its host. */
static int take_node(const struct call *call, const struct known *k,
		     uint32_t *id)
{
	const char *word = call->argv[0];

	if (word[strspn(word, "0123456789")]) {
		*id = id_on(gsock_rec_nested(k->node), GSOCK_A_NODE_ID,
			    GSOCK_A_NODE_HOST, word);
		if (!*id)
			*id = id_on(k->peers, GSOCK_A_PEER_NODE,
				    GSOCK_A_PEER_HOST, word);
		if (!*id)
			*id = id_on(k->losses, GSOCK_A_FAULT_NODE,
				    GSOCK_A_FAULT_HOST, word);
		if (!*id)
			*id = id_at(k->peers, word);
		return *id ? 0 : usage(call, "no node is known on a host '%s'",
				       word);
	}
	return take_num(call, "node", word, 1, 2147483647, id);
}

static void show_now(const struct gsock_rec *peers, uint32_t id)
{
	char addr[ADDR_TEXT_MAX], ago[AGO_TEXT_MAX];

	for (; peers; peers = gsock_rec_next(peers)) {
		if (gsock_rec_num(peers, GSOCK_A_PEER_NODE) != id ||
		    gsock_rec_num(peers, GSOCK_A_PEER_SELF))
			continue;
		ago_text(gsock_rec_num(peers, GSOCK_A_PEER_LAST_SEEN_MS), ago);
		printf("at %s it was heard last %s ago: %s\n",
		       addr_text(peers, addr), ago,
		       gsock_rec_num(peers, GSOCK_A_PEER_UP) ? "up" : "down");
	}
}

static int say_why(const struct call *call, const struct known *k)
{
	char ago[AGO_TEXT_MAX], text[NODE_TEXT_MAX], reason[REASON_TEXT_MAX];
	const struct gsock_rec *loss;
	uint32_t id;
	int ret = take_node(call, k, &id);

	if (ret)
		return ret;
	loss = node_in(k->losses, GSOCK_A_FAULT_NODE, id);
	if (call->json) {
		json_show(loss ? rec_json(loss, loss_fields) :
				 json_object_new_object());
		return EXIT_OK;
	}
	if (loss)
		printf("node %s, %s ago: %s\n",
		       node_text(id, gsock_rec_str(loss, GSOCK_A_FAULT_HOST),
				 text),
		       ago_text(gsock_rec_num(loss, GSOCK_A_FAULT_AGE_MS), ago),
		       fault_text(loss, reason));
	else
		printf("node %u: this node has not suspected or lost it\n", id);
	if (loss && node_in(gsock_rec_nested(k->node), GSOCK_A_NODE_ID, id) &&
	    gsock_rec_num(k->node, GSOCK_A_NODE_QUORATE))
		puts("it is in the view now");
	show_now(k->peers, id);
	return EXIT_OK;
}

int why(struct call *call)
{
	struct known k = { };
	struct gsock_ctx *ctx;
	int ret = take_words(call, 1, 1, "the id of a node, or the name of its host,");

	if (!ret)
		ret = take_ctx(call, &ctx);
	if (ret)
		return ret;
	ret = gsock_node_get(ctx, &k.node);
	if (!ret)
		ret = gsock_fault_list(ctx, &k.losses);
	if (!ret)
		ret = gsock_peer_list(ctx, &k.peers);
	ret = ret ? refused(call, ctx, ret) : say_why(call, &k);
	gsock_rec_free(k.node);
	gsock_rec_free(k.losses);
	gsock_rec_free(k.peers);
	gsock_ctx_free(ctx);
	return ret;
}
