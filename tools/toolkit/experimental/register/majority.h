/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Majority quorums with reconfiguration; experimental.rst has the rules Q1 to Q4. */
#ifndef KIT_MAJORITY_H
#define KIT_MAJORITY_H

#include "register/register.h"

#define MAJORITY_SERVERS_MAX 64

enum majority_type {
	MAJORITY_QUERY = REGISTER_MSG_QUORUMS,
	MAJORITY_PROPAGATE,
	MAJORITY_REPLY,
	MAJORITY_NEWER,
};

/* A set of @n servers, by their ids. The @sum of the random ids identifies the set. */
struct majority_set {
	unsigned int n;
	uint64_t ids[GSOCK_REGISTER_REPLICAS_MAX];
	uint64_t sum;
};

/**
 * struct majority_config - the configurations that a handle knows
 * @number: of the last configuration that is known to be installed, from 1
 * @cur: its replicas
 * @next: the replicas of its proposed successor; empty if none is known
 */
struct majority_config {
	uint64_t number;
	struct majority_set cur;
	struct majority_set next;
};

/* Some servers, as a mask in the current configuration and one in its successor. */
struct majority_masks {
	unsigned int cur;
	unsigned int next;
};

/**
 * struct majority_replies - the replies to an attempt
 * @replied: the replicas that have replied
 * @newest: those of them that have the newest tag
 */
struct majority_replies {
	struct majority_masks replied;
	struct majority_masks newest;
};

/* A member of the view. @id is 0 until it has said hello since the last view or leave. */
struct majority_peer {
	struct kit_addr addr;
	uint64_t id;
	bool leaving;
};

/**
 * struct majority - the state of a handle; a client has only @known and @known_era
 * @known: what the operations of this handle use. It comes from datagrams, which may
 *	be out of order, and so never affects @config.
 * @known_era: the era to which @known belongs
 * @config: what this server has learned from the servers. A replica votes for @config.next.
 * @replicas: the size that configurations are to have
 * @born: the precedence of this era, from the @position at which it began
 * @position: the place in the order of safe messages: the epoch, and then the view's
 *	sequence number with a count of the hellos and proposals that were accepted
 * @proposed: this server has made a proposal at @position
 * @part: the next part of this server's vote
 * @pace: sends that part
 * @parts: for each replica in @config.cur, the first part of its vote that is missing
 * @donors: mask of the replicas in @config.cur whose votes and registers have arrived
 * @copied: mask of the replicas in @config.next that have a majority of those
 * @leaving: the server hands over
 * @suspended: its node has no lease
 * @settled: all members have said hello, or have had the time
 * @hello_pending: a hello of this server is on its way
 * @failed: a message could not be sent
 * @tick: sets @settled, and repeats what may have failed
 * @npeers: the members of the view
 * @peers: in rank order
 * @reg: the handle
 */
struct majority {
	struct majority_config known;
	uint64_t known_era;
	struct majority_config config;
	unsigned int replicas;
	struct register_tag born;
	struct register_tag position;
	bool proposed;
	unsigned int part;
	struct kit_timer pace;
	unsigned int parts[GSOCK_REGISTER_REPLICAS_MAX];
	unsigned int donors;
	unsigned int copied;
	bool leaving;
	bool suspended;
	bool settled;
	bool hello_pending;
	bool failed;
	struct kit_timer tick;
	unsigned int npeers;
	struct majority_peer peers[MAJORITY_SERVERS_MAX];
	struct gsock_register *reg;
};

static inline void majority_add(struct majority_set *set, uint64_t id)
{
	set->ids[set->n++] = id;
	set->sum += id;
}

/* Return the mask of @id in @set, or 0. */
static inline unsigned int majority_bit(const struct majority_set *set,
					uint64_t id)
{
	unsigned int i;

	for (i = 0; i < set->n; i++)
		if (set->ids[i] == id)
			return 1 << i;
	return 0;
}

/* Return whether @mask has a majority of @set, or @set is empty. */
static inline bool majority_of(const struct majority_set *set,
			       unsigned int mask)
{
	return !set->n || 2U * __builtin_popcount(mask) > set->n;
}

/* Return whether @id is a replica of either configuration. */
static inline bool majority_includes(const struct majority_config *c,
				     uint64_t id)
{
	return majority_bit(&c->cur, id) || majority_bit(&c->next, id);
}

/* ---- majority.c ---- */

void majority_put_config(struct wbuf *b, const struct majority_config *c);
void majority_get_config(struct rbuf *b, struct majority_config *c);
/* Replace @c by @newer, and return true, if @newer tells more. */
bool majority_learn(struct majority_config *c,
		    const struct majority_config *newer);
void majority_send(struct register_op *op);
void majority_datagram(struct gsock_register *r, struct kit_addr from,
		       unsigned int type, struct rbuf *b);

#endif /* KIT_MAJORITY_H */
