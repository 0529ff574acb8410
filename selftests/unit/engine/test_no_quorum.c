// SPDX-License-Identifier: GPL-2.0
/* Partition policy "none": each partition continues as a separate cluster. */
#include "lib/cluster.h"

static struct u_sock *s[U_NODES];

static u32 bit(u32 i)
{
	return 1U << i;
}

static struct u_net *members(u32 n)
{
	struct u_net *net = u_new(n);
	u32 i;

	for (i = 0; i < n; i++) {
		net->node[i].cfg.partition = GPE_PARTITION_NONE;
		u_start(net, i);
	}
	u_wait(net, u_one_view(net, bit(n) - 1), 5000);
	for (i = 0; i < n; i++)
		s[i] = u_join(net, i, "g");
	for (i = 0; i < n; i++)
		u_wait(net, u_members(s[i]) == n, 2000);
	return net;
}

static void link_partitions(struct u_net *net, u32 part, bool up)
{
	u32 i, k;

	for (i = 0; i < net->n; i++)
		for (k = 0; k < i; k++)
			if ((part & bit(i)) && !(part & bit(k)))
				u_link(net, i, k, up);
			else if (!(part & bit(i)) && (part & bit(k)))
				u_link(net, i, k, up);
}

static void configure(struct u_net *net, u32 i, u32 partition, int ret)
{
	struct gpe_event ev = { .type = GPE_EV_CONFIG };

	ev.config.cfg = net->node[i].cfg;
	ev.config.cfg.partition = partition;
	ev.config.wall_ns = 1700000000ULL * 1000 * U_MS + net->now;
	u_event(net, i, &ev);
	assert_int_equal(ev.config.ret, ret);
}

/* Split five nodes into three with a quorum and two without. Both continue. */
static void gpe_quorum_lost__both_partitions_continue(void **state)
{
	struct u_net *net = members(5);
	u64 at;
	u32 i;

	(void)state;
	link_partitions(net, 7, false);
	at = net->now;
	u_wait(net, u_one_view(net, 7) && u_one_view(net, 24), 2000);
	/* The bound is the detection time, two heartbeats and about two RTTs. */
	assert_true(net->now - at < 800 * U_MS);
	assert_true(net->node[0].host.engine->ctx.ep.epoch !=
		    net->node[3].host.engine->ctx.ep.epoch);
	assert_int_equal(net->node[3].host.engine->ctx.ep.expected, 0);
	/* The minority knows the votes of the whole cluster. */
	for (i = 0; i < 5; i++)
		assert_int_equal(
			net->node[i].host.engine->ctx.nodes->minority_of,
			i < 3 ? 0 : 5);
	assert_int_equal(u_recs(s[0], GPE_REC_NODES), 1);
	assert_int_equal(u_recs(s[3], GPE_REC_SUSPENDED), 1);
	assert_int_equal(u_recs(s[0], GPE_REC_SUSPENDED), 0);
	u_wait(net, u_members(s[0]) == 3 && u_members(s[3]) == 2, 1000);
	u_push(net, s[0], GPE_TOTAL, 10, 1);
	u_push(net, s[3], GPE_TOTAL, 10, 2);
	u_wait(net, u_got(s[2], 1) && u_got(s[4], 2), 1000);
	assert_false(u_got(s[2], 2) || u_got(s[4], 1));

	/*
	 * The partition heals and the minority yields. The majority sees one or
	 * two views.
	 */
	i = u_recs(s[0], GPE_REC_VIEW);
	link_partitions(net, 7, true);
	u_wait(net, u_one_view(net, 31), 4000);
	u_wait(net, u_members(s[0]) == 5 && u_members(s[4]) == 5, 1000);
	assert_in_range(u_recs(s[0], GPE_REC_VIEW) - i, 1, 2);
	assert_int_equal(u_recs(s[0], GPE_REC_SUSPENDED), 0);
	assert_int_equal(net->node[4].host.engine->ctx.nodes->minority_of, 0);
	u_check(net);
	u_free(net);
}

/* No partition has a quorum. All start from one epoch, but get distinct numbers. */
static void gpe_next_epoch_number__lineages_differ(void **state)
{
	struct u_net *net = members(4);
	u32 i, k;

	(void)state;
	for (i = 0; i < 4; i++) {
		net->node[i].host.engine->wall_off = 0;
		u_isolate(net, i, true);
	}
	for (i = 0; i < 4; i++)
		u_wait(net, u_one_view(net, bit(i)), 2000);
	for (i = 0; i < 4; i++)
		for (k = 0; k < i; k++)
			assert_true(net->node[i].host.engine->ctx.ep.epoch !=
				    net->node[k].host.engine->ctx.ep.epoch);
	for (i = 0; i < 4; i++)
		u_isolate(net, i, false);
	u_wait(net, u_one_view(net, 15), 6000);
	for (i = 0; i < 4; i++)
		u_wait(net, u_members(s[i]) == 4, 1000);
	u_check(net);
	u_free(net);
}

