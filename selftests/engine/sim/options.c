// SPDX-License-Identifier: GPL-2.0
/*
 * Command line parsing. Invalid options are rejected before anything runs, with
 * a message that names the valid choices.
 */
#include <getopt.h>
#include <stdarg.h>
#include "options.h"
#include "scenarios/scenario.h"

enum opt {
	SEEDS,
	FIRST,
	NODES,
	GROUPS,
	PROCS,
	SECONDS,
	SCENARIO,
	TRACE,
	NO_SHRINK,
	HISTORY,
	MUTANT,
	CATCH,
	PAUSES,
	HOLDERS,
	NO_HOLDERS,
	OPERATOR,
	HASH,
	CORPUS,
	N_OPTS
};

static const struct option opts[N_OPTS + 1] = {
	{ "seeds", 1, NULL, SEEDS },
	{ "first", 1, NULL, FIRST },
	{ "nodes", 1, NULL, NODES },
	{ "groups", 1, NULL, GROUPS },
	{ "procs", 1, NULL, PROCS },
	{ "seconds", 1, NULL, SECONDS },
	{ "scenario", 1, NULL, SCENARIO },
	{ "trace", 0, NULL, TRACE },
	{ "no-shrink", 0, NULL, NO_SHRINK },
	{ "history", 1, NULL, HISTORY },
	{ "mutant", 1, NULL, MUTANT },
	{ "catch", 1, NULL, CATCH },
	{ "pauses", 0, NULL, PAUSES },
	{ "holders", 0, NULL, HOLDERS },
	{ "no-holders", 0, NULL, NO_HOLDERS },
	{ "operator", 0, NULL, OPERATOR },
	{ "hash", 0, NULL, HASH },
	{ "corpus", 1, NULL, CORPUS },
};

/* The sum of two such numbers fits into 64 bits. */
#define SEED_MAX 1000000000000000000ULL

enum { RUN = 1 << SEEDS | 1 << FIRST };

/* Options that can be combined only with those in the mask @with. */
static const struct {
	enum opt opt;
	u32 with;
} only[] = {
	{ PAUSES, 0 },
	{ CATCH, RUN },
	{ HOLDERS, ~(1U << NO_HOLDERS | 1U << CORPUS) },
	{ OPERATOR, ~(1U << NODES | 1U << GROUPS | 1U << HISTORY) },
	{ SCENARIO, RUN | 1 << TRACE | 1 << NO_SHRINK | 1 << HISTORY |
			    1 << MUTANT | 1 << HASH },
};

void sim_usage_error(const char *fmt, ...)
{
	va_list ap;

	fputs("sim: ", stderr);
	va_start(ap, fmt);
	vfprintf(stderr, fmt, ap);
	va_end(ap);
	fputc('\n', stderr);
	exit(2);
}

/* Return the names of the options in @mask. */
static const char *names(u32 mask)
{
	static char text[256];
	size_t at = 0;
	u32 i;

	text[0] = '\0';
	for (i = 0; i < N_OPTS; i++)
		if (mask >> i & 1)
			at += snprintf(text + at, sizeof(text) - at, " --%s",
				       opts[i].name);
	return text;
}

static u64 number(enum opt opt, u64 max)
{
	char *end;
	u64 n;

	errno = 0;
	n = strtoull(optarg, &end, 10);
	if (*end || *optarg < '0' || *optarg > '9' || errno || n > max ||
	    n < (opt == NODES ? 2 : 1))
		sim_usage_error(
			"--%s needs a number from %d to %llu, not \"%s\"",
			opts[opt].name, opt == NODES ? 2 : 1, max, optarg);
	return n;
}

static const struct sim_scenario *find_scenario(const char *name)
{
	const struct sim_scenario *sc = NULL;

	while ((sc = sim_scenario_next(sc)))
		if (!strcmp(sc->name, name))
			return sc;
	fprintf(stderr,
		"sim: --scenario: unknown scenario %s; use all, or one of:\n",
		name);
	while ((sc = sim_scenario_next(sc)))
		fprintf(stderr, "  %-20s %s\n", sc->name, sc->text);
	exit(2);
}

static void parse_option(struct sim_opts *o, enum opt opt)
{
	switch (opt) {
	case SEEDS:
		o->seeds = number(opt, SEED_MAX);
		break;
	case FIRST:
		o->first.seed = number(opt, SEED_MAX);
		break;
	case NODES:
		o->first.nodes = number(opt, SIM_NODES);
		break;
	case GROUPS:
		o->first.groups = number(opt, SIM_GROUPS);
		break;
	case PROCS:
		o->procs = number(opt, SIM_PROCS);
		break;
	case SECONDS:
		o->seconds = number(opt, 86400);
		break;
	case SCENARIO:
		o->all_scenarios = !strcmp(optarg, "all");
		o->first.scenario = o->all_scenarios ? NULL :
						       find_scenario(optarg);
		break;
	case TRACE:
		o->trace = true;
		break;
	case NO_SHRINK:
		o->no_shrink = true;
		break;
	case HISTORY:
		o->history = optarg;
		break;
	case MUTANT:
		o->mutant = optarg;
		break;
	case CATCH:
		o->catch_mutant = optarg;
		break;
	case PAUSES:
		o->pauses = true;
		break;
	case HOLDERS:
		o->first.holders = SIM_HOLDERS_ALL;
		break;
	case NO_HOLDERS:
		o->first.holders = SIM_HOLDERS_NONE;
		break;
	case OPERATOR:
		o->first.operator= true;
		break;
	case HASH:
		o->hash = true;
		break;
	case CORPUS:
		o->corpus = optarg;
		break;
	case N_OPTS:
		break;
	}
}

/* Reject invalid combinations of the options in the mask @given. */
static void check_combination(const struct sim_opts *o, u32 given)
{
	u32 i, rest;

	for (i = 0; i < ARRAY_SIZE(only); i++) {
		rest = given & ~only[i].with & ~(1U << only[i].opt);
		if (given >> only[i].opt & 1 && rest)
			sim_usage_error("--%s cannot be combined with --%s, "
					"which allows:%s",
					opts[__ffs64(rest)].name,
					opts[only[i].opt].name,
					only[i].with ? names(only[i].with) :
						       " nothing");
	}
	if (o->trace && (o->seeds > 1 || o->all_scenarios))
		sim_usage_error("--trace needs a single run: use --seeds 1, "
				"without --scenario all");
	if (o->history && o->all_scenarios)
		sim_usage_error("--history writes one file per seed: name a "
				"single scenario");
}

void sim_opts(int argc, char **argv, struct sim_opts *o)
{
	u32 given = 0;
	int c;

	*o = (struct sim_opts){ .seeds = 100, .first.seed = 1, .procs = 2 };
	while ((c = getopt_long(argc, argv, "", opts, NULL)) != -1) {
		if (c == '?')
			sim_usage_error("the options are%s",
					names((1 << N_OPTS) - 1));
		given |= 1U << c;
		parse_option(o, c);
	}
	if (argv[optind])
		sim_usage_error("\"%s\" is not an option; the options are%s",
				argv[optind], names((1 << N_OPTS) - 1));
	check_combination(o, given);

	/* Locks would add to a given size, and files have no format for them. */
	if (o->first.holders == SIM_HOLDERS_DRAWN &&
	    (o->first.nodes || o->first.groups || o->history || o->corpus))
		o->first.holders = SIM_HOLDERS_NONE;
}
