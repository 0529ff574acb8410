/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The client of a key-value store; see gsock-kv(3). The data model is that of etcd 3.
 *
 * A key has 1 to GSOCK_KV_KEY_MAX bytes of any value, and keys sort by their bytes. The
 * revision of a new store is 1, and grows by one with each transaction that changes a
 * key. The store keeps the history of its keys until that is compacted.
 *
 * If the store is split into shards, each shard has revisions of its own, and a
 * transaction over several shards reports the revision 0. What cannot span shards fails
 * with -EXDEV; see SHARDS in gsock-kv(1).
 *
 * Provisional: a later release may change this interface; see stability.rst.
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
#define GSOCK_KV_OPS_MAX 1000 /* in one transaction, including nested ones */
#define GSOCK_KV_LEASES_MAX 10000 /* in the result of one GSOCK_KV_LEASES */

/**
 * enum gsock_kv_type - the comparisons and operations of a transaction
 * @GSOCK_KV_IF_VERSION: compare the version of each key of the range with num
 * @GSOCK_KV_IF_CREATE_REVISION: likewise, the revision that has created the key
 * @GSOCK_KV_IF_MOD_REVISION: likewise, the revision that has last changed the key
 * @GSOCK_KV_IF_LEASE: likewise, the ID of the key's lease
 * @GSOCK_KV_IF_VALUE: compare the value of each key of the range with value
 * @GSOCK_KV_ELSE: the following operations run only if a comparison is false
 * @GSOCK_KV_TXN: begin a nested transaction
 * @GSOCK_KV_END: end a nested transaction
 * @GSOCK_KV_GET: return the keys of the range, as they were at revision unless that is 0.
 *	If num is not 0, return at most that many. If lease is not 0, return only the keys
 *	of that lease.
 * @GSOCK_KV_PUT: set key to value. The key ends with lease, if that is not 0. If
 *	instead num is not 0, the key gets a new lease as by @GSOCK_KV_GRANT.
 * @GSOCK_KV_DEL: delete the keys of the range
 * @GSOCK_KV_ADD: add num to the decimal value of key, or to 0 if the key is absent. The
 *	key keeps its lease.
 * @GSOCK_KV_GRANT: create a lease that lasts num ms, 1 to INT32_MAX. Its ID is lease, or
 *	if that is 0, a number that the store has never handed out.
 * @GSOCK_KV_RENEW: restart the time of lease
 * @GSOCK_KV_REVOKE: end lease, and delete its keys
 * @GSOCK_KV_TIME_TO_LIVE: return the times of lease
 * @GSOCK_KV_LEASES: return a response for each lease, in the order of the IDs. If lease
 *	is not 0, begin after that ID.
 * @GSOCK_KV_COMPACT: discard the history before revision, which can still be read and
 *	watched. With the revision 0, discard all history.
 * @GSOCK_KV_TOKEN: return a fencing token, which is greater than all earlier ones
 *
 * A comparison is true if it holds for all keys of its range. If the range has no key, it
 * compares the number 0, and @GSOCK_KV_IF_VALUE is false.
 *
 * @GSOCK_KV_REVOKE, @GSOCK_KV_LEASES, @GSOCK_KV_COMPACT and a @GSOCK_KV_GRANT with an ID
 * must be the only operation of their transaction.
 */
enum gsock_kv_type {
	GSOCK_KV_IF_VERSION = 1,
	GSOCK_KV_IF_CREATE_REVISION,
	GSOCK_KV_IF_MOD_REVISION,
	GSOCK_KV_IF_LEASE,
	GSOCK_KV_IF_VALUE,
	GSOCK_KV_ELSE,
	GSOCK_KV_TXN,
	GSOCK_KV_END,
	GSOCK_KV_GET,
	GSOCK_KV_PUT,
	GSOCK_KV_DEL,
	GSOCK_KV_ADD,
	GSOCK_KV_GRANT,
	GSOCK_KV_RENEW,
	GSOCK_KV_REVOKE,
	GSOCK_KV_TIME_TO_LIVE,
	GSOCK_KV_LEASES,
	GSOCK_KV_COMPACT,
	GSOCK_KV_TOKEN,
};

