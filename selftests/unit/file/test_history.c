// SPDX-License-Identifier: GPL-2.0
/*
 * unit: standalone. The decisions of gsock file, in random sequences of starts, crashes,
 * writes, damage and forced restarts. The model knows the true contents of each copy.
 */
#define _GNU_SOURCE
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "../../../tools/toolkit/experimental/cmd/file_history.c"

#define HOSTS 4
#define SEEDS 300
#define STEPS 200

/* The first @count @changes, each a unique number, make up a file. */
struct contents {
	unsigned int count;
	uint16_t changes[STEPS + 1];
};

static struct host {
	bool running;
	bool current;
	bool damaged;
	struct history history;
	struct cohort cohort;
	struct contents contents;
} hosts[HOSTS];

#define for_each_host(h) for (struct host *h = hosts; h < hosts + HOSTS; h++)

static struct contents acknowledged;
static uint64_t timeline;
static uint16_t changes;
static bool was_forced, disks_fail;
static unsigned int restarts, divergences, heirs;

static bool one_in(int n)
{
	return random() % n == 0;
}

static bool is_prefix(const struct contents *part, const struct contents *all)
{
	return part->count <= all->count &&
	       !memcmp(part->changes, all->changes, part->count * sizeof(*all->changes));
}

static struct host *donor(void)
{
	for_each_host(h)
		if (h->current)
			return h;
	return NULL;
}

static void take_census(const struct host *self, struct census *census)
{
	census->present.count = 0;
	for_each_host(h) {
		unsigned int rank = census->present.count;
		struct replica *replica = &census->present.replicas[rank];

		if (!h->running)
			continue;
		if (h == self)
			census->self = rank;
		replica->id = replica->node = h - hosts + 1;
		sprintf(replica->host, "n%u", replica->node);
		census->reported[rank] = !h->current;
		census->histories[rank] = h->history;
		census->damaged[rank] = h->damaged;
		census->present.count++;
	}
}

static enum verdict verdict_of(const struct host *h, bool forced)
{
	static struct census census;
	struct cohort obstacles;

	take_census(h, &census);
	return census_decide(&census, &h->cohort, forced, &obstacles);
}

static void next_generation(struct host *h)
{
	static struct census census;

	take_census(h, &census);
	h->history.generation++;
	h->cohort = census.present;
}

static void apply(struct host *h)
{
	history_advance(&h->history, timeline);
	h->contents.changes[h->contents.count++] = changes;
}

/* Let each current server read a view or a write. Some crash instead, which causes a view. */
static void deliver(void (*read_record)(struct host *h))
{
	bool crashed[HOSTS] = {}, any = false;

	for_each_host(h) {
		crashed[h - hosts] = h->current && one_in(8);
		if (h->current && !crashed[h - hosts])
			read_record(h);
	}

	for_each_host(h) {
		if (crashed[h - hosts]) {
			h->running = h->current = false;
			any = true;
		}
	}
	if (any)
		deliver(next_generation);
}

static void found(struct host *h)
{
	timeline++;
	next_generation(h);
	h->current = true;
}

static void transfer(struct host *h)
{
	const struct host *from;

	deliver(next_generation);
	from = donor();
	if (!from)
		return;

	if (!history_contains(&from->history, &h->history)) {
		assert_true(was_forced);
		assert_false(is_prefix(&h->contents, &from->contents));
		divergences++;
		*h = (struct host){ .running = true };
		return;
	}
	assert_true(is_prefix(&h->contents, &from->contents));
	*h = *from;
}

/* Either server may crash before its step. */
static void hand_over(struct host *h)
{
	static struct census census;
	struct host *heir;
	int rank;

	take_census(h, &census);
	rank = census_heir(&census);
	if (rank < 0)
		return;

	next_generation(h);
	if (one_in(4))
		return;
	heir = &hosts[census.present.replicas[rank].id - 1];
	heir->history.generation = h->history.generation;
	next_generation(heir);
	assert_int_equal(verdict_of(heir, false), VERDICT_CONTINUE);
	heirs++;
}

static void restart(struct host *h, bool may_force)
{
	unsigned int willing = 0, running = 0, damaged = 0;

	for_each_host(other) {
		if (other->running)
			running++;
		if (other->running && verdict_of(other, false) == VERDICT_CONTINUE)
			willing++;
		if (other->running && verdict_of(other, false) == VERDICT_DAMAGED)
			damaged++;
	}
	assert_true(willing + damaged <= 1);
	assert_true(willing || damaged || was_forced || running < HOSTS);

	if (verdict_of(h, false) == VERDICT_CONTINUE) {
		assert_true(was_forced || is_prefix(&acknowledged, &h->contents));
		assert_false(h->damaged);
		restarts++;
		found(h);
	} else if (verdict_of(h, false) == VERDICT_DAMAGED) {
		hand_over(h);
	} else if (may_force && h->history.count && verdict_of(h, true) == VERDICT_CONTINUE) {
		was_forced = true;
		found(h);
	}
}

