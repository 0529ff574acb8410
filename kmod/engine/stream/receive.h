/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Receive path of streams: DATA, STATUS and REPAIR packets. */
#ifndef GPE_STREAM_RECEIVE_H
#define GPE_STREAM_RECEIVE_H

#include "base/epoch.h"

struct gpe_pkt;
struct gpe_region;
struct gpe_stream;

/* @pkt was decoded from @ev. The caller accounts for the datagrams in @ev->taken. */
void gpe_region_rx_data(struct gpe_ctx *ctx, struct gpe_pkt *pkt,
			struct gpe_ev_packet *ev);
void gpe_region_rx_status(struct gpe_ctx *ctx, struct gpe_pkt *pkt);
void gpe_region_rx_repair(struct gpe_ctx *ctx, struct gpe_pkt *pkt);
/* Record that all nodes have applied the stream @s of another node up to @stable. */
void gpe_rx_stable(struct gpe_ctx *ctx, struct gpe_region *rgn,
		   struct gpe_stream *s, u64 stable);
/*
 * Find or create the region of @pkt. Return NULL, and count the packet as dropped,
 * if the sender or this node is not in the region, or if the packet may not change
 * streams now: @repair packets are valid only while the epoch is closing, all
 * others only while it is open.
 */
struct gpe_region *gpe_rx_region(struct gpe_ctx *ctx, const struct gpe_pkt *pkt,
				 const struct gpe_region_id *id, bool repair);

#endif /* GPE_STREAM_RECEIVE_H */
