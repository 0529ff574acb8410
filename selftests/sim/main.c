// SPDX-License-Identifier: GPL-2.0
/*
 * The simulator's main program: runs seeds in parallel processes and reports
 * failures.
 *
 *   --seeds N --first K	run the seeds K to K + N - 1
 *   --procs N		number of processes; 2 by default
 *   --nodes N --groups N	fix these numbers instead of drawing them
 *   --seconds S		start no seed after S seconds or after a failure,
 *			and print how many consecutive seeds passed
 *   --no-shrink		do not shrink the first failing seed (shrink.c)
 *   --trace		print the events of a single run
 *   --scenario NAME|all	scripted instead of random faults (scenarios/)
 *   --hash		print a hash of all actions (hash.c)
 *   --history DIR	write histories for build/checker (history.c)
 *   --corpus DIR		write seed corpora for the fuzzers (corpus.c)
 *   --replay FILE	replay a capture of the module (replay.c)
 *   --pauses		compare detection times (pause_study.c)
 *
 * A build with GPE_MUTANTS also has:
 *
 *   --mutant NAME	run with this mutant of the engine
 *   --catch NAME		run until the mutant violates its property
 *   --mutants		the same for each common mutant
 */
#include <signal.h>
#include <stdarg.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "sim.h"
#include "history.h"
#include "options.h"
#include "scenarios/scenario.h"

struct sim S;

/* The requested run. Each process sets its own seed. */
static struct sim_case ask;

/**
 * struct tally - state that the worker processes share
 * @procs: number of processes
 * @until: if not 0, start no seed after this time or after a failure
 * @next: the next seed to run
 * @target: if not NULL, stop silently when this property is violated
 * @caught: the seed that violated @target
 * @hash: sum of the seeds' hashes, which is independent of their order
 * @proc: per process: the current seed (0 when finished), and its first failed
 *	seed
 */
struct tally {
	u32 procs;
	double until;
	u64 next;
	const char *want;
	u64 caught;
	u64 steps;
	u64 bad;
	u64 done;
	bool hashed;
	u64 hash;
	struct sim_max most;
	struct {
		u64 at;
		u64 failed;
	} proc[SIM_PROCS];
};

static void tally_reset(struct tally *t)
{
	u32 procs = t->procs;
	bool hashed = t->hashed;

	memset(t, 0, sizeof(*t));
	t->procs = procs;
	t->hashed = hashed;
}

/* splitmix64 */
static u64 mixed(u64 z)
{
	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ULL;
	z = (z ^ (z >> 27)) * 0x94d049bb133111ebULL;
	return z ^ (z >> 31);
}

u32 sim_draw(u64 *rng, u32 below)
{
	*rng += 0x9e3779b97f4a7c15ULL;
	return (u32)(mixed(*rng) >> 32) % below;
}

bool sim_luck(struct sim_node *n, u32 per_mille)
{
	return per_mille && sim_draw(&n->luck, 1000) < per_mille;
}

u32 sim_rand(u32 below)
{
	return sim_draw(&S.rng, below);
}

bool sim_chance(u32 per_mille)
{
	return per_mille && sim_rand(1000) < per_mille;
}

/* Switch to the random stream of a decision. Return the previous value of S.rng. */
u64 sim_stream(enum sim_kind kind, u32 a, u32 b, u32 c)
{
	u64 was = S.rng, x = S.seed * 0x2545f4914f6cdd1dULL + kind;

	x = mixed(x) ^ ((u64)a << 32 | b);
	S.rng = mixed(x * 0x9e3779b97f4a7c15ULL + c);
	return was;
}

/* Return the group + 1 of the first member, such as n3-17, in @text, or 0. */
static u32 group_named(const char *text)
{
	unsigned int node, port;

	for (; *text; text++)
		if (sscanf(text, "n%u-%u", &node, &port) == 2)
			return check_group(node, port);
	return 0;
}

void sim_violation(const char *property, const char *fmt, ...)
{
	va_list ap;

	if (S.bad)
		return;
	S.property = property;
	va_start(ap, fmt);
	vsnprintf(S.what, sizeof(S.what), fmt, ap);
	va_end(ap);
	S.focus_found = S.at_group ? S.at_group : group_named(S.what);
	sim_trace("%s: %s", property, S.what);
	/* This also ends the trace. */
	S.bad = true;
}

