// SPDX-License-Identifier: GPL-2.0
/* The load of a host, from /proc/stat and the counters of its node. */
#define _GNU_SOURCE
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include "perf/load.h"
#include "output.h"

/* The columns of a processor in /proc/stat. The later ones, for guests, are part of these. */
enum { USER, NICE, SYSTEM, IDLE, IOWAIT, IRQ, SOFTIRQ, STEAL, STAT_COLUMNS };

unsigned int percent_of(uint64_t part, uint64_t whole)
{
	if (!whole)
		return 0;
	return MIN(100.0 * part / whole + 0.5, 100);
}

/* Enter a line "cpuN ..." of /proc/stat in @sample. Ignore any other line. */
static void parse_cpu(struct load_sample *sample, char *line)
{
	uint64_t ticks[STAT_COLUMNS];
	struct cpu_times times = {};
	size_t number;

	if (strncmp(line, "cpu", 3) || !isdigit((unsigned char)line[3]))
		return;

	number = strtoul(line + 3, &line, 10);
	for (int i = 0; i < STAT_COLUMNS; i++) {
		ticks[i] = strtoull(line, &line, 10);
		times.total += ticks[i];
	}
	times.idle = ticks[IDLE] + ticks[IOWAIT];
	times.kernel = ticks[SYSTEM] + ticks[IRQ] + ticks[SOFTIRQ];

	/* A processor that is offline has no line, and gets zeros. */
	while (sample->n_cpus <= number) {
		sample->cpu = check_alloc(reallocarray(
			sample->cpu, sample->n_cpus + 1, sizeof(times)));
		sample->cpu[sample->n_cpus++] = (struct cpu_times){};
	}
	sample->cpu[number] = times;
}

static void read_cpus(struct load_sample *sample)
{
	FILE *file = fopen("/proc/stat", "re");
	char *line = NULL;
	size_t size;

	sample->n_cpus = 0;
	if (!file)
		return;

	while (getline(&line, &size, file) > 0)
		parse_cpu(sample, line);
	free(line);
	fclose(file);
}

int load_sample_read(struct load_sample *sample, struct gsock_ctx *ctx)
{
	struct gsock_rec *counters, *rec;
	int err;

	err = gsock_counters_get(ctx, &counters);
	if (err)
		return err;

	for (rec = gsock_rec_nested(counters); rec; rec = gsock_rec_next(rec)) {
		const char *name = gsock_rec_str(rec, GSOCK_A_COUNTER_NAME);
		uint64_t value = gsock_rec_num(rec, GSOCK_A_COUNTER_VALUE);

		if (!strcmp(name, "tx_items"))
			sample->items = value;
		if (!strcmp(name, "tx_retransmits"))
			sample->retransmits = value;
	}
	gsock_rec_free(counters);

	read_cpus(sample);
	return 0;
}

void load_sample_free(struct load_sample *sample)
{
	free(sample->cpu);
}

/* The kernel does not promise that the times in /proc/stat only grow. */
static uint64_t growth(uint64_t before, uint64_t after)
{
	return after > before ? after - before : 0;
}

static void compare_cpus(struct load *load, const struct load_sample *start,
			 const struct load_sample *end)
{
	uint64_t all_total = 0, all_idle = 0;

	load->kernel = 0;
	for (size_t i = 0; i < MIN(start->n_cpus, end->n_cpus); i++) {
		const struct cpu_times *a = &start->cpu[i], *b = &end->cpu[i];
		uint64_t total = growth(a->total, b->total);
		uint64_t kernel = growth(a->kernel, b->kernel);

		load->kernel = MAX(load->kernel, percent_of(kernel, total));
		all_total += total;
		all_idle += growth(a->idle, b->idle);
	}
	load->cpus = percent_of(growth(all_idle, all_total), all_total);
}

int load_since(struct load *load, const struct load_sample *start,
	       struct gsock_ctx *ctx)
{
	struct load_sample end = {};
	int err;

	err = load_sample_read(&end, ctx);
	if (err)
		return err;

	compare_cpus(load, start, &end);
	load->items = growth(start->items, end.items);
	load->retransmits = growth(start->retransmits, end.retransmits);
	load_sample_free(&end);
	return 0;
}
