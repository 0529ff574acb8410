/* SPDX-License-Identifier: GPL-2.0 */
/* What a measurement has cost one process, its host and its node. */
#ifndef GSOCKCTL_PERF_LOAD_H
#define GSOCKCTL_PERF_LOAD_H

#include "gsockctl.h"

/**
 * struct load - the load during a measurement; shares are in percent of its duration
 * @busy: share in which the process was not waiting for its socket
 * @cpus: share in which the host's processors were not idle, averaged over all of them
 * @kernel: the greatest share in which one processor was in the kernel
 * @items: new stream items that the node has sent, for any group
 * @retransmits: items that it has retransmitted
 */
struct load {
	unsigned int busy;
	unsigned int cpus;
	unsigned int kernel;
	uint64_t items;
	uint64_t retransmits;
};

/* The times of one line of /proc/stat, in ticks. */
struct cpu_times {
	uint64_t total;
	uint64_t idle;
	uint64_t kernel;
};

/**
 * struct load_sample - the counters of host and node at one moment
 * @cpu: the times of each processor, by its number
 * @n_cpus: entries in @cpu; 0 if /proc/stat cannot be read
 * @items: the node's counter tx_items
 * @retransmits: its counter tx_retransmits
 */
struct load_sample {
	struct cpu_times *cpu;
	size_t n_cpus;
	uint64_t items;
	uint64_t retransmits;
};

/* Return @part of @whole in percent, from 0 to 100; 0 if @whole is 0. */
unsigned int percent_of(uint64_t part, uint64_t whole);

/* Fill or refresh @sample, which starts zeroed. Return 0, or the -errno of @ctx. */
int load_sample_read(struct load_sample *sample, struct gsock_ctx *ctx);
void load_sample_free(struct load_sample *sample);
/* Set all fields of @load but busy, for the time since @start. Return likewise. */
int load_since(struct load *load, const struct load_sample *start,
	       struct gsock_ctx *ctx);

#endif /* GSOCKCTL_PERF_LOAD_H */
