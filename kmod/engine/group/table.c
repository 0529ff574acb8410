// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Trees of groups, by name and by number, and lists of those with work. */
#include "group/table.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "stream/region.h"
#include "group/xfer.h"
#include "group/credit.h"
#include "group/grant.h"
#include "group/stage.h"
#include "group/unread.h"

/* ---- find ---- */

static int gpe_gid_cmp(const void *key, const struct rb_node *at)
{
	u64 a = *(const u64 *)key,
	    b = rb_entry(at, struct gpe_group, by_gid)->gid;

	return a == b ? 0 : a < b ? -1 : 1;
}

/* For rb_find_first(): all groups above *@gid match. */
static int gpe_gid_above(const void *gid, const struct rb_node *at)
{
	return gpe_gid_cmp(gid, at) >= 0;
}

static int gpe_name_cmp(const void *name, const struct rb_node *at)
{
	return strcmp(name, rb_entry(at, struct gpe_group, by_name)->name);
}

struct gpe_group *gpe_group_by_gid(const struct gpe_run *run, u64 gid)
{
	return rb_entry_safe(rb_find(&gid, &run->groups_by_gid, gpe_gid_cmp),
			     struct gpe_group, by_gid);
}

struct gpe_group *gpe_group_by_name(const struct gpe_run *run, const char *name)
{
	return rb_entry_safe(rb_find(name, &run->groups_by_name, gpe_name_cmp),
			     struct gpe_group, by_name);
}

struct gpe_group *gpe_group_after(const struct gpe_run *run, u64 gid)
{
	return rb_entry_safe(rb_find_first(&gid, &run->groups_by_gid,
					   gpe_gid_above),
			     struct gpe_group, by_gid);
}

struct gpe_group *gpe_group_succ(const struct gpe_group *grp)
{
	return rb_entry_safe(rb_next(&grp->by_gid), struct gpe_group, by_gid);
}

struct gpe_group *gpe_group_dead(const struct gpe_run *run, const char *name)
{
	return rb_entry_safe(rb_find_first(name, &run->dying, gpe_name_cmp),
			     struct gpe_group, by_name);
}

struct gpe_group *gpe_group_dead_next(const struct gpe_group *grp)
{
	struct rb_node *p = rb_next(&grp->by_name);
	struct gpe_group *next;

	next = p ? rb_entry(p, struct gpe_group, by_name) : NULL;
	return next && !strcmp(next->name, grp->name) ? next : NULL;
}

/* ---- make and free ---- */

/* Groups of one name are sorted by number. Only dead ones can share a name. */
static bool gpe_name_less(struct rb_node *a, const struct rb_node *b)
{
	const struct gpe_group *x = rb_entry(a, struct gpe_group, by_name);
	const struct gpe_group *y = rb_entry(b, struct gpe_group, by_name);
	int c = strcmp(x->name, y->name);

	return c ? c < 0 : x->gid < y->gid;
}

static bool gpe_gid_less(struct rb_node *a, const struct rb_node *b)
{
	return rb_entry(a, struct gpe_group, by_gid)->gid <
	       rb_entry(b, struct gpe_group, by_gid)->gid;
}

static void gpe_group_link(struct gpe_run *run, struct gpe_group *grp)
{
	rb_add(&grp->by_name, &run->groups_by_name, gpe_name_less);
	rb_add(&grp->by_gid, &run->groups_by_gid, gpe_gid_less);
	run->n_groups++;
	run->backlog += sizeof(*grp) + gpe_view_size(grp->latest);
}

struct gpe_group *gpe_group_new(struct gpe_run *run, u64 gid, const char *name,
				const struct gpe_props *props)
{
	struct gpe_group *grp = gpe_alloc(sizeof(*grp));

	if (!grp)
		return NULL;
	grp->latest = gpe_view_new(0, 0, 0);
	if (!grp->latest) {
		gpe_free(grp);
		return NULL;
	}
	INIT_LIST_HEAD(&grp->work);
	INIT_LIST_HEAD(&grp->locals);
	INIT_LIST_HEAD(&grp->clients);
	INIT_LIST_HEAD(&grp->fresh);
	INIT_LIST_HEAD(&grp->outs);
	INIT_LIST_HEAD(&grp->drafts);
	INIT_LIST_HEAD(&grp->stages);
	INIT_LIST_HEAD(&grp->credits);
	INIT_LIST_HEAD(&grp->waiting);
	grp->limits = RB_ROOT;
	grp->gid = gid;
	grp->props = *props;
	grp->grant_rank = 0xff;
	grp->limit = U32_MAX;
	gpe_credit_share(grp);
	memcpy(grp->name, name, strlen(name));
	gpe_group_link(run, grp);
	if (gid >= run->next_gid)
		run->next_gid = gid + 1;
	return grp;
}

