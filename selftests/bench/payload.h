/* SPDX-License-Identifier: GPL-2.0 */
/* The messages of the throughput benchmarks. */
#ifndef BENCH_PAYLOAD_H
#define BENCH_PAYLOAD_H

#include <stddef.h>
#include <stdint.h>
#include <linux/group.h>

/* A sender that receives its own messages reads them after this many sends. */
#define OWN_BATCH 64

extern unsigned char buf[GROUP_MSG_MAX + 256];

double now(void);
_Noreturn void die(const char *what);
void pattern_init(void);
void fill(uint64_t seq, size_t size);
int is_intact(const void *msg, uint64_t seq, size_t size);
int has_pattern(const unsigned char *data, size_t size);
void report_sent(uint64_t n, size_t size, double start);
int report_received(uint64_t n, uint64_t wrong);

#endif /* BENCH_PAYLOAD_H */
