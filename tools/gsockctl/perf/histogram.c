// SPDX-License-Identifier: GPL-2.0
/* A distribution of times in constant space. */
#include <sys/param.h>
#include "perf/histogram.h"

#define STEPS (1U << HISTOGRAM_STEP_BITS)

/* Values below 2 * STEPS have a bucket each. Every further STEPS buckets are twice as wide. */
static unsigned int bucket_of(uint64_t ns)
{
	unsigned int shift = 0;

	while (ns >> shift >= 2 * STEPS)
		shift++;
	return MIN(shift * STEPS + (ns >> shift), HISTOGRAM_BUCKETS - 1);
}

static uint64_t middle_of(unsigned int bucket)
{
	unsigned int shift = bucket < STEPS ? 0 : bucket / STEPS - 1;
	uint64_t width = 1ULL << shift;

	return (bucket - shift * STEPS) * width + width / 2;
}

void histogram_add(struct histogram *h, uint64_t ns)
{
	h->min = h->n ? MIN(h->min, ns) : ns;
	h->max = MAX(h->max, ns);
	h->bucket[bucket_of(ns)]++;
	h->n++;
}

uint64_t histogram_percentile(const struct histogram *h, unsigned int percent)
{
	uint64_t rank = howmany(h->n * percent, 100);
	uint64_t seen = 0;
	unsigned int i;

	for (i = 0; i < HISTOGRAM_BUCKETS - 1; i++) {
		seen += h->bucket[i];
		if (seen >= rank)
			break;
	}
	return MAX(h->min, MIN(middle_of(i), h->max));
}
