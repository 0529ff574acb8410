/* SPDX-License-Identifier: GPL-2.0 */
#ifndef SIM_OPTIONS_H
#define SIM_OPTIONS_H

#include "sim.h"

/**
 * struct sim_opts - the command line; see main.c
 * @seeds: number of seeds
 * @first: the first run
 * @seconds: time limit, or 0
 * @all_scenarios: --scenario all
 * @catch_mutant: argument of --catch
 * @history: directory for histories
 * @corpus: directory for the fuzzers' seed corpora
 */
struct sim_opts {
	u64 seeds;
	struct sim_case first;
	u32 procs;
	u32 seconds;
	bool all_scenarios;
	bool trace;
	bool hash;
	bool no_shrink;
	bool pauses;
	const char *mutant;
	const char *catch_mutant;
	const char *history;
	const char *corpus;
};

enum { SIM_PROCS = 64 };

void sim_opts(int argc, char **argv, struct sim_opts *o);
void sim_usage_error(const char *fmt, ...)
	__attribute__((format(printf, 1, 2), noreturn));

#endif /* SIM_OPTIONS_H */
