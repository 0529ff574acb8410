/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* ACK processing and retransmission timeout for this node's own streams. */
#ifndef GPE_STREAM_ACK_H
#define GPE_STREAM_ACK_H

#include "base/set.h"

struct gpe_pkt;
struct gpe_region;
struct gpe_ctx;

void gpe_region_rx_ack(struct gpe_ctx *ctx, struct gpe_pkt *pkt);
void gpe_region_timer(struct gpe_ctx *ctx, struct gpe_region *rgn);
/* After a path failover to @ranks, start loss recovery without delay. */
void gpe_region_path_changed(struct gpe_ctx *ctx, struct gpe_set ranks);

#endif /* GPE_STREAM_ACK_H */