/**
 * enum gsock_kv_op_flag - the flags of a comparison or an operation
 * @GSOCK_KV_PREFIX: the range has all keys that begin with key, which may be empty
 * @GSOCK_KV_FROM_KEY: the range has key and all that follow it; key may be empty
 * @GSOCK_KV_NOT_EQUAL: a comparison tests for inequality, instead of equality
 * @GSOCK_KV_LESS: a comparison tests whether the key's field is less than the operand
 * @GSOCK_KV_GREATER: a comparison tests whether it is greater
 * @GSOCK_KV_PREV: PUT, ADD and DEL return the keys as they were before. The events of a
 *	watch have the previous state of their key.
 * @GSOCK_KV_KEYS_ONLY: the items of the operation have empty values
 * @GSOCK_KV_COUNT: GET counts all keys of the range, also those beyond its limit. That
 *	takes time in proportion to their number.
 * @GSOCK_KV_COUNT_ONLY: GET counts the keys, and returns none
 * @GSOCK_KV_IGNORE_VALUE: PUT keeps the value of the key, which must exist
 * @GSOCK_KV_IGNORE_LEASE: PUT keeps the lease of the key, which must exist
 */
enum gsock_kv_op_flag {
	GSOCK_KV_PREFIX = 0x001,
	GSOCK_KV_FROM_KEY = 0x002,
	GSOCK_KV_NOT_EQUAL = 0x004,
	GSOCK_KV_LESS = 0x008,
	GSOCK_KV_GREATER = 0x010,
	GSOCK_KV_PREV = 0x020,
	GSOCK_KV_KEYS_ONLY = 0x040,
	GSOCK_KV_COUNT = 0x080,
	GSOCK_KV_COUNT_ONLY = 0x100,
	GSOCK_KV_IGNORE_VALUE = 0x200,
	GSOCK_KV_IGNORE_LEASE = 0x400,
};

/**
 * struct gsock_kv_op - a comparison or an operation; unused fields must be 0
 * @type: an enum gsock_kv_type, which says how the other fields are used
 * @flags: enum gsock_kv_op_flag
 * @key: the key, or the first key of the range
 * @key_len: bytes in @key; with 0, @key is a string or NULL
 * @end: the range has the keys from @key up to, but not including, this one. Without it
 *	and without a flag, the range is @key alone.
 * @end_len: bytes in @end; with 0, @end is a string or NULL
 * @value: the value
 * @len: bytes in @value. Unlike a key, a value is never a string: with 0, it is empty.
 * @num: an operand, a limit, an addend or a time to live
 * @revision: a revision
 * @lease: the ID of a lease
 * @reserved: must be 0; room for a later field
 *
 * The bounds of a range may have one byte more than a key, so that a list can continue
 * at its last key followed by a null byte.
 */
struct gsock_kv_op {
	uint32_t type;
	uint32_t flags;
	const char *key;
	size_t key_len;
	const char *end;
	size_t end_len;
	const void *value;
	size_t len;
	int64_t num;
	int64_t revision;
	int64_t lease;
	uint64_t reserved;
};

/* gsock_kv_item.flags: the event is the deletion of the key. */
#define GSOCK_KV_DELETED 1

/**
 * struct gsock_kv_item - a key in a result, or an event of a watch
 * @op: the position of the operation that has returned the item
 * @flags: GSOCK_KV_DELETED or 0. A deletion has only @key, @mod_revision and @prev.
 * @key: the key, followed by a null byte
 * @key_len: bytes in @key
 * @value: the value, followed by a null byte
 * @len: bytes in @value
 * @create_revision: the revision that has created the key
 * @mod_revision: the revision that has last changed the key
 * @version: how often the key has been written since it was created, from 1. The first
 *	write after a recovery of the store makes it jump ahead, like the revision.
 * @lease: the ID of the key's lease, or 0
 * @prev: for a watch with GSOCK_KV_PREV, the key before the event. It is NULL if the key
 *	was absent, and may be if the history has been compacted up to this very event.
 * @reserved: 0; room for later fields
 */
struct gsock_kv_item {
	uint32_t op;
	uint32_t flags;
	const char *key;
	size_t key_len;
	const char *value;
	size_t len;
	int64_t create_revision;
	int64_t mod_revision;
	int64_t version;
	int64_t lease;
	const struct gsock_kv_item *prev;
	uint64_t reserved;
};

