// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Installs the views of a group. Each view is a stage, and messages enter the
 * stage of the view that they are stamped with. Stages are worked off in their
 * order:
 *
 *	made by a change of the log, waits
 *	  |
 *	  |  This node was in the view before: it has finished that stage,
 *	  |  see gpe_stage_done(). Otherwise: all nodes that were in the view
 *	  |  before, and stay, have sent OPEN.
 *	  v
 *	installed: members read the view, then its messages
 *	  |
 *	  |  There is a next view, and this stage is finished.
 *	  v
 *	freed
 *
 * When an epoch ends its stages are forced: nothing more will come, so
 * gpe_stage_deliver() empties them and every view that waits is installed.
 */
#include "group/install.h"
#include "base/epoch.h"
#include "base/ctx.h"
#include "stream/region.h"
#include "group/credit.h"
#include "group/deliver.h"
#include "group/grant.h"
#include "group/local.h"
#include "group/marker.h"
#include "group/total_order.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/dispatch.h"

/*
 * Is @st finished: is there a next stage, is everything delivered, and does
 * every node have it? Without the last condition, a node that is cut off now
 * could go on to the next view with messages, or in an order, that the others
 * never see (V2 and V7 in kmod/docs/protocol.rst).
 */
static bool gpe_stage_done(struct gpe_run *run, struct gpe_stage *st)
{
	struct gpe_region *rgn;
	u32 rank;

	if (list_is_last(&st->list, &st->grp->stages) || st->held ||
	    !list_empty(&st->open_link))
		return false;
	if (st->forced)
		return true;
	rgn = gpe_region_find(run, st->region, false);
	if (!rgn)
		return false;
	gpe_set_for_each(rank, gpe_markers(st->mask, st->region))
		if (gpe_stream(rgn, rank)->stable_change < st->closing_change)
			return false;
	return gpe_stream(rgn, gpe_sequencer(rgn->mask))->stable >= st->rec_seq;
}

static bool gpe_may_install(const struct gpe_stage *st)
{
	if (st->follows || st->forced)
		return true;
	return gpe_set_subset(gpe_set_and(st->prev_mask, st->mask), st->opens);
}

/*
 * The view of @st is installed. Members that waited for it, or for a view
 * before it, may send now if it is their first one, and are gone if it is their
 * last one.
 */
static void gpe_stage_locals(struct gpe_run *run, const struct gpe_stage *st)
{
	struct gpe_group *grp = st->grp;
	struct gpe_local *loc, *next;

	list_for_each_entry_safe(loc, next, &grp->outs, work) {
		if (gpe_vid_cmp(&loc->out_vid, &st->vid) > 0)
			break;
		gpe_local_gone(run, loc);
	}
	list_for_each_entry_safe(loc, next, &grp->fresh, turn) {
		if (!st->view || gpe_vid_cmp(&loc->in_vid, &st->vid) > 0)
			break;
		list_del_init(&loc->turn);
		loc->fresh = false;
		gpe_group_wake(run, grp);
	}
}

/* Delivers @rec to all local members. False: the output is full. */
static bool gpe_group_tell(struct gpe_run *run, struct gpe_group *grp,
			   struct gpe_rec *rec)
{
	struct gpe_act *act =
		gpe_work_over(run) ? NULL : gpe_act_new(run, GPE_ACT_DELIVER);

	if (!act)
		return false;
	gpe_work_add(run, grp->n_local);
	act->deliver.host = grp->host;
	act->deliver.cookie = NULL;
	act->deliver.rec = rec;
	return true;
}

/* Tells members the node view of @st, if it is new. False: the output is full. */
static bool gpe_stage_tell_nodes(struct gpe_run *run, struct gpe_stage *st)
{
	if (!st->nrec || !st->grp->host)
		return true;
	if (!gpe_group_tell(run, st->grp, &st->nrec->rec))
		return false;
	st->nrec = NULL;
	return true;
}

