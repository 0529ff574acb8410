/* SPDX-License-Identifier: GPL-2.0 */
/* A distribution of times in constant space, with log-linear buckets as in HdrHistogram. */
#ifndef GSOCKCTL_PERF_HISTOGRAM_H
#define GSOCKCTL_PERF_HISTOGRAM_H

#include <stdint.h>

/* Each power of two has 2^6 buckets, so a percentile is within 1 % of a sample. */
#define HISTOGRAM_STEP_BITS 6
/* Samples of 2^42 ns, about 73 minutes, and more share the last bucket. */
#define HISTOGRAM_RANGE_BITS 42
#define HISTOGRAM_BUCKETS                                 \
	((HISTOGRAM_RANGE_BITS - HISTOGRAM_STEP_BITS + 1) \
	 << HISTOGRAM_STEP_BITS)

/**
 * struct histogram - samples in ns; all zeros is an empty one
 * @n: number of samples
 * @min: the least of them, or 0
 * @max: the greatest, or 0
 * @bucket: number of samples in each bucket
 */
struct histogram {
	uint64_t n;
	uint64_t min;
	uint64_t max;
	uint64_t bucket[HISTOGRAM_BUCKETS];
};

void histogram_add(struct histogram *h, uint64_t ns);
/* Return the time that @percent of the samples do not exceed, or 0 without samples. */
uint64_t histogram_percentile(const struct histogram *h, unsigned int percent);

#endif /* GSOCKCTL_PERF_HISTOGRAM_H */
