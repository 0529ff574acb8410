/* SPDX-License-Identifier: GPL-2.0 */
/*
 * A reference model of the key-value store. It follows <gsock/kv.h>, keeps the whole
 * history in memory, and shares no code with the store. A script gives each transaction
 * to the model first, so the model knows every event before a watch can receive it.
 */
#ifndef KIT_KV_MODEL_H
#define KIT_KV_MODEL_H

#include "kv_ops.h"
#include "sim.h"

#define KVM_LEASES_MAX 16
#define KVM_ERRORS_MAX 8

/* A key, with all its changes in their order. */
struct kvm_key {
	const char *key;
	size_t key_len;
	struct gsock_kv_item **changes;
	size_t count;
};

/**
 * struct kvm - the state of the model
 * @revision: the revision of the store
 * @compacted: the revision of the last GSOCK_KV_COMPACT, or 0
 * @oldest: the lowest revision at which a watch can start
 * @token: the highest fencing token that the store has returned
 * @keys: every key that has ever existed, in byte order
 * @nkeys: number of @keys
 * @events: all changes, in their order
 * @nevents: number of @events
 * @leases: the leases, in the order of their IDs. They never expire.
 * @nleases: number of @leases
 * @sharded: the store has shards, whose revisions the model does not know
 * @auto_compacts: the store may also compact its history by itself
 * @lacks_memory: the allocations of clients may fail
 */
struct kvm {
	int64_t revision;
	int64_t compacted;
	int64_t oldest;
	int64_t token;
	struct kvm_key *keys;
	size_t nkeys;
	struct gsock_kv_item **events;
	size_t nevents;
	struct kvm_lease {
		int64_t id;
		int64_t ttl_ms;
	} leases[KVM_LEASES_MAX];
	size_t nleases;
	bool sharded;
	bool auto_compacts;
	bool lacks_memory;
};

extern struct kvm kvm;

/**
 * struct kvm_expected - what a transaction must return
 * @ops: the transaction
 * @count: number of @ops
 * @errors: if several operations are refused, the store may name any of these errors
 * @nerrors: number of @errors
 * @writes: the transaction has changed keys
 * @result: the result if there is no error, apart from the items and responses
 * @items: the items
 * @responses: the responses, without pointers to their items
 * @may_lose: the pages of the result may become unavailable
 * @checked: kvm_check() has seen the result
 */
struct kvm_expected {
	const struct gsock_kv_op *ops;
	size_t count;
	int errors[KVM_ERRORS_MAX];
	size_t nerrors;
	bool writes;
	struct gsock_kv_result result;
	struct gsock_kv_item *items;
	struct gsock_kv_response *responses;
	bool may_lose;
	bool checked;
};

/**
 * struct kvm_watch - the checker of one watch
 * @keys: the argument of gsock_kv_watch_new()
 * @acked: a revision that a client had seen before the watch was created
 * @oldest: the model's oldest revision at that time
 * @may_lag: the watch may end because compaction overtakes it
 * @started: the watch has had its first result
 * @next: the first revision whose events the watch still lacks
 * @events: number of events so far
 * @error: the error that has ended the watch
 */
struct kvm_watch {
	struct gsock_kv_op keys;
	int64_t acked;
	int64_t oldest;
	bool may_lag;
	bool started;
	int64_t next;
	size_t events;
	int error;
};

/* Begin with an empty store. */
void kvm_reset(void);
/* Return whether no key can be in the range of @op. */
bool kvm_range_is_empty(const struct gsock_kv_op *op);
/* Return whether a key can be in both ranges. */
bool kvm_overlap(const struct gsock_kv_op *a, const struct gsock_kv_op *b);
/* Return whether the transaction @ops writes a key twice, which makes it invalid. */
bool kvm_writes_twice(const struct gsock_kv_op *ops, size_t count);
/* Return whether the transaction @ops may read a key that it has written. */
bool kvm_reads_own_write(const struct gsock_kv_op *ops, size_t count);
/* Run a transaction on the model. Free the result with kvm_expected_free(). */
struct kvm_expected *kvm_run(const struct gsock_kv_op *ops, size_t count);
void kvm_expected_free(struct kvm_expected *expected);
/* Fail unless the transaction may end with @error. */
void kvm_check_error(const struct kvm_expected *expected, int error);
/* A gsock_kv_fn: fail unless @result agrees with the struct kvm_expected. */
void kvm_check(void *expected, const struct gsock_kv_result *result);
/* A gsock_kv_fn: fail unless @result is what the struct kvm_watch may get next. */
void kvm_check_watch(void *watch, const struct gsock_kv_result *result);
/* Fail unless the items of @copy are the range @keys at the revision of @copy. */
void kvm_check_copy(const struct gsock_kv_op *keys,
		    const struct gsock_kv_result *copy);
/* Return whether @watch has ended, or has all events so far. */
bool kvm_watch_complete(const struct kvm_watch *watch);

#endif /* KIT_KV_MODEL_H */
