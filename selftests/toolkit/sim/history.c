// SPDX-License-Identifier: GPL-2.0
/* The operations of a run's clients, for the linearizability checker. */
#include <stdarg.h>
#include "internal.h"
#include "linear/linear.h"

#define STEPS_LEN 1024

/* @begin and @end count the calls of this file, so no two are equal. */
struct op {
	uint64_t begin;
	uint64_t end;
	const char *steps;
};

static struct op *ops;
static int n_ops;
static uint64_t ticks;

void history_reset(void)
{
	ops = NULL;
	n_ops = 0;
	ticks = 0;
}

static void set_steps(int op, const char *fmt, va_list args)
{
	char text[STEPS_LEN];
	int len = vsnprintf(text, sizeof(text), fmt, args);

	SIM_CHECK(len < STEPS_LEN);
	ops[op].steps = strcpy(heap_keep(len + 1), text);
	TRACE("operation %ju %s: %s", ops[op].begin,
	      ops[op].end ? "ends" : "begins", text);
}

int sim_op_begin(const char *fmt, ...)
{
	va_list args;

	if (!(n_ops & (n_ops - 1)))
		ops = sim_realloc(ops, 2 * (n_ops + 1) * sizeof(*ops));
	ops[n_ops] = (struct op){ ++ticks };
	va_start(args, fmt);
	set_steps(n_ops, fmt, args);
	va_end(args);
	return n_ops++;
}

void sim_op_end(int op, const char *fmt, ...)
{
	va_list args;

	SIM_CHECK(op >= 0 && op < n_ops && !ops[op].end);
	ops[op].end = ++ticks;
	va_start(args, fmt);
	set_steps(op, fmt, args);
	va_end(args);
}

void history_check(void)
{
	struct linear *history = n_ops ? linear_new() : NULL;

	for (int i = 0; i < n_ops; i++) {
		if (!linear_add(history, ops[i].begin,
				ops[i].end ?: LINEAR_NO_END, ops[i].steps))
			sim_fail("malformed operation: %s", ops[i].steps);
		sim_count(ops[i].end ? "operations" :
				       "operations without a result");
	}
	if (history && linear_check(history) != LINEAR_OK)
		sim_fail("%s", linear_error(history));
}
