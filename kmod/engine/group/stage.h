/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * A stage holds the hold-back queues of one group view at this node, within one
 * epoch. Messages wait in the stage until their ordering allows delivery.
 */
#ifndef GPE_GROUP_STAGE_H
#define GPE_GROUP_STAGE_H

#include "gpe.h"
#include "base/set.h"
#include "group/marker.h"

/* Where a view is in the current epoch. */
struct gpe_place {
	struct gpe_set mask; /* nodes with members or clients */
	struct gpe_set members; /* nodes with members */
	bool widespread; /* see gpe_is_widespread() */
	struct gpe_region_id region; /* the region that carries its multicasts */
};

/* Per-sender state of a stage. Positions are sequence numbers in the sender's stream. */
struct gpe_sender {
	struct gpe_stage *stage;
	struct list_head q; /* held back: fifo and stronger, in send order */
	u64 delivered; /* end of the last message delivered from q */
	/* Vector clock entry: end of the last causal or stronger delivery. */
	u64 vclock;
	u64 vclock_rec; /* the order record of that message, or 0 */
	/* @delivered when a safe message became next in the total order. */
	u64 safe_seq;
};

/*
 * The hold-back queues and delivery state of one group view at this node. Ranks
 * are those of @epoch. An order record, in which the sequencer publishes the
 * total order, is named by its sequence number. A stage without @view is an end
 * stage: it only reports a view to a node that has no member in it.
 */
struct gpe_stage {
	struct list_head list; /* on gpe_group.stages, oldest first */
	/* On gpe_region.closing while the view waits for its flush marker. */
	struct list_head closing;
	struct gpe_group *grp;
	struct gpe_view *view;

	/* Preallocated records, delivered on installation; the node view first. */
	struct gpe_view_rec *view_rec;
	struct list_head xfer_recs; /* struct gpe_xfer_rec, after view_rec */
	struct gpe_nodes_rec *nodes_rec;

	struct gpe_vid vid; /* view id in its messages; gpe_view.stamp */
	struct gpe_vid visible_vid; /* view id that members see */
	u64 epoch;
	u64 index; /* directory log index; 0: view began with the epoch */
	struct gpe_set mask; /* nodes with members in the view */
	u32 dense; /* gpe_set_dense() of @mask */
	struct gpe_region_id region; /* the region that carries its messages */
	struct gpe_set prev_mask; /* nodes of the previous view in this epoch */
	bool same_view; /* members see no view: only epoch or class changed */
	bool epoch_ended; /* the epoch is over: nothing more will arrive */
	bool installed; /* the view is delivered, so its messages may follow */
	bool prev_done; /* the previous view has ended here, or OPEN says so */
	/* Rank whose commit point must reach @wait_seq, or GPE_NO_RANK. */
	u16 wait_rank;
	struct list_head open_link; /* on ctx->opens while our OPEN is queued */
	/* On gpe_region.waits, for @wait_order or @wait_seq. */
	struct list_head wait;
	u64 wait_order; /* awaited order record, or U64_MAX */
	u64 wait_seq;
	u64 closing_index; /* directory log index that ended the view, or 0 */
	struct gpe_set open_to; /* new nodes to which OPEN is yet to be sent */

	u64 position; /* number of multicasts delivered in the view */
	u64 n_safe; /* number of safe messages among them */
	struct gpe_set ready; /* indexes in sender[] with a non-empty queue */
	struct gpe_set vclock_dirty; /* vclocks changed since our last send */
	/* Ranks with fifo or causal deliveries that a node may lack. */
	struct gpe_set unstable;
	u64 order_delivered; /* last order record of a delivered message */
	u64 order_end; /* if epoch_ended: last order record of the region */
	u64 credit_left; /* promised to the nodes that leave with this view */
	u32 backlog; /* bytes charged to gpe_ctx.backlog, including the view */
	u32 n_msgs; /* number of queued messages */
	const struct gpe_msg *next_safe; /* safe message at the head of total_q */
	struct list_head total_q; /* sequenced messages, in total order */
	struct list_head unicast_q; /* unicasts waiting for the view */
	u64 lossy_sent; /* number of best-effort multicasts sent */
	/* Earlier view changes whose flush markers this view depends on. */
	struct gpe_marker_deps marker_deps;
	struct gpe_sender sender[]; /* one per node in mask, by gpe_set_index() */
};

/* Return the state of node @rank in @st. */
static inline struct gpe_sender *gpe_sender_of(struct gpe_stage *st, u32 rank)
{
	GPE_ASSERT(gpe_set_has(st->mask, rank));
	return &st->sender[gpe_set_index_dense(st->mask, st->dense, rank)];
}

/*
 * Schedule the groups that waited for all nodes of @rgn to acknowledge items.
 */
void gpe_stages_stable(struct gpe_ctx *ctx, struct gpe_region *rgn);
/* Dequeue @msg from @st. The stage's reference passes to the caller. */
void gpe_stage_del(struct gpe_stage *st, struct gpe_msg *msg);
/* Allocate the record that reports @view to local sockets. NULL if out of memory. */
struct gpe_view_rec *gpe_view_rec_new(struct gpe_ctx *ctx,
				      struct gpe_view *view);
/* Drop the messages in @list, a queue of @st, without delivering them. */
void gpe_stage_purge(struct gpe_ctx *ctx, struct gpe_stage *st,
		     struct list_head *list);
/* Return the oldest, or the newest, stage of @grp; NULL if it has none. */
struct gpe_stage *gpe_stage_first(const struct gpe_group *grp);
struct gpe_stage *gpe_stage_last(struct gpe_group *grp);
/*
 * Schedule the stages whose awaited order record or ACKs in @rgn have arrived.
 */
void gpe_stages_wake(struct gpe_ctx *ctx, struct gpe_region *rgn);
/* Stop @st waiting for the sequencer's order record or for acknowledgements. */
void gpe_stage_wait_cancel(struct gpe_stage *st);
/*
 * Allocate hold-back queues for @view; if this node has no member in @place, the
 * stage is an end stage. With @event, the view is delivered to the local sockets
 * on installation. Return NULL if out of memory.
 */
struct gpe_stage *gpe_stage_new(struct gpe_ctx *ctx, struct gpe_group *grp,
				struct gpe_view *view,
				const struct gpe_place *place, bool event);
void gpe_stage_free(struct gpe_ctx *ctx, struct gpe_stage *st);
/* Return the stage of this epoch for messages sent in view @vid, or NULL. */
struct gpe_stage *gpe_stage_find(const struct gpe_ctx *ctx,
				 const struct gpe_group *grp,
				 const struct gpe_vid *vid);
/* Return the installed stage of the current epoch that is being delivered, or NULL. */
struct gpe_stage *gpe_stage_current(const struct gpe_ctx *ctx,
				    const struct gpe_group *grp);
/* Queue @msg in @st, taking a reference. */
void gpe_stage_add(struct gpe_stage *st, struct gpe_msg *msg);

#endif /* GPE_GROUP_STAGE_H */
