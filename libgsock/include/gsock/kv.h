/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The client of a key-value store; see gsock-kv(3).
 *
 * A key is a string of 1 to GSOCK_KV_KEY_MAX bytes, and a value is any bytes. The
 * index of a store grows with each write. The version of a key is the index of the
 * key's last write, and 0 while the key is absent.
 *
 * If the store is split into shards, each shard has an index of its own. A transaction
 * over several shards has the index 0, and reports the versions that it writes as 0.
 * What cannot span shards fails with -EXDEV; see SHARDS in gsock-kv(1).
 */
#ifndef GSOCK_KV_H
#define GSOCK_KV_H

#include <stddef.h>
#include <gsock/loop.h>

#ifdef __cplusplus
extern "C" {
#endif

struct gsock_kv;
struct gsock_kv_watch;
struct gsock_kv_mirror;

#define GSOCK_KV_KEY_MAX 1024
#define GSOCK_KV_VALUE_MAX 1000000
#define GSOCK_KV_OPS_MAX 1000 /* in one transaction */

/**
 * enum gsock_kv_type - the comparisons and operations of a transaction
 * @GSOCK_KV_IF_VERSION: true if the version of key is num
 * @GSOCK_KV_IF_VALUE: true if key exists and has value
 * @GSOCK_KV_GET: return key, if it exists
 * @GSOCK_KV_PUT: set key to value. The key ends with lease, if that is not 0. If
 *	instead num is not 0, the key gets a new lease as by @GSOCK_KV_GRANT.
 * @GSOCK_KV_DEL: delete key, and return it if it existed
 * @GSOCK_KV_ADD: add the int64_t num to the decimal value of key, or to 0 if the key
 *	is absent, and return the key. The key keeps its lease.
 * @GSOCK_KV_GRANT: create and return a lease that lasts num ms, 1 to INT32_MAX
 * @GSOCK_KV_RENEW: restart the time of lease, and return the lease
 * @GSOCK_KV_REVOKE: end lease, and delete its keys
 * @GSOCK_KV_LEASES: return lease, or all leases if that is 0
 */
enum gsock_kv_type {
	GSOCK_KV_IF_VERSION = 1,
	GSOCK_KV_IF_VALUE,
	GSOCK_KV_GET,
	GSOCK_KV_PUT,
	GSOCK_KV_DEL,
	GSOCK_KV_ADD,
	GSOCK_KV_GRANT,
	GSOCK_KV_RENEW,
	GSOCK_KV_REVOKE,
	GSOCK_KV_LEASES,
};

/*
 * GET and DEL: all keys that begin with key and sort after the string value, in byte
 * order. If num is not 0, take at most num keys, and only as many as fit the result.
 */
#define GSOCK_KV_PREFIX 0x01
#define GSOCK_KV_NOT 0x02 /* negate a comparison */
#define GSOCK_KV_ELSE 0x04 /* run only if a comparison is false */
#define GSOCK_KV_DELETED 0x08 /* an item: the key was deleted */
#define GSOCK_KV_STALE 0x10 /* a transaction: read from any one replica */

/**
 * struct gsock_kv_op - a comparison or an operation; unused fields must be 0
 * @type: an enum gsock_kv_type, which says how the other fields are used
 * @flags: GSOCK_KV_PREFIX, GSOCK_KV_NOT and GSOCK_KV_ELSE
 * @key: the key or prefix
 * @value: the value
 * @len: bytes in @value
 * @num: a version, limit, addend or time to live
 * @lease: the ID of a lease
 * @reserved: must be 0; room for a later field
 */
struct gsock_kv_op {
	uint32_t type;
	uint32_t flags;
	const char *key;
	const void *value;
	size_t len;
	uint64_t num;
	uint64_t lease;
	uint64_t reserved;
};

/**
 * struct gsock_kv_item - a key or a lease in a result
 * @op: the position of the operation that has returned the item
 * @flags: GSOCK_KV_DELETED or 0
 * @key: the key; "" for a lease
 * @value: the value, followed by a null byte; empty for a deleted key
 * @len: bytes in @value
 * @version: the index of the write or deletion; for a lease, its remaining ms
 * @lease: the ID of the lease, or 0
 * @reserved: 0; room for later fields
 */
struct gsock_kv_item {
	uint32_t op;
	uint32_t flags;
	const char *key;
	const char *value;
	size_t len;
	uint64_t version;
	uint64_t lease;
	uint64_t reserved;
};

/**
 * struct gsock_kv_result - the result of a transaction, or changes of a watch or mirror
 * @error: 0, or -errno and a text in gsock_loop_error(). After -ETIMEDOUT it is unknown
 *	whether the transaction takes effect. It has no effect after -ECONNREFUSED
 *	(the store does not serve), -E2BIG (its result or its changes exceed 1 MB),
 *	-ESRCH (no such lease) and -EDOM (ADD: not a number, or an overflow).
 * @failed: 1 if a comparison was false, so that the GSOCK_KV_ELSE operations have run
 * @more: 1 if an operation has stopped at its limit, and further keys match
 * @index: the index of the transaction, which is the version of the keys that it has
 *	written; or the index of the state that was read
 * @count: number of @items
 * @items: the items, in the order of the operations or changes
 * @store: the ID of the store; indexes of different IDs are not comparable
 */
struct gsock_kv_result {
	int32_t error;
	uint16_t failed;
	uint16_t more;
	uint64_t index;
	size_t count;
	const struct gsock_kv_item *items;
	uint64_t store;
};

/* @result is valid until the callback returns. */
typedef void gsock_kv_fn(void *arg, const struct gsock_kv_result *result);

/**
 * gsock_kv_new() - create a client, which connects and reconnects by itself
 * @loop: the event loop
 * @store: the name of the store
 * @kv: receives the client
 *
 * Return: 0, -EINVAL for an invalid name, or -ENOMEM.
 */
int gsock_kv_new(struct gsock_loop *loop, const char *store,
		 struct gsock_kv **kv);

/**
 * gsock_kv_free() - free a client after its watches and mirrors; no callback follows
 * @kv: the client, or NULL
 */
void gsock_kv_free(struct gsock_kv *kv);

/**
 * gsock_kv_errmsg() - describe what the calls of a client wait for
 * @kv: the client
 *
 * Return: one line, or "". The string is valid until the next step of the loop.
 */
const char *gsock_kv_errmsg(struct gsock_kv *kv);

/**
 * gsock_kv_start() - start a transaction
 * @kv: the client
 * @ops: the comparisons and operations, which are copied
 * @count: number of @ops, up to GSOCK_KV_OPS_MAX. With 0 the result is just the index.
 * @flags: 0, or GSOCK_KV_STALE if no operation writes
 * @timeout_ms: the longest wait, or -1 for no limit
 * @done: receives the result, once
 * @arg: passed to @done
 *
 * If all comparisons are true, the operations without GSOCK_KV_ELSE run, and otherwise
 * those with it. Once an operation has written a key, only PUT may use that key again.
 *
 * Return: 0; otherwise @done is not called: -EINVAL (also for an oversized
 * transaction), -ENOBUFS or -ENOMEM.
 */
int gsock_kv_start(struct gsock_kv *kv, const struct gsock_kv_op *ops,
		   size_t count, unsigned int flags, int timeout_ms,
		   gsock_kv_fn *done, void *arg);

/**
 * gsock_kv_cancel() - abandon transactions, which may still take effect
 * @kv: the client
 * @arg: selects the transactions; their callbacks do not run
 */
void gsock_kv_cancel(struct gsock_kv *kv, void *arg);

/**
 * gsock_kv_txn() - run a transaction, and wait for its result
 * @kv: the client
 * @ops: as for gsock_kv_start()
 * @count: number of @ops
 * @flags: as for gsock_kv_start()
 * @timeout_ms: the longest wait, or -1 for no limit
 * @result: on success receives the result, which the caller frees with free(); or NULL
 *
 * Return: 0, also if a comparison was false; an error of gsock_kv_start() or of the
 * result; or -EINTR, after which the outcome is unknown.
 */
int gsock_kv_txn(struct gsock_kv *kv, const struct gsock_kv_op *ops,
		 size_t count, unsigned int flags, int timeout_ms,
		 struct gsock_kv_result **result);

/**
 * gsock_kv_list() - read any number of keys as they were at one index, and wait
 * @kv: the client
 * @prefix: selects the keys
 * @timeout_ms: the longest wait, or -1 for no limit
 * @result: on success receives the keys in byte order; the caller frees it with free()
 *
 * A list over several shards has the index 0. It is a snapshot only if no shard has more
 * than 1 MB of it.
 *
 * Return: as for gsock_kv_txn().
 */
int gsock_kv_list(struct gsock_kv *kv, const char *prefix, int timeout_ms,
		  struct gsock_kv_result **result);

/* For gsock_kv_watch_new(): start at the current index. */
#define GSOCK_KV_NOW UINT64_MAX

/**
 * gsock_kv_watch_new() - receive each durable change once, and in order
 * @kv: the client
 * @key: the key or prefix
 * @flags: GSOCK_KV_PREFIX or 0
 * @after: the changes up to this index are omitted; or GSOCK_KV_NOW
 * @fn: receives whole transactions, and the index up to which no change is missing.
 *	The first result has no items, and later ones may have none. An error ends
 *	the watch: -ERANGE means that the history is compacted, or the store replaced.
 * @arg: passed to @fn
 * @watch: receives the watch
 *
 * Return: 0, or an error of gsock_kv_start().
 */
int gsock_kv_watch_new(struct gsock_kv *kv, const char *key, unsigned int flags,
		       uint64_t after, gsock_kv_fn *fn, void *arg,
		       struct gsock_kv_watch **watch);

/**
 * gsock_kv_watch_free() - end a watch; no callback follows
 * @watch: the watch, or NULL
 */
void gsock_kv_watch_free(struct gsock_kv_watch *watch);

/**
 * struct gsock_kv_bounds - how far a mirror may diverge; 0 omits a condition
 * @size: bytes in this structure; see GSOCK_INIT()
 * @delay_ms: reads fail unless the copy met the conditions at some instant of this
 *	many past ms. The default is 10,000.
 * @period_ms: condition: the copy was exact at most this many ms ago
 * @versions: condition: the copy lacks at most this many transactions on its keys
 * @any: 1 if one condition suffices, 0 if all must hold
 * @diff: condition: the copy has the same keys, and only numbers differ, by at most this
 *
 * Without any condition, the copy must be exact.
 */
struct gsock_kv_bounds {
	uint32_t size;
	uint32_t delay_ms;
	uint32_t period_ms;
	uint32_t versions;
	uint32_t any;
	double diff;
};

/**
 * gsock_kv_mirror_new() - keep a copy in memory that is the store's state at some index
 * @kv: the client
 * @prefix: selects the keys
 * @bounds: the permitted divergence, or NULL for the defaults
 * @fn: receives all keys when the copy becomes readable, then its changes, and -ESTALE
 *	when it ceases to be readable. Any other error ends the mirror. May be NULL.
 * @arg: passed to @fn
 * @mirror: receives the mirror
 *
 * Return: 0, or an error of gsock_kv_start().
 */
int gsock_kv_mirror_new(struct gsock_kv *kv, const char *prefix,
			const struct gsock_kv_bounds *bounds, gsock_kv_fn *fn,
			void *arg, struct gsock_kv_mirror **mirror);

/**
 * gsock_kv_mirror_get() - read from the copy, without blocking
 * @mirror: the mirror
 * @key: a key, or NULL for all keys in byte order
 * @result: on success receives the keys that exist; the caller frees it with free()
 *
 * Return: 0; -ESTALE if the copy is not known to be within its bounds; or -ENOMEM.
 */
int gsock_kv_mirror_get(struct gsock_kv_mirror *mirror, const char *key,
			struct gsock_kv_result **result);

/**
 * gsock_kv_mirror_free() - free a mirror; no callback follows
 * @mirror: the mirror, or NULL
 */
void gsock_kv_mirror_free(struct gsock_kv_mirror *mirror);

#ifdef __cplusplus
}
#endif

#endif /* GSOCK_KV_H */
