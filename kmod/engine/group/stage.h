/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * A stage is a view of a group on this node, within one epoch. Messages wait in
 * it until they can be delivered.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_STAGE_H
#define GPE_GROUP_STAGE_H

#include "gpe.h"
#include "base/set.h"
#include "group/marker.h"

struct gpe_group;
struct gpe_region;
struct gpe_ctx;
struct gpe_stream;
struct gpe_lossy_seq;

/**
 * struct gpe_sender - a node that sends in a stage
 * @stage: the stage
 * @q: its messages of order fifo and above that wait, in the order sent
 * @delivered: item of its stream where the last message delivered from @q ends
 * @vclock: the same for messages of order causal and above
 * @safe_seq: value of @delivered when gpe_stage.next_safe became the next message
 */
struct gpe_sender {
	struct gpe_stage *stage;
	struct list_head q;
	u64 delivered;
	u64 vclock;
	u64 safe_seq;
};

/**
 * struct gpe_stage - a view of a group on this node, within one epoch
 * @list: in gpe_group.stages; the first stage is the one being delivered
 * @closing: in gpe_region.closing while it waits for markers of @closing_index
 * @view: NULL in an end stage: this node has left the group
 * @epoch: the epoch whose ranks the sets use
 * @index: change that made the view, 0: the view began with the epoch
 * @mask: nodes with members in the view
 * @region: the nodes of the region that carries its messages
 * @prev_mask: nodes of the view before; empty if that was of an earlier epoch
 * @vid: what its messages are stamped with, see gpe_view.stamp
 * @visible_vid: id of the view, as members are told it
 * @silent: the same members as before, which are not told of it: an epoch has
 *	begun, or clients have come or gone
 * @has_members: this node has members in the view, not just clients
 * @epoch_ended: its epoch has ended: no more messages, markers or OPENs will come
 * @closing_index: change that ended the view, 0: none has
 * @opens: ranks that have sent OPEN for @index
 * @open_sent: this node has sent OPEN, or is about to
 * @has_safe: a safe message has come, so every node of the view sends OPEN
 * @installed: members have the view, and its messages may be delivered
 * @ready: indices in @sender of the nodes whose queue is not empty
 * @vclock_dirty: ranks of the senders of whom messages of order causal or above were
 *	delivered since this node has sent its last vector
 * @prev_done: this node has finished the stage before
 * @order_last: item of the last record that ordered a message of this stage
 * @order_delivered: item of the last record that ordered a delivered message
 * @order_end: if @epoch_ended: item of the last record of the region
 * @open_link: in ctx->opens while the OPEN of this view is to be sent
 * @wait: in gpe_region.waits while it waits for @wait_order or @wait_seq
 * @wait_order: waits for this record, U64_MAX: for none
 * @wait_rank: waits until the stream of this rank is stable up to @wait_seq,
 *	GPE_NO_PATH: for none
 * @backlog: bytes with which it counts in gpe_ctx.backlog, its view included
 * @n_msgs: number of messages in this stage
 * @next_safe: the safe message that is next in total order
 * @total_q: messages that have their place in the total order, in that order
 * @unicast_q: messages to one member that wait for the view
 * @unordered_q: messages of order none
 * @lossy_seq: what lossy.c counts; NULL: no such message yet
 * @marker_deps: gpe_group.marker_deps as of @index
 * @sender: one for each node in @mask, by gpe_set_index()
 */
struct gpe_stage {
	struct list_head list;
	struct list_head closing;
	struct gpe_group *grp;
	struct gpe_view *view;
	struct gpe_view_rec *view_rec; /* allocated ahead of installing */
	struct list_head xfer_recs; /* struct gpe_xfer_rec, delivered behind it */
	struct gpe_nodes_rec *nodes_rec; /* comes before all else of this stage */
	struct gpe_vid vid;
	struct gpe_vid visible_vid;
	u64 epoch;
	u64 index;
	struct gpe_set mask;
	struct gpe_set region;
	struct gpe_set prev_mask;
	bool silent;
	bool has_members;
	bool epoch_ended;
	bool installed;
	bool prev_done;
	bool open_sent;
	bool has_safe;
	u8 wait_rank;
	struct list_head open_link;
	struct list_head wait;
	u64 wait_order;
	u64 wait_seq;
	u64 closing_index;
	struct gpe_set opens;
	u64 position;
	struct gpe_set ready;
	struct gpe_set vclock_dirty;
	u64 order_last;
	u64 order_delivered;
	u64 order_end;
	u32 backlog;
	u32 n_msgs;
	const struct gpe_msg *next_safe;
	struct list_head total_q;
	struct list_head unicast_q;
	struct list_head unordered_q;
	struct gpe_lossy_seq *lossy_seq;
	struct gpe_marker_deps marker_deps;
	struct gpe_sender sender[];
};

/* More of a stream of @rgn is stable: looks at groups that waited for it. */
void gpe_stages_stable(struct gpe_ctx *ctx, struct gpe_region *rgn);
/* Frees all stages of @grp, and the messages in them. */
void gpe_stages_free(struct gpe_ctx *ctx, struct gpe_group *grp);
/* Takes @msg out of its stage. The caller gets the stage's reference to it. */
void gpe_stage_del(struct gpe_stage *st, struct gpe_msg *msg);
/* The last stage of @grp, or NULL. */
struct gpe_stage *gpe_stage_last(struct gpe_group *grp);
/* Queues OPEN for the other nodes, once, if the view is installed here. */
void gpe_stage_queue_open(struct gpe_ctx *ctx, struct gpe_stage *st);
/*
 * Looks at the stages that waited for a record of @rgn, or for one of its
 * streams to become stable, if that has come.
 */
void gpe_stages_wake(struct gpe_ctx *ctx, struct gpe_region *rgn);
/* Lets @st wait until record @rec of @rgn is done. */
void gpe_stage_wait_order(struct gpe_stage *st, struct gpe_region *rgn,
			  u64 rec);
/* @st waits for nothing any more. */
void gpe_stage_wait_cancel(struct gpe_stage *st);
/*
 * @event: members are told of the view. If @mask is empty it is an end stage,
 * which has no gpe_stage.view and takes no messages. NULL without memory.
 */
struct gpe_stage *gpe_stage_new(struct gpe_ctx *ctx, struct gpe_group *grp,
				struct gpe_view *view, struct gpe_set mask,
				struct gpe_set region, bool event);
/*
 * Members are told the node view at the place where @st begins. False without
 * memory.
 */
bool gpe_stage_add_nodes_rec(struct gpe_ctx *ctx, struct gpe_stage *st);
void gpe_stage_free(struct gpe_ctx *ctx, struct gpe_stage *st);
/* The stage of view @vid in the current epoch, or NULL. */
struct gpe_stage *gpe_stage_find(const struct gpe_ctx *ctx,
				 const struct gpe_group *grp,
				 const struct gpe_vid *vid);
/* The stage whose messages are delivered to members now, or NULL. */
struct gpe_stage *gpe_stage_current(const struct gpe_ctx *ctx,
				    const struct gpe_group *grp);
/* Puts @msg into @st, with a reference of its own. */
void gpe_stage_add(struct gpe_stage *st, struct gpe_msg *msg);

#endif /* GPE_GROUP_STAGE_H */
