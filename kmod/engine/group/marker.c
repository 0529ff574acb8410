// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The flush protocol for group view changes, and recovery from lost markers.
 *
 * A flush marker (GPE_IT_MARK) carries a directory log index: its sender has
 * applied the log up to that entry, and sends no more messages in the views
 * that these entries ended. It is the flush message of Birman and Joseph
 * (1987), except that one marker serves all affected groups. GPE_IT_OPEN
 * announces that its sender has installed a view; nodes that are new in the
 * view, and safe-delivery messages, wait for it.
 */
#include "group/marker.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/value.h"
#include "stream/region.h"
#include "stream/send.h"
#include "group/stage.h"
#include "group/table.h"

struct gpe_set gpe_marker_senders(struct gpe_set mask,
				  struct gpe_region_id region)
{
	if (!gpe_set_empty(mask))
		gpe_set_add(&mask, gpe_sequencer(region));
	return mask;
}

static bool gpe_marker_write(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_msg *msg;

	if (!gpe_region_has_window(rgn, 1, true))
		return false;
	msg = gpe_msg_new(ctx, GPE_IT_MARK);
	if (!msg)
		return false;
	put_unaligned_be64(rgn->mark_index, msg->inl);
	msg->inl_len = sizeof(__be64);
	list_del_init(&rgn->mark_work);
	rgn->members = GPE_SET_NONE;
	rgn->members_of = NULL;
	gpe_region_append(ctx, rgn, msg);
	return true;
}

static bool gpe_open_write(struct gpe_ctx *ctx, struct gpe_stage *st)
{
	struct gpe_region *rgn =
		gpe_region_get(ctx, st->region.mask, st->region.tag);
	struct gpe_msg *msg;

	if (!rgn || !gpe_region_has_window(rgn, 1, true))
		return false;
	msg = gpe_msg_new(ctx, GPE_IT_OPEN);
	if (!msg)
		return false;
	*(struct gpe_w_open *)msg->inl = (struct gpe_w_open){
		.grp_id = cpu_to_be64(st->grp->grp_id),
		.index = cpu_to_be64(st->index),
	};
	msg->inl_len = GPE_LEN(open);
	list_del_init(&st->open_link);
	gpe_group_schedule(ctx, st->grp);
	gpe_region_append(ctx, rgn, msg);
	return true;
}

bool gpe_markers_send(struct gpe_ctx *ctx)
{
	struct gpe_region *rgn, *next;
	struct gpe_stage *st, *st_next;
	bool all = true;

	if (!gpe_data_enabled(ctx))
		return false;
	list_for_each_entry_safe(rgn, next, &ctx->mark_regions, mark_work)
		all &= gpe_marker_write(ctx, rgn);
	list_for_each_entry_safe(st, st_next, &ctx->opens, open_link)
		gpe_open_write(ctx, st);
	/* Wake the senders that had to wait for our flush markers. */
	if (all && ctx->mark_waited) {
		ctx->mark_waited = false;
		gpe_group_wake_all(ctx);
	}
	return all;
}

/*
 * The entry replaces an earlier entry with the same nodes and region: their flush
 * markers travel in the same streams, so if the earlier marker is lost, the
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

static int gpe_cut_search(const void *key, const void *cut)
{
	return gpe_cut_cmp(key, cut);
}

/*
 * Return true if no surviving node has received @rank's flush marker for
 * directory log entry @index. A stream is absent from the cut (@op->cut) if no
 * survivor has received any marker from it in this epoch.
 */
static bool gpe_marker_lost(const struct gpe_opening *op,
			    struct gpe_region_id region, u32 rank, u64 index)
{
	const struct gpe_cut key = { .region = region, .rank = rank };
	const struct gpe_cut *cut = op->n_cut ? bsearch(&key, op->cut,
							op->n_cut, sizeof(key),
							gpe_cut_search) :
						NULL;

	return !cut || cut->marked_index < index;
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
	struct gpe_set lost = GPE_SET_NONE;
	u32 i, rank;

	for (i = 0; i < st->marker_deps.n; i++) {
		const struct gpe_marker_dep *dep = &st->marker_deps.dep[i];
		struct gpe_set ranks =
			gpe_marker_senders(dep->prev_mask, dep->prev_region);

		if (!gpe_set_intersects(dep->prev_mask, op->survivors))
			continue;
		gpe_set_for_each(rank, gpe_set_minus(ranks, op->survivors))
			if (gpe_marker_lost(op, dep->prev_region, rank,
					    dep->index))
				gpe_set_add(&lost, rank);
	}
	return gpe_set_empty(lost) ? lost :
				     gpe_set_minus(st->mask, op->survivors);
}