/* Tells local members of the view, and which of them get the state with it. */
static bool gpe_stage_tell(struct gpe_run *run, struct gpe_stage *st)
{
	struct gpe_copy_rec *copy, *next;
	struct gpe_group *grp = st->grp;

	if (!grp->host)
		return true;
	if (st->vrec) {
		if (!gpe_group_tell(run, grp, &st->vrec->rec))
			return false;
		st->vrec->first = !grp->viewed;
		grp->viewed = true;
		st->vrec = NULL;
	}
	list_for_each_entry_safe(copy, next, &st->copies, rec.link) {
		if (!gpe_group_tell(run, grp, &copy->rec))
			return false;
		list_del_init(&copy->rec.link);
	}
	return true;
}

static bool gpe_stage_install(struct gpe_run *run, struct gpe_stage *st)
{
	struct gpe_group *grp = st->grp;

	if (!gpe_stage_tell(run, st))
		return false;
	st->installed = true;
	if (st->epoch == run->ep.epoch)
		gpe_credit_installed(run, grp, st->change);
	if (st->epoch == run->ep.epoch && grp->forgotten &&
	    st->change >= grp->forgotten) {
		grp->forgotten = 0;
		gpe_credit_wake(run, grp);
	}
	gpe_stage_locals(run, st);
	if (st->safe ||
	    (st->follows && gpe_set_has(st->prev_mask, run->ep.self) &&
	     !gpe_set_subset(st->mask, st->prev_mask)))
		gpe_stage_open(run, st);
	return true;
}

/*
 * Must @grp wait for a dead group of the same name? That is so while local
 * members of the dead one have not had their last view. Both use the same
 * object of the host, so members of @grp would read messages of the dead group.
 */
static bool gpe_group_waits(const struct gpe_run *run,
			    const struct gpe_group *grp)
{
	const struct gpe_group *old = gpe_group_dead(run, grp->name);

	for (; old && old->gid < grp->gid; old = gpe_group_dead_next(old))
		if (old->host && old->host == grp->host)
			return true;
	return false;
}

/* Looks at the groups that may have waited for @old, see gpe_group_waits(). */
static void gpe_group_heirs(struct gpe_run *run, const struct gpe_group *old)
{
	struct gpe_group *grp = gpe_group_by_name(run, old->name);

	if (grp)
		gpe_group_work(run, grp);
	grp = gpe_group_dead(run, old->name);
	for (; grp; grp = gpe_group_dead_next(grp))
		if (grp->host == old->host)
			gpe_group_work(run, grp);
}

/*
 * Tells the host which members are gone. From then on their objects are not
 * named any more, nor is the object of a group whose last local member is gone.
 */
static void gpe_gone_pump(struct gpe_run *run)
{
	struct gpe_local *loc, *next;
	struct gpe_act *act;

	list_for_each_entry_safe(loc, next, &run->gone, work) {
		struct gpe_group *grp = loc->grp;

		act = gpe_act_new(run, GPE_ACT_GONE);
		if (!act)
			return;
		act->gone.cookie = loc->cookie;
		act->gone.error = loc->error;
		act->gone.why = loc->why;
		gpe_local_free(run, loc);
		if (grp && gpe_none_local(grp)) {
			gpe_group_heirs(run, grp);
			grp->host = NULL;
			list_del_init(&grp->waiting);
			gpe_group_reap(run, grp);
			/* A node alone may have no other reason to go on. */
			run->out->more |= !list_empty(&run->work_groups);
		}
	}
}

/*
 * Installs views of @grp and delivers their messages, as far as possible.
 * False: the output is full, and @grp must be looked at again.
 */
