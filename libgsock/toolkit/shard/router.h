/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The client of all shards of a store. Its calls resemble those of <gsock/client.h>. */
#ifndef KIT_SHARD_ROUTER_H
#define KIT_SHARD_ROUTER_H

#include "shard/map.h"

struct router;

/**
 * struct route - a request of the key-value store's client
 * @request: KV_TXN or KV_WATCH
 * @flags: the flags of gsock_call_start()
 * @deadline: on the clock of kit_now(), or UINT64_MAX
 */
struct route {
	struct wbuf request;
	unsigned int flags;
	uint64_t deadline;
};

/* If @name is that of a shard, the router accepts only the keys of that shard. */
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

/* The bytes of the request must stay valid until @done runs or the call is cancelled. */
int router_start(struct router *router, const struct route *route,
		 gsock_result_fn *done, void *arg);
/* @router may be NULL. */
void router_cancel(struct router *router, void *arg);
const char *router_errmsg(struct router *router);

#endif /* KIT_SHARD_ROUTER_H */
