/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Total order multicast with a fixed sequencer, which is part of each region's name. */
#ifndef GPE_GROUP_TOTAL_ORDER_H
#define GPE_GROUP_TOTAL_ORDER_H

#include "base/msg.h"
#include "stream/region.h"

/* Append the received @msg to the total order, or queue it until its order record. */
void gpe_order_add(struct gpe_ctx *ctx, struct gpe_region *rgn,
		   struct gpe_msg *msg);
/* Queue the sequencer's order record or total message @msg, and apply it if possible. */
void gpe_order_queue(struct gpe_ctx *ctx, struct gpe_region *rgn,
		     struct gpe_msg *msg);
/* Write the pending order records of the regions in which this node is sequencer. */
void gpe_sequencer_output(struct gpe_ctx *ctx);
/* Apply all remaining order records at the end of an epoch, skipping missing messages. */
void gpe_order_finish(struct gpe_ctx *ctx);
/* Write the pending order records now; false if the window is full or memory short. */
bool gpe_sequencer_flush(struct gpe_ctx *ctx, struct gpe_region *rgn);

/* Have gpe_sequencer_output() look at @rgn, if messages await an order record. */
static inline void gpe_sequencer_schedule(struct gpe_ctx *ctx,
					  struct gpe_region *rgn)
{
	if ((rgn->batch.has_total || rgn->batch.has_safe) &&
	    list_empty(&rgn->seq_work))
		list_add_tail(&rgn->seq_work, &ctx->seq_regions);
}

/* Return the item of the sequencer's stream that completes the ordering of @msg. */
static inline u64 gpe_order_item(const struct gpe_region *rgn,
				 const struct gpe_msg *msg)
{
	if (msg->rank == rgn->sequencer)
		return gpe_msg_last_seq(msg);
	return msg->rec_seq;
}

#endif /* GPE_GROUP_TOTAL_ORDER_H */
