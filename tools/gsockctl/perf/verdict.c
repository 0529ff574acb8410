// SPDX-License-Identifier: GPL-2.0
/*
 * What has limited a measurement. Every bottleneck ends up blocking the sender, so that alone
 * proves nothing. The rules look for a saturated resource first, and blame the window only
 * if there is none. gsockctl(8) lists them in the same order.
 */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>
#include "perf/result.h"

/* A process or a processor that is busy for this share of the time is saturated. */
#define SATURATED_PERCENT 90
/* The offered rate was reached if the servers got this share of it. */
#define REACHED_PERCENT 95
/* On any path, loss matters from one retransmission in this many items. */
#define ITEMS_PER_LOSS 1000
/* Fewer retransmissions than this may be an accident, however few items were sent. */
#define RETRANSMITS_MIN 5

/* Fill in @verdict, and return true. */
static bool __attribute__((format(printf, 4, 5)))
conclude(struct verdict *verdict, const char *limit, const struct side *at,
	 const char *format, ...)
{
	va_list args;

	verdict->limit = limit;
	verdict->at = at;
	va_start(args, format);
	vsnprintf(verdict->evidence, sizeof(verdict->evidence), format, args);
	va_end(args);
	return true;
}

/* Return the round trip to the most distant server without any queue. */
static uint64_t path_rtt_ns(const struct result *result)
{
	uint64_t longest = 0;

	for (size_t i = 1; i < result->n_sides; i++)
		longest = MAX(longest, result->side[i].rtt.min);
	return longest;
}

/*
 * For a while, buffers accept more than the servers get. So the time until those have read
 * everything counts, less the round trip that even an idle cluster needs to report that.
 */
static bool by_offered_rate(struct verdict *verdict,
			    const struct result *result, uint32_t rate)
{
	uint64_t carrying_ns = result->duration_ns - path_rtt_ns(result);
	double offered = (double)rate * carrying_ns / NS_PER_S;

	if (!rate || 100.0 * result->messages < REACHED_PERCENT * offered)
		return false;
	return conclude(verdict, "offered-rate", result->side,
			"%u messages/s were offered, and carried", rate);
}

static bool by_client(struct verdict *verdict, const struct result *result)
{
	const struct side *client = result->side;

	if (client->load.busy < SATURATED_PERCENT)
		return false;
	return conclude(verdict, "processor", client,
			"the client was busy sending for %u %% of the time",
			client->load.busy);
}

/* This precedes by_receiver(): a server is also slow if it gets no processor. */
static bool by_host(struct verdict *verdict, const struct result *result)
{
	for (size_t i = 0; i < result->n_sides; i++) {
		const struct side *side = &result->side[i];

		if (side->load.cpus >= SATURATED_PERCENT)
			return conclude(verdict, "processor", side,
					"the processors of its host were %u %% "
					"busy",
					side->load.cpus);
	}
	return false;
}

static const struct side *busiest_server(const struct result *result)
{
	const struct side *busiest = &result->side[1];

	for (size_t i = 2; i < result->n_sides; i++)
		if (result->side[i].load.busy > busiest->load.busy)
			busiest = &result->side[i];
	return busiest;
}

static bool by_receiver(struct verdict *verdict, const struct result *result)
{
	const struct side *server = busiest_server(result);

	if (server->load.busy < SATURATED_PERCENT)
		return false;
	return conclude(verdict, "receiver", server,
			"it was behind with reading for %u %% of the time",
			server->load.busy);
}

/* One processor receives all datagrams from a peer, and one encrypts those of a node. */
static bool by_kernel(struct verdict *verdict, const struct result *result)
{
	for (size_t i = 0; i < result->n_sides; i++) {
		const struct side *side = &result->side[i];

		if (side->load.kernel >= SATURATED_PERCENT)
			return conclude(verdict, "processor", side,
					"one processor of its host was in the "
					"kernel for %u %% of the time",
					side->load.kernel);
	}
	return false;
}

/*
 * Return the number of items among which one loss limits the rate. A loss halves the
 * window, which then grows by an item in each round trip. So a window of W items
 * takes about W^2 items to recover (Mathis et al., 1997).
 */
static uint64_t items_per_loss(const struct result *result)
{
	double in_flight = (double)result->side->load.items *
			   path_rtt_ns(result) / result->duration_ns;

	return MAX(ITEMS_PER_LOSS, MIN(in_flight * in_flight, UINT32_MAX));
}

/*
 * The node of a server retransmits too, if it forwards the stream or is the sequencer. All
 * are compared with the items of the client, since those are what they delay.
 */
static bool by_loss(struct verdict *verdict, const struct result *result)
{
	const struct side *worst = result->side;
	uint64_t items = result->side->load.items;

	for (size_t i = 1; i < result->n_sides; i++)
		if (result->side[i].load.retransmits > worst->load.retransmits)
			worst = &result->side[i];

	if (worst->load.retransmits < RETRANSMITS_MIN ||
	    worst->load.retransmits < items / items_per_loss(result))
		return false;
	return conclude(verdict, "loss", worst,
			"its node retransmitted %" PRIu64
			" items, while %" PRIu64 " were sent",
			worst->load.retransmits, items);
}

static void by_window(struct verdict *verdict, const struct result *result)
{
	bool by_credit = 2 * result->credit_ns > result->blocked_ns;

	conclude(verdict, "window", result->side,
		 "the messages waited for %s, and nothing else was saturated; "
		 "the path is long, or a link is full",
		 by_credit ? "credit from receive buffers" :
			     "acknowledgements");
}

void find_limit(struct verdict *verdict, const struct result *result,
		const struct perf_options *options)
{
	if (by_offered_rate(verdict, result, options->rate) ||
	    by_client(verdict, result) || by_host(verdict, result) ||
	    by_receiver(verdict, result) || by_kernel(verdict, result) ||
	    by_loss(verdict, result))
		return;
	by_window(verdict, result);
}