static void line(const char *fmt, va_list ap)
{
	printf("%10.3f ", S.now / 1e6);
	vprintf(fmt, ap);
	putchar('\n');
}

/* Trace an event of nodes or links. */
void sim_trace(const char *fmt, ...)
{
	va_list ap;

	if (!S.trace || S.bad)
		return;
	va_start(ap, fmt);
	line(fmt, ap);
	va_end(ap);
}

/* Trace an event of the members of @group. */
void sim_trace_group(u32 group, const char *fmt, ...)
{
	va_list ap;

	if (!S.trace || S.bad)
		return;
	if (S.trace == SIM_TRACE_STORY && S.focus && S.focus != group + 1)
		return;
	va_start(ap, fmt);
	line(fmt, ap);
	va_end(ap);
}

/* Return the command line that repeats the current run. */
static const char *replay(void)
{
	static char text[160];
	u32 at = snprintf(text, sizeof(text),
			  "replay: build/sim --seeds 1 --first %llu", S.seed);

	if (ask.scenario)
		at += snprintf(text + at, sizeof(text) - at, " --scenario %s",
			       ask.scenario->name);
	if (ask.nodes)
		at += snprintf(text + at, sizeof(text) - at, " --nodes %u",
			       ask.nodes);
	if (ask.groups)
		snprintf(text + at, sizeof(text) - at, " --groups %u",
			 ask.groups);
	return text;
}

static void panic(void)
{
	printf("seed %llu: assertion; %s\n", S.seed, replay());
	fflush(stdout);
}

/* Atomically raise *@max to at least @n. */
static void at_least(u32 *most, u32 n)
{
	u32 was = *most;

	while (was < n &&
	       !__atomic_compare_exchange_n(most, &was, n, false,
					    __ATOMIC_RELAXED, __ATOMIC_RELAXED))
		;
}

static void report(struct tally *t, u64 seed)
{
	at_least(&t->most.nodes, S.most.nodes);
	at_least(&t->most.groups, S.most.groups);
	at_least(&t->most.regions, S.most.regions);
	__atomic_add_fetch(&t->steps, S.steps, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->done, 1, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->hash, mixed(S.hash + seed), __ATOMIC_RELAXED);
	if (!S.bad)
		return;
	__atomic_add_fetch(&t->bad, 1, __ATOMIC_RELAXED);
	if (t->want) {
		if (!strcmp(S.property, t->want))
			t->caught = seed;
		return;
	}
	printf("seed %llu: %s violated: %s; %s\n", seed, S.property, S.what,
	       replay());
	fflush(stdout);
}

