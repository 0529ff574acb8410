// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The flush protocol for group view changes, and recovery from lost markers.
 *
 * A flush marker (GPE_IT_MARK) carries a directory log index: all nodes of the
 * region have all messages of the views that the log has ended up to that entry,
 * and their order records precede the marker. Only the sequencer writes it:
 *
 *	each node:  log entry -> own items stable -> FLUSHED up the tree
 *	sequencer:  FLUSHED for all -> marker -> stable: the view ends
 *
 * So a change costs a number of datagrams that is linear in the number of nodes.
 * One marker serves all affected groups. GPE_IT_OPEN tells a node that is new in a
 * view that another node has installed it.
 *
 * FLUSHED takes the tree of the sequencer's stream. In a small region, that tree is
 * flat: all nodes report to the sequencer.
 *
 * A marker is lost if an epoch ends and no survivor has it. To detect that,
 * each stage (a view at this node) records its marker dependencies: the log
 * entries that led to it, with the region and nodes of the views that they
 * ended.
 */
#include "group/marker.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/control.h"
#include "wire/value.h"
#include "stream/congestion.h"
#include "stream/receive.h"
#include "stream/region.h"
#include "stream/send.h"
#include "stream/tree.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/total_order.h"

void gpe_marker_schedule(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	list_move_tail(&rgn->mark_work, &ctx->mark_regions);
}

/* Lower @index to what each of @ranks has reported for its subtree. */
static u64 gpe_flushed_by_subtrees(struct gpe_region *rgn, struct gpe_set ranks,
				   u64 index)
{
	u32 rank;

	gpe_set_for_each(rank, ranks)
		index = min(index, gpe_stream(rgn, rank)->tree_index);
	return index;
}

/* Lower @index to what each other node has reported in GPE_IT_FLUSHED. */
static u64 gpe_flushed_by_items(struct gpe_region *rgn, u64 index)
{
	u32 rank;

	gpe_set_for_each(rank, gpe_others(rgn))
		index = min(index,
			    rgn->flushed[gpe_set_index(rgn->mask, rank)]);
	return index;
}

/*
 * Sequencer: write a marker for what all nodes have flushed. Return false to
 * retry. Its own items need no flush, since they precede the marker in its
 * stream.
 */
static bool gpe_marker_write(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	u64 by_tree, by_items, index;
	__be64 w;

	/* Either kind of report, if all nodes have made it, is sufficient. */
	by_tree = gpe_flushed_by_subtrees(rgn, rgn->tree.first_hop,
					  rgn->mark_index);
	by_items = gpe_flushed_by_items(rgn, rgn->mark_index);
	index = max(by_tree, by_items);
	if (index <= rgn->own->flushed_index)
		return true;

	/* The order records of the flushed messages must precede the marker. */
	if (!gpe_sequencer_flush(ctx, rgn))
		return false;

	GPE_ASSERT(index <= ctx->last_index);
	w = cpu_to_be64(index);
	if (!gpe_region_write(ctx, rgn, GPE_IT_MARK, &w, sizeof(w)))
		return false;

	rgn->own->flushed_index = index;
	return true;
}

/*
 * Advance the log index up to which this node has flushed, that is, up to which
 * all its earlier items are stable. If it did not wait for that, a marker could
 * become stable although only failed nodes have a message of the view.
 */
static void gpe_flush_advance(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_stream *own = rgn->own;
	struct gpe_flush *flush = &rgn->flush;

	GPE_ASSERT(own->flushed_index <= flush->index);
	GPE_ASSERT(flush->index <= rgn->mark_index);
	GPE_ASSERT(flush->seq <= own->top);

	while (own->flushed_index < rgn->mark_index) {
		bool in_progress = flush->index != own->flushed_index;

		/*
		 * Fix the item to wait for once, or further messages and log
		 * entries could postpone the flush forever.
		 */
		if (!in_progress) {
			flush->index = rgn->mark_index;
			flush->seq = own->top;
			if (own->stable < flush->seq)
				gpe_tx_request_ack(ctx, rgn);
		}

		if (own->stable < flush->seq)
			return;
		own->flushed_index = flush->index;
	}
}

/*
 * Send FLUSHED up the tree if this node and all its children have flushed
 * further than it last reported. Return false if the output is full.
 */
static bool gpe_flushed_send(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	/* That stream exists, because the sequencer is among the receivers. */
	const struct gpe_stream *s = gpe_stream(rgn, rgn->sequencer);
	u64 index = rgn->own->flushed_index;
	struct gpe_stream_body fields;
	u32 len;
	u8 *p;

	GPE_ASSERT(rgn->sequencer != ctx->ep.self);

	if (s->forward)
		index = gpe_flushed_by_subtrees(rgn, s->forward->children,
						index);
	if (index <= rgn->own->tree_index)
		return true;

	p = gpe_rank_begin(ctx, s->parent, GPE_PK_FLUSHED);
	if (!p)
		return false;

	fields = (struct gpe_stream_body){
		.mask = &rgn->mask,
		.tag = rgn->tag,
		.seq = index,
	};
	len = gpe_wire_body(p, &fields);
	gpe_control_end(ctx, p, len);

	rgn->own->tree_index = index;
	return true;
}

