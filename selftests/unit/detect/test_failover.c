// SPDX-License-Identifier: GPL-2.0
/* Path failover and black hole detection. */
#include "lib/cluster.h"
#include "wire/control.h"

/* Create @n nodes on two networks, each with one member. */
static struct u_net *two_networks(u32 n, struct u_sock **s)
{
	struct u_net *net = u_new(n);
	u32 i;

	for (i = 0; i < n; i++) {
		net->node[i].cfg.bootstrap_expect = n;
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

/* Send one message in each direction, and expect both within @ms. */
static void exchange(struct u_net *net, struct u_sock **s, u64 tag, u32 ms)
{
	u_push(net, s[0], GPE_TOTAL, 3000, tag);
	u_push(net, s[1], GPE_TOTAL, 3000, tag + 1);
	u_wait(net, u_got(s[0], tag + 1) && u_got(s[1], tag), ms);
}

static enum gpe_peer_reason path_reason(struct u_net *net, u32 i, u32 path)
{
	struct gpe_peer_info info;

	assert_int_equal(gpe_peer_info(net->node[i].host.engine, path, &info),
			 0);
	return info.reason;
}

static u8 active_path(struct u_net *net, u32 i, u32 rank)
{
	return net->node[i].host.engine->ctx.ep.nodes[rank].path;
}

/* Failover completes before the detection time has passed. */
static void gpe_failover_check_silent__another_network(void **state)
{
	struct u_sock *s[2];
	struct u_net *net = two_networks(2, s);
	u64 was = views(net);

	(void)state;
	assert_int_equal(active_path(net, 0, 1), 1);
	net->networks_down = 1;
	exchange(net, s, 100, 250);
	assert_int_equal(active_path(net, 0, 1), U_NODES + 1);
	assert_int_equal(path_reason(net, 0, 1), GPE_PEER_REASON_FAILED_OVER);
	/* The recovered network stays in hold-down. */
	net->networks_down = 0;
	u_run(net, 1000 * U_MS);
	assert_int_equal(active_path(net, 0, 1), U_NODES + 1);
	u_run(net, 3000 * U_MS);
	assert_int_equal(active_path(net, 0, 1), 1);
	net->networks_down = 2;
	exchange(net, s, 200, 50);
	assert_int_equal(views(net), was);
	u_check(net);
	u_free(net);
}

/* The networks fail in turn, each just after the other has recovered. */
static void gpe_failover_check_silent__networks_fail_in_turn(void **state)
{
	struct u_sock *s[2];
	struct u_net *net = two_networks(2, s);
	u64 was = views(net);
	u32 i;

	(void)state;
	for (i = 0; i < 4; i++) {
		net->networks_down = 2 - i % 2;
		/* 1.5 intervals, the next heartbeat, and the next check. */
		exchange(net, s, 100 + 10 * i, 310);
		u_run(net, 1000 * U_MS);
		net->networks_down = 0;
		u_run(net, 150 * U_MS);
	}
	assert_int_equal(views(net), was);
	u_check(net);
	u_free(net);
}

/* A link-down report from the host causes an immediate failover. */
static void gpe_detect_update_peer__link_down(void **state)
{
	struct gpe_event ev = { .type = GPE_EV_PEER_ADD };
	struct u_sock *s[2];
	struct u_net *net = two_networks(2, s);

	(void)state;
	ev.peer.path = 1;
	ev.peer.config_id = 2;
	ev.peer.mtu = 1472;
	ev.peer.unreachable = true;
	u_event(net, 0, &ev);
	assert_int_equal(active_path(net, 0, 1), U_NODES + 1);
	assert_int_equal(path_reason(net, 0, 1), GPE_PEER_REASON_UNREACHABLE);
	ev.peer.unreachable = false;
	u_event(net, 0, &ev);
	assert_int_equal(active_path(net, 0, 1), 1);
	u_free(net);
}

/* Drop DATA from node 0 to node 1 on the networks in the mask filter_arg. */
static void drop_data(struct u_net *net, u32 from, u32 to,
		      const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	if (from == 0 && to == 1 && host_packet_type(buf) == GPE_PK_DATA &&
	    net->filter_arg >> net->network & 1)
		fate->copies = 0;
}

static void gpe_failover_escalate__another_network(void **state)
{
	struct u_sock *s[2];
	struct u_net *net = two_networks(2, s);
	u64 was = views(net);

	(void)state;
	net->filter = drop_data;
	net->filter_arg = 1;
	exchange(net, s, 100, 1500);
	assert_int_equal(u_count(net, 0, GPE_CNT_BLACKHOLES), 1);
	assert_int_equal(path_reason(net, 0, 1), GPE_PEER_REASON_BLACKHOLE);
	/* Data probes restore the path once it carries data again. */
	u_run(net, 5000 * U_MS);
	assert_int_equal(active_path(net, 0, 1), U_NODES + 1);
	net->filter_arg = 0;
	u_wait(net, active_path(net, 0, 1) == 1, 5000);
	assert_int_equal(path_reason(net, 0, 1), GPE_PEER_REASON_NONE);
	exchange(net, s, 200, 50);
	assert_int_equal(views(net), was);
	u_check(net);
	u_free(net);
}

/* All paths are black holes: one node is excluded until they recover. */
static void gpe_failover_escalate__no_network_carries_data(void **state)
{
	struct u_sock *s[3];
	struct u_net *net = two_networks(3, s);

	(void)state;
	net->filter = drop_data;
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

static void report_stall(struct gpe_node *node, u32 rank)
{
	node->ctx.stalled = gpe_set_of(rank);
	node->ctx.ep.nodes[rank].stalled_ns = 0;
	gpe_failover_check_stalled(node);
}

/* A stall is not the path's fault while the peer has paused data reception. */
static void gpe_failover_check_stalled__not_while_peer_pauses_data(void **state)
{
	struct u_sock *s[2];
	struct u_net *net = two_networks(2, s);
	struct gpe_node *node = net->node[0].host.engine;
	struct gpe_path *p = &node->path[1];

	(void)state;
	p->hb.flags |= GPE_HBF_DATA_PAUSED;
	report_stall(node, 1);
	assert_false(p->fo.blackhole);
	p->hb.flags &= ~GPE_HBF_DATA_PAUSED;
	report_stall(node, 1);
	assert_false(p->fo.blackhole);
	p->fo.stall_floor_ns = 0;
	report_stall(node, 1);
	assert_true(p->fo.blackhole);
	u_free(net);
}

/* Drop datagrams above 600 bytes, unless they are fragmented to fit. */
static void small_only(struct u_net *net, u32 from, u32 to,
		       const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)from;
	if (to == 1 && min(buf->len, net->filter_arg) > 600)
		fate->copies = 0;
}

/* Run for @ms, applying PMTU clamps as the host would. */
static void run_with_clamp(struct u_net *net, u32 ms)
{
	u64 end = net->now + ms * U_MS;
	u32 i;

	while (net->now < end) {
		const struct gpe_out *out = net->node[0].host.out;

		u_turn(net, end);
		for (i = 0; i < out->n; i++)
			if (out->act[i].type == GPE_ACT_PMTU_CLAMP)
				net->filter_arg = out->act[i].clamp.mtu;
	}
}

static void gpe_pmtu_clamp__to_the_minimum(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g"), *b = u_member(net, 1, "g");
	u64 was = views(net);

	(void)state;
	net->filter = small_only;
	net->filter_arg = 1472;
	u_push(net, a, GPE_TOTAL, 5000, 100);
	run_with_clamp(net, 3000);
	assert_int_equal(net->filter_arg, GPE_PMTU_MIN);
	assert_true(u_got(b, 100));
	assert_int_equal(views(net), was);
	assert_int_equal(path_reason(net, 0, 1), GPE_PEER_REASON_PMTU_CLAMPED);
	u_free(net);
}

/*
 * Give node 2 a probe of @len bytes with @hop, from the address of node 0. Expect
 * that @counter counts it.
 */
static void relay_probe(struct u_net *net, u8 hop, u32 src, u64 dst_inc,
			u32 len, enum gpe_counter counter)
{
	static u8 p[U16_MAX];
	struct gpe_w_head *head = (void *)p;
	u32 hdr_len = GPE_WIRE_HDR + GPE_PROBE_LEN;
	u64 was = u_count(net, 2, counter);

	gpe_wire_open(&net->node[0].host.engine->ctx, p, GPE_PK_PROBE, dst_inc);
	gpe_control_probe(p + GPE_WIRE_HDR, 1, len - hdr_len);
	gpe_wire_close(p, hdr_len);
	head->hop = hop;
	if (hop == GPE_HOP_SECOND)
		head->clear.src_inc =
			cpu_to_be64(net->node[1].host.engine->ctx.inc);
	head->src = cpu_to_be32(src);
	u_replay(net, 2, 0, p, len);
	assert_int_equal(u_count(net, 2, counter), was + 1);
}

static void gpe_relay_rx__hostile_packets(void **state)
{
	struct u_net *net = u_cluster(3);
	u64 inc[3];
	u32 i;

	(void)state;
	u_run(net, 500 * U_MS);
	for (i = 0; i < 3; i++)
		inc[i] = net->node[i].host.engine->ctx.inc;
	relay_probe(net, GPE_HOP_FIRST, 1, inc[1], 1000, GPE_CNT_RELAYED);
	relay_probe(net, 3, 1, inc[1], 1000, GPE_CNT_DROP_MALFORMED);
	relay_probe(net, GPE_HOP_FIRST, 1, 0, 1000, GPE_CNT_DROP_MALFORMED);
	relay_probe(net, GPE_HOP_FIRST, 1, inc[1], GPE_DGRAM_MAX + 1,
		    GPE_CNT_DROP_MALFORMED);
	/* Back to its source, to the relay itself, and to an unknown node. */
	relay_probe(net, GPE_HOP_FIRST, 1, inc[0], 1000, GPE_CNT_DROP_RELAY);
	relay_probe(net, GPE_HOP_FIRST, 1, inc[2], 1000, GPE_CNT_DROP_RELAY);
	relay_probe(net, GPE_HOP_FIRST, 1, 7, 1000, GPE_CNT_DROP_RELAY);
	relay_probe(net, GPE_HOP_FIRST, 9, inc[1], 1000,
		    GPE_CNT_DROP_UNVERIFIED);
	/* A second hop is not forwarded, and must name a node of the view. */
	relay_probe(net, GPE_HOP_SECOND, 2, inc[0], 1000, GPE_CNT_DROP_INC);
	relay_probe(net, GPE_HOP_SECOND, 9, inc[2], 1000, GPE_CNT_DROP_RELAY);
	assert_int_equal(u_count(net, 2, GPE_CNT_RELAYED), 1);
	u_free(net);
}

/* A probe does not renew the report of a queue in its sender's last heartbeat. */
static void gpe_detect_rx__probe_after_queue(void **state)
{
	struct u_net *net = u_cluster(3);
	struct gpe_node *node = net->node[2].host.engine;
	struct gpe_path *p;

	(void)state;
	u_run(net, 500 * U_MS);
	p = &node->path[gpe_path_lookup(node, 1,
					net->node[0].host.engine->ctx.inc)];
	u_link(net, 0, 2, false);
	u_run(net, U_DETECT_NS / 4);
	p->hb.flags |= GPE_HBF_QUEUE;
	relay_probe(net, GPE_HOP_DIRECT, 1, node->ctx.inc, 1000,
		    GPE_CNT_RX_PACKETS);
	assert_int_equal(p->heard_ns, node->ctx.now);
	u_run(net, U_DETECT_NS / 4);
	assert_in_range(node->lag.queue_until, 1,
			p->heard_ns + U_DETECT_NS / 4);
	u_free(net);
}

/* The link keeps its detour through a view change that its two ends must vote in. */
static void gpe_detours_check__across_epochs(void **state)
{
	struct u_sock *s[4];
	struct u_net *net = u_group(4, s);

	(void)state;
	net->relays = true;
	u_link(net, 0, 1, false);
	exchange(net, s, 100, U_DETECT_NS / U_MS);
	assert_int_equal(path_reason(net, 0, 1), GPE_PEER_REASON_RELAYED);
	u_goodbye(net, u_count(net, 2, GPE_CNT_RELAYED) >
				       u_count(net, 3, GPE_CNT_RELAYED) ?
			       3 :
			       2);
	u_wait(net, u_members(s[0]) == 3 && u_members(s[1]) == 3, 100);
	exchange(net, s, 200, 50);
	u_check(net);
	u_free(net);
}

/* The relay forwards a GOODBYE before it gets its own, which ends the link. */
static void gpe_send_end__goodbye_on_detour(void **state)
{
	struct u_sock *s[3];
	struct u_net *net = u_group(3, s);

	(void)state;
	net->relays = true;
	u_link(net, 0, 1, false);
	exchange(net, s, 100, U_DETECT_NS / U_MS);
	u_goodbye(net, 1);
	u_wait(net, u_members(s[0]) == 2, 20);
	u_check(net);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_failover_check_silent__another_network),
		cmocka_unit_test(
			gpe_failover_check_silent__networks_fail_in_turn),
		cmocka_unit_test(gpe_detect_update_peer__link_down),
		cmocka_unit_test(gpe_failover_escalate__another_network),
		cmocka_unit_test(
			gpe_failover_escalate__no_network_carries_data),
		cmocka_unit_test(
			gpe_failover_check_stalled__not_while_peer_pauses_data),
		cmocka_unit_test(gpe_pmtu_clamp__to_the_minimum),
		cmocka_unit_test(gpe_relay_rx__hostile_packets),
		cmocka_unit_test(gpe_detect_rx__probe_after_queue),
		cmocka_unit_test(gpe_detours_check__across_epochs),
		cmocka_unit_test(gpe_send_end__goodbye_on_detour),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
