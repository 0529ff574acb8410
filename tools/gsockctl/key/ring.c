// SPDX-License-Identifier: GPL-2.0
/* The keys of this node and of the other nodes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "key/ring.h"

/* ---- the keys of one node ---- */

bool keyset_has(const struct keyset *set, uint32_t id)
{
	int i;

	for (i = 0; i < set->n; i++)
		if (set->id[i] == id)
			return true;
	return false;
}

bool keyset_add(struct keyset *set, uint32_t id)
{
	int keys = keyset_has(set, GSOCK_KEY_NONE) ? set->n - 1 : set->n;

	if (keyset_has(set, id))
		return true;
	/* GSOCK_KEY_NONE has an entry of its own, beyond the limit. */
	if (id != GSOCK_KEY_NONE && keys >= KEYS_MAX)
		return false;

	set->id[set->n++] = id;
	return true;
}

void keyset_del(struct keyset *set, uint32_t id)
{
	int i, n = 0;

	for (i = 0; i < set->n; i++)
		if (set->id[i] != id)
			set->id[n++] = set->id[i];
	set->n = n;
}

bool keyset_equal(const struct keyset *a, const struct keyset *b)
{
	int i;

	for (i = 0; i < a->n; i++)
		if (!keyset_has(b, a->id[i]))
			return false;
	return a->n == b->n && a->used == b->used;
}

bool keyset_is_plain(const struct keyset *set)
{
	return set->n == 1 && set->id[0] == GSOCK_KEY_NONE;
}

/* ---- the keys of the cluster ---- */

static void read_node(struct node_keys *node, const struct gsock_rec *rec)
{
	node->id = gsock_rec_num(rec, GSOCK_A_KEY_NODE);
	snprintf(node->host, sizeof(node->host), "%s",
		 gsock_rec_str(rec, GSOCK_A_KEY_HOST));
	node->keys.used = gsock_rec_num(rec, GSOCK_A_KEY_ID);
	node->keys.n = gsock_rec_nums(rec, GSOCK_A_KEY_ACCEPTED, node->keys.id,
				      KEYS_MAX + 1);
	node->awaited = gsock_rec_num(rec, GSOCK_A_KEY_AWAITED);
}

int keyring_read(struct keyring *ring, struct gsock_ctx *ctx)
{
	struct gsock_rec *recs, *rec;
	int err = gsock_key_list(ctx, &recs);

	ring->n = 0;
	for (rec = recs; rec && ring->n < NODES_MAX; rec = gsock_rec_next(rec))
		read_node(&ring->node[ring->n++], rec);
	gsock_rec_free(recs);

	/* A node that was never used has no record. */
	if (!ring->n)
		ring->node[ring->n++] = (struct node_keys){
			.keys = { .n = 1, .id = { GSOCK_KEY_NONE } }
		};
	return err;
}

bool node_keys_match(const struct node_keys *node, enum key_relation relation,
		     uint32_t id)
{
	switch (relation) {
	case KEY_ACCEPTED:
		return keyset_has(&node->keys, id);
	case KEY_LACKED:
		return !keyset_has(&node->keys, id);
	case KEY_USED:
		return node->keys.used == id;
	case KEY_AWAITED:
		return node->awaited;
	}
	return false;
}

const char *keyring_nodes_text(const struct keyring *ring, int first,
			       enum key_relation relation, uint32_t id,
			       char *buf)
{
	char text[NODE_TEXT_MAX], *end = buf;
	const struct node_keys *node;

	*buf = 0;
	for (node = ring->node + first; node < ring->node + ring->n; node++)
		if (node_keys_match(node, relation, id))
			end += sprintf(end, "%snode %s", *buf ? ", " : "",
				       node_text(node->id, node->host, text));
	return buf;
}

/* ---- text ---- */

const char *key_text(uint32_t id, char *buf)
{
	if (id == GSOCK_KEY_NONE)
		return strcpy(buf, "none");
	snprintf(buf, KEY_TEXT_MAX, "%08x", id);
	return buf;
}

bool key_parse(const char *word, uint32_t *id)
{
	*id = GSOCK_KEY_NONE;
	if (!strcmp(word, "none"))
		return true;
	if (strlen(word) != 8 || strspn(word, "0123456789abcdefABCDEF") != 8)
		return false;

	*id = strtoul(word, NULL, 16);
	return *id != GSOCK_KEY_NONE;
}

const char *key_rejection_text(const struct gsock_rec *rec, char *buf)
{
	uint32_t id = gsock_rec_num(rec, GSOCK_A_REJECTED_KEY_ID);

	switch (gsock_rec_num(rec, GSOCK_A_REJECTED_REASON)) {
	case GSOCK_REJECT_REASON_KEY:
		sprintf(buf, "claims key %08x, which this node lacks", id);
		return buf;
	case GSOCK_REJECT_REASON_PLAIN:
		return strcpy(buf,
			      "sends plain packets, which this node refuses");
	case GSOCK_REJECT_REASON_TAG:
		return strcpy(buf, "sends packets that fail authentication");
	default:
		return strcpy(buf, "");
	}
}
