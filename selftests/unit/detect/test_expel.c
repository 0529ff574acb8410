// SPDX-License-Identifier: GPL-2.0
/* Lists of expulsions from other nodes. The simulator's scenarios cover the rest. */
#include "lib/cluster.h"
#include "detect/expel.h"
#include "detect/path.h"

/* Return true if a node accepts an expulsion that is stamped @ahead of its epoch. */
static bool accepted(u64 ahead)
{
	struct u_net *net = u_cluster(2);
	struct gpe_node *node = net->node[0].host.engine;
	struct gpe_pkt pkt = { .path = 1, .refuse.list.n = 1 };
	bool expelled;

	strcpy(pkt.refuse.list.entry[0].host, "victim");
	pkt.refuse.list.entry[0].stamp = (node->ctx.ep.epoch + ahead) | 1;
	gpe_expel_rx(node, &pkt);
	expelled = gpe_host_expelled(node, "victim");
	u_free(net);
	return expelled;
}

static void gpe_expel_rx__ignores_the_far_future(void **state)
{
	(void)state;
	assert_true(accepted(GPE_EPOCH_AHEAD / 2));
	assert_false(accepted(2 * GPE_EPOCH_AHEAD));
}

/* Return true if node 1 follows a decision of node 0. */
static bool follows(struct u_net *net, bool expel)
{
	struct gpe_node *from = net->node[0].host.engine;
	struct gpe_node *to = net->node[1].host.engine;
	struct gpe_ev_expel ev = { .expel = expel, .force = true };
	struct gpe_pkt pkt = { .path = 1 };

	strcpy(ev.entry.host, "victim");
	assert_int_equal(gpe_expel_change(from, &ev, GPE_SET_NONE), 0);
	pkt.refuse.list = from->detect->expulsions;
	gpe_expel_rx(to, &pkt);
	return gpe_host_expelled(to, "victim") == expel;
}

static void gpe_expel_change__works_with_a_clock_far_ahead(void **state)
{
	struct u_net *net = u_cluster(2);

	(void)state;
	net->node[0].host.engine->wall_off += 2 * GPE_EPOCH_AHEAD;
	assert_true(follows(net, true));
	u_free(net);
}

/* An expelled node is in no view, and has only its stored epoch. */
static void gpe_expel_rx__works_with_a_clock_far_behind(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_node *from = net->node[0].host.engine;
	struct gpe_node *to = net->node[1].host.engine;
	u64 epoch = to->ctx.ep.epoch;

	(void)state;
	from->wall_off += 2 * GPE_EPOCH_AHEAD;
	from->max_epoch = gpe_wall(from);
	to->max_epoch = from->max_epoch;
	to->ctx.ep.epoch = 0;
	assert_true(follows(net, true));
	assert_true(follows(net, false));
	to->ctx.ep.epoch = epoch;
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_expel_rx__ignores_the_far_future),
		cmocka_unit_test(
			gpe_expel_change__works_with_a_clock_far_ahead),
		cmocka_unit_test(gpe_expel_rx__works_with_a_clock_far_behind),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
