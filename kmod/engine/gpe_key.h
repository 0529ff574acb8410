/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Key ids. The engine's caller has the secrets, and seals and opens datagrams.
 * The engine selects the key for sending, and coordinates changes of the keys.
 */
#ifndef GPE_KEY_H
#define GPE_KEY_H

#include "gpe_env.h"

/* Keys of a node. The id 0 is no key, but stands for plain packets. */
#define GPE_KEYS_MAX 4

/**
 * struct gpe_keyset - the keys of a node; all zero on a new node
 * @id: key ids; 0 in a free entry
 */
struct gpe_keyset {
	u32 id[GPE_KEYS_MAX];
};

/* Return the index of the first entry with @id, or GPE_KEYS_MAX. */
static inline u32 gpe_keyset_find(const struct gpe_keyset *set, u32 id)
{
	u32 i = 0;

	while (i < GPE_KEYS_MAX && set->id[i] != id)
		i++;
	return i;
}

static inline bool gpe_keyset_has(const struct gpe_keyset *set, u32 id)
{
	return id && gpe_keyset_find(set, id) < GPE_KEYS_MAX;
}

/* Changes of a node's keys; the values appear in heartbeats. */
enum gpe_key_op {
	GPE_KEY_ADD = 1,
	GPE_KEY_USE,
	GPE_KEY_DEL,
};

/**
 * struct gpe_ev_key - change the keys of this node
 * @op: enum gpe_key_op
 * @id: the key; GPE_KEY_USE of 0 makes the node plain
 * @force: GPE_KEY_USE, GPE_KEY_DEL: do not consult the other nodes
 * @ret: out: 0, also if the change has no effect; -EAGAIN: the other nodes are
 *	being consulted, so repeat the event within GPE_KEY_STEP_NS; -EBUSY: a
 *	node objects; -EHOSTDOWN: none objects, but expected nodes are absent;
 *	-ENOKEY: the key to use was not added; -ENOSPC; -EISCONN: a node with a
 *	bearer would change between keyed and plain; -EBUSY also if a node with
 *	a secure socket would become plain
 */
struct gpe_ev_key {
	u32 op;
	u32 id;
	bool force;
	int ret;
};

/* Time for which a change stays announced after its last event. */
#define GPE_KEY_STEP_NS 1000000000ULL

/**
 * struct gpe_key_info - the keys of a node, as of its last heartbeat
 * @node: its id
 * @host: its host name; valid under the lock that serialises gpe_step()
 * @keys: the keys that it accepts
 * @key_id: the key with which it sends
 * @awaited: a change of this node's keys waits for that node
 */
struct gpe_key_info {
	u32 node;
	const char *host;
	struct gpe_keyset keys;
	u32 key_id;
	bool awaited;
};

#endif /* GPE_KEY_H */
