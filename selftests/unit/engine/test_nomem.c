// SPDX-License-Identifier: GPL-2.0
/*
 * Allocation failure injection. One scenario is repeated, and each time a
 * different allocation of one node fails. That node may drop out of the view,
 * but nothing may crash or leak, the other nodes must agree, and all nodes must
 * converge in the end.
 */
#include "lib/cluster.h"

struct play {
	struct u_net *net;
	u32 victim; /* the node whose allocation fails */
	long nr;		/* index of that allocation, 0: none */
	struct u_sock *s[4];	/* of nodes 0, 1, 2, and a second group's */
	u64 tag;
};

/* Join a group, retrying after ENOMEM as a program would. */
static struct u_sock *join(struct play *p, u32 i, const char *name)
{
	struct u_sock *s;

	while (u_try_join(p->net, i, name, NULL, 0, &s))
		u_run(p->net, U_MS);
	return s;
}

/* Retry a send until it succeeds. Return false if the member has been removed. */
static bool push(struct play *p, struct u_sock *s, u8 level, u32 len)
{
	u64 end = p->net->now + 20000 * U_MS;

	p->tag++;
	while (s->base.bound) {
		u32 wakes = s->base.group->wakes;
		int ret = u_send(p->net, s, level, len, p->tag);

		if (!ret)
			return true;
		assert_true(p->net->now < end);
		if (ret == -ENOMEM) {
			u_run(p->net, U_MS);
			continue;
		}
		if (ret == -EPIPE)
			return false;
		assert_int_equal(ret, -EAGAIN);
		if (!u_until(p->net, s->base.group->wakes != wakes, 20000))
			fail_msg("n %ld: no wake at node %u, block %d", p->nr,
				 s->node->index, s->block);
	}
	return false;
}

static bool all_in(const struct play *p, u32 mask, u32 members)
{
	u32 i;

	for (i = 0; i < 3; i++)
		if ((mask >> i & 1) &&
		    (!p->s[i]->base.attached || u_members(p->s[i]) != members))
			return false;
	return true;
}

static void burst(struct play *p, u32 mask)
{
	u32 i, k;

	for (k = 0; k < 3; k++)
		for (i = 0; i < 3; i++)
			if (mask >> i & 1)
				push(p, p->s[i], k & 1 ? GPE_FIFO : GPE_TOTAL,
				     k == 2 ? 9000 : 40);
}

/*
 * Members join and send, a second group is created and destroyed, and a node
 * crashes and restarts. Then the node under test is isolated until it must
 * rejoin.
 */
static void scenario(struct play *p)
{
	struct u_net *net = p->net;
	u32 i, dead = p->victim == 2 ? 1 : 2;

	for (i = 0; i < 3; i++)
		p->s[i] = join(p, i, "first");
	u_wait(net, all_in(p, 7, 3), 20000);
	burst(p, 7);
	p->s[3] = join(p, p->victim, "second");
	burst(p, 7);
	u_leave(net, p->s[3]);
	u_wait(net, !p->s[3]->base.bound, 20000);
	burst(p, 7);
	u_kill(net, dead);
	burst(p, 7 & ~(1 << dead));
	u_wait(net, all_in(p, 7 & ~(1 << dead), 2), 20000);
	u_start(net, dead);
	p->s[dead] = join(p, dead, "first");
	u_wait(net, all_in(p, 7, 3), 30000);
	burst(p, 7);
	u_isolate(net, p->victim, true);
	u_run(net, 1500 * U_MS);
	u_isolate(net, p->victim, false);
	u_wait(net, all_in(p, 7, 3), 30000);
	burst(p, 7);
}

static void settle(struct play *p)
{
	struct u_net *net = p->net;
	u64 tags[3];
	u32 i, k;

	if (!u_until(net, u_one_view(net, 7) && all_in(p, 7, 3), 60000))
		fail_msg("n %ld: does not settle", p->nr);
	for (i = 0; i < 3; i++) {
		push(p, p->s[i], GPE_TOTAL, 100);
		tags[i] = p->tag;
	}
	for (i = 0; i < 3; i++)
		for (k = 0; k < 3; k++)
			if (!u_until(net, u_got(p->s[i], tags[k]), 20000))
				fail_msg("n %ld: node %u lacks a message of %u",
					 p->nr, i, k);
	u_check(net);
}

/* Run with allocation @nr failing. Return false if there are fewer allocations. */
static bool play(u32 victim, long nr)
{
	struct play p = { .victim = victim, .nr = nr };
	bool failed;
	u32 i;

	p.net = u_new(3);
	for (i = 0; i < 3; i++) {
		u_start(p.net, i);
		p.net->node[i].fail_in = i == victim ? nr : 0;
	}
	u_wait(p.net, u_one_view(p.net, 7), 20000);
	scenario(&p);
	settle(&p);
	failed = p.net->node[victim].failed;
	u_free(p.net);
	return failed;
}

static void each(u32 victim)
{
	long nr;

	for (nr = 1; play(victim, nr); nr++)
		;
	printf("rank %u: %ld allocations failed, one at a time\n", victim,
	       nr - 1);
	assert_true(nr > 100);
}

