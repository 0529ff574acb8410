// SPDX-License-Identifier: GPL-2.0
/* The work of one step is bounded, however much is queued for a large group. */
#include "lib/cluster.h"

enum { LARGE = 300 };

static struct u_sock *member[LARGE];

/* Create group "g" with LARGE members on node 1 and @first on node 0. */
static struct u_net *large_group(u8 xfer_flags, struct u_sock **first)
{
	struct u_net *net = u_cluster(2);
	u32 i;

	*first = u_member(net, 0, "g");
	net->xfer_flags = xfer_flags;
	for (i = 0; i < LARGE; i++)
		member[i] = u_join(net, 1, "g");
	u_wait(net, u_members(*first) == LARGE + 1, 2000);
	return net;
}

/* Restore the link after a while, so that node 1 gets its backlog at once. */
static void pile_up(struct u_net *net)
{
	u_run(net, 60 * U_MS);
	u_link(net, 0, 1, true);
}

/*
 * A step may overrun its budget by two passes: its last operation and the
 * wakeup.
 */
static void steps_were_short(struct u_net *net)
{
	u32 i;

	for (i = 0; i < 2; i++)
		assert_in_range(net->node[i].max_work, 0,
				GPE_STEP_WORK + 2 * LARGE);
	assert_true(net->node[1].max_work >= GPE_STEP_WORK);
	u_free(net);
}

static void gpe_deliver__a_burst_takes_several_steps(void **state)
{
	struct u_sock *from;
	struct u_net *net = large_group(0, &from);
	u32 i;

	(void)state;
	u_run(net, 100 * U_MS);
	u_link(net, 0, 1, false);
	for (i = 0; i < 40; i++)
		assert_int_equal(u_send(net, from, GPE_FIFO, 8, i), 0);
	pile_up(net);
	u_wait(net, u_msgs(member[LARGE - 1]) == 40, 1000);
	steps_were_short(net);
}

static void gpe_log_apply_stream__changes_take_several_steps(void **state)
{
	struct u_sock *first;
	struct u_net *net = large_group(0, &first);
	u32 i;

	(void)state;
	u_run(net, 100 * U_MS);
	u_link(net, 0, 1, false);
	for (i = 0; i < 16; i++) {
		u_join(net, 0, "g");
		u_run(net, 3 * U_MS);
	}
	pile_up(net);
	u_wait(net, u_members(member[0]) == LARGE + 17, 1000);
	steps_were_short(net);
}

/* No donor exists, so all members get GPE_XFER_WAIT, a few per log entry. */
static void gpe_xfer_reqs_write__takes_several_steps(void **state)
{
	struct u_sock *first;
	struct u_net *net = large_group(GPE_XFER_RECEIVE, &first);
	struct gpe_request non_member = { .port = 9999 };
	struct gpe_node *coordinator = net->node[0].host.engine;
	struct gpe_group *grp = gpe_group_by_name(&coordinator->ctx, "g");
	u32 i;

	(void)state;
	u_wait(net, u_recs(member[LARGE - 1], GPE_REC_XFER) >= LARGE, 3000);
	/* Requests of non-members are ignored: nothing would ever remove them. */
	non_member.grp_id = grp->grp_id;
	assert_true(gpe_donor_request(coordinator, 1, &non_member));
	for (i = 0; i < LARGE; i++)
		u_leave(net, member[i]);
	u_wait(net, u_members(first) == 1, 3000);
	assert_true(list_empty(&grp->xfer->reqs));
	steps_were_short(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_deliver__a_burst_takes_several_steps),
		cmocka_unit_test(
			gpe_log_apply_stream__changes_take_several_steps),
		cmocka_unit_test(gpe_xfer_reqs_write__takes_several_steps),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
