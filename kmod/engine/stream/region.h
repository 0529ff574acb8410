/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Regions. A region is a set of nodes of the current epoch; each of them has a
 * stream of numbered items to all others. Part of stream/, which uses only
 * base/ and wire/.
 */
#ifndef GPE_STREAM_REGION_H
#define GPE_STREAM_REGION_H

#include "gpe.h"
#include "base/epoch.h"
#include "base/ctx.h"

/**
 * struct gpe_stream - the items of one sender to one region
 * @msgs: messages, received or own, until they are both stable and dispatched
 * @hint: the message that was looked up last
 * @cum: all items up to this one are here
 * @next: the first item that is not dispatched yet. An item is dispatched when
 *	the groups or the directory have taken it
 * @stable: the stable mark: every node of the region has all items up to it.
 *	The sender knows it from acknowledgements, the others are told
 * @top: the highest item that is known to exist
 * @marked_change: highest change of a marker that was dispatched
 * @stable_change: highest change of a marker that is stable: all nodes have the
 *	marker and all items before it
 * @unordered: total messages that were dispatched and have no record yet, in
 *	sequence
 * @n_to_order: at the sequencer: how many of these are still to be put into a
 *	record
 * @to_order_safe: one of @n_to_order is safe
 * @n_early: messages that were taken before their turn, and are still beyond
 *	@next
 * @cut: closing epoch: last item that belongs to it; else U64_MAX
 * @holder: closing epoch: rank of a node that holds all items up to @cut
 * @ack_due: an acknowledgement is to be sent now
 * @deferred: the next item waits for a change of the directory, or for memory
 * @unacked: items received since the last acknowledgement
 * @nack_high, @nack_at: from @nack_at on, missing items up to @nack_high are asked for
 */
struct gpe_stream {
	struct list_head msgs;
	struct gpe_msg *hint;
	u64 cum;
	u64 next;
	u64 stable;
	u64 top;
	u64 marked_change;
	u64 stable_change;
	struct list_head unordered;
	u32 n_to_order;
	bool to_order_safe;
	u32 n_early;
	u64 cut;
	u8 holder;
	/* of other senders only */
	bool ack_due;
	bool deferred;
	u32 unacked;
	u64 nack_high;
	u64 nack_at;
};

/**
 * struct gpe_peerack - what another node has said about the own stream
 * @cum: it has all items up to this one
 * @stable: the stable mark that it has confirmed
 * @progress_ns: when one of these grew, or when the node had confirmed everything
 * @nack_high: highest missing item that it has asked for
 * @rtx_cum, @rtx_missing: @cum, and the number of missing items, at the last
 *	repair
 * @backoff: repairs in a row that have changed neither of them
 * @rtx_at: items that were sent again are not repeated before this time
 * @rtx: items to be sent again, @n_rtx ranges. In a closing epoch they
 *	may be of any stream: @rtx.origin is the rank of its sender
 */
struct gpe_peerack {
	u64 cum;
	u64 stable;
	u64 progress_ns;
	u64 nack_high;
	u64 rtx_cum;
	u64 rtx_missing;
	u32 backoff;
	u64 rtx_at;
	u32 n_rtx;
	struct {
		u64 from;
		u64 to;
		u8 origin;
	} rtx[GPE_NACKS_MAX];
};

/**
 * enum gpe_region_pending - what the streams of a region have for the groups
 * @GPE_PENDING_ITEMS: items in sequence, in the streams that gpe_region.ready
 *	names
 * @GPE_PENDING_STABLE: the stable mark of a stream has moved
 * @GPE_PENDING_WINDOW: the own stream has room again
 *
 * Streams only note this. The groups fetch it in the same step, by
 * gpe_dispatch_poll().
 */
enum gpe_region_pending {
	GPE_PENDING_ITEMS = 1,
	GPE_PENDING_STABLE = 2,
	GPE_PENDING_WINDOW = 4,
};

/**
 * struct gpe_region - a set of nodes of the current epoch
 * @rb: in the node's tree, by @mask and @dir
 * @mask: its nodes by rank. Together with @dir this is also the region's id, so
 *	nodes need not agree on one
 * @dir: the directory's region, which carries its log; @mask is all nodes
 * @stream: one for each node in @mask, by gpe_set_index()
 * @ack: for each of these nodes, what it has confirmed of the own stream
 * @pending: enum gpe_region_pending
 * @ready: ranks whose streams have items in sequence that were not taken yet
 * @early: complete messages of order none that have items missing before them,
 *	by gpe_msg.q
 * @recs: items of the total order, not applied yet, in sequence: the
 *	sequencer's records, and its own total messages, which need none
 * @rec_pos: offset of the next entry in the first record of @recs
 * @rec_left: messages that this entry still orders, 0: it was not begun
 * @rec_done: place in the sequencer's stream of the last record that is done
 * @waits: stages that wait for a record, or for something to be stable
 * @mark_change: the change that the next marker in the own stream has to name
 * @closing: stages that wait for markers of this region before they close, by
 *	change
 */
