// SPDX-License-Identifier: GPL-2.0
/*
 * sim --pauses: compares detection times when machines pause, as overcommitted
 * guests and swapping hosts do. In each run, random nodes of a three-node
 * cluster pause 50 times; every resulting view change is a false suspicion.
 * Then one node crashes, and the time to the next view is measured. The table
 * has a row per detection time and a column per pause length. The column
 * "mixed" has pauses of all lengths, mostly short ones.
 */
#include "sim.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum { PAUSES = 50, RUNS = 2, MIXED = 0 };

static const u32 detect_ms[] = { 300, 500, 800, 1000, 1200, 3000 };
static const u32 pause_ms[] = { 50, 100, 200, 300, 500, 700, 1000, MIXED };

/* Parameters of the current run, and the results so far. */
static struct {
	u32 detect;
	u32 pause;
	u64 alarms;
	u64 stalls[RUNS * ARRAY_SIZE(detect_ms) * ARRAY_SIZE(pause_ms)];
	u32 n_stalls;
} study;

static u32 draw_pause(void)
{
	if (study.pause == MIXED)
		return pause_ms[sim_rand(1 + sim_rand(ARRAY_SIZE(pause_ms) - 1))];
	return study.pause;
}

/* Pause a node. In half of the cases its clock stops too, as with some hypervisors. */
static void pause_node(struct sim_node *n, u32 ms)
{
	n->paused_until = S.now + ms * SIM_MS;
	if (!sim_chance(500))
		return;
	sim_clock_stop(n, n->paused_until);
	sim_node_rearm(n);
}

static void pauses(void)
{
	struct baseline b;
	u32 i, dead;
	u64 died;

	S.detect_ns = study.detect * SIM_MS;
	S.working = false;
	S.stopped = all();
	start(all());
	expect_view(all(), FORM_MS + 10 * study.detect,
		    "a cluster should form");
	run_ms(2000);
	b = take_baseline(all());
	for (i = 0; i < PAUSES && !S.failed; i++) {
		pause_node(&S.node[sim_rand(S.n_nodes)], draw_pause());
		run_ms(between(1000, 20000));
	}
	study.alarms += info_of(0).view_changes - b.views[0];
	expect_view(all(), GPE_FLAP_MAX_NS / SIM_MS + 10 * study.detect,
		    "all nodes should return");
	run_ms(between(1000, 20000));
	dead = sim_rand(S.n_nodes);
	died = S.now;
	crash(bit(dead));
	expect_view(all() & ~bit(dead), 20 * study.detect,
		    "the survivors should continue");
	study.stalls[study.n_stalls++] = S.now - died;
}

static const struct sim_scenario scenario = { "pauses", "nodes pause", 3, 3,
					      pauses };

static int longer(const void *a, const void *b)
{
	const u64 *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

static void stalls_print(void)
{
	u64 *s = study.stalls;
	u32 n = study.n_stalls;

	qsort(s, n, sizeof(*s), longer);
	printf(" %8llu %8llu\n", s[n / 2] / SIM_MS, s[n - 1] / SIM_MS);
}

int sim_pauses(void)
{
	struct sim_case run = { .scenario = &scenario };
	u32 d, p, bad = 0;

	printf("false suspicions in %u pauses, by pause length (ms); time from "
	       "a crash to the next view (ms)\n",
	       PAUSES * RUNS);
	printf("detect");
	for (p = 0; p < ARRAY_SIZE(pause_ms); p++)
		pause_ms[p] ? printf(" %5u", pause_ms[p]) : printf(" mixed");
	printf("   median  longest\n");
	for (d = 0; d < ARRAY_SIZE(detect_ms); d++) {
		study.n_stalls = 0;
		printf("%6u", detect_ms[d]);
		for (p = 0; p < ARRAY_SIZE(pause_ms); p++) {
			study.detect = detect_ms[d];
			study.pause = pause_ms[p];
			study.alarms = 0;
			for (run.seed = 1; run.seed <= RUNS; run.seed++) {
				memset(&S, 0, sizeof(S));
				sim_run_case(&run);
				if (S.failed)
					printf("\n%s: %s\n", S.property,
					       S.message);
				bad += S.failed;
			}
			printf(" %5llu", study.alarms);
			fflush(stdout);
		}
		stalls_print();
	}
	return !!bad;
}
