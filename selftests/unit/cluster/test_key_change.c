// SPDX-License-Identifier: GPL-2.0
/* Changes of keys, and secure groups. sim/scenarios/keys.c tests the races. */
#include "lib/cluster.h"

enum { NONE, OLD, NEW };

static const struct gpe_props secure = { .secure = true };

static int key(struct u_net *net, u32 i, u32 op, u32 id, bool force)
{
	struct gpe_event ev = { .type = GPE_EV_KEY, .key = { op, id, force } };

	u_event(net, i, &ev);
	return ev.key.ret;
}

/* Repeat a change for at most @ms. Return its last result. */
static int key_wait(struct u_net *net, u32 i, u32 op, u32 id, u32 ms)
{
	u64 end = net->now + ms * U_MS;
	int ret;

	while ((ret = key(net, i, op, id, false)) == -EAGAIN && net->now < end)
		u_run(net, 20 * U_MS);
	return ret;
}

static void key_all(struct u_net *net, u32 op, u32 id)
{
	u32 i;

	for (i = 0; i < net->n; i++)
		assert_int_equal(key_wait(net, i, op, id, 2000), 0);
}

static struct u_net *sealed_cluster(u32 n)
{
	struct u_net *net = u_cluster(n);
	u32 i;

	for (i = 0; i < n; i++)
		u_bearers(net, i, 0);
	u_run(net, 100 * U_MS);
	key_all(net, GPE_KEY_ADD, OLD);
	key_all(net, GPE_KEY_USE, OLD);
	for (i = 0; i < n; i++)
		u_bearers(net, i, 1);
	u_wait(net, u_one_view(net, (1 << n) - 1), 5000);
	return net;
}

static struct gpe_key_info keys_of(struct u_net *net, u32 i, u32 path)
{
	struct gpe_key_info info;

	assert_int_equal(gpe_peer_keys(net->node[i].host.engine, path, &info),
			 0);
	return info;
}

static struct u_sock *join_secure(struct u_net *net, u32 i)
{
	struct u_sock *s;

	assert_int_equal(u_try_join(net, i, "g", &secure, GPE_MSG_MAX, &s), 0);
	u_wait(net, u_last_view(s) || s->error, 1000);
	return s;
}

static void gpe_key_change__local_checks(void **state)
{
	struct u_net *net = u_new(1);
	u32 id;

	(void)state;
	u_start_alone(net, 0);
	assert_int_equal(key(net, 0, GPE_KEY_USE, OLD, true), -ENOKEY);
	assert_int_equal(key(net, 0, GPE_KEY_DEL, OLD, false), 0);
	assert_int_equal(key(net, 0, GPE_KEY_DEL, NONE, true), -EBUSY);
	for (id = 1; id <= GPE_KEYS_MAX; id++)
		assert_int_equal(key(net, 0, GPE_KEY_ADD, id, false), 0);
	assert_int_equal(key(net, 0, GPE_KEY_ADD, OLD, false), 0);
	assert_int_equal(key(net, 0, GPE_KEY_ADD, id, false), -ENOSPC);
	assert_int_equal(key(net, 0, GPE_KEY_USE, OLD, false), 0);
	assert_int_equal(key(net, 0, GPE_KEY_DEL, OLD, true), -EBUSY);
	assert_int_equal(key(net, 0, GPE_KEY_DEL, NEW, false), 0);
	assert_int_equal(key(net, 0, GPE_KEY_ADD, id, false), 0);
	u_free(net);
}

static void gpe_key_change__use_needs_all_nodes(void **state)
{
	struct u_net *net = sealed_cluster(3);
	struct gpe_key_info info;

	(void)state;
	key(net, 0, GPE_KEY_ADD, NEW, false);
	key(net, 1, GPE_KEY_ADD, NEW, false);
	assert_int_equal(key(net, 0, GPE_KEY_USE, NEW, false), -EAGAIN);
	assert_true(keys_of(net, 0, 1).awaited);
	assert_int_equal(key_wait(net, 0, GPE_KEY_USE, NEW, 100), -EBUSY);
	info = keys_of(net, 0, 1);
	assert_true(gpe_keyset_has(&info.keys, NEW) && !info.awaited);
	info = keys_of(net, 0, 2);
	assert_false(gpe_keyset_has(&info.keys, NEW));
	assert_int_equal(key(net, 0, GPE_KEY_USE, NEW, true), 0);
	u_wait(net, u_count(net, 2, GPE_CNT_DROP_KEY), 200);
	assert_int_equal(keys_of(net, 1, 0).key_id, NEW);
	u_free(net);
}