struct gpe_region {
	struct rb_node rb;
	struct list_head all; /* in ctx->regions */
	struct list_head work; /* in ctx->work_regions when it has work */
	struct list_head
		pending_link; /* in ctx->fresh_regions while there are @news */
	struct list_head early;
	u8 pending;
	struct gpe_timer timer;
	struct gpe_set mask;
	struct gpe_set ready;
	u8 self;		/* rank of this node */
	bool dir;
	u32 n;
	struct gpe_stream *stream;
	struct gpe_stream *own; /* of these, the one of this node */
	struct gpe_peerack *ack;

	/* order and markers: only group/ uses these */
	struct list_head recs;
	u32 rec_pos;
	u32 rec_left;
	u64 rec_done;
	struct list_head waits;
	struct list_head seq_work; /* in ctx->seq_regions */
	u64 mark_change;
	struct list_head mark_work; /* in ctx->mark_regions */
	struct list_head closing;

	/* sending the own stream */
	u64 tx_next;		/* first item not yet sent */
	u64 push_seq;		/* items up to this one are not held */
	u64 uncork_at; /* when held items are sent, U64_MAX: none are */
	u64 sent_at;		/* when the last message was numbered */
	u32 burst; /* messages numbered in quick succession, with
				 * none received in between; see
				 * gpe_tx_numbered()
				 */
	u32 inflight_data;	/* numbered and not stable */
	u32 inflight_ctl;
	u32 cwnd;		/* congestion window: items sent, not stable */
	u64 recover;		/* a loss before this item leaves @cwnd as it is */
	u64 srtt_ns;		/* smoothed round trip, 0: no sample yet */
	u64 rto_ns;
	u64 rtt_seq;		/* item being timed, 0: none */
	u64 rtt_sent;
	struct gpe_set status_to; /* ranks to send a STATUS to */
	u64 rto_at;		/* U64_MAX: all is confirmed */
	u64 busy_ns;		/* since when not all is confirmed */
	u64 stall_check_at; /* next look for nodes that confirm nothing */
	u64 ack_at;		/* delayed acknowledgements, U64_MAX: none */

	/* closing epoch: fetching what is missing, in rounds */
	u64 repair_at;		/* when the next round begins, U64_MAX: none */
	struct gpe_set fetched; /* streams that this round is done with */
	u32 n_fetched; /* the same: entries of ctx->early */
	u64 fetch_wait_ns; /* how long answers may take, 0: none missing */
};

static inline struct gpe_stream *gpe_stream(struct gpe_region *rgn, u32 rank)
{
	return &rgn->stream[gpe_set_index(rgn->mask, rank)];
}

/* State of the own stream at @rank, as far as that has confirmed it. */
static inline struct gpe_peerack *gpe_ack_of(struct gpe_region *rgn, u32 rank)
{
	return &rgn->ack[gpe_set_index(rgn->mask, rank)];
}

/* This node's own stream. */
static inline struct gpe_stream *gpe_own_stream(struct gpe_region *rgn)
{
	return rgn->own;
}

/* All ranks of the region but this node's. */
static inline struct gpe_set gpe_others(const struct gpe_region *rgn)
{
	return gpe_set_minus(rgn->mask, gpe_set_of(rgn->self));
}

/*
 * Finds a region, or makes it. NULL: there is no memory, there are too many
 * regions, or this node is not in @mask.
 */
struct gpe_region *gpe_region_get(struct gpe_ctx *ctx, struct gpe_set mask,
				  bool dir);
struct gpe_region *gpe_region_find(struct gpe_ctx *ctx, struct gpe_set mask,
				   bool dir);
/* Is there room to number @n more items now? @ctl: they are control items. */
bool gpe_region_has_window(const struct gpe_region *rgn, u32 n, bool ctl);
/*
 * Acknowledges items of @s at once: views or safe messages wait until something
 * in it is known to be stable.
 */
void gpe_region_quickack(struct gpe_ctx *ctx, struct gpe_region *rgn,
			 struct gpe_stream *s);
/* Frees all regions, since their epoch is over. */
void gpe_region_free_all(struct gpe_ctx *ctx);
/* Notes @news for the groups. */
void gpe_region_set_pending(struct gpe_ctx *ctx, struct gpe_region *rgn,
			    u8 news);
/* Notes that the region has something to send. */
void gpe_region_schedule(struct gpe_ctx *ctx, struct gpe_region *rgn);
/* Sets the region's timer to the earliest of its times. */
void gpe_region_rearm(struct gpe_ctx *ctx, struct gpe_region *rgn);
/* The paths to these ranks, as a mask. */
u64 gpe_paths_of_ranks(const struct gpe_ctx *ctx, struct gpe_set ranks);
/*
 * The retransmission timeout without back-off, ns: three round trips, or a
 * little more than one if round trips are long.
 */
u64 gpe_rto_base(const struct gpe_region *rgn);

#endif /* GPE_STREAM_REGION_H */