static void step(bool may_force)
{
	struct host *h = &hosts[random() % HOSTS];

	if (!h->running || one_in(4)) {
		h->running = !h->running;
		h->current = false;
		if (disks_fail && h->history.count && one_in(16))
			h->damaged = true;
		deliver(next_generation);
	} else if (h->current) {
		changes++;
		deliver(apply);
		if (h->current)
			acknowledged = h->contents;
	} else if (donor()) {
		transfer(h);
	} else {
		restart(h, may_force);
	}
}

static void run_model(bool may_force)
{
	restarts = divergences = 0;
	for (int seed = 1; seed <= SEEDS; seed++) {
		srandom(seed);
		memset(hosts, 0, sizeof(hosts));
		changes = acknowledged.count = 0;
		was_forced = false;

		hosts->running = true;
		assert_int_equal(verdict_of(hosts, false), VERDICT_BLANK);
		found(hosts);
		apply(hosts);
		for (int i = 0; i < STEPS; i++)
			step(may_force);
	}
	print_message("# %u restarts, %u divergent copies\n", restarts, divergences);
	assert_true(restarts > SEEDS);
}

static void test_a_restart_loses_no_acknowledged_write(void **state)
{
	(void)state;
	run_model(false);
}

static void test_exactly_the_divergent_copies_are_refused(void **state)
{
	(void)state;
	run_model(true);
	assert_true(divergences > 0);
}

static void test_an_heir_loses_no_acknowledged_write(void **state)
{
	(void)state;
	disks_fail = true;
	run_model(false);
	disks_fail = false;
	print_message("# %u hand-overs\n", heirs);
	assert_true(heirs > 0);
}

static void test_equal_versions_with_other_contents_have_diverged(void **state)
{
	static struct census census = {
		.present.count = 2, .reported = { true, true }, .digests = { 1, 2 }
	};
	const struct cohort cohort = {};
	struct cohort obstacles;

	(void)state;
	history_advance(&census.histories[0], 1);
	history_advance(&census.histories[1], 1);
	assert_int_equal(census_decide(&census, &cohort, false, &obstacles), VERDICT_DIVERGED);
	assert_int_equal(census_decide(&census, &cohort, true, &obstacles), VERDICT_CONTINUE);

	/* Not even a force prefers a damaged copy to a sound one. */
	census.damaged[0] = true;
	assert_int_equal(census_decide(&census, &cohort, false, &obstacles), VERDICT_DAMAGED);
	assert_int_equal(census_decide(&census, &cohort, true, &obstacles), VERDICT_SUPERSEDED);
}

static void test_the_last_to_fail_needs_no_earlier_one(void **state)
{
	(void)state;
	memset(hosts, 0, sizeof(hosts));
	hosts[0].running = hosts[1].running = hosts[2].running = true;
	found(&hosts[2]);
	apply(&hosts[2]);
	hosts[0] = hosts[2];
	hosts[0].running = hosts[1].running = false;
	next_generation(&hosts[2]);

	hosts[0].running = true;
	hosts[0].current = hosts[2].current = false;
	assert_int_equal(verdict_of(&hosts[0], false), VERDICT_SUPERSEDED);
	assert_int_equal(verdict_of(&hosts[2], false), VERDICT_CONTINUE);
}

static void test_a_copied_directory_is_not_its_original(void **state)
{
	const struct cohort cohort = { 1, { { 7, 1, "n1" } } };
	static struct census census = { .present = { 1, { { 7, 2, "n2" } } }, .reported = { true } };
	struct cohort obstacles;

	(void)state;
	history_advance(&census.histories[0], 1);
	assert_int_equal(census_decide(&census, &cohort, false, &obstacles), VERDICT_ABSENT);
	assert_string_equal(obstacles.replicas[0].host, "n1");
}

static void test_a_forgotten_timeline_counts_as_divergent(void **state)
{
	struct history old = {}, history;

	(void)state;
	history_advance(&old, 1);
	history = old;
	for (uint64_t id = 2; id <= FILE_TIMELINES_MAX; id++)
		history_advance(&history, id);
	assert_true(history_contains(&history, &old));

	history_advance(&history, FILE_TIMELINES_MAX + 1);
	assert_int_equal(history_head(&history).last, FILE_TIMELINES_MAX + 1);
	assert_false(history_contains(&history, &old));
}

static void test_overlong_lists_are_invalid(void **state)
{
	uint8_t data[8192] = { [0] = FILE_SERVERS_MAX + 1, [8] = FILE_TIMELINES_MAX + 1 };
	struct rbuf in = rbuf_of(data, sizeof(data));
	struct history history;
	struct cohort cohort;

	(void)state;
	get_history(&in, &history);
	assert_true(in.failed && !history.count);
	in = rbuf_of(data, sizeof(data));
	get_cohort(&in, &cohort);
	assert_true(in.failed && !cohort.count);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_restart_loses_no_acknowledged_write),
		cmocka_unit_test(test_exactly_the_divergent_copies_are_refused),
		cmocka_unit_test(test_an_heir_loses_no_acknowledged_write),
		cmocka_unit_test(test_equal_versions_with_other_contents_have_diverged),
		cmocka_unit_test(test_the_last_to_fail_needs_no_earlier_one),
		cmocka_unit_test(test_a_copied_directory_is_not_its_original),
		cmocka_unit_test(test_a_forgotten_timeline_counts_as_divergent),
		cmocka_unit_test(test_overlong_lists_are_invalid),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
