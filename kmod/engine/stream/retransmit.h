/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Lost items: when a receiver asks for them, and when the sender sends them
 * again. Part of stream/, which uses only base/ and wire/.
 */
#ifndef GPE_STREAM_RETRANSMIT_H
#define GPE_STREAM_RETRANSMIT_H

#include "gpe.h"

struct gpe_peerack;
struct gpe_pkt_ack;
struct gpe_range;
struct gpe_region;
struct gpe_ctx;
struct gpe_stream;

/*
 * Is it time to ask for missing items of @s? If not yet, gpe_region.ack_at is
 * set to that time.
 *
 * An item that is missing may only have been overtaken by later ones, as
 * happens in networks with several lanes. So it is asked for when the gap has
 * lasted for GPE_REORDER_NS (RFC 8985, section 6.2).
 */
bool gpe_nack_due(struct gpe_ctx *ctx, struct gpe_region *rgn,
		  struct gpe_stream *s);
/*
 * The items to ask for now, in at most GPE_NACKS_MAX ranges; returns how many.
 */
u32 gpe_nack_list(struct gpe_ctx *ctx, struct gpe_region *rgn, u32 rank,
		  struct gpe_range *r);
/* Another node says which items of the own stream it is missing. */
void gpe_rx_nacks(struct gpe_ctx *ctx, struct gpe_region *rgn,
		  struct gpe_peerack *pa, const struct gpe_pkt_ack *ack);
/* Items of the stream of @origin are to be sent again to the node of @pa. */
void gpe_rtx_add(struct gpe_peerack *pa, u64 from, u64 to, u8 origin);

#endif /* GPE_STREAM_RETRANSMIT_H */
