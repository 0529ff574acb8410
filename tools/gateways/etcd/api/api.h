/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What the files of this folder share. */
#ifndef ETCD_API_H
#define ETCD_API_H

#include "backend/store.h"

/* ---- the methods ---- */

extern const struct method kv_range_method, kv_put_method, kv_delete_method;
extern const struct method kv_txn_method, kv_compact_method;
extern const struct method watch_method;
extern const struct method lease_grant_method, lease_revoke_method;
extern const struct method lease_ttl_method, lease_list_method;
extern const struct method keepalive_method;
extern const struct method members_method, status_method, alarm_method;
extern const struct method defragment_method, auth_status_method;

/* ---- common.c ---- */

/* Patroni rejects a server whose term is below the highest that it has seen. */
#define RAFT_TERM 1

/* Return the header of a response. */
Etcd__ResponseHeader *new_header(struct arena *arena, int64_t revision);
/* Return @item as a message, which points into it. */
Etcd__KeyValue *new_key_value(struct arena *arena,
			      const struct gsock_kv_item *item);
/* Give @op the range that a request selects by @key and @range_end. @op points into them. */
void set_range(struct gsock_kv_op *op, ProtobufCBinaryData key,
	       ProtobufCBinaryData range_end);

/* Makes the response of @rpc from the @result of its transaction, and finishes the call. */
typedef void respond_fn(struct rpc *rpc, const struct gsock_kv_result *result);

/**
 * struct unary - the state of a call with one request, which needs a transaction
 * @call: the transaction
 * @respond: receives its result
 * @expected_error: an error that goes to @respond too, or 0. All others finish the call.
 * @data: for the method
 */
struct unary {
	struct store_call call;
	respond_fn *respond;
	int expected_error;
	void *data;
};

/* Run @count operations, which are in the arena of @rpc. @respond may call this again. */
void unary_submit(struct rpc *rpc, const struct gsock_kv_op *ops, size_t count,
		  respond_fn *respond);
/* Likewise for a copy of one operation. */
void unary_submit_op(struct rpc *rpc, struct gsock_kv_op op,
		     respond_fn *respond);
bool unary_outcome_unknown(const struct rpc *rpc);
void unary_release(struct rpc *rpc);

/* The initializer of a method whose state is a struct unary. */
#define UNARY_METHOD(request_type, handler)                     \
	{                                                       \
		.request = &etcd__##request_type##__descriptor, \
		.state_size = sizeof(struct unary),             \
		.handle = handler,                              \
		.outcome_unknown = unary_outcome_unknown,       \
		.release = unary_release,                       \
	}

/* ---- txn.c ---- */

/**
 * txn_translate() - validate a transaction as etcd does, and convert it for the store
 * @arena: gets the operations, which also point into @txn
 * @txn: the request
 * @ops: receives the operations
 * @count: receives their number
 *
 * The store's client finds the remaining faults, such as duplicate keys.
 *
 * Return: NULL, or why the request is refused.
 */
const struct status *txn_translate(struct arena *arena,
				   const Etcd__TxnRequest *txn,
				   struct gsock_kv_op **ops, size_t *count);
/* Return the response to @txn, with an empty header, or NULL if @result does not fit @txn. */
Etcd__TxnResponse *txn_response(struct arena *arena,
				const Etcd__TxnRequest *txn,
				const struct gsock_kv_result *result);

/* ---- range.c ---- */

/* Make @op the read that @range needs. Return NULL, or why the request is refused. */
const struct status *range_translate(const Etcd__RangeRequest *range,
				     struct gsock_kv_op *op);
/* Filter, sort and limit what that read has returned. The response has no header. */
Etcd__RangeResponse *range_response(struct arena *arena,
				    const Etcd__RangeRequest *range,
				    const struct gsock_kv_response *read);

#endif /* ETCD_API_H */
