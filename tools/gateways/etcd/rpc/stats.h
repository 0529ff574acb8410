/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Counters of the calls since the gateway has started. */
#ifndef ETCD_STATS_H
#define ETCD_STATS_H

#include <stdint.h>
#include "rpc/status.h"

struct method;

/**
 * struct method_stats - the calls of one method
 * @method: the method
 * @started: the calls that have begun
 * @handled: the calls that have ended, by their status code
 */
struct method_stats {
	const struct method *method;
	uint64_t started;
	uint64_t handled[CODE_COUNT];
};

/**
 * struct traffic_stats - the bytes of all calls
 * @received: of the requests, as protocol buffers
 * @sent: of the responses, as their protocol has encoded them
 */
struct traffic_stats {
	uint64_t received;
	uint64_t sent;
};

extern struct traffic_stats traffic_stats;

/* Return the counters of @method. NULL stands for all methods that do not exist. */
struct method_stats *stats_of(const struct method *method);

#endif /* ETCD_STATS_H */
