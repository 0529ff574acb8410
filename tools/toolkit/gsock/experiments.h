/* SPDX-License-Identifier: GPL-2.0 */
/* The experimental nouns. gsock lists them, and gsock-experimental has their verbs. */
#ifndef GSOCK_EXPERIMENTS_H
#define GSOCK_EXPERIMENTS_H

#include "cmd.h"

#define WHAT_channel "multicast lines with the guarantees of a type"
#define WHAT_file "replicate a file that programs map"
#define WHAT_flow "check, simulate and run flow programs"
#define WHAT_gossip "aggregate values and find names in a large group"
#define WHAT_register "read and write shared registers in memory"

/* Define the experimental noun @word, whose table of verbs is @table. */
#define EXPERIMENT(word, table)                                     \
	NAMED_NOUN(noun_##word, .name = #word, .what = WHAT_##word, \
		   .verbs = table, .experimental = true)

#endif /* GSOCK_EXPERIMENTS_H */
