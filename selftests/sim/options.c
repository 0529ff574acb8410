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
	SEEDS, FIRST, NODES, GROUPS, PROCS, SECONDS, SCENE, TRACE, NO_SHRINK,
	HISTORY, FAULT, FAULTS, CATCH, PAUSES, REPLAY, HASH, CORPUS, N_OPTS
};

static const struct option opts[N_OPTS + 1] = {
	{ "seeds", 1, NULL, SEEDS }, { "first", 1, NULL, FIRST },
	{ "nodes", 1, NULL, NODES }, { "groups", 1, NULL, GROUPS },
	{ "procs", 1, NULL, PROCS }, { "seconds", 1, NULL, SECONDS },
	{ "scenario", 1, NULL, SCENE }, { "trace", 0, NULL, TRACE },
	{ "no-shrink", 0, NULL, NO_SHRINK }, { "history", 1, NULL, HISTORY },
	{ "fault", 1, NULL, FAULT }, { "faults", 0, NULL, FAULTS },
	{ "catch", 1, NULL, CATCH }, { "pauses", 0, NULL, PAUSES },
	{ "replay", 1, NULL, REPLAY }, { "hash", 0, NULL, HASH },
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
	{ REPLAY, 0 },
	{ PAUSES, 0 },
	{ FAULTS, RUN },
	{ CATCH, RUN },
	{ SCENE, RUN | 1 << TRACE | 1 << NO_SHRINK | 1 << HISTORY | 1 << FAULT |
			 1 << HASH },
};

void sim_refuse(const char *fmt, ...)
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
	static char text[200];
	size_t at = 0;
	u32 i;

	text[0] = '\0';
	for (i = 0; i < N_OPTS; i++)
		if (mask >> i & 1)
			at += snprintf(text + at, sizeof(text) - at, " --%s",
				       opts[i].name);
	return text;
}

static u64 number(enum opt opt, u64 most)
{
	char *end;
	u64 n;

	errno = 0;
	n = strtoull(optarg, &end, 10);
	if (*end || *optarg < '0' || *optarg > '9' || errno || n > most ||
	    n < (opt == NODES ? 2 : 1))
		sim_refuse("--%s wants a number from %d to %llu, not \"%s\"",
			   opts[opt].name, opt == NODES ? 2 : 1, most, optarg);
	return n;
}

static const struct sim_scenario *find_scene(const char *name)
{
	const struct sim_scenario *sc = NULL;

	while ((sc = sim_scenario_next(sc)))
		if (!strcmp(sc->name, name))
			return sc;
	fprintf(stderr, "sim: --scenario: no such scenario: %s; there are all, or\n",
		name);
	while ((sc = sim_scenario_next(sc)))
		fprintf(stderr, "  %-16s %s\n", sc->name, sc->text);
	exit(2);
}

static void take(struct sim_opts *o, enum opt opt)
{
	switch (opt) {
	case SEEDS:
		o->seeds = number(opt, SEED_MAX);
		break;
	case FIRST:
		o->ask.seed = number(opt, SEED_MAX);
		break;
	case NODES:
		o->ask.nodes = number(opt, SIM_NODES);
		break;
	case GROUPS:
		o->ask.groups = number(opt, SIM_GROUPS);
		break;
	case PROCS:
		o->procs = number(opt, SIM_PROCS);
		break;
	case SECONDS:
		o->seconds = number(opt, 86400);
		break;
	case SCENE:
		o->scenes = !strcmp(optarg, "all");
		o->ask.scenario = o->scenes ? NULL : find_scene(optarg);
		break;
	case TRACE:
		o->trace = true;
		break;
	case NO_SHRINK:
		o->whole = true;
		break;
	case HISTORY:
		o->history = optarg;
		break;
	case FAULT:
		o->fault = optarg;
		break;
	case FAULTS:
		o->faults = true;
		break;
	case CATCH:
		o->caught = optarg;
		break;
	case PAUSES:
		o->pauses = true;
		break;
	case REPLAY:
		o->replay = optarg;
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
static void check_together(const struct sim_opts *o, u32 given)
{
	u32 i, rest;

	for (i = 0; i < ARRAY_SIZE(only); i++) {
		rest = given & ~only[i].with & ~(1U << only[i].opt);
		if (given >> only[i].opt & 1 && rest)
			sim_refuse("--%s does not go with --%s; what does:%s",
				   opts[__ffs64(rest)].name,
				   opts[only[i].opt].name,
				   only[i].with ? names(only[i].with) :
						  " nothing");
	}
	if (o->trace && (o->seeds > 1 || o->scenes))
		sim_refuse("--trace is for one run: --seeds 1, and no --scenario all");
	if (o->history && o->scenes)
		sim_refuse("--history is for one scenario, not --scenario all: a seed has one file");
}

void sim_opts(int argc, char **argv, struct sim_opts *o)
{
	u32 given = 0;
	int c;

	*o = (struct sim_opts){ .seeds = 100, .ask.seed = 1, .procs = 2 };
	while ((c = getopt_long(argc, argv, "", opts, NULL)) != -1) {
		if (c == '?')
			sim_refuse("there are%s", names((1 << N_OPTS) - 1));
		given |= 1U << c;
		take(o, c);
	}
	if (argv[optind])
		sim_refuse("\"%s\" is no option; there are%s", argv[optind],
			   names((1 << N_OPTS) - 1));
	check_together(o, given);
}
