// SPDX-License-Identifier: GPL-2.0
/* The linearizability checker: histories that it must accept, and must refuse. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include "linear.h"

#define SMALL_OPS 7
#define SMALL_KEYS 2

/* @text has operations "BEGIN END STEPS", separated by semicolons. END 0 means none. */
static enum linear_result check(const char *text)
{
	struct linear *h = linear_new();
	enum linear_result result;
	char steps[100];
	int begin, end, n;

	for (; sscanf(text, "%d %d %99[^;];%n", &begin, &end, steps, &n) == 3;
	     text += n)
		assert_true(linear_add(
			h, begin, end ? (uint64_t)end : LINEAR_NO_END, steps));
	assert_string_equal(text, "");
	result = linear_check(h);
	linear_free(h);
	return result;
}

#define ACCEPTS(text) assert_int_equal(check(text), LINEAR_OK)
#define REFUSES(text) assert_int_equal(check(text), LINEAR_VIOLATION)

static void registers(void **state)
{
	ACCEPTS("1 2 r x 0; 3 4 w x 1; 5 6 r x 1; 7 8 d x; 9 10 r x 0;");
	ACCEPTS("1 9 w x 1; 2 3 r x 0; 4 5 r x 1;");
	ACCEPTS("1 2 w x 1; 2 3 r x 0;");
	/* A stale read, a read from the future, and a value that comes and goes. */
	REFUSES("1 2 w x 1; 3 4 w x 2; 5 6 r x 1;");
	REFUSES("1 2 r x 1; 3 4 w x 1;");
	REFUSES("1 9 w x 1; 2 3 r x 1; 4 5 r x 0;");
	REFUSES("1 2 w x 1; 3 4 d x; 5 6 r x 1;");
	REFUSES("1 2 w x 1; 1 2 w y 1; 3 4 r x 1; 3 4 r y 0;");
}

static void compare_and_add(void **state)
{
	ACCEPTS("1 4 c x 0 1; 2 3 n x 0;");
	REFUSES("1 4 c x 0 1; 2 3 c x 0 2;");
	REFUSES("1 2 w x 1; 3 4 n x 1;");
	ACCEPTS("1 2 w x 1; 3 4 n x 1 n y 1;");
	REFUSES("1 2 w x 1; 3 4 n x 1 n y 0;");
	ACCEPTS("1 4 a x 2 r x 5; 2 3 a x 3 r x 3;");
	/* An update is lost, and one is applied twice. */
	REFUSES("1 4 a x 2 r x 2; 2 3 a x 3 r x 3;");
	REFUSES("1 2 a x 1; 3 4 r x 2;");
}

static void without_an_end(void **state)
{
	ACCEPTS("1 0 w x 1; 2 3 r x 0;");
	ACCEPTS("1 0 w x 1; 2 3 w x 2; 4 5 r x 2; 6 7 r x 1;");
	ACCEPTS("1 0 w x 1; 2 3 n x 0;");
	ACCEPTS("1 0 c x 1 2; 2 0 w x 1; 3 4 r x 2;");
	ACCEPTS("1 0 a x 1; 2 0 a x 1; 3 4 r x 1; 5 6 r x 2;");
	REFUSES("1 2 r x 1; 3 0 w x 1;");
	REFUSES("1 0 w x 1; 2 3 r x 1; 4 5 w x 2; 6 7 r x 1;");
	REFUSES("1 0 c x 5 2; 3 4 r x 2;");
	REFUSES("1 0 a x 1; 2 3 r x 2;");
}

static void transactions(void **state)
{
	ACCEPTS("1 9 w x 1 w y 1; 2 3 r x 0 r y 0; 4 5 r x 1 r y 1;");
	/* A fractured read, write skew, and a long fork. */
	REFUSES("1 9 w x 1 w y 1; 2 3 r x 1 r y 0;");
	REFUSES("1 4 r x 0 w y 1; 2 3 r y 0 w x 1;");
	REFUSES("1 9 w x 1; 1 9 w y 1; 2 8 r x 1 r y 0; 2 8 r x 0 r y 1;");
	/* Serializable, but not in the order of real time. */
	REFUSES("1 2 w x 1; 3 4 w y 1; 1 9 r x 0 r y 1;");
	REFUSES("1 0 w x 1 w y 1; 2 3 r x 1; 4 5 r y 0;");
}

