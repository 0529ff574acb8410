/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Flush of a closing epoch. The cut defines which items belong to the epoch;
 * missing items are fetched from the nodes that hold them.
 */
#ifndef GPE_STREAM_CUT_H
#define GPE_STREAM_CUT_H

#include "gpe.h"

struct gpe_cut;
struct gpe_region;
struct gpe_ctx;

/*
 * Describe this node's streams for a Paxos promise: one entry for each stream
 * that has items which other nodes may lack or has had a flush marker in this
 * epoch. Write up to @max entries and return the number needed.
 */
u32 gpe_cut_report(struct gpe_ctx *ctx, struct gpe_cut *cut, u32 max);
/*
 * Apply a proposed cut (the last item of each stream) of @n entries, replacing
 * that of an earlier proposal, and start fetching missing items. Return 0 or
 * -ENOMEM.
 */
int gpe_cut_set(struct gpe_ctx *ctx, const struct gpe_cut *cut, u32 n);
/* Return true if this node has every item of the closing epoch's cut. */
bool gpe_cut_complete(struct gpe_ctx *ctx);
/* If all streams that this node has yet to fetch have one holder, return its rank + 1; else 0. */
u16 gpe_cut_sole_holder(const struct gpe_ctx *ctx);
/* Discard the proposed cut, after promising another Paxos ballot. */
void gpe_cut_clear(struct gpe_ctx *ctx);
/*
 * Send REPAIR requests to the nodes that hold missing items of the cut, a few
 * ranges per stream and round. Return false if the output is full; the next
 * step resumes the round.
 */
bool gpe_cut_fetch(struct gpe_ctx *ctx, struct gpe_region *rgn);
/*
 * A repair for @rgn has arrived. Postpone the next round, because the items that are
 * still missing may be queued behind this one (compare RFC 6298, 5.3).
 */
void gpe_cut_rx_repair(const struct gpe_ctx *ctx, struct gpe_region *rgn);

#endif /* GPE_STREAM_CUT_H */