static void gpe_key_change__del_waits_for_a_second(void **state)
{
	struct u_net *net = sealed_cluster(2);

	(void)state;
	key_all(net, GPE_KEY_ADD, NEW);
	key(net, 0, GPE_KEY_USE, NEW, true);
	assert_int_equal(key_wait(net, 0, GPE_KEY_DEL, OLD, 2000), -EAGAIN);
	assert_true(keys_of(net, 0, 1).awaited);
	assert_int_equal(key_wait(net, 1, GPE_KEY_USE, NEW, 100), 0);
	assert_int_equal(key_wait(net, 0, GPE_KEY_DEL, OLD, 900), -EAGAIN);
	assert_int_equal(key_wait(net, 0, GPE_KEY_DEL, OLD, 200), 0);
	u_free(net);
}

static void gpe_key_change__abandoned_step_expires(void **state)
{
	struct u_net *net = sealed_cluster(2);

	(void)state;
	key_all(net, GPE_KEY_ADD, NEW);
	assert_int_equal(key(net, 0, GPE_KEY_DEL, NEW, false), -EAGAIN);
	assert_int_equal(key_wait(net, 0, GPE_KEY_USE, NEW, 100), -EAGAIN);
	assert_int_equal(key_wait(net, 1, GPE_KEY_USE, NEW, 100), -EBUSY);
	u_run(net, GPE_KEY_STEP_NS);
	assert_int_equal(key_wait(net, 1, GPE_KEY_USE, NEW, 100), 0);
	u_free(net);
}

/* Node 2 misses a rotation, and catches up without a quorum. */
static void gpe_key_change__absent_node(void **state)
{
	struct u_net *net = sealed_cluster(3);
	u32 i;

	(void)state;
	u_isolate(net, 2, true);
	for (i = 0; i < 2; i++)
		key(net, i, GPE_KEY_ADD, NEW, false);
	assert_int_equal(key_wait(net, 0, GPE_KEY_USE, NEW, 100), -EAGAIN);
	assert_true(keys_of(net, 0, 2).awaited && !keys_of(net, 0, 1).awaited);
	assert_int_equal(key_wait(net, 0, GPE_KEY_USE, NEW, 3000), -EHOSTDOWN);
	for (i = 0; i < 2; i++)
		key(net, i, GPE_KEY_USE, NEW, true);
	assert_int_equal(key_wait(net, 0, GPE_KEY_DEL, OLD, 2000), -EHOSTDOWN);
	for (i = 0; i < 2; i++)
		key(net, i, GPE_KEY_DEL, OLD, true);
	u_isolate(net, 2, false);
	assert_false(u_until(net, u_one_view(net, 7), 3000));
	key(net, 2, GPE_KEY_ADD, NEW, false);
	assert_int_equal(key_wait(net, 2, GPE_KEY_USE, NEW, 100), 0);
	u_wait(net, u_one_view(net, 7), 5000);
	u_free(net);
}

static void gpe_key_change__keys_survive_a_new_identity(void **state)
{
	struct u_net *net = sealed_cluster(2);
	struct gpe_event ev = { .type = GPE_EV_CONFIG };
	struct gpe_key_info info;

	(void)state;
	ev.config.cfg = net->node[1].cfg;
	ev.config.cfg.id = 9;
	u_event(net, 1, &ev);
	u_run(net, 2000 * U_MS);
	gpe_own_keys(net->node[1].host.engine, &info);
	assert_true(info.node == 9 && info.key_id == OLD);
	assert_int_equal(u_count(net, 0, GPE_CNT_DROP_PLAIN), 0);
	u_free(net);
}

