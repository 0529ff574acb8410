// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * From etcd's transactions to the store's, and back. A transaction of etcd is a tree. That
 * of the store is the same tree in preorder, and so is its list of responses.
 */
#include "api/api.h"
#include "kv/codec.h"

/* The default of etcd's --max-txn-ops. Nested transactions share it; see add_txn(). */
#define TXN_OPS_MAX 128

#define REQUEST(name) ETCD__REQUEST_OP__REQUEST_REQUEST_##name
#define RESPONSE(name) ETCD__RESPONSE_OP__RESPONSE_RESPONSE_##name
#define RESULT(name) ETCD__COMPARE__COMPARE_RESULT__##name
#define TARGET(name) ETCD__COMPARE__COMPARE_TARGET__##name
#define OPERAND(name) ETCD__COMPARE__TARGET_UNION_##name

/* ---- requests ---- */

/* Return how many operations @txn has for the store. */
static size_t count_ops(const Etcd__TxnRequest *txn)
{
	size_t branches = txn->n_success + txn->n_failure;
	size_t count = txn->n_compare + branches, i;
	const Etcd__RequestOp *op;

	if (txn->n_failure)
		count++; /* GSOCK_KV_ELSE */

	for (i = 0; i < branches; i++) {
		if (i < txn->n_success)
			op = txn->success[i];
		else
			op = txn->failure[i - txn->n_success];

		if (op->request_case == REQUEST(TXN))
			count += count_ops(op->request_txn) +
				 1; /* GSOCK_KV_END */
	}
	return count;
}

/* An operand that belongs to another target counts as absent. */
static void set_operand(const Etcd__Compare *compare, struct gsock_kv_op *op)
{
	Etcd__Compare__TargetUnionCase given = compare->target_union_case;

	switch (compare->target) {
	case TARGET(VERSION):
		op->type = GSOCK_KV_IF_VERSION;
		if (given == OPERAND(VERSION))
			op->num = compare->version;
		break;
	case TARGET(CREATE):
		op->type = GSOCK_KV_IF_CREATE_REVISION;
		if (given == OPERAND(CREATE_REVISION))
			op->num = compare->create_revision;
		break;
	case TARGET(MOD):
		op->type = GSOCK_KV_IF_MOD_REVISION;
		if (given == OPERAND(MOD_REVISION))
			op->num = compare->mod_revision;
		break;
	case TARGET(LEASE):
		op->type = GSOCK_KV_IF_LEASE;
		if (given == OPERAND(LEASE))
			op->num = compare->lease;
		break;
	default:
		op->type = GSOCK_KV_IF_VALUE;
		if (given == OPERAND(VALUE)) {
			op->value = compare->value.data;
			op->len = compare->value.len;
		}
		break;
	}
}

static const struct status *translate_compare(const Etcd__Compare *compare,
					      struct gsock_kv_op *op)
{
	static const uint32_t relations[] = {
		[RESULT(EQUAL)] = 0,
		[RESULT(GREATER)] = GSOCK_KV_GREATER,
		[RESULT(LESS)] = GSOCK_KV_LESS,
		[RESULT(NOT_EQUAL)] = GSOCK_KV_NOT_EQUAL,
	};

	if (!compare->key.len)
		return &status_empty_key;
	if ((unsigned int)compare->result > RESULT(NOT_EQUAL) ||
	    (unsigned int)compare->target > TARGET(LEASE))
		return status_of(
			CODE_INVALID_ARGUMENT,
			"a comparison has an unknown result or target");

	op->flags = relations[compare->result];
	set_range(op, compare->key, compare->range_end);
	set_operand(compare, op);
	return NULL;
}

static const struct status *translate_put(const Etcd__PutRequest *put,
					  struct gsock_kv_op *op)
{
	if (!put->key.len)
		return &status_empty_key;
	if (put->ignore_value && put->value.len)
		return &status_value_provided;
	if (put->ignore_lease && put->lease)
		return &status_lease_provided;

	op->type = GSOCK_KV_PUT;
	set_range(op, put->key, protobuf_bytes(NULL, 0));
	op->value = put->value.data;
	op->len = put->value.len;
	op->lease = put->lease;

	if (put->prev_kv)
		op->flags |= GSOCK_KV_PREV;
	if (put->ignore_value)
		op->flags |= GSOCK_KV_IGNORE_VALUE;
	if (put->ignore_lease)
		op->flags |= GSOCK_KV_IGNORE_LEASE;
	return NULL;
}

static const struct status *
translate_delete(const Etcd__DeleteRangeRequest *delete, struct gsock_kv_op *op)
{
	if (!delete->key.len)
		return &status_empty_key;

	op->type = GSOCK_KV_DEL;
	set_range(op, delete->key, delete->range_end);
	if (delete->prev_kv)
		op->flags |= GSOCK_KV_PREV;
	return NULL;
}

static const struct status *add_txn(const Etcd__TxnRequest *txn, size_t ops_max,
				    struct gsock_kv_op **next);

/* Append the operations of @request at *@next, and advance that pointer. */
static const struct status *add_request(const Etcd__RequestOp *request,
					size_t ops_max,
					struct gsock_kv_op **next)
{
	struct gsock_kv_op *op = (*next)++;
	const struct status *error;

	switch (request->request_case) {
	case REQUEST(RANGE):
		return range_translate(request->request_range, op);
	case REQUEST(PUT):
		return translate_put(request->request_put, op);
	case REQUEST(DELETE_RANGE):
		return translate_delete(request->request_delete_range, op);
	case REQUEST(TXN):
		op->type = GSOCK_KV_TXN;
		error = add_txn(request->request_txn, ops_max, next);
		(*next)++->type = GSOCK_KV_END;
		return error;
	default:
		/* This is etcd's reply to an empty operation. */
		return &status_key_not_found;
	}
}

