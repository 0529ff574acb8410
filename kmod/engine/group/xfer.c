// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * State transfer: a member gets what the others have built up from messages
 * that were sent before it came.
 *
 * It is cut at a view: a change of the log names the taker and the donor, and
 * makes a view with the same members as before. All messages of the views before
 * are in the donor's state, and the taker reads those that follow. That holds
 * for messages of every order, since no message crosses a view.
 *
 *	taker --request--> rank 0 --change--> view, "take" and "give" behind it
 *	                                                 |
 *	      <--another change if that fails--  the bytes, by way of the host
 *	                                                 |
 *	taker --"has it"--> rank 0 --change--> may be a donor from now on
 *
 * The engine moves no bytes. It decides where the cut is, who gives, and that
 * what was given before another cut is void.
 */
#include "group/xfer.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "group/table.h"

struct gpe_copies *gpe_copies_get(struct gpe_group *grp)
{
	struct gpe_copies *copies = grp->copies;

	if (copies)
		return copies;
	copies = gpe_alloc(sizeof(*copies));
	if (!copies)
		return NULL;
	copies->grp = grp;
	INIT_LIST_HEAD(&copies->holders);
	copies->by_addr = RB_ROOT;
	INIT_LIST_HEAD(&copies->wants);
	INIT_LIST_HEAD(&copies->due);
	grp->copies = copies;
	return copies;
}

void gpe_copies_free(struct gpe_run *run, struct gpe_group *grp)
{
	struct gpe_copies *copies = grp->copies;
	struct gpe_holder *h, *next;
	struct gpe_want *w, *then;

	if (!copies)
		return;
	list_for_each_entry_safe(h, next, &copies->holders, list)
		gpe_free(h);
	list_for_each_entry_safe(w, then, &copies->wants, list)
		gpe_cell_put(run, w);
	list_del(&copies->due);
	gpe_free(copies);
	grp->copies = NULL;
}

void gpe_want_free(struct gpe_run *run, struct gpe_want *w)
{
	list_del(&w->list);
	gpe_cell_put(run, w);
}

static int gpe_holder_cmp(const void *addr, const struct rb_node *at)
{
	const struct gpe_addr *a = addr;
	const struct gpe_addr *b = &rb_entry(at, struct gpe_holder, rb)->addr;

	if (a->port != b->port)
		return a->port < b->port ? -1 : 1;
	return memcmp(a, b, sizeof(*a));
}

static bool gpe_holder_less(struct rb_node *a, const struct rb_node *b)
{
	return gpe_holder_cmp(&rb_entry(a, struct gpe_holder, rb)->addr, b) < 0;
}

struct gpe_holder *gpe_holder_find(const struct gpe_copies *copies,
				   const struct gpe_addr *addr)
{
	return rb_entry_safe(rb_find(addr, &copies->by_addr, gpe_holder_cmp),
			     struct gpe_holder, rb);
}

struct gpe_holder *gpe_holder_get(struct gpe_copies *copies,
				  const struct gpe_addr *addr)
{
	struct gpe_holder *h = gpe_holder_find(copies, addr);

	if (h)
		return h;
	h = gpe_alloc(sizeof(*h));
	if (!h)
		return NULL;
	h->addr = *addr;
	list_add_tail(&h->list, &copies->holders);
	rb_add(&h->rb, &copies->by_addr, gpe_holder_less);
	return h;
}

int gpe_copies_note(struct gpe_run *run, struct gpe_group *grp,
		    const struct gpe_log *log)
{
	struct gpe_copies *copies = gpe_copies_get(grp);
	u32 i, step = log->op == GPE_OP_COPY ? 2 : 1;

	if (!copies)
		return -ENOMEM;
	for (i = 0; i < log->n; i += step) {
		const struct gpe_ports *ports = &log->run[i];
		struct gpe_holder *h;
		struct gpe_addr addr;

		/* GOT is not compared with the view, so it must add no holder. */
		if (!gpe_ports_addr(&run->ep, ports, &addr) ||
		    (log->op == GPE_OP_GOT && !gpe_holder_find(copies, &addr)))
			continue;
		h = gpe_holder_get(copies, &addr);
		if (!h)
			return -ENOMEM;
		if (log->op == GPE_OP_GOT) {
			h->has = !ports->why;
			h->takes = false;
			if (h->has)
				h->tries = 0;
			h->shed |= ports->why == GPE_GOT_SHED;
			continue;
		}
		h->gives = GPE_COPY_GIVES(ports->why);
		h->has = GPE_COPY_HOW(ports->why) == GPE_COPY_FOUND;
		h->takes = GPE_COPY_HOW(ports->why) == GPE_COPY_TAKE;
		/* A change that found no memory is applied again. */
		if (h->token != get_unaligned_be64(log->ident))
			h->tries += h->takes;
		h->shed = false;
		h->named_ns = run->now;
		h->token = get_unaligned_be64(log->ident);
		gpe_ports_addr(&run->ep, ports + 1, &h->from);
	}
	return 0;
}

void gpe_copies_view(struct gpe_group *grp, const struct gpe_view *view)
{
	struct gpe_holder *h;
	u32 i;

	/* The state begins with a view in which nobody comes or goes. Without the
	 * first member there may never be one.
	 */
	if (view->n_left ? gpe_same_addr(&view->m[view->n].addr,
					 &grp->latest->m[0].addr) :
			   !view->n_joined && !gpe_view_quiet(view))
		grp->props.founding = false;
	for (i = view->n; grp->copies && i < view->n + view->n_left; i++) {
		h = gpe_holder_find(grp->copies, &view->m[i].addr);
		if (!h)
			continue;
		list_del(&h->list);
		rb_erase(&h->rb, &grp->copies->by_addr);
		gpe_free(h);
	}
}

void gpe_copies_drop(struct list_head *recs)
{
	struct gpe_copy_rec *rec, *next;

	list_for_each_entry_safe(rec, next, recs, rec.link)
		gpe_free(rec);
	INIT_LIST_HEAD(recs);
}

int gpe_copies_recs(struct gpe_run *run, const struct gpe_log *log,
		    const struct gpe_vid *vid, struct list_head *recs)
{
	u32 i;

	INIT_LIST_HEAD(recs);
	for (i = 0; log->op == GPE_OP_COPY && i < log->n; i += 2) {
		const struct gpe_ports *taker = &log->run[i], *donor = taker + 1;
		struct gpe_copy_rec *rec;

		if (taker->rank != run->ep.self && donor->rank != run->ep.self)
			continue;
		rec = gpe_alloc(sizeof(*rec));
		if (!rec) {
			gpe_copies_drop(recs);
			return -ENOMEM;
		}
		rec->rec.type = GPE_REC_COPY;
		rec->vid = *vid;
		rec->how = GPE_COPY_HOW(taker->why);
		rec->token = get_unaligned_be64(log->ident);
		/* Pairs that are void have no rank, so these two are there. */
		gpe_ports_addr(&run->ep, taker, &rec->taker);
		gpe_ports_addr(&run->ep, donor, &rec->donor);
		list_add_tail(&rec->rec.link, recs);
	}
	return 0;
}
