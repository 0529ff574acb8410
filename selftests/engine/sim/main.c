// SPDX-License-Identifier: GPL-2.0
/*
 * The simulator's main program: runs seeds in parallel processes and reports
 * failures.
 *
 *   --seeds N --first K	run the seeds K to K + N - 1
 *   --procs N		number of processes; 2 by default
 *   --nodes N --groups N	fix these numbers instead of drawing them; with
 *			more than 7 nodes, odd seeds reach them before any fault
 *   --holders		give every random run holders of locks, instead of half
 *   --no-holders	give none holders; implied by --nodes, --groups,
 *			--history and --corpus
 *   --operator		give every random run of up to 7 nodes an operator
 *			(operator.c), instead of a third
 *   --seconds S		start no seed after S seconds or after a failure,
 *			and print for long.sh how many consecutive seeds had no
 *			violation, and which seeds ended early
 *   --no-shrink		do not shrink the first failing seed (shrink.c)
 *   --trace		print the events of a single run
 *   --scenario NAME|all	scripted instead of random faults (scenarios/)
 *   --hash		print a hash of all actions (hash.c)
 *   --history DIR	write histories for build/checker (history.c)
 *   --corpus DIR		write seed corpora for the fuzzers (corpus.c)
 *   --pauses		compare detection times (pause_study.c)
 *
 * A build with GPE_MUTANTS also has:
 *
 *   --mutant NAME	run with this mutant of the engine
 *   --catch NAME		run until the mutant violates its property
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
static struct sim_case request;

/**
 * struct tally - state that the worker processes share
 * @procs: number of processes
 * @until: if not 0, start no seed after this time or after a failure
 * @next: the next seed to run
 * @target: if not NULL, stop silently when this property is violated
 * @caught: the seed that violated @target
 * @other: the first violation of another property, and its run
 * @died: processes that died, as by a failed assertion
 * @taken: datagrams that were received as part of a run
 * @taken_msgs: those of them with a whole message
 * @relayed: runs in which a third node has forwarded DATA
 * @rolled_back: runs in which a snapshot was resumed
 * @voided: those of them that ended early, see snapshot.c
 * @by_proxy: runs in which a lease was extended by proxy
 * @bulk_multicasts, @bulk_unicasts: runs with that field of struct sim set
 * @mcast_used, @mcast_lost, @widespread: likewise
 * @with_holders: runs with holders
 * @lock_stats: sums of sim.lock_stats
 * @with_operator: runs with an operator
 * @host_stats: sums of sim.host_stats over those runs
 * @hash: sum of the seeds' hashes, which is independent of their order
 * @proc: per process: the current seed (0 when finished), and its first failed
 *	seed
 */