/* Likewise for @txn. Its longest list counts against @ops_max, which nested ones share. */
static const struct status *add_txn(const Etcd__TxnRequest *txn, size_t ops_max,
				    struct gsock_kv_op **next)
{
	size_t longest =
		MAX(txn->n_compare, MAX(txn->n_success, txn->n_failure));
	const struct status *error = NULL;
	size_t i;

	if (longest > ops_max)
		return &status_too_many_ops;

	for (i = 0; i < txn->n_compare && !error; i++)
		error = translate_compare(txn->compare[i], (*next)++);
	for (i = 0; i < txn->n_success && !error; i++)
		error = add_request(txn->success[i], ops_max - longest, next);

	if (txn->n_failure)
		(*next)++->type = GSOCK_KV_ELSE;
	for (i = 0; i < txn->n_failure && !error; i++)
		error = add_request(txn->failure[i], ops_max - longest, next);
	return error;
}

/* The store's limits are lower than etcd's, but clients know only etcd's error. */
static bool is_too_large(const struct gsock_kv_op *ops, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (ops[i].len > GSOCK_KV_VALUE_MAX)
			return true;
	return store_request_bytes(ops, count) > KV_OPS_BYTES_MAX;
}

const struct status *txn_translate(struct arena *arena,
				   const Etcd__TxnRequest *txn,
				   struct gsock_kv_op **ops, size_t *count)
{
	const struct status *error;
	struct gsock_kv_op *next;

	*count = count_ops(txn);
	if (*count > GSOCK_KV_OPS_MAX)
		return &status_too_many_ops;

	*ops = arena_alloc(arena, *count * sizeof(**ops));
	next = *ops;
	error = add_txn(txn, TXN_OPS_MAX, &next);
	if (error)
		return error;
	return is_too_large(*ops, *count) ? &status_request_too_large : NULL;
}

/* ---- responses ---- */

/* The responses of the store that have yet to be converted. */
struct responses {
	struct arena *arena;
	const struct gsock_kv_response *next;
	size_t left;
};

/* Within a transaction, a header has only the revision. */
static Etcd__ResponseHeader *inner_header(struct arena *arena, int64_t revision)
{
	Etcd__ResponseHeader *header = NEW_MESSAGE(arena, response_header);

	header->revision = revision;
	return header;
}

static Etcd__PutResponse *put_response(struct arena *arena,
				       const struct gsock_kv_response *res)
{
	Etcd__PutResponse *response = NEW_MESSAGE(arena, put_response);

	response->header = inner_header(arena, res->revision);
	if (res->count)
		response->prev_kv = new_key_value(arena, res->items);
	return response;
}

static Etcd__DeleteRangeResponse *
delete_response(struct arena *arena, const struct gsock_kv_response *res)
{
	Etcd__DeleteRangeResponse *response =
		NEW_MESSAGE(arena, delete_range_response);
	size_t i;

	response->header = inner_header(arena, res->revision);
	response->deleted = res->keys;
	response->n_prev_kvs = res->count;
	response->prev_kvs = arena_alloc(arena, res->count * sizeof(void *));
	for (i = 0; i < res->count; i++)
		response->prev_kvs[i] = new_key_value(arena, &res->items[i]);
	return response;
}

static Etcd__TxnResponse *take_branch(struct responses *from,
				      const Etcd__TxnRequest *txn, bool failed);

/* Convert the responses of @request. Return NULL if there are too few. */
static Etcd__ResponseOp *take_response(struct responses *from,
				       const Etcd__RequestOp *request)
{
	const struct gsock_kv_response *res = from->next;
	struct arena *arena = from->arena;
	Etcd__ResponseOp *op = NEW_MESSAGE(arena, response_op);

	if (!from->left)
		return NULL;
	from->left--;
	from->next++;

	switch (request->request_case) {
	case REQUEST(RANGE):
		op->response_case = RESPONSE(RANGE);
		op->response_range =
			range_response(arena, request->request_range, res);
		op->response_range->header = inner_header(arena, res->revision);
		return op;
	case REQUEST(PUT):
		op->response_case = RESPONSE(PUT);
		op->response_put = put_response(arena, res);
		return op;
	case REQUEST(DELETE_RANGE):
		op->response_case = RESPONSE(DELETE_RANGE);
		op->response_delete_range = delete_response(arena, res);
		return op;
	default:
		op->response_case = RESPONSE(TXN);
		op->response_txn =
			take_branch(from, request->request_txn, res->failed);
		return op->response_txn ? op : NULL;
	}
}

static Etcd__TxnResponse *take_branch(struct responses *from,
				      const Etcd__TxnRequest *txn, bool failed)
{
	Etcd__TxnResponse *response = NEW_MESSAGE(from->arena, txn_response);
	Etcd__RequestOp **branch = failed ? txn->failure : txn->success;
	size_t count = failed ? txn->n_failure : txn->n_success;
	size_t i;

	/* etcd leaves the header of a nested transaction empty. */
	response->header = inner_header(from->arena, 0);
	response->succeeded = !failed;
	response->n_responses = count;
	response->responses = arena_alloc(from->arena, count * sizeof(void *));

	for (i = 0; i < count; i++) {
		response->responses[i] = take_response(from, branch[i]);
		if (!response->responses[i])
			return NULL;
	}
	return response;
}

Etcd__TxnResponse *txn_response(struct arena *arena,
				const Etcd__TxnRequest *txn,
				const struct gsock_kv_result *result)
{
	struct responses from = { arena, result->responses,
				  result->nresponses };

	return take_branch(&from, txn, result->failed);
}
