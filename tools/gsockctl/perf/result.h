/* SPDX-License-Identifier: GPL-2.0 */
/* The results of gsockctl perf client: what has limited the run, and the output. */
#ifndef GSOCKCTL_PERF_RESULT_H
#define GSOCKCTL_PERF_RESULT_H

#include "perf/histogram.h"
#include "perf/load.h"
#include "perf/session.h"

/**
 * struct side - the client or a server
 * @name: HOST/PORT
 * @load: its load during the measurement
 * @rtt: the round trips to this server; for the client, those to all servers
 */
struct side {
	char name[NAME_TEXT_MAX];
	struct load load;
	struct histogram rtt;
};

/**
 * struct result - a measurement
 * @side: the client, followed by the servers
 * @n_sides: entries in @side
 * @messages: messages sent, each of which every server has read
 * @duration_ns: time from the first message to the last report
 * @blocked_ns: time for which the socket accepted no message
 * @credit_ns: the part of that in which a receive buffer had no room, by the kernel's count
 * @interrupted: a signal has ended the measurement early
 */
struct result {
	struct side *side;
	size_t n_sides;
	uint64_t messages;
	uint64_t duration_ns;
	uint64_t blocked_ns;
	uint64_t credit_ns;
	bool interrupted;
};

/**
 * struct interval - a part of a measurement
 * @start_ns: its start, relative to the first message
 * @end_ns: its end, likewise
 * @messages: messages sent in it
 * @blocked_ns: time for which the socket accepted no message
 * @retransmits: items that the client's node has retransmitted
 * @rtt: the round trips that ended in it
 */
struct interval {
	uint64_t start_ns;
	uint64_t end_ns;
	uint64_t messages;
	uint64_t blocked_ns;
	uint64_t retransmits;
	struct histogram rtt;
};

#define EVIDENCE_TEXT_MAX 256

/**
 * struct verdict - what has limited a measurement
 * @limit: "offered-rate", "processor", "receiver", "loss" or "window"
 * @at: the side at which that was found
 * @evidence: the reason for this conclusion, for people
 */
struct verdict {
	const char *limit;
	const struct side *at;
	char evidence[EVIDENCE_TEXT_MAX];
};

void find_limit(struct verdict *verdict, const struct result *result,
		const struct perf_options *options);

/* Print as text or JSON. show_start() needs only the names in @result. */
void show_start(const struct session *s, const struct result *result);
void show_interval(const struct session *s, const struct interval *interval);
void show_result(const struct session *s, const struct result *result);

#endif /* GSOCKCTL_PERF_RESULT_H */
