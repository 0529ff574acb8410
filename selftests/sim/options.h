/* SPDX-License-Identifier: GPL-2.0 */
#ifndef SIM_OPTIONS_H
#define SIM_OPTIONS_H

#include "sim.h"

/**
 * struct sim_opts - what the command line asks for
 * @seeds: how many seeds, from that of @ask on
 * @ask: the first run
 * @procs: how many run at a time
 * @seconds: no seed is begun after so long, nor after one that failed; 0: all
 *	are run
 * @scenes: run all scenes
 * @faults: look for all deliberate faults, one after the other
 * @trace: print what happens in the run
 * @hash: print a hash of all that the engines did
 * @whole: do not make a failing seed small
 * @fault: run with this deliberate fault
 * @caught: look for this deliberate fault
 * @pauses: print the table of pause_study.c
 * @replay: file with a recording to run
 * @history: directory for histories
 * @corpus: directory for the seed corpora of the fuzzers
 */
struct sim_opts {
	u64 seeds;
	struct sim_case ask;
	u32 procs;
	u32 seconds;
	bool scenes;
	bool faults;
	bool trace;
	bool hash;
	bool whole;
	bool pauses;
	const char *fault;
	const char *caught;
	const char *replay;
	const char *history;
	const char *corpus;
};

enum { SIM_PROCS = 64 };

void sim_opts(int argc, char **argv, struct sim_opts *o);
void sim_refuse(const char *fmt, ...)
	__attribute__((format(printf, 1, 2), noreturn));

#endif /* SIM_OPTIONS_H */
