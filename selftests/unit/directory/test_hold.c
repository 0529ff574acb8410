// SPDX-License-Identifier: GPL-2.0
/* The directory's records of absent holders. */
#include "lib/cluster.h"
#include "directory/hold.h"
#include "gpe_holder.h"

/* The sum of a contender's times, and for how long the others then wait for it. */
#define GUARD_MS 20000
#define AWAITED_MS 25100

/* Join @name on node @i, whose index is also the member's uid, as a contender. */
static struct u_sock *contender(struct u_net *net, u32 i, const char *name,
				u16 count)
{
	struct u_sock *s;

	net->hold = (struct gpe_hold){ .count = count,
				       .guard = GUARD_MS / GPE_HOLD_UNIT_MS };
	s = u_member(net, i, name);
	net->hold = (struct gpe_hold){};
	u_run(net, 50 * U_MS);
	return s;
}

static struct u_sock *holder(struct u_net *net, u32 i, const char *name)
{
	struct u_sock *s = contender(net, i, name, 1);
	struct gpe_event ev = { GPE_EV_HOLD, .hold = { &s->base.local, true } };

	u_event(net, i, &ev);
	return s;
}

static struct gpe_rivals rivals(const struct u_sock *s)
{
	struct gpe_node *node = s->node->host.engine;

	return gpe_hold_rivals(node, s->base.local, node->ctx.now);
}

static struct gpe_hold_state state_of(const struct u_sock *s)
{
	struct gpe_node *node = s->node->host.engine;

	return gpe_hold_state(node, s->base.local, node->ctx.now);
}

/* Form a cluster, and wait until that is too long ago to matter. */
static struct u_net *settled(u32 n)
{
	struct u_net *net = u_cluster(n);

	u_run(net, 2000 * U_MS);
	return net;
}

static void exclude(struct u_net *net, u32 i, u32 others)
{
	u_isolate(net, i, true);
	u_wait(net, u_one_view(net, others), 5000);
}

static void gpe_snapshot_load__absent_holders(void **state)
{
	struct u_net *net = settled(5);
	struct u_sock *s;

	(void)state;
	holder(net, 4, "a");
	exclude(net, 4, 15);
	u_kill(net, 3);
	u_wait(net, u_one_view(net, 7), 5000);
	u_start(net, 3);
	u_wait(net, u_one_view(net, 15), 10000);

	s = contender(net, 3, "a", 1);
	assert_int_equal(rivals(s).absent, 1);
	assert_false(rivals(s).unknown);
	assert_in_range(rivals(s).wait_ms, GUARD_MS / 2, AWAITED_MS);
	assert_int_equal(rivals(contender(net, 3, "b", 1)).wait_ms, 0);

	u_wait(net, !rivals(s).n, AWAITED_MS + 200);
	u_free(net);
}

static void gpe_holds_open_group__only_possible_holders(void **state)
{
	struct u_net *net = settled(3);
	struct u_sock *first = holder(net, 0, "a");
	struct u_sock *shared = contender(net, 0, "b", 2);

	(void)state;
	contender(net, 2, "a", 1);
	contender(net, 2, "b", 2);
	exclude(net, 2, 3);
	assert_int_equal(rivals(first).absent, 0);
	assert_int_equal(rivals(shared).absent, 1);
	assert_int_equal(rivals(shared).count, 2);
	u_free(net);
}

/* The holder is lost a second time, now from behind the waiter. */
static void gpe_holds_resume__holder_keeps_its_turn(void **state)
{
	struct u_net *net = settled(3);
	struct u_sock *first = holder(net, 2, "a");
	struct u_sock *next = contender(net, 0, "a", 1);

	(void)state;
	exclude(net, 2, 3);
	u_isolate(net, 2, false);
	u_wait(net, u_members(next) == 2 && !state_of(first).interrupted, 10000);
	assert_in_range(state_of(first).slack_ms, GUARD_MS / 2, AWAITED_MS);
	assert_int_equal(rivals(next).n, 1);
	assert_int_equal(rivals(next).absent, 0);

	exclude(net, 2, 3);
	assert_int_equal(rivals(next).absent, 1);
	u_run(net, (AWAITED_MS + 200) * U_MS);
	u_isolate(net, 2, false);
	u_wait(net, u_members(next) == 2, 40000);
	u_run(net, 50 * U_MS);
	assert_int_equal(state_of(first).slack_ms, 0);
	u_free(net);
}

