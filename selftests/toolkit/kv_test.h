/* SPDX-License-Identifier: GPL-2.0 */
/* What the tests of the key-value store share: a store, and clients that can wait. */
#ifndef KIT_KV_TEST_H
#define KIT_KV_TEST_H

#include <errno.h>
#include <stdio.h>
#include "kv/client.h"
#include "kv/kv.h"
#include "create.h"

#define KVT_REPLICAS 3
#define KVT_ITEMS 8

/* The replicas of the current run. They are on the first nodes, and restart. */
extern struct kvt_store {
	struct sim_proc *proc[KVT_REPLICAS];
	struct kv *kv[KVT_REPLICAS];
	uint64_t retain;
} kvt_store;

/* A result, with its first items. Their values are reduced to numbers. */
struct kvt_result {
	int error;
	bool failed;
	bool more;
	uint64_t index;
	size_t count;
	struct {
		char key[16];
		long long number;
		uint64_t version;
		uint64_t lease;
	} item[KVT_ITEMS];
};

/* A client process. @kv is NULL until the process has started. */
struct kvt_client {
	struct sim_proc *proc;
	struct gsock_kv *kv;
	void (*main)(struct kvt_client *c);
	void *arg;
	/* The current call of kvt_run(). */
	const struct gsock_kv_op *ops;
	size_t count;
	unsigned int flags;
	int timeout_ms;
	bool done;
	struct kvt_result result;
};

/* Create a cluster of @nodes with a store that keeps @retain entries, 0 for many. */
void kvt_start(int nodes, uint64_t retain);
/* Spawn a client on @node. Without @main it only runs the script's calls. */
struct kvt_client *kvt_client(int node, void (*main)(struct kvt_client *c),
			      void *arg);
/* Run a transaction and wait, in the script or in the process of @c. */
struct kvt_result kvt_run(struct kvt_client *c, const struct gsock_kv_op *ops,
			  size_t count, unsigned int flags, int timeout_ms);

#define KVT_OPS(...)                             \
	((struct gsock_kv_op[]){ __VA_ARGS__ }), \
		ARRAY_SIZE(((struct gsock_kv_op[]){ __VA_ARGS__ }))
/* Run the operations, with enough time for any recovery. */
#define KVT(c, ...) kvt_run(c, KVT_OPS(__VA_ARGS__), 0, 30000)

/* clang-format off */
#define GET(key)	{ GSOCK_KV_GET, 0, key }
#define LIST(key)	{ GSOCK_KV_GET, GSOCK_KV_PREFIX, key }
#define PUT(key, text)	{ GSOCK_KV_PUT, 0, key, text, strlen(text) }
#define DEL(key)	{ GSOCK_KV_DEL, 0, key }
#define ADD(key, n)	{ GSOCK_KV_ADD, 0, key, .num = (n) }
/* clang-format on */

#endif /* KIT_KV_TEST_H */