static double real_time(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

/* Claim the next seed. Return 0 if none is left. */
static u64 take_seed(struct tally *t, u64 end)
{
	u64 seed;

	if (t->caught || (t->until && (t->bad || real_time() > t->until)))
		return 0;
	seed = __atomic_fetch_add(&t->next, 1, __ATOMIC_RELAXED);
	return seed < end ? seed : 0;
}

static void worker(struct tally *t, u32 proc, u64 end, bool trace)
{
	u64 seed;

	while ((seed = take_seed(t, end))) {
		t->proc[proc].at = seed;
		sim_watch();
		memset(&S, 0, sizeof(S));
		gpe_shim_allocs = 0;
		gpe_shim_bufs = 0;
		gpe_shim_bytes = 0;
		S.trace = trace ? SIM_TRACE_ALL : SIM_TRACE_NONE;
		S.hashed = t->hashed;
		ask.seed = seed;
		sim_seed(&ask);
		report(t, seed);
		if (S.bad && !t->proc[proc].failed)
			t->proc[proc].failed = seed;
	}
	t->proc[proc].at = 0;
}

/* Return the lowest seed that failed or killed its process, or U64_MAX. */
static u64 first_failed(const struct tally *t)
{
	u64 first = U64_MAX;
	u32 i;

	for (i = 0; i < t->procs; i++) {
		u64 seed = t->proc[i].failed ?: t->proc[i].at;

		if (seed)
			first = min(first, seed);
	}
	return first;
}

/* Shrink the first failed seed, and print its trace. */
static void shrink_first(const struct tally *t)
{
	ask.seed = first_failed(t);
	sim_shrink(&ask);
}

/* Report a process that a signal has killed. panic() has reported SIGABRT already. */
static void tell_died(const struct tally *t, u32 proc, int sig)
{
	if (t->caught || sig == SIGABRT)
		return;
	S.seed = t->proc[proc].at;
	printf("seed %llu: %s; %s\n", S.seed,
	       sig == SIGPROF ? "did not come to its end" : strsignal(sig),
	       replay());
}

/* Run the seeds in [@first, @end). Return the number of processes that died. */
static u32 run_seeds(struct tally *t, u64 first, u64 end, bool trace)
{
	pid_t pid[SIM_PROCS], ended;
	u32 i, died = 0;
	int status;

	t->next = first;
	for (i = 0; i < t->procs; i++) {
		fflush(stdout);
		pid[i] = fork();
		if (!pid[i]) {
			worker(t, i, end, trace);
			fflush(stdout);
			_exit(0);
		}
	}
	while ((ended = wait(&status)) > 0) {
		died += !!status;
		for (i = 0; i < t->procs; i++)
			if (pid[i] == ended && WIFSIGNALED(status))
				tell_died(t, i, WTERMSIG(status));
		/* Once the mutant is caught, do not wait for the other processes. */
		for (i = 0; i < t->procs; i++)
			if (pid[i] == ended)
				pid[i] = 0;
			else if (t->caught && pid[i] > 0)
				kill(pid[i], SIGKILL);
	}
	return died;
}

#ifdef GPE_MUTANTS
#include "mutants/mutants.h"

static const struct {
	const char *name;
	const char *rule;
	const char *property;
} faults[] = { { "none", "", "" },
#define X(name, rule, property) { #name, rule, property },
	       GPE_MUTANT_LIST(X)
#undef X
};

static void pick_fault(const char *opt, const char *name)
{
	u32 i;

	for (i = 1; i < ARRAY_SIZE(faults); i++)
		if (!strcmp(faults[i].name, name)) {
			gpe_mutant = i;
			return;
		}
	fprintf(stderr, "sim: %s: no such fault: %s; there are\n", opt, name);
	for (i = 1; i < ARRAY_SIZE(faults); i++)
		fprintf(stderr, "  %-16s %s\n", faults[i].name, faults[i].rule);
	exit(2);
}

/* Run up to @seeds seeds, but at most @all since tally_reset(). */
static void catch_in_seeds(struct tally *t, u64 first, u64 seeds, u64 all)
{
	if (!t->caught && t->done < all)
		run_seeds(t, first, first + min(seeds, all - t->done), false);
}

/* Run the scenarios that target the mutant or, if @targeted is false, all others. */
static void catch_in_scenes(struct tally *t, bool made, u64 each, u64 first,
			    u64 all)
{
	for (ask.scene = NULL; (ask.scene = sim_scenario_next(ask.scene));) {
		if (sim_scenario_shows(ask.scene, faults[gpe_mutant].name) !=
		    made)
			continue;
		catch_in_seeds(t, first, each, all);
		if (t->caught)
			return;
	}
}

/* Make up to @seeds runs with mutant @nr. Return true if one violates its property. */
static bool catch_fault(struct tally *t, u32 nr, u64 seeds, u64 first)
{
	tally_reset(t);
	t->want = faults[nr].property;
	gpe_mutant = nr;
	catch_in_scenes(t, true, 40, first, seeds);
	catch_in_seeds(t, first, seeds / 10, seeds);
	if (!t->caught)
		catch_in_scenes(t, false, 20, first, seeds);
	catch_in_seeds(t, first + seeds / 10, seeds, seeds);
	printf("%sok %u - %s: %s: ", t->caught ? "" : "not ", nr,
	       faults[nr].name, faults[nr].rule);
	if (t->caught)
		printf("%s, %llu runs, %s%s%sseed %llu\n", t->want, t->done,
		       ask.scene ? "scenario " : "",
		       ask.scene ? ask.scene->name : "", ask.scene ? ", " : "",
		       t->caught);
	else
		printf("%s not found in %llu seeds\n", t->want, seeds);
	return t->caught;
}

static int one_fault(struct tally *t, const char *name, u64 seeds, u64 first)
{
	pick_fault("--catch", name);
	return !catch_fault(t, gpe_mutant, seeds, first);
}

static int all_faults(struct tally *t, u64 seeds, u64 first)
{
	u32 i, missed = 0;

	for (i = 1; i < GPE_MUTANT_OFTEN_END; i++)
		missed += !catch_fault(t, i, seeds, first);
	printf("faults: %u caught, %u missed\n", i - 1 - missed, missed);
	return !!missed;
}
#else
static void pick_fault(const char *opt, const char *name)
{
	(void)name;
	sim_refuse("%s: built without faults; build/sim-faults has them", opt);
}

static int one_fault(struct tally *t, const char *name, u64 seeds, u64 first)
{
	(void)t;
	(void)seeds;
	(void)first;
	pick_fault("--catch", name);
	return 2;
}

static int all_faults(struct tally *t, u64 seeds, u64 first)
{
	(void)t;
	(void)seeds;
	(void)first;
	pick_fault("--faults", "");
	return 2;
}
#endif

/* Return true if a failure is to be shrunk; not so with a trace or a history. */
static bool shrinks(const struct sim_opts *o)
{
	return !o->whole && !o->trace && !o->history;
}

/* Run all scenarios, and print one TAP line for each. */
static int scenes_run(struct tally *t, const struct sim_opts *o)
{
	u64 first = o->ask.seed;
	u32 n = 0, bad = 0, died;

	for (ask.scenario = NULL;
	     (ask.scenario = sim_scenario_next(ask.scenario));) {
		bool ok;

		tally_reset(t);
		died = run_seeds(t, first, first + o->seeds, false);
		ok = !died && !t->bad && t->done == o->seeds;
		printf("%sok %u - %s: %s, %llu seeds\n", ok ? "" : "not ", ++n,
		       ask.scenario->name, ask.scenario->text, o->seeds);
		if (!ok && !bad++ && shrinks(o))
			shrink_first(t);
	}
	printf("1..%u\n", n);
	return !!bad;
}

static int seeds_run(struct tally *t, const struct sim_opts *o)
{
	double began = real_time();
	u64 first = o->ask.seed, good;
	u32 died;

	if (o->seconds)
		t->until = began + o->seconds;
	died = run_seeds(t, first, first + o->seeds, o->trace);
	if (t->done > 1)
		printf("sim: %.0f seeds a minute\n",
		       t->done * 60 / (real_time() - began));
	if (!o->seconds && t->done != o->seeds)
		printf("sim: %llu seeds were not run\n", o->seeds - t->done);
	good = min(min(t->next, first + o->seeds), first_failed(t)) - first;
	if (o->seconds)
		printf("sim: %llu good in a row from %llu on\n", good, first);
	if ((t->bad || died) && shrinks(o))
		shrink_first(t);
	if (t->hashed)
		printf("sim: hash %016llx\n", t->hash);
	printf("sim: at once up to %u nodes, %u groups, %u regions of a node\n",
	       t->most.nodes, t->most.groups, t->most.regions);
	printf("sim: %llu seeds, %llu steps, %llu violations\n", o->seeds,
	       t->steps, t->bad + died);
	return t->bad || died || (!o->seconds && t->done != o->seeds);
}

int main(int argc, char **argv)
{
	struct sim_opts o;
	struct tally *t;

	sim_opts(argc, argv, &o);
	if (o.replay)
		return sim_replay(o.replay);
	if (o.pauses)
		return sim_pauses();
	if (o.fault)
		pick_fault("--fault", o.fault);
	if (o.history && !sim_hist_to(o.history))
		return 2;
	if (o.corpus && !sim_corpus_to(o.corpus))
		return 2;
	ask = o.ask;
	t = mmap(NULL, sizeof(*t), PROT_READ | PROT_WRITE,
		 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (t == MAP_FAILED)
		abort();
	t->procs = o.procs;
	t->hashed = o.hash;
	gpe_shim_panic = panic;
	setvbuf(stdout, NULL, _IOLBF, 0);
	if (o.caught)
		return one_fault(t, o.caught, o.seeds, ask.seed);
	if (o.faults)
		return all_faults(t, o.seeds, ask.seed);
	if (o.scenes)
		return scenes_run(t, &o);
	return seeds_run(t, &o);
}