static void gpe_key_change__keyed_or_plain(void **state)
{
	struct u_net *net = sealed_cluster(3);
	struct u_sock *s;

	(void)state;
	assert_int_equal(key(net, 2, GPE_KEY_USE, NONE, true), -EISCONN);
	u_bearers(net, 2, 0);
	assert_int_equal(key(net, 2, GPE_KEY_USE, NONE, false), 0);
	u_bearers(net, 2, 1);
	assert_int_equal(key(net, 2, GPE_KEY_USE, OLD, true), -EISCONN);
	assert_int_equal(u_try_join(net, 2, "g", &secure, GPE_MSG_MAX, &s),
			 -ENOKEY);

	/* The plain node still has the key, but does not accept it. */
	assert_false(u_until(net, u_one_view(net, 7), 3000));
	assert_true(u_count(net, 2, GPE_CNT_DROP_KEY));
	assert_true(u_count(net, 0, GPE_CNT_DROP_PLAIN));
	u_free(net);
}

static void gpe_keys_exposed__first_bearer_is_refused(void **state)
{
	struct gpe_event ev = { .type = GPE_EV_BEARERS, .bearers.count = 1 };
	struct u_net *net = u_new(1);

	(void)state;
	u_start_alone(net, 0);
	assert_int_equal(join_secure(net, 0)->error, 0);
	u_event(net, 0, &ev);
	assert_int_equal(ev.bearers.ret, -EBUSY);
	assert_true(u_state_is(net, 0, GPE_ST_NORMAL));
	key(net, 0, GPE_KEY_ADD, OLD, false);
	key(net, 0, GPE_KEY_USE, OLD, false);
	u_event(net, 0, &ev);
	assert_int_equal(ev.bearers.ret, 0);
	u_bearers(net, 0, 0);
	assert_int_equal(key(net, 0, GPE_KEY_USE, NONE, true), -EBUSY);
	u_free(net);
}

/* Any user can bind such a socket while the node waits for its configuration. */
static void gpe_local_set_secure__waiting_socket_blocks_nothing(void **state)
{
	struct u_net *net = u_cluster(3);
	struct u_sock *s;

	(void)state;
	u_bearers(net, 2, 0);
	assert_int_equal(u_try_join(net, 2, "g", &secure, GPE_MSG_MAX, &s), 0);
	u_run(net, 1000 * U_MS);
	u_bearers(net, 2, 1);
	u_wait(net, s->error, 5000);
	assert_int_equal(s->error, -ENOKEY);
	u_wait(net, u_one_view(net, 7), 1000);
	u_free(net);
}

/* A member that has not requested the property requires it when it rejoins. */
static void gpe_local_set_secure__member_stays_secure(void **state)
{
	struct u_net *net = sealed_cluster(3);
	struct u_sock *first = join_secure(net, 0), *s = u_member(net, 2, "g");

	(void)state;
	u_isolate(net, 2, true);
	u_wait(net, u_one_view(net, 3), 3000);
	u_leave(net, first);
	u_run(net, 100 * U_MS);
	u_member(net, 0, "g");
	u_isolate(net, 2, false);
	u_wait(net, s->error, 10000);
	assert_int_equal(s->error, -EPROTOTYPE);
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_key_change__local_checks),
		cmocka_unit_test(gpe_key_change__use_needs_all_nodes),
		cmocka_unit_test(gpe_key_change__del_waits_for_a_second),
		cmocka_unit_test(gpe_key_change__abandoned_step_expires),
		cmocka_unit_test(gpe_key_change__absent_node),
		cmocka_unit_test(gpe_key_change__keys_survive_a_new_identity),
		cmocka_unit_test(gpe_key_change__keyed_or_plain),
		cmocka_unit_test(gpe_keys_exposed__first_bearer_is_refused),
		cmocka_unit_test(
			gpe_local_set_secure__waiting_socket_blocks_nothing),
		cmocka_unit_test(gpe_local_set_secure__member_stays_secure),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