/* A node does not yield to another cluster over a one-way link. */
static void gpe_component_is_foreign__needs_two_way_link(void **state)
{
	struct u_net *net = members(3);
	u64 epoch;
	u32 i;

	(void)state;
	u_isolate(net, 2, true);
	u_wait(net, u_one_view(net, 3) && u_one_view(net, 4), 3000);
	epoch = net->node[2].host.engine->ctx.ep.epoch;
	for (i = 0; i < 2; i++)
		net->cut[i][2] = false;
	u_run(net, 5000 * U_MS);
	assert_int_equal(net->node[2].host.engine->ctx.ep.epoch, epoch);
	assert_true(u_one_view(net, 4));
	u_isolate(net, 2, false);
	u_wait(net, u_one_view(net, 7), 5000);
	u_check(net);
	u_free(net);
}

/* If one node expects votes, all nodes do. */
static void gpe_expected_votes__primary_wins(void **state)
{
	struct u_net *net = members(3);

	(void)state;
	configure(net, 2, GPE_PARTITION_PRIMARY, 0);
	u_wait(net, net->node[0].host.engine->ctx.ep.expected == 3, 3000);
	u_wait(net, u_one_view(net, 7), 1000);
	u_isolate(net, 2, true);
	u_wait(net, u_state_is(net, 2, GPE_ST_SUSPENDED), 3000);
	u_run(net, 1000 * U_MS);
	assert_true(u_state_is(net, 2, GPE_ST_SUSPENDED));
	/* Switching to policy "none" lets the minority resume. */
	configure(net, 2, GPE_PARTITION_NONE, 0);
	u_wait(net, u_one_view(net, 4), 2000);
	configure(net, 2, GPE_PARTITION_N, -EINVAL);
	u_isolate(net, 2, false);
	u_wait(net, u_one_view(net, 7), 5000);
	assert_int_equal(net->node[2].host.engine->ctx.ep.expected, 0);
	u_check(net);
	u_free(net);
}

/* A single-node cluster keeps its epoch when a peer is configured. */
static void gpe_cluster_peers_changed__policy_none_continues(void **state)
{
	struct u_net *net = u_new(2);
	struct gpe_event ev = { .type = GPE_EV_PEER_ADD };
	struct u_sock *one;

	(void)state;
	net->node[0].cfg.partition = GPE_PARTITION_NONE;
	u_start_alone(net, 0);
	ev.type = GPE_EV_BEARERS;
	ev.bearers.count = 1;
	ev.bearers.wall_ns = 1700000000ULL * 1000 * U_MS;
	u_event(net, 0, &ev);
	u_wait(net, u_one_view(net, 1), 3000);
	one = u_member(net, 0, "g");
	ev = (struct gpe_event){ .type = GPE_EV_PEER_ADD };
	ev.peer.path = 1;
	ev.peer.mtu = 1472;
	u_event(net, 0, &ev);
	assert_true(u_one_view(net, 1));
	assert_int_equal(u_recs(one, GPE_REC_SUSPENDED), 0);
	u_free(net);
}

/*
 * A node that runs in another lineage counts as unreachable. A node between two
 * epochs counts as reachable.
 */
static void gpe_path_in_other_epoch__table(void **state)
{
	static const struct {
		u32 state;
		u32 expected;
		bool behind;
		bool reachable;
	} table[] = {
		{ GPE_ST_NORMAL, 0, false, true },
		{ GPE_ST_NORMAL, 0, true, false },
		{ GPE_ST_WEDGED, 0, true, true },
		{ GPE_ST_JOINING, 0, true, true },
		{ GPE_ST_NORMAL, 2, true, true },
	};
	struct u_net *net = members(2);
	struct gpe_node *node = net->node[0].host.engine;
	struct gpe_path *p = &node->path[0];
	u32 i;

	(void)state;
	while (p->view_rank >= node->ctx.ep.n)
		p++;
	for (i = 0; i < ARRAY_SIZE(table); i++) {
		p->hb.state = table[i].state;
		p->hb.epoch = node->ctx.ep.epoch - table[i].behind;
		node->ctx.ep.expected = table[i].expected;
		assert_int_equal(gpe_set_equal(gpe_ranks_reachable(node),
					       gpe_set_of(node->ctx.ep.self)),
				 !table[i].reachable);
	}
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_quorum_lost__both_partitions_continue),
		cmocka_unit_test(gpe_next_epoch_number__lineages_differ),
		cmocka_unit_test(
			gpe_component_is_foreign__needs_two_way_link),
		cmocka_unit_test(gpe_expected_votes__primary_wins),
		cmocka_unit_test(
			gpe_cluster_peers_changed__policy_none_continues),
		cmocka_unit_test(gpe_path_in_other_epoch__table),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
