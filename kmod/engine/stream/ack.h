/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* ACK processing and retransmission timeout for this node's own streams. */
#ifndef GPE_STREAM_ACK_H
#define GPE_STREAM_ACK_H

#include "base/set.h"

struct gpe_pkt;
struct gpe_region;
struct gpe_stream;
struct gpe_ctx;

void gpe_region_rx_ack(struct gpe_ctx *ctx, struct gpe_pkt *pkt);
/*
 * A delivery at this node waits for the commit point of @s to reach item @seq, which
 * other nodes may not know. Have the sender collect the ACKs and announce it now.
 */
void gpe_commit_request(struct gpe_ctx *ctx, struct gpe_region *rgn,
			struct gpe_stream *s, u64 seq);
/*
 * Make @s stable up to gpe_stream.safe_end. Each node of @rgn does that when it has
 * delivered the safe message, so the stream needs neither ACKs nor an announcement.
 */
void gpe_ack_implicit(struct gpe_ctx *ctx, struct gpe_region *rgn,
		      struct gpe_stream *s);
void gpe_region_timer(struct gpe_ctx *ctx, struct gpe_region *rgn);
/* After a path failover to @ranks, start loss recovery without delay. */
void gpe_region_path_changed(struct gpe_ctx *ctx, struct gpe_set ranks);

#endif /* GPE_STREAM_ACK_H */
