// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Timelines and versions. Each bootstrap (directory/bootstrap.c) starts a
 * timeline with a random id, which branches off the version of the chosen
 * replica, as in PostgreSQL:
 *
 *	T1 ----a----b----+-------c	a and b are superseded by T2;
 *	                  \		c conflicts with it
 *	T2                 '---------
 *
 * A node keeps the version of each local replica. While the replica is
 * "following", it reads all multicasts, so its version is implied by what the
 * node has delivered. The version is frozen when that ends.
 *
 * A position is a view id and the number of safe messages in that view. Only
 * these count, because only they have the same order on both sides of a
 * partition.
 *
 * A version has the replica's timeline (history[0]) and its ancestors, each
 * with its last position, and the position at which the state last changed. It
 * is superseded if the group's state includes that change. It is standalone if
 * its state has never been in a cluster.
 */
#include "group/timeline.h"
#include "base/epoch.h"
#include "wire/item.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/xfer.h"

/* The classes of versions. A bootstrap prefers the highest ("Choice"). */
enum gpe_version_class {
	GPE_CLASS_NO_STATE,
	GPE_CLASS_STANDALONE,
	GPE_CLASS_CLUSTER,
};

static int gpe_position_cmp(const struct gpe_position *a,
			    const struct gpe_position *b)
{
	int by_view = gpe_vid_cmp(&a->vid, &b->vid);

	if (by_view)
		return by_view;
	return cmp_int(a->n_safe, b->n_safe);
}

/*
 * Positions are comparable only within a class: the view ids of a standalone
 * node come from its own clock.
 */
static enum gpe_version_class gpe_version_class(const struct gpe_version *ver)
{
	if (!ver->history[0].id)
		return GPE_CLASS_NO_STATE;
	if (ver->standalone)
		return GPE_CLASS_STANDALONE;
	return GPE_CLASS_CLUSTER;
}

int gpe_version_cmp(const struct gpe_version *a, const struct gpe_version *b)
{
	int diff;

	diff = (int)gpe_version_class(a) - (int)gpe_version_class(b);
	if (diff)
		return diff;

	diff = gpe_position_cmp(&a->history[0].end, &b->history[0].end);
	if (diff)
		return diff;

	/* The number of all multicasts, modulo 2^16, only breaks ties. */
	return (s16)(a->n_msgs - b->n_msgs);
}

/* Return true if the state of @xfer descends from @pos on the timeline @id. */
static bool gpe_timeline_includes(const struct gpe_xfer_group *xfer, u64 id,
				  const struct gpe_position *pos)
{
	u32 i;

	if (id == xfer->timeline)
		return true;

	/* An ancestor counts only up to where the next timeline branched off. */
	for (i = 0; i < GPE_ANCESTORS; i++) {
		const struct gpe_timeline *ancestor = &xfer->ancestors[i];

		if (ancestor->id == id &&
		    gpe_position_cmp(pos, &ancestor->end) <= 0)
			return true;
	}
	return false;
}

bool gpe_version_superseded(const struct gpe_version *ver,
			    const struct gpe_xfer_group *xfer)
{
	u32 i;

	/* A state that has never had a message has nothing to lose. */
	if (!ver->changed.vid.epoch)
		return true;

	/*
	 * The state is the same on each of its timelines since it last changed.
	 * So try them all, newest first.
	 */
	for (i = 0; i < GPE_ANCESTORS; i++) {
		const struct gpe_timeline *timeline = &ver->history[i];

		if (gpe_position_cmp(&ver->changed, &timeline->end) > 0)
			break;
		if (gpe_timeline_includes(xfer, timeline->id, &ver->changed))
			return true;
	}
	return false;
}

void gpe_version_follow(struct gpe_local *loc, bool received)
{
	const struct gpe_xfer_group *xfer = loc->grp->xfer;
	struct gpe_version *ver = loc->version;

	ver->history[0] = (struct gpe_timeline){ .id = xfer->timeline,
						 .end.vid = loc->xfer_vid };
	memcpy(ver->history + 1, xfer->ancestors,
	       sizeof(ver->history) - sizeof(ver->history[0]));
	ver->standalone = xfer->standalone;
	ver->n_msgs = 0;
	loc->following = true;

	if (!received)
		return;

	/*
	 * Only a node that has delivered all messages of the state knows when
	 * it last changed. Any other assumes that it was at the transfer.
	 */
	if (xfer->seen_all)
		ver->changed = loc->grp->last_msg;
	else
		ver->changed = ver->history[0].end;
}

static struct gpe_position gpe_stage_position(const struct gpe_stage *st)
{
	GPE_ASSERT(st->n_safe <= st->position);
	return (struct gpe_position){ st->visible_vid, st->n_safe };
}

void gpe_stage_note_last(const struct gpe_stage *st)
{
	if (st->position)
		st->grp->last_msg = gpe_stage_position(st);
}

void gpe_version_freeze(struct gpe_local *loc)
{
	struct gpe_group *grp = loc->grp;
	const struct gpe_stage *st;

	if (!loc->following)
		return;
	loc->following = false;

	/* The oldest stage is the one whose messages are being delivered. */
	st = gpe_stage_first(grp);
	if (!st)
		return;
	gpe_stage_note_last(st);
	loc->version->history[0].end = gpe_stage_position(st);
	loc->version->n_msgs = st->position;

	/* Only a multicast since it began to follow has changed its state. */
	if (gpe_vid_cmp(&grp->last_msg.vid, &loc->xfer_vid) >= 0)
		loc->version->changed = grp->last_msg;
}
