/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Pacing of all data to a node, and the window of best-effort messages. */
#ifndef GPE_STREAM_PACE_H
#define GPE_STREAM_PACE_H

#include "base/ctx.h"

struct gpe_pkt;

/* Return true if a flow may send, given its last result of gpe_pace_sent(). */
static inline bool gpe_pace_due(const struct gpe_ctx *ctx, u64 at)
{
	return at <= ctx->now + GPE_PACE_BURST_NS;
}

/* Account for @bytes sent to each of @ranks. Return when the flow is due again. */
u64 gpe_pace_sent(struct gpe_ctx *ctx, struct gpe_set ranks, u32 bytes);
/*
 * Request a REPORT from each of @ranks, unless one was requested recently.
 * @backlog: the caller has more data than it may send now.
 */
void gpe_pace_poll(struct gpe_ctx *ctx, struct gpe_set ranks, bool backlog);
/* Like gpe_pace_poll(), before a retransmission to node @rank. */
void gpe_pace_retransmit(struct gpe_ctx *ctx, u32 rank, bool backlog);
/* Return the subset of @ranks that may be sent a best-effort datagram of @bytes. */
struct gpe_set gpe_pace_lossy(struct gpe_ctx *ctx, struct gpe_set ranks,
			      u32 bytes);
void gpe_pace_rx_report(struct gpe_ctx *ctx, const struct gpe_pkt *pkt);

#endif /* GPE_STREAM_PACE_H */
