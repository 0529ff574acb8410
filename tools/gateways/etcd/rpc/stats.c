// SPDX-License-Identifier: LGPL-2.1-or-later
#include <assert.h>
#include <stddef.h>
#include "rpc/stats.h"

/* The methods are static objects, so no client can add to their number. */
#define METHODS_MAX 32

struct traffic_stats traffic_stats;

struct method_stats *stats_of(const struct method *method)
{
	static struct method_stats table[METHODS_MAX];
	static size_t used;

	for (size_t i = 0; i < used; i++)
		if (table[i].method == method)
			return &table[i];

	assert(used < METHODS_MAX);
	table[used].method = method;
	return &table[used++];
}
