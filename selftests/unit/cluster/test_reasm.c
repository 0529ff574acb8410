// SPDX-License-Identifier: GPL-2.0
/* Blobs and their reassembly: references, limits and unsolicited packets. */
#include "lib/packets.h"

static void gpe_blob_new__limits(void **state)
{
	struct gpe_blob *blob;

	(void)state;
	gpe_shim_allocs = 0;
	assert_null(gpe_blob_new(0));
	assert_null(gpe_blob_new(GPE_BLOB_MAX + 1));
	gpe_shim_fail_in = 1;
	assert_null(gpe_blob_new(1));
	gpe_shim_fail_in = 0;
	blob = gpe_blob_new(GPE_BLOB_MAX);
	assert_non_null(blob);
	assert_int_equal(blob->len, GPE_BLOB_MAX);
	gpe_blob_put(blob);
	gpe_blob_put(NULL);
	assert_null(gpe_blob_get(NULL));
	assert_int_equal(gpe_shim_allocs, 0);
}

static void gpe_blob_set__references(void **state)
{
	struct gpe_blob *a = gpe_blob_new(3), *b = gpe_blob_new(3);
	struct gpe_blob *holder = NULL;

	(void)state;
	gpe_blob_set(&holder, a);
	gpe_blob_set(&holder, a);
	gpe_blob_put(a);
	memcpy(holder->data, "abc", 3);
	memcpy(b->data, "abc", 3);
	assert_true(gpe_blob_equal(holder, b));
	b->data[2] = 'x';
	assert_false(gpe_blob_equal(holder, b));
	assert_false(gpe_blob_equal(holder, NULL));
	assert_false(gpe_blob_equal(NULL, NULL));
	gpe_blob_set(&holder, b);
	gpe_blob_put(b);
	gpe_blob_set(&holder, NULL);
	assert_int_equal(gpe_shim_allocs, 0);
}

/* Inject a Paxos packet from node @from into node 0. */
static void send_from(struct u_net *net, u32 from, enum gpe_pkt_type type,
		      struct gpe_pkt_ballot v)
{
	struct w_pkt w;

	w_node = net->node[from].host.engine;
	w_open(&w, type, 0);
	w_close(&w, gpe_control_ballot(w.p + GPE_WIRE_HDR, &v), 0);
	u_inject(net, 0, from, w.p, w.len);
}

static void send_view(struct u_net *net, enum gpe_pkt_type type,
		      struct gpe_pkt_ballot v)
{
	send_from(net, 1, type, v);
}

static void gpe_paxos_msg_rx__unsolicited(void **state)
{
	static const u8 bytes[GPE_BLOB_PART];
	struct u_net *net = u_cluster(3);
	u64 epoch = net->node[0].host.engine->ctx.ep.epoch;
	struct gpe_pkt_ballot v = { .closing = epoch, .ballot = { 1ULL << 40,
								2 },
				  .total = GPE_BLOB_MAX, .len = GPE_BLOB_PART,
				  .part = bytes };
	struct gpe_pkt_ballot small = { .closing = epoch,
				      .ballot = { 1ULL << 40, 2 } };
	long allocs = gpe_shim_allocs;
	u64 was = u_count(net, 0, GPE_CNT_DROP_STATE);
	u32 kind;

	(void)state;
	v.kind = GPE_BK_PROMISE;
	send_view(net, GPE_PK_PROMISE, v);
	for (kind = GPE_BK_PROMISE; kind < GPE_BK_N; kind++) {
		v.kind = kind;
		if (kind != GPE_BK_VALUE)
			send_view(net, GPE_PK_PART, v);
	}
	assert_true(u_count(net, 0, GPE_CNT_DROP_STATE) - was >= 3);
	/* Unsolicited blobs allocate no memory. */
	assert_int_equal(gpe_shim_allocs, allocs);
	send_view(net, GPE_PK_READY, small);
	send_view(net, GPE_PK_ACCEPTED, small);
	small.flags = GPE_VF_NAK;
	send_view(net, GPE_PK_PROMISE, small);
	small.flags = 0;
	small.parts = 255;
	for (kind = GPE_BK_PROMISE; kind < GPE_BK_N; kind++) {
		small.kind = kind;
		send_view(net, GPE_PK_GET, small);
	}
	assert_true(u_state_is(net, 0, GPE_ST_NORMAL));
	u_run(net, 1000 * U_MS);
	assert_true(u_one_view(net, 7));
	u_free(net);
}

