// SPDX-License-Identifier: GPL-2.0
/* Discovery of unconfigured nodes. */
#include "lib/cluster.h"

enum { WALL = 1700000000 };

/* Create a node without peers, whose bearer discovers if @discovering. */
static struct u_net *singleton(u32 discovering)
{
	struct gpe_event ev = { .type = GPE_EV_BEARERS };
	struct u_net *net = u_new(1);

	u_start_alone(net, 0);
	ev.bearers.count = 1;
	ev.bearers.discovering = discovering;
	ev.bearers.wall_ns = WALL * 1000ULL * U_MS;
	u_event(net, 0, &ev);
	return net;
}

/* A datagram from another node of the same cluster. */
struct datagram {
	u8 p[GPE_WIRE_HDR + GPE_PROBE_LEN];
	u32 len;
};

static struct datagram make_datagram(struct u_net *net, enum gpe_pkt_type type)
{
	struct gpe_node *node = net->node[0].host.engine;
	struct datagram w;

	w.len = gpe_wire_open(&node->ctx, w.p, type, 0);
	if (type == GPE_PK_PROBE)
		w.len += gpe_control_probe(w.p + w.len, 1, 0);
	else
		w.len += gpe_control_hello(w.p + w.len, &(u64){ 0 }, 1);
	put_unaligned_be32(77, w.p + W_AT(src));
	put_unaligned_be64(777, w.p + W_AT(clear.src_inc));
	gpe_wire_close(w.p, w.len);
	return w;
}

/* Deliver @w from an unknown address. Return true if a path is requested. */
static bool discovers(struct u_net *net, const struct datagram *w)
{
	struct gpe_event ev = { .type = GPE_EV_PACKET };
	struct gpe_shim_buf *buf = gpe_shim_buf_new(w->len);

	memcpy(buf->data, w->p, w->len);
	ev.packet.path = GPE_PATHS_MAX;
	ev.packet.hdr = buf->data;
	ev.packet.hdr_len = w->len;
	ev.packet.len = w->len;
	ev.packet.buf = buf;
	u_event(net, 0, &ev);
	gpe_buf_put(buf);
	return ev.packet.discovered;
}

static void gpe_discovery_rx__own_cluster_only(void **state)
{
	struct u_net *net = singleton(1);
	struct datagram w = make_datagram(net, GPE_PK_HELLO);

	(void)state;
	assert_true(discovers(net, &w));
	w.p[W_AT(cluster)] ^= 1;
	assert_false(discovers(net, &w));
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_CLUSTER), 1);
	w = make_datagram(net, GPE_PK_HELLO);
	put_unaligned_be64(net->node[0].host.engine->ctx.inc,
			   w.p + W_AT(clear.src_inc));
	assert_false(discovers(net, &w));
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_SELF), 1);
	w = make_datagram(net, GPE_PK_PROBE);
	assert_false(discovers(net, &w));
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_PATH), 1);
	w = make_datagram(net, GPE_PK_HELLO);
	w.p[w.len - 1] ^= 1; /* the address hash */
	assert_false(discovers(net, &w));
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_PATH), 2);
	w.len++;
	assert_false(discovers(net, &w));
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_MALFORMED), 1);
	u_free(net);
}

static void gpe_discovery_rx__bearer_without_discovery(void **state)
{
	struct u_net *net = singleton(0);
	struct datagram w = make_datagram(net, GPE_PK_HELLO);

	(void)state;
	assert_false(discovers(net, &w));
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_PATH), 1);
	u_free(net);
}

static void add(struct u_net *net, u32 path, bool discovered)
{
	struct gpe_event ev = { .type = GPE_EV_PEER_ADD };

	ev.peer.path = path;
	ev.peer.mtu = 1472;
	ev.peer.discovered = discovered;
	u_event(net, 0, &ev);
}

/* A HELLO neither identifies the node on a path nor proves that it is alive. */
static void gpe_discovery_rx__hello_of_a_known_path(void **state)
{
	struct u_net *net = singleton(1);
	struct datagram w = make_datagram(net, GPE_PK_HELLO);

	(void)state;
	add(net, 5, true);
	u_inject(net, 0, 5, w.p, w.len);
	assert_int_equal(net->node[0].host.engine->path[5].id, 0);
	assert_int_equal(net->node[0].host.engine->path[5].heard_ns, 0);
	u_free(net);
}

