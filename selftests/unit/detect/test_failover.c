// SPDX-License-Identifier: GPL-2.0
/*
 * Several paths to one node: which one is taken, and whether data gets through.
 */
#include "lib/cluster.h"

/* @n nodes on two networks, with a member each. */
static struct u_net *two_ways(u32 n, struct u_sock **s)
{
	struct u_net *net = u_new(n);
	u32 i;

	for (i = 0; i < n; i++) {
		net->node[i].cfg.expected_votes = n;
		u_start(net, i);
	}
	u_add_second_network(net);
	u_wait(net, u_one_view(net, (1U << n) - 1), 5000);
	for (i = 0; i < n; i++)
		s[i] = u_member(net, i, "g");
	u_run(net, 500 * U_MS);
	return net;
}

static u64 views(struct u_net *net)
{
	return u_count(net, 0, GPE_CNT_VIEW_CHANGES);
}

/* Two members send a message each, and both arrive within @ms. */
static void talk(struct u_net *net, struct u_sock **s, u64 tag, u32 ms)
{
	u_push(net, s[0], GPE_TOTAL, 3000, tag);
	u_push(net, s[1], GPE_TOTAL, 3000, tag + 1);
	u_wait(net, u_got(s[0], tag + 1) && u_got(s[1], tag), ms);
}

static const char *why(struct u_net *net, u32 i, u32 path)
{
	struct gpe_peer_info info;

	assert_int_equal(gpe_peer_info(net->node[i].engine, path, &info), 0);
	return info.reason;
}

static u8 taken(struct u_net *net, u32 i, u32 rank)
{
	return net->node[i].engine->ctx.ep.nodes[rank].path;
}

/*
 * When a network fails, the other one is taken long before the detection time
 * is over.
 */
static void gpe_failover_check_silent__another_network(void **state)
{
	struct u_sock *s[2];
	struct u_net *net = two_ways(2, s);
	u64 was = views(net);

	(void)state;
	assert_int_equal(taken(net, 0, 1), 1);
	net->dead = 1;
	talk(net, s, 100, 250);
	assert_int_equal(taken(net, 0, 1), U_NODES + 1);
	assert_string_equal(why(net, 0, 1),
			    "was silent while another way was not");
	/* The first network is not taken again at its first heartbeat. */
	net->dead = 0;
	u_run(net, 1000 * U_MS);
	assert_int_equal(taken(net, 0, 1), U_NODES + 1);
	u_run(net, 3000 * U_MS);
	assert_int_equal(taken(net, 0, 1), 1);
	net->dead = 2;
	talk(net, s, 200, 50);
	assert_int_equal(views(net), was);
	u_check(net);
	u_free(net);
}

/* One network after the other fails, each when the other one is just back. */
static void gpe_failover_check_silent__one_after_the_other(void **state)
{
	struct u_sock *s[2];
	struct u_net *net = two_ways(2, s);
	u64 was = views(net);
	u32 i;

	(void)state;
	for (i = 0; i < 4; i++) {
		net->dead = 2 - i % 2;
		talk(net, s, 100 + 10 * i, 250);
		u_run(net, 1000 * U_MS);
		net->dead = 0;
		u_run(net, 150 * U_MS);
	}
	assert_int_equal(views(net), was);
	u_check(net);
	u_free(net);
}

/* The host says at once that there is no way. */
static void gpe_detect_update_peer__cut(void **state)
{
	struct gpe_event ev = { .type = GPE_EV_PEER_ADD };
	struct u_sock *s[2];
	struct u_net *net = two_ways(2, s);

	(void)state;
	ev.peer.path = 1;
	ev.peer.mtu = 1472;
	ev.peer.unreachable = true;
	u_event(net, 0, &ev);
	assert_int_equal(taken(net, 0, 1), U_NODES + 1);
	assert_string_equal(why(net, 0, 1),
			    "unreachable: the route or the link is down");
	ev.peer.unreachable = false;
	u_event(net, 0, &ev);
	assert_int_equal(taken(net, 0, 1), 1);
	u_free(net);
}

/* Data is lost from node 0 to node 1, by the networks in @filter_arg. */
static void eats(struct u_net *net, u32 from, u32 to,
		 const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	if (from == 0 && to == 1 && buf->data[3] == GPE_PK_DATA &&
	    net->filter_arg >> net->network & 1)
		fate->copies = 0;
}

