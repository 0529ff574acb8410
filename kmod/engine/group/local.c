// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Finds local members, enters them into groups and takes them out again. */
#include "group/local.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "group/grant.h"
#include "group/table.h"
#include "group/unread.h"

static bool gpe_limit_less(struct rb_node *a, const struct rb_node *b)
{
	return rb_entry(a, struct gpe_local, by_limit)->limit <
	       rb_entry(b, struct gpe_local, by_limit)->limit;
}

void gpe_limit_add(struct gpe_local *loc)
{
	rb_add(&loc->by_limit, &loc->grp->limits, gpe_limit_less);
	loc->grp->limit = min(loc->grp->limit, loc->limit);
	gpe_credit_share(loc->grp);
}

void gpe_limit_del(struct gpe_local *loc)
{
	struct rb_node *least;

	rb_erase(&loc->by_limit, &loc->grp->limits);
	least = rb_first(&loc->grp->limits);
	loc->grp->limit =
		least ? rb_entry(least, struct gpe_local, by_limit)->limit :
			U32_MAX;
	gpe_credit_share(loc->grp);
}

void gpe_local_work(struct gpe_run *run, struct gpe_local *loc)
{
	if (list_empty(&loc->work))
		list_add_tail(&loc->work, &run->work_locals);
}

void gpe_local_gone(struct gpe_run *run, struct gpe_local *loc)
{
	loc->state = GPE_LS_GONE;
	list_move_tail(&loc->work, &run->gone);
}

static bool gpe_port_less(struct rb_node *a, const struct rb_node *b)
{
	return rb_entry(a, struct gpe_local, by_port)->port <
	       rb_entry(b, struct gpe_local, by_port)->port;
}

void gpe_local_link(struct gpe_run *run, struct gpe_local *loc)
{
	rb_add(&loc->by_port, &run->ports, gpe_port_less);
	list_add_tail(&loc->list, &run->locals);
	run->n_locals++;
	run->limits += loc->limit;
}

void gpe_local_free(struct gpe_run *run, struct gpe_local *loc)
{
	rb_erase(&loc->by_port, &run->ports);
	list_del(&loc->list);
	list_del(&loc->work);
	list_del(&loc->in_grp);
	list_del(&loc->turn);
	if (loc->grp)
		loc->grp->n_local--;
	if (loc->grp && !loc->client) {
		gpe_limit_del(loc);
		gpe_credit_locals(run, loc->grp);
	}
	run->n_locals--;
	run->limits -= loc->limit;
	gpe_unread_put(run, loc->unread);
	gpe_ident_put(loc->ident);
	gpe_free(loc->wish);
	gpe_free(loc);
}

/* For rb_find_first(): all members above *@port match. */
static int gpe_port_above(const void *port, const struct rb_node *at)
{
	return rb_entry(at, struct gpe_local, by_port)->port <=
	       *(const u32 *)port;
}

struct gpe_local *gpe_local_after(const struct gpe_run *run, u32 port)
{
	return rb_entry_safe(rb_find_first(&port, &run->ports, gpe_port_above),
			     struct gpe_local, by_port);
}

struct gpe_local *gpe_local_succ(const struct gpe_local *loc)
{
	return rb_entry_safe(rb_next(&loc->by_port), struct gpe_local, by_port);
}

struct gpe_local *gpe_local_by_port(const struct gpe_run *run, u32 port)
{
	struct gpe_local *loc = port ? gpe_local_after(run, port - 1) : NULL;

	return loc && loc->port == port ? loc : NULL;
}

/* Tells the host that a wish may have ended, or that the owner or mode is new. */
static void gpe_perm_news(struct gpe_run *run, struct gpe_group *grp)
{
	if (!grp->host)
		return;
	grp->perm_due = true;
	gpe_group_wake(run, grp);
}

