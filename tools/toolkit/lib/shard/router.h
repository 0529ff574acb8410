/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The client of all shards of a store. A store that is not split is the case of one
 * shard, which a router assumes until a reply tells it otherwise.
 */
#ifndef KIT_SHARD_ROUTER_H
#define KIT_SHARD_ROUTER_H

#include "shard/map.h"

struct router;

#define ROUTE_NO_DEADLINE UINT64_MAX

/**
 * struct route - a request of the key-value store's client
 * @request: the message
 * @txn: the operations, if @request is a transaction; they select the shards
 * @shard: the shard for any other request
 * @flags: the flags of gsock_call_start()
 * @deadline: on the clock of kit_now(), or ROUTE_NO_DEADLINE
 */
struct route {
	struct rbuf request;
	const struct kv_txn *txn;
	unsigned int shard;
	unsigned int flags;
	uint64_t deadline;
};

/* The successful @reply, after its status, of the @shard whose store has the ID @store. */
struct route_part {
	unsigned int shard;
	uint64_t store;
	struct rbuf reply;
};

/* Receives -errno, or 0 and the replies in the order of the shards. */
typedef void route_fn(void *arg, int err, struct route_part *parts,
		      size_t count);

/*
 * Create a router, with @map if that is known. If @name is that of a shard, the router
 * accepts only the keys of that shard.
 */
int kit_router_new(struct gsock_loop *loop, const char *name,
		   const struct shard_map *map, struct router **router);
/* Free @router, which may be NULL, and abandon its calls. */
void kit_router_free(struct router *router);
/*
 * Complete the transaction @id over @shards if it is committed, and otherwise abort it.
 * A failure is silent; the caller repeats this while the transaction remains.
 */
void kit_router_resolve(struct router *router, uint64_t id, uint32_t shards);
/* The low bits of an id: for how many more seconds the shards wait for the client. */
#define ROUTER_EXTRA_MASK 7

/* Take note of the map of a shard. Fail with -EXDEV if it contradicts an earlier one. */
int router_learn(struct router *router, const struct shard_map *map);
/* Return the shard that has all @keys, as far as the router knows, or fail with -EXDEV. */
int router_locate(struct router *router, const struct kv_range *keys);
/*
 * Start a request. What @route points to must stay valid until @done runs or the call is
 * cancelled. A request for a certain shard ends with -EXDEV if its keys are elsewhere.
 */
int router_start(struct router *router, const struct route *route,
		 route_fn *done, void *arg);
void router_cancel(struct router *router, void *arg);
const char *router_errmsg(struct router *router);
/* Apply kit_client_act_as_reader() to the shards that the router knows so far. */
void router_act_as_reader(struct router *router);

#endif /* KIT_SHARD_ROUTER_H */
