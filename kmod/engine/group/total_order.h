/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Total order in a region. The sequencer, its lowest rank, writes it down in
 * records.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_TOTAL_ORDER_H
#define GPE_GROUP_TOTAL_ORDER_H

#include "gpe.h"
#include "base/ctx.h"
#include "stream/region.h"

/*
 * This node is the sequencer of @rgn: may it write the order now? It needs a
 * lease for that, see detect/lease.c.
 */
static inline bool gpe_may_order(const struct gpe_ctx *ctx,
				 const struct gpe_region *rgn)
{
	return ctx->now < ctx->lease_ns || rgn->n == 1;
}

/*
 * @msg, a total message, has come in its stream: it gets its place in the
 * order, or waits for its record.
 */
void gpe_order_add(struct gpe_ctx *ctx, struct gpe_region *rgn,
		   struct gpe_msg *msg);
/*
 * Carries out the records of @rgn, up to one that orders a message which has
 * not come yet.
 */
void gpe_order_apply(struct gpe_ctx *ctx, struct gpe_region *rgn);
/* Writes the records that are due, where this node is the sequencer. */
void gpe_sequencer_pump(struct gpe_ctx *ctx);
/*
 * Ends an epoch: carries out all records that are left. Messages that have not
 * come will never come, and are skipped.
 */
void gpe_order_finish(struct gpe_ctx *ctx);

#endif /* GPE_GROUP_TOTAL_ORDER_H */
