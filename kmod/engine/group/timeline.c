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
 */
#include "group/timeline.h"
#include "base/epoch.h"
#include "wire/item.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/xfer.h"

static int gpe_position_cmp(const struct gpe_position *a,
			    const struct gpe_position *b)
{
	return gpe_vid_cmp(&a->vid, &b->vid) ?: cmp_int(a->n_safe, b->n_safe);
}

/*
 * The view ids of a standalone node come from its own clock, and the position
 * of a partial version is too high, so both rank below all other versions.
 */
static int gpe_version_class(const struct gpe_version *ver)
{
	return ver->history[0].id ? 1 + 2 * !ver->standalone + !ver->partial :
				    0;
}

int gpe_version_cmp(const struct gpe_version *a, const struct gpe_version *b)
{
	int c = gpe_version_class(a) - gpe_version_class(b);

	if (!c)
		c = gpe_position_cmp(&a->history[0].end, &b->history[0].end);
	return c ? c : (s16)(a->n_msgs - b->n_msgs);
}

bool gpe_version_superseded(const struct gpe_version *ver,
			    const struct gpe_xfer_group *xfer)
{
	const struct gpe_timeline *own, *up;

	if (!ver->changed.vid.epoch)
		return true;
	/* The state is the same on each timeline since it last changed. */
	for (own = ver->history; own < ver->history + GPE_ANCESTORS; own++) {
		if (gpe_position_cmp(&ver->changed, &own->end) > 0)
			break;
		if (own->id == xfer->timeline)
			return true;
		for (up = xfer->ancestors; up < xfer->ancestors + GPE_ANCESTORS;
		     up++)
			if (up->id == own->id &&
			    gpe_position_cmp(&ver->changed, &up->end) <= 0)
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
	ver->partial = false;
	ver->n_msgs = 0;
	/* Any other node must assume that the state changed just before the transfer. */
	if (received && xfer->seen_all)
		ver->changed = loc->grp->last_msg;
	else if (received)
		ver->changed = ver->history[0].end;
	loc->following = true;
}

static struct gpe_position gpe_stage_position(const struct gpe_stage *st)
{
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
	st = gpe_stage_first(grp);
	if (!st)
		return;
	gpe_stage_note_last(st);
	loc->version->history[0].end = gpe_stage_position(st);
	loc->version->n_msgs = st->position;
	if (gpe_vid_cmp(&grp->last_msg.vid, &loc->xfer_vid) >= 0)
		loc->version->changed = grp->last_msg;
}
