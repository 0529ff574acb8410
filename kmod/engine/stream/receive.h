/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Packets about streams that arrive: items, how far a stream goes, and requests
 * for repairs. Part of stream/, which uses only base/ and wire/.
 */
#ifndef GPE_STREAM_RECEIVE_H
#define GPE_STREAM_RECEIVE_H

#include "gpe.h"
#include "base/set.h"

struct gpe_pkt;
struct gpe_region;
struct gpe_ctx;

void gpe_region_rx_data(struct gpe_ctx *ctx, struct gpe_pkt *pkt);
void gpe_region_rx_status(struct gpe_ctx *ctx, struct gpe_pkt *pkt);
void gpe_region_rx_repair(struct gpe_ctx *ctx, struct gpe_pkt *pkt);
/*
 * May this packet change streams now? Packets with @repair are for a closing
 * epoch, all others for an open one. A packet that may not is counted.
 */
bool gpe_rx_allowed(struct gpe_ctx *ctx, const struct gpe_pkt *pkt,
		    bool repair);
/*
 * The region that a packet is about, which is made if necessary, and the rank
 * of the packet's sender; NULL if the sender or this node is not in it.
 */
struct gpe_region *gpe_rx_region(struct gpe_ctx *ctx, const struct gpe_pkt *pkt,
				 struct gpe_set mask, bool dir, u32 *rank);

#endif /* GPE_STREAM_RECEIVE_H */
