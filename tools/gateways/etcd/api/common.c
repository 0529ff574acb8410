// SPDX-License-Identifier: LGPL-2.1-or-later
#include "api/api.h"
#include "backend/members.h"

Etcd__ResponseHeader *new_header(struct arena *arena, int64_t revision)
{
	Etcd__ResponseHeader *header = NEW_MESSAGE(arena, response_header);

	header->cluster_id = store_id();
	header->member_id = members_own_id();
	header->revision = revision;
	header->raft_term = RAFT_TERM;
	return header;
}

Etcd__KeyValue *new_key_value(struct arena *arena,
			      const struct gsock_kv_item *item)
{
	Etcd__KeyValue *kv = NEW_MESSAGE(arena, key_value);

	kv->key = protobuf_bytes(item->key, item->key_len);
	kv->value = protobuf_bytes(item->value, item->len);
	kv->create_revision = item->create_revision;
	kv->mod_revision = item->mod_revision;
	kv->version = item->version;
	kv->lease = item->lease;
	return kv;
}

void set_range(struct gsock_kv_op *op, ProtobufCBinaryData key,
	       ProtobufCBinaryData range_end)
{
	/* A single null byte stands for a range without an end. */
	bool has_no_end = range_end.len == 1 && !range_end.data[0];

	/* The store would take a pointer with the length 0 for a string. */
	if (key.len) {
		op->key = (const char *)key.data;
		op->key_len = key.len;
	}

	if (has_no_end) {
		op->flags |= GSOCK_KV_FROM_KEY;
	} else if (range_end.len) {
		op->end = (const char *)range_end.data;
		op->end_len = range_end.len;
	}
}

/* ---- calls with one request ---- */

static void unary_done(struct store_call *call,
		       const struct gsock_kv_result *result)
{
	const struct unary *unary = call->rpc->state;

	if (!result->error || result->error == unary->expected_error)
		unary->respond(call->rpc, result);
	else
		rpc_finish(call->rpc, store_error(result));
}

void unary_submit(struct rpc *rpc, const struct gsock_kv_op *ops, size_t count,
		  respond_fn *respond)
{
	struct unary *unary = rpc->state;

	unary->respond = respond;
	unary->call = (struct store_call){ rpc, unary_done, ops, count };
	store_submit(&unary->call);
}

void unary_submit_op(struct rpc *rpc, struct gsock_kv_op op,
		     respond_fn *respond)
{
	struct gsock_kv_op *copy = arena_alloc(&rpc->arena, sizeof(*copy));

	*copy = op;
	unary_submit(rpc, copy, 1, respond);
}

bool unary_outcome_unknown(const struct rpc *rpc)
{
	const struct unary *unary = rpc->state;

	return store_outcome_unknown(&unary->call);
}

void unary_release(struct rpc *rpc)
{
	struct unary *unary = rpc->state;

	store_cancel(&unary->call);
}
