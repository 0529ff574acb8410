/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Autotuning: how much data a path holds, for the size of windows and buffers. */
#ifndef GPE_STREAM_AUTOTUNE_H
#define GPE_STREAM_AUTOTUNE_H

#include "gpe.h"

struct gpe_ctx;
struct gpe_region;

/**
 * struct gpe_capacity - what this node's stream needs in flight to fill its path
 * @items: that amount, at most GPE_WINDOW_MAX; 0: unknown
 * @bytes: the payload of so many message fragments, at their present size
 * @ceiling: after a loss, the bound of @items that grows with each round trip
 * @after_loss: the value of @ceiling at the last loss
 * @loss_ns: the time of that loss; 0: it no longer limits @items
 * @base_rtt_ns: the stream's RTT without a queue of its own data
 */
struct gpe_capacity {
	u32 items;
	u32 bytes;
	u32 ceiling;
	u32 after_loss;
	u64 loss_ns;
	u64 base_rtt_ns;
};

/**
 * struct gpe_read_rate - measures how fast programs read
 * @bytes: read since @since_ns; the owner adds to it
 * @since_ns: start of the present sample
 * @end_ns: its earliest end
 */
struct gpe_read_rate {
	u64 bytes;
	u64 since_ns;
	u64 end_ns;
};

/* New items are sent, and no earlier one is in flight. Call before they are timed. */
void gpe_capacity_restart(const struct gpe_ctx *ctx, struct gpe_region *rgn);
/* The timed item was acknowledged after @rtt ns, with @in_flight items sent by then. */
void gpe_capacity_sample(const struct gpe_ctx *ctx, struct gpe_region *rgn,
			 u32 in_flight, u64 rtt);
/* The stream has lost data. Call at most once for each window of data. */
void gpe_capacity_lost(const struct gpe_ctx *ctx, struct gpe_region *rgn);

/**
 * gpe_read_rate_sample() - end a sample of the read rate, and begin the next
 * @ctx: the node; its clock must have reached @rate->end_ns
 * @rate: the measurement
 * @period_ns: the time for which a buffer has to last, usually a round trip
 *
 * Return: the bytes that are read in @period_ns at the rate of the sample, rounded up
 * to a power of two so that buffers grow in few steps; at most GPE_BUFFER_MAX.
 */
u32 gpe_read_rate_sample(const struct gpe_ctx *ctx, struct gpe_read_rate *rate,
			 u64 period_ns);

#endif /* GPE_STREAM_AUTOTUNE_H */