/* A single node has no heartbeats, whose steps could hide a missing retry. */
static bool play_alone(long nr)
{
	struct play p = { .nr = nr };
	bool failed;

	p.net = u_new(1);
	u_start_alone(p.net, 0);
	p.net->node[0].fail_in = nr;
	p.s[0] = join(&p, 0, "first");
	p.s[1] = join(&p, 0, "first");
	u_wait(p.net, p.s[0]->base.attached && u_members(p.s[1]) == 2, 1000);
	push(&p, p.s[0], GPE_TOTAL, 100000);
	push(&p, p.s[1], GPE_FIFO, 10);
	p.s[2] = join(&p, 0, "second");
	u_wait(p.net, p.s[2]->base.attached, 1000);
	u_leave(p.net, p.s[0]);
	u_leave(p.net, p.s[2]);
	u_wait(p.net, !p.s[0]->base.bound && !p.s[2]->base.bound, 1000);
	push(&p, p.s[1], GPE_TOTAL, 10);
	u_wait(p.net, u_got(p.s[1], p.tag), 1000);
	u_check(p.net);
	failed = p.net->node[0].failed;
	u_free(p.net);
	return failed;
}

static void gpe_alloc__each_fails_once_alone(void **state)
{
	long nr;

	(void)state;
	for (nr = 1; play_alone(nr); nr++)
		;
	assert_true(nr > 80);
}

/*
 * Fail all allocations for @ms from @from_ms on. Return false if the scenario
 * ends before that.
 */
static bool shortage(u32 victim, u64 from_ms, u64 ms, bool cells)
{
	struct play p = { .victim = victim, .nr = from_ms };
	struct u_node *n;
	bool reached;
	u32 i;

	p.net = u_new(3);
	n = &p.net->node[victim];
	for (i = 0; i < 3; i++)
		u_start(p.net, i);
	n->nomem_from = p.net->now + from_ms * U_MS;
	n->nomem_to = n->nomem_from + ms * U_MS;
	n->nomem_cells = cells;
	u_wait(p.net, u_one_view(p.net, 7), 20000);
	scenario(&p);
	reached = p.net->now >= n->nomem_from;
	settle(&p);
	u_free(p.net);
	return reached;
}

static void shortages(bool cells)
{
	u32 victim;
	u64 at;

	for (victim = 0; victim < 3; victim++)
		for (at = 900; shortage(victim, at, 60, cells); at += 17)
			;
}

static void gpe_alloc__none_for_a_while(void **state)
{
	(void)state;
	shortages(false);
}

static void gpe_pool_add__no_cells_for_a_while(void **state)
{
	(void)state;
	shortages(true);
}

static void gpe_alloc__each_fails_once_at_coordinator(void **state)
{
	(void)state;
	each(0);
}

static void gpe_alloc__each_fails_once_at_rank_1(void **state)
{
	(void)state;
	each(1);
}

static void gpe_alloc__each_fails_once_at_rank_2(void **state)
{
	(void)state;
	each(2);
}

/* The engine requests another step only if that step can make progress. */
static void gpe_dir_output__without_cells_is_no_loop(void **state)
{
	struct u_net *net = u_new(1);
	struct u_sock *s;

	(void)state;
	u_start_alone(net, 0);
	net->node[0].nomem_to = U64_MAX;
	net->node[0].nomem_cells = true;
	s = u_join(net, 0, "g");
	u_run(net, 100 * U_MS);
	assert_false(s->base.attached);
	net->node[0].nomem_to = 0;
	u_wait(net, s->base.attached, 1000);
	u_free(net);
}

/* Reliable messages are retransmitted; a best-effort message is lost. */
static void gpe_buf_from_packet__fails_for_a_while(void **state)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *a = u_member(net, 0, "g"), *b = u_member(net, 1, "g");

	(void)state;
	u_wait(net, u_members(a) == 2, 1000);
	assert_int_equal(u_send(net, b, GPE_CAUSAL, 20, 1), 0);
	u_wait(net, u_msgs(a) == 1, 1000);
	gpe_shim_fail_copy = true;
	assert_int_equal(u_send(net, a, GPE_CAUSAL, 5000, 2), 0);
	assert_int_equal(u_send(net, a, GPE_LOSSY, 20, 3), 0);
	u_run(net, 100 * U_MS);
	assert_int_equal(u_msgs(b), 1);
	gpe_shim_fail_copy = false;
	u_run(net, 1000 * U_MS);
	assert_int_equal(u_msgs(b), 2);
	assert_int_equal(u_msg(b, 1)->tag, 2);
	u_free(net);
}

static void gpe_node_create__each_allocation_fails(void **state)
{
	struct gpe_cfg cfg = { .id = 1,
			       .heartbeat_ns = GPE_HEARTBEAT_NS,
			       .detect_ns = GPE_DETECT_NS };
	struct gpe_node *node = NULL;
	long nr;

	(void)state;
	for (nr = 1; !node; nr++) {
		gpe_shim_fail_in = nr;
		node = gpe_node_create(&cfg, 1, 1, 1, 1);
		if (!node)
			assert_int_equal(gpe_shim_allocs, 0);
	}
	assert_true(nr > 4);
	gpe_shim_fail_in = 0;
	gpe_node_free(node);
	assert_int_equal(gpe_shim_allocs, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_node_create__each_allocation_fails),
		cmocka_unit_test(gpe_buf_from_packet__fails_for_a_while),
		cmocka_unit_test(gpe_dir_output__without_cells_is_no_loop),
		cmocka_unit_test(gpe_alloc__each_fails_once_alone),
		cmocka_unit_test(gpe_alloc__each_fails_once_at_coordinator),
		cmocka_unit_test(gpe_alloc__each_fails_once_at_rank_1),
		cmocka_unit_test(gpe_alloc__each_fails_once_at_rank_2),
		cmocka_unit_test(gpe_alloc__none_for_a_while),
		cmocka_unit_test(gpe_pool_add__no_cells_for_a_while),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
