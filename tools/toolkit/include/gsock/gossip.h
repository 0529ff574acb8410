/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Gossip: aggregation, overlays and lookup; see gsock-gossip(3), and <gsock/loop.h>
 * for conventions.
 *
 * Experimental: any release may change this interface. Link with libgsock-experimental.
 */
#ifndef GSOCK_GOSSIP_H
#define GSOCK_GOSSIP_H

#include <stddef.h>
#include <gsock/loop.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Keys that a group aggregates, and characters in a key. */
#define GSOCK_GOSSIP_VALUES_MAX 16
#define GSOCK_GOSSIP_KEY_MAX 23
/* Offers of a member, and bytes in the name and in the data of an offer. */
#define GSOCK_GOSSIP_OFFERS_MAX 16
#define GSOCK_GOSSIP_NAME_MAX 255
#define GSOCK_GOSSIP_DATA_MAX 768
/* Members in one relation. */
#define GSOCK_GOSSIP_PEERS_MAX 32

/* A member or a reader of a gossip group. */
struct gsock_gossip;

/**
 * struct gsock_gossip_value - the aggregates of one key
 * @key: the key
 * @count: an estimate of the number of members that have a value for @key
 * @average: an estimate of the mean of their values
 * @sum: @count times @average
 * @min: the least value
 * @max: the greatest value
 */
struct gsock_gossip_value {
	char key[GSOCK_GOSSIP_KEY_MAX + 1];
	double count;
	double average;
	double sum;
	double min;
	double max;
};

/**
 * struct gsock_gossip_result - the result of an epoch
 * @serial: changes with each new result at a member, and with each reply at a reader
 * @members: an estimate of the number of members that have taken part
 * @keys: entries in @values
 * @values: the aggregates, in the order of strcmp(3)
 */
struct gsock_gossip_result {
	uint32_t serial;
	uint32_t members;
	uint32_t keys;
	struct gsock_gossip_value values[GSOCK_GOSSIP_VALUES_MAX];
};

/**
 * struct gsock_gossip_peer - a member
 * @node: node id
 * @port: number of its socket on that node
 * @pid: process ID on that node; 0 if unknown
 * @host: host name; "" if unknown
 */
struct gsock_gossip_peer {
	uint32_t node;
	uint32_t port;
	uint32_t pid;
	char host[68];
};

/**
 * enum gsock_gossip_relation - which members gsock_gossip_peers() returns
 * @GSOCK_GOSSIP_SELF: the caller
 * @GSOCK_GOSSIP_SAMPLE: up to 20 random members, which change in each round
 * @GSOCK_GOSSIP_SUCCESSORS: the next 8 members on the ring, nearest first
 * @GSOCK_GOSSIP_PREDECESSORS: the previous 8 members on the ring, nearest first
 * @GSOCK_GOSSIP_PARENT: the parent in the tree; none at the root
 * @GSOCK_GOSSIP_CHILDREN: the children in the tree
 */
enum gsock_gossip_relation {
	GSOCK_GOSSIP_SELF,
	GSOCK_GOSSIP_SAMPLE,
	GSOCK_GOSSIP_SUCCESSORS,
	GSOCK_GOSSIP_PREDECESSORS,
	GSOCK_GOSSIP_PARENT,
	GSOCK_GOSSIP_CHILDREN,
};

/**
 * struct gsock_gossip_item - the outcome of a lookup, valid until its callback returns
 * @error: 0; -ENOENT if no owner has replied; or the error of gsock_gossip_state().
 *	An error also sets gsock_loop_error(), and leaves the other fields zero.
 * @hops: the datagrams that took the query to the owner
 * @owner: the member that offers the name
 * @data: the data of the offer
 * @len: bytes in @data
 */
struct gsock_gossip_item {
	int error;
	uint32_t hops;
	struct gsock_gossip_peer owner;
	const void *data;
	size_t len;
};

/**
 * gsock_gossip_join() - become a member, which gossips while its loop is stepped
 * @loop: the loop
 * @name: the group; any string but ""
 * @round_ms: the length of a round, 10 to 3,600,000, or 0 for 1,000. All members must
 *	pass the same length, which should be at least five round-trip times.
 * @gossip: receives the member, which the caller frees
 *
 * Return: 0; -EINVAL; -ENOMEM; an error of bind(2).
 */
int gsock_gossip_join(struct gsock_loop *loop, const char *name,
		      uint32_t round_ms, struct gsock_gossip **gossip);

/**
 * gsock_gossip_connect() - become a reader, which is not counted and changes nothing
 * @loop: the loop
 * @name: the group
 * @gossip: receives the reader, which the caller frees
 *
 * A reader fetches the result from a member at once, and then about every second.
 *
 * Return: 0; -EINVAL; -ENOMEM; an error of connect(2).
 */
