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
 * @bytes: that amount in payload bytes; the window ends at whichever is reached first
 * @ceiling: after a loss, the bound of @items that grows with each round trip
 * @after_loss: the value of @ceiling at the last loss
 * @loss_ns: the time of that loss; 0: it no longer limits @items
 * @base_rtt_ns: the stream's RTT without a queue; 0: unknown
 * @near_base_ns: when an RTT last exceeded that by at most twice the target delay
 */
struct gpe_capacity {
	u32 items;
	u32 bytes;
	u32 ceiling;
	u32 after_loss;
	u64 loss_ns;
	u64 base_rtt_ns;
	u64 near_base_ns;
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

/*
 * The items from gpe_region.tx_next to @last could be sent. Return the last one that may
 * be sent now, or the one before them. The region's timer is set for the rest.
 */
u64 gpe_window_pace_limit(struct gpe_ctx *ctx, struct gpe_region *rgn,
			  u64 last);
/* That many new items have been sent after gpe_window_pace_limit(). */
void gpe_window_pace_sent(struct gpe_region *rgn, u32 items);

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
