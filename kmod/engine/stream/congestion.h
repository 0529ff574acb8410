/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Congestion window and retransmission timeout of this node's streams. */
#ifndef GPE_STREAM_CONGESTION_H
#define GPE_STREAM_CONGESTION_H

#include "gpe.h"

struct gpe_region;
struct gpe_ctx;

/* Return the retransmission timeout without backoff, in ns. */
u64 gpe_rto_base(const struct gpe_region *rgn);
/* Return true if the measured @rtt is so far below @estimate that it refutes it. */
bool gpe_rtt_obsolete(const struct gpe_ctx *ctx, u64 estimate, u64 rtt);
/* New items are about to be sent, and no earlier one is in flight. */
void gpe_cc_restart(const struct gpe_ctx *ctx, struct gpe_region *rgn);
/* All receivers have acknowledged the items after @from, up to @to. */
void gpe_cc_acked(struct gpe_ctx *ctx, struct gpe_region *rgn, u64 from,
		  u64 to);
/* The receiver @rank has reported item @seq as lost. */
void gpe_cc_lost(const struct gpe_ctx *ctx, struct gpe_region *rgn, u32 rank,
		 u64 seq);
/* The retransmission timer has expired while items were unacknowledged. */
void gpe_cc_timeout(struct gpe_region *rgn);

#endif /* GPE_STREAM_CONGESTION_H */
