// SPDX-License-Identifier: GPL-2.0
/* Opening an epoch in slices of groups. */
#include "lib/packets.h"

enum { GROUPS = 3 * GPE_OPEN_SLICE };

/*
 * Return a single node with many groups that has just closed its epoch. The
 * tests open the next epoch step by step, since lib/cluster.c would run it to
 * completion.
 */
static struct u_net *closed(struct u_sock **s)
{
	struct u_net *net = u_new(2);
	struct gpe_value val = { .survivors = U_SET(1) };
	struct gpe_node *e;
	char name[16];
	u32 i;

	u_start_alone(net, 0);
	for (i = 0; i < GROUPS; i++) {
		snprintf(name, sizeof(name), "g%u", i);
		s[i] = u_member(net, 0, name);
	}
	e = net->node[0].host.engine;
	val.closing = e->ctx.ep.epoch;
	val.next = e->ctx.ep;
	val.next.epoch++;
	assert_int_equal(gpe_epoch_close(e, &val), 0);
	e->ctx.ep = val.next;
	return net;
}

/* Run one step, and free the suspension and node view records that it delivers. */
static void one_step(struct u_net *net, struct gpe_event *ev)
{
	struct u_node *n = &net->node[0];
	u32 i;

	gpe_step(n->host.engine, net->now, ev, n->host.out);
	for (i = 0; i < n->host.out->n; i++)
		if (n->host.out->act[i].type == GPE_ACT_DELIVER)
			gpe_rec_free(n->host.engine,
				     n->host.out->act[i].deliver.rec);
}

static void one_tick(struct u_net *net)
{
	struct gpe_event tick = { .type = GPE_EV_TICK };

	one_step(net, &tick);
}

/* Submit a message in a single step, which opens at most one slice of groups. */
static int send_now(struct u_net *net, struct u_sock *s)
{
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };
	struct gpe_shim_buf *buf = gpe_shim_buf_new(8);

	ev.submit.handle = &s->base.local;
	ev.submit.len = 8;
	ev.submit.level = GPE_FIFO;
	ev.submit.buf = buf;
	one_step(net, &ev);
	gpe_buf_put(buf);
	s->block = ev.submit.block;
	return ev.submit.ret;
}

static void gpe_epoch_open__sends_wait_for_last_slice(void **state)
{
	static struct u_sock *s[GROUPS];
	struct u_net *net = closed(s);
	struct gpe_node *e = net->node[0].host.engine;
	u32 steps = 0, waits;

	(void)state;
	assert_int_equal(gpe_epoch_open(e, GPE_SET_NONE), 0);
	while (e->ctx.opening.active) {
		/* Sends are refused even though the first slice opens this group. */
		assert_int_equal(send_now(net, s[0]), -EAGAIN);
		assert_int_equal(s[0]->block, GPE_BLOCK_VIEW);
		assert_true(net->node[0].host.out->more ||
			    !e->ctx.opening.active);
		assert_true(e->ctx.opening.grp_id <=
			    s[0]->base.local->grp->grp_id +
				    (steps + 1) * GPE_OPEN_SLICE);
		steps++;
		if (e->ctx.opening.active)
			assert_int_equal(net->node[0].host.out->n, 0);
	}
	/* The slices of groups, the slices of members, and one step to finish. */
	assert_int_equal(steps, 2 * GROUPS / GPE_OPEN_SLICE + 1);
	waits = s[0]->base.group->wakes;
	u_run(net, U_MS);
	u_push(net, s[0], GPE_FIFO, 100, 1);
	u_push(net, s[GROUPS - 1], GPE_TOTAL, 100, 2);
	assert_true(u_got(s[0], 1) && u_got(s[GROUPS - 1], 2));
	assert_true(s[0]->base.group->wakes >= waits);
	u_check(net);
	u_free(net);
}

static void gpe_epoch_open__no_promise_before_last_slice(void **state)
{
	static struct u_sock *s[GROUPS];
	struct u_net *net = closed(s);
	struct gpe_ballot ballot = { .nr = 1 << 20, .id = 2 };
	struct u_node *n = &net->node[0];
	struct gpe_node *e = n->host.engine;
	u64 closing = e->ctx.ep.epoch;

	(void)state;
	assert_int_equal(gpe_epoch_open(e, GPE_SET_NONE), 0);
	one_tick(net);
	assert_true(e->ctx.opening.active);
	assert_false(gpe_acceptor_promise(e, closing, &ballot));
	assert_false(gpe_acceptor_can_use(e, closing, &ballot));
	assert_false(gpe_acceptor_accept(e, closing, &ballot, NULL));
	assert_int_equal(e->ctx.state, GPE_ST_NORMAL);
	while (n->host.out->more)
		one_tick(net);
	assert_false(e->ctx.opening.active);
	assert_true(gpe_acceptor_promise(e, closing, &ballot));
	assert_int_equal(e->ctx.state, GPE_ST_WEDGED);
	u_free(net);
}

static void gpe_epoch_open__without_memory_half_way(void **state)
{
	static struct u_sock *s[GROUPS];
	struct u_net *net = closed(s);
	struct u_node *n = &net->node[0];
	struct gpe_node *e = n->host.engine;
	u64 inc = e->ctx.inc;

	(void)state;
	assert_int_equal(gpe_epoch_open(e, GPE_SET_NONE), 0);
	one_tick(net);
	assert_true(e->ctx.opening.active && e->ctx.opening.grp_id);
	/* Corrupt a member, so that the last group needs a new view. */
	s[GROUPS - 1]->base.local->grp->latest->m[0].addr.inc++;
	gpe_shim_fail_in = -1;
	while (n->host.out->more && e->ctx.inc == inc)
		one_tick(net);
	gpe_shim_fail_in = 0;
	/* The node rejoins as a new incarnation, and so do its members. */
	assert_true(e->ctx.inc != inc);
	u_wait(net, s[0]->base.local->grp && s[GROUPS - 1]->base.local->grp,
	       5000);
	u_push(net, s[GROUPS - 1], GPE_FIFO, 100, 3);
	u_free(net);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_epoch_open__sends_wait_for_last_slice),
		cmocka_unit_test(gpe_epoch_open__no_promise_before_last_slice),
		cmocka_unit_test(gpe_epoch_open__without_memory_half_way),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
