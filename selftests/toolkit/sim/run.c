// SPDX-License-Identifier: GPL-2.0
/* One run: the event queue, random numbers, the trace, and how a run ends. */
#include <sanitizer/common_interface_defs.h>
#include <setjmp.h>
#include <stdarg.h>
#include "internal.h"
#include "port/invariant.h"
#include "shape.h"

#define TESTS_MAX 1024
#define COUNTS_MAX 128
/* No test needs as many events; something spins. */
#define EVENTS_MAX 20000000

static struct sim state;
struct sim *const sim = &state;
struct test tests[TESTS_MAX];
int n_tests;
bool tracing;

static struct {
	const struct test *test;
	uint64_t random;
	TAILQ_HEAD(, event) events;
	uint64_t n_events;
	jmp_buf end;
	char failure[1024];
} run;

static struct {
	const char *what;
	uint64_t n;
} counts[COUNTS_MAX];

/* Nothing outlives a run, and heap.c finds the leaks of processes. */
const char *__asan_default_options(void)
{
	return "detect_leaks=0:detect_stack_use_after_return=0:"
	       "quarantine_size_mb=16:malloc_context_size=8:handle_abort=1:"
	       "allocator_may_return_null=1";
}

const char *__ubsan_default_options(void)
{
	return "print_stacktrace=1";
}

/* The tests are kept sorted, because the order of constructors is unspecified. */
void sim_register(const char *name, enum sim_kind kind, void (*script)(void))
{
	int i = n_tests++;

	if (i == TESTS_MAX)
		abort();
	for (; i && strcmp(tests[i - 1].name, name) > 0; i--)
		tests[i] = tests[i - 1];
	tests[i] = (struct test){ name, kind, script };
}

/* ---- random numbers ---- */

/* SplitMix64 (Steele, Lea and Flood 2014). */
uint64_t sim_random(uint64_t n)
{
	uint64_t z = run.random += 0x9e3779b97f4a7c15;

	z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
	z = (z ^ z >> 27) * 0x94d049bb133111eb;
	z ^= z >> 31;
	return n ? z % n : z;
}

bool sim_one_in(uint64_t n)
{
	return n && !sim_random(n);
}

uint64_t random_between(uint64_t low, uint64_t high)
{
	return low + sim_random(high - low + 1);
}

uint64_t random_delay(uint64_t usual)
{
	return 1 + sim_random((sim_one_in(40) ? 50 : 2) * usual + 1);
}

/* ---- reports ---- */

void sim_trace(const char *fmt, ...)
{
	va_list args;

	if (!tracing)
		return;
	printf("# %10.3f %-3s %-10s ", sim->now_us / 1e3,
	       current ? current->pub.node->name : "",
	       current ? current->pub.name : "");
	va_start(args, fmt);
	vprintf(fmt, args);
	va_end(args);
	putchar('\n');
}

void sim_count(const char *what)
{
	int i = 0;

	while (i < COUNTS_MAX - 1 && counts[i].what &&
	       strcmp(counts[i].what, what))
		i++;
	counts[i].what = what;
	counts[i].n++;
}

void run_print_counts(void)
{
	for (int i = 0; i < COUNTS_MAX && counts[i].what; i++)
		printf("# %10ju %s\n", counts[i].n, counts[i].what);
	memset(counts, 0, sizeof(counts));
}

static void set_failure(const char *fmt, va_list args)
{
	int n = snprintf(run.failure, sizeof(run.failure),
			 "at %.3f ms%s%.32s: ", sim->now_us / 1e3,
			 current ? " in " : "",
			 current ? current->pub.name : "");

	vsnprintf(run.failure + n, sizeof(run.failure) - n, fmt, args);
}

/* A process first switches to the script's stack, where sim_step() sees the failure. */
__attribute__((noreturn)) static void end_run(void)
{
	while (current)
		proc_block(NEVER);
	longjmp(run.end, 1);
}

void sim_fail(const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	set_failure(fmt, args);
	va_end(args);
	end_run();
}

void run_bug(const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	set_failure(fmt, args);
	va_end(args);
	if (sim->input) {
		fprintf(stderr, "%s\n", run.failure);
		abort();
	}
	end_run();
}

/*
 * The checkers must prove themselves on each mutant, even if an assertion fails earlier. So
 * mutants.py sets KIT_NOTE_ASSERTIONS, which only has the first such failure printed.
 */
void kit_assert_failed(const char *cond, const char *file, int line)
{
	static bool noted;

	if (!getenv("KIT_NOTE_ASSERTIONS"))
		run_bug("%s:%d: assertion failed: %s", file, line, cond);
	if (noted)
		return;

	noted = true;
	printf("# assertion failed: %s\n", cond);
	fflush(stdout);
}

static void report_death(void)
{
	if (run.test)
		printf("not ok - %s, seed %ju: crashed at %.3f ms\n",
		       run.test->name, sim->seed, sim->now_us / 1e3);
	fflush(stdout);
}

/* ---- events ---- */

void event_cancel(struct event *ev)
{
	if (ev->pending)
		TAILQ_REMOVE(&run.events, ev, link);
	ev->pending = false;
}

void event_at(struct event *ev, uint64_t when, void (*fn)(void *), void *arg)
{
	struct event *next;

	event_cancel(ev);
	if (when == NEVER)
		return;
	*ev = (struct event){ fn, arg, MAX(when, sim->now_us), true };
	TAILQ_FOREACH(next, &run.events, link) {
		if (next->when > ev->when) {
			TAILQ_INSERT_BEFORE(next, ev, link);
			return;
		}
	}
	TAILQ_INSERT_TAIL(&run.events, ev, link);
}

void event_kick(struct event *ev, void (*fn)(void *), void *arg)
{
	if (!ev->pending)
		event_at(ev, sim->now_us + random_delay(sim->latency_us), fn,
			 arg);
}

bool sim_step(uint64_t deadline)
{
	struct event *ev = TAILQ_FIRST(&run.events);

	if (sim_ms() >= deadline)
		return false;
	if (current) {
		loop_step(deadline * MS);
		return true;
	}
	if (!ev || ev->when >= deadline * MS) {
		sim->now_us = deadline * MS;
		return true;
	}
	sim->now_us = ev->when;
	event_cancel(ev);
	ev->fn(ev->arg);
	if (*run.failure || tamper_done())
		end_run();
	if (++run.n_events > EVENTS_MAX)
		run_bug("livelock: %d events", EVENTS_MAX);
	return true;
}

void sim_run(uint64_t ms)
{
	SIM_UNTIL(false, ms);
}

const char *run_test(const struct test *test, uint64_t seed,
		     const uint8_t *input, size_t len)
{
	static const uint32_t latencies[] = { 50, 200, 200, 1000 };

	memset(&run, 0, sizeof(run));
	run.test = test;
	run.random = seed;
	TAILQ_INIT(&run.events);
	if (!input)
		__sanitizer_set_death_callback(report_death);
	state = (struct sim){
		.seed = seed,
		.input = input,
		.input_len = len,
		.latency_us = latencies[sim_random(ARRAY_SIZE(latencies))],
		.rcvbuf = RCVBUF_DEFAULT,
	};
	shape_reset();
	disks_reset();
	procs_reset();
	groups_reset();
	queries_reset();
	nemesis_reset();
	history_reset();
	tamper_reset(input && test->kind == SIM_KIND_RANDOM);
	heap_begin();
	if (!setjmp(run.end)) {
		test->script();
		if (!input)
			history_check();
	}
	heap_end();
	run.test = NULL;
	return *run.failure ? run.failure : NULL;
}