static void malformed(void **state)
{
	static const char *const bad[] = { "q x 1",
					   "w x",
					   "w x 1a",
					   "c x 1",
					   "d",
					   "ww x 1",
					   "w x 99999999999999999999" };
	struct linear *h = linear_new();

	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++)
		assert_false(linear_add(h, 1, 2, bad[i]));
	assert_false(linear_add(h, 2, 1, "w x 1"));
	linear_free(h);
}

struct small_op {
	int begin, end;
	struct {
		char kind;
		int key, value;
	} steps[2];
};

/* The definition: try every order of the operations in the set @left. */
static bool brute_force(const struct small_op *ops, unsigned int left,
			const int *values)
{
	int first_end = 0;

	for (int i = 0; i < SMALL_OPS; i++)
		if (left >> i & 1 && ops[i].end &&
		    (!first_end || ops[i].end < first_end))
			first_end = ops[i].end;
	for (int i = 0; i < SMALL_OPS && first_end; i++) {
		int after[SMALL_KEYS], compared = 0, differed = 0;
		bool holds = left >> i & 1 && ops[i].begin <= first_end;

		memcpy(after, values, sizeof(after));
		for (int k = 0; k < 2; k++) {
			int *v = &after[ops[i].steps[k].key];
			int value = ops[i].steps[k].value;
			char kind = ops[i].steps[k].kind;

			holds &= kind != 'r' || *v == value;
			compared |= kind == 'n';
			differed |= kind == 'n' && *v != value;
			*v = kind == 'w' ? value :
			     kind == 'a' ? *v + value :
					   *v;
		}
		if (holds && compared == differed &&
		    brute_force(ops, left & ~(1U << i), after))
			return true;
	}
	return !first_end;
}

static void agrees_with_brute_force(void **state)
{
	int results[2] = {};

	for (int round = 0; round < 5000; round++) {
		struct small_op ops[SMALL_OPS] = {};
		char text[400], *at = text;
		bool expected;

		for (struct small_op *op = ops; op < ops + SMALL_OPS; op++) {
			op->begin = 1 + rand() % 12;
			op->end = rand() % 3 ? op->begin + rand() % 6 : 0;
			at += sprintf(at, "%d %d", op->begin, op->end);
			for (int k = rand() % 2; k < 2; k++) {
				op->steps[k].kind =
					"wwwrrna"[rand() % (5 + round % 3)];
				op->steps[k].key = rand() % SMALL_KEYS;
				op->steps[k].value = rand() % 3;
				at += sprintf(at, " %c k%d %d",
					      op->steps[k].kind,
					      op->steps[k].key,
					      op->steps[k].value);
			}
			at += sprintf(at, ";");
		}
		expected = brute_force(ops, (1U << SMALL_OPS) - 1,
				       (int[SMALL_KEYS]){});
		if (check(text) != (expected ? LINEAR_OK : LINEAR_VIOLATION))
			fail_msg("%s should give %d", text, expected);
		results[expected]++;
	}
	assert_true(results[0] > 500 && results[1] > 500);
}

/* Eight clients add to a counter, and one operation in 50 has no result. */
static enum linear_result count(int lose_at)
{
	struct linear *h = linear_new();
	enum linear_result result;
	char steps[40];

	for (int i = 0, value = 0; i < 3000; i++) {
		bool unknown = i % 50 == 7;

		value += i != lose_at && (!unknown || i % 100 == 7);
		sprintf(steps, unknown ? "a n 1" : "a n 1 r n %d", value);
		linear_add(h, i, unknown ? LINEAR_NO_END : i + 7U, steps);
	}
	result = linear_check(h);
	linear_free(h);
	return result;
}

static void long_histories(void **state)
{
	assert_int_equal(count(-1), LINEAR_OK);
	assert_int_equal(count(500), LINEAR_VIOLATION);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(registers),
		cmocka_unit_test(compare_and_add),
		cmocka_unit_test(without_an_end),
		cmocka_unit_test(transactions),
		cmocka_unit_test(malformed),
		cmocka_unit_test(agrees_with_brute_force),
		cmocka_unit_test(long_histories),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
