// SPDX-License-Identifier: GPL-2.0
/* The estimates of autotuning, from made-up samples. */
#include "lib/cluster.h"

#define RTT (20 * U_MS)
#define SECOND (1000 * U_MS)

static struct gpe_ctx ctx;
static struct gpe_stream own;
static struct gpe_region rgn;

/* Begin with an idle stream. */
static int setup(void **state)
{
	(void)state;
	ctx.now = 100 * SECOND;
	rgn = (struct gpe_region){ .own = &own };
	gpe_capacity_restart(&ctx, &rgn);
	return 0;
}

/* End a round trip of @rtt with @items of 1,000 B in flight. Return the capacity. */
static u32 round_trip(u32 items, u64 rtt)
{
	ctx.now += rtt;
	rgn.rtx.rtt_sent = ctx.now;
	rgn.tx_next = items + 1;
	rgn.inflight_data = items;
	rgn.inflight_bytes = items * 1000;
	gpe_capacity_sample(&ctx, &rgn, items, rtt);
	return rgn.capacity.items;
}

static void gpe_capacity_sample__grows_without_a_queue(void **state)
{
	(void)state;
	assert_int_equal(round_trip(100, RTT), 125);
	assert_int_equal(rgn.capacity.bytes, 125000);
	assert_int_equal(gpe_region_window(&rgn), GPE_WINDOW_DATA);

	assert_int_equal(round_trip(2000, RTT), 2500);
	assert_int_equal(gpe_region_window(&rgn), 2500);
	assert_int_equal(round_trip(GPE_WINDOW_MAX, RTT), GPE_WINDOW_MAX);
}

static void gpe_capacity_sample__yields_to_a_queue(void **state)
{
	u32 items = round_trip(2000, RTT), i;

	(void)state;
	assert_int_equal(round_trip(items, RTT + 5 * U_MS), items);
	for (i = 0; i < 30; i++)
		items = round_trip(items, RTT + 10 * U_MS);
	assert_in_range(items, 1, 100);
}

static void gpe_capacity_sample__learns_a_longer_route(void **state)
{
	u64 changed_at;

	(void)state;
	round_trip(2000, RTT);
	changed_at = ctx.now;
	while (ctx.now < changed_at + 29 * SECOND)
		round_trip(100, 2 * RTT);
	assert_true(rgn.capacity.items < 100);

	while (ctx.now < changed_at + 31 * SECOND)
		round_trip(100, 2 * RTT);
	assert_true(rgn.capacity.items > 100);
}

static void gpe_capacity_lost__halves_and_recovers_slowly(void **state)
{
	u64 lost_at;

	(void)state;
	round_trip(2000, RTT);
	gpe_capacity_lost(&ctx, &rgn);
	lost_at = ctx.now;
	assert_int_equal(rgn.capacity.items, 1000);
	assert_int_equal(round_trip(1000, RTT), 1001);
	assert_int_equal(round_trip(1001, RTT), 1002);

	ctx.now = lost_at + 10 * SECOND;
	assert_int_equal(round_trip(1200, RTT), 1400);
	ctx.now = lost_at + 10000 * SECOND;
	assert_int_equal(round_trip(1400, RTT), 1750);
}

static void gpe_capacity_restart__forgets_after_a_pause(void **state)
{
	(void)state;
	round_trip(2000, RTT);
	gpe_capacity_restart(&ctx, &rgn);
	assert_int_equal(rgn.capacity.items, 2500);

	ctx.now += SECOND;
	gpe_capacity_restart(&ctx, &rgn);
	assert_int_equal(rgn.capacity.items, 0);
	assert_int_equal(rgn.capacity.bytes, 0);

	/* The route has become longer, which is no queue. */
	assert_int_equal(round_trip(2000, 4 * RTT), 2250);
}

static void gpe_read_rate_sample__scales_to_the_period(void **state)
{
	struct gpe_read_rate rate = { .since_ns = ctx.now, .bytes = 3000000 };

	(void)state;
	ctx.now += 2 * RTT;
	assert_int_equal(gpe_read_rate_sample(&ctx, &rate, RTT), 1 << 21);
	assert_int_equal(rate.end_ns, ctx.now + RTT);

	ctx.now = rate.end_ns;
	rate.bytes = U64_MAX;
	assert_int_equal(gpe_read_rate_sample(&ctx, &rate, U64_MAX),
			 GPE_BUFFER_MAX);
}

#define TEST(name) cmocka_unit_test_setup(name, setup)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(gpe_capacity_sample__grows_without_a_queue),
		TEST(gpe_capacity_sample__yields_to_a_queue),
		TEST(gpe_capacity_sample__learns_a_longer_route),
		TEST(gpe_capacity_lost__halves_and_recovers_slowly),
		TEST(gpe_capacity_restart__forgets_after_a_pause),
		TEST(gpe_read_rate_sample__scales_to_the_period),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
