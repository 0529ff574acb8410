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
#include "group/stage.h"
#include "group/table.h"

void gpe_marker_schedule(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	list_move_tail(&rgn->mark_work, &ctx->mark_regions);
}

/* Lower @index to what each of @ranks has reported, for its @subtree or itself. */
static u64 gpe_flushed_min(struct gpe_region *rgn, struct gpe_set ranks,
			   bool subtree, u64 index)
{
	u32 rank;

	gpe_set_for_each(rank, ranks)
		index = min(
			index,
			subtree ? gpe_stream(rgn, rank)->tree_index :
				  rgn->flushed[gpe_set_index(rgn->mask, rank)]);
	return index;
}

/* Sequencer: write a marker for what all nodes have flushed. Return false to retry. */
static bool gpe_marker_write(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	u64 index = rgn->mark_index;
	__be64 w;

	index = max(gpe_flushed_min(rgn, rgn->tree.first_hop, true, index),
		    gpe_flushed_min(rgn, gpe_others(rgn), false, index));
	if (index <= rgn->own->flushed_index)
		return true;
	w = cpu_to_be64(index);
	if (!list_empty(&rgn->seq_work) ||
	    !gpe_region_write(ctx, rgn, GPE_IT_MARK, &w, sizeof(w)))
		return false;
	rgn->own->flushed_index = index;
	return true;
}

/*
 * Advance the log index up to which this node's stream is flushed. The item to wait
 * for is fixed once, or further messages and log entries could postpone it forever.
 */
static void gpe_flush_advance(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_stream *own = rgn->own;
	struct gpe_flush *flush = &rgn->flush;

	while (own->flushed_index < rgn->mark_index) {
		if (flush->index == own->flushed_index) {
			flush->index = rgn->mark_index;
			flush->seq = own->top;
			/* STATUS spares the wait for delayed ACKs. */
			if (own->stable < flush->seq) {
				rgn->status_to = rgn->receivers;
				gpe_tx_uncork(ctx, rgn);
			}
		}
		if (own->stable < flush->seq)
			break;
		own->flushed_index = flush->index;
	}
}

/* Report up the tree if the subtree has advanced. Return false if the output is full. */
static bool gpe_flushed_send(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	u32 parent = rgn->tree.parent;
	u32 to = parent == GPE_NO_RANK ? rgn->sequencer : parent;
	u64 index = gpe_flushed_min(rgn, rgn->tree.children, true,
				    rgn->own->flushed_index);
	u8 *p;

	if (index <= rgn->own->tree_index)
		return true;
	p = gpe_rank_begin(ctx, to, GPE_PK_FLUSHED);
	if (!p)
		return false;
	gpe_control_end(ctx, p,
			gpe_wire_body(p, rgn->mask, index, 0, 0, rgn->tag,
				      false, 0));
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

/* Do this node's part of the flush of @rgn. Return true if it needs no further look. */
static bool gpe_flush_output(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	u64 marked = gpe_stream(rgn, rgn->sequencer)->marked_index;
	struct gpe_flush *flush = &rgn->flush;

	if (rgn->sequencer == ctx->ep.self)
		return gpe_marker_write(ctx, rgn);
	gpe_flush_advance(ctx, rgn);
	if (!gpe_flushed_send(ctx, rgn))
		return false;
	if (rgn->own->flushed_index <= max(marked, flush->repeated))
		return true;
	if (!flush->repeat_at)
		flush->repeat_at = ctx->now + max_t(u64, GPE_CTL_RTX_NS,
						    2 * gpe_rto_base(rgn));
	if (ctx->now >= flush->repeat_at)
		return gpe_flushed_repeat(ctx, rgn);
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
	s = rgn ? gpe_stream_get(rgn, pkt->rank) : NULL;
	if (!s)
		return;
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
	rgn = gpe_region_lookup(ctx, cut.region, false);
	if (rgn && msg->rank != rgn->self &&
	    gpe_set_has(rgn->mask, msg->rank)) {
		rgn->flushed[gpe_set_index(rgn->mask, msg->rank)] =
			cut.marked_index;
		gpe_marker_schedule(ctx, rgn);
	}
	return true;
}

static void gpe_opens_write(struct gpe_ctx *ctx, struct gpe_stage *st)
{
	const struct gpe_w_open open = { .grp_id = cpu_to_be64(st->grp->grp_id),
					 .index = cpu_to_be64(st->index) };
	u32 rank;

	gpe_set_for_each(rank, st->open_to)
		if (gpe_region_write(ctx, gpe_region_pair(ctx, rank),
				     GPE_IT_OPEN, &open, sizeof(open)))
			gpe_set_del(&st->open_to, rank);
	if (!gpe_set_empty(st->open_to))
		return;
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

/*
 * The entry replaces an earlier entry with the same nodes and region: their flush
 * markers travel in the same stream, so if the earlier marker is lost, the
 * marker for @index is lost too.
 */
void gpe_marker_deps_add(struct gpe_ctx *ctx, struct gpe_group *grp, u64 index)
{
	const struct gpe_stage *cur = gpe_stage_current(ctx, grp);
	struct gpe_marker_deps *deps = &grp->marker_deps;
	u32 i;

	for (i = 0; i < deps->n; i++)
		if (gpe_set_equal(deps->dep[i].prev_mask, grp->mask) &&
		    !gpe_region_id_cmp(deps->dep[i].prev_region, grp->region))
			break;
	if (i == GPE_MARKER_DEPS) {
		i = 0;
		if (deps->dep[0].index > (cur ? cur->index : 0))
			grp->evicted_dep = deps->dep[0].index;
	}
	if (i < deps->n) {
		deps->n--;
		memmove(&deps->dep[i], &deps->dep[i + 1],
			(deps->n - i) * sizeof(deps->dep[0]));
	}
	deps->dep[deps->n++] =
		(struct gpe_marker_dep){ index, grp->region, grp->mask };
}

/*
 * Return true if no surviving node has received the flush marker of @region for
 * directory log entry @index. A stream is absent from the cut (@op->cut) if no
 * survivor has received a marker above the floor from it.
 */
static bool gpe_marker_lost(const struct gpe_opening *op,
			    struct gpe_region_id region, u64 index)
{
	const struct gpe_cut key = { .region = region,
				     .rank = gpe_sequencer(region) };
	const struct gpe_cut *cut =
		bsearch(&key, op->cut, op->n_cut, sizeof(key), gpe_cut_cmp);

	return index > op->floor && (!cut || cut->marked_index < index);
}

/*
 * See "Lost markers" in kmod/docs/protocol.rst.
 *
 * Entries evicted from @st->marker_deps do not matter: a node that sent in @st
 * had installed their views, so their markers are not lost.
 */
struct gpe_set gpe_marker_void_senders(const struct gpe_stage *st,
				       const struct gpe_opening *op)
{
	u32 i;

	for (i = 0; i < st->marker_deps.n; i++) {
		const struct gpe_marker_dep *dep = &st->marker_deps.dep[i];

		if (gpe_set_intersects(dep->prev_mask, op->survivors) &&
		    gpe_marker_lost(op, dep->prev_region, dep->index))
			return gpe_set_minus(st->mask, op->survivors);
	}
	return GPE_SET_NONE;
}