/* The marker is late: report to the sequencer reliably. Return false to retry. */
static bool gpe_flushed_repeat(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	const struct gpe_cut cut = { .region = gpe_region_id(rgn),
				     .marked_index = rgn->own->flushed_index,
				     .rank = rgn->self,
				     .holder = rgn->self };
	u8 content[GPE_INLINE_MAX];

	gpe_cuts_put(content, &cut, 1);
	if (!gpe_region_write(ctx, gpe_region_pair(ctx, rgn->sequencer),
			      GPE_IT_FLUSHED, content, gpe_cuts_len(&cut, 1)))
		return false;

	gpe_count(ctx, GPE_CNT_FLUSH_REPEATS);
	rgn->flush.repeated = cut.marked_index;
	rgn->flush.repeat_at = 0;
	return true;
}

/*
 * Return the time after which a marker is late. A round trip that spanned an outage
 * can raise the retransmission timeout to many seconds, and an idle stream takes no
 * new samples. The group must not wait that long, and a needless report is cheap.
 */
static u64 gpe_marker_timeout(const struct gpe_ctx *ctx,
			      const struct gpe_region *rgn)
{
	u64 timeout = min(2 * gpe_rto_base(rgn), ctx->cfg.detect_ns);

	return max_t(u64, timeout, GPE_CTL_RTX_NS);
}

/*
 * Do this node's part of the flush of @rgn. Return true if nothing remains to
 * be done until gpe_marker_schedule() is called again.
 */
static bool gpe_flush_output(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	u64 marked = gpe_stream(rgn, rgn->sequencer)->marked_index;
	struct gpe_flush *flush = &rgn->flush;

	if (rgn->sequencer == ctx->ep.self)
		return gpe_marker_write(ctx, rgn);

	gpe_flush_advance(ctx, rgn);
	if (!gpe_flushed_send(ctx, rgn))
		return false;

	/*
	 * FLUSHED is not acknowledged, so its loss would stop the group. Unless
	 * the marker arrives within two retransmission timeouts, repeat the
	 * report once, in a stream ("Late marker").
	 */
	if (rgn->own->flushed_index <= max(marked, flush->repeated))
		return true;
	if (!flush->repeat_at)
		flush->repeat_at = ctx->now + gpe_marker_timeout(ctx, rgn);
	if (ctx->now >= flush->repeat_at)
		return gpe_flushed_repeat(ctx, rgn);

	/* Set the region aside until gpe_marker_timer() runs. */
	list_move_tail(&rgn->mark_work, &ctx->mark_waiting);
	gpe_timer_reduce(ctx, &ctx->mark_timer, flush->repeat_at);
	return false;
}

void gpe_marker_timer(struct gpe_ctx *ctx)
{
	list_splice_tail_init(&ctx->mark_waiting, &ctx->mark_regions);
}

void gpe_flushed_rx(struct gpe_ctx *ctx, struct gpe_pkt *pkt)
{
	struct gpe_region *rgn;
	struct gpe_stream *s;

	rgn = gpe_rx_region(ctx, pkt, &pkt->ack.region, false);
	if (!rgn)
		return;
	s = gpe_stream_get(rgn, pkt->rank);
	if (!s)
		return;

	/* FLUSHED has the layout of STATUS, with the log index in @cum. */
	s->tree_index = max(s->tree_index, pkt->ack.cum);
	gpe_marker_schedule(ctx, rgn);
}

bool gpe_flushed_rx_item(struct gpe_ctx *ctx, const struct gpe_msg *msg)
{
	struct gpe_region *rgn;
	struct gpe_cut cut;

	gpe_cut_get(msg->inl, msg->inl_len, &cut);
	if (cut.marked_index > ctx->last_index)
		return false;

	/* The sender dispatches its own item too, and must ignore it. */
	rgn = gpe_region_lookup(ctx, cut.region, false);
	if (!rgn || msg->rank == rgn->self ||
	    !gpe_set_has(rgn->mask, msg->rank))
		return true;

	rgn->flushed[gpe_set_index(rgn->mask, msg->rank)] = cut.marked_index;
	gpe_marker_schedule(ctx, rgn);
	return true;
}