struct tally {
	u32 procs;
	double until;
	u64 next;
	const char *target;
	u64 caught;
	char other[96];
	u32 died;
	u64 steps;
	u64 failed;
	u64 done;
	u64 taken;
	u64 taken_msgs;
	u64 relayed;
	u64 rolled_back;
	u64 voided;
	u64 by_proxy;
	u64 bulk_multicasts;
	u64 bulk_unicasts;
	u64 mcast_used;
	u64 mcast_lost;
	u64 widespread;
	u64 with_holders;
	u64 lock_stats[LOCK_STATS];
	u64 with_operator;
	u64 host_stats[HOST_STATS];
	bool hashed;
	u64 hash;
	struct sim_max max;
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
u64 sim_mixed(u64 z)
{
	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ULL;
	z = (z ^ (z >> 27)) * 0x94d049bb133111ebULL;
	return z ^ (z >> 31);
}

u32 sim_draw(u64 *rng, u32 below)
{
	*rng += 0x9e3779b97f4a7c15ULL;
	return (u32)(sim_mixed(*rng) >> 32) % below;
}

bool sim_node_chance(struct sim_node *n, u32 per_mille)
{
	return per_mille && sim_draw(&n->rng, 1000) < per_mille;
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
u64 sim_rng_select(enum sim_decision kind, u32 a, u32 b, u32 c)
{
	u64 was = S.rng, x = S.seed * 0x2545f4914f6cdd1dULL + kind;

	x = sim_mixed(x) ^ ((u64)a << 32 | b);
	S.rng = sim_mixed(x * 0x9e3779b97f4a7c15ULL + c);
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

	if (S.failed)
		return;
	S.property = property;
	va_start(ap, fmt);
	vsnprintf(S.message, sizeof(S.message), fmt, ap);
	va_end(ap);
	S.focus_found = S.at_group ? S.at_group : group_named(S.message);
	sim_trace("%s: %s", property, S.message);
	/* This also ends the trace. */
	S.failed = true;
	/* An assertion that fails from here on has not found the fault first. */
	gpe_shim_warned = true;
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

	if (!S.trace || S.failed)
		return;
	va_start(ap, fmt);
	line(fmt, ap);
	va_end(ap);
}

/* Trace an event of the members of @group. */
void sim_trace_group(u32 group, const char *fmt, ...)
{
	va_list ap;

	if (!S.trace || S.failed)
		return;
	if (S.trace == SIM_TRACE_FOCUS && S.focus && S.focus != group + 1)
		return;
	va_start(ap, fmt);
	line(fmt, ap);
	va_end(ap);
}

static const char *holders_option(void)
{
	if (request.scenario || request.holders == SIM_HOLDERS_DRAWN)
		return "";
	return request.holders == SIM_HOLDERS_ALL ? " --holders" : " --no-holders";
}

/* Return the command line that repeats the current run. */
static const char *replay(void)
{
	static char text[160];
	u32 at = snprintf(text, sizeof(text),
			  "replay: build/sim --seeds 1 --first %llu%s%s",
			  S.seed, holders_option(),
			  request.operator? " --operator" : "");

	if (request.scenario)
		at += snprintf(text + at, sizeof(text) - at, " --scenario %s",
			       request.scenario->name);
	if (request.nodes)
		at += snprintf(text + at, sizeof(text) - at, " --nodes %u",
			       request.nodes);
	if (request.groups)
		snprintf(text + at, sizeof(text) - at, " --groups %u",
			 request.groups);
	return text;
}

static void panic(void)
{
	printf("seed %llu: assertion; %s\n", S.seed, replay());
	fflush(stdout);
}

/* Atomically raise *@max to at least @n. */
static void atomic_max(u32 *max, u32 n)
{
	u32 was = *max;

	while (was < n &&
	       !__atomic_compare_exchange_n(max, &was, n, false,
					    __ATOMIC_RELAXED, __ATOMIC_RELAXED))
		;
}

static void report(struct tally *t, u64 seed)
{
	bool first;
	u32 i;

	__atomic_add_fetch(&t->with_holders, S.holders, __ATOMIC_RELAXED);
	for (i = 0; i < LOCK_STATS; i++)
		__atomic_add_fetch(&t->lock_stats[i], S.lock_stats[i], __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->with_operator, S.operator, __ATOMIC_RELAXED);
	for (i = 0; S.operator&& i<HOST_STATS; i++)
		__atomic_add_fetch(&t->host_stats[i], S.host_stats[i],
				   __ATOMIC_RELAXED);
	atomic_max(&t->max.nodes, S.max.nodes);
	atomic_max(&t->max.groups, S.max.groups);
	atomic_max(&t->max.regions, S.max.regions);
	atomic_max(&t->max.floors, S.max.floors);
	__atomic_add_fetch(&t->steps, S.steps, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->done, 1, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->taken, S.taken, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->taken_msgs, S.taken_msgs, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->relayed, S.relayed, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->rolled_back, S.rolled_back, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->voided, S.voided, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->by_proxy, !!S.proxy_leases, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->bulk_multicasts, S.bulk_multicasts, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->bulk_unicasts, S.bulk_unicasts, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->mcast_used, S.mcast_used, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->mcast_lost, S.mcast_lost, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->widespread, S.widespread, __ATOMIC_RELAXED);
	__atomic_add_fetch(&t->hash, sim_mixed(S.hash + seed),
			   __ATOMIC_RELAXED);
	if (S.voided && t->until)
		printf("seed %llu: ended early\n", seed);
	if (!S.failed)
		return;
	first = !__atomic_fetch_add(&t->failed, 1, __ATOMIC_RELAXED);
	if (t->target) {
		if (!strcmp(S.property, t->target))
			t->caught = seed;
		else if (first)
			snprintf(t->other, sizeof(t->other),
				 "%s in %s%s%sseed %llu", S.property,
				 request.scenario ? "scenario " : "",
				 request.scenario ? request.scenario->name : "",
				 request.scenario ? ", " : "", seed);
		return;
	}
	printf("seed %llu: %s violated: %s; %s\n", seed, S.property, S.message,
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
static u64 claim_seed(struct tally *t, u64 end)
{
	u64 seed;

	if (t->caught || (t->until && (t->failed || real_time() > t->until)))
		return 0;
	seed = __atomic_fetch_add(&t->next, 1, __ATOMIC_RELAXED);
	return seed < end ? seed : 0;
}

static void worker(struct tally *t, u32 proc, u64 end, bool trace)
{
	u64 seed;

	while ((seed = claim_seed(t, end))) {
		t->proc[proc].at = seed;
		memset(&S, 0, sizeof(S));
		gpe_shim_allocs = 0;
		gpe_shim_bufs = 0;
		gpe_shim_bytes = 0;
		S.trace = trace ? SIM_TRACE_ALL : SIM_TRACE_NONE;
		S.hashed = t->hashed;
		request.seed = seed;
		sim_run_case(&request);
		report(t, seed);
		if (S.failed && !t->proc[proc].failed)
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
	request.seed = first_failed(t);
	sim_shrink(&request);
}

/* Report a process that a signal has killed. panic() has reported SIGABRT already. */
static void report_killed(const struct tally *t, u32 proc, int sig)
{
	if (t->caught || sig == SIGABRT)
		return;
	S.seed = t->proc[proc].at;
	printf("seed %llu: %s; %s\n", S.seed,
	       sig == SIGPROF ? "timed out" : strsignal(sig), replay());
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
				report_killed(t, i, WTERMSIG(status));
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
	const char *defect;
} mutants[] = { { "none", "", "", "" },
#define X(name, rule, property, defect) { #name, rule, property, defect },
		GPE_MUTANT_LIST(X)
#undef X
};

/* Only the mutants of locks need holders, which would slow the search for the others. */
static enum sim_holders holders_for_mutant(void)
{
	const char *property = mutants[gpe_mutant].property;

	if (!strcmp(property, "overlap") || !strcmp(property, "lock-progress"))
		return SIM_HOLDERS_ALL;
	return SIM_HOLDERS_NONE;
}

static void select_mutant(const char *opt, const char *name)
{
	u32 i;

	for (i = 1; i < ARRAY_SIZE(mutants); i++)
		if (!strcmp(mutants[i].name, name)) {
			gpe_mutant = i;
			/* Let the run go on to the checker; see gpe_shim.h. */
			setenv("GPE_ASSERT_WARNS", "1", 1);
			if (request.holders == SIM_HOLDERS_DRAWN)
				request.holders = holders_for_mutant();
			return;
		}
	fprintf(stderr, "sim: %s: unknown mutant %s; choose one of:\n", opt,
		name);
	for (i = 1; i < ARRAY_SIZE(mutants); i++)
		fprintf(stderr, "  %-22s %s: %s\n", mutants[i].name,
			mutants[i].rule, mutants[i].defect);
	exit(2);
}

/* Run up to @seeds seeds, but at most @all since tally_reset(). */
static void catch_in_seeds(struct tally *t, u64 first, u64 seeds, u64 all)
{
	if (!t->caught && t->done < all)
		t->died += run_seeds(t, first,
				     first + min(seeds, all - t->done), false);
}

/* Run the scenarios that target the mutant or, if @targeted is false, all others. */
static void catch_in_scenarios(struct tally *t, bool targeted, u64 each,
			       u64 first, u64 all)
{
	for (request.scenario = NULL;
	     (request.scenario = sim_scenario_next(request.scenario));) {
		if (sim_scenario_targets(request.scenario,
					 mutants[gpe_mutant].name) != targeted)
			continue;
		catch_in_seeds(t, first, each, all);
		if (t->caught)
			return;
	}
}

/* End the line of a mutant that was not caught with what happened instead. */
static void report_missed(const struct tally *t)
{
	printf("%s not violated in %llu runs", t->target, t->done);
	if (t->failed)
		printf("; %llu violated another property, first %s", t->failed,
		       t->other);
	if (t->died)
		printf("; %u more crashed or timed out", t->died);
	putchar('\n');
}

/* Make up to @seeds runs with mutant @nr. Return true if one violates its property. */
static bool catch_mutant(struct tally *t, u32 nr, u64 seeds, u64 first)
{
	tally_reset(t);
	t->target = mutants[nr].property;
	gpe_mutant = nr;
	request.holders = holders_for_mutant();
	catch_in_scenarios(t, true, 40, first, seeds);
	catch_in_seeds(t, first, seeds / 10, seeds);
	if (!t->caught)
		catch_in_scenarios(t, false, 20, first, seeds);
	catch_in_seeds(t, first + seeds / 10, seeds, seeds);
	printf("%sok %u - %s: %s: ", t->caught ? "" : "not ", nr,
	       mutants[nr].name, mutants[nr].rule);
	if (t->caught)
		printf("%s, %llu runs, %s%s%sseed %llu\n", t->target, t->done,
		       request.scenario ? "scenario " : "",
		       request.scenario ? request.scenario->name : "",
		       request.scenario ? ", " : "", t->caught);
	else
		report_missed(t);
	return t->caught;
}

static int catch_one(struct tally *t, const char *name, u64 seeds, u64 first)
{
	select_mutant("--catch", name);
	return !catch_mutant(t, gpe_mutant, seeds, first);
}
#else
static void select_mutant(const char *opt, const char *name)
{
	(void)name;
	sim_usage_error("%s: this build has no mutants; use build/sim-mutants",
			opt);
}

static int catch_one(struct tally *t, const char *name, u64 seeds, u64 first)
{
	(void)t;
	(void)seeds;
	(void)first;
	select_mutant("--catch", name);
	return 2;
}
#endif

/* Return true if a failure is to be shrunk; not so with a trace or a history. */
static bool shrinks(const struct sim_opts *o)
{
	return !o->no_shrink && !o->trace && !o->history;
}

/* Run all scenarios, and print one TAP line for each. */
static int run_scenarios(struct tally *t, const struct sim_opts *o)
{
	u64 first = o->first.seed;
	u32 n = 0, bad = 0, died;

	for (request.scenario = NULL;
	     (request.scenario = sim_scenario_next(request.scenario));) {
		bool ok;

		tally_reset(t);
		died = run_seeds(t, first, first + o->seeds, false);
		ok = !died && !t->failed && t->done - t->voided == o->seeds;
		printf("%sok %u - %s: %s, %llu seeds\n", ok ? "" : "not ", ++n,
		       request.scenario->name, request.scenario->text,
		       o->seeds);
		if (!ok && !bad++ && shrinks(o))
			shrink_first(t);
	}
	printf("1..%u\n", n);
	return !!bad;
}

/* Return false if many random runs have hardly tested IP multicast. */
static bool report_multicast(const struct tally *t)
{
	if (request.scenario || request.nodes || t->done < 400)
		return true;
	printf("sim: %llu seeds used IP multicast; in %llu a node gave it up\n",
	       t->mcast_used, t->mcast_lost);
	printf("sim: %llu seeds had a widespread group that lacked a node\n",
	       t->widespread);
	if (t->mcast_used >= t->done / 20 && t->mcast_lost >= t->done / 50 &&
	    t->widespread >= t->done / 50)
		return true;
	printf("sim: those are too few\n");
	return false;
}

/* Likewise for the bulk class. */
static bool report_bulk(const struct tally *t)
{
	if (request.scenario || request.nodes || t->done < 400)
		return true;
	printf("sim: %llu seeds had multicasts in the bulk class, and %llu unicasts\n",
	       t->bulk_multicasts, t->bulk_unicasts);
	if (t->bulk_multicasts >= t->done / 10 && t->bulk_unicasts >= t->done / 50)
		return true;
	printf("sim: those are too few\n");
	return false;
}

/* Likewise for locks. */
static bool report_locks(const struct tally *t)
{
	static const char *const names[LOCK_STATS] = {
		[LOCK_GRANTS] = "grants",
		[LOCK_OUTAGES_SURVIVED] = "outages that a holder survived",
		[LOCK_LOSSES] = "locks lost in an outage",
		[LOCK_DEATHS] = "holders closed without a release",
		[LOCK_EVICTIONS] = "holders evicted by a break",
		[LOCK_FORCED_BREAKS] = "forced breaks",
		[LOCK_MISSED_TURNS] = "waiters evicted for missing their turn",
	};
	u64 rarest = U64_MAX;
	u32 i;

	if (request.scenario || request.holders == SIM_HOLDERS_NONE)
		return true;

	printf("sim: %llu seeds had holders, with\n", t->with_holders);
	for (i = 0; i < LOCK_STATS; i++) {
		printf("sim: %8llu %s\n", t->lock_stats[i], names[i]);
		rarest = min(rarest, t->lock_stats[i]);
	}
	if (t->done < 400 || rarest >= t->done / 50)
		return true;
	printf("sim: those are too few\n");
	return false;
}

/* Likewise for the operator. */
static bool report_operator(const struct tally *t)
{
	static const char *const names[HOST_STATS] = {
		[HOST_CHANGES] = "completed changes",
		[HOST_RESUMED_CHANGES] = "formations during a change",
		[HOST_FORCES] = "forced records",
		[HOST_WIPES] = "wiped disks",
		[HOST_STALE_BOOTS] = "boots with a stale file",
		[HOST_POWER_CUTS] =
			"power cuts while a record was being stored",
	};
	u64 rarest = U64_MAX;
	u32 i;

	if (request.scenario || request.nodes || request.groups ||
	    sim_hist_enabled())
		return true;

	printf("sim: %llu seeds had an operator, with\n", t->with_operator);
	for (i = 0; i < HOST_STATS; i++) {
		printf("sim: %8llu %s\n", t->host_stats[i], names[i]);
		rarest = min(rarest, t->host_stats[i]);
	}
	if (t->done < 400 || rarest >= t->done / 50)
		return true;
	printf("sim: those are too few\n");
	return false;
}

static int run_range(struct tally *t, const struct sim_opts *o)
{
	double began = real_time();
	u64 first = o->first.seed, consecutive;
	u32 died;

	if (o->seconds)
		t->until = began + o->seconds;
	died = run_seeds(t, first, first + o->seeds, o->trace);
	if (t->done > 1)
		printf("sim: %.0f seeds a minute\n",
		       t->done * 60 / (real_time() - began));
	if (!o->seconds && t->done != o->seeds)
		printf("sim: %llu seeds were not run\n", o->seeds - t->done);
	consecutive = min(min(t->next, first + o->seeds), first_failed(t)) - first;
	if (o->seconds)
		printf("sim: %llu consecutive seeds had no violation, starting at %llu\n",
		       consecutive, first);
	if ((t->failed || died) && shrinks(o))
		shrink_first(t);
	if (t->hashed)
		printf("sim: hash %016llx\n", t->hash);
	if (t->taken)
		printf("sim: %llu datagrams were received in runs, %llu with a "
		       "whole message\n",
		       t->taken, t->taken_msgs);
	if (t->relayed)
		printf("sim: in %llu seeds a third node has relayed data\n",
		       t->relayed);
	if (t->rolled_back)
		printf("sim: %llu seeds resumed a snapshot; %llu of them ended "
		       "because a node relied on it\n",
		       t->rolled_back, t->voided);
	if (t->by_proxy)
		printf("sim: %llu seeds had leases by proxy\n", t->by_proxy);
	died += !report_multicast(t);
	died += !report_bulk(t);
	died += !report_locks(t);
	died += !report_operator(t);
	printf("sim: up to %u nodes, %u groups, %u regions per node\n",
	       t->max.nodes, t->max.groups, t->max.regions);
	printf("sim: up to %u floors per epoch\n", t->max.floors);
	printf("sim: %llu seeds passed, %llu ended early, %llu steps, %llu violations\n",
	       t->done - t->failed - t->voided, t->voided, t->steps,
	       t->failed + died);
	return t->failed || died || (!o->seconds && t->done != o->seeds);
}

int main(int argc, char **argv)
{
	struct sim_opts o;
	struct tally *t;

	sim_opts(argc, argv, &o);
	if (o.pauses)
		return sim_pauses();
	request = o.first;
	if (o.mutant)
		select_mutant("--mutant", o.mutant);
	if (o.history && !sim_hist_set_dir(o.history))
		return 2;
	if (o.corpus && !sim_corpus_set_dir(o.corpus))
		return 2;
	t = mmap(NULL, sizeof(*t), PROT_READ | PROT_WRITE,
		 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (t == MAP_FAILED)
		abort();
	t->procs = o.procs;
	t->hashed = o.hash;
	gpe_shim_panic = panic;
	setvbuf(stdout, NULL, _IOLBF, 0);
	if (o.catch_mutant)
		return catch_one(t, o.catch_mutant, o.seeds, request.seed);
	if (o.all_scenarios)
		return run_scenarios(t, &o);
	return run_range(t, &o);
}
