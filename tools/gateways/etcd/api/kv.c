// SPDX-License-Identifier: LGPL-2.1-or-later
/* The service KV. Range, Put and DeleteRange are transactions with a single operation. */
#include "api/api.h"

/* Return the response to the only operation of a transaction, with @header. */
static const void *unwrap(Etcd__ResponseOp *op, Etcd__ResponseHeader *header)
{
	switch (op->response_case) {
	case ETCD__RESPONSE_OP__RESPONSE_RESPONSE_RANGE:
		op->response_range->header = header;
		return op->response_range;
	case ETCD__RESPONSE_OP__RESPONSE_RESPONSE_PUT:
		op->response_put->header = header;
		return op->response_put;
	default:
		op->response_delete_range->header = header;
		return op->response_delete_range;
	}
}

static void respond_txn(struct rpc *rpc, const struct gsock_kv_result *result)
{
	const struct unary *unary = rpc->state;
	const Etcd__TxnRequest *txn = unary->data;
	bool wrapped = txn != rpc->request;
	Etcd__TxnResponse *response;

	response = txn_response(&rpc->arena, txn, result);
	if (!response || (wrapped && !response->n_responses)) {
		rpc_finish(rpc, status_of(CODE_INTERNAL,
					  "the store's reply is malformed"));
		return;
	}

	response->header = new_header(&rpc->arena, result->revision);
	if (wrapped)
		rpc_reply(rpc,
			  unwrap(response->responses[0], response->header));
	else
		rpc_reply(rpc, response);
}

static void handle_txn(struct rpc *rpc, const void *request)
{
	struct unary *unary = rpc->state;
	const struct status *error;
	struct gsock_kv_op *ops;
	size_t count;

	error = txn_translate(&rpc->arena, request, &ops, &count);
	if (error) {
		rpc_finish(rpc, error);
		return;
	}

	unary->data = (void *)request;
	unary_submit(rpc, ops, count, respond_txn);
}

/* Run @op as a transaction of its own. */
static void handle_op(struct rpc *rpc, Etcd__RequestOp *op)
{
	Etcd__TxnRequest *txn = NEW_MESSAGE(&rpc->arena, txn_request);

	txn->n_success = 1;
	txn->success = arena_alloc(&rpc->arena, sizeof(op));
	txn->success[0] = op;
	handle_txn(rpc, txn);
}

static void handle_range(struct rpc *rpc, const void *request)
{
	Etcd__RequestOp *op = NEW_MESSAGE(&rpc->arena, request_op);

	op->request_case = ETCD__REQUEST_OP__REQUEST_REQUEST_RANGE;
	op->request_range = (void *)request;
	handle_op(rpc, op);
}

static void handle_put(struct rpc *rpc, const void *request)
{
	Etcd__RequestOp *op = NEW_MESSAGE(&rpc->arena, request_op);

	op->request_case = ETCD__REQUEST_OP__REQUEST_REQUEST_PUT;
	op->request_put = (void *)request;
	handle_op(rpc, op);
}

static void handle_delete(struct rpc *rpc, const void *request)
{
	Etcd__RequestOp *op = NEW_MESSAGE(&rpc->arena, request_op);

	op->request_case = ETCD__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE;
	op->request_delete_range = (void *)request;
	handle_op(rpc, op);
}

static void respond_compact(struct rpc *rpc,
			    const struct gsock_kv_result *result)
{
	Etcd__CompactionResponse response = ETCD__COMPACTION_RESPONSE__INIT;

	response.header = new_header(&rpc->arena, result->revision);
	rpc_reply(rpc, &response);
}

static void handle_compact(struct rpc *rpc, const void *request)
{
	const Etcd__CompactionRequest *compaction = request;
	struct gsock_kv_op op = { .type = GSOCK_KV_COMPACT,
				  .revision = compaction->revision };

	/* For the store, the revision 0 would stand for the whole history. */
	if (op.revision <= 0)
		rpc_finish(rpc, &status_compacted);
	else
		unary_submit_op(rpc, op, respond_compact);
}

const struct method kv_range_method = UNARY_METHOD(range_request, handle_range);
const struct method kv_put_method = UNARY_METHOD(put_request, handle_put);
const struct method kv_delete_method =
	UNARY_METHOD(delete_range_request, handle_delete);
const struct method kv_txn_method = UNARY_METHOD(txn_request, handle_txn);
const struct method kv_compact_method =
	UNARY_METHOD(compaction_request, handle_compact);
