/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The messages of gsockctl perf. The client and the servers are members of one group, and
 * recognize each other by their labels. The client multicasts, and each server replies to it
 * by unicast:
 *
 *	BEGIN			-> READY	the server starts to count
 *	DATA
 *	PROBE (send time)	-> ECHO		is counted like DATA; gives one round trip
 *	END			-> REPORT	says how many messages the server has read
 *
 * Only the client's clock is ever compared with itself, so the clocks of the hosts need not
 * agree. All numbers are big-endian.
 */
#ifndef GSOCKCTL_PERF_PROTOCOL_H
#define GSOCKCTL_PERF_PROTOCOL_H

#include <stdint.h>

/* The type of the group. It keeps a measurement out of the group of an application. */
#define PERF_GROUP_TYPE "gsockctl perf 1"
#define PERF_CLIENT_LABEL "perf-client"
#define PERF_SERVER_LABEL "perf-server"

enum perf_type {
	PERF_INVALID,
	PERF_BEGIN,
	PERF_DATA,
	PERF_PROBE,
	PERF_END,
	PERF_READY,
	PERF_ECHO,
	PERF_REPORT,
};

/**
 * struct perf_header - the start of every message; DATA and PROBE continue with zeros
 * @type: enum perf_type
 * @value: PROBE, ECHO: the client's time in ns; REPORT: a number of messages
 */
struct perf_header {
	uint64_t type;
	uint64_t value;
};

/**
 * struct perf_report - the message REPORT
 * @header: its value is the number of DATA and PROBE messages that the server has read
 * @busy: this and the other fields are those of struct load
 * @cpus: see @busy
 * @kernel: see @busy
 * @items: see @busy
 * @retransmits: see @busy
 */
struct perf_report {
	struct perf_header header;
	uint64_t busy;
	uint64_t cpus;
	uint64_t kernel;
	uint64_t items;
	uint64_t retransmits;
};

#endif /* GSOCKCTL_PERF_PROTOCOL_H */