/* Return node 0's reassembly for the path to node @from. */
static const struct gpe_reasm *reasm_from(struct u_net *net, u32 from)
{
	struct gpe_node *node = net->node[0].host.engine;
	u32 i;

	for (i = 0; i < GPE_PATHS_MAX; i++)
		if (node->path[i].used && node->path[i].id == from + 1)
			return &node->cluster->peer[i].reasm;
	fail();
	return NULL;
}

/* All nodes offer a decision, each by its ballot. Sources are added while all are slow. */
static void gpe_reasm_is_redundant__bounded_sources(void **state)
{
	static const u8 bytes[GPE_BLOB_PART];
	struct u_net *net = u_cluster(7);
	struct gpe_pkt_ballot v = {
		.closing = net->node[0].host.engine->ctx.ep.epoch,
		.ballot = { 1ULL << 40, 2 },
		.kind = GPE_BK_DECISION,
		.total = GPE_BLOB_MAX,
		.len = GPE_BLOB_PART,
		.part = bytes
	};
	long before = gpe_shim_bytes;
	u32 i, k, sources;

	(void)state;
	for (k = 1; k <= 5; k++) {
		for (i = 1; i < 7; i++) {
			v.ballot.id = i;
			send_from(net, i, GPE_PK_INSTALL, v);
		}
		for (sources = 0, i = 1; i < 7; i++)
			sources += reasm_from(net, i)->kind == GPE_BK_DECISION;
		assert_int_equal(sources, min(k, 4U));
		u_run(net, 500 * U_MS);
	}
	assert_true(gpe_shim_bytes - before < 4 * GPE_BLOB_MAX + 131072);
	u_free(net);
}

/* Corrupt control packets do not break up a cluster. */
static void gpe_paxos_msg_rx__corrupt_packets(void **state)
{
	struct u_net *net = u_cluster(3);
	struct w_pkt w;
	u32 i, k;

	(void)state;
	for (i = 0; i < 20000; i++) {
		u32 type = GPE_PK_PROBE + w_random(GPE_PK_PART);
		u32 body = w_random(2) ? 44 : 44 + w_random(200);

		if (type == GPE_PK_GOODBYE || type == GPE_PK_PREPARE)
			continue;
		w_node = net->node[1].host.engine;
		w_open(&w, type, 0);
		for (k = 0; k < body; k++)
			w.p[GPE_WIRE_HDR + k] = w_random(5) ? 0 :
							      w_random(256);
		put_unaligned_be64(net->node[0].host.engine->ctx.ep.epoch,
				   w.p + GPE_WIRE_HDR);
		put_unaligned_be16(body - 44, w.p + GPE_WIRE_HDR + 22);
		put_unaligned_be32(body - 44, w.p + GPE_WIRE_HDR + 28);
		w_put(w.p + GPE_WIRE_HDR + 16, 4, 2);
		w_close(&w, body, 0);
		u_inject(net, 0, 1, w.p, w.len);
		if (i % 100 == 0)
			u_run(net, U_MS);
	}
	u_wait(net, u_one_view(net, 7), 20000);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_blob_new__limits),
		cmocka_unit_test(gpe_blob_set__references),
		cmocka_unit_test(gpe_paxos_msg_rx__unsolicited),
		cmocka_unit_test(gpe_reasm_is_redundant__bounded_sources),
		cmocka_unit_test(gpe_paxos_msg_rx__corrupt_packets),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