static void gpe_failover_stall__another_network(void **state)
{
	struct u_sock *s[2];
	struct u_net *net = two_ways(2, s);
	u64 was = views(net);

	(void)state;
	net->filter = eats;
	net->filter_arg = 1;
	talk(net, s, 100, 1500);
	assert_int_equal(u_count(net, 0, GPE_CNT_BLACKHOLES), 1);
	assert_string_equal(why(net, 0, 1), "heard, but data sent there is lost");
	/* The path is tried, and is taken again when data gets through. */
	u_run(net, 5000 * U_MS);
	assert_int_equal(taken(net, 0, 1), U_NODES + 1);
	net->filter_arg = 0;
	u_wait(net, taken(net, 0, 1) == 1, 5000);
	assert_string_equal(why(net, 0, 1), "");
	talk(net, s, 200, 50);
	assert_int_equal(views(net), was);
	u_check(net);
	u_free(net);
}

/*
 * Data gets through on no network. One of the two nodes is left out, and comes
 * back when that is over.
 */
static void gpe_failover_stall__no_network_carries_data(void **state)
{
	struct u_sock *s[3];
	struct u_net *net = two_ways(3, s);

	(void)state;
	net->filter = eats;
	net->filter_arg = 3;
	u_push(net, s[0], GPE_SAFE, 100, 100);
	u_push(net, s[2], GPE_SAFE, 100, 101);
	u_wait(net, u_got(s[2], 100) && u_got(s[0], 101), 6000);
	assert_true(u_one_view(net, 5) || u_one_view(net, 6));
	u_run(net, 10000 * U_MS);
	assert_true(u_one_view(net, 5) || u_one_view(net, 6));
	net->filter_arg = 0;
	u_wait(net, u_one_view(net, 7), 10000);
	u_check(net);
	u_free(net);
}

static void still(struct gpe_node *node, u32 rank)
{
	node->ctx.stalled = gpe_set_of(rank);
	node->ctx.ep.nodes[rank].stalled_ns = 0;
	gpe_failover_check_stalled(node);
}

/*
 * A node may say that it takes in no data now. Then neither it nor the path is
 * at fault.
 */
static void gpe_failover_check_stalled__not_while_it_holds(void **state)
{
	struct u_sock *s[2];
	struct u_net *net = two_ways(2, s);
	struct gpe_node *node = net->node[0].engine;
	struct gpe_path *p = &node->path[1];

	(void)state;
	p->hb.flags |= GPE_HBF_DATA_PAUSED;
	still(node, 1);
	assert_false(p->fo.blackhole);
	p->hb.flags &= ~GPE_HBF_DATA_PAUSED;
	still(node, 1);
	assert_false(p->fo.blackhole);
	p->fo.stall_floor_ns = 0;
	still(node, 1);
	assert_true(p->fo.blackhole);
	u_free(net);
}

/* Datagrams above 600 bytes are lost. As pieces of 548 bytes they arrive. */
static void small_only(struct u_net *net, u32 from, u32 to,
		       const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)from;
	if (to == 1 && min(buf->len, net->filter_arg) > 600)
		fate->copies = 0;
}

/* Runs for @ms. Like a host, it then sends larger datagrams in pieces. */
static void host_narrows(struct u_net *net, u32 ms)
{
	u64 end = net->now + ms * U_MS;
	u32 i;

	while (net->now < end) {
		const struct gpe_out *out = net->node[0].out;

		u_turn(net, end);
		for (i = 0; i < out->n; i++)
			if (out->act[i].type == GPE_ACT_PMTU_CLAMP)
				net->filter_arg = out->act[i].clamp.mtu;
	}
}

static void gpe_pmtu_clamp__to_the_least(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g"), *b = u_member(net, 1, "g");
	u64 was = views(net);

	(void)state;
	net->filter = small_only;
	net->filter_arg = 1472;
	u_push(net, a, GPE_TOTAL, 5000, 100);
	host_narrows(net, 3000);
	assert_int_equal(net->filter_arg, GPE_PMTU_MIN);
	assert_true(u_got(b, 100));
	assert_int_equal(views(net), was);
	assert_string_equal(why(net, 0, 1),
			    "large datagrams sent there are lost");
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_failover_check_silent__another_network),
		cmocka_unit_test(
			gpe_failover_check_silent__one_after_the_other),
		cmocka_unit_test(gpe_detect_update_peer__cut),
		cmocka_unit_test(gpe_failover_stall__another_network),
		cmocka_unit_test(gpe_failover_stall__no_network_carries_data),
		cmocka_unit_test(
			gpe_failover_check_stalled__not_while_it_holds),
		cmocka_unit_test(gpe_pmtu_clamp__to_the_least),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
