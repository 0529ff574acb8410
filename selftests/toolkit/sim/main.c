// SPDX-License-Identifier: GPL-2.0
/* The command line of the toolkit's simulator. Prints TAP. */
#include <getopt.h>
#include <regex.h>
#include <signal.h>
#include <sys/time.h>
#include <time.h>
#include "internal.h"

#define SCENARIO_SEEDS 2
#define RANDOM_SEEDS 10
/* A run that takes this much CPU time is in an endless loop. */
#define RUN_LIMIT_S 30

static uint64_t seeds, first = 1;

static int usage(void)
{
	fprintf(stderr,
		"usage: kit-sim [--seeds N] [--first SEED] [--trace] [--stop] "
		"[--list] [REGEX]\n"
		"Runs the tests whose names match: by default %d seeds of a "
		"scenario,\n"
		"%d of a random test, and one with --trace. --stop ends at the "
		"first\n"
		"test that fails.\n",
		SCENARIO_SEEDS, RANDOM_SEEDS);
	return 2;
}

/* AddressSanitizer then prints the stack. */
static void out_of_time(int signal)
{
	abort();
}

static bool run_seeds(const struct test *test, int number)
{
	const struct itimerval limit = { .it_value.tv_sec = RUN_LIMIT_S };
	uint64_t n = test->kind == SIM_KIND_RANDOM ? RANDOM_SEEDS :
						     SCENARIO_SEEDS;
	const char *failure = NULL;
	clock_t start = clock();
	uint64_t seed;

	n = seeds ?: tracing ? 1 : n;
	for (seed = first; seed < first + n && !failure; seed++) {
		setitimer(ITIMER_VIRTUAL, &limit, NULL);
		failure = run_test(test, seed, NULL, 0);
	}
	if (failure)
		printf("not ok %d - %s, seed %ju: %s\n"
		       "# replay: kit-sim --trace --first %ju '^%s$'\n",
		       number, test->name, seed - 1, failure, seed - 1,
		       test->name);
	else
		printf("ok %d - %s # %ju seeds, %.1f s\n", number, test->name,
		       n, (double)(clock() - start) / CLOCKS_PER_SEC);
	run_print_counts();
	fflush(stdout);
	return !failure;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "seeds", required_argument, NULL, 's' },
		{ "first", required_argument, NULL, 'f' },
		{ "trace", no_argument, NULL, 't' },
		{ "stop", no_argument, NULL, 'x' },
		{ "list", no_argument, NULL, 'l' },
		{}
	};
	bool list = false, stop = false, passed = true;
	char *end = "";
	regex_t names;
	int c, n = 0;

	while ((c = getopt_long(argc, argv, "", options, NULL)) != -1) {
		if (c == 's' || c == 'f')
			*(c == 's' ? &seeds : &first) =
				strtoull(optarg, &end, 0);
		if (c == '?' || *end)
			return usage();
		tracing |= c == 't';
		stop |= c == 'x';
		list |= c == 'l';
	}
	if (argc > optind + 1 ||
	    regcomp(&names, argv[optind] ?: "", REG_EXTENDED | REG_NOSUB))
		return usage();
	signal(SIGVTALRM, out_of_time);
	for (const struct test *t = tests; t < tests + n_tests; t++) {
		if (t->kind == SIM_KIND_FUZZER ||
		    regexec(&names, t->name, 0, NULL, 0))
			continue;
		if (stop && !passed)
			break;
		n++;
		if (list)
			puts(t->name);
		else
			passed &= run_seeds(t, n);
	}
	if (!n) {
		fprintf(stderr, "kit-sim: no test matches; see --list\n");
		return 2;
	}
	if (!list)
		printf("1..%d\n", n);
	return !passed;
}