int gsock_gossip_connect(struct gsock_loop *loop, const char *name,
			 struct gsock_gossip **gossip);

/**
 * gsock_gossip_state() - get the state as of the last step of the loop
 * @gossip: a member or a reader
 *
 * Return: -EINPROGRESS until it has joined or connected; then 0; or a final error, which
 * also sets gsock_loop_error(). -EPROTOTYPE: the members have another length of round.
 * -ECONNREFUSED: a reader has found no member. -ECONNRESET: the member was evicted, or
 * the last member has left the reader's group. -EACCES: the group's mode does not let
 * the caller write. -EPERM: its owner is not trusted; see <gsock/loop.h>.
 */
int gsock_gossip_state(struct gsock_gossip *gossip);

/**
 * gsock_gossip_set() - set this member's value for a key, from the next epoch on
 * @gossip: a member
 * @key: 1 to GSOCK_GOSSIP_KEY_MAX letters, digits and characters of "_-./:"
 * @value: from -1e100 to 1e100; NAN withdraws the value
 *
 * If the members together have more than GSOCK_GOSSIP_VALUES_MAX keys, the results have
 * those that come first in the order of strcmp(3).
 *
 * Return: 0; -EINVAL; -ENOSPC if the member has too many keys; -EOPNOTSUPP for a reader.
 */
int gsock_gossip_set(struct gsock_gossip *gossip, const char *key,
		     double value);

/**
 * gsock_gossip_get() - get the result of the last epoch; this sends nothing
 * @gossip: a member or a reader
 * @result: receives the result
 *
 * The algorithm is push-sum (Kempe, Dobra and Gehrke, FOCS 2003).
 *
 * Return: 0; -EINPROGRESS until there is a result; an error of gsock_gossip_state().
 */
int gsock_gossip_get(struct gsock_gossip *gossip,
		     struct gsock_gossip_result *result);

/**
 * gsock_gossip_peers() - get this member's neighbors in an overlay
 * @gossip: a member; a reader has no neighbors
 * @relation: which neighbors
 * @peers: receives them; an array of GSOCK_GOSSIP_PEERS_MAX entries
 *
 * The sample comes from Cyclon (Voulgaris, Gavidia and van Steen, JNSM 2005), and ring
 * and tree from T-Man (Jelasity and Babaoglu, ESOA 2005).
 *
 * Return: the number of entries.
 */
unsigned int gsock_gossip_peers(struct gsock_gossip *gossip,
				enum gsock_gossip_relation relation,
				struct gsock_gossip_peer *peers);

/**
 * gsock_gossip_offer() - let others find a name at this member
 * @gossip: a member
 * @name: 1 to GSOCK_GOSSIP_NAME_MAX bytes
 * @data: what a lookup returns, which is copied and replaces any earlier data of @name;
 *	NULL withdraws the offer
 * @len: bytes in @data, up to GSOCK_GOSSIP_DATA_MAX
 *
 * Return: 0; -EINVAL; -ENOSPC if the member has too many offers; -ENOMEM; -EOPNOTSUPP
 * for a reader.
 */
int gsock_gossip_offer(struct gsock_gossip *gossip, const char *name,
		       const void *data, size_t len);

/**
 * gsock_gossip_find() - look a name up, and get its data from a member that offers it
 * @gossip: a member or a reader
 * @name: the name
 * @timeout_ms: for how long the query is repeated, four times a second
 * @done: runs once with the outcome, unless the lookup is cancelled or @gossip is freed
 * @arg: the first argument of @done
 *
 * The algorithm is Kelips (Gupta, Birman, Linga, Demers and van Renesse, IPTPS 2003).
 *
 * Return: 0; -EINVAL; -ENOMEM.
 */
int gsock_gossip_find(struct gsock_gossip *gossip, const char *name,
		      uint32_t timeout_ms,
		      void (*done)(void *arg,
				   const struct gsock_gossip_item *item),
		      void *arg);

/**
 * gsock_gossip_cancel() - end lookups without their callbacks; not from these callbacks
 * @gossip: a member or a reader
 * @arg: the argument with which they were started
 */
void gsock_gossip_cancel(struct gsock_gossip *gossip, void *arg);

/**
 * gsock_gossip_free() - leave the group
 * @gossip: a member, a reader, or NULL. No callback follows.
 */
void gsock_gossip_free(struct gsock_gossip *gossip);

#ifdef __cplusplus
}
#endif

#endif /* GSOCK_GOSSIP_H */
