// SPDX-License-Identifier: GPL-2.0
/*
 * The messages of the throughput benchmarks. A payload derives from its sequence
 * number, so a receiver detects loss, duplication, corruption and reordering.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "payload.h"

/* The difference between most consecutive bytes of the pattern. */
#define PATTERN_STEP 7
/* Ciphertext does not have so many such differences in a row. */
#define PATTERN_RUN 16

static unsigned char pattern[sizeof(buf)];
unsigned char buf[GROUP_MSG_MAX + 256];

double now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

void die(const char *what)
{
	fprintf(stderr, "bench_throughput: %s: %s\n", what, strerror(errno));
	exit(2);
}

void pattern_init(void)
{
	size_t i;

	for (i = 0; i < sizeof(pattern); i++)
		pattern[i] = i * PATTERN_STEP + (i >> 8);
}

/* Build message @seq in buf: the sequence number, then the pattern at that offset. */
void fill(uint64_t seq, size_t size)
{
	memcpy(buf, pattern + (seq & 255), size);
	if (size >= sizeof(seq))
		memcpy(buf, &seq, sizeof(seq));
}

int is_intact(const void *msg, uint64_t seq, size_t size)
{
	if (size < sizeof(seq))
		return !memcmp(msg, pattern + (seq & 255), size);
	return !memcmp(msg, &seq, sizeof(seq)) &&
	       !memcmp(msg + 8, pattern + (seq & 255) + 8, size - 8);
}

/* Return true if @data contains a piece of a message in the clear. */
int has_pattern(const unsigned char *data, size_t size)
{
	size_t i, run = 0;

	for (i = 1; i < size && run < PATTERN_RUN; i++)
		run = (uint8_t)(data[i] - data[i - 1]) == PATTERN_STEP ?
			      run + 1 :
			      0;
	return run == PATTERN_RUN;
}

void report_sent(uint64_t n, size_t size, double start)
{
	printf("bench_throughput: sent %llu of %zu B, from %.6f\n",
	       (unsigned long long)n, size, start);
}

/* Call this at the end marker. Return the receiver's exit status. */
int report_received(uint64_t n, uint64_t wrong)
{
	printf("bench_throughput: received %llu, wrong %llu, until %.6f\n",
	       (unsigned long long)n, (unsigned long long)wrong, now());
	return wrong || !n;
}