static void gpe_hold_state__recorded_when_stable(void **state)
{
	struct u_net *net = settled(3);
	u32 coordinator = u_at_rank(net, 0);
	struct u_sock *s;

	(void)state;
	assert_true(state_of(holder(net, coordinator, "a")).recorded);
	u_isolate(net, coordinator, true);
	s = holder(net, coordinator, "b");
	assert_false(state_of(s).recorded);
	u_free(net);
}

/* Give the user of node @i, under an access rule, more holders than it has records. */
static void crowd(struct u_net *net, u32 i)
{
	u32 k;

	net->quiet = true;
	net->cred = (struct gpe_cred){ .grant = GPE_ROLE_OWNER, .reserved = true };
	net->hold = (struct gpe_hold){ .count = GPE_MEMBERS_MAX,
				       .guard = GUARD_MS / GPE_HOLD_UNIT_MS };
	for (k = 0; k < GPE_ABSENT_HOLDERS_MAX; k++)
		u_join(net, i, "crowd");
	u_run(net, 2000 * U_MS);
}

static void gpe_holds_add__overflow_spares_other_groups(void **state)
{
	struct u_net *net = settled(5);
	struct u_sock *stand_by, *next;

	(void)state;
	crowd(net, 4);
	holder(net, 4, "unrecorded");
	holder(net, 0, "failover");
	stand_by = contender(net, 1, "failover", 1);
	exclude(net, 4, 15);

	/* The group of the unrecorded holder has ended, and is created again. */
	next = contender(net, 1, "unrecorded", 1);
	assert_true(rivals(next).unknown);
	assert_false(rivals(stand_by).unknown);
	assert_int_equal(rivals(contender(net, 0, "later", 1)).wait_ms, 0);

	/* Root's holder still gets a record, which it needs to resume. */
	exclude(net, 0, 14);
	assert_int_equal(rivals(stand_by).absent, 1);
	assert_false(rivals(stand_by).unknown);

	assert_true(rivals(next).unknown);
	u_wait(net, !rivals(next).unknown, AWAITED_MS + 200);
	u_free(net);
}

static void gpe_holds_force__ends_the_wait_for_unrecorded_holders(void **state)
{
	struct u_net *net = settled(5);
	struct u_sock *next;

	(void)state;
	crowd(net, 4);
	holder(net, 4, "unrecorded");
	exclude(net, 4, 15);

	/* This node learns the name from a snapshot. */
	u_kill(net, 3);
	u_wait(net, u_one_view(net, 7), 5000);
	u_start(net, 3);
	u_wait(net, u_one_view(net, 15), 10000);
	next = contender(net, 3, "unrecorded", 1);
	assert_true(rivals(next).unknown);
	assert_in_range(rivals(next).wait_ms, GUARD_MS / 2, AWAITED_MS);

	net->hold.forces = true;
	u_member(net, 0, "unrecorded");
	u_wait(net, !rivals(next).unknown, 100);
	u_free(net);
}

/* A rule has reached the waiter's node, but not the holder's, when a new cluster forms. */
static void gpe_holds_refused__new_cluster_waits(void **state)
{
	struct gpe_event ev = { .type = GPE_EV_GRANT };
	struct u_net *net = settled(5);
	struct u_sock *first = holder(net, 2, "a");
	struct u_sock *next = contender(net, 1, "a", 1);
	struct gpe_ev_admin chown = { .name = "a", .mask = GPE_PERM_UID, .to.uid = 1 };

	(void)state;
	u_event(net, 0, &(struct gpe_event){ GPE_EV_ADMIN, .admin = chown });
	ev.grant.handle = &next->base.local;
	ev.grant.cred = (struct gpe_cred){ .grant = GPE_ROLE_OWNER, .reserved = true };
	u_event(net, 1, &ev);
	u_wait(net, first->base.local->props.perm.managed, 1000);

	u_crash(net, 0);
	u_crash(net, 3);
	u_crash(net, 4);
	u_wait(net, u_state_is(net, 2, GPE_ST_SUSPENDED), 5000);
	u_start(net, 0);
	u_start(net, 3);
	u_start(net, 4);
	u_wait(net, !first->base.bound, 10000);
	assert_int_equal(first->error, -EACCES);

	u_run(net, (AWAITED_MS - 200) * U_MS);
	assert_true(u_one_view(net, 31));
	assert_true(rivals(next).unknown);
	u_wait(net, !rivals(next).unknown, 1000);
	u_free(net);
}

