// SPDX-License-Identifier: GPL-2.0
/* The comparison of versions. */
#include "lib/cluster.h"
#include "group/timeline.h"

static struct gpe_position at(u64 epoch, u64 n_safe)
{
	return (struct gpe_position){ { epoch, 1 }, n_safe };
}

/* Return a version on timeline @id that last changed at its position. */
static struct gpe_version version(u64 id, u64 epoch, u64 n_safe)
{
	return (struct gpe_version){ .history[0] = { id, at(epoch, n_safe) },
				     .changed = at(epoch, n_safe) };
}

static void gpe_version_cmp__order(void **state)
{
	struct gpe_version ver[] = {
		{},
		version(1, 900, 9),
		version(2, 5, 7),
		version(2, 5, 7),
		version(2, 5, 8),
		version(3, 6, 0),
	};
	u32 i, k;

	(void)state;
	ver[1].standalone = true;
	/* The tie-breaker wraps, and counts for less than a safe message. */
	ver[2].n_msgs = U16_MAX;
	ver[3].n_msgs = 2;
	for (i = 0; i < ARRAY_SIZE(ver); i++) {
		assert_int_equal(gpe_version_cmp(&ver[i], &ver[i]), 0);
		for (k = 0; k < i; k++) {
			assert_true(gpe_version_cmp(&ver[i], &ver[k]) > 0);
			assert_true(gpe_version_cmp(&ver[k], &ver[i]) < 0);
		}
	}
}

static bool superseded(struct gpe_version ver)
{
	const struct gpe_xfer_group xfer = {
		.timeline = 3,
		.ancestors = { { 2, at(20, 4) }, { 1, at(10, 4) } },
	};

	return gpe_version_superseded(&ver, &xfer);
}

static void gpe_version_superseded__ancestors(void **state)
{
	(void)state;
	assert_true(superseded((struct gpe_version){}));
	assert_true(superseded(version(3, 99, 0)));
	assert_true(superseded(version(2, 20, 4)));
	assert_false(superseded(version(2, 20, 5)));
	assert_true(superseded(version(1, 9, 50)));
	assert_false(superseded(version(1, 11, 0)));
	assert_false(superseded(version(7, 1, 0)));
}

/* A side branch conflicts only if the state has changed on it. */
static void gpe_version_superseded__unchanged_on_a_branch(void **state)
{
	struct gpe_version ver = version(7, 30, 0);

	(void)state;
	ver.history[1] = (struct gpe_timeline){ 2, at(21, 0) };
	assert_false(superseded(ver));
	ver.changed = at(20, 5);
	assert_false(superseded(ver));
	ver.changed = at(20, 4);
	assert_true(superseded(ver));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_version_cmp__order),
		cmocka_unit_test(gpe_version_superseded__ancestors),
		cmocka_unit_test(gpe_version_superseded__unchanged_on_a_branch),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