/**
 * struct gsock_kv_response - what one operation has returned
 * @op: the position of the operation
 * @failed: TXN: 1 if a comparison of the nested transaction was false
 * @more: GET and LEASES: 1 if the limit has cut the result short
 * @revision: the revision of the store after the operation
 * @keys: DEL and REVOKE: the number of keys that were deleted. GET: the number of keys
 *	that were returned, or with one of the flags for counting, that the range has.
 * @num: ADD: the sum. TOKEN: the token. For a lease: the ms that are left of it.
 * @lease: the ID of the lease that the operation has granted or returned
 * @ttl_ms: the time to live with which that lease was granted
 * @count: number of @items
 * @items: the keys that the operation has returned, in byte order
 * @reserved: 0; room for later fields
 */
struct gsock_kv_response {
	uint32_t op;
	uint16_t failed;
	uint16_t more;
	int64_t revision;
	int64_t keys;
	int64_t num;
	int64_t lease;
	int64_t ttl_ms;
	size_t count;
	const struct gsock_kv_item *items;
	uint64_t reserved;
};

/**
 * struct gsock_kv_result - the result of a transaction, or events of a watch or mirror
 * @error: 0, or -errno and a text in gsock_loop_error(); see below
 * @failed: 1 if a comparison was false, so that the operations after GSOCK_KV_ELSE ran
 * @more: 1 if that is so for one of the @responses
 * @revision: the revision of the store after the transaction. For a watch or a mirror,
 *	the revision up to which no event is missing.
 * @count: number of @items
 * @items: the items of all @responses, or the events, in their order
 * @nresponses: number of @responses
 * @responses: one for each operation that has run, in their order. Comparisons,
 *	GSOCK_KV_ELSE and GSOCK_KV_END have none.
 * @oldest: the lowest revision at which a new watch can start
 * @newest: the highest revision of the store that the client has learned of
 * @store: the ID of the store, which changes when the store is recovered; see NUMBERS in
 *	gsock-store(1)
 *
 * After -ETIMEDOUT it is unknown whether a transaction takes effect. After -EOVERFLOW it
 * has taken effect, but the later pages of its result could not be read. With any other
 * error it has no effect:
 *
 * * -ECONNREFUSED: the store does not serve.
 * * -ENOSPC: the store is full; see SPACE in gsock-store(1).
 * * -EPROTONOSUPPORT: the version of the store does not support the request.
 * * -ESTALE: the transaction names a revision, a version or a lease, and the store or
 *   shard has been recovered since the client last got this error. Read the keys again.
 * * -ERANGE: the revision has been compacted.
 * * -ENXIO: the revision is in the future.
 * * -ESRCH: there is no such lease.
 * * -EEXIST: a lease has that ID already.
 * * -ENOENT: a key whose value or lease is to be kept is absent.
 * * -EDOM: ADD has found no number, or the sum overflows.
 * * -E2BIG: the transaction compares or repeatedly deletes more than a million keys, or
 *   compares and keeps more than 64 MiB of values. For a user who may only read, the limits
 *   are 2,048 keys and 2 MiB.
 */