/* Send OPEN to the nodes that are new in @st. A later call retries failures. */
static void gpe_opens_write(struct gpe_ctx *ctx, struct gpe_stage *st)
{
	const struct gpe_w_open open = { .grp_id = cpu_to_be64(st->grp->grp_id),
					 .index = cpu_to_be64(st->index) };
	u32 rank;

	GPE_ASSERT(st->installed);
	GPE_ASSERT(!st->epoch_ended);

	gpe_set_for_each(rank, st->open_to) {
		struct gpe_region *rgn = gpe_region_pair(ctx, rank);

		if (gpe_region_write(ctx, rgn, GPE_IT_OPEN, &open,
				     sizeof(open)))
			gpe_set_del(&st->open_to, rank);
	}
	if (!gpe_set_empty(st->open_to))
		return;

	/* The stage could not finish while its OPEN was queued. */
	list_del_init(&st->open_link);
	gpe_group_schedule(ctx, st->grp);
}

void gpe_markers_send(struct gpe_ctx *ctx)
{
	struct gpe_region *rgn, *next;
	struct gpe_stage *st, *st_next;

	list_for_each_entry_safe(rgn, next, &ctx->mark_regions, mark_work)
		if (gpe_flush_output(ctx, rgn))
			list_del_init(&rgn->mark_work);

	list_for_each_entry_safe(st, st_next, &ctx->opens, open_link)
		gpe_opens_write(ctx, st);
}

static void gpe_marker_deps_remove(struct gpe_marker_deps *deps, u32 i)
{
	GPE_ASSERT(i < deps->n);

	deps->n--;
	memmove(&deps->dep[i], &deps->dep[i + 1],
		(deps->n - i) * sizeof(deps->dep[0]));
}

void gpe_marker_deps_add(struct gpe_ctx *ctx, struct gpe_group *grp, u64 index)
{
	const struct gpe_stage *cur = gpe_stage_current(ctx, grp);
	struct gpe_marker_deps *deps = &grp->marker_deps;
	u64 installed_index = cur ? cur->index : 0;
	u32 i;

	if (deps->n)
		GPE_ASSERT(deps->dep[deps->n - 1].index < index);

	/*
	 * Replace an earlier entry with the same nodes and region. Both markers
	 * travel in one stream, so if the earlier is lost, the later is too.
	 */
	for (i = 0; i < deps->n; i++) {
		if (gpe_set_equal(deps->dep[i].prev_mask, grp->member_nodes) &&
		    !gpe_region_id_cmp(deps->dep[i].prev_region, grp->region)) {
			gpe_marker_deps_remove(deps, i);
			break;
		}
	}

	/*
	 * If the table is full, evict the oldest entry. Until its view is
	 * installed, its marker may still be lost, and no later stage would
	 * record that. So this node sends no multicast until then.
	 */
	if (deps->n == GPE_MARKER_DEPS) {
		if (deps->dep[0].index > installed_index)
			grp->evicted_dep = deps->dep[0].index;
		gpe_marker_deps_remove(deps, 0);
	}

	GPE_ASSERT(deps->n < GPE_MARKER_DEPS);
	deps->dep[deps->n++] = (struct gpe_marker_dep){
		.index = index,
		.prev_region = grp->region,
		.prev_mask = grp->member_nodes,
	};
}

/*
 * Return true if no surviving node has received the flush marker of @region for
 * directory log entry @index.
 */
static bool gpe_marker_lost(const struct gpe_opening *op,
			    struct gpe_region_id region, u64 index)
{
	const struct gpe_cut key = { .region = region,
				     .rank = gpe_sequencer(region) };
	const struct gpe_cut *cut;

	/*
	 * All nodes have finished the views that ended up to the floor, so the
	 * Paxos promises omit their markers.
	 */
	if (index <= op->floor)
		return false;

	/* A stream is absent if no survivor has a later marker from it. */
	cut = bsearch(&key, op->cut, op->n_cut, sizeof(key), gpe_cut_cmp);
	return !cut || cut->marked_index < index;
}

/*
 * If a marker is lost, and the view that it closes has a survivor, then no node
 * has finished that view. So no survivor has delivered a message of a later
 * view. Those of failed nodes may depend on lost messages, and are void ("Lost
 * markers" in kmod/docs/protocol.rst).
 *
 * Entries evicted from @st->marker_deps do not matter: a node that sent in @st
 * had installed their views, so their markers are not lost.
 */
struct gpe_set gpe_marker_void_senders(const struct gpe_stage *st,
				       const struct gpe_opening *op)
{
	u32 i;

	GPE_ASSERT(st->epoch_ended);

	for (i = 0; i < st->marker_deps.n; i++) {
		const struct gpe_marker_dep *dep = &st->marker_deps.dep[i];

		if (gpe_set_intersects(dep->prev_mask, op->survivors) &&
		    gpe_marker_lost(op, dep->prev_region, dep->index))
			return gpe_set_minus(st->mask, op->survivors);
	}
	return GPE_SET_NONE;
}