void gpe_group_set_view(struct gpe_run *run, struct gpe_group *grp,
			struct gpe_view *view)
{
	run->backlog += (s64)gpe_view_size(view) - gpe_view_size(grp->latest);
	gpe_view_put(grp->latest);
	grp->latest = view;
}

void gpe_group_die(struct gpe_run *run, struct gpe_group *grp)
{
	if (grp->dead)
		return;
	grp->dead = true;
	rb_erase(&grp->by_name, &run->groups_by_name);
	rb_add(&grp->by_name, &run->dying, gpe_name_less);
	gpe_group_work(run, grp);
}

void gpe_group_free(struct gpe_run *run, struct gpe_group *grp)
{
	gpe_group_drop(run, grp);
	gpe_credit_free(run, grp);
	gpe_draft_drop(run, grp);
	gpe_copies_free(run, grp);
	rb_erase(&grp->by_name, grp->dead ? &run->dying : &run->groups_by_name);
	rb_erase(&grp->by_gid, &run->groups_by_gid);
	list_del(&grp->work);
	list_del(&grp->waiting);
	gpe_unread_untie(run, grp);
	run->backlog -= sizeof(*grp) + gpe_view_size(grp->latest);
	gpe_view_put(grp->latest);
	gpe_free(grp->notes[0]);
	gpe_free(grp->notes[1]);
	gpe_free(grp);
	run->n_groups--;
}

void gpe_group_reap(struct gpe_run *run, struct gpe_group *grp)
{
	if (grp->dead && list_empty(&grp->stages) && gpe_none_local(grp))
		gpe_group_free(run, grp);
}

bool gpe_gid_free(const struct gpe_run *run, u64 gid)
{
	return gid && gid < GPE_EPOCH_TOP && !gpe_group_by_gid(run, gid);
}

/* ---- work that is due ---- */

void gpe_group_wake(struct gpe_run *run, struct gpe_group *grp)
{
	grp->wake_due = true;
	run->wake_due = true;
	if (list_empty(&grp->waiting))
		list_add_tail(&grp->waiting, &run->waiting);
}

void gpe_group_wake_all(struct gpe_run *run)
{
	struct gpe_group *grp;

	run->wake_due = true;
	list_for_each_entry(grp, &run->waiting, waiting)
		grp->wake_due = true;
}

void gpe_group_wake_region(struct gpe_run *run, struct gpe_region *rgn)
{
	struct gpe_group *grp;

	/*
	 * Messages to one member go through a region of two nodes. Any group
	 * may have waited for room there.
	 */
	run->wake_due = true;
	list_for_each_entry(grp, &run->waiting, waiting)
		if (gpe_set_same(grp->region, rgn->mask) || rgn->n <= 2)
			grp->wake_due = true;
}

void gpe_draft_drop(struct gpe_run *run, struct gpe_group *grp)
{
	u32 i;

	for (i = 0; i < GPE_OPS; i++) {
		if (grp->draft[i])
			gpe_cell_put(run, grp->draft[i]);
		grp->draft[i] = NULL;
	}
	list_del_init(&grp->drafts);
}

/* ---- suspended and resumed ---- */

bool gpe_group_notes(struct gpe_group *grp)
{
	u32 i;

	for (i = 0; i < ARRAY_SIZE(grp->notes); i++) {
		if (!grp->notes[i])
			grp->notes[i] = gpe_alloc(sizeof(*grp->notes[i]));
		if (!grp->notes[i])
			return false;
	}
	return true;
}

void gpe_group_note(struct gpe_run *run, struct gpe_group *grp, bool suspended,
		    bool moves)
{
	struct gpe_note *note = grp->notes[!suspended];

	grp->suspended = suspended;
	if (GPE_ASSERT(note))
		return;
	grp->notes[!suspended] = gpe_alloc(sizeof(*note));
	note->rec.type = suspended ? GPE_REC_SUSPENDED : GPE_REC_RESUMED;
	note->rec.host_u64[0] = (u64)(uintptr_t)grp->host;
	note->vid = grp->latest->id;
	note->moves = moves;
	list_add_tail(&note->rec.link, &run->notes);
}