struct gsock_kv_result {
	int32_t error;
	uint16_t failed;
	uint16_t more;
	int64_t revision;
	size_t count;
	const struct gsock_kv_item *items;
	size_t nresponses;
	const struct gsock_kv_response *responses;
	int64_t oldest;
	int64_t newest;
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

/*
 * A flag of a transaction: read from any one replica, even if the store has no majority.
 * The result can be old, but never shows a write that is later undone.
 */
#define GSOCK_KV_STALE 1

/**
 * gsock_kv_start() - start a transaction
 * @kv: the client
 * @ops: the comparisons and operations, which are copied
 * @count: number of @ops, up to GSOCK_KV_OPS_MAX. With 0 the result is just the revision.
 * @flags: 0, or GSOCK_KV_STALE if the only operation is GSOCK_KV_GET
 * @timeout_ms: the longest wait for each page of the result, or -1 for no limit
 * @done: receives the result, once
 * @arg: passed to @done
 *
 * A transaction is a list of comparisons, the operations that run if all of them are
 * true, and optionally GSOCK_KV_ELSE and the operations that run otherwise. Another
 * transaction between GSOCK_KV_TXN and GSOCK_KV_END counts as an operation, and can be
 * nested up to 128 deep.
 *
 * All comparisons, also nested ones, see the state before the transaction. A read sees
 * the earlier writes of the transaction. A key that is set must not be set or deleted by
 * another operation, except in the opposite branch.
 *
 * A request has up to 1 MB. A result has any size: the client fetches it in pages from
 * the history, so it is a snapshot however long that takes.
 *
 * Return: 0; otherwise @done is not called: -EINVAL (also for an oversized
 * transaction), -EXDEV, -ENOBUFS or -ENOMEM.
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
 * @timeout_ms: as for gsock_kv_start()
 * @result: on success receives the result, which the caller frees with free(); or NULL
 *
 * Return: 0, also if a comparison was false; an error of gsock_kv_start() or of the
 * result; or -EINTR, after which the outcome is unknown.
 */
int gsock_kv_txn(struct gsock_kv *kv, const struct gsock_kv_op *ops,
		 size_t count, unsigned int flags, int timeout_ms,
		 struct gsock_kv_result **result);

/**
 * gsock_kv_watch_new() - receive each durable change of a range once, and in order
 * @kv: the client
 * @keys: a GSOCK_KV_GET with the range, and optionally GSOCK_KV_PREV. Its revision is the
 *	first whose events are wanted, and may be in the future; with 0, it is the next.
 * @fn: receives the events of whole revisions. The first result has no events, and later
 *	ones may have none. An error ends the watch. -ERANGE means that the events before
 *	the result's oldest revision are compacted, or that the store has a new ID.
 * @arg: passed to @fn
 * @watch: receives the watch
 *
 * A client may have any number of watches; they share two requests to the store.
 *
 * A watch waits through an outage, without a callback. To tell an outage from the absence of
 * changes, check gsock_kv_errmsg() after each step of the loop.
 *
 * Return: 0, -EINVAL or -ENOMEM.
 */
int gsock_kv_watch_new(struct gsock_kv *kv, const struct gsock_kv_op *keys,
		       gsock_kv_fn *fn, void *arg,
		       struct gsock_kv_watch **watch);

/**
 * gsock_kv_watch_free() - end a watch; no callback follows
 * @watch: the watch, or NULL
 *
 * This may be called from the callback of any watch, also from that of @watch.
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
 * gsock_kv_mirror_new() - keep a copy in memory that is a range at some revision
 * @kv: the client, which can have up to 30 mirrors
 * @keys: a GSOCK_KV_GET with nothing but the range
 * @bounds: the permitted divergence, or NULL for the defaults
 * @fn: receives all keys when the copy becomes readable, then its changes, and -ESTALE
 *	when it ceases to be readable. Any other error ends the mirror. May be NULL.
 * @arg: passed to @fn
 * @mirror: receives the mirror
 *
 * Return: 0, or an error of gsock_kv_start().
 */
int gsock_kv_mirror_new(struct gsock_kv *kv, const struct gsock_kv_op *keys,
			const struct gsock_kv_bounds *bounds, gsock_kv_fn *fn,
			void *arg, struct gsock_kv_mirror **mirror);

/**
 * gsock_kv_mirror_get() - read from the copy, without blocking
 * @mirror: the mirror
 * @key: a key, or NULL for all keys in byte order
 * @key_len: bytes in @key; with 0, @key is a string
 * @result: on success receives the keys that exist; the caller frees it with free()
 *
 * Return: 0; -ESTALE if the copy is not known to be within its bounds; or -ENOMEM.
 */
int gsock_kv_mirror_get(struct gsock_kv_mirror *mirror, const char *key,
			size_t key_len, struct gsock_kv_result **result);

/**
 * gsock_kv_mirror_free() - free a mirror; no callback follows
 * @mirror: the mirror, or NULL
 */
void gsock_kv_mirror_free(struct gsock_kv_mirror *mirror);

#ifdef __cplusplus
}
#endif

#endif /* GSOCK_KV_H */
