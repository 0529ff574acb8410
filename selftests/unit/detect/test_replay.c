// SPDX-License-Identifier: GPL-2.0
/* The replay window. */
#include "lib/cluster.h"

/* Numbers that the window covers, wherever its top is. */
#define SPAN (64 * (GPE_REPLAY_WORDS - 1))

static struct gpe_replay w;

#define assert_update(number, result) \
	assert_int_equal(gpe_replay_update(&w, number), GPE_REPLAY_##result)

static void gpe_replay_reset__lower_numbers_are_seen(void **state)
{
	u64 top, n;

	(void)state;
	for (top = 5000; top < 5130; top++) {
		gpe_replay_reset(&w, top);
		assert_update(top + 70, NEWEST);
		for (n = 1; n <= top; n++)
			assert_update(n, SEEN);
		for (; n < top + 70; n++)
			assert_update(n, LATE);
	}
}

static void gpe_replay_update__edges(void **state)
{
	const u64 top = 64 * 1000;

	(void)state;
	gpe_replay_reset(&w, 0);
	assert_update(top, NEWEST);
	assert_update(top, SEEN);
	assert_update(top - SPAN, LATE);
	assert_update(top - SPAN, SEEN);
	assert_update(top - SPAN - 1, SEEN);
	assert_update(U64_MAX, NEWEST);
	assert_update(U64_MAX - 1, LATE);
	assert_update(U64_MAX, SEEN);
	assert_update(top + 1, SEEN);
}

/* Compare with a set of all numbers, under jumps and reordering of any size. */
static void gpe_replay_update__like_a_set(void **state)
{
	enum { NUMBERS = 1 << 23 };
	bool *seen = calloc(NUMBERS, sizeof(*seen));
	struct u_net *net = u_new(0);
	u64 top = 10000;

	(void)state;
	memset(seen, true, top + 1);
	gpe_replay_reset(&w, top);
	while (top < NUMBERS - 4096) {
		u64 step = u_random(net, 1 << u_random(net, 13));
		u64 n = u_random(net, 8) ? top - step : top + step;

		if (n > top)
			assert_update(n, NEWEST);
		else if (seen[n] || n < top / 64 * 64 - SPAN)
			assert_update(n, SEEN);
		else
			assert_update(n, LATE);
		seen[n] = true;
		top = max(top, n);
	}
	free(seen);
	u_free(net);
}

static void gpe_replay_advance__like_single_updates(void **state)
{
	struct gpe_replay single;
	u32 top, n, i;

	(void)state;
	for (top = 5000; top < 5064; top++)
		for (n = 0; n < 200; n++) {
			gpe_replay_reset(&w, top - 100);
			assert_update(top, NEWEST);
			single = w;
			for (i = 1; i <= n; i++)
				gpe_replay_update(&single, top + i);
			gpe_replay_advance(&w, top, n);
			assert_memory_equal(&w, &single, sizeof(w));
		}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_replay_reset__lower_numbers_are_seen),
		cmocka_unit_test(gpe_replay_update__edges),
		cmocka_unit_test(gpe_replay_update__like_a_set),
		cmocka_unit_test(gpe_replay_advance__like_single_updates),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