void gpe_local_enter(struct gpe_run *run, struct gpe_local *loc,
		     struct gpe_group *grp)
{
	if (loc->grp || loc->state == GPE_LS_GONE ||
	    strcmp(loc->name, grp->name))
		return;
	if (loc->state == GPE_LS_ASKED || loc->state == GPE_LS_ASK) {
		loc->state = GPE_LS_IN;
		list_del_init(&loc->work);
		if (loc->share) {
			loc->copy = GPE_LC_ASK;
			gpe_local_work(run, loc);
		}
	}
	loc->grp = grp;
	loc->may = gpe_may(&grp->props.perm,
			   loc->ident ? loc->ident->uid : GPE_NOBODY,
			   loc->ident ? loc->ident->gid : GPE_NOBODY,
			   &loc->who);
	/* If the group has to be made again, in another cluster, it keeps its
	 * owner, whichever member is first there.
	 */
	loc->props.perm = grp->props.perm;
	loc->inc = run->inc;
	loc->fresh = true;
	loc->refused_at = 0;
	loc->in_vid = grp->latest->stamp;
	list_add_tail(&loc->in_grp, loc->client ? &grp->clients : &grp->locals);
	grp->n_local++;
	list_add_tail(&loc->turn, &grp->fresh);
	grp->host = loc->host;
	if (!loc->client)
		gpe_limit_add(loc);
	gpe_unread_tie(run, grp, loc->unread);
	/* Its wish has ended with its last group, which could not tell the host. */
	if (loc->wish)
		gpe_perm_news(run, grp);
}

void gpe_local_out(struct gpe_local *loc, struct gpe_group *grp, u16 why)
{
	if (loc->grp != grp || loc->state >= GPE_LS_OUT)
		return;
	loc->state = GPE_LS_OUT;
	loc->out_vid = grp->latest->stamp;
	loc->error = why == GPE_WHY_OVERRUN ? -ECONNRESET : 0;
	list_move_tail(&loc->work, &grp->outs);
}

void gpe_clients_out(struct gpe_group *grp)
{
	struct gpe_local *loc;

	list_for_each_entry(loc, &grp->clients, in_grp) {
		bool asked = loc->state >= GPE_LS_LEAVE;

		gpe_local_out(loc, grp, 0);
		if (!asked)
			loc->error = -ECONNRESET;
	}
}

void gpe_local_cut(struct gpe_local *loc, const struct gpe_group *grp, u16 why)
{
	if (loc->grp != grp || !loc->share)
		return;
	loc->cut = grp->latest->id;
	if (GPE_COPY_HOW(why) == GPE_COPY_FOUND)
		loc->copy = GPE_LC_HAS;
	else if (GPE_COPY_HOW(why) == GPE_COPY_TAKE)
		loc->copy = GPE_LC_TAKES;
}

void gpe_local_got(struct gpe_run *run, struct gpe_local *loc,
		   struct gpe_group *grp, u16 why)
{
	if (loc->grp != grp)
		return;
	if (why == GPE_GOT_ALL && loc->copy == GPE_LC_TOLD)
		loc->copy = GPE_LC_HAS;
	if (why == GPE_GOT_SHED && loc->copy >= GPE_LC_HAS) {
		/* Its program keeps a state that is at least as new as its cut. */
		loc->had = (struct gpe_place){ .vid = loc->cut };
		loc->copy = GPE_LC_SHED;
		gpe_group_wake(run, grp);
	}
}

void gpe_local_perm(struct gpe_run *run, struct gpe_group *grp)
{
	struct gpe_local *loc;

	list_for_each_entry(loc, &grp->locals, in_grp)
		loc->props.perm = grp->props.perm;
	list_for_each_entry(loc, &grp->clients, in_grp)
		loc->props.perm = grp->props.perm;
	gpe_perm_news(run, grp);
}

void gpe_wish_end(struct gpe_run *run, struct gpe_local *loc, u16 why,
		  int error)
{
	if (!loc || !loc->grp || !loc->wish || loc->wish->why != why)
		return;
	loc->wish->error = error;
	gpe_perm_news(run, loc->grp);
}
