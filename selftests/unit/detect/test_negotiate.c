// SPDX-License-Identifier: GPL-2.0
/* Version negotiation. The simulator's upgrade scenarios cover the choice for an epoch. */
#include "lib/cluster.h"
#include "detect/negotiate.h"

enum { V = GPE_VERSION_FIRST };

/* Start two nodes with these ranges. */
static struct u_net *pair(u8 min0, u8 max0, u8 min1, u8 max1)
{
	struct u_net *net = u_new(2);

	net->node[0].cfg.proto = (struct gpe_proto){ min0, max0, 0 };
	net->node[1].cfg.proto = (struct gpe_proto){ min1, max1, 0 };
	u_start(net, 0);
	u_start(net, 1);
	return net;
}

static struct gpe_ctx *ctx_of(struct u_net *net, u32 i)
{
	return &net->node[i].host.engine->ctx;
}

/* Inject at node 0 a packet of node 1 with @version and @len bytes of @body. */
static void inject(struct u_net *net, enum gpe_pkt_type type, u8 version,
		   const u8 *body, u32 len)
{
	u8 p[GPE_HDR_MAX];

	memcpy(p + gpe_wire_open(ctx_of(net, 1), p, type, 0), body, len);
	((struct gpe_w_clear *)p)->version = version;
	gpe_wire_close(p, GPE_WIRE_HDR + len);
	u_inject(net, 0, 1, p, GPE_WIRE_HDR + len);
}

static void gpe_common_version__nearest_to_the_epoch(void **state)
{
	struct gpe_ctx ctx = { .cfg.proto = { V + 1, V + 4, 0 } };

	(void)state;
	assert_int_equal(gpe_common_version(&ctx, 0, 0), 0);
	assert_int_equal(gpe_common_version(&ctx, V, V), 0);
	assert_int_equal(gpe_common_version(&ctx, V + 5, V + 6), 0);
	assert_int_equal(gpe_common_version(&ctx, V, V + 9), V + 4);
	ctx.cfg.proto.set = V + 3;
	assert_int_equal(gpe_common_version(&ctx, V, V + 9), V + 3);
	ctx.ep.version = V + 2;
	assert_int_equal(gpe_common_version(&ctx, V, V + 9), V + 2);
	assert_int_equal(gpe_common_version(&ctx, V, V + 1), V + 1);
	assert_int_equal(gpe_common_version(&ctx, V + 4, V + 9), V + 4);
}

/* The nodes learn each other's ranges, send nothing else, and forget a dead peer. */
static void gpe_path_version__none_in_common(void **state)
{
	struct u_net *net = pair(V, V + 1, V + 5, V + 6);
	struct gpe_peer_info info;

	(void)state;
	u_run(net, 5000 * U_MS);
	gpe_peer_info(net->node[0].host.engine, 1, &info);
	assert_false(info.up);
	assert_int_equal(info.proto.min, V + 5);
	assert_int_equal(info.proto.max, V + 6);
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_VERSION), 0);
	assert_int_equal(u_count(net, 1, GPE_CNT_DROP_VERSION), 0);
	u_kill(net, 1);
	u_run(net, 11 * U_DETECT_NS);
	gpe_peer_info(net->node[0].host.engine, 1, &info);
	assert_int_equal(info.proto.max, 0);
	u_free(net);
}

/* Both nodes speak the packet's version, but their epoch has another. */
static void gpe_other_epoch__stream_packet_of_another_version(void **state)
{
	struct u_net *net = pair(V, V + 2, V, V + 1);
	u8 body[GPE_LEN(stream)];
	u64 drops;

	(void)state;
	u_wait(net, u_one_view(net, 3), 5000);
	assert_int_equal(ctx_of(net, 0)->ep.version, V + 1);
	gpe_wire_body(body, &(struct gpe_stream_body){
		.mask = &U_SET(3), .tag = GPE_TAG_DEFAULT });
	drops = u_count(net, 0, GPE_CNT_DROP_EPOCH);
	inject(net, GPE_PK_STATUS, V, body, sizeof(body));
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_EPOCH), drops + 1);
	inject(net, GPE_PK_STATUS, V + 1, body, sizeof(body));
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_EPOCH), drops + 1);
	u_free(net);
}

static void gpe_install__version_is_not_spoken(void **state)
{
	struct u_net *net = pair(V, V, V, V + 1);
	struct gpe_value val = { .survivors = U_SET(3), .old_rank = { 0, 1 } };
	u8 blob[GPE_BLOB_PART], body[GPE_HDR_MAX];
	struct gpe_pkt_ballot v = { .kind = GPE_BK_DECISION, .part = blob };

	(void)state;
	u_wait(net, u_one_view(net, 3), 5000);
	u_run(net, 100 * U_MS);
	val.next = ctx_of(net, 0)->ep;
	val.record = net->node[0].host.engine->record.rec;
	v.closing = val.closing = val.next.epoch++;
	val.next.version = V + 1;
	v.len = v.total = gpe_value_len(&val);
	gpe_value_put(blob, &val);
	inject(net, GPE_PK_INSTALL, V, body, gpe_control_ballot(body, &v));
	assert_int_equal(u_reason(net, 0), GPE_NODE_REASON_INSTALL_FAILED);
	u_free(net);
}

/* The path still describes no node, so REFUSE takes its version from the RESPONSE. */
static void gpe_refuse__in_a_common_version(void **state)
{
	struct u_net *net = u_new(3);
	u32 i;

	(void)state;
	u_supply(net, NULL);
	for (i = 0; i < 2; i++) {
		net->node[i].cfg.proto = (struct gpe_proto){ V, V + 1, 0 };
		u_start(net, i);
	}
	u_wait(net, u_one_view(net, 3), 5000);
	u_link(net, 1, 2, false);
	net->node[2].cfg.id = net->node[1].cfg.id;
	net->node[2].cfg.proto = (struct gpe_proto){ V + 1, V + 2, 0 };
	u_start(net, 2);
	u_wait(net, u_reason(net, 2) == GPE_NODE_REASON_DUP_ID, 5000);
	assert_int_equal(u_count(net, 2, GPE_CNT_DROP_VERSION), 0);
	u_free(net);
}

static void gpe_cluster_config__only_the_setting_changes(void **state)
{
	struct u_net *net = pair(V, V + 1, V, V + 1);
	struct gpe_event ev = { .type = GPE_EV_CONFIG };

	(void)state;
	ev.config.cfg = net->node[0].cfg;
	ev.config.cfg.proto = (struct gpe_proto){ V, V + 2, V + 2 };
	u_event(net, 0, &ev);
	assert_int_equal(ev.config.ret, -EINVAL);
	ev.config.cfg.proto.set = V;
	u_event(net, 0, &ev);
	assert_int_equal(ev.config.ret, 0);
	assert_int_equal(ctx_of(net, 0)->cfg.proto.max, V + 1);
	u_wait(net, u_one_view(net, 3), 5000);
	assert_int_equal(ctx_of(net, 1)->ep.version, V);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_common_version__nearest_to_the_epoch),
		cmocka_unit_test(gpe_path_version__none_in_common),
		cmocka_unit_test(
			gpe_other_epoch__stream_packet_of_another_version),
		cmocka_unit_test(gpe_install__version_is_not_spoken),
		cmocka_unit_test(gpe_refuse__in_a_common_version),
		cmocka_unit_test(gpe_cluster_config__only_the_setting_changes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
