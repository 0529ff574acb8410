// SPDX-License-Identifier: GPL-2.0
/* unit: standalone. The softirq transmit budget, and its division among nodes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "gpe_env.h"
#include "../../../kmod/transport/budget.h"

/* Send up to @count datagrams within the budget, and return the number sent. */
static int send(struct gsk_budget_round *round, struct gsk_budget *budget,
		int count)
{
	int left = gsk_budget_left(round, budget);
	int n = count < left ? count : left;

	budget->left -= n;
	return n;
}

static void test_single_node(void **state)
{
	struct gsk_budget_round round = {};
	struct gsk_budget a = {};

	(void)state;
	assert_int_equal(send(&round, &a, 100), 100);
	assert_int_equal(send(&round, &a, 1000), GSK_BUDGET_TOTAL - 100);
	assert_int_equal(send(&round, &a, 1), 0);
	gsk_budget_round_next(&round, 1);
	assert_int_equal(send(&round, &a, 1000), GSK_BUDGET_TOTAL);
	assert_int_equal(round.start, 1);
}

/* A greedy node leaves the other node half of each round's budget. */
static void test_greedy_node(void **state)
{
	struct gsk_budget_round round = {};
	struct gsk_budget a = {}, b = {};
	int i;

	(void)state;
	assert_int_equal(send(&round, &a, 1000), GSK_BUDGET_TOTAL);
	assert_int_equal(send(&round, &b, 1000), GSK_BUDGET_TOTAL / 2);
	for (i = 0; i < 5; i++) {
		gsk_budget_round_next(&round, i);
		assert_int_equal(send(&round, &a, 1000), GSK_BUDGET_TOTAL / 2);
		assert_int_equal(send(&round, &b, 10), 10);
		assert_int_equal(send(&round, &a, 1000), 0);
		assert_int_equal(send(&round, &b, 50), 50);
	}
	/* Once the other node is idle, the first gets the whole budget again. */
	gsk_budget_round_next(&round, i);
	send(&round, &a, 1);
	gsk_budget_round_next(&round, i);
	assert_int_equal(send(&round, &a, 1000), GSK_BUDGET_TOTAL);
}

/* With a thousand nodes, an equal share is too small: each gets the minimum. */
static void test_minimum_share(void **state)
{
	static struct gsk_budget nodes[1000];
	struct gsk_budget_round round = {};
	int i, all = 0;

	(void)state;
	for (i = 0; i < 1000; i++)
		all += send(&round, &nodes[i], 1000);
	gsk_budget_round_next(&round, 1);
	for (i = 0; i < 1000; i++)
		assert_int_equal(send(&round, &nodes[i], 1000), GSK_BUDGET_MIN);
	assert_true(all < GSK_BUDGET_TOTAL * 8 + 1000 * GSK_BUDGET_MIN);
}

/* Rounds in which no node sends are not counted. */
static void test_idle_rounds(void **state)
{
	struct gsk_budget_round round = {};
	struct gsk_budget a = {}, b = {};

	(void)state;
	send(&round, &a, 1);
	send(&round, &b, 1);
	gsk_budget_round_next(&round, 1);
	gsk_budget_round_next(&round, 2);
	assert_int_equal(round.nr, 1);
	assert_int_equal(send(&round, &a, 1000), GSK_BUDGET_TOTAL / 2);
}

/* A new node gets its share even after 2^32 rounds. */
static void test_round_number_wrap(void **state)
{
	struct gsk_budget_round round = { .nr = U32_MAX - 1 };
	int i;

	(void)state;
	for (i = 0; i < 3; i++) {
		struct gsk_budget unused = {};

		assert_int_equal(send(&round, &unused, 1000), GSK_BUDGET_TOTAL);
		gsk_budget_round_next(&round, i);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_single_node),
		cmocka_unit_test(test_greedy_node),
		cmocka_unit_test(test_minimum_share),
		cmocka_unit_test(test_idle_rounds),
		cmocka_unit_test(test_round_number_wrap),
	};

	return cmocka_run_group_tests_name("budget", tests, NULL, NULL);
}