static bool gpe_group_advance(struct gpe_run *run, struct gpe_group *grp)
{
	struct gpe_stage *st, *next;

	for (;;) {
		if (list_empty(&grp->stages))
			return true;
		st = list_first_entry(&grp->stages, struct gpe_stage, list);
		if (!st->installed) {
			if (!gpe_may_install(st) || gpe_group_waits(run, grp))
				return true;
			if (gpe_work_over(run) || !gpe_stage_tell_nodes(run, st) ||
			    !gpe_stage_install(run, st))
				return false;
			continue;
		}
		if (!gpe_stage_tell_nodes(run, st))
			return false;
		if (!st->view) {
			/* An end stage: this node has left the group. */
			gpe_stage_free(run, st);
			continue;
		}
		if (!gpe_stage_deliver(run, st))
			return false;
		if (!gpe_stage_done(run, st))
			return true;
		next = list_next_entry(st, list);
		next->follows = true;
		if (next->silent)
			next->position = st->position;
		gpe_work_add(run, gpe_users(st->view) / GPE_WORK_ENTRIES);
		gpe_stage_free(run, st);
	}
}

/* Delivers the notes, suspended and resumed, in any state of the node. */
static bool gpe_notes_pump(struct gpe_run *run)
{
	while (!list_empty(&run->notes)) {
		struct gpe_note *note = list_first_entry(
			&run->notes, struct gpe_note, rec.link);
		struct gpe_act *act = gpe_act_new(run, GPE_ACT_DELIVER);

		if (!act)
			return false;
		list_del_init(&note->rec.link);
		act->deliver.host = (void *)(uintptr_t)note->rec.host_u64[0];
		act->deliver.cookie = NULL;
		act->deliver.rec = &note->rec;
	}
	return true;
}

static void gpe_wake_pump(struct gpe_run *run)
{
	struct gpe_group *grp, *next;
	bool left = false;

	/* Thousands of groups may have a sender that waits. */
	if (!run->wake_due)
		return;
	list_for_each_entry_safe(grp, next, &run->waiting, waiting) {
		struct gpe_act *act;

		if (!grp->wake_due || !grp->host) {
			left |= grp->wake_due;
			continue;
		}
		act = gpe_act_new(run, GPE_ACT_WAKE);
		if (!act)
			return;
		gpe_work_add(run, grp->n_local / GPE_WORK_ENTRIES);
		act->wake.host = grp->host;
		act->wake.perm = grp->perm_due;
		grp->perm_due = false;
		grp->woken_ns = run->now;
		grp->wake_due = false;
		list_del_init(&grp->waiting);
	}
	run->wake_due = left;
}

void gpe_group_pump(struct gpe_run *run)
{
	u32 budget = 0;

	if (!gpe_notes_pump(run))
		return;
	if (gpe_moving(run)) {
		if (gpe_marks_due(run))
			gpe_marks_flush(run);
		if (!list_empty(&run->seq_regions))
			gpe_seq_pump(run);
		gpe_take_news(run);
		while (!list_empty(&run->work_groups)) {
			struct gpe_group *grp = list_first_entry(
				&run->work_groups, struct gpe_group, work);

			if (budget++ >= GPE_ACTS_MAX) {
				run->out->more = true;
				break;
			}
			/* A group with a backlog must not hold up the others. */
			if (!gpe_group_advance(run, grp)) {
				list_move_tail(&grp->work, &run->work_groups);
				break;
			}
			list_del_init(&grp->work);
			gpe_group_reap(run, grp);
		}
		if (gpe_marks_due(run))
			gpe_marks_flush(run);
		gpe_take_news(run);
	}
	gpe_gone_pump(run);
	gpe_wake_pump(run);
}

/* Has any of these had its first view? */
static bool gpe_locals_seen(const struct list_head *locals)
{
	const struct gpe_local *loc;

	list_for_each_entry(loc, locals, in_grp)
		if (!loc->fresh)
			return true;
	return false;
}

void gpe_groups_suspend(struct gpe_run *run)
{
	struct gpe_group *grp = gpe_group_after(run, 0);

	/*
	 * Groups that are not open yet in this epoch were not told that they
	 * resume. They just stay suspended.
	 */
	run->opening.resume = false;
	for (; grp; grp = gpe_group_succ(grp))
		if (grp->host && !grp->suspended &&
		    (gpe_locals_seen(&grp->locals) ||
		     gpe_locals_seen(&grp->clients)))
			gpe_group_note(run, grp, true, false);
}
