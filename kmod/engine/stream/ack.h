/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Acknowledgements of this node's own streams, and what happens when they are
 * missing. Part of stream/, which uses only base/ and wire/.
 */
#ifndef GPE_STREAM_ACK_H
#define GPE_STREAM_ACK_H

#include "gpe.h"
#include "base/set.h"

struct gpe_pkt;
struct gpe_region;
struct gpe_ctx;

void gpe_region_rx_ack(struct gpe_ctx *ctx, struct gpe_pkt *pkt);
void gpe_region_timer(struct gpe_ctx *ctx, struct gpe_region *rgn);
/*
 * These ranks are now reached by another path: what they have not confirmed is
 * repeated at once.
 */
void gpe_region_path_changed(struct gpe_ctx *ctx, struct gpe_set ranks);

#endif /* GPE_STREAM_ACK_H */