/* By unicast, a PROBE prompts a challenge. By multicast, all nodes would send one. */
static void gpe_rx__no_reply_to_a_multicast(void **state)
{
	struct u_net *net = singleton(1);
	struct datagram w = make_datagram(net, GPE_PK_PROBE);
	struct gpe_node *node = net->node[0].host.engine;
	struct gpe_shim_buf *buf = gpe_shim_buf_new(w.len);
	struct gpe_event ev = { .type = GPE_EV_PACKET,
				.packet = { .path = 5,
					    .hdr_len = w.len,
					    .hdr = buf->data,
					    .len = w.len,
					    .buf = buf,
					    .by_mcast = true } };

	(void)state;
	memcpy(buf->data, w.p, w.len);
	add(net, 5, true);
	u_event(net, 0, &ev);
	assert_int_equal(gpe_counters(node)[GPE_CNT_DROP_PATH], 1);
	assert_false(node->path[5].proof.prompted);
	u_inject(net, 0, 5, w.p, w.len);
	assert_true(node->path[5].proof.prompted);
	gpe_buf_put(buf);
	u_free(net);
}

/* The host reports a new bearer or route once for each peer. */
static void gpe_detect_update_peer__sends_only_to_that_peer(void **state)
{
	struct u_net *net = singleton(0);
	const u64 *counters = gpe_counters(net->node[0].host.engine);
	u64 before;
	u32 path;

	(void)state;
	for (path = 1; path <= 20; path++)
		add(net, path, false);
	u_run(net, U_MS);
	before = counters[GPE_CNT_TX_PACKETS];
	for (path = 1; path <= 20; path++) {
		add(net, path, false);
		u_run(net, U_MS);
	}
	assert_int_equal(counters[GPE_CNT_TX_PACKETS] - before, 20);
	u_free(net);
}

/* Return true if the engine expires @path within @ms. */
static bool expires(struct u_net *net, u32 path, u32 ms)
{
	u64 end = net->now + ms * U_MS;

	while (net->now < end) {
		struct gpe_event tick = { .type = GPE_EV_TICK };
		struct gpe_out *out = net->node[0].host.out;
		u32 i;

		net->now += 10 * U_MS;
		u_event(net, 0, &tick);
		for (i = 0; i < out->n; i++)
			if (out->act[i].type == GPE_ACT_PEER_EXPIRED &&
			    out->act[i].peer.path == path)
				return true;
	}
	return false;
}

static void gpe_discovery_expire__silent_paths_are_dropped(void **state)
{
	struct u_net *net = singleton(1);
	struct gpe_node *node = net->node[0].host.engine;

	(void)state;
	add(net, 3, true);
	assert_false(expires(net, 3, 9900));
	assert_true(expires(net, 3, 500));
	/* An identified path lasts longer; a configured one never expires. */
	gpe_path_set_id(node, &node->path[3], 77, 777);
	node->path[3].heard_ns = net->now;
	assert_false(expires(net, 3, 29000));
	assert_true(expires(net, 3, 2000));
	add(net, 3, false);
	assert_false(expires(net, 3, 60000));
	u_free(net);
}

static void gpe_discovery_refresh__only_while_table_is_half_free(void **state)
{
	struct u_net *net = singleton(1);
	struct datagram w = make_datagram(net, GPE_PK_HELLO);
	u32 i;

	(void)state;
	add(net, 3, true);
	assert_false(expires(net, 3, 9000));
	u_inject(net, 0, 3, w.p, w.len);
	assert_false(expires(net, 3, 9000));
	for (i = 0; i < GPE_PATHS_MAX / 2; i++)
		add(net, 4 + i, true);
	u_inject(net, 0, 3, w.p, w.len);
	assert_true(expires(net, 3, 2000));
	u_free(net);
}

static void gpe_bootstrap_hosts__with_discovery(void **state)
{
	struct u_net *net = singleton(1);
	struct gpe_node *node = net->node[0].host.engine;

	(void)state;
	add(net, 3, true);
	assert_int_equal(gpe_bootstrap_hosts(node), 0);
	node->ctx.cfg.bootstrap_expect = 3;
	assert_int_equal(gpe_bootstrap_hosts(node), 3);
	node->ctx.cfg.bootstrap_expect = 1;
	/* A configured node counts. */
	add(net, 4, false);
	assert_int_equal(gpe_bootstrap_hosts(node), 2);
	add(net, 4, true);
	assert_int_equal(gpe_bootstrap_hosts(node), 1);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_discovery_rx__own_cluster_only),
		cmocka_unit_test(gpe_discovery_rx__bearer_without_discovery),
		cmocka_unit_test(gpe_discovery_rx__hello_of_a_known_path),
		cmocka_unit_test(gpe_rx__no_reply_to_a_multicast),
		cmocka_unit_test(
			gpe_detect_update_peer__sends_only_to_that_peer),
		cmocka_unit_test(
			gpe_discovery_expire__silent_paths_are_dropped),
		cmocka_unit_test(
			gpe_discovery_refresh__only_while_table_is_half_free),
		cmocka_unit_test(gpe_bootstrap_hosts__with_discovery),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
