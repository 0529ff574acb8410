/* SPDX-License-Identifier: GPL-2.0 */
/* What the tests of the key-value store share: a store, and clients that can wait. */
#ifndef KIT_KV_TEST_H
#define KIT_KV_TEST_H

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <gsock/kv.h>
#include "kv/kv.h"
#include "create.h"
#include "disk_faults.h"
#include "kv_model.h"

#define KVT_REPLICAS 3
#define KVT_ITEMS 8

/* The replicas of the current run. They are on the first nodes, and restart. */
extern struct kvt_store {
	const char *name;
	int replicas;
	struct sim_proc *proc[FAULTS_REPLICAS_MAX];
	struct kv *kv[FAULTS_REPLICAS_MAX];
	uint64_t retain;
	enum victims victims;
} kvt_store;

/* A result, with its first items and responses. Values become numbers and hashes. */
struct kvt_result {
	int error;
	bool failed;
	bool more;
	int64_t revision;
	uint64_t store;
	size_t count;
	size_t nresponses;
	struct {
		char key[16];
		long long number;
		uint64_t hash;
		int64_t mod_revision;
		int64_t lease;
	} item[KVT_ITEMS];
	/* Their pointers to items are not valid. */
	struct gsock_kv_response response[KVT_ITEMS];
};

/* A client process. @kv is NULL until the process has started. */
struct kvt_client {
	struct sim_proc *proc;
	struct gsock_kv *kv;
	void (*main)(struct kvt_client *c);
	void *arg;
	/* If not NULL, the model's result for the current call. */
	struct kvm_expected *expected;
	/* The watches of kvt_watch(), which the process frees before it exits. */
	LIST_HEAD(, kvt_watch) watches;
	/* The current call of kvt_run(). */
	const struct gsock_kv_op *ops;
	size_t count;
	unsigned int flags;
	int timeout_ms;
	bool done;
	struct kvt_result result;
};

/* A watch that is compared with the model. @then runs after each result, or is NULL. */
struct kvt_watch {
	struct kvm_watch check;
	struct kvt_client *client;
	struct gsock_kv_watch *watch;
	void (*then)(struct kvt_watch *w);
	LIST_ENTRY(kvt_watch) link;
};

/* Create a cluster of @nodes with a store that keeps @retain changes, 0 for many. */
void kvt_start(int nodes, uint64_t retain);
/* Likewise with 1, 3 or 5 @replicas. */
void kvt_start_replicas(int nodes, int replicas, uint64_t retain);
/*
 * Begin a random test. With @victims the store has three or five replicas, and
 * kvt_nemesis() damages their disks.
 */
void kvt_start_random(uint64_t retain, enum victims victims);
/* Inject @faults for @ms, and undo them. If this returns false, the test must end. */
bool kvt_nemesis(unsigned int faults, uint64_t ms);
/* End a random test. */
void kvt_finish(void);
/* Instead of starting one, use a @store that the script has started itself. */
void kvt_attach(const char *store);
/* Spawn a client on @node. Without @main it only runs the script's calls. */
struct kvt_client *kvt_client(int node, void (*main)(struct kvt_client *c),
			      void *arg);
/* Start a transaction from the script. It has ended when @c->done is set. */
void kvt_begin(struct kvt_client *c, const struct gsock_kv_op *ops,
	       size_t count, unsigned int flags, int timeout_ms);
/* Run a transaction and wait, in the script or in the process of @c. */
struct kvt_result kvt_run(struct kvt_client *c, const struct gsock_kv_op *ops,
			  size_t count, unsigned int flags, int timeout_ms);

/* Like kvt_begin(), but also run the transaction on the model. */
void kvt_verify_begin(struct kvt_client *c, const struct gsock_kv_op *ops,
		      size_t count, unsigned int flags);
/* Wait for its result, which must be that of the model. */
struct kvt_result kvt_verify_end(struct kvt_client *c);
/* Do both. */
struct kvt_result kvt_verify(struct kvt_client *c,
			     const struct gsock_kv_op *ops, size_t count);

/* Start and end a watch, in the script or in the process of its client. */
struct kvt_watch *kvt_watch(struct kvt_client *c, struct gsock_kv_op keys);
void kvt_unwatch(struct kvt_watch *w);
/* Wait until each watch of @c has ended, or has all events of the model. */
void kvt_await_watches(struct kvt_client *c);
/* Have @c free everything and exit, so that the simulator looks for leaks. */
void kvt_exit(struct kvt_client *c);

/* Return a string of @len times @byte, which lasts for the run. */
char *kvt_text(char byte, size_t len);

#define KVT_OPS(...)                             \
	((struct gsock_kv_op[]){ __VA_ARGS__ }), \
		ARRAY_SIZE(((struct gsock_kv_op[]){ __VA_ARGS__ }))
/* Run the operations, with enough time for any recovery. */
#define KVT(c, ...) kvt_run(c, KVT_OPS(__VA_ARGS__), 0, 30000)
#define VERIFY(c, ...) kvt_verify(c, KVT_OPS(__VA_ARGS__))
#define WATCH(c, keys) kvt_watch(c, (struct gsock_kv_op)keys)

#endif /* KIT_KV_TEST_H */
