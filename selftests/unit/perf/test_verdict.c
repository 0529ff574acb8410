// SPDX-License-Identifier: GPL-2.0
/*
 * unit: standalone. The precedence of the verdicts of gsockctl perf. The nodes of
 * test_perf.sh share one processor, so they cannot show the load of separate hosts.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>
#include "../../../tools/gsockctl/perf/histogram.c"
#include "../../../tools/gsockctl/perf/verdict.c"

enum { CLIENT, NEAR, FAR, SIDES };

static struct side sides[SIDES];
static struct result result;
static struct perf_options options;

/* A run of one second, in which nothing is saturated. */
static int setup(void **state)
{
	(void)state;
	memset(sides, 0, sizeof(sides));
	sides[CLIENT].load.items = 100000;
	result = (struct result){ .side = sides,
				  .n_sides = SIDES,
				  .messages = 100000,
				  .duration_ns = NS_PER_S };
	options = (struct perf_options){};
	return 0;
}

static void assert_limit(const char *limit, int side)
{
	struct verdict verdict;

	find_limit(&verdict, &result, &options);
	assert_string_equal(verdict.limit, limit);
	assert_int_equal(verdict.at - sides, side);
}

/* Each step adds a symptom that takes precedence over all earlier ones. */
static void test_precedence(void **state)
{
	(void)state;
	assert_limit("window", CLIENT);

	sides[FAR].load.retransmits = 100;
	assert_limit("loss", FAR);

	sides[NEAR].load.kernel = 90;
	assert_limit("processor", NEAR);

	sides[FAR].load.busy = 90;
	assert_limit("receiver", FAR);

	sides[FAR].load.cpus = 90;
	assert_limit("processor", FAR);

	sides[CLIENT].load.busy = 90;
	assert_limit("processor", CLIENT);

	options.rate = 100000;
	assert_limit("offered-rate", CLIENT);
}

static void test_rare_loss_is_no_limit(void **state)
{
	(void)state;
	sides[CLIENT].load.retransmits = 99;
	assert_limit("window", CLIENT);

	sides[CLIENT].load.items = 10;
	sides[CLIENT].load.retransmits = 4;
	assert_limit("window", CLIENT);
}

/* The same losses do not matter with 10 items in flight, but they do with 200. */
static void test_rare_loss_limits_a_long_path(void **state)
{
	(void)state;
	sides[CLIENT].load.retransmits = 10;
	histogram_add(&sides[NEAR].rtt, NS_PER_MS / 10);
	assert_limit("window", CLIENT);

	histogram_add(&sides[FAR].rtt, 2 * NS_PER_MS);
	assert_limit("loss", CLIENT);
}

/* The last report comes late. That is a backlog, unless the path explains it. */
static void test_offered_rate_allows_for_distance(void **state)
{
	(void)state;
	options.rate = 100000;
	result.duration_ns += 200 * NS_PER_MS;
	histogram_add(&sides[NEAR].rtt, NS_PER_MS);
	assert_limit("window", CLIENT);

	histogram_add(&sides[FAR].rtt, 200 * NS_PER_MS);
	assert_limit("offered-rate", CLIENT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_precedence, setup),
		cmocka_unit_test_setup(test_rare_loss_is_no_limit, setup),
		cmocka_unit_test_setup(test_rare_loss_limits_a_long_path,
				       setup),
		cmocka_unit_test_setup(test_offered_rate_allows_for_distance,
				       setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
