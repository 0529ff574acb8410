// SPDX-License-Identifier: GPL-2.0
/*
 * corosync-sim [--first=SEED] [--seeds=N] [--trace] [REGEX]
 *
 * Runs the scenarios whose names match, and prints TAP. It stops at the first failure.
 * --trace prints the logs of the daemons.
 */
#include <err.h>
#include <getopt.h>
#include <regex.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>
#include "sim.h"

#define SEEDS_OF_FIXED_SCENARIO 10

static const struct scenario *scenario;
static unsigned int seed, n_results;
static uint64_t random_state;

/* SplitMix64; Steele, Lea and Flood, "Fast splittable pseudorandom number generators". */
uint32_t random_below(uint32_t limit)
{
	uint64_t z = random_state += 0x9e3779b97f4a7c15;

	z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
	z = (z ^ z >> 27) * 0x94d049bb133111eb;
	return (uint32_t)(z ^ z >> 31) % limit;
}

bool chance(unsigned int percent)
{
	return random_below(100) < percent;
}

void fail(const char *format, ...)
{
	va_list args;

	printf("not ok %u - %s, seed %u: ", n_results + 1, scenario->name,
	       seed);
	va_start(args, format);
	vprintf(format, args);
	va_end(args);
	printf(", at %ld ms\n", (long)sim.now);
	fflush(stdout);
	_exit(1);
}

static void run_scenario(unsigned int first, unsigned int seeds)
{
	if (!scenario->is_random)
		seeds = MIN(seeds, SEEDS_OF_FIXED_SCENARIO);

	for (seed = first; seed < first + seeds; seed++) {
		random_state = (uint64_t)seed << 32;
		scenario->run();
		cluster_free();
	}
	printf("ok %u - %s, %u seeds\n", ++n_results, scenario->name, seeds);
}

int main(int argc, char **argv)
{
	/* mutants.py passes --stop. */
	static const struct option options[] = {
		{ "first", required_argument, NULL, 'f' },
		{ "seeds", required_argument, NULL, 'n' },
		{ "trace", no_argument, NULL, 't' },
		{ "stop", no_argument, NULL, 's' },
		{},
	};
	unsigned int first = 1, seeds = 100;
	struct log_settings log = {};
	regex_t pattern;
	int option;

	while ((option = getopt_long(argc, argv, "", options, NULL)) > 0) {
		if (option == 'f')
			first = atoi(optarg);
		else if (option == 'n')
			seeds = atoi(optarg);
		else if (option == 't')
			log.to_stderr = true;
		else if (option != 's')
			return 2;
	}
	if (regcomp(&pattern, argv[optind] ?: ".", REG_EXTENDED | REG_NOSUB))
		errx(2, "invalid regular expression");
	log_configure(&log);

	for (scenario = scenarios; scenario->name; scenario++)
		if (!regexec(&pattern, scenario->name, 0, NULL, 0))
			run_scenario(first, seeds);
	regfree(&pattern);

	if (!n_results)
		errx(2, "no scenario matches");
	printf("1..%u\n", n_results);
	return 0;
}
