// SPDX-License-Identifier: GPL-2.0
/* Fault reports: the reason codes in GPE_ACT_FAULT. */
#include "lib/cluster.h"

#define SUSPECTED GPE_FAULT_TYPE_SUSPECTED
#define LOST GPE_FAULT_TYPE_LOST
#define SUSPENDED GPE_FAULT_TYPE_SUSPENDED

/* Form a cluster of three, and forget the faults of its formation. */
static struct u_net *cluster(void)
{
	struct u_net *net = u_cluster(3);
	u32 i;

	u_run(net, 500 * U_MS);
	for (i = 0; i < 3; i++)
		memset(net->node[i].n_faults, 0, sizeof(net->node[i].n_faults));
	return net;
}

/* Wait until node @i reports a fault of @type about node @about. */
static const struct gpe_fault *fault(struct u_net *net, u32 i, u32 type,
				     u32 about)
{
	u_wait(net, net->node[i].n_faults[type], 5000);
	assert_int_equal(net->node[i].fault[type].node,
			 net->node[about].cfg.id);
	return &net->node[i].fault[type];
}

static void gpe_fault_lost__crash_is_a_timeout(void **state)
{
	struct u_net *net = cluster();
	const struct gpe_fault *f;

	(void)state;
	u_kill(net, 2);
	f = fault(net, 0, SUSPECTED, 2);
	assert_int_equal(f->reason, GPE_FAULT_REASON_TIMEOUT);
	assert_int_equal(f->path, 2);
	assert_true(f->timeout_ms >= U_DETECT_NS / U_MS);
	assert_in_range(f->silent_ms, f->timeout_ms, 2 * f->timeout_ms);
	assert_string_equal(f->host, net->node[2].cfg.host);
	assert_int_equal(fault(net, 0, LOST, 2)->reason,
			 GPE_FAULT_REASON_TIMEOUT);
	u_run(net, 1000 * U_MS);
	assert_int_equal(net->node[0].n_faults[SUSPECTED], 1);
	assert_int_equal(net->node[0].n_faults[LOST], 1);
	assert_int_equal(net->node[0].n_faults[SUSPENDED], 0);
	u_free(net);
}

static void gpe_fault_lost__goodbye(void **state)
{
	struct u_net *net = cluster();

	(void)state;
	u_goodbye(net, 2);
	assert_int_equal(fault(net, 0, SUSPECTED, 2)->reason,
			 GPE_FAULT_REASON_GOODBYE);
	assert_int_equal(fault(net, 0, LOST, 2)->reason,
			 GPE_FAULT_REASON_GOODBYE);
	u_free(net);
}

static void gpe_fault_lost__restart(void **state)
{
	struct u_net *net = cluster();

	(void)state;
	u_kill(net, 2);
	u_start(net, 2);
	assert_int_equal(fault(net, 0, LOST, 2)->reason,
			 GPE_FAULT_REASON_RESTARTED);
	u_free(net);
}

static void gpe_fault_suspected__address_gets_another_id(void **state)
{
	struct u_net *net = cluster();
	u32 id = net->node[2].cfg.id;

	(void)state;
	u_kill(net, 2);
	net->node[2].cfg.id = 9;
	u_start(net, 2);
	u_wait(net, net->node[0].n_faults[LOST], 5000);
	assert_int_equal(net->node[0].fault[SUSPECTED].node, id);
	assert_int_equal(net->node[0].fault[SUSPECTED].reason,
			 GPE_FAULT_REASON_REPLACED);
	assert_int_equal(net->node[0].fault[LOST].node, id);
	assert_int_equal(net->node[0].fault[LOST].reason,
			 GPE_FAULT_REASON_REMOTE);
	u_free(net);
}

static void gpe_fault_lost__partial_connectivity(void **state)
{
	struct u_net *net = cluster();

	(void)state;
	u_link(net, 1, 2, false);
	u_wait(net, net->node[0].n_faults[LOST], 10000);
	assert_int_equal(net->node[0].fault[LOST].reason,
			 GPE_FAULT_REASON_PARTIAL);
	assert_int_equal(net->node[0].n_faults[SUSPECTED], 0);
	u_free(net);
}

static void gpe_fault_lost__asymmetric_link(void **state)
{
	struct u_net *net = cluster();

	(void)state;
	net->cut[0][2] = true;
	net->cut[1][2] = true;
	assert_int_equal(fault(net, 0, LOST, 2)->reason,
			 GPE_FAULT_REASON_ONE_WAY);
	u_free(net);
}

static void gpe_fault_suspected__not_while_another_path_is_up(void **state)
{
	struct u_net *net = cluster();

	(void)state;
	u_add_second_network(net);
	u_run(net, 1000 * U_MS);
	net->networks_down = 1;
	u_run(net, 2000 * U_MS);
	assert_int_equal(net->node[0].n_faults[SUSPECTED], 0);
	u_free(net);
}

static void gpe_fault_suspended__lease_then_one_cause(void **state)
{
	struct u_net *net = cluster();
	const struct gpe_fault *f;

	(void)state;
	u_isolate(net, 2, true);
	f = fault(net, 2, SUSPENDED, 2);
	assert_int_equal(f->node_reason, GPE_NODE_REASON_NO_LEASE);
	assert_int_equal(f->pause_ms, 0);
	u_wait(net, f->node_reason == GPE_NODE_REASON_NO_QUORUM, 2000);
	u_isolate(net, 2, false);
	fault(net, 2, GPE_FAULT_RESUMED, 2);
	assert_int_equal(net->node[2].n_faults[SUSPENDED], 2);
	assert_int_equal(net->node[0].n_faults[GPE_FAULT_RESUMED], 0);
	u_free(net);
}

static void gpe_fault_suspended__reports_a_pause(void **state)
{
	struct u_net *net = cluster();

	(void)state;
	net->node[2].paused_until = net->now + 2000 * U_MS;
	assert_in_range(fault(net, 2, SUSPENDED, 2)->pause_ms, 1500, 2100);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_fault_lost__crash_is_a_timeout),
		cmocka_unit_test(gpe_fault_lost__goodbye),
		cmocka_unit_test(gpe_fault_lost__restart),
		cmocka_unit_test(gpe_fault_suspected__address_gets_another_id),
		cmocka_unit_test(gpe_fault_lost__partial_connectivity),
		cmocka_unit_test(gpe_fault_lost__asymmetric_link),
		cmocka_unit_test(
			gpe_fault_suspected__not_while_another_path_is_up),
		cmocka_unit_test(gpe_fault_suspended__lease_then_one_cause),
		cmocka_unit_test(gpe_fault_suspended__reports_a_pause),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
