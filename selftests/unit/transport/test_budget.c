// SPDX-License-Identifier: GPL-2.0
/* unit: standalone. How much each node may send from softirqs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "gpe_env.h"
#include "../../../kmod/transport/budget.h"

/* Sends as much as is allowed, up to @want. Returns how much that was. */
static int send(struct gsk_budget_round *turn, struct gsk_budget *share,
		int want)
{
	int left = gsk_budget_left(turn, share);
	int n = want < left ? want : left;

	share->left -= n;
	return n;
}

static void test_share_alone(void **state)
{
	struct gsk_budget_round turn = {};
	struct gsk_budget a = {};

	(void)state;
	assert_int_equal(send(&turn, &a, 100), 100);
	assert_int_equal(send(&turn, &a, 1000), GSK_BUDGET_TOTAL - 100);
	assert_int_equal(send(&turn, &a, 1), 0);
	gsk_budget_round_next(&turn, 1);
	assert_int_equal(send(&turn, &a, 1000), GSK_BUDGET_TOTAL);
	assert_int_equal(turn.start, 1);
}

/* A node that takes all it can get leaves the other one half in each turn. */
static void test_share_greedy(void **state)
{
	struct gsk_budget_round turn = {};
	struct gsk_budget a = {}, b = {};
	int i;

	(void)state;
	assert_int_equal(send(&turn, &a, 1000), GSK_BUDGET_TOTAL);
	assert_int_equal(send(&turn, &b, 1000), GSK_BUDGET_TOTAL / 2);
	for (i = 0; i < 5; i++) {
		gsk_budget_round_next(&turn, i);
		assert_int_equal(send(&turn, &a, 1000), GSK_BUDGET_TOTAL / 2);
		assert_int_equal(send(&turn, &b, 10), 10);
		assert_int_equal(send(&turn, &a, 1000), 0);
		assert_int_equal(send(&turn, &b, 50), 50);
	}
	/* Once the other node is silent, the first one gets all again. */
	gsk_budget_round_next(&turn, i);
	send(&turn, &a, 1);
	gsk_budget_round_next(&turn, i);
	assert_int_equal(send(&turn, &a, 1000), GSK_BUDGET_TOTAL);
}

/*
 * For a thousand nodes equal shares would be too small, so each gets the least
 * share.
 */
static void test_share_crowd(void **state)
{
	static struct gsk_budget crowd[1000];
	struct gsk_budget_round turn = {};
	int i, all = 0;

	(void)state;
	for (i = 0; i < 1000; i++)
		all += send(&turn, &crowd[i], 1000);
	gsk_budget_round_next(&turn, 1);
	for (i = 0; i < 1000; i++)
		assert_int_equal(send(&turn, &crowd[i], 1000), GSK_BUDGET_MIN);
	assert_true(all < GSK_BUDGET_TOTAL * 8 + 1000 * GSK_BUDGET_MIN);
}

/* Turns in which no node sends do not count. */
static void test_share_idle(void **state)
{
	struct gsk_budget_round turn = {};
	struct gsk_budget a = {}, b = {};

	(void)state;
	send(&turn, &a, 1);
	send(&turn, &b, 1);
	gsk_budget_round_next(&turn, 1);
	gsk_budget_round_next(&turn, 2);
	assert_int_equal(turn.nr, 1);
	assert_int_equal(send(&turn, &a, 1000), GSK_BUDGET_TOTAL / 2);
}

/* A node that sends for the first time gets its share, also after 2^32 turns. */
static void test_share_wrap(void **state)
{
	struct gsk_budget_round turn = { .nr = U32_MAX - 1 };
	int i;

	(void)state;
	for (i = 0; i < 3; i++) {
		struct gsk_budget fresh = {};

		assert_int_equal(send(&turn, &fresh, 1000), GSK_BUDGET_TOTAL);
		gsk_budget_round_next(&turn, i);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_share_alone),
		cmocka_unit_test(test_share_greedy),
		cmocka_unit_test(test_share_crowd),
		cmocka_unit_test(test_share_idle),
		cmocka_unit_test(test_share_wrap),
	};

	return cmocka_run_group_tests_name("share", tests, NULL, NULL);
}
