// SPDX-License-Identifier: GPL-2.0
/* unit: standalone. The percentiles of gsockctl perf. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "../../../tools/gsockctl/perf/histogram.c"

#define UNIT_MAX_NS 10000000000ULL

static void test_percentiles_are_within_one_percent(void **state)
{
	struct histogram *h = &(struct histogram){};

	(void)state;
	assert_int_equal(histogram_percentile(h, 50), 0);

	for (uint64_t unit = 1; unit < UNIT_MAX_NS; unit *= 3) {
		*h = (struct histogram){};
		for (uint64_t i = 1; i <= 100; i++)
			histogram_add(h, i * unit);

		for (uint64_t p = 1; p <= 100; p++)
			assert_in_range(100 * histogram_percentile(h, p),
					99 * p * unit, 101 * p * unit);
	}

	histogram_add(h, UINT64_MAX);
	assert_int_equal(h->bucket[HISTOGRAM_BUCKETS - 1], 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_percentiles_are_within_one_percent),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