/* A holder that ends instead of rejoining is in no view either while it stops. */
static void gpe_local_excluded__new_cluster_waits(void **state)
{
	struct u_net *net = settled(5);
	struct u_sock *first = holder(net, 2, "a");
	struct u_sock *next = contender(net, 1, "a", 1);
	struct gpe_event ev = { GPE_EV_REJOIN, .rejoin = { &first->base.local, true } };

	(void)state;
	u_event(net, 2, &ev);
	u_crash(net, 0);
	u_crash(net, 3);
	u_crash(net, 4);
	u_wait(net, u_state_is(net, 2, GPE_ST_SUSPENDED), 5000);
	assert_true(first->base.bound);

	u_start(net, 0);
	u_start(net, 3);
	u_start(net, 4);
	u_wait(net, !first->base.bound, 10000);
	assert_int_equal(first->error, -ECONNRESET);

	u_run(net, (AWAITED_MS - 200) * U_MS);
	assert_true(u_one_view(net, 31));
	assert_true(rivals(next).unknown);
	u_wait(net, !rivals(next).unknown, 1000);
	u_free(net);
}

/* After a pause, the packet that ends the socket can precede the holder's timer. */
static void gpe_holder_check__gone_before_the_first_check(void **state)
{
	struct u_net *net = settled(3);
	struct u_sock *first = holder(net, 2, "a");
	struct gpe_node *node = first->node->host.engine;
	struct gpe_event ev = { GPE_EV_REJOIN, .rejoin = { &first->base.local, true } };
	struct gpe_holder h = { .times = { .tolerance_ms = 1000, .stop_ms = 5000 } };

	(void)state;
	u_event(net, 2, &ev);
	exclude(net, 2, 3);
	u_run(net, (AWAITED_MS + 200) * U_MS);
	u_isolate(net, 2, false);
	u_wait(net, !first->base.bound, 40000);

	gpe_holder_check(&h, node, NULL, false, node->ctx.now);
	assert_in_range(h.stop_end, 1, node->ctx.now);
	u_free(net);
}

static void gpe_holds_formed__waits_for_the_longest_times(void **state)
{
	struct u_net *net = u_new(3);
	struct u_sock *s, *forced;

	(void)state;
	u_supply(net, NULL);
	u_start(net, 0);
	u_start(net, 1);
	u_wait(net, u_one_view(net, 3), 5000);

	s = contender(net, 0, "a", 1);
	assert_true(rivals(s).unknown);
	assert_in_range(rivals(s).wait_ms, 49500, 50100);

	net->hold.forces = true;
	forced = u_member(net, 1, "b");
	net->hold.forces = false;
	assert_false(rivals(forced).unknown);
	assert_true(rivals(s).unknown);

	u_start(net, 2);
	u_wait(net, !rivals(s).unknown, 10000);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_snapshot_load__absent_holders),
		cmocka_unit_test(gpe_holds_open_group__only_possible_holders),
		cmocka_unit_test(gpe_holds_resume__holder_keeps_its_turn),
		cmocka_unit_test(gpe_hold_state__recorded_when_stable),
		cmocka_unit_test(gpe_holds_add__overflow_spares_other_groups),
		cmocka_unit_test(
			gpe_holds_force__ends_the_wait_for_unrecorded_holders),
		cmocka_unit_test(gpe_holds_refused__new_cluster_waits),
		cmocka_unit_test(gpe_local_excluded__new_cluster_waits),
		cmocka_unit_test(gpe_holder_check__gone_before_the_first_check),
		cmocka_unit_test(gpe_holds_formed__waits_for_the_longest_times),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
