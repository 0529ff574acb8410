/* SPDX-License-Identifier: GPL-2.0 */
/* The keys of this node and of the other nodes. */
#ifndef GSOCKCTL_KEY_RING_H
#define GSOCKCTL_KEY_RING_H

#include "gsockctl.h"
#include "print.h"

/* Maximum number of keys of a node, not counting GSOCK_KEY_NONE. */
#define KEYS_MAX 4
/* The nodes of a view, and as many others that are heard. */
#define NODES_MAX 512

/**
 * struct keyset - the keys of one node
 * @used: the key with which the node sends
 * @n: number of entries in @id
 * @id: the keys that the node accepts
 */
struct keyset {
	uint32_t used;
	int n;
	uint32_t id[KEYS_MAX + 1];
};

bool keyset_has(const struct keyset *set, uint32_t id);
/* Add @id unless it is present. Return false if @set is full. */
bool keyset_add(struct keyset *set, uint32_t id);
void keyset_del(struct keyset *set, uint32_t id);
bool keyset_equal(const struct keyset *a, const struct keyset *b);
/* Return true if @set has no key but GSOCK_KEY_NONE, like a new node. */
bool keyset_is_plain(const struct keyset *set);

/**
 * struct node_keys - a node and its keys
 * @id: node id; 0 if this node was never used
 * @host: host name, or ""
 * @keys: the keys; for another node, as in its last heartbeat
 * @awaited: the last request failed with EAGAIN because of this node
 */
struct node_keys {
	uint32_t id;
	char host[GROUP_HOST_MAX + 1];
	struct keyset keys;
	bool awaited;
};

/**
 * struct keyring - the keys of the cluster
 * @n: number of entries in @node; at least 1
 * @node: this node, then the nodes that are in its view or are heard
 */
struct keyring {
	int n;
	struct node_keys node[NODES_MAX];
};

/* Return 0 or -errno. */
int keyring_read(struct keyring *ring, struct gsock_ctx *ctx);

/* Relations between a node and a key. */
enum key_relation { KEY_ACCEPTED, KEY_LACKED, KEY_USED, KEY_AWAITED };
bool node_keys_match(const struct node_keys *node, enum key_relation relation,
		     uint32_t id);
/*
 * List the nodes, from index @first on, that have @relation to the key @id: "node
 * n2, node n3". Return @buf, which is "" if there is none.
 */
#define NODES_TEXT_MAX (NODES_MAX * (NODE_TEXT_MAX + 8))
const char *keyring_nodes_text(const struct keyring *ring, int first,
			       enum key_relation relation, uint32_t id,
			       char *buf);

/* Format a key id as eight hexadecimal digits, or as "none". Return @buf. */
#define KEY_TEXT_MAX 9
const char *key_text(uint32_t id, char *buf);
/* The reverse. Return false if @word is no key id. */
bool key_parse(const char *word, uint32_t *id);
/*
 * Describe why the packets of the rejected sender @rec cannot be authenticated,
 * as a phrase that follows its address. Return @buf, which is "" if they were
 * rejected for another reason.
 */
const char *key_rejection_text(const struct gsock_rec *rec, char *buf);

#endif /* GSOCKCTL_KEY_RING_H */
